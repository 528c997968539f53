//! Measures what comes from each sender, so that this member can report to a sender the rate that
//! it could take.
//!
//! While a member is overloaded, the bytes that it takes in are all that it can take. It divides
//! them as water fills a vessel: senders below the level keep what they send, the others get equal
//! parts. So senders that compete agree on one rate without knowing of each other.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::time::Duration;

use super::congestion::Congestion;
use super::per_second;
use crate::id::MemberId;
use crate::wire::multicast::pace::PaceAsk;

/// Number of complete rounds over which the receive rate is measured.
const ROUNDS: usize = 2;
/// Rounds for which the demand stated in a sender's flow control request stays valid.
const ASKED_ROUNDS: u32 = 50;
/// Rounds after a backlogged sender's flow control request for which it counts towards the mean
/// rate of all senders.
const EAGER_ROUNDS: u32 = 20;
/// Maximum number of senders whose traffic a receiver measures. When full, the one seen least
/// recently is forgotten.
const SENDERS_MAX: usize = 64;
/// Minimum number of recently expected packets of a sender before a loss rate is reported to it.
const EXPECTED_MIN: u32 = 16;

/// A receiver's measurement of its incoming traffic per sender, begun at the first flow control
/// request.
#[derive(Debug)]
pub(super) struct Intake {
    /// The number of rounds begun since the measurement started.
    rounds: usize,
    /// The round in which a flow control request last arrived.
    asked: u32,
    /// Bytes of new packets received from all senders, for the current round and each of the last
    /// few.
    taken: [u64; ROUNDS + 1],
    senders: BTreeMap<MemberId, Inflow>,
    pub(super) congestion: Congestion,
}

/// A receiver's byte and loss counters for the packets of one sender.
#[derive(Debug, Default)]
struct Inflow {
    taken: [u64; ROUNDS + 1],
    /// A decaying count of the packets expected from the sender; `missed` counts those that the
    /// initial multicast lost.
    expected: u32,
    missed: u32,
    /// The last round in which a packet arrived from this sender.
    last_seen: u32,
    /// The round of the sender's last flow control request, its stated rate in bytes per second,
    /// and whether it wants more.
    asked: Option<(u32, u64, bool)>,
}

/// The changes to the loss counters caused by the arrival of one new packet.
#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct Arrival {
    /// The number of packets expected after the stream's previously newest packet, up to and
    /// including the one that arrived.
    pub(in crate::multicast) expected: u64,
    /// The number of expected packets that the initial multicast has not delivered so far.
    pub(in crate::multicast) missed: u64,
    /// Whether the packet was already counted as lost, but then arrived late by the initial
    /// multicast.
    pub(in crate::multicast) is_late: bool,
}

impl Intake {
    pub(super) fn new(round: u32) -> Self {
        let (taken, senders) = ([0; ROUNDS + 1], BTreeMap::new());
        Self { rounds: 0, asked: round, taken, senders, congestion: Congestion::default() }
    }

    /// Whether a flow control request arrived recently, so that measuring incoming traffic is worth
    /// its cost.
    pub(super) const fn is_asked(&self, round: u32) -> bool {
        round.saturating_sub(self.asked) < 2 * ASKED_ROUNDS
    }

    /// Shifts the per-round byte counters and halves the loss counters, at the start of a round.
    pub(super) fn on_round(&mut self) {
        let next = |taken: &mut [u64; ROUNDS + 1]| {
            taken.rotate_right(1);
            if let Some(now) = taken.first_mut() {
                *now = 0;
            }
        };
        next(&mut self.taken);
        self.rounds += 1;
        for inflow in self.senders.values_mut() {
            next(&mut inflow.taken);
            inflow.expected /= 2;
            inflow.missed /= 2;
        }
    }

    /// Bytes of repairs that may be requested in this round, if congestion recovery limits them.
    pub(super) fn solicit_bytes(&self) -> Option<usize> {
        let [_, last, before] = self.taken;
        self.congestion.solicit_bytes(last.midpoint(before))
    }

    /// Adds a new packet to the byte and loss counters of the sender `from`.
    pub(super) fn note(&mut self, from: MemberId, bytes: usize, arrival: Arrival, round: u32) {
        let add = |taken: &mut [u64; ROUNDS + 1]| {
            if let Some(now) = taken.first_mut() {
                *now += bytes as u64;
            }
        };
        add(&mut self.taken);
        let inflow = self.inflow(from);
        add(&mut inflow.taken);
        inflow.last_seen = round;
        let Arrival { expected, missed, is_late } = arrival;
        let few = |packets: u64| u32::try_from(packets).unwrap_or(u32::MAX);
        inflow.expected = inflow.expected.saturating_add(few(expected));
        inflow.missed = inflow.missed.saturating_add(few(missed));
        inflow.missed = inflow.missed.saturating_sub(u32::from(is_late));
    }

