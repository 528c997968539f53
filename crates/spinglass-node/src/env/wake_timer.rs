//! The timer of an event loop whose deadline may change in each turn.

use std::pin::Pin;
use std::task::Context;
use std::time::Duration;

use super::time::{Instant, Sleep, sleep};

/// Wakes a task at a deadline. The timer is armed anew only when the deadline changes.
#[derive(Debug)]
pub struct WakeTimer {
    sleep: Sleep,
    armed_for: Option<Instant>,
}

impl Default for WakeTimer {
    fn default() -> Self {
        Self { sleep: sleep(Duration::ZERO), armed_for: None }
    }
}

impl WakeTimer {
    /// Returns whether the timer for `deadline` has fired. If not, it wakes the task of `cx` then.
    pub fn poll_until(&mut self, deadline: Instant, cx: &mut Context<'_>) -> bool {
        if self.armed_for != Some(deadline) {
            // A timer that is reset to a later time still wakes the process at the former one.
            self.sleep.replace(deadline);
            self.armed_for = Some(deadline);
        }
        let has_fired = Pin::new(&mut self.sleep).poll(cx).is_ready();
        if has_fired {
            self.armed_for = None;
        }
        has_fired
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::task::Poll;

    use super::super::simulated::Simulation;
    use super::*;

    #[test]
    fn the_timer_fires_at_the_latest_deadline_that_it_was_given() {
        let waited = Simulation::new(1).block_on(async {
            let (mut timer, start) = (WakeTimer::default(), Instant::now());
            poll_fn(|cx| {
                assert!(!timer.poll_until(start + Duration::from_secs(1), cx));
                Poll::Ready(())
            })
            .await;
            poll_fn(|cx| {
                let has_fired = timer.poll_until(start + Duration::from_secs(3), cx);
                if has_fired { Poll::Ready(()) } else { Poll::Pending }
            })
            .await;
            start.elapsed()
        });
        assert_eq!(waited.as_secs(), 3);
    }
}
