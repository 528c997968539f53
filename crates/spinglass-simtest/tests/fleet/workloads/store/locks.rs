//! Members compete for a lock.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::{Guard, LOCK_GRACE, Locked, Position, env};
use spinglass_agent::Caller;

use crate::dice::{chance, seconds};
use crate::findings::Promise;
use crate::member::Member;
use crate::plan::Duty;
use crate::workloads::{Failure, Probe, Workload};
use crate::world::{Phase, World};

const LOCK: &str = "leader";

pub(crate) struct Locks {
    world: Rc<World>,
    /// The lock's last holder.
    grant: Cell<Option<Grant>>,
}

#[derive(Clone, Copy)]
struct Grant {
    member: usize,
    fence: Position,
    /// The time at which the holder requested the lock.
    asked_at: Duration,
    is_in_use: bool,
}

impl Locks {
    pub(crate) fn new(world: Rc<World>) -> Self {
        Self { world, grant: Cell::default() }
    }

    async fn keep_locking(self: Rc<Self>, member: Rc<Member>) {
        // A holder at which faults aim keeps working through them.
        let shortest = if self.world.plan.faults.target == Some(Duty::Lock) { 15.0 } else { 0.1 };
        while self.world.pause_client(0.5, 20.0).await {
            let _ = self.use_lock(&member, seconds(1.0, 10.0), seconds(shortest, 40.0)).await;
        }
    }

    /// Waits for the lock for at most `limit`, and holds it for `work`, or until the load ends.
    async fn use_lock(
        &self,
        member: &Member,
        limit: Duration,
        work: Duration,
    ) -> Result<(), Failure> {
        let (agent, asked_at) = (member.agent(), time());
        let locked = agent.lock(&Caller::owner(), LOCK, true, None, Some(limit)).await;
        let Locked::Held(guard) = locked.map_err(|error| Failure::new(Promise::Store, error))?
        else {
            return Err(Failure::new(self.promise(), "the lock is busy"));
        };
        if guard.is_held() {
            let grant =
                Grant { member: member.number, fence: guard.fence(), asked_at, is_in_use: true };
            self.check_grant(member, grant);
            self.world.holding(Duty::Lock, member, self.work(member, &guard, work)).await;
            if self.grant.get().is_some_and(|last| last.fence == grant.fence) {
                self.grant.set(Some(Grant { is_in_use: false, ..grant }));
            }
        }
        // The lock may be lost, and the store unavailable.
        let _ = agent.unlock(guard, false).await;
        Ok(())
    }

    async fn work(&self, member: &Member, guard: &Guard, length: Duration) {
        tokio::select! {
            biased;
            () = guard.lost() => (),
            _ = env::timeout(length, self.world.until(Phase::Recovery)) => return,
        }
        if self.world.plan.is_undisturbed() {
            self.world.report(Promise::LockKept, format!("{member} loses its lock"));
        }
        env::sleep(LOCK_GRACE).await;
    }

    fn check_grant(&self, member: &Member, grant: Grant) {
        let Some(last) = self.grant.replace(Some(grant)) else { return };
        let holder = self.world.member(last.member);
        // A holder that was paused cannot stop in time: only the fencing token protects from it.
        let is_shared =
            last.is_in_use && holder.is_running() && holder.paused_until.get() < last.asked_at;
        if is_shared || grant.fence <= last.fence {
            let (new, old) = (grant.fence, last.fence);
            let detail = format!("{member} gets the lock at {new}, which {holder} got at {old}");
            self.world.report(Promise::LocksExclude, detail);
        }
    }
}

impl Workload for Locks {
    fn promise(&self) -> Promise {
        Promise::LockExpires
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if chance(0.5) || self.world.plan.features.busy {
            member.spawn(self.keep_locking(Rc::clone(member)));
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            if !self.world.is_first(&member) {
                return Ok(());
            }
            let limit = Duration::from_secs(10) + self.world.plan.operation_bound();
            self.use_lock(&member, limit, Duration::ZERO).await
        })
    }
}
