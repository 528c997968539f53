//! Shares: a member gets the share of a topic that it asks for, evenly, and lacks no part of it.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::time::Duration;

use spinglass_core::{Config, Dissemination, Event, Instant, Rating, Start, TopicId};
use spinglass_sim::scenario::shares::{Parameters, run};
use spinglass_sim::{Network, Observer, Setup, World};
use spinglass_testbed::sweep;

/// The fractions of the topic's messages that members subscribe to, assigned round-robin.
const SHARES: [f64; 6] = [1.0, 0.01, 0.1, 0.2, 0.5, 0.75];
const MEMBERS: usize = 24;

/// The sequence numbers of the messages delivered to each member, and the total count of packets
/// reported as lost.
#[derive(Default)]
struct Got {
    numbers: Vec<Vec<u32>>,
    lost: u64,
}

impl Observer for Got {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                let number = message.payload.first_chunk().map(|bytes| u32::from_le_bytes(*bytes));
                self.numbers[member].extend(number);
            }
            Event::Gap(gap) => self.lost += gap.packets,
            _ => (),
        }
    }
}

/// A single-region test group, whose members subscribe to the fractions of one topic listed in
/// `SHARES`.
struct Group {
    world: World,
    topic: TopicId,
    got: Got,
    sent: u32,
}

impl Group {
    fn new(dissemination: Dissemination, loss_ppm: u32, seed: u64) -> Self {
        let mut config = Config::lan();
        config.multicast.dissemination = dissemination;
        let network = Network { loss_ppm, ..Network::default() };
        let mut world = World::new(Setup::new(MEMBERS, config, seed), network);
        let topic = world.topic("readings");
        for member in 0..MEMBERS {
            world.rate(member, topic, fraction(SHARES[member % SHARES.len()]));
            world.subscribe(member, topic, Start::Live);
        }
        let got = Got { numbers: vec![Vec::new(); MEMBERS], lost: 0 };
        Self { world, topic, got, sent: 0 }
    }

    /// Publishes `messages` numbered messages from member 0, 5 ms apart.
    fn send(&mut self, messages: u32, bytes: impl Fn(u32) -> usize) {
        for _ in 0..messages {
            let mut message = vec![7; bytes(self.sent)];
            message[..4].copy_from_slice(&self.sent.to_le_bytes());
            self.sent += 1;
            self.world.publish(0, self.topic, message, &mut self.got).unwrap();
            self.world.run(Duration::from_millis(5), &mut self.got);
        }
    }

    fn settle(&mut self) {
        self.world.run(Duration::from_secs(5), &mut self.got);
    }

    /// Returns, for each member but the sender, its requested fraction of the topic and the
    /// sequence numbers that it received.
    fn members(&self) -> impl Iterator<Item = (f64, &Vec<u32>)> {
        let all = self.got.numbers.iter().enumerate().skip(1);
        all.map(|(member, numbers)| (SHARES[member % SHARES.len()], numbers))
    }
}

fn fraction(share: f64) -> Rating {
    Rating::new(share).unwrap()
}

/// Returns the coefficient of variation of the distances between consecutive `numbers`. 0 means
/// evenly spaced.
fn variation(numbers: &[u32]) -> f64 {
    let gaps: Vec<f64> = numbers.windows(2).map(|pair| f64::from(pair[1] - pair[0])).collect();
    let mean = gaps.iter().sum::<f64>() / gaps.len() as f64;
    let squares = gaps.iter().map(|gap| (gap - mean).powi(2)).sum::<f64>();
    (squares / gaps.len() as f64).sqrt() / mean
}

