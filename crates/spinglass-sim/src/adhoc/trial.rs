//! The experiments with ad hoc networks: one source among nodes that move, and two islands.

use std::ops::Range;
use std::time::Duration;

use spinglass_core::Prng;
use spinglass_core::adhoc::{Config, Stats};

use super::field::{Field, Movement};
use super::swarm::{Station, Swarm};

const TOPIC: &str = "positions";
const PAYLOAD: [u8; 64] = [7; 64];

/// An experiment with moving ad hoc nodes, in which node 0 publishes 64 bytes at each step. The
/// first third of the nodes, including node 0, subscribe and are called members.
#[derive(Debug, Clone)]
pub struct Trial {
    /// The number of nodes.
    pub nodes: usize,
    /// The range of each node's radio, in metres.
    pub range: f64,
    /// How the nodes move.
    pub movement: Movement,
    /// The probability that a radio frame is lost even though it had no collision.
    pub loss: f64,
    /// The times of the first message, the last message and the end of the trial, in seconds.
    pub times: [u32; 3],
    /// The nodes' settings.
    pub config: Config,
    /// The seed of the random numbers. The same seed gives the same movements, whatever `config`
    /// is.
    pub seed: u64,
}

/// The results of an ad hoc network trial. Delivery counts cover the subscribers other than the
/// publisher.
#[derive(Debug, Clone, PartialEq)]
pub struct Outcome {
    /// The number of messages that the source node published.
    pub sent: usize,
    /// Messages delivered to each member.
    pub received: Vec<usize>,
    /// The mean number of messages delivered to a member.
    pub mean: f64,
    /// The mean number of messages that a member received without needing repair.
    pub unasked: f64,
    /// The upper bound for delivery: the mean number of messages that could have reached a member
    /// over any sequence of radio contacts.
    pub possible: f64,
    /// The mean number of frames that all nodes together sent to disseminate one packet.
    pub frames_per_packet: f64,
    /// The ratio of repair traffic (requests and responses) to dissemination traffic, in bytes.
    pub repair_share: f64,
    /// The fraction of packets in repair responses that the requester still lacked when they
    /// arrived.
    pub useful: f64,
    /// Bytes that a node sent per second.
    pub bytes_per_second: f64,
}

/// A trial that is under way.
#[derive(Debug)]
pub struct Running {
    /// The simulated ad hoc network on which the trial runs.
    pub swarm: Swarm,
    trial: Trial,
    steps: u32,
    /// The number of messages that each node would have if every node forwarded everything
    /// instantly.
    possible: Vec<usize>,
}

impl Trial {
    /// The interval between published messages.
    pub const STEP: Duration = Duration::from_millis(200);

    /// Creates the standard trial: 2,201 messages, a density of 40 nodes per 200 by 200 metres, and
    /// 2 % frame loss.
    #[must_use]
    pub fn new(nodes: usize, range: f64, speed: f64, seed: u64) -> Self {
        let movement = Movement { side: (nodes as f64 * 1000.0).sqrt(), speed, pause: 80.0 };
        Self {
            nodes,
            range,
            movement,
            loss: 0.02,
            times: [120, 560, 600],
            config: Config::default(),
            seed,
        }
    }

    /// Returns the indices of the subscribing nodes, without the publisher (node 0).
    #[must_use]
    pub fn receivers(&self) -> Range<usize> {
        1..self.nodes.div_ceil(3).max(2)
    }

    /// Generates the nodes' movement paths from the trial's seed.
    #[must_use]
    pub fn field(&self) -> Field {
        let mut rng = Prng::new(self.seed).fork("ways");
        let ways = (0..self.nodes).map(|_| self.movement.way(self.times[2].into(), &mut rng));
        Field { ways: ways.collect(), range: self.range }
    }

    /// Starts the simulated nodes and subscribes the members. Returns the trial, ready to be run
    /// step by step.
    #[must_use]
    pub fn start(self) -> Running {
        let mut swarm = Swarm::new(self.field(), &self.config, self.loss, self.seed);
        for member in 0..self.receivers().end {
            swarm.subscribe(member, TOPIC);
        }
        Running { swarm, possible: vec![0; self.nodes], trial: self, steps: 0 }
    }

