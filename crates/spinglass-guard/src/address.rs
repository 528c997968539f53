//! The unit that is counted and banned: an IPv4 address, or an IPv6 /64.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[non_exhaustive]
pub enum Address {
    V4(Ipv4Addr),
    /// The /64 prefix of an IPv6 address.
    V6(u64),
}

impl Address {
    pub(crate) fn network(self) -> IpNet {
        match self {
            Self::V4(address) => IpAddr::V4(address).into(),
            Self::V6(bits) => IpNet::new_assert(Ipv6Addr::from(u128::from(bits) << 64).into(), 64),
        }
    }

    /// Whether the address is exempt from bans: loopback, unspecified, multicast, or a /64 that
    /// unrelated clients share (link-local, NAT64).
    pub fn is_reserved(self) -> bool {
        match self.network().addr() {
            IpAddr::V4(it) => it.is_loopback() || it.is_unspecified() || it.is_multicast(),
            IpAddr::V6(it) => {
                it.octets()[0] == 0 || it.is_unicast_link_local() || it.is_multicast()
            }
        }
    }

    pub(crate) fn overlaps(self, other: &IpNet) -> bool {
        other.contains(&self.network()) || self.network().contains(other)
    }
}

impl From<IpAddr> for Address {
    fn from(address: IpAddr) -> Self {
        match address.to_canonical() {
            IpAddr::V4(address) => Self::V4(address),
            IpAddr::V6(address) => Self::V6((address.to_bits() >> 64) as u64),
        }
    }
}

impl FromStr for Address {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let address = match text.strip_suffix("/64") {
            Some(network) => network.parse().map(IpAddr::V6),
            None => text.parse(),
        };
        address.map(Self::from).map_err(|_| "expected an IP address, or an IPv6 /64 network")
    }
}

impl fmt::Display for Address {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::V4(address) => address.fmt(formatter),
            Self::V6(_) => self.network().fmt(formatter),
        }
    }
}

impl TryFrom<String> for Address {
    type Error = <Self as FromStr>::Err;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl From<Address> for String {
    fn from(address: Address) -> Self {
        address.to_string()
    }
}
