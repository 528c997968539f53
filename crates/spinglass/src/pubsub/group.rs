//! The handle for publishing and subscribing to one topic.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use spinglass_core::rules::Action;
use spinglass_core::{Denied, Draft, Keep, MemberId, Rating, Start, TopicId};
use tokio::sync::oneshot;

use crate::delivery::names::Name;
use crate::delivery::options::Wanted;
use crate::delivery::subscription::{Queue, Subscription};
use crate::delivery::topics::id_of;
use crate::error::{Closed, PublishError, TryPublishError};
use crate::node::Shared;
use crate::pubsub::dispatch::{Outgoing, dispatch};
use crate::rpc::Tracker;
use crate::runtime::inbox::{Caller, Command, Refused};

/// The handle that [`Node::topic`](crate::Node::topic) returns. See [`Group`] for its methods.
pub type TopicHandle = Group;

/// A handle for publishing and subscribing on one topic. It is cheap to clone, and stops working
/// once its [`Node`](crate::Node) stops.
#[derive(Clone)]
pub struct Group {
    shared: Arc<Shared>,
    topic: TopicId,
    name: Name,
    /// The cached permission to publish on this topic, with the revision of the access rules that
    /// decided it. It saves a check per message.
    publish: Arc<Mutex<(u64, Result<(), Denied>)>>,
    tracker: Option<Tracker>,
}

impl Group {
    pub(crate) fn new(shared: Arc<Shared>, name: &str) -> Self {
        let name = shared.names.named(name);
        Self::of(shared, name)
    }

    /// Creates a topic handle without registering the name with the protocol core. It may be used
    /// only to start workers.
    pub(crate) fn unregistered(shared: Arc<Shared>, name: &str) -> Self {
        let name = shared.names.known(id_of(name), &name.into());
        Self::of(shared, name)
    }

    fn of(shared: Arc<Shared>, name: Name) -> Self {
        let publish = Arc::new(Mutex::new((0, Ok(()))));
        Self { shared, topic: name.topic(), name, publish, tracker: None }
    }

    pub(crate) fn with_tracker(&self) -> Self {
        Self { tracker: Some(Tracker::default()), ..self.clone() }
    }

    pub(crate) const fn tracker(&self) -> Option<&Tracker> {
        self.tracker.as_ref()
    }

    /// Returns a handle to the topic `name` on the same node.
    pub(crate) fn named(&self, name: &str) -> Self {
        Self::new(Arc::clone(&self.shared), name)
    }

    /// Returns a handle to the subtopic `{topic}/{member}`, which addresses a single member.
    pub(crate) fn for_member(&self, member: MemberId) -> Self {
        self.named(&format!("{}/{member}", self.name()))
    }

    pub(crate) const fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    /// The topic's human-readable name, such as `news`.
    #[must_use]
    pub fn name(&self) -> &str {
        self.name.text()
    }

    /// The topic's id in packets, which is a hash of its name.
    #[must_use]
    pub const fn topic(&self) -> TopicId {
        self.topic
    }

    /// Returns a handle whose messages reach every subscriber, even those that take only a
    /// [fraction](Self::set_share) of the topic. Use it, for example, for an alarm among sensor
    /// readings.
    ///
    /// Such messages are separate streams, [named](TopicId::is_for_all) so, and leave before
    /// others, so they may overtake this member's other messages. Subscriptions and shares apply to
    /// the topic as before.
    #[must_use]
    pub fn for_all(&self) -> Self {
        Self { topic: self.topic.for_all(), ..self.clone() }
    }

    /// Checks that the access rules allow this member to publish on this topic.
    ///
    /// # Errors
    /// The rules deny it.
    pub fn may_publish(&self) -> Result<(), Denied> {
        let revision = self.shared.rules.revision();
        let mut known = self.publish.lock().unwrap_or_else(PoisonError::into_inner);
        if known.0 != revision {
            *known = (revision, self.shared.rules.check(&Action::Publish(self.name())));
        }
        known.1
    }

    /// Checks that the access rules allow this member to subscribe to this topic.
    ///
    /// # Errors
    /// The rules deny it.
    pub fn may_subscribe(&self) -> Result<(), Denied> {
        let subscribe = Action::Subscribe(self.name());
        self.shared.rules.check(&subscribe)
    }

    /// Publishes a message to all other members, and to this member's own subscriptions that use
    /// [`Wanted::with_own`]. The message is bytes of any kind, or a [`Draft`] with headers.
    ///
    /// Returns when the message is in the queue: at once, unless the application publishes faster
    /// than most receivers can take. Then it waits, so the application slows down by itself. A
    /// message in the queue leaves in order, some milliseconds later at the present pace, and its
    /// sender never drops it; each receiver gets it or reports a gap. If this call is cancelled
    /// before it returns, nothing is published.
    ///
    /// # Errors
    /// The message is larger than 16 MiB, or has headers of more than 1 KiB; the rules deny it; or
    /// the node is gone.
    pub async fn publish(&self, message: impl Into<Draft>) -> Result<(), PublishError> {
        let mut draft = Some(message.into());
        let offer = || match self.offer(draft.take()?, Caller::Blocking) {
            Ok(()) => Some(Ok(())),
            Err(TryPublishError::Refused(error)) => Some(Err(error)),
            Err(TryPublishError::Full(back)) => {
                draft = Some(back);
                None
            }
        };
        self.shared.inbox.retry(offer).await
    }

