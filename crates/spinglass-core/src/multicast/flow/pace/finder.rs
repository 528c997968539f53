//! The search of one sender for its pace. It exists only while the member publishes.

use core::net::SocketAddr;
use core::time::Duration;

use super::controller::{Controller, ECHO_ROUNDS, FAST, FEW_SENDERS, Round, START};
use super::feedback::{Feedback, Votes};
use super::loss::{Loss, repairable};
use super::overload::UNREAD;
use super::per_second;
use super::tracker::{LONG, Sample, Tracker};
use crate::rng::Prng;
use crate::time::Instant;
use crate::wire::multicast::pace::PaceReport;

/// Bytes published per flow control request, within `ASKS_MIN` to `ASKS_MAX` requests a round. A
/// sender that is not rate-limited sends a quarter as many.
const BYTES_PER_ASK: u64 = 4 << 10;
const ASKS_MIN: u64 = 8;
const ASKS_MAX: u64 = 16;
/// Bytes published between two flow control requests of a fast sender that is not rate-limited.
const BYTES_PER_POLL: u64 = 128 << 10;
/// Age in rounds of a missing packet above which repairs do not keep up with a fast stream.
const BEHIND_MAX: u8 = 1;
/// The longest delay of a flow control reply at which the overload that it reports counts as mild.
const MILD_DELAY: Duration = Duration::from_millis(30);
/// The longest reply delay at which a receiver's overload counts as mild while congestion windows
/// limit several senders. Each sender has its own bytes in flight, so receivers' sockets never
/// drain, but do not overflow either.
const SHARED_MILD_DELAY: Duration = Duration::from_millis(300);
/// Rounds after packet loss at most receivers in which their socket buffers count as too small for
/// the in-flight data of several senders.
const LOSSY_ROUNDS: u32 = 300;
/// A sender polls its receivers only if it published this many bytes in the last ten rounds; a
/// slower one overloads no receiver.
const BUSY_BYTES: u64 = 32 << 10;
/// Rounds between checks of how much of the rate limit a sender uses. Below a quarter, the limit
/// counts as stale and is halved.
const CHECK_ROUNDS: u32 = 100;
const USED_PARTS: u64 = 4;
/// Consecutive usage checks without a published message after which a sender's flow control state
/// is reset.
const IDLE_CHECKS: u32 = 6;
/// Rounds for which a sender counts as recently rate-limited.
const HELD_ROUNDS: u32 = 10;
/// Rounds for which a sender remembers that most receivers were late or lacked packets.
const LAG_ROUNDS: u32 = 5;
/// Rounds without a rate cut after which a burst may be sent faster than the rate limit.
const CALM_ROUNDS: u32 = 100;

/// A sender's flow control state: its rate controller, receiver feedback and recent publishing
/// volume.
#[derive(Debug)]
pub(super) struct Finder {
    controller: Controller,
    pub(super) feedback: Feedback,
    loss: Loss,
    tracker: Tracker,
    polls: Polls,
    /// The last round's summary of receiver reports, and the resulting send rate.
    last: (Votes, u64),
    unguided: u64,
    /// This sender's portion of the acknowledged delivery rate, in bytes per second; 0 without
    /// congestion windows.
    delivered: u64,
    has_competitors: bool,
    /// The largest number of senders among which the initial rate has been divided. Dividing again
    /// would undo this sender's growth while faster senders keep its socket busy.
    shared_with: u64,
    lossy_rounds: u32,
    /// Whether receiver feedback is too sparse to set the send rate: there is at most one receiver,
    /// or most do not support flow control. The rate is then at least the configured fallback,
    /// unless the single receiver reports overload.
    is_free: bool,
    /// The send rate saved when the sender last switched to sending without receiver feedback
    /// (`is_free`).
    bound: u64,
    /// Bytes published in this round; `lately` approximates the total of the last ten rounds.
    published: u64,
    lately: u64,
    /// Since when messages have been waiting for the rate limit; `waited` sums the round's earlier
    /// waits. The queue is short, so a busy application fills it repeatedly.
    waits: Option<Instant>,
    waited: Duration,
    /// Whether messages waited for the rate limit for at least half of the last round.
    is_held: bool,
    /// Remaining rounds for which the sender counts as recently rate-limited.
    held_rounds: u32,
    /// Remaining rounds for which the sender counts as recently blocked by congested paths.
    blocked_rounds: u32,
    /// Rounds for which most receivers still count as lagging.
    lag_rounds: u32,
    /// The most bytes published in one round since the last usage check; `idle_checks` counts
    /// consecutive checks with none.
    most: u64,
    idle_checks: u32,
}

