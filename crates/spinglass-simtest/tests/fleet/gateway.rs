//! The routers between a centre, which is site 0, and the other sites.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

/// A flow ends after this long without an outgoing datagram.
const FLOW_TTL: Duration = Duration::from_secs(30);
const FIRST_PORT: u16 = 20_000;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Gateway {
    /// All sites reach each other.
    #[default]
    Routed,
    /// The other sites reach the centre, but not each other.
    Star,
    /// Lets in only what answers an outgoing flow, as the NATs do too.
    Firewall,
    /// Gives a socket one port for all destinations.
    Nat,
    /// Gives it another port for each destination.
    SymmetricNat,
    /// A firewall that lets in any port of a host that was sent to: the address-dependent filtering
    /// of RFC 4787.
    AddressFirewall,
    /// A NAT with one port for all destinations, and that filtering.
    AddressNat,
    /// A NAT with one port for all destinations, which lets in everybody.
    OpenNat,
}

/// The state of all sites' routers.
#[derive(Debug, Default)]
pub(crate) struct Gateways {
    kind: Gateway,
    /// The outer address of a socket, perhaps for one destination, and its last use.
    mappings: BTreeMap<(SocketAddr, Option<SocketAddr>), (SocketAddr, Duration)>,
    /// The last use of each flow from an outer address to a [destination](Self::filtered).
    flows: BTreeMap<(SocketAddr, SocketAddr), Duration>,
    /// The socket behind each outer address. No port is used twice.
    sockets: BTreeMap<SocketAddr, SocketAddr>,
}

impl Gateways {
    pub(crate) fn new(kind: Gateway) -> Self {
        Self { kind, ..Self::default() }
    }

    /// Restarts the routers, which then know no flow and assign new ports.
    pub(crate) fn restart(&mut self) {
        self.mappings.clear();
        self.flows.clear();
    }

    /// The socket that an address leads to.
    pub(crate) fn inner(&self, address: SocketAddr) -> SocketAddr {
        self.sockets.get(&address).copied().unwrap_or(address)
    }

    /// A datagram's source and destination as it arrives; `None` if a router drops it.
    pub(crate) fn pass(
        &mut self,
        now: Duration,
        (from, to): (SocketAddr, SocketAddr),
        site_of: impl Fn(SocketAddr) -> usize,
    ) -> Option<(SocketAddr, SocketAddr)> {
        let (source, target) = (site_of(from), site_of(self.inner(to)));
        // No NAT turns a datagram back into its own site.
        if source == target || self.kind == Gateway::Routed {
            return (self.inner(to) == to).then_some((from, to));
        }
        if self.kind == Gateway::Star {
            return (source == 0 || target == 0).then_some((from, to));
        }
        let outer = if source == 0 { from } else { self.map(now, (from, to), source) };
        let is_open =
            self.flows.get(&(to, self.filtered(outer))).is_some_and(|at| now < *at + FLOW_TTL);
        (target == 0 || is_open).then(|| (outer, self.inner(to)))
    }

    /// The part of a peer's address by which the routers filter. The rest is zero.
    fn filtered(&self, peer: SocketAddr) -> SocketAddr {
        match self.kind {
            Gateway::AddressFirewall | Gateway::AddressNat => SocketAddr::new(peer.ip(), 0),
            Gateway::OpenNat => ([0; 4], 0).into(),
            _ => peer,
        }
    }

    fn map(
        &mut self,
        now: Duration,
        (from, to): (SocketAddr, SocketAddr),
        site: usize,
    ) -> SocketAddr {
        let key = (from, (self.kind == Gateway::SymmetricNat).then_some(to));
        let outer = match self.mappings.get(&key) {
            _ if matches!(self.kind, Gateway::Firewall | Gateway::AddressFirewall) => from,
            Some((outer, at)) if now < *at + FLOW_TTL => *outer,
            _ => {
                let count = self.sockets.len();
                let ip = [198, 18 + (count / 40_000) as u8, 0, site as u8];
                SocketAddr::from((ip, FIRST_PORT + (count % 40_000) as u16))
            }
        };
        self.sockets.insert(outer, from);
        self.mappings.insert(key, (outer, now));
        self.flows.insert((outer, self.filtered(to)), now);
        outer
    }
}
