//! Snapshot transfer: requesting, providing and installing the application's state as of an entry.
//!
//! A member that needs the state follows the log all the same, so it misses nothing while the state
//! travels. Any state as of an entry that it holds, or the one before, will do.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::election::Role;
use super::{Outbox, Protocol};
use crate::event::{LogEvent, Notice, Reject};
use crate::ids::{Generation, Index, MemberIncarnation};
use crate::message::{Body, StateName};
use crate::outbox::Timer;
use crate::roster::Roster;

/// The progress of a member's snapshot transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Loading {
    /// The member needs a snapshot, and is waiting for another member to offer one.
    Wanted,
    /// The snapshot at this log index is being fetched.
    Fetching(Index),
    /// The snapshot at this log index is loaded, but the local log does not have or has not
    /// committed that entry yet.
    Loaded(Index),
}

impl Protocol {
    /// Answers a snapshot request: provides a snapshot to a member, or replies `LeftOut` if the
    /// sender is no longer in the group.
    pub(super) fn on_need_state(
        &mut self,
        from: MemberIncarnation,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if !self.is_inside() || self.loading.is_some() || self.is_witness() {
            return Err(Reject::Unasked);
        }
        // A keeper must not forget the log before the view without it is committed. And a member
        // that lags, or has just restarted, may not know of its join yet.
        let is_committed = self.latest.since <= self.log.committed();
        let is_out = match &self.role {
            Role::Sequencer(sequencer) => self.log.committed() >= sequencer.opened,
            Role::Follower | Role::Candidate(_) => self.latest.is_former(from, 0),
        };
        if self.delivered.member(from).is_some() {
            self.provide(&[from], out);
        } else if is_committed && is_out && self.latest.member(from).is_none() {
            out.send(from, self.latest.generation, Body::LeftOut);
        }
        Ok(())
    }

    /// Sends `recipients` a `Welcome`, and has the application take a snapshot for them at the last
    /// delivered entry, or reuses one in progress.
    pub(super) fn provide(&mut self, recipients: &[MemberIncarnation], out: &mut Outbox) {
        let needs_state = |member: &MemberIncarnation| {
            self.delivered.member(*member).is_some_and(|it| !it.is_lent)
        };
        let names_all =
            |roster: &Roster| recipients.iter().all(|member| roster.member(*member).is_some());
        let needs_any = recipients.iter().any(needs_state);
        let made = self.making.take();
        let roster = match &made {
            Some(roster) if needs_any && names_all(roster) => roster.clone(),
            _ => self.delivered.clone(),
        };
        for member in recipients.iter().filter(|member| **member != self.own) {
            out.send(*member, roster.generation, Body::Welcome(Box::new(roster.clone())));
        }
        if !needs_any {
            self.making = made;
            return;
        }
        if made.as_ref() != Some(&roster) {
            self.due.push_back(LogEvent::StateWanted { at: roster.at.index });
        }
        self.making = Some(roster);
    }

    /// Offers a snapshot that the application has finished to the members and learners that need
    /// it.
    pub(super) fn on_state_made(&mut self, at: Index, state: Option<StateName>, out: &mut Outbox) {
        let is_for_learners = self.offer_to_learners(at, state, out) && self.making.is_none();
        self.making.take_if(|roster| roster.at.index <= at);
        if let Some(state) = state.filter(|_| !is_for_learners) {
            out.send_all(self.latest.generation, Body::Offer { at, state });
        }
    }

    /// Processes `LeftOut` by discarding the group's state: the group has removed this member, and
    /// compacted the entries that say so.
    pub(super) fn on_left_out(
        &mut self,
        from: MemberIncarnation,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let wants_promotion = self.learner.as_ref().is_some_and(|it| it.pending_join.is_some());
        let has_asked = wants_promotion || self.loading.is_some();
        let is_asked = self.pending_join.is_some() || (has_asked && self.is_known(from));
        if !is_asked {
            return Err(Reject::Unasked);
        }
        self.forget_group(out);
        Ok(())
    }

    /// Whether a peer is a member of the latest view, or the caller has explicitly chosen to trust
    /// it.
    pub(super) fn is_known(&self, peer: MemberIncarnation) -> bool {
        self.latest.member(peer).is_some() || self.trusted == Some(peer)
    }

