//! Simulated cryptography: checksums as large as the real values, at a fraction of the cost.
//!
//! A signature is a keyed checksum under a secret derived from the world's secret and the signer's
//! public key. Only the signer's own [`SimCrypto`] makes one, so a signature that verifies is
//! genuine. A seal is a keyed checksum too, and encrypts nothing, so that checkers can parse the
//! frames. Two datagrams sealed under one (key, counter) are counted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use spinglass_core::crypto::{
    Crypto, Domain, Epoch, Hash, LinkKey, Offer, PublicKey, SEALED_KEY_BYTES, Salt, SealedKey,
    Signature, TAG_BYTES,
};
use spinglass_core::identity::{Chain, Claims, Refusal};
use spinglass_core::{MemberId, Prng};

use crate::papers;

/// The secret and the nonce reuse counter of the simulated cryptography, shared by all members of a
/// simulation.
#[derive(Debug, Clone, Default)]
pub struct Oracle {
    secret: u64,
    /// The number of nonce reuses: times that an encryption key was used again with the same
    /// counter.
    reused: Arc<AtomicU64>,
}

impl Oracle {
    /// Creates the shared state of one simulation's cryptography. Members' keys are derived from
    /// `secret`.
    #[must_use]
    pub fn new(secret: u64) -> Self {
        Self { secret, reused: Arc::default() }
    }

    /// The secret of the certificate authority with this number.
    pub(crate) fn authority(&self, number: u64) -> u64 {
        mix(self.secret ^ K, &number.to_le_bytes())
    }

    /// Returns the number of nonce reuses: times that an encryption key was used again with the
    /// same counter. It must stay 0.
    #[must_use]
    pub(crate) fn reused(&self) -> u64 {
        self.reused.load(Ordering::Relaxed)
    }
}

/// One member's simulated cryptography.
#[derive(Debug)]
pub struct SimCrypto {
    oracle: Oracle,
    own: PublicKey,
    /// This member's encryption keys, one per key generation, each with its next unused nonce
    /// counter.
    sealed: Vec<(LinkKey, u64)>,
    /// The fraction of its outgoing datagrams, in parts per million, that this member corrupts
    /// after verifying their content.
    tamper_ppm: u32,
    trust: Option<Box<Trust>>,
    /// The member's state of group key rotation and revocation. `None` until a key changes, a key
    /// exchange is offered, or a member is revoked.
    epochs: Option<Box<Epochs>>,
    rng: Prng,
}

/// A member's simulated group keys by key generation (epoch), with its pending key exchange and
/// known revocations.
#[derive(Debug, Default)]
struct Epochs {
    /// The group keys generated since the simulation began, by epoch. The first epoch's key is
    /// derived from the simulation's secret instead.
    drawn: BTreeMap<Epoch, u64>,
    /// The generations (epochs) of the group key that this member has discarded.
    forgotten: BTreeSet<Epoch>,
    /// The private key of the member's last key exchange offer.
    exchange: Option<u64>,
    /// Revoked members, by the hash of their own certificate.
    revoked: BTreeSet<Hash>,
}

/// The certificates that a member accepts.
#[derive(Debug, Clone)]
pub enum Trust {
    /// Certificates issued by the authority with this number.
    Authority(u64),
    /// Accepts every certificate, as a malicious member does. Holds that member's own certificate
    /// chain.
    Everybody(Chain),
}

/// The offset from which simulated corruption may alter a datagram. It skips the frame and packet
/// headers, so that the damage stays undetected for longer.
const TAMPER_FROM: usize = 3 + 46;

impl SimCrypto {
    /// The cryptography of the member whose key is derived from `name`.
    #[must_use]
    pub fn new(oracle: &Oracle, name: u64, tamper_ppm: u32) -> Self {
        let mut own = [0; 32];
        for (index, chunk) in (0_u64..).zip(own.as_chunks_mut::<8>().0) {
            *chunk = mix(oracle.secret ^ index, &name.to_le_bytes()).to_le_bytes();
        }
        let rng = Prng::new(mix(oracle.secret, &own));
        let (oracle, own, sealed, trust) = (oracle.clone(), PublicKey(own), Vec::new(), None);
        Self { oracle, own, sealed, tamper_ppm, trust, epochs: None, rng }
    }

    /// Gives the member a random group key of its own for the first epoch, instead of the shared
    /// one. The key differs in each incarnation.
    #[must_use]
    pub(crate) fn keyless(mut self, incarnation: u64) -> Self {
        let key = mix(self.rng.next_u64(), &incarnation.to_le_bytes());
        self.keep_epoch(Epoch(0), key);
        self
    }

    /// Makes the member verify other members' certificates, accepting those that `trust` allows.
    #[must_use]
    pub(crate) fn trusting(self, trust: Trust) -> Self {
        Self { trust: Some(Box::new(trust)), ..self }
    }

