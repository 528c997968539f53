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

use alloc::vec::Vec;
use core::time::Duration;

use super::election::Role;
use super::transfer::Loading;
use super::{Outbox, Protocol};
use crate::event::{Notice, Reject};
use crate::ids::{Incarnation, Index, MemberId, MemberIncarnation};
use crate::log::Log;
use crate::message::{Body, Join};
use crate::outbox::Timer;
use crate::roster::{KEEPERS_MAX, MEMBERS_MAX, Member as ViewMember, Roster};

/// The number of unanswered join retries after which a founder may create the group. An existing
/// group would have answered by then.
const QUIET_JOINS: u8 = 3;
/// The number of unanswered join requests after which the protocol reports that no group responds.
const UNANSWERED_JOINS: u8 = 40;

impl Protocol {
    /// Starts multicasting join requests, as a founder if that is requested and allowed. For a
    /// learner, requests promotion to member.
    pub(super) fn join(&mut self, join: Join, out: &mut Outbox) -> Result<(), Reject> {
        let is_inside = self.is_inside();
        if let Some(learner) = self.learner.as_mut().filter(|_| is_inside) {
            let (attempt, stream) = (self.attempt, self.stream);
            learner.pending_join =
                Some(Join { founders: 0, is_lent: false, attempt, stream, ..join });
            self.on_learner_timer(out);
            return Ok(());
        }
        if is_inside || usize::from(join.founders) > KEEPERS_MAX {
            return Err(Reject::Unasked);
        }
        self.learner = None;
        let MemberIncarnation { member, incarnation } = self.own;
        // A member that was dropped from a group must not found another: the first may live on.
        let may_found = !self.journal.is_bound() && !join.is_lent;
        let may_found = may_found && self.may_keep(self.own);
        let founders = if may_found { join.founders } else { 0 };
        let join = Join { founders, attempt: self.attempt, stream: self.stream, ..join };
        self.pending_join = Some(join);
        self.quiet = 0;
        self.founders.clear();
        if join.founders > 0 {
            self.founders.insert(member, (incarnation, join));
        }
        self.ask_to_join(join, out);
        Ok(())
    }

    /// Founds the group without waiting for an existing one to answer, if this is its sole founder.
    pub(crate) fn found_now(&mut self, out: &mut Outbox) {
        if self.pending_join.is_some_and(|pending_join| pending_join.founders == 1) {
            self.quiet = QUIET_JOINS;
            self.on_election_timeout(out);
        }
    }

    /// Whether this member is waiting to join an existing group, and is not one of its founders.
    pub(crate) fn waits_for_welcome(&self) -> bool {
        self.pending_join.is_some_and(|pending_join| pending_join.founders == 0)
    }

    fn ask_to_join(&self, join: Join, out: &mut Outbox) {
        out.send_all(self.latest.generation, Body::Join(join));
        out.set(Timer::Join, self.timeouts.join_every);
    }

    pub(super) fn on_join_timer(&mut self, out: &mut Outbox) {
        if self.is_learner() {
            self.on_learner_timer(out);
        } else if self.is_leaving {
            out.send_all(self.latest.generation, Body::Leave);
            out.set(Timer::Join, self.timeouts.join_every);
        } else if let Some(pending_join) = self.pending_join {
            self.quiet = self.quiet.saturating_add(1);
            if self.quiet == UNANSWERED_JOINS {
                out.notify(Notice::Unanswered);
            }
            if self.is_quiet() && self.role == Role::Follower {
                out.set_about(Timer::Claim, Duration::ZERO, self.timeouts.claim_spread);
            }
            self.ask_to_join(pending_join, out);
        } else if self.loading.is_some() {
            self.ask_for_state(out);
        } else {
            self.ask_for_stream(out);
        }
    }

    /// Repeats this founder's join request while the first view is uncommitted. Other founders may
    /// have restarted before learning of that view, and be waiting for all founders.
    pub(super) fn announce_founder(&self, out: &mut Outbox) {
        let Some(own) = self.latest.member(self.own) else { return };
        if self.latest.view != 1 || self.log.committed() > Index(0) {
            return;
        }
        let founders = u8::try_from(self.latest.members.len()).unwrap_or(u8::MAX);
        let (place, next, stream) = (own.place, own.next, own.stream);
        let join = Join { founders, place, next, stream, attempt: self.attempt, is_lent: false };
        out.send_all(self.latest.generation, Body::Join(join));
    }

    /// Whether join requests have gone unanswered for long enough that this member may create the
    /// group.
    pub(super) const fn is_quiet(&self) -> bool {
        self.quiet >= QUIET_JOINS
    }

    /// The members that together create the group, or an empty list unless exactly the expected
    /// number is known.
    pub(super) fn all_founders(&self) -> Vec<MemberIncarnation> {
        let wanted = self.pending_join.map_or(0, |pending_join| usize::from(pending_join.founders));
        if wanted == 0 || self.founders.len() != wanted {
            return Vec::new();
        }
        let founders = self.founders.iter();
        let to_incarnation = |(member, (incarnation, _)): (&MemberId, &(Incarnation, Join))| {
            MemberIncarnation { member: *member, incarnation: *incarnation }
        };
        founders.map(to_incarnation).collect()
    }

