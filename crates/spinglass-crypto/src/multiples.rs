//! Multiples of a point of Ed25519's curve, by a table.
//!
//! The time and the memory accesses depend on the factor, so it must be public, as all numbers in
//! the check of a signature are. The curve library's tables hide it, and read all entries for that.

use curve25519_dalek::edwards::EdwardsPoint;
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::Identity as _;

/// The number of signed base-256 digits in a scalar: one per byte, each from -127 to 128.
const DIGITS: usize = 32;
const DIGIT_MAX: usize = 128;

/// The number of precomputed points that one call to `grow` adds: about a page of memory, and half
/// the work of a signature check.
const STEP: usize = 32;
const _: () = assert!(DIGIT_MAX.is_multiple_of(STEP));
/// The number of calls to `grow` that complete a table of precomputed points.
#[cfg(test)]
pub(crate) const STEPS: usize = DIGITS * DIGIT_MAX / STEP;

/// A precomputed table for fast scalar multiplication of a curve point: for each digit position
/// `i`, the point times 256^i times each positive digit.
///
/// The table is made in steps. All at once takes milliseconds, mostly for new memory, and all
/// receivers of a stream would pause at the same message.
pub(crate) struct Multiples {
    entries: Vec<EdwardsPoint>,
    /// The curve point times 256^i, where `i` is the digit position of the next table entry to
    /// precompute.
    unit: EdwardsPoint,
}

impl Multiples {
    /// Creates an empty table of the multiples of `point`, to be filled by calls to `grow`.
    pub(crate) const fn of(point: EdwardsPoint) -> Self {
        Self { entries: Vec::new(), unit: point }
    }

    /// Whether all multiples of the curve point have been precomputed.
    pub(crate) const fn is_whole(&self) -> bool {
        self.entries.len() == DIGITS * DIGIT_MAX
    }

    /// Precomputes the next `STEP` multiples of the point, unless the table is complete.
    pub(crate) fn grow(&mut self) {
        if self.is_whole() {
            return;
        }
        self.entries.reserve_exact(DIGITS * DIGIT_MAX - self.entries.len());
        let last = self.entries.last().filter(|_| !self.entries.len().is_multiple_of(DIGIT_MAX));
        let mut multiple = last.copied().unwrap_or_else(EdwardsPoint::identity);
        for _ in 0..STEP {
            multiple += self.unit;
            self.entries.push(multiple);
        }
        if self.entries.len().is_multiple_of(DIGIT_MAX) {
            self.unit = multiple + multiple;
        }
    }

    /// Multiplies the table's point by `factor`, or returns `None` while the table is incomplete.
    /// Scalars are below 2^253, so the top digit never carries.
    pub(crate) fn times(&self, factor: &Scalar) -> Option<EdwardsPoint> {
        if !self.is_whole() {
            return None;
        }
        let mut terms = [(false, EdwardsPoint::identity()); DIGITS];
        let positions = self.entries.as_chunks::<DIGIT_MAX>().0.iter().zip(factor.as_bytes());
        let mut carries = false;
        // All entries are fetched before the first sum, so that their cache misses overlap.
        for (term, (multiples, byte)) in terms.iter_mut().zip(positions) {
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
        Some(terms.iter().fold(EdwardsPoint::identity(), add))
    }
}

#[cfg(test)]
mod tests {
    use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn precomputed_scalar_multiplication_matches_the_curve_library() {
        let point = ED25519_BASEPOINT_POINT * Scalar::from(7_u8);
        let mut multiples = Multiples::of(point);
        for _ in 0..DIGITS * DIGIT_MAX / STEP {
            assert_eq!(multiples.times(&Scalar::ONE), None);
            multiples.grow();
        }
        multiples.grow();
        for factor in [Scalar::ZERO, Scalar::ONE, -Scalar::ONE] {
            assert_eq!(multiples.times(&factor), Some(point * factor));
        }
        let byte = prop_oneof![any::<u8>(), prop::sample::select(vec![0, 127, 128, 129, 255])];
        proptest!(|(mut bytes in prop::array::uniform32(byte))| {
            bytes[31] %= 16;
            let factor = Scalar::from_bytes_mod_order(bytes);
            prop_assert_eq!(multiples.times(&factor), Some(point * factor));
        });
    }
}
