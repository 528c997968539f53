//! Runs a group whose senders publish as much as they may, and checks their paces.

use std::time::Duration;

use spinglass_core::{PublishError, Start, TopicId};

use super::course::Course;
use super::group::{Group, Pace, Troubled};
use super::meter::{LATE_NANOS, Meter, Receiver, SLOT_NANOS, Stream};
use super::{CUT_AFTER_SECONDS, CUT_SECONDS, FLOOR, Parameters};
use crate::check::payload;
use crate::world::World;

/// How often senders publish.
const TICK: Duration = Duration::from_millis(1);
/// The number of publishing ticks in one 100 ms measurement slot.
const SLOT_TICKS: u64 = SLOT_NANOS / TICK.as_nanos() as u64;
/// The warm-up time before the first message is published.
const WARM_UP: Duration = Duration::from_secs(1);
/// The maximum number of 100 ms slots to wait for messages in flight at the end of a fixed-rate
/// run.
const SETTLE_SLOTS: u64 = 30;
/// How many 100 ms slots a flow control run waits at most, at its end, for missing packets to
/// arrive or be reported lost. It is long because an overloaded member waits 10 s for a packet, and
/// concurrent senders drain their queues slowly.
const FOUND_SETTLE_SLOTS: u64 = 500;
/// The number of senders up to which each is guaranteed flow control's full minimum rate. With more
/// senders, each one's minimum shrinks in proportion, to no less than an eighth.
const FEW_SENDERS: u64 = 4;
/// The number of initial 100 ms slots over which start-up loss (`early_loss`) is measured.
const EARLY_SLOTS: u64 = 50;
/// The most flow control queries that a sender may send per round. `REPORTS_MAX` is the limit on a
/// member's replies.
const ASKS_MAX: u64 = 16;
const REPORTS_MAX: u64 = 64;
/// The largest group size at which flow control repeatedly asks every member whether it keeps up.
const ASKED_MAX: usize = 33;
/// The default of `multicast.tree_arity`.
const ARITY: usize = 8;
/// The number of 100 ms slots for which a member's overload report may justify lowering a send
/// rate.
const VOTE_SLOTS: u64 = 20;

/// The state of the simulated application that publishes at one sender.
#[derive(Debug, Default)]
struct Publisher {
    /// The number of messages, possibly fractional, that are due but not yet published.
    due: f64,
    /// The total message bytes that the sender's queue has accepted.
    accepted: usize,
    /// The total bytes that had left the send queue by the end of the last 100 ms slot. `lately`
    /// has the bytes sent in each of the last two slots.
    left: usize,
    lately: [usize; 2],
    /// While the send queue is full: the time of its first refusal, in nanoseconds, and the bytes
    /// queued then.
    refused: Option<(u64, usize)>,
    /// The sender's rate limit (pace) at the end of the last slot, in bytes per second.
    pace: u64,
}

/// A flow control simulation in progress, with its publishers and measurements.
struct Run<'a> {
    group: Group<'a>,
    world: World,
    meter: Meter,
    topic: TopicId,
    publishers: Vec<Publisher>,
    course: Course,
    /// For each simulated machine, the index of one of its members and its normal CPU speed.
    machines: Vec<(usize, f64)>,
    /// For each member, the number of rounds in which it was overloaded, and the last 100 ms slot
    /// in which that happened.
    overloaded: Vec<(u64, Option<u64>)>,
}

impl Group<'_> {
    /// Simulates the group for `seconds` and returns the measurements. A fixed-rate run ends early
    /// if the group can't sustain the rate.
    pub(super) fn run(&self, seconds: u32, progress: &mut dyn FnMut(f64)) -> Course {
        let mut run = Run::new(*self);
        run.world.run(WARM_UP, &mut run.meter);
        run.meter.start = run.world.now().monotonic.as_nanos();
        let slots = u64::from(seconds) * 10;
        for slot in 0..slots {
            run.change(slot);
            for tick in 0..SLOT_TICKS {
                run.publish(slot * SLOT_TICKS + tick);
                run.world.run(TICK, &mut run.meter);
            }
            run.poll(slot);
            progress(slot as f64 / slots as f64);
            if let Pace::Fixed(rate) = self.pace
                && run.is_too_much(rate, seconds)
            {
                break;
            }
        }
        run.end()
    }
}

