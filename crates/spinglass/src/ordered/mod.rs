//! Ordered groups: all members get the same messages in the same order, and agree on who is there.
//!
//! ```no_run
//! use spinglass::{Founders, Node, OrderedEvent};
//!
//! # async fn example(node: Node) -> Result<(), Box<dyn std::error::Error>> {
//! let trades = node.group("trades").ordered(Founders::of(3)).join().await?;
//! let mut events = trades.subscribe().await?;
//! let position = trades.publish("buy 100").await?;
//! while let Some(event) = events.next().await {
//!     if let OrderedEvent::Message(message) = event {
//!         println!("{} {:?}", message.position, message.payload);
//!     }
//! }
//! # Ok(())
//! # }
//! ```
//!
//! ```text
//!  Ordered ──calls──▶ ┌──────┐ ──▶ trades                  payload, with numbers as headers
//!  events  ◀───────── │ task │ ◀─▶ &order/trades           the log, and joins
//!                     └──────┘ ◀─▶ &order/trades/MEMBER    letters to one member
//! ```
//!
//! [`engine`] is the group without time and sockets, around the protocol of `spinglass-order`.

mod application;
mod disk;
mod engine;
mod file;
mod letters;
mod outgoing;
mod payloads;
mod position;
mod readers;
mod recovery;
mod replicated;
mod runs;
mod states;
mod task;
mod unplaced;
mod written;

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use spinglass_core::{Denied, MESSAGE_BYTES_MAX, MemberId, TopicId};
use spinglass_crypto::random;
use spinglass_order::message::Join;
use spinglass_order::{Incarnation, KEEPERS_MAX, Life, Settings};
use tokio::sync::{mpsc, oneshot, watch};

use self::application::{Answer, Application};
pub use self::application::{OrderedEvent, OrderedMessage, OrderedView};
use self::disk::Disk;
use self::engine::Engine;
use self::file::Content;
pub use self::position::Position;
pub use self::readers::OrderedEvents;
pub use self::recovery::Survivors;
pub use self::replicated::{BadState, Replicated, StateMachine};
pub use self::states::STATE_BYTES_MAX;
use self::task::{Command, Placed, Task};
use crate::alarms::Alarms;
use crate::group::Group;

/// The header with a message's number among those of its sender.
const NUMBER: &str = "order.number";
/// Begins the texts of the topics for the log and for letters. Patterns like `#` leave it out.
const LOG: &str = "&order/";
/// Calls that wait for the task.
const CALLS_MAX: usize = 64;

/// The number of members that found a group together, when it does not exist yet.
///
/// It must be the true one, and the same at all of them: the group begins once all are there, and
/// two groups can't begin at once, since most of the founders must agree. Members that only join
/// use [`Founders::none`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Founders(u8);

impl Founders {
    /// This member is one of so many founders, 7 at most. 1: it founds the group alone.
    #[must_use]
    pub const fn of(count: u8) -> Self {
        Self(count)
    }

    /// This member founds no group, and waits until there is one.
    #[must_use]
    pub const fn none() -> Self {
        Self(0)
    }
}

