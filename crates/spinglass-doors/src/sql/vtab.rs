//! Virtual tables, by which SQLite reads the live table. Rows are fetched only when a query needs
//! them.
//!
//! It needs unsafe code in a few places: SQLite accesses the structs here by their first field, and
//! `rusqlite` can't check this layout. Without virtual tables SQLite could not say which conditions
//! and columns a query needs, and every query would fetch all attributes of all hosts. Measured
//! with two agents: an answer takes 305 bytes with all attributes of a host, and 56 with only its
//! `id`; an answer has room for 256 KiB, which is some 900 hosts with all attributes.
#![expect(unsafe_code, reason = "rusqlite's traits for virtual tables promise a layout")]

mod items;
mod rows;
mod series;

use std::borrow::Cow;
use std::cell::OnceCell;
use std::ffi::{CStr, CString, c_int};
use std::fmt::Write as _;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::panic::RefUnwindSafe;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rusqlite::types::{FromSql as _, Value as Cell};
use rusqlite::vtab::{
    Context, CreateVTab, Filters, IndexConstraintOp, IndexInfo, Module, VTab, VTabConnection,
    VTabCursor, sqlite3_vtab, sqlite3_vtab_cursor,
};
use rusqlite::{Connection, Error, Result};
use spinglass::Row;
use spinglass_agent::items::Listing;

use super::changes::{Change, Own};
use super::error::Remark;
use super::fleet_tables::{self, FleetTable};
use super::lexer::quoted_name;
use super::live::{self, Condition, Live, Shape, Source};
use super::numerals::{COLUMN_COLLATION, Spellings};
use super::read_set::ReadSet;
use super::settings::Settings;
use super::types::{Clock, Holds};

pub(super) use rows::LISTS_MAX;

/// The assumed cost of fetching rows from other agents, in SQLite's units: more than any local
/// read.
const COST_ELSEWHERE: f64 = 1e6;
/// The assumed cost of reading a local table.
const COST_HERE: f64 = 100.0;
/// Number of bits in SQLite's mask of used columns; the last bit stands for all further columns.
const COLUMN_MASK_BITS: usize = 64;

/// The state shared by one SQLite connection's virtual tables: the agent's live data, and the
/// running statement's state.
#[derive(Debug)]
pub(super) struct Desk {
    pub(super) live: Arc<Live>,
    pub(super) run: Mutex<Run>,
}

/// The state of the running statement.
#[derive(Debug)]
pub(super) struct Run {
    /// The time until which the statement may wait for other agents.
    pub(super) deadline: Instant,
    /// The deadline for fetching rows of the `items` table. It also covers the prefetch before the
    /// statement is prepared.
    pub(super) items_deadline: Instant,
    /// Warnings and notices for the client.
    pub(super) remarks: Vec<Remark>,
    /// Whether SQL functions may write: true if the user has write permission and the statement is
    /// being executed, not only described.
    pub(super) may_change: bool,
    /// Writes that SQL functions such as `pg_notify` requested, to be added to the transaction.
    pub(super) changes: Vec<Change>,
    /// Attributes of the agent's own row that the transaction has set so far.
    pub(super) own: Arc<Own>,
    /// The keys that the transaction has read.
    pub(super) reads: ReadSet,
    /// The session's process ID, as clients know it.
    pub(super) pid: i32,
    /// The session's settings.
    pub(super) settings: Settings,
    /// Settings that the statement changes.
    pub(super) configured: Vec<Configured>,
    /// The time at which the statement runs, and the session's time zone.
    pub(super) clock: Clock,
    /// The first string that was compared with a timestamp but did not parse as one. It makes the
    /// statement fail.
    pub(super) no_time: Option<String>,
    /// The definitions (name, columns and source) of the connection's virtual tables.
    pub(super) shapes: Arc<Vec<Shape>>,
    /// Caches the rows fetched for this statement, so that repeated scans see the same data and
    /// [`QUESTIONS_MAX`] can limit a join's remote queries.
    pub(super) fetched: Vec<Fetched>,
    pub(super) spellings: Spellings,
}

