//! Responses about the agent and the zone table.

use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::{Alarm, Time};

/// The number of member id digits that error messages show to distinguish agents of the same name.
/// A lookup by id needs at least `ID_DIGITS_MIN`.
const ID_DIGITS: usize = 8;
const ID_DIGITS_MIN: usize = 4;

/// One zone of the hierarchical membership table, with the rows of its agents or child zones and
/// their aggregated summary.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ZoneInfo {
    /// The zone's path in the zone tree, such as `/usa`.
    pub path: String,
    /// Whether the zone's rows are agents, and not zones.
    pub region: bool,
    /// The zone's agents or child zones, by name.
    pub rows: Vec<RowInfo>,
    /// The zone's aggregate attributes, computed from its rows by the active summary functions.
    pub summary: Map<String, Json>,
    /// An error message for each summary attribute that could not be computed.
    pub errors: Vec<String>,
    /// Whether the zone's list of rows is complete. One fetched from another agent may be truncated
    /// by a size limit.
    pub whole: bool,
}

/// A row of a zone, which describes an agent or a child zone.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RowInfo {
    /// The agent's or the zone's name.
    pub name: String,
    /// An agent's id, which distinguishes it from others of the same name. Zones have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// Whether the row is for the agent itself, or the child zone that contains it.
    pub own: bool,
    /// Seconds since the last update about this table row was received.
    pub age: f64,
    /// The named values in this row: an agent's own attributes, or a child zone's summary.
    pub attributes: Map<String, Json>,
}

/// The reason why a name does not select exactly one row.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RowLookupError {
    /// No row in the zone has this name or a member id with this prefix.
    #[error("nothing in {zone} has the name {called:?}, nor an id that begins so")]
    Nothing {
        /// The zone that was searched.
        zone: String,
        /// The name, or the start of the id, that was searched for.
        called: String,
    },
    /// The name or id prefix is ambiguous: it matches several rows in the zone.
    #[error(
        "{} agents in {zone} answer to {called:?}; say which by the beginning of its id: {}",
        those.len(), those.join(", ")
    )]
    Several {
        /// The zone that was searched.
        zone: String,
        /// The name, or the start of the id, that was searched for.
        called: String,
        /// The id prefix and address of each matching agent.
        those: Vec<String>,
    },
}

impl ZoneInfo {
    /// Finds the only row with this name or, if no row has the name, with an id that starts like
    /// this.
    ///
    /// # Errors
    /// No row matches, or more than one.
    pub fn find(&self, called: &str) -> Result<&RowInfo, RowLookupError> {
        let by_name: Vec<_> = self.rows.iter().filter(|row| row.name == called).collect();
        let begins = |row: &&RowInfo| {
            let id = row.member.as_deref().unwrap_or_default();
            called.len() >= ID_DIGITS_MIN && id.starts_with(&called.to_ascii_lowercase())
        };
        let by_id = || self.rows.iter().filter(begins).collect();
        let found = if by_name.is_empty() { by_id() } else { by_name };
        let (zone, called) = (self.path.clone(), called.to_owned());
        match found.as_slice() {
            [] => Err(RowLookupError::Nothing { zone, called }),
            [row] => Ok(row),
            rows => Err(RowLookupError::Several {
                zone,
                called,
                those: rows.iter().map(|row| row.which()).collect(),
            }),
        }
    }
}

impl RowInfo {
    /// Formats an agent's id prefix and address, to distinguish it from agents of the same name.
    fn which(&self) -> String {
        let id: String = self.member.iter().flat_map(|id| id.chars()).take(ID_DIGITS).collect();
        let contacts = self.attributes.get("contacts").and_then(Json::as_array);
        let address = contacts.and_then(|contacts| contacts.first()?.as_str());
        format!("{id} at {}", address.unwrap_or("no address"))
    }
}

/// The JSON form of an active alarm: a fault that the agent has detected, with advice for the
/// operator.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AlarmInfo {
    /// The alarm's kind, such as `clock`.
    pub kind: String,
    /// A description of the problem.
    pub says: String,
    /// Advice on how to fix the problem.
    pub advice: String,
    /// Whether the agent can't do its work while the alarm is active.
    pub severe: bool,
    /// The time when the alarm began, in ISO 8601.
    pub since: String,
}

