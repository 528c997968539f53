//! Detects paths that drop datagrams for their size: black holes in the sense of RFC 8899.
//!
//! A test begins with one probe of the full size, and ends as soon as such a probe is acknowledged.
//! Until then, each step sends three: the full size, the largest size that has passed, and one in
//! between. The path is a black hole once the second kind has passed [`PASSES`] times.
//!
//! Random loss treats both kinds alike, so it causes that verdict with a probability of about
//! 2^-[`PASSES`]. A full queue favours small datagrams, but the second kind soon is nearly as large
//! as the first. A dead member acknowledges nothing. No timeout is involved: late answers count.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::{Instant, Prng};

use super::Budget;
use super::message::{Message, Outgoing};
use crate::alarms::Alarm;
use crate::net::traffic::Ledger;

/// The alarm kind raised when a path drops full-size datagrams because its MTU is too small.
pub(super) const KIND: &str = "mtu";
/// The size of the smallest MTU probe. It holds any member record, and fits the 576 bytes that IPv4
/// guarantees.
const BYTES_MIN: u32 = 512;
/// The number of acknowledged smaller probes, with no full-size one acknowledged, that marks a path
/// as an MTU black hole.
const PASSES: u32 = 20;
/// The maximum number of probe rounds in an MTU test. `SILENT_STEPS_MAX` consecutive unanswered
/// rounds also end it.
const STEPS_MAX: u32 = 100;
const SILENT_STEPS_MAX: u32 = 6;
/// The minimum interval between probe rounds of an MTU test. A longer RTT replaces it.
const STEP_INTERVAL_MIN: Duration = Duration::from_millis(500);
/// The number of intervals to wait after an MTU probe round in which even the smaller probes were
/// lost, since the link may be congested.
const LOST_STEP_INTERVALS: u32 = 4;
/// A peer's path gets an MTU test only if the peer was last seen within this time. `KNOWN_FOR`
/// also exempts short-lived programs.
const SEEN_WITHIN: Duration = Duration::from_secs(10);
const KNOWN_FOR: Duration = Duration::from_secs(3);
/// How long after a packet is lost or retransmitted MTU tests run at the higher rate.
const SUSPECT_TIME: Duration = Duration::from_secs(10);
/// The minimum interval between MTU tests of one path after recent packet loss. Otherwise
/// `ROUTINE_INTERVAL` applies.
const SUSPECT_INTERVAL: Duration = Duration::from_secs(15);
const ROUTINE_INTERVAL: Duration = Duration::from_secs(300);
/// The burst size of the token buckets for routine and loss-triggered MTU tests. Each refills by
/// one per test interval.
const TESTS_IN_A_ROW: u32 = 8;
/// The maximum number of MTU black holes that are tracked. The alarm names at most `LISTED_MAX` of
/// them.
const BLACK_HOLES_MAX: usize = 16;
const LISTED_MAX: usize = 3;
/// The interval between two probes of a black hole.
const RETEST_INTERVAL: Duration = Duration::from_secs(10);

/// The state of an MTU black-hole test on the path to one peer.
#[derive(Debug)]
struct Test {
    to: SocketAddr,
    nonce: u64,
    steps: u32,
    silent_steps: u32,
    next_step: Instant,
    /// When the next round of MTU probes is sent if any probe of the current round is acknowledged.
    earliest_step: Instant,
    /// The largest acknowledged probe size in bytes, and a description of the member that
    /// acknowledged it.
    passed: Option<(u32, String)>,
    /// The sizes of the unacknowledged control probes, which repeat the largest size known to pass.
    /// At most one is sent per round.
    controls: Vec<u32>,
    passes: u32,
}

#[derive(Debug)]
pub(super) struct BlackHoles {
    /// The size of this member's largest datagrams.
    full: u32,
    test: Option<Test>,
    found: BTreeMap<SocketAddr, Test>,
    /// When the path to each tracked peer address last had an MTU test.
    tested: BTreeMap<SocketAddr, Instant>,
    /// The count of repaired and lost packets, and when it last grew.
    losses: (u64, Option<Instant>),
    routine_budget: Budget,
    suspect_budget: Budget,
    rng: Prng,
}

impl BlackHoles {
    pub(super) const fn new(datagram_bytes: usize, rng: Prng) -> Self {
        Self {
            full: datagram_bytes as u32,
            test: None,
            found: BTreeMap::new(),
            tested: BTreeMap::new(),
            losses: (0, None),
            routine_budget: Budget::new(TESTS_IN_A_ROW, ROUTINE_INTERVAL),
            suspect_budget: Budget::new(TESTS_IN_A_ROW, SUSPECT_INTERVAL),
            rng,
        }
    }

