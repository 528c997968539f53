//! Loads: how busy a stream is, and how busy a stream a member accepts in full.
//!
//! A member with a limited receive rate can't wait until others learn that it is overloaded: a
//! storm of packets would have hit it by then. So each packet carries its stream's load, and each
//! row the highest load that its member accepts in full, the *ceiling*. All members compute from
//! both which of them take the packet: of a stream at twice its ceiling, a member takes an even
//! half of its share ([`Share::under`]).
//!
//! A packet's load also says whether it takes the narrow trees: codes of over 1 TB/s, which no
//! stream reaches, stand for the rates from 1 KB/s to 12 GB/s with that mark.
//!
//! [`Share::under`]: crate::interest::share::Share::under

use core::ops::Range;
use core::time::Duration;

use crate::time::Instant;

/// Steps per doubling on the logarithmic scale of data rates: one step is 19 %, and a byte covers
/// all 64-bit rates.
const STEPS: u8 = 4;
/// The factor `2^(step / 4)` for each step of the rate scale, in 16.16 fixed point.
const POWERS: [u64; STEPS as usize] = [65_536, 77_936, 92_682, 110_218];
/// The fraction of packets kept when a stream is downsampled because it exceeds a subscriber's rate
/// limit by 0 to 3 steps of 19 %, in 16.16 fixed point.
const SHARES: [u64; STEPS as usize] = [65_536, 55_109, 46_341, 38_968];
/// The codes of packets that take the narrow trees, and their distance from the plain codes.
const NARROW: Range<u8> = 160..u8::MAX;
const NARROW_OFFSET: u8 = 120;

/// A data rate in bytes per second, encoded logarithmically in one byte with four steps per
/// doubling.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Load(pub u8);

impl Load {
    /// The lowest data rate, which is within every member's per-stream rate limit.
    pub const NONE: Self = Self(0);
    /// The highest data rate. Used as a rate limit, it means unlimited.
    pub const ANY: Self = Self(u8::MAX);

    /// Encodes a data rate, rounding down to a step of the logarithmic scale.
    #[must_use]
    pub fn of(bytes_per_second: u64) -> Self {
        let Some(octave) = bytes_per_second.checked_ilog2() else { return Self::NONE };
        let mantissa = (u128::from(bytes_per_second) << 16 >> octave) as u64;
        let step = POWERS.iter().filter(|power| **power <= mantissa).count().saturating_sub(1);
        Self(octave as u8 * STEPS + step as u8)
    }

    /// Decodes the data rate to bytes per second.
    #[must_use]
    pub fn bytes_per_second(self) -> u64 {
        let power = POWERS.get(usize::from(self.0 % STEPS)).copied().unwrap_or_default();
        let bytes = u128::from(power) << (self.0 / STEPS) >> 16;
        u64::try_from(bytes).unwrap_or(u64::MAX)
    }

    /// Returns the base-2 logarithm of the data rate, rounded down.
    pub(crate) fn octave(self) -> u32 {
        (self.plain().0 / STEPS).into()
    }

    /// Whether a packet with this load takes the narrow trees.
    pub(crate) const fn is_narrow(self) -> bool {
        NARROW.start <= self.0 && self.0 < NARROW.end
    }

    /// A packet's load without the mark of the narrow trees.
    pub(crate) const fn plain(self) -> Self {
        if self.is_narrow() { Self(self.0 - NARROW_OFFSET) } else { self }
    }

    /// The same rate, with or without the mark of the narrow trees. The mark raises it to 1 KB/s,
    /// since a long message keeps the low rate of its first packet. Too high a rate gets no mark.
    pub(crate) fn marked(self, is_narrow: bool) -> Self {
        let narrow = self.plain().more(NARROW_OFFSET).max(Self(NARROW.start));
        if is_narrow && narrow.is_narrow() { narrow } else { self.plain() }
    }

    /// Returns this data rate raised by `steps` steps of about 19 % each.
    #[must_use]
    pub const fn more(self, steps: u8) -> Self {
        Self(self.0.saturating_add(steps))
    }

    /// Reduces the sampling fraction `share` in proportion to how far the stream's data rate `of`
    /// exceeds this rate limit.
    pub(crate) fn leaves(self, of: Self, share: u32) -> u32 {
        let steps = of.plain().0.saturating_sub(self.0);
        let part = SHARES.get(usize::from(steps % STEPS)).copied().unwrap_or_default();
        ((u64::from(share) * part) >> 16 >> (steps / STEPS)) as u32
    }
}

/// Number of time slots in the sliding window that measures a stream's data rate.
const SLOTS: usize = 10;
/// The duration of one slot of the sliding window that measures a stream's data rate.
const SLOT: Duration = Duration::from_millis(10);
/// Measurement windows per second; converts bytes per window to bytes per second.
const WINDOWS: u64 = 10;
/// Packets per window that the rate measurement ignores, so that two which happen to be close do
/// not look like a burst.
const FREE_PACKETS: u64 = 2;

