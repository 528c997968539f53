//! A node's timers: a fixed table, each entry with its reason, and one deadline to sleep on.

use crate::time::Instant;

/// Identifies one of a node's protocol timers. If several are due, they fire in declaration order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Timer {
    /// Fires when the next gossip round should start.
    Round,
    /// Fires when the next check for missing packets is due.
    Solicit,
    /// Fires when the next check for streams that have gone idle is due.
    Tail,
    /// Fires when rate limiting next allows publishing, or sending on a network path.
    Pace,
    /// Starts the next gossip round of the membership table.
    Table,
    /// Fires when recently changed table rows should be pushed to peers.
    News,
    /// Runs the failure detector, which acts twice per round.
    Probe,
    /// Fires when this agent may send its next discovery announcement.
    Announce,
    /// Fires when a fleet query or one of its subqueries times out.
    Query,
    /// Fires when an object download needs to start a round, send a request or detect a timeout.
    Object,
}

impl Timer {
    pub(crate) const ALL: [Self; 10] = [
        Self::Round,
        Self::Solicit,
        Self::Tail,
        Self::Pace,
        Self::Table,
        Self::News,
        Self::Probe,
        Self::Announce,
        Self::Query,
        Self::Object,
    ];
}

/// The due time of a timer that is not set: the end of the clock.
const NEVER: Instant = Instant::from_nanos(u64::MAX);

/// When each timer is due, if it is set.
#[derive(Debug)]
pub(crate) struct Timers {
    due: [Instant; Timer::ALL.len()],
}

impl Default for Timers {
    fn default() -> Self {
        Self { due: [NEVER; Timer::ALL.len()] }
    }
}

impl Timers {
    pub(crate) fn set(&mut self, timer: Timer, at: Instant) {
        *self.slot(timer) = at;
    }

    /// Sets the timer if `at` is `Some`, and otherwise leaves it unchanged.
    pub(crate) fn set_if(&mut self, timer: Timer, at: Option<Instant>) {
        if let Some(at) = at {
            self.set(timer, at);
        }
    }

    /// Sets a timer unless it is due earlier already.
    pub(crate) fn set_earlier(&mut self, timer: Timer, at: Instant) {
        let slot = self.slot(timer);
        *slot = at.min(*slot);
    }

    /// Whether a timer is due; if so, it is stopped.
    pub(crate) fn take_due(&mut self, timer: Timer, now: Instant) -> bool {
        let slot = self.slot(timer);
        let is_due = *slot != NEVER && *slot <= now;
        if is_due {
            *slot = NEVER;
        }
        is_due
    }

    pub(crate) fn next(&self) -> Option<Instant> {
        self.due.iter().copied().min().filter(|due| *due != NEVER)
    }

    fn slot(&mut self, timer: Timer) -> &mut Instant {
        let [round, solicit, tail, pace, table, news, probe, announce, query, object] =
            &mut self.due;
        match timer {
            Timer::Round => round,
            Timer::Solicit => solicit,
            Timer::Tail => tail,
            Timer::Pace => pace,
            Timer::Table => table,
            Timer::News => news,
            Timer::Probe => probe,
            Timer::Announce => announce,
            Timer::Query => query,
            Timer::Object => object,
        }
    }
}
