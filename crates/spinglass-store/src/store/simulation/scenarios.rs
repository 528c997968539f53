//! Chosen histories that the random ones do not reach, each under several seeds.

use std::time::Duration;

use bytes::Bytes;
use spinglass_testbed::sweep;

use super::check;
use super::clients::Client;
use super::cluster::Cluster;
use super::dice::{below, between, chance, shuffled};
use super::history::SERVICE_WITHIN;
use crate::store::{Availability, Locked, StoreError, StoreOptions, StoreRole, WatchEvent};
use spinglass_node::env::simulated::time;
use spinglass_node::env::{sleep, timeout};

const S: Duration = Duration::from_secs(1);

/// Starts a simulated fleet without client workloads, and waits until all its agents are voting
/// replicas of one store.
pub(super) async fn fleet(agents: usize, is_durable: bool) -> Cluster {
    let mut cluster = Cluster::new(StoreOptions::default(), 0);
    for _ in 0..agents {
        let machine = cluster.add(is_durable, 0, false);
        cluster.start(machine, agents > 1);
    }
    cluster.expect_service(&cluster.up(), SERVICE_WITHIN).await;
    let are_keepers =
        |it: &Cluster| it.up().iter().all(|at| it.store(*at).report().keepers == agents);
    cluster.until(SERVICE_WITHIN, "all are keepers", are_keepers).await;
    cluster
}

pub(super) async fn set(
    cluster: &Cluster,
    machine: usize,
    key: &'static str,
) -> crate::ordered::Position {
    let set = cluster.at(machine, |it| async move {
        timeout(SERVICE_WITHIN, it.store.set(key, key, None)).await
    });
    set.await.unwrap_or_else(|| panic!("no service\n{}", cluster.describe())).unwrap()
}

pub(super) async fn keys(cluster: &Cluster, machine: usize, prefix: &'static str) -> Vec<String> {
    let list = cluster
        .at(machine, |it| async move { timeout(2 * SERVICE_WITHIN, it.store.list(prefix)).await });
    let list = list.await.unwrap_or_else(|| panic!("no service\n{}", cluster.describe())).unwrap();
    list.into_iter().map(|(key, _)| key).collect()
}

pub(super) async fn recover(cluster: &Cluster, machine: usize) -> Result<(), StoreError> {
    let recover = |it: Client| async move {
        it.store.survivors().await?;
        it.store.recover().await
    };
    cluster.at(machine, recover).await
}

/// Returns the index of the machine that leads the store, and the indices of all other machines.
pub(super) fn leader(cluster: &Cluster) -> (usize, Vec<usize>) {
    let leader = cluster.store(0).status().unwrap().sequencer;
    let (leaders, others): (Vec<_>, _) =
        cluster.up().into_iter().partition(|at| cluster.agent(*at).id == leader);
    (leaders[0], others)
}

#[test]
fn a_lone_agent_creates_a_store_at_once_unless_it_has_unreachable_seeds() {
    check(sweep(0..2, 0..5), || async {
        let mut cluster = Cluster::new(StoreOptions::default(), 0);
        let (lone, seeded) = (cluster.add(chance(50), 0, false), cluster.add(false, 0, false));
        cluster.network.block(&[lone, seeded], &[lone, seeded]);
        cluster.start(lone, false);
        cluster.start(seeded, true);
        set(&cluster, lone, "key").await;
        assert!(time() < S, "{:?}", time());
        let read =
            cluster.at(seeded, |it| async move { timeout(120 * S, it.store.get("key")).await });
        assert_eq!(read.await, None);
        assert_eq!(cluster.store(seeded).report().availability, Availability::NoPeers);
    });
}

#[test]
fn an_agent_that_joins_a_store_without_a_quorum_reports_the_outage() {
    check(sweep(0..2, 0..5), || async {
        let mut cluster = fleet(3, true).await;
        cluster.crash(&[1, 2]).await;
        sleep(120 * S).await;
        let new = cluster.add(true, 0, false);
        cluster.start(new, true);
        sleep(30 * S).await;
        assert_eq!(cluster.store(new).report().availability, Availability::Unreachable);
        cluster.start(1, true);
        set(&cluster, new, "key").await;
    });
}

