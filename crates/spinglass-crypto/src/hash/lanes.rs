//! BLAKE3's compression function for several lanes, written so that the compiler vectorises it.
//!
//! The loop over lanes is the outer one, and its body has no branches: the compiler turns it into
//! vectors as wide as those that the calling function is compiled for. It does not vectorise loops
//! over lanes inside each step, nor a body with a function call: all functions here are inlined.

use std::array::from_fn;

use super::side_by_side::{Block, Parameters};

/// The first words of SHA-256's initial state, as in BLAKE3's specification, section 2.2.
pub(super) const IV: [u32; 4] = [0x6A09_E667, 0xBB67_AE85, 0x3C6E_F372, 0xA54F_F53A];

/// Invokes a macro with BLAKE3's message schedule: the order of a block's words in each of the
/// seven rounds.
macro_rules! with_schedule {
    ($rounds:ident) => {
        $rounds!(
            [0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15]
            [2 6 3 10 7 0 4 13 1 11 12 5 9 14 15 8]
            [3 4 10 12 13 2 7 14 6 5 9 0 11 15 8 1]
            [10 7 12 9 14 3 13 15 4 0 11 2 5 8 1 6]
            [12 13 9 11 15 10 14 8 7 2 5 3 0 1 6 4]
            [9 14 11 5 8 12 15 1 13 3 0 10 2 6 4 7]
            [11 15 5 0 1 9 8 6 14 10 2 12 3 4 7 13]
        )
    };
}
pub(super) use with_schedule;

/// Runs the BLAKE3 compression function on one block in each SIMD lane.
#[inline(always)]
pub(super) fn compress<const LANES: usize>(
    chained: &mut [[u32; LANES]; 8],
    words: &[[u32; LANES]; 16],
    Parameters { chunk, block_bytes, flags }: Parameters,
) {
    let [a, b, c, d, e, f, g, h] = chained;
    for lane in 0..LANES {
        let before = [a[lane], b[lane], c[lane], d[lane], e[lane], f[lane], g[lane], h[lane]];
        let mut state = [0; 16];
        state[..8].copy_from_slice(&before);
        state[8..12].copy_from_slice(&IV);
        state[12] = chunk;
        state[14] = block_bytes;
        state[15] = flags;
        macro_rules! rounds {
            ($([$($at:literal)*])*) => {
                $(round(&mut state, [$(words[$at][lane]),*]);)*
            };
        }
        with_schedule!(rounds);
        let [a2, b2, c2, d2, e2, f2, g2, h2, rest @ ..] = state;
        a[lane] = a2 ^ rest[0];
        b[lane] = b2 ^ rest[1];
        c[lane] = c2 ^ rest[2];
        d[lane] = d2 ^ rest[3];
        e[lane] = e2 ^ rest[4];
        f[lane] = f2 ^ rest[5];
        g[lane] = g2 ^ rest[6];
        h[lane] = h2 ^ rest[7];
    }
}

#[inline(always)]
fn round(state: &mut [u32; 16], words: [u32; 16]) {
    mix(state, [0, 4, 8, 12], words[0], words[1]);
    mix(state, [1, 5, 9, 13], words[2], words[3]);
    mix(state, [2, 6, 10, 14], words[4], words[5]);
    mix(state, [3, 7, 11, 15], words[6], words[7]);
    mix(state, [0, 5, 10, 15], words[8], words[9]);
    mix(state, [1, 6, 11, 12], words[10], words[11]);
    mix(state, [2, 7, 8, 13], words[12], words[13]);
    mix(state, [3, 4, 9, 14], words[14], words[15]);
}

#[inline(always)]
fn mix(state: &mut [u32; 16], [a, b, c, d]: [usize; 4], first: u32, second: u32) {
    state[a] = state[a].wrapping_add(state[b]).wrapping_add(first);
    state[d] = (state[d] ^ state[a]).rotate_right(16);
    state[c] = state[c].wrapping_add(state[d]);
    state[b] = (state[b] ^ state[c]).rotate_right(12);
    state[a] = state[a].wrapping_add(state[b]).wrapping_add(second);
    state[d] = (state[d] ^ state[a]).rotate_right(8);
    state[c] = state[c].wrapping_add(state[d]);
    state[b] = (state[b] ^ state[c]).rotate_right(7);
}

/// Transposes one block per lane: row `n` holds word `n` of every block, in the order of lanes.
#[inline(always)]
pub(super) fn words<const LANES: usize>(blocks: &[&Block; LANES]) -> [[u32; LANES]; 16] {
    let mut words = [[0; LANES]; 16];
    let (fours, ones) = blocks.as_chunks::<4>();
    for (four, blocks) in fours.iter().enumerate() {
        for (quarter, rows) in words.as_chunks_mut::<4>().0.iter_mut().enumerate() {
            let parts = from_fn(|lane| blocks[lane].as_chunks().0[quarter]);
            for (row, word) in rows.iter_mut().zip(transposed(parts)) {
                row.as_chunks_mut().0[four] = word;
            }
        }
    }
    for (lane, block) in (fours.len() * 4..).zip(ones) {
        for (row, word) in words.iter_mut().zip(block.as_chunks().0) {
            row[lane] = u32::from_le_bytes(*word);
        }
    }
    words
}

/// Transposes four words of each of four lanes: a row for each word, a column for each lane.
#[cfg(target_arch = "x86_64")]
#[expect(unsafe_code, reason = "without these instructions hashing takes a quarter longer")]
#[inline(always)]
fn transposed(lanes: [[u8; 16]; 4]) -> [[u32; 4]; 4] {
    use std::arch::x86_64::{
        __m128i, _mm_unpackhi_epi32, _mm_unpackhi_epi64, _mm_unpacklo_epi32, _mm_unpacklo_epi64,
    };
    // SAFETY: every x86-64 processor has SSE2, and any bit pattern is a valid vector and a valid
    // array of integers.
    unsafe {
        let [a, b, c, d] = std::mem::transmute::<[[u8; 16]; 4], [__m128i; 4]>(lanes);
        let (low, low2) = (_mm_unpacklo_epi32(a, b), _mm_unpacklo_epi32(c, d));
        let (high, high2) = (_mm_unpackhi_epi32(a, b), _mm_unpackhi_epi32(c, d));
        std::mem::transmute::<[__m128i; 4], [[u32; 4]; 4]>([
            _mm_unpacklo_epi64(low, low2),
            _mm_unpackhi_epi64(low, low2),
            _mm_unpacklo_epi64(high, high2),
            _mm_unpackhi_epi64(high, high2),
        ])
    }
}

/// Transposes four words of each of four lanes: a row for each word, a column for each lane.
#[cfg(not(target_arch = "x86_64"))]
fn transposed(lanes: [[u8; 16]; 4]) -> [[u32; 4]; 4] {
    from_fn(|word| from_fn(|lane| u32::from_le_bytes(lanes[lane].as_chunks().0[word])))
}
