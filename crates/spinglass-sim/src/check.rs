//! Checkers for what must hold in every run, whatever the faults [RELIABILITY 4.1].
//!
//! | | holds if |
//! |---|---|
//! | BM-1 | what is delivered was published, byte for byte |
//! | BM-2, BM-3 | a member's messages reach a receiver's incarnation in order, each at most once |
//! | BM-4 | between two messages that are not neighbours there is a gap, in its place, and final |
//! | BM-6 | buffers stay within their bound |
//! | BM-7 | digests, tails and repairs stay within their bounds per round; no packet goes to the same member twice in one round; nothing is offered that is missing |
//! | BM-10 | a packet that a relay damaged is not delivered |
//! | BM-11 | no (stream, number) ever has two contents, restarts included |
//! | link | no (key, counter) is used twice |

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::SocketAddr;

use bytes::Bytes;
use spinglass_core::frame::Frame;
use spinglass_core::link::Header;
use spinglass_core::multicast::Entry;
use spinglass_core::table::{Name, Row, Value};
use spinglass_core::wire::Reader;
use spinglass_core::{
    Destinations, Draft, Event, Gap, Instant, Message, Node, Sequence, StreamId, Transmit,
};

use crate::crypto::mix;
use crate::world::{Observer, World};

/// The minimum size of a test payload, in bytes: it holds the publisher, its incarnation and the
/// message's index.
pub(crate) const PAYLOAD_BYTES_MIN: usize = 20;
/// How many of the newest packets that a digest entry offers are checked against the sender's
/// state.
const ENTRY_LOOK_BACK: u64 = 64;
/// The maximum number of invariant violations recorded. The earliest are kept, since the first is
/// the most informative.
pub(crate) const VIOLATIONS_MAX: usize = 16;

/// Returns the headers of the test message with this index: an `index` header if the index is odd,
/// and none otherwise.
fn headers(index: u64) -> Row {
    let number = if index % 2 == 1 { i64::try_from(index).ok() } else { None };
    Name::new("index").into_iter().zip(number.map(Value::Int)).collect()
}

/// A payload that encodes the message's origin.
#[must_use]
pub fn payload(member: usize, incarnation: u64, index: u64, bytes: usize) -> Bytes {
    let mut payload = Vec::with_capacity(bytes.max(PAYLOAD_BYTES_MIN));
    payload.extend_from_slice(&u32::try_from(member).unwrap_or(u32::MAX).to_le_bytes());
    payload.extend_from_slice(&incarnation.to_le_bytes());
    payload.extend_from_slice(&index.to_le_bytes());
    let filler = mix(incarnation ^ index, &member.to_le_bytes()).to_le_bytes();
    let rest = bytes.saturating_sub(PAYLOAD_BYTES_MIN);
    payload.extend_from_slice(&filler.repeat(rest.div_ceil(filler.len()))[..rest]);
    payload.into()
}

/// Decodes a test payload into its publisher, the publisher's incarnation and the message index.
/// Returns `None` if the payload is not genuine.
#[must_use]
pub fn read_payload(bytes: &Bytes) -> Option<(usize, u64, u64)> {
    let (member, rest) = bytes.split_first_chunk::<4>()?;
    let (incarnation, rest) = rest.split_first_chunk::<8>()?;
    let (index, _) = rest.split_first_chunk::<8>()?;
    let member = u32::from_le_bytes(*member) as usize;
    let (incarnation, index) = (u64::from_le_bytes(*incarnation), u64::from_le_bytes(*index));
    (payload(member, incarnation, index, bytes.len()) == bytes).then_some((
        member,
        incarnation,
        index,
    ))
}

/// A violated invariant.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Violation {
    /// The invariant's name.
    pub invariant: &'static str,
    /// The member that violated it.
    pub member: usize,
    /// The virtual time of the violation, in nanoseconds.
    pub at: u64,
    /// Description of the violation.
    pub what: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { invariant, member, at, what } = self;
        write!(formatter, "{invariant} at member {member}, {} ms: {what}", at / 1_000_000)
    }
}

/// Checks the events and datagrams of a simulation run against the multicast invariants, such as
/// integrity, order and traffic bounds.
#[derive(Debug, Default)]
pub struct Checker {
    /// Number of published messages, by (member, incarnation).
    published: BTreeMap<(usize, u64), u64>,
    progress: BTreeMap<(usize, u64, StreamId), Progress>,
    /// Number of delivered messages, by (receiver, receiver's incarnation, sender, sender's
    /// incarnation).
    pub delivered: BTreeMap<(usize, u64, usize, u64), u64>,
    /// Number of messages delivered.
    pub messages: u64,
    /// The number of gap notices, which report missing messages, delivered to all members.
    pub gaps: u64,
    contents: BTreeMap<(StreamId, u64), u64>,
    repairs: BTreeMap<usize, Served>,
    /// Whether to parse the frames of sent datagrams. This needs simulated cryptography, which
    /// leaves them unencrypted.
    inspect: bool,
    /// The members whose outgoing datagrams the simulation corrupts on purpose, so that they differ
    /// from the protocol's output.
    pub tampered: BTreeSet<usize>,
    violations: Vec<Violation>,
}

