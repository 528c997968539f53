//! The status of ordered groups, such as the store's. HTTP, SQL, the agent's socket and `--json`
//! all use it.

use serde::{Deserialize, Serialize};
use spinglass::{Node, OrderedStatus};

use crate::{Agent, Result};

/// The status of an ordered group (members that agree on one message order), as this agent sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupInfo {
    /// The group's topic; `&store` is the group that holds the fleet's store.
    pub topic: String,
    /// The number of the group's current membership view, which increases whenever a member joins
    /// or leaves.
    pub view: u64,
    /// The ids of the group's members, longest-standing first.
    pub members: Vec<String>,
    /// The voting replicas, which keep the group's log.
    pub keepers: Vec<String>,
    /// The leader, which orders messages.
    pub sequencer: String,
    /// The position in the group's total order of the last message that this member has.
    pub position: u64,
    /// Entries of the log that this member has not delivered yet.
    pub lag: usize,
    /// Whether the group has lost its quorum, and so cannot order new messages.
    pub paused: bool,
    /// Whether this agent is a full member, a learner or a witness in the group.
    #[serde(default)]
    pub part: GroupRole,
}

/// An agent's role in an ordered group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GroupRole {
    /// A full member, which appears in the group's views.
    #[default]
    Member,
    /// A learner: it receives the group's messages but is not part of its agreed membership.
    Follower,
    /// A witness: it votes and stores the group's log, but is not a member.
    Lent,
}

impl GroupRole {
    /// Returns the role's name as it appears in JSON: `member`, `follower` or `lent`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Member => "member",
            Self::Follower => "follower",
            Self::Lent => "lent",
        }
    }
}

/// Returns the status of each totally ordered group that `node` takes part in.
#[must_use]
pub fn groups(node: &Node) -> Vec<GroupInfo> {
    let describe = |(topic, status): (String, OrderedStatus)| {
        let names = |ids: &[spinglass::MemberId]| ids.iter().map(ToString::to_string).collect();
        GroupInfo {
            topic,
            view: status.view.number,
            members: names(&status.view.members),
            keepers: names(&status.view.keepers),
            sequencer: status.sequencer.to_string(),
            position: status.position.0,
            lag: status.lag,
            paused: status.is_paused,
            part: match (status.is_follower, status.is_lent) {
                (true, _) => GroupRole::Follower,
                (_, true) => GroupRole::Lent,
                _ => GroupRole::Member,
            },
        }
    };
    node.ordered_groups().into_iter().map(describe).collect()
}

impl Agent {
    /// Returns the status of each totally ordered group that the agent takes part in.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub fn ordered_groups(&self) -> Result<Vec<GroupInfo>> {
        Ok(groups(&*self.node()?))
    }
}
