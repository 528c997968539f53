//! The queue from handles to the task: messages to publish, and commands.
//!
//! Many messages cost one wake of the task, which takes all that are there at once. The queue is
//! short: messages that wait for the pace do so in the core's send queue.

use std::collections::{HashSet, VecDeque};
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Waker};
use std::time::Duration;

use spinglass_core::query::{Answer, AskError, Question};
use spinglass_core::{Draft, Driver, Keep, Now, Pattern, Rating, Sighting, Start, TopicId};
use tokio::sync::futures::{Notified, OwnedNotified};
use tokio::sync::{Notify, mpsc, oneshot};

use crate::delivery::subscription::SharedQueue;
use crate::env::Instant;
use crate::net::socket::BatchedSocket;
use crate::runtime::clock::Clock;
use crate::runtime::faults::Dropper;
use crate::runtime::flush::TopicFlush;
use crate::runtime::layer::Layer;
use crate::runtime::task::Task;
use crate::security::Renewal;

/// The byte limit of the message queue from the application to the event loop: a few milliseconds
/// of traffic at peak rate. Publishers block when it is full, but an empty queue accepts a message
/// of any size.
const INBOX_BYTES_MAX: usize = 1 << 20;
/// The ratio of the protocol core's send queue limit to the publish queue's limit while flow
/// control delays messages. At other times, non-blocking publishers get the full limit, so that a
/// burst fits.
const QUEUE_PART: usize = 4;
/// The lower bound of the publish queue's byte limit for blocking publishers. A larger one would
/// only add latency while flow control probes for the send rate.
const BLOCKING_BYTES_MIN: usize = 16 << 10;
/// The maximum bytes of messages batched in the publish queue before the event loop is woken; low
/// enough that publishers do not block.
const GATHERED_BYTES_MAX: usize = BLOCKING_BYTES_MIN / 2;
/// Maximum bytes of urgent messages in the inbox: those addressed to all subscribers, which
/// overtake others.
const URGENT_BYTES_MAX: usize = 256 << 10;
/// Maximum number of messages in the inbox: about 10 ms' worth at 400,000 messages a second.
const INBOX_MESSAGES_MAX: usize = 4096;
/// Bytes that the core's queue needs for a message beside its content: its length, as a varint.
const LENGTH_BYTES_MAX: usize = 10;

/// A closure that runs on the event loop to read its state; handles make all their queries this
/// way.
pub struct Inspect(pub(crate) Box<dyn FnOnce(&Task) + Send>);

/// A closure that the event loop runs with the protocol core and the current time. Operations that
/// involve more than the core have their own commands.
pub struct Act(pub Box<Calls>);
type Calls = dyn FnOnce(&mut Driver, Now) + Send;

/// A request from an application handle to the event loop.
#[derive(Debug)]
pub enum Command {
    /// Run a closure that reads the event loop's state.
    Inspect(Inspect),
    /// Run a closure that calls the protocol core.
    Act(Act),
    /// Subscribe a queue to a topic.
    Subscribe { topic: TopicId, start: Start, queue: SharedQueue },
    /// Sets the fraction of a topic's messages that this member receives.
    SetShare { topic: TopicId, share: Rating },
    /// Subscribe a queue to a pattern.
    SubscribePattern { pattern: Pattern, start: Start, share: Rating, queue: SharedQueue },
    /// Set the fraction of messages to receive on the topics that match a pattern.
    SetPatternShare { pattern: Pattern, share: Rating },
    /// Removes one wildcard pattern from a subscription.
    UnsubscribePattern { pattern: Pattern, queue: SharedQueue },
    /// Register a higher protocol layer to run in each event-loop iteration.
    AddLayer(Box<dyn Layer>),
    /// Set which of the messages published on a topic are retained for later subscribers.
    Keep { topic: TopicId, keep: Keep },
    /// Report when everything published so far is sent.
    Flush(oneshot::Sender<()>),
    /// Report when the messages on one topic are sent that were queued before a mark.
    FlushTopic(TopicFlush),
    /// Trace one in `one_in` messages, and send the trace events (sightings) to `queue`.
    Follow { one_in: NonZeroU32, queue: mpsc::Sender<Sighting>, answer: oneshot::Sender<Clock> },
    /// Drops received packets deliberately, for fault injection.
    Drop(Dropper),
    /// Advertises this direct address of the member from now on, or the relay's address if `None`.
    UsePath(Option<SocketAddr>),
    /// Receive IP multicast on this socket from now on, and send it on the interface with this
    /// address.
    MoveMulticast(Box<BatchedSocket>, Ipv4Addr),
    /// Replaces the member's unicast socket with this one, and advertises its port.
    MovePort(Box<BatchedSocket>),
    /// Query other agents about the fleet-wide table, and send the result to `answer`.
    Ask { question: Question, answer: oneshot::Sender<Result<Answer, AskError>> },
    /// Applies reloaded certificates, access rules and revocation lists.
    Renew(Box<Renewal>),
    /// Shut down gracefully, and report how many bytes were not delivered. With `awaits_readers`,
    /// subscribers that make progress are waited for beyond `within`.
    Close { within: Duration, awaits_readers: bool, done: oneshot::Sender<usize> },
    /// Stops the event loop immediately, because the node's handle was dropped.
    Stop,
}

