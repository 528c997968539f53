//! The rate controller: it computes a sender's rate from the receivers' votes, once a round.
//!
//! - If more than half of the sample is overloaded, the rate falls below the level that the median
//!   names, until queues are empty. A minority changes nothing, whether it is slow, asleep or
//!   lying.
//! - So it does if nearly all members that forward the packets are overloaded, and the others lack
//!   packets. They are few, and do most of the work: if it is too much for them, most others get
//!   packets only as repairs.
//! - If not, and the rate is what holds the sender back, the rate grows, by its [`Phase`].
//! - A high rate does not grow while answers show that most members have a queue, and eases if that
//!   is long.
//! - Senders that compete keep near the mean of their rates, which members report to them.
//!
//! The constants come from a fluid model, which the tests contain, and from `spinglass lab pace`.

use super::feedback::{SAMPLE_SIZE, SILENT, Votes};

/// A sender's initial rate before any feedback, in bytes per second: half of what 64 processes on
/// two busy processors can receive.
pub(super) const START: u64 = 256 << 10;
/// The minimum send rate in bytes per second, so that every sender makes progress.
pub(super) const FLOOR: u64 = 64 << 10;
/// With more busy senders than this, each one's minimum rate shrinks in proportion, so that the sum
/// does not overload receivers.
pub(super) const FEW_SENDERS: u64 = 4;
/// The lower bound on a sender's minimum rate, in bytes per second, however many senders are busy.
const SHARED_FLOOR_MIN: u64 = 8 << 10;

/// Minimum number of receiver reports needed to raise the send rate, or to lower it if nearly all
/// report overload.
const VOTES_MIN: usize = 8;
/// The send rate after a cut, as a percentage of the receivers' reported capacity, so that queues
/// drain and repairs fit. It is 1.5 lower for each per cent of overshoot beyond
/// `SMALL_EXCESS_PERCENT`.
const LEVEL_PERCENT_AFTER_FALL: u64 = 70;
const SMALL_EXCESS_PERCENT: u64 = 10;
const LEVEL_PERCENT_MIN: u64 = 15;
/// The minimum cut of the send rate on overload, in per cent. It doubles with each further cut
/// within `AGAIN_ROUNDS`.
const SLIP: u64 = 5;
const SLIP_DOUBLINGS: u32 = 2;
const AGAIN_ROUNDS: u32 = 6;
/// The percentage of the send rate that remains if most receivers do not answer.
const RATE_PERCENT_IF_SILENT: u64 = 40;
/// The percentage of the send rate that remains if the tree's forwarders do not answer flow control
/// requests, which indicates full sockets.
const RATE_PERCENT_IF_FULL: u64 = 20;
/// The percentage of the send rate that remains if under three quarters of the polled receivers
/// report overload, since the sample may be unrepresentative.
const RATE_PERCENT_AFTER_WEAK_VOTE: u64 = 95;
/// The lowest percentage of the send rate that a single cut leaves.
const RATE_PERCENT_MIN: u64 = 10;
/// Rounds for which the send rate stops growing while half of the forwarders report overload. If it
/// is too high, other receivers lack packets by then; if not, those few are paused or lying.
const SUSPICION_ROUNDS: u32 = 10;
/// Rounds without forwarder overload after which one earlier overloaded round is forgotten.
const FORGIVE_ROUNDS: u32 = 5;
/// The median packet loss, in 255ths, from which forwarders or links count as saturated.
const LOST_BELOW: u8 = 13;
/// The percentage of the capacity estimate that is kept if receivers report a lower capacity soon
/// after a rate cut.
const LIMIT_PERCENT_MIN: u64 = 85;
/// Maximum percentage by which the estimate of the receivers' capacity may rise in one step.
const LIMIT_RISE_PERCENT_MAX: u64 = 50;

