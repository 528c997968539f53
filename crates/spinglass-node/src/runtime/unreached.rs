//! The topics on which a publisher reaches none of its subscribers.
//!
//! A temporary history ends with its publisher, and subscribers that are cut off hold no lease. So
//! without this, a publisher that closes during an outage would report success.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use spinglass_core::internal::Audience;
use spinglass_core::{Instant, Node, TopicId};

use crate::history_log::History;
use crate::history_log::record::Index;

/// An outage is noticed up to this long after its start.
const NOTICED_WITHIN: Duration = Duration::from_secs(10);
/// A subscriber that is back has taken a lease after this time.
const RETURN_TIME: Duration = Duration::from_secs(3);
/// A closing member takes many turns, and the failure detector changes once per round.
const UPDATE_EVERY: Duration = Duration::from_millis(100);
/// One topic is enough to fail a close, so the others are not needed.
const TOPICS_MAX: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Unreached {
    /// The index from which each topic's messages may have reached nobody.
    topics: BTreeMap<TopicId, Index>,
    /// The topics that had a subscriber within reach at the last update.
    answering: BTreeSet<TopicId>,
    has_seen_removal: bool,
    updated: Option<Instant>,
    /// When subscribers have last come back.
    returned: Option<Instant>,
}

impl Unreached {
    /// Notes that the region has removed a member for its silence.
    pub(super) const fn on_removal(&mut self) {
        self.has_seen_removal = true;
    }

    pub(super) fn update(&mut self, node: &Node, history: &History, now: Instant) {
        if history.is_durable() || self.updated.is_some_and(|at| now.since(at) < UPDATE_EVERY) {
            return;
        }
        self.updated = Some(now);
        let answered = std::mem::take(&mut self.answering);
        let has_seen_removal = std::mem::take(&mut self.has_seen_removal);
        let since = history.ago(NOTICED_WITHIN);
        let mut topics = history.lossless_topics(since, TOPICS_MAX);
        topics.extend(self.topics.keys());
        for topic in topics {
            let is_unreached = match node.audience(topic) {
                Audience::Silent => true,
                // Others may remove a subscriber before this member has noticed its silence.
                Audience::None => has_seen_removal && answered.contains(&topic),
                Audience::Answering => {
                    self.answering.insert(topic);
                    if self.topics.remove(&topic).is_some() {
                        self.returned = Some(now);
                    }
                    false
                }
            };
            if is_unreached && self.topics.len() < TOPICS_MAX {
                self.topics.entry(topic).or_insert(since);
            }
        }
    }

    /// Whether a closing member should stay, for subscribers that may return or just have.
    pub(super) fn is_awaited(&self, now: Instant) -> bool {
        !self.topics.is_empty() || self.returned.is_some_and(|at| now.since(at) < RETURN_TIME)
    }

    /// The most bytes of one topic that may have reached nobody.
    pub(super) fn bytes(&self, history: &History) -> u64 {
        let bytes = self.topics.iter().map(|(topic, since)| history.bytes_of(*topic, *since));
        bytes.max().unwrap_or(0)
    }
}