impl fmt::Debug for Inspect {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Look")
    }
}

impl fmt::Debug for Act {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Act")
    }
}

/// The reason why the publish queue rejected a message.
#[derive(Debug)]
pub enum Refused {
    Full(Draft),
    Closed,
}

/// The bounded queue of messages and commands from application handles to the event loop.
#[derive(Debug, Default)]
pub struct Inbox {
    state: Mutex<State>,
    space: Arc<Notify>,
    /// The total time, in microseconds, that publishers have been blocked on a full publish queue.
    waited_us: AtomicU64,
    /// The number of publishers that are blocked now.
    blocked: AtomicUsize,
    is_closing: AtomicBool,
}

#[derive(Debug, Default)]
struct State {
    messages: Lane,
    /// The high-priority queue: messages that bypass subscribers' sampling, and those allowed to
    /// [skip ahead](Inbox::may_overtake) of other topics.
    urgent: Lane,
    /// The byte limit of the core's send queue. `is_slow` says whether flow control is delaying
    /// messages in that queue.
    core_bytes_max: usize,
    is_slow: bool,
    /// The number of bytes waiting in the protocol core's send queue.
    core_bytes: usize,
    /// The topic being batched, and how many more bytes may be published on it before the event
    /// loop must wake.
    gathering: Option<(TopicId, usize)>,
    /// The stalled topics, on which publishing is refused until the event loop has passed on their
    /// earlier messages.
    parked: Vec<TopicId>,
    commands: VecDeque<Command>,
    commands_taken: u64,
    /// Whether a publisher has found the queue full since messages were last taken.
    has_backlog: bool,
    /// The waker of the event loop, while it sleeps.
    task: Option<Waker>,
    closed: bool,
}

impl State {
    /// Returns the publish queue's byte limit for normal-priority messages from this kind of
    /// caller.
    fn bytes_max(&self, caller: Caller) -> usize {
        if caller == Caller::NonBlocking && !self.is_slow {
            return INBOX_BYTES_MAX;
        }
        (self.core_bytes_max / QUEUE_PART).clamp(BLOCKING_BYTES_MIN, INBOX_BYTES_MAX)
    }

    /// Counts a new message against the current batch. Returns whether the event loop may stay
    /// asleep, because the message would only wait for the batch to fill.
    fn gathers(&mut self, topic: TopicId, bytes: usize) -> bool {
        let gathering = self.gathering.filter(|(gathered, _)| *gathered == topic);
        let left = gathering.and_then(|(_, left)| left.checked_sub(bytes + LENGTH_BYTES_MAX));
        self.gathering = left.map(|left| (topic, left));
        left.is_some()
    }
}

