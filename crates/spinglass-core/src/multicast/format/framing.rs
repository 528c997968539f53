//! Turns messages into packets and back: the only place that knows the format of messages.
//!
//! A stream is one run of bytes: each message is its length (varint), its headers if it has any,
//! and its bytes, one after the other, cut into packets wherever they fill up. So small messages
//! share a packet and large ones span several, and no byte is padding. Each packet says where its
//! first message starts, so that a reader can go on after a loss.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::ops::Range;

use bytes::{Buf, Bytes};
use spinglass_summary::Row;

use crate::config::MESSAGE_BYTES_MAX;
use crate::event::Message;
use crate::id::{Sequence, StreamId};
use crate::message::draft::{Draft, HEADERS_BYTES_MAX};
use crate::message::stamp::Stamp;
use crate::time::Instant;
use crate::wire::multicast::packet::NO_FIRST;
use crate::wire::{Put, Reader};

/// Maximum size in bytes of a message's varint length prefix: lengths up to 16 MiB take four.
const LENGTH_BYTES_MAX: usize = 5;
/// Maximum bytes preallocated for a message of which only the length prefix has arrived.
const RESERVE_BYTES_MAX: usize = 64 << 10;

/// Messages waiting to be cut into packets.
#[derive(Debug, Default)]
pub struct Framer {
    waiting: VecDeque<Piece>,
    /// The encoded length prefixes and headers of the queued messages, starting at the offset
    /// `heads_from`.
    heads: Vec<u8>,
    heads_from: usize,
    bytes: usize,
    /// The number of queued messages of which no byte has been put in a packet yet.
    unstarted: usize,
    /// When the last message that was put in a packet, wholly or in part, was published.
    started: Instant,
}

/// The part of a queued message that has not been put in a packet yet.
#[derive(Debug)]
struct Piece {
    /// The unsent bytes of the message's length prefix and headers, which are at the front of
    /// [`Framer::heads`].
    head_bytes: usize,
    payload: Bytes,
    /// When the message was published; `None` once any of it has been put in a packet.
    starts: Option<Instant>,
}

impl Framer {
    /// Appends a message that was published at `now`.
    pub fn push(&mut self, draft: Draft, now: Instant) {
        let before = self.heads.len();
        let has_headers = !draft.headers.is_empty();
        self.heads.put_varint((draft.bytes() as u64) << 1 | u64::from(has_headers));
        if has_headers {
            draft.headers.encode(&mut self.heads);
        }
        let (head_bytes, payload) = (self.heads.len() - before, draft.payload);
        self.bytes += head_bytes + payload.len();
        self.waiting.push_back(Piece { head_bytes, payload, starts: Some(now) });
        self.unstarted += 1;
    }

    /// The total size in bytes of the queued messages, including length prefixes and headers.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// The number of queued messages of which no byte has been put in a packet yet.
    #[must_use]
    pub(crate) const fn unstarted(&self) -> usize {
        self.unstarted
    }

    /// The number of messages that are queued, wholly or in part.
    pub(in crate::multicast) fn messages(&self) -> usize {
        self.waiting.len()
    }

    /// Whether a message was put in packets only in part.
    pub(in crate::multicast) fn is_open(&self) -> bool {
        self.waiting.len() > self.unstarted
    }

    pub(in crate::multicast) fn oldest(&self) -> Option<Instant> {
        self.waiting.front().map(|piece| piece.starts.unwrap_or(self.started))
    }

