//! The log of events about machines and zones, and the machines that failed.
//!
//! Invariants: entries have ascending numbers; there are at most [`EVENTS_MAX`] entries, and no
//! entry or failed machine is older than [`KEPT_FOR`]. When full, the oldest is dropped.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::{MemberId, Row};

use super::failures::Failures;
use crate::types::iso_8601;

/// The maximum number of events in the agent's history, which take about 2 MB in the worst case.
const EVENTS_MAX: usize = 4096;
/// How long events and records of failed machines are kept.
const KEPT_FOR: Duration = Duration::from_secs(24 * 3600);
/// The time within which a departed machine must rejoin for this to be logged as a restart. A
/// reboot takes about a minute.
const RESTART_WITHIN: Duration = Duration::from_secs(120);
/// Maximum length of an event's detail, in characters: members choose some of these texts.
const DETAIL_MAX: usize = 200;

/// The type of an event in the agent's history of machines, zones and alarms.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EventKind {
    /// A machine joined the region.
    Joined,
    /// A machine announced its departure and left gracefully.
    Left,
    /// A machine stopped responding without announcing its departure.
    Failed,
    /// A machine left or failed, and came back within two minutes.
    Restarted,
    /// Other agents cannot reach a machine.
    Doubtful,
    /// A member was proven to have signed two different packets or table rows with the same
    /// sequence number.
    Equivocated,
    /// A zone's published summary row does not match the table rows that it aggregates.
    FalseSummary,
    /// An agent raised an alarm about a fault that it has detected.
    Alarm,
    /// An alarm that an agent had raised was cleared.
    AlarmOver,
    /// A zone outside the own region has more machines than before.
    Grew,
    /// A zone outside the own region has fewer machines than before.
    Shrank,
}

/// One event in the agent's history of machines, zones and alarms, as returned to API clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventInfo {
    /// The time at which this agent noticed the event, in ISO 8601.
    pub at: String,
    /// The type of the event, such as a machine joining or failing.
    pub kind: EventKind,
    /// The region of the affected machine, or the affected zone for an event about a zone.
    pub zone: String,
    /// The name of the affected machine, or the zone's path for an event about a zone.
    pub name: String,
    /// The member id of the affected machine. `None` for an event about a zone's size.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// Details that depend on `kind`: the cause, the alarm's text, or the number of machines by
    /// which a zone grew or shrank.
    pub detail: String,
}

/// The agent's recorded events about machines, zones and alarms, and the time since which they are
/// complete.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryInfo {
    /// The time since which the event history is complete, in ISO 8601.
    pub begins: String,
    /// The events, oldest first.
    pub events: Vec<EventInfo>,
}

/// A machine of the region that failed and has not come back.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedMachineInfo {
    /// The name that the failed machine had in the membership table.
    pub name: String,
    /// The path of the zone that directly contained the failed machine (its region).
    pub zone: String,
    /// The machine's member id.
    pub member: String,
    /// The time at which this agent learned of the failure, in ISO 8601.
    pub since: String,
    /// Why the machine is listed; always `EventKind::Failed`.
    pub reason: EventKind,
    /// The attributes in the machine's last known membership table row.
    pub attributes: Map<String, Json>,
}

/// The machine or zone that an event is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Subject {
    pub(super) zone: String,
    pub(super) name: String,
    pub(super) member: Option<MemberId>,
}

#[derive(Debug)]
struct Entry {
    number: u64,
    at: SystemTime,
    kind: EventKind,
    subject: Subject,
    detail: String,
}

/// The bounded log of recent fleet events, and the machines that failed and have not returned.
#[derive(Debug)]
pub(super) struct Log {
    /// The time since which the log is complete. Earlier events may be missing.
    begins: SystemTime,
    entries: VecDeque<Entry>,
    /// The sequence number of the most recently added event.
    last: u64,
    pub(super) failures: Failures,
}

impl Subject {
    /// Whether `other` is the same machine, perhaps in another incarnation: without a stored
    /// identity, an agent comes back as another member of the same name.
    fn is_same(&self, other: &Self) -> bool {
        let is_namesake = self.name == other.name && self.zone == other.zone;
        self.member.is_some() && self.member == other.member || is_namesake
    }
}

