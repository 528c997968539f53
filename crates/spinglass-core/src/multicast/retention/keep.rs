//! Keeps packets for longer than repair needs them: a stream's tail, until all members know who
//! subscribes to the topic; and as many of its last messages as its sender requests, for later
//! subscribers.
//!
//! Each packet says how many of the last packets are kept, itself included. They are kept by their
//! sender and by their long-term bufferers, which are chosen by hash. A stream that has gone quiet
//! is left out of digests until the members that subscribe to its topic change; then all members
//! list and announce it for some seconds. See also `tails.rs`.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;

use super::eviction::choose;
use crate::config::{Keep, Start};
use crate::id::{StreamId, TopicId};
use crate::interest::share::Rating;
use crate::multicast::streams::set::Class;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast, PLAN_ROUNDS};
use crate::rng::{FNV_BASIS, fnv1a};
use crate::wire::multicast::packet::PacketHeader;

/// The maximum number of packets per stream retained for later subscribers: as many 1,200-byte
/// packets as a subscriber can request before its repair deadline.
pub const KEPT_PACKETS_MAX: usize = 4096;
/// Rounds for which a stream's last packets are retained and listed in digests: ten seconds, enough
/// for a new subscription to spread three zone levels up and down.
pub(in crate::multicast) const TAIL_ROUNDS: u32 = 100;
/// Extra rounds for which digests list a stream after its subscribers change, since the member that
/// must relay it for a zone may learn of the change last.
const ANNOUNCE_MORE_ROUNDS: u32 = 40;
/// Number of dormant streams checked per round for changed subscribers, after a membership change.
const EXAMINED_PER_ROUND: usize = 128;
/// Rounds after which a missing retained packet is given up. Members that may have it list it in
/// digests for that long.
pub(in crate::multicast) const KEPT_GIVE_UP_ROUNDS: u32 = 60;
/// The age in gossip rounds assumed for a packet of unknown age: the maximum representable value.
pub(in crate::multicast) const UNKNOWN_ROUNDS: u32 = u8::MAX as u32;
/// Packets of quiet streams may fill at most `1 / QUIET_ONE_IN` of the buffers.
pub(super) const QUIET_ONE_IN: usize = 2;

/// The age of a stream's newest packet, and the number of recent packets to retain for later
/// subscribers, as stated in that packet's header.
#[derive(Debug)]
pub(in crate::multicast) struct Newest {
    /// The sequence number after the newest packet's.
    pub(in crate::multicast) end: u64,
    /// The gossip round in which the stream's newest packet arrived.
    round: u32,
    /// The packet's age on arrival, in rounds.
    age: u32,
    /// How many of the last packets are kept for later subscribers.
    kept: u64,
    /// How many of the last packets are retained briefly, until all members know the topic's
    /// subscribers.
    tail: u64,
}

impl Newest {
    /// Creates the retention state of a stream from which no packet has arrived.
    pub(in crate::multicast) const fn unknown(end: u64, round: u32) -> Self {
        Self { end, round, age: 0, kept: 0, tail: 0 }
    }

    /// The state of a stream whose last packet is old, and is not held.
    pub(in crate::multicast) fn old(end: u64, retained: u16, round: u32) -> Self {
        Self { end, round, age: UNKNOWN_ROUNDS, kept: retained.into(), tail: 0 }
    }

    /// The gossip round in which the stream's newest packet arrived.
    pub(in crate::multicast) const fn round(&self) -> u32 {
        self.round
    }

    /// Whether the newest packet is so recent that members still hold it while they wait for its
    /// topic's name.
    pub(in crate::multicast) const fn is_young(&self, round: u32) -> bool {
        round.saturating_sub(self.round) <= TAIL_ROUNDS
    }

    /// How many of the last packets the sender retains for later subscribers.
    pub(in crate::multicast) fn retained(&self) -> u16 {
        u16::try_from(self.kept).unwrap_or(u16::MAX)
    }

    pub(in crate::multicast) fn of(header: &PacketHeader, age: u32, round: u32) -> Self {
        let end = header.sequence.0.saturating_add(1);
        Self { end, round, age, kept: header.kept.into(), tail: u64::from(header.recent) + 1 }
    }

    /// The age of the stream's newest packet in rounds, including its age on arrival.
    pub(in crate::multicast) const fn quiet_rounds(&self, round: u32) -> u32 {
        round.saturating_sub(self.round).saturating_add(self.age)
    }

    /// The age in rounds assumed for the next repaired packet, unless peers report one: that of the
    /// newest packet, or unknown after a long silence.
    pub(in crate::multicast) const fn age_of_next(&self, round: u32) -> u32 {
        let is_late = round.saturating_sub(self.round) >= KEPT_GIVE_UP_ROUNDS;
        if is_late { UNKNOWN_ROUNDS } else { self.age }
    }

