//! Ordered groups on real sockets.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use spinglass::{
    BadState, Builder, Founders, MemberId, Node, Ordered, OrderedError, OrderedEvent,
    OrderedEvents, Position, Replicated, StateMachine,
};
use spinglass_testbed::{patiently, wait_until};

use crate::common::members;

/// A replicated state machine for tests that counts words.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub(crate) struct Words {
    pub(crate) counts: BTreeMap<String, u64>,
    last: Position,
}

impl StateMachine for Words {
    type Answer = u64;

    fn apply(&mut self, at: Position, _: MemberId, command: &[u8]) -> u64 {
        assert!(at > self.last, "places rise");
        self.last = at;
        let count = self.counts.entry(String::from_utf8_lossy(command).into()).or_default();
        *count += 1;
        *count
    }

    fn save(&self) -> Bytes {
        let lines = self.counts.iter().map(|(word, count)| format!("{word} {count}\n"));
        format!("{}\n{}", self.last, lines.collect::<String>()).into()
    }

    fn load(&mut self, bytes: &[u8]) -> Result<(), BadState> {
        let mut lines = std::str::from_utf8(bytes).map_err(|_| BadState)?.lines();
        let number = |text: Option<&str>| text.and_then(|it| it.parse().ok()).ok_or(BadState);
        let last = Position(number(lines.next())?);
        let count = |line: &str| {
            let (word, count) = line.split_once(' ').ok_or(BadState)?;
            Ok((word.into(), number(Some(count))?))
        };
        *self = Self { counts: lines.map(count).collect::<Result<_, _>>()?, last };
        Ok(())
    }
}

async fn nodes(count: usize) -> Vec<Node> {
    members(count, |_, builder: Builder| builder).await
}

/// Creates one ordered group with all of these nodes as initial members, and returns their handles.
async fn founded(nodes: &[Node]) -> Vec<Ordered> {
    let founders = Founders::of(nodes.len() as u8);
    let joins = nodes.iter().map(|node| node.group("trades").ordered(founders).join());
    let joined = patiently(futures_util::future::join_all(joins)).await;
    joined.into_iter().map(|joined| joined.expect("join succeeds")).collect()
}

/// Each founder attaches its state right after its own join, since a slower one needs it to join.
async fn founded_with_words(nodes: &[Node]) -> Vec<Replicated<Words>> {
    let founders = Founders::of(nodes.len() as u8);
    let joins = nodes.iter().map(async |node| {
        let group = node.group("trades").ordered(founders).join().await.expect("join succeeds");
        Replicated::join(&group, Words::default()).await.expect("no state is attached yet")
    });
    patiently(futures_util::future::join_all(joins)).await
}

/// Reads the next `count` messages, with their positions in the total order.
async fn messages(events: &mut OrderedEvents, count: usize) -> Vec<(Position, Bytes)> {
    let mut messages = Vec::new();
    while messages.len() < count {
        if let OrderedEvent::Message(message) = patiently(events.next()).await.expect("node is up")
        {
            messages.push((message.position, message.payload));
        }
    }
    messages
}

