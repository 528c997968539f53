//! Members read, write, compare-and-set and watch a few keys.

#[path = "../../../../../spinglass/tests/common/history.rs"]
mod history;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::time::{Duration, Instant};

use spinglass::env::simulated::time;
use spinglass::{KeyChange, Locked, Position, env};
use spinglass_agent::kv::{Feed, Start, UpdateKind};
use spinglass_agent::types::ValueInfo;
use spinglass_agent::{Caller, ErrorKind, Result};

use self::history::{Call, KEYS};
use crate::dice::{self, chance};
use crate::findings::Promise;
use crate::fleet::{Fleet, STATUS_DELAY};
use crate::member::Member;
use crate::workloads::{Failure, Probe, Task, Workload};
use crate::world::World;

const PREFIX: &str = "key/";
/// The number of digits at the start of each stored value that identify the write. The rest of the
/// value is padding.
const ID_BYTES: usize = 8;

/// The revision of each key that a client has seen last.
type Revisions = [u64; KEYS];

pub(crate) struct Keys {
    world: Rc<World>,
    /// The `Instant` that represents simulated time 0 in the history given to the linearizability
    /// check.
    origin: Instant,
    calls: RefCell<Vec<Call>>,
    successions: RefCell<Vec<Succession>>,
    writes: Cell<usize>,
    /// The last revisions that each member's watch has reported.
    watched: RefCell<BTreeMap<usize, Revisions>>,
}

/// The claim of a compare-and-set or a watch that one revision of a key directly follows another.
struct Succession {
    promise: Promise,
    member: usize,
    key: usize,
    revisions: Range<u64>,
}

impl Keys {
    pub(crate) fn new(world: Rc<World>) -> Self {
        let (calls, successions, writes, watched) = Default::default();
        Self { world, origin: Instant::now(), calls, successions, writes, watched }
    }

    fn record(&self, key: usize, is_write: bool, begun: Duration, revision: u64, value: &[u8]) {
        let value = String::from_utf8_lossy(&value[..ID_BYTES.min(value.len())]).into_owned();
        let (begun, ended) = (self.origin + begun, self.origin + time());
        self.calls.borrow_mut().push(Call { key, is_write, begun, ended, revision, value });
    }

    fn claim(&self, promise: Promise, member: &Member, key: usize, revisions: Range<u64>) {
        let succession = Succession { promise, member: member.number, key, revisions };
        self.successions.borrow_mut().push(succession);
    }

    /// Reads a key, and returns its revision.
    async fn read(&self, member: &Member, key: usize) -> Result<u64> {
        let begun = time();
        let entry = member.agent().get_key(&format!("{PREFIX}{key}")).await?;
        let (revision, value) = entry.map(|it| (it.revision, it.value)).unwrap_or_default();
        self.record(key, false, begun, revision.0, &value);
        Ok(revision.0)
    }

    /// Writes keys in one transaction, and returns its revision. Each key may have the revision
    /// that it is expected to have.
    async fn write(&self, member: &Member, keys: &[(usize, Option<u64>)]) -> Result<u64> {
        let (begun, number) = (time(), self.writes.replace(self.writes.get() + 1));
        let mut value = format!("{number:0ID_BYTES$}").into_bytes();
        value.resize(dice::count(ID_BYTES, 1000), b' ');
        let changes = keys.iter().map(|(key, expected)| KeyChange {
            key: format!("{PREFIX}{key}"),
            expected: expected.map(Position),
            value: Some(value.clone().into()),
            lasts: None,
        });
        let revision = member.agent().change_keys(&Caller::owner(), changes.collect()).await?.0;
        for (key, expected) in keys {
            self.record(*key, true, begun, revision, &value);
            if let Some(expected) = expected {
                self.claim(Promise::CompareAndSet, member, *key, *expected..revision);
            }
        }
        Ok(revision)
    }

    /// Writes a key if it still has the revision that this client saw last. Returns its revision.
    async fn compare_and_set(&self, member: &Member, key: usize, expected: u64) -> Result<u64> {
        match self.write(member, &[(key, Some(expected))]).await {
            Err(error) if error.kind() == ErrorKind::Conflict => (),
            written => return written,
        }
        let revision = self.read(member, key).await?;
        if revision == expected {
            let detail = format!("{member} is refused, though key {key} has revision {expected}");
            self.world.report(Promise::CompareAndSet, detail);
        }
        Ok(revision)
    }

    async fn keep_calling(self: Rc<Self>, member: Rc<Member>) {
        let (world, mut seen) = (&self.world, Revisions::default());
        while world.pause_client(0.02 * world.plan.members() as f64, 10.0).await {
            let (begun, key) = (time(), dice::index(KEYS));
            let result = match dice::index(8) {
                0..3 => self.read(&member, key).await,
                3..5 => self.write(&member, &[(key, None)]).await,
                5 => self.write(&member, &[(key, None), ((key + 1) % KEYS, None)]).await,
                _ => self.compare_and_set(&member, key, seen[key]).await,
            };
            let Err(error) = result.map(|revision| seen[key] = revision) else { continue };
            // The store keeps working beside a stream that exceeds its link.
            let detail = format!("{member} calls the store: {error}");
            world.on_failed_call(world.plan.is_undisturbed(), detail);
            let was_ok = member.unwell_at.get().max(member.paused_until.get()) < begun;
            if member.is_agent() && was_ok && begun + STATUS_DELAY.mul_f64(0.99) < time() {
                world
                    .report(Promise::Status, format!("{member} said ok all the time, but {error}"));
            }
        }
    }

