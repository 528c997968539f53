//! A random fleet with programs, shared machines and roles.
//!
//! The right nodes must vote. And after any fault, once the detection time has passed: if a node
//! reports that N failures are tolerated, any N machines can be lost.

use std::collections::BTreeSet;
use std::time::Duration;

use super::cluster::{Cluster, note};
use super::dice::{below, between, chance, shuffled};
use super::history::SERVICE_WITHIN;
use super::scenarios::keys;
use crate::store::{StoreOptions, StoreRole, VotingRole};
use spinglass_node::env::simulated::time;
use spinglass_node::env::sleep;

/// The time limit for the leader to stop counting a failed voting replica.
pub(super) const DETECTED_WITHIN: Duration = Duration::from_secs(10);
/// The extra time that a node needs to learn of a voter's failure if it missed the leader's status
/// announcement.
const ANNOUNCED_WITHIN: Duration = Duration::from_secs(5);
/// The time limit for the votes to move to the nodes that the placement rules prefer.
pub(super) const PLACED_WITHIN: Duration = Duration::from_secs(40);

struct Fleet {
    cluster: Cluster,
    machines: usize,
    /// The nodes that are running, but receive no traffic or have a hung disk.
    faulty: Vec<usize>,
}

pub(super) async fn run() {
    let options = StoreOptions::default().replicas_max(if chance(25) { below(5) } else { 64 });
    note(format_args!("{options:?}"));
    let cluster = Cluster::new(options, [0, 1_000, 10_000][below(3)]);
    let mut fleet = Fleet { cluster, machines: 2 + below(5), faulty: Vec::new() };
    fleet.populate();
    fleet.repair().await;
    // Without `--store-expect`, two nodes that have not met yet may both found a store.
    let founded = fleet.cluster.ledger.borrow().books.len();
    for _ in 0..1 + below(3) {
        let since = time();
        fleet.disturb().await;
        fleet.lose_tolerated_machines().await;
        fleet.repair().await;
        fleet.cluster.ledger.borrow_mut().disturbed += time() - since;
    }
    fleet.check_end(founded).await;
}

impl Fleet {
    /// Adds random nodes to the machines: most get one agent, a few get two, and some get programs
    /// that embed the library.
    fn populate(&mut self) {
        let (disks, has_agents) = ([0, 50, 100, 100][below(4)], chance(90));
        let servers = if chance(50) { 0 } else { [1, 2, 3, 3, 3, 5][below(6)] };
        for hardware in 0..self.machines {
            let agents = if has_agents { [0, 2, 1, 1, 1, 1, 1, 1][below(8)] } else { 0 };
            for node in 0..agents + [0, 0, 1, 2][below(4)].max(usize::from(agents == 0)) {
                let is_program = node >= agents;
                let number = self.cluster.add(!is_program && chance(disks), 0, chance(25));
                let machine = &mut self.cluster.machines[number];
                (machine.hardware, machine.is_program) = (hardware, is_program);
                if hardware < servers && !is_program {
                    machine.role = VotingRole::Server;
                } else if number > 0 && chance(20) {
                    machine.role = VotingRole::Client;
                }
            }
        }
    }

    fn hardware(&self, nodes: &[usize]) -> BTreeSet<usize> {
        nodes.iter().map(|at| self.cluster.machines[*at].hardware).collect()
    }

    fn healthy(&self) -> Vec<usize> {
        self.cluster.up().into_iter().filter(|at| !self.faulty.contains(at)).collect()
    }

    /// The highest number of tolerated machine failures that any healthy node reports.
    fn tolerated(&self) -> usize {
        let reports = self.healthy().into_iter().map(|at| self.cluster.store(at).report());
        reports.map(|report| report.tolerated_failures).max().unwrap_or(0)
    }

    /// Heals all simulated faults, starts all nodes, and waits until the voters match the placement
    /// rules.
    async fn repair(&mut self) {
        note(format_args!("repair"));
        self.cluster.network.heal();
        for at in self.faulty.drain(..) {
            Cluster::disk(at, |disk| disk.is_hung = false);
        }
        for node in shuffled((0..self.cluster.machines.len()).collect()) {
            if self.cluster.machines[node].agent.is_none() {
                self.cluster.start(node, true);
                sleep(between(0, if chance(20) { 4_000 } else { 50 })).await;
            }
        }
        self.cluster.expect_service(&self.cluster.up(), PLACED_WITHIN).await;
        self.cluster.until(PLACED_WITHIN, "the right nodes vote", |_| self.is_placed()).await;
    }

