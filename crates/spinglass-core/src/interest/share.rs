//! Shares (`Rating`): which fraction of a topic's messages a subscriber takes (Gravitational
//! Gossip: Jenkins, Hopkinson, Birman, 2001; section 6 of the paper).
//!
//! The paper's mechanism gossips to a member as often as its share says, so chance decides what it
//! gets. Here a packet's number decides: each has a *rank* below one, and a member takes it if its
//! share is larger. So a sample is
//! - *nested*: the packets of a member that takes a fifth are among those of one that takes half,
//!   so it can request them there;
//! - *even in time*: ranks are a radical inverse (van der Corput, 1935) in the bases 5, 2, 5, 2, …,
//!   so a fifth is every fifth packet, a tenth every tenth, a hundredth every hundredth;
//! - *the same for all* members with the same share, without any messages about it.

use core::fmt;
use core::str::FromStr;

use crate::id::{StreamId, TopicId};
use crate::interest::load::Load;
use crate::rng::mix;

/// The fixed-point value of 1.0 for sampling fractions and thresholds: one million, or 5^6 * 2^6.
const ONE: u32 = 1_000_000;
const PAIRS: u32 = 6;

/// The fraction of a topic's messages that a subscriber receives, from none to all, in millionths.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Rating(u32);

/// The error for a sampling fraction that is not a number from 0 to 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NoShare;

impl fmt::Display for NoShare {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a rating is a share between 0 (nothing) and 1 (everything)")
    }
}

impl core::error::Error for NoShare {}

impl Rating {
    /// Selects all of a topic's messages, with the full delivery guarantees.
    pub const ALL: Self = Self(ONE);
    /// The sampling fraction that selects no messages.
    pub const NONE: Self = Self(0);
    /// A passive subscription, which receives all messages but does not count as subscriber
    /// [`Demand`](crate::Demand) for the topic.
    pub const PASSIVE: Self = Self(ONE - 1);

    /// Combines two subscribers' sampling fractions into one that covers both. The result is
    /// `PASSIVE` only if neither subscribes actively.
    #[must_use]
    pub fn union(self, other: Self) -> Self {
        match (self.min(other), self.max(other)) {
            (low, Self::PASSIVE) if low > Self::NONE && low < Self::PASSIVE => Self::ALL,
            (_, high) => high,
        }
    }

    /// Creates a sampling fraction from a number between 0 and 1, rounded to a millionth.
    ///
    /// # Errors
    /// The share is below 0, above 1, or not a number.
    pub fn new(share: f64) -> Result<Self, NoShare> {
        if !(0.0..=1.0).contains(&share) {
            return Err(NoShare);
        }
        // Rounded: `no_std` has no `round`, and it is not negative.
        Ok(Self((share * f64::from(ONE) + 0.5) as u32))
    }

    /// Creates a sampling fraction from a number of millionths.
    ///
    /// # Errors
    /// The share is above 1.
    pub const fn from_millionths(millionths: u32) -> Result<Self, NoShare> {
        if millionths > ONE { Err(NoShare) } else { Ok(Self(millionths)) }
    }

    /// The effective sampling fraction for `topic`: everything if the subscriber is passive or the
    /// id is marked [for all](TopicId::for_all) subscribers.
    #[must_use]
    pub fn of_topic(self, topic: TopicId) -> Self {
        let is_all = self == Self::PASSIVE || topic.is_for_all() && self > Self::NONE;
        if is_all { Self::ALL } else { self }
    }

    /// Returns the fraction of messages selected, in millionths.
    #[must_use]
    pub const fn millionths(self) -> u32 {
        self.0
    }

    /// Returns the sampling fraction as a number from 0 to 1.
    #[must_use]
    pub fn share(self) -> f64 {
        f64::from(self.0) / f64::from(ONE)
    }
}

impl Default for Rating {
    fn default() -> Self {
        Self::ALL
    }
}

impl fmt::Display for Rating {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.share())
    }
}

impl FromStr for Rating {
    type Err = NoShare;

    fn from_str(text: &str) -> Result<Self, NoShare> {
        text.parse().map_err(|_| NoShare).and_then(Self::new)
    }
}

/// The portion of a topic that a member receives: a sampling fraction, and a per-stream data rate
/// limit ([`Load`]). Streams above that limit are downsampled further.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Share {
    /// The fraction of messages received from streams whose data rate is at most `ceiling`.
    pub rating: Rating,
    /// The stream data rate above which the member receives a proportionally smaller fraction.
    pub ceiling: Load,
}

