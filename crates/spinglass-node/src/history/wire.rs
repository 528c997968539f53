//! The calls that read a history, and their answers. `docs/reference/wire.md` has the format.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::crypto::{Domain, PublicKey, Signature};
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_core::{Incarnation, MemberId, PATTERNS_MAX, Pattern, TopicId};
use spinglass_crypto::SigningKey;

use crate::delivery::past::Topics;
use crate::env;
use crate::history_log::record::{Index, Record, put_range, read_flag, read_range};
use crate::history_log::{Listing, PAGES_MAX, ReaderState, reencode_file};

/// Maximum number of positions in a request. A publisher lists other streams in full.
pub(super) const POSITIONS_MAX: usize = 1 << 16;
const TEXT_BYTES_MAX: usize = 255;
/// The flag in the number of patterns that marks [`Topics::Passive`].
const PASSIVE: u8 = 0x80;
const SIGNING_DOMAIN: &[u8] = b"spinglass history page\0";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Call {
    /// Takes or renews a lease. The answer is a [`Clock`].
    Hold(Hold),
    Release {
        reader: u64,
    },
    /// The answer is a [`Clock`] and a [`Listing`].
    List {
        from: Index,
        topics: Topics,
        positions: Vec<(u64, u64)>,
    },
    /// The answer is a [`Page`].
    Read(Read),
    /// Asks a member of the caller's region for a page of another region's publisher.
    Relay {
        publisher: MemberId,
        read: Read,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Hold {
    pub(super) reader: u64,
    pub(super) cursor: Cursor,
    pub(super) state: ReaderState,
    pub(super) topics: Topics,
}

/// The place before which a reader needs nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cursor {
    /// So many nanoseconds ago, for a reader that does not know the publisher's clock yet.
    Ago(u64),
    At(Index),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Read {
    pub(super) page: Range<Index>,
    pub(super) topics: Topics,
    /// Whether the answer must be signed, so that it can be passed on.
    pub(super) is_signed: bool,
}

/// The state of a publisher when it has answered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Clock {
    pub(super) now: Index,
    pub(super) incarnation: Incarnation,
    pub(super) is_durable: bool,
    /// The age of its oldest message that is not in the history yet.
    pub(super) unsent: Duration,
    /// Its name, which other regions do not know.
    pub(super) name: String,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Page {
    /// Whether the access rules have kept any record from the member that asked.
    pub(super) is_filtered: bool,
    signature: Option<(PublicKey, Signature)>,
    /// The bodies of the records, each behind its length.
    records: Bytes,
}

fn put_topics(topics: &Topics, bytes: &mut Vec<u8>) {
    match topics {
        Topics::One(topic) => {
            bytes.put_u8(0);
            bytes.put(&topic.0);
        }
        Topics::Matching(patterns) | Topics::Passive(patterns) => {
            let flag = if matches!(topics, Topics::Passive(_)) { PASSIVE } else { 0 };
            bytes.put_u8((patterns.len() as u8 + 1) | flag);
            for pattern in patterns {
                bytes.put_text(pattern.as_str());
            }
        }
    }
}

fn read_topics(reader: &mut Reader<'_>) -> Result<Topics, Malformed> {
    let head = reader.u8()?;
    let count = match (head & !PASSIVE).checked_sub(1) {
        None if head == 0 => return Ok(Topics::One(TopicId(reader.array()?))),
        Some(count) if usize::from(count) <= PATTERNS_MAX => count,
        _ => return Err(Malformed),
    };
    let pattern = |_| Pattern::new(reader.text(TEXT_BYTES_MAX)?).map_err(|_| Malformed);
    let patterns = (0..count).map(pattern).collect::<Result<_, _>>()?;
    Ok(if head & PASSIVE == 0 { Topics::Matching(patterns) } else { Topics::Passive(patterns) })
}

impl Read {
    fn encode(&self, bytes: &mut Vec<u8>) {
        put_range(&self.page, bytes);
        put_topics(&self.topics, bytes);
        bytes.put_u8(self.is_signed.into());
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (page, topics) = (read_range(reader)?, read_topics(reader)?);
        Ok(Self { page, topics, is_signed: read_flag(reader)? })
    }
}

impl Call {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        match self {
            Self::Hold(Hold { reader, cursor, state, topics }) => {
                let (kind, number) = match cursor {
                    Cursor::Ago(nanos) => (0, nanos),
                    Cursor::At(index) => (1, index),
                };
                bytes.put_u8(kind);
                bytes.put_u64(*reader);
                bytes.put_u64(*number);
                bytes.put_u8(*state as u8);
                put_topics(topics, &mut bytes);
            }
            Self::Release { reader } => {
                bytes.put_u8(2);
                bytes.put_u64(*reader);
            }
            Self::List { from, topics, positions } => {
                bytes.put_u8(3);
                bytes.put_u64(*from);
                put_topics(topics, &mut bytes);
                for (key, position) in positions {
                    bytes.put_u64(*key);
                    bytes.put_varint(*position);
                }
            }
            Self::Read(read) => {
                bytes.put_u8(4);
                read.encode(&mut bytes);
            }
            Self::Relay { publisher, read } => {
                bytes.put_u8(5);
                bytes.put(&publisher.0);
                read.encode(&mut bytes);
            }
        }
        bytes
    }

    pub(super) fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let call = match reader.u8()? {
            kind @ (0 | 1) => {
                let (id, number) = (reader.u64()?, reader.u64()?);
                let cursor = if kind == 0 { Cursor::Ago(number) } else { Cursor::At(number) };
                let state = match reader.u8()? {
                    0 => ReaderState::Reading,
                    1 => ReaderState::Paused,
                    2 => ReaderState::Unleased,
                    _ => return Err(Malformed),
                };
                Self::Hold(Hold { reader: id, cursor, state, topics: read_topics(reader)? })
            }
            2 => Self::Release { reader: reader.u64()? },
            3 => {
                let (from, topics, mut positions) =
                    (reader.u64()?, read_topics(reader)?, Vec::new());
                while !reader.is_empty() && positions.len() < POSITIONS_MAX {
                    positions.push((reader.u64()?, reader.varint()?));
                }
                Self::List { from, topics, positions }
            }
            4 => Self::Read(Read::decode(reader)?),
            5 => Self::Relay { publisher: MemberId(reader.array()?), read: Read::decode(reader)? },
            _ => return Err(Malformed),
        };
        if reader.is_empty() { Ok(call) } else { Err(Malformed) }
    }
}

