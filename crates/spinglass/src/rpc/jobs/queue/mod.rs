//! The jobs that one member has published for one queue group, and their failed list.
//!
//! A job is *unread* in the log, *active* as a call, or *failing* until it is on the failed list.
//! After a restart, the jobs that were active or failing are *resumed*: unread, but before the
//! cursor.
//!
//! Invariant: no job at or beyond the barrier of the last checkpoint on disk has been offered to a
//! worker since that checkpoint. So after a crash, only the others need the mark `again`.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use tokio::sync::mpsc;

use super::files::{FailedFile, Found};
use super::log::{Log, Lookup, Read};
use super::record::{Checkpoint, Failure, StoredJob};
use crate::rpc::client::{CallId, Client, Progress};

mod round;

pub(in crate::rpc) use self::round::Urgency;
pub(super) use self::round::{Round, Terms};

/// The most active jobs of a queue.
pub(super) const ACTIVE_MAX: usize = 16_384;
pub(super) const ACTIVE_BYTES_MAX: usize = 64 << 20;
/// A failed list of this length takes no further jobs but the active ones.
pub(in crate::rpc) const FAILED_MAX: usize = 10_000;
const FAILED_IN_MEMORY_BYTES_MAX: u64 = 64 << 20;
const FAILING_MAX: usize = 1024;
/// Publishers wait for the disk once this much is unwritten.
const TAIL_BYTES_MAX: usize = 16 << 20;

#[derive(Debug, Default)]
pub(super) struct Queue {
    is_durable: bool,
    log: Log,
    cursor: u64,
    resumed: BTreeMap<u64, Progress>,
    active: BTreeMap<u64, Active>,
    active_bytes: usize,
    failing: VecDeque<Failing>,
    failed: BTreeMap<u64, FailedFile>,
    failed_bytes: u64,
    /// The size of the unread jobs that this process has published.
    unread_bytes: usize,
    /// At most the barrier on disk; `None` if there is none.
    barrier: Option<u64>,
    marked_until: u64,
    import: Option<u32>,
    /// Whether the last unread job had a worker.
    pub(super) is_staffed: bool,
    /// Whether jobs were read or have ended since the last checkpoint.
    is_dirty: bool,
    /// Whether jobs have become unread again. The log is not read backwards, so it is not read at
    /// all from then on.
    is_suspended: bool,
    last_round: round::Last,
}

#[derive(Debug)]
pub(super) struct Active {
    pub(super) call: CallId,
    pub(super) job: StoredJob,
}

#[derive(Debug)]
pub(super) struct Failing {
    pub(super) job: StoredJob,
    pub(super) failure: Failure,
    pub(super) source: Source,
}

/// The log that keeps a job until it is done or on the failed list.
#[derive(Debug)]
pub(super) enum Source {
    Log,
    /// A journal's reader, which gets the job's offset then.
    Journal(mpsc::UnboundedSender<u64>),
}

impl Queue {
    /// Creates a queue whose first job gets the number `first`.
    pub(super) fn new(is_durable: bool, first: u64) -> Self {
        let log = Log::new(BTreeMap::new(), first);
        Self { is_durable, log, cursor: first, is_staffed: true, ..Self::default() }
    }

    pub(super) fn recover(found: Found, checkpoint: Checkpoint) -> Self {
        let Checkpoint { next, cursor, open, barrier, marked_until, import, .. } = checkpoint;
        let cursor = cursor.min(next);
        Self {
            log: Log::new(found.segments, next),
            cursor,
            resumed: open.into_iter().filter(|(sequence, _)| *sequence < cursor).collect(),
            failed_bytes: found.failed.values().map(FailedFile::bytes).sum(),
            failed: found.failed,
            barrier: Some(0),
            marked_until: barrier.unwrap_or(next).min(next).max(marked_until),
            import,
            is_durable: true,
            ..Self::default()
        }
    }

