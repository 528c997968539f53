//! One round of a queue's disk operations. It is planned and completed under the lock, and runs on
//! another thread in between.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use spinglass_core::Instant;

use super::{Queue, Source};
use crate::rpc::client::Client;
use crate::rpc::directory::Entry;
use crate::rpc::jobs::files::{FailedFile, Folder, Page, Segment};
use crate::rpc::jobs::log::Read;
use crate::rpc::jobs::record::Record;

/// The least number of jobs by which the barrier leads the cursor of a backlog.
const LEAD_MIN: u64 = 1024;
/// The barrier leads by the jobs of this many rounds, so that workers do not wait for its sync.
const LEAD_ROUNDS: u64 = 4;
/// The jobs that end within this time before a crash are offered again.
const CHECKPOINT_EVERY: Duration = Duration::from_millis(100);
/// Unwritten jobs of this size are written at once. A node without a folder writes no others.
const WRITE_BYTES: usize = 4 << 20;
/// Each takes two syncs, during which publishers wait for theirs.
const FAILED_FILES_MAX: usize = 32;
/// A queue without jobs keeps its last segment for this time.
const IDLE_MAX: Duration = Duration::from_secs(10);

/// How soon a round is needed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::rpc) enum Urgency {
    #[default]
    Never,
    /// Many jobs end before then, and are never written.
    Soon,
    Now,
}

/// The circumstances of a round.
#[derive(Debug, Clone, Copy)]
pub(in crate::rpc::jobs) struct Terms<'a> {
    pub(in crate::rpc::jobs) folder: &'a Folder,
    pub(in crate::rpc::jobs) client: &'a Client,
    pub(in crate::rpc::jobs) segment_bytes: u64,
    /// Whether this process offers no further job.
    pub(in crate::rpc::jobs) is_closed: bool,
    /// Whether a file of 0.1.4 is still there, so that checkpoints must keep its checksum.
    pub(in crate::rpc::jobs) is_importing: bool,
    pub(in crate::rpc::jobs) now: Instant,
}

/// The facts of earlier rounds on which the next depends.
#[derive(Debug, Default)]
pub(super) struct Last {
    checkpoint_at: Option<Instant>,
    cursor: u64,
    pub(super) needs_new_segment: bool,
}

#[derive(Debug)]
struct Write {
    first: u64,
    segment: Segment,
    records: Vec<Record>,
    /// The number after the last job.
    until: u64,
    /// The barrier that is on disk afterwards.
    barrier: Option<u64>,
}

#[derive(Debug, Default)]
pub(in crate::rpc::jobs) struct Round {
    failures: Vec<(Option<PathBuf>, Record)>,
    write: Option<Write>,
    removals: Vec<(u64, Segment)>,
    read: Option<Read>,
    done: Done,
}

/// The operations that have succeeded.
#[derive(Debug, Default)]
struct Done {
    failures: Vec<FailedFile>,
    segment_bytes: Option<u64>,
    removals: usize,
    page: Option<Page>,
}

impl Round {
    /// Blocks, and stops at the first error.
    pub(in crate::rpc::jobs) fn run(&mut self) -> io::Result<()> {
        // Reading comes first, since it lets jobs go on while the disk is full.
        if let Some(read) = &self.read {
            self.done.page = Some(read.segment.read_page(read.offset)?);
        }
        for (path, record) in &self.failures {
            self.done.failures.push(FailedFile::write(path.clone(), record)?);
        }
        if let Some(write) = &self.write {
            self.done.segment_bytes = Some(write.segment.append(&write.records)?);
        }
        for (_, segment) in &self.removals {
            segment.remove()?;
            self.done.removals += 1;
        }
        Ok(())
    }

    pub(in crate::rpc::jobs) const fn is_empty(&self) -> bool {
        self.failures.is_empty()
            && self.write.is_none()
            && self.removals.is_empty()
            && self.read.is_none()
    }
}

impl Queue {
    fn awaits_barrier(&self) -> bool {
        let is_near = |barrier| barrier < self.cursor + LEAD_MIN / 2;
        self.is_staffed && self.unread() > 0 && self.barrier.is_some_and(is_near)
    }

    fn is_idle(&self, now: Instant) -> bool {
        let is_old = self.last_round.checkpoint_at.is_none_or(|at| now >= at + IDLE_MAX);
        !self.has_jobs() && self.log.newest().is_some() && is_old
    }

    pub(in crate::rpc::jobs) fn urgency(&mut self, now: Instant) -> Urgency {
        let must_read = matches!(self.seek(), Err(Some(_)));
        let is_large = self.log.tail_bytes() >= WRITE_BYTES;
        let has_writes = self.is_dirty || !self.log.tail().is_empty();
        if must_read || is_large || self.awaits_barrier() || !self.failing.is_empty() {
            Urgency::Now
        } else if self.is_idle(now) || has_writes && (self.is_durable || self.log.bytes() > 0) {
            Urgency::Soon
        } else {
            Urgency::Never
        }
    }

