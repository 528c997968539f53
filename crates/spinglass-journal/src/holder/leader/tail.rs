//! A leader's state: the end of its log, and how far each holder has confirmed it. It does no I/O.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use spinglass_node::env::{self, Instant};

use super::retention::{self, Readers};
use crate::descriptor::Descriptor;
use crate::entry::{Entry, Id, Offset};
use crate::error::{Malformed, put};
use crate::limits::{majority, millis};
use crate::log::frame::{Frame, Kind};
use crate::log::{Lsn, Segment, Shape, segment_at};
use crate::state::{Change, State};
use crate::status::HolderState;

/// The level's messages wait while this much is not committed, or not on the leader's own disk.
const UNCONFIRMED_BYTES_MAX: u64 = 16 << 20;
/// Confirmed frames stay in memory up to this size, for followers and readers that nearly keep up.
const CACHED_BYTES_MAX: u64 = 4 << 20;
/// A segment ends after this many ids, since the next checkpoint repeats them.
const NEW_IDS_MAX: usize = 1 << 16;
/// Longer than the time between two comparisons with the store.
const SEALED_FOR: Duration = Duration::from_secs(60);

/// A frame in memory.
#[derive(Debug)]
struct Recent {
    lsn: Lsn,
    bytes: Bytes,
    /// The first offset after it.
    next_offset: Offset,
}

impl Recent {
    const fn end(&self) -> Lsn {
        self.lsn + self.bytes.len() as u64
    }
}

/// A holder, as its leader sees it.
#[derive(Debug, Clone, Copy)]
struct Progress {
    /// It has synced the leader's log up to here.
    matched: Lsn,
    /// Whether it has had the whole log, and so may vote.
    has_caught_up: bool,
    has_room: bool,
    failing_since: Option<Instant>,
}

impl Default for Progress {
    fn default() -> Self {
        Self { matched: 0, has_caught_up: false, has_room: true, failing_since: None }
    }
}

#[derive(Debug)]
pub(super) struct Tail {
    own: Id,
    descriptor: Descriptor,
    /// The holders that the store may name at any moment. A commit needs a majority of these too.
    proposed: Option<Vec<Id>>,
    /// Of all holders, and of a member that is about to become one.
    progress: BTreeMap<Id, Progress>,
    state: State,
    segments: Vec<Segment>,
    end: Lsn,
    recent: VecDeque<Recent>,
    checkpoint_end: Lsn,
    /// Where this epoch begins. Earlier frames are committed only together with later ones.
    epoch_start: Lsn,
    commit: Lsn,
    committed_offset: Offset,
    readers: Readers,
    sealed: Option<Instant>,
    /// The reader for which the log exceeds its size.
    blocking_reader: Option<String>,
}

impl Tail {
    pub(super) fn new(own: Id, descriptor: Descriptor, segments: Vec<Segment>, end: Lsn) -> Self {
        let progress = descriptor.holders.iter().map(|id| (*id, Progress::default())).collect();
        Self {
            own,
            descriptor,
            proposed: None,
            progress,
            state: State::default(),
            segments,
            end,
            recent: VecDeque::new(),
            checkpoint_end: end,
            epoch_start: end,
            commit: 0,
            committed_offset: 0,
            readers: Readers::new(),
            sealed: None,
            blocking_reader: None,
        }
    }

    /// Begins this leader's epoch, with the state at the end of the log.
    pub(super) fn begin(&mut self, state: State, now_ms: u64) {
        self.state = state;
        if self.segments.is_empty() {
            self.state.skip_to(self.descriptor.floor);
        }
        self.begin_segment(now_ms);
        let (from, until) = (self.state.next_offset(), self.descriptor.floor);
        if from < until {
            let (entry, mut content) =
                (Entry::Missing { from, until, is_counted: false }, Vec::new());
            put(&entry, &mut content);
            self.state.apply(&entry, self.end);
            self.push(Kind::Batch, &content);
        }
    }

    pub(super) const fn descriptor(&self) -> &Descriptor {
        &self.descriptor
    }

    pub(super) const fn state(&self) -> &State {
        &self.state
    }

