//! The queue of things to send. A message that is final waits as encoded frames. All else waits as
//! an intent, and becomes a datagram at the last moment: so a digest is as fresh as the datagram
//! that carries it, and a repair whose packet was released meanwhile is not sent.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::frame::types::UNSIGNED;
use super::members::record::MemberRecord;
use super::multicast::digest::Solicit;
use super::origin::Peer;
use super::table::row::TableRow;
use crate::crypto::Epoch;
use crate::event::{Destinations, Transmit};
use crate::id::{MemberId, StreamId};
use crate::wire::frame::ReplyPort;
use crate::wire::frame::types::Frame;
use crate::wire::jumbo::MtuFrame;
use crate::wire::members::path;
use crate::wire::security::exhibit::Exhibit;
use crate::wire::security::handshake::Strange;
use crate::wire::table::object;

/// Maximum number of waiting control messages. When full, the oldest is dropped: gossip repeats
/// itself.
const CONTROL_MAX: usize = 4096;
/// Maximum number of packet ranges queued for sending. When full, the oldest retransmission is
/// dropped, since it will be requested again.
const PACKETS_MAX: usize = 16_384;
/// The initial buffer capacity for a control message's encoded frames, in bytes. Most messages are
/// shorter.
const FRAMES_BYTES: usize = 96;

/// A control message queued for sending, with its destination.
#[derive(Debug)]
pub(crate) struct Envelope {
    pub(crate) route: Route,
    pub(crate) content: Content,
}

impl Envelope {
    /// The destination and the frames of a connection's datagram that needs only the usual seal.
    pub(crate) fn plain_frames(&self) -> Option<(SocketAddr, &[u8])> {
        match self {
            Self {
                route: Route { to: Some(to), port: None, epoch: None },
                content: Content::Frames { bytes, asks: false },
            } if bytes.first() == Some(&UNSIGNED) => Some((*to, bytes)),
            _ => None,
        }
    }
}

/// The destination address, port and encryption key epoch of a control message.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Route {
    /// Destination; `None` is the IP multicast group.
    pub(crate) to: Option<SocketAddr>,
    /// The reply port that the destination asked for, which overrides the port in `to`.
    pub(crate) port: Option<ReplyPort>,
    /// The group key epoch with which to encrypt the message, if not the current one, since the
    /// destination may lack newer keys.
    pub(crate) epoch: Option<Epoch>,
}

impl Route {
    /// Creates a route to `address` that uses its normal port and the current group key.
    pub(crate) const fn to(address: SocketAddr) -> Self {
        Self { to: Some(address), port: None, epoch: None }
    }

    /// Builds the instruction for the host to send a datagram of length `bytes` to this route's
    /// destination.
    pub(crate) fn transmit(&self, bytes: usize) -> Transmit {
        let to = self.to.map_or(Destinations::Multicast, |mut to| {
            if let Some(port) = &self.port {
                to.set_port(port.port.get());
            }
            Destinations::Members(alloc::vec![to])
        });
        Transmit { to, segment_bytes: bytes }
    }
}

/// A queued retransmission request, with a flag that determines how long it may wait for send
/// credit.
#[derive(Debug)]
pub(crate) struct PacketRequest {
    pub(crate) solicit: Solicit,
    /// Whether the requested packets are known to exist because later ones arrived. Such a request
    /// is repeated until they are declared lost.
    pub(crate) is_for_holes: bool,
}

