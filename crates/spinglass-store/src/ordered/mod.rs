//! Ordered groups: all members get the same messages in the same order, and agree on the
//! membership.
//!
//! ```text
//!  Ordered ──calls──▶ ┌──────┐ ──▶ trades                  payload, with numbers as headers
//!  events  ◀───────── │ task │ ◀─▶ &order/trades           the log, and joins
//!                     └──────┘ ◀─▶ &order/trades/MEMBER    control messages to one member
//! ```
//!
//! `engine` is the group without time and sockets, around the protocol of `spinglass-order`. That
//! crate elects the leader, called the sequencer, in `protocol/election.rs`.

mod addressees;
mod application;
mod applied_log;
mod attachment;
mod builder;
mod calls;
mod commands;
mod consumers;
mod control;
mod deadline;
mod departure;
mod engine;
pub(crate) mod fleet;
mod gate;
mod incoming;
mod measurements;
mod outgoing;
mod over_topics;
mod payloads;
mod pending;
mod position;
mod readers;
mod reads;
mod recovery;
mod registry;
mod replicated;
mod rights;
mod round_trips;
mod runs;
mod sequence;
mod snapshot_transfer;
mod snapshot_writer;
mod storage;
mod task;
mod transmitter;
mod wal_buffer;
mod wal_format;
mod wal_v1;
mod wal_writer;
mod witness;

use std::fmt;

use bytes::Bytes;
use spinglass_core::{Denied, MESSAGE_BYTES_MAX, MemberId};
use spinglass_order::placement::Profile;
use spinglass_order::{Generation, KEEPERS_MAX};
use tokio::sync::{mpsc, oneshot, watch};

use self::application::{Answer, Application};
pub use self::application::{OrderedEvent, OrderedMessage, OrderedView};
pub(crate) use self::applied_log::{Applied, AppliedLog};
pub(crate) use self::builder::LOG;
pub use self::builder::OrderedBuilder;
use self::commands::{Command, Committed};
pub(crate) use self::deadline::Deadline;
pub(crate) use self::gate::{Gate, Progress};
pub use self::measurements::{Histogram, Measurements};
pub use self::position::Position;
pub use self::readers::OrderedEvents;
pub use self::recovery::Survivors;
pub use self::registry::Registry;
pub use self::replicated::{BadState, Replicated, StateMachine};
pub(crate) use self::rights::{may_keep, may_recover};
pub use self::snapshot_transfer::STATE_BYTES_MAX;
pub(crate) use self::wal_writer::{ALARM as DISK_ALARM, log_owner};
pub use self::witness::Witness;
pub use self::witness::serve_as_witness;

/// The topic that carries agents' store status announcements (beacons), store discovery requests,
/// and requests for tie-breaking voters.
///
/// A search chose the last level, so that the name begins with the same four bytes as that of
/// `&events`, which every agent takes. Rows list only these bytes, so they do not grow.
pub(crate) const WANTED: &str = "&store/wanted/aaldgeihjl";
/// The prefix of the topic of the ordered group that agrees on a view-synchronous topic's
/// membership views.
pub(crate) const VIEWS: &str = "&order/&views/";

/// The number of initial members that together create an ordered group if it does not exist yet.
///
/// It must be the true one, and the same at all of them: the group begins once all are there, and
/// two groups can't begin at once, since most of the founders must agree. Members that only join
/// use [`Founders::none`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Founders(u8);

impl Founders {
    /// Makes this member one of `count` initial members (at most 7) that create the group together.
    /// With 1, it creates the group alone.
    #[must_use]
    pub const fn of(count: u8) -> Self {
        Self(count)
    }

    /// Makes this member wait for an existing group to join, and never create one.
    #[must_use]
    pub const fn none() -> Self {
        Self(0)
    }
}

