//! Timing and size of snapshot chunks. They leave space in the node's send queue for other
//! messages, which overtake them there.

use std::time::Duration;

use super::chunks::PART_BYTES;

/// The number of equal parts into which snapshot pacing divides the node's send queue. A snapshot
/// chunk fills at least one part, and leaves two free.
const SHARES: usize = 8;
/// The delay after which a snapshot chunk is sent even though other traffic fills the send queue,
/// to prevent starvation.
const STARVES_AFTER: Duration = Duration::from_millis(20);
/// The interval for rechecking whether the send queue has space for the next snapshot chunk.
pub(crate) const AGAIN_AFTER: Duration = Duration::from_millis(1);

/// Paces snapshot chunks so that they leave send queue space for other traffic. Holds the time of
/// the last chunk.
#[derive(Debug, Default)]
pub(crate) struct SnapshotPacing(Duration);

impl SnapshotPacing {
    /// The size of the chunk that may be sent now, given the queue's length and its limit `most`.
    pub(crate) fn next(&mut self, now: Duration, waiting: usize, most: usize) -> Option<usize> {
        let share = (most / SHARES).clamp(1, PART_BYTES);
        let free = most.saturating_sub(waiting + 2 * (most / SHARES));
        let is_starved = waiting > most - most / SHARES && now >= self.0 + STARVES_AFTER;
        if free < share && !is_starved {
            return None;
        }
        self.0 = now;
        Some(free.clamp(share, PART_BYTES))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshot_chunks_leave_send_queue_space_for_other_traffic_but_are_not_starved() {
        let mut pacing = SnapshotPacing::default();
        let mut next = |ms, waiting, most| pacing.next(Duration::from_millis(ms), waiting, most);
        assert_eq!(next(100, 0, 64_000), Some(48_000));
        assert_eq!(next(101, 40_000, 64_000), Some(8_000));
        assert_eq!(next(200, 48_000, 64_000), None, "these may be its own parts");
        assert_eq!(next(201, 0, 20 << 20), Some(PART_BYTES));
        assert_eq!(next(202, 64_000, 64_000), None);
        assert_eq!(next(221, 64_000, 64_000), Some(8_000));
    }
}
