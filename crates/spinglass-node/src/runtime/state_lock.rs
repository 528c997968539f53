//! The lock that keeps two members from using one state file.
//!
//! Any user who can open a file can lock it, and so keep the member from starting. Releases made
//! the file readable for all, and a reader may still have it open, so such a file is replaced.

use std::fs::{self, File, Metadata, TryLockError};
use std::io;
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use spinglass_crypto::beside;

use crate::env::sleep;
use crate::error::StartError;

/// The number of attempts to lock the state file: a member that has just been stopped may hold the
/// lock a little longer.
const ATTEMPTS: u32 = 40;
const RETRY_AFTER: Duration = Duration::from_millis(50);

/// Locks `STATE.lock` until the file is dropped. `None` where the file can't be created or locked,
/// as on a read-only disk: the member starts anyway.
///
/// # Errors
/// Another member holds the lock.
pub(crate) async fn acquire(state: &Path) -> Result<Option<Arc<File>>, StartError> {
    // A simulated machine runs one agent at a time.
    crate::env::if_simulated!(Ok(None));
    let path = beside(state, ".lock");
    for _ in 0..ATTEMPTS {
        let created = File::options().append(true).create(true).mode(0o600).open(&path);
        let Ok(file) = created.or_else(|_| File::open(&path)) else { return Ok(None) };
        let locked = file.try_lock();
        let Ok(found) = file.metadata() else { return Ok(None) };
        let is_exposed = found.mode() & 0o077 != 0;
        let was_replaced = fs::metadata(&path).is_ok_and(|it| it.ino() != found.ino());
        match locked {
            _ if was_replaced => (),
            Err(TryLockError::Error(_)) => return Ok(None),
            Ok(()) if is_exposed => return Ok(Some(replace(&path, &found).unwrap_or(file).into())),
            Ok(()) => return Ok(Some(file.into())),
            Err(TryLockError::WouldBlock) => {
                if is_exposed
                    && is_held_by_stranger(&found)
                    && let Ok(file) = replace(&path, &found)
                {
                    return Ok(Some(file.into()));
                }
            }
        }
        sleep(RETRY_AFTER).await;
    }
    Err(StartError::StateInUse(state.into()))
}

/// Whether a process holds the lock on `STATE.lock`. Unlike `acquire`, it changes no file.
#[must_use]
pub fn is_held(state: &Path) -> bool {
    let file = File::open(beside(state, ".lock"));
    file.is_ok_and(|file| matches!(file.try_lock(), Err(TryLockError::WouldBlock)))
}

/// Replaces the lock file with a new one that is already locked, and that only its owner can open.
fn replace(path: &Path, former: &Metadata) -> io::Result<File> {
    let new = beside(path, ".new");
    let file = File::options().append(true).create(true).mode(0o600).open(&new)?;
    file.try_lock()?;
    if fs::metadata(path)?.ino() != former.ino() {
        return Err(io::Error::other("another member has replaced the file"));
    }
    // Only root can change a file's owner.
    let _ = fchown(&file, Some(former.uid()), Some(former.gid()));
    fs::rename(new, path)?;
    Ok(file)
}

/// Whether `/proc/locks` shows the state file's lock as held by a user other than root or the
/// file's owner. Such a process cannot write the state, so it is not a member.
fn is_held_by_stranger(file: &Metadata) -> bool {
    let locks = fs::read_to_string("/proc/locks").unwrap_or_default();
    let inode = format!(":{}", file.ino());
    let user_of = |line: &str| {
        // For example `1: FLOCK ADVISORY WRITE 1234 fe:00:5678 0 EOF`.
        let words: Vec<&str> = line.split_whitespace().collect();
        let [_, "FLOCK", _, _, process, locked, ..] = words[..] else { return None };
        let user = || fs::metadata(format!("/proc/{process}")).map_or(0, |it| it.uid());
        locked.ends_with(&inode).then(user)
    };
    let users: Vec<u32> = locks.lines().filter_map(user_of).collect();
    !users.is_empty() && users.iter().all(|user| ![0, file.uid()].contains(user))
}
