//! Helpers for tests on real sockets.

pub(crate) mod history;

use std::time::Duration;

use bytes::Bytes;
use spinglass::{Builder, Event, Node, Subscription};

/// A test that takes longer has failed.
const PATIENCE: Duration = Duration::from_secs(20);

pub(crate) async fn patiently<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(PATIENCE, future).await.expect("the wait timed out")
}

/// Waits until something is true.
pub(crate) async fn until(is_true: impl Fn() -> bool) {
    let looks = async {
        while !is_true() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    patiently(looks).await;
}

/// Members that know one another; `describe` changes the builder of each.
pub(crate) async fn members(
    count: usize,
    describe: impl Fn(usize, Builder) -> Builder,
) -> Vec<Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for index in 0..count {
        let seeds = nodes.first().map(Node::local_addr);
        let builder = Node::builder().seeds(seeds);
        nodes.push(describe(index, builder).start().await.expect("node starts"));
    }
    for node in &nodes {
        patiently(node.wait_for_members(count)).await.expect("node is up");
    }
    nodes
}

pub(crate) async fn next_message(subscription: &mut Subscription) -> Bytes {
    loop {
        match patiently(subscription.next()).await.expect("the node runs") {
            Event::Message(message) => return message.payload,
            Event::MemberUp(_) | Event::MemberDown { .. } => (),
            event => panic!("{event:?}"),
        }
    }
}

/// Subscribes, and waits until the node knows: it answers after that.
pub(crate) async fn subscribe_to(node: &Node, topic: &str) -> Subscription {
    let subscription = node.group(topic).subscribe();
    node.stats().await;
    subscription
}
