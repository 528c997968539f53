//! Keeps a file up to date. While the disk refuses a write there is an alarm, and the write is
//! tried again.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use crate::alarms::Alarm;
use crate::env::{Scoped, fs, timeout};
use crate::storage::Disk;

const RETRY_AFTER: Duration = Duration::from_secs(2);
/// How long a caller waits for its change to be on the disk.
const SAVE_WITHIN: Duration = Duration::from_secs(5);

/// Writes the whole content of the file at the given path. It blocks, and may be called again.
pub type Write = Arc<dyn Fn(&Path) -> io::Result<()> + Send + Sync>;

/// A file that a [`Saver`] writes.
#[derive(Debug)]
pub struct SavedFile {
    /// Where it is.
    pub path: PathBuf,
    /// The kind of the alarm while it can't be written.
    pub alarm: &'static str,
    /// The risk meanwhile, as a clause: "a restart would forget …".
    pub risk: &'static str,
}

/// Writes the latest content of a file in a task of its own. Changes that arrive during one write
/// go into the next.
#[derive(Debug)]
pub struct Saver {
    requests: watch::Sender<Request>,
    progress: SaveProgress,
    task: Scoped,
}

/// Lets callers wait for a [`Saver`].
#[derive(Debug, Clone)]
pub struct SaveProgress(watch::Receiver<Outcome>);

#[derive(Clone, Default)]
struct Request {
    revision: u64,
    write: Option<Write>,
}

impl std::fmt::Debug for Request {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Request").field("revision", &self.revision).finish_non_exhaustive()
    }
}

#[derive(Debug, Clone, Default)]
struct Outcome {
    revision: u64,
    error: Option<String>,
}

impl Saver {
    /// Starts a saver that has nothing to write yet.
    #[must_use]
    pub fn spawn(disk: Disk, file: SavedFile) -> Self {
        let (requests, pending) = watch::channel(Request::default());
        let (outcome, outcomes) = watch::channel(Outcome::default());
        let task = Scoped::spawn(keep_writing(disk, file, pending, outcome));
        Self { requests, progress: SaveProgress(outcomes), task }
    }

    /// Requests a write, in place of any that has not begun. Revisions must not fall.
    pub fn save(&self, revision: u64, write: Write) {
        self.requests.send_replace(Request { revision, write: Some(write) });
    }

    /// Notes that `revision` has the content of the last request.
    pub fn skip(&self, revision: u64) {
        self.requests.send_modify(|request| request.revision = revision);
    }

    /// Returns a handle by which to wait for writes.
    #[must_use]
    pub fn progress(&self) -> SaveProgress {
        self.progress.clone()
    }

    /// Waits until the last request is written, or one more attempt has failed.
    pub(crate) async fn finish(self) {
        drop(self.requests);
        self.task.join().await;
    }
}

impl SaveProgress {
    /// Waits until `revision` or a later one is on the disk.
    ///
    /// # Errors
    /// A text for the operator, if the write has failed or takes too long. It is still tried.
    pub async fn wait(mut self, revision: u64) -> Result<(), String> {
        let attempted = self.0.wait_for(|outcome| outcome.revision >= revision);
        match timeout(SAVE_WITHIN, attempted).await {
            Some(Ok(outcome)) => outcome.error.clone().map_or(Ok(()), Err),
            Some(Err(_)) | None => {
                Err("it is not saved yet, so a restart may forget it: check the disk".into())
            }
        }
    }
}

async fn keep_writing(
    disk: Disk,
    file: SavedFile,
    mut requests: watch::Receiver<Request>,
    outcome: watch::Sender<Outcome>,
) {
    let (mut written, mut is_last): (Option<Write>, _) = (None, false);
    loop {
        let Request { revision, write } = requests.borrow_and_update().clone();
        let is_new = |write: &Write| written.as_ref().is_none_or(|it| !Arc::ptr_eq(it, write));
        let mut error = None;
        if let Some(write) = write.filter(is_new) {
            let (path, attempt) = (file.path.clone(), Arc::clone(&write));
            let result = disk.run(move || attempt(&path)).await;
            match result.unwrap_or_else(|error| Err(io::Error::other(error))) {
                Ok(()) => {
                    written = Some(write);
                    disk.alarms().clear(file.alarm);
                }
                Err(cause) => {
                    let alarm = file.alarm_for(&cause);
                    error = Some(format!("{}; {}", alarm.says, alarm.advice));
                    disk.alarms().raise(alarm);
                }
            }
        }
        let has_failed = error.is_some();
        outcome.send_replace(Outcome { revision, error });
        if is_last {
            return;
        }
        let changed = if has_failed {
            timeout(RETRY_AFTER, requests.changed()).await.unwrap_or(Ok(()))
        } else {
            requests.changed().await
        };
        is_last = changed.is_err();
    }
}

impl SavedFile {
    /// Reads and decodes the file at a start; `None` if there is none. A file that cannot be read
    /// is set aside, where no later write replaces it, and raises an alarm. This blocks.
    pub fn read<T>(&self, disk: &Disk, decode: impl FnOnce(&[u8]) -> Option<T>) -> Option<T> {
        let cause = match fs::read(&self.path) {
            Ok(bytes) => match decode(&bytes?) {
                Some(content) => return Some(content),
                None => String::from("it is damaged, or of a later version"),
            },
            Err(error) => error.to_string(),
        };
        let aside = fs::beside(&self.path, ".damaged");
        let kept = if fs::rename(&self.path, &aside).is_ok() { &aside } else { &self.path };
        let says = format!(
            "the member has started without all or part of {}: {cause}",
            self.path.display()
        );
        let advice = format!("check the disk, and repeat what is missing; see {}", kept.display());
        disk.alarms().raise(Alarm::new("file_damaged", says, advice).loss());
        None
    }

    fn alarm_for(&self, error: &io::Error) -> Alarm {
        let says = format!("{} can't be written, so {}: {error}", self.path.display(), self.risk);
        Alarm::new(self.alarm, says, advice_for(error))
    }
}

/// Returns the advice for a file of the member's state that can't be written.
pub fn advice_for(error: &io::Error) -> String {
    let advice = match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => "free space on its disk",
        io::ErrorKind::NotFound => "create its folder, or give --data-dir another path",
        io::ErrorKind::PermissionDenied => "let the user that the agent runs as write there",
        io::ErrorKind::ReadOnlyFilesystem => {
            "mount its disk for writing, or give --data-dir another path"
        }
        _ => "check its disk, or give --data-dir another path",
    };
    format!("{advice}: it is tried again every few seconds")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alarms::Alarms;

    #[tokio::test]
    async fn a_refused_write_raises_an_alarm_and_is_tried_again() {
        let (parent, alarms) = (tempfile::tempdir().unwrap(), Arc::<Alarms>::default());
        let path = parent.path().join("missing/file");
        let file = SavedFile { path: path.clone(), alarm: "file", risk: "it is forgotten" };
        let saver = Saver::spawn(Disk::new(&alarms), file);
        saver.save(1, Arc::new(|path| std::fs::write(path, "content")));
        let refusal = saver.progress().wait(1).await.unwrap_err();
        assert!(refusal.contains("it is forgotten") && alarms.is_raised("file"), "{refusal}");

        std::fs::create_dir(path.parent().unwrap()).unwrap();
        saver.progress().0.wait_for(|outcome| outcome.error.is_none()).await.unwrap();
        assert_eq!(std::fs::read_to_string(path).unwrap(), "content");
        assert!(!alarms.is_raised("file"));
    }
}