    fn next_barrier(&self, is_closed: bool) -> Option<u64> {
        let pace = self.cursor - self.last_round.cursor.min(self.cursor);
        let lead = match self.last_round.checkpoint_at {
            Some(_) => LEAD_MIN.max(pace * LEAD_ROUNDS),
            None => LEAD_MIN,
        };
        match (is_closed, self.is_staffed) {
            (true, _) => Some(0),
            (false, false) => Some(self.position()),
            (false, true) => Some(self.cursor + lead).filter(|it| *it < self.log.next()),
        }
    }

    pub(in crate::rpc::jobs) fn plan(&mut self, entry: Entry, terms: Terms<'_>) -> Round {
        let mut round = Round::default();
        if !terms.is_closed {
            round.read = self.seek().err().flatten();
        }
        for failing in self.failing.iter().take(FAILED_FILES_MAX) {
            let record = Record::Failed(failing.job.clone(), failing.failure.clone());
            round.failures.push((terms.folder.failed_path(entry, failing.job.id), record));
        }
        let is_idle = self.is_idle(terms.now) && !terms.is_importing;
        let newest = self.log.newest().map(|(first, segment)| (first, segment.clone()));
        let open = newest.filter(|(_, segment)| {
            segment.bytes < terms.segment_bytes && !self.last_round.needs_new_segment
        });
        let (first, segment) = open.unwrap_or_else(|| {
            let first = self.log.tail_start();
            (first, terms.folder.new_segment(entry, first))
        });
        let newest = self.log.newest().map(|(first, _)| first);
        for (sequences, old) in self.log.spans() {
            let is_kept = !is_idle && [Some(first), newest].contains(&Some(sequences.start));
            if !is_kept && !self.needs(sequences.clone()) {
                round.removals.push((sequences.start, old.clone()));
            }
        }
        if is_idle {
            self.log.trim_tail(self.log.next());
            self.is_dirty = false;
        } else {
            round.write = self.plan_write(first, segment, !round.removals.is_empty(), terms);
        }
        round
    }

    fn plan_write(
        &mut self,
        first: u64,
        segment: Segment,
        has_removals: bool,
        terms: Terms<'_>,
    ) -> Option<Write> {
        let until = self.log.next();
        if !self.is_durable {
            self.is_dirty = false;
            if self.log.tail_bytes() < WRITE_BYTES {
                return None;
            }
            self.last_round.checkpoint_at = Some(terms.now);
            let records = self.log.tail().iter().cloned().map(Record::Job).collect();
            return Some(Write { first, segment, records, until, barrier: None });
        }
        let needed = self.log.tail().iter().filter(|it| self.needs(it.sequence..it.sequence + 1));
        let mut records: Vec<_> = needed.cloned().map(Record::Job).collect();
        if records.is_empty() {
            self.log.trim_tail(until);
            if self.log.newest().is_none() {
                // All have ended before they were written.
                (self.is_dirty, self.barrier) = (false, None);
                return None;
            }
        }
        let is_due =
            self.last_round.checkpoint_at.is_none_or(|it| terms.now >= it + CHECKPOINT_EVERY);
        let has_changes = self.is_dirty || !records.is_empty();
        let must_checkpoint = terms.is_closed || has_removals || self.awaits_barrier();
        let mut barrier = self.barrier;
        if must_checkpoint || has_changes && (is_due || segment.bytes == 0) {
            barrier = self.next_barrier(terms.is_closed);
            // A lower barrier holds from now on, and a higher one once it is synced.
            self.barrier = self.barrier.into_iter().chain(barrier).min();
            records.push(Record::Checkpoint(self.checkpoint(terms.client, barrier)));
            (self.last_round.checkpoint_at, self.last_round.cursor) =
                (Some(terms.now), self.cursor);
            self.is_dirty = false;
        }
        (!records.is_empty()).then_some(Write { first, segment, records, until, barrier })
    }

    /// Applies a round's results. Returns whether it has met damage.
    pub(in crate::rpc::jobs) fn complete(&mut self, round: Round) -> bool {
        let Round { write, removals, read, done, .. } = round;
        for file in done.failures {
            let Some(failing) = self.failing.pop_front() else { break };
            self.unlist(failing.job.id);
            self.failed_bytes += file.bytes();
            self.failed.insert(failing.job.id, file);
            self.is_dirty = true;
            if let Source::Journal(ended) = failing.source {
                // The journal's next reader offers it again.
                let _ = ended.send(failing.job.sequence);
            }
        }
        let is_damaged = done.page.as_ref().is_some_and(|page| page.is_damaged);
        if let Some((read, page)) = read.zip(done.page) {
            self.log.on_page(&read, page);
        }
        match (write, done.segment_bytes) {
            (Some(Write { first, mut segment, until, barrier, .. }), Some(bytes)) => {
                let is_new = std::mem::replace(&mut segment.bytes, bytes) == 0;
                self.log.on_written(first, segment, is_new);
                self.log.trim_tail(until);
                (self.barrier, self.last_round.needs_new_segment) = (barrier, false);
                // The segment before a new one may have no jobs left.
                self.is_dirty |= is_new && self.log.spans().count() > 1;
            }
            (Some(_), None) => self.is_dirty = true,
            (None, _) => (),
        }
        for (first, _) in removals.into_iter().take(done.removals) {
            self.log.on_removed(first);
        }
        is_damaged
    }
}
