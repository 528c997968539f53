//! One holder's copy of a journal: a sequence of frames in segment files. All methods block.
//!
//! All holders have the same bytes at the same [`Lsn`], so replication copies bytes, and so does
//! the repair of a damaged frame.

pub(crate) mod files;
pub(crate) mod frame;
pub(crate) mod holes;
mod shape;
#[cfg(test)]
mod tests;

use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use spinglass_node::env::fs;

pub(crate) use self::files::{Files, Found, Segment};
pub(crate) use self::holes::Hole;
pub(crate) use self::shape::{Shape, segment_at};
use crate::descriptor::Descriptor;

/// A log sequence number: the count of a log's bytes before some place.
pub(crate) type Lsn = u64;

/// Whether a copy has everything that its holder has acknowledged, and so may vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Completeness {
    /// The journal is new, and this copy has no frame yet.
    Founded,
    Whole,
    /// The copy is being made, or has lost frames.
    Partial,
}

/// The content of a copy's file `ID.meta`.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Meta {
    /// Frames are refused from the leaders of earlier epochs than this one's.
    descriptor: Descriptor,
    completeness: Completeness,
}

/// A leader's request to continue a log.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Append {
    pub(crate) epoch: u64,
    /// Counts the leader's requests, so that a delayed one cannot undo a later one.
    pub(crate) number: u64,
    pub(crate) lsn: Lsn,
    /// The epoch of the byte before `lsn`; `None` if the copy begins anew.
    pub(crate) previous_epoch: Option<u64>,
    /// The segment to which the frames belong.
    pub(crate) segment: Segment,
    /// The leader has evicted the segments before this place.
    pub(crate) start: Lsn,
    /// Whether the frames reach the end of the leader's log.
    pub(crate) is_complete: bool,
}

#[derive(Debug)]
pub(crate) struct Log {
    files: Files,
    meta: Meta,
    segments: Vec<Segment>,
    end: Lsn,
    /// The parts of the last segment that were unreadable at the start, and are not repaired yet.
    holes: Vec<Hole>,
    /// Segments that follow an unreadable place. They stay until a leader replaces them.
    detached: Vec<Segment>,
    /// Whether the last segment's file may have bytes behind `end`.
    has_remains: bool,
    /// The epoch and the number of the last append.
    last_append: (u64, u64),
    is_removed: bool,
}

impl Log {
    /// Opens a copy; `None` if it is not known to which journal it belongs.
    pub(crate) fn open(folder: &Path, id: u64, found: Found) -> io::Result<Option<Self>> {
        let files = Files::new(folder, id);
        let Some(meta) = files::load(&files.meta())? else { return Ok(None) };
        Self::recover(files, meta, found).map(Some)
    }

    /// Begins a copy, with any segments that an earlier one has left.
    pub(crate) fn create(
        folder: &Path,
        descriptor: Descriptor,
        completeness: Completeness,
    ) -> io::Result<Self> {
        let files = Files::new(folder, descriptor.id);
        let found = files::list(folder)?.remove(&descriptor.id).unwrap_or_default();
        let meta = Meta { descriptor, completeness };
        files::save(&files.meta(), &meta)?;
        Self::recover(files, meta, found)
    }

    fn recover(files: Files, meta: Meta, mut found: Found) -> io::Result<Self> {
        let mut log = Self {
            files,
            meta,
            segments: Vec::new(),
            end: 0,
            holes: Vec::new(),
            detached: Vec::new(),
            has_remains: true,
            last_append: (0, 0),
            is_removed: false,
        };
        found.segments.sort_unstable();
        for (segment, end) in found.segments {
            if log.detached.is_empty() && (log.segments.is_empty() || segment.start == log.end) {
                log.segments.push(segment);
                log.end = end;
            } else {
                log.detached.push(segment);
            }
        }
        // A segment is synced before the next one begins, so no crash leaves a hole between them.
        let mut is_damaged = !log.detached.is_empty();
        is_damaged |= log.find_end()?;
        is_damaged |= log.segments.is_empty() && log.meta.completeness == Completeness::Whole;
        if is_damaged {
            log.set_completeness(Completeness::Partial)?;
        }
        Ok(log)
    }

    /// Ends the log after the last segment's frames. Returns whether damage hides their end.
    fn find_end(&mut self) -> io::Result<bool> {
        let Some(last) = self.segments.last().copied() else { return Ok(false) };
        let bytes = self.files.read_raw(&last, last.start, (self.end - last.start) as usize)?;
        let scan = holes::scan(&bytes, last.start);
        (self.end, self.holes) = (scan.end, scan.holes);
        if self.end == last.start {
            self.segments.pop();
            self.detached.insert(0, last);
        } else {
            // The last process may have ended between a write and its sync.
            self.files.write(&last, self.end, &[])?;
        }
        Ok(scan.has_lost_end)
    }

    pub(crate) fn holes(&self) -> &[Hole] {
        &self.holes
    }

    /// Ends the log before a write that was interrupted.
    pub(crate) fn cut(&mut self, lsn: Lsn) -> io::Result<()> {
        if lsn == 0 && self.meta.completeness == Completeness::Whole {
            self.set_completeness(Completeness::Founded)?;
        }
        self.truncate(Some(lsn))
    }

    pub(crate) const fn files(&self) -> &Files {
        &self.files
    }

    pub(crate) const fn descriptor(&self) -> &Descriptor {
        &self.meta.descriptor
    }

    pub(crate) const fn completeness(&self) -> Completeness {
        self.meta.completeness
    }

    pub(crate) fn segments(&self) -> &[Segment] {
        &self.segments
    }

    pub(crate) const fn end(&self) -> Lsn {
        self.end
    }

