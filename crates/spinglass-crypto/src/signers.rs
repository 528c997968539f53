//! Verifies signatures, with precomputed tables for the busiest signers.
//!
//! A check multiplies two points: the base point, and the signer's. With tables of their
//! [multiples](crate::multiples) it takes less time
//! (`cargo bench -p spinglass-crypto --bench crypto -- verify`). A table takes 650 KB, and making
//! it costs as much time as many checks save. So only a signer with a large share of all checks
//! gets one: the sender of a busy stream. Its table grows a little with each further check.
//!
//! Both ways accept the same signatures: RFC 8032's equation without the cofactor, the scalar below
//! the group's order, and the encoding of the point as it was signed. Libraries differ about keys
//! that are not the canonical encoding of a point of the prime-order group; such keys get no table.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{PoisonError, RwLock};

use aws_lc_rs::digest::{Context, SHA512};
use aws_lc_rs::signature::{ED25519, ParsedPublicKey};
use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::CompressedEdwardsY;
use curve25519_dalek::scalar::Scalar;
use spinglass_core::crypto::{PublicKey, Signature};

use crate::multiples::Multiples;

/// The process-wide table of precomputed multiples of the Ed25519 base point, built when the first
/// signer gets a table.
static BASE: RwLock<Multiples> = RwLock::new(Multiples::of(ED25519_BASEPOINT_POINT));

/// Maximum number of parsed public keys in the cache, which is cleared when full. Parsing a key
/// costs an eighth of a verification.
const SIGNERS_MAX: usize = 1024;
/// Maximum number of signers with a precomputed table: as many as can qualify in one counting
/// window. When full, the oldest table is dropped.
const TABLES_MAX: usize = 4;
/// The number of signature verifications after which the per-signer counts are reset.
const SPAN_CHECKS: u32 = 1024;
/// The number of valid signatures, a quarter of one counting window, at which a signer gets a
/// precomputed table.
const BUSY_CHECKS: u32 = SPAN_CHECKS / 4;
/// The lower number of valid signatures at which a signer that is expected to be busy gets a
/// precomputed table. Each call to `expect` then grows it by `EXPECTED_STEPS`.
const EXPECTED_CHECKS: u32 = 16;
const EXPECTED_STEPS: usize = 16;

/// A signature verifier that caches parsed public keys, and precomputes tables for the most
/// frequent signers.
#[derive(Debug, Default)]
pub(crate) struct Signers {
    signers: BTreeMap<PublicKey, Signer>,
    /// The signers that have a precomputed verification table, oldest table first.
    busy: Vec<PublicKey>,
    /// The number of signature verifications, for all signers, in the current counting window.
    checks: u32,
}

#[derive(Debug)]
struct Signer {
    key: ParsedPublicKey,
    /// The number of this signer's valid signatures in the current counting window.
    checks: u32,
    table: Option<Box<Table>>,
}

/// Precomputed multiples of a signer's negated public key point, which speed up Ed25519
/// verification.
struct Table {
    key: PublicKey,
    multiples: Multiples,
}

impl Signers {
    /// Whether this key signed this message.
    pub(crate) fn verify(
        &mut self,
        key: &PublicKey,
        message: &[u8],
        signature: &Signature,
    ) -> bool {
        self.count();
        if !self.signers.contains_key(key) {
            let Ok(parsed) = ParsedPublicKey::new(&ED25519, key.0) else { return false };
            let fresh = Signer { key: parsed, checks: 0, table: None };
            self.signers.insert(*key, fresh);
        }
        let Some(signer) = self.signers.get_mut(key) else { return false };
        if let Some(table) = signer.table.as_ref().filter(|table| table.multiples.is_whole()) {
            return table.verify(message, signature);
        }
        let verified = signer.key.verify_sig(message, &signature.0).is_ok();
        // Only valid signatures count towards a table: invalid ones cost their sender nothing.
        if !verified {
            return false;
        }
        signer.checks += 1;
        if let Some(table) = &mut signer.table {
            table.grow();
        } else if signer.checks == BUSY_CHECKS {
            self.add_table(key);
        }
        true
    }