    /// Returns how many of the stream's last packets are retained in `round`, for later subscribers
    /// or briefly after sending.
    pub(in crate::multicast) fn kept(&self, round: u32) -> u64 {
        let tail = if self.quiet_rounds(round) <= TAIL_ROUNDS { self.tail } else { 0 };
        self.kept.max(tail)
    }

    /// Whether the sender retains messages for later subscribers.
    pub(in crate::multicast) const fn is_retained(&self) -> bool {
        self.kept > 0
    }

    /// Whether the stream has reached the limit on retained packets, so that its sender may have
    /// dropped retained messages.
    pub(in crate::multicast) const fn is_truncated(&self) -> bool {
        self.kept >= KEPT_PACKETS_MAX as u64
    }

    /// Keeps only the packets that the sender retains for later subscribers.
    const fn drop_tail(&mut self) {
        self.tail = 0;
    }
}

/// Tracks, at a sender, which packets contain the messages that it retains for later subscribers.
#[derive(Debug)]
pub(in crate::multicast) struct Keeper {
    keep: Keep,
    /// The number of messages whose first byte has been put in a packet.
    started: u64,
    /// For each packet in which a retained message starts: its sequence number, and the total of
    /// messages started by its end.
    starts: VecDeque<(u64, u64)>,
    /// The key hashes of queued messages that have not been put in a packet yet.
    waiting: VecDeque<u64>,
    /// The packet in which each key's latest message starts. `keys` has the same pairs, ordered by
    /// packet.
    latest: BTreeMap<u64, u64>,
    keys: BTreeSet<(u64, u64)>,
    /// Keys whose latest message is no longer retained. `has_overflowed` is set if there were too
    /// many to list.
    dropped: BTreeSet<u64>,
    has_overflowed: bool,
}

impl Default for Keeper {
    fn default() -> Self {
        Self {
            keep: Keep::Last(0),
            started: 0,
            starts: VecDeque::new(),
            waiting: VecDeque::new(),
            latest: BTreeMap::new(),
            keys: BTreeSet::new(),
            dropped: BTreeSet::new(),
            has_overflowed: false,
        }
    }
}

impl Keeper {
    /// Changes the retention policy from the next message on.
    pub(in crate::multicast) fn set(&mut self, keep: Keep) {
        if keep != self.keep {
            *self = Self { keep, ..Self::default() };
        }
    }

    pub(in crate::multicast) fn retains(&self) -> bool {
        self.keep != Keep::Last(0)
    }

    /// Records the key of a message queued behind `before` others, if the latest message per key is
    /// retained.
    pub(in crate::multicast) fn push(&mut self, payload: &[u8], before: usize) {
        let Keep::Latest(separator) = self.keep else { return };
        // Messages that waited before the setting changed have no keys.
        self.waiting.resize(before, 0);
        let key = payload.split(|byte| *byte == separator).next().unwrap_or_default();
        self.waiting.push_back(fnv1a(FNV_BASIS, key.iter().copied()));
    }

    /// Records a new packet in which `starting` messages start. Returns how many packets are now
    /// retained for later subscribers, including this one.
    pub(in crate::multicast) fn note(&mut self, sequence: u64, starting: u64) -> u16 {
        let first = match self.keep {
            Keep::Last(messages) => self.note_last(sequence, starting, messages as u64),
            Keep::Latest(_) => self.note_latest(sequence, starting),
        };
        let packets = (sequence + 1 - first).min(KEPT_PACKETS_MAX as u64);
        u16::try_from(packets).unwrap_or(u16::MAX)
    }

    fn note_last(&mut self, sequence: u64, starting: u64, messages: u64) -> u64 {
        self.started += starting;
        if starting > 0 {
            self.starts.push_back((sequence, self.started));
        }
        let enough = |until: u64| self.started - until >= messages;
        while self.starts.len() > KEPT_PACKETS_MAX
            || self.starts.front().is_some_and(|(_, until)| enough(*until))
        {
            self.starts.pop_front();
        }
        self.starts.front().map_or(sequence + 1, |(first, _)| *first)
    }

