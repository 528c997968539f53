//! The calling end: it opens a connection to each member that it calls, and collects the answers.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::transport::Rtt;
use spinglass_core::{Instant, MemberId, Prng};
use spinglass_crypto::{KeyShare, SessionKey};

use super::channel::retransmission_timeout;
use super::endpoint::{Cx, Path};
use super::session::{INTERLEAVED, Session};
use super::wire::{Data, Frame, Handshake, Kind, Role, Step};
use super::{CallError, IDLE_MAX, Priority, REQUEST_BYTES_MAX, Request, SILENCE_MAX};
use crate::env;

/// The number of unanswered handshake requests, one retransmission timeout apart, after which a
/// member counts as unavailable.
const HELLOS: u32 = 3;
/// The number of unanswered handshake requests after which a member with unknown RTT counts as
/// unavailable. Their interval starts at `HELLO_WAIT_INITIAL` and doubles.
const HELLOS_UNMEASURED: u32 = 4;
const HELLO_WAIT_INITIAL: Duration = Duration::from_millis(100);
/// The delay before reconnecting, as a multiple of the failed attempt's duration, clamped to
/// `RETRY_MIN..=RETRY_MAX`.
const RETRY_FACTOR: u32 = 10;
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(30);
/// How many RTT-based timeouts a call may go without progress: one each for the request, the
/// server's work, the response and a retransmission.
pub const CALL_TIMEOUTS: u32 = 4;

pub(super) type CallId = u64;

#[derive(Debug)]
enum Phase {
    /// The request waits for the connection.
    Unsent(Bytes),
    Sending,
    /// The request has been sent, and no response from the server has begun.
    Waiting,
    /// The response is arriving on the connection's stream (lane) of this priority.
    Receiving(Priority),
}

#[derive(Debug)]
struct Call {
    priority: Priority,
    /// The priority stream (lane) of the connection that carries the call's request.
    lane: Priority,
    phase: Phase,
    phase_since: Instant,
    answer: Vec<u8>,
    answer_bytes_max: usize,
}

/// An attempt to open a connection.
#[derive(Debug)]
struct Attempt {
    share: KeyShare,
    hello: Handshake,
    started: Instant,
    hellos: u32,
    last_hello: Instant,
    /// The earliest time for another connection attempt, set when this one fails. A late handshake
    /// reply is still accepted.
    retry_at: Option<Instant>,
}

#[derive(Debug, Default)]
enum State {
    #[default]
    Closed,
    Connecting(Box<Attempt>),
    Open(Box<Session>),
}

#[derive(Debug, Default)]
struct Peer {
    state: State,
    connection: u64,
    /// Whether the last connection attempt failed. If so, high-priority calls fail instead of
    /// waiting for the next attempt.
    was_unavailable: bool,
    /// Whether a datagram could not be tagged since the last poll.
    needs_key: bool,
    calls: BTreeMap<CallId, Call>,
    /// The ids of the calls whose requests are still waiting to be sent ([`Phase::Unsent`]).
    unsent: Vec<CallId>,
    used: Instant,
}

type Finished = Vec<(CallId, Result<Bytes, CallError>)>;

#[derive(Debug)]
pub(super) struct Client {
    peers: BTreeMap<MemberId, Peer>,
    /// The peers for which this client may have datagrams to send.
    active: BTreeSet<MemberId>,
    last_call: CallId,
    /// The results of completed calls, which the node's task drains and delivers to the callers.
    pub(super) finished: Finished,
    sweep_at: Instant,
    rng: Prng,
}

impl Client {
    pub(super) fn new(rng: Prng) -> Self {
        let (peers, active, finished) = (BTreeMap::new(), BTreeSet::new(), Vec::new());
        Self { peers, active, last_call: 0, finished, sweep_at: Instant::START, rng }
    }

    fn sweep(&mut self, now: Instant) {
        if now >= self.sweep_at {
            self.peers.retain(|_, it| !it.calls.is_empty() || now < it.used + IDLE_MAX);
            self.sweep_at = now + IDLE_MAX / 10;
        }
    }

