//! The key of one connection between two members: X25519 agrees on it, and keyed BLAKE3
//! authenticates each datagram with it. The link key hides the datagrams already.

use std::fmt;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use curve25519_dalek::MontgomeryPoint;
use zeroize::Zeroizing;

/// The size of the tag that authenticates a datagram.
pub const SESSION_TAG_BYTES: usize = 16;
const CONTEXT: &str = "spinglass 2026-12 connection key";

/// One member's half of a key exchange. It serves for one connection.
pub struct KeyShare {
    secret: Zeroizing<[u8; 32]>,
    public: [u8; 32],
}

impl KeyShare {
    /// Derives an X25519 key pair from a random 32-byte seed.
    #[must_use]
    pub fn from_seed(seed: [u8; 32]) -> Self {
        Self { public: MontgomeryPoint::mul_base_clamped(seed).0, secret: Zeroizing::new(seed) }
    }

    /// Returns the X25519 public key to send to the peer. The caller must sign it.
    #[must_use]
    pub const fn public(&self) -> [u8; 32] {
        self.public
    }

    /// Derives the connection's shared session key from this private key and the peer's public key.
    #[must_use]
    pub fn session_key(&self, other: &[u8; 32]) -> SessionKey {
        let shared = Zeroizing::new(MontgomeryPoint(*other).mul_clamped(*self.secret).0);
        let mut hasher = blake3::Hasher::new_derive_key(CONTEXT);
        hasher.update(&*shared).update(&self.public.min(*other)).update(&self.public.max(*other));
        SessionKey(Zeroizing::new(hasher.finalize().into()))
    }
}

/// The key that authenticates the datagrams of one connection.
pub struct SessionKey(Zeroizing<[u8; 32]>);

impl SessionKey {
    /// Computes the authentication tag (MAC) of `message` under this session key.
    #[must_use]
    pub fn tag(&self, message: &[u8]) -> [u8; SESSION_TAG_BYTES] {
        let mut tag = [0; SESSION_TAG_BYTES];
        blake3::Hasher::new_keyed(&self.0).update(message).finalize_xof().fill(&mut tag);
        tag
    }

    /// Whether a message has this tag, in constant time.
    #[must_use]
    pub fn verify(&self, message: &[u8], tag: &[u8; SESSION_TAG_BYTES]) -> bool {
        verify_slices_are_equal(&self.tag(message), tag).is_ok()
    }
}

impl fmt::Debug for KeyShare {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("KeyShare(..)")
    }
}

impl fmt::Debug for SessionKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("SessionKey(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_mac_verifies_only_for_the_two_parties_of_the_key_exchange() {
        let [one, other, third] = [1, 2, 3].map(|byte| KeyShare::from_seed([byte; 32]));
        let tag = one.session_key(&other.public()).tag(b"text");
        assert!(other.session_key(&one.public()).verify(b"text", &tag));
        assert!(!other.session_key(&one.public()).verify(b"next", &tag));
        assert!(!third.session_key(&one.public()).verify(b"text", &tag));
        assert!(!third.session_key(&other.public()).verify(b"text", &tag));
    }
}
