//! One end of an ordered stream of messages: acknowledgments and retransmission, as in RFC 9002.
//! Congestion control is that of the path, in the core.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::Instant;
use spinglass_core::transport::Rtt;
use spinglass_core::wire::Malformed;

use super::framing::{Assembler, Writer};

/// How long an acknowledgment is delayed, so that it can share a datagram with a reply.
const ACK_DELAY: Duration = Duration::from_millis(5);
/// The number of received segments that triggers an immediate acknowledgment.
const ACK_SEGMENTS: u32 = 2;
/// The maximum size of a selective-acknowledgment bitmap that shares a packet with a data segment.
pub(super) const SHARED_BITMAP_BYTES: usize = 16;
const RTO_MIN: Duration = Duration::from_millis(25);
const RTO_INITIAL: Duration = Duration::from_millis(50);
/// The cap on retransmission backoff, in minimum RTTs, clamped to `BACKOFF_MIN..=BACKOFF_MAX`. The
/// upper bound rises to three minimum RTTs if that is longer; other RTT figures may include seconds
/// of queueing.
const BACKOFF_ROUND_TRIPS: u32 = 16;
const BACKOFF_MIN: Duration = Duration::from_millis(500);
const BACKOFF_MAX: Duration = Duration::from_secs(2);
/// An RTT sample this many times shorter than the estimate replaces it. The estimate then reflects
/// past queueing, and would keep the timeout long for dozens of round trips.
const STALE_FACTOR: u32 = 4;
/// The reordering threshold: a segment counts as lost once a packet sent this many packets later is
/// acknowledged. On a path that has reordered packets, loss is detected by time alone, as in
/// RFC 8985.
const REORDERING: u64 = 3;
/// The maximum interval at which a channel blocked by congestion control rechecks its path's
/// capacity.
const ROOM_RECHECK: Duration = Duration::from_millis(50);

/// The window, message and header size limits that both ends of a channel use.
#[derive(Debug)]
pub struct Limits {
    /// The send window in segments, counted from the first unacknowledged one.
    pub window: usize,
    pub message_bytes: usize,
    /// The maximum bytes of overhead in a packet, besides its data segment.
    pub header_bytes: usize,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Packet {
    /// This packet's sequence number, which is never reused. `echo` is the highest number received
    /// from the peer.
    pub number: u64,
    pub echo: u64,
    /// The cumulative acknowledgment: the index of the first missing segment. `received` has a bit
    /// for each segment from there on.
    pub next: u64,
    pub received: Vec<u8>,
    pub segment: Option<(u64, Bytes)>,
}

impl Packet {
    /// The first segment about which it says nothing.
    const fn covered(&self) -> u64 {
        self.next.saturating_add(8 * self.received.len() as u64)
    }

    fn acknowledges(&self, index: u64) -> bool {
        let byte = |bit: u64| self.received.get(usize::try_from(bit / 8).ok()?);
        let is_set = |bit| byte(bit).is_some_and(|byte| byte >> (bit % 8) & 1 == 1);
        index.checked_sub(self.next).is_none_or(is_set)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// The segment is sent but unacknowledged. Holds the number and send time of the last packet
    /// that carried it.
    InFlight(u64, Instant),
    Lost,
    Acknowledged,
}

#[derive(Debug)]
pub struct Channel {
    limits: &'static Limits,
    writer: Writer,
    assembler: Assembler,
    /// The sent segments and their delivery states, starting at index `first`. `lost` lists those
    /// to retransmit, and `in_flight` counts outstanding bytes.
    sent: VecDeque<(Bytes, State)>,
    first: u64,
    lost: BTreeSet<u64>,
    in_flight: usize,
    /// The highest packet number sent. `echo` is the highest one received.
    number: u64,
    echo: u64,
    /// The number of the last packet that has repeated a segment.
    last_repeat: u64,
    /// The sequence numbers and send times of the packets whose round trips are being measured.
    timed: VecDeque<(u64, Instant)>,
    /// The RTT estimate, initialized from the network path's and updated with samples that include
    /// both hosts' processing delays.
    rtt: Option<Rtt>,
    /// When the channel last had a segment to send while its path had no capacity.
    blocked_at: Option<Instant>,
    timeouts: u32,
    has_reordered: bool,
    /// When the retransmission timer last started. `waiting_since` is when the wait for any
    /// acknowledgment began.
    timer: Instant,
    waiting_since: Instant,
    send_at: Option<Instant>,
    ack_at: Option<Instant>,
    unacknowledged: u32,
}

/// Returns the retransmission timeout for a path with this RTT estimate.
pub(super) fn retransmission_timeout(rtt: Rtt) -> Duration {
    (rtt.timeout() + ACK_DELAY).max(RTO_MIN)
}

impl Channel {
    pub fn new(limits: &'static Limits, rtt: Option<Rtt>, now: Instant) -> Self {
        Self {
            limits,
            writer: Writer::default(),
            assembler: Assembler::default(),
            sent: VecDeque::new(),
            first: 0,
            lost: BTreeSet::new(),
            in_flight: 0,
            number: 0,
            echo: 0,
            last_repeat: 0,
            timed: VecDeque::new(),
            rtt,
            blocked_at: None,
            timeouts: 0,
            has_reordered: false,
            timer: now,
            waiting_since: now,
            send_at: None,
            ack_at: None,
            unacknowledged: 0,
        }
    }

