//! Placement, and the real planner and duties in a small world with faults.
//!
//! `SEEDS=0..10000` chooses the seeds.

use std::collections::BTreeSet;

use spinglass_core::Prng;

use super::duties::{Duties, LEASE};
use super::placement::{Candidate, targets};
use super::planner::Planner;
use super::*;
use crate::services::{Instance, Service};

const TICK: Duration = Duration::from_millis(500);
const PLAIN: Layout = Layout { partitions: 4096, copies: 1, spreads: false, has_data: false };

fn candidate(name: String) -> Candidate {
    Candidate { name, weight: 100, is_draining: false }
}

#[test]
fn adding_a_server_moves_partitions_only_to_that_server() {
    let (mut moved, mut least) = (0, 0);
    for count in 2..22 {
        let all: Vec<_> = (0..=count).map(|it| candidate(format!("/n{it}:80"))).collect();
        let pairs = targets(PLAIN, &all[..count]).into_iter().zip(targets(PLAIN, &all));
        for (_, after) in pairs.filter(|(before, after)| before != after) {
            assert_eq!(after, [count]);
            moved += 1;
        }
        least += 4096 / (count + 1);
    }
    println!("\n{{\"moved_over_least\": {}}}", moved as f64 / least as f64);
    assert!(moved * 10 <= least * 11 && moved * 10 >= least * 9, "{moved} of {least}");
}

#[test]
fn placement_respects_weights_regions_and_draining() {
    let mut all = ["/a/1:1", "/a/2:1", "/b/3:1"].map(|name| candidate(name.into()));
    let owned =
        |layout, all: &[Candidate]| targets(layout, all).iter().filter(|it| it[0] == 0).count();
    all[0].weight = 200;
    assert!((1950..2150).contains(&owned(PLAIN, &all)));
    let spread = Layout { copies: 2, spreads: true, ..PLAIN };
    assert!(targets(spread, &all).iter().all(|it| it.len() == 2 && it.contains(&2)));
    all[0].is_draining = true;
    assert_eq!((owned(PLAIN, &all), owned(spread, &all)), (0, 0));
    assert_eq!(owned(PLAIN, &all[..1]), 4096, "the last one stays");
}

/// Key routing and partition placement must stay the same across versions, since other releases and
/// clients compute them independently.
#[test]
fn key_routing_and_partition_placement_hashes_match_fixed_values() {
    assert_eq!(Assignment::new(PLAIN).route(b"123456789").partition, 0x926);
    let all = ["/a:1", "/b:1", "/c:1"].map(|name| candidate(name.into()));
    assert_eq!(targets(PLAIN, &all)[..8].concat(), [1, 2, 1, 1, 1, 0, 0, 2]);
}

#[derive(Default)]
struct Machine {
    health: Health,
    is_cut: bool,
    known: Option<(Duration, Assignment)>,
    duties: Option<Duties>,
    serves: BTreeSet<u16>,
    data: BTreeSet<u16>,
}

struct World {
    rng: Prng,
    now: Duration,
    stored: Assignment,
    planner: Planner,
    machines: Vec<Machine>,
    /// For each partition, its last owner's index and the assignment version under which that owner
    /// started serving.
    terms: BTreeMap<u16, (usize, u64)>,
}

impl World {
    fn new(seed: u64, layout: Layout) -> Self {
        let machines = (0..4).map(|_| Machine::default()).collect();
        let (now, planner, terms) = Default::default();
        Self {
            rng: Prng::new(seed),
            now,
            stored: Assignment::new(layout),
            planner,
            machines,
            terms,
        }
    }

    fn instances(&self) -> Vec<Arc<Instance>> {
        let one = |(port, it): (u16, &Machine)| {
            let (health, partitions) = (it.health, Some(self.stored.layout.partitions));
            let service = Service { health, partitions, ..Service::new("s", port) };
            Arc::new(Instance::new(service, "n", ([10, 0, 0, 1], port).into()))
        };
        (0..).zip(&self.machines).filter(|(_, it)| !it.is_cut).map(one).collect()
    }

    fn write(&mut self, plan: &Assignment) {
        if plan.number == self.stored.number && *plan != self.stored {
            self.stored =
                Assignment::parse(&plan.encode(), plan.number + 1).expect("the plan is valid");
        }
    }

    fn tick(&mut self) {
        self.now += TICK;
        let (mut plan, instances) = (self.stored.clone(), self.instances());
        self.planner.plan(self.now, &mut plan, &instances);
        self.write(&plan);
        for at in 0..self.machines.len() {
            self.work(at);
        }
    }

    fn work(&mut self, at: usize) {
        let machine = &mut self.machines[at];
        if !machine.is_cut && self.rng.index(4) > 0 {
            machine.known = Some((self.now, self.stored.clone()));
        }
        let Some((asked, mut plan)) = machine.known.clone() else { return };
        let may_serve = self.now - asked < LEASE && machine.health != Health::Failing;
        let mut duties =
            machine.duties.take().unwrap_or_else(|| Duties::new(format!("/n:{at}"), &plan));
        while let Some(duty) = duties.urgent(&plan, may_serve, |_| true) {
            duties.begin(&duty);
            self.hook(at, duty);
            // A hook fails after it has had its effect.
            if duty.step == Step::Own && self.rng.index(8) == 0 {
                break;
            }
            duties.end(&duty);
        }
        duties.confirm(&mut plan);
        if let Some(duty) = duties.slow(&plan, |_| may_serve) {
            self.hook(at, duty);
            duties.confirm_slow(&mut plan, &duty);
        }
        if !self.machines[at].is_cut {
            self.write(&plan);
        }
        self.machines[at].duties = Some(duties);
    }

