//! Callers that give up on a write, and lock holders that outlast a restart or an outage.

use std::time::Duration;

use spinglass_testbed::sweep;
use tokio::sync::oneshot;

use super::check;
use super::clients::Client;
use super::cluster::Cluster;
use super::dice::{below, between, chance};
use super::history::SERVICE_WITHIN;
use super::scenarios::{fleet, leader};
use crate::ordered::Position;
use crate::store::backend::Backend;
use crate::store::{LockOptions, LockSession, Locked, StoreError, VotingRole};
use spinglass_node::env::{self, sleep, timeout};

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
        drop(cluster.begin_at(3, |it| async move { it.store.changed(Position(u64::MAX)).await }));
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

fn session_at(cluster: &Cluster, machine: usize) -> LockSession {
    cluster.agent(machine).process.enter(|| LockSession::random().at(cluster.store(machine)))
}

/// Requests the lock, and holds it for `duration`. The receiver gets the fencing token, if any.
fn request(
    cluster: &Cluster,
    machine: usize,
    options: LockOptions,
    duration: Duration,
) -> oneshot::Receiver<Result<Option<Position>, StoreError>> {
    cluster.begin_at(machine, move |it| async move {
        let Locked::Held(guard) = it.store.lock_with("job", &options).await? else {
            return Ok(None);
        };
        let fence = guard.fence();
        env::spawn(async move { _ = timeout(duration, guard.lost()).await });
        Ok(Some(fence))
    })
}

async fn granted(request: oneshot::Receiver<Result<Option<Position>, StoreError>>) -> Position {
    timeout(6 * SERVICE_WITHIN, request)
        .await
        .expect("an answer")
        .unwrap()
        .unwrap()
        .expect("the lock")
}

#[test]
fn a_holder_and_a_waiter_keep_their_token_and_place_when_their_agent_restarts() {
    check(sweep(0..6, 0..100), || async {
        let mut cluster = fleet_with_client().await;
        let (machine, is_long) = (below(4), chance(50));
        let (lease, outage) = if is_long { (30 * S, 18 * S) } else { (10 * S, S) };
        let [holder, waiter] =
            [(); 2].map(|()| session_at(&cluster, machine).options().lease(lease));
        let fence = granted(request(&cluster, machine, holder.clone(), 600 * S)).await;
        drop(request(&cluster, machine, waiter.clone().wait(true), S));
        sleep(between(100, 3_000)).await;
        let later = request(&cluster, (machine + 1) % 3, LockOptions::default().wait(true), S);
        if chance(50) {
            cluster.crash(&[machine]).await;
        } else {
            cluster.stop_as(&[machine], true).await;
        }
        sleep(outage).await;
        cluster.start(machine, true);
        let next = request(&cluster, machine, waiter.wait(true), S);
        assert_eq!(granted(request(&cluster, machine, holder, 15 * S)).await, fence);
        let (next, later) = (granted(next).await, granted(later).await);
        assert!(fence < next && next < later, "{fence} {next} {later}");
    });
}

#[test]
fn a_holder_whose_agent_returns_after_its_lease_does_not_get_its_token_again() {
    check(sweep(0..2, 0..20), || async {
        let mut cluster = fleet_with_client().await;
        let holder = session_at(&cluster, 3).options();
        let fence = granted(request(&cluster, 3, holder.clone(), 600 * S)).await;
        cluster.crash(&[3]).await;
        let next = granted(request(&cluster, 0, LockOptions::default().wait(true), 5 * S)).await;
        cluster.start(3, true);
        let again = request(&cluster, 3, holder, S).await.unwrap().unwrap();
        assert!(fence < next && again.is_none_or(|again| again > next), "{again:?}");
    });
}

#[test]
fn a_session_is_not_resumed_in_another_store() {
    check(sweep(0..1, 0..5), || async {
        let mut cluster = fleet(2, false).await;
        let session = session_at(&cluster, 0);
        cluster.crash(&[0, 1]).await;
        cluster.start(0, false);
        assert_eq!(request(&cluster, 0, session.options(), S).await, Ok(Err(StoreError::Replaced)));
        assert!(!session_at(&cluster, 0).is_resumable(), "this store ends with its agent");
    });
}

#[test]
fn only_the_lock_that_asks_for_a_long_lease_outlasts_a_long_outage() {
    check(sweep(0..3, 0..50), || async {
        let (cluster, machine) = (fleet_with_client().await, below(4));
        let hold = |name: &'static str, lease: Option<Duration>| {
            cluster.begin_at(machine, move |it| async move {
                let locked = it.store.lock_with(name, &LockOptions::default().lease(lease)).await;
                let Ok(Locked::Held(guard)) = locked else { panic!("{locked:?}") };
                timeout(60 * S, guard.lost()).await.is_none()
            })
        };
        let (short, long) = (hold("short", None), hold("job", Some(30 * S)));
        sleep(between(500, 5_000)).await;
        cut(&cluster, &[machine]);
        sleep(15 * S).await;
        let other = request(&cluster, (machine + 1) % 3, LockOptions::default(), S);
        assert_eq!(other.await, Ok(Ok(None)));
        cluster.network.heal();
        assert_eq!((short.await, long.await), (Ok(false), Ok(true)));
    });
}

fn server_of(cluster: &Cluster, client: usize) -> usize {
    let backend = cluster.store(client).0.route.borrow().backend.clone();
    let Some(Backend::Remote(remote)) = backend else { panic!("it has no server") };
    cluster.up().into_iter().find(|at| cluster.agent(*at).id == remote.server).unwrap()
}
