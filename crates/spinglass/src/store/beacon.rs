//! Beacons: an agent's status regarding the store, sent to all agents.
//!
//! A beacon is JSON in a message with the header [`BEACON`], on the topic [`WANTED`]. Released
//! agents ignore messages with headers there. Unknown fields are ignored, and missing ones are
//! false or empty. Fields that usually are so are left out: the leader's beacon never stops.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_core::{Draft, MemberId, Message};

use super::codec;
use super::identity::{Absorbed, Rank, StoreId};
use crate::env::Instant;
use crate::pubsub::counter_header::{count_of, with_count};

/// The topic of beacons, of released agents' calls for the store, and of calls for witnesses.
///
/// A search chose the last level, so that the name begins with the same four bytes as that of
/// `&events`, which every agent takes. Rows list only these bytes, so they do not grow.
pub(crate) const WANTED: &str = "&store/wanted/aaldgeihjl";
const BEACON: &str = "store.beacon";
const BEACON_BYTES_MAX: usize = 8 << 10;
/// Agents whose last beacon is remembered. The oldest are forgotten.
const PEERS_MAX: usize = 256;
/// The age up to which a beacon counts as the present status of an agent that was polled.
pub(super) const FRESH: Duration = Duration::from_secs(3);

/// The agents that should answer a beacon with their own.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Query {
    #[default]
    None,
    Keepers,
    /// In a large fleet, a random sample answers.
    All,
}

/// An agent's part in the store that it knows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stage {
    #[default]
    Outside,
    /// The agent is a member, and has no contact with a leader.
    Paused,
    /// The agent is in contact with a leader.
    Live,
    /// The agent is in contact with a leader, and answers calls.
    Serving,
}

/// The facts about an agent that decide whether it should be a keeper.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Traits {
    pub(super) may_keep: bool,
    pub(super) is_durable: bool,
    /// Whether the agent's replica acknowledges no new write: it is catching up, has no leader, or
    /// its disk fails. Also set if it would not without the leader, since it does not reach another
    /// keeper.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_stalled: bool,
    /// Agents with equal numbers may fail together.
    #[serde(rename = "place")]
    pub(super) failure_domain: u32,
    /// Agents with equal numbers run on one machine. 0 if it is unknown, as for released agents.
    pub(super) machine: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_server: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_client: bool,
    /// Whether the node is a program without state.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_transient: bool,
}

impl Traits {
    /// Votes go to the lowest class that the fleet has: servers, other agents, and then programs
    /// without state in the same order.
    pub(super) fn class(&self) -> u8 {
        2 * u8::from(self.is_transient) + u8::from(!self.is_server)
    }

    /// Whether this agent counts toward the `--store-expect` of a founder.
    pub(super) const fn counts_for(&self, founder: &Self) -> bool {
        !self.is_client && (!self.is_transient || founder.is_transient)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Beacon {
    #[serde(skip_serializing_if = "is_default")]
    pub(super) query: Query,
    /// The store that the agent knows of.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) store: Option<StoreId>,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) stage: Stage,
    pub(super) traits: Traits,
    /// Whether the agent is about to found a store.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_candidate: bool,
    /// Whether the agent needs a store, and may not found one.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) needs_founder: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_leaving: bool,
    /// Whether the agent is expected back with its log.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_restarting: bool,
    /// The run of its replica, for calls.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) run: u64,
    /// The revision of its replica, or of the copy that it kept.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) revision: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) absorbed: Vec<Absorbed>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) leader: Option<Leader>,
}

/// The part of a beacon that only a store's leader sends.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Leader {
    pub(super) members: usize,
    pub(super) keepers: usize,
    pub(super) durable_keepers: usize,
    /// The number of the view, and how many of its keepers are failing.
    pub(super) view: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) silent_keepers: usize,
    /// The keepers that are stalled, were not seen in the view lately, or do not confirm writes.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) failing_keepers: Vec<u128>,
    /// The machines of the keepers, and how many may fail. `None` from a released leader.
    pub(super) machines: usize,
    pub(super) tolerated_failures: Option<usize>,
    /// The [class](Traits::class) of the agents that get votes.
    pub(super) voting_class: Option<u8>,
    /// The machines that have a working keeper, if each machine has one vote at most.
    pub(super) voting_machines: Vec<u64>,
    /// The keepers that have been silent for so long that no agent should count on them.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) lost_keepers: Vec<u128>,
    /// Whether any agent that may keep the store would be invited.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) has_vacancy: bool,
    /// The agents that should join.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) invited: Vec<u128>,
    /// The frozen rank, while stores meet.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) rank: Option<Rank>,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Leader {
    pub(super) const fn live_members(&self) -> usize {
        self.members.saturating_sub(self.lost_keepers.len())
    }

    /// Whether the votes go to a better class than that of an agent with these traits.
    pub(super) fn prefers_others_to(&self, traits: &Traits) -> bool {
        self.voting_class.is_some_and(|class| class < traits.class())
    }
}

impl Beacon {
    pub(super) fn encode(&self) -> Draft {
        with_count(Draft::from(codec::json(self)), BEACON, 1)
    }

    pub(super) fn read(message: &Message) -> Option<Self> {
        count_of(message, BEACON).filter(|_| message.payload.len() <= BEACON_BYTES_MAX)?;
        serde_json::from_slice(&message.payload).ok()
    }
}

/// The last beacon of each agent.
#[derive(Debug, Default)]
pub(super) struct Peers(BTreeMap<MemberId, (Instant, Beacon)>);

impl Peers {
    pub(super) fn note(&mut self, from: MemberId, beacon: Beacon) {
        self.0.insert(from, (Instant::now(), beacon));
        if self.0.len() > PEERS_MAX {
            let oldest = self.0.iter().min_by_key(|(_, (at, beacon))| (beacon.stage, *at));
            let oldest = oldest.map(|(id, _)| *id);
            oldest.and_then(|id| self.0.remove(&id));
        }
    }

    pub(super) fn forget(&mut self, member: MemberId) {
        self.0.remove(&member);
    }

    pub(super) fn get(&self, member: MemberId) -> Option<&Beacon> {
        self.0.get(&member).map(|(_, beacon)| beacon)
    }

    /// The beacons that are younger than `age`.
    pub(super) fn within(&self, age: Duration) -> impl Iterator<Item = (MemberId, &Beacon)> {
        let now = Instant::now();
        let young = self.0.iter().filter(move |(_, (at, _))| now.since(*at) < age);
        young.map(|(id, (_, beacon))| (*id, beacon))
    }

    /// The latest beacon of a store's leader, with its time.
    pub(super) fn leader(&self, store: StoreId) -> Option<(Instant, &Leader)> {
        let of_store = self.0.values().filter(|(_, beacon)| beacon.store == Some(store));
        let leaders = of_store.filter_map(|(at, beacon)| Some((*at, beacon.leader.as_ref()?)));
        leaders.max_by_key(|(at, _)| *at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pubsub::topics::id_of;

    #[test]
    fn a_beacon_leaves_out_the_fields_that_are_usually_unset() {
        let beacon = Beacon { leader: Some(Leader::default()), ..Beacon::default() };
        let json = codec::json(&beacon);
        assert!(json.len() < 300, "{} bytes", json.len());
        assert_eq!(serde_json::from_slice::<Beacon>(&json).unwrap(), beacon);
    }

    #[test]
    fn the_topic_of_calls_takes_no_room_in_the_row_of_an_agent() {
        assert_eq!(id_of(WANTED).0[..4], id_of("&events").0[..4]);
    }
}
