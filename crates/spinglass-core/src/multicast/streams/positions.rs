//! The positions of idle streams: how far each has come. No round visits them.
//!
//! A position takes about 45 bytes. When there are too many, the oldest eighth is forgotten.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Bound;

use crate::id::{Incarnation, MemberId, StreamId, TopicId};
use crate::interest::share::Rating;

/// An eviction drops `1 / EVICTED_ONE_IN` of the saved stream positions at once, so that a pass
/// over all of them is rare.
const EVICTED_ONE_IN: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::multicast) struct Position {
    /// The first packet that was neither delivered nor reported as lost.
    pub(in crate::multicast) next: u64,
    /// The round in which the stream was last known to be complete up to `next`.
    pub(in crate::multicast) round: u32,
    /// The fraction of the stream's messages that the application received up to `next`.
    pub(in crate::multicast) fraction: Rating,
}

/// One incarnation of a sender.
type Source = (MemberId, Incarnation);

#[derive(Debug, Default)]
pub(in crate::multicast) struct Positions {
    /// The saved stream positions, by topic and sender number. Entries of forgotten senders remain
    /// until the next cleanup.
    all: BTreeMap<(TopicId, u32), Position>,
    numbers: BTreeMap<Source, u32>,
    /// The sender incarnation behind each sender number, and how many stream positions it has.
    sources: BTreeMap<u32, (Source, usize)>,
    next_number: u32,
    /// The number of entries in `all` that belong to forgotten senders and await cleanup.
    orphans: usize,
    /// The number of packets that a stream retains, if any.
    retained: BTreeMap<StreamId, u16>,
}

impl Positions {
    pub(in crate::multicast) fn len(&self) -> usize {
        self.all.len() - self.orphans
    }

    fn key(&self, id: &StreamId) -> Option<(TopicId, u32)> {
        Some((id.topic, *self.numbers.get(&(id.sender, id.incarnation))?))
    }

    pub(in crate::multicast) fn get(&self, id: &StreamId) -> Option<Position> {
        self.all.get(&self.key(id)?).copied()
    }

    /// Adds the position of a stream whose last `retained` packets are retained.
    pub(in crate::multicast) fn insert(&mut self, id: StreamId, position: Position, retained: u16) {
        let source = (id.sender, id.incarnation);
        let number = *self.numbers.entry(source).or_insert_with(|| {
            self.next_number = self.next_number.wrapping_add(1);
            self.next_number
        });
        let is_new = self.all.insert((id.topic, number), position).is_none();
        self.sources.entry(number).or_insert((source, 0)).1 += usize::from(is_new);
        if retained > 0 {
            self.retained.insert(id, retained);
        }
    }

    /// Removes an idle stream's saved position, and returns it with the stream's number of retained
    /// packets.
    pub(in crate::multicast) fn remove(&mut self, id: &StreamId) -> Option<(Position, u16)> {
        let key @ (_, number) = self.key(id)?;
        let position = self.all.remove(&key)?;
        if let Some((source, count)) = self.sources.get_mut(&number) {
            *count -= 1;
            if *count == 0 {
                self.numbers.remove(source);
                self.sources.remove(&number);
            }
        }
        Some((position, self.retained.remove(id).unwrap_or(0)))
    }

    /// Iterates over the saved stream positions after `id`, or over all for `None`, in a fixed
    /// order.
    pub(in crate::multicast) fn after(
        &self,
        id: Option<StreamId>,
    ) -> impl Iterator<Item = (StreamId, Position)> + '_ {
        let from = id.map(|id| self.key(&id).unwrap_or((id.topic, u32::MAX)));
        let all =
            self.all.range((from.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        all.filter_map(|(&(topic, number), position)| {
            let ((sender, incarnation), _) = *self.sources.get(&number)?;
            Some((StreamId { topic, sender, incarnation }, *position))
        })
    }

    /// The idle streams that retain packets, each with its number of retained packets.
    pub(in crate::multicast) fn retained(&self) -> impl Iterator<Item = (StreamId, u16)> + '_ {
        self.retained.iter().map(|(id, packets)| (*id, *packets))
    }

