//! The replicated table of locks.
//!
//! In a legacy store a caller keeps its lock while its agent is in the view. In an upgraded store
//! each session has a lease instead, and may use any agent. A lock expires in `State::expire_lock`
//! (`state.rs`), on a tick from `expiry.rs`, unless its holder renews the lease (`leases.rs`).

use std::collections::{BTreeMap, VecDeque};

use spinglass_core::MemberId;

use super::command::Changed;
use crate::ordered::Position;

/// Maximum number of locks that are held at a time.
pub(super) const LOCKS_MAX: usize = 10_000;
/// Maximum number of callers that may wait for a lock.
pub(super) const WAITING_MAX: usize = 1_000;
/// The maximum number of completed once-only jobs (runs) that are remembered to prevent repeats.
/// The oldest are forgotten.
const RUNS_MAX: usize = 10_000;

/// A caller that holds a lock or waits for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Holder {
    /// The agent or program at which the lock was requested.
    pub member: MemberId,
    /// The session that identifies the caller at its agent.
    pub session: u64,
}

/// The state of a held lock: its holder, fencing token and wait queue.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lock {
    /// The agent and session that currently hold the lock.
    pub holder: Holder,
    /// The fencing token: greater than that of every holder before.
    pub fence: Position,
    /// The callers waiting for the lock, in the order in which they will acquire it.
    pub waiting: VecDeque<Holder>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Locks {
    pub(super) held: BTreeMap<String, Lock>,
    /// The completed once-only jobs, as lock name and run name, oldest first.
    pub(super) runs: VecDeque<(String, String)>,
    /// The greatest fencing token so far.
    pub(super) fence: Position,
}

impl Locks {
    /// The holder and all waiters of each lock.
    pub(super) fn callers(&self) -> impl Iterator<Item = (&String, &Holder)> {
        self.held.iter().flat_map(|(name, lock)| {
            std::iter::once(&lock.holder).chain(&lock.waiting).map(move |holder| (name, holder))
        })
    }

    /// Finds the holder or waiter with this session id on the named lock.
    pub(super) fn caller(&self, name: &str, session: u64) -> Option<Holder> {
        let lock = self.held.get(name)?;
        std::iter::once(&lock.holder).chain(&lock.waiting).find(|it| it.session == session).copied()
    }

    /// Lists a session that holds or awaits the named lock under another member.
    pub(super) fn attribute(&mut self, name: &str, session: u64, member: MemberId) {
        let Some(lock) = self.held.get_mut(name) else { return };
        for caller in std::iter::once(&mut lock.holder).chain(&mut lock.waiting) {
            if caller.session == session {
                caller.member = member;
            }
        }
    }

    /// Removes the lock holders and waiters whose agents are not in `members`, and passes their
    /// locks on.
    pub(super) fn keep_members(&mut self, at: Position, members: &[MemberId]) {
        let is_here = |holder: &Holder| members.contains(&holder.member);
        for lock in self.held.values_mut() {
            lock.waiting.retain(is_here);
        }
        let lost = self.held.iter().filter(|(_, lock)| !is_here(&lock.holder));
        let lost: Vec<String> = lost.map(|(name, _)| name.clone()).collect();
        for name in &lost {
            self.pass_on(at, name);
        }
    }

    pub(super) fn lock(
        &mut self,
        at: Position,
        name: String,
        holder: Holder,
        waits: bool,
        run: Option<String>,
    ) -> Changed {
        let is_it = |(lock, done): &(String, String)| *lock == name && run.as_ref() == Some(done);
        if self.runs.iter().any(is_it) {
            // It may have waited, and have the lock by now.
            self.give_up(at, &name, holder);
            return Changed::WasDone;
        }
        let Some(lock) = self.held.get_mut(&name) else {
            if self.held.len() >= LOCKS_MAX {
                return Changed::Full;
            }
            let fence = self.next_fence(at);
            self.held.insert(name, Lock { holder, fence, waiting: VecDeque::new() });
            return Changed::Held(fence);
        };
        if lock.holder == holder {
            return Changed::Held(lock.fence);
        }
        if !waits {
            return Changed::Refused;
        }
        if !lock.waiting.contains(&holder) {
            if lock.waiting.len() >= WAITING_MAX {
                return Changed::Full;
            }
            lock.waiting.push_back(holder);
        }
        Changed::Waiting
    }

    pub(super) fn unlock(
        &mut self,
        at: Position,
        name: String,
        holder: Holder,
        done: Option<String>,
    ) -> Changed {
        if !self.give_up(at, &name, holder) {
            return Changed::Refused;
        }
        if let Some(run) = done {
            if self.runs.len() >= RUNS_MAX {
                self.runs.pop_front();
            }
            self.runs.push_back((name, run));
        }
        Changed::Done(at)
    }

    /// Releases a caller's lock, or removes the caller from the wait queue. Returns whether it held
    /// the lock.
    pub(super) fn give_up(&mut self, at: Position, name: &str, holder: Holder) -> bool {
        let Some(lock) = self.held.get_mut(name) else { return false };
        if lock.holder != holder {
            lock.waiting.retain(|waiting| *waiting != holder);
            return false;
        }
        self.pass_on(at, name);
        true
    }

    /// Grants a lock to the first caller in its wait queue.
    fn pass_on(&mut self, at: Position, name: &str) {
        let fence = self.next_fence(at);
        let Some(lock) = self.held.get_mut(name) else { return };
        match lock.waiting.pop_front() {
            Some(next) => (lock.holder, lock.fence) = (next, fence),
            None => drop(self.held.remove(name)),
        }
    }

    fn next_fence(&mut self, at: Position) -> Position {
        self.fence = at.max(Position(self.fence.0.saturating_add(1)));
        self.fence
    }
}
