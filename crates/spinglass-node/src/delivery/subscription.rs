//! The stream that reads a subscriber's queue.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_core::Stream;
use spinglass_core::Message;

use crate::budget::Budget;
use crate::delivery::event::Event;
use crate::delivery::item::{Named, QueueEntry};
use crate::delivery::names::Name;
pub use crate::delivery::queue::{Limits, Queue, SharedQueue};

/// A stream of a topic's messages, notices of lost messages, and membership changes.
///
/// It is a [`Stream`], and ends when the node does. A reader that is slow or was cut off gets the
/// messages from their publishers' histories, at its own pace. Nobody waits for it until a history
/// is full. Then that publisher waits as long as the reader takes messages; otherwise the reader
/// gets an [`Event::Gap`]. A subscription holds up to about twice its queue's limits in memory.
#[derive(Debug)]
pub struct Subscription {
    queue: SharedQueue,
    taken: VecDeque<Named>,
    /// Keeps the topics' names of the events that were just read resolvable.
    names: Vec<Name>,
}

/// Lets a program that passes events on show that their last reader makes progress, while its own
/// buffers are too full to take more from the subscription.
#[derive(Debug)]
pub struct ReadProgress(SharedQueue);

impl ReadProgress {
    /// Counts like the taking of an event.
    pub fn note(&self) {
        self.0.note_progress();
    }
}

impl Subscription {
    /// Counts the unread events against a budget, and queues fewer when that is short.
    #[doc(hidden)]
    pub fn charge_to(&self, budget: &Budget) {
        self.queue.charge_to(budget);
    }

    #[doc(hidden)]
    pub fn read_progress(&self) -> ReadProgress {
        ReadProgress(SharedQueue::clone(&self.queue))
    }

    /// Hides from this subscription the member's own messages that match `filter`. The filter runs
    /// on the node's event loop, once for each message sent, so it must not block.
    #[doc(hidden)]
    pub fn hide_own(&self, filter: impl Fn(&Message) -> bool + Send + 'static) {
        self.queue.hide_own(Box::new(filter));
    }

    #[doc(hidden)]
    pub fn new(queue: SharedQueue) -> Self {
        Self { queue, taken: VecDeque::new(), names: Vec::new() }
    }

    /// Waits for the subscription's next event. Returns `None` once the node has stopped and all
    /// events have been read.
    pub async fn next(&mut self) -> Option<Event> {
        poll_fn(|cx| self.poll_event(cx)).await
    }

    /// Waits for events, appends about 64 KiB of them at most to `events`, and returns their count,
    /// or 0 once the node has stopped and all were read. For many small messages this is much
    /// cheaper than [`next`](Self::next).
    pub async fn next_batch(&mut self, events: &mut Vec<Event>) -> usize {
        let before = events.len();
        if self.taken.is_empty() {
            poll_fn(|cx| self.poll_take(cx)).await;
        }
        self.unpack(events);
        events.len() - before
    }

    /// Polls the subscription, and appends its next events to `events`. Yields `false` once the
    /// node has stopped.
    #[doc(hidden)]
    pub fn poll_batch(&mut self, events: &mut VecDeque<Event>, cx: &Context<'_>) -> Poll<bool> {
        let is_open = self.poll_take(cx);
        self.unpack(events);
        is_open
    }

    fn poll_take(&mut self, cx: &Context<'_>) -> Poll<bool> {
        self.names.clear();
        self.queue.poll_take(&mut self.taken, cx)
    }

    fn unpack(&mut self, events: &mut impl Extend<Event>) {
        self.queue.note_progress();
        for Named { delivery, name } in self.taken.drain(..) {
            self.names.extend(name);
            delivery.append_to(events);
        }
    }

    /// Whether the subscription has ended, as it does when the node stops.
    #[doc(hidden)]
    pub fn is_closed(&self) -> bool {
        self.queue.is_closed()
    }

    fn poll_event(&mut self, cx: &Context<'_>) -> Poll<Option<Event>> {
        if let Some(event) = self.pop() {
            return Poll::Ready(Some(event));
        }
        self.poll_take(cx).map(|_| self.pop())
    }

    /// Pops the next event from those already moved out of the shared queue, removing a batch along
    /// with its last message.
    fn pop(&mut self) -> Option<Event> {
        let first = self.taken.front_mut()?;
        self.queue.note_progress();
        if let QueueEntry::Batch(batch) = &mut first.delivery
            && batch.len() > 1
        {
            return batch.next().map(Event::Message);
        }
        let Named { delivery, name } = self.taken.pop_front()?;
        self.names.extend(name);
        delivery.into_events().next()
    }
}

impl Stream for Subscription {
    type Item = Event;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Event>> {
        self.poll_event(cx)
    }
}

/// Closes the subscription's queue and frees its events. The event loop unregisters the
/// subscription within a second.
impl Drop for Subscription {
    fn drop(&mut self) {
        self.queue.discard();
    }
}
