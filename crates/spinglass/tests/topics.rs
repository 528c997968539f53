//! Topics on real sockets: patterns, last messages, latest values, and messages for all.

use std::time::Duration;

use spinglass::{Draft, Event, Filter, Keep, PublishError, Rating, Start, Subscription, Wanted};
use spinglass_testbed::{patiently, wait_until};

use crate::common::{members, next_message, subscribe_to};

/// A subscriber that asks for a fifth of a topic receives every fifth message, without gaps, while
/// another receives all of them.
#[tokio::test]
async fn a_subscriber_with_a_20_percent_sampling_rate_receives_every_fifth_message() {
    let nodes = members(3, |_, builder| builder).await;
    let [sender, fifth, all] = &nodes[..] else { panic!("three") };
    fifth.group("news").set_share(Rating::new(0.2).expect("valid share"));
    let (mut some, mut every) =
        (subscribe_to(fifth, "news").await, subscribe_to(all, "news").await);
    let (news, count) = (sender.group("news"), 100_u8);
    for number in 0..count {
        // So that each message has its own packet.
        news.publish(vec![number]).await.expect("publish succeeds");
        news.flush().await.expect("node is up");
    }
    for number in 0..count {
        assert_eq!(*next_message(&mut every).await, [number]);
    }
    let mut got = Vec::new();
    for _ in 0..count / 5 {
        got.extend(next_message(&mut some).await);
    }
    assert!(got.windows(2).all(|pair| pair[1] - pair[0] == 5), "{got:?}");
    // A member that takes all from now on receives the next message.
    fifth.group("news").set_share(Rating::ALL);
    fifth.stats().await;
    news.publish(vec![count]).await.expect("publish succeeds");
    let last = got.last().copied().expect("a message arrived");
    let mut next = next_message(&mut some).await;
    // It may also receive messages that it left out before, if others announce them now.
    while next[0] < count {
        assert!(next[0] > last, "{next:?} after {last}");
        next = next_message(&mut some).await;
    }
    assert_eq!(*next, [count]);
}

/// A member stops receiving a topic when its last subscription ends, and resumes when it subscribes
/// again.
#[tokio::test]
async fn a_member_stops_receiving_a_topic_after_its_last_subscription_ends() {
    let nodes = members(3, |_, builder| builder).await;
    let [sender, reader, all] = &nodes[..] else { panic!("three") };
    let (mut some, mut every) =
        (subscribe_to(reader, "news").await, subscribe_to(all, "news").await);
    let news = sender.group("news");
    news.publish(vec![0]).await.expect("publish succeeds");
    assert_eq!(*next_message(&mut some).await, [0]);
    assert_eq!(*next_message(&mut every).await, [0]);
    drop(some);
    // With the next message, the node notices that its subscriber is gone. Then it notifies the
    // others.
    let mut sent = 0_u8;
    let received = loop {
        sent += 1;
        assert!(sent < 200, "it still comes");
        let before = reader.stats().await.protocol.packets_received;
        news.publish(vec![sent]).await.expect("publish succeeds");
        assert_eq!(*next_message(&mut every).await, [sent]);
        tokio::time::sleep(Duration::from_millis(50)).await;
        let after = reader.stats().await.protocol.packets_received;
        if after == before {
            break after;
        }
    };
    for _ in 0..20 {
        sent += 1;
        news.publish(vec![sent]).await.expect("publish succeeds");
        assert_eq!(*next_message(&mut every).await, [sent]);
    }
    assert_eq!(reader.stats().await.protocol.packets_received, received);
    let mut again = subscribe_to(reader, "news").await;
    let last = loop {
        sent += 1;
        assert!(sent < 250, "it does not come again");
        news.publish(vec![sent]).await.expect("publish succeeds");
        let next = tokio::time::timeout(Duration::from_millis(200), next_message(&mut again));
        if let Ok(message) = next.await {
            break message;
        }
    };
    assert!(last[0] <= sent);
}

