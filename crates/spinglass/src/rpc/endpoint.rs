//! Both sides of the protocol at one member, as a state machine without I/O.

use std::net::SocketAddr;

use bytes::Bytes;
use spinglass_core::rules::Action;
use spinglass_core::transport::Rtt;
use spinglass_core::{Instant, MemberId, Prng};
use spinglass_node::budget::Budget;

use super::announcement::Announcements;
use super::channel::Channel;
use super::client::Client;
use super::server::Server;
use super::wire::{Kind, Packet};

/// A member and its address.
pub(super) type Remote = (MemberId, SocketAddr);

/// The context for one step of the request/reply state machine: the time, callbacks into the node,
/// and outgoing packets.
pub(super) struct Cx<'a> {
    pub(super) now: Instant,
    pub(super) packet_bytes: usize,
    /// Checks whether the access rules allow a member to perform an action.
    pub(super) allows: &'a dyn Fn(MemberId, &Action<'_>) -> bool,
    /// Checks whether an id belongs to a live member of this node's region.
    pub(super) is_member: &'a dyn Fn(MemberId) -> bool,
    /// The round trip to a member, if it has been measured.
    pub(super) rtt: &'a dyn Fn(MemberId) -> Option<Rtt>,
    /// Returns the bytes that congestion control now allows to a member, given the connection's
    /// unacknowledged bytes.
    pub(super) room: &'a dyn Fn(Remote, usize) -> usize,
    /// The memory that the jobs at this member's workers share with an agent's other clients.
    pub(super) budget: Option<&'a Budget>,
    /// Set if congestion control blocked a send. The node's task then polls again when capacity may
    /// be available.
    pub(super) is_blocked: bool,
    /// The outgoing packets with their destinations, which may include this member itself.
    pub(super) out: Vec<(Remote, Packet)>,
}

/// The fields that all packets of one end of a connection share.
#[derive(Debug, Clone, Copy)]
pub(super) struct Header {
    pub(super) kind: Kind,
    pub(super) connection: u64,
    /// The server's token.
    pub(super) token: u64,
}

impl Cx<'_> {
    /// Queues as many of `channel`'s packets as congestion control allows, each with this header.
    pub(super) fn transmit(&mut self, channel: &mut Channel, to: Remote, header: Header) {
        channel.learn_rtt(|| (self.rtt)(to.0));
        let mut room = (self.room)(to, channel.in_flight());
        let Header { kind, connection, token } = header;
        while let Some(body) = channel.poll(self.packet_bytes, &mut room, self.now) {
            self.out.push((to, Packet { kind, connection, token, body }));
        }
        self.is_blocked |= channel.is_blocked();
    }
}

#[derive(Debug)]
pub(super) struct Endpoint {
    pub(super) client: Client,
    pub(super) server: Server,
    pub(super) announcements: Announcements,
}

impl Endpoint {
    pub(super) fn new(seed: u64) -> Self {
        let rng = Prng::new(seed);
        Self {
            client: Client::new(rng.fork("client")),
            server: Server::new(rng.fork("server")),
            announcements: Announcements::default(),
        }
    }

    /// Parses a packet from an already authenticated sender, and passes it to the client, the
    /// server or the worker announcements.
    pub(super) fn receive(&mut self, from: Remote, bytes: &Bytes, cx: &mut Cx<'_>) {
        let Ok(packet) = Packet::parse(bytes) else { return };
        match packet.kind {
            Kind::ToServer => self.server.receive(from, packet, cx),
            Kind::ToClient | Kind::Reset => self.client.receive(from.0, packet, cx.now),
            Kind::Query => self.client.on_query(from, packet.connection, cx),
            Kind::Closed => self.server.on_closed((from.0, packet.connection), packet.token),
            Kind::Probe | Kind::Known | Kind::Unknown => {
                self.announcements.receive(from, &packet, cx);
            }
        }
    }

    /// Runs due timers and queues outgoing packets in `cx`. Returns when to poll again if no input
    /// arrives first.
    pub(super) fn poll(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        let probe_at = self.announcements.poll(&self.client.directory, cx);
        [self.client.poll(cx), self.server.poll(cx), probe_at].into_iter().flatten().min()
    }
}
