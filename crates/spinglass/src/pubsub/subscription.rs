//! A subscriber's bounded queue, and the stream that reads it.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use futures_core::Stream;
use spinglass_core::{MemberId, Message, MessageBatch, Rating, StreamId, TopicId};

use crate::pubsub::delivery::Delivery;
use crate::pubsub::event::{Event, Lagged};
use crate::pubsub::names::Name;
use crate::pubsub::options::Wanted;

/// The maximum number of streams with their own count of dropped events. Further streams share one
/// count.
const LAGGED_MAX: usize = 65_536;

/// The limits of a subscriber's queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Limits {
    /// The maximum number of events in a subscriber's queue.
    pub(crate) events: usize,
    /// The maximum total payload bytes in a subscriber's queue. An empty queue accepts one message
    /// of any size.
    pub(crate) bytes: usize,
}

/// An event queue shared between the node's task, which fills it, and the subscriber that reads it.
pub(crate) type SharedQueue = Arc<Queue>;

type MessageFilter = Box<dyn Fn(&Message) -> bool + Send>;

/// One subscriber's queued events.
///
/// When it is full, messages are dropped and counted per stream. A [`Lagged`] reports the count
/// before the stream's next message that fits, or when the queue has been emptied. Of the events
/// about a member, the latest is kept. So no loss is silent, and the cost of a slow subscriber is
/// bounded.
pub(crate) struct Queue {
    limits: Limits,
    wanted: Wanted,
    /// Keeps the topic's name registered while the subscription exists; `None` for a pattern
    /// subscription.
    _topic: Option<Name>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    events: VecDeque<Delivery>,
    /// The number of queued messages that `events.len()` does not count: all but one of each batch.
    batched: usize,
    bytes: usize,
    lagged: BTreeMap<StreamId, Lagged>,
    members: BTreeMap<MemberId, Event>,
    /// For each key, the index in `events` of its newest message, which a later one with that key
    /// replaces.
    latest: BTreeMap<Bytes, usize>,
    /// Indices of messages that a newer one has superseded. They are removed in bulk.
    superseded: Vec<usize>,
    /// Keeps the topic names of queued events resolvable. `taken_names` does so for the batch that
    /// the subscriber is reading.
    names: BTreeMap<TopicId, Name>,
    taken_names: BTreeMap<TopicId, Name>,
    /// Predicates that exclude this member's own messages: one that matches any of them is not
    /// queued.
    hidden: Vec<MessageFilter>,
    reader: Option<Waker>,
    closed: bool,
}

impl Queue {
    pub(crate) fn new(limits: Limits, wanted: Wanted) -> Self {
        Self { limits, wanted, _topic: None, state: Mutex::new(State::default()) }
    }

