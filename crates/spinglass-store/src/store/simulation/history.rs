//! A random fleet and a random history of faults and operations, with the checks between them.
//!
//! State is destroyed only where a quorum keeps its own, so no acknowledged write may be lost.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::cluster::{Cluster, note};
use super::dice::{below, between, chance, shuffled};
use super::network::TAKES_OVER_AFTER;
use crate::store::placement::KEEPERS;
use crate::store::{Locked, Snapshot, StoreId, StoreOptions, StoreRole};
use spinglass_node::env::simulated::time;
use spinglass_node::env::{self, sleep};

const AGENTS_MAX: usize = 9;
/// The time limit for the store to serve requests once a quorum of its voters is connected.
pub(super) const SERVICE_WITHIN: Duration = Duration::from_secs(10);
/// The time limit for all agents to reach their final roles, and for rival stores to be reduced to
/// one.
const SETTLED_WITHIN: Duration = Duration::from_secs(25);
/// The time limit for a crashed holder's lock to pass to the next waiter.
const LOCK_FREE_WITHIN: Duration = Duration::from_secs(15);

/// The expected number of voting replicas (keepers) among this many agents, each on its own
/// machine.
const fn keepers_for(agents: usize) -> usize {
    match agents {
        0..=3 => agents,
        4 => 3,
        _ => KEEPERS,
    }
}

struct Operations {
    cluster: Cluster,
    /// The percentage of machines with a disk.
    disks: usize,
    regions: usize,
    /// Whether the fleet's start conditions allow a second, rival store to be created.
    may_split: bool,
    /// The simulated time at which the current series of faults began; `None` while the store is
    /// stable.
    disturbed_since: Option<Duration>,
}

/// Simulates a random fleet through random faults and checks the store's guarantees. Returns the
/// message count as a fingerprint of the run.
pub(super) async fn run() -> u64 {
    let agents = 1 + below(AGENTS_MAX);
    let expect = if agents > 1 && chance(40) { agents / 2 + 1 } else { 0 };
    let options =
        StoreOptions::default().expect(expect).replicas_max(if chance(35) { below(5) } else { 64 });
    let (disks, regions) = ([0, 50, 100, 100][below(4)], 1 + below(3));
    note(format_args!("{agents} agents, {options:?}"));
    let cluster = Cluster::new(options, [0, 1_000, 10_000][below(3)]);
    let mut history =
        Operations { cluster, disks, regions, may_split: false, disturbed_since: Some(time()) };
    history.boot(agents, expect).await;
    for _ in 0..2 + below(4) {
        history.step().await;
    }
    history.settle().await;
    history.check_end().await;
    history.cluster.network.sent()
}

impl Operations {
    fn add(&mut self) -> usize {
        let is_busy = self.cluster.machines.is_empty() || chance(70);
        self.cluster.add(chance(self.disks), below(self.regions), is_busy)
    }

    /// Starts the agents at staggered times, possibly in network partitions or without seeds, and
    /// waits until they share one store.
    async fn boot(&mut self, agents: usize, expect: usize) {
        let all = shuffled((0..agents).map(|_| self.add()).collect());
        let (is_parted, lacks_seeds) = (chance(35), chance(20));
        if is_parted {
            let (one, rest) = all.split_at(below(agents));
            let (two, three) = rest.split_at(if chance(30) { below(rest.len()) } else { 0 });
            note(format_args!("start in parts {one:?} {two:?} {three:?}"));
            for (a, b) in [(one, two), (one, three), (two, three)] {
                self.cluster.network.block(a, b);
                self.cluster.network.block(b, a);
            }
        }
        self.may_split = expect == 0 && (is_parted || lacks_seeds);
        for machine in &all {
            let has_seeds =
                agents > 1 && (Some(machine) == all.last() || !lacks_seeds || chance(50));
            self.cluster.start(*machine, has_seeds);
            sleep(between(0, if chance(40) { 4_000 } else { 50 })).await;
        }
        if is_parted {
            sleep(between(1_000, 20_000)).await;
        }
        let winner = self.foregone_winner();
        self.settle().await;
        let survivor = self.cluster.store(all[0]).report().id;
        assert!(winner.is_none() || winner == survivor, "{survivor:?} replaced {winner:?}");
    }