#[test]
fn each_subscriber_gets_an_evenly_spaced_sample_at_its_requested_rate_despite_loss() {
    for dissemination in [Dissemination::Multicast, Dissemination::Trees] {
        for loss_ppm in [0, 50_000, 200_000] {
            let mut group = Group::new(dissemination, loss_ppm, 1);
            group.send(2_000, |_| 40);
            group.settle();
            for (share, numbers) in group.members() {
                let got = numbers.len() as f64 / f64::from(group.sent);
                let what = format!("{share} by {dissemination:?}, {loss_ppm} lost");
                assert!((got - share).abs() < 0.001, "{got} of {what}");
                let most = if [0.01, 0.1, 0.2, 1.0].contains(&share) { 0.001 } else { 0.6 };
                let variation = variation(numbers);
                assert!(variation < most, "variation {variation} of {what}");
            }
            assert_eq!(group.got.lost, 0, "what was passed over is no gap");
            // Nor does it count as loss: a member that takes a tenth would assume 90 % loss.
            for member in 1..MEMBERS {
                let measured = group.world.stats(member).loss_ppm;
                // A packet takes two hops, and the estimate of 200 packets varies by 2 %.
                assert!(
                    measured <= loss_ppm * 2 + loss_ppm.clamp(20_000, 50_000),
                    "{measured} measured of {loss_ppm}"
                );
            }
        }
    }
}

#[test]
fn a_smaller_sample_of_a_topic_is_a_subset_of_a_larger_sample() {
    let mut group = Group::new(Dissemination::Trees, 50_000, 2);
    group.send(1_000, |_| 40);
    group.settle();
    let of = |wanted: f64| group.members().filter(move |(share, _)| *share == wanted);
    for (_, less) in of(0.1) {
        for (_, more) in of(0.5) {
            assert!(less.iter().all(|number| more.contains(number)));
        }
    }
}

#[test]
fn sampled_subscriptions_get_multi_packet_messages_as_often_as_short_ones() {
    // Every third message spans several packets.
    let long = |number: u32| number.is_multiple_of(3);
    let mut group = Group::new(Dissemination::Trees, 100_000, 3);
    group.send(3_000, |number| if long(number) { 5_000 } else { 40 });
    group.settle();
    for (share, numbers) in group.members() {
        let got = |wanted: bool| {
            let got = numbers.iter().filter(|number| long(**number) == wanted).count();
            got as f64 / f64::from(if wanted { group.sent / 3 } else { group.sent / 3 * 2 })
        };
        // Messages start at arbitrary packet numbers, so each kind's share is only approximate.
        let off = |wanted| (got(wanted) - share).abs();
        let [short, long] = [got(false), got(true)];
        assert!(off(false) < 0.03 && off(true) < 0.03, "{short} and {long} of {share}");
    }
    assert_eq!(group.got.lost, 0);
}

/// One in this many messages is published with `for_all`, so that it reaches even subscribers that
/// only sample the topic.
const ONE_FOR_ALL_IN: u32 = 10;

/// Members that subscribe to any nonzero fraction of a topic get every `for_all` message, and
/// others get none. The sampling of ordinary messages is unaffected.
#[test]
fn urgent_messages_reach_every_subscriber_with_a_nonzero_sampling_rate() {
    let is_for_all = |number: &u32| number.is_multiple_of(ONE_FOR_ALL_IN);
    for dissemination in [Dissemination::Multicast, Dissemination::Trees] {
        for (seed, loss_ppm) in [(5, 0), (6, 50_000), (7, 200_000)] {
            let mut group = Group::new(dissemination, loss_ppm, seed);
            let nothing = 7;
            group.world.rate(nothing, group.topic, Rating::NONE);
            group.world.run(Duration::from_secs(2), &mut group.got);
            for number in 0..2_000_u32 {
                let (plain, for_all) = (group.topic, group.topic.for_all());
                let topic = if is_for_all(&number) { for_all } else { plain };
                let message = number.to_le_bytes().to_vec();
                group.world.publish(0, topic, message, &mut group.got).unwrap();
                group.world.run(Duration::from_millis(5), &mut group.got);
            }
            group.settle();
            let what = format!("by {dissemination:?}, {loss_ppm} lost");
            for (member, (share, numbers)) in (1..).zip(group.members()) {
                let got = numbers.iter().filter(|number| is_for_all(number)).count();
                assert_eq!(got, if member == nothing { 0 } else { 200 }, "of {share} {what}");
                let others = (numbers.len() - got) as f64 / 1_800.0;
                let share = if member == nothing { 0.0 } else { share };
                assert!((others - share).abs() < 0.001, "{others} of {share} {what}");
            }
            let untaken = group.world.stats(nothing).packets_received;
            assert!(dissemination == Dissemination::Multicast || untaken == 0, "{untaken} {what}");
            assert_eq!(group.got.lost, 0, "{what}");
        }
    }
}

