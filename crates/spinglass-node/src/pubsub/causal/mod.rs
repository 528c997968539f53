//! Causal delivery: a reply is never delivered before the message that it answers.
//!
//! Each message names those that its sender has read since its last one; all earlier ones follow
//! from these. `holdback` holds it back until they are there. There are no views and no keepers,
//! so nobody waits for a slow member, and a message takes one hop.

mod holdback;

use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Draft, MemberId, Message};

use self::holdback::Holdback;
use crate::delivery::causes::{Cause, Sent, cause_of, tag_of};
use crate::delivery::event::Event;
use crate::delivery::options::Wanted;
use crate::delivery::subscription::Subscription;
use crate::env::{Instant, sleep_until};
use crate::error::{PublishError, TryPublishError};
use crate::pubsub::topic::TopicHandle;

/// The timer duration used while no message is held back, long enough to be effectively idle.
const IDLE: Duration = Duration::from_secs(3600);

/// A subscription that delivers a topic's messages in causal order, and can publish replies. See
/// `Group::causal`.
#[derive(Debug)]
pub struct Causal {
    group: TopicHandle,
    sent: Arc<Sent>,
    incoming: Subscription,
    waiting: Holdback<Message>,
    begun: Instant,
    own: MemberId,
}

/// A handle for publishing on a topic in causal order. Cheap to clone.
#[derive(Debug, Clone)]
pub struct CausalSender {
    group: TopicHandle,
    sent: Arc<Sent>,
}

impl TopicHandle {
    /// Subscribes to this topic in causal order.
    #[must_use]
    pub fn causal(&self) -> Causal {
        Causal {
            group: self.clone(),
            sent: self.shared().causes.of(self.topic()),
            // Replies name this node's own messages, too.
            incoming: self.subscribe_to(Wanted::live().with_own()),
            waiting: Holdback::default(),
            begun: Instant::now(),
            own: self.shared().id(),
        }
    }
}

impl Causal {
    /// Waits for the next message from another member, in causal order. Returns `None` once the
    /// node has stopped. Cancel-safe.
    pub async fn next(&mut self) -> Option<Message> {
        let mut is_last = false;
        loop {
            let now = if is_last { Duration::MAX / 2 } else { self.begun.elapsed() };
            while let Some((cause, message)) = self.waiting.next(now) {
                if !cause.is_plain {
                    self.sent.read(cause.from, cause.number);
                }
                if !cause.is_only {
                    return Some(message);
                }
            }
            if is_last {
                return None;
            }
            let due = self.waiting.due().map(|due| self.begun + due);
            let due = due.unwrap_or_else(|| Instant::now() + IDLE);
            tokio::select! {
                biased;
                event = self.incoming.next() => match event {
                    Some(Event::Message(message)) => self.take(message),
                    Some(_) => (),
                    None => is_last = true,
                },
                () = sleep_until(due) => (),
            }
        }
    }

    fn take(&mut self, message: Message) {
        let cause = cause_of(&message).unwrap_or_else(|| {
            let from = tag_of(&message);
            let number = self.waiting.number_behind(from);
            Cause { from, number, is_plain: true, ..Cause::default() }
        });
        if message.stream.sender == self.own {
            self.waiting.pass(cause.from, cause.number);
        } else {
            let bytes = message.payload.len();
            self.waiting.take(self.begun.elapsed(), cause, bytes, message);
        }
    }

    /// Publishes a message that causally follows every message that [`next`](Self::next) has
    /// returned.
    ///
    /// # Errors
    /// As `Group::publish`. Its headers may have 200 bytes.
    pub async fn publish(&self, message: impl Into<Draft>) -> Result<(), PublishError> {
        self.sender().publish(message).await
    }

    /// Returns a cloneable handle for publishing in causal order from another task while this one
    /// reads.
    #[must_use]
    pub fn sender(&self) -> CausalSender {
        CausalSender { group: self.group.clone(), sent: Arc::clone(&self.sent) }
    }
}

impl CausalSender {
    /// Publishes a message that causally follows everything that this node's causal subscriptions
    /// to the topic have read.
    ///
    /// # Errors
    /// As `Group::publish`. Its headers may have 200 bytes.
    pub async fn publish(&self, message: impl Into<Draft>) -> Result<(), PublishError> {
        let message = message.into();
        let offer = || match self.try_publish(&message) {
            Ok(()) => Some(Ok(())),
            Err(TryPublishError::Refused(error)) => Some(Err(error)),
            Err(TryPublishError::Full(_)) => None,
        };
        self.group.shared().inbox.retry(offer).await
    }

    #[doc(hidden)]
    pub fn try_publish(&self, message: &Draft) -> Result<(), TryPublishError> {
        self.sent.publish(&|draft| self.group.try_publish(draft), message)
    }
}
