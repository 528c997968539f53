//! The jobs that a sender has published for queue groups, and that are not finished.

use spinglass_core::Instant;

use super::{Call, CallId, Client, Place};
use crate::rpc::completion::Tracker;
use crate::rpc::directory::{Entry, GroupId, VACANCY_MAX};
use crate::rpc::wire::Work;

impl Client {
    fn is_unaccepted(&self, call: &Call) -> bool {
        call.deadline.is_none()
            && match call.place {
                Place::Sent(member, number) => !self.peers[&member].attempts[&number].is_accepted,
                Place::Waiting(_) | Place::Nowhere => true,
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

    /// Withdraws the jobs that no responsive worker has accepted, oldest first.
    pub(in crate::rpc) fn take_backlog(&mut self, now: Instant) -> Vec<Work> {
        let backlog =
            self.calls.iter().filter(|(_, it)| self.is_unaccepted(it) || self.is_stranded(it));
        let ids: Vec<_> = backlog.map(|(id, _)| *id).collect();
        ids.into_iter().filter_map(|id| Some(self.remove(id, now)?.work)).collect()
    }

    /// Counts the jobs at silent workers as lost, since nobody will learn their outcome.
    pub(in crate::rpc) fn count_stranded_as_lost(&mut self) {
        let is_silent = |call: &Call| match call.place {
            Place::Sent(member, _) => self.peers[&member].is_silent() && !self.is_unaccepted(call),
            Place::Waiting(_) | Place::Nowhere => false,
        };
        let lost = self.calls.iter().filter(|(_, it)| it.deadline.is_none() && is_silent(it));
        self.stats.queued_lost += lost.count() as u64;
    }

    /// Queues a job from before a restart, under its former id.
    pub(in crate::rpc) fn resume(&mut self, work: Work, now: Instant) {
        let id = self.add(&work.topic, work.group, work.content, None, now);
        if let Some(call) = self.calls.get_mut(&id) {
            (call.work.id, call.work.again) = (work.id, work.again);
        }
        self.await_workers(now);
    }

    pub(in crate::rpc) fn await_workers(&mut self, now: Instant) {
        self.awaits_workers_until = now + VACANCY_MAX;
    }

    /// Whether a queue group job on `topic` with an id up to `last` is still unfinished. With a
    /// `tracker`, only its jobs count.
    pub(in crate::rpc) fn has_open_jobs(
        &self,
        topic: &str,
        last: CallId,
        tracker: Option<&Tracker>,
    ) -> bool {
        let mut calls = self.calls.range(..=last).map(|(_, call)| call);
        calls.any(|Call { work, tracker: own, .. }| {
            work.group.needs_claims()
                && *work.topic == *topic
                && tracker.is_none_or(|it| Some(it) == own.as_ref())
        })
    }

    /// Returns the group, topic and creation time of each job.
    pub(in crate::rpc) fn queued_jobs(&self) -> impl Iterator<Item = (Entry, &str, Instant)> {
        self.calls.values().filter(|it| it.deadline.is_none()).map(
            |Call { work, created, .. }| {
                (self.directory.entry_for(&work.topic, work.group), &*work.topic, *created)
            },
        )
    }

    pub(in crate::rpc) fn oldest_job(&self) -> Option<Instant> {
        let has_jobs = self.backlogs.keys().any(|group| *group != GroupId::RESPONDERS);
        has_jobs.then(|| self.calls.values().find(|it| it.deadline.is_none()))?.map(|it| it.created)
    }
}
