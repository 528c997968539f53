//! The queue of things to send. A message that is final waits as encoded frames. All else waits as
//! an intent, and becomes a datagram at the last moment: so a digest is as fresh as the datagram
//! that carries it, and a repair whose packet was released meanwhile is not sent.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::event::{Destinations, Transmit};
use crate::id::{MemberId, StreamId};
use crate::members::MemberRecord;
use crate::members::path;
use crate::multicast::Solicit;
use crate::node::origin::Peer;
use crate::security::crypto::Epoch;
use crate::security::equivocation::Exhibit;
use crate::security::handshake::Strange;
use crate::table::TableRow;
use crate::table::object;
use crate::transport::Class;
use crate::wire::frame::ReplyPort;
use crate::wire::frame::types::{Frame, SPREAD};
use crate::wire::jumbo::MtuFrame;

/// Maximum number of waiting control messages. When full, the oldest is dropped: gossip repeats
/// itself.
const CONTROL_MAX: usize = 4096;
/// Maximum number of waiting runs of packets. When full, the oldest repair is dropped: it will be
/// requested again.
const PACKETS_MAX: usize = 16_384;
/// Bytes set aside for a message's frames: most are shorter.
const FRAMES_BYTES: usize = 96;

/// A waiting control message.
#[derive(Debug)]
pub(crate) struct Envelope {
    pub(crate) route: Route,
    pub(crate) content: Content,
}

/// How a control message travels.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Route {
    /// Destination; `None` is the IP multicast group.
    pub(crate) to: Option<SocketAddr>,
    /// The port at which the destination wants it, if not that of its address.
    pub(crate) port: Option<ReplyPort>,
    /// The epoch under whose key it is sealed, if not the current one: the destination may lack
    /// newer keys.
    pub(crate) epoch: Option<Epoch>,
}

impl Route {
    /// The usual way to a member.
    pub(crate) const fn to(address: SocketAddr) -> Self {
        Self { to: Some(address), port: None, epoch: None }
    }

    /// A datagram of this length that travels this way.
    pub(crate) fn transmit(&self, bytes: usize) -> Transmit {
        let to = self.to.map_or(Destinations::Multicast, |mut to| {
            self.port.iter().for_each(|port| to.set_port(port.port.get()));
            Destinations::Members(alloc::vec![to])
        });
        Transmit { to, segment_bytes: bytes }
    }
}

/// A request for packets, with what decides how it waits for its path.
#[derive(Debug)]
pub(crate) struct PacketRequest {
    pub(crate) solicit: Solicit,
    /// Whether later packets prove that these exist. Then it is repeated until they are given up.
    pub(crate) is_for_holes: bool,
}

/// The content of a control message.
#[derive(Debug)]
pub(crate) enum Content {
    /// Encoded frames. `asks`: they want an answer, so the port for answers goes with them.
    Frames { bytes: Vec<u8>, asks: bool },
    /// This member exists.
    Announce,
    /// A digest of everything active.
    Digest,
    /// A digest of one stream that went quiet.
    Tail(StreamId),
    /// A digest of those of these quiet streams that the destination subscribes to.
    Tails(Box<[StreamId]>),
    /// A request for packets.
    Solicit(Box<PacketRequest>),
    /// As many of these records as fit.
    Records(Vec<Arc<MemberRecord>>),
    /// A digest of the table.
    TableDigest,
    /// Rows, in as many datagrams as they take.
    Rows(Vec<Arc<TableRow>>),
    /// The question whether the destination is alive. It is timed.
    Probe(u64),
    /// The answer to a probe, with the time.
    Answer(u64),
    /// The question how much data has arrived. It is timed, too.
    AckRequest,
    /// A member's certificates, and its record if there is room.
    Certificate(MemberId),
    /// A datagram that is not sealed: to a stranger, or as one.
    Strange(Box<Strange>),
    /// The record of the destination's own later incarnation.
    LaterIncarnation(Arc<MemberRecord>),
    /// A path question, or its answer.
    Path(path::Intent),
    /// Halves of proofs; `introduced`: this member has just sent its record to the destination.
    Exhibits { exhibits: Vec<Exhibit>, introduced: bool },
    /// A probe for jumbo datagrams, or its acknowledgment.
    Mtu(MtuFrame),
    /// A message about an object.
    Object(object::Intent),
    /// The port for answers alone.
    ReplyPort,
}

