//! Groups with views and without one order for all, on real sockets that lose packets.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass::{Founders, Node, Synchronous, SynchronousEvent};
use spinglass_testbed::patiently;

use crate::common::members;

/// Collects the messages delivered in each view, until the group shrinks from four members to
/// three.
async fn read(group: Arc<Synchronous>) -> BTreeMap<u64, BTreeSet<Bytes>> {
    let (mut views, mut sizes) = (BTreeMap::new(), Vec::new());
    loop {
        match group.next().await.expect("the node runs") {
            SynchronousEvent::View(view) => {
                if view.members.len() == 3 && sizes.contains(&4) {
                    return views;
                }
                sizes.push(view.members.len());
                views.insert(view.number, BTreeSet::new());
            }
            SynchronousEvent::Message(message) => {
                let mut view = views.last_entry().expect("a view comes first");
                assert!(view.get_mut().insert(message.payload), "it comes once");
            }
            SynchronousEvent::Skipped => panic!("a healthy member has missed something"),
            _ => (),
        }
    }
}

async fn chatter(group: Arc<Synchronous>, name: usize) {
    for number in 0..10_000 {
        if group.publish(format!("{name}/{number}")).await.is_err() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(3)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn members_get_the_same_messages_in_each_view_while_one_joins_and_one_dies() {
    let lossy = |at, builder: spinglass::Builder| builder.drop_probability(0.05, at as u64);
    let mut nodes: Vec<Node> = members(4, lossy).await;
    let joins = nodes[..3].iter().map(|node| node.group("chat").ordered(Founders::of(3)).fifo());
    let joined = patiently(futures_util::future::join_all(joins)).await;
    let mut readers = Vec::new();
    let mut run = |group: Synchronous| {
        let group = Arc::new(group);
        tokio::spawn(chatter(Arc::clone(&group), readers.len()));
        readers.push(tokio::spawn(read(group)));
    };
    for group in joined {
        run(group.unwrap());
    }
    tokio::time::sleep(Duration::from_millis(300)).await;
    run(patiently(nodes[3].group("chat").ordered(Founders::none()).fifo()).await.unwrap());
    tokio::time::sleep(Duration::from_millis(500)).await;
    readers.remove(0).abort();
    drop(nodes.remove(0));
    let read = patiently(futures_util::future::join_all(readers)).await;
    let read: Vec<_> = read.into_iter().map(|views| views.unwrap()).collect();
    assert_eq!(read[0], read[1]);
    assert!(read[2].iter().all(|(view, messages)| read[0][view] == *messages));
    assert!(read[2].values().map(BTreeSet::len).sum::<usize>() > 50);
}

#[tokio::test(flavor = "multi_thread")]
async fn in_causal_order_no_answer_comes_before_its_question() {
    let nodes = members(3, |at, builder| builder.drop_probability(0.2, at as u64)).await;
    let joins = nodes.iter().map(|node| node.group("chat").ordered(Founders::of(3)).causal());
    let joined = patiently(futures_util::future::join_all(joins)).await;
    let take_part = joined.iter().enumerate().map(async |(at, chat)| {
        let (chat, mut next) = (chat.as_ref().unwrap(), 0);
        // The first two members count in turn.
        if at == 0 {
            chat.publish("0").await.unwrap();
        }
        while next < 60 {
            let Some(SynchronousEvent::Message(message)) = chat.next().await else { continue };
            assert_eq!(message.payload, next.to_string());
            next += 1;
            if next % 2 == at {
                chat.publish(next.to_string()).await.unwrap();
            }
        }
    });
    patiently(futures_util::future::join_all(take_part)).await;
}
