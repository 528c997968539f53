//! Readers: each follows the kept packets of some topics at its own pace, so none needs a queue.
//!
//! Invariant: a reader gets each packet of a stream in a message or in one gap, in order.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use bytes::Bytes;

use super::frame::{FIRST, LAST, PARTS_MAX, StreamTag};
use super::history::{STREAMS_MAX, Stream};
use super::node::Node;
use crate::{Instant, MemberId, Pattern};

/// The origin and topic of a stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// The node that signed the messages.
    pub origin: MemberId,
    /// The topic of the messages.
    pub topic: String,
    /// The stream's identifier. It changes when the publishing node restarts.
    pub stream: u64,
    /// The fleet member that first sent the messages, if the origin is a bridge. This is the
    /// bridge's unverified claim.
    pub bridged: Option<MemberId>,
}

/// A message delivered to a subscriber on an ad hoc network.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    /// The message's stream.
    pub source: Arc<Source>,
    /// The number of the message's first packet.
    pub sequence: u32,
    /// The time since the message was published, as reported by the nodes that carried it.
    pub age: Duration,
    /// The message's content.
    pub payload: Bytes,
}

/// A notice to a subscriber that a range of a stream's packets is permanently lost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Gap {
    /// The stream of the lost packets.
    pub source: Arc<Source>,
    /// The sequence numbers of the lost packets.
    pub packets: Range<u32>,
}

/// An event that a subscriber reads from a stream: a message, or a notice of lost packets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The next complete message of the stream.
    Message(Message),
    /// Lost packets, reported at their position in the stream.
    Gap(Gap),
}

/// A subscription's position in each stream.
#[derive(Debug)]
pub struct Reader {
    pattern: Pattern,
    cursors: BTreeMap<StreamTag, Cursor>,
    /// The round-robin cursor: the first stream to check for the subscriber's next message.
    turn: StreamTag,
}

#[derive(Debug, Default)]
struct Cursor {
    next: u32,
    /// When the reader last got a message.
    moved: Instant,
}

impl Node {
    /// Subscribes to the topics that match `pattern`. Delivery starts with the oldest packets that
    /// any node retains or, with `only_new`, after those that this node already has.
    pub fn subscribe(&mut self, pattern: Pattern, only_new: bool) -> Reader {
        let known = self.history.streams.iter().filter(|_| only_new);
        let cursors = known.map(|(tag, it)| (*tag, Cursor { next: it.end(), ..Cursor::default() }));
        let reader = Reader { pattern: pattern.clone(), cursors: cursors.collect(), turn: 0 };
        self.patterns.push(pattern);
        self.choose_followed();
        reader
    }

    /// Ends a subscription.
    pub fn unsubscribe(&mut self, reader: &Reader) {
        self.patterns
            .iter()
            .position(|it| *it == reader.pattern)
            .map(|at| self.patterns.swap_remove(at));
        self.choose_followed();
    }

    /// Returns the next message or gap for `reader`. One may become available after any input or
    /// timeout.
    pub fn read(&mut self, now: Instant, reader: &mut Reader) -> Option<Event> {
        let streams = &self.history.streams;
        if reader.cursors.len() > 2 * STREAMS_MAX {
            reader.cursors.retain(|tag, _| streams.contains_key(tag));
        }
        let wait = if self.config.repairs { self.config.wait } else { self.config.tick() * 50 };
        let all = streams.range(reader.turn..).chain(streams.range(..reader.turn));
        for (tag, stream) in all.filter(|(_, it)| reader.pattern.matches(&it.record.topic)) {
            let cursor = reader.cursors.entry(*tag).or_default();
            let Some(event) = cursor.next(now, stream, wait) else { continue };
            if let Event::Gap(gap) = &event {
                self.stats.packets_lost += gap.packets.len() as u64;
            }
            reader.turn = tag.wrapping_add(1);
            return Some(event);
        }
        None
    }
}

impl Cursor {
    fn next(&mut self, now: Instant, stream: &Stream, wait: Duration) -> Option<Event> {
        if self.next < stream.floor {
            return Some(self.skip_to(stream.floor, stream));
        }
        for (expected, (sequence, held)) in
            (self.next..u32::MAX).zip(stream.packets.range(self.next..))
        {
            let parts = expected - self.next;
            if *sequence != expected {
                let is_over = now.since(held.came.max(self.moved)) >= wait;
                return is_over.then(|| self.skip_to(*sequence, stream));
            }
            if (held.flags & FIRST != 0) != (parts == 0) || parts >= PARTS_MAX.into() {
                return Some(self.skip_to(expected, stream));
            }
            if held.flags & LAST != 0 {
                let parts = stream.packets.range(self.next..=expected);
                let payload = parts.map(|(_, it)| &*it.content).collect::<Vec<_>>().concat().into();
                let sequence = core::mem::replace(&mut self.next, expected + 1);
                // Only a repair that goes on earns later holes more time.
                self.moved = self.moved.max(held.came);
                let (source, age) = (Arc::clone(&stream.source), held.age(now));
                return Some(Event::Message(Message { source, sequence, age, payload }));
            }
        }
        None
    }

    /// Skips the packets before `end`, and the rest of any message that began among them. Returns a
    /// gap event that reports the loss.
    fn skip_to(&mut self, mut end: u32, stream: &Stream) -> Event {
        while stream.packets.get(&end).is_some_and(|held| held.flags & FIRST == 0) {
            end += 1;
        }
        let start = core::mem::replace(&mut self.next, end);
        Event::Gap(Gap { source: Arc::clone(&stream.source), packets: start..end })
    }
}
