//! Runs statements in SQLite, with limits, on the live tables.
//!
//! Statements run on threads that may block, on a few connections that all clients share, so that
//! an idle client costs no connection. A connection has no data but the catalogue; it can only
//! read, and only for as long as the statement may take.
//!
//! Rows that wait to be sent or fetched are charged to the agent's budget for clients. Cursors
//! may take only a part of it, since a client may keep one open for as long as it likes.
//!
//! Invariants: at most [`STATEMENTS_MAX`] statements run at a time, and others wait; none exceeds
//! its time, [`RESULT_BYTES_MAX`] or the limits set here for SQLite. If no one waits for a
//! statement any more, it is interrupted.

mod columns;
mod items;

use std::cell;
use std::mem::size_of;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use pgwire::api::Type;
use rusqlite::config::DbConfig;
use rusqlite::ffi::ErrorCode;
use rusqlite::hooks::{AuthAction, AuthContext, Authorization};
use rusqlite::limits::Limit;
use rusqlite::types::Value as Cell;
use rusqlite::{Connection, InterruptHandle, Statement, params_from_iter};
use spinglass_agent::budget::{Budget, Charge};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::spawn_blocking;

use super::changes::{Change, Own};
use super::error::{PgError, Remark};
use super::lexer::{Kind, Token, quoted_name};
use super::live::{Live, Shape};
use super::numerals::{self, Spellings};
use super::read_set::ReadSet;
use super::settings::{Settings, WITHIN_MAX};
use super::statement::no_parameter;
use super::translate::{translated, without_distinct_on};
use super::types::{Clock, Moment, Zone, seen, typed};
use super::vtab::{self, Desk, Run};
use super::{catalogue, functions, infer, portals};
pub(super) use columns::Columns;
pub(super) use vtab::Configured;

/// Maximum number of statements that run at a time.
const STATEMENTS_MAX: usize = 4;
/// Maximum total size of one SQL statement's result rows, in bytes.
const RESULT_BYTES_MAX: usize = 16 << 20;
/// Maximum size of the rows of all cursors.
const KEPT_BYTES_MAX: usize = 32 << 20;
/// Maximum depth of nested parentheses.
const NESTING_MAX: usize = 100;
/// Maximum number of attempts to run one statement. An attempt that fails on an unknown column or
/// table adds it for the next one.
const TRIES_MAX: usize = 12;
/// Extra time to compute the result after a statement's deadline for fetching rows. SQLite is
/// interrupted when it runs out.
const GRACE: Duration = Duration::from_secs(2);
/// Operations of SQLite's virtual machine between two checks of the time: a fraction of a
/// millisecond.
const OPERATIONS_PER_CHECK: i32 = 2000;
/// The niceness of threads that run statements, relative to the node's thread.
const NICE: i32 = 10;
/// Maximum memory of SQLite, in bytes.
const HEAP_BYTES_MAX: usize = 64 << 20;
/// The run-time limits set on each SQLite connection. Lengths are in bytes, and the others in
/// SQLite's own units.
const LIMITS: [(Limit, i32); 9] = [
    (Limit::SQLITE_LIMIT_LENGTH, 1 << 20),
    (Limit::SQLITE_LIMIT_SQL_LENGTH, 1 << 20),
    // The attributes of agents and of zones, and those that a statement names.
    (Limit::SQLITE_LIMIT_COLUMN, 1100),
    (Limit::SQLITE_LIMIT_EXPR_DEPTH, 200),
    (Limit::SQLITE_LIMIT_COMPOUND_SELECT, 50),
    (Limit::SQLITE_LIMIT_VDBE_OP, 1 << 18),
    (Limit::SQLITE_LIMIT_ATTACHED, 4),
    (Limit::SQLITE_LIMIT_LIKE_PATTERN_LENGTH, 1000),
    (Limit::SQLITE_LIMIT_VARIABLE_NUMBER, super::PARAMETERS_MAX as i32),
];
/// Functions of SQLite that statements may not call.
const NO_FUNCTIONS: [&str; 4] =
    ["load_extension", "sqlite_compileoption_get", "sqlite_log", "fts3_tokenizer"];