/// A subscriber that asks for only 0.1 % of a topic still gets every message published with
/// `for_all`.
#[tokio::test]
async fn urgent_messages_reach_a_subscriber_that_samples_only_part_of_the_topic() {
    let nodes = members(2, |_, builder| builder).await;
    let [sender, reader] = &nodes[..] else { panic!("two") };
    reader.group("readings").set_share(Rating::new(0.001).expect("valid share"));
    let mut subscription = subscribe_to(reader, "readings").await;
    let readings = sender.group("readings");
    let alarms = readings.for_all();
    assert_eq!(alarms.name(), readings.name());
    for number in 0..100_u8 {
        readings.publish("as ever").await.expect("publish succeeds");
        alarms.publish(vec![number]).await.expect("publish succeeds");
    }
    let mut got = Vec::new();
    while got.len() < 100 {
        let Some(Event::Message(message)) = patiently(subscription.next()).await else { continue };
        if message.stream.topic.is_for_all() {
            assert_eq!(message.stream.topic.plain(), readings.topic());
            got.push(message.payload[0]);
        }
    }
    assert!(got.iter().copied().eq(0..100), "{got:?}");
}

/// A slow subscriber that keeps only the latest message per key gets just the newest reading from
/// each of two sensors.
#[tokio::test]
async fn a_slow_conflating_subscriber_gets_the_latest_value_of_each_key() {
    let nodes = members(2, |_, builder| builder).await;
    let [sender, reader] = &nodes[..] else { panic!("two") };
    let topic = reader.group("values");
    let mut latest =
        topic.subscribe_to(Wanted::live().latest(|message| message.payload.slice(..1)));
    let mut all = topic.subscribe();
    let values = sender.group("values");
    let sent: Vec<[u8; 2]> = (0..100).map(|value| [value % 2, value]).collect();
    for value in &sent {
        values.publish(value.to_vec()).await.expect("publish succeeds");
    }
    for value in &sent {
        assert_eq!(*next_message(&mut all).await, *value);
    }
    let left = [next_message(&mut latest).await, next_message(&mut latest).await];
    assert_eq!([&left[0][..], &left[1][..]], [[0, 98], [1, 99]]);
}

#[tokio::test]
async fn a_subscription_filter_delivers_only_messages_with_matching_headers() {
    let nodes = members(2, |_, builder| builder).await;
    let [sender, reader] = &nodes[..] else { panic!("two") };
    let dear = Filter::parse("price > 10 AND symbol LIKE 'I%'").expect("valid filter");
    let mut subscription = reader.group("trades").subscribe_to(Wanted::live().only(dear));
    reader.stats().await;
    let trades = sender.group("trades");
    for (symbol, price) in [("IBM", 9.5), ("IBM", 12.5), ("AAPL", 200.0), ("INTC", 20.0)] {
        let draft = Draft::from(symbol).header("symbol", symbol).expect("valid name");
        let draft = draft.header("price", price).expect("valid name");
        trades.publish(draft).await.expect("publish succeeds");
    }
    trades.publish("no trade").await.expect("publish succeeds");
    let mut got = Vec::new();
    while got.len() < 2 {
        if let Some(Event::Message(message)) = patiently(subscription.next()).await {
            got.push(message);
        }
    }
    assert!(got.iter().map(|message| &message.payload[..]).eq([&b"IBM"[..], b"INTC"]));
    assert_eq!(got[0].headers.get("price"), Some(&12.5.into()));
    assert!(Draft::from("x").header("no name", 1).is_err());
    let large = Draft::from("x").header("name", "x".repeat(2_000).as_str()).expect("valid name");
    let refused = trades.publish(large).await.expect_err("it is too large");
    assert!(matches!(refused, PublishError::TooLarge(_)), "{refused}");
}

#[tokio::test]
async fn a_wildcard_subscription_receives_every_topic_whose_name_matches() {
    let mut nodes = members(3, |_, builder| builder).await;
    let mut groups = nodes[1].groups("grid/+/hz").expect("valid pattern");
    let (mut subscription, mut beside) =
        (groups.subscribe(), nodes[1].group("grid/ny/hz").subscribe());
    for (topic, text) in [("grid/ny/mw", "700"), ("grid/ny/hz", "50"), ("grid/nj/hz", "49")] {
        nodes[2].group(topic).publish(text).await.expect("publish succeeds");
    }
    let mut got = Vec::new();
    while got.len() < 2 {
        if let Some(Event::Message(message)) = patiently(subscription.next()).await {
            let topic = nodes[1].topic_text(message.stream.topic).expect("the topic name is known");
            got.push((topic.to_string(), message.payload));
        }
    }
    got.sort();
    assert_eq!(got, [("grid/nj/hz".into(), "49".into()), ("grid/ny/hz".into(), "50".into())]);
    assert_eq!(next_message(&mut beside).await, "50");
    let mut all = nodes[1].groups("#").expect("valid pattern").subscribe();
    groups.set_share(Rating::NONE);
    drop(beside);
    nodes[1].stats().await;
    nodes[2].group("grid/ny/hz").publish("51").await.expect("publish succeeds");
    // Messages from just before the subscription may come first.
    while next_message(&mut all).await != "51" {}
    assert!(nodes[1].groups("grid/#/hz").is_err());
    let patterns = (0..70).map(|at| nodes[0].groups(&format!("{at}/+")).expect("valid pattern"));
    let mut taken: Vec<Subscription> = patterns.map(|groups| groups.subscribe()).collect();
    assert!(patiently(taken[69].next()).await.is_none(), "there are too many");
    // Subscriptions without matching topics end with the node, too.
    nodes.remove(0).close().await.expect("node is up");
    let ends = async { while taken[0].next().await.is_some() {} };
    patiently(ends).await;
}

