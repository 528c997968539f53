//! Quorums: a quorum is a majority.

use alloc::vec::Vec;

use crate::ids::Index;

/// How many of `count` are a majority.
pub(crate) const fn majority(count: usize) -> usize {
    count / 2 + 1
}

/// The highest log index that a majority has reached, given each voter's index. 0 if there are no
/// voters.
pub(crate) fn quorum_index(held: impl Iterator<Item = Index>) -> Index {
    let mut held: Vec<Index> = held.collect();
    held.sort_unstable_by(|a, b| b.cmp(a));
    let last_needed = majority(held.len()) - 1;
    held.get(last_needed).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_majority_is_more_than_half() {
        assert_eq!([1, 2, 3, 4, 5].map(majority), [1, 2, 2, 3, 3]);
    }

    #[test]
    fn the_quorum_index_is_the_highest_that_a_majority_holds() {
        let held = |indices: &[u64]| quorum_index(indices.iter().copied().map(Index)).0;
        assert_eq!(held(&[]), 0);
        assert_eq!(held(&[7]), 7);
        assert_eq!(held(&[7, 3]), 3);
        assert_eq!(held(&[1, 9, 5]), 5);
        assert_eq!(held(&[1, 9, 5, 6]), 5);
    }
}
