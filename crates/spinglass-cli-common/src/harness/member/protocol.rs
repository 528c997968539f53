//! The protocol between a controller (`demo`, `bench`, `lab --real`) and a member's process: a JSON
//! object per line, commands on the member's standard input, reports on its standard output.
//!
//! ```text
//!  controller ── Setup ─────────────▶ member       settings of the node
//!            ◀─ About ──────────────              from another system's member alone
//!            ◀─ Bound ──────────────              the address where it receives
//!            ── Await ─────────────▶
//!            ◀─ Ready ──────────────              enough members are known
//!            ── Step ──────────────▶              to all members: count afresh from here
//!            ── Emit / Eager / Stream / Line ▶    to senders alone
//!            ◀─ Published ──────────
//!            ◀─ Progress ...                      at each interval, if asked for
//!            ── Load / Install ────▶              the table's part: see the demo
//!            ◀─ Changed / Root ...
//!            ── Watch ─────────────▶              until the root has a value
//!            ◀─ Reached ────────────
//!            ── Tell ──────────────▶
//!            ◀─ Tally ──────────────              all counts of this step
//! ```
//!
//! A closed standard input ends the member. docs/lab/add-a-system.md says which part of the
//! protocol other systems' members need.

use std::net::SocketAddr;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The settings of a benchmark member process, which it reads from the first line of its standard
/// input.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Setup {
    /// The addresses of existing members through which to join; empty for the first member.
    pub seeds: Vec<SocketAddr>,
    /// The group's key. It must never be in a command line, which others can read.
    pub group_key: [u8; 32],
    /// The maximum datagram size in bytes; `None` uses the default for the network path.
    pub datagram_bytes: Option<usize>,
    /// The group's IP multicast address; `None` if packets are sent by unicast.
    pub multicast: Option<SocketAddr>,
    /// The probability, from 0 to 1, of dropping each incoming packet to simulate loss.
    pub drop_probability: f64,
    /// The delivery reliability target as a number of nines, such as 6 for a miss probability of
    /// 10^-6; `None` uses the default.
    pub nines: Option<u8>,
    /// Whether to use a plain socket instead of a node, only counting incoming datagrams or sending
    /// a flood.
    pub raw: bool,
    /// The interval between reports of progress, in milliseconds; 0 for no reports.
    pub progress_ms: u64,
    /// Record the node's inputs to this file.
    pub record: Option<PathBuf>,
    /// The regions to which benchmark members are assigned round-robin; if empty, all are in the
    /// root zone.
    pub regions: Vec<String>,
    /// The benchmark member's index, which selects its region, its certificate and the fraction of
    /// messages that it subscribes to.
    pub index: usize,
    /// The gossip interval of the fleet-wide table, in milliseconds; 0 for the default.
    pub table_round_ms: u64,
    /// The multicast gossip interval, in milliseconds; 0 for the default.
    #[serde(default)]
    pub round_ms: u64,
    /// Whether flow control adapts the send rate to what most receivers can handle, instead of
    /// using the commanded rate.
    #[serde(default)]
    pub finds_pace: bool,
    /// The address to receive on; `None` is any port on loopback.
    pub bind: Option<SocketAddr>,
    /// The file in which the member persists its state and its known peers across restarts.
    pub state: Option<PathBuf>,
    /// Whether to always receive replies on the main port, instead of opening extra reply ports
    /// during a flood.
    pub fixed_port: bool,
    /// The directory with all members' certificates.
    pub credentials: Option<PathBuf>,
    /// Whether to start without the group key, and obtain it from another member by presenting a
    /// certificate.
    pub keyless: bool,
    /// Whether the member starts to act maliciously when the first measurement step begins.
    pub hostile: bool,
    /// The fraction of the topic's messages that each member subscribes to, assigned round-robin;
    /// if empty, all receive everything.
    #[serde(default)]
    pub ratings: Vec<f64>,
    /// If set, the member subscribes to many topics and publishes on some, instead of using the
    /// single benchmark topic.
    #[serde(default)]
    pub topics: Option<Topics>,
    /// Whether to keep the node's default rate and queue limits, as most programs do, and report
    /// how long rate limiting delays messages.
    #[serde(default)]
    pub usual: bool,
    /// Whether the members deliver the benchmark's messages in total order.
    #[serde(default)]
    pub ordered: bool,
    /// The index of the member that creates the ordered group and is its first leader (sequencer).
    #[serde(default)]
    pub founder: usize,
}

impl Setup {
    /// Whether the `spinglass` binary can run this member: it needs no raw socket, hostile mode,
    /// certificates or multi-topic workload.
    pub(crate) const fn is_plain(&self) -> bool {
        !self.raw && !self.hostile && self.credentials.is_none() && self.topics.is_none()
    }
}

