//! Overload detection: whether this member keeps up. Only it can know: a lost packet may have many
//! reasons, but a socket that is never empty has one.
//!
//! A member is *overloaded* if one of these has held for [`PATIENCE`] without a break:
//! - its host has not read all that its sockets hold;
//! - datagrams wait to leave: it can't pass packets on as fast as they come.
//!
//! or if buffers are too short: it has released packets that others may still ask for.
//!
//! So bursts do not count, only queues that stand. A member that wakes up is overloaded until it
//! has caught up.

use core::time::Duration;

use crate::time::Instant;

/// How long a backlog must persist to count as overload, since on a machine with many members each
/// waits for the processor.
pub(super) const PATIENCE: Duration = Duration::from_millis(80);
/// The minimum interval between the host's reports that it has drained its sockets.
const REPORT_INTERVAL: Duration = Duration::from_millis(10);

/// Overload flag: the sockets' receive buffers are never drained.
pub(crate) const UNREAD: u8 = 1;
/// Overload flag: the queue of outgoing datagrams never empties.
pub(crate) const UNSENT: u8 = 2;
/// Overload flag: full buffers force packets to be released while others may still request them.
pub(crate) const SHORT: u8 = 4;

/// Detects whether this member is overloaded, from persistent receive or send backlogs and from
/// full buffers.
#[derive(Debug, Default)]
pub(crate) struct Overload {
    /// When the host last reported that it had drained its sockets; `None` if it never reports
    /// that.
    emptied: Option<Instant>,
    /// The time since when datagrams have waited to be read.
    unread: Option<Instant>,
    /// The time since when datagrams have waited to be sent.
    unsent: Option<Instant>,
    /// When full buffers last forced a packet to be released early.
    shortened: Option<Instant>,
}

impl Overload {
    /// Records that the host has drained its sockets, which ends any receive backlog.
    pub(crate) const fn emptied(&mut self, now: Instant) {
        (self.emptied, self.unread) = (Some(now), None);
    }

    /// Records that datagrams arrived, which may start a receive backlog. If the timer deadline
    /// `overdue` has passed, the host was busy or asleep, and the backlog counts from that
    /// deadline.
    pub(crate) fn arrived(&mut self, now: Instant, overdue: Option<Instant>) {
        let Some(emptied) = self.emptied else { return };
        if now.since(emptied) > REPORT_INTERVAL && self.unread.is_none() {
            self.unread = Some(overdue.map_or(now, |due| due.clamp(emptied, now)));
        }
    }

    /// Records whether outgoing datagrams remain queued, to track how long a send backlog persists.
    pub(crate) fn sends(&mut self, now: Instant, is_left: bool) {
        self.unsent = is_left.then(|| self.unsent.unwrap_or(now));
    }

    /// Records that full buffers forced a packet to be released early.
    pub(crate) const fn shortened(&mut self, now: Instant) {
        self.shortened = Some(now);
    }

    /// Whether the sockets have a persistent receive backlog. More repairs would then only displace
    /// new packets, causing further loss.
    pub(crate) fn is_full(&self, now: Instant) -> bool {
        self.reasons(now) & UNREAD != 0
    }

    /// Whether datagrams wait to be read, however briefly.
    pub(crate) const fn is_busy(&self) -> bool {
        self.unread.is_some()
    }

    /// The time since when datagrams have waited to be read.
    pub(crate) const fn busy_since(&self) -> Option<Instant> {
        self.unread
    }

    /// Whether datagrams have waited to be read ever since this time.
    pub(super) fn is_unread_since(&self, time: Instant) -> bool {
        self.unread.is_some_and(|since| since <= time)
    }

    /// Bit flags for the reasons why this member is overloaded; 0 if it keeps up.
    pub(crate) fn reasons(&self, now: Instant) -> u8 {
        let stands = |since: Option<Instant>| since.is_some_and(|it| now.since(it) >= PATIENCE);
        let is_short = self.shortened.is_some_and(|at| now.since(at) < PATIENCE);
        let reason = |holds: bool, reason: u8| if holds { reason } else { 0 };
        reason(stands(self.unread), UNREAD)
            | reason(stands(self.unsent), UNSENT)
            | reason(is_short, SHORT)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> Instant {
        Instant::from_nanos(ms * 1_000_000)
    }

    #[test]
    fn a_persistent_receive_backlog_counts_as_overload() {
        let mut overload = Overload::default();
        for ms in 0..500 {
            overload.arrived(at(ms), None);
        }
        assert_eq!(overload.reasons(at(500)), 0, "this host never reports");
        overload.emptied(at(500));
        let reasons = |overload: &mut Overload, ms| {
            overload.arrived(at(ms), None);
            overload.reasons(at(ms))
        };
        assert_eq!(reasons(&mut overload, 5_000), 0, "it was idle, and a burst comes");
        assert_eq!(reasons(&mut overload, 5_079), 0);
        assert_eq!(reasons(&mut overload, 5_080), UNREAD);
        overload.emptied(at(5_101));
        assert_eq!(reasons(&mut overload, 5_111), 0);
        assert_eq!(reasons(&mut overload, 5_300), 0);
    }

    #[test]
    fn a_paused_member_is_overloaded_until_it_has_caught_up() {
        let mut overload = Overload::default();
        overload.emptied(at(0));
        overload.arrived(at(700), Some(at(100)));
        assert!(overload.is_full(at(700)));
        overload.emptied(at(750));
        assert_eq!(overload.reasons(at(750)), 0);
        overload.arrived(at(800), Some(at(850)));
        assert_eq!(overload.reasons(at(879)), 0, "a timer that is not due says nothing");
    }

    #[test]
    fn a_persistent_send_backlog_counts_as_overload() {
        let mut overload = Overload::default();
        for ms in 0..=200 {
            overload.sends(at(ms), ms % 50 != 49);
        }
        assert_eq!(overload.reasons(at(200)), 0, "it comes to rest");
        for ms in 200..=300 {
            overload.sends(at(ms), true);
        }
        assert_eq!(overload.reasons(at(300)), UNSENT);
        overload.sends(at(301), false);
        overload.shortened(at(301));
        assert_eq!(overload.reasons(at(302)), SHORT);
        assert_eq!(overload.reasons(at(402)), 0);
    }
}
