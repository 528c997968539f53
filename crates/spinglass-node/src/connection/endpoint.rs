//! Both ends of a member's connections, as a state machine without I/O.

use std::net::SocketAddr;

use bytes::Bytes;
use spinglass_core::transport::Rtt;
use spinglass_core::{Instant, MemberId, Prng};
use spinglass_crypto::SigningKey;

use super::Priority;
use super::client::Client;
use super::server::Server;
use super::wire::{Data, Datagram, Handshake, PREFIX_BYTES, Role, Step, Tagged};

/// The network path to a member: its address and, if measured, the round-trip time.
#[derive(Debug, Clone, Copy)]
pub struct Path {
    pub address: SocketAddr,
    pub rtt: Option<Rtt>,
}

/// An outgoing datagram: destination address, priority and payload.
pub(crate) type Transmit = (SocketAddr, Priority, Vec<u8>);

/// The interface through which connections query the node for peer addresses, send capacity and
/// access rules.
pub trait Network {
    fn own(&self) -> MemberId;
    fn packet_bytes(&self) -> usize;
    fn path(&self, to: MemberId) -> Option<Path>;
    /// The bytes that congestion control now allows to `to`, for a stream of priority `lane` with
    /// `in_flight` unacknowledged bytes.
    fn room(&self, to: SocketAddr, lane: Priority, in_flight: usize) -> usize;
    /// Whether the access rules allow `member` to publish on `topic`.
    fn may_publish(&self, member: MemberId, topic: &str) -> bool;
}

/// The context for one step of the connection state machine: the time, signing key, network view
/// and outgoing datagrams.
pub(super) struct Cx<'a> {
    pub(super) now: Instant,
    pub(super) signer: &'a SigningKey,
    pub(super) network: &'a dyn Network,
    /// Set if congestion control blocked a send. The node's task then polls again when capacity may
    /// be available.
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

    /// Passes datagrams to the client or the server. Their senders are not authenticated yet: any
    /// member could have forged them.
    pub(super) fn receive(&mut self, datagrams: &[(MemberId, Bytes)], cx: &mut Cx<'_>) {
        let is_alike = |(one, a): &(MemberId, Bytes), (other, b): &(MemberId, Bytes)| {
            one == other && a.get(..PREFIX_BYTES) == b.get(..PREFIX_BYTES)
        };
        for run in datagrams.chunk_by(is_alike) {
            self.receive_run(run, cx);
        }
    }

    /// Takes datagrams of one sender, kind and connection, whose tags are checked together.
    fn receive_run(&mut self, run: &[(MemberId, Bytes)], cx: &mut Cx<'_>) {
        let from = run[0].0;
        let (mut parsed, mut tagged) =
            (Vec::with_capacity(run.len()), Vec::with_capacity(run.len()));
        for (_, bytes) in run {
            match Datagram::parse(bytes) {
                Ok(Datagram::Handshake(hello @ Handshake { step: Step::Hello, .. })) => {
                    self.server.on_hello(from, &hello, cx);
                }
                Ok(Datagram::Handshake(answer)) => self.client.on_handshake(from, &answer, cx),
                Ok(datagram) => {
                    parsed.push(datagram);
                    tagged.push(&bytes[..]);
                }
                Err(_) => (),
            }
        }
        let key = match parsed.first() {
            Some(Datagram::Data(Data { sender: Role::Server, connection, .. })) => {
                self.client.key_of(from, *connection)
            }
            Some(
                Datagram::Data(Data { connection, .. })
                | Datagram::Tagged(Tagged { connection, .. }),
            ) => self.server.key_of(from, *connection),
            Some(Datagram::Handshake(_)) | None => None,
        };
        let Some(verdicts) = key.map(|key| key.verify(&tagged)) else { return };
        for (datagram, _) in
            parsed.into_iter().zip(verdicts).filter(|(_, is_authentic)| *is_authentic)
        {
            match datagram {
                Datagram::Data(data) => match data.sender {
                    Role::Client => self.server.on_data(from, data, cx.now),
                    Role::Server => self.client.on_data(from, data, cx.now),
                },
                Datagram::Tagged(tagged) => self.server.on_tagged(from, tagged, cx.now),
                Datagram::Handshake(_) => (),
            }
        }
    }

    /// Runs due timers and queues outgoing datagrams in `cx`. Returns when to poll again if no
    /// input arrives first.
    pub(super) fn poll(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        self.client.poll(cx).into_iter().chain(self.server.poll(cx)).min()
    }
}
