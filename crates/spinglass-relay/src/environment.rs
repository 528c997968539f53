//! The environment's proxy for a relay.

use hyper_util::client::proxy::matcher::Matcher;

use crate::url::RelayUrl;

/// Returns the proxy for a relay according to the environment variables `https_proxy` and
/// `no_proxy`, read through `variable`. `None` means a direct connection, which loopback relays
/// always get.
///
/// `Matcher::from_env` is not used, since it would bypass a proxy whose URL has a mistake.
#[must_use]
pub fn proxy_for(url: &RelayUrl, variable: impl Fn(&str) -> Option<String>) -> Option<String> {
    // As in curl, the name in lower case comes first, and an empty value counts as none.
    let value = |name: &str| {
        let mut values = [name, &name.to_uppercase()].map(&variable).into_iter().flatten();
        values.find(|text| !text.trim().is_empty()).map(|text| text.trim().to_owned())
    };
    let exempt = value("no_proxy").unwrap_or_default();
    // The matcher applies `*` only to names.
    if exempt == "*" {
        return None;
    }
    let matcher = Matcher::builder().all("proxy").no(exempt).build_lossy();
    let is_exempt = url.https().is_ok_and(|relay| matcher.intercept(&relay).is_none());
    value("https_proxy").filter(|_| !url.is_loopback() && !is_exempt)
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
            ("*", "10.1.2.3", true),
            ("example.org", "example.org", true),
            ("example.org", "relay.Example.org", true),
            (".example.org", "example.org", true),
            ("example.org", "notexample.org", false),
            ("a, example.org", "relay.example.org", true),
            ("10.1.2.3", "10.1.2.3", true),
            ("10.0.0.0/8", "10.1.2.3", true),
            ("10.0.0.0/8", "11.1.2.3", false),
            ("10.0.0.0/33", "10.0.0.0", false),
            ("2.3", "10.1.2.3", false),
            ("fd00::1", "[fd00::1]", true),
            ("fd00::/8", "[fd12::1]", true),
        ] {
            let proxy =
                chosen(&format!("wss://{host}"), &[("https_proxy", "a"), ("NO_PROXY", list)]);
            assert_eq!(proxy.is_none(), is_named, "{list} {host}");
        }
    }
}
