//! Verifies chains of certificates against the trusted roots of a trust domain.
//!
//! `rustls-webpki` checks signatures, dates, certifiers' `CA:TRUE` and path lengths, extended
//! usages for TLS clients if a certificate has any, critical extensions, and revocation. The
//! verifier requires, too, that
//!
//! - the root is valid at that time;
//! - a certifier with key usages has `keyCertSign`; a member with key usages has
//!   `digitalSignature`, and neither `keyCertSign` nor `cRLSign` [SPIFFE-X509 §4.3];
//! - a member has exactly one URI among its alternative names: its name [SPIFFE-X509 §2];
//! - a certifier's URI names its zone, which lies at or below its issuer's zone; a certifier
//!   without a URI has its issuer's zone, and a root without one the whole trust domain;
//! - the member's name lies in its certifier's zone.
//!
//! A list of revocations counts if the issuer that it names has signed it, until there is a newer
//! one of the same issuer. A list whose next update is overdue still counts: revocations are
//! permanent.

use std::cell::RefCell;

use rustls_pki_types::{CertificateDer, TrustAnchor, UnixTime};
use spinglass_core::identity::{Chain, Claims, Refusal, Scope, TrustDomain, VerifyChain};
use spinglass_core::table::ZonePath;
use webpki::{
    CertRevocationList, EndEntityCert, ExpirationPolicy, KeyUsage, RevocationCheckDepth,
    RevocationOptionsBuilder, UnknownStatusPolicy, VerifiedPath,
};

use super::{Certificate, CertificateError, Revocations};

/// A verifier for the certificate chains of one trust domain's members.
#[derive(Debug)]
pub struct Verifier {
    domain: TrustDomain,
    anchors: Vec<Certificate>,
    revocations: Vec<Revocations>,
}

/// The result of validating a certificate path: the scope of its lowest CA, and the period in which
/// all its certificates are valid.
struct Found {
    scope: Scope,
    not_before: u64,
    not_after: u64,
}

impl Verifier {
    /// The most trust anchors: enough for a root, its successor, and a few more.
    pub const ANCHORS_MAX: usize = 8;
    /// Maximum number of certificate revocation lists that a verifier holds.
    pub const REVOCATIONS_MAX: usize = 64;

    /// Creates a verifier that trusts the root certificates `anchors` for `domain`.
    ///
    /// # Errors
    /// `anchors` is empty or has more than [`ANCHORS_MAX`](Self::ANCHORS_MAX) elements, or one of
    /// them is not a certifier.
    pub fn new(domain: TrustDomain, anchors: Vec<Certificate>) -> Result<Self, CertificateError> {
        let mut verifier = Self { domain, anchors: Vec::new(), revocations: Vec::new() };
        verifier.trust(anchors)?;
        Ok(verifier)
    }

    /// Replaces the trusted roots.
    ///
    /// # Errors
    /// As [`new`](Self::new); the trusted roots then stay the same.
    pub fn trust(&mut self, anchors: Vec<Certificate>) -> Result<(), CertificateError> {
        if !(1..=Self::ANCHORS_MAX).contains(&anchors.len()) {
            return Err(CertificateError::NoAnchor);
        }
        if let Some(anchor) = anchors.iter().find(|anchor| anchor.scope().is_err()) {
            return Err(CertificateError::NotARoot(anchor.subject()));
        }
        self.anchors = anchors;
        Ok(())
    }

    /// Adds a certificate revocation list to the verifier.
    ///
    /// Each verification checks the list's signature against the issuer in the chain at hand. A
    /// forged list does no harm but takes a place: a host that accepts lists from strangers must
    /// first check that a verified certifier has signed them.
    ///
    /// # Errors
    /// The verifier holds [`REVOCATIONS_MAX`](Self::REVOCATIONS_MAX) lists. It drops none of them,
    /// since that could readmit revoked members.
    pub fn add_revocations(&mut self, revocations: Revocations) -> Result<(), CertificateError> {
        if self.revocations.len() >= Self::REVOCATIONS_MAX {
            return Err(CertificateError::TooManyLists);
        }
        self.revocations.push(revocations);
        // Puts the newest list of an issuer first.
        self.revocations.sort_by_key(|list| core::cmp::Reverse(list.this_update()));
        Ok(())
    }

