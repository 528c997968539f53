//! Randomness and signatures.

use spinglass_core::crypto::{Crypto, PublicKey, Signature};
use spinglass_crypto::{RealCrypto, SigningKey};

#[cfg(any(test, feature = "simulation"))]
use super::simulated;

pub fn random() -> u64 {
    if_simulated!(simulated::random());
    u64::from_le_bytes(spinglass_crypto::random())
}

pub(crate) fn random_bytes<const N: usize>() -> [u8; N] {
    if_simulated!(std::array::from_fn(|_| simulated::random() as u8));
    spinglass_crypto::random()
}

pub(crate) fn generate_key() -> SigningKey {
    if_simulated!(SigningKey::from_seed(random_bytes()));
    SigningKey::generate()
}

pub fn sign(key: &SigningKey, text: &[u8]) -> Signature {
    if_simulated!(simulated::crypto::signature(&key.public_key(), text));
    key.sign(text)
}

pub fn verify(key: &PublicKey, text: &[u8], signature: &Signature) -> bool {
    if_simulated!(simulated::crypto::signature(key, text) == *signature);
    spinglass_crypto::verify(key, text, signature)
}

/// Returns the crypto provider for the protocol core: `crypto` itself, or in a simulation a wrapper
/// with cheap fake signatures.
pub(crate) fn for_core(crypto: RealCrypto) -> Box<dyn Crypto> {
    if_simulated!(Box::new(simulated::crypto::CheapSignatures(crypto)));
    Box::new(crypto)
}
