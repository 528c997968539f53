//! Items for this project's own crates, which may change in any release.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use spinglass::internal::{KeeperState, StoreDetails, current_member_names};
use spinglass::{Group, Node};

pub use crate::built_in::{FLEET_NAME, FLEET_SQL};
use crate::topics::Publisher;
pub use crate::verdict::{Level, OBSERVATION_TIMEOUT, Observations, Reason, Verdict, verdict};
use crate::{Agent, machines};

/// Keeps the agent's list of failed machines in `file`, for as long as it runs.
pub async fn persist_failures(agent: Agent, file: PathBuf) {
    if let Ok(disk) = agent.node().map(|node| node.disk()) {
        agent.history().persist(file, disk).await;
    }
}

/// Returns a publisher that counts its own jobs, and a handle by which to wait for them.
#[must_use]
pub fn with_own_jobs(mut publisher: Publisher) -> (Publisher, Group) {
    let topic = spinglass::internal::with_own_jobs(&publisher.topic);
    publisher.topic = topic.clone();
    (publisher, topic)
}

/// The JSON form of one keeper of the store.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct KeeperInfo {
    /// The keeper's member id.
    pub id: String,
    /// The keeper's name; `None` if this agent has never learned it.
    pub name: Option<String>,
    /// `leader` or `follower`.
    pub role: String,
    /// The [name](KeeperState::name) of the keeper's state.
    pub state: String,
}

/// Lists the store's keepers, sorted by name.
pub async fn keepers(node: &Node, details: &StoreDetails) -> Vec<KeeperInfo> {
    let ids: Vec<String> = details.keepers.iter().map(|(id, _)| id.to_string()).collect();
    let mut names = names_of(node, &ids).await;
    let describe = |((member, state), id): (&(_, KeeperState), String)| KeeperInfo {
        name: names.remove(&id),
        id,
        role: if details.leader == Some(*member) { "leader" } else { "follower" }.into(),
        state: state.name().into(),
    };
    let mut keepers: Vec<_> = details.keepers.iter().zip(ids).map(describe).collect();
    keepers.sort_by(|a, b| (&a.name, &a.id).cmp(&(&b.name, &b.id)));
    keepers
}

/// Returns the last known names of members, by id. Other regions are asked only if a name is
/// missing.
pub async fn names_of(node: &Node, ids: &[String]) -> BTreeMap<String, String> {
    let names = current_member_names(&node.table()).await;
    if ids.iter().any(|id| names.get_by_hex(id).is_none()) {
        let live = machines::names(node).await;
        for (id, name) in ids.iter().filter_map(|id| live.get_key_value(id)) {
            names.learn_remote(id, name);
        }
    }
    ids.iter().filter_map(|id| Some((id.clone(), names.get_by_hex(id)?))).collect()
}
