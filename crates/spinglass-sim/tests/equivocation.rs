//! Any member that holds two things signed under one number can prove it, and their signer is
//! ignored from then on. Nothing that happens to an honest member leads to such a proof.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::table::Value;
use spinglass_core::{Config, Event, Instant, MemberId, Offence, Reject, Start, StreamId};
use spinglass_sim::badboy::Way;
use spinglass_sim::papers::Papers;
use spinglass_sim::{Blind, Network, Observer, Setup, World};
use spinglass_testbed::sweep;

const LIAR: usize = 5;
const ROUND: Duration = Duration::from_millis(100);

/// Records deliveries by member, incarnation, stream and packet number, and the equivocating
/// senders reported to each member.
#[derive(Default)]
struct Received {
    payloads: BTreeMap<(usize, u64, StreamId, u64), Bytes>,
    twice: usize,
    reports: Vec<(usize, MemberId, Offence)>,
    /// The number of messages delivered from a sender that the receiver had already quarantined.
    late: usize,
}

impl Observer for Received {
    fn event(&mut self, _: Instant, member: usize, incarnation: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                let key = (member, incarnation, message.stream, message.first.0);
                let before = self.payloads.insert(key, message.payload.clone());
                self.twice += usize::from(before.is_some());
                let is_its = |(to, liar, _): &&(usize, MemberId, Offence)| {
                    *to == member && *liar == message.stream.sender
                };
                self.late += usize::from(self.reports.iter().any(|report| is_its(&report)));
            }
            Event::Quarantined { id, offence } => self.reports.push((member, *id, *offence)),
            _ => (),
        }
    }
}

fn world(members: usize, seed: u64, is_certified: bool, loss_ppm: u32) -> World {
    let mut setup = Setup::new(members, Config::lan(), seed);
    setup.region_members = 16;
    if is_certified {
        (setup.acquainted, setup.papers) = (false, Some(Papers::default()));
    }
    let mut world = World::new(setup, Network { loss_ppm, ..Network::default() });
    let topic = world.topic("news");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(if is_certified { 40 } else { 3 }), &mut Blind);
    world
}

fn say(world: &mut World, member: usize, text: &str, received: &mut Received) {
    let topic = world.topic("news");
    let _ = world.publish(member, topic, Bytes::copy_from_slice(text.as_bytes()), received);
}

fn id(world: &World, member: usize) -> MemberId {
    world.node(member).unwrap().id()
}

/// Returns the number of honest members that have quarantined the equivocating member `liar`.
fn convinced(world: &World, liar: usize) -> usize {
    let id = id(world, liar);
    let honest = (0..world.len()).filter(|member| *member != liar);
    let holds = |member: &usize| {
        let node = world.node(*member);
        node.is_some_and(|node| node.quarantined().any(|(proven, _)| proven == id))
    };
    honest.filter(holds).count()
}

/// Runs until all honest members have quarantined the equivocating member `liar`, and returns the
/// number of rounds, at most 200.
fn rounds_until_all_know(world: &mut World, liar: usize, received: &mut Received) -> u32 {
    let mut rounds = 0;
    while convinced(world, liar) < world.len() - 1 && rounds < 200 {
        world.run(ROUND, received);
        rounds += 1;
    }
    rounds
}

#[test]
fn a_sender_that_signs_two_packets_with_one_sequence_number_is_quarantined() {
    for seed in sweep(1..3, 0..6) {
        let is_certified = seed % 2 == 1;
        let members = if is_certified { 32 } else { 64 };
        let loss_ppm = [0, 0, 50_000][usize::try_from(seed % 3).unwrap()];
        let mut world = world(members, seed, is_certified, loss_ppm);
        let mut received = Received::default();
        // Others receive its messages before it lies.
        say(&mut world, LIAR, "the truth", &mut received);
        world.run(Duration::from_secs(2), &mut received);
        let all = world.len() - 1;
        assert_eq!(received.payloads.len(), all, "seed {seed}");
        world.corrupt(LIAR, [Way::TwoPackets]);
        say(&mut world, LIAR, "a lie", &mut received);
        let rounds = rounds_until_all_know(&mut world, LIAR, &mut received);
        let bound = 2 * members.ilog2();
        assert!(rounds <= bound, "seed {seed}: {rounds} rounds, not {bound}");
        let texts: Vec<_> =
            received.payloads.values().filter(|text| *text != "the truth").collect();
        assert!(texts.iter().any(|text| *text == "a lie"), "seed {seed}: one half received this");
        assert!(texts.iter().any(|text| *text != "a lie"), "seed {seed}: the other that");
        assert_eq!(received.twice, 0, "seed {seed}: nobody delivers two payloads of one number");
        let liar = id(&world, LIAR);
        let proven = (liar, Offence::TwoPackets);
        assert!(received.reports.iter().all(|(_, id, offence)| (*id, *offence) == proven));
        // Each member reports the liar once; the liar does, too, if it still receives anything.
        let informed = received.reports.iter().filter(|(member, ..)| *member != LIAR).count();
        assert_eq!(informed, all, "seed {seed}");
        let messages = received.payloads.len();
        say(&mut world, LIAR, "whatever", &mut received);
        say(&mut world, 0, "honest", &mut received);
        world.run(Duration::from_secs(5), &mut received);
        // All members but the liar, to which nobody forwards anything, receive from honest senders.
        let is_honest = |(member, ..): &&(usize, u64, StreamId, u64)| *member != LIAR;
        let after = received.payloads.keys().filter(is_honest).count();
        assert_eq!((after - messages, received.late), (all - 1, 0), "seed {seed}");
        let refused: u64 =
            (0..members).map(|member| world.stats(member).rejected(Reject::Quarantined)).sum();
        assert!(refused > 0, "seed {seed}");
        for member in (0..members).filter(|member| *member != LIAR) {
            let node = world.node(member).unwrap();
            node.check_invariants();
            let rows = node.table().held().filter(|row| row.member() == liar).count();
            assert_eq!(rows, 0, "seed {seed}: no row of the liar is held");
        }
    }
}

