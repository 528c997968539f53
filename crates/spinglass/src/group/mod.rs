//! The public handle of a topic, which joins the node's publish/subscribe with the features on it.

mod requests;

use std::fmt;
use std::sync::Arc;

use spinglass_core::{Denied, Draft, Keep, Rating, Start, TopicId};

use crate::rpc::Dispatcher;
use spinglass_node::delivery::options::Wanted;
use spinglass_node::delivery::repeats::mark_repeat;
use spinglass_node::delivery::subscription::Subscription;
use spinglass_node::error::SyncError;
use spinglass_node::error::{Closed, PublishError, TryPublishError};
use spinglass_node::history_log::Durability;
use spinglass_node::pubsub::causal::Causal;
use spinglass_node::pubsub::topic;
use spinglass_store::ordered::{Founders, OrderedBuilder, Registry};

/// The handle that [`Node::topic`](crate::Node::topic) returns. See [`Group`] for its methods.
pub type TopicHandle = Group;

/// A handle for publishing and subscribing on one topic. It is cheap to clone, and stops working
/// once its [`Node`](crate::Node) stops.
#[derive(Clone)]
pub struct Group {
    topic: topic::TopicHandle,
    dispatcher: Arc<Dispatcher>,
    registry: Registry,
}

impl Group {
    pub(crate) fn new(
        topic: topic::TopicHandle,
        dispatcher: Arc<Dispatcher>,
        registry: Registry,
    ) -> Self {
        Self { topic: topic.with_dispatch(Arc::clone(&dispatcher) as _), dispatcher, registry }
    }

    /// Returns a handle that counts the jobs which are published through it and its clones.
    pub(crate) fn with_own_jobs(&self) -> Self {
        Self::new(
            self.topic.clone(),
            Arc::new(self.dispatcher.with_tracker()),
            self.registry.clone(),
        )
    }

    /// The topic's human-readable name, such as `news`.
    #[must_use]
    pub fn name(&self) -> &str {
        self.topic.name()
    }

    /// The topic's id in packets, which is a hash of its name.
    #[must_use]
    pub const fn topic(&self) -> TopicId {
        self.topic.topic()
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
        self.topic.may_publish()
    }

    /// Checks that the access rules allow this member to subscribe to this topic.
    ///
    /// # Errors
    /// The rules deny it.
    pub fn may_subscribe(&self) -> Result<(), Denied> {
        self.topic.may_subscribe()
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
        self.topic.publish(message).await
    }

    /// Publishes a message without waiting, and fails if the send queue is full. Suits messages
    /// that soon go stale, such as sensor readings, which the caller can then drop.
    ///
    /// # Errors
    /// There is no space, and the message comes back; or as [`publish`](Self::publish).
    pub fn try_publish(&self, message: impl Into<Draft>) -> Result<(), TryPublishError> {
        self.topic.try_publish(message)
    }

