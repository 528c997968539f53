//! Persistence: votes and log entries reach the disk before other members rely on them.

use core::time::Duration;

use super::state::{Ballot, Replica, Tenure};
use super::{Outbox, Protocol};
use crate::entry::Kind;
use crate::event::Reject;
use crate::ids::{Incarnation, Index, MemberIncarnation};
use crate::journal::{Journal, Keep, Saved, SavedLog};
use crate::message::{Body, Intent, Message, To};
use crate::outbox::Timer;
use crate::settings::{SLICE_MAX, Settings, UNCOMMITTED_MAX};

impl Protocol {
    /// Rebuilds the state machine from `saved` after a restart. If that includes a log, the member
    /// keeps its former incarnation, which [`own`](Self::own) returns.
    #[must_use]
    pub fn restore(own: MemberIncarnation, settings: Settings, saved: Saved) -> Self {
        let mut protocol = Self::new(own, settings);
        protocol.ballot = Ballot::restored(saved.promise);
        protocol.journal = Journal::restored(protocol.settings.keep, &saved);
        let Some(SavedLog { member, attempt, start, entries }) = saved.log else { return protocol };
        let mut replica = Replica::starting(start);
        for entry in entries {
            replica.push(entry);
        }
        protocol.ballot.enter(replica.log().last().epoch);
        if replica.latest().view == 0 {
            // Only the first entry of a group that was never founded is there.
            protocol.journal.restart();
            return protocol;
        }
        let tenure = Tenure::restored(own.incarnation, attempt);
        Self { own: member, tenure, replica, ..protocol }
    }

    /// Resumes this member's place in the group after a restart, and asks the leader to order its
    /// new packet stream from sequence number `next`.
    pub(super) fn on_resume(&mut self, next: u64, out: &mut Outbox) -> Result<(), Reject> {
        if !self.tenure.resume(next) {
            return Err(Reject::Unasked);
        }
        self.replica.commit(self.surely_committed());
        self.deliveries.push_view(self.replica.delivered());
        self.follow_streams(out);
        // A live sequencer sends a heartbeat within one interval, and a sole keeper has none to
        // wait for.
        let is_sole = self.replica.latest().keepers().all(|keeper| keeper.life == self.own);
        out.set(
            Timer::Trust,
            if is_sole { Duration::ZERO } else { self.settings.idle_beat * 3 / 2 },
        );
        self.note_ready(out);
        self.journal.ready(self.replica.ready().at.index, out);
        self.ask_for_stream(out);
        Ok(())
    }

    /// Infers a safe commit index for a log restored from disk, which does not record commits. It
    /// relies on leaders ordering packets only while fewer than [`UNCOMMITTED_MAX`] entries are
    /// uncommitted. Without it, a new leader would resend the whole log with each heartbeat.
    fn surely_committed(&self) -> Index {
        let is_run = |index: &u64| {
            self.replica
                .log()
                .get(Index(*index))
                .is_some_and(|entry| matches!(entry.kind, Kind::Run { .. }))
        };
        let last_run =
            (self.replica.log().start().0..=self.replica.log().last().index.0).rev().find(is_run);
        // Likewise it changes a view only once that is committed. A founder that took its group for
        // a failed attempt would let another generation overwrite its log.
        let log = self.replica.log();
        let mut entries = log.between(log.start(), log.last().index);
        let is_founded = entries.any(|it| matches!(&it.kind, Kind::View(view) if !view.founds));
        Index(last_run.unwrap_or(0).saturating_sub(UNCOMMITTED_MAX as u64).max(is_founded.into()))
    }

    /// After a restart, asks the leader to order this member's new packet stream, and retries until
    /// the log names that stream.
    pub(super) fn ask_for_stream(&mut self, out: &mut Outbox) {
        self.note_stream();
        let Some(next) = self.tenure.first_unordered() else { return };
        let stream = self.tenure.stream();
        if self.is_sequencer() {
            // It is refused if the entry is there, but not delivered yet.
            let _ = self.on_stream(self.own, stream, next, out);
        } else {
            out.send_all(self.replica.latest().generation, Body::Resume { stream, next });
        }
        out.set(Timer::Join, self.timeouts.join_every);
    }