/// Growth of the send rate per round while no limit is known, in millionths: it doubles every four
/// rounds.
const SEARCH: u64 = 189_207;
/// Maximum increase of the send rate per round while it is doubling, in bytes per second. If the
/// rate overshoots for two rounds, a few rounds of repairs can recover the loss.
const DOUBLING_BYTES_MAX: u64 = 4 << 20;
/// Growth of the send rate per round near the estimated capacity, in millionths of that capacity.
const CREEP: u64 = 10_000;
/// The percentage of the estimated capacity to which the send rate jumps back once queues have
/// drained.
const RECOVERY_PERCENT: u64 = 90;
/// The percentage of the estimated capacity to which the send rate returns after a cut, while
/// several senders compete in multicast trees. Members that forward for several senders have
/// below-median capacity, and need time to catch up.
const SHARED_RECOVERY_PERCENT: u64 = 75;
/// Rounds without a rate cut after which the growth step itself rises by `CREEP_GROWTH_PERCENT` per
/// round, since the old limit may be gone.
const CREEP_ROUNDS: u32 = 20;
const CREEP_GROWTH_PERCENT: u64 = 15;
/// The largest growth of the send rate per round, in millionths, while forwarders are busy and the
/// rate is below twice the known limit: an overshoot makes most members need repairs.
const CREEP_MAX: u64 = 40_000;
/// The lower and upper fairness thresholds for a send rate, in per cent of all senders' mean rate.
/// A sender below the lower one speeds up by `EVEN_STEP` per cent a round. For `EVEN_ROUNDS` after
/// a rate cut, no rate grows past the upper one.
const UNEVEN: (u64, u64) = (95, 110);
const EVEN_STEP: u64 = 8;
const EVEN_ROUNDS: u32 = 100;
/// Bytes per second by which a sender may always exceed the mean rate of all senders, since reports
/// round the mean down.
const EVEN_SLACK: u64 = 5 << 10;
/// The feedback delay on a short path: rounds until receivers' reports reflect a change of the send
/// rate.
pub(super) const ECHO_ROUNDS: u64 = 2;

/// Age of missing packets, in rounds, above which the send rate does not grow soon after a cut, so
/// that earlier losses are repaired first. Later `BEHIND` applies, as a slow or paused forwarder
/// may delay most members.
const BEHIND_SOON: u8 = 1;
const SOON_ROUNDS: u32 = 20;
const BEHIND: u8 = 10;
/// Age of missing packets, in rounds, that makes the rate fall by `BEHIND_FALL` per cent, at most
/// once in `BEHIND_EVERY` rounds, so that repairs have time to work.
const FAR_BEHIND: u8 = 20;
const BEHIND_FALL: u64 = 15;
const BEHIND_EVERY: u32 = 10;

/// Rounds after a rate cut in which reported loss is ignored: queues are draining, and repairs
/// overtake packets.
const SETTLE_ROUNDS: u32 = 10;

/// Maximum number of receivers for which a sender without forwarders counts as their only source of
/// repairs.
const FEW_RECEIVERS: usize = 8;

/// A stream above this rate fills a socket of 4 MiB before its sender learns of an overload.
pub(super) const FAST: u64 = 20 << 20;
/// The largest backlog of a fast stream at the median receiver, in bytes, at which the send rate
/// still grows; `QUEUED_MICROS` limits its delay. At twice this backlog, the rate falls by `EASE`
/// per cent a round. A value of 160 KiB left some of 16 processes on two cores seconds behind
/// (`spinglass bench multicast`).
const QUEUED_BYTES: u64 = 96 << 10;
const QUEUED_MICROS: u64 = 3_000;
const EASE: u64 = 4;

pub(super) const MILLION: u64 = 1_000_000;

/// The phases in which a sender's rate grows. Each rate cut leads back to [`Self::Recover`].
#[derive(Debug, Clone, Copy)]
enum Phase {
    /// The receivers' capacity is unknown, and the send rate grows exponentially.
    Search,
    /// After a cut, the send rate jumps back to this value, just below the known limit.
    Recover(u64),
    /// The send rate grows linearly, in steps that are a small fraction of this capacity estimate.
    Probe(u64),
    /// The send rate has not been cut for a while, so it grows in increasing steps, also past this
    /// former limit.
    Expand(u64),
}

/// Computes a sender's rate once per round from its receivers' overload reports.
#[derive(Debug)]
pub(super) struct Controller {
    rate: u64,
    floor: u64,
    ceiling: u64,
    /// The latest estimate of the send rate that most receivers can sustain.
    known: Option<u64>,
    /// The round in which the send rate was last cut.
    fell: Option<u32>,
    /// The number of rate cuts that closely followed another; each doubles the minimum cut.
    slips: u32,
    /// The send rate's current growth per round near the known limit, in millionths.
    creep: u64,
    /// The number of recent rounds in which half of this sender's forwarders were overloaded.
    suspicions: u32,
}

