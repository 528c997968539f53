//! Settings, a section per sub-protocol, and the one place where they are checked.
//!
//! Every default says where it comes from. [`Config::check`] returns [`Checked`], and a
//! [`Node`](crate::Node) takes nothing else, so no limit is checked twice.

use alloc::boxed::Box;
use alloc::sync::Arc;
use core::fmt;
use core::time::Duration;

use crate::crypto::Epoch;
use crate::crypto::identity::Chain;
use crate::rules::Policy;

/// The smallest allowed `datagram_bytes`: below it, a packet's signature proof and encryption
/// overhead leave too little space for content.
pub const DATAGRAM_BYTES_MIN: usize = 576;
/// The default of `multicast.give_up_rounds_max`.
pub(crate) const GIVE_UP_ROUNDS_MAX: u16 = 100;
/// The largest datagram: UDP's payload limit over IPv4.
pub const DATAGRAM_BYTES_MAX: usize = 65_507;
/// The largest message: 16 MiB.
pub const MESSAGE_BYTES_MAX: usize = 16 << 20;
/// The shortest interval between group key rotations, in nanoseconds: the command takes a second or
/// two to reach all members, and the old key is accepted for some seconds more.
const ROTATE_EVERY_MIN_NS: u64 = 10_000_000_000;

/// A node's settings.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Config {
    /// Settings of datagram size and encryption.
    pub link: LinkConfig,
    /// Settings of the cache of members' signed records.
    pub members: MembersConfig,
    /// Settings of multicast streams, loss repair and packet buffers.
    pub multicast: MulticastConfig,
    /// Settings of the hierarchical membership table.
    pub table: TableConfig,
    /// Settings of failure detection among the agents of one region.
    pub detector: DetectorConfig,
    /// Settings of peer discovery by announcements on the local network.
    pub discovery: DiscoveryConfig,
    /// Settings for transferring objects: values too large for a table row.
    pub objects: ObjectsConfig,
    /// Certified mode: only members with certificates are accepted. Default: off.
    pub security: Option<Box<Security>>,
    /// Whether to publish at `multicast.send_rate` without flow control. Default: no; the rate
    /// adapts to what most receivers can handle, up to that limit.
    pub fixed_pace: bool,
}

/// The settings of a member that authenticates with certificates. The trusted root certificates are
/// held separately, by its [`Crypto`](crate::crypto::Crypto).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Security {
    /// This member's own certificates.
    pub chain: Chain,
    /// The access rules for members. `None`: certified members may do everything.
    pub policy: Option<Policy>,
}

/// Settings of the link layer: datagram size and the group's encryption key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkConfig {
    /// The maximum UDP payload that this member sends, in bytes, including the signature proof and
    /// the authentication tag.
    ///
    /// Every member must be able to receive it, since a repair resends a packet unchanged. Default:
    /// 1,200, which every path carries. Loopback takes up to 65,507.
    pub datagram_bytes: usize,
    /// The generation (epoch) of the group key with which this member starts to encrypt.
    /// Default: 0.
    pub epoch: Epoch,
    /// The interval at which an authorized member rotates the group's encryption key, when
    /// certificates are in use. Default: zero, never. It must be at least 10 s, since rotations
    /// cannot overlap.
    pub rotate_every: Duration,
    /// In certified mode: whether this member starts with a random key, and so requests the group
    /// key at once. Default: no; it asks only after decrypting nothing for a while.
    pub keyless: bool,
}

/// Settings of the cache of members' signed records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MembersConfig {
    /// Maximum number of members' records kept, some 500 bytes each. When full, the member seen
    /// least recently is forgotten, and its record requested again when needed. Default: 32,768.
    pub records_max: usize,
}

/// Maximum number of observers that probe one agent, chosen so that a signed failure report from
/// each fits in one datagram.
pub(crate) const OBSERVERS_MAX: u32 = 10;

