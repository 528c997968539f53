//! A message reaches members that subscribed before it was sent, even if the sender did not know
//! yet; and a topic's last messages are kept for members that subscribe later.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::{
    Config, Event, Instant, Keep, Pattern, Rating, Sequence, Start, StreamId, TopicId,
};
use spinglass_sim::{Network, Observer, Setup, World};
use spinglass_testbed::sweep;

const MEMBERS: usize = 48;
const SENDER: usize = MEMBERS - 1;

/// For each member: the sequence numbers of the messages delivered, those of the retained messages
/// among them, and the count of packets reported as lost.
struct Got {
    numbers: Vec<Vec<u32>>,
    kept: Vec<Vec<u32>>,
    until: BTreeMap<(usize, StreamId), Sequence>,
    gaps: Vec<u64>,
}

impl Observer for Got {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                let number = message.payload.first_chunk().map(|bytes| u32::from_le_bytes(*bytes));
                self.numbers[member].extend(number);
                let until = self.until.get(&(member, message.stream));
                let is_kept = until.is_some_and(|until| message.last < *until);
                self.kept[member].extend(number.filter(|_| is_kept));
            }
            Event::Gap(gap) => self.gaps[member] += gap.packets,
            Event::Kept { stream, until } => {
                self.until.insert((member, *stream), *until);
            }
            _ => (),
        }
    }
}

/// A simulated test fleet of six regions in two zones, whose members know each other.
struct Fleet {
    world: World,
    topic: TopicId,
    got: Got,
    sent: u32,
}

impl Fleet {
    fn new(config: Config, loss_ppm: u32, seed: u64) -> Self {
        let mut setup = Setup::new(MEMBERS, config, seed);
        (setup.region_members, setup.zone_children) = (8, 3);
        let mut world = World::new(setup, Network { loss_ppm, ..Network::default() });
        let topic = world.topic("readings");
        let numbers = vec![Vec::new(); MEMBERS];
        let (kept, until) = (numbers.clone(), BTreeMap::new());
        let got = Got { numbers, kept, until, gaps: vec![0; MEMBERS] };
        let mut fleet = Self { world, topic, got, sent: 0 };
        fleet.run(15);
        fleet
    }

    fn run(&mut self, seconds: u64) {
        self.world.run(Duration::from_secs(seconds), &mut self.got);
    }

    /// Publishes `messages` numbered messages of `bytes` bytes each, 3 ms apart.
    fn send(&mut self, messages: u32, bytes: usize) {
        for _ in 0..messages {
            let mut message = vec![7; bytes];
            message[..4].copy_from_slice(&self.sent.to_le_bytes());
            self.sent += 1;
            self.world.publish(SENDER, self.topic, message, &mut self.got).unwrap();
            self.world.run(Duration::from_millis(3), &mut self.got);
        }
    }

    fn subscribe(&mut self, member: usize, start: Start) {
        self.world.subscribe(member, self.topic, start);
    }
}

#[test]
fn a_subscriber_gets_messages_sent_before_its_subscription_has_propagated() {
    for (seed, loss_ppm) in
        sweep(8..12, 0..20).map(|seed| (seed, if seed < 10 { 0 } else { 200_000 }))
    {
        let mut fleet = Fleet::new(Config::lan(), loss_ppm, seed);
        // One next to the sender, the others in other regions, near and far.
        let takers = [SENDER - 1, 1, 9, 10, 30];
        for member in &takers {
            fleet.subscribe(*member, Start::Live);
        }
        fleet.send(1, 40);
        fleet.run(20);
        for taker in takers {
            assert_eq!(fleet.got.numbers[taker], [0], "{taker}, seed {seed}, {loss_ppm} lost");
        }
        assert_eq!(fleet.got.gaps, [0; MEMBERS], "seed {seed}");
    }
}

