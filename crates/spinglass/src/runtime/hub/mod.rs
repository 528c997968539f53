//! Distributes events to subscribers: gathers them during a turn, and hands them over once per
//! turn.

mod echo;
mod replay;
mod router;
#[cfg(test)]
mod simulation;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use spinglass_core::{Event as CoreEvent, Pattern, Rating, Sequence, Start, StreamId, TopicId};

use self::echo::Echo;
use self::replay::Floors;
pub(crate) use self::router::Router;
use crate::pubsub::event::Event;
use crate::pubsub::subscription::SharedQueue;

/// All subscriptions, by topic.
#[derive(Debug, Default)]
pub(crate) struct Hub {
    topics: Vec<Topic>,
    patterns: Vec<Patterned>,
    /// Topics that patterns have matched since the last [`take_met`](Self::take_met).
    met: Vec<(TopicId, Arc<str>)>,
    /// The topic found last: most messages come in runs of one topic.
    last: usize,
    /// Whether anything was gathered since the last [`hand_over`](Self::hand_over), and messages
    /// that were dropped since.
    gathered: bool,
    dropped: u64,
    /// Shares that the application asked for.
    ratings: BTreeMap<TopicId, Rating>,
    /// Topics that have lost subscribers since the last [`take_deserted`](Self::take_deserted).
    deserted: BTreeSet<TopicId>,
    /// The subscription for which the core is starting replays just now.
    replaying_for: Option<SharedQueue>,
    /// Subscriptions that also want this member's own messages.
    own: Echo,
}

/// The subscriptions by one pattern.
#[derive(Debug)]
struct Patterned {
    pattern: Pattern,
    /// The share for readers that have none of their own.
    rating: Rating,
    readers: Vec<Reader>,
}

#[derive(Debug)]
struct Topic {
    id: TopicId,
    /// Each with the packets that it has been offered before the current replays.
    readers: Vec<(Reader, Floors)>,
    events: Vec<Event>,
    /// The packets that precede live delivery, for readers that join during a replay.
    live: Floors,
}

/// A subscription.
#[derive(Debug, Clone)]
pub(crate) struct Reader {
    pub(crate) queue: SharedQueue,
    /// Live, or with kept messages first.
    pub(crate) start: Start,
    /// Whether it receives the events about members here. A subscription by a pattern has many
    /// topics, and receives these events in the first of them only.
    pub(crate) wants_member_events: bool,
}

impl Hub {
    /// Subscribes a reader to the events of a topic from now on.
    pub(crate) fn add(&mut self, id: TopicId, reader: Reader) {
        if let Some(topic) = self.topics.iter_mut().find(|topic| topic.id == id) {
            return topic.add(reader);
        }
        let mut topic =
            Topic { id, readers: Vec::new(), events: Vec::new(), live: Floors::default() };
        topic.add(reader);
        self.topics.push(topic);
    }

    /// The topics whose events a subscription gets.
    fn topics_of(&self, queue: &SharedQueue) -> Vec<TopicId> {
        self.topics.iter().filter(|topic| topic.has(queue)).map(|topic| topic.id).collect()
    }

    /// Subscribes a reader to the events of all topics that a pattern matches, as they come up. The
    /// core reports the topics that it knows already when it gets the pattern.
    pub(crate) fn add_pattern(&mut self, pattern: Pattern, rating: Rating, reader: Reader) {
        match self.patterns.iter_mut().find(|known| known.pattern == pattern) {
            Some(known) => {
                known.rating = rating;
                known.readers.push(reader);
            }
            None => self.patterns.push(Patterned { pattern, rating, readers: vec![reader] }),
        }
    }

    /// The start of a pattern's topics, if there are subscriptions by it.
    pub(crate) fn start_of(&self, pattern: &Pattern) -> Option<Start> {
        let known = self.patterns.iter().find(|known| known.pattern == *pattern)?;
        let is_buffered = |reader: &Reader| reader.start == Start::Buffered;
        let any_buffered = known.readers.iter().any(is_buffered);
        Some(if any_buffered { Start::Buffered } else { Start::Live })
    }

    /// The share to receive of a pattern's topics: the largest that any reader wants, the new
    /// `reader` included. Readers without a share of their own want `rating`.
    pub(crate) fn rating_of(
        &self,
        pattern: &Pattern,
        rating: Rating,
        reader: Option<&Reader>,
    ) -> Rating {
        let known = self.patterns.iter().filter(|known| known.pattern == *pattern);
        let readers = known.flat_map(|known| &known.readers).chain(reader);
        most(readers, rating).unwrap_or(rating)
    }

    /// Sets the share of a pattern's topics for readers that have none of their own.
    pub(crate) fn rate_pattern(&mut self, pattern: &Pattern, rating: Rating) {
        let mut known = self.patterns.iter_mut().filter(|known| known.pattern == *pattern);
        known.by_ref().for_each(|known| known.rating = rating);
    }