/// Settings of the failure detector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DetectorConfig {
    /// The timeout of a liveness probe; regular probes are sent at twice this interval. Zero
    /// disables failure detection. Default: 500 ms, as in the SWIM and Lifeguard measurements.
    pub probe_timeout: Duration,
    /// How many agents probe each agent for failure. Default: 10, of which 7 must agree to remove
    /// it (Rapid, section 4.1).
    pub observers: u32,
    /// The extra rejoin delay, in probe rounds, for an agent that was removed while its own probes
    /// were failing. It must stay healthy for the length of that outage plus this delay.
    /// Default: 10.
    pub return_rounds: u32,
}

/// Settings of the announcements by which agents on one network find each other.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DiscoveryConfig {
    /// The interval (turn) at which an agent decides at random whether to announce itself for
    /// discovery.
    ///
    /// In a system of any size, one agent does so about every ten turns, and all others receive it.
    /// Default: zero, no announcements; hosts with IP multicast use 1 s, as in van Renesse et al.,
    /// Middleware 1998.
    pub turn: Duration,
}

/// Settings of the hierarchical table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableConfig {
    /// The gossip interval of the membership table. Default: 1 s, as at the lowest level in the
    /// Astrolabe measurements.
    pub round: Duration,
    /// Rounds after which an unchanged table row is republished: a zone's by its representatives,
    /// an agent's by itself. With a failure detector, agents wait six times as long. Default: 10.
    pub refresh_rounds: u32,
    /// Rounds after which a row that is not refreshed is dropped; six times as many for an agent's
    /// row with a failure detector. Default: 40, four refreshes.
    pub silent_rounds: u32,
    /// Rounds for which the version of a dropped row is remembered, so that a partition that heals
    /// in that time does not bring the row back. Default: 3,600, an hour.
    pub gone_rounds: u32,
    /// Maximum bytes of table rows and row listings sent per gossip round. Default: 16 KiB, some 50
    /// rows.
    pub bytes_per_round: usize,
    /// Maximum number of live agents or zones in a zone; further ones are refused. Default: 4,096;
    /// zones of about 64 cost least.
    pub rows_max: usize,
}

/// Settings of objects: values that are too large for a row, and are fetched in bulk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectsConfig {
    /// The interval for which object transfers are budgeted; rounds begin at whole multiples of it
    /// on the host's clock. Default: 100 ms, as for multicast.
    pub round: Duration,
    /// The maximum bytes of object downloads requested per round, at most half of them from one
    /// source. Default: 16 MiB. Congestion control sets the actual rate below this limit.
    pub fetch_bytes_per_round: usize,
    /// The maximum bytes of objects uploaded to peers per round, at most half of them to one peer.
    /// Default: 16 MiB. The limit drops to 64 KiB while this member or the network path is
    /// overloaded.
    pub serve_bytes_per_round: usize,
    /// The memory limit for objects (large values) and their hashes, in bytes. At the limit, the
    /// oldest fetched objects are evicted, unless this agent's row or an active summary function
    /// refers to them. Default: 64 MiB, an untuned value that fits four maximum-size objects, not
    /// counting their hashes.
    pub store_bytes_max: usize,
}

/// The method by which new packets are first broadcast, before gossip repairs any losses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Dissemination {
    /// Per-sender trees over unicast, computed from the membership.
    #[default]
    Trees,
    /// IP multicast to the whole group.
    Multicast,
    /// Both: IP multicast, and trees for members that it does not reach.
    Both,
    /// No initial broadcast: packets arrive by gossip alone. For experiments.
    #[doc(hidden)]
    Gossip,
}

/// The point at which a new subscriber joins a stream that has already begun.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Start {
    /// Delivery starts at the next message sent.
    #[default]
    Live,
    /// Delivery starts at the oldest message that this member or its gossip partners still buffer.
    Buffered,
}

/// Which of a member's messages on a topic are kept for later subscribers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keep {
    /// Retains this many of the most recent messages.
    Last(usize),
    /// Retains the latest message of each key, and all messages sent since the oldest of these. A
    /// message's key is the part before the first occurrence of this separator byte, or the whole
    /// message.
    Latest(u8),
}

