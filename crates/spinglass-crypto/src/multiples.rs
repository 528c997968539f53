//! Multiples of a point of Ed25519's curve, by a table.
//!
//! The time and the memory accesses depend on the factor, so it must be public, as all numbers in
//! the check of a signature are. The curve library's tables hide it, and read all entries for that.

use curve25519_dalek::edwards::EdwardsPoint;
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::Identity as _;

/// A factor has a digit for each of its bytes, from -127 to 128.
const DIGITS: usize = 32;
const DIGIT_MAX: usize = 128;

/// For each place `i`, the point times 256^i times each positive digit.
pub(crate) struct Multiples(Vec<EdwardsPoint>);

impl Multiples {
    pub(crate) fn of(mut point: EdwardsPoint) -> Self {
        let mut all = Vec::with_capacity(DIGITS * DIGIT_MAX);
        for _ in 0..DIGITS {
            let mut multiple = EdwardsPoint::identity();
            for _ in 0..DIGIT_MAX {
                multiple += point;
                all.push(multiple);
            }
            point = multiple + multiple;
        }
        Self(all)
    }

    /// The point times a factor. Factors are below 2^253, so the last digit carries nothing.
    pub(crate) fn times(&self, factor: &Scalar) -> EdwardsPoint {
        let mut terms = [(false, EdwardsPoint::identity()); DIGITS];
        let places = self.0.chunks_exact(DIGIT_MAX).zip(factor.as_bytes());
        let mut carries = false;
        // All entries are fetched before the first sum, so that their cache misses overlap.
        for (term, (multiples, byte)) in terms.iter_mut().zip(places) {
            let digit = usize::from(*byte) + usize::from(carries);
            carries = digit > DIGIT_MAX;
            let size = if carries { 2 * DIGIT_MAX - digit } else { digit };
            if let Some(multiple) = size.checked_sub(1).and_then(|at| multiples.get(at)) {
                *term = (carries, *multiple);
            }
        }
        let add = |sum, (is_negative, term): &(bool, EdwardsPoint)| {
            if *is_negative { sum - term } else { sum + term }
        };
        terms.iter().fold(EdwardsPoint::identity(), add)
    }
}

#[cfg(test)]
mod tests {
    use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn products_are_those_of_the_library() {
        let point = ED25519_BASEPOINT_POINT * Scalar::from(7_u8);
        let multiples = Multiples::of(point);
        for factor in [Scalar::ZERO, Scalar::ONE, -Scalar::ONE] {
            assert_eq!(multiples.times(&factor), point * factor);
        }
        let byte = prop_oneof![any::<u8>(), prop::sample::select(vec![0, 127, 128, 129, 255])];
        proptest!(|(mut bytes in prop::array::uniform32(byte))| {
            bytes[31] %= 16;
            let factor = Scalar::from_bytes_mod_order(bytes);
            prop_assert_eq!(multiples.times(&factor), point * factor);
        });
    }
}
