//! The topics on which an ordered group's control messages reach all members, or one.

use std::collections::BTreeMap;

use spinglass_core::MemberId;
use spinglass_node::pubsub::topic::TopicHandle;

/// The maximum number of cached per-member control topics. The cache is cleared when it is full.
const ADDRESSEES_MAX: usize = 1_024;

pub(super) struct Addressees {
    all: TopicHandle,
    members: BTreeMap<MemberId, TopicHandle>,
}

impl Addressees {
    pub(super) fn new(log: &TopicHandle) -> Self {
        // Control messages are urgent: others wait for them.
        Self { all: log.for_all(), members: BTreeMap::new() }
    }

    pub(super) const fn all(&self) -> &TopicHandle {
        &self.all
    }

    pub(super) fn one(&mut self, member: MemberId) -> &TopicHandle {
        // Learners come and go without a view.
        if self.members.len() >= ADDRESSEES_MAX {
            self.members.clear();
        }
        self.members.entry(member).or_insert_with(|| self.all.for_member(member))
    }

    pub(super) fn retain(&mut self, members: &[MemberId]) {
        self.members.retain(|member, _| members.contains(member));
    }
}
