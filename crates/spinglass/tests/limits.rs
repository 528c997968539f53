//! Messages and gaps beyond a member's limits.

use std::collections::BTreeSet;

use spinglass::{Event, Keep, Start, Subscription};
use spinglass_testbed::patiently;

use crate::common::members;

const TOPICS: usize = 100;

/// Reads until `count` topics have had a message or a gap. Returns the number of gaps.
async fn read(subscription: &mut Subscription, count: usize) -> usize {
    let (mut topics, mut gaps) = (BTreeSet::new(), 0);
    while topics.len() < count {
        match patiently(subscription.next()).await.expect("the member is running") {
            Event::Message(message) => topics.extend([message.stream.topic]),
            Event::Gap(gap) => {
                topics.insert(gap.stream.topic);
                gaps += 1;
            }
            _ => (),
        }
    }
    gaps
}

#[tokio::test]
async fn a_late_wildcard_subscriber_gets_gap_notices_for_evicted_retained_messages() {
    let nodes = members(2, |_, builder| builder.streams_max(8)).await;
    let pattern = nodes[1].groups("t/#").unwrap();
    let mut first = pattern.subscribe_from(Start::Buffered);
    // A stream that waits for its topic's name is not evicted, and a whole batch may wait at once.
    for batch in [0..TOPICS / 2, TOPICS / 2..TOPICS] {
        for number in batch.clone() {
            let topic = nodes[0].topic(&format!("t/{number}"));
            topic.keep(Keep::Last(1));
            topic.publish("retained").await.unwrap();
        }
        read(&mut first, batch.len()).await;
    }
    assert!(nodes[1].limit_stats().await.streams_evicted > 0);
    assert!(read(&mut pattern.subscribe_from(Start::Buffered), TOPICS).await > 0);
}