impl From<Alarm> for AlarmInfo {
    fn from(Alarm { kind, says, mut advice, severe, loss, since, .. }: Alarm) -> Self {
        if loss {
            advice += " (this alarm stays for an hour, or until `spinglass status --dismiss`)";
        }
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
pub struct HostsInfo {
    /// The names of the result columns, as written in the query.
    pub columns: Vec<String>,
    /// The result rows, each as a map from column name to value. NULL values are omitted.
    pub rows: Vec<Map<String, Json>>,
    /// Whether the result is complete: every queried zone answered, and no answer was truncated.
    pub whole: bool,
    /// Upper bound for the age of the oldest row, in seconds.
    pub age: f64,
    /// The number of zones to which the query was sent.
    pub asked: u32,
    /// The number of queried zones that answered.
    pub answered: u32,
    /// The number of queried zones that did not answer.
    pub silent: u32,
    /// The number of zones that were skipped because their summaries show that no host there can
    /// match.
    pub ruled_out: u32,
    /// Whether any zone's response to the query was truncated at the size limit.
    pub cut: bool,
    /// Names the query's columns that no host has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<String>,
}

/// An active summary function: an SQL query that aggregates a zone's rows into the zone's own row.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SummaryInfo {
    /// The name under which the summary function is installed.
    pub name: String,
    /// The topmost zone in which the function applies; `None` if it is built in.
    pub zone: Option<String>,
    /// The summary function's SQL text.
    pub sql: String,
    /// The function's cost, in evaluation steps per input row.
    pub steps_per_row: u32,
    /// Seconds until the installed summary function expires; `None` if it stays until it is
    /// removed.
    pub seconds_left: Option<u64>,
}

/// The cost of a summary function, and its result on a zone's rows.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Explained {
    /// The zone on whose rows the function was evaluated.
    pub zone: String,
    /// The summary function's SQL text.
    pub sql: String,
    /// Attributes that the function reads.
    pub inputs: Vec<String>,
    /// Attributes that the function outputs.
    pub outputs: Vec<String>,
    /// The function's cost, in evaluation steps per input row.
    pub steps_per_row: u32,
    /// The number of the zone's rows.
    pub rows: usize,
    /// The total number of evaluation steps that the function used on the zone's rows.
    pub steps: u32,
    /// The budget of evaluation steps that the function must stay within.
    pub steps_max: u32,
    /// The encoded size of the function's outputs in the zone's summary row, in bytes.
    pub bytes: usize,
    /// The size limit in bytes of the zone's summary row, which the outputs of all functions share.
    pub bytes_max: usize,
    /// The values that the function computes for the zone.
    pub yields: Map<String, Json>,
    /// An error message for each output attribute that could not be computed.
    pub errors: Vec<String>,
}

/// A member of the fleet, as this agent sees it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MemberInfo {
    /// The member's unique id, which is the hash of its signing key.
    pub id: String,
    /// The address at which others reach the member.
    pub address: String,
    /// The path of the zone that directly contains the member.
    pub region: String,
    /// Bytes sent to the member by this agent.
    #[serde(default)]
    pub sent_bytes: u64,
    /// Bytes received from the member.
    #[serde(default)]
    pub received_bytes: u64,
    /// Seconds since the last packet from the member; `None` if none has come directly.
    #[serde(default)]
    pub heard: Option<f64>,
}

/// One topic's subscription state and traffic counters at this agent.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TopicInfo {
    /// The topic's name, or its id if no local client has used the name.
    pub topic: String,
    /// Whether the agent has subscribers for the topic.
    pub subscribed: bool,
    /// The share of the topic's messages that the agent subscribes to, from 0 (none) to 1 (all).
    #[serde(default)]
    pub rating: f64,
    /// The number of members from which this agent has recently received messages on the topic.
    pub senders: usize,
    /// Messages published here since the agent started.
    pub messages_published: u64,
    /// Bytes of the messages published here.
    pub bytes_published: u64,
    /// The number of the topic's messages delivered at this agent.
    pub messages_delivered: u64,
    /// Bytes of the messages delivered here.
    pub bytes_delivered: u64,
    /// The number of the topic's packets received from other members, whether for local delivery or
    /// for forwarding.
    pub packets_received: u64,
    /// Bytes of the packets received from other members.
    pub bytes_received: u64,
    /// The number of the topic's packets that this agent missed and stopped trying to recover.
    pub packets_lost: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(name: &str, id: &str, address: &str) -> RowInfo {
        let attributes = Map::from_iter([("contacts".into(), Json::from(vec![address]))]);
        RowInfo { name: name.into(), member: Some(id.into()), own: false, age: 0.0, attributes }
    }

    #[test]
    fn agents_with_the_same_name_are_selected_by_id_prefix() {
        let rows = vec![
            row("db", "12345678aa", "10.0.0.1:7710"),
            row("db", "1234ffff00", "10.0.0.2:7710"),
            row("web", "99887766aa", "10.0.0.3:7710"),
        ];
        let (summary, errors) = (Map::new(), Vec::new());
        let zone =
            ZoneInfo { path: "/usa".into(), region: true, rows, summary, errors, whole: true };
        let id = |called| zone.find(called).map(|row| row.member.clone().unwrap());
        assert_eq!(id("web").unwrap(), "99887766aa");
        assert_eq!(id("1234FF").unwrap(), "1234ffff00");
        let refused = id("db").unwrap_err().to_string();
        let expected = ["12345678 at 10.0.0.1:7710", "1234ffff at 10.0.0.2:7710"];
        assert!(expected.iter().all(|it| refused.contains(it)), "{refused}");
        assert!(matches!(id("1234").unwrap_err(), RowLookupError::Several { .. }));
        assert!(
            matches!(id("998").unwrap_err(), RowLookupError::Nothing { .. }),
            "too short for an id"
        );
        assert!(matches!(id("").unwrap_err(), RowLookupError::Nothing { .. }));
    }
}