/// An error of an ordered group.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum OrderedError {
    /// The message is too large.
    #[error("the message has {0} bytes, the limit is {MESSAGE_BYTES_MAX}: split it")]
    TooLarge(usize),
    /// The message will never be delivered: publish it again if it is still wanted.
    #[error("the message was left out of the order: publish it again if it is still wanted")]
    LeftOut,
    /// This member was out of the group for a moment. The message may be delivered or not.
    #[error(
        "this member was left out of the group, so the message may be delivered or not: read the \
         state before you publish it again"
    )]
    Unknown,
    /// The rules deny something that a member must do.
    #[error(
        "the rules do not let this member take part: it must publish and subscribe on {topic}: \
         {denied}"
    )]
    Denied {
        /// The topic.
        topic: String,
        /// The rules' reason.
        denied: Denied,
    },
    /// Too many founders.
    #[error("a group has 1 to {KEEPERS_MAX} founders, not {0}")]
    BadFounders(u8),
    /// Another founder counts another number of founders.
    #[error(
        "this member counts {ours} founders, another one {theirs}: all must name the same number"
    )]
    OtherFounders {
        /// The number named here.
        ours: u8,
        /// The other's number, or how many there are.
        theirs: u8,
    },
    /// This node is in the group already.
    #[error("this node is in the group already: use its handle, which can be cloned")]
    Joined,
    /// The group was read or published to before its state machine came.
    #[error(
        "the group is in use without a state: call `Replicated::join` within a second after `join`"
    )]
    Started,
    /// There is nothing to recover.
    #[error(
        "there is nothing to recover here: the group works, or this member waits for its state"
    )]
    NotLost,
    /// Members that were left do not answer any more.
    #[error("the group does not work yet: ask again which members are left, then recover it")]
    NotRecovered,
    /// The member's file can't be used.
    #[error("{path}: {cause}")]
    File {
        /// The file.
        path: String,
        /// The reason.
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
    /// Whether this member is in the group, or follows it.
    pub is_member: bool,
    /// Whether it only [follows](OrderedBuilder::follow) it.
    pub is_follower: bool,
    /// Whether it goes on from its file, and the group has not heard of that yet.
    pub is_returning: bool,
    /// The last view. It has no members while this member is outside.
    pub view: OrderedView,
    /// The member that orders messages.
    pub sequencer: MemberId,
    /// Whether nothing new is ordered, since no sequencer is heard.
    pub is_paused: bool,
    /// Entries of the log that are settled, and that this member has not delivered yet.
    pub lag: usize,
    /// The place of the last message that this member delivered.
    pub position: Position,
    /// The number of founders that another one counts, if it differs.
    pub other_founders: Option<u8>,
    /// The members that answered [`Ordered::survivors`].
    pub survivors: Option<Survivors>,
}

/// How often a node was in a group, and the number of its next message there.
type Before = (u32, u64);

/// The ordered groups that a node is or was in, by topic.
#[derive(Debug, Clone, Default)]
pub(crate) struct Places(Arc<Mutex<BTreeMap<TopicId, Place>>>);

#[derive(Debug, Default)]
struct Place {
    before: Before,
    /// The topic's text and the group's state, while the node is in it.
    now: Option<(String, watch::Receiver<OrderedStatus>)>,
}

impl Places {
    /// Takes a node's place in a group. `None` if it is taken.
    fn enter(&self, topic: &Group, status: &watch::Receiver<OrderedStatus>) -> Option<Before> {
        let mut places = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let place = places.entry(topic.topic()).or_default();
        if place.now.is_some() {
            return None;
        }
        place.now = Some((topic.name().into(), status.clone()));
        Some(place.before)
    }

    fn leave(&self, topic: TopicId, before: Before) {
        let mut places = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        places.insert(topic, Place { before, now: None });
    }

    /// The groups that the node is in, by name.
    pub(crate) fn now(&self) -> Vec<(String, OrderedStatus)> {
        let places = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let now = places.values().filter_map(|place| place.now.as_ref());
        let mut now: Vec<_> =
            now.map(|(name, status)| (name.clone(), status.borrow().clone())).collect();
        now.sort_by(|(one, _), (other, _)| one.cmp(other));
        now
    }
}

/// A description of a member of an ordered group.
#[derive(Debug)]
pub struct OrderedBuilder {
    group: Group,
    founders: Founders,
    settings: Settings,
    file: Option<PathBuf>,
}

impl Group {
    /// Makes this topic an ordered group, of which this node becomes a member: all members get the
    /// same messages in the same order, whatever fails. Other subscribers of the topic get the
    /// messages as usual, in each sender's order.
    #[must_use]
    pub fn ordered(&self, founders: Founders) -> OrderedBuilder {
        OrderedBuilder { group: self.clone(), founders, settings: Settings::lan(), file: None }
    }
}

impl OrderedBuilder {
    /// Members are on several continents: times follow round trips of some 300 ms.
    #[must_use]
    pub fn wide(self) -> Self {
        Self { settings: Settings { keepers: self.settings.keepers, ..Settings::wan() }, ..self }
    }

    /// How many members keep the group's log, 7 at most. Default: 5, which tolerates the loss of
    /// two at once; smaller groups have fewer.
    #[must_use]
    pub fn keepers(mut self, keepers: usize) -> Self {
        self.settings.keepers = keepers;
        self
    }

