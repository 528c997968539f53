//! An agent's own copy of the store, and the operations on it.

use std::sync::Arc;
use std::time::Duration;

use spinglass_core::MemberId;
use tokio::sync::watch;

use super::codec;
use super::command::{Change, Changed, Extended};
use super::gate::StoreGate;
use super::history::Batch;
use super::lease_length::{Lease, Renewal};
use super::signals::{Signals, Watcher};
use super::state::State;
use crate::ordered::{
    Deadline, Gate as _, Ordered, OrderedError, OrderedStatus, Position, Replicated,
};
use spinglass_node::env::Instant;

/// The size limit, in bytes of keys and values, of one page of a listing or one batch of watch
/// events. The client requests the rest separately.
pub(super) const PAGE_BYTES: usize = 512 << 10;

/// A cheaply cloned handle to this agent's replica of the store, from one start of the replica to
/// its end.
#[derive(Debug, Clone)]
pub(super) struct Replica {
    pub(super) own: MemberId,
    /// A random, non-zero id that distinguishes this start of the replica from earlier ones.
    pub(super) run: u64,
    pub(super) state: Replicated<State>,
    pub(super) signals: Arc<Signals>,
    pub(super) gate: Arc<StoreGate>,
    pub(super) lease_terms: watch::Sender<LeaseTerms>,
}

/// The inputs that determine the length of the lock leases that a replica grants. The store's
/// supervisor task keeps them up to date.
#[derive(Debug, Default)]
pub(super) struct LeaseTerms {
    /// The round-trip time to the farthest voting replica (keeper).
    pub(super) round_trip: Duration,
    /// The members known to support leases longer than the base lease.
    pub(super) extending: Vec<MemberId>,
}

/// Whether a member is in the group, and in contact with a leader.
pub(super) const fn is_live(status: &OrderedStatus) -> bool {
    status.is_member && !status.is_paused && !status.is_returning
}

impl Replica {
    pub(super) const fn group(&self) -> &Ordered {
        self.state.group()
    }

    pub(super) fn read<T>(&self, read: impl FnOnce(&State) -> T) -> T {
        self.state.read(read)
    }

    /// Returns this replica's index in the membership view; `None` unless it is a member in contact
    /// with a leader.
    pub(super) fn index(&self) -> Option<u32> {
        let status = self.group().status();
        let index = status.view.members.iter().position(|member| *member == self.own)?;
        u32::try_from(index).ok().filter(|_| is_live(&status))
    }

    pub(super) fn is_leader(&self) -> bool {
        let status = self.group().status();
        is_live(&status) && status.sequencer == self.own
    }

    /// Waits until this replica is in the consensus group and in contact with a leader. Never
    /// returns if the replica has stopped.
    pub(super) async fn until_live(&self) {
        let is_in_view = |it: &OrderedStatus| is_live(it) && it.view.members.contains(&self.own);
        if self.group().watch_status().wait_for(is_in_view).await.is_err()
            || self.group().has_ended()
        {
            std::future::pending::<()>().await;
        }
    }

    pub(super) async fn propose(&self, change: &Change) -> Result<Changed, OrderedError> {
        self.propose_until(&codec::change(change), None).await
    }

    /// Proposes a command, and does so again whenever a leader skips it. It is
    /// [left out](OrderedError::LeftOut) if no leader has it by the deadline.
    pub(super) async fn propose_until(
        &self,
        change: &[u8],
        offered_until: Option<Instant>,
    ) -> Result<Changed, OrderedError> {
        let is_offered = || offered_until.is_none_or(|it| Instant::now() < it);
        let deadline =
            offered_until.map(|offered_until| Deadline { offered_until, ordered_by: None });
        loop {
            match self.propose_once(change, deadline.clone()).await {
                Err(OrderedError::LeftOut) if is_offered() => (),
                result => return result,
            }
        }
    }

