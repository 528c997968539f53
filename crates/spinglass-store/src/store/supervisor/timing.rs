//! The supervisor's times, as multiples of two periods.

use std::time::Duration;

/// The interval between turns while work is in progress.
pub(super) const TICK: Duration = Duration::from_millis(100);
/// The interval at which keepers report to the leader, and a released leader to all.
pub(super) const BEAT: Duration = Duration::from_secs(1);

/// A poll and its answer with one repair, not counting round trips.
pub(super) const ANSWER: Duration = TICK.saturating_mul(4);
/// The length of a poll that must reach every agent, also those that only send heartbeats.
pub(super) const POLL: Duration = BEAT.saturating_mul(2);
/// The age up to which an answer or a heartbeat counts.
pub(in crate::store) const FRESH: Duration = BEAT.saturating_mul(3);
/// The interval between the leader's beacons.
pub(super) const REPORT: Duration = BEAT.saturating_mul(4);
/// How long a condition must last to be more than a restart or an election.
pub(super) const SETTLE: Duration = FRESH.saturating_add(POLL);
/// The time after the last sign of a leader for which a store counts as working.
pub(super) const LIVE: Duration = REPORT.saturating_add(POLL);
/// The same if one of the leader's beacons was lost.
pub(super) const SILENCE: Duration = LIVE.saturating_add(REPORT);
