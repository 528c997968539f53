//! The position from which a stream of a topic, or a handler, resumes at any agent.
//!
//! It names a time, and the last message of each stream since then. If those are too many, the time
//! advances past the oldest, whose older siblings may still be missing: the id is then inexact.

use std::fmt;
use std::time::Duration;

use spinglass::internal::{StreamPosition, stream_key};
use spinglass::{Event, Wanted};

/// Maximum number of streams in an id, which then has about 800 characters.
const STREAMS_MAX: usize = 24;
/// The same for a bookmark in a file. Each queued event of a handler has a copy.
const SAVED_STREAMS_MAX: usize = 1024;
/// The default age of a history, in milliseconds. Nothing older is missed by forgetting it.
const HISTORY_MS: u64 = 24 * 60 * 60 * 1000;
/// The difference between two agents' clocks up to which an id is accepted.
const CLOCK_ERROR_MS: u64 = 10_000;
/// A history is read from a little earlier than asked, so the time passes a forgotten stream's last
/// message by up to this much. That message would otherwise come again.
const MARGIN_MS: u64 = 250;
const EXACT: &str = "t";
const INEXACT: &str = "u";

/// A reader's position in a topic or a pattern.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bookmark {
    /// Messages published before this time are not wanted. Times are Unix milliseconds.
    since: u64,
    is_exact: bool,
    /// The most recent stream is last.
    marks: Vec<Mark>,
    marks_max: usize,
    /// The messages that come again after a resumption: stream, packet and number.
    repeats: Vec<(u64, u64, u64)>,
}

/// The last message that a client has of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Mark {
    key: u64,
    position: StreamPosition,
    at: u64,
}

/// The time in Unix milliseconds.
#[must_use]
pub fn now_ms() -> u64 {
    spinglass::env::unix_time().as_millis() as u64
}

impl Bookmark {
    /// The position before all messages that were published from `since` on.
    #[must_use]
    pub const fn new(since: u64) -> Self {
        Self {
            since,
            is_exact: true,
            marks: Vec::new(),
            marks_max: STREAMS_MAX,
            repeats: Vec::new(),
        }
    }

    /// Reads the text that a bookmark displays as.
    #[must_use]
    pub fn parse(id: &str) -> Option<Self> {
        Self::parse_within(id, STREAMS_MAX)
    }

    /// Reads a bookmark that is kept in a file, and so has room for more streams than an id.
    #[must_use]
    pub fn parse_saved(text: &str) -> Option<Self> {
        Self::parse_within(text, SAVED_STREAMS_MAX)
    }

    fn parse_within(id: &str, marks_max: usize) -> Option<Self> {
        let number = |text: &str| u64::from_str_radix(text, 16).ok();
        let mut parts = id.split('.');
        let (kind, since) = (parts.next()?, number(parts.next()?)?);
        let mark = |part: &str| {
            let numbers: Vec<u64> = part.split('-').take(6).map(number).collect::<Option<_>>()?;
            let [key, first, span, count, after] = numbers[..] else { return None };
            let position = StreamPosition { first, last: first.checked_add(span)?, count };
            Some(Mark { key, position, at: since.checked_add(after)? })
        };
        let marks: Vec<Mark> = parts.take(marks_max + 1).map(mark).collect::<Option<_>>()?;
        let is_valid = [EXACT, INEXACT].contains(&kind) && marks.len() <= marks_max;
        let repeat = |it: &Mark| (it.key, it.position.first, it.position.count);
        let repeats = marks.iter().map(repeat).collect();
        is_valid.then_some(Self { since, is_exact: kind == EXACT, marks, marks_max, repeats })
    }

    /// Whether nothing is missed by resuming here. An id from the future is no agent's.
    #[must_use]
    pub const fn is_exact(&self, now: u64) -> bool {
        self.is_exact && self.since <= now.saturating_add(CLOCK_ERROR_MS)
    }

    /// Makes a subscription begin here.
    #[must_use]
    pub fn resume(&self, wanted: Wanted, now: u64) -> Wanted {
        let positions = self.marks.iter().map(|mark| (mark.key, mark.position)).collect();
        wanted.since(Duration::from_millis(now.saturating_sub(self.since))).after(positions)
    }

