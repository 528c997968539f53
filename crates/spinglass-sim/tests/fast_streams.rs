//! A stream at full speed stays steady, also while members that forward it sleep.

use std::time::Duration;

use spinglass_core::{Config, Event, Instant, Start, TopicId};
use spinglass_sim::scenario::pace;
use spinglass_sim::{Blind, Machine, Network, Observer, Pipe, Setup, Thin, World};

/// The number of members in the test group. At this size, the forwarding tree has two forwarders
/// with eight children each.
const MEMBERS: usize = 25;
const SPEED: f64 = 0.05;
const TICK: Duration = Duration::from_millis(1);

/// For each member, the numbers of messages and of gap notices delivered.
#[derive(Default)]
struct Received([(u64, u64); MEMBERS]);

impl Observer for Received {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        self.0[member].0 += u64::from(matches!(event, Event::Message(_)));
        self.0[member].1 += u64::from(matches!(event, Event::Gap(_)));
    }
}

struct Group {
    world: World,
    topic: TopicId,
    subscribers: usize,
    received: Received,
    sent: u64,
}

/// Throughput, lag and repairs at the healthy subscribers during one period of publishing.
#[derive(Debug)]
struct Period {
    messages: u64,
    /// The largest number of messages by which a healthy subscriber lagged behind the publisher.
    lag: u64,
    /// The mean number of repairs and duplicate packets that a healthy subscriber received.
    repairs: u64,
}

impl Group {
    /// Creates a group in which each receiver has its own slow CPU. If only some members subscribe,
    /// the forwarding role rotates among them.
    fn new(seed: u64, subscribers: usize) -> Self {
        let mut setup = Setup::new(MEMBERS, Config::lan(), seed);
        setup.config.fixed_pace = false;
        // A switch keeps a burst in order.
        let network = Network { delay_max: Network::default().delay_min, ..Network::default() };
        let mut world = World::new(setup, network);
        world.set_socket_bytes(4 << 20);
        let topic = world.topic("fast");
        for member in 0..subscribers {
            world.subscribe(member, topic, Start::Live);
        }
        let mut received = Received::default();
        world.run(Duration::from_secs(3), &mut received);
        for member in 1..MEMBERS {
            world.share_machine([member], Machine { speed: SPEED, ..Machine::new(1) });
        }
        Self { world, topic, subscribers, received, sent: 0 }
    }

    fn healthy(&self, disturbed: &[usize]) -> Vec<usize> {
        (1..self.subscribers).filter(|member| !disturbed.contains(member)).collect()
    }

    /// Publishes as fast as possible for two seconds.
    fn publish(&mut self, disturbed: &[usize]) -> Period {
        self.publish_for(2_000, disturbed)
    }

    fn publish_for(&mut self, ticks: u32, disturbed: &[usize]) -> Period {
        let healthy = self.healthy(disturbed);
        let repairs = |world: &World| -> u64 {
            let stats = healthy.iter().map(|member| world.stats(*member));
            stats.map(|it| it.repairs_received + it.repairs_surplus + it.spread_surplus).sum()
        };
        let (sent, repaired, mut lag) = (self.sent, repairs(&self.world), 0);
        for _ in 0..ticks {
            while self.world.publish(0, self.topic, vec![7; 1_000], &mut self.received).is_ok() {
                self.sent += 1;
            }
            self.world.run(TICK, &mut self.received);
            lag = healthy.iter().map(|it| self.sent - self.received.0[*it].0).fold(lag, u64::max);
        }
        let repairs = (repairs(&self.world) - repaired) / healthy.len() as u64;
        Period { messages: self.sent - sent, lag, repairs }
    }
}

#[test]
fn a_publisher_at_full_speed_is_never_more_than_a_few_bursts_ahead_of_subscribers() {
    for seed in spinglass_testbed::seeds(0..1) {
        let mut group = Group::new(seed, MEMBERS);
        let periods = [(); 4].map(|()| group.publish(&[]));
        assert!(periods[1].messages > 5_000, "seed {seed}: {periods:?}");
        let is_steady = |it: &Period| it.lag < 1_000 && it.repairs < it.messages / 20;
        assert!(periods.iter().all(is_steady), "seed {seed}: {periods:?}");
    }
}

fn sleep(world: &mut World, member: usize) {
    world.set_sleep(member, 800_000);
}

/// Applies `disturb` to the `count` busiest forwarders, and asserts that throughput recovers. The
/// first period afterwards is not checked, since it repairs the packets that they failed to
/// forward.
fn assert_steady(subscribers: usize, count: usize, disturb: fn(&mut World, usize)) {
    for seed in spinglass_testbed::seeds(0..1) {
        let mut group = Group::new(seed, subscribers);
        let [_, calm] = [group.publish(&[]), group.publish(&[])];
        let mut members = group.healthy(&[]);
        members.sort_by_key(|member| group.world.stats(*member).packets_forwarded);
        let disturbed = members.split_off(members.len() - count);
        for member in &disturbed {
            disturb(&mut group.world, *member);
        }
        let [first, later] = [group.publish(&disturbed), group.publish(&disturbed)];
        let context = format!("seed {seed}: {calm:?}, then {first:?} and {later:?}");
        assert!(later.messages > calm.messages * 9 / 10, "{context}");
        assert!(later.lag < later.messages / 10, "{context}");
        assert!(later.repairs < later.messages / 20, "{context}");
        group.world.run(Duration::from_secs(2), &mut group.received);
        for member in group.healthy(&disturbed) {
            assert_eq!(group.received.0[member], (group.sent, 0), "{context}");
        }
    }
}

