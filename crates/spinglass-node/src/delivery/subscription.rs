//! A subscriber's bounded queue, and the stream that reads it.

use std::collections::VecDeque;
use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures_core::Stream;
use spinglass_core::{MemberId, Message, Pattern, Rating, Start, StreamId};

use crate::delivery::buffer::Buffer;
use crate::delivery::event::Event;
use crate::delivery::item::{Delivery, Named};
use crate::delivery::names::Name;
use crate::delivery::options::Wanted;
use crate::delivery::order::{Sequencer, Wait, take_number, takes_whole_levels};
use crate::delivery::past::{Past, Read, Topics};
use crate::env::Instant;

/// A subscription gets no message that is known to be this much older than itself.
const START_MARGIN: Duration = Duration::from_millis(500);

/// The limits of a subscriber's queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The maximum number of events in a subscriber's queue.
    pub events: usize,
    /// The maximum total payload bytes in a subscriber's queue. An empty queue accepts one message
    /// of any size.
    pub bytes: usize,
}

/// An event queue shared between the node's task, which fills it, and the subscriber that reads it.
pub type SharedQueue = Arc<Queue>;

type MessageFilter = Box<dyn Fn(&Message) -> bool + Send>;

/// One subscriber's queued events.
///
/// When it is full, messages are dropped and counted per stream. A `Lagged` reports the count
/// before the stream's next message that fits, or when the queue has been emptied. Of the events
/// about a member, the latest is kept. So no loss is silent, and the cost of a slow subscriber is
/// bounded.
pub struct Queue {
    limits: Limits,
    wanted: Wanted,
    topics: Option<Topics>,
    /// Keeps the topic's name registered while the subscription exists; `None` for a pattern
    /// subscription.
    _name: Option<Name>,
    began: Instant,
    state: Mutex<State>,
}

/// The stages that an event passes: the join with histories, the order across topics, the buffer.
#[derive(Default)]
struct State {
    past: Option<Box<Past>>,
    sequencer: Option<Box<Sequencer>>,
    buffer: Buffer,
    /// Predicates that exclude this member's own messages: one that matches any of them is not
    /// queued.
    hidden: Vec<MessageFilter>,
    reader: Option<Waker>,
    closed: bool,
}

/// The last two stages, and the number of messages that they have dropped.
struct Stages<'a> {
    queue: &'a Queue,
    sequencer: Option<&'a mut Sequencer>,
    buffer: &'a mut Buffer,
    /// Whether the events come from a catch-up.
    is_delayed: bool,
    dropped: u64,
}

impl Queue {
    /// Creates an empty queue.
    pub fn new(limits: Limits, wanted: Wanted) -> Self {
        let (state, began) = (Mutex::default(), Instant::now());
        Self { limits, wanted, topics: None, _name: None, began, state }
    }

    pub(crate) fn on_topic(self, name: Name) -> Self {
        let topics = Topics::One(name.topic());
        Self { _name: Some(name), ..self }.on(topics)
    }

    /// `share` is the fraction of messages that the pattern's subscriptions receive by default.
    pub(crate) fn on_pattern(self, pattern: Pattern, share: Rating) -> Self {
        if takes_whole_levels(&pattern) && self.share().unwrap_or(share) == Rating::ALL {
            self.lock().sequencer = Some(Box::new(Sequencer::new()));
        }
        self.on(Topics::Matching(pattern))
    }

