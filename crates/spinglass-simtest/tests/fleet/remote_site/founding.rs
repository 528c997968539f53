//! The first use of the store in a fleet whose network is split, or whose servers are new.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::future::pending;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::{self, Process, Simulation, net};
use spinglass::env::{sleep, timeout};
use spinglass::{Availability, GroupKeys, Node, Store, StoreOptions, VotingRole};
use spinglass_testbed::{seeds, sweep};
use tokio::sync::oneshot;

use crate::dice;
use crate::network::{LOCAL_DELAY, ip_of, machine_of};

const S: Duration = Duration::from_secs(1);
const MACHINES: usize = 5;
/// The time after which an agent's call fails.
const CALL_TIMEOUT: Duration = Duration::from_secs(15);

/// A network in which only machines of the same side reach each other.
#[derive(Clone, Default)]
struct Sides(Rc<RefCell<[usize; MACHINES]>>);

impl Sides {
    fn set(&self, sides: [usize; MACHINES]) {
        self.0.replace(sides);
    }
}

impl net::Network for Sides {
    fn carry(
        &mut self,
        now: Duration,
        (from, to): (SocketAddr, SocketAddr),
        _: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        let sides = self.0.borrow();
        if sides[machine_of(from)] == sides[machine_of(to)] {
            arrivals.push(now + LOCAL_DELAY);
        }
    }
}

fn simulate<F: Future<Output = ()> + 'static>(seed: u64, scenario: impl FnOnce(Sides) -> F) {
    let (simulation, sides) = (Simulation::new(seed), Sides::default());
    dice::reseed(seed);
    simulation.set_network(sides.clone());
    for machine in 0..MACHINES {
        simulation.add_machine(machine, ip_of(machine), 0);
    }
    simulation.block_on(scenario(sides));
}

fn address_of(machine: usize) -> SocketAddr {
    (ip_of(machine), spinglass::PORT).into()
}

struct Settings {
    seeds: Vec<usize>,
    region: &'static str,
    /// `None` for a program that does not use the store.
    store: Option<StoreOptions>,
}

impl Settings {
    fn agent(seeds: &[usize]) -> Self {
        Self { seeds: seeds.into(), region: "/one", store: Some(StoreOptions::default().agent()) }
    }

    fn role(self, role: VotingRole) -> Self {
        Self { store: self.store.map(|options| options.role(role)), ..self }
    }

    fn expect(self, agents: usize) -> Self {
        Self { store: self.store.map(|options| options.expect(agents)), ..self }
    }
}

struct Member {
    process: Process,
    store: Option<Store>,
}

impl Member {
    async fn start(machine: usize, settings: Settings) -> Self {
        let (started, store) = oneshot::channel();
        let run = async move {
            let builder = Node::builder()
                .region(settings.region)
                .group_key(GroupKeys::from_key([7; 32]))
                .seeds(settings.seeds.into_iter().map(address_of))
                .bind(address_of(machine));
            let node = builder.start().await.unwrap();
            let options = settings.store.map(|options| options.machine(&machine.to_string()));
            drop(started.send(options.map(|options| Store::with_options(&node, options))));
            pending::<()>().await;
        };
        let process = Process::start(machine, Duration::ZERO, 1.0);
        process.enter(|| simulated::spawn(run));
        Self { process, store: store.await.unwrap() }
    }

    fn store(&self) -> Store {
        self.store.clone().unwrap()
    }

    /// Begins to set a key that must be new. The result says whether that was acknowledged.
    fn create(&self, key: String) -> oneshot::Receiver<bool> {
        let (store, (done, result)) = (self.store(), oneshot::channel());
        let write = async move {
            let write = store.set(&key, "value", Some(spinglass::Position(0)));
            let _ = done.send(matches!(timeout(CALL_TIMEOUT, write).await, Some(Ok(_))));
        };
        self.process.enter(|| simulated::spawn(write));
        result
    }

    async fn can_write(&self) -> bool {
        self.create(format!("key/{}", dice::unit())).await.unwrap()
    }
}

async fn start_all(settings: impl IntoIterator<Item = Settings>) -> Vec<Member> {
    let mut members = Vec::new();
    for (machine, settings) in settings.into_iter().enumerate() {
        members.push(Member::start(machine, settings).await);
    }
    sleep(10 * S).await;
    members
}

/// Makes all members create one key at once, and returns the machines of those that succeed.
async fn creators(members: &[Member]) -> Vec<usize> {
    let writes: Vec<_> = members.iter().map(|member| member.create("first".into())).collect();
    let mut creators = Vec::new();
    for (machine, write) in writes.into_iter().enumerate() {
        if write.await.unwrap() {
            creators.push(machine);
        }
    }
    creators
}

