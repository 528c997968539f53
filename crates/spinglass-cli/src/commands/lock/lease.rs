//! The holder's own copy of a lock's deadline, which still expires if the agent is frozen.
//!
//! Invariant: the time left that the agent reports counts from before the query was sent, so this
//! deadline is never later than the agent's.

use std::time::{Duration, Instant};

/// The interval between queries for the lease's remaining time.
const QUERY_INTERVAL: Duration = Duration::from_millis(250);
/// How long the agent may take to answer the first lease query. The user's command does not start
/// before that answer.
const FIRST_ANSWER_TIMEOUT: Duration = Duration::from_secs(6);

#[derive(Debug)]
pub(super) struct Lease {
    /// When the agent was last asked for the lease's remaining time.
    queried: Instant,
    is_answered: bool,
    is_confirmed: bool,
    deadline: Instant,
}

impl Lease {
    /// Creates an unconfirmed lease that expires after `FIRST_ANSWER_TIMEOUT`. The caller must send
    /// the first query to the agent after `now`.
    pub(super) fn new(now: Instant) -> Self {
        let deadline = now + FIRST_ANSWER_TIMEOUT;
        Self { queried: now, is_answered: false, is_confirmed: false, deadline }
    }

    /// Whether the agent has reported the lease's remaining time at least once.
    pub(super) const fn is_confirmed(&self) -> bool {
        self.is_confirmed
    }

    /// The time at which the lock counts as lost.
    pub(super) const fn deadline(&self) -> Instant {
        self.deadline
    }

    /// The next time at which a query is due or the lease expires.
    pub(super) fn next_timer(&self) -> Instant {
        let query = self.is_answered.then(|| self.queried + QUERY_INTERVAL);
        query.map_or(self.deadline, |query| query.min(self.deadline))
    }

    /// Returns whether the caller must now ask the agent for the lease's remaining time, and if so
    /// records the query as sent. At most one is outstanding.
    pub(super) fn poll_query(&mut self, now: Instant) -> bool {
        let is_due = self.is_answered && now >= self.queried + QUERY_INTERVAL;
        if is_due {
            (self.queried, self.is_answered) = (now, false);
        }
        is_due
    }

    /// Records that the caller asks a new agent, since the outstanding query has no answer.
    pub(super) const fn on_resumed(&mut self, now: Instant) {
        (self.queried, self.is_answered) = (now, false);
    }

    pub(super) fn on_answer(&mut self, left: Duration) {
        (self.is_answered, self.is_confirmed) = (true, true);
        self.deadline = self.queried.checked_add(left).unwrap_or(self.queried);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_lease_is_counted_from_the_request_time_even_if_the_reply_is_late() {
        let (start, second) = (Instant::now(), Duration::from_secs(1));
        let mut lease = Lease::new(start);
        lease.on_answer(5 * second);
        assert!(lease.poll_query(start + second));
        // The agent is frozen before its answer is sent.
        assert!(!lease.poll_query(start + 4 * second));
        assert_eq!(lease.next_timer(), start + 5 * second);
        lease.on_answer(5 * second);
        assert_eq!(lease.deadline(), start + 6 * second);
    }
}
