//! The live table as SQL tables.
//!
//! | table | a row for |
//! |---|---|
//! | `hosts` | each agent anywhere, found by going down the tree where summaries lead |
//! | `zones` | each row of each zone on the agent's path |
//! | `"/usa/ithaca"` | each row of that zone; any zone's path is such a table |
//! | `self` | the agent itself |
//! | `members` | each member it knows |
//! | `topics` | each topic it has met, and what has passed on it |
//! | `summaries` | each summary function in force on its path |
//! | `events` | each recent event about a member |
//! | `message_history`, `lag` | the agent's history, and each subscription that is behind in it |
//! | `journals`, `journal_readers` | each journal, and each of its named readers |
//! | `kv`, `locks`, `ordered` | see `fleet_tables` |
//!
//! Rows of the live table have no schema, but SQL tables have one: the columns are all attributes
//! that this agent has ever seen in such rows. A column stays. A statement that names another
//! attribute has a column of its own for it: see `engine`.

pub(super) mod items;
mod journals;
mod lag;

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::FutureExt as _;
use rusqlite::types::Value as Cell;
use spinglass::{Event, Hosts, Node, Reach, Row, RowKind, Table, Time, Value, Zone, ZonePath};
use spinglass_agent::Agent;
use spinglass_agent::events::{self, MemberEvent};
use spinglass_agent::table::is_own;
use spinglass_agent::types::{MemberInfo, TopicInfo};
use tokio::runtime::Handle;

use super::changes::Own;
use super::fleet_tables::{self, FleetTable};
use super::numerals;
use super::types::{Holds, cell};

/// Maximum number of row attributes that are exposed as SQL columns. Further attributes get no
/// column.
const ATTRIBUTES_MAX: usize = 500;
/// The fixed leading columns of the tables that list a zone's rows. The server computes them, so
/// they hide attributes of the same names.
pub(super) const ROW_COLUMNS: [&str; 4] = ["zone", "name", "own", "age"];
/// Maximum number of tables created on demand for zones that do not contain this agent. Beyond it,
/// the oldest is evicted.
const ZONES_MAX: usize = 64;
/// Maximum number of recent membership events kept in the `events` table.
const EVENTS_MAX: usize = 256;
/// Maximum length, in bytes, of a query pushed down to other agents. Conditions are added one by
/// one while they fit; the protocol's own limit is higher.
const QUESTION_BYTES_MAX: usize = 700;
/// Maximum number of columns that a query pushed down to other agents lists by name. Beyond it, the
/// query selects `*`.
const NAMED_MAX: usize = 12;

/// A table's name, columns and source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Shape {
    pub(super) name: String,
    pub(super) source: Source,
    pub(super) columns: Vec<(String, Holds)>,
}

/// The source of a table's rows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Source {
    Hosts,
    Zones,
    Zone(ZonePath),
    Own,
    Members,
    Topics,
    Summaries,
    Events,
    MessageHistory,
    Lag,
    Journals,
    JournalReaders,
    FleetTable(FleetTable),
}

/// A `WHERE` comparison of a column with a value, which may be pushed down into the query sent to
/// other agents.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Condition {
    pub(super) column: usize,
    pub(super) operator: &'static str,
    pub(super) value: Cell,
}

/// The rows fetched for a table, with a warning if the result is incomplete.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) rows: Vec<Vec<Cell>>,
    pub(super) warning: Option<String>,
    /// Names lost zones. It is no warning, since that makes a request for CSV fail.
    pub(super) notice: Option<String>,
}

/// The column type of each attribute seen so far, by attribute name.
type Attributes = BTreeMap<String, Holds>;

/// The schema learned so far: the attributes and zones seen, and the SQL table definitions derived
/// from them.
#[derive(Debug)]
struct Known {
    table: Table,
    agents: Attributes,
    zones: Attributes,
    item_fields: Vec<(String, Holds)>,
    /// Zones that do not contain this agent, but have a table because a statement named them.
    remote: Vec<ZonePath>,
    shapes: Arc<Vec<Shape>>,
}

