//! The sparse index of one segment: where its blocks begin, and which streams it has.

use std::collections::BTreeMap;
use std::ops::Range;

use spinglass_core::TopicId;
use spinglass_core::wire::{Malformed, Put as _, Reader};

use super::record::{Index, Source, Span, read_flag};

/// A new block begins once the last one has this many bytes. A reader gets a block in one page.
const BLOCK_BYTES: u64 = 16 << 10;
/// A segment with further streams is scanned whenever a reader may want one of them.
const STREAMS_MAX: usize = 256;

/// Says whether a reader wants the topic with this id and name, and may read it.
pub type Wants = dyn Fn(TopicId, &str) -> bool + Send + Sync;

/// The first of some consecutive records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Block {
    pub(super) offset: u64,
    pub(super) index: Index,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Summary {
    blocks: Vec<Block>,
    /// The index of the last record, and the offset after it.
    last: Index,
    end: u64,
    streams: BTreeMap<Source, Span>,
    has_other_streams: bool,
}

impl Summary {
    /// Adds the record that lies at `bytes` in the segment.
    pub(super) fn add(&mut self, source: Source, span: Span, bytes: Range<u64>) {
        if self.blocks.last().is_none_or(|last| bytes.start - last.offset >= BLOCK_BYTES) {
            self.blocks.push(Block { offset: bytes.start, index: span.first });
        }
        (self.last, self.end) = (span.last, bytes.end);
        if let Some(known) = self.streams.get_mut(&source) {
            known.extend(&span);
        } else if self.streams.len() < STREAMS_MAX {
            self.streams.insert(source, span);
        } else {
            self.has_other_streams = true;
        }
    }

    pub(super) fn blocks(&self) -> &[Block] {
        &self.blocks
    }

    pub(super) fn first(&self) -> Index {
        self.blocks.first().map_or(0, |block| block.index)
    }

    pub(super) const fn last(&self) -> Index {
        self.last
    }

    pub(super) const fn streams(&self) -> &BTreeMap<Source, Span> {
        &self.streams
    }

    pub(super) const fn has_other_streams(&self) -> bool {
        self.has_other_streams
    }

    /// Whether the segment may have a wanted record at `from` or later.
    pub(super) fn may_have(&self, from: Index, wants: impl Fn(TopicId, &str) -> bool) -> bool {
        let is_wanted =
            |(source, span): (&Source, &Span)| span.last >= from && wants(source.topic, &span.name);
        self.last >= from && (self.has_other_streams || self.streams.iter().any(is_wanted))
    }

    /// The offset of the block that has the first record at `index` or later.
    pub(super) fn offset_of(&self, index: Index) -> u64 {
        let after = self.blocks.partition_point(|block| block.index <= index);
        let block = self.blocks.get(after.saturating_sub(1)).filter(|_| index <= self.last);
        block.map_or(self.end, |block| block.offset)
    }

    /// The bytes of the blocks that have the records with these indices.
    pub(super) fn bytes_of(&self, indices: &Range<Index>) -> Range<u64> {
        let after = self.blocks.partition_point(|block| block.index < indices.end);
        let end = self.blocks.get(after).map_or(self.end, |block| block.offset);
        self.offset_of(indices.start).min(end)..end
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        bytes.put_u64(self.last);
        bytes.put_u64(self.end);
        bytes.put_u8(self.has_other_streams.into());
        bytes.put_varint(self.streams.len() as u64);
        for (source, span) in &self.streams {
            source.encode(bytes);
            span.encode(bytes);
        }
        for block in &self.blocks {
            bytes.put_varint(block.offset);
            bytes.put_u64(block.index);
        }
    }

    pub(super) fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let (last, end, has_other_streams) = (reader.u64()?, reader.u64()?, read_flag(reader)?);
        let mut summary = Self { last, end, has_other_streams, ..Self::default() };
        for _ in 0..reader.varint()? {
            summary.streams.insert(Source::read(reader)?, Span::read(reader)?);
        }
        while !reader.is_empty() {
            summary.blocks.push(Block { offset: reader.varint()?, index: reader.u64()? });
        }
        let is_valid = summary.blocks.is_sorted_by(|a, b| a.offset < b.offset && a.index < b.index)
            && summary.blocks.last().is_some_and(|it| it.offset < end && it.index <= last);
        if is_valid { Ok(summary) } else { Err(Malformed) }
    }
}
