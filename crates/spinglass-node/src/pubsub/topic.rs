//! The handle for publishing and subscribing to one topic.

use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::{Arc, Mutex, PoisonError};

use spinglass_core::rules::Action;
use spinglass_core::{Denied, Draft, Driver, Keep, MemberId, Rating, Start, TopicId};
use tokio::sync::oneshot;

use crate::delivery::names::Name;
use crate::delivery::options::Wanted;
use crate::delivery::subscription::{Queue, Subscription};
use crate::delivery::topics::id_of;
use crate::error::{Closed, PublishError, SyncError, TryPublishError};
use crate::history_log::Durability;
use crate::runtime::flush::flush_topic;
use crate::runtime::inbox::{Caller, Command, Refused};
use crate::shared::Shared;

/// Takes a topic's messages in place of the send queue, to pass them to queue groups as well.
pub trait Dispatch: Send + Sync + RefUnwindSafe {
    /// Queues a valid and authorized message for all its destinations, or for none.
    fn dispatch(
        &self,
        name: &Arc<str>,
        topic: TopicId,
        draft: Draft,
        caller: Caller,
    ) -> Result<(), Refused>;
}

/// A handle for publishing and subscribing on one topic. The crate `spinglass` wraps it as `Group`,
/// which documents its methods.
#[derive(Clone)]
pub struct TopicHandle {
    shared: Arc<Shared>,
    topic: TopicId,
    name: Name,
    /// The cached permission to publish on this topic, with the revision of the access rules that
    /// decided it. It saves a check per message.
    publish: Arc<Mutex<(u64, Result<(), Denied>)>>,
    dispatch: Option<Arc<dyn Dispatch>>,
}

impl TopicHandle {
    /// Creates a handle, and registers its name with the core.
    pub fn new(shared: Arc<Shared>, name: &str) -> Self {
        let name = shared.names.named(name);
        Self::of(shared, name)
    }

    /// Creates a topic handle without registering the name with the protocol core. It may be used
    /// only to start workers.
    pub fn unregistered(shared: Arc<Shared>, name: &str) -> Self {
        let name = shared.names.known(id_of(name), &name.into());
        Self::of(shared, name)
    }

    fn of(shared: Arc<Shared>, name: Name) -> Self {
        let publish = Arc::new(Mutex::new((0, Ok(()))));
        Self { shared, topic: name.topic(), name, publish, dispatch: None }
    }

    /// Returns a handle whose messages go through `dispatch`.
    pub fn with_dispatch(self, dispatch: Arc<dyn Dispatch>) -> Self {
        Self { dispatch: Some(dispatch), ..self }
    }

    /// Returns a handle whose messages go to subscribers only.
    #[must_use]
    pub fn without_dispatch(&self) -> Self {
        Self { dispatch: None, ..self.clone() }
    }

    /// Returns a handle to the topic `name` on the same node.
    pub fn named(&self, name: &str) -> Self {
        Self::new(Arc::clone(&self.shared), name)
    }

    /// Returns a handle to the subtopic `{topic}/{member}`, which addresses a single member.
    pub fn for_member(&self, member: MemberId) -> Self {
        self.named(&format!("{}/{member}", self.name()))
    }

    /// The node of this handle.
    pub const fn shared(&self) -> &Arc<Shared> {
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

    /// Returns a handle whose messages reach every subscriber, even those that take only a fraction
    /// of the topic.
    #[must_use]
    pub fn for_all(&self) -> Self {
        Self { topic: self.topic.for_all(), ..self.clone() }
    }

    /// Checks that the access rules allow this member to publish on this topic.
    pub fn may_publish(&self) -> Result<(), Denied> {
        let revision = self.shared.rules.revision();
        let mut known = self.publish.lock().unwrap_or_else(PoisonError::into_inner);
        if known.0 != revision {
            *known = (revision, self.shared.rules.check(&Action::Publish(self.name())));
        }
        known.1
    }

    /// Checks that the access rules allow this member to subscribe to this topic.
    pub fn may_subscribe(&self) -> Result<(), Denied> {
        let subscribe = Action::Subscribe(self.name());
        self.shared.rules.check(&subscribe)
    }

    /// Publishes a message to all other members, and to this member's own subscriptions that use
    /// [`Wanted::with_own`].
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

    /// Publishes a message without waiting, and fails if the send queue is full.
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
        if !self.shared.history.admits(self.topic) && !self.name().starts_with('&') {
            return Err(TryPublishError::Full(draft));
        }
        let queued = match &self.dispatch {
            Some(dispatch) => dispatch.dispatch(self.name.text(), self.topic, draft, caller),
            None => self.shared.inbox.publish(self.topic, draft, caller),
        };
        queued.map_err(|refused| match refused {
            Refused::Full(draft) => TryPublishError::Full(draft),
            Refused::Closed => PublishError::Closed.into(),
        })
    }

    /// Waits until all previously published messages have been sent.
    pub async fn flush(&self) -> Result<(), Closed> {
        let (done, flushed) = oneshot::channel();
        self.shared.inbox.command(Command::Flush(done)).map_err(|_| Closed)?;
        flushed.await.map_err(|_| Closed)
    }

    /// Waits until the messages that were published on this topic are sent, and safe in the
    /// history.
    pub async fn confirm(&self, durability: Durability) -> Result<(), SyncError> {
        flush_topic(&self.shared.inbox, self.topic).await.ok_or(SyncError::Closed)?;
        self.shared.history.confirm(durability).await.map_err(SyncError::Disk)
    }

    /// Sends the queued messages without waiting for further ones to share their signature.
    pub fn hurry(&self) {
        self.shared.act_detached(Driver::on_answered);
    }

    /// Sets whether subscribers get gaps where this member would have to wait for them.
    pub fn set_lossy(&self, is_lossy: bool) {
        self.shared.history.set_lossy(self.topic, is_lossy);
    }

    /// Returns the total bytes of messages that this member has queued for publishing, on all
    /// topics, but not yet sent.
    #[must_use]
    pub fn backlog_bytes(&self) -> usize {
        self.shared.inbox.load().0
    }

    /// Subscribes to what is published from now on.
    #[must_use]
    pub fn subscribe(&self) -> Subscription {
        self.subscribe_from(Start::Live)
    }

    /// Subscribes to this topic from `start`.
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
    /// use [`Start::Buffered`].
    pub fn keep(&self, keep: Keep) {
        // A node that is gone keeps nothing.
        let _ = self.shared.inbox.command(Command::Keep { topic: self.topic, keep });
    }

    /// Whether any other member subscribes to the topic, as far as this one knows.
    pub async fn has_subscribers(&self) -> bool {
        let topic = self.topic;
        self.shared.inspect(move |node| node.is_taken_by_others(topic)).await.unwrap_or(false)
    }

    /// Sets the fraction of the topic's messages that this member's subscriptions receive from now
    /// on.
    pub fn set_share(&self, share: Rating) {
        // A stopped node has no subscriptions.
        let _ = self.shared.inbox.command(Command::SetShare { topic: self.topic.plain(), share });
    }
}

impl fmt::Debug for TopicHandle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("TopicHandle").field("name", &self.name).finish_non_exhaustive()
    }
}