/// The content of a control message.
#[derive(Debug)]
pub(crate) enum Content {
    /// Frames that are already encoded. If `asks` is set, they expect a reply, so the reply port is
    /// sent with them.
    Frames { bytes: Vec<u8>, asks: bool },
    /// A discovery announcement that makes this member known to its receivers.
    Announce,
    /// A gossip digest that lists the packets held of all active streams.
    Digest,
    /// A gossip digest that announces the newest packets of one stream that has gone idle.
    Tail(StreamId),
    /// Announces the newest packets of the listed idle streams, limited to those to which the
    /// destination subscribes.
    Tails(Box<[StreamId]>),
    /// A request to retransmit missing packets.
    Solicit(Box<PacketRequest>),
    /// Signed member records, of which as many are sent as fit in a datagram.
    Records(Vec<Arc<MemberRecord>>),
    /// Hashes of the local membership table, computed when the datagram is sent.
    TableDigest,
    /// Membership table rows, split over as many datagrams as needed.
    Rows(Vec<Arc<TableRow>>),
    /// A liveness probe with this id. Its send time is recorded to measure the round trip.
    Probe(u64),
    /// The reply to the probe with this id, sent with this host's wall-clock time.
    Answer(u64),
    /// A request to acknowledge the bytes received so far. Its send time is recorded to measure the
    /// round trip.
    AckRequest,
    /// A member's certificate chain, sent with its signed member record if the datagram has room.
    Certificate(MemberId),
    /// An unencrypted datagram of the join handshake, to or from a member that lacks the group key.
    Strange(Box<Strange>),
    /// An encoded `KeyProof` of the join handshake, which is sent unencrypted.
    KeyProof(Box<[u8]>),
    /// Informs the destination that a member record with its own id and a higher incarnation
    /// exists.
    LaterIncarnation(Arc<MemberRecord>),
    /// A connectivity check on how a member can be reached, or the reply to one.
    Path(path::Intent),
    /// Signed statements that are evidence of equivocation. `introduced` means that this member's
    /// record was just sent to the destination.
    Exhibits { exhibits: Vec<Exhibit>, introduced: bool },
    /// A probe for jumbo datagrams, or its acknowledgment.
    Mtu(MtuFrame),
    /// A search for an object, a reply to such a search, or a request for an object's chunks.
    Object(object::Intent),
    /// A message that only announces the port at which this member wants replies.
    ReplyPort,
}

impl Content {
    /// Encodes `frames` now, rather than at send time. `asks` means that they expect a reply.
    pub(crate) fn of(frames: &[Frame<'_>], asks: bool) -> Self {
        let mut bytes = Vec::with_capacity(FRAMES_BYTES);
        for frame in frames {
            frame.encode(&mut bytes);
        }
        Self::Frames { bytes, asks }
    }

    /// Creates a message with evidence of equivocation, for a destination that has not yet been
    /// sent this member's record.
    pub(crate) const fn exhibits(exhibits: Vec<Exhibit>) -> Self {
        Self::Exhibits { exhibits, introduced: false }
    }

    /// Whether this message is gossip, which needs its path's credit.
    pub(crate) const fn is_gossip(&self) -> bool {
        self.is_announcement()
            || matches!(self, Self::Solicit(_) | Self::TableDigest | Self::Rows(_))
    }

    /// Whether this message only lists packets, which is seldom news to its receiver.
    pub(crate) const fn is_announcement(&self) -> bool {
        matches!(self, Self::Digest | Self::Tail(_) | Self::Tails(_))
    }

    /// Whether this message may get a reply, and so should carry this member's reply port. Messages
    /// that fill their datagrams have no room for the port.
    pub(crate) const fn asks(&self) -> bool {
        match self {
            Self::Frames { asks, .. } => *asks,
            Self::Digest
            | Self::Tail(_)
            | Self::Solicit(..)
            | Self::TableDigest
            | Self::Probe(_)
            | Self::AckRequest
            | Self::ReplyPort => true,
            _ => false,
        }
    }
}

/// The delivery method for a range of queued packets. The actual destinations are resolved at send
/// time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Way {
    /// Send the packets to the group by IP multicast.
    Multicast,
    /// Forward along the publisher's multicast tree. With `zones_only`, forward only between zones,
    /// since IP multicast covers each region.
    Tree { zones_only: bool },
    /// Forward to this member's children in the multicast tree, and to its siblings in place of
    /// their parent.
    Substitute,
    /// Forward to this member's children in the multicast tree, and to its later siblings to
    /// relieve their parent.
    Assistant,
    /// Send to the top of the region's multicast tree, because the member at its root missed these
    /// packets.
    Crown,
    /// Retransmit the packets to one member by unicast.
    Repair(SocketAddr),
    /// Retransmit the packets to the whole region by IP multicast.
    RepairMulticast,
}

