//! The calls that read a history. `docs/reference/wire.md` has the format.

use std::ops::Range;

use bytes::Bytes;
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_core::{Incarnation, Pattern, TopicId};

use crate::delivery::past::Topics;

/// Maximum number of positions in a request. A publisher sends other streams in full.
pub(super) const POSITIONS_MAX: usize = 256;
const TEXT_BYTES_MAX: usize = 255;

/// A request for a page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Query {
    /// The times to read, in nanoseconds on the publisher's clock.
    pub(super) cursor: Range<u64>,
    pub(super) topics: Topics,
    /// The first packet that is wanted of a stream, by its key.
    pub(super) positions: Vec<(u64, u64)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Page {
    pub(super) incarnation: Incarnation,
    /// The publisher's clock.
    pub(super) now: u64,
    /// The times that are left to read, at most until now. It is empty after the last page.
    pub(super) cursor: Range<u64>,
    pub(super) runs: Vec<Run>,
}

/// Consecutive packets of one topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Run {
    pub(super) topic: TopicId,
    /// The topic's name, if the query has a pattern.
    pub(super) text: String,
    pub(super) packets: Range<u64>,
    /// Each packet's content, with the offset of its first message. None if they were evicted.
    pub(super) contents: Vec<(u16, Bytes)>,
}

impl Query {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        bytes.put_u64(self.cursor.start);
        bytes.put_u64(self.cursor.end);
        match &self.topics {
            Topics::Matching(pattern) => bytes.put_text(pattern.as_str()),
            Topics::One(topic) => {
                bytes.put_text("");
                bytes.put(&topic.0);
            }
        }
        for (key, first) in &self.positions {
            bytes.put_u64(*key);
            bytes.put_varint(*first);
        }
        bytes
    }

    pub(super) fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let cursor = reader.u64()?..reader.u64()?;
        let topics = match reader.text(TEXT_BYTES_MAX)? {
            "" => Topics::One(TopicId(reader.array()?)),
            text => Topics::Matching(Pattern::new(text).map_err(|_| Malformed)?),
        };
        let mut positions = Vec::new();
        while !reader.is_empty() && positions.len() < POSITIONS_MAX {
            positions.push((reader.u64()?, reader.varint()?));
        }
        if reader.is_empty() { Ok(Self { cursor, topics, positions }) } else { Err(Malformed) }
    }
}

impl Page {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for number in [self.incarnation.0, self.now, self.cursor.start, self.cursor.end] {
            bytes.put_u64(number);
        }
        for Run { topic, text, packets, contents } in &self.runs {
            bytes.put(&topic.0);
            bytes.put_text(text);
            bytes.put_varint(packets.start);
            bytes.put_varint(packets.end - packets.start);
            bytes.put_u8((!contents.is_empty()).into());
            for (first, content) in contents {
                bytes.put_u16(*first);
                bytes.put_sized(content);
            }
        }
        bytes
    }

    pub(super) fn parse(bytes: &Bytes) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let (incarnation, now) = (Incarnation(reader.u64()?), reader.u64()?);
        let (cursor, mut runs) = (reader.u64()?..reader.u64()?, Vec::new());
        while !reader.is_empty() {
            let (topic, text) = (TopicId(reader.array()?), reader.text(TEXT_BYTES_MAX)?.into());
            let (start, count) = (reader.varint()?, reader.varint()?);
            let packets = start..start.checked_add(count).filter(|_| count > 0).ok_or(Malformed)?;
            let held = match reader.u8()? {
                0 => 0,
                1 => count,
                _ => return Err(Malformed),
            };
            let content = |_| Ok((reader.u16()?, bytes.slice_ref(reader.sized()?)));
            let contents = (0..held).map(content).collect::<Result<_, _>>()?;
            runs.push(Run { topic, text, packets, contents });
        }
        Ok(Self { incarnation, now, cursor, runs })
    }
}

/// Parses bytes as a query and as a page, and encodes what is valid again, for the fuzzer.
pub fn reencode(bytes: &Bytes) -> impl Iterator<Item = Vec<u8>> {
    let query = Query::parse(bytes).map(|it| it.encode());
    query.into_iter().chain(Page::parse(bytes).map(|it| it.encode()))
}

#[cfg(test)]
mod tests {
    use spinglass_core::Prng;

    use super::*;

    #[test]
    fn damaged_queries_and_pages_are_refused_or_encode_to_the_same_bytes() {
        let (topic, cursor) = (TopicId([2; 8]), 5..900);
        let query = |topics| Query { cursor: cursor.clone(), topics, positions: vec![(7, 300)] };
        let run = |contents| Run { topic, text: "a/b".into(), packets: 200..201, contents };
        let runs = vec![run(Vec::new()), run(vec![(0, "\x02x".into())])];
        let page = Page { incarnation: Incarnation(1), now: 1000, cursor: cursor.clone(), runs };
        let pattern = Topics::Matching(Pattern::new("a/#").unwrap());
        let mut rng = Prng::new(1);
        for valid in [query(Topics::One(topic)).encode(), query(pattern).encode(), page.encode()] {
            assert!(reencode(&valid.clone().into()).any(|again| again == valid));
            for _ in 0..5_000 {
                let (mut bytes, at) = (valid.clone(), rng.index(valid.len()));
                bytes[at] = rng.index(256) as u8;
                bytes.truncate(valid.len() - rng.index(3));
                assert!(reencode(&bytes.clone().into()).all(|again| again == bytes));
            }
        }
    }
}
