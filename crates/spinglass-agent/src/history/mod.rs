//! The recent past, as one agent saw it: events about machines, zones and alarms, the machines that
//! failed, and values for charts. Only the failed machines outlast a restart.
//!
//! Events about members come as they happen. Everything else is read once every ten seconds, also
//! for clients, which cost no poll of their own. Bounds: 4,096 events and 256 lost machines for a
//! day, and an hour of values; some 20 KB in a quiet fleet.

mod charts;
mod failures;
mod log;
mod lone;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime};

use futures_util::stream::{FuturesUnordered, StreamExt as _};
use spinglass::env::{self, Ticks};
use spinglass::{
    Alarm, DownReason, Event, Incarnation, MemberId, Node, Offence, RowKind, Stats, Table,
    TableRow, Value, ZonePath,
};
use tokio::sync::watch;

pub use self::charts::ChartsInfo;
use self::charts::{Charts, EVERY, Usage};
pub(crate) use self::log::EventInfo;
pub use self::log::{EventKind, FailedMachineInfo, HistoryInfo};
use self::log::{Log, Sizes, Subject};
use self::lone::LoneMachines;
use crate::events;

/// The time allowed for a new agent to discover its fleet. Members found within it are not logged
/// as joining, unless they started after this agent.
const SETTLED_AFTER: Duration = Duration::from_secs(60);
/// The interval between snapshots of the region's table rows. Failure detection takes longer, so a
/// failed machine's last row is copied before it is removed.
const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// The number of leading digits of a member's id that are shown if its name is unknown.
const ID_DIGITS: usize = 8;
/// How many agents must fail to reach a machine before it is logged as `Doubtful`. A single one may
/// itself be cut off, but suffices in a region of two.
const WITNESSES: usize = 2;
/// The name of the table attribute that holds an agent's number of active alarms.
const ALARMS: &str = "alarms";
/// The attribute with the names of agents that an agent cannot reach.
const SILENT_PEERS: &str = "unheard";
/// The attribute with the time until which the region's agents forget its failed machines.
pub(crate) const FAILURES_CLEARED: &str = "failures_cleared";

/// An agent's in-memory history of fleet events, failed machines and chart data. Clones share it.
#[derive(Debug, Clone)]
pub struct Recorder(Arc<watch::Sender<Record>>);

#[derive(Debug)]
struct Record {
    log: Log,
    charts: Charts,
    lone: LoneMachines,
}

impl Default for Recorder {
    fn default() -> Self {
        let now = env::wall();
        let record =
            Record { log: Log::new(now), charts: Charts::new(now), lone: LoneMachines::default() };
        Self(Arc::new(watch::Sender::new(record)))
    }
}

impl Recorder {
    /// Returns the recorded events at or after `since`, or all events if it is `None`.
    #[must_use]
    pub fn history(&self, since: Option<SystemTime>) -> HistoryInfo {
        self.0.borrow().log.info(since)
    }

    /// Returns chart series for the last hour: this agent's traffic rates, and its region's mean
    /// load and memory use.
    #[must_use]
    pub fn charts(&self) -> ChartsInfo {
        self.0.borrow().charts.info()
    }

    /// The machines of the region that failed in the last day and have not come back, the latest
    /// first.
    #[must_use]
    pub fn lost(&self) -> Vec<FailedMachineInfo> {
        self.0.borrow().log.lost()
    }

    /// The number of the region's machines that failed within this time and have not come back.
    #[must_use]
    pub fn lost_within(&self, within: Duration) -> usize {
        self.0.borrow().log.lost_within(env::wall(), within)
    }

    /// The last known names of the machines that are alone in their zones, by zone.
    pub(crate) fn lone_machines(&self) -> BTreeMap<ZonePath, String> {
        self.0.borrow().lone.named().map(|(zone, name)| (zone.clone(), name.into())).collect()
    }

    /// Returns a stream of the events that are recorded from now on.
    pub fn follow(&self) -> EventStream {
        let record = self.0.subscribe();
        let seen = record.borrow().log.last();
        EventStream { record, seen }
    }

