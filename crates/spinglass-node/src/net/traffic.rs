//! Traffic to and from each address. It shows which members do not reach each other.
//!
//! Invariant: an address is tracked only after this member has sent member traffic to it, so
//! unknown senders use no memory. At most `ADDRESSES_MAX` are followed.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use spinglass_core::{DATAGRAM_BYTES_MIN, Datagram, Instant};

use crate::net::routes::{Path, Routes, canonical};

/// The maximum number of peer addresses whose traffic is tracked: far more than a member gossips
/// with.
const ADDRESSES_MAX: usize = 4096;
/// A pause between two sends that ends a series of unanswered ones. Retries come sooner.
const SERIES_GAP: Duration = Duration::from_secs(5);

/// Traffic counters for one peer address, since the first datagram sent to it. They include
/// datagrams that failed authentication.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Traffic {
    /// The peer address that these traffic counters describe.
    pub address: SocketAddr,
    /// The UDP payload bytes sent to this peer.
    pub sent_bytes: u64,
    /// The UDP payload bytes received from this peer.
    pub received_bytes: u64,
    /// Time since the first datagram to this address.
    pub since: Duration,
    /// The time since the last datagram from this peer; `None` if none has ever arrived.
    pub heard: Option<Duration>,
}

/// Traffic counters for all tracked addresses.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    entries: HashMap<SocketAddr, Entry>,
    /// When each host was last sent any datagram, also a probe or one that it is to forward.
    hosts: HashMap<IpAddr, Instant>,
    now: Instant,
}

/// The byte counts and the last send and receive times for one peer's advertised address.
#[derive(Debug, Default)]
pub(crate) struct Entry {
    pub(crate) sent_bytes: u64,
    received_bytes: u64,
    /// When the first datagram was sent to this peer. `sent` is the time of the latest one.
    pub(crate) since: Instant,
    pub(crate) sent: Instant,
    /// When this peer was last sent a datagram large enough for a small MTU to drop it.
    pub(crate) large_sent: Option<Instant>,
    /// When a datagram last arrived from this peer, by any path.
    pub(crate) last_seen: Option<Instant>,
    /// The time of the last datagram by the path that this member sends on.
    pub(crate) last_seen_on_route: Option<Instant>,
    /// The time of the last datagram from the advertised address, while that is not validated.
    pub(crate) last_seen_at_address: Option<Instant>,
    /// The number of sends in a series since the last datagram on the route, and when that began.
    pub(crate) unanswered: u32,
    pub(crate) unanswered_since: Instant,
}

impl Entry {
    fn note_sent(&mut self, bytes: usize, segment_bytes: usize, now: Instant) {
        self.sent_bytes += bytes as u64;
        if self.unanswered == 0 || now.since(self.sent) > SERIES_GAP {
            (self.unanswered, self.unanswered_since) = (0, now);
        }
        (self.sent, self.unanswered) = (now, self.unanswered.saturating_add(1));
        if segment_bytes > DATAGRAM_BYTES_MIN {
            self.large_sent = Some(now);
        }
    }

    fn note_received(&mut self, datagrams: &[Datagram<'_>], is_on_route: bool, now: Instant) {
        self.received_bytes += datagrams.iter().map(|it| it.bytes.len() as u64).sum::<u64>();
        self.last_seen = Some(now);
        if is_on_route {
            (self.last_seen_on_route, self.unanswered) = (Some(now), 0);
        }
    }
}

impl Ledger {
    /// Sets the timestamp with which subsequent sends and receives are recorded.
    pub(crate) const fn turn(&mut self, now: Instant) {
        self.now = now;
    }

    pub(crate) fn get(&self, address: SocketAddr) -> Option<&Entry> {
        self.entries.get(&canonical(address))
    }

    /// Iterates over the traffic counters of all tracked peer addresses, in arbitrary order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (SocketAddr, &Entry)> {
        self.entries.iter().map(|(address, entry)| (*address, entry))
    }

    /// Records `bytes` sent to `to` in datagrams of `segment_bytes`. If too many peers are tracked,
    /// evicts the least recently sent to.
    pub(crate) fn sent(&mut self, to: SocketAddr, bytes: usize, segment_bytes: usize) {
        let (to, now) = (canonical(to), self.now);
        if let Some(entry) = self.entries.get_mut(&to) {
            return entry.note_sent(bytes, segment_bytes, now);
        }
        if self.entries.len() >= ADDRESSES_MAX {
            let oldest = self.entries.iter().min_by_key(|(_, entry)| entry.sent);
            if let Some(oldest) = oldest.map(|(address, _)| *address) {
                self.entries.remove(&oldest);
            }
        }
        let mut entry = Entry { since: now, ..Entry::default() };
        entry.note_sent(bytes, segment_bytes, now);
        self.entries.insert(to, entry);
    }