    pub(super) fn push(&mut self, job: StoredJob) {
        self.unread_bytes += job.content.bytes().max(1);
        self.log.push(job);
    }

    /// Takes the jobs of a file of 0.1.4, unless an earlier start has. They are written at once
    /// with that fact, in a new segment, and none is offered before.
    pub(super) fn import(&mut self, checksum: u32, jobs: Vec<StoredJob>) {
        if self.import.replace(checksum) != Some(checksum) {
            self.barrier = Some(0);
            self.last_round.needs_new_segment = true;
            for job in jobs {
                self.push(job);
            }
        }
    }

    /// The number of the next unread job, or of the next one to be published.
    pub(super) fn position(&self) -> u64 {
        self.resumed.keys().next().copied().unwrap_or(self.cursor)
    }

    pub(super) const fn next(&self) -> u64 {
        self.log.next()
    }

    pub(super) fn unread(&self) -> u64 {
        self.log.next() - self.cursor + self.resumed.len() as u64
    }

    pub(super) fn unread_bytes(&self) -> usize {
        if self.unread() == 0 { 0 } else { self.unread_bytes.max(1) }
    }

    /// The next unread job, or the read that it needs.
    fn seek(&mut self) -> Result<&StoredJob, Option<Read>> {
        if self.is_suspended {
            return Err(None);
        }
        while self.unread() > 0 {
            let position = self.position();
            match self.log.find(position) {
                // A crash came between its move to or from the failed list and the checkpoint.
                Lookup::Found(job) if self.failed.contains_key(&job.id) => self.skip(position + 1),
                Lookup::Found(_) => break,
                Lookup::Skip(sequence) => self.skip(sequence),
                Lookup::Read(read) => return Err(Some(read)),
            }
        }
        let position = self.position();
        match (self.unread() > 0).then(|| self.log.find(position)) {
            Some(Lookup::Found(job)) => Ok(job),
            _ => Err(None),
        }
    }

    fn skip(&mut self, sequence: u64) {
        if !self.resumed.is_empty() {
            self.resumed = self.resumed.split_off(&sequence);
        }
        (self.cursor, self.is_dirty) = (self.cursor.max(sequence), true);
    }

    /// The next unread job, if it is in memory.
    pub(super) fn peek(&mut self) -> Option<&StoredJob> {
        self.seek().ok()
    }

    /// Whether the next unread job may go to a worker.
    pub(super) fn may_offer(&self) -> bool {
        self.barrier.is_none_or(|barrier| self.position() < barrier)
            && self.active.len() < ACTIVE_MAX
            && self.active_bytes < ACTIVE_BYTES_MAX
            && self.may_fail()
    }

    pub(super) fn may_fail(&self) -> bool {
        self.failing.len() < FAILING_MAX && !self.is_failed_list_full()
    }

    /// Reads the next job. The caller must activate it, fail it, or pass it on.
    pub(super) fn take(&mut self) -> Option<(StoredJob, Progress)> {
        let job = self.peek()?.clone();
        let mut progress = self.resumed.remove(&job.sequence).unwrap_or_default();
        progress.again |= job.again || job.sequence < self.marked_until;
        (self.cursor, self.is_dirty) = (self.cursor.max(job.sequence + 1), true);
        self.unread_bytes = self.unread_bytes.saturating_sub(job.content.bytes().max(1));
        self.trim_tail();
        Some((job, progress))
    }

    pub(super) fn activate(&mut self, call: CallId, job: StoredJob) {
        self.active_bytes += job.content.bytes();
        self.active.insert(job.sequence, Active { call, job });
    }

    pub(super) fn active(&self) -> impl Iterator<Item = &Active> {
        self.active.values()
    }

    /// Ends an active job. The caller may still fail it.
    pub(super) fn deactivate(&mut self, sequence: u64) -> Option<StoredJob> {
        let Active { job, .. } = self.active.remove(&sequence)?;
        (self.active_bytes, self.is_dirty) = (self.active_bytes - job.content.bytes(), true);
        Some(job)
    }

