//! A member that sleeps most of the time gets all of a fast stream, and costs the others a bounded
//! amount of memory for a bounded time.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::time::Duration;

use spinglass_core::{Config, Event, Instant, Start, TopicId};
use spinglass_sim::{Network, Observer, Setup, World};
use spinglass_testbed::sweep;

const MEMBERS: usize = 12;
const SLEEPER: usize = MEMBERS - 1;
/// The size of the message published every `INTERVAL`. That makes 2.8 MB/s, which is eleven socket
/// buffers per second.
const BYTES: usize = 14_000;
const INTERVAL: Duration = Duration::from_millis(5);
const SOCKET_BYTES: usize = 256 << 10;

/// For each member, the number of messages delivered and the number of packets reported as lost.
#[derive(Default)]
struct Got {
    messages: [u64; MEMBERS],
    lost: [u64; MEMBERS],
    /// Delivery bursts at the pausing member: the time of the last burst, its number of messages,
    /// and the largest burst so far.
    at_once: (Instant, u64, u64),
}

impl Observer for Got {
    fn event(&mut self, at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(_) if member == SLEEPER => {
                self.messages[member] += 1;
                let (last, count, most) = self.at_once;
                let count = if last == at { count + 1 } else { 1 };
                self.at_once = (at, count, most.max(count));
            }
            Event::Message(_) => self.messages[member] += 1,
            Event::Gap(gap) => self.lost[member] += gap.packets,
            _ => (),
        }
    }
}

struct Group {
    world: World,
    topic: TopicId,
    got: Got,
    sent: u64,
    /// The most bytes that a healthy member has buffered.
    buffered: u64,
}

impl Group {
    fn new(seed: u64, buffer_bytes_max: usize) -> Self {
        let mut config = Config::lan();
        config.fixed_pace = true;
        config.link.datagram_bytes = 16_000;
        config.multicast.buffer_bytes_max = buffer_bytes_max;
        let mut world = World::new(Setup::new(MEMBERS, config, seed), Network::default());
        world.set_socket_bytes(SOCKET_BYTES);
        let topic = world.topic("fast");
        for member in 0..MEMBERS {
            world.subscribe(member, topic, Start::Live);
        }
        let mut group = Self { world, topic, got: Got::default(), sent: 0, buffered: 0 };
        group.world.run(Duration::from_secs(2), &mut group.got);
        group.send(1);
        group
    }

    fn send(&mut self, seconds: u32) {
        for _ in 0..seconds * 200 {
            self.world.publish(0, self.topic, vec![7; BYTES], &mut self.got).unwrap();
            self.sent += 1;
            self.world.run(INTERVAL, &mut self.got);
            self.buffered = self.buffered.max(self.world.stats(1).buffered_bytes);
        }
    }

    /// Publishes for `seconds` while member `SLEEPER` is paused 80 % of the time, and then lets it
    /// catch up.
    fn nap(&mut self, seconds: u32) {
        self.world.set_sleep(SLEEPER, 800_000);
        self.send(seconds);
        self.world.set_sleep(SLEEPER, 0);
        self.world.run(Duration::from_secs(10), &mut self.got);
        assert!(self.got.messages[1..SLEEPER].iter().all(|got| *got == self.sent));
    }
}

#[test]
fn a_member_that_pauses_briefly_misses_no_message() {
    for seed in sweep(0..1, 0..4) {
        let mut group = Group::new(seed, 32 << 20);
        group.nap(8);
        let got = (group.got.messages[SLEEPER], group.got.lost[SLEEPER]);
        assert_eq!(got, (group.sent, 0), "seed {seed}");
        group.world.run(Duration::from_secs(15), &mut group.got);
        assert_eq!(group.world.stats(1).buffered_bytes, 0, "seed {seed}");
    }
}

#[test]
fn a_lowered_buffer_limit_holds_while_a_member_is_paused() {
    let mut group = Group::new(1, 2 << 20);
    group.nap(4);
    group.world.block(SLEEPER, Duration::from_secs(3));
    group.nap(8);
    assert!(group.buffered <= 2 << 20, "{}", group.buffered);
    assert!(group.got.lost[SLEEPER] > 0, "the rest is a gap");
}

