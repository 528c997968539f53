//! Chosen histories about which store, and which member, an agent takes itself to belong to.

use std::time::Duration;

use spinglass_core::{Incarnation, MemberId};
use spinglass_testbed::sweep;

use super::check;
use super::clients::Client;
use super::cluster::Cluster;
use super::dice::{below, between, chance, shuffled};
use super::history::SERVICE_WITHIN;
use super::mixed_fleet::PLACED_WITHIN;
use super::network::Host;
use super::scenarios::{fleet, keys, leader, recover, set};
use super::voters::{expect_keepers, grow, servers};
use crate::ordered::OrderedError;
use crate::store::{Availability, StoreOptions, VotingRole};
use spinglass_node::env::simulated::{Process, time};
use spinglass_node::env::{sleep, timeout};

const S: Duration = Duration::from_secs(1);

/// Destroys the first three machines, and starts three empty servers.
async fn replace_servers(cluster: &mut Cluster) -> Vec<usize> {
    cluster.crash(&[0, 1, 2]).await;
    sleep(between(0, 30_000)).await;
    cluster.options = StoreOptions::default().expect(3);
    let new = grow(cluster, 3, VotingRole::Server, true);
    sleep(10 * S).await;
    new
}

async fn read(cluster: &Cluster, machine: usize, limit: Duration) -> Option<bool> {
    let read = move |it: Client| async move { timeout(limit, it.store.get("key/new")).await };
    cluster.at(machine, read).await.map(|entry| entry.unwrap().is_some())
}

#[test]
fn new_servers_recover_the_store_while_clients_of_the_lost_one_run() {
    check(sweep(0..3, 0..40), || async {
        let mut cluster = servers(3).await;
        let clients = grow(&mut cluster, 2, VotingRole::Client, chance(50));
        let before = set(&cluster, clients[0], "key/old").await;
        let new = replace_servers(&mut cluster).await;
        assert_eq!(cluster.store(new[0]).report().availability, Availability::Unreachable);
        assert_eq!(read(&cluster, new[0], 20 * S).await, None, "only an operator replaces it");
        recover(&cluster, new[0]).await.unwrap();
        assert!(set(&cluster, new[1], "key/new").await > before);
        for client in clients {
            assert_eq!(keys(&cluster, client, "key/").await, ["key/new"]);
        }
        expect_keepers(&cluster, &new, 1).await;
    });
}

#[test]
fn a_client_that_was_off_during_a_recovery_joins_the_new_store_and_sees_revisions_rise() {
    check(sweep(0..3, 0..40), || async {
        let mut cluster = servers(3).await;
        let client = grow(&mut cluster, 1, VotingRole::Client, true)[0];
        // An earlier recovery, which the new servers cannot know of, has raised the revisions.
        cluster.crash(&[1, 2]).await;
        sleep(12 * S).await;
        recover(&cluster, 0).await.unwrap();
        for server in 1..3 {
            cluster.start(server, true);
        }
        let before = set(&cluster, client, "key/old").await;
        sleep(5 * S).await;
        cluster.stop_as(&[client], true).await;
        let new = replace_servers(&mut cluster).await;
        recover(&cluster, new[0]).await.unwrap();
        set(&cluster, new[0], "key/new").await;
        cluster.start(client, true);
        assert_eq!(keys(&cluster, client, "key/").await, ["key/new"]);
        assert!(set(&cluster, client, "key/later").await > before);
    });
}