    /// Adds a topic whose text patterns match.
    pub(crate) fn meet(&mut self, id: TopicId, text: &Arc<str>) {
        self.met.push((id, Arc::clone(text)));
        let matching = self.patterns.iter_mut().filter(|known| known.pattern.matches(text));
        let mut readers = Vec::new();
        for reader in matching.flat_map(|known| known.readers.iter_mut()) {
            readers.push(reader.clone());
            reader.wants_member_events = false;
        }
        readers.into_iter().for_each(|reader| self.add(id, reader));
    }

    /// Takes the topics that patterns have matched since the last call.
    pub(crate) fn take_met(&mut self) -> Vec<(TopicId, Arc<str>)> {
        std::mem::take(&mut self.met)
    }

    /// Removes the pattern readers that are gone. Returns the patterns whose share changes by this.
    fn remove_pattern_readers(
        &mut self,
        is_gone: impl Fn(&Pattern, &SharedQueue) -> bool,
    ) -> Vec<(Pattern, Rating)> {
        let mut changed = Vec::new();
        self.patterns.retain_mut(|Patterned { pattern, rating, readers }| {
            let before = most(&*readers, *rating);
            readers.retain(|reader| !is_gone(pattern, &reader.queue));
            let after = most(&*readers, *rating);
            if after != before {
                changed.push((pattern.clone(), after.unwrap_or(Rating::NONE)));
            }
            after.is_some()
        });
        changed
    }

    /// Notes the share that is asked for of a topic. Returns whether that matters now: the topic
    /// has subscribers, or had no share before.
    pub(crate) fn rate(&mut self, id: TopicId, rating: Rating) -> bool {
        let was_known = self.ratings.insert(id, rating).is_some();
        !was_known || self.topics.iter().any(|topic| topic.id == id)
    }

    /// The share to receive of a topic: the largest that any subscriber wants.
    pub(crate) fn rating(&self, id: TopicId) -> Rating {
        let asked = self.ratings.get(&id).copied().unwrap_or_default();
        let topic = self.topics.iter().find(|topic| topic.id == id);
        topic.and_then(|topic| most(topic.readers.iter().map(|it| &it.0), asked)).unwrap_or(asked)
    }

    /// The same, once `reader` has been added.
    fn rating_with(&self, id: TopicId, reader: &Reader) -> Rating {
        let asked = self.ratings.get(&id).copied().unwrap_or_default();
        let present = self.topics.iter().filter(|it| it.id == id).flat_map(|it| &it.readers);
        most(present.map(|it| &it.0).chain([reader]), asked).unwrap_or(asked)
    }

    /// Takes the topics that have lost subscribers since the last call, each with the share that is
    /// wanted now: other subscribers may have arrived since.
    pub(crate) fn take_deserted(&mut self) -> Vec<(TopicId, Rating)> {
        let deserted = std::mem::take(&mut self.deserted);
        let wanted = |id: TopicId| {
            let has_readers = self.topics.iter().any(|topic| topic.id == id);
            (id, if has_readers { self.rating(id) } else { Rating::NONE })
        };
        deserted.into_iter().map(wanted).collect()
    }

    /// Gathers an event for its readers: a topic's subscribers, or all of them.
    pub(crate) fn gather(&mut self, event: CoreEvent) {
        self.gathered = true;
        let id = match &event {
            CoreEvent::Message(message) => message.stream.topic.plain(),
            CoreEvent::Gap(gap) => gap.stream.topic.plain(),
            CoreEvent::Kept { stream, until } => return self.begin_kept(*stream, *until),
            CoreEvent::MemberUp(_)
            | CoreEvent::MemberDown { .. }
            | CoreEvent::Quarantined { .. }
            | CoreEvent::FalseSummary { .. } => {
                for topic in &mut self.topics {
                    topic.events.extend(Event::of(event.clone()));
                }
                return;
            }
        };
        if self.topics.get(self.last).is_none_or(|topic| topic.id != id) {
            match self.topics.iter().position(|topic| topic.id == id) {
                Some(index) => self.last = index,
                // The last subscriber is gone; the core still delivers.
                None => return,
            }
        }
        if let Some(topic) = self.topics.get_mut(self.last) {
            topic.events.extend(Event::of(event));
        }
    }

    /// Notes that a stream's kept messages come next. Events that were gathered before are not part
    /// of them.
    fn begin_kept(&mut self, stream: StreamId, until: Sequence) {
        let id = stream.topic.plain();
        for topic in self.topics.iter_mut().filter(|topic| topic.id == id) {
            self.dropped += topic.hand_over(&mut self.deserted);
            topic.live.raise(stream, until);
            for (Reader { queue, start, .. }, floors) in &mut topic.readers {
                let is_for_another =
                    self.replaying_for.as_ref().is_some_and(|new| !Arc::ptr_eq(new, queue));
                if *start == Start::Live || is_for_another {
                    floors.raise(stream, until);
                }
            }
        }
    }

