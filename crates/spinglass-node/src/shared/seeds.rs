//! A node's seeds, and which of them are the node itself.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::net::interfaces;
use crate::net::seed::{HostPort, Seed};

/// The maximum number of its machine's addresses that a node with a wildcard address counts as its
/// own.
const LOCAL_ADDRESSES_MAX: usize = 16;

/// An entry of a node's list of seeds.
#[derive(Debug, Clone)]
pub struct ConfiguredSeed {
    /// The address or name that was given.
    pub name: String,
    /// The addresses that it stands for, sorted. A name that does not resolve has none.
    pub addresses: Vec<SocketAddr>,
}

/// A node's seeds, and which of them are the node itself.
#[derive(Debug, Default)]
pub struct Seeds {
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
    /// All addresses by which others may name this node as their seed.
    pub fn own_addresses(&self) -> BTreeSet<SocketAddr> {
        lock(&self.local).clone()
    }

    pub fn new(own: [SocketAddr; 2], addresses: &[SocketAddr], names: &[HostPort]) -> Self {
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
        let is_usual =
            |port| port == crate::defaults::PORT || self.own.iter().any(|own| own.port() == port);
        let others = remembered.iter().filter(|it| !given.contains(it) && !is_usual(it.port()));
        let incidental = others.copied().collect();
        Self { incidental, given: given.iter().copied().collect(), ..self }
    }

    /// The number of remembered addresses that belonged to programs, and not to agents.
    pub const fn incidental_count(&self) -> usize {
        self.incidental.len()
    }

    /// Whether this seed address is worth probing for newly started programs, as opposed to a
    /// former peer's transient address.
    pub fn is_meeting_point(&self, seed: SocketAddr) -> bool {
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

    pub fn configured(&self) -> Vec<ConfiguredSeed> {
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
    pub const fn has_any(&self) -> bool {
        self.has_any
    }

    /// Whether a seed stands only for this node.
    pub(crate) fn is_itself(&self, seed: &Seed) -> bool {
        let addresses = match seed {
            Seed::Address(address) => vec![*address],
            Seed::Name(name) => lock(&self.names).get(name).cloned().unwrap_or_default(),
        };
        let local = lock(&self.local);
        !addresses.is_empty() && addresses.iter().all(|address| local.contains(address))
    }

    /// Whether any seed is, or may resolve to, another member than this node.
    pub fn has_others(&self) -> bool {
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
