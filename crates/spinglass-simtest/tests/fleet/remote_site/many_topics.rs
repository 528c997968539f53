//! Many topics get one message each, so only announcements show the remote site what it has lost.

use std::time::Duration;

use spinglass::Event;
use spinglass::env::{sleep, timeout};

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const S: Duration = Duration::from_secs(1);
const TOPICS: usize = 1_000;

/// The announcements and the requests take many times the credit that their path has at first.
#[test]
fn the_last_messages_of_many_topics_are_repaired_over_a_long_path() {
    let link = Link { round_trip: Duration::from_millis(300), loss: 0.05, ..Link::default() };
    let received = simulation_with(1, 2, &link).block_on(async {
        drop(spawn(SEED, async {
            let node = builder(SEED).start().await.unwrap();
            sleep(20 * S).await;
            for number in 0..TOPICS {
                node.topic(&format!("sensor/{number}")).publish("value").await.unwrap();
            }
            std::future::pending::<()>().await;
        }));
        let received = spawn(REMOTE, async {
            let node = builder(REMOTE).start().await.unwrap();
            let (mut sensors, mut received) = (node.groups("sensor/+").unwrap().subscribe(), 0);
            while let Some(Some(event)) = timeout(30 * S, sensors.next()).await {
                received += usize::from(matches!(event, Event::Message(_)));
            }
            received
        });
        received.await.unwrap()
    });
    assert_eq!(received, TOPICS);
}
