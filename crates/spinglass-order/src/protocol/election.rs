//! Leader election: how a keeper (a voter) replaces a sequencer (the leader) that has failed, is
//! silent or makes no progress. A pre-vote comes first, so that an isolated keeper cannot raise the
//! term.
//!
//! ```text
//!  candidate ──pre-vote request, term 7──▶ keepers    changes nothing
//!  candidate ◀──pre-vote────────────────── a quorum   they have no leader either
//!  candidate ──vote request, term 7──────▶ keepers
//!  candidate ◀──signed vote─────────────── a quorum   whose logs reach no further
//!  leader    ──the votes, then entries───▶ all
//! ```

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::time::Duration;

use super::sequencing::Sequencer;
use super::{Outbox, Protocol};
use crate::entry::ElectionCertificate;
use crate::event::{Notice, Reject};
use crate::ids::{Generation, Index, MemberIncarnation, Signature, Term};
use crate::message::{Body, Intent, Message, Segment, Vote, VoteRequest};
use crate::outbox::Timer;
use crate::quorum::majority;
use crate::roster::Roster;
use crate::settings::SLICE_MAX;

/// A member's Raft role: follower, candidate or leader (sequencer).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Role {
    /// The member follows a sequencer, or waits for one.
    Follower,
    /// The member wants to become the sequencer.
    Candidate(Candidate),
    /// The member is the sequencer.
    Sequencer(Sequencer),
}

/// An election in progress, and its votes so far.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Candidate {
    term: Term,
    intent: Intent,
    votes: BTreeMap<MemberIncarnation, Signature>,
}

impl Protocol {
    /// The members of which a majority must elect this one: the voting replicas or, before the
    /// group exists, the founders once all are known.
    ///
    /// They are those as of the last entry whose packets are here. What follows it is dropped when
    /// this member becomes the sequencer, since no other member may have those packets either.
    fn electorate(&self) -> Vec<MemberIncarnation> {
        if self.is_inside() {
            return self.replica.ready().keepers().map(|keeper| keeper.life).collect();
        }
        self.joining.all_founders()
    }

    /// The members that may be candidates and voters, as far as this one knows.
    pub(super) fn electors(&self) -> Vec<MemberIncarnation> {
        let latest = self.replica.latest().keepers().map(|keeper| keeper.life);
        // A view that is not committed may never count.
        let outgoing = self.outgoing_behind(Index(0)).iter().copied();
        self.electorate().into_iter().chain(latest).chain(outgoing).collect()
    }

    fn may_campaign(&self) -> bool {
        let is_free = !self.watch.has_leader() && !self.needs_state() && !self.is_sequencer();
        let may_found = self.is_inside() || self.joining.is_quiet();
        is_free && may_found && !self.is_learner() && self.electorate().contains(&self.own)
    }

    /// How long to wait for this term's votes. The timeout doubles with each term that elects no
    /// leader, until it is long enough for the voters' disks and links.
    fn vote_wait(&self) -> Duration {
        let failed =
            self.ballot.term().0.saturating_sub(self.replica.latest().opened.0.0).saturating_sub(1);
        let wait = self.timeouts.claim_wait * (1 << failed.min(16));
        wait.min(self.timeouts.idle_silence)
    }

    /// Starts another election, if no candidate has succeeded meanwhile.
    pub(super) fn on_election_timeout(&mut self, out: &mut Outbox) {
        if self.is_recalling() {
            self.request_votes(out);
            self.report_survivors(self.survivors(), out);
        } else if self.may_campaign() && !self.journal.has_promised() {
            // It can't win before its disk has its vote, and would draw the others' votes again.
            out.set_about(Timer::Claim, self.timeouts.claim_wait, self.timeouts.claim_spread);
        } else if self.may_campaign() {
            // It may lack packets that a voter has, and no leader's message makes it ask again.
            self.note_ready(out);
            self.campaign(Intent::Ask, out);
            self.announce_founder(out);
        } else if self.is_inside() && !self.watch.has_leader() && !self.is_sequencer() {
            // It may get the state, or become a keeper, before there is a sequencer.
            out.set_about(Timer::Claim, self.settings.pause_after, self.timeouts.claim_spread);
        }
    }

    /// Starts a leader election for the next term.
    pub(super) fn campaign(&mut self, intent: Intent, out: &mut Outbox) {
        self.enter(self.ballot.abandoned_term());
        let term = self.ballot.term().next();
        if term == self.ballot.term() {
            // The term counter is exhausted. No honest group gets there.
            return;
        }
        if intent != Intent::Ask {
            self.enter(term);
            self.promise(self.own, intent, out);
        }
        self.role = Role::Candidate(Candidate { term, intent, votes: BTreeMap::new() });
        self.request_votes(out);
        self.count_votes(out);
    }

