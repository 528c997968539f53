//! Exponential backoff of a member's timeouts, and of what its heartbeats repeat.
//!
//! Probes measure a path, but messages also wait for its window and for their repair. On a full
//! link, timeouts of a few round trips would expire again and again, and the repeated requests and
//! elections would keep it full.

use core::time::Duration;

use crate::ids::{Index, Reach};
use crate::message::{Append, Body, Held, To};
use crate::timeouts::RoundTrips;

/// The divisor for timeout backoff: while a commit is outstanding, the assumed round-trip time is
/// at least `time waited / WAIT_PART`.
const WAIT_PART: u32 = 4;
/// Backoff raises the assumed round trip to at most this multiple of the measured one, so a local
/// network keeps its configured timeouts.
const FACTOR_MAX: u32 = 32;
const ROUND_TRIP_MAX: Duration = Duration::from_secs(1);
/// The divisor for undoing timeout backoff: the assumed round-trip time falls by `elapsed time /
/// DECAY_PART`. With a faster decay, a new leader would time out as its predecessor did.
const DECAY_PART: u32 = 16;

#[derive(Debug, Default)]
pub(crate) struct Backoff {
    pub(crate) measured: RoundTrips,
    /// The lower bound that backoff puts on the assumed round-trip time, as of `updated`.
    least: Duration,
    updated: Duration,
    /// While this member waits for others: the commit index that has not advanced, and when the
    /// wait began.
    wait: Option<(Index, Duration)>,
    /// The term and index of the last entry that this member sent as leader, and when it was sent.
    appended: Option<(Reach, Duration)>,
    /// This member's last acknowledgment as a follower, and when it was sent.
    acknowledged: Option<((To, Held), Duration)>,
}

impl Backoff {
    /// Raises the assumed round-trip time while the commit index is stuck, and lets it decay
    /// otherwise. `waits_at` is that index, if this member waits for others.
    pub(crate) fn update(&mut self, waits_at: Option<Index>, now: Duration) {
        self.wait.take_if(|(index, _)| Some(*index) != waits_at);
        self.wait = self.wait.or_else(|| Some((waits_at?, now)));
        let waited = self.wait.map_or(Duration::ZERO, |(_, since)| now.saturating_sub(since));
        let elapsed = now.saturating_sub(core::mem::replace(&mut self.updated, now));
        let most = self.measured.farthest.saturating_mul(FACTOR_MAX).min(ROUND_TRIP_MAX);
        self.least =
            self.least.saturating_sub(elapsed / DECAY_PART).max(waited / WAIT_PART).min(most);
    }

    pub(crate) fn round_trips(&self) -> RoundTrips {
        let RoundTrips { leader, quorum, farthest } = self.measured;
        RoundTrips::new(leader.max(self.least), quorum.max(self.least), farthest.max(self.least))
    }

    /// Suppresses retransmissions that are probably still in flight: the entries of a heartbeat, or
    /// a repeated acknowledgment. Returns whether the message should still be sent.
    pub(crate) fn trim(&mut self, to: To, body: &mut Body, idle_beat: Duration) -> bool {
        let (timeout, now) = (self.round_trips().longest().saturating_mul(2), self.updated);
        match body {
            Body::Append(Append { slice, .. }) => {
                if !is_due(&mut self.appended, slice.last(), timeout, now) {
                    slice.before = slice.last();
                    slice.entries.clear();
                }
                true
            }
            // The leader must receive an acknowledgment between two sweeps.
            Body::Held(held) => {
                is_due(&mut self.acknowledged, (to, *held), timeout.min(idle_beat / 2), now)
            }
            _ => true,
        }
    }
}

/// Whether `value` should be sent: it differs from the one in `last`, or that was sent at least
/// `timeout` ago. If so, stores it in `last`.
fn is_due<T: PartialEq>(
    last: &mut Option<(T, Duration)>,
    value: T,
    timeout: Duration,
    now: Duration,
) -> bool {
    last.take_if(|(last, at)| *last != value || now.saturating_sub(*at) >= timeout);
    let is_due = last.is_none();
    last.get_or_insert((value, now));
    is_due
}

#[cfg(test)]
mod tests {
    use alloc::vec;
    use alloc::vec::Vec;

    use super::*;
    use crate::entry::{Entry, Kind, Slice};
    use crate::ids::{MemberIndex, Term};

    const MS: Duration = Duration::from_millis(1);

    fn on_path(ms: u32) -> Backoff {
        Backoff { measured: RoundTrips::new(MS * ms, MS * ms, MS * ms), ..Backoff::default() }
    }

    #[test]
    fn consensus_timeouts_grow_while_stalled_and_shrink_slowly_once_entries_commit() {
        let round_trips = |mut backoff: Backoff| {
            [(0, 0), (0, 2_000), (0, 8_000), (1, 16_000), (2, 32_000)].map(|(committed, ms)| {
                backoff.update(Some(Index(committed)), MS * ms);
                backoff.round_trips().leader.as_millis()
            })
        };
        assert_eq!(round_trips(on_path(80)), [80, 500, 1_000, 500, 80]);
        assert_eq!(round_trips(on_path(1)), [1, 32, 32, 1, 1]);
    }

    #[test]
    fn heartbeats_resend_log_entries_only_once_every_two_round_trips() {
        let (mut backoff, epoch) = (on_path(200), Term(1));
        let entries = vec![Entry { epoch, kind: Kind::Run { seat: MemberIndex(0), until: 1 } }];
        let slice = Slice { before: Reach { epoch, index: Index(7) }, entries };
        let has_entries = |beat: &u32| {
            backoff.update(None, MS * 100 * *beat);
            let mut body = Body::Append(Append { epoch, settled: Index(7), slice: slice.clone() });
            assert!(backoff.trim(To::All, &mut body, 1_000 * MS));
            assert!(matches!(&body, Body::Append(it) if it.slice.last() == slice.last()));
            matches!(body, Body::Append(it) if it.slice == slice)
        };
        assert_eq!((0..10).filter(has_entries).collect::<Vec<_>>(), [0, 4, 8]);
    }
}
