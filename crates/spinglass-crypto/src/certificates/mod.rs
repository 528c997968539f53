//! Certificates: reading, verifying, issuing and revoking them.
//!
//! Certificates are plain X.509 with Ed25519 keys, in PEM files, so that any ordinary authority can
//! replace this one, and the reverse. `rustls-webpki` checks paths, signatures, dates, path lengths
//! and revocation; [`Verifier`] checks names and zones.
//!
//! | file | holds |
//! |---|---|
//! | a root's | its self-signed certificate, which members trust |
//! | a member's | its certificate, then the certifiers between it and the root |
//! | a list of revocations | an X.509 CRL, signed by the issuer of the listed certificates |
//! | a key | PKCS#8, mode 0600 |

mod authority;
mod certificate;
mod revocations;
mod verifier;

use std::path::{Path, PathBuf};

use spinglass_core::identity::{NameError, Refusal, Scope};

use crate::text::pem_of;

pub use authority::{Authority, BACKDATED_S, Lifetime};
pub use certificate::{Certificate, chain_of, load_chain, parse_chain, read_public_key};
pub(crate) use certificate::{pem, public_key_pem};
pub use revocations::{REVOCATIONS_BYTES_MAX, Revocations, load_revocations};
pub use verifier::Verifier;

/// The largest file of certificates or revocations that is read, in bytes.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// An error in reading, issuing or revoking certificates.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CertificateError {
    /// A file can't be read.
    #[error("cannot read {path}")]
    Io {
        /// The path of the file that could not be read.
        path: PathBuf,
        /// The I/O error that the operating system returned.
        source: std::io::Error,
    },
    /// A file contains no PEM block of the expected type.
    #[error("{path} holds no {what} in PEM: it should begin with {begin}")]
    Nothing {
        /// The path of the file that lacks the expected PEM block.
        path: PathBuf,
        /// The type of content that was expected, such as "certificate" or "public key".
        what: &'static str,
        /// The `-----BEGIN` line with which the expected PEM block starts.
        begin: &'static str,
    },
    /// A certificate read from a file was rejected as invalid.
    #[error("{path}: {refusal}")]
    Refused {
        /// The path of the file that contains the rejected certificate.
        path: PathBuf,
        /// The reason why the certificate was rejected.
        refusal: Refusal,
    },
    /// A file holds more certificates than a chain may have.
    #[error("{0} holds too much: a chain has at most 5 certificates and 8192 bytes")]
    TooLong(PathBuf),
    /// The input is not a supported X.509 certificate revocation list, or is too large.
    #[error(
        "invalid revocation list: use an X.509 v2 CRL of at most {REVOCATIONS_BYTES_MAX} bytes, \
         with a CRL number and a next update (for openssl: `ca -gencrl -crlexts`)"
    )]
    NoRevocations,
    /// A file holds a malformed list of revocations.
    #[error("{path}: {source}")]
    InFile {
        /// The path of the file that contains the malformed revocation list.
        path: PathBuf,
        /// The error from parsing the revocation list.
        source: Box<Self>,
    },
    /// The certificate given as a trust anchor is not permitted to issue certificates.
    #[error("invalid trust anchor {0}: it needs CA:TRUE, and keyCertSign if it has usages")]
    NotARoot(String),
    /// There is no trust anchor.
    #[error("no trust anchor: give the root's certificate")]
    NoAnchor,
    /// A certificate's name is malformed.
    #[error("the certificate's name is malformed: {0}")]
    Name(#[from] NameError),
    /// The key does not belong to the certificate.
    #[error("the key does not belong to the certificate: they are of different pairs")]
    OtherKey,
    /// The would-be issuer has a member certificate rather than a CA certificate, so it cannot
    /// issue.
    #[error("a member's certificate issues nothing: use a root's or a zone certifier's")]
    NotAnAuthority,
    /// The name for which a certificate was requested is outside the zone for which this authority
    /// may issue.
    #[error("{name} lies outside {scope}, the zone of this authority")]
    OutsideScope {
        /// The SPIFFE ID or scope for which a certificate was requested.
        name: String,
        /// The trust domain and zone to which the certificate authority is restricted.
        scope: Scope,
    },
    /// The authority's certificate has expired, or the lifetime is zero.
    #[error("the lifetime is empty: the authority's own certificate may have expired")]
    EmptyLifetime,
    /// The authority's list of revocations is full.
    #[error(
        "the list of revocations is full ({REVOCATIONS_BYTES_MAX} bytes): make a new certifier"
    )]
    RevocationsFull,
    /// The verifier holds the maximum number of lists of revocations.
    #[error("too many lists of revocations: at most 64 are used")]
    TooManyLists,
    /// The certificate was issued by another authority.
    #[error("it was issued by {issuer}, and only that authority can revoke it")]
    OtherIssuer {
        /// The certificate's issuer.
        issuer: String,
    },
    /// A value cannot be encoded in X.509, such as a year after 9999.
    #[error("it cannot be encoded as X.509: {0}")]
    Encoding(#[from] der::Error),
}

/// A time in seconds since 1970 as text, such as `2026-11-25T00:00:00Z`.
#[must_use]
pub fn date(seconds: u64) -> String {
    let date = der::DateTime::from_unix_duration(core::time::Duration::from_secs(seconds));
    date.map_or_else(|_| format!("{seconds} s after 1970"), |date| date.to_string())
}

fn read_file(path: &Path) -> Result<Vec<u8>, CertificateError> {
    let io = |source| CertificateError::Io { path: path.into(), source };
    let bytes = crate::read_file(path, FILE_BYTES_MAX).map_err(io)?;
    Ok(pem_of(&bytes))
}
