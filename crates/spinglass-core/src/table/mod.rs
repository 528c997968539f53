//! The Astrolabe table of all agents, with one level per zone on the agent's path (van Renesse,
//! Birman, Vogels, TOCS 2003).
//!
//! An agent in `/usa/ithaca` holds three tables: its region's, with a row per agent; `/usa`'s, with
//! a row per region; the root's, with a row per child of the root. It writes only its own row.
//! Summary functions compute a zone's row from the zone's table. They also elect the zone's
//! representatives, which sign and issue that row.
//!
//! ```text
//!   /              usa ......... eu .........            root's table: a row per child
//!                  ▲ summary
//!   /usa           ithaca ...... boston ......
//!                  ▲ summary
//!   /usa/ithaca    agent ... agent ... agent ...         region's table: a row per agent
//! ```
//!
//! Once a round each agent compares tables with a random agent of its region. At the pace of
//! change, a representative also does so with one of a sibling zone, at that level and all above
//! ([`TableDigest`], [`Inventory`], [`Want`]). Rows that differ are exchanged, newest first, within
//! a byte budget. Between rounds, a row with new content is passed on at once.
//!
//! Invariants: only verified rows are merged; a line's version never goes back; a removed row does
//! not return in its old version; an agent holds only the tables of zones on its path; each agent
//! drops silent rows by its own count of rounds, never by comparing clocks.

mod address_book;
mod audit;
mod capacity;
mod changes;
mod directives;
mod discovery;
mod edges;
mod effort;
mod equivocation;
mod functions;
mod gossip;
mod joining;
mod lasting;
mod level;
mod listing;
mod lost;
mod lost_exchange;
mod news;
pub mod object;
mod objects;
mod own_row;
mod pacing;
mod policies;
mod publish;
pub mod query;
mod reading;
mod region;
mod rejoin;
mod remote_zones;
mod revival;
mod round_budget;
mod seeds;
mod text;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::net::SocketAddr;
use core::num::NonZero;
use core::time::Duration;

pub use spinglass_summary::{
    Budget, Filter, Function, Name, Query, Row, RowBuilder, SqlError, Time, Value,
};

use crate::attributes::CAPPED;
pub use crate::attributes::{VIA, is_reserved};
pub use crate::wire::table::gossip::{Inventory, InventoryLine, LINES_MAX, TableDigest, Want};
pub(crate) use crate::wire::table::row::ROW_BYTES_MAX;
pub(crate) use crate::wire::table::row::name_of as row_name;
pub use crate::wire::table::row::{
    ATTRIBUTE_BYTES_MAX, Kind, RowKey, TableRow, UnverifiedRow, Version,
};
pub use crate::zone::{DEPTH_MAX, PathError, ZonePath};
pub use discovery::ACQUAINTANCES_MAX;
pub use edges::FORWARDERS;
pub use functions::{CORE, CORE_SQL, InForce, Summary, SummaryError};
pub(crate) use gossip::SKEW_MAX_MS;
pub use lost::LostZone;
pub(crate) use news::NEWS_WAIT_PARTS;
pub use policies::{POLICY_PREFIX, parse_policy};
pub use reading::{AgedRow, Excerpt};
pub(crate) use reading::{Route, proving, regions_below};
pub(crate) use region::member;
pub use seeds::SEEDS_MAX;
pub use text::NewFunction;

use crate::config::TableConfig;
use crate::crypto::Crypto;
use crate::id::Incarnation;
use crate::interest::Interest;
use crate::rng::Prng;
use crate::security::trust::Denied;
use crate::stats::Stats;
use crate::table::object::{ObjectError, ObjectName};
use crate::wire::outbox::Post;
use address_book::AddressBook;
use audit::Audit;
use changes::Changes;
use effort::Effort;
use functions::Summaries;
use joining::Join;
use level::Level;
use own_row::OwnRow;
use round_budget::RoundBudget;

/// The wall clock, cryptography, outbox and counters that the membership table borrows while it
/// processes one input.
pub(crate) struct TableCx<'a> {
    pub(crate) wall_ms: u64,
    pub(crate) crypto: &'a mut dyn Crypto,
    pub(crate) outbox: Post<'a>,
    pub(crate) stats: &'a mut Stats,
}

