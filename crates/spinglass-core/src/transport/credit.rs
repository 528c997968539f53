//! Packet conservation (Jacobson, SIGCOMM 1988): a path sends in proportion to what it delivers.
//!
//! BBR needs several datagrams per round trip for its estimates. Gossip and repairs are spread over
//! many paths with fewer than that, and loss makes more of them. So all that a path carries also
//! spends credit. A delivered byte returns twice as much, and a lost one costs more, as in
//! Relentless TCP (Mathis, PFLDNeT 2009). Beyond a tolerated loss, the rate then falls until a
//! datagram takes many round trips.
//!
//! The paths of a member often share a link. So the credit that they get without an acknowledgment
//! shrinks with their number: ensemble sharing, in the words of RFC 9040.

use core::time::Duration;

use super::bbr::{WINDOW_INITIAL, bytes_in};
use super::flight::Sample;
use super::rtt::RTT_WITHOUT_QUEUE;

/// The loss, in per cent, above which credit shrinks. Radio links lose up to 20 % at any load.
const TOLERATED_LOSS: u64 = 28;
/// The rate at which a path's send credit refills towards its initial value, in bytes per second.
const REFILL_RATE: u64 = 512;
/// The interval at which one datagram may be sent despite exhausted send credit, shared among all
/// of a member's blocked paths.
const PERSIST_INTERVAL: Duration = Duration::from_millis(300);
/// The time constant with which surplus send credit and the loss statistics of all paths decay.
const MEMORY: Duration = Duration::from_secs(2);
/// Bytes assumed delivered when computing a loss rate, so that a small sample
/// cannot show a high loss.
const PRIOR_BYTES: u64 = 8 << 10;
/// Limits the initial send credit and refill rate of all of a member's paths together to this
/// multiple of one path's amount. Each path still gets `SHARED_PERCENT_MIN` per cent of that
/// amount.
const SHARED_PATHS: u64 = 2;
const SHARED_PERCENT_MIN: u64 = 6;
/// The credit of an unused path, in bytes.
const INITIAL: u64 = 4 << 10;

/// The bytes that one path may send. Acknowledgments return them.
#[derive(Debug)]
pub(super) struct Credit {
    /// It goes negative by at most one datagram, so that a path soon recovers.
    balance: i64,
    /// The path's share of the time since it last sent without credit.
    persisted: Duration,
    datagram: u64,
    /// A path on the local network needs no credit: see [`RTT_LOCAL`](super::rtt::RTT_LOCAL).
    pub(super) is_local: bool,
    has_first_window: bool,
}

impl Credit {
    pub(super) fn new(datagram: u64, common: &CommonLoss) -> Self {
        let (balance, persisted) = (common.shared(INITIAL).cast_signed(), Duration::ZERO);
        Self { balance, persisted, datagram, is_local: false, has_first_window: false }
    }

    /// Starts afresh, since loss during an outage says nothing about the path's capacity.
    pub(super) fn restart(&mut self, common: &CommonLoss) {
        self.balance = common.shared(INITIAL).cast_signed();
    }

    fn add(&mut self, bytes: i64) {
        self.balance = self.balance.saturating_add(bytes).max(-self.datagram.cast_signed());
    }

    /// While this is positive, a whole datagram may be sent.
    pub(super) fn available(&self) -> u64 {
        if self.is_local { u64::MAX } else { u64::try_from(self.balance).unwrap_or(0) }
    }

    pub(super) fn spend(&mut self, bytes: u64) {
        self.add(-bytes.cast_signed());
    }

    pub(super) fn grant(&mut self, bytes: u64) {
        self.add(bytes.cast_signed());
    }

    /// Adds the path's share of BBR's initial window, once.
    pub(super) fn grant_window(&mut self, common: &CommonLoss) {
        if !core::mem::replace(&mut self.has_first_window, true) {
            self.grant(WINDOW_INITIAL * self.datagram / (common.paths / SHARED_PATHS).max(1));
        }
    }

    pub(super) fn on_ack(&mut self, sample: &Sample, common: &CommonLoss) {
        let [sent, arrived] = [sample.acknowledged, sample.delivered].map(u64::cast_signed);
        let tolerated = TOLERATED_LOSS.cast_signed();
        // Reordering moves bytes from one sample to the next, so this may be negative.
        let lost = sent - arrived;
        self.add(if sample.is_uncertain {
            // Some missing bytes return their cost, so that a new path does not stall.
            2 * arrived + lost.clamp(0, common.shared(INITIAL).cast_signed())
        } else {
            // Twice the cost without loss, and exactly the cost at the tolerated loss.
            2 * sent - lost * 100 / tolerated
        });
    }