impl<'a> Run<'a> {
    fn new(group: Group<'a>) -> Self {
        let Parameters { members, senders, .. } = *group.parameters;
        let (mut world, machines) = group.make();
        let troubled = Troubled::of(group.parameters);
        let topic = world.topic("pace");
        for member in 0..members {
            world.subscribe(member, topic, Start::Live);
        }
        let healthy = |member: usize| (member < troubled.first()).then(Receiver::default);
        let meter = Meter {
            start: 0,
            streams: (0..senders).map(|_| Stream::default()).collect(),
            receivers: (0..members).map(healthy).collect(),
        };
        let publishers = (0..senders).map(|_| Publisher::default()).collect();
        let (course, overloaded) = (Course::default(), vec![(0, None); members]);
        Self { group, world, meter, topic, publishers, course, machines, overloaded }
    }

    /// Starts or ends the CPU slowdown and the network partition, if they are scheduled for this
    /// 100 ms slot.
    fn change(&mut self, slot: u64) {
        let is_at = |seconds: f64| (seconds * 10.0) as u64 == slot;
        if let Some(fall) = self.group.parameters.fall {
            let ends = is_at(fall.after_seconds + fall.seconds);
            if ends || is_at(fall.after_seconds) {
                let factor = if ends { 1.0 } else { fall.to };
                for (member, speed) in &self.machines {
                    self.world.set_speed(*member, speed * factor);
                }
            }
        }
        let cut_off = Troubled::of(self.group.parameters).cut_off;
        if is_at(CUT_AFTER_SECONDS + CUT_SECONDS) {
            self.world.network.parts.clear();
        } else if is_at(CUT_AFTER_SECONDS) && !cut_off.is_empty() {
            let part = |member| u8::from(cut_off.contains(&member));
            self.world.network.parts = (0..self.world.len()).map(part).collect();
        }
    }

    /// Publishes the messages that are due at this tick from each sender, until its send queue is
    /// full.
    fn publish(&mut self, tick: u64) {
        let Parameters { senders, stagger_seconds, bytes, .. } = *self.group.parameters;
        let now = self.world.now().monotonic.as_nanos();
        let per_tick = self.group.offer / senders as f64 * TICK.as_secs_f64() / bytes as f64;
        for (sender, publisher) in self.publishers.iter_mut().enumerate() {
            if (tick as f64) < stagger_seconds * sender as f64 / TICK.as_secs_f64() {
                continue;
            }
            publisher.due += per_tick;
            while publisher.due >= 1.0 {
                let index = self.meter.streams[sender].sent.len() as u64;
                self.meter.streams[sender].sent.push(now);
                let message = payload(sender, 1, index, bytes);
                match self.world.publish(sender, self.topic, message, &mut self.meter) {
                    Ok(()) => {
                        publisher.due -= 1.0;
                        publisher.accepted += bytes;
                        publisher.refused = None;
                    }
                    Err(PublishError::Full { .. }) => {
                        self.meter.streams[sender].sent.pop();
                        let waiting = self.world.node(sender).map_or(0, |it| it.send_queue_bytes());
                        publisher.refused.get_or_insert((now, waiting));
                        break;
                    }
                    Err(error) => unreachable!("a healthy member refuses a message: {error}"),
                }
            }
        }
    }

