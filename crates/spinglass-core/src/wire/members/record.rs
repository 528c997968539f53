//! Signed records, with which members describe themselves.

use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::crypto::{Crypto, Hash, PublicKey, Salt, Signature};
use crate::id::{Incarnation, MemberId};
use crate::wire::link::Boot;
use crate::wire::table::row::RowKey;
use crate::wire::{Malformed, Put, Reader};
use crate::zone::REGION_BYTES_MAX;
use crate::zone::ZonePath;

/// The maximum number of member records in one reply datagram, chosen to fit in 1,200 bytes.
pub(crate) const RECORDS_PER_DATAGRAM: usize = 5;

/// The maximum size of a member record in bytes: key 32, incarnation 8, salt 16, generation 4,
/// address 19, region 1 + 64, certificate 1 + 16, signature 64.
pub(crate) const RECORD_BYTES_MAX: usize = 161 + REGION_BYTES_MAX;

/// The domain separation prefix for signatures of member records.
const SIGNING_DOMAIN: &[u8] = b"spinglass member v1";

/// A member's signed statement of its key, address and region for one incarnation. It is immutable,
/// and shared rather than copied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberRecord {
    /// The member's public key, whose hash is its ID.
    pub public_key: PublicKey,
    /// The run (incarnation) of the member that the record describes; it rises with each restart.
    pub incarnation: Incarnation,
    /// The salt from which this incarnation's datagram encryption keys are derived.
    pub salt: Salt,
    /// The generation number of the datagram encryption key in use.
    pub generation: u32,
    /// The address at which the member receives.
    pub address: SocketAddr,
    /// The path of the zone that directly contains the member.
    pub region: ZonePath,
    /// The hash of the member's certificate, if it has one.
    pub certificate: Option<Hash>,
    id: MemberId,
    signature: Signature,
}

/// A received member record whose signature has not been verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnverifiedRecord(MemberRecord);

impl MemberRecord {
    /// Creates and signs the record of this member's key, address and region.
    pub fn sign(
        boot: &Boot,
        incarnation: Incarnation,
        address: SocketAddr,
        region: ZonePath,
        certificate: Option<Hash>,
        crypto: &mut dyn Crypto,
    ) -> Self {
        let mut record = Self {
            public_key: crypto.public_key(),
            incarnation,
            salt: boot.salt,
            generation: boot.generation,
            address,
            region,
            certificate,
            id: boot.sender,
            signature: Signature([0; 64]),
        };
        record.signature = crypto.sign(&record.signed_bytes());
        record
    }

    /// The member's id: the hash of its public key.
    #[must_use]
    pub const fn id(&self) -> MemberId {
        self.id
    }

    /// The key of the member's row in its region's membership table.
    pub(crate) fn key(&self) -> RowKey {
        RowKey::of_hash(Hash(self.id.0))
    }

    /// Returns the inputs from which the member's datagram encryption key is derived.
    #[must_use]
    pub const fn boot(&self) -> Boot {
        Boot { sender: self.id, salt: self.salt, generation: self.generation }
    }

    /// Whether this record is newer than `other`, of the same member.
    #[must_use]
    pub fn supersedes(&self, other: &Self) -> bool {
        (self.incarnation, self.generation) > (other.incarnation, other.generation)
    }

    /// Appends the record's wire encoding, including the signature, to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        self.encode_body(buffer);
        buffer.put(&self.signature.0);
    }

    fn encode_body(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.public_key.0);
        buffer.put_u64(self.incarnation.0);
        buffer.put(&self.salt.0);
        buffer.put_u32(self.generation);
        buffer.put_address(self.address);
        buffer.put_text(self.region.as_str());
        buffer.put_u8(u8::from(self.certificate.is_some()));
        if let Some(hash) = &self.certificate {
            buffer.put(&hash.0);
        }
    }

    fn signed_bytes(&self) -> Vec<u8> {
        let mut signed = Vec::with_capacity(SIGNING_DOMAIN.len() + RECORD_BYTES_MAX);
        signed.put(SIGNING_DOMAIN);
        self.encode_body(&mut signed);
        signed
    }
}

impl UnverifiedRecord {
    /// Parses a member record without checking its signature.
    ///
    /// # Errors
    /// The bytes are not a valid record.
    pub fn parse(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let public_key = PublicKey(reader.array()?);
        let incarnation = Incarnation(reader.u64()?);
        let (salt, generation) = (Salt(reader.array()?), reader.u32()?);
        let address = reader.address()?;
        let region = ZonePath::read(reader)?;
        let certificate = match reader.u8()? {
            0 => None,
            1 => Some(Hash(reader.array()?)),
            _ => return Err(Malformed),
        };
        let signature = Signature(reader.array()?);
        let id = MemberId::default();
        Ok(Self(MemberRecord {
            public_key,
            incarnation,
            salt,
            generation,
            address,
            region,
            certificate,
            id,
            signature,
        }))
    }

    /// Appends the unverified member record to `buffer` in its original wire encoding.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        self.0.encode(buffer);
    }

    /// Computes, stores and returns the member id: the hash of the record's public key.
    pub fn name(&mut self, crypto: &mut dyn Crypto) -> MemberId {
        self.0.id = MemberId::of_key(&self.0.public_key, crypto);
        self.0.id
    }

    /// Returns the incarnation and the key derivation salt stated in this unverified member record.
    pub(crate) const fn incarnation(&self) -> (Incarnation, Salt) {
        (self.0.incarnation, self.0.salt)
    }

    /// Whether this record equals a record that was verified before, signature included.
    #[must_use]
    pub(crate) fn equals(&self, known: &MemberRecord) -> bool {
        self.0 == *known
    }

    /// Checks the signature against the record's own public key, and returns the record if it is
    /// valid.
    pub fn verify(mut self, crypto: &mut dyn Crypto) -> Option<MemberRecord> {
        self.name(crypto);
        let Self(record) = self;
        let signed = record.signed_bytes();
        crypto.verify(&record.public_key, &signed, &record.signature).then_some(record)
    }
}