/// Encodes the answer to a [`Call::Hold`], or with a listing to a [`Call::List`].
pub(super) fn encode_answer(clock: &Clock, listing: Option<&Listing>) -> Bytes {
    let mut bytes = Vec::new();
    bytes.put_u64(clock.now);
    bytes.put_u64(clock.incarnation.0);
    bytes.put_u8(clock.is_durable.into());
    bytes.put_varint(u64::try_from(clock.unsent.as_nanos()).unwrap_or(u64::MAX));
    bytes.put_text(&clock.name);
    if let Some(Listing { pages, until, end }) = listing {
        bytes.put_u64(*until);
        bytes.put_u64(*end);
        for page in pages {
            put_range(page, &mut bytes);
        }
    }
    bytes.into()
}

pub(super) fn parse_answer(bytes: &[u8]) -> Result<(Clock, Option<Listing>), Malformed> {
    let reader = &mut Reader::new(bytes);
    let clock = Clock {
        now: reader.u64()?,
        incarnation: Incarnation(reader.u64()?),
        is_durable: read_flag(reader)?,
        unsent: Duration::from_nanos(reader.varint()?),
        name: reader.text(TEXT_BYTES_MAX)?.into(),
    };
    if reader.is_empty() {
        return Ok((clock, None));
    }
    let mut listing = Listing { until: reader.u64()?, end: reader.u64()?, pages: Vec::new() };
    while !reader.is_empty() && listing.pages.len() < PAGES_MAX {
        listing.pages.push(read_range(reader)?);
    }
    let is_valid = reader.is_empty() && listing.pages.is_sorted_by(|a, b| a.end <= b.start);
    if is_valid { Ok((clock, Some(listing))) } else { Err(Malformed) }
}

impl Page {
    pub(super) fn new(bodies: &[Bytes], is_filtered: bool) -> Self {
        let mut records = Vec::with_capacity(bodies.iter().map(|body| body.len() + 4).sum());
        for body in bodies {
            records.put_varint(body.len() as u64);
            records.put(body);
        }
        Self { is_filtered, signature: None, records: records.into() }
    }

    pub(super) fn bodies(&self) -> Result<Vec<Bytes>, Malformed> {
        let (mut reader, mut bodies) = (Reader::new(&self.records), Vec::new());
        while !reader.is_empty() {
            let length = usize::try_from(reader.varint()?).map_err(|_| Malformed)?;
            bodies.push(self.records.slice_ref(reader.bytes(length)?));
        }
        Ok(bodies)
    }

    pub(super) const fn bytes(&self) -> usize {
        self.records.len()
    }

    fn signed_text(&self, read: &Read) -> Vec<u8> {
        let mut text = SIGNING_DOMAIN.to_vec();
        read.encode(&mut text);
        text.put_u8(self.is_filtered.into());
        text.put(&self.records);
        text
    }

    pub(super) fn sign(&mut self, read: &Read, key: &SigningKey) {
        self.signature = Some((key.public_key(), env::crypto::sign(key, &self.signed_text(read))));
    }

