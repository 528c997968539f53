//! Agents of a zone report a representative that issues a false summary; they never report an
//! honest one, whatever the network does.

use std::time::Duration;

use spinglass_core::table::Value;
use spinglass_core::{Config, Event, Instant, MemberId};
use spinglass_sim::badboy::Way;
use spinglass_sim::papers::Papers;
use spinglass_sim::{Blind, Network, Observer, Setup, World};
use spinglass_testbed::sweep;

/// The interval of table gossip in these tests.
const ROUND: Duration = Duration::from_secs(1);
const REGION: usize = 8;

/// Reports of false summaries: the reporting member, the zone and the issuer.
#[derive(Default)]
struct Reports(Vec<(usize, String, MemberId)>);

impl Observer for Reports {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        if let Event::FalseSummary { zone, issuer } = event {
            self.0.push((member, zone.clone(), *issuer));
        }
    }
}

fn world(members: usize, seed: u64, network: Network) -> World {
    let is_certified = seed % 2 == 1;
    let mut setup = Setup::new(members, Config::lan(), seed);
    setup.region_members = REGION;
    setup.zone_children = if seed % 4 < 2 { 0 } else { 2 };
    if is_certified {
        (setup.acquainted, setup.papers) = (false, Some(Papers::default()));
    }
    let mut world = World::new(setup, network);
    // New members are not checked.
    world.run(Duration::from_secs(120), &mut Blind);
    world
}

#[test]
fn an_agent_that_publishes_a_false_zone_summary_is_reported_within_a_few_rounds() {
    for seed in sweep(3..5, 0..9) {
        let loss_ppm = if seed < 4 { 0 } else { 50_000 };
        let mut world = world(24, seed, Network { loss_ppm, ..Network::default() });
        let liar = 3;
        world.corrupt(liar, [Way::Mislead]);
        let (id, region) = (world.node(liar).unwrap().id(), world.setup().region(liar));
        let mut reports = Reports::default();
        let mut rounds = 0;
        while reports.0.is_empty() && rounds < 60 {
            world.run(ROUND, &mut reports);
            rounds += 1;
        }
        // Rounds have their phases: a round's summary is checked three times in four. With loss,
        // some rounds are not quiet, because an agent missed a row.
        let allowed = if loss_ppm == 0 { 5 } else { 8 };
        assert!(rounds <= allowed, "seed {seed}: after {rounds} rounds");
        world.run(60 * ROUND, &mut reports);
        let is_it = |(_, zone, issuer): &(usize, String, MemberId)| {
            zone == region.as_str() && *issuer == id
        };
        assert!(reports.0.iter().all(is_it), "seed {seed}: {:?}", reports.0);
        let near = (0..REGION).filter(|member| *member != liar);
        let many = near.filter(|member| reports.0.iter().any(|(who, ..)| who == member)).count();
        assert!(many >= REGION / 2, "seed {seed}: {many} reported it");
        // Each agent reports at most once a minute.
        assert!(reports.0.len() <= 2 * REGION, "seed {seed}: reported {} times", reports.0.len());
        for member in 0..24 {
            world.node(member).unwrap().check_invariants();
        }
    }
}

/// No false summary is reported despite packet loss, members that join, leave or change their rows,
/// and network partitions that heal.
#[test]
fn the_audit_of_zone_summaries_reports_no_honest_member_despite_faults() {
    for seed in sweep(1..4, 0..9) {
        let loss_ppm = [0, 20_000, 50_000][usize::try_from(seed % 3).unwrap()];
        let mut world = world(24, seed, Network { loss_ppm, ..Network::default() });
        let mut reports = Reports::default();
        for turn in 0..24_usize {
            let member = (turn * 7 + 1) % 24;
            match turn % 6 {
                0 => world.crash(member),
                1 => {
                    for member in 0..24 {
                        world.restart(member);
                    }
                }
                2 => {
                    let cut = if turn % 4 == 0 { 12 } else { 9 };
                    world.network.parts = (0..24).map(|member| u8::from(member < cut)).collect();
                }
                3 => world.network.parts.clear(),
                4 => world.leave(member, &mut reports),
                _ => {
                    for member in (0..24).step_by(3) {
                        let load = i64::try_from(turn * member).unwrap();
                        let _ = world.set_attribute(member, "nload", Value::Int(load));
                    }
                }
            }
            world.run((5 + 7 * (turn as u32 % 3)) * ROUND, &mut reports);
        }
        assert_eq!(reports.0, [], "seed {seed}");
    }
}
