//! The copy that an agent keeps while it is out of the store's group.
//!
//! An operator can recover the store from it. When the agent is in a group again, the copy is
//! compared with that store: if it has writes that the store lacks, they are saved aside.

use std::sync::Arc;

use bytes::{Buf as _, Bytes};
use spinglass_order::Generation;

use super::codec;
use super::identity::{Absorbed, Identity, StoreId};
use super::signals::Signals;
use super::snapshot::Snapshot;
use super::state::State;

/// The first line of the file with a saved copy of the store. It is followed by a CRC-32 of the
/// rest, the generation (u64), the revision (u64), a flag for a superseded store (u8), and the
/// state.
const TAG: &[u8] = b"spinglass-store-copy v1\n";

#[derive(Debug)]
pub(super) struct Copy {
    pub(super) state: State,
    /// An id derived from the generation of the consensus group that this copy was taken from.
    pub(super) generation: StoreId,
    /// Whether the consensus group that this copy came from was superseded by another one.
    pub(super) is_displaced: bool,
    pub(super) origin: Origin,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// This agent's own replica.
    Replica,
    /// The log of a program that has ended. Its store may live on at other members.
    ProgramLog,
}

impl Copy {
    pub(super) fn id(&self) -> StoreId {
        self.state.identity.as_ref().map_or(self.generation, |identity| identity.id)
    }

    /// The id by which another store records that it has accounted for this copy. The agents of a
    /// store leave it when they find its own id there, and no program's log may cause that.
    fn recorded_id(&self) -> StoreId {
        match self.origin {
            Origin::Replica => self.id(),
            Origin::ProgramLog => StoreId(!self.id().0),
        }
    }

    /// Whether this copy includes all writes of `other`.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let identity = self.state.identity.as_ref();
        let kept = match identity.and_then(|it| it.find(other.recorded_id())) {
            _ if self.id() == other.id() => self.state.writes(),
            Some(former) => former.writes_kept,
            None => 0,
        };
        other.state.writes() <= kept
    }

    /// Returns the initial state of the new store `id`, which continues this copy.
    pub(super) fn resume(&self, id: StoreId, signals: Arc<Signals>) -> State {
        State::resumed(id, self.recorded_id(), &self.state, signals)
    }

    pub(super) fn keys(&self) -> Snapshot {
        Snapshot::of(self.state.history.last(), &self.state.entries, "")
    }

    pub(super) fn successor(&self) -> Option<StoreId> {
        self.state.identity.as_ref()?.successor
    }

    /// Whether this saved copy comes from a superseded consensus group, or from a store other than
    /// `known`.
    pub(super) fn is_foreign(&self, known: StoreId) -> bool {
        self.is_displaced || self.state.identity.as_ref().is_some_and(|it| it.id != known)
    }

    /// Builds the record of the superseded store that this saved copy came from, for the current
    /// store's metadata. Returns `None` if the copy is just an older state of the current store.
    pub(super) fn former(
        &self,
        identity: Option<&Identity>,
        generation: Generation,
    ) -> Option<Absorbed> {
        let recoveries = generation.number.saturating_sub(1).into();
        let generation = StoreId::of(generation);
        let own = self.state.identity.as_ref();
        let (id, kept) = if self.id() == identity.map_or(generation, |it| it.id) {
            let (own, present) = (own?.recovered, identity?.recovered_by(recoveries));
            // The two generations agree up to the recovery that parted them.
            let kept = if own.0 < present.0 { present.1 } else { own.1 };
            if self.generation == generation || self.state.writes() <= kept {
                return None;
            }
            (self.generation, kept)
        } else if own.is_some() || self.is_displaced {
            let id = self.recorded_id();
            (id, identity.and_then(|it| it.find(id)).map_or(0, |it| it.writes_kept))
        } else {
            // A legacy store has no id that would outlive a recovery.
            return None;
        };
        let (has_ended, is_alarming) = (self.successor().is_some(), self.state.writes() > kept);
        Some(Absorbed { id, has_ended, writes_kept: kept, is_alarming })
    }

    pub(super) fn clone(&self) -> Self {
        Self { state: self.state.copy(), ..*self }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let (generation, revision) = (self.generation.0, self.state.applied.0);
        let head =
            [&generation.to_le_bytes()[..], &revision.to_le_bytes(), &[self.is_displaced.into()]];
        let (head, state) = (head.concat(), codec::state(&self.state));
        let mut check = crc32fast::Hasher::new();
        check.update(&head);
        check.update(&state);
        [TAG, &check.finalize().to_le_bytes(), &head, &state].concat()
    }

    pub(super) fn read(file: &Bytes) -> Option<Self> {
        let mut rest = file.strip_prefix(TAG)?;
        if rest.try_get_u32_le().ok()? != crc32fast::hash(rest) {
            return None;
        }
        let (generation, applied) = (rest.try_get_u64_le().ok()?, codec::position(&mut rest)?);
        let (is_displaced, mut state) = (codec::flag(&mut rest)?, codec::read_state(rest)?);
        state.applied = applied;
        Some(Self { state, generation: StoreId(generation), is_displaced, origin: Origin::Replica })
    }
}
