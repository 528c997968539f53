//! The jobs of one queue in the order of publishing: the newest in memory, the others in segments.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use super::files::{Page, Segment};
use super::record::{FIRST_LINE, StoredJob};

#[derive(Debug, Default)]
pub(super) struct Log {
    /// By their first sequence numbers.
    segments: BTreeMap<u64, Segment>,
    next: u64,
    /// The jobs that are not written, with consecutive numbers up to `next`.
    tail: VecDeque<StoredJob>,
    tail_bytes: usize,
    /// The jobs that were last read from a segment.
    page: VecDeque<StoredJob>,
    /// The segment and the offset after that page.
    page_end: Option<(u64, u64)>,
}

/// The answer to a search for the job with some number.
#[derive(Debug)]
pub(super) enum Lookup<'a> {
    Found(&'a StoredJob),
    /// The log has no job from that number up to this one. Jobs that end early are never written.
    Skip(u64),
    Read(Read),
}

#[derive(Debug, Clone)]
pub(super) struct Read {
    first: u64,
    pub(super) segment: Segment,
    pub(super) offset: u64,
}

impl Log {
    pub(super) fn new(segments: BTreeMap<u64, Segment>, next: u64) -> Self {
        Self { segments, next, ..Self::default() }
    }

    pub(super) const fn next(&self) -> u64 {
        self.next
    }

    pub(super) fn push(&mut self, job: StoredJob) {
        self.tail_bytes += job.memory();
        self.tail.push_back(StoredJob { sequence: self.next, ..job });
        self.next += 1;
    }

    pub(super) const fn tail(&self) -> &VecDeque<StoredJob> {
        &self.tail
    }

    pub(super) const fn tail_bytes(&self) -> usize {
        self.tail_bytes
    }

    pub(super) fn tail_start(&self) -> u64 {
        self.next - self.tail.len() as u64
    }

    /// Drops the jobs before `sequence` from memory, since they are written or not needed.
    pub(super) fn trim_tail(&mut self, sequence: u64) {
        while let Some(job) = self.tail.pop_front_if(|job| job.sequence < sequence) {
            self.tail_bytes -= job.memory();
        }
        if self.tail.is_empty() {
            self.tail.shrink_to(64);
        }
    }

    /// Finds a job before `next`. The numbers of successive calls must not fall.
    pub(super) fn find(&mut self, sequence: u64) -> Lookup<'_> {
        while self.page.pop_front_if(|job| job.sequence < sequence).is_some() {}
        if let Some(at) = sequence.checked_sub(self.tail_start()) {
            return Lookup::Found(&self.tail[at as usize]);
        }
        match self.page.front() {
            Some(job) if job.sequence == sequence => return Lookup::Found(job),
            Some(job) => return Lookup::Skip(job.sequence.min(self.tail_start())),
            None => (),
        }
        if let Some((&first, segment)) = self.segments.range(..=sequence).next_back() {
            let offset = match self.page_end {
                Some((read, offset)) if read == first => offset,
                _ => FIRST_LINE.len() as u64,
            };
            if offset < segment.bytes {
                return Lookup::Read(Read { first, segment: segment.clone(), offset });
            }
        }
        let later = self.segments.range(sequence + 1..).next().map(|(first, _)| *first);
        Lookup::Skip(later.unwrap_or(u64::MAX).min(self.tail_start()))
    }

    pub(super) fn on_page(&mut self, read: &Read, page: Page) {
        (self.page, self.page_end) = (page.jobs.into(), Some((read.first, page.end)));
    }

    pub(super) fn bytes(&self) -> u64 {
        self.segments.values().map(|segment| segment.bytes).sum()
    }

    pub(super) fn newest(&self) -> Option<(u64, &Segment)> {
        self.segments.last_key_value().map(|(first, segment)| (*first, segment))
    }

    /// Each segment with the numbers that it may have.
    pub(super) fn spans(&self) -> impl Iterator<Item = (Range<u64>, &Segment)> {
        let ends = self.segments.keys().skip(1).copied().chain([self.tail_start()]);
        self.segments.iter().zip(ends).map(|((first, segment), end)| (*first..end, segment))
    }

    pub(super) fn on_written(&mut self, first: u64, segment: Segment, is_new: bool) {
        self.segments.insert(first, segment);
        if is_new {
            self.page_end.take_if(|(read, _)| *read == first);
        }
    }

    pub(super) fn on_removed(&mut self, first: u64) {
        self.segments.remove(&first);
        self.page_end.take_if(|(read, _)| *read == first);
    }
}
