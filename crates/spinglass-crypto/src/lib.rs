//! Signatures, seals and hashes: implements the core's trait `Crypto`.
//!
//! | what | algorithm | by |
//! |---|---|---|
//! | signatures | Ed25519, strict | aws-lc-rs; curve25519-dalek for busy senders |
//! | link keys | HKDF-SHA256(epoch key; salt = boot salt; info = sender, epoch, generation) | aws-lc-rs |
//! | seals | AES-256-GCM; nonce = 32 zero bits, counter (big-endian); header authenticated | ring |
//! | hashes | BLAKE3, keyed by domain, 16 bytes, side by side | blake3 |
//! | epoch keys in transit | HPKE: X25519, HKDF-SHA256, AES-256-GCM | hpke |
//! | connections | X25519; BLAKE3, keyed, 16 bytes | curve25519-dalek, blake3 |
//! | certificates | X.509, Ed25519 | rustls-webpki, x509-cert |
//!
//! One algorithm each, fixed by the wire version: nothing is negotiated.

pub mod certificates;
mod exchange;
mod files;
mod hash;
mod keys;
mod marks;
mod multiples;
mod relay_keys;
mod rotation;
mod saved;
mod seal_key;
mod session;
mod signers;
mod text;

use std::fmt;

use aws_lc_rs::hkdf::{HKDF_SHA256, KeyType, Salt as HkdfSalt};
use aws_lc_rs::signature::{ED25519, ParsedPublicKey};
use ring::aead::{Aad, Nonce};
use spinglass_core::MemberId;
use spinglass_core::crypto::{
    Crypto, Domain, Epoch, Hash, LinkKey, Offer, PublicKey, Salt, SealedKey, Signature, TAG_BYTES,
};
use spinglass_core::identity::{Chain, Claims, Refusal, VerifyChain as _};
use zeroize::Zeroizing;

use certificates::{Certificate, Revocations, Verifier};
use exchange::Exchange;
pub use files::{Former, beside, overwrite, replace_content, sync_folder, write_file};
pub use hash::{hash, hash_many};
pub use keys::{GroupKeys, KeyError, SigningKey, random};
pub use marks::Marks;
pub use relay_keys::RelayKeys;
use saved::Mirror;
use seal_key::SealKey;
pub use session::{KeyShare, SESSION_TAG_BYTES, SessionKey};
use signers::Signers;
pub use text::{read_file, read_pem, read_text, text_of};

/// Items for the project's own crates, which may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::saved::{Mirror, Saved, SavedError, Secret};
}

/// The HKDF `info` string, which binds a derived key to its use for encrypting datagrams.
const LINK_INFO: &[u8] = b"spinglass link v1";

/// The production cryptography provider of a member, which holds its private signing key and the
/// shared group keys.
pub struct RealCrypto {
    own: SigningKey,
    group: GroupKeys,
    links: Vec<Option<SealKey>>,
    free: Vec<u32>,
    /// The wiped allocation of the last discarded encryption key, kept for reuse because each
    /// forged datagram needs a key only briefly.
    spare: Option<SealKey>,
    signers: Signers,
    verifier: Option<Verifier>,
    /// The one-time private key for the latest key-exchange offer, which decrypts the group key
    /// sent in reply.
    exchange: Option<Exchange>,
    /// The host's copy of what it saves across restarts.
    mirror: Option<Mirror>,
}

impl RealCrypto {
    /// Creates a cryptography provider from a member's signing key and the group keys. It rejects
    /// all certificates until `trusting` is called.
    #[must_use]
    pub fn new(own: SigningKey, group: GroupKeys) -> Self {
        let (links, free, signers) = (Vec::new(), Vec::new(), Signers::default());
        let (spare, verifier, exchange, mirror) = (None, None, None, None);
        Self { own, group, links, free, spare, signers, verifier, exchange, mirror }
    }

    /// Sets the verifier with which other members' certificate chains are checked.
    #[must_use]
    pub fn trusting(self, verifier: Verifier) -> Self {
        Self { verifier: Some(verifier), ..self }
    }

    /// Brings the mirror up to date, after a change of keys, revocations or roots.
    fn update_mirror(&self, new_list: Option<&[u8]>) {
        if let (Some(mirror), Some(verifier)) = (&self.mirror, &self.verifier) {
            mirror.update(&self.group, verifier, new_list);
        }
    }

    fn link(&self, key: LinkKey) -> Option<&SealKey> {
        self.links.get(key.0 as usize)?.as_ref()
    }
}

