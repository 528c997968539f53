//! The environment's proxy for a relay, by curl's rules: `https_proxy`, or else `HTTPS_PROXY`,
//! unless `no_proxy`, or else `NO_PROXY`, names the relay's host.

use std::net::IpAddr;

use crate::url::RelayUrl;

/// Returns the proxy for a relay according to the `https_proxy` and `no_proxy` environment
/// variables, read through `variable`. Empty values count as unset. `None` means a direct
/// connection, which loopback relays always get.
#[must_use]
pub fn proxy_for(url: &RelayUrl, variable: impl Fn(&str) -> Option<String>) -> Option<String> {
    let of = |names: [&str; 2]| {
        let mut values = names.into_iter().filter_map(&variable);
        values.find(|text| !text.trim().is_empty()).map(|text| text.trim().to_owned())
    };
    if url.is_loopback()
        || of(["no_proxy", "NO_PROXY"]).is_some_and(|list| names(&list, url.host()))
    {
        return None;
    }
    of(["https_proxy", "HTTPS_PROXY"])
}

/// Whether a `no_proxy` list covers this host: `*` covers every host, a name covers itself and its
/// subdomains, and a network such as `10.0.0.0/8` covers its addresses.
fn names(list: &str, host: &str) -> bool {
    if list == "*" {
        return true;
    }
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    let address: Option<IpAddr> = host.parse().ok();
    let mut entries = list.split([',', ' ', '\t']).filter(|entry| !entry.is_empty());
    entries.any(|entry| match address {
        Some(address) => is_in(entry, address),
        None => {
            let entry = entry.trim_start_matches('.').trim_end_matches('.').to_ascii_lowercase();
            let below = host.strip_suffix(&entry).filter(|_| !entry.is_empty());
            below.is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        }
    })
}

fn is_in(network: &str, address: IpAddr) -> bool {
    let (network, bits) = network.split_once('/').map_or((network, None), |(it, n)| (it, Some(n)));
    let network = network.trim_start_matches('[').trim_end_matches(']');
    let (Ok(network), Ok(bits)) = (network.parse(), bits.map(str::parse::<u32>).transpose()) else {
        return false;
    };
    // Compares only the network's bits: the others are shifted out.
    let shares = |a: u128, b: u128, width: u32| {
        let rest = width.checked_sub(bits.unwrap_or(width));
        rest.is_some_and(|rest| a.checked_shr(rest) == b.checked_shr(rest))
    };
    match (network, address) {
        (IpAddr::V4(a), IpAddr::V4(b)) => shares(a.to_bits().into(), b.to_bits().into(), 32),
        (IpAddr::V6(a), IpAddr::V6(b)) => shares(a.to_bits(), b.to_bits(), 128),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(url: &str, variables: &[(&str, &str)]) -> Option<String> {
        let variable = |name: &str| {
            let found = variables.iter().find(|(known, _)| *known == name);
            found.map(|(_, value)| (*value).to_owned())
        };
        proxy_for(&url.parse().unwrap(), variable)
    }

    #[test]
    fn proxy_variables_are_interpreted_as_by_curl() {
        let relay = "wss://relay.example.org";
        assert_eq!(chosen(relay, &[]), None);
        assert_eq!(chosen(relay, &[("HTTPS_PROXY", "")]), None);
        assert_eq!(chosen(relay, &[("HTTPS_PROXY", "a")]).as_deref(), Some("a"));
        let both = [("HTTPS_PROXY", "a"), ("https_proxy", "b")];
        assert_eq!(chosen(relay, &both).as_deref(), Some("b"));
        assert_eq!(chosen("wss://127.0.0.1", &both), None);
        assert_eq!(chosen(relay, &[both[0], ("no_proxy", "x, .example.org")]), None);
    }

    #[test]
    fn hosts_are_matched_against_the_no_proxy_list() {
        for (list, host, is_named) in [
            ("*", "relay", true),
            ("example.org", "example.org", true),
            ("example.org", "relay.Example.org.", true),
            (".example.org", "example.org", true),
            ("example.org", "notexample.org", false),
            ("a b,example.org.", "relay.example.org", true),
            ("10.1.2.3", "10.1.2.3", true),
            ("10.0.0.0/8", "10.1.2.3", true),
            ("10.0.0.0/8", "11.1.2.3", false),
            ("10.0.0.0/0", "11.1.2.3", true),
            ("10.0.0.0/33", "10.0.0.0", false),
            ("2.3", "10.1.2.3", false),
            ("[fd00::1]", "fd00::1", true),
            ("fd00::/8", "fd12::1", true),
            ("::/0", "fd12::1", true),
            ("fd00::/x", "fd00::", false),
            (".", "relay", false),
        ] {
            assert_eq!(names(list, host), is_named, "{list} {host}");
        }
    }
}
