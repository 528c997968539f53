//! The directory with the logs of one user's programs in one fleet, on this machine.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;

use crate::ordered::AppliedLog;
use crate::store::copy::{Copy, Origin};
use spinglass_node::account::{
    create_private_directory, machine_directory, note_hardware, state_home,
};
use spinglass_node::env::{self, LockedFile};
use spinglass_node::storage::{Disk, SavedFile};

const EXTENSION: &str = "log";

/// A cheaply cloned handle to the directory. Its methods block.
#[derive(Debug, Clone)]
pub(in crate::store) struct Directory {
    /// Fails if the user has no home directory.
    path: Result<PathBuf, String>,
    held: Arc<Mutex<Held>>,
}

/// The logs that this member has locked.
#[derive(Debug, Default)]
struct Held {
    /// The log of the running replica.
    current: Option<Arc<LockedFile>>,
    /// Logs that the member's copy covers: abandoned ones, and those of its earlier replicas.
    former: Vec<Arc<LockedFile>>,
}

impl Directory {
    /// Finds the directory of the fleet with this lasting name, without creating it.
    pub(in crate::store) fn find(fleet: &[u8]) -> Self {
        let is_abandoned = |directory: &Path| {
            let is_free = |path: &PathBuf| matches!(LockedFile::try_lock(path), Ok(Some(_)));
            LockedFile::list(directory, EXTENSION).iter().all(is_free)
        };
        let parent = state_home().map(|home| home.join("programs"));
        let path = parent.map(|parent| machine_directory(&parent, fleet, is_abandoned));
        Self { path: path.map_err(|error| error.to_string()), held: Arc::default() }
    }

    /// The path beside which the keys of a store that gave way are saved.
    pub(in crate::store) fn store_path(&self) -> Option<PathBuf> {
        Some(self.path.as_ref().ok()?.join("store"))
    }

    /// Returns the state of the latest abandoned log, and locks all logs that it covers. The logs
    /// of other stores stay for the next member.
    pub(in crate::store) fn claim(&self, disk: &Disk) -> Option<Copy> {
        let mut abandoned = Vec::new();
        for path in LockedFile::list(self.path.as_ref().ok()?, EXTENSION) {
            let Ok(Some(locked)) = LockedFile::try_lock(&path) else { continue };
            let file = SavedFile { path, alarm: "program_log", risk: "the store may be lost" };
            match file.read(disk, replay) {
                Some(copy) => abandoned.push((locked, copy)),
                None if env::fs::exists(&file.path) => (),
                None => drop(locked.remove()),
            }
        }
        abandoned.sort_by_key(|(_, copy)| copy.state.highest());
        let (locked, latest) = abandoned.pop()?;
        let mut held = self.held();
        held.former.push(Arc::new(locked));
        for (locked, copy) in abandoned {
            if latest.covers(&copy) {
                held.former.push(Arc::new(locked));
            }
        }
        Some(latest)
    }

    /// Locks the path of a new log for the running replica.
    pub(super) fn create(&self) -> io::Result<Arc<LockedFile>> {
        let directory = self.path.clone().map_err(io::Error::other)?;
        create_private_directory(&directory)?;
        note_hardware(&directory);
        let path = directory.join(format!("{:016x}.{EXTENSION}", env::random()));
        let locked = Arc::new(LockedFile::try_lock(&path)?.ok_or(io::ErrorKind::AlreadyExists)?);
        self.held().current = Some(Arc::clone(&locked));
        Ok(locked)
    }

    /// Notes that the replica writes its log no more. It does not block.
    pub(in crate::store) fn retire_current(&self) {
        let mut held = self.held();
        if let Some(current) = held.current.take() {
            held.former.push(current);
        }
    }

    /// Removes the former logs, since their state is safe elsewhere.
    pub(in crate::store) fn remove_former(&self) {
        let former = std::mem::take(&mut self.held().former);
        for file in former {
            if let Err(error) = file.remove() {
                tracing::warn!(%error, "cannot remove {}", file.path().display());
            }
        }
    }

    /// Lets other members claim the logs. It does not block.
    pub(in crate::store) fn release(&self) {
        *self.held() = Held::default();
    }

    pub(in crate::store) fn has_former(&self) -> bool {
        !self.held().former.is_empty()
    }

    fn held(&self) -> MutexGuard<'_, Held> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Display for Directory {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.path {
            Ok(path) => path.display().fmt(formatter),
            Err(_) => formatter.write_str("the user's state directory"),
        }
    }
}

fn replay(file: &[u8]) -> Option<Copy> {
    let (snapshot, commands) = AppliedLog::read(&Bytes::copy_from_slice(file))?;
    let mut copy = Copy { origin: Origin::ProgramLog, ..Copy::read(&snapshot)? };
    copy.state.replay(&commands);
    Some(copy)
}
