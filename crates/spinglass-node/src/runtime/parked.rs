//! Messages of stalled topics that have left the inbox, and for which the core has no room.
//!
//! They wait here so that other topics' messages get past them. The inbox refuses further messages
//! of these topics meanwhile, which bounds them.

use std::collections::{BTreeMap, VecDeque};

use spinglass_core::{Draft, Node as CoreNode, TopicId};

#[derive(Debug, Default)]
pub(super) struct Parked(BTreeMap<TopicId, VecDeque<Draft>>);

impl Parked {
    pub(super) fn topics(&self) -> impl Iterator<Item = TopicId> {
        self.0.keys().copied()
    }

    pub(super) fn contains(&self, topic: TopicId) -> bool {
        self.0.contains_key(&topic)
    }

    pub(super) fn count(&self, topic: TopicId) -> usize {
        self.0.get(&topic).map_or(0, VecDeque::len)
    }

    /// The total size of the messages set aside for stalled topics. An empty message counts as one
    /// byte.
    pub(super) fn bytes(&self) -> usize {
        self.0.values().flatten().map(|draft| draft.bytes() + 1).sum()
    }

    pub(super) fn push(&mut self, topic: TopicId, draft: Draft) {
        self.0.entry(topic).or_default().push_back(draft);
    }

    /// Returns the oldest held-back message of a stalled topic for which the send queue now has
    /// room, if any.
    pub(super) fn ready(&self, node: &CoreNode) -> Option<(TopicId, Draft)> {
        let mut first = self.0.iter().filter_map(|(topic, drafts)| Some((*topic, drafts.front()?)));
        let ready = first.find(|(topic, draft)| node.has_room(*topic, draft.bytes()));
        ready.map(|(topic, draft)| (topic, draft.clone()))
    }

    /// Removes the oldest held-back message of a stalled topic.
    pub(super) fn pop(&mut self, topic: TopicId) {
        self.0.get_mut(&topic).and_then(VecDeque::pop_front);
        self.0.retain(|_, drafts| !drafts.is_empty());
    }
}
