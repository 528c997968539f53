//! Senders that search for their paces in a fluid model: receivers with a processor and a socket
//! buffer, in rounds of 100 ms. It knows no trees, signatures or schedulers.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use spinglass_testbed::sweep;

use super::controller::{Controller, FLOOR, Round};
use super::feedback::Votes;
use super::finder::{Finder, Pulse, Rates};
use super::intake::{Arrival, Intake};
use super::overload::UNREAD;
use crate::id::MemberId;
use crate::rng::Prng;
use crate::time::Instant;
use crate::wire::multicast::pace::{PaceAsk, PaceReport};

const KB: u64 = 1 << 10;
const MB: u64 = 1 << 20;
const CEILING: u64 = 64 * MB;
const RATES: Rates = Rates { ceiling: CEILING, unguided: CEILING };
const ROUND: Duration = Duration::from_millis(100);
const SECOND: u32 = 10;
const PACKET: u64 = 1_200;
/// Bytes of repairs that a receiver gets in a round.
const REPAIRS: u64 = 256 * KB;

/// The parameters of a simulated group: its receivers, their capacity, the feedback delay and the
/// senders' start times.
#[derive(Clone)]
struct Setup {
    receivers: usize,
    /// A receiver's capacity in bytes per second, as a function of its index and the round.
    capacity: fn(usize, u32) -> u64,
    /// Bytes of a socket's buffer.
    buffer: u64,
    /// Rounds until the answer to a flow control request arrives.
    delay: u32,
    /// The rounds in which senders start.
    starts: Vec<u32>,
    /// Selects, by index, the receivers that never answer.
    is_silent: fn(usize) -> bool,
    seed: u64,
}

impl Default for Setup {
    fn default() -> Self {
        Self {
            receivers: 31,
            capacity: |_, _| 20 * MB,
            buffer: 208 * KB,
            delay: 1,
            starts: alloc::vec![0],
            is_silent: |_| false,
            seed: 1,
        }
    }
}

struct Receiver {
    queue: u64,
    /// Bytes that are missing, by the round in which they were lost.
    holes: VecDeque<(u32, u64)>,
    behind: u8,
    strains: u8,
    intake: Intake,
}

/// The result of a round: each sender's rate, and the share of bytes that receiver 0, a healthy
/// one, has lost.
struct Seen {
    rates: Vec<u64>,
    lost: f64,
}

fn address(receiver: usize) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, 1], receiver as u16 + 1))
}

fn id(sender: usize) -> MemberId {
    MemberId([sender as u8; 16])
}

impl Receiver {
    /// Simulates receiving one round's `offered` bytes from each sender. Returns how many bytes
    /// overflow the socket buffer.
    fn take(&mut self, offered: &[u64], capacity: u64, buffer: u64, round: u32) -> u64 {
        self.intake.on_round();
        let (all, can) = (offered.iter().sum::<u64>(), capacity / u64::from(SECOND));
        let missing: u64 = self.holes.iter().map(|(_, bytes)| bytes).sum();
        let repaired = missing.min(REPAIRS).min(can);
        let came = all + repaired;
        let done = (self.queue + came).min(can);
        let left = self.queue + came - done;
        let lost = left.saturating_sub(buffer);
        self.queue = left - lost;
        let mut filled = repaired;
        while let Some((_, bytes)) = self.holes.front_mut().filter(|_| filled > 0) {
            let part = filled.min(*bytes);
            (*bytes, filled) = (*bytes - part, filled - part);
            if *bytes == 0 {
                self.holes.pop_front();
            }
        }
        if lost > 0 {
            self.holes.push_back((round, lost));
        }
        self.behind = self.holes.front().map_or(0, |(since, _)| (round - since).min(255) as u8);
        self.strains = if left > 0 { UNREAD } else { 0 };
        for (sender, bytes) in offered.iter().enumerate().filter(|(_, bytes)| **bytes > 0) {
            let part = |of: u64| (u128::from(of) * u128::from(*bytes) / u128::from(all)) as u64;
            let (expected, missed) = (bytes / PACKET, part(lost) / PACKET);
            let arrival = Arrival { expected, missed, is_late: false };
            self.intake.note(id(sender), part(done) as usize, arrival, round);
        }
        lost
    }

    fn report(&mut self, sender: usize, ask: &PaceAsk, round: u32) -> PaceReport {
        self.intake.on_ask(id(sender), ask, round);
        PaceReport {
            mark: ask.mark,
            strains: self.strains,
            level: self.intake.reported_rate(id(sender), self.strains, round, ROUND),
            lost: self.intake.lost(id(sender)),
            behind: self.behind,
        }
    }
}