    /// Watches the keys, and now and then resumes from a revision as a client that reconnects.
    async fn watch(self: Rc<Self>, member: Rc<Member>) {
        let store = member.agent().store().expect("each member has a store").clone();
        let budget = member.agent().budget().clone();
        let (mut feed, mut is_snapshot) =
            (Feed::new(&store, &budget, PREFIX, Start::Current), true);
        self.watched.borrow_mut().insert(member.number, Revisions::default());
        loop {
            // While a fleet forms, a store without writes may give way to another.
            let Ok(update) = feed.next().await else {
                env::sleep(Duration::from_secs(1)).await;
                (feed, is_snapshot) = (Feed::new(&store, &budget, PREFIX, Start::Current), true);
                continue;
            };
            match update.kind {
                UpdateKind::Reset => is_snapshot = true,
                UpdateKind::Set(entry) => {
                    let key: usize = entry.key[PREFIX.len()..].parse().unwrap();
                    let ValueInfo::Text(value) = entry.value else { panic!("a value is not text") };
                    // An event may be late, so it is like a read that began with the run.
                    self.record(key, false, Duration::ZERO, entry.revision, value.as_bytes());
                    let mut watched = self.watched.borrow_mut();
                    let last = &mut watched.entry(member.number).or_default()[key];
                    let last = std::mem::replace(last, entry.revision);
                    if !is_snapshot {
                        self.claim(Promise::WatchOrder, &member, key, last..entry.revision);
                    }
                }
                _ => (),
            }
            let Some(revision) = update.resume else { continue };
            is_snapshot = false;
            if chance(0.05) {
                feed = Feed::new(&store, &budget, PREFIX, Start::After(Position(revision)));
            }
        }
    }

    /// Waits a while for a member's watch, if it has one, to reach these revisions.
    async fn check_watch(&self, member: &Member, latest: Revisions) -> Result<(), Failure> {
        let deadline = time() + Duration::from_secs(5) + self.world.plan.operation_bound();
        loop {
            let Some(watched) = self.watched.borrow().get(&member.number).copied() else {
                return Ok(());
            };
            if (0..KEYS).all(|key| watched[key] >= latest[key]) {
                return Ok(());
            } else if time() > deadline {
                let detail = format!("its watch is at {watched:?} instead of {latest:?}");
                return Err(Failure::new(Promise::Watches, detail));
            }
            env::sleep(Duration::from_millis(200)).await;
        }
    }

    fn check_history(&self) {
        let (calls, successions) = (self.calls.take(), self.successions.take());
        if let Err(panic) = std::panic::catch_unwind(|| history::check(&calls)) {
            let detail = panic.downcast_ref::<String>().cloned().unwrap_or_default();
            self.world.report(Promise::Linearizable, detail);
        }
        let mut known: Vec<_> = calls.iter().map(|call| (call.key, call.revision)).collect();
        known.sort_unstable();
        for Succession { promise, member, key, revisions: Range { start, end } } in successions {
            let next = known.get(known.partition_point(|it| *it <= (key, start)));
            if next != Some(&(key, end)) {
                let (member, next) = (self.world.member(member), next.filter(|it| it.0 == key));
                let next = next.map(|(_, revision)| revision);
                let detail =
                    format!("at {member}, {end} follows {start} of key {key}, not {next:?}");
                self.world.report(promise, detail);
            }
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

    /// Reads, writes and locks. Returns the revisions that it has seen.
    async fn use_all_keys(&self, member: &Member) -> Result<Revisions> {
        let mut seen = Revisions::default();
        for (key, revision) in seen.iter_mut().enumerate() {
            *revision = self.read(member, key).await?;
        }
        let key = dice::index(KEYS);
        seen[key] = self.write(member, &[(key, None)]).await?;
        let (agent, name) = (member.agent(), format!("probe/{}", member.number));
        match agent.lock(&Caller::owner(), &name, false, None, None).await? {
            Locked::Held(guard) => agent.unlock(guard, false).await.map(|()| seen),
            _ => Err(spinglass_agent::Error::invalid("its own lock is busy")),
        }
    }

    async fn check_serves(&self, member: &Member, promise: Promise) -> Result<(), Failure> {
        let seen = self.use_all_keys(member).await.map_err(|error| Failure::new(promise, error))?;
        self.check_watch(member, seen).await
    }
}

impl Workload for Keys {
    fn promise(&self) -> Promise {
        Promise::Store
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        member.spawn(Rc::clone(&self).keep_calling(Rc::clone(member)));
        if chance(0.5) || self.world.plan.features.busy {
            member.spawn(self.watch(Rc::clone(member)));
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move { self.check_serves(&member, self.promise()).await })
    }

    fn finish(self: Rc<Self>, fleet: Rc<Fleet>) -> Task<()> {
        Box::pin(async move {
            let plan = &self.world.plan;
            if let Some(machine) = self.expendable_leader().filter(|_| plan.faults.failover) {
                fleet.crash(machine);
                let bound = Duration::from_secs(40) + plan.operation_bound();
                fleet.settle(&[Rc::new(Failover(Rc::clone(&self))) as _], bound).await;
            }
            self.check_history();
        })
    }
}

/// Probes the store again after the leader's failure.
struct Failover(Rc<Keys>);

impl Workload for Failover {
    fn promise(&self) -> Promise {
        Promise::Failover
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move { self.0.check_serves(&member, self.promise()).await })
    }
}
