//! The datagrams of the [join handshake](crate::handshake).

use alloc::vec::Vec;

use crate::crypto::identity::Chain;
use crate::crypto::{Hash, Offer, SealedKey, Signature};
use crate::wire::link::VERSION;
use crate::wire::{Malformed, Put, Reader};

/// The bit in a datagram's version byte that marks an unencrypted datagram of the join handshake.
pub(crate) const STRANGER: u8 = 0x40;
/// Size in bytes of a handshake's opening request. It exceeds the cookie sent in reply, which
/// prevents amplification.
const OPENING_BYTES: usize = 64;
/// Maximum size of a join handshake datagram, small enough for every network path. A key request
/// (petition) is always padded to this size.
pub const STRANGER_BYTES_MAX: usize = 1200;
/// Maximum size of the certificate chain in the handshake's final reply (welcome), whose other
/// fields take 185 bytes.
pub(crate) const WELCOME_CHAIN_BYTES_MAX: usize = STRANGER_BYTES_MAX - 185;

const PETITION_DOMAIN: &[u8] = b"spinglass petition v1";
const WELCOME_DOMAIN: &[u8] = b"spinglass welcome v1";

/// A random number in a join handshake's opening request, by which the joining member matches
/// replies to its request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Nonce(pub [u8; 16]);

/// The precedence of a group key. When members with different keys meet, the key of higher rank
/// wins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    /// Whether the key's holder receives datagrams that other members encrypted with this key, or
    /// knows that a directive has named it.
    pub is_shared: bool,
    /// The generation number (epoch) of the group key.
    pub epoch: u32,
    /// The hash of the group key, which breaks ties between keys of the same epoch.
    pub hash: Hash,
}

/// An unencrypted datagram of the join handshake, by which a certified member obtains the group
/// key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Strange {
    /// Opens the handshake by asking for a cookie that validates the sender's address.
    Knock(Nonce),
    /// Answers the opening request with a cookie, which the joining member must echo in its key
    /// request.
    Cookie(Nonce, Hash),
    /// Requests the group key, presenting the cookie and the joining member's certificates.
    Petition(Petition),
    /// Completes the handshake by delivering the encrypted group key.
    Welcome(Welcome),
}

/// A request for the group's key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Petition {
    /// The nonce of the request that opened the join handshake.
    pub nonce: Nonce,
    /// The address validation cookie that the joining member received earlier in the handshake.
    pub cookie: Hash,
    /// The rank of the group key that the joining member currently holds.
    pub rank: Rank,
    /// The joining member's key-exchange offer, to which the group key is to be encrypted.
    pub offer: Offer,
    /// The joining member's certificate chain.
    pub chain: Chain,
    /// The joining member's signature over the nonce, cookie, rank and offer.
    pub signature: Signature,
}

/// The final message of the join handshake, which delivers the group key in reply to a `Petition`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Welcome {
    /// The nonce of the key request that this message answers.
    pub nonce: Nonce,
    /// The precedence of the delivered group key over competing keys.
    pub rank: Rank,
    /// The group's key, encrypted.
    pub sealed: SealedKey,
    /// The certificate chain of the member that sends the group key.
    pub chain: Chain,
    /// The signature of the member that gives the key.
    pub signature: Signature,
}

/// Whether a datagram with this first byte belongs to the join handshake.
pub(crate) const fn is_strange(first: u8) -> bool {
    first == VERSION | STRANGER
}

/// Returns how many leading bytes of a datagram a recording keeps, which covers all unencrypted
/// bytes. `first` is the datagram's first byte, and `bytes` is its length.
pub(crate) fn clear_bytes(first: Option<u8>, bytes: usize) -> usize {
    let most = if first.is_some_and(is_strange) {
        STRANGER_BYTES_MAX
    } else {
        crate::wire::link::HEADER_BYTES_MAX
    };
    bytes.min(most)
}

fn put_rank(rank: &Rank, buffer: &mut Vec<u8>) {
    buffer.put_u8(rank.is_shared.into());
    buffer.put_u32(rank.epoch);
    buffer.put(&rank.hash.0);
}

