//! The packets that a publisher keeps, on all its topics, in the order of sending.
//!
//! Invariant: the counted bytes, which stand for real memory, never exceed the limit.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::sync::Arc;
use core::ops::Range;
use core::time::Duration;

use bytes::Bytes;

use crate::id::TopicId;
use crate::interest::load::Load;
use crate::multicast::retention::held::HeldRun;
use crate::multicast::retention::held_runs::shrink;
use crate::multicast::retention::pool::Pool;
use crate::time::Instant;

/// The memory that a run takes beside its buffer, and a topic beside its name and its runs.
const RUN_BYTES: usize = 384;
const TOPIC_BYTES: usize = 544;
/// The memory of one packet's count of messages.
const COUNT_BYTES: usize = 8;
/// A topic with more than this fraction of the limit gives up its own packets first, so that a bulk
/// transfer does not erase quiet topics.
const BUSY_ONE_IN: usize = 16;
/// The fraction of the limit that topics without packets may take, which are listed as gaps. The
/// counts of evicted messages may take as much.
const EVICTED_ONE_IN: usize = 8;
/// Past the history's age, this many topics are still listed as gaps for a day, each with at most
/// this many counts. Otherwise a longer outage would lose a quiet topic's messages in silence.
const EXPIRED_MAX: usize = 16;
const EXPIRED_COUNTS_MAX: usize = 512;
const EXPIRED_TIME: Duration = Duration::from_secs(24 * 60 * 60);

/// The time at which a run was sent, in nanoseconds, made unique. It is also the run's position.
pub(super) type Index = u64;

/// Consecutive packets of one topic that were sent together.
#[derive(Debug, Clone)]
pub(super) struct Sent {
    pub(super) topic: TopicId,
    pub(super) packets: Range<u64>,
    pub(super) load: Load,
}

/// Consecutive packets of one topic in a publisher's history.
#[derive(Debug)]
pub struct SentRun<'a> {
    /// When they were sent. No two runs have the same time.
    pub at: Instant,
    /// Their topic.
    pub topic: TopicId,
    /// The topic's name, if it is known.
    pub text: Option<&'a Arc<str>>,
    /// Their numbers.
    pub packets: Range<u64>,
    held: Option<&'a HeldRun>,
}

impl SentRun<'_> {
    /// Each packet's content, with the offset of its first message. Nothing if they were evicted.
    pub fn contents(&self) -> impl Iterator<Item = (u16, Bytes)> {
        self.held.into_iter().flat_map(HeldRun::iter).map(|(_, it)| (it.first(), it.content()))
    }
}

#[derive(Debug, Default)]
struct Topic {
    text: Option<Arc<str>>,
    runs: VecDeque<(Index, HeldRun)>,
    bytes: usize,
    /// The last run that was evicted.
    evicted: Option<Index>,
    /// Every run since this time is held.
    complete_from: Index,
    /// For each of the last packets, the wrapping total of messages that start up to its end.
    counts: VecDeque<u32>,
    /// The number of the first of those packets, and the total before it.
    counted_from: (u64, u32),
}

#[derive(Debug, Default)]
pub(super) struct Log {
    topics: BTreeMap<TopicId, Topic>,
    held: BTreeMap<Index, Sent>,
    evicted: BTreeMap<Index, Sent>,
    busy: BTreeSet<TopicId>,
    last: Index,
    bytes: usize,
    bytes_max: usize,
    /// The number of packets with a count of messages.
    counted: usize,
    /// The last run of a topic that is no longer listed.
    forgotten: Index,
}

fn cost(run: &HeldRun) -> usize {
    run.buffer_bytes() + RUN_BYTES
}

impl Topic {
    fn overhead(&self) -> usize {
        TOPIC_BYTES
            + self.text.as_ref().map_or(0, |text| text.len())
            + self.counts.len() * COUNT_BYTES
    }

    fn messages_before(&self, sequence: u64) -> Option<u32> {
        let (first, total) = self.counted_from;
        match usize::try_from(sequence.checked_sub(first)?).ok()? {
            0 => Some(total),
            index => self.counts.get(index - 1).copied(),
        }
    }
}

