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
const TRICKLE_RATE: u64 = 512;
/// The interval at which one datagram may be sent despite exhausted send credit, shared among all
/// of a member's blocked paths.
const PERSIST_INTERVAL: Duration = Duration::from_millis(300);
/// The time constant with which surplus send credit and the loss statistics of all paths decay.
const MEMORY: Duration = Duration::from_secs(2);
/// Bytes assumed delivered when computing the loss rate across all paths, so that a small sample
/// cannot show a high loss.
const PRIOR_BYTES: u64 = 8 << 10;
/// Limits the initial send credit and refill rate of all of a member's paths together to this
/// multiple of one path's amount. Each path still gets `SHARED_PERCENT_MIN` per cent of that
/// amount.
const SHARED_PATHS: u64 = 2;
const SHARED_PERCENT_MIN: u64 = 6;
/// The queueing delay above which redundant gossip backs off, before the queue overflows: the
/// target of LEDBAT (RFC 6817). A quarter of the round trip is added for jitter.
const QUEUE_DELAY_MAX: Duration = Duration::from_millis(100);

/// The traffic classes that have separate send credit on each network path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    /// Traffic that must get through: application data, retransmission requests and membership
    /// table gossip.
    Essential,
    /// Low-priority gossip: digests and announcements, which rarely contain news. It is throttled
    /// first, since a link saturated with it would lose data, and so need even more gossip.
    Redundant,
}

impl Class {
    /// Returns the loss rate, in per cent, above which this traffic class's send credit shrinks.
    /// Radio links lose up to 20 % regardless of load.
    const fn tolerated_loss(self) -> u64 {
        match self {
            Self::Essential => TOLERATED_LOSS,
            Self::Redundant => 14,
        }
    }

    /// Returns this traffic class's initial send credit on an unused path, in bytes.
    const fn initial_credit(self) -> u64 {
        match self {
            Self::Essential => 4 << 10,
            Self::Redundant => 2 << 10,
        }
    }
}

/// The send credit of one network path: byte balances that sending uses up and acknowledged
/// delivery replenishes.
#[derive(Debug)]
pub(super) struct Credit {
    /// The send credit of each traffic class, in bytes. It goes negative by at most one datagram,
    /// so that a path soon recovers.
    essential: i64,
    redundant: i64,
    /// The time accrued towards `PERSIST_INTERVAL` since the path last sent without credit, scaled
    /// down by the number of blocked paths.
    persisted: Duration,
    /// Two byte counts of the member records sent ahead of data packets: those not yet charged to
    /// the send credit, and those charged since the last acknowledgment.
    introduced: (u64, u64),
    datagram: u64,
    min_rtt: Duration,
    /// The bytes of redundant gossip, and the total bytes, covered by the last acknowledgment that
    /// showed loss.
    last_loss: (u64, u64),
    /// Whether the path is on the local network, and so needs no send credit: see
    /// [`RTT_LOCAL`](super::rtt::RTT_LOCAL).
    pub(super) is_local: bool,
    /// Whether the path has been granted send credit for an initial congestion window of data.
    is_granted: bool,
    /// Whether the path may send one extra datagram when its send credit next runs out. It earns
    /// this whenever its credit exceeds the initial value.
    is_forgiven: bool,
}

impl Credit {
    pub(super) fn new(datagram: u64, common: &CommonLoss) -> Self {
        let (last_loss, is_local, is_granted) = ((0, 0), false, false);
        let mut credit = Self {
            essential: 0,
            redundant: 0,
            persisted: Duration::ZERO,
            introduced: (0, 0),
            datagram,
            min_rtt: Duration::MAX,
            last_loss,
            is_local,
            is_granted,
            is_forgiven: false,
        };
        credit.restart(common);
        credit
    }

    /// Resets the send credit to its initial value, since loss during an outage says nothing about
    /// the path's capacity.
    pub(super) fn restart(&mut self, common: &CommonLoss) {
        let initial = |class: Class| common.shared(class.initial_credit()).cast_signed();
        (self.essential, self.redundant) = (initial(Class::Essential), initial(Class::Redundant));
    }

