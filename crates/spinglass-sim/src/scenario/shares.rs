//! Shares of topics: the messages that members get for their requested shares, their spread, and
//! the cost.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Event, Instant, Prng, Rating, Start, TopicId};

use super::{quantile, variation};
use crate::check::{payload, read_payload};
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Observer, World};

/// Parameters of the scenario in which subscribers request only a fraction (share) of each topic's
/// messages.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// Members per region; 0 means a single region.
    pub region_members: usize,
    /// The number of topics. Each has one publisher, assigned in order from member 0.
    pub topics: usize,
    /// The fractions of a topic's messages that subscribers may request. Each subscription picks
    /// one at random.
    pub ratings: Vec<f64>,
    /// The maximum number of topics per subscriber. The actual number is random, unless
    /// `all_as_many` is set.
    pub most_topics: usize,
    /// Whether every member subscribes to `most_topics` topics, instead of a random number of them.
    pub all_as_many: bool,
    /// Messages per second and topic.
    pub rate: f64,
    /// Bytes of a short message; long ones have four times as many.
    pub bytes: usize,
    /// Seconds in which messages are sent.
    pub seconds: f64,
    /// The probability that a datagram is lost.
    pub loss: f64,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of all subscriptions that requested the same fraction of a topic's messages.
#[derive(Debug, Clone, Serialize)]
pub struct OfRating {
    /// The fraction of a topic's messages that these subscriptions requested.
    pub rating: f64,
    /// The number of subscriptions that requested this fraction of a topic.
    pub subscriptions: usize,
    /// The mean fraction of a topic's messages that these subscriptions received.
    pub share: f64,
    /// The largest difference, for any one subscription, between the fractions of messages received
    /// and requested.
    pub worst_off: f64,
    /// How unevenly received messages were spaced in the worst subscription: the coefficient of
    /// variation of the distances between their sequence numbers.
    pub worst_variation: f64,
    /// Median delay of a message, in milliseconds.
    pub p50_ms: f64,
    /// The 99th percentile of message delivery latency, in milliseconds.
    pub p99_ms: f64,
}

/// A linear fit of a member's traffic against the sum of the topic fractions that it subscribes to.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Load {
    /// The fit's intercept: bytes per second, in and out, of a member without subscriptions.
    pub constant: f64,
    /// The fit's slope: additional bytes per second for each topic that a member subscribes to in
    /// full.
    pub slope: f64,
    /// The R² of the linear fit: the fraction of the variance in members' traffic that it explains.
    pub r_squared: f64,
    /// The highest traffic of any member without subscriptions, in bytes per second.
    pub of_nothing_most: f64,
}

/// Results of the partial subscription scenario: how closely subscribers got their requested
/// fractions of topics, and the traffic.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// Number of messages sent.
    pub published: u64,
    /// The results for each requested fraction of a topic's messages.
    pub ratings: Vec<OfRating>,
    /// The largest difference between the received and requested fractions of any subscription: the
    /// maximum of [`OfRating::worst_off`].
    pub worst_off: f64,
    /// The worst sampling bias by message size: the largest difference between the fractions of
    /// short and of long messages that one subscription received.
    pub worst_size_bias: f64,
    /// How the traffic of non-publishing members grows with their subscriptions, as a linear fit.
    pub load: Load,
    /// Bytes per second, in and out, averaged over all members.
    pub bytes_per_second: f64,
    /// Bytes per second, in and out, averaged over the senders.
    pub sender_bytes_per_second: f64,
    /// The number of packets that were reported to subscribers as lost.
    pub lost: u64,
    /// Messages delivered to members that had not subscribed to the topic.
    pub unasked: u64,
    /// Packets received by members that neither subscribe to the packet's topic nor forward it.
    pub untaken: u64,
}

/// Messages received by one subscription.
#[derive(Default)]
struct Got {
    numbers: Vec<u64>,
    long: u64,
    /// Delays of the messages, in milliseconds.
    delays: Vec<f64>,
}

struct Watch {
    topics: Vec<TopicId>,
    got: BTreeMap<(usize, TopicId), Got>,
    sent: BTreeMap<(TopicId, u64), u64>,
    lost: u64,
    unasked: u64,
}

impl Observer for Watch {
    fn event(&mut self, at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                let topic = message.stream.topic;
                let Some(got) = self.got.get_mut(&(member, topic)) else {
                    self.unasked += 1;
                    return;
                };
                let Some((_, _, number)) = read_payload(&message.payload) else { return };
                got.numbers.push(number);
                got.long += u64::from(is_long(number));
                let sent = self.sent.get(&(topic, number)).copied().unwrap_or(0);
                got.delays.push(at.as_nanos().saturating_sub(sent) as f64 / 1e6);
            }
            Event::Gap(gap) => self.lost += gap.packets,
            _ => (),
        }
    }
}