/// Whether this key signed this message.
#[must_use]
pub fn verify(signer: &PublicKey, message: &[u8], signature: &Signature) -> bool {
    let key = ParsedPublicKey::new(&ED25519, signer.0);
    key.is_ok_and(|key| key.verify_sig(message, &signature.0).is_ok())
}

impl fmt::Debug for RealCrypto {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("RealCrypto").field("own", &self.own).finish_non_exhaustive()
    }
}

fn nonce(counter: u64) -> Nonce {
    let mut nonce = [0; 12];
    for (to, from) in nonce.iter_mut().skip(4).zip(counter.to_be_bytes()) {
        *to = from;
    }
    Nonce::assume_unique_for_key(nonce)
}

/// The length of an HKDF output, in bytes.
struct Bytes(usize);

impl KeyType for Bytes {
    fn len(&self) -> usize {
        self.0
    }
}

fn derive(
    epoch_key: &[u8; 32],
    parts: [&[u8]; 4],
    salt: &Salt,
    spare: Option<SealKey>,
) -> Option<SealKey> {
    let secret = HkdfSalt::new(HKDF_SHA256, &salt.0).extract(epoch_key);
    let mut key = Zeroizing::new([0; 32]);
    secret.expand(&parts, Bytes(32)).ok()?.fill(&mut *key).ok()?;
    SealKey::new(&key, spare)
}

impl Crypto for RealCrypto {
    fn public_key(&self) -> PublicKey {
        self.own.public_key()
    }

    fn sign(&mut self, message: &[u8]) -> Signature {
        self.own.sign(message)
    }

    fn verify(&mut self, signer: &PublicKey, message: &[u8], signature: &Signature) -> bool {
        self.signers.verify(signer, message, signature)
    }

    fn expect_signatures(&mut self, signer: &PublicKey) {
        self.signers.expect(signer);
    }

    fn hash(&mut self, domain: Domain, message: &[u8]) -> Hash {
        hash(domain, message)
    }

    fn hash_many(&mut self, domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>) {
        hash_many(domain, messages, hashes);
    }

    fn link_key(
        &mut self,
        epoch: Epoch,
        sender: &MemberId,
        salt: &Salt,
        generation: u32,
    ) -> Option<LinkKey> {
        let epoch_key = self.group.get(epoch)?;
        let generation = generation.to_le_bytes();
        let parts = [LINK_INFO, &sender.0, &[epoch.0], &generation];
        let key = Some(derive(epoch_key, parts, salt, self.spare.take())?);
        let handle = if let Some(free) = self.free.pop() {
            *self.links.get_mut(free as usize)? = key;
            free
        } else {
            self.links.push(key);
            u32::try_from(self.links.len() - 1).ok()?
        };
        Some(LinkKey(handle))
    }

    fn forget(&mut self, key: LinkKey) {
        if let Some(mut link) = self.links.get_mut(key.0 as usize).and_then(Option::take) {
            link.wipe();
            self.spare = Some(link);
            self.free.push(key.0);
        }
    }

    fn seal(
        &mut self,
        key: LinkKey,
        counter: u64,
        header: &[u8],
        frames: &mut [u8],
    ) -> [u8; TAG_BYTES] {
        let mut tag = [0; TAG_BYTES];
        let sealed = self.link(key).and_then(|key| {
            key.seal_in_place_separate_tag(nonce(counter), Aad::from(header), frames).ok()
        });
        match sealed {
            Some(sealed) => {
                for (to, from) in tag.iter_mut().zip(sealed.as_ref()) {
                    *to = *from;
                }
            }
            // Without a key, nothing may leave unencrypted.
            None => frames.fill(0),
        }
        tag
    }

    fn add_revocations(&mut self, list: &[u8], certifiers: &[&[u8]]) -> Result<Hash, Refusal> {
        let verifier = self.verifier.as_mut().ok_or(Refusal::BadRevocations)?;
        let new_list = Some(list).filter(|list| !verifier.holds(list));
        let parsed = Revocations::parse(list.to_vec()).map_err(|_| Refusal::BadRevocations)?;
        let issuer = hash(Domain::Line, parsed.issuer().as_bytes());
        verifier.heed(parsed, certifiers).map_err(|_| Refusal::BadRevocations)?;
        if !verifier.holds(list) {
            return Err(Refusal::OutdatedRevocations);
        }
        self.update_mirror(new_list);
        Ok(issuer)
    }

