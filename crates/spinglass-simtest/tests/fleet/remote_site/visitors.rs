//! A program at the remote site joins, publishes and leaves.

use std::net::SocketAddr;
use std::time::Duration;

use spinglass::env::simulated::net;
use spinglass::env::{sleep, timeout};
use spinglass::{Event, Reject};

use super::{REMOTE, SEED, builder, simulation, spawn};
use crate::network::ip_of;

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
/// The time after which a member that has left is forgotten, with a margin.
const LATE: Duration = Duration::from_secs(120);

/// A network model that delays many of the remote site's datagrams, as a congested path's queue
/// may.
struct SlowQueue;

impl net::Network for SlowQueue {
    fn carry(
        &mut self,
        now: Duration,
        (from, _): (SocketAddr, SocketAddr),
        _: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        let is_late = from.ip() == ip_of(REMOTE) && crate::dice::chance(0.4);
        arrivals.push(now + if is_late { LATE } else { MS / 10 });
    }
}

async fn visit(region: &str) {
    sleep(5 * S).await;
    let node = builder(REMOTE).region(region).start().await.unwrap();
    sleep(5 * S).await;
    for number in 0..20 {
        node.topic("news").publish(vec![number]).await.unwrap();
        sleep(10 * MS).await;
    }
    sleep(S).await;
    _ = node.close().await;
}

#[test]
fn packets_that_arrive_after_their_sender_is_forgotten_are_not_delivered_again() {
    for seed in spinglass_testbed::seeds(0..4) {
        let (simulation, _) = simulation(seed, 2, MS);
        simulation.set_network(SlowQueue);
        let subscribe = async {
            let node = builder(SEED).start().await.unwrap();
            let (mut events, mut numbers) = (node.topic("news").subscribe(), Vec::new());
            while let Some(event) = timeout(2 * LATE, events.next()).await.flatten() {
                if let Event::Message(message) = event {
                    numbers.push(message.payload[0]);
                }
            }
            numbers
        };
        let numbers = simulation.block_on(async {
            drop(spawn(REMOTE, visit("/central")));
            spawn(SEED, subscribe).await.unwrap()
        });
        assert_eq!(numbers, Vec::from_iter(0..20), "seed {seed}");
    }
}

/// If the joining member's row were counted as misplaced, `spinglass doctor` would wrongly advise
/// checking clocks and regions.
#[test]
fn a_member_joining_from_another_region_causes_no_wrong_zone_rejections_at_its_seed() {
    let stats = simulation(1, 2, 80 * MS).0.block_on(async {
        drop(spawn(REMOTE, visit("/remote")));
        let seed = spawn(SEED, async {
            let node = builder(SEED).start().await.unwrap();
            sleep(20 * S).await;
            node.stats().await.protocol
        });
        seed.await.unwrap()
    });
    assert!(stats.rows_received > 0);
    assert_eq!(stats.rejected(Reject::Misplaced), 0);
}
