//! Distributes events to subscribers: gathers them during a turn, and hands them over once per
//! turn.

mod echo;
mod polling;
mod replay;
mod router;
#[cfg(test)]
mod simulation;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{
    DownReason, Event as CoreEvent, Gap, MessageBatch, Pattern, Rating, Sequence, Start, StreamId,
    TopicId,
};

use self::echo::Echo;
use self::polling::Polled;
use self::replay::Floors;
pub(crate) use self::router::Router;
use crate::delivery::event::Event;
use crate::delivery::item::QueueEntry;
use crate::delivery::names::{Name, Names};
use crate::delivery::subscription::SharedQueue;
use crate::delivery::temporary::TemporaryStreams;

/// All subscriptions, by topic.
#[derive(Debug, Default)]
pub(crate) struct Hub {
    names: Names,
    topics: BTreeMap<TopicId, Topic>,
    /// The topics that the protocol core subscribes to by exact name, as opposed to through a
    /// wildcard pattern.
    named: BTreeSet<TopicId>,
    patterns: Vec<Patterned>,
    /// Whether any pattern subscription has ended since the last [`sweep`](Self::sweep).
    has_lost_patterns: bool,
    /// Topics that patterns have matched since the last [`take_met`](Self::take_met).
    met: Vec<(TopicId, Arc<str>)>,
    /// Pattern-matched topics with no sender's stream left; they are removed once their last events
    /// are delivered.
    idle: BTreeSet<TopicId>,
    /// The topics that have undelivered events, or whose replay of retained messages is still being
    /// hidden from some subscribers.
    pending: Vec<TopicId>,
    /// Whether any event was buffered since the last [`hand_over`](Self::hand_over). `dropped`
    /// counts the messages dropped since then.
    gathered: bool,
    dropped: u64,
    /// The topics whose subscribers got a gap since the last [`take_gaps`](Self::take_gaps).
    gaps: BTreeSet<TopicId>,
    /// The fraction of each topic's messages that the application has asked to receive.
    shares: BTreeMap<TopicId, Rating>,
    /// Topics that have lost subscribers since the last [`take_deserted`](Self::take_deserted).
    deserted: BTreeSet<TopicId>,
    /// The subscription for which the core is currently starting a replay of retained messages;
    /// others skip the replay.
    replaying_for: Option<SharedQueue>,
    /// Subscriptions that also want this member's own messages.
    own: Echo,
    /// The age of the messages that the core is delivering, if they were delayed.
    delay: Duration,
    polled: Polled,
    temporary: TemporaryStreams,
    /// Whether a member was removed since the last [`take_removal`](Self::take_removal).
    has_removal: bool,
}

/// All subscriptions that use the same wildcard pattern.
#[derive(Debug)]
struct Patterned {
    pattern: Pattern,
    /// The fraction of messages to receive for subscribers that set no fraction themselves.
    share: Rating,
    readers: Vec<Reader>,
}

#[derive(Debug, Default)]
struct Topic {
    /// The topic name, if a wildcard pattern has matched it.
    name: Option<Name>,
    is_pending: bool,
    /// The topic's subscribers, each with its start position in every stream, so that it skips
    /// older messages replayed for other subscribers.
    readers: Vec<(Reader, Floors)>,
    events: Vec<QueueEntry>,
    /// The age of the messages among those events.
    delay: Duration,
    /// The stream positions at which live delivery starts, for live-only subscribers that join
    /// during a replay.
    live: Floors,
}

/// The delivering end of a subscription: its event queue and delivery options.
#[derive(Debug, Clone)]
pub(crate) struct Reader {
    pub(crate) queue: SharedQueue,
    /// Whether the subscription gets only new messages, or retained messages first.
    pub(crate) start: Start,
    /// Whether this subscriber receives membership events through this topic. A wildcard subscriber
    /// receives them through its pattern instead, once any topic has matched.
    pub(crate) wants_member_events: bool,
}

impl Hub {
    pub(crate) fn new(names: Names) -> Self {
        Self { own: Echo::new(names.clone()), names, ..Self::default() }
    }

