//! A storm: all topics' rates rise at once, while members cap the traffic that they receive.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Event, Instant, Prng, Rating, Start, TopicId};

use super::{Summary, variation};
use crate::check::{payload, read_payload};
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Observer, World};

/// Parameters of the storm scenario, in which all topics' rates rise at once while members cap
/// their incoming traffic.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of members in the simulated group.
    pub members: usize,
    /// Members per region; 0 means a single region.
    pub region_members: usize,
    /// The number of topics. Each has one publisher, assigned in order from member 0.
    pub topics: usize,
    /// The number of topics that each member subscribes to.
    pub each: usize,
    /// The fractions of a topic's messages that subscribers may request. Each subscription picks
    /// one at random.
    pub ratings: Vec<f64>,
    /// Caps on incoming traffic, in bytes per second, assigned to the members round-robin. 0 means
    /// no cap.
    pub caps: Vec<u64>,
    /// The publishing rate of each topic before and after the traffic surge, in messages per
    /// second.
    pub rate: f64,
    /// The factor by which the publishing rate rises during the traffic surge.
    pub times: f64,
    /// The size of each published message, in bytes.
    pub bytes: usize,
    /// The duration, in seconds, of the normal load before the traffic surge, and again after it.
    pub calm_seconds: u32,
    /// The duration, in seconds, of the surge in publishing rate (the storm).
    pub storm_seconds: u32,
    /// The probability that a datagram is lost.
    pub loss: f64,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of all members that have the same cap on incoming traffic.
#[derive(Debug, Clone, Serialize)]
pub struct OfCap {
    /// The cap on these members' incoming traffic, in bytes per second. 0 means no cap.
    pub cap: u64,
    /// The number of members that have this cap on incoming traffic.
    pub members: usize,
    /// The most bytes that any member with this cap received in one second, divided by the cap.
    pub worst_over_cap: f64,
    /// Bytes received per member and second during the traffic surge.
    pub bytes_per_second: f64,
    /// The fraction of their requested messages that members with this bandwidth cap received
    /// during the traffic surge.
    pub storm_share: f64,
    /// The lowest fraction of its requested messages that any subscription received before and
    /// after the traffic surge.
    pub worst_calm_share: f64,
    /// How unevenly messages were sampled in the storm: the coefficient of variation of the
    /// distances between received sequence numbers, averaged over subscriptions to whole topics.
    pub variation: f64,
    /// Packets of fully subscribed topics that were lost silently: neither received nor reported as
    /// gaps.
    pub untold: u64,
    /// Packets lost, not counting those skipped on purpose to stay within the traffic cap.
    pub lost: u64,
}

/// Results of the storm scenario: how well members kept to their caps on incoming traffic, and
/// which messages they missed.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// Number of messages sent.
    pub published: u64,
    /// The results for each cap on incoming traffic.
    pub caps: Vec<OfCap>,
    /// The highest ratio of any member's incoming traffic to its cap: the maximum of
    /// [`OfCap::worst_over_cap`].
    pub worst_over_cap: f64,
    /// Packets that members without a cap missed, reported as gaps or not.
    pub uncapped_lost: u64,
    /// The lowest utilization of a traffic cap during the storm, from 0 to 1, among the caps that
    /// made members skip messages.
    pub least_used: f64,
    /// All packets that were neither received nor reported as gaps: the sum of [`OfCap::untold`].
    pub untold: u64,
}

/// The sequence numbers that one subscription received, and the number of packets reported to it as
/// missing.
#[derive(Default)]
struct Got {
    numbers: Vec<u64>,
    reported: u64,
}

/// The fraction of messages that each subscription requests, by (member index, topic index).
type Taken = BTreeMap<(usize, usize), Rating>;

/// One subscription's delivery results during and outside the traffic surge, which are aggregated
/// into [`OfCap`].
struct OfSubscription {
    storm_share: f64,
    calm_share: f64,
    /// The coefficient of variation of the distances between sequence numbers received in the
    /// storm. `None` unless the subscription is for the whole topic.
    variation: Option<f64>,
    unreported: u64,
}

struct Watch {
    got: BTreeMap<(usize, TopicId), Got>,
}

impl Observer for Watch {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                let got = self.got.entry((member, message.stream.topic)).or_default();
                got.numbers.extend(read_payload(&message.payload).map(|(_, _, number)| number));
            }
            Event::Gap(gap) => {
                self.got.entry((member, gap.stream.topic)).or_default().reported += gap.packets;
            }
            _ => (),
        }
    }
}

