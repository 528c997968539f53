//! Machines whose processors members share, full sockets, and thin links.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::time::Duration;

use spinglass_core::{Config, Dissemination, Event, Instant, Start, TopicId};
use spinglass_sim::check::payload;
use spinglass_sim::{Blind, Machine, Network, Observer, Pipe, Setup, Thin, World};

const MEMBERS: usize = 8;
const BYTES: usize = 1000;

/// Counts the messages delivered to each member.
#[derive(Default)]
struct Received([u64; MEMBERS]);

impl Observer for Received {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        self.0[member] += u64::from(matches!(event, Event::Message(_)));
    }
}

fn group(network: Network) -> (World, TopicId) {
    let mut config = Config::lan();
    // Nothing holds these packets back: IP multicast has no congestion window.
    (config.fixed_pace, config.multicast.dissemination) = (true, Dissemination::Multicast);
    let mut world = World::new(Setup::new(MEMBERS, config, 7), network);
    let topic = world.topic("machines");
    for member in 0..MEMBERS {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(1), &mut Blind);
    (world, topic)
}

/// Publishes `per_tick` messages per millisecond from member 0, for one simulated second.
fn second(world: &mut World, topic: TopicId, per_tick: u64, received: &mut Received) {
    for index in 0..1000 * per_tick {
        world.publish(0, topic, payload(0, 1, index, BYTES), received).unwrap();
        if (index + 1).is_multiple_of(per_tick) {
            world.run(Duration::from_millis(1), received);
        }
    }
}

#[test]
fn members_on_one_machine_share_its_processor_fairly() {
    let (mut world, topic) = group(Network::default());
    // Each millisecond brings three messages and a quarter of a signature. The processor of seven
    // members does about a third of that work.
    world.share_machine([0], Machine::new(1));
    world.share_machine(1..MEMBERS, Machine { speed: 0.05, ..Machine::new(1) });
    let mut received = Received::default();
    second(&mut world, topic, 3, &mut received);
    let others = &received.0[1..];
    let (least, most) = (others.iter().min().unwrap(), others.iter().max().unwrap());
    assert!((700..1400).contains(most), "a third of 3,000: {:?}", received.0);
    assert!(least * 3 > *most, "they run in turn: {:?}", received.0);
    assert!((1..MEMBERS).all(|member| world.unread_for(member) > Duration::from_millis(100)));
    assert_eq!(world.overflowed(), 0, "sockets of 4 MiB hold a second's messages");
    world.set_speed(1, 1.0);
    world.run(Duration::from_secs(5), &mut received);
    assert!(received.0[1..].iter().all(|count| *count == 3000), "{:?}", received.0);
    assert_eq!(world.unread_for(1), Duration::ZERO);
}

#[test]
fn a_full_socket_loses_datagrams() {
    let (mut world, topic) = group(Network::default());
    world.set_socket_bytes(64 << 10);
    world.share_machine(1..MEMBERS, Machine { speed: 0.01, ..Machine::new(1) });
    second(&mut world, topic, 8, &mut Received::default());
    assert!(world.overflowed() > 1000, "{}", world.overflowed());
}

#[test]
fn a_member_on_a_simulated_machine_receives_again_after_a_sleep_or_restart() {
    let (mut world, topic) = group(Network::default());
    world.share_machine(0..MEMBERS, Machine::new(2));
    world.set_sleep(3, 500_000);
    world.crash(5);
    let mut received = Received::default();
    second(&mut world, topic, 1, &mut received);
    assert_eq!(received.0[5], 0);
    world.restart(5);
    world.set_sleep(3, 0);
    world.run(Duration::from_secs(5), &mut received);
    assert_eq!(received.0[3], 1000, "{:?}", received.0);
    world.subscribe(5, topic, Start::Live);
    world.run(Duration::from_secs(2), &mut received);
    // It begins with the last half second of the first stream.
    received.0[5] = 0;
    second(&mut world, topic, 1, &mut received);
    world.run(Duration::from_secs(1), &mut received);
    assert_eq!(received.0[5], 1000, "{:?}", received.0);
}

#[test]
fn a_bandwidth_limited_link_delivers_at_its_rate_and_drops_the_excess() {
    let mut network = Network::default();
    let pipe = Some(Pipe::new(100_000, 10_000));
    network.thin.insert(3, Thin { from: None, to: pipe });
    let (mut world, topic) = group(network);
    let before = world.stats(3).bytes_received;
    second(&mut world, topic, 2, &mut Received::default());
    let received = world.stats(3).bytes_received - before;
    assert!((80_000..=111_000).contains(&received), "{received} bytes in a second");
    assert!(world.overflowed() > 1000);
}
