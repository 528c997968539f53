//! Times and limits of a group. All its members should use the same. The waits for other members
//! are lower bounds: see `timeouts.rs`.

use core::time::Duration;

use crate::journal::Keep;
use crate::roster::KEEPERS_MAX;

/// Maximum number of uncommitted entries, at which the leader stops ordering packets. Only a lost
/// quorum gets there, since one entry covers all of a sender's waiting packets.
pub(crate) const UNCOMMITTED_MAX: usize = 1_024;
/// Maximum number of entries in a message. A member that lacks all uncommitted entries gets them at
/// once.
pub(crate) const SLICE_MAX: usize = 2 * UNCOMMITTED_MAX;

/// The timeouts, limits and persistence mode of an ordered group. All members should use the same
/// values.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Settings {
    /// How much of the member's protocol state is persisted across restarts.
    ///
    /// Default: nothing.
    pub keep: Keep,
    /// The maximum number of voting replicas (keepers). An even number tolerates no more failures
    /// than the odd number below it.
    ///
    /// Default: 5, which tolerates two losses.
    pub keepers: usize,
    /// The maximum number of committed entries that a member retains. Older ones are compacted, and
    /// a member that lacks them gets a snapshot.
    ///
    /// Default: 65,536.
    pub log_entries_max: usize,
    /// The election timeout while packets or entries are pending: how long the leader may be silent
    /// before the others replace it.
    ///
    /// Default: 300 ms, a guess between a long pause of a scheduler and what users notice.
    pub silence: Duration,
    /// The election timeout while the group is idle, when a failed leader delays no messages.
    ///
    /// Default: 4 s, four heartbeats.
    pub idle_silence: Duration,
    /// How long a reachable leader may make no progress on pending packets or entries before it is
    /// replaced anyway.
    ///
    /// Default: 1 s, twice the 99th percentile of a packet's repair when a fifth is lost.
    pub patience: Duration,
    /// The longest random delay of an election, which avoids split votes.
    ///
    /// Default: 100 ms, several round trips.
    pub claim_spread: Duration,
    /// The time that a candidate waits for votes. It doubles with each election that fails, up to
    /// `idle_silence`.
    ///
    /// Default: 100 ms.
    pub claim_wait: Duration,
    /// The time without a sequencer after which a member says that it is paused.
    ///
    /// Default: 1 s, in which most replacements are over.
    pub pause_after: Duration,
    /// The leader's base pacing interval: it sends at most four `Append` messages per interval, or
    /// one under load. The interval is longer in groups of more than 8, as each message wakes all
    /// members. Load stretches it up to eightfold, but not beyond an eighth of the heartbeat
    /// interval.
    ///
    /// Default: 1 ms.
    pub log_gap: Duration,
    /// The leader's heartbeat interval while it has uncommitted entries.
    ///
    /// Default: 100 ms, a third of `silence`.
    pub beat: Duration,
    /// The time between two heartbeats of an idle sequencer, and between those of any other member.
    ///
    /// Default: 1 s.
    pub idle_beat: Duration,
    /// How many consecutive heartbeats a member may miss before it is removed from the group.
    ///
    /// Default: 10.
    pub absent_beats: u8,
    /// The time between two requests to join.
    ///
    /// Default: 250 ms.
    pub join_every: Duration,
    /// How long the leader collects membership changes before appending them as one new view.
    ///
    /// Default: 100 ms.
    pub view_batch: Duration,
    /// How long a member waits for an expected snapshot offer before it asks another member.
    ///
    /// Default: 5 s.
    pub state_wait: Duration,
    /// How long a member waits for requested log entries before it asks another voter.
    ///
    /// Default: 100 ms.
    pub want_every: Duration,
}

impl Settings {
    /// Returns settings for a local network, whose members are a few milliseconds apart.
    #[must_use]
    pub const fn lan() -> Self {
        Self {
            keep: Keep::Nothing,
            keepers: 5,
            log_entries_max: 65_536,
            silence: Duration::from_millis(300),
            idle_silence: Duration::from_secs(4),
            patience: Duration::from_secs(1),
            claim_spread: Duration::from_millis(100),
            claim_wait: Duration::from_millis(100),
            pause_after: Duration::from_secs(1),
            log_gap: Duration::from_millis(1),
            beat: Duration::from_millis(100),
            idle_beat: Duration::from_secs(1),
            absent_beats: 10,
            join_every: Duration::from_millis(250),
            view_batch: Duration::from_millis(100),
            state_wait: Duration::from_secs(5),
            want_every: Duration::from_millis(100),
        }
    }

    /// Returns settings for members on several continents, with round trips of about 300 ms.
    #[must_use]
    pub const fn wan() -> Self {
        Self {
            silence: Duration::from_millis(1_500),
            idle_silence: Duration::from_secs(8),
            patience: Duration::from_secs(5),
            claim_spread: Duration::from_millis(1_000),
            claim_wait: Duration::from_secs(1),
            pause_after: Duration::from_secs(3),
            log_gap: Duration::from_millis(5),
            beat: Duration::from_millis(500),
            idle_beat: Duration::from_secs(2),
            want_every: Duration::from_secs(1),
            ..Self::lan()
        }
    }

    /// Returns the number of voters for a group of this size. It is odd, except in a group of two,
    /// where both vote so that each holds everything that the other has delivered.
    pub(crate) fn keepers_of(&self, members: usize) -> usize {
        let keepers = self.keepers.clamp(1, KEEPERS_MAX).min(members);
        if members <= 2 { keepers } else { keepers - (keepers + 1) % 2 }
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self::lan()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_voter_count_is_capped_and_odd_except_in_a_group_of_two() {
        let settings = Settings::lan();
        let keepers = [1, 2, 3, 4, 5, 6, 100].map(|members| settings.keepers_of(members));
        assert_eq!(keepers, [1, 2, 3, 3, 5, 5, 5]);
        let settings = Settings { keepers: 99, ..settings };
        assert_eq!(settings.keepers_of(100), KEEPERS_MAX);
    }
}