    /// Moves past an event. Returns whether the client lacks it.
    pub fn advance(&mut self, event: &Event, now: u64) -> bool {
        let (stream, first, last, count) = match event {
            Event::Message(message) => (&message.stream, message.first.0, message.last.0, 1_u64),
            Event::Gap(gap) => {
                let last = gap.from.0.saturating_add(gap.packets.saturating_sub(1));
                (&gap.stream, last, last, 0)
            }
            _ => return true,
        };
        let (key, position) = (stream_key(stream), StreamPosition { first, last, count });
        let is_repeat = |it: &&mut (u64, u64, u64)| (it.0, it.1) == (key, first) && it.2 > 0;
        if let Some((.., left)) = self.repeats.iter_mut().find(is_repeat) {
            *left -= 1;
            return false;
        }
        let mut mark = Mark { key, position, at: now };
        if let Some((index, known)) = self.marks.iter().enumerate().find(|(_, it)| it.key == key) {
            let before = if known.position.first == first { known.position.count } else { 0 };
            mark.position.count = count.saturating_add(before);
            self.marks.remove(index);
        }
        self.marks.push(mark);
        if self.marks.len() > self.marks_max {
            let after = self.marks.remove(0).at.saturating_add(MARGIN_MS).min(now);
            (self.since, self.is_exact) = (self.since.max(after), false);
        }
        self.is_exact |= now.saturating_sub(self.since) > HISTORY_MS;
        true
    }
}

impl fmt::Display for Bookmark {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{:x}", if self.is_exact { EXACT } else { INEXACT }, self.since)?;
        self.marks.iter().try_for_each(|Mark { key, position, at }| {
            let StreamPosition { first, last, count } = position;
            let span = last - first;
            let after = at.saturating_sub(self.since);
            write!(formatter, ".{key:x}-{first:x}-{span:x}-{count:x}-{after:x}")
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use spinglass::{Message, Sequence, StreamId, TopicId};

    use super::*;

    fn message(topic: u8, packet: u64) -> Event {
        let stream = StreamId { topic: TopicId([topic; 8]), ..StreamId::default() };
        let (first, (headers, payload)) = (Sequence(packet), Default::default());
        Event::Message(Message::new(
            stream,
            first,
            first,
            spinglass_core::Draft { headers, payload },
        ))
    }

    #[test]
    fn a_stream_resumes_in_the_middle_of_a_packet() {
        let mut bookmark = Bookmark::new(1000);
        assert!([6, 7, 7].iter().all(|packet| bookmark.advance(&message(1, *packet), 2000)));
        let mut resumed = Bookmark::parse(&bookmark.to_string()).unwrap();
        let is_new = [7, 7, 7, 8].map(|packet| resumed.advance(&message(1, packet), 3000));
        assert_eq!(is_new, [false, false, true, true]);
    }

    #[test]
    fn a_saved_bookmark_stays_exact_with_hundreds_of_streams() {
        let mut bookmark = Bookmark::parse_saved(&Bookmark::new(1000).to_string()).unwrap();
        for topic in 0..=u8::MAX {
            bookmark.advance(&message(topic, 0), 2000);
        }
        assert!(Bookmark::parse_saved(&bookmark.to_string()).unwrap().is_exact(2000));
    }

    #[test]
    fn an_id_is_bounded_and_is_inexact_while_a_history_may_hold_what_it_forgot() {
        let mut bookmark = Bookmark::new(1000);
        for topic in 0..200 {
            bookmark.advance(&message(topic, 0), 1000 + u64::from(topic));
            let id = bookmark.to_string();
            assert!(id.len() < 800, "{id}");
            assert_eq!(
                Bookmark::parse(&id).unwrap().is_exact(2000),
                usize::from(topic) < STREAMS_MAX
            );
        }
        bookmark.advance(&message(199, 1), 2 * HISTORY_MS);
        assert!(bookmark.is_exact(2 * HISTORY_MS) && !Bookmark::new(HISTORY_MS).is_exact(0));
    }

    #[test]
    fn a_resumed_stream_skips_its_last_message_also_after_others_have_displaced_it() {
        let mut bookmark = Bookmark::new(1000);
        for topic in 0..30 {
            assert!(bookmark.advance(&message(topic, 0), 1000));
        }
        let mut resumed = Bookmark::parse(&bookmark.to_string()).unwrap();
        assert!(resumed.advance(&message(99, 0), 2000));
        assert!((6..30).all(|topic| !resumed.advance(&message(topic, 0), 2000)));
    }

    proptest! {
        #[test]
        fn any_id_is_refused_or_stays_usable(
            id in "[tux]\\.f{1,17}(\\.([0f]{1,16}-){3,5}[0f]{1,16}){0,3}"
        ) {
            if let Some(mut bookmark) = Bookmark::parse(&id) {
                bookmark.advance(&message(1, u64::MAX), u64::MAX);
                prop_assert!(Bookmark::parse(&bookmark.to_string()).is_some());
            }
        }
    }
}
