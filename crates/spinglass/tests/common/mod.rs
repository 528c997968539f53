//! Helpers for tests on real sockets.

pub(crate) mod history;

use std::time::Duration;

use bytes::Bytes;
use spinglass::{Builder, Event, Node, Subscription};

/// The timeout for each wait in these tests; exceeding it fails the test.
const PATIENCE: Duration = Duration::from_secs(20);

pub(crate) async fn patiently<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(PATIENCE, future).await.expect("the wait timed out")
}

/// Polls until `is_true` holds, and fails the test after `PATIENCE`.
pub(crate) async fn until(is_true: impl Fn() -> bool) {
    let looks = async {
        while !is_true() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    patiently(looks).await;
}

/// Starts `count` members and waits until all know one another; `describe` customizes each one's
/// builder.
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

/// Subscribes to a topic, and waits until the node's event loop has registered the subscription.
pub(crate) async fn subscribe_to(node: &Node, topic: &str) -> Subscription {
    let subscription = node.group(topic).subscribe();
    node.stats().await;
    subscription
}