    /// Records fleet events and chart samples until `node` is dropped. Call this only once per
    /// recorder.
    pub async fn record(&self, node: Weak<Node>) {
        let Some(begun) = node.upgrade() else { return };
        let (mut members, mut watcher) = (events::subscribe(&begun), Watcher::new(&begun));
        drop(begun);
        let (mut ticks, mut refreshes) = (Ticks::every(EVERY), Ticks::every(REFRESH_INTERVAL));
        let mut questions = FuturesUnordered::new();
        loop {
            tokio::select! {
                biased;
                () = ticks.tick() => {
                    let Some(node) = node.upgrade() else { return };
                    let (stats, rows) = tokio::join!(node.stats(), watcher.table.rows());
                    let Ok(rows) = rows else { return };
                    let alarms = node.alarms();
                    drop(node);
                    self.poll(&mut watcher, &stats, &rows, alarms);
                    let Ok(lost) = watcher.table.lost_zones().await else { return };
                    self.change_lone(|lone| lone.tidy(&rows, &lost));
                }
                () = refreshes.tick() => {
                    let Ok(rows) = watcher.table.rows().await else { return };
                    self.change(|log| watcher.refresh(log, &rows));
                    self.fetch_services(&watcher.table).await;
                    self.change_lone(|lone| {
                        let zone = lone.next_question(&rows, watcher.own);
                        questions.extend(zone.map(|it| lone::ask(watcher.table.clone(), it)));
                    });
                }
                Some((zone, name)) = questions.next() => {
                    self.change_lone(|lone| lone.on_answer(zone, name));
                }
                event = members.next() => {
                    let Some(event) = event else { return };
                    if matches!(&event, Event::MemberUp(member) if !watcher.knows(member.id)) {
                        let Ok(rows) = watcher.table.rows().await else { return };
                        watcher.meet(&rows);
                    }
                    self.change(|log| watcher.on_event(log, &event));
                }
            }
        }
    }

    fn poll(&self, watcher: &mut Watcher, stats: &Stats, rows: &[PathRows], alarms: Vec<Alarm>) {
        let now = env::wall();
        let region = rows.last().map_or(&[][..], |(_, rows)| rows);
        let usage = Usage::of(region.iter().map(|row| row.attributes()));
        self.0.send_if_modified(|record| {
            record.charts.add(now, stats, usage);
            // Only events wake followers.
            false
        });
        self.change(|log| {
            log.tidy(now);
            watcher.on_region(log, region);
            watcher.on_alarms(log, alarms);
            watcher.on_zones(log, rows);
        });
    }

    fn change_lone(&self, change: impl FnOnce(&mut LoneMachines)) {
        self.0.send_if_modified(|record| {
            change(&mut record.lone);
            // Only events wake followers.
            false
        });
    }

    /// Applies `change` to the event log, and wakes `EventStream` readers if it added events.
    fn change(&self, change: impl FnOnce(&mut Log)) {
        self.0.send_if_modified(|record| {
            let last = record.log.last();
            change(&mut record.log);
            record.log.last() != last
        });
    }
}

/// A stream of the events that are added to an agent's history, created by `Recorder::follow`.
#[derive(Debug)]
pub struct EventStream {
    record: watch::Receiver<Record>,
    seen: u64,
}

impl EventStream {
    /// Waits for the next event. A call that is dropped before it returns misses nothing.
    pub async fn next(&mut self) -> Option<EventInfo> {
        loop {
            let next = self.record.borrow_and_update().log.after(self.seen);
            if let Some((number, event)) = next {
                self.seen = number;
                return Some(event);
            }
            self.record.changed().await.ok()?;
        }
    }
}

/// One zone on the path from the root to this agent's region, with that zone's table rows.
type PathRows = (ZonePath, Vec<Arc<TableRow>>);

/// Derives history events by comparing table rows, alarms and zone sizes with those of the previous
/// poll.
struct Watcher {
    table: Table,
    own: MemberId,
    begun: SystemTime,
    /// The table rows of the region's agents as last polled, including this agent's own.
    known: BTreeMap<MemberId, Arc<TableRow>>,
    /// The last rows of agents that had vanished from the table at the last poll. Their leave or
    /// failure events may still be on their way.
    missing: BTreeMap<MemberId, Arc<TableRow>>,
    /// The most recent table row of each agent in the region, including agents that have failed
    /// since the last poll.
    latest: BTreeMap<MemberId, Arc<TableRow>>,
    /// The member whose restart was just logged, so that the `MemberUp` event that follows is not
    /// logged too.
    restarted: Option<MemberId>,
    alarms: Vec<Alarm>,
    sizes: Sizes,
}

impl Watcher {
    fn new(node: &Node) -> Self {
        Self {
            table: node.table(),
            own: node.id(),
            begun: env::wall(),
            known: BTreeMap::new(),
            missing: BTreeMap::new(),
            latest: BTreeMap::new(),
            restarted: None,
            alarms: Vec::new(),
            sizes: Sizes::default(),
        }
    }

