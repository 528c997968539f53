//! Members that restart while others send: a new subscription begins without a gap.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::time::Duration;

use spinglass_core::{Config, Event, Instant, Start, TopicId};
use spinglass_sim::{Network, Observer, Setup, World};
use spinglass_testbed::sweep;

/// The number of members in the test group, which some tests split into regions of two.
const MEMBERS: usize = 4;
/// The interval between two messages of a member.
const INTERVAL: Duration = Duration::from_millis(50);

/// The maximum time by which a delivered message may predate its receiver's start. The target is
/// half a second.
const AGE_MAX: Duration = Duration::from_millis(600);

/// Records each member's start time, the number of messages delivered to it since, and violations:
/// gaps, and delivered messages that were sent long before it started.
#[derive(Default)]
struct Received {
    started: [Duration; MEMBERS],
    messages: [usize; MEMBERS],
    faults: Vec<String>,
}

impl Observer for Received {
    fn event(&mut self, at: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                self.messages[member] += 1;
                let sent = u64::from_le_bytes(*message.payload.first_chunk().unwrap());
                let age = self.started[member].saturating_sub(Duration::from_nanos(sent));
                if age > AGE_MAX {
                    self.faults.push(format!("{member} gets a message from {age:?} before it"));
                }
            }
            Event::Gap(gap) => self.faults.push(format!("{member} at {at:?}: {gap:?}")),
            _ => (),
        }
    }
}

/// Runs the simulation for `time`, while every running member publishes a timestamp each
/// `INTERVAL`.
fn send(world: &mut World, topic: TopicId, time: Duration, received: &mut Received) {
    for _ in 0..time.as_millis() / INTERVAL.as_millis() {
        let sent = world.now().monotonic.as_nanos().to_le_bytes();
        for member in 0..MEMBERS {
            if world.node(member).is_some() {
                world.publish(member, topic, sent.to_vec(), received).unwrap();
            }
        }
        world.run(INTERVAL, received);
    }
}

/// A restarted member finds streams that began long before, or about two seconds before. It starts
/// both kinds at their current position, and reports no gap for earlier messages.
#[test]
fn a_restarted_subscriber_joins_streams_at_their_current_position_without_a_gap() {
    for seed in sweep(0..5, 0..20) {
        let mut setup = Setup::new(MEMBERS, Config::lan(), seed);
        setup.region_members = 2;
        let mut world = World::new(setup, Network::default());
        let topic = world.topic("traffic");
        for member in 0..MEMBERS {
            world.subscribe(member, topic, Start::Live);
        }
        let mut received = Received::default();
        send(&mut world, topic, Duration::from_secs(3), &mut received);
        for member in [0, 2, 1, 3] {
            world.leave(member, &mut received);
            world.crash(member);
            send(&mut world, topic, Duration::from_millis(300), &mut received);
            world.restart(member);
            world.subscribe(member, topic, Start::Live);
            received.messages[member] = 0;
            received.started[member] = Duration::from_nanos(world.now().monotonic.as_nanos());
            // Until the next one restarts, a little more than two seconds pass.
            send(&mut world, topic, Duration::from_millis(1500 + 100 * (seed % 5)), &mut received);
        }
        send(&mut world, topic, Duration::from_secs(7), &mut received);
        assert!(received.faults.is_empty(), "seed {seed}: {:?}", received.faults);
        // All others send 20 messages a second.
        assert!(
            received.messages.iter().all(|it| *it > 300),
            "seed {seed}: {:?}",
            received.messages
        );
    }
}

/// The sequence numbers of the messages delivered to the last member, with `None` for a gap notice.
#[derive(Default)]
struct Numbers(Vec<Option<u32>>);

impl Observer for Numbers {
    fn event(&mut self, _: Instant, member: usize, _incarnation: u64, event: &Event) {
        match event {
            _ if member != MEMBERS - 1 => (),
            Event::Message(it) => {
                self.0.push(Some(u32::from_le_bytes(*it.payload.first_chunk().unwrap())));
            }
            Event::Gap(_) => self.0.push(None),
            _ => (),
        }
    }
}

#[test]
fn messages_stay_in_order_if_their_sender_restarts_around_a_subscribers_outage() {
    for seed in sweep(0..6, 0..12) {
        let mut world = World::new(Setup::new(MEMBERS, Config::lan(), seed), Network::default());
        let (topic, mut numbers) = (world.topic("numbers"), Numbers::default());
        for member in 1..MEMBERS {
            world.subscribe(member, topic, Start::Live);
        }
        world.run(Duration::from_secs(4), &mut numbers);
        // A step takes 10 ms. The restart comes 1 s before the heal, with it, or 1 s later.
        let heal = [400, 1_300][seed as usize % 2];
        let (restart, last) = (heal - 100 + 100 * (seed as u32 % 3), heal + 300);
        for step in 0..=last {
            let is_cut = (100..heal).contains(&step);
            world.network.parts = if is_cut { vec![0, 0, 0, 1] } else { vec![] };
            if step == restart {
                world.crash(0);
                world.restart(0);
                world.run(Duration::from_millis(300), &mut numbers);
            }
            world.publish(0, topic, step.to_le_bytes().to_vec(), &mut numbers).unwrap();
            world.run(Duration::from_millis(10), &mut numbers);
        }
        world.run(Duration::from_secs(20), &mut numbers);
        let received: Vec<u32> = numbers.0.iter().flatten().copied().collect();
        assert_eq!(received.windows(2).find(|it| it[0] >= it[1]), None, "seed {seed}");
        assert_eq!(received.last(), Some(&last), "seed {seed}");
    }
}

/// The first packet of each delivery gap that the highest-numbered member has reported.
#[derive(Default)]
struct GapStarts(Vec<u64>);

impl Observer for GapStarts {
    fn event(&mut self, _: Instant, member: usize, _incarnation: u64, event: &Event) {
        if let Event::Gap(gap) = event
            && member == MEMBERS - 1
        {
            self.0.push(gap.from.0);
        }
    }
}

#[test]
fn a_streams_lost_first_packets_are_reported_as_a_gap_even_after_a_second_outage() {
    let mut config = Config::lan();
    config.multicast.give_up_rounds_min = 100;
    let mut world = World::new(Setup::new(MEMBERS, config, 1), Network::default());
    let (topic, mut gaps) = (world.topic("numbers"), GapStarts::default());
    for member in 1..MEMBERS {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(4), &mut gaps);
    world.network.blocked.insert((MEMBERS - 1, 0));
    let mut send_until = |is_cut: bool, member: usize, packets: u64| {
        world.network.parts = if is_cut { vec![0, 0, 0, 1] } else { vec![] };
        let until = world.stats(member).packets_received + packets;
        for _ in 0..2_000_000 {
            if world.stats(member).packets_received >= until {
                return;
            }
            // A full send queue refuses the message.
            let _ = world.publish(0, topic, vec![0; 1_000], &mut gaps);
            world.run(Duration::from_micros(20), &mut gaps);
        }
        panic!("member {member} has not received {packets} packets");
    };
    send_until(true, 1, 70_000);
    send_until(false, MEMBERS - 1, 1);
    send_until(true, 1, 120_000);
    send_until(false, MEMBERS - 1, 1);
    world.network.blocked.clear();
    world.run(Duration::from_secs(20), &mut gaps);
    assert_eq!(gaps.0.first(), Some(&0));
}
