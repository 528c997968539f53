//! The machines of a simulated fleet, and the operator's means to start, stop and check them.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::{Arc, Weak};
use std::time::Duration;

use spinglass_core::{Incarnation, MemberId};
use spinglass_crypto::SigningKey;
use tokio::sync::oneshot;

use super::clients::{Client, Cursor};
use super::dice::{Dice, below, between, chance};
use super::ledger::{DRIFT, Ledger};
use super::network::{Host, Network};
use crate::store::{Snapshot, Store, StoreOptions, StoreReport, VotingRole};
use spinglass_node::connection::Connections;
use spinglass_node::delivery::names::Names;
use spinglass_node::delivery::subscription::Limits;
use spinglass_node::env::simulated::{self, Process, time};
use spinglass_node::env::{self, simulated::disk::Disk};
use spinglass_node::handle::NodeHandle;
use spinglass_node::history_log::{History, Limits as HistoryLimits};
use spinglass_node::runtime::clock::Clock;
use spinglass_node::runtime::exchange::Exchange;
use spinglass_node::security::Rulebook;
use spinglass_node::shared::Shared;
use spinglass_node::shared::seeds::Seeds;

pub(super) const LOG: &str = "state.store";

/// One simulated node's settings and the state that outlasts its restarts, with its agent if that
/// is running.
pub(super) struct Machine {
    /// The id of the physical machine; nodes with the same id share it.
    pub(super) hardware: usize,
    pub(super) role: VotingRole,
    /// Whether the node is a program that uses the library, and not an agent.
    pub(super) is_program: bool,
    pub(super) is_durable: bool,
    pub(super) region: usize,
    /// Whether simulated clients run a store workload on this node.
    pub(super) is_busy: bool,
    pub(super) agent: Option<Agent>,
    key: SigningKey,
    starts: u64,
    cursor: Cursor,
}

pub(super) struct Agent {
    pub(super) id: MemberId,
    pub(super) process: Process,
    pub(super) client: Client,
    pub(super) shared: Arc<Shared>,
    host: usize,
}

pub(super) struct Cluster {
    pub(super) network: Network,
    pub(super) ledger: Rc<RefCell<Ledger>>,
    pub(super) options: StoreOptions,
    pub(super) machines: Vec<Machine>,
    /// Whether any simulated agent without a disk has stopped, losing its in-memory state.
    pub(super) has_lost_memory: bool,
}

fn random_key() -> SigningKey {
    SigningKey::from_seed(std::array::from_fn(|_| env::random() as u8))
}

/// Logs a simulation step to the output that is shown if the test fails.
pub(super) fn note(step: std::fmt::Arguments<'_>) {
    super::STEPS.with_borrow_mut(|steps| steps.push(format!("{:8.2?} {step}", time())));
}

impl Cluster {
    pub(super) fn new(options: StoreOptions, loss_ppm: u64) -> Self {
        let (network, ledger) = (Network::start(loss_ppm), Rc::default());
        Self { network, ledger, options, machines: Vec::new(), has_lost_memory: false }
    }

    pub(super) fn add(&mut self, is_durable: bool, region: usize, is_busy: bool) -> usize {
        let number = self.machines.len();
        self.machines.push(Machine {
            hardware: number,
            role: VotingRole::Auto,
            is_program: false,
            is_durable,
            region,
            is_busy,
            agent: None,
            key: random_key(),
            starts: 0,
            cursor: Cursor::default(),
        });
        number
    }

    /// Adds a simulated node that embeds the library and has no persistent state, on the same
    /// machine as node `beside`.
    pub(super) fn add_program(&mut self, beside: usize, is_busy: bool) -> usize {
        let Machine { hardware, region, .. } = self.machines[beside];
        let number = self.add(false, region, is_busy);
        (self.machines[number].hardware, self.machines[number].is_program) = (hardware, true);
        number
    }