    /// Returns a tagged datagram for a member if the connection to it is open. Otherwise the next
    /// poll begins to open one.
    pub(super) fn tag(
        &mut self,
        to: MemberId,
        payloads: &[Bytes],
        now: Instant,
    ) -> Option<Vec<Vec<u8>>> {
        self.sweep(now);
        let peer = self.peers.entry(to).or_default();
        peer.used = now;
        if let State::Open(session) = &peer.state {
            return Some(session.tag(payloads));
        }
        peer.needs_key = true;
        self.active.insert(to);
        None
    }

    pub(super) fn call(&mut self, request: &Request, now: Instant) -> CallId {
        self.sweep(now);
        self.last_call += 1;
        let message = Bytes::from([&request.service.0[..], &request.body].concat());
        if message.len() > REQUEST_BYTES_MAX {
            self.finished.push((self.last_call, Err(CallError::Refused)));
            return self.last_call;
        }
        let Request { to, priority, answer_bytes_max, .. } = *request;
        let (lane, answer) = (Session::lane_for(priority, message.len()), Vec::new());
        let phase = Phase::Unsent(message);
        let call = Call { priority, lane, phase, phase_since: now, answer, answer_bytes_max };
        let peer = self.peers.entry(to).or_default();
        peer.calls.insert(self.last_call, call);
        peer.unsent.push(self.last_call);
        peer.used = now;
        self.active.insert(to);
        self.last_call
    }

    /// Lets the next call to a member connect at once, although the last attempt has failed.
    pub(super) fn end_backoff(&mut self, to: MemberId, now: Instant) {
        if let Some(Peer { state: State::Connecting(attempt), .. }) = self.peers.get_mut(&to) {
            attempt.retry_at = attempt.retry_at.map(|_| now);
        }
    }

    pub(super) fn cancel(&mut self, to: MemberId, id: CallId, now: Instant) {
        self.peers.entry(to).and_modify(|peer| peer.cancel(id, now));
        self.active.insert(to);
    }

    /// Cancels a call whose request must not arrive later. A segment cannot be taken back, so this
    /// closes the connection if the request's lane has any that are unacknowledged.
    pub(super) fn revoke(&mut self, to: MemberId, id: CallId, now: Instant) {
        if let Some(peer) = self.peers.get_mut(&to)
            && let (Some(call), State::Open(session)) = (peer.calls.get(&id), &peer.state)
            && matches!(call.phase, Phase::Sending | Phase::Waiting)
            && !session.lane(call.lane).channel.is_flushed()
        {
            peer.close(CallError::Reset, &mut self.finished);
        }
        self.cancel(to, id, now);
    }

    /// When the call times out: `patience` plus a few RTT-based timeouts after its last progress.
    /// `None` if it is waiting for a connection or has ended.
    pub(super) fn deadline(&self, to: MemberId, id: CallId, patience: Duration) -> Option<Instant> {
        let peer = self.peers.get(&to)?;
        let (call, State::Open(session)) = (peer.calls.get(&id)?, &peer.state) else { return None };
        let channel = &session.lane(call.lane).channel;
        let progress = match call.phase {
            Phase::Unsent(_) => return None,
            Phase::Sending => channel.waiting_since(),
            Phase::Waiting => call.phase_since,
            Phase::Receiving(lane) => session.lane(lane).received_at,
        };
        let timeout = channel.rtt().map(|rtt| rtt.timeout()).unwrap_or_default();
        Some(progress.max(call.phase_since) + patience + timeout * CALL_TIMEOUTS)
    }

    pub(super) fn on_handshake(&mut self, from: MemberId, answer: &Handshake, cx: &Cx<'_>) {
        let peer = self.peers.get_mut(&from).filter(|it| it.connection == answer.connection);
        let Some(peer) = peer else { return };
        match (&peer.state, answer.step) {
            (State::Connecting(attempt), Step::Welcome)
                if answer.is_valid(from, cx.network.own()) =>
            {
                let measured = cx.network.path(from).and_then(|path| path.rtt);
                // With several hellos this errs on the long side.
                let sample = cx.now.since(attempt.started);
                let rtt = match attempt.hellos {
                    1 => Rtt::with_sample(measured, sample),
                    _ => measured.unwrap_or_else(|| Rtt::with_sample(None, sample)),
                };
                let key = attempt.share.session_key(&answer.share);
                let session = Session::new(Role::Client, peer.connection, key, Some(rtt), cx.now);
                (peer.state, peer.was_unavailable) = (State::Open(Box::new(session)), false);
                self.active.insert(from);
            }
            (State::Open(_), Step::Reset) if answer.is_valid(from, cx.network.own()) => {
                peer.close(CallError::Reset, &mut self.finished);
            }
            _ => (),
        }
    }