    /// Runs the trial to its end.
    #[must_use]
    pub fn run(self) -> Outcome {
        let mut running = self.start();
        while running.step() {}
        running.outcome()
    }
}

impl Running {
    /// Publishes a message if one is due, and advances the trial by `Trial::STEP`. Returns `false`
    /// once the trial has ended.
    pub fn step(&mut self) -> bool {
        let [first, last, end] =
            self.trial.times.map(|seconds| Duration::from_secs(seconds.into()));
        if (first..=last).contains(&(Trial::STEP * self.steps))
            && self.swarm.publish(0, TOPIC, &PAYLOAD).is_ok()
        {
            self.possible[0] += 1;
        }
        let is_on = |node: &usize| !self.swarm.stations[*node].is_off;
        let mut open: Vec<usize> = (0..self.trial.nodes).rev().filter(is_on).collect();
        while let Some(node) = open.pop() {
            for other in self.swarm.links[node].iter().copied().filter(is_on) {
                if self.possible[other] < self.possible[node] {
                    self.possible[other] = self.possible[node];
                    open.push(other);
                }
            }
        }
        self.swarm.run(Trial::STEP);
        self.steps += 1;
        Trial::STEP * self.steps < end
    }

    /// Returns the trial's results so far. Delivery counts exclude subscribers that are switched
    /// off.
    #[must_use]
    pub fn outcome(&self) -> Outcome {
        let stations = &self.swarm.stations;
        let members = self.trial.receivers().filter(|it| !stations[*it].is_off);
        let mean = |of: &dyn Fn(usize) -> usize| {
            members.clone().map(of).sum::<usize>() as f64 / members.clone().count() as f64
        };
        let sum = |of: fn(&Stats) -> u64| {
            stations.iter().map(|it| of(it.node.stats())).sum::<u64>() as f64
        };
        Outcome {
            sent: self.possible[0],
            received: members.clone().map(|it| stations[it].messages()).collect(),
            mean: mean(&|it| stations[it].messages()),
            unasked: mean(&|it| stations[it].node.stats().packets_heard as usize),
            possible: mean(&|it| self.possible[it]),
            frames_per_packet: sum(|it| it.packets_spread) / self.possible[0].max(1) as f64,
            repair_share: sum(|it| it.repair_bytes_sent) / sum(|it| it.data_bytes_sent).max(1.0),
            useful: sum(|it| it.answers_useful) / sum(|it| it.answers_heard).max(1.0),
            bytes_per_second: sum(|it| it.bytes_sent)
                / stations.len() as f64
                / self.swarm.seconds(),
        }
    }
}

/// Simulates carrying messages between two disconnected clusters of ten nodes (60 by 60 m, radio
/// range 55 m). One cluster publishes 1,500 messages in five minutes, then a non-subscriber drives
/// to the other at 10 m/s. Returns the seconds from its first contact there until all ten nodes
/// have every message, capped at 60.
#[must_use]
pub fn islands(config: &Config, seed: u64) -> f64 {
    const TRAVELLER: usize = 20;
    let (mut rng, rest) = (Prng::new(seed), Movement { side: 60.0, speed: 0.0, pause: 0.0 });
    let mut ways: Vec<_> = (0..TRAVELLER).map(|_| rest.way(0.0, &mut rng)).collect();
    for way in &mut ways[10..] {
        way[0].1.0 += 400.0;
    }
    ways.push(vec![(300.0, (30.0, 30.0)), (340.0, (430.0, 30.0))]);
    let mut swarm = Swarm::new(Field { ways, range: 55.0 }, config, 0.02, seed);
    for member in 10..TRAVELLER {
        swarm.subscribe(member, TOPIC);
    }
    let mut sent = 0;
    while swarm.links[TRAVELLER].iter().all(|other| *other < 10) {
        sent += usize::from(swarm.seconds() < 300.0 && swarm.publish(0, TOPIC, &PAYLOAD).is_ok());
        swarm.run(Trial::STEP);
    }
    let (met, lacks) = (swarm.seconds(), |it: &Station| it.messages() < sent);
    while swarm.stations[10..TRAVELLER].iter().any(lacks) && swarm.seconds() < met + 60.0 {
        swarm.run(Trial::STEP);
    }
    swarm.seconds() - met
}
