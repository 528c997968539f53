//! How a keeper takes the place of a sequencer that is gone, silent or stuck.
//!
//! ```text
//!  claimer ──would you grant epoch 7?──▶ keepers     changes nothing
//!  claimer ◀──I would────────────────── a majority   they hear no sequencer either
//!  claimer ──I claim epoch 7──────────▶ keepers
//!  claimer ◀──granted, signed────────── a majority   whose logs reach no further
//!  claimer ──the grants, then entries─▶ all
//! ```

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::sequencing::Sequencer;
use super::{Outbox, Protocol};
use crate::entry::Warrant;
use crate::event::{Notice, Reject};
use crate::ids::{Epoch, Generation, Index, Life, Signature};
use crate::message::{Body, Claim, Grant, Intent, Message, Segment};
use crate::outbox::Timer;
use crate::quorum::majority;
use crate::roster::Roster;
use crate::settings::SLICE_MAX;

/// A member's part in the group's order.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Role {
    /// It follows a sequencer, or waits for one.
    Follower,
    /// It wants to become the sequencer.
    Claimer(Claimer),
    /// It is the sequencer.
    Sequencer(Sequencer),
}

/// A claim, and its grants so far.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Claimer {
    epoch: Epoch,
    intent: Intent,
    grants: BTreeMap<Life, Signature>,
}

impl Protocol {
    /// The members whose grants make this one the sequencer: the keepers, or the founders once all
    /// of them are known.
    ///
    /// They are those as of the last entry whose packets are here. What follows it is dropped when
    /// this member becomes the sequencer, since no other member may have those packets either.
    fn electorate(&self) -> Vec<Life> {
        if self.is_inside() {
            return self.ready.keepers().map(|keeper| keeper.life).collect();
        }
        self.all_founders()
    }

    /// The members that may claim and grant, as far as this one knows.
    pub(super) fn electors(&self) -> Vec<Life> {
        let latest = self.latest.keepers().map(|keeper| keeper.life);
        // A view that is not settled may never count.
        let outgoing = self.outgoing_behind(Index(0)).iter().copied();
        self.electorate().into_iter().chain(latest).chain(outgoing).collect()
    }

    fn may_claim(&self) -> bool {
        let is_free = !self.is_trusting && self.loading.is_none() && !self.is_sequencer();
        let may_found = self.is_inside() || self.is_quiet();
        is_free && may_found && !self.is_follower() && self.electorate().contains(&self.own)
    }

    /// Claims again, if no claimer has succeeded meanwhile.
    pub(super) fn on_claim_timer(&mut self, out: &mut Outbox) {
        if self.is_recalling() {
            self.send_claim(out);
            self.tell_survivors(out);
        } else if self.may_claim() {
            self.claim(Intent::Ask, out);
            self.tell_founder(out);
        } else if self.is_inside() && !self.is_trusting && !self.is_sequencer() {
            // It may get the state, or become a keeper, before there is a sequencer.
            out.set_about(Timer::Claim, self.settings.pause_after, self.settings.claim_spread);
        }
    }

    /// Begins to collect grants for the next epoch.
    pub(super) fn claim(&mut self, intent: Intent, out: &mut Outbox) {
        let epoch = self.epoch.next();
        if epoch == self.epoch {
            // The last epoch is taken. No honest group gets there.
            return;
        }
        if intent != Intent::Ask {
            self.enter(epoch);
            self.promise(self.own, intent, out);
        }
        self.role = Role::Claimer(Claimer { epoch, intent, grants: BTreeMap::new() });
        self.send_claim(out);
        self.count_grants(out);
    }

    fn send_claim(&self, out: &mut Outbox) {
        let Role::Claimer(claimer) = &self.role else { return };
        let (epoch, intent, last) = (claimer.epoch, claimer.intent, self.ready.at);
        let claim = Claim { epoch, view: self.ready.view, last, intent };
        let asked = match intent {
            Intent::Ask | Intent::Lead => self.electorate(),
            Intent::Recover => self.latest.members.iter().map(|member| member.life).collect(),
        };
        for life in asked.into_iter().filter(|life| *life != self.own) {
            out.send(life, self.ready.generation, Body::Claim(claim));
        }
        out.set_about(Timer::Claim, self.settings.claim_wait, self.settings.claim_spread);
    }

    /// Grants a claim, or not.
    pub(super) fn on_claim(
        &mut self,
        from: Life,
        generation: Generation,
        claim: Claim,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let is_open = self.is_inside() || self.is_quiet();
        let may_claim = match claim.intent {
            Intent::Ask | Intent::Lead => is_open && self.electors().contains(&from),
            Intent::Recover => self.latest.member(from).is_some(),
        };
        if !may_claim {
            // It may be a keeper since an entry that this member lacks.
            if self.is_inside() && claim.view > self.latest.view {
                self.want(out);
                self.tell_estranged(from, out);
            }
            return Err(Reject::Stranger);
        }
        if self.is_sequencer() {
            // A sign of life lets the others trust this member again, if they can hear it.
            self.on_beat(out);
            return Ok(());
        }
        let is_led = self.is_trusting && self.latest.opened.1 != from;
        let is_repeated = (claim.epoch, self.granted) == (self.epoch, Some((from, claim.intent)));
        if is_led {
            return Err(Reject::Unasked);
        }
        if !(claim.epoch > self.epoch || is_repeated) {
            // The claimer must learn which epoch is free.
            self.tell_held(from, Index(0), out);
            return Err(Reject::Stale);
        }
        if claim.last < self.ready.at {
            self.help(from, claim.last.index, out);
            return Ok(());
        }
        if claim.intent != Intent::Ask {
            self.enter(claim.epoch);
            self.promise(from, claim.intent, out);
            if claim.intent == Intent::Recover {
                // The members that are left may lack packets of entries that were settled.
                self.log.unsettle(self.delivered.at.index);
            }
            // It gets the time to open its epoch.
            let wait = self.settings.claim_wait * 2;
            out.set_about(Timer::Claim, wait, self.settings.claim_spread);
        }
        let Claim { epoch, view, intent, .. } = claim;
        let body = Body::Grant(Grant { epoch, view, claimer: from, intent });
        self.send_grant(from, Message { generation, body }, out);
        Ok(())
    }

