//! Learners: they get the group's state and all deliveries, and are in no view. The group does not
//! know them, so there may be thousands.
//!
//! ```text
//!  learner   ──follow──▶ the sequencer, once it is heard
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
use crate::event::{Delivery, Reject};
use crate::ids::{Index, Life};
use crate::message::{Body, Join, StateName};
use crate::outbox::Timer;
use crate::roster::{MEMBERS_MAX, Roster};

/// Learners that wait while a state is made. Further ones ask another member.
const WAITING_MAX: usize = 256;

/// The state of a learner beyond that of a member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Learner {
    /// The sequencer that the learner asks next, while it is outside.
    sequencer: Option<Life>,
    /// The member that the learner has asked for the first state.
    provider: Option<Life>,
    /// The learner's join request, if it wants to become a member.
    pub(super) pending_join: Option<Join>,
}

/// The state that a member has lately made for learners.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct LearnerSnapshot {
    /// The group as of its entry.
    roster: Roster,
    /// `None` while the host makes it.
    state: Option<StateName>,
    waiting: Vec<Life>,
}

impl Protocol {
    /// Begins to follow the group, once a message from its sequencer arrives.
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

    /// Notes a sequencer while this learner is outside. A crowd asks it one after the other.
    pub(super) fn note_sequencer(&mut self, sequencer: Life, out: &mut Outbox) {
        let Some(learner) = &mut self.learner else { return };
        if learner.sequencer.replace(sequencer).is_none() {
            let spread = self.timeouts.join_every;
            let least = if learner.provider.is_some() { spread } else { Duration::ZERO };
            out.set_about(Timer::Join, least, spread);
        }
    }

    /// Repeats what this learner asks for.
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

    /// Asks a member of a group for its state, unless this learner has asked the sender for one.
    /// Returns whether it did.
    pub(super) fn choose_provider(
        &mut self,
        from: Life,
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

    /// Sends a learner the roster, and gives it a state as of the entry `state_from` or a later
    /// one.
    pub(super) fn on_follow(
        &mut self,
        from: Life,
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
            self.due.push_back(Delivery::StateWanted { at });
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

    /// Offers a state that the host made to the learners that wait for it. Returns whether it was
    /// made for them.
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
    /// Offers the state to all that wait, if it is made.
    fn offer(&mut self, out: &mut Outbox) {
        let Some(state) = self.state else { return };
        for learner in self.waiting.drain(..) {
            let offer = Body::Offer { at: self.roster.at.index, state };
            out.send(learner, self.roster.generation, offer);
        }
    }
}