    fn on(self, topics: Topics) -> Self {
        self.lock().past = self.wanted.since.map(|_| Box::new(Past::new(&self.wanted.positions)));
        Self { topics: Some(topics), ..self }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `act` on the stages and wakes the subscriber once. Returns the number of messages
    /// dropped, or `None` if the subscription is closed.
    fn change(&self, act: impl FnOnce(Option<&mut Past>, &mut Stages<'_>)) -> Option<u64> {
        let mut state = self.lock();
        let State { past, sequencer, buffer, closed: false, .. } = &mut *state else { return None };
        let sequencer = sequencer.as_deref_mut();
        let mut stages = Stages { queue: self, sequencer, buffer, is_delayed: false, dropped: 0 };
        act(past.as_deref_mut(), &mut stages);
        let (dropped, reader) = (stages.dropped, state.reader.take());
        drop(state);
        reader.into_iter().for_each(Waker::wake);
        Some(dropped)
    }

    /// Adds events to a subscriber's queue and wakes the subscriber once. Returns the number of
    /// messages dropped, or `None` if the subscription is closed.
    pub fn extend(&self, events: impl Iterator<Item = Event>) -> Option<u64> {
        self.extend_named(events, None)
    }

    /// Queues events like `extend`, and keeps their topic's `name` resolvable until they have been
    /// read.
    pub(crate) fn extend_named(
        &self,
        events: impl Iterator<Item = impl Into<Delivery>>,
        name: Option<&Name>,
    ) -> Option<u64> {
        self.extend_delayed(events, name, Duration::ZERO)
    }

    /// Queues events like `extend_named`, whose messages were published at least `age` ago.
    pub(crate) fn extend_delayed(
        &self,
        events: impl Iterator<Item = impl Into<Delivery>>,
        name: Option<&Name>,
        age: Duration,
    ) -> Option<u64> {
        let is_late = !age.is_zero() && self.wanted.start == Start::Live;
        let is_early =
            is_late && age > self.began.elapsed().saturating_add(self.since().max(START_MARGIN));
        let is_stale = is_late && self.wanted.age_max.is_some_and(|most| age > most);
        self.change(|mut past, stages| {
            stages.is_delayed = !age.is_zero();
            for delivery in events.map(Into::into) {
                match (delivery.messages() > 0, past.as_deref_mut()) {
                    (true, _) if is_early => (),
                    (true, _) if is_stale => stages.skip(delivery, name),
                    (_, None) => stages.push(delivery, name),
                    (_, Some(past)) => {
                        let item = Named { delivery, name: name.cloned() };
                        let refused = past.push_live(item, self.limits, &mut |it| stages.admit(it));
                        refused.into_iter().for_each(|it| stages.skip(it.delivery, name));
                    }
                }
            }
        })
    }

    /// Queues events from a publisher's history, for which there is [room](Self::room).
    pub(crate) fn extend_past(&self, items: impl Iterator<Item = Named>) {
        self.change(|past, stages| {
            let Some(past) = past else { return };
            items.for_each(|item| past.push(item, &mut |item| stages.admit(item)));
        });
    }

    /// Ends the reading of a publisher's history, whose streams were read up to these packets.
    pub(crate) fn finish_past(&self, publisher: MemberId, read_until: Vec<(StreamId, u64)>) {
        self.change(|past, stages| {
            let Some(past) = past else { return };
            past.finish(publisher, read_until, &mut |item| stages.admit(item));
        });
    }

    /// How many events from a history may be added now; `None` if the subscription is closed.
    pub(crate) fn room(&self) -> Option<usize> {
        let state = self.lock();
        (!state.closed).then(|| state.buffer.room(self.limits))
    }

    /// Notes that a publisher has a history, if the subscription begins in the past.
    pub(crate) fn on_offer(&self, publisher: MemberId) {
        self.lock().past.iter_mut().for_each(|past| past.on_offer(publisher));
    }

    /// Whether a publisher that is being read has said that it has older messages.
    pub(crate) fn has_offered(&self, publisher: MemberId) -> bool {
        self.lock().past.as_ref().is_some_and(|past| past.has_offered(publisher))
    }

    /// The next publisher whose history is to be read now.
    pub(crate) fn next_read(&self) -> Option<Read> {
        self.lock().past.as_mut()?.next_read()
    }

    /// The publishers for whose older live messages the subscription waits.
    pub(crate) fn waits(&self) -> Vec<Wait> {
        let State { past, sequencer, .. } = &*self.lock();
        let mut waits = sequencer.as_ref().map(|it| it.waits()).unwrap_or_default();
        waits.retain(|wait| past.as_ref().is_none_or(|past| !past.is_reading(wait.publisher)));
        waits
    }

    /// Passes on a publisher's messages that have waited for `age` for their predecessors. Returns
    /// how many messages were dropped.
    pub(crate) fn release(&self, publisher: MemberId, age: Duration) -> u64 {
        self.change(|_, stages| stages.release(publisher, age)).unwrap_or(0)
    }

    /// Whether the subscription needs more of the event loop than its events.
    pub(crate) fn needs_polling(&self) -> bool {
        let Wanted { since, age_max, .. } = self.wanted;
        since.is_some() || age_max.is_some() || self.lock().sequencer.is_some()
    }

    pub(crate) const fn wanted(&self) -> &Wanted {
        &self.wanted
    }

    /// The topics, unless the subscription has several patterns.
    pub(crate) const fn topics(&self) -> Option<&Topics> {
        self.topics.as_ref()
    }

    fn since(&self) -> Duration {
        self.wanted.since.unwrap_or_default()
    }

    /// The age of the oldest message that the subscription wants from a history.
    pub(crate) fn reach(&self) -> Duration {
        let reach = self.since().saturating_add(self.began.elapsed());
        reach.min(self.wanted.age_max.unwrap_or(reach))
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
    pub fn is_closed(&self) -> bool {
        self.lock().closed
    }

    /// Closes the queue. Its reader still gets the events in it, but not those that wait for
    /// a predecessor: a client that resumes elsewhere would get that one after them.
    pub fn close(&self) {
        let mut state = self.lock();
        state.closed = true;
        let reader = state.reader.take();
        drop(state);
        reader.into_iter().for_each(Waker::wake);
    }

    /// Polls the subscriber's queue, and moves all its events to the end of `events`.
    fn poll_take(&self, events: &mut VecDeque<Delivery>, cx: &Context<'_>) -> Poll<bool> {
        let mut state = self.lock();
        if state.buffer.take(events) {
            return Poll::Ready(true);
        }
        if state.closed {
            return Poll::Ready(false);
        }
        if !state.reader.as_ref().is_some_and(|reader| reader.will_wake(cx.waker())) {
            state.reader = Some(cx.waker().clone());
        }
        Poll::Pending
    }
}

impl Stages<'_> {
    /// Events that were held back, or come from a history, may exceed the buffer's limits once.
    const fn overflow_limits(&self) -> Limits {
        let Limits { events, bytes } = self.queue.limits;
        Limits { events: events.saturating_mul(2), bytes: bytes.saturating_mul(2) }
    }

    fn push(&mut self, mut delivery: Delivery, name: Option<&Name>) {
        if self.sequencer.is_some() {
            return self.admit(Named { delivery, name: name.cloned() });
        }
        take_number(&mut delivery);
        self.dropped += self.buffer.extend(
            delivery,
            name,
            (self.queue.limits, &self.queue.wanted),
            self.is_delayed,
        );
    }

    fn admit(&mut self, mut item: Named) {
        let (number, bounds) =
            (take_number(&mut item.delivery), (self.overflow_limits(), &self.queue.wanted));
        let mut out = |it: Named| {
            self.dropped +=
                self.buffer.extend(it.delivery, it.name.as_ref(), bounds, self.is_delayed);
        };
        match &mut self.sequencer {
            Some(sequencer) => sequencer.push((item, number), self.queue.limits, &mut out),
            None => out(item),
        }
    }

    fn release(&mut self, publisher: MemberId, age: Duration) {
        let bounds = (self.overflow_limits(), &self.queue.wanted);
        let Some(sequencer) = &mut self.sequencer else { return };
        sequencer.release_older(publisher, age, &mut |it| {
            self.dropped += self.buffer.extend(it.delivery, it.name.as_ref(), bounds, true);
        });
    }

    fn skip(&mut self, delivery: Delivery, name: Option<&Name>) {
        self.dropped += self.buffer.skip(delivery, name, &self.queue.wanted);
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

    #[doc(hidden)]
    pub fn new(queue: SharedQueue) -> Self {
        Self { queue, taken: VecDeque::new() }
    }

    /// Waits for the subscription's next event. Returns `None` once the node has stopped and all
    /// events have been read.
    pub async fn next(&mut self) -> Option<Event> {
        poll_fn(|cx| self.poll_event(cx)).await
    }

    /// Waits for events, appends the available ones to `events`, and returns their count, or 0 once
    /// the node has stopped and all were read. For many small messages this is much cheaper than
    /// [`next`](Self::next).
    pub async fn next_batch(&mut self, events: &mut Vec<Event>) -> usize {
        let before = events.len();
        if self.taken.is_empty() {
            poll_fn(|cx| self.queue.poll_take(&mut self.taken, cx)).await;
        }
        self.unpack(events);
        events.len() - before
    }

    /// Moves taken events to `events`, up to about the queue's limit, which a catch-up may exceed.
    fn unpack(&mut self, events: &mut impl Extend<Event>) {
        let mut count = 0;
        while count < self.queue.limits.events.saturating_mul(2).max(1)
            && let Some(delivery) = self.taken.pop_front()
        {
            count += delivery.messages();
            delivery.append_to(events);
        }
    }

    /// Polls the subscription, and appends all its queued events to `events`. Yields `false` once
    /// the node has stopped.
    #[doc(hidden)]
    pub fn poll_batch(&mut self, events: &mut VecDeque<Event>, cx: &Context<'_>) -> Poll<bool> {
        let is_open = self.queue.poll_take(&mut self.taken, cx);
        self.taken.drain(..).for_each(|delivery| delivery.append_to(events));
        is_open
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
        let unread =
            std::mem::replace(&mut *self.queue.lock(), State { closed: true, ..State::default() });
        drop(unread);
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use spinglass_core::table::{Filter, Row};
    use spinglass_core::{Draft, Gap, Message, Sequence, TopicId};

    use super::*;
    use crate::delivery::event::Lagged;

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
        Event::Message(Message::new(stream(topic), first, last, Draft { headers, payload }))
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
        let gap = Event::Gap(Gap::new(stream(1), Sequence(9), 3));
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
    fn delayed_messages_are_hidden_before_the_start_and_reported_beyond_the_maximum_age() {
        let second = Duration::from_secs(1);
        let wanted = Wanted::live().max_age(second * 5);
        let queue = Queue { began: Instant::now() - second * 10, ..Queue::new(LIMITS, wanted) };
        for (at, age) in [(0, 60), (1, 7), (2, 3)] {
            queue.extend_delayed([message(1, at, 1)].into_iter(), None, second * age);
        }
        assert_eq!(read(&queue), [lagged(1, 1, 1, 0), message(1, 2, 1)]);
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
        let gap = Event::Gap(Gap::new(stream(1), Sequence(9), 3));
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
                Event::Message(Message::new(
                    message.stream,
                    message.first,
                    message.last,
                    Draft { headers, payload: message.payload },
                ))
            }
            other => other,
        };
        let gap = Event::Gap(Gap::new(stream(1), Sequence(9), 3));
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
        assert!(queue.is_closed() && queue.lock().buffer.capacity() == 0);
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