/// The rate controller's inputs for one round: its number, whether the sender was rate-limited, and
/// the feedback delay.
#[derive(Debug, Clone, Copy)]
pub(super) struct Round {
    pub(super) number: u32,
    /// Whether the rate limit, rather than the application, limited sending in this round.
    pub(super) is_held: bool,
    /// The feedback delay: rounds until receivers' reports reflect a change of the send rate.
    pub(super) echo: u64,
}

impl Controller {
    pub(super) fn new(ceiling: u64) -> Self {
        Self {
            rate: START.min(ceiling),
            floor: FLOOR.min(ceiling),
            ceiling,
            known: None,
            fell: None,
            slips: 0,
            creep: CREEP,
            suspicions: 0,
        }
    }

    /// The current send rate limit, in bytes per second.
    pub(super) const fn rate(&self) -> u64 {
        self.rate
    }

    /// Whether the send rate has not been cut in the last `rounds` rounds.
    pub(super) fn is_calm_for(&self, rounds: u32, round: u32) -> bool {
        self.fell.is_none_or(|fell| round.saturating_sub(fell) >= rounds)
    }

    /// Whether receiver feedback has ever cut the send rate.
    pub(super) const fn has_fallen(&self) -> bool {
        self.fell.is_some()
    }

    /// Whether the rate is so far above the `mean` of competing senders that it must not grow.
    pub(super) const fn is_ahead_of(&self, mean: u64) -> bool {
        mean > 0 && self.rate > mean / 100 * UNEVEN.1
    }

    pub(super) const fn is_at_ceiling(&self) -> bool {
        self.rate == self.ceiling
    }

    /// Whether the send rate may still grow exponentially: it was never cut and is below the
    /// configured maximum.
    pub(super) const fn may_search(&self) -> bool {
        !self.has_fallen() && !self.is_at_ceiling()
    }

    /// Sets this sender's minimum rate to its portion among `senders` busy senders.
    pub(super) fn share_floor(&mut self, senders: u64) {
        let share = FLOOR * FEW_SENDERS / senders.max(FEW_SENDERS);
        self.floor = share.max(SHARED_FLOOR_MIN).min(self.ceiling);
    }

    /// Sets the send rate, clamped to its minimum and maximum.
    pub(super) fn set(&mut self, rate: u64) {
        self.rate = rate.clamp(self.floor, self.ceiling);
    }

    /// Updates the send rate from the receivers' reports. Returns whether it was cut, which makes
    /// earlier reports obsolete.
    pub(super) fn on_round(&mut self, votes: &Votes, round: Round) -> bool {
        if votes.are_overloaded() {
            self.fall(votes, round.number);
            return true;
        }
        if votes.behind > FAR_BEHIND && self.is_calm_for(BEHIND_EVERY, round.number) {
            self.fall_by(BEHIND_FALL, round.number);
            return true;
        }
        self.adjust(votes, round);
        false
    }

    /// Whether the loss that receivers report is due to the network rather than to a recent
    /// overload.
    pub(super) fn is_settled(&self, votes: &Votes, round: u32) -> bool {
        votes.received > votes.sample_size / 2
            && votes.are_calm()
            && self.is_calm_for(SETTLE_ROUNDS, round)
    }

    /// Cuts the send rate of traffic without congestion windows if most receivers lose packets and
    /// cannot repair them in time, which rules out random loss. Returns whether it cut the rate.
    pub(super) fn follow_loss(&mut self, votes: &Votes, round: Round) -> bool {
        let is_full = votes.lost >= LOST_BELOW
            && u64::from(votes.behind) >= round.echo
            && self.is_settled(votes, round.number);
        if is_full {
            self.fall_below(self.rate / 255 * u64::from(255 - votes.lost), round.number);
        }
        is_full
    }

    /// Raises the send rate if most receivers keep up, or lowers it slightly if their queues are
    /// long.
    pub(super) fn adjust(&mut self, votes: &Votes, round: Round) {
        let is_late = self.is_calm_for(SOON_ROUNDS, round.number);
        let behind = if is_late { BEHIND } else { BEHIND_SOON };
        let is_fed = self.note_fed(votes.are_fed(), round.number);
        if !votes.are_calm() {
            return;
        }
        let queued = if self.rate > FAST { votes.queued.as_micros() } else { 0 };
        let most = u128::from(QUEUED_MICROS.min(QUEUED_BYTES * MILLION / self.rate.max(1)));
        if queued > 2 * most {
            self.set(self.rate / 100 * (100 - EASE));
        } else if queued <= most && is_fed && votes.behind <= behind && round.is_held {
            let before = self.rate;
            self.grow(votes, round);
            if votes.mean > 0 {
                self.keep_even(before, votes.mean, round.number);
            }
        }
    }