    fn note_latest(&mut self, sequence: u64, starting: u64) -> u64 {
        for _ in 0..starting {
            let key = self.waiting.pop_front().unwrap_or_default();
            if let Some(before) = self.latest.insert(key, sequence) {
                self.keys.remove(&(before, key));
            }
            self.keys.insert((sequence, key));
            self.dropped.remove(&key);
        }
        let too_old = |first: u64| sequence - first >= KEPT_PACKETS_MAX as u64;
        while let Some((first, key)) = self.keys.first().copied().filter(|it| too_old(it.0)) {
            self.keys.remove(&(first, key));
            self.latest.remove(&key);
            self.has_overflowed |= self.dropped.len() >= KEPT_PACKETS_MAX;
            if !self.has_overflowed {
                self.dropped.insert(key);
            }
        }
        // The count stays at its limit, which subscribers report as a gap.
        if self.has_overflowed || !self.dropped.is_empty() {
            return 0;
        }
        self.keys.first().map_or(sequence + 1, |(first, _)| *first)
    }
}

/// Progress of the scan for streams with retained packets whose subscribers have changed.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Audience {
    /// The membership revision at the last scan of the active streams.
    revision: u64,
    /// The number of scans of the dormant streams that are still due. `cursor` is the last stream
    /// that the current scan checked.
    passes: u8,
    cursor: Option<StreamId>,
}

impl Multicast {
    /// Sets which of this member's future messages on a topic are retained for later subscribers.
    pub(crate) fn keep(&mut self, topic: TopicId, keep: Keep) {
        for name in [topic.plain(), topic.for_all()] {
            self.senders.configure(name, |settings| settings.keep = keep);
        }
    }

    /// Whether this member requests a topic's retained messages, for itself or for a zone that it
    /// represents.
    pub(in crate::multicast) fn wants_kept(&self, topic: TopicId, cx: &mut Cx<'_>) -> bool {
        self.is_buffered(topic, cx) || cx.members.carried(topic).rating > Rating::NONE
    }

    /// Whether the application wants the topic's retained messages, possibly by a pattern that has
    /// yet to be matched.
    pub(in crate::multicast) fn is_buffered(&self, topic: TopicId, cx: &Cx<'_>) -> bool {
        let perhaps = self.perhaps(topic, cx).map(|(start, _)| start);
        [self.start(topic), perhaps].contains(&Some(Start::Buffered))
    }

    /// Announces retained packets to new subscribers, and limits the memory that these packets use.
    pub(in crate::multicast) fn maintain_kept(&mut self, cx: &mut Cx<'_>) {
        if self.round.is_multiple_of(PLAN_ROUNDS) {
            self.examine_active(cx);
        }
        self.examine_dormant(cx);
        self.let_go();
    }

    /// Schedules announcements of the active streams with retained packets that are new or whose
    /// subscribers have changed.
    fn examine_active(&mut self, cx: &mut Cx<'_>) {
        let (round, revision) = (self.round, cx.members.revision());
        let has_changed = core::mem::replace(&mut self.audience.revision, revision) != revision;
        if has_changed {
            self.audience.passes = if self.audience.cursor.is_some() { 2 } else { 1 };
        }
        let mut repeated = Vec::new();
        let kept = self.streams.active_mut().filter(|stream| stream.newest.kept(round) > 0);
        for stream in kept.filter(|stream| has_changed || stream.subscribers.is_none()) {
            if has_other_subscribers(stream, cx) {
                stream.active_round = round + ANNOUNCE_MORE_ROUNDS;
                if has_changed {
                    repeated.push(stream.id);
                }
            }
        }
        for id in repeated {
            self.repeat_tail(id, cx.now);
        }
    }

    /// Checks the next batch of dormant streams after a membership change, and announces the
    /// retained packets of those whose subscribers changed.
    fn examine_dormant(&mut self, cx: &mut Cx<'_>) {
        if self.audience.passes == 0 {
            return;
        }
        let next = self.streams.dormant_after(self.audience.cursor).take(EXAMINED_PER_ROUND);
        let next: Vec<StreamId> = next.map(|stream| stream.id).collect();
        self.audience.cursor = next.get(EXAMINED_PER_ROUND - 1).copied();
        self.audience.passes -= u8::from(self.audience.cursor.is_none());
        for id in next {
            self.rate_stream(id, cx);
            let Some(stream) = self.streams.peek_mut(&id) else { continue };
            if stream.newest.kept(self.round) > 0 && has_other_subscribers(stream, cx) {
                stream.active_round = self.round + ANNOUNCE_MORE_ROUNDS;
                self.streams.get_mut(&id);
                self.repeat_tail(id, cx.now);
            }
        }
    }

