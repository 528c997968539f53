//! The answering end: it accepts connections, collects requests, and sends their answers.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::wire::Malformed;
use spinglass_core::{Instant, MemberId, TopicId};
use spinglass_crypto::{KeyShare, SessionKey};

use super::endpoint::Cx;
use super::session::{INTERLEAVED, Session};
use super::wire::{Data, Frame, Handshake, Kind, Role, Step, Tagged};
use super::{IDLE_MAX, Priority, REQUEST_BYTES_MAX, SILENCE_MAX};
use crate::env;

/// The maximum number of connections from one member. Beyond it, or beyond `CONNECTIONS_MAX`
/// overall, a new one evicts the least recently used.
const MEMBER_CONNECTIONS_MAX: usize = 4;
const CONNECTIONS_MAX: usize = 8192;
/// The maximum number of unanswered calls on one connection. Further calls are refused.
const CALLS_MAX: usize = 8192;
/// The byte limit for one connection's unanswered requests, and for its unsent answers.
const CONNECTION_BYTES_MAX: usize = 32 << 20;
/// The byte limit on queued responses across all connections. If their buffers exceed it, the
/// connections that buffer most are reset.
const TOTAL_BYTES_MAX: usize = 256 << 20;
/// Responses up to this size are exempt from the queue limits, and on an idle stream need no
/// advance notice to the client.
const SMALL_ANSWER_BYTES: usize = 512;
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

/// Identifies a connection by the client's member id and the random number that the client chose
/// for it.
type ConnectionId = (MemberId, u64);

/// Identifies the connection and call to which a response must be sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Ticket {
    connection: ConnectionId,
    call: u64,
}

impl Ticket {
    pub(super) const fn caller(&self) -> MemberId {
        self.connection.0
    }
}

#[derive(Debug)]
struct Connection {
    session: Session,
    /// The handshake reply, kept for retransmission until the client first sends data.
    welcome: Option<Handshake>,
    last_seen: Instant,
    /// The requests that have partly arrived.
    partial: BTreeMap<u64, Vec<u8>>,
    /// The request size of each unanswered call, by call id. `open_bytes` is the sum.
    open: BTreeMap<u64, usize>,
    open_bytes: usize,
}

impl Connection {
    /// Applies a frame to its call. If that completes a request, returns the request's service id
    /// and body.
    fn on_frame(
        &mut self,
        Frame { kind, call, bytes }: Frame,
        now: Instant,
    ) -> Result<Option<(TopicId, Bytes)>, Malformed> {
        let mut request = self.partial.remove(&call).unwrap_or_default();
        request.extend_from_slice(&bytes);
        if request.len() > REQUEST_BYTES_MAX || self.partial.len() > 2 * INTERLEAVED {
            return Err(Malformed);
        }
        match kind {
            Kind::Part => _ = self.partial.insert(call, request),
            Kind::Abort => {
                self.end(call);
                self.session.withdraw(call);
            }
            Kind::Last if self.open.contains_key(&call) => return Err(Malformed),
            Kind::Last if self.open.len() >= CALLS_MAX || self.is_full() => self.refuse(call, now),
            Kind::Last => {
                let service = TopicId(*request.first_chunk().ok_or(Malformed)?);
                self.open.insert(call, request.len());
                self.open_bytes += request.len();
                return Ok(Some((service, Bytes::from(request).slice(service.0.len()..))));
            }
        }
        Ok(None)
    }

    const fn is_full(&self) -> bool {
        self.open_bytes >= CONNECTION_BYTES_MAX
    }

    /// Removes `call` from the unanswered calls, and returns whether it was among them.
    fn end(&mut self, call: u64) -> bool {
        self.open.remove(&call).map(|bytes| self.open_bytes -= bytes).is_some()
    }

    fn refuse(&mut self, call: u64, now: Instant) {
        self.session.lane_mut(Priority::High).notify(Kind::Abort, call, now);
    }

    fn buffered_bytes(&self) -> usize {
        self.session.buffered_bytes() + self.partial.values().map(Vec::len).sum::<usize>()
    }
}

#[derive(Debug, Default)]
pub(super) struct Server {
    connections: BTreeMap<ConnectionId, Connection>,
    /// Connections that may have something to send.
    active: BTreeSet<ConnectionId>,
    /// The unknown connection ids on which clients have sent data since the last poll.
    unknown: BTreeSet<ConnectionId>,
    /// An upper bound on the bytes of responses currently queued for sending, across all
    /// connections.
    queued_bytes: usize,
    /// Fully received requests with their service ids, which the node's task drains and dispatches.
    pub(super) requests: Vec<(Ticket, TopicId, Bytes)>,
    /// The payloads of authentic tagged datagrams, which the node's task drains.
    pub(super) tagged: Vec<(MemberId, Bytes)>,
    sweep_at: Instant,
}

impl Server {
    pub(super) fn on_hello(&mut self, from: MemberId, hello: &Handshake, cx: &mut Cx<'_>) {
        let (id, Some(path)) = ((from, hello.connection), cx.network.path(from)) else { return };
        if !self.connections.contains_key(&id) && hello.is_valid(from, cx.network.own()) {
            self.make_room(from);
            let share = KeyShare::from_seed(env::crypto::random_bytes());
            let welcome = Handshake::new(Step::Welcome, id.1, share.public(), from, cx.signer);
            let key = share.session_key(&hello.share);
            let connection = Connection {
                session: Session::new(Role::Server, id.1, key, path.rtt, cx.now),
                welcome: Some(welcome),
                last_seen: cx.now,
                partial: BTreeMap::new(),
                open: BTreeMap::new(),
                open_bytes: 0,
            };
            self.connections.insert(id, connection);
        }
        if let Some(welcome) = self.connections.get(&id).and_then(|it| it.welcome.as_ref()) {
            cx.send_handshake(path.address, welcome);
        }
    }

