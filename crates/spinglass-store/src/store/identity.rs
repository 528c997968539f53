//! A store's identity, and the replicated facts that decide between two stores that meet.
//!
//! Each store *freezes* its [`Rank`] by a command and announces it. A store gives way, again by a
//! command, only to a higher rank than its own frozen one. A frozen rank only rises until no rival
//! has been seen for a while, so stores never give way to each other in a cycle.

use std::cmp::Reverse;
use std::fmt;

use serde::{Deserialize, Serialize};
use spinglass_core::crypto::Domain;
use spinglass_order::Generation;

/// The maximum number of replaced stores that a store remembers. The oldest are forgotten.
const ABSORBED_MAX: usize = 16;

/// The unique id of a store, chosen at random when the store is created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct StoreId(pub(super) u64);

impl StoreId {
    /// The placeholder id for any store in the legacy format, which has no id of its own.
    pub(super) const LEGACY: Self = Self(0);

    pub(super) fn random() -> Self {
        Self(spinglass_node::env::random().max(1))
    }

    /// Derives a store id from a consensus group's generation. A legacy store gets this id when its
    /// format is upgraded.
    pub(super) fn of(generation: Generation) -> Self {
        let Generation { number, founder } = generation;
        let text =
            [&number.to_le_bytes()[..], &founder.member.0, &founder.incarnation.0.to_le_bytes()];
        let hash = spinglass_crypto::hash(Domain::Piece, &text.concat()).0;
        Self(hash.first_chunk().copied().map_or(1, u64::from_le_bytes).max(1))
    }
}

impl fmt::Display for StoreId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:016x}", self.0)
    }
}

/// The figures that decide which store survives when two separately created stores meet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Rank {
    /// The number of the store's voting replicas, excluding programs without persistent state.
    pub(super) keepers: u8,
    pub(super) writes: u64,
    pub(super) id: StoreId,
}

impl Rank {
    /// Whether the store with this rank survives a merge with a separately created store of rank
    /// `other`.
    pub(super) fn beats(self, other: Self) -> bool {
        let key = |it: Self| (it.writes > 0, it.keepers, it.writes, Reverse(it.id));
        key(self) > key(other)
    }
}

/// The record of a store that this store has replaced, and whose agents it has taken over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Absorbed {
    pub(super) id: StoreId,
    /// Whether the former store is known to have ended. Otherwise an operator only presumed it
    /// dead.
    pub(super) has_ended: bool,
    /// The number of the superseded store's writes that this store includes: 0, unless this store
    /// was recovered from a copy of it.
    pub(super) writes_kept: u64,
    /// Whether the superseded store had writes that were backed up but not merged, and the operator
    /// has not dismissed the alarm about them.
    pub(super) is_alarming: bool,
}

impl Absorbed {
    /// The record by which a store replaces lost ones whose ids the operator's agent did not know.
    pub(super) const UNKNOWN: Self = Self::presumed_lost(StoreId::LEGACY);

    /// A store that an operator has declared lost, and of which nothing was kept.
    pub(super) const fn presumed_lost(id: StoreId) -> Self {
        Self { id, has_ended: false, writes_kept: 0, is_alarming: false }
    }
}

/// The replicated metadata of a store, such as its id and the stores that it has superseded. Legacy
/// stores have none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Identity {
    pub(super) id: StoreId,
    /// Whether the new store accepts client requests, which it does once enough agents know of it.
    pub(super) is_open: bool,
    /// The offset added to a log position to get the store revision.
    pub(super) base: u64,
    /// The number of key changes and lock grants so far, used to rank rival stores.
    pub(super) writes: u64,
    /// The number of recoveries from quorum loss, and the store's write count at the last one.
    pub(super) recovered: (u64, u64),
    pub(super) frozen: Option<Rank>,
    /// The store that superseded this one. Once it is set, no command changes the state.
    pub(super) successor: Option<StoreId>,
    pub(super) absorbed: Vec<Absorbed>,
}

impl Identity {
    pub(super) const fn new(id: StoreId) -> Self {
        Self {
            id,
            is_open: false,
            base: 0,
            writes: 0,
            recovered: (0, 0),
            frozen: None,
            successor: None,
            absorbed: Vec::new(),
        }
    }

    /// Returns the recovery count and the write count at the last recovery, given that the
    /// consensus group has had `recoveries` recoveries.
    pub(super) const fn recovered_by(&self, recoveries: u64) -> (u64, u64) {
        if recoveries > self.recovered.0 { (recoveries, self.writes) } else { self.recovered }
    }

    pub(super) fn freeze(&mut self, keepers: u8) {
        let rank = Rank { keepers, writes: self.writes, id: self.id };
        if self.frozen.is_none_or(|frozen| rank.beats(frozen)) {
            self.frozen = Some(rank);
        }
    }

    /// Marks this store as superseded if `rival` has the higher rank. A legacy rival has no rank,
    /// and supersedes only a store without writes.
    pub(super) fn give_way(&mut self, rival: Rank) {
        if let Some(Rank { keepers, writes: 0, .. }) = self.frozen {
            // The first write counts, also if it came after the figures were frozen.
            self.freeze(keepers);
        }
        let loses = match rival.id {
            StoreId::LEGACY => self.writes == 0,
            _ => self.frozen.is_some_and(|own| rival.beats(own)),
        };
        if loses {
            self.successor = Some(rival.id);
        }
    }

    pub(super) fn find(&self, id: StoreId) -> Option<&Absorbed> {
        self.absorbed.iter().find(|absorbed| absorbed.id == id)
    }

    /// Whether this store has a record of `former` that says all that matters of it.
    pub(super) fn has_recorded(&self, former: &Absorbed) -> bool {
        self.find(former.id).is_some_and(|it| {
            it.has_ended || !former.has_ended && (it.is_alarming || !former.is_alarming)
        })
    }

    pub(super) fn absorb(&mut self, former: Absorbed) {
        if let Some(known) = self.absorbed.iter_mut().find(|known| known.id == former.id) {
            known.has_ended |= former.has_ended;
            known.is_alarming |= former.is_alarming;
            return;
        }
        if self.absorbed.len() >= ABSORBED_MAX {
            let quiet = self.absorbed.iter().position(|absorbed| !absorbed.is_alarming);
            self.absorbed.remove(quiet.unwrap_or(0));
        }
        self.absorbed.push(former);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn rank(keepers: u8, writes: u64, id: u64) -> Rank {
        Rank { keepers, writes, id: StoreId(id) }
    }

    #[test]
    fn competing_stores_rank_by_any_writes_then_voter_count_then_write_count_then_lower_id() {
        let rising = [rank(5, 0, 1), rank(1, 1, 3), rank(1, 1, 2), rank(1, 9, 4), rank(3, 1, 5)];
        for pair in rising.windows(2) {
            assert!(pair[1].beats(pair[0]) && !pair[0].beats(pair[1]), "{pair:?}");
        }
    }

    #[test]
    fn a_store_is_superseded_only_by_a_rival_that_outranked_it_when_it_was_frozen() {
        let mut store = Identity::new(StoreId(7));
        store.give_way(rank(5, 9, 1));
        assert_eq!(store.successor, None, "its own figures are not frozen");
        store.freeze(3);
        store.writes = 2;
        store.give_way(rank(1, 1, 1));
        store.give_way(rank(5, 9, StoreId::LEGACY.0));
        assert_eq!((store.successor, store.frozen), (None, Some(rank(3, 2, 7))));
        store.freeze(1);
        store.writes = 100;
        store.give_way(rank(3, 3, 9));
        assert_eq!(store.successor, Some(StoreId(9)));
    }
}