#[test]
fn a_keeper_whose_log_is_gone_fetches_the_store_without_being_called() {
    check(sweep(0..3, 0..10), || async {
        let mut cluster = fleet(3, true).await;
        set(&cluster, 0, "key").await;
        cluster.stop_as(&[1], true).await;
        Cluster::remove_log(1);
        cluster.start(1, true);
        let has_store = |it: &Cluster| it.store(1).is_ready() && Cluster::log_bytes(1) > 0;
        cluster.until(SERVICE_WITHIN, "the store is fetched", has_store).await;
        cluster.crash(&[0]).await;
        assert_eq!(keys(&cluster, 1, "key").await, ["key"]);
    });
}

/// Checks that the log is replayed after a power failure even if it has more entries, or more
/// bytes, than a member keeps in memory.
#[test]
fn a_long_log_is_replayed_after_a_power_failure() {
    check(0..1, || async {
        // 60 MiB of the large log are its snapshot, and a member holds 64 MiB of messages.
        for (writes, bytes, log_bytes_min) in [(70_000, 1, 0), (250, 1 << 20, 130 << 20)] {
            let mut cluster = fleet(3, true).await;
            let fill = |it: Client| async move {
                let value = Bytes::from(vec![1; bytes]);
                let mut last = None;
                for number in 0..writes {
                    // A member whose disk falls behind would begin a new file.
                    sleep(Duration::from_nanos(100) * bytes as u32).await;
                    last = it
                        .store
                        .set(&format!("key/{}", number % 60), value.clone(), None)
                        .await
                        .ok();
                }
                last.unwrap()
            };
            let last = cluster.at(0, fill).await;
            cluster.crash(&[0, 1, 2]).await;
            let log_bytes = Cluster::log_bytes(1);
            assert!(log_bytes >= log_bytes_min, "the log was compacted to {log_bytes} bytes");
            for machine in [2, 1] {
                cluster.start(machine, true);
            }
            cluster.expect_service(&[1, 2], SERVICE_WITHIN).await;
            let all = cluster.at(1, |it| async move { it.store.list("key/").await.unwrap() }).await;
            assert_eq!(all.iter().map(|(_, entry)| entry.revision).max(), Some(last));
            cluster.crash(&[1, 2]).await;
            for at in 0..3 {
                Cluster::disk(at, |disk| *disk = Default::default());
            }
        }
    });
}

#[test]
fn recovery_in_a_minority_partition_keeps_its_keys_and_raises_an_alarm_after_healing() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(3, chance(50)).await;
        set(&cluster, 0, "key/before").await;
        assert!(recover(&cluster, 0).await.is_err(), "the store works");
        cluster.network.block(&[0], &[1, 2]);
        cluster.network.block(&[1, 2], &[0]);
        sleep(12 * S).await;
        let apart = set(&cluster, 1, "key/apart").await;
        assert_eq!(cluster.store(0).report().availability, Availability::NoQuorum);
        recover(&cluster, 0).await.unwrap();
        assert!(set(&cluster, 0, "key/after").await > apart);
        cluster.network.heal();
        let has_alarm = |it: &Cluster| (0..3).all(|at| it.alarms(at) == ["store_displaced"]);
        cluster.until(20 * S, "the alarm", has_alarm).await;
        assert_eq!(keys(&cluster, 2, "key/").await, ["key/after", "key/before"]);
        cluster.stop(&[0]).await;
        cluster.start(0, true);
        cluster.until(20 * S, "the alarm after a restart", has_alarm).await;
        cluster.at(1, |it| async move { it.store.dismiss().await.unwrap() }).await;
        cluster.until(20 * S, "no alarm", |it| (0..3).all(|at| it.alarms(at).is_empty())).await;
    });
}

