//! Beacons: an agent's status regarding the store, sent to all agents.
//!
//! A beacon is JSON in a message with the header [`BEACON`], on the topic [`WANTED`]. Released
//! agents ignore messages with headers there. Unknown fields are ignored, and missing ones are
//! false or empty. Fields that usually are so are left out: the leader's beacon never stops.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_core::{Draft, MemberId, Message};

use super::codec;
use super::identity::{Absorbed, Rank, StoreId};
use spinglass_node::delivery::counter_header::{count_of, with_count};
use spinglass_node::env::Instant;

const BEACON: &str = "store.beacon";
const BEACON_BYTES_MAX: usize = 8 << 10;
/// The maximum number of agents whose latest store status announcement (beacon) is remembered. The
/// oldest are evicted.
const PEERS_MAX: usize = 256;

/// Selects the agents that should reply to a store status announcement (beacon) with their own.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Query {
    #[default]
    None,
    Keepers,
    /// All agents should reply; in a large fleet, only a random sample does.
    All,
}

/// How far an agent participates in the store, from non-member to serving replica.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stage {
    #[default]
    Outside,
    /// The agent is a member of the store's consensus group, but has no contact with a leader.
    Paused,
    /// The agent's store replica is in contact with a leader.
    Live,
    /// The agent's store replica is in contact with a leader, and serves client requests.
    Serving,
}

/// The properties of an agent that decide whether it should be a voting replica (keeper) of the
/// store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Traits {
    pub(super) may_keep: bool,
    pub(super) is_durable: bool,
    /// Whether the replica cannot acknowledge new writes, because it is catching up, has no leader,
    /// or has a failing disk. Also set if it cannot reach another voter, and so would stall if the
    /// leader failed.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_stalled: bool,
    /// The id of the agent's failure domain: agents with the same id may fail together.
    #[serde(rename = "place")]
    pub(super) failure_domain: u32,
    /// The id of the agent's machine, equal for all agents on it; 0 if unknown.
    pub(super) machine: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_server: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_client: bool,
    /// Whether the node is a program that embeds the library and has no persistent state.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_transient: bool,
}

impl Traits {
    /// Returns the agent's priority class for becoming a voter: 0 for servers and 1 for others,
    /// plus 2 for embedding programs without persistent state. Only the lowest class in the fleet
    /// votes.
    pub(super) fn class(&self) -> u8 {
        2 * u8::from(self.is_transient) + u8::from(!self.is_server)
    }

    /// Whether this agent counts toward the number of agents (`--store-expect`) that `founder`
    /// needs to create a store.
    pub(super) const fn counts_for(&self, founder: &Self) -> bool {
        !self.is_client && (!self.is_transient || founder.is_transient)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Beacon {
    /// The agent's name, for messages at agents whose table lacks its row.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) name: String,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) query: Query,
    /// The id of the key-value store that the announcing agent knows of, if any.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) store: Option<StoreId>,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) stage: Stage,
    pub(super) traits: Traits,
    /// Whether the agent is campaigning to create a new store.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_candidate: bool,
    /// Whether the agent needs a store but may not create one itself.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) needs_founder: bool,
    /// The agent's addresses, by which others recognise their seed, until the store has opened.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) addresses: BTreeSet<SocketAddr>,
    /// The seeds whose votes for a new store the agent lacks. They answer its polls in any fleet.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) missing_seeds: Vec<String>,
    /// Whether the agent founds no store because it, or one of its seeds, misses seeds.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) awaits_seeds: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_leaving: bool,
    /// Whether the agent is stopping only to restart, and is expected to return with its replica's
    /// log.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) is_restarting: bool,
    /// An id that changes each time the agent's replica starts. Clients include it in their
    /// requests, so that a restart is detected.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) run: u64,
    /// Whether the replica takes writes with an [expiry](super::write_expiry), as since version
    /// 0.2.
    #[serde(rename = "expires", skip_serializing_if = "is_default")]
    pub(super) expires_writes: bool,
    /// The store revision of the agent's replica, or of the copy of the state that the agent saved.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) revision: u64,
    /// The store's number of recoveries, from an agent that has no replica to show it.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) recoveries: u16,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) absorbed: Vec<Absorbed>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) leader: Option<Leader>,
}

/// The part of a store status announcement (beacon) that only the leader sends.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Leader {
    pub(super) members: usize,
    pub(super) keepers: usize,
    pub(super) durable_keepers: usize,
    /// The keepers' ids and names, for the status at agents without a replica.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) roster: Vec<(u128, String)>,
    /// The sequence number of the store's current membership configuration (view).
    pub(super) view: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) silent_keepers: usize,
    /// The ids of the voting replicas (keepers) that are stalled, were not seen in the current view
    /// lately, or do not confirm writes.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) failing_keepers: Vec<u128>,
    /// The number of machines that host voting replicas. `tolerated_failures` says how many may
    /// fail.
    pub(super) machines: usize,
    pub(super) tolerated_failures: usize,
    /// The priority [class](Traits::class) from which voting replicas are chosen.
    pub(super) voting_class: Option<u8>,
    /// The ids of the machines that have a working voting replica (keeper), if each machine is
    /// limited to one vote.
    pub(super) voting_machines: Vec<u64>,
    /// The ids of the voting replicas (keepers) that have been silent for so long that no agent
    /// should count on them.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) lost_keepers: Vec<u128>,
    /// Whether the leader would invite any eligible agent to become a voting replica.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) has_vacancy: bool,
    /// The ids of the agents that the leader invites to join the store's consensus group.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) invited: Vec<u128>,
    /// The rank that decides which store survives a merge; frozen while separate stores are in
    /// contact.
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

    /// Whether the store's current voters have a higher voting priority than an agent with these
    /// properties.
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

/// The latest store status announcement (beacon) from each agent, with its arrival time.
#[derive(Debug, Default)]
pub(super) struct Peers(BTreeMap<MemberId, (Instant, Beacon)>);

impl Peers {
    pub(super) fn note(&mut self, from: MemberId, beacon: Beacon, now: Instant) {
        self.0.insert(from, (now, beacon));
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

    /// Returns the agents' store status announcements (beacons) received within the last `age`.
    pub(super) fn within(
        &self,
        now: Instant,
        age: Duration,
    ) -> impl Iterator<Item = (MemberId, &Beacon)> {
        let young = self.0.iter().filter(move |(_, (at, _))| now.since(*at) < age);
        young.map(|(id, (_, beacon))| (*id, beacon))
    }

    /// Returns the latest status announcement (beacon) from the given store's leader, with its
    /// arrival time.
    pub(super) fn leader(&self, store: StoreId) -> Option<(Instant, &Leader)> {
        let of_store = self.0.values().filter(|(_, beacon)| beacon.store == Some(store));
        let leaders = of_store.filter_map(|(at, beacon)| Some((*at, beacon.leader.as_ref()?)));
        leaders.max_by_key(|(at, _)| *at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ordered::WANTED;
    use spinglass_node::delivery::topics::id_of;

    #[test]
    fn a_serialized_store_announcement_omits_unset_fields() {
        let beacon = Beacon { leader: Some(Leader::default()), ..Beacon::default() };
        let json = codec::json(&beacon);
        assert!(json.len() < 300, "{} bytes", json.len());
        assert_eq!(serde_json::from_slice::<Beacon>(&json).unwrap(), beacon);
    }

    #[test]
    fn the_store_announcement_topic_has_the_same_id_prefix_as_the_events_topic() {
        assert_eq!(id_of(WANTED).0[..4], id_of("&events").0[..4]);
    }
}
