//! A subscriber's bounded queue, and the stages that an event passes on its way into it: the join
//! with histories, the order across topics, and the buffer.

use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use spinglass_core::internal::START_MARGIN;
use spinglass_core::{Gap, MemberId, Message, Pattern, Rating, Start, StreamId};
use tokio::sync::{Notify, mpsc};

use crate::budget::{Budget, Charge};
use crate::delivery::buffer::Buffer;
use crate::delivery::catch_up::{Arrival, CatchUp, Out};
use crate::delivery::counter_header::{
    self, AFTER_DIRECT_HEADER, JOB_HEADER, JOURNAL_HEADER, PRESUMED_HEADER,
};
use crate::delivery::event::Event;
use crate::delivery::item::{EVENT_BYTES, Named, QueueEntry};
use crate::delivery::living::LivingGateways;
use crate::delivery::names::Name;
use crate::delivery::options::{Recovery, Wanted};
use crate::delivery::order::{Sequencer, Wait, take_number, takes_whole_levels};
use crate::delivery::past::Topics;
use crate::delivery::repeats::Repeats;
use crate::env::Instant;

/// A subscription gets no message that is known to be this much older than itself.
const EARLY_MARGIN: Duration = Duration::from_millis(500);
/// A reader that may hold a publisher back takes this much at a time, so that its progress shows.
const TAKE_BYTES: usize = 64 << 10;
/// The most of its own messages that a subscription remembers to hide while it is behind.
const HIDDEN_MAX: usize = 1 << 18;
/// The most gaps that wait to be counted.
const GAPS_MAX: usize = 4096;
/// A subscriber whose next message is younger keeps up.
const BACKLOG_AGE: Duration = Duration::from_secs(1);

/// The messages that wait in a subscription's queue.
#[derive(Debug)]
pub(crate) struct Backlog {
    pub(crate) topics: String,
    pub(crate) bytes: u64,
    pub(crate) age: Duration,
}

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

/// A subscription that has fallen behind a publisher.
#[derive(Debug)]
pub(crate) struct Read {
    pub(crate) queue: SharedQueue,
    pub(crate) publisher: MemberId,
    /// Notified when the publisher seems to be within reach.
    pub(crate) activity: Arc<Notify>,
}

/// Connects a member's queues to its reader of histories, and to its counts of losses.
#[derive(Debug)]
pub(crate) struct Link {
    reads: mpsc::UnboundedSender<Read>,
    gaps: Mutex<Vec<Gap>>,
    living: Arc<LivingGateways>,
}

impl Link {
    pub(crate) fn new(reads: mpsc::UnboundedSender<Read>, living: Arc<LivingGateways>) -> Self {
        Self { reads, gaps: Mutex::default(), living }
    }