    /// Moves up to `capacity` bytes to the end of `packet`. Returns the offset in them at which the
    /// first message starts, or [`NO_FIRST`], and when that message was published.
    pub fn fill(&mut self, capacity: usize, packet: &mut Vec<u8>) -> (u16, Option<Instant>) {
        let start = packet.len();
        let (mut first, mut since) = (NO_FIRST, None);
        while let Some(piece) = self.waiting.front_mut() {
            let filled = packet.len() - start;
            if filled >= capacity {
                break;
            }
            let starts = piece.starts.take();
            self.unstarted -= usize::from(starts.is_some());
            self.started = starts.unwrap_or(self.started);
            if starts.is_some() && since.is_none() {
                first = u16::try_from(filled).unwrap_or(NO_FIRST);
                since = starts;
            }
            let of_head = piece.head_bytes.min(capacity - filled);
            packet.put(self.heads.split_at(self.heads_from).1.split_at(of_head).0);
            self.heads_from += of_head;
            piece.head_bytes -= of_head;
            let of_payload = piece.payload.len().min(capacity - filled - of_head);
            packet.put(piece.payload.split_at(of_payload).0);
            piece.payload.advance(of_payload);
            self.bytes -= of_head + of_payload;
            if piece.head_bytes == 0 && piece.payload.is_empty() {
                self.waiting.pop_front();
            }
        }
        if self.heads_from * 2 >= self.heads.len() {
            self.heads.drain(..core::mem::take(&mut self.heads_from));
        }
        (first, since)
    }
}

/// Reassembles messages from a stream's packets, which must be supplied in order.
#[derive(Debug, Default)]
pub struct Assembler {
    state: State,
    /// The headers of an earlier message, kept so that later messages can reuse their names without
    /// allocating.
    like: Row,
    /// The stamp of the next message to be completed, unless that has its own.
    stamp: Option<Stamp>,
}

#[derive(Debug, Default)]
enum State {
    /// Message boundaries are unknown, initially or after packet loss, so bytes are skipped until
    /// the next message starts.
    #[default]
    Lost,
    /// The next byte starts a new message.
    Between,
    /// Reading a message's length prefix that is split across packets.
    Length { first: Sequence, length: Length },
    /// Collecting the bytes of a message that spans several packets.
    Message { first: Sequence, head: Head, bytes: Vec<u8> },
}

/// A message's decoded prefix: its length, and whether it has headers.
#[derive(Debug, Clone, Copy)]
struct Head {
    has_headers: bool,
    /// The combined size of the message's headers and payload, in bytes.
    length: usize,
}

/// A complete message, reassembled from one or more packets.
#[derive(Debug)]
pub struct Whole {
    /// The packet in which the message starts.
    pub first: Sequence,
    /// The packet in which the message ends.
    pub last: Sequence,
    /// The message's headers and payload.
    pub draft: Draft,
    /// The message's time and number, if they are known.
    pub stamp: Option<Stamp>,
}

impl Whole {
    /// Makes it a message of `stream`.
    #[must_use]
    pub fn of(self, stream: StreamId) -> Message {
        let Self { first, last, draft: Draft { headers, payload }, stamp } = self;
        Message { stream, first, last, headers, payload, stamp }
    }
}

/// Consecutive packets of one stream without their headers and signature, as a history keeps them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Run {
    /// The number of the first packet.
    pub first: u64,
    /// The size of each packet's content, which is not zero. The last may be shorter.
    pub packet_bytes: u16,
    /// The offset in `content` at which the first message starts, if any does.
    pub start: Option<u32>,
    /// The stamp of that message, or else of the next one.
    pub stamp: Stamp,
    /// The number of messages that start in these packets.
    pub messages: u32,
    /// Whether the last of them continues after these packets.
    pub is_open: bool,
    /// The packets' contents, which are not empty.
    pub content: Bytes,
}

impl Run {
    /// The number of the packet after the last one.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.first.saturating_add(self.content.len().div_ceil(self.packet_bytes.into()) as u64)
    }
}

/// A single message or a batch of messages, reassembled from packets by an [`Assembler`].
#[derive(Debug)]
pub enum Assembled {
    /// A message that has headers, or was not in one piece.
    One(Whole),
    /// Consecutive messages without headers.
    Batch(MessageBatch),
}

