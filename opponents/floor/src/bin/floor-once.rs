//! A one-time signature of each message, after Winternitz. Each message names the next one's key,
//! so a member that lacks a message can't check those after it.
//!
//! A key has a chain of hashes for each digit of a message's hash and of their checksum. The
//! signature shows the link of each chain that the digit names; the receiver hashes on to the
//! ends. This only measures the cost: chains for real use would need a domain for each link.

use spinglass_core::crypto::{Domain, Hash};
use spinglass_crypto::{RealCrypto, hash, hash_many};
use spinglass_opponent_floor::Proof;

const HASH_BYTES: usize = 16;
/// Digits have two bits. Larger ones make shorter signatures, which take longer to check.
const DIGIT_MAX: u8 = 3;
/// A hash has 64 digits, their checksum 4.
const CHAINS: usize = 68;

type Links = [[u8; HASH_BYTES]; CHAINS];

struct Once {
    seed: [u8; 32],
    /// The number of the next message, and the hash of its key.
    number: u64,
    key: Hash,
}

impl Proof for Once {
    const PROTECTION: &str = "one-time signatures, sealed";

    fn new(seed: [u8; 32]) -> Self {
        Self { seed, number: 0, key: key_of(secrets(&seed, 0), [0; CHAINS]) }
    }

    fn append(&mut self, message: &mut Vec<u8>, _: &mut RealCrypto) {
        message.extend(key_of(secrets(&self.seed, self.number + 1), [0; CHAINS]).0);
        let signature = advance(secrets(&self.seed, self.number), digits(message));
        message.extend(signature.as_flattened());
        self.number += 1;
    }

    fn check<'a>(&mut self, bytes: &'a [u8], _: &mut RealCrypto) -> Option<&'a [u8]> {
        let (signed, signature) = bytes.split_last_chunk::<{ CHAINS * HASH_BYTES }>()?;
        let (message, next) = signed.split_last_chunk()?;
        let links = signature.as_chunks().0.try_into().ok()?;
        (key_of(links, digits(signed)) == self.key).then(|| {
            self.key = Hash(*next);
            message
        })
    }
}

/// The first links of a message's key.
fn secrets(seed: &[u8; 32], number: u64) -> Links {
    let input = |chain: usize| [seed, &number.to_le_bytes()[..], &chain.to_le_bytes()].concat();
    std::array::from_fn(|chain| hash(Domain::Node, &input(chain)).0)
}

/// The digits of a message's hash, and of a checksum that falls if any of them rises.
fn digits(message: &[u8]) -> [u8; CHAINS] {
    let hash = hash(Domain::Leaf, message).0;
    let digit = |byte: u8, place: usize| byte >> (place % 4 * 2) & DIGIT_MAX;
    let lack: u8 = (0..4 * HASH_BYTES).map(|at| DIGIT_MAX - digit(hash[at / 4], at)).sum();
    std::array::from_fn(|at| digit(hash.get(at / 4).copied().unwrap_or(lack), at))
}

/// The hash of the ends of chains, from their links at these places.
fn key_of(links: Links, places: [u8; CHAINS]) -> Hash {
    hash(Domain::Object, advance(links, places.map(|place| DIGIT_MAX - place)).as_flattened())
}

/// Hashes each link so many times, all chains side by side.
fn advance(mut links: Links, steps: [u8; CHAINS]) -> Links {
    let mut hashes = Vec::with_capacity(CHAINS);
    for step in 0..DIGIT_MAX {
        let chains = || (0..CHAINS).filter(|chain| steps[*chain] > step);
        let inputs: Vec<&[u8]> = chains().map(|chain| &links[chain][..]).collect();
        hash_many(Domain::Node, &inputs, &mut hashes);
        chains().zip(hashes.drain(..)).for_each(|(chain, hash)| links[chain] = hash.0);
    }
    links
}

fn main() -> anyhow::Result<()> {
    spinglass_opponent_floor::main::<Once>()
}