#[test]
fn a_client_that_was_off_joins_a_store_whose_new_servers_knew_only_a_later_one() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = servers(3).await;
        let client = grow(&mut cluster, 1, VotingRole::Client, true)[0];
        set(&cluster, client, "key/old").await;
        cluster.stop_as(&[client], true).await;
        let second = replace_servers(&mut cluster).await;
        recover(&cluster, second[0]).await.unwrap();
        expect_keepers(&cluster, &second, 1).await;
        // As a client, it learns the second store's id and nothing of the first.
        let last = grow(&mut cluster, 1, VotingRole::Client, true)[0];
        set(&cluster, last, "key/old").await;
        cluster.crash(&[&second[..], &[last]].concat()).await;
        cluster.machines[last].role = VotingRole::Server;
        cluster.start(last, true);
        recover(&cluster, last).await.unwrap();
        set(&cluster, last, "key/new").await;
        cluster.start(client, true);
        assert_eq!(keys(&cluster, client, "key/").await, ["key/new"]);
    });
}

#[test]
fn a_client_of_a_lost_store_joins_a_newly_founded_one_only_when_an_operator_says_so() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = servers(3).await;
        let client = grow(&mut cluster, 1, VotingRole::Client, true)[0];
        let before = set(&cluster, client, "key/old").await;
        cluster.stop_as(&[client], true).await;
        let new = replace_servers(&mut cluster).await;
        set(&cluster, new[0], "key/new").await;
        expect_keepers(&cluster, &new, 1).await;
        assert_eq!(recover(&cluster, new[1]).await, Err(OrderedError::NotLost.into()));
        cluster.start(client, true);
        assert_eq!(read(&cluster, client, 30 * S).await, None);
        assert!(cluster.alarms(client).contains(&"store_rival"));
        recover(&cluster, new[1]).await.unwrap();
        assert_eq!(keys(&cluster, client, "key/").await, ["key/new"]);
        assert!(set(&cluster, client, "key/later").await > before);
    });
}

#[test]
fn the_keys_in_a_clients_replica_are_saved_when_new_servers_recover_the_store() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = servers(3).await;
        let agent = grow(&mut cluster, 1, VotingRole::Auto, true)[0];
        set(&cluster, agent, "key/old").await;
        sleep(S).await;
        cluster.crash(&[agent]).await;
        let new = replace_servers(&mut cluster).await;
        cluster.machines[agent].role = VotingRole::Client;
        cluster.start(agent, true);
        sleep(15 * S).await;
        recover(&cluster, new[0]).await.unwrap();
        set(&cluster, new[0], "key/new").await;
        assert_eq!(keys(&cluster, agent, "key/").await, ["key/new"]);
        assert!(cluster.saved_keys().contains("key/old"));
        assert_eq!(cluster.alarms(new[0]), ["store_displaced"]);
    });
}

#[test]
fn members_that_cannot_vote_do_not_keep_a_lone_agent_from_founding_its_store() {
    check(sweep(0..6, 0..40), || async {
        let mut cluster = Cluster::new(StoreOptions::default(), 0);
        let agent = cluster.add(chance(50), 0, false);
        cluster.start(agent, false);
        let clients = grow(&mut cluster, below(3), VotingRole::Client, false);
        let (process, id) = (Process::start(99, Duration::ZERO, 1.0), MemberId([9; 16]));
        let (incarnation, region) = (Incarnation(1), "/region0".into());
        let sender = Host { machine: 99, process, id, incarnation, region, has_seeds: true };
        let sender = cluster.network.attach_sender(sender);
        sleep(3 * S).await;
        cluster.crash(&clients).await;
        if chance(50) {
            cluster.network.leave(sender);
        }
        process.kill();
        sleep(between(0, 20_000)).await;
        let begun = time();
        set(&cluster, agent, "key").await;
        assert!(time() - begun < 2 * S, "{:?}", time() - begun);
    });
}

#[test]
fn a_member_that_seemed_to_run_the_store_while_it_joined_is_not_missed() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = Cluster::new(StoreOptions::default(), 0);
        let agent = cluster.add(chance(50), 0, false);
        cluster.start(agent, false);
        let (process, id) = (Process::start(99, Duration::ZERO, 1.0), MemberId([9; 16]));
        let (incarnation, region) = (Incarnation(1), "/region0".into());
        let program = Host { machine: 99, process, id, incarnation, region, has_seeds: true };
        let program = cluster.network.attach_sender(program);
        cluster.network.show_store(program, true);
        sleep(3 * S).await;
        cluster.network.show_store(program, false);
        let begun = time();
        set(&cluster, agent, "key").await;
        assert!(time() - begun < 5 * S, "{:?}", time() - begun);
    });
}