impl Assembled {
    pub(in crate::multicast) fn for_each(self, mut emit: impl FnMut(Whole)) {
        match self {
            Self::One(whole) => emit(whole),
            Self::Batch(batch) => {
                for Message { first, last, headers, payload, stamp, .. } in batch {
                    emit(Whole { first, last, draft: Draft { headers, payload }, stamp });
                }
            }
        }
    }
}

/// Consecutive messages of one stream in one buffer, none of which has headers. They pass through
/// queues as one item, and are cut out of the buffer as they are read.
#[derive(Debug, Clone)]
pub struct MessageBatch {
    stream: StreamId,
    /// The buffer that holds the messages. With the next four fields it forms a [`Cursor`] at the
    /// next message.
    content: Bytes,
    sequence: u64,
    packet_bytes: u32,
    at: u32,
    packet_end: u32,
    messages: u32,
    payload_bytes: u32,
    /// The packet in which the last message ends.
    last: Sequence,
    /// The stamp of the next message.
    stamp: Option<Stamp>,
}

impl MessageBatch {
    /// Consumes the next complete messages without headers as one batch, if there are at least two.
    fn read(stream: StreamId, stamp: Option<Stamp>, rest: &mut Cursor<'_>) -> Option<Self> {
        let Cursor { run: Contents { sequence, packet_bytes, content }, at, packet_end } = *rest;
        let (mut messages, mut payload_bytes, mut end) = (0, 0, at);
        while let Some(payload) =
            plain_payload(content, end).filter(|it| it.end <= MESSAGE_BYTES_MAX)
        {
            (messages, payload_bytes, end) =
                (messages + 1, payload_bytes + payload.len(), payload.end);
        }
        (messages > 1).then(|| {
            rest.take(end - at);
            let [packet_bytes, at, packet_end, payload_bytes] =
                [packet_bytes, at, packet_end, payload_bytes].map(|it| it as u32);
            let content = content.clone();
            Self {
                stream,
                content,
                sequence,
                packet_bytes,
                at,
                packet_end,
                messages,
                payload_bytes,
                last: rest.last_packet(),
                stamp,
            }
        })
    }

    /// The stream of the batch's messages.
    #[must_use]
    pub const fn stream(&self) -> &StreamId {
        &self.stream
    }

    /// No unread message starts before this packet.
    #[must_use]
    pub const fn first_packet(&self) -> Sequence {
        Sequence(self.sequence)
    }

    /// The packet in which the last message ends.
    #[must_use]
    pub const fn last_packet(&self) -> Sequence {
        self.last
    }

    /// The stamp of the first unread message.
    #[must_use]
    pub const fn stamp(&self) -> Option<Stamp> {
        self.stamp
    }

    /// The total payload size in bytes of the batch's unread messages.
    #[must_use]
    pub const fn payload_bytes(&self) -> usize {
        self.payload_bytes as usize
    }
}

impl Iterator for MessageBatch {
    type Item = Message;

    #[inline]
    fn next(&mut self) -> Option<Message> {
        self.messages = self.messages.checked_sub(1)?;
        let Self { stream, ref content, sequence, .. } = *self;
        let run = Contents { sequence, packet_bytes: self.packet_bytes as usize, content };
        let mut rest = Cursor { run, at: self.at as usize, packet_end: self.packet_end as usize };
        let (first, payload) = (rest.next_packet(), plain_payload(content, rest.at)?);
        rest.take(payload.end - rest.at);
        let last = rest.last_packet();
        (self.sequence, self.at, self.packet_end) =
            (last.0, rest.at as u32, rest.packet_end as u32);
        self.payload_bytes -= payload.len() as u32;
        let stamp = self.stamp;
        self.stamp = stamp.map(|stamp| stamp.after(1));
        Some(Message {
            stream,
            first,
            last,
            headers: Row::empty(),
            payload: content.slice(payload),
            stamp,
        })
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.messages as usize, Some(self.messages as usize))
    }
}

impl ExactSizeIterator for MessageBatch {}

