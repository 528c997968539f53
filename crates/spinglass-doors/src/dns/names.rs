//! Names within the domain, and what they ask for. They are Consul's, so that its users need to
//! change a suffix alone.
//!
//! ```text
//! [TAG.]web.service     _web._TAG[.service]     web1.node     0a000004.addr
//! ```
//!
//! Each may be followed by `.ZONE` or `.ZONE.dc`.
//! A zone is written from the inside out: `/eu/paris` is `paris.eu`.

use std::net::{IpAddr, Ipv6Addr};

use spinglass::ZonePath;

/// The lookup that a DNS name within the served domain stands for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Asked {
    /// The apex of the served DNS domain, without further labels.
    Domain,
    /// A lookup of a service's instances, such as `web.service`.
    Service {
        name: String,
        /// Selects only instances with this tag.
        tag: Option<String>,
        /// Selects only instances in this zone.
        zone: Option<ZonePath>,
    },
    /// A lookup of a machine's address by name, in the given zone or else in this agent's region.
    Node(String, Option<ZonePath>),
    /// A DNS name that directly encodes the IP address to which it resolves.
    Address(IpAddr),
    /// An empty non-terminal DNS name, such as `service`: it has no records, and exists if its zone
    /// does (RFC 8020).
    Between(Option<ZonePath>),
    /// A DNS name that matches no supported form, and so does not exist.
    Nothing,
}

/// Parses the labels of a DNS name, left to right and without the served domain's suffix, into the
/// lookup that they stand for.
pub(super) fn asked(labels: &[&str]) -> Asked {
    let is_kind = |label: &&str| matches!(*label, "service" | "node" | "addr");
    // Before `dc`, the zone's labels may be any words. Else those of a tag or a name may.
    let service = labels.iter().skip(1).position(|label| *label == "service").map(|at| at + 1);
    let service = service.filter(|_| labels.last() == Some(&"dc"));
    let (inner, kind, zone) = match service.or_else(|| labels.iter().rposition(is_kind)) {
        Some(at) => (&labels[..at], labels[at], &labels[at + 1..]),
        None if labels.is_empty() => return Asked::Domain,
        None => {
            let at = labels.iter().take_while(|label| label.starts_with('_')).count();
            (&labels[..at], "service", &labels[at..])
        }
    };
    let path: Vec<&str> =
        zone.strip_suffix(&["dc"]).unwrap_or(zone).iter().rev().copied().collect();
    let zone = (!zone.is_empty()).then(|| ZonePath::parse(&format!("/{}", path.join("/"))));
    let Ok(zone) = zone.transpose() else { return Asked::Nothing };
    match (kind, inner) {
        (_, []) => Asked::Between(zone),
        ("service", [tag]) if tag.starts_with('_') => Asked::Between(zone),
        ("service", _) => of_service(inner, zone),
        ("node", _) => Asked::Node(inner.join("."), zone),
        (_, [hex]) => address(hex).map_or(Asked::Nothing, Asked::Address),
        _ => Asked::Nothing,
    }
}

fn of_service(labels: &[&str], zone: Option<ZonePath>) -> Asked {
    let (name, tag) = match labels {
        // RFC 2782: a protocol stands where Consul has a tag.
        [name, tag] if name.starts_with('_') && tag.starts_with('_') => {
            let (name, tag) = (name.trim_start_matches('_'), tag.trim_start_matches('_'));
            (name, Some(tag).filter(|tag| !matches!(*tag, "tcp" | "udp")))
        }
        [name] => (*name, None),
        [tag, name] => (*name, Some(*tag)),
        _ => return Asked::Nothing,
    };
    Asked::Service { name: name.into(), tag: tag.map(Into::into), zone }
}

/// Encodes an IP address as a hexadecimal DNS label, such as `0a000004`.
pub(super) fn label(address: IpAddr) -> String {
    match address {
        IpAddr::V4(address) => format!("{:08x}", u32::from(address)),
        IpAddr::V6(address) => format!("{:032x}", u128::from(address)),
    }
}

fn address(label: &str) -> Option<IpAddr> {
    // Only digits: the parser would take a sign.
    let is_hex = label.bytes().all(|it| it.is_ascii_hexdigit());
    match label.len() {
        8 if is_hex => u32::from_str_radix(label, 16).ok().map(|it| IpAddr::V4(it.into())),
        32 if is_hex => {
            u128::from_str_radix(label, 16).ok().map(|it| IpAddr::V6(Ipv6Addr::from(it)))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(name: &str) -> Asked {
        asked(&name.split('.').filter(|label| !label.is_empty()).collect::<Vec<_>>())
    }

    #[test]
    fn dns_names_follow_the_consul_naming_scheme() {
        let service = |name: &str, tag: Option<&str>, zone: Option<&str>| {
            let zone = zone.map(|zone| ZonePath::parse(zone).unwrap());
            Asked::Service { name: name.into(), tag: tag.map(Into::into), zone }
        };
        for (name, expected) in [
            ("web.service", service("web", None, None)),
            ("v2.web.service", service("web", Some("v2"), None)),
            ("_web._tcp.service", service("web", None, None)),
            ("_web._v2.service", service("web", Some("v2"), None)),
            ("web.service.paris.eu.dc", service("web", None, Some("/eu/paris"))),
            ("v2.web.service.eu.dc", service("web", Some("v2"), Some("/eu"))),
            ("web.service.dc", service("web", None, Some("/"))),
            ("web1.node", Asked::Node("web1".into(), None)),
            ("web1.example.org.node", Asked::Node("web1.example.org".into(), None)),
            ("0a000004.addr", Asked::Address([10, 0, 0, 4].into())),
            ("", Asked::Domain),
            ("service", Asked::Between(None)),
            ("web.service.dc1", service("web", None, Some("/dc1"))),
            ("_web._tcp", service("web", None, None)),
            ("_web._v2.dc1", service("web", Some("v2"), Some("/dc1"))),
            ("node.service", service("node", None, None)),
            ("web.service.node.dc", service("web", None, Some("/node"))),
            ("a.node.dc1.dc", Asked::Node("a".into(), ZonePath::parse("/dc1").ok())),
            ("_tcp.service", Asked::Between(None)),
            ("service.eu.dc", Asked::Between(ZonePath::parse("/eu").ok())),
            ("a.b.c.service", Asked::Nothing),
            ("web", Asked::Between(ZonePath::parse("/web").ok())),
            ("+a000004.addr", Asked::Nothing),
        ] {
            assert_eq!(of(name), expected, "{name}");
        }
        for address in ["10.0.0.4", "fe80::1"] {
            let address: IpAddr = address.parse().unwrap();
            assert_eq!(of(&format!("{}.addr", label(address))), Asked::Address(address));
        }
    }
}