impl Run {
    fn remark(&mut self, remark: Remark) {
        if !self.remarks.contains(&remark) {
            self.remarks.push(remark);
        }
    }
}

/// A setting that a statement changes by `set_config`.
#[derive(Debug)]
pub(super) struct Configured {
    pub(super) name: String,
    pub(super) value: String,
    pub(super) is_local: bool,
}

/// One cached fetch: a table's rows for a given set of columns and conditions.
#[derive(Debug)]
pub(super) struct Fetched {
    table: String,
    plan: u64,
    conditions: Vec<Condition>,
    rows: Arc<Rows>,
}

#[derive(Debug, Default)]
enum Rows {
    #[default]
    Empty,
    Cells(Vec<Vec<Cell>>),
    Items(Listing),
}

/// Maximum number of filtered remote queries per statement and table. After that, one unfiltered
/// query fetches all rows.
const QUESTIONS_MAX: usize = 4;

// A panic aborts the agent, so nothing sees the state that it leaves.
impl RefUnwindSafe for Desk {}

impl Desk {
    pub(super) fn run(&self) -> std::sync::MutexGuard<'_, Run> {
        self.run.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Registers the SQLite virtual table modules: `spinglass` for the live tables, `pg_rows` and
/// `generate_series`.
pub(super) fn load(connection: &Connection, desk: Arc<Desk>) -> Result<()> {
    const MODULE: Module<LiveTable> = Module::read_only_module();
    rows::load(connection)?;
    series::load(connection, Arc::clone(&desk))?;
    connection.create_module(c"spinglass", &MODULE, Some(desk))
}

/// Returns the `CREATE VIRTUAL TABLE` statement for the table definition `shape`.
pub(super) fn creation(shape: &Shape) -> String {
    format!("CREATE VIRTUAL TABLE public.{} USING spinglass", quoted_name(&shape.name))
}

#[repr(C)]
#[derive(Debug)]
struct LiveTable {
    /// The base struct that SQLite requires as the first field.
    base: sqlite3_vtab,
    desk: Arc<Desk>,
    shape: Arc<Shape>,
}

// SAFETY: only SQLite uses the pointers in `base`, from the thread that holds the connection.
unsafe impl Send for LiveTable {}

// SAFETY: the struct has C's layout, and SQLite's part comes first.
unsafe impl VTab for LiveTable {
    type Aux = Arc<Desk>;
    type Cursor<'vtab> = LiveCursor;

    fn connect(
        _: &mut VTabConnection,
        desk: Option<&Arc<Desk>>,
        _: &str,
        _: &str,
        table: &str,
        _: &[&str],
    ) -> Result<(Cow<'static, CStr>, Self)> {
        let desk = desk.ok_or_else(|| failed("a table without an agent"))?;
        let shape = desk.run().shapes.iter().find(|shape| shape.name == table).cloned();
        let shape = shape.ok_or_else(|| failed("there is no such table"))?;
        let mut text = String::from("CREATE TABLE x(");
        for (at, (name, holds)) in shape.columns.iter().enumerate() {
            let comma = if at == 0 { "" } else { ", " };
            let collation = match holds {
                Holds::Time => "times",
                Holds::Decimals | Holds::Numerals => COLUMN_COLLATION,
                _ => "binary",
            };
            let (name, declared) = (quoted_name(name), holds.declared());
            let _ = write!(text, "{comma}{name} {declared} COLLATE {collation}");
        }
        let text = CString::new(text + ")").map_err(|_| failed("a name with a zero byte"))?;
        let base = sqlite3_vtab::default();
        Ok((Cow::Owned(text), Self { base, desk: Arc::clone(desk), shape: Arc::new(shape) }))
    }