/// The schedule of the flow control requests that a fast or starting sender makes between rounds.
#[derive(Debug, Default)]
struct Polls {
    next: Instant,
    /// The number of flow control requests made since this round began.
    count: u64,
    /// Bytes published since the last flow control request; `was_held` is whether messages waited
    /// for the rate limit meanwhile.
    published: u64,
    was_held: bool,
    /// Whether polling between rounds is off, so that only the per-round reports set the send rate.
    are_off: bool,
}

/// The configured maximum and fallback send rates, in bytes per second.
#[derive(Debug, Clone, Copy)]
pub(super) struct Rates {
    /// The configured maximum send rate.
    pub(super) ceiling: u64,
    /// The send rate used while too few receivers answer for flow control to work.
    pub(super) unguided: u64,
}

/// The inputs to one round of a sender's flow control: time, round trip, repair budget and local
/// load.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pulse {
    pub(super) now: Instant,
    pub(super) round: u32,
    pub(super) interval: Duration,
    /// An upper bound on the round-trip time to all but the most distant members.
    pub(super) rtt: Duration,
    /// Whether congestion windows limit this sender's packets. They do not apply to IP multicast.
    pub(super) has_windows: bool,
    /// Whether the sender itself keeps up with what it receives.
    pub(super) is_calm: bool,
    /// A member's budget for sending repairs, in bytes per second.
    pub(super) repair_bytes: u64,
    /// The factor by which the sender's bursts are larger than usual.
    pub(super) stretch: u32,
}

/// The result of one round of a sender's flow control.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Outcome {
    /// The summary of receiver reports on which the round's rate decision is based.
    pub(super) votes: Votes,
    /// Whether the send rate was lowered in this round.
    pub(super) fell: bool,
    /// Whether a rate cut discarded the earlier receiver reports. Receivers asked now would still
    /// describe the old rate.
    pub(super) is_new: bool,
}

impl Finder {
    /// Creates a sender's flow control state. If the group has at most one other member
    /// (`is_alone`), it starts at the rate `rates.unguided`.
    pub(super) fn new(rates: Rates, is_alone: bool, rng: Prng) -> Self {
        let Rates { ceiling, unguided } = rates;
        let mut controller = Controller::new(ceiling);
        if is_alone {
            controller.set(unguided);
        }
        Self {
            last: (Votes::default(), controller.rate()),
            controller,
            tracker: Tracker::default(),
            polls: Polls::default(),
            feedback: Feedback::new(rng),
            loss: Loss::default(),
            unguided,
            delivered: 0,
            has_competitors: false,
            shared_with: FEW_SENDERS,
            lossy_rounds: 0,
            is_free: is_alone,
            bound: START,
            published: 0,
            lately: 0,
            waits: None,
            waited: Duration::ZERO,
            is_held: false,
            held_rounds: 0,
            blocked_rounds: 0,
            lag_rounds: 0,
            most: 0,
            idle_checks: 0,
        }
    }

    /// The current send rate limit, in bytes per second.
    pub(super) const fn rate(&self) -> u64 {
        self.controller.rate()
    }

    /// Whether a burst after an idle period may be sent faster than the rate limit.
    pub(super) fn may_hurry(&self, round: u32) -> bool {
        !self.is_held && self.controller.is_calm_for(CALM_ROUNDS, round)
    }