/// After a long pause, the oldest missed packets can't be repaired, and all newer ones wait until
/// those are declared lost. The pause is longer than the path's queue can cover.
#[test]
fn a_backlog_after_a_long_pause_is_delivered_in_batches_of_bounded_size() {
    let mut group = Group::new(1, 32 << 20);
    group.world.block(SLEEPER, Duration::from_secs(7));
    group.send(19);
    let (.., at_once) = group.got.at_once;
    assert!((100..=(8 << 20) / BYTES as u64 + 2).contains(&at_once), "{at_once}");
    assert!(group.got.lost[SLEEPER] > 0);
    assert!(group.got.messages[SLEEPER] > group.sent - 7 * 200, "{:?}", group.got.messages);
}

#[test]
fn a_member_with_a_backlog_larger_than_its_buffers_still_sends_its_own_messages() {
    // Whether the backlog outgrows the buffers depends on the order of the repairs.
    let most = (1..=3).map(publish_during_a_backlog).max().unwrap();
    assert!((40 << 20..=128 << 20).contains(&most), "{most}");
}

/// Checks that the sleeper's messages arrive, and returns the most bytes that it has buffered.
fn publish_during_a_backlog(seed: u64) -> u64 {
    let Group { mut world, topic, mut got, .. } = Group::new(seed, 32 << 20);
    world.block(SLEEPER, Duration::from_secs(3));
    let (mut own, mut buffered) = (0, 0);
    for tick in 0..9 * 200 {
        world.publish(0, topic, vec![7; 3 * BYTES], &mut got).unwrap();
        if tick > 3 * 200 {
            world.publish(SLEEPER, topic, vec![7; 100], &mut got).unwrap();
            own += 1;
        }
        world.run(INTERVAL, &mut got);
        buffered = buffered.max(world.stats(SLEEPER).buffered_bytes);
    }
    world.run(Duration::from_secs(1), &mut got);
    assert_eq!((got.messages[0], got.lost[0]), (own, 0), "seed {seed}");
    buffered
}

/// Streams 70 MB/s to six members while one stalls for 0.4 s. Returns three counts: the packets
/// lost at the stalled member, a healthy member's peak repairs per round, and its repairs refused
/// as over budget.
fn stand_still(repair_bytes_per_round: usize) -> (u64, u64, u64) {
    let mut config = Config::lan();
    config.link.datagram_bytes = 60_000;
    config.multicast.send_rate = 128 << 20;
    config.multicast.repair_bytes_per_round = repair_bytes_per_round;
    let mut world = World::new(Setup::new(6, config, 1), Network::default());
    let (topic, mut got) = (world.topic("fast"), Got::default());
    for member in 0..6 {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(2), &mut got);
    let (mut sent, mut most) = (0, 0);
    for round in 0..40 {
        if round == 10 {
            world.block(5, Duration::from_millis(400));
        }
        for _ in 0..100 {
            if round < 18 {
                world.publish(0, topic, vec![7; 70_000], &mut got).unwrap();
            }
            world.run(Duration::from_millis(1), &mut got);
        }
        let all = world.stats(1).repairs_sent;
        most = most.max(all - std::mem::replace(&mut sent, all));
    }
    (got.lost[5], most, world.stats(1).repairs_over_budget)
}

#[test]
fn a_small_group_retransmits_a_fast_streams_lost_packets_before_buffers_evict_them() {
    let (lost, most, _) = stand_still(Config::lan().multicast.repair_bytes_per_round);
    assert_eq!(lost, 0);
    // A measured round overlaps two of the member's.
    assert!(most * 10_000 <= 2 * (16 << 20) / 6, "{most}");
}

#[test]
fn a_configured_repair_budget_is_not_exceeded_even_for_a_fast_stream() {
    let (_, most, refused) = stand_still(250 << 10);
    assert!(refused > 0 && most * 10_000 <= 2 * (250 << 10), "{refused} refused, {most} sent");
}
