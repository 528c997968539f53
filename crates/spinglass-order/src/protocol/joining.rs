//! Founding (bootstrapping), joining and leaving a group.
//!
//! ```text
//!  joiner    ──join──▶ all                   until it is answered
//!  sequencer ──view 8: joiner, state from P──▶ all
//!  P         ──welcome: the group as of view 8──▶ joiner     follows the log from here on
//!  P         ──the state as of view 8 is there──▶ all        the joiner fetches it
//! ```
//!
//! A group is founded once all its founders are known to each other, and most of them vote for one.
//! Their number must be the true one: two majorities of it have a founder in common.

use core::time::Duration;

use super::election::Role;
use super::state::Replica;
use super::{Outbox, Protocol};
use crate::event::{Notice, Reject};
use crate::ids::{Index, MemberIncarnation};
use crate::message::{Body, Join};
use crate::outbox::Timer;
use crate::roster::{KEEPERS_MAX, MEMBERS_MAX, Member as ViewMember, Roster};

impl Protocol {
    /// Starts multicasting join requests, as a founder if that is requested and allowed. For a
    /// learner, requests promotion to member.
    pub(super) fn join(&mut self, join: Join, out: &mut Outbox) -> Result<(), Reject> {
        let is_inside = self.is_inside();
        if let Some(learner) = self.learner.as_mut().filter(|_| is_inside) {
            let (attempt, stream) = (self.tenure.attempt(), self.tenure.stream());
            learner.pending_join =
                Some(Join { founders: 0, is_lent: false, attempt, stream, ..join });
            self.on_learner_timer(out);
            return Ok(());
        }
        if is_inside || usize::from(join.founders) > KEEPERS_MAX {
            return Err(Reject::Unasked);
        }
        self.learner = None;
        // A member that was dropped from a group must not found another: the first may live on.
        let may_found = !self.journal.is_bound() && !join.is_lent;
        let may_found = may_found && self.eligibility.may_keep(self.own);
        let founders = if may_found { join.founders } else { 0 };
        let join =
            Join { founders, attempt: self.tenure.attempt(), stream: self.tenure.stream(), ..join };
        self.joining.begin(self.own, join);
        self.ask_to_join(join, out);
        Ok(())
    }

    /// Founds the group without waiting for an existing one to answer, if this is its sole founder.
    pub(crate) fn found_now(&mut self, out: &mut Outbox) {
        if self.joining.request().is_some_and(|pending_join| pending_join.founders == 1) {
            self.joining.assume_quiet();
            self.on_election_timeout(out);
        }
    }

    /// Whether this member is waiting to join an existing group, and is not one of its founders.
    pub(crate) fn waits_for_welcome(&self) -> bool {
        self.joining.request().is_some_and(|pending_join| pending_join.founders == 0)
    }

    fn ask_to_join(&self, join: Join, out: &mut Outbox) {
        out.send_all(self.replica.latest().generation, Body::Join(join));
        out.set(Timer::Join, self.timeouts.join_every);
    }

    pub(super) fn on_join_timer(&mut self, out: &mut Outbox) {
        if self.is_learner() {
            self.on_learner_timer(out);
        } else if self.tenure.is_leaving() {
            out.send_all(self.replica.latest().generation, Body::Leave);
            out.set(Timer::Join, self.timeouts.join_every);
        } else if let Some(pending_join) = self.joining.request() {
            self.joining.on_retry(out);
            if self.joining.is_quiet() && self.role == Role::Follower {
                out.set_about(Timer::Claim, Duration::ZERO, self.timeouts.claim_spread);
            }
            self.ask_to_join(pending_join, out);
        } else if self.needs_state() {
            self.ask_for_state(out);
        } else {
            self.ask_for_stream(out);
        }
    }

    /// Repeats this founder's join request while the first view is uncommitted. Other founders may
    /// have restarted before learning of that view, and be waiting for all founders.
    pub(super) fn announce_founder(&self, out: &mut Outbox) {
        let Some(own) = self.replica.latest().member(self.own) else { return };
        if self.replica.latest().view != 1 || self.replica.committed() > Index(0) {
            return;
        }
        let founders = u8::try_from(self.replica.latest().members.len()).unwrap_or(u8::MAX);
        let (place, next, stream) = (own.place, own.next, own.stream);
        let join =
            Join { founders, place, next, stream, attempt: self.tenure.attempt(), is_lent: false };
        out.send_all(self.replica.latest().generation, Body::Join(join));
    }

    /// Processes a join request: the leader queues the sender for the next view, and a member that
    /// is still creating the group records a fellow founder.
    pub(super) fn on_join(
        &mut self,
        from: MemberIncarnation,
        join: Join,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if self.joining.request().is_some() {
            return self.joining.add_founder(from, join, out);
        }
        let has_later = |member: &ViewMember| {
            member.life.member == from.member && member.life.incarnation > from.incarnation
        };
        if self.replica.latest().members.iter().any(has_later) {
            return Err(Reject::Stale);
        }
        if self.replica.latest().is_former(from, join.attempt) {
            // It was left out before it was welcomed, or this message is late.
            if self.is_sequencer() && self.replica.is_view_committed() {
                out.send(from, self.replica.latest().generation, Body::LeftOut);
            }
            return Err(Reject::Stale);
        }
        let Role::Sequencer(sequencer) = &mut self.role else { return Err(Reject::Unasked) };
        if let Some(member) = self.replica.latest().member(from) {
            if join.attempt <= member.attempt {
                // Perhaps it was not welcomed yet.
                let may_help =
                    !self.needs_state() && self.replica.delivered().member(from).is_some();
                if join.attempt < member.attempt || !may_help {
                    return Err(Reject::Stale);
                }
                self.provide(&[from], out);
                return Ok(());
            }
            // It lost its state, so it gets a new member index.
            sequencer.leaving.insert(member.seat);
        }
        let known = sequencer.joins.get(&from);
        if known.map_or(sequencer.joins.len() >= MEMBERS_MAX, |it| it.attempt > join.attempt) {
            return Err(Reject::Unasked);
        }
        sequencer.joins.insert(from, join);
        self.note_change(out);
        Ok(())
    }