    fn request_votes(&self, out: &mut Outbox) {
        let Role::Candidate(candidate) = &self.role else { return };
        let (term, intent, last) = (candidate.term, candidate.intent, self.replica.ready().at);
        let request = VoteRequest { epoch: term, view: self.replica.ready().view, last, intent };
        let asked = match intent {
            Intent::Ask | Intent::Lead => self.electorate(),
            Intent::Recover => {
                self.replica.latest().members.iter().map(|member| member.life).collect()
            }
        };
        for peer in asked.into_iter().filter(|peer| *peer != self.own) {
            out.send(peer, self.replica.ready().generation, Body::Claim(request));
        }
        let wait = if intent == Intent::Lead { self.vote_wait() } else { self.timeouts.claim_wait };
        // The random part grows with the wait, or candidates that have split a vote stay in step.
        out.set_about(Timer::Claim, wait, self.timeouts.claim_spread.max(wait / 2));
    }

    /// Grants or refuses a vote.
    pub(super) fn on_vote_request(
        &mut self,
        from: MemberIncarnation,
        generation: Generation,
        request: VoteRequest,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let is_open = self.is_inside() || self.joining.is_quiet();
        let may_campaign = match request.intent {
            Intent::Ask | Intent::Lead => is_open && self.electors().contains(&from),
            Intent::Recover => self.replica.latest().member(from).is_some(),
        };
        if !may_campaign {
            // It may be a keeper since an entry that this member lacks.
            if self.is_inside() && request.view > self.replica.latest().view {
                self.want(out);
                self.report_unverifiable(from, out);
            }
            return Err(Reject::Stranger);
        }
        if self.is_sequencer() {
            // A heartbeat lets the others trust this member again, if it reaches them.
            self.send_heartbeat(out);
            return Ok(());
        }
        let is_led = self.watch.has_leader() && self.replica.latest().opened.1 != from;
        if !is_led {
            self.enter(self.ballot.abandoned_term());
        }
        let is_repeated =
            request.epoch == self.ballot.term() && self.ballot.has_voted_for(from, request.intent);
        if is_led {
            return Err(Reject::Unasked);
        }
        if !(request.epoch > self.ballot.term() || is_repeated) {
            // The candidate must learn which term is free.
            self.send_ack(from, Index(0), out);
            return Err(Reject::Stale);
        }
        if request.last < self.replica.ready().at {
            self.send_missing_entries(from, request.last.index, out);
            return Ok(());
        }
        if request.intent != Intent::Ask {
            self.enter(request.epoch);
            self.promise(from, request.intent, out);
            if request.intent == Intent::Recover {
                // The members that are left may lack packets of entries that were committed.
                self.replica.uncommit(self.replica.delivered().at.index);
            }
            // It gets the time to open its term.
            let wait = self.vote_wait() + self.timeouts.claim_wait;
            out.set_about(Timer::Claim, wait, self.timeouts.claim_spread);
        } else if matches!(self.role, Role::Candidate(Candidate { intent: Intent::Ask, .. }))
            && (request.last, self.own) > (self.replica.ready().at, from)
        {
            // Two pre-votes have crossed. If both went on, they would split the vote. So the one
            // with the shorter log, or else the greater name, waits for its next timeout.
            self.role = Role::Follower;
        }
        let VoteRequest { epoch: term, view, intent, .. } = request;
        let body = Body::Grant(Vote { epoch: term, view, claimer: from, intent });
        self.send_vote(from, Message { generation, body }, out);
        Ok(())
    }

    /// Sends a candidate the entries that it lacks, so that its next election can succeed.
    fn send_missing_entries(&self, candidate: MemberIncarnation, last: Index, out: &mut Outbox) {
        let after = last.min(self.replica.committed()).max(self.replica.log().start());
        if let Some(slice) = self.replica.log().slice(after, SLICE_MAX) {
            let body = Body::Segment(Segment { settled: self.replica.committed(), slice });
            out.send(candidate, self.replica.latest().generation, body);
        }
    }

    pub(super) fn on_vote(
        &mut self,
        from: MemberIncarnation,
        vote: Vote,
        signature: Signature,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let (own, view) = (self.own, self.replica.ready().view);
        let may_vote = match vote.intent {
            Intent::Ask | Intent::Lead => self.electorate().contains(&from),
            Intent::Recover => self.replica.latest().member(from).is_some(),
        };
        let Role::Candidate(candidate) = &mut self.role else { return Err(Reject::Unasked) };
        let asked = Vote { epoch: candidate.term, view, claimer: own, intent: candidate.intent };
        if vote != asked || !may_vote {
            return Err(Reject::Unasked);
        }
        candidate.votes.insert(from, signature);
        if let Some(member) = self.replica.latest().member(from) {
            self.eligibility.mark_alive(member);
        }
        self.count_votes(out);
        Ok(())
    }

