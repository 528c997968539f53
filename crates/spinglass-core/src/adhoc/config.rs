//! Settings of an ad hoc node, and the times that follow from them.

use core::fmt;
use core::time::Duration;

use super::frame::{PACKET_HEAD_MAX, PARTS_MAX};
use super::seal::SEAL_BYTES_MAX;
use crate::crypto::Epoch;

/// The strategy for forwarding a new packet through an ad hoc (wireless mesh) network.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Spread {
    /// Every node rebroadcasts each new packet.
    Flood,
    /// A node rebroadcasts a packet unless its neighbours have already received it from other
    /// nodes.
    #[default]
    Relays,
    /// Only the nodes on a shared multicast tree that connects all members rebroadcast a packet, as
    /// in MAODV.
    Tree,
}

/// Settings of an ad hoc node. All nodes of a network need the same `spread` and `frame_bytes`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// The forwarding strategy for new packets: flooding, selective relaying or a multicast tree.
    pub spread: Spread,
    /// This node's transmission budget for all traffic, in bytes per second. Default: 50,000, a
    /// fifth of 2 Mbit/s.
    pub air_bytes_per_second: u32,
    /// The maximum size of a datagram, in bytes. Default: 1,200.
    pub frame_bytes: usize,
    /// How long a packet is retained for repair after its publication. Default: 10 minutes.
    pub keep: Duration,
    /// The memory limit for packets retained for repair, in bytes. Default: 4 MiB.
    pub keep_bytes: usize,
    /// How long a subscriber waits for a missing packet before the loss is reported as a gap.
    /// Default: 2 minutes.
    pub wait: Duration,
    /// Whether this node retains and fetches packets of all topics for other nodes, not only of
    /// those that it subscribes to.
    pub carries: bool,
    /// Whether missed packets are requested from other nodes. Turn this off only for comparative
    /// experiments.
    pub repairs: bool,
    /// The interval between hello beacons to neighbours, lengthened if `air_bytes_per_second` is
    /// low. Default: 1 s.
    pub hello: Duration,
    /// The epoch (generation number) of the group key with which this node encrypts datagrams.
    pub epoch: Epoch,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            spread: Spread::default(),
            air_bytes_per_second: 50_000,
            frame_bytes: 1200,
            keep: Duration::from_secs(600),
            keep_bytes: 4 << 20,
            wait: Duration::from_secs(120),
            carries: true,
            repairs: true,
            hello: Duration::from_secs(1),
            epoch: Epoch(0),
        }
    }
}

/// A setting is out of range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BadConfig(pub(super) &'static str);

impl fmt::Display for BadConfig {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.0)
    }
}

impl core::error::Error for BadConfig {}

impl Config {
    pub(super) fn check(&self) -> Result<(), BadConfig> {
        let rules = [
            ((200..=1400).contains(&self.frame_bytes), "a frame has 200 to 1400 bytes"),
            (
                self.air_bytes_per_second as usize >= self.frame_bytes,
                "the budget is below one frame a second: raise it, or make frames smaller",
            ),
            ((10..=86_400).contains(&self.keep.as_secs()), "packets are kept for 10s to 24h"),
            ((1 << 18..=1 << 30).contains(&self.keep_bytes), "kept packets get 256 KiB to 1 GiB"),
            ((100..=60_000).contains(&self.hello.as_millis()), "hellos are 100ms to 1m apart"),
        ];
        rules.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, why)| Err(BadConfig(why)))
    }

    /// Returns the maximum size of a message in bytes, which depends on `frame_bytes`.
    #[must_use]
    pub const fn message_bytes_max(&self) -> usize {
        self.part_bytes() * PARTS_MAX as usize
    }

    /// Returns the maximum number of message payload bytes that one packet carries.
    pub(super) const fn part_bytes(&self) -> usize {
        self.capacity().saturating_sub(PACKET_HEAD_MAX)
    }

    /// Returns the bytes available for frames in one datagram, after the encryption overhead.
    pub(super) const fn capacity(&self) -> usize {
        self.frame_bytes.saturating_sub(SEAL_BYTES_MAX)
    }

    /// Returns how long sending `bytes` takes at the rate `air_bytes_per_second`.
    pub(super) fn time_of(&self, bytes: usize) -> Duration {
        Duration::from_secs(bytes as u64) / self.air_bytes_per_second
    }

    /// Returns the base unit of short protocol delays: the time to send 200 bytes, but at least 4
    /// ms, so it grows on slow links.
    pub(super) fn tick(&self) -> Duration {
        self.time_of(200).max(Duration::from_millis(4))
    }

    /// Returns the effective interval between hello beacons, which is also the base unit of long
    /// protocol timeouts.
    #[must_use]
    pub fn beat(&self) -> Duration {
        self.hello.max(self.tick() * 10)
    }
}