/// The target probability that a given member misses a given message: `10^-nines`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reliability {
    /// The number of nines in the delivery probability, 1 to 15: 3 means 99.9 %.
    pub nines: u8,
}

/// Settings of Bimodal Multicast.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MulticastConfig {
    /// The interval between multicast gossip rounds. Default: 100 ms, like `sweep` in Ensemble's
    /// PBCAST protocol.
    pub round: Duration,
    /// Whether gossip rounds are aligned to multiples of `round` on the host's clock, as the
    /// published analyses of synchronous gossip assume. Default: no; each member has its own phase.
    pub rounds_aligned: bool,
    /// The gossip fan-out: the number of digests sent per round. Default: 1, like `fanout` in
    /// Ensemble's PBCAST protocol.
    pub digest_fanout: u8,
    /// The target delivery probability, from which the number of repair rounds and the buffering
    /// time are derived. Default: nine nines.
    pub reliability: Reliability,
    /// The minimum number of gossip rounds before a missing packet is declared lost. Default: 20,
    /// like `stale` in the PBCAST protocol.
    pub give_up_rounds_min: u16,
    /// The maximum number of gossip rounds before a missing packet is declared lost, regardless of
    /// the loss rate. Default: 100.
    pub give_up_rounds_max: u16,
    /// The number of rounds without a repair request after which a packet that all members seem to
    /// have is freed, except by the members chosen to buffer it long-term. Default: 5, an untuned
    /// value between the RRMP protocol's one round trip and ZBCAST's 20 rounds (`idle`).
    pub idle_rounds: u16,
    /// The number of members per region that buffer each packet for late repairs; 0 means all
    /// members. With several regions, it falls by 0.5 for each doubling of the group's size, to a
    /// minimum of two. Default: 6, which would leave 0.25 % of packets unbuffered if members chose
    /// independently [Ozkasap et al. 1999].
    pub long_term_bufferers: u16,
    /// The size limit of the packet buffers in bytes, at which the oldest packet is evicted.
    /// Default: 32 MiB. Unless it is lowered, buffers may grow to 128 MiB while a member catches
    /// up, or to hold two rounds of a fast stream.
    pub buffer_bytes_max: usize,
    /// The maximum bytes that this member retransmits per round. Default: 256 KiB, ten times what
    /// 20 % loss requires at 1,000 messages/s of 1 KB. With the default, members of a small group
    /// may exceed it for a fast stream, up to 16 MiB in total.
    pub repair_bytes_per_round: usize,
    /// The maximum bytes of missing packets that this member requests per round. Default: 256 KiB.
    /// To catch up after a process pause, the limit grows up to 32-fold as long as peers answer.
    pub solicit_bytes_per_round: usize,
    /// Whether missing packets are requested as soon as a later one arrives, not only when a gossip
    /// digest lists them. Default: yes. The Bimodal Multicast paper's model, on which the
    /// reliability analysis rests, has this off.
    pub solicit_on_arrival: bool,
    /// Whether old packets are retransmitted unasked to a peer whose gossip digest shows that it
    /// lacks them. Default: yes.
    pub push_old: bool,
    /// Whether missing packets are requested from a peer whose gossip digest lists them. Default:
    /// yes. Turn it off only to measure its effect.
    #[doc(hidden)]
    pub pull_offered: bool,
    /// How long to wait for a reordered packet before requesting its retransmission; this initial
    /// value then adapts. Default: 2 ms (LAN).
    pub gap_wait: Duration,
    /// The shortest time between two retransmission requests for one packet. Default: 10 ms (LAN).
    pub solicit_retry: Duration,
    /// How long a stream must be quiet before its newest packets are announced to a random member,
    /// so that a lost last packet is found before the next round. Default: 10 ms; zero: never.
    pub tail_wait: Duration,
    /// The method by which new packets are first broadcast. Default: unicast trees.
    pub dissemination: Dissemination,
    /// The fan-out of the multicast trees. Default: 8, which reaches 64 members in two levels.
    pub tree_arity: u8,
    /// Whether each zone also receives packets through a backup representative, over a separate
    /// tree, so that one lost packet or stalled member does not delay a region. The backup forwards
    /// them to the top of its region's tree. This costs about one more copy per eight members, and
    /// has no effect without regions. Default: off for LAN; on for WAN, where a repair takes tens
    /// of milliseconds.
    pub tree_spares: bool,
    /// Maximum publishing rate in bytes per second, including packet overhead. Default: 1 GiB/s,
    /// capped at 64 MiB/s without flow control or until receivers report that they can take more.
    pub send_rate: u64,
    /// The burst size of the publishing rate limit, in bytes. Default: 1 MiB.
    pub send_burst_bytes: usize,
    /// Bytes of messages that may wait to be sent; when full, publishing is refused. Default: 20
    /// MiB, more than one message of the largest size.
    pub send_queue_bytes: usize,
    /// Maximum rate at which this member is sent packets, in bytes per second. If others publish
    /// more, it gets an even sample, and gaps for the rest. Default: zero, no limit.
    pub receive_rate_max: u64,
    /// The maximum number of active incoming streams. Above it, the least active are made idle
    /// early, and their missing packets are reported as lost. Default: 65,536.
    pub streams_max: usize,
}

