//! The handle to the hierarchical table.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::object::{Failure, ObjectName, ObjectState};
use spinglass_core::query::{Answer, AskError, Outcome, Question, Reach, SQL_BYTES_MAX};
use spinglass_core::table::{
    AgedRow, Excerpt, InForce, LostZone, Name, NewFunction, Query, Row, SetError, Summary,
    TableRow, Value, ZonePath, is_reserved,
};
use spinglass_core::{Driver, Node as CoreNode, Now};
use tokio::sync::{oneshot, watch};

use spinglass_node::env;
use spinglass_node::error::{Closed, TableError};
use spinglass_node::runtime::inbox::Command;
use spinglass_node::runtime::status::NodeStatus;
use spinglass_node::shared::Shared;

/// How long [`Table::zone`] and [`Table::query`] wait for other agents: enough for a few attempts
/// at each zone level of a fleet of a million machines.
const WITHIN: Duration = Duration::from_secs(8);

/// A live table of all machines: this agent's row, its region's rows, and a summary of every zone
/// above (Astrolabe).
///
/// The zones on this agent's path are in its memory: reading them costs no message, and they are as
/// fresh as gossip. To read other zones and to find hosts anywhere, questions go down the tree
/// where the summaries lead. Answers say how old they are, and what is missing.
#[derive(Debug, Clone)]
pub struct Table {
    shared: Arc<Shared>,
    node_status: watch::Receiver<NodeStatus>,
    /// The table's revision when [`changed`](Self::changed) last returned.
    seen: u64,
}

/// The zones from the root down to an agent's region, each with its table rows.
pub(crate) type Path = Vec<(ZonePath, Vec<Arc<TableRow>>)>;

/// The table rows and summary of one zone (a named part of the fleet), as this agent sees them.
#[derive(Debug, Clone)]
pub struct Zone {
    /// The zone's position in the zone tree, such as `/usa/ithaca`.
    pub path: ZonePath,
    /// One verified row for each agent in the zone, if it is a region, or else for each child zone;
    /// sorted by name.
    pub rows: Vec<ZoneRow>,
    /// The results of the summary functions over these rows, as this agent evaluates them.
    pub summary: Summary,
    /// How fresh and complete the data is: the age of the oldest row, and whether any rows are
    /// missing.
    pub reach: Reach,
    functions: Vec<InForce>,
}

/// The result of an SQL query over the fleet's hosts.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hosts {
    /// The columns in the query's order; for `*`, all columns of any row, by name.
    pub columns: Vec<Name>,
    /// The rows, in the query's order, without NULL values.
    pub rows: Vec<Row>,
    /// The freshness and completeness of the query result: the age of its oldest row, and any
    /// missing zones.
    pub reach: Reach,
}

/// A row of a zone's table.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ZoneRow {
    /// The attributes of an agent or child zone, as signed by their publisher.
    pub row: Arc<TableRow>,
    /// The row's age: the time since the agent that supplied it (this one, or one in the row's
    /// zone) last received an update. It is measured in whole gossip rounds, plus the reply's
    /// transit time.
    pub age: Duration,
}

/// An SQL aggregation that is in effect in a zone, and computes part of the zone's summary from its
/// rows.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SummaryFunction {
    /// The name under which the summary function is installed.
    pub name: String,
    /// The zone in which the function was installed; it also applies in all zones below. `None` if
    /// it is built in.
    pub since: Option<ZonePath>,
    /// The function's SQL text.
    pub sql: String,
    /// The function's cost in evaluation steps per row; one evaluation may take 250,000 steps in
    /// all.
    pub steps_per_row: u32,
    /// The time until the function expires; `None` if it stays until it is removed.
    pub left: Option<Duration>,
}

impl Table {
    pub(crate) fn new(shared: Arc<Shared>, node_status: watch::Receiver<NodeStatus>) -> Self {
        let seen = node_status.borrow().table;
        Self { shared, node_status, seen }
    }

    pub(crate) fn shared(&self) -> &Shared {
        &self.shared
    }

