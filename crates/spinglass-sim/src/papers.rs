//! Simulated certificates: checksums as large as real certificates, with the same outcomes.
//!
//! A chain has two certificates: the member's and its certifier's. Each takes 430 bytes by default,
//! as with Ed25519. An authority's secret is derived from the world's secret and the authority's
//! number; only an [`Authority`] issues valid checksums. A verifier trusts one such number.

use std::collections::BTreeMap;

use spinglass_core::crypto::{Hash, PublicKey};
use spinglass_core::identity::{Chain, Claims, Refusal, Scope, SpiffeId};
use spinglass_core::rules::Policy;
use spinglass_core::wire::{Malformed, Put as _, Reader};

use crate::crypto::{Oracle, mix};

/// Bytes of each certificate by default.
const CERTIFICATE_BYTES: usize = 430;
/// The id of the simulated certificate authority that all members trust.
pub(crate) const TRUSTED: u64 = 1;
/// An authority that the members do not trust.
pub const FOREIGN: u64 = 2;
/// The SPIFFE trust domain of all simulated certificates.
pub const DOMAIN: &str = "sim.example";

/// Content of a certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Paper {
    /// The SPIFFE ID of the member that the certificate is issued to.
    pub name: SpiffeId,
    /// The member's public key, which the certificate binds to its name.
    pub public_key: PublicKey,
    /// The start of the certificate's validity, in seconds of the wall clock.
    pub not_before: u64,
    /// The end of the certificate's validity, in seconds of the wall clock.
    pub not_after: u64,
    /// The zone to which the issuing intermediate authority (certifier) is limited.
    pub scope: Scope,
}

/// A defect of a member's certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Odd {
    /// The member has no certificate, and requests none.
    Uncertified,
    /// Another authority issued the certificate.
    Foreign,
    /// The certificate expires at this second of the virtual time.
    EndsAt(u64),
    /// The certificate was issued by an authority that is restricted to a zone other than the
    /// member's.
    OutsideZone,
    /// The member presents a stolen certificate: a copy of the one issued to the first member of
    /// its region.
    Stolen,
    /// The certificate is valid, but the access rules of all other members deny this member. Its
    /// own rules allow it.
    Denied,
}

/// The settings for the certificates and access rules of a simulation's members.
#[derive(Debug, Clone)]
pub struct Papers {
    /// Bytes of each of a chain's two certificates.
    pub certificate_bytes: usize,
    /// The access rules that all members enforce, if any.
    pub policy: Option<Policy>,
    /// The members whose certificates are missing or defective, each with its defect.
    pub odd: BTreeMap<usize, Odd>,
    /// Whether each member starts with an encryption key of its own, and must use its certificate
    /// to obtain the shared group key.
    pub keyless: bool,
}

impl Default for Papers {
    fn default() -> Self {
        Self {
            certificate_bytes: CERTIFICATE_BYTES,
            policy: None,
            odd: BTreeMap::new(),
            keyless: false,
        }
    }
}

/// A certificate authority.
#[derive(Debug, Clone, Copy)]
pub struct Authority {
    number: u64,
    secret: u64,
}

impl Authority {
    /// Creates the simulated certificate authority whose id is `number`, with a secret derived from
    /// `oracle`.
    #[must_use]
    pub fn new(oracle: &Oracle, number: u64) -> Self {
        Self { number, secret: oracle.authority(number) }
    }

    /// Issues a simulated certificate chain with the content `paper`. Each of its two certificates
    /// is `certificate_bytes` long.
    #[must_use]
    pub(crate) fn issue(&self, paper: &Paper, certificate_bytes: usize) -> Chain {
        let mut leaf = Vec::with_capacity(certificate_bytes);
        leaf.put_u64(self.number);
        leaf.put(&paper.public_key.0);
        leaf.put_u64(paper.not_before);
        leaf.put_u64(paper.not_after);
        leaf.put_text(&paper.name.to_string());
        leaf.put_text(&paper.scope.to_string());
        leaf.resize(certificate_bytes - 8, 0);
        leaf.put_u64(mix(self.secret, &leaf));
        let certifier = vec![self.number as u8; certificate_bytes];
        Chain::new(vec![leaf, certifier]).expect("two certificates of ordinary size")
    }

