//! Issues and revokes certificates, as a root or as the certifier of one zone.

use std::time::Duration;

use der::asn1::{Any, Ia5String, OctetString, UtcTime, Utf8StringRef};
use der::flagset::FlagSet;
use der::{Decode as _, Encode as _, Sequence};
use spinglass_core::crypto::{Domain, PublicKey};
use spinglass_core::identity::{Scope, SpiffeId, TrustDomain};
use spinglass_core::table::ZonePath;
use x509_cert::Version;
use x509_cert::attr::AttributeTypeAndValue;
use x509_cert::crl::{RevokedCert, TbsCertList};
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{
    AuthorityKeyIdentifier, BasicConstraints, CrlNumber, ExtendedKeyUsage, KeyUsage, KeyUsages,
    SubjectAltName, SubjectKeyIdentifier,
};
use x509_cert::ext::{Extension, Extensions, ToExtension};
use x509_cert::name::{Name, RdnSequence, RelativeDistinguishedName};
use x509_cert::serial_number::SerialNumber;
use x509_cert::spki::{AlgorithmIdentifierOwned, ObjectIdentifier, SubjectPublicKeyInfoOwned};
use x509_cert::time::{Time, Validity};

use super::certificate::{ED25519, spki};
use super::revocations::{REVOCATIONS_BYTES_MAX, assemble};
use super::{Certificate, CertificateError, Revocations};
use crate::keys::{SigningKey, random};

/// The number of seconds by which a new certificate's validity is backdated, to allow for clock
/// skew.
pub const BACKDATED_S: u64 = 300;
/// The time from a certificate revocation list's issue to its `nextUpdate`, in seconds: a year.
/// Spinglass members use a list until they get a newer one.
const NEXT_UPDATE_S: u64 = 365 * 86_400;

const COMMON_NAME: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.4.3");
const SERVER_AUTH: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.1");
const CLIENT_AUTH: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.2");
/// Maximum bytes of a domain or zone name within a CA certificate's common name, which X.520 limits
/// to 64 in total.
const LABEL_BYTES_MAX: usize = 40;

/// The issue time and duration that determine a new certificate's validity period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lifetime {
    /// The time at which the certificate is issued, in Unix seconds.
    pub now: u64,
    /// How long the certificate is valid, in seconds. It never outlasts the issuer's certificate.
    pub seconds: u64,
}

/// A key that may issue certificates, and its own certificate.
#[derive(Debug)]
pub struct Authority {
    key: SigningKey,
    certificate: Certificate,
    /// The intermediate CA certificates between this authority and the root.
    above: Vec<Certificate>,
}

/// The signed part of a certificate, with its fields in X.509's order [RFC 5280 §4.1].
#[derive(Sequence)]
struct Content {
    #[asn1(context_specific = "0", default = "Default::default")]
    version: Version,
    serial: SerialNumber,
    signature: AlgorithmIdentifierOwned,
    issuer: Name,
    validity: Validity,
    subject: Name,
    key: SubjectPublicKeyInfoOwned,
    #[asn1(context_specific = "3", tag_mode = "EXPLICIT")]
    extensions: Extensions,
}

/// The subject of a new certificate.
struct Subject<'a> {
    label: &'a str,
    uri: String,
    key: PublicKey,
    is_certifier: bool,
}

impl Authority {
    /// Creates a root certificate authority for a trust domain, with a self-signed certificate.
    ///
    /// # Errors
    /// The lifetime is empty, or can't be encoded.
    pub fn root(
        domain: &TrustDomain,
        key: SigningKey,
        lifetime: Lifetime,
    ) -> Result<Self, CertificateError> {
        let scope = Scope { domain: domain.clone(), zone: ZonePath::root() };
        let subject = Subject {
            label: &format!("{} root", short(domain.as_str())),
            uri: scope.to_string(),
            key: key.public_key(),
            is_certifier: true,
        };
        let certificate = sign(&subject, &key, None, lifetime)?;
        Ok(Self { key, certificate, above: Vec::new() })
    }

    /// Creates a certificate authority from its private key and its certificate chain, which starts
    /// with its own certificate.
    ///
    /// # Errors
    /// The chain is empty, its first certificate has another key, or that certificate may not issue
    /// any.
    pub fn new(chain: Vec<Certificate>, key: SigningKey) -> Result<Self, CertificateError> {
        let mut chain = chain.into_iter();
        let certificate = chain.next().ok_or(CertificateError::NoAnchor)?;
        if certificate.public_key() != key.public_key() {
            return Err(CertificateError::OtherKey);
        }
        if certificate.scope().is_err() {
            return Err(CertificateError::NotAnAuthority);
        }
        let above = chain.filter(|certificate| !certificate.is_root()).collect();
        Ok(Self { key, certificate, above })
    }

    /// The authority's own certificate.
    #[must_use]
    pub const fn certificate(&self) -> &Certificate {
        &self.certificate
    }

    /// The authority's private key.
    #[must_use]
    pub const fn key(&self) -> &SigningKey {
        &self.key
    }

