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
//! A closed standard input ends the member. docs/lab/opponents.md says which part of the protocol
//! other systems' members need.

use std::net::SocketAddr;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// Settings of a member's node. The first line on its standard input.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Setup {
    /// Members to join by; empty for the first member.
    pub seeds: Vec<SocketAddr>,
    /// The group's key. It must never be in a command line, which others can read.
    pub group_key: [u8; 32],
    /// The largest datagram to make; `None` is the path's largest.
    pub datagram_bytes: Option<usize>,
    /// The group's IP multicast address, if packets go by it.
    pub multicast: Option<SocketAddr>,
    /// The share of datagrams' packets to drop on arrival, 0 to 1.
    pub drop_probability: f64,
    /// Nines of reliability; `None` is the default.
    pub nines: Option<u8>,
    /// Run no node, but count what arrives on a socket, or flood.
    pub raw: bool,
    /// The interval between reports of progress, in milliseconds; 0 for no reports.
    pub progress_ms: u64,
    /// Record the node's inputs to this file.
    pub record: Option<PathBuf>,
    /// Regions of the table, assigned to members in turn; if empty, all are in the root.
    pub regions: Vec<String>,
    /// The member's number, which selects its region, its share of messages and its certificate.
    pub index: usize,
    /// The table's round, in milliseconds; 0 for the default.
    pub table_round_ms: u64,
    /// The multicast's round, in milliseconds; 0 for the default.
    #[serde(default)]
    pub round_ms: u64,
    /// Publish at the pace that most receivers can take, instead of as fast as ordered.
    #[serde(default)]
    pub finds_pace: bool,
    /// The address to receive on; `None` is any port on loopback.
    pub bind: Option<SocketAddr>,
    /// The file that keeps the member's state and the members it knew.
    pub state: Option<PathBuf>,
    /// Receive answers at the usual port, also under a flood.
    pub fixed_port: bool,
    /// The directory with all members' certificates.
    pub credentials: Option<PathBuf>,
    /// Start without the group's key, and get it by the certificate.
    pub keyless: bool,
    /// Turn hostile at the first step.
    pub hostile: bool,
    /// Shares of the messages that members take, in turn; if empty, all take everything.
    #[serde(default)]
    pub ratings: Vec<f64>,
    /// Subscribe to many topics and send on some of them, instead of the one that is measured.
    #[serde(default)]
    pub topics: Option<Topics>,
    /// Leave the node's pace and queues at their defaults, as most programs do, and report how long
    /// messages wait for the pace.
    #[serde(default)]
    pub usual: bool,
    /// Use total order: the members are an ordered group.
    #[serde(default)]
    pub ordered: bool,
    /// The number of the member that founds the ordered group, and is its first sequencer.
    #[serde(default)]
    pub founder: usize,
}

impl Setup {
    /// Whether the member only runs a node under the group's key, as the program `spinglass` can.
    pub const fn is_plain(&self) -> bool {
        !self.raw && !self.hostile && self.credentials.is_none() && self.topics.is_none()
    }
}

/// Many topics, to each of which one member sends, in turn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topics {
    /// The number of topics.
    pub count: usize,
    /// The number of topics to which each member subscribes.
    pub each: usize,
    /// The number of members.
    pub members: usize,
}

/// A run of messages that is counted on its own.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The step's number; messages of other steps are not counted.
    pub number: u32,
    /// When the first bin begins, on the machine's monotonic clock.
    pub begin_ns: u64,
    /// The width of the bins.
    pub bin_ns: u64,
}

/// A command to a member.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Order {
    /// Report when enough members are known.
    Await {
        /// The number of members, this one included.
        members: usize,
        /// The members' addresses, for systems whose members don't find one another.
        #[serde(default)]
        peers: Vec<SocketAddr>,
    },
    /// Reset the counts and begin a new measurement step.
    Step(Step),
    /// Publish numbered messages.
    Emit {
        /// The number of messages.
        count: u64,
        /// Bytes of each message, header included.
        bytes: usize,
        /// Messages per second; 0 publishes as fast as the node takes them.
        rate: f64,
        /// Microseconds between batches; 0 sends each message at its own time.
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
        /// The file's path.
        file: PathBuf,
        /// Bytes of each piece.
        piece_bytes: usize,
        /// Pieces per second.
        rate: f64,
    },
    /// Publish one line of text.
    Line {
        /// The text to publish.
        text: String,
    },
    /// Send as fast as possible. Only for members without a node.
    Flood {
        /// The destinations, each of which gets every datagram.
        to: Vec<SocketAddr>,
        /// Bytes per datagram.
        segment_bytes: usize,
        /// How long to send.
        seconds: f64,
    },
    /// Send a [`Tally`].
    Tell,
    /// Set the load in the member's row of the table.
    Load {
        /// The new load.
        load: f64,
    },
    /// Install a summary at the table's root.
    Install {
        /// The summary's name.
        name: String,
        /// The summary's SQL.
        sql: String,
    },
    /// Drop this share of the packets that arrive, from now on.
    Drop {
        /// The drop probability, from 0 to 1.
        share: f64,
    },
    /// Report the table's root whenever it changes.
    WatchRoot,
    /// Report when the root's summary has a value.
    Watch(Watch),
}

