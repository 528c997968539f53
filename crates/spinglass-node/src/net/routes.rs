//! The routes that replace advertised addresses when this member sends.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use crate::net::interfaces::is_routable;

/// A way to a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Path {
    /// To its address on this member's network, past any NAT or relay.
    Local(SocketAddr),
    /// To its advertised address, or to one that its datagrams came from.
    At(SocketAddr),
    /// Through the member that advertises this address.
    Via(SocketAddr),
}

impl Path {
    /// The preference of a path to the member that advertises `name`, best first.
    pub(crate) fn rank(self, name: SocketAddr) -> u8 {
        match self {
            Self::Local(_) => 0,
            Self::At(address) if address == name => 1,
            Self::At(_) => 2,
            Self::Via(_) => 3,
        }
    }

    /// The destination of a direct path.
    pub(crate) const fn hop(self) -> Option<Hop> {
        match self {
            Self::Local(to) => Some(Hop { to, is_local: true, token: None }),
            Self::At(to) => Some(Hop { to, is_local: false, token: None }),
            Self::Via(_) => None,
        }
    }
}

/// The address to which a datagram is sent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Hop {
    pub(crate) to: SocketAddr,
    /// Whether the datagram bypasses this member's relay.
    pub(crate) is_local: bool,
    /// The token with which the member there forwards it; `None` if it is the destination.
    pub(crate) token: Option<u64>,
}

#[derive(Debug, Default)]
pub(crate) struct Route {
    /// Each gets a copy. There are several while no path is certain, or if several members
    /// advertise one address.
    pub(crate) hops: Vec<Hop>,
    /// The best validated path.
    pub(crate) path: Option<Path>,
    /// That path, if it is direct and the member there takes part in forwarding.
    pub(crate) link: Option<Hop>,
}

/// The routes by advertised address. Most members of a routed network have none.
#[derive(Debug, Default)]
pub(crate) struct Routes {
    pub(crate) by_name: BTreeMap<SocketAddr, Route>,
    /// The advertised address of the member at each validated address.
    pub(crate) by_source: BTreeMap<SocketAddr, SocketAddr>,
}

impl Routes {
    /// Where datagrams for an advertised address go; `None`: to that address.
    pub(crate) fn hops(&self, name: SocketAddr) -> Option<&[Hop]> {
        self.by_name.get(&name).map(|route| &route.hops[..])
    }

    pub(crate) fn path(&self, name: SocketAddr) -> Option<Path> {
        self.by_name.get(&name)?.path
    }

    pub(crate) fn link(&self, name: SocketAddr) -> Option<Hop> {
        self.by_name.get(&name)?.link
    }

    /// The advertised address of the member that was validated at `source`.
    pub(crate) fn advertised(&self, source: SocketAddr) -> Option<SocketAddr> {
        self.by_source.get(&canonical(source)).copied()
    }

    /// Whether `address` is the local or the advertised address of a neighbour.
    pub(crate) fn is_neighbour(&self, address: SocketAddr) -> bool {
        matches!(self.path(self.advertised(address).unwrap_or(address)), Some(Path::Local(_)))
    }
}

/// Converts an IPv4-mapped IPv6 address to plain IPv4, and leaves other addresses unchanged.
pub(crate) fn canonical(address: SocketAddr) -> SocketAddr {
    let ip = address.ip().to_canonical();
    if ip.is_ipv4() { SocketAddr::new(ip, address.port()) } else { address }
}

/// Whether two addresses may belong to one site: both are private, or they share a /24 or /64. This
/// check keeps a peer from directing this member's challenges at arbitrary Internet hosts.
pub(crate) fn is_nearby(own: IpAddr, other: IpAddr) -> bool {
    is_routable(other)
        && match (own, other) {
            (IpAddr::V4(own), IpAddr::V4(other)) => {
                // Carriers' NATs and overlay networks use 100.64.0.0/10 (RFC 6598).
                let is_private = |ip: std::net::Ipv4Addr| {
                    ip.is_private() || ip.to_bits() >> 22 == 0x6440_0000 >> 22
                };
                is_private(own) && is_private(other) || (own.to_bits() ^ other.to_bits()) >> 8 == 0
            }
            (IpAddr::V6(own), IpAddr::V6(other)) => {
                own.is_unique_local() && other.is_unique_local()
                    || (own.to_bits() ^ other.to_bits()) >> 64 == 0
            }
            _ => false,
        }
}