    /// Predicts which of two stable rival stores with writes must survive: the one with more voting
    /// replicas. `None` if there is no clear winner.
    fn foregone_winner(&self) -> Option<StoreId> {
        let mut sizes = BTreeMap::new();
        for report in self.cluster.up().into_iter().map(|at| self.cluster.store(at).report()) {
            let has_writes =
                !self.cluster.ledger.borrow().books.get(&report.id?)?.permanent.is_empty();
            let is_stable =
                report.role != StoreRole::None && report.keepers == keepers_for(report.members);
            sizes.insert(report.id?, (has_writes && is_stable).then_some(report.keepers)?);
        }
        let [(one, first), (other, second)] = sizes.into_iter().collect::<Vec<_>>()[..] else {
            return None;
        };
        (first != second).then_some(if first > second { one } else { other })
    }

    /// Whether the simulated fleet has converged on one store, with all agents ready and the
    /// expected voters. A fleet of two may still list a departed third voter.
    fn is_settled(&self) -> bool {
        let (cluster, up, keepers) = (&self.cluster, self.cluster.up(), self.cluster.keepers());
        let ids: BTreeSet<_> = up.iter().map(|at| cluster.store(*at).report().id).collect();
        let views = up.iter().filter_map(|at| cluster.store(*at).status());
        let views: BTreeSet<_> =
            views.map(|it| (it.view.keepers.len(), it.view.number, it.is_paused)).collect();
        let durable =
            |all: &[usize]| all.iter().filter(|at| cluster.machines[**at].is_durable).count();
        let regions = |all: &[usize]| {
            all.iter().map(|at| cluster.machines[*at].region).collect::<BTreeSet<_>>().len()
        };
        let is_uniform = [0, up.len()].contains(&durable(&up));
        (ids.len(), views.len()) == (1, 1)
            && views
                .iter()
                .all(|(count, ..)| *count == keepers.len() || (*count, up.len()) == (3, 2))
            && up.iter().all(|at| cluster.store(*at).is_ready())
            && keepers.len() == keepers_for(up.len())
            && durable(&keepers) == durable(&up).min(keepers.len())
            && (!is_uniform || regions(&keepers) == regions(&up).min(keepers.len()))
    }

    /// Ends all faults, and checks that the store comes back in time.
    async fn settle(&mut self) {
        let Some(since) = self.disturbed_since else { return };
        note(format_args!("heal"));
        self.cluster.network.heal();
        let is_first =
            self.cluster.ledger.borrow().books.values().all(|book| book.permanent.is_empty());
        let up = self.cluster.up();
        let some: Vec<usize> =
            up.iter().copied().filter(|at| self.cluster.machines[*at].is_busy).collect();
        let limit = if is_first { SETTLED_WITHIN } else { SERVICE_WITHIN };
        self.cluster.expect_service(if some.is_empty() { &up[..1] } else { &some }, limit).await;
        self.cluster
            .until(SETTLED_WITHIN, "one store with all its keepers", |_| self.is_settled())
            .await;
        self.cluster.ledger.borrow_mut().disturbed += time() - since;
        self.disturbed_since = None;
        self.check_ttls().await;
    }

    async fn snapshot(&self, machine: usize, prefix: &'static str) -> Snapshot {
        let read = self.cluster.at(machine, |it| async move {
            env::timeout(SERVICE_WITHIN, it.store.snapshot(prefix)).await
        });
        read.await
            .unwrap_or_else(|| panic!("no read at {machine}\n{}", self.cluster.describe()))
            .unwrap()
    }

    async fn check_ttls(&self) {
        let begun = time();
        for (key, _) in self.snapshot(self.cluster.up()[0], "timed/").await.entries {
            self.cluster.ledger.borrow().still_exists(&key, begun);
        }
    }

    async fn step(&mut self) {
        sleep(between(0, if chance(30) { 20_000 } else { 3_000 })).await;
        let kind = below(15);
        if kind >= 6 || chance(50) {
            self.settle().await;
        }
        let was_settled = self.disturbed_since.is_none();
        if kind != 6 {
            self.disturbed_since.get_or_insert_with(time);
        }
        let all = shuffled(self.cluster.up());
        let (some, rest) = all.split_at(1 + below(all.len()));
        let duration = between(1_000, if chance(40) { 60_000 } else { 16_000 });
        let durable: Vec<usize> =
            some.iter().copied().filter(|at| self.cluster.machines[*at].is_durable).collect();
        match kind {
            0..=2 => self.cut(some, rest, duration, was_settled).await,
            3 => {
                note(format_args!("pause {some:?} for {duration:?}"));
                for at in some.iter() {
                    self.cluster.agent(*at).process.set_paused(true);
                }
                sleep(duration).await;
                if rest.is_empty() {
                    // A tick counts a little of a pause.
                    self.cluster.ledger.borrow_mut().blackout +=
                        duration.saturating_sub(Duration::from_secs(6));
                }
                for at in some.iter() {
                    self.cluster.agent(*at).process.set_paused(false);
                }
            }
            4 | 5 => self.outage(&durable, duration).await,
            6 => self.rolling_restart(&all).await,
            7 => self.replace(some).await,
            8 => self.grow().await,
            9 => self.shrink(&some[..some.len().min(all.len() - 1)]).await,
            10 => self.destroy(all[0], duration).await,
            11 => self.replace_crashed(some).await,
            12 => self.kill_holder(&all).await,
            13 => self.restart_fleet(&all, duration).await,
            _ => self.run_copy(all[0], duration).await,
        }
    }

