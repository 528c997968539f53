//! The work that an ordered group does beside its task: writing its log, and encoding snapshots.

use std::task::{Context, Poll};
use std::time::Duration;

use spinglass_order::{Index, Input};

use super::application::Application;
use super::engine::Engine;
use super::position::Position;
use super::snapshot_writer::{Saved, SnapshotWriter};
use super::wal_writer::WalWriter;

pub(super) struct Storage {
    wal: Option<WalWriter>,
    /// The number of the latest log record that became durable since the last turn.
    stored: Option<u64>,
    snapshots: SnapshotWriter,
    /// A snapshot whose encoding has finished since the last turn.
    saved: Option<Saved>,
}

impl Storage {
    pub(super) fn new(wal: Option<WalWriter>) -> Self {
        Self { wal, stored: None, snapshots: SnapshotWriter::default(), saved: None }
    }

    /// Whether the member has a write-ahead log.
    pub(super) const fn is_durable(&self) -> bool {
        self.wal.is_some()
    }

    /// Returns whether there is something to report.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>) -> bool {
        if let Some(wal) = &mut self.wal
            && let Poll::Ready(stored) = wal.poll_stored(cx)
        {
            self.stored = Some(stored);
        }
        self.saved = self.snapshots.poll(cx);
        self.stored.is_some() || self.saved.is_some()
    }

    /// Reports finished writes and snapshots to the engine.
    pub(super) fn report(&mut self, engine: &mut Engine, now: Duration) {
        if let Some(stored) = self.stored.take() {
            engine.input(now, Input::Stored(stored));
        }
        if let Some(saved) = self.saved.take() {
            engine.snapshot_encoded(now, saved);
        }
    }

    pub(super) fn wants_checkpoint(&self) -> bool {
        self.wal.as_ref().is_some_and(WalWriter::wants_new)
    }

    /// Submits the engine's writes to the log.
    pub(super) fn write(&mut self, engine: &mut Engine) {
        let Some(wal) = &mut self.wal else { return };
        while let Some(write) = engine.poll_write() {
            wal.write(write);
        }
    }

    /// Returns the snapshot if it is small enough to be encoded at once.
    pub(super) fn begin_snapshot(
        &mut self,
        at: Index,
        position: Position,
        application: &mut dyn Application,
    ) -> Option<Saved> {
        self.snapshots.begin(at, position, application)
    }

    /// Waits for the last writes.
    pub(super) async fn finish(self) {
        if let Some(wal) = self.wal {
            wal.finish().await;
        }
    }
}
