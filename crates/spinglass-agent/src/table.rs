//! Reads of the zone table, and its summary functions. Front ends call the methods of [`Agent`];
//! the free functions, which take a bare node, are released API of `spinglass-doors`.

use std::net::SocketAddr;
use std::time::{Duration, UNIX_EPOCH};

use futures_util::future::join_all;
use spinglass::{
    ATTRIBUTE_BYTES_MAX, Budget, Function, Hosts, LostZone, Name, NewFunction, Node, PathError,
    Query, Row, RowKind, SqlError, SummaryFunction, TableError, TableRow, Value, Zone, ZonePath,
    ZoneRow,
};

use crate::history::FAILURES_CLEARED;
use crate::json::{row_to_json, to_json};
use crate::types::{Explained, HostsInfo, RowInfo, SummaryInfo, ZoneInfo, iso_8601};
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result, built_in};

impl Agent {
    /// Returns the table rows of `zone` or, if it is `None`, of each zone from the root down to the
    /// agent's region.
    ///
    /// # Errors
    /// As [`zones`].
    pub async fn zones(&self, zone: Option<&str>) -> Result<Vec<ZoneInfo>> {
        Ok(zones(&*self.node()?, zone).await?)
    }

    /// Runs an SQL query over the table rows of the hosts in `zone`, and returns the matches.
    ///
    /// # Errors
    /// As [`hosts`].
    pub async fn query_hosts(&self, zone: &str, sql: &str, timeout: Duration) -> Result<HostsInfo> {
        Ok(hosts(&*self.node()?, zone, sql, timeout).await?)
    }

    /// Returns a warning if a query over `zone` lacks the hosts of lost zones.
    ///
    /// # Errors
    /// The path is malformed, or the agent is shutting down.
    pub async fn lost_warning(&self, zone: &str) -> Result<Option<String>> {
        let zone = ZonePath::parse(zone).map_err(RequestError::from)?;
        Ok(lost_warning(&self.node()?.table(), &zone).await)
    }

    /// Lists the lost zones among the siblings of the zones that contain this agent.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn lost_zones(&self) -> Result<Vec<LostZoneInfo>> {
        let names = self.history().lone_machines();
        let describe = |LostZone { path, members, silent_for, .. }| LostZoneInfo {
            machine: names.get(&path).cloned().filter(|_| members == 1),
            path: path.to_string(),
            machines: members,
            since: iso_8601(spinglass::env::wall().checked_sub(silent_for).unwrap_or(UNIX_EPOCH)),
        };
        Ok(self.node()?.table().lost_zones().await?.into_iter().map(describe).collect())
    }

    /// Removes a lost zone at all agents or, for this agent's region, its failed machines.
    ///
    /// # Errors
    /// The write is denied, or the zone is not lost.
    pub async fn forget_zone(&self, caller: &Caller, zone: &str) -> Result<()> {
        caller.authorize(Permission::Write)?;
        let (table, path) =
            (self.node()?.table(), ZonePath::parse(zone).map_err(RequestError::from)?);
        let region = table.region().await?;
        if path == region {
            let now = spinglass::env::wall().duration_since(UNIX_EPOCH).unwrap_or_default();
            return self.set_fact(FAILURES_CLEARED, Value::float(now.as_secs_f64())).await;
        } else if table.lost_zones().await?.iter().all(|lost| lost.path != path) {
            let advice = match path.is_within(&region) {
                true => format!("`--forget {region}` removes all failed machines of this region"),
                false => "`spinglass members --all` lists the zones that are".into(),
            };
            let text = format!("{path} is not lost: {advice}");
            return Err(Error::new(ErrorKind::NotFound, text));
        }
        Ok(table.remove_lost_zone(&path).await?)
    }

    /// Lists the summary functions (SQL aggregations of table rows) active in `zone`, by default
    /// the agent's region.
    ///
    /// # Errors
    /// As [`summaries`].
    pub async fn summaries(&self, zone: Option<&str>) -> Result<Vec<SummaryInfo>> {
        Ok(summaries(&*self.node()?, zone).await?)
    }

    /// Evaluates an SQL summary function on a zone's current rows without installing it, and
    /// reports its result and cost.
    ///
    /// # Errors
    /// As [`explain`].
    pub async fn explain_summary(&self, zone: &str, sql: &str) -> Result<Explained> {
        Ok(explain(&*self.node()?, zone, sql).await?)
    }

    /// Installs a named summary function in `zone`, which aggregates the zone's table rows into its
    /// summary row.
    ///
    /// # Errors
    /// The write is denied, the function would displace a built-in one, or as [`install`].
    pub async fn install_summary(
        &self,
        caller: &Caller,
        zone: &str,
        name: &str,
        function: NewFunction<'_>,
    ) -> Result<()> {
        caller.authorize(Permission::Write)?;
        built_in::check_install(caller, zone, name, &function)?;
        install(&*self.node()?, zone, name, function).await?;
        self.functions_saved().await
    }

    /// Uninstalls the summary function `name` from the zone where it was installed.
    ///
    /// # Errors
    /// The write is denied, the function is built in, or as [`remove`].
    pub async fn remove_summary(&self, caller: &Caller, zone: &str, name: &str) -> Result<()> {
        caller.authorize(Permission::Write)?;
        built_in::check_remove(zone, name)?;
        remove(&*self.node()?, zone, name).await?;
        self.functions_saved().await
    }

    async fn functions_saved(&self) -> Result<()> {
        let table = self.node()?.table();
        spinglass::internal::functions_saved(&table).await.map_err(crate::attributes::unsaved)
    }
}

