//! The fleet as people see it: machines and zones with their states. The console counts in the same
//! way.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use chrono::{DateTime, Local};
use serde_json::{Map, Value as Json};
use spinglass_agent::escape::plain;
use spinglass_agent::history::FailedMachineInfo;
use spinglass_agent::types::{AlarmInfo, HostsInfo, RowInfo, ZoneInfo};

use super::requests::Snapshot;
use super::words::Failed;

/// The number of peers that must report a machine as silent for it to be shown as suspected, since
/// a single peer may be at fault itself. In a region of two machines, one is enough.
const WITNESSES: usize = 2;
/// The attribute that lists the peers from which a machine receives nothing.
const SILENT_PEERS: &str = "unheard";

/// The health of a machine, or the worst health of any machine in a zone. Variants are ordered from
/// most to least severe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Health {
    Down,
    /// Other machines receive nothing from this machine.
    Doubtful,
    /// The machine is up, and has an alarm.
    Alarm,
    Up,
}

/// The number of a zone's machines in each health state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Counts {
    pub(super) up: u64,
    pub(super) doubtful: u64,
    pub(super) down: u64,
    /// The number of machines with at least one active alarm.
    pub(super) alarms: u64,
    /// Whether the `down` count is reliable. A zone of programs alone reports none.
    pub(super) knows_failures: bool,
}

impl Counts {
    const NONE: Self = Self { up: 0, doubtful: 0, down: 0, alarms: 0, knows_failures: true };

    pub(super) const fn total(self) -> u64 {
        self.up + self.doubtful + self.down
    }

    /// Returns the worst health state among the counted machines.
    pub(super) const fn health(self) -> Health {
        match self {
            Self { down: 1.., .. } => Health::Down,
            Self { doubtful: 1.., .. } => Health::Doubtful,
            Self { alarms: 1.., .. } => Health::Alarm,
            _ => Health::Up,
        }
    }

    const fn and(self, other: Self) -> Self {
        Self {
            up: self.up + other.up,
            doubtful: self.doubtful + other.doubtful,
            down: self.down + other.down,
            alarms: self.alarms + other.alarms,
            knows_failures: self.knows_failures && other.knows_failures,
        }
    }
}

/// One row of the `spinglass top` table: a machine or a zone.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    /// The name of the machine or zone, safe to print.
    pub(super) name: String,
    /// The zone that contains this entry.
    pub(super) zone: String,
    pub(super) member: Option<String>,
    /// Whether this entry is the local agent's machine, or a zone that contains it.
    pub(super) is_own: bool,
    /// Seconds since this entry was last updated.
    pub(super) age: Option<f64>,
    pub(super) health: Health,
    pub(super) kind: Kind,
    pub(super) attributes: Map<String, Json>,
}

#[derive(Debug, Clone)]
pub(super) enum Kind {
    Machine {
        /// When the machine went down.
        since: Option<DateTime<Local>>,
        /// Names of the machines that receive nothing from this one.
        suspected_by: Vec<String>,
    },
    Zone(Counts),
}

impl Entry {
    fn machine(zone: &str, name: &str, attributes: &Map<String, Json>) -> Self {
        let has_alarm = number(attributes, "alarms").is_some_and(|alarms| alarms > 0.0);
        Self {
            name: plain(name).into_owned(),
            zone: zone.to_owned(),
            member: None,
            is_own: false,
            age: None,
            health: if has_alarm { Health::Alarm } else { Health::Up },
            kind: Kind::Machine { since: None, suspected_by: Vec::new() },
            attributes: attributes.clone(),
        }
    }

    fn of_row(zone: &str, row: &RowInfo) -> Self {
        let RowInfo { name, member, own, age, attributes } = row;
        let machine = Self::machine(zone, name, attributes);
        Self { member: member.clone(), is_own: *own, age: Some(*age), ..machine }
    }

