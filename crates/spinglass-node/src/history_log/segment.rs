//! One file of a history, with the bytes that are yet to be written to it.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use spinglass_core::TopicId;
use spinglass_core::multicast::Run;

use super::file::{Part, SegmentFile, Write};
use super::record::{BOOT, Index, Record, SETTLED, SUMMARY, Source, Span};
use super::summary::Summary;
use crate::storage::records;

pub(super) const FIRST_LINE: &[u8] = b"spinglass history 1\n";
/// A fast stream's bytes are collected in chunks of this size.
pub(super) const CHUNK_BYTES: usize = 1 << 20;

/// The topics whose records share segments, and are evicted together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Lane {
    /// The topics whose publishers wait for nobody.
    Lossy,
    Quiet,
    /// A busy topic, which would otherwise evict the quiet ones.
    Busy(TopicId),
}

#[derive(Debug)]
pub(super) struct Segment {
    lane: Lane,
    file: Arc<SegmentFile>,
    /// Readers share it, so it is copied if it changes meanwhile.
    summary: Arc<Summary>,
    /// The file's bytes up to these offsets are written, and durable.
    written: u64,
    synced: u64,
    length: u64,
    /// The bytes from `written` on: `chunks`, and then `tail`.
    chunks: VecDeque<Bytes>,
    tail: Vec<u8>,
    is_sealed: bool,
    /// The streams that have records after the last [`SETTLED`].
    unsettled: BTreeSet<Source>,
}

impl Segment {
    pub(super) fn new(lane: Lane, file: SegmentFile, boot: &[u8]) -> Self {
        let mut segment = Self::found(lane, file, Summary::default(), 0);
        segment.tail.extend_from_slice(FIRST_LINE);
        segment.length = FIRST_LINE.len() as u64;
        segment.push(&[&[BOOT], boot]);
        segment
    }

    /// Continues a file of an earlier process, whose first `length` bytes may not be durable yet.
    pub(super) fn found(lane: Lane, file: SegmentFile, summary: Summary, length: u64) -> Self {
        Self {
            lane,
            file: Arc::new(file),
            summary: Arc::new(summary),
            written: length,
            synced: 0,
            length,
            chunks: VecDeque::new(),
            tail: Vec::new(),
            is_sealed: false,
            unsettled: BTreeSet::new(),
        }
    }

    /// A file that an earlier process has completed.
    pub(super) fn sealed(lane: Lane, file: SegmentFile, summary: Summary, length: u64) -> Self {
        Self { is_sealed: true, synced: length, ..Self::found(lane, file, summary, length) }
    }

    pub(super) const fn lane(&self) -> Lane {
        self.lane
    }

    pub(super) const fn file(&self) -> &Arc<SegmentFile> {
        &self.file
    }

    pub(super) const fn summary(&self) -> &Arc<Summary> {
        &self.summary
    }

    pub(super) const fn length(&self) -> u64 {
        self.length
    }

    pub(super) const fn written(&self) -> u64 {
        self.written
    }

    pub(super) const fn unwritten(&self) -> u64 {
        self.length - self.written
    }

    /// Appends a run. Returns whether its stream was settled until now.
    pub(super) fn append(
        &mut self,
        index: Index,
        source: Source,
        name: &Arc<str>,
        run: Run,
    ) -> bool {
        let span = Span::of(index, Arc::clone(name), &run);
        let (record, mut head) =
            (Record::Run { index, source, name, run }, Vec::with_capacity(128));
        let content = record.encode_head(&mut head);
        let start = self.length;
        self.push(&[&head, content]);
        let summary = Arc::make_mut(&mut self.summary);
        let had_other_streams = summary.has_other_streams();
        summary.add(source, span, start..self.length);
        // Recovery blames all streams of a segment that has too many to list.
        let is_listed = summary.streams().contains_key(&source);
        let was_settled = self.unsettled.is_empty();
        (is_listed || was_settled || !had_other_streams) && self.unsettled.insert(source)
    }

    /// Notes in the file that a power failure has lost nothing if all is intact up to here.
    pub(super) fn settle(&mut self) {
        if !self.unsettled.is_empty() {
            self.unsettled.clear();
            self.push(&[&[SETTLED]]);
        }
    }

    /// Ends the file with its summary, and with that frame's length, by which a start finds it.
    pub(super) fn seal(&mut self) {
        let mut body = vec![SUMMARY];
        self.summary.encode(&mut body);
        let frame_bytes = (records::FRAME_BYTES + body.len() + size_of::<u32>()) as u32;
        self.push(&[&body, &frame_bytes.to_le_bytes()]);
        (self.is_sealed, self.unsettled) = (true, BTreeSet::new());
    }

    fn push(&mut self, parts: &[&[u8]]) {
        let bytes = records::FRAME_BYTES + parts.iter().map(|part| part.len()).sum::<usize>();
        if !self.tail.is_empty() && self.tail.len() + bytes > CHUNK_BYTES {
            let full = std::mem::replace(&mut self.tail, Vec::with_capacity(CHUNK_BYTES));
            self.chunks.push_back(full.into());
        }
        let start = self.tail.len();
        records::push(&mut self.tail, parts);
        records::seal_write(&mut self.tail[start..], self.length);
        self.length += bytes as u64;
    }

    /// The bytes to write, if there are any. They stay readable here until they are written.
    pub(super) fn begin_write(&mut self) -> Option<Write> {
        if !self.tail.is_empty() {
            self.chunks.push_back(std::mem::take(&mut self.tail).into());
        }
        (!self.chunks.is_empty()).then(|| Write {
            file: Arc::clone(&self.file),
            offset: self.written,
            chunks: self.chunks.iter().cloned().collect(),
            is_last: self.is_sealed,
        })
    }

    pub(super) fn on_written(&mut self, end: u64) {
        while self.written < end
            && let Some(chunk) = self.chunks.pop_front()
        {
            self.written += chunk.len() as u64;
        }
    }

    pub(super) const fn needs_sync(&self) -> bool {
        self.synced < self.written
    }

    /// Whether the file's name may not be durable yet.
    pub(super) const fn is_new(&self) -> bool {
        self.synced == 0
    }

    pub(super) const fn on_synced(&mut self, end: u64) {
        self.synced = end;
    }

    /// Says where some of the segment's bytes are now.
    pub(super) fn part(&self, bytes: Range<u64>) -> Part {
        let (mut in_memory, mut offset) = (Vec::new(), self.written);
        for chunk in self.chunks.iter().map(AsRef::as_ref).chain([self.tail.as_slice()]) {
            let end = offset + chunk.len() as u64;
            let [from, until] = [bytes.start, bytes.end].map(|it| it.clamp(offset, end) - offset);
            in_memory.extend_from_slice(&chunk[from as usize..until as usize]);
            offset = end;
        }
        let on_disk = bytes.start..self.written.clamp(bytes.start, bytes.end);
        Part { file: Arc::clone(&self.file), on_disk, in_memory }
    }
}
