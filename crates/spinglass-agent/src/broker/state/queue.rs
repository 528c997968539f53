//! A session's messages, until they are sent and acknowledged.

use std::collections::VecDeque;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use spinglass::rpc::Job;

use super::retained::Retained;
use crate::broker::wire::Envelope;
use crate::broker::{Delivery, Message, SubscribeOptions, topic};

/// Bytes of one session's messages. An empty queue takes any message.
const QUEUE_BYTES_MAX: usize = 16 << 20;
/// Unacknowledged messages and their bytes. A client may ask for fewer.
const WINDOW_MAX: u16 = 1024;
const WINDOW_BYTES_MAX: usize = 1 << 20;
/// The work of one poll, in bytes. A message that is skipped counts as `STEP_BYTES`.
const POLL_BYTES_MAX: usize = 128 << 10;
const STEP_BYTES: usize = 32;
/// The memory of a place in a queue, and of a pending replay.
pub(super) const PLACE_BYTES: usize = 48;
const REPLAY_BYTES: usize = 512;
/// A larger buffer is freed when it becomes empty.
const IDLE_CAPACITY_MAX: usize = 32;

/// The memory of all queues. A message counts once, however many queues have it.
#[derive(Debug, Clone, Default)]
pub(super) struct Account(Arc<AtomicUsize>);

impl Account {
    pub(super) fn bytes(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }

    fn charge(&self, bytes: usize) -> Charge {
        self.0.fetch_add(bytes, Ordering::Relaxed);
        Charge(self.clone(), bytes)
    }

    /// Prepares a message for queues, and counts `bytes` until the last one drops it.
    pub(super) fn hold(&self, envelope: &Envelope, bytes: usize) -> Arc<Held> {
        let (message, expires_ms) = (Arc::clone(&envelope.message), envelope.expires_ms());
        Arc::new(Held { bytes: message.bytes(), message, expires_ms, _charge: self.charge(bytes) })
    }
}

#[derive(Debug)]
struct Charge(Account, usize);

impl Drop for Charge {
    fn drop(&mut self) {
        self.0.0.fetch_sub(self.1, Ordering::Relaxed);
    }
}

#[derive(Debug)]
pub(super) struct Held {
    message: Arc<Message>,
    bytes: usize,
    expires_ms: Option<u64>,
    _charge: Charge,
}

/// A message for one session.
#[derive(Debug)]
pub(super) struct Queued {
    held: Arc<Held>,
    pub(super) needs_ack: bool,
    retain: bool,
    identifiers: Box<[u32]>,
    /// The job of a shared subscription, which ends with the acknowledgement.
    pub(super) job: Option<Box<Job>>,
}

impl Queued {
    /// One copy for all matching subscriptions.
    pub(super) fn new(
        held: Arc<Held>,
        options: impl Iterator<Item = SubscribeOptions> + Clone,
    ) -> Self {
        Self {
            needs_ack: held.message.qos > 0 && options.clone().any(|it| it.qos > 0),
            retain: held.message.retain && options.clone().any(|it| it.retain_as_published),
            identifiers: options.filter_map(|it| it.identifier).collect(),
            held,
            job: None,
        }
    }

    fn has_expired(&self, wall_ms: u64) -> bool {
        self.held.expires_ms.is_some_and(|it| it < wall_ms)
    }

    fn delivery(&self, packet_id: Option<u16>, is_duplicate: bool, wall_ms: u64) -> Delivery {
        let (message, identifiers) = (Arc::clone(&self.held.message), self.identifiers.to_vec());
        let expiry =
            self.held.expires_ms.zip(message.expiry).map(|(at, most)| {
                at.saturating_sub(wall_ms).div_ceil(1000).min(most.into()) as u32
            });
        Delivery { message, packet_id, is_duplicate, retain: self.retain, expiry, identifiers }
    }
}

/// The retained messages of a new subscription. They are read as the client takes them.
#[derive(Debug)]
struct Replay {
    filter: Arc<str>,
    options: SubscribeOptions,
    /// Later changes follow as live messages.
    revision: u64,
    last: Option<Arc<str>>,
    _charge: Charge,
}

#[derive(Debug)]
enum Waiting {
    Message(Queued),
    Replay(Box<Replay>),
}

/// The state that a queue reads when it is polled.
pub(super) struct Source<'a> {
    pub(super) retained: &'a Retained,
    pub(super) account: &'a Account,
    pub(super) may_receive: &'a dyn Fn(&str) -> bool,
    pub(super) wall_ms: u64,
}

#[derive(Debug, Default)]
pub(super) struct Queue {
    waiting: VecDeque<Waiting>,
    waiting_bytes: usize,
    /// In the order of their packet ids. The first `sent` have left on this connection.
    unacked: VecDeque<(u16, Queued)>,
    unacked_bytes: usize,
    /// The message that filled the last poll. A stalled connection keeps it in memory.
    pub(super) writing: Option<Arc<Held>>,
    sent: usize,
    window: usize,
    last_id: u16,
}

impl Queue {
    pub(super) fn len(&self) -> usize {
        self.waiting.len() + self.unacked.len()
    }

    pub(super) fn bytes(&self) -> usize {
        self.waiting_bytes + self.unacked_bytes + self.writing.as_ref().map_or(0, |it| it.bytes)
    }

    /// Starts a connection, which gets the unacknowledged messages again.
    pub(super) fn rewind(&mut self, window: Option<u16>) {
        (self.sent, self.window) = (0, window.unwrap_or(WINDOW_MAX).clamp(1, WINDOW_MAX).into());
    }

