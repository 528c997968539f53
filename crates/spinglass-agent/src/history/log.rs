//! The log of events about machines and zones, and the machines that failed.
//!
//! Invariants: entries have ascending numbers; there are at most [`EVENTS_MAX`] entries and
//! [`LOST_MAX`] lost machines, none older than [`KEPT_FOR`]. When full, the oldest is dropped.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::{MemberId, Row};

use crate::json::row_to_json;
use crate::types::iso_8601;

/// Maximum number of events that are kept: some 2 MB if all their texts are long.
const EVENTS_MAX: usize = 4096;
/// Maximum number of lost machines that are kept, with their last rows of up to 700 bytes.
const LOST_MAX: usize = 256;
/// The age at which both are dropped.
const KEPT_FOR: Duration = Duration::from_secs(24 * 3600);
/// A machine that comes back within this time has restarted. A reboot takes a minute or so.
const RESTART_WITHIN: Duration = Duration::from_secs(120);
/// Maximum length of an event's detail, in characters: members choose some of these texts.
const DETAIL_MAX: usize = 200;

/// The kind of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EventKind {
    /// A machine joined the region.
    Joined,
    /// A machine said good-bye.
    Left,
    /// A machine fell silent.
    Failed,
    /// A machine left or failed, and came back within two minutes.
    Restarted,
    /// Other agents cannot reach a machine.
    Doubtful,
    /// A member was proven to sign two different things under one number.
    Equivocated,
    /// A zone's summary does not match its rows.
    FalseSummary,
    /// An alarm began.
    Alarm,
    /// An alarm ended.
    AlarmOver,
    /// A zone outside the own region has more machines than before.
    Grew,
    /// A zone outside the own region has fewer machines than before.
    Shrank,
}

/// An event, as programs get it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventInfo {
    /// The time at which this agent noticed the event, in ISO 8601.
    pub at: String,
    /// The kind of the event.
    pub kind: EventKind,
    /// The machine's region, or the zone that it is about.
    pub zone: String,
    /// The machine's name, or again the zone.
    pub name: String,
    /// The machine's id, if it is about one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// The cause, an alarm's text, or a number of machines.
    pub detail: String,
}

/// The recorded events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryInfo {
    /// Events since this time are complete, in ISO 8601.
    pub begins: String,
    /// The events, oldest first.
    pub events: Vec<EventInfo>,
}

/// A machine of the region that failed and has not come back.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedMachineInfo {
    /// The machine's name.
    pub name: String,
    /// The machine's region.
    pub zone: String,
    /// The machine's member id.
    pub member: String,
    /// The time at which this agent learned of the failure, in ISO 8601.
    pub since: String,
    /// The kind of the event: `failed`.
    pub reason: EventKind,
    /// The machine's last row.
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

#[derive(Debug)]
struct Lost {
    subject: Subject,
    member: MemberId,
    since: SystemTime,
    row: Row,
}

/// The log and the lost machines.
#[derive(Debug)]
pub(super) struct Log {
    /// All events since this time are here.
    begins: SystemTime,
    entries: VecDeque<Entry>,
    /// The number of the last event.
    last: u64,
    lost: VecDeque<Lost>,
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
    pub(super) const fn new(now: SystemTime) -> Self {
        Self { begins: now, entries: VecDeque::new(), last: 0, lost: VecDeque::new() }
    }

    /// The number of the last event.
    pub(super) const fn last(&self) -> u64 {
        self.last
    }

    /// Adds an event.
    pub(super) fn add(&mut self, now: SystemTime, kind: EventKind, of: Subject, detail: &str) {
        self.last += 1;
        let detail = detail.chars().take(DETAIL_MAX).collect();
        self.entries.push_back(Entry { number: self.last, at: now, kind, subject: of, detail });
        if self.entries.len() > EVENTS_MAX {
            self.drop_first();
        }
    }