/// Whether the test message with this number gets a long payload, as every third one does.
const fn is_long(number: u64) -> bool {
    number.is_multiple_of(3)
}

/// The time before the first message. It can be short, since all members know all subscriptions
/// from the start.
const WARM_UP: Duration = Duration::from_secs(5);
/// How long the simulation continues after the last message: longer than any repair takes.
const SETTLE: Duration = Duration::from_secs(8);
/// The number of steps into which the publishing interval is divided, so that the topics' messages
/// are staggered.
const STEPS: usize = 16;

/// Simulates subscribers that request fractions of topics, and measures the fractions received, the
/// latency and the traffic.
///
/// # Panics
/// Never: all messages fit the queues.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let Parameters { members, topics, seconds, rate, bytes, .. } = *parameters;
    let network = Network { loss_ppm: (parameters.loss * 1e6) as u32, ..Network::default() };
    let mut setup = Setup::new(members, Config::lan(), parameters.seed);
    setup.region_members = parameters.region_members;
    let mut world = World::new(setup, network);
    let names = (0..topics).map(|topic| world.topic(&format!("topic/{topic}")));
    let names: Vec<TopicId> = names.collect();
    let taken = subscribe(&mut world, parameters, &names);
    world.settle(&[]);
    let mut watch = Watch {
        topics: names,
        got: taken.keys().map(|key| (*key, Got::default())).collect(),
        sent: BTreeMap::new(),
        lost: 0,
        unasked: 0,
    };
    world.run(WARM_UP, &mut watch);
    let before: Vec<u64> = (0..members).map(|member| bytes_of(&world, member)).collect();
    let started = world.now().monotonic;
    let messages = (seconds * rate).round() as u64;
    let step = Duration::from_secs_f64(1.0 / rate / STEPS as f64);
    for number in 0..messages {
        for turn in 0..STEPS {
            for topic in (turn..topics).step_by(STEPS) {
                let Some(name) = watch.topics.get(topic).copied() else { continue };
                let length = if is_long(number) { bytes * 4 } else { bytes };
                watch.sent.insert((name, number), world.now().monotonic.as_nanos());
                let sender = topic % members;
                let text = payload(sender, 1, number, length);
                world.publish(sender, name, text, &mut watch).expect("the message fits");
            }
            world.run(step, &mut watch);
        }
        progress((number + 1) as f64 / messages as f64);
    }
    let span = world.now().monotonic.since(started).as_secs_f64();
    let paid = |member: usize| {
        let before = before.get(member).copied().unwrap_or(0);
        (bytes_of(&world, member) - before) as f64 / span
    };
    let paid: Vec<f64> = (0..members).map(paid).collect();
    world.run(SETTLE, &mut watch);
    let untaken = (0..members).map(|member| world.stats(member).packets_untaken).sum();
    report(parameters, &taken, &paid, messages, watch, untaken)
}

fn bytes_of(world: &World, member: usize) -> u64 {
    let stats = world.stats(member);
    stats.bytes_sent + stats.bytes_received
}

/// Subscribes each member to random topics, each with a random fraction of the messages. Returns
/// the fractions by member and topic.
fn subscribe(
    world: &mut World,
    parameters: &Parameters,
    names: &[TopicId],
) -> BTreeMap<(usize, TopicId), Rating> {
    let mut rng = Prng::new(parameters.seed).fork("subscriptions");
    let mut taken = BTreeMap::new();
    for member in 0..parameters.members {
        // Members that take nothing announce that, too.
        for topic in names.iter().take(1) {
            world.rate(member, *topic, Rating::NONE);
        }
        // A sender does not receive its own topic.
        let is_sender = |topic: usize| topic % parameters.members == member;
        let eligible = (0..names.len()).filter(|topic| !is_sender(*topic)).count();
        let most = parameters.most_topics.min(eligible);
        let count = if parameters.all_as_many { most } else { rng.index(most + 1) };
        let mut drawn = 0;
        while drawn < count {
            let topic = rng.index(names.len());
            let share = parameters.ratings.get(rng.index(parameters.ratings.len()));
            let fraction = share.and_then(|share| Rating::new(*share).ok()).unwrap_or_default();
            let Some(name) = names.get(topic).copied() else { continue };
            if is_sender(topic) || taken.contains_key(&(member, name)) {
                continue;
            }
            taken.insert((member, name), fraction);
            drawn += 1;
            world.rate(member, name, fraction);
            world.subscribe(member, name, Start::Live);
        }
    }
    taken
}