/// The payload of the message at an offset, if that is complete and has no headers.
#[inline]
fn plain_payload(content: &[u8], at: usize) -> Option<Range<usize>> {
    let mut reader = Reader::new(content.get(at..)?);
    let head = Head::read(reader.varint().ok()?).ok().filter(|head| !head.has_headers)?;
    let start = content.len() - reader.rest().len();
    let is_whole = start - at <= LENGTH_BYTES_MAX && head.length <= reader.rest().len();
    is_whole.then_some(start..start + head.length)
}

/// The sender announced a message above the size limit, or malformed headers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Misframed;

impl Assembler {
    /// Creates a message reassembler for the beginning of a stream, whose first byte starts a
    /// message.
    #[must_use]
    pub fn at_start() -> Self {
        Self { state: State::Between, like: Row::empty(), stamp: None }
    }

    /// Returns the sequence number of the packet in which the partly reassembled message starts, if
    /// there is one.
    #[must_use]
    pub const fn open_since(&self) -> Option<Sequence> {
        match &self.state {
            State::Message { first, .. } | State::Length { first, .. } => Some(*first),
            State::Between | State::Lost => None,
        }
    }

    /// Discards the partly reassembled message after packet loss.
    pub fn cut(&mut self) {
        self.state = State::Lost;
        self.stamp = None;
    }

    /// Takes the next packet's content and hands out every message that it completes.
    ///
    /// # Errors
    /// A message is malformed or too large; the rest of the packet is skipped, as after a loss.
    pub fn push(
        &mut self,
        sequence: Sequence,
        first: u16,
        content: &Bytes,
        mut whole: impl FnMut(Whole),
    ) -> Result<(), Misframed> {
        let run = Contents { sequence: sequence.0, packet_bytes: content.len(), content };
        let emit = |assembled: Assembled| assembled.for_each(&mut whole);
        self.push_run(StreamId::default(), run, first, emit).map(drop).map_err(|_| Misframed)
    }

    /// Takes a run from a history, and hands out every message that it completes. The run must
    /// follow the last one, unless the assembler is new or was cut.
    ///
    /// # Errors
    /// A message is malformed or too large; the rest of the run is skipped.
    pub fn push_recorded(
        &mut self,
        stream: StreamId,
        run: &Run,
        emit: impl FnMut(Assembled),
    ) -> Result<(), Misframed> {
        if !self.is_synchronized() {
            self.stamp = run.start.map(|_| run.stamp);
        }
        let packet_bytes = run.packet_bytes.into();
        let contents = Contents { sequence: run.first, packet_bytes, content: &run.content };
        let start = run.start.map(|start| start as usize);
        self.push_from(stream, contents, start, emit).map(drop).map_err(|_| Misframed)
    }

    /// Whether the reassembler is synchronized with message boundaries, which it must be to accept
    /// several packets at once.
    pub(in crate::multicast) const fn is_synchronized(&self) -> bool {
        !matches!(self.state, State::Lost)
    }

    /// Reassembles messages from several consecutive packets, as [`push`](Self::push) does from
    /// one, stopping at the first error. Returns the last packet read.
    pub(in crate::multicast) fn push_run(
        &mut self,
        stream: StreamId,
        run: Contents<'_>,
        first: u16,
        emit: impl FnMut(Assembled),
    ) -> Result<Sequence, Sequence> {
        self.push_from(stream, run, (first != NO_FIRST).then_some(first.into()), emit)
    }

