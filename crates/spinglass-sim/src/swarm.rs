//! Swarm runs: the seed draws every parameter; all faults act at once, and then the system heals.
//!
//! In the first phase the network and the hosts show all their faults together; the checkers must
//! hold (safety). In the second phase the network heals, all members are awake and connected, and
//! crashed ones have restarted; new messages must reach everybody within a bound (liveness).

use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Dissemination, Prng, Start, TopicId};

use crate::check::{Checker, Violation};
use crate::network::{Burst, Network};
use crate::setup::Setup;
use crate::world::World;

/// The duration of the fault injection phase, in virtual time.
const FAULTS: Duration = Duration::from_secs(8);
/// The number of steps in the fault injection phase. The faults change at each step.
const STEPS: u32 = 40;
/// The virtual time allowed after the faults for all members to find each other. A removed member
/// may rejoin only once it has been healthy for as long as it was faulty, and corrupting members
/// keep damaging datagrams.
const HEAL: Duration = Duration::from_secs(45);
/// The virtual time allowed for messages published after the faults to reach all members. It covers
/// the up to 100 rounds that a member waits for older missing packets.
const LIVENESS: Duration = Duration::from_secs(12);
/// The number of messages that each publisher sends after the faults end, to check liveness.
const LIVE_MESSAGES: usize = 20;

/// Results of a multicast simulation with randomized parameters and faults (a swarm run).
#[derive(Debug, Clone, Serialize)]
pub struct SwarmReport {
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
    /// The run's randomly chosen parameters and fault rates, as text.
    pub knobs: String,
    /// The number of inputs that the members' protocol cores handled during the simulation.
    pub events: u64,
    /// A hash of all events that the simulation handled, for checking that a seed reproduces the
    /// run.
    pub trace: u64,
    /// The number of messages delivered, summed over all members.
    pub messages: u64,
    /// The number of gap notices, which report missing messages, delivered to all members.
    pub gaps: u64,
    /// The number of repair requests that were refused for arriving too late. Shows that the run
    /// exercised this rule.
    pub late: u64,
    /// The numbers of datagrams rejected as replayed, as failing decryption, and as forged, in this
    /// order.
    pub refused: [u64; 3],
    /// The multicast invariants that were violated during the run.
    pub violations: Vec<Violation>,
    /// The command that runs this seed again.
    pub replay: String,
}

/// The group settings and fault rates of one simulation run, chosen at random from its seed.
#[derive(Debug, Clone)]
struct Knobs {
    members: usize,
    publishers: usize,
    dissemination: Dissemination,
    datagram_bytes: usize,
    message_bytes_max: u64,
    network: Network,
    sleep_ppm: u32,
    tamper_ppm: u32,
    crash_ppm: u32,
    partitions: bool,
    one_way: bool,
    slow: bool,
    buffer_bytes_max: usize,
    region_members: usize,
    repair_bytes_per_round: usize,
    real_crypto: bool,
}

impl Knobs {
    fn draw(rng: &mut Prng) -> Self {
        // Each fault is active in about half of the runs, with an evenly drawn strength.
        let dose = |rng: &mut Prng, most: u64| {
            if rng.chance_ppm(500_000) { u32::try_from(rng.below(most)).unwrap_or(0) } else { 0 }
        };
        let micros = |micros| Duration::from_micros(micros);
        let least = rng.below(5_000);
        let real_crypto = rng.chance_ppm(100_000);
        let burst = Burst {
            slot: Duration::from_millis(50 + rng.below(450)),
            bad_ppm: dose(rng, 100_000),
            loss_ppm: 800_000,
        };
        let ways = [Dissemination::Trees, Dissemination::Multicast, Dissemination::Both];
        let pick = rng.index(3);
        Self {
            members: 3 + rng.index(if real_crypto { 8 } else { 30 }),
            publishers: 1 + rng.index(3),
            dissemination: ways.get(pick).copied().unwrap_or_default(),
            datagram_bytes: if rng.chance_ppm(500_000) { 1200 } else { 9000 },
            message_bytes_max: [64, 2_000, 40_000].get(rng.index(3)).copied().unwrap_or(64),
            network: Network {
                delay_min: micros(least),
                delay_max: micros(least + u64::from(dose(rng, 60_000)) + 100),
                loss_ppm: dose(rng, 300_000),
                burst: Some(burst),
                duplicate_ppm: dose(rng, 300_000),
                corrupt_ppm: dose(rng, 100_000),
                replay_ppm: dose(rng, 300_000),
                ..Network::default()
            },
            sleep_ppm: dose(rng, 900_000),
            tamper_ppm: if real_crypto { 0 } else { dose(rng, 200_000) },
            crash_ppm: dose(rng, 20_000),
            partitions: rng.chance_ppm(300_000),
            one_way: rng.chance_ppm(300_000),
            slow: rng.chance_ppm(300_000),
            buffer_bytes_max: if rng.chance_ppm(300_000) { 1 << 19 } else { 32 << 20 },
            region_members: if rng.chance_ppm(300_000) { 5 } else { 0 },
            repair_bytes_per_round: if rng.chance_ppm(300_000) { 16 << 10 } else { 256 << 10 },
            real_crypto,
        }
    }