    pub(crate) fn on_topic(self, topic: Name) -> Self {
        Self { _topic: Some(topic), ..self }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds events to a subscriber's queue and wakes the subscriber once. Returns the number of
    /// messages dropped, or `None` if the subscription is closed.
    pub(crate) fn extend(&self, events: impl Iterator<Item = Event>) -> Option<u64> {
        self.extend_named(events, None)
    }

    /// Queues events like `extend`, and keeps their topic's `name` resolvable until they have been
    /// read.
    pub(crate) fn extend_named(
        &self,
        events: impl Iterator<Item = impl Into<Delivery>>,
        name: Option<&Name>,
    ) -> Option<u64> {
        let mut state = self.lock();
        if state.closed {
            return None;
        }
        let (mut count, mut dropped) = (0, 0);
        for delivery in events.map(Into::into) {
            if let Delivery::Batch(batch) = &delivery
                && !self.wanted.is_selective()
                && state.reserve(batch, self.limits)
            {
                count += 1;
                state.events.push_back(delivery);
                continue;
            }
            delivery.into_events().filter(|event| self.wanted.has(event)).for_each(|event| {
                count += 1;
                dropped += u64::from(!state.push(event, self.limits, &self.wanted));
            });
        }
        // Each waiting event, and each count of dropped ones, may be of another topic.
        let has_room = state.names.len() < state.events.len() + state.lagged.len();
        if let Some(name) = name.filter(|_| count > 0 && has_room) {
            state.names.entry(name.topic()).or_insert_with(|| name.clone());
        }
        let reader = state.reader.take();
        drop(state);
        reader.into_iter().for_each(Waker::wake);
        Some(dropped)
    }

    /// Whether the subscription also wants its own member's messages.
    pub(crate) const fn wants_own(&self) -> bool {
        self.wanted.own
    }

    /// Whether `event`, a message published by this member, is [filtered
    /// out](Subscription::hide_own) of this subscription.
    pub(crate) fn hides(&self, event: &Event) -> bool {
        matches!(event, Event::Message(it) if self.lock().hidden.iter().any(|hides| hides(it)))
    }

    /// The fraction of messages that this subscription receives, if it overrides the topic's
    /// setting.
    pub(crate) const fn share(&self) -> Option<Rating> {
        self.wanted.fraction
    }

    /// Whether the queue accepts no more events, because the subscription has ended or was dropped.
    pub(crate) fn is_closed(&self) -> bool {
        self.lock().closed
    }

    /// Closes the queue. Its reader still gets the events that are in it.
    pub(crate) fn close(&self) {
        let mut state = self.lock();
        state.closed = true;
        let reader = state.reader.take();
        drop(state);
        reader.into_iter().for_each(Waker::wake);
    }

    /// Polls the subscriber's queue, and moves all its events to the end of `events`.
    fn poll_take(&self, events: &mut VecDeque<Delivery>, cx: &Context<'_>) -> Poll<bool> {
        let mut state = self.lock();
        state.report_dropped();
        state.taken_names = std::mem::take(&mut state.names);
        if state.events.is_empty() {
            if state.closed {
                return Poll::Ready(false);
            }
            if !state.reader.as_ref().is_some_and(|reader| reader.will_wake(cx.waker())) {
                state.reader = Some(cx.waker().clone());
            }
            return Poll::Pending;
        }
        (state.bytes, state.batched) = (0, 0);
        state.latest.clear();
        state.compact();
        if events.is_empty() {
            std::mem::swap(&mut state.events, events);
        } else {
            events.append(&mut state.events);
        }
        Poll::Ready(true)
    }
}

impl State {
    fn closed() -> Self {
        Self { closed: true, ..Self::default() }
    }

    /// Reserves queue capacity for a whole batch. Returns `false` if it does not fit, or if a
    /// report of dropped events must come first.
    fn reserve(&mut self, batch: &MessageBatch, limits: Limits) -> bool {
        let fits = self.events.len() + self.batched + batch.len() <= limits.events
            && self.bytes + batch.payload_bytes() <= limits.bytes
            && self.lagged.is_empty();
        if fits {
            self.batched += batch.len() - 1;
            self.bytes += batch.payload_bytes();
        }
        fits
    }

    /// Queues an event, or records it as dropped if the queue is full. Returns `false` if a message
    /// was dropped.
    fn push(&mut self, mut event: Event, limits: Limits, wanted: &Wanted) -> bool {
        let key = wanted.key(&event);
        let (stream, bytes) = match &event {
            Event::Message(message) => (Some(message.stream), message.payload.len()),
            Event::Gap(gap) => (Some(gap.stream), 0),
            Event::Lagged(lagged) => (Some(lagged.stream), 0),
            Event::MemberUp(_)
            | Event::MemberDown { .. }
            | Event::Quarantined { .. }
            | Event::FalseSummary { .. } => (None, 0),
        };
        let waiting = self.events.len() + self.batched - self.superseded.len();
        let full = waiting >= limits.events || waiting > 0 && self.bytes + bytes > limits.bytes;
        let supersedes = key.as_ref().is_some_and(|key| self.supersede(key, bytes, limits));
        if full && !supersedes {
            return self.drop_event(event);
        }
        if !full
            && !self.lagged.is_empty()
            && let Some(lagged) = stream.and_then(|stream| self.lagged.remove(&stream))
        {
            self.events.push_back(Event::Lagged(lagged).into());
        }
        self.bytes += bytes;
        if let Event::Message(message) = &mut event
            && wanted.is_selective()
        {
            // It must not hold on to the memory of neighbours that the limits do not count.
            message.payload = Bytes::copy_from_slice(&message.payload);
        }
        if let Some(key) = key {
            // A copy, since the key outlives the message that it is a part of.
            self.latest.insert(Bytes::copy_from_slice(&key), self.events.len());
        }
        self.events.push_back(event.into());
        true
    }

