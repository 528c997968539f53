//! Alarms about lost data. Nobody may be watching at the moment of a loss, so its alarm stays for
//! an hour, or until an operator dismisses it. `STATE.losses` keeps it over a restart.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use spinglass_crypto::beside;
use tokio::sync::mpsc::{self, Receiver, Sender};

use super::Alarm;
use crate::env;
use crate::storage::{Disk, SavedFile, Saver};

const LASTS: Duration = Duration::from_secs(3600);
/// Losses come in bursts. Those of one kind are logged and saved at most once in this time, and
/// their alarm stays that much longer.
const REPORT_EVERY: Duration = Duration::from_secs(60);
const FORMAT: u32 = 1;
/// No more kinds are read from the file.
const KINDS_MAX: usize = 64;

/// The alarms about losses, by kind.
#[derive(Debug, Default)]
pub(super) struct Losses {
    reports: BTreeMap<&'static str, Report>,
    saver: Option<Saver>,
    follower: Option<Sender<Alarm>>,
}

#[derive(Debug)]
struct Report {
    alarm: Alarm,
    at: SystemTime,
}

#[derive(Serialize, Deserialize)]
struct Content {
    format: u32,
    losses: Vec<SavedReport>,
}

#[derive(Serialize, Deserialize)]
struct SavedReport {
    kind: String,
    says: String,
    advice: String,
    since: SystemTime,
    at: SystemTime,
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
    /// Reads the file beside `state`, and saves changes there.
    pub(super) fn open(state: &Path, disk: Disk) -> Self {
        let risk = "a restart would end the alarms about losses";
        let file = SavedFile { path: beside(state, ".losses"), alarm: "losses_file", risk };
        let decode = |bytes: &[u8]| {
            serde_json::from_slice(bytes).ok().filter(|content: &Content| content.format == FORMAT)
        };
        let saved = file.read(&disk, decode).map(|content| content.losses).unwrap_or_default();
        let mut reports = BTreeMap::new();
        for SavedReport { kind, says, advice, since, at } in saved.into_iter().take(KINDS_MAX) {
            // Kinds are static strings, and these few are read once for each start.
            let alarm = Alarm { since, ..Alarm::new(kind.leak(), says, advice).loss() };
            reports.insert(alarm.kind, Report { alarm, at });
        }
        Self { reports, saver: Some(Saver::spawn(disk, file)), follower: None }
    }

    /// Adds what an earlier run has saved to the losses of this one.
    pub(super) fn merge(&mut self, mut earlier: Self) {
        let has_news = !self.reports.is_empty();
        earlier.reports.append(&mut self.reports);
        *self = earlier;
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

    pub(super) const fn take_saver(&mut self) -> Option<Saver> {
        self.saver.take()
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
        let Some(saver) = &self.saver else { return };
        let mut losses = Vec::new();
        for Report { alarm, at } in self.reports.values() {
            let Alarm { kind, says, advice, since, .. } = alarm.clone();
            losses.push(SavedReport { kind: kind.into(), says, advice, since, at: *at });
        }
        let content = Content { format: FORMAT, losses };
        let write = move |path: &Path| env::fs::replace(path, &serde_json::to_vec(&content)?);
        saver.save(0, Arc::new(write));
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
    use crate::alarms::Alarms;

    #[test]
    fn a_loss_stays_for_an_hour_after_its_last_occurrence() {
        let (mut losses, start) = (Losses::default(), SystemTime::UNIX_EPOCH);
        let last = start + REPORT_EVERY / 2;
        losses.raise(lagged(), start);
        losses.raise(lagged(), last);
        assert_eq!(losses.active(last + LASTS).len(), 1);
        assert_eq!(losses.active(last + LASTS + REPORT_EVERY), []);
    }

    #[tokio::test]
    async fn a_loss_and_its_dismissal_outlast_a_restart() {
        let directory = tempfile::tempdir().unwrap();
        let start = || {
            let alarms = Arc::<Alarms>::default();
            alarms.save_losses(&directory.path().join("state"));
            alarms
        };
        let first = start();
        first.raise(lagged());
        first.finish_saving().await;

        let second = start();
        assert_eq!(second.active(), first.active());
        assert_eq!(second.dismiss_losses(), 1);
        second.raise(gap(Some("news")).unwrap());
        second.finish_saving().await;
        let kinds: Vec<&str> = start().active().iter().map(|alarm| alarm.kind).collect();
        assert_eq!(kinds, ["messages_lost"]);
    }
}