/// An error from joining, publishing to or recovering an ordered group.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum OrderedError {
    /// The message exceeds the size limit. Holds its size in bytes.
    #[error("the message has {0} bytes, the limit is {MESSAGE_BYTES_MAX}: split it")]
    TooLarge(usize),
    /// The message will never be delivered: publish it again if it is still wanted.
    #[error("the message was left out of the order: publish it again if it is still wanted")]
    LeftOut,
    /// The message's outcome is unknown, because this member briefly dropped out of the group. It
    /// may or may not be delivered.
    #[error(
        "this member was left out of the group, so the message may be delivered or not: read the \
         state before you publish it again"
    )]
    Unknown,
    /// The access rules do not let this member publish or subscribe on one of the ordered group's
    /// topics.
    #[error(
        "the rules do not let this member take part: it must publish and subscribe on {topic}: \
         {denied}"
    )]
    Denied {
        /// The name of the topic to which access was denied.
        topic: String,
        /// The reason why the access rules denied use of the topic.
        denied: Denied,
    },
    /// The access rules do not let this member create or recover the ordered group.
    #[error("the rules do not let this member `{action}`: use one that may: {denied}")]
    Forbidden {
        /// The forbidden action, as it is written in the access rules.
        action: String,
        /// The reason why the access rules denied the action.
        denied: Denied,
    },
    /// A learner or a witness was given options that only a member can have.
    #[error(
        "a learner or a witness cannot found a group or have a file: use `Founders::none()`, and \
         no `on_disk`"
    )]
    NoMember,
    /// The requested number of founding members exceeds the maximum of 7.
    #[error("a group has 1 to {KEEPERS_MAX} founders, not {0}")]
    BadFounders(u8),
    /// The members that are creating the group disagree on how many founding members it has.
    #[error(
        "this member counts {ours} founders, another one {theirs}: all must name the same number"
    )]
    OtherFounders {
        /// The number of founding members configured on this node.
        ours: u8,
        /// The number of founding members configured on another node, or the number actually
        /// present.
        theirs: u8,
    },
    /// This node is in the group already.
    #[error("this node is in the group already: use its handle, which can be cloned")]
    Joined,
    /// The group was in use before its state machine was attached.
    #[error("the group is in use without a state: call `Replicated::join` right after `join`")]
    Started,
    /// Recovery does not apply: the group still has a quorum, or this member has not joined one.
    #[error("there is nothing to recover here: the group works, or this member has not joined one")]
    NotLost,
    /// Recovery did not restore the group in time, because surviving members stopped answering.
    #[error("the group does not work yet: ask again which members are left, then recover it")]
    NotRecovered,
    /// The member's write-ahead log file could not be opened or read.
    #[error("{path}: {cause}")]
    File {
        /// The path of the write-ahead log file that could not be used.
        path: String,
        /// A description of the I/O or format error that made the log file unusable.
        cause: String,
    },
    /// This member has left the group, or the node is gone.
    #[error("this member has left the group")]
    Closed,
}

/// The state of an ordered group, as one member sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OrderedStatus {
    /// Whether this node is a member, a learner or a witness of the group.
    pub is_member: bool,
    /// Whether this node is a [learner](OrderedBuilder::follow), which receives the log but is in
    /// no view.
    pub is_follower: bool,
    /// Whether this node only keeps the log, as a [witness](OrderedBuilder::witness).
    pub is_lent: bool,
    /// Whether this member has restarted from its write-ahead log, and the group has not yet
    /// learned of its return.
    pub is_returning: bool,
    /// The group's latest agreed membership (view). It is empty while this node is not in the
    /// group.
    pub view: OrderedView,
    /// The member that orders messages.
    pub sequencer: MemberId,
    /// Whether nothing new is ordered, since no sequencer is reachable.
    pub is_paused: bool,
    /// Entries of the log that are committed, and that this member has not delivered yet.
    pub lag: usize,
    /// The position of the last message that this member delivered.
    pub position: Position,
    /// The number of founding members configured on another node, if it differs from this node's.
    pub other_founders: Option<u8>,
    /// The members that answered [`Ordered::survivors`].
    pub survivors: Option<Survivors>,
    pub(crate) generation: Generation,
    /// The keepers by the newest entries of this member's log, which are those that elect a leader.
    /// After a restart, `view` is older until there is one. Updates do not notify watchers.
    pub(crate) voters: Vec<MemberId>,
}

/// A member of an ordered group: cheap to clone. The member leaves the group when all clones are
/// dropped.
#[derive(Clone)]
pub struct Ordered {
    calls: mpsc::Sender<Command>,
    urgent: mpsc::Sender<Command>,
    status: watch::Receiver<OrderedStatus>,
}

impl Ordered {
    /// Publishes a message to all members, this one included. Returns once it is committed: it has
    /// been delivered here, and will be to every member that stays. It waits while there is no
    /// quorum; if the call is cancelled, the message may be delivered all the same.
    ///
    /// # Errors
    /// The message is too large, or was left out since this member was silent for long.
    pub async fn publish(&self, message: impl Into<Bytes>) -> Result<Position, OrderedError> {
        self.propose(message.into(), None).await.map(|(position, _)| position)
    }

    /// Publishes a message without waiting for it to commit; the result can be awaited for that.
    /// Messages keep the order of these calls. It waits while too many messages are uncommitted.
    ///
    /// # Errors
    /// The message is too large, or this member has left.
    pub async fn send(&self, message: impl Into<Bytes>) -> Result<Sent, OrderedError> {
        self.send_until(message.into(), None).await
    }

