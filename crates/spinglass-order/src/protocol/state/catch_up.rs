//! A member's request for the log entries that it lacks. At most one is under way.

use alloc::vec::Vec;

use super::rotation::Rotation;
use crate::ids::MemberIncarnation;

/// The number of unanswered requests after which the known voters count as gone.
const UNANSWERED_MAX: u8 = 30;

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct CatchUp {
    is_asking: bool,
    /// The number of consecutive requests that have gone unanswered.
    unanswered: u8,
    source: Rotation,
    /// A leader whose election this member cannot verify, but which the caller has chosen to trust.
    trusted: Option<MemberIncarnation>,
}

impl CatchUp {
    pub(crate) const fn is_asking(&self) -> bool {
        self.is_asking
    }

    /// Returns `false` if a request is already under way.
    pub(crate) const fn begin(&mut self) -> bool {
        !core::mem::replace(&mut self.is_asking, true)
    }

    /// Ends the request, because it was answered or is no longer needed.
    pub(crate) const fn end(&mut self) {
        self.is_asking = false;
        self.unanswered = 0;
    }

    pub(crate) fn on_timeout(&mut self) {
        self.unanswered = self.unanswered.saturating_add(1).min(UNANSWERED_MAX);
    }

    /// An answer without news counts as none: members that were dropped together must not take
    /// each other's word for the group's.
    pub(crate) const fn on_stale_answer(&mut self) {
        self.is_asking &= self.unanswered < UNANSWERED_MAX;
    }

    /// Whether too many requests went unanswered. If so, the count begins again.
    pub(crate) const fn take_abandoned(&mut self) -> bool {
        if self.unanswered < UNANSWERED_MAX {
            return false;
        }
        self.unanswered = 0;
        true
    }

    pub(crate) fn scatter_sources(&mut self, own: MemberIncarnation) {
        self.source = Rotation::scattered(own);
    }

    pub(crate) fn next_source(
        &mut self,
        sources: Vec<MemberIncarnation>,
        own: MemberIncarnation,
    ) -> Option<MemberIncarnation> {
        self.source.next(sources, own)
    }

    pub(crate) const fn trusted(&self) -> Option<MemberIncarnation> {
        self.trusted
    }

    pub(crate) const fn trust(&mut self, leader: Option<MemberIncarnation>) {
        self.trusted = leader;
    }
}

#[cfg(test)]
mod tests {
    use super::super::member;
    use super::*;

    #[test]
    fn answers_without_news_do_not_hide_that_the_voters_are_gone() {
        let mut catch_up = CatchUp::default();
        assert!(catch_up.begin() && !catch_up.begin());
        for _ in 0..UNANSWERED_MAX {
            assert!(catch_up.is_asking() && !catch_up.take_abandoned());
            catch_up.on_timeout();
            catch_up.on_stale_answer();
        }
        assert!(!catch_up.is_asking());
        assert!(catch_up.take_abandoned() && !catch_up.take_abandoned());
    }

    #[test]
    fn each_other_member_is_asked_in_turn() {
        let mut catch_up = CatchUp::default();
        let mut next = || catch_up.next_source([1, 2, 3].map(member).into(), member(2));
        assert_eq!([next(), next(), next()], [1, 3, 1].map(|it| Some(member(it))));
    }
}
