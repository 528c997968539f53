//! Patterns: a subscriber to one gets the messages of all topics that match, and no others.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::{Config, Event, Instant, Keep, Pattern, Rating, Start, TopicId};
use spinglass_sim::{Network, Observer, Setup, World};
use spinglass_testbed::sweep;

const MEMBERS: usize = 48;
/// The publishing members.
const SENDERS: [usize; 3] = [7, 30, 47];
/// The topics on which each of the `SENDERS` publishes.
const TOPICS: [&str; 6] = [
    "grid/ny/1/frequency",
    "grid/ny/2/frequency",
    "grid/ny/2/load",
    "grid/nj/3/frequency",
    "grid",
    "market/ny",
];

/// Delivery counts: ordinary messages by member and topic, `for_all` messages by member, and the
/// total of packets reported as lost.
struct Got {
    topics: BTreeMap<TopicId, &'static str>,
    messages: Vec<BTreeMap<&'static str, u64>>,
    for_all: Vec<u64>,
    gaps: u64,
}

impl Observer for Got {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) if message.stream.topic.is_for_all() => {
                self.for_all[member] += 1;
            }
            Event::Message(message) => {
                let topic = self.topics[&message.stream.topic];
                *self.messages[member].entry(topic).or_default() += 1;
            }
            Event::Gap(gap) => self.gaps += gap.packets,
            _ => (),
        }
    }
}

struct Fleet {
    world: World,
    got: Got,
}

impl Fleet {
    /// Creates a simulated test fleet of six regions in two zones, whose members know each other.
    fn new(loss_ppm: u32, seed: u64) -> Self {
        let mut setup = Setup::new(MEMBERS, Config::lan(), seed);
        (setup.region_members, setup.zone_children) = (8, 3);
        let mut world = World::new(setup, Network { loss_ppm, ..Network::default() });
        let topics = TOPICS.iter().map(|text| (world.topic(text), *text)).collect();
        let messages = vec![BTreeMap::new(); MEMBERS];
        let got = Got { topics, messages, for_all: vec![0; MEMBERS], gaps: 0 };
        let mut fleet = Self { world, got };
        fleet.run(15);
        fleet
    }

    fn run(&mut self, seconds: u64) {
        self.run_ms(1_000 * seconds);
    }

    fn run_ms(&mut self, ms: u64) {
        self.world.run(Duration::from_millis(ms), &mut self.got);
    }

    fn take(&mut self, member: usize, pattern: &str, start: Start, share: f64) {
        let (pattern, fraction) = (Pattern::new(pattern).unwrap(), Rating::new(share).unwrap());
        self.world.subscribe_pattern(member, &pattern, start, fraction).unwrap();
    }

    /// Publishes `messages` messages from each sender on each test topic.
    fn send(&mut self, messages: u32) {
        for _ in 0..messages {
            for sender in SENDERS {
                for text in TOPICS {
                    let topic = self.world.name_topic(sender, text);
                    self.world.publish(sender, topic, vec![7_u8; 40], &mut self.got).unwrap();
                }
            }
            self.run_ms(20);
        }
    }

    /// Number of messages that a member got, by topic.
    fn got(&self, member: usize) -> Vec<u64> {
        let of = |text: &&str| self.got.messages[member].get(text).copied().unwrap_or(0);
        TOPICS.iter().map(of).collect()
    }

    /// Packets received by a member, wanted or not.
    fn packets_at(&self, member: usize) -> u64 {
        let stats = self.world.stats(member);
        stats.packets_received + stats.packets_untaken + stats.spread_surplus
    }
}

/// Returns the number of messages that a subscriber to `pattern` should get on each test topic, if
/// each sender publishes `messages`.
fn expected(pattern: &str, messages: u64) -> Vec<u64> {
    let pattern = Pattern::new(pattern).unwrap();
    let of = |text: &&str| if pattern.matches(text) { messages * SENDERS.len() as u64 } else { 0 };
    TOPICS.iter().map(of).collect()
}

#[test]
fn each_subscriber_gets_exactly_the_topics_that_match_its_pattern() {
    for (seed, loss_ppm) in
        sweep(0..3, 0..12).map(|seed| (seed, [0, 50_000, 200_000][seed as usize % 3]))
    {
        let mut fleet = Fleet::new(loss_ppm, seed);
        let takers = [
            (0, "grid/ny/+/frequency"),
            (1, "grid/#"),
            (9, "grid/+/+/frequency"),
            (25, "market/+"),
            (41, "#"),
            (46, "other/#"),
        ];
        for (member, pattern) in takers {
            fleet.take(member, pattern, Start::Live, 1.0);
        }
        fleet.run(10);
        fleet.send(100);
        fleet.run(10);
        for (member, pattern) in takers {
            let what = format!("{member} by {pattern}, seed {seed}, {loss_ppm} lost");
            assert_eq!(fleet.got(member), expected(pattern, 100), "{what}");
        }
        assert_eq!(fleet.got.gaps, 0, "seed {seed}");
    }
}

