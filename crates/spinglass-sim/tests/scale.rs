//! Many topics, many senders, large regions, and members that die at once.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::{
    Config, Event, Instant, Keep, LimitStats, Pattern, Prng, Rating, Start, StreamId, TopicId,
};
use spinglass_sim::{Network, Observer, Setup, World};
use spinglass_testbed::sweep;

/// By member and stream: the sequence numbers of the messages delivered, and the count of packets
/// reported as lost.
#[derive(Default)]
struct Received(BTreeMap<(usize, StreamId), (Vec<u32>, u64)>);

impl Observer for Received {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                let (numbers, _) = self.0.entry((member, message.stream)).or_default();
                let number = u32::from_le_bytes(*message.payload.first_chunk().unwrap());
                assert!(numbers.last() < Some(&number), "{number} follows {numbers:?}");
                numbers.push(number);
            }
            Event::Gap(gap) => self.0.entry((member, gap.stream)).or_default().1 += gap.packets,
            _ => (),
        }
    }
}

struct Fleet {
    world: World,
    received: Received,
    sent: u32,
}

impl Fleet {
    fn new(setup: Setup, loss_ppm: u32) -> Self {
        let world = World::new(setup, Network { loss_ppm, ..Network::default() });
        Self { world, received: Received::default(), sent: 0 }
    }

    /// Creates a fleet of two regions with six members each. Member 0 publishes, and the
    /// subscribers of `t/#` are not region representatives.
    fn with_pattern(config: Config, loss_ppm: u32, seed: u64) -> Self {
        let mut fleet =
            Self::new(Setup { region_members: 6, ..Setup::new(12, config, seed) }, loss_ppm);
        for member in SUBSCRIBERS {
            fleet.subscribe_to_all(member, Start::Live);
        }
        fleet.run(15_000);
        fleet
    }

    fn subscribe_to_all(&mut self, member: usize, start: Start) {
        let pattern = Pattern::new("t/#").unwrap();
        self.world.subscribe_pattern(member, &pattern, start, Rating::ALL).unwrap();
    }

    fn run(&mut self, ms: u64) {
        self.world.run(Duration::from_millis(ms), &mut self.received);
    }

    fn send(&mut self, sender: usize, topic: TopicId) {
        self.world
            .publish(sender, topic, self.sent.to_le_bytes().to_vec(), &mut self.received)
            .unwrap();
        self.sent += 1;
    }

    /// Publishes one message on each of `topics` numbered topics, at a thousand messages a second.
    fn send_to_each(&mut self, topics: usize, keep: Keep) {
        for number in 0..topics {
            let topic = self.world.name_topic(0, &format!("t/{number}"));
            self.world.keep(0, topic, keep);
            self.send(0, topic);
            self.run(1);
        }
    }

    /// Returns the number of messages delivered to a member, and the number of packets reported to
    /// it as lost.
    fn count(&self, member: usize) -> (u32, u64) {
        let streams = self.received.0.iter().filter(|((at, _), _)| *at == member);
        streams.fold((0, 0), |sum, (_, (got, lost))| (sum.0 + got.len() as u32, sum.1 + lost))
    }

    fn limits(&self, member: usize) -> LimitStats {
        let node = self.world.node(member).unwrap();
        node.check_invariants();
        node.limit_stats()
    }

    fn known_members(&self) -> impl Iterator<Item = usize> {
        (0..self.world.len()).filter_map(|it| Some(self.world.node(it)?.member_count()))
    }
}

const SUBSCRIBERS: [usize; 2] = [5, 11];

#[test]
fn thousands_of_topics_deliver_despite_loss_and_keep_only_an_offset_when_idle() {
    let mut fleet = Fleet::with_pattern(Config::lan(), 50_000, 1);
    for _ in 0..2 {
        fleet.send_to_each(5_000, Keep::Last(0));
        fleet.run(25_000);
        assert_eq!(SUBSCRIBERS.map(|it| fleet.count(it)), [(fleet.sent, 0); 2]);
        for member in 0..fleet.world.len() {
            let limits = fleet.limits(member);
            assert_eq!((limits.streams, limits.streams_evicted), (0, 0), "at {member}");
            assert!(member == 0 || limits.topic_names <= 1_024, "at {member}: {limits:?}");
        }
        assert_eq!([0, 5, 11].map(|it| fleet.limits(it).positions), [5_000; 3]);
    }
}

