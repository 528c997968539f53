//! The search of one sender for its pace. It exists only while the member publishes.

use core::time::Duration;

use super::controller::{Controller, ECHO_ROUNDS, Round, START};
use super::feedback::{Feedback, Votes};
use super::losses::Losses;
use super::per_second;
use crate::rng::Prng;
use crate::time::Instant;

/// One question per so many bytes published, within these bounds per round. While the rate is not
/// what holds the sender back, a quarter of them will do.
const BYTES_PER_ASK: u64 = 4 << 10;
const ASKS_MIN: u64 = 8;
const ASKS_MAX: u64 = 16;
/// Bytes in the last ten rounds from which a sender asks at all: a slower one troubles nobody.
const BUSY_BYTES: u64 = 32 << 10;
/// Rounds of a check of how much of the rate is used. If it is less than a quarter, what was learnt
/// is old, and the rate halves.
const CHECK_ROUNDS: u32 = 100;
const USED_PARTS: u64 = 4;
/// Checks without any message after which the sender begins anew.
const IDLE_CHECKS: u32 = 6;
/// Rounds without a fall after which a burst may leave fast.
const CALM_ROUNDS: u32 = 100;

/// A sender's controller, its feedback, and what it published.
#[derive(Debug)]
pub(super) struct Finder {
    controller: Controller,
    pub(super) feedback: Feedback,
    losses: Losses,
    unguided: u64,
    /// Whether there is at most one receiver, or most don't know the question: then the rate is the
    /// unguided one, unless that one says that it is too much.
    is_free: bool,
    /// The rate before that.
    bound: u64,
    /// Bytes published in this round, and about in the last ten.
    published: u64,
    lately: u64,
    /// Since when messages wait for the pace, and how long they did in this round before. The queue
    /// is short: an application that wants more fills it again and again.
    waits: Option<Instant>,
    waited: Duration,
    /// Whether messages waited for the pace in half of the last round.
    is_held: bool,
    /// The most bytes published in a round since the last check, and checks without any.
    most: u64,
    idle_checks: u32,
}

/// The configured rates, in bytes per second.
#[derive(Debug, Clone, Copy)]
pub(super) struct Rates {
    /// The highest one.
    pub(super) ceiling: u64,
    /// The rate while too few receivers answer to find one.
    pub(super) unguided: u64,
}

/// The times and rates that a sender's round depends on.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pulse {
    pub(super) now: Instant,
    pub(super) round: u32,
    pub(super) interval: Duration,
    /// Whether the sender itself keeps up with what it receives.
    pub(super) is_calm: bool,
    /// Bytes of repairs that members send per second.
    pub(super) repair_bytes: u64,
    /// How many times as large as usual its bursts are.
    pub(super) stretch: u32,
}

/// The effect of a round.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Outcome {
    /// The votes that it is based on.
    pub(super) votes: Votes,
    /// Whether the rate fell.
    pub(super) fell: bool,
    /// Whether earlier votes were forgotten. Members asked now would still speak of the former
    /// rate.
    pub(super) is_new: bool,
}

impl Finder {
    /// `is_alone`: whether the group has at most one other member.
    pub(super) fn new(rates: Rates, is_alone: bool, rng: Prng) -> Self {
        let Rates { ceiling, unguided } = rates;
        let mut controller = Controller::new(ceiling);
        if is_alone {
            controller.set(unguided);
        }
        Self {
            controller,
            feedback: Feedback::new(rng),
            losses: Losses::default(),
            unguided,
            is_free: is_alone,
            bound: START,
            published: 0,
            lately: 0,
            waits: None,
            waited: Duration::ZERO,
            is_held: false,
            most: 0,
            idle_checks: 0,
        }
    }

    /// The rate, in bytes per second.
    pub(super) const fn rate(&self) -> u64 {
        self.controller.rate()
    }

    /// Whether a burst after a quiet time may leave faster than at the rate.
    pub(super) fn may_hurry(&self, round: u32) -> bool {
        self.controller.is_calm_for(CALM_ROUNDS, round)
    }

