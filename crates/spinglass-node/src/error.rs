//! Errors, with their cause and a remedy.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use spinglass_core::object::{Failure, ObjectError, ObjectName};
use spinglass_core::query::AskError;
use spinglass_core::table::{PathError, SetError, Value, ZonePath};
use spinglass_core::{ConfigError, Denied, Draft, MemberId, NodeError, TooLarge};
use spinglass_crypto::KeyError;
use spinglass_relay::{RelayError, UrlError};

use crate::security::SecurityError;

/// The error for a seed string that is neither a socket address nor a host name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid seed {0:?}: use an address or host name, such as 10.1.2.3:7710 or \
     agents.example.org:7710"
)]
pub struct SeedError(pub String);

/// The reason why a node did not start. It has sent nothing to other members.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// A setting is out of its range.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The protocol core refused to start, most likely because the member's certificates do not
    /// allow it to join.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// A seed string is neither a socket address nor a host name.
    #[error(transparent)]
    Seed(#[from] SeedError),
    /// The region is not a valid zone path.
    #[error(transparent)]
    Region(#[from] PathError),
    /// Certificate authentication is configured, but its files or settings are unusable.
    #[error(transparent)]
    Security(#[from] SecurityError),
    /// The configured relay server, which forwards traffic for members behind firewalls, cannot be
    /// used.
    #[error(transparent)]
    Relay(#[from] RelayError),
    /// A relay's URL is malformed.
    #[error(transparent)]
    RelayUrl(#[from] UrlError),
    /// The group key file or signing key file could not be loaded.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The member would listen on a non-loopback address without a group key.
    #[error(
        "{0} is beyond loopback, where a member needs a group key: run \
         `spinglass keygen` and give every member the same group key"
    )]
    NoGroupKey(SocketAddr),
    /// The member would use a relay on another machine without a group key.
    #[error(
        "a relay on another machine needs a group key: run \
         `spinglass keygen` and give every member the same group key"
    )]
    NoGroupKeyForRelay,
    /// Another socket is already bound to the member's bind address.
    #[error("{0} is in use: stop what listens there, choose another port, or port 0 for any")]
    AddressInUse(SocketAddr),
    /// The bind address does not belong to any interface of this machine.
    #[error("{0} is not an address of this machine: bind to one that it has, or to 0.0.0.0")]
    AddressNotHere(SocketAddr),
    /// The member listens on every address, and has none to advertise.
    #[error(
        "{0} is a wildcard address: set the address at which others reach this member \
         (--advertise ADDRESS, `advertise` in a file of settings or a program)"
    )]
    NothingToAdvertise(SocketAddr),
    /// The member is bound to loopback, and all of its seeds are on other machines.
    #[error(
        "{seed} can't be reached from {bind}, to which this member is bound: bind it to an \
         address that other machines reach, with a group key (`bind`, or --bind)"
    )]
    SeedsBeyondLoopback {
        /// The address that the node is bound to.
        bind: SocketAddr,
        /// One of the seeds that cannot be reached from loopback.
        seed: String,
    },
    /// IP multicast was selected, but no interface address was given for it.
    #[error("IP multicast needs the address of an interface: give it with `multicast`")]
    NoMulticastInterface,
    /// The IP multicast group can't be joined.
    #[error("cannot join {group} on {interface}: {source}; use an interface that does multicast")]
    Multicast {
        /// The address of the IP multicast group that could not be joined.
        group: std::net::SocketAddrV4,
        /// The address of the local interface on which joining failed.
        interface: std::net::Ipv4Addr,
        /// The OS error from joining the multicast group.
        source: io::Error,
    },
    /// The share of datagrams to drop is not between 0 and 1.
    #[error("invalid drop probability {0}: it must be between 0 and 1")]
    DropProbability(f64),
    /// Creating or binding a socket failed.
    #[error("cannot make a socket on {address}: {source}")]
    Socket {
        /// The address to bind the socket to.
        address: SocketAddr,
        /// The OS error from creating or binding the socket.
        source: io::Error,
    },
    /// The file with the member's saved directives and link key cannot be read.
    #[error(
        "cannot read {path}: {source}; without it, this member would admit revoked ones. Restore \
         it or copy another agent's, or delete it while other agents run, which have the directives"
    )]
    Directives {
        /// The path of the file.
        path: PathBuf,
        /// Why it cannot be read.
        source: io::Error,
    },
    /// Another running member holds the lock on the same state file.
    #[error("{0} is in use by another agent: stop that one, or give each its own state")]
    StateInUse(PathBuf),
    /// Another running member uses the same identity key.
    #[error(
        "the identity {0} is in use by another process: each running member needs a key of its \
         own, and with certificates a certificate of its own"
    )]
    IdentityInUse(PathBuf),
    /// The store's log beside the state file was written under another identity key. No file was
    /// changed.
    #[error(
        "the store's log {path} belongs to another identity, {owner}, and nothing was changed. \
         Start with the identity key that wrote it, which is state.key beside it unless \
         --identity was given. To turn on certificates, certify that key: see `spinglass keygen \
         --public FILE --of KEY` and `spinglass ca issue --public-key FILE`. If the key is lost \
         or revoked, check with `spinglass kv status` at another server that the store is \
         available, then move the log away: this member will get the store from the others"
    )]
    #[non_exhaustive]
    ForeignLog {
        /// The path of the log.
        path: PathBuf,
        /// The member that wrote the log.
        owner: MemberId,
    },
    /// The file with this member's last incarnation can't be used.
    #[error("{path}: {source}; this file stores this member's last incarnation")]
    State {
        /// The path of the state file that could not be used.
        path: PathBuf,
        /// The I/O error from accessing the state file.
        source: io::Error,
    },
    /// The jobs that an earlier run has left for queue groups can't be read.
    #[error("the jobs beside {path} can't be read: {source}; check the disk and the files' owner")]
    Jobs {
        /// The path of the state file.
        path: PathBuf,
        /// The I/O error from accessing the jobs' files.
        source: io::Error,
    },
    /// The file that records the member's run for replay could not be created.
    #[error("cannot record to {path}: {source}")]
    Record {
        /// The path of the recording file that could not be created.
        path: PathBuf,
        /// The I/O error from creating the recording file.
        source: io::Error,
    },
}