/// Simulates the group for `rounds` rounds, asserting the rate controller's invariants, and returns
/// each round's rates and loss.
fn run(setup: &Setup, rounds: u32) -> Vec<Seen> {
    let rng = Prng::new(setup.seed);
    let finder = |sender: usize| {
        Finder::new(RATES, setup.receivers < 2, rng.fork(&alloc::format!("{sender}")))
    };
    let mut senders: Vec<Finder> = (0..setup.starts.len()).map(finder).collect();
    let receiver = |_| {
        let (holes, intake) = (VecDeque::new(), Intake::new(0));
        Receiver { queue: 0, holes, behind: 0, strains: 0, intake }
    };
    let mut receivers: Vec<Receiver> = (0..setup.receivers).map(receiver).collect();
    let mut under_way: Vec<(u32, usize, SocketAddr, PaceReport)> = Vec::new();
    let mut seen = Vec::new();
    for round in 1..=rounds {
        let now = Instant::START + ROUND * round;
        let sends = |sender: usize| round > setup.starts[sender];
        let rates = senders.iter().enumerate();
        let rates: Vec<u64> =
            rates.map(|(at, sender)| if sends(at) { sender.rate() } else { 0 }).collect();
        let offered: Vec<u64> = rates.iter().map(|rate| rate / u64::from(SECOND)).collect();
        let mut lost = 0;
        for (at, receiver) in receivers.iter_mut().enumerate() {
            let capacity = (setup.capacity)(at, round);
            let missed = receiver.take(&offered, capacity, setup.buffer, round);
            lost = if at == 0 { missed } else { lost };
        }
        seen.push(Seen { lost: lost as f64 / offered.iter().sum::<u64>().max(1) as f64, rates });
        let (due, later) = under_way.into_iter().partition(|(at, ..)| *at <= round);
        under_way = later;
        for (_, sender, from, report) in due {
            senders[sender].feedback.on_report(from, &report, now);
        }
        for (at, sender) in senders.iter_mut().enumerate().filter(|(at, _)| sends(*at)) {
            sender.publish(offered[at] as usize);
            sender.hold(Instant::START, true);
            let asks = if setup.receivers > 0 { sender.asks() } else { 0 };
            sender.feedback.note_subscribers(setup.receivers, round);
            let before = sender.rate();
            let repair_bytes = REPAIRS * u64::from(SECOND);
            let pulse = Pulse {
                now,
                round,
                interval: ROUND,
                rtt: ROUND * setup.delay,
                has_windows: true,
                is_calm: true,
                repair_bytes,
                stretch: 1,
            };
            let outcome = sender.on_round(pulse);
            let rate = sender.rate();
            assert!((FLOOR..=CEILING).contains(&rate) && asks <= 16, "{rate}, {asks}");
            let votes = outcome.votes;
            let is_behind = votes.behind > 3 || votes.lost > 0;
            let may_fall = votes.are_overloaded() || is_behind;
            assert!(!outcome.fell || may_fall, "{before} to {rate}: {votes:?}");
            for _ in 0..if outcome.is_new { 0 } else { asks } {
                let to = sender.feedback.rng.index(setup.receivers);
                let Some(mark) = sender.feedback.ask(address(to), rate, now) else {
                    continue;
                };
                let ask = PaceAsk { mark, rate: (rate / KB) as u32, wants_more: true };
                if !(setup.is_silent)(to) {
                    let report = receivers[to].report(at, &ask, round);
                    under_way.push((round + setup.delay, at, address(to), report));
                }
            }
        }
    }
    seen
}

/// Returns the senders' mean total rate as a fraction of `capacity`.
fn used(seen: &[Seen], capacity: u64) -> f64 {
    let all: u64 = seen.iter().flat_map(|it| &it.rates).sum();
    all as f64 / seen.len() as f64 / capacity as f64
}

/// The bytes per second that a receiver takes in a round.
type Capacity = fn(usize, u32) -> u64;

/// Seconds until the senders first use 90 % of a capacity.
fn found(seen: &[Seen], capacity: u64) -> f64 {
    let enough = |it: &Seen| it.rates.iter().sum::<u64>() >= capacity / 10 * 9;
    seen.iter().position(enough).map_or(f64::INFINITY, |round| round as f64 / f64::from(SECOND))
}

