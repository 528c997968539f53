//! The size of an agent's history of messages, and the subscribers that are behind in it.

use serde::{Deserialize, Serialize};
use spinglass::Blocker;

use crate::internal::names_of;
use crate::{Agent, Result};

/// The JSON form of an agent's history of messages.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LagInfo {
    /// Whether the history outlives a restart.
    pub durable: bool,
    /// Its size.
    pub bytes: u64,
    /// The size that it may reach.
    pub bytes_max: u64,
    /// The age of its oldest message, if it has any.
    pub seconds: Option<f64>,
    /// The age at which messages are dropped.
    pub seconds_max: u64,
    /// The bytes published since the agent lost touch with its region.
    pub undelivered_bytes: u64,
    /// The cause for which publishers wait, if they do: `reader`, `young` or `disk`.
    pub waits_for: Option<String>,
    /// The slowest first.
    pub readers: Vec<ReaderInfo>,
}

/// The JSON form of a subscription that reads from the history.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReaderInfo {
    /// The id of its member.
    pub id: String,
    /// That member's name, if it is known.
    pub name: Option<String>,
    /// Its topic or patterns.
    pub topics: String,
    /// The bytes that it has yet to fetch.
    pub bytes: u64,
    /// The age of the next message that it fetches.
    pub seconds: f64,
    /// `reading`, `paused` or `unleased`; `queued` for messages in its queue at this agent.
    pub state: String,
}

impl Agent {
    /// Describes the agent's history of messages, and who is behind in it.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn lag(&self) -> Result<LagInfo> {
        let node = self.node()?;
        let history = node.history().await;
        let ids: Vec<String> = history.readers.iter().map(|it| it.member.to_string()).collect();
        let names = names_of(&node, &ids).await;
        let mut readers = Vec::new();
        for (reader, id) in history.readers.into_iter().zip(ids) {
            readers.push(ReaderInfo {
                name: names.get(&id).cloned(),
                id,
                topics: reader.topics,
                bytes: reader.bytes,
                seconds: seconds(reader.age),
                state: reader.state.to_string(),
            });
        }
        let waits_for = history.blocker.map(|blocker| match blocker {
            Blocker::Reader(_) => "reader",
            Blocker::Young => "young",
            _ => "disk",
        });
        Ok(LagInfo {
            durable: history.is_durable,
            bytes: history.bytes,
            bytes_max: history.bytes_max,
            seconds: history.age.map(seconds),
            seconds_max: history.age_max.as_secs(),
            undelivered_bytes: history.undelivered_bytes,
            waits_for: waits_for.map(String::from),
            readers,
        })
    }
}

fn seconds(age: std::time::Duration) -> f64 {
    age.as_millis() as f64 / 1000.0
}
