//! Checksums in place of Ed25519 signatures, which would take most of a run's time.

use spinglass_core::MemberId;
use spinglass_core::crypto::{
    Crypto, Domain, Epoch, Hash, LinkKey, PublicKey, Salt, Signature, TAG_BYTES,
};
use spinglass_crypto::RealCrypto;

/// A fake signature: specific to this key and text, but computable without the private key.
pub(crate) fn signature(key: &PublicKey, text: &[u8]) -> Signature {
    let mut signature = [0; 64];
    signature[..32].copy_from_slice(&key.0);
    signature[32..36].copy_from_slice(&crc32fast::hash(text).to_le_bytes());
    Signature(signature)
}

/// A crypto provider for simulations, with real hashing and encryption but checksums for
/// signatures. It does not support certificates.
pub(crate) struct CheapSignatures(pub(crate) RealCrypto);

impl Crypto for CheapSignatures {
    fn public_key(&self) -> PublicKey {
        self.0.public_key()
    }

    fn sign(&mut self, message: &[u8]) -> Signature {
        signature(&self.public_key(), message)
    }

    fn verify(&mut self, signer: &PublicKey, message: &[u8], claimed: &Signature) -> bool {
        signature(signer, message) == *claimed
    }

    fn hash(&mut self, domain: Domain, message: &[u8]) -> Hash {
        self.0.hash(domain, message)
    }

    fn hash_many(&mut self, domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>) {
        self.0.hash_many(domain, messages, hashes);
    }

    fn link_key(
        &mut self,
        epoch: Epoch,
        sender: &MemberId,
        salt: &Salt,
        generation: u32,
    ) -> Option<LinkKey> {
        self.0.link_key(epoch, sender, salt, generation)
    }

    fn forget(&mut self, key: LinkKey) {
        self.0.forget(key);
    }

    fn seal(
        &mut self,
        key: LinkKey,
        counter: u64,
        header: &[u8],
        frames: &mut [u8],
    ) -> [u8; TAG_BYTES] {
        self.0.seal(key, counter, header, frames)
    }

    fn open(&mut self, key: LinkKey, counter: u64, header: &[u8], sealed: &mut [u8]) -> bool {
        self.0.open(key, counter, header, sealed)
    }

    fn epoch_hash(&mut self, epoch: Epoch) -> Option<Hash> {
        self.0.epoch_hash(epoch)
    }
}