    /// Records whether the forwarders keep up, and returns whether the send rate may grow. It also
    /// may after so long an overload that other receivers would lack packets if it were real.
    fn note_fed(&mut self, are_fed: bool, round: u32) -> bool {
        if !are_fed {
            self.suspicions = (self.suspicions + 1).min(2 * SUSPICION_ROUNDS);
        } else if round.is_multiple_of(FORGIVE_ROUNDS) {
            self.suspicions = self.suspicions.saturating_sub(1);
        }
        are_fed || self.suspicions > SUSPICION_ROUNDS
    }

    /// Lowers the send rate by `percent` per cent.
    fn fall_by(&mut self, percent: u64, round: u32) {
        self.set(self.rate / 100 * (100 - percent));
        (self.fell, self.creep) = (Some(round), CREEP);
    }

    /// Cuts the send rate below `level`, which becomes the estimate of the receivers' capacity.
    fn fall_below(&mut self, level: u64, round: u32) {
        self.set(level / 100 * LEVEL_PERCENT_AFTER_FALL);
        (self.known, self.fell, self.creep) = (Some(level.max(self.floor)), Some(round), CREEP);
    }

    /// Cuts the send rate far enough below the receivers' reported capacity for their queues to
    /// drain.
    fn fall(&mut self, votes: &Votes, round: u32) {
        let level = votes.level;
        if votes.are_starved() {
            // They did not lie: the rate must not grow until they keep up again.
            self.suspicions = 0;
        }
        let again = !self.is_calm_for(AGAIN_ROUNDS + 1, round);
        self.slips = if again { (self.slips + 1).min(SLIP_DOUBLINGS) } else { 0 };
        let parts = |of: u64, percent: u64| of / 100 * percent;
        let wanted = if !votes.are_sure() {
            // If chance has drawn a minority, its level is none of the others'.
            parts(self.rate, RATE_PERCENT_AFTER_WEAK_VOTE)
        } else if level >= SILENT && votes.are_starved() {
            // Others answer, so the sender is not cut off: the known limit no longer holds.
            self.known = self.known.map(|known| self.rate.clamp(known / 2, known));
            parts(self.rate, RATE_PERCENT_IF_FULL)
        } else if level >= SILENT {
            parts(self.rate, RATE_PERCENT_IF_SILENT)
        } else {
            // A level may be too high after a burst. A sender that has less than its share gets
            // more of it with each fall.
            let before = self.known.unwrap_or(self.rate);
            let most = parts(before.max(self.rate), 100 + LIMIT_RISE_PERCENT_MAX);
            // Soon after a fall, members may take in no more than the lower rate brings.
            let is_limited = again && level <= parts(self.rate, 110);
            let known =
                if is_limited { level.max(parts(before, LIMIT_PERCENT_MIN)) } else { level };
            self.known = Some(known.min(most).max(self.floor));
            parts(level, self.left_of(level)).min(parts(self.rate, 100 - (SLIP << self.slips)))
        };
        self.known = self.known.or(Some(self.rate));
        self.set(wanted.max(parts(self.rate, RATE_PERCENT_MIN)));
        (self.fell, self.creep) = (Some(round), CREEP);
    }

    /// The percentage of the reported capacity `level` to cut the send rate to; lower the more the
    /// rate overshot it.
    fn left_of(&self, level: u64) -> u64 {
        let over = (self.rate.saturating_mul(100) / level.max(1))
            .saturating_sub(100 + SMALL_EXCESS_PERCENT);
        LEVEL_PERCENT_AFTER_FALL.saturating_sub(over.saturating_mul(3) / 2).max(LEVEL_PERCENT_MIN)
    }

    /// Adjusts an increase of the send rate from `before` for fairness. A sender below all senders'
    /// `mean` rate speeds up more, and one above it stops growing for a while after a rate cut.
    fn keep_even(&mut self, before: u64, mean: u64, round: u32) {
        let (least, most) = (mean / 100 * UNEVEN.0, mean / 100 * UNEVEN.1);
        let most = most.max(mean + EVEN_SLACK);
        self.set(self.rate.max(least.min(before / 100 * (100 + EVEN_STEP))));
        if !self.is_calm_for(EVEN_ROUNDS, round) {
            self.set(self.rate.min(most.max(before)));
        }
    }