    /// The gaps that subscribers have got since the last call, in place of messages of histories.
    pub(crate) fn take_gaps(&self) -> Vec<Gap> {
        std::mem::take(&mut self.gaps.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn report(&self, gap: Gap) {
        let mut gaps = self.gaps.lock().unwrap_or_else(PoisonError::into_inner);
        if gaps.len() < GAPS_MAX {
            gaps.push(gap);
        }
    }
}

/// One subscriber's queued events.
///
/// When it is full, messages are left to their publishers' histories. Those that are in none are
/// dropped and counted per stream. A `Lagged` reports the count before the stream's next message
/// that fits, or when the queue has been emptied. Of the events about a member, the latest is kept.
/// So no loss is silent, and the cost of a slow subscriber is bounded.
pub struct Queue {
    limits: Limits,
    wanted: Wanted,
    topics: Option<Topics>,
    /// Keeps the topic's name registered while the subscription exists; `None` for a pattern
    /// subscription.
    name: Option<Name>,
    began: Instant,
    state: Mutex<State>,
    link: OnceLock<(Arc<Link>, Weak<Self>)>,
    /// Changes whenever the program takes events.
    progress: AtomicU64,
    /// Wakes the tasks that read histories when the buffer has room, or the subscription ends.
    changed: Notify,
}

#[derive(Default)]
struct State {
    catch_up: Option<Box<CatchUp>>,
    sequencer: Option<Box<Sequencer>>,
    buffer: Buffer,
    /// Predicates that exclude this member's own messages: one that matches any of them is not
    /// queued.
    filters: Vec<MessageFilter>,
    /// The numbers of the messages that they have matched, until those reach the buffer.
    hidden: BTreeSet<(StreamId, u64)>,
    repeats: Repeats,
    /// The part of a budget that the buffer and the catch-up take, if a client reads the queue.
    charge: Option<Charge>,
    reader: Option<Waker>,
    closed: bool,
}

impl State {
    /// Lowers a queue's own limits to its share of the budget.
    fn limits(&self, own: Limits) -> Limits {
        let Some(charge) = &self.charge else { return own };
        let share = charge.budget().queue_share();
        Limits { events: own.events.min(share / EVENT_BYTES), bytes: own.bytes.min(share) }
    }

    fn update_charge(&mut self) {
        if let Some(charge) = &mut self.charge {
            let held = self.catch_up.as_ref().map_or(0, |it| it.held_memory());
            charge.force(self.buffer.memory() + held);
        }
    }
}

/// The last two stages, and the number of messages that they have dropped.
pub(crate) struct Stages<'a> {
    queue: &'a Queue,
    /// The buffer's limits. The sequencer keeps the queue's own, since order depends on them.
    limits: Limits,
    sequencer: Option<&'a mut Sequencer>,
    buffer: &'a mut Buffer,
    hidden: &'a mut BTreeSet<(StreamId, u64)>,
    repeats: &'a mut Repeats,
    /// Whether a catch-up keeps recorded messages within the buffer's limits.
    is_lossless: bool,
    dropped: u64,
}

impl Queue {
    /// Creates an empty queue.
    pub fn new(limits: Limits, wanted: Wanted) -> Self {
        Self {
            limits,
            wanted,
            topics: None,
            name: None,
            began: Instant::now(),
            state: Mutex::default(),
            link: OnceLock::new(),
            progress: AtomicU64::new(0),
            changed: Notify::new(),
        }
    }

    pub(crate) fn on_topic(self, name: Name) -> Self {
        Self { topics: Some(Topics::One(name.topic())), name: Some(name), ..self }
    }

    /// `share` is the fraction of messages that the pattern's subscriptions receive by default.
    pub(crate) fn on_pattern(self, pattern: Pattern, share: Rating) -> Self {
        if takes_whole_levels(&pattern) && self.share().unwrap_or(share) == Rating::ALL {
            self.lock().sequencer = Some(Box::new(Sequencer::new()));
        }
        Self { topics: Some(Topics::Matching(vec![pattern])), ..self }
    }

