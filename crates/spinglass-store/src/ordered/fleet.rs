//! The fleet as ordered groups and the store see it from one node.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::{Incarnation, MemberId, Node as CoreNode, internal};

use super::WANTED;
use spinglass_node::delivery::topics::id_of;
use spinglass_node::shared::Shared;
use spinglass_node::shared::seeds::ConfiguredSeed;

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
    /// The other members of the region that run the store.
    pub(crate) near_stores: Vec<MemberId>,
    /// The remaining members of the region.
    pub(crate) near_others: BTreeSet<MemberId>,
    /// The number of members in the other zones in which some member runs the store.
    pub(crate) far_stores: usize,
    /// The longest round-trip time measured to any other member.
    pub(crate) round_trip: Duration,
    /// The configured seeds, in an order that is the same at all nodes that have them.
    pub(crate) seeds: Vec<ConfiguredSeed>,
    /// The members of the region, this one included, that advertise the address of a seed.
    pub(crate) near_seeds: BTreeMap<SocketAddr, MemberId>,
    /// The addresses at which this node receives.
    pub(crate) own_addresses: BTreeSet<SocketAddr>,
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

    /// The present view of the fleet. `None` if the node is gone.
    pub(crate) async fn of(shared: &Shared) -> Option<Self> {
        #[cfg(test)]
        if spinglass_node::env::simulated::is_active() {
            return model::current();
        }
        let seeds = shared.seeds.configured();
        let mut own_addresses = shared.seeds.own_addresses();
        shared
            .inspect(move |node: &CoreNode| {
                let is_seed = |address| seeds.iter().any(|seed| seed.addresses.contains(&address));
                let near_seeds = node.members().filter(|it| is_seed(it.address));
                let near_seeds = near_seeds.map(|it| (it.address, it.id)).collect();
                own_addresses.insert(node.address());
                let (near_stores, far_stores) = internal::subscribers(node, id_of(WANTED));
                let mut near_others: BTreeSet<_> = node.members().skip(1).map(|it| it.id).collect();
                for id in &near_stores {
                    near_others.remove(id);
                }
                Self {
                    incarnation: node.incarnation(),
                    region: node.table().region().to_string(),
                    size: node.member_count(),
                    is_cut_off: node.is_isolated(),
                    is_displaced: node.duplicate_incarnation().is_some(),
                    near_stores,
                    near_others,
                    far_stores,
                    round_trip: node.longest_rtt(),
                    seeds,
                    near_seeds,
                    own_addresses,
                }
            })
            .await
    }
}

/// The store's simulation has a model in place of the core, which supplies each process's fleet.
#[cfg(test)]
pub(crate) mod model {
    use std::cell::RefCell;

    use super::{BTreeMap, Fleet};
    use spinglass_node::env::simulated::Process;

    thread_local! {
        static FLEETS: RefCell<BTreeMap<Process, Fleet>> = const { RefCell::new(BTreeMap::new()) };
    }

    pub(crate) fn set(process: Process, fleet: Fleet) {
        FLEETS.with_borrow_mut(|fleets| fleets.insert(process, fleet));
    }

    pub(super) fn current() -> Option<Fleet> {
        FLEETS.with_borrow(|fleets| fleets.get(&Process::current()?).cloned())
    }
}
