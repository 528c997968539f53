//! Hashes: BLAKE3, keyed by domain, truncated to 16 bytes, many inputs side by side.
//!
//! `hash(domain, m)` is the first 16 bytes of BLAKE3's keyed hash of `m`, a byte 0x80, and zeros up
//! to whole blocks of 64 bytes. The byte 0x80 keeps padded messages distinct: a packet does not
//! state its own length, so with zeros alone a relay could append some. A message of up to 1,023
//! bytes is one chunk, which cannot use SIMD alone: 1.2 us. [`side_by_side`] hashes 8 or 16
//! messages at once, at about 0.25 us each, if they have the same number of padded blocks.

#[cfg(target_arch = "x86_64")]
mod avx2;
mod lanes;
mod side_by_side;

use std::array::from_fn;
use std::sync::LazyLock;

use spinglass_core::crypto::{Domain, Hash};

use self::side_by_side::{Ending, SideBySide};

const BLOCK_BYTES: usize = 64;
/// The maximum padded input size for one SIMD lane: two BLAKE3 chunks, enough for an Ethernet
/// frame.
const LANE_BYTES: usize = 2048;

/// The first byte of the padding added to a message before hashing. Zeros follow it.
const END: u8 = 0x80;

/// The public BLAKE3 keys that separate the hash domains, one for each `Domain`.
static KEYS: LazyLock<[[u8; 32]; 13]> = LazyLock::new(|| {
    [
        "spinglass 2026-11 packet leaf",
        "spinglass 2026-11 burst node",
        "spinglass 2026-11 member name",
        "spinglass 2026-11 topic name",
        "spinglass 2026-11 boot name",
        "spinglass 2026-11 table row",
        "spinglass 2026-11 table line",
        "spinglass 2026-11 object piece",
        "spinglass 2026-11 object node",
        "spinglass 2026-11 certificate",
        "spinglass 2026-11 epoch key",
        "spinglass 2026-11 cookie",
        "spinglass 2026-11 packet sample",
    ]
    .map(|context| blake3::derive_key(context, &[]))
});

fn key(domain: Domain) -> &'static [u8; 32] {
    let [leaf, node, member, topic, boot, row, line, piece, object, rest @ ..] = &*KEYS;
    let [certificate, epoch, cookie, sample] = rest;
    match domain {
        Domain::Leaf => leaf,
        Domain::Node => node,
        Domain::Member => member,
        Domain::Topic => topic,
        Domain::Boot => boot,
        Domain::Row => row,
        Domain::Line => line,
        Domain::Piece => piece,
        Domain::Object => object,
        Domain::Certificate => certificate,
        Domain::EpochKey => epoch,
        Domain::Cookie => cookie,
        Domain::Sample => sample,
    }
}

fn truncate(hash: &[u8]) -> Hash {
    let mut short = [0; 16];
    for (to, from) in short.iter_mut().zip(hash) {
        *to = *from;
    }
    Hash(short)
}

/// A key as the eight words that BLAKE3 computes with.
fn words(key: &[u8; 32]) -> [u32; 8] {
    let (words, _) = key.as_chunks();
    from_fn(|at| u32::from_le_bytes(words[at]))
}

/// Returns the 16-byte BLAKE3 hash of `message`, keyed by `domain`. The key is public, and only
/// separates domains.
#[must_use]
pub fn hash(domain: Domain, message: &[u8]) -> Hash {
    hash_one(key(domain), message)
}

fn hash_one(key: &[u8; 32], message: &[u8]) -> Hash {
    let mut padding = [0; BLOCK_BYTES];
    // One block needs no incremental hasher, which takes longer to set up than to run.
    if let Some((front, [end, ..])) = padding.split_at_mut_checked(message.len()) {
        front.copy_from_slice(message);
        *end = END;
        return truncate(blake3::keyed_hash(key, &padding).as_bytes());
    }
    let (padding, _) = padding.split_at_mut(BLOCK_BYTES - message.len() % BLOCK_BYTES);
    for byte in padding.iter_mut().take(1) {
        *byte = END;
    }
    let mut hasher = blake3::Hasher::new_keyed(key);
    hasher.update(message).update(padding);
    truncate(hasher.finalize().as_bytes())
}

