//! Files in a directory that several processes share. Each belongs to the process that holds its
//! lock, and the lock ends with that process. The simulation has no such directory.

use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use super::fs::beside;

const LOCK: &str = ".lock";

/// A path that no other process uses while this value lives. The lock is on a file beside it, so
/// the owner may replace the file itself. All methods block.
#[derive(Debug)]
pub struct LockedFile {
    path: PathBuf,
    _lock: File,
}

impl LockedFile {
    /// Returns `None` if another process has the file.
    pub fn try_lock(path: &Path) -> io::Result<Option<Self>> {
        let lock =
            File::options().append(true).create(true).mode(0o600).open(beside(path, LOCK))?;
        match lock.try_lock() {
            Ok(()) => Ok(Some(Self { path: path.into(), _lock: lock })),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Lists the files in `directory` with this extension, locked or not.
    pub fn list(directory: &Path, extension: &str) -> Vec<PathBuf> {
        let entries = fs::read_dir(directory).into_iter().flatten().flatten();
        let paths = entries.map(|entry| entry.path());
        paths.filter(|path| path.extension().is_some_and(|it| it == extension)).collect()
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Removes the file durably, and then its lock.
    pub fn remove(&self) -> io::Result<()> {
        super::fs::remove(&self.path)?;
        fs::remove_file(beside(&self.path, LOCK))
    }
}
