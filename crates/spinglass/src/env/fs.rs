//! Files. All functions block.

use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use spinglass_crypto::{Former, write_file};

#[cfg(test)]
use super::simulated;

/// An open file whose writes are durable only after [`sync`](Self::sync).
pub(crate) trait File: Send {
    fn set_len(&mut self, length: u64) -> io::Result<()>;
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    fn sync(&mut self) -> io::Result<()>;
}

impl File for fs::File {
    fn set_len(&mut self, length: u64) -> io::Result<()> {
        Self::set_len(self, length)
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.write_all_at(bytes, offset)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }
}

/// Opens an existing file for writing.
pub(crate) fn open(path: &Path) -> io::Result<Box<dyn File>> {
    #[cfg(test)]
    if simulated::is_active() {
        return Ok(Box::new(simulated::disk::Handle(path.into())));
    }
    Ok(Box::new(OpenOptions::new().write(true).open(path)?))
}

/// A file's content; `None` if there is no such file.
pub(crate) fn read(path: &Path) -> io::Result<Option<Vec<u8>>> {
    #[cfg(test)]
    if simulated::is_active() {
        return Ok(simulated::with_disk(|disk| disk.read(path)));
    }
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        read => read.map(Some),
    }
}

pub(crate) fn exists(path: &Path) -> bool {
    #[cfg(test)]
    if simulated::is_active() {
        return simulated::with_disk(|disk| disk.exists(path));
    }
    path.exists()
}

/// Writes a whole file atomically and durably. Only its owner may read it.
pub(crate) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    #[cfg(test)]
    if simulated::is_active() {
        simulated::with_disk(|disk| disk.replace(path, bytes));
        return Ok(());
    }
    write_file(path, bytes, 0o600, Former::IsReplaced)
}

pub(crate) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    #[cfg(test)]
    if simulated::is_active() {
        simulated::with_disk(|disk| disk.rename(from, to));
        return Ok(());
    }
    fs::rename(from, to)
}

/// Removes a file, if it exists.
pub(crate) fn remove(path: &Path) -> io::Result<()> {
    #[cfg(test)]
    if simulated::is_active() {
        simulated::with_disk(|disk| disk.remove(path));
        return Ok(());
    }
    match fs::remove_file(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}
