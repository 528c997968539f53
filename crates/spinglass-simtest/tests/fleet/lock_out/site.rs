//! One region of certified agents that a test starts and kills.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, UNIX_EPOCH};

use spinglass::env::simulated::{self, Process, Simulation, net, time};
use spinglass::env::{self, sleep};
use spinglass::{GroupKeys, NamePattern, NewDirective, Node, SigningKey, StartError};
use spinglass_core::Config;
use spinglass_core::identity::{SpiffeId, TrustDomain};
use spinglass_crypto::certificates::{Authority, Lifetime};
use spinglass_testbed::sweep;
use tokio::sync::oneshot;

use crate::network::{LOCAL_DELAY, ip_of};
use crate::{dice, log};

const MACHINES: usize = 6;
pub(super) const DAY_S: u64 = 86_400;
/// How long members remember a removed row: a minute instead of an hour.
pub(super) const GONE_ROUNDS: u32 = 60;
const CONVERGES_WITHIN: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

struct LossyLan;

impl net::Network for LossyLan {
    fn carry(
        &mut self,
        now: Duration,
        _: (SocketAddr, SocketAddr),
        _: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        if !dice::chance(0.02) {
            arrivals.push(now + LOCAL_DELAY);
        }
    }
}

pub(super) struct Site {
    /// Certificates and rules are read from real files.
    folder: PathBuf,
    authority: Authority,
    serials: BTreeMap<usize, Vec<u8>>,
    running: BTreeMap<usize, (Process, Node)>,
    pub(super) group_key: Option<[u8; 32]>,
    pub(super) stateless: Vec<usize>,
    /// The machine that must stay in the first epoch.
    pub(super) locked_out: Option<usize>,
}

/// Runs a scenario under each seed. With odd ones, the agents have no key file.
pub(super) fn simulate(scenario: impl AsyncFn(&mut Site) + Copy + 'static) {
    let is_single = sweep(0..2, 0..100).count() == 1;
    for seed in sweep(0..2, 0..100) {
        println!("seed {seed}");
        let _log = is_single.then(log::start);
        let simulation = Simulation::new(seed);
        dice::reseed(seed);
        simulation.set_network(LossyLan);
        for machine in 0..MACHINES {
            simulation.add_machine(machine, ip_of(machine), 0);
        }
        let mut site = Site::new(seed.is_multiple_of(2).then_some([7; 32]));
        simulation.block_on(async move { scenario(&mut site).await });
    }
}

fn name_of(machine: usize) -> String {
    format!("spiffe://example.org/dc/a{machine}")
}

pub(super) fn pattern_of(machine: usize) -> NamePattern {
    NamePattern::parse(&name_of(machine)).unwrap()
}

fn key_of(machine: usize) -> SigningKey {
    SigningKey::from_seed([machine as u8 + 1; 32])
}

/// The simulated wall clock, which the test's own process does not have.
fn wall_s() -> u64 {
    on_machine(0, || env::wall().duration_since(UNIX_EPOCH).unwrap().as_secs())
}

/// Runs `code` with a machine's clock and disk.
pub(super) fn on_machine<T>(machine: usize, code: impl FnOnce() -> T) -> T {
    Process::start(machine, Duration::ZERO, 1.0).enter(code)
}

fn new_root(seed: u8) -> Authority {
    let domain = TrustDomain::parse("example.org").unwrap();
    let lifetime = Lifetime { now: wall_s(), seconds: 365 * DAY_S };
    Authority::root(&domain, SigningKey::from_seed([seed; 32]), lifetime).unwrap()
}

impl Site {
    fn new(group_key: Option<[u8; 32]>) -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let (process, count) = (std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let folder = spinglass_testbed::scratch(format!("spinglass-lock-out-{process}-{count}"));
        fs::create_dir_all(&folder).unwrap();
        let mut site = Self {
            folder,
            authority: new_root(100),
            serials: BTreeMap::new(),
            running: BTreeMap::new(),
            group_key,
            stateless: Vec::new(),
            locked_out: None,
        };
        site.certify_all();
        site
    }

    pub(super) fn replace_root(&mut self) {
        self.authority = new_root(101);
        self.certify_all();
    }

    fn certify_all(&mut self) {
        fs::write(self.folder.join("root.crt"), self.authority.certificate().pem()).unwrap();
        for machine in 0..MACHINES {
            self.certify(machine, 30 * DAY_S);
        }
    }

    pub(super) fn certify(&mut self, machine: usize, seconds: u64) {
        let name = SpiffeId::parse(&name_of(machine)).unwrap();
        let lifetime = Lifetime { now: wall_s(), seconds };
        let issued = self.authority.issue(&name, &key_of(machine).public_key(), lifetime).unwrap();
        let path = self.folder.join(format!("{machine}.crt"));
        fs::write(path, self.authority.chain_pem(&issued)).unwrap();
        self.serials.insert(machine, issued.serial().to_vec());
    }

    /// Writes a file of rules. Agents start with the one called `policy`.
    pub(super) fn write_rules(&self, name: &str, rules: &str) -> PathBuf {
        let path = self.folder.join(name);
        fs::write(&path, rules).unwrap();
        path
    }

