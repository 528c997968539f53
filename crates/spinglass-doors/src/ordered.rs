//! Ordered groups and their events in the form for programs. HTTP, SQL, the agent's socket and
//! `--json` all use it.

use serde::{Deserialize, Serialize};
use spinglass::{Node, OrderedEvent, OrderedStatus};

use crate::stored::ValueTold;

/// An event of an ordered group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OrderedTold {
    /// A message.
    Message {
        /// Its place, which is the same everywhere.
        position: u64,
        /// The agent that sent it.
        from: String,
        /// Its content.
        #[serde(flatten)]
        value: ValueTold,
    },
    /// The number of members, from some place on.
    Members(usize),
    /// Nothing new is ordered, since too few members hear each other.
    Paused,
    /// They do again.
    Resumed,
    /// Messages up to this place were left out here: the agent was away for too long.
    Skipped(u64),
    /// The reader was too slow, and gets no more.
    Overrun,
}

/// An ordered group, as one of its members sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupTold {
    /// Its topic; `&store` is the group that holds the fleet's store.
    pub topic: String,
    /// The number of the present view, which rises whenever a member comes or goes.
    pub view: u64,
    /// The members, the oldest first.
    pub members: Vec<String>,
    /// Those that keep the group's log.
    pub keepers: Vec<String>,
    /// The member that orders messages.
    pub sequencer: String,
    /// The place of the last message that this member has.
    pub position: u64,
    /// Entries of the log that this member has not delivered yet.
    pub lag: usize,
    /// Whether nothing new is ordered, since too few members hear each other.
    pub paused: bool,
    /// This agent's part.
    #[serde(default)]
    pub part: PartTold,
}

/// An agent's part in an ordered group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PartTold {
    /// It is in the views.
    #[default]
    Member,
    /// It gets the messages, and is in no view.
    Follower,
    /// It only keeps the log.
    Lent,
}

impl PartTold {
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
pub fn told(event: OrderedEvent) -> Option<OrderedTold> {
    Some(match event {
        OrderedEvent::Message(message) => OrderedTold::Message {
            position: message.position.0,
            from: message.from.to_string(),
            value: ValueTold::new(&message.payload),
        },
        OrderedEvent::View(view) => OrderedTold::Members(view.members.len()),
        OrderedEvent::Paused => OrderedTold::Paused,
        OrderedEvent::Resumed => OrderedTold::Resumed,
        OrderedEvent::Skipped { until } => OrderedTold::Skipped(until.0),
        OrderedEvent::Overrun => OrderedTold::Overrun,
        _ => return None,
    })
}

/// The ordered groups that an agent is in.
#[must_use]
pub fn groups(node: &Node) -> Vec<GroupTold> {
    let told = |(topic, status): (String, OrderedStatus)| {
        let names = |ids: &[spinglass::MemberId]| ids.iter().map(ToString::to_string).collect();
        GroupTold {
            topic,
            view: status.view.number,
            members: names(&status.view.members),
            keepers: names(&status.view.keepers),
            sequencer: status.sequencer.to_string(),
            position: status.position.0,
            lag: status.lag,
            paused: status.is_paused,
            part: match (status.is_follower, status.is_lent) {
                (true, _) => PartTold::Follower,
                (_, true) => PartTold::Lent,
                _ => PartTold::Member,
            },
        }
    };
    node.ordered_groups().into_iter().map(told).collect()
}
