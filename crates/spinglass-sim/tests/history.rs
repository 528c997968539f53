//! The history: an outage loses nothing that a running publisher still holds.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::rules::{ActionPattern, Effect, NamePattern, Policy, Rule};
use spinglass_core::{
    Config, Event, Instant, Pattern, Prng, PublishError, Rating, Start, StreamId, TopicId,
};
use spinglass_sim::papers::Papers;
use spinglass_sim::{Network, Observer, Pipe, Setup, Thin, World};
use spinglass_testbed::sweep;

const BYTES: usize = 32 << 20;
const AGE: Duration = Duration::from_secs(900);
const STEP: Duration = Duration::from_millis(100);
const S: Duration = Duration::from_secs(1);

/// The events that one member has received.
#[derive(Debug, Default)]
struct Inbox {
    /// The numbers of the messages, and when the last one came.
    numbers: Vec<u32>,
    last_at: Instant,
    last_of_stream: BTreeMap<StreamId, u32>,
    gaps: u64,
}

#[derive(Debug, Default)]
struct Inboxes(BTreeMap<usize, Inbox>);

impl Observer for Inboxes {
    fn event(&mut self, at: Instant, member: usize, _: u64, event: &Event) {
        let inbox = self.0.entry(member).or_default();
        match event {
            Event::Message(message) => {
                let number = u32::from_le_bytes(*message.payload.first_chunk().unwrap());
                let is_whole = message.payload[4..].iter().all(|it| *it == number as u8);
                assert!(is_whole, "{member} got message {number} with another one's bytes");
                let before = inbox.last_of_stream.insert(message.stream, number);
                assert!(before < Some(number), "{member} got {number} after {before:?}");
                inbox.numbers.push(number);
                inbox.last_at = at;
            }
            Event::Gap(_) => inbox.gaps += 1,
            _ => (),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Topics {
    One,
    /// Each message has a topic of its own.
    Fresh,
}

struct Fleet {
    world: World,
    inboxes: Inboxes,
    topics: Topics,
    message_bytes: usize,
    /// The publisher of each message so far.
    sent: Vec<usize>,
}

impl Fleet {
    /// A fleet whose members keep histories of `bytes`. `region` is the size of its regions, or 0.
    fn new((members, region): (usize, usize), bytes: usize, topics: Topics, seed: u64) -> Self {
        let mut setup = Setup::new(members, Config::lan(), seed);
        setup.region_members = region;
        Self::of(setup, bytes, topics)
    }

    fn of(setup: Setup, bytes: usize, topics: Topics) -> Self {
        let members = setup.members;
        let mut world = World::new(setup, Network::default());
        (0..members).for_each(|member| world.keep_history(member, bytes, AGE));
        Self { world, inboxes: Inboxes::default(), topics, message_bytes: 40, sent: Vec::new() }
    }

    /// Subscribes members to all messages, and waits until that is known.
    fn subscribe(&mut self, members: impl IntoIterator<Item = usize>) {
        for member in members {
            if self.topics == Topics::One {
                let topic = self.world.name_topic(member, "orders");
                self.world.subscribe(member, topic, Start::Live);
            } else {
                let pattern = Pattern::new("orders/#").unwrap();
                self.world.subscribe_pattern(member, &pattern, Start::Live, Rating::ALL).unwrap();
            }
        }
        self.wait(15 * S);
    }

    fn wait(&mut self, time: Duration) {
        self.world.run(time, &mut self.inboxes);
    }

    fn topic(&mut self, publisher: usize) -> TopicId {
        let text = match self.topics {
            Topics::One => "orders".into(),
            Topics::Fresh => format!("orders/{}", self.sent.len()),
        };
        self.world.name_topic(publisher, &text)
    }

    fn publish(&mut self, publisher: usize) {
        let mut payload = u32::try_from(self.sent.len()).unwrap().to_le_bytes().to_vec();
        payload.resize(self.message_bytes.max(4), self.sent.len() as u8);
        let (topic, payload) = (self.topic(publisher), bytes::Bytes::from(payload));
        while let Err(error) =
            self.world.publish(publisher, topic, payload.clone(), &mut self.inboxes)
        {
            assert!(matches!(error, PublishError::Full { .. }), "{error}");
            self.wait(Duration::from_millis(1));
        }
        self.sent.push(publisher);
    }

    /// Lets each of `publishers` send ten messages a second.
    fn talk(&mut self, publishers: &[usize], time: Duration) {
        for _ in 0..time.as_millis() / STEP.as_millis() {
            publishers.iter().for_each(|publisher| self.publish(*publisher));
            self.wait(STEP);
        }
    }

    fn cut_off(&mut self, members: &[usize]) {
        self.world.network.parts =
            (0..self.world.len()).map(|it| members.contains(&it).into()).collect();
    }

    fn heal(&mut self) {
        self.world.network.parts.clear();
    }

    /// The messages of others that a member lacks.
    fn missing(&mut self, member: usize) -> Vec<u32> {
        let mut got = self.inboxes.0.entry(member).or_default().numbers.clone();
        got.sort_unstable();
        assert!(got.windows(2).all(|it| it[0] < it[1]), "{member} got a message twice");
        let owed = (0..).zip(&self.sent).filter(|(_, publisher)| **publisher != member);
        owed.map(|(number, _)| number).filter(|it| got.binary_search(it).is_err()).collect()
    }

    /// Waits until members have all messages, without a gap, and returns how long that took.
    fn complete(&mut self, members: &[usize], what: &str) -> Duration {
        let waits = (0..600).take_while(|_| {
            let is_complete = members.iter().all(|member| self.missing(*member).is_empty());
            self.wait(STEP * u32::from(!is_complete));
            !is_complete
        });
        let took = STEP * u32::try_from(waits.count()).unwrap();
        for member in members {
            let (missing, gaps) = (self.missing(*member), self.inboxes.0[member].gaps);
            let (count, first) = (missing.len(), missing.first());
            assert!(
                count == 0 && gaps == 0,
                "{what}: {member} lacks {count} from {first:?}, {gaps} gaps"
            );
        }
        (0..self.world.len())
            .filter_map(|it| self.world.node(it))
            .for_each(|it| it.check_invariants());
        took
    }

    fn calls(&self, member: usize) -> u64 {
        self.world.node(member).unwrap().limit_stats().history_calls
    }
}

/// Cuts `side` off while member 0 publishes, and stops publishing before the network returns.
fn outage(fleet: (usize, usize), side: &[usize], seconds: u32, topics: Topics) {
    let what = format!("{fleet:?}, {side:?} for {seconds} s, {topics:?}");
    let mut fleet = Fleet::new(fleet, BYTES, topics, seconds.into());
    let all: Vec<usize> = (1..fleet.world.len()).collect();
    fleet.subscribe(all.clone());
    fleet.talk(&[0], 3 * S);
    fleet.cut_off(side);
    fleet.talk(&[0], seconds * S / 2);
    fleet.wait(seconds * S / 2);
    fleet.heal();
    let took = fleet.complete(&all, &what);
    println!("{what}: {took:?}");
    assert!(took <= 5 * S, "{what}: {took:?}");
    fleet.talk(&[0], 3 * S);
    fleet.complete(&all, &what);
}

fn outages(fleet: (usize, usize), side: &[usize]) {
    for seconds in [1, 3, 6, 20, 120] {
        [Topics::One, Topics::Fresh].into_iter().for_each(|it| outage(fleet, side, seconds, it));
    }
}

#[test]
fn a_subscriber_that_was_cut_off_gets_everything_from_a_publisher_that_is_quiet_again() {
    outages((3, 0), &[2]);
}

#[test]
fn a_publisher_that_was_cut_off_reaches_all_subscribers_afterwards() {
    outages((6, 3), &[0]);
}

#[test]
fn a_site_that_was_cut_off_gets_everything() {
    outages((6, 3), &[3, 4, 5]);
}

#[test]
fn both_parts_of_a_split_region_get_everything() {
    outages((8, 0), &[5, 6, 7]);
}

#[test]
fn a_publisher_that_starts_during_an_outage_in_another_region_is_found() {
    for side in [&[5][..], &[3, 4, 5], &[0]] {
        let mut fleet = Fleet::new((6, 3), BYTES, Topics::Fresh, 1);
        fleet.subscribe([5]);
        fleet.cut_off(side);
        fleet.wait(5 * S);
        fleet.talk(&[0], S);
        fleet.wait(30 * S);
        fleet.heal();
        fleet.complete(&[5], &format!("{side:?}"));
    }
}

#[test]
fn a_site_that_is_cut_off_again_while_it_catches_up_loses_nothing() {
    for connected in [600, 1200, 1800] {
        let mut fleet = Fleet::new((6, 3), BYTES, Topics::Fresh, 1);
        fleet.world.network.delay_min = Duration::from_millis(40);
        fleet.world.network.delay_max = Duration::from_millis(41);
        fleet.subscribe(3..6);
        fleet.talk(&[0], 3 * S);
        for _ in 0..2 {
            fleet.cut_off(&[3, 4, 5]);
            fleet.talk(&[0], 30 * S);
            fleet.heal();
            fleet.talk(&[0], Duration::from_millis(connected));
        }
        fleet.complete(&[3, 4, 5], &format!("connected for {connected} ms"));
    }
}

/// Member 3 has missed messages that only publisher 0 holds, and gets its new ones through others.
fn unable_to_call(fleet: (usize, usize)) -> Fleet {
    let mut fleet = Fleet::new(fleet, BYTES, Topics::One, 1);
    fleet.subscribe(1..fleet.world.len());
    fleet.talk(&[0], S);
    fleet.cut_off(&[3]);
    fleet.talk(&[0], 20 * S);
    fleet.world.network.blocked.insert((3, 0));
    fleet
}

#[test]
fn what_a_publisher_alone_had_is_a_gap_within_seconds_if_it_has_died_or_cannot_be_called() {
    for (size, has_died) in [((4, 0), true), ((6, 3), true), ((4, 0), false), ((6, 3), false)] {
        let mut fleet = unable_to_call(size);
        if has_died {
            fleet.world.crash(0);
            fleet.wait(S / 2);
        }
        fleet.heal();
        if has_died {
            fleet.wait(12 * S);
        } else {
            // Its calls may have backed off to two a second.
            fleet.talk(&[0], 14 * S);
        }
        let (inbox, last) = (&fleet.inboxes.0[&3], fleet.sent.len() as u32 - 1);
        assert!(
            inbox.gaps > 0 && inbox.numbers.last() >= Some(&(last - 5)),
            "{size:?}, {has_died}: {inbox:?}"
        );
    }
}

/// Only the later of publisher 0's last two messages has left it before it is cut off.
fn cut_off_after_a_loss(fleet: (usize, usize)) -> Fleet {
    let mut fleet = Fleet::new(fleet, BYTES, Topics::One, 1);
    fleet.subscribe([1, 3]);
    fleet.talk(&[0], 3 * S);
    fleet.cut_off(&[0]);
    fleet.publish(0);
    fleet.wait(Duration::from_millis(2));
    fleet.heal();
    fleet.world.network.blocked.extend((1..fleet.world.len()).map(|it| (it, 0)));
    fleet.publish(0);
    fleet.wait(Duration::from_millis(3));
    fleet.cut_off(&[0]);
    fleet.world.network.blocked.clear();
    fleet
}

#[test]
fn a_publisher_that_is_cut_off_while_its_packets_are_missing_is_waited_for() {
    for size in [(4, 0), (6, 3)] {
        let mut fleet = cut_off_after_a_loss(size);
        fleet.wait(120 * S);
        assert_eq!(fleet.missing(3), [30, 31]);
        fleet.heal();
        fleet.complete(&[1, 3], &format!("{size:?}"));
    }
}

#[test]
fn the_wait_for_a_silent_publisher_ends_with_its_restart_or_its_historys_age() {
    for restarts in [true, false] {
        let mut fleet = cut_off_after_a_loss((4, 0));
        fleet.world.crash(0);
        fleet.heal();
        fleet.wait(20 * S);
        if restarts {
            fleet.world.restart(0);
            fleet.world.keep_history(0, BYTES, AGE);
        }
        fleet.wait(if restarts { 15 * S } else { AGE });
        assert_eq!((fleet.missing(3), fleet.inboxes.0[&3].gaps), (vec![30], 1), "{restarts}");
    }
}

#[test]
fn the_link_of_a_returning_site_carries_the_missed_messages_at_most_twice() {
    for topics in [Topics::One, Topics::Fresh] {
        let mut fleet = Fleet::new((23, 20), BYTES, topics, 1);
        let (site, network) = (Vec::from_iter(0..20), &mut fleet.world.network);
        (network.delay_min, network.delay_max) = (STEP / 10, STEP / 9);
        fleet.message_bytes = 1000;
        fleet.subscribe(site.clone());
        fleet.talk(&[22], 3 * S);
        fleet.cut_off(&site);
        fleet.talk(&[22], 40 * S);
        let sent = |fleet: &Fleet| -> u64 {
            (20..23).map(|it| fleet.world.node(it).unwrap().stats().bytes_sent).sum()
        };
        let before = sent(&fleet);
        fleet.heal();
        let took = fleet.complete(&site, "a site of 20");
        let times = (sent(&fleet) - before) as f64 / (400.0 * 1100.0);
        println!("{topics:?}: {times:.2} times, in {took:?}");
        // Each member lists every topic, with its name.
        assert!(
            times <= if topics == Topics::One { 2.0 } else { 6.0 } && took <= 6 * S,
            "{topics:?}: {times:.2} times, in {took:?}"
        );
    }
}

#[test]
fn random_outages_on_lossy_networks_lose_nothing() {
    for seed in sweep(0..6, 0..300) {
        let rng = &mut Prng::new(seed);
        let (members, region) = (3 + rng.index(8), [0, 0, 2, 3, 4][rng.index(5)]);
        let topics = [Topics::One, Topics::Fresh][rng.index(2)];
        let mut fleet = Fleet::new((members, region), BYTES, topics, seed);
        let (all, publishers) = (Vec::from_iter(0..members), [0, 1 + rng.index(members - 1)]);
        let delay = Duration::from_millis([0, 0, 10, 40][rng.index(4)]);
        let network = &mut fleet.world.network;
        (network.delay_min, network.delay_max) =
            (network.delay_min + delay, network.delay_max + delay);
        network.loss_ppm = [0, 0, 10_000, 50_000][rng.index(4)];
        let mut what =
            format!("seed {seed}: {members}/{region}, {topics:?}, {delay:?}, {}", network.loss_ppm);
        fleet.subscribe(all.clone());
        for _ in 0..2 {
            fleet.talk(&publishers, S * rng.below(15) as u32);
            let one = rng.index(members);
            let is_of_site = |it: &usize| region > 0 && it / region == one / region;
            let side: Vec<usize> = match rng.index(3) {
                0 => vec![one],
                1 if region > 0 => all.iter().copied().filter(is_of_site).collect(),
                _ => all.iter().copied().filter(|_| rng.index(2) == 0).collect(),
            };
            let longest = [5, 15, 60][rng.index(3)];
            let time = Duration::from_millis(rng.below(longest * 1000));
            what += &format!(", {side:?} for {time:?}");
            fleet.cut_off(&side);
            fleet.talk(&publishers, time);
            fleet.heal();
        }
        fleet.talk(&publishers, S * rng.below(3) as u32);
        fleet.complete(&all, &what);
    }
}

#[test]
fn a_full_history_is_fetched_within_two_seconds_on_a_local_network() {
    let mut fleet = Fleet::new((4, 0), BYTES, Topics::One, 1);
    fleet.message_bytes = 64 << 10;
    fleet.subscribe([1, 2, 3]);
    fleet.talk(&[0], S);
    fleet.cut_off(&[3]);
    fleet.talk(&[0], 40 * S);
    fleet.wait(15 * S);
    fleet.heal();
    let (before, waits) = (fleet.inboxes.0[&3].numbers.len(), 0..50);
    waits.take_while(|_| (fleet.wait(STEP), fleet.inboxes.0[&3].numbers.len() == before).1).count();
    let took = fleet.complete(&[3], "25 MiB");
    assert!(took <= 2 * S, "{took:?}");
}

#[test]
fn what_the_history_has_dropped_is_a_gap_at_once_and_the_rest_arrives() {
    for (topics, bytes) in [(Topics::One, 64 << 10), (Topics::Fresh, 256 << 10)] {
        let mut fleet = Fleet::new((3, 0), bytes, topics, 1);
        fleet.subscribe([1, 2]);
        fleet.talk(&[0], S);
        fleet.cut_off(&[2]);
        fleet.talk(&[0], 40 * S);
        fleet.heal();
        fleet.talk(&[0], 3 * S);
        let missing = fleet.missing(2);
        assert_eq!(missing.first(), Some(&10), "{topics:?}");
        assert!(
            missing.last() < Some(&380) && fleet.inboxes.0[&2].gaps > 0,
            "{topics:?}: {missing:?}"
        );
    }
}

#[test]
fn an_outage_beyond_the_historys_age_is_a_gap_also_on_topics_that_stay_quiet() {
    for topics in [Topics::One, Topics::Fresh] {
        let mut fleet = Fleet::new((3, 0), BYTES, topics, 1);
        fleet.world.keep_history(0, BYTES, 10 * S);
        fleet.subscribe([1, 2]);
        fleet.talk(&[0], S);
        fleet.cut_off(&[2]);
        fleet.talk(&[0], S);
        fleet.wait(60 * S);
        fleet.heal();
        fleet.wait(10 * S);
        assert_eq!(fleet.inboxes.0[&2].gaps, if topics == Topics::One { 1 } else { 10 });
    }
}

#[test]
fn a_publisher_that_hears_nobody_is_waited_for_although_some_of_its_packets_arrive() {
    let mut fleet = Fleet::new((3, 2), BYTES, Topics::One, 1);
    fleet.subscribe([1, 2]);
    fleet.talk(&[0], 3 * S);
    fleet.world.network.blocked.extend([(1, 0), (2, 0)]);
    for _ in 0..6 {
        fleet.cut_off(&[0]);
        fleet.talk(&[0], 10 * S);
        fleet.heal();
        fleet.talk(&[0], STEP);
    }
    fleet.world.network.blocked.clear();
    fleet.complete(&[1, 2], "one way");
}

#[test]
fn a_bulk_transfer_does_not_erase_the_messages_of_a_quiet_topic() {
    let mut fleet = Fleet::new((3, 0), 1 << 20, Topics::One, 1);
    fleet.subscribe([2]);
    fleet.cut_off(&[2]);
    fleet.talk(&[0], 2 * S);
    let bulk = fleet.world.name_topic(0, "bulk");
    for _ in 0..200 {
        fleet.world.publish(0, bulk, vec![0; 50_000], &mut fleet.inboxes).unwrap();
        fleet.wait(STEP);
    }
    fleet.heal();
    fleet.complete(&[2], "beside bulk");
}

#[test]
fn a_history_returns_its_memory_after_its_age_and_an_idle_fleet_makes_no_calls() {
    let mut fleet = Fleet::new((6, 3), BYTES, Topics::Fresh, 1);
    fleet.world.keep_history(0, BYTES, 60 * S);
    fleet.subscribe(1..6);
    fleet.talk(&[0], 30 * S);
    let bytes = |fleet: &Fleet| fleet.world.node(0).unwrap().limit_stats().history_bytes;
    let calls = |fleet: &Fleet| (1..6).map(|member| fleet.calls(member)).sum::<u64>();
    let (full, before) = (bytes(&fleet), calls(&fleet));
    fleet.wait(45 * S);
    assert!((full / 3..full * 2 / 3).contains(&bytes(&fleet)));
    fleet.wait(16 * S);
    assert!(bytes(&fleet) < 10_000 && calls(&fleet) == before, "{} bytes", bytes(&fleet));
}

#[test]
fn a_member_that_returns_calls_only_the_publishers_of_its_topics() {
    let mut fleet = Fleet::new((40, 10), BYTES, Topics::One, 1);
    fleet.subscribe([39]);
    fleet.cut_off(&[39]);
    fleet.talk(&[0, 11, 22], S);
    for member in 1..9 {
        let other = fleet.world.name_topic(member, "other");
        fleet.world.publish(member, other, vec![0; 4], &mut fleet.inboxes).unwrap();
    }
    fleet.wait(30 * S);
    let before = fleet.calls(39);
    fleet.heal();
    fleet.complete(&[39], "one of 40");
    fleet.wait(30 * S);
    // A notice is sent five times, and begins again when its sender rejoins.
    assert!((3..=3 * 8).contains(&(fleet.calls(39) - before)), "{}", fleet.calls(39) - before);
}

#[test]
fn a_subscriber_behind_a_link_that_is_too_slow_does_not_trail_the_history() {
    for seed in spinglass_testbed::seeds(1..6) {
        let mut fleet = Fleet::new((5, 0), BYTES, Topics::One, seed);
        fleet.message_bytes = 20_000;
        fleet.subscribe(1..5);
        fleet
            .world
            .network
            .thin
            .insert(4, Thin { from: None, to: Some(Pipe::new(125_000, 20_000)) });
        fleet.message_bytes = 1000;
        for _ in 0..1200 {
            (0..20).for_each(|_| fleet.publish(0));
            fleet.wait(STEP);
        }
        let newest = fleet.inboxes.0[&4].numbers.last().unwrap();
        let lag = STEP * (fleet.sent.len() as u32 - newest) / 20;
        assert!(lag < 30 * S && fleet.inboxes.0[&4].gaps > 0, "{lag:?}");
        fleet.complete(&[1, 2, 3], "the others");
    }
}

#[test]
fn a_subscription_gets_nothing_from_before_its_start_in_a_catch_up() {
    let mut fleet = Fleet::new((3, 0), BYTES, Topics::Fresh, 1);
    fleet.subscribe([1]);
    fleet.talk(&[0], 5 * S);
    fleet.cut_off(&[2]);
    fleet.talk(&[0], 5 * S);
    fleet.wait(S);
    fleet.subscribe([2]);
    fleet.talk(&[0], S);
    fleet.wait(15 * S);
    fleet.heal();
    fleet.wait(15 * S);
    assert_eq!(fleet.missing(2), Vec::from_iter(0..100));
}

/// The subscriber reads the start of one message before it learns that earlier ones are its due.
#[test]
fn a_subscription_that_goes_back_inside_a_large_message_gets_whole_messages() {
    for seed in sweep(0..40, 0..1000) {
        let mut fleet = Fleet::new((3, 0), BYTES, Topics::One, seed);
        fleet.message_bytes = 5_000 + 997 * (seed as usize % 40);
        fleet.subscribe([1]);
        fleet.talk(&[0], 2 * S);
        fleet.cut_off(&[2]);
        fleet.talk(&[0], 2 * S);
        let (topic, first) = (fleet.world.name_topic(2, "orders"), fleet.sent.len() as u32);
        fleet.world.subscribe(2, topic, Start::Live);
        fleet.talk(&[0], S + STEP * (seed % 30) as u32);
        fleet.world.network.loss_ppm = 200_000;
        fleet.heal();
        fleet.talk(&[0], 5 * S);
        fleet.wait(20 * S);
        assert!(fleet.missing(2).last() < Some(&first), "seed {seed}: {:?}", fleet.missing(2));
    }
}

#[test]
fn a_publisher_serves_from_its_history_only_what_the_rules_let_a_member_read() {
    let what = ["join /**", "write * in /**", "publish orders/**", "subscribe orders/3"];
    let who = vec![NamePattern::parse("spiffe://sim.example/**").unwrap()];
    let what = what.map(|it| ActionPattern::parse(it).unwrap()).into();
    let mut setup = Setup::new(3, Config::lan(), 1);
    let policy = Policy::new(vec![Rule { effect: Effect::Allow, who, what }]).unwrap();
    setup.papers = Some(Papers { policy: Some(policy), ..Papers::default() });
    let mut fleet = Fleet::of(setup, BYTES, Topics::Fresh);
    fleet.subscribe([2]);
    fleet.cut_off(&[2]);
    fleet.talk(&[0], S);
    fleet.wait(30 * S);
    fleet.heal();
    fleet.wait(20 * S);
    let served = fleet.world.node(0).unwrap().limit_stats().history_packets_sent;
    assert_eq!((&fleet.inboxes.0[&2].numbers[..], served), (&[3][..], 1));
}

#[test]
fn idle_members_send_few_digests_only_if_they_keep_histories() {
    let digests = |with_history: usize| {
        let mut world = World::new(Setup::new(4, Config::lan(), 1), Network::default());
        let topic = world.topic("orders");
        (0..with_history).for_each(|member| world.keep_history(member, BYTES, AGE));
        (0..4).for_each(|member| world.subscribe(member, topic, Start::Live));
        let [before, after] = [(); 2].map(|()| {
            world.run(60 * S, &mut Inboxes::default());
            world.stats(0).digests_sent
        });
        after - before
    };
    let (with, without) = (digests(4), digests(0));
    assert!(with <= 13 && without >= 590, "{with} and {without} a minute");
}

/// A member that announces no history is how one older than 0.1.4 looks.
#[test]
fn an_outdated_member_is_refused_until_it_restarts_upgraded() {
    const OLD: usize = 3;
    let mut world = World::new(Setup::new(4, Config::lan(), 1), Network::default());
    let mut inboxes = Inboxes::default();
    for member in 0..OLD {
        world.keep_history(member, BYTES, AGE);
    }
    world.run(120 * S, &mut inboxes);
    for member in 0..OLD {
        let node = world.node(member).unwrap();
        assert_eq!((node.member_count(), node.outdated_members().count()), (3, 1));
    }

    world.crash(OLD);
    world.restart(OLD);
    world.keep_history(OLD, BYTES, AGE);
    world.run(120 * S, &mut inboxes);
    for member in 0..=OLD {
        let node = world.node(member).unwrap();
        assert_eq!((node.member_count(), node.outdated_members().count()), (4, 0));
    }
}