    /// Ends the join phase and starts following the log: from the position of `roster` if given,
    /// otherwise from the first entry.
    pub(super) fn begin(&mut self, roster: Option<Roster>, out: &mut Outbox) {
        out.stop(Timer::Join);
        if let Some(roster) = roster {
            self.enter(roster.at.epoch.max(roster.opened.0));
            self.replica = Replica::starting(roster);
            self.journal.restart();
            self.transfer.stop_loading();
            if self.is_witness() {
                self.record_behind(self.replica.delivered().at.index, out);
            } else {
                self.transfer.want();
                // The offer may have overtaken the welcome. Then this member asks for another one.
                out.set(Timer::Join, self.timeouts.join_every);
            }
        }
        self.joining.end();
        self.catch_up.end();
        self.follow_streams(out);
    }

    /// Asks the runtime to report packet arrivals for every member's stream, and starts the
    /// heartbeat and leader timeout timers.
    pub(super) fn follow_streams(&self, out: &mut Outbox) {
        let next =
            self.replica.delivered().members.iter().map(|member| (member.sender(), member.next));
        out.notify(Notice::Following(next.collect()));
        out.set(Timer::Word, self.settings.idle_beat);
        out.set(Timer::Trust, self.timeouts.idle_silence);
    }

    /// Processes a `Welcome`: adopts its membership and starts following the log at its position,
    /// unless this member's log already reaches that far.
    pub(super) fn on_welcome(
        &mut self,
        from: MemberIncarnation,
        roster: Roster,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if self.choose_provider(from, &roster, out) {
            return Ok(());
        }
        let is_outside =
            self.joining.request().is_some() || (self.is_learner() && !self.is_inside());
        let is_asked = is_outside || self.transfer.is_wanted();
        let is_known = !self.is_inside() || self.is_known(from);
        let is_meant =
            roster.member(self.own).is_some_and(|own| own.attempt == self.tenure.attempt());
        if !is_asked || !is_known || !(is_meant || self.is_learner()) {
            return Err(Reject::Unasked);
        }
        if self.replica.log().has(roster.at) {
            // The sender has delivered this entry, so it is committed.
            self.commit(roster.at.index, out);
        }
        if roster.at.index > self.replica.latest().at.index {
            self.begin(Some(roster), out);
        } else if self.is_witness() {
            self.transfer.skip_to(roster.at.index);
            self.use_state(out);
        } else {
            // This member holds the log from an earlier entry on, and only waits for the state.
            out.set(Timer::Join, self.timeouts.state_wait);
        }
        Ok(())
    }

    /// Starts asking the leader to remove this member from the group. A sole member or a learner
    /// leaves at once.
    pub(super) fn leave(&mut self, out: &mut Outbox) {
        let is_alone = self.replica.latest().members.iter().all(|member| member.life == self.own);
        if !self.is_inside() || is_alone || self.is_learner() {
            let ends_group = self.is_inside() && is_alone && !self.is_learner();
            self.forget_group(out);
            if ends_group {
                self.journal.unbind();
            }
            return;
        }
        self.tenure.leave();
        self.before_leave(self.own, out);
        self.on_join_timer(out);
        self.note_change(out);
    }

    pub(super) fn on_leave(
        &mut self,
        from: MemberIncarnation,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let Role::Sequencer(sequencer) = &mut self.role else { return Err(Reject::Unasked) };
        let Some(member) = self.replica.latest().member(from) else { return Err(Reject::Stranger) };
        if sequencer.leaving.insert(member.seat) {
            self.before_leave(from, out);
        }
        self.note_change(out);
        Ok(())
    }

    /// Discards the group's log and membership, and emits `Notice::Out`. Keeps the term and vote,
    /// which remain binding.
    pub(super) fn forget_group(&mut self, out: &mut Outbox) {
        let was_witness = self.is_witness();
        if self.is_inside() {
            self.journal.end(out);
        }
        let fresh = Self::new(self.own, self.settings.clone());
        let former = core::mem::replace(self, fresh);
        self.tenure = former.tenure.next();
        self.timeouts = former.timeouts;
        self.journal = former.journal;
        self.ballot = former.ballot;
        self.ballot.take_withheld();
        self.eligibility = former.eligibility;
        self.eligibility.forget_absent(self.replica.latest());
        self.requires_admission = former.requires_admission;
        self.streams = former.streams;
        if !was_witness {
            self.deliveries = former.deliveries;
            self.deliveries.forget_view();
        }
        out.stop_all(Timer::ALL);
        out.notify(Notice::Out);
    }
}