/// Identifies one gossip round of a member, as (incarnation, round number).
type Round = (u64, u32);

/// Repairs that a member sent in one round.
#[derive(Debug, Default)]
struct Served {
    round: Round,
    packets: BTreeSet<Repaired>,
    bytes: usize,
}

/// Receiver's address, stream and number of a repaired packet.
type Repaired = (SocketAddr, StreamId, u64);

#[derive(Debug, Default)]
struct Progress {
    index: Option<u64>,
    /// The sequence number below which all packets of the stream were delivered or reported as
    /// lost.
    covered: u64,
    /// Whether a gap notice, which reports missing messages, was delivered after the last message.
    gap: bool,
}

impl Checker {
    /// Creates an invariant checker. If `inspect` is set, it also parses sent datagrams, which
    /// requires simulated cryptography.
    #[must_use]
    pub fn new(inspect: bool) -> Self {
        Self { inspect, ..Self::default() }
    }

    /// Returns the invariant violations found so far, earliest first.
    #[must_use]
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// Makes the next message of a member's current incarnation.
    pub fn publish(&mut self, member: usize, incarnation: u64, bytes: usize) -> Draft {
        let count = self.published.entry((member, incarnation)).or_default();
        let index = *count;
        *count += 1;
        Draft { headers: headers(index), payload: payload(member, incarnation, index, bytes) }
    }

    /// Undoes the count of the last `publish`, because the protocol core refused that message.
    pub(crate) fn refuse(&mut self, member: usize, incarnation: u64) {
        if let Some(count) = self.published.get_mut(&(member, incarnation)) {
            *count -= 1;
        }
    }

    /// How many messages a member has published in an incarnation.
    #[must_use]
    pub fn published(&self, member: usize, incarnation: u64) -> u64 {
        self.published.get(&(member, incarnation)).copied().unwrap_or(0)
    }

    fn violate(&mut self, invariant: &'static str, member: usize, at: Instant, what: String) {
        if self.violations.len() < VIOLATIONS_MAX {
            self.violations.push(Violation { invariant, member, at: at.as_nanos(), what });
        }
    }

    /// Records a liveness violation at the current virtual time, described by `what`.
    pub(crate) fn violate_liveness(&mut self, world: &World, what: String) {
        self.violate("liveness", 0, world.now().monotonic, what);
    }

    fn on_message(&mut self, at: Instant, member: usize, incarnation: u64, message: &Message) {
        self.messages += 1;
        let Some((sender, sender_incarnation, index)) = read_payload(&message.payload) else {
            let what = format!("{message:?} was never published");
            return self.violate("BM-1/BM-10", member, at, what);
        };
        if message.headers != headers(index) {
            let what = format!("{message:?} has {:?}", message.headers);
            return self.violate("BM-1/BM-10", member, at, what);
        }
        if index >= self.published(sender, sender_incarnation) {
            let what =
                format!("message {index} of {sender}/{sender_incarnation} is not published yet");
            self.violate("BM-1", member, at, what);
        }
        *self.delivered.entry((member, incarnation, sender, sender_incarnation)).or_default() += 1;
        let progress = self.progress.entry((member, incarnation, message.stream)).or_default();
        let (last, covered, gap) = (progress.index, progress.covered, progress.gap);
        progress.index = Some(index);
        progress.covered = covered.max(message.last.0);
        progress.gap = false;
        if last.is_some_and(|last| index <= last) {
            let what = format!("message {index} after {last:?} of {:?}", message.stream);
            self.violate("BM-2/BM-3", member, at, what);
        } else if last.is_some_and(|last| index > last + 1) && !gap {
            let what = format!("message {index} after {last:?}, no gap between");
            self.violate("BM-4", member, at, what);
        }
        if message.first.0 < covered {
            let what = format!("{message:?} starts before packet {covered}, which is behind");
            self.violate("BM-4", member, at, what);
        }
    }

    fn on_gap(&mut self, at: Instant, member: usize, incarnation: u64, gap: &Gap) {
        self.gaps += 1;
        let progress = self.progress.entry((member, incarnation, gap.stream)).or_default();
        let covered = progress.covered;
        progress.gap = true;
        progress.covered = covered.max(gap.from.0 + gap.packets);
        if gap.packets == 0 || gap.from.0 < covered {
            self.violate("BM-4", member, at, format!("{gap:?} while {covered} is behind"));
        }
    }