    fn push_from(
        &mut self,
        stream: StreamId,
        run: Contents<'_>,
        start: Option<usize>,
        mut emit: impl FnMut(Assembled),
    ) -> Result<Sequence, Sequence> {
        let mut rest = Cursor { run, at: 0, packet_end: run.packet_bytes };
        if !self.is_synchronized() {
            let Some(start) = start.filter(|start| *start <= run.content.len()) else {
                return Ok(rest.last_packet());
            };
            rest.take(start);
            self.state = State::Between;
        }
        while rest.len() > 0 {
            if matches!(self.state, State::Between)
                && let Some(batch) = MessageBatch::read(stream, self.stamp, &mut rest)
            {
                self.stamp = self.stamp.map(|stamp| stamp.after(batch.len() as u64));
                emit(Assembled::Batch(batch));
            } else if self.read(&mut rest, &mut |whole| emit(Assembled::One(whole))).is_err() {
                self.cut();
                return Err(rest.last_packet());
            }
        }
        Ok(rest.last_packet())
    }

    /// Consumes bytes until the current message or the input ends, and passes a completed message
    /// to `whole`.
    fn read(
        &mut self,
        rest: &mut Cursor<'_>,
        whole: &mut impl FnMut(Whole),
    ) -> Result<(), Misframed> {
        let (first, head, mut bytes) = match core::mem::replace(&mut self.state, State::Between) {
            State::Message { first, head, bytes } => (first, head, bytes),
            state => {
                let (first, mut length) = match state {
                    State::Length { first, length } => (first, length),
                    _ => (rest.next_packet(), Length::default()),
                };
                let Some(head) = length.read(rest)? else {
                    self.state = State::Length { first, length };
                    return Ok(());
                };
                if head.length <= rest.len() {
                    let bytes = rest.run.content.slice_ref(rest.take(head.length));
                    let draft = head.draft(bytes, &mut self.like)?;
                    whole(self.complete(first, rest.last_packet(), draft));
                    return Ok(());
                }
                // A length alone allocates little: the message grows as its bytes arrive.
                (first, head, Vec::with_capacity(head.length.min(RESERVE_BYTES_MAX)))
            }
        };
        bytes.put(rest.take(rest.len().min(head.length - bytes.len())));
        if bytes.len() < head.length {
            self.state = State::Message { first, head, bytes };
        } else {
            let draft = head.draft(bytes.into(), &mut self.like)?;
            whole(self.complete(first, rest.last_packet(), draft));
        }
        Ok(())
    }

    fn complete(&mut self, first: Sequence, last: Sequence, mut draft: Draft) -> Whole {
        let stamp = Stamp::take_from(&mut draft.headers).or(self.stamp);
        self.stamp = stamp.map(|stamp| stamp.after(1));
        Whole { first, last, draft, stamp }
    }
}

/// The joined contents of consecutive packets.
#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct Contents<'a> {
    /// The first packet's number.
    pub(in crate::multicast) sequence: u64,
    /// The content size in bytes of each packet; the last may be shorter.
    pub(in crate::multicast) packet_bytes: usize,
    pub(in crate::multicast) content: &'a Bytes,
}

/// A read position in the joined contents of consecutive packets. `run.sequence` and `packet_end`
/// describe the packet of the last byte read.
#[derive(Debug)]
struct Cursor<'a> {
    run: Contents<'a>,
    at: usize,
    packet_end: usize,
}

impl<'a> Cursor<'a> {
    fn len(&self) -> usize {
        self.run.content.len() - self.at
    }

    fn take(&mut self, bytes: usize) -> &'a [u8] {
        let taken = self.run.content.split_at(self.at).1.split_at(bytes).0;
        self.at += bytes;
        while self.at > self.packet_end {
            self.run.sequence += 1;
            self.packet_end += self.run.packet_bytes;
        }
        taken
    }

    const fn last_packet(&self) -> Sequence {
        Sequence(self.run.sequence)
    }

    fn next_packet(&self) -> Sequence {
        Sequence(self.run.sequence + u64::from(self.at == self.packet_end))
    }
}

/// The part of a message's length prefix that has been read so far.
#[derive(Debug, Default)]
struct Length {
    bytes: [u8; LENGTH_BYTES_MAX],
    count: usize,
}