    fn phase(&self, votes: &Votes, round: u32) -> Phase {
        let Some(limit) = self.known else { return Phase::Search };
        let is_uneven = votes.mean > 0 && votes.fed.0 > 0;
        let target =
            limit / 100 * if is_uneven { SHARED_RECOVERY_PERCENT } else { RECOVERY_PERCENT };
        if self.rate < target {
            Phase::Recover(target)
        } else if self.is_calm_for(CREEP_ROUNDS, round) {
            Phase::Expand(limit)
        } else {
            Phase::Probe(limit)
        }
    }

    fn grow(&mut self, votes: &Votes, round: Round) {
        let part = |of: u64, millionths: u64| {
            let grown = u128::from(of) * u128::from(millionths) * u128::from(ECHO_ROUNDS);
            let grown = grown / u128::from(MILLION) / u128::from(round.echo.max(ECHO_ROUNDS));
            u64::try_from(grown).unwrap_or(u64::MAX).max(1)
        };
        let step = match self.phase(votes, round.number) {
            Phase::Search if votes.are_idle() => {
                part(self.rate, SEARCH).max(self.rate.min(DOUBLING_BYTES_MAX))
            }
            Phase::Search => part(self.rate, SEARCH),
            Phase::Recover(target) => target - self.rate,
            Phase::Probe(limit) => part(limit, CREEP),
            Phase::Expand(limit) => {
                let is_safe = votes.fed.0 == 0 || votes.are_idle() || self.rate / 2 >= limit;
                let most = if is_safe { SEARCH } else { CREEP_MAX };
                self.creep = (self.creep + self.creep * CREEP_GROWTH_PERCENT / 100).min(most);
                part(self.rate, self.creep)
            }
        };
        self.set(self.rate.saturating_add(step));
    }
}

impl Votes {
    /// Whether the send rate must fall: over half of the sampled receivers are overloaded, or
    /// nearly all that answered, or nearly all forwarders.
    pub(super) const fn are_overloaded(&self) -> bool {
        self.overloaded > self.sample_size / 2
            || self.received >= VOTES_MIN && self.agree()
            || self.are_starved()
    }

    /// Whether the sender serves a few receivers directly, without forwarders. Then only the sender
    /// can repair a packet that most of them lack.
    pub(super) const fn are_direct(&self) -> bool {
        self.fed.0 == 0 && self.sample_size <= FEW_RECEIVERS
    }

    const fn agree(&self) -> bool {
        self.overloaded * 4 >= self.received * 3
    }

    /// Whether nearly all forwarders are overloaded and other receivers lack packets. A few may
    /// just be paused or slow, but too high a rate overloads them all.
    const fn are_starved(&self) -> bool {
        let (fed, received, overloaded) = self.fed;
        let is_felt = self.behind > 0 || self.lost >= LOST_BELOW;
        is_felt && received * 2 > fed && overloaded * 4 >= received * 3
    }

    /// Whether at least half of the forwarders have reported and at most half of those are
    /// overloaded, weighted by the members that they serve.
    const fn are_fed(&self) -> bool {
        let (fed, received, overloaded) = self.fed;
        received * 2 >= fed && overloaded * 2 <= received
    }

    /// Whether the reported overload cannot be a sampling error: the sample covers all receivers,
    /// or nearly all reports agree.
    const fn are_sure(&self) -> bool {
        self.sample_size < SAMPLE_SIZE || self.agree() || self.are_starved()
    }

    /// Whether the receivers have spare capacity: three quarters of them and all forwarders answer
    /// promptly, and most lack no packets.
    pub(super) const fn are_idle(&self) -> bool {
        self.prompt * 4 >= self.received * 3 && !self.is_feeder_busy && self.behind == 0
    }

    /// Whether enough receivers have sent flow control reports, and at most half of them are
    /// overloaded.
    pub(super) fn are_calm(&self) -> bool {
        self.received >= VOTES_MIN.min(self.sample_size / 2 + 1)
            && self.overloaded * 2 <= self.received
    }
}

const _: () = assert!(VOTES_MIN < SAMPLE_SIZE);
