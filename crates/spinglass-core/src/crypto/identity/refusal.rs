//! Why a chain of certificates was refused.

use core::fmt;

use crate::crypto::identity::name::NameError;

/// Why a certificate chain was rejected. Each reason is separate, so that it can be counted and
/// shown with advice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusal {
    /// The input is not a chain of certificates, or has parts that are not supported.
    Malformed,
    /// A key or signature in the certificate chain is not Ed25519.
    NotEd25519,
    /// No trusted root issued the certificate, or an intermediate CA's certificate is missing.
    UnknownIssuer,
    /// A signature in the chain is not its issuer's.
    BadSignature,
    /// The certificate is not valid yet.
    NotYet {
        /// The start of the certificate's validity, in Unix seconds.
        not_before: u64,
    },
    /// The certificate has expired.
    Expired {
        /// End of the certificate's validity, in seconds of the wall clock since 1970.
        not_after: u64,
    },
    /// The chain's first certificate is a CA certificate, or its key usage does not permit signing.
    NotAMember,
    /// An issuer in the chain is not permitted to issue certificates.
    NotACertifier,
    /// The member's certificate has no URI, or more than one; or a certifier's has more than one.
    NotOneName,
    /// A URI in the certificate is not a valid name.
    BadName(NameError),
    /// The certificate belongs to another trust domain.
    ForeignDomain,
    /// The certificate's SPIFFE ID lies outside the zone to which its issuer is restricted.
    OutsideZone,
    /// The certificate or one of its issuers was revoked.
    Revoked,
    /// A list of revocations is malformed or not signed by its issuer, or too many lists are held.
    BadRevocations,
    /// A newer list of revocations of the same issuer is in force.
    OutdatedRevocations,
}

impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::NotYet { not_before } => {
                return write!(
                    formatter,
                    "it is valid only from {not_before} on (seconds since 1970): check the clocks \
                     of this machine and of its issuer"
                );
            }
            Self::Expired { not_after } => {
                return write!(
                    formatter,
                    "it, or a certifier of it, expired at {not_after} (seconds since 1970): \
                     have it issued again"
                );
            }
            Self::BadName(error) => {
                return write!(formatter, "a URI in it is not a valid name: {error}");
            }
            Self::Malformed => {
                "it is not a chain of X.509 v3 certificates with the member's first, or it has a \
                 critical extension that is not supported"
            }
            Self::NotEd25519 => {
                "a key or signature in it is not Ed25519: have all of the chain issued with \
                 Ed25519 keys"
            }
            Self::UnknownIssuer => {
                "no trusted root issued it: add the missing certifiers behind it in its file, or \
                 its root to the trust anchors"
            }
            Self::BadSignature => "a signature in it is not its issuer's",
            Self::NotAMember => {
                "the first certificate is a certifier's, or its key must not sign: a member's \
                 comes first"
            }
            Self::NotACertifier => {
                "a certificate in it was issued by one that must not issue: certifiers need \
                 CA:TRUE, and keyCertSign, and a path length that allows what is below"
            }
            Self::NotOneName => {
                "a member's certificate has exactly one URI among its alternative names, its \
                 spiffe:// name, and a certifier's has at most one"
            }
            Self::ForeignDomain => "it is of another trust domain",
            Self::OutsideZone => {
                "it names something outside its certifier's zone: have a certifier of its own \
                 zone issue it, or one above"
            }
            Self::Revoked => "it, or a certifier of it, was revoked: have it issued with a new key",
            Self::OutdatedRevocations => {
                "a newer list of its issuer is in force: give the one that `spinglass ca revoke` \
                 wrote last"
            }
            Self::BadRevocations => {
                "it is malformed or not signed by its issuer, or this member holds too many lists"
            }
        };
        formatter.write_str(text)
    }
}

impl core::error::Error for Refusal {}