impl Entry {
    fn info(&self) -> EventInfo {
        let Subject { zone, name, member } = &self.subject;
        EventInfo {
            at: iso_8601(self.at),
            kind: self.kind,
            zone: zone.clone(),
            name: name.clone(),
            member: member.map(|member| member.to_string()),
            detail: self.detail.clone(),
        }
    }
}

impl Log {
    pub(super) fn new(now: SystemTime) -> Self {
        Self { begins: now, entries: VecDeque::new(), last: 0, failures: Failures::default() }
    }

    /// Returns the sequence number of the most recently added event.
    pub(super) const fn last(&self) -> u64 {
        self.last
    }

    /// Appends an event with the next sequence number, and drops the oldest one if the log exceeds
    /// `EVENTS_MAX`.
    pub(super) fn add(&mut self, now: SystemTime, kind: EventKind, of: Subject, detail: &str) {
        self.last += 1;
        let detail = detail.chars().take(DETAIL_MAX).collect();
        self.entries.push_back(Entry { number: self.last, at: now, kind, subject: of, detail });
        if self.entries.len() > EVENTS_MAX {
            self.drop_first();
        }
    }

    /// Records that a machine came up. A recent `Left` or `Failed` event for it is replaced by
    /// `Restarted`; otherwise `Joined` is logged if `is_new` is set.
    pub(super) fn on_up(&mut self, now: SystemTime, who: Subject, is_new: bool) {
        self.failures.machines.retain(|it| !it.is_of(&who));
        let is_end = |kind| matches!(kind, EventKind::Left | EventKind::Failed);
        match self.take(now, |entry| is_end(entry.kind) && entry.subject.is_same(&who)) {
            Some(end) => {
                let away = since(end.at, now).as_secs();
                self.add(now, EventKind::Restarted, who, &format!("back after {away} s"));
            }
            None if is_new => self.add(now, EventKind::Joined, who, ""),
            None => (),
        }
    }

    /// Records that a machine has left.
    pub(super) fn on_left(&mut self, now: SystemTime, who: Subject) {
        self.add(now, EventKind::Left, who, "it shut down cleanly");
    }

    /// Records that a machine failed. If `successor`, a live member with the same name, has just
    /// joined, this is logged as a restart instead.
    pub(super) fn on_failed(
        &mut self,
        now: SystemTime,
        who: Subject,
        successor: Option<MemberId>,
        row: &Row,
    ) {
        let is_heir = |entry: &Entry| {
            entry.kind == EventKind::Joined
                && successor.is_some()
                && entry.subject.member == successor
        };
        if let Some(joined) = self.take(now, is_heir) {
            return self.add(now, EventKind::Restarted, joined.subject, "");
        }
        self.failures.add(now, who.clone(), row);
        self.add(now, EventKind::Failed, who, "it does not respond");
    }

    /// Removes and returns the latest entry that matches `is_it`, if it is no older than
    /// `RESTART_WITHIN`.
    fn take(&mut self, now: SystemTime, is_it: impl Fn(&Entry) -> bool) -> Option<Entry> {
        let recent = |entry: &&Entry| since(entry.at, now) <= RESTART_WITHIN;
        let recent = self.entries.iter().rev().take_while(recent).position(is_it)?;
        self.entries.remove(self.entries.len() - 1 - recent)
    }

    /// Drops events and records of failed machines that are older than `KEPT_FOR`.
    pub(super) fn tidy(&mut self, now: SystemTime) {
        while self.entries.front().is_some_and(|entry| since(entry.at, now) > KEPT_FOR) {
            self.drop_first();
        }
        self.failures.machines.retain(|lost| since(lost.since, now) <= KEPT_FOR);
        self.begins = self.begins.max(now.checked_sub(KEPT_FOR).unwrap_or(self.begins));
    }

    fn drop_first(&mut self) {
        self.entries.pop_front();
        // Events of the same moment may be missing.
        let next = self.entries.front().map(|entry| entry.at);
        self.begins = self.begins.max(next.unwrap_or(self.begins));
    }

    /// Returns the recorded events at or after the time `from`, or all events if it is `None`.
    pub(super) fn info(&self, from: Option<SystemTime>) -> HistoryInfo {
        let events = self.entries.iter().filter(|entry| from.is_none_or(|from| entry.at >= from));
        HistoryInfo { begins: iso_8601(self.begins), events: events.map(Entry::info).collect() }
    }

