//! Order across the topics of one first level, such as `orders/#`.
//!
//! A publisher counts its messages in each first level. One that follows a message on another topic
//! carries its number in a header, and the others continue their topic's count. So a publisher with
//! one topic adds nothing, and each topic still batches its packets.
//!
//! A subscription to the whole level holds a message back until its predecessors have come. Some
//! never do: they predate the subscription, are lost or denied, or wait for a full link. So it also
//! goes on once the publisher's history shows that nothing older is on its way.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::ops::RangeInclusive;
use std::time::Duration;

use spinglass_core::{
    Draft, HEADERS_BYTES_MAX, Incarnation, MemberId, Node as CoreNode, Pattern, TopicId,
};

use crate::delivery::counter_header::{take_count, with_count};
use crate::delivery::event::Event;
use crate::delivery::item::{Named, QueueEntry, Usage};
use crate::delivery::subscription::Limits;
use crate::env::Instant;

const HEADER: &str = "&n";
const HEADER_BYTES_MAX: usize = 16;
/// The most levels that a publisher counts in, or a subscription for all its publishers. Beyond
/// that it starts afresh, which delays one message of each level.
const LEVELS_MAX: usize = 16_384;

/// Whether a pattern takes every topic of the first levels that it matches.
pub(crate) fn takes_whole_levels(pattern: &Pattern) -> bool {
    matches!(pattern.as_str().split('/').collect::<Vec<_>>()[..], ["#"] | [_, "#"])
}

fn level_of(text: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    text.split('/').next().hash(&mut hasher);
    hasher.finish()
}

/// Removes a message's number from its headers, and returns it.
pub(crate) fn take_number(delivery: &mut QueueEntry) -> Option<u64> {
    let QueueEntry::One(Event::Message(message)) = delivery else { return None };
    take_count(message, HEADER)
}

/// A publisher's counts.
#[derive(Debug, Default)]
pub(crate) struct Numbering {
    /// For each level, the last topic and the number of the next message.
    levels: BTreeMap<u64, (TopicId, u64)>,
    /// The first number in a new level, which is above those of all forgotten ones.
    floor: u64,
    /// The last topic, and its level if it is ordered.
    last: Option<(TopicId, Option<u64>)>,
}

impl Numbering {
    /// Adds its number to a message that needs one. Call [`count`](Self::count) once it is queued.
    pub(crate) fn stamp(&mut self, node: &CoreNode, topic: TopicId, draft: Draft) -> Draft {
        self.last.take_if(|(last, _)| *last != topic);
        let (_, level) = *self.last.get_or_insert_with(|| {
            let is_ordered = |text: &&str| !text.starts_with('&') && !topic.is_for_all();
            (topic, node.topic_text(topic).map(AsRef::as_ref).filter(is_ordered).map(level_of))
        });
        let Some(level) = level else { return draft };
        let number = match self.levels.get(&level) {
            Some((last, _)) if *last == topic => return draft,
            Some((_, number)) => *number,
            None => self.floor,
        };
        let fits = draft.headers.encoded_bytes() + HEADER_BYTES_MAX <= HEADERS_BYTES_MAX;
        if number > 0 && fits { with_count(draft, HEADER, number) } else { draft }
    }

    pub(crate) fn count(&mut self) {
        let Some((topic, Some(level))) = self.last else { return };
        if self.levels.len() >= LEVELS_MAX && !self.levels.contains_key(&level) {
            let numbers = std::mem::take(&mut self.levels).into_values().map(|(_, next)| next);
            self.floor = numbers.fold(self.floor, u64::max);
        }
        let (last, next) = self.levels.entry(level).or_insert((topic, self.floor));
        (*last, *next) = (topic, *next + 1);
    }
}

/// A publisher's run, and one of its first levels.
type Key = (MemberId, Incarnation, u64);

const fn keys_of(publisher: MemberId) -> RangeInclusive<Key> {
    (publisher, Incarnation(0), 0)..=(publisher, Incarnation(u64::MAX), u64::MAX)
}

/// Puts one subscription's messages into their publishers' order.
#[derive(Debug)]
pub(crate) struct Sequencer {
    levels: BTreeMap<Key, Level>,
    /// The levels that hold messages back.
    waiting: BTreeSet<Key>,
    held: Usage,
    began: Instant,
}

#[derive(Debug)]
struct Level {
    /// The topic of the last message in order, and the number of the next message.
    topic: Option<TopicId>,
    next: u64,
    /// When a numbered message was last passed on.
    advanced: Instant,
    /// The runs that wait, by their first number, and the last of each topic.
    runs: BTreeMap<(u64, TopicId), Run>,
    last_runs: BTreeMap<TopicId, u64>,
}

/// A numbered message, and the events that have followed it on its topic.
#[derive(Debug)]
struct Run {
    arrived: Instant,
    items: Vec<Named>,
}

