//! Backoff for sending member records to an address.

use core::time::Duration;

use crate::time::Instant;

/// Number of records sent to a new destination before the backoff begins. At a loss of 20 %, one of
/// five arrives with a probability of 0.9997.
const SENDS_BEFORE_BACKOFF: u8 = 5;
/// Wait between the first records: a round.
const RESEND_INTERVAL: Duration = Duration::from_millis(100);
/// Maximum number of doublings of that wait, in case the destination has forgotten: 12.8 s.
pub(super) const BACKOFF_DOUBLINGS: u8 = 7;
/// Maximum number of backoff doublings for the IP multicast group, where newcomers listen: 800 ms.
pub(super) const BACKOFF_GROUP_DOUBLINGS: u8 = 3;

/// Bits for the number of records sent. The other bits hold the time of the last one, and last for
/// 36 years.
const TIMES_BITS: u32 = 4;
const TIMES_MAX: u64 = (1 << TIMES_BITS) - 1;

/// Records of one member sent to one destination: the time of the last one, and their number, up to
/// the highest that matters.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Backoff(u64);

impl Backoff {
    const fn at(self) -> Instant {
        Instant::from_nanos(self.0 >> TIMES_BITS)
    }

    const fn times(self) -> u8 {
        (self.0 & TIMES_MAX) as u8
    }

    /// Whether the next record is due; it then counts as sent.
    pub(super) fn note_send(&mut self, now: Instant, doublings_max: u8) -> bool {
        let doublings = self.times().saturating_sub(SENDS_BEFORE_BACKOFF).min(doublings_max);
        if self.times() > 0 && now < self.at() + RESEND_INTERVAL * (1 << doublings) {
            return false;
        }
        let times = TIMES_MAX.min(u64::from(self.times()) + 1);
        self.0 = now.as_nanos().min(u64::MAX >> TIMES_BITS) << TIMES_BITS | times;
        true
    }

    /// Notes that the destination has the record, so that the longest wait applies from now on. An
    /// answer after [`forget`](Self::forget) shows nothing: it may be to an older record.
    pub(super) const fn confirm(&mut self) {
        if self.times() > 0 {
            self.0 |= TIMES_MAX;
        }
    }

    /// Notes that no record was sent.
    pub(super) const fn forget(&mut self) {
        self.0 &= !TIMES_MAX;
    }

    pub(super) const fn was_sent(self) -> bool {
        self.times() > 0
    }

    /// Whether the only record was sent at this moment.
    pub(super) fn is_first(self, now: Instant) -> bool {
        self.times() == 1 && self.at() == now
    }

    /// Whether the last record was one of the first, and sent just now: later datagrams may
    /// overtake it.
    pub(super) fn is_fresh(self, now: Instant) -> bool {
        (1..=SENDS_BEFORE_BACKOFF).contains(&self.times()) && now.since(self.at()) < RESEND_INTERVAL
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn introductions_back_off_exponentially_up_to_a_limit() {
        let (mut backoff, mut now, mut waits) = (Backoff::default(), Instant::START, [0; 20]);
        for wait in &mut waits {
            let before = now;
            while !backoff.note_send(now, BACKOFF_DOUBLINGS) {
                now = now + RESEND_INTERVAL;
            }
            *wait = now.since(before).as_millis();
        }
        let doubled = [200, 400, 800, 1600, 3200, 6400, 12_800, 12_800];
        assert_eq!(waits[..6], [0, 100, 100, 100, 100, 100]);
        assert_eq!(waits[6..14], doubled);
        assert_eq!(waits[19], 12_800);
        assert!(!backoff.is_fresh(now));
        backoff.forget();
        backoff.confirm();
        assert!(
            backoff.note_send(now, BACKOFF_DOUBLINGS) && backoff.is_fresh(now),
            "an answer was under way"
        );
        backoff.confirm();
        let long = RESEND_INTERVAL * (1 << BACKOFF_DOUBLINGS);
        assert!(
            !backoff.note_send(now + long - RESEND_INTERVAL, BACKOFF_DOUBLINGS),
            "whoever knows can wait"
        );
        assert!(backoff.note_send(now + long, BACKOFF_DOUBLINGS), "and may forget");
    }
}
