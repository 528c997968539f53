//! The lock that keeps two members from using one state file.

use std::fs::{File, OpenOptions, TryLockError};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use spinglass_crypto::beside;
use tokio::time::sleep;

use crate::error::StartError;

/// A member that has just been stopped may hold the lock a little longer.
const ATTEMPTS: u32 = 40;
const RETRY_AFTER: Duration = Duration::from_millis(50);

/// Locks `STATE.lock` until the file is dropped. `None` where the file can't be created or locked,
/// as on a read-only disk: the member starts anyway.
///
/// # Errors
/// Another member holds the lock.
pub(crate) async fn acquire(state: &Path) -> Result<Option<Arc<File>>, StartError> {
    let path = beside(state, ".lock");
    let created = OpenOptions::new().append(true).create(true).open(&path);
    let Ok(file) = created.or_else(|_| File::open(&path)) else { return Ok(None) };
    for _ in 0..ATTEMPTS {
        match file.try_lock() {
            Ok(()) => return Ok(Some(Arc::new(file))),
            Err(TryLockError::Error(_)) => return Ok(None),
            Err(TryLockError::WouldBlock) => sleep(RETRY_AFTER).await,
        }
    }
    Err(StartError::StateInUse(state.into()))
}
