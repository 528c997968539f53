//! SRM, Scalable Reliable Multicast (Floyd, Jacobson, Liu, McCanne, Zhang, ToN 1997), plain and
//! adaptive, with the timers and defaults of ns-2.
//!
//! A member that misses a message multicasts a request after a random time that grows with its
//! distance from the source; it waits longer if it receives another request for the message. A
//! member that has the message multicasts it after a random time that grows with its distance from
//! the requester, unless another one is faster. Distances are known, not estimated from session
//! messages, which is to SRM's advantage.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_sim::Topology;
use spinglass_sim::queue::nanos;

use crate::stage::{Cx, Kind, Protocol};

/// The size in bytes of an SRM repair request, of a session message, and of a data packet's header.
const CONTROL_BYTES: usize = 40;
/// Time between session messages, +-10 %.
const SESSION_EVERY: Duration = Duration::from_secs(1);
/// The maximum number of exponential backoff steps of a request timer.
const BACKOFF_MAX: i32 = 5;
/// The weight of a new sample in the moving averages that adapt SRM's timers.
const EWMA: f64 = 0.25;
/// The sender of a duplicate request or repair counts as farther away if its distance exceeds this
/// member's by this factor.
const AFAR: f64 = 1.5;

/// Whether SRM's request and repair timers use fixed or adaptive parameters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Timers {
    /// Fixed timer parameters, named as in the SRM paper: C1 = C2 = 2 for requests, and D1 = D2 = 1
    /// for repairs.
    Plain,
    /// Timer parameters that adapt to the observed delays and duplicates of requests and repairs.
    Adaptive,
}

/// The wire messages of the Scalable Reliable Multicast (SRM) baseline.
#[derive(Debug, Clone, Copy)]
pub enum Message {
    /// An application message: either the source's original or a retransmission.
    Data {
        /// The message's sequence number in the source's stream.
        sequence: u64,
        /// The payload size in bytes.
        bytes: usize,
        /// For a retransmission, the network delay between its sender and the requester. `None` for
        /// an original.
        repair: Option<Duration>,
    },
    /// A multicast request to retransmit a missing message.
    Request {
        /// The sequence number of the missing message.
        sequence: u64,
        /// Distance between the requester and the source.
        distance: Duration,
    },
    /// A periodic announcement of the newest message that a member knows of, which lets others
    /// detect losses.
    Session {
        /// One more than the highest sequence number that the announcing member knows of.
        next: u64,
    },
}

/// The timers of SRM. Request and repair timers carry a sequence number, and a stamp by which
/// superseded timers are ignored.
#[derive(Debug, Clone, Copy)]
pub enum Timer {
    /// Send the next session message.
    Session,
    /// Multicast a request for a missing message. Holds its sequence number and the timer's stamp.
    Request(u64, u64),
    /// Retransmit a requested message. Holds its sequence number and the timer's stamp.
    Repair(u64, u64),
}

/// One group member running the Scalable Reliable Multicast (SRM) baseline. Member 0 is the source.
#[derive(Debug)]
pub struct Srm {
    own: usize,
    topology: Arc<Topology>,
    /// One more than the highest sequence number known to exist.
    next: u64,
    /// The sizes of the messages that this member buffers, by sequence number.
    held: BTreeMap<u64, usize>,
    delivered: u64,
    wanted: BTreeMap<u64, Wanted>,
    answers: BTreeMap<u64, Answer>,
    requests: Pace,
    repairs: Pace,
    backoff_factor: f64,
}

/// The request timer and backoff state for one message that this member is missing.
#[derive(Debug, Default)]
struct Wanted {
    /// The simulated time at which the message was found missing, in nanoseconds.
    since: u64,
    /// Identifies the current request timer. Timers that fire with another stamp are stale and
    /// ignored.
    stamp: u64,
    /// The backoff exponent: how many rounds of requests, by any member, there have been for this
    /// message.
    backoff: i32,
    /// Until this time, other members' requests for the message count as duplicates of the current
    /// round and cause no further backoff.
    ignore_until: u64,
    asked: bool,
    /// The number of requests for this message received from other members.
    received: u32,
}

