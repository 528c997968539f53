//! The members' fitness to vote and to lead, as the host has reported it.
//!
//! Invariant: each set is bounded, whatever the host says.

use alloc::collections::{BTreeMap, BTreeSet};

use crate::ids::{MemberId, MemberIncarnation};
use crate::placement::{Profile, keeper_count};
use crate::roster::{MEMBERS_MAX, Member, Roster};
use crate::settings::Settings;

/// The size at which a set of members is pruned: enough for a full group and as many joiners.
const LISTED_MAX: usize = 2 * MEMBERS_MAX;

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Eligibility {
    own: MemberId,
    is_healthy: bool,
    /// The members that the access rules forbid to be voters.
    barred: BTreeSet<MemberId>,
    /// The members known to have no disk. If this is `Some`, the leader also replaces healthy
    /// voters to improve their placement.
    volatile: Option<BTreeSet<MemberId>>,
    profiles: Option<Profiles>,
    /// The members that the failure detector has declared dead.
    downs: BTreeSet<MemberIncarnation>,
    retains_keepers: bool,
}

/// The placement profile of each member, and the number of voters that follows from them.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Profiles {
    members: BTreeMap<MemberId, Profile>,
    keepers: usize,
}

impl Eligibility {
    pub(crate) const fn new(own: MemberId) -> Self {
        Self {
            own,
            is_healthy: true,
            barred: BTreeSet::new(),
            volatile: None,
            profiles: None,
            downs: BTreeSet::new(),
            retains_keepers: false,
        }
    }

    pub(crate) const fn is_healthy(&self) -> bool {
        self.is_healthy
    }

    pub(crate) const fn set_healthy(&mut self, is_healthy: bool) {
        self.is_healthy = is_healthy;
    }

    /// Whether the access rules allow a member to be a voter.
    pub(crate) fn may_keep(&self, peer: MemberIncarnation) -> bool {
        !self.barred.contains(&peer.member)
    }

    /// Returns whether that is news.
    pub(crate) fn set_barred(&mut self, member: MemberId, is_barred: bool, view: &Roster) -> bool {
        prune(&mut self.barred, self.own, view);
        if is_barred { self.barred.insert(member) } else { self.barred.remove(&member) }
    }

    pub(crate) fn set_durable(&mut self, member: MemberId, is_durable: bool, view: &Roster) {
        let volatile = self.volatile.get_or_insert_default();
        prune(volatile, self.own, view);
        if is_durable {
            volatile.remove(&member);
        } else {
            volatile.insert(member);
        }
    }

    /// Whether a member has no disk. `None` if the host has said that of no member.
    pub(crate) fn is_volatile(&self, member: &Member) -> Option<bool> {
        Some(self.volatile.as_ref()?.contains(&member.life.member))
    }

    /// Returns whether the profiles have changed.
    pub(crate) fn set_profiles(
        &mut self,
        members: BTreeMap<MemberId, Profile>,
        settings: &Settings,
    ) -> bool {
        if self.profiles.as_ref().is_some_and(|profiles| profiles.members == members) {
            return false;
        }
        let keepers = keeper_count(members.values().copied(), settings);
        self.profiles = Some(Profiles { members, keepers });
        true
    }

    pub(crate) const fn has_profiles(&self) -> bool {
        self.profiles.is_some()
    }

    pub(crate) fn profile(&self, member: &Member) -> Option<Profile> {
        self.profiles.as_ref()?.members.get(&member.life.member).copied()
    }

    pub(crate) fn keeps_vote(&self, member: &Member) -> bool {
        self.profile(member).is_some_and(|profile| profile.keeps_vote)
    }

    /// The number of voters that a group with this view should have.
    pub(crate) fn keepers_wanted(&self, view: &Roster, settings: &Settings) -> usize {
        if let Some(profiles) = &self.profiles {
            return profiles.keepers;
        }
        settings.keepers_of(view.members.iter().filter(|it| self.may_keep(it.life)).count())
    }

    /// Whether, in a group with three voters, a failed one stays a voter until another member can
    /// replace it.
    pub(crate) const fn retains_keepers(&self) -> bool {
        self.retains_keepers
    }

    pub(crate) const fn retain_keepers(&mut self, retains: bool) {
        self.retains_keepers = retains;
    }

    pub(crate) fn is_down(&self, member: &Member) -> bool {
        self.downs.contains(&member.sender())
    }

    /// Notes the failure detector's verdict, if it is about a member of `view`.
    pub(crate) fn mark_down(&mut self, sender: MemberIncarnation, view: &Roster) {
        if self.downs.len() < MEMBERS_MAX && view.with_sender(sender).is_some() {
            self.downs.insert(sender);
        }
    }

    pub(crate) fn mark_alive(&mut self, member: &Member) {
        self.downs.remove(&member.sender());
    }

    /// Drops the verdicts on members that are not in `view`.
    pub(crate) fn forget_absent(&mut self, view: &Roster) {
        self.downs.retain(|sender| view.with_sender(*sender).is_some());
    }
}

/// Reduces a full set to this member and those of `view`.
fn prune(listed: &mut BTreeSet<MemberId>, own: MemberId, view: &Roster) {
    if listed.len() >= LISTED_MAX {
        listed.retain(|id| *id == own || view.members.iter().any(|it| it.life.member == *id));
    }
}

#[cfg(test)]
mod tests {
    use super::super::member;
    use super::*;

    #[test]
    fn barred_strangers_neither_fill_the_set_nor_displace_this_member() {
        let (own, view) = (member(255), Roster::default());
        let mut eligibility = Eligibility::new(own.member);
        assert!(eligibility.set_barred(own.member, true, &view));
        assert!(!eligibility.set_barred(own.member, true, &view));
        for number in 0..3 * LISTED_MAX as u128 {
            eligibility.set_barred(MemberId(number.to_le_bytes()), true, &view);
        }
        assert!(eligibility.barred.len() <= LISTED_MAX);
        assert!(!eligibility.may_keep(own));
    }
}
