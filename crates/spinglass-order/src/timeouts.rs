//! The waits for other members, which follow from the settings and the measured round trips.

use core::time::Duration;

use crate::settings::Settings;

/// How many round trips a voter may lag before it is replaced. Replacing it and bringing it back
/// would take four commits.
const LAG_ROUND_TRIPS: u32 = 16;

/// The measured round-trip times to other members, after which a reply counts as overdue. The
/// protocol's timeouts scale with them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct RoundTrips {
    /// The round-trip time from this member to the leader.
    pub leader: Duration,
    /// The round-trip time to the nearest voters, other than the leader, that form a quorum.
    pub quorum: Duration,
    /// The round-trip time to the most distant voting replica (keeper).
    pub farthest: Duration,
}

impl RoundTrips {
    /// Creates the set of round-trip times to the leader, to a quorum and to the most distant
    /// voter.
    #[must_use]
    pub const fn new(leader: Duration, quorum: Duration, farthest: Duration) -> Self {
        Self { leader, quorum, farthest }
    }

    /// The longer of the round trips for the leader and for a quorum, which a commit waits for.
    #[must_use]
    pub fn longest(self) -> Duration {
        self.leader.max(self.quorum)
    }
}

/// The protocol's effective timeouts: the configured values, raised where needed to cover the
/// measured round-trip times. Repairing a lost message takes two round trips.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Timeouts {
    pub(crate) round_trips: RoundTrips,
    pub(crate) silence: Duration,
    pub(crate) idle_silence: Duration,
    pub(crate) patience: Duration,
    pub(crate) claim_spread: Duration,
    pub(crate) claim_wait: Duration,
    /// The interval between the leader's liveness checks of the members.
    pub(crate) sweep: Duration,
    /// The number of consecutive liveness checks at which a voter must be lagging before it is
    /// replaced.
    pub(crate) lagging_sweeps: u8,
    pub(crate) join_every: Duration,
    pub(crate) state_wait: Duration,
    pub(crate) want_every: Duration,
}

impl Timeouts {
    pub(crate) fn new(settings: &Settings, round_trips: RoundTrips) -> Self {
        let (RoundTrips { leader, quorum, farthest }, longest) =
            (round_trips, round_trips.longest());
        // A heartbeat and its repair. A path's delay alone does not widen the pauses between them.
        let idle_silence = settings.idle_silence.max(settings.idle_beat + leader.saturating_mul(2));
        // A keeper may miss two.
        let sweep = settings.idle_beat.max(longest);
        let lagging_sweeps =
            farthest.saturating_mul(LAG_ROUND_TRIPS).as_nanos() / sweep.as_nanos().max(1);
        Self {
            round_trips,
            // A message to the leader, its entry, and one repair.
            silence: settings.silence.max(leader.saturating_mul(3).min(idle_silence)),
            idle_silence,
            // The same, and the quorum's acknowledgments with one repair.
            patience: settings.patience.max(longest.saturating_mul(6)),
            claim_spread: settings.claim_spread.max(quorum),
            claim_wait: settings.claim_wait.max(quorum.saturating_mul(2)),
            sweep,
            lagging_sweeps: u8::try_from(lagging_sweeps)
                .unwrap_or(u8::MAX)
                .min(settings.absent_beats / 2),
            join_every: settings.join_every.max(longest),
            state_wait: settings.state_wait.max(longest.saturating_mul(6)),
            want_every: settings.want_every.max(longest),
        }
    }
}
