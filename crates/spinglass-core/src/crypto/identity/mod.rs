//! Identities: names, certificates, and the proof that a chain was verified.
//!
//! A member's name is a SPIFFE ID, and a chain of X.509 certificates binds the member's key to it.
//! The core parses no certificate and checks no signature in one: it holds a chain as bytes
//! ([`Chain`]), hands it to a [`VerifyChain`] that the host has made, and keeps the result
//! ([`Certified`]).
//!
//! ```text
//!  bytes ──▶ Chain::parse ──▶ Certified::verify(&chain, now, &verifier) ──▶ Certified
//!            bounded          signatures, dates, names, zones, revocation   name, key, scope
//! ```
//!
//! Invariants:
//! - A [`Certified`] exists only for a chain that a verifier accepted: there is no other way to
//!   make one. Its name lies in its scope, and its chain is valid at the time it was verified for.
//! - A chain has at most [`CHAIN_CERTIFICATES_MAX`] certificates and [`CHAIN_BYTES_MAX`] bytes.
//!
//! The [`rules`](crate::rules) say what a member may do, by its name.

mod name;
mod refusal;

use alloc::vec::Vec;
use core::fmt;

use crate::codec::{Malformed, Put, Reader};
use crate::crypto::{Crypto, Hash, PublicKey};

pub(crate) use name::is_segment;
pub use name::{DOMAIN_BYTES_MAX, NameError, Scope, SpiffeId, TrustDomain};
pub use refusal::Refusal;

/// Maximum number of certificates in a chain: the member's own plus the intermediate CAs', not
/// counting the root.
pub const CHAIN_CERTIFICATES_MAX: usize = 5;
/// Maximum size of a certificate chain, in bytes: about five times that of three Ed25519
/// certificates.
pub const CHAIN_BYTES_MAX: usize = 8192;
/// The tolerated clock skew between a member and its certificate authority, in seconds. Table rows
/// may be dated ahead by the same amount.
pub(crate) const CLOCK_SKEW_S: u64 = 60;

/// An unverified chain of certificates, in DER: the member's first, then certifiers in any order.
/// The root may be among them, and is ignored.
///
/// Encoded as `length u16 | DER` for each.
#[derive(Clone, PartialEq, Eq)]
pub struct Chain {
    certificates: Vec<Vec<u8>>,
}

impl Chain {
    /// Makes a chain of these certificates.
    ///
    /// # Errors
    /// There are no certificates, one is empty, or they exceed a bound.
    pub fn new(certificates: Vec<Vec<u8>>) -> Result<Self, Malformed> {
        let bytes: usize = certificates.iter().map(|der| der.len().saturating_add(2)).sum();
        let is_bounded = (1..=CHAIN_CERTIFICATES_MAX).contains(&certificates.len());
        let is_full = certificates.iter().all(|der| !der.is_empty());
        if is_bounded && is_full && bytes <= CHAIN_BYTES_MAX {
            Ok(Self { certificates })
        } else {
            Err(Malformed)
        }
    }

    /// Parses a certificate chain, which must take up all of `bytes`.
    ///
    /// # Errors
    /// The bytes are malformed.
    pub fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        if bytes.len() > CHAIN_BYTES_MAX {
            return Err(Malformed);
        }
        let (mut reader, mut certificates) = (Reader::new(bytes), Vec::new());
        while !reader.is_empty() {
            if certificates.len() == CHAIN_CERTIFICATES_MAX {
                return Err(Malformed);
            }
            certificates.push(reader.sized()?.to_vec());
        }
        Self::new(certificates)
    }

    /// Reads a length-prefixed certificate chain.
    ///
    /// # Errors
    /// The bytes are malformed.
    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Self::parse(reader.sized()?)
    }

    /// Appends the chain's certificates to `buffer`, each prefixed with its length.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        for der in &self.certificates {
            buffer.put_sized(der);
        }
    }

    /// Returns the certificate chain's wire encoding.
    #[must_use]
    pub fn bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.encode(&mut bytes);
        bytes
    }

    /// The member's own certificate.
    #[must_use]
    pub fn leaf(&self) -> &[u8] {
        self.certificates.first().map_or(&[], Vec::as_slice)
    }

    /// Returns the DER certificates of the issuing CAs: all but the member's own.
    pub fn certifiers(&self) -> impl Iterator<Item = &[u8]> {
        self.certificates.iter().skip(1).map(Vec::as_slice)
    }
}