/// Why an attribute or a function can't be set. Nothing has changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SetError {
    /// The attribute is reserved: only the agent itself may set it.
    Reserved(Name),
    /// The row would be too large.
    TooLarge {
        /// The maximum encoded size of a row's attributes, in bytes.
        limit: usize,
        /// The encoded size, in bytes, that the row's attributes would have had.
        got: usize,
    },
    /// The zone is neither the agent's region nor one of that region's ancestors.
    NotOnPath(ZonePath),
    /// There is no such function in this zone.
    NoSuchFunction(String),
    /// A function's name has 1 to 64 of `a` to `z`, digits, `-`, `_` and `.`.
    BadName(String),
    /// The SQL is not a summary function.
    Sql(SqlError),
    /// The function's lifetime is under a millisecond.
    NoTime,
    /// The function's text, or the attribute's object, can't be stored.
    Object(ObjectError),
    /// The rules deny the action to this member.
    Denied(Denied),
    /// The table is full, or the member has left.
    Closed,
}

impl From<ObjectError> for SetError {
    fn from(error: ObjectError) -> Self {
        Self::Object(error)
    }
}

impl fmt::Display for SetError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Reserved(name) => write!(formatter, "{name} is filled in by the agent itself"),
            Self::TooLarge { limit, got } => write!(
                formatter,
                "the row would take {got} bytes, the limit is {limit}: set fewer or shorter \
                 attributes, or split the function into several"
            ),
            Self::NotOnPath(zone) => {
                write!(formatter, "{zone} is not on this agent's path: ask an agent that is in it")
            }
            Self::NoSuchFunction(name) => write!(formatter, "no summary is called {name:?} here"),
            Self::BadName(name) => write!(
                formatter,
                "{name:?} can't be a summary's name: use 1 to 64 of a-z, 0-9, '-', '_' and '.'"
            ),
            Self::Sql(error) => error.fmt(formatter),
            Self::NoTime => formatter.write_str("a function's TTL must be at least 1 ms"),
            Self::Object(error) => error.fmt(formatter),
            Self::Denied(denied) => write!(formatter, "this member may not do that: {denied}"),
            Self::Closed => formatter.write_str("the table takes no more rows, or the agent left"),
        }
    }
}

impl core::error::Error for SetError {}

/// Verified rows that the agents of one process share. A simulator runs a million agents, and the
/// row of each is in a hundred tables.
pub trait RowPool: Send {
    /// The row that has these bytes, if some agent holds it.
    fn find(&mut self, encoded: &[u8]) -> Option<Arc<TableRow>>;
    /// Adds a verified row to the pool, so that other agents in this process can share it.
    fn add(&mut self, row: &Arc<TableRow>);
}

impl fmt::Debug for dyn RowPool {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("RowPool")
    }
}

/// One agent's copy of the fleet-wide membership table, with the rows of each zone that encloses
/// the agent.
#[derive(Debug)]
pub struct Table {
    config: TableConfig,
    region: ZonePath,
    own: OwnRow,
    /// The tables of the zones that enclose this agent, from the root down to its region.
    levels: Vec<Level>,
    /// The row key of each enclosing zone in its parent's table, root first. The root's entry is
    /// unused.
    zone_keys: Vec<RowKey>,
    /// The publishing state of each enclosing zone's summary row, root first.
    duties: Vec<Duty>,
    summaries: Summaries,
    /// For each enclosing zone, root first, the state for detecting a false summary row.
    audits: Vec<Audit>,
    /// The number of table gossip rounds that this agent has run. Rounds missed while it was paused
    /// do not count, so that peers do not appear unresponsive.
    round: u32,
    rejoin: rejoin::Rejoin,
    join: Join,
    budget: RoundBudget,
    effort: Effort,
    pacing: pacing::Pacing,
    addresses: AddressBook,
    /// The last rows of the zones that fell silent, and their removals, oldest first.
    lost: Vec<lost::Lost>,
    changes: Changes,
    /// A directive has cleared the rows signed up to this time, in milliseconds since 1970.
    cleared_ms: u64,
    pool: Option<Box<dyn RowPool>>,
    rng: Prng,
}

/// Tracks whether a zone's summary row needs to be republished.
#[derive(Debug, Clone, Copy, Default)]
struct Duty {
    /// The round since which the zone's summary row has been waiting to be republished, if it is.
    pending: Option<NonZero<u32>>,
    /// The table's change count when the zone's published row last matched the locally computed
    /// summary.
    equal: Option<NonZero<u32>>,
}

