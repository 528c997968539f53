//! Chosen histories about who votes, and what the store reports of its keepers.

use std::time::Duration;

use spinglass_testbed::sweep;

use super::check;
use super::clients::Client;
use super::cluster::{Cluster, note};
use super::dice::{below, between, chance, shuffled};
use super::history::SERVICE_WITHIN;
use super::ledger::DRIFT;
use super::mixed_fleet::{DETECTED_WITHIN, PLACED_WITHIN};
use super::scenarios::{fleet, keys, leader, set};
use crate::store::supervisor::profiles::SERVER_RETURNS_WITHIN;
use crate::store::{Availability, StoreOptions, StoreRole, VotingRole};
use spinglass_node::env::{sleep, timeout};

const S: Duration = Duration::from_secs(1);

/// Starts more agents, each on a machine of its own.
pub(super) fn grow(
    cluster: &mut Cluster,
    agents: usize,
    role: VotingRole,
    is_durable: bool,
) -> Vec<usize> {
    let start = |_| {
        let number = cluster.add(is_durable, 0, false);
        cluster.machines[number].role = role;
        cluster.start(number, true);
        number
    };
    (0..agents).map(start).collect()
}

pub(super) async fn expect_keepers(cluster: &Cluster, keepers: &[usize], tolerated: usize) {
    let is_reported = |at: usize| {
        let report = cluster.store(at).report();
        (report.keepers, report.tolerated_failures) == (keepers.len(), tolerated)
    };
    let holds = |it: &Cluster| it.keepers() == keepers && it.up().into_iter().all(is_reported);
    cluster.until(PLACED_WITHIN, &format!("{keepers:?} vote"), holds).await;
}

pub(super) async fn servers(count: usize) -> Cluster {
    let mut cluster = Cluster::new(StoreOptions::default(), 0);
    let servers = grow(&mut cluster, count, VotingRole::Server, true);
    set(&cluster, 0, "key/kept").await;
    expect_keepers(&cluster, &servers, (count - 1) / 2).await;
    cluster
}

#[test]
fn programs_embedding_the_library_get_no_vote_so_losing_their_machine_is_tolerated() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = fleet(3, chance(50)).await;
        for _ in 0..2 {
            let program = cluster.add_program(0, false);
            cluster.start(program, true);
            set(&cluster, program, "key/kept").await;
        }
        sleep(20 * S).await;
        expect_keepers(&cluster, &[0, 1, 2], 1).await;
        cluster.crash(&cluster.on(&[0])).await;
        assert_eq!(keys(&cluster, 1, "key/").await, ["key/kept"]);
    });
}

#[test]
fn a_store_spanning_three_machines_has_one_voter_per_machine() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = Cluster::new(StoreOptions::default(), 0);
        for hardware in [0, 0, 0, 1, 1, 2] {
            let agent = cluster.add(true, 0, false);
            cluster.machines[agent].hardware = hardware;
        }
        for agent in 0..5 {
            cluster.start(agent, true);
        }
        cluster.expect_service(&cluster.up(), SERVICE_WITHIN).await;
        expect_keepers(&cluster, &[0, 1, 2, 3, 4], 0).await;
        cluster.start(5, true);
        let is_spread = |it: &Cluster| {
            let machines = it.keepers().into_iter().map(|at| it.machines[at].hardware);
            machines.eq([0, 1, 2]) && it.store(5).report().tolerated_failures == 1
        };
        cluster.until(PLACED_WITHIN, "one vote for each machine", is_spread).await;
    });
}

#[test]
fn library_nodes_host_the_store_until_an_agent_joins_and_replaces_them_as_voter() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = Cluster::new(StoreOptions::default(), 0);
        for _ in 0..3 {
            let program = cluster.add(false, 0, false);
            cluster.machines[program].is_program = true;
            cluster.start(program, true);
        }
        cluster.expect_service(&cluster.up(), SERVICE_WITHIN).await;
        set(&cluster, 0, "key/kept").await;
        expect_keepers(&cluster, &[0, 1, 2], 1).await;
        let agent = grow(&mut cluster, 1, VotingRole::Auto, chance(50));
        expect_keepers(&cluster, &agent, 0).await;
        cluster.crash(&[0, 1, 2]).await;
        assert_eq!(keys(&cluster, agent[0], "key/").await, ["key/kept"]);
    });
}

