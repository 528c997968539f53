//! The names of machines that are alone in their zones.
//!
//! A failed machine is named by the agents of its region. A lone one has none, and the others hold
//! only its zone's summary. So they ask for its name once, while it still answers.

use std::collections::BTreeMap;

use spinglass::{LostZone, MemberId, RowKind, Table, TableRow, Value, ZonePath};

use super::PathRows;
use crate::machines::Machine;

/// Every agent asks every lone machine, so larger fleets do without the names: the questions would
/// crowd a site's thin link.
const FLEET_MAX: i64 = 100;

/// A zone of one machine, and the member that has signed its summary.
pub(super) type LoneZone = (ZonePath, MemberId);

/// The name of each lone machine that was asked; `None` until it has answered.
#[derive(Debug, Default)]
pub(super) struct LoneMachines(BTreeMap<ZonePath, (MemberId, Option<String>)>);

impl LoneMachines {
    /// Chooses a zone that has not been asked yet, and notes it as asked.
    pub(super) fn next_question(&mut self, rows: &[PathRows], own: MemberId) -> Option<LoneZone> {
        let (_, top) = rows.first()?;
        if top.iter().map(|row| machines_in(row)).sum::<i64>() > FLEET_MAX {
            return None;
        }
        let is_asked = |(path, member): &LoneZone| self.0.get(path).map(|it| it.0) == Some(*member);
        let (path, member) = lone_zones(rows).find(|zone| zone.1 != own && !is_asked(zone))?;
        self.0.insert(path.clone(), (member, None));
        Some((path, member))
    }

    pub(super) fn on_answer(&mut self, (path, member): LoneZone, name: Option<String>) {
        self.0.insert(path, (member, name));
    }

    /// Forgets the zones that have grown or left, and those that did not answer, which are then
    /// asked again.
    pub(super) fn tidy(&mut self, rows: &[PathRows], lost: &[LostZone]) {
        let lost = lost.iter().filter(|it| it.members == 1).map(|it| it.path.clone());
        let current = Vec::from_iter(lone_zones(rows).map(|(path, _)| path).chain(lost));
        self.0.retain(|path, (_, name)| name.is_some() && current.contains(path));
    }

    /// The zones whose machines are known, with their names.
    pub(super) fn named(&self) -> impl Iterator<Item = (&ZonePath, &str)> {
        self.0.iter().filter_map(|(path, (_, name))| Some((path, name.as_deref()?)))
    }
}

/// Descends into a zone until it finds the machine. Returns the zone, and the name if it answers.
pub(super) async fn ask(table: Table, zone: LoneZone) -> (LoneZone, Option<String>) {
    let name = async {
        let mut path = zone.0.clone();
        loop {
            let row = table.zone(&path).await.ok()?.rows.into_iter().next()?.row;
            if row.kind() == RowKind::Agent {
                return Some(Machine::from(&*row).name);
            }
            path = path.child(row.name()).ok()?;
        }
    };
    let name = name.await;
    (zone, name)
}

fn lone_zones(rows: &[PathRows]) -> impl Iterator<Item = LoneZone> {
    let rows = rows.iter().flat_map(|(_, rows)| rows);
    rows.filter(|row| row.kind() == RowKind::Zone && machines_in(row) == 1)
        .filter_map(|row| Some((row.zone().child(row.name()).ok()?, row.member())))
}

fn machines_in(row: &TableRow) -> i64 {
    if let Some(Value::Int(count)) = row.attributes().get("nmembers") { *count } else { 0 }
}
