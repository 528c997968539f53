//! An agent's answers about itself and the table, in the form for programs. HTTP, the agent's
//! socket and `--json` all use it.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::{
    ATTRIBUTE_BYTES_MAX, Alarm, Budget, Function, Hosts, Member, NewFunction, Node, PathError, Row,
    RowKind, SqlError, SummaryFunction, TableError, TableRow, Time, Topic, Traffic, Zone, ZonePath,
    ZoneRow,
};

use crate::json::{row_to_json, to_json};

/// Digits of an id that distinguish agents of the same name in messages, and the fewest digits that
/// are accepted as an id.
const ID_DIGITS: usize = 8;
const ID_DIGITS_MIN: usize = 4;

/// The reason why an agent refuses a request.
#[derive(Debug, Clone, thiserror::Error)]
pub enum Refused {
    /// The table refuses it.
    #[error(transparent)]
    Table(#[from] TableError),
    /// The zone's path is malformed.
    #[error(transparent)]
    Path(#[from] PathError),
    /// The text is not a valid summary function.
    #[error("this is no summary function: {0}")]
    Sql(#[from] SqlError),
}

/// A zone.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ZoneTold {
    /// Its path.
    pub path: String,
    /// Whether its rows are agents, and not zones.
    pub region: bool,
    /// Its agents or child zones, by name.
    pub rows: Vec<RowTold>,
    /// The zone's summary, computed by the functions in force.
    pub summary: Map<String, Json>,
    /// Errors of outputs that the summary lacks.
    pub errors: Vec<String>,
    /// Whether all rows are there; an answer from another agent has a size limit.
    pub whole: bool,
}

/// A row.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RowTold {
    /// The agent's or the zone's name.
    pub name: String,
    /// An agent's id, which distinguishes it from others of the same name. Zones have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// Whether it is the agent itself, or the child zone that contains it.
    pub own: bool,
    /// Seconds since the last news of it.
    pub age: f64,
    /// The row's attributes.
    pub attributes: Map<String, Json>,
}

/// The reason why a name does not select exactly one row.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotOne {
    /// No row matches.
    #[error("nothing in {zone} has the name {called:?}, nor an id that begins so")]
    Nothing {
        /// The zone that was searched.
        zone: String,
        /// The name, or the start of the id, that was searched for.
        called: String,
    },
    /// Several rows match.
    #[error(
        "{} agents in {zone} answer to {called:?}; say which by the beginning of its id: {}",
        those.len(), those.join(", ")
    )]
    Several {
        /// The zone that was searched.
        zone: String,
        /// The name, or the start of the id, that was searched for.
        called: String,
        /// The ids and addresses of the rows.
        those: Vec<String>,
    },
}

impl ZoneTold {
    /// Finds the only row with this name or, if no row has the name, with an id that starts like
    /// this.
    ///
    /// # Errors
    /// No row matches, or more than one.
    pub fn find(&self, called: &str) -> Result<&RowTold, NotOne> {
        let by_name: Vec<_> = self.rows.iter().filter(|row| row.name == called).collect();
        let begins = |row: &&RowTold| {
            let id = row.member.as_deref().unwrap_or_default();
            called.len() >= ID_DIGITS_MIN && id.starts_with(&called.to_ascii_lowercase())
        };
        let by_id = || self.rows.iter().filter(begins).collect();
        let found = if by_name.is_empty() { by_id() } else { by_name };
        let (zone, called) = (self.path.clone(), called.to_owned());
        match found.as_slice() {
            [] => Err(NotOne::Nothing { zone, called }),
            [row] => Ok(row),
            rows => Err(NotOne::Several {
                zone,
                called,
                those: rows.iter().map(|row| row.which()).collect(),
            }),
        }
    }
}

impl RowTold {
    /// The first digits of the row's id, and its address.
    fn which(&self) -> String {
        let id: String = self.member.iter().flat_map(|id| id.chars()).take(ID_DIGITS).collect();
        let contacts = self.attributes.get("contacts").and_then(Json::as_array);
        let address = contacts.and_then(|contacts| contacts.first()?.as_str());
        format!("{id} at {}", address.unwrap_or("no address"))
    }
}