    /// Subscribes a reader to the events of a topic from now on.
    pub(crate) fn add(&mut self, id: TopicId, reader: Reader) {
        self.named.insert(id);
        self.topics.entry(id).or_default().add(reader);
    }

    /// The topics whose events a subscription gets.
    fn topics_of(&self, queue: &SharedQueue) -> Vec<TopicId> {
        self.topics.iter().filter(|(_, topic)| topic.has(queue)).map(|(id, _)| *id).collect()
    }

    /// Subscribes a reader to all topics that match a wildcard pattern, as they are discovered. The
    /// protocol core reports already known topics when the pattern is registered with it.
    pub(crate) fn add_pattern(&mut self, pattern: Pattern, share: Rating, reader: Reader) {
        let reader = Reader { wants_member_events: false, ..reader };
        match self.patterns.iter_mut().find(|known| known.pattern == pattern) {
            Some(known) => {
                known.share = share;
                known.readers.push(reader);
            }
            None => self.patterns.push(Patterned { pattern, share, readers: vec![reader] }),
        }
    }

    /// Returns `Buffered` if any subscriber of a pattern wants retained messages, otherwise `Live`;
    /// `None` if it has no subscribers.
    pub(crate) fn start_of(&self, pattern: &Pattern) -> Option<Start> {
        let known = self.patterns.iter().find(|known| known.pattern == *pattern)?;
        let is_buffered = |reader: &Reader| reader.start == Start::Buffered;
        let any_buffered = known.readers.iter().any(is_buffered);
        Some(if any_buffered { Start::Buffered } else { Start::Live })
    }

    /// Returns the largest fraction of messages that any subscriber of a pattern wants, the new
    /// `reader` included. `share` is the default for those that set none.
    pub(crate) fn share_of(
        &self,
        pattern: &Pattern,
        share: Rating,
        reader: Option<&Reader>,
    ) -> Rating {
        let known = self.patterns.iter().filter(|known| known.pattern == *pattern);
        let readers = known.flat_map(|known| &known.readers).chain(reader);
        most(readers, share).unwrap_or(share)
    }

    /// Sets the default fraction of messages that a pattern's subscribers receive.
    pub(crate) fn set_pattern_share(&mut self, pattern: &Pattern, share: Rating) {
        let mut known = self.patterns.iter_mut().filter(|known| known.pattern == *pattern);
        for known in known.by_ref() {
            known.share = share;
        }
    }

    /// Attaches a newly matched topic to every subscription whose pattern matches its name.
    pub(crate) fn meet(&mut self, id: TopicId, text: &Arc<str>) {
        self.met.push((id, Arc::clone(text)));
        self.idle.remove(&id);
        let matching = self.patterns.iter_mut().filter(|known| known.pattern.matches(text));
        for reader in matching.flat_map(|known| known.readers.iter_mut()) {
            let topic = self.topics.entry(id).or_default();
            topic.name.get_or_insert_with(|| self.names.known(id, text));
            topic.add(Reader { wants_member_events: false, ..reader.clone() });
            reader.wants_member_events = true;
        }
    }

    /// Marks a topic of a wildcard subscription for removal, because it no longer has any senders.
    pub(crate) fn on_idle(&mut self, id: TopicId) {
        self.idle.insert(id);
    }

    /// Reports a gap on a topic that no wildcard subscription has matched yet. It goes to every
    /// subscriber whose pattern might match the topic.
    pub(crate) fn on_missed(&mut self, gap: Gap, text: Option<&str>, start: Start) {
        let matching =
            self.patterns.iter().filter(|it| text.is_none_or(|text| it.pattern.matches(text)));
        let readers = matching.flat_map(|known| &known.readers);
        let name = text.map(|text| self.names.known(gap.stream.topic.plain(), &text.into()));
        let mut served = BTreeSet::new();
        for Reader { queue, .. } in readers.filter(|it| start == Start::Live || it.start == start) {
            if served.insert(Arc::as_ptr(queue)) {
                queue.extend_named([Event::Gap(gap)].into_iter(), name.as_ref());
                if !gap.is_recoverable {
                    self.gaps.insert(gap.stream.topic.plain());
                }
            }
        }
    }

