//! Keeps some state in memory over a restart, as a log of its changes.
//!
//! Once the changes outweigh the state, a snapshot replaces them. So neither the file nor the
//! writing grows with the rate of changes. A snapshot can contain changes that are also logged
//! after it, so applying a record twice must do no harm.

use std::fmt;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::Notify;

use super::{Disk, LogFile, SaveProgress, SavedFile, Saver, Write, records};
use crate::env::{Scoped, fs, timeout};

/// The pause between two writes, unless a caller waits.
const PAUSE: Duration = Duration::from_millis(200);
/// The log may exceed twice its snapshot by this much.
const SLACK_BYTES: usize = 256 << 10;

/// Returns records that rebuild the present state; `None` if its owner is gone.
pub type Snapshot = Box<dyn Fn() -> Option<Vec<Bytes>> + Send + Sync>;

/// A log that a task of its own writes and syncs.
pub struct SavedLog {
    queue: Arc<Queue>,
    progress: SaveProgress,
    _task: Scoped,
}

#[derive(Default)]
struct Queue {
    changes: Mutex<Changes>,
    has_changes: Notify,
    is_awaited: Notify,
}

#[derive(Default)]
struct Changes {
    /// The number of changes so far.
    revision: u64,
    /// The framed records that are not written yet.
    records: Vec<u8>,
    /// The bytes that may still be appended. `None` if the next write must be a snapshot.
    room: Option<usize>,
}

impl Queue {
    fn lock(&self) -> MutexGuard<'_, Changes> {
        self.changes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl SavedLog {
    /// Opens a log, and returns it with its intact records. A damaged file is set aside, with an
    /// alarm. This blocks.
    #[must_use]
    pub fn open(
        disk: Disk,
        file: SavedFile,
        first_line: &'static [u8],
        snapshot: Snapshot,
    ) -> (Self, Vec<Bytes>) {
        let mut found = Vec::new();
        file.read(&disk, |bytes| {
            if !bytes.starts_with(first_line) {
                return None;
            }
            let recovered = records::read(bytes, first_line.len());
            for body in recovered.records {
                found.push(Bytes::copy_from_slice(&bytes[body]));
            }
            (!recovered.is_damaged).then_some(())
        });
        let queue = Arc::<Queue>::default();
        let writer = Writer {
            queue: Arc::clone(&queue),
            log: Arc::new(Mutex::new(LogFile::new(&file.path, 0, 0))),
            first_line,
            snapshot,
            saver: Saver::spawn(disk, file),
        };
        let progress = writer.saver.progress();
        (Self { queue, progress, _task: Scoped::spawn(writer.run()) }, found)
    }

    /// Logs a change that the next snapshot already shows.
    pub fn append(&self, record: &[u8]) {
        let mut changes = self.queue.lock();
        changes.revision += 1;
        let bytes = record.len() + records::FRAME_BYTES;
        changes.room = changes.room.and_then(|room| room.checked_sub(bytes));
        match changes.room {
            Some(_) => records::push(&mut changes.records, &[record]),
            None => changes.records = Vec::new(),
        }
        self.queue.has_changes.notify_one();
    }

    /// Has a snapshot replace the log.
    pub fn rewrite(&self) {
        let mut changes = self.queue.lock();
        changes.revision += 1;
        changes.room = None;
        self.queue.has_changes.notify_one();
    }

    /// Waits until all changes so far are synced.
    ///
    /// # Errors
    /// A text for the operator, if the disk fails or hangs. The write is still tried.
    pub async fn confirm(&self) -> Result<(), String> {
        let revision = self.queue.lock().revision;
        self.queue.is_awaited.notify_one();
        self.progress.clone().wait(revision).await
    }
}

impl fmt::Debug for SavedLog {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("SavedLog").finish_non_exhaustive()
    }
}

struct Writer {
    queue: Arc<Queue>,
    log: Arc<Mutex<LogFile>>,
    first_line: &'static [u8],
    snapshot: Snapshot,
    saver: Saver,
}

impl Writer {
    async fn run(self) {
        let mut requested = 0;
        loop {
            self.queue.has_changes.notified().await;
            let Changes { revision, records, room } = self.take_changes();
            if revision == requested {
                continue;
            }
            requested = revision;
            let write = if room.is_some() { Some(self.append(records)) } else { self.replace() };
            let Some(write) = write else { return };
            self.saver.save(revision, write);
            if self.saver.progress().wait(revision).await.is_err() {
                // The saver gives this write up for the next, which must then include it.
                self.queue.lock().room = None;
            }
            timeout(PAUSE, self.queue.is_awaited.notified()).await;
        }
    }

    fn take_changes(&self) -> Changes {
        let mut changes = self.queue.lock();
        let records = std::mem::take(&mut changes.records);
        Changes { records, ..*changes }
    }

    fn append(&self, records: Vec<u8>) -> Write {
        let log = Arc::clone(&self.log);
        Arc::new(move |_: &Path| {
            log.lock().unwrap_or_else(PoisonError::into_inner).append(&mut records.clone())
        })
    }

    fn replace(&self) -> Option<Write> {
        // Changes from here on are appended, since the snapshot may lack them.
        self.queue.lock().room = Some(SLACK_BYTES);
        let (state, log, first_line) = ((self.snapshot)()?, Arc::clone(&self.log), self.first_line);
        if let Some(room) = &mut self.queue.lock().room {
            *room += state.iter().map(Bytes::len).sum::<usize>();
        }
        Some(Arc::new(move |_: &Path| {
            let mut bytes = first_line.to_vec();
            for record in &state {
                records::push(&mut bytes, &[record]);
            }
            records::finish_file(&mut bytes, first_line.len());
            log.lock().unwrap_or_else(PoisonError::into_inner).replace(&bytes, fs::replace)
        }))
    }
}