fn report(
    parameters: &Parameters,
    taken: &BTreeMap<(usize, TopicId), Rating>,
    paid: &[f64],
    messages: u64,
    watch: Watch,
    untaken: u64,
) -> Report {
    let long = (0..messages).filter(|number| is_long(*number)).count() as u64;
    let mut by_fraction: BTreeMap<Rating, OfRating> = BTreeMap::new();
    let mut delays: BTreeMap<Rating, Vec<f64>> = BTreeMap::new();
    let mut worst_size_bias = 0.0_f64;
    for (key, fraction) in taken {
        let Some(got) = watch.got.get(key) else { continue };
        let share = got.numbers.len() as f64 / messages as f64;
        let of = by_fraction.entry(*fraction).or_insert_with(|| OfRating {
            rating: fraction.share(),
            subscriptions: 0,
            share: 0.0,
            worst_off: 0.0,
            worst_variation: 0.0,
            p50_ms: 0.0,
            p99_ms: 0.0,
        });
        delays.entry(*fraction).or_default().extend(&got.delays);
        of.subscriptions += 1;
        of.share += share;
        of.worst_off = of.worst_off.max((share - fraction.share()).abs());
        of.worst_variation = of.worst_variation.max(variation(&got.numbers));
        let short = got.numbers.len() as u64 - got.long;
        let [short, long] =
            [(short, messages - long), (got.long, long)].map(|(got, of)| got as f64 / of as f64);
        worst_size_bias = worst_size_bias.max((short - long).abs());
    }
    let results: Vec<OfRating> = by_fraction
        .into_iter()
        .map(|(fraction, of)| {
            let delays = delays.entry(fraction).or_default();
            let (p50_ms, p99_ms) = (quantile(delays, 0.5), quantile(delays, 0.99));
            OfRating { share: of.share / of.subscriptions as f64, p50_ms, p99_ms, ..of }
        })
        .collect();
    let mut sums = vec![0.0; parameters.members];
    for ((member, _), fraction) in taken {
        for sum in sums.iter_mut().skip(*member).take(1) {
            *sum += fraction.share();
        }
    }
    let senders = parameters.topics.min(parameters.members);
    let mean = |paid: &[f64]| paid.iter().sum::<f64>() / paid.len().max(1) as f64;
    Report {
        published: messages * parameters.topics as u64,
        worst_off: results.iter().map(|of| of.worst_off).fold(0.0, f64::max),
        ratings: results,
        worst_size_bias,
        load: load(sums.iter().copied().zip(paid.iter().copied()).skip(senders)),
        bytes_per_second: mean(paid),
        sender_bytes_per_second: mean(paid.get(..senders).unwrap_or(&[])),
        lost: watch.lost,
        unasked: watch.unasked,
        untaken,
        parameters: parameters.clone(),
    }
}

/// Fits a least-squares line to members' traffic as a function of the sum of the topic fractions
/// that they subscribe to.
fn load(points: impl Iterator<Item = (f64, f64)> + Clone) -> Load {
    let count = points.clone().count().max(1) as f64;
    let mean_of = |get: fn((f64, f64)) -> f64| points.clone().map(get).sum::<f64>() / count;
    let (mean_x, mean_y) = (mean_of(|it| it.0), mean_of(|it| it.1));
    let (mut xx, mut xy, mut yy) = (0.0, 0.0, 0.0);
    for (x, y) in points.clone() {
        xx += (x - mean_x).powi(2);
        xy += (x - mean_x) * (y - mean_y);
        yy += (y - mean_y).powi(2);
    }
    let slope = if xx > 0.0 { xy / xx } else { 0.0 };
    let nothing = points.filter(|(taken, _)| *taken == 0.0).map(|(_, paid)| paid);
    Load {
        constant: mean_y - slope * mean_x,
        slope,
        r_squared: if xx * yy > 0.0 { xy * xy / (xx * yy) } else { 0.0 },
        of_nothing_most: nothing.fold(0.0, f64::max),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_squares_fit_recovers_a_known_line() {
        let points = [0.0, 1.0, 2.0, 5.0].map(|x| (x, 7.0 + 3.0 * x));
        let found = load(points.into_iter());
        assert!((found.constant - 7.0).abs() < 1e-9 && (found.slope - 3.0).abs() < 1e-9);
        assert!((found.r_squared - 1.0).abs() < 1e-9 && found.of_nothing_most == 7.0);
        let apart = load([(0.0, 1.0), (1.0, 9.0), (2.0, 1.0)].into_iter());
        assert!(apart.r_squared < 0.01);
    }
}