    /// Returns the group key of an epoch, if known. Unless it was replaced or forgotten, all
    /// members know the first epoch's key, so that a group can start.
    fn epoch_key(&self, epoch: Epoch) -> Option<u64> {
        let drawn = self.epochs.as_ref().and_then(|epochs| epochs.drawn.get(&epoch).copied());
        let is_forgotten =
            self.epochs.as_ref().is_some_and(|epochs| epochs.forgotten.contains(&epoch));
        let is_first = !is_forgotten && epoch == Epoch(0);
        drawn.or_else(|| is_first.then_some(self.oracle.secret))
    }

    fn epochs(&mut self) -> &mut Epochs {
        self.epochs.get_or_insert_default()
    }

    fn keep_epoch(&mut self, epoch: Epoch, key: u64) -> Hash {
        self.epochs().drawn.insert(epoch, key);
        self.hash(Domain::EpochKey, &key.to_le_bytes())
    }

    fn signature(&self, signer: &PublicKey, message: &[u8]) -> Signature {
        let secret = mix(self.oracle.secret, &signer.0);
        let mut signature = [0; 64];
        for (index, chunk) in (0_u64..).zip(signature.as_chunks_mut::<8>().0) {
            let word = if index == 0 { mix(secret, message) } else { secret.rotate_left(7) };
            *chunk = (word ^ index).to_le_bytes();
        }
        Signature(signature)
    }

    pub(crate) fn tag(key: LinkKey, counter: u64, header: &[u8], frames: &[u8]) -> [u8; TAG_BYTES] {
        let word = mix(mix(u64::from(key.0) << 32 ^ counter, header), frames);
        let mut tag = [0; TAG_BYTES];
        let (low, high) = tag.split_at_mut(8);
        low.copy_from_slice(&word.to_le_bytes());
        high.copy_from_slice(&word.rotate_left(31).wrapping_mul(K).to_le_bytes());
        tag
    }
}

const K: u64 = 0x9e37_79b9_7f4a_7c15;

/// A keyed checksum, eight bytes at a time.
#[must_use]
pub fn mix(seed: u64, bytes: &[u8]) -> u64 {
    let mut hash = seed.wrapping_add(K) ^ (bytes.len() as u64).wrapping_mul(K);
    let (words, rest) = bytes.as_chunks::<8>();
    for word in words {
        hash = (hash ^ u64::from_le_bytes(*word)).wrapping_mul(K);
        hash ^= hash >> 29;
    }
    for byte in rest {
        hash = (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3);
    }
    hash ^= hash >> 32;
    hash = hash.wrapping_mul(0xd6e8_feb8_6659_fd93);
    hash ^ hash >> 32
}

/// Derives the public key of a simulated key exchange offer from its private key.
fn public_half(private: u64) -> [u8; 32] {
    let mut public = [0; 32];
    for word in public.as_chunks_mut::<8>().0.iter_mut() {
        *word = mix(private, b"offer").to_le_bytes();
    }
    public
}

impl Crypto for SimCrypto {
    fn public_key(&self) -> PublicKey {
        self.own
    }

    fn sign(&mut self, message: &[u8]) -> Signature {
        self.signature(&self.own, message)
    }

    fn verify(&mut self, signer: &PublicKey, message: &[u8], signature: &Signature) -> bool {
        self.signature(signer, message) == *signature
    }

    fn hash(&mut self, domain: Domain, message: &[u8]) -> Hash {
        let word = mix(domain as u64 + 1, message);
        let mut hash = [0; 16];
        let (low, high) = hash.split_at_mut(8);
        low.copy_from_slice(&word.to_be_bytes());
        high.copy_from_slice(&word.wrapping_mul(K).rotate_left(17).to_be_bytes());
        Hash(hash)
    }

    fn hash_many(&mut self, domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>) {
        hashes.extend(messages.iter().map(|message| self.hash(domain, message)));
    }

    fn link_key(
        &mut self,
        epoch: Epoch,
        sender: &MemberId,
        salt: &Salt,
        generation: u32,
    ) -> Option<LinkKey> {
        let words = u64::from(epoch.0) << 32 | u64::from(generation);
        let secret = mix(mix(self.epoch_key(epoch)? ^ words, &sender.0), &salt.0);
        // The secret is its own handle: a world of a million agents keeps some 100 million.
        Some(LinkKey((secret >> 33) as u32))
    }

    fn forget(&mut self, key: LinkKey) {
        self.sealed.retain(|(sealed, _)| *sealed != key);
    }

    fn seal(
        &mut self,
        key: LinkKey,
        counter: u64,
        header: &[u8],
        frames: &mut [u8],
    ) -> [u8; TAG_BYTES] {
        if self.tamper_ppm > 0 && self.rng.chance_ppm(self.tamper_ppm) && frames.len() > TAMPER_FROM
        {
            let at = TAMPER_FROM + self.rng.index(frames.len() - TAMPER_FROM);
            for byte in frames.iter_mut().skip(at).take(1) {
                *byte ^= 0x10;
            }
        }
        let tag = Self::tag(key, counter, header, frames);
        let is_again = match self.sealed.iter_mut().find(|(sealed, _)| *sealed == key) {
            Some((_, sealed)) => counter < std::mem::replace(sealed, counter + 1),
            None => {
                self.sealed.push((key, counter + 1));
                false
            }
        };
        if is_again {
            self.oracle.reused.fetch_add(1, Ordering::Relaxed);
        }
        tag
    }