    /// Builds the precomputed table early for a signer that is expected to be busy, unless that
    /// would evict another signer's.
    pub(crate) fn expect(&mut self, key: &PublicKey) {
        let Some(signer) = self.signers.get_mut(key) else { return };
        match &mut signer.table {
            Some(table) if table.multiples.is_whole() => (),
            Some(table) => {
                for _ in 0..EXPECTED_STEPS {
                    table.grow();
                }
            }
            None if signer.checks >= EXPECTED_CHECKS && self.busy.len() < TABLES_MAX => {
                self.add_table(key);
            }
            None => (),
        }
    }

    fn count(&mut self) {
        self.checks += 1;
        if self.checks >= SPAN_CHECKS {
            self.checks = 0;
            for signer in self.signers.values_mut() {
                signer.checks = 0;
            }
        }
        if self.signers.len() >= SIGNERS_MAX {
            self.signers.clear();
            self.busy.clear();
        }
    }

    fn add_table(&mut self, key: &PublicKey) {
        let Some(table) = Table::new(key) else { return };
        if self.busy.len() >= TABLES_MAX {
            let oldest = self.busy.remove(0);
            self.signers.entry(oldest).and_modify(|signer| signer.table = None);
        }
        self.busy.push(*key);
        self.signers.entry(*key).and_modify(|signer| signer.table = Some(Box::new(table)));
    }
}

impl Table {
    fn new(key: &PublicKey) -> Option<Self> {
        let point = CompressedEdwardsY(key.0).decompress()?;
        let is_one_form = point.compress().0 == key.0 && point.is_torsion_free();
        is_one_form.then(|| Self { key: *key, multiples: Multiples::of(-point) })
    }

    /// Precomputes one more step of the shared base point table or, once that is complete, of this
    /// signer's table.
    fn grow(&mut self) {
        let mut base = BASE.write().unwrap_or_else(PoisonError::into_inner);
        if base.is_whole() {
            drop(base);
            self.multiples.grow();
        } else {
            base.grow();
        }
    }

    /// Verifies an Ed25519 signature with the precomputed tables. Returns `false` while they are
    /// incomplete.
    fn verify(&self, message: &[u8], signature: &Signature) -> bool {
        let (signed_point, rest) = signature.0.split_at(32);
        let Ok(scalar) = rest.try_into() else { return false };
        let scalar: Option<Scalar> = Scalar::from_canonical_bytes(scalar).into();
        let Some(scalar) = scalar else { return false };
        let mut hash = Context::new(&SHA512);
        for part in [signed_point, &self.key.0, message] {
            hash.update(part);
        }
        let Ok(hash) = hash.finish().as_ref().try_into() else { return false };
        let challenge = Scalar::from_bytes_mod_order_wide(&hash);
        let of_base = BASE.read().unwrap_or_else(PoisonError::into_inner).times(&scalar);
        let products = self.multiples.times(&challenge).zip(of_base);
        products.is_some_and(|(a, b)| (a + b).compress().as_bytes() == signed_point)
    }
}

impl fmt::Debug for Table {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Table").field("key", &self.key).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::digest::digest;
    use curve25519_dalek::constants::EIGHT_TORSION;
    use curve25519_dalek::edwards::EdwardsPoint;
    use proptest::prelude::*;

    use super::*;
    use crate::SigningKey;

    /// The order of the Ed25519 base point, little-endian (RFC 8032, section 5.1).
    const ORDER: [u8; 32] = [
        0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7, 0xa2, 0xde, 0xf9, 0xde,
        0x14, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x10,
    ];

    /// The number of calls to `grow` that complete both the base point's precomputed table and one
    /// signer's.
    const STEPS: usize = 2 * crate::multiples::STEPS;

    fn by_library(key: &PublicKey, message: &[u8], signature: &Signature) -> bool {
        let key = ParsedPublicKey::new(&ED25519, key.0).unwrap();
        key.verify_sig(message, &signature.0).is_ok()
    }