    /// The streams of one topic that have retained packets.
    pub(in crate::multicast) fn retained_of(&self, topic: TopicId) -> Vec<StreamId> {
        let of_name = |topic| {
            let ids = self.retained.range(StreamId { topic, ..StreamId::default() }..);
            ids.map(|(id, _)| *id).take_while(move |id| id.topic == topic)
        };
        [topic.plain(), topic.for_all()].into_iter().flat_map(of_name).collect()
    }

    /// Forgets the positions of those incarnations of a sender that `is_over` selects.
    pub(in crate::multicast) fn forget(
        &mut self,
        sender: MemberId,
        is_over: impl Fn(Incarnation) -> bool,
    ) {
        let of_it = self.numbers.range((sender, Incarnation(0))..=(sender, Incarnation(u64::MAX)));
        let over = of_it.filter(|(source, _)| is_over(source.1)).map(|(_, number)| *number);
        for number in over.collect::<Vec<_>>() {
            if let Some((source, count)) = self.sources.remove(&number) {
                self.numbers.remove(&source);
                self.orphans += count;
            }
        }
        if self.orphans > self.all.len() / EVICTED_ONE_IN {
            self.all.retain(|(_, number), _| self.sources.contains_key(number));
            self.retained.retain(|id, _| self.numbers.contains_key(&(id.sender, id.incarnation)));
            self.orphans = 0;
        }
    }

    /// Evicts and returns the oldest saved positions of idle streams.
    pub(in crate::multicast) fn evict(&mut self) -> Vec<(StreamId, Position)> {
        let mut rounds: Vec<u32> = self.after(None).map(|(_, position)| position.round).collect();
        let count = rounds.len().div_ceil(EVICTED_ONE_IN);
        let Some(last) = count.checked_sub(1) else { return Vec::new() };
        let (_, &mut newest, _) = rounds.select_nth_unstable(last);
        let older = self.after(None).filter(|(_, position)| position.round < newest);
        let as_old = self.after(None).filter(|(_, position)| position.round == newest);
        let evicted: Vec<_> = older.chain(as_old).take(count).collect();
        for (id, _) in &evicted {
            self.remove(id);
        }
        evicted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stream(topic: u8, sender: u8) -> StreamId {
        let (topic, sender) = (TopicId([topic; 8]), MemberId([sender; 16]));
        StreamId { topic, sender, incarnation: Incarnation(1) }
    }

    fn at(round: u32) -> Position {
        Position { next: 5, round, fraction: Rating::ALL }
    }

    #[test]
    fn eviction_removes_the_oldest_saved_stream_positions() {
        let mut positions = Positions::default();
        for topic in 0..16 {
            positions.insert(stream(topic, 1), at(99 - u32::from(topic)), 1);
        }
        assert_eq!(positions.evict(), [(stream(15, 1), at(84)), (stream(14, 1), at(85))]);
        assert_eq!((positions.len(), positions.retained().count()), (14, 14));
        assert_eq!(positions.get(&stream(15, 1)), None);
    }

    #[test]
    fn forgetting_a_sender_frees_its_saved_stream_positions() {
        let mut positions = Positions::default();
        for sender in 0..100 {
            for topic in 0..3 {
                positions.insert(stream(topic, sender), at(1), 0);
            }
        }
        for sender in 1..100 {
            positions.forget(MemberId([sender; 16]), |_| true);
            assert_eq!(positions.get(&stream(0, sender)), None);
            assert_eq!(positions.len(), 300 - 3 * usize::from(sender));
        }
        assert_eq!((positions.all.len(), positions.get(&stream(2, 0))), (3, Some(at(1))));
    }
}