/// Whether a caller waits when the queue is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// The caller waits while the inbox is full.
    Blocking,
    /// The caller does not wait, and may drop the message.
    NonBlocking,
}

/// A FIFO queue of messages of one priority, with their total size.
#[derive(Debug, Default)]
struct Lane {
    messages: VecDeque<(TopicId, Draft)>,
    bytes: usize,
    /// The total number of messages that the event loop has taken from this queue.
    taken: u64,
}

/// A position in the event loop's input queues: the total numbers of normal messages, urgent
/// messages and commands queued so far.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Mark([u64; 3]);

impl Lane {
    /// Queues a message, or returns it as the error if the queue is full or would exceed `most`
    /// bytes.
    fn add(&mut self, topic: TopicId, draft: Draft, most: usize) -> Result<(), Draft> {
        let (bytes, count) = (draft.bytes(), self.messages.len());
        if count >= INBOX_MESSAGES_MAX || count > 0 && self.bytes + bytes > most {
            return Err(draft);
        }
        self.bytes += bytes;
        self.messages.push_back((topic, draft));
        Ok(())
    }

    fn fits(&self, capacity: Capacity) -> bool {
        self.messages.front().is_some_and(|(_, draft)| capacity.fits(draft))
    }

    /// Dequeues into `messages` as many messages as fit in the send queue's `capacity`, and returns
    /// the remaining capacity.
    fn take(
        &mut self,
        mut capacity: Capacity,
        messages: &mut VecDeque<(TopicId, Draft)>,
    ) -> Capacity {
        while self.fits(capacity)
            && let Some((topic, draft)) = self.messages.pop_front()
        {
            self.bytes -= draft.bytes();
            self.taken += 1;
            capacity = capacity.without(&draft);
            messages.push_back((topic, draft));
        }
        capacity
    }
}

/// A snapshot of the free space and backlog of the protocol core's send queue.
#[derive(Debug, Clone, Copy)]
pub struct Capacity {
    /// The free space in the protocol core's send queue, in bytes.
    pub bytes: usize,
    /// Bytes that urgent messages may add to the send queue on top of `bytes`.
    pub urgent_bytes: usize,
    /// Whether the send queue is empty, apart from stalled topics: then it accepts a message of any
    /// size.
    pub empty: bool,
    /// Maximum bytes that may wait in the send queue.
    pub most: usize,
    /// Whether flow control has continuously delayed messages in the send queue.
    pub is_slow: bool,
    /// Bytes that wait in the send queue, or are set aside (parked) because their topic is stalled.
    pub waiting: usize,
    /// The topic whose messages the send queue is batching, and the bytes that still fit into the
    /// batch.
    pub gathering: Option<(TopicId, usize)>,
}

impl Capacity {
    /// The capacity for urgent messages, which the core sends before all others.
    const fn urgent(self) -> Self {
        Self { bytes: self.bytes.saturating_add(self.urgent_bytes), ..self }
    }

    /// Whether the send queue has room for this message.
    pub(crate) fn fits(self, draft: &Draft) -> bool {
        self.empty || draft.bytes() + LENGTH_BYTES_MAX <= self.bytes
    }

    /// Returns the send queue capacity that remains after adding this message.
    fn without(self, draft: &Draft) -> Self {
        let bytes = self.bytes.saturating_sub(draft.bytes() + LENGTH_BYTES_MAX);
        Self { bytes, empty: false, ..self }
    }
}

/// Counts a blocked publisher, and on drop its waiting time, even if the wait was cancelled.
struct Blocked<'a> {
    inbox: &'a Inbox,
    since: Instant,
}

impl<'a> Blocked<'a> {
    fn new(inbox: &'a Inbox) -> Self {
        inbox.blocked.fetch_add(1, Ordering::Relaxed);
        Self { inbox, since: Instant::now() }
    }
}