#[test]
fn an_agent_that_has_lost_sight_of_most_agents_founds_no_store_though_clients_remain() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = Cluster::new(StoreOptions::default(), 0);
        let agents = grow(&mut cluster, 3, VotingRole::Auto, true);
        let clients = grow(&mut cluster, 3, VotingRole::Client, true);
        sleep(5 * S).await;
        let side = [&agents[..1], &clients].concat();
        cluster.network.block(&side, &agents[1..]);
        cluster.network.block(&agents[1..], &side);
        sleep(8 * S).await;
        assert_eq!(read(&cluster, agents[0], 30 * S).await, None);
        assert_eq!(cluster.store(agents[0]).report().availability, Availability::NoPeers);
    });
}

#[test]
fn a_server_votes_again_after_a_copy_of_its_disk_has_run() {
    check(sweep(0..4, 0..60), || async {
        let count = [1, 2, 3, 5][below(4)];
        let mut cluster = if count == 1 { fleet(1, true).await } else { servers(count).await };
        set(&cluster, 0, "key/kept").await;
        let (all, original) = (cluster.up(), below(count));
        let copy = cluster.copy_machine(original);
        cluster.start_copy(original, copy);
        sleep(10 * S).await;
        cluster.stop_as(&[copy], true).await;
        cluster.expect_service(&all, 2 * SERVICE_WITHIN).await;
        expect_keepers(&cluster, &all, (count - 1) / 2).await;
        assert_eq!(keys(&cluster, original, "key/").await, ["key/kept"]);
    });
}

#[test]
fn a_displaced_server_rejoins_while_another_keeper_reports_their_link_as_broken() {
    check(sweep(0..4, 0..20), || async {
        let mut cluster = servers(3).await;
        let (_, mut others) = leader(&cluster);
        // Of two ends that fail, the one with the lower id keeps reporting the link.
        others.sort_by_key(|at| cluster.agent(*at).id);
        let [third, original] = others[..] else { unreachable!() };
        cluster.network.block(&[original], &[third]);
        sleep(10 * S).await;
        let copy = cluster.copy_machine(original);
        cluster.start_copy(original, copy);
        cluster.crash(&[copy]).await;
        cluster.network.heal();
        sleep(10 * S).await;
        expect_keepers(&cluster, &[0, 1, 2], 1).await;
    });
}

/// The leader and the copy commit a write that the third server misses. The original's log and that
/// server's must not form a quorum, also after a restart.
#[test]
fn a_write_that_a_copy_of_a_server_confirmed_is_not_lost_when_the_original_returns() {
    check(sweep(0..2, 0..40), || async {
        let mut cluster = servers(3).await;
        let (leader, others) = leader(&cluster);
        let [original, third] = shuffled(others)[..] else { unreachable!() };
        let copy = cluster.copy_machine(original);
        cluster.start_copy(original, copy);
        cluster.until(PLACED_WITHIN, "the copy votes", |it| it.store(copy).is_ready()).await;
        sleep(2 * S).await;
        cluster.crash(&[third]).await;
        set(&cluster, leader, "key/new").await;
        cluster.crash(&[leader, copy]).await;
        cluster.start(third, true);
        if chance(50) {
            cluster.crash(&[original]).await;
            cluster.start(original, true);
        }
        assert_eq!(read(&cluster, third, 60 * S).await, None, "they are no quorum");
        cluster.start(leader, true);
        assert_eq!(read(&cluster, original, PLACED_WITHIN).await, Some(true));
        expect_keepers(&cluster, &[0, 1, 2], 1).await;
    });
}