/// On a slow stream with one or two subscribers, the loss of the first or last message is hard to
/// detect, since no other member may have seen it. All topics publish at once, so more streams go
/// idle than one gossip round can announce.
#[test]
fn no_subscriber_misses_the_first_or_last_message_of_a_slow_stream_under_loss() {
    const TOPICS: usize = 30;
    for seed in sweep(0..4, 0..12) {
        let mut fleet = Fleet::new(Config::lan(), 200_000, seed);
        let topics: Vec<TopicId> =
            (0..TOPICS).map(|at| fleet.world.topic(&format!("slow/{at}"))).collect();
        for (at, topic) in topics.iter().enumerate() {
            for taker in [at, at + 10] {
                fleet.world.subscribe(taker, *topic, Start::Live);
            }
        }
        fleet.run(10);
        for number in 0..6_u32 {
            for (at, topic) in topics.iter().enumerate() {
                let message = (at as u32 * 100 + number).to_le_bytes().to_vec();
                fleet.world.publish(MEMBERS - 1 - at % 7, *topic, message, &mut fleet.got).unwrap();
            }
            fleet.run(if seed % 2 == 0 { 7 } else { 1 });
        }
        fleet.run(20);
        for at in 0..TOPICS {
            for taker in [at, at + 10] {
                let of_topic = |it: &&u32| **it / 100 == at as u32;
                let got = fleet.got.numbers[taker].iter().filter(of_topic).map(|it| it % 100);
                assert!(got.eq(0..6), "{taker}, seed {seed}: {:?}", fleet.got.numbers[taker]);
            }
        }
        assert_eq!(fleet.got.gaps, [0; MEMBERS], "seed {seed}");
    }
}

#[test]
fn a_late_subscriber_gets_retained_messages_only_on_request() {
    for (seed, bytes) in [(1, 40), (2, 40), (3, 900), (4, 3_000), (5, 900)] {
        let loss_ppm = if seed % 2 == 0 { 100_000 } else { 0 };
        let mut fleet = Fleet::new(Config::lan(), loss_ppm, seed);
        fleet.subscribe(9, Start::Live);
        fleet.world.keep(SENDER, fleet.topic, Keep::Last(20));
        fleet.send(300, bytes);
        fleet.run(120);
        // In a region that takes the topic already, in one that does not, and in the sender's.
        let (late, live) = ([10, 33, SENDER - 1], [11, 34]);
        for member in &late {
            fleet.subscribe(*member, Start::Buffered);
        }
        for member in &live {
            fleet.subscribe(*member, Start::Live);
        }
        fleet.run(30);
        let last: Vec<u32> = (280..300).collect();
        let what = format!("seed {seed}, {bytes} bytes");
        for it in &late {
            assert_eq!(fleet.got.numbers[*it], last, "{it}, {what}");
        }
        for it in &late {
            assert_eq!(fleet.got.kept[*it], last, "{it}, {what}");
        }
        for it in &live {
            assert_eq!(fleet.got.numbers[*it], [0; 0], "{it}, {what}");
        }
        fleet.send(50, bytes);
        fleet.run(10);
        let whole: Vec<u32> = (280..350).collect();
        for it in &late {
            assert_eq!(fleet.got.numbers[*it], whole, "{it}, {what}");
        }
        for it in &live {
            assert_eq!(fleet.got.numbers[*it], whole[20..], "{it}, {what}");
        }
        assert_eq!(fleet.got.gaps, [0; MEMBERS], "{what}");
    }
}