    /// Ends the pending resume request once the delivered log names this member's new packet
    /// stream.
    pub(super) fn note_stream(&mut self) {
        if let Some(own) = self.replica.delivered().member(self.own) {
            self.tenure.on_ordered(own.stream);
        }
    }

    /// As leader, handles a restarted member's request to include its new packet stream in the
    /// total order.
    pub(super) fn on_stream(
        &mut self,
        from: MemberIncarnation,
        stream: Incarnation,
        next: u64,
        out: &mut Outbox,
    ) -> Result<(), Reject> {
        if !self.is_sequencer() {
            return Err(Reject::Unasked);
        }
        let member = self.replica.latest().member(from).ok_or(Reject::Stranger)?;
        if member.stream >= stream {
            return Err(Reject::Stale);
        }
        let index = member.seat;
        self.write(Kind::Resumed { seat: index, stream, next }, out);
        self.work(out);
        Ok(())
    }

    /// Persists this member's vote, which is its only one in this term.
    pub(super) fn promise(
        &mut self,
        candidate: MemberIncarnation,
        intent: Intent,
        out: &mut Outbox,
    ) {
        if !self.ballot.has_voted_for(candidate, intent) {
            self.ballot.vote(candidate, intent);
            self.journal.promise(self.ballot.hard_state(), out);
        }
    }

    /// Sends a vote once it is on disk.
    pub(super) fn send_vote(&mut self, to: MemberIncarnation, vote: Message, out: &mut Outbox) {
        if self.journal.has_promised() {
            out.messages.push_back((To::One(to), vote));
        } else {
            self.ballot.withhold(to, vote);
        }
    }

    /// Whether the caller may delay writing the pending log records until more packets arrive,
    /// because no vote or acknowledgment depends on them yet. An entry that arrived before its
    /// packets then shares one disk sync with them.
    #[must_use]
    pub fn may_defer_records(&self) -> bool {
        let ready = self.replica.ready().at.index;
        let awaits_packets =
            self.replica.committed() <= ready && ready < self.replica.latest().at.index;
        awaits_packets && self.journal.has_promised() && self.journal.held() >= ready
    }

    /// Marks the log records up to `number` as synced, and releases the votes, commits and
    /// acknowledgments that waited for them.
    pub(super) fn on_stored(&mut self, number: u64, out: &mut Outbox) {
        self.journal.on_stored(number);
        if self.journal.has_promised()
            && let Some((to, vote)) = self.ballot.take_withheld()
        {
            out.messages.push_back((To::One(to), vote));
        }
        self.count_votes(out);
        self.work(out);
        self.report(false, out);
    }

    /// Queues the log entries after index `keep` for persistence. With `Keep::Promises`, persists
    /// only that this member is in a group.
    pub(super) fn record_behind(&mut self, keep: Index, out: &mut Outbox) {
        match self.journal.keep() {
            Keep::Nothing => return,
            Keep::Promises => return self.journal.bind(out),
            Keep::Log if self.needs_state() => return,
            Keep::Log => (),
        }
        let mut after = keep;
        if !self.journal.is_started() {
            after = self.replica.delivered().at.index;
            let (promise, roster) = (self.ballot.hard_state(), self.replica.delivered().clone());
            self.journal.start(self.own, self.tenure.attempt(), promise, roster, out);
        }
        while let Some(slice) = self.replica.log().slice(after, SLICE_MAX)
            && !slice.entries.is_empty()
        {
            after = slice.last().index;
            self.journal.entries(slice, out);
        }
        self.journal.ready(self.replica.ready().at.index, out);
    }

    /// Starts a new write-ahead log file from a snapshot of the application's current state, so
    /// that the file stays short.
    pub(super) fn checkpoint(&mut self, out: &mut Outbox) -> Result<(), Reject> {
        let is_ready = self.is_inside() && !self.needs_state() && self.deliveries.is_empty();
        if !is_ready || self.journal.keep() != Keep::Log {
            return Err(Reject::Unasked);
        }
        self.journal.restart();
        self.record_behind(self.replica.delivered().at.index, out);
        Ok(())
    }
}
