//! Log replication on a follower: appending the leader's entries, acknowledging them, and fetching
//! missing ones.

use core::time::Duration;

use super::election::Role;
use super::state::Loading;
use super::{Outbox, Protocol};
use crate::entry::{ElectionCertificate, Kind, Slice};
use crate::event::{Notice, Reject};
use crate::ids::{Index, MemberIncarnation, Packets, Term};
use crate::log::Fit;
use crate::message::{Append, Body, Held, Intent, Segment};
use crate::outbox::Timer;
use crate::quorum::majority;
use crate::roster::{Member, Roster};
use crate::settings::SLICE_MAX;
use crate::streams::Missing;

/// A follower's record of its current leader, and of how far it has replicated that leader's log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Following {
    leader: MemberIncarnation,
    /// The local log matches the leader's up to this entry.
    matched: Index,
    /// The highest log index that this member has acknowledged to the leader.
    acknowledged: Index,
}

impl Protocol {
    /// Processes a leader's `Append`: verifies the leader, appends its entries, advances the commit
    /// index and acknowledges.
    pub(super) fn on_append(
        &mut self,
        from: MemberIncarnation,
        append: Append,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        self.joining.on_leader_heard();
        if append.epoch < self.ballot.term() && !self.may_go_back(append.epoch) {
            // Its term is over, but the candidate that this member voted for in a later one may
            // have failed. It must then start an election itself. Or this member is a keeper no
            // more.
            if self.replica.latest().is_keeper(self.own) {
                self.send_ack(from, Index(0), out);
                self.want(out);
            }
            return Err(Reject::Stale);
        }
        let follows = self.following.is_some_and(|following| following.leader == from);
        if !(follows && append.epoch == self.ballot.term()) {
            self.follow(from, &append, out)?;
        }
        let was_outside = !self.is_inside();
        let before = (self.replica.committed(), self.replica.latest().at.index);
        let until = append.slice.last().index;
        let has_news = match self.replica.log().fit(&append.slice) {
            Fit::Apart => {
                self.want(out);
                false
            }
            Fit::Contradicts => return Err(Reject::Contradicts),
            Fit::Joined { keep, new } => {
                self.catch_up.end();
                let following = self.following.iter_mut().next().ok_or(Reject::Unasked)?;
                following.matched = following.matched.max(until);
                self.replace_behind(keep, append.slice, new, out)
            }
        };
        self.note_ready(out);
        let matched = self.following.map_or(Index(0), |following| following.matched);
        self.commit(append.settled.min(matched), out);
        if was_outside && self.is_inside() {
            self.begin(None, out);
        }
        let is_progress = before != (self.replica.committed(), self.replica.latest().at.index);
        self.trust(is_progress, out);
        // A log message without news asks for a heartbeat.
        self.report(!has_news, out);
        Ok(())
    }

    /// Reverts to a leader's earlier `term` if this member is a non-voter in the committed
    /// membership, and so cannot depose that leader. Returns whether it reverted. Votes already
    /// cast stay binding, since the member may yet become a voter.
    fn may_go_back(&mut self, term: Term) -> bool {
        let is_committed = self.replica.is_view_committed();
        let is_keeper = self.replica.latest().is_keeper(self.own);
        if !self.is_inside() || is_keeper || !is_committed || term < self.replica.log().last().epoch
        {
            return false;
        }
        self.ballot.go_back(term);
        self.following = None;
        self.role = Role::Follower;
        true
    }

    /// Follows a sequencer, if its election certificate is valid.
    fn follow(
        &mut self,
        from: MemberIncarnation,
        append: &Append,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let is_known = self.replica.latest().opened == (append.epoch, from);
        if !is_known && !self.has_valid_certificate(from, append) {
            if self.is_inside() {
                self.want(out);
            }
            self.report_unverifiable(from, out);
            return Err(Reject::Unwarranted);
        }
        self.enter(append.epoch);
        self.watch.set_stuck(false);
        self.catch_up.trust(None);
        self.role = Role::Follower;
        self.following =
            Some(Following { leader: from, matched: Index(0), acknowledged: Index(0) });
        Ok(())
    }

    /// Emits `Notice::Estranged` for a leader or candidate that cannot be verified, once no known
    /// voter answers: they may all have been replaced.
    pub(super) fn report_unverifiable(&mut self, from: MemberIncarnation, out: &mut Outbox) {
        if self.catch_up.take_abandoned() {
            out.notify(Notice::Estranged { from });
        }
    }