    /// Queues a message given as header and payload. With `may_wait`, sending may be delayed by
    /// `ACK_DELAY` to share a datagram.
    pub fn push(&mut self, tag: u64, head: Vec<u8>, payload: Bytes, may_wait: bool, now: Instant) {
        let at = if may_wait { now + ACK_DELAY } else { now };
        self.send_at = Some(self.send_at.map_or(at, |earlier| earlier.min(at)));
        self.writer.push(tag, head, payload);
    }

    /// Removes the latest unsent message with `tag` from the queue. Returns `false` if the peer may
    /// still receive it.
    pub fn withdraw(&mut self, tag: u64) -> bool {
        let is_withdrawn = self.writer.withdraw(tag);
        self.send_at = self.send_at.filter(|_| self.writer.bytes() > 0);
        is_withdrawn
    }

    pub fn bytes(&self) -> usize {
        self.writer.bytes() + self.assembler.bytes()
    }

    /// The bytes of queued messages that have not yet been cut into segments.
    pub(super) const fn unsent_bytes(&self) -> usize {
        self.writer.bytes()
    }

    /// Whether the peer has acknowledged all messages.
    pub fn is_flushed(&self) -> bool {
        self.sent.is_empty() && self.writer.bytes() == 0
    }

    /// Returns when the current wait for an acknowledgment began: the last time that a segment was
    /// acknowledged or none was in flight.
    pub(super) const fn waiting_since(&self) -> Instant {
        self.waiting_since
    }

    /// How long retransmissions have gone unacknowledged. Zero before the third timeout, so that a
    /// pause of this process does not count.
    pub fn silence(&self) -> Duration {
        if self.timeouts >= 3 { self.timer.since(self.waiting_since) } else { Duration::ZERO }
    }

    pub(super) const fn rtt(&self) -> Option<Rtt> {
        self.rtt
    }

    /// Initializes the channel's RTT estimate from the network path's, unless the channel already
    /// has one.
    pub fn learn_rtt(&mut self, of_path: impl FnOnce() -> Option<Rtt>) {
        self.rtt = self.rtt.or_else(of_path);
    }

    fn rto(&self) -> Duration {
        let rto = self.rtt.map_or(RTO_INITIAL, retransmission_timeout);
        let shortest = self.rtt.map_or(Duration::ZERO, |rtt| rtt.min());
        let most = rto.max(shortest * BACKOFF_ROUND_TRIPS);
        let most = most.clamp(BACKOFF_MIN, BACKOFF_MAX.max(3 * shortest));
        (rto * (1 << self.timeouts.saturating_sub(1).min(8))).min(most)
    }

