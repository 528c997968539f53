//! A session's messages, until they are sent and acknowledged.

mod chunks;
mod message;
mod progress;
mod saving;

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

use spinglass::rpc::Job;

use self::chunks::OnDisk;
pub(super) use self::chunks::Stored;
pub(super) use self::message::{Held, Queued};
use self::progress::Backlog;
pub(super) use self::saving::Numbering;
use super::account::{Account, Charge, Usage};
use super::retained::Retained;
use super::snapshot::Changed;
use super::spool::DiskShare;
use crate::protocol::topic;
use crate::{OutgoingPublish, SubscribeOptions};

/// The bytes of messages that one queue keeps in memory. An empty queue accepts a message of any
/// size.
pub(super) const QUEUE_BYTES_MAX: usize = 16 << 20;
/// The maximum number of unacknowledged deliveries per client, which may ask for fewer.
/// `WINDOW_BYTES_MAX` limits their size.
const WINDOW_MAX: u16 = 1024;
const WINDOW_BYTES_MAX: usize = 1 << 20;
/// Packet ids wrap around within a block of this many, which exceeds any window.
const ID_BLOCK: u16 = 2048;
/// The limit on in-flight `QoS` 2 deliveries to a client that sets no Receive Maximum, as in MQTT
/// 3.1.1. It is below 20, at which a mosquitto bridge acknowledges but drops further messages.
const UNSTATED_QOS_2_MAX: usize = 16;
/// The maximum bytes of messages that one poll of a queue processes. A skipped message counts as
/// `STEP_BYTES`.
const POLL_BYTES_MAX: usize = 128 << 10;
const STEP_BYTES: usize = 32;
/// The bytes accounted for a queued replay of retained messages, excluding its filter.
const REPLAY_BYTES: usize = 128;
/// The capacity that a queue's buffer may keep when idle. A larger buffer shrinks when three
/// quarters of it are unused.
const IDLE_CAPACITY_MAX: usize = 32;

/// A cursor over the retained messages that match a new subscription. They are read lazily, as the
/// client consumes them.
#[derive(Debug)]
struct Replay {
    filter: Arc<str>,
    options: SubscribeOptions,
    /// The revision of the retained messages when the client subscribed. Later changes are not
    /// replayed, since they arrive as live messages.
    revision: u64,
    last: Option<Arc<str>>,
}

#[derive(Debug)]
enum Waiting {
    Message(Queued),
    Replay(Box<Replay>),
    Chunk(Box<Stored>),
}

impl Waiting {
    fn has_expired(&self, wall_ms: u64) -> bool {
        match self {
            Self::Message(queued) => queued.has_expired(wall_ms),
            Self::Replay(_) => false,
            Self::Chunk(stored) => stored.chunk.expires_ms.is_some_and(|it| it < wall_ms),
        }
    }

    /// Returns the bytes that the entry counts towards the queue's size limit, and the heap bytes
    /// that it uses outside the queue's buffer.
    fn sizes(&self) -> (usize, usize) {
        match self {
            Self::Message(queued) => (queued.held.bytes, queued.extra_bytes()),
            Self::Replay(it) => (REPLAY_BYTES + it.filter.len(), REPLAY_BYTES + it.filter.len()),
            Self::Chunk(stored) => (0, stored.memory_bytes()),
        }
    }
}

/// The context for polling a session's delivery queue: the retained messages, the client's access
/// check and the current time.
pub(super) struct Source<'a> {
    pub(super) retained: &'a Retained,
    pub(super) may_receive: &'a dyn Fn(&str) -> bool,
    pub(super) wall_ms: u64,
}

#[derive(Debug)]
pub(super) struct Queue {
    waiting: VecDeque<Waiting>,
    waiting_bytes: usize,
    extra_bytes: usize,
    on_disk: OnDisk,
    /// The deliveries that the client has not acknowledged, ordered by packet id. The first `sent`
    /// of them have been transmitted on the current connection.
    unacked: VecDeque<(u16, Queued)>,
    unacked_bytes: usize,
    /// The last `QoS` 0 message of a poll that hit its byte limit. It stays accounted for, because
    /// a stalled connection keeps it in memory.
    pub(super) writing: Option<Arc<Held>>,
    sent: usize,
    window: usize,
    /// The number of unacknowledged `QoS` 2 deliveries, which `qos_2_max` limits.
    open_qos_2: usize,
    qos_2_max: usize,
    last_id: u16,
    /// A sparse bitmap of the packet ids of the client's `QoS` 2 publications that await its
    /// PUBREL.
    unreleased: BTreeMap<u16, u64>,
    /// The number of entries at the front of the session's queue that are not yet saved to disk.
    /// `saved` counts the entries after them that are on disk.
    unsaved_front: usize,
    saved: usize,
    backlog: Backlog,
    pub(super) changed: Changed,
    memory: Charge,
    pub(super) user_bytes: Charge,
}

