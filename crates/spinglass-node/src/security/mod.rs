//! Certified mode from files: this member's certificates, its trusted roots, and the rules.

pub mod policy;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use spinglass_core::identity::{Refusal, SpiffeId, VerifyChain as _};
use spinglass_core::rules::{Action, Policy};
use spinglass_core::{Denied, Security};
use spinglass_crypto::Marks;
use spinglass_crypto::certificates::{
    Certificate, CertificateError, Verifier, chain_of, date, load_chain, load_revocations,
};

use crate::alarms::Alarm;
use crate::env;
use crate::security::policy::{PolicyError, PolicyFile};

/// An error in the configuration or files for certificate-based authentication (certified mode).
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SecurityError {
    /// A file of certificates or revocations can't be used.
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    /// The file of access rules is unreadable or invalid.
    #[error(transparent)]
    Policy(#[from] PolicyError),
    /// This member's own certificate chain failed validation.
    #[error("{path}: {refusal}")]
    Refused {
        /// The path of the certificate file that failed validation.
        path: PathBuf,
        /// Why the certificate chain failed validation.
        refusal: Refusal,
    },
    /// Trusted roots, access rules or revocations were configured without a certificate for this
    /// member.
    #[error(
        "trusted roots, rules and revocations need a certificate of this member's own: give it, \
         too (`spinglass ca issue` makes one)"
    )]
    NoCertificate,
    /// A certificate was configured without trusted roots to verify other members against.
    #[error(
        "a member with a certificate needs roots to check the certificates of others: give the \
         trusted root's certificate, too"
    )]
    NoTrust,
    /// A certificate was configured without its private identity key.
    #[error("a member with a certificate needs its key: give the identity key, too")]
    NoIdentity,
}

/// The configured paths of this member's certificate, trusted roots, revocation lists and access
/// rules.
#[derive(Debug, Clone, Default)]
pub struct CredentialFiles {
    /// This member's chain of certificates.
    pub certificate: Option<PathBuf>,
    /// The trusted roots.
    pub trust: Vec<PathBuf>,
    /// The lists of revocations.
    pub revoked: Vec<PathBuf>,
    /// The access rules.
    pub policy: Option<PathBuf>,
}

/// The parsed certificate chain, trusted roots, revocations and access rules of this member.
#[derive(Debug)]
pub(crate) struct Loaded {
    pub(crate) name: SpiffeId,
    /// When the certificate is valid, in seconds since 1970.
    pub(crate) validity: Range<u64>,
    /// Fingerprints of the credential files from before they were read, to detect later changes.
    pub(crate) marks: Marks,
    pub(crate) security: Security,
    /// The trusted root certificates, DER-encoded.
    roots: Vec<Vec<u8>>,
    pub(crate) verifier: Verifier,
}

/// An access policy, with this member's certified name to evaluate it for.
#[derive(Debug)]
pub struct Rules {
    name: SpiffeId,
    policy: Policy,
}

/// The access rules that the application's handles check. They may change while the node runs.
#[derive(Debug, Default)]
pub struct Rulebook {
    /// The number of times that the access rules have changed; 0 if there have never been any.
    revision: AtomicU64,
    rules: Mutex<Option<Rules>>,
}

/// The certificates, roots, access rules and revocations that were reloaded after their files
/// changed.
#[derive(Debug)]
pub struct Renewal {
    pub(crate) security: Security,
    /// The trusted root certificates, DER-encoded.
    pub(crate) roots: Vec<Vec<u8>>,
    /// Lists of revocations, in DER.
    pub(crate) revocations: Vec<Vec<u8>>,
    /// The certificate's name and the end of its validity, for the log.
    pub(crate) said: String,
    /// The end of its validity, in seconds since 1970.
    pub(crate) expiry: u64,
}

impl Rulebook {
    /// Without rules, everything is allowed.
    pub fn new(rules: Option<Rules>) -> Self {
        let revision = AtomicU64::new(u64::from(rules.is_some()));
        Self { revision, rules: Mutex::new(rules) }
    }

    /// A counter that rises with each change of the access rules; 0 if there have never been any.
    pub fn revision(&self) -> u64 {
        self.revision.load(Ordering::Acquire)
    }

    pub(crate) fn set(&self, rules: Option<Rules>) {
        *self.lock() = rules;
        self.revision.fetch_add(1, Ordering::Release);
    }

    /// Whether the access rules allow this member to perform an action.
    pub fn check(&self, action: &Action<'_>) -> Result<(), Denied> {
        self.lock().as_ref().map_or(Ok(()), |rules| rules.check(action))
    }

    /// Whether the access rules allow another member to perform an action. If there are rules, that
    /// member must have a name from a certificate.
    pub fn allows(&self, name: Option<&SpiffeId>, action: &Action<'_>) -> bool {
        let allows = |rules: &Rules| name.is_some_and(|it| rules.policy.decide(it, action).allowed);
        self.lock().as_ref().is_none_or(allows)
    }