/// A range of consecutive packets of one stream that is queued for sending.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Run {
    pub(crate) stream: StreamId,
    pub(crate) way: Way,
    pub(crate) from: u64,
    pub(crate) until: u64,
    /// The reply port that the receiver of a unicast repair asked for, if it differs from its
    /// normal port.
    pub(crate) port: Option<ReplyPort>,
}

/// A node's queues of outgoing control messages and data packets.
#[derive(Debug, Default)]
pub(crate) struct Outbox {
    control: VecDeque<Envelope>,
    runs: VecDeque<Run>,
}

impl Outbox {
    /// Borrows the outbox for handling one input. Messages to `asker`, the member that sent the
    /// input, go to its reply port.
    pub(crate) const fn post<'a>(&'a mut self, asker: Option<&'a Peer>) -> Post<'a> {
        Post { outbox: self, asker }
    }

    /// Queues a control message, dropping the oldest one if the queue is full.
    pub(crate) fn add(&mut self, route: Route, content: Content) {
        if self.control.len() >= CONTROL_MAX {
            self.control.pop_front();
        }
        self.control.push_back(Envelope { route, content });
    }

    /// Adds a control message that goes before all others: one that a destination needs first, or
    /// the rest of one that did not fit a datagram.
    pub(crate) fn add_first(&mut self, route: Route, content: Content) {
        self.control.push_front(Envelope { route, content });
    }

    /// The next control message to send.
    pub(crate) fn pop_control(&mut self) -> Option<Envelope> {
        self.control.pop_front()
    }

    /// The next control message, if it is at most `bytes_max` of plain frames for `to`.
    pub(crate) fn pop_plain_frames(&mut self, to: SocketAddr, bytes_max: usize) -> Option<Vec<u8>> {
        let fits = |envelope: &mut Envelope| {
            envelope
                .plain_frames()
                .is_some_and(|(it, frames)| it == to && frames.len() <= bytes_max)
        };
        let Content::Frames { bytes, .. } = self.control.pop_front_if(fits)?.content else {
            return None;
        };
        Some(bytes)
    }

    /// Queues a range of packets for sending, merging it with the last queued range if the two are
    /// adjacent.
    fn packets(&mut self, run: Run) {
        let Run { stream, way, from, until, port } = run;
        if let Some(last) = self.runs.back_mut()
            && (last.stream, last.way, last.port) == (stream, way, port)
        {
            if last.until == from {
                last.until = until;
                return;
            }
            // Members request repairs newest first.
            if last.from == until {
                last.from = from;
                return;
            }
        }
        if self.runs.len() >= PACKETS_MAX {
            self.drop_one();
        }
        self.runs.push_back(run);
    }

    fn drop_one(&mut self) {
        let repair = |run: &Run| matches!(run.way, Way::Repair(_) | Way::RepairMulticast);
        let oldest = self.runs.iter().position(repair).unwrap_or(0);
        self.runs.remove(oldest);
    }

    /// Returns the next range of packets to send. It stays queued until it is [marked as
    /// sent](Self::sent).
    pub(crate) fn first_run(&self) -> Option<Run> {
        self.runs.front().copied()
    }

    /// Whether the first `runs` queued packet ranges are all retransmissions of one stream to one
    /// member.
    pub(crate) fn begins_with_repairs(&self, runs: usize) -> bool {
        let Some(first @ Run { way: Way::Repair(_), .. }) = self.runs.front() else { return false };
        let is_alike = |run: &&Run| (run.stream, run.way) == (first.stream, first.way);
        self.runs.iter().take(runs).take_while(is_alike).count() == runs
    }

    /// Marks the first queued range's packets below `until` as sent or unwanted, and removes the
    /// range once it is empty.
    pub(crate) fn sent(&mut self, until: u64) {
        if let Some(run) = self.runs.front_mut() {
            run.from = until;
            if run.from >= run.until {
                self.runs.pop_front();
            }
        }
    }