    /// Records a datagram to the host `ip`. If too many are tracked, evicts the least recent.
    pub(crate) fn sent_to_host(&mut self, ip: IpAddr) {
        self.hosts.insert(ip.to_canonical(), self.now);
        if self.hosts.len() > ADDRESSES_MAX
            && let Some((oldest, _)) = self.hosts().max_by_key(|(ip, idle)| (*idle, *ip))
        {
            self.hosts.remove(&oldest);
        }
    }

    /// The time since the last datagram to the host `ip`. Without one it is the time since the
    /// start, since an earlier run may have sent to it.
    pub(crate) fn idle_time(&self, ip: IpAddr) -> Duration {
        self.now.since(self.hosts.get(&ip.to_canonical()).copied().unwrap_or(Instant::START))
    }

    /// Iterates over the hosts that were sent to and their idle times, in arbitrary order.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = (IpAddr, Duration)> {
        self.hosts.iter().map(|(ip, sent)| (*ip, self.now.since(*sent)))
    }

    /// Adds received datagrams to their senders' counters, mapping validated addresses to
    /// advertised ones. Untracked senders are ignored.
    pub(crate) fn received(&mut self, datagrams: &[Datagram<'_>], routes: &Routes) {
        for run in datagrams.chunk_by(|a, b| a.from == b.from) {
            let Some(source) = run.first().map(|first| canonical(first.from)) else { continue };
            let advertised = routes.advertised(source);
            if let Some(entry) = self.entries.get_mut(&advertised.unwrap_or(source)) {
                entry.note_received(
                    run,
                    advertised.is_some() || routes.path(source).is_none(),
                    self.now,
                );
                if advertised.is_none() {
                    entry.last_seen_at_address = entry.last_seen;
                }
            }
        }
    }

    /// Adds a forwarded datagram to the counters of the member that it is from.
    pub(crate) fn received_forwarded(&mut self, datagram: &Datagram<'_>, routes: &Routes) {
        if let Some(entry) = self.entries.get_mut(&datagram.from) {
            let is_on_route = matches!(routes.path(datagram.from), None | Some(Path::Via(_)));
            entry.note_received(std::slice::from_ref(datagram), is_on_route, self.now);
        }
    }

    pub(crate) fn report(&self) -> Vec<Traffic> {
        let ago = |at: Instant| self.now.since(at);
        let report = |(address, entry): (&SocketAddr, &Entry)| Traffic {
            address: *address,
            sent_bytes: entry.sent_bytes,
            received_bytes: entry.received_bytes,
            since: ago(entry.since),
            heard: entry.last_seen.map(ago),
        };
        self.entries.iter().map(report).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(port: u16) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], port))
    }

    #[test]
    fn traffic_is_tracked_only_for_addresses_that_were_sent_to() {
        let mut ledger = Ledger::default();
        ledger.turn(Instant::from_nanos(1_000));
        ledger.sent(at(1), 10, 10);
        ledger.sent(at(2), 20, 20);
        ledger.turn(Instant::from_nanos(3_000));
        let (mut a, mut b, mut c) = ([0; 7], [0; 5], [0; 9]);
        let datagram = |port, bytes| Datagram { from: at(port), bytes };
        let datagrams = [datagram(1, &mut a), datagram(1, &mut b), datagram(3, &mut c)];
        ledger.received(&datagrams, &Routes::default());
        ledger.sent(at(1), 1, 1);
        ledger.turn(Instant::from_nanos(4_000));
        let mut report = ledger.report();
        report.sort_by_key(|traffic| traffic.address);
        let ago = Duration::from_nanos;
        let (address, since) = (at(1), ago(3_000));
        let first =
            Traffic { address, sent_bytes: 11, received_bytes: 12, since, heard: Some(ago(1_000)) };
        let second =
            Traffic { address: at(2), sent_bytes: 20, received_bytes: 0, since, heard: None };
        assert_eq!(report, [first, second]);
    }

    #[test]
    fn a_full_traffic_counter_table_evicts_the_least_recently_used_address() {
        let mut ledger = Ledger::default();
        for (turn, port) in (1..).zip(0..=u16::try_from(ADDRESSES_MAX).unwrap()) {
            ledger.turn(Instant::from_nanos(turn));
            ledger.sent(at(port), 1, 1);
        }
        let report = ledger.report();
        assert_eq!(report.len(), ADDRESSES_MAX);
        assert!(report.iter().all(|traffic| traffic.address != at(0)));
    }
}