    /// Whether `publisher` has signed this page as its answer to `read`.
    pub(super) fn is_signed_by(&self, publisher: MemberId, read: &Read) -> bool {
        self.signature.as_ref().is_some_and(|(key, signature)| {
            spinglass_crypto::hash(Domain::Member, &key.0).0 == publisher.0
                && env::crypto::verify(key, &self.signed_text(read), signature)
        })
    }

    pub(super) fn encode(&self) -> Bytes {
        let mut bytes = vec![self.is_filtered.into(), self.signature.is_some().into()];
        if let Some((key, signature)) = &self.signature {
            bytes.put(&key.0);
            bytes.put(&signature.0);
        }
        bytes.put(&self.records);
        bytes.into()
    }

    pub(super) fn parse(bytes: &Bytes) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let is_filtered = read_flag(reader)?;
        let signature = match read_flag(reader)? {
            true => Some((PublicKey(reader.array()?), Signature(reader.array()?))),
            false => None,
        };
        Ok(Self { is_filtered, signature, records: bytes.slice_ref(reader.rest()) })
    }
}

/// Parses bytes as a call, an answer, a page, a record and a file, and encodes what is valid again,
/// for the fuzzer.
pub fn reencode(bytes: &Bytes) -> impl Iterator<Item = Vec<u8>> {
    reencode_file(bytes);
    let all = [
        Call::parse(bytes).map(|call| call.encode()),
        parse_answer(bytes).map(|(clock, listing)| encode_answer(&clock, listing.as_ref()).into()),
        Page::parse(bytes).and_then(|page| page.bodies().map(|_| page.encode().into())),
        Record::parse(bytes).map(|record| record.encode().into()),
    ];
    all.into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use spinglass_core::Prng;
    use spinglass_core::multicast::{HistoryKind, Run, Stamp};

    use super::*;
    use crate::history_log::record::{Source, Span};

    fn valid() -> Vec<Bytes> {
        let topics = Topics::Matching(vec![Pattern::new("a/#").unwrap()]);
        let read = Read { page: 5..900, topics: Topics::One(TopicId([2; 8])), is_signed: true };
        let state = ReaderState::Paused;
        let calls = [
            Call::Hold(Hold { reader: 7, cursor: Cursor::Ago(9), state, topics: topics.clone() }),
            Call::List { from: 3, topics, positions: vec![(7, 300)] },
            Call::Relay { publisher: MemberId([1; 16]), read },
        ];
        let (incarnation, unsent) = (Incarnation(1), Duration::from_millis(2));
        let clock = Clock { now: 1000, incarnation, is_durable: true, unsent, name: "a".into() };
        let listing = Listing { pages: vec![5..9, 9..20], until: 20, end: 30 };
        let run = Run {
            first: 200,
            packet_bytes: 2,
            start: Some(0),
            stamp: Stamp::new(5, Some(3), HistoryKind::Durable),
            messages: 1,
            is_open: false,
            content: "\x02x".into(),
        };
        let source = Source { incarnation, topic: TopicId([2; 8]) };
        let evicted = Record::Evicted { source, span: Span::of(4, "a/b".into(), &run) }.encode();
        let run = Record::Run { index: 6, source, name: "a/b", run }.encode();
        let page = Page::new(&[run.clone(), evicted.clone()], false).encode();
        let answers = [encode_answer(&clock, Some(&listing)), run, evicted, page];
        calls.iter().map(|call| call.encode().into()).chain(answers).collect()
    }

    #[test]
    fn damaged_calls_and_answers_are_refused_or_encode_to_the_same_bytes() {
        let mut rng = Prng::new(1);
        for valid in valid() {
            assert!(reencode(&valid).any(|again| again == valid));
            for _ in 0..3_000 {
                let (mut bytes, at) = (valid.to_vec(), rng.index(valid.len()));
                bytes[at] = rng.index(256) as u8;
                bytes.truncate(valid.len() - rng.index(3));
                assert!(reencode(&bytes.clone().into()).all(|again| again == bytes));
            }
        }
    }

    #[test]
    fn a_relayed_page_is_accepted_only_as_its_publishers_answer_to_the_same_call() {
        let (key, other) = (SigningKey::generate(), SigningKey::generate());
        let read = Read { page: 5..900, topics: Topics::One(TopicId([2; 8])), is_signed: true };
        let mut page = Page::new(&valid(), false);
        page.sign(&read, &key);
        assert!(page.is_signed_by(key.member_id(), &read));
        assert!(!page.is_signed_by(other.member_id(), &read));
        assert!(!page.is_signed_by(key.member_id(), &Read { page: 5..901, ..read.clone() }));
        let shortened = Page { records: Page::new(&valid()[1..], false).records, ..page };
        assert!(!shortened.is_signed_by(key.member_id(), &read));
    }
}
