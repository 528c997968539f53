//! The jobs that a sender has published for queue groups, and that are not finished.

use spinglass_core::Instant;

use super::{Call, CallId, Client, Ended, Place, Progress};
use crate::rpc::directory::{GroupId, VACANCY_MAX};
use crate::rpc::wire::Work;

impl Client {
    fn is_unaccepted(&self, call: &Call) -> bool {
        call.deadline.is_none()
            && match call.place {
                Place::Sent(member, number) => !self.peers[&member].attempts[&number].is_accepted,
                Place::Waiting(_) | Place::Delayed(_) | Place::Nowhere => true,
            }
    }

    /// Bytes of published messages that no worker has accepted yet. An empty one counts as one.
    pub(in crate::rpc) fn unaccepted_bytes(&self) -> usize {
        let unaccepted = self.calls.values().filter(|it| self.is_unaccepted(it));
        unaccepted.map(|it| it.work.content.bytes().max(1)).sum()
    }

    /// Whether a job is at a silent worker, and may go to another one.
    fn is_stranded(&self, call: &Call) -> bool {
        let Place::Sent(member, number) = call.place else { return false };
        let peer = &self.peers[&member];
        let may_move = !peer.attempts[&number].may_run || call.losses < call.repeats;
        call.deadline.is_none() && peer.is_silent() && may_move
    }

    /// The jobs that no responsive worker has accepted, oldest first.
    pub(in crate::rpc) fn backlog(&self) -> Vec<CallId> {
        let backlog =
            self.calls.iter().filter(|(_, it)| self.is_unaccepted(it) || self.is_stranded(it));
        backlog.map(|(id, _)| *id).collect()
    }

    /// Whether a job is at a worker that may have begun it.
    pub(in crate::rpc) fn is_begun(&self, id: CallId) -> bool {
        match self.calls.get(&id).map(|call| call.place) {
            Some(Place::Sent(member, number)) => self.peers[&member].attempts[&number].may_run,
            _ => false,
        }
    }

    pub(in crate::rpc) fn progress(&self, id: CallId) -> Option<Progress> {
        let call = self.calls.get(&id)?;
        let worker = match call.place {
            Place::Sent(member, _) => Some(member.0),
            _ => call.target.map(|member| member.0),
        };
        Some(Progress { again: call.work.again || self.is_begun(id), worker, ..call.progress() })
    }

    /// Ends a job without a result, and cancels it at its worker.
    pub(in crate::rpc) fn withdraw(
        &mut self,
        id: CallId,
        now: Instant,
    ) -> Option<(Work, Progress)> {
        let call = self.remove(id, now)?;
        let progress = Progress { worker: call.target.map(|member| member.0), ..call.progress() };
        Some((call.work, progress))
    }

    /// Ends a job without a result, and leaves it to its worker.
    pub(in crate::rpc) fn release(&mut self, id: CallId, now: Instant) -> Option<Progress> {
        let (progress, call) = (self.progress(id)?, self.calls.get_mut(&id)?);
        if let Place::Sent(member, number) = call.place {
            call.place = Place::Nowhere;
            self.peers.get_mut(&member)?.end_attempt(number);
        }
        self.remove(id, now).map(|_| progress)
    }

    #[cfg(test)]
    pub(in crate::rpc) const fn next_call(&self) -> CallId {
        self.last_call + 1
    }

    pub(in crate::rpc) fn take_ended_jobs(&mut self) -> Vec<Ended> {
        self.finished.extract_if(.., |it| it.group != GroupId::RESPONDERS).collect()
    }

    /// The number of jobs that wait with those of a topic for a worker; `None` if there is none.
    pub(in crate::rpc) fn waiting_for(&self, topic: &str, group: GroupId) -> Option<usize> {
        let (entry, _) = self.directory.workers(topic, group).next()?;
        Some(self.lanes.get(&(Ok(entry), None)).map_or(0, |lane| lane.calls.len()))
    }

    /// Counts the jobs at silent workers as lost, since nobody will learn their outcome.
    pub(in crate::rpc) fn count_stranded_as_lost(&mut self) {
        let is_silent = |call: &Call| match call.place {
            Place::Sent(member, _) => self.peers[&member].is_silent() && !self.is_unaccepted(call),
            Place::Waiting(_) | Place::Delayed(_) | Place::Nowhere => false,
        };
        let lost = self.calls.iter().filter(|(_, it)| it.deadline.is_none() && is_silent(it));
        self.stats.queued_lost += lost.count() as u64;
    }

    pub(in crate::rpc) fn await_workers(&mut self, now: Instant) {
        self.awaits_workers_until = now + VACANCY_MAX;
    }
}
