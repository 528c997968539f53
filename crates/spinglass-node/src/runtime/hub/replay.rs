//! Hides a replay of retained messages from subscribers that have had them, or do not want them.

use std::collections::BTreeMap;

use spinglass_core::{Gap, Sequence, StreamId};

use crate::delivery::event::Event;

/// For each stream that is being replayed, the first packet that is meant for a subscriber.
#[derive(Debug, Clone, Default)]
pub(super) struct Floors(BTreeMap<StreamId, Sequence>);

impl Floors {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn raise(&mut self, stream: StreamId, to: Sequence) {
        let floor = self.0.entry(stream).or_insert(to);
        *floor = to.max(*floor);
    }

    /// Trims from an event the replayed packets that this subscriber must not see; `None` if
    /// nothing remains.
    pub(super) fn clip(&self, event: &Event) -> Option<Event> {
        let floor = |stream| self.0.get(stream).map_or(0, |floor| floor.0);
        match event {
            Event::Message(message) if message.last.0 < floor(&message.stream) => None,
            Event::Gap(gap @ Gap { stream, from, packets, .. }) if from.0 < floor(stream) => {
                let (end, from) = (from.0.saturating_add(*packets), from.0.max(floor(stream)));
                let packets = end.checked_sub(from).filter(|packets| *packets > 0)?;
                let mut clipped = Gap::new(*stream, Sequence(from), packets);
                clipped.is_recoverable = gap.is_recoverable;
                Some(Event::Gap(clipped))
            }
            _ => Some(event.clone()),
        }
    }

    /// Removes the subscriber's start position in each replayed stream that has been delivered up
    /// to it, or has ended.
    pub(super) fn forget_passed(&mut self, position: impl Fn(&StreamId) -> Option<Sequence>) {
        self.0.retain(|stream, floor| position(stream).is_some_and(|next| next < *floor));
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use spinglass_core::table::Row;
    use spinglass_core::{MemberId, Message};

    use super::*;

    fn stream(sender: u8) -> StreamId {
        StreamId { sender: MemberId([sender; 16]), ..StreamId::default() }
    }

    fn message(sender: u8, at: u64) -> Event {
        let (stream, first, last) = (stream(sender), Sequence(at), Sequence(at));
        let (headers, payload) = (Row::empty(), Bytes::new());
        Event::Message(Message::new(
            stream,
            first,
            last,
            spinglass_core::Draft { headers, payload },
        ))
    }

    #[test]
    fn replayed_packets_before_a_subscribers_start_offset_are_filtered_out() {
        let mut floors = Floors::default();
        floors.raise(stream(1), Sequence(8));
        floors.raise(stream(1), Sequence(3));
        let gap = |from, packets| Event::Gap(Gap::new(stream(1), Sequence(from), packets));
        assert_eq!([floors.clip(&message(1, 7)), floors.clip(&gap(5, 3))], [None, None]);
        assert_eq!(floors.clip(&gap(7, 9)), Some(gap(8, 8)), "live packets are lost, too");
        for event in [message(1, 8), message(2, 7), gap(8, 9)] {
            assert_eq!(floors.clip(&event), Some(event));
        }
        floors.forget_passed(|_| Some(Sequence(7)));
        assert!(!floors.is_empty());
        floors.forget_passed(|_| Some(Sequence(8)));
        assert!(floors.is_empty());
        floors.raise(stream(2), Sequence(8));
        floors.forget_passed(|_| None);
        assert!(floors.is_empty(), "the stream has ended");
    }
}
