//! Bimodality: the number of members that a message reaches if its sender may crash while sending.
//!
//! 50 members receive from a few senders in turn; 5 % of the datagrams are lost. With 0.1 %
//! probability a sender crashes while it sends: its message reaches a random part of the group, and
//! nobody can solicit it from the sender. A message that reaches more than 10 % but less than 90 %
//! of the members would break the bimodal guarantee [RELIABILITY 0, G3].

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Dissemination, Event, Instant, Prng, Start, TopicId};

use crate::check::{payload, read_payload};
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Observer, World};

/// Parameters of the bimodality scenario, which counts the members that a message reaches when
/// senders may crash.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of receiving members, not counting the senders.
    pub members: usize,
    /// The total number of messages to publish.
    pub messages: u64,
    /// The probability that a datagram is lost.
    pub loss: f64,
    /// The probability that a sender crashes while it sends.
    pub crash: f64,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of the bimodality scenario: how many members each message reached.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// A histogram of messages by the fraction of the group that they reached: no member, up to 10
    /// %, up to 20 %, and so on. The last bin counts those that reached all members.
    pub tenths: Vec<u64>,
    /// The number of messages that reached more than 10 % but less than 90 % of the members, which
    /// violates bimodal delivery.
    pub between: u64,
    /// Messages whose sender crashed while sending.
    pub crashes: u64,
    /// Messages that a member missed without getting a gap notice, although it delivered a later
    /// message of the same sender's incarnation.
    pub silent: u64,
    /// The number of gap notices, which report missing messages, delivered to all receivers.
    pub gaps: u64,
    /// The upper bound, with 95 % confidence, of the probability that a message reaches between 10
    /// % and 90 % of the members.
    pub bound: f64,
}

/// The number of publishing members. While one is down, the next one publishes.
const SENDERS: usize = 4;
/// The interval between published messages.
const BETWEEN_MESSAGES: Duration = Duration::from_micros(400);

struct Watch {
    members: usize,
    /// Number of members reached, by message.
    reached: Vec<u8>,
    /// For each message, the number of the previous message that the same incarnation of its sender
    /// published.
    previous: Vec<u64>,
    /// The number of the last message delivered, by (member, sender, incarnation). The field `gap`
    /// records whether a gap notice has come since.
    last: BTreeMap<(usize, usize, u64), u64>,
    gap: Vec<bool>,
    gaps: u64,
    silent: u64,
}

/// Marks, in `previous`, the first message of a sender's incarnation.
const FIRST: u64 = u64::MAX;

impl Observer for Watch {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        if member >= self.members {
            return;
        }
        match event {
            Event::Message(message) => {
                let Some((sender, incarnation, number)) = read_payload(&message.payload) else {
                    return;
                };
                if let Some(reached) = self.reached.get_mut(number as usize) {
                    *reached += 1;
                }
                let before = self.previous.get(number as usize).copied().unwrap_or(FIRST);
                let last = self.last.insert((member, sender, incarnation), number);
                let reported = self.gap.get_mut(member).is_some_and(std::mem::take);
                self.silent += u64::from(last.is_some_and(|last| last != before) && !reported);
            }
            Event::Gap(_) => {
                self.gaps += 1;
                for gap in self.gap.iter_mut().skip(member).take(1) {
                    *gap = true;
                }
            }
            _ => (),
        }
    }
}

/// Simulates senders that may crash while sending, and counts the members that each message
/// reaches.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let Parameters { members, messages, seed, .. } = *parameters;
    let mut config = Config::lan();
    config.multicast.dissemination = Dissemination::Multicast;
    config.multicast.buffer_bytes_max = 8 << 20;
    let network = Network { loss_ppm: (parameters.loss * 1e6) as u32, ..Network::default() };
    let mut world = World::new(Setup::new(members + SENDERS, config, seed), network);
    let topic = world.topic("bimodality");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    let mut rng = Prng::new(seed).fork("crashes");
    let mut watch = Watch {
        members,
        reached: vec![0; messages as usize],
        previous: Vec::with_capacity(messages as usize),
        last: BTreeMap::new(),
        gap: vec![false; members],
        gaps: 0,
        silent: 0,
    };
    world.run(Duration::from_secs(2), &mut watch);
    let (mut sender, mut crashes) = (members, 0);
    let mut latest = BTreeMap::new();
    for number in 0..messages {
        let key = (sender, world.incarnation(sender));
        watch.previous.push(latest.insert(key, number).unwrap_or(FIRST));
        let crash = rng.below(1_000_000) < (parameters.crash * 1e6) as u64;
        if crash {
            crash_while_sending(&mut world, topic, sender, number, &mut rng, &mut watch);
            crashes += 1;
            sender = members + (sender - members + 1) % SENDERS;
        } else {
            let text = payload(sender, world.incarnation(sender), number, 60);
            world.publish(sender, topic, text, &mut watch).expect("one message fits");
        }
        world.run(BETWEEN_MESSAGES, &mut watch);
        if number % 1024 == 0 {
            progress(number as f64 / messages as f64);
        }
    }
    world.network.loss_ppm = 0;
    world.run(Duration::from_secs(12), &mut watch);
    summarise(parameters, &watch, crashes)
}

/// Sends a message to a random part of the group and crashes; the sender restarts at once.
fn crash_while_sending(
    world: &mut World,
    topic: TopicId,
    sender: usize,
    number: u64,
    rng: &mut Prng,
    watch: &mut Watch,
) {
    let share = rng.below(1_000_001);
    let missed = (0..world.len()).filter(|_| rng.below(1_000_000) >= share);
    world.network.blocked = missed.map(|to| (sender, to)).collect();
    let text = payload(sender, world.incarnation(sender), number, 60);
    world.publish(sender, topic, text, watch).expect("one message fits");
    world.crash(sender);
    world.network.blocked.clear();
    world.restart(sender);
}

fn summarise(parameters: &Parameters, watch: &Watch, crashes: u64) -> Report {
    let members = parameters.members as u64;
    let mut tenths = vec![0; 12];
    let mut between = 0;
    for reached in &watch.reached {
        let reached = u64::from(*reached);
        let tenth = match reached {
            0 => 0,
            all if all >= members => 11,
            some => 1 + some * 10 / members,
        };
        if let Some(count) = tenths.get_mut(tenth as usize) {
            *count += 1;
        }
        between += u64::from(reached * 10 > members && reached * 10 < members * 9);
    }
    let messages = parameters.messages as f64;
    // 3/n if there is no hit in n trials. Otherwise the run fails, and a rough bound is enough.
    let bound = (between as f64 + 3.0) / messages;
    let (gaps, silent) = (watch.gaps, watch.silent);
    Report { parameters: parameters.clone(), tenths, between, crashes, silent, gaps, bound }
}