    proptest! {
        /// Compares precomputed and library verification on a valid signature, one with a flipped
        /// bit, one for another message, and one with the group order added to its scalar.
        #[test]
        fn precomputed_verification_accepts_the_same_signatures_as_the_library(
            seed: [u8; 32],
            message in proptest::collection::vec(any::<u8>(), 0..100),
            bit in 0..512_usize,
        ) {
            let key = SigningKey::from_seed(seed);
            let (public, signature) = (key.public_key(), key.sign(&message));
            let mut table = Table::new(&public).unwrap();
            prop_assert!(!table.verify(&message, &signature), "it is not whole");
            for _ in 0..STEPS {
                table.grow();
            }
            prop_assert!(table.verify(&message, &signature));
            let mut bent = signature;
            bent.0[bit / 8] ^= 1 << (bit % 8);
            prop_assert!(!table.verify(&message, &bent));
            prop_assert_eq!(by_library(&public, &message, &bent), false);
            prop_assert!(!table.verify(b"another message", &signature));
            let mut twin = signature;
            twin.0[32..].copy_from_slice(&sum(signature.0[32..].try_into().unwrap(), ORDER));
            prop_assert!(!table.verify(&message, &twin));
            prop_assert!(!by_library(&public, &message, &twin));
        }
    }

    #[test]
    fn signers_expected_to_be_busy_get_precomputed_tables_early_without_evicting_others() {
        let mut signers = Signers::default();
        let has_table = [1, 2, 3, 4, 5].map(|seed| {
            let key = SigningKey::from_seed([seed; 32]);
            let (public, signature) = (key.public_key(), key.sign(b"burst"));
            for _ in 0..32 {
                assert!(signers.verify(&public, b"burst", &signature));
                signers.expect(&public);
            }
            signers.signers[&public].table.as_ref().is_some_and(|it| it.multiples.is_whole())
        });
        assert_eq!(has_table, [true, true, true, true, false]);
    }

    /// Adds two little-endian numbers, and drops the last carry.
    fn sum(one: [u8; 32], other: [u8; 32]) -> [u8; 32] {
        let mut carry = 0;
        std::array::from_fn(|at| {
            let sum = u16::from(one[at]) + u16::from(other[at]) + carry;
            carry = sum >> 8;
            sum as u8
        })
    }

    /// Returns the encodings that decode to this curve point: the canonical one, and any with a
    /// flipped sign bit or with y + p in place of y.
    fn encodings(point: EdwardsPoint) -> Vec<[u8; 32]> {
        let mut prime = [0xff; 32];
        (prime[0], prime[31]) = (0xed, 0x7f);
        let flipped = |mut bytes: [u8; 32]| {
            bytes[31] ^= 0x80;
            bytes
        };
        let canonical = point.compress().0;
        let all = [canonical, sum(canonical, prime)].into_iter().flat_map(|it| [it, flipped(it)]);
        all.filter(|bytes| CompressedEdwardsY(*bytes).decompress() == Some(point)).collect()
    }

    /// Adds each small-order point to `factor` times the Ed25519 base point, and returns all
    /// encodings of the results.
    fn variants(factor: Scalar) -> Vec<[u8; 32]> {
        let point = ED25519_BASEPOINT_POINT * factor;
        EIGHT_TORSION.into_iter().flat_map(|small| encodings(point + small)).collect()
    }

    /// Builds edge-case Ed25519 signatures that satisfy the verification equation up to a
    /// small-order point. Each comes with its canonical scalar and with every larger congruent one.
    fn edge_signatures(secret: Scalar, key: &PublicKey, message: &[u8]) -> Vec<Signature> {
        let mut signatures = Vec::new();
        for nonce in [Scalar::ZERO, Scalar::from(0x5eed_u32)] {
            for point in variants(nonce) {
                let hash = digest(&SHA512, &[&point, &key.0, message].concat());
                let challenge =
                    Scalar::from_bytes_mod_order_wide(hash.as_ref().try_into().unwrap());
                let canonical = (nonce + challenge * secret).to_bytes();
                let scalars = std::iter::successors(Some(canonical), |it| Some(sum(*it, ORDER)));
                let signature = |scalar| Signature([point, scalar].concat().try_into().unwrap());
                signatures.extend(scalars.take(15).map(signature));
            }
        }
        signatures
    }