    /// Issues a list that revokes the chains whose members' own certificates have these hashes.
    #[must_use]
    pub(crate) fn revoke(&self, hashes: &[Hash]) -> Vec<u8> {
        let mut list = Vec::new();
        list.put_u64(self.number);
        for hash in hashes {
            list.put(&hash.0);
        }
        list.put_u64(mix(self.secret, &list));
        list
    }
}

/// Verifies the checksum of a simulated revocation list, and returns the hashes of the revoked
/// certificates.
pub(crate) fn revoked(oracle: &Oracle, list: &[u8]) -> Result<Vec<Hash>, Refusal> {
    let (said, sum) = list.split_last_chunk::<8>().ok_or(Refusal::BadRevocations)?;
    let (number, hashes) = said.split_first_chunk::<8>().ok_or(Refusal::BadRevocations)?;
    let secret = oracle.authority(u64::from_le_bytes(*number));
    if mix(secret, said) != u64::from_le_bytes(*sum) {
        return Err(Refusal::BadRevocations);
    }
    Ok(hashes.as_chunks::<16>().0.iter().map(|hash| Hash(*hash)).collect())
}

fn read(leaf: &[u8]) -> Result<(u64, Paper), Malformed> {
    let mut reader = Reader::new(leaf);
    let number = reader.u64()?;
    let public_key = PublicKey(reader.array()?);
    let (not_before, not_after) = (reader.u64()?, reader.u64()?);
    let name = SpiffeId::parse(reader.text(255)?).map_err(|_| Malformed)?;
    let scope = Scope::parse(reader.text(255)?).map_err(|_| Malformed)?;
    Ok((number, Paper { name, public_key, not_before, not_after, scope }))
}

/// Returns a chain's claims if the authority `trusted` issued it.
///
/// # Errors
/// Fails if the chain is not valid at `wall_s`.
pub(crate) fn verify(
    oracle: &Oracle,
    trusted: u64,
    chain: &Chain,
    wall_s: u64,
) -> Result<Claims, Refusal> {
    let (number, paper) = read(chain.leaf()).map_err(|_| Refusal::Malformed)?;
    if number != trusted {
        return Err(Refusal::UnknownIssuer);
    }
    let (said, sum) = chain.leaf().split_last_chunk::<8>().ok_or(Refusal::Malformed)?;
    if mix(oracle.authority(number), said) != u64::from_le_bytes(*sum) {
        return Err(Refusal::BadSignature);
    }
    let Paper { name, public_key, not_before, not_after, scope } = paper;
    if wall_s < not_before {
        return Err(Refusal::NotYet { not_before });
    }
    if wall_s > not_after {
        return Err(Refusal::Expired { not_after });
    }
    if !scope.covers(&name) {
        return Err(Refusal::OutsideZone);
    }
    let hash = Default::default();
    Ok(Claims { name, public_key, not_before, not_after, hash, scope })
}

/// Accepts a certificate chain without verifying it, as a lying member does. The liar's own chain
/// in `own` is taken to certify the liar's key.
pub(crate) fn believe(chain: &Chain, own: &Chain, own_key: PublicKey) -> Result<Claims, Refusal> {
    let (_, paper) = read(chain.leaf()).map_err(|_| Refusal::Malformed)?;
    let public_key = if chain.leaf() == own.leaf() { own_key } else { paper.public_key };
    let name = paper.name;
    let scope = Scope { domain: name.domain().clone(), zone: name.zone().clone() };
    let (hash, not_before, not_after) = (Default::default(), 0, u64::MAX);
    Ok(Claims { name, public_key, not_before, not_after, hash, scope })
}