/// Measures a stream's data rate at its sender, over a sliding window of 100 ms. With a much longer
/// window, a traffic spike would reach receivers before the measured rate reflects it.
#[derive(Debug, Default)]
pub(crate) struct LoadMeter {
    slots: [u64; SLOTS],
    /// The index of the latest time slot in which a packet was counted, numbered from the clock's
    /// epoch.
    last: u64,
    load: Load,
}

impl LoadMeter {
    /// Records a sent packet, and returns the stream's measured data rate. The result stays fixed
    /// within a message, so that its packets have the same receivers. It ignores a decrease of a
    /// single scale step, since each change makes all members recompute the receivers.
    pub(crate) fn note(&mut self, bytes: usize, is_in_message: bool, now: Instant) -> Load {
        let slot = now.as_nanos() / SLOT.as_nanos() as u64;
        for passed in self.last.max(slot.saturating_sub(SLOTS as u64)) + 1..=slot {
            for slot in self.slot_mut(passed) {
                *slot = 0;
            }
        }
        self.last = self.last.max(slot);
        for slot in self.slot_mut(self.last) {
            *slot += bytes as u64;
        }
        let counted = self.slots.iter().sum::<u64>().saturating_sub(FREE_PACKETS * bytes as u64);
        let load = Load::of(counted.saturating_mul(WINDOWS)).more(1);
        if !is_in_message && (load > self.load || load.more(1) < self.load) {
            self.load = load;
        }
        self.load
    }

    fn slot_mut(&mut self, slot: u64) -> impl Iterator<Item = &mut u64> {
        self.slots.iter_mut().skip((slot % SLOTS as u64) as usize).take(1)
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    #[test]
    fn a_data_rate_encodes_in_one_byte_within_20_percent() {
        for bytes in [1, 2, 3, 1_000, 48_000, 125_000_000, u64::MAX / 2] {
            let reported = Load::of(bytes).bytes_per_second();
            assert!(
                reported <= bytes && bytes - reported <= bytes / 5 + 1,
                "{bytes} as {reported}"
            );
            assert_eq!(Load::of(reported.max(bytes)), Load::of(bytes));
        }
        assert_eq!([Load::of(0), Load::of(1), Load::of(u64::MAX)], [Load(0), Load(0), Load::ANY]);
        assert!(
            (0..u8::MAX)
                .all(|load| { Load(load).bytes_per_second() <= Load(load + 1).bytes_per_second() })
        );
    }

    #[test]
    fn a_stream_at_twice_the_subscribers_rate_limit_is_downsampled_by_half() {
        let ceiling = Load::of(1_024);
        let left = |times: u64| ceiling.leaves(Load::of(1_024 * times), 1_000_000);
        assert_eq!([left(1), left(2), left(32)], [1_000_000, 500_000, 31_250]);
        assert_eq!(ceiling.leaves(ceiling.more(1), 1_000_000), 840_896);
        assert_eq!(Load::ANY.leaves(Load::ANY, 7), 7);
    }

    #[test]
    fn the_mark_of_the_narrow_trees_changes_neither_a_rate_nor_its_receivers() {
        for load in (Load::of(1 << 10).0..NARROW.start).map(Load) {
            let narrow = load.marked(true);
            assert_eq!(narrow.is_narrow(), load.bytes_per_second() < 13 << 30);
            assert_eq!([narrow.plain(), narrow.marked(false)], [load; 2]);
            assert_eq!(Load(70).leaves(narrow, 1_000), Load(70).leaves(load, 1_000));
        }
        assert_eq!(Load::NONE.marked(true), Load::of(1 << 10).marked(true));
    }

    #[test]
    fn a_streams_data_rate_is_measured_over_the_last_100_ms() {
        let mut meter = LoadMeter::default();
        let mut note =
            |bytes, ms: u64| meter.note(bytes, false, Instant::from_nanos(ms * 1_000_000));
        let steady: Vec<Load> = (0..100).map(|tick| note(1_000, tick * 10)).collect();
        let reported = steady.last().unwrap().bytes_per_second();
        assert!((80_000..120_000).contains(&reported), "{reported}");
        assert_eq!(steady[50], steady[99], "it does not waver");
        let storm: Vec<Load> = (0..100).map(|_| note(1_000, 1_000)).collect();
        assert!(storm[99] > steady[99].more(12), "{storm:?}");
        assert_eq!(
            [note(1_000, 5_000), note(1_000, 5_010)],
            [Load(1), Load(1)],
            "two are no storm"
        );
    }

    #[test]
    fn a_streams_measured_rate_does_not_rise_in_the_middle_of_a_multi_packet_message() {
        let mut meter = LoadMeter::default();
        let first = meter.note(1_000, false, Instant::START);
        assert!((0..100).all(|_| meter.note(1_000, true, Instant::START) == first));
        assert!(meter.note(1_000, false, Instant::START) > first.more(40));
    }
}