    fn trust_roots(&mut self, roots: &[Vec<u8>]) -> Result<(), Refusal> {
        let verifier = self.verifier.as_mut().ok_or(Refusal::UnknownIssuer)?;
        let parsed = roots.iter().map(|der| Certificate::parse(der.clone()));
        let anchors = parsed.collect::<Result<Vec<_>, _>>().map_err(|_| Refusal::Malformed)?;
        verifier.trust(anchors).map_err(|_| Refusal::NotACertifier)?;
        self.update_mirror(None);
        Ok(())
    }

    fn is_revoked(&mut self, chain: &Chain, wall_s: u64) -> bool {
        self.verifier.as_ref().is_some_and(|verifier| verifier.is_revoked(chain, wall_s))
    }

    fn verify_certificate(&mut self, chain: &Chain, wall_s: u64) -> Result<Claims, Refusal> {
        self.verifier
            .as_ref()
            .map_or(Err(Refusal::UnknownIssuer), |verifier| verifier.verify_chain(chain, wall_s))
    }

    fn new_epoch(&mut self, epoch: Epoch) -> Option<Hash> {
        self.group.insert(epoch, Zeroizing::new(random()));
        self.update_mirror(None);
        self.epoch_hash(epoch)
    }

    fn epoch_hash(&mut self, epoch: Epoch) -> Option<Hash> {
        self.group.get(epoch).map(|key| hash(Domain::EpochKey, key))
    }

    fn offer(&mut self) -> Offer {
        let (exchange, offer) = Exchange::new();
        self.exchange = Some(exchange);
        offer
    }

    fn seal_epoch(&mut self, epoch: Epoch, to: &Offer, context: &[u8]) -> Option<SealedKey> {
        exchange::seal(self.group.get(epoch)?, to, context)
    }

    fn open_epoch(
        &mut self,
        epoch: Epoch,
        sealed: &SealedKey,
        context: &[u8],
        expected: &Hash,
    ) -> bool {
        let opened = self.exchange.as_ref().and_then(|exchange| exchange.open(sealed, context));
        let is_it = |key: &Zeroizing<[u8; 32]>| hash(Domain::EpochKey, &**key) == *expected;
        let Some(key) = opened.filter(is_it) else { return false };
        self.group.insert(epoch, key);
        self.exchange = None;
        self.update_mirror(None);
        true
    }

    fn forget_epoch(&mut self, epoch: Epoch) {
        self.group.remove(epoch);
        self.update_mirror(None);
    }

