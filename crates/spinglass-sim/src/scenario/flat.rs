//! Flat cost: traffic and buffers of one member, as the group grows.

use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Dissemination, Start, Stats};

use crate::check::payload;
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Blind, World};

/// Parameters of the scenario that checks that a member's traffic and buffers stay flat as the
/// group grows.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// Messages per second in the whole group.
    pub rate: u64,
    /// The size of each published message, in bytes.
    pub bytes: usize,
    /// The probability that a datagram is lost.
    pub loss: f64,
    /// Seconds before the measurement. [`WARM_UP_SECONDS`] exceeds the time that packets are
    /// buffered and the time that a new system's tables take to settle, so the results exclude the
    /// cost of starting.
    pub warm_up_seconds: u64,
    /// The duration of the measurement, in simulated seconds.
    pub seconds: u64,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of the scalability scenario: a member's average traffic per second, and its buffer use.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// Gossip digests sent per member and second, not counting announcements of a quiet stream's
    /// last packet (tails).
    pub digests: f64,
    /// Missing packets requested per member and second.
    pub requests: f64,
    /// Packets retransmitted as repairs per member and second.
    pub repairs: f64,
    /// Bytes of gossip and repairs received per member and second, excluding the published messages
    /// themselves.
    pub overhead_bytes: f64,
    /// Total bytes received per member and second.
    pub bytes_received: f64,
    /// Total bytes sent per member and second. A multicast datagram counts once.
    pub bytes_sent: f64,
    /// Datagrams sent plus received, per member and second.
    pub datagrams: f64,
    /// The mean number of bytes that a member buffers at the end of the run.
    pub buffered_bytes: f64,
    /// The repairs sent by the busiest member, divided by the average of all receivers.
    pub repair_imbalance: f64,
}

/// The default warm-up time before measurement starts, in seconds: see
/// [`Parameters::warm_up_seconds`].
pub const WARM_UP_SECONDS: u64 = 30;
/// Child zones per zone: 32 to 64 cost least, so 8,192 members have two levels.
const ZONE_CHILDREN: usize = 64;

/// Simulates a steady stream of messages, and measures the average traffic and buffer use per
/// member.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let Parameters { members, rate, bytes, seconds, seed, .. } = *parameters;
    let mut config = Config::lan();
    config.multicast.dissemination = Dissemination::Multicast;
    let network = Network { loss_ppm: (parameters.loss * 1e6) as u32, ..Network::default() };
    let mut setup = Setup::new(members, config, seed);
    setup.zone_children = ZONE_CHILDREN;
    let mut world = World::new(setup, network);
    let topic = world.topic("flat");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    let gap = Duration::from_nanos(1_000_000_000 / rate);
    let mut index = 0;
    let mut stream = |world: &mut World, span: Duration, progress: &mut dyn FnMut(f64)| {
        let messages = span.as_nanos() / gap.as_nanos();
        for message in 0..messages {
            let text = payload(0, 1, index, bytes);
            index += 1;
            world.publish(0, topic, text, &mut Blind).expect("the pace is far above the rate");
            world.run(gap, &mut Blind);
            progress(message as f64 / messages as f64);
        }
    };
    stream(&mut world, Duration::from_secs(parameters.warm_up_seconds), &mut |_| ());
    let all = |world: &World| -> Vec<Stats> { (1..members).map(|at| world.stats(at)).collect() };
    let before = all(&world);
    stream(&mut world, Duration::from_secs(seconds), progress);
    let after = all(&world);
    let per_second = |get: fn(&Stats) -> u64| {
        let total = |stats: &[Stats]| stats.iter().map(get).sum::<u64>();
        (total(&after) - total(&before)) as f64 / (members - 1) as f64 / seconds as f64
    };
    let repairs = per_second(|stats| stats.repairs_sent);
    let most = after.iter().zip(&before).map(|(b, a)| b.repairs_sent - a.repairs_sent).max();
    let spread = per_second(|stats| stats.packets_received - stats.repairs_received);
    let packet = bytes as f64 + 250.0;
    let bytes_received = per_second(|stats| stats.bytes_received);
    let buffered: u64 = after.iter().map(|stats| stats.buffered_bytes).sum();
    Report {
        digests: per_second(|stats| stats.digests_sent - stats.tails_sent),
        requests: per_second(|stats| stats.packets_solicited),
        repairs,
        overhead_bytes: bytes_received - spread * packet,
        bytes_received,
        bytes_sent: per_second(|stats| stats.bytes_sent),
        datagrams: per_second(|stats| stats.datagrams_received + stats.datagrams_sent),
        buffered_bytes: buffered as f64 / (members - 1) as f64,
        repair_imbalance: most.unwrap_or(0) as f64 / seconds as f64 / repairs.max(f64::EPSILON),
        parameters: parameters.clone(),
    }
}