/// Exposes the agent's live state as SQL tables. Its methods block, so call them only from threads
/// that may block.
pub(super) struct Live {
    pub(super) agent: Agent,
    /// Whether reads neither create the store nor wait for an unavailable one. Set by
    /// [`passive`](Self::passive).
    is_passive: bool,
    runtime: Handle,
    known: Mutex<Option<Known>>,
    events: Mutex<VecDeque<Vec<Cell>>>,
}

impl std::fmt::Debug for Live {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Live").finish_non_exhaustive()
    }
}

impl Source {
    /// Whether the table's rows are schemaless, so that they may have attributes beyond the known
    /// columns.
    pub(super) const fn has_attributes(&self) -> bool {
        matches!(self, Self::Hosts | Self::Zones | Self::Zone(_) | Self::Own)
            || matches!(self, Self::FleetTable(FleetTable::Items))
    }
}

impl Live {
    pub(super) fn new(agent: Agent, runtime: Handle) -> Self {
        Self {
            agent,
            is_passive: false,
            runtime,
            known: Mutex::new(None),
            events: Mutex::default(),
        }
    }

    /// Makes reads passive: they never create the key-value store, and do not wait for it while it
    /// is unavailable.
    pub(super) fn passive(self) -> Self {
        Self { is_passive: true, ..self }
    }

    /// Records membership events in the SQL table `events` until the node shuts down.
    pub(super) async fn record_events(self: Arc<Self>) {
        let Ok(mut subscription) = self.node().map(|node| events::subscribe(&node)) else { return };
        while let Some(event) = subscription.next().await {
            self.record(&event);
        }
    }

    fn node(&self) -> Result<Arc<Node>, String> {
        self.agent.node().map_err(|error| error.to_string())
    }

