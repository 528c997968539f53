//! Kernels with 8 lanes for AVX2, and with 16 lanes for AVX-512.
//!
//! AVX2 has no instruction to rotate words. The compiler's vectors for [`lanes`] shuffle bytes more
//! often than necessary there, which makes them a tenth slower than this kernel.

use std::arch::x86_64::{
    __m128i, __m256i, _mm256_add_epi32, _mm256_or_si256, _mm256_set_m128i, _mm256_set1_epi32,
    _mm256_setr_epi8, _mm256_shuffle_epi8, _mm256_slli_epi32, _mm256_srli_epi32,
    _mm256_unpackhi_epi32, _mm256_unpackhi_epi64, _mm256_unpacklo_epi32, _mm256_unpacklo_epi64,
    _mm256_xor_si256,
};
use std::array::from_fn;
use std::hint::black_box;

use spinglass_core::crypto::Hash;

use super::lanes::{IV, with_schedule};
use super::side_by_side::{Block, Chaining, Ending, Kernel, Parameters, Run, SideBySide, hash};

/// Returns the x86 SIMD hash kernels that this processor supports, widest first.
#[expect(unsafe_code, reason = "functions compiled for certain processors are unsafe to call")]
pub(super) fn detect() -> [Option<SideBySide>; 2] {
    let eight: Kernel = |key, messages, ending, hashes| {
        // SAFETY: the kernel is returned only if the processor has the features it is compiled for.
        unsafe { eight(key, messages, ending, hashes) }
    };
    let sixteen: Kernel = |key, messages, ending, hashes| {
        // SAFETY: as above.
        unsafe { sixteen(key, messages, ending, hashes) }
    };
    let has_eight = is_x86_feature_detected!("avx2");
    let has_sixteen =
        has_eight && is_x86_feature_detected!("avx512f") && is_x86_feature_detected!("avx512vl");
    [
        has_sixteen.then_some(SideBySide::new(16, sixteen, eight)),
        has_eight.then_some(SideBySide::new(8, eight, eight)),
    ]
}

#[target_feature(enable = "avx512f,avx512vl")]
fn sixteen(key: &[u32; 8], messages: &[&[u8]], ending: Ending, hashes: &mut Vec<Hash>) {
    hash::<16>(key, messages, ending, hashes);
}

#[target_feature(enable = "avx2")]
#[expect(unsafe_code, reason = "the standard library has no other way from a vector to an array")]
fn eight(key: &[u32; 8], messages: &[&[u8]], ending: Ending, hashes: &mut Vec<Hash>) {
    let Some(run) = Run::<8>::new(messages, ending) else { return };
    let mut state = Chaining::new(key.map(|word| _mm256_set1_epi32(word.cast_signed())));
    for at in 0..run.steps() {
        let words = if at <= run.whole { words(&run.blocks(at)) } else { state.parent() };
        state.begin_step(at);
        state.chained = compress(state.chained, words, run.parameters(at));
    }
    let chained = state.chained;
    // SAFETY: any bit pattern is a valid array of integers.
    run.finish(&unsafe { std::mem::transmute::<[__m256i; 8], [[u32; 8]; 8]>(chained) }, hashes);
}

/// Applies half of BLAKE3's mixing function ([`lanes::mix`]) to four columns or diagonals at once,
/// with one message word for each.
macro_rules! half_round {
    (
        $state:ident, $rotate:ident, $right:literal, $left:literal,
        $([$a:literal $b:literal $c:literal $d:literal] $word:expr),*
    ) => {
        $($state[$a] = _mm256_add_epi32(_mm256_add_epi32($state[$a], $word), $state[$b]);)*
        $($state[$d] = _mm256_xor_si256($state[$d], $state[$a]);)*
        $($state[$d] = _mm256_shuffle_epi8($state[$d], $rotate);)*
        $($state[$c] = _mm256_add_epi32($state[$c], $state[$d]);)*
        $($state[$b] = _mm256_xor_si256($state[$b], $state[$c]);)*
        $($state[$b] = _mm256_or_si256(
            _mm256_srli_epi32::<$right>($state[$b]),
            _mm256_slli_epi32::<$left>($state[$b]),
        );)*
    };
}

