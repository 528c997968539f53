//! Parsers for the addresses, lists and sizes that people type.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4, ToSocketAddrs as _};
use std::str::FromStr;

use anyhow::{Context as _, Result, bail, ensure};
use spinglass::{MULTICAST_GROUP, PORT, Seed, SeedError};

/// A placeholder for an omitted port, which is later taken from another address.
const ANY_PORT: u16 = 0;
/// The size suffixes, each with its exponent of 1,024 or 1,000, as in `ls -h` and `dd`.
const SIZES: [(char, u32); 4] = [('k', 1), ('m', 2), ('g', 3), ('t', 4)];

/// Parses the `--bind` listen address, using the default port if none is given.
pub(crate) fn bind(text: &str) -> Result<SocketAddr> {
    socket_address(text, PORT)
}

/// Parses the `--advertise` address, at which other members reach this one. An omitted port means
/// the bound port.
pub(crate) fn advertise(text: &str) -> Result<SocketAddr> {
    let address = socket_address(text, ANY_PORT)?;
    let is_one = !address.ip().is_unspecified();
    ensure!(is_one, "{text} is a wildcard address: give the one at which others reach it");
    Ok(address)
}

/// Parses an IP multicast group.
pub(crate) fn group(text: &str) -> Result<SocketAddrV4> {
    match socket_address(text, MULTICAST_GROUP.port())? {
        SocketAddr::V4(group) if group.ip().is_multicast() => Ok(group),
        _ => bail!("invalid IP multicast group {text}: use 224.x to 239.x, such as 239.1.2.3"),
    }
}

/// Parses the address or the name of an interface. Returns its IPv4 address.
pub(crate) fn interface(text: &str) -> Result<Ipv4Addr> {
    match socket_address(text, ANY_PORT)?.ip() {
        IpAddr::V4(address) => Ok(address),
        IpAddr::V6(_) => bail!("{text} has no IPv4 address, which IP multicast needs"),
    }
}

/// Parses the address of a socket: an IP address, or the name of an interface or a host, with or
/// without a port. A port alone is one on loopback.
pub(crate) fn socket_address(text: &str, port: u16) -> Result<SocketAddr> {
    let text = text.trim();
    if let Ok(address) = text.parse() {
        return Ok(address);
    }
    let bare = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    if let Ok(ip) = bare.parse::<IpAddr>() {
        return Ok((ip, port).into());
    }
    if let Ok(port) = text.parse() {
        return Ok((Ipv4Addr::LOCALHOST, port).into());
    }
    let advice = || {
        format!(
            "invalid address {text:?}: write it as 10.0.0.5:{}, or without the port, or \
             by the name of an interface or a host",
            if port == ANY_PORT { PORT } else { port }
        )
    };
    let (name, port) = match text.rsplit_once(':') {
        Some((name, port)) => (name, port.parse().ok().with_context(advice)?),
        None => (text, port),
    };
    // Templates that don't know the address family put brackets around IPv4, too.
    let bare = name.strip_prefix('[').and_then(|name| name.strip_suffix(']'));
    if let Some(Ok(ip)) = bare.map(str::parse::<IpAddr>) {
        return Ok((ip, port).into());
    }
    let ip = match name {
        "" | "*" if name.len() < text.len() || name == "*" => Ipv4Addr::UNSPECIFIED.into(),
        _ => of_interface(name).or_else(|| of_host(name)).with_context(advice)?,
    };
    Ok((ip, port).into())
}

/// The address of an interface of this machine: IPv4 before IPv6, and no link-local one.
fn of_interface(name: &str) -> Option<IpAddr> {
    let interfaces = sysinfo::Networks::new_with_refreshed_list().ok()?;
    let (_, interface) = interfaces.iter().find(|(known, _)| *known == name)?;
    let addresses = interface.ip_networks().iter().map(|network| network.addr);
    let is_wide = |ip: &IpAddr| match ip {
        IpAddr::V4(ip) => !ip.is_link_local(),
        IpAddr::V6(ip) => !ip.is_unicast_link_local(),
    };
    addresses.filter(is_wide).min_by_key(|ip| (ip.is_ipv6(), *ip))
}

/// The address of a host, by the system's resolver.
fn of_host(name: &str) -> Option<IpAddr> {
    // The resolver would accept an incomplete address such as `10.0.0`.
    format!("{name}:1").parse::<Seed>().ok()?;
    let found = (name, ANY_PORT).to_socket_addrs().ok()?;
    found.map(|address| address.ip()).min_by_key(IpAddr::is_ipv6)
}

/// A list of seed members to join through, parsed from text separated by commas, semicolons or line
/// breaks.
#[derive(Debug, Clone)]
pub(crate) struct Seeds(pub(crate) Vec<Seed>);