/// The time before the first message. It can be short, since all members know all subscriptions
/// from the start.
const WARM_UP: Duration = Duration::from_secs(5);
/// How long the simulation continues after the last message: longer than any repair takes.
const SETTLE: Duration = Duration::from_secs(8);
/// The number of times per simulated second that the publishers send the messages that are due.
const STEPS: u32 = 50;
const STEP: Duration = Duration::from_millis(20);

/// A storm simulation in progress, with its publishing schedule and each member's traffic counts.
struct Run<'a> {
    parameters: &'a Parameters,
    world: World,
    watch: Watch,
    topics: Vec<TopicId>,
    /// The number of each topic's next message.
    next: Vec<u64>,
    /// For each topic, the fractional message count carried over to the next publishing step.
    due: Vec<f64>,
    /// Bytes that each member had received at the end of the last second.
    received: Vec<u64>,
    /// Most bytes that each member received in a second.
    most: Vec<u64>,
}

/// Simulates a surge in all topics' rates, and measures how well members keep to their caps on
/// incoming traffic.
///
/// # Panics
/// Never: all messages fit the queues.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    let Parameters { members, topics, calm_seconds, storm_seconds, rate, .. } = *parameters;
    let network = Network { loss_ppm: (parameters.loss * 1e6) as u32, ..Network::default() };
    let mut setup = Setup::new(members, Config::lan(), parameters.seed);
    setup.region_members = parameters.region_members;
    setup.caps.clone_from(&parameters.caps);
    let mut world = World::new(setup, network);
    let names = (0..topics).map(|topic| world.topic(&format!("topic/{topic}"))).collect();
    let mut run = Run {
        parameters,
        world,
        watch: Watch { got: BTreeMap::new() },
        topics: names,
        next: vec![0; topics],
        due: (0..topics).map(|topic| topic as f64 / topics as f64).collect(),
        received: Vec::new(),
        most: vec![0; members],
    };
    let taken = run.subscribe();
    run.world.settle(&[]);
    run.world.run(WARM_UP, &mut run.watch);
    run.received = (0..members).map(|member| run.world.stats(member).bytes_received).collect();
    let seconds = f64::from(calm_seconds * 2 + storm_seconds);
    let mut done = 0.0;
    let mut phase = |run: &mut Run<'_>, seconds_of_it: u32, rate: f64| {
        let from = run.next.clone();
        let before = run.received.clone();
        for _ in 0..seconds_of_it {
            run.second(rate);
            done += 1.0 / seconds;
            progress(done);
        }
        (from, before)
    };
    phase(&mut run, calm_seconds, rate);
    let (storm_from, before) = phase(&mut run, storm_seconds, rate * parameters.times);
    let after = run.received.clone();
    let (storm_until, _) = phase(&mut run, calm_seconds, rate);
    let paid = after.iter().zip(&before).map(|(after, before)| after - before);
    let paid: Vec<f64> = paid.map(|bytes| bytes as f64 / f64::from(storm_seconds)).collect();
    run.world.run(SETTLE, &mut run.watch);
    let storm = storm_from.into_iter().zip(storm_until).map(|(from, until)| from..until);
    run.report(&taken, &paid, &storm.collect::<Vec<_>>())
}