#[test]
fn the_send_rate_converges_to_the_capacity_of_the_receivers() {
    for seed in sweep(0..3, 0..20) {
        for (capacity, within) in [(20 * MB, 4.5), (4 * MB, 3.0), (60 * MB, 5.5)] {
            let capacities: [(u64, Capacity); 3] =
                [(20, |_, _| 20 * MB), (4, |_, _| 4 * MB), (60, |_, _| 60 * MB)];
            let (_, of) = capacities.into_iter().find(|(mb, _)| mb * MB == capacity).unwrap();
            let seen = run(&Setup { capacity: of, seed, ..Setup::default() }, 30 * SECOND);
            assert!(found(&seen, capacity) <= within, "{capacity}: {}", found(&seen, capacity));
            let share = used(&seen[5 * SECOND as usize..], capacity);
            assert!((0.9..1.02).contains(&share), "{share} of {capacity}");
            let lost = seen[..50].iter().map(|it| it.lost).sum::<f64>() / 50.0;
            assert!(lost < 0.03, "{lost} lost while it searches");
        }
    }
}

#[test]
fn the_send_rate_converges_despite_delayed_feedback() {
    for seed in sweep(0..3, 0..20) {
        let seen = run(&Setup { delay: 3, seed, ..Setup::default() }, 30 * SECOND);
        assert!(found(&seen, 20 * MB) <= 7.0, "{}", found(&seen, 20 * MB));
        let share = used(&seen[8 * SECOND as usize..], 20 * MB);
        assert!((0.85..1.05).contains(&share), "{share}");
    }
}

#[test]
fn a_slow_minority_of_receivers_does_not_slow_the_sender() {
    let groups: [(usize, Capacity); 4] =
        [
            // 30 % are ten times slower, or take next to nothing.
            (31, |at, _| if at % 10 > 6 { 2 * MB } else { 20 * MB }),
            (200, |at, _| if at % 10 > 6 { 2 * MB } else { 20 * MB }),
            (200, |at, _| if at % 10 > 6 { 10 * KB } else { 20 * MB }),
            // A quarter sleeps half of the time.
            (31, |at, round| {
                if at % 4 == 3 && (round / 3 + at as u32).is_multiple_of(2) { 0 } else { 20 * MB }
            }),
        ];
    for (receivers, capacity) in groups {
        for seed in sweep(0..2, 0..10) {
            let seen = run(&Setup { receivers, capacity, seed, ..Setup::default() }, 30 * SECOND);
            let share = used(&seen[5 * SECOND as usize..], 20 * MB);
            assert!(share > 0.85, "{share} with {receivers} receivers");
        }
    }
}

#[test]
fn senders_that_start_one_after_another_converge_to_equal_rates() {
    for seed in sweep(0..2, 0..10) {
        let starts = (0..8).map(|sender| sender * SECOND).collect();
        let seen = run(&Setup { starts, seed, ..Setup::default() }, 40 * SECOND);
        let late = &seen[12 * SECOND as usize..];
        for window in late.as_chunks::<{ 5 * SECOND as usize }>().0 {
            let rates: Vec<f64> =
                (0..8).map(|at| window.iter().map(|it| it.rates[at]).sum::<u64>() as f64).collect();
            let squares: f64 = rates.iter().map(|rate| rate * rate).sum();
            let jain = rates.iter().sum::<f64>().powi(2) / squares / 8.0;
            assert!(jain > 0.95, "{jain}: {rates:?}");
        }
        let share = used(late, 20 * MB);
        assert!((0.85..1.05).contains(&share), "{share}");
    }
}

#[test]
fn the_send_rate_adapts_when_receiver_capacity_drops_and_recovers() {
    let capacity: fn(usize, u32) -> u64 =
        |_, round| if (80..130).contains(&round) { 5 * MB } else { 20 * MB };
    for seed in sweep(0..3, 0..20) {
        let seen = run(&Setup { capacity, seed, ..Setup::default() }, 30 * SECOND);
        let rate = |round: usize| seen[round].rates[0];
        assert!(rate(90) <= 5 * MB, "{} after a second", rate(90));
        let back = (130..).find(|round| rate(*round) >= 18 * MB).unwrap();
        assert!(back <= 190, "back after {} rounds", back - 130);
    }
}

#[test]
fn a_minority_of_receivers_that_never_answer_does_not_limit_the_send_rate() {
    let setup = Setup { is_silent: |at| at % 3 == 0, capacity: |_, _| 20 * MB, ..Setup::default() };
    let share = used(&run(&setup, 20 * SECOND)[5 * SECOND as usize..], 20 * MB);
    assert!((0.85..1.02).contains(&share), "{share}");
}