    /// Blocks the current thread until an asynchronous call to the node completes.
    pub(super) fn wait<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(future)
    }

    /// Adds an event about a member to the table `events`.
    fn record(&self, event: &Event) {
        let Some(MemberEvent { at, kind, member, detail, .. }) = MemberEvent::of(event) else {
            return;
        };
        let at = Time::parse(&at).map_or(Value::Null, Value::Time);
        let texts = [kind.into(), member, detail].map(Cell::Text);
        let mut events = self.events.lock().unwrap_or_else(PoisonError::into_inner);
        if events.len() == EVENTS_MAX {
            events.pop_front();
        }
        events.push_back([cell(&at)].into_iter().chain(texts).collect());
    }

    /// Returns the current SQL table definitions, refreshing them if the membership table has
    /// changed.
    ///
    /// It waits for the node with no lock held: the node's task runs on the thread that also calls
    /// [`known_shapes`](Self::known_shapes).
    pub(super) fn shapes(&self) -> Result<Arc<Vec<Shape>>, String> {
        if let Some(shapes) = self.unchanged_shapes() {
            return Ok(shapes);
        }
        let node = self.node()?;
        // Taken first, so that it notices changes during this call.
        let table = node.table();
        let path = self.wait(path(&table))?;
        let own = self.wait(table.own()).map_err(|error| error.to_string())?;
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let known = known.get_or_insert_with(|| Known::new(table.clone()));
        known.table = table;
        known.see_own(&own);
        known.see(&path);
        Ok(Arc::clone(&known.shapes))
    }

    /// The cached table definitions, or `None` if there are none yet or the membership table has
    /// changed since.
    fn unchanged_shapes(&self) -> Option<Arc<Vec<Shape>>> {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let known = known.as_mut()?;
        known.table.changed().now_or_never().is_none().then(|| Arc::clone(&known.shapes))
    }

    /// The cached table definitions, which may be stale. Does not wait for the node.
    pub(super) fn known_shapes(&self) -> Arc<Vec<Shape>> {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.as_ref().map(|known| Arc::clone(&known.shapes)).unwrap_or_default()
    }

    /// Whether `ATTRIBUTES_MAX` is reached, so that further host attributes get no column.
    pub(super) fn is_full(&self) -> bool {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.as_ref().is_some_and(|known| known.agents.len() >= ATTRIBUTES_MAX)
    }

    /// Adds a SQL table for the zone with path `name`. Returns `false` if the zone does not exist
    /// or was added already.
    pub(super) fn add_zone(&self, name: &str) -> bool {
        let Ok(path) = ZonePath::parse(name) else { return false };
        let Ok(table) = self.node().map(|node| node.table()) else { return false };
        let Ok(zone) = self.wait(table.zone(&path)) else { return false };
        self.change(|known| {
            if known.remote.contains(&path) {
                return false;
            }
            if known.remote.len() == ZONES_MAX {
                known.remote.remove(0);
            }
            known.remote.push(path);
            known.see_rows(&zone);
            true
        })
    }

    /// Adds columns for the attributes that this agent's row now has.
    pub(super) fn see_own(&self, own: &Own) {
        self.change(|known| {
            see(&mut known.agents, own.iter().map(|(name, value)| (name.as_str(), value)));
            true
        });
    }

    /// Makes texts of the numbers in these columns from now on.
    pub(super) fn keep_spellings(&self, names: &[String]) {
        self.change(|known| {
            for (name, holds) in known.agents.iter_mut().chain(&mut known.zones) {
                if names.contains(name) {
                    *holds = holds.or(Holds::Numerals);
                }
            }
            true
        });
    }

    fn change(&self, change: impl FnOnce(&mut Known) -> bool) -> bool {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(known) = known.as_mut() else { return false };
        let path = known.path();
        let changed = change(known);
        known.reshape(&path);
        changed
    }

    /// Fetches a table's rows. May omit hosts that fail `conditions`, and columns not in `used`.
    /// The agent's own row includes the uncommitted attributes in `changed`.
    pub(super) fn rows(
        &self,
        shape: &Shape,
        conditions: &[Condition],
        used: &[usize],
        within: Duration,
        changed: &Own,
    ) -> Result<Found, String> {
        // Releases the node before waiting for others, because the node ends when its last holder
        // releases it.
        let (table, own_address) = {
            let node = self.node()?;
            (node.table(), node.local_addr())
        };
        match &shape.source {
            Source::Hosts => {
                let question = question(shape, conditions, used);
                let asked = self.wait(table.query_in(&ZonePath::root(), &question, within));
                let hosts = asked.map_err(|error| error.to_string())?;
                self.learn(&hosts);
                let warning = missing(&hosts.reach);
                let rows = hosts.rows.iter().map(|row| by_columns(shape, row, &[])).collect();
                let notice =
                    self.wait(spinglass_agent::table::lost_warning(&table, &ZonePath::root()));
                Ok(Found { rows, warning, notice })
            }
            Source::Zones => {
                let path = self.wait(path(&table))?;
                let region = self.wait(table.region()).map_err(|error| error.to_string())?;
                let rows =
                    path.iter().flat_map(|zone| zone_rows(shape, zone, &region, own_address));
                Ok(Found { rows: rows.collect(), ..Found::default() })
            }
            Source::Zone(zone) => {
                let zone = self.wait(table.zone(zone)).map_err(|error| error.to_string())?;
                let region = self.wait(table.region()).map_err(|error| error.to_string())?;
                let rows = zone_rows(shape, &zone, &region, own_address).collect();
                Ok(Found { rows, warning: missing(&zone.reach), notice: None })
            }
            Source::Own => {
                // The row shows new values at once, even if the agent has not issued it yet.
                let gone = |error: spinglass::TableError| error.to_string();
                let own = self.wait(table.own()).map_err(gone)?;
                let region = self.wait(table.region()).map_err(gone)?;
                let name = own.get("id").map_or(Cell::Null, cell);
                let fixed =
                    [Cell::Text(region.to_string()), name, Cell::Integer(1), Cell::Real(0.0)];
                let mut row = by_columns(shape, &own, &fixed);
                for (cell_at, (name, _)) in row.iter_mut().zip(&shape.columns).skip(fixed.len()) {
                    if let Some(value) = changed.get(name) {
                        *cell_at = cell(value);
                    }
                }
                Ok(Found { rows: vec![row], ..Found::default() })
            }
            Source::Members => {
                let members = self.wait(self.agent.members()).map_err(|error| error.to_string())?;
                let rows = members.into_iter().map(member_row).collect();
                Ok(Found { rows, ..Found::default() })
            }
            Source::Topics => {
                let topics =
                    self.wait(self.agent.topics(false)).map_err(|error| error.to_string())?;
                let rows = topics.into_iter().map(topic_row).collect();
                Ok(Found { rows, ..Found::default() })
            }
            Source::MessageHistory => {
                let history = self.wait(self.agent.lag()).map_err(|error| error.to_string())?;
                Ok(Found { rows: vec![lag::history_row(history)], ..Found::default() })
            }
            Source::Lag => {
                let history = self.wait(self.agent.lag()).map_err(|error| error.to_string())?;
                let rows = history.readers.into_iter().map(lag::reader_row).collect();
                Ok(Found { rows, ..Found::default() })
            }
            Source::Journals => {
                let all =
                    self.wait(self.agent.list_journals()).map_err(|error| error.to_string())?;
                Ok(Found {
                    rows: all.into_iter().map(journals::journal_row).collect(),
                    ..Found::default()
                })
            }
            Source::JournalReaders => {
                let all =
                    self.wait(self.agent.list_journals()).map_err(|error| error.to_string())?;
                Ok(Found {
                    rows: all.into_iter().flat_map(journals::reader_rows).collect(),
                    ..Found::default()
                })
            }
            Source::Summaries => {
                let rows = self.wait(summaries(&self.agent)).map_err(|error| error.to_string())?;
                Ok(Found { rows, ..Found::default() })
            }
            Source::Events => {
                let events = self.events.lock().unwrap_or_else(PoisonError::into_inner);
                Ok(Found { rows: events.iter().cloned().collect(), ..Found::default() })
            }
            Source::FleetTable(table) => {
                let rows =
                    fleet_tables::rows(*table, conditions, used, &self.agent, self.is_passive);
                Ok(Found {
                    rows: self.wait(rows).map_err(super::error::table_error)?,
                    ..Found::default()
                })
            }
        }
    }

    /// Adds columns for new attributes in the host rows that other agents returned.
    fn learn(&self, hosts: &Hosts) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(known) = known.as_mut() else { return };
        let before = known.agents.clone();
        for row in &hosts.rows {
            see(&mut known.agents, named(row));
        }
        if known.agents != before {
            let path = known.path();
            known.reshape(&path);
        }
    }
}

