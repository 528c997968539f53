//! One end of a connection: acknowledgments and retransmission. Congestion control is that of the
//! path, in the core.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::Instant;
use spinglass_core::wire::Malformed;

use super::framing::{Assembler, WINDOW_MAX, Writer};
use super::wire::{Body, HEADER_BYTES_MAX, Message, Packet};

/// An acknowledgment or a receipt waits this long for a reply, to share its signature.
const ACK_DELAY: Duration = Duration::from_millis(5);
/// Segments after which an acknowledgment leaves at once.
const ACK_SEGMENTS: u32 = 2;
const RTO_MIN: Duration = Duration::from_millis(25);
const RTO_INITIAL: Duration = Duration::from_millis(50);
/// Timeouts double up to this, unless round trips take longer.
const BACKOFF_MAX: Duration = Duration::from_millis(500);
/// A segment is lost once a packet that was sent this many later has arrived.
const REORDERING: u64 = 3;
/// A channel that waits for room on its path checks it at least this often.
const ROOM_RECHECK: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// With the number and the time of its last packet.
    InFlight(u64, Instant),
    Lost,
    Acknowledged,
}

#[derive(Debug, Clone, Copy)]
struct Rtt {
    smoothed: Duration,
    deviation: Duration,
}

#[derive(Debug)]
pub(super) struct Channel {
    writer: Writer,
    assembler: Assembler,
    /// Segments from the index `first` on.
    sent: VecDeque<(Bytes, State)>,
    first: u64,
    /// The highest packet numbers sent and received.
    number: u64,
    echo: u64,
    /// Numbers and times of the packets whose round trips are being measured.
    timed: VecDeque<(u64, Instant)>,
    rtt: Option<Rtt>,
    /// When it last had a segment to send, and its path no room.
    blocked_at: Option<Instant>,
    timeouts: u32,
    /// The start of the retransmission timer, and of the wait for any acknowledgment.
    timer: Instant,
    waiting_since: Instant,
    send_at: Option<Instant>,
    ack_at: Option<Instant>,
    unacknowledged: u32,
}

