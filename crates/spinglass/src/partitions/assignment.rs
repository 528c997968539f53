//! The assignment of a service: which server has which role for each partition.
//!
//! ```text
//!  Copying ──copy──▶ Copy ──▶ Taking ──own──▶ Owner ──▶ Releasing ──release──▶ Copy
//!                     └─────▶ Dropping ──drop──▶ gone
//! ```
//!
//! The planner takes the plain arrows. A server takes the others, once that hook has succeeded.
//!
//! Invariant: for each partition at most one server is `Taking`, `Owner` or `Releasing`.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

use super::PartitionError;

const FORMAT: u32 = 1;
const PARTITIONS_MAX: u16 = 4096;
const COPIES_MAX: u8 = 5;
/// Maximum number of servers of one service. Further ones get no partition.
pub(super) const SERVERS_MAX: usize = 1024;

/// How a service is partitioned. All its instances must declare the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout {
    /// The number of partitions, from 1 to 4,096. It never changes.
    pub partitions: u16,
    /// Servers that hold each partition, its owner included: 1 to 5.
    pub copies: u8,
    /// Whether a partition's copies are in different regions, as far as there are enough.
    pub spreads: bool,
    /// Whether partitions hold data. Then only a server that has copied one may own it.
    pub has_data: bool,
}

impl Layout {
    /// Checks the numbers.
    ///
    /// # Errors
    /// One is out of range.
    pub fn check(&self) -> Result<(), PartitionError> {
        let fits = (1..=PARTITIONS_MAX).contains(&self.partitions);
        if fits && (1..=COPIES_MAX).contains(&self.copies) {
            Ok(())
        } else {
            Err(PartitionError::Layout)
        }
    }
}

/// A server's role for a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// The server fetches the data.
    Copying,
    /// The server has the data.
    Copy,
    /// The server is about to serve the partition.
    Taking,
    /// The server serves the partition.
    Owner,
    /// The server is about to stop serving.
    Releasing,
    /// The server is about to delete the data.
    Dropping,
}

impl Role {
    /// The role's name, such as `owner`.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Copying => "copying",
            Self::Copy => "copy",
            Self::Taking => "taking",
            Self::Owner => "owner",
            Self::Releasing => "releasing",
            Self::Dropping => "dropping",
        }
    }

    /// Whether the server may be serving the partition.
    #[must_use]
    pub const fn may_serve(self) -> bool {
        matches!(self, Self::Taking | Self::Owner | Self::Releasing)
    }

    pub(super) const fn is_to_serve(self) -> bool {
        matches!(self, Self::Taking | Self::Owner)
    }

    pub(super) const fn has_data(self) -> bool {
        !matches!(self, Self::Copying | Self::Dropping)
    }
}

/// An instance that holds partitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Server {
    /// The instance's [name](crate::Instance::name).
    pub name: String,
    /// Where clients reach the server.
    pub address: SocketAddr,
}

/// The servers of a partition, by their indices in the list of all. The latest owner comes first.
pub(super) type Parts = Vec<(usize, Role)>;

/// The servers of all partitions of a service, as the fleet's store holds them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    format: u32,
    #[serde(skip)]
    pub(super) number: u64,
    pub(super) layout: Layout,
    pub(super) servers: Vec<Server>,
    pub(super) partitions: Vec<Parts>,
}

/// The servers for a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    /// The key's partition.
    pub partition: u16,
    /// The number of the assignment that this route comes from.
    pub number: u64,
    /// The server that serves it; none while it changes hands.
    pub owner: Option<Server>,
    /// The other servers that have the partition's data.
    pub copies: Vec<Server>,
}

impl Assignment {
    pub(super) fn new(layout: Layout) -> Self {
        let partitions = vec![Parts::new(); layout.partitions.into()];
        Self { format: FORMAT, number: 0, layout, servers: Vec::new(), partitions }
    }

    /// Reads a value of the store with its revision. `None` if it is malformed, or of a later
    /// format.
    #[must_use]
    pub fn parse(bytes: &[u8], number: u64) -> Option<Self> {
        let read: Self = serde_json::from_slice(bytes).ok()?;
        let is_sound = |parts: &Parts| {
            let mut seen = BTreeSet::new();
            parts.iter().all(|(server, _)| *server < read.servers.len() && seen.insert(server))
                && parts.iter().filter(|(_, role)| role.may_serve()).count() <= 1
        };
        let is_sound = read.format == FORMAT
            && read.layout.check().is_ok()
            && read.servers.len() <= SERVERS_MAX
            && read.partitions.len() == usize::from(read.layout.partitions)
            && read.partitions.iter().all(is_sound);
        is_sound.then_some(Self { number, ..read })
    }

    /// The value for the store.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// The assignment's number, which rises with each change.
    #[must_use]
    pub const fn number(&self) -> u64 {
        self.number
    }

    /// How the service is partitioned.
    #[must_use]
    pub const fn layout(&self) -> Layout {
        self.layout
    }

    /// The servers of a partition, with their roles.
    pub fn roles(&self, partition: u16) -> impl Iterator<Item = (&Server, Role)> {
        let parts = self.partitions.get(usize::from(partition)).into_iter().flatten();
        parts.filter_map(|(server, role)| Some((self.servers.get(*server)?, *role)))
    }

    /// The server that serves a partition.
    #[must_use]
    pub fn owner(&self, partition: u16) -> Option<&Server> {
        self.roles(partition).find(|(_, role)| *role == Role::Owner).map(|(server, _)| server)
    }

    /// The servers for a key. Its partition is its CRC-32, as zlib computes it, modulo the number
    /// of partitions.
    #[must_use]
    pub fn route(&self, key: &[u8]) -> Route {
        let partition = (crc32fast::hash(key) % u32::from(self.layout.partitions.max(1))) as u16;
        let copies = self.roles(partition).filter(|(_, it)| it.has_data() && *it != Role::Owner);
        let copies = copies.map(|(server, _)| server.clone()).collect();
        Route { partition, number: self.number, owner: self.owner(partition).cloned(), copies }
    }

    /// This assignment, for a store that has lost it. It keeps the locations of the data, but may
    /// be out of date, so every owner has to release its partitions first.
    pub(super) fn restored(&self) -> Self {
        let mut restored = Self { number: 0, ..self.clone() };
        let serving = restored.partitions.iter_mut().flatten().filter(|part| part.1.may_serve());
        serving.for_each(|part| part.1 = Role::Releasing);
        restored
    }

    pub(super) fn slot_of(&self, name: &str) -> Option<usize> {
        self.servers.iter().position(|server| server.name == name)
    }

    /// Removes a server with all its roles.
    pub(super) fn forget(&mut self, slot: usize) {
        self.servers.remove(slot);
        for parts in &mut self.partitions {
            parts.retain(|(server, _)| *server != slot);
            parts.iter_mut().filter(|part| part.0 > slot).for_each(|part| part.0 -= 1);
        }
    }
}