impl fmt::Debug for Chain {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_list().entries(self.certificates.iter().map(Vec::len)).finish()
    }
}

/// The identity, key and validity period stated by a verified certificate chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claims {
    /// The member's name.
    pub name: SpiffeId,
    /// The key with which the member signs.
    pub public_key: PublicKey,
    /// Start of the time in which the whole chain is valid, in seconds of the wall clock since
    /// 1970, inclusive.
    pub not_before: u64,
    /// End of the chain's validity, in Unix seconds, inclusive: the earliest expiry of any of its
    /// certificates.
    pub not_after: u64,
    /// The hash of the member's own certificate, which the member's record contains.
    pub hash: Hash,
    /// The narrowest zone to which any intermediate CA in the chain is restricted.
    pub scope: Scope,
}

/// Verifies chains of certificates.
///
/// An implementation must check every signature up to a root that the host trusts; that every
/// certificate is valid at `wall_s`; that all issuers are certifiers, and the member is not; that
/// each certificate's name lies at or below its issuer's; that none is revoked.
pub trait VerifyChain: Send {
    /// Verifies a chain at `wall_s`, in seconds of the wall clock, and returns its claims.
    ///
    /// # Errors
    /// The first reason found for refusing the chain.
    fn verify_chain(&self, chain: &Chain, wall_s: u64) -> Result<Claims, Refusal>;
}

impl fmt::Debug for dyn VerifyChain {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("VerifyChain")
    }
}

/// A member whose certificates have been verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Certified(Claims);

impl Certified {
    /// Verifies a certificate chain with `verifier`, as of Unix time `wall_s` in seconds.
    ///
    /// # Errors
    /// The chain is not valid, or its claims contradict each other.
    pub fn verify(chain: &Chain, wall_s: u64, verifier: &dyn VerifyChain) -> Result<Self, Refusal> {
        Self::witness(verifier.verify_chain(chain, wall_s)?, wall_s)
    }

    /// Verifies a certificate chain with `crypto`, tolerating a clock skew of [`CLOCK_SKEW_S`]
    /// between this member and the issuer.
    ///
    /// # Errors
    /// As [`verify`](Self::verify).
    pub(crate) fn verify_by(
        crypto: &mut dyn Crypto,
        chain: &Chain,
        wall_s: u64,
    ) -> Result<Self, Refusal> {
        let at = match crypto.verify_certificate(chain, wall_s) {
            Ok(claims) => return Self::witness(claims, wall_s),
            Err(Refusal::NotYet { not_before })
                if not_before <= wall_s.saturating_add(CLOCK_SKEW_S) =>
            {
                not_before
            }
            Err(Refusal::Expired { not_after })
                if wall_s <= not_after.saturating_add(CLOCK_SKEW_S) =>
            {
                not_after
            }
            Err(refusal) => return Err(refusal),
        };
        Self::witness(crypto.verify_certificate(chain, at)?, at)
    }

    fn witness(claims: Claims, wall_s: u64) -> Result<Self, Refusal> {
        let certified = Self(claims);
        let claims = &certified.0;
        if !claims.scope.covers(&claims.name) {
            return Err(Refusal::OutsideZone);
        }
        certified.check_time(wall_s).map(|()| certified)
    }