impl Known {
    fn new(table: Table) -> Self {
        Self {
            table,
            agents: BTreeMap::new(),
            zones: BTreeMap::new(),
            item_fields: Vec::new(),
            remote: Vec::new(),
            shapes: Arc::default(),
        }
    }

    /// The zones that contain this agent, root first, taken from the current table definitions.
    fn path(&self) -> Vec<ZonePath> {
        let zones = self.shapes.iter().filter_map(|shape| match &shape.source {
            Source::Zone(zone) if !self.remote.contains(zone) => Some(zone.clone()),
            _ => None,
        });
        zones.collect()
    }

    fn see(&mut self, path: &[Zone]) {
        for zone in path {
            self.see_rows(zone);
        }
        let path: Vec<ZonePath> = path.iter().map(|zone| zone.path.clone()).collect();
        self.reshape(&path);
    }

    /// Adds columns for attributes that were just set.
    fn see_own(&mut self, own: &Row) {
        see(&mut self.agents, named(own));
    }

    fn see_rows(&mut self, zone: &Zone) {
        for row in &zone.rows {
            let is_agent = row.row.kind() == RowKind::Agent;
            let attributes = named(row.row.attributes());
            see(if is_agent { &mut self.agents } else { &mut self.zones }, attributes);
        }
    }