    fn lost(lost: &FailedMachineInfo) -> Self {
        Self {
            member: Some(lost.member.clone()),
            health: Health::Down,
            kind: Kind::Machine { since: time(&lost.since), suspected_by: Vec::new() },
            ..Self::machine(&lost.zone, &lost.name, &lost.attributes)
        }
    }

    /// Whether both entries describe the same machine or zone.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        (&self.name, &self.zone, &self.member) == (&other.name, &other.zone, &other.member)
    }

    /// The path of a zone; `None` for a machine.
    pub(super) fn path(&self) -> Option<String> {
        matches!(self.kind, Kind::Zone(_)).then(|| below(&self.zone, &self.name))
    }

    pub(super) fn usage(&self) -> Usage {
        match self.kind {
            Kind::Zone(_) => Usage::of_zone(&self.attributes),
            // Its last row says nothing of now.
            Kind::Machine { .. } if self.health == Health::Down => Usage::default(),
            Kind::Machine { .. } => Usage {
                load: number(&self.attributes, "load"),
                cpus: number(&self.attributes, "cpus"),
                memory: number(&self.attributes, "memory"),
                memory_used: number(&self.attributes, "memory_used"),
            },
        }
    }
}

/// The load and memory of a machine or a zone.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Usage {
    pub(super) load: Option<f64>,
    pub(super) cpus: Option<f64>,
    /// Total memory in bytes.
    pub(super) memory: Option<f64>,
    /// The fraction of memory in use.
    pub(super) memory_used: Option<f64>,
}

impl Usage {
    /// Reads a zone's load, CPU count and memory use from its aggregated attributes.
    pub(super) fn of_zone(summary: &Map<String, Json>) -> Self {
        Self {
            load: number(summary, "fleet_load"),
            cpus: number(summary, "fleet_cpus"),
            memory: number(summary, "fleet_memory"),
            memory_used: number(summary, "fleet_memory_used"),
        }
    }

    /// Returns the load divided by the number of CPUs, which is 1 when all are busy.
    pub(super) fn load_share(self) -> Option<f64> {
        Some(self.load? / self.cpus.filter(|cpus| *cpus > 0.0)?)
    }
}

/// A machine's name and attributes.
type Named<'a> = (&'a str, &'a Map<String, Json>);

/// The number of suspected (doubtful) machines in each region: those from which several peers
/// report receiving nothing.
#[derive(Debug, Default)]
pub(super) struct Doubts(BTreeMap<String, u64>);

impl Doubts {
    /// The fleet-wide query for hosts that report peers from which they receive nothing.
    pub(super) const SQL: &str =
        "SELECT id, zone, unheard FROM hosts WHERE unheard IS NOT NULL LIMIT 1000";

    pub(super) fn of(hosts: &HostsInfo) -> Self {
        let mut regions: BTreeMap<&str, Vec<Named<'_>>> = BTreeMap::new();
        for host in &hosts.rows {
            let text = |name: &str| host.get(name).and_then(Json::as_str);
            if let (Some(id), Some(zone)) = (text("id"), text("zone")) {
                regions.entry(zone).or_default().push((id, host));
            }
        }
        let number = |rows: &[_]| doubted(rows, WITNESSES).len() as u64;
        let regions = regions.into_iter().map(|(zone, rows)| (zone.to_owned(), number(&rows)));
        Self(regions.filter(|(_, number)| *number > 0).collect())
    }

    fn within(&self, zone: &str) -> u64 {
        let regions = self.0.iter().filter(|(region, _)| is_within(region, zone));
        regions.map(|(_, number)| number).sum()
    }
}

/// Maps each machine that at least `needed` peers report as silent to the names of those peers.
fn doubted<'a>(rows: &[Named<'a>], needed: usize) -> BTreeMap<&'a str, Vec<&'a str>> {
    let mut doubted: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for &(name, attributes) in rows {
        let silent = attributes.get(SILENT_PEERS).and_then(Json::as_array);
        for other in silent.into_iter().flatten().filter_map(Json::as_str) {
            doubted.entry(other).or_default().push(name);
        }
    }
    doubted.retain(|_, witnesses| witnesses.len() >= needed);
    doubted
}