/// A publisher for whose older messages a subscription waits.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Wait {
    pub(crate) publisher: MemberId,
    /// How long the first message has been held back.
    pub(crate) held_for: Duration,
    /// How long ago a message was last in order.
    pub(crate) stalled_for: Duration,
}

impl Sequencer {
    pub(crate) fn new() -> Self {
        let (levels, waiting, held) = Default::default();
        Self { levels, waiting, held, began: Instant::now() }
    }

    /// Passes an event on, with all that waited for it, or holds it back. Beyond `limits`, the
    /// messages that wait go on without their predecessors.
    pub(crate) fn push(
        &mut self,
        item: Named,
        number: Option<u64>,
        limits: Limits,
        out: &mut impl FnMut(Named),
    ) {
        let stream = item.delivery.stream().filter(|stream| !stream.topic.is_for_all());
        let Some((stream, name)) = stream.zip(item.name.as_ref()) else { return out(item) };
        let (key, topic) =
            ((stream.sender, stream.incarnation, level_of(name.text())), stream.topic);
        if !self.waiting.is_empty() {
            self.release_other_incarnations(key, out);
        }
        if self.levels.len() >= LEVELS_MAX + self.waiting.len() {
            self.levels.retain(|_, level| !level.runs.is_empty());
        }
        let level = self.levels.entry(key).or_insert_with(|| Level::new(self.began));
        // A topic keeps its own order, even if the numbers are wrong.
        let behind = level.last_runs.get(&topic).copied();
        if let Some(first) = number.filter(|it| *it > level.next).max(behind) {
            self.held.add(&item.delivery);
            level.last_runs.insert(topic, first);
            let run = || Run { arrived: Instant::now(), items: Vec::with_capacity(1) };
            level.runs.entry((first, topic)).or_insert_with(run).items.push(item);
            self.waiting.insert(key);
        } else {
            if let Some(number) = number {
                level.begin(number, topic);
            }
            level.pass(topic, item, out);
        }
        self.release(key, |held, _| held.exceeds(limits), out);
    }

    /// Passes on what the publisher's other incarnations hold back in a level. Their numbers say
    /// nothing about this one's messages, which would overtake them even on their own topic.
    fn release_other_incarnations(&mut self, own: Key, out: &mut impl FnMut(Named)) {
        let (publisher, incarnation, level) = own;
        let (first, last) = keys_of(publisher).into_inner();
        let earlier = self.waiting.range(first..(publisher, incarnation, 0));
        let later = self.waiting.range((publisher, incarnation, u64::MAX)..=last);
        let others = earlier.chain(later).filter(|key| key.1 != incarnation && key.2 == level);
        for key in others.copied().collect::<Vec<_>>() {
            self.release(key, |_, _| true, out);
        }
    }

    /// Passes on a level's runs while they are next in order or `is_due`.
    fn release(
        &mut self,
        key: Key,
        is_due: impl Fn(Usage, &Run) -> bool,
        out: &mut impl FnMut(Named),
    ) {
        let Some(level) = self.levels.get_mut(&key).filter(|it| !it.runs.is_empty()) else {
            return;
        };
        while let Some(first) = level.runs.first_entry()
            && (first.key().0 <= level.next || is_due(self.held, first.get()))
        {
            let ((number, topic), run) = first.remove_entry();
            if level.last_runs.get(&topic) == Some(&number) {
                level.last_runs.remove(&topic);
            }
            level.begin(number, topic);
            for item in run.items {
                self.held.remove(&item.delivery);
                level.pass(topic, item, out);
            }
        }
        if level.runs.is_empty() {
            self.waiting.remove(&key);
        }
    }

    /// Passes on a publisher's messages that have been held for longer than `age`.
    pub(crate) fn release_older(
        &mut self,
        publisher: MemberId,
        age: Duration,
        out: &mut impl FnMut(Named),
    ) {
        let now = Instant::now();
        for key in self.waiting.range(keys_of(publisher)).copied().collect::<Vec<_>>() {
            self.release(key, |_, run| now.since(run.arrived) >= age, out);
        }
    }

    /// The longest wait for each publisher.
    pub(crate) fn waits(&self) -> Vec<Wait> {
        let mut waits = Vec::<Wait>::new();
        for (key, level) in self.waiting.iter().filter_map(|it| self.levels.get_key_value(it)) {
            let Some(run) = level.runs.values().next() else { continue };
            let (held_for, stalled_for) = (run.arrived.elapsed(), level.advanced.elapsed());
            match waits.last_mut().filter(|wait| wait.publisher == key.0) {
                Some(wait) => {
                    wait.held_for = wait.held_for.max(held_for);
                    wait.stalled_for = wait.stalled_for.max(stalled_for);
                }
                None => waits.push(Wait { publisher: key.0, held_for, stalled_for }),
            }
        }
        waits
    }
}

impl Level {
    const fn new(advanced: Instant) -> Self {
        Self { topic: None, next: 0, advanced, runs: BTreeMap::new(), last_runs: BTreeMap::new() }
    }

