//! One end of a connection: acknowledgments, retransmission and congestion control.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::Instant;
use spinglass_core::wire::Malformed;

use super::framing::{Assembler, WINDOW_MAX, Writer};
use super::wire::{Body, Message, Packet};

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
const WINDOW_MIN: f32 = 4.0;
const WINDOW_INITIAL: f32 = 10.0;
/// The window shrinks while round trips take this much longer than the shortest one.
const QUEUE_MAX: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// With the number and the time of its last packet.
    InFlight(u64, Instant),
    Lost,
    Acknowledged,
}

#[derive(Debug, Clone, Copy)]
struct Rtt {
    min: Duration,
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
    window: f32,
    /// The last packet that was sent before the window shrank; zero during the slow start.
    reduced_at: u64,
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
            window: WINDOW_INITIAL,
            reduced_at: 0,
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
        let rtt = self.rtt.unwrap_or(Rtt { min: sample, smoothed: sample, deviation: sample / 2 });
        self.rtt = Some(Rtt {
            min: rtt.min.min(sample),
            smoothed: (rtt.smoothed * 7 + sample) / 8,
            deviation: (rtt.deviation * 3 + rtt.smoothed.abs_diff(sample)) / 4,
        });
        if sample > rtt.min + QUEUE_MAX {
            self.reduce(echo);
        }
    }

    fn on_acknowledgment(&mut self, packet: &Packet, now: Instant) {
        let patience = self.rtt.map_or(RTO_INITIAL, |it| it.smoothed + it.smoothed / 4);
        let is_window_used = self.sent.len() as f32 * 2.0 >= self.window;
        let (mut acknowledged, mut last_lost) = (0.0, 0);
        for (index, (_, state)) in (self.first..).zip(&mut self.sent) {
            let is_set = |bit| bit < WINDOW_MAX as u64 && packet.received >> bit & 1 == 1;
            if *state != State::Acknowledged && index.checked_sub(packet.next).is_none_or(is_set) {
                (*state, acknowledged) = (State::Acknowledged, acknowledged + 1.0);
            } else if let State::InFlight(number, at) = *state
                && number + if now.since(at) > patience { 1 } else { REORDERING } <= packet.echo
            {
                (*state, last_lost) = (State::Lost, last_lost.max(number));
            }
        }
        while self.sent.front().is_some_and(|(_, state)| *state == State::Acknowledged) {
            self.sent.pop_front();
            self.first += 1;
        }
        if acknowledged > 0.0 {
            (self.timeouts, self.timer, self.waiting_since) = (0, now, now);
        }
        if is_window_used {
            let step = if self.reduced_at == 0 { 1.0 } else { 1.0 / self.window };
            self.window = (self.window + acknowledged * step).min(WINDOW_MAX as f32);
        }
        self.reduce(last_lost);
    }

    /// Shrinks the window because of a packet, once per round trip.
    fn reduce(&mut self, number: u64) {
        if number > self.reduced_at {
            (self.window, self.reduced_at) = (WINDOW_MIN.max(self.window * 0.7), self.number);
        }
    }

    fn has_room(&self) -> bool {
        let in_flight = self.sent.iter().filter(|(_, state)| matches!(state, State::InFlight(..)));
        (in_flight.count() as f32) < self.window
    }

    /// The place in `sent` of the segment to send now.
    fn next_segment(&mut self, bytes_max: usize, now: Instant) -> Option<usize> {
        if self.sent.is_empty() {
            (self.timer, self.waiting_since) = (now, now);
        } else if now >= self.timer + self.rto() {
            (self.timer, self.timeouts) = (now, self.timeouts + 1);
            return Some(0);
        }
        self.has_room().then_some(())?;
        if let Some(lost) = self.sent.iter().position(|(_, state)| *state == State::Lost) {
            return Some(lost);
        }
        let is_due = self.send_at? <= now || self.ack_at.is_some_and(|at| at <= now);
        (is_due && self.sent.len() < WINDOW_MAX).then_some(())?;
        self.sent.push_back((self.writer.segment(bytes_max), State::Lost));
        self.send_at = self.send_at.filter(|_| self.writer.bytes() > 0);
        Some(self.sent.len() - 1)
    }

    /// The next packet to send. The caller fills in its kind and its connection.
    pub(super) fn poll(&mut self, segment_bytes: usize, now: Instant) -> Option<Packet> {
        let place = self.next_segment(segment_bytes, now);
        if place.is_none() && self.ack_at.is_none_or(|at| at > now) {
            return None;
        }
        (self.number, self.ack_at, self.unacknowledged) = (self.number + 1, None, 0);
        let segment = place.map(|place| {
            if self.timed.len() >= WINDOW_MAX {
                self.timed.pop_front();
            }
            self.timed.push_back((self.number, now));
            self.sent[place].1 = State::InFlight(self.number, now);
            (self.first + place as u64, self.sent[place].0.clone())
        });
        let ((next, received), Self { number, echo, .. }) =
            (self.assembler.acknowledgment(), &*self);
        Some(Packet { number: *number, echo: *echo, next, received, segment, ..Packet::default() })
    }

    /// When to poll again, once [`poll`](Self::poll) has returned nothing.
    pub(super) fn due(&self) -> Option<Instant> {
        let timeout = (!self.sent.is_empty()).then(|| self.timer + self.rto());
        let send = self.send_at.filter(|_| self.has_room() && self.sent.len() < WINDOW_MAX);
        [timeout, send, self.ack_at].into_iter().flatten().min()
    }
}
