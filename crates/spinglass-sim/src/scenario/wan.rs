//! Broadcast over a WAN: time until the last member has a message, and surplus copies.
//!
//! One-way delays are 10 to 50 ms, drawn for each datagram; there is no IP multicast; senders take
//! turns. These are the conditions of iroh-gossip's own simulator, which has no loss.

use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Event, Instant, Start};

use super::Summary;
use crate::check::payload;
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Observer, World};

/// Parameters of the scenario that broadcasts messages over a simulated WAN.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// Number of messages, each by another sender, 1.5 s apart.
    pub messages: usize,
    /// The probability that a datagram is lost.
    pub loss: f64,
    /// Percentage of members that sleep in half of all 100 ms slots.
    pub sleeping_percent: usize,
    /// The size of each published message, in bytes.
    pub bytes: usize,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of the WAN broadcast scenario: time to reach the last member, duplicate packets and
/// traffic.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// Statistics, over all messages, of the milliseconds until a message reached the last member
    /// that never pauses.
    pub last_ms: Summary,
    /// Messages that at least one awake member had not received after 1.5 s.
    pub incomplete: usize,
    /// The mean number of redundant copies received per packet.
    pub surplus: f64,
    /// Bytes sent per member and second, including gossip.
    pub bytes_per_second: f64,
}

struct Watch {
    sleeper: Vec<bool>,
    received: usize,
    last: u64,
}

impl Observer for Watch {
    fn event(&mut self, at: Instant, member: usize, _incarnation: u64, event: &Event) {
        let awake = self.sleeper.get(member).is_some_and(|sleeper| !sleeper);
        if awake && matches!(event, Event::Message(_)) {
            self.received += 1;
            self.last = at.as_nanos();
        }
    }
}

const BETWEEN: Duration = Duration::from_millis(1500);

/// Simulates broadcasts over a WAN, and measures the time to reach the last member and the number
/// of duplicate packets.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let Parameters { members, messages, bytes, sleeping_percent, seed, .. } = *parameters;
    let network = Network {
        delay_min: Duration::from_millis(10),
        delay_max: Duration::from_millis(50),
        loss_ppm: (parameters.loss * 1e6) as u32,
        ..Network::default()
    };
    let mut world = World::new(Setup::new(members, Config::wan(), seed), network);
    let topic = world.topic("wan");
    // Spread over all regions, so that a region does not lose all its representatives.
    let asleep = |member: usize| member * 61 % 100 >= 100 - sleeping_percent;
    let sleeper: Vec<bool> = (0..members).map(asleep).collect();
    for (member, asleep) in sleeper.iter().enumerate() {
        world.subscribe(member, topic, Start::Live);
        world.set_sleep(member, if *asleep { 500_000 } else { 0 });
    }
    let awake: Vec<usize> = (0..members).filter(|member| !asleep(*member)).collect();
    let mut watch = Watch { sleeper, received: 0, last: 0 };
    world.run(Duration::from_secs(2), &mut watch);
    let sum = |world: &World, get: fn(&spinglass_core::Stats) -> u64| -> u64 {
        (0..members).map(|member| get(&world.stats(member))).sum()
    };
    let (bytes_before, start) = (sum(&world, |stats| stats.bytes_sent), world.now());
    let packets_before = sum(&world, |stats| stats.packets_received);
    let (mut last, mut incomplete) = (Vec::new(), 0);
    for message in 0..messages {
        let sender = awake.get(message * 131 % awake.len().max(1)).copied().unwrap_or(0);
        (watch.received, watch.last) = (0, 0);
        let sent = world.now().monotonic.as_nanos();
        let text = payload(sender, 1, message as u64, bytes);
        world.publish(sender, topic, text, &mut watch).expect("one message fits the queue");
        world.run(BETWEEN, &mut watch);
        incomplete += usize::from(watch.received != awake.len() - 1);
        last.push(watch.last.saturating_sub(sent) as f64 / 1e6);
        progress((message + 1) as f64 / messages as f64);
    }
    let surplus = sum(&world, |stats| stats.spread_surplus + stats.repairs_surplus);
    let packets = sum(&world, |stats| stats.packets_received) - packets_before;
    let span = world.now().monotonic.since(start.monotonic).as_secs_f64();
    let bytes_sent = sum(&world, |stats| stats.bytes_sent) - bytes_before;
    Report {
        last_ms: Summary::of(&last),
        incomplete,
        surplus: surplus as f64 / packets as f64,
        bytes_per_second: bytes_sent as f64 / members as f64 / span,
        parameters: parameters.clone(),
    }
}
