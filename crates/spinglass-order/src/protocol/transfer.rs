//! Snapshot transfer: requesting, providing and installing the application's state as of an entry.
//!
//! A member that needs the state follows the log all the same, so it misses nothing while the state
//! travels. Any state as of an entry that it holds, or the one before, will do.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::election::Role;
use super::state::Loading;
use super::{Outbox, Protocol};
use crate::event::{LogEvent, Notice, Reject};
use crate::ids::{Generation, Index, MemberIncarnation};
use crate::message::{Body, StateName};
use crate::outbox::Timer;
use crate::roster::Roster;

impl Protocol {
    /// Answers a snapshot request: provides a snapshot to a member, or replies `LeftOut` if the
    /// sender is no longer in the group.
    pub(super) fn on_need_state(
        &mut self,
        from: MemberIncarnation,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if !self.is_inside() || self.needs_state() || self.is_witness() {
            return Err(Reject::Unasked);
        }
        // A keeper must not forget the log before the view without it is committed. And a member
        // that lags, or has just restarted, may not know of its join yet.
        let is_committed = self.replica.is_view_committed();
        let is_out = match &self.role {
            Role::Sequencer(sequencer) => self.replica.committed() >= sequencer.opened,
            Role::Follower | Role::Candidate(_) => self.replica.latest().is_former(from, 0),
        };
        if self.replica.delivered().member(from).is_some() {
            self.provide(&[from], out);
        } else if is_committed && is_out && self.replica.latest().member(from).is_none() {
            out.send(from, self.replica.latest().generation, Body::LeftOut);
        }
        Ok(())
    }

    /// Sends `recipients` a `Welcome`, and has the application take a snapshot for them at the last
    /// delivered entry, or reuses one in progress.
    pub(super) fn provide(&mut self, recipients: &[MemberIncarnation], out: &mut Outbox) {
        let needs_state = |member: &MemberIncarnation| {
            self.replica.delivered().member(*member).is_some_and(|it| !it.is_lent)
        };
        let names_all =
            |roster: &Roster| recipients.iter().all(|member| roster.member(*member).is_some());
        let needs_any = recipients.iter().any(needs_state);
        let roster = match self.transfer.making() {
            Some(roster) if needs_any && names_all(roster) => roster.clone(),
            _ => self.replica.delivered().clone(),
        };
        for member in recipients.iter().filter(|member| **member != self.own) {
            out.send(*member, roster.generation, Body::Welcome(Box::new(roster.clone())));
        }
        let at = roster.at.index;
        if needs_any && self.transfer.make(roster) {
            self.deliveries.push(LogEvent::StateWanted { at });
        }
    }

    /// Offers a snapshot that the application has finished to the members and learners that need
    /// it.
    pub(super) fn on_state_made(&mut self, at: Index, state: Option<StateName>, out: &mut Outbox) {
        let is_for_members = self.transfer.on_made(at, state, out);
        if is_for_members && let Some(state) = state {
            out.send_all(self.replica.latest().generation, Body::Offer { at, state });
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
        let has_asked = wants_promotion || self.needs_state();
        let is_asked = self.joining.request().is_some() || (has_asked && self.is_known(from));
        if !is_asked {
            return Err(Reject::Unasked);
        }
        self.forget_group(out);
        Ok(())
    }

    /// Whether a peer is a member of the latest view, or the caller has explicitly chosen to trust
    /// it.
    pub(super) fn is_known(&self, peer: MemberIncarnation) -> bool {
        self.replica.latest().member(peer).is_some() || self.catch_up.trusted() == Some(peer)
    }

    /// Suspends deliveries and requests a snapshot, without which the application cannot continue.
    /// A leader steps down first.
    pub(super) fn need_state(&mut self, out: &mut Outbox) {
        if !self.is_inside() {
            return;
        }
        self.transfer.want();
        if self.is_sequencer() {
            self.step_down(out);
        }
        self.ask_for_state(out);
    }

    /// Whether this member is a witness: it has no application, and only keeps the log.
    #[must_use]
    pub fn is_witness(&self) -> bool {
        !self.is_learner()
            && self.replica.delivered().member(self.own).is_some_and(|own| own.is_lent)
    }

    /// Requests a snapshot from the next member in turn; no quorum is needed. Non-voters are asked
    /// too, since voters that have just restarted may all lack the state.
    pub(super) fn ask_for_state(&mut self, out: &mut Outbox) {
        out.set(Timer::Join, self.timeouts.join_every);
        let with_state = self.replica.latest().members.iter().filter(|member| !member.is_lent);
        let mut sources: Vec<MemberIncarnation> = with_state.map(|member| member.life).collect();
        sources.sort_by_key(|peer| !self.replica.latest().is_keeper(*peer));
        sources.extend(self.catch_up.trusted());
        if let Some(member) = self.transfer.next_source(sources, self.own) {
            let state_from = Some(self.transfer.oldest_useful(self.replica.delivered().at.index));
            let body =
                if self.is_learner() { Body::Follow { state_from } } else { Body::NeedState };
            out.send(member, self.replica.latest().generation, body);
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
        if !self.catch_up.is_asking()
            || !(self.replica.latest().is_keeper(from) || self.catch_up.trusted() == Some(from))
        {
            return Err(Reject::Unasked);
        }
        self.catch_up.end();
        if generation != self.replica.latest().generation && self.replica.committed() == Index(0) {
            // This member has only seen an attempt to found the group. Another one succeeded.
            self.forget_group(out);
            return Ok(());
        }
        // A state that was found meanwhile is of no use without the entries after it.
        if !self.transfer.is_wanted() {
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
        let delivered = self.replica.delivered().at.index;
        if !self.is_known(provider) || !self.transfer.accept(at, delivered) {
            return Err(Reject::Unasked);
        }
        out.stop(Timer::Join);
        out.notify(Notice::StateOffered { at, state, provider });
        Ok(())
    }

    /// Records that the application has loaded the snapshot at index `at`. Requests a newer one if
    /// the log has been compacted past it.
    pub(super) fn on_state(&mut self, at: Index, out: &mut Outbox) -> Result<(), Reject> {
        if self.transfer.loading() != Some(Loading::Fetching(at)) {
            return Err(Reject::Unasked);
        }
        if at < self.replica.delivered().at.index {
            // The log has moved on too far meanwhile. The application must not go back.
            self.need_state(out);
            return Err(Reject::Stale);
        }
        self.transfer.on_loaded(at);
        self.use_state(out);
        Ok(())
    }

    /// Resumes deliveries after the loaded snapshot, once its log index is committed at this
    /// member.
    pub(super) fn use_state(&mut self, out: &mut Outbox) {
        let Some(Loading::Loaded(at)) = self.transfer.loading() else { return };
        if at < self.replica.delivered().at.index {
            // The log has moved on too far meanwhile.
            self.need_state(out);
            return;
        }
        if at > self.replica.committed() {
            return;
        }
        let skips_packets = self.replica.deliver_through(at);
        self.promote_learner(out);
        if self.replica.delivered().member(self.own).is_none() && !self.is_learner() {
            // The state is from after the view without this member.
            self.forget_group(out);
            return;
        }
        if skips_packets {
            self.note_ready(out);
        }
        self.transfer.complete();
        // The state has all that the application has not taken yet.
        self.deliveries.discard();
        self.deliveries.forget_view();
        self.journal.restart();
        self.record_behind(self.replica.delivered().at.index, out);
        out.set(Timer::Join, self.timeouts.join_every);
        self.deliveries.push_view(self.replica.delivered());
        self.report(false, out);
    }
}