    pub(super) fn has_room(&mut self, bytes: usize, wall_ms: u64) -> bool {
        while let Some(Waiting::Message(first)) = self.waiting.front()
            && first.has_expired(wall_ms)
        {
            self.waiting_bytes -= first.held.bytes;
            self.waiting.pop_front();
        }
        self.bytes() == 0 || self.bytes() + bytes <= QUEUE_BYTES_MAX
    }

    pub(super) fn push(&mut self, queued: Queued) {
        self.waiting_bytes += queued.held.bytes;
        self.waiting.push_back(Waiting::Message(queued));
    }

    /// A client that resubscribes as it returns to a full queue must not be refused.
    pub(super) fn has_room_for_replay(&self) -> bool {
        self.bytes() < 2 * QUEUE_BYTES_MAX
    }

    pub(super) fn push_replay(
        &mut self,
        filter: Arc<str>,
        options: SubscribeOptions,
        revision: u64,
        account: &Account,
    ) {
        let replay =
            Replay { filter, options, revision, last: None, _charge: account.charge(REPLAY_BYTES) };
        self.waiting_bytes += REPLAY_BYTES;
        self.waiting.push_back(Waiting::Replay(Box::new(replay)));
    }

    pub(super) fn acknowledge(&mut self, id: u16) -> Option<Queued> {
        let at = self.unacked.iter().position(|it| it.0 == id)?;
        let (_, queued) = self.unacked.remove(at)?;
        self.sent -= usize::from(at < self.sent);
        self.unacked_bytes -= queued.held.bytes;
        if self.len() == 0 {
            self.unacked.shrink_to(IDLE_CAPACITY_MAX);
        }
        Some(queued)
    }

    /// Appends what may be sent now. Returns whether it has stopped only to bound its work.
    pub(super) fn poll(&mut self, source: &Source<'_>, out: &mut Vec<Delivery>) -> bool {
        let mut work = 0;
        while work < POLL_BYTES_MAX {
            work += STEP_BYTES;
            if let Some((id, queued)) = self.unacked.get(self.sent) {
                if self.sent >= self.window {
                    return false;
                }
                out.push(queued.delivery(Some(*id), true, source.wall_ms));
                (self.sent, work) = (self.sent + 1, work + queued.held.bytes);
                continue;
            }
            match self.waiting.pop_front() {
                Some(Waiting::Replay(replay)) => self.advance(replay, source),
                Some(Waiting::Message(queued)) if queued.has_expired(source.wall_ms) => {
                    self.waiting_bytes -= queued.held.bytes;
                }
                Some(Waiting::Message(queued)) => {
                    let id = self.next_id().filter(|_| queued.needs_ack);
                    if queued.needs_ack && id.is_none() {
                        self.waiting.push_front(Waiting::Message(queued));
                        return false;
                    }
                    out.push(queued.delivery(id, false, source.wall_ms));
                    work += queued.held.bytes;
                    self.waiting_bytes -= queued.held.bytes;
                    if let Some(id) = id {
                        (self.last_id, self.sent) = (id, self.sent + 1);
                        self.unacked_bytes += queued.held.bytes;
                        self.unacked.push_back((id, queued));
                    } else if work >= POLL_BYTES_MAX {
                        self.writing = Some(queued.held);
                    }
                }
                None => {
                    self.waiting.shrink_to(IDLE_CAPACITY_MAX);
                    return false;
                }
            }
        }
        true
    }

    /// A free packet id, if the window has room. Ids are used in a circle, so the first one to be
    /// met again is the oldest.
    fn next_id(&mut self) -> Option<u16> {
        if self.sent >= self.window || self.unacked_bytes >= WINDOW_BYTES_MAX {
            return None;
        }
        loop {
            let id = self.last_id.wrapping_add(1).max(1);
            if self.unacked.front().is_none_or(|oldest| oldest.0 != id) {
                return Some(id);
            }
            self.unacked.rotate_left(1);
            self.last_id = id;
        }
    }

    /// Reads one topic of a replay, and puts its message in front of the rest.
    fn advance(&mut self, mut replay: Box<Replay>, source: &Source<'_>) {
        let prefix = topic::literal_prefix(&replay.filter);
        let start = replay.last.as_deref().map_or(Bound::Included(prefix), Bound::Excluded);
        let is_done = prefix.len() == replay.filter.len() && replay.last.is_some();
        let next = source.retained.range(start).next();
        let Some(entry) =
            next.filter(|it| !is_done && it.envelope.message.topic.starts_with(prefix))
        else {
            self.waiting_bytes -= REPLAY_BYTES;
            return;
        };
        let (topic, options) = (&entry.envelope.message.topic, replay.options);
        let is_wanted = entry.is_live()
            && entry.revision <= replay.revision
            && topic::covers(&replay.filter, topic)
            && (source.may_receive)(topic);
        replay.last = Some(Arc::clone(topic));
        self.waiting.push_front(Waiting::Replay(replay));
        if is_wanted {
            let hold = || source.account.hold(&entry.envelope, entry.envelope.message.bytes());
            let held = entry.held.borrow().upgrade().unwrap_or_else(hold);
            entry.held.replace(Arc::downgrade(&held));
            self.waiting_bytes += held.bytes;
            let queued = Queued { retain: true, ..Queued::new(held, [options].into_iter()) };
            self.waiting.push_front(Waiting::Message(queued));
        }
    }

    /// Returns the unfinished jobs of shared subscriptions to their senders.
    pub(super) fn abandon(self) {
        let waiting = self.waiting.into_iter().filter_map(|it| match it {
            Waiting::Message(queued) => Some(queued),
            Waiting::Replay(_) => None,
        });
        let all = self.unacked.into_iter().map(|it| it.1).chain(waiting);
        all.filter_map(|it| it.job).for_each(|job| job.abandon());
    }
}
