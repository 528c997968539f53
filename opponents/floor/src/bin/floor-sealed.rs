//! No proof: any member of the group could forge a message.

use spinglass_crypto::RealCrypto;
use spinglass_opponent_floor::Proof;

struct Unsigned;

impl Proof for Unsigned {
    const PROTECTION: &str = "sealed";

    fn new(_: [u8; 32]) -> Self {
        Self
    }

    fn append(&mut self, _: &mut Vec<u8>, _: &mut RealCrypto) {}

    fn check<'a>(&mut self, bytes: &'a [u8], _: &mut RealCrypto) -> Option<&'a [u8]> {
        Some(bytes)
    }
}

fn main() -> anyhow::Result<()> {
    spinglass_opponent_floor::main::<Unsigned>()
}