    fn new_epoch(&mut self, epoch: Epoch) -> Option<Hash> {
        let key = self.rng.next_u64();
        Some(self.keep_epoch(epoch, key))
    }

    fn epoch_hash(&mut self, epoch: Epoch) -> Option<Hash> {
        let key = self.epoch_key(epoch)?;
        Some(self.hash(Domain::EpochKey, &key.to_le_bytes()))
    }

    fn offer(&mut self) -> Offer {
        let private = self.rng.next_u64();
        self.epochs().exchange = Some(private);
        Offer(public_half(private))
    }

    fn seal_epoch(&mut self, epoch: Epoch, to: &Offer, context: &[u8]) -> Option<SealedKey> {
        let key = self.epoch_key(epoch)?;
        let mut sealed = [0; SEALED_KEY_BYTES];
        let words = [key, mix(mix(key, &to.0), context)];
        let places = sealed.as_chunks_mut::<8>().0.iter_mut();
        for (to, word) in places.zip(words) {
            *to = word.to_le_bytes();
        }
        Some(SealedKey(sealed))
    }

    fn open_epoch(
        &mut self,
        epoch: Epoch,
        sealed: &SealedKey,
        context: &[u8],
        expected: &Hash,
    ) -> bool {
        let Some(private) = self.epochs().exchange else { return false };
        let [key, sum, ..] = sealed.0.as_chunks::<8>().0 else { return false };
        let key = u64::from_le_bytes(*key);
        let is_genuine = mix(mix(key, &public_half(private)), context).to_le_bytes() == *sum;
        if !is_genuine || self.hash(Domain::EpochKey, &key.to_le_bytes()) != *expected {
            return false;
        }
        self.epochs().exchange = None;
        self.keep_epoch(epoch, key);
        true
    }

    fn forget_epoch(&mut self, epoch: Epoch) {
        self.epochs().drawn.remove(&epoch);
        self.epochs().forgotten.insert(epoch);
    }

    /// Verifies and applies a simulated revocation list, which consists of its issuer's number, the
    /// revoked hashes and a checksum.
    fn add_revocations(&mut self, list: &[u8], _certifiers: &[&[u8]]) -> Result<Hash, Refusal> {
        let revoked = BTreeSet::from_iter(papers::revoked(&self.oracle, list)?);
        let known = &mut self.epochs().revoked;
        // Simulated lists have no date. Real ones only grow, so one that lacks entries is older.
        if revoked.is_subset(known) && revoked.len() < known.len() {
            return Err(Refusal::OutdatedRevocations);
        }
        known.extend(revoked);
        Ok(self.hash(Domain::Line, &list[..8]))
    }

    fn is_revoked(&mut self, chain: &Chain, _wall_s: u64) -> bool {
        if self.epochs.is_none() {
            return false;
        }
        let hash = self.hash(Domain::Certificate, chain.leaf());
        self.epochs().revoked.contains(&hash)
    }

    fn verify_certificate(&mut self, chain: &Chain, wall_s: u64) -> Result<Claims, Refusal> {
        let is_liar = matches!(self.trust.as_deref(), Some(Trust::Everybody(_)));
        if self.is_revoked(chain, wall_s) && !is_liar {
            return Err(Refusal::Revoked);
        }
        let claims = match self.trust.as_deref() {
            None => return Err(Refusal::UnknownIssuer),
            Some(Trust::Authority(trusted)) => {
                papers::verify(&self.oracle, *trusted, chain, wall_s)
            }
            Some(Trust::Everybody(own)) => papers::believe(chain, own, self.own),
        };
        claims.map(|claims| Claims { hash: self.hash(Domain::Certificate, chain.leaf()), ..claims })
    }

    fn open(&mut self, key: LinkKey, counter: u64, header: &[u8], sealed: &mut [u8]) -> bool {
        let Some((frames, tag)) = sealed.split_last_chunk::<TAG_BYTES>() else { return false };
        Self::tag(key, counter, header, frames) == *tag
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_simulated_signature_verifies_only_with_its_key_and_message() {
        let oracle = Oracle::new(1);
        let (mut a, mut b) = (SimCrypto::new(&oracle, 1, 0), SimCrypto::new(&oracle, 2, 0));
        let signature = a.sign(b"message");
        let (own, other) = (a.public_key(), b.public_key());
        assert!(b.verify(&own, b"message", &signature));
        assert!(!b.verify(&own, b"messagf", &signature));
        assert!(!b.verify(&other, b"message", &signature));
    }

    #[test]
    fn encrypting_twice_with_the_same_key_and_counter_is_counted_as_reuse() {
        let oracle = Oracle::new(1);
        let mut crypto = SimCrypto::new(&oracle, 1, 0);
        let key = crypto.link_key(Epoch(0), &MemberId::default(), &Salt::default(), 0).unwrap();
        crypto.seal(key, 0, &[], &mut [1; 60]);
        assert_eq!(oracle.reused(), 0);
        crypto.seal(key, 0, &[], &mut [2; 60]);
        assert_eq!(oracle.reused(), 1);
    }
}