#[test]
fn a_message_lost_while_its_stream_is_idle_is_reported_as_a_gap() {
    let mut fleet = Fleet::with_pattern(Config::lan(), 0, 2);
    fleet.send_to_each(2_000, Keep::Last(0));
    fleet.run(25_000);
    fleet.world.network.blocked.extend((0..12).map(|other| (other, 11)));
    fleet.send_to_each(2_000, Keep::Last(0));
    fleet.run(25_000);
    fleet.world.network.blocked.clear();
    fleet.run(90_000);
    fleet.send_to_each(2_000, Keep::Last(0));
    fleet.run(25_000);
    assert_eq!(SUBSCRIBERS.map(|it| fleet.count(it)), [(6_000, 0), (4_000, 2_000)]);
}

#[test]
fn beyond_the_stream_limit_each_message_is_delivered_or_reported_as_a_gap() {
    for (seed, loss_ppm) in [(1, 0), (2, 100_000), (3, 100_000), (4, 100_000)] {
        let mut config = Config::lan();
        config.multicast.streams_max = 8;
        let mut fleet = Fleet::with_pattern(config, loss_ppm, seed);
        for _ in 0..10 {
            fleet.send_to_each(100, Keep::Last(0));
        }
        fleet.world.network.loss_ppm = 0;
        fleet.send_to_each(100, Keep::Last(0));
        fleet.run(25_000);
        for member in SUBSCRIBERS {
            let streams = fleet.received.0.iter().filter(|((at, _), _)| *at == member);
            assert_eq!(streams.clone().count(), 100);
            for (_, (numbers, lost)) in streams {
                // A gap of an evicted stream may count too few packets.
                let missing = 11 - numbers.len() as u64;
                assert!((missing.min(1)..=missing).contains(lost), "at {member}, seed {seed}");
            }
            let (_, lost) = fleet.count(member);
            assert!(fleet.limits(member).streams_evicted > 0 && (loss_ppm > 0 || lost == 0));
        }
    }
}

#[test]
fn idle_streams_with_retained_messages_become_inactive_but_reach_a_late_subscriber() {
    let mut fleet = Fleet::with_pattern(Config::lan(), 0, 3);
    fleet.send_to_each(5_000, Keep::Last(1));
    fleet.run(25_000);
    let limits = fleet.limits(0);
    assert_eq!((limits.streams, limits.active_streams), (5_000, 0));
    fleet.subscribe_to_all(10, Start::Buffered);
    fleet.run(25_000);
    assert_eq!(fleet.count(10), (5_000, 0));
}

#[test]
fn retained_messages_that_overflow_the_buffer_are_reported_as_lost_to_late_subscribers() {
    let mut config = Config::lan();
    config.multicast.buffer_bytes_max = 64 << 10;
    let mut fleet = Fleet::new(Setup { region_members: 0, ..Setup::new(3, config, 1) }, 0);
    fleet.run(5_000);
    fleet.send_to_each(1_000, Keep::Last(1));
    fleet.run(25_000);
    for number in (0..1_000).step_by(20) {
        let topic = fleet.world.name_topic(2, &format!("t/{number}"));
        fleet.world.subscribe(2, topic, Start::Buffered);
    }
    fleet.run(25_000);
    let (got, lost) = fleet.count(2);
    assert!(got > 0 && lost > 0 && u64::from(got) + lost == 50, "{got} and {lost}");
}

