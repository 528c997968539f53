//! Distinguishes the loss of an overloaded link from random loss, by a CUSUM test (Page, Biometrika
//! 41, 1954).
//!
//! Most paths carry only a few datagrams, and random loss often takes several of those in a row. A
//! member that slowed down each time would stall on a wide network. So it adds up the evidence for
//! a loss of 40 % against one of 20 %, the most that radio links lose at any rate. It does so for
//! each path, and for all paths that may share its link.

use core::time::Duration;

use super::credit::faded;
use super::flight::Sample;
use super::rtt::RTT_WITHOUT_QUEUE;
use super::window::CONGESTION_TTL;
use crate::time::Instant;

/// The overload score added for a lost datagram: the log-likelihood ratio ln(40/20), in hundredths.
/// `ARRIVED` is ln(60/80), and `UNANSWERED` is ln(64/36), since either a request or its reply can
/// be lost.
const LOST: i64 = 69;
const ARRIVED: i64 = -29;
const UNANSWERED: i64 = 57;
/// The cumulative log-likelihood ratio at which the member's link counts as overloaded. The
/// threshold for a single path is higher, since there are many.
const LINK_THRESHOLD: i64 = 400;
const PATH_THRESHOLD: i64 = 1_200;
/// The starting score of the link overload test. It is above the threshold, since many members may
/// start behind one link together.
const INITIAL_EVIDENCE: i64 = 700;
/// The maximum absolute score of an overload test, which lets the test react to a change within a
/// few dozen datagrams.
const EVIDENCE_MAX: i64 = 1_400;
/// The overload detector's score may fall one point below zero per this many recently delivered
/// bytes. Without that margin, false alarms would grow more frequent with the send rate.
const BYTES_PER_RESERVE: u64 = 100;
/// A path whose overload score is more than this far below zero counts as healthy, regardless of
/// loss on other paths.
const HEALTHY_RESERVE: i64 = 500;
/// The number of datagrams that a path without overload may have in flight without send credit, in
/// addition to its recently delivered bytes.
const ADVANCE_DATAGRAMS: u64 = 8;
const DATAGRAM_BYTES_INITIAL: u64 = 100;
/// The extra acknowledgment delay that indicates queueing in the network. An eighth of the round
/// trip is added for jitter.
const QUEUE_DELAY_MIN: Duration = Duration::from_millis(10);

fn has_queued(sample: &Sample, min_rtt: Duration) -> bool {
    sample.rtt.saturating_sub(min_rtt) > min_rtt / 8 + QUEUE_DELAY_MIN
}

/// A cumulative-sum (CUSUM) overload detector. It turns positive when its sum reaches `THRESHOLD`,
/// and stays so until the sum returns to zero.
#[derive(Debug, Clone, Copy, Default)]
struct Cusum<const THRESHOLD: i64> {
    sum: i64,
    is_positive: bool,
    /// The bytes that were delivered in the last seconds.
    delivered: u64,
}

impl<const THRESHOLD: i64> Cusum<THRESHOLD> {
    /// Adds `evidence` of overload to the cumulative sum. Returns whether the evidence was positive
    /// and the sum is now at or above the threshold.
    fn add(&mut self, evidence: i64, delivered: u64) -> bool {
        self.delivered += delivered;
        let reserve = (self.delivered / BYTES_PER_RESERVE).cast_signed().min(EVIDENCE_MAX);
        self.sum = self.sum.saturating_add(evidence).clamp(-reserve, EVIDENCE_MAX);
        self.is_positive = self.sum >= THRESHOLD || self.is_positive && self.sum > 0;
        evidence > 0 && self.sum >= THRESHOLD
    }

    fn on_round(&mut self, time: Duration) {
        self.delivered -= faded(self.delivered, time);
        self.add(0, 0);
    }
}

/// Detects overload of a member's network link from the combined loss on all its non-local paths.
#[derive(Debug, Clone, Copy)]
pub(super) struct LinkOverload {
    test: Cusum<LINK_THRESHOLD>,
    /// The time until which the link is remembered to have shown loss together with queueing delay.
    queue_until: Instant,
    /// The time until which the link counts as overloaded once that was confirmed. This outlasts
    /// the loss, since sending less ends the loss without adding capacity.
    confirmed_until: Instant,
}