impl Default for LinkConfig {
    fn default() -> Self {
        Self { datagram_bytes: 1200, epoch: Epoch(0), rotate_every: Duration::ZERO, keyless: false }
    }
}

impl Default for MembersConfig {
    fn default() -> Self {
        Self { records_max: 32_768 }
    }
}

impl Default for DetectorConfig {
    fn default() -> Self {
        Self { probe_timeout: Duration::from_millis(500), observers: 10, return_rounds: 10 }
    }
}

impl DetectorConfig {
    /// Returns settings that disable the failure detector, so that agents are removed only when
    /// their membership table rows expire.
    #[must_use]
    pub fn off() -> Self {
        Self { probe_timeout: Duration::ZERO, ..Self::default() }
    }
}

impl Default for ObjectsConfig {
    fn default() -> Self {
        Self {
            round: Duration::from_millis(100),
            fetch_bytes_per_round: 16 << 20,
            serve_bytes_per_round: 16 << 20,
            store_bytes_max: 64 << 20,
        }
    }
}

impl ObjectsConfig {
    /// The name, value, minimum and maximum of each setting, for validation.
    fn rules(&self) -> [(&'static str, u64, u64, u64); 4] {
        let round = u64::try_from(self.round.as_nanos()).unwrap_or(u64::MAX);
        let (fetch, serve) = (self.fetch_bytes_per_round, self.serve_bytes_per_round);
        // Half of the lowest budget pays for a whole datagram, so that any piece can be sent.
        [
            ("objects.round", round, 1_000_000, 3_600_000_000_000),
            ("objects.fetch_bytes_per_round", fetch as u64, 1 << 12, 1 << 30),
            ("objects.serve_bytes_per_round", serve as u64, 1 << 12, 1 << 30),
            ("objects.store_bytes_max", self.store_bytes_max as u64, 1 << 13, 1 << 36),
        ]
    }
}

impl Default for TableConfig {
    fn default() -> Self {
        Self {
            round: Duration::from_secs(1),
            refresh_rounds: 10,
            silent_rounds: 40,
            gone_rounds: 3600,
            bytes_per_round: 16 << 10,
            rows_max: 4096,
        }
    }
}

impl Default for MulticastConfig {
    fn default() -> Self {
        Self::lan()
    }
}

/// The default of [`MulticastConfig::send_rate`].
const SEND_RATE: u64 = 1 << 30;
/// The default send rate in bytes per second until receivers report that they can take more.
const UNGUIDED_RATE: u64 = 64 << 20;

/// The default of [`MulticastConfig::repair_bytes_per_round`].
pub(crate) const REPAIR_BYTES: usize = 256 << 10;

/// The default of [`MulticastConfig::streams_max`].
pub(crate) const STREAMS_MAX: usize = 65_536;

/// The default of [`MulticastConfig::buffer_bytes_max`].
const BUFFER_BYTES: usize = 32 << 20;

impl MulticastConfig {
    /// Returns the raised size limit of the packet buffers, in bytes, that applies while any member
    /// catches up on missed packets.
    #[must_use]
    pub fn catch_up_bytes_max(&self) -> usize {
        let is_lowered = self.buffer_bytes_max < BUFFER_BYTES;
        if is_lowered { self.buffer_bytes_max } else { self.buffer_bytes_max.max(4 * BUFFER_BYTES) }
    }

