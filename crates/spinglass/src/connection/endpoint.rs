//! Both ends of a member's connections, as a state machine without I/O.

use std::net::SocketAddr;

use bytes::Bytes;
use spinglass_core::transport::Rtt;
use spinglass_core::{Instant, MemberId, Prng};
use spinglass_crypto::SigningKey;

use super::Priority;
use super::client::Client;
use super::server::Server;
use super::wire::{Datagram, Handshake, Role, Step};

/// The way to a member.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Path {
    pub(crate) address: SocketAddr,
    pub(crate) rtt: Option<Rtt>,
}

/// A datagram to send.
pub(crate) type Transmit = (SocketAddr, Priority, Vec<u8>);

/// The core, as connections see it.
pub(crate) trait Network {
    fn own(&self) -> MemberId;
    fn packet_bytes(&self) -> usize;
    fn path(&self, to: MemberId) -> Option<Path>;
    /// The bytes that a path takes now, from a lane with so many in flight.
    fn room(&self, to: SocketAddr, lane: Priority, in_flight: usize) -> usize;
    /// Whether the rules let a member publish on a topic.
    fn may_publish(&self, member: MemberId, topic: &str) -> bool;
}

/// The host's part in one step.
pub(super) struct Cx<'a> {
    pub(super) now: Instant,
    pub(super) signer: &'a SigningKey,
    pub(super) network: &'a dyn Network,
    /// Set if a lane waits for room. The host then polls again once there may be more.
    pub(super) is_blocked: bool,
    pub(super) out: Vec<Transmit>,
}

impl Cx<'_> {
    pub(super) fn send_handshake(&mut self, to: SocketAddr, handshake: &Handshake) {
        self.out.push((to, Priority::High, handshake.encode()));
    }
}

#[derive(Debug)]
pub(super) struct Endpoint {
    pub(super) client: Client,
    pub(super) server: Server,
}

impl Endpoint {
    pub(super) fn new(seed: u64) -> Self {
        Self { client: Client::new(Prng::new(seed)), server: Server::default() }
    }

    /// Handles a datagram. Any member may have sent it in the name of `from`.
    pub(super) fn receive(&mut self, from: MemberId, bytes: &Bytes, cx: &mut Cx<'_>) {
        match Datagram::parse(bytes) {
            Ok(Datagram::Handshake(hello @ Handshake { step: Step::Hello, .. })) => {
                self.server.on_hello(from, &hello, cx);
            }
            Ok(Datagram::Handshake(answer)) => self.client.on_handshake(from, &answer, cx),
            Ok(Datagram::Data(data)) => match data.sender {
                Role::Client => self.server.on_data(from, data, bytes, cx.now),
                Role::Server => self.client.on_data(from, data, bytes, cx.now),
            },
            Err(_) => (),
        }
    }

    /// Runs timers and makes datagrams. Returns when to call it again, unless input comes before.
    pub(super) fn poll(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        self.client.poll(cx).into_iter().chain(self.server.poll(cx)).min()
    }
}
