//! Records what was published, and follows each subscriber through each stream.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass::env::simulated::time;

/// The messages of one member on one topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Stream {
    pub(super) publisher: usize,
    pub(super) topic: usize,
}

#[derive(Default)]
struct Cursor {
    /// The number of the message after the last delivered one.
    next: usize,
    /// Whether the subscriber has received a gap notice since its last delivered message.
    has_gap: bool,
    /// Whether the last delivered message was too short to identify, and may really be a later one
    /// with the same bytes.
    is_uncertain: bool,
}

/// How a delivered message relates to those before it.
pub(super) enum Arrival {
    /// The delivered message is the next in sequence, or the messages skipped before it were
    /// reported as a gap.
    InOrder,
    /// The subscriber's first message is not the stream's first, and no gap was reported. Holds the
    /// publish time of the preceding message.
    First(Duration),
    /// This many messages before the delivered one are missing, and no gap was reported.
    Skipped(usize),
    /// The message is a repeat, out of order, or was never published.
    Unexpected,
}

#[derive(Default)]
pub(super) struct Ledger {
    /// The size of each message, and when it was published.
    published: BTreeMap<Stream, Vec<(usize, Duration)>>,
    /// The read positions, by subscriber and stream.
    cursors: BTreeMap<(usize, Stream), Cursor>,
}

/// Builds a payload of `bytes` bytes: as much of the little-endian `number` as fits, padded with
/// its lowest byte.
fn payload(number: usize, bytes: usize) -> Vec<u8> {
    let mut payload = vec![number as u8; bytes];
    payload.iter_mut().zip(number.to_le_bytes()).for_each(|(byte, digit)| *byte = digit);
    payload
}

impl Ledger {
    pub(super) fn next_payload(&self, stream: Stream, bytes: usize) -> Vec<u8> {
        payload(self.length(stream), bytes)
    }

    pub(super) fn on_publish(&mut self, stream: Stream, bytes: usize) {
        self.published.entry(stream).or_default().push((bytes, time()));
    }

    pub(super) fn on_gap(&mut self, subscriber: usize, stream: Stream) {
        self.cursors.entry((subscriber, stream)).or_default().has_gap = true;
    }

    pub(super) fn on_message(&mut self, subscriber: usize, stream: Stream, got: &[u8]) -> Arrival {
        let published = self.published.get(&stream).map_or(&[][..], Vec::as_slice);
        let cursor = self.cursors.entry((subscriber, stream)).or_default();
        let is_it = |number: &usize| {
            let head = &number.to_le_bytes()[..got.len().min(size_of::<usize>())];
            published[*number].0 == got.len()
                && got.starts_with(head)
                && payload(*number, got.len()) == got
        };
        let Some(number) = (cursor.next..published.len()).find(is_it) else {
            return Arrival::Unexpected;
        };
        // After missing messages, a short one may be a later one with the same bytes.
        let is_open = cursor.has_gap || cursor.is_uncertain || cursor.next == 0;
        let is_uncertain =
            is_open && got.len() < 3 && (number + 1..published.len()).any(|it| is_it(&it));
        let Cursor { next, has_gap, is_uncertain: was_uncertain } =
            std::mem::replace(cursor, Cursor { next: number + 1, has_gap: false, is_uncertain });
        match number - next {
            skipped if skipped == 0 || has_gap || was_uncertain && skipped % 256 == 0 => {
                Arrival::InOrder
            }
            _ if next == 0 => Arrival::First(published[number - 1].1),
            skipped => Arrival::Skipped(skipped),
        }
    }

    pub(super) fn streams(&self) -> impl Iterator<Item = Stream> {
        self.published.keys().copied()
    }

    pub(super) fn published_at(&self, stream: Stream, number: usize) -> Option<Duration> {
        self.published.get(&stream)?.get(number).map(|(_, at)| *at)
    }

    pub(super) fn length(&self, stream: Stream) -> usize {
        self.published.get(&stream).map_or(0, Vec::len)
    }

    /// Returns the next message number that a subscriber expects on a stream, and whether it has
    /// had a gap notice since its last delivery.
    pub(super) fn position(&self, subscriber: usize, stream: Stream) -> (usize, bool) {
        self.cursors.get(&(subscriber, stream)).map_or((0, false), |it| (it.next, it.has_gap))
    }
}