/// The parameters of a benchmark with many topics. Each topic has one sender, assigned round-robin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topics {
    /// The total number of topics in the benchmark.
    pub count: usize,
    /// The number of topics to which each member subscribes.
    pub each: usize,
    /// The number of members among which the topics are distributed.
    pub members: usize,
}

/// One phase of a measurement, whose messages are counted separately in fixed-width time bins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The step's number; messages of other steps are not counted.
    pub number: u32,
    /// When the first time bin for counting messages begins, in nanoseconds on the machine's
    /// monotonic clock.
    pub begin_ns: u64,
    /// The width of each time bin for counting messages, in nanoseconds.
    pub bin_ns: u64,
}

/// A command from the demo or benchmark controller to a member process.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Order {
    /// Wait until `members` members are known, then report `Ready`.
    Await {
        /// The number of members to wait for, this one included.
        members: usize,
        /// The members' addresses, for systems whose members don't find one another.
        #[serde(default)]
        peers: Vec<SocketAddr>,
    },
    /// Reset the counts and begin a new measurement step.
    Step(Step),
    /// Publish numbered messages.
    Emit {
        /// The number of messages to publish.
        count: u64,
        /// Bytes of each message, header included.
        bytes: usize,
        /// The target publishing rate in messages per second; 0 publishes as fast as the node
        /// accepts them.
        rate: f64,
        /// The interval between batches of published messages, in microseconds; 0 disables
        /// batching.
        tick_us: u64,
    },
    /// Publish numbered messages as fast as the node takes them.
    Eager {
        /// Bytes of each message, header included.
        bytes: usize,
        /// How long to publish, in seconds.
        seconds: f64,
    },
    /// Publish a file in pieces, then its length and hash.
    Stream {
        /// The path of the file to publish.
        file: PathBuf,
        /// The number of bytes of the file in each message.
        piece_bytes: usize,
        /// The publishing rate, in file pieces per second.
        rate: f64,
    },
    /// Publish one line of text.
    Line {
        /// The text to publish.
        text: String,
    },
    /// Send raw datagrams as fast as possible. Only for members that use a plain socket instead of
    /// a node.
    Flood {
        /// The destinations, each of which gets every datagram.
        to: Vec<SocketAddr>,
        /// Bytes per datagram.
        segment_bytes: usize,
        /// How long to flood the destinations, in seconds.
        seconds: f64,
    },
    /// Report the counts of the current measurement step as a [`Tally`].
    Tell,
    /// Set the `load` attribute in the member's row of the membership table.
    Load {
        /// The new value of the member's `load` attribute.
        load: f64,
    },
    /// Install a summary (aggregation) function in the table's root zone.
    Install {
        /// The name under which to install the summary function.
        name: String,
        /// The SQL query that defines the summary function.
        sql: String,
    },
    /// Simulate packet loss by dropping a fraction of incoming packets from now on.
    Drop {
        /// The drop probability, from 0 to 1.
        share: f64,
    },
    /// Report the rows of the table's root zone whenever they change.
    WatchRoot,
    /// Report `Reached` once an attribute in the root zone's summary has the given value.
    Watch(Watch),
}

/// A condition to wait for: an attribute in the root zone's summary reaching a given value.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Watch {
    /// The name of the watched attribute.
    pub name: String,
    /// The value to wait for.
    pub number: f64,
}

/// A description of a third-party system under benchmark, reported by its member process.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct About {
    /// The system's name and version, such as "NATS 2.9.10".
    pub name: String,
    /// A description of the benchmarked system's message security, such as "in clear" for no
    /// encryption.
    pub protection: String,
    /// The ids of helper processes that this benchmark member started, whose CPU time is included
    /// in the results.
    pub processes: Vec<i32>,
}

/// A message from a member process to the demo or benchmark controller.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Report {
    /// Identifies the third-party system that this member runs instead of Spinglass.
    About(About),
    /// The member has started and bound its socket.
    Bound {
        /// The address at which the member receives traffic.
        address: SocketAddr,
        /// The maximum size of the datagrams that the member sends, in bytes.
        datagram_bytes: usize,
    },
    /// The member knows as many members as the `Await` command asked for.
    Ready,
    /// The node has accepted all messages that the controller asked it to publish.
    Published {
        /// The number of messages published.
        count: u64,
        /// How long publishing took, in seconds.
        seconds: f64,
        /// How long messages were held back before the node accepted them, as a histogram's
        /// buckets.
        #[serde(default)]
        held: Vec<(u32, u64)>,
    },
    /// A periodic update of the member's message, gap and repair counts.
    Progress(Progress),
    /// The member's full counts for the current measurement step, sent on request.
    Tally(Box<Tally>),
    /// The member has set its `load` attribute, in response to a `Load` command.
    Changed {
        /// The time just before the attribute was set, in nanoseconds on the machine's monotonic
        /// clock.
        at_ns: u64,
    },
    /// The rows of the table's root zone have changed; sent after a `WatchRoot` command.
    Root(Root),
    /// The root zone's summary has reached the value given in the `Watch` command.
    Reached {
        /// When the member saw the watched value, in nanoseconds on the machine's monotonic clock.
        at_ns: u64,
    },
    /// The member has failed, with this error message.
    Trouble(String),
}

