//! How far each publisher's streams are in the journal, so that a new leader takes each message
//! from their histories once.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use spinglass_node::delivery::past::{StreamPosition, stream_key};

use crate::entry::{Id, Place, StreamKey};

/// Beyond these numbers, a checkpoint drops the oldest.
const STREAMS_MAX: usize = 32_768;
const SENDERS_MAX: usize = 16_384;

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
struct Position {
    first_packet: u64,
    last_packet: u64,
    /// The messages that start in the first of these packets; 0 after a gap.
    count: u64,
    next_number: Option<u64>,
    unix_ms: u64,
}

/// For each publisher, the time of the last message of its forgotten streams.
pub(crate) type Forgotten = BTreeMap<Id, u64>;

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Streams {
    positions: BTreeMap<StreamKey, Position>,
    forgotten: Forgotten,
}

impl Streams {
    pub(super) fn on_message(&mut self, stream: StreamKey, place: &Place) {
        let position = self.positions.entry(stream).or_default();
        let before = if position.first_packet == place.first_packet { position.count } else { 0 };
        *position = Position {
            first_packet: place.first_packet,
            last_packet: place.last_packet,
            count: before.saturating_add(1),
            next_number: place.number.map(|number| number.saturating_add(1)),
            unix_ms: place.unix_ms,
        };
    }

    pub(super) fn on_gap(&mut self, stream: StreamKey, last_packet: u64, now_ms: u64) {
        let position = self.positions.entry(stream).or_default();
        (position.first_packet, position.last_packet) = (last_packet, last_packet);
        (position.count, position.unix_ms) = (0, now_ms);
    }

    /// Whether the journal has a message; `None` if its stream is unknown.
    pub(crate) fn has_message(&self, stream: &StreamKey, place: &Place) -> Option<bool> {
        let position = self.positions.get(stream)?;
        if place.first_packet != position.first_packet {
            return Some(place.first_packet < position.first_packet);
        }
        let numbers = place.number.zip(position.next_number);
        Some(numbers.is_some_and(|(number, next)| number < next))
    }

    /// Whether the journal has all messages up to the end of a packet, or gaps for them.
    pub(crate) fn has_packet(&self, stream: &StreamKey, packet: u64) -> bool {
        let Some(position) = self.positions.get(stream) else { return false };
        packet < position.last_packet || packet == position.last_packet && position.count == 0
    }

    pub(crate) const fn forgotten(&self) -> &Forgotten {
        &self.forgotten
    }

    /// The positions at which a subscription resumes, the most recent last.
    pub(crate) fn resume_points(&self) -> Vec<(u64, StreamPosition)> {
        let mut streams: Vec<_> = self.positions.iter().collect();
        streams.sort_by_key(|(_, position)| position.unix_ms);
        let mut points = Vec::new();
        for (stream, position) in streams {
            let Position { first_packet: first, last_packet: last, count, .. } = *position;
            points.push((stream_key(&stream.id()), StreamPosition { first, last, count }));
        }
        points
    }

    pub(super) fn trim(&mut self, oldest_ms: u64) {
        let ages = self.positions.iter().map(|(stream, position)| (position.unix_ms, *stream));
        for (unix_ms, stream) in surplus(ages.collect(), oldest_ms, STREAMS_MAX) {
            self.positions.remove(&stream);
            let forgotten = self.forgotten.entry(stream.sender).or_default();
            *forgotten = unix_ms.max(*forgotten);
        }
        let ages = self.forgotten.iter().map(|(sender, unix_ms)| (*unix_ms, *sender));
        for (_, sender) in surplus(ages.collect(), oldest_ms, SENDERS_MAX) {
            self.forgotten.remove(&sender);
        }
    }
}

/// The items from before `oldest_ms`, and the oldest of the others beyond a limit.
fn surplus<K: Ord>(mut items: Vec<(u64, K)>, oldest_ms: u64, limit: usize) -> Vec<(u64, K)> {
    items.sort_unstable();
    let expired = items.partition_point(|(unix_ms, _)| *unix_ms < oldest_ms);
    items.truncate(expired.max(items.len().saturating_sub(limit)));
    items
}
