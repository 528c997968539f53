//! Settings of an ad hoc node, and the times that follow from them.

use core::fmt;
use core::time::Duration;

use super::frame::{PACKET_HEAD_MAX, PARTS_MAX};
use super::seal::SEAL_BYTES_MAX;
use crate::crypto::Epoch;

/// How a new packet reaches other nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Spread {
    /// Every node repeats the packet.
    Flood,
    /// A node repeats a packet unless its neighbours have received it from others.
    #[default]
    Relays,
    /// The nodes on one tree between all members repeat it: MAODV.
    Tree,
}

/// Settings of an ad hoc node. All nodes of a network need the same `spread` and `frame_bytes`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// How new packets spread.
    pub spread: Spread,
    /// The most that this node sends, of all kinds together. Default: 50,000, a fifth of 2 Mbit/s.
    pub air_bytes_per_second: u32,
    /// The largest datagram. Default: 1,200.
    pub frame_bytes: usize,
    /// How long after its publication a packet is kept. Default: 10 minutes.
    pub keep: Duration,
    /// The memory for kept packets. Default: 4 MiB.
    pub keep_bytes: usize,
    /// How long a reader waits for a missing packet before it gets a gap. Default: 2 minutes.
    pub wait: Duration,
    /// Whether this node keeps and fetches all topics, and not only those that it reads.
    pub carries: bool,
    /// Whether missed packets are repaired. Only comparisons turn this off.
    pub repairs: bool,
    /// The time between two hellos; more if the budget is small. Default: 1 s.
    pub hello: Duration,
    /// The group key under which this node seals.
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

    /// The largest message.
    #[must_use]
    pub const fn message_bytes_max(&self) -> usize {
        self.part_bytes() * PARTS_MAX as usize
    }

    /// Bytes of a message in one packet.
    pub(super) const fn part_bytes(&self) -> usize {
        self.capacity().saturating_sub(PACKET_HEAD_MAX)
    }

    /// Bytes of frames in one datagram.
    pub(super) const fn capacity(&self) -> usize {
        self.frame_bytes.saturating_sub(SEAL_BYTES_MAX)
    }

    /// The time in which the budget allows so many bytes.
    pub(super) fn time_of(&self, bytes: usize) -> Duration {
        Duration::from_secs(bytes as u64) / self.air_bytes_per_second
    }

    /// The unit of short waits. It grows on slow carriers.
    pub(super) fn tick(&self) -> Duration {
        self.time_of(200).max(Duration::from_millis(4))
    }

    /// The time between two hellos, and the unit of long waits.
    #[must_use]
    pub fn beat(&self) -> Duration {
        self.hello.max(self.tick() * 10)
    }
}