/// A SQL statement to run, with its parameters and the session state that it needs.
#[derive(Debug, Clone)]
pub(super) struct Job {
    pub(super) statement: Arc<Vec<Token>>,
    pub(super) parameters: Vec<Cell>,
    /// Whether the user has write permission.
    pub(super) may_change: bool,
    /// Whether the statement is only being described, so that its result columns are needed but not
    /// its rows.
    pub(super) describes: bool,
    /// The statement stops after this many rows.
    pub(super) rows_max: usize,
    /// Attributes of the agent's own row that the transaction has set so far.
    pub(super) own: Arc<Own>,
    /// The keys that the transaction has read.
    pub(super) reads: ReadSet,
    /// The session's process ID, as clients know it.
    pub(super) pid: i32,
    /// The session's settings.
    pub(super) settings: Settings,
}

/// The result of a statement.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    pub(super) columns: Vec<(String, Type)>,
    pub(super) rows: Vec<Vec<Cell>>,
    pub(super) remarks: Vec<Remark>,
    /// Writes that SQL functions such as `pg_notify` requested, to be added to the transaction.
    pub(super) changes: Vec<Change>,
    /// Settings that the statement changes.
    pub(super) configured: Vec<Configured>,
    /// The memory of the rows, until they are dropped.
    pub(super) charge: Option<RowsCharge>,
}

/// The part of the budget that a result takes, and for a cursor its part of [`KEPT_BYTES_MAX`].
#[derive(Debug)]
pub(super) struct RowsCharge {
    _charge: Charge,
    _kept: Option<OwnedSemaphorePermit>,
}

impl Outcome {
    /// The memory that the result rows occupy.
    fn bytes(&self) -> usize {
        let cells: usize = self.rows.iter().flatten().map(bytes_of).sum();
        cells + self.rows.len() * size_of::<Vec<Cell>>()
    }
}

/// Runs SQL statements over the fleet's live data on a pool of SQLite connections, with limits on
/// concurrency and memory.
#[derive(Debug)]
pub(super) struct Engine {
    live: Arc<Live>,
    idle: Mutex<Vec<Worker>>,
    /// Whether SQLite connections are pooled for reuse by later statements.
    is_pooled: bool,
    capacity: Arc<Semaphore>,
    kept: Arc<Semaphore>,
    budget: Budget,
}

/// Interrupts a statement when dropped, unless it has ended.
struct Interrupt(Option<InterruptHandle>);

impl Drop for Interrupt {
    fn drop(&mut self) {
        if let Some(handle) = &self.0 {
            handle.interrupt();
        }
    }
}

impl Engine {
    pub(super) fn new(live: Arc<Live>, budget: Budget) -> Self {
        let capacity = Arc::new(Semaphore::new(STATEMENTS_MAX));
        let kept = Arc::new(Semaphore::new(KEPT_BYTES_MAX));
        Self { live, idle: Mutex::default(), is_pooled: true, capacity, kept, budget }
    }

    /// Disables pooling, so that each SQLite connection is closed after its statement and an idle
    /// engine holds none.
    pub(super) fn without_pool(self) -> Self {
        Self { is_pooled: false, ..self }
    }

    /// Returns the columns that a SQL statement can refer to, based on the cached table
    /// definitions.
    pub(super) fn columns_of(&self, statement: &[Token]) -> Columns {
        Columns::of(statement, &self.live.known_shapes())
    }

    /// Runs a statement whose rows are sent immediately.
    pub(super) async fn run(&self, job: Job) -> Result<Outcome, PgError> {
        let mut outcome = self.execute(job).await?;
        let charge = self.budget.charge_buffer(outcome.bytes())?;
        outcome.charge = Some(RowsCharge { _charge: charge, _kept: None });
        Ok(outcome)
    }