    /// The average number of bytes actually sent per round, over about ten rounds.
    pub(super) const fn bytes_per_round(&self) -> u64 {
        self.lately / 10
    }

    /// Adds `bytes` to the published volume that flow control tracks.
    pub(super) const fn publish(&mut self, bytes: usize) {
        self.published += bytes as u64;
        self.polls.published += bytes as u64;
    }

    /// Records whether messages are waiting for the rate limit at `now`.
    pub(super) fn hold(&mut self, now: Instant, waits: bool) {
        self.polls.was_held |= waits;
        self.count_wait(now, waits);
    }

    /// Records that messages are waiting for congested paths rather than for the rate limit.
    pub(super) fn block(&mut self, now: Instant) {
        self.count_wait(now, false);
        self.blocked_rounds = HELD_ROUNDS;
    }

    pub(super) const fn was_blocked(&self) -> bool {
        self.blocked_rounds > 0
    }

    fn count_wait(&mut self, now: Instant, waits: bool) {
        self.waited += self.waits.map_or(Duration::ZERO, |since| now.since(since));
        self.waits = waits.then_some(now);
    }

    /// Whether messages waited for the rate limit for at least half of the last round.
    pub(super) const fn is_held(&self) -> bool {
        self.is_held
    }

    /// Whether this member publishes enough to poll its receivers for flow control feedback.
    pub(super) const fn is_busy(&self) -> bool {
        let is_throttled = self.is_held && !self.controller.is_at_ceiling();
        is_throttled || self.published > 0 && self.lately + self.published >= BUSY_BYTES
    }

    pub(super) const fn receivers_lag(&self) -> bool {
        self.lag_rounds > 0 && self.last.0.are_direct()
    }

    pub(super) const fn was_held_lately(&self) -> bool {
        self.held_rounds > 0 || self.was_blocked()
    }

    /// Whether the send rate is still near its initial value, which no receiver has confirmed as
    /// sustainable.
    pub(super) const fn is_starting(&self) -> bool {
        !self.is_free && self.controller.may_search() && self.rate() < 2 * START
    }

    /// Whether the send rate is still in its initial growth: never cut, and below both its maximum
    /// and `FAST`.
    pub(super) const fn is_searching(&self) -> bool {
        self.controller.may_search() && self.rate() < FAST
    }

    /// Records this sender's portion of the acknowledged delivery rate of most paths, divided among
    /// `senders` busy senders.
    pub(super) fn on_delivery_rate(&mut self, rate: Option<u64>, senders: u64) {
        (self.delivered, self.has_competitors) = (rate.unwrap_or(0) / senders, senders > 1);
    }

    /// During initial growth, raises a send rate that has just grown from `before` straight to the
    /// acknowledged delivery rate.
    fn skip_ahead(&mut self, before: u64) {
        if self.is_searching() && self.rate() > before {
            self.controller.set(self.rate().max(self.delivered.min(FAST)));
        }
    }

    /// Divides the minimum send rate among `senders` busy senders, and the initial rate too if the
    /// socket `is_backed_up`. Returns whether it did the latter.
    pub(super) fn share_with(&mut self, senders: u64, is_backed_up: bool) -> bool {
        self.controller.share_floor(senders);
        let shares = is_backed_up && senders > self.shared_with && self.is_starting();
        if shares {
            self.shared_with = senders;
            self.controller.set(self.rate().min(2 * START / senders));
        }
        shares
    }

    /// The number of flow control requests still to send at the end of this round.
    pub(super) fn asks(&self) -> u64 {
        let parts = if self.is_held || self.waits.is_some() { 1 } else { 4 };
        let asks = self.published / BYTES_PER_ASK / parts;
        let asks = asks.clamp(ASKS_MIN.min(ASKS_MAX / parts), ASKS_MAX / parts);
        if self.is_busy() { asks.saturating_sub(self.polls.count) } else { 0 }
    }