    /// Discards the queued message with `key` in favour of a new one of `bytes` bytes, which the
    /// caller appends to keep sender order. Returns `false` if there is none or the new one does
    /// not fit.
    fn supersede(&mut self, key: &Bytes, bytes: usize, limits: Limits) -> bool {
        let is_alone = self.events.len() - self.superseded.len() == 1;
        let Some(slot) = self.latest.get(key).copied() else { return false };
        let Some(Delivery::One(Event::Message(old))) = self.events.get_mut(slot) else {
            return false;
        };
        let others = self.bytes - old.payload.len();
        if others + bytes > limits.bytes.max(self.bytes) && !is_alone {
            return false;
        }
        (self.bytes, old.payload) = (others, Bytes::new());
        self.superseded.push(slot);
        if self.superseded.len() * 2 > self.events.len() {
            self.compact();
        }
        true
    }

    /// Removes the queued messages that newer ones with the same key have replaced, and adjusts the
    /// per-key indices.
    fn compact(&mut self) {
        if self.superseded.is_empty() {
            return;
        }
        let mut removed = std::mem::take(&mut self.superseded);
        removed.sort_unstable();
        let mut slots = 0..;
        self.events.retain(|_| slots.next().is_some_and(|it| removed.binary_search(&it).is_err()));
        for slot in self.latest.values_mut() {
            *slot -= removed.partition_point(|removed| removed < slot);
        }
    }

    fn drop_event(&mut self, event: Event) -> bool {
        let mut note = |stream, messages, bytes, gap_packets| {
            let has_room = self.lagged.len() < LAGGED_MAX || self.lagged.contains_key(&stream);
            let stream = if has_room { stream } else { StreamId::default() };
            let nothing = Lagged { stream, messages: 0, bytes: 0, gap_packets: 0 };
            let lagged = self.lagged.entry(stream).or_insert(nothing);
            lagged.messages += messages;
            lagged.bytes += bytes;
            lagged.gap_packets += gap_packets;
        };
        match event {
            Event::Message(message) => {
                note(message.stream, 1, message.payload.len() as u64, 0);
                return false;
            }
            Event::Gap(gap) => note(gap.stream, 0, 0, gap.packets),
            Event::Lagged(lagged) => {
                note(lagged.stream, lagged.messages, lagged.bytes, lagged.gap_packets);
            }
            Event::MemberUp(ref member) => {
                self.members.insert(member.id, event);
            }
            Event::MemberDown { id, .. }
            | Event::Quarantined { id, .. }
            | Event::FalseSummary { issuer: id, .. } => {
                self.members.insert(id, event);
            }
        }
        true
    }

    /// Queues notices for the subscriber about events that overflowed its queue and have not been
    /// reported yet.
    fn report_dropped(&mut self) {
        let lagged = std::mem::take(&mut self.lagged);
        self.events.extend(lagged.into_values().map(Event::Lagged).map(Delivery::One));
        let members = std::mem::take(&mut self.members);
        self.events.extend(members.into_values().map(Delivery::One));
    }
}

impl fmt::Debug for Queue {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Queue").field("limits", &self.limits).finish_non_exhaustive()
    }
}

/// A stream of a topic's messages, notices of lost messages, and membership changes.
///
/// It is a [`Stream`], and ends when the node does. A slow reader slows no other: messages that do
/// not fit into the queue are dropped and reported as [`Event::Lagged`] at their position. Up to
/// twice the queue's limits may be held: the waiting events, and the batch being read.
#[derive(Debug)]
pub struct Subscription {
    queue: SharedQueue,
    taken: VecDeque<Delivery>,
}

impl Subscription {
    /// Hides from this subscription the member's own messages that match `filter`. The filter runs
    /// on the node's event loop, once for each message sent, so it must not block.
    #[doc(hidden)]
    pub fn hide_own(&self, filter: impl Fn(&Message) -> bool + Send + 'static) {
        self.queue.lock().hidden.push(Box::new(filter));
    }