impl Length {
    /// Continues to read a message's length prefix. `None` if the input ends before the prefix is
    /// complete.
    fn read(&mut self, rest: &mut Cursor<'_>) -> Result<Option<Head>, Misframed> {
        while let Some(slot) = self.bytes.get_mut(self.count) {
            let &[byte] = rest.take(rest.len().min(1)) else { return Ok(None) };
            (*slot, self.count) = (byte, self.count + 1);
            if byte & 0x80 == 0 {
                break;
            }
        }
        Head::read(Reader::new(&self.bytes).varint().map_err(|_| Misframed)?).map(Some)
    }
}

impl Head {
    /// Decodes a message's prefix varint into its length and headers flag, rejecting oversized
    /// lengths.
    fn read(said: u64) -> Result<Self, Misframed> {
        let has_headers = said & 1 != 0;
        let length = usize::try_from(said >> 1).map_err(|_| Misframed)?;
        let most = MESSAGE_BYTES_MAX + if has_headers { HEADERS_BYTES_MAX } else { 0 };
        if length <= most { Ok(Self { has_headers, length }) } else { Err(Misframed) }
    }

    /// Splits the bytes after a message's length prefix into headers and payload.
    fn draft(self, mut bytes: Bytes, like: &mut Row) -> Result<Draft, Misframed> {
        if !self.has_headers {
            return Ok(bytes.into());
        }
        let mut rest = &bytes[..];
        let headers = Row::decode_like(&mut rest, like).map_err(|_| Misframed)?;
        let taken = bytes.len() - rest.len();
        if headers.is_empty() || taken > HEADERS_BYTES_MAX {
            return Err(Misframed);
        }
        bytes.advance(taken);
        if like.len() < headers.len() {
            like.clone_from(&headers);
        }
        Ok(Draft { headers, payload: bytes })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn packets(messages: &[Draft], capacity: usize) -> Vec<(u16, Bytes)> {
        let mut framer = Framer::default();
        for message in messages {
            framer.push(message.clone(), Instant::START);
        }
        let mut packets = Vec::new();
        while framer.bytes() > 0 {
            let mut content = Vec::new();
            let (first, _) = framer.fill(capacity, &mut content);
            packets.push((first, content.into()));
        }
        packets
    }

    /// Creates test messages of the given sizes; every third one has headers.
    fn drafts(sizes: &[usize]) -> Vec<Draft> {
        let draft = |(at, size): (usize, &usize)| {
            let draft = Draft::from(alloc::vec![at as u8; *size]);
            let with = |draft: Draft| draft.header("number", at as i64).unwrap();
            if at % 3 == 0 { with(draft) } else { draft }
        };
        sizes.iter().enumerate().map(draft).collect()
    }

    fn framed_bytes(draft: &Draft) -> usize {
        draft.bytes() + crate::wire::varint_bytes(draft.bytes() as u64 * 2)
    }

    proptest! {
        /// Checks that a faulty sender's packets yield the same messages at every member,
        /// regardless of how they arrive.
        #[test]
        fn reassembly_gives_the_same_result_for_packets_fed_singly_or_in_batches(
            bytes in prop::collection::vec(
                prop_oneof![20 => (0..20_u8).prop_map(|it| it * 2), 1 => any::<u8>()],
                1..400,
            ),
            packet_bytes in 1_usize..30,
            joined in 2_usize..20,
        ) {
            let bytes = Bytes::from(bytes);
            let [single, together] = [1, joined].map(|most| {
                let mut assembler = Assembler::at_start();
                let (mut sequence, mut seen) = (0, Vec::new());
                while sequence as usize * packet_bytes < bytes.len() {
                    let at = sequence as usize * packet_bytes;
                    let packets = if assembler.is_synchronized() { most } else { 1 };
                    let content = &bytes.slice(at..bytes.len().min(at + packets * packet_bytes));
                    let run = Contents { sequence, packet_bytes, content };
                    let mut note = |it: Whole| seen.push(Ok((it.first, it.last, it.draft)));
                    let emit = |it: Assembled| it.for_each(&mut note);
                    let pushed = assembler.push_run(StreamId::default(), run, 0, emit);
                    let (Ok(last) | Err(last)) = pushed;
                    seen.extend(pushed.err().map(Err));
                    sequence = last.0 + 1;
                }
                (seen, assembler.open_since())
            });
            prop_assert_eq!(single, together);
        }

        #[test]
        fn messages_split_into_packets_are_reassembled_unchanged(
            sizes in prop::collection::vec(0_usize..700, 0..40),
            capacity in 1_usize..300,
        ) {
            let messages = drafts(&sizes);
            let mut assembler = Assembler::at_start();
            let mut got = Vec::new();
            let packed = packets(&messages, capacity);
            for (sequence, (first, content)) in packed.into_iter().enumerate() {
                let push = assembler.push(Sequence(sequence as u64), first, &content, |whole| {
                    got.push(whole.draft);
                });
                prop_assert_eq!(push, Ok(()));
            }
            prop_assert_eq!(got, messages);
        }

        #[test]
        fn only_complete_messages_are_delivered_after_packet_loss(
            sizes in prop::collection::vec(0_usize..700, 1..40),
            capacity in 1_usize..300,
            lost in prop::collection::btree_set(0_usize..60, 0..20),
        ) {
            let messages = drafts(&sizes);
            let mut assembler = Assembler::at_start();
            let mut got = Vec::new();
            let mut touched = alloc::vec![false; messages.len()];
            let mut position = 0;
            let starts: Vec<usize> = messages.iter().map(|message| {
                let start = position;
                position += framed_bytes(message);
                start
            }).chain([usize::MAX]).collect();
            let mut at = 0;
            let packed = packets(&messages, capacity);
            for (sequence, (first, content)) in packed.into_iter().enumerate() {
                if lost.contains(&sequence) {
                    assembler.cut();
                    for (message, window) in starts.windows(2).enumerate() {
                        let end = window[0] + framed_bytes(&messages[message]);
                        touched[message] |= window[0] < at + content.len() && end > at;
                    }
                } else {
                    assembler.push(Sequence(sequence as u64), first, &content, |whole| {
                        got.push(whole.draft);
                    }).unwrap();
                }
                at += content.len();
            }
            let wanted: Vec<Draft> = messages.into_iter().zip(touched)
                .filter(|(_, touched)| !touched).map(|(message, _)| message).collect();
            prop_assert_eq!(got, wanted);
        }
    }

    #[test]
    fn reassembly_rejects_a_message_length_above_the_size_limit() {
        let mut content = Vec::new();
        content.put_varint((MESSAGE_BYTES_MAX as u64 + 1) << 1);
        let pushed = Assembler::at_start().push(Sequence(0), 0, &content.into(), |_| ());
        assert_eq!(pushed, Err(Misframed));
    }

    #[test]
    fn empty_malformed_or_oversized_headers_are_rejected() {
        let row = Draft::default().header("name", "x".repeat(HEADERS_BYTES_MAX).as_str()).unwrap();
        let mut large = Vec::new();
        row.headers.encode(&mut large);
        for headers in [&[][..], &[0], &[1, 200], &large] {
            let mut content = Vec::new();
            content.put_varint((headers.len() as u64) << 1 | 1);
            content.put(headers);
            // The bytes behind are skipped, as after a loss.
            content.put(&[2, 7]);
            let (mut assembler, mut got) = (Assembler::at_start(), 0);
            let pushed = assembler.push(Sequence(0), 0, &content.into(), |_| got += 1);
            assert_eq!((pushed, got), (Err(Misframed), 0), "{headers:?}");
            let next = assembler.push(Sequence(1), 0, &Bytes::from_static(&[2, 7]), |_| got += 1);
            assert_eq!((next, got), (Ok(()), 1), "{headers:?}");
        }
    }
}