    /// Notes a run's first message, unless later ones have gone ahead of it.
    fn begin(&mut self, number: u64, topic: TopicId) {
        if number >= self.next {
            (self.topic, self.next, self.advanced) = (Some(topic), number, Instant::now());
        }
    }

    fn pass(&mut self, topic: TopicId, item: Named, out: &mut impl FnMut(Named)) {
        if *self.topic.get_or_insert(topic) == topic {
            self.next = self.next.saturating_add(item.delivery.messages() as u64);
        }
        out(item);
    }
}

#[cfg(test)]
mod tests {
    use spinglass_core::{Message, Prng, Sequence, StreamId};

    use super::*;
    use crate::delivery::names::Names;

    const ROOMY: Limits = Limits { events: 1 << 20, bytes: 1 << 20 };

    /// Messages on these topics, numbered as a publisher does, each with its index as `first`.
    fn published(topics: &[usize]) -> Vec<(Named, Option<u64>)> {
        let names = Names::default();
        let message = |(index, topic): (usize, &usize)| {
            let name = names.named(&format!("orders/{topic}"));
            let stream = StreamId { topic: name.topic(), ..StreamId::default() };
            let (first, (headers, payload)) = (Sequence(index as u64), Default::default());
            let message = Message::new(stream, first, first, Draft { headers, payload });
            let is_numbered = index > 0 && topics[index - 1] != *topic;
            let item = Named { delivery: Event::Message(message).into(), name: Some(name) };
            (item, is_numbered.then_some(index as u64))
        };
        topics.iter().enumerate().map(message).collect()
    }

    fn record(indices: &mut Vec<u64>) -> impl FnMut(Named) {
        |item| match item.delivery {
            QueueEntry::One(Event::Message(message)) => indices.push(message.first.0),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn any_interleaving_of_topics_is_put_into_the_order_of_publishing() {
        for seed in 0..200 {
            let mut rng = Prng::new(seed);
            let topics: Vec<usize> = (0..60).map(|_| rng.index(1 + seed as usize % 9)).collect();
            let mut left: Vec<_> = topics.iter().zip(published(&topics)).collect();
            let (mut sequencer, mut got) = (Sequencer::new(), Vec::new());
            while !left.is_empty() {
                let topic = left[rng.index(left.len())].0;
                let (_, (item, number)) =
                    left.remove(left.iter().position(|it| it.0 == topic).unwrap());
                sequencer.push(item, number, ROOMY, &mut record(&mut got));
            }
            assert_eq!(got, Vec::from_iter(0..60), "seed {seed}");
            assert!(sequencer.waits().is_empty() && sequencer.held == Usage::default());
        }
    }

    #[test]
    fn a_missing_predecessor_holds_messages_until_they_are_released_or_fill_the_limit() {
        let (mut sequencer, mut got) = (Sequencer::new(), Vec::new());
        let mut messages = published(&[0, 1, 1, 2, 3, 4, 5, 6]).into_iter().skip(1);
        let limits = Limits { events: 3, ..ROOMY };
        for (item, number) in messages.by_ref().take(3) {
            sequencer.push(item, number, limits, &mut record(&mut got));
        }
        let publisher = sequencer.waits()[0].publisher;
        sequencer.release_older(publisher, Duration::MAX, &mut record(&mut got));
        assert!(got.is_empty());
        let (item, number) = messages.next().unwrap();
        sequencer.push(item, number, limits, &mut record(&mut got));
        assert_eq!(got, [1, 2, 3, 4]);
        for (item, number) in messages.skip(1) {
            sequencer.push(item, number, limits, &mut record(&mut got));
        }
        assert_eq!(got.len(), 4);
        sequencer.release_older(publisher, Duration::ZERO, &mut record(&mut got));
        assert_eq!(got, [1, 2, 3, 4, 6, 7]);
    }

    /// A resumed subscription lacks the first numbers, and direct records have no numbers at all.
    #[test]
    fn a_message_of_another_incarnation_does_not_overtake_those_that_wait() {
        let (mut sequencer, mut got) = (Sequencer::new(), Vec::new());
        let mut messages = published(&[0, 1, 0, 1, 0]);
        let (mut last, _) = messages.pop().unwrap();
        if let QueueEntry::One(Event::Message(message)) = &mut last.delivery {
            message.stream.incarnation = Incarnation(7);
        }
        for (item, number) in messages.into_iter().skip(1).chain([(last, None)]) {
            sequencer.push(item, number, ROOMY, &mut record(&mut got));
        }
        assert_eq!(got, [1, 2, 3, 4]);
    }

    #[test]
    fn only_patterns_for_whole_first_levels_are_ordered() {
        let patterns = ["#", "+/#", "a/#", "a/+", "a/b/#", "+"];
        let ordered = patterns.map(|it| takes_whole_levels(&Pattern::new(it).unwrap()));
        assert_eq!(ordered, [true, true, true, false, false, false]);
    }
}