    /// Sends a claimer the entries that it lacks, so that its next claim can be granted.
    fn help(&self, claimer: Life, last: Index, out: &mut Outbox) {
        let after = last.min(self.log.settled()).max(self.log.start());
        if let Some(slice) = self.log.slice(after, SLICE_MAX) {
            let body = Body::Segment(Segment { settled: self.log.settled(), slice });
            out.send(claimer, self.latest.generation, body);
        }
    }

    pub(super) fn on_grant(
        &mut self,
        from: Life,
        grant: Grant,
        signature: Signature,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let (own, view) = (self.own, self.ready.view);
        let may_grant = match grant.intent {
            Intent::Ask | Intent::Lead => self.electorate().contains(&from),
            Intent::Recover => self.latest.member(from).is_some(),
        };
        let Role::Claimer(claimer) = &mut self.role else { return Err(Reject::Unasked) };
        let asked = Grant { epoch: claimer.epoch, view, claimer: own, intent: claimer.intent };
        if grant != asked || !may_grant {
            return Err(Reject::Unasked);
        }
        claimer.grants.insert(from, signature);
        if let Some(member) = self.latest.member(from) {
            self.downs.remove(&member.sender());
        }
        self.count_grants(out);
        Ok(())
    }

    /// Goes a step further once a majority has granted.
    pub(super) fn count_grants(&mut self, out: &mut Outbox) {
        let electorate = self.electorate();
        let Role::Claimer(claimer) = &self.role else { return };
        let has_granted = |life: &&Life| **life == self.own || claimer.grants.contains_key(*life);
        let is_promised = claimer.intent == Intent::Ask || self.journal.has_promised();
        let granted = electorate.iter().filter(has_granted).count();
        if !is_promised || granted < majority(electorate.len()) {
            return;
        }
        match claimer.intent {
            Intent::Ask => self.claim(Intent::Lead, out),
            Intent::Lead => self.open_epoch(out),
            // An administrator decides that.
            Intent::Recover => (),
        }
    }

    /// The proof of the claim that this member has won.
    pub(super) fn take_warrant(&mut self) -> Warrant {
        let (generation, view, claimer) = (self.ready.generation, self.ready.view, self.own);
        let role = core::mem::replace(&mut self.role, Role::Follower);
        let (intent, grants) = match role {
            Role::Claimer(it) => (it.intent, it.grants.into_iter().collect()),
            Role::Follower | Role::Sequencer(_) => (Intent::Lead, Vec::new()),
        };
        Warrant { generation, view, intent, claimer, grants }
    }

    /// Whether this member collects the members that are left.
    pub(super) const fn is_recalling(&self) -> bool {
        matches!(&self.role, Role::Claimer(Claimer { intent: Intent::Recover, .. }))
    }

    /// Asks all members whether they are left, and have no sequencer either. They then take part in
    /// no later claim by the old rules, unless its epoch is greater.
    pub(super) fn recall(&mut self, out: &mut Outbox) -> Result<(), Reject> {
        let is_able = self.is_inside() && self.loading.is_none() && !self.is_follower();
        if self.is_trusting || !is_able || self.is_sequencer() {
            return Err(Reject::Unasked);
        }
        self.claim(Intent::Recover, out);
        Ok(())
    }

    /// The members that have answered a recall, this one included.
    fn survivors(&self) -> Vec<Life> {
        let Role::Claimer(claimer) = &self.role else { return Vec::new() };
        let lives = self.latest.members.iter().map(|member| member.life);
        lives.filter(|life| *life == self.own || claimer.grants.contains_key(life)).collect()
    }

    fn tell_survivors(&self, out: &mut Outbox) {
        let (lives, members) = (self.survivors(), self.delivered.members.len());
        // An entry that was delivered was held by most keepers. Are enough left to meet any
        // majority?
        let is_met = |roster: &Roster| {
            let left = roster.keepers().filter(|keeper| lives.contains(&keeper.life)).count();
            let keepers = roster.keepers().count();
            left + majority(keepers) > keepers
        };
        let is_complete = is_met(&self.latest) && is_met(&self.delivered);
        out.tell(Notice::Survivors { lives, members, is_complete });
    }

    /// Founds a new generation with the members that are left.
    pub(super) fn recover(&mut self, out: &mut Outbox) -> Result<(), Reject> {
        if !self.is_recalling() {
            return Err(Reject::Unasked);
        }
        let survivors = self.survivors();
        self.log.unsettle(self.ready.at.index);
        self.open_generation(&survivors, out);
        Ok(())
    }
}
