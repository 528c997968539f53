//! Lists of revocations: X.509 CRLs, as ordinary authorities make them.

use std::fmt;
use std::path::Path;

use aws_lc_rs::signature::{ED25519, UnparsedPublicKey};
use der::asn1::{AnyRef, BitStringRef};
use der::{Decode as _, Encode as _, Sequence};
use rustls_pki_types::{CertificateRevocationListDer, pem::PemObject as _};
use webpki::{CertRevocationList, OwnedCertRevocationList};
use x509_cert::crl::CertificateList;

use super::certificate::pem;
use super::{Certificate, CertificateError, read_file};

/// Maximum size of a certificate revocation list, in bytes: enough for more than a thousand
/// revocations.
pub const REVOCATIONS_BYTES_MAX: usize = 65_536;

/// An authority's list of revoked certificates. Parsing does not verify its signature.
pub struct Revocations {
    der: Vec<u8>,
    list: CertRevocationList<'static>,
    pub(super) inner: CertificateList,
}

/// The three parts of a signed X.509 object. The signature covers `content`.
#[derive(Sequence)]
struct Signed<'a> {
    content: AnyRef<'a>,
    algorithm: AnyRef<'a>,
    signature: BitStringRef<'a>,
}

impl Revocations {
    /// Parses a DER-encoded certificate revocation list, without verifying its signature.
    ///
    /// # Errors
    /// The bytes are no list, are too many, or hold an unsupported kind of list.
    pub fn parse(der: Vec<u8>) -> Result<Self, CertificateError> {
        if der.len() > REVOCATIONS_BYTES_MAX {
            return Err(CertificateError::NoRevocations);
        }
        let list = OwnedCertRevocationList::from_der(&der);
        let list = list.map_err(|_| CertificateError::NoRevocations)?.into();
        let inner = CertificateList::from_der(&der).map_err(|_| CertificateError::NoRevocations)?;
        Ok(Self { der, list, inner })
    }

    /// Parses a PEM-encoded certificate revocation list. `path` is used only in error messages.
    ///
    /// # Errors
    /// The text holds no list, or a malformed one.
    pub fn parse_pem(text: &[u8], path: &Path) -> Result<Self, CertificateError> {
        let (what, begin) = ("list of revocations", "-----BEGIN X509 CRL-----");
        let der = CertificateRevocationListDer::from_pem_slice(text)
            .map_err(|_| CertificateError::Nothing { path: path.into(), what, begin })?;
        Self::parse(der.to_vec())
            .map_err(|source| CertificateError::InFile { path: path.into(), source: source.into() })
    }

    /// Returns the certificate revocation list in DER encoding.
    #[must_use]
    pub fn der(&self) -> &[u8] {
        &self.der
    }

    /// Returns the certificate revocation list in PEM encoding.
    #[must_use]
    pub fn pem(&self) -> String {
        pem("X509 CRL", &self.der)
    }

    /// Returns the issuer name stated in the certificate revocation list.
    #[must_use]
    pub fn issuer(&self) -> String {
        self.inner.tbs_cert_list.issuer.to_string()
    }

    /// Returns when the certificate revocation list was issued, in Unix seconds.
    #[must_use]
    pub fn this_update(&self) -> u64 {
        self.inner.tbs_cert_list.this_update.to_unix_duration().as_secs()
    }

    /// The revoked serial numbers, big-endian, and the time of each revocation, in seconds since
    /// 1970.
    pub fn revoked(&self) -> impl Iterator<Item = (&[u8], u64)> {
        let revoked = self.inner.tbs_cert_list.revoked_certificates.iter().flatten();
        revoked.map(|one| {
            (one.serial_number.as_bytes(), one.revocation_date.to_unix_duration().as_secs())
        })
    }

    /// Whether the list names this certificate's subject as its issuer, and this certificate's key
    /// signed it.
    pub(super) fn is_signed_by(&self, certificate: &Certificate) -> bool {
        let subject = certificate.inner.tbs_certificate().subject();
        if *subject != self.inner.tbs_cert_list.issuer {
            return false;
        }
        let Ok(signed) = Signed::from_der(&self.der) else { return false };
        let (Ok(content), Some(signature)) = (signed.content.to_der(), signed.signature.as_bytes())
        else {
            return false;
        };
        let key = UnparsedPublicKey::new(&ED25519, certificate.public_key().0);
        key.verify(&content, signature).is_ok()
    }

    pub(super) const fn list(&self) -> &CertRevocationList<'static> {
        &self.list
    }
}

impl fmt::Debug for Revocations {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Revocations({}, {})", self.issuer(), self.revoked().count())
    }
}

/// Encodes a signed X.509 object from its content, its DER algorithm identifier and its signature.
pub(super) fn assemble(content: &[u8], algorithm: &[u8], signature: &[u8]) -> der::Result<Vec<u8>> {
    Signed {
        content: AnyRef::from_der(content)?,
        algorithm: AnyRef::from_der(algorithm)?,
        signature: BitStringRef::from_bytes(signature)?,
    }
    .to_der()
}

/// Loads a certificate revocation list from a PEM file.
///
/// # Errors
/// The file can't be read, or holds no valid list.
pub fn load_revocations(path: &Path) -> Result<Revocations, CertificateError> {
    Revocations::parse_pem(&read_file(path)?, path)
}
