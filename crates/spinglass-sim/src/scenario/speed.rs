//! Measures the simulator's speed, and checks that a seed determines the run.

use std::time::{Duration, Instant};

use serde::Serialize;
use spinglass_core::{Config, Dissemination, Start};

use crate::check::payload;
use crate::network::Network;
use crate::setup::Setup;
use crate::swarm::swarm;
use crate::world::{Blind, World};

/// Speed of the simulator.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The number of members in the simulated group.
    pub members: usize,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
    /// The number of inputs that the members' protocol cores handled during the measurement.
    pub events: u64,
    /// Seconds spent handling the events, on one core.
    pub seconds: f64,
    /// The protocol events that the simulator handled per second of real time.
    pub events_per_second: f64,
}

/// Runs a group with a stream of 400 messages/s of 200 B and 1 % loss for some virtual seconds.
pub fn run(members: usize, seconds: u64, seed: u64, progress: &mut dyn FnMut(f64)) -> Report {
    let mut config = Config::lan();
    config.multicast.dissemination = Dissemination::Multicast;
    let network = Network { loss_ppm: 10_000, ..Network::default() };
    let mut world = World::new(Setup::new(members, config, seed), network);
    let topic = world.topic("speed");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(1), &mut Blind);
    let (start, before) = (Instant::now(), world.handled());
    let total = seconds * 400;
    for index in 0..total {
        let text = payload(0, 1, index, 200);
        world.publish(0, topic, text, &mut Blind).expect("the pace is far above the rate");
        world.run(Duration::from_micros(2500), &mut Blind);
        progress(index as f64 / total as f64);
    }
    let (events, took) = (world.handled() - before, start.elapsed().as_secs_f64());
    Report { members, seed, events, seconds: took, events_per_second: events as f64 / took }
}

/// The result of repeating a simulation with one seed, to check that all runs are identical.
#[derive(Debug, Clone, Serialize)]
pub struct Determinism {
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
    /// The number of times that the simulation was run with this seed.
    pub runs: usize,
    /// Runs with the same trace hash as the first one, which is included.
    pub equal: usize,
    /// The first run's trace hash.
    pub trace: u64,
}

/// Repeats the randomized fault simulation (`swarm`) with one seed, and counts the runs whose trace
/// hash equals the first.
pub fn determinism(seed: u64, runs: usize, progress: &mut dyn FnMut(f64)) -> Determinism {
    let trace = swarm(seed).trace;
    let mut equal = 1;
    for run in 1..runs {
        equal += usize::from(swarm(seed).trace == trace);
        progress(run as f64 / runs as f64);
    }
    Determinism { seed, runs, equal, trace }
}