/// The view of the fleet that `spinglass top` displays: the local agent's latest snapshot, plus
/// suspected machines in other regions.
#[derive(Debug)]
pub(super) struct Fleet {
    snapshot: Snapshot,
    /// When `snapshot` was received from the agent.
    pub(super) at: DateTime<Local>,
    pub(super) doubts: Doubts,
}

impl Fleet {
    pub(super) const fn new(snapshot: Snapshot, at: DateTime<Local>, doubts: Doubts) -> Self {
        Self { snapshot, at, doubts }
    }

    /// Returns the zone at `path` if it is the agent's region or one of its ancestors.
    pub(super) fn zone(&self, path: &str) -> Option<&ZoneInfo> {
        self.snapshot.path.iter().find(|zone| zone.path == path)
    }

    /// Returns the rows and summary of the agent's region, the zone that directly contains it.
    fn region(&self) -> Option<&ZoneInfo> {
        self.snapshot.path.last()
    }

    /// The name of the agent's machine.
    pub(super) fn agent(&self) -> Option<String> {
        let own = self.region()?.rows.iter().find(|row| row.own)?;
        Some(plain(&own.name).into_owned())
    }

    /// The agent's alarms, the severe ones first.
    pub(super) fn alarms(&self) -> Vec<&AlarmInfo> {
        let mut alarms: Vec<&AlarmInfo> = self.snapshot.alarms.iter().collect();
        alarms.sort_by_key(|alarm| !alarm.severe);
        alarms
    }

    fn lost(&self) -> &[FailedMachineInfo] {
        &self.snapshot.lost
    }

    /// Returns the name and failure time of each failed machine in the agent's region.
    pub(super) fn failed(&self) -> Vec<Failed> {
        let failed =
            |lost: &FailedMachineInfo| Some((plain(&lost.name).into_owned(), time(&lost.since)?));
        self.lost().iter().filter_map(failed).collect()
    }

    /// Returns the zone to show at startup: the agent's region if it has several machines or a
    /// problem, or else its deepest ancestor with several rows.
    pub(super) fn opening(&self) -> String {
        let has_several = |zone: &&ZoneInfo| zone.rows.len() > 1;
        let is_troubled = |zone: &&ZoneInfo| self.counts(zone).health() != Health::Up;
        let region = self
            .region()
            .filter(|it| has_several(it) || is_troubled(it) || !self.snapshot.alarms.is_empty());
        let found = region.or_else(|| self.snapshot.path.iter().rev().find(has_several));
        found.or_else(|| self.region()).map_or_else(|| "/".into(), |zone| zone.path.clone())
    }

    /// Machine counts by state for the whole fleet.
    pub(super) fn total(&self) -> Counts {
        let counts = self.snapshot.path.first().map_or(Counts::NONE, |root| self.counts(root));
        Counts { alarms: counts.alarms.max(self.snapshot.alarms.len() as u64), ..counts }
    }

    /// Machine counts by state for one zone.
    pub(super) fn counts(&self, zone: &ZoneInfo) -> Counts {
        if !zone.region {
            let counts = zone.rows.iter().map(|row| self.counts_of_child(zone, row));
            return counts.fold(Counts::NONE, Counts::and);
        }
        let running = self.running(zone);
        let doubtful = witnesses(zone, &running).len() as u64;
        let present = running.len() as u64;
        let reported = whole(&zone.summary, "nmembers").filter(|_| !zone.whole);
        let down = self.down_in(zone).or_else(|| whole(&zone.summary, "fleet_down"));
        Counts {
            up: reported.unwrap_or(present).saturating_sub(doubtful),
            doubtful,
            down: down.unwrap_or(0),
            alarms: whole(&zone.summary, "fleet_alarms").unwrap_or(0),
            knows_failures: down.is_some(),
        }
    }

