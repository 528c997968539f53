//! Storms: a member that caps its incoming traffic gets no more than that, and is notified of the
//! gaps.

use std::time::Duration;

use spinglass_core::table::Kind;
use spinglass_core::{Config, Start};
use spinglass_sim::scenario::storm::{OfCap, Parameters, Report, run};
use spinglass_sim::{Blind, Network, Setup, World};

/// Simulates a traffic surge in one region: each member receives about 10 KB/s normally, and 180
/// KB/s during the surge.
fn storm(caps: Vec<u64>, shares: Vec<f64>, loss: f64, seed: u64) -> Report {
    let parameters = Parameters {
        members: 48,
        region_members: 0,
        topics: 12,
        each: 3,
        ratings: shares,
        caps,
        rate: 2.0,
        times: 50.0,
        bytes: 700,
        calm_seconds: 6,
        storm_seconds: 8,
        loss,
        seed,
    };
    run(&parameters, &mut |_| ())
}

#[test]
fn a_traffic_surge_exceeds_no_receive_cap_and_members_below_their_cap_lose_nothing() {
    for (loss, seed) in [(0.0, 1), (0.0, 2), (0.02, 3)] {
        let report = storm(vec![0, 150_000, 1_000_000], vec![0.2, 1.0], loss, seed);
        let [free, capped, roomy] = &report.caps[..] else { panic!("three caps") };
        let (free, roomy): (&OfCap, &OfCap) = (free, roomy);
        assert!(free.bytes_per_second > 90_000.0, "a storm: {free:?}");
        assert!(report.worst_over_cap <= 1.0, "seed {seed}: {capped:?}");
        assert!((0.2..0.95).contains(&capped.storm_share), "seed {seed}: {capped:?}");
        assert!(capped.variation < 0.6, "thinned evenly: {capped:?}");
        assert_eq!(report.untold, 0, "every skipped packet is reported: {capped:?}");
        for of in [free, roomy] {
            assert_eq!((of.storm_share, of.lost), (1.0, 0), "{of:?}");
        }
    }
}

/// Members without a cap on incoming traffic receive every message during a surge in the publishing
/// rate.
#[test]
fn a_traffic_surge_is_delivered_in_full_without_receive_caps() {
    let report = storm(vec![0], vec![1.0], 0.0, 4);
    assert_eq!((report.uncapped_lost, report.caps[0].storm_share), (0, 1.0));
}

/// A zone's representative forwards all topics subscribed to in its zone, so members with a cap on
/// incoming traffic are chosen only if there are no others.
#[test]
fn members_without_a_receive_rate_limit_are_preferred_as_zone_representatives() {
    let mut setup = Setup::new(64, Config::lan(), 1);
    setup.region_members = 16;
    // Three of each region's sixteen members have no cap.
    setup.caps = (0..16).map(|turn| if turn >= 13 { 0 } else { 100_000 }).collect();
    let mut world = World::new(setup, Network::default());
    world.settle(&[]);
    world.run(Duration::from_secs(20), &mut Blind);
    let zones = world.node(0).unwrap().table().held().filter(|row| row.kind() == Kind::Zone);
    let contacts: Vec<_> = zones.flat_map(|row| row.contacts().to_vec()).collect();
    assert_eq!(contacts.len(), 4 * 3, "three of each region");
    let is_free = |member: &usize| member % 16 >= 13;
    let free = (0..64).filter(is_free).map(|member| world.node(member).unwrap().address());
    let free: Vec<_> = free.collect();
    assert!(contacts.iter().all(|contact| free.contains(contact)), "{contacts:?}");
}

/// A member without subscriptions sends about one gossip digest per second, instead of a
/// subscriber's ten.
#[test]
fn a_member_without_subscriptions_sends_one_digest_per_second() {
    let mut world = World::new(Setup::new(8, Config::lan(), 1), Network::default());
    let topic = world.topic("readings");
    world.subscribe(1, topic, Start::Live);
    world.run(Duration::from_secs(20), &mut Blind);
    let sent = |member: usize| world.stats(member).digests_sent;
    assert!((15..=25).contains(&sent(0)), "{} by who takes nothing", sent(0));
    assert!(sent(1) > 150, "{} by who takes something", sent(1));
}