impl Channel {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            writer: Writer::default(),
            assembler: Assembler::default(),
            sent: VecDeque::new(),
            first: 0,
            number: 0,
            echo: 0,
            timed: VecDeque::new(),
            rtt: None,
            blocked_at: None,
            timeouts: 0,
            timer: now,
            waiting_since: now,
            send_at: None,
            ack_at: None,
            unacknowledged: 0,
        }
    }

    pub(super) fn send(&mut self, attempt: u64, body: Body, now: Instant) {
        let at = if matches!(body, Body::Accepted(_)) { now + ACK_DELAY } else { now };
        self.send_at = Some(self.send_at.map_or(at, |earlier| earlier.min(at)));
        self.writer.push(&Message { attempt, body });
    }

    /// Takes back an attempt's last message. Returns `false` if the peer may receive it.
    pub(super) fn withdraw(&mut self, attempt: u64) -> bool {
        let is_withdrawn = self.writer.withdraw(attempt);
        self.send_at = self.send_at.filter(|_| self.writer.bytes() > 0);
        is_withdrawn
    }

    pub(super) fn bytes(&self) -> usize {
        self.writer.bytes() + self.assembler.bytes()
    }

    /// Whether the peer has acknowledged all messages.
    pub(super) fn is_flushed(&self) -> bool {
        self.sent.is_empty() && self.writer.bytes() == 0
    }

    /// For how long retransmissions have been without effect. A pause of this process has none.
    pub(super) fn silence(&self) -> Duration {
        if self.timeouts >= 3 { self.timer.since(self.waiting_since) } else { Duration::ZERO }
    }

    fn rto(&self) -> Duration {
        let rto = self.rtt.map_or(RTO_INITIAL, |it| it.smoothed + it.deviation * 4 + ACK_DELAY);
        let rto = rto.max(RTO_MIN);
        (rto * (1 << self.timeouts.saturating_sub(1).min(8))).min(BACKOFF_MAX.max(rto))
    }

    /// Takes a packet, and returns the messages that it completes.
    pub(super) fn receive(
        &mut self,
        packet: Packet,
        now: Instant,
    ) -> Result<Vec<Message>, Malformed> {
        self.echo = self.echo.max(packet.number);
        self.measure(packet.echo, now);
        self.on_acknowledgment(&packet, now);
        if let Some((index, segment)) = packet.segment {
            self.unacknowledged += 1;
            let may_wait =
                self.assembler.push(index, segment) && self.unacknowledged < ACK_SEGMENTS;
            self.ack_at = Some(if may_wait && index > 0 { now + ACK_DELAY } else { now });
        }
        std::iter::from_fn(|| self.assembler.pop().transpose()).collect()
    }

    fn measure(&mut self, echo: u64, now: Instant) {
        let echoed = self.timed.partition_point(|(number, _)| *number <= echo);
        let last = self.timed.drain(..echoed).next_back().filter(|(number, _)| *number == echo);
        let Some(sample) = last.map(|(_, at)| now.since(at)) else { return };
        let rtt = self.rtt.unwrap_or(Rtt { smoothed: sample, deviation: sample / 2 });
        self.rtt = Some(Rtt {
            smoothed: (rtt.smoothed * 7 + sample) / 8,
            deviation: (rtt.deviation * 3 + rtt.smoothed.abs_diff(sample)) / 4,
        });
    }

    fn on_acknowledgment(&mut self, packet: &Packet, now: Instant) {
        let patience = self.rtt.map_or(RTO_INITIAL, |it| it.smoothed + it.smoothed / 4);
        let mut has_progressed = false;
        for (index, (_, state)) in (self.first..).zip(&mut self.sent) {
            let is_set = |bit| bit < WINDOW_MAX as u64 && packet.received >> bit & 1 == 1;
            if *state != State::Acknowledged && index.checked_sub(packet.next).is_none_or(is_set) {
                (*state, has_progressed) = (State::Acknowledged, true);
            } else if let State::InFlight(number, at) = *state
                && number + if now.since(at) > patience { 1 } else { REORDERING } <= packet.echo
            {
                *state = State::Lost;
            }
        }
        while self.sent.front().is_some_and(|(_, state)| *state == State::Acknowledged) {
            self.sent.pop_front();
            self.first += 1;
        }
        if has_progressed {
            (self.timeouts, self.timer, self.waiting_since) = (0, now, now);
        }
    }

    /// The place in `sent` of the segment to send now.
    fn next_segment(&mut self, bytes_max: usize, has_room: bool, now: Instant) -> Option<usize> {
        if self.sent.is_empty() {
            (self.timer, self.waiting_since) = (now, now);
        } else if now >= self.timer + self.rto() {
            (self.timer, self.timeouts) = (now, self.timeouts + 1);
            // This needs no room: all that seems to be in flight may be lost.
            return Some(0);
        }
        let lost = self.sent.iter().position(|(_, state)| *state == State::Lost);
        let is_due = self.send_at.is_some_and(|at| at.min(self.ack_at.unwrap_or(at)) <= now);
        let has_data = lost.is_some() || is_due && self.sent.len() < WINDOW_MAX;
        self.blocked_at = (has_data && !has_room).then_some(now);
        if !has_data || !has_room {
            return None;
        }
        lost.or_else(|| {
            self.sent.push_back((self.writer.segment(bytes_max), State::Lost));
            self.send_at = self.send_at.filter(|_| self.writer.bytes() > 0);
            Some(self.sent.len() - 1)
        })
    }

    /// The next packet to send. The caller fills in its kind and its connection. A segment needs
    /// `room` on the path, and uses it up.
    pub(super) fn poll(
        &mut self,
        segment_bytes: usize,
        room: &mut usize,
        now: Instant,
    ) -> Option<Packet> {
        let place = self.next_segment(segment_bytes, *room > 0, now);
        if place.is_none() && self.ack_at.is_none_or(|at| at > now) {
            return None;
        }
        (self.number, self.ack_at, self.unacknowledged) = (self.number + 1, None, 0);
        let segment = place.map(|place| {
            if self.timed.len() >= WINDOW_MAX {
                self.timed.pop_front();
            }
            self.timed.push_back((self.number, now));
            *room = room.saturating_sub(HEADER_BYTES_MAX + self.sent[place].0.len());
            self.sent[place].1 = State::InFlight(self.number, now);
            (self.first + place as u64, self.sent[place].0.clone())
        });
        let ((next, received), Self { number, echo, .. }) =
            (self.assembler.acknowledgment(), &*self);
        Some(Packet { number: *number, echo: *echo, next, received, segment, ..Packet::default() })
    }

    /// The bytes of the segments that are neither acknowledged nor known to be lost.
    pub(super) fn in_flight(&self) -> usize {
        let in_flight = self.sent.iter().filter(|(_, state)| matches!(state, State::InFlight(..)));
        in_flight.map(|(segment, _)| HEADER_BYTES_MAX + segment.len()).sum()
    }

    /// Whether it waits for room on its path.
    pub(super) const fn is_blocked(&self) -> bool {
        self.blocked_at.is_some()
    }

    /// When to poll again, once [`poll`](Self::poll) has returned nothing.
    pub(super) fn due(&self) -> Option<Instant> {
        let timeout = (!self.sent.is_empty()).then(|| self.timer + self.rto());
        let recheck = self.blocked_at.map(|at| at + ROOM_RECHECK);
        let send = recheck.or_else(|| self.send_at.filter(|_| self.sent.len() < WINDOW_MAX));
        [timeout, send, self.ack_at].into_iter().flatten().min()
    }
}