    pub(crate) fn take_removal(&mut self) -> bool {
        std::mem::take(&mut self.has_removal)
    }

    pub(crate) fn take_gaps(&mut self) -> BTreeSet<TopicId> {
        std::mem::take(&mut self.gaps)
    }

    /// Takes the topics that patterns have matched since the last call.
    pub(crate) fn take_met(&mut self) -> Vec<(TopicId, Arc<str>)> {
        std::mem::take(&mut self.met)
    }

    /// Removes the pattern subscribers that `is_gone` selects. Returns each pattern whose wanted
    /// fraction of messages changes, with the new fraction.
    fn remove_pattern_readers(
        &mut self,
        is_gone: impl Fn(&Pattern, &SharedQueue) -> bool,
    ) -> Vec<(Pattern, Rating)> {
        let mut changed = Vec::new();
        self.patterns.retain_mut(|Patterned { pattern, share, readers }| {
            let before = most(&*readers, *share);
            let count = readers.len();
            readers.retain(|reader| !is_gone(pattern, &reader.queue));
            self.has_lost_patterns |= readers.len() < count;
            let after = most(&*readers, *share);
            if after != before {
                changed.push((pattern.clone(), after.unwrap_or(Rating::NONE)));
            }
            after.is_some()
        });
        changed
    }

    /// Records the requested fraction of a topic's messages. Returns whether the core must be
    /// updated: the topic has subscribers, or had no fraction before.
    pub(crate) fn set_share(&mut self, id: TopicId, share: Rating) -> bool {
        let was_known = self.shares.insert(id, share).is_some();
        !was_known || self.topics.contains_key(&id)
    }

    /// Returns the fraction of a topic's messages to receive: the largest that any subscriber
    /// wants.
    pub(crate) fn share(&self, id: TopicId) -> Rating {
        let asked = self.shares.get(&id).copied().unwrap_or_default();
        let topic = self.topics.get(&id);
        topic.and_then(|topic| most(topic.readers.iter().map(|it| &it.0), asked)).unwrap_or(asked)
    }

    /// Returns the fraction of a topic's messages to receive once `reader` has been added.
    fn share_with(&self, id: TopicId, reader: &Reader) -> Rating {
        let asked = self.shares.get(&id).copied().unwrap_or_default();
        let present = self.topics.get(&id).into_iter().flat_map(|it| &it.readers);
        most(present.map(|it| &it.0).chain([reader]), asked).unwrap_or(asked)
    }

    /// Takes the topics that have lost subscribers since the last call, each with the fraction of
    /// messages still wanted, if any: new subscribers may have arrived.
    pub(crate) fn take_deserted(&mut self) -> Vec<(TopicId, Option<Rating>)> {
        let mut changes = Vec::new();
        for id in std::mem::take(&mut self.deserted) {
            if self.topics.contains_key(&id) {
                if self.named.contains(&id) {
                    changes.push((id, Some(self.share(id))));
                }
            } else if self.named.remove(&id) {
                changes.push((id, None));
            }
        }
        changes
    }

    /// Buffers a topic's event for its subscribers, or broadcasts a membership event to all
    /// subscriptions.
    pub(crate) fn gather(&mut self, event: CoreEvent) {
        self.gathered = true;
        let id = match &event {
            CoreEvent::Message(message) => message.stream.topic.plain(),
            CoreEvent::Gap(gap) => gap.stream.topic.plain(),
            CoreEvent::Kept { stream, until } => return self.begin_kept(*stream, *until),
            CoreEvent::MemberUp(_)
            | CoreEvent::MemberDown { .. }
            | CoreEvent::Quarantined { .. }
            | CoreEvent::FalseSummary { .. } => return self.broadcast(event),
        };
        if let Some(event) = Event::of(event) {
            self.gather_on(id, event.into());
        }
    }

    pub(crate) fn gather_batch(&mut self, batch: MessageBatch) {
        self.gathered = true;
        self.gather_on(batch.stream().topic.plain(), QueueEntry::Batch(batch));
    }