/// An active alarm.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AlarmTold {
    /// Its kind, such as `clock`.
    pub kind: String,
    /// The problem.
    pub says: String,
    /// The remedy.
    pub advice: String,
    /// Whether the agent can't do its work while the alarm is active.
    pub severe: bool,
    /// The time when the alarm began, in ISO 8601.
    pub since: String,
}

/// The agent's active alarms.
#[must_use]
pub fn alarms(node: &Node) -> Vec<AlarmTold> {
    node.alarms().into_iter().map(AlarmTold::from).collect()
}

impl From<Alarm> for AlarmTold {
    fn from(Alarm { kind, says, advice, severe, since, .. }: Alarm) -> Self {
        Self { kind: kind.into(), says, advice, severe, since: iso_8601(since) }
    }
}

/// Formats a wall-clock time in ISO 8601.
#[must_use]
pub fn iso_8601(moment: SystemTime) -> String {
    let since = moment.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Time(i64::try_from(since.as_micros()).unwrap_or(i64::MAX)).to_string()
}

/// The result of a query for hosts, and its completeness.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HostsTold {
    /// The columns, as the query writes them.
    pub columns: Vec<String>,
    /// The rows, without values that are NULL.
    pub rows: Vec<Map<String, Json>>,
    /// Whether nothing is missing.
    pub whole: bool,
    /// Upper bound for the age of the oldest row, in seconds.
    pub age: f64,
    /// The number of zones that were asked.
    pub asked: u32,
    /// The number of these that answered.
    pub answered: u32,
    /// The number of these that did not answer.
    pub silent: u32,
    /// The number of zones that their summaries ruled out.
    pub ruled_out: u32,
    /// Whether an answer was cut off because of its size.
    pub cut: bool,
}

/// A summary function in force.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SummaryTold {
    /// Its name.
    pub name: String,
    /// The topmost zone in which it applies; `None` if it is built in.
    pub zone: Option<String>,
    /// Its text.
    pub sql: String,
    /// Steps of evaluation per row.
    pub steps_per_row: u32,
    /// Seconds until it ends; `None` if it stays until it is removed.
    pub seconds_left: Option<u64>,
}

/// The cost of a summary function, and its result on a zone's rows.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Explained {
    /// The zone on whose rows it was evaluated.
    pub zone: String,
    /// Its text.
    pub sql: String,
    /// Attributes that it reads.
    pub inputs: Vec<String>,
    /// Attributes that it outputs.
    pub outputs: Vec<String>,
    /// Steps of evaluation per row.
    pub steps_per_row: u32,
    /// The number of the zone's rows.
    pub rows: usize,
    /// Steps that the evaluation took.
    pub steps: u32,
    /// Maximum number of steps.
    pub steps_max: u32,
    /// Bytes of the zone's row that the outputs take.
    pub bytes: usize,
    /// Bytes in the zone's row that all functions share.
    pub bytes_max: usize,
    /// The result.
    pub yields: Map<String, Json>,
    /// Errors of outputs without a value.
    pub errors: Vec<String>,
}

/// A member.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MemberTold {
    /// Its id.
    pub id: String,
    /// The address at which others reach it.
    pub address: String,
    /// Its region.
    pub region: String,
    /// Bytes sent to it by this agent.
    #[serde(default)]
    pub sent_bytes: u64,
    /// Bytes received from it.
    #[serde(default)]
    pub received_bytes: u64,
    /// Seconds since the last packet from it; `None` if none has come directly.
    #[serde(default)]
    pub heard: Option<f64>,
}