#[test]
fn only_agents_with_the_server_role_are_voters_and_stay_voters_across_restarts() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = servers(3).await;
        let workers = grow(&mut cluster, 4, VotingRole::Auto, true);
        cluster.expect_service(&workers, SERVICE_WITHIN).await;
        let ids = cluster.store(0).status().unwrap().view.keepers;
        for server in shuffled(vec![0, 1, 2]) {
            cluster.stop_as(&[server], true).await;
            sleep(between(0, 90_000)).await;
            cluster.expect_service(&workers, SERVICE_WITHIN).await;
            assert_eq!(cluster.store(workers[0]).status().unwrap().view.keepers, ids);
            cluster.start(server, true);
            cluster.until(PLACED_WITHIN, "readiness", |it| it.store(server).is_ready()).await;
        }
        expect_keepers(&cluster, &[0, 1, 2], 1).await;
    });
}

#[test]
fn the_store_stays_fault_tolerant_while_server_role_agents_replace_its_voters() {
    check(sweep(0..2, 0..40), || async {
        let mut cluster = fleet(3, true).await;
        set(&cluster, 0, "key/kept").await;
        for _ in 0..1 + below(3) {
            grow(&mut cluster, 1, VotingRole::Server, true);
            sleep(between(0, if chance(50) { 12_000 } else { 3_000 })).await;
        }
        let lost = shuffled(cluster.keepers())[0];
        cluster.crash(&[lost]).await;
        assert_eq!(keys(&cluster, cluster.up()[0], "key/").await, ["key/kept"]);
        cluster.start(lost, true);
        let missing = 6 - cluster.machines.len();
        grow(&mut cluster, missing, VotingRole::Server, true);
        expect_keepers(&cluster, &[3, 4, 5], 1).await;
    });
}

#[test]
fn a_server_does_not_become_a_voter_before_it_has_caught_up() {
    check(sweep(0..2, 0..5), || async {
        let mut cluster = fleet(3, true).await;
        let server = grow(&mut cluster, 1, VotingRole::Server, true)[0];
        Cluster::disk(server, |disk| disk.is_hung = true);
        for _ in 0..30 {
            set(&cluster, 0, "key/kept").await;
            assert_eq!(cluster.keepers(), [0, 1, 2]);
            sleep(S).await;
        }
        Cluster::disk(server, |disk| disk.is_hung = false);
        cluster.until(PLACED_WITHIN, "it votes", |it| it.keepers().contains(&server)).await;
    });
}

#[test]
fn agents_with_the_client_role_never_create_a_store() {
    check(sweep(0..2, 0..5), || async {
        let mut cluster = Cluster::new(StoreOptions::default().expect(below(2)), 0);
        grow(&mut cluster, 3, VotingRole::Client, chance(50));
        let read = |it: Client| async move { timeout(60 * S, it.store.get("key")).await };
        assert_eq!(cluster.at(0, read).await, None);
        assert_eq!(cluster.store(0).report().availability, Availability::NoServer);
        let server = grow(&mut cluster, 1, VotingRole::Server, true);
        cluster.expect_service(&cluster.up(), SERVICE_WITHIN).await;
        expect_keepers(&cluster, &server, 0).await;
    });
}

#[test]
fn a_voter_that_restarts_with_the_client_role_stops_being_a_voter() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = fleet(5, true).await;
        set(&cluster, 0, "key/kept").await;
        for worker in [3, 4] {
            cluster.stop_as(&[worker], true).await;
            cluster.machines[worker].role = VotingRole::Client;
            cluster.start(worker, true);
            cluster.until(PLACED_WITHIN, "readiness", |it| it.store(worker).is_ready()).await;
        }
        expect_keepers(&cluster, &[0, 1, 2], 1).await;
        assert_eq!(keys(&cluster, 4, "key/").await, ["key/kept"]);
        // It leaves the view in a later step than that in which it loses its vote.
        let is_client = |it: &Cluster| it.store(4).report().role == StoreRole::Client;
        cluster.until(5 * S, "the end of its replica", is_client).await;
    });
}

#[test]
fn a_restarted_voter_restores_the_quorum_after_another_failed_in_its_absence() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = if chance(50) { servers(3).await } else { fleet(3, true).await };
        set(&cluster, 0, "key/kept").await;
        let [restarts, fails, stays] = shuffled(vec![0, 1, 2])[..] else { unreachable!() };
        cluster.stop_as(&[restarts], true).await;
        sleep(between(0, 120_000)).await;
        cluster.crash(&[fails]).await;
        sleep(between(0, 20_000)).await;
        cluster.start(restarts, true);
        cluster.expect_service(&[restarts, stays], SERVICE_WITHIN).await;
        assert_eq!(keys(&cluster, restarts, "key/").await, ["key/kept"]);
    });
}