    pub(super) fn key_of(&self, server: MemberId, connection: u64) -> Option<&SessionKey> {
        let peer = self.peers.get(&server).filter(|it| it.connection == connection)?;
        let State::Open(session) = &peer.state else { return None };
        Some(session.key())
    }

    /// Takes an authentic datagram.
    pub(super) fn on_data(&mut self, from: MemberId, data: Data, now: Instant) {
        let peer = self.peers.get_mut(&from).filter(|it| it.connection == data.connection);
        let Some(peer) = peer else { return };
        let State::Open(session) = &mut peer.state else { return };
        let lane = data.lane;
        match session.receive(data, now) {
            Ok(frames) => {
                let end = |frame: Frame| Some((frame.call, peer.on_frame(lane, frame, now)?));
                self.finished.extend(frames.into_iter().filter_map(end));
            }
            Err(_) => _ = peer.close(CallError::Reset, &mut self.finished),
        }
        peer.used = now;
        self.active.insert(from);
    }

    pub(super) fn poll(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        let mut due: Option<Instant> = None;
        self.active.retain(|member| {
            let Some(peer) = self.peers.get_mut(member) else { return false };
            let next = match (cx.network.path(*member), &peer.state) {
                (Some(path), State::Open(_)) => peer.transmit(path, &mut self.finished, cx),
                (Some(path), _) => {
                    peer.connect(*member, path, &mut self.rng, &mut self.finished, cx)
                }
                (None, State::Open(_)) => peer.close(CallError::Reset, &mut self.finished),
                (None, _) => peer.close(CallError::Unavailable, &mut self.finished),
            };
            due = due.into_iter().chain(next).min();
            next.is_some()
        });
        due
    }
}

impl Peer {
    /// Closes the connection and fails all its calls with `error`. Always returns `None`, since no
    /// timer remains.
    fn close(&mut self, error: CallError, finished: &mut Finished) -> Option<Instant> {
        finished.extend(std::mem::take(&mut self.calls).into_keys().map(|id| (id, Err(error))));
        (self.state, self.unsent) = (State::Closed, Vec::new());
        None
    }

    fn cancel(&mut self, id: CallId, now: Instant) {
        match (self.calls.remove(&id), &mut self.state) {
            (Some(Call { phase: Phase::Unsent(_), .. }), _) => self.unsent.retain(|it| *it != id),
            (Some(call), State::Open(session)) => {
                session.withdraw(id);
                session.lane_mut(call.lane).notify(Kind::Abort, id, now);
            }
            _ => (),
        }
    }

    /// Applies a response frame to its call, and returns the call's result if the frame completes
    /// or aborts it.
    fn on_frame(
        &mut self,
        lane: Priority,
        Frame { kind, call: id, bytes }: Frame,
        now: Instant,
    ) -> Option<Result<Bytes, CallError>> {
        let call = self.calls.get(&id).filter(|it| !matches!(it.phase, Phase::Unsent(_)))?;
        // Only a few answers of each lane may be incomplete, which bounds their memory.
        let begins = kind == Kind::Part && call.answer.is_empty() && !bytes.is_empty();
        let incomplete = || self.calls.values().filter(|it| !it.answer.is_empty()).count();
        if kind == Kind::Abort {
            self.calls.remove(&id);
            return Some(Err(CallError::Refused));
        } else if call.answer.len() + bytes.len() > call.answer_bytes_max
            || begins && incomplete() >= 2 * INTERLEAVED
        {
            self.cancel(id, now);
            return Some(Err(CallError::Refused));
        }
        let call = self.calls.get_mut(&id)?;
        call.answer.extend_from_slice(&bytes);
        (call.phase, call.phase_since) = (Phase::Receiving(lane), now);
        (kind == Kind::Last).then(|| self.calls.remove(&id))?.map(|it| Ok(it.answer.into()))
    }

