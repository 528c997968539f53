//! An authority's directory, and the creation of files.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use spinglass_crypto::certificates::{Authority, Revocations, load_chain, load_revocations};
use spinglass_crypto::{Former, SigningKey, write_file};

/// A certificate authority's directory, with `ca.crt`, `ca.key` and, once a certificate is revoked,
/// `revoked.crl`.
#[derive(Debug)]
pub(super) struct Folder(PathBuf);

impl Folder {
    pub(super) fn new(path: &Path) -> Self {
        Self(path.to_owned())
    }

    pub(super) fn certificate(&self) -> PathBuf {
        self.0.join("ca.crt")
    }

    pub(super) fn key(&self) -> PathBuf {
        self.0.join("ca.key")
    }

    pub(super) fn revoked(&self) -> PathBuf {
        self.0.join("revoked.crl")
    }

    /// Loads the authority's certificate and key.
    pub(super) fn load(&self) -> Result<Authority> {
        let advice = || {
            format!(
                "{} holds no authority: make one with `spinglass ca init` or `spinglass ca \
                 certify-zone`, or put another one's certificate and key there as ca.crt and \
                 ca.key",
                self.0.display()
            )
        };
        let chain = load_chain(&self.certificate()).with_context(advice)?;
        let key = SigningKey::load(&self.key()).with_context(advice)?;
        Authority::new(chain, key).with_context(advice)
    }

    /// Loads the revocation list, if there is one.
    pub(super) fn load_revocations(&self) -> Result<Option<Revocations>> {
        let path = self.revoked();
        if path.exists() { Ok(Some(load_revocations(&path)?)) } else { Ok(None) }
    }

    /// Creates the certificate authority's directory, accessible only to its owner.
    pub(super) fn create(&self) -> Result<()> {
        use std::os::unix::fs::DirBuilderExt as _;
        let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.0);
        made.with_context(|| format!("cannot create the directory {}", self.0.display()))
    }
}

/// Fails if any of `paths` exists, unless `force` is set. Called before writing, so that a key is
/// never left without its certificate.
pub(crate) fn check_new(paths: &[&Path], force: bool) -> Result<()> {
    for path in paths {
        ensure!(
            force || !path.exists(),
            "{} exists: choose another name, or overwrite it with --force",
            path.display()
        );
    }
    Ok(())
}

/// Writes a file that everybody may read.
pub(crate) fn write(path: &Path, text: &str, force: bool) -> Result<()> {
    let former = if force { Former::IsReplaced } else { Former::Stays };
    match write_file(path, text.as_bytes(), 0o666, former) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            bail!("{} exists: choose another name, or overwrite it with --force", path.display())
        }
        other => other.with_context(|| format!("cannot write {}", path.display())),
    }
}
