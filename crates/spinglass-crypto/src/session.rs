//! The key of one connection between two members: X25519 agrees on it, and keyed BLAKE3
//! authenticates each datagram with it. The link key hides the datagrams already.

use std::fmt;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use curve25519_dalek::MontgomeryPoint;
use zeroize::Zeroizing;

use crate::hash::keyed_hashes;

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
    /// Appends its authentication tag to each message. Many at once are several times faster.
    pub fn append_tags(&self, messages: &mut [Vec<u8>]) {
        let tags = keyed_hashes(&self.0, &Vec::from_iter(messages.iter().map(Vec::as_slice)));
        for (message, tag) in messages.iter_mut().zip(tags) {
            message.extend_from_slice(&tag.0);
        }
    }

    /// Whether each datagram ends with the tag of its other bytes. Tags are compared in constant
    /// time.
    #[must_use]
    pub fn verify(&self, datagrams: &[&[u8]]) -> Vec<bool> {
        let split = |it: &&[u8]| it.len().saturating_sub(SESSION_TAG_BYTES);
        let texts = Vec::from_iter(datagrams.iter().map(|it| &it[..split(it)]));
        let pairs = datagrams.iter().zip(keyed_hashes(&self.0, &texts));
        pairs.map(|(it, tag)| verify_slices_are_equal(&it[split(it)..], &tag.0).is_ok()).collect()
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
        let mut tagged = [b"text".to_vec()];
        one.session_key(&other.public()).append_tags(&mut tagged);
        let (intact, altered) = (&tagged[0][..], [b"n", &tagged[0][1..]].concat());
        let verdicts = other.session_key(&one.public()).verify(&[intact, &altered, intact, b""]);
        assert_eq!(verdicts, [true, false, true, false]);
        assert_eq!(third.session_key(&one.public()).verify(&[intact]), [false]);
        assert_eq!(third.session_key(&other.public()).verify(&[intact]), [false]);
    }

    #[test]
    fn a_tag_is_the_start_of_the_keyed_hash_however_many_are_made_at_once() {
        let key = SessionKey(Zeroizing::new([7; 32]));
        let lengths = [0, 0, 64, 64, 1400, 1400, 1400, 1399, 3000, 3000];
        let mut messages =
            Vec::from_iter((0..).zip(lengths).map(|(byte, bytes)| vec![byte; bytes]));
        key.append_tags(&mut messages);
        for (message, bytes) in messages.iter().zip(lengths) {
            let hash = blake3::keyed_hash(&key.0, &message[..bytes]);
            assert_eq!(message[bytes..], hash.as_bytes()[..SESSION_TAG_BYTES]);
        }
    }
}