#[test]
fn a_sender_with_one_receiver_starts_at_the_maximum_rate_and_then_adapts() {
    let setup = Setup { receivers: 1, capacity: |_, _| 80 * MB, ..Setup::default() };
    assert!(run(&setup, 10 * SECOND).iter().all(|it| it.rates == [CEILING]));
    let slow = Setup { capacity: |_, _| 20 * MB, ..setup };
    let share = used(&run(&slow, 20 * SECOND)[8 * SECOND as usize..], 20 * MB);
    assert!((0.8..1.05).contains(&share), "{share}");
    let alone = Setup { receivers: 0, ..Setup::default() };
    assert!(run(&alone, SECOND).iter().all(|it| it.rates == [CEILING]));
}

/// The send rate after each round, for a rate-limited sender whose 31 receivers all report that
/// they keep up.
fn rates(start: u64, votes: Votes, rounds: u32) -> Vec<u64> {
    let mut controller = Controller::new(4 * CEILING);
    controller.set(start);
    let votes = Votes { received: 31, sample_size: 31, level: u64::MAX, ..votes };
    let rate = |number| {
        assert!(!controller.on_round(&votes, Round { number, is_held: true, echo: 2 }));
        controller.rate()
    };
    (0..rounds).map(rate).collect()
}

#[test]
fn the_send_rate_doubles_only_while_receivers_answer_promptly() {
    let idle = Votes { prompt: 31, ..Votes::default() };
    assert_eq!(rates(MB, idle, 5), [2, 4, 8, 12, 16].map(|mb| mb * MB));
    for busy in [Votes { prompt: 20, ..idle }, Votes { is_feeder_busy: true, ..idle }] {
        assert!(rates(MB, busy, 4)[3] <= 2 * MB);
    }
}

#[test]
fn queueing_delay_limits_the_rate_of_a_fast_sender_but_not_of_a_slow_one() {
    let queued = |ms| Votes { queued: Duration::from_millis(ms), ..Votes::default() };
    assert_eq!(rates(64 * MB, queued(2), 9), [64 * MB; 9]);
    assert!((19 * MB..23 * MB).contains(&rates(64 * MB, queued(20), 99)[98]));
    assert_eq!(
        rates(24 * MB, Votes { queued: Duration::from_micros(3_500), ..queued(0) }, 1),
        [24 * MB]
    );
    assert!(rates(MB, queued(200), 9)[8] > 4 * MB, "a slow sender has time to see overload");
}

/// Simulates 60 s of a sender with the maximum rate `ceiling` and no congestion windows, and
/// returns each round's rate. `seen` maps the rate and round to the reported loss (in 255ths) and
/// age of missing packets.
fn rates_under_loss(ceiling: u64, seen: impl Fn(u64, u32) -> (u8, u8)) -> Vec<u64> {
    let mut controller = Controller::new(ceiling);
    let calm = Votes { received: 31, sample_size: 31, level: u64::MAX, ..Votes::default() };
    let mut counted_from = 0;
    let rate = |number: u32| {
        let (lost, behind) = seen(controller.rate(), number);
        let (votes, round) =
            (Votes { lost, behind, ..calm }, Round { number, is_held: true, echo: 2 });
        if number >= counted_from
            && (controller.on_round(&votes, round) || controller.follow_loss(&votes, round))
        {
            counted_from = number + 2;
        }
        controller.rate()
    };
    (0..600).map(rate).collect()
}

#[test]
fn loss_that_is_repaired_in_time_slows_no_sender() {
    for (lost, from) in [(0, 0), (13, 0), (51, 0), (51, 200)] {
        let rates = rates_under_loss(10 * MB, |_, round| (if round < from { 0 } else { lost }, 1));
        assert!(rates[60..].iter().all(|rate| *rate == 10 * MB), "{lost} from round {from}");
    }
}

#[test]
fn the_send_rate_converges_to_the_capacity_of_a_narrow_link() {
    let capacity = 5 * MB;
    let rates = rates_under_loss(CEILING, |rate, _| {
        ((rate.saturating_sub(capacity) * 255 / rate) as u8, if rate > capacity { 3 } else { 0 })
    });
    let share = rates[100..].iter().sum::<u64>() as f64 / 500.0 / capacity as f64;
    assert!((0.8..1.1).contains(&share), "{share} of the link");
}
