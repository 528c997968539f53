//! A busy publisher's messages wait for each other. On a real clock, whether it is busy would
//! depend on the load of the machine.

use spinglass::Node;
use spinglass::env::sleep;

use super::{S, simulate};
use crate::gateway::Gateway;

const MESSAGES: usize = 4_000;

#[test]
fn small_publishes_are_batched_into_few_wakeups() {
    simulate(Gateway::Routed, 0, 1, async |machines, _| {
        let received = machines[1].receive(MESSAGES);
        sleep(S).await;
        let publish = async |node: &Node| {
            let (topic, before) = (node.topic("time"), node.stats().await.runtime.turns);
            for _ in 0..MESSAGES {
                topic.publish(vec![0; 8]).await.unwrap();
                tokio::task::yield_now().await;
            }
            node.stats().await.runtime.turns - before
        };
        let turns = machines[0].run(publish).await.unwrap();
        println!("{turns} turns");
        assert!(turns < MESSAGES as u64 / 4);
        assert_eq!(received.await.unwrap().len(), MESSAGES);
    });
}
