//! The cryptography that the core needs, as a trait that hosts implement.
//!
//! Private and link keys live behind this trait and never enter the core: it holds handles. That
//! also makes a recording of a run free of keys, since a recording is made at this boundary.

pub mod identity;
mod ids;

use alloc::vec::Vec;
use core::fmt;

use crate::crypto::identity::{Chain, Claims, Refusal};
use crate::id::MemberId;

/// Bytes of the authentication tag that closes every sealed datagram.
pub const TAG_BYTES: usize = 16;

/// An Ed25519 public key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PublicKey(pub [u8; 32]);

/// An Ed25519 signature.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Signature(pub [u8; 64]);

/// A hash, truncated to 16 bytes: 128 bits against a second preimage.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Hash(pub [u8; 16]);

/// A random salt for key derivation, which the host draws from the operating system once per
/// process start.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Salt(pub [u8; 16]);

/// The generation number, modulo 256, of the group key with which a datagram is encrypted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Epoch(pub u8);

impl Epoch {
    /// Whether this epoch comes after another one: up to 127 steps ahead, since epochs wrap around
    /// from 255 to 0.
    #[must_use]
    pub const fn is_after(self, other: Self) -> bool {
        matches!(self.0.wrapping_sub(other.0), 1..=127)
    }
}

/// An ephemeral X25519 public key to which a group key is encrypted. It is generated for one
/// request, so that later theft of the member's own key does not expose the group key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Offer(pub [u8; 32]);

/// A group key encrypted to an [`Offer`] by HPKE (RFC 9180, base mode): the encapsulated key, the
/// ciphertext and its tag.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct SealedKey(pub [u8; SEALED_KEY_BYTES]);

/// Bytes of a [`SealedKey`]: 32 for the encapsulated key, 32 for the epoch's key, 16 for the tag.
pub const SEALED_KEY_BYTES: usize = 80;

/// A handle to a datagram encryption key that the implementation of [`Crypto`] holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct LinkKey(pub u32);

/// The kind of data that is hashed. Each domain has its own hash key, so that a Merkle leaf cannot
/// pass for an inner node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Domain {
    /// A packet, as a leaf of its burst's hash tree.
    Leaf,
    /// An inner node of a packet burst's Merkle tree: two child hashes, concatenated (32 bytes).
    Node,
    /// A member's public key, hashed to give its [`MemberId`].
    Member,
    /// A topic's name, hashed to give a [`TopicId`](crate::TopicId).
    Topic,
    /// The (sender, salt, generation) of a process start, hashed to give the short sender id in
    /// datagram headers.
    Boot,
    /// A signed table row, hashed to give its contribution to a table digest.
    Row,
    /// The name of a zone, function or directive, hashed to give its table row's key. Also a ban's
    /// pattern or a revocation list's issuer, giving its directive's name.
    Line,
    /// A piece of an object, as a leaf of the object's hash tree.
    Piece,
    /// An inner node of an object's Merkle tree (two hashes, 32 bytes), or the input of its root
    /// hash (size and top node, 20 bytes).
    Object,
    /// A member's own certificate, in DER, or its whole chain.
    Certificate,
    /// A group key; the command that announces the key carries this hash. Only implementations of
    /// [`Crypto`] hash in this domain.
    EpochKey,
    /// A join handshake cookie, which proves that a newcomer can receive at the address that it
    /// sends from.
    Cookie,
    /// A packet's leaf hash with a digest's sender and round (36 bytes), hashed to give the
    /// packet's fingerprint in that digest.
    Sample,
}

/// The cryptography that a host provides to a node: signatures, hashes and authenticated
/// encryption.
///
/// Hashes are keyed by domain only and must be the same everywhere: docs/reference/wire.md defines
/// them.
pub trait Crypto: Send {
    /// This member's public key.
    fn public_key(&self) -> PublicKey;

    /// Signs with this member's private key.
    fn sign(&mut self, message: &[u8]) -> Signature;

    /// Whether `signature` is `signer`'s, by strict verification.
    fn verify(&mut self, signer: &PublicKey, message: &[u8], signature: &Signature) -> bool;

    /// Hints that many more signatures of `signer` are likely to be verified. It changes no result.
    fn expect_signatures(&mut self, _signer: &PublicKey) {}

    /// Hashes one message.
    fn hash(&mut self, domain: Domain, message: &[u8]) -> Hash;

    /// Hashes several messages, appending one hash each to `hashes`, in order.
    fn hash_many(&mut self, domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>);

