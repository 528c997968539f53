//! Keys by which a relay recognises members. They are derived from the group's keys, and don't
//! reveal them: an intruder in a relay learns how to use relays, but can't read the traffic.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

use spinglass_core::crypto::Epoch;
use zeroize::Zeroizing;

use crate::keys::{EpochKeys, KeyError, epoch_keys_text, parse_epoch_keys};
use crate::keys::{read_private, write_private};

/// The start of each line in a relay key file.
const RELAY_TAG: &str = "spinglass-relay-key v1";
/// The BLAKE3 key derivation context, which binds the derived keys to relay authentication.
const CONTEXT: &str = "spinglass 2026-11 relay key";

/// The keys with which a relay server authenticates a fleet's members, one derived from each
/// generation (epoch) of the group key.
#[derive(Clone)]
pub struct RelayKeys {
    keys: EpochKeys,
}

impl RelayKeys {
    pub(crate) fn of<'a>(group: impl Iterator<Item = (Epoch, &'a [u8; 32])>) -> Self {
        let derive = |key: &[u8; 32]| Zeroizing::new(blake3::derive_key(CONTEXT, key));
        Self { keys: group.map(|(epoch, key)| (epoch, derive(key))).collect::<BTreeMap<_, _>>() }
    }

    /// A MAC of this message, which proves that its author knows an epoch's key. `None` if there is
    /// no such key.
    #[must_use]
    pub fn mac(&self, epoch: Epoch, message: &[u8]) -> Option<[u8; 32]> {
        let key = self.keys.get(&epoch)?;
        Some(*blake3::keyed_hash(key, message).as_bytes())
    }

    /// Checks in constant time whether `mac` is valid for `message` under the relay key of `epoch`.
    #[must_use]
    pub fn proves(&self, epoch: Epoch, message: &[u8], mac: &[u8; 32]) -> bool {
        let key = self.keys.get(&epoch);
        key.is_some_and(|key| blake3::keyed_hash(key, message) == *mac)
    }

    /// Reads a relay key file: a line `spinglass-relay-key v1 epoch=N HEX` for each epoch. It skips
    /// empty lines and lines that start with `#`.
    ///
    /// # Errors
    /// It can't be read, others can read it, or a line is wrong.
    pub fn load(path: &Path) -> Result<Self, KeyError> {
        let text = read_private(path)?;
        let keys = parse_epoch_keys(&text, path, RELAY_TAG, "not a relay key")?;
        Ok(Self { keys })
    }

    /// Writes a relay key file that only its owner can read.
    ///
    /// # Errors
    /// It can't be written, or exists and `overwrite` is false.
    pub fn store(&self, path: &Path, overwrite: bool) -> Result<(), KeyError> {
        write_private(path, &epoch_keys_text(&self.keys, RELAY_TAG), overwrite)
    }
}

impl fmt::Debug for RelayKeys {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_set().entries(self.keys.keys()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::GroupKeys;

    #[test]
    fn relay_keys_verify_their_groups_macs_but_cannot_be_loaded_as_group_keys() {
        let group = GroupKeys::from_key([1; 32]);
        let (keys, others) = (group.relay_keys(), GroupKeys::from_key([2; 32]).relay_keys());
        let mac = keys.mac(Epoch(0), b"message").expect("epoch 0 has a key");
        assert!(keys.proves(Epoch(0), b"message", &mac));
        assert!(!keys.proves(Epoch(0), b"messagf", &mac));
        assert!(!keys.proves(Epoch(1), b"message", &mac));
        assert!(!others.proves(Epoch(0), b"message", &mac));
        assert_ne!(blake3::keyed_hash(&[1; 32], b"message"), mac, "the group's own key");
        let path = spinglass_testbed::scratch("relay-key");
        keys.store(&path, true).expect("the file is writable");
        let loaded = RelayKeys::load(&path).expect("the stored keys load");
        assert_eq!(loaded.mac(Epoch(0), b"message"), Some(mac));
        assert!(GroupKeys::load(&path).is_err(), "no group key");
        group.store(&path, true).expect("the file is writable");
        let error = RelayKeys::load(&path).expect_err("a group key").to_string();
        assert!(error.contains("not a relay key"), "{error}");
        std::fs::remove_file(&path).expect("the key file exists");
    }
}