/// The members that an agent knows, by region.
pub async fn members(node: &Node) -> Vec<MemberTold> {
    let traffic = node.traffic().await.into_iter();
    let traffic: BTreeMap<SocketAddr, Traffic> = traffic.map(|it| (it.address, it)).collect();
    let told = |member: Member| {
        let traffic = traffic.get(&member.address);
        MemberTold {
            id: member.id.to_string(),
            address: member.address.to_string(),
            region: member.region,
            sent_bytes: traffic.map_or(0, |it| it.sent_bytes),
            received_bytes: traffic.map_or(0, |it| it.received_bytes),
            heard: traffic.and_then(|it| it.heard).map(|heard| heard.as_secs_f64()),
        }
    };
    let mut members: Vec<_> = node.members().await.into_iter().map(told).collect();
    members.sort_by(|a, b| (&a.region, &a.id).cmp(&(&b.region, &b.id)));
    members
}

/// A topic, as an agent sees it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TopicTold {
    /// The topic's text, or its id if no client here has named it.
    pub topic: String,
    /// Whether the agent has subscribers for it.
    pub subscribed: bool,
    /// The share of its messages that the agent takes, from 0 (none) to 1 (all).
    #[serde(default)]
    pub rating: f64,
    /// The number of members whose messages on it have recently come here.
    pub senders: usize,
    /// Messages published here since the agent started.
    pub messages_published: u64,
    /// Bytes of those.
    pub bytes_published: u64,
    /// Messages delivered here.
    pub messages_delivered: u64,
    /// Bytes of those.
    pub bytes_delivered: u64,
    /// Packets from other members, to deliver or to forward.
    pub packets_received: u64,
    /// Bytes of those.
    pub bytes_received: u64,
    /// Packets given up.
    pub packets_lost: u64,
}

/// The topics that an agent has met, by name.
pub async fn topics(node: &Node) -> Vec<TopicTold> {
    let told = |Topic { id, text, tally }: Topic| TopicTold {
        topic: text.map_or_else(|| id.to_string(), |text| text.to_string()),
        subscribed: tally.subscribed,
        rating: tally.rating.share(),
        senders: tally.streams,
        messages_published: tally.messages_published,
        bytes_published: tally.bytes_published,
        messages_delivered: tally.messages_delivered,
        bytes_delivered: tally.bytes_delivered,
        packets_received: tally.packets_received,
        bytes_received: tally.bytes_received,
        packets_lost: tally.packets_lost,
    };
    // These are internal topics of the doors.
    let is_inner = |topic: &Topic| topic.text.as_deref().is_some_and(|it| it.starts_with('&'));
    let topics = node.topics().await.into_iter().filter(|topic| !is_inner(topic));
    let mut topics: Vec<_> = topics.map(told).collect();
    topics.sort_by(|a, b| a.topic.cmp(&b.topic));
    topics
}

/// The zones of the agent's path, root first, or only this zone.
///
/// # Errors
/// The zone does not exist, or no agent there answers.
pub async fn zones(node: &Node, zone: Option<&str>) -> Result<Vec<ZoneTold>, Refused> {
    let table = node.table();
    let (region, own) = (table.region().await?, table.own().await?);
    let paths = match zone {
        Some(zone) => vec![ZonePath::parse(zone)?],
        None => (0..=region.depth()).map(|depth| region.ancestor(depth)).collect(),
    };
    let mut told = Vec::new();
    for path in paths {
        told.push(zone_told(&table.zone(&path).await?, (&region, &own), node));
    }
    Ok(told)
}

/// Whether a row is that of the agent with this address and region, or of a zone that contains it.
pub(crate) fn is_own(row: &TableRow, region: &ZonePath, own: SocketAddr) -> bool {
    match row.kind() {
        RowKind::Agent => row.contacts().first() == Some(&own),
        _ => {
            let child = region.ancestor(row.zone().depth() + 1);
            region.is_within(row.zone()) && child.last_name() == row.name()
        }
    }
}