    /// Checks a sent datagram: no packet number has two contents, repairs are neither repeated nor
    /// over budget within a round, and no missing packet is offered.
    fn check_node(
        &mut self,
        at: Instant,
        member: usize,
        node: &Node,
        to: &Destinations,
        datagram: &[u8],
    ) {
        let Ok((_, header)) = Header::parse(datagram) else { return };
        let frames = datagram.get(header..datagram.len().saturating_sub(16));
        let mut reader = Reader::new(frames.unwrap_or(&[]));
        while let Some(Ok(frame)) = Frame::next(&mut reader) {
            match frame {
                Frame::Spread(packet)
                    if packet.header.stream.sender == node.id()
                        && !self.tampered.contains(&member) =>
                {
                    let key = (packet.header.stream, packet.header.sequence.0);
                    let content = mix(1, packet.leaf);
                    if *self.contents.entry(key).or_insert(content) != content {
                        self.violate("BM-11", member, at, format!("{key:?} has two contents"));
                    }
                }
                // A tamperer's repairs may carry wrong packet numbers.
                Frame::Repair(packet) if !self.tampered.contains(&member) => {
                    let Destinations::Members(members) = to else { continue };
                    let (stream, number) = (packet.header.stream, packet.header.sequence.0);
                    let round = (node.incarnation().0, node.round());
                    let served = self.repairs.entry(member).or_default();
                    if served.round != round {
                        *served = Served { round, ..Served::default() };
                    }
                    served.bytes += packet.bytes.len();
                    let over = served.bytes > node.config().multicast.repair_bytes_per_round;
                    if members.iter().any(|to| !served.packets.insert((*to, stream, number))) {
                        let what =
                            format!("packet {number} of {stream:?} repaired twice in a round");
                        self.violate("BM-7", member, at, what);
                    }
                    if over {
                        let what = format!("more repairs in round {round:?} than it may send");
                        self.violate("BM-7", member, at, what);
                    }
                }
                Frame::Tail(digest) if !self.tampered.contains(&member) => {
                    for entry in &digest.entries {
                        self.check_entry(at, member, node, entry);
                    }
                }
                _ => (),
            }
        }
    }

    /// Checks that a digest's sender has the packets that it offers.
    fn check_entry(&mut self, at: Instant, member: usize, node: &Node, entry: &Entry) {
        let newest = entry.low.max(entry.high.saturating_sub(ENTRY_LOOK_BACK))..entry.high;
        let is_missing = |number: &u64| entry.missing.iter().any(|range| range.contains(number));
        let mut offered = newest.filter(|number| !is_missing(number));
        if let Some(lacks) = offered.find(|it| node.is_missing(&entry.stream, Sequence(*it))) {
            self.violate("BM-7", member, at, format!("packet {lacks} is offered and missing"));
        }
    }

    /// Checks that every member's traffic counters and buffer sizes are within the protocol's
    /// limits.
    pub fn check_bounds(&mut self, world: &World) {
        let at = world.now().monotonic;
        for member in 0..world.len() {
            let stats = world.stats(member);
            let Some(node) = world.node(member) else { continue };
            node.check_invariants();
            let config = &node.config().multicast;
            let rounds = stats.rounds + world.incarnation(member);
            let digests = stats.digests_sent - stats.tails_sent;
            let bounds = [
                ("digests", digests, rounds * u64::from(config.digest_fanout) + 8),
                ("tails", stats.tails_sent, rounds * 16),
                (
                    "repair bytes",
                    stats.repair_bytes_sent,
                    // Seals and headers come on top of the packet bytes that the budget counts.
                    rounds * config.repair_bytes_per_round as u64 * 5 / 4,
                ),
            ];
            for (what, got, bound) in bounds {
                if got > bound {
                    let what = format!("{got} {what} in {rounds} rounds, the bound is {bound}");
                    self.violate("BM-7", member, at, what);
                }
            }
            let buffered = node.stats().buffered_bytes;
            // One batch may exceed the bound before the buffer is trimmed.
            if buffered > config.catch_up_bytes_max() as u64 + (2 << 20) {
                self.violate("BM-6", member, at, format!("{buffered} bytes buffered"));
            }
        }
        let reused = world.oracle().reused();
        if reused > 0 {
            self.violate("link", 0, at, format!("{reused} (key, counter) pairs used twice"));
        }
    }
}

impl Observer for Checker {
    fn event(&mut self, at: Instant, member: usize, incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => self.on_message(at, member, incarnation, message),
            Event::Gap(gap) => self.on_gap(at, member, incarnation, gap),
            _ => (),
        }
    }

    fn sent(
        &mut self,
        at: Instant,
        member: usize,
        node: &Node,
        transmit: &Transmit,
        segments: &[u8],
    ) {
        if self.inspect {
            for datagram in segments.chunks(transmit.segment_bytes.max(1)) {
                self.check_node(at, member, node, &transmit.to, datagram);
            }
        }
    }
}
