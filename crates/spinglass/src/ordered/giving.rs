//! When the parts of a state leave, and how large they are. They share the node's pace with its
//! other messages, which must not wait long behind them.

use std::time::Duration;

use super::states::PART_BYTES;
use crate::inbox::Load;

/// A part has what the pace brings in this time, and leaves once no more than that waits.
const PART_MILLIS: u64 = 4;
const PART_BYTES_MIN: usize = 1 << 10;
/// The time after which a part leaves though more waits: other senders may never pause.
const STARVES_AFTER: Duration = Duration::from_millis(20);
/// The time after which the node's queue is looked at again.
pub(super) const AGAIN_AFTER: Duration = Duration::from_millis(1);

/// The time at which the last part left.
#[derive(Debug, Default)]
pub(super) struct Giving(Duration);

impl Giving {
    /// The size of a part that may leave now.
    pub(super) fn next(&mut self, now: Duration, load: Load) -> Option<usize> {
        let soon = usize::try_from(load.pace / 1_000 * PART_MILLIS).unwrap_or(usize::MAX);
        let soon = soon.max(PART_BYTES_MIN);
        if load.bytes > soon && now < self.0 + STARVES_AFTER {
            return None;
        }
        self.0 = now;
        Some(soon.min(PART_BYTES))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_follow_the_pace_and_give_way_for_a_while() {
        let mut giving = Giving::default();
        let mut next =
            |ms, bytes, pace| giving.next(Duration::from_millis(ms), Load { bytes, pace });
        assert_eq!(next(100, 0, 64_000), Some(PART_BYTES_MIN));
        assert_eq!(next(101, 0, u64::MAX), Some(PART_BYTES));
        assert_eq!(next(102, 4_000, 1_000_000), Some(4_000));
        assert_eq!(next(103, 4_001, 1_000_000), None);
        assert_eq!(next(122, 4_001, 1_000_000), Some(4_000));
    }
}