impl Queue {
    pub(super) fn new(memory: &Account, user: &Usage, share: &DiskShare) -> Self {
        Self {
            waiting: VecDeque::new(),
            waiting_bytes: 0,
            extra_bytes: 0,
            on_disk: OnDisk::new(&user.disk_bytes, share),
            unacked: VecDeque::new(),
            unacked_bytes: 0,
            writing: None,
            sent: 0,
            window: 0,
            open_qos_2: 0,
            qos_2_max: 0,
            last_id: 0,
            unreleased: BTreeMap::new(),
            unsaved_front: 0,
            saved: 0,
            backlog: Backlog::default(),
            changed: Changed::ALL,
            memory: memory.charge(0),
            user_bytes: user.queued_bytes.charge(0),
        }
    }

    /// The memory of all queues.
    pub(super) const fn memory_account(&self) -> &Account {
        self.memory.account()
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len() - self.on_disk.chunks + self.on_disk.messages + self.unacked.len()
    }

    /// The size of its messages in memory.
    pub(super) fn bytes(&self) -> usize {
        self.waiting_bytes + self.unacked_bytes + self.writing.as_ref().map_or(0, |it| it.bytes)
    }

    /// Returns the memory that this queue's messages use across all queues, and this queue's
    /// proportional part of it.
    pub(super) fn footprint(&mut self) -> (usize, usize) {
        let sizes = |held: &Arc<Held>| {
            let whole = held.bytes + size_of::<Waiting>() * Arc::strong_count(held);
            (whole, whole / Arc::strong_count(held))
        };
        let (own, writing) = (self.extra_bytes, self.writing.as_ref().map(sizes));
        let all = self.messages().map(|it| sizes(&it.held)).chain(writing);
        all.fold((own, own), |sum, it| (sum.0.saturating_add(it.0), sum.1 + it.1))
    }

    pub(super) fn held(&mut self) -> impl Iterator<Item = &Held> {
        self.messages().map(|it| &*it.held)
    }

    fn messages(&mut self) -> impl Iterator<Item = &mut Queued> {
        let waiting = self.waiting.iter_mut().filter_map(|it| match it {
            Waiting::Message(queued) => Some(queued),
            Waiting::Replay(_) | Waiting::Chunk(_) => None,
        });
        self.unacked.iter_mut().map(|it| &mut it.1).chain(waiting)
    }

    /// Trims the buffers and updates the broker's and the user's memory accounting after a change.
    /// An empty queue's small buffers do not count.
    fn settle(&mut self) {
        let buffers = trim(&mut self.waiting) + trim(&mut self.unacked) + self.backlog.bytes();
        self.memory.set(if self.len() == 0 { 0 } else { buffers + self.extra_bytes });
        self.user_bytes.set(self.waiting_bytes + self.unacked_bytes + self.on_disk.bytes);
    }

    fn count(&mut self, entry: &Waiting) {
        let (bytes, extra) = entry.sizes();
        self.waiting_bytes += bytes;
        self.extra_bytes += extra;
        self.on_disk.add(entry);
        self.backlog.add(entry);
        self.changed.mark();
    }

    fn discount(&mut self, entry: &Waiting) {
        let (bytes, extra) = entry.sizes();
        self.waiting_bytes -= bytes;
        self.extra_bytes -= extra;
        self.on_disk.remove(entry);
        self.changed.mark();
    }

    fn push_back(&mut self, entry: Waiting) {
        self.count(&entry);
        self.waiting.push_back(entry);
    }

    fn push_front(&mut self, entry: Waiting) {
        self.count(&entry);
        self.unsaved_front += 1;
        self.waiting.push_front(entry);
    }

    fn pop_front(&mut self) -> Option<Waiting> {
        let entry = self.waiting.pop_front()?;
        self.discount(&entry);
        self.backlog.remove(&entry);
        match self.unsaved_front {
            0 => self.saved = self.saved.saturating_sub(1),
            _ => self.unsaved_front -= 1,
        }
        Some(entry)
    }

    /// Resets the queue for a new connection with this receive window, so that unacknowledged
    /// messages are sent again.
    pub(super) fn rewind(&mut self, window: Option<u16>) {
        self.qos_2_max = window.map_or(UNSTATED_QOS_2_MAX, |_| usize::MAX);
        (self.sent, self.window) = (0, window.unwrap_or(WINDOW_MAX).clamp(1, WINDOW_MAX).into());
    }

