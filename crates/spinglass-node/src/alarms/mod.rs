//! Alarms: problems that a person can solve. The code that notices a problem raises the alarm here,
//! and clears it when the problem is over. The log, `spinglass doctor`, `/readyz`, the metrics and
//! the console all read this list.
//!
//! A loss is never over, so its alarm ends in another way: see `losses`.

pub(crate) mod limits;
pub(crate) mod link;
pub(crate) mod losses;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use self::losses::{Losses, Report, SaveLosses};
use crate::env;
use crate::member_names::MemberNames;

/// A problem at this member that a person can solve.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Alarm {
    /// The kind of problem in snake case, such as `clock`. There is at most one active alarm of
    /// each kind.
    pub kind: &'static str,
    /// The problem, in one sentence.
    pub says: String,
    /// Advice on how to solve the problem.
    pub advice: String,
    /// Whether this member can't do its work until the problem is over, and so is not ready.
    pub severe: bool,
    /// Whether it reports that data was lost. It then stays for an hour after it was last raised,
    /// or until it is dismissed.
    pub loss: bool,
    /// When the alarm was first raised.
    pub since: SystemTime,
}

impl Alarm {
    /// Creates a non-severe alarm that starts now, with the problem description `says` and the
    /// remedy `advice`.
    #[must_use]
    pub fn new(kind: &'static str, says: impl Into<String>, advice: impl Into<String>) -> Self {
        let (says, advice) = (says.into(), advice.into());
        Self { kind, says, advice, severe: false, loss: false, since: env::wall() }
    }

    /// Marks the alarm as severe: this member can't do its work until the problem is over.
    #[must_use]
    pub fn severe(self) -> Self {
        Self { severe: true, ..self }
    }

    /// Marks the alarm as the report of a loss, which ends by itself.
    #[must_use]
    pub fn loss(self) -> Self {
        Self { loss: true, ..self }
    }
}

/// The active alarms, at most one of each kind.
#[derive(Debug, Default)]
pub struct Alarms {
    active: Mutex<BTreeMap<&'static str, Alarm>>,
    /// The number of live `AlarmGuard`s for each alarm kind.
    holders: Mutex<BTreeMap<&'static str, usize>>,
    losses: Mutex<Losses>,
    pub(crate) member_names: Arc<MemberNames>,
}

/// Keeps an alarm raised. Dropping the last guard of an alarm kind clears the alarm.
#[derive(Debug)]
pub struct AlarmGuard<'a>(&'a Alarms, &'static str);

impl Drop for AlarmGuard<'_> {
    fn drop(&mut self) {
        let Self(alarms, kind) = *self;
        let mut holders = alarms.holders.lock().unwrap_or_else(PoisonError::into_inner);
        if *holders.entry(kind).and_modify(|count| *count -= 1).or_default() == 0 {
            alarms.clear(kind);
        }
    }
}

impl Alarms {
    /// Raises an alarm, or replaces the one of its kind and keeps its start time. Logs it if it is
    /// new or its text has changed. Member ids in its text are replaced by names.
    pub fn raise(&self, alarm: Alarm) {
        let alarm = Alarm { says: self.member_names.substitute(&alarm.says), ..alarm };
        if alarm.loss {
            return self.losses().raise(alarm, env::wall());
        }
        let Alarm { kind, says, advice, .. } = &alarm;
        let mut active = self.lock();
        let former = active.get(kind);
        if former.is_none_or(|former| former.says != *says) {
            tracing::warn!(alarm = kind, advice, "{says}");
        }
        let since = former.map_or(alarm.since, |former| former.since);
        active.insert(alarm.kind, Alarm { since, ..alarm });
    }

    /// Raises an alarm that several causes may share, until the guard is dropped.
    pub fn hold(&self, alarm: Alarm) -> AlarmGuard<'_> {
        let (mut holders, kind) =
            (self.holders.lock().unwrap_or_else(PoisonError::into_inner), alarm.kind);
        *holders.entry(kind).or_default() += 1;
        self.raise(alarm);
        AlarmGuard(self, kind)
    }

    /// Clears the alarm of this kind, if it is active.
    pub fn clear(&self, kind: &str) {
        self.losses().dismiss(|alarm| alarm.kind == kind);
        let ended = self.lock().remove(kind);
        if let Some(Alarm { says, .. }) = ended {
            tracing::info!(alarm = kind, "over: {says}");
        }
    }

    /// The active alarms, sorted by kind.
    pub fn active(&self) -> Vec<Alarm> {
        let mut active: Vec<Alarm> = self.lock().values().cloned().collect();
        active.extend(self.losses().active(env::wall()));
        active.sort_by_key(|alarm| alarm.kind);
        active
    }

    /// Ends the alarms about losses, and returns how many there were.
    pub fn dismiss_losses(&self) -> usize {
        let mut losses = self.losses();
        let count = losses.active(env::wall()).len();
        losses.dismiss(|_| true);
        count
    }

    /// Adds the losses of an earlier run, and saves all of them to `file` from now on.
    pub(crate) fn restore_losses(&self, earlier: Vec<Report>, file: Box<dyn SaveLosses>) {
        self.losses().restore(earlier, file);
    }

    pub(crate) fn follow_losses(&self) -> tokio::sync::mpsc::Receiver<Alarm> {
        self.losses().follow()
    }

    /// Waits for the last write of the losses. It also frees the saver, which refers to this list.
    pub(crate) async fn finish_saving(&self) {
        let file = self.losses().take_file();
        if let Some(file) = file {
            file.finish().await;
        }
    }

    fn losses(&self) -> MutexGuard<'_, Losses> {
        self.losses.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether an alarm of this kind is active. Losses do not count.
    pub fn is_raised(&self, kind: &str) -> bool {
        self.lock().contains_key(kind)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<&'static str, Alarm>> {
        self.active.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alarm_is_cleared_when_its_last_guard_is_dropped() {
        let alarms = Alarms::default();
        let [first, second] = [(); 2].map(|()| alarms.hold(Alarm::new("disk", "it hangs", "")));
        drop(first);
        assert!(alarms.is_raised("disk"));
        drop(second);
        assert!(!alarms.is_raised("disk"));
    }

    #[test]
    fn raising_an_active_alarm_updates_it_and_keeps_its_start_time() {
        let alarms = Alarms::default();
        let first = Alarm::new("clock", "it is 5 s off", "run NTP");
        alarms.raise(first.clone());
        alarms.raise(Alarm { since: SystemTime::UNIX_EPOCH, ..first.clone() }.severe());
        alarms.raise(Alarm::new("disk", "it is full", "make room"));
        let active = alarms.active();
        assert_eq!(active.len(), 2);
        assert_eq!(active[0], first.severe());
        alarms.clear("clock");
        alarms.clear("clock");
        assert_eq!(alarms.active()[0].kind, "disk");
    }
}
