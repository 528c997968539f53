//! Finds this agent's batches in the node's history, which is ordered by time.

use std::collections::BTreeMap;

use spinglass::gateway::Index;

use super::cache::Batch;
use crate::protocol::wire::{MessageId, RunId};

/// A batch gets a bookmark after so many bytes or so much time without one. That bounds what a
/// read passes over, and what a start reads.
const SPACING_BYTES: usize = 256 << 10;
const SPACING_MS: i64 = 60_000;
const NANOS_PER_MS: u64 = 1_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Place {
    pub(super) index: Index,
    pub(super) published_ms: i64,
}

#[derive(Debug, Default)]
pub(super) struct Bookmarks {
    /// By the id of their batch's first message.
    places: BTreeMap<MessageId, Place>,
    /// The bytes that were recorded since the last bookmark.
    unmarked_bytes: usize,
    /// The bookmarks that the sessions file lacks.
    unsaved: Vec<MessageId>,
    recovered_from: Index,
}

impl Bookmarks {
    /// Notes that a read from `index` finds a batch, which follows all that were noted so far.
    pub(super) fn on_recorded(&mut self, batch: &Batch, index: Index) {
        let last = self.before((batch.run, batch.first));
        self.unmarked_bytes += batch.bytes.len();
        if self.unmarked_bytes >= SPACING_BYTES
            || last.is_none_or(|it| batch.published_ms - it.published_ms >= SPACING_MS)
        {
            self.unmarked_bytes = 0;
            let place = Place { index, published_ms: batch.published_ms };
            self.insert((batch.run, batch.first), place);
        }
    }

    pub(super) fn insert(&mut self, id: MessageId, place: Place) {
        self.places.insert(id, place);
        self.unsaved.push(id);
    }

    /// The last bookmark of a message's run that is not after the message.
    fn before(&self, (run, sequence): MessageId) -> Option<Place> {
        self.places.range((run, 0)..=(run, sequence)).next_back().map(|(_, place)| *place)
    }

    /// The index from which a read finds a message, or else what is left of its run after it.
    pub(super) fn index_of(&self, (run, sequence): MessageId) -> Option<Index> {
        let later = || self.places.range((run, sequence)..=(run, u64::MAX)).next();
        self.before((run, sequence)).or_else(|| later().map(|(_, it)| *it)).map(|it| it.index)
    }

    /// The index from which a start finds the batches that the sessions file does not know of.
    pub(super) fn begin_recovery(&mut self) -> Index {
        self.recovered_from = self.places.values().map(|place| place.index).max().unwrap_or(0);
        self.recovered_from
    }

    /// When the batch with this first message was published, if its record was `made` at that
    /// index. Indices of one run follow its monotonic clock.
    pub(super) fn published_ms(&self, id: MessageId, made: Index) -> Option<i64> {
        let place = self.before(id)?;
        let later_ms = made.saturating_sub(place.index) / NANOS_PER_MS;
        Some(place.published_ms.saturating_add_unsigned(later_ms))
    }

    /// Like [`Cache::start_since`](super::cache::Cache::start_since), but it may begin earlier.
    pub(super) fn start_since(&self, run: RunId, since_ms: i64) -> Option<(u64, Option<i64>)> {
        let mut start = None;
        for ((_, first), place) in self.places.range((run, 0)..=(run, u64::MAX)).rev() {
            start = Some((*first, (*first > 0).then_some(place.published_ms)));
            if place.published_ms < since_ms {
                break;
            }
        }
        start
    }

    /// Drops the bookmarks that lead only to records before `oldest`.
    pub(super) fn forget_before(&mut self, oldest: Index) {
        while self.places.values().nth(1).is_some_and(|next| next.index <= oldest) {
            self.places.pop_first();
        }
    }

    /// Returns the bookmarks to save: those added since the last call, or all if `all` is set.
    /// While sessions have yet to get recovered batches, another start must find those again, so
    /// no later bookmark is saved.
    pub(super) fn take_unsaved(
        &mut self,
        all: bool,
        is_recovering: bool,
    ) -> Vec<(MessageId, Place)> {
        let mut ids = std::mem::take(&mut self.unsaved);
        if all {
            ids = self.places.keys().copied().collect();
        }
        let mut saved = Vec::new();
        for id in ids {
            match self.places.get(&id) {
                Some(place) if is_recovering && place.index > self.recovered_from => {
                    self.unsaved.push(id);
                }
                Some(place) => saved.push((id, *place)),
                None => (),
            }
        }
        saved
    }
}