    /// A list that revokes a machine's certificate, and `others` that nobody has.
    pub(super) fn revocation(&self, machine: usize, others: u8) -> NewDirective {
        let others: Vec<[u8; 16]> = (1..=others).map(|serial| [serial; 16]).collect();
        let mut serials: Vec<&[u8]> = others.iter().map(|serial| &serial[..]).collect();
        serials.push(&self.serials[&machine]);
        let list = self.authority.revoke(None, &serials, wall_s()).unwrap();
        NewDirective::Revoke(list.der().to_vec().into())
    }

    pub(super) async fn try_start(&mut self, machine: usize) -> Result<(), StartError> {
        let address_of = |machine| SocketAddr::from((ip_of(machine), spinglass::PORT));
        let mut config = Config::lan();
        config.table.gone_rounds = GONE_ROUNDS;
        let mut builder = Node::builder()
            .config(config)
            .signing_key(key_of(machine))
            .certificate_file(self.folder.join(format!("{machine}.crt")))
            .trust_file(self.folder.join("root.crt"))
            .seeds([1, 2, 4].map(address_of))
            .bind(address_of(machine));
        if let Some(key) = self.group_key {
            builder = builder.group_key(GroupKeys::from_key(key));
        }
        if !self.stateless.contains(&machine) {
            builder = builder.state_file("/simulated/state");
        }
        if self.folder.join("policy").exists() {
            builder = builder.policy_file(self.folder.join("policy"));
        }
        let (process, (done, started)) =
            (Process::start(machine, Duration::ZERO, 1.0), oneshot::channel());
        log::name(process, &format!("a{machine}"));
        process.enter(|| simulated::spawn(async move { drop(done.send(builder.start().await)) }));
        self.running.insert(machine, (process, started.await.unwrap()?));
        Ok(())
    }

    /// Starts machines in this order, up to 4 s apart.
    pub(super) async fn start(&mut self, machines: &[usize]) {
        for machine in machines {
            self.try_start(*machine).await.unwrap();
            self.run_for(dice::seconds(0.01, 4.0)).await;
        }
    }

    /// Cuts the machines' power.
    pub(super) fn kill(&mut self, machines: &[usize]) {
        for machine in machines {
            let (process, _node) = self.running.remove(machine).unwrap();
            process.enter(|| simulated::with_disk(simulated::disk::Disk::power_off));
            process.kill();
        }
    }

    pub(super) fn node(&self, machine: usize) -> &Node {
        &self.running[&machine].1
    }

    pub(super) async fn give(&self, machine: usize, directive: NewDirective) {
        self.node(machine).directives().give(directive).await.unwrap();
    }

    pub(super) async fn epoch(&self, machine: usize) -> u32 {
        self.node(machine).directives().epoch().await.unwrap()
    }

    pub(super) async fn directives(&self, machine: usize) -> Vec<String> {
        let directives = self.node(machine).directives().list().await.unwrap();
        directives.into_iter().map(|directive| directive.name).collect()
    }

    async fn lists(&self, machine: usize, other: usize) -> bool {
        let id = key_of(other).member_id();
        machine == other || self.node(machine).members().await.iter().any(|it| it.id == id)
    }

    /// Lets time pass, and checks meanwhile that the locked-out machine gets no key.
    pub(super) async fn run_for(&self, duration: Duration) {
        let end = time() + duration;
        while time() < end {
            sleep(POLL_INTERVAL).await;
            let Some(out) = self.locked_out.filter(|it| self.running.contains_key(it)) else {
                continue;
            };
            assert_eq!(self.epoch(out).await, 0, "a{out} has got a key at {:?}", time());
        }
    }

    /// Waits until each of `machines` lists exactly these, and is in `epoch`.
    pub(super) async fn converge(&self, machines: &[usize], epoch: u32) {
        let deadline = time() + CONVERGES_WITHIN;
        while let Some(difference) = self.difference(machines, epoch).await {
            assert!(time() < deadline, "{difference} at {:?}", time());
            self.run_for(5 * POLL_INTERVAL).await;
        }
    }

    /// Waits as [`converge`](Self::converge) does, and checks for a while that no other machine
    /// gets in. One that was in another epoch may still be reported as failed, and has to return.
    pub(super) async fn settle(&self, machines: &[usize], epoch: u32) {
        self.converge(machines, epoch).await;
        for _ in 0..20 {
            self.run_for(Duration::from_secs(1)).await;
            for machine in machines {
                assert_eq!(self.epoch(*machine).await, epoch, "a{machine} at {:?}", time());
                for other in self.running.keys().filter(|it| !machines.contains(it)) {
                    assert!(!self.lists(*machine, *other).await, "a{machine} lists a{other}");
                }
            }
        }
        self.converge(machines, epoch).await;
    }

    async fn difference(&self, machines: &[usize], epoch: u32) -> Option<String> {
        for machine in machines.iter().copied() {
            let (own, mut listed) = (self.epoch(machine).await, Vec::new());
            for other in self.running.keys().copied() {
                if self.lists(machine, other).await {
                    listed.push(other);
                }
            }
            if own != epoch || listed != machines {
                return Some(format!("a{machine} is in epoch {own} and lists {listed:?}"));
            }
        }
        None
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}
