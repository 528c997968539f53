//! Tracks how far each sender's stream was read, so that nothing comes twice when a command
//! switches from its own member to the machine's agent, or when an agent comes back.
//!
//! A message's position is the packet in which it starts, and its number among the messages that
//! start there. It is the same at every member that takes the same share.

use std::collections::BTreeMap;
use std::time::Instant;

use spinglass::internal::{stream_key, topic_id};
use spinglass::{Incarnation, MemberId, StreamId};

use crate::socket::delivery::{Delivery, DeliveryKind, SharedText};
use crate::socket::subscription::ResumePoint;

/// The maximum number of sender streams tracked for deduplication. At the limit, the eighth that
/// was read longest ago is evicted.
const STREAMS_MAX: usize = 1 << 16;

/// Identifies a sender's message stream: the topic, whether it was sent with `--for-all`, the
/// sender's id, and its incarnation.
type Stream = (SharedText, bool, SharedText, u64);
/// A position in a stream: a packet's sequence number, and how many messages have started in that
/// packet so far.
type Position = (u64, u64);

/// How far one event source (the agent or the command's embedded node) has read each sender's
/// stream.
#[derive(Debug, Default)]
pub(super) struct Positions {
    /// Each stream's position, and when that last changed.
    streams: BTreeMap<Stream, (Position, Instant)>,
    /// The last change of an evicted stream.
    forgotten: Option<Instant>,
}

impl Positions {
    /// Advances the position in the stream that `delivery` belongs to. Returns that stream and the
    /// new position, or `None` for an event without one.
    fn next(&mut self, delivery: &Delivery) -> Option<(Stream, Position)> {
        let (stream, first, is_message) = match &delivery.what {
            DeliveryKind::Message { topic, from, first, for_all, .. } => {
                ((topic.clone(), *for_all, from.clone(), delivery.incarnation), *first, true)
            }
            // A gap of a topic whose name is not known has the pattern in its place.
            DeliveryKind::Gap { topic, .. }
                if topic.split('/').any(|it| it == "+" || it == "#") =>
            {
                return None;
            }
            DeliveryKind::Gap { topic, from, first, for_all, packets, .. } => {
                let last = first.saturating_add(packets.saturating_sub(1));
                ((topic.clone(), *for_all, from.clone(), delivery.incarnation), last, false)
            }
            _ => return None,
        };
        let mut position = (first, u64::from(is_message));
        match self.streams.get_mut(&stream) {
            Some((known, changed)) => {
                *changed = Instant::now();
                position.1 += if known.0 == first && is_message { known.1 } else { 0 };
                *known = position;
            }
            None => self.note(stream.clone(), position),
        }
        Some((stream, position))
    }

    /// Whether this source has already delivered any event of the stream that `delivery` belongs
    /// to.
    pub(super) fn has_stream_of(&self, delivery: &Delivery) -> bool {
        Self::default().next(delivery).is_some_and(|(stream, _)| self.streams.contains_key(&stream))
    }

    fn note(&mut self, stream: Stream, position: Position) {
        if self.streams.len() >= STREAMS_MAX {
            let mut changes: Vec<_> = self.streams.values().map(|(_, changed)| *changed).collect();
            let last = *changes.select_nth_unstable(STREAMS_MAX / 8).1;
            self.streams.retain(|_, (_, changed)| *changed > last);
            self.forgotten = Some(last);
        }
        self.streams.insert(stream, (position, Instant::now()));
    }
}

/// Filters out duplicates when events arrive from both the agent and the embedded node, by tracking
/// the furthest position delivered in each stream.
#[derive(Debug, Default)]
pub(super) struct Dedup {
    passed: Positions,
}

impl Dedup {
    /// Records `delivery`, and returns whether no source has delivered it before. `source` holds
    /// the stream positions of the source that it came from.
    pub(super) fn is_new(&mut self, delivery: &Delivery, source: &mut Positions) -> bool {
        let Some((stream, position)) = source.next(delivery) else { return true };
        match self.passed.streams.get_mut(&stream) {
            Some((known, _)) if position <= *known => return false,
            Some(known) => *known = (position, Instant::now()),
            None => self.passed.note(stream, position),
        }
        true
    }

