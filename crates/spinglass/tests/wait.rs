//! Members that do not come, and the errors that say why.

use std::time::Duration;

use spinglass::{Node, StartError, WaitError};
use spinglass_testbed::wait_until;

/// A member bound to loopback can't reach seeds on other machines, so it does not start.
#[tokio::test]
async fn a_node_bound_to_loopback_fails_to_start_with_remote_seeds() {
    // An address for documentation (RFC 5737), which no machine has.
    let started = Node::builder().region("/").seed_names(["192.0.2.1:7710"]).start().await;
    let error = started.expect_err("nobody is reached");
    assert!(matches!(error, StartError::SeedsBeyondLoopback { .. }), "{error}");
    assert!(error.to_string().contains("192.0.2.1:7710 can't be reached from 127.0.0.1"));
}

#[tokio::test]
async fn a_timeout_waiting_for_members_reports_the_region_mismatch_that_caused_it() {
    let first = Node::builder().region("/usa/ithaca").start().await.unwrap();
    let seeds = [first.local_addr()];
    let other = Node::builder().region("/").seeds(seeds).start().await.unwrap();
    // The other member's record arrives, but a member of another region never counts.
    let mut said = String::new();
    wait_until("the other region is named", async || {
        let waited = other.wait_for_members_within(2, Duration::from_millis(100)).await;
        let Err(WaitError::Absent(absent)) = waited else { panic!("{waited:?}") };
        assert_eq!((absent.known, absent.wanted, absent.region.as_str()), (1, 2, "/"));
        said = absent.to_string();
        said.contains("/usa/ithaca")
    })
    .await;
    assert!(said.contains("in the region /usa/ithaca: take that"), "{said}");
}

#[tokio::test]
async fn a_timeout_waiting_for_members_names_the_seeds_that_did_not_answer() {
    let silent = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let address = silent.local_addr().unwrap();
    let node = Node::builder().region("/").seeds([address]).start().await.unwrap();
    let error = node.wait_for_members_within(2, Duration::from_millis(500)).await.unwrap_err();
    assert!(error.to_string().contains(&format!("nothing is received from {address}")), "{error}");
    assert_eq!(node.wait_for_members_within(1, Duration::from_secs(9)).await, Ok(()));
}
