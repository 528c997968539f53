//! The store's condition as one agent sees it.

use std::fmt;
use std::path::PathBuf;

use spinglass_core::MemberId;

use super::identity::StoreId;
use crate::ordered::Position;

/// Whether the store serves this agent's calls, and if not, why.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Availability {
    /// The store serves this agent's calls.
    Available,
    /// This agent knows of no store. The first request creates one.
    #[default]
    Unused,
    /// The store is being created, or this agent is catching up.
    Starting,
    /// This agent reaches too few peers to rule out an existing store, so it does not create one.
    NoPeers,
    /// The store will not be created until the expected number of agents is up.
    TooFewAgents {
        /// The number of agents that this agent currently sees, including itself.
        seen: usize,
        /// The number of agents [required](crate::store::StoreOptions::expect) to create the store.
        expected: usize,
    },
    /// This agent has a replica, but can't reach a majority of the voting replicas.
    NoQuorum,
    /// This agent knows of a store, and reaches no member of it.
    Unreachable,
    /// This agent is shutting down, and has left the store.
    Stopped,
    /// The fleet's rules give this agent no access to the store.
    Denied,
    /// There is no store, this agent may not create one, and no agent that may has answered.
    NoServer,
    /// This program's agent has a store, and does not answer. So the program creates no other.
    AgentAway,
}

impl Availability {
    /// Returns the name of the store's availability state in snake case, such as `no_quorum`.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Available => "available",
            Self::Unused => "unused",
            Self::Starting => "starting",
            Self::NoPeers => "no_peers",
            Self::TooFewAgents { .. } => "too_few_agents",
            Self::NoQuorum => "no_quorum",
            Self::Unreachable => "unreachable",
            Self::Stopped => "stopped",
            Self::Denied => "denied",
            Self::NoServer => "no_server",
            Self::AgentAway => "agent_away",
        }
    }
}

impl fmt::Display for Availability {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Available => "the store is available",
            Self::Unused => "the store is not in use: the first call creates it",
            Self::Starting => "the store is starting, or this agent is catching up: try again soon",
            Self::NoPeers => {
                "this agent does not reach most of its fleet, which may have a store, so it \
                 creates none: check its seeds and the network, or start it with `--store-expect \
                 1` if it is meant to be alone"
            }
            Self::TooFewAgents { seen, expected } => {
                return write!(
                    formatter,
                    "the store is created once {expected} agents are up (--store-expect), and this \
                     one sees {seen}: start the others"
                );
            }
            Self::NoQuorum => {
                "the store has no quorum: most of its keepers are down or unreachable from here. \
                 Start them or fix the network; if they are permanently lost, see `spinglass kv \
                 recover`"
            }
            Self::Unreachable => {
                "the store has no quorum that this agent can reach: start its keepers or fix the \
                 network; if they are permanently lost, see `spinglass kv recover`"
            }
            Self::Stopped => "this agent is stopping, and has left the store",
            Self::Denied => "the fleet's rules give this agent no access to the store",
            Self::NoServer => {
                "there is no store yet, and this agent may not create one: start an agent with \
                 `--store-role server`, or fix the network to it"
            }
            Self::AgentAway => {
                "this machine's agent has the store, and does not answer: start it. To do without \
                 that agent and its store, set SPINGLASS_SOCKET to an unused path"
            }
        })
    }
}

/// How an agent currently participates in the store: as a voter, a non-voting replica, a client, or
/// not at all.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum StoreRole {
    /// The agent has a replica, and counts toward the quorum.
    Keeper,
    /// The agent has a replica, and does not vote.
    Replica,
    /// The agent sends its calls to an agent with a replica.
    Client,
    /// The agent has no role in the store at present.
    #[default]
    None,
}

/// The store's availability, replication and fault tolerance, as of the last membership view that
/// this agent knows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoreReport {
    /// The store's id; `None` if there is no store, or it still uses the legacy format, which has
    /// no id.
    pub id: Option<StoreId>,
    /// Whether the store serves this agent's calls.
    pub availability: Availability,
    /// The seeds for which this agent waits before a store is created.
    pub missing_seeds: Vec<String>,
    /// Whether this agent is a voter, a non-voting replica or a client of the store.
    pub role: StoreRole,
    /// The file for this agent's replica; `None` if it would be in memory only.
    pub file: Option<PathBuf>,
    /// The number of agents that have a replica, voting or not.
    pub members: usize,
    /// The number of voting replicas.
    pub keepers: usize,
    /// The number of voting replicas (keepers) with a disk. Those not yet seen are assumed to
    /// have one if this agent does.
    pub durable_keepers: usize,
    /// The number of distinct machines that host voting replicas.
    pub machines: usize,
    /// The voting replicas (keepers) that do not count toward fault tolerance now: they are silent,
    /// or do not confirm writes.
    pub failing_keepers: Vec<MemberId>,
    /// The number of additional simultaneous machine failures that the store tolerates in the worst
    /// case.
    pub tolerated_failures: usize,
    /// Whether the store has left the legacy format: all replicas support lock leases, and
    /// resolving conflicts between rival stores.
    pub is_upgraded: bool,
    /// The store revision of this agent's replica, or of the copy that it saved when it left the
    /// consensus group; otherwise 0.
    pub revision: Position,
}

impl StoreReport {
    /// Says whether the store serves this agent's calls, and if not, why and what to do.
    #[must_use]
    pub fn reason(&self) -> String {
        if self.missing_seeds.is_empty() {
            return self.availability.to_string();
        }
        format!(
            "this agent does not reach most of its fleet, which may have a store, so it creates \
             none: it waits for the seeds at {}. Start them or fix the network. If they are gone \
             for good, restart one agent that is not a client with `--store-expect 1`",
            self.missing_seeds.join(", ")
        )
    }
}