    pub(super) fn has_room(&mut self, bytes: usize, wall_ms: u64) -> bool {
        while self.waiting.front().is_some_and(|it| it.has_expired(wall_ms)) {
            self.pop_front();
            self.settle();
        }
        self.bytes() == 0 || self.bytes() + bytes <= QUEUE_BYTES_MAX
    }

    pub(super) fn push(&mut self, queued: Queued) {
        self.push_back(Waiting::Message(queued));
        self.settle();
    }

    /// Removes the messages in memory that `is_allowed` rejects, and returns how many.
    pub(super) fn retain(&mut self, mut is_allowed: impl FnMut(&Held) -> bool) -> usize {
        let before = self.len();
        let mut keeps = |queued: &mut Queued| {
            let keeps = is_allowed(&queued.held);
            if !keeps && let Some(job) = queued.take_job() {
                job.abandon();
            }
            keeps
        };
        for _ in 0..self.waiting.len() {
            let Some(mut entry) = self.pop_front() else { break };
            if let Waiting::Message(queued) = &mut entry
                && !keeps(queued)
            {
                continue;
            }
            self.push_back(entry);
        }
        self.backlog = Backlog::of(&self.waiting);
        let mut denied = Vec::new();
        for (id, queued) in &mut self.unacked {
            match (keeps(queued), queued.qos) {
                (true, _) => (),
                // The client may have it, and then needs a release to free the packet id.
                (false, 2) => (queued.is_received, self.changed) = (true, Changed::ALL),
                (false, _) => denied.push(*id),
            }
        }
        for id in denied {
            drop(self.acknowledge(id));
        }
        self.settle();
        before - self.len()
    }

    /// Whether the session's queue has room to replay retained messages for a new subscription.
    /// Four times the usual size limit applies, so that a client that reconnects to a full queue
    /// can resubscribe.
    pub(super) fn has_room_for_replay(&self) -> bool {
        self.bytes() < 4 * QUEUE_BYTES_MAX
    }

    pub(super) fn push_replay(
        &mut self,
        filter: Arc<str>,
        options: SubscribeOptions,
        revision: u64,
    ) {
        self.push_back(Waiting::Replay(Box::new(Replay { filter, options, revision, last: None })));
        self.settle();
    }

    /// Marks the `QoS` 2 delivery with this packet id as received by the client (PUBREC). Returns
    /// whether there is such a delivery.
    pub(super) fn mark_received(&mut self, id: u16) -> bool {
        self.changed.mark();
        let found = self.unacked.iter_mut().find(|it| it.0 == id && it.1.qos == 2);
        found.map(|(_, queued)| queued.is_received = true).is_some()
    }

    pub(super) fn acknowledge(&mut self, id: u16) -> Option<Queued> {
        let at = self.unacked.iter().position(|it| it.0 == id)?;
        let (_, queued) = self.unacked.remove(at)?;
        self.sent -= usize::from(at < self.sent);
        self.open_qos_2 -= usize::from(queued.qos == 2);
        self.unacked_bytes -= queued.held.bytes;
        self.changed.mark();
        self.settle();
        Some(queued)
    }

    /// Whether the client has published a `QoS` 2 message with this packet id, and has not yet sent
    /// PUBREL for it.
    pub(super) fn is_unreleased(&self, id: u16) -> bool {
        self.unreleased.get(&(id / 64)).is_some_and(|bits| bits >> (id % 64) & 1 > 0)
    }

    pub(super) fn set_unreleased(&mut self, id: u16, is_unreleased: bool) {
        let bits = self.unreleased.entry(id / 64).or_default();
        *bits = *bits & !(1 << (id % 64)) | u64::from(is_unreleased) << (id % 64);
        if *bits == 0 {
            self.unreleased.remove(&(id / 64));
        }
        self.changed.mark();
    }

    /// Appends the deliveries that may be sent now to `out`. Returns whether it stopped at
    /// `POLL_BYTES_MAX`, so that more may be ready.
    pub(super) fn poll(&mut self, source: &Source<'_>, out: &mut Vec<OutgoingPublish>) -> bool {
        let mut work = 0;
        while work < POLL_BYTES_MAX
            && let Some(bytes) = self.step(source, out)
        {
            work += STEP_BYTES + bytes;
        }
        self.settle();
        self.writing.take_if(|_| work < POLL_BYTES_MAX);
        work >= POLL_BYTES_MAX
    }