#[test]
fn a_fast_stream_is_routed_around_forwarders_that_sleep() {
    assert_steady(MEMBERS, MEMBERS / 4, sleep);
}

#[test]
fn a_fast_stream_is_routed_around_paused_members_when_the_forwarding_role_rotates() {
    assert_steady(MEMBERS - 1, MEMBERS / 4, sleep);
}

#[test]
fn a_fast_stream_is_routed_around_a_slow_forwarder() {
    assert_steady(MEMBERS, 1, |world, member| world.set_speed(member, SPEED / 2.0));
}

#[test]
fn a_fast_stream_keeps_its_rate_when_one_forwarder_becomes_slightly_slower() {
    assert_steady(MEMBERS, 1, |world, member| world.set_speed(member, SPEED * 0.85));
}

/// Healthy members lose no messages, although hostile members' requests exhaust the retransmission
/// budgets and the forwarders' small socket buffers overflow.
#[test]
fn healthy_members_have_no_gaps_when_30_percent_of_members_feign_overload() {
    for seed in spinglass_testbed::seeds(1..2) {
        let parameters = pace::Parameters {
            members: 32,
            senders: 1,
            stagger_seconds: 0.0,
            bytes: 1_024,
            multicast: false,
            cores: 0,
            speed: 0.01,
            socket_bytes: 212_992,
            network: pace::Conditions::default(),
            trouble: pace::Trouble { hostile: 0.3, ..pace::Trouble::default() },
            fall: None,
            offers: vec![0.0],
            seconds: 20,
            beside: pace::Beside::Nothing,
            seed,
        };
        let run = &pace::run(&parameters, &mut |_| ()).runs[0];
        assert!(
            run.gaps == 0 && run.untold == 0 && run.stall_seconds < 3.0,
            "seed {seed}: {run:?}"
        );
    }
}

#[test]
fn a_new_publisher_quickly_reaches_full_throughput_and_signs_large_batches() {
    for seed in spinglass_testbed::seeds(0..1) {
        let mut group = Group::new(seed, MEMBERS);
        for member in 1..MEMBERS {
            group.world.set_speed(member, 2.0 * SPEED);
        }
        let [_, early, _] = [100, 200, 200].map(|ticks| group.publish_for(ticks, &[]).messages);
        let before = group.world.stats(0).signatures_made;
        let steady = group.publish_for(1_000, &[]).messages;
        let per_burst = steady / (group.world.stats(0).signatures_made - before);
        let context =
            format!("seed {seed}: {early} early, {steady} a second, {per_burst} per burst");
        assert!(5 * early > steady * 3 / 4 && per_burst >= 90, "{context}");
    }
}

/// The member that forwards to the subscriber drops more consecutive packets than the subscriber
/// can track as missing.
#[test]
fn a_subscriber_on_a_link_far_slower_than_the_stream_receives_at_link_capacity() {
    let mut setup = Setup::new(2, Config::lan(), 0);
    setup.config.multicast.send_rate = 100_000_000;
    let mut world = World::new(setup, Network::default());
    let topic = world.topic("fast");
    world.subscribe(1, topic, Start::Live);
    world.run(Duration::from_secs(3), &mut Blind);
    let publish = |world: &mut World, ticks| {
        for _ in 0..ticks {
            while world.publish(0, topic, vec![7; 3_000], &mut Blind).is_ok() {}
            world.run(TICK, &mut Blind);
        }
        world.stats(1)
    };
    let before = publish(&mut world, 300);
    world.network.thin.insert(1, Thin { from: None, to: Some(Pipe::new(2_500_000, 64_000)) });
    let after = publish(&mut world, 5_000);
    let carried = after.packet_bytes_received - before.packet_bytes_received;
    let delivered = after.bytes_delivered - before.bytes_delivered;
    assert!(after.gaps > 0 && delivered > carried / 3, "{delivered} of {carried} bytes");
}

/// One member forwards to half of the subscribers. Either its uplink has half the bandwidth that
/// forwarding needs, or its downlink has two thirds of the stream's rate.
#[test]
fn a_steady_stream_is_routed_around_a_forwarder_with_a_narrow_link() {
    const PER_SECOND: u64 = 1_500;
    let pipe = |rate| Some(Pipe::new(rate, 64_000));
    for link in [Thin { from: pipe(6_000_000), to: None }, Thin { from: None, to: pipe(1_200_000) }]
    {
        let mut setup = Setup::new(17, Config::lan(), 0);
        setup.config.fixed_pace = false;
        let network = Network { delay_max: Network::default().delay_min, ..Network::default() };
        let mut world = World::new(setup, network);
        let topic = world.topic("steady");
        for member in 0..17 {
            world.subscribe(member, topic, Start::Live);
        }
        world.run(Duration::from_secs(5), &mut Blind);
        let mut healthy: Vec<usize> = (1..17).collect();
        for step in 0..800 {
            if step == 200 {
                healthy.sort_by_key(|member| world.stats(*member).packets_forwarded);
                world.network.thin.insert(healthy.pop().unwrap(), link.clone());
            }
            for _ in 0..PER_SECOND / 100 {
                let _refused = world.publish(0, topic, vec![7; 1_000], &mut Blind);
            }
            world.run(10 * TICK, &mut Blind);
        }
        let least = healthy.iter().map(|it| world.stats(*it).messages_delivered).min().unwrap();
        assert!(least > 7 * PER_SECOND, "{link:?}: {least} messages in 8 s");
    }
}
