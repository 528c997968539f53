//! The machine under which a lock is listed.

use std::time::Duration;

use spinglass::env::{sleep, timeout};
use spinglass::{Locked, VotingRole};

use super::{REMOTE, SEED, simulation, start, start_node};

const S: Duration = Duration::from_secs(1);

#[test]
fn a_client_is_listed_as_the_holder_and_as_a_waiter_and_not_its_server() {
    let (simulation, _) = simulation(0, 2, Duration::from_millis(80));
    simulation.block_on(async {
        drop(start(SEED, Some(VotingRole::Server), async |_| sleep(100 * S).await));
        let client = start_node(REMOTE, Some(VotingRole::Client), async |node, store| {
            sleep(10 * S).await;
            let lock = store.lock("lock", false, None).await.unwrap();
            assert!(matches!(lock, Locked::Held(_)));
            let mut second = Box::pin(store.lock("lock", true, None));
            assert!(timeout(S, &mut second).await.is_none());
            let (_, listed) = store.locks().await.unwrap().remove(0);
            assert_eq!([listed.holder.member, listed.waiting[0].member], [node.id(); 2]);
        });
        client.await.unwrap();
    });
}