    /// Counts bytes published.
    pub(super) const fn publish(&mut self, bytes: usize) {
        self.published += bytes as u64;
    }

    /// Notes whether messages wait for the pace.
    pub(super) fn hold(&mut self, now: Instant, waits: bool) {
        self.waited += self.waits.map_or(Duration::ZERO, |since| now.since(since));
        self.waits = waits.then_some(now);
    }

    /// Whether messages waited for the pace in half of the last round.
    pub(super) const fn is_held(&self) -> bool {
        self.is_held
    }

    /// Number of questions to ask in this round.
    pub(super) fn asks(&self) -> u64 {
        let is_busy = self.published > 0 && self.lately + self.published >= BUSY_BYTES;
        let parts = if self.is_held || self.waits.is_some() { 1 } else { 4 };
        let asks = self.published / BYTES_PER_ASK / parts;
        if is_busy { asks.clamp(ASKS_MIN.min(ASKS_MAX / parts), ASKS_MAX / parts) } else { 0 }
    }

    /// Updates the rate by the answers that have come.
    pub(super) fn on_round(&mut self, pulse: Pulse) -> Outcome {
        let Pulse { now, round, interval, .. } = pulse;
        self.hold(now, self.waits.is_some());
        self.is_held = core::mem::take(&mut self.waited) >= interval / 2;
        self.lately = self.lately / 10 * 9 + self.published;
        self.most = self.most.max(self.published);
        self.published = 0;
        self.feedback.on_round(now, round);
        let mut votes = self.feedback.count(self.controller.rate());
        // A question waits longer behind a larger burst, though no queue stands.
        votes.queued /= pulse.stretch;
        let is_alone =
            self.feedback.subscribers().map_or(self.is_free, |subscribers| subscribers <= 1);
        let is_alone = is_alone && !self.controller.has_fallen();
        if self.feedback.is_mostly_old() || is_alone && votes.overloaded == 0 {
            if !core::mem::replace(&mut self.is_free, true) {
                self.bound = self.controller.rate();
            }
            self.controller.set(self.unguided);
            return Outcome { votes, ..Outcome::default() };
        }
        if core::mem::take(&mut self.is_free) && !is_alone {
            // A sender may write to a single member for a while, then to all again.
            self.controller.set(self.bound.min(self.controller.rate()));
        }
        let trips = (self.feedback.trip() + interval / 2).as_nanos() / interval.as_nanos().max(1);
        let echo = ECHO_ROUNDS + u64::try_from(trips).unwrap_or(0);
        // A sender that does not keep up with others' packets still gets its part.
        let has_capacity = pulse.is_calm || self.controller.rate() < votes.mean / 10 * 9;
        let is_held = self.is_held && has_capacity && !self.losses.is_trying();
        let before = self.controller.rate();
        let is_new = self.controller.on_round(&votes, Round { number: round, is_held, echo })
            || self.losses.on_round(&votes, echo, round, &mut self.controller);
        if is_new {
            self.feedback.forget();
        }
        let fell = is_new && self.controller.rate() < before;
        let repairable = self.losses.repairable(pulse.repair_bytes);
        self.controller.set(self.controller.rate().min(repairable));
        Outcome { votes, fell, is_new }
    }

    /// Checks now and then how much of the rate is used. Returns whether there is still any use for
    /// this search.
    pub(super) fn stays(&mut self, round: u32, interval: Duration) -> bool {
        if !round.is_multiple_of(CHECK_ROUNDS) {
            return true;
        }
        let most = core::mem::take(&mut self.most);
        self.idle_checks = if most == 0 { self.idle_checks + 1 } else { 0 };
        if per_second(most * USED_PARTS, interval) < self.controller.rate() && !self.is_free {
            let half = (self.controller.rate() / 2).max(START);
            self.controller.set(half.min(self.controller.rate()));
        }
        self.idle_checks < IDLE_CHECKS
    }
}