/// The repair timer and suppression state for one message that another member has requested.
#[derive(Debug)]
struct Answer {
    since: u64,
    asker: usize,
    /// Identifies the pending repair timer. `None` once any member has retransmitted the message.
    stamp: Option<u64>,
    hold_until: u64,
    answered: bool,
    /// The number of retransmissions of this message received from other members.
    received: u32,
}

impl Srm {
    /// Creates member `own` of an SRM group of `members`, whose distances come from `topology`.
    #[must_use]
    pub fn new(own: usize, members: usize, topology: Arc<Topology>, timers: Timers) -> Self {
        let size = (members as f64).max(2.0);
        let adaptive = timers == Timers::Adaptive;
        let d = if adaptive { size.log10() } else { 1.0 };
        Self {
            own,
            topology,
            next: 0,
            held: BTreeMap::new(),
            delivered: 0,
            wanted: BTreeMap::new(),
            answers: BTreeMap::new(),
            requests: Pace::new(adaptive, 2.0, 2.0, size),
            repairs: Pace::new(adaptive, d, size.log10(), size),
            backoff_factor: if adaptive { 3.0 } else { 2.0 },
        }
    }

    /// Number of messages delivered, in order.
    #[must_use]
    pub const fn delivered(&self) -> u64 {
        self.delivered
    }

    fn distance(&self, other: usize) -> Duration {
        self.topology.delay(self.own, other)
    }

    /// Notes that this message exists, and starts to request all missing ones up to it.
    fn learn(&mut self, sequence: u64, cx: &mut Cx<'_, Self>) {
        let known = self.next;
        self.next = known.max(sequence + 1);
        for missing in known..=sequence {
            if !self.held.contains_key(&missing) {
                self.wanted.insert(missing, Wanted { since: cx.now, ..Wanted::default() });
                self.requests.begin();
                self.set_request(missing, cx);
            }
        }
    }

    /// Sets a missing message's request timer, increased by its backoff.
    fn set_request(&mut self, sequence: u64, cx: &mut Cx<'_, Self>) {
        let distance = self.distance(0);
        let Some(wanted) = self.wanted.get_mut(&sequence) else { return };
        let backoff = self.backoff_factor.powi(wanted.backoff.min(BACKOFF_MAX));
        let delay = self.requests.draw(distance, cx).mul_f64(backoff);
        wanted.stamp += 1;
        if wanted.backoff > 0 {
            wanted.ignore_until = cx.now + nanos(delay) / 2;
        }
        cx.set_timer(delay, Timer::Request(sequence, wanted.stamp));
    }

    fn ask(&mut self, sequence: u64, stamp: u64, cx: &mut Cx<'_, Self>) {
        let distance = self.distance(0);
        let Some(wanted) = self.wanted.get_mut(&sequence) else { return };
        if wanted.stamp != stamp {
            return;
        }
        if !wanted.asked {
            self.requests.note(wanted.received, wanted.since, distance, cx.now);
        }
        wanted.asked = true;
        wanted.backoff += 1;
        self.requests.sent();
        cx.multicast(CONTROL_BYTES, Message::Request { sequence, distance });
        self.set_request(sequence, cx);
    }

    fn on_request(&mut self, from: usize, sequence: u64, theirs: Duration, cx: &mut Cx<'_, Self>) {
        if self.held.contains_key(&sequence) {
            self.prepare_answer(from, sequence, cx);
            return;
        }
        self.learn(sequence, cx);
        let own = self.distance(0);
        let Some(wanted) = self.wanted.get_mut(&sequence) else { return };
        if wanted.asked && theirs > own.mul_f64(AFAR) {
            self.requests.repeated_from_afar();
        }
        wanted.received += 1;
        if cx.now >= wanted.ignore_until {
            self.requests.note(wanted.received - 1, wanted.since, own, cx.now);
            wanted.backoff += 1;
            self.set_request(sequence, cx);
        }
    }

