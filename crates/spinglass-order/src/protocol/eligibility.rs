//! Eligibility: the rules may forbid a member to be a keeper (a voter).
//!
//! Only the choice of keepers depends on the rules, and never a majority: members learn of new
//! rules at different times. So a keeper that is ineligible counts until a view replaces it, and
//! the last keeper stays if no other member may take its place.

use alloc::collections::BTreeMap;

use super::{Outbox, Protocol};
use crate::ids::{MemberId, MemberIncarnation};
use crate::message::{Body, Intent, Join};
use crate::placement::{Profile, keeper_count};
use crate::roster::{MEMBERS_MAX, Member};

/// The size at which the set of members barred from voting is pruned: enough for a full group and
/// as many joiners.
const INELIGIBLE_MAX: usize = 2 * MEMBERS_MAX;

/// The placement profile of each member, and the number of voters that follows from them.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Profiles {
    members: BTreeMap<MemberId, Profile>,
    /// The number of voting replicas (keepers) that a group with these profiles should have.
    pub(super) keepers: usize,
}

impl Protocol {
    pub(super) fn on_eligibility(
        &mut self,
        member: MemberId,
        is_ineligible: bool,
        out: &mut Outbox,
    ) {
        if self.ineligible.len() >= INELIGIBLE_MAX {
            let (own, members) = (self.own.member, &self.latest.members);
            self.ineligible.retain(|it| *it == own || members.iter().any(|m| m.life.member == *it));
        }
        let is_new = if is_ineligible {
            self.ineligible.insert(member)
        } else {
            self.ineligible.remove(&member)
        };
        if is_new {
            let keeper = self.latest.keepers().find(|keeper| keeper.life.member == member);
            if let Some(leaver) = keeper.filter(|_| is_ineligible).map(|keeper| keeper.life) {
                self.before_leave(leaver, out);
            }
            self.note_change(out);
        }
    }

    /// Notes whether a member has a disk.
    pub(crate) fn set_durable(&mut self, member: MemberId, is_durable: bool) {
        let volatile = self.volatile.get_or_insert_default();
        if volatile.len() >= INELIGIBLE_MAX {
            let (own, members) = (self.own.member, &self.latest.members);
            volatile.retain(|it| *it == own || members.iter().any(|m| m.life.member == *it));
        }
        if is_durable {
            volatile.remove(&member);
        } else {
            volatile.insert(member);
        }
    }

    pub(crate) fn set_profiles(&mut self, members: BTreeMap<MemberId, Profile>, out: &mut Outbox) {
        if self.profiles.as_ref().is_none_or(|profiles| profiles.members != members) {
            let keepers = keeper_count(members.values().copied(), &self.settings);
            self.profiles = Some(Profiles { members, keepers });
            self.note_change(out);
        }
    }

    pub(super) fn profile(&self, member: &Member) -> Option<Profile> {
        self.profiles.as_ref()?.members.get(&member.life.member).copied()
    }

    pub(super) fn keeps_vote(&self, member: &Member) -> bool {
        self.profile(member).is_some_and(|profile| profile.keeps_vote)
    }

    /// Whether `member`'s placement profile ranks at least as high as this member's when voters are
    /// chosen. Always true without profiles.
    pub(super) fn ranks_like_own(&self, member: &Member) -> bool {
        let rank = |member: &Member| {
            self.profile(member).map(|it| (!it.is_excluded, !it.is_fallback, it.is_preferred))
        };
        rank(member) >= self.latest.member(self.own).and_then(rank)
    }

    pub(crate) const fn retain_keepers(&mut self, retains: bool) {
        self.retains_keepers = retains;
    }

    /// Whether the access rules allow a member to be a voting replica (keeper).
    pub(super) fn may_keep(&self, peer: MemberIncarnation) -> bool {
        !self.ineligible.contains(&peer.member)
    }

    /// The desired number of voters for `members`, counting only those that the access rules allow
    /// to vote.
    pub(super) fn keepers_for<'a>(&self, members: impl Iterator<Item = &'a Member>) -> usize {
        self.settings.keepers_of(members.filter(|it| self.may_keep(it.life)).count())
    }

    /// Whether `body` is an attempt to lead or create the group by a member that is barred from
    /// voting and is not a current voter.
    pub(super) fn is_unauthorized(&self, from: MemberIncarnation, body: &Body) -> bool {
        let leads = match body {
            Body::Append(_) | Body::Join(Join { founders: 1.., .. }) => true,
            Body::Claim(request) => request.intent != Intent::Ask,
            _ => false,
        };
        // A sequencer that is not a keeper any more still commits the view that says so.
        let is_keeper = || self.electors().contains(&from) || self.latest.opened.1 == from;
        leads && !self.may_keep(from) && !is_keeper()
    }
}