impl Share {
    /// Selects all messages, at any data rate.
    pub const ALL: Self = Self { rating: Rating::ALL, ceiling: Load::ANY };
    /// A subscription that selects none of a topic's messages.
    pub const NONE: Self = Self { rating: Rating::NONE, ceiling: Load::NONE };

    /// The fraction of messages received from a stream with the data rate `load`. A nonzero
    /// fraction never drops to zero.
    #[must_use]
    pub fn under(self, load: Load) -> Rating {
        if load <= self.ceiling {
            return self.rating;
        }
        Rating(self.ceiling.leaves(load, self.rating.0).max(1).min(self.rating.0))
    }

    /// Combines two subscriptions into one that selects at least every packet that either selects.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        let ceiling = match (self.rating, other.rating) {
            (_, Rating::NONE) => self.ceiling,
            (Rating::NONE, _) => other.ceiling,
            _ => self.ceiling.max(other.ceiling),
        };
        Self { rating: self.rating.max(other.rating), ceiling }
    }
}

/// Decides by sequence number which packets of one stream a sampling subscriber receives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sieve {
    share: Share,
    /// A per-stream offset added to sequence numbers before sampling. Without it, streams that send
    /// in step would be sampled at the same moments, in bursts.
    offset: u64,
}

impl Sieve {
    /// Creates the sampler that selects `share` of the packets of `stream`.
    #[must_use]
    pub fn new(share: Share, stream: &StreamId) -> Self {
        Self { share, offset: offset_of(stream) }
    }

    /// The sampling fraction and rate ceiling by which packets are selected.
    #[must_use]
    pub const fn share(&self) -> Share {
        self.share
    }

    /// The fraction of packets selected while the stream stays within the rate ceiling.
    #[must_use]
    pub const fn rating(&self) -> Rating {
        self.share.rating
    }

    /// Whether the sample includes the packet with this sequence number, ignoring the rate ceiling.
    #[must_use]
    pub fn takes(&self, sequence: u64) -> bool {
        self.is_within(sequence, self.share.rating)
    }

    /// Whether the sample includes the packet with this sequence number when the stream's data rate
    /// is `load`.
    #[must_use]
    pub fn bears(&self, sequence: u64, load: Load) -> bool {
        self.is_within(sequence, self.share.under(load))
    }

    fn is_within(&self, sequence: u64, fraction: Rating) -> bool {
        fraction == Rating::ALL || rank(self.offset.wrapping_add(sequence)) < fraction.0
    }
}

/// The properties of a packet that determine which subscribers receive it: its stream, its sequence
/// number and the stream's data rate.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PacketKey {
    pub(crate) stream: StreamId,
    pub(crate) sequence: u64,
    /// The stream's data rate, as the sender stated it in the packet.
    pub(crate) load: Load,
}

/// The packet's sampling threshold: only subscribers to a larger fraction of the topic receive it.
pub(crate) fn too_small(packet: &PacketKey) -> Rating {
    Rating(rank(offset_of(&packet.stream).wrapping_add(packet.sequence)))
}

fn offset_of(stream: &StreamId) -> u64 {
    let topic = u64::from_le_bytes(stream.topic.0);
    mix(u128::from_le_bytes(stream.sender.0), topic) % u64::from(ONE)
}

