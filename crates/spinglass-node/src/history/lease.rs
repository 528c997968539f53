//! Keeps a catch-up's lease at its publisher, and says whether its program makes progress.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use spinglass_core::MemberId;

use super::Service;
use super::wire::{Call, Cursor, Hold};
use crate::connection::Priority;
use crate::delivery::past::Topics;
use crate::delivery::subscription::SharedQueue;
use crate::env::{self, Instant};
use crate::history_log::ReaderState;

/// A lease is renewed this often at least. A change is reported after `CHANGE_TIME`, since a
/// publisher may be waiting for it.
const RENEWAL_TIME: Duration = Duration::from_secs(1);
const CHANGE_TIME: Duration = Duration::from_millis(100);
/// A program that has taken nothing for this long is paused.
const PAUSED_AFTER: Duration = Duration::from_secs(60);
pub(super) const CALL_PATIENCE: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Lease {
    reader: u64,
    queue: SharedQueue,
    topics: Topics,
    state: Mutex<State>,
}

#[derive(Debug, Clone, Copy)]
struct State {
    cursor: Cursor,
    /// Whether the publisher answers. Otherwise only the catch-up's own calls go on.
    is_connected: bool,
    /// The queue's count of progress, and when that last changed.
    progress: u64,
    progressed: Option<Instant>,
}

impl Lease {
    pub(super) fn new(queue: SharedQueue, topics: Topics, cursor: Cursor) -> Self {
        let state =
            State { cursor, is_connected: false, progress: queue.progress(), progressed: None };
        Self { reader: env::random(), queue, topics, state: Mutex::new(state) }
    }

    fn change<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        change(&mut self.state.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(super) fn move_to(&self, cursor: Cursor) {
        self.change(|state| state.cursor = cursor);
    }

    pub(super) fn set_connected(&self, is_connected: bool) {
        self.change(|state| state.is_connected = is_connected);
    }

    pub(super) fn hold(&self) -> Hold {
        let (progress, has_room) = (self.queue.progress(), self.queue.has_room() == Some(true));
        let (cursor, progressed) = self.change(|state| {
            if std::mem::replace(&mut state.progress, progress) != progress {
                state.progressed = Some(Instant::now());
            }
            (state.cursor, state.progressed)
        });
        let state = if !self.queue.wanted().is_leased() {
            ReaderState::Unleased
        } else if has_room || env::is_within(progressed, PAUSED_AFTER) {
            ReaderState::Reading
        } else {
            ReaderState::Paused
        };
        Hold { reader: self.reader, cursor, state, topics: self.topics.clone() }
    }

    /// Runs until it is dropped.
    pub(super) async fn keep(&self, service: &Service, publisher: MemberId) {
        let (mut last, mut renewed) = (self.hold(), Instant::now());
        loop {
            env::sleep(CHANGE_TIME).await;
            if !self.change(|state| state.is_connected) {
                env::sleep(RENEWAL_TIME).await;
                continue;
            }
            let hold = self.hold();
            if hold != last || renewed.elapsed() >= RENEWAL_TIME {
                (last, renewed) = (hold.clone(), Instant::now());
                // The catch-up's own calls find out why one fails.
                let _ =
                    service.call(publisher, &Call::Hold(hold), Priority::High, CALL_PATIENCE).await;
            }
        }
    }

    pub(super) async fn release(&self, service: &Service, publisher: MemberId) {
        if self.change(|state| state.is_connected) {
            let call = Call::Release { reader: self.reader };
            // The lease also ends by itself.
            let _ = service.call(publisher, &call, Priority::High, CALL_PATIENCE).await;
        }
    }
}