    /// A machine appeared. If it was gone for a short time only, one event takes the place of two.
    /// `is_new` says whether its arrival is an event at all.
    pub(super) fn on_up(&mut self, now: SystemTime, who: Subject, is_new: bool) {
        self.lost.retain(|lost| !lost.subject.is_same(&who));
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
        self.add(now, EventKind::Left, who, "it said good-bye");
    }

    /// A machine fell silent. `successor` is another member of its name that is up: if that one has
    /// just joined, it is this machine's next incarnation.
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
        if let Some(member) = who.member {
            if self.lost.len() == LOST_MAX {
                self.lost.pop_front();
            }
            let (subject, row) = (who.clone(), row.clone());
            self.lost.push_back(Lost { subject, member, since: now, row });
        }
        self.add(now, EventKind::Failed, who, "no observer hears it");
    }

    /// Removes the latest entry that `is_it` selects, if it is recent.
    fn take(&mut self, now: SystemTime, is_it: impl Fn(&Entry) -> bool) -> Option<Entry> {
        let recent = |entry: &&Entry| since(entry.at, now) <= RESTART_WITHIN;
        let recent = self.entries.iter().rev().take_while(recent).position(is_it)?;
        self.entries.remove(self.entries.len() - 1 - recent)
    }

    /// Drops what is too old.
    pub(super) fn tidy(&mut self, now: SystemTime) {
        while self.entries.front().is_some_and(|entry| since(entry.at, now) > KEPT_FOR) {
            self.drop_first();
        }
        self.lost.retain(|lost| since(lost.since, now) <= KEPT_FOR);
        self.begins = self.begins.max(now.checked_sub(KEPT_FOR).unwrap_or(self.begins));
    }

    fn drop_first(&mut self) {
        self.entries.pop_front();
        // Events of the same moment may be missing.
        let next = self.entries.front().map(|entry| entry.at);
        self.begins = self.begins.max(next.unwrap_or(self.begins));
    }

    /// The events that are no older than `from`.
    pub(super) fn info(&self, from: Option<SystemTime>) -> HistoryInfo {
        let events = self.entries.iter().filter(|entry| from.is_none_or(|from| entry.at >= from));
        HistoryInfo { begins: iso_8601(self.begins), events: events.map(Entry::info).collect() }
    }

    /// The first event after the one of this number, with its own number.
    pub(super) fn after(&self, number: u64) -> Option<(u64, EventInfo)> {
        let at = self.entries.partition_point(|entry| entry.number <= number);
        self.entries.get(at).map(|entry| (entry.number, entry.info()))
    }

    /// The lost machines, the latest first.
    pub(super) fn lost(&self) -> Vec<FailedMachineInfo> {
        let info = |lost: &Lost| FailedMachineInfo {
            name: lost.subject.name.clone(),
            zone: lost.subject.zone.clone(),
            member: lost.member.to_string(),
            since: iso_8601(lost.since),
            reason: EventKind::Failed,
            attributes: row_to_json(&lost.row),
        };
        self.lost.iter().rev().map(info).collect()
    }

    /// The number of machines that were lost within this time.
    pub(super) fn lost_within(&self, now: SystemTime, within: Duration) -> usize {
        self.lost.iter().filter(|lost| since(lost.since, now) <= within).count()
    }
}

/// The time between two moments; none if the clock was set back.
fn since(from: SystemTime, now: SystemTime) -> Duration {
    now.duration_since(from).unwrap_or_default()
}

/// The numbers of machines in zones outside the own region.
#[derive(Debug, Default)]
pub(super) struct Sizes(BTreeMap<String, Size>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Size {
    /// The number at the last poll.
    seen: i64,
    /// The number that events have reported.
    reported: i64,
}

impl Sizes {
    /// Notes the current numbers. Returns zones whose numbers have changed, and by how much.
    /// Without `is_news`, the numbers are what a new agent finds, and no changes.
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
        assert_eq!((info.events.len(), log.lost().len()), (EVENTS_MAX, LOST_MAX));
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
    fn followers_get_each_event_once() {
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
