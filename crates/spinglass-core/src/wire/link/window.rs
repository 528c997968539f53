//! Replay windows: the counters of a boot that were seen.

use alloc::boxed::Box;

/// The size of a full replay window, in datagram counters. It must cover the datagrams that wait in
/// one socket's receive buffer while another is read: 4 MiB / 576 B.
const WINDOW_COUNTERS: u64 = 8192;
/// The maximum value of a datagram's 48-bit counter.
const COUNTER_MAX: u64 = (1 << 48) - 1;
const WINDOW_WORDS: usize = (WINDOW_COUNTERS / 64) as usize;
/// The size of the compact replay window, in counters, used for peers that have sent little. It
/// saves memory in a member that gossips with thousands of others.
const SMALL_WINDOW_COUNTERS: u64 = u128::BITS as u64;
/// The number of datagrams from a peer after which its compact replay window is upgraded to a full
/// one.
const SMALL_WINDOW_DATAGRAMS: u8 = 64;

/// A sliding replay window that records which of a sender's datagram counters were seen. Counters
/// below the window count as seen.
#[derive(Debug)]
pub enum Window {
    /// A compact 128-counter replay window, for a peer that has sent few datagrams.
    Small {
        /// The exclusive end of the replay window: one above the highest datagram counter seen.
        end: [u8; 6],
        /// The number of datagrams received so far, which decides when to upgrade to a full replay
        /// window.
        datagrams: u8,
        /// A little-endian bitmap of the counters seen, where bit 0 stands for the highest.
        bits: [u8; 16],
    },
    /// A full-size, heap-allocated replay window, for a peer that has sent many datagrams.
    Large(Box<Large>),
}

/// A full-size replay window, which tracks a sender's last 8,192 datagram counters.
#[derive(Debug)]
pub struct Large {
    /// The exclusive end of the replay window: one above the highest datagram counter seen.
    end: u64,
    /// A circular bitmap in which bit `counter % WINDOW_COUNTERS` is set if that counter was seen.
    words: [u64; WINDOW_WORDS],
    /// Datagram counters below this are rejected as replays, since they had already left the
    /// compact replay window that this one replaced.
    floor: u64,
}

impl Default for Window {
    fn default() -> Self {
        Self::Small { end: [0; 6], datagrams: 0, bits: [0; 16] }
    }
}

impl Window {
    /// Whether a datagram with `counter` counts as a replay: it was already seen, or is older than
    /// the replay window.
    #[must_use]
    pub fn contains(&self, counter: u64) -> bool {
        match self {
            Self::Small { end, bits, .. } => {
                let Some(age) = wide(*end).checked_sub(counter + 1) else { return false };
                age >= SMALL_WINDOW_COUNTERS || u128::from_le_bytes(*bits) >> age & 1 == 1
            }
            Self::Large(large) => {
                let Some(age) = large.end.checked_sub(counter + 1) else { return false };
                counter < large.floor || age >= WINDOW_COUNTERS || large.contains(counter)
            }
        }
    }

    /// Marks a datagram's `counter` as seen in the replay window.
    pub fn insert(&mut self, counter: u64) {
        let Self::Small { end, datagrams, bits } = self else {
            if let Self::Large(large) = self {
                large.insert(counter);
            }
            return;
        };
        let (old_end, seen) = (wide(*end), u128::from_le_bytes(*bits));
        let advance = (counter + 1).saturating_sub(old_end);
        *datagrams += 1;
        if *datagrams > SMALL_WINDOW_DATAGRAMS || counter >= COUNTER_MAX {
            let mut large = Box::new(Large::of(seen, old_end));
            large.insert(counter);
            *self = Self::Large(large);
            return;
        }
        let new_end = old_end.max(counter + 1);
        let seen = seen.checked_shl(u32::try_from(advance).unwrap_or(u32::MAX)).unwrap_or(0);
        let age = new_end - 1 - counter;
        let own = if age < SMALL_WINDOW_COUNTERS { 1 << age } else { 0 };
        *bits = (seen | own).to_le_bytes();
        let [low @ .., _, _] = new_end.to_le_bytes();
        *end = low;
    }
}

const fn wide([a, b, c, d, e, f]: [u8; 6]) -> u64 {
    u64::from_le_bytes([a, b, c, d, e, f, 0, 0])
}

impl Large {
    /// Builds a full-size replay window from a compact one that ends at `end`. Counters older than
    /// the compact window stay rejected.
    fn of(bits: u128, end: u64) -> Self {
        let floor = end.saturating_sub(SMALL_WINDOW_COUNTERS);
        let mut large = Self { end, words: [0; WINDOW_WORDS], floor };
        for counter in large.floor..end {
            let age = end - 1 - counter;
            large.set(counter, bits >> age & 1 == 1);
        }
        large
    }

    fn insert(&mut self, counter: u64) {
        let advance = (counter + 1).saturating_sub(self.end);
        for skipped in 0..advance.min(WINDOW_COUNTERS) {
            self.set(counter - skipped, false);
        }
        self.set(counter, true);
        self.end = self.end.max(counter + 1);
    }

    fn position(counter: u64) -> (usize, u32) {
        let index = counter % WINDOW_COUNTERS;
        ((index / 64) as usize, (index % 64) as u32)
    }

    fn contains(&self, counter: u64) -> bool {
        let (word, bit) = Self::position(counter);
        self.words.get(word).is_some_and(|word| word >> bit & 1 == 1)
    }

    fn set(&mut self, counter: u64, seen: bool) {
        let (word, bit) = Self::position(counter);
        if let Some(word) = self.words.get_mut(word) {
            *word = *word & !(1 << bit) | u64::from(seen) << bit;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::collections::BTreeSet;
    use proptest::prelude::*;

    proptest! {
        /// Checks the replay window against a set of all inserted counters: it must accept only new
        /// counters, and reject only inserted or old ones.
        #[test]
        fn the_replay_window_never_accepts_a_counter_twice(
            steps in prop::collection::vec((0_u64..40, 0_u64..9000), 1..400),
        ) {
            let mut window = Window::default();
            let mut seen = BTreeSet::new();
            let mut base = 0;
            for (forward, back) in steps {
                base += forward * forward;
                let counter = base.saturating_sub(back);
                if window.contains(counter) {
                    let old = seen.last().is_some_and(|last| last - counter >= 127);
                    prop_assert!(seen.contains(&counter) || old);
                } else {
                    prop_assert!(!seen.contains(&counter), "accepted {counter} twice");
                    window.insert(counter);
                    seen.insert(counter);
                }
            }
        }
    }

    #[test]
    fn a_busy_senders_replay_window_grows_to_full_size() {
        let mut window = Window::default();
        for counter in (0..20_000).step_by(2) {
            assert!(!window.contains(counter));
            window.insert(counter);
        }
        assert!(!window.contains(19_998 - 8191 + 2), "odd counters in the window are new");
        assert!(window.contains(19_998 - 8192), "older ones are refused");
        assert!(window.contains(19_998 - 8193), "odd ones too");
    }
}