    /// Chooses the `WHERE` conditions to push down: to other agents for `hosts`, to the store for
    /// `kv`, and to the topic index for `items`. Other tables are scanned in full.
    fn best_index(&self, info: &mut IndexInfo) -> Result<bool> {
        let is_items = self.shape.source == live::items::SOURCE;
        if !is_items
            && !matches!(self.shape.source, Source::Hosts | Source::FleetTable(FleetTable::Keys))
        {
            info.set_estimated_cost(COST_HERE);
            return Ok(true);
        }
        let mut plan = Plan { used: info.col_used(), conditions: Vec::new() };
        for (constraint, mut usage) in info.constraints_and_usages() {
            let operator = match constraint.operator() {
                IndexConstraintOp::SQLITE_INDEX_CONSTRAINT_EQ => "=",
                IndexConstraintOp::SQLITE_INDEX_CONSTRAINT_LIKE if is_items => "LIKE",
                _ if is_items => continue,
                IndexConstraintOp::SQLITE_INDEX_CONSTRAINT_GT => ">",
                IndexConstraintOp::SQLITE_INDEX_CONSTRAINT_GE => ">=",
                IndexConstraintOp::SQLITE_INDEX_CONSTRAINT_LT => "<",
                IndexConstraintOp::SQLITE_INDEX_CONSTRAINT_LE => "<=",
                _ => continue,
            };
            let Ok(column) = usize::try_from(constraint.column()) else { continue };
            if constraint.is_usable() && (!is_items || column == live::items::TOPIC) {
                plan.conditions.push((column, operator));
                usage.set_argv_index(plan.conditions.len() as c_int);
            }
        }
        // Fetching some topics one by one is cheaper than following all.
        let weight = if is_items { live::items::TOPICS_MAX } else { 1 };
        let share = 1.0 / (1 + weight * plan.conditions.len()) as f64;
        // SQLite may scan once for each branch of an `OR`, and drop rows whose id it has seen. Only
        // items have the same id in each scan, so elsewhere two scans must cost more than one.
        let share = if is_items { share } else { (2.0 + share) / 3.0 };
        info.set_estimated_cost(COST_ELSEWHERE * share);
        info.set_idx_str(&plan.written())?;
        Ok(true)
    }

    fn open(&self) -> Result<LiveCursor> {
        Ok(LiveCursor {
            base: sqlite3_vtab_cursor::default(),
            desk: Arc::clone(&self.desk),
            shape: Arc::clone(&self.shape),
            rows: Arc::default(),
            at: 0,
            fields: OnceCell::new(),
        })
    }
}

impl CreateVTab for LiveTable {
    const KIND: rusqlite::vtab::VTabKind = rusqlite::vtab::VTabKind::Default;
}

#[repr(C)]
#[derive(Debug)]
struct LiveCursor {
    /// The base struct that SQLite requires as the first field.
    base: sqlite3_vtab_cursor,
    desk: Arc<Desk>,
    shape: Arc<Shape>,
    rows: Arc<Rows>,
    at: usize,
    /// The lazily decoded fields of the cursor's current row in the `items` table.
    fields: OnceCell<Row>,
}

// SAFETY: the struct has C's layout, and SQLite's part comes first.
unsafe impl VTabCursor for LiveCursor {
    fn filter(&mut self, _: c_int, plan: Option<&CStr>, values: &Filters<'_>) -> Result<()> {
        let plan = Plan::read(&plan.unwrap_or_default().to_string_lossy());
        let mut conditions = Vec::new();
        for (value, (column, operator)) in values.iter().zip(plan.conditions) {
            conditions.push(Condition { column, operator, value: Cell::column_result(value)? });
        }
        (self.rows, self.at) = (self.fetch(plan.used, conditions)?, 0);
        self.fields.take();
        Ok(())
    }

    fn next(&mut self) -> Result<()> {
        self.at += 1;
        self.fields.take();
        Ok(())
    }

    fn eof(&self) -> bool {
        match &*self.rows {
            Rows::Empty => true,
            Rows::Cells(rows) => self.at >= rows.len(),
            Rows::Items(listing) => self.at >= listing.items.len(),
        }
    }

