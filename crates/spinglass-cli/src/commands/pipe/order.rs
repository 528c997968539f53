//! Tracks how far each sender's stream was read, so that nothing comes twice when a command
//! switches from its own member to the machine's agent, or when an agent comes back.
//!
//! A message's place is the packet in which it starts, and its number among the messages that start
//! there. It is the same at every member that takes the same share.

use std::collections::BTreeMap;

use crate::socket::delivery::{Delivery, DeliveryKind};

/// Maximum number of remembered streams. When full, the first one by name is forgotten.
const STREAMS_MAX: usize = 1 << 16;

/// A sender's stream: the topic, whether it is the stream for all, the sender, and its incarnation.
type Stream = (String, bool, String, u64);
/// A packet, and how many messages have started in it so far.
type Place = (u64, u64);

/// The places that one source has reached in each stream.
#[derive(Debug, Default)]
pub(super) struct Places(BTreeMap<Stream, Place>);

impl Places {
    /// Notes the next event of a source. Returns its stream and place, or `None` if it has no
    /// place.
    fn next(&mut self, heard: &Delivery) -> Option<(Stream, Place)> {
        let (stream, first, is_message) = match &heard.what {
            DeliveryKind::Message { topic, from, first, for_all, .. } => {
                ((topic.clone(), *for_all, from.clone(), heard.incarnation), *first, true)
            }
            DeliveryKind::Gap { topic, from, first, for_all, packets } => {
                let last = first.saturating_add(packets.saturating_sub(1));
                ((topic.clone(), *for_all, from.clone(), heard.incarnation), last, false)
            }
            _ => return None,
        };
        let place = match self.0.get(&stream) {
            Some((packet, before)) if *packet == first && is_message => (first, before + 1),
            _ => (first, u64::from(is_message)),
        };
        self.note(stream.clone(), place);
        Some((stream, place))
    }

    /// Whether the source has brought anything of this event's stream.
    pub(super) fn has_stream_of(&self, heard: &Delivery) -> bool {
        Self::default().next(heard).is_some_and(|(stream, _)| self.0.contains_key(&stream))
    }

    fn note(&mut self, stream: Stream, place: Place) {
        if self.0.len() >= STREAMS_MAX && !self.0.contains_key(&stream) {
            self.0.pop_first();
        }
        self.0.insert(stream, place);
    }
}

/// The places that the events of all sources together have reached.
#[derive(Debug, Default)]
pub(super) struct Order {
    passed: Places,
}

impl Order {
    /// Whether an event is new. `source` holds the places that its source has reached.
    pub(super) fn is_new(&mut self, heard: &Delivery, source: &mut Places) -> bool {
        let Some((stream, place)) = source.next(heard) else { return true };
        if self.passed.0.get(&stream).is_some_and(|known| place <= *known) {
            return false;
        }
        self.passed.note(stream, place);
        true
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
        let what = DeliveryKind::Message { topic, from, first, for_all, bytes, headers };
        Delivery { what, incarnation: 1, payload: Bytes::new() }
    }

    #[test]
    fn a_second_source_goes_on_where_the_first_ended() {
        let mut order = Order::default();
        let (mut own, mut agent) = (Places::default(), Places::default());
        for first in [0, 0, 1, 2, 2] {
            assert!(order.is_new(&message("a", first), &mut own));
        }
        assert!(own.has_stream_of(&message("a", 9)) && !own.has_stream_of(&message("b", 9)));
        let new = [1, 2, 2, 2, 3].map(|first| order.is_new(&message("a", first), &mut agent));
        assert_eq!(new, [false, false, false, true, true]);
        assert!(order.is_new(&message("b", 0), &mut agent), "another sender's");
        let mut later = message("a", 0);
        later.incarnation = 2;
        assert!(order.is_new(&later, &mut agent), "another life's");
    }

    #[test]
    fn a_gap_among_messages_for_all_hides_no_other_message() {
        let mut order = Order::default();
        let mut agent = Places::default();
        let gap = |for_all| {
            let (topic, from) = ("news".into(), "a".into());
            let what = DeliveryKind::Gap { topic, from, first: 5, for_all, packets: 4 };
            Delivery { what, incarnation: 1, payload: Bytes::new() }
        };
        assert!(order.is_new(&gap(true), &mut agent));
        assert!(order.is_new(&message("a", 7), &mut agent));
        assert!(order.is_new(&gap(false), &mut agent));
        assert!(!order.is_new(&message("a", 6), &mut agent));
    }

    #[test]
    fn what_is_remembered_is_bounded() {
        let mut places = Places::default();
        for sender in 0..=STREAMS_MAX {
            places.next(&message(&sender.to_string(), 0));
        }
        assert_eq!(places.0.len(), STREAMS_MAX);
    }
}
