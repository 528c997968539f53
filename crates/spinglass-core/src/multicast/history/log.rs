//! The packets that a publisher keeps, on all its topics, in the order of sending.
//!
//! Invariant: the counted bytes, which stand for real memory, never exceed the limit.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::sync::Arc;
use core::ops::Range;
use core::time::Duration;

use crate::id::TopicId;
use crate::interest::load::Load;
use crate::multicast::held::HeldRun;
use crate::multicast::held_runs::shrink;
use crate::multicast::pool::Pool;
use crate::time::Instant;

/// The memory that a run takes beside its buffer, and a topic beside its name and its runs.
const RUN_BYTES: usize = 384;
const TOPIC_BYTES: usize = 448;
/// A topic with more than this fraction of the limit gives up its own packets first, so that a bulk
/// transfer does not erase quiet topics.
const BUSY_ONE_IN: usize = 16;
/// The fraction of the limit that topics without packets may take. They are listed as gaps.
const EVICTED_ONE_IN: usize = 8;

/// The time at which a run was sent, in nanoseconds, made unique. It is also the run's position.
pub(super) type Index = u64;

/// Consecutive packets of one topic that were sent together.
#[derive(Debug, Clone)]
pub(super) struct Sent {
    pub(super) topic: TopicId,
    pub(super) packets: Range<u64>,
    pub(super) load: Load,
}

#[derive(Debug, Default)]
struct Topic {
    text: Option<Arc<str>>,
    runs: VecDeque<(Index, HeldRun)>,
    bytes: usize,
    /// The last run that was evicted.
    evicted: Option<Index>,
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
}

fn cost(run: &HeldRun) -> usize {
    run.buffer_bytes() + RUN_BYTES
}

impl Topic {
    fn overhead(&self) -> usize {
        TOPIC_BYTES + self.text.as_ref().map_or(0, |text| text.len())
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
        run: HeldRun,
        now: Instant,
        pool: &mut Pool,
    ) {
        self.last = now.as_nanos().max(self.last + 1);
        self.held.insert(self.last, Sent { topic, packets: run.range(), load: run.head().load() });
        let kept = self.topics.entry(topic).or_insert_with(|| {
            let kept = Topic { text: text.cloned(), ..Topic::default() };
            self.bytes += kept.overhead();
            kept
        });
        (kept.bytes, self.bytes) = (kept.bytes + cost(&run), self.bytes + cost(&run));
        // Many topics are used once.
        kept.runs.reserve_exact(kept.runs.is_empty().into());
        kept.runs.push_back((self.last, run));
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

    /// Drops all that is older than `age`.
    pub(super) fn expire(&mut self, age: Duration, now: Instant, pool: &mut Pool) {
        let is_old = |index: &Index| now.since(Instant::from_nanos(*index)) > age;
        while let Some((_, sent)) = self.held.first_key_value().filter(|(index, _)| is_old(index)) {
            self.evict(sent.topic, pool);
        }
        while self.evicted.first_key_value().is_some_and(|(index, _)| is_old(index)) {
            self.forget_oldest();
        }
    }

    /// Drops a topic's oldest run.
    fn evict(&mut self, topic: TopicId, pool: &mut Pool) {
        let Some(kept) = self.topics.get_mut(&topic) else { return };
        let Some((index, run)) = kept.runs.pop_front() else { return };
        (kept.bytes, self.bytes) = (kept.bytes - cost(&run), self.bytes - cost(&run));
        run.recycle(pool);
        shrink(&mut kept.runs);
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
        let Some((_, Sent { topic, .. })) = self.evicted.pop_first() else { return };
        let Some(kept) = self.topics.get_mut(&topic) else { return };
        kept.evicted = None;
        if kept.runs.is_empty() {
            self.bytes -= kept.overhead();
            self.topics.remove(&topic);
        }
    }

    /// The first run at `index` or later, held or evicted.
    pub(super) fn first_from(&self, index: Index) -> Option<(Index, &Sent)> {
        let firsts = [&self.held, &self.evicted].map(|runs| runs.range(index..).next());
        firsts.into_iter().flatten().map(|(index, sent)| (*index, sent)).min_by_key(|it| it.0)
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
