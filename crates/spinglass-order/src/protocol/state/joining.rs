//! A member's request to join a group, and the founders that it has found meanwhile.
//!
//! Invariant: founders are known only during a request that takes part in founding, and at most
//! one more than it expects.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::event::{Notice, Reject};
use crate::ids::{Incarnation, MemberId, MemberIncarnation};
use crate::message::Join;
use crate::outbox::Outbox;

/// The number of unanswered join retries after which a founder may create the group. An existing
/// group would have answered by then.
const QUIET_JOINS: u8 = 3;
/// The number of unanswered join requests after which the protocol reports that no group responds.
const UNANSWERED_JOINS: u8 = 40;

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Joining {
    request: Option<Join>,
    founders: BTreeMap<MemberId, (Incarnation, Join)>,
    /// The number of retries since a message from an existing group's leader last arrived.
    quiet: u8,
}

impl Joining {
    pub(crate) fn begin(&mut self, own: MemberIncarnation, request: Join) {
        *self = Self { request: Some(request), ..Self::default() };
        if request.founders > 0 {
            self.founders.insert(own.member, (own.incarnation, request));
        }
    }

    pub(crate) fn end(&mut self) {
        self.request = None;
        self.founders.clear();
    }

    /// The request that this member repeats until it is admitted.
    pub(crate) const fn request(&self) -> Option<Join> {
        self.request
    }

    pub(crate) fn on_retry(&mut self, out: &mut Outbox) {
        self.quiet = self.quiet.saturating_add(1);
        if self.quiet == UNANSWERED_JOINS {
            out.notify(Notice::Unanswered);
        }
    }

    pub(crate) const fn on_leader_heard(&mut self) {
        self.quiet = 0;
    }

    /// Whether requests have gone unanswered for long enough that this member may create the group.
    pub(crate) const fn is_quiet(&self) -> bool {
        self.quiet >= QUIET_JOINS
    }

    /// Stops waiting for an existing group to answer.
    pub(crate) const fn assume_quiet(&mut self) {
        self.quiet = QUIET_JOINS;
    }

    /// Records a fellow founder.
    pub(crate) fn add_founder(
        &mut self,
        from: MemberIncarnation,
        join: Join,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let expected = self.expected_founders();
        if expected == 0 || join.founders == 0 {
            return Err(Reject::Unasked);
        }
        if join.founders != expected {
            out.notify(Notice::OtherFounders { theirs: join.founders });
            return Err(Reject::Stranger);
        }
        let known = self.founders.get(&from.member);
        if known.is_some_and(|(incarnation, _)| *incarnation > from.incarnation) {
            return Err(Reject::Stale);
        }
        // One more than there should be shows that the number is wrong. Others need no room.
        if known.is_some() || self.founders.len() <= usize::from(expected) {
            self.founders.insert(from.member, (from.incarnation, join));
        }
        if self.founders.len() > usize::from(expected) {
            out.notify(Notice::OtherFounders { theirs: expected.saturating_add(1) });
        }
        Ok(())
    }

    /// The founders found so far, with their requests.
    pub(crate) fn founders(&self) -> impl Iterator<Item = (MemberIncarnation, Join)> {
        self.founders.iter().map(|(&member, &(incarnation, join))| {
            (MemberIncarnation { member, incarnation }, join)
        })
    }

    /// The members that together create the group, or none unless exactly the expected number is
    /// known.
    pub(crate) fn all_founders(&self) -> Vec<MemberIncarnation> {
        if self.founders.len() != usize::from(self.expected_founders()) {
            return Vec::new();
        }
        self.founders().map(|(founder, _)| founder).collect()
    }

    fn expected_founders(&self) -> u8 {
        self.request.map_or(0, |request| request.founders)
    }
}

#[cfg(test)]
mod tests {
    use super::super::member;
    use super::*;

    #[test]
    fn a_group_is_founded_only_by_exactly_the_expected_number() {
        let (mut joining, mut out) = (Joining::default(), Outbox::default());
        let join = Join { founders: 2, ..Join::default() };
        joining.begin(member(1), join);
        assert_eq!(joining.all_founders(), []);
        let other_count = Join { founders: 3, ..join };
        assert_eq!(joining.add_founder(member(2), other_count, &mut out), Err(Reject::Stranger));
        joining.add_founder(member(2), join, &mut out).unwrap();
        assert_eq!(joining.all_founders(), [member(1), member(2)]);
        for surplus in 3..9 {
            joining.add_founder(member(surplus), join, &mut out).unwrap();
        }
        assert_eq!(joining.all_founders(), []);
        assert_eq!(joining.founders().count(), 3);
    }
}
