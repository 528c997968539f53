//! Identifiers of members, incarnations, terms, log positions and packets.

use core::fmt;

/// A member's name, as in the rest of Spinglass: the hash of its public key.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MemberId(pub [u8; 16]);

/// The number of a member's incarnation. It is greater after each restart.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Incarnation(pub u64);

/// Identifies one run of a member, from a start to the next stop: its id and its incarnation
/// number.
///
/// Groups consist of incarnations, not of members: a restarted process remembers no vote, so it
/// must not pass for the keeper that it was.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MemberIncarnation {
    /// The member's id, which stays the same across restarts.
    pub member: MemberId,
    /// The member's incarnation number.
    pub incarnation: Incarnation,
}

/// An election term. Each term has at most one leader (sequencer).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Term(pub u64);

/// The number of an entry of the log, from 1. Index 0 is the position before the first entry.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Index(pub u64);

/// A member's index in the group. Each join takes a new one, so the member with the lowest index is
/// the oldest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MemberIndex(pub u32);

/// An entry's term and index.
///
/// As the last entry of a log it shows how far that log reaches: the greater one has every
/// committed entry that the other has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Reach {
    /// The term in which the entry was written.
    pub epoch: Term,
    /// The entry's index.
    pub index: Index,
}

/// A half-open range, `from..until`, of packet sequence numbers in one sender's stream.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Packets {
    /// The sequence number of the first packet in the range.
    pub from: u64,
    /// The exclusive end of the range of sequence numbers.
    pub until: u64,
}

/// Identifies one creation or forced recovery of a group, like a cluster id, so that two groups on
/// the same topic are never confused.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Generation {
    /// The group's generation number: 1 at creation, incremented by each forced recovery, and 0 if
    /// no group exists yet.
    pub number: u16,
    /// The leader that created or recovered the group. If it may have created groups before, its id
    /// is offset here so that each group has a distinct identity.
    pub founder: MemberIncarnation,
}

/// A member's public key and its Ed25519 signature, made and verified by the host. The key is there
/// because others may not know the member.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Signature(pub [u8; SIGNATURE_BYTES]);

/// Bytes of a public key and a signature.
pub const SIGNATURE_BYTES: usize = 32 + 64;

impl Term {
    /// The next term, saturating at `u64::MAX`.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }
}

impl Index {
    /// The next log index, saturating at `u64::MAX`.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }

    /// The index `count` entries later.
    #[must_use]
    pub const fn plus(self, count: u64) -> Self {
        Self(self.0.saturating_add(count))
    }

    /// How many entries this index is after `earlier`; 0 if it is not.
    #[must_use]
    pub fn since(self, earlier: Self) -> usize {
        usize::try_from(self.0.saturating_sub(earlier.0)).unwrap_or(usize::MAX)
    }
}

impl Packets {
    /// Whether the range contains no packets.
    #[must_use]
    pub const fn is_empty(self) -> bool {
        self.from >= self.until
    }

    /// Whether this range and `other` have a packet in common.
    #[must_use]
    pub const fn overlaps(self, other: Self) -> bool {
        self.from < other.until && other.from < self.until
    }
}

impl Generation {
    /// Whether this group must dissolve on meeting the rival `other`. The one with fewer forced
    /// recoveries yields; on a tie, the one whose founder started later.
    #[must_use]
    pub fn yields_to(self, other: Self) -> bool {
        let rank = |it: Self| (u16::MAX - it.number, it.founder.incarnation, it.founder.member);
        rank(other) < rank(self)
    }
}

impl Default for Signature {
    fn default() -> Self {
        Self([0; SIGNATURE_BYTES])
    }
}

impl fmt::Debug for MemberId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [a, b, c, d, ..] = self.0;
        write!(formatter, "{:08x}", u32::from_be_bytes([a, b, c, d]))
    }
}

impl fmt::Debug for MemberIncarnation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:?}@{}", self.member, self.incarnation.0)
    }
}

impl fmt::Debug for Signature {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Signature(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_one_of_two_competing_consensus_group_generations_takes_precedence() {
        let generation = |number, incarnation| {
            let member = MemberId([number as u8; 16]);
            let founder = MemberIncarnation { member, incarnation: Incarnation(incarnation) };
            Generation { number, founder }
        };
        let (early, late, recovered) = (generation(1, 5), generation(1, 6), generation(2, 9));
        assert!(late.yields_to(early) && !early.yields_to(late));
        assert!(early.yields_to(recovered) && !recovered.yields_to(early));
        assert!(!early.yields_to(early));
    }
}
