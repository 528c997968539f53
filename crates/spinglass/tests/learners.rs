//! A crowd of followers on real sockets. `FOLLOWERS=300` has so many, and prints their times.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use spinglass::{Founders, Node, OrderedEvent, Replicated};
use spinglass_testbed::patiently;
use tokio::time::sleep;

use crate::ordered::Words;

const MEMBERS: usize = 5;
const MESSAGES: u64 = 20;

async fn fleet(count: usize) -> Vec<Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for at in 0..count {
        let seeds = [at / 2, at / 32 * 32].map(|seed| nodes.get(seed).map(Node::local_addr));
        let node = Node::builder().region(format!("/r{}", at / 32));
        nodes.push(node.seeds(seeds.into_iter().flatten()).start().await.expect("node starts"));
        sleep(Duration::from_millis(20)).await;
    }
    for node in &nodes {
        node.wait_for_members(count).await.expect("node is up");
    }
    nodes
}

async fn run(count: usize) {
    let nodes = fleet(MEMBERS + count).await;
    let founders = Founders::of(MEMBERS as u8);
    let members = join_all(nodes[..MEMBERS].iter().map(async |node| {
        let group = node.group("trades").ordered(founders).join().await.expect("join succeeds");
        Replicated::join(&group, Words::default()).await.expect("the state is loaded")
    }));
    let members = members.await;
    members[0].call("before").await.expect("the call commits");
    let begun = Instant::now();
    let followers = join_all(nodes[MEMBERS..].iter().map(async |node| {
        let group = node.group("trades").ordered(Founders::none()).follow().await;
        let group = group.expect("the learner joins");
        let words = Replicated::join(&group, Words::default()).await.expect("the state is loaded");
        (words, group.subscribe().await.expect("node is up"))
    }));
    let mut followers = followers.await;
    let follow_s = begun.elapsed().as_secs_f64();
    let mut slowest = Duration::ZERO;
    for number in 1..=MESSAGES {
        let begun = Instant::now();
        members[number as usize % MEMBERS].call("after").await.expect("the call commits");
        for (_, events) in &mut followers {
            while !matches!(events.next().await.expect("node is up"), OrderedEvent::Message(_)) {}
        }
        slowest = slowest.max(begun.elapsed());
    }
    members[0].sync().await.expect("node is up");
    let expected = members[0].read(Words::clone);
    assert_eq!((expected.counts["before"], expected.counts["after"]), (1, MESSAGES));
    assert!(followers.iter().all(|(words, _)| words.read(|words| *words == expected)));
    assert_eq!(members[0].group().status().view.members.len(), MEMBERS);
    let slowest_ms = slowest.as_millis();
    println!("\n{{\"followers\":{count},\"follow_s\":{follow_s},\"slowest_ms\":{slowest_ms}}}");
}

#[tokio::test(flavor = "multi_thread")]
async fn many_learners_each_get_the_state_snapshot_and_every_ordered_message() {
    let count = std::env::var("FOLLOWERS").map_or(30, |count| count.parse().expect("valid number"));
    patiently(run(count)).await;
}
