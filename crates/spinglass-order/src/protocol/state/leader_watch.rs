//! Whether the group has a working leader, as this member sees it.
//!
//! Invariant: `Notice::Paused` and `Notice::Resumed` alternate.

use crate::event::Notice;
use crate::ids::{Generation, MemberIncarnation};
use crate::outbox::{Outbox, Timer};

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct LeaderWatch {
    has_leader: bool,
    /// Whether the leader has made no progress for too long. If so, its heartbeats alone no longer
    /// prevent an election.
    is_stuck: bool,
    is_paused: bool,
    /// The last rival group on the same topic that was reported.
    rival: Option<Generation>,
}

impl LeaderWatch {
    /// Whether this member leads, or a message from a leader has arrived recently.
    pub(crate) const fn has_leader(&self) -> bool {
        self.has_leader
    }

    pub(crate) const fn on_elected(&mut self) {
        self.has_leader = true;
    }

    /// Notes a leader's message, and returns whether the leader is still trusted. `is_stalled` says
    /// that work is outstanding, and the message did nothing about it.
    pub(crate) const fn on_message(&mut self, is_stalled: bool) -> bool {
        self.is_stuck &= is_stalled;
        self.has_leader |= !self.is_stuck;
        !self.is_stuck
    }

    pub(crate) const fn on_lost(&mut self) {
        self.has_leader = false;
    }

    pub(crate) const fn set_stuck(&mut self, is_stuck: bool) {
        self.is_stuck = is_stuck;
    }

    pub(crate) const fn is_paused(&self) -> bool {
        self.is_paused
    }

    pub(crate) fn pause(&mut self, out: &mut Outbox) {
        if !self.is_paused {
            self.is_paused = true;
            out.notify(Notice::Paused);
        }
    }

    pub(crate) fn resume(&mut self, out: &mut Outbox) {
        out.stop(Timer::Pause);
        if self.is_paused {
            self.is_paused = false;
            out.notify(Notice::Resumed);
        }
    }

    /// Reports a rival group, unless it was the last one reported.
    pub(crate) fn report_rival(
        &mut self,
        from: MemberIncarnation,
        generation: Generation,
        out: &mut Outbox,
    ) {
        if self.rival != Some(generation) {
            self.rival = Some(generation);
            out.notify(Notice::Rival { generation, from });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn heartbeats_of_a_stuck_leader_count_only_once_it_makes_progress() {
        let mut watch = LeaderWatch::default();
        assert!(watch.on_message(true) && watch.has_leader());
        watch.set_stuck(true);
        watch.on_lost();
        assert!(!watch.on_message(true) && !watch.has_leader());
        assert!(watch.on_message(false) && watch.has_leader());
    }
}
