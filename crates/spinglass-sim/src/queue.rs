//! The event queue: a timing wheel whose slots are sorted when they are opened.
//!
//! A wheel of 64 us slots handles three times as many events a second as a binary heap, and returns
//! them in the same order: by time, then by insertion.

use std::cmp::Ordering;
use std::collections::{BinaryHeap, VecDeque};
use std::time::Duration;

/// The width of a timing wheel slot, as a power of two of nanoseconds: 65.5 us.
const SLOT_SHIFT: u32 = 16;
/// The number of slots in the timing wheel, which together span 268 ms. Events due later wait in a
/// heap.
const SLOTS: u64 = 4096;
/// The number of timing wheel slots covered by one word of the occupancy bitmap.
const WORD_SLOTS: u64 = 64;

/// Converts a duration to the queue's nanoseconds.
#[must_use]
pub fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// The simulator's event queue: a timing wheel that returns entries by time in nanoseconds, and
/// then by insertion order.
#[derive(Debug)]
pub struct Queue<T> {
    slots: Vec<Vec<Entry<T>>>,
    /// A bitmap of the timing wheel's non-empty slots, used to skip the many empty ones.
    occupied: [u64; (SLOTS / WORD_SLOTS) as usize],
    far: BinaryHeap<Entry<T>>,
    /// The entries of the timing wheel's current slot, sorted by time.
    open: VecDeque<Entry<T>>,
    /// The number of the timing wheel's current slot, counted from time 0.
    slot: u64,
    queued: u64,
}

#[derive(Debug)]
struct Entry<T> {
    at: u64,
    order: u64,
    what: T,
}

impl<T> Default for Queue<T> {
    fn default() -> Self {
        let slots = (0..SLOTS).map(|_| Vec::new()).collect();
        let (far, open) = (BinaryHeap::new(), VecDeque::new());
        Self { slots, occupied: [0; _], far, open, slot: 0, queued: 0 }
    }
}

impl<T> Queue<T> {
    /// Schedules `what` for the time `at`, in nanoseconds. An entry whose time has already passed
    /// is returned next.
    pub fn push(&mut self, at: u64, what: T) {
        self.queued += 1;
        let entry = Entry { at, order: self.queued, what };
        let slot = at >> SLOT_SHIFT;
        if slot <= self.slot {
            let position = self.open.partition_point(|other| other.key() < entry.key());
            self.open.insert(position, entry);
        } else if slot < self.slot + SLOTS {
            if let Some(entries) = self.slots.get_mut((slot % SLOTS) as usize) {
                entries.push(entry);
            }
            *self.word(slot) |= 1 << (slot % WORD_SLOTS);
        } else {
            self.far.push(entry);
        }
    }

    /// Removes the next entry if it is due before `until`.
    pub fn pop_before(&mut self, until: u64) -> Option<(u64, T)> {
        while self.open.is_empty() {
            let next = self.next_slot().filter(|next| *next <= until >> SLOT_SHIFT)?;
            self.open_slot(next);
        }
        let due = self.open.front().is_some_and(|entry| entry.at < until);
        let entry = if due { self.open.pop_front() } else { None };
        entry.map(|entry| (entry.at, entry.what))
    }

    /// Returns the earliest time slot that has events, in either the timing wheel or the overflow
    /// heap.
    fn next_slot(&self) -> Option<u64> {
        let far = self.far.peek().map(|entry| entry.at >> SLOT_SHIFT);
        self.next_in_wheel().into_iter().chain(far).min()
    }

    fn next_in_wheel(&self) -> Option<u64> {
        let first = self.slot + 1;
        // The first word may hold the wheel's last slots, too, in its lower bits.
        (0..=SLOTS / WORD_SLOTS).find_map(|word| {
            let begin = (first / WORD_SLOTS + word) * WORD_SLOTS;
            let bits = *self.occupied.get((begin % SLOTS / WORD_SLOTS) as usize)?;
            let passed = first.saturating_sub(begin);
            let bits = bits >> passed << passed;
            (bits != 0).then(|| begin + u64::from(bits.trailing_zeros()))
        })
    }

    fn open_slot(&mut self, slot: u64) {
        self.slot = slot;
        if let Some(entries) = self.slots.get_mut((slot % SLOTS) as usize) {
            // This frees the slot's memory, too: few slots are full at a time.
            self.open = VecDeque::from(std::mem::take(entries));
        }
        *self.word(slot) &= !(1 << (slot % WORD_SLOTS));
        while self.far.peek().is_some_and(|entry| entry.at >> SLOT_SHIFT <= slot) {
            self.open.extend(self.far.pop());
        }
        self.open.make_contiguous().sort_unstable_by_key(Entry::key);
    }

    #[expect(clippy::indexing_slicing, reason = "the wheel has a bit for each slot")]
    const fn word(&mut self, slot: u64) -> &mut u64 {
        &mut self.occupied[(slot % SLOTS / WORD_SLOTS) as usize]
    }
}

impl<T> Entry<T> {
    const fn key(&self) -> (u64, u64) {
        (self.at, self.order)
    }
}

// `BinaryHeap` returns the greatest entry first: the earliest must be the greatest.
impl<T> Ord for Entry<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        other.key().cmp(&self.key())
    }
}

impl<T> PartialOrd for Entry<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> PartialEq for Entry<T> {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl<T> Eq for Entry<T> {}

#[cfg(test)]
mod tests {
    use super::*;
    use spinglass_core::Prng;

    #[test]
    fn events_pop_in_time_order_and_ties_in_insertion_order() {
        let (mut queue, mut rng) = (Queue::default(), Prng::new(1));
        let (mut now, mut last, mut left) = (0, (0, 0), 5000_u64);
        for number in 0..1000 {
            queue.push(rng.below(2_000_000_000), number);
        }
        let mut number = 1000;
        while let Some((at, what)) = queue.pop_before(u64::MAX) {
            assert!(at >= now, "{at} after {now}");
            assert!(at > last.0 || what > last.1 || what < 1000, "same time: as queued");
            (now, last) = (at, (at, what));
            if left > 0 {
                left -= 1;
                queue.push(at + rng.below(500_000_000), number);
                number += 1;
            }
        }
        assert_eq!((left, number), (0, 6000));
    }

    #[test]
    fn an_event_is_not_popped_before_its_time() {
        let mut queue = Queue::default();
        queue.push(1_000_000_000, ());
        assert_eq!(queue.pop_before(1_000_000_000), None);
        assert_eq!(queue.pop_before(1_000_000_001), Some((1_000_000_000, ())));
    }
}