    fn setup(&self, seed: u64) -> Setup {
        let mut config = Config::lan();
        config.link.datagram_bytes = self.datagram_bytes;
        config.multicast.dissemination = self.dissemination;
        // Five times as fast as the default, because a run is short.
        config.table.round = Duration::from_millis(200);
        config.detector.probe_timeout = Duration::from_millis(100);
        config.multicast.buffer_bytes_max = self.buffer_bytes_max;
        config.multicast.repair_bytes_per_round = self.repair_bytes_per_round;
        Setup {
            acquainted: false,
            real_crypto: self.real_crypto,
            tamper_ppm: self.tamper_ppm,
            region_members: self.region_members,
            ..Setup::new(self.members, config, seed)
        }
    }
}

/// Runs a multicast simulation whose settings and concurrent faults are chosen from `seed`. Checks
/// safety throughout, and liveness after the faults end.
#[must_use]
pub fn swarm(seed: u64) -> SwarmReport {
    let mut rng = Prng::new(seed).fork("swarm");
    let knobs = Knobs::draw(&mut rng);
    let mut world = World::new(knobs.setup(seed), Network::default());
    let mut checker = Checker::new(!knobs.real_crypto);
    if knobs.tamper_ppm > 0 {
        checker.tampered =
            (0..knobs.members).filter(|member| World::is_tamperer(*member)).collect();
    }
    let topic = world.topic("swarm");
    for member in 0..knobs.members {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(2), &mut checker);
    world.network = knobs.network.clone();
    for _ in 0..STEPS {
        turn(&mut world, &knobs, &mut rng);
        revive(&mut world, topic, 300_000, &mut rng);
        publish(&mut world, &mut checker, topic, &knobs, &mut rng);
        world.run(FAULTS / STEPS, &mut checker);
        checker.check_bounds(&world);
    }
    heal(&mut world, topic, &mut rng);
    world.run(HEAL, &mut checker);
    live(&mut world, &mut checker, topic, &knobs);
    checker.check_bounds(&world);
    report(seed, &knobs, &world, &checker)
}

/// Changes the faults: members sleep, slow down, are cut off, or crash.
fn turn(world: &mut World, knobs: &Knobs, rng: &mut Prng) {
    for member in 0..knobs.members {
        let sleeps = member % 4 == 1;
        world.set_sleep(member, if sleeps { knobs.sleep_ppm } else { 0 });
        let slow = knobs.slow && member % 5 == 2;
        world.set_service(member, Duration::from_micros(if slow { 300 } else { 0 }));
        if knobs.crash_ppm > 0 && member > 0 && rng.chance_ppm(knobs.crash_ppm) {
            world.crash(member);
        }
    }
    if knobs.partitions && rng.chance_ppm(150_000) {
        let part = |rng: &mut Prng| u8::from(rng.chance_ppm(300_000));
        world.network.parts = (0..knobs.members).map(|_| part(rng)).collect();
    } else if rng.chance_ppm(300_000) {
        world.network.parts.clear();
    }
    if knobs.one_way && rng.chance_ppm(200_000) {
        let path = (rng.index(knobs.members), rng.index(knobs.members));
        world.network.blocked.insert(path);
    }
}