#[test]
fn a_store_that_has_shrunk_to_one_copy_raises_an_alarm() {
    check(sweep(0..2, 0..5), || async {
        let mut cluster = if chance(50) { servers(3).await } else { fleet(3, true).await };
        sleep(S).await;
        cluster.stop(&[1]).await;
        cluster.stop(&[2]).await;
        let has_alarm = |it: &Cluster| it.alarms(0) == ["store_single"];
        cluster.until(20 * S, "the alarm", has_alarm).await;
        cluster.stop_as(&[0], true).await;
        cluster.start(0, true);
        cluster.until(20 * S, "the alarm after a restart", has_alarm).await;
        if chance(50) {
            cluster.start(1, true);
        } else {
            cluster.at(0, |it| async move { it.store.dismiss().await.unwrap() }).await;
        }
        cluster.until(20 * S, "no alarm", |it| it.alarms(0).is_empty()).await;
    });
}

#[test]
fn listing_surviving_replicas_does_not_keep_the_store_from_regaining_its_quorum() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = fleet(3, true).await;
        set(&cluster, 0, "key/kept").await;
        cluster.crash(&[1, 2]).await;
        sleep(12 * S).await;
        cluster.at(0, |it| async move { it.store.survivors().await.unwrap() }).await;
        cluster.start(1, true);
        cluster.expect_service(&[0, 1], SERVICE_WITHIN).await;
    });
}

#[test]
fn a_voter_that_confirms_no_writes_is_reported_as_failing_and_raises_an_alarm() {
    check(sweep(0..2, 0..20), || async {
        let cluster = fleet(3, true).await;
        let (leader, others) = leader(&cluster);
        let (faulty, healthy) = (others[0], [leader, others[1]]);
        sleep(60 * S).await;
        expect_keepers(&cluster, &[0, 1, 2], 1).await;
        if chance(50) {
            cluster.network.block(&healthy, &[faulty]);
        } else {
            Cluster::disk(faulty, |disk| disk.is_hung = true);
        }
        set(&cluster, leader, "key").await;
        sleep(DETECTED_WITHIN).await;
        for report in healthy.map(|at| cluster.store(at).report()) {
            assert_eq!(report.tolerated_failures, 0);
            assert_eq!(report.failing_keepers, [cluster.agent(faulty).id]);
        }
        let has_alarm = |it: &Cluster| healthy.iter().all(|at| it.alarms(*at) == ["store_keeper"]);
        cluster.until(20 * S, "the alarm", has_alarm).await;
        cluster.network.heal();
        Cluster::disk(faulty, |disk| disk.is_hung = false);
        expect_keepers(&cluster, &[0, 1, 2], 1).await;
        cluster.until(20 * S, "no alarm", |it| (0..3).all(|at| it.alarms(at).is_empty())).await;
    });
}

#[test]
fn voters_that_are_stopped_by_a_signal_and_never_return_are_replaced() {
    check(sweep(0..1, 0..20), || async {
        let (count, role) = ([3, 4, 5][below(3)], [VotingRole::Auto, VotingRole::Server][below(2)]);
        let mut cluster = Cluster::new(StoreOptions::default(), 0);
        let old = grow(&mut cluster, count, role, true);
        cluster.expect_service(&old, SERVICE_WITHIN).await;
        set(&cluster, 0, "key/kept").await;
        for agent in old {
            let new = grow(&mut cluster, 1, role, true)[0];
            cluster.until(PLACED_WITHIN, "readiness", |it| it.store(new).is_ready()).await;
            cluster.stop_as(&[agent], true).await;
            cluster.expect_service(&cluster.up(), SERVICE_WITHIN).await;
        }
        let wanted = if count == 5 { 5 } else { 3 };
        let is_whole = |it: &Cluster| {
            let report = it.store(count).report();
            (report.keepers, report.tolerated_failures) == (wanted, wanted / 2)
        };
        // The leader waits by its own clock, which may be slow.
        let limit = SERVER_RETURNS_WITHIN.div_f64(1.0 - DRIFT) + PLACED_WITHIN;
        cluster.until(limit, "the old keepers are forgotten", is_whole).await;
        assert_eq!(keys(&cluster, count, "key/").await, ["key/kept"]);
    });
}