impl Log {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self { bytes_max, ..Self::default() }
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) const fn bytes_max(&self) -> usize {
        self.bytes_max
    }

    pub(super) fn is_empty(&self) -> bool {
        self.topics.is_empty()
    }

    /// Whether anything that is still listed was sent at this time or later.
    pub(super) fn has_sent_since(&self, time: Instant) -> bool {
        self.first_from(time.as_nanos()).is_some()
    }

    pub(super) fn push(
        &mut self,
        (topic, text): (TopicId, Option<&Arc<str>>),
        (run, starts): (HeldRun, impl Iterator<Item = u32>),
        now: Instant,
        pool: &mut Pool,
    ) {
        self.last = now.as_nanos().max(self.last + 1);
        self.held.insert(self.last, Sent { topic, packets: run.range(), load: run.head().load() });
        let kept = self.topics.entry(topic).or_insert_with(|| {
            let (complete_from, counted_from) = (self.forgotten + 1, (run.range().start, 0));
            let kept =
                Topic { text: text.cloned(), complete_from, counted_from, ..Topic::default() };
            self.bytes += kept.overhead();
            kept
        });
        (kept.bytes, self.bytes) = (kept.bytes + cost(&run), self.bytes + cost(&run));
        // Many topics are used once.
        kept.runs.reserve_exact(kept.runs.is_empty().into());
        kept.runs.push_back((self.last, run));
        for started in starts {
            let before = kept.counts.back().copied().unwrap_or(kept.counted_from.1);
            kept.counts.push_back(before.wrapping_add(started));
            (self.counted, self.bytes) = (self.counted + 1, self.bytes + COUNT_BYTES);
        }
        if kept.bytes > self.bytes_max / BUSY_ONE_IN {
            self.busy.insert(topic);
        }
        while self.bytes > self.bytes_max {
            let size = |topic: &&TopicId| self.topics.get(*topic).map_or(0, |it| it.bytes);
            let oldest = self.held.first_key_value().map(|(_, sent)| &sent.topic);
            let has_many_evicted =
                self.evicted.len() * TOPIC_BYTES > self.bytes_max / EVICTED_ONE_IN;
            match self.busy.iter().max_by_key(size).or(oldest).copied() {
                Some(topic) if !has_many_evicted => self.evict(topic, pool),
                _ => self.forget_oldest(),
            }
        }
    }

    /// Drops the packets that are older than `age`, and all but the last topics of those.
    pub(super) fn expire(&mut self, age: Duration, now: Instant, pool: &mut Pool) {
        let is_old = |index: &Index| now.since(Instant::from_nanos(*index)) > age;
        while let Some((_, sent)) = self.held.first_key_value().filter(|(index, _)| is_old(index)) {
            self.evict(sent.topic, pool);
        }
        let expired = |log: &Self, nth| log.evicted.keys().nth(nth).is_some_and(is_old);
        let is_over = |index: &Index| {
            now.since(Instant::from_nanos(*index)) > age.saturating_add(EXPIRED_TIME)
        };
        while expired(self, EXPIRED_MAX) || self.evicted.keys().next().is_some_and(is_over) {
            self.forget_oldest();
        }
        for (_, sent) in self.evicted.iter().take_while(|(index, _)| is_old(index)) {
            let kept = self.topics.get_mut(&sent.topic).filter(|it| it.runs.is_empty());
            let Some(kept) = kept.filter(|it| it.counts.len() > EXPIRED_COUNTS_MAX) else {
                continue;
            };
            let counts = core::mem::take(&mut kept.counts);
            kept.counted_from = (sent.packets.end, 0);
            (self.counted, self.bytes) =
                (self.counted - counts.len(), self.bytes - counts.len() * COUNT_BYTES);
        }
    }

    /// Drops a topic's oldest run.
    fn evict(&mut self, topic: TopicId, pool: &mut Pool) {
        let Some(kept) = self.topics.get_mut(&topic) else { return };
        let Some((index, run)) = kept.runs.pop_front() else { return };
        (kept.bytes, self.bytes) = (kept.bytes - cost(&run), self.bytes - cost(&run));
        kept.complete_from = index + 1;
        while self.counted * COUNT_BYTES > self.bytes_max / EVICTED_ONE_IN
            && kept.counted_from.0 < run.range().end
            && let Some(total) = kept.counts.pop_front()
        {
            kept.counted_from = (kept.counted_from.0 + 1, total);
            (self.counted, self.bytes) = (self.counted - 1, self.bytes - COUNT_BYTES);
        }
        run.recycle(pool);
        shrink(&mut kept.runs);
        shrink(&mut kept.counts);
        if kept.runs.is_empty() {
            kept.runs = VecDeque::new();
        }
        if kept.bytes <= self.bytes_max / BUSY_ONE_IN {
            self.busy.remove(&topic);
        }
        if let Some(earlier) = kept.evicted.replace(index) {
            self.evicted.remove(&earlier);
        }
        self.evicted.extend(self.held.remove_entry(&index));
    }

    fn forget_oldest(&mut self) {
        let Some((index, Sent { topic, .. })) = self.evicted.pop_first() else { return };
        let Some(kept) = self.topics.get_mut(&topic) else { return };
        kept.evicted = None;
        if kept.runs.is_empty() {
            self.bytes -= kept.overhead();
            self.counted -= kept.counts.len();
            self.forgotten = self.forgotten.max(index);
            self.topics.remove(&topic);
        }
    }

    /// The first run at `index` or later, held or evicted.
    pub(super) fn first_from(&self, index: Index) -> Option<(Index, &Sent)> {
        let firsts = [&self.held, &self.evicted].map(|runs| runs.range(index..).next());
        firsts.into_iter().flatten().map(|(index, sent)| (*index, sent)).min_by_key(|it| it.0)
    }

    pub(super) fn since(&self, time: Instant) -> impl Iterator<Item = SentRun<'_>> {
        let first = self.first_from(time.as_nanos());
        core::iter::successors(first, |(index, _)| self.first_from(index + 1)).map(
            |(index, sent)| {
                let Sent { topic, packets, .. } = sent.clone();
                let held = self.run_of(topic, packets.start).filter(|run| run.range() == packets);
                SentRun {
                    at: Instant::from_nanos(index),
                    topic,
                    text: self.text(topic),
                    packets,
                    held,
                }
            },
        )
    }

    /// The number of a topic's first packet since this time, or else of its next one. `None` if
    /// packets since then may have been evicted.
    pub(super) fn first_since(&self, topic: TopicId, time: Instant) -> Option<u64> {
        let Topic { runs, complete_from, .. } = self.topics.get(&topic)?;
        let first = runs.get(runs.partition_point(|(index, _)| *index < time.as_nanos()));
        let next = || runs.back().map(|(_, run)| run.range().end);
        let first = first.map(|(_, run)| run.range().start).or_else(next);
        first.filter(|_| *complete_from <= time.as_nanos().max(1))
    }

    /// The number of messages that start in these packets, if it is remembered.
    pub(super) fn messages_in(&self, topic: TopicId, packets: &Range<u64>) -> Option<u32> {
        let kept = self.topics.get(&topic)?;
        Some(kept.messages_before(packets.end)?.wrapping_sub(kept.messages_before(packets.start)?))
    }

    pub(super) fn text(&self, topic: TopicId) -> Option<&Arc<str>> {
        self.topics.get(&topic)?.text.as_ref()
    }

    /// The number of a topic's first packet that is held.
    pub(super) fn first_of(&self, topic: TopicId) -> Option<u64> {
        self.topics.get(&topic)?.runs.front().map(|(_, run)| run.range().start)
    }

    /// The run with this packet, or else the next one above it.
    pub(super) fn run_of(&self, topic: TopicId, sequence: u64) -> Option<&HeldRun> {
        let runs = &self.topics.get(&topic)?.runs;
        runs.get(runs.partition_point(|(_, run)| run.range().end <= sequence)).map(|(_, run)| run)
    }

    pub(super) fn check_invariants(&self) {
        let runs = || self.topics.values().flat_map(|topic| &topic.runs);
        let overhead: usize = self.topics.values().map(Topic::overhead).sum();
        assert_eq!(overhead + runs().map(|(_, run)| cost(run)).sum::<usize>(), self.bytes);
        assert_eq!(runs().count(), self.held.len());
        assert!(self.bytes <= self.bytes_max && self.busy.len() <= BUSY_ONE_IN);
    }
}