    pub(super) const fn state_mut(&mut self) -> &mut State {
        &mut self.state
    }

    pub(super) const fn readers_mut(&mut self) -> &mut Readers {
        &mut self.readers
    }

    pub(super) fn is_reading(&self, name: &str) -> bool {
        self.readers.is_reading(name)
    }

    pub(super) fn segments(&self) -> &[Segment] {
        &self.segments
    }

    pub(super) fn oldest(&self) -> Segment {
        self.segments[0]
    }

    pub(super) fn segment_at(&self, lsn: Lsn) -> Option<(Segment, Lsn)> {
        segment_at(&self.segments, self.end, lsn)
    }

    pub(super) fn shape(&self) -> Shape {
        Shape::of(&self.segments, self.end)
    }

    pub(super) const fn end(&self) -> Lsn {
        self.end
    }

    pub(super) fn bytes(&self) -> u64 {
        self.end - self.oldest().start
    }

    pub(super) const fn commit(&self) -> Lsn {
        self.commit
    }

    /// The first offset that is not committed.
    pub(super) const fn committed_offset(&self) -> Offset {
        self.committed_offset
    }

    /// The committed offsets from one on, without those that a recovery has left out.
    pub(super) fn offsets_since(&self, from: Offset) -> u64 {
        let floor = self.descriptor.floor;
        let leap_start = self.segments.iter().map(|it| it.first_offset).rfind(|it| *it < floor);
        let leap = floor.saturating_sub(leap_start.unwrap_or(0).max(from));
        self.committed_offset.saturating_sub(from).saturating_sub(leap)
    }

    /// Stops taking messages until a deletion has had time to be noticed.
    pub(super) fn seal(&mut self) {
        self.sealed = Some(Instant::now());
    }

    pub(super) fn blocking_reader(&self) -> Option<&str> {
        self.blocking_reader.as_deref()
    }

    pub(super) fn begin_segment(&mut self, now_ms: u64) {
        let (epoch, first_offset) = (self.descriptor.version.epoch, self.state.next_offset());
        let unix_ms = self.segments.last().map_or(now_ms, |last| last.unix_ms.max(now_ms));
        self.segments.push(Segment { start: self.end, epoch, first_offset, unix_ms });
        let checkpoint = self.state.checkpoint(now_ms);
        self.push(Kind::Checkpoint, &checkpoint);
        self.checkpoint_end = self.end;
    }

    /// Appends a frame that the state already includes.
    fn push(&mut self, kind: Kind, content: &[u8]) {
        let bytes = Frame { kind, commit: self.commit, content }.encode(self.end).into();
        let frame = Recent { lsn: self.end, bytes, next_offset: self.state.next_offset() };
        self.end = frame.end();
        self.recent.push_back(frame);
    }

    /// Appends a frame that the state already includes, and ends a segment that is full.
    pub(super) fn append_applied(&mut self, kind: Kind, content: &[u8], now_ms: u64) {
        self.push(kind, content);
        let start = self.segments[self.segments.len() - 1].start;
        let most = retention::segment_bytes(self.state.limits(), self.checkpoint_end - start);
        if self.end - start >= most || self.state.new_id_count() >= NEW_IDS_MAX {
            self.begin_segment(now_ms);
            self.evict(now_ms);
        }
    }

    /// Applies and appends a frame.
    pub(super) fn append(
        &mut self,
        kind: Kind,
        content: &[u8],
        now_ms: u64,
    ) -> Result<(), Malformed> {
        self.state.replay(&Frame { kind, commit: self.commit, content }, self.end)?;
        self.append_applied(kind, content, now_ms);
        Ok(())
    }

    pub(super) fn change(&mut self, change: &Change, now_ms: u64) -> Result<(), Malformed> {
        let mut content = Vec::new();
        put(change, &mut content);
        self.append(Kind::Change, &content, now_ms)
    }