#[test]
fn a_paused_wildcard_subscriber_gets_the_message_of_a_sender_that_has_left() {
    let mut fleet = Fleet::new(Setup { region_members: 0, ..Setup::new(3, Config::lan(), 1) }, 0);
    fleet.subscribe_to_all(2, Start::Live);
    fleet.run(5_000);
    fleet.world.block(2, Duration::from_secs(2));
    fleet.send_to_each(1, Keep::Last(0));
    fleet.run(300);
    fleet.world.leave(0, &mut fleet.received);
    fleet.world.crash(0);
    fleet.run(5_000);
    assert_eq!(fleet.count(2), (1, 0));
}

/// Messages from 5,000 senders reach a topic's subscribers despite loss. Each sender publishes
/// every three seconds on average, and then stops.
#[test]
fn five_thousand_senders_reach_the_subscribers_of_one_topic_under_loss() {
    const SENDERS: usize = 5_000;
    let setup = Setup {
        acquainted: false,
        region_members: 50,
        zone_children: 10,
        ..Setup::new(SENDERS, Config::lan(), 1)
    };
    let (mut fleet, mut rng) = (Fleet::new(setup, 50_000), Prng::new(1));
    fleet.world.settle(&[]);
    let (topic, subscribers) = (fleet.world.topic("logs"), [7, 8, 4_321]);
    for member in subscribers {
        fleet.world.subscribe(member, topic, Start::Live);
    }
    fleet.run(11_000);
    let digests = |fleet: &Fleet| fleet.world.stats(4_321).datagrams_received;
    let before = digests(&fleet);
    for _ in 0..3_000 {
        for sender in [(); 5].map(|()| rng.index(SENDERS)) {
            if !subscribers.contains(&sender) {
                fleet.send(sender, topic);
            }
        }
        fleet.run(3);
    }
    fleet.run(10_000);
    let counts = subscribers.map(|member| fleet.count(member));
    println!("{} messages: {counts:?}; {} datagrams", fleet.sent, digests(&fleet) - before);
    let delivered: u32 = counts.iter().map(|(got, _)| got).sum();
    assert!(counts.iter().all(|(got, lost)| u64::from(*got) + lost == u64::from(fleet.sent)));
    assert!(f64::from(delivered) >= 0.9999 * f64::from(3 * fleet.sent));
    assert!(digests(&fleet) - before < 4 * u64::from(fleet.sent));
}

#[test]
fn however_many_members_die_at_once_the_others_drop_them_within_twenty_seconds() {
    let sizes = [(60, 36), (33, 3), (20, 2), (12, 6), (300, 100)].into_iter().cycle();
    for seed in sweep(0..5, 0..10) {
        let (members, left) = sizes.clone().nth(seed as usize).unwrap();
        let setup = Setup { region_members: 0, ..Setup::new(members, Config::lan(), seed) };
        let mut fleet = Fleet::new(setup, 20_000);
        fleet.run(15_000);
        assert!(fleet.known_members().all(|known| known == members));
        for member in left..members {
            fleet.world.crash(member);
        }
        let mut most = Vec::new();
        for _ in 0..20 {
            fleet.run(1_000);
            most.extend(fleet.known_members().max());
        }
        let known: Vec<usize> = fleet.known_members().collect();
        assert_eq!(known, vec![left; left], "seed {seed}; the most in each second: {most:?}");
    }
}

#[test]
fn a_member_that_is_cut_off_does_not_keep_probing_its_whole_region() {
    const MEMBERS: usize = 200;
    let setup = Setup { region_members: 0, ..Setup::new(MEMBERS, Config::lan(), 1) };
    let mut fleet = Fleet::new(setup, 0);
    fleet.run(15_000);
    let before = fleet.world.stats(0).probes_sent;
    fleet.world.network.blocked.extend((1..MEMBERS).flat_map(|other| [(other, 0), (0, other)]));
    fleet.run(30_000);
    let probes = fleet.world.stats(0).probes_sent - before;
    assert!(probes < 15 * MEMBERS as u64, "{probes} probes");
}