    /// Processes an incoming packet's acknowledgments and data, and returns the messages that are
    /// now fully reassembled.
    pub fn receive(&mut self, packet: Packet, now: Instant) -> Result<Vec<Bytes>, Malformed> {
        self.echo = self.echo.max(packet.number);
        self.measure(packet.echo, now);
        self.on_acknowledgment(&packet, now);
        if let Some((index, segment)) = packet.segment {
            self.unacknowledged += 1;
            let may_wait = self.assembler.push(index, segment, self.limits.window)
                && self.unacknowledged < ACK_SEGMENTS;
            self.ack_at = Some(if may_wait && index > 0 { now + ACK_DELAY } else { now });
        }
        std::iter::from_fn(|| self.assembler.pop(self.limits.message_bytes).transpose()).collect()
    }

    fn measure(&mut self, echo: u64, now: Instant) {
        let echoed = self.timed.partition_point(|(number, _)| *number <= echo);
        let last = self.timed.drain(..echoed).next_back().filter(|(number, _)| *number == echo);
        if let Some((_, at)) = last {
            let sample = now.since(at);
            let earlier = self.rtt.filter(|it| it.smoothed() < (sample + ACK_DELAY) * STALE_FACTOR);
            self.rtt = Some(Rtt::with_sample(earlier, sample));
        }
    }

    fn on_acknowledgment(&mut self, packet: &Packet, now: Instant) {
        let patience = self.rtt.map_or(RTO_INITIAL, |rtt| {
            let least = rtt.smoothed() + rtt.smoothed() / 4;
            if self.has_reordered { least.max(rtt.timeout()) } else { least }
        });
        let mut has_progressed = false;
        for place in 0..self.sent.len() {
            let state = self.sent[place].1;
            // Segments after a first transmission have left later, so the packet omits them.
            if let State::InFlight(number, _) = state
                && number > packet.echo.max(self.last_repeat)
                && self.first + place as u64 >= packet.covered()
            {
                break;
            }
            if state != State::Acknowledged && packet.acknowledges(self.first + place as u64) {
                self.set_state(place, State::Acknowledged);
                has_progressed = true;
                // It was taken for lost, and no copy can have arrived yet.
                self.has_reordered |= !matches!(state, State::InFlight(it, _) if it <= packet.echo);
            } else if let State::InFlight(number, at) = state
                && (number < packet.echo && now.since(at) > patience
                    || number + REORDERING <= packet.echo && !self.has_reordered)
            {
                self.set_state(place, State::Lost);
            }
        }
        while self.sent.front().is_some_and(|(_, state)| *state == State::Acknowledged) {
            self.sent.pop_front();
            self.first += 1;
        }
        if self.sent.is_empty() {
            // The echo of a needless copy may come only with the next message, much later.
            self.timed.clear();
        }
        if has_progressed {
            (self.timeouts, self.timer, self.waiting_since) = (0, now, now);
        }
    }

    fn set_state(&mut self, place: usize, new: State) {
        let (segment, state) = &mut self.sent[place];
        let (index, bytes) = (self.first + place as u64, self.limits.header_bytes + segment.len());
        match std::mem::replace(state, new) {
            State::InFlight(..) => self.in_flight -= bytes,
            State::Lost => _ = self.lost.remove(&index),
            State::Acknowledged => (),
        }
        match new {
            State::InFlight(..) => self.in_flight += bytes,
            State::Lost => _ = self.lost.insert(index),
            State::Acknowledged => (),
        }
    }

