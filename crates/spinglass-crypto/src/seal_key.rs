//! A key for seals, which is wiped when it is dropped: ring leaves its keys in memory.

use std::hint::black_box;
use std::ops::Deref;
use std::sync::LazyLock;

use ring::aead::{AES_256_GCM, LessSafeKey, UnboundKey};

/// The all-zero AES key with which secret keys are overwritten when they are wiped.
static BLANK: LazyLock<Option<LessSafeKey>> = LazyLock::new(|| expand(&[0; 32]));

/// An AES-256-GCM key. It has its own allocation, so a growing list leaves no copy behind.
pub(crate) struct SealKey(Box<LessSafeKey>);

impl SealKey {
    /// Expands an AES-256-GCM key, reusing the allocation of `spare` if one is given.
    pub(crate) fn new(key: &[u8; 32], spare: Option<Self>) -> Option<Self> {
        let Some(mut spare) = spare else { return expand(key).map(Box::new).map(Self) };
        *spare.0 = expand(key)?;
        Some(spare)
    }

    /// Erases the secret by overwriting its expanded key schedule with that of the all-zero key.
    pub(crate) fn wipe(&mut self) {
        if let Some(blank) = &*BLANK {
            *self.0 = blank.clone();
        }
        // Otherwise the compiler leaves out a write to memory that is freed next.
        black_box(&*self.0);
    }
}

fn expand(key: &[u8; 32]) -> Option<LessSafeKey> {
    UnboundKey::new(&AES_256_GCM, key).ok().map(LessSafeKey::new)
}

impl Deref for SealKey {
    type Target = LessSafeKey;

    fn deref(&self) -> &LessSafeKey {
        &self.0
    }
}

impl Drop for SealKey {
    fn drop(&mut self) {
        self.wipe();
    }
}

#[cfg(test)]
mod tests {
    use ring::aead::Aad;

    use super::*;

    #[test]
    fn wiping_an_encryption_key_overwrites_it_in_place_and_its_allocation_is_reusable() {
        let tag = |key: &SealKey| {
            let tag = key.seal_in_place_separate_tag(crate::nonce(1), Aad::empty(), &mut [0; 40]);
            tag.unwrap().as_ref().to_vec()
        };
        let [mut key, blank] = [7, 0].map(|byte| SealKey::new(&[byte; 32], None).unwrap());
        let (secret, address) = (tag(&key), &raw const *key.0);
        assert_ne!(secret, tag(&blank));
        key.wipe();
        assert_eq!((tag(&key), &raw const *key.0), (tag(&blank), address));
        let again = SealKey::new(&[7; 32], Some(key)).unwrap();
        assert_eq!((tag(&again), &raw const *again.0), (secret, address));
    }
}
