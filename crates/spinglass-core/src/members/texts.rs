//! Known texts of topics: a topic's name on the wire is a hash, which does not show the patterns
//! that match it.
//!
//! The texts of topics that the application names are known. If patterns make others matter, the
//! member that a packet came from is asked, or its sender. A text needs no proof: the topic is its
//! hash.
//!
//! A text stays while the application, a subscription or a stream uses it. A few others are cached.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::sync::Arc;

use crate::id::TopicId;

/// Default limit on the number of topic names that stay cached while unused.
const CACHED_MAX: usize = 1024;
/// Maximum number of outstanding requests for topic names. Further names are requested later.
const ASKED_MAX: usize = 65_536;
/// Rounds between the first requests for a missing topic name; later the wait doubles each time, up
/// to 64.
const AGAIN_ROUNDS: u32 = 2;
const AGAIN_TIMES: u32 = 10;
const AGAIN_DOUBLINGS: u32 = 5;
/// Maximum bytes of topic names sent per round, since a reply is longer than its request.
const SENT_BYTES_PER_ROUND: usize = 256 << 10;

#[derive(Debug)]
struct Known {
    text: Arc<str>,
    /// Whether the local application still uses the topic name, which prevents its eviction.
    is_own: bool,
    /// The number of times that the topic appears in the name cache's eviction queue. Only the last
    /// entry evicts its name.
    entries: usize,
}

#[derive(Debug, Default)]
pub(super) struct Texts {
    known: BTreeMap<TopicId, Known>,
    /// For each topic with an unknown name, the round of the last request and the number of
    /// requests.
    asked: BTreeMap<TopicId, (u32, u32)>,
    /// The eviction queue of topics whose names may be unused, oldest first.
    cached: VecDeque<TopicId>,
    /// The round in which topic names were last sent, and the bytes charged to that round.
    sent: (u32, usize),
    /// Overrides [`CACHED_MAX`], the limit on cached topic names.
    pub(super) limit: Option<usize>,
}

impl Texts {
    pub(super) fn of(&self, topic: TopicId) -> Option<&Arc<str>> {
        self.known.get(&topic).map(|known| &known.text)
    }

    pub(super) fn len(&self) -> usize {
        self.known.len()
    }

    /// Stores a topic name that the application uses, and protects it from eviction. Returns
    /// whether it is new.
    pub(super) fn name(&mut self, topic: TopicId, text: &str) -> bool {
        self.asked.remove(&topic);
        let count = self.known.len();
        self.known
            .entry(topic)
            .or_insert_with(|| Known { text: text.into(), is_own: true, entries: 0 })
            .is_own = true;
        self.known.len() > count
    }

    /// Caches a topic name received from another member. Returns whether it is new.
    pub(super) fn learn(&mut self, topic: TopicId, text: &str) -> bool {
        self.asked.remove(&topic);
        if self.known.contains_key(&topic) {
            return false;
        }
        self.known.insert(topic, Known { text: text.into(), is_own: false, entries: 1 });
        self.cached.push_back(topic);
        true
    }

    /// Marks a topic's name as no longer used by the application, and queues it for eviction.
    pub(super) fn release(&mut self, topic: TopicId) {
        if let Some(known) = self.known.get_mut(&topic) {
            known.is_own = false;
        }
        self.cache(topic);
    }

    /// Makes a topic's cached name a candidate for eviction, after its last stream or its
    /// subscription has ended.
    pub(super) fn on_unused(&mut self, topic: TopicId) {
        self.asked.remove(&topic);
        self.cache(topic);
    }

    fn cache(&mut self, topic: TopicId) {
        if let Some(known) = self.known.get_mut(&topic).filter(|known| !known.is_own) {
            known.entries += 1;
            self.cached.push_back(topic);
        }
    }

    /// Evicts the oldest cached topic names beyond the limit, unless they are in use.
    pub(super) fn trim(&mut self, is_used: impl Fn(TopicId) -> bool) {
        let excess = self.cached.len().saturating_sub(self.limit.unwrap_or(CACHED_MAX));
        for topic in self.cached.drain(..excess) {
            let Some(known) = self.known.get_mut(&topic) else { continue };
            known.entries -= 1;
            if known.entries == 0 && !known.is_own && !is_used(topic) {
                self.known.remove(&topic);
            }
        }
    }

