//! The segments of a history, and which of them go when it is full. It does no I/O.
//!
//! Invariant: a segment is evicted only if it is on the lossy lane, or is older than [`YOUNG`] and
//! no reader that makes progress needs it. Otherwise publishers wait.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use spinglass_core::internal::{GAPS_KEPT, SentRuns};
use spinglass_core::multicast::Run;
use spinglass_core::{Incarnation, MemberId, TopicId};

use super::busy::BusyTopics;
use super::direct;
use super::evicted::{Cause, Evicted};
use super::file::SegmentFile;
use super::folder::{Folder, Found};
use super::leases::Leases;
use super::record::{Index, Source, Span};
use super::segment::{Lane, Segment};
use super::{Limits, nanos};

/// Subscribers have this long to notice that they lack a message, and to take a lease on it.
const YOUNG: Duration = Duration::from_secs(5);
/// A segment takes this part of the history's size, within bounds, or of its age.
const SEGMENTS: u64 = 64;
const SEGMENT_BYTES_MIN: u64 = 4 << 10;
const SEGMENT_BYTES_MAX: u64 = 64 << 20;
const AGE_PARTS: u32 = 16;
/// A topic is busy once it has filled this part of a segment.
const BUSY_PART: u64 = 16;
const LANES_MAX: usize = 17;
/// The bytes that may wait for the disk. While that fails, they are all the history can hold.
const UNWRITTEN_BYTES_MAX: u64 = 32 << 20;
/// On a small disk the history may take this much, up to half of the free space.
const SMALL_BYTES: u64 = 32 << 20;
/// This part of the limit is left to the quiet topics while the busy ones wait.
const RESERVE_PART: u64 = 9;
/// A segment is settled after this time without a record.
const QUIET: Duration = Duration::from_secs(1);

/// The reason why publishers wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Blocker {
    /// The history is full, and a subscription of this member still reads its oldest messages.
    Reader(MemberId),
    /// The history is full of messages that were published in the last seconds.
    Young,
    /// Too much waits to be written.
    Disk,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Backpressure {
    blocker: Blocker,
    /// The lanes whose topics wait; `None` for all.
    lanes: Option<Vec<Lane>>,
}

#[derive(Debug)]
pub(super) struct Log {
    limits: Limits,
    /// The size from which segments are evicted.
    capacity: u64,
    folder: Option<Folder>,
    /// By the index of their first record.
    pub(super) segments: BTreeMap<Index, Segment>,
    /// The segments that are being appended to, all for this incarnation.
    open: BTreeMap<Lane, Index>,
    incarnation: Incarnation,
    busy: BusyTopics,
    lossy: BTreeSet<TopicId>,
    last: Index,
    pub(super) evicted: Evicted,
    /// The files of evicted segments, until they are removed.
    pub(super) dropped: Vec<Arc<SegmentFile>>,
    pub(super) leases: Leases,
    is_disk_failing: bool,
    backpressure: Option<Backpressure>,
}

impl Log {
    pub(super) fn new(limits: Limits, folder: Option<Folder>, found: Found) -> Self {
        let ends = found.segments.iter().map(|segment| segment.summary().last());
        let last = ends.chain(found.evicted.last()).max().unwrap_or(0);
        let segments = found.segments.into_iter().map(|it| (it.summary().first(), it)).collect();
        Self {
            limits,
            capacity: limits.bytes() - limits.bytes() / RESERVE_PART,
            folder,
            segments,
            open: BTreeMap::new(),
            incarnation: Incarnation::default(),
            busy: BusyTopics::default(),
            lossy: BTreeSet::new(),
            last,
            evicted: found.evicted,
            dropped: Vec::new(),
            leases: Leases::default(),
            is_disk_failing: false,
            backpressure: None,
        }
    }

    /// The index of the last record, or 0.
    pub(super) const fn last(&self) -> Index {
        self.last
    }

    pub(super) fn bytes(&self) -> u64 {
        self.segments.values().map(Segment::length).sum()
    }

    pub(super) fn unwritten_bytes(&self) -> u64 {
        self.segments.values().map(Segment::unwritten).sum()
    }

    /// The most that the history may take now.
    pub(super) const fn bytes_max(&self) -> u64 {
        self.capacity + self.capacity / (RESERVE_PART - 1)
    }

    /// Follows the free space of the disk. When others fill that, the history only stops growing.
    pub(super) fn set_free_bytes(&mut self, free: u64) {
        let used = self.bytes() - self.unwritten_bytes();
        let space = free.saturating_add(used);
        let allowed = (space / self.limits.disk_part()).max(SMALL_BYTES.min(space / 2));
        let limit = allowed.min(self.limits.bytes());
        self.capacity = (limit - limit / RESERVE_PART).max(used.min(self.capacity));
    }

    pub(super) const fn set_disk_failing(&mut self, is_failing: bool) {
        self.is_disk_failing = is_failing;
    }