    fn open(&mut self, key: LinkKey, counter: u64, header: &[u8], sealed: &mut [u8]) -> bool {
        self.link(key)
            .is_some_and(|key| key.open_in_place(nonce(counter), Aad::from(header), sealed).is_ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn crypto(seed: u8, group: u8) -> RealCrypto {
        RealCrypto::new(SigningKey::from_seed([seed; 32]), GroupKeys::from_key([group; 32]))
    }

    #[test]
    fn ed25519_signatures_match_the_rfc_8032_test_vector() {
        // RFC 8032, 7.1, test 1: the empty message.
        let seed = "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60";
        let public = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
        let signature = "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155\
                         5fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b";
        let bytes = |hex: &str| -> Vec<u8> {
            (0..hex.len() / 2)
                .map(|at| u8::from_str_radix(&hex[2 * at..2 * at + 2], 16).unwrap())
                .collect()
        };
        let own = SigningKey::from_seed(bytes(seed).try_into().unwrap());
        let mut crypto = RealCrypto::new(own, GroupKeys::from_key([7; 32]));
        assert_eq!(crypto.public_key().0.to_vec(), bytes(public));
        assert_eq!(crypto.sign(&[]).0.to_vec(), bytes(signature));
    }

    #[test]
    fn a_signature_verifies_only_with_the_right_key_and_message() {
        let (mut a, b) = (crypto(1, 1), crypto(2, 1));
        let signature = a.sign(b"message");
        let (own, other) = (a.public_key(), b.public_key());
        assert!(a.verify(&own, b"message", &signature));
        assert!(!a.verify(&own, b"messagf", &signature));
        assert!(!a.verify(&other, b"message", &signature));
        for bit in 0..512 {
            let mut bent = signature;
            bent.0[bit / 8] ^= 1 << (bit % 8);
            assert!(!a.verify(&own, b"message", &bent), "bit {bit}");
        }
        assert!(!a.verify(&PublicKey([0xff; 32]), b"message", &signature), "not a point");
    }

    #[test]
    fn decryption_fails_if_the_key_counter_header_or_ciphertext_differs() {
        let (mut a, mut b, mut stranger) = (crypto(1, 1), crypto(2, 1), crypto(3, 2));
        let (id, salt) = (MemberId([9; 16]), Salt([8; 16]));
        let key = a.link_key(Epoch(0), &id, &salt, 0).unwrap();
        let mut sealed = b"frames".to_vec();
        let tag = a.seal(key, 5, b"header", &mut sealed);
        assert_ne!(sealed, b"frames");
        sealed.extend(tag);
        let theirs = b.link_key(Epoch(0), &id, &salt, 0).unwrap();
        let later = b.link_key(Epoch(0), &id, &salt, 1).unwrap();
        let resalted = b.link_key(Epoch(0), &id, &Salt([7; 16]), 0).unwrap();
        let renamed = b.link_key(Epoch(0), &MemberId([1; 16]), &salt, 0).unwrap();
        let foreign = stranger.link_key(Epoch(0), &id, &salt, 0).unwrap();
        assert!(b.link_key(Epoch(1), &id, &salt, 0).is_none(), "no key for that epoch");
        assert!(b.open(theirs, 5, b"header", &mut sealed.clone()));
        assert!(!b.open(theirs, 6, b"header", &mut sealed.clone()));
        assert!(!b.open(theirs, 5, b"heades", &mut sealed.clone()));
        for other in [later, resalted, renamed] {
            assert!(!b.open(other, 5, b"header", &mut sealed.clone()));
        }
        assert!(!stranger.open(foreign, 5, b"header", &mut sealed.clone()));
        for bit in 0..sealed.len() * 8 {
            let mut bent = sealed.clone();
            bent[bit / 8] ^= 1 << (bit % 8);
            assert!(!b.open(theirs, 5, b"header", &mut bent), "bit {bit}");
        }
        assert!(!b.open(theirs, 5, b"header", &mut sealed[..15].to_vec()));
    }

    #[test]
    fn a_discarded_encryption_key_is_wiped_before_its_allocation_is_kept_for_reuse() {
        let tag = |key: &SealKey| {
            let tag = key.seal_in_place_separate_tag(nonce(1), Aad::empty(), &mut [0; 40]);
            tag.unwrap().as_ref().to_vec()
        };
        let blank = tag(&SealKey::new(&[0; 32], None).unwrap());
        let mut crypto = crypto(1, 1);
        let key = crypto.link_key(Epoch(0), &MemberId([9; 16]), &Salt([8; 16]), 0).unwrap();
        assert_ne!(tag(crypto.link(key).unwrap()), blank);
        crypto.forget(key);
        assert_eq!(tag(crypto.spare.as_ref().unwrap()), blank);
    }

    /// The wire format names standard ciphers, which any library must be able to open.
    #[test]
    fn ciphertexts_match_those_of_an_independent_library() {
        use aws_lc_rs::aead as other;

        let mut crypto = crypto(1, 1);
        let (id, salt) = (MemberId([9; 16]), Salt([8; 16]));
        let key = crypto.link_key(Epoch(0), &id, &salt, 0).unwrap();
        let secret = HkdfSalt::new(HKDF_SHA256, &salt.0).extract(&[1; 32]);
        let info = [LINK_INFO, &id.0, &[0], &[0; 4]];
        let theirs = other::UnboundKey::from(secret.expand(&info, &other::AES_256_GCM).unwrap());
        let theirs = other::LessSafeKey::new(theirs);
        for length in (0..600).chain([1_400, 60_000, 60_001]) {
            let plain: Vec<u8> = (0..length).map(|at| (at % 251) as u8).collect();
            let (mut ours, mut expected) = (plain.clone(), plain.clone());
            let tag = crypto.seal(key, length, b"header", &mut ours);
            ours.extend(tag);
            let nonce = other::Nonce::from(nonce(length).as_ref());
            let header = other::Aad::from(b"header");
            theirs.seal_in_place_append_tag(nonce, header, &mut expected).unwrap();
            assert_eq!(ours, expected, "{length} bytes");
            assert!(crypto.open(key, length, b"header", &mut expected));
            assert!(expected.starts_with(&plain), "{length} bytes");
        }
    }

    #[test]
    fn a_freed_key_handle_cannot_decrypt_and_is_reused_for_the_next_key() {
        let mut crypto = crypto(1, 1);
        let (id, salt) = (MemberId([9; 16]), Salt([8; 16]));
        let key = crypto.link_key(Epoch(0), &id, &salt, 0).unwrap();
        crypto.forget(key);
        assert!(!crypto.open(key, 0, b"", &mut [0; 16]));
        assert_eq!(crypto.link_key(Epoch(0), &id, &salt, 1), Some(key));
    }
}
