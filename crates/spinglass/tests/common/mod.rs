//! Helpers for tests on real sockets.

pub(crate) mod history;

use bytes::Bytes;
use spinglass::{Builder, Event, Node, Subscription};
use spinglass_testbed::patiently;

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