#[tokio::test]
async fn a_late_subscriber_gets_the_retained_messages() {
    let nodes = members(3, |_, builder| builder).await;
    let (prices, mut first) = (nodes[0].group("prices"), subscribe_to(&nodes[1], "prices").await);
    prices.keep(Keep::Last(3));
    for price in 0..10_u8 {
        prices.publish(vec![price]).await.expect("publish succeeds");
        // So that each message has its own packet.
        assert_eq!(*next_message(&mut first).await, [price]);
    }
    let mut late = nodes[2].group("prices").subscribe_from(Start::Buffered);
    // Older messages may still be held for repair.
    let mut got = vec![next_message(&mut late).await[0]];
    while got.last() != Some(&9) {
        got.push(next_message(&mut late).await[0]);
    }
    assert!(got[0] <= 7 && got.is_sorted_by(|one, next| one + 1 == *next), "{got:?}");
}

/// Of successive subscriptions at one member, those that ask for retained messages receive them
/// first, and the others receive each message only once.
#[tokio::test]
async fn retained_messages_are_replayed_only_to_the_subscription_that_requests_them() {
    let nodes = members(3, |_, builder| builder).await;
    let (prices, group) = (nodes[0].group("prices"), nodes[1].group("prices"));
    let mut live = subscribe_to(&nodes[1], "prices").await;
    prices.keep(Keep::Last(3));
    for price in 0..10_u8 {
        prices.publish(vec![price]).await.expect("publish succeeds");
        assert_eq!(*next_message(&mut live).await, [price]);
    }
    let mut asked = Vec::new();
    for price in 10..14_u8 {
        let mut late = group.subscribe_from(Start::Buffered);
        let mut got = vec![next_message(&mut late).await[0]];
        while got.last() != Some(&(price - 1)) {
            got.push(next_message(&mut late).await[0]);
        }
        assert!(got.len() >= 3 && got.is_sorted_by(|one, next| one + 1 == *next), "{got:?}");
        asked.push(late);
        prices.publish(vec![price]).await.expect("publish succeeds");
        for subscription in asked.iter_mut().chain([&mut live]) {
            assert_eq!(*next_message(subscription).await, [price]);
        }
    }
}

#[tokio::test]
async fn a_late_subscriber_gets_the_latest_value_of_each_key() {
    let nodes = members(2, |_, builder| builder).await;
    let settings = nodes[0].group("settings");
    settings.keep(Keep::Latest(b'='));
    let said = ["a=1", "b=1", "c=1", "a=2", "b=2", "a=3"];
    for value in said {
        settings.publish(value).await.expect("publish succeeds");
    }
    let mut late = nodes[1].group("settings").subscribe_from(Start::Buffered);
    let mut got = vec![next_message(&mut late).await];
    while got.last().is_none_or(|last| last != "a=3") {
        got.push(next_message(&mut late).await);
    }
    assert!(got.len() >= 4);
    assert!(said.iter().rev().zip(got.iter().rev()).all(|(a, b)| a == b));
}

#[tokio::test]
async fn dropping_a_subscription_unsubscribes_even_if_the_topic_is_idle() {
    let nodes = members(1, |_, builder| builder).await;
    let taken = async || {
        let topics = nodes[0].topics().await;
        topics.iter().any(|topic| topic.text.as_deref() == Some("quiet") && topic.tally.subscribed)
    };
    let subscription = subscribe_to(&nodes[0], "quiet").await;
    assert!(taken().await);
    drop(subscription);
    wait_until("it is no longer taken", async || !taken().await).await;
}