/// A subscriber that asks again for retained messages gets them once more, also if it still holds
/// them, and also while new messages arrive.
#[test]
fn retained_messages_are_delivered_again_on_a_repeated_request() {
    for (seed, bytes) in [(1, 40), (2, 900), (3, 3_000), (4, 900)] {
        let loss_ppm = if seed % 2 == 0 { 100_000 } else { 0 };
        let mut fleet = Fleet::new(Config::lan(), loss_ppm, seed);
        let takers = [9, 10, 12, SENDER - 1];
        for member in &takers {
            fleet.subscribe(*member, Start::Live);
        }
        fleet.run(5);
        fleet.world.keep(SENDER, fleet.topic, Keep::Last(20));
        fleet.send(100, bytes);
        fleet.run(120);
        for member in &takers {
            fleet.subscribe(*member, Start::Buffered);
        }
        fleet.run(30);
        let once_more: Vec<u32> = (0..100).chain(80..100).collect();
        let what = format!("seed {seed}, {bytes} bytes");
        for taker in takers {
            assert_eq!(fleet.got.numbers[taker], once_more, "{taker}, {what}");
            assert_eq!(fleet.got.kept[taker], once_more[100..], "{taker}, {what}");
        }
        // Meanwhile, further messages are held for repair.
        fleet.send(50, bytes);
        fleet.subscribe(9, Start::Buffered);
        fleet.send(50, bytes);
        fleet.run(10);
        let mut then = fleet.got.numbers[9].split_off(once_more.len());
        assert!(!then.is_sorted(), "some are delivered again, {what}");
        then.sort_unstable();
        then.dedup();
        assert!(then.into_iter().filter(|number| *number >= 100).eq(100..200), "{what}");
        assert_eq!(fleet.got.gaps, [0; MEMBERS], "{what}");
    }
}

/// A member that unsubscribes and then subscribes again with `Start::Live` gets no retained
/// messages.
#[test]
fn a_new_subscription_after_unsubscribing_uses_its_own_start_position() {
    let mut fleet = Fleet::new(Config::lan(), 0, 1);
    fleet.subscribe(9, Start::Live);
    fleet.world.keep(SENDER, fleet.topic, Keep::Last(20));
    fleet.send(100, 40);
    fleet.run(120);
    fleet.subscribe(33, Start::Buffered);
    fleet.world.rate(33, fleet.topic, Rating::NONE);
    fleet.run(5);
    fleet.subscribe(33, Start::Live);
    fleet.world.rate(33, fleet.topic, Rating::ALL);
    fleet.run(30);
    assert_eq!(fleet.got.numbers[33], [0; 0]);
    fleet.send(5, 40);
    fleet.run(5);
    assert_eq!(fleet.got.numbers[33], [100, 101, 102, 103, 104]);
}

#[test]
fn retained_messages_survive_the_crash_of_some_of_their_holders() {
    for seed in sweep(0..2, 0..6) {
        let mut fleet = Fleet::new(Config::lan(), 0, seed);
        for member in 0..16 {
            fleet.subscribe(member, Start::Live);
        }
        fleet.run(5);
        fleet.world.keep(SENDER, fleet.topic, Keep::Last(100));
        fleet.send(200, 900);
        fleet.run(60);
        // Two of the eight members in the region that is asked crash, and the sender.
        for gone in [1, 4, SENDER] {
            fleet.world.crash(gone);
        }
        fleet.subscribe(17, Start::Buffered);
        fleet.run(30);
        let last: Vec<u32> = (100..200).collect();
        assert_eq!(fleet.got.numbers[17], last, "seed {seed}");
    }
}

#[test]
fn retained_messages_of_idle_topics_fill_at_most_half_of_the_packet_buffer() {
    let mut config = Config::lan();
    config.multicast.buffer_bytes_max = 256 << 10;
    let mut fleet = Fleet::new(config, 0, 1);
    let topics: Vec<TopicId> = (0..20).map(|at| fleet.world.topic(&format!("t{at}"))).collect();
    for topic in &topics {
        fleet.topic = *topic;
        fleet.subscribe(SENDER - 1, Start::Live);
        fleet.world.keep(SENDER, *topic, Keep::Last(1_000));
    }
    fleet.run(5);
    for topic in &topics {
        fleet.topic = *topic;
        fleet.send(40, 900);
        fleet.run(1);
    }
    assert_eq!(fleet.got.numbers[SENDER - 1].len(), 800);
    fleet.run(30);
    for member in [SENDER, SENDER - 1] {
        let buffered = fleet.world.stats(member).buffered_bytes;
        assert!((64 << 10..=128 << 10).contains(&buffered), "{buffered} bytes at {member}");
    }
    // The last messages are still there, the first ones are not.
    for topic in [topics[0], topics[19]] {
        fleet.topic = topic;
        fleet.subscribe(SENDER - 2, Start::Buffered);
    }
    fleet.run(30);
    let numbers = &fleet.got.numbers[SENDER - 2];
    assert_eq!(*numbers, (760..800).collect::<Vec<u32>>());
}

