//! Learners: they get the group's state and all deliveries, and are in no view. The group does not
//! know them, so there may be thousands.
//!
//! ```text
//!  learner   ──follow──▶ the sequencer, once a message from it has arrived
//!  sequencer ──welcome: the members──▶ learner
//!  learner   ──follow, with a state──▶ P, one of them
//!  P         ──welcome: the group as of entry 41; its state is there──▶ learner
//! ```
//!
//! From then on a learner receives the log as members do. It may ask to join, and is a member from
//! the view that adds it.
//!
//! Invariants: a learner holds nothing for others, and takes no part in elections. A member makes
//! one state for learners between two of its heartbeats, however many ask.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::time::Duration;

use super::replication::Rotation;
use super::{Outbox, Protocol};
use crate::event::{LogEvent, Reject};
use crate::ids::{Index, MemberIncarnation};
use crate::message::{Body, Join, StateName};
use crate::outbox::Timer;
use crate::roster::{MEMBERS_MAX, Roster};

/// Maximum number of learners that may wait while this member takes a snapshot. Further ones must
/// ask another member.
const WAITING_MAX: usize = 256;

/// The extra state of a learner, which follows the log without being a member of the group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Learner {
    /// The leader that the learner will ask for the group's membership, until it has begun to
    /// follow the log.
    sequencer: Option<MemberIncarnation>,
    /// The member that the learner has asked for its initial snapshot.
    provider: Option<MemberIncarnation>,
    /// The learner's join request, if it wants to become a member.
    pub(super) pending_join: Option<Join>,
}

/// A recent snapshot of the application's state, shared among the learners that ask for one.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct LearnerSnapshot {
    /// The group's membership at the snapshot's log index.
    roster: Roster,
    /// The snapshot's hash and size, or `None` while it is still being taken.
    state: Option<StateName>,
    waiting: Vec<MemberIncarnation>,
}

impl Protocol {
    /// Makes this member a learner, which starts to follow the group once a message from its leader
    /// arrives.
    pub(super) fn become_learner(&mut self) -> Result<(), Reject> {
        if self.is_inside() || self.pending_join.is_some() {
            return Err(Reject::Unasked);
        }
        self.learner = Some(Learner::default());
        // Each learner asks the members in another order.
        let start = Rotation(self.own.member.0.iter().copied().map(usize::from).sum());
        (self.entry_source, self.state_source) = (start, start);
        Ok(())
    }

    /// Whether this is a learner, which is in no view.
    #[must_use]
    pub const fn is_learner(&self) -> bool {
        self.learner.is_some()
    }

    /// Records the leader that this new learner will contact after a random delay, so that many
    /// learners do not all ask at once.
    pub(super) fn note_sequencer(&mut self, sequencer: MemberIncarnation, out: &mut Outbox) {
        let Some(learner) = &mut self.learner else { return };
        if learner.sequencer.replace(sequencer).is_none() {
            let spread = self.timeouts.join_every;
            let least = if learner.provider.is_some() { spread } else { Duration::ZERO };
            out.set_about(Timer::Join, least, spread);
        }
    }

    /// Sends or retries this learner's pending requests: for the membership, for promotion to
    /// member, or for a snapshot.
    pub(super) fn on_learner_timer(&mut self, out: &mut Outbox) {
        let is_inside = self.is_inside();
        let Some(learner) = &mut self.learner else { return };
        if let Some(sequencer) = learner.sequencer.take().filter(|_| !is_inside) {
            learner.provider = None;
            out.send(sequencer, self.latest.generation, Body::Follow { state_from: None });
        }
        if let Some(pending_join) = learner.pending_join {
            // A full group admits no member, and all would receive the requests.
            if self.latest.members.len() < MEMBERS_MAX {
                out.send_all(self.latest.generation, Body::Join(pending_join));
            }
            out.set(Timer::Join, self.timeouts.join_every);
        }
        if self.loading.is_some() {
            self.ask_for_state(out);
        }
    }

    /// Makes a new learner request a snapshot from a member of `roster`. Returns `false` and does
    /// nothing if `from` is already its provider, or if this is no new learner.
    pub(super) fn choose_provider(
        &mut self,
        from: MemberIncarnation,
        roster: &Roster,
        out: &mut Outbox,
    ) -> bool {
        let has_not_asked = |learner: &Learner| learner.provider != Some(from);
        if self.is_inside() || !self.learner.as_ref().is_some_and(has_not_asked) {
            return false;
        }
        let with_state = roster.members.iter().filter(|member| !member.is_lent);
        let provider =
            self.state_source.next(with_state.map(|member| member.life).collect(), self.own);
        self.learner = Some(Learner { provider, ..Learner::default() });
        if let Some(provider) = provider {
            out.send(provider, roster.generation, Body::Follow { state_from: Some(Index(0)) });
        }
        true
    }

    /// Becomes a member if the last delivered view has granted this learner's join request.
    pub(super) fn promote_learner(&mut self, out: &mut Outbox) {
        let own = self.delivered.member(self.own);
        let is_in_view = own.is_some_and(|own| own.attempt == self.attempt);
        if self.learner.take_if(|learner| learner.pending_join.is_some() && is_in_view).is_some() {
            self.send_follower_heartbeat(out);
        }
    }

    /// Sends a learner the group's membership and, if `state_from` is set, offers it a snapshot
    /// taken at that log index or later.
    pub(super) fn on_follow(
        &mut self,
        from: MemberIncarnation,
        state_from: Option<Index>,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let has_state = self.loading.is_none() && !self.is_witness();
        if self.delivered.view == 0 || self.is_learner() || (state_from.is_some() && !has_state) {
            return Err(Reject::Unasked);
        }
        let welcome = |roster: &Roster, out: &mut Outbox| {
            out.send(from, roster.generation, Body::Welcome(Box::new(roster.clone())));
        };
        let Some(least) = state_from else {
            welcome(&self.delivered, out);
            return Ok(());
        };
        let at = self.delivered.at.index;
        if self.learner_snapshot.is_none() && at >= least {
            self.due.push_back(LogEvent::StateWanted { at });
            let roster = self.delivered.clone();
            self.learner_snapshot =
                Some(Box::new(LearnerSnapshot { roster, state: None, waiting: Vec::new() }));
        }
        let is_fit = |it: &&mut Box<LearnerSnapshot>| it.roster.at.index >= least;
        let learner_snapshot =
            self.learner_snapshot.as_mut().filter(is_fit).ok_or(Reject::Stale)?;
        if learner_snapshot.waiting.len() >= WAITING_MAX {
            return Err(Reject::Unasked);
        }
        welcome(&learner_snapshot.roster, out);
        learner_snapshot.waiting.push(from);
        learner_snapshot.offer(out);
        Ok(())
    }

    /// Offers the finished snapshot at index `at` to the learners that wait for it. Returns whether
    /// it was taken for learners.
    pub(super) fn offer_to_learners(
        &mut self,
        at: Index,
        state: Option<StateName>,
        out: &mut Outbox,
    ) -> bool {
        let is_it = |it: &&mut Box<LearnerSnapshot>| it.roster.at.index == at && it.state.is_none();
        let Some(learner_snapshot) = self.learner_snapshot.as_mut().filter(is_it) else {
            return false;
        };
        learner_snapshot.state = state;
        learner_snapshot.offer(out);
        true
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