    /// Frees the memory of empty send queues, since an agent sends in short bursts and is otherwise
    /// idle.
    pub(crate) fn rest(&mut self) {
        if self.control.is_empty() {
            self.control = VecDeque::new();
        }
        if self.runs.is_empty() {
            self.runs = VecDeque::new();
        }
    }
}

/// A handle for queueing messages while one input is handled. Messages to the input's sender are
/// replies, and go to the reply port that it named.
#[derive(Debug)]
pub(crate) struct Post<'a> {
    outbox: &'a mut Outbox,
    asker: Option<&'a Peer>,
}

impl Post<'_> {
    /// Reborrows this outbox handle, so that it can be passed to another function that handles the
    /// same input.
    pub(crate) const fn reborrow(&mut self) -> Post<'_> {
        Post { outbox: self.outbox, asker: self.asker }
    }

    fn reply_port(&self, to: SocketAddr) -> Option<ReplyPort> {
        self.asker.filter(|asker| asker.address == to)?.port
    }

    /// Queues frames that expect no reply, to be sent to `to` in one datagram.
    pub(crate) fn send(&mut self, to: SocketAddr, frames: &[Frame<'_>]) {
        self.later(to, Content::of(frames, false));
    }

    /// Queues frames that expect a reply, to be sent to `to` in one datagram.
    pub(crate) fn ask(&mut self, to: SocketAddr, frames: &[Frame<'_>]) {
        self.later(to, Content::of(frames, true));
    }

    /// Queues a control message that is encoded only when it is sent. If `to` is `None`, it goes to
    /// the IP multicast group.
    pub(crate) fn later(&mut self, to: impl Into<Option<SocketAddr>>, content: Content) {
        let to = to.into();
        let port = to.and_then(|to| self.reply_port(to));
        self.outbox.add(Route { to, port, epoch: None }, content);
    }

    /// Queues a control message with an explicit route, without applying the requester's reply
    /// port.
    pub(crate) fn add(&mut self, route: Route, content: Content) {
        self.outbox.add(route, content);
    }

    /// Queues the packets `from..until` of a stream, to be delivered by the method `way`.
    pub(crate) fn packets(&mut self, stream: StreamId, way: Way, from: u64, until: u64) {
        let port = if let Way::Repair(to) = way { self.reply_port(to) } else { None };
        self.outbox.packets(Run { stream, way, from, until, port });
    }
}

#[cfg(test)]
mod tests {
    use core::num::NonZeroU16;

    use super::*;

    fn address(port: u16) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], port))
    }

    #[test]
    fn only_replies_go_to_the_reply_port_of_the_requester() {
        let port = Some(ReplyPort { port: NonZeroU16::MAX, has_met: true });
        let asker = Peer { id: MemberId::default(), address: address(1), port };
        let mut outbox = Outbox::default();
        let mut post = outbox.post(Some(&asker));
        post.ask(address(1), &[Frame::Probe(7)]);
        post.ask(address(2), &[Frame::Probe(7)]);
        let mut next = || outbox.pop_control().map(|it| it.route.transmit(1).to);
        let to = |port| Some(Destinations::Members(alloc::vec![address(port)]));
        assert_eq!([next(), next(), next()], [to(u16::MAX), to(2), None]);
    }

    #[test]
    fn a_range_of_packets_stays_in_the_outbox_until_fully_sent() {
        let mut outbox = Outbox::default();
        let stream = StreamId::default();
        outbox.post(None).packets(stream, Way::Multicast, 3, 5);
        outbox.post(None).packets(stream, Way::Multicast, 5, 9);
        outbox.post(None).packets(stream, Way::Crown, 9, 10);
        let mut rest = |until| {
            outbox.sent(until);
            outbox.first_run().map(|run| (run.way, run.from, run.until))
        };
        assert_eq!(rest(3), Some((Way::Multicast, 3, 9)));
        assert_eq!(rest(8), Some((Way::Multicast, 8, 9)));
        assert_eq!(rest(9), Some((Way::Crown, 9, 10)));
        assert_eq!(rest(10), None);
    }
}