impl Default for LinkOverload {
    fn default() -> Self {
        let test = Cusum { sum: INITIAL_EVIDENCE, is_positive: true, delivered: 0 };
        Self { test, queue_until: Instant::START, confirmed_until: Instant::START }
    }
}

impl LinkOverload {
    pub(super) fn on_round(&mut self, time: Duration) {
        self.test.on_round(time);
    }

    /// Withdraws the evidence of link overload when no path shows queueing delay, which is the only
    /// signal that a local network gives.
    pub(super) fn clear(&mut self) {
        self.test.add(-EVIDENCE_MAX, 0);
    }

    pub(super) fn is_confirmed(&self, now: Instant) -> bool {
        now < self.confirmed_until
    }

    fn is_likely(&self, now: Instant) -> bool {
        self.test.is_positive || self.is_confirmed(now)
    }

    /// Whether the link is probably overloaded, or shows both queueing delay and some evidence of
    /// overload.
    pub(super) fn is_suspected(&self, now: Instant) -> bool {
        self.is_likely(now) || now < self.queue_until && self.test.sum > 0
    }
}

/// Detects whether the loss on one network path is caused by overload rather than chance.
#[derive(Debug)]
pub(super) struct PathOverload {
    test: Cusum<PATH_THRESHOLD>,
    /// The mean size of the path's datagrams, weighted by size because loss is also measured in
    /// bytes.
    datagram_bytes: u64,
    /// The bytes covered by the last acknowledgment if some were missing, otherwise 0. Only the
    /// next one shows whether they were lost or reordered.
    unsettled: u64,
    /// The overload evidence provisionally added to the link's score for the `unsettled` bytes,
    /// withdrawn at the next acknowledgment.
    provisional: i64,
}

impl PathOverload {
    pub(super) fn new() -> Self {
        Self {
            test: Cusum::default(),
            datagram_bytes: DATAGRAM_BYTES_INITIAL,
            unsettled: 0,
            provisional: 0,
        }
    }

    /// Updates the mean datagram size after `bytes` were sent in datagrams of at most `largest`
    /// bytes.
    pub(super) fn on_sent(&mut self, bytes: u64, largest: u64) {
        let size = bytes.min(largest);
        self.datagram_bytes =
            (self.datagram_bytes * (largest - size) + size * size).div_ceil(largest);
    }

    /// Updates this path's overload score from an acknowledgment, and also that of the shared
    /// `link` if the path crosses it.
    pub(super) fn on_ack(
        &mut self,
        sample: &Sample,
        min_rtt: Duration,
        link: Option<&mut LinkOverload>,
        now: Instant,
    ) {
        let (evidence, before) = (self.evidence(sample), self.test.sum);
        let is_path_alarm = self.test.add(evidence, sample.delivered);
        let Some(link) = link else { return };
        // The last sample's missing bytes are now known to be lost or merely overtaken. Withdraw
        // the provisional evidence, so that they do not count twice.
        link.test.sum -= core::mem::take(&mut self.provisional);
        // One path adds no more than its own test holds.
        let is_link_alarm = link.test.add(evidence.min(self.test.sum - before), sample.delivered);
        if has_queued(sample, min_rtt) && (sample.lost > 0 || sample.unanswered > 0) {
            link.queue_until = now + CONGESTION_TTL;
            if is_path_alarm || is_link_alarm {
                link.confirmed_until = link.queue_until;
            }
        }
        // On a full link, the next acknowledgment may take seconds.
        if has_queued(sample, min_rtt) {
            let (before, missing) =
                (link.test.sum, self.unsettled.saturating_sub(sample.delivered));
            link.test.add(self.of_bytes(self.unsettled, missing).max(0), 0);
            self.provisional = link.test.sum - before;
        }
    }