    /// Rebuilds the table definitions from the known attributes and zones, and replaces the cached
    /// ones only if they differ.
    fn reshape(&mut self, path: &[ZonePath]) {
        let mut all = self.agents.clone();
        for (name, holds) in &self.zones {
            all.entry(name.clone()).and_modify(|it| *it = it.or(*holds)).or_insert(*holds);
        }
        let row = || {
            let more = [("own".to_owned(), Holds::Bool), ("age".to_owned(), Holds::Float)];
            texts(&["zone", "name"]).into_iter().chain(more).collect::<Vec<_>>()
        };
        let with = |fixed: Vec<(String, Holds)>, attributes: &Attributes| {
            let more = attributes.iter().filter(|(name, _)| {
                fixed.iter().all(|(taken, _)| !taken.eq_ignore_ascii_case(name))
            });
            let more: Vec<_> = more.map(|(name, holds)| (name.clone(), *holds)).collect();
            [fixed, more].concat()
        };
        let shape = |name: &str, source, columns| Shape { name: name.into(), source, columns };
        let mut shapes = vec![
            shape("hosts", Source::Hosts, with(texts(&["zone", "id"]), &self.agents)),
            shape("zones", Source::Zones, with(row(), &all)),
            shape("self", Source::Own, with(row(), &self.agents)),
            shape("members", Source::Members, {
                let mut columns = texts(&["id", "address", "region"]);
                columns.push(("sent_bytes".into(), Holds::Int));
                columns.push(("received_bytes".into(), Holds::Int));
                columns.push(("heard".into(), Holds::Float));
                columns
            }),
            shape("topics", Source::Topics, {
                let fixed =
                    [("topic", Holds::Text), ("subscribed", Holds::Bool), ("rating", Holds::Float)];
                let counts = TOPIC_COUNTS.into_iter().map(|(name, _)| (name, Holds::Int));
                fixed.into_iter().chain(counts).map(|(name, holds)| (name.into(), holds)).collect()
            }),
            shape("message_history", Source::MessageHistory, lag::history_columns()),
            shape("lag", Source::Lag, lag::reader_columns()),
            shape("journals", Source::Journals, journals::journal_columns()),
            shape("journal_readers", Source::JournalReaders, journals::reader_columns()),
            shape("summaries", Source::Summaries, {
                let mut columns = texts(&["zone", "name", "since", "sql"]);
                columns.push(("steps_per_row".into(), Holds::Int));
                columns.push(("seconds_left".into(), Holds::Int));
                columns
            }),
            shape("events", Source::Events, {
                let at = vec![("at".to_owned(), Holds::Time)];
                [at, texts(&["kind", "member", "detail"])].concat()
            }),
        ];
        shapes.extend(fleet_tables::shapes());
        shapes.push(items::shape(&self.item_fields));
        for (at, zone) in path.iter().enumerate() {
            let is_region = at + 1 == path.len();
            let attributes = if is_region { &self.agents } else { &self.zones };
            let columns = with(row(), attributes);
            shapes.push(shape(zone.as_str(), Source::Zone(zone.clone()), columns));
        }
        for zone in &self.remote {
            let columns = with(row(), &all);
            shapes.push(shape(zone.as_str(), Source::Zone(zone.clone()), columns));
        }
        if *self.shapes != shapes {
            self.shapes = Arc::new(shapes);
        }
    }
}