impl FromStr for Seeds {
    type Err = SeedError;

    fn from_str(text: &str) -> Result<Self, SeedError> {
        let seeds = text.split([',', ';', '\n']).map(str::trim).filter(|seed| !seed.is_empty());
        seeds.map(str::parse).collect::<Result<_, _>>().map(Self)
    }
}

/// Parses bytes, or bytes per second: `1500`, `64k`, `10M`, `1 GiB`, `5MB/s`. Each unit is 1,024
/// times the one before, or 1,000 times if only `B` follows the letter.
pub(crate) fn size(text: &str) -> Result<u64> {
    let advice =
        || format!("invalid size {text:?}: use a whole number of bytes, optionally with k, M or G");
    let lower = text.trim().to_ascii_lowercase();
    let lower = lower.strip_suffix("/s").unwrap_or(&lower);
    let end = lower.find(|letter: char| !letter.is_ascii_digit() && letter != '_');
    let (number, unit) = lower.split_at(end.unwrap_or(lower.len()));
    let number: u64 = number.replace('_', "").parse().ok().with_context(advice)?;
    let unit = unit.trim();
    let power = unit.chars().next().and_then(|first| SIZES.iter().find(|(it, _)| *it == first));
    let factor = match (power, unit.get(1..).unwrap_or_default()) {
        (None, "") if unit.is_empty() || unit == "b" => 1,
        (Some((_, power)), "" | "i" | "ib") => 1024_u64.pow(*power),
        (Some((_, power)), "b") => 1000_u64.pow(*power),
        _ => bail!(advice()),
    };
    number.checked_mul(factor).with_context(advice)
}

/// Parses a byte size with an optional unit, such as `64k`, and checks that it fits in `usize`.
pub(crate) fn length(text: &str) -> Result<usize> {
    usize::try_from(size(text)?).context("the size is too large")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_parsed_in_shorthand_forms() {
        for (text, means) in [
            ("10.0.0.1:9", "10.0.0.1:9"),
            ("10.0.0.1", "10.0.0.1:7710"),
            (" 10.0.0.1 ", "10.0.0.1:7710"),
            ("0.0.0.0", "0.0.0.0:7710"),
            ("[::]", "[::]:7710"),
            ("::", "[::]:7710"),
            ("fd00::1", "[fd00::1]:7710"),
            ("[fd00::1]:9", "[fd00::1]:9"),
            ("[10.0.0.1]:9", "10.0.0.1:9"),
            (":9", "0.0.0.0:9"),
            ("*", "0.0.0.0:7710"),
            ("*:9", "0.0.0.0:9"),
            ("9", "127.0.0.1:9"),
            ("lo", "127.0.0.1:7710"),
            ("lo:9", "127.0.0.1:9"),
        ] {
            assert_eq!(bind(text).unwrap().to_string(), means, "{text}");
        }
        for wrong in ["", "a b", "10.0.0", "10.0.0.1:", "10.0.0.1:99999", "10.0.0.1:x", "-"] {
            let error = bind(wrong).unwrap_err().to_string();
            assert!(error.contains("10.0.0.5:7710"), "{wrong}: {error}");
        }
        assert_eq!(advertise("10.0.0.1").unwrap().port(), ANY_PORT);
        assert!(advertise("0.0.0.0").is_err());
        assert_eq!(interface("lo").unwrap(), Ipv4Addr::LOCALHOST);
        assert_eq!(group("239.1.2.3").unwrap().to_string(), "239.1.2.3:7711");
        assert!(group("10.0.0.1:7711").is_err());
    }

    #[test]
    fn seed_lists_accept_every_supported_separator() {
        let seeds: Seeds = "10.0.0.1, b:9;c\n,".parse().unwrap();
        let seeds: Vec<String> = seeds.0.iter().map(ToString::to_string).collect();
        assert_eq!(seeds, ["10.0.0.1:7710", "b:9", "c:7710"]);
        assert!("a,b:0".parse::<Seeds>().is_err() && "a b".parse::<Seeds>().is_err());
    }

    #[test]
    fn sizes_are_parsed_with_optional_units() {
        for (text, bytes) in [
            ("1500", 1500),
            ("1_000", 1000),
            ("1500B", 1500),
            ("64k", 65_536),
            ("64 KiB", 65_536),
            ("5MB/s", 5_000_000),
            ("2G", 2 << 30),
        ] {
            assert_eq!(size(text).unwrap(), bytes, "{text}");
        }
        for wrong in ["", "k", "-1", "1.5M", "1x", "1kbit", "99999999999G", "1é"] {
            assert!(size(wrong).is_err(), "{wrong}");
        }
    }
}
