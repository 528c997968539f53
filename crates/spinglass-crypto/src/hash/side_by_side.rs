//! BLAKE3 of many short messages at once, each in one lane of the processor's vectors.
//!
//! The `blake3` crate does this for the chunks of one long input. Its interface for separate inputs
//! is not stable, so the project has its own kernels. The widest one that the processor supports is
//! chosen at run time:
//!
//! | processor | lanes | kernel |
//! |---|---|---|
//! | x86-64 with AVX-512 | 16, for more than 8 messages | [`lanes`](super::lanes) |
//! | x86-64 with AVX2 | 8 | [`avx2`](super::avx2) |
//! | other x86-64, 64-bit ARM | 4 | [`lanes`](super::lanes) |
//! | others | 1 | none: BLAKE3's own function is as good |

use std::array::from_fn;
use std::sync::LazyLock;

use spinglass_core::crypto::Hash;

use super::{BLOCK_BYTES, END, LANE_BYTES, lanes};

/// One 64-byte input block of the BLAKE3 compression function.
pub(super) type Block = [u8; BLOCK_BYTES];

/// Blocks in one of BLAKE3's chunks.
const CHUNK_BLOCKS: usize = 16;

// Flags of the BLAKE3 specification, section 2.2.
const CHUNK_START: u32 = 1;
const CHUNK_END: u32 = 2;
const PARENT: u32 = 4;
const ROOT: u32 = 8;
const KEYED_HASH: u32 = 16;

/// The bytes that follow a message in its last block.
#[derive(Clone, Copy, Debug)]
pub(super) enum Ending {
    /// The padding of [`super::hash`]. The messages of a run have the same number of blocks.
    Padded,
    /// Nothing, as in BLAKE3 itself. The messages of a run have the same length.
    Plain,
}

/// The inputs of one compression that all lanes share.
#[derive(Clone, Copy, Debug)]
pub(super) struct Parameters {
    pub(super) chunk: u32,
    pub(super) block_bytes: u32,
    pub(super) flags: u32,
}

/// Hashes messages under a key, given as eight words, and appends the hashes in order.
pub(super) type Kernel = fn(&[u32; 8], &[&[u8]], Ending, &mut Vec<Hash>);

/// The SIMD kernels that hash several messages in parallel on this processor, one message per lane.
#[derive(Clone, Copy, Debug)]
pub(super) struct SideBySide {
    /// The number of SIMD lanes, which is the most messages that one call can hash.
    pub(super) lanes: usize,
    kernel: Kernel,
    /// The hash kernel for batches of messages that fill at most half of the SIMD lanes.
    narrow: Kernel,
}

impl SideBySide {
    /// Returns the widest SIMD hash kernels that this processor supports, detected once. With
    /// `None`, messages are hashed one by one.
    pub(super) fn detect() -> Option<Self> {
        static BEST: LazyLock<Option<SideBySide>> = LazyLock::new(|| SideBySide::all().next());
        *BEST
    }

    /// All kernels that this processor supports, the widest first.
    fn all() -> impl Iterator<Item = Self> {
        #[cfg(target_arch = "x86_64")]
        let wide = super::avx2::detect().into_iter().flatten();
        #[cfg(not(target_arch = "x86_64"))]
        let wide = std::iter::empty();
        let has_four = cfg!(any(target_arch = "x86_64", target_arch = "aarch64"));
        let four: Kernel = hash::<4>;
        wide.chain(has_four.then_some(Self { lanes: 4, kernel: four, narrow: four }))
    }

    pub(super) const fn new(lanes: usize, kernel: Kernel, narrow: Kernel) -> Self {
        Self { lanes, kernel, narrow }
    }

    /// Hashes up to `lanes` messages that have the same number of blocks and are shorter than two
    /// chunks. Appends to `hashes` in order.
    pub(super) fn hash(
        self,
        key: &[u32; 8],
        messages: &[&[u8]],
        ending: Ending,
        hashes: &mut Vec<Hash>,
    ) {
        let kernel = if messages.len() * 2 > self.lanes { self.kernel } else { self.narrow };
        kernel(key, messages, ending, hashes);
    }
}