    fn counts_of_child(&self, zone: &ZoneInfo, row: &RowInfo) -> Counts {
        let path = below(&zone.path, &row.name);
        // The agent knows more of the zones on its path than their sums.
        if let Some(own) = self.zone(&path) {
            return self.counts(own);
        }
        let doubtful = self.doubts.within(&path);
        let down = whole(&row.attributes, "fleet_down");
        Counts {
            up: whole(&row.attributes, "nmembers").unwrap_or(0).saturating_sub(doubtful),
            doubtful,
            down: down.unwrap_or(0),
            alarms: whole(&row.attributes, "fleet_alarms").unwrap_or(0),
            knows_failures: down.is_some(),
        }
    }

    /// Returns the number of failed machines in `zone`, if it is the agent's region and the agent
    /// reports failures.
    fn down_in(&self, zone: &ZoneInfo) -> Option<u64> {
        let is_own = self.region().is_some_and(|region| region.path == zone.path);
        is_own.then_some(self.lost().len() as u64)
    }

    /// Returns the rows of `zone`, excluding machines that are known to have failed but still have
    /// a row.
    fn running<'a>(&self, zone: &'a ZoneInfo) -> Vec<&'a RowInfo> {
        let is_lost = |row: &RowInfo| {
            self.lost().iter().any(|lost| row.member.as_deref() == Some(lost.member.as_str()))
        };
        zone.rows.iter().filter(|row| !is_lost(row)).collect()
    }

    /// Builds the display rows of `zone`: its machines, including failed ones, if it is a region,
    /// and otherwise its child zones.
    pub(super) fn entries(&self, zone: &ZoneInfo) -> Vec<Entry> {
        if zone.region {
            let running = self.running(zone);
            let doubted = witnesses(zone, &running);
            let rows = running.iter().map(|row| {
                let machine = Entry::of_row(&zone.path, row);
                let Some(by) = doubted.get(row.name.as_str()) else { return machine };
                let suspected_by = by.iter().map(|name| plain(name).into_owned()).collect();
                let kind = Kind::Machine { since: None, suspected_by };
                Entry { health: Health::Doubtful, kind, ..machine }
            });
            let lost = self.lost().iter().filter(|lost| lost.zone == zone.path);
            rows.chain(lost.map(Entry::lost)).collect()
        } else {
            let zones = zone.rows.iter().map(|row| {
                let counts = self.counts_of_child(zone, row);
                let (health, kind) = (counts.health(), Kind::Zone(counts));
                Entry { health, kind, ..Entry::of_row(&zone.path, row) }
            });
            zones.collect()
        }
    }

    /// Lists the machines anywhere under `zone`, using the agent's snapshot for its own region and
    /// the query result `found` for the others.
    pub(super) fn machines(&self, zone: &str, found: Option<&HostsInfo>) -> Vec<Entry> {
        let own = self.region().filter(|region| is_within(&region.path, zone));
        let others = found.into_iter().flat_map(|found| &found.rows).filter_map(|host| {
            let text = |name: &str| host.get(name).and_then(Json::as_str);
            let region = text("zone").filter(|zone| own.is_none_or(|own| own.path != *zone))?;
            Some(Entry::machine(region, text("id")?, host))
        });
        own.map(|own| self.entries(own)).into_iter().flatten().chain(others).collect()
    }
}

fn witnesses<'a>(zone: &ZoneInfo, running: &[&'a RowInfo]) -> BTreeMap<&'a str, Vec<&'a str>> {
    let rows: Vec<_> = running.iter().map(|row| (row.name.as_str(), &row.attributes)).collect();
    let others = running.len().saturating_sub(1).max(1);
    let mut doubted = doubted(&rows, if zone.whole { WITNESSES.min(others) } else { WITNESSES });
    doubted.retain(|name, _| rows.iter().any(|(row, _)| row == name));
    doubted
}

