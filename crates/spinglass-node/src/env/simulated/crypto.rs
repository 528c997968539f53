//! Checksums in place of Ed25519 signatures, which would take most of a run's time.

use spinglass_core::MemberId;
use spinglass_core::crypto::{
    Crypto, Domain, Epoch, Hash, LinkKey, Offer, PublicKey, Salt, SealedKey, Signature, TAG_BYTES,
};
use spinglass_core::identity::{Chain, Claims, Refusal};
use spinglass_crypto::RealCrypto;

/// A fake signature: specific to this key and text, but computable without the private key.
pub(crate) fn signature(key: &PublicKey, text: &[u8]) -> Signature {
    let mut signature = [0; 64];
    signature[..32].copy_from_slice(&key.0);
    signature[32..36].copy_from_slice(&crc32fast::hash(text).to_le_bytes());
    Signature(signature)
}

/// A crypto provider for simulations, with real hashing and encryption but checksums for
/// signatures. Those of certificates are real.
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

    fn new_epoch(&mut self, epoch: Epoch) -> Option<Hash> {
        self.0.new_epoch(epoch)
    }

    fn offer(&mut self) -> Offer {
        self.0.offer()
    }

    fn seal_epoch(&mut self, epoch: Epoch, to: &Offer, context: &[u8]) -> Option<SealedKey> {
        self.0.seal_epoch(epoch, to, context)
    }

    fn open_epoch(&mut self, epoch: Epoch, key: &SealedKey, context: &[u8], hash: &Hash) -> bool {
        self.0.open_epoch(epoch, key, context, hash)
    }

    fn forget_epoch(&mut self, epoch: Epoch) {
        self.0.forget_epoch(epoch);
    }

    fn add_revocations(&mut self, list: &[u8], certifiers: &[&[u8]]) -> Result<Hash, Refusal> {
        self.0.add_revocations(list, certifiers)
    }

    fn trust_roots(&mut self, roots: &[Vec<u8>]) -> Result<(), Refusal> {
        self.0.trust_roots(roots)
    }

    fn is_revoked(&mut self, chain: &Chain, wall_s: u64) -> bool {
        self.0.is_revoked(chain, wall_s)
    }

    fn verify_certificate(&mut self, chain: &Chain, wall_s: u64) -> Result<Claims, Refusal> {
        self.0.verify_certificate(chain, wall_s)
    }
}