    pub(super) async fn propose_once(
        &self,
        change: &[u8],
        deadline: Option<Deadline>,
    ) -> Result<Changed, OrderedError> {
        let start = Instant::now();
        let changed = match self.state.call_until(change, deadline).await {
            // A member that ends may have sent the command.
            Err(OrderedError::Closed) => return Err(OrderedError::Unknown),
            result => result?,
        };
        self.signals.recorder.flush().await?;
        self.gate.measurements().commits.observe(start.elapsed());
        Ok(changed)
    }

    /// Renews the leases of lock sessions. Returns the sessions that are still alive, and the lease
    /// length granted.
    pub(super) async fn renew(&self, request: Renewal) -> Result<Renewal, OrderedError> {
        let least = Lease::for_round_trip(self.lease_terms.borrow().round_trip);
        let lease = request.lease.map(|lease| lease.max(least));
        let lease = lease.filter(|lease| *lease > Lease::BASE && self.do_all_extend());
        let command = Extended::Renew(Renewal { lease, ..request }.encode());
        let sessions = match self.propose(&command.into()).await? {
            Changed::Renewed(sessions) => sessions,
            _ => Vec::new(),
        };
        Ok(Renewal { sessions, lease: lease.filter(|_| self.do_all_extend()) })
    }

    /// Whether all members support leases longer than the base lease, so that none would expire one
    /// early.
    fn do_all_extend(&self) -> bool {
        let extending = self.lease_terms.borrow().extending.clone();
        self.read(|state| {
            state.identity.is_some()
                && !state.members.is_empty()
                && state.members.iter().all(|member| extending.contains(member))
        })
    }

    /// Reads the state once it has every change that was acknowledged anywhere before this call.
    pub(super) async fn read_current<T>(
        &self,
        read: impl FnOnce(&State) -> T,
    ) -> Result<T, OrderedError> {
        // Only a legacy store can have released agents as members.
        let is_upgraded = self.read(|state| state.identity.is_some());
        if !(is_upgraded && self.group().read_index().await) {
            while let Err(error) = self.state.sync().await {
                if error != OrderedError::LeftOut {
                    return Err(OrderedError::Unknown);
                }
            }
        }
        self.read(|state| {
            let has_ended = state.identity.as_ref().is_some_and(|it| it.successor.is_some());
            if has_ended { Err(OrderedError::Unknown) } else { Ok(read(state)) }
        })
    }

    /// Waits while a session is in a lock's queue.
    pub(super) async fn wait_in_queue(&self, name: &str, session: u64) {
        let mut changes = self.signals.locks.subscribe();
        let waits = |state: &State| {
            let lock = state.locks.held.get(name);
            lock.is_some_and(|lock| lock.waiting.iter().any(|it| it.session == session))
        };
        while self.read(waits) && changes.changed().await.is_ok() {}
    }

    /// Waits until this replica applies any client command after revision `since`, and returns the
    /// new revision.
    pub(super) async fn changed(&self, since: Position) -> Position {
        let mut changed = self.signals.changed.subscribe();
        changed.wait_for(|at| *at > since).await.map_or(since, |at| *at)
    }

    /// Returns a watch's next batch of key changes without waiting; `None` if some have been
    /// compacted out of the history.
    pub(super) fn changes(&self, watcher: &Watcher, after: Position) -> Option<Batch> {
        self.read(|state| {
            let last = state.history.last();
            let batch =
                state.history.after(watcher.skip(after, last), watcher.prefix(), PAGE_BYTES)?;
            if batch.until >= last {
                watcher.set_current();
            }
            Some(batch)
        })
    }

    /// Whether the store has reached `revision`. The check is linearizable, so `false` means that
    /// the revision came from a different store.
    pub(super) async fn has_reached(&self, revision: Position) -> Result<bool, OrderedError> {
        let has_it = |state: &State| state.applied >= revision;
        if self.read(has_it) { Ok(true) } else { self.read_current(has_it).await }
    }
}
