//! The term and the vote in it.
//!
//! Invariant: a member votes at most once in a term, also if it has gone back to an earlier one.

use crate::codec::records::HardState;
use crate::ids::{MemberIncarnation, Term};
use crate::message::{Intent, Message};

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Ballot {
    /// The term in which this member last voted, or whose sequencer it followed.
    term: Term,
    abandoned_term: Term,
    /// The candidate that this member voted for in `term`.
    voted_for: Option<(MemberIncarnation, Intent)>,
    /// An outgoing vote and its recipient, held back until the vote has been synced to disk.
    withheld: Option<(MemberIncarnation, Message)>,
}

impl Ballot {
    pub(crate) fn restored(HardState { term, voted_for }: HardState) -> Self {
        Self { term, voted_for, ..Self::default() }
    }

    pub(crate) const fn term(&self) -> Term {
        self.term
    }

    /// The highest term from which this member, as a non-voter, went back to an earlier term. It
    /// may have voted in that term, so it votes only in later ones and, once a voter, acknowledges
    /// no leader of an earlier one.
    pub(crate) const fn abandoned_term(&self) -> Term {
        self.abandoned_term
    }

    pub(crate) fn has_voted_for(&self, candidate: MemberIncarnation, intent: Intent) -> bool {
        self.voted_for == Some((candidate, intent))
    }

    /// Adopts `term` without a vote if it is later than the current one, and returns whether it is.
    pub(crate) fn enter(&mut self, term: Term) -> bool {
        if term <= self.term {
            return false;
        }
        self.term = term;
        self.voted_for = None;
        true
    }

    /// Abandons the current term for an earlier one.
    pub(crate) fn go_back(&mut self, term: Term) {
        self.abandoned_term = self.abandoned_term.max(self.term);
        self.term = term;
        self.voted_for = None;
    }

    pub(crate) const fn vote(&mut self, candidate: MemberIncarnation, intent: Intent) {
        self.voted_for = Some((candidate, intent));
    }

    /// Forgets for whom this member voted. It then casts no vote in this term any more.
    pub(crate) const fn forget_vote(&mut self) {
        self.voted_for = None;
    }

    /// The part that must be on disk before a vote leaves.
    pub(crate) fn hard_state(&self) -> HardState {
        if self.abandoned_term > self.term {
            return HardState { term: self.abandoned_term, voted_for: None };
        }
        HardState { term: self.term, voted_for: self.voted_for }
    }

    pub(crate) fn withhold(&mut self, to: MemberIncarnation, vote: Message) {
        self.withheld = Some((to, vote));
    }

    pub(crate) const fn take_withheld(&mut self) -> Option<(MemberIncarnation, Message)> {
        self.withheld.take()
    }
}

#[cfg(test)]
mod tests {
    use super::super::member;
    use super::*;

    #[test]
    fn only_a_later_term_frees_the_vote() {
        let mut ballot = Ballot::default();
        assert!(ballot.enter(Term(2)));
        ballot.vote(member(1), Intent::Lead);
        assert!(!ballot.enter(Term(2)) && !ballot.enter(Term(1)));
        assert!(ballot.has_voted_for(member(1), Intent::Lead));
        assert!(ballot.enter(Term(3)));
        assert!(!ballot.has_voted_for(member(1), Intent::Lead));
    }

    #[test]
    fn an_abandoned_term_survives_a_restart() {
        let mut ballot = Ballot::default();
        ballot.enter(Term(7));
        ballot.go_back(Term(5));
        ballot.go_back(Term(4));
        assert_eq!(ballot.term(), Term(4));
        assert_eq!(Ballot::restored(ballot.hard_state()).term(), Term(7));
    }
}
