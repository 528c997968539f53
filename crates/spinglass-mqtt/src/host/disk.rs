//! Saves the broker's two files. Each has a task of its own, so that a retained message's
//! acknowledgement does not wait for a large write of sessions.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use spinglass::Alarm;
use spinglass::env::{self, Instant, timeout, timeout_at};
use spinglass::gateway::Gateway;
use spinglass::storage::Disk;
use tokio::sync::watch;

use super::Host;
use crate::alarms::Problem;
use crate::error::StartError;
use crate::log::{Format, Log};
use crate::state::{SegmentChanges, State};

/// The delay before the broker retries a failed write to disk.
const SAVE_BACKOFF: Duration = Duration::from_secs(2);
/// The base timeout for saving the broker's state to disk. It is extended by a multiple of the last
/// write's duration, since another write may be in progress and a snapshot needs several syncs.
const SAVE_TIMEOUT: Duration = Duration::from_secs(5);
const WRITES_AWAITED: u32 = 4;

#[derive(Debug, Clone, Copy)]
pub(crate) enum File {
    Retained,
    Sessions,
}

impl File {
    /// Returns the interval between background saves of this file, when no caller requests one.
    const fn interval(self) -> Duration {
        match self {
            Self::Retained => Duration::from_millis(200),
            Self::Sessions => Duration::from_millis(400),
        }
    }
}

/// The sequence numbers of a file's last requested and last finished save, and the duration of its
/// last write.
#[derive(Default)]
pub(super) struct Saves {
    requested: watch::Sender<u64>,
    finished: watch::Sender<u64>,
    last_write: watch::Sender<Duration>,
}

impl Host {
    /// Requests a save of all changes so far. The returned future resolves when they are saved, or
    /// when a failure has been reported as an alarm.
    pub(crate) fn save(self: &Arc<Self>, file: File) -> impl Future<Output = ()> + use<> {
        let Saves { requested, finished, last_write } = &self.saves[file as usize];
        let limit = SAVE_TIMEOUT + SAVE_TIMEOUT.min(*last_write.borrow()) * WRITES_AWAITED;
        requested.send_modify(|number| *number += 1);
        let (host, number, mut finished) =
            (Arc::clone(self), *requested.borrow(), finished.subscribe());
        async move {
            if timeout(limit, finished.wait_for(|it| *it >= number)).await.is_none() {
                host.report(Problem::Disk, format!("a write takes more than {limit:.0?}"));
                if matches!(file, File::Sessions) {
                    // Queues must not grow, nor publishers wait, until it has ended.
                    host.lock().set_free_bytes(None);
                }
            }
        }
    }

    pub(super) async fn save_retained(self: Arc<Self>, log: Option<Log>, disk: Disk) {
        let take = |state: &mut State, all| (state.take_unsaved(all), SegmentChanges::default());
        self.keep_saving(File::Retained, log, disk, take).await;
    }

    pub(super) async fn save_sessions(self: Arc<Self>, log: Option<Log>, disk: Disk) {
        if log.is_some() {
            let take = |state: &mut State, all| {
                state.spill();
                (state.take_unsaved_sessions(all), state.segment_changes())
            };
            self.keep_saving(File::Sessions, log, disk, take).await;
        }
        self.saves[File::Sessions as usize].finished.send_replace(u64::MAX);
    }

    /// Writes the broker's unsaved changes to `file` in a loop. All changes that arrive during one
    /// write are batched into the next.
    async fn keep_saving<R: Format>(
        &self,
        file: File,
        mut log: Option<Log>,
        disk: Disk,
        take_unsaved: fn(&mut State, bool) -> (Vec<R>, SegmentChanges),
    ) {
        let Saves { requested, finished, last_write } = &self.saves[file as usize];
        let (mut requests, mut retry_at) = (requested.subscribe(), Instant::now());
        loop {
            let (number, started) = (*requests.borrow_and_update(), Instant::now());
            let may_write = retry_at <= started || self.lock().own.is_stopping;
            let is_snapshot = may_write && log.as_ref().is_some_and(Log::needs_snapshot);
            let (records, segments) = self.with(|state| take_unsaved(state, is_snapshot));
            let has_changes = is_snapshot || !records.is_empty() || !segments.is_empty();
            if let Some(mut open) = log.take_if(|_| may_write && has_changes)
                && let Some(spool) = self.spool.clone()
            {
                let write = disk.run(move || {
                    let written = spool.save(&segments, || open.write(&records));
                    if written.is_err() {
                        open.want_snapshot();
                    }
                    (written.map(|()| (segments, spool.free_bytes())), open)
                });
                let Ok((written, open)) = write.await else { return };
                log = Some(open);
                last_write.send_replace(started.elapsed());
                if matches!(file, File::Sessions) {
                    self.with(|state| on_sessions_written(state, &written));
                }
                if let Err(error) = written {
                    if self.lock().own.is_stopping {
                        tracing::warn!(%error, "the agent stops without saving its MQTT state");
                    }
                    self.report(Problem::Disk, error);
                    retry_at = Instant::now() + SAVE_BACKOFF;
                }
            }
            finished.send_replace(number);
            let _ = timeout_at(started + file.interval(), requests.changed()).await;
        }
    }
}

/// Tells the state the result of a write of the sessions, which includes the disk's free space.
fn on_sessions_written(state: &mut State, written: &io::Result<(SegmentChanges, Option<u64>)>) {
    if let Ok((segments, _)) = written {
        state.on_segments_saved(segments);
    }
    state.set_free_bytes(written.as_ref().ok().and_then(|(_, free)| *free));
    state.set_durable(written.is_ok());
}

pub(super) async fn open_log<R: Format>(
    file: Option<PathBuf>,
    gateway: &Gateway,
) -> Result<(Option<Log>, Vec<R>), StartError> {
    let Some(file) = file else { return Ok((None, Vec::new())) };
    let name = file.display().to_string();
    let opened = env::blocking(move || Log::open(&file)).await;
    let (log, records) = opened
        .unwrap_or_else(|error| Err(io::Error::other(error)))
        .map_err(|reason| StartError::Unreadable { name: name.to_string(), reason })?;
    if let Some(copy) = &log.damaged {
        let says = format!("{name} was damaged, so messages may be missing or out of date.");
        let advice =
            format!("Check the disk, and restart the agent. {} is a copy.", copy.display());
        gateway.raise_alarm(Alarm::new("mqtt_file_damaged", says, advice));
    }
    Ok((Some(log), records))
}
