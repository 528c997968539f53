//! The messages between replicas. `docs/internals/items.md` has their format.

use std::sync::Arc;

use spinglass_core::crypto::{Domain, PublicKey};
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_core::{MemberId, Pattern};

use super::record::{Record, Version};
use super::replica::Limits;

/// The maximum number of entries in any list within an item replication message.
pub(super) const LIST_MAX: usize = 256;

const HELLO: u8 = 1;
const REQUEST: u8 = 2;
const ANNOUNCE: u8 = 3;
const BATCH: u8 = 4;
const PAGE_END: u8 = 5;

/// An anti-entropy summary of the records that a replica holds for one publisher on one topic.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Digest {
    /// The highest version among the records that the digest summarizes.
    pub(super) head: Version,
    /// The XOR of the hashes of all summarized records, for detecting differences between replicas.
    pub(super) hash: u64,
    /// The Unix time in milliseconds by which all summarized records will have expired.
    pub(super) retain_ms: u64,
    /// The size of all records, by which a requester estimates the response.
    pub(super) bytes: u64,
}

/// A publisher's key and certificate, by which its records are checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Credentials {
    pub(super) key: PublicKey,
    pub(super) name: String,
    /// The certificate chain. Empty without certificates, and in the publisher's own batches.
    pub(super) chain: Vec<u8>,
}

impl Credentials {
    pub(super) fn id(&self) -> MemberId {
        MemberId(spinglass_crypto::hash(Domain::Member, &self.key.0).0)
    }
}

/// An anti-entropy request to one member for a page of a publisher's records on a topic, from the
/// buckets whose hashes differ.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Request {
    pub(super) topic: Arc<str>,
    pub(super) publisher: MemberId,
    pub(super) to: MemberId,
    /// The key hash at which the requested page starts. `bytes` is the size at which the page ends.
    pub(super) start: u64,
    pub(super) bytes: u64,
    pub(super) buckets: Vec<u64>,
}

/// A marker sent after a page of item records, which gives the requester the start of the next
/// page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PageEnd {
    pub(super) topic: Arc<str>,
    pub(super) publisher: MemberId,
    pub(super) requester: MemberId,
    pub(super) start: u64,
    /// The key hash at which the next page starts; 0 after the last page.
    pub(super) next: u64,
    pub(super) bytes: u64,
}

/// A batch of one publisher's item records on one topic, with its credentials and the sender's
/// digest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Batch {
    pub(super) topic: Arc<str>,
    pub(super) credentials: Credentials,
    pub(super) digest: Digest,
    /// Whether the sender has more item writes queued after this batch.
    pub(super) has_more: bool,
    pub(super) records: Vec<Arc<Record>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Message {
    /// A request for the digests of all matching topics, from a member that has just begun to
    /// replicate them.
    Hello(Pattern),
    Request(Request),
    /// Announces the sender's digest of each publisher's records on a topic.
    Announce(Arc<str>, Vec<(MemberId, Digest)>),
    Batch(Batch),
    PageEnd(PageEnd),
}

impl Message {
    /// The item topic whose replicas receive this message; `None` for a control message to all
    /// replicas.
    pub(super) fn topic(&self) -> Option<&Arc<str>> {
        match self {
            Self::Hello(_) | Self::Request(_) => None,
            Self::Announce(topic, _)
            | Self::Batch(Batch { topic, .. })
            | Self::PageEnd(PageEnd { topic, .. }) => Some(topic),
        }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::new();
        match self {
            Self::Hello(pattern) => {
                out.put_u8(HELLO);
                out.put_text(pattern.as_str());
            }
            Self::Request(Request { topic, publisher, to, start, bytes, buckets }) => {
                out.put_u8(REQUEST);
                out.put_text(topic);
                out.put(&publisher.0);
                out.put(&to.0);
                out.put_u64(*start);
                out.put_varint(*bytes);
                for hash in buckets {
                    out.put_u64(*hash);
                }
            }
            Self::PageEnd(PageEnd { topic, publisher, requester, start, next, bytes }) => {
                out.put_u8(PAGE_END);
                out.put_text(topic);
                out.put(&publisher.0);
                out.put(&requester.0);
                out.put_u64(*start);
                out.put_u64(*next);
                out.put_varint(*bytes);
            }
            Self::Announce(topic, digests) => {
                out.put_u8(ANNOUNCE);
                out.put_text(topic);
                for (publisher, digest) in digests {
                    out.put(&publisher.0);
                    digest.encode(&mut out);
                }
            }
            Self::Batch(Batch { topic, credentials, digest, has_more, records }) => {
                out.put_u8(BATCH);
                out.put_text(topic);
                out.put(&credentials.key.0);
                out.put_text(&credentials.name);
                out.put_sized(&credentials.chain);
                digest.encode(&mut out);
                out.put_u8((*has_more).into());
                for record in records {
                    out.put_varint(record.bytes().len() as u64);
                    out.put(record.bytes());
                }
            }
        }
        out
    }