    pub(super) fn set_lossy(&mut self, topic: TopicId, is_lossy: bool) {
        match is_lossy {
            true => self.lossy.insert(topic.plain()),
            false => self.lossy.remove(&topic.plain()),
        };
    }

    pub(super) fn is_lossy(&self, topic: TopicId) -> bool {
        self.lossy.contains(&topic.plain())
    }

    fn lane_of(&self, topic: TopicId) -> Lane {
        let topic = topic.plain();
        if self.lossy.contains(&topic) {
            Lane::Lossy
        } else if topic == direct::LANE_TOPIC
            || self.open.contains_key(&Lane::Busy(topic))
            || self.open.len() < LANES_MAX
                && self.busy.bytes(topic) >= self.segment_bytes() / BUSY_PART
        {
            Lane::Busy(topic)
        } else {
            Lane::Quiet
        }
    }

    fn segment_bytes(&self) -> u64 {
        // Only whole segments can be evicted from memory.
        let bytes = if self.is_disk_failing { UNWRITTEN_BYTES_MAX } else { self.capacity };
        (bytes.min(self.capacity) / SEGMENTS).clamp(SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX)
    }

    /// Adds a burst. Returns whether it must be synced before anybody is promised that it is safe
    /// from a crash: a power failure would otherwise leave no trace of it.
    pub(super) fn append(&mut self, sent: SentRuns, now: Index) -> bool {
        let source = Source { incarnation: sent.stream.incarnation, topic: sent.stream.topic };
        if std::mem::replace(&mut self.incarnation, source.incarnation) != source.incarnation {
            self.seal_all();
        }
        self.append_runs(source.topic, source, &sent.text.unwrap_or_default(), sent.runs, now)
    }

    /// Adds records of one stream to the lane of `lane_topic`. Returns the same as `append`.
    pub(super) fn append_runs(
        &mut self,
        lane_topic: TopicId,
        source: Source,
        name: &Arc<str>,
        runs: Vec<Run>,
        now: Index,
    ) -> bool {
        let lane = self.lane_of(lane_topic);
        let is_skipped = lane == Lane::Lossy && self.unwritten_bytes() > UNWRITTEN_BYTES_MAX;
        let mut needs_sync = false;
        for run in runs {
            self.last = now.max(self.last + 1);
            let index = self.last;
            if is_skipped {
                self.evicted.add(source, Cause::SKIPPED, &Span::of(index, Arc::clone(name), &run));
                continue;
            }
            if lane == Lane::Quiet {
                self.busy.add(source.topic.plain(), run.content.len() as u64);
            }
            needs_sync |= self.segment_for(lane, index).append(index, source, name, run);
        }
        needs_sync
    }

    fn segment_for(&mut self, lane: Lane, index: Index) -> &mut Segment {
        let open = self.open.get(&lane).and_then(|first| self.segments.get(first));
        if open.is_some_and(|segment| segment.length() >= self.segment_bytes()) {
            self.seal(lane);
        }
        let first = *self.open.entry(lane).or_insert(index);
        self.segments.entry(first).or_insert_with(|| match &self.folder {
            Some(folder) => folder.new_segment(first, lane),
            None => Segment::new(lane, SegmentFile::Unlinked(OnceLock::new()), &[]),
        })
    }

    fn seal(&mut self, lane: Lane) {
        if let Some(segment) = self.open.remove(&lane).and_then(|it| self.segments.get_mut(&it)) {
            segment.seal();
        }
        if lane == Lane::Quiet {
            self.busy = BusyTopics::default();
        }
    }

    /// Returns whether any segment is open.
    pub(super) fn settle_all(&mut self) -> bool {
        for first in self.open.values() {
            self.segments.entry(*first).and_modify(Segment::settle);
        }
        !self.open.is_empty()
    }

    pub(super) fn seal_all(&mut self) {
        while let Some(lane) = self.open.keys().next().copied() {
            self.seal(lane);
        }
    }

    /// Drops this process's records of an incarnation, as if they had never been sent.
    pub(super) fn withdraw(&mut self, incarnation: Incarnation, since: Index) {
        let is_of_it = |segment: &Segment| {
            segment.summary().streams().keys().all(|source| source.incarnation == incarnation)
        };
        let segments = self.segments.range(since..).filter(|(_, segment)| is_of_it(segment));
        for first in segments.map(|(first, _)| *first).collect::<Vec<_>>() {
            self.remove(first);
        }
    }

    fn remove(&mut self, first: Index) -> Option<Segment> {
        self.open.retain(|_, open| *open != first);
        let segment = self.segments.remove(&first)?;
        self.dropped.push(Arc::clone(segment.file()));
        Some(segment)
    }

    pub(super) fn evict(&mut self, first: Index) {
        let Some(segment) = self.remove(first) else { return };
        let summary = segment.summary();
        for (source, span) in summary.streams() {
            self.evicted.add(*source, Cause::of(segment.lane()), span);
        }
        if summary.has_other_streams() {
            self.evicted.forget(summary.last());
        }
    }

