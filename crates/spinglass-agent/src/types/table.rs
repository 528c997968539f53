//! Responses about the agent and the zone table.

use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::{Alarm, Time};

/// Digits of an id that distinguish agents of the same name in messages, and the fewest digits that
/// are accepted as an id.
const ID_DIGITS: usize = 8;
const ID_DIGITS_MIN: usize = 4;

/// A zone of the table, with its rows and summary.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ZoneInfo {
    /// The zone's path.
    pub path: String,
    /// Whether the zone's rows are agents, and not zones.
    pub region: bool,
    /// The zone's agents or child zones, by name.
    pub rows: Vec<RowInfo>,
    /// The zone's summary, computed by the functions in force.
    pub summary: Map<String, Json>,
    /// Errors of outputs that the summary lacks.
    pub errors: Vec<String>,
    /// Whether all rows are there; an answer from another agent has a size limit.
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
    /// Seconds since the last news of the row.
    pub age: f64,
    /// The row's attributes.
    pub attributes: Map<String, Json>,
}

/// The reason why a name does not select exactly one row.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RowLookupError {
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
pub struct HostsInfo {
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
    /// The number of queried zones that answered.
    pub answered: u32,
    /// The number of queried zones that did not answer.
    pub silent: u32,
    /// The number of zones that their summaries ruled out.
    pub ruled_out: u32,
    /// Whether an answer was cut off because of its size.
    pub cut: bool,
}

/// A summary function in force.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SummaryInfo {
    /// The summary function's name.
    pub name: String,
    /// The topmost zone in which the function applies; `None` if it is built in.
    pub zone: Option<String>,
    /// The summary function's SQL text.
    pub sql: String,
    /// Steps of evaluation per row.
    pub steps_per_row: u32,
    /// Seconds until the function ends; `None` if it stays until it is removed.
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
    /// The values that the function computes for the zone.
    pub yields: Map<String, Json>,
    /// Errors of outputs without a value.
    pub errors: Vec<String>,
}

/// A member of the fleet, as this agent sees it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MemberInfo {
    /// The member's id.
    pub id: String,
    /// The address at which others reach the member.
    pub address: String,
    /// The member's region.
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

/// A topic, as an agent sees it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TopicInfo {
    /// The topic's text, or its id if no client here has named it.
    pub topic: String,
    /// Whether the agent has subscribers for the topic.
    pub subscribed: bool,
    /// The share of the topic's messages that the agent subscribes to, from 0 (none) to 1 (all).
    #[serde(default)]
    pub rating: f64,
    /// The number of members whose messages on the topic have recently come here.
    pub senders: usize,
    /// Messages published here since the agent started.
    pub messages_published: u64,
    /// Bytes of the messages published here.
    pub bytes_published: u64,
    /// Messages delivered here.
    pub messages_delivered: u64,
    /// Bytes of the messages delivered here.
    pub bytes_delivered: u64,
    /// Packets from other members, to deliver or to forward.
    pub packets_received: u64,
    /// Bytes of the packets received from other members.
    pub bytes_received: u64,
    /// Packets that were given up as lost.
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
