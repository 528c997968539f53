//! A signed version of one key: a value, a tombstone or a checkpoint.

use std::sync::Arc;

use spinglass_core::crypto::{Domain, PublicKey, Signature};
use spinglass_core::table::Row;
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_crypto::SigningKey;

use super::replica::Limits;

/// The domain-separation prefix for item record signatures, which distinguishes them from a
/// member's other signatures.
const LABEL: &[u8] = b"spinglass item 1\0";
const SIGNATURE_BYTES: usize = 64;
/// Memory that the index needs for a record besides its bytes.
const OVERHEAD_BYTES: usize = 224;
/// The encoded size of a checkpoint entry: a key's hash, and the oldest version of that key that
/// stays valid.
const ENTRY_BYTES: usize = 24;

/// An item record's version: the publisher's incarnation in the upper 64 bits, and a counter in the
/// lower. No clock is involved.
pub(super) type Version = u128;

/// Signs and verifies records.
pub(super) trait Signer: Send + Sync {
    fn sign(&self, text: &[u8]) -> Signature;
    fn verify(&self, key: &PublicKey, text: &[u8], signature: &Signature) -> bool;
}

impl Signer for SigningKey {
    fn sign(&self, text: &[u8]) -> Signature {
        spinglass_node::env::crypto::sign(self, text)
    }

    fn verify(&self, key: &PublicKey, text: &[u8], signature: &Signature) -> bool {
        spinglass_node::env::crypto::verify(key, text, signature)
    }
}

/// The version and the wall-clock times of a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Header {
    pub(super) version: Version,
    pub(super) written_ms: u64,
    /// The Unix time in milliseconds at which the item expires; zero for tombstones and
    /// checkpoints.
    pub(super) expires_ms: u64,
    /// The Unix time in milliseconds by which this record and all earlier ones of its publisher on
    /// the topic have expired.
    pub(super) retain_ms: u64,
}

/// A parsed, signed item record: a value, a tombstone, or a compaction checkpoint, which has an
/// empty key.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Record {
    pub(super) header: Header,
    pub(super) key: Arc<str>,
    pub(super) key_hash: u64,
    /// A hash of the whole encoded record, used in digests and to break version ties.
    pub(super) fingerprint: u64,
    bytes: Box<[u8]>,
    fields_at: usize,
    payload_at: usize,
}

impl Record {
    pub(super) fn sign(
        signer: &dyn Signer,
        topic: &str,
        header: Header,
        key: &str,
        fields: &Row,
        payload: &[u8],
        limits: &Limits,
    ) -> Result<Self, Malformed> {
        let mut bytes = header.version.to_be_bytes().to_vec();
        for time in [header.written_ms, header.expires_ms, header.retain_ms] {
            bytes.put_varint(time);
        }
        bytes.put_text(key);
        fields.encode(&mut bytes);
        bytes.put(payload);
        let signature = signer.sign(&signed_text(topic, &bytes));
        bytes.put(&signature.0);
        Self::parse(&bytes, limits)
    }

    pub(super) fn parse(bytes: &[u8], limits: &Limits) -> Result<Self, Malformed> {
        let (body, _) = bytes.split_last_chunk::<SIGNATURE_BYTES>().ok_or(Malformed)?;
        let mut reader = Reader::new(body);
        let header = Header {
            version: Version::from_be_bytes(reader.array()?),
            written_ms: reader.varint()?,
            expires_ms: reader.varint()?,
            retain_ms: reader.varint()?,
        };
        let key = reader.text(u8::MAX.into())?;
        let mut payload = reader.rest();
        let limit = match key {
            "" => (limits.checkpoint_entries + 1) * ENTRY_BYTES,
            _ => limits.item_bytes,
        };
        // Later times would overflow `SystemTime` on some systems.
        let is_dated = header.retain_ms < 1 << 48
            && header.written_ms.max(header.expires_ms) <= header.retain_ms;
        if payload.len() > limit || !is_dated {
            return Err(Malformed);
        }
        Row::decode(&mut payload).map_err(|_| Malformed)?;
        Ok(Self {
            header,
            key: key.into(),
            key_hash: hash(key.as_bytes()),
            fingerprint: hash(bytes),
            bytes: bytes.into(),
            fields_at: body.len() - reader.rest().len(),
            payload_at: body.len() - payload.len(),
        })
    }

    pub(super) fn is_signed_by(&self, key: &PublicKey, topic: &str, signer: &dyn Signer) -> bool {
        self.bytes.split_last_chunk().is_some_and(|(body, signature)| {
            signer.verify(key, &signed_text(topic, body), &Signature(*signature))
        })
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(super) fn fields(&self) -> Row {
        Row::decode(&mut &self.bytes[self.fields_at..]).unwrap_or_default()
    }

    pub(super) fn payload(&self) -> &[u8] {
        &self.bytes[self.payload_at..self.bytes.len() - SIGNATURE_BYTES]
    }

    /// Bytes of the key, the fields and the payload, which count against the publisher's quota.
    pub(super) fn content_bytes(&self) -> usize {
        self.key.len() + self.bytes.len() - SIGNATURE_BYTES - self.fields_at
    }

    /// The bytes of memory that this record takes in the item index, including overhead.
    pub(super) fn cost(&self) -> usize {
        self.bytes.len() + self.key.len() + OVERHEAD_BYTES
    }

    /// The sort key that decides which record of a key wins: its version, then its hash in case the
    /// publisher reused a version.
    pub(super) const fn rank(&self) -> (Version, u64) {
        (self.header.version, self.fingerprint)
    }

    pub(super) fn is_checkpoint(&self) -> bool {
        self.key.is_empty()
    }

    /// Encodes the payload of a compaction checkpoint: the sorted key hashes and versions of the
    /// records in `kept`.
    pub(super) fn checkpoint_of<'a>(kept: impl Iterator<Item = &'a Self>) -> Vec<u8> {
        let mut entries: Vec<_> = kept.map(|it| (it.key_hash, it.header.version)).collect();
        entries.sort_unstable();
        let mut payload = Vec::with_capacity(entries.len() * ENTRY_BYTES);
        for (key_hash, version) in entries {
            payload.put(&key_hash.to_be_bytes());
            payload.put(&version.to_be_bytes());
        }
        payload
    }

    /// Whether this checkpoint makes a record obsolete.
    ///
    /// A restarted publisher may not know its latest records. So a checkpoint also keeps the later
    /// versions of its keys, and the checkpoints of earlier runs that may have dropped them.
    pub(super) fn drops(&self, record: &Self) -> bool {
        if record.rank() >= self.rank() {
            return false;
        }
        let (entries, _) = self.payload().as_chunks::<ENTRY_BYTES>();
        let version = record.header.version.to_be_bytes();
        let is_later = |entry: &[u8; ENTRY_BYTES]| entry[8..] > version[..];
        if record.is_checkpoint() {
            let is_same_run = record.header.version >> 64 == self.header.version >> 64;
            return is_same_run || entries.iter().all(is_later);
        }
        let key_hash = record.key_hash.to_be_bytes();
        let first = entries.get(entries.partition_point(|entry| entry[..8] < key_hash[..]));
        first.is_none_or(|entry| entry[..8] != key_hash || is_later(entry))
    }
}

fn signed_text(topic: &str, body: &[u8]) -> Vec<u8> {
    let mut text = LABEL.to_vec();
    text.put_text(topic);
    text.put(body);
    text
}

fn hash(bytes: &[u8]) -> u64 {
    u128::from_le_bytes(spinglass_crypto::hash(Domain::Row, bytes).0) as u64
}