    /// The frames from `lsn` on, up to `until` and about `limit` bytes, if they are in memory.
    pub(super) fn recent(&self, lsn: Lsn, until: Lsn, limit: usize) -> Option<Vec<Bytes>> {
        let first = self.recent.binary_search_by_key(&lsn, |frame| frame.lsn).ok()?;
        let is_wanted =
            |it: &&Recent| it.lsn == lsn || it.end() <= until.min(lsn.saturating_add(limit as u64));
        Some(self.recent.range(first..).take_while(is_wanted).map(|it| it.bytes.clone()).collect())
    }

    /// The end of the part that is only on disk.
    pub(super) fn recent_start(&self) -> Lsn {
        self.recent.front().map_or(self.end, |frame| frame.lsn)
    }

    fn progress_of(&self, holder: Id) -> Progress {
        self.progress.get(&holder).copied().unwrap_or_default()
    }

    /// Whether a majority of the holders meets a condition, also of those that are proposed.
    fn has_majority(&self, meets: impl Fn(Progress) -> bool) -> bool {
        let mut sets = [&self.descriptor.holders].into_iter().chain(&self.proposed);
        sets.all(|set| {
            set.iter().filter(|it| meets(self.progress_of(**it))).count() >= majority(set.len())
        })
    }

    pub(super) fn has_quorum(&self) -> bool {
        self.has_majority(|holder| holder.failing_since.is_none())
    }

    /// Whether this leader knows the commit, and has no sign that another has replaced it.
    pub(super) fn is_serving(&self) -> bool {
        self.commit > self.epoch_start && self.has_quorum()
    }

    fn quorum_has_room(&self) -> bool {
        self.has_majority(|holder| holder.has_room && holder.failing_since.is_none())
    }

    /// Whether the level's next messages may be appended.
    pub(super) fn admits(&self) -> bool {
        let own = self.progress_of(self.own);
        let confirmed = self.commit.min(own.matched).max(self.epoch_start);
        self.end - confirmed < UNCONFIRMED_BYTES_MAX
            && !env::is_within(self.sealed, SEALED_FOR)
            && self.blocking_reader.is_none()
            && own.has_room
            && self.quorum_has_room()
    }

    /// Whether a holder that is short of space can be left out, since the others suffice.
    pub(super) fn spares(&self, holder: Id) -> bool {
        holder != self.own && !self.progress_of(holder).has_room && self.quorum_has_room()
    }

    pub(super) fn should_hand_over(&self) -> bool {
        !self.progress_of(self.own).has_room && self.quorum_has_room()
    }

    /// Notes that a holder has synced the log up to `matched`.
    pub(super) fn on_synced(
        &mut self,
        holder: Id,
        matched: Lsn,
        is_complete: bool,
        has_room: bool,
    ) {
        let Some(progress) = self.progress.get_mut(&holder) else { return };
        let has_caught_up = progress.has_caught_up || is_complete;
        *progress = Progress { matched, has_caught_up, has_room, failing_since: None };
        self.advance_commit();
    }

    pub(super) fn on_failure(&mut self, holder: Id) {
        if let Some(progress) = self.progress.get_mut(&holder) {
            progress.failing_since.get_or_insert_with(Instant::now);
            // It may come back without its disk.
            (progress.matched, progress.has_caught_up) = (0, false);
        }
    }

    fn advance_commit(&mut self) {
        let matches = self.progress.values().map(|holder| holder.matched);
        let synced = matches.filter(|lsn| self.has_majority(|holder| holder.matched >= *lsn)).max();
        if let Some(commit) = synced.filter(|lsn| *lsn > self.commit.max(self.epoch_start)) {
            self.commit = commit;
            let last = self.recent.partition_point(|frame| frame.end() <= commit).checked_sub(1);
            if let Some(last) = last {
                self.committed_offset = self.recent[last].next_offset;
            }
        }
        self.release(CACHED_BYTES_MAX);
    }

    /// Drops frames from memory that are committed and on this member's disk.
    fn release(&mut self, kept_bytes: u64) {
        let safe = self.commit.min(self.progress_of(self.own).matched);
        let until = safe.min(self.end.saturating_sub(kept_bytes));
        while self.recent.front().is_some_and(|frame| frame.end() <= until) {
            self.recent.pop_front();
        }
    }

