//! Times and limits of a group. All its members should use the same. The waits for other members
//! are lower bounds: see `timeouts.rs`.

use core::time::Duration;

use crate::journal::Keep;
use crate::roster::KEEPERS_MAX;

/// Maximum number of entries that are not committed. A sequencer that reaches it waits: only a lost
/// majority leads there, since a run takes all packets that wait.
pub const UNCOMMITTED_MAX: usize = 1_024;
/// Maximum number of entries in a message. A member that lacks all uncommitted entries gets them at
/// once.
pub const SLICE_MAX: usize = 2 * UNCOMMITTED_MAX;

/// Times and limits of a group.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Settings {
    /// The part of the member that the host keeps on disk, for a restart.
    ///
    /// Default: nothing.
    pub keep: Keep,
    /// How many members hold the log, at most. An even number tolerates no more losses than the
    /// odd one below it.
    ///
    /// Default: 5, which tolerates two losses.
    pub keepers: usize,
    /// How many committed entries a member holds at most. Beyond them it drops the oldest one; a
    /// member that lacks those gets the state.
    ///
    /// Default: 65,536.
    pub log_entries_max: usize,
    /// The election timeout: the silence of a sequencer after which others replace it, while
    /// something waits for it.
    ///
    /// Default: 300 ms, a guess between a long pause of a scheduler and what users notice.
    pub silence: Duration,
    /// The election timeout while nothing waits for the sequencer, so that its absence delays
    /// nothing.
    ///
    /// Default: 4 s, four heartbeats.
    pub idle_silence: Duration,
    /// The time without progress, while something waits, after which a sequencer that is reachable
    /// is replaced all the same.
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
    /// The time in which at most four log messages with news leave, and one under load. It is
    /// multiplied in groups of more than 8 members, since each of these messages wakes them all,
    /// and while many packets come: up to 8 times, or an eighth of `beat`.
    ///
    /// Default: 1 ms.
    pub log_gap: Duration,
    /// The time between two heartbeats of a sequencer while something waits.
    ///
    /// Default: 100 ms, a third of `silence`.
    pub beat: Duration,
    /// The time between two heartbeats of an idle sequencer, and between those of any other member.
    ///
    /// Default: 1 s.
    pub idle_beat: Duration,
    /// How many heartbeats a member may miss in a row before it is left out.
    ///
    /// Default: 10.
    pub absent_beats: u8,
    /// The time between two requests to join.
    ///
    /// Default: 250 ms.
    pub join_every: Duration,
    /// The time for which changes of the view are collected.
    ///
    /// Default: 100 ms.
    pub view_batch: Duration,
    /// The time after which a member that needs the state asks for another provider.
    ///
    /// Default: 5 s.
    pub state_wait: Duration,
    /// The time after which a member asks the next keeper for the entries that it lacks.
    ///
    /// Default: 100 ms.
    pub want_every: Duration,
}

impl Settings {
    /// For members a few milliseconds apart.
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

    /// For members on several continents: round trips of some 300 ms.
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

    /// How many keepers a group of this size has: an odd number, but two in a group of two, so that
    /// neither can lose what the other has delivered.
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
    fn groups_have_an_odd_number_of_keepers() {
        let settings = Settings::lan();
        let keepers = [1, 2, 3, 4, 5, 6, 100].map(|members| settings.keepers_of(members));
        assert_eq!(keepers, [1, 2, 3, 3, 5, 5, 5]);
        let settings = Settings { keepers: 99, ..settings };
        assert_eq!(settings.keepers_of(100), KEEPERS_MAX);
    }
}