#[test]
fn a_member_that_signs_two_table_rows_with_one_version_is_quarantined() {
    for seed in sweep(0..2, 0..4) {
        let is_certified = seed % 2 == 1;
        let mut world = world(32, seed, is_certified, 0);
        let mut received = Received::default();
        // A member accepts a proof only about a member that it knows: so the liar publishes first.
        say(&mut world, LIAR, "the truth", &mut received);
        world.run(Duration::from_secs(2), &mut received);
        world.corrupt(LIAR, [Way::TwoRows]);
        let rounds = rounds_until_all_know(&mut world, LIAR, &mut received);
        assert!(rounds <= 2 * 32_u32.ilog2(), "seed {seed}: {rounds} rounds");
        let proven = (id(&world, LIAR), Offence::TwoRows);
        assert!(received.reports.iter().all(|(_, id, offence)| (*id, *offence) == proven));
        for member in (0..32).filter(|member| *member != LIAR) {
            let node = world.node(member).unwrap();
            node.check_invariants();
            assert!(node.table().held().all(|row| row.member() != proven.0), "seed {seed}");
        }
    }
}

#[test]
fn new_members_receive_the_proof_of_an_equivocation() {
    for seed in sweep(0..2, 0..3) {
        let mut world = world(24, seed, seed % 2 == 1, 0);
        let mut received = Received::default();
        world.crash(9);
        world.corrupt(LIAR, [Way::TwoPackets]);
        say(&mut world, LIAR, "a lie", &mut received);
        world.run(Duration::from_secs(5), &mut received);
        assert_eq!(convinced(&world, LIAR), 22, "seed {seed}: all but the one that is gone");
        world.restart(9);
        let topic = world.topic("news");
        world.subscribe(9, topic, Start::Live);
        // The liar continues: a new member learns of the proof when the liar's packets arrive.
        for _ in 0..20 {
            say(&mut world, LIAR, "another lie", &mut received);
            world.run(Duration::from_secs(1), &mut received);
        }
        assert_eq!(convinced(&world, LIAR), 23, "seed {seed}");
    }
}

/// No honest member is mistaken for an equivocator, despite restarts, lost disks, partitions, false
/// accusations, clock jumps, relays that corrupt data, and replayed datagrams.
#[test]
fn no_honest_member_is_ever_taken_for_an_equivocator() {
    for seed in sweep(0..2, 0..4) {
        let mut setup = Setup::new(24, Config::lan(), seed);
        setup.region_members = 8;
        setup.tamper_ppm = if seed % 2 == 0 { 100_000 } else { 0 };
        let network = Network {
            loss_ppm: 50_000,
            duplicate_ppm: 100_000,
            corrupt_ppm: 20_000,
            replay_ppm: 100_000,
            ..Network::default()
        };
        let mut world = World::new(setup, network);
        let topic = world.topic("news");
        for member in 0..24 {
            world.subscribe(member, topic, Start::Live);
        }
        world.corrupt(3, [Way::Forge, Way::Accuse, Way::FarFuture]);
        let mut received = Received::default();
        for turn in 0..30_usize {
            for member in 0..24 {
                say(&mut world, member, &format!("{member} in turn {turn}"), &mut received);
                let load = i64::try_from(turn * member).unwrap();
                let _ = world.set_attribute(member, "load", Value::Int(load));
            }
            let victim = 4 + (turn * 7) % 20;
            match turn % 5 {
                0 => world.crash(victim),
                1 => {
                    for member in 0..24 {
                        world.restart(member);
                        world.subscribe(member, topic, Start::Live);
                    }
                }
                2 => world.network.parts = (0..24).map(|member| u8::from(member < 12)).collect(),
                3 => world.network.parts.clear(),
                _ => world.set_clock(victim, if turn % 2 == 0 { -50_000 } else { 50_000 }),
            }
            world.run(Duration::from_secs(2), &mut received);
        }
        // The forger is quarantined: one of its forged rows has the version of its own row.
        let forger = id(&world, 3);
        assert!(received.reports.iter().all(|(_, liar, _)| *liar == forger), "seed {seed}");
        assert_eq!(received.twice, 0, "seed {seed}");
        let shown: u64 = (0..24).map(|member| world.stats(member).exhibits_received).sum();
        assert!(shown > 0, "seed {seed}: the forger did show false proofs");
    }
}