    /// Advances the persist timer of a path whose data waits for credit. As in TCP, it allows a
    /// datagram now and then, since lost urgent ones could keep the balance negative forever.
    pub(super) fn persist(&mut self, time: Duration, common: &CommonLoss) {
        self.persisted += time / u32::try_from(common.starved.max(1)).unwrap_or(u32::MAX);
        if self.persisted >= PERSIST_INTERVAL {
            (self.balance, self.persisted) = (1, Duration::ZERO);
        }
    }

    /// Refills the credit towards its initial value, and decays any surplus beyond that plus
    /// `window`. Returns whether it is back at an unused path's level.
    pub(super) fn on_round(&mut self, time: Duration, window: u64, common: &CommonLoss) -> bool {
        let initial = common.shared(INITIAL).cast_signed();
        let missing = u64::try_from(initial - self.balance).unwrap_or(0);
        let spare = u64::try_from(self.balance - (INITIAL + window).cast_signed()).unwrap_or(0);
        self.grant(bytes_in(time, common.shared(REFILL_RATE)).min(missing));
        self.spend(faded(spare, time));
        (initial..=INITIAL.cast_signed()).contains(&self.balance) || self.is_local
    }
}

/// The bytes that were acknowledged in the last seconds, and how many of them were delivered.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Loss {
    acknowledged: u64,
    pub(super) delivered: u64,
}

impl Loss {
    /// Loss counts half on a path too short for a queue, where only a policer is congested.
    pub(super) fn add(&mut self, &Sample { acknowledged, delivered, rtt, .. }: &Sample) {
        self.acknowledged += acknowledged;
        self.delivered +=
            if rtt <= RTT_WITHOUT_QUEUE { delivered.midpoint(acknowledged) } else { delivered };
    }

    pub(super) fn fade(&mut self, time: Duration) {
        self.acknowledged -= faded(self.acknowledged, time);
        self.delivered -= faded(self.delivered, time);
    }

    pub(super) const fn percent(self) -> u64 {
        self.acknowledged.saturating_sub(self.delivered) * 100 / (self.acknowledged + PRIOR_BYTES)
    }

    /// Whether a local path, whose loss counts half, loses more than is tolerated.
    pub(super) const fn suggests_policer(self) -> bool {
        self.percent() > TOLERATED_LOSS / 2
    }
}

/// Recent loss statistics, aggregated over all of a member's paths that leave the local network.
#[derive(Debug, Default)]
pub(super) struct CommonLoss {
    pub(super) loss: Loss,
    /// The number of non-local network paths as of the last round, plus those added since.
    paths: u64,
    /// The number of network paths whose queued data is blocked by exhausted send credit.
    starved: u64,
}

impl CommonLoss {
    pub(super) const fn set_paths(&mut self, paths: u64, starved: u64) {
        (self.paths, self.starved) = (paths, starved);
    }

    pub(super) const fn add_path(&mut self) {
        self.paths += 1;
    }

    /// Whether the loss rate across all non-local paths is more than credit tolerates.
    pub(super) fn is_high(&self) -> bool {
        self.loss.percent() > TOLERATED_LOSS
    }

    /// Whether the loss rate across all paths suggests that one of them is saturated.
    pub(super) fn is_notable(&self) -> bool {
        self.loss.percent() > TOLERATED_LOSS / 4
    }

    /// Returns the bytes of gossip that a path may have in flight without credit. A member with
    /// many paths has little credit on each, so one repair would hold up all that follows it.
    pub(super) fn gossip_advance(&self) -> u64 {
        self.loss.delivered.min(INITIAL)
    }

    /// Returns one path's portion of `bytes` of send credit granted without acknowledgment. It
    /// shrinks as the number of paths grows.
    fn shared(&self, bytes: u64) -> u64 {
        let share = bytes * SHARED_PATHS / self.paths.max(SHARED_PATHS);
        share.max(bytes * SHARED_PERCENT_MIN / 100)
    }
}

/// Returns how much of `bytes` decays in `time`, with the time constant `MEMORY`.
fn faded(bytes: u64, time: Duration) -> u64 {
    let [time, memory] = [time.min(MEMORY), MEMORY].map(|it| it.as_millis() as u64);
    bytes.saturating_mul(time).div_ceil(memory)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROUND: Duration = Duration::from_millis(100);

    #[test]
    fn paths_that_are_out_of_send_credit_share_a_budget_of_a_few_datagrams_per_second() {
        let sent_in_six_seconds = |starved| {
            let common = CommonLoss { paths: 32, starved, ..CommonLoss::default() };
            let mut credit = Credit::new(1_200, &common);
            let may_send = |_: &u32| {
                credit.spend(1_200);
                credit.persist(ROUND, &common);
                credit.available() > 0
            };
            (0..60).filter(may_send).count()
        };
        assert_eq!([1, 4].map(sent_in_six_seconds), [20, 5]);
    }
}