impl Run<'_> {
    /// Subscribes each member to random topics, each with a random fraction of the messages, and
    /// returns those fractions.
    fn subscribe(&mut self) -> Taken {
        let parameters = self.parameters;
        let mut rng = Prng::new(parameters.seed).fork("subscriptions");
        let mut taken = BTreeMap::new();
        for member in 0..parameters.members {
            let mut drawn = 0;
            while drawn < parameters.each.min(self.topics.len().saturating_sub(1)) {
                let topic = rng.index(self.topics.len());
                let Some(name) = self.topics.get(topic).copied() else { continue };
                if topic % parameters.members == member || taken.contains_key(&(member, topic)) {
                    continue;
                }
                let share = parameters.ratings.get(rng.index(parameters.ratings.len()));
                let fraction = share.and_then(|share| Rating::new(*share).ok()).unwrap_or_default();
                taken.insert((member, topic), fraction);
                drawn += 1;
                self.world.rate(member, name, fraction);
                self.world.subscribe(member, name, Start::Live);
            }
        }
        taken
    }

    /// Runs one second with `rate` messages per topic.
    fn second(&mut self, rate: f64) {
        for _ in 0..STEPS {
            for topic in 0..self.topics.len() {
                self.due[topic] += rate / f64::from(STEPS);
                while self.due[topic] >= 1.0 {
                    self.due[topic] -= 1.0;
                    let sender = topic % self.parameters.members;
                    let text = payload(sender, 1, self.next[topic], self.parameters.bytes);
                    self.next[topic] += 1;
                    let (name, watch) = (self.topics[topic], &mut self.watch);
                    self.world.publish(sender, name, text, watch).expect("the message fits");
                }
            }
            self.world.run(STEP, &mut self.watch);
        }
        for member in 0..self.parameters.members {
            let received = self.world.stats(member).bytes_received;
            self.most[member] = self.most[member].max(received - self.received[member]);
            self.received[member] = received;
        }
    }

    fn report(&self, taken: &Taken, paid: &[f64], storm: &[Range<u64>]) -> Report {
        let parameters = self.parameters;
        let turns = parameters.caps.len().max(1);
        let caps = (0..turns).map(|turn| self.of_cap(turn, turns, taken, paid, storm));
        let caps: Vec<OfCap> = caps.collect();
        let uncapped = caps.iter().filter(|of| of.cap == 0);
        let is_thinned = |of: &&OfCap| of.cap > 0 && of.storm_share < 0.99;
        let used = |of: &OfCap| of.bytes_per_second / of.cap as f64;
        Report {
            parameters: parameters.clone(),
            published: self.next.iter().sum(),
            worst_over_cap: caps.iter().map(|of| of.worst_over_cap).fold(0.0, f64::max),
            uncapped_lost: uncapped.map(|of| of.lost + of.untold).sum(),
            least_used: caps.iter().filter(is_thinned).map(used).fold(1.0, f64::min),
            untold: caps.iter().map(|of| of.untold).sum(),
            caps,
        }
    }

    /// Computes the results of the members whose traffic cap has the index `turn` among the `turns`
    /// caps.
    fn of_cap(
        &self,
        turn: usize,
        turns: usize,
        taken: &Taken,
        paid: &[f64],
        storm: &[Range<u64>],
    ) -> OfCap {
        let own = |member: &usize| member % turns == turn;
        let members: Vec<usize> = (0..self.parameters.members).filter(own).collect();
        let subscriptions = taken.iter().filter(|((member, _), _)| own(member));
        let seen = subscriptions.map(|((member, topic), fraction)| {
            self.of_subscription(*member, *topic, *fraction, storm[*topic].clone())
        });
        let seen: Vec<OfSubscription> = seen.collect();
        let mean = |of: &[f64]| Summary::of(of).mean;
        let shares: Vec<f64> = seen.iter().map(|of| of.storm_share).collect();
        let variations: Vec<f64> = seen.iter().filter_map(|of| of.variation).collect();
        let spent: Vec<f64> = members.iter().map(|member| paid[*member]).collect();
        let most = members.iter().map(|member| self.most[*member]).max().unwrap_or(0);
        let lost = members.iter().map(|member| self.world.stats(*member).packets_lost);
        let cap = self.world.setup().cap(turn);
        OfCap {
            cap,
            members: members.len(),
            worst_over_cap: if cap > 0 { most as f64 / cap as f64 } else { 0.0 },
            bytes_per_second: mean(&spent),
            storm_share: mean(&shares),
            worst_calm_share: seen.iter().map(|of| of.calm_share).fold(1.0, f64::min),
            variation: mean(&variations),
            untold: seen.iter().map(|of| of.unreported).sum(),
            lost: lost.sum(),
        }
    }

    fn of_subscription(
        &self,
        member: usize,
        topic: usize,
        fraction: Rating,
        storm: Range<u64>,
    ) -> OfSubscription {
        let nothing = Got::default();
        let got = self.watch.got.get(&(member, self.topics[topic])).unwrap_or(&nothing);
        let (sent, of_storm) = (self.next[topic], storm.end - storm.start);
        let in_storm = got.numbers.iter().copied().filter(|number| storm.contains(number));
        let in_storm: Vec<u64> = in_storm.collect();
        let in_calm = got.numbers.len() - in_storm.len();
        let share = |got: usize, of: u64| got as f64 / (of as f64 * fraction.share()).max(1.0);
        let is_whole = fraction == Rating::ALL;
        let accounted = got.numbers.len() as u64 + got.reported;
        OfSubscription {
            storm_share: share(in_storm.len(), of_storm),
            calm_share: share(in_calm, sent - of_storm),
            variation: is_whole.then(|| variation(&in_storm)),
            unreported: if is_whole { sent.saturating_sub(accounted) } else { 0 },
        }
    }
}