    /// Applies the limits. Returns whether anything has changed.
    pub(super) fn tick(&mut self, now_ms: u64) -> bool {
        let before = (self.oldest().start, self.end, self.admits());
        self.release(0);
        let last = self.segments[self.segments.len() - 1];
        let is_old = last.unix_ms + retention::segment_age_ms(self.state.limits()) < now_ms;
        // Its messages can go only once another segment has begun.
        let is_large = self.segments.len() == 1 && self.bytes() > self.state.limits().bytes;
        if (is_old || is_large) && last.first_offset < self.state.next_offset() {
            self.begin_segment(now_ms);
        }
        self.evict(now_ms);
        before != (self.oldest().start, self.end, self.admits())
    }

    fn evict(&mut self, now_ms: u64) {
        let (limits, own) = (self.state.limits(), self.progress_of(self.own).matched);
        self.blocking_reader = None;
        // A holder keeps the last committed checkpoint, from which it can lead.
        while let Some(second) = self.segments.get(1).filter(|it| it.start < self.commit.min(own)) {
            let is_large = self.bytes() > limits.bytes;
            if !is_large && second.unix_ms.saturating_add(millis(limits.age)) >= now_ms {
                return;
            }
            if let Some(reader) = self.readers.needing(self.state.cursors(), second.first_offset) {
                self.blocking_reader = is_large.then(|| reader.into());
                return;
            }
            self.segments.remove(0);
        }
    }

    /// Evicts what a reader's progress has freed. Returns whether publishers were waiting for one.
    pub(super) fn on_reader_progress(&mut self, now_ms: u64) -> bool {
        let was_blocked = self.blocking_reader.is_some();
        if was_blocked {
            self.evict(now_ms);
        }
        was_blocked
    }

    pub(super) fn is_failing(&self, holder: Id) -> bool {
        self.progress_of(holder).failing_since.is_some()
    }

    /// A holder that has been failing for some time.
    pub(super) fn failing_for(&self, time: Duration) -> Option<Id> {
        let has_failed =
            |id: &Id| self.progress_of(*id).failing_since.is_some_and(|it| it.elapsed() >= time);
        self.descriptor.holders.iter().copied().find(has_failed)
    }

    /// Each holder with its state, and the bytes that it lacks.
    pub(super) fn holders(&self) -> impl Iterator<Item = (Id, HolderState, u64)> {
        self.progress.iter().map(|(id, progress)| {
            let state = if *id == self.own {
                HolderState::Leader
            } else if !self.descriptor.holders.contains(id) {
                HolderState::Joining
            } else if progress.failing_since.is_some() || !progress.has_room {
                HolderState::Failing
            } else if !progress.has_caught_up {
                HolderState::Copying
            } else {
                HolderState::Follower
            };
            (*id, state, self.end - progress.matched.max(self.oldest().start))
        })
    }

    pub(super) fn add_learner(&mut self, member: Id) {
        self.progress.insert(member, Progress::default());
    }

    pub(super) fn remove_learner(&mut self, member: Id) {
        self.progress.remove(&member);
    }

    /// Whether a member can vote, or else is failing; `None` while it copies the log.
    pub(super) fn learner_outcome(&self, member: Id, patience: Duration) -> Option<bool> {
        let progress = self.progress_of(member);
        if !progress.has_room || progress.failing_since.is_some_and(|it| it.elapsed() >= patience) {
            return Some(false);
        }
        progress.has_caught_up.then_some(true)
    }

    /// From now on, commits also need a majority of these holders.
    pub(super) fn propose(&mut self, holders: Option<Vec<Id>>) {
        self.proposed = holders;
        self.advance_commit();
    }

    /// Whether a majority of the proposed holders has all that this leader or any before it has
    /// committed.
    pub(super) fn is_proposal_safe(&self) -> bool {
        self.commit > self.epoch_start && self.has_majority(|holder| holder.matched >= self.commit)
    }

    /// Adopts the proposed holders, which the store now names.
    pub(super) fn install(&mut self, descriptor: Descriptor) {
        self.progress.retain(|id, _| descriptor.holders.contains(id));
        self.descriptor = descriptor;
        self.propose(None);
    }
}