    fn knows(&self, member: MemberId) -> bool {
        self.known.contains_key(&member)
    }

    /// Whether `SETTLED_AFTER` has passed since the start, so that newly seen members are real
    /// changes rather than initial discovery.
    fn is_settled(&self) -> bool {
        env::wall().duration_since(self.begun).is_ok_and(|passed| passed >= SETTLED_AFTER)
    }

    /// Whether a member started after this recorder. An incarnation number is the member's start
    /// time in seconds since 1970.
    fn is_later(&self, incarnation: Incarnation) -> bool {
        let begun = self.begun.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        incarnation.0 >= begun.as_secs()
    }

    /// Adds the table rows of the region's agents to the set of known members.
    fn meet(&mut self, rows: &[PathRows]) {
        self.known.extend(agents(rows));
    }

    /// Copies the region's rows, and drops the failures that they show to be over.
    fn refresh(&mut self, log: &mut Log, rows: &[PathRows]) {
        for (member, row) in agents(rows) {
            let old = self.latest.insert(member, Arc::clone(&row));
            let old_time = old.as_ref().and_then(|it| it.attributes().get(FAILURES_CLEARED));
            let time = row.attributes().get(FAILURES_CLEARED).filter(|it| old_time != Some(it));
            if let Some(it) = time {
                log.failures.clear_until(it);
            }
            // No event reports a machine that came back while this agent was down.
            if log.failures.machines.front().is_some_and(|it| it.since < self.begun) {
                let (zone, name) = (row.zone().to_string(), row.name().to_owned());
                let who = Subject { zone, name, member: Some(member) };
                log.failures.machines.retain(|it| it.since >= self.begun || !it.is_of(&who));
            }
        }
    }

    /// Returns a member's last known table row, even if it vanished at the last poll.
    fn row(&self, member: MemberId) -> Option<&Arc<TableRow>> {
        self.known.get(&member).or_else(|| self.missing.get(&member))
    }

    /// Builds the event subject for `member` from its table row, falling back to `zone` and an id
    /// prefix if the row is unknown.
    fn machine(&self, member: MemberId, zone: &str) -> Subject {
        let row = self.row(member);
        let digits = || member.to_string().chars().take(ID_DIGITS).collect();
        Subject {
            zone: row.map_or_else(|| zone.to_owned(), |row| row.zone().to_string()),
            name: row.map_or_else(digits, |row| row.name().to_owned()),
            member: Some(member),
        }
    }

    fn on_event(&mut self, log: &mut Log, event: &Event) {
        let now = env::wall();
        match event {
            Event::MemberUp(member) => {
                let has_restarted = self.restarted.take() == Some(member.id);
                if !has_restarted {
                    let who = self.machine(member.id, &member.region);
                    let is_new = self.is_settled() || self.is_later(member.incarnation);
                    log.on_up(now, who, is_new);
                }
            }
            Event::MemberDown { id, reason: DownReason::Restarted, .. } => {
                log.add(now, EventKind::Restarted, self.machine(*id, ""), "");
                self.restarted = Some(*id);
            }
            Event::MemberDown { id, reason, .. } => {
                let who = self.machine(*id, "");
                let row = self.known.remove(id).or_else(|| self.missing.remove(id));
                let row = self.latest.remove(id).or(row);
                if *reason == DownReason::Left {
                    return log.on_left(now, who);
                }
                let successor = self.known.values().find(|row| row.name() == who.name);
                let successor = successor.map(|row| row.member());
                let row = row.map(|row| row.attributes().clone()).unwrap_or_default();
                log.on_failed(now, who, successor, &row);
            }
            Event::Quarantined { id, offence } => {
                let offence = match offence {
                    Offence::TwoPackets => "it signed two packets under one number",
                    Offence::TwoRows => "it signed two rows under one number",
                };
                log.add(now, EventKind::Equivocated, self.machine(*id, ""), offence);
            }
            Event::FalseSummary { zone, issuer } => {
                let issuer = Subject { zone: zone.clone(), ..self.machine(*issuer, "") };
                log.add(now, EventKind::FalseSummary, issuer, "the zone's row is not its summary");
            }
            _ => (),
        }
    }

