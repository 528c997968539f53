//! Messages that wait for each other, to share a signature.

use spinglass_testbed::patiently;

use crate::common::{members, next_message, subscribe_to};

const MESSAGES: u64 = 4000;

#[tokio::test]
async fn small_publishes_that_share_signatures_all_arrive_in_order() {
    let nodes = members(2, |_, builder| builder.fixed_pace()).await;
    let mut subscription = subscribe_to(&nodes[1], "many").await;
    let group = nodes[0].group("many");
    patiently(async {
        while !group.has_subscribers().await {
            tokio::task::yield_now().await;
        }
    })
    .await;
    for number in 0..MESSAGES {
        group.publish(number.to_string()).await.unwrap();
        tokio::task::yield_now().await;
    }
    for number in 0..MESSAGES {
        assert_eq!(next_message(&mut subscription).await, number.to_string());
    }
}