    /// Checks whether an attribute of this name can be set.
    ///
    /// # Errors
    /// It is not a legal name, or the agent itself fills in that attribute.
    pub fn check(name: &str) -> Result<(), TableError> {
        let legal = Name::new(name).ok_or_else(|| TableError::BadName(name.into()))?;
        if is_reserved(name) { Err(SetError::Reserved(legal).into()) } else { Ok(()) }
    }

    /// Sets an attribute of this agent's row; null removes it. The region sees it within a few
    /// rounds, and all others see the results of the summary functions.
    ///
    /// # Errors
    /// The name is malformed or reserved for the agent itself, the row has no space, or the node is
    /// gone. Nothing changes then.
    pub async fn set(&self, name: &str, value: impl Into<Value>) -> Result<(), TableError> {
        self.set_all([(name, value.into())]).await
    }

    /// Sets attributes of this agent's row, all or none, as [`set`](Self::set) sets one. If a name
    /// is given twice, the last value holds.
    ///
    /// # Errors
    /// As [`set`](Self::set), for any of them. Nothing changes then.
    pub async fn set_all<'a>(
        &self,
        attributes: impl IntoIterator<Item = (&'a str, Value)>,
    ) -> Result<(), TableError> {
        let attribute = |(name, value): (&'a str, Value)| {
            let name = Name::new(name).ok_or_else(|| TableError::BadName(name.into()))?;
            Ok((name, value))
        };
        let attributes: Result<Vec<_>, TableError> =
            attributes.into_iter().map(attribute).collect();
        let attributes = attributes?;
        self.act(move |driver, now| driver.set_attributes(now, &attributes)).await
    }

    /// Stores a table object of up to 16 MiB under an attribute of this agent's table row. The
    /// attribute holds only its hash and size, and other agents [fetch](Self::object) it from any
    /// agent that has it. The table object is kept while the attribute refers to it.
    ///
    /// # Errors
    /// The name is malformed, the object is too large, the store is full of objects in use, or the
    /// node is gone. The row does not change then.
    pub async fn put_object(
        &self,
        name: &str,
        bytes: impl Into<Bytes>,
    ) -> Result<ObjectName, TableError> {
        let name = Name::new(name).ok_or_else(|| TableError::BadName(name.into()))?;
        let bytes = bytes.into();
        self.act(|driver, now| driver.put_object(now, name, bytes)).await
    }

    /// Returns the table object that a table attribute refers to. If this agent lacks it, fetches
    /// it and verifies each piece. Cancelling this call does not stop the fetch.
    ///
    /// # Errors
    /// The value names no object, too many are being fetched, no agent has it or sends it (after
    /// half a minute without any new piece), or the node is gone.
    pub async fn object(&self, value: &Value) -> Result<Bytes, TableError> {
        let object = ObjectName::of_value(value);
        let object = object.ok_or_else(|| TableError::NoObject(value.clone()))?;
        let mut node_status = self.node_status.clone();
        self.fetch_object(&object).await?;
        loop {
            let seen = node_status.borrow_and_update().objects;
            let failure = match self.object_state(&object).await? {
                ObjectState::Held(bytes) => return Ok(bytes),
                ObjectState::Fetching { .. } => {
                    let came =
                        node_status.wait_for(|node_status| node_status.objects != seen).await;
                    came.map_err(|_| TableError::Closed)?;
                    continue;
                }
                ObjectState::Failed(failure) => failure,
                // It was here, but other objects have replaced it.
                ObjectState::Absent => Failure::StoreFull,
            };
            return Err(TableError::NotFetched { object, failure });
        }
    }

    /// Starts fetching the table object that a table attribute refers to, unless this agent already
    /// has it or is fetching it.
    ///
    /// # Errors
    /// Too many are being fetched, the store is full of objects in use, or the node is gone.
    pub async fn fetch_object(&self, object: &ObjectName) -> Result<(), TableError> {
        let object = *object;
        self.act(move |driver, now| driver.fetch_object(now, object)).await
    }

