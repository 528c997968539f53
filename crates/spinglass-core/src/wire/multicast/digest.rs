//! The messages by which members compare and request packets: digests and solicitations.
//!
//! ```text
//!  digest   round u32 | entries…
//!  entry    topic 8 | sender 16 | incarnation u64 | high varint | kept varint | missing ranges |
//!           back varint | print 4, if back is not 0 | passed over varint | ceiling u8 |
//!           quiet u8
//!  solicit  round u32 | topic 8 | sender 16 | incarnation u64 | wanted ranges
//!  ranges   count u8 | (skip varint, length - 1 varint)…      downwards from `high`, or from the
//!                                                              number sent first (a solicit)
//! ```
//!
//! An entry says: its sender lacks the missing ranges below `high`, and can send any other packet
//! of the last `kept` ones. It passes over so many packets in a million, as its share says, and
//! more of streams busier than the ceiling: it neither lacks nor holds those ([`Sieve`]). The
//! newest packet was new `quiet` rounds ago, or longer if that is 255. Ranges ("5-11 and 13")
//! follow the paper; Ensemble's code sent only prefixes. The print is a hash of one
//! packet held, `back` below `high`: it shows when two members have different packets of one
//! number, though neither asks for what it has.

use alloc::vec::Vec;
use core::ops::Range;

use crate::crypto::{Crypto, Domain};
use crate::id::{MemberId, StreamId};
use crate::interest::load::Load;
use crate::interest::share::{Rating, Share, Sieve};
use crate::wire::{Malformed, Put, Reader};

/// Maximum number of sequence ranges in one digest entry or repair request; further ones wait for
/// the next.
pub(crate) const RANGES_MAX: usize = 64;
/// Maximum encoded size of a digest entry, without its ranges of missing packets.
pub(crate) const ENTRY_BYTES_MAX: usize = 32 + 10 + 10 + 1 + 1 + 4 + 3 + 1 + 1;
/// The number of a stream's newest packets from which a gossip digest picks one to fingerprint,
/// small enough for one byte to identify it.
pub(crate) const SAMPLED_PACKETS: u64 = 64;

/// A gossip digest: a summary of the packets that a member holds, sent to a peer to detect losses.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Digest {
    /// The sender's gossip round number, which a repair request in reply echoes.
    pub round: u32,
    /// The sender's state of a few streams, the most recently active first.
    pub entries: Vec<Entry>,
}

/// The part of a digest that lists which packets of one stream its sender holds and lacks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The stream that this digest entry describes.
    pub stream: StreamId,
    /// One past the highest sequence number that the digest's sender knows to exist.
    pub high: u64,
    /// The lowest sequence number that the digest's sender can still retransmit.
    pub low: u64,
    /// The ranges of sequence numbers below `high` that the digest's sender is missing, highest
    /// first. They may extend below `low`.
    pub missing: Vec<Range<u64>>,
    /// A fingerprint of one packet that the digest's sender holds, to detect conflicting packets
    /// with the same number.
    pub sample: Option<Sample>,
    /// The fraction of the stream that the digest's sender subscribes to; the entry says nothing
    /// about other packets.
    pub share: Share,
    /// The age of the stream's newest packet in gossip rounds, saturating at 255.
    pub quiet: u8,
}

impl Entry {
    /// Returns the filter for the sequence numbers that the digest's sender subscribes to.
    #[must_use]
    pub fn sieve(&self) -> Sieve {
        Sieve::new(self.share, &self.stream)
    }
}

/// A packet's fingerprint in a digest. It differs by member and round, so that no sender can craft
/// two packets that look alike to all members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sample {
    /// The sequence number of the fingerprinted packet, which is below the digest entry's `high`.
    pub sequence: u64,
    /// The first four bytes of a hash over the packet's Merkle leaf and the digest's round and
    /// sender.
    pub print: [u8; 4],
}

impl Sample {
    /// Computes the fingerprint of the packet with the Merkle leaf `leaf`, for the digest of
    /// `sender` in `round`.
    pub fn of(
        sequence: u64,
        leaf: &[u8],
        sender: MemberId,
        round: u32,
        crypto: &mut dyn Crypto,
    ) -> Self {
        let (leaf, round) = (crypto.hash(Domain::Leaf, leaf), round.to_le_bytes());
        let mut input = [0; 36];
        let parts = [&leaf.0[..], &sender.0, &round].into_iter().flatten();
        for (to, from) in input.iter_mut().zip(parts) {
            *to = *from;
        }
        let [a, b, c, d, ..] = crypto.hash(Domain::Sample, &input).0;
        Self { sequence, print: [a, b, c, d] }
    }
}

/// A request to retransmit missing packets of one stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Solicit {
    /// The requester's estimate of the receiver's gossip round number; 0 if unknown.
    pub round: u32,
    /// The stream whose packets are requested.
    pub stream: StreamId,
    /// The ranges of sequence numbers to retransmit, highest first.
    pub wanted: Vec<Range<u64>>,
}

impl Digest {
    /// Appends the digest's wire encoding to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u32(self.round);
        for entry in &self.entries {
            entry.encode(buffer);
        }
    }

    /// Parses a gossip digest that spans the whole input.
    ///
    /// # Errors
    /// The bytes are not a digest.
    pub fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let mut digest = Self { round: reader.u32()?, ..Self::default() };
        while !reader.is_empty() {
            digest.entries.push(Entry::parse(&mut reader)?);
        }
        Ok(digest)
    }
}

