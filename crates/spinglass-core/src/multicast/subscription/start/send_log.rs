//! A bounded record of when a stream's packets were sent. The older, the coarser it is.

use alloc::vec::Vec;
use core::time::Duration;

use crate::time::Instant;

/// Maximum number of entries in a stream's log of send times. Beyond that, two adjacent ones are
/// merged.
const RUNS_MAX: usize = 32;
/// Number of newest send log entries that are never merged. They cover more than a packet's
/// `recent` window, so a start position that is too early only lengthens a real gap.
const EXACT_RUNS: usize = 16;

#[derive(Debug, Clone, Copy)]
struct Run {
    first: u64,
    /// When the last packet covered by this log entry was sent.
    ended: Instant,
}

/// A bounded log of when a stream's packets were sent, oldest first. Each new entry covers the
/// packets of one round.
#[derive(Debug, Default)]
pub(in crate::multicast) struct SendLog {
    runs: Vec<Run>,
    round: u32,
}

impl SendLog {
    /// Creates a log of send times with one entry: the packets from `first` on, the last of which
    /// was sent at `ended`.
    pub(in crate::multicast) fn until(first: u64, ended: Instant) -> Self {
        Self { runs: alloc::vec![Run { first, ended }], round: 0 }
    }

    /// Records the send time of a burst that begins with the sequence number `first`.
    pub(in crate::multicast) fn record(&mut self, first: u64, round: u32, now: Instant) {
        let is_same_round = core::mem::replace(&mut self.round, round) == round;
        if let Some(last) = self.runs.last_mut().filter(|_| is_same_round) {
            last.ended = now;
            return;
        }
        if self.runs.len() >= RUNS_MAX {
            self.merge_closest(now);
        }
        self.runs.push(Run { first, ended: now });
    }

    /// Merges the two adjacent old log entries that span the least time relative to their age.
    fn merge_closest(&mut self, now: Instant) {
        let age = |run: &Run| now.since(run.ended).as_millis() + 1;
        let spans = self.runs.iter().zip(self.runs.iter().skip(2)).take(RUNS_MAX - EXACT_RUNS - 2);
        let ratios = spans.map(|(before, last)| age(before) * 1024 / age(last));
        let Some((_, index)) = ratios.zip(1..).min() else { return };
        let removed = self.runs.remove(index);
        if let Some(next) = self.runs.get_mut(index) {
            next.first = removed.first;
        }
    }

    /// The first sequence number of the oldest log entry that has a packet at most `age` old.
    pub(in crate::multicast) fn first_within(&self, age: Duration, now: Instant) -> Option<u64> {
        self.runs.iter().find(|run| now.since(run.ended) <= age).map(|run| run.first)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn looking_up_sent_packets_by_age_omits_none_and_is_exact_for_recent_ones() {
        let at = |second: u64| Instant::default() + Duration::from_secs(second);
        let mut log = SendLog::default();
        for packet in 0..10_000 {
            log.record(packet, packet as u32, at(packet));
        }
        assert_eq!(log.runs.len(), RUNS_MAX);
        assert_eq!(log.first_within(Duration::ZERO, at(10_000)), None);
        for age in 1..=10_000 {
            let packets = 10_000 - log.first_within(Duration::from_secs(age), at(10_000)).unwrap();
            let most = if age <= EXACT_RUNS as u64 { age } else { 3 * age };
            assert!((age..=most).contains(&packets), "{packets} packets in {age} s");
        }
    }
}