#[target_feature(enable = "avx2")]
#[inline]
fn compress(
    chained: [__m256i; 8],
    words: [__m256i; 16],
    Parameters { chunk, block_bytes, flags }: Parameters,
) -> [__m256i; 8] {
    // `black_box` hides the constants from the compiler, which would otherwise move part of the
    // work forward and add instructions.
    let by_16 = black_box(bytes_from([2, 3, 0, 1]));
    let by_8 = black_box(bytes_from([1, 2, 3, 0]));
    let same = |word: u32| _mm256_set1_epi32(word.cast_signed());
    let [a, b, c, d, e, f, g, h] = chained;
    let [i, j, k, l] = IV.map(same);
    let (chunk, length) = (same(chunk), same(block_bytes));
    let mut state = [a, b, c, d, e, f, g, h, i, j, k, l, chunk, same(0), length, same(flags)];
    macro_rules! rounds {
        ($([$($at:literal)*])*) => {
            $({
                let w = [$(words[$at]),*];
                half_round!(state, by_16, 12, 20, [0 4 8 12] w[0], [1 5 9 13] w[2],
                    [2 6 10 14] w[4], [3 7 11 15] w[6]);
                half_round!(state, by_8, 7, 25, [0 4 8 12] w[1], [1 5 9 13] w[3],
                    [2 6 10 14] w[5], [3 7 11 15] w[7]);
                half_round!(state, by_16, 12, 20, [0 5 10 15] w[8], [1 6 11 12] w[10],
                    [2 7 8 13] w[12], [3 4 9 14] w[14]);
                half_round!(state, by_8, 7, 25, [0 5 10 15] w[9], [1 6 11 12] w[11],
                    [2 7 8 13] w[13], [3 4 9 14] w[15]);
            })*
        };
    }
    with_schedule!(rounds);
    from_fn(|word| _mm256_xor_si256(state[word], state[word + 8]))
}

/// A shuffle mask that reorders the bytes of every word. The argument gives the source of each
/// byte.
#[target_feature(enable = "avx2")]
#[inline]
fn bytes_from([a, b, c, d]: [i8; 4]) -> __m256i {
    let [e, f, g, h] = [a + 4, b + 4, c + 4, d + 4];
    let [i, j, k, l] = [a + 8, b + 8, c + 8, d + 8];
    let [m, n, o, p] = [a + 12, b + 12, c + 12, d + 12];
    _mm256_setr_epi8(
        a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, a, b, c, d, e, f, g, h, i, j, k, l, m, n,
        o, p,
    )
}

/// Transposes one block per lane: vector `n` holds word `n` of every block, in the order of lanes.
#[target_feature(enable = "avx2")]
#[inline]
fn words(blocks: &[&Block; 8]) -> [__m256i; 16] {
    let quarters: [[__m256i; 4]; 4] = from_fn(|quarter| {
        let [a, b, c, d] = from_fn(|lane| {
            _mm256_set_m128i(part(blocks[lane + 4], quarter), part(blocks[lane], quarter))
        });
        let (low, low2) = (_mm256_unpacklo_epi32(a, b), _mm256_unpacklo_epi32(c, d));
        let (high, high2) = (_mm256_unpackhi_epi32(a, b), _mm256_unpackhi_epi32(c, d));
        [
            _mm256_unpacklo_epi64(low, low2),
            _mm256_unpackhi_epi64(low, low2),
            _mm256_unpacklo_epi64(high, high2),
            _mm256_unpackhi_epi64(high, high2),
        ]
    });
    from_fn(|word| quarters[word / 4][word % 4])
}

/// Loads the 16-byte quarter of a BLAKE3 block with index `quarter` into a vector register.
#[target_feature(enable = "avx2")]
#[expect(unsafe_code, reason = "the standard library has no other way from bytes to a vector")]
#[inline]
fn part(block: &Block, quarter: usize) -> __m128i {
    // SAFETY: any bit pattern is a valid vector.
    unsafe { std::mem::transmute::<[u8; 16], __m128i>(block.as_chunks().0[quarter]) }
}
