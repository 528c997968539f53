//! Files. All functions block, and fail as the system's do.

use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Read as _};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use spinglass_crypto::{Former, sync_folder, write_file};
pub use spinglass_crypto::{beside, replace_content};

#[cfg(any(test, feature = "simulation"))]
use super::simulated::{disk::Handle, with_disk};

/// An open file whose writes are durable only after [`sync`](Self::sync).
pub trait File: Send + std::fmt::Debug {
    /// Cuts the file off, or extends it with zeros.
    fn set_len(&mut self, length: u64) -> io::Result<()>;
    /// Writes all bytes at an offset.
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    /// Waits until all writes are durable.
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
pub fn open(path: &Path) -> io::Result<Box<dyn File>> {
    if_simulated!(Ok(Box::new(Handle(path.into()))));
    Ok(Box::new(OpenOptions::new().write(true).open(path)?))
}

/// A file's content; `None` if there is no such file.
pub fn read(path: &Path) -> io::Result<Option<Vec<u8>>> {
    if_simulated!(Ok(with_disk(|disk| disk.read(path))));
    unless_missing(fs::read(path))
}

/// Reads at most the first `limit` bytes of a file; `None` if there is no such file.
pub(crate) fn read_start(path: &Path, limit: u64) -> io::Result<Option<Vec<u8>>> {
    if_simulated!(Ok(read(path)?.map(|bytes| bytes.into_iter().take(limit as usize).collect())));
    let Some(file) = unless_missing(fs::File::open(path))? else { return Ok(None) };
    let mut bytes = Vec::new();
    file.take(limit).read_to_end(&mut bytes)?;
    Ok(Some(bytes))
}

pub fn exists(path: &Path) -> bool {
    if_simulated!(with_disk(|disk| disk.exists(path)));
    path.exists()
}

/// Writes a whole file atomically and durably. Only its owner may read it.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_by(path, bytes, |path, bytes| write_file(path, bytes, 0o600, Former::IsReplaced))
}

/// Replaces a file's contents by calling `replace`, which sets the file's owner and mode. A
/// simulation writes to its own disk instead.
pub fn replace_by(
    path: &Path,
    bytes: &[u8],
    replace: impl FnOnce(&Path, &[u8]) -> io::Result<()>,
) -> io::Result<()> {
    if_simulated!(with_disk(|disk| disk.check_space().map(|()| disk.replace(path, bytes))));
    replace(path, bytes)
}

/// Overwrites the start of a file in place. Unlike replacing the file, this may succeed on a full
/// disk.
pub(crate) fn overwrite(path: &Path, bytes: &[u8]) -> io::Result<()> {
    if_simulated!(open(path).and_then(|mut file| {
        file.write_at(0, bytes)?;
        file.sync()
    }));
    spinglass_crypto::overwrite(path, bytes)
}

/// Renames a file within its directory, durably.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    if_simulated!({
        with_disk(|disk| disk.rename(from, to));
        Ok(())
    });
    fs::rename(from, to)?;
    sync_folder(to)
}

/// Removes a file durably, if it exists.
pub fn remove(path: &Path) -> io::Result<()> {
    if_simulated!({
        with_disk(|disk| disk.remove(path));
        Ok(())
    });
    match unless_missing(fs::remove_file(path))? {
        Some(()) => sync_folder(path),
        None => Ok(()),
    }
}

fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
