//! Certificates and policy rules for member processes. The CA exists only as long as they do.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result};
use spinglass::{Builder, PolicyFile, SigningKey};
use spinglass_core::Security;
use spinglass_core::identity::{SpiffeId, TrustDomain};
use spinglass_crypto::certificates::{Authority, Lifetime, Verifier, chain_of, load_chain};

use crate::scratch::scratch;

/// The SPIFFE trust domain of the certificates issued to the lab's member processes.
const DOMAIN: &str = "lab.example";
/// Lifetime of the certificates: longer than any run.
const LIFETIME_S: u64 = 86_400;
/// The access policy of the lab's member processes. It has several rules, so that benchmarks
/// include the cost of rule lookup.
const POLICY: &str = r#"
[[rule]]
who = "spiffe://lab.example/usa/**"
deny = ["publish **"]

[[rule]]
who = "spiffe://lab.example/*"
allow = ["join /", "write * in /", "publish measured", "subscribe **", "install * in /**"]
"#;

/// A temporary directory with a CA certificate, an access policy, and each member's key and
/// certificate; removed on drop.
#[derive(Debug)]
pub(crate) struct Credentials {
    folder: tempfile::TempDir,
}

impl Credentials {
    /// Creates a certificate authority, an access policy and certificates for `members` members in
    /// a new temporary directory.
    ///
    /// # Errors
    /// The directory or a file can't be written.
    pub(crate) fn issue(members: usize) -> Result<Self> {
        let credentials = Self { folder: scratch("credentials")? };
        credentials.fill(members).with_context(|| {
            format!("cannot write the members' certificates to {}", credentials.folder().display())
        })?;
        Ok(credentials)
    }

    fn fill(&self, members: usize) -> Result<()> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs();
        let lifetime = Lifetime { now, seconds: LIFETIME_S };
        let root = Authority::root(&TrustDomain::parse(DOMAIN)?, SigningKey::generate(), lifetime)?;
        fs::write(root_path(self.folder()), root.certificate().pem())?;
        fs::write(policy_path(self.folder()), POLICY)?;
        for index in 0..members {
            let key = SigningKey::generate();
            let name = SpiffeId::parse(&format!("spiffe://{DOMAIN}/n{index:02}"))?;
            let issued = root.issue(&name, &key.public_key(), lifetime)?;
            fs::write(certificate_path(self.folder(), index), root.chain_pem(&issued))?;
            key.store_pem(&key_path(self.folder(), index), false)?;
        }
        Ok(())
    }

    /// Returns the temporary directory that holds the keys, certificates and access policy.
    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }
}

/// Adds the keys, certificates and rules of a member to its builder.
pub(crate) fn member(builder: Builder, folder: &Path, index: usize) -> Builder {
    builder
        .signing_key_file(key_path(folder, index))
        .certificate_file(certificate_path(folder, index))
        .trust_file(root_path(folder))
        .policy_file(policy_path(folder))
}

/// Loads the certificate chain and access policy of member `index`, for a process that drives the
/// protocol core directly.
pub(crate) fn security(folder: &Path, index: usize) -> Result<Security> {
    let chain = load_chain(&certificate_path(folder, index))?;
    let policy = PolicyFile::load(&policy_path(folder))?.policy().clone();
    Ok(Security { chain: chain_of(&chain)?, policy: Some(policy) })
}

/// Loads the private signing key of member `index` from the credentials folder.
pub(crate) fn signing_key(folder: &Path, index: usize) -> Result<SigningKey> {
    Ok(SigningKey::load(&key_path(folder, index))?)
}

/// Builds a verifier for members' certificates that trusts the root certificate in `folder`.
pub(crate) fn verifier(folder: &Path) -> Result<Verifier> {
    Ok(Verifier::new(TrustDomain::parse(DOMAIN)?, load_chain(&root_path(folder))?)?)
}

fn root_path(folder: &Path) -> PathBuf {
    folder.join("root.crt")
}

fn policy_path(folder: &Path) -> PathBuf {
    folder.join("policy.toml")
}

fn certificate_path(folder: &Path, index: usize) -> PathBuf {
    folder.join(format!("n{index:02}.crt"))
}

fn key_path(folder: &Path, index: usize) -> PathBuf {
    folder.join(format!("n{index:02}.key"))
}