    /// Records the send rates at the end of a 100 ms slot, and checks the flow control invariants.
    fn poll(&mut self, slot: u64) {
        let now = self.world.now().monotonic.as_nanos();
        let (mut pace, mut brakes) = (0, 0);
        let floor = (FLOOR * FEW_SENDERS / self.publishers.len() as u64).clamp(FLOOR / 8, FLOOR);
        for (sender, publisher) in self.publishers.iter_mut().enumerate() {
            let stats = self.world.stats(sender);
            let waiting = self.world.node(sender).map_or(0, |node| node.send_queue_bytes());
            if self.group.pace == Pace::Found {
                let violation = publisher.check(stats.pace_bytes, floor, waiting, now);
                let name =
                    |what| format!("{what}, sender {sender}, at {:.1} s", slot as f64 / 10.0);
                self.course.violations.extend(violation.map(name));
            }
            let left = publisher.accepted.saturating_sub(waiting);
            let now_left = left.saturating_sub(publisher.left);
            publisher.lately = [now_left, publisher.lately[0]];
            (publisher.left, publisher.pace) = (left, stats.pace_bytes);
            pace += stats.pace_bytes;
            brakes += stats.pace_brakes;
        }
        self.course.paces.push(pace as f64);
        let fell = brakes > std::mem::replace(&mut self.course.brakes, brakes);
        self.note_overloaded(slot, fell);
        if slot + 1 == EARLY_SLOTS {
            let received = |member| self.world.stats(member).datagrams_received;
            let received = (0..self.world.len()).map(received).sum::<u64>();
            let lost = self.world.overflowed();
            self.course.early_loss = lost as f64 / (lost + received).max(1) as f64;
        }
    }

    /// Records which members are overloaded. If a send rate fell, checks that enough members were
    /// overloaded recently, provided that the group is small enough for all to be asked.
    fn note_overloaded(&mut self, slot: u64, fell: bool) {
        for (member, (rounds, last)) in self.overloaded.iter_mut().enumerate() {
            let now = self.world.stats(member).strained_rounds;
            if now > std::mem::replace(rounds, now) {
                *last = Some(slot);
            }
        }
        let Parameters { members, multicast, network, .. } = self.group.parameters;
        let is_lossy = network.loss > 0.0 || network.link_rate > 0;
        if !fell || is_lossy || *members > ASKED_MAX {
            return;
        }
        let lately = |last: Option<u64>| last.is_some_and(|last| last + VOTE_SLOTS > slot);
        let is_healthy = |member: usize| self.meter.receivers[member].is_some();
        let overloaded = self.overloaded.iter().enumerate();
        let overloaded =
            overloaded.filter(|(member, (_, last))| !is_healthy(*member) || lately(*last));
        // One that hands packets on stands for those below it.
        let stands_for = if *multicast { 1 } else { 1 + ARITY };
        let overloaded = overloaded.count();
        if overloaded * stands_for * 3 <= *members {
            let at = slot as f64 / 10.0;
            let what = format!("PC-2: a pace fell for {overloaded} of {members}, at {at:.1} s");
            self.course.violations.push(what);
        }
    }

    /// Returns a violation for each member that sent more flow control queries or reports than the
    /// per-round limits allow.
    fn check_questions(&self) -> Vec<String> {
        let over = |member: usize| {
            let stats = self.world.stats(member);
            let (asks, reports) = (stats.pace_asks_sent, stats.pace_tells_sent);
            let is_over = asks > stats.rounds * ASKS_MAX || reports > stats.rounds * REPORTS_MAX;
            let rounds = stats.rounds;
            let what =
                || format!("PC-3: {asks} asks, {reports} reports in {rounds} rounds of {member}");
            is_over.then(what)
        };
        (0..self.world.len()).filter_map(over).collect()
    }

    /// Returns a function that gives, for a member, the number of messages that the other members
    /// published up to the time `until`.
    fn sent(&self, until: u64) -> impl Fn(usize) -> u64 + use<> {
        let sent = |stream: &Stream| stream.sent.partition_point(|sent| *sent <= until) as u64;
        let streams: Vec<u64> = self.meter.streams.iter().map(sent).collect();
        let all = streams.iter().sum::<u64>();
        move |member| all - streams.get(member).copied().unwrap_or(0)
    }

    fn healthy(&self) -> impl Iterator<Item = (usize, &Receiver)> {
        let receivers = self.meter.receivers.iter().enumerate();
        receivers.filter_map(|(member, receiver)| Some((member, receiver.as_ref()?)))
    }