    pub(super) fn parse(bytes: &[u8], limits: &Limits) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let (kind, topic) = (reader.u8()?, reader.text(u8::MAX.into())?);
        let message = match kind {
            HELLO => Self::Hello(Pattern::new(topic).map_err(|_| Malformed)?),
            REQUEST => Self::Request(Request {
                topic: topic.into(),
                publisher: MemberId(reader.array()?),
                to: MemberId(reader.array()?),
                start: reader.u64()?,
                bytes: reader.varint()?,
                buckets: list(reader, Reader::u64)?,
            }),
            PAGE_END => Self::PageEnd(PageEnd {
                topic: topic.into(),
                publisher: MemberId(reader.array()?),
                requester: MemberId(reader.array()?),
                start: reader.u64()?,
                next: reader.u64()?,
                bytes: reader.varint()?,
            }),
            ANNOUNCE => Self::Announce(
                topic.into(),
                list(reader, |it| Ok((MemberId(it.array()?), Digest::read(it)?)))?,
            ),
            BATCH => Self::Batch(Batch {
                topic: topic.into(),
                credentials: Credentials {
                    key: PublicKey(reader.array()?),
                    name: reader.text(u8::MAX.into())?.into(),
                    chain: reader.sized()?.into(),
                },
                digest: Digest::read(reader)?,
                has_more: *[false, true].get(usize::from(reader.u8()?)).ok_or(Malformed)?,
                records: list(reader, |it| {
                    let length = usize::try_from(it.varint()?).map_err(|_| Malformed)?;
                    Record::parse(it.bytes(length)?, limits).map(Arc::new)
                })?,
            }),
            _ => return Err(Malformed),
        };
        reader.is_empty().then_some(message).ok_or(Malformed)
    }
}

/// Encodes `messages` as the response to a remote call, each prefixed with its length.
pub(super) fn encode_answer(messages: &[Message]) -> Vec<u8> {
    let mut out = Vec::new();
    for bytes in messages.iter().map(Message::encode) {
        out.put_varint(bytes.len() as u64);
        out.put(&bytes);
    }
    out
}

/// Splits a call's response into its length-prefixed messages, stopping at the first malformed one.
pub(super) fn split_answer(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut reader = Reader::new(bytes);
    std::iter::from_fn(move || {
        let length = usize::try_from(reader.varint().ok()?).ok()?;
        reader.bytes(length).ok()
    })
}

impl Digest {
    fn encode(&self, out: &mut Vec<u8>) {
        out.put(&self.head.to_be_bytes());
        out.put_u64(self.hash);
        out.put_varint(self.retain_ms);
        out.put_varint(self.bytes);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let head = Version::from_be_bytes(reader.array()?);
        Ok(Self { head, hash: reader.u64()?, retain_ms: reader.varint()?, bytes: reader.varint()? })
    }
}

/// Reads a non-empty list of at most `LIST_MAX` entries, which extends to the end of the message.
fn list<'a, T>(
    reader: &mut Reader<'a>,
    read: impl Fn(&mut Reader<'a>) -> Result<T, Malformed>,
) -> Result<Vec<T>, Malformed> {
    let mut entries = vec![read(reader)?];
    while !reader.is_empty() {
        if entries.len() == LIST_MAX {
            return Err(Malformed);
        }
        entries.push(read(reader)?);
    }
    Ok(entries)
}
