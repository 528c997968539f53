//! Notices calls that get no answer although the store has a leader, as behind an overloaded link.

use std::pin::pin;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use super::Store;
use super::report::Availability;
use spinglass_node::env::{self, Instant};

/// How long a call waits before it counts as slow. That is longer than a failover, and shorter than
/// the timeout of an agent's calls.
pub(super) const SLOW_AFTER: Duration = Duration::from_secs(10);
/// How long a slow call is reported, so that its caller finds the reason after the timeout.
const REPORTED_FOR: Duration = Duration::from_secs(30);

/// When a call was last found to be slow.
#[derive(Debug, Default)]
pub(super) struct SlowCalls(Mutex<Option<Instant>>);

impl SlowCalls {
    pub(super) fn are_recent(&self) -> bool {
        env::is_within(*self.0.lock().unwrap_or_else(PoisonError::into_inner), REPORTED_FOR)
    }

    fn note(&self) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
    }
}

impl Store {
    /// Awaits a call, and notes if it is slow while no outage explains that.
    pub(super) async fn timed<T>(&self, call: impl Future<Output = T>) -> T {
        let mut call = pin!(call);
        loop {
            if let Some(result) = env::timeout(SLOW_AFTER, &mut call).await {
                return result;
            }
            if self.0.route.borrow().report.availability == Availability::Available {
                self.0.link.slow_calls.note();
                self.0.link.wake.notify_one();
            }
        }
    }
}