    /// When the next flow control request between rounds is due, if any.
    pub(super) fn poll_at(&self) -> Option<Instant> {
        let Polls { next, count, are_off, .. } = self.polls;
        // Below the initial rate, bursts are too rare for the answers to show their effect.
        let searches = self.waits.is_some() && self.controller.may_search() && self.rate() >= START;
        let is_useful = self.rate() > FAST || searches;
        (is_useful && !are_off && count < ASKS_MAX).then_some(next)
    }

    pub(super) fn is_poll_due(&self, now: Instant) -> bool {
        let has_sent = self.polls.was_held || self.polls.published >= BYTES_PER_POLL;
        has_sent && self.poll_at().is_some_and(|due| due <= now)
    }

    /// Adjusts the send rate before a flow control request between rounds. Returns whether that
    /// request should go to a forwarder.
    pub(super) fn poll(&mut self, now: Instant, interval: Duration) -> bool {
        let spacing = interval / ASKS_MAX as u32;
        let Polls { next, count, was_held, .. } = self.polls;
        let next = (next + spacing).max(now + spacing / 2);
        self.polls = Polls { next, count: count + 1, ..Polls::default() };
        let (votes, _) = self.last;
        let yields =
            self.controller.is_ahead_of(votes.mean) && self.tracker.is_near_limit(self.rate());
        let may_grow = was_held && !yields && !self.controller.is_at_ceiling();
        let feeders = self.feedback.feeders_of_most();
        let before = self.rate();
        let rate = self.tracker.adjust(before, may_grow, &feeders, now);
        self.controller.set(if self.is_free { rate.max(self.unguided) } else { rate });
        self.skip_ahead(before);
        if self.tracker.is_draining() {
            self.lag_rounds = LAG_ROUNDS;
        }
        count % 2 == 1
    }

    /// Starts timing the answer to a flow control request. Overloaded receivers are left out, since
    /// a minority of them would often dominate a small sample.
    pub(super) fn track(&mut self, to: SocketAddr, mark: u64, now: Instant) {
        if !self.feedback.is_overloaded(to) || self.feedback.feeders_of_most().contains(&to) {
            let expected = now + self.feedback.shortest_trip(to);
            self.tracker.on_ask(Sample { mark, to, expected, delay: None });
        }
    }

    /// Records a receiver's flow control report, and returns whether it matched an open request.
    /// `repair_bytes` is a member's repair budget per second.
    pub(super) fn on_report(
        &mut self,
        from: SocketAddr,
        report: &PaceReport,
        repair_bytes: u64,
        now: Instant,
    ) -> bool {
        let lost_before = self.feedback.lost_at(from);
        let is_mild = self.is_mild(report, now);
        let vote = if is_mild { PaceReport { strains: 0, level: 0, ..*report } } else { *report };
        if !self.feedback.on_report(from, &vote, now) {
            return false;
        }
        // A small socket overflows before its delay is long. The reported loss fades slowly, so it
        // only stops the growth while it falls.
        let is_lossy = self.rate() > repairable(repair_bytes, u32::from(report.lost) << 8);
        let is_behind = report.strains != 0 || report.behind > BEHIND_MAX;
        let at_least = match is_lossy {
            _ if is_behind => Duration::MAX,
            true if report.lost >= lost_before => Duration::MAX,
            true => LONG,
            false => Duration::ZERO,
        };
        self.tracker.on_report(report.mark, at_least, now);
        true
    }

    /// Whether a report shows only a short queue that delay tracking drains or congestion windows
    /// bound. Counting it as overload would cut the rate far too much.
    fn is_mild(&self, report: &PaceReport, now: Instant) -> bool {
        let came_within = |time| self.feedback.was_asked_since(report.mark, now - time);
        let is_tracked = self.rate() > FAST && !self.polls.are_off && came_within(MILD_DELAY);
        let is_bounded = self.has_competitors
            && self.delivered > 0
            && (self.lossy_rounds, report.lost, report.behind) == (0, 0, 0)
            && came_within(SHARED_MILD_DELAY);
        report.strains == UNREAD && (is_tracked || is_bounded)
    }