    /// Signature verification must give the same result with and without a precomputed table, or
    /// members would disagree about a hostile sender's packets.
    #[test]
    fn precomputed_and_library_verification_agree_on_small_order_and_non_canonical_input() {
        let (mut tables, mut accepted, mut refused) = (0, 0, 0);
        assert!(variants(Scalar::ZERO).len() > EIGHT_TORSION.len());
        for secret in [Scalar::ZERO, Scalar::from(0xc0ffee_u32)] {
            for key in variants(secret).into_iter().map(PublicKey) {
                let mut busy = Signers::default();
                busy.verify(&key, b"", &Signature([0; 64]));
                busy.add_table(&key);
                if let Some(table) = busy.signers.get_mut(&key).and_then(|it| it.table.as_mut()) {
                    for _ in 0..STEPS {
                        table.grow();
                    }
                    tables += 1;
                }
                for message in [b"one", b"two"] {
                    for signature in edge_signatures(secret, &key, message) {
                        let expected = crate::verify(&key, message, &signature);
                        let found = busy.verify(&key, message, &signature);
                        assert_eq!(found, expected, "{key:?} {signature:?}");
                        *if found { &mut accepted } else { &mut refused } += 1;
                    }
                }
            }
        }
        // The neutral element and the honest key are the only canonical keys without a small part.
        assert_eq!(tables, 2);
        assert!(accepted > 0 && refused > accepted, "{accepted} accepted, {refused} refused");
    }

    #[test]
    fn small_order_and_non_canonical_keys_get_no_precomputed_table() {
        // A point of order 8, and y = 1 written as 1 + p.
        let of_order_8 = [
            0xc7, 0x17, 0x6a, 0x70, 0x3d, 0x4d, 0xd8, 0x4f, 0xba, 0x3c, 0x0b, 0x76, 0x0d, 0x10,
            0x67, 0x0f, 0x2a, 0x20, 0x53, 0xfa, 0x2c, 0x39, 0xcc, 0xc6, 0x4e, 0xc7, 0xfd, 0x77,
            0x92, 0xac, 0x03, 0x7a,
        ];
        let mut large = [0xff; 32];
        (large[0], large[31]) = (0xee, 0x7f);
        assert!(Table::new(&PublicKey(of_order_8)).is_none());
        assert!(Table::new(&PublicKey(large)).is_none());
    }

    #[test]
    fn only_valid_signatures_grow_a_precomputed_table_and_verification_stays_correct() {
        let (mut signers, key) = (Signers::default(), SigningKey::from_seed([3; 32]));
        let (public, signature) = (key.public_key(), key.sign(b"x"));
        let is_whole = |signers: &Signers| {
            signers.signers[&public].table.as_ref().map(|table| table.multiples.is_whole())
        };
        for _ in 0..=BUSY_CHECKS {
            assert!(signers.verify(&public, b"x", &signature));
        }
        for _ in 0..STEPS {
            assert!(!signers.verify(&public, b"y", &signature));
        }
        assert_eq!(is_whole(&signers), Some(false));
        for _ in 0..STEPS {
            assert!(signers.verify(&public, b"x", &signature));
            assert!(!signers.verify(&public, b"y", &signature));
        }
        assert_eq!(is_whole(&signers), Some(true));
    }

    #[test]
    fn precomputed_tables_are_limited_to_a_few_busy_signers() {
        let mut signers = Signers::default();
        let keys: Vec<_> = (0..20).map(|seed| SigningKey::from_seed([seed; 32])).collect();
        let signatures: Vec<_> =
            keys.iter().map(|key| (key.public_key(), key.sign(b"x"))).collect();
        for _ in 0..100 {
            for (key, signature) in &signatures {
                assert!(signers.verify(key, b"x", signature));
            }
        }
        assert_eq!(signers.busy, [], "a twentieth is not busy");
        for (key, signature) in &signatures {
            for _ in 0..2 * SPAN_CHECKS {
                assert!(signers.verify(key, b"x", signature));
            }
            assert!(!signers.verify(key, b"y", signature));
        }
        assert_eq!(signers.busy.len(), TABLES_MAX);
        let held = signers.signers.values().filter(|signer| signer.table.is_some()).count();
        assert_eq!(held, TABLES_MAX);
    }
}