#[test]
fn an_agent_that_left_recovers_the_store_from_its_latest_copy() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(3, true).await;
        cluster.stop(&[0]).await;
        let before = set(&cluster, 1, "key/late").await;
        cluster.stop(&[1]).await;
        cluster.crash(&[2]).await;
        for machine in 0..2 {
            cluster.start(machine, true);
        }
        let read =
            cluster.at(0, |it| async move { timeout(30 * S, it.store.get("key/late")).await });
        assert_eq!(read.await, None, "it must not found another store");
        assert_eq!(
            recover(&cluster, 0).await,
            Err(StoreError::RecoverElsewhere(cluster.agent(1).id))
        );
        recover(&cluster, 1).await.unwrap();
        assert_eq!(keys(&cluster, 0, "key/").await, ["key/late"]);
        assert!(set(&cluster, 0, "key/next").await > before);
        assert_eq!(cluster.alarms(0), [""; 0]);
    });
}

#[test]
fn a_superseded_store_ends_its_locks_and_watches() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(3, chance(50)).await;
        let lone = cluster.add(chance(50), 0, false);
        cluster.network.block(&[0, 1, 2], &[lone]);
        cluster.start(lone, false);
        for _ in 0..100 {
            set(&cluster, lone, "key/lone").await;
        }
        set(&cluster, 0, "key/fleet").await;
        let ended = cluster.begin_at(lone, |it| async move {
            let Ok(Locked::Held(guard)) = it.store.lock("lock", false, None).await else {
                panic!()
            };
            let mut watch = it.store.watch("key/", None);
            assert!(matches!(watch.next().await, Ok(WatchEvent::Snapshot { .. })));
            assert_eq!(watch.next().await, Err(StoreError::Replaced));
            assert!(!guard.is_held());
            let Ok(Locked::Held(next)) = it.store.lock("lock", false, None).await else { panic!() };
            assert!(next.fence() > guard.fence());
        });
        sleep(S).await;
        cluster.network.heal();
        timeout(20 * S, ended).await.unwrap().unwrap();
        assert_eq!(keys(&cluster, lone, "key/").await, ["key/fleet"]);
        assert!(cluster.alarms(lone).contains(&"store_displaced") && cluster.store(0).is_ready());
    });
}

#[test]
fn any_majority_restores_the_store_after_all_agents_stopped_at_once() {
    check(sweep(0..2, 0..100), || async {
        let mut cluster = fleet(3, true).await;
        set(&cluster, 0, "key/kept").await;
        cluster.stop(&[0, 1, 2]).await;
        let absent = below(3);
        for machine in (0..3).filter(|at| *at != absent) {
            cluster.start(machine, true);
        }
        let present = cluster.up()[0];
        assert_eq!(keys(&cluster, present, "key/").await, ["key/kept"]);
        assert_eq!(cluster.store(present).report().role, StoreRole::Keeper);
    });
}

/// Checks that store requests lost in a long network partition still complete, although multicast
/// has stopped retransmitting them and no later message reveals the loss.
#[test]
fn calls_lost_in_a_long_partition_do_not_hang() {
    check(sweep(0..2, 0..10), || async {
        let cluster = fleet(3, true).await;
        cluster.network.block(&[0, 1, 2], &[0, 1, 2]);
        let read = |it: Client| async move { it.store.get("key").await };
        let reads = [0, 1, 2].map(|machine| cluster.begin_at(machine, read));
        sleep(35 * S).await;
        cluster.network.heal();
        for read in reads {
            assert_eq!(timeout(SERVICE_WITHIN, read).await, Some(Ok(Ok(None))));
        }
    });
}

#[test]
fn a_crashed_voters_replacement_is_ready_only_once_it_has_taken_over_the_vote() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = fleet(3, false).await;
        set(&cluster, 0, "key/kept").await;
        for machine in [0, 1, 2, 0, 1, 2] {
            cluster.crash(&[machine]).await;
            cluster.start(machine, true);
            cluster.until(30 * S, "readiness", |it| it.store(machine).is_ready()).await;
        }
        assert_eq!(keys(&cluster, 0, "key/").await, ["key/kept"]);
    });
}