    /// Returns whether an object (a file that an attribute refers to) is held at this agent, being
    /// fetched, absent, or failed to arrive.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn object_state(&self, object: &ObjectName) -> Result<ObjectState, TableError> {
        let object = *object;
        self.inspect(move |node| node.objects().state(&object)).await
    }

    /// Installs or replaces a named summary function (SQL aggregation) in a zone that contains this
    /// agent. `function` is its text, or a [`NewFunction`] with a lifetime. It spreads by gossip,
    /// and applies in that zone and all zones below.
    ///
    /// # Errors
    /// The text is not a valid function (the error says where and why), the zone is not on this
    /// agent's path, or the node is gone. Nothing changes then.
    pub async fn install<'a>(
        &self,
        zone: &ZonePath,
        name: &str,
        function: impl Into<NewFunction<'a>>,
    ) -> Result<(), TableError> {
        let NewFunction { sql, lasts: ttl } = function.into();
        let (zone, name, sql) = (zone.clone(), String::from(name), String::from(sql));
        self.act(move |driver, now| {
            driver.set_summary(now, &zone, &name, Some(NewFunction { sql: &sql, lasts: ttl }))
        })
        .await
    }

    /// Installs a default summary function (SQL aggregation) in a zone that contains this agent,
    /// unless one of this name exists or was removed there. A function that a user installs under
    /// this name overrides it.
    ///
    /// All agents of a fleet may offer the same function: one of them acts. Repeat the offer every
    /// ten minutes or more often, since it also keeps a removal from being forgotten.
    ///
    /// # Errors
    /// As [`install`](Self::install); or the text is too long for a row. Nothing changes then.
    pub async fn offer(&self, zone: &ZonePath, name: &str, sql: &str) -> Result<(), TableError> {
        let (zone, name, sql) = (zone.clone(), String::from(name), String::from(sql));
        self.act(move |driver, now| driver.offer_summary(now, &zone, &name, &sql)).await
    }

    /// Removes a summary function from the zone where it was installed.
    ///
    /// # Errors
    /// It was not installed there, or the node is gone; nothing changed.
    pub async fn remove(&self, zone: &ZonePath, name: &str) -> Result<(), TableError> {
        let (zone, name) = (zone.clone(), String::from(name));
        self.act(move |driver, now| driver.set_summary(now, &zone, &name, None)).await
    }

    /// The zones beside this member's path that fell silent in the last day without leaving, and
    /// have neither returned nor been removed. Queries lack their hosts.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn lost_zones(&self) -> Result<Vec<LostZone>, TableError> {
        self.inspect(|node| node.table().lost_zones()).await
    }

    /// Removes one of the [lost zones](Self::lost_zones), at all members.
    ///
    /// # Errors
    /// The zone is not lost, the rules do not let this member install functions in the zone above
    /// it, or the node is gone.
    pub async fn remove_lost_zone(&self, zone: &ZonePath) -> Result<(), TableError> {
        let zone = zone.clone();
        self.act(move |driver, now| driver.remove_lost_zone(now, &zone)).await
    }

    /// Reads a zone's verified rows and summary: from memory if the zone contains this agent, as
    /// the root does, otherwise from other agents, waiting at most 8 seconds.
    ///
    /// # Errors
    /// There is no such zone, no agent answers, too many questions are under way, or the node is
    /// gone.
    pub async fn zone(&self, path: &ZonePath) -> Result<Zone, TableError> {
        let own = path.clone();
        let (excerpt, reach) = match self.inspect(move |node| node.table().excerpt(&own)).await? {
            Some(excerpt) => {
                let age_ms = excerpt.rows.iter().map(|aged| aged.age_ms).max().unwrap_or(0);
                (excerpt, Reach { age_ms, ..Reach::default() })
            }
            None => {
                let question = Question { zone: path.clone(), sql: None, within: WITHIN };
                let Answer { outcome, reach } = self.ask(question).await?;
                let Outcome::Zone(excerpt) = outcome else { return Err(failure(outcome, path)) };
                (excerpt, reach)
            }
        };
        let Excerpt { rows, functions, summary } = excerpt;
        let aged = |AgedRow { row, age_ms }| ZoneRow { row, age: Duration::from_millis(age_ms) };
        let rows = rows.into_iter().map(aged).collect();
        Ok(Zone { path: path.clone(), rows, summary, reach, functions })
    }

    /// Returns the locally held table rows of every zone that contains this agent, root first. It
    /// computes no summaries, so it is much cheaper than [`zone`](Self::zone).
    ///
    /// # Errors
    /// The node is gone.
    pub async fn rows(&self) -> Result<Path, TableError> {
        self.inspect(path_of).await
    }

    /// Returns the summary functions (SQL aggregations) in effect in a zone, by name.
    ///
    /// # Errors
    /// As [`zone`](Self::zone).
    pub async fn functions(&self, zone: &ZonePath) -> Result<Vec<SummaryFunction>, TableError> {
        let functions = self.zone(zone).await?.functions.into_iter();
        let wall = self.node_status.borrow().wall();
        let summaries = functions.map(|function| SummaryFunction {
            name: function.name,
            since: function.since,
            sql: function.function.sql().into(),
            steps_per_row: function.function.steps_per_row(),
            left: function
                .lapses_ms
                .map(|lapses| Duration::from_millis(lapses).saturating_sub(wall)),
        });
        Ok(summaries.collect())
    }

    /// Finds hosts anywhere:
    /// `SELECT id, load FROM hosts WHERE licence = 'x' ORDER BY load LIMIT 10`. Waits 8 seconds at
    /// most, and then returns the answers so far: see [`Reach::is_whole`].
    ///
    /// The column `zone` is a host's region. Zones whose summaries prove that no host there can
    /// match are not asked.
    ///
    /// # Errors
    /// The text is not a valid query (the error says where and why) or too long, too many questions
    /// are under way, or the node is gone.
    pub async fn query(&self, sql: &str) -> Result<Hosts, TableError> {
        self.query_in(&ZonePath::root(), sql, WITHIN).await
    }

    /// Runs a query on the hosts of one zone, waiting for `within`, at most a minute.
    ///
    /// # Errors
    /// As [`query`](Self::query); or there is no such zone, or no agent on the way there answers.
    pub async fn query_in(
        &self,
        zone: &ZonePath,
        sql: &str,
        within: Duration,
    ) -> Result<Hosts, TableError> {
        let started = env::Instant::now();
        let (hosts, was_synchronizing) = self.query_once(zone, sql, within).await?;
        // A member that has just joined can give a complete answer a moment later.
        let patience = (within / 2).saturating_sub(started.elapsed());
        if !was_synchronizing
            || patience.is_zero()
            || env::timeout(patience, self.shared.wait_until_synchronized()).await.is_none()
        {
            return Ok(hosts);
        }
        let left = within.saturating_sub(started.elapsed());
        Ok(self.query_once(zone, sql, left).await?.0)
    }

    /// Runs a host query without waiting for membership to synchronize. Also returns whether this
    /// member was still discovering its region.
    pub(crate) async fn query_once(
        &self,
        zone: &ZonePath,
        sql: &str,
        within: Duration,
    ) -> Result<(Hosts, bool), TableError> {
        let question = Question { zone: zone.clone(), sql: Some(sql.into()), within };
        let has_seeds = self.shared.seeds.has_others();
        let membership = self.inspect(move |node| match node.member_count() {
            ..=1 => (has_seeds || node.is_isolated(), false),
            _ => (seems_cut_off(node), !node.table().is_synchronized()),
        });
        let ((is_cut_off, is_synchronizing), Answer { outcome, mut reach }) =
            tokio::try_join!(membership, self.ask(question))?;
        let lacks_members = is_cut_off || is_synchronizing;
        // The rest of the fleet counts as one zone that has not answered.
        reach.asked = reach.asked.saturating_add((lacks_members && reach.silent() == 0).into());
        match outcome {
            Outcome::Hosts { columns, rows } => {
                Ok((Hosts { columns, rows, reach }, is_synchronizing))
            }
            outcome => Err(failure(outcome, zone)),
        }
    }

    /// Runs a host query for the library's internal use. The timeout is `least` plus four round
    /// trips: two zone levels, each with one retry.
    pub(crate) async fn look_up(
        &self,
        zone: &ZonePath,
        sql: &str,
        least: Duration,
    ) -> Result<Hosts, TableError> {
        Ok(self.query_once(zone, sql, self.shared.fleet_timeout(least, 4).await).await?.0)
    }

    /// Whether this agent is in the given zone and its table row meets an SQL condition, as in the
    /// `WHERE` of a [query](Self::query). Evaluated locally.
    ///
    /// With this, a message to a group can be for some subscribers only: it names the zone and the
    /// condition, each subscriber checks them, and the others ignore it. An attribute that was just
    /// set counts once the row is issued again, a moment later.
    ///
    /// # Errors
    /// The condition is malformed (the error says where and why) or too long, or the node is gone.
    pub async fn meets(&self, zone: &ZonePath, condition: &str) -> Result<bool, TableError> {
        let sql = format!("SELECT id FROM hosts WHERE {condition}");
        if sql.len() > SQL_BYTES_MAX {
            let (limit, got) = (SQL_BYTES_MAX, sql.len());
            return Err(AskError::TooLong { limit, got }.into());
        }
        let (query, zone) = (Query::parse(&sql).map_err(AskError::Sql)?, zone.clone());
        self.inspect(move |node| {
            let host = node.table().own_host();
            node.table().region().is_within(&zone) && host.is_some_and(|host| query.matches(&host))
        })
        .await
    }

    /// Returns this agent's attributes, including those that are set but not yet published in its
    /// table row.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn own(&self) -> Result<Row, TableError> {
        self.inspect(|node| node.table().own_next()).await
    }

    /// Returns the path of this agent's region: the zone that directly contains it.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn region(&self) -> Result<ZonePath, TableError> {
        self.inspect(|node| node.table().region().clone()).await
    }

    /// Waits until the table has changed since the previous call on this handle returned, or since
    /// the handle was created. Cancel-safe.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn changed(&mut self) -> Result<(), Closed> {
        let seen = self.seen;
        let node_status = self
            .node_status
            .wait_for(|node_status| node_status.table != seen)
            .await
            .map_err(|_| Closed)?;
        self.seen = node_status.table;
        Ok(())
    }

    async fn act<T, E>(
        &self,
        act: impl FnOnce(&mut Driver, Now) -> Result<T, E> + Send + 'static,
    ) -> Result<T, TableError>
    where
        T: Send + 'static,
        E: Into<TableError> + Send + 'static,
    {
        self.shared.act(act).await.ok_or(TableError::Closed)?.map_err(Into::into)
    }

    async fn ask(&self, question: Question) -> Result<Answer, TableError> {
        let (answer, outcome) = oneshot::channel();
        let asked = self.shared.inbox.command(Command::Ask { question, answer });
        asked.map_err(|_| TableError::Closed)?;
        Ok(outcome.await.map_err(|_| TableError::Closed)??)
    }

    pub(crate) async fn inspect<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&CoreNode) -> T + Send + 'static,
    ) -> Result<T, TableError> {
        self.shared.inspect(inspect).await.ok_or(TableError::Closed)
    }
}

/// Whether this member appears isolated: it receives nothing from any other member or, as an
/// earlier sign, several members have stopped answering its probes.
pub(crate) fn seems_cut_off(node: &CoreNode) -> bool {
    node.is_isolated() || node.silent().len() >= node.member_count().saturating_sub(1).clamp(1, 3)
}

pub(crate) fn path_of(node: &CoreNode) -> Path {
    let table = node.table();
    let path = (0..=table.region().depth()).map(|depth| table.region().ancestor(depth));
    path.map(|zone| (zone.clone(), table.rows(&zone).unwrap_or_default())).collect()
}

/// Converts the outcome of a failed remote table query into an error.
fn failure(outcome: Outcome, zone: &ZonePath) -> TableError {
    match outcome {
        Outcome::NoSuchZone(zone) => TableError::NoSuchZone(zone),
        Outcome::NotUnderstood => TableError::NotUnderstood(zone.clone()),
        // An answer has the kind that was asked for.
        Outcome::Silence | Outcome::Zone(_) | Outcome::Hosts { .. } => {
            TableError::Silence(zone.clone())
        }
    }
}