    /// Hands the gathered events to the subscribers, and wakes each once. Returns whether there
    /// were any, and how many messages were dropped because a subscriber is slow.
    pub(crate) fn hand_over(
        &mut self,
        position: impl Fn(&StreamId) -> Option<Sequence>,
    ) -> (bool, u64) {
        if !std::mem::take(&mut self.gathered) {
            return (false, 0);
        }
        let mut dropped = std::mem::take(&mut self.dropped);
        for topic in &mut self.topics {
            dropped += topic.hand_over(&mut self.deserted);
            topic.live.forget_passed(&position);
            topic.readers.iter_mut().for_each(|(_, floors)| floors.forget_passed(&position));
        }
        self.topics.retain(|topic| !topic.readers.is_empty());
        (true, dropped)
    }

    /// Removes the subscriptions that were dropped, also those to topics without events.
    pub(crate) fn sweep(&mut self) {
        self.own.sweep();
        for topic in &mut self.topics {
            let before = topic.readers.len();
            topic.readers.retain(|(reader, _)| !reader.queue.is_closed());
            self.deserted.extend((topic.readers.len() < before).then_some(topic.id));
        }
        self.topics.retain(|topic| !topic.readers.is_empty());
    }

    /// Ends all subscriptions.
    pub(crate) fn close(&mut self) {
        self.hand_over(|_| None);
        let readers = self.topics.drain(..).flat_map(|topic| topic.readers).map(|it| it.0);
        let patterned = self.patterns.drain(..).flat_map(|patterned| patterned.readers);
        readers.chain(patterned).for_each(|reader| reader.queue.close());
    }
}

/// The largest share that any of the readers wants; `None` if there are no readers. Those without a
/// share of their own want `asked`.
fn most<'a>(readers: impl IntoIterator<Item = &'a Reader>, asked: Rating) -> Option<Rating> {
    readers.into_iter().map(|reader| reader.queue.rating().unwrap_or(asked)).reduce(Rating::union)
}

impl Topic {
    fn has(&self, queue: &SharedQueue) -> bool {
        self.readers.iter().any(|(reader, _)| Arc::ptr_eq(&reader.queue, queue))
    }

    fn add(&mut self, reader: Reader) {
        if !self.has(&reader.queue) {
            let is_live = reader.start == Start::Live;
            self.readers
                .push((reader, if is_live { self.live.clone() } else { Floors::default() }));
        }
    }

    /// Hands the gathered events to the readers. Removes closed subscriptions, and then adds the
    /// topic to `deserted`. Returns how many messages were dropped.
    fn hand_over(&mut self, deserted: &mut BTreeSet<TopicId>) -> u64 {
        if self.events.is_empty() {
            return 0;
        }
        let mut dropped = 0;
        let Self { id, readers, events, .. } = self;
        let before = readers.len();
        let mut left = before;
        readers.retain(|(Reader { queue, wants_member_events, .. }, floors)| {
            left -= 1;
            let wants = |event: &Event| *wants_member_events || !event.is_about_members();
            let lost = if left == 0 && floors.is_empty() {
                // The last one gets the events themselves.
                queue.extend(events.drain(..).filter(wants))
            } else {
                queue.extend(events.iter().filter(|it| wants(it)).filter_map(|it| floors.clip(it)))
            };
            dropped += lost.unwrap_or(0);
            lost.is_some()
        });
        deserted.extend((readers.len() < before).then_some(*id));
        events.clear();
        dropped
    }
}

#[cfg(test)]
mod tests {
    use spinglass_core::MemberId;

    use super::*;
    use crate::pubsub::options::Wanted;
    use crate::pubsub::subscription::{Limits, Queue, Subscription};

    fn subscribed() -> (Reader, Subscription) {
        let queue = Arc::new(Queue::new(Limits { events: 9, bytes: 9 }, Wanted::live()));
        let subscription = Subscription::new(Arc::clone(&queue));
        (Reader { queue, start: Start::Live, wants_member_events: true }, subscription)
    }

    #[test]
    fn a_topic_that_finds_a_new_subscriber_is_not_deserted() {
        let (mut hub, id) = (Hub::default(), TopicId([1; 8]));
        let (reader, first) = subscribed();
        hub.add(id, reader);
        drop(first);
        hub.sweep();
        let (reader, second) = subscribed();
        hub.add(id, reader);
        assert_eq!(hub.take_deserted(), [(id, Rating::ALL)]);
        drop(second);
        hub.sweep();
        assert_eq!(hub.take_deserted(), [(id, Rating::NONE)]);
        assert!(hub.take_deserted().is_empty());
    }

    #[tokio::test]
    async fn a_subscription_by_a_pattern_hears_an_event_about_a_member_once() {
        let (mut hub, (reader, mut subscription)) = (Hub::default(), subscribed());
        hub.add_pattern(Pattern::new("#").expect("a pattern"), Rating::ALL, reader);
        let (text, issuer): (Arc<str>, _) = ("a".into(), MemberId([7; 16]));
        (1..4).for_each(|topic| hub.meet(TopicId([topic; 8]), &text));
        for zone in ["/usa", "/eu"] {
            hub.gather(CoreEvent::FalseSummary { zone: zone.into(), issuer });
        }
        hub.hand_over(|_| None);
        let mut events = Vec::new();
        let received = subscription.next_batch(&mut events).await;
        assert_eq!(received, 2, "{events:?}");
    }
}