    /// If `term` is higher than the current one, adopts it, clears the vote and becomes a follower.
    pub(super) fn enter(&mut self, term: Term) {
        if self.ballot.enter(term) {
            self.following = None;
            self.role = Role::Follower;
        }
    }

    /// Whether an `Append` message carries an election certificate that proves that its sender is
    /// the leader.
    fn has_valid_certificate(&self, from: MemberIncarnation, append: &Append) -> bool {
        let opened = append.slice.entries.iter().enumerate().find_map(|(position, entry)| {
            let Kind::Opened(certificate) = &entry.kind else { return None };
            let is_meant = entry.epoch == append.epoch && certificate.claimer == from;
            is_meant.then_some((position, certificate))
        });
        let Some((position, certificate)) = opened else { return false };
        match certificate.intent {
            Intent::Ask => false,
            Intent::Recover => {
                self.ballot.term() == append.epoch
                    && self.ballot.has_voted_for(from, Intent::Recover)
            }
            Intent::Lead => self.has_quorum(certificate, &append.slice, position),
        }
    }

    /// Whether `certificate` holds the votes of a majority, including at least one member that this
    /// one already knows as a voter.
    ///
    /// The majority is that of the keepers as of the certificate's position, which the slice itself
    /// may have changed. Keepers don't lie, so one that is known vouches for the others.
    fn has_quorum(
        &self,
        certificate: &ElectionCertificate,
        slice: &Slice,
        position: usize,
    ) -> bool {
        let Some(mut roster) = self.roster_before(slice, position) else { return false };
        if (certificate.generation, certificate.view) != (roster.generation, roster.view) {
            return false;
        }
        if roster.view == 0 {
            // The founders are those of the first view, which follows.
            for entry in slice.entries.iter().skip(position).take(2) {
                roster.apply(entry);
            }
        }
        if !self.is_inside() && roster.member(self.own).is_none() {
            return false;
        }
        let has_voted = |member: MemberIncarnation| {
            member == certificate.claimer
                || certificate.grants.iter().any(|(voter, _)| *voter == member)
        };
        let votes = roster.keepers().filter(|keeper| has_voted(keeper.life)).count();
        votes >= majority(roster.keepers().count())
            && roster.is_keeper(certificate.claimer)
            && self.electors().into_iter().any(has_voted)
    }

    /// Computes the membership just before the entry at offset `position` in `slice`. `None` if
    /// this member lacks entries before the slice.
    fn roster_before(&self, slice: &Slice, position: usize) -> Option<Roster> {
        let from = slice.before.index;
        let mut roster = self.replica.roster_at(from);
        if from > self.replica.delivered().at.index && roster.at != slice.before {
            return None;
        }
        let known = roster.at.index.since(from);
        for entry in slice.entries.get(known..position)? {
            roster.apply(entry);
        }
        Some(roster)
    }

    /// Replaces the log after index `keep` with the entries of `slice` from offset `new` on.
    /// Returns `false` and changes nothing if there are none.
    fn replace_behind(
        &mut self,
        keep: Index,
        mut slice: Slice,
        new: usize,
        out: &mut Outbox,
    ) -> bool {
        let entries = slice.entries.split_off(new);
        if entries.is_empty() {
            return false;
        }
        self.replica.truncate(keep);
        for entry in entries {
            self.replica.push(entry);
        }
        self.record_behind(keep, out);
        self.note_ready(out);
        true
    }

    /// Advances `ready` over the log entries whose packets have all arrived, and requests the next
    /// packets if the multicast layer has lost them.
    pub(super) fn note_ready(&mut self, out: &mut Outbox) {
        let before = self.replica.ready().at.index;
        self.pass_ready(out);
        if self.replica.ready().at.index > before && !self.needs_state() {
            self.journal.ready(self.replica.ready().at.index, out);
        }
    }

