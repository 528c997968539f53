//! The fleet as ordered groups and the store see it from one node.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use spinglass_core::{Incarnation, MemberId, Node as CoreNode, internal};

use crate::net::seed::HostPort;
use crate::node::Shared;
use crate::pubsub::topics::id_of;
use crate::store::WANTED;

/// A node's view of its fleet at one moment.
#[derive(Debug, Clone, Default)]
pub(crate) struct Fleet {
    pub(crate) incarnation: Incarnation,
    pub(crate) region: String,
    /// Members in all regions, this one included. A node that is cut off still counts the others.
    pub(crate) size: usize,
    /// Whether the node knows other members, but has received nothing from them for some seconds.
    pub(crate) is_cut_off: bool,
    /// Whether the others accept another host with this member's identity, and refuse this one.
    pub(crate) is_displaced: bool,
    /// Whether all members accept that an idle fleet is quiet, which those of 0.1.3 do not.
    pub(crate) may_be_quiet: bool,
    /// The other members of the region that run the store.
    pub(crate) near_stores: Vec<MemberId>,
    /// The remaining members of the region.
    pub(crate) near_others: BTreeSet<MemberId>,
    /// The number of members in the other zones in which some member runs the store.
    pub(crate) far_stores: usize,
    /// The longest round-trip time measured to any other member.
    pub(crate) round_trip: Duration,
}

impl Fleet {
    /// The number of members in other regions.
    pub(crate) fn far(&self) -> usize {
        self.size.saturating_sub(1 + self.near_stores.len() + self.near_others.len())
    }

    /// A hash of the region's name, used as a failure domain: members with the same value may fail
    /// together.
    pub(crate) fn failure_domain(&self) -> u32 {
        self.region.bytes().fold(0, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into()))
    }
}

impl Shared {
    /// The present view of the fleet. `None` if the node is gone.
    pub(crate) async fn fleet(&self) -> Option<Fleet> {
        #[cfg(test)]
        if crate::env::simulated::is_active() {
            return crate::env::simulated::fleet();
        }
        self.inspect(|node: &CoreNode| {
            let (near_stores, far_stores) = internal::subscribers(node, id_of(WANTED));
            let mut near_others: BTreeSet<_> = node.members().skip(1).map(|it| it.id).collect();
            for id in &near_stores {
                near_others.remove(id);
            }
            Fleet {
                incarnation: node.incarnation(),
                region: node.table().region().to_string(),
                size: node.member_count(),
                is_cut_off: node.is_isolated(),
                may_be_quiet: node.all_read_histories(),
                is_displaced: node.duplicate_incarnation().is_some(),
                near_stores,
                near_others,
                far_stores,
                round_trip: node.longest_rtt(),
            }
        })
        .await
    }
}

/// Tracks whether a node has seeds other than itself.
#[derive(Debug, Default)]
pub(crate) struct Seeds {
    /// The node's advertised and bound addresses.
    own: Vec<SocketAddr>,
    has_any: bool,
    has_other_address: AtomicBool,
    /// The seed host names that are unresolved, or that resolve to some address other than this
    /// node's.
    names: Mutex<Vec<HostPort>>,
    /// Peer addresses from the state file at which no new program is expected to start. Most belong
    /// to programs that have exited.
    incidental: Vec<SocketAddr>,
}

impl Seeds {
    pub(crate) fn new(own: [SocketAddr; 2], addresses: &[SocketAddr], names: &[HostPort]) -> Self {
        let has_any = !addresses.is_empty() || !names.is_empty();
        let seeds = Self {
            own: own.into(),
            has_any,
            has_other_address: AtomicBool::new(false),
            names: names.to_vec().into(),
            incidental: Vec::new(),
        };
        let has_other_address = addresses.iter().any(|seed| !seeds.is_own(*seed)).into();
        Self { has_other_address, ..seeds }
    }

    /// Marks the `remembered` peer addresses as transient, unless they are among the `given` seeds
    /// or use the default or this node's port.
    pub(crate) fn remembering(self, remembered: &[SocketAddr], given: &[SocketAddr]) -> Self {
        let is_usual = |port| port == crate::PORT || self.own.iter().any(|own| own.port() == port);
        let others = remembered.iter().filter(|it| !given.contains(it) && !is_usual(it.port()));
        Self { incidental: others.copied().collect(), ..self }
    }

    /// The number of remembered addresses that belonged to programs, and not to agents.
    pub(crate) const fn incidental_count(&self) -> usize {
        self.incidental.len()
    }

    /// Whether this seed address is worth probing for newly started programs, as opposed to a
    /// former peer's transient address.
    pub(crate) fn is_meeting_point(&self, seed: SocketAddr) -> bool {
        !self.incidental.contains(&seed)
    }

    /// Records that this node has given up its seed address to another member, which now counts as
    /// its seed.
    pub(crate) fn lose_own(&self) {
        self.has_other_address.store(true, Ordering::Relaxed);
    }

    fn is_own(&self, seed: SocketAddr) -> bool {
        let is_wildcard_for = |own: &SocketAddr| {
            own.ip().is_unspecified() && own.port() == seed.port() && seed.ip().is_loopback()
        };
        self.own.iter().any(|own| *own == seed || is_wildcard_for(own))
    }

    /// Records the resolved addresses of a seed's host name, to track whether it refers to any
    /// member but this node.
    pub(crate) fn resolved(&self, name: &HostPort, addresses: &[SocketAddr]) {
        let mut names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        names.retain(|other| other != name);
        if !addresses.iter().all(|address| self.is_own(*address)) {
            names.push(name.clone());
        }
    }

    /// Whether any seed is configured, even this node's own address: other members then probably
    /// use that seed too.
    pub(crate) const fn has_any(&self) -> bool {
        self.has_any
    }

    pub(crate) fn has_others(&self) -> bool {
        self.has_other_address.load(Ordering::Relaxed)
            || !self.names.lock().unwrap_or_else(PoisonError::into_inner).is_empty()
    }
}
