//! Fast rejoin: soon after any partition heals, each member gets the messages of all others again.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{Config, Event, Instant, Prng, Start, TopicId};
use spinglass_sim::{Blind, Network, Observer, Setup, World};

const STEP: Duration = Duration::from_millis(500);
/// The time limit for members to reconnect after a partition heals. It leaves the store enough time
/// to serve again within 10 s.
const CONNECTED_WITHIN: Duration = Duration::from_secs(8);

/// Records the (sender, receiver) pairs between which a message of the current test step was
/// delivered.
#[derive(Default)]
struct Pairs {
    step: u8,
    connected: BTreeSet<(u8, usize)>,
}

impl Observer for Pairs {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        if let Event::Message(message) = event
            && let [sender, step] = message.payload[..]
            && step == self.step
            && usize::from(sender) != member
        {
            self.connected.insert((sender, member));
        }
    }
}

impl Pairs {
    /// Publishes one message from each member and runs for `STEP`. Returns whether every message
    /// reached every member, and all member counts are complete.
    fn exchange(&mut self, world: &mut World, topic: TopicId) -> bool {
        *self = Self { step: self.step.wrapping_add(1), ..Self::default() };
        for sender in 0..world.len() {
            let message = Bytes::from(vec![sender as u8, self.step]);
            world.publish(sender, topic, message, self).expect("the queue has room");
        }
        world.run(STEP, self);
        let counts_all = |at| world.node(at).is_some_and(|it| it.member_count() == world.len());
        (0..world.len()).all(counts_all) && self.connected.len() == world.len() * (world.len() - 1)
    }
}

/// The longest time from a heal to full connectivity, in a history of partitions.
fn slowest_heal(seed: u64, is_fast: bool) -> Duration {
    let mut rng = Prng::new(seed);
    let mut setup = Setup::new(2 + rng.index(8), Config::lan(), seed);
    setup.region_members = [0, 0, 1, 2, 3][rng.index(5)];
    let region = setup.region_members;
    let (mut world, mut pairs) = (World::new(setup, Network::default()), Pairs::default());
    let topic = world.topic("log");
    for member in 0..world.len() {
        world.subscribe(member, topic, Start::Live);
        if is_fast {
            world.recover_fast(member, topic);
        }
    }
    let heal = |_| {
        for _ in 0..2 + rng.below(20) {
            pairs.exchange(&mut world, topic);
        }
        let (sides, longest) = (2 + rng.below(2), [30, 140][rng.index(2)]);
        world.network.parts = (0..world.len()).map(|_| rng.below(sides) as u8).collect();
        let cut = 2 + rng.below(longest) as u32;
        for _ in 0..cut {
            pairs.exchange(&mut world, topic);
        }
        let parts = std::mem::take(&mut world.network.parts);
        let took =
            STEP * (0..200).take_while(|_| !pairs.exchange(&mut world, topic)).count() as u32;
        println!("{took:?}: seed {seed}, regions of {region}, {parts:?} for {:?}", STEP * cut);
        took
    };
    (0..4).map(heal).max().unwrap_or_default()
}

#[test]
fn members_with_fast_rejoin_enabled_reconnect_soon_after_each_partition_heals() {
    let seeds = spinglass_testbed::sweep(4..7, 0..20);
    let slow: Vec<_> =
        seeds.clone().filter(|it| slowest_heal(*it, true) > CONNECTED_WITHIN).collect();
    assert_eq!(slow, [0; 0]);
    // Only some histories heal slowly without it, so the search may go beyond the sample.
    assert!(
        (seeds.start..seeds.start + 20)
            .any(|seed| slowest_heal(seed, false) > 3 * CONNECTED_WITHIN)
    );
}

#[test]
fn a_subscriber_removed_during_a_partition_rejoins_and_gets_all_of_a_fast_stream() {
    for seed in spinglass_testbed::sweep(0..1, 0..3) {
        let mut world = World::new(Setup::new(4, Config::lan(), seed), Network::default());
        let topic = world.topic("fast");
        for member in 0..4 {
            world.subscribe(member, topic, Start::Live);
        }
        for (parts, seconds) in [(vec![], 3), (vec![0, 0, 0, 1], 10), (vec![], 5)] {
            world.network.parts = parts;
            world.run(Duration::from_secs(seconds), &mut Blind);
        }
        assert_eq!(world.node(0).unwrap().member_count(), 3, "seed {seed}");
        for _ in 0..5_000 {
            world.publish(0, topic, vec![7; 10_000], &mut Blind).unwrap();
            world.run(Duration::from_millis(1), &mut Blind);
        }
        world.run(Duration::from_secs(3), &mut Blind);
        let stats = world.stats(3);
        let counts = (stats.messages_delivered, stats.repairs_received, stats.packets_received);
        assert!(counts.0 == 5_000 && counts.1 < counts.2 / 2, "seed {seed}: {counts:?}");
    }
}

/// After the partition, most subscribers wait for packets that no member buffers any more. Two
/// that were cut off together may also treat each other as children in the forwarding tree. That
/// depends on the order of their ids, so within a region each pair is cut off in turn.
#[test]
fn packets_lost_during_a_partition_do_not_slow_the_publisher_after_it_heals() {
    let cuts = [(2, [0, 0, 1, 1]), (4, [0, 0, 1, 1]), (4, [0, 1, 0, 1]), (4, [0, 1, 1, 0])];
    let runs = spinglass_testbed::sweep(0..1, 0..3).flat_map(|seed| cuts.map(|cut| (seed, cut)));
    for (seed, (region_members, cut)) in runs {
        let mut setup = Setup::new(4, Config::lan(), seed);
        (setup.region_members, setup.config.fixed_pace) = (region_members, false);
        let delay = Duration::from_millis(40);
        let network = Network { delay_min: delay, delay_max: delay, ..Network::default() };
        let mut world = World::new(setup, network);
        let topic = world.topic("steady");
        for member in 1..4 {
            world.subscribe(member, topic, Start::Live);
        }
        world.run(Duration::from_secs(5), &mut Blind);
        let mut accepted = Vec::new();
        for (parts, seconds) in [(vec![], 5), (cut.to_vec(), 30), (vec![], 20)] {
            world.network.parts = parts;
            let mut publish = || {
                world.run(Duration::from_secs(1) / 300, &mut Blind);
                world.publish(0, topic, vec![7; 1_000], &mut Blind).is_ok()
            };
            accepted = (0..seconds).map(|_| (0..300).filter(|_| publish()).count()).collect();
        }
        let has_gaps = |member: usize| cut[member] == 0 || world.stats(member).gaps > 0;
        assert!((1..4).all(has_gaps), "seed {seed}, {cut:?}");
        assert!(accepted.iter().sum::<usize>() > 18 * 300, "seed {seed}, {cut:?}: {accepted:?}");
    }
}
