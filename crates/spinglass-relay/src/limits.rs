//! The limits that a relay sets for each member, and for all of them.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Members that a relay serves at once by default: each has a UDP socket, a TLS connection and some
/// 100 KiB of buffers.
const MEMBERS_MAX: usize = 1024;
/// The relay's default bandwidth limit per member and direction, in bytes per second (128 Mbit/s).
const BYTES_PER_SECOND: u64 = 16 << 20;
/// The maximum number of concurrent connections that have not authenticated yet.
const STRANGERS_MAX: usize = 128;
/// The limit on unauthenticated connections per host: enough for several members behind one NAT
/// that start together.
const STRANGERS_PER_HOST_MAX: usize = 16;
/// Time limit for a connection's TLS handshake and authentication. It allows for several round
/// trips on a bad network.
pub(crate) const HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// A connection without any message for this time is closed. Members ping four times as often.
pub(crate) const IDLE_TIME: Duration = Duration::from_secs(60);
/// Time limit for a write: a member that accepts nothing for so long is gone.
pub(crate) const WRITE_TIME: Duration = Duration::from_secs(30);
/// How long the relay reserves the UDP port of a disconnected member.
pub(crate) const PORT_KEPT_TIME: Duration = Duration::from_secs(120);
/// The most bytes buffered for one member's connection, besides those in its UDP socket. Once both
/// are full, the system drops the newest datagrams, as for any slow reader.
pub(crate) const WRITE_BUFFER_BYTES_MAX: usize = 256 << 10;
/// The receive buffer requested for a member's UDP socket, in bytes.
pub(crate) const RECEIVE_BUFFER_BYTES: usize = 1 << 20;
/// The part of an IPv6 address that names the network (RFC 4291, section 2.5.4).
const NETWORK_BITS: u128 = !0 << 64;
/// The ratio of the rate limit, in bytes per second, to the burst size. A burst is thus a quarter
/// of a second of traffic.
const BURST_SHARE: u64 = 4;

/// A relay's limits on the number of members and on each member's bandwidth.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The maximum number of members that the relay serves at once. Default: 1,024.
    pub members_max: usize,
    /// Bytes of datagrams per second, each way, for one member. Beyond them, the relay delays the
    /// member's datagrams, and drops the newest ones that others send to it. Default: 16 MiB.
    pub bytes_per_second: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self { members_max: MEMBERS_MAX, bytes_per_second: BYTES_PER_SECOND }
    }
}

/// A token bucket that limits bytes per second, and allows bursts of a quarter of a second's worth.
#[derive(Debug)]
pub(crate) struct Pace {
    per_second: u64,
    /// The token bucket's balance in bytes. It is negative after a burst has overdrawn it.
    left: i64,
    since: Instant,
}

impl Pace {
    pub(crate) fn new(per_second: u64, now: Instant) -> Self {
        let per_second = per_second.clamp(1, 1 << 40);
        Self { per_second, left: burst(per_second), since: now }
    }

    /// Takes `bytes` from the token bucket, and returns how long the caller must wait before
    /// sending more.
    pub(crate) fn spend(&mut self, bytes: usize, now: Instant) -> Duration {
        let nanos = now.saturating_duration_since(self.since).as_nanos();
        let gained = u128::from(self.per_second) * nanos / 1_000_000_000;
        if gained > 0 {
            let gained = i64::try_from(gained).unwrap_or(i64::MAX);
            self.left = self.left.saturating_add(gained).min(burst(self.per_second));
            self.since = now;
        }
        self.left = self.left.saturating_sub(i64::try_from(bytes).unwrap_or(i64::MAX));
        let owed = u64::try_from(-self.left).unwrap_or(0);
        Duration::from_secs_f64(owed as f64 / self.per_second as f64)
    }
}

fn burst(per_second: u64) -> i64 {
    i64::try_from((per_second / BURST_SHARE).max(1)).unwrap_or(i64::MAX)
}

/// Counts and limits the unauthenticated connections, per host and in total.
#[derive(Debug, Default)]
pub(crate) struct Gate {
    hosts: Mutex<BTreeMap<IpAddr, usize>>,
}

/// A permit for one unauthenticated connection, released when it is dropped.
#[derive(Debug)]
pub(crate) struct Permit {
    gate: Arc<Gate>,
    host: IpAddr,
}

impl Gate {
    /// Acquires a permit for an unauthenticated connection from this host, if one is free. An IPv6
    /// network counts as one host, since a host can use any address in it.
    pub(crate) fn enter(self: &Arc<Self>, host: IpAddr) -> Option<Permit> {
        let host = match host.to_canonical() {
            IpAddr::V4(ip) => IpAddr::V4(ip),
            IpAddr::V6(ip) => IpAddr::V6(Ipv6Addr::from_bits(ip.to_bits() & NETWORK_BITS)),
        };
        let mut hosts = self.hosts.lock().unwrap_or_else(PoisonError::into_inner);
        let of_all: usize = hosts.values().sum();
        let of_host = hosts.get(&host).copied().unwrap_or(0);
        if of_all >= STRANGERS_MAX || of_host >= STRANGERS_PER_HOST_MAX {
            return None;
        }
        hosts.insert(host, of_host + 1);
        Some(Permit { gate: Arc::clone(self), host })
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut hosts = self.gate.hosts.lock().unwrap_or_else(PoisonError::into_inner);
        match hosts.get_mut(&self.host) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(hosts.remove(&self.host)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pacer_allows_a_burst_and_then_enforces_its_rate() {
        let start = Instant::now();
        let mut pace = Pace::new(1000, start);
        assert_eq!(pace.spend(250, start), Duration::ZERO);
        assert_eq!(pace.spend(500, start), Duration::from_millis(500));
        let later = start + Duration::from_millis(500);
        assert_eq!(pace.spend(100, later), Duration::from_millis(100));
        let much_later = start + Duration::from_secs(60);
        assert_eq!(pace.spend(250, much_later), Duration::ZERO, "no more than a burst is saved");
        assert_eq!(pace.spend(1, much_later), Duration::from_millis(1));
    }

    #[test]
    fn unauthenticated_connections_are_limited_in_total_and_per_host() {
        let gate = Arc::new(Gate::default());
        let host = |last: u8| IpAddr::from([192, 0, 2, last]);
        let mut permits: Vec<_> =
            (0..16).map(|_| gate.enter(host(1)).expect("gate has capacity")).collect();
        assert!(gate.enter(host(1)).is_none());
        permits.pop();
        assert!(gate.enter(host(1)).is_some());
        for other in 2..9 {
            permits.extend((0..16).map_while(|_| gate.enter(host(other))));
        }
        assert_eq!(permits.len(), 15 + 7 * 16);
        let last = gate.enter(host(100));
        assert!(last.is_some() && gate.enter(host(101)).is_none());
        let in_one_network =
            |last: u128| IpAddr::from((0x2001_0db8_u128 << 96 | last).to_be_bytes());
        permits.clear();
        drop(last);
        let taken: Vec<_> = (0..20).map_while(|last| gate.enter(in_one_network(last))).collect();
        assert_eq!(taken.len(), 16);
        assert!(gate.enter(host(101)).is_some());
    }
}
