//! Errors, with their cause and a remedy.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use spinglass_core::object::{Failure, ObjectError, ObjectName};
use spinglass_core::query::AskError;
use spinglass_core::table::{PathError, SetError, Value, ZonePath};
use spinglass_core::{ConfigError, Denied, Draft, NodeError, TooLarge};
use spinglass_crypto::KeyError;
use spinglass_relay::{RelayError, UrlError};

use crate::security::SecurityError;

/// A text that is neither an address nor a host's name.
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
    /// The core refuses to start: most likely, its certificates do not let it join.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// A seed is neither an address nor a name.
    #[error(transparent)]
    Seed(#[from] SeedError),
    /// The region is not a valid zone path.
    #[error(transparent)]
    Region(#[from] PathError),
    /// Certified mode is set, but can't be used.
    #[error(transparent)]
    Security(#[from] SecurityError),
    /// The relay can't be used.
    #[error(transparent)]
    Relay(#[from] RelayError),
    /// A relay's URL is malformed.
    #[error(transparent)]
    RelayUrl(#[from] UrlError),
    /// A key file can't be used.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The member would listen beyond loopback under the publicly known key.
    #[error(
        "{0} is beyond loopback, where a member needs a group key: run \
         `spinglass keygen` and give every member the same group key"
    )]
    NoGroupKey(SocketAddr),
    /// The member would use a relay on another machine under the publicly known key.
    #[error(
        "a relay on another machine needs a group key: run \
         `spinglass keygen` and give every member the same group key"
    )]
    NoGroupKeyForRelay,
    /// The address is in use.
    #[error("{0} is in use: stop what listens there, choose another port, or port 0 for any")]
    AddressInUse(SocketAddr),
    /// The machine does not have the address.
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
        /// One of its seeds.
        seed: String,
    },
    /// IP multicast has no interface.
    #[error("IP multicast needs the address of an interface: give it with `multicast`")]
    NoMulticastInterface,
    /// The IP multicast group can't be joined.
    #[error("cannot join {group} on {interface}: {source}; use an interface that does multicast")]
    Multicast {
        /// The group.
        group: std::net::SocketAddrV4,
        /// The interface's address.
        interface: std::net::Ipv4Addr,
        /// The system's error.
        source: io::Error,
    },
    /// The share of datagrams to drop is not between 0 and 1.
    #[error("invalid drop probability {0}: it must be between 0 and 1")]
    DropProbability(f64),
    /// A socket can't be made.
    #[error("cannot make a socket on {address}: {source}")]
    Socket {
        /// The address to bind the socket to.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
    /// Another running member uses the same state.
    #[error("{0} is in use by another agent: stop that one, or give each its own state")]
    StateInUse(PathBuf),
    /// Another running member uses the same identity key.
    #[error(
        "the identity {0} is in use by another process: each running member needs a key of its \
         own, and with certificates a certificate of its own"
    )]
    IdentityInUse(PathBuf),
    /// The file with this member's last incarnation can't be used.
    #[error("{path}: {source}; this file stores this member's last incarnation")]
    State {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// The recording can't be begun.
    #[error("cannot record to {path}: {source}")]
    Record {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
}

/// The reason why a message was refused. It is never sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PublishError {
    /// The message is too large.
    #[error(transparent)]
    TooLarge(#[from] TooLarge),
    /// The rules do not let this member publish on the topic.
    #[error("this member may not publish here: {0}")]
    Denied(Denied),
    /// The node was closed or dropped.
    #[error("this member has left the group")]
    Closed,
}

/// The reason why a message was not accepted at once.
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

/// The reason why a request to the table failed. It has changed nothing.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TableError {
    /// An attribute's name is malformed.
    #[error("invalid attribute name {0:?}: use 1 to 64 of a-z, 0-9, '_', '.' and '&'")]
    BadName(String),
    /// The table refuses the change.
    #[error(transparent)]
    Set(#[from] SetError),
    /// There is no such zone. The path is that of the first missing zone on the way.
    #[error("there is no zone {0}: `spinglass table` shows which there are")]
    NoSuchZone(ZonePath),
    /// No agent on the way to the zone answered in time.
    #[error("no agent on the way to {0} answered in time: the zone may be cut off or down")]
    Silence(ZonePath),
    /// The agents asked speak an older SQL.
    #[error(
        "the agents on the way to {0} do not understand this query: they are of an older version"
    )]
    NotUnderstood(ZonePath),
    /// The question can't be asked.
    #[error(transparent)]
    Ask(#[from] AskError),
    /// A value names no object.
    #[error("invalid object name {0}: it must begin with \"object:\"")]
    NoObject(Value),
    /// The object can't be fetched now: too many are being fetched, or there is no space.
    #[error(transparent)]
    Object(#[from] ObjectError),
    /// An object could not be fetched.
    #[error("{object}: {failure}")]
    NotFetched {
        /// The object.
        object: ObjectName,
        /// The reason.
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
     check the workers of queue groups"
)]
pub struct Unsent {
    /// Bytes of messages that were not sent.
    pub bytes: usize,
}

/// The reason why a directive was not given.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DirectiveError {
    /// The core refused the directive.
    #[error(transparent)]
    Refused(#[from] spinglass_core::directives::DirectiveError),
    /// The node is gone.
    #[error("this member has left the group")]
    Closed,
}

/// The former name of [`DirectiveError`].
pub type OrderError = DirectiveError;
