//! The snapshot that a member loads, and those that it makes for others.
//!
//! Invariant: the application never loads a snapshot that is older than its last one.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::rotation::Rotation;
use crate::event::Reject;
use crate::ids::{Index, MemberIncarnation};
use crate::message::{Body, StateName};
use crate::outbox::Outbox;
use crate::roster::Roster;

/// The number of learners that may wait while this member takes a snapshot. Further ones must ask
/// another member.
const WAITING_MAX: usize = 256;

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Transfer {
    loading: Option<Loading>,
    /// The log index of the last snapshot that the application loaded.
    loaded: Index,
    /// If requests for entries shared this, alternating ones could always pick the same member.
    source: Rotation,
    /// The membership at the snapshot that the application is taking for other members.
    making: Option<Roster>,
    /// Kept until this member's next heartbeat.
    for_learners: Option<Box<LearnerSnapshot>>,
}

/// The progress of a snapshot on its way to this member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Loading {
    /// The member needs a snapshot, and is waiting for another member to offer one.
    Wanted,
    /// The snapshot at this log index is being fetched.
    Fetching(Index),
    /// The snapshot at this log index is loaded, but the local log does not have or has not
    /// committed that entry yet.
    Loaded(Index),
}

/// A recent snapshot, shared among the learners that ask for one.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct LearnerSnapshot {
    /// The group's membership at the snapshot's log index.
    roster: Roster,
    /// The snapshot's hash and size, or `None` while it is still being taken.
    state: Option<StateName>,
    waiting: Vec<MemberIncarnation>,
}

impl Transfer {
    /// Nothing is delivered while this is `Some`.
    pub(crate) const fn loading(&self) -> Option<Loading> {
        self.loading
    }

    pub(crate) fn is_wanted(&self) -> bool {
        self.loading == Some(Loading::Wanted)
    }

    pub(crate) const fn want(&mut self) {
        self.loading = Some(Loading::Wanted);
    }

    /// The oldest snapshot that is of use to a member that has `delivered` up to this entry.
    pub(crate) fn oldest_useful(&self, delivered: Index) -> Index {
        delivered.max(self.loaded)
    }

    /// Begins to fetch an offered snapshot. Returns `false` if none is wanted, or it is too old.
    pub(crate) fn accept(&mut self, at: Index, delivered: Index) -> bool {
        if !self.is_wanted() || at < self.oldest_useful(delivered) {
            return false;
        }
        self.loading = Some(Loading::Fetching(at));
        true
    }

    pub(crate) const fn on_loaded(&mut self, at: Index) {
        self.loading = Some(Loading::Loaded(at));
        self.loaded = at;
    }

    /// Goes on from the entry `at` without a snapshot, as a witness does.
    pub(crate) const fn skip_to(&mut self, at: Index) {
        self.loading = Some(Loading::Loaded(at));
    }

    pub(crate) const fn stop_loading(&mut self) {
        self.loading = None;
    }

    /// Ends the transfer. The application's state is replaced, so no snapshot of it will come.
    pub(crate) fn complete(&mut self) {
        self.loading = None;
        self.making = None;
        self.for_learners = None;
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

    /// The membership at the snapshot that the application is taking for other members.
    pub(crate) const fn making(&self) -> Option<&Roster> {
        self.making.as_ref()
    }

    /// Returns whether the application must take a snapshot: it is not at that one already.
    pub(crate) fn make(&mut self, roster: Roster) -> bool {
        let is_new = self.making.as_ref() != Some(&roster);
        self.making = Some(roster);
        is_new
    }

    /// Like [`make`](Self::make), for learners, which share the snapshot that exists.
    pub(crate) fn make_for_learners(&mut self, roster: &Roster) -> bool {
        if self.for_learners.is_some() {
            return false;
        }
        let snapshot = LearnerSnapshot { roster: roster.clone(), state: None, waiting: Vec::new() };
        self.for_learners = Some(Box::new(snapshot));
        true
    }

    /// Welcomes a learner, and offers it the shared snapshot once that is taken.
    pub(crate) fn serve_learner(
        &mut self,
        learner: MemberIncarnation,
        oldest_useful: Index,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let snapshot = self.for_learners.as_mut().filter(|it| it.roster.at.index >= oldest_useful);
        let snapshot = snapshot.ok_or(Reject::Stale)?;
        if snapshot.waiting.len() >= WAITING_MAX {
            return Err(Reject::Unasked);
        }
        let welcome = Body::Welcome(Box::new(snapshot.roster.clone()));
        out.send(learner, snapshot.roster.generation, welcome);
        snapshot.waiting.push(learner);
        snapshot.offer(out);
        Ok(())
    }

    pub(crate) fn expire_for_learners(&mut self) {
        self.for_learners = None;
    }

    /// Offers a finished snapshot to the learners that wait for it. Returns whether members may
    /// need it too.
    pub(crate) fn on_made(
        &mut self,
        at: Index,
        state: Option<StateName>,
        out: &mut Outbox,
    ) -> bool {
        let mut is_for_members = true;
        if let Some(snapshot) = &mut self.for_learners
            && snapshot.roster.at.index == at
            && snapshot.state.is_none()
        {
            snapshot.state = state;
            snapshot.offer(out);
            is_for_members = self.making.is_some();
        }
        self.making.take_if(|roster| roster.at.index <= at);
        is_for_members
    }
}

impl LearnerSnapshot {
    /// Sends an offer of the snapshot to every waiting learner, if it has been taken by now.
    fn offer(&mut self, out: &mut Outbox) {
        let Some(state) = self.state else { return };
        for learner in self.waiting.drain(..) {
            let offer = Body::Offer { at: self.roster.at.index, state };
            out.send(learner, self.roster.generation, offer);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::member;
    use super::*;

    #[test]
    fn no_snapshot_is_accepted_unasked_or_before_the_last_one() {
        let mut transfer = Transfer::default();
        assert!(!transfer.accept(Index(9), Index(0)));
        transfer.want();
        assert!(transfer.accept(Index(9), Index(0)));
        transfer.on_loaded(Index(9));
        transfer.want();
        assert!(!transfer.accept(Index(8), Index(0)));
        assert!(!transfer.accept(Index(10), Index(11)));
        assert!(transfer.accept(Index(9), Index(0)));
    }

    #[test]
    fn learners_share_one_snapshot_and_only_so_many_wait_for_it() {
        let (mut transfer, mut out) = (Transfer::default(), Outbox::default());
        assert!(transfer.make_for_learners(&Roster::default()));
        assert!(!transfer.make_for_learners(&Roster::default()));
        assert_eq!(transfer.serve_learner(member(1), Index(1), &mut out), Err(Reject::Stale));
        for _ in 0..WAITING_MAX {
            transfer.serve_learner(member(1), Index(0), &mut out).unwrap();
        }
        assert_eq!(transfer.serve_learner(member(1), Index(0), &mut out), Err(Reject::Unasked));
        assert!(!transfer.on_made(Index(0), None, &mut out));
    }
}