    /// Lets the subscription read histories, unless it or its topic does without. Returns whether
    /// it begins to now.
    pub(crate) fn attach(self: &Arc<Self>, link: &Arc<Link>) -> bool {
        let is_internal = match &self.topics {
            Some(Topics::Matching(patterns)) => {
                patterns.iter().all(|it| it.as_str().starts_with('&'))
            }
            _ => self.name.as_ref().is_some_and(|name| name.text().starts_with('&')),
        };
        if self.link.set((Arc::clone(link), Arc::downgrade(self))).is_err()
            || is_internal
            || self.wanted.recovery == Recovery::None
        {
            return false;
        }
        let Wanted { since, positions, .. } = &self.wanted;
        let topics = self.topics.clone().unwrap_or(Topics::Matching(Vec::new()));
        let reach = since.unwrap_or(START_MARGIN).saturating_add(self.began.elapsed());
        let resumed = since.map(|_| positions.as_deref().unwrap_or_default());
        let catch_up = CatchUp::new(topics, self.limits, reach, resumed);
        self.lock().catch_up = Some(Box::new(catch_up));
        true
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `act` on the stages, starts the catch-ups that it has made necessary, and wakes the
    /// subscriber once. Also returns the number of messages dropped. `None` if the queue is closed.
    fn change<T>(
        &self,
        act: impl FnOnce(Option<&mut CatchUp>, &mut Stages<'_>) -> T,
    ) -> Option<(T, u64)> {
        let mut state = self.lock();
        let limits = state.limits(self.limits);
        let State { catch_up, sequencer, buffer, hidden, repeats, closed: false, .. } = &mut *state
        else {
            return None;
        };
        let is_lossless = catch_up.as_ref().is_some_and(|it| !it.is_partial());
        if let Some(catch_up) = catch_up {
            catch_up.set_limits(limits);
        }
        let sequencer = sequencer.as_deref_mut();
        let mut stages = Stages {
            queue: self,
            limits,
            sequencer,
            buffer,
            hidden,
            repeats,
            is_lossless,
            dropped: 0,
        };
        let result = (act(catch_up.as_deref_mut(), &mut stages), stages.dropped);
        let unread = catch_up.as_mut().map(|it| it.take_unread()).unwrap_or_default();
        state.update_charge();
        let reader = state.reader.take();
        drop(state);
        for (publisher, activity) in unread {
            if let Some((link, queue)) = self.link.get()
                && let Some(queue) = queue.upgrade()
            {
                // Only a node that stops has no reader.
                let _ = link.reads.send(Read { queue, publisher, activity });
            }
        }
        if let Some(reader) = reader {
            reader.wake();
        }
        Some(result)
    }

    /// Runs `act` on the subscription's catch-up; `None` if it has none, or is closed.
    pub(crate) fn with_catch_up<T>(
        &self,
        act: impl FnOnce(&mut CatchUp, &mut Stages<'_>) -> T,
    ) -> Option<T> {
        self.change(|catch_up, stages| Some(act(catch_up?, stages)))?.0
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
        events: impl Iterator<Item = impl Into<QueueEntry>>,
        name: Option<&Name>,
    ) -> Option<u64> {
        self.extend_delayed(events, name, Duration::ZERO)
    }

    /// Queues events like `extend_named`, whose messages were published at least `age` ago.
    pub(crate) fn extend_delayed(
        &self,
        events: impl Iterator<Item = impl Into<QueueEntry>>,
        name: Option<&Name>,
        age: Duration,
    ) -> Option<u64> {
        let is_early = !age.is_zero()
            && self.wanted.start == Start::Live
            && age > self.began.elapsed().saturating_add(self.since().max(EARLY_MARGIN));
        let changed = self.change(|mut catch_up, stages| {
            // Decided once, so that a subscription falls behind only between packets.
            let is_queue_full = stages.buffer.is_full(stages.limits);
            let arrival = Arrival { now: Instant::now(), age, is_queue_full };
            for delivery in events.map(Into::into) {
                let item = Named { delivery, name: name.cloned() };
                match catch_up.as_deref_mut() {
                    _ if is_early && item.delivery.messages() > 0 => (),
                    Some(catch_up) => stages.with_out(|out| catch_up.push_live(item, arrival, out)),
                    None => stages.push(item, age),
                }
            }
        });
        changed.map(|((), dropped)| dropped)
    }

    /// Whether the buffer has room for events from a history; `None` if the queue is closed.
    pub(crate) fn has_room(&self) -> Option<bool> {
        let state = self.lock();
        (!state.closed).then(|| !state.buffer.is_full(state.limits(self.limits)))
    }

    /// Describes the messages that are ready for the subscriber, if the oldest shows a delay.
    pub(crate) fn backlog(&self, now_ms: u64) -> Option<Backlog> {
        let State { catch_up, buffer, .. } = &*self.lock();
        let age = Duration::from_millis(now_ms.saturating_sub(buffer.oldest_ms()?));
        let topics = match catch_up.as_ref()?.topics() {
            Topics::One(_) => self.name.as_ref()?.text().to_string(),
            Topics::Matching(patterns) | Topics::Passive(patterns) => {
                patterns.iter().map(Pattern::as_str).collect::<Vec<_>>().join(" ")
            }
        };
        (age >= BACKLOG_AGE).then(|| Backlog { topics, bytes: buffer.bytes() as u64, age })
    }

    /// Waits until the buffer has room. Returns `None` if the queue is closed.
    pub(crate) async fn room(&self) -> Option<()> {
        loop {
            let changed = self.changed.notified();
            if self.has_room()? {
                return Some(());
            }
            changed.await;
        }
    }

    /// Waits until the queue is closed.
    pub(crate) async fn closed(&self) {
        loop {
            let changed = self.changed.notified();
            if self.is_closed() {
                return;
            }
            changed.await;
        }
    }

    pub(crate) fn progress(&self) -> u64 {
        self.progress.load(Ordering::Relaxed)
    }

    /// Only a change of the count matters, so concurrent calls may count as one.
    pub(super) fn note_progress(&self) {
        self.progress.store(self.progress().wrapping_add(1), Ordering::Relaxed);
    }

    /// The publishers for whose older live messages the subscription waits.
    pub(crate) fn waits(&self) -> Vec<Wait> {
        let State { catch_up, sequencer, .. } = &*self.lock();
        let mut waits = sequencer.as_ref().map(|it| it.waits()).unwrap_or_default();
        waits.retain(|wait| catch_up.as_ref().is_none_or(|it| !it.is_behind(wait.publisher)));
        waits
    }

    /// Passes on a publisher's messages that have waited for `age` for their predecessors. Returns
    /// how many messages were dropped.
    pub(crate) fn release(&self, publisher: MemberId, age: Duration) -> u64 {
        self.change(|_, stages| stages.release(publisher, age)).map_or(0, |((), dropped)| dropped)
    }

    /// Whether the subscription needs more of the event loop than its events.
    pub(crate) fn needs_polling(&self) -> bool {
        self.wanted.age_max.is_some() || self.lock().sequencer.is_some()
    }

    pub(crate) const fn wanted(&self) -> &Wanted {
        &self.wanted
    }

    /// The topics, unless the subscription's patterns change.
    pub(crate) const fn topics(&self) -> Option<&Topics> {
        self.topics.as_ref()
    }

    pub(crate) fn age(&self) -> Duration {
        self.began.elapsed()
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

    pub(super) fn charge_to(&self, budget: &Budget) {
        let mut state = self.lock();
        state.charge = Some(budget.account());
        state.update_charge();
    }

    pub(crate) fn budget(&self) -> Option<Budget> {
        self.lock().charge.as_ref().map(|charge| charge.budget().clone())
    }

    pub(super) fn hide_own(&self, filter: MessageFilter) {
        self.lock().filters.push(filter);
    }

    /// Whether `event`, a message published by this member, must be left out now. One that a
    /// history could bring again is instead remembered, and left out on its way to the buffer.
    pub(crate) fn hides(&self, event: &Event) -> bool {
        let Event::Message(message) = event else { return false };
        let State { filters, hidden, catch_up, .. } = &mut *self.lock();
        if !filters.iter().any(|hides| hides(message)) {
            return false;
        }
        let number = message.stamp.and_then(|stamp| stamp.number());
        let Some(number) = number.filter(|_| catch_up.is_some()) else { return true };
        if hidden.len() >= HIDDEN_MAX {
            hidden.pop_first();
        }
        hidden.insert((message.stream, number));
        false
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
        self.changed.notify_waiters();
        if let Some(reader) = reader {
            reader.wake();
        }
    }

    /// Closes the queue, and frees its events.
    pub(super) fn discard(&self) {
        let unread =
            std::mem::replace(&mut *self.lock(), State { closed: true, ..State::default() });
        self.changed.notify_waiters();
        drop(unread);
    }

    /// Polls the subscriber's queue, and moves its next events to the end of `events`.
    pub(super) fn poll_take(&self, events: &mut VecDeque<Named>, cx: &Context<'_>) -> Poll<bool> {
        let mut state = self.lock();
        let is_paced = state.catch_up.is_some() && !self.wanted.conflates();
        if state.buffer.take(events, if is_paced { TAKE_BYTES } else { usize::MAX }) {
            state.update_charge();
            if state.catch_up.as_ref().is_some_and(|it| it.behind() > 0) {
                self.changed.notify_waiters();
            }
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
    /// Runs `act` with a function that takes events for the last two stages.
    pub(crate) fn with_out<T>(&mut self, act: impl FnOnce(Out<'_>) -> T) -> T {
        act(&mut |item, age| self.push(item, age))
    }

    /// Takes an event whose messages were published at least `age` ago.
    fn push(&mut self, mut item: Named, age: Duration) {
        let Wanted { start, age_max, .. } = self.queue.wanted;
        let is_stale = start == Start::Live && age_max.is_some_and(|most| age > most);
        if is_stale && item.delivery.messages() > 0 {
            self.dropped += self.buffer.skip(item, &self.queue.wanted);
            return;
        }
        if let QueueEntry::One(Event::Message(message)) = &mut item.delivery {
            counter_header::take(&mut message.headers, JOB_HEADER);
            counter_header::take(&mut message.headers, AFTER_DIRECT_HEADER);
            if !self.queue.wanted.keeps_journal_header {
                counter_header::take(&mut message.headers, JOURNAL_HEADER);
            }
        }
        let number = take_number(&mut item.delivery);
        match self.sequencer.take() {
            Some(sequencer) => {
                sequencer.push(item, number, self.queue.limits, &mut |it| self.admit(it, 2));
                self.sequencer = Some(sequencer);
            }
            None => self.admit(item, 1),
        }
    }

    /// Puts an event into the buffer. Events that were held back may fill it `times` over.
    fn admit(&mut self, mut item: Named, times: usize) {
        let (Queue { wanted, link, .. }, limits) = (self.queue, self.limits);
        if !self.repeats.admit(&mut item.delivery, wanted) {
            return;
        }
        if let QueueEntry::One(Event::Message(message)) = &mut item.delivery
            && let Some(token) = counter_header::take_count(message, PRESUMED_HEADER)
            && link.get().is_some_and(|(link, _)| link.living.contains(token))
        {
            return;
        }
        let mut is_bounded = self.is_lossless && item.delivery.is_recorded();
        if let QueueEntry::One(event @ Event::Gap(gap)) = &item.delivery
            && gap.is_recoverable
        {
            is_bounded = self.is_lossless;
            if let Some(link) = link.get()
                && wanted.has(event)
            {
                link.0.report(*gap);
            }
        }
        let (events, bytes) =
            (limits.events.saturating_mul(times), limits.bytes.saturating_mul(times));
        let limits = (!is_bounded).then_some(Limits { events, bytes });
        if self.hidden.is_empty() {
            self.dropped += self.buffer.extend(item, limits, wanted);
            return;
        }
        for event in item.delivery.into_events() {
            if let Event::Message(Message { stream, stamp: Some(stamp), .. }) = &event
                && stamp.number().is_some_and(|number| self.hidden.remove(&(*stream, number)))
            {
                continue;
            }
            let item = Named { delivery: event.into(), name: item.name.clone() };
            self.dropped += self.buffer.extend(item, limits, wanted);
        }
    }

    /// Passes on a publisher's messages that have waited for `age` for their predecessors.
    pub(crate) fn release(&mut self, publisher: MemberId, age: Duration) {
        if let Some(sequencer) = self.sequencer.take() {
            sequencer.release_older(publisher, age, &mut |item| self.admit(item, 2));
            self.sequencer = Some(sequencer);
        }
    }
}

impl fmt::Debug for Queue {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Queue").field("limits", &self.limits).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use spinglass_core::table::{Filter, Row};
    use spinglass_core::{Draft, Gap, Message, Sequence, TopicId};

    use super::*;
    use crate::delivery::event::Lagged;
    use crate::delivery::subscription::Subscription;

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
        events.into_iter().flat_map(|item| item.delivery.into_events()).collect()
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
    fn unread_queues_share_half_of_a_budget_and_a_new_one_still_gets_messages() {
        let budget = Budget::new(64 << 20);
        let limits = Limits { events: 1 << 20, bytes: 64 << 20 };
        let queues = [(); 10].map(|()| Queue::new(limits, Wanted::live()));
        for queue in &queues {
            queue.charge_to(&budget);
            for at in 0..2000 {
                queue.extend([message(1, at, 16 << 10)].into_iter());
            }
        }
        assert!((30 << 20..33 << 20).contains(&budget.used()), "{}", budget.used());
        assert!(matches!(read(&queues[0])[..], [Event::Message(_), .., Event::Lagged(_)]));
        assert!(matches!(read(&queues[9])[..], [Event::Message(_), .., Event::Lagged(_)]));
        assert!(budget.used() < 17 << 20);
        drop(queues);
        assert_eq!(budget.used(), 0);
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