    /// Adds a certificate revocation list to a verifier in use, unless it already holds that list
    /// or a newer one. If a trust anchor or one of the DER certificates in `certifiers` signed the
    /// list, it replaces that issuer's older lists.
    ///
    /// # Errors
    /// As [`add_revocations`](Self::add_revocations).
    pub fn heed(
        &mut self,
        list: Revocations,
        certifiers: &[&[u8]],
    ) -> Result<(), CertificateError> {
        if self.holds(list.der()) {
            return Ok(());
        }
        let certifiers = certifiers.iter().filter_map(|der| Certificate::parse(der.to_vec()).ok());
        let certifiers: Vec<Certificate> = certifiers.collect();
        let mut signers = self.anchors.iter().chain(&certifiers);
        if let Some(signer) = signers.find(|signer| list.is_signed_by(signer)) {
            let newer = |held: &Revocations| held.this_update() > list.this_update();
            if self.revocations.iter().any(|held| newer(held) && held.is_signed_by(signer)) {
                return Ok(());
            }
            self.revocations.retain(|held| !held.is_signed_by(signer));
        }
        self.add_revocations(list)
    }

    pub(crate) fn holds(&self, list: &[u8]) -> bool {
        self.revocations.iter().any(|held| held.der() == list)
    }

    pub(crate) fn anchors(&self) -> &[Certificate] {
        &self.anchors
    }

    /// Whether a chain that verified at `wall_s` has been revoked.
    #[must_use]
    pub fn is_revoked(&self, chain: &Chain, wall_s: u64) -> bool {
        let ders = core::iter::once(chain.leaf()).chain(chain.certifiers());
        let parsed = ders.filter_map(|der| Certificate::parse(der.to_vec()).ok());
        let is_listed = |one: Certificate| {
            let mut all = self.revocations.iter().flat_map(Revocations::revoked);
            all.any(|(serial, _)| serial == one.serial())
        };
        // Compares serial numbers first: a verification costs two signature checks.
        parsed.into_iter().any(is_listed)
            && self.verify_chain(chain, wall_s) == Err(Refusal::Revoked)
    }

    /// Returns the trust domain whose members' certificates this verifier accepts.
    #[must_use]
    pub const fn domain(&self) -> &TrustDomain {
        &self.domain
    }

    /// Checks that each certificate in a chain, from the trust anchor down, is within the zone to
    /// which its issuer is restricted.
    fn check_path(
        &self,
        anchor: &Certificate,
        path: &[&Certificate],
        wall_s: u64,
    ) -> Result<Found, Refusal> {
        anchor.check_time(wall_s)?;
        let whole = Scope { domain: self.domain.clone(), zone: ZonePath::root() };
        let mut found = Found {
            scope: anchor.scope()?.unwrap_or_else(|| whole.clone()),
            not_before: anchor.not_before(),
            not_after: anchor.not_after(),
        };
        if found.scope.domain != self.domain {
            return Err(Refusal::ForeignDomain);
        }
        let (leaf, certifiers) = path.split_last().ok_or(Refusal::Malformed)?;
        for certifier in certifiers {
            if let Some(scope) = certifier.scope()? {
                if !found.scope.covers_scope(&scope) {
                    return Err(Refusal::OutsideZone);
                }
                found.scope = scope;
            }
        }
        if !found.scope.covers(&leaf.member()?) {
            return Err(Refusal::OutsideZone);
        }
        for certificate in path {
            found.not_before = found.not_before.max(certificate.not_before());
            found.not_after = found.not_after.min(certificate.not_after());
        }
        Ok(found)
    }

