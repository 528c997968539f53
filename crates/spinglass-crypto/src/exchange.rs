//! Seals epoch keys for single members: HPKE in its base mode, with DHKEM(X25519, HKDF-SHA256),
//! HKDF-SHA256 and AES-256-GCM (RFC 9180), one message under each encapsulated key.
//!
//! A member that needs a key sends an offer: the public half of a one-time key pair. Once the pair
//! is erased, the sealed key can't be opened any more, not even with the member's other secrets.

use std::fmt;

use hpke::aead::AesGcm256;
use hpke::kdf::HkdfSha256;
use hpke::kem::X25519HkdfSha256;
use hpke::{
    Deserializable as _, Kem, OpModeR, OpModeS, Serializable as _, single_shot_open,
    single_shot_seal,
};
use spinglass_core::crypto::{Offer, SEALED_KEY_BYTES, SealedKey};
use zeroize::Zeroizing;

/// HPKE's `info`, which binds a sealed key to this purpose.
const INFO: &[u8] = b"spinglass epoch key v1";
/// The length of an HPKE encapsulated key, in bytes.
const ENCAPSULATED_BYTES: usize = 32;

/// The one-time HPKE private key with which a member receives a group key. It is erased when
/// dropped.
pub(crate) struct Exchange(<X25519HkdfSha256 as Kem>::PrivateKey);

impl Exchange {
    /// Generates a one-time key pair from the operating system's randomness, and returns the
    /// private key and the public `Offer`.
    pub(crate) fn new() -> (Self, Offer) {
        let (private, public) = X25519HkdfSha256::gen_keypair();
        (Self(private), Offer(public.to_bytes().into()))
    }

    /// Decrypts a group key that was encrypted to this key pair's public key. Returns `None` if
    /// decryption fails.
    pub(crate) fn open(&self, sealed: &SealedKey, context: &[u8]) -> Option<Zeroizing<[u8; 32]>> {
        let (encapsulated, sealed) = sealed.0.split_at(ENCAPSULATED_BYTES);
        let encapsulated = <X25519HkdfSha256 as Kem>::EncappedKey::from_bytes(encapsulated).ok()?;
        let opened = single_shot_open::<AesGcm256, HkdfSha256, X25519HkdfSha256>(
            &OpModeR::Base,
            &self.0,
            &encapsulated,
            INFO,
            sealed,
            context,
        );
        let opened = Zeroizing::new(opened.ok()?);
        let mut key = Zeroizing::new([0; 32]);
        for (to, from) in key.iter_mut().zip(opened.iter()) {
            *to = *from;
        }
        Some(key)
    }
}

/// Encrypts a group key with HPKE to a member's one-time public key, `to`. Returns `None` if that
/// public key is invalid.
pub(crate) fn seal(key: &[u8; 32], to: &Offer, context: &[u8]) -> Option<SealedKey> {
    let to = <X25519HkdfSha256 as Kem>::PublicKey::from_bytes(&to.0).ok()?;
    let (encapsulated, sealed) = single_shot_seal::<AesGcm256, HkdfSha256, X25519HkdfSha256>(
        &OpModeS::Base,
        &to,
        INFO,
        key,
        context,
    )
    .ok()?;
    let mut whole = [0; SEALED_KEY_BYTES];
    let parts = encapsulated.to_bytes().into_iter().chain(sealed);
    for (to, from) in whole.iter_mut().zip(parts) {
        *to = from;
    }
    Some(SealedKey(whole))
}

impl fmt::Debug for Exchange {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Exchange(..)")
    }
}