impl Entry {
    /// Appends the digest entry's wire encoding to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        self.stream.encode(buffer);
        buffer.put_varint(self.high);
        buffer.put_varint(self.high - self.low);
        put_ranges(self.high, &self.missing, buffer);
        buffer.put_varint(self.sample.map_or(0, |sample| self.high - sample.sequence));
        if let Some(sample) = &self.sample {
            buffer.put(&sample.print);
        }
        buffer.put_varint((Rating::ALL.millionths() - self.share.rating.millionths()).into());
        buffer.put_u8(self.share.ceiling.0);
        buffer.put_u8(self.quiet);
    }

    fn parse(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let stream = StreamId::parse(reader)?;
        let high = reader.varint()?;
        let low = high.checked_sub(reader.varint()?).ok_or(Malformed)?;
        let missing = ranges(high, reader)?;
        let back = reader.varint()?;
        let sequence = high.checked_sub(back).ok_or(Malformed)?;
        let print = if back == 0 { None } else { Some(reader.array()?) };
        let sample = print.map(|print| Sample { sequence, print });
        let passed_over = u32::try_from(reader.varint()?).map_err(|_| Malformed)?;
        let millionths = Rating::ALL.millionths().checked_sub(passed_over).ok_or(Malformed)?;
        let fraction = Rating::from_millionths(millionths).map_err(|_| Malformed)?;
        let share = Share { rating: fraction, ceiling: Load(reader.u8()?) };
        let quiet = reader.u8()?;
        Ok(Self { stream, high, low, missing, sample, share, quiet })
    }
}

impl Solicit {
    /// The total number of packets in the requested ranges.
    pub(crate) fn packets(&self) -> usize {
        self.wanted.iter().map(|range| (range.end - range.start) as usize).sum()
    }

    /// Appends the repair request's wire encoding to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u32(self.round);
        self.stream.encode(buffer);
        let high = self.wanted.first().map_or(0, |range| range.end);
        buffer.put_varint(high);
        put_ranges(high, &self.wanted, buffer);
    }

    /// Parses a repair request, which must span all of `bytes`.
    ///
    /// # Errors
    /// The bytes are not a solicitation.
    pub fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let (round, stream) = (reader.u32()?, StreamId::parse(&mut reader)?);
        let high = reader.varint()?;
        let wanted = ranges(high, &mut reader)?;
        let starts_at_high = wanted.first().map_or(high == 0, |range| range.end == high);
        if !starts_at_high || !reader.is_empty() {
            return Err(Malformed);
        }
        Ok(Self { round, stream, wanted })
    }
}

/// Merges descending sequence numbers into at most [`RANGES_MAX`] ranges, the highest first.
pub(crate) fn ranges_of(falling: impl IntoIterator<Item = u64>) -> Vec<Range<u64>> {
    let mut ranges: Vec<Range<u64>> = Vec::new();
    for number in falling {
        let full = ranges.len() == RANGES_MAX;
        match ranges.last_mut() {
            Some(range) if number.saturating_add(1) == range.start => range.start = number,
            _ if full => break,
            _ => ranges.push(number..number.saturating_add(1)),
        }
    }
    ranges
}

fn put_ranges(high: u64, ranges: &[Range<u64>], buffer: &mut Vec<u8>) {
    buffer.put_u8(u8::try_from(ranges.len().min(RANGES_MAX)).unwrap_or(0));
    let mut cursor = high;
    for range in ranges.iter().take(RANGES_MAX) {
        buffer.put_varint(cursor - range.end);
        buffer.put_varint(range.end - range.start - 1);
        cursor = range.start;
    }
}

fn ranges(high: u64, reader: &mut Reader<'_>) -> Result<Vec<Range<u64>>, Malformed> {
    let count = usize::from(reader.u8()?);
    if count > RANGES_MAX {
        return Err(Malformed);
    }
    let mut ranges: Vec<Range<u64>> = Vec::with_capacity(count);
    let mut cursor = high;
    for _ in 0..count {
        let skip = reader.varint()?;
        // Two ranges that touch must be encoded as one.
        if skip == 0 && !ranges.is_empty() {
            return Err(Malformed);
        }
        let end = cursor.checked_sub(skip).ok_or(Malformed)?;
        let length = reader.varint()?.checked_add(1).ok_or(Malformed)?;
        let start = end.checked_sub(length).ok_or(Malformed)?;
        ranges.push(start..end);
        cursor = start;
    }
    Ok(ranges)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn multicast_gossip_digests_round_trip(
            round: u32,
            missing in prop::collection::btree_set(0_u64..500, 0..40),
            kept in 0_u64..500,
        ) {
            let missing = ranges_of(missing.into_iter().rev());
            let (high, low, stream) = (500, 500 - kept, StreamId::default());
            let sample = Some(Sample { sequence: kept, print: round.to_le_bytes() });
            let (share, quiet) = (Share::ALL, kept as u8);
            let bare = Entry { stream, high, low, missing, sample: None, share, quiet };
            let fraction = Rating::from_millionths(round % 1_000_000).unwrap();
            let share = Share { rating: fraction, ceiling: Load(kept as u8) };
            let entry = Entry { sample, share, ..bare.clone() };
            let wanted = entry.missing.clone();
            let digest = Digest { round, entries: alloc::vec![bare, entry] };
            let mut bytes = Vec::new();
            digest.encode(&mut bytes);
            prop_assert_eq!(Digest::parse(&bytes), Ok(digest));
            let solicit = Solicit { round, stream: StreamId::default(), wanted };
            bytes.clear();
            solicit.encode(&mut bytes);
            prop_assert_eq!(Solicit::parse(&bytes), Ok(solicit));
        }
    }

    #[test]
    fn descending_sequence_numbers_merge_into_ranges() {
        assert_eq!(ranges_of([13, 11, 10, 9, 5]), [13..14, 9..12, 5..6]);
        assert_eq!(ranges_of([]), []);
    }
}