    async fn cut(&self, some: &[usize], rest: &[usize], duration: Duration, was_settled: bool) {
        let (keepers, is_one_way, end) = (self.cluster.keepers(), chance(20), time() + duration);
        note(format_args!("cut {some:?} from {rest:?} for {duration:?}, one way: {is_one_way}"));
        self.cluster.network.block(some, rest);
        if !is_one_way {
            self.cluster.network.block(rest, some);
        }
        let has_quorum = |side: &&[usize]| {
            2 * side.iter().filter(|at| keepers.contains(at)).count() > keepers.len()
        };
        if let Some(side) =
            [some, rest].into_iter().find(has_quorum).filter(|_| was_settled && !is_one_way)
        {
            let keepers: Vec<usize> =
                side.iter().copied().filter(|at| keepers.contains(at)).collect();
            self.cluster.expect_service(&keepers, SERVICE_WITHIN).await;
        }
        sleep(end.saturating_sub(time())).await;
        if chance(70) {
            self.cluster.network.heal();
        }
    }

    /// Crashes or stops the given machines, which have disks, and later restarts them.
    async fn outage(&mut self, machines: &[usize], duration: Duration) {
        if chance(70) {
            self.cluster.crash(machines).await;
        } else {
            self.cluster.stop_as(machines, chance(50)).await;
        }
        let duration = if chance(50) { duration } else { between(0, 1_000) };
        sleep(duration).await;
        if self.cluster.up().is_empty() {
            self.cluster.ledger.borrow_mut().blackout += duration;
        }
        for machine in shuffled(machines.to_vec()) {
            self.cluster.start(machine, true);
            sleep(between(0, 1_500)).await;
        }
    }

    /// Takes all agents down at once, if the keepers have disks.
    async fn restart_fleet(&mut self, all: &[usize], duration: Duration) {
        let (durable, others): (Vec<usize>, Vec<usize>) =
            all.iter().partition(|at| self.cluster.machines[**at].is_durable);
        if !self.cluster.keepers().iter().all(|keeper| durable.contains(keeper)) {
            return;
        }
        // Agents without a disk return last, since they may found a store while they are alone.
        self.cluster.crash(&others).await;
        self.outage(&durable, duration).await;
        for machine in others {
            self.cluster.start(machine, true);
        }
    }

    /// Runs a copy of an agent's disk beside it for a while, if the store can do without both.
    async fn run_copy(&mut self, original: usize, duration: Duration) {
        if !self.cluster.machines[original].is_durable || !self.tolerates(original) {
            return;
        }
        let copy = self.cluster.copy_machine(original);
        sleep(between(0, if chance(50) { 20_000 } else { 100 })).await;
        self.cluster.start_copy(original, copy);
        sleep(duration).await;
        if chance(50) {
            self.cluster.crash(&[copy]).await;
        } else {
            self.cluster.stop_as(&[copy], chance(70)).await;
        }
        sleep(TAKES_OVER_AFTER).await;
        self.settle().await;
    }

    async fn start_until_ready(&mut self, machine: usize) {
        self.cluster.start(machine, true);
        self.cluster.until(SETTLED_WITHIN, "readiness", |it| it.store(machine).is_ready()).await;
    }

    async fn rolling_restart(&mut self, all: &[usize]) {
        let is_alone = all.len() == 1;
        for machine in all
            .iter()
            .filter(|at| !is_alone || self.cluster.machines[**at].is_durable)
            .collect::<Vec<_>>()
        {
            let begun = time();
            self.cluster.stop_as(&[*machine], chance(70)).await;
            sleep(between(0, 1_500)).await;
            self.start_until_ready(*machine).await;
            let lost = if is_alone { time() - begun } else { Duration::from_secs(1) };
            self.cluster.ledger.borrow_mut().disturbed +=
                lost + Duration::from_secs(is_alone.into()) * 6;
        }
        self.check_ttls().await;
        self.disturbed_since = Some(time());
    }

    async fn replace(&mut self, old: &[usize]) {
        for machine in old {
            let new = self.add();
            self.start_until_ready(new).await;
            self.cluster.stop(&[*machine]).await;
        }
    }

