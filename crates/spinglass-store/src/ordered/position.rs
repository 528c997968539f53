//! The position of a message in its group's order.

use std::fmt;

/// The number of low bits in a `Position` that count messages. The high bits hold the group's
/// generation.
const COUNT_BITS: u32 = 48;

/// The position of a message in its group's order: the same at every member, and greater than that
/// of every message before it. So it serves as a fencing token.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position(pub u64);

impl Position {
    /// The position after this one.
    pub(super) const fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }

    /// The number of times that the group was recovered from a lost quorum before this position.
    pub(crate) const fn recoveries(self) -> u64 {
        self.0 >> COUNT_BITS
    }

    /// The first position in the total order after the group has been recovered from a lost quorum
    /// `recoveries` times.
    pub(crate) const fn after_recoveries(recoveries: u64) -> Self {
        Self(recoveries << COUNT_BITS)
    }

    /// The same position in a later generation of the group, above all positions of earlier ones.
    pub(super) const fn in_generation(self, generation: u16) -> Self {
        let count = self.0 & ((1 << COUNT_BITS) - 1);
        // The first generation needs no bits, so that positions are small numbers.
        Self((generation.saturating_sub(1) as u64) << COUNT_BITS | count)
    }
}

impl fmt::Display for Position {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn total_order_positions_increase_across_messages_and_group_generations() {
        let first = Position::default().in_generation(1).next();
        assert_eq!(first.to_string(), "1");
        let recovered = first.in_generation(2);
        assert!(first.next() < recovered && recovered < recovered.next());
        assert_eq!(recovered.in_generation(2), recovered);
    }
}
