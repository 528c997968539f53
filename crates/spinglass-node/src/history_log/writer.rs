//! The tasks that write and sync a history's files, end its leases and old records, and raise its
//! alarms. Writes go on during a sync, so a slow one does not stall a fast stream.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::folder::Folder;
use super::log::Log;
use super::record::Index;
use super::segment::CHUNK_BYTES;
use super::status::Alarmer;
use super::{Durability, History, State, nanos};
use crate::alarms::{Alarm, Alarms};
use crate::env::shared_file::SharedFile;
use crate::env::{self, Instant, fs, shared_file, sleep, timeout};
use crate::storage::advice_for;

/// Records wait this long for others to share their write, unless a caller waits for them.
const WRITE_DELAY: Duration = Duration::from_millis(100);
/// With that delay and the sync itself, a record is durable within a second.
const SYNC_DELAY: Duration = Duration::from_millis(700);
/// A temporary history stays in memory up to this size, so most programs never touch the disk.
const TEMPORARY_BYTES: u64 = 8 << 20;
const SMALL_WRITE_BYTES: usize = 16 << 10;
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// A disk that has not answered for this long counts as failed.
const HUNG_AFTER: Duration = Duration::from_secs(10);
/// How often time is applied to the log, normally and while publishers wait.
const TICK: Duration = Duration::from_secs(1);
const FULL_TICK: Duration = Duration::from_millis(50);
const ALARM: &str = "history_disk";

/// How many of the appended bursts are safe, and why the others are not.
#[derive(Debug, Default)]
pub(super) struct Progress {
    written: u64,
    synced: u64,
    write_error: Option<String>,
    sync_error: Option<String>,
}

impl Progress {
    pub(super) const fn has_reached(&self, appends: u64, durability: Durability) -> bool {
        match durability {
            Durability::Sent => true,
            Durability::Written => self.written >= appends,
            Durability::Synced => self.synced >= appends,
        }
    }

    pub(super) fn error(&self) -> Option<&str> {
        self.write_error.as_deref().or(self.sync_error.as_deref())
    }
}

/// Decides when to write and to sync. All counts are of appended bursts.
#[derive(Debug, Default)]
pub(super) struct Schedule {
    appends: u64,
    written: u64,
    synced: u64,
    /// So many must be written at once, and so many synced as soon as they are written.
    write_wanted: u64,
    sync_wanted: u64,
    /// The last burst that leaves no trace of a power failure until it is synced.
    traceless: u64,
    write_at: Option<Index>,
    sync_at: Option<Index>,
    /// When a small write next looks at the free space.
    free_space_at: Index,
    /// The revision of the evicted records that is saved.
    saved_revision: u64,
    /// Whether the file that marks failing writes may exist.
    is_marked: bool,
}

impl Schedule {
    pub(super) fn new(is_marked: bool) -> Self {
        Self { is_marked, ..Self::default() }
    }

    pub(super) const fn on_append(&mut self, needs_sync: bool) {
        self.appends += 1;
        if needs_sync {
            (self.traceless, self.sync_wanted) = (self.appends, self.appends);
        }
    }

    /// Hurries all bursts so far. Returns their count, and how safe they must be for the promise.
    pub(super) const fn await_all(&mut self, durability: Durability) -> (u64, Durability) {
        self.write_wanted = self.appends;
        if matches!(durability, Durability::Written) && self.traceless <= self.synced {
            return (self.appends, Durability::Written);
        }
        self.sync_wanted = self.appends;
        (self.appends, Durability::Synced)
    }

    /// Returns whether the next write is now due earlier.
    pub(super) fn on_change(&mut self, log: &Log, is_durable: bool, now: Index) -> bool {
        let unwritten = log.unwritten_bytes();
        let enough = if is_durable { CHUNK_BYTES as u64 } else { TEMPORARY_BYTES };
        let has_work = is_durable && (unwritten > 0 || self.written < self.appends);
        let due = if unwritten >= enough || self.written < self.write_wanted {
            now
        } else if has_work || !log.dropped.is_empty() {
            now + nanos(WRITE_DELAY)
        } else {
            return false;
        };
        let is_earlier = self.write_at.is_none_or(|at| due < at);
        if is_earlier {
            self.write_at = Some(due);
        }
        is_earlier
    }
}

/// Runs until it is dropped. `wake_publishers` is called whenever they may have room again.
pub(crate) async fn run(history: Arc<History>, alarms: Arc<Alarms>, wake_publishers: impl Fn()) {
    let _stopped = Stopped(&history);
    let writer = Writer { history: &history, alarms: &alarms };
    tokio::join!(writer.keep_writing(), writer.keep_syncing(), writer.keep_time(wake_publishers));
}