    fn inflow(&mut self, sender: MemberId) -> &mut Inflow {
        if self.senders.len() >= SENDERS_MAX && !self.senders.contains_key(&sender) {
            let silent = self.senders.iter().min_by_key(|(_, inflow)| inflow.last_seen);
            if let Some(silent) = silent.map(|(id, _)| *id) {
                self.senders.remove(&silent);
            }
        }
        self.senders.entry(sender).or_default()
    }

    /// Records the rate stated in a sender's flow control request, and whether it wants more.
    pub(super) fn on_ask(&mut self, from: MemberId, ask: &PaceAsk, round: u32) {
        self.asked = round;
        let rate = u64::from(ask.rate) << 10;
        self.inflow(from).asked = Some((round, rate, ask.wants_more));
    }

    /// The fraction of `sender`'s recent packets that were lost before repair, in 255ths.
    pub(super) fn lost(&self, sender: MemberId) -> u8 {
        let inflow = self.senders.get(&sender).filter(|it| it.expected >= EXPECTED_MIN);
        let lost = inflow.map_or(0, |it| u64::from(it.missed) * 255 / u64::from(it.expected));
        u8::try_from(lost).unwrap_or(u8::MAX)
    }

    /// The rate to report to `sender` in KiB/s: its fair share if this member is overloaded
    /// (`strains` is nonzero), or else the mean rate of competing senders.
    pub(super) fn reported_rate(
        &self,
        sender: MemberId,
        strains: u8,
        round: u32,
        interval: Duration,
    ) -> u32 {
        let rate =
            if strains == 0 { self.mean(round) } else { self.level(sender, round, interval) };
        u32::try_from(rate >> 10).unwrap_or(u32::MAX)
    }

    /// The mean rate of the senders that want more, in bytes per second; 0 if there is only one.
    pub(super) fn mean(&self, round: u32) -> u64 {
        let eager = self.senders.values().filter_map(|inflow| {
            let (asked, rate, wants_more) = inflow.asked?;
            // A question alone does not count: the sender's packets must come here.
            let is_lately = round - asked.min(inflow.last_seen) < EAGER_ROUNDS;
            (wants_more && is_lately).then_some(rate)
        });
        let (sum, count) = eager.fold((0, 0), |(sum, count), rate| (sum + rate, count + 1));
        if count > 1 { sum / count } else { 0 }
    }

    /// The fair share of this member's recent total receive rate that `sender` may use, in bytes
    /// per second. `interval` is the length of a round.
    fn level(&self, sender: MemberId, round: u32, interval: Duration) -> u64 {
        // It began in the middle of a round.
        let complete = self.rounds.saturating_sub(1).min(ROUNDS);
        // A batch counts in the round in which it is read, so a single round may be far off.
        let rate = |taken: &[u64; ROUNDS + 1]| {
            let bytes: u64 = taken.iter().skip(1).take(complete).sum();
            per_second(bytes / complete.max(1) as u64, interval)
        };
        if complete == 0 {
            // Nothing is measured yet, but it takes less than is sent.
            let asked = self.senders.get(&sender).and_then(|inflow| inflow.asked);
            return asked.map_or(0, |(_, rate, _)| rate / 2);
        }
        let others = self.senders.iter().filter(|(id, _)| **id != sender);
        let wanted = others.filter_map(|(_, inflow)| {
            let sent = rate(&inflow.taken);
            let asked = inflow.asked.filter(|(asked, ..)| round - asked < ASKED_ROUNDS);
            // A question alone gets no part: the sender's packets must come here.
            // Those of one of many senders come less often than once a round.
            let is_eager = asked.is_some_and(|(.., wants_more)| wants_more);
            let is_recent = inflow.last_seen > 0 && round - inflow.last_seen < EAGER_ROUNDS;
            (sent > 0 || is_eager && is_recent).then_some(match asked {
                Some((_, _, true)) => u64::MAX,
                Some((_, rate, false)) => rate,
                None => sent,
            })
        });
        fill(rate(&self.taken), core::iter::once(u64::MAX).chain(wanted).collect())
    }
}

