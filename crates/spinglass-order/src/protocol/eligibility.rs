//! Eligibility: the rules may forbid a member to be a keeper (a voter).
//!
//! Only the choice of keepers depends on the rules, and never a majority: members learn of new
//! rules at different times. So a keeper that is ineligible counts until a view replaces it, and
//! the last keeper stays if no other member may take its place.

use alloc::collections::BTreeMap;

use super::{Outbox, Protocol};
use crate::ids::{MemberId, MemberIncarnation};
use crate::message::{Body, Intent, Join};
use crate::placement::Profile;
use crate::roster::Member;

impl Protocol {
    pub(super) fn on_eligibility(
        &mut self,
        member: MemberId,
        is_ineligible: bool,
        out: &mut Outbox,
    ) {
        if self.eligibility.set_barred(member, is_ineligible, self.replica.latest()) {
            let keeper =
                self.replica.latest().keepers().find(|keeper| keeper.life.member == member);
            if let Some(leaver) = keeper.filter(|_| is_ineligible).map(|keeper| keeper.life) {
                self.before_leave(leaver, out);
            }
            self.note_change(out);
        }
    }

    /// Notes whether a member has a disk.
    pub(crate) fn set_durable(&mut self, member: MemberId, is_durable: bool) {
        self.eligibility.set_durable(member, is_durable, self.replica.latest());
    }

    pub(crate) fn set_profiles(&mut self, members: BTreeMap<MemberId, Profile>, out: &mut Outbox) {
        if self.eligibility.set_profiles(members, &self.settings) {
            self.note_change(out);
        }
    }

    /// Whether `member`'s placement profile ranks at least as high as this member's when voters are
    /// chosen. Always true without profiles.
    pub(super) fn ranks_like_own(&self, member: &Member) -> bool {
        let rank = |member: &Member| {
            self.eligibility
                .profile(member)
                .map(|it| (!it.is_excluded, !it.is_fallback, it.is_preferred))
        };
        rank(member) >= self.replica.latest().member(self.own).and_then(rank)
    }

    pub(crate) const fn retain_keepers(&mut self, retains: bool) {
        self.eligibility.retain_keepers(retains);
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
        let is_keeper =
            || self.electors().contains(&from) || self.replica.latest().opened.1 == from;
        leads && !self.eligibility.may_keep(from) && !is_keeper()
    }
}