/// Fails the callers that still wait when the writer ends.
struct Stopped<'a>(&'a History);

impl Drop for Stopped<'_> {
    fn drop(&mut self) {
        let error = Some("the member has stopped".into());
        self.0.progress.send_modify(|progress| progress.write_error = error);
    }
}

#[derive(Debug, Clone, Copy)]
enum Step {
    Write,
    Sync,
}

struct Writer<'a> {
    history: &'a History,
    alarms: &'a Alarms,
}

impl Writer<'_> {
    fn folder(&self) -> std::path::PathBuf {
        self.history.folder.as_ref().map_or_else(std::env::temp_dir, |it| it.path().into())
    }

    /// Waits until the time that `due` returns, which `changed` announces.
    async fn wait(&self, changed: &tokio::sync::Notify, due: impl Fn(&Schedule) -> Option<Index>) {
        loop {
            let due = due(&self.history.lock().schedule);
            match due.map(|due| Duration::from_nanos(due.saturating_sub(self.history.now()))) {
                Some(Duration::ZERO) => return,
                Some(wait) => drop(timeout(wait, changed.notified()).await),
                None => changed.notified().await,
            }
        }
    }

    async fn keep_writing(&self) {
        loop {
            self.wait(&self.history.has_writes, |schedule| schedule.write_at).await;
            if !self.write().await {
                sleep(RETRY_DELAY).await;
            }
        }
    }

    async fn write(&self) -> bool {
        let (appends, writes, dropped) = {
            let State { log, schedule, .. } = &mut *self.history.lock();
            schedule.write_at = None;
            let segments = log.segments.iter_mut();
            let writes = segments.filter_map(|(first, it)| Some((*first, it.begin_write()?)));
            (schedule.appends, writes.collect::<Vec<_>>(), std::mem::take(&mut log.dropped))
        };
        // One message in flight makes a write for each, and the free space changes slowly.
        let written_bytes: usize =
            writes.iter().flat_map(|(_, it)| &it.chunks).map(Bytes::len).sum();
        let folder =
            self.is_free_space_due(written_bytes, !dropped.is_empty()).then(|| self.folder());
        let work = move || {
            for file in dropped {
                if let Err(error) = file.remove() {
                    tracing::warn!(%error, "an old file of the history cannot be removed");
                }
            }
            let mut ends = Vec::new();
            for (first, write) in writes {
                ends.push((first, write.run()?));
            }
            Ok((ends, folder.and_then(|it| shared_file::free_bytes(&it).ok())))
        };
        let done = self.attempt(Step::Write, work).await;
        let is_done = done.is_some();
        if !is_done {
            self.mark_failure().await;
        }
        // After a failure, this only schedules the next attempt.
        self.history.change(|State { log, schedule, .. }, now| {
            let Some((ends, free)) = done else { return };
            for (first, end) in ends {
                log.segments.entry(first).and_modify(|segment| segment.on_written(end));
            }
            if let Some(free) = free {
                log.set_free_bytes(free);
            }
            // Records that were appended meanwhile get a time of their own.
            (schedule.written, schedule.write_at) = (appends, None);
            schedule.sync_at.get_or_insert_with(|| now + nanos(SYNC_DELAY));
        });
        if is_done {
            self.history.progress.send_modify(|progress| progress.written = appends);
            self.history.has_syncs.notify_one();
        }
        is_done
    }

    /// Whether a write of so many bytes should also look at the disk's free space.
    fn is_free_space_due(&self, bytes: usize, frees_space: bool) -> bool {
        let (now, schedule) = (self.history.now(), &mut self.history.lock().schedule);
        let is_due = frees_space || bytes >= SMALL_WRITE_BYTES || schedule.free_space_at <= now;
        if is_due {
            schedule.free_space_at = now + nanos(WRITE_DELAY);
        }
        is_due
    }

    /// Leaves a trace of the records in memory, so that a restart reports their loss as a gap.
    async fn mark_failure(&self) {
        let Some(path) = self.history.folder.as_ref().map(Folder::unwritten_path) else { return };
        self.history.lock().schedule.is_marked = true;
        // The alarm of the failed write covers this too.
        let _ = env::blocking(move || SharedFile::create(&path).map(drop)).await;
    }

    /// Removes that trace once all is written and synced, also the gap of an earlier process.
    async fn unmark(&self, folder: &Folder) {
        let is_healed = self.history.progress.borrow().error().is_none();
        if is_healed && std::mem::take(&mut self.history.lock().schedule.is_marked) {
            let path = folder.unwritten_path();
            // If it stays, the next start reports a gap too many.
            let _ = env::blocking(move || shared_file::discard(&path)).await;
        }
    }

    async fn keep_syncing(&self) {
        let Some(folder) = &self.history.folder else { return };
        let due = |it: &Schedule| {
            let is_wanted = it.synced < it.sync_wanted && it.synced < it.written;
            if is_wanted { Some(0) } else { it.sync_at }
        };
        loop {
            self.wait(&self.history.has_syncs, due).await;
            if self.sync(&folder.evicted_path()).await {
                self.unmark(folder).await;
            } else {
                sleep(RETRY_DELAY).await;
                self.history.lock().schedule.sync_at = Some(0);
            }
        }
    }

    async fn sync(&self, evicted_path: &Path) -> bool {
        let (written, revision, evicted, unsynced) = {
            let State { log, schedule, .. } = &mut *self.history.lock();
            schedule.sync_at = None;
            let revision = log.evicted.revision();
            let evicted = (revision != schedule.saved_revision).then(|| log.evicted.encode());
            let unsynced = log.segments.iter().filter(|(_, segment)| segment.needs_sync());
            let unsynced: Vec<_> = unsynced
                .map(|(first, it)| (*first, Arc::clone(it.file()), it.written(), it.is_new()))
                .collect();
            (schedule.written, revision, evicted, unsynced)
        };
        let path = evicted_path.to_owned();
        let work = move || {
            // First, since a recovered segment that is sealed no longer shows its power failure.
            if let Some(evicted) = evicted {
                fs::replace(&path, &evicted)?;
            }
            for (_, file, ..) in &unsynced {
                file.sync()?;
            }
            if unsynced.iter().any(|(.., is_new)| *is_new) {
                shared_file::sync_folder_of(&path)?;
            }
            Ok(unsynced)
        };
        let Some(synced) = self.attempt(Step::Sync, work).await else { return false };
        {
            let State { log, schedule, .. } = &mut *self.history.lock();
            for (first, _, end, _) in synced {
                log.segments.entry(first).and_modify(|segment| segment.on_synced(end));
            }
            (schedule.synced, schedule.saved_revision) = (written, revision);
        }
        self.history.progress.send_modify(|progress| progress.synced = written);
        true
    }

    /// Runs `work` on another thread, and reports if it fails or hangs.
    async fn attempt<T: Send + 'static>(
        &self,
        step: Step,
        work: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> Option<T> {
        let mut running = env::blocking(work);
        let result = match timeout(HUNG_AFTER, &mut running).await {
            Some(result) => result,
            None => {
                self.report(step, Some(&io::Error::other("the disk does not respond")));
                running.await
            }
        };
        let result = result.unwrap_or_else(|error| Err(io::Error::other(error)));
        self.report(step, result.as_ref().err());
        result.ok()
    }

    fn report(&self, step: Step, error: Option<&io::Error>) {
        let alarm = error.map(|error| {
            let says = format!(
                "the history in {} can't be written, so it holds only its last 32 MiB of new \
                 messages, in memory: {error}",
                self.folder().display()
            );
            Alarm::new(ALARM, says, advice_for(error))
        });
        let text = alarm.as_ref().map(|alarm| format!("{}; {}", alarm.says, alarm.advice));
        let has_changed = self.history.progress.send_if_modified(|progress| {
            let known = match step {
                Step::Write => &mut progress.write_error,
                Step::Sync => &mut progress.sync_error,
            };
            std::mem::replace(known, text) != *known
        });
        if !has_changed {
            return;
        }
        if matches!(step, Step::Write) {
            self.history.change(|state, _| state.log.set_disk_failing(alarm.is_some()));
        }
        match alarm {
            Some(alarm) => self.alarms.raise(alarm),
            None if self.history.progress.borrow().error().is_none() => self.alarms.clear(ALARM),
            None => (),
        }
    }

    async fn keep_time(&self, wake_publishers: impl Fn()) {
        let (mut alarmer, mut ticked) = (Alarmer::default(), Instant::now());
        loop {
            let is_full = self.history.lock().log.blocker().is_some();
            let tick = if is_full { FULL_TICK } else { TICK };
            let is_woken = timeout(tick, self.history.has_room.notified()).await.is_some();
            let was_paused = ticked.elapsed() > 2 * TICK;
            if ticked.elapsed() >= tick {
                ticked = Instant::now();
                self.history.change(|State { log, .. }, now| {
                    if was_paused {
                        log.leases.restart(now);
                    }
                    log.expire(now);
                });
                alarmer.on_tick(self.history, self.alarms);
            }
            if is_woken || is_full {
                wake_publishers();
            }
        }
    }
}