impl Content {
    /// Frames that are final.
    pub(crate) fn of(frames: &[Frame<'_>], asks: bool) -> Self {
        let mut bytes = Vec::with_capacity(FRAMES_BYTES);
        frames.iter().for_each(|frame| frame.encode(&mut bytes));
        Self::Frames { bytes, asks }
    }

    /// Halves of proofs.
    pub(crate) const fn exhibits(exhibits: Vec<Exhibit>) -> Self {
        Self::Exhibits { exhibits, introduced: false }
    }

    /// The credit that it needs of its path, if it is gossip. See also [`Frame::is_gossip`].
    pub(crate) const fn gossip_class(&self) -> Option<Class> {
        match self {
            Self::Digest | Self::Tail(_) | Self::Tails(_) => Some(Class::Redundant),
            Self::Solicit(_) | Self::TableDigest | Self::Rows(_) => Some(Class::Essential),
            _ => None,
        }
    }

    /// Whether the content is a forwarded packet, or a request that must not overtake those.
    pub(crate) fn is_forwarding(&self) -> bool {
        match self {
            Self::Frames { bytes, .. } => bytes.first() == Some(&SPREAD),
            _ => matches!(self, Self::AckRequest),
        }
    }

    /// Whether the content may be answered, so that the port for answers is worth sending with it.
    /// Messages that fill their datagrams have no room for that.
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

/// How a run of packets is sent; its destinations are determined when it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Way {
    /// To the group, by IP multicast.
    Multicast,
    /// Down the sender's tree. `zones_only`: IP multicast serves the regions.
    Tree { zones_only: bool },
    /// Down the sender's tree, and to this member's siblings in place of their parent.
    Substitute,
    /// Down the sender's tree, and to this member's later siblings.
    Assistant,
    /// To the top of the region's tree, whose head has missed them.
    Crown,
    /// To one member, as a repair.
    Repair(SocketAddr),
    /// To the region by IP multicast, as a repair.
    RepairMulticast,
}

/// A run of packets to send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Run {
    pub(crate) stream: StreamId,
    pub(crate) way: Way,
    pub(crate) from: u64,
    pub(crate) until: u64,
    /// The port at which its one destination wants it, if not the usual one.
    pub(crate) port: Option<ReplyPort>,
}

/// The waiting messages and packets.
#[derive(Debug, Default)]
pub(crate) struct Outbox {
    control: VecDeque<Envelope>,
    runs: VecDeque<Run>,
}

impl Outbox {
    /// The outbox for messages that answer a member's frame, or that answer nothing.
    pub(crate) const fn post<'a>(&'a mut self, asker: Option<&'a Peer>) -> Post<'a> {
        Post { outbox: self, asker }
    }

    /// Adds a control message.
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

    /// Adds packets to send, joined to the last run if they continue it.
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

    /// The next run of packets to send. It stays in the queue until it [was sent](Self::sent).
    pub(crate) fn first_run(&self) -> Option<Run> {
        self.runs.front().copied()
    }

    /// Whether so many runs in a row are repairs of one stream for one member.
    pub(crate) fn begins_with_repairs(&self, runs: usize) -> bool {
        let Some(first @ Run { way: Way::Repair(_), .. }) = self.runs.front() else { return false };
        let is_alike = |run: &&Run| (run.stream, run.way) == (first.stream, first.way);
        self.runs.iter().take(runs).take_while(is_alike).count() == runs
    }

    /// Notes that the first run was sent up to this packet, or that no member takes it so far.
    pub(crate) fn sent(&mut self, until: u64) {
        if let Some(run) = self.runs.front_mut() {
            run.from = until;
            if run.from >= run.until {
                self.runs.pop_front();
            }
        }
    }

    /// Frees the memory of empty queues: an agent sends for a moment, and then waits.
    pub(crate) fn rest(&mut self) {
        if self.control.is_empty() {
            self.control = VecDeque::new();
        }
        if self.runs.is_empty() {
            self.runs = VecDeque::new();
        }
    }
}

/// The outbox while one input is handled. Messages to the member whose frame it is are answers, and
/// go to the port that the member named.
#[derive(Debug)]
pub(crate) struct Post<'a> {
    outbox: &'a mut Outbox,
    asker: Option<&'a Peer>,
}

impl Post<'_> {
    /// Reborrows the outbox for a part of this input's work.
    pub(crate) const fn reborrow(&mut self) -> Post<'_> {
        Post { outbox: self.outbox, asker: self.asker }
    }

    fn reply_port(&self, to: SocketAddr) -> Option<ReplyPort> {
        self.asker.filter(|asker| asker.address == to)?.port
    }

    /// Sends frames that want no answer, in one datagram.
    pub(crate) fn send(&mut self, to: SocketAddr, frames: &[Frame<'_>]) {
        self.later(to, Content::of(frames, false));
    }

    /// Sends frames that want an answer, in one datagram.
    pub(crate) fn ask(&mut self, to: SocketAddr, frames: &[Frame<'_>]) {
        self.later(to, Content::of(frames, true));
    }

    /// Sends something that is written at the last moment. `to`: `None` is the IP multicast group.
    pub(crate) fn later(&mut self, to: impl Into<Option<SocketAddr>>, content: Content) {
        let to = to.into();
        let port = to.and_then(|to| self.reply_port(to));
        self.outbox.add(Route { to, port, epoch: None }, content);
    }

    /// Sends a control message another way.
    pub(crate) fn add(&mut self, route: Route, content: Content) {
        self.outbox.add(route, content);
    }

    /// Sends packets.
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
    fn a_run_of_packets_stays_queued_until_fully_sent() {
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