/// The sender serves its thirty backlogged topics in random order, but messages published with
/// `for_all` go first.
#[test]
fn messages_marked_for_all_subscribers_overtake_queued_ordinary_messages() {
    for seed in 0..6 {
        next_in_turn(seed);
    }
}

fn next_in_turn(seed: u64) {
    let mut group = Group::new(Dissemination::Trees, 0, seed);
    let topics: Vec<TopicId> =
        (0..30).map(|at| group.world.topic(&format!("readings/{at}"))).collect();
    for topic in &topics {
        group.world.subscribe(1, *topic, Start::Live);
    }
    group.world.run(Duration::from_secs(2), &mut group.got);
    let plain = (0..20).flat_map(|_| topics.iter().copied()).map(|topic| (1, topic));
    for (number, topic) in plain.chain([(1_000_u32, group.topic.for_all())]) {
        let mut message = vec![7; 8_000];
        message[..4].copy_from_slice(&number.to_le_bytes());
        group.world.publish(0, topic, message, &mut group.got).unwrap();
    }
    group.settle();
    let numbers = &group.got.numbers[1];
    let place = numbers.iter().position(|number| *number == 1_000).unwrap();
    assert!(numbers.len() == 601 && place < 24, "{place} of {}", numbers.len());
}

#[test]
fn a_small_message_overtakes_the_backlog_of_another_topic() {
    for (bytes, overtakes) in [(40, true), (4_000, false)] {
        let mut group = Group::new(Dissemination::Trees, 0, 3);
        let bulk = group.world.topic("bulk");
        group.world.run(Duration::from_secs(2), &mut group.got);
        for _ in 0..600 {
            group.world.publish(0, bulk, vec![7; 8_000], &mut group.got).unwrap();
        }
        let waiting = |group: &Group| group.world.node(0).unwrap().send_queue_bytes();
        let backlog = waiting(&group);
        group.world.publish(0, group.topic, vec![0; bytes], &mut group.got).unwrap();
        group.world.run(Duration::from_micros(100), &mut group.got);
        assert!(backlog > 0 && waiting(&group) >= backlog);
        assert_eq!(waiting(&group) == backlog, overtakes, "{bytes}");
    }
}

/// A busy sender delays messages so that several can share one signature. Messages published with
/// `for_all` are signed and sent at once.
#[test]
fn messages_marked_for_all_subscribers_bypass_the_signature_rate_limit() {
    let mut group = Group::new(Dissemination::Trees, 0, 3);
    group.world.run(Duration::from_secs(2), &mut group.got);
    let leaves_at_once = |group: &mut Group, topic| {
        let before = group.world.stats(0).signatures_made;
        group.world.publish(0, topic, vec![0; 40], &mut group.got).unwrap();
        group.world.stats(0).signatures_made > before
    };
    let topic = group.topic;
    assert!(leaves_at_once(&mut group, topic), "it is not busy yet");
    for _ in 0..100 {
        // A thousand signatures a second would be too many.
        group.world.publish(0, topic, vec![0; 40], &mut group.got).unwrap();
        group.world.run(Duration::from_millis(1), &mut group.got);
    }
    let both = leaves_at_once(&mut group, topic) && leaves_at_once(&mut group, topic);
    assert!(!both, "the second one waits");
    assert!(leaves_at_once(&mut group, topic.for_all()));
}

#[test]
fn a_subscriber_can_change_its_sampling_rate_during_a_stream() {
    let mut group = Group::new(Dissemination::Trees, 50_000, 4);
    let (member, sent) = (7, 500);
    let mut got = Vec::new();
    for share in [0.01, 1.0, 0.2, 0.0] {
        group.world.rate(member, group.topic, fraction(share));
        let before = group.got.numbers[member].len();
        group.send(sent, |_| 40);
        group.settle();
        got.push((share, (group.got.numbers[member].len() - before) as f64 / f64::from(sent)));
    }
    // A member that raises its share also solicits the newest packets that it did not know of.
    assert!(got.iter().all(|(share, got)| (-0.01..0.05).contains(&(got - share))), "{got:?}");
    assert_eq!(group.got.lost, 0);
}