    /// Waits until all previously published messages have been sent. It does not return while other
    /// tasks on this member keep publishing faster than it can send.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn flush(&self) -> Result<(), Closed> {
        self.topic.flush().await
    }

    /// Sends the queued messages without waiting for further ones to share their signature.
    #[doc(hidden)]
    pub fn hurry(&self) {
        self.topic.hurry();
    }

    /// Waits until the messages that were published on this topic are sent, and safe in this
    /// member's history. Their jobs for queue groups are then synced. A member without a state
    /// file has no lasting history, so it only sends.
    ///
    /// # Errors
    /// The node is gone, or its disk has failed.
    pub async fn confirm(&self, durability: Durability) -> Result<(), SyncError> {
        self.topic.confirm(durability).await?;
        match durability {
            Durability::Sent => Ok(()),
            _ => self.dispatcher.shared().rpc.confirm().await.map_err(SyncError::Disk),
        }
    }

    /// Sets whether this member never waits for the topic's subscribers or for its disk, as a
    /// source that cannot wait needs. Subscribers then get gaps once the history is full. Default:
    /// `false`.
    pub fn set_lossy(&self, is_lossy: bool) {
        self.topic.set_lossy(is_lossy);
    }

    /// Returns the total bytes of messages that this member has queued for publishing, on all
    /// topics, but not yet sent.
    #[must_use]
    pub fn backlog_bytes(&self) -> usize {
        self.topic.backlog_bytes()
    }

    /// Subscribes to what is published from now on. The subscription ends at once if the rules do
    /// not let this member subscribe: see [`may_subscribe`](Self::may_subscribe).
    #[must_use]
    pub fn subscribe(&self) -> Subscription {
        self.topic.subscribe()
    }

    /// Subscribes to this topic from `start`. With `Start::Buffered`, it begins with messages that
    /// are [retained](Self::keep) or still buffered for retransmission.
    #[must_use]
    pub fn subscribe_from(&self, start: Start) -> Subscription {
        self.topic.subscribe_from(start)
    }

    /// Subscribes with the options in `wanted`, such as a filter on headers or keeping only the
    /// latest message of each key.
    #[must_use]
    pub fn subscribe_to(&self, wanted: Wanted) -> Subscription {
        self.topic.subscribe_to(wanted)
    }

    /// Sets which of this member's messages on the topic are retained for later subscribers that
    /// use [`Start::Buffered`]: the most recent ones, or the latest for each key. Applies to queued
    /// and future messages. Default: none are retained.
    ///
    /// This member keeps them, and so do some subscribers in each region, chosen by hash. At most
    /// 4,096 packets of each publisher are kept, in at most half of each member's buffers. They
    /// outlive this member as long as others remember its record.
    pub fn keep(&self, keep: Keep) {
        self.topic.keep(keep);
    }

    /// Whether any other member subscribes to the topic, as far as this one knows. If none does,
    /// messages that are [kept](Self::keep) are lost when this member ends.
    pub async fn has_subscribers(&self) -> bool {
        self.topic.has_subscribers().await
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
        self.topic.set_share(share);
    }

    /// Subscribes to this topic in causal order from now on: a message is delivered after all that
    /// its sender had read before publishing it, provided that the sender also uses causal order.
    /// Each sender's messages keep their order; concurrent messages arrive in any order.
    ///
    /// A message waits up to a second for one that is missing. If that is permanently lost, it is
    /// delivered anyway. For views, or the same order everywhere, see [`ordered`](Self::ordered).
    ///
    /// ```no_run
    /// # async fn example(node: spinglass::Node) -> Result<(), Box<dyn std::error::Error>> {
    /// let mut chat = node.group("chat").causal();
    /// while let Some(message) = chat.next().await {
    ///     if message.payload.ends_with(b"?") {
    ///         chat.publish("yes").await?; // everybody reads it after the question
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn causal(&self) -> Causal {
        self.topic.causal()
    }

    /// Returns a builder for joining this topic as an ordered group, whose members all get the same
    /// messages in the same order despite failures. Other subscribers of the topic get the messages
    /// as usual, in each sender's order.
    ///
    /// ```no_run
    /// use spinglass::{Founders, Node, OrderedEvent};
    ///
    /// # async fn example(node: Node) -> Result<(), Box<dyn std::error::Error>> {
    /// let trades = node.group("trades").ordered(Founders::of(3)).join().await?;
    /// let mut events = trades.subscribe().await?;
    /// let position = trades.publish("buy 100").await?;
    /// while let Some(event) = events.next().await {
    ///     if let OrderedEvent::Message(message) = event {
    ///         println!("{} {:?}", message.position, message.payload);
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// For views without a total order:
    ///
    /// ```no_run
    /// use spinglass::{Founders, Node, SynchronousEvent};
    ///
    /// # async fn example(node: Node) -> Result<(), Box<dyn std::error::Error>> {
    /// let chat = node.group("chat").ordered(Founders::of(3)).causal().await?;
    /// chat.publish("hello").await?;
    /// while let Some(event) = chat.next().await {
    ///     match event {
    ///         SynchronousEvent::Message(message) => println!("{:?}", message.payload),
    ///         SynchronousEvent::View(view) => println!("{} members", view.members.len()),
    ///         _ => (),
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn ordered(&self, founders: Founders) -> OrderedBuilder {
        self.registry.builder(&self.topic, founders)
    }
}

impl Group {
    /// Publishes a retained message of an earlier run again. It is no job for a queue group.
    #[doc(hidden)]
    pub async fn repeat(&self, message: Draft, unix_ms: u64) -> Result<(), PublishError> {
        self.topic.without_dispatch().publish(mark_repeat(message, unix_ms)).await
    }
}

impl fmt::Debug for Group {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Group").field("name", &self.name()).finish_non_exhaustive()
    }
}
