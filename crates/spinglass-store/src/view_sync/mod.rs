//! View-synchronous groups. Views are agreed, but messages have no total order: each is delivered
//! as it arrives, after one hop, in its sender's order or in causal order.
//!
//! An ordered group beside the topic makes the views, and `flush` puts them between the messages.

mod flush;
#[cfg(test)]
mod tests;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use spinglass_core::{Draft, MemberId, Message};
use tokio::sync::Notify;

use self::flush::{Flush, Tag};
use crate::ordered::VIEWS;
use crate::ordered::{
    Ordered, OrderedBuilder, OrderedError, OrderedEvent, OrderedEvents, OrderedStatus, OrderedView,
};
use spinglass_node::delivery::counter_header::{count_of, with_count};
use spinglass_node::delivery::event::Event;
use spinglass_node::delivery::subscription::Subscription;
use spinglass_node::env::{Instant, Scoped, sleep_until};
use spinglass_node::error::{PublishError, TryPublishError};
use spinglass_node::pubsub::causal::{Causal, CausalSender};
use spinglass_node::pubsub::topic::TopicHandle;

/// The name of the header with the view number of a message's [`Tag`]; `NUMBER` names that with its
/// sequence number.
const VIEW: &str = "view.number";
const NUMBER: &str = "view.place";

/// An event of a [`Synchronous`] group.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum SynchronousEvent {
    /// A message from any member, including this one. All members that deliver it do so in the same
    /// view.
    Message(SynchronousMessage),
    /// A new membership view. All members delivered the same messages in the previous view, except
    /// those that received [`Skipped`](Self::Skipped).
    View(OrderedView),
    /// This member may not have delivered the same messages as the others in this view: it was
    /// disconnected for too long, read too slowly, or lost some permanently. Others may also lack
    /// messages that it published.
    Skipped,
    /// The group cannot currently agree on membership views, possibly because this member is
    /// partitioned. Messages are still delivered.
    Paused,
    /// The group can agree on membership views again after a pause.
    Resumed,
}

/// A message of a [`Synchronous`] group.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SynchronousMessage {
    /// The member that sent the message.
    pub from: MemberId,
    /// The message's content.
    pub payload: Bytes,
}

/// A member of a view-synchronous group: membership views are agreed, but messages have no total
/// order. It leaves when this is dropped. See [`OrderedBuilder::fifo`].
#[derive(Debug)]
pub struct Synchronous {
    shared: Arc<Shared>,
    group: TopicHandle,
    causal: Option<CausalSender>,
    views: Ordered,
    _task: Scoped,
}

