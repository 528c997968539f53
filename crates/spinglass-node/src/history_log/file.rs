//! The blocking operations on a segment's file.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;

use crate::env::shared_file::{self, SharedFile};

#[derive(Debug)]
pub(super) enum SegmentFile {
    /// It is opened for each use, since many restarts leave many files.
    Named(PathBuf),
    /// A temporary file, which the first write creates.
    Unlinked(OnceLock<SharedFile>),
}

/// Bytes that belong at the end of a file.
#[derive(Debug)]
pub(super) struct Write {
    pub(super) file: Arc<SegmentFile>,
    pub(super) offset: u64,
    pub(super) chunks: Vec<Bytes>,
    /// Whether they complete the file.
    pub(super) is_last: bool,
}

/// Consecutive bytes of a segment, of which the first are in its file.
#[derive(Debug)]
pub(super) struct Part {
    pub(super) file: Arc<SegmentFile>,
    pub(super) on_disk: Range<u64>,
    pub(super) in_memory: Vec<u8>,
}

impl SegmentFile {
    pub(super) fn path(&self) -> Option<&Path> {
        match self {
            Self::Named(path) => Some(path),
            Self::Unlinked(_) => None,
        }
    }

    /// Syncs the file, unless it was evicted meanwhile.
    pub(super) fn sync(&self) -> io::Result<()> {
        match self.path().map(SharedFile::open) {
            Some(Ok(file)) => file.sync(),
            Some(Err(error)) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    pub(super) fn remove(&self) -> io::Result<()> {
        self.path().map_or(Ok(()), shared_file::discard)
    }
}

impl Write {
    /// Writes the bytes, and returns the offset after them.
    pub(super) fn run(&self) -> io::Result<u64> {
        match &*self.file {
            SegmentFile::Named(path) => self.write_to(&SharedFile::create(path)?),
            SegmentFile::Unlinked(file) => match file.get() {
                Some(file) => self.write_to(file),
                None => {
                    let new = SharedFile::unlinked()?;
                    self.write_to(file.get_or_init(|| new))
                }
            },
        }
    }

    fn write_to(&self, file: &SharedFile) -> io::Result<u64> {
        let mut offset = self.offset;
        for chunk in &self.chunks {
            file.write_at(offset, chunk)?;
            offset += chunk.len() as u64;
        }
        if self.is_last {
            // A crash may have left a torn write here.
            file.set_len(offset)?;
        }
        Ok(offset)
    }
}

impl Part {
    pub(super) fn read(self) -> io::Result<Bytes> {
        if self.on_disk.is_empty() {
            return Ok(self.in_memory.into());
        }
        let (offset, length) =
            (self.on_disk.start, (self.on_disk.end - self.on_disk.start) as usize);
        let mut bytes = match &*self.file {
            SegmentFile::Named(path) => SharedFile::open(path)?.read_at(offset, length)?,
            SegmentFile::Unlinked(file) => {
                file.get().ok_or(ErrorKind::NotFound)?.read_at(offset, length)?
            }
        };
        bytes.extend_from_slice(&self.in_memory);
        Ok(bytes.into())
    }
}
