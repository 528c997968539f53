//! Seeds on this machine, for a member with a key: its fleet may have other machines.
//!
//! A seed on loopback stands for whoever has its port on this machine. If that agent is on a
//! network, so must the member be, since others send to it directly. What is not known at the start
//! is left to the [`LoopbackMonitor`].

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use super::local::is_of_this_machine;
use super::{DATAGRAM_BYTES_PATH, Settings, agent};
use crate::monitors::address_monitor::external_addresses;
use crate::monitors::loopback::{Binding, LoopbackMonitor, wildcard_for};
use crate::net::interfaces::{self, is_local, is_routable};
use crate::net::listeners::{self, Listener};
use crate::net::seed::Seed;
use crate::net::socket::route_to;

impl Settings {
    /// Replaces seeds on loopback by the network addresses of their agents. A member that was given
    /// no address then binds as such an agent does.
    pub(super) async fn resolve_local_seeds(&mut self) -> LoopbackMonitor {
        let has_key = self.group_key.is_some() || self.credentials.is_certified();
        if !has_key || self.relay.is_some() || self.advertise.is_some() {
            return LoopbackMonitor::new(Binding::Final, Vec::new());
        }
        let is_on_loopback = self.bind.ip().is_loopback();
        let is_chosen = (self.is_bound && !self.is_borrowed) || self.multicast.is_some();
        if is_on_loopback && is_chosen {
            return LoopbackMonitor::new(Binding::LoopbackByChoice, Vec::new());
        }
        let mut absent_seeds = Vec::new();
        let mut has_agent_on_loopback = false;
        let mut network = None;
        for seed in self.loopback_seeds() {
            match listeners::find(seed) {
                Listener::Loopback => has_agent_on_loopback = true,
                Listener::Network(bound) => match self.join_at(seed, bound).await {
                    Some(ip) if bound.is_unspecified() => network = Some(wildcard_for(ip)),
                    Some(ip) => network = Some(ip),
                    None => absent_seeds.push(seed),
                },
                Listener::Absent => absent_seeds.push(seed),
            }
        }
        if !is_on_loopback {
            return LoopbackMonitor::new(Binding::Final, absent_seeds);
        }
        if let Some(ip) = network.or_else(|| self.network_of_seeds()) {
            self.bind = SocketAddr::new(ip, 0);
            (self.is_bound, self.is_borrowed) = (true, false);
            return LoopbackMonitor::new(Binding::Final, absent_seeds);
        }
        if !has_agent_on_loopback && (self.is_borrowed || !self.seeds.is_empty()) {
            // The size cannot change later, when the member may have to leave loopback.
            self.datagram_bytes.get_or_insert(DATAGRAM_BYTES_PATH);
        }
        LoopbackMonitor::new(Binding::LoopbackByDefault, absent_seeds)
    }

    /// The seeds on loopback, other than this member itself.
    pub(super) fn loopback_seeds(&self) -> Vec<SocketAddr> {
        let mut seeds: Vec<_> = self.seeds.iter().filter_map(loopback_address).collect();
        if !self.bind.ip().is_loopback() {
            seeds.retain(|seed| seed.port() != self.bind.port());
        } else if self.is_borrowed && self.seeds.is_empty() {
            // A borrower stands in for the agent of its address.
            seeds.push(self.bind);
        }
        seeds
    }

    /// Replaces `seed` by an address of the agent that is `bound` to its port, and takes that
    /// agent's region if none is set. Returns the new seed's IP address, unless this member can use
    /// none.
    async fn join_at(&mut self, seed: SocketAddr, bound: IpAddr) -> Option<IpAddr> {
        let mut advertised = None;
        if let Some(agent) = agent::find().await
            // A NAT changes the port.
            && (agent.address.port() == seed.port() || !is_local(agent.address.ip()))
        {
            advertised = Some(agent.address);
            if self.region.is_empty() && !self.credentials.is_certified() {
                self.region = agent.region;
            }
        }
        let candidates = if bound.is_unspecified() {
            network_addresses(SocketAddr::new(bound, seed.port()), advertised)
        } else {
            vec![bound]
        };
        let own = self.bind.ip();
        let is_usable = |ip: &IpAddr| own.is_loopback() || own.is_ipv4() == ip.is_ipv4();
        let ip = candidates.into_iter().find(is_usable)?;
        let agent = SocketAddr::new(ip, seed.port());
        tracing::info!(%agent, "joining through this machine's agent");
        self.seeds.retain(|it| loopback_address(it) != Some(seed) && *it != Seed::Address(agent));
        self.seeds.insert(0, agent.into());
        Some(ip)
    }

    /// The IP address to bind, if some seeds are on this machine and some on a network. A member
    /// with remote seeds alone is refused unless it has an address.
    fn network_of_seeds(&self) -> Option<IpAddr> {
        let mut remote = None;
        for seed in &self.seeds {
            match seed {
                Seed::Address(address) if !is_routable(address.ip()) => (),
                Seed::Address(address) if is_of_this_machine(*address) => {
                    return Some(address.ip());
                }
                Seed::Address(address) => remote = Some(wildcard_for(address.ip())),
                Seed::Name(_) => (),
            }
        }
        remote.filter(|_| self.seeds.iter().any(|seed| loopback_address(seed).is_some()))
    }
}

fn loopback_address(seed: &Seed) -> Option<SocketAddr> {
    match seed {
        Seed::Address(address) => address.ip().is_loopback().then_some(*address),
        Seed::Name(name) if name.host() == "localhost" => {
            Some((Ipv4Addr::LOCALHOST, name.port()).into())
        }
        Seed::Name(_) => None,
    }
}

/// This machine's addresses at which an agent with the wildcard address `bound` receives, the most
/// likely first: on the way to what it advertises, on the default route, and all others.
fn network_addresses(bound: SocketAddr, advertised: Option<SocketAddr>) -> Vec<IpAddr> {
    let peers = advertised.into_iter().chain(external_addresses(bound));
    let mut ips: Vec<_> = peers.filter_map(|peer| Some(route_to(peer).ok()?.ip())).collect();
    ips.extend(interfaces::addresses().unwrap_or_default().iter().map(|entry| entry.ip));
    ips.retain(|ip| is_routable(*ip) && (bound.is_ipv6() || ip.is_ipv4()));
    ips
}
