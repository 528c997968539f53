//! Answers to other agents' questions about the table, and excerpts of zones beyond the path.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use spinglass_summary::{Function, Name, Range, Row, RowBuilder, Value};

use super::functions::{InForce, Summaries, Summary};
use super::gossip::SKEW_MAX_MS;
use super::level::Level;
use super::path::ZonePath;
use super::row::{Kind, TableRow, UnverifiedRow};
use super::{Table, TableCx};
use crate::event::Reject;

/// Column with a host's region, which hosts can't set themselves.
const REGION_COLUMN: &str = "zone";

/// A verified row and its maximum age.
#[derive(Debug, Clone)]
pub struct AgedRow {
    /// The row.
    pub row: Arc<TableRow>,
    /// Milliseconds since its holder received it, transit to here included.
    pub age_ms: u64,
}

/// The table of any zone: its rows, the functions in force there, and the resulting summary.
#[derive(Debug, Clone, Default)]
pub struct Excerpt {
    /// The zone's agents, or its child zones, by name.
    pub rows: Vec<AgedRow>,
    /// The functions in force in it, by name.
    pub functions: Vec<InForce>,
    /// The summary of the rows.
    pub summary: Summary,
}

/// The way to a zone.
#[derive(Debug)]
pub(crate) enum Route {
    /// The zone is on this agent's path: its table is held here.
    Here,
    /// The zone is in this child zone of the last zone that both paths share.
    Toward(Arc<TableRow>),
    /// The zone does not exist: this is the first zone missing on the way to it.
    Nowhere(ZonePath),
}

impl Excerpt {
    /// Builds an excerpt from verified rows: those of the zone, and functions of it and of zones
    /// above.
    pub(crate) fn new(zone: &ZonePath, rows: Vec<AgedRow>) -> Self {
        let depth = zone.depth();
        let mut levels: Vec<_> =
            (0..=depth).map(|depth| Level::new(zone.ancestor(depth))).collect();
        let mut ages = Vec::new();
        for AgedRow { row, age_ms } in rows {
            if let Some(level) = levels.get_mut(row.zone().depth()) {
                level.merge(&row, 0, usize::MAX);
                ages.push((row.key(), row.version(), age_ms));
            }
        }
        ages.sort_unstable();
        let summaries = Summaries::default();
        let summary = summaries.summarize(&levels, depth, 0);
        let functions = summaries.in_force(&levels, depth);
        let children = levels.last().into_iter().flat_map(Level::children);
        let age = |row: &TableRow| {
            let at = ages
                .partition_point(|(key, version, _)| (*key, *version) < (row.key(), row.version()));
            ages.get(at).map_or(0, |(.., age_ms)| *age_ms)
        };
        let aged = |row: &Arc<TableRow>| AgedRow { row: Arc::clone(row), age_ms: age(row) };
        let mut rows: Vec<_> = children.map(|line| aged(&line.row)).collect();
        rows.sort_by(|a, b| a.row.name().cmp(b.row.name()));
        Self { rows, functions, summary }
    }
}

impl Table {
    /// The current state of a zone on the path, root included. `None`: the zone is not on the path.
    #[must_use]
    pub fn excerpt(&self, zone: &ZonePath) -> Option<Excerpt> {
        let aged = |row: Arc<TableRow>| AgedRow { age_ms: self.age_ms(&row), row };
        Some(Excerpt {
            rows: self.rows(zone)?.into_iter().map(aged).collect(),
            functions: self.functions(zone)?,
            summary: self.summary(zone)?,
        })
    }

    /// All rows that another agent needs to build the same excerpt of a zone on the path: the
    /// functions first, and the zone's rows by name.
    pub(crate) fn excerpt_rows(&self, zone: &ZonePath) -> Vec<AgedRow> {
        let levels = self.levels.iter().take(zone.depth() + 1);
        let functions = levels.flat_map(Level::functions).cloned();
        let rows = functions.chain(self.rows(zone).unwrap_or_default());
        rows.map(|row| AgedRow { age_ms: self.age_ms(&row), row }).collect()
    }