#[test]
fn a_voter_whose_disk_hangs_does_not_block_an_election() {
    check(sweep(0..2, 0..100), || async {
        let mut cluster = fleet(5, true).await;
        let (leader, others) = leader(&cluster);
        Cluster::disk(others[0], |disk| disk.is_hung = true);
        cluster.crash(&[leader]).await;
        cluster.expect_service(&others[1..], SERVICE_WITHIN).await;
    });
}

#[test]
fn voters_with_slow_disks_elect_a_stable_leader() {
    check(sweep(0..2, 0..60), || async {
        let mut cluster = fleet([3, 5][below(2)], true).await;
        let (leader, others) = leader(&cluster);
        let delay = between(100, 1_000);
        note(format_args!("each write takes {delay:?}"));
        for at in others.iter() {
            Cluster::disk(*at, |disk| disk.delay = delay);
        }
        cluster.crash(&[leader]).await;
        let write = |it: Client| async move {
            for _ in 0..10 {
                it.store.set("key", "value", None).await.unwrap();
            }
        };
        let written = timeout(SERVICE_WITHIN + 40 * delay, cluster.at(others[0], write)).await;
        assert!(written.is_some(), "no service\n{}", cluster.describe());
    });
}

#[test]
fn reported_fault_tolerance_is_zero_while_two_followers_cannot_reach_each_other() {
    check(sweep(0..4, 0..20), || async {
        let all: Vec<usize> = (0..[3, 5][below(2)]).collect();
        let cluster = fleet(all.len(), true).await;
        let (leader, others) = leader(&cluster);
        let others = shuffled(others);
        let (some, rest) = others.split_at(others.len() / 2);
        cluster.network.block(some, rest);
        sleep(DETECTED_WITHIN).await;
        for _ in 0..60 {
            assert!(all.iter().all(|at| cluster.store(*at).report().tolerated_failures == 0));
            sleep(S / 2).await;
        }
        assert_eq!(cluster.alarms(leader), ["store_keeper"], "{}", cluster.describe());
        set(&cluster, others[0], "key").await;
        cluster.network.heal();
        expect_keepers(&cluster, &all, all.len() / 2).await;
    });
}

#[test]
fn a_store_created_by_library_nodes_during_an_outage_does_not_replace_the_agents_store() {
    check(sweep(0..2, 0..10), || async {
        let mut cluster = if chance(50) { servers(3).await } else { fleet(1, true).await };
        let count = cluster.machines.len();
        set(&cluster, 0, "key/kept").await;
        cluster.crash(&cluster.up()).await;
        for beside in 0..3 {
            let program = cluster.add_program(beside % count, false);
            cluster.start(program, true);
        }
        cluster.expect_service(&cluster.up(), SERVICE_WITHIN).await;
        for _ in 0..20 {
            set(&cluster, count, "key/of a program").await;
        }
        for server in 0..count {
            cluster.start(server, true);
        }
        let has_alarm = |it: &Cluster| it.alarms(0).contains(&"store_displaced");
        cluster.until(PLACED_WITHIN, "the stores have met", has_alarm).await;
        assert_eq!(keys(&cluster, 0, "key/").await, ["key/kept"]);
    });
}

/// Checks that the store resumes when only its departed leader has the last write and its own
/// removal in its log. That member cannot lead again, and votes only for a member with both
/// entries.
#[test]
fn the_store_resumes_after_its_leader_left_while_the_other_voter_was_down() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet(2, true).await;
        set(&cluster, 0, "key/kept").await;
        expect_keepers(&cluster, &[0, 1], 0).await;
        let (leaver, others) = leader(&cluster);
        cluster.crash(&others).await;
        drop(cluster.begin_at(leaver, |it| async move { it.store.set("late", "", None).await }));
        sleep(between(1, 100)).await;
        cluster.stop_as(&[leaver], chance(50)).await;
        for machine in shuffled(vec![0, 1]) {
            cluster.start(machine, true);
            sleep(between(0, 5_000)).await;
        }
        cluster.expect_service(&others, SERVICE_WITHIN).await;
        assert_eq!(keys(&cluster, others[0], "key/").await, ["key/kept"]);
    });
}
