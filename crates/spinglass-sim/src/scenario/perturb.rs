//! Stable throughput: the perturbation experiment of the papers [Spinglass, DISCEX 2001, figure 1].
//!
//! One member publishes 7 KB messages at 200 a second; one other member, or a quarter of them,
//! sleep in random 100 ms slots. The throughput of a healthy member is measured in samples of 500
//! ms.

use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Dissemination, Event, Instant, Start};

use super::Summary;
use crate::check::payload;
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Observer, World};

/// Parameters of the perturbation scenario, which measures a healthy member's throughput while
/// other members pause at random.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// The percentage of members that are intermittently paused. 0 selects exactly one member.
    pub sleeping_percent: usize,
    /// The probability that a perturbed member is paused during any given 100 ms slot.
    pub probability: f64,
    /// The number of 500 ms throughput samples to take.
    pub samples: usize,
    /// The number of messages that the sender publishes per second.
    pub rate: u64,
    /// The size of each published message, in bytes.
    pub bytes: usize,
    /// Whether to use IP multicast instead of trees.
    pub multicast: bool,
    /// Background faults for the whole group: pauses, datagram loss and delay.
    pub trouble: Trouble,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Background faults that affect the whole group: pauses, datagram loss and delay.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Trouble {
    /// The probability that an otherwise healthy member is paused during a 100 ms slot. The sender
    /// and the measured member never pause.
    pub others_asleep: f64,
    /// The probability that a datagram is lost.
    pub loss: f64,
    /// Largest additional delay of a datagram, in milliseconds.
    pub delay_ms: u64,
}

/// Results of the perturbation scenario: a healthy member's throughput while other members pause.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// Statistics of a healthy member's throughput samples, in messages per second.
    pub throughput: Summary,
    /// The healthy member's mean throughput, divided by the publishing rate.
    pub share: f64,
    /// The number of gap notices, which report missing messages, delivered to healthy members.
    pub healthy_gaps: u64,
    /// Repairs sent per member and second.
    pub repairs: f64,
    /// The number of inputs that the members' protocol cores handled during the simulation.
    pub events: u64,
}

/// The interval over which each throughput sample is measured.
pub const SAMPLE: Duration = Duration::from_millis(500);
/// Time before the first sample, in which the stream starts.
pub const WARM_UP: Duration = Duration::from_secs(2);

struct Watch {
    healthy: usize,
    sleepers: usize,
    received: u64,
    gaps: u64,
}

impl Observer for Watch {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(_) if member == self.healthy => self.received += 1,
            Event::Gap(_) if member == 0 || member > self.sleepers => self.gaps += 1,
            _ => (),
        }
    }
}

/// Simulates a steady stream while some members pause at random, and measures the throughput at a
/// healthy member.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let Parameters { members, rate, bytes, seed, .. } = *parameters;
    let mut config = Config::lan();
    config.link.datagram_bytes = 9000;
    // Bounds the simulator's memory: every member has its own buffers.
    config.multicast.buffer_bytes_max = 4 << 20;
    if parameters.multicast {
        config.multicast.dissemination = Dissemination::Multicast;
    }
    let Trouble { others_asleep, loss, delay_ms } = parameters.trouble;
    let mut network = Network { loss_ppm: (loss * 1e6) as u32, ..Network::default() };
    network.delay_max += Duration::from_millis(delay_ms);
    let mut world = World::new(Setup::new(members, config, seed), network);
    let topic = world.topic("perturb");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    let sleepers = (members * parameters.sleeping_percent / 100).max(1);
    for member in 1..=sleepers {
        world.set_sleep(member, (parameters.probability * 1e6) as u32);
    }
    for member in sleepers + 1..members - 1 {
        world.set_sleep(member, (others_asleep * 1e6) as u32);
    }
    let mut watch = Watch { healthy: members - 1, sleepers, received: 0, gaps: 0 };
    let gap = Duration::from_nanos(1_000_000_000 / rate);
    let per_sample = SAMPLE.as_nanos() / gap.as_nanos();
    let warm_up = WARM_UP.as_nanos() / SAMPLE.as_nanos();
    let (mut samples, mut index) = (Vec::new(), 0);
    for sample in 0..warm_up as usize + parameters.samples {
        watch.received = 0;
        for _ in 0..per_sample {
            // The queue never fills: the pace is far above the rate.
            let message = payload(0, 1, index, bytes);
            if world.publish(0, topic, message, &mut watch).is_ok() {
                index += 1;
            }
            world.run(gap, &mut watch);
        }
        if sample >= warm_up as usize {
            samples.push(watch.received as f64 / SAMPLE.as_secs_f64());
            progress((sample + 1 - warm_up as usize) as f64 / parameters.samples as f64);
        }
    }
    let throughput = Summary::of(&samples);
    let repairs: u64 = (0..members).map(|member| world.stats(member).repairs_sent).sum();
    let seconds = world.now().monotonic.as_nanos() as f64 / 1e9;
    Report {
        share: throughput.mean / rate as f64,
        throughput,
        healthy_gaps: watch.gaps,
        repairs: repairs as f64 / members as f64 / seconds,
        events: world.handled(),
        parameters: parameters.clone(),
    }
}