#[test]
fn a_voter_back_from_a_long_absence_forms_a_quorum_with_either_of_the_other_two() {
    check(sweep(0..2, 0..40), || async {
        let mut cluster = fleet(3, true).await;
        let [away, next, stays] = shuffled(vec![0, 1, 2])[..] else { unreachable!() };
        let is_cut = chance(50);
        if is_cut {
            cluster.network.block(&[away], &[next, stays]);
            cluster.network.block(&[next, stays], &[away]);
        } else {
            cluster.crash(&[away]).await;
        }
        sleep(40 * S).await;
        // With many writes, the keeper that returns needs a snapshot.
        for _ in 0..if chance(10) { 20_000 } else { 1 } {
            set(&cluster, next, "key/meanwhile").await;
        }
        assert_eq!(cluster.store(stays).report().tolerated_failures, 0);
        cluster.crash(&[next]).await;
        sleep(between(0, 20_000)).await;
        if is_cut {
            cluster.network.heal();
        } else {
            cluster.start(away, true);
        }
        cluster.expect_service(&[away, stays], SERVICE_WITHIN).await;
        assert_eq!(keys(&cluster, away, "key/").await, ["key/meanwhile"]);
    });
}

#[test]
fn the_keys_of_a_superseded_store_are_saved_even_if_its_successor_is_unreachable() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = fleet(3, false).await;
        let lone = cluster.add(false, 0, false);
        cluster.network.block(&[0, 1, 2], &[lone]);
        cluster.start(lone, false);
        set(&cluster, lone, "key/lone").await;
        let ended = cluster.begin_at(lone, |it| async move {
            let mut watch = it.store.watch("key/", None);
            while watch.next().await.is_ok() {}
        });
        cluster.network.heal();
        timeout(20 * S, ended).await.unwrap().unwrap();
        cluster.network.block(&[0, 1, 2], &[lone]);
        sleep(S).await;
        assert_eq!(cluster.store(lone).displaced().unwrap().entries[0].0, "key/lone");
    });
}

/// Checks that a lagging voter does not count toward fault tolerance until it catches up. After
/// missing more than 16 MiB, it needs a snapshot that takes several heartbeats to send.
#[test]
fn a_voter_that_missed_large_writes_adds_no_fault_tolerance_until_it_catches_up() {
    check(sweep(0..2, 0..8), || async {
        let mut cluster = fleet(3, false).await;
        let writes = [12, 24][below(2)];
        cluster.network.block(&[0, 1], &[2]);
        cluster.network.block(&[2], &[0, 1]);
        for _ in 0..writes {
            let write =
                |it: Client| async move { it.store.set("large", vec![1; 1 << 20], None).await };
            cluster.at(0, write).await.unwrap();
        }
        sleep(4 * S).await;
        cluster.network.limit_rate(2 << 20);
        cluster.network.heal();
        sleep(5 * S).await;
        assert!(!cluster.store(2).is_ready());
        assert_eq!(cluster.store(0).report().tolerated_failures, 0);
        cluster.until(15 * S, "it has caught up", |it| it.store(2).is_ready()).await;
        cluster.crash(&[1]).await;
        cluster.expect_service(&[0, 2], SERVICE_WITHIN).await;
    });
}

/// Checks that voters returning after a forced recovery back up the writes that it lost, although
/// after a restart they do not know which log entries were committed.
#[test]
fn after_a_recovery_returning_voters_save_their_lost_writes_and_old_watches_reset() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(3, true).await;
        cluster.network.block(&[1, 2], &[0]);
        let lost = set(&cluster, 1, "key/lost").await;
        cluster.crash(&[1, 2]).await;
        sleep(12 * S).await;
        recover(&cluster, 0).await.unwrap();
        set(&cluster, 0, "key/after").await;
        let resume =
            |it: Client| async move { timeout(5 * S, it.store.watch("", Some(lost)).next()).await };
        let event = cluster.at(0, resume).await;
        assert!(
            matches!(event, Some(Ok(WatchEvent::Snapshot { is_reset: true, .. }))),
            "{event:?}"
        );
        cluster.network.heal();
        for machine in 1..2 + below(2) {
            cluster.start(machine, true);
        }
        cluster.until(20 * S, "the alarm", |it| it.alarms(0) == ["store_displaced"]).await;
        assert!(cluster.saved_keys().contains("key/lost"));
    });
}

#[test]
fn the_last_voter_to_stop_does_not_serve_stale_data_after_others_recover_the_store() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(3, true).await;
        for machine in 0..3 {
            cluster.stop(&[machine]).await;
        }
        for machine in 0..2 {
            cluster.start(machine, true);
        }
        sleep(5 * S).await;
        recover(&cluster, 1).await.unwrap();
        set(&cluster, 0, "key/new").await;
        sleep(between(0, 5_000)).await;
        cluster.start(2, true);
        assert_eq!(keys(&cluster, 2, "key/").await, ["key/new"]);
    });
}