    fn lock(&self) -> MutexGuard<'_, Option<Rules>> {
        self.rules.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CredentialFiles {
    /// Reads the certificate, root, revocation and policy files. Returns `None` if none are
    /// configured: the member then runs without certificates.
    ///
    /// # Errors
    /// A file can't be used, or another file that it requires is missing.
    pub(crate) fn load(&self, has_identity: bool) -> Result<Option<Loaded>, SecurityError> {
        let Some(path) = &self.certificate else {
            let is_none = self.trust.is_empty() && self.revoked.is_empty() && self.policy.is_none();
            return if is_none { Ok(None) } else { Err(SecurityError::NoCertificate) };
        };
        if self.trust.is_empty() {
            return Err(SecurityError::NoTrust);
        }
        if !has_identity {
            return Err(SecurityError::NoIdentity);
        }
        let refused = |refusal| SecurityError::Refused { path: path.clone(), refusal };
        let marks = self.marks();
        let own = load_chain(path)?;
        let leaf = own.first().ok_or_else(|| refused(Refusal::Malformed))?;
        let name = leaf.member().map_err(refused)?;
        let validity = leaf.not_before()..leaf.not_after();
        let anchors = self.trust.iter().map(|path| load_chain(path));
        let anchors = anchors.collect::<Result<Vec<_>, _>>()?.concat();
        let roots = anchors.iter().map(|root| root.der().to_vec()).collect();
        let mut verifier = Verifier::new(name.domain().clone(), anchors)?;
        for path in &self.revoked {
            verifier.add_revocations(load_revocations(path)?)?;
        }
        // Leaves out a root, which other members have.
        let mut is_first = true;
        let is_sent = |one: &Certificate| std::mem::take(&mut is_first) || !one.is_root();
        let mut sent = own;
        sent.retain(is_sent);
        let chain = chain_of(&sent).map_err(refused)?;
        // An issuer that expires earlier ends the certificate's validity too.
        let verified = verifier.verify_chain(&chain, env::unix_time().as_secs());
        let validity = validity.start..verified.map_or(validity.end, |claims| claims.not_after);
        let policy = self.policy.as_deref().map(load_policy).transpose()?;
        Ok(Some(Loaded {
            name,
            validity,
            marks,
            security: Security { chain, policy },
            roots,
            verifier,
        }))
    }
}

impl CredentialFiles {
    /// Whether a certificate is configured, which enables certificate-based authentication.
    pub(crate) const fn is_certified(&self) -> bool {
        self.certificate.is_some()
    }

    /// The paths of all configured certificate, root, revocation and policy files.
    fn files(&self) -> impl Iterator<Item = &PathBuf> {
        let lists = self.trust.iter().chain(&self.revoked);
        self.certificate.iter().chain(lists).chain(&self.policy)
    }

    pub(crate) fn marks(&self) -> Marks {
        Marks::of(self.files().map(PathBuf::as_path))
    }

    /// Reloads and verifies the credential files. Returns their content and the certificate's
    /// validity period.
    pub(crate) fn renewal(&self) -> Result<(Renewal, Range<u64>), SecurityError> {
        let loaded = self.load(true)?.ok_or(SecurityError::NoCertificate)?;
        let lists = self.revoked.iter().map(|path| load_revocations(path));
        let lists: Result<Vec<_>, _> = lists.collect();
        // Refuses roots under which this member's own certificate would not be valid.
        let verified =
            loaded.verifier.verify_chain(&loaded.security.chain, env::unix_time().as_secs());
        let path = || self.certificate.clone().unwrap_or_default();
        verified.map_err(|refusal| SecurityError::Refused { path: path(), refusal })?;
        let said = format!("{} until {}", loaded.name, date(loaded.validity.end));
        let revocations = lists?.iter().map(|list| list.der().to_vec()).collect();
        let Loaded { security, roots, validity, .. } = loaded;
        Ok((Renewal { security, roots, revocations, said, expiry: validity.end }, validity))
    }
}

/// The name of the alarm raised when changed certificate, root, revocation or policy files fail to
/// reload.
pub(crate) const FILES: &str = "security_files";

/// Builds the alarm for credential files that failed to reload. A successful reload clears it.
pub(crate) fn reload_failed(error: &str) -> Alarm {
    Alarm::new(
        FILES,
        format!("changed certificates, roots, rules or revocations are not used: {error}"),
        "fix the file, which is reloaded automatically; until then the previous content applies",
    )
}

fn load_policy(path: &Path) -> Result<Policy, PolicyError> {
    PolicyFile::load(path).map(|file| file.policy().clone())
}

impl Loaded {
    /// Returns the access rules for the application's handles to check, if a policy was loaded.
    pub(crate) fn rules(&self) -> Option<Rules> {
        Some(Rules::new(&self.name, self.security.policy.as_ref()?))
    }
}

impl Rules {
    pub(crate) fn new(name: &SpiffeId, policy: &Policy) -> Self {
        Self { name: name.clone(), policy: policy.clone() }
    }

    /// Whether the access rules allow this member to perform an action.
    fn check(&self, action: &Action<'_>) -> Result<(), Denied> {
        let decision = self.policy.decide(&self.name, action);
        if decision.allowed { Ok(()) } else { Err(Denied { rule: decision.rule }) }
    }
}
