//! An authority's directory, and the creation of files.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use spinglass_crypto::certificates::{Authority, Revocations, load_chain, load_revocations};
use spinglass_crypto::{Former, SigningKey, write_file};

use crate::error::Code;

/// How long a command waits for others that change the same certificate authority.
const LOCK_TIMEOUT: Duration = Duration::from_secs(30);
const LOCK_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A certificate authority's directory, with `ca.crt` and `ca.key`, and later `issued.txt` and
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

    pub(super) fn index(&self) -> PathBuf {
        self.0.join("issued.txt")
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

    /// Locks the directory against other commands, until the returned file is dropped.
    pub(super) fn lock(&self) -> Result<File> {
        let context = || format!("cannot lock {}", self.0.display());
        let (directory, started) = (File::open(&self.0).with_context(context)?, Instant::now());
        loop {
            match directory.try_lock() {
                Ok(()) => return Ok(directory),
                Err(TryLockError::Error(error)) => return Err(error).with_context(context),
                Err(TryLockError::WouldBlock) => std::thread::sleep(LOCK_POLL_INTERVAL),
            }
            ensure!(
                started.elapsed() < LOCK_TIMEOUT,
                Code::Conflict.with(format!("{}: another command uses it; try again", context()))
            );
        }
    }

    /// Fails if one of `outputs` is this authority's key or certificate, or exists without `force`.
    pub(super) fn check_outputs(&self, outputs: &[&Path], force: bool) -> Result<()> {
        for own in [self.certificate(), self.key()] {
            check_distinct(outputs.iter().copied().chain([own.as_path()]))?;
        }
        check_new(outputs, force)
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

/// Fails if two of a command's inputs and outputs are the same file, so that one would overwrite
/// the other. Devices and pipes, such as `/dev/null`, may repeat.
pub(crate) fn check_distinct<'a>(paths: impl Iterator<Item = &'a Path>) -> Result<()> {
    let mut seen: Vec<PathBuf> = Vec::new();
    for path in paths.filter(|path| path.is_file() || !path.exists()) {
        let resolved = path.canonicalize().or_else(|_| std::path::absolute(path))?;
        let advice = "is already an input or output of this command: choose another name";
        ensure!(
            !seen.contains(&resolved),
            Code::Invalid.with(format!("{} {advice}", path.display()))
        );
        seen.push(resolved);
    }
    Ok(())
}

/// Writes a certificate and its private key, if that is new. After an error, the former ones still
/// match: the key, which could not be recovered, is replaced last.
pub(super) fn write_pair(
    path: &Path,
    pem: &str,
    key: Option<(&Path, &SigningKey)>,
    force: bool,
) -> Result<()> {
    let Some((key_path, key)) = key else { return write(path, pem, force) };
    let (existed, former) = (path.exists(), path.is_file().then(|| fs::read(path).ok()).flatten());
    write(path, pem, force)?;
    let Err(error) = write_key(key_path, key, force) else { return Ok(()) };
    let restored = match former {
        Some(former) => replace(path, &former, 0o666).is_ok(),
        None => !existed && fs::remove_file(path).is_ok(),
    };
    ensure!(restored, "{error}; {} has no matching key now: issue it again", path.display());
    Err(error)
}

/// Writes a private key. A file that it replaces keeps its mode, unless that exposes it to all.
fn write_key(path: &Path, key: &SigningKey, force: bool) -> Result<()> {
    use std::os::unix::fs::MetadataExt as _;
    let is_private = fs::metadata(path).is_ok_and(|it| it.mode() & 0o007 == 0);
    if force && is_private {
        let replaced = replace(path, key.pem().as_bytes(), 0o600);
        return replaced.with_context(|| format!("cannot write {}", path.display()));
    }
    Ok(key.store_pem(path, force)?)
}

/// Replaces a file, and keeps its owner, group and mode. A new file gets `mode`.
fn replace(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    if !path.is_file() {
        return write_file(path, bytes, mode, Former::IsReplaced);
    }
    match crate::files::replace(path, bytes, mode) {
        Err(error) if error.kind() == ErrorKind::Other => {
            write_file(path, bytes, mode, Former::IsReplaced)?;
            eprintln!("spinglass: replaced {}, but {error}", path.display());
            Ok(())
        }
        result => result,
    }
}

/// Writes a file that everybody may read, unless it replaces one with another mode.
pub(crate) fn write(path: &Path, text: &str, force: bool) -> Result<()> {
    let bytes = text.as_bytes();
    let written = if force {
        replace(path, bytes, 0o666)
    } else {
        write_file(path, bytes, 0o666, Former::Stays)
    };
    match written {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            bail!("{} exists: choose another name, or overwrite it with --force", path.display())
        }
        other => other.with_context(|| format!("cannot write {}", path.display())),
    }
}