    /// Runs a statement whose rows the client fetches later.
    pub(super) async fn run_to_keep(&self, job: Job) -> Result<Outcome, PgError> {
        let mut outcome = self.execute(job).await?;
        let bytes = outcome.bytes();
        let permits = u32::try_from(bytes).unwrap_or(u32::MAX);
        let kept = Arc::clone(&self.kept).try_acquire_many_owned(permits).map_err(|_| {
            let text = format!("cursors hold more than {} MiB of rows", KEPT_BYTES_MAX >> 20);
            PgError::new("53200", &text).with_hint("CLOSE some, or add LIMIT")
        })?;
        outcome.charge =
            Some(RowsCharge { _charge: self.budget.charge(bytes)?, _kept: Some(kept) });
        Ok(outcome)
    }

    async fn execute(&self, job: Job) -> Result<Outcome, PgError> {
        // The statement may wait for others.
        let _tokens = self.budget.charge_buffer(portals::bytes_of(&job.statement))?;
        let permit = Arc::clone(&self.capacity).acquire_owned().await;
        let permit = permit.map_err(|_| PgError::gone())?;
        let idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner).pop();
        let live = Arc::clone(&self.live);
        let worker = match idle {
            Some(worker) => worker,
            None => {
                spawn_blocking(move || Worker::new(live)).await.map_err(|_| PgError::gone())??
            }
        };
        let mut interrupt = Interrupt(Some(worker.connection.get_interrupt_handle()));
        let run = spawn_blocking(move || {
            give_way();
            let mut worker = worker;
            let outcome = worker.run(&job);
            drop(permit);
            (worker, outcome)
        });
        let (worker, outcome) = run.await.map_err(|_| PgError::gone())?;
        interrupt.0 = None;
        if self.is_pooled {
            self.idle.lock().unwrap_or_else(PoisonError::into_inner).push(worker);
        }
        outcome
    }
}

thread_local! {
    /// Whether this thread already has a lower priority.
    static GIVES_WAY: cell::Cell<bool> = const { cell::Cell::new(false) };
}

/// Lowers the priority of a thread that runs statements, below that of the node's thread: four
/// endless statements on two processors delayed the node's rounds by 14 ms without this, and by 6
/// ms with it. Has no effect on systems that can't set the priority of a single thread.
fn give_way() {
    if cfg!(target_os = "linux") && !GIVES_WAY.replace(true) {
        let _as_before = rustix::process::nice(NICE);
    }
}

/// One SQLite connection of the pool, with the virtual tables currently created in it.
#[derive(Debug)]
struct Worker {
    connection: Connection,
    desk: Arc<Desk>,
    /// The table definitions common to all statements, which the emulated PostgreSQL catalogue
    /// lists.
    shared: Arc<Vec<Shape>>,
    /// The tables created in this connection: the shared ones, plus any extra columns that the last
    /// statement needed.
    installed: Arc<Vec<Shape>>,
}

