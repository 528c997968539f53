//! The simulated network: delay, loss and the other faults that datagrams meet.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::Prng;

use crate::host::{PORT, member_at};
use crate::queue::nanos;
use crate::topology::Topology;

/// Properties of the network, the same on every path. Shares are in parts per million.
#[derive(Debug, Clone)]
pub struct Network {
    /// The shortest delay, one way.
    pub delay_min: Duration,
    /// The maximum one-way delay. Each datagram's delay is uniform between the minimum and this
    /// value, so datagrams can be reordered.
    pub delay_max: Duration,
    /// The probability, in parts per million, that a datagram is lost, independently at each
    /// receiver.
    pub loss_ppm: u32,
    /// Bursts of loss, separate for each path.
    pub burst: Option<Burst>,
    /// The probability, in parts per million, that a datagram arrives twice.
    pub duplicate_ppm: u32,
    /// The probability, in parts per million, that a datagram arrives with flipped bits, truncated,
    /// or spliced with another.
    pub corrupt_ppm: u32,
    /// The probability, in parts per million, that a datagram's arrival triggers the replay of an
    /// earlier datagram between any two members.
    pub replay_ppm: u32,
    /// The network partition that each member is in. Different partitions can't reach each other.
    /// Empty means that the network is not partitioned.
    pub parts: Vec<u8>,
    /// Additional datagram loss for individual members, by member index.
    pub lossy: BTreeMap<usize, Lossy>,
    /// Paths, as (from, to), that carry nothing in this direction.
    pub blocked: BTreeSet<(usize, usize)>,
    /// A graph of links that determines delay and loss, and disables duplication, damage and
    /// replay. With `None`, all paths use `delay_min` and `delay_max`.
    pub topology: Option<Arc<Topology>>,
    /// Members behind a NAT or a firewall.
    pub doors: BTreeMap<usize, Door>,
    /// Bandwidth limits on individual members' access links, by member index.
    pub thin: BTreeMap<usize, Thin>,
}

/// A member's bandwidth-limited access link, through which all its traffic passes.
#[derive(Debug, Clone, Default)]
pub struct Thin {
    /// The bandwidth limit on the member's outgoing traffic, if any.
    pub from: Option<Pipe>,
    /// The bandwidth limit on the member's incoming traffic, if any.
    pub to: Option<Pipe>,
}

/// One direction of a link: its rate, and the queue in front of it.
#[derive(Debug, Clone)]
pub struct Pipe {
    bytes_per_second: u64,
    queue_bytes: u64,
    /// The time, in nanoseconds, at which the link will have transmitted everything in its queue.
    free_at: u64,
}

/// Bytes of the headers of IPv4 and UDP.
const HEADER_BYTES: u64 = 28;

impl Pipe {
    /// Creates one direction of a bandwidth-limited link, with an empty queue. A rate of 0 is
    /// raised to 1 byte per second.
    #[must_use]
    pub const fn new(bytes_per_second: u64, queue_bytes: u64) -> Self {
        let bytes_per_second = if bytes_per_second == 0 { 1 } else { bytes_per_second };
        Self { bytes_per_second, queue_bytes, free_at: 0 }
    }

    /// Queues a datagram on the link at `now`. Returns the nanoseconds until it has been
    /// transmitted, or `None` if the queue is full and drops it.
    pub(crate) fn pass(&mut self, bytes: usize, now: u64) -> Option<u64> {
        let rate = u128::from(self.bytes_per_second);
        let nanos = |bytes: u64| u128::from(bytes) * 1_000_000_000 / rate;
        let waits = self.free_at.saturating_sub(now);
        if u128::from(waits) > nanos(self.queue_bytes) {
            return None;
        }
        let takes = u64::try_from(nanos(bytes as u64 + HEADER_BYTES)).ok()?;
        self.free_at = now + waits + takes;
        Some(waits + takes)
    }
}

/// A simulated NAT or firewall in front of a member, with an optional relay outside it. Only the
/// port is translated, because each simulated member has its own IP address.
#[derive(Debug, Clone, Default)]
pub struct Door {
    /// The member's port as others see it.
    pub port: u16,
    /// The senders that the firewall lets in.
    pub lets_in: LetsIn,
    /// The relay's port, at which the member is always reachable.
    pub relay: Option<u16>,
    /// Members to which this member has sent from its own socket.
    pub known: BTreeSet<usize>,
}

/// The senders that a firewall lets in.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum LetsIn {
    /// The firewall lets in all senders: endpoint-independent filtering (RFC 4787, section 5).
    #[default]
    Everybody,
    /// The firewall lets in only members that this member has sent to, and only from the port that
    /// it sent to.
    Known,
    /// The firewall blocks all incoming datagrams.
    Nobody,
}

/// Additional loss at one member, in parts per million.
#[derive(Debug, Clone, Copy, Default)]
pub struct Lossy {
    /// The probability that an incoming datagram is lost, in parts per million.
    pub in_ppm: u32,
    /// The probability that an outgoing datagram is lost, in parts per million.
    pub out_ppm: u32,
}

/// The Gilbert-Elliott model over time: a path is bad in some slots, and loses more in them.
#[derive(Debug, Clone, Copy)]
pub struct Burst {
    /// The length of a time slot, during which a path is either good or bad (lossy).
    pub slot: Duration,
    /// The fraction of time slots in which a path has a burst of loss, in parts per million.
    pub bad_ppm: u32,
    /// The probability that a datagram is lost during a burst of loss, in parts per million.
    pub loss_ppm: u32,
}