    /// Returns the send rate limit, in bytes per second, that applies without flow control
    /// feedback. It is the configured rate or, by default, one that fits a receiver's buffers.
    pub(crate) const fn unguided_rate(&self) -> u64 {
        if self.send_rate == SEND_RATE { UNGUIDED_RATE } else { self.send_rate }
    }

    /// Returns multicast settings for a LAN, with latencies of about a millisecond.
    #[must_use]
    pub const fn lan() -> Self {
        Self {
            round: Duration::from_millis(100),
            rounds_aligned: false,
            digest_fanout: 1,
            reliability: Reliability { nines: 9 },
            give_up_rounds_min: 20,
            give_up_rounds_max: GIVE_UP_ROUNDS_MAX,
            idle_rounds: 5,
            long_term_bufferers: 6,
            buffer_bytes_max: BUFFER_BYTES,
            repair_bytes_per_round: REPAIR_BYTES,
            solicit_bytes_per_round: 256 << 10,
            solicit_on_arrival: true,
            push_old: true,
            pull_offered: true,
            gap_wait: Duration::from_millis(2),
            solicit_retry: Duration::from_millis(10),
            tail_wait: Duration::from_millis(10),
            dissemination: Dissemination::Trees,
            tree_arity: 8,
            tree_spares: false,
            send_rate: SEND_RATE,
            send_burst_bytes: 1 << 20,
            send_queue_bytes: 20 << 20,
            receive_rate_max: 0,
            streams_max: STREAMS_MAX,
        }
    }

    /// Returns multicast settings for a WAN, with latencies of tens of milliseconds.
    #[must_use]
    pub const fn wan() -> Self {
        Self {
            // About one trip between members: until then, a packet that seems missing is most often
            // on its way.
            gap_wait: Duration::from_millis(45),
            solicit_retry: Duration::from_millis(45),
            tail_wait: Duration::from_millis(8),
            tree_spares: true,
            ..Self::lan()
        }
    }

    pub(crate) const fn tree_shape(&self) -> TreeShape {
        TreeShape { arity: self.tree_arity as usize, has_spares: self.tree_spares }
    }
}

/// The fan-out and redundancy of the per-sender multicast trees.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TreeShape {
    /// The maximum number of children per member in a multicast tree.
    pub(crate) arity: usize,
    /// Whether a second representative of each zone also forwards packets, for redundancy.
    pub(crate) has_spares: bool,
}

/// Node settings that have passed validation. A node accepts only this type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checked(Arc<Config>);

impl Config {
    /// Returns node settings for a LAN, with latencies of about a millisecond.
    #[must_use]
    pub fn lan() -> Self {
        Self::default()
    }

    /// Returns node settings for a WAN, with latencies of tens of milliseconds.
    #[must_use]
    pub fn wan() -> Self {
        Self { multicast: MulticastConfig::wan(), ..Self::default() }
    }