    /// Issues a member's certificate.
    ///
    /// # Errors
    /// The name lies outside the authority's zone, or the lifetime is empty.
    pub fn issue(
        &self,
        name: &SpiffeId,
        key: &PublicKey,
        lifetime: Lifetime,
    ) -> Result<Certificate, CertificateError> {
        self.check_scope(|scope| scope.covers(name), name)?;
        let (label, uri) = (name.node(), name.to_string());
        let subject = Subject { label, uri, key: *key, is_certifier: false };
        sign(&subject, &self.key, Some(&self.certificate), lifetime)
    }

    /// Issues an intermediate CA certificate that is restricted to the zone of `scope`.
    ///
    /// # Errors
    /// The zone lies outside the authority's own, or the lifetime is empty.
    pub fn certify_zone(
        &self,
        scope: &Scope,
        key: &PublicKey,
        lifetime: Lifetime,
    ) -> Result<Certificate, CertificateError> {
        self.check_scope(|own| own.covers_scope(scope), scope)?;
        let label = match scope.zone.last_name() {
            "" => format!("{} certifier", short(scope.domain.as_str())),
            name => format!("{} certifier", short(name)),
        };
        let subject =
            Subject { label: &label, uri: scope.to_string(), key: *key, is_certifier: true };
        sign(&subject, &self.key, Some(&self.certificate), lifetime)
    }

    fn check_scope(
        &self,
        covers: impl Fn(&Scope) -> bool,
        name: &impl ToString,
    ) -> Result<(), CertificateError> {
        let scope = self.certificate.scope().map_err(|_| CertificateError::NotAnAuthority)?;
        match scope {
            Some(scope) if !covers(&scope) => {
                Err(CertificateError::OutsideScope { name: name.to_string(), scope })
            }
            _ => Ok(()),
        }
    }

    /// Returns the PEM chain for a certificate that this authority issued: that certificate, then
    /// the intermediate CA certificates, without the root.
    #[must_use]
    pub fn chain_pem(&self, issued: &Certificate) -> String {
        let own = Some(&self.certificate).filter(|own| !own.is_root());
        let chain = core::iter::once(issued).chain(own).chain(&self.above);
        chain.map(Certificate::pem).collect()
    }

    /// Signs a new certificate revocation list with the entries of `before` plus the given serial
    /// numbers.
    ///
    /// # Errors
    /// Another authority signed `before`, or the list is full.
    pub fn revoke(
        &self,
        before: Option<&Revocations>,
        serials: &[&[u8]],
        now: u64,
    ) -> Result<Revocations, CertificateError> {
        if let Some(before) = before.filter(|before| !before.is_signed_by(&self.certificate)) {
            return Err(CertificateError::OtherIssuer { issuer: before.issuer() });
        }
        let content = before.map(|before| &before.inner.tbs_cert_list);
        let mut revoked: Vec<RevokedCert> =
            content.and_then(|content| content.revoked_certificates.clone()).unwrap_or_default();
        for serial in serials {
            let serial_number = SerialNumber::new(serial)?;
            if revoked.iter().all(|one| one.serial_number != serial_number) {
                let revocation_date = time(now)?;
                revoked.push(RevokedCert {
                    serial_number,
                    revocation_date,
                    crl_entry_extensions: None,
                });
            }
        }
        // The number follows the clock, so that it grows even if the last list was lost.
        let last = before.map_or(0, Revocations::this_update);
        let number = now.max(last.saturating_add(1));
        let list = TbsCertList {
            version: Version::V2,
            signature: ed25519(),
            issuer: self.certificate.inner.tbs_certificate().subject().clone(),
            this_update: time(number)?,
            next_update: Some(time(number.saturating_add(NEXT_UPDATE_S))?),
            revoked_certificates: Some(revoked).filter(|revoked| !revoked.is_empty()),
            crl_extensions: Some(vec![
                extension(&authority_key(Some(&self.certificate), &self.key.public_key())?)?,
                extension(&CrlNumber(der::asn1::Uint::new(&number.to_be_bytes())?))?,
            ]),
        };
        let der = signed(&list.to_der()?, &self.key)?;
        if der.len() > REVOCATIONS_BYTES_MAX {
            return Err(CertificateError::RevocationsFull);
        }
        Revocations::parse(der)
    }
}

/// Truncates an ASCII name to [`LABEL_BYTES_MAX`] bytes, for use in a certificate's common name.
fn short(name: &str) -> &str {
    name.get(..LABEL_BYTES_MAX).unwrap_or(name)
}

fn ed25519() -> AlgorithmIdentifierOwned {
    AlgorithmIdentifierOwned { oid: ED25519, parameters: None }
}

fn signed(content: &[u8], key: &SigningKey) -> Result<Vec<u8>, CertificateError> {
    let signature = key.sign(content);
    Ok(assemble(content, &ed25519().to_der()?, &signature.0)?)
}