/// Identity of the agent that holds the table.
#[derive(Debug)]
pub(crate) struct Own {
    pub(crate) key: RowKey,
    pub(crate) incarnation: Incarnation,
    pub(crate) name: String,
    pub(crate) region: ZonePath,
    pub(crate) address: SocketAddr,
    pub(crate) is_capped: bool,
}

impl Table {
    pub(crate) fn new(
        config: TableConfig,
        agent_refreshes: u32,
        own: Own,
        seeds: Vec<SocketAddr>,
        mut rng: Prng,
        crypto: &mut dyn Crypto,
    ) -> Self {
        let region = own.region.clone();
        let refresh = u64::from(config.refresh_rounds) * u64::from(agent_refreshes);
        let refresh_phase = rng.below(refresh) as u32;
        let depth = region.depth();
        let levels: Vec<_> = (0..=depth).map(|depth| Level::new(region.ancestor(depth))).collect();
        let mut zone_key = |depth: usize| {
            let zone = region.ancestor(depth);
            let parent = region.ancestor(depth.saturating_sub(1));
            RowKey::of_name(Kind::Zone, &parent, zone.last_name(), crypto)
        };
        let zone_keys = (0..=depth).map(&mut zone_key).collect();
        Self {
            budget: RoundBudget::new(config.bytes_per_round),
            effort: Effort::new(),
            pacing: pacing::Pacing::NEW,
            summaries: Summaries::default(),
            config,
            region,
            own: OwnRow::new(own, agent_refreshes, refresh_phase),
            duties: alloc::vec![Duty::default(); levels.len()],
            audits: levels.iter().map(|_| Audit::default()).collect(),
            levels,
            zone_keys,
            round: 0,
            rejoin: rejoin::Rejoin::default(),
            join: Join::default(),
            addresses: AddressBook::new(seeds),
            lost: Vec::new(),
            changes: Changes::new(),
            cleared_ms: 0,
            pool: None,
            rng,
        }
    }

    // --- writes by the application

    /// Sets attributes of this agent's row; null removes one. Others see it within a few rounds.
    ///
    /// # Errors
    /// The agent sets the attribute itself, or the row has no room for it.
    pub(crate) fn set(&mut self, attributes: &[(Name, Value)]) -> Result<(), SetError> {
        self.own.set(attributes)
    }

    /// Publishes in this agent's row the topics to which it subscribes, and the fraction of each
    /// topic's messages that it wants.
    pub(crate) fn set_interest(&mut self, interest: Interest) {
        self.own.set_interest(interest, self.is_synchronized());
    }

    pub(crate) const fn announce_history(&mut self) {
        self.own.announce_history();
    }

    /// Installs or replaces a summary function in a zone that encloses this agent. `object` holds
    /// its SQL if that [does not fit in a row](Self::fits_row).
    ///
    /// # Errors
    /// The name, text or lifetime is not valid, the zone is not on the path, or the table is full.
    pub(crate) fn install(
        &mut self,
        zone: &ZonePath,
        name: &str,
        new: &NewFunction<'_>,
        object: Option<ObjectName>,
        cx: &mut TableCx<'_>,
    ) -> Result<(), SetError> {
        let function = Function::parse(new.sql).map_err(SetError::Sql)?;
        if new.lasts.is_some_and(|ttl| ttl < Duration::from_millis(1)) {
            return Err(SetError::NoTime);
        }
        if let Some(object) = object {
            self.summaries.texts_mut().learn(object, Some(function));
        }
        self.issue_function(zone, name, Some(new.attributes(name, object)), cx)
    }

    /// Whether a summary function's SQL is small enough to be stored inline in its table row.
    pub(crate) fn fits_row(name: &str, new: &NewFunction<'_>) -> bool {
        new.attributes(name, None).encoded_bytes() <= ATTRIBUTE_BYTES_MAX
    }

    /// Removes a summary function from one of the zones that enclose this agent.
    ///
    /// # Errors
    /// The zone has no function of this name, or is not on the path.
    pub(crate) fn uninstall(
        &mut self,
        zone: &ZonePath,
        name: &str,
        cx: &mut TableCx<'_>,
    ) -> Result<(), SetError> {
        let depth = self.depth_of(zone)?;
        let level = self.levels.get(depth);
        if !level.is_some_and(|level| level.functions().any(|row| row.name() == name)) {
            return Err(SetError::NoSuchFunction(name.into()));
        }
        self.issue_function(zone, name, None, cx)
    }