/// The max-min fair rate for dividing `bytes` among the `wanted` rates: senders that want less get
/// what they want, and the others get this rate.
fn fill(bytes: u64, mut wanted: Vec<u64>) -> u64 {
    wanted.sort_unstable();
    let (mut left, mut level) = (bytes, 0);
    for (position, rate) in wanted.iter().enumerate() {
        level = left / (wanted.len() - position) as u64;
        if *rate >= level {
            break;
        }
        left -= rate;
    }
    level
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(of: u8) -> MemberId {
        MemberId([of; 16])
    }

    const ROUND: Duration = Duration::from_millis(100);
    const CALM: Arrival = Arrival { expected: 1, missed: 0, is_late: false };

    #[test]
    fn capacity_unused_by_slow_senders_is_shared_evenly() {
        assert_eq!(fill(90, alloc::vec![u64::MAX; 3]), 30);
        assert_eq!(fill(90, alloc::vec![u64::MAX, 10, u64::MAX]), 40);
        assert_eq!(fill(90, alloc::vec![u64::MAX, 10, 50]), 40);
        assert_eq!(fill(90, alloc::vec![u64::MAX]), 90);
        assert_eq!(fill(0, alloc::vec![u64::MAX, 5]), 0);
    }

    #[test]
    fn a_receiver_divides_its_receive_rate_fairly_among_backlogged_senders() {
        let mut intake = Intake::new(10);
        let ask = |rate, wants_more| PaceAsk { mark: 0, rate, wants_more };
        intake.on_ask(id(1), &ask(500, true), 10);
        assert_eq!(intake.level(id(1), 10, ROUND), 250 << 10, "nothing is measured yet");
        for round in 11..16 {
            intake.note(id(1), 60_000, CALM, round - 1);
            intake.note(id(2), 30_000, CALM, round - 1);
            intake.note(id(3), 10_000, CALM, round - 1);
            intake.on_round();
        }
        assert_eq!(intake.level(id(1), 15, ROUND), 600_000);
        intake.on_ask(id(2), &ask(1, true), 15);
        assert_eq!(intake.level(id(1), 15, ROUND), 450_000, "the second wants more, too");
        intake.on_ask(id(9), &ask(1, true), 15);
        assert_eq!(intake.level(id(1), 15, ROUND), 450_000, "nothing comes from the ninth");
        assert_eq!(intake.level(id(1), 15 + ASKED_ROUNDS, ROUND), 600_000);
    }

    #[test]
    fn a_receiver_that_keeps_up_reports_the_mean_rate_of_competing_senders() {
        let mut intake = Intake::new(30);
        let mut ask = |sender, rate, wants_more, packets| {
            for _ in 0..packets {
                intake.note(id(sender), 1, CALM, 30);
            }
            intake.on_ask(id(sender), &PaceAsk { mark: 0, rate, wants_more }, 30);
            intake.reported_rate(id(sender), 0, 30, ROUND)
        };
        assert_eq!(ask(1, 500, true, 1), 0, "it is alone");
        assert_eq!(ask(2, 9, false, 1), 0, "the second has what it wants");
        assert_eq!(ask(3, 9, true, 0), 0, "nothing comes from the third");
        assert_eq!(ask(4, 100, true, 1), 300);
        assert_eq!(intake.reported_rate(id(1), 0, 30 + EAGER_ROUNDS, ROUND), 0);
    }

    #[test]
    fn reordered_packets_do_not_count_towards_the_loss_rate() {
        let mut intake = Intake::new(1);
        let hole = Arrival { expected: 2, missed: 1, is_late: false };
        let late = Arrival { expected: 0, missed: 0, is_late: true };
        for _ in 0..20 {
            intake.note(id(1), 1, hole, 1);
        }
        assert_eq!(intake.lost(id(1)), 127);
        for _ in 0..20 {
            intake.note(id(1), 1, late, 1);
        }
        assert_eq!(intake.lost(id(1)), 0);
        assert_eq!(intake.lost(id(2)), 0);
    }

    #[test]
    fn flow_control_tracks_a_bounded_number_of_senders() {
        let mut intake = Intake::new(1);
        for round in 1..=u8::MAX {
            intake.note(id(round), 1, CALM, round.into());
        }
        assert_eq!(intake.senders.len(), SENDERS_MAX);
        assert!(intake.senders.contains_key(&id(u8::MAX)));
    }
}
