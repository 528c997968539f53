//! The check of the links between keepers.
//!
//! Followers talk only to the leader, and may get its log by way of other members. So the leader
//! can't see every broken link, though an election may need it. Each keeper therefore sends the
//! followers an empty control message, which takes the path of a vote. A follower counts as stalled
//! while it misses three of those from another keeper.

use std::collections::BTreeMap;

use spinglass_core::MemberId;

use super::facts::Facts;
use super::timing::{ANSWER, POLL};
use crate::store::beacon::Traits;
use spinglass_node::env::Instant;

#[derive(Debug, Default)]
pub(super) struct Links {
    expected_since: BTreeMap<MemberId, Instant>,
    pub(super) is_broken: bool,
}

/// The polls between two checks of a link. It takes more between regions, where traffic costs.
pub(super) fn polls_per_check(own: &Traits, other: Option<Traits>) -> u32 {
    if other.is_some_and(|it| it.failure_domain != own.failure_domain) { 4 } else { 1 }
}

impl Facts {
    /// The other keepers, if this one checks its links to them.
    pub(super) fn linked_keepers(&self) -> Vec<MemberId> {
        let member = self.keeper().filter(|it| it.is_live() && it.identity.is_some());
        member.iter().flat_map(|it| it.keepers()).copied().filter(|id| *id != self.own).collect()
    }

    pub(super) fn update_links(&mut self) {
        let (mut others, failing) = (self.linked_keepers(), self.failing_keepers());
        let Some(member) = &mut self.member else { return };
        // The leader gets acknowledgments instead.
        others.retain(|id| member.leadership.is_none() && member.profiles.reported(*id).is_some());
        let Links { expected_since, is_broken } = &mut member.links;
        expected_since.retain(|id, _| others.contains(id));
        let mut is_missed = |id: &MemberId| {
            let since = *expected_since.entry(*id).or_insert(self.now);
            let checked_at = member.observed.link_checked_at.get(id).copied().unwrap_or(since);
            self.now.since(checked_at.max(since))
                >= 3 * POLL * polls_per_check(&self.host, member.profiles.traits(*id)) + ANSWER
        };
        // One failing end accounts for a link. If both have reported it, the lower one goes on.
        let is_explained = |id: &MemberId| failing.contains(id) && !(*is_broken && self.own < *id);
        *is_broken = others.iter().filter(|id| is_missed(id) && !is_explained(id)).count() > 0;
    }
}
