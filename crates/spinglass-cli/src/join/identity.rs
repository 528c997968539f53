//! The identity key of a member that was given none. It is kept beside the member's state, so that
//! the member stays the same one after a restart.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use spinglass::internal::check_store_owner;
use spinglass_crypto::{KeyError, SigningKey, beside};

/// Resolves `state` to the state file: the path itself, or the file `state` inside it if it is a
/// directory.
pub(crate) fn file_of(state: &Path) -> PathBuf {
    if state.is_dir() { state.join("state") } else { state.to_owned() }
}

/// Returns the identity key file next to `state`, generating the key if it is missing. If it cannot
/// be written, logs a warning and returns `None`, so each start gets a new identity.
///
/// # Errors
/// The file exists and can't be read, or the key with which the store's log was written is gone.
pub(crate) fn kept_beside(state: &Path) -> Result<Option<PathBuf>> {
    let state = file_of(state);
    let path = beside(&state, ".key");
    let Err(error) = SigningKey::load(&path) else { return Ok(Some(path)) };
    check_store_owner(&state, None).with_context(|| match &error {
        // Their advice is to make a new key.
        KeyError::Empty(_) | KeyError::Line { .. } => format!("{} holds no key", path.display()),
        KeyError::Io { source, .. } => format!("{error}: {source}"),
        _ => error.to_string(),
    })?;
    match error {
        KeyError::Io { source, .. } if source.kind() == io::ErrorKind::NotFound => (),
        // The disk was full when the file was written.
        KeyError::Empty(_) => tracing::warn!("{} is empty: it gets a new key", path.display()),
        error => return Err(error).context("this member's kept identity can't be used"),
    }
    if let Err(error) = SigningKey::generate().store(&path, true) {
        let error = anyhow::Error::from(error);
        tracing::warn!("no identity is kept, so that a restart makes a new member: {error:#}");
        return Ok(None);
    }
    Ok(Some(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_identity_key_persists_and_an_unwritable_path_is_not_fatal() {
        let folder = std::env::temp_dir().join(format!("spinglass-kept-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let first = kept_beside(&folder).unwrap().unwrap();
        assert_eq!(first, folder.join("state.key"));
        let key = SigningKey::load(&first).unwrap().public_key();
        assert_eq!(kept_beside(&folder.join("state")).unwrap().as_ref(), Some(&first));
        assert_eq!(SigningKey::load(&first).unwrap().public_key(), key);
        std::fs::write(&first, "").unwrap();
        assert_eq!(kept_beside(&folder).unwrap().as_ref(), Some(&first));
        assert_ne!(SigningKey::load(&first).unwrap().public_key(), key);
        std::fs::write(&first, "spinglass-identity-key v1 12").unwrap();
        assert!(kept_beside(&folder).is_err(), "a key is never lost for a bad line");
        assert_eq!(kept_beside(&folder.join("nowhere/state")).unwrap(), None);
        std::fs::remove_dir_all(&folder).unwrap();
    }
}