    /// Ends what time ends: leases, open segments, and old records.
    pub(super) fn expire(&mut self, now: Index) {
        self.leases.expire(now);
        let age = self.limits.age;
        for (lane, first) in self.open.clone() {
            let Some(segment) = self.segments.get_mut(&first) else { continue };
            if now.saturating_sub(first) >= nanos(age / AGE_PARTS) {
                self.seal(lane);
            } else if segment.summary().last() + nanos(QUIET) <= now {
                segment.settle();
            }
        }
        let oldest = now.saturating_sub(nanos(age));
        let is_expired = |segment: &Segment| {
            segment.summary().last() < oldest && self.leases.slowest_in(segment.summary()).is_none()
        };
        let expired = self.segments.range(..oldest).filter(|(_, segment)| is_expired(segment));
        for first in expired.map(|(first, _)| *first).collect::<Vec<_>>() {
            self.evict(first);
        }
        self.evicted.expire(oldest.saturating_sub(nanos(GAPS_KEPT)));
    }

    /// The index from which a segment's records must stay, and why.
    fn kept_from(&self, segment: &Segment, now: Index) -> Option<(Index, Blocker)> {
        if segment.lane() == Lane::Lossy {
            return None;
        }
        let young = now.saturating_sub(nanos(YOUNG));
        match self.leases.slowest_in(segment.summary()) {
            Some((cursor, member)) if cursor < young => Some((cursor, Blocker::Reader(member))),
            _ => (segment.summary().last() >= young).then_some((young, Blocker::Young)),
        }
    }

    /// Evicts what exceeds the limits and may go, and decides which topics wait.
    pub(super) fn make_room(&mut self, now: Index) {
        self.backpressure = self.free_memory(now).or_else(|| self.free_disk(now));
    }

    fn free_memory(&mut self, now: Index) -> Option<Backpressure> {
        while self.unwritten_bytes() > UNWRITTEN_BYTES_MAX {
            let may_go = |segment: &Segment| {
                self.is_disk_failing
                    && segment.written() == 0
                    && self.kept_from(segment, now).is_none()
            };
            match self.segments.iter().find(|(_, segment)| may_go(segment)) {
                Some((first, _)) => self.evict(*first),
                None => return Some(Backpressure { blocker: Blocker::Disk, lanes: None }),
            }
        }
        None
    }

    fn free_disk(&mut self, now: Index) -> Option<Backpressure> {
        'evicting: loop {
            // Records that a failing disk has not taken must not evict those that it has.
            let in_memory = if self.is_disk_failing { self.unwritten_bytes() } else { 0 };
            let mut bytes = self.bytes() - in_memory;
            if bytes <= self.capacity {
                return None;
            }
            let (lanes, mut blocker) = (self.largest_lanes(), None);
            for lane in &lanes {
                let mut segments = self.segments.iter();
                let Some((first, oldest)) = segments.find(|(_, it)| it.lane() == *lane) else {
                    continue;
                };
                let Some((from, cause)) = self.kept_from(oldest, now) else {
                    self.evict(*first);
                    continue 'evicting;
                };
                // Counting what a slow reader has passed as free admits bytes as it advances.
                bytes = bytes.saturating_sub(oldest.summary().offset_of(from));
                blocker.get_or_insert(cause);
            }
            let blocker = blocker.filter(|_| bytes > self.capacity)?;
            let lanes = (bytes <= self.bytes_max() - self.segment_bytes().min(bytes / SEGMENTS))
                .then_some(lanes);
            return Some(Backpressure { blocker, lanes });
        }
    }

    /// The lanes with at least their even share, the largest first, and then the lossy one.
    fn largest_lanes(&self) -> Vec<Lane> {
        let mut sizes = BTreeMap::<Lane, u64>::new();
        for segment in self.segments.values() {
            *sizes.entry(segment.lane()).or_default() += segment.length();
        }
        let share = self.bytes() / sizes.len().max(1) as u64;
        let mut lanes: Vec<Lane> = sizes.keys().copied().collect();
        lanes.retain(|lane| sizes[lane] >= share || *lane == Lane::Lossy);
        lanes.sort_by_key(|lane| std::cmp::Reverse(sizes[lane]));
        lanes
    }

    pub(super) fn blocker(&self) -> Option<Blocker> {
        self.backpressure.as_ref().map(|backpressure| backpressure.blocker)
    }

    /// Whether a message may be published on a topic now.
    pub(super) fn admits(&self, topic: TopicId) -> bool {
        let Some(Backpressure { lanes, .. }) = &self.backpressure else { return true };
        let lane = self.lane_of(topic);
        lane == Lane::Lossy || lanes.as_ref().is_some_and(|lanes| !lanes.contains(&lane))
    }

    /// The bytes of the segments that may have wanted records, from an index on.
    pub(super) fn bytes_from(&self, from: Index, wants: impl Fn(TopicId, &str) -> bool) -> u64 {
        let segments = self.segments.values().filter(|it| it.summary().may_have(from, &wants));
        segments.map(|segment| segment.length() - segment.summary().offset_of(from)).sum()
    }
}