impl Default for Network {
    fn default() -> Self {
        Self {
            delay_min: Duration::from_micros(50),
            delay_max: Duration::from_micros(250),
            loss_ppm: 0,
            burst: None,
            duplicate_ppm: 0,
            corrupt_ppm: 0,
            replay_ppm: 0,
            parts: Vec::new(),
            lossy: BTreeMap::new(),
            blocked: BTreeSet::new(),
            topology: None,
            doors: BTreeMap::new(),
            thin: BTreeMap::new(),
        }
    }
}

/// Datagrams kept for replay: a bounded sample of all that were sent.
const CAPTURED_MAX: usize = 512;

/// Datagrams captured for replay.
#[derive(Debug, Default)]
pub(crate) struct Captured {
    datagrams: Vec<Arc<[u8]>>,
}

impl Captured {
    pub(crate) fn keep(&mut self, datagram: &Arc<[u8]>, rng: &mut Prng) {
        if self.datagrams.len() < CAPTURED_MAX {
            self.datagrams.push(Arc::clone(datagram));
        } else if let Some(slot) = self.datagrams.get_mut(rng.index(CAPTURED_MAX)) {
            *slot = Arc::clone(datagram);
        }
    }

    pub(crate) fn draw(&self, rng: &mut Prng) -> Option<Arc<[u8]>> {
        self.datagrams.get(rng.index(self.datagrams.len())).cloned()
    }
}

impl Network {
    /// Whether the simulated firewalls let a datagram from member `from` reach `address`. `fresh`
    /// means that its source port has never been sent to.
    pub(crate) fn opens(&self, from: usize, address: SocketAddr, fresh: bool) -> bool {
        if self.doors.is_empty() {
            return true;
        }
        let port = address.port();
        match self.doors.get(&member_at(address)) {
            None => port == PORT,
            Some(door) if door.relay == Some(port) => true,
            Some(door) if door.port != port => false,
            Some(door) => match door.lets_in {
                LetsIn::Everybody => true,
                LetsIn::Known => !fresh && door.known.contains(&from),
                LetsIn::Nobody => false,
            },
        }
    }

    /// Records in the NAT or firewall of `from` that it sent to `to`. Returns the sender's external
    /// port, or `None` if it has no NAT or firewall.
    pub(crate) fn leaves(&mut self, from: usize, to: usize) -> Option<u16> {
        let door = self.doors.get_mut(&from)?;
        door.known.insert(to);
        Some(door.port)
    }

    /// Returns the sender's bandwidth-limited uplink, if it has one.
    pub(crate) fn link_from(&mut self, from: usize) -> Option<&mut Pipe> {
        self.thin.get_mut(&from)?.from.as_mut()
    }

    /// Returns the receiver's bandwidth-limited downlink, if it has one.
    pub(crate) fn link_to(&mut self, to: usize) -> Option<&mut Pipe> {
        self.thin.get_mut(&to)?.to.as_mut()
    }

    /// Whether a datagram sent at `at` (nanoseconds) arrives.
    pub(crate) fn carries(&self, from: usize, to: usize, at: u64, rng: &mut Prng) -> bool {
        if self.loss_ppm > 0 && rng.chance_ppm(self.loss_ppm) {
            return false;
        }
        if !self.parts.is_empty() && self.parts.get(from) != self.parts.get(to) {
            return false;
        }
        if !self.blocked.is_empty() && self.blocked.contains(&(from, to)) {
            return false;
        }
        if !self.lossy.is_empty() {
            let out_ppm = self.lossy.get(&from).map_or(0, |lossy| lossy.out_ppm);
            let in_ppm = self.lossy.get(&to).map_or(0, |lossy| lossy.in_ppm);
            if rng.chance_ppm(out_ppm) || rng.chance_ppm(in_ppm) {
                return false;
            }
        }
        let Some(burst) = self.burst else { return true };
        let slot = u128::from(at) / burst.slot.as_nanos().max(1);
        let path = (from as u64) << 32 | to as u64;
        let drawn = crate::crypto::mix(path, &slot.to_le_bytes()) % 1_000_000;
        drawn >= u64::from(burst.bad_ppm) || !rng.chance_ppm(burst.loss_ppm)
    }

    pub(crate) fn delay(&self, rng: &mut Prng) -> u64 {
        let (least, most) = (nanos(self.delay_min), nanos(self.delay_max));
        least + rng.below(most.saturating_sub(least) + 1)
    }
}

/// Damages a datagram: flips up to 64 bits, cuts it short, or splices it with another's end.
pub fn damage(datagram: &[u8], other: Option<&[u8]>, rng: &mut Prng) -> Vec<u8> {
    let mut bytes = datagram.to_vec();
    match rng.below(4) {
        0 => bytes.truncate(rng.index(bytes.len())),
        1 => {
            let at = rng.index(bytes.len());
            bytes.truncate(at);
            let other = other.unwrap_or(&[0xa5; 40]);
            bytes.extend_from_slice(other.split_at(at.min(other.len())).1);
        }
        _ => {
            for _ in 0..=rng.below(64) {
                let at = rng.index(bytes.len());
                let bit = rng.below(8);
                for byte in bytes.iter_mut().skip(at).take(1) {
                    *byte ^= 1 << bit;
                }
            }
        }
    }
    if bytes == datagram {
        for byte in bytes.iter_mut().take(1) {
            *byte ^= 0x40;
        }
    }
    bytes
}