/// A simulated group in which the last member publishes and only a few members subscribe, with a
/// record of the deliveries.
struct Few {
    world: World,
    topic: TopicId,
    got: Got,
}

impl Few {
    fn new(setup: Setup, takers: &[usize], loss_ppm: u32) -> Self {
        let members = setup.members;
        let mut world = World::new(setup, Network { loss_ppm, ..Network::default() });
        let topic = world.topic("readings");
        for member in takers {
            world.subscribe(*member, topic, Start::Live);
        }
        let mut got = Got { numbers: vec![Vec::new(); members], lost: 0 };
        world.run(Duration::from_secs(10), &mut got);
        Self { world, topic, got }
    }

    fn send(&mut self, numbers: std::ops::Range<u32>) {
        let sender = self.got.numbers.len() - 1;
        for number in numbers {
            let mut message = vec![7; 200];
            message[..4].copy_from_slice(&number.to_le_bytes());
            self.world.publish(sender, self.topic, message, &mut self.got).unwrap();
            self.world.run(Duration::from_millis(5), &mut self.got);
        }
        self.world.run(Duration::from_secs(5), &mut self.got);
    }

    /// Packets received by a member, wanted or not.
    fn packets_at(&self, member: usize) -> u64 {
        let stats = self.world.stats(member);
        stats.packets_received + stats.packets_untaken + stats.spread_surplus
    }
}

#[test]
fn a_member_without_a_subscription_is_sent_no_packets_of_the_topic() {
    let takers = [3, 5, 11, 17];
    for dissemination in [Dissemination::Trees, Dissemination::Multicast, Dissemination::Both] {
        for loss_ppm in [0, 200_000] {
            let mut config = Config::lan();
            config.multicast.dissemination = dissemination;
            let mut few = Few::new(Setup::new(MEMBERS, config, 5), &takers, loss_ppm);
            few.send(0..500);
            let what = format!("{dissemination:?}, {loss_ppm} lost");
            for member in 0..MEMBERS - 1 {
                let is_taker = takers.contains(&member);
                let got = few.got.numbers[member].len();
                assert_eq!(got, if is_taker { 500 } else { 0 }, "{member}, {what}");
                assert!(is_taker || few.packets_at(member) == 0, "{member}, {what}");
            }
            assert_eq!(few.got.lost, 0, "{what}");
        }
    }
}

/// Only a zone's representatives forward the topics that its members subscribe to. Zones without
/// subscribers receive no packets.
#[test]
fn a_topic_is_forwarded_only_to_zones_with_subscribers() {
    for (seed, loss_ppm) in [(0, 0), (1, 0), (2, 200_000), (3, 200_000)] {
        let mut setup = Setup::new(64, Config::lan(), seed);
        (setup.region_members, setup.zone_children) = (8, 2);
        // Two subscribers in the first region and one in the third; the sender is in the last one.
        let takers = [6, 7, 21];
        let mut few = Few::new(setup, &takers, loss_ppm);
        few.send(0..300);
        for taker in takers {
            assert_eq!(few.got.numbers[taker].len(), 300, "{taker}, seed {seed}");
        }
        let had = |member: &usize| few.packets_at(*member) > 0 && !takers.contains(member);
        let carriers: Vec<usize> = (0..63).filter(had).collect();
        // Three agents represent each region, and some of them also the zones above.
        let of_region = |region| carriers.iter().filter(|it| **it / 8 == region).count();
        assert!((0..8).all(|region| of_region(region) <= 3), "seed {seed}: {carriers:?}");
        assert!(carriers.len() <= 12, "seed {seed}: {carriers:?}");
        assert_eq!(few.got.lost, 0, "seed {seed}");
    }
}