    const fn account(&mut self, class: Class) -> &mut i64 {
        match class {
            Class::Essential => &mut self.essential,
            Class::Redundant => &mut self.redundant,
        }
    }

    fn add(&mut self, class: Class, bytes: i64) {
        let debt_max = self.datagram.cast_signed();
        let account = self.account(class);
        *account = account.saturating_add(bytes).max(-debt_max);
    }

    /// Returns the send credit of a traffic class, in bytes. While it is positive, a whole datagram
    /// may be sent even if larger.
    pub(super) fn available(&self, class: Class) -> u64 {
        match class {
            _ if self.is_local => u64::MAX,
            Class::Essential => u64::try_from(self.essential).unwrap_or(0),
            Class::Redundant => u64::try_from(self.redundant).unwrap_or(0),
        }
    }

    pub(super) fn spend(&mut self, class: Class, bytes: u64) {
        self.is_forgiven |= self.essential > Class::Essential.initial_credit().cast_signed();
        self.add(class, -bytes.cast_signed());
        let introduced = core::mem::take(&mut self.introduced.0);
        self.add(Class::Essential, -introduced.cast_signed());
        self.introduced.1 += introduced;
    }

    /// Records `bytes` of member records sent ahead of a packet, to be charged to the send credit
    /// with that packet. Charged at once, they could use up the packet's credit, and need resending
    /// before more accrues.
    pub(super) const fn on_introduction(&mut self, bytes: u64) {
        self.introduced.0 += bytes;
    }

    pub(super) const fn is_granted(&self) -> bool {
        self.is_granted
    }

    /// Adds send credit equal to BBR's initial window divided by `parts`, or less if the member has
    /// many paths.
    pub(super) fn grant_window(&mut self, parts: u64, common: &CommonLoss) {
        let parts = parts.max(common.paths / SHARED_PATHS);
        self.add(Class::Essential, (WINDOW_INITIAL * self.datagram / parts).cast_signed());
        self.is_granted = true;
    }

    pub(super) fn grant(&mut self, bytes: u64) {
        self.add(Class::Essential, bytes.cast_signed());
    }

    /// Whether an acknowledgment with this round trip has waited in a long queue.
    pub(super) fn is_queued(&self, rtt: Duration) -> bool {
        rtt.saturating_sub(self.min_rtt) > self.min_rtt / 4 + QUEUE_DELAY_MAX
    }

    /// Updates the send credit from an acknowledgment, dividing its loss among the traffic classes
    /// by bytes sent. Unless `is_exact`, that includes return-path loss, so twice as much is
    /// tolerated.
    pub(super) fn on_ack(&mut self, sample: &Sample, is_exact: bool, common: &CommonLoss) {
        let Sample { acknowledged, redundant, delivered, .. } = *sample;
        self.min_rtt = self.min_rtt.min(sample.rtt);
        let is_queued = self.is_queued(sample.rtt);
        let share = |bytes: u64, (part, whole)| bytes.saturating_mul(part) / u64::max(whole, 1);
        // A request can overtake its data, which then looks lost and shows up in a later sample.
        // The refund must go to the account that was charged, or data could stall without any loss.
        // A surplus makes up for bytes that the last sample with a loss has missed.
        let surplus = delivered.saturating_sub(acknowledged);
        let of_redundant =
            share(delivered - surplus, (redundant, acknowledged)) + share(surplus, self.last_loss);
        if delivered < acknowledged {
            self.last_loss = (redundant, acknowledged);
        }
        for (class, sent, arrived) in [
            (Class::Essential, acknowledged - redundant, delivered - of_redundant),
            (Class::Redundant, redundant, of_redundant),
        ] {
            let tolerated = class.tolerated_loss() * if is_exact { 1 } else { 2 };
            // Reordering moves bytes from one sample to the next, so this may be negative.
            let lost = sent.cast_signed() - arrived.cast_signed();
            let earned = if sample.is_uncertain {
                // Some missing bytes return their cost, so that a new path does not stall.
                let doubtful = lost.clamp(0, common.shared(class.initial_credit()).cast_signed());
                2 * arrived.cast_signed() + doubtful
            } else {
                // This is twice the cost without loss, and exactly the cost at the tolerated loss.
                // So the rate grows below that loss, and falls above it.
                2 * sent.cast_signed() - lost * 100 / tolerated.cast_signed()
            };
            let yields = class == Class::Redundant && is_queued;
            self.add(class, if yields { earned.min(sent.cast_signed() / 2) } else { earned });
        }
        // The receiver does not count introductions. They have arrived if all else has.
        let introduced = core::mem::take(&mut self.introduced.1);
        if delivered >= acknowledged {
            self.add(Class::Essential, introduced.cast_signed());
        }
        // One lost burst must not stop a path for seconds. As TCP after a timeout, it goes on with
        // one datagram once nothing is in flight.
        if self.essential <= 0 && sample.in_flight == 0 && core::mem::take(&mut self.is_forgiven) {
            self.essential = 1;
        }
    }

