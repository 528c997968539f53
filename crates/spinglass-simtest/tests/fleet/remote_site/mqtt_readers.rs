//! Subscribers to topics get what MQTT clients publish while their broker knows of no subscriber.

use std::ops::Range;
use std::time::Duration;

use spinglass::Event;
use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass_mqtt::{Connect, Message, Rights};

use super::mqtt_sessions::start_broker;
use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const S: Duration = Duration::from_secs(1);
const INTERVAL: Duration = Duration::from_millis(50);
/// The time at which the first message is published.
const START: Duration = Duration::from_secs(20);

/// Publishes each number of a range at its time, and stays.
async fn publish_numbers(numbers: Range<u32>) {
    let (_node, broker) = start_broker(SEED).await;
    let mut login = Connect::default();
    login.rights = Rights::all();
    let mut client = broker.connect(login).unwrap();
    for number in numbers {
        sleep((START + INTERVAL * number).saturating_sub(time())).await;
        let mut message = Message::default();
        (message.topic, message.payload, message.qos) =
            ("readings".into(), number.to_string().into(), 1);
        client.publish(message, None).unwrap();
        client.commit().unwrap().await;
    }
    sleep(1_000 * S).await;
}

/// Subscribes at a time, and returns the numbers up to `last`, or up to a long silence.
async fn read_numbers(from: Duration, last: u32) -> Vec<u32> {
    let node = builder(REMOTE).start().await.unwrap();
    sleep(from - time()).await;
    let (mut subscription, mut numbers) = (node.topic("readings").subscribe(), Vec::new());
    while numbers.last() != Some(&last)
        && let Some(Some(event)) = timeout(200 * S, subscription.next()).await
    {
        match event {
            Event::Message(it) => {
                numbers.push(str::from_utf8(&it.payload).unwrap().parse().unwrap());
            }
            Event::Gap(gap) => panic!("{gap:?}"),
            _ => (),
        }
    }
    numbers
}

fn link() -> Link {
    Link { round_trip: S / 5, ..Link::default() }
}

/// Checks that the numbers rise one by one, from at most `first` up to `last`.
fn assert_complete(numbers: &[u32], first: u32, last: u32, case: &str) {
    let start = numbers.first().map_or(first, |it| first.min(*it));
    assert_eq!(numbers, Vec::from_iter(start..=last), "{case}");
}

#[test]
fn a_new_subscription_gets_the_mqtt_messages_from_before_their_broker_knew_of_it() {
    // The publisher goes on, or ends before it can have learned of the subscription.
    for (seed, end) in spinglass_testbed::seeds(0..4).zip([300, 102].into_iter().cycle()) {
        let numbers = simulation_with(seed, 2, &link()).block_on(async move {
            drop(spawn(SEED, publish_numbers(0..end)));
            spawn(REMOTE, read_numbers(START + INTERVAL * 99, end - 1)).await.unwrap()
        });
        assert_complete(&numbers, 100, end - 1, &format!("seed {seed}"));
    }
}

#[test]
fn a_subscription_gets_the_mqtt_messages_of_an_outage_in_which_its_region_was_forgotten() {
    const END: u32 = 3_000;
    for seed in spinglass_testbed::seeds(0..2) {
        let link = link();
        let numbers = simulation_with(seed, 2, &link).block_on(async move {
            drop(spawn(SEED, publish_numbers(0..END)));
            let cut_off = link.cut_off.clone();
            drop(spawn(REMOTE, async move {
                sleep(START + 5 * S).await;
                cut_off.set(Some(REMOTE));
                sleep(110 * S).await;
                cut_off.set(None);
            }));
            spawn(REMOTE, read_numbers(START / 2, END - 1)).await.unwrap()
        });
        assert_complete(&numbers, 0, END - 1, &format!("seed {seed}"));
    }
}
