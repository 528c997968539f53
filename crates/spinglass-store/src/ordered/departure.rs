//! How long a member that leaves an ordered group waits for the others.

use std::time::Duration;

use spinglass_order::Protocol;

/// How long a departing member waits for the group to process its leave request before it stops
/// anyway.
const LEAVE_TIME: Duration = Duration::from_secs(2);
/// How long a departing voting replica waits for its removal to commit. The others may first have
/// to replace a dead leader.
const KEEPER_LEAVE_TIME: Duration = Duration::from_secs(15);
/// The minimum timeout for leaving a group, in round trips: enough for the request, the membership
/// change's commit and one retransmission.
const LEAVE_ROUND_TRIPS: u32 = 4;
/// The round trips (two elections) for which a departing voter stays in a leaderless group, since
/// the others may need its vote to resume.
const ELECTION_ROUND_TRIPS: u32 = 8;

#[derive(Debug, Default)]
pub(super) struct Departure {
    /// When this member began to leave.
    since: Option<Duration>,
    /// When the group stopped making progress. Meaningful only while it is paused.
    paused_at: Duration,
}

impl Departure {
    /// Returns `false` if it has already begun.
    pub(super) const fn begin(&mut self, now: Duration) -> bool {
        if self.has_begun() {
            return false;
        }
        self.since = Some(now);
        true
    }

    pub(super) const fn has_begun(&self) -> bool {
        self.since.is_some()
    }

    pub(super) const fn on_turn(&mut self, now: Duration, protocol: &Protocol) {
        if !protocol.is_paused() {
            self.paused_at = now;
        }
    }

    /// The deadline at which a departing member stops waiting for its removal to commit; `None` if
    /// it is not leaving.
    pub(super) fn deadline(&self, protocol: &Protocol) -> Option<Duration> {
        let since = self.since?;
        // A keeper counts until the view without it is committed. If all leave at once, no view
        // follows the one with the last of them.
        let views = [protocol.latest(), protocol.delivered()];
        let is_keeper = views.iter().any(|it| it.is_keeper(protocol.own()) && it.members.len() > 1);
        let rtt = protocol.round_trips().longest();
        let election = (self.paused_at + rtt * ELECTION_ROUND_TRIPS).saturating_sub(since);
        let time = match (is_keeper, protocol.is_paused()) {
            (true, true) => election.clamp(LEAVE_TIME, KEEPER_LEAVE_TIME),
            (true, false) => KEEPER_LEAVE_TIME,
            (false, _) => LEAVE_TIME,
        };
        Some(since + time.max(rtt * LEAVE_ROUND_TRIPS))
    }
}

#[cfg(test)]
mod tests {
    use spinglass_order::{MemberIncarnation, Settings};

    use super::*;

    #[test]
    fn a_member_without_a_vote_waits_briefly_from_its_first_request_to_leave() {
        let protocol = Protocol::new(MemberIncarnation::default(), Settings::default());
        let (mut departure, start) = (Departure::default(), Duration::from_secs(100));
        assert_eq!(departure.deadline(&protocol), None);
        assert!(departure.begin(start));
        assert!(!departure.begin(start + Duration::from_secs(1)));
        assert_eq!(departure.deadline(&protocol), Some(start + LEAVE_TIME));
    }
}
