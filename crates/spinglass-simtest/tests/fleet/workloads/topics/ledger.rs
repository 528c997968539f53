//! Records what was published, and follows each subscriber through each stream.

use std::collections::BTreeMap;
use std::ops::Range;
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
    /// It follows these missing messages, which are usually none.
    After { missing: Range<usize>, has_gap: bool },
    /// The message is a repeat, out of order, or was never published.
    Unexpected,
}

struct Published {
    bytes: usize,
    at: Duration,
    /// From this time on, a power failure may not lose it.
    safe_at: Duration,
}

#[derive(Default)]
pub(super) struct Ledger {
    published: BTreeMap<Stream, Vec<Published>>,
    /// The read positions, by subscriber and stream.
    cursors: BTreeMap<(usize, Stream), Cursor>,
}

/// Builds a payload of `bytes` bytes: as much of the little-endian `number` as fits, padded with
/// its lowest byte.
fn payload(number: usize, bytes: usize) -> Vec<u8> {
    let mut payload = vec![number as u8; bytes];
    for (byte, digit) in payload.iter_mut().zip(number.to_le_bytes()) {
        *byte = digit;
    }
    payload
}

impl Ledger {
    pub(super) fn next_payload(&self, stream: Stream, bytes: usize) -> Vec<u8> {
        payload(self.length(stream), bytes)
    }

    pub(super) fn on_publish(&mut self, stream: Stream, bytes: usize) {
        let message = Published { bytes, at: time(), safe_at: Duration::MAX };
        self.published.entry(stream).or_default().push(message);
    }

    /// Notes that all of a publisher's messages from before `asked_at` are safe from `safe_at` on.
    pub(super) fn on_confirm(&mut self, publisher: usize, asked_at: Duration, safe_at: Duration) {
        for (_, messages) in self.published.iter_mut().filter(|it| it.0.publisher == publisher) {
            for message in messages.iter_mut().take_while(|it| it.at < asked_at) {
                message.safe_at = message.safe_at.min(safe_at);
            }
        }
    }

    pub(super) fn on_gap(&mut self, subscriber: usize, stream: Stream) {
        self.cursors.entry((subscriber, stream)).or_default().has_gap = true;
    }

    pub(super) fn on_message(&mut self, subscriber: usize, stream: Stream, got: &[u8]) -> Arrival {
        let published = self.published.get(&stream).map_or(&[][..], Vec::as_slice);
        let cursor = self.cursors.entry((subscriber, stream)).or_default();
        let is_it = |number: &usize| {
            let head = &number.to_le_bytes()[..got.len().min(size_of::<usize>())];
            published[*number].bytes == got.len()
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
        let is_next = was_uncertain && (number - next).is_multiple_of(256);
        Arrival::After { missing: if is_next { number..number } else { next..number }, has_gap }
    }

    pub(super) fn streams(&self) -> impl Iterator<Item = Stream> {
        self.published.keys().copied()
    }

    /// The number of a stream's messages that were published up to a time.
    pub(super) fn length_at(&self, stream: Stream, time: Duration) -> usize {
        self.published.get(&stream).map_or(0, |all| all.partition_point(|it| it.at <= time))
    }

    /// The number of a stream's messages that were safe before a time.
    pub(super) fn safe_length_at(&self, stream: Stream, time: Duration) -> usize {
        self.published.get(&stream).map_or(0, |all| all.partition_point(|it| it.safe_at < time))
    }

    /// Whether a subscriber may be further in a stream than its position says.
    pub(super) fn is_uncertain(&self, subscriber: usize, stream: Stream) -> bool {
        self.cursors.get(&(subscriber, stream)).is_some_and(|it| it.is_uncertain)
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
