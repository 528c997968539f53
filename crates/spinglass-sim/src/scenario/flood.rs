//! Denial of service: an attacker floods a tenth of the members, the source included, with
//! fabricated datagrams at their well-known port. Repeats figures of Badishi, Keidar and Sasson,
//! "Exposing and eliminating vulnerabilities to denial of service attacks in secure gossip-based
//! multicast" (DSN 2004), with the real core.
//!
//! In each round a host reads a fixed number of the datagrams that arrived at a port, genuine or
//! not, chosen at random ([`Intake`]). Drum's claim is that fabricated datagrams hardly slow
//! propagation, given three measures together: each port has its own bound, answers go to random
//! ports, and news are both pushed and pulled. Each [`Variant`] but the first lacks one of them,
//! and must fail.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Dissemination, Event, Instant, Prng, REPLY_PORT_TTL, Start};

use super::quantile;
use crate::check::{payload, read_payload};
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Intake, Observer, World};

/// A variant of the multicast protocol to test under a flood attack: complete, or with one
/// mechanism disabled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Variant {
    /// The complete protocol.
    Whole,
    /// Dissemination trees are disabled, so all packets spread by gossip, as in the Drum protocol.
    Gossip,
    /// Push-only gossip: members announce the packets that they have, and request only those
    /// announced to them.
    PushOnly,
    /// Pull-only gossip: members get only the packets that they request. Push gossip and
    /// dissemination trees are disabled.
    PullOnly,
    /// Replies go to the well-known port that the attacker floods, instead of to random ports.
    FixedPort,
}

impl Variant {
    /// All protocol variants that the flood scenario compares.
    pub const ALL: [Self; 5] =
        [Self::Whole, Self::Gossip, Self::PushOnly, Self::PullOnly, Self::FixedPort];

    fn config(self) -> Config {
        let mut config = Config::lan();
        let multicast = &mut config.multicast;
        match self {
            Self::Whole | Self::FixedPort => (),
            Self::Gossip => multicast.dissemination = Dissemination::Gossip,
            Self::PushOnly => {
                (multicast.push_old, multicast.solicit_on_arrival) = (false, false);
                // A digest with the missing packets would have them pushed.
                multicast.tail_wait = Duration::ZERO;
            }
            Self::PullOnly => {
                multicast.dissemination = Dissemination::Gossip;
                multicast.pull_offered = false;
                multicast.tail_wait = Duration::ZERO;
            }
        }
        config
    }
}

/// Parameters of the denial-of-service scenario, in which an attacker floods some members with
/// fabricated datagrams.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// Share of members that are attacked, the source included.
    pub attacked: f64,
    /// Fabricated datagrams per attacked member and round.
    pub fabricated: u32,
    /// The maximum number of datagrams that a simulated host reads from each port per gossip round.
    pub intake: u32,
    /// The probability that a datagram is lost, independent at each receiver.
    pub loss: f64,
    /// The number of messages that the sender publishes per second.
    pub rate: u64,
    /// Seconds in which messages are published.
    pub seconds: u64,
    /// The variant of the multicast protocol to run under the attack.
    pub variant: Variant,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

impl Parameters {
    /// Returns the parameters of the Drum paper's denial-of-service experiment: 1,000 members, a
    /// tenth of them attacked, 1 % loss and 40 messages a second.
    #[must_use]
    pub const fn drum(variant: Variant, fabricated: u32, seed: u64) -> Self {
        Self {
            members: 1000,
            attacked: 0.1,
            fabricated,
            intake: 24,
            loss: 0.01,
            rate: 40,
            seconds: 5,
            variant,
            seed,
        }
    }
}

/// Results of the denial-of-service scenario: how fast and how completely messages spread under the
/// flood.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// The total number of messages published during the run.
    pub published: usize,
    /// Rounds until 99 % of the members delivered a message, averaged over the messages. A message
    /// that never got that far counts as [`ROUNDS_MAX`].
    pub rounds: f64,
    /// The mean number of gossip rounds until 99 % of the members delivered a message. Each
    /// message's count is rounded up, as if rounds were synchronized.
    pub rounds_begun: f64,
    /// The 99th percentile, over all messages, of the gossip rounds that a message took to reach 99
    /// % of the members.
    pub rounds_p99: f64,
    /// Messages that never reached 99 % of the members.
    pub never: usize,
    /// The fraction of published messages delivered: first at members that are not attacked, then
    /// at attacked ones.
    pub delivered: [f64; 2],
    /// Legitimate datagrams dropped because a host's read limit was exhausted, per member and
    /// gossip round.
    pub lost: f64,
    /// Datagrams sent per member and round.
    pub sent: f64,
    /// Members that observers removed as dead, summed over all observers.
    pub removed: u64,
    /// A hash of all events that the simulation handled, for checking that a seed reproduces the
    /// run.
    pub trace: u64,
}

/// Rounds after which a message counts as never delivered: a little more than the longest wait for
/// a packet.
pub const ROUNDS_MAX: u32 = 120;
const ROUND: Duration = Duration::from_millis(100);
/// Time for members to get to know each other, already under attack.
const WARM_UP: Duration = Duration::from_secs(10);

struct Watch {
    sent: Vec<u64>,
    /// For each message: the number of members that delivered it, and the nanoseconds until 99 % of
    /// the members had.
    delivered: Vec<(usize, Option<u64>)>,
    enough: usize,
    by_member: Vec<u64>,
}

