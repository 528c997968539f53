//! Ordered groups and their events as response types. HTTP, SQL, the agent's socket and
//! `--json` all use it.

use serde::{Deserialize, Serialize};
use spinglass::{Node, OrderedEvent, OrderedStatus};

use crate::types::ValueInfo;

/// An event of an ordered group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OrderedEventInfo {
    /// A message.
    Message {
        /// Its position, which is the same everywhere.
        position: u64,
        /// The agent that sent it.
        from: String,
        /// Its content.
        #[serde(flatten)]
        value: ValueInfo,
    },
    /// The number of members, from some position on.
    Members(usize),
    /// Nothing new is ordered, since too few members can reach each other.
    Paused,
    /// The group has a quorum again.
    Resumed,
    /// Messages up to this position were left out here: the agent was away for too long.
    Skipped(u64),
    /// The reader was too slow, and gets no more.
    Overrun,
}

/// An ordered group, as one of its members sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupInfo {
    /// Its topic; `&store` is the group that holds the fleet's store.
    pub topic: String,
    /// The number of the present view, which rises whenever a member comes or goes.
    pub view: u64,
    /// The members, the oldest first.
    pub members: Vec<String>,
    /// The voting replicas, which keep the group's log.
    pub keepers: Vec<String>,
    /// The leader, which orders messages.
    pub sequencer: String,
    /// The position of the last message that this member has.
    pub position: u64,
    /// Entries of the log that this member has not delivered yet.
    pub lag: usize,
    /// Whether nothing new is ordered, since too few members can reach each other.
    pub paused: bool,
    /// This agent's role.
    #[serde(default)]
    pub part: GroupRole,
}

/// An agent's role in an ordered group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GroupRole {
    /// It is in the views.
    #[default]
    Member,
    /// A learner: it gets the messages, and is in no view.
    Follower,
    /// A witness: it only keeps the log.
    Lent,
}

impl GroupRole {
    /// Its name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Member => "member",
            Self::Follower => "follower",
            Self::Lent => "lent",
        }
    }
}

/// Describes an event. `None` for one that this version does not know.
#[must_use]
pub fn describe(event: OrderedEvent) -> Option<OrderedEventInfo> {
    Some(match event {
        OrderedEvent::Message(message) => OrderedEventInfo::Message {
            position: message.position.0,
            from: message.from.to_string(),
            value: ValueInfo::new(&message.payload),
        },
        OrderedEvent::View(view) => OrderedEventInfo::Members(view.members.len()),
        OrderedEvent::Paused => OrderedEventInfo::Paused,
        OrderedEvent::Resumed => OrderedEventInfo::Resumed,
        OrderedEvent::Skipped { until } => OrderedEventInfo::Skipped(until.0),
        OrderedEvent::Overrun => OrderedEventInfo::Overrun,
        _ => return None,
    })
}

/// The ordered groups that an agent is in.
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
