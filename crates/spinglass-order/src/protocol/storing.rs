//! Persistence: votes and log entries reach the disk before other members rely on them.

use core::time::Duration;

use super::{Outbox, Protocol};
use crate::codec::records::HardState;
use crate::entry::Kind;
use crate::event::Reject;
use crate::ids::{Incarnation, Index, MemberIncarnation};
use crate::journal::{Journal, Keep, Saved, SavedLog};
use crate::log::Log;
use crate::message::{Body, Intent, Message, To};
use crate::outbox::Timer;
use crate::settings::{SLICE_MAX, Settings, UNCOMMITTED_MAX};

impl Protocol {
    /// Rebuilds the state machine from `saved` after a restart. If that includes a log, the member
    /// keeps its former incarnation, which [`own`](Self::own) returns.
    #[must_use]
    pub fn restore(own: MemberIncarnation, settings: Settings, saved: Saved) -> Self {
        let mut it = Self::new(own, settings);
        let HardState { term, voted_for } = saved.promise;
        (it.term, it.voted_for) = (term, voted_for);
        it.journal = Journal::restored(it.settings.keep, &saved);
        let Some(SavedLog { member, attempt, start, entries }) = saved.log else { return it };
        (it.own, it.attempt) = (member, attempt);
        it.log = Log::starting(start.at);
        (it.latest, it.ready, it.delivered) = (start.clone(), start.clone(), start);
        for entry in entries {
            it.push(entry);
        }
        let log_term = it.log.last().epoch;
        if log_term > it.term {
            (it.term, it.voted_for) = (log_term, None);
        }
        it.is_waiting_to_resume = it.is_inside();
        if !it.is_inside() {
            // Only the first entry of a group that was never founded is there.
            let journal = core::mem::take(&mut it.journal);
            it = Self { term: it.term, voted_for: it.voted_for, ..Self::new(own, it.settings) };
            it.journal = journal;
            it.journal.restart();
        }
        it
    }

    /// Resumes this member's place in the group after a restart, and asks the leader to order its
    /// new packet stream from sequence number `next`.
    pub(super) fn on_resume(&mut self, next: u64, out: &mut Outbox) -> Result<(), Reject> {
        if !self.is_waiting_to_resume {
            return Err(Reject::Unasked);
        }
        self.is_waiting_to_resume = false;
        self.resumed = Some(next);
        self.log.commit(self.surely_committed());
        self.deliver_view();
        self.follow_streams(out);
        // A live sequencer sends a heartbeat within one interval, and a sole keeper has none to
        // wait for.
        let is_sole = self.latest.keepers().all(|keeper| keeper.life == self.own);
        out.set(
            Timer::Trust,
            if is_sole { Duration::ZERO } else { self.settings.idle_beat * 3 / 2 },
        );
        self.note_ready(out);
        self.journal.ready(self.ready.at.index, out);
        self.ask_for_stream(out);
        Ok(())
    }

    /// Infers a safe commit index for a log restored from disk, which does not record commits. It
    /// relies on leaders ordering packets only while fewer than [`UNCOMMITTED_MAX`] entries are
    /// uncommitted. Without it, a new leader would resend the whole log with each heartbeat.
    fn surely_committed(&self) -> Index {
        let is_run = |index: &u64| {
            self.log.get(Index(*index)).is_some_and(|entry| matches!(entry.kind, Kind::Run { .. }))
        };
        let last_run = (self.log.start().0..=self.log.last().index.0).rev().find(is_run);
        // Likewise it changes a view only once that is committed. A founder that took its group for
        // a failed attempt would let another generation overwrite its log.
        let mut entries = self.log.between(self.log.start(), self.log.last().index).into_iter();
        let is_founded = entries.any(|it| matches!(&it.kind, Kind::View(view) if !view.founds));
        Index(last_run.unwrap_or(0).saturating_sub(UNCOMMITTED_MAX as u64).max(is_founded.into()))
    }

    /// After a restart, asks the leader to order this member's new packet stream, and retries until
    /// the log names that stream.
    pub(super) fn ask_for_stream(&mut self, out: &mut Outbox) {
        self.note_stream();
        let Some(next) = self.resumed else { return };
        let stream = self.stream;
        if self.is_sequencer() {
            // It is refused if the entry is there, but not delivered yet.
            let _ = self.on_stream(self.own, stream, next, out);
        } else {
            out.send_all(self.latest.generation, Body::Resume { stream, next });
        }
        out.set(Timer::Join, self.timeouts.join_every);
    }

    /// Ends the pending resume request once the delivered log names this member's new packet
    /// stream.
    pub(super) fn note_stream(&mut self) {
        let stream = self.stream;
        let is_known = self.delivered.member(self.own).is_some_and(|own| own.stream == stream);
        self.resumed.take_if(|_| is_known);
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
        let member = self.latest.member(from).ok_or(Reject::Stranger)?;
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
        if self.voted_for != Some((candidate, intent)) {
            self.voted_for = Some((candidate, intent));
            self.journal.promise(self.promised(), out);
        }
    }

    fn promised(&self) -> HardState {
        if self.abandoned_term > self.term {
            return HardState { term: self.abandoned_term, voted_for: None };
        }
        HardState { term: self.term, voted_for: self.voted_for }
    }

    /// Sends a vote once it is on disk.
    pub(super) fn send_vote(&mut self, to: MemberIncarnation, vote: Message, out: &mut Outbox) {
        if self.journal.has_promised() {
            out.messages.push_back((To::One(to), vote));
        } else {
            self.withheld = Some((to, vote));
        }
    }

    /// Whether the caller may delay writing the pending log records until more packets arrive,
    /// because no vote or acknowledgment depends on them yet. An entry that arrived before its
    /// packets then shares one disk sync with them.
    #[must_use]
    pub fn may_defer_records(&self) -> bool {
        let ready = self.ready.at.index;
        let awaits_packets = self.log.committed() <= ready && ready < self.latest.at.index;
        awaits_packets && self.journal.has_promised() && self.journal.held() >= ready
    }

    /// Marks the log records up to `number` as synced, and releases the votes, commits and
    /// acknowledgments that waited for them.
    pub(super) fn on_stored(&mut self, number: u64, out: &mut Outbox) {
        self.journal.on_stored(number);
        if self.journal.has_promised()
            && let Some((to, vote)) = self.withheld.take()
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
            Keep::Log if self.loading.is_some() => return,
            Keep::Log => (),
        }
        let mut after = keep;
        if !self.journal.is_started() {
            after = self.delivered.at.index;
            let (promise, roster) = (self.promised(), self.delivered.clone());
            self.journal.start((self.own, self.attempt), promise, roster, out);
        }
        while let Some(slice) = self.log.slice(after, SLICE_MAX)
            && !slice.entries.is_empty()
        {
            after = slice.last().index;
            self.journal.entries(slice, out);
        }
        self.journal.ready(self.ready.at.index, out);
    }

    /// Starts a new write-ahead log file from a snapshot of the application's current state, so
    /// that the file stays short.
    pub(super) fn checkpoint(&mut self, out: &mut Outbox) -> Result<(), Reject> {
        let is_ready = self.is_inside() && self.loading.is_none() && self.due.is_empty();
        if !is_ready || self.journal.keep() != Keep::Log {
            return Err(Reject::Unasked);
        }
        self.journal.restart();
        self.record_behind(self.delivered.at.index, out);
        Ok(())
    }
}