#[test]
fn a_busy_topic_does_not_evict_the_retained_message_of_another() {
    for busy_keeps in [0, 3] {
        let mut config = Config::lan();
        config.multicast.buffer_bytes_max = 256 << 10;
        let mut fleet = Fleet::new(config, 0, 1);
        let (setting, busy) = (fleet.topic, fleet.world.topic("busy"));
        fleet.world.keep(SENDER, setting, Keep::Last(1));
        fleet.world.keep(SENDER, busy, Keep::Last(busy_keeps));
        fleet.world.subscribe(SENDER - 1, busy, Start::Live);
        fleet.send(1, 900);
        fleet.run(15);
        fleet.topic = busy;
        fleet.send(600, 900);
        fleet.run(5);
        assert_eq!(fleet.got.numbers[SENDER - 1].len(), 600);
        fleet.world.subscribe(SENDER - 2, setting, Start::Buffered);
        fleet.run(15);
        assert_eq!(fleet.got.numbers[SENDER - 2], [0], "the busy topic retains {busy_keeps}");
    }
}

/// Under heavy loss, a stream's last packet is announced repeatedly: if the stream has few
/// subscribers, one may have missed all the early announcements.
#[test]
fn a_subscriber_that_was_briefly_cut_off_as_a_stream_ended_gets_its_last_message() {
    for seed in sweep(0..3, 0..10) {
        let mut fleet = Fleet::new(Config::lan(), 200_000, seed);
        let deaf = 17;
        for member in &[deaf, 30] {
            fleet.subscribe(*member, Start::Live);
        }
        fleet.run(10);
        fleet.send(300, 40);
        let blocked = (0..MEMBERS).filter(|other| *other != deaf).map(|other| (other, deaf));
        fleet.world.network.blocked.extend(blocked);
        fleet.send(1, 40);
        fleet.world.run(Duration::from_millis(4_500), &mut fleet.got);
        fleet.world.network.blocked.clear();
        fleet.run(10);
        for taker in [deaf, 30] {
            assert_eq!(fleet.got.numbers[taker].last(), Some(&300), "{taker}, seed {seed}");
        }
    }
}

impl Fleet {
    /// Creates `count` topics, on each of which the sender retains its last message.
    fn retaining_topics(&mut self, count: usize) -> Vec<TopicId> {
        let name = |at| self.world.name_topic(SENDER, &format!("many/{at}"));
        let topics: Vec<_> = (0..count).map(name).collect();
        for topic in &topics {
            self.world.keep(SENDER, *topic, Keep::Last(1));
        }
        topics
    }

    fn subscribe_to_all(&mut self, member: usize) {
        let pattern = Pattern::new("many/#").unwrap();
        self.world.subscribe_pattern(member, &pattern, Start::Buffered, Rating::ALL).unwrap();
    }

    fn send_to_each(&mut self, topics: &[TopicId]) {
        for topic in topics {
            self.topic = *topic;
            self.send(1, 40);
        }
    }

    /// Returns the number of published messages that `member` has not received.
    fn missing_at(&self, member: usize) -> usize {
        (0..self.sent).filter(|number| !self.got.numbers[member].contains(number)).count()
    }
}