/// The path of a zone's child.
pub(super) fn below(zone: &str, name: &str) -> String {
    format!("{}/{name}", zone.trim_end_matches('/'))
}

fn is_within(path: &str, zone: &str) -> bool {
    path.strip_prefix(zone.trim_end_matches('/'))
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

fn time(iso_8601: &str) -> Option<DateTime<Local>> {
    Some(DateTime::parse_from_rfc3339(iso_8601).ok()?.with_timezone(&Local))
}

pub(super) fn number(attributes: &Map<String, Json>, name: &str) -> Option<f64> {
    attributes.get(name)?.as_f64()
}

fn whole(attributes: &Map<String, Json>, name: &str) -> Option<u64> {
    number(attributes, name).map(|number| number as u64)
}

/// Compares names as people do: `web2` comes before `web10`.
pub(super) fn natural(a: &str, b: &str) -> Ordering {
    let (mut left, mut right) = (a.as_bytes(), b.as_bytes());
    while let (Some(first), Some(second)) = (left.first(), right.first()) {
        let order = if first.is_ascii_digit() && second.is_ascii_digit() {
            let (one, other) = (digits(&mut left), digits(&mut right));
            one.len().cmp(&other.len()).then_with(|| one.cmp(other))
        } else {
            (left, right) = (&left[1..], &right[1..]);
            first.to_ascii_lowercase().cmp(&second.to_ascii_lowercase())
        };
        if order.is_ne() {
            return order;
        }
    }
    left.len().cmp(&right.len()).then_with(|| a.cmp(b))
}

/// Consumes the leading digits of `text`, and returns them without leading zeros.
fn digits<'a>(text: &mut &'a [u8]) -> &'a [u8] {
    let end = text.iter().position(|byte| !byte.is_ascii_digit()).unwrap_or(text.len());
    let (digits, rest) = text.split_at(end);
    *text = rest;
    let zeros = digits.iter().take_while(|digit| **digit == b'0').count();
    &digits[zeros..]
}

#[cfg(test)]
mod tests {
    use chrono::Local;
    use serde_json::json;

    use super::super::samples::{hosts, own, region, row, snapshot, zone};
    use super::*;

    #[test]
    fn a_machine_is_shown_as_suspect_when_two_peers_report_it_silent() {
        let deaf = |id: &str, zone: &str, silent: &[&str]| -> serde_json::Value {
            json!({"id": id, "zone": zone, "unheard": silent})
        };
        let doubts = Doubts::of(&hosts(&[
            deaf("a", "/eu/paris", &["c", "d"]),
            deaf("b", "/eu/paris", &["c"]),
            deaf("a", "/eu/rome", &["c"]),
            deaf("b", "/europe", &["x"]),
            deaf("c", "/europe", &["x"]),
        ]));
        assert_eq!(
            ["/", "/eu", "/eu/rome", "/europe"].map(|zone| doubts.within(zone)),
            [2, 1, 0, 1]
        );
        let many = json!({"nmembers": 9, "fleet_down": 1, "fleet_alarms": 1});
        let root = zone("/", vec![own("usa", &json!({})), row("eu", &many)], &json!({}));
        let machines = vec![own("m1", &json!({"unheard": ["m2"]})), row("m2", &json!({}))];
        let snapshot = snapshot(vec![root, region("/usa", machines)]);
        let fleet = Fleet::new(snapshot, Local::now(), doubts);
        let expected = Counts { up: 9, doubtful: 2, down: 1, alarms: 1, knows_failures: true };
        assert_eq!(fleet.total(), expected, "in a region of two, one witness is enough");
    }

    #[test]
    fn names_with_numbers_sort_in_natural_order() {
        let mut names = ["web10", "Web2", "web02b", "db", "web", "web2", "10", "9"];
        names.sort_by(|a, b| natural(a, b));
        assert_eq!(names, ["9", "10", "db", "web", "Web2", "web2", "web02b", "web10"]);
    }
}
