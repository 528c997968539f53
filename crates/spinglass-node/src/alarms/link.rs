//! Raises an alarm while a link loses so much that operations may time out.

use std::time::Duration;

use super::{Alarm, Alarms};
use crate::env::{self, Instant};

const LINK_LOSS: &str = "link_loss";
/// How long packet loss must last before the alarm is raised. The failure of many members looks
/// like loss too, but for a shorter time.
const RAISED_AFTER: Duration = Duration::from_secs(10);
/// How long the alarm stays raised after the packet loss has ended.
const RAISED_FOR: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(crate) struct LinkAlarm {
    lossy_since: Option<Instant>,
    /// When heavy packet loss was last observed; `None` unless the alarm is raised.
    lossy_at: Option<Instant>,
}

impl LinkAlarm {
    pub(crate) fn update(&mut self, is_lossy: bool, alarms: &Alarms) {
        self.lossy_since = is_lossy.then(|| self.lossy_since.unwrap_or_else(Instant::now));
        if self
            .lossy_since
            .is_some_and(|it| self.lossy_at.is_some() || it.elapsed() >= RAISED_AFTER)
        {
            self.lossy_at = Some(Instant::now());
            alarms.raise(Alarm::new(
                LINK_LOSS,
                "a link to other members loses over a quarter of the round trips, so messages are \
                 late and calls may time out",
                "`spinglass doctor` shows the paths. If the link is full, give each site a \
                 --region of its own, run fewer members behind it, or publish less",
            ));
        } else if self.lossy_at.take_if(|at| !env::is_within(Some(*at), RAISED_FOR)).is_some() {
            alarms.clear(LINK_LOSS);
        }
    }
}
