//! When a starting broker may serve clients, and whether their input may be old.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::{Host, TICK};
use crate::alarms::Problem;

use spinglass::env::sleep;

/// How long a starting broker waits for other agents' retained messages before it serves clients
/// anyway.
const FETCH_TIMEOUT: Duration = Duration::from_secs(120);
/// How long a starting broker waits for its restored sessions to be announced and up to date.
const CATCH_UP_MS: u64 = 15_000;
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
                state.is_fetching = !was_complete && !is_late;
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
        self.note_stall(self.started.elapsed().as_millis() as u64, 0);
        self.is_ready.send_replace(true);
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
