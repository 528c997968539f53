//! A relay's URL: `wss://relay.example.org`.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use hyper::Uri;
use hyper::http::uri::InvalidUri;

use rustls_pki_types::ServerName;

/// The port of a relay whose URL names none: firewalls usually allow it.
pub(crate) const RELAY_PORT: u16 = 443;

/// A relay's URL: `wss://HOST` or `wss://HOST:PORT`. It has no path: a relay can't share a server,
/// since proofs are bound to the TLS connection, which must end at the relay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RelayUrl {
    host: String,
    port: u16,
}

/// An invalid relay URL.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid relay {0:?}: use wss://HOST or wss://HOST:PORT, such as wss://relay.example.org")]
pub struct UrlError(pub String);

impl RelayUrl {
    /// The relay as the destination of a proxy.
    pub(crate) fn https(&self) -> Result<Uri, InvalidUri> {
        format!("https://{}", self.authority()).parse()
    }

    /// The host's name or address, without brackets.
    #[must_use]
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The relay's TCP port.
    #[must_use]
    pub const fn port(&self) -> u16 {
        self.port
    }

    /// Whether the URL names this machine.
    #[must_use]
    pub fn is_loopback(&self) -> bool {
        let ip = self.host.parse::<IpAddr>();
        self.host == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
    }

    /// The name that the relay's certificate must be for.
    pub(crate) fn server_name(&self) -> Option<ServerName<'static>> {
        ServerName::try_from(self.host.clone()).ok()
    }

    /// Returns the relay's host and port as an HTTP authority, `HOST:PORT`.
    pub(crate) fn authority(&self) -> String {
        let Self { host, port } = self;
        if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }
}

impl fmt::Display for RelayUrl {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "wss://{}", self.authority())
    }
}

/// Parses `HOST[:PORT][/]` into a host and a port, which defaults to `usual`.
pub(crate) fn host_and_port(text: &str, usual: u16) -> Option<(String, u16)> {
    let text = text.strip_suffix('/').unwrap_or(text);
    let (host, port) = match text.strip_prefix('[') {
        Some(rest) => {
            let (host, port) = rest.split_once(']')?;
            (host, if port.is_empty() { None } else { Some(port.strip_prefix(':')?) })
        }
        None => match text.split_once(':') {
            Some((host, port)) => (host, Some(port)),
            None => (text, None),
        },
    };
    let port = port.map_or(Some(usual), |port| port.parse().ok())?;
    let is_host = ServerName::try_from(host).is_ok();
    (is_host && port != 0).then(|| (host.to_owned(), port))
}

impl FromStr for RelayUrl {
    type Err = UrlError;

    fn from_str(text: &str) -> Result<Self, UrlError> {
        let rest = text.strip_prefix("wss://");
        let found = rest.and_then(|rest| host_and_port(rest, RELAY_PORT));
        let (host, port) = found.ok_or_else(|| UrlError(text.to_owned()))?;
        Ok(Self { host, port })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_relay_urls_parse_and_malformed_ones_are_rejected() {
        for (text, means) in [
            ("wss://relay.example.org", "wss://relay.example.org:443"),
            ("wss://relay.example.org/", "wss://relay.example.org:443"),
            ("wss://10.1.2.3:8443", "wss://10.1.2.3:8443"),
            ("wss://[fd00::1]", "wss://[fd00::1]:443"),
            ("wss://[fd00::1]:5", "wss://[fd00::1]:5"),
        ] {
            assert_eq!(text.parse::<RelayUrl>().map(|url| url.to_string()).as_deref(), Ok(means));
        }
        for text in [
            "",
            "relay",
            "https://relay",
            "ws://relay",
            "wss://",
            "wss://a b",
            "wss://a:0",
            "wss://a:99999",
            "wss://a/path",
            "wss://u@a",
            "wss://[::1",
            "wss://[::1]x",
        ] {
            assert_eq!(text.parse::<RelayUrl>(), Err(UrlError(text.to_owned())), "{text}");
        }
    }
}
