//! Compares the pull recurrence with the real core, by Monte Carlo.
//!
//! The model has synchronous rounds and one digest per member and round, nothing else. So the core
//! runs with aligned rounds and without solicits on arrival, pushes, tails or released packets. A
//! share of the members misses a message at first; then each datagram is lost with some
//! probability, and the share that still lacks the message is counted after each round.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::plan::PullRepair;
use spinglass_core::{Config, Dissemination, Event, Instant, Start};

use super::Summary;
use crate::check::{payload, read_payload};
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Observer, World};

/// Parameters of the scenario that compares simulated gossip repair with its analytical model.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// The probability that a member misses the initial transmission of a message.
    pub missing: f64,
    /// The probability that a datagram is lost during gossip repair, after the initial
    /// transmission.
    pub loss: f64,
    /// The number of gossip rounds for which the spread of each message is measured.
    pub rounds: usize,
    /// The number of independent groups to simulate. Each publishes 16 messages.
    pub groups: usize,
    /// Seed of the first group; the others' seeds follow it.
    pub seed: u64,
}

/// The predicted and measured fractions of members that still lack a message after one gossip
/// round.
#[derive(Debug, Clone, Serialize)]
pub struct Round {
    /// The round's number, from 1.
    pub round: usize,
    /// The fraction of members that lack a message, as predicted by the analytical model of pull
    /// repair.
    pub model: f64,
    /// Share of members that lack a message, as counted in the simulation.
    pub counted: f64,
    /// The standard error, across messages, of the measured fraction of members that lack a
    /// message.
    pub error: f64,
    /// The sample size: the number of (message, member) pairs that were measured.
    pub samples: u64,
    /// Whether simulation and model agree within four standard errors, or within 5 % of the model's
    /// value. A mean-field model is no more exact for a group of this size.
    pub agrees: bool,
}

/// The comparison of simulated gossip repair with its analytical model, round by round.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// The predicted and measured results for each gossip round, in order.
    pub rounds: Vec<Round>,
}

/// The number of messages published in each simulated group. It equals the number of streams that
/// fit in one gossip digest.
const MESSAGES: usize = 16;
const ROUND: Duration = Duration::from_millis(100);

#[derive(Default)]
struct Watch {
    received: BTreeMap<usize, u64>,
}

impl Observer for Watch {
    fn event(&mut self, _at: Instant, _member: usize, _incarnation: u64, event: &Event) {
        if let Event::Message(message) = event
            && let Some((sender, _, _)) = read_payload(&message.payload)
        {
            *self.received.entry(sender).or_default() += 1;
        }
    }
}

/// Simulates gossip repair, and compares the fraction of members that lack a message after each
/// round with the analytical model.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let mut shares = vec![Vec::new(); parameters.rounds];
    for group in 0..parameters.groups {
        follow(parameters, parameters.seed + group as u64, &mut shares);
        progress((group + 1) as f64 / parameters.groups as f64);
    }
    let mut model = PullRepair::new(parameters.missing, parameters.loss, 1.0);
    let rounds = (1..).zip(shares).map(|(round, shares)| {
        let model = model.next_round();
        let counted = Summary::of(&shares);
        let error = counted.variation * counted.mean / (shares.len() as f64).sqrt();
        let samples = shares.len() as u64 * (parameters.members as u64 - 1);
        // A few messages give a poor estimate of the error. The model's error is its lower bound,
        // as if the members that lack one message did so together.
        let floor = (model * (1.0 - model) / shares.len() as f64 * 0.02).sqrt();
        let tolerance = (4.0 * error.max(floor)).max(0.05 * model).max(3.0 / samples as f64);
        let agrees = (counted.mean - model).abs() <= tolerance;
        Round { round, model, counted: counted.mean, error, samples, agrees }
    });
    Report { rounds: rounds.collect(), parameters: parameters.clone() }
}

fn follow(parameters: &Parameters, seed: u64, shares: &mut [Vec<f64>]) {
    let members = parameters.members;
    let mut config = Config::lan();
    let multicast = &mut config.multicast;
    multicast.dissemination = Dissemination::Multicast;
    multicast.rounds_aligned = true;
    multicast.solicit_on_arrival = false;
    multicast.push_old = false;
    multicast.tail_wait = Duration::ZERO;
    multicast.long_term_bufferers = 0;
    multicast.idle_rounds = 1000;
    multicast.give_up_rounds_min = 1000;
    multicast.give_up_rounds_max = 1000;
    // One region, because the model draws partners from the whole group.
    let setup = Setup { region_members: 0, ..Setup::new(members, config, seed) };
    let mut world = World::new(setup, Network::default());
    let topic = world.topic("analysis");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    let mut watch = Watch::default();
    // The model's members know all senders: each sends one message before the measurement.
    let before = world.topic("before");
    for sender in 0..MESSAGES {
        let text = payload(sender, 1, 0, 20);
        world.publish(sender, before, text, &mut watch).expect("one message fits");
    }
    // Publish in the middle of a round, so that the next one is the first.
    world.run(ROUND * 7 + ROUND / 2, &mut watch);
    world.network.loss_ppm = (parameters.missing * 1e6) as u32;
    for sender in 0..MESSAGES {
        let text = payload(sender, 1, 0, 20);
        world.publish(sender, topic, text, &mut watch).expect("one message fits");
    }
    world.run(ROUND / 10, &mut watch);
    world.network.loss_ppm = (parameters.loss * 1e6) as u32;
    world.run(ROUND * 4 / 10, &mut watch);
    for shares in shares {
        // Past the beginning of the round and all its consequences.
        world.run(ROUND, &mut watch);
        for sender in 0..MESSAGES {
            let received = watch.received.get(&sender).copied().unwrap_or(0);
            shares.push(1.0 - received as f64 / (members - 1) as f64);
        }
    }
}