impl StartError {
    /// Only the crate of the store can read a log, and it cannot name a non-exhaustive variant.
    #[doc(hidden)]
    #[must_use]
    pub const fn foreign_log(path: PathBuf, owner: MemberId) -> Self {
        Self::ForeignLog { path, owner }
    }
}

/// An error from publishing a message. The rejected message is never sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PublishError {
    /// The message exceeds the maximum size for publishing.
    #[error(transparent)]
    TooLarge(#[from] TooLarge),
    /// The access rules do not allow this member to publish on the topic.
    #[error("this member may not publish here: {0}")]
    Denied(Denied),
    /// The node was closed or dropped.
    #[error("this member has left the group")]
    Closed,
}

/// An error from trying to publish a message without waiting for queue capacity.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TryPublishError {
    /// The queue is full. The message is returned.
    #[error("the send queue is full: receivers are not keeping up, or the pace is set lower")]
    Full(Draft),
    /// The message is rejected, and a retry will not help.
    #[error(transparent)]
    Refused(#[from] PublishError),
}

/// An error from reading, querying or updating the fleet-wide table. The failed request has changed
/// nothing.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TableError {
    /// An attribute's name is malformed.
    #[error("invalid attribute name {0:?}: use 1 to 63 of a-z, 0-9, '_', '.' and '&'")]
    BadName(String),
    /// The fleet-wide table rejected the update, for the enclosed reason.
    #[error(transparent)]
    Set(#[from] SetError),
    /// The requested zone does not exist. Holds the path of the first missing zone between the root
    /// and that zone.
    #[error("there is no zone {0}: `spinglass table` shows which there are")]
    NoSuchZone(ZonePath),
    /// The request for a zone timed out: no agent on the path to it in the zone tree answered.
    #[error("no agent on the way to {0} answered in time: the zone may be cut off or down")]
    Silence(ZonePath),
    /// The queried agents run an older version that does not understand the query's SQL.
    #[error(
        "the agents on the way to {0} do not understand this query: they are of an older version"
    )]
    NotUnderstood(ZonePath),
    /// The local node could not issue the table query.
    #[error(transparent)]
    Ask(#[from] AskError),
    /// The value is not a valid reference to an object (a file that an attribute refers to).
    #[error("invalid object name {0}: it must begin with \"object:\"")]
    NoObject(Value),
    /// The file (object) cannot be fetched now: too many downloads are running, or there is no
    /// space for it.
    #[error(transparent)]
    Object(#[from] ObjectError),
    /// Fetching an object (a file that an attribute refers to) failed.
    #[error("{object}: {failure}")]
    NotFetched {
        /// The name of the object that could not be fetched.
        object: ObjectName,
        /// The reason why fetching the object failed.
        failure: Failure,
    },
    /// The node was closed or dropped.
    #[error("this member has left the group")]
    Closed,
}

/// The node was closed or dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("this member has left the group")]
pub struct Closed;

/// The node left before everything that was published could be sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "{bytes} bytes were still waiting to be sent: allow more time for the receivers' pace, or \
     check for subscribers that are paused or out of reach, and the workers of queue groups"
)]
pub struct Unsent {
    /// Bytes of messages that were not sent.
    pub bytes: usize,
}

/// The reason why published messages are not safe in the history.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SyncError {
    /// The node was closed or dropped.
    #[error("the node has stopped before the messages were saved")]
    Closed,
    /// The disk has failed or hangs. The messages were sent, and their saving is still tried.
    #[error("the messages were sent, but a crash or a restart may lose them: {0}")]
    Disk(String),
}

/// An error from issuing a directive: a signed fleet-wide command, such as a revocation.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DirectiveError {
    /// The local node refused to issue the signed fleet-wide command (directive).
    #[error(transparent)]
    Refused(#[from] spinglass_core::DirectiveError),
    /// The node was closed or dropped.
    #[error("this member has left the group")]
    Closed,
}