    /// Suspends deliveries and requests a snapshot, without which the application cannot continue.
    /// A leader steps down first.
    pub(super) fn need_state(&mut self, out: &mut Outbox) {
        if !self.is_inside() {
            return;
        }
        self.loading = Some(Loading::Wanted);
        if self.is_sequencer() {
            self.step_down(out);
        }
        self.ask_for_state(out);
    }

    /// Whether this member is a witness: it has no application, and only keeps the log.
    #[must_use]
    pub fn is_witness(&self) -> bool {
        !self.is_learner() && self.delivered.member(self.own).is_some_and(|own| own.is_lent)
    }

    /// Requests a snapshot from the next member in turn; no quorum is needed. Non-voters are asked
    /// too, since voters that have just restarted may all lack the state.
    pub(super) fn ask_for_state(&mut self, out: &mut Outbox) {
        out.set(Timer::Join, self.timeouts.join_every);
        let with_state = self.latest.members.iter().filter(|member| !member.is_lent);
        let mut sources: Vec<MemberIncarnation> = with_state.map(|member| member.life).collect();
        sources.sort_by_key(|peer| !self.latest.is_keeper(*peer));
        sources.extend(self.trusted);
        if let Some(member) = self.state_source.next(sources, self.own) {
            let state_from = Some(self.delivered.at.index.max(self.given));
            let body =
                if self.is_learner() { Body::Follow { state_from } } else { Body::NeedState };
            out.send(member, self.latest.generation, body);
        }
    }

    /// Falls back to requesting a snapshot, because a voter has replied that it compacted the
    /// entries that this member lacks.
    pub(super) fn on_gone(
        &mut self,
        from: MemberIncarnation,
        generation: Generation,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if !self.is_asking || !(self.latest.is_keeper(from) || self.trusted == Some(from)) {
            return Err(Reject::Unasked);
        }
        self.note_answer();
        if generation != self.latest.generation && self.log.committed() == Index(0) {
            // This member has only seen an attempt to found the group. Another one succeeded.
            self.forget_group(out);
            return Ok(());
        }
        // A state that was found meanwhile is of no use without the entries after it.
        if self.loading != Some(Loading::Wanted) {
            self.need_state(out);
        }
        Ok(())
    }

    pub(super) fn on_offer(
        &mut self,
        provider: MemberIncarnation,
        at: Index,
        state: StateName,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let least = self.delivered.at.index.max(self.given);
        let is_wanted = self.loading == Some(Loading::Wanted) && at >= least;
        if !is_wanted || !self.is_known(provider) {
            return Err(Reject::Unasked);
        }
        self.loading = Some(Loading::Fetching(at));
        out.stop(Timer::Join);
        out.notify(Notice::StateOffered { at, state, provider });
        Ok(())
    }

    /// Records that the application has loaded the snapshot at index `at`. Requests a newer one if
    /// the log has been compacted past it.
    pub(super) fn on_state(&mut self, at: Index, out: &mut Outbox) -> Result<(), Reject> {
        if self.loading != Some(Loading::Fetching(at)) {
            return Err(Reject::Unasked);
        }
        if at < self.delivered.at.index {
            // The log has moved on too far meanwhile. The application must not go back.
            self.need_state(out);
            return Err(Reject::Stale);
        }
        self.loading = Some(Loading::Loaded(at));
        self.given = at;
        self.use_state(out);
        Ok(())
    }

    /// Resumes deliveries after the loaded snapshot, once its log index is committed at this
    /// member.
    pub(super) fn use_state(&mut self, out: &mut Outbox) {
        let Some(Loading::Loaded(at)) = self.loading else { return };
        if at < self.delivered.at.index {
            // The log has moved on too far meanwhile.
            self.need_state(out);
            return;
        }
        if at > self.log.committed() {
            return;
        }
        for entry in self.log.between(self.delivered.at.index, at) {
            self.delivered.apply(entry);
        }
        self.promote_learner(out);
        if self.delivered.member(self.own).is_none() && !self.is_learner() {
            // The state is from after the view without this member.
            self.forget_group(out);
            return;
        }
        if self.ready.at.index < at {
            // Packets before the state are of no use.
            self.ready = self.delivered.clone();
            self.note_ready(out);
        }
        self.loading = None;
        // The state has all that the application has not taken yet.
        self.due.clear();
        (self.making, self.learner_snapshot) = (None, None);
        self.delivered_view = 0;
        self.journal.restart();
        self.record_behind(self.delivered.at.index, out);
        out.set(Timer::Join, self.timeouts.join_every);
        self.deliver_view();
        self.report(false, out);
    }
}
