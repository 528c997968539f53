//! Agents' answers for tests.

use serde_json::{Map, Value as Json, json};
use spinglass_agent::history::{EventKind, FailedMachineInfo};
use spinglass_agent::types::{HostsInfo, RowInfo, ZoneInfo};

use super::fleet::{Doubts, Entry, Fleet};
use super::requests::Snapshot;

/// Builds a test table row for a machine or zone with the given attributes.
pub(super) fn row(name: &str, attributes: &Json) -> RowInfo {
    let attributes = attributes.as_object().expect("a JSON object").clone();
    RowInfo { name: name.into(), member: None, own: false, age: 1.0, attributes }
}

/// Builds a test table row that is marked as the local agent's machine, or as a zone that contains
/// it.
pub(super) fn own(name: &str, attributes: &Json) -> RowInfo {
    RowInfo { own: true, ..row(name, attributes) }
}

/// Builds a test table row for a machine that uses half of its 64 GiB of memory.
pub(super) fn machine_row(name: &str, load: f64) -> RowInfo {
    let member = Some(format!("id-{name}"));
    let facts = json!({
        "load": load, "cpus": 16, "memory": 64_u64 << 30, "memory_used": 0.5, "depth": 0,
    });
    RowInfo { member, ..row(name, &facts) }
}

/// Builds a test region (a zone of machines) with the given rows and no failures.
pub(super) fn region(path: &str, rows: Vec<RowInfo>) -> ZoneInfo {
    let summary = json!({"nmembers": rows.len(), "fleet_down": 0});
    ZoneInfo { region: true, ..zone(path, rows, &summary) }
}

/// Builds a test zone whose rows are child zones, not machines.
pub(super) fn zone(path: &str, rows: Vec<RowInfo>, summary: &Json) -> ZoneInfo {
    let summary = summary.as_object().expect("a JSON object").clone();
    ZoneInfo { path: path.into(), region: false, rows, summary, errors: Vec::new(), whole: true }
}

/// Builds a test record of a machine that failed at the time `since`.
pub(super) fn lost(name: &str, zone: &str, since: &str) -> FailedMachineInfo {
    FailedMachineInfo {
        name: name.into(),
        zone: zone.into(),
        member: format!("id-{name}"),
        since: since.into(),
        reason: EventKind::Failed,
        attributes: Map::from_iter([("contacts".into(), json!(["10.0.0.7:7710"]))]),
    }
}

/// Builds a test snapshot with the zones in `path`, and no failed machines or alarms.
pub(super) fn snapshot(path: Vec<ZoneInfo>) -> Snapshot {
    Snapshot { path, lost: Vec::new(), alarms: Vec::new() }
}

/// Builds a complete host query result with the given rows, for tests.
pub(super) fn hosts(rows: &[Json]) -> HostsInfo {
    let rows = rows.iter().map(|row| row.as_object().expect("a JSON object").clone()).collect();
    HostsInfo {
        notices: Vec::new(),
        columns: Vec::new(),
        rows,
        whole: true,
        age: 0.0,
        asked: 1,
        answered: 1,
        silent: 0,
        ruled_out: 0,
        cut: false,
    }
}

/// Builds the display entry of a test machine with the given zone and attributes.
pub(super) fn machine(name: &str, zone: &str, attributes: &Json) -> Entry {
    let snapshot = snapshot(vec![region(zone, vec![row(name, attributes)])]);
    let fleet = Fleet::new(snapshot, chrono::Local::now(), Doubts::default());
    let entries = fleet.machines(zone, None);
    entries.into_iter().next().expect("there is one row")
}
