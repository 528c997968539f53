//! The local addresses that replace advertised ones when this member sends.

use std::collections::BTreeMap;
use std::net::SocketAddr;

/// The LAN addresses to send to in place of one advertised address.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Route {
    /// The confirmed LAN addresses behind the advertised one. Usually one, but a NAT may map two
    /// members to the same port for different destinations.
    locals: Vec<SocketAddr>,
    /// Whether datagrams are also sent to the advertised address, because the LAN route is in
    /// doubt.
    keeps_advertised: bool,
}

/// The verified local addresses of neighbours. Most members have none.
#[derive(Debug, Default)]
pub(crate) struct LocalRoutes {
    by_advertised: BTreeMap<SocketAddr, Route>,
    by_local: BTreeMap<SocketAddr, SocketAddr>,
}

impl LocalRoutes {
    pub(super) fn insert(&mut self, advertised: SocketAddr, local: SocketAddr, is_sure: bool) {
        let route = self.by_advertised.entry(advertised).or_default();
        route.locals.push(local);
        route.keeps_advertised |= !is_sure;
        self.by_local.insert(local, advertised);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.by_local.is_empty()
    }

    /// The local addresses that get the datagrams for an advertised one.
    pub(crate) fn locals(&self, advertised: SocketAddr) -> &[SocketAddr] {
        self.by_advertised.get(&advertised).map_or(&[], |route| &route.locals)
    }

    /// Whether datagrams go to the advertised address itself.
    pub(crate) fn uses_advertised(&self, advertised: SocketAddr) -> bool {
        self.by_advertised.get(&advertised).is_none_or(|route| route.keeps_advertised)
    }

    /// The advertised address of the neighbour that sends from `source`.
    pub(crate) fn advertised(&self, source: SocketAddr) -> Option<SocketAddr> {
        self.by_local.get(&canonical(source)).copied()
    }

    /// Returns the local and the advertised address of every peer that has a LAN route.
    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        self.by_local.iter().flat_map(|(local, advertised)| [*local, *advertised]).collect()
    }
}

/// Converts an IPv4-mapped IPv6 address to plain IPv4, and leaves other addresses unchanged.
pub(crate) fn canonical(address: SocketAddr) -> SocketAddr {
    let ip = address.ip().to_canonical();
    if ip.is_ipv4() { SocketAddr::new(ip, address.port()) } else { address }
}