fn rank(reader: &mut Reader<'_>) -> Result<Rank, Malformed> {
    let is_shared = match reader.u8()? {
        0 => false,
        1 => true,
        _ => return Err(Malformed),
    };
    Ok(Rank { is_shared, epoch: reader.u32()?, hash: Hash(reader.array()?) })
}

impl Petition {
    fn put_signed(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.nonce.0);
        buffer.put(&self.cookie.0);
        put_rank(&self.rank, buffer);
        buffer.put(&self.offer.0);
    }

    /// Returns the bytes that this key request's signature covers. The encrypted key in the reply
    /// is bound to them too.
    pub(crate) fn signed(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(PETITION_DOMAIN.len() + 85);
        bytes.put(PETITION_DOMAIN);
        self.put_signed(&mut bytes);
        bytes
    }
}

impl Welcome {
    fn put_signed(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.nonce.0);
        put_rank(&self.rank, buffer);
        buffer.put(&self.sealed.0);
    }

    /// Returns the bytes that this reply's signature covers: its own fields, then the key request
    /// (`petition`) that it answers.
    pub(crate) fn signed(&self, petition: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(WELCOME_DOMAIN.len() + 117 + petition.len());
        bytes.put(WELCOME_DOMAIN);
        self.put_signed(&mut bytes);
        bytes.put(petition);
        bytes
    }
}

impl Strange {
    /// Parses a datagram of the join handshake.
    ///
    /// # Errors
    /// The datagram is malformed.
    pub fn parse(datagram: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(datagram);
        if !is_strange(reader.u8()?) || datagram.len() > STRANGER_BYTES_MAX {
            return Err(Malformed);
        }
        let (kind, nonce) = (reader.u8()?, Nonce(reader.array()?));
        let is_filled = |reader: &Reader<'_>| reader.rest().iter().all(|byte| *byte == 0);
        Ok(match kind {
            0 if datagram.len() == OPENING_BYTES && is_filled(&reader) => Self::Knock(nonce),
            1 => {
                let cookie = Hash(reader.array()?);
                if !reader.is_empty() {
                    return Err(Malformed);
                }
                Self::Cookie(nonce, cookie)
            }
            2 if datagram.len() == STRANGER_BYTES_MAX => {
                let (cookie, rank) = (Hash(reader.array()?), rank(&mut reader)?);
                let (offer, chain) = (Offer(reader.array()?), Chain::read(&mut reader)?);
                let signature = Signature(reader.array()?);
                if !is_filled(&reader) {
                    return Err(Malformed);
                }
                Self::Petition(Petition { nonce, cookie, rank, offer, chain, signature })
            }
            3 => {
                let rank = rank(&mut reader)?;
                let (sealed, chain) = (SealedKey(reader.array()?), Chain::read(&mut reader)?);
                let signature = Signature(reader.array()?);
                if !reader.is_empty() {
                    return Err(Malformed);
                }
                Self::Welcome(Welcome { nonce, rank, sealed, chain, signature })
            }
            _ => return Err(Malformed),
        })
    }

    /// Writes the join handshake datagram to `buffer`, which must be empty.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(VERSION | STRANGER);
        match self {
            Self::Knock(nonce) => {
                buffer.put_u8(0);
                buffer.put(&nonce.0);
                buffer.resize(OPENING_BYTES, 0);
            }
            Self::Cookie(nonce, cookie) => {
                buffer.put_u8(1);
                buffer.put(&nonce.0);
                buffer.put(&cookie.0);
            }
            Self::Petition(petition) => {
                buffer.put_u8(2);
                petition.put_signed(buffer);
                buffer.put_sized(&petition.chain.bytes());
                buffer.put(&petition.signature.0);
                buffer.resize(STRANGER_BYTES_MAX, 0);
            }
            Self::Welcome(welcome) => {
                buffer.put_u8(3);
                welcome.put_signed(buffer);
                buffer.put_sized(&welcome.chain.bytes());
                buffer.put(&welcome.signature.0);
            }
        }
    }
}