    /// If a request for the topic's name is due in `round`, records it and returns the number of
    /// earlier requests.
    pub(super) fn ask(&mut self, topic: TopicId, round: u32) -> Option<u32> {
        if self.known.contains_key(&topic) {
            return None;
        }
        let wait =
            |times: u32| AGAIN_ROUNDS << times.saturating_sub(AGAIN_TIMES).min(AGAIN_DOUBLINGS);
        let is_due = |(last, times): (u32, u32)| round.saturating_sub(last) >= wait(times);
        let known = self.asked.get(&topic).copied();
        let may = match known {
            Some(known) => is_due(known),
            None => self.asked.len() < ASKED_MAX,
        };
        may.then(|| {
            let times = known.map_or(0, |(_, times)| times);
            self.asked.insert(topic, (round, times.saturating_add(1)));
            times
        })
    }

    /// Charges `bytes` to the round's budget for sending topic names, and returns whether they fit.
    pub(super) const fn may_send(&mut self, round: u32, bytes: usize) -> bool {
        let (last, sent) = self.sent;
        self.sent = (round, if last == round { sent.saturating_add(bytes) } else { bytes });
        self.sent.1 <= SENT_BYTES_PER_ROUND
    }

    /// Whether the topic's name was requested and has not arrived.
    pub(super) fn is_asked(&self, topic: TopicId) -> bool {
        self.asked.contains_key(&topic)
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.asked.len() <= ASKED_MAX);
        assert!(self.asked.keys().all(|topic| !self.known.contains_key(topic)));
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    #[test]
    fn a_topic_name_is_requested_with_backoff_until_it_is_known() {
        let (mut texts, topic) = (Texts::default(), TopicId([1; 8]));
        let asked: Vec<u32> =
            (1..=200).filter(|round| texts.ask(topic, *round).is_some()).collect();
        let expected = [1, 3, 5, 7, 9, 11, 13, 15, 17, 19, 21, 25, 33, 49, 81, 145];
        assert_eq!(asked, expected);
        assert!(texts.is_asked(topic) && texts.learn(topic, "a"));
        assert!(
            texts.ask(topic, 999).is_none() && !texts.learn(topic, "a") && !texts.is_asked(topic)
        );
    }

    #[test]
    fn the_topic_name_cache_and_its_send_budget_are_bounded() {
        let mut texts = Texts::default();
        for number in 0..10_000_u64 {
            let topic = TopicId(number.to_be_bytes());
            texts.ask(topic, number as u32 / 1_000);
            texts.check_invariants();
            texts.learn(topic, "a");
        }
        texts.trim(|_| false);
        assert_eq!(texts.len(), CACHED_MAX);
        let sent = (0..1_000).filter(|_| texts.may_send(7, 1 << 10)).count();
        assert_eq!((sent, texts.may_send(8, 1)), (256, true));
        texts.check_invariants();
        assert!(texts.of(TopicId(9_999_u64.to_be_bytes())).is_some());
    }

    #[test]
    fn topic_names_that_fit_the_cache_stay_however_often_their_streams_end() {
        let (mut texts, topics) =
            (Texts::default(), (0..400_u64).map(|it| TopicId(it.to_be_bytes())));
        for topic in topics.clone() {
            texts.learn(topic, "a");
        }
        for topic in topics.cycle().take(4_000) {
            texts.on_unused(topic);
        }
        texts.trim(|_| false);
        assert_eq!(texts.len(), 400);
    }

    #[test]
    fn a_topic_name_is_not_evicted_while_the_application_or_a_stream_uses_it() {
        let (mut texts, topic) = (Texts::default(), |number: u64| TopicId(number.to_be_bytes()));
        let fill = |texts: &mut Texts, is_used: bool| {
            for number in 10..10_000 {
                texts.learn(topic(number), "a");
                texts.trim(|it| is_used && it == topic(3));
            }
            texts.of(topic(3)).is_some()
        };
        assert!(texts.name(topic(3), "own") && fill(&mut texts, false));
        texts.release(topic(3));
        assert!(fill(&mut texts, true));
        texts.on_unused(topic(3));
        assert!(!fill(&mut texts, false));
    }
}
