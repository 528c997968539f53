//! Ordered groups and their events as response types. HTTP, SQL, the agent's socket and
//! `--json` all use it.

use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spinglass::{Node, Ordered, OrderedEvent, OrderedStatus, Position};

use crate::types::ValueInfo;
use crate::{Agent, Caller, Permission, Result, kv, topics};

/// The JSON form of an event on a totally ordered topic: a message, a membership change or a change
/// in availability.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OrderedEventInfo {
    /// A message delivered on an ordered topic.
    Message {
        /// The message's position in the topic's total order, which is the same at every member.
        position: u64,
        /// The agent that sent the message.
        from: String,
        /// The message's payload, as text or hexadecimal.
        #[serde(flatten)]
        value: ValueInfo,
    },
    /// The group's membership has changed, and it now has this many members.
    Members(usize),
    /// The group has lost its quorum, and cannot order new messages.
    Paused,
    /// The group has a quorum again.
    Resumed,
    /// This agent skipped the messages up to this position, because it was disconnected for too
    /// long.
    Skipped(u64),
    /// The subscriber read too slowly and receives no further events.
    Overrun,
}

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

/// Converts an ordered group's event to its JSON form. Returns `None` for a variant that this
/// version does not know.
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

    /// Publishes one message on an ordered topic. Returns its position once it is committed.
    ///
    /// # Errors
    /// The write is denied, the name is a pattern, or the outcome is unknown.
    pub async fn publish_ordered(
        &self,
        caller: &Caller,
        topic: &str,
        message: Bytes,
    ) -> Result<Position> {
        caller.authorize(Permission::Write)?;
        topics::check_name(topic)?;
        let store = self.store()?;
        kv::write(store, async { Ok(store.ordered(topic).await?.publish(message).await?) }).await
    }

    /// Joins a totally ordered topic as a reader, waiting at most [`kv::TIMEOUT`].
    ///
    /// # Errors
    /// The name is a pattern, or the store is unavailable.
    pub async fn read_ordered(&self, topic: &str) -> Result<Arc<Ordered>> {
        topics::check_name(topic)?;
        let store = self.store()?;
        kv::read(store, store.ordered(topic)).await
    }

    /// Joins a totally ordered topic as a reader and writer. Waits without a timeout for the store
    /// to be available.
    ///
    /// # Errors
    /// The call is denied or refused.
    pub async fn join_ordered(&self, caller: &Caller, topic: &str) -> Result<Arc<Ordered>> {
        caller.authorize(Permission::Write)?;
        Ok(self.store()?.ordered(topic).await?)
    }
}