/// A gossip digest lists only 18 streams, or fewer in small datagrams, so these topics need more
/// than one digest.
#[test]
fn a_later_subscriber_gets_the_retained_messages_of_hundreds_of_topics() {
    let cases = [(1, 19, 0, 1200), (2, 300, 0, 1200), (3, 100, 100_000, 1200), (4, 17, 0, 600)];
    for (seed, count, loss_ppm, datagram_bytes) in cases {
        let mut config = Config::lan();
        config.link.datagram_bytes = datagram_bytes;
        let mut fleet = Fleet::new(config, loss_ppm, seed);
        let topics = fleet.retaining_topics(count);
        fleet.send_to_each(&topics);
        fleet.run(30);
        // In the sender's region, and in another zone.
        let late = [SENDER - 1, 9];
        for member in late {
            fleet.subscribe_to_all(member);
        }
        fleet.run(20);
        assert_eq!(late.map(|member| fleet.missing_at(member)), [0, 0], "seed {seed}");
        assert_eq!(late.map(|member| fleet.got.numbers[member].len()), [count; 2], "seed {seed}");
    }
}

#[test]
fn retained_messages_that_were_sent_during_an_outage_arrive_after_it() {
    for (count, seconds) in [1, 40].into_iter().flat_map(|it| [3, 4, 8, 15].map(|s| (it, s))) {
        let mut fleet = Fleet::new(Config::lan(), 0, seconds);
        let (topics, cut_off) = (fleet.retaining_topics(count), SENDER - 1);
        fleet.subscribe_to_all(cut_off);
        fleet.run(5);
        fleet.send_to_each(&topics);
        fleet.run(15);
        let paths = (0..MEMBERS).flat_map(|other| [(other, cut_off), (cut_off, other)]);
        fleet.world.network.blocked.extend(paths);
        fleet.send_to_each(&topics);
        fleet.run(seconds);
        fleet.world.network.blocked.clear();
        fleet.run(60);
        let expected = (0, 2 * count);
        let got = (fleet.missing_at(cut_off), fleet.got.numbers[cut_off].len());
        assert_eq!(got, expected, "{count} topics, {seconds} s");
    }
}

/// The indices of two subscribers: one in the sender's region, and one in another zone.
const ESTABLISHED: [usize; 2] = [SENDER - 1, 9];

/// Starts a stream of 20 messages a second. The first `lost` messages reach no member.
fn start_with_loss(config: Config, lost: u32, seed: u64) -> Fleet {
    let mut fleet = Fleet::new(config, 0, seed);
    for member in ESTABLISHED {
        fleet.subscribe(member, Start::Live);
    }
    fleet.run(11);
    fleet.world.network.blocked.extend((0..SENDER).map(|other| (SENDER, other)));
    for number in 0..lost + 20 {
        if number == lost {
            fleet.world.network.blocked.clear();
        }
        fleet.send(1, 40);
        fleet.world.run(Duration::from_millis(47), &mut fleet.got);
    }
    fleet.run(3);
    fleet
}

/// A stream's first messages can be lost in practice, because members ignore a restarted sender
/// until they have accepted its new incarnation.
#[test]
fn subscribers_recover_the_first_messages_of_a_stream_that_reached_no_member() {
    for (seed, lost) in (0..).zip([13, 15, 18, 22, 26, 30]) {
        let fleet = start_with_loss(Config::lan(), lost, seed);
        assert_eq!(fleet.got.gaps, [0; MEMBERS], "seed {seed}");
        for member in ESTABLISHED {
            assert_eq!(fleet.got.numbers[member], Vec::from_iter(0..fleet.sent), "seed {seed}");
        }
    }
}

#[test]
fn lost_first_messages_are_reported_as_a_gap_once_the_sender_has_discarded_them() {
    // A sender that notices the loss holds its packets for up to this many rounds.
    for (seed, rounds) in (0..3).flat_map(|seed| [(seed, 20), (seed, 100)]) {
        let mut config = Config::lan();
        config.multicast.give_up_rounds_max = rounds;
        let fleet = start_with_loss(config, 50, seed);
        for member in ESTABLISHED {
            let missing = fleet.missing_at(member) as u64;
            assert!(missing > 0 || rounds > 20, "seed {seed}");
            assert!(fleet.got.numbers[member].is_sorted(), "seed {seed}");
            assert_eq!(fleet.got.gaps[member], missing, "seed {seed}");
        }
    }
}