    pub(crate) fn new(queue: SharedQueue) -> Self {
        Self { queue, taken: VecDeque::new() }
    }

    /// Waits for the subscription's next event. Returns `None` once the node has stopped and all
    /// events have been read.
    pub async fn next(&mut self) -> Option<Event> {
        poll_fn(|cx| self.poll_event(cx)).await
    }

    /// Waits for events, appends all available ones to `events`, and returns their count, or 0 once
    /// the node has stopped and all were read. For many small messages this is much cheaper than
    /// [`next`](Self::next).
    pub async fn next_batch(&mut self, events: &mut Vec<Event>) -> usize {
        let before = events.len();
        if self.taken.is_empty() {
            poll_fn(|cx| self.queue.poll_take(&mut self.taken, cx)).await;
        }
        self.taken.drain(..).for_each(|delivery| delivery.append_to(events));
        events.len() - before
    }

    /// Polls the subscription, and appends all its queued events to `events`. Yields `false` once
    /// the node has stopped.
    pub(crate) fn poll_batch(
        &mut self,
        events: &mut VecDeque<Event>,
        cx: &Context<'_>,
    ) -> Poll<bool> {
        let is_open = self.queue.poll_take(&mut self.taken, cx);
        self.taken.drain(..).for_each(|delivery| delivery.append_to(events));
        is_open
    }

    /// Whether the subscription has ended, as it does when the node stops.
    pub(crate) fn is_closed(&self) -> bool {
        self.queue.is_closed()
    }

    fn poll_event(&mut self, cx: &Context<'_>) -> Poll<Option<Event>> {
        if let Some(event) = self.pop() {
            return Poll::Ready(Some(event));
        }
        self.queue.poll_take(&mut self.taken, cx).map(|_| self.pop())
    }

    /// Pops the next event from those already moved out of the shared queue, removing a batch along
    /// with its last message.
    fn pop(&mut self) -> Option<Event> {
        match self.taken.front_mut()? {
            Delivery::Batch(batch) if batch.len() > 1 => batch.next().map(Event::Message),
            _ => self.taken.pop_front()?.into_events().next(),
        }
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
        let unread = std::mem::replace(&mut *self.queue.lock(), State::closed());
        drop(unread);
    }
}

#[cfg(test)]
mod tests {
    use spinglass_core::table::{Filter, Row};
    use spinglass_core::{Draft, Gap, Message, Sequence};

    use super::*;

    const LIMITS: Limits = Limits { events: 4, bytes: 100 };

    fn new() -> Queue {
        Queue::new(LIMITS, Wanted::live())
    }

    fn stream(topic: u8) -> StreamId {
        StreamId { topic: TopicId([topic; 8]), ..StreamId::default() }
    }

    fn message(topic: u8, at: u64, bytes: usize) -> Event {
        let (first, last) = (Sequence(at), Sequence(at));
        let payload = Bytes::from(vec![0; bytes]);
        let headers = Row::empty();
        Event::Message(Message { stream: stream(topic), first, last, headers, payload })
    }

    fn lagged(topic: u8, messages: u64, bytes: u64, gap_packets: u64) -> Event {
        Event::Lagged(Lagged { stream: stream(topic), messages, bytes, gap_packets })
    }

    fn read(queue: &Queue) -> Vec<Event> {
        let mut events = VecDeque::new();
        let _ = queue.poll_take(&mut events, &Context::from_waker(Waker::noop()));
        events.into_iter().flat_map(Delivery::into_events).collect()
    }

    #[test]
    fn a_full_subscriber_queue_reports_dropped_events_at_their_place_in_the_stream() {
        let queue = new();
        let gap = Event::Gap(Gap { stream: stream(1), from: Sequence(9), packets: 3 });
        let sent = [message(1, 0, 60), message(1, 1, 60), message(2, 0, 1), message(1, 2, 60)];
        assert_eq!(queue.extend(sent.into_iter()), Some(2));
        let fits = message(1, 3, 10);
        assert_eq!(queue.extend([fits.clone()].into_iter()), Some(0));
        assert_eq!(queue.extend([gap].into_iter()), Some(0), "a gap is not a message");
        let expected =
            [message(1, 0, 60), message(2, 0, 1), lagged(1, 2, 120, 0), fits, lagged(1, 0, 0, 3)];
        assert_eq!(read(&queue), expected);
        assert_eq!(read(&queue), []);
    }