    /// Processes a join request: the leader queues the sender for the next view, and a member that
    /// is still creating the group records a fellow founder.
    pub(super) fn on_join(
        &mut self,
        from: MemberIncarnation,
        join: Join,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if let Some(pending_join) = self.pending_join {
            return self.note_founder(from, join, pending_join, out);
        }
        let has_later = |member: &ViewMember| {
            member.life.member == from.member && member.life.incarnation > from.incarnation
        };
        if self.latest.members.iter().any(has_later) {
            return Err(Reject::Stale);
        }
        if self.latest.is_former(from, join.attempt) {
            // It was left out before it was welcomed, or this message is late.
            if self.is_sequencer() && self.latest.since <= self.log.committed() {
                out.send(from, self.latest.generation, Body::LeftOut);
            }
            return Err(Reject::Stale);
        }
        let Role::Sequencer(sequencer) = &mut self.role else { return Err(Reject::Unasked) };
        if let Some(member) = self.latest.member(from) {
            if join.attempt <= member.attempt {
                // Perhaps it was not welcomed yet.
                let may_help = self.loading.is_none() && self.delivered.member(from).is_some();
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

    fn note_founder(
        &mut self,
        from: MemberIncarnation,
        join: Join,
        pending_join: Join,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if pending_join.founders == 0 || join.founders == 0 {
            return Err(Reject::Unasked);
        }
        if join.founders != pending_join.founders {
            out.notify(Notice::OtherFounders { theirs: join.founders });
            return Err(Reject::Stranger);
        }
        let known = self.founders.get(&from.member);
        if known.is_some_and(|(incarnation, _)| *incarnation > from.incarnation) {
            return Err(Reject::Stale);
        }
        // One more than there should be shows that the number is wrong. Others need no room.
        if known.is_some() || self.founders.len() <= usize::from(pending_join.founders) {
            self.founders.insert(from.member, (from.incarnation, join));
        }
        if self.founders.len() > usize::from(pending_join.founders) {
            out.notify(Notice::OtherFounders { theirs: pending_join.founders.saturating_add(1) });
        }
        Ok(())
    }

    /// Ends the join phase and starts following the log: from the position of `roster` if given,
    /// otherwise from the first entry.
    pub(super) fn begin(&mut self, roster: Option<Roster>, out: &mut Outbox) {
        out.stop(Timer::Join);
        if let Some(roster) = roster {
            self.enter(roster.at.epoch.max(roster.opened.0));
            self.log = Log::starting(roster.at);
            self.latest = roster.clone();
            self.ready = roster.clone();
            self.delivered = roster;
            self.journal.restart();
            self.loading = None;
            if self.is_witness() {
                self.record_behind(self.delivered.at.index, out);
            } else {
                self.loading = Some(Loading::Wanted);
                // The offer may have overtaken the welcome. Then this member asks for another one.
                out.set(Timer::Join, self.timeouts.join_every);
            }
        }
        self.pending_join = None;
        self.founders.clear();
        self.note_answer();
        self.follow_streams(out);
    }

    /// Asks the runtime to report packet arrivals for every member's stream, and starts the
    /// heartbeat and leader timeout timers.
    pub(super) fn follow_streams(&self, out: &mut Outbox) {
        let next = self.delivered.members.iter().map(|member| (member.sender(), member.next));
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
        let is_outside = self.pending_join.is_some() || (self.is_learner() && !self.is_inside());
        let is_asked = is_outside || self.loading == Some(Loading::Wanted);
        let is_known = !self.is_inside() || self.is_known(from);
        let is_meant = roster.member(self.own).is_some_and(|own| own.attempt == self.attempt);
        if !is_asked || !is_known || !(is_meant || self.is_learner()) {
            return Err(Reject::Unasked);
        }
        if self.log.has(roster.at) {
            // The sender has delivered this entry, so it is committed.
            self.commit(roster.at.index, out);
        }
        if roster.at.index > self.latest.at.index {
            self.begin(Some(roster), out);
        } else if self.is_witness() {
            self.loading = Some(Loading::Loaded(roster.at.index));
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
        let is_alone = self.latest.members.iter().all(|member| member.life == self.own);
        if !self.is_inside() || is_alone || self.is_learner() {
            let ends_group = self.is_inside() && is_alone && !self.is_learner();
            self.forget_group(out);
            if ends_group {
                self.journal.unbind();
            }
            return;
        }
        self.is_leaving = true;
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
        let Some(member) = self.latest.member(from) else { return Err(Reject::Stranger) };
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
        self.stream = former.stream;
        self.timeouts = former.timeouts;
        self.journal = former.journal;
        self.term = former.term;
        self.abandoned_term = former.abandoned_term;
        self.voted_for = former.voted_for;
        self.attempt = former.attempt.saturating_add(1);
        self.is_healthy = former.is_healthy;
        self.ineligible = former.ineligible;
        self.volatile = former.volatile;
        self.retains_keepers = former.retains_keepers;
        self.requires_admission = former.requires_admission;
        self.profiles = former.profiles;
        self.streams = former.streams;
        if !was_witness {
            self.due = former.due;
        }
        out.stop_all(Timer::ALL);
        out.notify(Notice::Out);
    }
}