/// The value that a root's summary is to have.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Watch {
    /// The name of the watched attribute.
    pub name: String,
    /// The value to wait for.
    pub number: f64,
}

/// Another system, as its member describes it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct About {
    /// The system's name and version, such as "NATS 2.9.10".
    pub name: String,
    /// How the system protects messages, such as "in clear".
    pub protection: String,
    /// Further processes that this member started. Their processor time counts, too.
    pub processes: Vec<i32>,
}

/// A report of a member.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Report {
    /// The member belongs to another system.
    About(About),
    /// The node is up.
    Bound {
        /// The member's address.
        address: SocketAddr,
        /// The largest datagram that the member makes, in bytes.
        datagram_bytes: usize,
    },
    /// Enough members are known.
    Ready,
    /// The node has accepted all messages that were ordered.
    Published {
        /// The number of messages.
        count: u64,
        /// How long publishing took, in seconds.
        seconds: f64,
        /// How long messages were held back before the node accepted them, as a histogram's
        /// buckets.
        #[serde(default)]
        held: Vec<(u32, u64)>,
    },
    /// The member's progress.
    Progress(Progress),
    /// All counts of this step.
    Tally(Box<Tally>),
    /// The load was set.
    Changed {
        /// The time, on the machine's monotonic clock.
        at_ns: u64,
    },
    /// The table's root changed.
    Root(Root),
    /// The root's summary has the watched value.
    Reached {
        /// The time, on the machine's monotonic clock.
        at_ns: u64,
    },
    /// Something failed; the member ends.
    Trouble(String),
}

/// The table's root, as a member holds it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Root {
    /// The time, on the machine's monotonic clock.
    pub at_ns: u64,
    /// A row for each child zone.
    pub zones: Vec<RootZone>,
}

/// A zone in the root's table.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RootZone {
    /// The zone's name.
    pub name: String,
    /// The number of agents in the zone.
    pub members: i64,
    /// The load by the demo's summary, once that is installed.
    pub load: Option<f64>,
}

/// Figures for a display.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Progress {
    /// Messages received in this step.
    pub messages: u64,
    /// Gaps reported in this step.
    pub gaps: u64,
    /// Repairs sent since the start.
    pub repairs_sent: u64,
    /// Repairs received since the start.
    pub repairs_received: u64,
}

/// All counts of a receiver in a step. Counts that another system's member does not have are zero.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Tally {
    /// The number of the measurement step.
    pub step: u32,
    /// Messages received.
    pub messages: u64,
    /// Total size of the received messages, in bytes.
    pub bytes: u64,
    /// Live lines received.
    pub lines: u64,
    /// The number of the next message in order; with several senders, the sum of these numbers.
    pub next: u64,
    /// Messages missing below `next`.
    pub missing: u64,
    /// Missing messages that no gap announced.
    pub missing_untold: u64,
    /// Messages that came twice or out of order.
    pub disordered: u64,
    /// The number of gaps.
    pub gaps: u64,
    /// The number of packets in all reported gaps.
    pub packets_lost: u64,
    /// Whether a gap came after the last message.
    pub gap_at_end: bool,
    /// The number of messages by the sender's last message, once that has come.
    pub announced: Option<u64>,
    /// Whether the content has the hash that the sender announced.
    pub hash_matches: Option<bool>,
    /// With many topics: the largest difference between the received and the requested share of
    /// messages.
    pub worst_off: f64,
    /// When the first message arrived.
    pub first_ns: u64,
    /// When the last message arrived.
    pub last_ns: u64,
    /// Messages per bin.
    pub bins: Vec<u32>,
    /// Ages of messages on arrival, as a histogram's buckets.
    pub ages: Vec<(u32, u64)>,
    /// How long a sample of this member's own messages waited for the pace after the node had
    /// accepted them, as a histogram's buckets.
    pub queued: Vec<(u32, u64)>,
    /// The node's counters since its start.
    pub stats: Counters,
}

/// The node's counters that reports use.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    /// Bytes handed to the network, once per destination.
    pub bytes_sent: u64,
    /// Datagrams handed to the network, once per destination.
    pub datagrams_sent: u64,
    /// Packets sent as repairs.
    pub repairs_sent: u64,
    /// Repairs received that filled a hole.
    pub repairs_received: u64,
    /// Packets received more than once.
    pub surplus: u64,
    /// Signatures checked.
    pub signatures_checked: u64,
    /// Datagrams that were rejected.
    pub refused: u64,
    /// Datagrams that came to the extra ports for answers.
    pub reply_datagrams: u64,
    /// Members that this one has declared dead.
    pub removed: u64,
    /// The loss that the member measured, in parts per million.
    pub loss_ppm: u32,
    /// Packets of topics that neither this member subscribes to nor any member to which it forwards
    /// them.
    #[serde(default)]
    pub untaken: u64,
}