impl Worker {
    fn new(live: Arc<Live>) -> Result<Self, PgError> {
        let mut connection = Connection::open_in_memory()?;
        connection.execute_batch(&format!(
            "PRAGMA hard_heap_limit = {HEAP_BYTES_MAX}; PRAGMA temp_store = MEMORY; \
             PRAGMA case_sensitive_like = ON; PRAGMA trusted_schema = OFF; \
             ATTACH ':memory:' AS public; ATTACH ':memory:' AS pg_catalog; \
             ATTACH ':memory:' AS information_schema;"
        ))?;
        let run = Run {
            deadline: Instant::now(),
            items_deadline: Instant::now(),
            remarks: Vec::new(),
            may_change: false,
            changes: Vec::new(),
            own: Arc::default(),
            reads: ReadSet::default(),
            pid: 0,
            settings: Settings::default(),
            configured: Vec::new(),
            clock: Clock { now: 0, zone: Zone::UTC },
            no_time: None,
            shapes: Arc::default(),
            fetched: Vec::new(),
            spellings: Spellings::default(),
        };
        let desk = Arc::new(Desk { live, run: Mutex::new(run) });
        vtab::load(&connection, Arc::clone(&desk))?;
        functions::load(&connection, &desk)?;
        numerals::load(&connection, &desk)?;
        catalogue::create(&connection)?;
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true)?;
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_TRIGGER, false)?;
        // A text in double quotes is always a name, and never a string.
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DML, false)?;
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DDL, false)?;
        for (limit, most) in LIMITS {
            connection.set_limit(limit, most)?;
        }
        let clock = Arc::clone(&desk);
        connection.progress_handler(
            OPERATIONS_PER_CHECK,
            Some(move || Instant::now() > clock.run().deadline + GRACE),
        )?;
        connection.authorizer(Some(authorize))?;
        Ok(Self { connection, desk, shared: Arc::default(), installed: Arc::default() })
    }

    fn run(&mut self, job: &Job) -> Result<Outcome, PgError> {
        check_nesting(&job.statement)?;
        check_parameters(job)?;
        self.prefetch_items(job);
        let (mut notices, mut missing) = (Vec::new(), Vec::new());
        for tries in 1..=TRIES_MAX {
            self.begin(job, &missing)?;
            let columns = Columns::of(&job.statement, &self.installed);
            self.check_times(&job.statement, &columns)?;
            let sql = written(&job.statement, &columns)?;
            let outcome = self.attempt(&sql, job, &columns);
            self.desk.run().fetched.clear();
            let no_time = self.desk.run().no_time.take();
            match outcome {
                // Rows from elsewhere have shown that the column holds more than times: try again.
                Ok(_) if no_time.is_some() && tries < TRIES_MAX && self.has_changed() => {}
                Ok(_) if no_time.is_some() => {
                    return Err(PgError::no_time(&no_time.unwrap_or_default()));
                }
                Ok(outcome) if tries < TRIES_MAX && self.has_learned(job, &sql) => drop(outcome),
                Ok(mut outcome) => {
                    let mut run = self.desk.run();
                    outcome.remarks = std::mem::take(&mut run.remarks);
                    outcome.changes = std::mem::take(&mut run.changes);
                    outcome.configured = std::mem::take(&mut run.configured);
                    drop(run);
                    outcome.remarks.extend(notices.into_iter().map(Remark::Notice));
                    return Ok(outcome);
                }
                Err(error) => match self.recover(&error, job, &mut missing) {
                    Some(notice) => notices.push(notice),
                    None if is_about_catalogue(&job.statement) && is_unknown(&error) => {
                        tracing::debug!(%error, sql, "the catalogue lacks something");
                        return Ok(nothing(job, &PgError::of(&error)));
                    }
                    None => return Err(PgError::of(&error)),
                },
            }
        }
        Err(PgError::new("54001", "the statement names too many columns that no host has"))
    }

    /// Updates the connection's tables, and resets the deadline, permissions and settings for
    /// `job`. `missing` lists attributes that the statement names but no shared table has as
    /// columns.
    fn begin(&mut self, job: &Job, missing: &[String]) -> Result<(), PgError> {
        let shared = self.desk.live.shapes().map_err(|error| PgError::new("57P01", &error))?;
        let wanted = columns::widened(&shared, &job.statement, missing, &job.own);
        let is_new = !Arc::ptr_eq(&shared, &self.shared);
        if is_new || !Arc::ptr_eq(&wanted, &self.installed) {
            self.connection.authorizer(None::<fn(AuthContext<'_>) -> Authorization>)?;
            let made = self.install(&wanted, is_new.then_some(&shared));
            self.connection.authorizer(Some(authorize))?;
            // After an error the next statement makes all tables again.
            let (shared, wanted) = if made.is_ok() { (shared, wanted) } else { Default::default() };
            (self.shared, self.installed) = (shared, wanted);
            made?;
        }
        let mut run = self.desk.run();
        run.deadline = Instant::now() + job.settings.within;
        run.may_change = job.may_change && !job.describes;
        run.changes.clear();
        run.own = Arc::clone(&job.own);
        run.reads = job.reads.clone();
        run.pid = job.pid;
        run.settings = job.settings.clone();
        run.configured.clear();
        run.remarks.clear();
        run.fetched.clear();
        run.spellings = Spellings::default();
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let now = i64::try_from(now.as_micros()).unwrap_or(i64::MAX);
        run.clock = Clock { now, zone: Zone::parse(&job.settings.zone).unwrap_or(Zone::UTC) };
        run.no_time = None;
        Ok(())
    }

    /// Rejects a string literal that is compared with a timestamp but does not parse as one, even
    /// if there are no rows to compare.
    fn check_times(&self, statement: &[Token], columns: &Columns) -> Result<(), PgError> {
        let clock = self.desk.run().clock;
        let is_none = |text: &String| Moment::parse(text, &clock).is_none();
        let of_column = |name: &str| columns.get(name);
        let wrong = infer::times(statement, &of_column).into_iter().find(is_none);
        wrong.map_or(Ok(()), |text| Err(PgError::no_time(&text)))
    }

    /// Whether the tables or their columns have changed since they were installed.
    fn has_changed(&self) -> bool {
        !Arc::ptr_eq(&self.desk.live.known_shapes(), &self.shared)
    }

    /// Drops and creates virtual tables so that the connection has exactly `shapes`. If `shared` is
    /// given, also lists those tables in the catalogue.
    fn install(
        &self,
        shapes: &Arc<Vec<Shape>>,
        shared: Option<&Arc<Vec<Shape>>>,
    ) -> Result<(), PgError> {
        let mut run = self.desk.run();
        run.shapes = Arc::clone(shapes);
        // This work is bounded. If a busy host interrupted it, every statement would start it anew.
        run.deadline = Instant::now() + WITHIN_MAX;
        drop(run);
        self.connection.flush_prepared_statement_cache();
        for gone in self.installed.iter().filter(|shape| !shapes.contains(shape)) {
            let name = quoted_name(&gone.name);
            self.connection.execute_batch(&format!("DROP TABLE IF EXISTS public.{name}"))?;
        }
        for new in shapes.iter().filter(|shape| !self.installed.contains(shape)) {
            let name = quoted_name(&new.name);
            self.connection.execute_batch(&format!("DROP TABLE IF EXISTS public.{name}"))?;
            self.connection.execute_batch(&vtab::creation(new))?;
        }
        match shared {
            Some(shared) => Ok(catalogue::fill(&self.connection, shared)?),
            None => Ok(()),
        }
    }

    fn attempt(&self, sql: &str, job: &Job, columns: &Columns) -> rusqlite::Result<Outcome> {
        let mut statement = self.connection.prepare_cached(sql)?;
        let named: Vec<(String, Option<Type>)> = statement
            .columns()
            .map(|column| (column.name().to_owned(), column.decl_type().and_then(typed)))
            .collect();
        let mut rows = if job.describes { Vec::new() } else { rows(&mut statement, job)? };
        let spellings = std::mem::take(&mut self.desk.run().spellings);
        for (at, column) in statement.columns_with_metadata().enumerate() {
            let Some(origin) = column.origin_name() else { continue };
            for cell in rows.iter_mut().filter_map(|row| row.get_mut(at)) {
                spellings.restore(origin, cell);
            }
        }
        let inferred = infer::columns(&job.statement, &|name| columns.get(name));
        let inferred = if inferred.len() == named.len() { inferred } else { Vec::new() };
        // PostgreSQL calls `count(*)` count, and SQLite as it is written.
        let names = infer::names(&job.statement);
        let called = |at: usize| names.get(at).filter(|_| names.len() == inferred.len()).cloned();
        let column = |(at, (name, declared)): (usize, (String, Option<Type>))| {
            let inferred = inferred.get(at).cloned().flatten();
            // Clients receive dates as texts.
            let inferred = inferred.map(|of| if of == Type::DATE { Type::TEXT } else { of });
            let inferred = inferred.filter(|_| declared.is_none());
            let seen = || seen(rows.iter().filter_map(|row| row.get(at)));
            let name = if declared.is_some() { name } else { called(at).unwrap_or(name) };
            (name, declared.or(inferred).or_else(seen).unwrap_or(Type::TEXT))
        };
        let columns = named.into_iter().enumerate().map(column).collect();
        Ok(Outcome { columns, rows, ..Outcome::default() })
    }

    /// Whether the statement must run again because rows fetched from other agents revealed new
    /// columns for its `*`, or column types that change its translation or its cells.
    fn has_learned(&self, job: &Job, sql: &str) -> bool {
        if !self.has_changed() {
            return false;
        }
        let columns = Columns::of(&job.statement, &self.desk.live.known_shapes());
        if written(&job.statement, &columns).is_ok_and(|now| now != sql) {
            return true;
        }
        let all = job.statement.iter().any(|token| token.is_operator("*"));
        let shapes = self.desk.live.known_shapes();
        let names = |shapes: &[Shape]| -> usize { shapes.iter().map(|it| it.columns.len()).sum() };
        if all && names(&shapes) > names(&self.shared) {
            return true;
        }
        let before = Columns::of(&job.statement, &self.installed);
        let is_retyped =
            |name: &str| columns.get(name).is_some_and(|it| Some(it) != before.get(name));
        job.statement.iter().any(|token| token.is_name() && is_retyped(&token.bare()))
    }

    /// Makes a retry possible after "no such column" (adds it to `missing`) or "no such table"
    /// (adds a remote zone's table). Returns a notice for the client, or `None` if nothing can be
    /// added.
    fn recover(
        &self,
        error: &rusqlite::Error,
        job: &Job,
        missing: &mut Vec<String>,
    ) -> Option<String> {
        let text = PgError::of(error).message;
        if let Some(zone) = text.strip_prefix("no such table: ") {
            let zone = zone.trim_start_matches("public.");
            return self.desk.live.add_zone(zone).then(|| format!("{zone} was asked for its rows"));
        }
        let column = text.strip_prefix("no such column: ")?;
        let column = match column.strip_prefix('"') {
            Some(quoted) => quoted.rsplit_once("\" - ").map_or(quoted, |(name, _)| name),
            None => column,
        };
        let column = columns::attribute(column, &job.statement, &self.installed)?;
        if spinglass::Name::new(&column).is_none() || missing.contains(&column) {
            return None;
        }
        let notice = if self.desk.live.is_full() {
            format!("{column:?} is a column of this statement: the tables have no room for more")
        } else {
            format!(
                "no host in this region has {column:?}: it is NULL unless hosts elsewhere have it"
            )
        };
        let notice = self.missing_field(job, &column).unwrap_or(notice);
        missing.push(column);
        Some(notice)
    }
}

/// Translates a PostgreSQL statement into SQL text for SQLite.
fn written(statement: &[Token], columns: &Columns) -> Result<String, PgError> {
    let of_column = |name: &str| columns.get(name);
    let statement = without_distinct_on(statement)?;
    Ok(translated(&infer::with_typed_texts(&statement, &of_column)?, &of_column))
}

fn rows(statement: &mut Statement<'_>, job: &Job) -> rusqlite::Result<Vec<Vec<Cell>>> {
    let count = statement.column_count();
    let wanted = statement.parameter_count();
    let parameters = job.parameters.iter().take(wanted);
    let mut found = statement.query(params_from_iter(parameters))?;
    let (mut rows, mut bytes) = (Vec::new(), 0);
    while rows.len() < job.rows_max
        && let Some(row) = found.next()?
    {
        let cells = (0..count).map(|at| row.get(at)).collect::<rusqlite::Result<Vec<Cell>>>()?;
        bytes += cells.iter().map(bytes_of).sum::<usize>();
        if bytes > RESULT_BYTES_MAX {
            let text = format!("more than {} MiB of rows: add LIMIT", RESULT_BYTES_MAX >> 20);
            return Err(rusqlite::Error::ModuleError(text));
        }
        rows.push(cells);
    }
    Ok(rows)
}

const fn bytes_of(cell: &Cell) -> usize {
    let more = match cell {
        Cell::Text(text) => text.len(),
        Cell::Blob(bytes) => bytes.len(),
        _ => 0,
    };
    size_of::<Cell>() + more
}

/// The SQLite authorizer: allows queries and function calls, except on SQLite's internal tables and
/// `NO_FUNCTIONS`, and denies all else.
fn authorize(context: AuthContext<'_>) -> Authorization {
    let allowed = match context.action {
        AuthAction::Select | AuthAction::Recursive => true,
        AuthAction::Read { table_name, .. } => !table_name.starts_with("sqlite_"),
        AuthAction::Function { function_name } => {
            !NO_FUNCTIONS.iter().any(|name| function_name.eq_ignore_ascii_case(name))
        }
        _ => false,
    };
    if allowed { Authorization::Allow } else { Authorization::Deny }
}

/// Checks that each parameter has a value.
fn check_parameters(job: &Job) -> Result<(), PgError> {
    let parameters = job.statement.iter().filter(|token| token.kind == Kind::Parameter);
    let most = parameters.filter_map(infer::number).max();
    match most.filter(|most| !job.describes && *most >= job.parameters.len()) {
        Some(most) => Err(no_parameter(most + 1)),
        None => Ok(()),
    }
}

fn check_nesting(statement: &[Token]) -> Result<(), PgError> {
    let mut depth = 0_usize;
    for token in statement {
        match token.kind {
            Kind::Open => depth += 1,
            Kind::Close => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > NESTING_MAX {
            let text = format!("more than {NESTING_MAX} parentheses within each other");
            return Err(PgError::new("54001", &text));
        }
    }
    Ok(())
}

/// Whether a statement queries the PostgreSQL catalogue (`pg_*` or `information_schema`).
fn is_about_catalogue(statement: &[Token]) -> bool {
    let catalogue = |pair: &[Token]| {
        let [token, next] = pair else { return false };
        let name = token.bare();
        let is_table = token.is_name() && next.text != "(";
        is_table && (name.starts_with("pg_") || name == "information_schema")
    };
    let last = statement.last().is_some_and(|it| it.is_name() && it.bare().starts_with("pg_"));
    last || statement.windows(2).any(catalogue)
}

/// Whether an error may mean that the statement uses something that SQLite or the emulated
/// catalogue lacks. Interruptions and size errors do not.
fn is_unknown(error: &rusqlite::Error) -> bool {
    !matches!(error.sqlite_error_code(), Some(ErrorCode::OperationInterrupted | ErrorCode::TooBig))
}

/// Builds an empty result with the statement's column names, for a catalogue query that uses a
/// table or column that only a real PostgreSQL has.
fn nothing(job: &Job, lacks: &PgError) -> Outcome {
    let names = infer::names(&job.statement).into_iter();
    let types = infer::columns(&job.statement, &|_| None);
    let column = |(at, name): (usize, String)| {
        (name, types.get(at).cloned().flatten().unwrap_or(Type::TEXT))
    };
    let columns = names.enumerate().map(column).collect();
    let notice = format!("no rows: the catalogue here lacks what this asks for ({lacks})");
    Outcome { columns, remarks: vec![Remark::Notice(notice)], ..Outcome::default() }
}
