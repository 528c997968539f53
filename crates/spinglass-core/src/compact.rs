//! Lists with little spare memory: an agent has several for each member that it has met, and a
//! simulator has a million agents.

use alloc::boxed::Box;
use alloc::vec::Vec;

/// A full list grows by an eighth of its length plus [`GROWTH_MIN`].
const GROWTH_PART: usize = 8;
const GROWTH_MIN: usize = 4;

/// Grows `list` by a small fraction if it is full, instead of letting its capacity double.
pub(crate) fn make_room<T>(list: &mut Vec<T>) {
    if list.len() == list.capacity() {
        list.reserve_exact(list.len() / GROWTH_PART + GROWTH_MIN);
    }
}

/// Number of items in each fixed-size chunk of a `Pieces` list.
const PIECE_ITEMS: usize = 8;

/// A list stored in fixed-size chunks that are never reallocated, so that a million lists can grow
/// concurrently without fragmenting the heap.
#[derive(Debug)]
pub(crate) struct Pieces<T> {
    pieces: Vec<Box<[Option<T>; PIECE_ITEMS]>>,
    len: usize,
}

impl<T> Pieces<T> {
    pub(crate) const fn new() -> Self {
        Self { pieces: Vec::new(), len: 0 }
    }

    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn get(&self, position: usize) -> Option<&T> {
        self.pieces.get(position / PIECE_ITEMS)?.get(position % PIECE_ITEMS)?.as_ref()
    }

    pub(crate) fn get_mut(&mut self, position: usize) -> Option<&mut T> {
        self.slot(position)?.as_mut()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.pieces.iter().flat_map(|piece| piece.iter()).flatten()
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.pieces.iter_mut().flat_map(|piece| piece.iter_mut()).flatten()
    }

    pub(crate) fn push(&mut self, item: T) {
        if self.len == self.pieces.len() * PIECE_ITEMS {
            make_room(&mut self.pieces);
            self.pieces.push(Box::new([const { None }; PIECE_ITEMS]));
        }
        if let Some(slot) = self.slot(self.len) {
            *slot = Some(item);
            self.len += 1;
        }
    }

    /// Removes an item; the last one takes its place.
    pub(crate) fn swap_remove(&mut self, position: usize) -> Option<T> {
        self.get(position)?;
        let last = self.slot(self.len - 1)?.take();
        self.len -= 1;
        if self.len.is_multiple_of(PIECE_ITEMS) {
            self.pieces.pop();
        }
        if position == self.len { last } else { core::mem::replace(self.slot(position)?, last) }
    }

    fn slot(&mut self, position: usize) -> Option<&mut Option<T>> {
        self.pieces.get_mut(position / PIECE_ITEMS)?.get_mut(position % PIECE_ITEMS)
    }
}

/// Finds an item's position in a list by 32 bits of its key, ideally hash bits. Several items may
/// have the same bits, so the caller compares the keys.
#[derive(Debug, Default)]
pub(crate) struct Index {
    /// The sorted index entries, each with key hash bits in its high bits and a list position in
    /// its low bits.
    entries: Vec<u32>,
}

/// The number of bits of an index entry that hold the list position; the others hold the key's
/// hash.
const POSITION_BITS: u32 = 20;
const POSITION_MASK: u32 = (1 << POSITION_BITS) - 1;
/// The minimum number of entries by which a full index grows: one cache line.
const ENTRIES_MORE: usize = 16;

impl Index {
    pub(crate) const fn new() -> Self {
        Self { entries: Vec::new() }
    }

    /// The list positions of the items with these key bits, in order, with occasional false
    /// positives.
    pub(crate) fn positions(&self, bits: u32) -> impl Iterator<Item = usize> {
        let front = front(bits);
        let first = self.entries.partition_point(|entry| *entry < front);
        let same = self.entries.iter().skip(first);
        let same = same.take_while(move |entry| *entry & !POSITION_MASK == front);
        same.map(|entry| (entry & POSITION_MASK) as usize)
    }

    pub(crate) fn insert(&mut self, bits: u32, position: usize) {
        self.add(front(bits) | narrow(position));
    }

    pub(crate) fn remove(&mut self, bits: u32, position: usize) {
        if let Ok(at) = self.entries.binary_search(&(front(bits) | narrow(position))) {
            self.entries.remove(at);
        }
    }

    /// Updates the index after a swap-remove on its list: drops `position`, and points the entry
    /// for `last` at it.
    pub(crate) fn swap_remove(&mut self, position: usize, last: usize) {
        let [position, last] = [position, last].map(narrow);
        self.entries.retain(|entry| entry & POSITION_MASK != position);
        let moved = self.entries.iter().position(|entry| entry & POSITION_MASK == last);
        if let Some(at) = moved {
            let entry = self.entries.remove(at);
            self.add(entry & !POSITION_MASK | position);
        }
    }

    fn add(&mut self, entry: u32) {
        if self.entries.len() == self.entries.capacity() {
            self.entries.reserve_exact(ENTRIES_MORE.max(self.entries.len() / GROWTH_PART));
        }
        let at = self.entries.partition_point(|other| *other < entry);
        self.entries.insert(at, entry);
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }
}

/// Hashes all 32 key bits into the high bits of an index entry.
const fn front(bits: u32) -> u32 {
    bits.wrapping_mul(0x9e37_79b9) & !POSITION_MASK
}

fn narrow(position: usize) -> u32 {
    let position = u32::try_from(position).ok().filter(|position| *position <= POSITION_MASK);
    position.expect("no list has more than 2^20 items")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_index_returns_all_positions_for_a_hash_after_inserts_and_removals() {
        let mut index = Index::new();
        for (position, bits) in [7, 3, 7, 9, 3, 7].into_iter().enumerate() {
            index.insert(bits, position);
        }
        assert_eq!(index.positions(7).collect::<Vec<_>>(), [0, 2, 5]);
        index.remove(7, 2);
        index.remove(9, 4);
        assert_eq!(index.positions(7).collect::<Vec<_>>(), [0, 5]);
        assert_eq!((index.positions(8).count(), index.len()), (0, 5));
        index.swap_remove(0, 5);
        assert_eq!(index.positions(7).collect::<Vec<_>>(), [0]);
        index.swap_remove(4, 4);
        assert_eq!(index.len(), 3);
    }

    #[test]
    fn a_chunked_list_behaves_like_a_vec() {
        let (mut pieces, mut list, mut seed) = (Pieces::new(), Vec::new(), 1_usize);
        for item in 0..1000 {
            seed = seed.wrapping_mul(25_214_903_917).wrapping_add(11);
            if seed >> 16 & 3 == 0 && !list.is_empty() {
                let position = (seed >> 20) % list.len();
                assert_eq!(pieces.swap_remove(position), Some(list.swap_remove(position)));
            } else {
                pieces.push(item);
                list.push(item);
            }
            assert!(pieces.iter().eq(&list) && pieces.len() == list.len());
            assert!(pieces.pieces.len() == list.len().div_ceil(PIECE_ITEMS));
        }
        assert_eq!((pieces.get(3), pieces.get(1000)), (list.get(3), None));
        assert_eq!(pieces.swap_remove(1000), None);
    }

    #[test]
    fn a_growing_list_keeps_its_unused_capacity_bounded() {
        let mut list = Vec::new();
        for item in 0..1000 {
            make_room(&mut list);
            list.push(item);
            assert!(list.capacity() <= list.len() + list.len() / GROWTH_PART + GROWTH_MIN);
        }
    }
}
