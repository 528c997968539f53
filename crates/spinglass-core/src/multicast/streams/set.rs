//! The streams of one member, kept apart by whether a round has work for them.
//!
//! An *active* stream is visited in each round. A *dormant* one only holds packets for others to
//! ask for, and is not visited until a set round or until it is changed.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::ops::Bound;

use super::stream::Stream;
use crate::id::{Incarnation, StreamId, TopicId};

/// The kind of a stream: own, internal or application. Each kind has a separate limit on the number
/// of streams.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::multicast) enum Class {
    /// This member sends the stream.
    Own,
    /// The stream's topic begins with `&`, like those of the store.
    Internal,
    Application,
}

#[derive(Debug, Default)]
pub(in crate::multicast) struct Streams {
    active: BTreeMap<StreamId, Stream>,
    dormant: BTreeMap<StreamId, Box<Dormant>>,
    /// The dormant streams in the order in which they wake up, and then by age.
    schedule: BTreeSet<(Turn, StreamId)>,
    /// Bytes of the packets that dormant streams hold.
    dormant_bytes: usize,
    /// The number of streams of each class.
    counts: [u32; 3],
}

/// The scheduling key of a dormant stream: the round in which it wakes up, and the round of its
/// last packet.
type Turn = (u32, u32);

#[derive(Debug)]
struct Dormant {
    stream: Stream,
    turn: Turn,
    bytes: usize,
}

impl Streams {
    pub(in crate::multicast) fn len(&self) -> usize {
        self.active.len() + self.dormant.len()
    }

    pub(in crate::multicast) fn active_len(&self) -> usize {
        self.active.len()
    }

    pub(in crate::multicast) fn count(&self, class: Class) -> usize {
        self.counts.get(class as usize).map_or(0, |count| *count as usize)
    }

    pub(in crate::multicast) const fn dormant_bytes(&self) -> usize {
        self.dormant_bytes
    }

    pub(in crate::multicast) fn contains(&self, id: &StreamId) -> bool {
        self.get(id).is_some()
    }

    pub(in crate::multicast) fn is_dormant(&self, id: &StreamId) -> bool {
        self.dormant.contains_key(id)
    }

    pub(in crate::multicast) fn get(&self, id: &StreamId) -> Option<&Stream> {
        self.active.get(id).or_else(|| self.dormant.get(id).map(|it| &it.stream))
    }

    pub(in crate::multicast) fn get_active(&self, id: &StreamId) -> Option<&Stream> {
        self.active.get(id)
    }

    /// Returns a stream mutably, reactivating it if it is dormant.
    pub(in crate::multicast) fn get_mut(&mut self, id: &StreamId) -> Option<&mut Stream> {
        if let Some(stream) = self.take_dormant(id) {
            self.active.insert(*id, stream);
        }
        self.active.get_mut(id)
    }

    /// Returns a stream mutably without reactivating it. The change must not create per-round work
    /// or release packets.
    pub(in crate::multicast) fn peek_mut(&mut self, id: &StreamId) -> Option<&mut Stream> {
        self.active.get_mut(id).or_else(|| self.dormant.get_mut(id).map(|it| &mut it.stream))
    }

    /// Adds a stream that is not there yet.
    pub(in crate::multicast) fn insert(&mut self, stream: Stream) {
        if let Some(count) = self.counts.get_mut(stream.class as usize) {
            *count += 1;
        }
        let former = self.active.insert(stream.id, stream);
        debug_assert!(former.is_none());
    }

    pub(in crate::multicast) fn remove(&mut self, id: &StreamId) -> Option<Stream> {
        let stream = self.active.remove(id).or_else(|| self.take_dormant(id))?;
        if let Some(count) = self.counts.get_mut(stream.class as usize) {
            *count -= 1;
        }
        Some(stream)
    }

    fn take_dormant(&mut self, id: &StreamId) -> Option<Stream> {
        let Dormant { stream, turn, bytes } = *self.dormant.remove(id)?;
        self.schedule.remove(&(turn, *id));
        self.dormant_bytes -= bytes;
        Some(stream)
    }