    /// Selects the timed-out, lost or new segment to send now, and returns its index in `sent`.
    fn next_segment(&mut self, bytes_max: usize, has_room: bool, now: Instant) -> Option<usize> {
        if self.sent.is_empty() {
            (self.timer, self.waiting_since) = (now, now);
        } else if now >= self.timer + self.rto() {
            (self.timer, self.timeouts) = (now, self.timeouts + 1);
            // This needs no room: all that seems to be in flight may be lost.
            return Some(0);
        }
        let lost = self.lost.first().map(|index| (index - self.first) as usize);
        let is_due = self.send_at.is_some_and(|at| at.min(self.ack_at.unwrap_or(at)) <= now);
        let has_data = lost.is_some() || is_due && self.sent.len() < self.limits.window;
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

    /// Returns the next packet to send, of at most `packet_bytes`. Data segments need `room`, the
    /// path's remaining byte budget, and are deducted from it.
    pub fn poll(&mut self, packet_bytes: usize, room: &mut usize, now: Instant) -> Option<Packet> {
        let known = self.sent.len();
        let place = self.next_segment(packet_bytes - self.limits.header_bytes, *room > 0, now);
        if place.is_none() && self.ack_at.is_none_or(|at| at > now) {
            return None;
        }
        self.number += 1;
        let segment = place.map(|place| {
            if place < known {
                self.last_repeat = self.number;
            }
            if self.timed.len() >= self.limits.window {
                self.timed.pop_front();
            }
            self.timed.push_back((self.number, now));
            *room = room.saturating_sub(self.limits.header_bytes + self.sent[place].0.len());
            self.set_state(place, State::InFlight(self.number, now));
            (self.first + place as u64, self.sent[place].0.clone())
        });
        let packet = Packet { number: self.number, segment, ..Packet::default() };
        if place.is_some() && self.assembler.bitmap_bytes() > SHARED_BITMAP_BYTES {
            return Some(packet);
        }
        (self.ack_at, self.unacknowledged) = (None, 0);
        let (next, received) = (self.assembler.next(), self.assembler.bitmap());
        Some(Packet { echo: self.echo, next, received, ..packet })
    }

    /// The bytes of the segments that are neither acknowledged nor known to be lost.
    pub const fn in_flight(&self) -> usize {
        self.in_flight
    }

    /// Whether the channel is waiting for capacity on its path.
    pub const fn is_blocked(&self) -> bool {
        self.blocked_at.is_some()
    }

    /// When to poll again, once [`poll`](Self::poll) has returned nothing.
    pub fn due(&self) -> Option<Instant> {
        let timeout = (!self.sent.is_empty()).then(|| self.timer + self.rto());
        let recheck = self.blocked_at.map(|at| at + ROOM_RECHECK);
        let has_window = self.sent.len() < self.limits.window;
        let send = recheck.or_else(|| self.send_at.filter(|_| has_window));
        [timeout, send, self.ack_at].into_iter().flatten().min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: Limits = Limits { window: 8, message_bytes: 1_000, header_bytes: 50 };

    #[test]
    fn the_retransmission_timeout_drops_to_its_minimum_once_queueing_delay_ends() {
        let (slow, start) = (Some(Rtt::with_sample(None, BACKOFF_MAX / 2)), Instant::START);
        let [mut near, mut far] = [(); 2].map(|()| Channel::new(&LIMITS, slow, start));
        near.push(0, vec![0; 4], Bytes::new(), false, start);
        far.receive(near.poll(1_000, &mut 1_000, start).unwrap(), start).unwrap();
        near.receive(far.poll(1_000, &mut 1_000, start).unwrap(), start + ACK_DELAY).unwrap();
        assert_eq!(near.rto(), RTO_MIN);
    }

    #[test]
    fn a_late_ack_of_a_spurious_retransmission_is_not_used_as_an_rtt_sample() {
        let at = |ms| Instant::START + Duration::from_millis(ms);
        let poll = |channel: &mut Channel, ms| channel.poll(1_000, &mut 1_000, at(ms)).unwrap();
        let [mut near, mut far] = [(); 2].map(|()| Channel::new(&LIMITS, None, at(0)));
        near.push(0, vec![0; 4], Bytes::new(), false, at(0));
        let (first, copy) = (poll(&mut near, 0), poll(&mut near, 50));
        far.receive(first, at(40)).unwrap();
        near.receive(poll(&mut far, 40), at(80)).unwrap();
        far.receive(copy, at(90)).unwrap();
        let _lost = poll(&mut far, 90);
        far.push(0, vec![0; 4], Bytes::new(), false, at(9_000));
        near.receive(poll(&mut far, 9_000), at(9_040)).unwrap();
        assert_eq!(near.rtt().unwrap().smoothed(), Duration::from_millis(80));
    }
}
