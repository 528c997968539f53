//! Rotation of a group's key by hand, without a directive: the administrator changes the key file,
//! and copies it to the members one by one.

use std::path::Path;

use spinglass_core::crypto::Epoch;
use zeroize::Zeroizing;

use crate::keys::{GroupKeys, KeyError, random, read_private, write_private};

/// The most keys in a file: the old one and the new one during a rotation.
const KEYS_MAX: usize = 2;

impl GroupKeys {
    /// Returns the epochs of the held group keys, oldest first. A member encrypts with the oldest
    /// until it receives datagrams encrypted with a newer one.
    #[must_use]
    pub fn epochs(&self) -> Vec<Epoch> {
        let mut epochs: Vec<Epoch> = self.held().collect();
        // Epoch 0 follows 255: the oldest epoch is the one that comes after none of the others.
        let is_first = |epoch: &Epoch| !epochs.iter().any(|other| epoch.is_after(*other));
        let first = epochs.iter().position(is_first).unwrap_or(0);
        epochs.rotate_left(first);
        epochs
    }

    /// Adds a key for the next epoch to a group's key file, and leaves the rest of the file as it
    /// is. Returns the epochs in the file.
    ///
    /// # Errors
    /// The file is not a key file, can't be written, or has two keys already because the last
    /// rotation is not finished.
    pub fn add_next(path: &Path) -> Result<Vec<Epoch>, KeyError> {
        let text = read_private(path)?;
        let epochs = Self::parse(&text, path)?.epochs();
        if epochs.len() >= KEYS_MAX {
            let what = "it has an old key and a new one already: when every member has both, run \
                        `spinglass keygen --group FILE --drop-old`, then begin the next change";
            return Err(KeyError::Change { path: path.into(), what });
        }
        let next = Epoch(epochs.last().map_or(0, |newest| newest.0.wrapping_add(1)));
        let line = Self::of_epoch(next, random()).text();
        // The capacity fits the whole text: a reallocation would leave a copy of the keys in
        // memory.
        let mut new = Zeroizing::new(String::with_capacity(text.len() + 1 + line.len()));
        new.push_str(text.trim_end());
        new.push('\n');
        new.push_str(&line);
        write_private(path, &new, true)?;
        Ok(Self::parse(&new, path)?.epochs())
    }

    /// Removes all keys but the newest from a group's key file, and leaves the rest of the file as
    /// it is. Returns the epoch of the remaining key.
    ///
    /// # Errors
    /// The file is not a key file, can't be written, or has only one key.
    pub fn drop_old(path: &Path) -> Result<Epoch, KeyError> {
        let text = read_private(path)?;
        let epochs = Self::parse(&text, path)?.epochs();
        let (Some(newest), true) = (epochs.last(), epochs.len() > 1) else {
            let what = "it has one key alone: `spinglass keygen --group FILE --next` adds the next";
            return Err(KeyError::Change { path: path.into(), what });
        };
        let is_kept = |line: &&str| {
            let keys = Self::parse(line, path);
            keys.is_err() || keys.is_ok_and(|keys| keys.held().any(|epoch| epoch == *newest))
        };
        let mut new = Zeroizing::new(String::with_capacity(text.len() + 1));
        for line in text.lines().filter(is_kept) {
            new.push_str(line);
            new.push('\n');
        }
        write_private(path, &new, true)?;
        Ok(*newest)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn key_rotation_updates_the_key_file_and_keeps_its_comments() {
        let path = spinglass_testbed::scratch("next");
        let old = GroupKeys::from_key([7; 32]);
        write_private(&path, &format!("# ours\n{}", *old.text()), true).unwrap();
        assert!(GroupKeys::drop_old(&path).is_err(), "there is but one");
        assert_eq!(GroupKeys::add_next(&path).unwrap(), [Epoch(0), Epoch(1)]);
        assert!(GroupKeys::add_next(&path).is_err(), "the change is not finished");
        let both = GroupKeys::load(&path).unwrap();
        assert_eq!(both.get(Epoch(0)), old.get(Epoch(0)));
        assert_eq!(GroupKeys::drop_old(&path).unwrap(), Epoch(1));
        let new = GroupKeys::load(&path).unwrap();
        assert_eq!((new.epochs(), new.get(Epoch(1))), (vec![Epoch(1)], both.get(Epoch(1))));
        assert!(fs::read_to_string(&path).unwrap().starts_with("# ours\n"));
        fs::remove_file(path).unwrap();
    }

    #[test]
    fn key_epochs_wrap_around_from_255_to_0() {
        let mut keys = GroupKeys::of_epoch(Epoch(0), [1; 32]);
        keys.insert(Epoch(255), Zeroizing::new([2; 32]));
        assert_eq!(keys.epochs(), [Epoch(255), Epoch(0)]);
    }
}