    fn is_placed(&self) -> bool {
        let (cluster, keepers) = (&self.cluster, self.cluster.keepers());
        let having = |nodes: &[usize], holds: fn(&super::cluster::Machine) -> bool| {
            let found = nodes.iter().copied().filter(|at| holds(&cluster.machines[*at]));
            found.collect::<Vec<_>>()
        };
        let allowed = having(&cluster.up(), |it| it.role != VotingRole::Client);
        let clients = having(&cluster.up(), |it| it.role == VotingRole::Client);
        let is_keeper = |at: &usize| cluster.store(*at).report().role == StoreRole::Keeper;
        assert!(!clients.iter().any(is_keeper), "a client votes\n{}", cluster.describe());
        let agents = having(&allowed, |it| !it.is_program);
        let servers = having(&allowed, |it| it.role == VotingRole::Server);
        let eligible = if agents.is_empty() { allowed } else { agents };
        let tolerated_by = |nodes: &[usize]| (self.hardware(nodes).len().clamp(1, 5) - 1) / 2;
        // Others may keep votes from before the servers started, if that tolerates more failures.
        let has_only_servers = keepers.iter().all(|at| servers.contains(at));
        let has_more_votes = keepers.len() > servers.len() && keepers.len() >= 3;
        let pool = if has_only_servers { &servers } else { &eligible };
        let is_spread = self.hardware(&keepers).len() == keepers.len();
        let least = tolerated_by(if servers.is_empty() { &eligible } else { &servers });
        let is_agreed = |at: &usize| {
            let report = cluster.store(*at).report();
            cluster.store(*at).is_ready()
                && report.tolerated_failures >= least
                && (report.keepers == keepers.len() || (report.keepers, keepers.len()) == (3, 2))
        };
        let is_needed = tolerated_by(&keepers) > least || self.hardware(&servers).len() < 3;
        !keepers.is_empty()
            && keepers.iter().all(|at| eligible.contains(at))
            && (servers.is_empty()
                || has_only_servers
                || is_needed && (has_more_votes || least == 0))
            && (self.hardware(pool).len() < 3 || is_spread || !servers.is_empty() && least == 0)
            && cluster.up().iter().all(is_agreed)
    }

    /// Injects at most one random fault, which never destroys more state than the store tolerates.
    async fn disturb(&mut self) {
        let all = self.cluster.up();
        let node = shuffled(if chance(80) { self.cluster.keepers() } else { all.clone() })[0];
        let beside = self.cluster.on(&[self.cluster.machines[node].hardware]);
        let is_durable = self.cluster.machines[node].is_durable;
        let is_safe = self.tolerated() > 0;
        match below(6) {
            0 if is_durable => {
                note(format_args!("the disk of {node} hangs"));
                Cluster::disk(node, |disk| disk.is_hung = true);
                self.faulty.push(node);
                // An idle keeper counts.
                let writer = shuffled(self.healthy())[0];
                let write = |it: super::clients::Client| async move {
                    it.write_permanent(SERVICE_WITHIN).await
                };
                drop(self.cluster.begin_at(writer, write));
            }
            1 => {
                note(format_args!("{node} receives nothing"));
                self.cluster.network.block(&all, &[node]);
                self.faulty.push(node);
            }
            2 if is_safe => self.cluster.crash(&beside).await,
            3 if is_safe => self.cluster.stop_as(&beside, true).await,
            4 if is_durable => self.cluster.stop_as(&[node], true).await,
            _ => {
                for _ in 0..below(3) {
                    let program = self.cluster.add_program(node, true);
                    self.cluster.start(program, true);
                }
            }
        }
        sleep(DETECTED_WITHIN + between(0, if chance(30) { 30_000 } else { 0 })).await;
    }

    async fn lose_tolerated_machines(&mut self) {
        let leads = |at: &usize| {
            let status = self.cluster.store(*at).status().filter(|it| !it.is_paused);
            status.is_some_and(|it| it.sequencer == self.cluster.agent(*at).id)
        };
        let leader = self.cluster.up().into_iter().find(leads);
        let assessed = leader.map(|at| self.cluster.store(at).report().tolerated_failures);
        if assessed.is_some_and(|assessed| assessed < self.tolerated()) {
            sleep(ANNOUNCED_WITHIN).await;
        }
        let tolerated = self.tolerated();
        note(format_args!("{tolerated} failures are tolerated\n{}", self.cluster.describe()));
        if tolerated == 0 {
            return;
        }
        let nodes = if chance(80) { self.cluster.keepers() } else { self.cluster.up() };
        let machines = shuffled(self.hardware(&nodes).into_iter().collect());
        let lost = self.cluster.on(&machines[..tolerated.min(machines.len())]);
        self.cluster.crash(&lost).await;
        self.cluster.expect_service(&self.healthy(), 2 * SERVICE_WITHIN).await;
        self.check_writes(self.healthy()[0]).await;
    }

    async fn check_writes(&self, node: usize) {
        let id = self.cluster.store(node).report().id.unwrap();
        let acknowledged = self.cluster.ledger.borrow_mut().book(id).permanent.clone();
        let keys: BTreeSet<String> = keys(&self.cluster, node, "").await.into_iter().collect();
        let lost = acknowledged.iter().find(|key| !keys.contains(*key));
        assert_eq!(lost, None, "an acknowledged write is lost at {node}");
    }

    async fn check_end(&self, founded: usize) {
        for node in self.cluster.up() {
            self.check_writes(node).await;
        }
        let ledger = self.cluster.ledger.borrow();
        assert_eq!(ledger.books.len(), founded, "another store served: {:?}", ledger.books.keys());
        ledger.check_end();
    }
}