fn member_row(member: MemberInfo) -> Vec<Cell> {
    let bytes = [member.sent_bytes, member.received_bytes].map(count);
    let last_seen = member.heard.map_or(Cell::Null, Cell::Real);
    let texts = [member.id, member.address, member.region].map(Cell::Text);
    texts.into_iter().chain(bytes).chain([last_seen]).collect()
}

/// A counter of a topic: its name, and the function that reads it.
type TopicCount = (&'static str, fn(&TopicInfo) -> u64);

/// The name and accessor of each counter column in the SQL table `topics`.
const TOPIC_COUNTS: [TopicCount; 8] = [
    ("senders", |topic| topic.senders as u64),
    ("messages_published", |topic| topic.messages_published),
    ("bytes_published", |topic| topic.bytes_published),
    ("messages_delivered", |topic| topic.messages_delivered),
    ("bytes_delivered", |topic| topic.bytes_delivered),
    ("packets_received", |topic| topic.packets_received),
    ("bytes_received", |topic| topic.bytes_received),
    ("packets_lost", |topic| topic.packets_lost),
];

fn topic_row(topic: TopicInfo) -> Vec<Cell> {
    let counts = TOPIC_COUNTS.map(|(_, of)| count(of(&topic)));
    let share = Cell::Real(topic.rating);
    let fixed = [Cell::Text(topic.topic), Cell::Integer(topic.subscribed.into()), share];
    fixed.into_iter().chain(counts).collect()
}

fn count(count: u64) -> Cell {
    Cell::Integer(i64::try_from(count).unwrap_or(i64::MAX))
}

/// Builds column definitions of type text with the given names.
fn texts(names: &[&str]) -> Vec<(String, Holds)> {
    names.iter().map(|name| ((*name).to_owned(), Holds::Text)).collect()
}

/// A row's attributes, with their names as text.
fn named(row: &Row) -> impl Iterator<Item = (&str, &Value)> {
    row.iter().map(|(name, value)| (name.as_str(), value))
}

/// Merges the names and types of a row's attributes into `attributes`. Skips internal attributes,
/// whose names start with `&`.
fn see<'a>(attributes: &mut Attributes, row: impl IntoIterator<Item = (&'a str, &'a Value)>) {
    merge(attributes, row.into_iter().map(|(name, value)| (name, numerals::holds(value))));
}

fn merge<'a>(attributes: &mut Attributes, row: impl Iterator<Item = (&'a str, Option<Holds>)>) {
    for (name, holds) in row.filter(|(name, _)| !name.starts_with('&')) {
        let Some(holds) = holds else { continue };
        let has_capacity = attributes.len() < ATTRIBUTES_MAX;
        match attributes.get_mut(name) {
            Some(it) => *it = it.or(holds),
            None if has_capacity => {
                attributes.insert(name.to_owned(), holds);
            }
            None => {}
        }
    }
}

async fn path(table: &Table) -> Result<Vec<Zone>, String> {
    let gone = |error: spinglass::TableError| error.to_string();
    let region = table.region().await.map_err(gone)?;
    let mut zones = Vec::new();
    for depth in 0..=region.depth() {
        zones.push(table.zone(&region.ancestor(depth)).await.map_err(gone)?);
    }
    Ok(zones)
}

async fn summaries(agent: &Agent) -> spinglass_agent::Result<Vec<Vec<Cell>>> {
    let region = agent.node()?.table().region().await?;
    let text = |text: Option<String>| text.map_or(Cell::Null, Cell::Text);
    let mut rows = Vec::new();
    for depth in 0..=region.depth() {
        let zone = region.ancestor(depth);
        for function in agent.summaries(Some(zone.as_str())).await? {
            let left = function.seconds_left.and_then(|left| i64::try_from(left).ok());
            rows.push(vec![
                Cell::Text(zone.to_string()),
                Cell::Text(function.name),
                text(function.zone),
                Cell::Text(function.sql),
                Cell::Integer(function.steps_per_row.into()),
                left.map_or(Cell::Null, Cell::Integer),
            ]);
        }
    }
    Ok(rows)
}