/// A time as X.509 encodes it: years have two digits until 2049, four from 2050 on.
fn time(seconds: u64) -> der::Result<Time> {
    let since = Duration::from_secs(seconds);
    match UtcTime::from_unix_duration(since) {
        Ok(time) => Ok(Time::UtcTime(time)),
        Err(_) => der::asn1::GeneralizedTime::from_unix_duration(since).map(Time::GeneralTime),
    }
}

/// An X.500 name that consists of a common name.
fn x500(label: &str) -> der::Result<Name> {
    let value = Any::encode_from(&Utf8StringRef::new(label)?)?;
    let mut part = RelativeDistinguishedName::default();
    part.insert(AttributeTypeAndValue { oid: COMMON_NAME, value })?;
    let mut parts = RdnSequence::default();
    parts.push(part);
    Name::from_der(&parts.to_der()?)
}

/// A key's identifier. Any value that differs between keys is allowed [RFC 5280 §4.2.1.2].
fn key_identifier(key: &PublicKey) -> der::Result<OctetString> {
    OctetString::new(crate::hash(Domain::Member, &key.0).0)
}

fn authority_key(
    issuer: Option<&Certificate>,
    own: &PublicKey,
) -> der::Result<AuthorityKeyIdentifier> {
    // Other programs derive key identifiers in other ways, so the issuer's own one is copied.
    let named = issuer.and_then(|issuer| {
        let found = issuer.inner.tbs_certificate().get_extension::<SubjectKeyIdentifier>();
        found.ok().flatten().map(|(_, SubjectKeyIdentifier(name))| name)
    });
    let name = match named {
        Some(name) => name,
        None => key_identifier(&issuer.map_or(*own, Certificate::public_key))?,
    };
    Ok(AuthorityKeyIdentifier { key_identifier: Some(name), ..Default::default() })
}

fn extension<E>(extension: E) -> der::Result<Extension>
where
    E: ToExtension<Error = der::Error>,
{
    extension.to_extension(&Name::default(), &[])
}

fn extensions(subject: &Subject<'_>, issuer: Option<&Certificate>) -> der::Result<Extensions> {
    let basics = BasicConstraints { ca: subject.is_certifier, path_len_constraint: None };
    let usage: FlagSet<KeyUsages> = if subject.is_certifier {
        KeyUsages::KeyCertSign | KeyUsages::CRLSign
    } else {
        KeyUsages::DigitalSignature.into()
    };
    let uri = GeneralName::UniformResourceIdentifier(Ia5String::new(&subject.uri)?);
    let mut all = vec![
        extension(&basics)?,
        extension((true, &KeyUsage(usage)))?,
        extension((false, &SubjectAltName(vec![uri])))?,
        extension((false, &SubjectKeyIdentifier(key_identifier(&subject.key)?)))?,
        extension(&authority_key(issuer, &subject.key)?)?,
    ];
    if !subject.is_certifier {
        let usages = ExtendedKeyUsage(vec![CLIENT_AUTH, SERVER_AUTH]);
        all.push(extension((false, &usages))?);
    }
    Ok(all)
}

/// Signs a certificate with its issuer's key. Without an issuer, it is self-signed.
fn sign(
    subject: &Subject<'_>,
    key: &SigningKey,
    issuer: Option<&Certificate>,
    lifetime: Lifetime,
) -> Result<Certificate, CertificateError> {
    let limit = issuer.map_or(u64::MAX, Certificate::not_after);
    let floor = issuer.map_or(0, Certificate::not_before);
    let not_before = lifetime.now.saturating_sub(BACKDATED_S).max(floor);
    let not_after = lifetime.now.saturating_add(lifetime.seconds).min(limit);
    if not_after <= lifetime.now {
        return Err(CertificateError::EmptyLifetime);
    }
    // A certifier's name includes a hash of its key, so certifiers of one zone have different
    // names: verifiers find paths, and the issuers of revocation lists, by name.
    let [a, b, c, d, ..] = crate::hash(Domain::Member, &subject.key.0).0;
    let label = match subject.is_certifier {
        true => format!("{} {a:02x}{b:02x}{c:02x}{d:02x}", subject.label),
        false => subject.label.to_owned(),
    };
    let subject_name = x500(&label)?;
    let issuer_name = issuer.map(|issuer| issuer.inner.tbs_certificate().subject().clone());
    // A positive number without a leading zero byte: 126 bits are random.
    let mut serial: [u8; 16] = random();
    serial[0] = serial[0] & 0x7f | 0x40;
    let content = Content {
        version: Version::V3,
        serial: SerialNumber::new(&serial)?,
        signature: ed25519(),
        issuer: issuer_name.unwrap_or_else(|| subject_name.clone()),
        validity: Validity::new(time(not_before)?, time(not_after)?),
        subject: subject_name,
        key: spki(&subject.key)?,
        extensions: extensions(subject, issuer)?,
    };
    let der = signed(&content.to_der()?, key)?;
    Ok(Certificate::parse(der).expect("a newly issued certificate parses"))
}
