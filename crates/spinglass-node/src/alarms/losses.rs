//! Alarms about lost data. Nobody may be watching at the moment of a loss, so its alarm stays for
//! an hour, or until an operator dismisses it. `STATE.losses` keeps it over a restart.

use std::collections::BTreeMap;
use std::fmt;
use std::pin::Pin;
use std::time::{Duration, SystemTime};

use tokio::sync::mpsc::{self, Receiver, Sender};

use super::Alarm;

const LASTS: Duration = Duration::from_secs(3600);
/// Losses come in bursts. Those of one kind are logged and saved at most once in this time, and
/// their alarm stays that much longer.
const REPORT_EVERY: Duration = Duration::from_secs(60);
/// No more kinds are read from the file.
pub(crate) const KINDS_MAX: usize = 64;

/// The alarms about losses, by kind.
#[derive(Debug, Default)]
pub(super) struct Losses {
    reports: BTreeMap<&'static str, Report>,
    file: Option<Box<dyn SaveLosses>>,
    follower: Option<Sender<Alarm>>,
}

#[derive(Debug, Clone)]
pub(crate) struct Report {
    pub(crate) alarm: Alarm,
    pub(crate) at: SystemTime,
}

/// The file that keeps the reports. It is a trait because the writer of files itself raises alarms.
pub(crate) trait SaveLosses: fmt::Debug + Send {
    fn save(&self, reports: Vec<Report>);

    /// Waits for the last write.
    fn finish(self: Box<Self>) -> Pin<Box<dyn Future<Output = ()> + Send>>;
}

impl Report {
    /// The time since the report. A clock that was set back does not prolong it by more than that.
    fn age(&self, now: SystemTime) -> Duration {
        now.duration_since(self.at).unwrap_or_else(|ahead| ahead.duration())
    }

    fn is_active(&self, now: SystemTime) -> bool {
        self.age(now) < LASTS + REPORT_EVERY
    }
}

impl Losses {
    /// Adds the `earlier` reports of a file, and keeps that file up to date from now on.
    pub(super) fn restore(&mut self, earlier: Vec<Report>, file: Box<dyn SaveLosses>) {
        let has_news = !self.reports.is_empty();
        for report in earlier {
            self.reports.entry(report.alarm.kind).or_insert(report);
        }
        self.file = Some(file);
        if has_news {
            self.save();
        }
    }

    /// Returns a queue that gets each further report, as often as it is logged.
    pub(super) fn follow(&mut self) -> Receiver<Alarm> {
        let (sender, receiver) = mpsc::channel(KINDS_MAX);
        self.follower = Some(sender);
        receiver
    }

    pub(super) const fn take_file(&mut self) -> Option<Box<dyn SaveLosses>> {
        self.file.take()
    }

    pub(super) fn raise(&mut self, mut alarm: Alarm, now: SystemTime) {
        if let Some(former) = self.reports.get(alarm.kind).filter(|it| it.is_active(now)) {
            if former.age(now) < REPORT_EVERY {
                return;
            }
            alarm.since = former.alarm.since;
        }
        tracing::warn!(alarm = alarm.kind, advice = alarm.advice, "{}", alarm.says);
        if let Some(follower) = &self.follower {
            // A full queue has enough reports to raise the agent's alarm.
            let _ = follower.try_send(alarm.clone());
        }
        self.reports.insert(alarm.kind, Report { alarm, at: now });
        self.save();
    }

    pub(super) fn dismiss(&mut self, is_dismissed: impl Fn(&Alarm) -> bool) {
        let count = self.reports.len();
        self.reports.retain(|_, report| !is_dismissed(&report.alarm));
        if self.reports.len() < count {
            self.save();
        }
    }

    pub(super) fn active(&self, now: SystemTime) -> Vec<Alarm> {
        let active = self.reports.values().filter(|report| report.is_active(now));
        active.map(|report| report.alarm.clone()).collect()
    }

    fn save(&self) {
        if let Some(file) = &self.file {
            file.save(self.reports.values().cloned().collect());
        }
    }
}

/// The alarm about a gap in a topic. The library's own topics have none, since their users recover
/// from gaps.
pub(crate) fn gap(topic: Option<&str>) -> Option<Alarm> {
    let says = match topic {
        Some(name) if name.starts_with('&') => return None,
        Some(name) => format!("a subscriber here has lost messages of {name:?}"),
        None => String::from("a subscriber here has lost messages"),
    };
    let advice = "their sender had stopped, or no longer kept them: to cover a longer outage, \
                  raise --history-max and --history-age at the senders";
    Some(Alarm::new("messages_lost", says, advice).loss())
}

/// The alarm about messages that did not fit a subscriber's queue.
pub(crate) fn lagged() -> Alarm {
    let says = "a subscriber here was too slow, and has lost messages";
    Alarm::new("messages_lagged", says, "read faster, filter, or lower the senders' --pace").loss()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loss_stays_for_an_hour_after_its_last_occurrence() {
        let (mut losses, start) = (Losses::default(), SystemTime::UNIX_EPOCH);
        let last = start + REPORT_EVERY / 2;
        losses.raise(lagged(), start);
        losses.raise(lagged(), last);
        assert_eq!(losses.active(last + LASTS).len(), 1);
        assert_eq!(losses.active(last + LASTS + REPORT_EVERY), []);
    }
}