    /// Returns the revocation lists that were signed by a trust anchor or by a certificate in
    /// `chain`.
    fn genuine_revocations(&self, chain: &[Certificate]) -> Vec<&CertRevocationList<'static>> {
        let is_genuine = |list: &&Revocations| {
            self.anchors.iter().chain(chain).any(|certificate| list.is_signed_by(certificate))
        };
        self.revocations.iter().filter(is_genuine).map(Revocations::list).collect()
    }

    /// Builds and checks a path from the first certificate to an anchor.
    fn verify(&self, chain: &[Certificate], wall_s: u64) -> Result<Found, Refusal> {
        let ders: Vec<_> = chain.iter().map(|one| CertificateDer::from(one.der())).collect();
        let (leaf, certifiers) = ders.split_first().ok_or(Refusal::Malformed)?;
        let leaf = EndEntityCert::try_from(leaf).map_err(refusal)?;
        let anchors: Vec<_> =
            self.anchors.iter().map(|one| CertificateDer::from(one.der())).collect();
        let anchors: Result<Vec<TrustAnchor<'_>>, _> =
            anchors.iter().map(webpki::anchor_from_trusted_cert).collect();
        let anchors = anchors.map_err(refusal)?;
        let lists = self.genuine_revocations(chain);
        let revocation = RevocationOptionsBuilder::new(&lists).ok().map(|options| {
            options
                .with_depth(RevocationCheckDepth::Chain)
                .with_status_policy(UnknownStatusPolicy::Allow)
                .with_expiration_policy(ExpirationPolicy::Ignore)
                .build()
        });
        let outcome = RefCell::new(None);
        let check = |path: &VerifiedPath<'_>| {
            let at = anchors.iter().position(|anchor| core::ptr::eq(anchor, path.anchor()));
            let anchor = at.and_then(|at| self.anchors.get(at)).ok_or(Refusal::UnknownIssuer);
            // From the anchor down. Each certifier must be found, or its zone would not be checked.
            let certifiers = path.intermediate_certificates().rev().map(|one| one.der());
            let certifiers = certifiers.map(|der| chain.iter().find(|one| *one.der() == *der));
            let whole: Option<Vec<&Certificate>> = certifiers.chain([chain.first()]).collect();
            let whole = whole.ok_or(Refusal::UnknownIssuer);
            let found = anchor.and_then(|anchor| self.check_path(anchor, &whole?, wall_s));
            let result = found.as_ref().map(|_| ()).map_err(|_| webpki::Error::UnknownIssuer);
            *outcome.borrow_mut() = Some(found);
            result
        };
        let verified = leaf.verify_for_usage(
            &[webpki::aws_lc_rs::ED25519],
            &anchors,
            certifiers,
            UnixTime::since_unix_epoch(core::time::Duration::from_secs(wall_s)),
            KeyUsage::client_auth(),
            revocation,
            Some(&check),
        );
        // If `check` has refused a path, its reason says more than the library's.
        match (verified, outcome.take()) {
            (Ok(_), Some(found)) | (Err(_), Some(found @ Err(_))) => found,
            (Ok(_), None) => Err(Refusal::UnknownIssuer),
            (Err(error), _) => Err(refusal(error)),
        }
    }
}

impl VerifyChain for Verifier {
    fn verify_chain(&self, chain: &Chain, wall_s: u64) -> Result<Claims, Refusal> {
        let ders = core::iter::once(chain.leaf()).chain(chain.certifiers());
        let certificates: Result<Vec<Certificate>, Refusal> =
            ders.map(|der| Certificate::parse(der.to_vec())).collect();
        let certificates = certificates?;
        let leaf = certificates.first().ok_or(Refusal::Malformed)?;
        let name = leaf.member()?;
        if *name.domain() != self.domain {
            return Err(Refusal::ForeignDomain);
        }
        let Found { scope, not_before, not_after } = self.verify(&certificates, wall_s)?;
        let (public_key, hash) = (leaf.public_key(), leaf.hash());
        Ok(Claims { name, public_key, not_before, not_after, hash, scope })
    }
}

/// Maps a `webpki` error to the corresponding reason for rejecting a certificate chain.
fn refusal(error: webpki::Error) -> Refusal {
    use webpki::Error;
    match error {
        Error::CertExpired { not_after, .. } => Refusal::Expired { not_after: not_after.as_secs() },
        Error::CertNotValidYet { not_before, .. } => {
            Refusal::NotYet { not_before: not_before.as_secs() }
        }
        Error::UnknownIssuer => Refusal::UnknownIssuer,
        Error::InvalidSignatureForPublicKey => Refusal::BadSignature,
        Error::UnsupportedSignatureAlgorithmContext(_)
        | Error::UnsupportedSignatureAlgorithmForPublicKeyContext(_) => Refusal::NotEd25519,
        Error::CaUsedAsEndEntity | Error::RequiredEkuNotFoundContext(_) => Refusal::NotAMember,
        Error::EndEntityUsedAsCa
        | Error::PathLenConstraintViolated
        | Error::MaximumPathDepthExceeded => Refusal::NotACertifier,
        Error::NameConstraintViolation => Refusal::OutsideZone,
        Error::CertRevoked => Refusal::Revoked,
        Error::InvalidCrlSignatureForPublicKey | Error::IssuerNotCrlSigner => {
            Refusal::BadRevocations
        }
        _ => Refusal::Malformed,
    }
}
