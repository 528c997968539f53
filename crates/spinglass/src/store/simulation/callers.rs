//! Callers that give up on a write, and lock holders that outlast a restart or an outage.

use std::time::Duration;

use spinglass_testbed::sweep;

use super::check;
use super::clients::Client;
use super::cluster::Cluster;
use super::dice::{below, between, chance};
use super::history::SERVICE_WITHIN;
use super::scenarios::{fleet, leader};
use crate::env::{sleep, timeout};
use crate::store::VotingRole;
use crate::store::backend::Backend;

const S: Duration = Duration::from_secs(1);
const KEY: &str = "primary";

/// Three servers and a client, which is the last machine.
async fn fleet_with_client() -> Cluster {
    let mut cluster = fleet(3, true).await;
    let client = cluster.add(chance(50), 0, false);
    cluster.machines[client].role = VotingRole::Client;
    cluster.start(client, true);
    cluster.expect_service(&[client], SERVICE_WITHIN).await;
    cluster
}

fn cut(cluster: &Cluster, some: &[usize]) {
    let rest: Vec<usize> = cluster.up().into_iter().filter(|at| !some.contains(at)).collect();
    cluster.network.block(some, &rest);
    cluster.network.block(&rest, some);
}

async fn give_up_after(cluster: &Cluster, machine: usize, patience: Duration) {
    let write =
        |it: Client| async move { timeout(patience, it.store.set(KEY, "stale", None)).await };
    assert!(!matches!(cluster.at(machine, write).await, Some(Ok(_))), "it was acknowledged");
}

async fn write_newer(cluster: &Cluster, machine: usize) {
    let write =
        |it: Client| async move { timeout(SERVICE_WITHIN, it.store.set(KEY, "newer", None)).await };
    assert!(matches!(cluster.at(machine, write).await, Some(Ok(_))), "{}", cluster.describe());
}

/// Heals the network, and checks that the newer value stays once every agent has written again.
async fn expect_newer(cluster: &Cluster) {
    cluster.network.heal();
    cluster.expect_service(&cluster.up(), 2 * SERVICE_WITHIN).await;
    sleep(10 * S).await;
    let read = |it: Client| async move { it.store.get(KEY).await.unwrap().unwrap().value };
    assert_eq!(cluster.at(cluster.up()[0], read).await, "newer");
}

#[test]
fn a_write_that_was_given_up_at_a_cut_off_replica_replaces_no_newer_value() {
    check(sweep(0..6, 0..100), || async {
        let cluster = fleet(3, chance(50)).await;
        let caller = below(3);
        cut(&cluster, &[caller]);
        give_up_after(&cluster, caller, between(500, if chance(50) { 1_500 } else { 15_000 }))
            .await;
        write_newer(&cluster, (caller + 1) % 3).await;
        expect_newer(&cluster).await;
    });
}

#[test]
fn a_write_that_was_given_up_stays_out_when_a_member_that_holds_it_becomes_the_leader() {
    check(sweep(0..3, 0..50), || async {
        let mut cluster = fleet(3, true).await;
        let (leader, others) = leader(&cluster);
        cluster.network.block(&others[..1], &[leader]);
        give_up_after(&cluster, others[0], between(50, 150)).await;
        write_newer(&cluster, leader).await;
        cluster.crash(&[leader]).await;
        expect_newer(&cluster).await;
    });
}

#[test]
fn a_write_that_was_given_up_at_a_cut_off_client_replaces_no_newer_value() {
    check(sweep(0..8, 0..100), || async {
        let cluster = fleet_with_client().await;
        // An open call keeps the connection retransmitting.
        drop(
            cluster
                .begin_at(3, |it| async move { it.store.changed(crate::Position(u64::MAX)).await }),
        );
        sleep(between(0, 500)).await;
        cut(&cluster, &[3]);
        give_up_after(&cluster, 3, between(300, if chance(70) { 2_000 } else { 15_000 })).await;
        write_newer(&cluster, 0).await;
        expect_newer(&cluster).await;
    });
}

#[test]
fn a_forwarded_write_that_was_given_up_is_not_proposed_by_its_cut_off_server() {
    check(sweep(0..4, 0..50), || async {
        let cluster = fleet_with_client().await;
        let server = server_of(&cluster, 3);
        cut(&cluster, &[server, 3]);
        give_up_after(&cluster, 3, between(1_000, 5_000)).await;
        write_newer(&cluster, (server + 1) % 3).await;
        expect_newer(&cluster).await;
    });
}

#[test]
fn a_forwarded_write_that_was_given_up_is_not_proposed_when_its_frozen_server_continues() {
    check(sweep(0..4, 0..50), || async {
        let cluster = fleet_with_client().await;
        let server = server_of(&cluster, 3);
        cluster.agent(server).process.set_paused(true);
        give_up_after(&cluster, 3, between(2_000, 3_500)).await;
        write_newer(&cluster, (server + 1) % 3).await;
        cluster.agent(server).process.set_paused(false);
        expect_newer(&cluster).await;
    });
}

#[test]
fn a_write_whose_caller_waits_through_a_partition_commits() {
    check(sweep(0..4, 0..50), || async {
        let cluster = fleet_with_client().await;
        let server = server_of(&cluster, 3);
        cut(&cluster, &[server, 3]);
        let write = |it: Client| async move { it.write_permanent(SERVICE_WITHIN).await };
        let writes = [server, 3].map(|at| cluster.begin_at(at, write));
        sleep(between(1_000, 3_000)).await;
        cluster.network.heal();
        for write in writes {
            assert!(write.await.unwrap(), "{}", cluster.describe());
        }
    });
}

fn server_of(cluster: &Cluster, client: usize) -> usize {
    let backend = cluster.store(client).0.route.borrow().backend.clone();
    let Some(Backend::Remote(remote)) = backend else { panic!("it has no server") };
    cluster.up().into_iter().find(|at| cluster.agent(*at).id == remote.server).unwrap()
}