    /// Permanently crashes and replaces the given machines one at a time, waiting until each
    /// replacement is ready.
    async fn replace_crashed(&mut self, old: &[usize]) {
        if self.cluster.up().len() < 3 {
            return;
        }
        for machine in old {
            self.cluster.crash(&[*machine]).await;
            sleep(between(0, if chance(50) { 8_000 } else { 100 })).await;
            let new = self.add();
            self.start_until_ready(new).await;
        }
    }

    /// Starts up to three new machines, one of which may be cut off from the others at first.
    async fn grow(&mut self) {
        for _ in 0..(1 + below(3)).min(AGENTS_MAX - self.cluster.up().len()) {
            let (others, new) = (self.cluster.up(), self.add());
            if chance(40) {
                note(format_args!("isolate {new}"));
                self.cluster.network.block(&[new], &others);
                self.cluster.network.block(&others, &[new]);
                self.cluster.start(new, true);
                sleep(between(1_000, 15_000)).await;
                return self.settle().await;
            }
            self.start_until_ready(new).await;
        }
    }

    async fn shrink(&mut self, machines: &[usize]) {
        for machine in machines {
            self.cluster.stop(&[*machine]).await;
        }
    }

    /// Whether the store would survive the loss of the given machine's state.
    fn tolerates(&self, machine: usize) -> bool {
        let keepers = self.cluster.keepers();
        keepers.len() >= 3 || !keepers.contains(&machine)
    }

    /// Crashes a machine so that it loses its memory or its log, if the store can tolerate that.
    async fn destroy(&mut self, machine: usize, duration: Duration) {
        if !self.tolerates(machine) {
            return;
        }
        self.cluster.crash(&[machine]).await;
        sleep(if chance(50) { duration } else { between(0, 500) }).await;
        if chance(75) {
            Cluster::damage_log(machine);
            self.cluster.start(machine, true);
        }
        self.settle().await;
    }

    /// Crashes a lock holder's agent, possibly restarting it at once, and checks that the next
    /// waiter gets the lock in time.
    async fn kill_holder(&mut self, all: &[usize]) {
        let [holder, other, ..] = *all else { return };
        if !self.tolerates(holder) {
            return;
        }
        let hold = |client: super::clients::Client| async move {
            let locked = env::timeout(SERVICE_WITHIN, client.store.lock("crash", true, None)).await;
            assert!(matches!(locked, Some(Ok(Locked::Held(_)))), "{locked:?}");
            env::spawn(async move {
                std::future::pending::<()>().await;
                drop(locked);
            });
        };
        self.cluster.at(holder, hold).await;
        let next = self.cluster.begin_at(other, |it| async move {
            it.store.lock("crash", true, None).await.map(drop)
        });
        sleep(between(0, 3_000)).await;
        self.cluster.crash(&[holder]).await;
        if chance(50) {
            self.cluster.start(holder, true);
        }
        let next = env::timeout(LOCK_FREE_WITHIN, next).await;
        assert!(
            matches!(next, Some(Ok(Ok(())))),
            "a dead holder's lock: {next:?}\n{}",
            self.cluster.describe()
        );
        self.settle().await;
    }

    async fn check_end(&self) {
        let cluster = &self.cluster;
        let id = cluster.store(cluster.up()[0]).report().id.unwrap();
        let acknowledged = cluster.ledger.borrow_mut().book(id).permanent.clone();
        for machine in cluster.up() {
            let snapshot = self.snapshot(machine, "").await;
            cluster.ledger.borrow_mut().book(id).snapshot(&snapshot);
            let keys: BTreeSet<&String> = snapshot.entries.iter().map(|(key, _)| key).collect();
            let lost = acknowledged.iter().find(|key| !keys.contains(key));
            assert_eq!(lost, None, "an acknowledged write is lost at {machine}");
        }
        let ledger = cluster.ledger.borrow();
        ledger.check_end();
        assert!(
            self.may_split || ledger.books.len() == 1,
            "two stores served: {:?}",
            ledger.books.keys()
        );
        let others = ledger.books.iter().filter(|(other, _)| **other != id);
        let displaced: Vec<&String> = others.flat_map(|(_, book)| &book.permanent).collect();
        if displaced.is_empty() {
            return;
        }
        let has_alarm = |at: &usize| cluster.alarms(*at).contains(&"store_displaced");
        assert!(self.cluster.keepers().iter().all(has_alarm), "a store gave way without an alarm");
        let saved = cluster.saved_keys();
        let lost = displaced.into_iter().find(|key| !saved.contains(*key));
        assert!(
            lost.is_none() || cluster.has_lost_memory,
            "{lost:?} of a store that gave way was not saved"
        );
    }
}