/// A timestamped snapshot of the table's root zone, as one member sees it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Root {
    /// When the snapshot was taken, in nanoseconds on the machine's monotonic clock.
    pub at_ns: u64,
    /// A row for each child zone.
    pub zones: Vec<RootZone>,
}

/// The member count and load of one top-level zone.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RootZone {
    /// The name of the top-level zone, such as `paris`.
    pub name: String,
    /// The number of agents in the zone.
    pub members: i64,
    /// The zone's aggregated load; `None` until the demo's summary function is installed.
    pub load: Option<f64>,
}

/// The running message, gap and repair counts that a member reports for a live display.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Progress {
    /// The number of messages received in the current measurement step.
    pub messages: u64,
    /// The number of gaps (notices of lost messages) in the current measurement step.
    pub gaps: u64,
    /// The number of packets retransmitted to other members since the node started.
    pub repairs_sent: u64,
    /// The number of missing packets recovered by retransmission since the node started.
    pub repairs_received: u64,
}

/// A receiver's delivery statistics for one measurement step. Counts that a third-party system does
/// not provide are zero.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Tally {
    /// The number of the measurement step.
    pub step: u32,
    /// The number of messages received in order during the measurement step.
    pub messages: u64,
    /// Total size of the received messages, in bytes.
    pub bytes: u64,
    /// The number of text lines received that the demo forwarded from its standard input.
    pub lines: u64,
    /// The next expected message number; with several senders, the sum over all of them.
    pub next: u64,
    /// The number of lost messages: those below the next expected message number that were skipped.
    pub missing: u64,
    /// The number of messages that were lost silently, without a gap notice.
    pub missing_untold: u64,
    /// The number of messages received twice or out of order.
    pub disordered: u64,
    /// The number of gaps (notices of lost messages) that the subscriber received.
    pub gaps: u64,
    /// The total number of lost packets in all gap notices.
    pub packets_lost: u64,
    /// Whether a gap (a notice of lost messages) followed the last received message.
    pub gap_at_end: bool,
    /// The total number of file pieces, as stated in the sender's final message; `None` until that
    /// arrives.
    pub announced: Option<u64>,
    /// Whether the received file matches the hash that the sender announced.
    pub hash_matches: Option<bool>,
    /// In a multi-topic benchmark, the largest difference between the fraction of a topic's
    /// messages received and the fraction requested.
    pub worst_off: f64,
    /// When the first message arrived, in nanoseconds on the machine's monotonic clock.
    pub first_ns: u64,
    /// When the last message arrived, in nanoseconds on the machine's monotonic clock.
    pub last_ns: u64,
    /// The number of messages received in each time bin of the measurement step.
    pub bins: Vec<u32>,
    /// Histogram buckets of message latency, from publication to arrival.
    pub ages: Vec<(u32, u64)>,
    /// Histogram buckets of how long rate limiting delayed a sample of this member's own messages
    /// after the node had accepted them.
    pub queued: Vec<(u32, u64)>,
    /// The node's counters since its start.
    pub stats: Counters,
}

/// The subset of a node's protocol statistics that benchmark reports use.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    /// The number of bytes sent, counted once per destination.
    pub bytes_sent: u64,
    /// The number of datagrams sent, counted once per destination.
    pub datagrams_sent: u64,
    /// The number of packets retransmitted to other members.
    pub repairs_sent: u64,
    /// The number of retransmitted packets received that were still missing.
    pub repairs_received: u64,
    /// Packets received more than once.
    pub surplus: u64,
    /// The number of digital signatures that the node has verified.
    pub signatures_checked: u64,
    /// The number of incoming datagrams that the node rejected.
    pub refused: u64,
    /// The number of datagrams received on the extra reply ports that defend against floods.
    pub reply_datagrams: u64,
    /// The number of peers that this member has declared dead.
    pub removed: u64,
    /// The packet loss rate that the member measured, in parts per million.
    pub loss_ppm: u32,
    /// The number of unwanted packets received: neither this member nor any to which it forwards
    /// subscribes to their topic.
    #[serde(default)]
    pub untaken: u64,
}
