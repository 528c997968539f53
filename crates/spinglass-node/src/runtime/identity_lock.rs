//! The lock that keeps two processes from running as one member.
//!
//! Two such processes sign contradicting packets, for which the fleet quarantines their identity.
//! The lock is on the key's file, which only those who have the identity can open.
//!
//! One key may serve in two fleets at once. So the holder also announces its fleet by the names of
//! two abstract sockets, and a member of another fleet starts without the lock.

use std::fs::{self, File, TryLockError};
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::time::Duration;

use spinglass_core::crypto::Domain;

use crate::env::sleep;
use crate::error::StartError;
use crate::net::abstract_socket;

/// The number of attempts to lock the key file: a member that has just been stopped may hold the
/// lock a little longer.
const ATTEMPTS: u32 = 10;
const RETRY_AFTER: Duration = Duration::from_millis(50);

/// A lock on a key file that keeps other processes from running as the same member; released on
/// drop.
#[derive(Debug)]
pub(crate) struct IdentityLock {
    file: File,
    process: u32,
    _names: [Option<UnixDatagram>; 2],
}

/// Locks a key file for the fleet that `credentials`, a certificate or a group key, belongs to.
/// `None` where the file can't be locked: the member starts anyway.
///
/// # Errors
/// Another member holds the lock.
pub(crate) async fn acquire(
    key: &Path,
    credentials: Option<&Path>,
) -> Result<Option<IdentityLock>, StartError> {
    // A key may also come through a pipe, which must be read only once.
    let is_file = fs::metadata(key).is_ok_and(|found| found.is_file());
    let Some(file) = is_file.then(|| File::open(key).ok()).flatten() else { return Ok(None) };
    let (identity, fleet) = (name_of(Some(key)), name_of(credentials));
    for _ in 0..ATTEMPTS {
        let in_fleet = abstract_socket::bind(&format!("identity/{identity}/{fleet}")).ok();
        let anywhere =
            in_fleet.as_ref().map(|_| abstract_socket::bind(&format!("identity/{identity}")));
        let is_in_other_fleet = matches!(anywhere, Some(Err(_)));
        match file.try_lock() {
            Err(TryLockError::Error(_)) => return Ok(None),
            Err(TryLockError::WouldBlock) if !is_in_other_fleet => drop((anywhere, in_fleet)),
            _ => {
                let _names = [anywhere.and_then(Result::ok), in_fleet];
                return Ok(Some(IdentityLock { file, process: std::process::id(), _names }));
            }
        }
        sleep(RETRY_AFTER).await;
    }
    Err(StartError::IdentityInUse(key.into()))
}

fn name_of(file: Option<&Path>) -> String {
    let path = file.and_then(|file| fs::canonicalize(file).ok()).unwrap_or_default();
    let hash = spinglass_crypto::hash(Domain::Member, path.as_os_str().as_encoded_bytes());
    format!("{:032x}", u128::from_le_bytes(hash.0))
}

impl Drop for IdentityLock {
    /// Unlocks the file explicitly: merely closing it would leave it locked while a forked child
    /// has it open.
    fn drop(&mut self) {
        if std::process::id() == self.process {
            let _ = self.file.unlock();
        }
    }
}