    /// Updates the send rate from the receivers' flow control reports, once per round.
    pub(super) fn on_round(&mut self, pulse: Pulse) -> Outcome {
        let before = self.rate();
        let outcome = self.count_votes(pulse);
        if outcome.is_new {
            self.tracker.restart(before);
        }
        let lags = outcome.fell || outcome.votes.behind > 0;
        self.lag_rounds = if lags { LAG_ROUNDS } else { self.lag_rounds.saturating_sub(1) };
        let has_lost = outcome.votes.lost > 0;
        self.lossy_rounds =
            if has_lost { LOSSY_ROUNDS } else { self.lossy_rounds.saturating_sub(1) };
        self.last = (outcome.votes, self.rate());
        self.polls.count = 0;
        self.polls.are_off = outcome.is_new || !self.feedback.is_local();
        outcome
    }

    fn count_votes(&mut self, pulse: Pulse) -> Outcome {
        let Pulse { now, round, interval, .. } = pulse;
        self.count_wait(now, self.waits.is_some());
        self.is_held = core::mem::take(&mut self.waited) >= interval / 2;
        self.held_rounds =
            if self.is_held { HELD_ROUNDS } else { self.held_rounds.saturating_sub(1) };
        self.blocked_rounds = self.blocked_rounds.saturating_sub(1);
        self.lately = self.lately / 10 * 9 + self.published;
        self.most = self.most.max(self.published);
        self.published = 0;
        self.feedback.on_round(now, pulse.rtt);
        let mut votes = self.feedback.count(self.controller.rate());
        // A question waits longer behind a larger burst, though no queue stands.
        votes.queued /= pulse.stretch;
        let is_alone =
            self.feedback.subscribers().map_or(self.is_free, |subscribers| subscribers <= 1);
        let is_alone = is_alone && !self.controller.has_fallen();
        let is_free = is_alone && votes.overloaded == 0;
        if is_free {
            if !core::mem::replace(&mut self.is_free, true) {
                self.bound = self.controller.rate();
            }
        } else if core::mem::take(&mut self.is_free) && !is_alone {
            // A sender may write to a single member for a while, then to all again.
            self.controller.set(self.bound.min(self.controller.rate()));
        }
        let trips = (pulse.rtt + interval / 2).as_nanos() / interval.as_nanos().max(1);
        let echo = ECHO_ROUNDS + u64::try_from(trips).unwrap_or(0);
        // A sender that does not keep up with others' packets still gets its part.
        let has_capacity = pulse.is_calm || self.controller.rate() < votes.mean / 10 * 9;
        let is_held = self.is_held && has_capacity;
        let before = self.controller.rate();
        let is_tracked = self.polls.count > 0 && (before > FAST || before > self.last.1 / 5 * 6);
        if is_tracked {
            votes.queued = Duration::ZERO;
        }
        let is_held = is_held && !is_tracked && before < self.loss.growth_limit(pulse.repair_bytes);
        if is_free {
            self.controller.adjust(&votes, Round { number: round, is_held, echo });
            let is_guided = votes.received > 0;
            self.controller.set(self.unguided.max(if is_guided { self.rate() } else { 0 }));
            return Outcome { votes, ..Outcome::default() };
        }
        let state = Round { number: round, is_held, echo };
        let is_new = self.controller.on_round(&votes, state)
            || !pulse.has_windows && self.controller.follow_loss(&votes, state);
        // The tracker has already reacted to a fast stream's loss.
        if (!is_tracked || before <= FAST) && self.controller.is_settled(&votes, round) {
            self.loss.on_round(votes.lost);
        }
        self.skip_ahead(before);
        if is_new {
            self.feedback.forget();
        }
        let fell = is_new && self.controller.rate() < before;
        let repairable = self.loss.ceiling(pulse.repair_bytes);
        self.controller.set(self.controller.rate().min(repairable));
        Outcome { votes, fell, is_new }
    }

    /// Periodically halves a rate limit that is mostly unused. Returns `false` once the sender has
    /// been idle long enough to drop its flow control state.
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
