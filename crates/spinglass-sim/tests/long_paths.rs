//! Repair, queries and failure detection at the default settings, over paths whose round trips are
//! longer than all of those settings.

use std::time::Duration;

use spinglass_core::query::{Outcome, Question};
use spinglass_core::table::ZonePath;
use spinglass_core::{Config, Event, Instant, Keep, Start};
use spinglass_sim::{Blind, Network, Observer, Pipe, Setup, Thin, World};
use spinglass_testbed::sweep;

const MEMBERS: usize = 6;

/// The number of messages delivered to each member, and the total number of gap notices.
#[derive(Default)]
struct Received {
    messages: [usize; MEMBERS],
    gaps: usize,
}

impl Observer for Received {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        self.messages[member] += usize::from(matches!(event, Event::Message(_)));
        self.gaps += usize::from(matches!(event, Event::Gap(_)));
    }
}

/// Creates a fleet with this round-trip time between any two members, in regions of
/// `region_members` (0 means one region).
fn fleet(round_trip_ms: u64, loss_ppm: u32, region_members: usize, seed: u64) -> World {
    let delay = Duration::from_millis(round_trip_ms / 2);
    let network = Network { delay_min: delay, delay_max: delay, loss_ppm, ..Network::default() };
    World::new(Setup { region_members, ..Setup::new(MEMBERS, Config::lan(), seed) }, network)
}

#[test]
fn lost_packets_are_repaired_over_paths_with_long_round_trips() {
    for (round_trip_ms, region_members) in [(300, 0), (300, 3), (700, 0), (700, 3)] {
        for seed in sweep(0..1, 0..3) {
            let mut world = fleet(round_trip_ms, 50_000, region_members, seed);
            let (topic, mut received) = (world.topic("far"), Received::default());
            for member in 1..MEMBERS {
                world.subscribe(member, topic, Start::Live);
            }
            world.run(Duration::from_secs(20), &mut received);
            for _ in 0..1_000 {
                world.publish(0, topic, vec![7_u8; 100], &mut received).unwrap();
                world.run(Duration::from_millis(20), &mut received);
            }
            world.run(Duration::from_secs(15), &mut received);
            let case = format!("{round_trip_ms} ms, regions of {region_members}, seed {seed}");
            assert_eq!(received.messages[1..], [1_000; MEMBERS - 1], "{case}");
            assert_eq!(received.gaps, 0, "{case}");
        }
    }
}

#[test]
fn a_late_subscriber_behind_a_narrow_link_gets_large_retained_messages() {
    let mut world = fleet(80, 0, 3, 1);
    let (topic, mut received, reader) = (world.topic("map"), Received::default(), MEMBERS - 1);
    world.keep(0, topic, Keep::Last(3));
    for _ in 0..3 {
        world.publish(0, topic, vec![7_u8; 1_000_000], &mut received).unwrap();
        world.run(Duration::from_secs(5), &mut received);
    }
    world.run(Duration::from_secs(15), &mut received);
    let to = Some(Pipe::new(250_000, 25_000));
    for it in 3..MEMBERS {
        world.network.thin.insert(it, Thin { from: None, to: to.clone() });
    }
    world.subscribe(reader, topic, Start::Buffered);
    world.run(Duration::from_secs(50), &mut received);
    assert_eq!((received.messages[reader], received.gaps), (3, 0));
}

#[test]
fn the_first_query_to_a_distant_region_completes_in_one_round_trip() {
    for round_trip_ms in [600, 2_000] {
        let mut world = fleet(round_trip_ms, 0, 3, 1);
        world.run(Duration::from_secs(20), &mut Blind);
        let (sql, within) = (Some("SELECT id FROM hosts".into()), Duration::from_secs(8));
        let question = world.ask(0, &Question { zone: ZonePath::root(), sql, within }).unwrap();
        world.run(Duration::from_millis(round_trip_ms + 100), &mut Blind);
        let outcome = world.take_answer(0, question).map(|answer| answer.outcome);
        let is_whole =
            matches!(&outcome, Some(Outcome::Hosts { rows, .. }) if rows.len() == MEMBERS);
        assert!(is_whole, "{round_trip_ms} ms: {outcome:?}");
    }
}

#[test]
fn high_latency_is_not_mistaken_for_congestion_and_crashes_are_still_detected() {
    let mut world = fleet(1_200, 0, 0, 1);
    let topic = world.topic("far");
    for member in 0..MEMBERS {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(30), &mut Blind);
    for _ in 0..40 {
        world.run(Duration::from_millis(250), &mut Blind);
        for node in (0..MEMBERS).filter_map(|member| world.node(member)) {
            assert_eq!((node.member_count(), node.is_link_congested()), (MEMBERS, false));
        }
    }
    world.crash(0);
    world.run(Duration::from_secs(15), &mut Blind);
    let counts = (1..MEMBERS).map(|member| world.node(member).unwrap().member_count());
    assert_eq!(counts.collect::<Vec<_>>(), [MEMBERS - 1; MEMBERS - 1]);
}
