//! The identity key of a member that was given none. It is kept beside the member's state, so that
//! the member stays the same one after a restart.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use spinglass::internal::check_store_owner;
use spinglass_crypto::{KeyError, SigningKey, beside};

use super::directory::{is_disk_full, unusable};

/// Where a member's signing key comes from.
#[derive(Debug)]
pub(super) enum Identity {
    /// Each start makes another.
    New,
    File(PathBuf),
    /// A key that a full disk has refused. The member saves it as soon as it can.
    Unsaved(Box<SigningKey>),
}

/// Returns the identity beside the state file `state`, and generates it if it is missing.
///
/// # Errors
/// The file can't be read, or can't be written although the disk has room; or the key with which
/// the store's log was written is gone.
pub(super) fn kept_beside(state: &Path) -> Result<Identity> {
    let path = beside(state, ".key");
    let Err(error) = SigningKey::load(&path) else { return Ok(Identity::File(path)) };
    check_store_owner(state, None).with_context(|| match &error {
        // Their advice is to make a new key.
        KeyError::Empty(_) | KeyError::Line { .. } => format!("{} holds no key", path.display()),
        KeyError::Io { source, .. } => format!("{error}: {source}"),
        _ => error.to_string(),
    })?;
    match error {
        KeyError::Io { source, .. } if source.kind() == io::ErrorKind::NotFound => (),
        // The disk was full when the file was written.
        KeyError::Empty(_) => tracing::warn!("{} is empty: it gets a new key", path.display()),
        error => {
            return Err(error).with_context(|| {
                format!(
                    "this member's kept identity can't be used; to get a new one, remove {}",
                    path.display()
                )
            });
        }
    }
    let key = SigningKey::generate();
    match key.store(&path, true) {
        Ok(()) => Ok(Identity::File(path)),
        // The directory is missing if there was no room for that either.
        Err(KeyError::Io { source, .. })
            if is_disk_full(&source) || source.kind() == io::ErrorKind::NotFound =>
        {
            Ok(Identity::Unsaved(Box::new(key)))
        }
        Err(KeyError::Io { source, .. }) => {
            Err(unusable(&format!("write {} in the data directory", path.display()), &source))
        }
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_identity_key_persists_and_only_an_empty_file_is_replaced() {
        let directory = tempfile::tempdir().unwrap();
        let (state, file) = (directory.path().join("state"), directory.path().join("state.key"));
        let kept = || match kept_beside(&state).unwrap() {
            Identity::File(path) => SigningKey::load(&path).unwrap().public_key(),
            other => panic!("{other:?}"),
        };
        let key = kept();
        assert_eq!(kept(), key);
        std::fs::write(&file, "").unwrap();
        assert_ne!(kept(), key);
        std::fs::write(&file, "spinglass-identity-key v1 12").unwrap();
        assert!(kept_beside(&state).is_err(), "a key is never lost for a bad line");
    }
}
