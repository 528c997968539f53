//! The fleet as ordered groups and the store see it from one node.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass_core::{Incarnation, MemberId, Node as CoreNode, internal};

use crate::delivery::topics::id_of;
use crate::net::interfaces;
use crate::net::seed::HostPort;
use crate::node::Shared;
use crate::store::WANTED;

/// The maximum number of its machine's addresses that a node with a wildcard address counts as its
/// own.
const LOCAL_ADDRESSES_MAX: usize = 16;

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

/// An entry of a node's list of seeds.
#[derive(Debug, Clone)]
pub(crate) struct ConfiguredSeed {
    /// The address or name that was given.
    pub(crate) name: String,
    /// The addresses that it stands for, sorted. A name that does not resolve has none.
    pub(crate) addresses: Vec<SocketAddr>,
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
        let seeds = self.seeds.configured();
        let mut own_addresses = lock(&self.seeds.local).clone();
        self.inspect(move |node: &CoreNode| {
            let is_seed = |address| seeds.iter().any(|seed| seed.addresses.contains(&address));
            let near_seeds = node.members().filter(|it| is_seed(it.address));
            let near_seeds = near_seeds.map(|it| (it.address, it.id)).collect();
            own_addresses.insert(node.address());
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

/// A node's seeds, and which of them are the node itself.
#[derive(Debug, Default)]
pub(crate) struct Seeds {
    /// The node's advertised and bound addresses.
    own: Vec<SocketAddr>,
    /// All addresses by which others may name this node as their seed.
    local: Mutex<BTreeSet<SocketAddr>>,
    /// The seeds that were given as addresses.
    given: BTreeSet<SocketAddr>,
    has_any: bool,
    has_other_address: AtomicBool,
    /// The seeds that were given as host names, with their latest addresses.
    names: Mutex<BTreeMap<HostPort, Vec<SocketAddr>>>,
    /// Peer addresses from the state file at which no new program is expected to start. Most belong
    /// to programs that have exited.
    incidental: Vec<SocketAddr>,
}

impl Seeds {
    pub(crate) fn new(own: [SocketAddr; 2], addresses: &[SocketAddr], names: &[HostPort]) -> Self {
        let has_any = !addresses.is_empty() || !names.is_empty();
        let seeds = Self {
            own: own.into(),
            local: Mutex::new(own.into_iter().flat_map(local_addresses).collect()),
            given: BTreeSet::new(),
            has_any,
            has_other_address: AtomicBool::new(false),
            names: Mutex::new(names.iter().map(|name| (name.clone(), Vec::new())).collect()),
            incidental: Vec::new(),
        };
        let has_other_address = addresses.iter().any(|seed| !seeds.is_own(*seed)).into();
        Self { has_other_address, ..seeds }
    }

    /// Records the `given` seeds. Marks the `remembered` peer addresses as transient, unless they
    /// are among those or use the default or this node's port.
    pub(crate) fn remembering(self, remembered: &[SocketAddr], given: &[SocketAddr]) -> Self {
        let is_usual = |port| port == crate::PORT || self.own.iter().any(|own| own.port() == port);
        let others = remembered.iter().filter(|it| !given.contains(it) && !is_usual(it.port()));
        let incidental = others.copied().collect();
        Self { incidental, given: given.iter().copied().collect(), ..self }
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
        lock(&self.local).clear();
    }

    fn is_own(&self, seed: SocketAddr) -> bool {
        let is_wildcard_for = |own: &SocketAddr| {
            own.ip().is_unspecified() && own.port() == seed.port() && seed.ip().is_loopback()
        };
        self.own.iter().any(|own| *own == seed || is_wildcard_for(own))
    }

    /// Records the resolved addresses of a seed's host name.
    pub(crate) fn resolved(&self, name: &HostPort, addresses: &[SocketAddr]) {
        // Debian resolves a machine's own name to 127.0.1.1, while others get its real address.
        let advertised = self.own.first().filter(|own| interfaces::is_routable(own.ip()));
        let as_others_see = |address: &SocketAddr| match advertised {
            Some(own) if address.ip().is_loopback() && address.port() == own.port() => *own,
            _ => *address,
        };
        let addresses: BTreeSet<_> = addresses.iter().map(as_others_see).collect();
        lock(&self.names).insert(name.clone(), addresses.into_iter().collect());
    }

    fn configured(&self) -> Vec<ConfiguredSeed> {
        let mut seeds = Vec::new();
        for address in &self.given {
            seeds.push(ConfiguredSeed { name: address.to_string(), addresses: vec![*address] });
        }
        for (name, addresses) in lock(&self.names).iter() {
            seeds.push(ConfiguredSeed { name: name.to_string(), addresses: addresses.clone() });
        }
        seeds
    }

    /// Whether any seed is configured, even this node's own address: other members then probably
    /// use that seed too.
    pub(crate) const fn has_any(&self) -> bool {
        self.has_any
    }

    /// Whether any seed is, or may resolve to, another member than this node.
    pub(crate) fn has_others(&self) -> bool {
        let is_other = |addresses: &Vec<SocketAddr>| {
            addresses.is_empty() || !addresses.iter().all(|address| self.is_own(*address))
        };
        self.has_other_address.load(Ordering::Relaxed) || lock(&self.names).values().any(is_other)
    }
}

/// The addresses at which a socket receives that is bound to `bound`.
fn local_addresses(bound: SocketAddr) -> Vec<SocketAddr> {
    if !bound.ip().is_unspecified() {
        return vec![bound];
    }
    let mut ips = vec![bound.ip(), Ipv4Addr::LOCALHOST.into()];
    ips.extend(interface_ips().into_iter().filter(|ip| bound.is_ipv6() || ip.is_ipv4()));
    ips.into_iter().take(LOCAL_ADDRESSES_MAX).map(|ip| SocketAddr::new(ip, bound.port())).collect()
}

fn interface_ips() -> Vec<IpAddr> {
    crate::env::if_simulated!(vec![crate::env::simulated::net::local_ip()]);
    let ips = interfaces::addresses().unwrap_or_default().into_iter().map(|entry| entry.ip);
    ips.filter(|ip| ip.is_loopback() || interfaces::is_routable(*ip)).collect()
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
