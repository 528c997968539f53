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

/// The sharding configuration of a service, such as its partition count and replication factor. All
/// its instances must declare the same one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout {
    /// The number of partitions, from 1 to 4,096. It never changes.
    pub partitions: u16,
    /// The replication factor: how many servers hold each partition, including its owner. From 1
    /// to 5.
    pub copies: u8,
    /// Whether to place a partition's replicas in different regions, where enough regions exist.
    pub spreads: bool,
    /// Whether partitions are stateful, in which case a server must copy a partition's data before
    /// it may own the partition.
    pub has_data: bool,
}

impl Layout {
    /// Checks that there are 1 to 4,096 partitions, and 1 to 5 copies of each.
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
    /// The server is fetching the partition's data from its owner, to become a replica.
    Copying,
    /// The server holds a replica of the partition's data, but does not serve it.
    Copy,
    /// The server is about to serve the partition.
    Taking,
    /// The server is the partition's only owner, and serves its requests.
    Owner,
    /// The server must stop serving the partition, and has not yet confirmed that it has.
    Releasing,
    /// The server must delete its copy of the partition's data, and has not yet confirmed that it
    /// has.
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

/// The name and address of a service instance to which partitions (shards) can be assigned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Server {
    /// The [name](crate::Instance::name) of the service instance that hosts the partitions.
    pub name: String,
    /// Where clients reach the server.
    pub address: SocketAddr,
}

/// One partition's servers and their roles, as indices into the assignment's server list. The most
/// recent owner comes first.
pub(super) type Parts = Vec<(usize, Role)>;

/// The map from each partition (shard) of a service to its servers and their roles, as kept in the
/// fleet's consistent store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    format: u32,
    #[serde(skip)]
    pub(super) number: u64,
    pub(super) layout: Layout,
    pub(super) servers: Vec<Server>,
    pub(super) partitions: Vec<Parts>,
}

/// The result of routing a key: its partition, and that partition's owner and replicas.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    /// The index of the partition (shard) that the key hashes to.
    pub partition: u16,
    /// The version of the partition assignment from which this route was computed.
    pub number: u64,
    /// The server that owns the key's partition; `None` while ownership is being transferred.
    pub owner: Option<Server>,
    /// The other servers that have the partition's data.
    pub copies: Vec<Server>,
}

impl Assignment {
    pub(super) fn new(layout: Layout) -> Self {
        let partitions = vec![Parts::new(); layout.partitions.into()];
        Self { format: FORMAT, number: 0, layout, servers: Vec::new(), partitions }
    }

    /// Decodes an assignment from its JSON value in the store, whose revision is `number`. `None`
    /// if it is malformed or has a later format.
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

    /// Serializes the assignment as JSON for the key-value store.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// The assignment's version: its revision in the store, which rises with each change.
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

    /// Returns the partition, owner and replicas for `key`. The partition is the key's CRC-32, as
    /// zlib computes it, modulo the number of partitions.
    #[must_use]
    pub fn route(&self, key: &[u8]) -> Route {
        let partition = (crc32fast::hash(key) % u32::from(self.layout.partitions.max(1))) as u16;
        let copies = self.roles(partition).filter(|(_, it)| it.has_data() && *it != Role::Owner);
        let copies = copies.map(|(server, _)| server.clone()).collect();
        Route { partition, number: self.number, owner: self.owner(partition).cloned(), copies }
    }

    /// Returns a copy of this partition assignment to write back to a store that has lost it. Data
    /// locations are kept, but since the copy may be stale, every owner must first release its
    /// partitions.
    pub(super) fn restored(&self) -> Self {
        let mut restored = Self { number: 0, ..self.clone() };
        let serving = restored.partitions.iter_mut().flatten().filter(|part| part.1.may_serve());
        for part in serving {
            part.1 = Role::Releasing;
        }
        restored
    }

    pub(super) fn slot_of(&self, name: &str) -> Option<usize> {
        self.servers.iter().position(|server| server.name == name)
    }

    /// Removes a server and all its roles from the partition assignment.
    pub(super) fn forget(&mut self, slot: usize) {
        self.servers.remove(slot);
        for parts in &mut self.partitions {
            parts.retain(|(server, _)| *server != slot);
            for part in parts.iter_mut().filter(|part| part.0 > slot) {
                part.0 -= 1;
            }
        }
    }
}
