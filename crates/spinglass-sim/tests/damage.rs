//! Bits that flip inside a member after it verified the data: no other member accepts the damaged
//! data, all get the good data elsewhere, and traffic does not rise [RELIABILITY F05].

use std::time::Duration;

use spinglass_core::table::Value;
use spinglass_core::{Config, Event, Instant, Reject, Start};
use spinglass_sim::badboy::Way;
use spinglass_sim::check::{payload, read_payload};
use spinglass_sim::{Blind, Network, Observer, Setup, World};
use spinglass_testbed::sweep;

const MEMBERS: usize = 64;
const MESSAGES: u64 = 100;

/// Counts the delivered messages that were intact (`good`) and corrupted (`bad`).
#[derive(Default)]
struct Received {
    good: u64,
    bad: u64,
}

impl Observer for Received {
    fn event(&mut self, _: Instant, _: usize, _: u64, event: &Event) {
        if let Event::Message(message) = event {
            let is_good = read_payload(&message.payload).is_some();
            *(if is_good { &mut self.good } else { &mut self.bad }) += 1;
        }
    }
}

/// The results of a simulation with corrupted datagrams: messages received, datagrams rejected as
/// forged, incorrect table rows held, and bytes sent by members that corrupt nothing.
struct Run {
    received: Received,
    forged: u64,
    wrong: usize,
    bytes: u64,
}

fn run(seed: u64, broken: &[(usize, Way)]) -> Run {
    let mut setup = Setup::new(MEMBERS, Config::lan(), seed);
    setup.region_members = 16;
    let mut world = World::new(setup, Network::default());
    let topic = world.topic("news");
    for member in 0..MEMBERS {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(5), &mut Blind);
    for (member, way) in broken {
        world.corrupt(*member, [*way]);
    }
    let is_whole = |member: &usize| !broken.iter().any(|(it, _)| it == member);
    let sent = |world: &World| -> u64 {
        (0..MEMBERS).filter(is_whole).map(|member| world.stats(member).bytes_sent).sum()
    };
    let (before, mut received) = (sent(&world), Received::default());
    for index in 0..MESSAGES {
        let turn = usize::try_from(index).expect("the index fits a usize");
        let (sender, nth) = (turn % 4, index / 4);
        world.publish(sender, topic, payload(sender, 1, nth, 700), &mut received).expect("it fits");
        let load = Value::Int(i64::try_from(index).expect("the index fits an i64"));
        world.set_attribute(turn * 7 % MEMBERS, "load", load).expect("the attribute fits");
        world.run(Duration::from_millis(200), &mut received);
    }
    world.run(Duration::from_secs(20), &mut received);
    let nodes = || (0..MEMBERS).filter(is_whole).filter_map(|member| world.node(member));
    let own = |member| world.node(member).and_then(|node| node.table().own_row().cloned());
    let truth: Vec<_> = (0..MEMBERS).filter_map(own).collect();
    let is_wrong = |held: &&std::sync::Arc<spinglass_core::table::TableRow>| {
        let same = truth.iter().find(|row| row.member() == held.member());
        same.is_some_and(|row| row.zone() == held.zone() && row.attributes() != held.attributes())
    };
    Run {
        forged: nodes().map(|node| node.stats().rejected(Reject::Forged)).sum(),
        wrong: nodes().map(|node| node.table().held().filter(is_wrong).count()).sum(),
        bytes: sent(&world) - before,
        received,
    }
}

#[test]
fn data_corruption_inside_one_member_does_not_spread_to_others() {
    let each = MESSAGES * (MEMBERS as u64 - 1);
    for seed in sweep(0..1, 0..4) {
        let whole = run(seed, &[]);
        assert_eq!(
            (whole.received.good, whole.received.bad, whole.forged, whole.wrong),
            (each, 0, 0, 0)
        );
        for way in [Way::BrokenPackets, Way::BrokenRows] {
            // A member that represents a region and forwards to eight others, and a leaf.
            let broken = run(seed, &[(16, way), (60, way)]);
            let Received { good, bad } = broken.received;
            assert_eq!(
                (good, bad),
                (each, 0),
                "seed {seed}, {way:?}: received by all, and nothing else"
            );
            assert!(broken.forged > 0, "seed {seed}, {way:?}: it was met");
            assert_eq!(broken.wrong, 0, "seed {seed}, {way:?}: every table says what is so");
            let allowed = whole.bytes + whole.bytes / 20;
            assert!(broken.bytes <= allowed, "{seed}, {way:?}: {} > {allowed} B", broken.bytes);
        }
    }
}
