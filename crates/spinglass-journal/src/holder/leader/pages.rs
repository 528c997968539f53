//! Finds offsets in a leader's log, and cuts pages for readers from it.

use std::time::Duration;

use spinglass_core::Pattern;

use super::Leader;
use crate::entry::{Entries, Entry, Offset};
use crate::error::{JournalError, put};
use crate::limits::{PAGE_BYTES, millis};
use crate::link::{Rights, lock};
use crate::log::{Lsn, frame};
use crate::wire::Failure;

pub(super) const PAGES_AT_ONCE: usize = 4;
const HINTS_MAX: usize = 4096;

/// The entries that one reader gets.
pub(super) struct Selection(Pattern);

impl Selection {
    pub(super) fn new(filter: &str, rights: &Rights) -> Result<Self, JournalError> {
        rights.check_reader(filter)?;
        let pattern =
            Pattern::new(filter).map_err(|error| JournalError::invalid(error.to_string()))?;
        Ok(Self(pattern))
    }

    /// A gap whose topic is unknown may concern any reader.
    fn has(&self, topic: &str) -> bool {
        topic.is_empty() || Pattern::has_wildcards(topic) || self.0.matches(topic)
    }
}

#[derive(Debug)]
pub(super) struct Page {
    /// The offset after the page.
    pub(super) next: Offset,
    pub(super) entries: Vec<u8>,
    /// The page takes no entry once it has this size.
    bytes: usize,
}

/// How much of a frame a page has taken.
enum Taken {
    /// All, up to this offset if the frame has any.
    Whole(Option<Offset>),
    Part,
}

impl Page {
    fn skip_to(&mut self, until: Offset, is_counted: bool) {
        if self.next < until {
            put(&Entry::Missing { from: self.next, until, is_counted }, &mut self.entries);
            self.next = until;
        }
    }

    /// Adds the selected entries of a frame.
    fn add(&mut self, content: &[u8], selection: &Selection) -> Result<Taken, Failure> {
        let (mut is_selected, mut end) = (false, None);
        // The time and the stream of the next message, unless the page has them.
        let (mut time, mut stream): (&[u8], &[u8]) = (&[], &[]);
        for parsed in Entries::new(content) {
            if self.entries.len() >= self.bytes {
                return Ok(Taken::Part);
            }
            let parsed = parsed?;
            let offsets = parsed.entry.offsets().unwrap_or_default();
            end = end.max((!offsets.is_empty()).then_some(offsets.end));
            match parsed.entry {
                Entry::Time(_) => time = parsed.bytes,
                Entry::Stream { topic, .. } => {
                    (stream, is_selected) = (parsed.bytes, selection.has(topic));
                }
                Entry::Missing { from, until, is_counted } => {
                    self.skip_to(from, false);
                    self.skip_to(until, is_counted);
                }
                Entry::Message { offset, .. } | Entry::Gap { offset, .. }
                    if offset >= self.next =>
                {
                    self.skip_to(offset, false);
                    self.next = offsets.end;
                    if is_selected {
                        self.entries.extend_from_slice(std::mem::take(&mut time));
                        self.entries.extend_from_slice(std::mem::take(&mut stream));
                        self.entries.extend_from_slice(parsed.bytes);
                    }
                }
                Entry::Message { .. } | Entry::Gap { .. } | Entry::Repeat { .. } => (),
            }
        }
        Ok(Taken::Whole(end))
    }
}

impl Leader {
    /// The committed entries from an offset on. The page is empty only at the journal's end, or if
    /// the selection has left all out.
    pub(super) async fn page(
        &self,
        from: Offset,
        bytes: usize,
        selection: &Selection,
    ) -> Result<Page, Failure> {
        let mut page = Page { next: from, entries: Vec::new(), bytes };
        let (mut lsn, commit, end) = {
            let tail = self.tail();
            let segments = tail.segments();
            let segment =
                segments[segments.partition_point(|it| it.first_offset <= from).saturating_sub(1)];
            page.skip_to(segment.first_offset, from >= tail.descriptor().floor);
            let hint = lock(&self.hints).range(..=from).next_back().map_or(0, |(_, lsn)| *lsn);
            (segment.start.max(hint), tail.commit(), tail.committed_offset())
        };
        while page.next == from && lsn < commit {
            let part = self.read_frames(lsn, commit, bytes).await.ok_or(Failure::Unavailable)?;
            page.entries.reserve(part.len().min(bytes));
            let mut reached = None;
            for (start, frame) in frame::frames(&part, lsn)? {
                if !frame.has_entries() {
                    continue;
                }
                match page.add(frame.content, selection)? {
                    Taken::Whole(end) => reached = reached.max(end),
                    Taken::Part => {
                        self.add_hint(page.next, start);
                        return Ok(page);
                    }
                }
            }
            lsn += part.len() as u64;
            if let Some(offset) = reached {
                self.add_hint(offset, lsn);
            }
        }
        if lsn >= commit {
            // The last frames were given up.
            page.skip_to(end, false);
            self.add_hint(end, commit);
        }
        Ok(page)
    }

    fn add_hint(&self, offset: Offset, lsn: Lsn) {
        let mut hints = lock(&self.hints);
        if hints.len() >= HINTS_MAX {
            hints.clear();
        }
        hints.insert(offset, lsn);
    }

    /// The first offset that has entered the journal at most `age` ago.
    pub(super) async fn locate(&self, age: Duration) -> Result<Offset, Failure> {
        let target_ms = self.now_ms().saturating_sub(millis(age));
        let (mut lsn, commit, end) = {
            let tail = self.tail();
            let segments = tail.segments();
            let segment =
                segments[segments.partition_point(|it| it.unix_ms < target_ms).saturating_sub(1)];
            (segment.start, tail.commit(), tail.committed_offset())
        };
        while lsn < commit {
            let part =
                self.read_frames(lsn, commit, PAGE_BYTES).await.ok_or(Failure::Unavailable)?;
            for (lsn, frame) in
                frame::frames(&part, lsn)?.into_iter().filter(|(_, it)| it.has_entries())
            {
                if let Some(offset) = first_since(frame.content, target_ms)? {
                    self.add_hint(offset, lsn);
                    return Ok(offset);
                }
            }
            lsn += part.len() as u64;
        }
        Ok(end)
    }
}

fn first_since(content: &[u8], target_ms: u64) -> Result<Option<Offset>, Failure> {
    let mut time_ms = 0;
    for parsed in Entries::new(content) {
        match parsed?.entry {
            Entry::Time(unix_ms) => time_ms = unix_ms,
            Entry::Message { offset, .. } | Entry::Gap { offset, .. } if time_ms >= target_ms => {
                return Ok(Some(offset));
            }
            _ => (),
        }
    }
    Ok(None)
}