    /// When the running MTU test sends its next probes; `None` if no test is running.
    pub(super) fn due(&self) -> Option<Instant> {
        self.test.as_ref().map(|test| test.next_step)
    }

    /// Probes the known black holes, and chooses a path to test. `losses` counts repaired and lost
    /// packets.
    pub(super) fn on_tick(
        &mut self,
        traffic: &Ledger,
        losses: u64,
        now: Instant,
        out: &mut Vec<Outgoing>,
    ) {
        if losses != self.losses.0 {
            self.losses = (losses, Some(now));
        }
        // The small probe shows whether the member is still there.
        self.found.retain(|_, hole| {
            if now < hole.next_step {
                return true;
            }
            (hole.next_step, hole.silent_steps) = (now + RETEST_INTERVAL, hole.silent_steps + 1);
            out.extend([self.full, BYTES_MIN].map(|bytes| hole.probe(bytes)));
            hole.silent_steps <= SILENT_STEPS_MAX
        });
        let is_suspect = self.losses.1.is_some_and(|at| now.since(at) < SUSPECT_TIME);
        let budget = if is_suspect { &self.suspect_budget } else { &self.routine_budget };
        if self.test.is_some() || self.found.len() >= BLACK_HOLES_MAX || !budget.has_any(now) {
            return;
        }
        let interval = if is_suspect { SUSPECT_INTERVAL } else { ROUTINE_INTERVAL };
        let Some(to) = self.choose(traffic, interval, now) else { return };
        let budget = if is_suspect { &mut self.suspect_budget } else { &mut self.routine_budget };
        if budget.take(now) {
            self.tested.retain(|address, _| traffic.get(*address).is_some());
            self.tested.insert(to, now);
            self.test = Some(Test::new(to, self.rng.next_u64(), now));
        }
    }

    /// Picks the next peer for an MTU test: the least recently tested, preferring one that has been
    /// sent large datagrams since.
    fn choose(&self, traffic: &Ledger, interval: Duration, now: Instant) -> Option<SocketAddr> {
        let paths = traffic.iter().filter_map(|(address, entry)| {
            let tested = self.tested.get(&address).copied();
            let is_due = now.since(entry.last_seen?) < SEEN_WITHIN
                && now.since(entry.since) >= KNOWN_FOR
                && tested.is_none_or(|at| now.since(at) >= interval)
                && !address.ip().is_loopback()
                && !self.found.contains_key(&address);
            is_due.then_some((entry.large_sent <= tested, tested, address))
        });
        paths.min().map(|(_, _, address)| address)
    }

    /// Sends the running test's next probes, if they are due.
    pub(super) fn step(&mut self, rtt: Duration, now: Instant, out: &mut Vec<Outgoing>) {
        let Some(test) = self.test.as_mut().filter(|test| test.next_step <= now) else { return };
        if test.steps >= STEPS_MAX || test.silent_steps >= SILENT_STEPS_MAX {
            self.test = None;
            return;
        }
        match test.passed {
            None if test.steps == 0 => out.push(test.probe(self.full)),
            // The member may be dead, or of a version that skips signals.
            None => out.push(test.probe(BYTES_MIN)),
            Some((passed, _)) => {
                // The full size goes first: it has the best chance of room in a queue.
                out.extend([self.full, passed].map(|bytes| test.probe(bytes)));
                test.controls.push(passed);
                // Halves, quarters and so on, in turns, so that a lost probe misleads no search.
                let between = passed + ((self.full - passed) >> (1 + test.steps % 5));
                if between > passed {
                    out.push(test.probe(between));
                }
            }
        }
        (test.steps, test.silent_steps) = (test.steps + 1, test.silent_steps + 1);
        let interval = STEP_INTERVAL_MIN.max(rtt);
        // The first step has no smaller probe.
        let intervals = if test.steps == 1 { 1 } else { LOST_STEP_INTERVALS };
        (test.earliest_step, test.next_step) = (now + interval, now + interval * intervals);
    }