    #[test]
    fn a_message_of_any_size_fits_an_empty_queue() {
        let queue = new();
        assert_eq!(queue.extend([message(1, 0, 1000)].into_iter()), Some(0));
        assert_eq!(queue.extend([message(1, 1, 1)].into_iter()), Some(1));
    }

    #[test]
    fn a_conflating_queue_keeps_only_the_newest_message_per_key() {
        let by_length = |message: &Message| Bytes::from(vec![message.payload.len() as u8]);
        let queue = Queue::new(LIMITS, Wanted::live().latest(by_length));
        let sent = (0..1_000).map(|at| message(1, at, 1 + at as usize % 3));
        assert_eq!(queue.extend(sent), Some(0), "nothing is dropped");
        let gap = Event::Gap(Gap { stream: stream(1), from: Sequence(9), packets: 3 });
        queue.extend([gap.clone(), message(1, 1_000, 2)].into_iter());
        let newest = [message(1, 998, 3), message(1, 999, 1), gap, message(1, 1_000, 2)];
        assert_eq!(read(&queue), newest);
        queue.extend([message(1, 1_001, 1)].into_iter());
        assert_eq!(read(&queue), [message(1, 1_001, 1)], "what was read is not replaced");
    }

    #[test]
    fn a_conflating_queue_does_not_replace_a_message_with_an_oversized_newer_one() {
        let by_topic = |message: &Message| Bytes::copy_from_slice(&message.stream.topic.0);
        let queue = Queue::new(LIMITS, Wanted::live().latest(by_topic));
        assert_eq!(queue.extend([message(1, 0, 1), message(1, 1, 1000)].into_iter()), Some(0));
        assert_eq!(read(&queue), [message(1, 1, 1000)], "one message always fits");
        let sent = [message(1, 2, 60), message(2, 0, 30), message(1, 3, 80), message(2, 1, 40)];
        assert_eq!(queue.extend(sent.into_iter()), Some(1));
        assert_eq!(read(&queue), [message(1, 2, 60), message(2, 1, 40), lagged(1, 1, 80, 0)]);
    }

    #[test]
    fn filtered_out_messages_use_no_queue_capacity() {
        let filter = Filter::parse("price > 97").expect("valid filter");
        let queue = Queue::new(LIMITS, Wanted::live().only(filter));
        let priced = |at: u64| match message(1, at, 30) {
            Event::Message(message) => {
                let headers =
                    Draft::default().header("price", at as i64).expect("valid name").headers;
                Event::Message(Message { headers, ..message })
            }
            other => other,
        };
        let gap = Event::Gap(Gap { stream: stream(1), from: Sequence(9), packets: 3 });
        let sent = (0..100).map(priced).chain([message(1, 100, 30), gap.clone()]);
        assert_eq!(queue.extend(sent), Some(0), "nothing is dropped");
        assert_eq!(read(&queue), [priced(98), priced(99), gap]);
    }

    #[test]
    fn a_dropped_subscription_frees_its_events() {
        let queue = Arc::new(new());
        let subscription = Subscription::new(Arc::clone(&queue));
        queue.extend([message(1, 0, 60), message(1, 1, 60)].into_iter());
        drop(subscription);
        assert!(queue.is_closed() && queue.lock().events.capacity() == 0);
    }

    #[test]
    fn a_closed_queue_can_be_drained_but_rejects_new_events() {
        let queue = new();
        queue.extend([message(1, 0, 1)].into_iter());
        queue.close();
        assert_eq!(queue.extend([message(1, 1, 1)].into_iter()), None);
        assert_eq!(read(&queue), [message(1, 0, 1)]);
        let ended = queue.poll_take(&mut VecDeque::new(), &Context::from_waker(Waker::noop()));
        assert_eq!(ended, Poll::Ready(false));
    }
}