    /// Validates that every setting lies within its allowed range.
    ///
    /// # Errors
    /// The first setting out of its range, and that range.
    pub fn check(self) -> Result<Checked, ConfigError> {
        let multicast = &self.multicast;
        let nanos = |duration: Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        let ms = 1_000_000;
        let (table, detector) = (&self.table, &self.detector);
        // Zero, never, is allowed too.
        let rotate_every = match nanos(self.link.rotate_every) {
            0 => u64::MAX,
            nanos => nanos,
        };
        let rules: [(&'static str, u64, u64, u64); 26] = [
            (
                "link.datagram_bytes",
                self.link.datagram_bytes as u64,
                DATAGRAM_BYTES_MIN as u64,
                DATAGRAM_BYTES_MAX as u64,
            ),
            ("link.rotate_every", rotate_every, ROTATE_EVERY_MIN_NS, u64::MAX),
            ("members.records_max", self.members.records_max as u64, 16, 1 << 20),
            ("multicast.round", nanos(multicast.round), ms, 3_600_000 * ms),
            ("multicast.digest_fanout", multicast.digest_fanout.into(), 1, 16),
            ("multicast.reliability", multicast.reliability.nines.into(), 1, 15),
            (
                "multicast.give_up_rounds_min",
                multicast.give_up_rounds_min.into(),
                2,
                multicast.give_up_rounds_max.into(),
            ),
            ("multicast.give_up_rounds_max", multicast.give_up_rounds_max.into(), 2, 10_000),
            ("multicast.idle_rounds", multicast.idle_rounds.into(), 2, 10_000),
            ("multicast.buffer_bytes_max", multicast.buffer_bytes_max as u64, 1 << 16, 1 << 36),
            (
                "multicast.repair_bytes_per_round",
                multicast.repair_bytes_per_round as u64,
                self.link.datagram_bytes as u64,
                1 << 30,
            ),
            ("multicast.tree_arity", multicast.tree_arity.into(), 1, 64),
            ("multicast.send_rate", multicast.send_rate, 1, 1 << 40),
            ("multicast.send_queue_bytes", multicast.send_queue_bytes as u64, 1 << 10, 1 << 32),
            ("multicast.receive_rate_max", multicast.receive_rate_max, 0, 1 << 40),
            ("multicast.streams_max", multicast.streams_max as u64, 1, 1 << 20),
            ("table.round", nanos(table.round), ms, 3_600_000 * ms),
            ("table.refresh_rounds", table.refresh_rounds.into(), 1, 10_000),
            (
                "table.silent_rounds",
                table.silent_rounds.into(),
                u64::from(table.refresh_rounds) * 2,
                1_000_000,
            ),
            (
                "table.gone_rounds",
                table.gone_rounds.into(),
                table.silent_rounds.into(),
                u32::MAX.into(),
            ),
            ("table.bytes_per_round", table.bytes_per_round as u64, 1 << 11, 1 << 30),
            ("table.rows_max", table.rows_max as u64, 2, 1 << 20),
            ("detector.probe_timeout", nanos(detector.probe_timeout), 0, 3_600_000 * ms),
            ("detector.observers", detector.observers.into(), 2, OBSERVERS_MAX.into()),
            ("detector.return_rounds", detector.return_rounds.into(), 0, 1_000_000),
            ("discovery.turn", nanos(self.discovery.turn), 0, 3_600_000 * ms),
        ];
        let mut rules = rules.into_iter().chain(self.objects.rules());
        match rules.find(|(_, value, low, high)| value < low || value > high) {
            Some((setting, value, low, high)) => Err(ConfigError { setting, value, low, high }),
            None => Ok(Checked(Arc::new(self))),
        }
    }
}

impl Checked {
    /// Returns the validated settings.
    #[must_use]
    pub fn get(&self) -> &Config {
        &self.0
    }
}

/// A setting out of its range. Durations are in nanoseconds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigError {
    /// The setting's path, such as `multicast.round`.
    pub setting: &'static str,
    /// The rejected value.
    pub value: u64,
    /// The lowest allowed value.
    pub low: u64,
    /// The highest allowed value.
    pub high: u64,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { setting, value, low, high } = self;
        write!(formatter, "{setting} is {value}; it must lie between {low} and {high}")
    }
}

impl core::error::Error for ConfigError {}
