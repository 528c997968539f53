//! The task that writes a program's log, with group commit.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::Directory;
use super::recorder::Pending;
use crate::ordered::{AppliedLog, OrderedError};
use crate::store::copy::{Copy, Origin};
use crate::store::identity::StoreId;
use crate::store::replica::Replica;
use spinglass_node::alarms::{Alarm, Alarms};
use spinglass_node::env::{self, LockedFile, fs};
use spinglass_node::storage::Disk;
use spinglass_node::storage::LogFile;

const ALARM: &str = "program_log";
const ADVICE: &str = "free space on its disk, or set $XDG_STATE_HOME to a writable directory";
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// A new file begins once the commands exceed this size plus twice the snapshot's.
const COMMAND_BYTES_MAX: u64 = 4 << 20;
const PREALLOCATED_BYTES: u64 = 64 << 10;

enum Write {
    Snapshot(Box<Copy>),
    Append(Bytes),
}

/// The log of one replica. It has no file before its first snapshot.
struct Log {
    directory: Directory,
    file: Option<OpenFile>,
}

struct OpenFile {
    log: LogFile,
    snapshot_bytes: u64,
    /// Keeps the lock during a write that outlasts the task.
    _locked: Arc<LockedFile>,
}

impl Log {
    fn is_long(&self) -> bool {
        self.file
            .as_ref()
            .is_some_and(|it| it.log.end() > COMMAND_BYTES_MAX + 3 * it.snapshot_bytes)
    }

    fn write(&mut self, write: Write) -> io::Result<()> {
        let file = match &mut self.file {
            Some(file) => file,
            none => {
                let locked = self.directory.create()?;
                let log = LogFile::new(locked.path(), 0, PREALLOCATED_BYTES);
                none.insert(OpenFile { log, snapshot_bytes: 0, _locked: locked })
            }
        };
        match write {
            Write::Snapshot(copy) => {
                file.log.replace(&AppliedLog::begin(&copy.encode()), fs::replace)?;
                file.snapshot_bytes = file.log.end();
                Ok(())
            }
            Write::Append(commands) if commands.is_empty() => Ok(()),
            Write::Append(commands) => file.log.append(&mut Vec::from(commands)),
        }
    }
}

/// Writes what the replica's recorder collects, until that is stopped.
pub(in crate::store) async fn keep_writing(
    replica: Replica,
    directory: Directory,
    alarms: Arc<Alarms>,
) {
    let (recorder, disk) = (&replica.signals.recorder, Disk::new(&alarms));
    let mut log = Log { directory, file: None };
    let mut alarm = None;
    while let Some((write, changes)) = next_write(&replica, log.is_long()) {
        let attempt = move || {
            let result = log.write(write);
            (log, result)
        };
        let Ok((returned, result)) = disk.run(attempt).await else { return };
        log = returned;
        if let Err(error) = result {
            let path = log.directory.to_string();
            let says =
                format!("only programs keep the store, and {path} can't be written: {error}");
            alarm.get_or_insert_with(|| alarms.hold(Alarm::new(ALARM, says, ADVICE)));
            let cause = format!("the store can't be saved here: {error}; {ADVICE}");
            recorder.require_snapshot();
            recorder.on_written(changes, Some(OrderedError::File { path, cause }));
            env::sleep(RETRY_AFTER).await;
        } else {
            alarm = None;
            recorder.on_written(changes, None);
            recorder.changed().await;
        }
    }
}

fn next_write(replica: &Replica, is_log_long: bool) -> Option<(Write, u64)> {
    let generation = StoreId::of(replica.group().status().generation);
    replica.read(|state| {
        let (pending, changes) = replica.signals.recorder.take()?;
        let write = match pending {
            Pending::Commands(commands) if !is_log_long => Write::Append(commands.into_bytes()),
            Pending::Commands(_) | Pending::Snapshot => {
                let origin = Origin::ProgramLog;
                let copy = Copy { state: state.copy(), generation, is_displaced: false, origin };
                Write::Snapshot(Box::new(copy))
            }
        };
        Some((write, changes))
    })
}
