//! Subscriptions that receive what their own member publishes.

use spinglass::{Draft, Event, Keep, Node, Rating, Subscription, Wanted};
use spinglass_testbed::patiently;

use crate::common::{members, next_message, subscribe_to};

/// Subscribes to a topic with the given options, and waits until the node has registered the
/// subscription.
async fn subscribe(node: &Node, topic: &str, wanted: Wanted) -> Subscription {
    let subscription = node.group(topic).subscribe_to(wanted);
    node.stats().await;
    subscription
}

/// A subscription that wants its own member's messages receives them once and in order, among those
/// of others. Other subscriptions receive only those of other members.
#[tokio::test]
async fn own_messages_reach_only_subscriptions_that_opt_in() {
    let nodes = members(2, |_, builder| builder).await;
    let [here, there] = &nodes[..] else { panic!("two") };
    let mut both = subscribe(here, "news", Wanted::live().with_own()).await;
    let mut others = subscribe_to(here, "news").await;
    let mut by_pattern = here.groups("+").unwrap().subscribe_to(Wanted::live().with_own());
    let mut far = subscribe_to(there, "news").await;
    let news = here.group("news");
    let large = vec![7; 300_000];
    for message in [b"one".to_vec(), large.clone(), b"three".to_vec()] {
        news.publish(message).await.unwrap();
    }
    for subscription in [&mut both, &mut by_pattern, &mut far] {
        assert_eq!(next_message(subscription).await, "one");
        assert_eq!(next_message(subscription).await, large);
        assert_eq!(next_message(subscription).await, "three");
    }
    news.for_all().publish("alarm").await.unwrap();
    assert_eq!(next_message(&mut both).await, "alarm");
    there.group("news").publish("answer").await.unwrap();
    for subscription in [&mut both, &mut by_pattern, &mut others] {
        let mut next = next_message(subscription).await;
        if next == "alarm" {
            next = next_message(subscription).await;
        }
        assert_eq!(next, "answer", "nothing comes twice");
    }
}

/// Messages that only this member retains are delivered to its own later subscriptions, by topic
/// name or by pattern.
#[tokio::test]
async fn own_retained_messages_reach_later_local_subscriptions() {
    let nodes = members(1, |_, builder| builder).await;
    let node = &nodes[0];
    let prices = node.group("prices");
    prices.keep(Keep::Last(1));
    for price in ["41", "42"] {
        prices.publish(price).await.unwrap();
        prices.flush().await.unwrap();
    }
    let mut later = subscribe(node, "prices", Wanted::buffered().with_own()).await;
    let mut by_pattern = node.groups("#").unwrap().subscribe_to(Wanted::buffered().with_own());
    node.stats().await;
    prices.publish("43").await.unwrap();
    for subscription in [&mut later, &mut by_pattern] {
        let mut got = next_message(subscription).await;
        if got == "41" {
            // The older message is still held for repair.
            got = next_message(subscription).await;
        }
        assert_eq!([got, next_message(subscription).await], ["42", "43"]);
    }
}

/// Each subscription may ask for its own fraction of a topic's messages. A smaller fraction is a
/// subset of a larger one.
#[tokio::test]
async fn subscriptions_of_one_member_can_sample_a_topic_at_different_rates() {
    let nodes = members(2, |_, builder| builder).await;
    let [here, there] = &nodes[..] else { panic!("two") };
    let fifth = || Wanted::live().with_own().share(Rating::new(0.2).unwrap());
    let mut own = subscribe(here, "readings", fifth()).await;
    let mut some = subscribe(there, "readings", fifth()).await;
    let mut all = subscribe_to(there, "readings").await;
    let readings = here.group("readings");
    for number in 0..50_u8 {
        readings.publish(Draft::from(vec![number])).await.unwrap();
        readings.flush().await.unwrap();
    }
    for number in 0..50_u8 {
        assert_eq!(*next_message(&mut all).await, [number]);
    }
    let mut last = None;
    for _ in 0..10 {
        let (here, there) = (next_message(&mut own).await, next_message(&mut some).await);
        assert_eq!(here, there);
        assert!(last.is_none_or(|last| here[0] == last + 5));
        last = Some(here[0]);
    }
    drop(nodes);
    while let Some(event) = patiently(some.next()).await {
        assert!(!matches!(event, Event::Message(_)), "{event:?}");
    }
}

#[tokio::test]
async fn the_topic_and_group_methods_return_handles_to_the_same_topic() {
    let node = Node::builder().start().await.unwrap();
    let topic: spinglass::TopicHandle = node.topic("news");
    let mut subscription = node.group("news").subscribe_to(Wanted::live().with_own());
    // The node answers after it has processed the subscription.
    node.stats().await;
    topic.publish("hello").await.unwrap();
    assert_eq!(next_message(&mut subscription).await, "hello");
}
