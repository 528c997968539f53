//! The length of a lease, and the renewal that asks for one.
//!
//! A lease should outlast the replacement of a leader, which takes many round trips. But released
//! replicas start a timer of [`Lease::BASE`] for each renewal, and all replicas must expire a lock
//! at the same entry of the log. So a longer lease does not change that timer. The state records
//! the *extension* beside it, and replicas renew the session for a silent holder until that is used
//! up (`expiry.rs`).

use std::time::Duration;

/// The worst-case number of round trips that a leader failover adds between two lease renewals,
/// allowing for a failed election and some retransmissions. It is added to the fixed time
/// [`FAILOVER_MIN`].
const FAILOVER_ROUND_TRIPS: u32 = 24;
const FAILOVER_MIN: Duration = Duration::from_secs(2);
/// The assumed duration of a leader failover as a multiple of the commit latency, which includes
/// the disks and the lock holder's network path.
const FAILOVER_COMMITS: u32 = 8;
/// The margin at the end of a lock's lease that is reserved for the holder to stop its work.
const STOP_TIME: Duration = Duration::from_secs(3);

/// The length of a lock session's lease, in seconds from its last renewal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Lease(u64);

impl Lease {
    pub(super) const BASE: Self = Self(10);
    /// The longest lease. It bounds the time for which a dead holder keeps its lock.
    pub(super) const MAX: Self = Self(60);

    /// The lease that a caller asks for, rounded up to whole seconds; `None` if it is out of range.
    pub(super) fn of(length: Duration) -> Option<Self> {
        let is_valid = (Self::BASE.length()..=Self::MAX.length()).contains(&length);
        is_valid.then(|| Self(length.as_secs() + u64::from(length.subsec_nanos() > 0)))
    }

    /// Returns a lease long enough to outlast a failover, given the round trip to the farthest
    /// voting replica or to a client's server.
    pub(super) fn for_round_trip(rtt: Duration) -> Self {
        Self::covering(FAILOVER_MIN + rtt.saturating_mul(FAILOVER_ROUND_TRIPS))
    }

    /// Returns a lease long enough to outlast a failover, for a lock holder whose renewals take
    /// `time` to commit.
    pub(super) fn for_commit_time(time: Duration) -> Self {
        Self::covering(time.saturating_mul(FAILOVER_COMMITS))
    }

    fn covering(time: Duration) -> Self {
        (Self::BASE.0..Self::MAX.0).map(Self).find(|it| it.held_for() >= time).unwrap_or(Self::MAX)
    }

    pub(super) const fn length(self) -> Duration {
        Duration::from_secs(self.0)
    }

    /// Returns how long after a lease renewal the holder may assume that it has the lock, allowing
    /// for 10 % clock drift.
    pub(super) fn held_for(self) -> Duration {
        self.length() / 10 * 9 - STOP_TIME
    }

    pub(super) fn extension(self) -> Duration {
        self.length() - Self::BASE.length()
    }
}

/// A lease renewal request or response: the ids of lock sessions, and the lease length requested or
/// granted.
///
/// In the log and in calls it is a list of numbers, in which the lease follows the sessions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Renewal {
    pub(super) sessions: Vec<u64>,
    /// The lease length requested or granted. `None` stands for [`Lease::BASE`], which a server
    /// must not raise.
    pub(super) lease: Option<Lease>,
}

impl Renewal {
    /// The lowest valid session id; lower numbers in an encoded renewal are reserved for lease
    /// lengths.
    pub(super) const SESSION_MIN: u64 = Lease::MAX.0 + 1;

    pub(super) fn decode(mut numbers: Vec<u64>) -> Self {
        let lease = numbers.pop_if(|last| (Lease::BASE.0..=Lease::MAX.0).contains(last));
        Self { sessions: numbers, lease: lease.map(Lease) }
    }

    pub(super) fn encode(mut self) -> Vec<u64> {
        self.sessions.extend(self.lease.map(|lease| lease.0));
        self.sessions
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::LOCK_GRACE;

    #[test]
    fn a_lock_holder_with_a_10_percent_slow_clock_stops_before_its_lease_expires() {
        for lease in (Lease::BASE.0..=Lease::MAX.0).map(Lease) {
            assert!((lease.held_for() + LOCK_GRACE).div_f64(0.9) < lease.length(), "{lease:?}");
        }
    }

    #[test]
    fn a_requested_lease_is_rounded_up_and_refused_outside_its_range() {
        let seconds = |ms| Lease::of(Duration::from_millis(ms)).map(|lease| lease.0);
        assert_eq!([10_000, 10_001, 60_000].map(seconds), [Some(10), Some(11), Some(60)]);
        assert_eq!([0, 9_999, 60_001, u64::MAX].map(seconds), [None; 4]);
    }

    #[test]
    fn lease_duration_is_increased_only_for_long_round_trip_times() {
        let seconds = |ms| Lease::for_round_trip(Duration::from_millis(ms)).0;
        assert_eq!([0, 160, 300, 600, 1_080, 4_000].map(seconds), [10, 10, 14, 22, 35, 60]);
        assert_eq!(Lease::BASE.held_for(), Duration::from_secs(6));
    }
}