    /// Schedules the retransmission of a requested message, unless one is already scheduled or was
    /// sent recently.
    fn prepare_answer(&mut self, from: usize, sequence: u64, cx: &mut Cx<'_, Self>) {
        let busy = |answer: &Answer| answer.stamp.is_some() || cx.now < answer.hold_until;
        if self.answers.get(&sequence).is_some_and(busy) {
            return;
        }
        self.repairs.begin();
        let delay = self.repairs.draw(self.distance(from), cx);
        let (since, stamp) = (cx.now, Some(cx.now));
        let answer =
            Answer { since, asker: from, stamp, hold_until: 0, answered: false, received: 0 };
        self.answers.insert(sequence, answer);
        cx.set_timer(delay, Timer::Repair(sequence, since));
    }

    fn answer(&mut self, sequence: u64, stamp: u64, cx: &mut Cx<'_, Self>) {
        let Some(answer) = self.answers.get_mut(&sequence) else { return };
        if answer.stamp != Some(stamp) {
            return;
        }
        let distance = self.topology.delay(self.own, answer.asker);
        (answer.stamp, answer.answered) = (None, true);
        answer.hold_until = cx.now + nanos(distance) * 3;
        self.repairs.note(answer.received, answer.since, distance, cx.now);
        self.repairs.sent();
        let bytes = self.held.get(&sequence).copied().unwrap_or(0);
        let repair = Some(distance);
        cx.multicast(CONTROL_BYTES + bytes, Message::Data { sequence, bytes, repair });
    }

    /// Records another member's retransmission of a message, which cancels this member's pending
    /// one.
    fn on_repair(&mut self, sequence: u64, theirs: Duration, cx: &Cx<'_, Self>) {
        // Without an entry, this member did not receive the request.
        let Some(answer) = self.answers.get_mut(&sequence) else { return };
        let distance = self.topology.delay(self.own, answer.asker);
        if answer.answered && theirs > distance.mul_f64(AFAR) {
            self.repairs.repeated_from_afar();
        }
        answer.received += 1;
        if answer.stamp.take().is_some() || answer.received > 1 {
            self.repairs.note(answer.received - 1, answer.since, distance, cx.now);
        }
        answer.hold_until = cx.now + nanos(distance) * 3;
    }

    /// Stores a message, and delivers all that are in order.
    fn hold(&mut self, sequence: u64, bytes: usize, cx: &mut Cx<'_, Self>) {
        self.held.insert(sequence, bytes);
        self.wanted.remove(&sequence);
        while self.held.contains_key(&self.delivered) {
            cx.deliver(0, self.delivered);
            self.delivered += 1;
        }
    }
}

/// The parameters and recent statistics of SRM's request or repair timer, whose delay is uniform
/// between `c1` and `c1 + c2` times the network distance.
#[derive(Debug, Clone, Copy)]
struct Pace {
    adaptive: bool,
    c1: f64,
    c2: f64,
    c1_max: f64,
    c2_max: f64,
    /// The moving average of the number of duplicate requests or repairs. The `delay` field
    /// averages their delay, in multiples of the network distance.
    duplicates: f64,
    delay: f64,
}

impl Pace {
    /// Both parameters begin at `initial`.
    fn new(adaptive: bool, initial: f64, c1_max: f64, c2_max: f64) -> Self {
        Self { adaptive, c1: initial, c2: initial, c1_max, c2_max, duplicates: 0.0, delay: 0.0 }
    }

    /// Samples a timer delay uniformly between `c1` and `c1 + c2` times `distance`.
    fn draw(&self, distance: Duration, cx: &mut Cx<'_, Srm>) -> Duration {
        let share = cx.rng.below(1 << 20) as f64 / f64::from(1 << 20);
        distance.mul_f64(self.c1 + self.c2 * share)
    }