    fn pass_ready(&mut self, out: &mut Outbox) {
        while let Some(entry) = self.replica.first_unready() {
            let packets = match entry.kind {
                Kind::Run { .. } => self.replica.ready().packets(entry),
                Kind::Opened(_) | Kind::Skip { .. } | Kind::Resumed { .. } | Kind::View(_) => None,
            };
            let Some((sender, packets)) = packets else {
                self.replica.advance_ready();
                continue;
            };
            match self.streams.missing(sender, packets) {
                None => {
                    // Each entry gets the whole time: in a busy group, one nearly always waits.
                    out.stop(Timer::Fetch);
                    self.replica.advance_ready();
                }
                Some(Missing::Lost(_)) => return self.want_packets(sender, packets, out),
                Some(Missing::Late(_)) => {
                    if self.fetch.is_overdue_after(self.replica.ready().at.index) {
                        self.want_packets(sender, packets, out);
                    }
                    return out.set_within(Timer::Fetch, self.timeouts.patience);
                }
            }
        }
    }

    /// Requests the missing packets of the next log entry. Includes the same sender's packets for
    /// later entries, since a member that was offline lacks many.
    fn want_packets(&mut self, sender: MemberIncarnation, packets: Packets, out: &mut Outbox) {
        let ready = self.replica.ready().at.index;
        if matches!(self.transfer.loading(), Some(Loading::Fetching(at)) if ready < at) {
            // The snapshot covers them, and needs the link.
            return;
        }
        let last = self.replica.latest().with_sender(sender).map(|member| member.next);
        let last = last.unwrap_or_else(|| self.last_ordered(sender));
        let all = Packets { until: packets.until.max(last), ..packets };
        let Some(Missing::Lost(packets) | Missing::Late(packets)) =
            self.streams.missing(sender, all)
        else {
            return;
        };
        if self.fetch.begin(sender, packets) {
            out.notify(Notice::PacketsWanted { sender, packets });
        }
    }

    /// Returns the sequence number up to which the log orders the packets of a sender that has
    /// since left or restarted.
    fn last_ordered(&self, sender: MemberIncarnation) -> u64 {
        let Some(index) = self.replica.ready().with_sender(sender).map(|member| member.seat) else {
            return 0;
        };
        let entries = (1..=SLICE_MAX as u64)
            .map_while(|n| self.replica.log().get(self.replica.ready().at.index.plus(n)));
        let own = entries.map(|entry| &entry.kind);
        let own = own
            .take_while(|it| !matches!(it, Kind::Resumed { seat: other, .. } if *other == index));
        own.fold(0, |last, kind| match kind {
            Kind::Run { seat: other, until } if *other == index => *until,
            _ => last,
        })
    }

    /// Marks the packets that the next log entry is still waiting for as overdue, and requests
    /// them.
    pub(super) fn on_fetch_timer(&mut self, out: &mut Outbox) {
        // A member that was away lacks packets of all senders, and must not wait for each in turn.
        let last_committed = Index(self.replica.committed().0.saturating_sub(1));
        self.fetch.mark_overdue(self.replica.ready().at.index.max(last_committed));
        self.note_ready(out);
    }

    /// Reacts to a failed fetch of packets: retries if some arrived, and otherwise requests a
    /// snapshot if their entry is committed.
    pub(super) fn on_unfetched(
        &mut self,
        sender: MemberIncarnation,
        packets: Packets,
        out: &mut Outbox,
    ) {
        if !self.fetch.end(sender, packets) {
            return;
        }
        let first = match self.streams.missing(sender, packets) {
            Some(Missing::Lost(missing) | Missing::Late(missing)) => missing.from,
            None => packets.until,
        };
        if first > packets.from {
            // Some of them came. Others may have the rest.
            self.note_ready(out);
            return;
        }
        // An entry that is not committed may still be replaced. The next log message leads to
        // another request. A state that is on its way must not be asked for again: it would never
        // arrive.
        if self.replica.ready().at.index < self.replica.committed() && !self.needs_state() {
            self.need_state(out);
        }
    }

    /// Advances the commit index, and compacts the log to `log_entries_max`. Requests a snapshot if
    /// that drops undelivered entries.
    pub(super) fn commit(&mut self, index: Index, out: &mut Outbox) {
        if !self.replica.commit(index) {
            return;
        }
        let mut entries_max = self.settings.log_entries_max;
        if self.is_returning() && !self.needs_state() {
            // A restored log may be longer than the limit, and no other member may have a state.
            entries_max = entries_max.max(self.replica.undelivered());
        }
        if self.replica.compact(entries_max) && !self.needs_state() {
            self.need_state(out);
        }
    }