    /// The time before which published messages may have been delivered and forgotten.
    pub(super) const fn forgotten(&self) -> Option<Instant> {
        self.passed.forgotten
    }

    /// The position in each stream, the most recent stream last.
    pub(super) fn resume_points(&self) -> Vec<ResumePoint> {
        let mut points = Vec::new();
        for (stream, ((packet, count), changed)) in &self.passed.streams {
            let (topic, for_all, from, incarnation) = stream;
            let topic = if *for_all { topic_id(topic).for_all() } else { topic_id(topic) };
            let Ok(sender) = const_hex::decode_to_array(from.as_bytes()) else { continue };
            let (sender, incarnation) = (MemberId(sender), Incarnation(*incarnation));
            let key = stream_key(&StreamId { topic, sender, incarnation });
            points.push((*changed, ResumePoint { key, packet: *packet, count: *count }));
        }
        points.sort_by_key(|(changed, _)| *changed);
        points.into_iter().map(|(_, point)| point).collect()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use serde_json::Map;

    use super::*;

    fn message(from: &str, first: u64) -> Delivery {
        let (topic, from) = ("news".into(), from.into());
        let (for_all, bytes, headers) = (false, 0, Map::new());
        let what = DeliveryKind::Message {
            offset: None,
            topic,
            from,
            first,
            for_all,
            time: None,
            bytes,
            headers,
        };
        Delivery { what, incarnation: 1, payload: Bytes::new() }
    }

    #[test]
    fn messages_already_delivered_by_another_source_are_dropped() {
        let mut dedup = Dedup::default();
        let (mut own, mut agent) = (Positions::default(), Positions::default());
        for first in [0, 0, 1, 2, 2] {
            assert!(dedup.is_new(&message("a", first), &mut own));
        }
        assert!(own.has_stream_of(&message("a", 9)) && !own.has_stream_of(&message("b", 9)));
        let new = [1, 2, 2, 2, 3].map(|first| dedup.is_new(&message("a", first), &mut agent));
        assert_eq!(new, [false, false, false, true, true]);
        assert!(dedup.is_new(&message("b", 0), &mut agent), "another sender's");
        let mut later = message("a", 0);
        later.incarnation = 2;
        assert!(dedup.is_new(&later, &mut agent), "another incarnation's");
    }

    #[test]
    fn deduplication_tracks_a_topics_urgent_stream_apart_from_its_regular_stream() {
        let mut dedup = Dedup::default();
        let mut agent = Positions::default();
        let gap = |for_all| {
            let (topic, from) = ("news".into(), "a".into());
            let what = DeliveryKind::Gap {
                offset: None,
                topic,
                from,
                first: 5,
                for_all,
                packets: 4,
                messages: None,
                name: None,
            };
            Delivery { what, incarnation: 1, payload: Bytes::new() }
        };
        assert!(dedup.is_new(&gap(true), &mut agent));
        assert!(dedup.is_new(&message("a", 7), &mut agent));
        assert!(dedup.is_new(&gap(false), &mut agent));
        assert!(!dedup.is_new(&message("a", 6), &mut agent));
    }

    #[test]
    fn gap_notices_that_name_only_a_wildcard_pattern_are_not_deduplicated() {
        let (mut dedup, mut agent) = (Dedup::default(), Positions::default());
        let (topic, from) = ("t/#".into(), "a".into());
        let what = DeliveryKind::Gap {
            offset: None,
            topic,
            from,
            first: 0,
            for_all: false,
            packets: 1,
            messages: None,
            name: None,
        };
        let gap = Delivery { what, incarnation: 1, payload: Bytes::new() };
        assert!(dedup.is_new(&gap, &mut agent) && dedup.is_new(&gap, &mut agent));
    }

    #[test]
    fn deduplication_tracks_a_bounded_number_of_streams() {
        let mut positions = Positions::default();
        for sender in 0..=STREAMS_MAX {
            positions.next(&message(&sender.to_string(), 0));
        }
        assert!((STREAMS_MAX / 2..=STREAMS_MAX).contains(&positions.streams.len()));
        assert!(!positions.has_stream_of(&message("0", 0)) && positions.forgotten.is_some());
        assert!(positions.has_stream_of(&message("10000", 0)), "the oldest go first");
    }
}
