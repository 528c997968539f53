//! A sender's messages by number. Nearly all numbers follow each other, so they are kept in runs:
//! ten thousand messages a second cost each member a tenth less than in a map of single ones.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use spinglass_order::Packets;

/// A map of messages stored as contiguous ranges of sequence numbers, keyed by each range's first
/// number. No two ranges are adjacent.
#[derive(Debug, Default)]
pub(super) struct Runs(BTreeMap<u64, VecDeque<Bytes>>);

impl Runs {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Inserts a message unless its sequence number is present, and returns whether it did. Rejects
    /// `u64::MAX`, which no half-open range can include.
    pub(super) fn insert(&mut self, number: u64, bytes: Bytes) -> bool {
        let Some(next) = number.checked_add(1) else { return false };
        let before = self.0.range_mut(..=number).next_back();
        let before = before.map(|(first, run)| (first + run.len() as u64, run));
        let run = match before {
            Some((end, _)) if number < end => return false,
            Some((end, run)) if number == end => run,
            _ => self.0.entry(number).or_default(),
        };
        run.push_back(bytes);
        if let Some(mut behind) = self.0.remove(&next)
            && let Some((_, run)) = self.0.range_mut(..=number).next_back()
        {
            run.append(&mut behind);
        }
        true
    }

    /// Appends messages numbered consecutively from `first`, which must exceed every stored
    /// sequence number.
    pub(super) fn append(&mut self, first: u64, messages: Vec<Bytes>) {
        match self.0.last_entry().filter(|last| last.key() + last.get().len() as u64 == first) {
            Some(last) => last.into_mut().extend(messages),
            None => drop(self.0.insert(first, messages.into())),
        }
    }

    /// Iterates in order over the stored messages whose sequence numbers are in `packets`.
    pub(super) fn range(&self, packets: Packets) -> impl Iterator<Item = (u64, &Bytes)> {
        let Packets { from, until } = packets;
        let first = self.0.range(..=from).next_back().map_or(from, |(first, _)| *first);
        let runs = self.0.range(first..until.max(first));
        runs.flat_map(move |(first, run)| {
            let skipped = from.saturating_sub(*first);
            let index = usize::try_from(skipped).unwrap_or(usize::MAX).min(run.len());
            let left = usize::try_from(until.saturating_sub(*first)).unwrap_or(usize::MAX);
            let run = run.range(index..left.clamp(index, run.len()));
            (first + index as u64..).zip(run)
        })
    }

    fn first(&self, packets: Packets) -> Option<u64> {
        self.range(packets).next().map(|(number, _)| number)
    }

    /// Removes the messages with these numbers, and returns them.
    pub(super) fn remove(&mut self, packets: Packets) -> Vec<Bytes> {
        let mut removed = Vec::new();
        while let Some(number) = self.first(packets) {
            let Some((&first, _)) = self.0.range(..=number).next_back() else { break };
            let Some(mut run) = self.0.remove(&first) else { break };
            if number > first {
                let rest = run.split_off(usize::try_from(number - first).unwrap_or(run.len()));
                self.0.insert(first, std::mem::replace(&mut run, rest));
            }
            let count = usize::try_from(packets.until - number).unwrap_or(usize::MAX);
            let count = count.min(run.len());
            removed.extend(run.drain(..count));
            if !run.is_empty() {
                self.0.insert(number + count as u64, run);
            }
        }
        removed
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Under random inserts and removals, `Runs` holds the same messages as a plain map keyed
        /// by sequence number.
        #[test]
        fn messages_stored_in_contiguous_ranges_behave_like_a_map_by_sequence_number(
            steps in prop::collection::vec((any::<bool>(), 0..40_u64, 0..9_u64), 0..60),
        ) {
            let (mut runs, mut map) = (Runs::default(), BTreeMap::new());
            for (is_new, from, count) in steps {
                let packets = Packets { from, until: from + count };
                if is_new {
                    for number in from..=from + count {
                        let bytes = Bytes::copy_from_slice(&number.to_le_bytes());
                        let was_free = map.insert(number, bytes.clone()).is_none();
                        prop_assert_eq!(runs.insert(number, bytes), was_free);
                    }
                } else {
                    let all = from..from + count;
                    let removed: Vec<Bytes> = all.filter_map(|at| map.remove(&at)).collect();
                    prop_assert_eq!(runs.remove(packets), removed);
                }
                let all = Packets { from: 0, until: u64::MAX };
                let held: Vec<_> = runs.range(all).map(|(at, bytes)| (at, bytes.clone())).collect();
                prop_assert_eq!(held, map.clone().into_iter().collect::<Vec<_>>());
                let some: Vec<u64> = runs.range(packets).map(|(at, _)| at).collect();
                let expected: Vec<u64> = map.range(from..from + count).map(|(at, _)| *at).collect();
                prop_assert_eq!(some, expected);
                let mut ends = runs.0.iter().map(|(at, run)| at + run.len() as u64);
                let touch = ends.any(|end| runs.0.contains_key(&end));
                prop_assert!(!touch && runs.0.values().all(|run| !run.is_empty()));
            }
        }
    }

    #[test]
    fn inserting_a_message_with_sequence_number_u64_max_is_rejected() {
        let mut runs = Runs::default();
        assert!(!runs.insert(u64::MAX, Bytes::new()) && runs.insert(u64::MAX - 1, Bytes::new()));
        assert_eq!(runs.remove(Packets { from: 0, until: u64::MAX }).len(), 1);
        assert!(runs.is_empty());
    }
}