    fn evidence(&mut self, sample: &Sample) -> i64 {
        let Sample { acknowledged, delivered, lost, unanswered, .. } = *sample;
        // The loss before a path's first acknowledgments is unknown.
        let acknowledged = if sample.is_uncertain { 0 } else { acknowledged };
        let unsettled = if delivered < acknowledged { acknowledged } else { 0 };
        let sent = core::mem::replace(&mut self.unsettled, unsettled) + acknowledged - unsettled;
        // Only a policer is overloaded without a queue, so twice the loss is tolerated then.
        if sample.rtt <= RTT_WITHOUT_QUEUE {
            return self.of_bytes(sent, lost / 2) - UNANSWERED;
        }
        self.of_bytes(sent, lost) + ((unanswered as u64).cast_signed() - 1) * UNANSWERED
    }

    const fn of_bytes(&self, sent: u64, lost: u64) -> i64 {
        (sent.cast_signed() * ARRIVED + lost.cast_signed() * (LOST - ARRIVED))
            / self.datagram_bytes.cast_signed()
    }

    pub(super) fn on_round(&mut self, time: Duration) {
        self.test.on_round(time);
    }

    /// Whether the path is probably overloaded, or the `link` that it crosses.
    pub(super) fn is_likely(&self, link: Option<&LinkOverload>, now: Instant) -> bool {
        // After a loss behind any queue, a path must first show that it does not cross that.
        self.test.is_positive
            || self.test.sum >= 0 && link.is_some_and(|link| now < link.queue_until)
            || self.test.sum >= -HEALTHY_RESERVE && link.is_some_and(|link| link.is_likely(now))
    }

    /// Returns how many bytes may be in flight without send credit, as long as the path does not
    /// seem overloaded.
    pub(super) const fn advance(&self) -> u64 {
        ADVANCE_DATAGRAMS * self.datagram_bytes + self.test.delivered
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::rng::Prng;
    use crate::transport::flight::Flight;

    const DATAGRAM: u64 = 1200;
    const MIN_RTT: Duration = Duration::from_millis(2);

    /// Simulates round trips of four datagrams, and returns after each whether link overload seems
    /// likely. Each phase is (round trips, RTT in ms, loss in per cent).
    fn verdicts(phases: &[(usize, u64, u32)]) -> Vec<bool> {
        let (mut rng, mut now, mut received) = (Prng::new(1), Instant::START, 0);
        let (mut flight, mut path) = (Flight::new(now), PathOverload::new());
        let mut link = LinkOverload::default();
        let round_trip = |&(_, rtt_ms, loss): &(usize, u64, u32)| {
            flight.on_sent(4 * DATAGRAM, true, None, now);
            path.on_sent(4 * DATAGRAM, DATAGRAM);
            flight.on_request(0, None, now);
            received += (0..4).filter(|_| !rng.chance_ppm(loss * 10_000)).count() as u64 * DATAGRAM;
            now = now + Duration::from_millis(rtt_ms);
            let sample = flight.on_ack(0, Some(received), now).unwrap();
            path.on_ack(&sample, MIN_RTT, Some(&mut link), now);
            path.on_round(sample.rtt);
            link.on_round(sample.rtt);
            link.is_likely(now)
        };
        phases.iter().flat_map(|it| core::iter::repeat_n(it, it.0)).map(round_trip).collect()
    }

    #[test]
    fn random_loss_is_not_classified_as_link_overload_after_initial_measurements() {
        for (rtt_ms, loss) in [(8, 20), (50, 20), (2, 50)] {
            let verdicts = verdicts(&[(20, 2, 0), (2_000, rtt_ms, loss)]);
            assert!(verdicts[0] && !verdicts[20..].contains(&true), "{rtt_ms} ms, {loss} %");
        }
    }

    #[test]
    fn link_overload_with_queueing_delay_is_remembered_for_ten_seconds_after_loss_ends() {
        let verdicts = verdicts(&[(100, 2, 0), (20, 100, 75), (120, 100, 0)]);
        assert_eq!([99, 119, 200, 239].map(|at| verdicts[at]), [false, true, true, false]);
    }

    #[test]
    fn a_traffic_policer_is_detected_by_packet_loss_without_queueing_delay() {
        let verdicts = verdicts(&[(100, 2, 0), (400, 2, 100), (20, 2, 0)]);
        assert_eq!([99, 499, 519].map(|at| verdicts[at]), [false, true, false]);
    }
}