    /// Merges trusted rows, such as a simulator's, without verifying or forwarding them.
    pub(crate) fn adopt(&mut self, rows: &[Arc<TableRow>], cx: &mut TableCx<'_>) {
        self.issue_own(cx);
        for row in rows {
            self.merge(row);
        }
        self.forget_news();
        self.changes.take_events();
        self.join.exchanges = lost_exchange::Exchanges::SETTLED;
    }

    pub(crate) fn share(&mut self, pool: Box<dyn RowPool>) {
        self.pool = Some(pool);
    }

    // --- reads by the application

    /// The agent's region: the deepest zone of its path.
    #[must_use]
    pub const fn region(&self) -> &ZonePath {
        &self.region
    }

    /// Returns the rows of a zone's agents or child zones, sorted by name, or `None` if the zone
    /// does not enclose this agent.
    #[must_use]
    pub fn rows(&self, zone: &ZonePath) -> Option<Vec<Arc<TableRow>>> {
        let level = self.levels.get(self.depth_of(zone).ok()?)?;
        let mut rows: Vec<_> = level.children().map(|line| Arc::clone(&line.row)).collect();
        rows.sort_by(|a, b| a.name().cmp(b.name()));
        Some(rows)
    }

    /// The attributes that this agent's row will have when it is issued next.
    #[must_use]
    pub fn own_next(&self) -> Row {
        self.own.attributes()
    }

    /// The agent's own row, once it has been issued.
    #[must_use]
    pub fn own_row(&self) -> Option<&Arc<TableRow>> {
        self.levels.last()?.find(self.own.key()).map(|line| &line.row)
    }

    /// Every row held, removed ones included.
    pub fn held(&self) -> impl Iterator<Item = &Arc<TableRow>> {
        self.levels.iter().flat_map(Level::lines).map(|line| &line.row)
    }

    /// Returns the row of the agent or child zone called `name` in `zone`, which must enclose this
    /// agent.
    #[must_use]
    pub fn row(&self, zone: &ZonePath, name: &str) -> Option<&Arc<TableRow>> {
        let level = self.levels.get(self.depth_of(zone).ok()?)?;
        level.children().map(|line| &line.row).find(|row| row.name() == name)
    }

    /// Returns the number of local gossip rounds since a row was received, or `None` if it is not
    /// in the table.
    #[must_use]
    pub(crate) fn age(&self, row: &TableRow) -> Option<u32> {
        let level = self.levels.get(self.depth_of(row.zone()).ok()?)?;
        if row.key() == self.own.key() {
            return Some(0);
        }
        Some(self.round.saturating_sub(level.find(row.key())?.last_seen))
    }

    /// Computes a zone's summary from the rows now held. Returns `None` if the zone does not
    /// enclose this agent.
    #[must_use]
    pub fn summary(&self, zone: &ZonePath) -> Option<Summary> {
        let depth = self.depth_of(zone).ok()?;
        Some(self.summaries.summarize(&self.levels, depth, 0))
    }

    /// Returns the summary functions that apply to a zone, sorted by name, or `None` if the zone
    /// does not enclose this agent.
    #[must_use]
    pub fn functions(&self, zone: &ZonePath) -> Option<Vec<InForce>> {
        let depth = self.depth_of(zone).ok()?;
        Some(self.summaries.in_force(&self.levels, depth))
    }

    /// A number that rises with every change of the table.
    #[must_use]
    pub const fn revision(&self) -> u64 {
        self.changes.revision()
    }

    /// Returns the number of table gossip rounds that this agent has run.
    #[must_use]
    pub const fn round(&self) -> u32 {
        self.round
    }

    /// Returns the total number of rows in all zone tables that this agent holds.
    #[must_use]
    pub fn row_count(&self) -> usize {
        self.held().count()
    }

    /// Bytes of all rows held, signatures included.
    #[must_use]
    pub fn row_bytes(&self) -> usize {
        self.held().map(|row| row.encoded().len()).sum()
    }

    /// Panics if a zone's table is internally inconsistent or exceeds its size limit. For tests and
    /// simulators.
    pub(crate) fn check_invariants(&self) {
        for level in &self.levels {
            level.check_invariants();
            assert!(level.lines().len() <= self.lines_max());
        }
    }

    fn depth_of(&self, zone: &ZonePath) -> Result<usize, SetError> {
        let on_path = self.region.is_within(zone);
        if on_path { Ok(zone.depth()) } else { Err(SetError::NotOnPath(zone.clone())) }
    }
}
