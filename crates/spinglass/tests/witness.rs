//! witnesses on real sockets.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass::{Builder, Event, Founders, Node, Ordered, OrderedError};
use spinglass_testbed::{patiently, wait_until};

use crate::common::{members, subscribe_to};

/// The name of the topic on which groups of two request a witness, as it appears on the wire.
const REQUESTS: &str = "&store/wanted/aaldgeihjl";

async fn pair(nodes: &[Node]) -> Vec<Ordered> {
    let joins = nodes.iter().map(|node| node.group("pair").ordered(Founders::of(2)).join());
    let joined = patiently(futures_util::future::join_all(joins)).await;
    joined.into_iter().map(|joined| joined.expect("join succeeds")).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_group_of_two_gets_a_witness_and_survives_the_loss_of_its_sequencer() {
    let region = |at| if at < 4 { "/near" } else { "/far" };
    let mut nodes = members(6, |at, builder: Builder| builder.region(region(at))).await;
    let _lending: Vec<_> = nodes.iter().map(|node| tokio::spawn(node.serve_as_witness())).collect();
    let mut groups = pair(&nodes[..2]).await;
    wait_until("three keepers", async || {
        groups.iter().all(|group| group.status().view.keepers.len() == 3)
    })
    .await;
    let status = groups[0].status();
    assert_eq!(status.view.members.len(), 2);
    assert!(nodes[4..].iter().all(|far| far.ordered_groups().is_empty()));
    // Until its first call, a member holds its messages for a state machine that may be attached.
    patiently(groups[1].publish("there is none")).await.unwrap();
    // More than a keeper may hold at a time.
    for _ in 0..80 {
        patiently(groups[0].publish(vec![0; 1 << 20])).await.unwrap();
    }
    let dead = usize::from(nodes[1].id() == groups[0].status().sequencer);
    drop(nodes.remove(dead));
    let left = groups.remove(1 - dead);
    patiently(left.publish("it goes on")).await.unwrap();
    drop(left);
    wait_until("no member is left", async || {
        nodes.iter().all(|node| node.ordered_groups().iter().all(|it| !it.1.is_member))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_witness_is_replaced_when_its_node_joins_as_a_member() {
    let nodes = members(3, |_, builder: Builder| builder).await;
    let groups = pair(&nodes[..2]).await;
    let third = || nodes[2].group("pair").ordered(Founders::none());
    let lent = patiently(third().witness()).await.unwrap();
    wait_until("the witness is a keeper", async || {
        lent.status().view.keepers.contains(&nodes[2].id())
    })
    .await;
    assert!(lent.status().is_lent);
    let member = patiently(third().join()).await.unwrap();
    patiently(member.publish("hello")).await.unwrap();
    wait_until("three members", async || groups[0].status().view.members.len() == 3).await;
    assert!(!lent.status().is_member && !member.status().is_lent);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_witness_can_join_as_a_member_right_after_a_member_crashes() {
    for kills_sequencer in [false, true] {
        let mut nodes = members(3, |_, builder: Builder| builder).await;
        let mut groups = pair(&nodes[..2]).await;
        let third = nodes[2].group("pair");
        let _lent = patiently(third.ordered(Founders::none()).witness()).await.unwrap();
        wait_until("three keepers", async || {
            groups.iter().all(|group| group.status().view.keepers.len() == 3)
        })
        .await;
        patiently(groups[0].publish("before")).await.unwrap();
        let dead = usize::from((nodes[1].id() == groups[0].status().sequencer) == kills_sequencer);
        drop(nodes.remove(dead));
        let left = groups.remove(1 - dead);
        // A dropped node stops asynchronously. If its last packet answers the leader's roll call,
        // the witness leaves before the death, and the remaining pair rightly pauses.
        wait_until("it has stopped", async || groups[0].subscribe().await.is_err()).await;
        tokio::time::sleep(Duration::from_millis(200)).await;
        let member = patiently(third.ordered(Founders::none()).join()).await.unwrap();
        let place = patiently(member.publish("after")).await.unwrap();
        assert_eq!(place.0, 2);
        wait_until("the survivor has it", async || left.status().position == place).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_is_a_witness_for_at_most_sixteen_groups() {
    let nodes = members(3, |_, builder: Builder| builder).await;
    let _lending = tokio::spawn(nodes[2].serve_as_witness());
    let mut requests = subscribe_to(&nodes[2], REQUESTS).await;
    let join = |at: usize| {
        nodes[at % 2].group(&format!("pair/{}", at / 2)).ordered(Founders::of(2)).join()
    };
    let groups = patiently(futures_util::future::try_join_all((0..40).map(join))).await.unwrap();
    let served = || groups.iter().filter(|it| it.status().view.keepers.len() == 3).count() / 2;
    wait_until("16 groups have a witness", async || served() >= 16).await;
    // A group repeats its request only if the lender has left the first one unanswered.
    let mut counts = BTreeMap::new();
    while counts.values().filter(|count| **count > 1).count() < 20 - served() {
        if let Event::Message(request) = patiently(requests.next()).await.unwrap()
            && request.headers.get("lend.region").is_some()
        {
            *counts.entry((request.stream.sender, request.payload)).or_insert(0) += 1;
        }
    }
    assert_eq!((served(), nodes[2].ordered_groups().len()), (16, 16));
}

#[tokio::test]
async fn a_witness_cannot_bootstrap_a_group_and_a_learner_cannot_use_a_log_file() {
    let nodes = members(1, |_, builder: Builder| builder).await;
    let group = |founders| nodes[0].group("pair").ordered(founders);
    assert_eq!(group(Founders::of(2)).witness().await.unwrap_err(), OrderedError::NoMember);
    let follower = group(Founders::none()).on_disk("file").follow().await;
    assert_eq!(follower.unwrap_err(), OrderedError::NoMember);
}