#[test]
fn a_message_that_never_reached_the_leader_does_not_pause_an_idle_store() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(3, true).await;
        let (leader, others) = leader(&cluster);
        let is_fatal = chance(50);
        cluster.network.block(&others[..1], &[leader, others[usize::from(!is_fatal)]]);
        let _call = cluster.begin_at(others[0], |it| async move { it.store.get("key").await });
        sleep(S / 10).await;
        if is_fatal {
            cluster.crash(&others[..1]).await;
        }
        sleep(30 * S).await;
        cluster.network.heal();
        cluster.expect_service(&[others[usize::from(is_fatal)]], SERVICE_WITHIN).await;
    });
}

#[test]
fn the_stores_creator_does_not_create_a_second_store_after_its_removal() {
    check(sweep(0..2, 0..5), || async {
        let cluster = fleet(5, chance(50)).await;
        let (founder, others) = leader(&cluster);
        let cut = || {
            cluster.network.block(&[founder], &others);
            cluster.network.block(&others, &[founder]);
        };
        cut();
        sleep(14 * S).await;
        set(&cluster, others[0], "key/new").await;
        cluster.network.heal();
        let dropped = async {
            while cluster.store(founder).status().is_some() {
                sleep(S / 1_000).await;
            }
        };
        timeout(SERVICE_WITHIN, dropped).await.expect("the member detects its removal");
        cut();
        let read = |it: Client| async move { timeout(20 * S, it.store.get("key/new")).await };
        assert_eq!(cluster.at(founder, read).await, None);
        cluster.network.heal();
        assert_eq!(keys(&cluster, founder, "key/").await, ["key/new"]);
    });
}

#[test]
fn a_voter_that_leaves_does_not_remove_crashed_voters_from_the_configuration() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(5, true).await;
        let (leader, others) = leader(&cluster);
        let others = shuffled(others);
        cluster.crash(&others[1..]).await;
        cluster.stop(&others[..1]).await;
        for machine in others[2..].iter() {
            cluster.start(*machine, true);
        }
        cluster.expect_service(&[leader], SERVICE_WITHIN).await;
    });
}

/// Checks that a partitioned voter catches up quickly when the entries that it missed alternate
/// between two writers, one of which has crashed.
#[test]
fn a_voter_that_missed_many_writes_catches_up_and_restores_the_quorum_quickly() {
    check(sweep(0..2, 0..4), || async {
        let mut cluster = fleet(3, true).await;
        cluster.network.block(&[2], &[0, 1]);
        cluster.network.block(&[0, 1], &[2]);
        for write in 0..1_500 {
            set(&cluster, write % 2, "key").await;
            sleep(S / 50).await;
        }
        cluster.crash(&[1]).await;
        cluster.network.take_held();
        cluster.network.heal();
        let healed = time();
        set(&cluster, 2, "key").await;
        assert!(time() - healed < 15 * S, "{:?}", time() - healed);
    });
}

/// Checks that members removed during the same network partition rejoin, although they can serve
/// each other stale state and may know none of the current voters, which have restarted.
#[test]
fn store_members_removed_during_the_same_partition_rejoin_after_it_heals() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(5, true).await;
        let all = shuffled(cluster.up());
        let (dropped, others) = all.split_at(2);
        cluster.network.block(dropped, others);
        cluster.network.block(others, dropped);
        sleep(15 * S).await;
        for &machine in others.iter().filter(|_| chance(80)) {
            cluster.stop(&[machine]).await;
            cluster.start(machine, true);
            let is_keeper = |it: &Cluster| it.store(machine).report().role == StoreRole::Keeper;
            cluster.until(30 * S, "it votes again", is_keeper).await;
        }
        set(&cluster, others[0], "key/new").await;
        cluster.network.heal();
        // One of them may lead the other, which then notices only after it.
        cluster.expect_service(dropped, 2 * SERVICE_WITHIN).await;
    });
}