    /// The size of all frames.
    pub(crate) fn bytes(&self) -> u64 {
        self.segments.first().map_or(0, |first| self.end - first.start)
    }

    pub(crate) fn shape(&self) -> Shape {
        Shape::of(&self.segments, self.end)
    }

    fn save(&mut self, meta: Meta) -> io::Result<()> {
        if self.is_removed {
            return Err(io::Error::other("the journal was removed here"));
        }
        files::save(&self.files.meta(), &meta)?;
        self.meta = meta;
        Ok(())
    }

    pub(crate) fn set_completeness(&mut self, completeness: Completeness) -> io::Result<()> {
        if self.meta.completeness == completeness {
            return Ok(());
        }
        self.save(Meta { completeness, ..self.meta.clone() })
    }

    /// Saves a descriptor if it is later than the present one. That fences earlier leaders.
    pub(crate) fn adopt(&mut self, descriptor: &Descriptor) -> io::Result<()> {
        if descriptor.version <= self.meta.descriptor.version {
            return Ok(());
        }
        self.save(Meta { descriptor: descriptor.clone(), ..self.meta.clone() })
    }

    /// Makes `frames` the durable end of the log. Returns `false` if the request is outdated, or
    /// does not continue this log.
    pub(crate) fn append(&mut self, append: &Append, frames: &[u8]) -> io::Result<bool> {
        let Append { epoch, number, lsn, previous_epoch, segment, start, is_complete } = *append;
        let before = lsn.checked_sub(1).and_then(|it| segment_at(&self.segments, self.end, it));
        let begins_segment = segment.start == lsn && !frames.is_empty();
        let continues = match (previous_epoch, before) {
            (None, _) => begins_segment,
            (Some(previous), Some((own, _))) => {
                own.epoch == previous && (begins_segment || own == segment)
            }
            (Some(_), None) => false,
        };
        if self.is_removed
            || epoch != self.meta.descriptor.version.epoch
            || (epoch, number) <= self.last_append
            || !continues
        {
            return Ok(false);
        }
        self.last_append = (epoch, number);
        self.truncate(previous_epoch.map(|_| lsn))?;
        if !frames.is_empty() {
            if begins_segment {
                self.detached.push(segment);
            }
            self.has_remains = true;
            self.files.write(&segment, lsn, frames)?;
            self.segments.append(&mut self.detached);
            (self.end, self.has_remains) = (lsn + frames.len() as u64, false);
        }
        if is_complete || self.meta.completeness == Completeness::Founded {
            self.set_completeness(Completeness::Whole)?;
        }
        self.evict(start)?;
        Ok(true)
    }

    /// Drops everything from `lsn` on, or all. The newest goes first, so a crash leaves no hole.
    fn truncate(&mut self, lsn: Option<Lsn>) -> io::Result<()> {
        let kept = self.segments.partition_point(|it| lsn.is_some_and(|lsn| it.start < lsn));
        self.detached.splice(..0, self.segments.drain(kept..));
        self.has_remains |= lsn != Some(self.end);
        self.end = lsn.unwrap_or(0);
        self.holes.retain_mut(|hole| {
            hole.end = hole.end.min(self.end);
            hole.start < hole.end
        });
        while let Some(last) = self.detached.last() {
            fs::remove(&self.files.path(last))?;
            self.detached.pop();
        }
        if let Some(last) = self.segments.last().filter(|_| self.has_remains) {
            self.files.truncate(last, self.end)?;
        }
        self.has_remains = false;
        Ok(())
    }

    fn evict(&mut self, start: Lsn) -> io::Result<()> {
        while self.segments.get(1).is_some_and(|second| second.start <= start) {
            fs::remove(&self.files.path(&self.segments[0]))?;
            self.segments.remove(0);
        }
        Ok(())
    }

    /// The intact frames from `lsn` on, if this copy has that segment.
    pub(crate) fn read(&self, segment: &Segment, lsn: Lsn, limit: usize) -> io::Result<Vec<u8>> {
        match segment_at(&self.segments, self.end, lsn) {
            Some((own, end)) if own == *segment => self.files.read(segment, lsn..end, limit),
            _ => Ok(Vec::new()),
        }
    }

    /// Replaces damaged frames.
    pub(crate) fn repair(&mut self, segment: &Segment, lsn: Lsn, frames: &[u8]) -> io::Result<()> {
        let own = segment_at(&self.segments, self.end, lsn);
        if own.is_some_and(|(own, end)| own == *segment && lsn + frames.len() as u64 <= end) {
            self.files.write(segment, lsn, frames)?;
            self.holes.retain_mut(|hole| {
                if lsn <= hole.start {
                    hole.start = hole.start.max(lsn + frames.len() as u64);
                }
                hole.start < hole.end
            });
        }
        Ok(())
    }

    /// Lets this copy vote although it may lack frames. Unreadable parts are first set aside.
    pub(crate) fn force_whole(&mut self) -> io::Result<()> {
        if self.meta.completeness == Completeness::Partial {
            for segment in self.segments.last().into_iter().chain(&self.detached) {
                let path = self.files.path(segment);
                if let Some(bytes) = fs::read(&path)? {
                    fs::replace(&path.with_extension("damaged"), &bytes)?;
                }
            }
        }
        self.truncate(Some(self.end))?;
        let is_empty = self.segments.is_empty();
        self.set_completeness(if is_empty { Completeness::Founded } else { Completeness::Whole })
    }

    /// Removes all files. After a crash, the next start finds the rest by its meta file.
    pub(crate) fn remove(&mut self) -> io::Result<()> {
        // A full disk must not prevent this, and the descriptor in the store denies it a vote.
        self.meta.completeness = Completeness::Partial;
        self.is_removed = true;
        self.truncate(None)?;
        fs::remove(&self.files.meta())
    }
}