/// A zone whose agents all stopped answering, and did not announce their departure.
#[derive(Debug, Clone, serde::Serialize)]
#[non_exhaustive]
pub struct LostZoneInfo {
    /// The zone's path.
    pub path: String,
    /// The number of machines that it had.
    pub machines: usize,
    /// The name of its machine, if it had only one and this agent has learned it.
    pub machine: Option<String>,
    /// When its last summary arrived, in ISO 8601.
    pub since: String,
}

/// The result of a query, as front ends show it.
#[derive(Debug, serde::Serialize)]
#[non_exhaustive]
pub struct QueryInfo {
    /// The matching hosts.
    #[serde(flatten)]
    pub hosts: HostsInfo,
    /// Names the lost zones, whose hosts are missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

impl QueryInfo {
    /// Joins a query's result and its [warning](Agent::lost_warning).
    #[must_use]
    pub const fn new(hosts: HostsInfo, warning: Option<String>) -> Self {
        Self { hosts, warning }
    }
}

/// Returns a warning if `zone` contains lost zones, whose hosts no query finds.
pub async fn lost_warning(table: &spinglass::Table, zone: &ZonePath) -> Option<String> {
    let lost = table.lost_zones().await.ok()?;
    let lost: Vec<_> = lost
        .iter()
        .map(|it| &it.path)
        .filter(|it| it.is_within(zone))
        .map(ZonePath::as_str)
        .collect();
    (!lost.is_empty())
        .then(|| format!("hosts are missing: contact with {} is lost", lost.join(", ")))
}

/// The reason why a request about the table failed.
#[derive(Debug, Clone, thiserror::Error)]
pub enum RequestError {
    /// The zone table refused the request.
    #[error(transparent)]
    Table(#[from] TableError),
    /// The zone's path is malformed.
    #[error(transparent)]
    Path(#[from] PathError),
    /// The text is not a valid summary function.
    #[error("invalid summary function: {0}")]
    Sql(#[from] SqlError),
}

/// Returns the table rows of `zone` or, if it is `None`, of each zone from the root down to the
/// agent's region.
///
/// # Errors
/// The zone does not exist, or no agent there answers.
pub async fn zones(node: &Node, zone: Option<&str>) -> Result<Vec<ZoneInfo>, RequestError> {
    let table = node.table();
    let (region, own) = (table.region().await?, table.own().await?);
    let paths = match zone {
        Some(zone) => vec![ZonePath::parse(zone)?],
        None => (0..=region.depth()).map(|depth| region.ancestor(depth)).collect(),
    };
    let mut zones = Vec::new();
    for path in paths {
        zones.push(describe_zone(&table.zone(&path).await?, &region, &own, node));
    }
    Ok(zones)
}

/// Whether a table row describes the agent at address `own` in `region`, or a zone that contains
/// that agent.
pub fn is_own(row: &TableRow, region: &ZonePath, own: SocketAddr) -> bool {
    match row.kind() {
        RowKind::Agent => row.contacts().first() == Some(&own),
        _ => {
            let child = region.ancestor(row.zone().depth() + 1);
            region.is_within(row.zone()) && child.last_name() == row.name()
        }
    }
}

/// Converts a zone's table rows to their API form. The local agent's attributes are taken from
/// `own`, so that they include changes not yet published.
fn describe_zone(zone: &Zone, region: &ZonePath, own: &Row, node: &Node) -> ZoneInfo {
    let address = node.local_addr();
    let rows = zone.rows.iter().map(|ZoneRow { row, age, .. }| {
        let (is_agent, is_own) = (row.kind() == RowKind::Agent, is_own(row, region, address));
        RowInfo {
            name: row.name().into(),
            member: is_agent.then(|| row.member().to_string()),
            own: is_own,
            age: age.as_secs_f64(),
            attributes: row_to_json(if is_agent && is_own { own } else { row.attributes() }),
        }
    });
    let errors = zone.summary.errors.iter();
    ZoneInfo {
        path: zone.path.to_string(),
        region: zone.rows.iter().any(|row| row.row.kind() == RowKind::Agent),
        rows: rows.collect(),
        summary: row_to_json(&zone.summary.attributes),
        errors: errors
            .map(|(function, attribute, error)| format!("{function}: {attribute} {error}"))
            .collect(),
        whole: zone.reach.is_whole(),
    }
}

/// Runs an SQL query over the table rows of the hosts in `zone`, and returns the matches.
///
/// # Errors
/// The query is invalid, the zone does not exist, or no agent on the way there answers.
pub async fn hosts(
    node: &Node,
    zone: &str,
    sql: &str,
    within: Duration,
) -> Result<HostsInfo, RequestError> {
    let (table, zone) = (node.table(), ZonePath::parse(zone)?);
    let (found, notices) = tokio::join!(
        table.query_in(&zone, sql, within),
        unknown_columns(&table, &zone, sql, within)
    );
    let Hosts { columns, rows, reach, .. } = found?;
    Ok(HostsInfo {
        notices,
        columns: columns.iter().map(|name| name.as_str().to_owned()).collect(),
        rows: rows.iter().map(row_to_json).collect(),
        whole: reach.is_whole(),
        age: Duration::from_millis(reach.age_ms).as_secs_f64(),
        asked: reach.asked,
        answered: reach.answered,
        silent: reach.silent(),
        ruled_out: reach.ruled_out,
        cut: reach.is_cut,
    })
}

/// Returns a notice for each column of a query that no host in `zone` has, since it may be a typo.
async fn unknown_columns(
    table: &spinglass::Table,
    zone: &ZonePath,
    sql: &str,
    within: Duration,
) -> Vec<String> {
    /// The most columns for which other regions are asked.
    const ASKED_MAX: usize = 4;
    let (Ok(query), Ok(region)) = (Query::parse(sql), table.region().await) else {
        return Vec::new();
    };
    let Ok(near) = table.zone(&region).await else { return Vec::new() };
    let is_near = |name: &str| {
        name == "zone" || near.rows.iter().any(|it| it.row.attributes().get(name).is_some())
    };
    let notice = async |name: &str| {
        let probe = format!("SELECT id FROM hosts WHERE \"{name}\" IS NOT NULL LIMIT 1");
        let found = table.query_in(zone, &probe, within).await.ok()?;
        let is_unknown = found.rows.is_empty() && found.reach.is_whole();
        is_unknown.then(|| format!("no host has {name:?}, so it is NULL"))
    };
    let unknown = query.inputs().map(Name::as_str).filter(|name| !is_near(name));
    join_all(unknown.take(ASKED_MAX).map(notice)).await.into_iter().flatten().collect()
}

/// Lists the summary functions (SQL aggregations of table rows) active in `zone`, by default the
/// agent's region.
///
/// # Errors
/// The zone does not exist, or no agent there answers.
pub async fn summaries(node: &Node, zone: Option<&str>) -> Result<Vec<SummaryInfo>, RequestError> {
    let table = node.table();
    let zone = match zone {
        Some(zone) => ZonePath::parse(zone)?,
        None => table.region().await?,
    };
    let describe = |function: SummaryFunction| SummaryInfo {
        name: function.name,
        zone: function.since.map(|zone| zone.to_string()),
        sql: function.sql,
        steps_per_row: function.steps_per_row,
        seconds_left: function.left.map(|left| left.as_secs()),
    };
    Ok(table.functions(&zone).await?.into_iter().map(describe).collect())
}

/// Installs a named summary function in `zone`, which aggregates the zone's table rows into its
/// summary row.
///
/// # Errors
/// The text is invalid, the zone is not on the agent's path, or the rules forbid it.
pub async fn install(
    node: &Node,
    zone: &str,
    name: &str,
    function: NewFunction<'_>,
) -> Result<(), RequestError> {
    Ok(node.table().install(&ZonePath::parse(zone)?, name, function).await?)
}

/// Uninstalls the summary function `name` from the zone where it was installed.
///
/// # Errors
/// The function does not exist, or the rules forbid it.
pub async fn remove(node: &Node, zone: &str, name: &str) -> Result<(), RequestError> {
    Ok(node.table().remove(&ZonePath::parse(zone)?, name).await?)
}

/// Evaluates an SQL summary function on a zone's current rows without installing it, and reports
/// its result and cost.
///
/// # Errors
/// The text is invalid, or the zone does not exist.
pub async fn explain(node: &Node, zone: &str, sql: &str) -> Result<Explained, RequestError> {
    let function = Function::parse(sql)?;
    let zone = node.table().zone(&ZonePath::parse(zone)?).await?;
    let rows: Vec<_> = zone.rows.iter().map(|row| (row.row.name(), row.row.attributes())).collect();
    let budget = Budget::default();
    let evaluation = function.evaluate(&rows, budget);
    let yields = evaluation.row.iter();
    Ok(Explained {
        zone: zone.path.to_string(),
        sql: function.sql().into(),
        inputs: function.inputs().map(|name| name.as_str().to_owned()).collect(),
        outputs: function.outputs().map(|name| name.as_str().to_owned()).collect(),
        steps_per_row: function.steps_per_row(),
        rows: rows.len(),
        steps: evaluation.steps,
        steps_max: budget.steps,
        bytes: evaluation.row.encoded_bytes(),
        bytes_max: ATTRIBUTE_BYTES_MAX,
        yields: yields.map(|(name, value)| (name.as_str().to_owned(), to_json(value))).collect(),
        errors: evaluation.errors.iter().map(|(name, error)| format!("{name} {error}")).collect(),
    })
}