    /// Processes the next queue entry and appends its delivery, if any, to `out`. Returns the bytes
    /// to send, or `None` if nothing can be sent now.
    fn step(&mut self, source: &Source<'_>, out: &mut Vec<OutgoingPublish>) -> Option<usize> {
        if let Some((id, queued)) = self.unacked.get(self.sent) {
            (self.sent < self.window).then_some(())?;
            out.push(queued.delivery(Some(*id), true, source.wall_ms));
            self.sent += 1;
            return Some(queued.held.bytes);
        }
        let id = match self.waiting.front()? {
            Waiting::Message(queued) if queued.qos > 0 => Some(self.next_id()?),
            // The host has to read it first.
            chunk @ Waiting::Chunk(_) if !chunk.has_expired(source.wall_ms) => return None,
            _ => None,
        };
        let mut queued = match self.pop_front()? {
            Waiting::Message(queued) if queued.has_expired(source.wall_ms) => return Some(0),
            Waiting::Chunk(_) => return Some(0),
            Waiting::Message(queued) => queued,
            Waiting::Replay(replay) => {
                self.advance(replay, source);
                return Some(0);
            }
        };
        let bytes = queued.held.bytes;
        out.push(queued.delivery(id, false, source.wall_ms));
        if queued.qos == 2 {
            // Once it is sent, no other member of its shared subscription may get it.
            drop(queued.take_job());
            self.open_qos_2 += 1;
        }
        if let Some(id) = id {
            (self.last_id, self.sent) = (id, self.sent + 1);
            self.unacked_bytes += bytes;
            self.unacked.push_back((id, queued));
        } else {
            self.writing = Some(queued.held);
        }
        Some(bytes)
    }

    /// Returns a free packet id if the in-flight window has room. Ids wrap around, so only the
    /// oldest unacknowledged one can collide.
    fn next_id(&mut self) -> Option<u16> {
        if self.sent >= self.window
            || self.open_qos_2 >= self.qos_2_max
            || self.unacked_bytes >= WINDOW_BYTES_MAX
        {
            return None;
        }
        loop {
            let block = self.last_id / ID_BLOCK;
            let id = (block * ID_BLOCK + self.last_id.wrapping_add(1) % ID_BLOCK).max(1);
            let oldest = self.unacked.iter().position(|it| it.0 / ID_BLOCK == block);
            let Some(at) = oldest.filter(|at| self.unacked[*at].0 == id) else { return Some(id) };
            let stuck = self.unacked.remove(at)?;
            self.unacked.push_back(stuck);
            self.last_id = id;
        }
    }

    /// Continues in the next block of packet ids. The client may have got messages of which this
    /// queue knows nothing, and would take others with their ids for repeats.
    pub(super) const fn abandon_packet_ids(&mut self) {
        self.last_id = self.last_id.wrapping_add(ID_BLOCK);
        self.changed.mark();
    }

    /// Advances a replay of retained messages by one topic, and puts that topic's message at the
    /// front of the queue if it matches.
    fn advance(&mut self, mut replay: Box<Replay>, source: &Source<'_>) {
        let prefix = topic::literal_prefix(&replay.filter);
        let start = replay.last.as_deref().map_or(Bound::Included(prefix), Bound::Excluded);
        let is_done = prefix.len() == replay.filter.len() && replay.last.is_some();
        let next = source.retained.range(start).next();
        let Some(entry) =
            next.filter(|it| !is_done && it.envelope.message.topic.starts_with(prefix))
        else {
            return;
        };
        let (topic, options) = (&entry.envelope.message.topic, replay.options);
        let is_wanted = entry.is_live()
            && entry.revision <= replay.revision
            && topic::covers(&replay.filter, topic)
            && (source.may_receive)(topic);
        replay.last = Some(Arc::clone(topic));
        self.push_front(Waiting::Replay(replay));
        if is_wanted {
            let hold = || Held::new(&entry.envelope, None, self.memory.account());
            let held = entry.held.borrow().upgrade().unwrap_or_else(hold);
            entry.held.replace(Arc::downgrade(&held));
            let mut queued = Queued::new(held, [options].into_iter());
            queued.retain = true;
            self.push_front(Waiting::Message(queued));
        }
    }

    /// Detaches and returns the pending queue-group jobs that back this queue's shared-subscription
    /// messages. The messages stay queued.
    pub(super) fn take_jobs(&mut self) -> Vec<Job> {
        let jobs: Vec<_> = self.messages().filter_map(Queued::take_job).map(|job| *job).collect();
        if !jobs.is_empty() {
            self.backlog = Backlog::of(&self.waiting);
            self.changed.mark();
        }
        jobs
    }
}

/// Shrinks a buffer that is mostly unused. Returns its remaining capacity in bytes.
fn trim<T>(buffer: &mut VecDeque<T>) -> usize {
    if buffer.capacity() > IDLE_CAPACITY_MAX.max(4 * buffer.len()) {
        buffer.shrink_to(IDLE_CAPACITY_MAX.max(2 * buffer.len()));
    }
    buffer.capacity() * size_of::<T>()
}
