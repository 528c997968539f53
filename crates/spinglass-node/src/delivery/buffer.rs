//! The bounded buffer of the events that are ready for a subscriber.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use spinglass_core::{Gap, MemberId, StreamId};

use crate::delivery::event::{Event, Lagged};
use crate::delivery::item::{Named, QueueEntry};
use crate::delivery::names::Name;
use crate::delivery::options::Wanted;
use crate::delivery::subscription::Limits;

/// The maximum number of streams with their own count of dropped events. Further streams share one
/// count.
const LAGGED_MAX: usize = 65_536;
/// An empty buffer keeps room for this many events.
const KEPT_CAPACITY: usize = 1024;

/// The events that are ready for a subscriber.
#[derive(Default)]
pub(super) struct Buffer {
    events: VecDeque<Entry>,
    /// The number of queued messages that count against the limit beside `events.len()`.
    batched: usize,
    bytes: usize,
    lagged: BTreeMap<StreamId, (Lagged, Option<Name>)>,
    members: BTreeMap<MemberId, Event>,
    /// For each key, the index in `events` of its newest message, which a later one with that key
    /// replaces.
    latest: BTreeMap<Bytes, usize>,
    /// Indices of messages that a newer one has superseded. They are removed in bulk.
    superseded: Vec<usize>,
}

struct Entry {
    item: Named,
    /// Its part of [`Buffer::batched`].
    batched: usize,
}

impl Buffer {
    /// Queues the wanted events of a delivery. Returns how many messages did not fit.
    ///
    /// Without `limits`, the caller has made sure that there is room, and a batch counts as one
    /// event. Its bytes bound its memory.
    pub(super) fn extend(&mut self, item: Named, limits: Option<Limits>, wanted: &Wanted) -> u64 {
        if let QueueEntry::Batch(batch) = &item.delivery
            && !wanted.is_selective()
            && self.lagged.is_empty()
            && limits.is_none_or(|limits| {
                self.len() + batch.len() <= limits.events
                    && self.bytes + item.delivery.bytes() <= limits.bytes
            })
        {
            let batched = if limits.is_some() { batch.len() - 1 } else { 0 };
            self.push_back(item, batched);
            return 0;
        }
        let mut dropped = 0;
        for event in item.delivery.into_events().filter(|event| wanted.has(event)) {
            dropped += u64::from(!self.push(event, item.name.as_ref(), limits, wanted));
        }
        dropped
    }

    /// Reports the wanted events of a delivery as dropped. Returns how many messages they are.
    pub(super) fn skip(&mut self, Named { delivery, name }: Named, wanted: &Wanted) -> u64 {
        let events = delivery.into_events().filter(|event| wanted.has(event));
        events.map(|event| u64::from(!self.drop_event(event, name.as_ref()))).sum()
    }