/// Hashes each message, and appends the results to `hashes` in order. Consecutive messages with the
/// same number of blocks are hashed in parallel with SIMD.
pub fn hash_many(domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>) {
    let key = key(domain);
    let one_by_one = |messages: &[&[u8]], hashes: &mut Vec<Hash>| {
        hashes.extend(messages.iter().map(|message| hash_one(key, message)));
    };
    let Some(side_by_side) = SideBySide::detect() else { return one_by_one(messages, hashes) };
    let words = words(key);
    for run in messages.chunk_by(|a, b| a.len() / BLOCK_BYTES == b.len() / BLOCK_BYTES) {
        let is_short = run.iter().all(|message| message.len() < LANE_BYTES);
        for messages in run.chunks(side_by_side.lanes) {
            if is_short && messages.len() > 1 {
                side_by_side.hash(&words, messages, Ending::Padded, hashes);
            } else {
                one_by_one(messages, hashes);
            }
        }
    }
}

/// Returns the first 16 bytes of BLAKE3's keyed hash of each message, without padding. Consecutive
/// messages of the same length are hashed in parallel with SIMD.
pub(crate) fn keyed_hashes(key: &[u8; 32], messages: &[&[u8]]) -> Vec<Hash> {
    let (side_by_side, mut hashes) = (SideBySide::detect(), Vec::with_capacity(messages.len()));
    for run in messages.chunk_by(|a, b| a.len() == b.len()) {
        for messages in run.chunks(side_by_side.map_or(1, |it| it.lanes)) {
            match side_by_side {
                Some(kernel) if messages.len() > 1 && messages[0].len() < LANE_BYTES => {
                    kernel.hash(&words(key), messages, Ending::Plain, &mut hashes);
                }
                _ => hashes.extend(
                    messages.iter().map(|it| truncate(blake3::keyed_hash(key, it).as_bytes())),
                ),
            }
        }
    }
    hashes
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    /// The reference implementation of the hash, which uses only the stable API of the `blake3`
    /// crate.
    fn defined(domain: Domain, message: &[u8]) -> Hash {
        let mut padded = message.to_vec();
        padded.push(0x80);
        padded.resize(padded.len().next_multiple_of(64), 0);
        truncate(blake3::keyed_hash(key(domain), &padded).as_bytes())
    }

    #[test]
    fn batch_hashes_equal_single_hashes_for_every_length() {
        let bytes: Vec<u8> = (0..3000_u32).map(|at| (at * 7 + at / 251) as u8).collect();
        let messages: Vec<&[u8]> = (0..3000).map(|length| &bytes[..length]).collect();
        let mut hashes = Vec::new();
        hash_many(Domain::Leaf, &messages, &mut hashes);
        for (message, hash) in messages.iter().zip(&hashes) {
            assert_eq!(*hash, defined(Domain::Leaf, message), "{} bytes", message.len());
            assert_eq!(*hash, super::hash(Domain::Leaf, message));
        }
    }

    #[test]
    fn zero_filled_messages_of_different_lengths_have_different_hashes() {
        let zeros = [0; 200];
        let mut seen: Vec<Hash> = (0..200).map(|n| hash(Domain::Leaf, &zeros[..n])).collect();
        seen.sort_unstable();
        seen.dedup();
        assert_eq!(seen.len(), 200);
    }

    #[test]
    fn the_same_message_hashes_differently_in_different_domains() {
        assert_ne!(hash(Domain::Leaf, b"x"), hash(Domain::Node, b"x"));
    }

    proptest! {
        #[test]
        fn batch_hashing_of_mixed_length_messages_returns_correct_hashes_in_input_order(
            lengths in vec(prop_oneof![0..40_usize, 960..1100_usize, 0..3000_usize], 0..80),
            repeats in 1..20_usize,
            bytes in vec(any::<u8>(), 3000),
        ) {
            let lengths = lengths.iter().flat_map(|length| std::iter::repeat_n(*length, repeats));
            let messages: Vec<&[u8]> = lengths.map(|length| &bytes[3000 - length..]).collect();
            let mut hashes = Vec::new();
            hash_many(Domain::Node, &messages, &mut hashes);
            let wanted: Vec<Hash> = messages.iter().map(|m| defined(Domain::Node, m)).collect();
            prop_assert_eq!(hashes, wanted);
        }
    }
}
