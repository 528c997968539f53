//! Senders' trees over zones, simulated without any repair: which members get a packet at once.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Config, Dissemination, Event, Instant, Start};
use spinglass_sim::{Link, Network, Observer, Setup, Topology, World};

/// The number of members per region: few enough for the region's first forwarder (head) to send
/// directly to all of them.
const REGION: usize = 8;
const MEMBERS: usize = 3 * REGION;

#[derive(Default)]
struct Received(BTreeSet<usize>);

impl Observer for Received {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        if matches!(event, Event::Message(_)) {
            self.0.insert(member);
        }
    }
}

/// Crashes the member `dead`, and publishes from the first region before any member notices.
/// Returns the members of the second region that the packet does not reach without repair.
fn waiting(dead: usize, spares: bool) -> Vec<usize> {
    let mut config = Config::wan();
    config.multicast.tree_spares = spares;
    config.multicast.tail_wait = Duration::ZERO;
    config.multicast.round = Duration::from_secs(60);
    let mut setup = Setup::new(MEMBERS, config, 7);
    setup.region_members = REGION;
    let mut world = World::new(setup, Network::default());
    let topic = world.topic("trees");
    for member in 0..MEMBERS {
        world.subscribe(member, topic, Start::Live);
    }
    let mut received = Received::default();
    world.run(Duration::from_secs(1), &mut received);
    world.crash(dead);
    world.publish(0, topic, b"at once".to_vec(), &mut received).unwrap();
    world.run(Duration::from_secs(1), &mut received);
    assert_eq!(received.0.range(..REGION).count(), REGION - 1, "the sender's own region");
    let alive = (REGION..2 * REGION).filter(|member| *member != dead);
    alive.filter(|member| !received.0.contains(member)).collect()
}

#[test]
fn a_backup_forwarder_serves_its_region_when_the_primary_forwarder_has_crashed() {
    let second = || REGION..2 * REGION;
    assert_eq!(second().flat_map(|dead| waiting(dead, true)).count(), 0);
    // Without a spare, a dead head keeps its whole region waiting.
    let without: Vec<usize> = second().map(|dead| waiting(dead, false).len()).collect();
    assert_eq!(without.iter().filter(|waiting| **waiting == REGION - 1).count(), 1, "{without:?}");
}

#[test]
fn ip_multicast_over_a_simulated_topology_does_not_cross_a_network_partition() {
    let mut config = Config::lan();
    config.multicast.dissemination = Dissemination::Multicast;
    let link = Link { delay: Duration::from_millis(1), loss_ppm: 0 };
    let topology = Some(Arc::new(Topology::star(REGION, link)));
    let network = Network { topology, ..Network::default() };
    let mut world = World::new(Setup::new(REGION, config, 7), network);
    let topic = world.topic("parts");
    for member in 0..REGION {
        world.subscribe(member, topic, Start::Live);
    }
    let mut received = Received::default();
    world.run(Duration::from_secs(1), &mut received);
    world.network.parts = (0..REGION).map(|member| u8::from(member >= 4)).collect();
    world.publish(0, topic, b"here".to_vec(), &mut received).unwrap();
    world.run(Duration::from_millis(150), &mut received);
    assert!(received.0.iter().eq(&[1, 2, 3]), "{:?}", received.0);
    world.network.parts.clear();
    world.run(Duration::from_secs(10), &mut received);
    assert_eq!(received.0.len(), REGION - 1, "once they are one again");
}