    /// Derives the datagram encryption key of one process start: HKDF(epoch key, sender, salt,
    /// generation). `None` if there is no group key for this epoch.
    fn link_key(
        &mut self,
        epoch: Epoch,
        sender: &MemberId,
        salt: &Salt,
        generation: u32,
    ) -> Option<LinkKey>;

    /// Discards a datagram encryption key that [`link_key`](Self::link_key) derived.
    fn forget(&mut self, key: LinkKey);

    /// Encrypts `frames` in place and returns the authentication tag. `header` is authenticated,
    /// not encrypted.
    fn seal(
        &mut self,
        key: LinkKey,
        counter: u64,
        header: &[u8],
        frames: &mut [u8],
    ) -> [u8; TAG_BYTES];

    /// Authenticates and decrypts `sealed` (frames, then tag) in place. On `false` the content of
    /// `sealed` is undefined.
    fn open(&mut self, key: LinkKey, counter: u64, header: &[u8], sealed: &mut [u8]) -> bool;

    /// Generates a new group key for an epoch, replacing the one held, and returns its hash
    /// ([`Domain::EpochKey`]). `None` if this implementation cannot generate keys.
    fn new_epoch(&mut self, _epoch: Epoch) -> Option<Hash> {
        None
    }

    /// The hash of an epoch's key, if one is held.
    fn epoch_hash(&mut self, _epoch: Epoch) -> Option<Hash> {
        None
    }

    /// Generates an ephemeral key pair and returns its public key. From now on,
    /// [`open_epoch`](Self::open_epoch) decrypts only group keys encrypted to it.
    fn offer(&mut self) -> Offer {
        Offer([0; 32])
    }

    /// Encrypts an epoch's group key to a requester's ephemeral public key. `context` is
    /// authenticated.
    fn seal_epoch(&mut self, _epoch: Epoch, _to: &Offer, _context: &[u8]) -> Option<SealedKey> {
        None
    }

    /// Decrypts a group key with the latest ephemeral key, and stores it for the epoch if it has
    /// the expected hash. Returns whether it did; if not, nothing changes.
    fn open_epoch(
        &mut self,
        _epoch: Epoch,
        _sealed: &SealedKey,
        _context: &[u8],
        _expected: &Hash,
    ) -> bool {
        false
    }

    /// Forgets an epoch's key.
    fn forget_epoch(&mut self, _epoch: Epoch) {}

    /// Applies a list of revocations (an X.509 CRL in DER) from now on. If a root or one of
    /// `certifiers` signed it, it replaces older ones of the same issuer; otherwise it waits for a
    /// chain that can verify it. Returns the hash of its issuer's name.
    ///
    /// # Errors
    /// The list is malformed or outdated, or too many are held.
    fn add_revocations(&mut self, _list: &[u8], _certifiers: &[&[u8]]) -> Result<Hash, Refusal> {
        Err(Refusal::BadRevocations)
    }

    /// Trusts these roots (X.509 certificates in DER) from now on, and no others. Known revocations
    /// stay.
    ///
    /// # Errors
    /// There are no roots or too many, or one is not a root; nothing changed.
    fn trust_roots(&mut self, _roots: &[Vec<u8>]) -> Result<(), Refusal> {
        Err(Refusal::UnknownIssuer)
    }

    /// Whether a certificate chain that was valid at Unix time `wall_s` has been revoked.
    fn is_revoked(&mut self, _chain: &Chain, _wall_s: u64) -> bool {
        false
    }

    /// Verifies a chain of certificates at `wall_s`, in seconds of the wall clock, as
    /// [`VerifyChain`](crate::crypto::identity::VerifyChain) requires, and returns its claims.
    /// Without trusted roots, no chain is accepted.
    ///
    /// # Errors
    /// The first reason found for refusing the chain.
    fn verify_certificate(&mut self, _chain: &Chain, _wall_s: u64) -> Result<Claims, Refusal> {
        Err(Refusal::UnknownIssuer)
    }
}

impl fmt::Debug for dyn Crypto {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Crypto")
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [a, b, c, d, ..] = self.0;
        write!(formatter, "PublicKey({a:02x}{b:02x}{c:02x}{d:02x}..)")
    }
}

impl fmt::Debug for Signature {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Signature(..)")
    }
}

impl fmt::Debug for SealedKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("SealedKey(..)")
    }
}

impl fmt::Debug for Salt {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Salt(..)")
    }
}