    /// Publishes a message without waiting, and fails if the send queue is full. Suits messages
    /// that soon go stale, such as sensor readings, which the caller can then drop.
    ///
    /// # Errors
    /// There is no space, and the message comes back; or as [`publish`](Self::publish).
    pub fn try_publish(&self, message: impl Into<Draft>) -> Result<(), TryPublishError> {
        self.offer(message.into(), Caller::NonBlocking)
    }

    fn offer(&self, draft: Draft, caller: Caller) -> Result<(), TryPublishError> {
        draft.check().map_err(PublishError::from)?;
        self.may_publish().map_err(PublishError::Denied)?;
        // A message that is accepted now might never be sent. Internal protocols tolerate that.
        if self.shared.inbox.is_closing() && !self.name().starts_with('&') {
            return Err(PublishError::Closed.into());
        }
        let (topic, stream) = (self.name.text(), Some(self.topic));
        let message =
            Outgoing { topic, stream, draft, for_transient: None, tracker: self.tracker() };
        dispatch(&self.shared, message, caller).map_err(|refused| match refused {
            Refused::Full(draft) => TryPublishError::Full(draft),
            Refused::Closed => PublishError::Closed.into(),
        })
    }

    /// Waits until all previously published messages have been sent. It does not return while other
    /// tasks on this member keep publishing faster than it can send.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn flush(&self) -> Result<(), Closed> {
        let (done, flushed) = oneshot::channel();
        self.shared.inbox.command(Command::Flush(done)).map_err(|_| Closed)?;
        flushed.await.map_err(|_| Closed)
    }

    /// Returns the total bytes of messages that this member has queued for publishing, on all
    /// topics, but not yet sent.
    #[must_use]
    pub fn backlog_bytes(&self) -> usize {
        self.shared.inbox.load().0
    }

    /// Subscribes to what is published from now on. The subscription ends at once if the rules do
    /// not let this member subscribe: see [`may_subscribe`](Self::may_subscribe).
    #[must_use]
    pub fn subscribe(&self) -> Subscription {
        self.subscribe_from(Start::Live)
    }

    /// Subscribes to this topic from `start`. With `Start::Buffered`, it begins with messages that
    /// are [retained](Self::keep) or still buffered for retransmission.
    #[must_use]
    pub fn subscribe_from(&self, start: Start) -> Subscription {
        self.subscribe_to(start.into())
    }

    /// Subscribes with the options in `wanted`, such as a filter on headers or keeping only the
    /// latest message of each key.
    #[must_use]
    pub fn subscribe_to(&self, wanted: Wanted) -> Subscription {
        let start = wanted.start;
        let queue = Arc::new(Queue::new(self.shared.limits, wanted).on_topic(self.name.clone()));
        let topic = self.topic.plain();
        let command = Command::Subscribe { topic, start, queue: Arc::clone(&queue) };
        if self.may_subscribe().is_err() || self.shared.inbox.command(command).is_err() {
            queue.close();
        }
        Subscription::new(queue)
    }

    /// Sets which of this member's messages on the topic are retained for later subscribers that
    /// use [`Start::Buffered`]: the most recent ones, or the latest for each key. Applies to queued
    /// and future messages. Default: none are retained.
    ///
    /// This member keeps them, and so do some subscribers in each region, chosen by hash. At most
    /// 4,096 packets of each publisher are kept, in at most half of each member's buffers. They
    /// outlive this member as long as others remember its record.
    pub fn keep(&self, keep: Keep) {
        // A node that is gone keeps nothing.
        let _ = self.shared.inbox.command(Command::Keep { topic: self.topic, keep });
    }

    /// Whether any other member subscribes to the topic, as far as this one knows. If none does,
    /// messages that are [kept](Self::keep) are lost when this member ends.
    pub async fn has_subscribers(&self) -> bool {
        let topic = self.topic;
        self.shared.inspect(move |node| node.is_taken_by_others(topic)).await.unwrap_or(false)
    }

    /// Sets the fraction of the topic's messages that this member's subscriptions receive from now
    /// on. Default: all. Call it before subscribing, and again to change it. If another
    /// subscription requests a larger fraction, through [`Wanted::share`] or a
    /// [pattern](crate::Node::groups), the larger one applies.
    ///
    /// A fifth ([`Rating::new(0.2)`](Rating::new)) is every fifth packet of each sender, the same
    /// ones at all members with that share. The others are not reported as gaps. A message is taken
    /// whole or not at all; messages that share a packet are taken together.
    pub fn set_share(&self, share: Rating) {
        // A stopped node has no subscriptions.
        let _ = self.shared.inbox.command(Command::SetShare { topic: self.topic.plain(), share });
    }
}

impl fmt::Debug for Group {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Group").field("name", &self.name).finish_non_exhaustive()
    }
}