    pub(crate) fn route(&self, zone: &ZonePath) -> Route {
        let shared = self.region.common_depth(zone);
        if shared == zone.depth() {
            return Route::Here;
        }
        let next = zone.ancestor(shared + 1);
        let level = self.levels.get(shared);
        let mut children = level.into_iter().flat_map(Level::children).map(|line| &line.row);
        let is_next =
            |row: &&Arc<TableRow>| row.kind() == Kind::Zone && row.name() == next.last_name();
        match children.find(is_next) {
            Some(row) => Route::Toward(Arc::clone(row)),
            None => Route::Nowhere(next),
        }
    }

    /// The child zones of the path's zone at `depth`, other than the one that the agent is in.
    pub(crate) fn child_zones(&self, depth: usize) -> impl Iterator<Item = &Arc<TableRow>> {
        let own = self.zone_keys.get(depth + 1);
        let level = self.levels.get(depth);
        let rows = level.into_iter().flat_map(Level::children).map(|line| &line.row);
        rows.filter(move |row| row.kind() == Kind::Zone && Some(&row.key()) != own)
    }

    /// The functions in force at `depth` of the path; [`proving`] selects those that computed a
    /// row.
    pub(crate) fn functions_at(&self, depth: usize) -> Vec<InForce> {
        self.summaries.in_force(&self.levels, depth)
    }

    /// The region's agents as a query sees them, each with its region and its age in milliseconds.
    pub(crate) fn hosts(&self) -> Vec<(Row, u64)> {
        self.agents().map(|row| (self.as_host(row), self.age_ms(row))).collect()
    }

    /// This agent's row as a query sees it.
    #[must_use]
    pub fn own_host(&self) -> Option<Row> {
        self.own_row().map(|row| self.as_host(row))
    }

    /// The row of an agent of the region as a query sees it: its attributes, and columns that are
    /// computed.
    fn as_host(&self, row: &TableRow) -> Row {
        let region = Value::text(self.region.as_str());
        RowBuilder::from(row.attributes()).with(region_column(), region).build()
    }

    fn age_ms(&self, row: &TableRow) -> u64 {
        let rounds = u64::from(self.age(row).unwrap_or(0));
        let round_ms = u64::try_from(self.config.round.as_millis()).unwrap_or(u64::MAX);
        rounds.saturating_mul(round_ms)
    }

    /// Verifies a row that another agent sent as part of `zone`.
    ///
    /// # Errors
    /// The row is forged, or is neither of this zone nor a function that applies to it.
    pub(crate) fn check_answered(
        &mut self,
        row: UnverifiedRow<'_>,
        zone: &ZonePath,
        cx: &mut TableCx<'_>,
    ) -> Result<Arc<TableRow>, Reject> {
        let belongs_here = match row.kind() {
            Kind::Agent | Kind::Zone => row.zone() == zone,
            Kind::Function | Kind::Order => zone.is_within(row.zone()),
        };
        if !belongs_here || row.issued_ms() > cx.wall_ms.saturating_add(SKEW_MAX_MS) {
            return Err(Reject::Misplaced);
        }
        let key = row.key(cx.crypto);
        self.verified(row, key, cx)
    }
}

/// The functions of a zone that computed its child zone's row, so that their outputs are proofs.
pub(crate) fn proving<'a>(functions: &'a [InForce], zone_row: &Row) -> Vec<&'a Function> {
    let made = functions.iter().filter(|function| function.made(zone_row));
    made.map(|function| &function.function).collect()
}

/// The range of the regions of all hosts in a zone: each is the zone's path, or begins with it and
/// a slash. The upper bound ends with `0`, the character next to the slash.
pub(crate) fn regions_below(zone: &ZonePath) -> Range {
    let mut high = String::from(zone.as_str());
    high.push('0');
    Range { column: region_column(), low: Value::text(zone.as_str()), high: Value::text(&high) }
}

fn region_column() -> Name {
    Name::new(REGION_COLUMN).expect("the name is valid")
}
