//! Backoff for sending member records to an address.

use core::time::Duration;

use crate::time::Instant;

/// How often a member record is sent to a new destination before the backoff begins. At a loss of
/// 20 %, one of five arrives with a probability of 0.9997.
const SENDS_BEFORE_BACKOFF: u8 = 5;
/// The initial interval between sends of a member record to one destination: one gossip round.
const RESEND_INTERVAL: Duration = Duration::from_millis(100);
/// Maximum doublings of the interval (to 12.8 s) at which a member record is resent, in case the
/// destination has forgotten it.
pub(super) const BACKOFF_DOUBLINGS: u8 = 7;
/// The maximum number of doublings of the interval (to 800 ms) at which a member record is resent
/// to the IP multicast group, where joining members listen.
pub(super) const BACKOFF_GROUP_DOUBLINGS: u8 = 3;

/// Number of low bits of a `Backoff` that count the sends. The other bits hold the time of the last
/// send, with a range of 36 years.
const TIMES_BITS: u32 = 4;
const TIMES_MAX: u64 = (1 << TIMES_BITS) - 1;

/// Backoff state for sending one member's record to one destination: the time of the last send and
/// a saturating count of sends.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Backoff(u64);

impl Backoff {
    fn of(at: Instant, times: u64) -> Self {
        Self(at.as_nanos().min(u64::MAX >> TIMES_BITS) << TIMES_BITS | times)
    }

    pub(super) const fn at(self) -> Instant {
        Instant::from_nanos(self.0 >> TIMES_BITS)
    }

    const fn times(self) -> u8 {
        (self.0 & TIMES_MAX) as u8
    }

    /// Returns whether the member record is due to be sent again, and if so records the send.
    pub(super) fn note_send(&mut self, now: Instant, doublings_max: u8) -> bool {
        let doublings = self.times().saturating_sub(SENDS_BEFORE_BACKOFF).min(doublings_max);
        if self.times() > 0 && now < self.at() + RESEND_INTERVAL * (1 << doublings) {
            return false;
        }
        *self = Self::of(now, TIMES_MAX.min(u64::from(self.times()) + 1));
        true
    }

    /// Records that the destination has the member record, so that it is resent after the longest
    /// interval. Ignored directly after [`forget`](Self::forget), since the reply may concern an
    /// older record.
    pub(super) fn confirm(&mut self, now: Instant) {
        if self.times() > 0 {
            *self = Self::of(now, TIMES_MAX);
        }
    }

    /// Resets the backoff, so that the member record is sent again at once.
    pub(super) const fn forget(&mut self) {
        self.0 &= !TIMES_MAX;
    }

    /// Whether the member record has been sent exactly once, at `now`.
    pub(super) fn is_first(self, now: Instant) -> bool {
        self.times() == 1 && self.at() == now
    }

    /// Whether one of the initial sends of the member record is so recent that later datagrams may
    /// overtake it.
    pub(super) fn is_fresh(self, now: Instant) -> bool {
        (1..=SENDS_BEFORE_BACKOFF).contains(&self.times()) && now.since(self.at()) < RESEND_INTERVAL
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resending_a_member_record_backs_off_exponentially_up_to_a_limit() {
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
        backoff.confirm(now);
        assert!(
            backoff.note_send(now, BACKOFF_DOUBLINGS) && backoff.is_fresh(now),
            "an answer was under way"
        );
        backoff.confirm(now);
        let long = RESEND_INTERVAL * (1 << BACKOFF_DOUBLINGS);
        assert!(
            !backoff.note_send(now + long - RESEND_INTERVAL, BACKOFF_DOUBLINGS),
            "whoever knows can wait"
        );
        assert!(backoff.note_send(now + long, BACKOFF_DOUBLINGS), "and may forget");
    }
}