#[test]
fn a_member_that_missed_a_failure_verdict_still_removes_the_dead_member() {
    for seed in sweep(0..2, 0..6) {
        let setup = Setup { region_members: 0, ..Setup::new(40, Config::lan(), seed) };
        let mut fleet = Fleet::new(setup, 0);
        fleet.run(15_000);
        fleet.world.crash(1);
        fleet.run(2_000);
        fleet.world.network.blocked.extend((1..40).map(|other| (other, 0)));
        while fleet.known_members().skip(1).any(|known| known == 40) {
            fleet.run(20);
        }
        fleet.world.network.blocked.clear();
        for member in 24..40 {
            fleet.world.leave(member, &mut fleet.received);
            fleet.world.crash(member);
        }
        fleet.run(20_000);
        assert_eq!(fleet.known_members().collect::<Vec<_>>(), [23; 23], "seed {seed}");
    }
}

/// The sides of a healed partition merge at once, because each was too small to declare agents
/// failed by quorum, which would delay their return.
#[test]
fn parts_of_a_region_that_declared_each_other_dead_merge_within_15_s_of_healing() {
    let mut fleet = Fleet::new(Setup { region_members: 0, ..Setup::new(30, Config::lan(), 1) }, 0);
    fleet.run(15_000);
    let pairs = (0..30).flat_map(|one| (0..30).map(move |other| (one, other)));
    fleet.world.network.blocked.extend(pairs.filter(|(one, other)| one / 5 != other / 5));
    fleet.run(20_000);
    assert_eq!(fleet.known_members().collect::<Vec<_>>(), [5; 30]);
    fleet.world.network.blocked.clear();
    fleet.run(15_000);
    assert_eq!(fleet.known_members().collect::<Vec<_>>(), [30; 30]);
}

#[test]
fn a_member_with_a_few_broken_links_removes_no_other_member_within_30_seconds() {
    let mut fleet = Fleet::new(Setup { region_members: 0, ..Setup::new(20, Config::lan(), 1) }, 0);
    fleet.run(15_000);
    fleet.world.network.blocked.extend((1..6).map(|other| (other, 0)));
    fleet.run(30_000);
    assert_eq!(fleet.world.node(0).unwrap().member_count(), 20);
}

#[test]
fn joining_a_full_region_is_reported_as_refused_on_both_sides_until_a_member_leaves() {
    let mut config = Config::lan();
    config.table.rows_max = 8;
    let setup = Setup { acquainted: false, region_members: 0, ..Setup::new(9, config, 1) };
    let mut fleet = Fleet::new(setup, 0);
    fleet.world.crash(8);
    fleet.run(15_000);
    let has_refused =
        |fleet: &Fleet| [0, 8].map(|it| fleet.world.node(it).unwrap().table().has_refused());
    fleet.world.restart(8);
    fleet.run(2_000);
    assert_eq!(has_refused(&fleet), [true; 2]);
    fleet.world.leave(3, &mut fleet.received);
    fleet.world.crash(3);
    fleet.run(80_000);
    assert_eq!(has_refused(&fleet), [false; 2]);
    assert!(fleet.known_members().all(|known| known == 8));
}

#[test]
fn a_new_member_counts_as_synchronized_only_once_it_has_every_live_members_row() {
    for (seed, loss_ppm, within_ms) in [(1, 0, 50), (2, 100_000, 9_000)] {
        let setup =
            Setup { acquainted: false, region_members: 0, ..Setup::new(300, Config::lan(), seed) };
        let mut fleet = Fleet::new(setup, loss_ppm);
        fleet.world.settle(&[]);
        fleet.run(2_000);
        fleet.world.crash(299);
        fleet.world.restart(299);
        fleet.run(10);
        let is_ready = |fleet: &Fleet| fleet.world.node(299).unwrap().table().knows_members();
        for _ in 0..within_ms {
            fleet.run(u64::from(!is_ready(&fleet)));
        }
        assert!(is_ready(&fleet), "seed {seed}");
        assert_eq!(fleet.world.node(299).unwrap().member_count(), 300, "seed {seed}");
    }
}