    /// The indices of the running nodes on the given physical machines.
    pub(super) fn on(&self, hardware: &[usize]) -> Vec<usize> {
        self.up().into_iter().filter(|at| hardware.contains(&self.machines[*at].hardware)).collect()
    }

    /// The indices of the running voting replicas (keepers), according to a member that is serving.
    pub(super) fn keepers(&self) -> Vec<usize> {
        let up = self.up();
        let status = up.iter().find_map(|at| self.store(*at).status().filter(|it| !it.is_paused));
        let keepers = status.map(|status| status.view.keepers).unwrap_or_default();
        up.into_iter().filter(|at| keepers.contains(&self.agent(*at).id)).collect()
    }

    pub(super) fn alarms(&self, machine: usize) -> Vec<&'static str> {
        self.agent(machine).shared.alarms.active().iter().map(|alarm| alarm.kind).collect()
    }

    pub(super) fn up(&self) -> Vec<usize> {
        (0..self.machines.len()).filter(|at| self.machines[*at].agent.is_some()).collect()
    }

    pub(super) fn agent(&self, machine: usize) -> &Agent {
        self.machines[machine].agent.as_ref().expect("the agent runs")
    }

    pub(super) fn store(&self, machine: usize) -> &Store {
        &self.agent(machine).client.store
    }

    pub(super) fn start(&mut self, number: usize, has_seeds: bool) {
        let machine = &mut self.machines[number];
        if !machine.is_durable {
            machine.key = random_key();
        }
        machine.starts += 1;
        let other = "192.0.2.1:7710".parse().unwrap();
        let rate = 1.0 + DRIFT * (below(201) as f64 / 100.0 - 1.0);
        let process = Process::start(number, between(0, 1_000_000_000), rate);
        let clock = process.enter(Clock::start);
        let shared = Arc::new(Shared {
            exchange: Arc::new(Exchange::new(
                Rulebook::new(None),
                Names::default(),
                Arc::default(),
            )),
            limits: Limits { events: 1 << 17, bytes: 64 << 20 },
            signer: Arc::new(machine.key.clone()),
            causes: Default::default(),
            history: Arc::new(process.enter(|| History::temporary(HistoryLimits::default()))),
            fleet_name: None,
            has_agent_with_store: false,
            durable_state: LOG
                .strip_suffix(".store")
                .filter(|_| machine.is_durable)
                .map(PathBuf::from),
            remembered: 0,
            seeds: Seeds::new(
                ["192.0.2.2:7710".parse().unwrap(); 2],
                &[other][..has_seeds.into()],
                &[],
            ),
            rejoin_users: Arc::default(),
            path_question: Default::default(),
            connections: Connections::new(clock, env::random()),
            budget: Default::default(),
            state_lock: Weak::new(),
            directives_saved: Default::default(),
            functions_saved: None,
            user_key: None,
        });
        let id = shared.id();
        // Wall clocks, from which incarnations come, are up to some days apart.
        let incarnation = Incarnation(u64::from(id.0[0]) * 1_000 + machine.starts);
        let region = format!("/region{}", machine.region);
        note(format_args!(
            "start {number} on {}: {id:?}, {}, program {}, durable {}, {region}, seeds {has_seeds}",
            machine.hardware, machine.role, machine.is_program, machine.is_durable
        ));
        let options = self.options.role(machine.role).machine(&machine.hardware.to_string());
        let options = if machine.is_program { options } else { options.agent() };
        let host = Host { machine: number, process, id, incarnation, region, has_seeds };
        let host = self.network.attach(host, Arc::clone(&shared), clock);
        let client = process.enter(|| {
            let store = Store::start(NodeHandle::new(&shared), Default::default(), options);
            let client = Client { store, ledger: Rc::clone(&self.ledger) };
            if machine.is_busy {
                simulated::spawn(client.clone().use_keys(Dice::fork(), 100..2_500));
                if chance(60) {
                    simulated::spawn(client.clone().use_lock(number, Dice::fork()));
                }
                if chance(70) {
                    simulated::spawn(client.clone().watch(Rc::clone(&machine.cursor)));
                }
            }
            client
        });
        machine.agent = Some(Agent { id, process, client, shared, host });
    }

    /// Copies a running agent's disk to a new machine, and returns that.
    pub(super) fn copy_machine(&mut self, original: usize) -> usize {
        note(format_args!("copy the disk of {original}"));
        let Machine { region, role, .. } = self.machines[original];
        let (copy, key) = (self.add(true, region, false), self.machines[original].key.clone());
        (self.machines[copy].role, self.machines[copy].key) = (role, key);
        for path in Self::disk(original, |disk| disk.paths()) {
            let bytes = Self::disk(original, |disk| disk.read(&path)).unwrap();
            Self::disk(copy, |disk| disk.replace(&path, &bytes));
        }
        copy
    }

    /// Starts a copy of a running agent, which the fleet then accepts in place of the original.
    pub(super) fn start_copy(&mut self, original: usize, copy: usize) {
        self.machines[copy].starts = self.machines[original].starts;
        // One incarnation is the copy's, and with the next the original takes over.
        self.machines[original].starts += 2;
        self.start(copy, true);
        self.network.displace(self.agent(original).host, self.agent(copy).host);
    }

    /// Spawns a task in a simulated agent's process.
    pub(super) fn begin_at<T: 'static, F: Future<Output = T> + 'static>(
        &self,
        machine: usize,
        work: impl FnOnce(Client) -> F,
    ) -> oneshot::Receiver<T> {
        let (Agent { process, client, .. }, (done, result)) =
            (self.agent(machine), oneshot::channel());
        let work = work(client.clone());
        process.enter(|| simulated::spawn(async move { drop(done.send(work.await)) }));
        result
    }

    pub(super) async fn at<T: 'static, F: Future<Output = T> + 'static>(
        &self,
        machine: usize,
        work: impl FnOnce(Client) -> F,
    ) -> T {
        self.begin_at(machine, work).await.expect("the agent runs")
    }

    fn end(&mut self, machine: usize) {
        let agent = self.machines[machine].agent.take().expect("the agent runs");
        self.has_lost_memory |= !self.machines[machine].is_durable;
        agent.process.kill();
        agent.process.enter(|| drop(agent));
    }

    /// Simulates a power failure on the given machines, during a disk write if possible.
    pub(super) async fn crash(&mut self, machines: &[usize]) {
        note(format_args!("crash {machines:?}"));
        if chance(60) {
            for at in machines.iter() {
                self.agent(*at).process.enter(|| simulated::with_disk(Disk::fail_soon));
            }
            env::sleep(between(0, 500)).await;
        }
        for machine in machines {
            self.agent(*machine).process.enter(|| simulated::with_disk(Disk::power_off));
            self.end(*machine);
        }
    }

    /// Makes the given agents leave the store gracefully, all at once.
    pub(super) async fn stop(&mut self, machines: &[usize]) {
        self.stop_as(machines, false).await;
    }

    /// Stops the given agents gracefully and concurrently, as either a termination signal or the
    /// `leave` command would.
    pub(super) async fn stop_as(&mut self, machines: &[usize], is_signal: bool) {
        note(format_args!("stop {machines:?}, by a signal: {is_signal}"));
        let leave = |Client { store, .. }| async move {
            if is_signal { store.stop().await } else { drop(store.leave().await) }
        };
        let leaving: Vec<_> = machines.iter().map(|at| self.begin_at(*at, leave)).collect();
        for (machine, left) in machines.iter().zip(leaving) {
            env::timeout(Duration::from_secs(22), left)
                .await
                .expect("a handover is bounded")
                .unwrap();
            env::sleep(between(5, 300)).await;
            self.network.leave(self.agent(*machine).host);
            self.end(*machine);
        }
    }

    /// Runs `work` on a simulated machine's disk, whether or not its agent is running.
    pub(super) fn disk<T>(machine: usize, work: impl FnOnce(&mut Disk) -> T) -> T {
        Process::start(machine, Duration::ZERO, 1.0).enter(|| simulated::with_disk(work))
    }

    pub(super) fn log_bytes(machine: usize) -> usize {
        Self::disk(machine, |disk| disk.content_mut(Path::new(LOG)).map_or(0, |log| log.len()))
    }

    /// Deletes a machine's log, and leaves its other files.
    pub(super) fn remove_log(machine: usize) {
        let remove = || env::fs::remove(Path::new(LOG));
        Process::start(machine, Duration::ZERO, 1.0).enter(remove).unwrap();
    }

    /// Corrupts the start of a machine's log, where the damage is detectable.
    pub(super) fn damage_log(machine: usize) {
        note(format_args!("damage the log of {machine}"));
        let (zeroes, bit) = (chance(50), below(8 * 60));
        Self::disk(machine, |disk| match disk.content_mut(Path::new(LOG)) {
            Some(log) if zeroes => {
                for byte in log.iter_mut().take(512) {
                    *byte = 0;
                }
            }
            // The digit of the version is left alone.
            Some(log) if bit / 8 != 17 && bit / 8 != 18 => {
                for byte in log.iter_mut().skip(bit / 8).take(1) {
                    *byte ^= 1 << (bit % 8);
                }
            }
            _ => (),
        });
    }

    /// The keys rescued from superseded stores, in all machines' files and memory.
    pub(super) fn saved_keys(&self) -> BTreeSet<String> {
        let files = (0..self.machines.len()).flat_map(|machine| {
            Self::disk(machine, |disk| {
                let exports = disk
                    .paths()
                    .into_iter()
                    .filter(|it| it.extension().is_some_and(|it| it == "json"));
                exports
                    .map(|path| Snapshot::from_json(&disk.read(&path).unwrap()).unwrap())
                    .collect::<Vec<_>>()
            })
        });
        let memory = self.up().into_iter().filter_map(|at| self.store(at).displaced());
        files.chain(memory).flat_map(|it| it.entries).map(|(key, _)| key).collect()
    }

    /// Polls until `holds` is true, and fails the test if that takes longer than `limit`.
    pub(super) async fn until(&self, limit: Duration, what: &str, holds: impl Fn(&Self) -> bool) {
        let deadline = time() + limit;
        while !holds(self) {
            assert!(time() < deadline, "not within {limit:?}: {what}\n{}", self.describe());
            env::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Asserts that a store write at each of the given agents is acknowledged within the time
    /// limit.
    pub(super) async fn expect_service(&self, machines: &[usize], limit: Duration) {
        let deadline = time() + limit;
        let write = |client: Client| async move {
            while time() < deadline {
                if client.write_permanent(Duration::from_secs(2)).await {
                    return true;
                }
                env::sleep(Duration::from_millis(100)).await;
            }
            false
        };
        let writes: Vec<_> = machines.iter().map(|at| self.begin_at(*at, write)).collect();
        for (machine, write) in machines.iter().zip(writes) {
            assert!(
                write.await.unwrap(),
                "no service at {machine} within {limit:?}\n{}",
                self.describe()
            );
        }
    }

    pub(super) fn describe(&self) -> String {
        let describe = |at: usize| {
            let (store, id) = (self.store(at), self.agent(at).id);
            let StoreReport { id: known, availability, role, revision, tolerated_failures, .. } =
                store.report();
            let group = store.status().map(|it| (it.sequencer, it.view.members, it.view.keepers));
            let ready = store.is_ready();
            let alarms = self.agent(at).shared.alarms.active();
            let alarms: Vec<_> = alarms.into_iter().map(|it| it.says).collect();
            format!(
                "{at} {id:?}: {known:?} {availability:?} {role:?} at {revision}, \
                 ready {ready}, tolerates {tolerated_failures}, {group:?}, alarms {alarms:?}\n"
            )
        };
        self.up().into_iter().map(describe).collect()
    }
}