    fn len(&self) -> usize {
        self.events.len() + self.batched - self.superseded.len()
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn memory(&self) -> usize {
        self.bytes + self.events.len() * size_of::<Entry>()
    }

    /// The time of publishing of the first message that has one, in Unix milliseconds.
    pub(super) fn oldest_ms(&self) -> Option<u64> {
        self.events.iter().find_map(|entry| Some(entry.item.delivery.stamp()?.unix_ms()))
    }

    pub(super) fn is_full(&self, limits: Limits) -> bool {
        self.len() >= limits.events.max(1) || self.bytes >= limits.bytes.max(1)
    }

    /// Moves the oldest events to `taken` until they have `bytes`. Returns whether there were any.
    pub(super) fn take(&mut self, taken: &mut VecDeque<Named>, bytes: usize) -> bool {
        self.compact();
        self.latest.clear();
        let (before, mut left) = (taken.len(), bytes);
        while left > 0 {
            if self.events.is_empty() {
                self.report_dropped();
            }
            let Some(Entry { item, batched }) = self.events.pop_front() else { break };
            let bytes = item.delivery.bytes();
            (self.bytes, self.batched) = (self.bytes - bytes, self.batched - batched);
            left = left.saturating_sub(bytes + size_of::<Entry>());
            taken.push_back(item);
        }
        if self.events.is_empty() {
            self.events.shrink_to(KEPT_CAPACITY);
        }
        taken.len() > before
    }

    #[cfg(test)]
    pub(super) fn capacity(&self) -> usize {
        self.events.capacity()
    }

    fn push_back(&mut self, item: Named, batched: usize) {
        self.bytes += item.delivery.bytes();
        self.batched += batched;
        self.events.push_back(Entry { item, batched });
    }

    fn push_event(&mut self, event: Event, name: Option<Name>) {
        self.push_back(Named { delivery: event.into(), name }, 0);
    }

    /// Queues an event, or records it as dropped if the queue is full. Returns `false` if a message
    /// was dropped.
    fn push(
        &mut self,
        mut event: Event,
        name: Option<&Name>,
        limits: Option<Limits>,
        wanted: &Wanted,
    ) -> bool {
        let limits = limits.unwrap_or(Limits { events: usize::MAX, bytes: usize::MAX });
        let key = wanted.key(&event);
        let (stream, bytes) = match &event {
            Event::Message(message) => (Some(message.stream), message.payload.len()),
            Event::Gap(gap) if self.join_gap(gap) => return true,
            Event::Gap(gap) => (Some(gap.stream), 0),
            Event::Lagged(lagged) => (Some(lagged.stream), 0),
            Event::MemberUp(_)
            | Event::MemberDown { .. }
            | Event::Quarantined { .. }
            | Event::FalseSummary { .. } => (None, 0),
        };
        let waiting = self.len();
        let full = waiting >= limits.events || waiting > 0 && self.bytes + bytes > limits.bytes;
        let supersedes = key.as_ref().is_some_and(|key| self.supersede(key, bytes, limits));
        if full && !supersedes {
            return self.drop_event(event, name);
        }
        if !full
            && !self.lagged.is_empty()
            && let Some((lagged, name)) = stream.and_then(|stream| self.lagged.remove(&stream))
        {
            self.push_event(Event::Lagged(lagged), name);
        }
        if let Event::Message(message) = &mut event
            && wanted.is_selective()
        {
            // It must not hold on to the memory of neighbours that the limits do not count.
            message.payload = Bytes::copy_from_slice(&message.payload);
        }
        if let Some(key) = key {
            // A copy, since the key outlives the message that it is a part of.
            self.latest.insert(Bytes::copy_from_slice(&key), self.events.len());
        }
        self.push_event(event, name.cloned());
        true
    }

    /// Adds a gap from a history to the last event, if that is the gap just before it.
    fn join_gap(&mut self, gap: &Gap) -> bool {
        let last = self.events.back_mut().map(|entry| &mut entry.item.delivery);
        let Some(QueueEntry::One(Event::Gap(last))) = last else { return false };
        let follows = gap.is_recoverable
            && last.stream == gap.stream
            && last.from.0.checked_add(last.packets) == Some(gap.from.0);
        if follows {
            last.packets += gap.packets;
            last.messages = last.messages.zip(gap.messages).map(|(a, b)| a.saturating_add(b));
        }
        follows
    }

    /// Discards the queued message with `key` in favour of a new one of `bytes` bytes, which the
    /// caller appends to keep sender order. Returns `false` if there is none or the new one does
    /// not fit.
    fn supersede(&mut self, key: &Bytes, bytes: usize, limits: Limits) -> bool {
        let is_alone = self.events.len() - self.superseded.len() == 1;
        let Some(slot) = self.latest.get(key).copied() else { return false };
        let old = self.events.get_mut(slot).map(|entry| &mut entry.item.delivery);
        let Some(QueueEntry::One(Event::Message(old))) = old else { return false };
        let others = self.bytes - old.payload.len();
        if others + bytes > limits.bytes.max(self.bytes) && !is_alone {
            return false;
        }
        (self.bytes, old.payload) = (others, Bytes::new());
        self.superseded.push(slot);
        if self.superseded.len() * 2 > self.events.len() {
            self.compact();
        }
        true
    }

    /// Removes the queued messages that newer ones with the same key have replaced, and adjusts the
    /// per-key indices.
    fn compact(&mut self) {
        if self.superseded.is_empty() {
            return;
        }
        let mut removed = std::mem::take(&mut self.superseded);
        removed.sort_unstable();
        let mut slots = 0..;
        self.events.retain(|_| slots.next().is_some_and(|it| removed.binary_search(&it).is_err()));
        for slot in self.latest.values_mut() {
            *slot -= removed.partition_point(|removed| removed < slot);
        }
    }

    fn drop_event(&mut self, event: Event, name: Option<&Name>) -> bool {
        let mut note = |stream, messages, bytes, gap_packets| {
            let has_room = self.lagged.len() < LAGGED_MAX || self.lagged.contains_key(&stream);
            let stream = if has_room { stream } else { StreamId::default() };
            let nothing = Lagged { stream, messages: 0, bytes: 0, gap_packets: 0 };
            let (lagged, _) = self.lagged.entry(stream).or_insert_with(|| (nothing, name.cloned()));
            lagged.messages += messages;
            lagged.bytes += bytes;
            lagged.gap_packets += gap_packets;
        };
        match event {
            Event::Message(message) => {
                note(message.stream, 1, message.payload.len() as u64, 0);
                return false;
            }
            Event::Gap(gap) => note(gap.stream, 0, 0, gap.packets),
            Event::Lagged(lagged) => {
                note(lagged.stream, lagged.messages, lagged.bytes, lagged.gap_packets);
            }
            Event::MemberUp(ref member) => {
                self.members.insert(member.id, event);
            }
            Event::MemberDown { id, .. }
            | Event::Quarantined { id, .. }
            | Event::FalseSummary { issuer: id, .. } => {
                self.members.insert(id, event);
            }
        }
        true
    }

    /// Queues notices for the subscriber about events that overflowed its queue and have not been
    /// reported yet.
    fn report_dropped(&mut self) {
        for (lagged, name) in std::mem::take(&mut self.lagged).into_values() {
            self.push_event(Event::Lagged(lagged), name);
        }
        for event in std::mem::take(&mut self.members).into_values() {
            self.push_event(event, None);
        }
    }
}