/// Maps a sequence number to its sampling threshold (rank) in millionths; a million consecutive
/// numbers have each rank once.
fn rank(number: u64) -> u32 {
    let (mut rest, mut rank, mut unit) = ((number % u64::from(ONE)) as u32, 0, ONE);
    for _ in 0..PAIRS {
        // Every other one of five first, so that two fifths are two and three packets apart.
        let fifth = rest % 5 * 3 % 5;
        unit /= 5;
        rank += fifth * unit;
        let half = rest / 5 % 2;
        unit /= 2;
        rank += half * unit;
        rest /= 10;
    }
    rank
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    fn sieve(share: f64) -> Sieve {
        let fraction = Rating::new(share).unwrap();
        Sieve::new(Share { rating: fraction, ceiling: Load::ANY }, &StreamId::default())
    }

    /// Returns the spacing between consecutive sequence numbers below `numbers` that are selected
    /// at the sampling fraction `share`.
    fn gaps(share: f64, numbers: u64) -> Vec<u64> {
        let sieve = sieve(share);
        let taken: Vec<u64> = (0..numbers).filter(|number| sieve.takes(*number)).collect();
        taken.windows(2).map(|pair| pair[1] - pair[0]).collect()
    }

    #[test]
    fn a_million_consecutive_sequence_numbers_cover_every_sampling_threshold() {
        let mut seen = alloc::vec![false; ONE as usize];
        for number in 7..7 + u64::from(ONE) {
            seen[rank(number) as usize] = true;
        }
        assert!(seen.iter().all(|seen| *seen));
    }

    #[test]
    fn sampling_selects_evenly_spaced_packets() {
        for (share, apart) in [(0.2, 5), (0.1, 10), (0.02, 50), (0.01, 100), (0.001, 1_000)] {
            assert!(gaps(share, 20_000).iter().all(|gap| *gap == apart), "{share}");
        }
        assert!(gaps(0.4, 1_000).iter().all(|gap| (2..=3).contains(gap)));
    }

    #[test]
    fn sampling_selects_the_requested_fraction_of_any_sequence_range() {
        for share in [0.01, 0.05, 0.1, 0.2, 0.25, 0.5, 0.75, 0.9, 1.0] {
            let sieve = sieve(share);
            for start in [0, 17, 123_456, 1 << 60] {
                let taken = (start..start + 10_000).filter(|at| sieve.takes(*at)).count();
                let off = (taken as f64 / 10_000.0 - share).abs();
                assert!(off < 0.000_5, "{share} from {start}: off by {off}");
            }
        }
    }

    #[test]
    fn a_smaller_packet_sample_is_a_subset_of_a_larger_one() {
        let (less, more) = (sieve(0.37), sieve(0.62));
        assert!((0..10_000).all(|number| !less.takes(number) || more.takes(number)));
        assert!((0..10_000).all(|number| !sieve(0.0).takes(number) && sieve(1.0).takes(number)));
    }

    /// The formula for a packet's sampling threshold (rank) is defined in docs/reference/wire.md.
    #[test]
    fn packet_sampling_thresholds_match_the_documented_formula() {
        for number in [0_u32, 5, 123_456, 999_999, 700_001] {
            let digit = |at: u32| number / 10_u32.pow(at) % 10;
            let worth = |at: u32| 10_u32.pow(PAIRS - 1 - at);
            let of = |at| (digit(at) * 3 % 5 * 2 + digit(at) / 5 % 2) * worth(at);
            assert_eq!(rank(number.into()), (0..PAIRS).map(of).sum::<u32>());
        }
    }

    #[test]
    fn a_packet_is_selected_exactly_if_the_sampling_fraction_exceeds_its_threshold() {
        let stream = StreamId::default();
        let sieve = sieve(0.3);
        for number in 0..1_000 {
            let too_small = too_small(&PacketKey { stream, sequence: number, load: Load::NONE });
            assert_eq!(sieve.takes(number), sieve.rating() > too_small);
            assert!(Rating::ALL > too_small);
        }
    }

    #[test]
    fn a_stream_above_the_subscribers_rate_limit_is_downsampled_evenly() {
        let ceiling = Load::of(8_192);
        let share = Share { rating: Rating::new(0.5).unwrap(), ceiling };
        let sieve = Sieve::new(share, &StreamId::default());
        let (calm, storm) = (ceiling, Load::of(8_192 * 32));
        assert_eq!(share.under(calm), share.rating);
        let left = |number: &u64| sieve.bears(*number, storm);
        let taken: Vec<u64> = (0..64_000).filter(left).collect();
        assert!((995..1_005).contains(&taken.len()), "a thirty-second of half: {}", taken.len());
        assert!(taken.iter().all(|number| sieve.bears(*number, calm)), "nested");
        let apart = taken.windows(2).map(|pair| pair[1] - pair[0]);
        assert!(apart.clone().max() < Some(130) && apart.min() > Some(30), "even");
        assert!(Share::NONE.under(Load::ANY) == Rating::NONE);
    }

    #[test]
    fn sampling_fractions_outside_zero_to_one_are_rejected() {
        for text in ["-0.1", "1.01", "NaN", "inf", "", "half"] {
            assert_eq!(text.parse::<Rating>(), Err(NoShare), "{text}");
        }
        assert_eq!("0.2".parse::<Rating>().map(Rating::millionths), Ok(200_000));
        assert_eq!(Rating::from_millionths(1_000_001), Err(NoShare));
    }
}