    /// Evicts a connection if `member` or the server is at its limit. Never-used connections go
    /// first, so that replayed handshakes cannot evict an active one.
    fn make_room(&mut self, member: MemberId) {
        let rank =
            |(id, it): (&ConnectionId, &Connection)| (it.welcome.is_none(), it.last_seen, *id);
        let own = self.connections.range((member, 0)..=(member, u64::MAX));
        let oldest = if own.clone().count() >= MEMBER_CONNECTIONS_MAX {
            own.map(rank).min()
        } else if self.connections.len() >= CONNECTIONS_MAX {
            self.connections.iter().map(rank).min()
        } else {
            None
        };
        if let Some((.., id)) = oldest {
            drop(self.connections.remove(&id));
        }
    }

    /// The key of a connection on which a datagram has come. An unknown one will be reset.
    pub(super) fn key_of(&mut self, client: MemberId, connection: u64) -> Option<&SessionKey> {
        let Some(known) = self.connections.get(&(client, connection)) else {
            self.unknown.insert((client, connection));
            return None;
        };
        Some(known.session.key())
    }

    /// Returns the connection of an authentic datagram.
    fn admit(&mut self, id: ConnectionId, now: Instant) -> Option<&mut Connection> {
        let connection = self.connections.get_mut(&id)?;
        (connection.welcome, connection.last_seen) = (None, now);
        Some(connection)
    }

    /// Takes an authentic datagram.
    pub(super) fn on_tagged(&mut self, from: MemberId, it: Tagged, now: Instant) {
        if self.admit((from, it.connection), now).is_some() {
            self.tagged.push((from, it.payload));
        }
    }

    /// Takes an authentic datagram.
    pub(super) fn on_data(&mut self, from: MemberId, data: Data, now: Instant) {
        let (id, mut requests) = ((from, data.connection), Vec::new());
        let Some(connection) = self.admit(id, now) else { return };
        let handled = connection.session.receive(data, now).and_then(|frames| {
            frames.into_iter().try_for_each(|frame| {
                let ticket = Ticket { connection: id, call: frame.call };
                let request = connection.on_frame(frame, now)?;
                requests.extend(request.map(|(service, body)| (ticket, service, body)));
                Ok(())
            })
        });
        self.requests.append(&mut requests);
        self.active.insert(id);
        if handled.is_err() {
            self.connections.remove(&id);
        }
    }

    /// Queues the response to an open call, or refuses the call if `answer` is `None` or the send
    /// queues are full.
    pub(super) fn respond(
        &mut self,
        Ticket { connection: id, call }: Ticket,
        answer: Option<(Priority, Bytes)>,
        now: Instant,
    ) {
        if self.queued_bytes >= TOTAL_BYTES_MAX {
            self.queued_bytes = self.connections.values().map(|it| it.session.queued_bytes()).sum();
        }
        let Some(connection) = self.connections.get_mut(&id) else { return };
        if !connection.end(call) {
            return;
        }
        self.active.insert(id);
        let has_room = self.queued_bytes < TOTAL_BYTES_MAX
            && connection.session.queued_bytes() < CONNECTION_BYTES_MAX;
        let is_small = answer.as_ref().is_some_and(|(_, it)| it.len() <= SMALL_ANSWER_BYTES);
        let Some((priority, answer)) = answer.filter(|_| has_room || is_small) else {
            return connection.refuse(call, now);
        };
        let (session, lane) = (&mut connection.session, Session::lane_for(priority, answer.len()));
        if !is_small || !session.lane(lane).is_idle() {
            // The client then waits for as long as the lane makes progress.
            session.lane_mut(lane).notify(Kind::Part, call, now);
        }
        self.queued_bytes += answer.len();
        session.send(lane, call, answer);
    }

    pub(super) fn poll(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        if cx.now >= self.sweep_at {
            self.sweep(cx.now);
        }
        for (member, connection) in std::mem::take(&mut self.unknown) {
            if let Some(path) = cx.network.path(member) {
                let reset = Handshake::new(Step::Reset, connection, [0; 32], member, cx.signer);
                cx.send_handshake(path.address, &reset);
            }
        }
        let mut due = self.sweep_at;
        self.active.retain(|id| {
            let Some(Connection { session, .. }) = self.connections.get_mut(id) else {
                return false;
            };
            let Some(path) = cx.network.path(id.0).filter(|_| session.silence() <= SILENCE_MAX)
            else {
                self.connections.remove(id);
                return false;
            };
            session.transmit(path.address, cx);
            session.due().map(|next| due = due.min(next)).is_some()
        });
        (!self.connections.is_empty()).then_some(due)
    }

    fn sweep(&mut self, now: Instant) {
        self.sweep_at = now + SWEEP_INTERVAL;
        self.connections.retain(|_, it| now < it.last_seen + IDLE_MAX + IDLE_MAX / 4);
        let sizes = self.connections.iter().map(|(id, it)| (it.buffered_bytes(), *id));
        let mut sizes: Vec<_> = sizes.filter(|(bytes, _)| *bytes > 0).collect();
        sizes.sort_unstable();
        let mut total = 0;
        for (bytes, id) in sizes {
            total += bytes;
            if total > TOTAL_BYTES_MAX {
                self.connections.remove(&id);
            }
        }
    }
}