impl Drop for Blocked<'_> {
    fn drop(&mut self) {
        let wait = u64::try_from(self.since.elapsed().as_micros()).unwrap_or(u64::MAX);
        self.inbox.waited_us.fetch_add(wait, Ordering::Relaxed);
        self.inbox.blocked.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Inbox {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a message to publish.
    pub fn publish(&self, topic: TopicId, draft: Draft, by: Caller) -> Result<(), Refused> {
        let mut state = self.lock();
        if state.closed {
            return Err(Refused::Closed);
        }
        if state.parked.contains(&topic) {
            return Err(Refused::Full(draft));
        }
        let (most, bytes) = (state.bytes_max(by), draft.bytes());
        let added = if topic.is_for_all() {
            state.urgent.add(topic, draft, URGENT_BYTES_MAX)
        } else {
            state.messages.add(topic, draft, most)
        };
        state.has_backlog |= added.is_err() && by == Caller::Blocking;
        if added.is_err() || !state.gathers(topic, bytes) {
            wake(state);
        }
        added.map_err(Refused::Full)
    }

    /// Sets the stalled topics, on which publishing is refused while earlier messages are [held
    /// back](super::parked). Wakes publishers if a topic is no longer stalled.
    pub(crate) fn set_parked(&self, topics: impl Iterator<Item = TopicId>) {
        let topics: Vec<TopicId> = topics.collect();
        let former = std::mem::replace(&mut self.lock().parked, topics.clone());
        if former.iter().any(|topic| !topics.contains(topic)) {
            self.space.notify_waiters();
        }
    }

    /// Returns the byte limit for blocking publishers, and whether the inbox can accept messages on
    /// `topic` now.
    pub fn capacity(&self, topic: TopicId) -> (usize, bool) {
        let state = self.lock();
        let (most, Lane { messages, bytes, .. }) =
            (state.bytes_max(Caller::Blocking), &state.messages);
        // Messages that have overtaken others must not be overtaken by later ones of their topic.
        let is_in_order = state.urgent.messages.iter().all(|(it, _)| *it != topic);
        let is_free = *bytes < most && messages.len() < INBOX_MESSAGES_MAX && is_in_order;
        (most, is_free && !state.parked.contains(&topic))
    }

    /// Returns the total bytes waiting in the inbox and the core's send queue, and the send queue's
    /// byte limit.
    pub fn load(&self) -> (usize, usize) {
        let state = self.lock();
        (state.core_bytes + state.messages.bytes, state.core_bytes_max)
    }

    /// Whether a small message of the key-value store may skip ahead of other topics' messages in
    /// the publish queue. The protocol core reserves space for it, as for urgent messages.
    pub fn may_overtake(&self, topic: TopicId) -> bool {
        let State { messages, urgent, parked, .. } = &*self.lock();
        let mut waiting = messages.messages.iter().chain(&urgent.messages);
        !messages.messages.is_empty()
            && waiting.all(|(it, _)| *it != topic)
            && !parked.contains(&topic)
    }

    /// Queues messages contiguously, ignoring limits. The caller has checked the
    /// [capacity](Self::capacity), or sets `overtakes` to queue them as urgent.
    pub fn publish_together(&self, topic: TopicId, drafts: Vec<Draft>, overtakes: bool) {
        let mut state = self.lock();
        if state.closed {
            return;
        }
        let lane = if overtakes { &mut state.urgent } else { &mut state.messages };
        lane.bytes += drafts.iter().map(Draft::bytes).sum::<usize>();
        lane.messages.extend(drafts.into_iter().map(|draft| (topic, draft)));
        wake(state);
    }

    /// Returns a future that resolves when the publish queue may have space again. Call it before
    /// [`publish`](Self::publish), so that no wake-up is missed.
    pub fn space(&self) -> Notified<'_> {
        self.space.notified()
    }

    /// Resolves when the inbox may have space again. Unlike `space`, it does not borrow the inbox.
    pub fn owned_space(&self) -> OwnedNotified {
        Arc::clone(&self.space).notified_owned()
    }

    /// Repeats `offer` whenever there may be space, until it returns a result. Blocked publishers
    /// take turns: all wake at once, and one that has just had its turn lets the others go first.
    pub async fn retry<T>(&self, mut offer: impl FnMut() -> Option<T>) -> T {
        let mut blocked = None;
        loop {
            // Created before the attempt, so that no wakeup is missed.
            let space = self.space();
            if let Some(result) = offer() {
                return result;
            }
            let is_new = blocked.is_none();
            blocked.get_or_insert_with(|| Blocked::new(self));
            space.await;
            if is_new && self.blocked.load(Ordering::Relaxed) > 1 {
                tokio::task::yield_now().await;
            }
        }
    }

    /// Returns the total time, in microseconds, that publishers have been blocked on a full publish
    /// queue.
    pub(crate) fn waited_us(&self) -> u64 {
        self.waited_us.load(Ordering::Relaxed)
    }

    /// Queues a command for the event loop, or returns it if the event loop has ended.
    pub fn command(&self, command: Command) -> Result<(), Command> {
        let mut state = self.lock();
        if state.closed {
            return Err(command);
        }
        state.commands.push_back(command);
        wake(state);
        Ok(())
    }

    /// Returns whether the event loop has a command or message to take; if not, registers its
    /// waker.
    pub fn poll(&self, capacity: Capacity, cx: &Context<'_>) -> bool {
        let mut state = self.lock();
        (state.core_bytes_max, state.is_slow) = (capacity.most, capacity.is_slow);
        state.core_bytes = capacity.waiting;
        state.gathering =
            capacity.gathering.map(|(topic, left)| (topic, left.min(GATHERED_BYTES_MAX)));
        let publishable = state.urgent.fits(capacity.urgent()) || state.messages.fits(capacity);
        let ready = publishable || !state.commands.is_empty();
        if !ready && !state.task.as_ref().is_some_and(|task| task.will_wake(cx.waker())) {
            state.task = Some(cx.waker().clone());
        }
        ready
    }

    /// Whether a publisher is blocked on the publish queue, although the protocol core has room for
    /// more than that queue holds.
    pub(crate) fn may_refill(&self, capacity: Capacity) -> bool {
        let State { has_backlog, messages, urgent, commands, .. } = &*self.lock();
        *has_backlog && messages.bytes < capacity.bytes && urgent.bytes == 0 && commands.is_empty()
    }

    /// Makes waiting publishers try again.
    pub fn wake_publishers(&self) {
        self.space.notify_waiters();
    }

    /// Dequeues all commands for the event loop, and as many messages as fit in the send queue's
    /// `capacity`.
    pub fn take(
        &self,
        capacity: Capacity,
        messages: &mut VecDeque<(TopicId, Draft)>,
        commands: &mut VecDeque<Command>,
    ) {
        let mut state = self.lock();
        state.commands_taken += state.commands.len() as u64;
        commands.append(&mut state.commands);
        let left = state.urgent.take(capacity.urgent(), messages);
        let bytes = left.bytes.saturating_sub(capacity.urgent_bytes);
        state.messages.take(Capacity { bytes, ..left }, messages);
        state.has_backlog &= messages.is_empty();
        drop(state);
        if !messages.is_empty() {
            self.space.notify_waiters();
        }
    }

    /// The topics with messages that wait here, or are parked.
    pub(crate) fn topics(&self) -> HashSet<TopicId> {
        let State { messages, urgent, parked, .. } = &*self.lock();
        let queued = messages.messages.iter().chain(&urgent.messages).map(|(topic, _)| topic);
        queued.chain(parked).copied().collect()
    }

    /// Returns the current end position of the queues, for a later check with `has_passed`.
    pub(crate) fn mark(&self) -> Mark {
        let State { messages, urgent, commands, commands_taken, .. } = &*self.lock();
        let end = |lane: &Lane| lane.taken + lane.messages.len() as u64;
        Mark([end(messages), end(urgent), commands_taken + commands.len() as u64])
    }

    /// Whether the event loop has taken all messages and commands that were queued before the given
    /// position.
    pub(crate) fn has_passed(&self, Mark(ends): Mark) -> bool {
        let State { messages, urgent, commands_taken, .. } = &*self.lock();
        [messages.taken, urgent.taken, *commands_taken].iter().zip(ends).all(|(it, end)| *it >= end)
    }

    /// Returns the total bytes of the messages in the publish queue, and whether it holds any
    /// messages.
    pub(crate) fn waiting(&self) -> (usize, bool) {
        let state = self.lock();
        let State { messages, urgent, .. } = &*state;
        let is_empty = messages.messages.is_empty() && urgent.messages.is_empty();
        (messages.bytes + urgent.bytes, !is_empty)
    }

    /// Notes that the node has begun to close, and wakes all callers that wait.
    pub fn begin_closing(&self) {
        self.is_closing.store(true, Ordering::Relaxed);
        self.space.notify_waiters();
    }

    pub fn is_closing(&self) -> bool {
        self.is_closing.load(Ordering::Relaxed)
    }

    /// Closes the queue: drops its content, and wakes all callers that wait.
    pub(crate) fn close(&self) {
        let mut state = self.lock();
        state.closed = true;
        (state.messages, state.urgent) = (Lane::default(), Lane::default());
        let commands = std::mem::take(&mut state.commands);
        drop(state);
        refuse(commands);
        self.space.notify_waiters();
    }
}