impl Observer for Watch {
    fn event(&mut self, at: Instant, member: usize, _incarnation: u64, event: &Event) {
        let Event::Message(message) = event else { return };
        let Some((_, _, index)) = read_payload(&message.payload) else { return };
        let sent = self.sent.get(index as usize).copied().unwrap_or(0);
        if let Some((count, last)) = self.delivered.get_mut(index as usize) {
            *count += 1;
            if *count == self.enough {
                *last = Some(at.as_nanos() - sent);
            }
        }
        for count in self.by_member.iter_mut().skip(member).take(1) {
            *count += 1;
        }
    }
}

/// Simulates a flood of fabricated datagrams against some members, and measures how fast messages
/// still spread.
///
/// # Panics
/// If the parameters are invalid, which is a bug of the scenario.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let Parameters { members, rate, seconds, seed, variant, .. } = *parameters;
    let network = Network { loss_ppm: (parameters.loss * 1e6) as u32, ..Network::default() };
    let mut world = World::new(Setup::new(members, variant.config(), seed), network);
    let mut draw = Prng::new(seed).fork("flood");
    let attacked = attack(&mut world, parameters, &mut draw);
    let topic = world.topic("flood");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    let total = (rate * seconds) as usize;
    let mut watch = Watch {
        sent: Vec::new(),
        delivered: vec![(0, None); total],
        enough: ((members as f64 * 0.99).ceil() as usize).saturating_sub(1).max(1),
        by_member: vec![0; members],
    };
    let mut renew = Duration::ZERO;
    let mut pass = |world: &mut World, watch: &mut Watch, span: Duration| {
        let mut left = span;
        while !left.is_zero() {
            if renew.is_zero() && variant != Variant::FixedPort {
                world.renew_reply_ports(&mut draw);
                renew = REPLY_PORT_TTL;
            }
            let step = if renew.is_zero() { left } else { left.min(renew) };
            world.run(step, watch);
            (left, renew) = (left - step, renew.saturating_sub(step));
        }
    };
    pass(&mut world, &mut watch, WARM_UP);
    for index in 0..total {
        watch.sent.push(world.now().monotonic.as_nanos());
        let message = payload(0, 1, index as u64, 100);
        world.publish(0, topic, message, &mut watch).expect("the pace is far above the rate");
        pass(&mut world, &mut watch, Duration::from_nanos(1_000_000_000 / rate));
        progress(index as f64 / total as f64);
    }
    pass(&mut world, &mut watch, ROUND * ROUNDS_MAX);
    report(parameters, &world, &watch, &attacked)
}

/// Limits the datagrams that hosts read, and starts the attack.
fn attack(world: &mut World, parameters: &Parameters, draw: &mut Prng) -> BTreeSet<usize> {
    let Parameters { members, fabricated, seed, .. } = *parameters;
    let mut intake = Intake::new(parameters.intake, ROUND, seed);
    intake.fabricated = fabricated;
    // Drawn even without fabricated datagrams, so that all runs attack the same members.
    let wanted = (members as f64 * parameters.attacked).round() as usize;
    intake.attacked.insert(0);
    while intake.attacked.len() < wanted {
        intake.attacked.insert(draw.index(members));
    }
    let attacked = intake.attacked.clone();
    world.limit_intake(intake);
    attacked
}

fn mean(samples: &[f64]) -> f64 {
    samples.iter().sum::<f64>() / samples.len().max(1) as f64
}

fn report(
    parameters: &Parameters,
    world: &World,
    watch: &Watch,
    attacked: &BTreeSet<usize>,
) -> Report {
    let members = parameters.members;
    let total = watch.delivered.len();
    let in_rounds = |nanos: u64| nanos as f64 / ROUND.as_nanos() as f64;
    let rounds = watch.delivered.iter().map(|(_, last)| last.map(in_rounds));
    let rounds = rounds.map(|rounds| rounds.unwrap_or_else(|| ROUNDS_MAX.into()));
    let mut rounds: Vec<f64> = rounds.collect();
    let share = |are_attacked: bool| {
        let counts = watch.by_member.iter().enumerate().skip(1);
        let counts = counts.filter(|(member, _)| attacked.contains(member) == are_attacked);
        let counts: Vec<u64> = counts.map(|(_, count)| *count).collect();
        counts.iter().sum::<u64>() as f64 / (counts.len().max(1) * total) as f64
    };
    let stats: Vec<_> = (0..members).map(|member| world.stats(member)).collect();
    let member_rounds = stats.iter().map(|stats| stats.rounds).sum::<u64>().max(1) as f64;
    let sent = stats.iter().map(|stats| stats.datagrams_sent).sum::<u64>() as f64;
    Report {
        published: total,
        rounds: mean(&rounds),
        rounds_begun: mean(&rounds.iter().map(|rounds| rounds.ceil()).collect::<Vec<_>>()),
        rounds_p99: quantile(&mut rounds, 0.99),
        never: watch.delivered.iter().filter(|(_, last)| last.is_none()).count(),
        delivered: [share(false), share(true)],
        lost: world.intake().map_or(0, Intake::lost) as f64 / member_rounds,
        sent: sent / member_rounds,
        removed: stats.iter().map(|stats| stats.agents_removed).sum(),
        trace: world.trace(),
        parameters: parameters.clone(),
    }
}