    /// Applies an MTU probe acknowledgment from the member at `from`, which may confirm or clear a
    /// black hole. `describe` names that member for the alarm.
    pub(super) fn on_ack(
        &mut self,
        from: SocketAddr,
        nonce: u64,
        bytes: u32,
        describe: impl FnOnce() -> String,
        now: Instant,
    ) {
        if let Some(hole) = self.found.values_mut().find(|hole| hole.nonce == nonce) {
            hole.silent_steps = 0;
            if bytes >= self.full {
                self.found.retain(|_, hole| hole.nonce != nonce);
            }
            return;
        }
        let Some(mut test) = self.test.take_if(|test| test.nonce == nonce) else { return };
        // A seed may be known by another address than it advertises, and is tested there too.
        if bytes >= self.full || from != test.to {
            return;
        }
        test.silent_steps = 0;
        if let Some(position) = test.controls.iter().position(|it| *it == bytes) {
            test.controls.swap_remove(position);
            test.passes += 1;
        }
        test.next_step = test.earliest_step;
        if test.passed.as_ref().is_none_or(|(passed, _)| bytes > *passed) {
            test.passed = Some((bytes, describe()));
        }
        if test.passes >= PASSES {
            test.next_step = now + RETEST_INTERVAL;
            self.found.insert(test.to, test);
        } else {
            self.test = Some(test);
        }
    }

    /// Builds the alarm that lists the paths that drop full-size datagrams; `None` if there are
    /// none.
    pub(super) fn alarm(&self) -> Option<Alarm> {
        let holes = || self.found.values().filter_map(|hole| hole.passed.as_ref());
        let passed = holes().map(|(passed, _)| *passed).min()?;
        let listed: Vec<_> = holes().take(LISTED_MAX).map(|(_, member)| member.as_str()).collect();
        let more = if self.found.len() > LISTED_MAX { " and others" } else { "" };
        let says = format!(
            "the path to {}{more} drops datagrams of {} bytes but carries {passed}: its MTU is too \
             small, so large messages do not arrive",
            listed.join(", "),
            self.full
        );
        let advice = if passed as usize >= spinglass_core::DATAGRAM_BYTES_MIN {
            format!("start all members with --datagram {passed}, or raise the path's MTU")
        } else {
            "raise the path's MTU: no value of --datagram is small enough".to_owned()
        };
        Some(Alarm::new(KIND, says, advice))
    }
}

impl Test {
    fn new(to: SocketAddr, nonce: u64, now: Instant) -> Self {
        let (steps, silent_steps, passes) = (0, 0, 0);
        let (next_step, earliest_step, passed, controls) = (now, now, None, Vec::new());
        Self { to, nonce, steps, silent_steps, next_step, earliest_step, passed, controls, passes }
    }

    const fn probe(&self, bytes: u32) -> Outgoing {
        Outgoing::Routed(self.to, Message::SizeProbe { nonce: self.nonce, bytes })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs an MTU test on a path that delivers a probe if `carries(size)`. Returns the largest
    /// working size if a black hole is found, and the bytes sent.
    fn test(full: usize, mut carries: impl FnMut(u32) -> bool) -> (Option<u32>, u32) {
        let (to, mut holes) = (([192, 0, 2, 1], 1).into(), BlackHoles::new(full, Prng::new(1)));
        holes.test = Some(Test::new(to, 7, Instant::START));
        let (mut out, mut sent) = (Vec::new(), 0);
        while let Some(now) = holes.due() {
            holes.step(Duration::ZERO, now, &mut out);
            for probe in out.drain(..) {
                let Outgoing::Routed(_, Message::SizeProbe { nonce, bytes }) = probe else {
                    panic!("{probe:?}")
                };
                sent += bytes;
                if carries(bytes) {
                    holes.on_ack(to, nonce, bytes, String::new, now);
                }
            }
        }
        (holes.found.get(&to).and_then(|hole| Some(hole.passed.as_ref()?.0)), sent)
    }

    #[test]
    fn the_probed_mtu_is_just_below_the_path_limit() {
        for (full, limit) in [(1200, 1199), (1200, 1172), (1200, 972), (1200, 600), (9000, 1472)] {
            let passed = test(full, |bytes| bytes <= limit).0.unwrap();
            assert!(passed <= limit && limit - passed <= full as u32 / 32, "{passed} for {limit}");
        }
    }

    #[test]
    fn an_mtu_test_sends_one_probe_on_a_good_path_and_a_few_to_a_dead_member() {
        assert_eq!(test(1200, |_| true), (None, 1200));
        assert_eq!(test(1200, |_| false), (None, 1200 + 5 * BYTES_MIN));
    }

    #[test]
    fn random_loss_and_full_queues_are_not_reported_as_mtu_black_holes() {
        let mut rng = Prng::new(1);
        for percent in (5..100).step_by(10).cycle().take(10_000) {
            assert_eq!(test(1200, |_| rng.index(100) >= percent).0, None);
            // A queue that counts bytes, and has room for a full datagram now and then.
            assert_eq!(test(1200, |bytes| rng.index(1600) >= bytes as usize).0, None);
        }
    }
}