    /// Checks that the certificate chain is valid at Unix time `wall_s`, in seconds.
    ///
    /// # Errors
    /// It is not valid yet, or has expired.
    pub const fn check_time(&self, wall_s: u64) -> Result<(), Refusal> {
        if wall_s < self.0.not_before {
            return Err(Refusal::NotYet { not_before: self.0.not_before });
        }
        if wall_s > self.0.not_after {
            return Err(Refusal::Expired { not_after: self.0.not_after });
        }
        Ok(())
    }

    /// Whether the certificate is valid at `wall_s` by a clock that may differ by [`CLOCK_SKEW_S`].
    pub(crate) const fn holds(&self, wall_s: u64) -> bool {
        wall_s.saturating_add(CLOCK_SKEW_S) >= self.0.not_before
            && wall_s.saturating_sub(CLOCK_SKEW_S) <= self.0.not_after
    }

    /// The member's name.
    #[must_use]
    pub const fn name(&self) -> &SpiffeId {
        &self.0.name
    }

    /// Returns the member's public signing key, as stated in its certificate.
    #[must_use]
    pub const fn public_key(&self) -> &PublicKey {
        &self.0.public_key
    }

    /// Returns the start of the certificate chain's validity, in Unix seconds.
    #[must_use]
    pub const fn not_before(&self) -> u64 {
        self.0.not_before
    }

    /// End of the certificate's validity, in seconds of the wall clock since 1970.
    #[must_use]
    pub const fn not_after(&self) -> u64 {
        self.0.not_after
    }

    /// The hash of the member's own certificate.
    #[must_use]
    pub const fn hash(&self) -> Hash {
        self.0.hash
    }

    /// Returns the narrowest zone to which any intermediate CA in the chain is restricted.
    #[must_use]
    pub const fn scope(&self) -> &Scope {
        &self.0.scope
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::vec;

    struct Says(Claims);

    impl VerifyChain for Says {
        fn verify_chain(&self, _: &Chain, _: u64) -> Result<Claims, Refusal> {
            Ok(self.0.clone())
        }
    }

    fn claims(scope: &str) -> Claims {
        Claims {
            name: SpiffeId::parse("spiffe://example.org/usa/n1").unwrap(),
            public_key: PublicKey([1; 32]),
            not_before: 10,
            not_after: 20,
            hash: Hash([2; 16]),
            scope: Scope::parse(scope).unwrap(),
        }
    }

    #[test]
    fn certificates_outside_their_scope_or_validity_are_rejected() {
        let chain = Chain::new(vec![vec![1]]).unwrap();
        let verify = |scope, at| Certified::verify(&chain, at, &Says(claims(scope)));
        assert!(verify("spiffe://example.org/usa", 10).is_ok());
        assert!(verify("spiffe://example.org", 20).is_ok());
        assert_eq!(verify("spiffe://example.org/asia", 15), Err(Refusal::OutsideZone));
        assert_eq!(verify("spiffe://example.org", 9), Err(Refusal::NotYet { not_before: 10 }));
        assert_eq!(verify("spiffe://example.org", 21), Err(Refusal::Expired { not_after: 20 }));
    }

    #[test]
    fn certificate_chains_round_trip_and_invalid_ones_are_rejected() {
        let chain = Chain::new(vec![vec![1; 400], vec![2; 300]]).unwrap();
        let mut bytes = Vec::new();
        chain.encode(&mut bytes);
        assert_eq!(Chain::parse(&bytes), Ok(chain));
        assert_eq!(Chain::parse(&[]), Err(Malformed));
        assert_eq!(Chain::parse(&[0, 0]), Err(Malformed), "an empty certificate");
        assert_eq!(Chain::parse(&bytes[..bytes.len() - 1]), Err(Malformed));
        assert_eq!(Chain::new(vec![vec![1]; 6]), Err(Malformed));
        assert_eq!(Chain::new(vec![vec![1; 5000]; 2]), Err(Malformed));
    }
}
