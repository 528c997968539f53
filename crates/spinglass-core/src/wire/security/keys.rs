//! The request for an epoch's key, and its answer.

use alloc::vec::Vec;

use crate::crypto::{Crypto, Offer, PublicKey, SealedKey, Signature};
use crate::id::MemberId;
use crate::wire::{Malformed, Put, Reader};

/// The domain separation tag that keeps a group key request's signature from being valid for other
/// messages.
const ASK_DOMAIN: &[u8] = b"spinglass key ask v1";

/// A signed request for one generation (epoch) of the group key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyAsk {
    /// The generation number of the requested group key.
    pub epoch: u32,
    /// The requester's ephemeral public key, to which the group key is to be encrypted.
    pub offer: Offer,
    /// The requester's signature, needed because any holder of the group key can encrypt datagrams
    /// in another member's name.
    pub signature: Signature,
}

/// The reply to a group key request, with the key encrypted for the requester.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyGive {
    /// The generation number of the enclosed group key.
    pub epoch: u32,
    /// The group key, encrypted to the requester's ephemeral public key.
    pub sealed: SealedKey,
}

/// Returns the bytes that a group key request's signature covers, and that the reply authenticates.
pub(crate) fn context(epoch: u32, offer: &Offer, asker: MemberId) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(ASK_DOMAIN.len() + 52);
    bytes.put(ASK_DOMAIN);
    bytes.put_u32(epoch);
    bytes.put(&offer.0);
    bytes.put(&asker.0);
    bytes
}

impl KeyAsk {
    /// Creates this member's signed request for the group key of `epoch`, to be encrypted to
    /// `offer`.
    pub fn sign(epoch: u32, offer: Offer, own: MemberId, crypto: &mut dyn Crypto) -> Self {
        let signature = crypto.sign(&context(epoch, &offer, own));
        Self { epoch, offer, signature }
    }

    /// Parses a group key request from a frame body, without checking its signature.
    ///
    /// # Errors
    /// The body is malformed.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let (epoch, offer) = (reader.u32()?, Offer(reader.array()?));
        let signature = Signature(reader.array()?);
        if reader.is_empty() { Ok(Self { epoch, offer, signature }) } else { Err(Malformed) }
    }

    /// Appends the group key request's wire encoding to `buffer`.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u32(self.epoch);
        buffer.put(&self.offer.0);
        buffer.put(&self.signature.0);
    }

    /// Whether the member with this id and public key signed the request.
    pub(crate) fn is_of(&self, id: MemberId, key: &PublicKey, crypto: &mut dyn Crypto) -> bool {
        crypto.verify(key, &context(self.epoch, &self.offer, id), &self.signature)
    }
}

impl KeyGive {
    /// Parses the reply to a group key request from a frame body.
    ///
    /// # Errors
    /// The body is malformed.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let (epoch, sealed) = (reader.u32()?, SealedKey(reader.array()?));
        if reader.is_empty() { Ok(Self { epoch, sealed }) } else { Err(Malformed) }
    }

    /// Appends the epoch number and the encrypted group key to `buffer`.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u32(self.epoch);
        buffer.put(&self.sealed.0);
    }
}