    /// Releases packets of quiet streams that exceed their part of the buffers: first those held
    /// only briefly, then applications' retained messages, oldest first.
    fn let_go(&mut self) {
        let (round, capacity) = (self.round, self.config.buffer_bytes_max / QUIET_ONE_IN);
        let is_due = round.is_multiple_of(PLAN_ROUNDS) || self.streams.dormant_bytes() > capacity;
        if !is_due || self.buffered.bytes() <= capacity {
            return;
        }
        let is_quiet = |it: &&Stream| {
            it.newest.quiet_rounds(round) > self.repair.plan.give_up_rounds()
                && it.newest.kept(round) > 0
        };
        let mut active: Vec<&Stream> = self.streams.active().filter(is_quiet).collect();
        active.sort_by_key(|stream| stream.arrivals.last());
        let bytes = active.iter().map(|stream| stream.window.all_held().bytes).sum::<usize>();
        let mut excess = (self.streams.dormant_bytes() + bytes).saturating_sub(capacity);
        let quiet = self.streams.dormant().chain(active.iter().copied());
        let has_tail = |it: &&Stream| {
            !it.newest.is_retained() || it.newest.kept(round) > it.newest.retained().into()
        };
        let tail_bytes = |it: &Stream| it.window.all_held().bytes - it.retained_bytes();
        let tails = choose(quiet.clone().filter(has_tail), &mut excess, tail_bytes);
        let is_internal = |it: &&Stream| it.class == Class::Internal;
        let retained = quiet.clone().filter(|it| !is_internal(it)).chain(quiet.filter(is_internal));
        let retained = choose(retained, &mut excess, Stream::retained_bytes);
        for id in tails {
            if let Some(stream) = self.streams.get_mut(&id) {
                stream.newest.drop_tail();
            }
        }
        for id in retained {
            let Some(stream) = self.streams.get_mut(&id) else { continue };
            // The stream stays, so that a later subscriber gets a gap.
            let pool = &mut self.runs.get_or_insert_default().pool;
            let all = core::iter::repeat_with(|| stream.window.release_oldest(usize::MAX, pool));
            for released in all.take_while(|released| released.packets > 0) {
                self.buffered.remove(released);
            }
            self.limit_stats_mut().retained_dropped += 1;
        }
    }

    /// Estimates the age in rounds of a stream's newest packet that came by repair, from peers'
    /// digests or else from the previous packet.
    pub(in crate::multicast) fn age_repaired(&self, id: &StreamId) -> u32 {
        let known = || self.streams.get(id).map(|stream| stream.newest.age_of_next(self.round));
        self.repair.claims.quiet_of(id).map(u32::from).or_else(known).unwrap_or(0)
    }
}

/// Notes the present subscribers of a stream. Returns whether they differ from the last ones.
fn has_other_subscribers(stream: &mut Stream, cx: &mut Cx<'_>) -> bool {
    let subscribers = Some(cx.members.subscribers_hash(stream.id.topic));
    core::mem::replace(&mut stream.subscribers, subscribers) != subscribers
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retaining_the_last_n_messages_keeps_all_of_their_packets() {
        let mut keeper = Keeper::default();
        assert_eq!([keeper.note(0, 1), keeper.note(1, 5)], [0, 0], "nothing unless it is wished");
        keeper.set(Keep::Last(3));
        // A message of three packets, then two in one, then nine.
        let kept = [(2, 1), (3, 1), (4, 1), (5, 0), (6, 0), (7, 2), (8, 9)];
        let kept = kept.map(|(sequence, starting)| keeper.note(sequence, starting));
        assert_eq!(kept, [1, 2, 3, 4, 5, 4, 1]);
    }

    #[test]
    fn retained_packets_are_bounded() {
        for keep in [Keep::Last(usize::MAX), Keep::Latest(b' ')] {
            let mut keeper = Keeper::default();
            keeper.set(keep);
            let kept = (0..10_000_u64).map(|sequence| {
                let starting = sequence % 2;
                for _ in 0..starting {
                    keeper.push(&sequence.to_le_bytes(), 0);
                }
                keeper.note(sequence, starting)
            });
            assert_eq!(kept.max(), Some(KEPT_PACKETS_MAX as u16), "{keep:?}");
            let remembered = [keeper.starts.len(), keeper.latest.len(), keeper.keys.len()];
            assert!(remembered.iter().all(|it| *it <= KEPT_PACKETS_MAX), "{remembered:?}");
        }
    }

    #[test]
    fn per_key_retention_keeps_the_latest_message_of_every_key() {
        let mut keeper = Keeper::default();
        keeper.set(Keep::Latest(b'='));
        let mut kept = |sequence, messages: &[&str]| {
            for (before, message) in messages.iter().enumerate() {
                keeper.push(message.as_bytes(), before);
            }
            keeper.note(sequence, messages.len() as u64)
        };
        assert_eq!([kept(0, &["a=1", "b=1"]), kept(1, &["a=2"]), kept(2, &["b=2"])], [1, 2, 2]);
        // Without a separator the whole message is the key.
        assert_eq!([kept(3, &["a"]), kept(4, &["b=3", "a=3"]), kept(5, &["c"])], [2, 1, 2]);
    }
}
