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
use core::time::Duration;

use super::{Outbox, Protocol};
use crate::event::{LogEvent, Reject};
use crate::ids::{Index, MemberIncarnation};
use crate::message::{Body, Join};
use crate::outbox::Timer;
use crate::roster::{MEMBERS_MAX, Roster};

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

impl Protocol {
    /// Makes this member a learner, which starts to follow the group once a message from its leader
    /// arrives.
    pub(super) fn become_learner(&mut self) -> Result<(), Reject> {
        if self.is_inside() || self.joining.request().is_some() {
            return Err(Reject::Unasked);
        }
        self.learner = Some(Learner::default());
        // Each learner asks the members in another order.
        self.catch_up.scatter_sources(self.own);
        self.transfer.scatter_sources(self.own);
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
            out.send(
                sequencer,
                self.replica.latest().generation,
                Body::Follow { state_from: None },
            );
        }
        if let Some(pending_join) = learner.pending_join {
            // A full group admits no member, and all would receive the requests.
            if self.replica.latest().members.len() < MEMBERS_MAX {
                out.send_all(self.replica.latest().generation, Body::Join(pending_join));
            }
            out.set(Timer::Join, self.timeouts.join_every);
        }
        if self.needs_state() {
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
            self.transfer.next_source(with_state.map(|member| member.life).collect(), self.own);
        self.learner = Some(Learner { provider, ..Learner::default() });
        if let Some(provider) = provider {
            out.send(provider, roster.generation, Body::Follow { state_from: Some(Index(0)) });
        }
        true
    }

    /// Becomes a member if the last delivered view has granted this learner's join request.
    pub(super) fn promote_learner(&mut self, out: &mut Outbox) {
        let own = self.replica.delivered().member(self.own);
        let is_in_view = own.is_some_and(|own| own.attempt == self.tenure.attempt());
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
        let has_state = !self.needs_state() && !self.is_witness();
        if self.replica.delivered().view == 0
            || self.is_learner()
            || (state_from.is_some() && !has_state)
        {
            return Err(Reject::Unasked);
        }
        let delivered = self.replica.delivered();
        let Some(oldest_useful) = state_from else {
            out.send(from, delivered.generation, Body::Welcome(Box::new(delivered.clone())));
            return Ok(());
        };
        let at = delivered.at.index;
        if at >= oldest_useful && self.transfer.make_for_learners(delivered) {
            self.deliveries.push(LogEvent::StateWanted { at });
        }
        self.transfer.serve_learner(from, oldest_useful, out)
    }
}