#[derive(Debug)]
struct Shared {
    flush: Mutex<Flush>,
    /// Notified when the view-change (flush) protocol has new input, or its task has ended.
    changed: Notify,
    has_ended: AtomicBool,
    begun: Instant,
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Flush> {
        self.flush.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The source of other members' messages, in FIFO or causal order.
enum Incoming {
    Fifo(Subscription),
    Causal(Box<Causal>),
}

impl Incoming {
    /// Receives the next message; cancel-safe. Gap events are skipped, since the numbers of later
    /// messages reveal a loss.
    async fn next(&mut self) -> Option<Message> {
        match self {
            Self::Causal(causal) => causal.next().await,
            Self::Fifo(subscription) => loop {
                if let Event::Message(message) = subscription.next().await? {
                    return Some(message);
                }
            },
        }
    }
}

impl OrderedBuilder {
    /// Joins a view-synchronous group with per-sender FIFO delivery: members that move from one
    /// view to the next have delivered the same messages in between. Messages are delivered on
    /// arrival, view changes do not block senders, and a slow member delays others only briefly.
    ///
    /// # Errors
    /// See [`OrderedError`].
    pub async fn fifo(self) -> Result<Synchronous, OrderedError> {
        let incoming = Incoming::Fifo(self.group.subscribe());
        self.synchronous(incoming, None).await
    }

    /// Joins a view-synchronous group like `fifo`, with delivery in causal order:
    /// a reply never comes before what it replies to.
    ///
    /// # Errors
    /// See [`OrderedError`].
    pub async fn causal(self) -> Result<Synchronous, OrderedError> {
        let causal = self.group.causal();
        let sender = causal.sender();
        self.synchronous(Incoming::Causal(Box::new(causal)), Some(sender)).await
    }

    async fn synchronous(
        mut self,
        incoming: Incoming,
        causal: Option<CausalSender>,
    ) -> Result<Synchronous, OrderedError> {
        self.topics()?;
        let views_topic = self.group.named(&format!("{VIEWS}{}", self.group.name()));
        let group = std::mem::replace(&mut self.group, views_topic);
        let views = self.join().await?;
        let events = views.subscribe().await?;
        let shared = Arc::new(Shared {
            flush: Mutex::new(Flush::new(group.shared().id())),
            changed: Notify::new(),
            has_ended: AtomicBool::new(false),
            begun: Instant::now(),
        });
        let (kept, log) = (Arc::clone(&shared), views.clone());
        let task = Scoped::spawn(async move {
            carry(&kept, incoming, &log, events).await;
            kept.has_ended.store(true, Ordering::Release);
            kept.changed.notify_waiters();
        });
        Ok(Synchronous { shared, group, causal, views, _task: task })
    }
}

/// Drives the flush protocol: feeds it messages, views and timeouts, and appends its control
/// messages to the log, until the node is gone.
async fn carry(shared: &Shared, mut incoming: Incoming, log: &Ordered, mut events: OrderedEvents) {
    // Events may still belong to this view, and of earlier ones.
    let first = log.status().view;
    let mut known = Some(first.number);
    shared.lock().on_view(shared.begun.elapsed(), first);
    let mut note: Option<Bytes> = None;
    loop {
        shared.changed.notify_waiters();
        note = note.or_else(|| shared.lock().poll_note());
        let due = shared.lock().poll_timeout().map(|due| shared.begun + due);
        let now = || shared.begun.elapsed();
        tokio::select! {
            biased;
            // A note that is not committed is repeated.
            _ = async { log.send(note.clone().unwrap_or_default()).await }, if note.is_some() => {
                note = None;
            }
            event = events.next() => match event {
                Some(OrderedEvent::View(view)) => {
                    if known.is_none_or(|known| view.number > known) {
                        known = None;
                        shared.lock().on_view(now(), view);
                    }
                }
                Some(OrderedEvent::Message(note)) => {
                    shared.lock().on_note(now(), note.from, &note.payload);
                }
                Some(OrderedEvent::Paused) => shared.lock().emit(SynchronousEvent::Paused),
                Some(OrderedEvent::Resumed) => shared.lock().emit(SynchronousEvent::Resumed),
                Some(OrderedEvent::Skipped { .. }) => {
                    known = None;
                    shared.lock().on_skip();
                }
                Some(OrderedEvent::Overrun) | None => return,
            },
            () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {
                shared.lock().on_timeout(now());
            }
            message = incoming.next() => {
                let Some(message) = message else { return };
                let Some(tag) = tag_of(&message) else { continue };
                let (from, payload) = (message.stream.sender, message.payload);
                shared.lock().on_message(now(), tag, SynchronousMessage { from, payload });
            }
        }
    }
}

/// Reads a message's view and sequence number from its headers; `None` if it is not a
/// view-synchronous message.
fn tag_of(message: &Message) -> Option<Tag> {
    Some(Tag { view: count_of(message, VIEW)?, number: count_of(message, NUMBER)? })
}

impl Synchronous {
    /// Waits for the group's next event; the first is always a membership view. Returns `None` once
    /// the node has stopped. Cancel-safe.
    pub async fn next(&self) -> Option<SynchronousEvent> {
        loop {
            let changed = self.shared.changed.notified();
            let has_ended = self.shared.has_ended.load(Ordering::Acquire);
            let event = self.shared.lock().poll_event();
            if event.is_some() || has_ended {
                return event;
            }
            changed.await;
        }
    }

    /// Publishes a message to all members, this one included. It waits while the node's queue is
    /// full, or this member is in no view.
    ///
    /// # Errors
    /// As `Group::publish`.
    pub async fn publish(&self, message: impl Into<Bytes>) -> Result<(), PublishError> {
        let message = message.into();
        loop {
            // Created before the attempt, so that they notice what happens in between.
            let space = self.group.shared().inbox.space();
            let changed = self.shared.changed.notified();
            if self.shared.has_ended.load(Ordering::Acquire) {
                return Err(PublishError::Closed);
            }
            match self.try_publish(&message) {
                Some(Ok(())) => return Ok(()),
                Some(Err(TryPublishError::Refused(error))) => return Err(error),
                Some(Err(_full)) => space.await,
                None => changed.await,
            }
        }
    }

    /// Tries to publish a message in the latest view without waiting. Returns `None` while this
    /// member is in no view.
    fn try_publish(&self, message: &Bytes) -> Option<Result<(), TryPublishError>> {
        let mut flush = self.shared.lock();
        let tag = flush.tag()?;
        let draft = with_count(Draft::from(message.clone()), VIEW, tag.view);
        let draft = with_count(draft, NUMBER, tag.number);
        let published = match &self.causal {
            Some(causal) => causal.try_publish(&draft),
            None => self.group.try_publish(draft),
        };
        if published.is_ok() {
            flush.on_own(self.shared.begun.elapsed(), tag, message.clone());
            self.shared.changed.notify_waiters();
        }
        Some(published)
    }

    /// Returns the status of the underlying ordered group that agrees on membership views. Its view
    /// may be newer than the last one delivered.
    #[must_use]
    pub fn status(&self) -> OrderedStatus {
        self.views.status()
    }
}