    /// Logs this agent's alarms that began or ended since the last poll. Does nothing until the
    /// agent's own table row, which has its name, is known.
    fn on_alarms(&mut self, log: &mut Log, alarms: Vec<Alarm>) {
        if !self.knows(self.own) {
            return;
        }
        let now = env::wall();
        let before = std::mem::replace(&mut self.alarms, alarms);
        let has = |alarms: &[Alarm], kind| alarms.iter().any(|alarm| alarm.kind == kind);
        for alarm in self.alarms.iter().filter(|alarm| !has(&before, alarm.kind)) {
            log.add(now, EventKind::Alarm, self.machine(self.own, ""), &alarm.says);
        }
        for alarm in before.iter().filter(|alarm| !has(&self.alarms, alarm.kind)) {
            log.add(now, EventKind::AlarmOver, self.machine(self.own, ""), &alarm.says);
        }
    }

    /// Logs changes in the machine counts of the zones that are siblings of this agent's region or
    /// of its ancestors.
    fn on_zones(&mut self, log: &mut Log, path: &[PathRows]) {
        let mut sizes = BTreeMap::new();
        for ((zone, rows), (below, _)) in path.iter().zip(path.iter().skip(1)) {
            for row in rows.iter().filter(|row| row.name() != below.last_name()) {
                let machines = row.attributes().get("nmembers").and_then(Value::as_int);
                if let (Ok(zone), Some(machines)) = (zone.child(row.name()), machines) {
                    sizes.insert(zone.to_string(), machines);
                }
            }
        }
        for (zone, by) in self.sizes.poll(sizes, self.is_settled()) {
            let kind = if by > 0 { EventKind::Grew } else { EventKind::Shrank };
            let subject = Subject { zone: zone.clone(), name: zone, member: None };
            log.add(env::wall(), kind, subject, &by.unsigned_abs().to_string());
        }
    }

    /// Compares the region's table rows with the last poll, and logs other agents' alarm changes
    /// and newly unreachable machines.
    fn on_region(&mut self, log: &mut Log, rows: &[Arc<TableRow>]) {
        let now = env::wall();
        let before = std::mem::take(&mut self.known);
        let doubted_before = doubted(&before);
        let agents = rows.iter().filter(|row| row.kind() == RowKind::Agent);
        self.known = agents.map(|row| (row.member(), Arc::clone(row))).collect();
        for (member, row) in self.known.iter().filter(|(member, _)| **member != self.own) {
            let Some(former) = before.get(member) else { continue };
            let (now_has, had) = (alarms(row), alarms(former));
            if (now_has > 0) != (had > 0) {
                let kind = if now_has > 0 { EventKind::Alarm } else { EventKind::AlarmOver };
                let count = now_has.max(had);
                let many = if count == 1 { "" } else { "s" };
                log.add(now, kind, self.machine(*member, ""), &format!("{count} alarm{many}"));
            }
        }
        for (name, witnesses) in doubted(&self.known) {
            let row = self.known.values().find(|row| row.name() == name);
            if let Some(row) = row.filter(|_| !doubted_before.contains_key(name)) {
                let verb = if witnesses.len() == 1 { "does" } else { "do" };
                let says = format!("{} {verb} not receive from it", witnesses.join(", "));
                log.add(now, EventKind::Doubtful, self.machine(row.member(), ""), &says);
            }
        }
        self.missing = before.into_iter().filter(|(id, _)| !self.known.contains_key(id)).collect();
        self.latest.retain(|id, _| self.known.contains_key(id) || self.missing.contains_key(id));
    }
}

/// Returns the member id and table row of each agent in this agent's region.
fn agents(rows: &[PathRows]) -> impl Iterator<Item = (MemberId, Arc<TableRow>)> {
    let region = rows.last().into_iter().flat_map(|(_, rows)| rows);
    region.filter(|row| row.kind() == RowKind::Agent).map(|row| (row.member(), Arc::clone(row)))
}

/// The number of alarms that an agent reports.
fn alarms(row: &Arc<TableRow>) -> i64 {
    row.attributes().get(ALARMS).and_then(Value::as_int).unwrap_or(0)
}

/// Maps the name of each agent that enough peers report as unreachable to the names of those peers.
fn doubted(rows: &BTreeMap<MemberId, Arc<TableRow>>) -> BTreeMap<&str, Vec<&str>> {
    let mut doubted = BTreeMap::<&str, Vec<&str>>::new();
    for row in rows.values() {
        let names = row.attributes().get(SILENT_PEERS).and_then(Value::as_list).unwrap_or(&[]);
        for name in names.iter().filter_map(Value::as_text) {
            doubted.entry(name).or_default().push(row.name());
        }
    }
    let needed = WITNESSES.min(rows.len().saturating_sub(1)).max(1);
    doubted.retain(|_, witnesses| witnesses.len() >= needed);
    doubted
}
