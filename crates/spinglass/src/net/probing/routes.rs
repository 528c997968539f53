//! The local addresses that replace advertised ones when this member sends.

use std::collections::BTreeMap;
use std::net::SocketAddr;

/// The way to the members that advertise one address.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Route {
    /// Usually one. A NAT may show two members at the same port, each to other destinations.
    locals: Vec<SocketAddr>,
    /// Whether the advertised address gets a copy.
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

    /// Both addresses of each neighbour.
    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        self.by_local.iter().flat_map(|(local, advertised)| [*local, *advertised]).collect()
    }
}

/// Undoes the mapping by which a socket of IPv6 shows addresses of IPv4.
pub(crate) fn canonical(address: SocketAddr) -> SocketAddr {
    let ip = address.ip().to_canonical();
    if ip.is_ipv4() { SocketAddr::new(ip, address.port()) } else { address }
}
