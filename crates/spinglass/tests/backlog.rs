//! A member that is behind, as a subscriber or as a publisher.

use spinglass::{Event, Node};
use spinglass_testbed::patiently;

use crate::common::{members, subscribe_to};

/// The number of datagrams that the test leaves queued in the receiver's socket; they fit the
/// smallest usual buffer.
const WAITING: usize = 120;

/// The subscriber runs directly in `block_on`, as a program's `main` does, where the node's event
/// loop could starve it.
#[tokio::test]
async fn a_subscriber_on_the_nodes_thread_gets_messages_before_the_socket_is_drained() {
    let elsewhere =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let node = Node::builder().start().await.unwrap();
    let mut subscription = subscribe_to(&node, "many").await;
    let sender = Node::builder().seeds([node.local_addr()]).start();
    let sender = elsewhere.spawn(sender).await.unwrap().unwrap();
    let group = sender.group("many");
    patiently(async {
        while !group.has_subscribers().await {
            tokio::task::yield_now().await;
        }
    })
    .await;
    let publishing = elsewhere.spawn(async move {
        for _ in 0..WAITING {
            group.publish("one datagram").await.unwrap();
            group.flush().await.unwrap();
        }
    });
    // This thread reads nothing meanwhile.
    std::thread::scope(|scope| scope.spawn(|| elsewhere.block_on(publishing)).join())
        .unwrap()
        .unwrap();
    let (mut all, mut most) = (0, 0);
    while all < WAITING {
        let mut events = Vec::new();
        patiently(subscription.next_batch(&mut events)).await;
        let messages = events.iter().filter(|event| matches!(event, Event::Message(_))).count();
        (all, most) = (all + messages, most.max(messages));
    }
    elsewhere.shutdown_background();
    assert!(most < WAITING / 2, "{most} at once");
}

#[tokio::test]
async fn publishers_that_wait_for_the_send_queue_take_turns() {
    let nodes = members(2, |_, builder| builder.pace(1_000_000, 10_000)).await;
    let mut subscription = subscribe_to(&nodes[1], "bulk").await;
    for publisher in 0..3 {
        let topic = nodes[0].topic("bulk");
        tokio::spawn(async move { while topic.publish(vec![publisher; 1_000]).await.is_ok() {} });
    }
    let mut counts = [0; 3];
    while counts.iter().sum::<u32>() < 1_500 {
        if let Event::Message(message) = patiently(subscription.next()).await.unwrap() {
            counts[usize::from(message.payload[0])] += 1;
        }
    }
    assert!(counts.iter().all(|count| *count > 250), "{counts:?}");
}
