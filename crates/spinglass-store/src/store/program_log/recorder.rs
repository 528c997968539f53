//! The commands that a replica has applied and that are not yet in its program's log.

use std::sync::{Mutex, MutexGuard, PoisonError};

use spinglass_core::MemberId;
use tokio::sync::{Notify, watch};

use crate::ordered::{AppliedLog, OrderedError, Position};

/// Beyond this many bytes of waiting commands, a snapshot replaces them.
const WAITING_BYTES_MAX: usize = 64 << 20;

/// The records that the next write adds to the log.
#[derive(Debug)]
pub(super) enum Pending {
    /// The whole state, in a new file.
    Snapshot,
    Commands(AppliedLog),
}

#[derive(Debug, Default)]
struct Queue {
    /// `None` while the replica keeps no log.
    pending: Option<Pending>,
    /// The number of changes so far.
    changes: u64,
}

/// The result of the latest write, which covered this number of changes.
#[derive(Debug, Clone, Default)]
struct Outcome {
    changes: u64,
    error: Option<OrderedError>,
}

#[derive(Debug, Default)]
pub(in crate::store) struct Recorder {
    queue: Mutex<Queue>,
    changed: Notify,
    outcome: watch::Sender<Outcome>,
}

impl Recorder {
    pub(in crate::store) fn start(&self) {
        let mut queue = self.queue();
        queue.pending = Some(Pending::Snapshot);
        queue.changes += 1;
    }

    /// Ends the log. Callers that wait for it get `error`.
    pub(in crate::store) fn stop(&self, error: Option<OrderedError>) {
        let mut queue = self.queue();
        queue.pending = None;
        self.outcome.send_replace(Outcome { changes: queue.changes, error });
    }

    pub(in crate::store) fn on_command(&self, at: Position, from: MemberId, command: &[u8]) {
        self.change(|pending| match pending {
            Pending::Commands(log) if log.command_bytes() < WAITING_BYTES_MAX => {
                log.push(at, from, command);
            }
            _ => *pending = Pending::Snapshot,
        });
    }

    /// Notes that the state was replaced as a whole, or that the file lacks a part of it.
    pub(in crate::store) fn require_snapshot(&self) {
        self.change(|pending| *pending = Pending::Snapshot);
    }

    /// Waits until all that the replica has applied is on the disk, if it keeps a log.
    ///
    /// # Errors
    /// The log cannot be written.
    pub(in crate::store) async fn flush(&self) -> Result<(), OrderedError> {
        let changes = match &*self.queue() {
            Queue { pending: None, .. } => return Ok(()),
            Queue { changes, .. } => *changes,
        };
        let mut outcomes = self.outcome.subscribe();
        let outcome = outcomes.wait_for(|outcome| outcome.changes >= changes).await;
        outcome.map_err(|_| OrderedError::Closed)?.error.clone().map_or(Ok(()), Err)
    }

    pub(super) async fn changed(&self) {
        self.changed.notified().await;
    }

    /// Takes the next write, and the number of changes that it covers. The state must not change
    /// meanwhile.
    pub(super) fn take(&self) -> Option<(Pending, u64)> {
        let mut queue = self.queue();
        let next = Pending::Commands(AppliedLog::default());
        let pending = std::mem::replace(queue.pending.as_mut()?, next);
        Some((pending, queue.changes))
    }

    pub(super) fn on_written(&self, changes: u64, error: Option<OrderedError>) {
        self.outcome.send_replace(Outcome { changes, error });
    }

    fn change(&self, change: impl FnOnce(&mut Pending)) {
        let mut queue = self.queue();
        let Some(pending) = &mut queue.pending else { return };
        change(pending);
        queue.changes += 1;
        self.changed.notify_one();
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