    fn gather_on(&mut self, id: TopicId, delivery: QueueEntry) {
        // The last subscriber may be gone while the core still delivers.
        if let Some(topic) = self.topics.get_mut(&id) {
            if topic.delay != self.delay {
                self.dropped += topic.hand_over(id, &mut self.deserted);
                topic.delay = self.delay;
            }
            if matches!(delivery, QueueEntry::One(Event::Gap(gap)) if !gap.is_recoverable) {
                self.gaps.insert(id);
            }
            self.temporary.note(&delivery, &self.names);
            topic.events.push(delivery);
            if !std::mem::replace(&mut topic.is_pending, true) {
                self.pending.push(id);
            }
        }
    }

    /// Delivers a membership event once to each subscription, after the events already buffered.
    fn broadcast(&mut self, event: CoreEvent) {
        self.has_removal |=
            matches!(event, CoreEvent::MemberDown { reason: DownReason::Silent, .. });
        for id in &self.pending {
            let topic = self.topics.get_mut(id);
            self.dropped += topic.map_or(0, |topic| topic.hand_over(*id, &mut self.deserted));
        }
        let named = self.named.iter().filter_map(|id| self.topics.get(id));
        let named = named.flat_map(|topic| &topic.readers).map(|(reader, _)| reader);
        let readers = named.chain(self.patterns.iter().flat_map(|known| &known.readers));
        let (event, mut served) = (Event::of(event), BTreeSet::new());
        for Reader { queue, .. } in readers.filter(|reader| reader.wants_member_events) {
            if served.insert(Arc::as_ptr(queue)) {
                queue.extend(event.clone().into_iter());
            }
        }
    }

    /// Starts a replay of a stream's retained messages: delivers earlier events first, and hides
    /// the replay from subscribers that it is not meant for.
    fn begin_kept(&mut self, stream: StreamId, until: Sequence) {
        let id = stream.topic.plain();
        if let Some(topic) = self.topics.get_mut(&id) {
            self.dropped += topic.hand_over(id, &mut self.deserted);
            if !std::mem::replace(&mut topic.is_pending, true) {
                self.pending.push(id);
            }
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
        let (has_events, mut dropped) = (std::mem::take(&mut self.gathered), 0);
        if has_events {
            dropped = std::mem::take(&mut self.dropped);
            self.pending.retain(|id| {
                let Some(topic) = self.topics.get_mut(id) else { return false };
                dropped += topic.hand_over(*id, &mut self.deserted);
                topic.is_pending = topic.forget_passed(&position);
                if topic.readers.is_empty() {
                    self.topics.remove(id);
                    return false;
                }
                topic.is_pending
            });
        }
        while let Some(id) = self.idle.pop_first() {
            self.remove_readers(id, |reader| !reader.wants_member_events);
        }
        (has_events, dropped)
    }

    fn remove_readers(&mut self, id: TopicId, is_gone: impl Fn(&Reader) -> bool) {
        let Some(topic) = self.topics.get_mut(&id) else { return };
        let before = topic.readers.len();
        topic.readers.retain(|(reader, _)| !is_gone(reader));
        if topic.readers.len() < before {
            self.deserted.insert(id);
        }
        if topic.readers.is_empty() {
            self.topics.remove(&id);
        }
    }

    /// Removes the subscriptions whose handles were dropped, including those on idle topics.
    pub(crate) fn sweep(&mut self) {
        self.own.sweep();
        self.detach_closed();
        let topics: Vec<TopicId> = match std::mem::take(&mut self.has_lost_patterns) {
            true => self.topics.keys().copied().collect(),
            false => self.named.iter().copied().collect(),
        };
        // The core reports no more idle topics after the last pattern.
        let has_patterns = !self.patterns.is_empty();
        let is_gone =
            |it: &Reader| it.queue.is_closed() || !has_patterns && !it.wants_member_events;
        for id in topics {
            self.remove_readers(id, is_gone);
        }
    }

    /// Ends all subscriptions.
    pub(crate) fn close(&mut self) {
        self.hand_over(|_| None);
        let readers = std::mem::take(&mut self.topics).into_values();
        let readers = readers.flat_map(|topic| topic.readers).map(|it| it.0);
        let patterned = self.patterns.drain(..).flat_map(|patterned| patterned.readers);
        for reader in readers.chain(patterned) {
            reader.queue.close();
        }
    }
}

/// Returns the largest fraction of messages that any reader wants, with `asked` as their default;
/// `None` if there are no readers.
fn most<'a>(readers: impl IntoIterator<Item = &'a Reader>, asked: Rating) -> Option<Rating> {
    readers.into_iter().map(|reader| reader.queue.share().unwrap_or(asked)).reduce(Rating::union)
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
    fn hand_over(&mut self, id: TopicId, deserted: &mut BTreeSet<TopicId>) -> u64 {
        if self.events.is_empty() {
            return 0;
        }
        let mut dropped = 0;
        let Self { name, readers, events, delay, .. } = self;
        let before = readers.len();
        let mut left = before;
        readers.retain(|(Reader { queue, wants_member_events, .. }, floors)| {
            left -= 1;
            // A subscription by name holds its topic's text itself.
            let name = name.as_ref().filter(|_| !*wants_member_events);
            let lost = if left == 0 && floors.is_empty() {
                // The last one gets the events themselves.
                queue.extend_delayed(events.drain(..), name, *delay)
            } else if floors.is_empty() {
                queue.extend_delayed(events.iter().cloned(), name, *delay)
            } else {
                let events = events.iter().cloned().flat_map(QueueEntry::into_events);
                queue.extend_delayed(events.filter_map(|it| floors.clip(&it)), name, *delay)
            };
            dropped += lost.unwrap_or(0);
            lost.is_some()
        });
        if readers.len() < before {
            deserted.insert(id);
        }
        events.clear();
        dropped
    }

    /// Removes the per-stream start positions that hide replayed messages from subscribers, once
    /// delivery has passed them. Returns whether any remain.
    fn forget_passed(&mut self, position: &impl Fn(&StreamId) -> Option<Sequence>) -> bool {
        let all = self.readers.iter_mut().map(|(_, floors)| floors).chain([&mut self.live]);
        all.fold(false, |any, floors| {
            floors.forget_passed(position);
            any || !floors.is_empty()
        })
    }
}