/// Restarts each crashed member with the probability `ppm`.
fn revive(world: &mut World, topic: TopicId, ppm: u32, rng: &mut Prng) {
    for member in 0..world.len() {
        if world.node(member).is_none() && rng.chance_ppm(ppm) {
            world.restart(member);
            world.subscribe(member, topic, Start::Live);
        }
    }
}

fn publish(
    world: &mut World,
    checker: &mut Checker,
    topic: TopicId,
    knobs: &Knobs,
    rng: &mut Prng,
) {
    for member in 0..knobs.publishers {
        for _ in 0..rng.below(8) {
            let bytes = rng.below(knobs.message_bytes_max) as usize;
            say(world, checker, member, topic, bytes);
        }
    }
}

fn say(world: &mut World, checker: &mut Checker, member: usize, topic: TopicId, bytes: usize) {
    if world.node(member).is_none() {
        return;
    }
    let incarnation = world.incarnation(member);
    let payload = checker.publish(member, incarnation, bytes);
    if world.publish(member, topic, payload, checker).is_err() {
        checker.refuse(member, incarnation);
    }
}

fn heal(world: &mut World, topic: TopicId, rng: &mut Prng) {
    world.network = Network::default();
    for member in 0..world.len() {
        world.set_sleep(member, 0);
        world.set_service(member, Duration::ZERO);
    }
    revive(world, topic, 1_000_000, rng);
}

/// Checks liveness after the faults end: all members must know each other and receive every new
/// message.
fn live(world: &mut World, checker: &mut Checker, topic: TopicId, knobs: &Knobs) {
    let mut missing = Vec::new();
    for member in 0..knobs.members {
        let count = world.node(member).map_or(0, spinglass_core::Node::member_count);
        if count != knobs.members {
            missing.push(format!("member {member} knows {count} of {}", knobs.members));
        }
    }
    let delivered = |checker: &Checker, world: &World, to: usize, from: usize| {
        let key = (to, world.incarnation(to), from, world.incarnation(from));
        checker.delivered.get(&key).copied().unwrap_or(0)
    };
    let pairs: Vec<(usize, usize)> = (0..knobs.publishers)
        .flat_map(|from| (0..knobs.members).map(move |to| (to, from)))
        .filter(|(to, from)| to != from)
        .collect();
    let before: Vec<u64> =
        pairs.iter().map(|(to, from)| delivered(checker, world, *to, *from)).collect();
    for _ in 0..LIVE_MESSAGES {
        for member in 0..knobs.publishers {
            say(world, checker, member, topic, 300);
        }
        world.run(Duration::from_millis(20), checker);
    }
    world.run(LIVENESS, checker);
    for ((to, from), before) in pairs.into_iter().zip(before) {
        let got = delivered(checker, world, to, from) - before;
        if got != LIVE_MESSAGES as u64 {
            missing.push(format!("{to} heard {got} of {LIVE_MESSAGES} messages of {from}"));
        }
    }
    for what in missing {
        checker.violate_liveness(world, what);
    }
}

fn report(seed: u64, knobs: &Knobs, world: &World, checker: &Checker) -> SwarmReport {
    let mut refused = [0; 3];
    let mut late = 0;
    for member in 0..world.len() {
        let stats = world.stats(member);
        late += stats.solicits_late;
        use spinglass_core::Reject::{Forged, Replayed, Unsealed};
        for (sum, reject) in refused.iter_mut().zip([Replayed, Unsealed, Forged]) {
            *sum += stats.rejected(reject);
        }
    }
    SwarmReport {
        seed,
        knobs: format!("{knobs:?}"),
        events: world.handled(),
        trace: world.trace(),
        messages: checker.messages,
        gaps: checker.gaps,
        late,
        refused,
        violations: checker.violations().to_vec(),
        replay: format!("spinglass lab sim --seed {seed}"),
    }
}
