//! Answers to other agents' questions about the table, and excerpts of zones beyond the path.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use spinglass_summary::{Function, Name, Range, Row, RowBuilder, Value};

use super::functions::{InForce, Summaries, Summary};
use super::gossip::SKEW_MAX_MS;
use super::level::Level;
use super::{Table, TableCx};
use crate::event::Reject;
use crate::wire::table::row::{Kind, TableRow, UnverifiedRow};
use crate::zone::ZonePath;

/// Column with a host's region, which hosts can't set themselves.
const REGION_COLUMN: &str = "zone";

/// A verified row and its maximum age.
#[derive(Debug, Clone)]
pub struct AgedRow {
    /// The table row, whose signature has been verified.
    pub row: Arc<TableRow>,
    /// Milliseconds since the agent that supplied the row received it, including the transit time
    /// to this agent.
    pub age_ms: u64,
}

/// The table of any zone: its rows, the functions in force there, and the resulting summary.
#[derive(Debug, Clone, Default)]
pub struct Excerpt {
    /// The rows of the zone's agents or child zones, sorted by name.
    pub rows: Vec<AgedRow>,
    /// The summary functions that apply to the zone, sorted by name.
    pub functions: Vec<InForce>,
    /// The zone's aggregate attributes, computed by applying `functions` to `rows`.
    pub summary: Summary,
}

/// Where to send a query for a given zone, according to the local table.
#[derive(Debug)]
pub(crate) enum Route {
    /// The zone encloses this agent, so its table is held locally.
    Here,
    /// The query must be forwarded to the zone of this row: the child of the deepest common
    /// ancestor that contains the target.
    Toward(Arc<TableRow>),
    /// The queried zone does not exist. The value is the shortest prefix of its path that is
    /// missing.
    Nowhere(ZonePath),
}

impl Excerpt {
    /// Builds a snapshot of a zone's table and summary from verified rows: the zone's own, and the
    /// summary functions installed in or above it.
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
    /// Returns a snapshot of a zone's rows, functions and summary, or `None` if the zone does not
    /// enclose this agent. The root always does.
    #[must_use]
    pub fn excerpt(&self, zone: &ZonePath) -> Option<Excerpt> {
        let aged = |row: Arc<TableRow>| AgedRow { age_ms: self.age_ms(&row), row };
        Some(Excerpt {
            rows: self.rows(zone)?.into_iter().map(aged).collect(),
            functions: self.functions(zone)?,
            summary: self.summary(zone)?,
        })
    }

    /// Returns the rows from which a remote agent can rebuild an enclosing zone's snapshot: the
    /// summary functions, then the zone's rows by name.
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

    /// Iterates over the rows of the child zones of the enclosing zone at `depth`, except the child
    /// that contains this agent.
    pub(crate) fn child_zones(&self, depth: usize) -> impl Iterator<Item = &Arc<TableRow>> {
        let own = self.zone_keys.get(depth + 1);
        let level = self.levels.get(depth);
        let rows = level.into_iter().flat_map(Level::children).map(|line| &line.row);
        rows.filter(move |row| row.kind() == Kind::Zone && Some(&row.key()) != own)
    }

    /// Returns the summary functions that apply to the enclosing zone at `depth`. [`proving`]
    /// narrows them to those that computed a given row.
    pub(crate) fn functions_at(&self, depth: usize) -> Vec<InForce> {
        self.summaries.in_force(&self.levels, depth)
    }

    /// Returns the SQL input row of each agent in the region, including the region column, with the
    /// row's age in milliseconds.
    pub(crate) fn hosts(&self) -> Vec<(Row, u64)> {
        self.agents().map(|row| (self.as_host(row), self.age_ms(row))).collect()
    }

    /// Returns this agent's input row for SQL queries: its attributes plus the region column.
    #[must_use]
    pub fn own_host(&self) -> Option<Row> {
        self.own_row().map(|row| self.as_host(row))
    }

    /// Converts the table row of an agent in this region into an input row for SQL queries: its
    /// attributes plus the region column.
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

/// Returns the summary functions that were used to compute `zone_row`. Only their outputs can be
/// trusted when deciding that a query may skip the zone.
pub(crate) fn proving<'a>(functions: &'a [InForce], zone_row: &Row) -> Vec<&'a Function> {
    let made = functions.iter().filter(|function| function.made(zone_row));
    made.map(|function| &function.function).collect()
}

/// Returns a string range that contains the region path of every host in `zone`: from the zone's
/// path to that path plus `0`, the character after `/`.
pub(crate) fn regions_below(zone: &ZonePath) -> Range {
    let mut high = String::from(zone.as_str());
    high.push('0');
    Range { column: region_column(), low: Value::text(zone.as_str()), high: Value::text(&high) }
}

fn region_column() -> Name {
    Name::new(REGION_COLUMN).expect("the name is valid")
}