#[tokio::test(flavor = "multi_thread")]
async fn all_members_get_the_same_messages_in_the_same_order() {
    let nodes = nodes(3).await;
    let groups = founded(&nodes).await;
    let mut events = Vec::new();
    for group in &groups {
        events.push(group.subscribe().await.unwrap());
    }
    let publish = groups.iter().enumerate().map(async |(at, group)| {
        let mut last = Position::default();
        for number in 0..100 {
            let position = group.publish(format!("{at}/{number}")).await.unwrap();
            assert!(position > last);
            last = position;
        }
    });
    patiently(futures_util::future::join_all(publish)).await;
    let expected = messages(&mut events[0], 300).await;
    assert_eq!(messages(&mut events[1], 300).await, expected);
    assert_eq!(messages(&mut events[2], 300).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_member_gets_the_state_and_the_group_survives_the_loss_of_its_leader() {
    let mut nodes = nodes(4).await;
    let words = founded_with_words(&nodes[..3]).await;
    for count in 1..=20 {
        assert_eq!(patiently(words[count as usize % 3].call("word")).await, Ok(count));
    }
    let joined = nodes[3].group("trades").ordered(Founders::none()).join();
    let joined = patiently(joined).await.unwrap();
    let late = Replicated::join(&joined, Words::default()).await.unwrap();
    patiently(late.sync()).await.unwrap();
    assert_eq!(late.read(|words| words.counts["word"]), 20);
    assert_eq!(patiently(late.call("word")).await, Ok(21));

    let sequencer = joined.status().sequencer;
    let place = nodes.iter().position(|node| node.id() == sequencer).expect("a founder leads");
    drop(nodes.remove(place));
    assert_eq!(patiently(late.call("word")).await, Ok(22));
    wait_until("another member leads", async || joined.status().sequencer != sequencer).await;
    let again = Replicated::join(&joined, Words::default()).await;
    assert_eq!(again.unwrap_err(), OrderedError::Started);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_state_machine_that_is_attached_late_misses_nothing() {
    let nodes = nodes(2).await;
    let groups = founded(&nodes[..1]).await;
    let words = Replicated::join(&groups[0], Words::default()).await.unwrap();
    patiently(words.call("in-the-snapshot")).await.unwrap();
    let learner = nodes[1].group("trades").ordered(Founders::none()).follow();
    let learner = patiently(learner).await.unwrap();
    patiently(words.call("in-the-backlog")).await.unwrap();
    let position = words.group().status().position;
    wait_until("delivery goes on without a state", async || learner.status().position >= position)
        .await;

    let late = Replicated::join(&learner, Words::default()).await.unwrap();
    assert_eq!(late.read(Words::clone), words.read(Words::clone));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_group_of_two_continues_after_either_node_has_closed() {
    for (closing, has_handle) in [(0, true), (1, true), (0, false), (1, false)] {
        let mut nodes = nodes(2).await;
        let mut groups = founded(&nodes).await;
        patiently(groups[0].publish("before")).await.unwrap();
        let _handle = has_handle.then_some(groups.remove(closing));
        nodes.remove(closing).close().await.unwrap();
        patiently(groups[0].publish("after")).await.unwrap();
        assert_eq!(groups[0].status().view.members, [nodes[0].id()]);
    }
}

/// Checks that a new member receives a large snapshot even in an idle group, where no other traffic
/// drives the transfer.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_member_of_an_idle_group_receives_a_large_state_without_stalling() {
    let nodes = nodes(2).await;
    let first = patiently(nodes[0].group("large").ordered(Founders::of(1)).join()).await.unwrap();
    let words = Replicated::join(&first, Words::default()).await.unwrap();
    for letter in b'a'..b'i' {
        patiently(words.call(vec![letter; 1 << 20])).await.unwrap();
    }
    let second = patiently(nodes[1].group("large").ordered(Founders::none()).join()).await.unwrap();
    let copy = Replicated::join(&second, Words::default()).await.unwrap();
    patiently(copy.sync()).await.unwrap();
    assert_eq!(copy.read(|words| words.counts.len()), 8);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_can_leave_and_join_again() {
    let nodes = nodes(3).await;
    let mut groups = founded(&nodes).await;
    let again = nodes[2].group("trades").ordered(Founders::none()).join().await;
    assert_eq!(again.unwrap_err(), OrderedError::Joined);
    patiently(groups[2].publish("before")).await.unwrap();
    drop(groups.pop());
    wait_until("it has left", async || groups[0].status().view.members.len() <= 2).await;
    assert!(!groups[0].status().view.members.contains(&nodes[2].id()));
    let joined = patiently(async {
        loop {
            match nodes[2].group("trades").ordered(Founders::none()).join().await {
                Err(OrderedError::Joined) => tokio::time::sleep(Duration::from_millis(20)).await,
                joined => break joined.unwrap(),
            }
        }
    });
    let joined = joined.await;
    let mut events = joined.subscribe().await.unwrap();
    let position = patiently(joined.publish("after")).await.unwrap();
    assert_eq!(messages(&mut events, 1).await, [(position, "after".into())]);
}

#[tokio::test(flavor = "multi_thread")]
async fn group_bootstrap_fails_if_the_initial_members_disagree_on_the_group_size() {
    let nodes = nodes(2).await;
    let joins = [
        nodes[0].group("x").ordered(Founders::of(2)),
        nodes[1].group("x").ordered(Founders::of(3)),
    ];
    let joins = joins.map(|builder| builder.join());
    let joined = patiently(futures_util::future::join_all(joins)).await;
    assert!(joined.iter().all(|it| matches!(it, Err(OrderedError::OtherFounders { .. }))));
}

#[tokio::test(flavor = "multi_thread")]
async fn learners_get_the_state_and_ordered_messages_and_become_members_to_publish() {
    let nodes = nodes(6).await;
    let words = founded_with_words(&nodes[..3]).await;
    assert_eq!(patiently(words[0].call("one")).await, Ok(1));
    let follow = nodes[3..].iter().map(async |node| {
        let group = node.group("trades").ordered(Founders::none()).follow().await.unwrap();
        Replicated::join(&group, Words::default()).await.unwrap()
    });
    let followers = patiently(futures_util::future::join_all(follow)).await;
    let mut events = followers[0].group().subscribe().await.unwrap();
    assert_eq!(patiently(words[1].call("one")).await, Ok(2));
    assert_eq!(messages(&mut events, 1).await[0].0, words[1].read(|words| words.last));
    assert_eq!(followers[0].read(|words| words.counts["one"]), 2);
    assert!(followers.iter().all(|it| it.group().status().is_follower));
    assert_eq!(words[0].group().status().view.members.len(), 3);

    assert_eq!(patiently(followers[1].call("one")).await, Ok(3));
    messages(&mut events, 1).await;
    assert_eq!(followers[0].read(|words| words.counts["one"]), 3);
    assert_eq!(followers[0].group().status().view.members.len(), 4);
}
