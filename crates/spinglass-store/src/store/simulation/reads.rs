//! Reads by a read index: what they cost, and histories in which one could be stale.

use std::time::Duration;

use spinglass_testbed::sweep;

use super::check;
use super::clients::Client;
use super::cluster::{Cluster, LOG};
use super::dice::{Dice, below, between, chance, shuffled};
use super::history::SERVICE_WITHIN;
use super::scenarios::{fleet, leader, set};
use crate::ordered::Position;
use spinglass_node::env::{sleep, timeout};

const S: Duration = Duration::from_secs(1);
const KEY: &str = "key";

/// Reads the test key's revision; `None` if the store does not answer.
async fn revision(client: Client) -> Option<Position> {
    let entry = timeout(SERVICE_WITHIN, client.store.get(KEY)).await?.unwrap();
    Some(entry.map(|entry| entry.revision).unwrap_or_default())
}

fn cut(cluster: &Cluster, some: &[usize], others: &[usize]) {
    cluster.network.block(some, others);
    cluster.network.block(others, some);
}

fn logs(cluster: &Cluster) -> Vec<Vec<u8>> {
    let log = |at| Cluster::disk(at, |disk| disk.content_mut(LOG.as_ref()).unwrap().clone());
    cluster.up().into_iter().map(log).collect()
}

#[test]
fn concurrent_reads_share_a_read_index_round_and_append_nothing_to_the_log() {
    check(sweep(0..2, 0..12), || async {
        let mut cluster = fleet([1, 2, 3, 5][below(4)], true).await;
        if cluster.up().len() >= 3 && chance(50) {
            let non_voter = cluster.add(true, 0, false);
            cluster.start(non_voter, true);
            set(&cluster, non_voter, KEY).await;
        }
        let written = set(&cluster, 0, KEY).await;
        sleep(5 * S).await;
        let before = logs(&cluster);
        for machine in cluster.up() {
            let sent = cluster.network.sent();
            let reads: Vec<_> = (0..500).map(|_| cluster.begin_at(machine, revision)).collect();
            for read in reads {
                assert_eq!(read.await, Ok(Some(written)));
            }
            let messages = cluster.network.sent() - sent;
            assert!(messages < 100, "500 reads took {messages} messages");
        }
        assert!(before == logs(&cluster), "a read wrote to a log");
    });
}

#[test]
fn reads_fall_back_to_the_log_only_while_read_index_rounds_time_out() {
    check(sweep(0..2, 0..5), || async {
        let cluster = fleet(5, true).await;
        let written = set(&cluster, 0, KEY).await;
        let (_, others) = leader(&cluster);
        let reader = others[0];
        // The reader's messages reach all keepers, but only the leader's come back.
        cluster.network.block(&others[1..], &[reader]);
        assert_eq!(cluster.at(reader, revision).await, Some(written));
        let next = timeout(S * 9 / 100, cluster.at(reader, revision)).await;
        assert_eq!(next, Some(Some(written)), "only the first read waits for the timeout");
        cluster.network.heal();
        cluster.at(reader, revision).await;
        sleep(S).await;
        let before = logs(&cluster);
        assert_eq!(cluster.at(reader, revision).await, Some(written));
        assert!(before == logs(&cluster), "reads still use the log");
    });
}

#[test]
fn a_deposed_leader_serves_no_stale_read() {
    check(sweep(0..2, 0..20), || async {
        let cluster = fleet([3, 5][below(2)], chance(50)).await;
        sleep(S).await;
        let (deposed, mut majority) = leader(&cluster);
        let mut minority = majority.split_off(majority.len() / 2 + 1);
        minority.push(deposed);
        cut(&cluster, &minority, &majority);
        let written = set(&cluster, majority[0], KEY).await;
        if chance(50) {
            // The minority gets responses of the new term, but has not received a message from its
            // leader yet.
            cluster.network.take_held();
            cluster.network.heal();
        }
        let reads: Vec<_> = minority.iter().map(|at| cluster.begin_at(*at, revision)).collect();
        for read in reads {
            let read = read.await.unwrap();
            assert!(read.is_none_or(|read| read == written), "a stale read: {read:?}");
        }
    });
}

#[test]
fn a_new_leader_confirms_no_read_before_it_knows_what_is_committed() {
    check(sweep(0..2, 0..20), || async {
        let cluster = fleet(3, true).await;
        sleep(S).await;
        let (deposed, others) = leader(&cluster);
        let written = set(&cluster, deposed, KEY).await;
        // The others hold the write, and do not learn that it is committed.
        cut(&cluster, &[deposed], &others);
        let deposed = cluster.agent(deposed).id;
        let read_at_election = |client: Client| async move {
            let mut status = client.store.replica().unwrap().group().watch_status();
            status.wait_for(|status| status.sequencer != deposed).await.map(drop).unwrap();
            revision(client).await
        };
        for read in [0, 1].map(|at| cluster.begin_at(others[at], read_at_election)) {
            assert_eq!(read.await, Ok(Some(written)));
        }
    });
}

/// Checks that a delayed read-index response cannot make a later read stale. It arrives after a
/// write was acknowledged, while the second read is waiting.
#[test]
fn a_delayed_read_index_response_does_not_make_a_later_read_stale() {
    check(sweep(0..2, 0..20), || async {
        let cluster = fleet(3, false).await;
        sleep(S).await;
        let (leader, others) = leader(&cluster);
        cluster.network.block(&[leader], &others[..1]);
        let first = cluster.begin_at(others[0], revision);
        sleep(S / 100).await;
        let delayed = cluster.network.take_held();
        if chance(50) {
            // The first round ends, and its response arrives a second time.
            cluster.network.deliver(&delayed);
            first.await.unwrap();
        }
        let written = set(&cluster, leader, KEY).await;
        let second = cluster.begin_at(others[0], revision);
        sleep(S / 100).await;
        cluster.network.deliver(&delayed);
        sleep(S / 100).await;
        cluster.network.heal();
        assert_eq!(second.await, Ok(Some(written)));
    });
}

/// Tests heavily overlapping requests, which the random histories rarely produce: their clients
/// pause for about a second.
#[test]
fn busy_clients_see_no_stale_value_across_short_faults() {
    check(sweep(0..2, 0..8), || async {
        let mut cluster = fleet([3, 5][below(2)], true).await;
        cluster.network.set_loss(10_000);
        let use_keys = || {
            let dice = Dice::fork();
            |client: Client| client.use_keys(dice, 0..40)
        };
        for at in cluster.up() {
            drop(cluster.begin_at(at, use_keys()));
        }
        for _ in 0..6 {
            sleep(between(200, 1_000)).await;
            let all = shuffled(cluster.up());
            let (some, rest) = all.split_at(1 + below(all.len() / 2));
            match below(5) {
                0 => cut(&cluster, some, rest),
                1 => cluster.network.block(&rest[1..], some),
                2 => {
                    for at in some.iter() {
                        cluster.agent(*at).process.set_paused(true);
                    }
                }
                3 => cluster.crash(some).await,
                _ => cluster.stop(&some[..1]).await,
            }
            sleep(between(10, 1_500)).await;
            cluster.network.heal();
            for machine in some {
                if cluster.machines[*machine].agent.is_none() {
                    cluster.start(*machine, true);
                    drop(cluster.begin_at(*machine, use_keys()));
                }
                cluster.agent(*machine).process.set_paused(false);
            }
        }
        cluster.expect_service(&cluster.up(), SERVICE_WITHIN).await;
        let ledger = cluster.ledger.borrow();
        ledger.check_end();
        assert!(ledger.unlogged_reads > 0, "no read used the read index");
    });
}