    fn connect(
        &mut self,
        member: MemberId,
        path: Path,
        rng: &mut Prng,
        finished: &mut Finished,
        cx: &mut Cx<'_>,
    ) -> Option<Instant> {
        let now = cx.now;
        let may_begin = match &self.state {
            State::Connecting(attempt) => attempt.retry_at.is_some_and(|at| at <= now),
            State::Closed | State::Open(_) => true,
        };
        let is_needed = std::mem::take(&mut self.needs_key) || !self.calls.is_empty();
        if may_begin && is_needed {
            self.connection = rng.next_u64();
            let share = KeyShare::from_seed(env::crypto::random_bytes());
            let hello =
                Handshake::new(Step::Hello, self.connection, share.public(), member, cx.signer);
            cx.send_handshake(path.address, &hello);
            let (started, last_hello) = (now, now);
            let attempt = Attempt { share, hello, started, hellos: 1, last_hello, retry_at: None };
            self.state = State::Connecting(Box::new(attempt));
        }
        let State::Connecting(attempt) = &mut self.state else { return None };
        let due = attempt.poll(path, cx);
        self.was_unavailable |= due.is_none();
        if self.was_unavailable {
            let ends = |call: &Call| due.is_none() || call.priority == Priority::High;
            for id in self.unsent.extract_if(.., |id| self.calls.get(id).is_none_or(ends)) {
                finished.push((id, Err(CallError::Unavailable)));
            }
            self.calls.retain(|_, call| !ends(call));
        }
        due
    }

    fn transmit(
        &mut self,
        path: Path,
        finished: &mut Finished,
        cx: &mut Cx<'_>,
    ) -> Option<Instant> {
        let State::Open(session) = &mut self.state else { return None };
        for id in self.unsent.drain(..) {
            let Some(call) = self.calls.get_mut(&id) else { continue };
            if let Phase::Unsent(message) = std::mem::replace(&mut call.phase, Phase::Sending) {
                session.send(call.lane, id, message);
                call.phase_since = cx.now;
            }
        }
        for id in session.transmit(path.address, cx) {
            if let Some(call) = self.calls.get_mut(&id) {
                (call.phase, call.phase_since) = (Phase::Waiting, cx.now);
            }
        }
        // Cancelled requests must not arrive when a partition heals.
        let silence_max = if self.calls.is_empty() { Duration::ZERO } else { SILENCE_MAX };
        if session.silence() > silence_max {
            return self.close(CallError::Reset, finished);
        }
        session.due()
    }
}

impl Attempt {
    /// Retransmits the handshake request if it is due. Returns when to poll again, or `None` if the
    /// connection attempt has failed.
    fn poll(&mut self, path: Path, cx: &mut Cx<'_>) -> Option<Instant> {
        let hellos_max = if path.rtt.is_some() { HELLOS } else { HELLOS_UNMEASURED };
        let wait = |hellos: u32| match path.rtt {
            Some(rtt) => retransmission_timeout(rtt),
            None => HELLO_WAIT_INITIAL * (1 << (hellos - 1)),
        };
        if self.retry_at.is_none() && cx.now >= self.last_hello + wait(self.hellos) {
            if self.hellos < hellos_max {
                cx.send_handshake(path.address, &self.hello);
                (self.hellos, self.last_hello) = (self.hellos + 1, cx.now);
            } else {
                let pause = cx.now.since(self.started) * RETRY_FACTOR;
                self.retry_at = Some(cx.now + pause.clamp(RETRY_MIN, RETRY_MAX));
            }
        }
        self.retry_at.is_none().then(|| self.last_hello + wait(self.hellos))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_refuses_calls_once_the_server_has_too_many_partial_responses_open() {
        let (mut peer, now, lane) = (Peer::default(), Instant::START, Priority::High);
        let is_refused = |id: &CallId| {
            let (phase, answer) = (Phase::Waiting, Vec::new());
            let call =
                Call { priority: lane, lane, phase, phase_since: now, answer, answer_bytes_max: 9 };
            peer.calls.insert(*id, call);
            let part = Frame { kind: Kind::Part, call: *id, bytes: "part".into() };
            peer.on_frame(lane, part, now) == Some(Err(CallError::Refused))
        };
        assert!((0..10).filter(is_refused).eq(8..10));
    }
}