    async fn send_until(
        &self,
        message: Bytes,
        deadline: Option<Deadline>,
    ) -> Result<Sent, OrderedError> {
        if message.len() > MESSAGE_BYTES_MAX {
            return Err(OrderedError::TooLarge(message.len()));
        }
        let (answer, committed) = oneshot::channel();
        let sent = self.calls.send(Command::Publish(message, deadline, answer)).await;
        sent.map(|()| Sent(committed)).map_err(|_| OrderedError::Closed)
    }

    /// Subscribes to the group's messages and membership changes from now on. Without a
    /// subscription, messages are still ordered, but not reported.
    ///
    /// # Errors
    /// This member has left the group.
    pub async fn subscribe(&self) -> Result<OrderedEvents, OrderedError> {
        call(&self.calls, Command::Subscribe).await
    }

    /// The group's state as this member sees it.
    #[must_use]
    pub fn status(&self) -> OrderedStatus {
        self.status.borrow().clone()
    }

    /// Waits until all entries committed before this call are applied, without writing to the log.
    /// Returns `false` if that was not confirmed.
    pub(crate) async fn read_index(&self) -> bool {
        call(&self.calls, Command::Read).await.is_ok()
    }

    /// Supplies the member profiles by which a group with a `Gate` chooses its voting replicas, and
    /// returns their replication progress.
    pub(crate) async fn place(&self, profiles: Vec<(MemberId, Profile)>) -> Progress {
        let profiles = profiles.into_iter().map(|(id, it)| (spinglass_order::MemberId(id.0), it));
        let place = |answer| Command::Place(profiles.collect(), answer);
        call(&self.urgent, place).await.unwrap_or_default()
    }

    /// Whether this member has left the group permanently.
    pub(crate) fn has_ended(&self) -> bool {
        self.calls.is_closed()
    }

    /// A receiver of the status, which closes when this member has ended.
    pub(crate) fn watch_status(&self) -> watch::Receiver<OrderedStatus> {
        self.status.clone()
    }

    /// Starts removing this member from the group, even if it has a write-ahead log. The member
    /// stops once its removal commits.
    pub(crate) async fn resign(&self) {
        // A task that is gone has ended already.
        let _ = self.urgent.send(Command::Resign).await;
    }

    /// Stops this member's task without leaving the group, and waits until its write-ahead log is
    /// closed.
    pub(crate) async fn stop(&self) {
        self.end_with(Command::Stop).await;
    }

    /// Applies the whole log, committed or not, and then stops like `stop`. Used to save the data
    /// of an abandoned group.
    pub(crate) async fn salvage(&self) {
        self.end_with(Command::Salvage).await;
    }

    async fn end_with(&self, command: Command) {
        let _ = self.urgent.send(command).await;
        let mut status = self.status.clone();
        while status.changed().await.is_ok() {}
    }

    /// Publishes a message and waits until it commits. Returns its position in the total order, and
    /// the state machine's result.
    async fn propose(
        &self,
        message: Bytes,
        deadline: Option<Deadline>,
    ) -> Result<(Position, Option<Answer>), OrderedError> {
        let Sent(committed) = self.send_until(message, deadline).await?;
        committed.await.map_err(|_| OrderedError::Closed)?
    }

    /// Attaches a state machine, and waits until this member is active or the group is paused.
    /// Fails if the group is already in use.
    async fn attach(&self, application: Box<dyn Application>) -> Result<(), OrderedError> {
        if !call(&self.calls, |answer| Command::Attach(application, answer)).await? {
            return Err(OrderedError::Started);
        }
        // While most members are not back, a returning one can at least be read.
        let is_back = |it: &OrderedStatus| it.is_paused || (it.is_member && !it.is_returning);
        let mut status = self.status.clone();
        status.wait_for(is_back).await.map(drop).map_err(|_| OrderedError::Closed)
    }
}

/// Sends a command to the ordered group's background task, and waits for the reply.
async fn call<T>(
    task: &mpsc::Sender<Command>,
    command: impl FnOnce(oneshot::Sender<T>) -> Command,
) -> Result<T, OrderedError> {
    let (answer, answered) = oneshot::channel();
    task.send(command(answer)).await.map_err(|_| OrderedError::Closed)?;
    answered.await.map_err(|_| OrderedError::Closed)
}

/// A handle for awaiting the commit of a message that was [sent](Ordered::send) to an ordered
/// group.
#[derive(Debug)]
pub struct Sent(oneshot::Receiver<Committed>);

impl Sent {
    /// Waits until the message is committed, and returns its position.
    ///
    /// # Errors
    /// As [`Ordered::publish`].
    pub async fn position(self) -> Result<Position, OrderedError> {
        let committed = self.0.await.map_err(|_| OrderedError::Closed)?;
        committed.map(|(position, _)| position)
    }
}

impl fmt::Debug for Ordered {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Ordered").field("status", &*self.status.borrow()).finish()
    }
}
