//! A subscriber at the remote site takes many topics by a pattern.

use std::time::Duration;

use spinglass::Event;
use spinglass::env::simulated::{self, time};
use spinglass::env::{sleep, timeout};

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const S: Duration = Duration::from_secs(1);
const TOPICS: usize = 1_000;

/// Each topic gets one message, so the remote site learns of a loss only from announcements. Those
/// and the repair requests need many times the path's initial send credit.
#[test]
fn the_lost_last_messages_of_many_topics_are_recovered_over_a_high_latency_path() {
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

/// The parameters of a test in which a publisher sends more than the link can carry.
#[derive(Debug, Clone, Copy)]
struct Overload {
    kbits: u32,
    rtt_ms: u64,
    queue_ms: u64,
    loss: f64,
    topics: usize,
}

impl Overload {
    const MESSAGES: usize = 1_200;
    const MESSAGE_BYTES: usize = 1_000;

    /// Runs the link overload test. Returns the number of undelivered messages, and the goodput as
    /// a fraction of the link's rate.
    fn run(self, seed: u64) -> (usize, f64) {
        let link = Link {
            round_trip: Duration::from_millis(self.rtt_ms),
            byte_time: Duration::from_millis(8) / self.kbits,
            is_duplex: true,
            queue: Some(Duration::from_millis(self.queue_ms)),
            loss: self.loss,
            ..Link::default()
        };
        let (received, last) = simulation_with(seed, 2, &link).block_on(async move {
            drop(spawn(SEED, async move {
                let node = builder(SEED).start().await.unwrap();
                sleep(20 * S).await;
                for number in 0..Self::MESSAGES {
                    let topic = node.topic(&format!("sensor/{}", number % self.topics));
                    topic.publish(vec![0; Self::MESSAGE_BYTES]).await.unwrap();
                }
                std::future::pending::<()>().await;
            }));
            let received = spawn(REMOTE, async {
                let node = builder(REMOTE).start().await.unwrap();
                let mut sensors = node.groups("sensor/+").unwrap().subscribe();
                let (mut received, mut last) = (0, time());
                while let Some(Some(event)) = timeout(60 * S, sensors.next()).await {
                    if matches!(event, Event::Message(_)) {
                        (received, last) = (received + 1, time());
                    }
                }
                (received, last)
            });
            received.await.unwrap()
        });
        let needed = link.byte_time * (received * Self::MESSAGE_BYTES) as u32;
        (Self::MESSAGES - received, needed.div_duration_f64(last - 20 * S))
    }
}

#[test]
fn no_message_is_lost_when_many_topics_together_overload_a_link() {
    let links = [(256, 600), (256, 20), (1_000, 300), (4_000, 80)];
    let queues = [(10, 0.0), (100, 0.02), (1_000, 0.0)];
    let mut failed = Vec::new();
    for ((kbits, rtt_ms), (queue_ms, loss)) in
        links.into_iter().flat_map(|it| queues.map(|queue| (it, queue)))
    {
        for topics in [1, 10, 40, 400] {
            let case = Overload { kbits, rtt_ms, queue_ms, loss, topics };
            for seed in spinglass_testbed::seeds(0..1) {
                let (missing, goodput) = case.run(seed);
                println!("{case:?}, seed {seed}: {missing} missing, goodput {goodput:.2}");
                // With a queue of 10 ms, about one run in a hundred is just below 0.3.
                if missing > 0 || goodput < 0.25 {
                    failed.push((case, seed));
                }
            }
        }
    }
    assert!(failed.is_empty(), "{failed:?}");
}

/// A message that follows one on another topic gets a number in a header when it enters the send
/// queue. So now and then one seems to fit, and does not. The publisher's task must then wait: if
/// it tried again at once, no time would pass, and this test would never end.
#[test]
fn a_stalled_topic_waits_until_its_next_message_fits_with_its_number() {
    const MESSAGES: usize = 2_000;
    let link = Link {
        round_trip: S / 20,
        byte_time: Duration::from_micros(32),
        queue: Some(S / 5),
        ..Link::default()
    };
    let received = simulation_with(1, 2, &link).block_on(async {
        drop(spawn(SEED, async {
            let node = builder(SEED).start().await.unwrap();
            let [heavy, light] = ["sensor/0", "sensor/1/local"].map(|name| node.topic(name));
            sleep(20 * S).await;
            simulated::spawn(async move {
                while light.publish("1").await.is_ok() {
                    sleep(S / 10).await;
                }
            });
            for number in 0..MESSAGES {
                heavy.publish(vec![0; 4_000 + number]).await.unwrap();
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
    assert_eq!(received, MESSAGES);
}