/// For a subscriber to 1 % of a topic, a missed packet is already far behind the stream's newest
/// one when a gossip digest reveals it.
#[test]
fn a_subscriber_sampling_one_percent_recovers_lost_packets_far_behind_the_newest() {
    let mut config = Config::lan();
    // Quiet streams are not announced: only digests report them.
    config.multicast.tail_wait = Duration::ZERO;
    let mut few = Few::new(Setup::new(6, config, 7), &[0, 1, 2, 3], 0);
    let little = 4;
    few.world.rate(little, few.topic, fraction(0.01));
    few.world.subscribe(little, few.topic, Start::Live);
    few.world.run(Duration::from_secs(2), &mut few.got);
    few.send(0..200);
    let before = few.got.numbers[little].len();
    assert!((2..=4).contains(&before), "{before}");
    // The member receives nothing for a while, and misses one or two packets.
    few.world.network.blocked.extend([0, 1, 2, 3, 5].map(|other| (other, little)));
    for number in 200..350 {
        let message = u32::to_le_bytes(number).to_vec();
        few.world.publish(5, few.topic, message, &mut few.got).unwrap();
        few.world.run(Duration::from_millis(2), &mut few.got);
    }
    few.world.network.blocked.clear();
    few.world.run(Duration::from_secs(4), &mut few.got);
    let numbers: Vec<u32> = (0..350).filter(|it| few.got.numbers[little].contains(it)).collect();
    assert!(numbers.windows(2).all(|pair| pair[1] - pair[0] == 100), "{numbers:?}");
    assert!(numbers.last() > Some(&249), "{numbers:?}");
}

#[test]
fn a_late_subscriber_gets_all_messages_sent_after_it_subscribed() {
    for seed in sweep(0..2, 0..8) {
        let mut few = Few::new(Setup::new(MEMBERS, Config::lan(), seed), &[1, 2], 50_000);
        few.send(0..200);
        few.world.subscribe(9, few.topic, Start::Live);
        few.world.run(Duration::from_secs(2), &mut few.got);
        few.send(200..400);
        let numbers = &few.got.numbers[9];
        assert!((200..400).all(|number| numbers.contains(&number)), "seed {seed}: {numbers:?}");
        assert!(few.got.numbers[1].len() == 400 && few.got.lost == 0, "seed {seed}");
    }
}

/// `most_topics` exceeds the number of topics, so each member subscribes to all topics except the
/// one that it publishes.
#[test]
fn members_sample_many_topics_at_once_at_their_requested_rates() {
    for (region_members, loss) in [(0, 0.0), (0, 0.1), (16, 0.1)] {
        let report = run(
            &Parameters {
                members: 48,
                region_members,
                topics: 8,
                ratings: SHARES.to_vec(),
                most_topics: 20,
                all_as_many: true,
                rate: 20.0,
                bytes: 100,
                seconds: 10.0,
                loss,
                seed: 1,
            },
            &mut |_| (),
        );
        let what = format!("{loss} lost, {region_members} in a region");
        assert!(report.worst_off < 0.01, "{} off, {what}", report.worst_off);
        assert_eq!((report.lost, report.unasked, report.untaken), (0, 0, 0), "{what}");
        let subscriptions: usize = report.ratings.iter().map(|of| of.subscriptions).sum();
        assert_eq!(subscriptions, 48 * 8 - 8, "{what}");
    }
}

/// A long message continues in packets outside the subscriber's sample. They must be fetched at
/// once: when the next sampled packet arrives seconds later, no member buffers them any more.
#[test]
fn a_sampling_subscriber_of_a_slow_stream_loses_no_multi_packet_message() {
    let report = run(
        &Parameters {
            members: 24,
            region_members: 0,
            topics: 4,
            ratings: vec![0.2],
            most_topics: 3,
            all_as_many: true,
            rate: 1.0,
            bytes: 1_500,
            seconds: 30.0,
            loss: 0.02,
            seed: 1,
        },
        &mut |_| (),
    );
    let got: f64 = report.ratings.iter().map(|of| of.share).sum();
    assert!(report.lost == 0 && got > 0.1, "{} lost, {got} got", report.lost);
}
