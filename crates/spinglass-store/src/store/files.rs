//! The store's files beside an agent's state.
//!
//! | file | content |
//! |---|---|
//! | `state.store` | the replica's log |
//! | `state.store.id` | the store that the agent knows of |
//! | `state.store.copy` | the [copy](super::copy) of an agent that is out of the group |
//! | `state.store.displaced-ID.json` | the keys of a store that gave way, as `kv export` writes them |
//!
//! A write or a removal that the disk refuses is kept, and tried again until it succeeds or the
//! file changes again.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::{fmt, io};

use serde::{Deserialize, Serialize};
use spinglass_crypto::beside;

use super::codec;
use super::copy::Copy;
use super::identity::StoreId;
use super::snapshot::Snapshot;
use spinglass_node::alarms::Alarm;
use spinglass_node::env::fs;
use spinglass_node::storage::{Disk, Write, advice_for};

const ID: &str = ".id";
const COPY: &str = ".copy";
pub(super) const ALARM: &str = "store_file";

/// The agent's persistent record of the store that it belongs to, kept in the file
/// `state.store.id`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The id of the store that the agent knows of. `None` if the agent has begun to create a
    /// store, but has not served a request.
    pub(super) store: Option<StoreId>,
    /// The highest known count of the store's recoveries from quorum loss.
    pub(super) recoveries: u64,
    /// Whether the store has ever had several voting replicas, in which case having only one raises
    /// an alarm.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) was_replicated: bool,
    /// The keepers, if the log must not vote because another host has run with this identity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) stale_log_keepers: Option<Vec<u128>>,
}

/// The store's state as found on disk at an agent's start: its id record, whether a log exists, and
/// any saved copy.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) record: Record,
    pub(super) has_log: bool,
    pub(super) copy: Option<Copy>,
}

/// The latest change of a file, which the disk has refused.
struct Refused {
    write: Write,
    error: io::Error,
}

impl fmt::Debug for Refused {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Refused").field("error", &self.error).finish_non_exhaustive()
    }
}

/// A cheaply cloned handle to the store's files at an agent. An agent without persistent state has
/// no files.
#[derive(Debug, Clone)]
pub(super) struct Files {
    pub(super) log: Option<PathBuf>,
    /// The path beside which a member without a log saves the keys of a store that gave way.
    displaced_beside: Arc<OnceLock<PathBuf>>,
    disk: Disk,
    /// The keys rescued from superseded stores, held in memory when they can't be saved to a file.
    displaced: Arc<Mutex<Option<Snapshot>>>,
    refused: Arc<Mutex<BTreeMap<PathBuf, Refused>>>,
}

impl Files {
    pub(super) fn new(log: Option<PathBuf>, disk: Disk) -> Self {
        Self {
            log,
            displaced_beside: Arc::default(),
            disk,
            displaced: Arc::default(),
            refused: Arc::default(),
        }
    }

    /// Runs blocking file I/O on another thread, passing it the log's path. Returns `None` without
    /// a disk, or after a logged error.
    async fn work<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Option<T> {
        let log = self.log.clone()?;
        let result = self.disk.run(move || work(&log).map_err(|error| (log, error))).await.ok()?;
        let warn = |(log, error): &(PathBuf, io::Error)| {
            tracing::warn!(%error, "cannot use a file of the store beside {}", log.display());
        };
        result.inspect_err(warn).ok()
    }

    fn refused(&self) -> MutexGuard<'_, BTreeMap<PathBuf, Refused>> {
        self.refused.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes a file, and returns whether the disk has taken the change.
    async fn change(&self, file: PathBuf, write: Write) -> bool {
        let (path, attempt) = (file.clone(), Arc::clone(&write));
        let result = self.disk.run(move || attempt(&path)).await;
        match result.unwrap_or_else(|error| Err(io::Error::other(error))) {
            Ok(()) => {
                self.refused().remove(&file);
                true
            }
            Err(error) => {
                self.refused().insert(file, Refused { write, error });
                false
            }
        }
    }

    /// Changes the file with this suffix. Returns `true` if that succeeds or the agent has no disk.
    async fn change_beside_log(&self, suffix: &str, write: Write) -> bool {
        let Some(log) = &self.log else { return true };
        self.change(beside(log, suffix), write).await
    }

    /// Tries each refused change once more.
    pub(super) async fn retry(&self) {
        let to_retry = |(file, it): (&PathBuf, &Refused)| (file.clone(), Arc::clone(&it.write));
        let changes: Vec<_> = self.refused().iter().map(to_retry).collect();
        for (file, write) in changes {
            self.change(file, write).await;
        }
    }