/// Hashes up to `LANES` messages in parallel with portable code that the compiler vectorizes, and
/// appends the results to `hashes`.
#[inline(always)]
pub(super) fn hash<const LANES: usize>(
    key: &[u32; 8],
    messages: &[&[u8]],
    ending: Ending,
    hashes: &mut Vec<Hash>,
) {
    let Some(run) = Run::<LANES>::new(messages, ending) else { return };
    let mut state = Chaining::new(key.map(|word| [word; LANES]));
    for at in 0..run.steps() {
        let words = if at <= run.whole { lanes::words(&run.blocks(at)) } else { state.parent() };
        state.begin_step(at);
        lanes::compress(&mut state.chained, &words, run.parameters(at));
    }
    run.finish(&state.chained, hashes);
}

/// The BLAKE3 chaining values for messages of one or two chunks. `W` holds one word per SIMD lane.
pub(super) struct Chaining<W> {
    pub(super) chained: [W; 8],
    key: [W; 8],
    first_chunk: [W; 8],
}

impl<W: Copy> Chaining<W> {
    #[inline(always)]
    pub(super) const fn new(key: [W; 8]) -> Self {
        Self { chained: key, key, first_chunk: key }
    }

    #[inline(always)]
    pub(super) const fn begin_step(&mut self, at: usize) {
        if at == CHUNK_BLOCKS {
            (self.first_chunk, self.chained) = (self.chained, self.key);
        }
    }

    /// Finishes the second BLAKE3 chunk, and returns the parent node's block, which consists of
    /// both chunks' chaining values.
    #[inline(always)]
    pub(super) const fn parent(&mut self) -> [W; 16] {
        let [a, b, c, d, e, f, g, h] = self.first_chunk;
        let [i, j, k, l, m, n, o, p] = std::mem::replace(&mut self.chained, self.key);
        [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]
    }
}

/// A batch of messages with the same number of blocks, to be hashed with one per SIMD lane. Unused
/// lanes repeat the last message.
#[derive(Debug)]
pub(super) struct Run<'a, const LANES: usize> {
    messages: [&'a [Block]; LANES],
    /// The last block of each message, padded.
    last: [Block; LANES],
    /// The number of full BLAKE3 blocks that precede each message's padded final block.
    pub(super) whole: usize,
    /// The length of that final block.
    last_bytes: usize,
    count: usize,
}

