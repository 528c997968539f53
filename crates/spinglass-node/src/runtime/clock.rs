//! The clock for the core: monotonic since the node's start, and the wall clock's time. The core
//! finds out how far the wall clock is off; this module raises the alarm.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use spinglass_core::{Instant, Now};
use tokio::sync::watch;

use crate::alarms::{Alarm, Alarms};
use crate::env;
use crate::runtime::status::NodeStatus;

/// The name of the alarm that is active while this host's wall clock differs from its neighbours'.
const ALARM: &str = "clock";

/// A node's clock; it starts at zero.
#[derive(Debug, Clone, Copy)]
pub struct Clock {
    start: env::Instant,
}

impl Clock {
    /// A clock that starts now.
    pub fn start() -> Self {
        Self { start: env::Instant::now() }
    }

    /// Returns the current monotonic and wall-clock time, which every call to the protocol core
    /// takes.
    pub(crate) fn now(&self) -> Now {
        let wall_ms = u64::try_from(env::unix_time().as_millis()).unwrap_or(u64::MAX);
        Now { monotonic: self.monotonic(), wall_ms }
    }

    /// The current monotonic time.
    pub fn monotonic(&self) -> Instant {
        Instant::START + self.start.elapsed()
    }

    /// Converts a monotonic `instant` to wall-clock time, using the wall clock's current setting.
    pub(crate) fn wall_at(&self, instant: Instant) -> SystemTime {
        let ago = self.monotonic().since(instant);
        env::wall().checked_sub(ago).unwrap_or(UNIX_EPOCH)
    }

    /// Converts a protocol instant to a system instant, for use as the event loop's timer deadline.
    pub(crate) fn deadline(&self, instant: Instant) -> env::Instant {
        self.start + instant.since(Instant::START)
    }
}

/// Keeps the clock skew alarm raised while the node applies a correction to this host's time. Runs
/// until the node stops.
pub(crate) async fn watch(mut node_status: watch::Receiver<NodeStatus>, alarms: Arc<Alarms>) {
    loop {
        let correction_ms = node_status.borrow_and_update().correction_ms;
        if correction_ms == 0 {
            alarms.clear(ALARM);
        } else {
            alarms.raise(alarm_for(correction_ms));
        }
        if node_status
            .wait_for(|node_status| node_status.correction_ms != correction_ms)
            .await
            .is_err()
        {
            return;
        }
    }
}

/// Builds the alarm that reports how far, and in which direction, this host's clock is off.
fn alarm_for(correction_ms: i64) -> Alarm {
    let side = if correction_ms < 0 { "ahead of" } else { "behind" };
    let off = rounded(Duration::from_millis(correction_ms.unsigned_abs()));
    let says = format!(
        "this machine's clock is {off} {side} that of most neighbours, so what this member issues \
         is dated by theirs"
    );
    Alarm::new(ALARM, says, "set it, and keep it right by NTP: `timedatectl set-ntp true`")
}

/// Formats a duration in the unit that gives it about two digits, such as "5 min".
fn rounded(time: Duration) -> String {
    let seconds = time.as_secs_f64();
    let units = [(1.0, "s", 100.0), (60.0, "min", 100.0), (3600.0, "h", 48.0)];
    let unit = units.into_iter().find(|(unit, _, most)| seconds / unit < *most);
    let (unit, name, _) = unit.unwrap_or((86_400.0, "days", 0.0));
    format!("{:.0} {name}", seconds / unit)
}

/// Returns a random duration from zero to `time`, as jitter, so that many members do not act at
/// once.
pub fn random_part(time: Duration) -> Duration {
    let drawn = u16::from_le_bytes(env::crypto::random_bytes());
    time.mul_f64(f64::from(drawn) / f64::from(u16::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clock_skew_alarm_reports_the_size_and_direction_of_the_offset() {
        for (correction_ms, expected) in [
            (-299_600, "5 min ahead of"),
            (7_200_400, "2 h behind"),
            (-12_300, "12 s ahead of"),
            (i64::MAX / 4, "days behind"),
        ] {
            let Alarm { says, .. } = alarm_for(correction_ms);
            assert!(says.contains(expected), "{says}");
        }
    }
}
