//! The bounded buffer of the events that are ready for a subscriber.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use spinglass_core::{MemberId, MessageBatch, StreamId, TopicId};

use crate::delivery::event::{Event, Lagged};
use crate::delivery::item::Delivery;
use crate::delivery::names::Name;
use crate::delivery::options::Wanted;
use crate::delivery::subscription::Limits;

/// The maximum number of streams with their own count of dropped events. Further streams share one
/// count.
const LAGGED_MAX: usize = 65_536;

/// The events that are ready for a subscriber.
#[derive(Default)]
pub(super) struct Buffer {
    events: VecDeque<Delivery>,
    /// The number of queued messages that `events.len()` does not count: all but one of each batch.
    batched: usize,
    bytes: usize,
    lagged: BTreeMap<StreamId, Lagged>,
    members: BTreeMap<MemberId, Event>,
    /// For each key, the index in `events` of its newest message, which a later one with that key
    /// replaces.
    latest: BTreeMap<Bytes, usize>,
    /// Indices of messages that a newer one has superseded. They are removed in bulk.
    superseded: Vec<usize>,
    /// Keeps the topic names of queued events resolvable. `taken_names` does so for the batch that
    /// the subscriber is reading.
    names: BTreeMap<TopicId, Name>,
    taken_names: BTreeMap<TopicId, Name>,
}

impl Buffer {
    /// Queues the wanted events of a delivery. Returns how many messages did not fit.
    ///
    /// A catch-up comes faster than any reader reads, so a batch that `is_delayed` counts as one
    /// event. Its bytes bound its memory.
    pub(super) fn extend(
        &mut self,
        delivery: Delivery,
        name: Option<&Name>,
        (limits, wanted): (Limits, &Wanted),
        is_delayed: bool,
    ) -> u64 {
        let mut dropped = 0;
        if let Delivery::Batch(batch) = &delivery
            && !wanted.is_selective()
            && self.reserve(batch, limits, is_delayed)
        {
            self.events.push_back(delivery);
        } else {
            for event in delivery.into_events().filter(|event| wanted.has(event)) {
                dropped += u64::from(!self.push(event, limits, wanted));
            }
        }
        self.keep_name(name);
        dropped
    }

    /// Reports the wanted events of a delivery as dropped. Returns how many messages they are.
    pub(super) fn skip(&mut self, delivery: Delivery, name: Option<&Name>, wanted: &Wanted) -> u64 {
        let events = delivery.into_events().filter(|event| wanted.has(event));
        let dropped = events.map(|event| u64::from(!self.drop_event(event))).sum();
        self.keep_name(name);
        dropped
    }

    fn keep_name(&mut self, name: Option<&Name>) {
        // Each waiting event, and each count of dropped ones, may be of another topic.
        let has_room = self.names.len() < self.events.len() + self.lagged.len();
        if let Some(name) = name.filter(|_| has_room) {
            self.names.entry(name.topic()).or_insert_with(|| name.clone());
        }
    }

    /// How many events may be added until half of the limits is used.
    pub(super) fn room(&self, limits: Limits) -> usize {
        let room = limits.events.div_ceil(2).saturating_sub(self.events.len() + self.batched);
        if self.bytes > limits.bytes / 2 { 0 } else { room }
    }

    /// Moves all events to the end of `events`. Returns whether there were any.
    pub(super) fn take(&mut self, events: &mut VecDeque<Delivery>) -> bool {
        self.report_dropped();
        self.taken_names = std::mem::take(&mut self.names);
        if self.events.is_empty() {
            return false;
        }
        (self.bytes, self.batched) = (0, 0);
        self.latest.clear();
        self.compact();
        if events.is_empty() {
            std::mem::swap(&mut self.events, events);
        } else {
            events.append(&mut self.events);
        }
        true
    }

    #[cfg(test)]
    pub(super) fn capacity(&self) -> usize {
        self.events.capacity()
    }

    /// Reserves queue capacity for a whole batch. Returns `false` if it does not fit, or if a
    /// report of dropped events must come first.
    fn reserve(&mut self, batch: &MessageBatch, limits: Limits, is_delayed: bool) -> bool {
        // A message without a payload takes a byte.
        let (events, bytes) = match is_delayed {
            true => (1, batch.payload_bytes() + batch.len()),
            false => (batch.len(), batch.payload_bytes()),
        };
        let fits = self.events.len() + self.batched + events <= limits.events
            && self.bytes + bytes <= limits.bytes
            && self.lagged.is_empty();
        if fits {
            self.batched += events - 1;
            self.bytes += bytes;
        }
        fits
    }

    /// Queues an event, or records it as dropped if the queue is full. Returns `false` if a message
    /// was dropped.
    fn push(&mut self, mut event: Event, limits: Limits, wanted: &Wanted) -> bool {
        let key = wanted.key(&event);
        let (stream, bytes) = match &event {
            Event::Message(message) => (Some(message.stream), message.payload.len()),
            Event::Gap(gap) => (Some(gap.stream), 0),
            Event::Lagged(lagged) => (Some(lagged.stream), 0),
            Event::MemberUp(_)
            | Event::MemberDown { .. }
            | Event::Quarantined { .. }
            | Event::FalseSummary { .. } => (None, 0),
        };
        let waiting = self.events.len() + self.batched - self.superseded.len();
        let full = waiting >= limits.events || waiting > 0 && self.bytes + bytes > limits.bytes;
        let supersedes = key.as_ref().is_some_and(|key| self.supersede(key, bytes, limits));
        if full && !supersedes {
            return self.drop_event(event);
        }
        if !full
            && !self.lagged.is_empty()
            && let Some(lagged) = stream.and_then(|stream| self.lagged.remove(&stream))
        {
            self.events.push_back(Event::Lagged(lagged).into());
        }
        self.bytes += bytes;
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
        self.events.push_back(event.into());
        true
    }

    /// Discards the queued message with `key` in favour of a new one of `bytes` bytes, which the
    /// caller appends to keep sender order. Returns `false` if there is none or the new one does
    /// not fit.
    fn supersede(&mut self, key: &Bytes, bytes: usize, limits: Limits) -> bool {
        let is_alone = self.events.len() - self.superseded.len() == 1;
        let Some(slot) = self.latest.get(key).copied() else { return false };
        let Some(Delivery::One(Event::Message(old))) = self.events.get_mut(slot) else {
            return false;
        };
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

    fn drop_event(&mut self, event: Event) -> bool {
        let mut note = |stream, messages, bytes, gap_packets| {
            let has_room = self.lagged.len() < LAGGED_MAX || self.lagged.contains_key(&stream);
            let stream = if has_room { stream } else { StreamId::default() };
            let nothing = Lagged { stream, messages: 0, bytes: 0, gap_packets: 0 };
            let lagged = self.lagged.entry(stream).or_insert(nothing);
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
        let lagged = std::mem::take(&mut self.lagged);
        self.events.extend(lagged.into_values().map(Event::Lagged).map(Delivery::One));
        let members = std::mem::take(&mut self.members);
        self.events.extend(members.into_values().map(Delivery::One));
    }
}