    fn hook(&mut self, at: usize, Duty { step, partition, number, .. }: Duty) {
        let machine = &mut self.machines[at];
        match step {
            Step::Own => {
                let before = self.terms.insert(partition, (at, number));
                assert!(before.is_none_or(|(owner, term)| owner == at || term < number));
                let is_empty = machine.data.insert(partition) && self.stored.layout.has_data;
                assert!(!is_empty || before.is_none(), "{at} owns {partition} without its data");
                machine.serves.insert(partition);
            }
            Step::Copy => drop(machine.data.insert(partition)),
            Step::Release => drop(machine.serves.remove(&partition)),
            Step::Drop => drop(machine.data.remove(&partition)),
        }
        let owners = self.machines.iter().filter(|it| it.serves.contains(&partition));
        assert!(owners.count() <= 1, "two serve {partition}");
    }

    fn disturb(&mut self, rng: &mut Prng) {
        let machine = &mut self.machines[rng.index(4)];
        match rng.index(8) {
            0 => machine.is_cut = true,
            1 => machine.health = Health::Failing,
            2 => machine.health = Health::Draining,
            3 => machine.duties = None,
            4 => self.planner = Planner::default(),
            _ => (machine.is_cut, machine.health) = (false, Health::Passing),
        }
    }

    fn is_settled(&self) -> bool {
        let Layout { partitions, copies, .. } = self.stored.layout;
        let is_calm = |parts: &Vec<(usize, Role)>| {
            parts.len() == usize::from(copies) && parts.iter().all(|it| it.1.has_data())
        };
        self.stored.partitions.iter().all(is_calm)
            && self.stored.moves_with(&self.instances()) == 0
            && self.machines.iter().map(|it| it.serves.len()).sum::<usize>()
                == usize::from(partitions)
    }

    fn settle(&mut self, mut check: impl FnMut(&Assignment)) {
        let end = self.now + 4000 * TICK;
        while !self.is_settled() {
            self.tick();
            check(&self.stored);
            assert!(self.now < end, "it never settles: {:?}", self.stored);
        }
    }
}

#[test]
fn at_most_one_server_serves_each_partition_under_random_failures() {
    for seed in spinglass_testbed::sweep(0..12, 0..120) {
        let rng = &mut Prng::new(seed).fork("workload");
        eprintln!("seed {seed}");
        let (copies, has_data) = (1 + (seed % 3) as u8, seed % 4 > 0);
        let mut world = World::new(seed, Layout { partitions: 8, copies, has_data, ..PLAIN });
        for _ in 0..30 {
            world.disturb(rng);
            for _ in 0..rng.index(40) {
                world.tick();
            }
        }
        for machine in &mut world.machines {
            (machine.is_cut, machine.health) = (false, Health::Passing);
        }
        world.settle(|_| ());
    }
}

#[test]
fn rebalancing_onto_a_new_server_moves_only_a_few_partitions_at_a_time() {
    let mut world = World::new(1, Layout { partitions: 100, has_data: true, ..PLAIN });
    world.settle(|_| ());
    world.machines.push(Machine::default());
    world.settle(|plan| {
        let copying = plan.partitions.iter().flatten().filter(|it| it.1 == Role::Copying);
        assert!(copying.count() <= 1);
        assert!((0..100).filter(|it| plan.owner(*it).is_none()).count() <= 5);
    });
    assert!(world.machines[4].serves.len() > 10);
}

#[test]
fn a_partition_whose_only_copy_is_down_has_no_owner_until_that_server_is_removed() {
    let mut world = World::new(1, Layout { partitions: 16, has_data: true, ..PLAIN });
    world.settle(|_| ());
    let held = world.machines[0].serves.clone();
    world.machines[0].is_cut = true;
    for _ in 0..8000 {
        world.tick();
    }
    assert!(!held.is_empty() && held.iter().all(|it| world.stored.owner(*it).is_none()));
    world.stored.forget(world.stored.slot_of("/n:0").unwrap());
    world.terms.clear();
    world.settle(|_| ());
}

#[test]
fn a_server_cut_off_while_releasing_a_partition_keeps_it_until_its_lease_expires() {
    let mut world = World::new(1, Layout { partitions: 16, ..PLAIN });
    world.settle(|_| ());
    let partition = *world.machines[0].serves.first().unwrap();
    world.stored.partitions[usize::from(partition)][0].1 = Role::Releasing;
    let plan_for = |world: &mut World, time: Duration| {
        for _ in 0..time.as_millis() / TICK.as_millis() {
            world.now += TICK;
            let instances = world.instances();
            world.planner.plan(world.now, &mut world.stored, &instances);
        }
        world.stored.partitions[usize::from(partition)][0].1
    };
    assert_eq!(plan_for(&mut world, 6 * LEASE), Role::Releasing);
    world.machines[0].is_cut = true;
    assert_eq!(plan_for(&mut world, LEASE), Role::Releasing);
    assert_ne!(plan_for(&mut world, 2 * LEASE), Role::Releasing);
}

#[test]
fn a_server_reruns_its_partition_ownership_hook_after_its_lease_expires() {
    let mut world = World::new(1, Layout { partitions: 16, ..PLAIN });
    world.settle(|_| ());
    let mut duties = world.machines[0].duties.take().unwrap();
    assert_eq!(duties.urgent(&world.stored, true, |_| true), None);
    duties.lapse();
    assert_eq!(duties.urgent(&world.stored, true, |_| true).unwrap().step, Step::Own);
}