/// Converts a zone's membership rows to SQL rows. Each has the zone's path, the row's name, whether
/// it describes this agent or a zone that contains it, its age in seconds, and its attributes.
fn zone_rows<'a>(
    shape: &'a Shape,
    zone: &'a Zone,
    region: &'a ZonePath,
    own: SocketAddr,
) -> impl Iterator<Item = Vec<Cell>> + use<'a> {
    zone.rows.iter().map(move |row| {
        let fixed = [
            Cell::Text(zone.path.to_string()),
            Cell::Text(row.row.name().to_owned()),
            Cell::Integer(is_own(&row.row, region, own).into()),
            Cell::Real(row.age.as_secs_f64()),
        ];
        by_columns(shape, row.row.attributes(), &fixed)
    })
}

fn by_columns(shape: &Shape, row: &Row, fixed: &[Cell]) -> Vec<Cell> {
    let columns = shape.columns.iter().enumerate();
    let of = |(at, (name, _)): (usize, &(String, Holds))| match fixed.get(at) {
        Some(cell) => cell.clone(),
        None => row.get(name).map_or(Cell::Null, cell),
    };
    columns.map(of).collect()
}

/// Builds the `hosts` query to send to other agents, pushing down the `used` columns and the
/// `conditions`. SQLite checks each condition again.
fn question(shape: &Shape, conditions: &[Condition], used: &[usize]) -> String {
    let plain = |name: &str| {
        let mut letters = name.bytes();
        letters.next().is_some_and(|it| it.is_ascii_lowercase())
            && letters.all(|it| it.is_ascii_lowercase() || it.is_ascii_digit() || it == b'_')
    };
    let named: Vec<&str> =
        used.iter().filter_map(|at| Some(shape.columns.get(*at)?.0.as_str())).collect();
    let all = named.is_empty() || named.len() > NAMED_MAX || !named.iter().all(|name| plain(name));
    let mut text = format!("SELECT {} FROM hosts", if all { "*".into() } else { named.join(", ") });
    let mut link = " WHERE ";
    for condition in conditions {
        let Some((name, holds)) = shape.columns.get(condition.column) else { continue };
        let literal = match (&condition.value, holds) {
            (Cell::Integer(number), Holds::Bool) => {
                if *number == 0 {
                    "FALSE".into()
                } else {
                    "TRUE".into()
                }
            }
            (Cell::Integer(number), Holds::Int | Holds::Float) => number.to_string(),
            (Cell::Real(number), Holds::Int | Holds::Float) if number.is_finite() => {
                format!("{number:?}")
            }
            (Cell::Text(text), Holds::Text) => super::lexer::quoted(text),
            _ => continue,
        };
        let more = format!("{link}{name} {} {literal}", condition.operator);
        let fits = text.len() + more.len() <= QUESTION_BYTES_MAX;
        // SQLite alone checks a condition that the core can't parse.
        if fits && plain(name) && reads(&(text.clone() + &more)) {
            text += &more;
            link = " AND ";
        }
    }
    text
}

/// Whether the agents' own query parser accepts `sql`. It may not if a column's name is one of its
/// keywords.
fn reads(sql: &str) -> bool {
    spinglass::Query::parse(sql).is_ok()
}

/// The warning for an incomplete fleet query, in which zones timed out or the answer was truncated.
/// `None` if it is complete.
fn missing(reach: &Reach) -> Option<String> {
    if reach.is_whole() {
        return None;
    }
    let mut parts = Vec::new();
    if reach.silent() > 0 {
        parts.push(format!(
            "{} of {} zones asked did not answer in time",
            reach.silent(),
            reach.asked
        ));
    }
    if reach.is_cut {
        parts.push("there is more than an answer has room for: narrow WHERE".into());
    }
    Some(format!("hosts are missing: {}", parts.join("; ")))
}