#[cfg(test)]
mod tests {
    use spinglass_core::MemberId;

    use super::*;
    use crate::delivery::options::Wanted;
    use crate::delivery::subscription::{Limits, Queue, Subscription};

    fn subscribed() -> (Reader, Subscription) {
        let queue = Arc::new(Queue::new(Limits { events: 9, bytes: 9 }, Wanted::live()));
        let subscription = Subscription::new(Arc::clone(&queue));
        (Reader { queue, start: Start::Live, wants_member_events: true }, subscription)
    }

    #[test]
    fn a_topic_stays_subscribed_if_a_new_subscriber_replaces_the_last() {
        let (mut hub, id) = (Hub::default(), TopicId([1; 8]));
        let (reader, first) = subscribed();
        hub.add(id, reader);
        drop(first);
        hub.sweep();
        let (reader, second) = subscribed();
        hub.add(id, reader);
        assert_eq!(hub.take_deserted(), [(id, Some(Rating::ALL))]);
        drop(second);
        hub.sweep();
        assert_eq!(hub.take_deserted(), [(id, None)]);
        assert!(hub.take_deserted().is_empty());
    }

    #[tokio::test]
    async fn a_pattern_subscription_receives_each_member_event_once() {
        let (mut hub, (reader, mut subscription)) = (Hub::default(), subscribed());
        hub.add_pattern(Pattern::new("#").expect("valid pattern"), Rating::ALL, reader);
        let (text, issuer): (Arc<str>, _) = ("a".into(), MemberId([7; 16]));
        for topic in 1..4 {
            hub.meet(TopicId([topic; 8]), &text);
        }
        for zone in ["/usa", "/eu"] {
            hub.gather(CoreEvent::FalseSummary { zone: zone.into(), issuer });
        }
        hub.hand_over(|_| None);
        let mut events = Vec::new();
        let received = subscription.next_batch(&mut events).await;
        assert_eq!(received, 2, "{events:?}");
    }
}
