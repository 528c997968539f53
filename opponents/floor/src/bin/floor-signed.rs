//! An Ed25519 signature of each message's hash, as Spinglass has it at low rates.

use spinglass_core::crypto::{Crypto as _, Domain, Signature};
use spinglass_crypto::RealCrypto;
use spinglass_opponent_floor::Proof;

struct Signed;

impl Proof for Signed {
    const PROTECTION: &str = "signed and sealed";

    fn new(_: [u8; 32]) -> Self {
        Self
    }

    fn append(&mut self, message: &mut Vec<u8>, crypto: &mut RealCrypto) {
        let hash = crypto.hash(Domain::Leaf, message);
        message.extend(crypto.sign(&hash.0).0);
    }

    fn check<'a>(&mut self, bytes: &'a [u8], crypto: &mut RealCrypto) -> Option<&'a [u8]> {
        let (message, signature) = bytes.split_last_chunk()?;
        let (hash, signer) = (crypto.hash(Domain::Leaf, message), crypto.public_key());
        crypto.verify(&signer, &hash.0, &Signature(*signature)).then_some(message)
    }
}

fn main() -> anyhow::Result<()> {
    spinglass_opponent_floor::main::<Signed>()
}