    fn column(&self, context: &mut Context, column: c_int) -> Result<()> {
        let column = usize::try_from(column).unwrap_or(usize::MAX);
        match &*self.rows {
            Rows::Empty => context.set_result(&Cell::Null),
            Rows::Cells(rows) => {
                let cell = rows.get(self.at).and_then(|row| row.get(column));
                context.set_result(cell.unwrap_or(&Cell::Null))
            }
            Rows::Items(listing) => {
                let item = listing.items.get(self.at).ok_or_else(|| failed("no current row"))?;
                let fields = || self.fields.get_or_init(|| item.fields());
                let cell = live::items::value(&self.shape, column, item, listing.now, fields);
                context.set_result(&cell)
            }
        }
    }

    fn rowid(&self) -> Result<i64> {
        // For `a OR b`, SQLite may scan twice and drop rows whose id it has seen.
        if let Rows::Items(listing) = &*self.rows
            && let Some(item) = listing.items.get(self.at)
        {
            let id = (item.topic(), item.key(), item.publisher().id);
            return Ok(BuildHasherDefault::<DefaultHasher>::new().hash_one(id).cast_signed());
        }
        Ok(self.at as i64)
    }
}

impl LiveCursor {
    fn fetch(&self, used: u64, mut conditions: Vec<Condition>) -> Result<Arc<Rows>> {
        if self.shape.source == live::items::SOURCE {
            return self.fetch_items(&conditions);
        }
        let mut run = self.desk.run();
        if run.fetched.iter().filter(|it| it.table == self.shape.name).count() >= QUESTIONS_MAX {
            conditions.clear();
        }
        let is_this = |it: &&Fetched| {
            it.table == self.shape.name && it.plan == used && it.conditions == conditions
        };
        if let Some(before) = run.fetched.iter().find(is_this) {
            return Ok(Arc::clone(&before.rows));
        }
        let within = run.deadline.saturating_duration_since(Instant::now()).max(LEAST);
        let own = Arc::clone(&run.own);
        drop(run);
        let columns: Vec<usize> = (0..self.shape.columns.len())
            .filter(|at| used & (1 << (*at).min(COLUMN_MASK_BITS - 1)) != 0)
            .collect();
        let found = self.desk.live.rows(&self.shape, &conditions, &columns, within, &own);
        let mut found = found.map_err(|error| failed(&error))?;
        run = self.desk.run();
        if self.shape.source.has_attributes() {
            let ambiguous = run.spellings.convert(&self.shape, &mut found.rows);
            if !ambiguous.is_empty() {
                self.desk.live.keep_spellings(&ambiguous);
            }
        }
        if self.shape.source == Source::FleetTable(FleetTable::Keys) {
            run.reads.note(fleet_tables::only_key(&conditions), &found.rows);
        }
        if let Some(missing) = found.warning {
            run.remark(Remark::Warning(missing));
        }
        if let Some(lost) = found.notice {
            run.remark(Remark::Notice(lost));
        }
        let rows = Arc::new(Rows::Cells(found.rows));
        let (table, kept) = (self.shape.name.clone(), Arc::clone(&rows));
        run.fetched.push(Fetched { table, plan: used, conditions, rows: kept });
        Ok(rows)
    }
}

/// The minimum timeout of a fetch, used once the statement's deadline has passed. Only local rows
/// arrive in that time.
const LEAST: Duration = Duration::from_millis(1);

fn failed(what: &str) -> Error {
    Error::ModuleError(what.to_owned())
}

/// SQLite's plan for a query, encoded as text between the planner and the cursor.
struct Plan {
    used: u64,
    conditions: Vec<(usize, &'static str)>,
}

impl Plan {
    fn written(&self) -> String {
        let mut text = self.used.to_string();
        for (column, operator) in &self.conditions {
            let _ = write!(text, ";{column} {operator}");
        }
        text
    }

    fn read(text: &str) -> Self {
        let mut parts = text.split(';');
        let used = parts.next().and_then(|it| it.parse().ok()).unwrap_or(u64::MAX);
        let condition = |part: &str| {
            let (column, operator) = part.split_once(' ')?;
            let known =
                ["=", ">", ">=", "<", "<=", "LIKE"].into_iter().find(|it| *it == operator)?;
            Some((column.parse().ok()?, known))
        };
        Self { used, conditions: parts.filter_map(condition).collect() }
    }
}
