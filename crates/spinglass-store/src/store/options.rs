//! The options of a node's part in the store.

use std::fmt;
use std::str::FromStr;

use spinglass_core::crypto::Domain;

/// The default fleet size up to which every agent that uses the store holds a replica.
/// `REPLICAS_LIMIT` caps the setting, so that the consensus group has room for further members.
pub(super) const REPLICAS_MAX: usize = 64;
const REPLICAS_LIMIT: usize = 200;

/// Whether a node votes in the store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum VotingRole {
    /// The node may become a voting replica, unless the fleet has nodes with the `Server` role.
    #[default]
    Auto,
    /// The node is a designated voter: if the fleet has servers, only they vote. A server with a
    /// disk keeps its vote while it restarts.
    Server,
    /// The node has no replica, never votes and never creates a store. Other nodes serve its
    /// requests.
    Client,
}

impl VotingRole {
    const ALL: [Self; 3] = [Self::Server, Self::Client, Self::Auto];

    /// The role's name in settings, such as `server`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Server => "server",
            Self::Client => "client",
        }
    }
}

impl fmt::Display for VotingRole {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// The error from parsing a string that is not the name of a [`VotingRole`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid store role {0:?}: use server, client or auto")]
pub struct InvalidRole(String);

impl FromStr for VotingRole {
    type Err = InvalidRole;

    fn from_str(text: &str) -> Result<Self, InvalidRole> {
        let role = Self::ALL.into_iter().find(|role| role.name() == text);
        role.ok_or_else(|| InvalidRole(text.into()))
    }
}

/// The options of an agent's [`Store`](super::Store).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoreOptions {
    pub(super) expect: usize,
    pub(super) replicas_max: usize,
    pub(super) role: VotingRole,
    pub(super) is_agent: bool,
    machine: Option<u64>,
}

impl Default for StoreOptions {
    fn default() -> Self {
        let role = VotingRole::Auto;
        Self { expect: 0, replicas_max: REPLICAS_MAX, role, is_agent: false, machine: None }
    }
}

impl StoreOptions {
    /// Sets how many agents, this one included, are needed to create a store. With more than half
    /// of the fleet, two network partitions can't both create one. 0, the default, leaves the
    /// decision to the agent; 1 lets it create a store even if no seed answers.
    ///
    /// Clients do not count. Programs without state count only for each other.
    #[must_use]
    pub const fn expect(self, agents: usize) -> Self {
        Self { expect: agents, ..self }
    }

    /// Sets the largest fleet in which every agent that uses the store has a replica. In a larger
    /// fleet five do, and serve the others' requests. Default: 64; at most 200.
    #[must_use]
    pub fn replicas_max(self, agents: usize) -> Self {
        Self { replicas_max: agents.min(REPLICAS_LIMIT), ..self }
    }

    /// Sets whether this node votes in the store. Default: [`VotingRole::Auto`].
    #[must_use]
    pub const fn role(self, role: VotingRole) -> Self {
        Self { role, ..self }
    }

    /// Marks this node as a long-running agent, which gives it priority as a store voter. A node
    /// that is neither an agent nor has a state file votes only while
    /// no such node can.
    #[must_use]
    pub const fn agent(self) -> Self {
        Self { is_agent: true, ..self }
    }

    /// Names this node's machine. Nodes of one machine fail together, so they share one vote, and
    /// count as one failure. Default: `$SPINGLASS_MACHINE`, or else one machine for each boot and
    /// network namespace. Set it in containers that have a network of their own.
    #[must_use]
    pub fn machine(self, name: &str) -> Self {
        Self { machine: Some(machine_number(name.as_bytes())), ..self }
    }

    /// Returns the machine's id: a hash of its configured name, or else of the kernel's boot id and
    /// network namespace. `None` if neither is available.
    pub(super) fn machine_number(&self) -> Option<u64> {
        let by_variable = || std::env::var("SPINGLASS_MACHINE").ok().filter(|it| !it.is_empty());
        let by_kernel = || {
            let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
            let network = std::fs::read_link("/proc/thread-self/ns/net").ok()?;
            Some(format!("{boot}{}", network.display()))
        };
        let name = || by_variable().or_else(by_kernel);
        self.machine.or_else(|| name().map(|name| machine_number(name.as_bytes())))
    }
}

/// Hashes a machine's name to a non-zero id, so that the name itself is never sent over the
/// network.
pub(super) fn machine_number(name: &[u8]) -> u64 {
    let hash = spinglass_crypto::hash(Domain::Member, name).0;
    (u128::from_le_bytes(hash) as u64).max(1)
}