#[test]
fn agents_with_the_same_seeds_found_one_store_however_the_network_is_split() {
    for seed in sweep(0..12, 0..300) {
        simulate(seed, async move |sides| {
            let count = 2 + dice::index(MACHINES - 1);
            let mut settings = Vec::new();
            for machine in 0..MACHINES {
                let mut seeds: Vec<usize> = (0..count).collect();
                seeds.rotate_left(dice::index(count));
                let is_client = machine < MACHINES - 1 && dice::chance(0.25);
                let role = if is_client { VotingRole::Client } else { VotingRole::Auto };
                let region = if dice::chance(0.7) { "/one" } else { "/other" };
                settings.push(Settings { region, ..Settings::agent(&seeds).role(role) });
            }
            sides.set([(); MACHINES].map(|()| dice::index(2)));
            let members = start_all(settings).await;
            let creators = creators(&members).await;
            assert!(creators.len() <= 1, "seed {seed}: {creators:?} have created one key");

            sides.set([0; MACHINES]);
            sleep(60 * S).await;
            for member in &members {
                assert!(member.can_write().await, "seed {seed}: no store after the split");
            }
            let stores: BTreeSet<_> = members.iter().map(|it| it.store().report().id).collect();
            assert_eq!(stores.len(), 1, "seed {seed}");
        });
    }
}

#[test]
fn of_two_halves_only_that_with_the_lowest_seed_founds_the_store() {
    simulate(0, async |sides| {
        sides.set([0, 1, 0, 1, 1]);
        let members = start_all([(); MACHINES].map(|()| Settings::agent(&[1, 0]))).await;
        assert!(matches!(creators(&members).await[..], [0 | 2]));
        let reason = members[3].store().report().reason();
        assert!(reason.contains(&format!("seeds at {}.", address_of(0))), "{reason}");
    });
}

#[test]
fn the_lowest_of_two_seeds_names_the_other_while_it_waits_alone() {
    simulate(0, async |_| {
        let members = start_all([Settings::agent(&[0, 1])]).await;
        assert!(!members[0].can_write().await);
        assert_eq!(members[0].store().report().missing_seeds, [address_of(1).to_string()]);
    });
}

#[test]
fn a_member_founds_no_store_through_a_seed_that_waits_for_its_own_seeds() {
    simulate(0, async |sides| {
        sides.set([0, 1, 1, 0, 0]);
        let client = Settings::agent(&[0, 1]).role(VotingRole::Client);
        let members = start_all([Settings::agent(&[0, 1]), client, Settings::agent(&[1])]).await;
        assert!(!members[2].can_write().await);
        assert_eq!(members[2].store().report().missing_seeds, [address_of(0).to_string()]);
    });
}

#[test]
fn an_agent_with_an_expected_size_founds_the_store_for_those_whose_seed_is_gone() {
    simulate(0, async |_| {
        let waiting = || Settings::agent(&[0, 3, 4]);
        let members = start_all([waiting(), waiting(), waiting().expect(1)]).await;
        assert!(members[0].can_write().await);
    });
}

#[test]
fn a_seed_that_is_a_client_or_runs_no_store_lets_others_found_one() {
    let client = Some(StoreOptions::default().agent().role(VotingRole::Client));
    for (store, region) in [(client, "/one"), (client, "/far"), (None, "/one")] {
        simulate(0, async move |_| {
            let seed = Settings { store, region, ..Settings::agent(&[0]) };
            let members = start_all([seed, Settings::agent(&[0])]).await;
            assert!(members[1].can_write().await, "{store:?} in {region}");
        });
    }
}

/// The new servers ask for a store when they first meet, which the client misses.
#[test]
fn new_servers_learn_of_the_lost_store_from_a_client_that_meets_them_late() {
    let server = || Settings::agent(&[0, 1, 2]).role(VotingRole::Server).expect(3);
    for seed in seeds(0..2) {
        simulate(seed, async move |sides| {
            let client = Settings::agent(&[0, 1, 2]).role(VotingRole::Client);
            let old = start_all([server(), server(), server(), client]).await;
            assert!(old[3].can_write().await);
            sides.set([0, 0, 0, 1, 0]);
            for server in &old[..3] {
                server.process.kill();
            }
            let new = start_all([server(), server(), server()]).await;
            sides.set([0; MACHINES]);
            sleep(60 * S).await;
            for server in &new {
                assert_eq!(server.store().report().availability, Availability::Unreachable);
            }
        });
    }
}