    /// Returns the first event with a sequence number above `number`, together with its sequence
    /// number.
    pub(super) fn after(&self, number: u64) -> Option<(u64, EventInfo)> {
        let at = self.entries.partition_point(|entry| entry.number <= number);
        self.entries.get(at).map(|entry| (entry.number, entry.info()))
    }

    /// Returns the machines that failed and have not come back, most recent failure first.
    pub(super) fn lost(&self) -> Vec<FailedMachineInfo> {
        self.failures.machines.iter().rev().map(|it| it.machine.clone()).collect()
    }

    /// Returns how many machines failed in the period `within` before `now` and have not come back.
    pub(super) fn lost_within(&self, now: SystemTime, within: Duration) -> usize {
        self.failures.machines.iter().filter(|lost| since(lost.since, now) <= within).count()
    }
}

/// Returns the time elapsed from `from` to `now`, or zero if the clock was set back.
fn since(from: SystemTime, now: SystemTime) -> Duration {
    now.duration_since(from).unwrap_or_default()
}

/// Tracks the machine count of each zone outside this agent's region, to report when it grows or
/// shrinks.
#[derive(Debug, Default)]
pub(super) struct Sizes(BTreeMap<String, Size>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Size {
    /// The zone's machine count at the last poll.
    seen: i64,
    /// The zone's machine count as of the last reported size change.
    reported: i64,
}

impl Sizes {
    /// Records each zone's current machine count, and returns the zones whose count changed, with
    /// the difference. If `is_news` is false, the counts only set the baseline.
    ///
    /// A number counts once it has stayed the same for two polls. So the loss of many machines is
    /// one event, and a machine that restarts is none.
    pub(super) fn poll(
        &mut self,
        mut now: BTreeMap<String, i64>,
        is_news: bool,
    ) -> Vec<(String, i64)> {
        // A zone that is gone has no machines.
        for (zone, size) in &self.0 {
            if size.reported != 0 || size.seen != 0 {
                now.entry(zone.clone()).or_insert(0);
            }
        }
        let mut changes = Vec::new();
        let mut sizes = BTreeMap::new();
        for (zone, seen) in now {
            let mut size = self.0.get(&zone).copied().unwrap_or(Size { seen: 0, reported: 0 });
            if !is_news {
                size.reported = seen;
            } else if size.seen == seen && size.reported != seen {
                changes.push((zone.clone(), seen - size.reported));
                size.reported = seen;
            }
            size.seen = seen;
            sizes.insert(zone, size);
        }
        self.0 = sizes;
        changes
    }
}

#[cfg(test)]
mod tests {
    use super::super::failures::FAILURES_MAX;
    use super::*;

    const BEGUN: SystemTime = SystemTime::UNIX_EPOCH;

    fn at(seconds: u64) -> SystemTime {
        BEGUN + Duration::from_secs(seconds)
    }

    fn machine(name: &str, id: u8) -> Subject {
        Subject { zone: "/eu".into(), name: name.into(), member: Some(MemberId([id; 16])) }
    }

    fn kinds(log: &Log) -> Vec<(EventKind, String)> {
        log.info(None).events.into_iter().map(|event| (event.kind, event.name)).collect()
    }

    fn fail(log: &mut Log, now: SystemTime, who: Subject) {
        log.on_failed(now, who, None, &Row::empty());
    }

    #[test]
    fn a_machine_that_rejoins_quickly_is_logged_as_restarted() {
        let mut log = Log::new(BEGUN);
        log.on_up(at(1), machine("m1", 1), true);
        log.on_left(at(500), machine("m1", 1));
        assert_eq!(kinds(&log)[1], (EventKind::Left, "m1".into()));
        // As another member, since it has no stored identity.
        log.on_up(at(512), machine("m1", 2), true);
        let restarted = (EventKind::Restarted, "m1".into());
        assert_eq!(kinds(&log), [(EventKind::Joined, "m1".into()), restarted]);
        assert_eq!(log.info(None).events[1].detail, "back after 12 s");

        fail(&mut log, at(1000), machine("m1", 2));
        assert_eq!(log.lost_within(at(1001), Duration::from_secs(3600)), 1);
        log.on_up(at(1121), machine("m1", 2), true);
        let late = [(EventKind::Failed, "m1".into()), (EventKind::Joined, "m1".into())];
        assert_eq!(kinds(&log)[2..], late, "two minutes have passed");
        assert!(log.lost().is_empty());
    }

    #[test]
    fn a_new_incarnation_that_joins_before_the_old_one_fails_is_logged_as_a_restart() {
        let mut log = Log::new(BEGUN);
        log.on_up(at(100), machine("m1", 2), true);
        log.on_failed(at(105), machine("m1", 1), Some(MemberId([2; 16])), &Row::empty());
        assert_eq!(kinds(&log), [(EventKind::Restarted, "m1".into())]);
        assert!(log.lost().is_empty());
        // Two machines have one name, and one of them fails.
        log.on_failed(at(900), machine("m1", 3), Some(MemberId([2; 16])), &Row::empty());
        assert_eq!(log.lost().len(), 1);
    }

    #[test]
    fn the_event_log_drops_events_beyond_its_age_and_count_limits() {
        let mut log = Log::new(BEGUN);
        for number in 0..5000_u64 {
            fail(&mut log, at(number), machine(&format!("m{number}"), 1));
        }
        let info = log.info(None);
        assert_eq!((info.events.len(), log.lost().len()), (EVENTS_MAX, FAILURES_MAX));
        assert_eq!(info.begins, iso_8601(at(5000 - EVENTS_MAX as u64)));
        assert_eq!(log.lost()[0].name, "m4999", "the latest comes first");
        assert_eq!(log.info(Some(at(4990))).events.len(), 10);

        let day = KEPT_FOR.as_secs();
        log.tidy(at(day + 4997));
        let info = log.info(None);
        assert_eq!((info.events.len(), log.lost().len()), (3, 3));
        assert_eq!(info.begins, iso_8601(at(4997)));
        log.add(at(day), EventKind::Alarm, machine("m1", 1), &"é".repeat(1000));
        assert_eq!(log.info(None).events[3].detail.chars().count(), DETAIL_MAX);
    }

    #[test]
    fn a_reader_of_the_event_log_gets_each_event_once_even_if_an_entry_is_replaced() {
        let mut log = Log::new(BEGUN);
        log.on_left(at(1), machine("m1", 1));
        let first = log.last();
        assert_eq!(log.after(first), None);
        log.on_left(at(2), machine("m2", 2));
        // This takes the place of the first event, which leaves a hole in the numbers.
        log.on_up(at(3), machine("m1", 1), true);
        let (second, event) = log.after(first).unwrap();
        assert_eq!((event.kind, event.name), (EventKind::Left, "m2".into()));
        let (third, event) = log.after(second).unwrap();
        assert_eq!((event.kind, event.name), (EventKind::Restarted, "m1".into()));
        assert_eq!(log.after(third), None);
    }

    #[test]
    fn a_change_of_zone_size_is_reported_once_the_count_is_stable() {
        let mut sizes = Sizes::default();
        let first = BTreeMap::from([("/eu".to_owned(), 40)]);
        assert!(sizes.poll(first, false).is_empty());
        let mut poll = |zones: &[(&str, i64)]| {
            let zones = zones.iter().map(|(zone, count)| ((*zone).to_owned(), *count));
            let changes = sizes.poll(zones.collect(), true);
            changes.into_iter().map(|(zone, by)| format!("{zone} {by:+}")).collect::<Vec<_>>()
        };
        let none: [&str; 0] = [];
        // A machine restarts.
        assert_eq!(poll(&[("/eu", 39)]), none);
        assert_eq!(poll(&[("/eu", 40)]), none);
        // A rack fails, and a zone appears.
        assert_eq!(poll(&[("/eu", 30), ("/usa", 2)]), none);
        assert_eq!(poll(&[("/eu", 20), ("/usa", 2)]), ["/usa +2"]);
        assert_eq!(poll(&[("/eu", 20), ("/usa", 2)]), ["/eu -20"]);
        assert_eq!(poll(&[("/eu", 20), ("/usa", 2)]), none);
        assert_eq!(poll(&[("/eu", 20)]), none);
        assert_eq!(poll(&[("/eu", 20)]), ["/usa -2"]);
        assert_eq!(poll(&[("/eu", 20)]), none);
        assert_eq!(sizes.0.len(), 1, "a zone that is gone is forgotten");
    }
}