/// Tells what is in a zone. `own` holds the agent's attributes with those that were set since its
/// row was issued.
fn zone_told(zone: &Zone, (region, own): (&ZonePath, &Row), node: &Node) -> ZoneTold {
    let address = node.local_addr();
    let rows = zone.rows.iter().map(|ZoneRow { row, age }| {
        let (is_agent, is_own) = (row.kind() == RowKind::Agent, is_own(row, region, address));
        RowTold {
            name: row.name().into(),
            member: is_agent.then(|| row.member().to_string()),
            own: is_own,
            age: age.as_secs_f64(),
            attributes: row_to_json(if is_agent && is_own { own } else { row.attributes() }),
        }
    });
    let errors = zone.summary.errors.iter();
    ZoneTold {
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

/// Finds hosts in a zone by a query.
///
/// # Errors
/// The query is invalid, the zone does not exist, or no agent on the way there answers.
pub async fn hosts(
    node: &Node,
    zone: &str,
    sql: &str,
    within: Duration,
) -> Result<HostsTold, Refused> {
    let found = node.table().query_in(&ZonePath::parse(zone)?, sql, within).await?;
    let Hosts { columns, rows, reach } = found;
    Ok(HostsTold {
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

/// The functions in force in a zone, by default the agent's region.
///
/// # Errors
/// The zone does not exist, or no agent there answers.
pub async fn summaries(node: &Node, zone: Option<&str>) -> Result<Vec<SummaryTold>, Refused> {
    let table = node.table();
    let zone = match zone {
        Some(zone) => ZonePath::parse(zone)?,
        None => table.region().await?,
    };
    let told = |function: SummaryFunction| SummaryTold {
        name: function.name,
        zone: function.since.map(|zone| zone.to_string()),
        sql: function.sql,
        steps_per_row: function.steps_per_row,
        seconds_left: function.left.map(|left| left.as_secs()),
    };
    Ok(table.functions(&zone).await?.into_iter().map(told).collect())
}

/// Installs a function.
///
/// # Errors
/// The text is invalid, the zone is not on the agent's path, or the rules forbid it.
pub async fn install(
    node: &Node,
    zone: &str,
    name: &str,
    function: NewFunction<'_>,
) -> Result<(), Refused> {
    Ok(node.table().install(&ZonePath::parse(zone)?, name, function).await?)
}

/// Removes a function from the zone where it was installed.
///
/// # Errors
/// The function does not exist, or the rules forbid it.
pub async fn remove(node: &Node, zone: &str, name: &str) -> Result<(), Refused> {
    Ok(node.table().remove(&ZonePath::parse(zone)?, name).await?)
}

/// Evaluates a function on a zone's current rows, and reports its cost.
///
/// # Errors
/// The text is invalid, or the zone does not exist.
pub async fn explain(node: &Node, zone: &str, sql: &str) -> Result<Explained, Refused> {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn row(name: &str, id: &str, address: &str) -> RowTold {
        let attributes = Map::from_iter([("contacts".into(), Json::from(vec![address]))]);
        RowTold { name: name.into(), member: Some(id.into()), own: false, age: 0.0, attributes }
    }

    #[test]
    fn one_of_two_of_a_name_is_meant_by_the_beginning_of_its_id() {
        let rows = vec![
            row("db", "12345678aa", "10.0.0.1:7710"),
            row("db", "1234ffff00", "10.0.0.2:7710"),
            row("web", "99887766aa", "10.0.0.3:7710"),
        ];
        let (summary, errors) = (Map::new(), Vec::new());
        let zone =
            ZoneTold { path: "/usa".into(), region: true, rows, summary, errors, whole: true };
        let id = |called| zone.find(called).map(|row| row.member.clone().unwrap());
        assert_eq!(id("web").unwrap(), "99887766aa");
        assert_eq!(id("1234FF").unwrap(), "1234ffff00");
        let refused = id("db").unwrap_err().to_string();
        let told = ["12345678 at 10.0.0.1:7710", "1234ffff at 10.0.0.2:7710"];
        assert!(told.iter().all(|it| refused.contains(it)), "{refused}");
        assert!(matches!(id("1234").unwrap_err(), NotOne::Several { .. }));
        assert!(matches!(id("998").unwrap_err(), NotOne::Nothing { .. }), "too short for an id");
        assert!(matches!(id("").unwrap_err(), NotOne::Nothing { .. }));
    }
}
