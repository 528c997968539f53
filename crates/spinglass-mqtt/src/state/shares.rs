//! Shared subscriptions. Each member is a worker of a queue group.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures_util::StreamExt as _;
use spinglass::rpc::Worker;

use super::State;
use super::publish::Origin;
use super::queue::{Held, Queued};
use super::sessions::Session;
use crate::protocol::topic;
use crate::protocol::wire::{ClientKey, Envelope};
use crate::{Refusal, SubscribeOptions, native};

const MEMBERS_MAX: usize = 256;
/// The time allowed for a new shared subscription to propagate to all regions. Messages from this
/// period that were not dispatched to it are not recovered, since every agent with a subscriber
/// would deliver a duplicate.
pub(super) const SPREAD_MS: i64 = 10_000;

/// A session's membership in a shared subscription.
#[derive(Debug)]
pub(super) struct Share {
    pub(super) filter: Arc<str>,
    pub(super) options: SubscribeOptions,
    /// The publication time from which this shared subscription also receives the matching messages
    /// that the publishing agent did not dispatch to it.
    pub(super) owed_since_ms: i64,
    /// The queue-group worker that receives this subscription's messages. `None` after a restart or
    /// a session move, until the host has started it.
    pub(super) worker: Option<Worker>,
}

impl Session {
    /// Moves waiting messages from the session's shared-subscription workers into its queue.
    /// Returns whether there were any.
    pub(super) fn poll_shares(&mut self, waker: &Waker, wall_ms: u64) -> bool {
        let mut has_jobs = false;
        for Share { filter, options, worker, .. } in &mut self.shares {
            while let Some(worker) = worker
                && self.queue.has_room(0, wall_ms)
                && let Poll::Ready(Some(job)) =
                    worker.poll_next_unpin(&mut Context::from_waker(waker))
            {
                has_jobs = true;
                // The worker's pattern may be wider than the filter.
                let is_match = topic::covers(topic::split_share(filter).1, &job.topic);
                if let Some(envelope) = native::of_job(&job, wall_ms).filter(|_| is_match) {
                    let held = Held::new(&envelope, None, self.queue.memory_account());
                    self.queue.push(Queued::new(held, [*options].into_iter()).with_job(job));
                }
            }
        }
        has_jobs
    }
}

impl State {
    pub(super) fn check_room_for_share(&self, filter: &str) -> Result<(), Refusal> {
        match self.routing.members(filter).map(BTreeSet::len) {
            Some(MEMBERS_MAX..) => Err(Refusal::Quota("members of a shared subscription (256)")),
            None if self.routing.shares().len() >= self.limits.shared_subscriptions => {
                Err(Refusal::Quota("shared subscriptions (--mqtt-max-shared)"))
            }
            _ => Ok(()),
        }
    }

    /// Queues a message that was not dispatched to shared subscription `filter` for one local
    /// member: preferably a connected one, with the shortest queue.
    pub(super) fn offer_to_member(
        &mut self,
        filter: &str,
        envelope: &Envelope,
        origin: Origin,
    ) -> Option<()> {
        self.rules.may_subscribe(&envelope.message.topic).then_some(())?;
        let members = self.routing.members(filter)?.iter().filter_map(|client| {
            let session = self.sessions.get(*client).filter(|it| it.is_owed(origin))?;
            if session.lag.as_ref().zip(origin.id).is_some_and(|(lag, id)| lag.has_stream(id.0)) {
                return None;
            }
            let share = session.shares.iter().find(|it| *it.filter == *filter)?;
            let rank = (session.standing.is_copied(), session.link.is_none(), session.queue.len());
            (share.owed_since_ms <= origin.published_ms).then_some((rank, *client, share.options))
        });
        let (_, client, options) = members.min_by_key(|(rank, ..)| *rank)?;
        let queued =
            Queued::new(Held::new(envelope, None, self.sessions.memory()), [options].into_iter());
        let session = self.sessions.get_mut(client)?;
        session.offer(queued, self.clock.wall_ms(), &mut self.reports);
        Some(())
    }

    /// Returns the filters of a client's shared subscriptions whose queue-group worker has not been
    /// started yet.
    pub(crate) fn unstarted_shares(&self, client: ClientKey) -> Vec<Arc<str>> {
        let shares = self.sessions.get(client).into_iter().flat_map(|it| &it.shares);
        shares.filter(|it| it.worker.is_none()).map(|it| Arc::clone(&it.filter)).collect()
    }

    pub(crate) fn start_share(&mut self, client: ClientKey, filter: &str, worker: Worker) {
        let Some(session) = self.sessions.get_mut(client) else { return };
        if let Some(share) = session.shares.iter_mut().find(|it| *it.filter == *filter) {
            share.worker.get_or_insert(worker);
            session.wake();
        }
    }

    /// Returns the disconnected members of shared subscriptions that have a message which has
    /// waited at least `wait_min`.
    pub(crate) fn absent_members(&self, wait_min: Duration) -> Vec<ClientKey> {
        let is_absent = |it: &Session| {
            let mut workers = it.shares.iter().flat_map(|share| &share.worker);
            it.link.is_none() && workers.any(|worker| worker.longest_wait() >= wait_min)
        };
        self.sessions.iter().filter(|(_, it)| is_absent(it)).map(|(client, _)| client).collect()
    }

    /// Moves a client's shared-subscription messages into its queue and completes their jobs, so
    /// that they are saved and moved with the session, independently of their publishers. Returns
    /// whether new ones arrived.
    pub(crate) fn absorb_shared_messages(&mut self, client: ClientKey) -> bool {
        let Some(session) = self.sessions.get_mut(client).filter(|it| !it.standing.is_copied())
        else {
            return false;
        };
        let has_jobs = session.poll_shares(Waker::noop(), self.clock.wall_ms());
        drop(session.queue.take_jobs());
        // A client that has connected meanwhile has to register its waker again.
        session.wake();
        has_jobs
    }

    /// Stops the workers of all shared subscriptions. Messages that they have not taken return to
    /// their senders.
    pub(crate) fn stop_shares(&mut self) {
        for session in self.sessions.values_mut() {
            for share in &mut session.shares {
                share.worker = None;
            }
            drop(session.queue.take_jobs());
        }
    }
}
