//! A batch: consecutive messages of one broker's stream. An *excerpt* is a batch that skips the
//! messages of the levels which its receivers do not want.

use bytes::Bytes;
use spinglass::gateway::{Put as _, Reader};

use super::trailer::{Author, Trailer};
use super::wire::{Envelope, Header, Stamp};

/// The byte before the number of messages that an excerpt skips. No encoded message begins with it.
const SKIP: u8 = 0xfe;

/// One message of a batch.
#[derive(Debug, Clone)]
pub(crate) struct Numbered {
    pub(crate) sequence: u64,
    pub(crate) envelope: Envelope,
    pub(crate) author: Option<Author>,
}

/// A parsed batch.
#[derive(Debug)]
pub(crate) struct Content {
    pub(crate) header: Header,
    /// The sequence number after the last message that it has or skips.
    pub(crate) end: u64,
    pub(crate) messages: Vec<Numbered>,
    pub(crate) trailer: Option<Trailer>,
}

impl Content {
    /// Parses a batch up to its first malformed message.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let (header, mut reader) = Header::split(bytes).ok()?;
        let (mut messages, mut end) = (Vec::new(), header.sequence);
        let trailer = loop {
            if let Some(trailer) = Trailer::read(reader) {
                break Some(trailer);
            } else if let Some(skipped) = read_skip(&mut reader) {
                end = end.checked_add(skipped)?;
            } else if let Ok(envelope) = Envelope::read(&mut reader) {
                messages.push(Numbered { sequence: end, envelope, author: None });
                end = end.checked_add(1)?;
            } else {
                break None;
            }
        };
        for (message, author) in messages.iter_mut().zip(trailer.iter().flat_map(Trailer::authors))
        {
            message.author = author;
        }
        Some(Self { header, end, messages, trailer })
    }
}

fn read_skip(reader: &mut Reader<'_>) -> Option<u64> {
    let mut rest = *reader;
    if rest.u8().ok()? != SKIP {
        return None;
    }
    let skipped = rest.varint().ok()?;
    *reader = rest;
    Some(skipped)
}

/// Encodes a batch.
#[derive(Debug)]
pub(crate) struct BatchWriter {
    header: Header,
    bytes: Vec<u8>,
    next: u64,
    pub(crate) trailer: Trailer,
}

impl BatchWriter {
    /// Begins a batch of `run` at the sequence number `first`.
    pub(crate) fn new(run: Stamp, first: u64) -> Self {
        let header = Header { run, stamp: 0, sequence: first };
        Self { header, bytes: header.to_bytes(), next: first, trailer: Trailer::default() }
    }

    pub(crate) const fn first(&self) -> u64 {
        self.header.sequence
    }

    pub(crate) const fn bytes(&self) -> usize {
        self.bytes.len()
    }

    pub(crate) fn push(&mut self, envelope: &Envelope, author: Option<Author>) {
        envelope.encode(&mut self.bytes);
        self.trailer.add_author(author);
        self.next += 1;
    }

    /// Skips the messages before a sequence number.
    pub(crate) fn skip_to(&mut self, sequence: u64) {
        if sequence > self.next {
            self.bytes.put_u8(SKIP);
            self.bytes.put_varint(sequence - self.next);
            self.next = sequence;
        }
    }

    pub(crate) fn finish(mut self, stamp: Stamp) -> (Bytes, Trailer) {
        let header = Header { stamp, ..self.header }.to_bytes();
        self.bytes[..header.len()].copy_from_slice(&header);
        self.trailer.encode(&mut self.bytes);
        // A copy has no spare capacity.
        (Bytes::copy_from_slice(&self.bytes), self.trailer)
    }
}
