//! Members read and write a few keys, and compete for a lock.

#[path = "../../../../spinglass/tests/common/history.rs"]
mod history;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant};

use spinglass::env::simulated::time;
use spinglass::{KeyChange, Locked, Position, env};
use spinglass_agent::{Caller, Result};

use self::history::{Call, KEYS};
use super::Task;
use super::{Failure, Probe, Workload};
use crate::dice::{self, chance, seconds};
use crate::findings::Promise;
use crate::fleet::{Fleet, STATUS_DELAY};
use crate::member::Member;
use crate::world::World;

const LOCK: &str = "leader";
/// The number of digits at the start of each stored value that identify the write. The rest of the
/// value is padding.
const ID_BYTES: usize = 8;

pub(super) struct Store {
    world: Rc<World>,
    /// The `Instant` that represents simulated time 0 in the history given to the linearizability
    /// check.
    origin: Instant,
    calls: RefCell<Vec<Call>>,
    writes: Cell<usize>,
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

impl Store {
    pub(super) fn new(world: Rc<World>) -> Self {
        let (calls, writes, grant) = Default::default();
        Self { world, origin: Instant::now(), calls, writes, grant }
    }

    fn record(
        &self,
        key: usize,
        is_write: bool,
        begun: Duration,
        revision: Position,
        value: &[u8],
    ) {
        let value = String::from_utf8_lossy(&value[..ID_BYTES.min(value.len())]).into_owned();
        let (begun, ended) = (self.origin + begun, self.origin + time());
        self.calls.borrow_mut().push(Call {
            key,
            is_write,
            begun,
            ended,
            revision: revision.0,
            value,
        });
    }

    async fn read(&self, member: &Member, key: usize) -> Result<()> {
        let begun = time();
        let entry = member.agent().get_key(&key.to_string()).await?;
        let (revision, value) = entry.map(|it| (it.revision, it.value)).unwrap_or_default();
        self.record(key, false, begun, revision, &value);
        Ok(())
    }

    async fn write(&self, member: &Member, key: usize) -> Result<()> {
        let (begun, number) = (time(), self.writes.replace(self.writes.get() + 1));
        let mut value = format!("{number:0ID_BYTES$}").into_bytes();
        value.resize(dice::count(ID_BYTES, 1000), 0);
        let (name, new) = (key.to_string(), Some(value.clone().into()));
        let change = KeyChange { key: name, expected: None, value: new, lasts: None };
        let revision = member.agent().change_keys(&Caller::owner(), vec![change]).await?;
        self.record(key, true, begun, revision, &value);
        Ok(())
    }

    async fn keep_calling(self: Rc<Self>, member: Rc<Member>) {
        let (world, members) = (&self.world, self.world.plan.members() as f64);
        while world.pause_in_load(seconds(0.02 * members, 10.0)).await {
            let (begun, key) = (time(), dice::index(KEYS));
            let result = match chance(0.5) {
                true => self.read(&member, key).await,
                false => self.write(&member, key).await,
            };
            let Err(error) = result else { continue };
            if world.plan.is_calm() {
                world.report(Promise::CallsSucceed, format!("{member} calls the store: {error}"));
            }
            let was_ok = member.unwell_at.get().max(member.paused_until.get()) < begun;
            if member.is_agent() && was_ok && begun + STATUS_DELAY.mul_f64(0.99) < time() {
                world
                    .report(Promise::Status, format!("{member} said ok all the time, but {error}"));
            }
        }
    }

    async fn keep_locking(self: Rc<Self>, member: Rc<Member>) {
        let (agent, world) = (member.agent(), &self.world);
        while world.pause_in_load(seconds(0.5, 20.0)).await {
            let (asked_at, limit) = (time(), Some(seconds(1.0, 10.0)));
            let locked = agent.lock(&Caller::owner(), LOCK, true, None, limit).await;
            let Ok(Locked::Held(guard)) = locked else { continue };
            if guard.is_held() {
                let grant = Grant {
                    member: member.number,
                    fence: guard.fence(),
                    asked_at,
                    is_in_use: true,
                };
                self.check_grant(&member, grant);
                let is_lost = env::timeout(seconds(0.1, 20.0), guard.lost()).await.is_some();
                if self.grant.get().is_some_and(|last| last.fence == grant.fence) {
                    self.grant.set(Some(Grant { is_in_use: false, ..grant }));
                }
                if is_lost && world.plan.is_undisturbed() {
                    world.report(Promise::LockKept, format!("{member} loses its lock"));
                }
            }
            // The lock may be lost, and the store unavailable.
            let _ = agent.unlock(guard, false).await;
        }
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

    /// The leader's machine, if every agent claims that the store tolerates a failure.
    fn expendable_leader(&self) -> Option<usize> {
        let agents = self.world.agents();
        let store_of = |member: &Member| member.agent().store().expect("store enabled").clone();
        agents.iter().all(|it| store_of(it).report().tolerated_failures > 0).then_some(())?;
        let leader = agents.iter().find_map(|agent| store_of(agent).status())?.sequencer;
        agents.iter().find(|agent| agent.node().id() == leader).map(|agent| agent.machine)
    }

    async fn use_all_keys(&self, member: &Member) -> Result<()> {
        for key in 0..KEYS {
            self.read(member, key).await?;
        }
        self.write(member, dice::index(KEYS)).await?;
        let (agent, name) = (member.agent(), format!("probe/{}", member.number));
        match agent.lock(&Caller::owner(), &name, false, None, None).await? {
            Locked::Held(guard) => agent.unlock(guard, false).await,
            _ => Err(spinglass_agent::Error::invalid("its own lock is busy")),
        }
    }
}

impl Workload for Store {
    fn promise(&self) -> Promise {
        Promise::Store
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        member.spawn(Rc::clone(&self).keep_calling(Rc::clone(member)));
        if chance(0.5) {
            member.spawn(self.keep_locking(Rc::clone(member)));
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            self.use_all_keys(&member).await.map_err(|error| Failure::new(self.promise(), error))
        })
    }

    fn finish(self: Rc<Self>, fleet: Rc<Fleet>) -> Task<()> {
        Box::pin(async move {
            let plan = &self.world.plan;
            if let Some(machine) = self.expendable_leader().filter(|_| plan.faults.failover) {
                fleet.crash(machine);
                let bound = Duration::from_secs(40) + plan.operation_bound();
                fleet.settle(&[Rc::new(Failover(Rc::clone(&self))) as _], bound).await;
            }
            let calls = self.calls.take();
            if let Err(panic) = std::panic::catch_unwind(|| history::check(&calls)) {
                let detail = panic.downcast_ref::<String>().cloned().unwrap_or_default();
                self.world.report(Promise::Linearizable, detail);
            }
        })
    }
}

/// Probes the store again after the leader's failure.
struct Failover(Rc<Store>);

impl Workload for Failover {
    fn promise(&self) -> Promise {
        Promise::Failover
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            self.0.use_all_keys(&member).await.map_err(|error| Failure::new(self.promise(), error))
        })
    }
}
