//! Paths to members behind NATs, firewalls and relays: a member finds out how others reach it, and
//! a change of its address costs no messages.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::path::{PathQuestion, QUESTION_BYTES, Task};
use spinglass_core::{Config, Event, Instant, Start};
use spinglass_sim::{Blind, Door, LetsIn, Network, Observer, Setup, World};
use spinglass_testbed::sweep;

/// The index of the member that is behind a NAT or firewall.
const INSIDE: usize = 5;
/// The port of the member behind the firewall, as others see it.
const SEEN: u16 = 40_000;
/// The port at which the member behind the firewall is reachable through its relay.
const RELAY: u16 = 50_000;

fn world(seed: u64, lets_in: LetsIn) -> World {
    let network = Network { loss_ppm: 50_000, ..Network::default() };
    let mut world = World::new(Setup::new(8, Config::lan(), seed), network);
    let (relay, known) = (Some(RELAY), Default::default());
    world.network.doors.insert(INSIDE, Door { port: SEEN, lets_in, relay, known });
    world.set_address(INSIDE, at(&world, INSIDE, RELAY));
    world.run(Duration::from_secs(5), &mut Blind);
    world
}

fn at(world: &World, member: usize, port: u16) -> SocketAddr {
    let mut address = world.node(member).expect("the node is up").address();
    address.set_port(port);
    address
}

/// Sends path probes from the firewalled member to one peer after another, as real hosts do.
/// Returns the external address from the first answer.
fn ask(world: &mut World, task: Task) -> Option<SocketAddr> {
    for number in 0..20 {
        let whom = [0, 1, 2][number as usize % 3];
        let whom = world.node(whom).expect("the node is up").address();
        world.ask_path(INSIDE, whom, PathQuestion { number, task });
        world.run(Duration::from_millis(200), &mut Blind);
        let answer = world.node(INSIDE).expect("the node is up").path_answer();
        if let Some(answer) = answer {
            assert_eq!((answer.number, answer.is_try), (number, task == Task::Try));
            return Some(answer.address);
        }
    }
    None
}

#[test]
fn a_member_discovers_its_external_address_and_whether_it_is_reachable() {
    for seed in sweep(0..4, 0..10) {
        for (lets_in, seen, reached) in [
            (LetsIn::Everybody, true, true),
            // Members that it sent to get through, but it does not count as reachable.
            (LetsIn::Known, true, false),
            (LetsIn::Nobody, false, false),
        ] {
            let mut world = world(seed, lets_in);
            let address = at(&world, INSIDE, SEEN);
            let looked = ask(&mut world, Task::Look);
            assert_eq!(looked, seen.then_some(address), "seed {seed}, {lets_in:?}");
            let tried = ask(&mut world, Task::Try);
            assert_eq!(tried, reached.then_some(address), "seed {seed}, {lets_in:?}");
        }
    }
}

#[test]
fn reachability_probes_cannot_be_used_for_traffic_amplification() {
    let mut world = world(1, LetsIn::Everybody);
    let (whom, own) = (at(&world, 0, 7710), at(&world, INSIDE, SEEN));
    struct Count {
        own: SocketAddr,
        answered: usize,
    }
    impl Observer for Count {
        fn event(&mut self, _: Instant, _: usize, _: u64, _: &Event) {}
        fn sent(
            &mut self,
            _: Instant,
            _: usize,
            _: &spinglass_core::Node,
            transmit: &spinglass_core::Transmit,
            bytes: &[u8],
        ) {
            use spinglass_core::Destinations::{Fresh, Members};
            match &transmit.to {
                Fresh(to) if *to == self.own => self.answered += bytes.len(),
                Members(to) if to.contains(&self.own) => self.answered += bytes.len(),
                _ => (),
            }
        }
    }
    let mut count = Count { own, answered: 0 };
    for number in 0..1000 {
        let task = if number % 2 == 0 { Task::Look } else { Task::Try };
        world.ask_path(INSIDE, whom, PathQuestion { number, task });
        world.run(Duration::from_millis(2), &mut count);
    }
    let asked = 1000 * QUESTION_BYTES;
    assert!(count.answered > 0, "some are answered");
    assert!(count.answered < asked / 4, "and of a flood few: {}", count.answered);
}

/// The number of the next message that each member expects from the only sender.
struct Received {
    next: Vec<u32>,
}

impl Observer for Received {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                let number = u32::from_le_bytes(message.payload[..].try_into().expect("a number"));
                assert_eq!(number, self.next[member], "at {member}");
                self.next[member] += 1;
            }
            Event::Gap(gap) => panic!("{gap:?} at {member}"),
            Event::MemberUp(_) | Event::MemberDown { .. } => (),
            lie => panic!("{lie:?} at {member}"),
        }
    }
}

#[test]
fn no_message_is_lost_when_a_member_changes_its_advertised_address() {
    for seed in sweep(0..4, 0..10) {
        let mut world = world(seed, LetsIn::Everybody);
        let topic = world.topic("news");
        let mut received = Received { next: vec![0; 8] };
        for member in 0..8 {
            world.subscribe(member, topic, Start::Live);
        }
        world.run(Duration::from_secs(1), &mut received);
        for number in 0..200_u32 {
            // The member that moves is the sender in every other seed.
            let sender = if seed % 2 == 0 { INSIDE } else { 0 };
            let payload = Bytes::copy_from_slice(&number.to_le_bytes());
            world.publish(sender, topic, payload, &mut received).expect("the message fits");
            received.next[sender] += 1;
            if number % 50 == 25 {
                let port = if number % 100 == 25 { SEEN } else { RELAY };
                world.set_address(INSIDE, at(&world, INSIDE, port));
            }
            world.run(Duration::from_millis(20), &mut received);
        }
        world.run(Duration::from_secs(10), &mut received);
        assert_eq!(received.next, [200; 8], "seed {seed}");
        let address = at(&world, INSIDE, RELAY);
        for member in 0..8 {
            let members = world.node(member).expect("the node is up").members();
            let inside = members.into_iter().filter(|member| member.address == address);
            assert_eq!(inside.count(), 1, "member {member} of seed {seed} knows where it is");
        }
    }
}
