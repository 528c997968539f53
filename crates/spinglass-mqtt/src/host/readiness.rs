//! The waits of a starting broker, and whether its clients' input may be old.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::{Host, TICK};
use crate::alarms::Problem;

use spinglass::env::{sleep, timeout_at};

/// How long a starting broker waits for other agents' retained messages before it counts as ready
/// anyway.
const FETCH_TIMEOUT: Duration = Duration::from_secs(120);
/// How long a starting broker waits for its restored sessions to be announced and up to date.
const CATCH_UP_MS: u64 = 15_000;
/// How long after its start a broker has heard all that it can reach, once it has heard any, and
/// how long it waits for the first.
const MET_AFTER: Duration = Duration::from_secs(3);
const ALONE_AFTER: Duration = Duration::from_secs(6);
/// How long after its start a broker delays subscriptions for the retained messages.
const RETAINED_WITHIN: Duration = Duration::from_secs(4);
/// The broker counts as stalled if more milliseconds than this pass between two updates of its
/// state's clock.
const STALL_MS: u64 = 1_000;
/// The period after a broker stall, in milliseconds, during which new connections are assumed to
/// have been waiting in the accept backlog.
const BACKLOG_MS: u64 = 3_000;

impl Host {
    pub(super) async fn fetch_retained(self: Arc<Self>) {
        let mut was_complete = false;
        loop {
            let (is_complete, is_late) =
                (*self.is_complete.borrow(), self.started.elapsed() > FETCH_TIMEOUT);
            let is_done = self.with(|state| {
                was_complete |= is_complete
                    .iter()
                    .all(|it| it.is_some_and(|it| it || state.agent_count() == 1))
                    && !state.lacks_retained();
                state.own.is_fetching = !was_complete && !is_late;
                state.settle_inherited_wills();
                let is_busy =
                    state.is_catching_up() || state.has_arrivals() || state.awaits_replicas();
                was_complete
                    && !state.awaits_retained()
                    && !(is_busy && state.clock.ms < CATCH_UP_MS)
            });
            if is_late {
                self.report(Problem::Incomplete, "");
            }
            if is_done || is_late {
                break;
            }
            sleep(TICK / 2).await;
        }
        self.is_ready.send_replace(true);
    }

    /// Waits until sessions have the messages that were acknowledged before a crash, which new ones
    /// must not overtake.
    pub(crate) async fn recover(&self) {
        while self.lock().is_recovering() && self.started.elapsed() < ALONE_AFTER {
            sleep(TICK / 10).await;
        }
        self.note_stall(self.started.elapsed().as_millis() as u64, 0);
    }

    /// Gives a starting broker a moment to fetch the retained messages for a new subscription. If
    /// that takes longer, the subscription gets them as they arrive.
    pub(crate) async fn await_retained(&self) {
        if !*self.is_ready.borrow() {
            let mut is_ready = self.is_ready.subscribe();
            timeout_at(self.started + RETAINED_WITHIN, is_ready.wait_for(|it| *it)).await;
        }
    }

    /// Waits until a starting broker knows whom to ask for a client's session and earlier messages.
    pub(super) async fn meet_fleet(&self) {
        loop {
            let has_clients = self.is_complete.borrow()[1].is_some();
            let limit = if self.lock().agent_count() > 1 { MET_AFTER } else { ALONE_AFTER };
            if has_clients || self.started.elapsed() >= limit {
                return;
            }
            sleep(TICK / 2).await;
        }
    }

    pub(super) fn note_stall(&self, now_ms: u64, since_ms: u64) {
        if now_ms > since_ms + STALL_MS {
            self.backlog_until_ms.store(now_ms + BACKLOG_MS, Ordering::Relaxed);
        }
    }

    pub(crate) fn has_stalled(&self) -> bool {
        self.with(|state| state.clock.ms) < self.backlog_until_ms.load(Ordering::Relaxed)
    }
}