    /// Advances the persist timer of a path blocked on send credit. As in TCP, it occasionally
    /// allows one datagram, since lost urgent datagrams could otherwise keep the balance negative
    /// forever.
    pub(super) fn persist(&mut self, time: Duration, common: &CommonLoss) {
        self.persisted += time / u32::try_from(common.starved.max(1)).unwrap_or(u32::MAX);
        if self.persisted >= PERSIST_INTERVAL {
            (self.essential, self.persisted) = (1, Duration::ZERO);
        }
    }

    /// Refills the send credit towards its initial value over the elapsed `time`, and decays any
    /// surplus beyond that plus `window`. Returns whether it is back at an unused path's level.
    pub(super) fn on_round(&mut self, time: Duration, window: u64, common: &CommonLoss) -> bool {
        let mut has_rested = true;
        for (class, window) in [(Class::Essential, window), (Class::Redundant, 0)] {
            let most = class.initial_credit();
            let [initial, rate] = [most, TRICKLE_RATE].map(|bytes| common.shared(bytes));
            let kept = most + window;
            let account = self.account(class);
            let missing = u64::try_from(initial.cast_signed() - *account).unwrap_or(0);
            let spare = u64::try_from(*account - kept.cast_signed()).unwrap_or(0);
            *account += bytes_in(time, rate).min(missing).cast_signed();
            *account -= faded(spare, time).cast_signed();
            has_rested &= (initial.cast_signed()..=most.cast_signed()).contains(account);
        }
        has_rested || self.is_local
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

    /// Whether the loss rate across all non-local paths exceeds the tolerance of essential traffic.
    pub(super) fn is_high(&self) -> bool {
        self.loss.percent() > Class::Essential.tolerated_loss()
    }

    /// Whether the loss rate across all paths exceeds half the rate at which low-priority gossip is
    /// throttled. One saturated path among several may then be carrying no such gossip.
    pub(super) fn is_notable(&self) -> bool {
        self.loss.percent() > Class::Redundant.tolerated_loss() / 2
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
                credit.spend(Class::Essential, 1_200);
                credit.persist(ROUND, &common);
                credit.available(Class::Essential) > 0
            };
            (0..60).filter(may_send).count()
        };
        assert_eq!([1, 4].map(sent_in_six_seconds), [20, 5]);
    }

    #[test]
    fn sending_the_publishers_identity_first_leaves_send_credit_for_its_packet() {
        let mut credit = Credit::new(1_200, &CommonLoss::default());
        credit.spend(Class::Essential, credit.available(Class::Essential) - 300);
        credit.on_introduction(330);
        assert!(credit.available(Class::Essential) > 0);
        credit.spend(Class::Essential, 100);
        assert_eq!(credit.available(Class::Essential), 0);
    }
}