    /// Keeps the group's log and state in a file, so that the group survives the loss of all its
    /// members at once. A change returns once it is on the disks of most keepers.
    ///
    /// All members should do so, each with a [key of its own](crate::Builder::signing_key_file)
    /// that stays the same. A member that is dropped does not leave the group, but goes on from its
    /// file at its next start. A group with a [`Replicated`] state must have it from the beginning.
    #[must_use]
    pub fn on_disk(mut self, file: impl Into<PathBuf>) -> Self {
        self.file = Some(file.into());
        self
    }

    /// Joins the group, or founds it with the other founders. It waits until there is a group that
    /// takes this member in.
    ///
    /// # Errors
    /// See [`OrderedError`].
    pub async fn join(self) -> Result<Ordered, OrderedError> {
        self.enter(false).await
    }

    /// Follows the group: gets its state and all messages in their order, but is in no view. A
    /// group has 256 members at most, and any number of followers. It waits until there is a group.
    ///
    /// A follower founds no group, and has no file. If it publishes, it becomes a member first.
    ///
    /// # Errors
    /// See [`OrderedError`].
    pub async fn follow(self) -> Result<Ordered, OrderedError> {
        Self { founders: Founders::none(), file: None, ..self }.enter(true).await
    }

    async fn enter(self, follows: bool) -> Result<Ordered, OrderedError> {
        let Self { group, founders: Founders(founders), settings, file } = self;
        if usize::from(founders) > KEEPERS_MAX {
            return Err(OrderedError::BadFounders(founders));
        }
        let shared = group.shared();
        let see = |node: &spinglass_core::Node| {
            (node.id(), node.incarnation(), node.table().region().to_string())
        };
        let (id, incarnation, region) = shared.look(see).await.ok_or(OrderedError::Closed)?;
        let log = group.named(&format!("{LOG}{}", group.name()));
        for topic in [&group, &log] {
            let may = topic.may_publish().and_then(|()| topic.may_subscribe());
            let denied = |denied| OrderedError::Denied { topic: topic.name().into(), denied };
            may.map_err(denied)?;
        }
        let places = shared.places.clone();
        let (status, mut watched) = watch::channel(OrderedStatus::default());
        let before = places.enter(&group, &watched).ok_or(OrderedError::Joined)?;
        let opened = match file {
            Some(path) => open(path, id, Arc::clone(&shared.alarms)).await.map(Some),
            None => Ok(None),
        };
        let (disk, content) = match opened {
            Ok(opened) => opened.unzip(),
            Err(error) => {
                places.leave(group.topic(), before);
                return Err(error);
            }
        };
        let own = Life {
            member: spinglass_order::MemberId(id.0),
            incarnation: Incarnation(incarnation.0),
        };
        let seed = u64::from_le_bytes(random());
        let signer = Arc::clone(&shared.signer);
        let own = (own, group.topic().0);
        let engine = Engine::new(own, settings, signer, seed, before, content);
        // Members of one region may fail together.
        let place = region
            .bytes()
            .fold(0_u32, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into()));
        let join = (Join { founders, place, ..Join::default() }, follows);
        let lines = [group.subscribe(), log.subscribe(), log.beside(id).subscribe()];
        let (calls, commands) = mpsc::channel(CALLS_MAX);
        let task = Task::new(engine, join, (group, log), lines, (commands, status), (places, disk));
        tokio::spawn(task.run());
        let ordered = Ordered { calls, status: watched.clone() };
        let is_known = |status: &OrderedStatus| status.is_member || status.other_founders.is_some();
        let known = watched.wait_for(is_known).await.map_err(|_| OrderedError::Closed)?;
        match known.other_founders.filter(|_| !known.is_member) {
            Some(theirs) => Err(OrderedError::OtherFounders { ours: founders, theirs }),
            None => {
                drop(known);
                Ok(ordered)
            }
        }
    }
}

/// Opens a member's file. One that another member wrote is set aside.
async fn open(
    path: PathBuf,
    own: MemberId,
    alarms: Arc<Alarms>,
) -> Result<(Disk, Content), OrderedError> {
    let name = path.display().to_string();
    let open = move || {
        let (disk, content) = Disk::open(&path, &alarms)?;
        match content.saved.life() {
            Some(life) if life.member.0 != own.0 => {
                drop(disk);
                Disk::set_aside(&path, "is of another member")?;
                Disk::open(&path, &alarms)
            }
            _ => Ok((disk, content)),
        }
    };
    let failed = |cause: String| OrderedError::File { path: name, cause };
    match tokio::task::spawn_blocking(open).await {
        Ok(Ok(opened)) => Ok(opened),
        Ok(Err(error)) => Err(failed(error.to_string())),
        Err(error) => Err(failed(error.to_string())),
    }
}