    /// Leaves an active job to the next process.
    pub(super) fn suspend(&mut self, sequence: u64, progress: Progress) {
        if self.deactivate(sequence).is_some() {
            self.resumed.insert(sequence, progress);
            self.is_suspended = true;
        }
    }

    pub(super) fn fail(&mut self, failing: Failing) {
        self.failing.push_back(failing);
    }

    fn failing_sequences(&self) -> impl Iterator<Item = u64> {
        let own = self.failing.iter().filter(|it| matches!(it.source, Source::Log));
        own.map(|it| it.job.sequence)
    }

    /// Whether the log must keep a job with one of these numbers.
    fn needs(&self, sequences: Range<u64>) -> bool {
        !sequences.is_empty()
            && (sequences.end > self.cursor
                || self.active.range(sequences.clone()).next().is_some()
                || self.resumed.range(sequences.clone()).next().is_some()
                || self.failing_sequences().any(|sequence| sequences.contains(&sequence)))
    }

    /// Without a folder, a job that was read is never read again.
    fn trim_tail(&mut self) {
        if !self.is_durable {
            self.log.trim_tail(self.cursor);
        }
    }

    pub(super) const fn failed(&self) -> &BTreeMap<u64, FailedFile> {
        &self.failed
    }

    pub(super) fn failed_count(&self) -> usize {
        self.failed.len() + self.failing.len()
    }

    pub(super) fn is_failing(&self) -> bool {
        !self.failing.is_empty()
    }

    /// Takes a job off the failed list. The caller removes its file.
    pub(super) fn unlist(&mut self, id: u64) -> Option<FailedFile> {
        self.failed.remove(&id).inspect(|file| self.failed_bytes -= file.bytes())
    }

    pub(super) fn is_failed_list_full(&self) -> bool {
        self.failed_count() >= FAILED_MAX
            || !self.is_durable && self.failed_bytes >= FAILED_IN_MEMORY_BYTES_MAX
    }

    /// Whether the disk does not keep up with the publishers.
    pub(super) const fn is_tail_full(&self) -> bool {
        self.log.tail_bytes() >= TAIL_BYTES_MAX
    }

    pub(super) fn disk_bytes(&self) -> u64 {
        self.log.bytes() + self.failed_bytes
    }

    pub(super) fn unwritten_bytes(&self) -> usize {
        self.log.tail_bytes()
    }

    /// Whether any job is unread, active or failing.
    pub(super) fn has_jobs(&self) -> bool {
        self.unread() > 0 || !self.active.is_empty() || !self.failing.is_empty()
    }

    /// Whether it has nothing in memory or on disk.
    pub(super) fn is_void(&self) -> bool {
        !self.has_jobs() && self.failed.is_empty() && self.log.newest().is_none()
    }

    /// When the oldest unfinished job was queued, as far as that is in memory.
    pub(super) fn oldest_ms(&mut self) -> Option<u64> {
        let active = self.active.values().next().map(|it| it.job.queued_ms);
        active.or_else(|| self.peek().map(|job| job.queued_ms))
    }

    fn checkpoint(&self, client: &Client, barrier: Option<u64>) -> Checkpoint {
        let mut open: Vec<_> = self.resumed.iter().map(|(sequence, it)| (*sequence, *it)).collect();
        let unknown = Progress { again: true, ..Progress::default() };
        for (sequence, active) in &self.active {
            open.push((*sequence, client.progress(active.call).unwrap_or(unknown)));
        }
        open.extend(self.failing_sequences().map(|sequence| (sequence, unknown)));
        let needed = self.log.spans().filter(|(sequences, _)| self.needs(sequences.clone()));
        Checkpoint {
            next: self.log.next(),
            cursor: self.cursor,
            open,
            barrier,
            marked_until: self.marked_until,
            segments: needed.map(|(sequences, _)| sequences.start).collect(),
            import: self.import,
        }
    }
}