#[test]
fn a_region_without_a_matching_pattern_gets_no_packets_once_topic_names_are_known() {
    let mut fleet = Fleet::new(0, 1);
    fleet.take(10, "market/#", Start::Live, 1.0);
    fleet.take(18, "weather/#", Start::Live, 1.0);
    fleet.run(10);
    fleet.send(100);
    // Before a member knows the topics' texts, it gets packets that its patterns might match.
    let before: Vec<u64> = (0..MEMBERS).map(|member| fleet.packets_at(member)).collect();
    fleet.send(200);
    fleet.run(5);
    let astray = (16..24).map(|member| fleet.packets_at(member) - before[member]).sum::<u64>();
    assert_eq!(astray, 0, "in the region where nothing matches");
    assert_eq!(fleet.got(10), expected("market/#", 300));
    assert_eq!(fleet.got(18), [0; TOPICS.len()]);
}

#[test]
fn wildcard_subscriptions_support_sampling_unsubscribing_and_retained_messages() {
    for seed in 0..4 {
        shared_ended_and_kept(seed);
    }
}

fn shared_ended_and_kept(seed: u64) {
    let mut fleet = Fleet::new(50_000, seed);
    for sender in SENDERS {
        for text in TOPICS {
            let topic = fleet.world.name_topic(sender, text);
            fleet.world.keep(sender, topic, Keep::Last(5));
        }
    }
    fleet.take(9, "grid/#", Start::Live, 0.2);
    fleet.run(5);
    fleet.send(200);
    fleet.run(60);
    let fifth = fleet.got(9);
    let all = expected("grid/#", 200);
    let is_fifth = |(got, all): (&u64, &u64)| got.abs_diff(all / 5) <= 3;
    assert!(fifth.iter().zip(&all).all(is_fifth), "{fifth:?}");
    // A later subscriber gets the last five messages of each topic and sender.
    fleet.take(12, "grid/ny/#", Start::Buffered, 1.0);
    fleet.run(20);
    assert_eq!(fleet.got(12), expected("grid/ny/#", 5));
    // A member whose subscription has ended gets nothing more.
    fleet.take(9, "grid/#", Start::Live, 0.0);
    fleet.run(5);
    fleet.send(20);
    fleet.run(5);
    assert_eq!(fleet.got(9), fifth);
    assert_eq!(fleet.got(12), expected("grid/ny/#", 25));
    assert_eq!(fleet.got.gaps, 0);
}

/// Messages published with `for_all` reach wildcard subscribers in every region, as soon as members
/// know that the pattern matches the topic.
#[test]
fn urgent_messages_reach_wildcard_subscribers_that_only_sample_the_topic() {
    for (seed, loss_ppm) in
        sweep(0..3, 0..6).map(|seed| (seed, [0, 50_000, 200_000][seed as usize % 3]))
    {
        let mut fleet = Fleet::new(loss_ppm, seed);
        let takers = [(9, "grid/#", 0.2), (25, "#", 0.01), (41, "market/+", 0.5)];
        for (member, pattern, share) in takers {
            fleet.take(member, pattern, Start::Live, share);
        }
        fleet.run(10);
        for _ in 0..100 {
            for sender in SENDERS {
                for text in TOPICS {
                    let topic = fleet.world.name_topic(sender, text).for_all();
                    fleet.world.publish(sender, topic, vec![7_u8; 40], &mut fleet.got).unwrap();
                }
            }
            fleet.run_ms(20);
        }
        fleet.run(10);
        for (member, pattern, _) in takers {
            let all: u64 = expected(pattern, 100).iter().sum();
            let what = format!("{member} by {pattern}, seed {seed}, {loss_ppm} lost");
            assert_eq!(fleet.got.for_all[member], all, "{what}");
        }
        assert_eq!(fleet.got.for_all.iter().filter(|got| **got > 0).count(), takers.len());
        assert_eq!(fleet.got.gaps, 0, "seed {seed}");
    }
}

/// A member that forwards a topic to its region buffers retained messages, but delivers them to its
/// own subscription only on request.
#[test]
fn a_live_only_wildcard_subscription_skips_old_messages_that_its_own_node_buffers() {
    const CARRIERS: [usize; 3] = [8, 9, 10];
    let mut fleet = Fleet::new(0, 1);
    let topic = fleet.world.topic(TOPICS[0]);
    fleet.world.subscribe(15, topic, Start::Live);
    for sender in SENDERS {
        let topic = fleet.world.name_topic(sender, TOPICS[0]);
        fleet.world.keep(sender, topic, Keep::Last(20));
    }
    fleet.run(5);
    fleet.send(100);
    // Right afterwards, with all messages held for repair, and later with only retained ones.
    for (seconds, members) in [(0, [8, 9]), (60, [10, 11])] {
        fleet.run(seconds);
        for member in members {
            fleet.take(member, "grid/#", Start::Live, 1.0);
        }
        fleet.run(10);
        // A member that is no carrier may get the tail of the stream that has just ended.
        for carrier in members.into_iter().filter(|member| CARRIERS.contains(member)) {
            assert_eq!(fleet.got(carrier)[0], 0, "{carrier} after {seconds} s");
        }
    }
    fleet.send(10);
    fleet.run(10);
    for member in 8..12 {
        let got = fleet.got(member);
        assert!(got[0] >= 30 && got[5] == 0, "{member}: {got:?}");
    }
}
