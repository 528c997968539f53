//! Cuts a stream of messages into segments, and joins segments into messages again.

use std::collections::{BTreeMap, VecDeque};

use bytes::{Buf as _, Bytes, BytesMut};
use spinglass_core::wire::Malformed;

const LENGTH_BYTES: usize = 4;
/// The message size above which the reassembly buffer is released instead of reused.
const BUFFER_BYTES: usize = 16 << 10;

#[derive(Debug, Default)]
pub(super) struct Writer {
    /// The queued messages, each as a tag for withdrawing it, and its unsent header and payload
    /// bytes.
    queue: VecDeque<(u64, [Bytes; 2])>,
    /// Whether part of the first queued message has already been sent.
    has_begun: bool,
    bytes: usize,
}

impl Writer {
    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn push(&mut self, tag: u64, mut head: Vec<u8>, payload: Bytes) {
        head.splice(..0, ((head.len() + payload.len()) as u32).to_le_bytes());
        self.bytes += head.len() + payload.len();
        self.queue.push_back((tag, [head.into(), payload]));
    }

    /// Removes the latest message with `tag` unless part of it was already sent. Returns whether it
    /// was removed.
    pub(super) fn withdraw(&mut self, tag: u64) -> bool {
        let at = self.queue.iter().rposition(|(it, _)| *it == tag);
        let removed =
            at.filter(|at| *at > 0 || !self.has_begun).and_then(|at| self.queue.remove(at));
        removed.map(|(_, [head, payload])| self.bytes -= head.len() + payload.len()).is_some()
    }

    pub(super) fn segment(&mut self, bytes_max: usize) -> Bytes {
        let mut segment = Vec::with_capacity(bytes_max.min(self.bytes));
        while let Some((_, parts)) = self.queue.front_mut().filter(|_| segment.len() < bytes_max) {
            for part in parts.iter_mut() {
                let taken = part.len().min(bytes_max - segment.len());
                segment.extend_from_slice(&part[..taken]);
                part.advance(taken);
            }
            self.has_begun = parts.iter().any(|part| !part.is_empty());
            if !self.has_begun {
                self.queue.pop_front();
            }
        }
        self.bytes -= segment.len();
        segment.into()
    }
}

#[derive(Debug, Default)]
pub(super) struct Assembler {
    next: u64,
    early: BTreeMap<u64, Bytes>,
    buffer: BytesMut,
}

impl Assembler {
    pub(super) fn bytes(&self) -> usize {
        self.buffer.len() + self.early.values().map(Bytes::len).sum::<usize>()
    }

    /// The index of the first segment that has not been received.
    pub(super) const fn next(&self) -> u64 {
        self.next
    }

    /// The length in bytes of the selective-acknowledgment [`bitmap`](Self::bitmap).
    pub(super) fn bitmap_bytes(&self) -> usize {
        self.early.last_key_value().map_or(0, |(last, _)| (last - self.next) as usize / 8 + 1)
    }

    /// A bit for each received segment from the first missing one on, the lowest first.
    pub(super) fn bitmap(&self) -> Vec<u8> {
        let mut bitmap = vec![0; self.bitmap_bytes()];
        for bit in self.early.keys().map(|index| (index - self.next) as usize) {
            bitmap[bit / 8] |= 1 << (bit % 8);
        }
        bitmap
    }

    /// Buffers a segment for reassembly if it lies within the receive `window`. Returns whether it
    /// arrived in order.
    pub(super) fn push(&mut self, index: u64, segment: Bytes, window: usize) -> bool {
        if index == self.next && self.early.is_empty() {
            self.buffer.extend_from_slice(&segment);
            self.next += 1;
            return true;
        }
        if (self.next..self.next + window as u64).contains(&index) {
            self.early.insert(index, segment);
        }
        while let Some(segment) = self.early.remove(&self.next) {
            self.buffer.extend_from_slice(&segment);
            self.next += 1;
        }
        false
    }

    pub(super) fn pop(&mut self, bytes_max: usize) -> Result<Option<Bytes>, Malformed> {
        let Some(length) = self.buffer.first_chunk() else { return Ok(None) };
        let length = u32::from_le_bytes(*length) as usize;
        if length > bytes_max {
            return Err(Malformed);
        } else if self.buffer.len() < LENGTH_BYTES + length {
            return Ok(None);
        }
        self.buffer.advance(LENGTH_BYTES);
        let bytes = self.buffer.split_to(length).freeze();
        if length > BUFFER_BYTES || self.buffer.is_empty() {
            self.buffer = self.buffer[..].into();
        }
        Ok(Some(bytes))
    }
}