    /// Reacts to packets that arrived or were lost: the leader orders them, and a follower
    /// acknowledges the entries that are now complete.
    pub(super) fn on_packets(&mut self, out: &mut Outbox) {
        self.note_ready(out);
        if self.is_sequencer() {
            self.work(out);
            return;
        }
        if self.watch.has_leader() && self.is_waiting() {
            out.set_within(Timer::Trust, self.timeouts.silence);
            out.set_within(Timer::Progress, self.timeouts.patience);
        }
        self.report(false, out);
    }

    /// Whether the leader has work outstanding: packets that are not ordered yet, or entries that
    /// are not committed.
    pub(super) fn is_waiting(&self) -> bool {
        let waits = |member: &Member| self.streams.reaches_beyond(member.sender(), member.next);
        self.replica.log().uncommitted() > 0 || self.replica.latest().members.iter().any(waits)
    }

    /// Records that a message from the sequencer has arrived.
    fn trust(&mut self, is_progress: bool, out: &mut Outbox) {
        let has_left = !self.replica.latest().is_keeper(self.replica.latest().opened.1);
        if has_left && self.replica.is_view_committed() {
            // That was its last message.
            self.on_leader_lost(out);
            return;
        }
        let is_waiting = self.is_waiting();
        if !self.watch.on_message(is_waiting && !is_progress) {
            return;
        }
        if !self.is_sequencer() {
            self.role = Role::Follower;
        }
        self.watch.resume(out);
        let timeouts = &self.timeouts;
        if !is_waiting {
            out.set(Timer::Trust, timeouts.idle_silence);
            out.stop(Timer::Progress);
            return;
        }
        out.set(Timer::Trust, timeouts.silence);
        if is_progress {
            out.set(Timer::Progress, timeouts.patience);
        } else {
            out.set_within(Timer::Progress, timeouts.patience);
        }
    }

    /// Treats the leader as failed: schedules an election after a random delay, and allows votes
    /// for other candidates.
    pub(super) fn on_leader_lost(&mut self, out: &mut Outbox) {
        if !self.is_inside() || self.is_sequencer() {
            return;
        }
        self.watch.on_lost();
        out.set_within(Timer::Pause, self.settings.pause_after);
        let spread = self.timeouts.claim_spread;
        let is_able = self.eligibility.is_healthy() && !self.is_witness();
        let least = if is_able { Duration::ZERO } else { spread * 5 };
        out.set_about(Timer::Claim, least, spread);
    }

    /// The highest log index that this member can acknowledge, having all its packets and, if
    /// required, having synced it. 0 while it needs a snapshot.
    ///
    /// An application that is far behind holds it back, so that a majority of keepers always has a
    /// state to give.
    pub(super) fn held(&self) -> Index {
        if self.needs_state() {
            return Index(0);
        }
        let behind_max = self.settings.log_entries_max / 2;
        let delivered = self.replica.delivered().at.index;
        let is_behind = self.replica.undelivered() > behind_max;
        let held = if is_behind {
            delivered.plus(behind_max as u64)
        } else {
            self.replica.ready().at.index
        };
        held.min(self.journal.held())
    }

    /// Sends the leader an acknowledgment if this member is, or may become, a voter. Unless `must`
    /// is set, sends none without new entries to acknowledge.
    pub(super) fn report(&mut self, must: bool, out: &mut Outbox) {
        let held = self.held();
        // One that is to be replaced counts until it is, and others may become keepers.
        let is_keeper = self.replica.latest().is_keeper(self.own)
            || self.replica.delivered().is_keeper(self.own)
            || (self.eligibility.may_keep(self.own) && self.lacks_keepers());
        let Some(following) = &mut self.following else { return };
        let held = held.min(following.matched);
        if is_keeper && (must || held > following.acknowledged) {
            following.acknowledged = held;
            let leader = following.leader;
            self.send_ack(leader, held, out);
        }
    }

    pub(super) fn send_ack(&self, to: MemberIncarnation, index: Index, out: &mut Outbox) {
        if self.is_learner() {
            return;
        }
        let following = self.following.filter(|following| following.leader == to);
        let matched = following.map_or(Index(0), |following| following.matched);
        let committed = self.replica.committed().min(matched);
        let mut held = Held {
            epoch: self.ballot.term(),
            attempt: self.tenure.attempt(),
            index,
            settled: committed,
        };
        if self.ballot.abandoned_term() > self.ballot.term()
            && self.replica.latest().is_keeper(self.own)
        {
            // The leader may be deposed, and must win another election.
            held = Held {
                epoch: self.ballot.abandoned_term(),
                index: Index(0),
                settled: Index(0),
                ..held
            };
        }
        out.send(to, self.replica.latest().generation, Body::Held(held));
    }