    /// The alarm about a refused change, if there is one.
    pub(super) fn alarm(&self) -> Option<Alarm> {
        self.refused().first_key_value().map(|(file, Refused { error, .. })| {
            let says = format!(
                "{} can't be written, so a restart may lose what this agent knows of the store: \
                 {error}",
                file.display()
            );
            Alarm::new(ALARM, says, advice_for(error))
        })
    }

    pub(super) async fn load(&self) -> Found {
        let load = |log: &Path| {
            let has_log = fs::exists(log);
            let record = fs::read(&beside(log, ID)).ok().flatten();
            let record = record.and_then(|bytes| serde_json::from_slice(&bytes).ok());
            // The release wrote no record. A log, or a damaged record, shows that there is a store.
            let store = (has_log || fs::exists(&beside(log, ID))).then_some(StoreId::LEGACY);
            let record = record.unwrap_or_else(|| Record { store, ..Record::default() });
            let copy = fs::read(&beside(log, COPY)).ok().flatten();
            Ok(Found { record, has_log, copy: copy.and_then(|it| Copy::read(&it.into())) })
        };
        self.work(load).await.unwrap_or_default()
    }

    pub(super) async fn save_record(&self, record: &Record) {
        let json = codec::json(record);
        self.change_beside_log(ID, Arc::new(move |file| fs::replace(file, &json))).await;
    }

    /// Writes a copy of the store's state to disk. Returns `true` if that succeeds or the agent has
    /// no disk.
    pub(super) async fn save_copy(&self, copy: &Copy) -> bool {
        let copy = copy.clone();
        self.change_beside_log(COPY, Arc::new(move |file| fs::replace(file, &copy.encode()))).await
    }

    pub(super) async fn remove_copy(&self) {
        self.change_beside_log(COPY, Arc::new(fs::remove)).await;
    }

    /// Deletes the write-ahead log of a consensus group that this agent has abandoned. If its state
    /// was not saved elsewhere, renames the log instead. This is not tried again, since the next
    /// replica uses the same path.
    pub(super) async fn discard_log(&self, is_copied: bool) {
        self.work(move |log| match is_copied || !fs::exists(log) {
            true => fs::remove(log),
            false => fs::rename(log, &beside(log, ".displaced")),
        })
        .await;
    }

    pub(super) fn displaced_file(&self, store: StoreId) -> Option<PathBuf> {
        let path = self.log.as_ref().or_else(|| self.displaced_beside.get())?;
        Some(beside(path, &format!(".displaced-{store}.json")))
    }

    pub(super) fn save_displaced_beside(&self, path: Option<PathBuf>) {
        if let Some(path) = path {
            self.displaced_beside.get_or_init(|| path);
        }
    }

    pub(super) fn displaced(&self) -> MutexGuard<'_, Option<Snapshot>> {
        self.displaced.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Backs up the keys of a store that another one has superseded: to a file if possible, or else
    /// in memory.
    pub(super) async fn save_displaced(&self, store: StoreId, mut snapshot: Snapshot) {
        let content = snapshot.clone();
        let save = move |file: &Path| {
            let mut json = Vec::new();
            content.write_json(&mut json)?;
            fs::replace(file, &json)
        };
        let is_saved = match self.displaced_file(store) {
            Some(file) => self.change(file, Arc::new(save)).await,
            None => false,
        };
        if !is_saved {
            let mut displaced = self.displaced();
            // Of two stores with the same key, the later one's value stays.
            snapshot.entries.extend(displaced.take().into_iter().flat_map(|it| it.entries));
            snapshot.entries.sort_by(|(one, _), (other, _)| one.cmp(other));
            snapshot.entries.dedup_by(|(one, _), (other, _)| one == other);
            *displaced = Some(snapshot);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ordered::Position;

    #[tokio::test]
    async fn the_latest_refused_change_of_each_file_is_tried_again() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("missing");
        let files = Files::new(Some(folder.join("state.store")), Disk::new(&Arc::default()));
        let record = |recoveries| Record { recoveries, ..Record::default() };
        files.save_record(&record(1)).await;
        files.save_record(&record(2)).await;
        files.save_displaced(StoreId(7), Snapshot::new(Position(1), Vec::new())).await;
        files.retry().await;
        assert!(files.alarm().is_some());

        std::fs::create_dir(folder).unwrap();
        files.retry().await;
        assert!(files.alarm().is_none());
        assert_eq!(files.load().await.record, record(2));
        assert!(files.displaced_file(StoreId(7)).unwrap().exists());
    }
}
