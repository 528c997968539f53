//! An append-only file that is compacted by replacing it: the log of an ordered group or a broker.

use std::io;
use std::path::{Path, PathBuf};

use super::records;
use crate::env::fs::{self, File};

/// A log file whose writes are durable when they return. All methods block.
#[derive(Debug)]
pub struct LogFile {
    path: PathBuf,
    file: Option<Box<dyn File>>,
    /// The file offset up to which the log is known to be durable.
    end: u64,
    /// The length of the log file, if it is known to hold only zeros after the last record.
    allocated: Option<u64>,
    /// How many zeros are preallocated after the log's end whenever the file has to grow.
    preallocation: u64,
}

impl LogFile {
    /// Continues the log at `path`, whose first `end` bytes are intact, without accessing it yet.
    /// A sync is much faster if the file does not grow, so it grows by `preallocation` extra bytes.
    #[must_use]
    pub fn new(path: &Path, end: u64, preallocation: u64) -> Self {
        Self { path: path.into(), file: None, end, allocated: None, preallocation }
    }

    /// The path of the log file.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The number of durable bytes in the log.
    #[must_use]
    pub const fn end(&self) -> u64 {
        self.end
    }

    /// Replaces the whole log with a [finished](records::finish_file) file, through the function
    /// `write`, which must be atomic.
    pub fn replace(
        &mut self,
        bytes: &[u8],
        write: fn(&Path, &[u8]) -> io::Result<()>,
    ) -> io::Result<()> {
        write(&self.path, bytes)?;
        let end = bytes.len() as u64;
        (self.file, self.end, self.allocated) = (None, end, Some(end));
        Ok(())
    }

    /// Appends [pushed](records::push) records to the log and syncs it. A failure leaves the
    /// earlier records intact.
    pub fn append(&mut self, bytes: &mut [u8]) -> io::Result<()> {
        records::seal_write(bytes, self.end);
        let file = match &mut self.file {
            Some(file) => file,
            closed => closed.insert(fs::open(&self.path)?),
        };
        let end = self.end + bytes.len() as u64;
        let allocated = match self.allocated.take() {
            Some(allocated) if end <= allocated || self.preallocation == 0 => allocated.max(end),
            _ => {
                // This also erases whatever a failed write or a crash has left after the end.
                let extra = usize::try_from(self.preallocation).map_err(io::Error::other)?;
                file.set_len(self.end)?;
                file.write_at(self.end, &vec![0; bytes.len() + extra])?;
                file.sync()?;
                end + self.preallocation
            }
        };
        file.write_at(self.end, bytes)?;
        file.sync()?;
        (self.end, self.allocated) = (end, Some(allocated));
        Ok(())
    }
}