    /// Sends the sequencer a heartbeat.
    pub(super) fn send_follower_heartbeat(&mut self, out: &mut Outbox) {
        self.transfer.expire_for_learners();
        if !self.is_inside() || self.is_learner() {
            return;
        }
        out.set(Timer::Word, self.settings.idle_beat);
        if let Some(following) = self.following {
            self.send_ack(following.leader, self.held().min(following.matched), out);
        }
    }

    /// Requests the log entries after the commit index from a voter, unless a request is already
    /// pending.
    pub(super) fn want(&mut self, out: &mut Outbox) {
        if self.catch_up.begin() {
            self.ask_next_keeper(out);
        }
    }

    pub(super) fn on_want_timer(&mut self, out: &mut Outbox) {
        if self.is_sequencer() {
            // No keeper has entries for the leader, so no answer would end its requests.
            self.catch_up.end();
        } else if self.catch_up.is_asking() && self.is_inside() {
            self.catch_up.on_timeout();
            self.ask_next_keeper(out);
        }
    }

    fn ask_next_keeper(&mut self, out: &mut Outbox) {
        out.set(Timer::Want, self.timeouts.want_every);
        if let Some(keeper) = self.next_keeper() {
            let body = Body::Want { after: self.replica.committed() };
            out.send(keeper, self.replica.latest().generation, body);
        }
    }

    /// Picks the next voter or leader, in round-robin order, to ask for missing log entries.
    fn next_keeper(&mut self) -> Option<MemberIncarnation> {
        let keepers = self.replica.latest().keepers().map(|keeper| keeper.life);
        let sequencer = self.following.map(|following| following.leader);
        let more = [sequencer, self.catch_up.trusted()].into_iter().flatten();
        let more = more.filter(|peer| !self.replica.latest().is_keeper(*peer));
        let sources = keepers.chain(more).collect();
        self.catch_up.next_source(sources, self.own)
    }

    /// Gives a member the entries that it lacks.
    pub(super) fn on_want(
        &mut self,
        from: MemberIncarnation,
        after: Index,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if !self.is_inside() {
            return Err(Reject::Unasked);
        }
        // A member that is further along asks another member next.
        if after <= self.replica.latest().at.index {
            let slice = self.replica.log().slice(after, SLICE_MAX);
            let committed = self.replica.committed();
            let body = slice
                .map_or(Body::Gone, |slice| Body::Segment(Segment { settled: committed, slice }));
            out.send(from, self.replica.latest().generation, body);
        }
        Ok(())
    }

    /// Appends the catch-up entries that a voting replica has sent, and advances the commit index.
    ///
    /// Committed ones are always taken. Others are only if the log then reaches further than
    /// before: such a log has every committed entry that this one has.
    pub(super) fn on_segment(
        &mut self,
        from: MemberIncarnation,
        segment: Segment,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        let was_recalling = self.is_recalling();
        let is_authorized = self.replica.latest().is_keeper(from)
            || self.following.is_some_and(|following| following.leader == from)
            || self.catch_up.trusted() == Some(from)
            || (was_recalling && self.replica.latest().member(from).is_some());
        if !is_authorized || self.is_sequencer() {
            return Err(Reject::Stranger);
        }
        let Segment { settled: committed, mut slice } = segment;
        let (keep, new) = match self.replica.log().fit(&slice) {
            Fit::Joined { keep, new } => (keep, new),
            Fit::Apart => {
                self.want(out);
                return Err(Reject::Unasked);
            }
            Fit::Contradicts => return Err(Reject::Contradicts),
        };
        if slice.last() > self.replica.log().last() || committed > self.replica.committed() {
            self.catch_up.end();
        } else {
            self.catch_up.on_stale_answer();
        }
        if slice.last() <= self.replica.log().last() {
            slice.entries.truncate(new.saturating_add(committed.since(keep)));
        }
        let until = slice.last().index;
        self.replace_behind(keep, slice, new, out);
        self.enter(self.replica.log().last().epoch);
        self.commit(committed.min(until), out);
        if was_recalling && !self.is_recalling() {
            self.campaign(Intent::Recover, out);
        }
        self.report(false, out);
        Ok(())
    }
}