/// A member of an ordered group: cheap to clone. The member leaves the group when all clones are
/// dropped.
#[derive(Clone)]
pub struct Ordered {
    calls: mpsc::Sender<Command>,
    status: watch::Receiver<OrderedStatus>,
}

impl Ordered {
    /// Publishes a message to all members, this one included. Returns once its place is certain: it
    /// has been delivered here, and will be to every member that stays. It waits while there is no
    /// majority of keepers; if the call is cancelled, the message may be delivered all the same.
    ///
    /// # Errors
    /// The message is too large, or was left out since this member was silent for long.
    pub async fn publish(&self, message: impl Into<Bytes>) -> Result<Position, OrderedError> {
        self.place(message.into()).await.map(|(position, _)| position)
    }

    /// Publishes a message without waiting for its place, which the result tells later. Messages
    /// keep the order of these calls. It waits while many have no place yet.
    ///
    /// # Errors
    /// The message is too large, or this member has left.
    pub async fn send(&self, message: impl Into<Bytes>) -> Result<Sent, OrderedError> {
        let message = message.into();
        if message.len() > MESSAGE_BYTES_MAX {
            return Err(OrderedError::TooLarge(message.len()));
        }
        let (answer, placed) = oneshot::channel();
        let sent = self.calls.send(Command::Publish(message, answer)).await;
        sent.map(|()| Sent(placed)).map_err(|_| OrderedError::Closed)
    }

    /// Subscribes to everything from now on. While nobody subscribes, messages are not lost, but
    /// nobody hears them.
    ///
    /// # Errors
    /// This member has left the group.
    pub async fn subscribe(&self) -> Result<OrderedEvents, OrderedError> {
        self.call(Command::Subscribe).await
    }

    /// The group's state as this member sees it.
    #[must_use]
    pub fn status(&self) -> OrderedStatus {
        self.status.borrow().clone()
    }

    /// Has a follower become a member, unless the group has `enough`.
    pub(crate) async fn sit(&self, enough: usize) -> Result<(), OrderedError> {
        self.calls.send(Command::Sit(enough)).await.map_err(|_| OrderedError::Closed)
    }

    /// Waits until so many members keep the group's log.
    pub(crate) async fn keepers(&self, count: usize) {
        let mut status = self.status.clone();
        // A group that is gone has no more.
        let _ = status.wait_for(|status| status.view.keepers.len() >= count).await;
    }

    /// Publishes a message. Returns its place and the application's answer.
    async fn place(&self, message: Bytes) -> Result<(Position, Option<Answer>), OrderedError> {
        let Sent(placed) = self.send(message).await?;
        placed.await.map_err(|_| OrderedError::Closed)?
    }

    /// Uses an application, unless the group is in use without one.
    async fn attach(&self, application: Box<dyn Application>) -> Result<(), OrderedError> {
        if !self.call(|answer| Command::Attach(application, answer)).await? {
            return Err(OrderedError::Started);
        }
        // While most members are not back, a returning one can at least be read.
        let is_back = |it: &OrderedStatus| it.is_paused || (it.is_member && !it.is_returning);
        let mut status = self.status.clone();
        status.wait_for(is_back).await.map(drop).map_err(|_| OrderedError::Closed)
    }

    async fn call<T>(
        &self,
        command: impl FnOnce(oneshot::Sender<T>) -> Command,
    ) -> Result<T, OrderedError> {
        let (answer, answered) = oneshot::channel();
        self.calls.send(command(answer)).await.map_err(|_| OrderedError::Closed)?;
        answered.await.map_err(|_| OrderedError::Closed)
    }
}

/// A message that was [sent](Ordered::send).
#[derive(Debug)]
pub struct Sent(oneshot::Receiver<Placed>);

impl Sent {
    /// Waits for the message's place.
    ///
    /// # Errors
    /// As [`Ordered::publish`].
    pub async fn place(self) -> Result<Position, OrderedError> {
        let placed = self.0.await.map_err(|_| OrderedError::Closed)?;
        placed.map(|(position, _)| position)
    }
}

impl fmt::Debug for Ordered {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Ordered").field("status", &*self.status.borrow()).finish()
    }
}