// The functions are inlined, so that they are compiled for the same vectors as the kernel that
// calls them.
impl<'a, const LANES: usize> Run<'a, LANES> {
    /// Assigns each message to a SIMD lane, and pads its last block. Returns `None` if there are no
    /// messages.
    #[inline(always)]
    pub(super) fn new(messages: &[&'a [u8]], ending: Ending) -> Option<Self> {
        let last = messages.last()?;
        debug_assert!(last.len() < LANE_BYTES, "two chunks at most");
        let whole = match ending {
            Ending::Padded => last.len() / BLOCK_BYTES,
            Ending::Plain => last.len().saturating_sub(1) / BLOCK_BYTES,
        };
        let parts: [(&[u8], &[u8]); LANES] =
            from_fn(|lane| messages.get(lane).unwrap_or(last).split_at(whole * BLOCK_BYTES));
        let (last, last_bytes) = match ending {
            Ending::Padded => (parts.map(|(_, rest)| padded(rest)), BLOCK_BYTES),
            Ending::Plain => {
                (parts.map(|(_, rest)| filled(rest)), last.len() - whole * BLOCK_BYTES)
            }
        };
        Some(Self {
            messages: parts.map(|(blocks, _)| blocks.as_chunks().0),
            last,
            whole,
            last_bytes,
            count: messages.len().min(LANES),
        })
    }

    /// Returns the BLAKE3 input block with index `at` of each message in the batch.
    #[inline(always)]
    pub(super) fn blocks(&self, at: usize) -> [&Block; LANES] {
        let mut blocks = self.last.each_ref();
        if at < self.whole {
            for (block, message) in blocks.iter_mut().zip(&self.messages) {
                *block = message.get(at).unwrap_or(*block);
            }
        }
        blocks
    }

    /// Returns the number of BLAKE3 compressions per message: one per block, plus one for the
    /// parent node if there are two chunks.
    #[inline(always)]
    pub(super) const fn steps(&self) -> usize {
        self.whole + if self.whole < CHUNK_BLOCKS { 1 } else { 2 }
    }

    /// BLAKE3's counter, block length and flags for compression number `at`.
    #[inline(always)]
    pub(super) const fn parameters(&self, at: usize) -> Parameters {
        if at > self.whole {
            let flags = KEYED_HASH | PARENT | ROOT;
            return Parameters { chunk: 0, block_bytes: BLOCK_BYTES as u32, flags };
        }
        let start = if at.is_multiple_of(CHUNK_BLOCKS) { CHUNK_START } else { 0 };
        let end = if at == self.whole || at == CHUNK_BLOCKS - 1 { CHUNK_END } else { 0 };
        let root = if at == self.steps() - 1 { ROOT } else { 0 };
        let bytes = if at == self.whole { self.last_bytes } else { BLOCK_BYTES };
        Parameters {
            chunk: (at / CHUNK_BLOCKS) as u32,
            block_bytes: bytes as u32,
            flags: KEYED_HASH | start | end | root,
        }
    }

    /// Extracts each message's hash from the final chaining values, and appends it to `hashes`.
    /// `chained` has a row per word and a column per message.
    #[inline(always)]
    pub(super) fn finish(&self, chained: &[[u32; LANES]; 8], hashes: &mut Vec<Hash>) {
        let [a, b, c, d, ..] = chained;
        let columns = a.iter().zip(b).zip(c).zip(d).take(self.count);
        hashes.extend(columns.map(|(((a, b), c), d)| {
            let mut hash = [0; 16];
            let words = hash.as_chunks_mut().0.iter_mut().zip([a, b, c, d]);
            for (bytes, word) in words {
                *bytes = word.to_le_bytes();
            }
            Hash(hash)
        }));
    }
}

/// Fills the last bytes of a message up with zeros.
#[inline(always)]
fn filled(rest: &[u8]) -> Block {
    let mut block = [0; BLOCK_BYTES];
    block[..rest.len()].copy_from_slice(rest);
    block
}

/// Pads the last bytes of a message, fewer than a block, to a whole block.
#[inline(always)]
fn padded(rest: &[u8]) -> Block {
    let (mut block, mut at) = ([0; BLOCK_BYTES], 0);
    // The compiler copies a piece of constant length without a function call.
    macro_rules! copy {
        ($($bytes:literal)*) => {
            $(
                if let Some(piece) = rest[at..].first_chunk::<$bytes>() {
                    block[at..at + $bytes].copy_from_slice(piece);
                    at += $bytes;
                }
            )*
        };
    }
    copy!(32 16 8 4 2 1);
    debug_assert_eq!(at, rest.len(), "fewer than a block");
    // Writes the end as one vector: a vector load right after a store of a single byte would stall.
    const END_AND_ZEROS: [u8; 16] = [END, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    match block[at..].first_chunk_mut() {
        Some(slot) => *slot = END_AND_ZEROS,
        None => block[at] = END,
    }
    block
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hash::{hash_one, truncate, words};

    /// Compares the scalar hash with each SIMD kernel that this processor supports, and with the
    /// portable kernel at 1, 4, 8 and 16 lanes.
    #[test]
    fn every_simd_kernel_matches_the_scalar_hash_for_all_lengths_and_batch_sizes() {
        let bytes: Vec<u8> = (0..LANE_BYTES * 2).map(|at| (at * 7 + at / 251) as u8).collect();
        let portable = [hash::<1>, hash::<4>, hash::<8>, hash::<16>].into_iter().zip([1, 4, 8, 16]);
        let portable = portable.map(|(kernel, lanes)| SideBySide::new(lanes, kernel, kernel));
        let key = [9; 32];
        for ways in portable.chain(SideBySide::all()) {
            for length in 0..LANE_BYTES {
                // The lengths of one run differ only within the last block.
                let lengths = (0..).map(|lane| length - (length % BLOCK_BYTES).min(lane));
                let count = length % ways.lanes + 1;
                let messages: Vec<&[u8]> = lengths
                    .take(count)
                    .enumerate()
                    .map(|(lane, n)| &bytes[lane * 60..][..n])
                    .collect();
                let mut hashes = Vec::new();
                ways.hash(&words(&key), &messages, Ending::Padded, &mut hashes);
                let wanted: Vec<Hash> = messages.iter().map(|m| hash_one(&key, m)).collect();
                assert_eq!(hashes, wanted, "{count} of {length} bytes in {} lanes", ways.lanes);
                let messages = Vec::from_iter((0..count).map(|lane| &bytes[lane * 60..][..length]));
                hashes.clear();
                ways.hash(&words(&key), &messages, Ending::Plain, &mut hashes);
                let wanted =
                    messages.iter().map(|it| truncate(blake3::keyed_hash(&key, it).as_bytes()));
                assert_eq!(hashes, Vec::from_iter(wanted), "{count} of {length} plain bytes");
            }
        }
    }
}