    /// Makes an active stream dormant until a round.
    pub(in crate::multicast) fn suspend(&mut self, id: &StreamId, until: u32) {
        let Some(mut stream) = self.active.remove(id) else { return };
        stream.window.compact();
        let (turn, bytes) = ((until, stream.newest.round()), stream.window.all_held().bytes);
        self.schedule.insert((turn, *id));
        self.dormant_bytes += bytes;
        self.dormant.insert(*id, Box::new(Dormant { stream, turn, bytes }));
    }

    /// Reactivates the dormant streams that are scheduled to wake up by `round`.
    pub(in crate::multicast) fn wake_due(&mut self, round: u32) {
        while let Some((_, id)) = self.schedule.first().copied().filter(|it| it.0.0 <= round) {
            self.get_mut(&id);
        }
    }

    pub(in crate::multicast) fn active(&self) -> impl Iterator<Item = &Stream> + Clone {
        self.active.values()
    }

    pub(in crate::multicast) fn active_mut(&mut self) -> impl Iterator<Item = &mut Stream> {
        self.active.values_mut()
    }

    /// The dormant streams, in the order in which they wake up. Those that never do come last, the
    /// oldest first.
    pub(in crate::multicast) fn dormant(&self) -> impl Iterator<Item = &Stream> + Clone {
        self.schedule.iter().filter_map(|(_, id)| self.dormant.get(id)).map(|it| &it.stream)
    }

    /// Iterates in id order over the dormant streams after `id`, or over all for `None`.
    pub(in crate::multicast) fn dormant_after(
        &self,
        id: Option<StreamId>,
    ) -> impl Iterator<Item = &Stream> {
        let from = id.map_or(Bound::Unbounded, Bound::Excluded);
        self.dormant.range((from, Bound::Unbounded)).map(|(_, it)| &it.stream)
    }

    pub(in crate::multicast) fn all(&self) -> impl Iterator<Item = &Stream> + Clone {
        self.active().chain(self.dormant.values().map(|it| &it.stream))
    }

    /// The ids of a topic's streams, including those of its messages that bypass sampling.
    pub(in crate::multicast) fn of_topic(
        &self,
        topic: TopicId,
    ) -> impl Iterator<Item = StreamId> + '_ {
        [topic.plain(), topic.for_all()].into_iter().flat_map(|topic| {
            let from = StreamId { topic, ..StreamId::default() };
            let is_of_it = move |id: &StreamId| id.topic == topic;
            let active = self.active.range(from..).map(|(id, _)| *id).take_while(is_of_it);
            active.chain(self.dormant.range(from..).map(|(id, _)| *id).take_while(is_of_it))
        })
    }

    /// The streams of the same topic and sender as this one.
    pub(in crate::multicast) fn incarnations(&self, id: StreamId) -> impl Iterator<Item = &Stream> {
        let [from, to] = [0, u64::MAX].map(|it| StreamId { incarnation: Incarnation(it), ..id });
        let dormant = self.dormant.range(from..=to).map(|(_, it)| &it.stream);
        self.active.range(from..=to).map(|(_, stream)| stream).chain(dormant)
    }

    /// The ids of all active and dormant streams that `is_chosen` accepts.
    pub(in crate::multicast) fn select(
        &self,
        is_chosen: impl Fn(&StreamId) -> bool,
    ) -> Vec<StreamId> {
        self.active.keys().chain(self.dormant.keys()).copied().filter(is_chosen).collect()
    }

    pub(in crate::multicast) fn check_invariants(&self) {
        assert_eq!(self.counts.iter().sum::<u32>() as usize, self.len());
        assert_eq!(self.schedule.len(), self.dormant.len());
        for Dormant { stream, bytes, .. } in self.dormant.values().map(AsRef::as_ref) {
            assert!(stream.window.holes().is_empty(), "a dormant stream lacks packets");
            assert_eq!(stream.window.all_held().bytes, *bytes);
        }
    }
}