/// Drops commands that will not run, and ends the subscriptions that they would have begun. Callers
/// that wait for an answer learn of it, since its sender is dropped.
pub(crate) fn refuse(commands: impl IntoIterator<Item = Command>) {
    for command in commands {
        if let Command::Subscribe { queue, .. } | Command::SubscribePattern { queue, .. } = command
        {
            queue.close();
        }
    }
}

/// Releases the inbox lock and then wakes the event loop, so that it does not block on the lock.
fn wake(mut state: MutexGuard<'_, State>) {
    let task = state.task.take();
    drop(state);
    if let Some(waker) = task {
        waker.wake();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOPIC: TopicId = TopicId([0; 8]);

    const fn capacity(bytes: usize, empty: bool) -> Capacity {
        let (most, gathering) = (20 << 20, None);
        Capacity { bytes, urgent_bytes: 0, empty, most, is_slow: false, waiting: 0, gathering }
    }

    fn publish(inbox: &Inbox, topic: TopicId, draft: Draft) -> Result<(), Refused> {
        inbox.publish(topic, draft, Caller::NonBlocking)
    }

    fn taken(inbox: &Inbox, capacity: Capacity) -> usize {
        let (mut messages, mut commands) = (VecDeque::new(), VecDeque::new());
        inbox.take(capacity, &mut messages, &mut commands);
        messages.len()
    }

    #[test]
    fn urgent_messages_overtake_others_and_have_separate_inbox_capacity() {
        let inbox = Inbox::default();
        for number in 0..3 {
            publish(&inbox, TOPIC, vec![number; 100].into()).unwrap();
        }
        publish(&inbox, TOPIC.for_all(), vec![9; 100].into()).unwrap();
        let capacity = Capacity { urgent_bytes: 150, ..capacity(250, false) };
        let (mut messages, mut commands) = (VecDeque::new(), VecDeque::new());
        inbox.take(capacity, &mut messages, &mut commands);
        let topics: Vec<TopicId> = messages.iter().map(|(topic, _)| *topic).collect();
        assert_eq!(topics, [TOPIC.for_all(), TOPIC]);
        let large = Draft::from(vec![0; URGENT_BYTES_MAX]);
        publish(&inbox, TOPIC.for_all(), large.clone()).unwrap();
        assert!(matches!(publish(&inbox, TOPIC.for_all(), large), Err(Refused::Full(_))));
        publish(&inbox, TOPIC, Draft::default()).unwrap();
    }

    #[test]
    fn the_inbox_is_bounded_but_accepts_one_oversized_message() {
        let inbox = Inbox::default();
        let large = Draft::from(vec![0; 2 * INBOX_BYTES_MAX]);
        publish(&inbox, TOPIC, large.clone()).unwrap();
        assert!(
            matches!(publish(&inbox, TOPIC, large.clone()), Err(Refused::Full(it)) if it == large)
        );
        assert_eq!(taken(&inbox, capacity(10, false)), 0, "no room in the core");
        assert_eq!(taken(&inbox, capacity(10, true)), 1);
        for _ in 0..INBOX_MESSAGES_MAX {
            publish(&inbox, TOPIC, Draft::default()).unwrap();
        }
        assert!(matches!(publish(&inbox, TOPIC, Draft::default()), Err(Refused::Full(_))));
        assert_eq!(taken(&inbox, capacity(0, false)), 0);
        let capacity = capacity(10 * LENGTH_BYTES_MAX, false);
        assert_eq!(taken(&inbox, capacity), 10, "each counts, however small");
        inbox.close();
        assert!(matches!(publish(&inbox, TOPIC, Draft::default()), Err(Refused::Closed)));
    }

    /// Publishes `messages` while the event loop sleeps waiting for a batch to fill, and returns
    /// the index of the first one that wakes it.
    fn wakes_at(left: usize, messages: impl Iterator<Item = (TopicId, usize)>) -> Option<usize> {
        let (inbox, cx) = (Inbox::default(), Context::from_waker(Waker::noop()));
        let capacity = Capacity { gathering: Some((TOPIC, left)), ..capacity(1 << 20, false) };
        assert!(!inbox.poll(capacity, &cx));
        let woke = messages.take(2 * INBOX_MESSAGES_MAX).position(|(topic, bytes)| {
            let _ = inbox.publish(topic, vec![0; bytes].into(), Caller::Blocking);
            inbox.lock().task.is_none()
        });
        assert!(inbox.poll(capacity, &cx), "the task finds the messages, whatever wakes it");
        woke
    }

    #[test]
    fn messages_that_fit_the_current_batch_do_not_wake_the_event_loop() {
        let all_of = |bytes| std::iter::repeat((TOPIC, bytes));
        assert_eq!(wakes_at(3500, all_of(1000).take(3)), None);
        assert_eq!(wakes_at(3500, all_of(1000)), Some(3), "the burst is full");
        assert_eq!(wakes_at(1 << 20, all_of(1000)), Some(8), "before the caller has to wait");
        assert_eq!(wakes_at(1 << 20, all_of(0)), Some(GATHERED_BYTES_MAX / LENGTH_BYTES_MAX));
        for other in [(TopicId([2; 8]), 1), (TOPIC.for_all(), 1), (TOPIC, 20 << 10)] {
            assert_eq!(wakes_at(1 << 20, [(TOPIC, 1), other].into_iter()), Some(1), "{other:?}");
        }
    }

    #[test]
    fn the_publish_queue_limit_shrinks_while_rate_limiting_delays_messages() {
        let inbox = Inbox::default();
        let cx = Context::from_waker(Waker::noop());
        let fits = |most, is_slow| {
            inbox.poll(Capacity { most, is_slow, ..capacity(0, false) }, &cx);
            let published = || publish(&inbox, TOPIC, Draft::from(vec![0; 1 << 10])).is_ok();
            let count = std::iter::repeat_with(published).take_while(|is_ok| *is_ok).count();
            assert_eq!(taken(&inbox, capacity(2 << 20, true)), count);
            count
        };
        let slow = [fits(256 << 10, true), fits(1 << 20, true), fits(20 << 20, true)];
        assert_eq!(slow, [64, 256, 1024]);
        assert_eq!(fits(64 << 10, false), 1024, "a burst");
    }

    #[test]
    fn blocking_publishers_get_a_small_queue_until_the_send_rate_is_known() {
        let inbox = Inbox::default();
        let published = || inbox.publish(TOPIC, vec![0; 1 << 10].into(), Caller::Blocking).is_ok();
        assert_eq!(std::iter::repeat_with(published).take_while(|is_ok| *is_ok).count(), 16);
        assert_eq!(inbox.capacity(TOPIC), (16 << 10, false));
        publish(&inbox, TOPIC, vec![0; 100 << 10].into()).unwrap();
    }
}