    /// Once a quorum has voted, goes from pre-vote to vote, or from vote to leadership.
    pub(super) fn count_votes(&mut self, out: &mut Outbox) {
        let electorate = self.electorate();
        let Role::Candidate(candidate) = &self.role else { return };
        let has_voted = |voter: &&MemberIncarnation| {
            **voter == self.own || candidate.votes.contains_key(*voter)
        };
        let is_promised = candidate.intent == Intent::Ask || self.journal.has_promised();
        let votes = electorate.iter().filter(has_voted).count();
        if !is_promised || votes < majority(electorate.len()) {
            return;
        }
        match candidate.intent {
            Intent::Ask => self.campaign(Intent::Lead, out),
            Intent::Lead => self.become_leader(out),
            // An administrator decides that.
            Intent::Recover => (),
        }
    }

    /// Ends this member's candidacy and returns the collected votes as its election certificate.
    pub(super) fn take_certificate(&mut self) -> ElectionCertificate {
        let (generation, view, candidate) =
            (self.replica.ready().generation, self.replica.ready().view, self.own);
        let role = core::mem::replace(&mut self.role, Role::Follower);
        let (intent, votes) = match role {
            Role::Candidate(it) => (it.intent, it.votes.into_iter().collect()),
            Role::Follower | Role::Sequencer(_) => (Intent::Lead, Vec::new()),
        };
        ElectionCertificate { generation, view, intent, claimer: candidate, grants: votes }
    }

    /// Whether this member polls the survivors, to recover from a loss of quorum.
    pub(super) const fn is_recalling(&self) -> bool {
        matches!(&self.role, Role::Candidate(Candidate { intent: Intent::Recover, .. }))
    }

    /// Starts a forced recovery by asking which members survive and also have no leader. Those that
    /// agree then vote in an ordinary election only if its term is higher.
    pub(super) fn recall(&mut self, out: &mut Outbox) -> Result<(), Reject> {
        self.check_lost()?;
        self.campaign(Intent::Recover, out);
        Ok(())
    }

    /// A dry run of a forced recovery: probes which members would take part, without changing their
    /// state, and reports the answers so far.
    ///
    /// The request is that of a recall in term 0. Members of all releases refuse it as stale, and
    /// those that would have joined a recall answer with their term.
    pub(crate) fn survey(&mut self, is_new: bool, out: &mut Outbox) -> Result<(), Reject> {
        self.check_lost()?;
        let mut surveyed = self.surveyed.take().filter(|_| !is_new).unwrap_or_default();
        surveyed.insert(self.own);
        let (view, last) = (self.replica.ready().view, self.replica.ready().at);
        let request = VoteRequest { epoch: Term(0), view, last, intent: Intent::Recover };
        let members = self.replica.latest().members.iter().map(|member| member.life);
        let (answered, silent): (Vec<MemberIncarnation>, _) =
            members.partition(|member| surveyed.contains(member));
        for member in silent {
            out.send(member, self.replica.ready().generation, Body::Claim(request));
        }
        self.report_survivors(answered, out);
        self.surveyed = Some(surveyed);
        Ok(())
    }

    /// Checks that this member has a log to recover from, and no sequencer.
    fn check_lost(&self) -> Result<(), Reject> {
        let is_able = self.is_inside() && !self.needs_state() && !self.is_learner();
        if self.watch.has_leader() || !is_able || self.is_sequencer() {
            Err(Reject::Unasked)
        } else {
            Ok(())
        }
    }

    /// The members that have agreed to this member's forced recovery, including itself.
    fn survivors(&self) -> Vec<MemberIncarnation> {
        let Role::Candidate(candidate) = &self.role else { return Vec::new() };
        let members = self.replica.latest().members.iter().map(|member| member.life);
        members
            .filter(|member| *member == self.own || candidate.votes.contains_key(member))
            .collect()
    }

    fn report_survivors(&self, survivors: Vec<MemberIncarnation>, out: &mut Outbox) {
        let members = self.replica.delivered().members.len();
        // An entry that was delivered was held by most keepers. Are enough left to meet any
        // majority?
        let is_met = |roster: &Roster| {
            let left = roster.keepers().filter(|keeper| survivors.contains(&keeper.life)).count();
            let keepers = roster.keepers().count();
            left + majority(keepers) > keepers
        };
        let is_complete = is_met(self.replica.latest()) && is_met(self.replica.delivered());
        out.notify(Notice::Survivors { lives: survivors, members, is_complete });
    }

    /// Completes a forced recovery by starting a new generation of the group with the surviving
    /// members.
    pub(super) fn recover(&mut self, out: &mut Outbox) -> Result<(), Reject> {
        if !self.is_recalling() {
            return Err(Reject::Unasked);
        }
        let survivors = self.survivors();
        self.replica.uncommit(self.replica.ready().at.index);
        self.open_generation(&survivors, out);
        Ok(())
    }
}