    /// Updates the moving averages with the duplicate count and the delay of one request or repair.
    fn note(&mut self, duplicates: u32, since: u64, distance: Duration, now: u64) {
        let delay = (now - since) as f64 / nanos(distance).max(1) as f64;
        self.duplicates += EWMA * (f64::from(duplicates) - self.duplicates);
        self.delay += EWMA * (delay - self.delay);
    }

    /// Adapts SRM's timer parameters to the recent duplicate counts and delays. Called before a new
    /// timer is set.
    fn begin(&mut self) {
        if self.duplicates >= 1.0 {
            self.change(0.1, 0.5);
        } else if self.duplicates < 0.9 {
            let c2 = if self.delay > 1.0 { -0.1 } else { 0.0 };
            self.change(if self.duplicates < 0.25 { -0.05 } else { 0.05 }, c2);
        } else {
            self.change(0.05, 0.0);
        }
    }

    /// Lowers `c1` after this member has sent a request or repair, so that the member that fired
    /// first tends to fire first again.
    fn sent(&mut self) {
        self.change(-0.1, 0.0);
    }

    /// Lowers `c2` after a more distant member has duplicated this one's request or repair, so that
    /// nearer members fire first more reliably.
    fn repeated_from_afar(&mut self) {
        self.change(0.0, -0.1);
    }

    fn change(&mut self, c1: f64, c2: f64) {
        if self.adaptive {
            self.c1 = (self.c1 + c1).clamp(0.5, self.c1_max.max(0.5));
            self.c2 = (self.c2 + c2).clamp(1.0, self.c2_max.max(1.0));
        }
    }
}

impl Protocol for Srm {
    type Message = Message;
    type Timer = Timer;

    fn start(&mut self, cx: &mut Cx<'_, Self>) {
        let phase = cx.rng.below(nanos(SESSION_EVERY));
        cx.set_timer(Duration::from_nanos(phase), Timer::Session);
    }

    fn publish(&mut self, bytes: usize, cx: &mut Cx<'_, Self>) -> bool {
        let sequence = self.next;
        self.next += 1;
        self.held.insert(sequence, bytes);
        cx.multicast(CONTROL_BYTES + bytes, Message::Data { sequence, bytes, repair: None });
        true
    }

    fn hear(&mut self, from: usize, message: Message, cx: &mut Cx<'_, Self>) {
        match message {
            Message::Data { sequence, bytes, repair } => {
                if !self.held.contains_key(&sequence) {
                    self.hold(sequence, bytes, cx);
                    self.learn(sequence, cx);
                }
                if let Some(theirs) = repair {
                    self.on_repair(sequence, theirs, cx);
                }
            }
            Message::Request { sequence, distance } => {
                self.on_request(from, sequence, distance, cx);
            }
            Message::Session { next: 0 } => (),
            Message::Session { next } => self.learn(next - 1, cx),
        }
    }

    fn wake(&mut self, timer: Timer, cx: &mut Cx<'_, Self>) {
        match timer {
            Timer::Session => {
                cx.multicast(CONTROL_BYTES, Message::Session { next: self.next });
                let nanos = nanos(SESSION_EVERY);
                let next = nanos * 9 / 10 + cx.rng.below(nanos / 5);
                cx.set_timer(Duration::from_nanos(next), Timer::Session);
            }
            Timer::Request(sequence, stamp) => self.ask(sequence, stamp, cx),
            Timer::Repair(sequence, stamp) => self.answer(sequence, stamp, cx),
        }
    }

    fn kind(message: &Message) -> Kind {
        match message {
            Message::Data { repair: None, .. } => Kind::Data,
            Message::Data { .. } => Kind::Repair,
            Message::Request { .. } => Kind::Request,
            Message::Session { .. } => Kind::Control,
        }
    }
}