    /// Whether more than 1 % of all deliveries of a run at this rate are late, or more than 5 % of
    /// the members have gaps.
    fn is_too_much(&self, rate: u64, seconds: u32) -> bool {
        let now = self.world.now().monotonic.as_nanos();
        let sent = self.sent(now.saturating_sub(LATE_NANOS));
        let (mut late, mut with_gaps, mut members) = (0, 0, 0);
        for (member, receiver) in self.healthy() {
            late += receiver.late + sent(member).saturating_sub(receiver.count);
            with_gaps += u64::from(receiver.gaps > 0);
            members += 1;
        }
        let all = rate * u64::from(seconds) / self.group.parameters.bytes as u64 * members;
        late * 100 > all || with_gaps * 20 > members
    }

    /// Ends the run: waits for messages in flight, and returns the final measurements.
    fn end(mut self) -> Course {
        let now = self.world.now().monotonic.as_nanos();
        for receiver in self.meter.receivers.iter_mut().flatten() {
            receiver.pause(now);
        }
        let is_found = self.group.pace == Pace::Found;
        let stalls: Vec<u64> = self.healthy().map(|(_, receiver)| receiver.stall).collect();
        let sent = self.sent(now);
        for _ in 0..if is_found { FOUND_SETTLE_SLOTS } else { SETTLE_SLOTS } {
            if self.healthy().all(|(member, receiver)| receiver.count == sent(member)) {
                break;
            }
            self.world.run(Duration::from_nanos(SLOT_NANOS), &mut self.meter);
        }
        let mut course = std::mem::take(&mut self.course);
        course.violations.extend(self.check_questions());
        let (mut whole, mut late, mut members, mut deliveries) = (0, 0, 0, 0);
        for (member, receiver) in self.healthy() {
            let missing = sent(member).saturating_sub(receiver.count);
            whole += u64::from(missing == 0 && receiver.gaps == 0);
            late += receiver.late + missing;
            deliveries += sent(member);
            members += 1;
            course.gaps += receiver.gaps;
            course.unreported += if receiver.gaps == 0 { missing } else { 0 };
            if receiver.is_disordered {
                course.violations.push(format!("PC-4: member {member} got messages out of order"));
            }
        }
        course.whole = whole as f64 / f64::from(members.max(1));
        course.late = late as f64 / deliveries.max(1) as f64;
        course.stall_seconds = stalls.into_iter().max().unwrap_or(0) as f64 / 1e9;
        let seconds = SLOT_NANOS as f64 / 1e9;
        for (sender, stream) in self.meter.streams.iter().enumerate() {
            let others = self.healthy().filter(|(member, _)| *member != sender).count().max(1);
            let rate = |bytes: &u64| *bytes as f64 / others as f64 / seconds;
            course.got.push(stream.got.iter().take(course.paces.len()).map(rate).collect());
        }
        course
    }
}

impl Publisher {
    /// Checks that the send rate is at least `floor`, that the bytes sent in this slot respect the
    /// rate, and that the queue is not stuck. Returns any violation.
    fn check(&self, pace: u64, floor: u64, waiting: usize, now: u64) -> Option<String> {
        if pace < floor {
            return Some(format!("PC-1: a pace of {pace}"));
        }
        let left = self.accepted.saturating_sub(waiting).saturating_sub(self.left);
        // The pace grows by a fifth in a slot at most. A first megabyte may leave faster.
        let pace = pace.max(self.pace) as usize;
        let is_new = self.lately.contains(&0);
        let most = pace / 8 + (pace / 50).max(64 << 10) + if is_new { 1 << 20 } else { 0 };
        if left > most {
            return Some(format!("PC-1: {left} bytes left, at most {most} may"));
        }
        let (since, waited) = self.refused?;
        let longest = (waited as u64 + FLOOR) * 1_000_000_000 / floor;
        (now - since > longest).then(|| format!("PC-4: {waited} bytes waited for too long"))
    }
}
