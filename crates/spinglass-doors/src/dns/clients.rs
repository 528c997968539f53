//! Which other machines may ask, and how often. The source of a datagram can be forged, so an open
//! server would send floods of answers to a victim.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

pub use ipnet::IpNet;

const WINDOW: Duration = Duration::from_secs(1);
/// The DNS rate limit for all remote clients combined, as a multiple of the per-client limit.
const TOTAL_FACTOR: u64 = 50;

/// The allowlist and rate limiter for DNS clients outside loopback. By default, no such client is
/// served.
#[derive(Debug, Clone, Default)]
pub struct Clients {
    networks: Vec<IpNet>,
    rate: u64,
    window_start: Option<Instant>,
    /// The number of DNS queries admitted from each client in the current rate-limit window. The
    /// next field is their total.
    counts: BTreeMap<IpAddr, u64>,
    total: u64,
}

impl Clients {
    /// Allows DNS clients from `networks`, and limits each to `rate` UDP responses per second.
    #[must_use]
    pub fn new(networks: Vec<IpNet>, rate: NonZeroU32) -> Self {
        Self { networks, rate: rate.get().into(), ..Self::default() }
    }

    pub(super) fn allows(&self, client: IpAddr) -> bool {
        let client = client.to_canonical();
        client.is_loopback() || self.networks.iter().any(|network| network.contains(&client))
    }

    /// Whether a UDP query from `client` is allowed and within the rate limits. An admitted query
    /// counts against them.
    pub(super) fn admits(&mut self, client: IpAddr, now: impl FnOnce() -> Instant) -> bool {
        if client.to_canonical().is_loopback() {
            return true;
        }
        let now = now();
        if self.window_start.is_none_or(|start| now - start >= WINDOW) {
            (self.window_start, self.counts, self.total) = (Some(now), BTreeMap::new(), 0);
        }
        if !self.allows(client) || self.total >= self.rate * TOTAL_FACTOR {
            return false;
        }
        let count = self.counts.entry(client).or_default();
        *count += 1;
        self.total += u64::from(*count <= self.rate);
        *count <= self.rate
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dns_responses_are_rate_limited_per_client_and_in_total() {
        let mut clients =
            Clients::new(vec!["10.0.0.0/24".parse().unwrap()], NonZeroU32::new(3).unwrap());
        let start = Instant::now();
        let mut answers = |client: &str, at| {
            (0..9).filter(|_| clients.admits(client.parse().unwrap(), || at)).count()
        };
        let first = ["10.0.0.1", "10.0.0.1", "::ffff:10.0.0.2", "10.0.1.1", "127.0.0.1"];
        assert_eq!(first.map(|client| answers(client, start)), [3, 0, 3, 0, 9]);
        let many = (0..200).map(|host| answers(&format!("10.0.0.{host}"), start + WINDOW));
        assert_eq!(many.sum::<usize>(), 150);
    }
}
