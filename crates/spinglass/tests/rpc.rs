//! Requests and queue groups on real sockets.

use std::time::Duration;

use spinglass::rpc::{Reply, RpcError, SERVED_MAX};
use spinglass::{Draft, JsonPayload as _, MESSAGE_BYTES_MAX, Node, Value};
use spinglass_testbed::{HANG_LIMIT, patiently, wait_until};
use tokio::time::sleep;

use crate::common::{members, next_message};
use crate::items::HOUR;

pub(crate) async fn echo(node: &Node, topics: &str) {
    let mut worker = node.topic(topics).serve().await.expect("rules allow it");
    tokio::spawn(async move {
        while let Some(job) = worker.next().await {
            let reply = Draft { headers: job.headers.clone(), payload: job.payload.clone() };
            job.reply(reply).expect("the reply fits");
        }
    });
}

/// Repeats an empty request on `topic` until a worker is found, and returns its result.
pub(crate) async fn once_served(node: &Node, topic: &str) -> Result<Reply, RpcError> {
    patiently(async {
        loop {
            match node.topic(topic).request("").timeout(HOUR).await {
                Err(RpcError::NoResponders) => sleep(Duration::from_millis(20)).await,
                result => return result,
            }
        }
    })
    .await
}

/// Waits until a sending node has discovered a member's current request and queue workers.
async fn introduce(sender: &Node, member: &Node) {
    echo(member, &member.id().to_string()).await;
    once_served(sender, &member.id().to_string()).await.expect("worker replies");
}

#[tokio::test]
async fn requests_carry_json_headers_and_large_payloads_under_loss() {
    let nodes = members(2, |_, builder| builder).await;
    let nobody = nodes[0].topic("price/IBM").request("").timeout(HOUR);
    assert_eq!(patiently(nobody.into_future()).await, Err(RpcError::NoResponders));
    echo(&nodes[1], "price/+").await;
    once_served(&nodes[0], "price/IBM").await.unwrap();
    for node in &nodes {
        node.drop_packets(0.05, 1).unwrap();
    }
    for (node, bytes) in [(&nodes[0], 1 << 20), (&nodes[1], MESSAGE_BYTES_MAX)] {
        let request =
            |it: Draft| patiently(node.topic("price/IBM").request(it).timeout(HOUR).into_future());
        let draft = spinglass::json(&("now", 1)).unwrap().header("lang", "en").unwrap();
        let reply = request(draft.clone()).await.unwrap();
        assert_eq!((reply.json().ok(), &reply.headers), (Some(("now", 1)), &draft.headers));
        assert_eq!(reply.worker.id, nodes[1].id());
        let large: Vec<u8> = (0..bytes).map(|at| (at % 251) as u8).collect();
        assert!(request(large.clone().into()).await.unwrap().payload == large);
        let refused = request(vec![0; MESSAGE_BYTES_MAX + 1].into()).await;
        assert!(matches!(refused, Err(RpcError::TooLarge(_))));
    }
}

#[tokio::test]
async fn a_request_with_retry_is_repeated_if_its_worker_drops_it_but_not_if_it_fails() {
    let node = members(1, |_, builder| builder).await.remove(0);
    let (topic, mut worker) = (node.topic("a"), node.topic("a").serve().await.unwrap());
    let serving = tokio::spawn(async move {
        while let Some(job) = worker.next().await {
            if job.again {
                job.fail(&"€".repeat(1000));
            }
        }
    });
    assert_eq!(topic.request("").timeout(HOUR).await, Err(RpcError::WorkerLost));
    let failed = topic.request("").timeout(HOUR).retry().await;
    assert!(matches!(failed, Err(RpcError::Failed { reason, .. }) if reason == "€".repeat(341)));
    assert_eq!(node.rpc_stats().jobs_accepted, 3);
    node.close().await.unwrap();
    patiently(serving).await.unwrap();
    assert_eq!(topic.request("").await, Err(RpcError::Closed));
}

#[tokio::test]
async fn a_request_to_all_workers_crosses_regions_and_lists_those_that_did_not_reply() {
    let nodes = members(3, |at, builder| builder.region(["/a", "/a", "/b"][at])).await;
    let _silent = nodes[1].topic("load").serve().await.unwrap();
    echo(&nodes[2], "load").await;
    introduce(&nodes[0], &nodes[1]).await;
    introduce(&nodes[0], &nodes[2]).await;
    let all = nodes[0].topic("load").request_all("").timeout(Duration::from_secs(4)).await.unwrap();
    assert!(matches!(&all.replies[..], [reply] if reply.worker.id == nodes[2].id()), "{all:?}");
    assert!(matches!(&all.missing[..], [(it, RpcError::Timeout)] if it.id == nodes[1].id()));
}

#[tokio::test]
async fn each_queue_group_and_each_subscriber_gets_a_message_from_a_publisher_that_leaves() {
    let mut nodes = members(4, |at, builder| builder.region(["/a", "/a", "/b", "/a"][at])).await;
    let mut subscriber = nodes[0].topic("orders/eu").subscribe();
    let mut workers = Vec::new();
    for (node, group) in nodes.iter().zip(["billing", "billing", "audit"]) {
        workers.push(node.topic("orders/#").subscribe_queue(group).await.unwrap());
    }
    let publisher = nodes.remove(3);
    // No request may look the other region up for the publisher.
    sleep(Duration::from_secs(4)).await;
    for number in 0..100 {
        publisher.topic("orders/eu").publish(vec![number]).await.unwrap();
    }
    publisher.close_within(HANG_LIMIT).await.unwrap();
    let mut groups = [0, 1, 2].map(|at| {
        std::iter::from_fn(|| workers[at].try_next())
            .map(|job| job.payload[0])
            .collect::<std::collections::BTreeSet<_>>()
    });
    assert!(groups[0].len() < 100 && groups[1].len() < 100);
    groups[0] = &groups[0] | &groups[1];
    assert_eq!((groups[0].len(), groups[2].len()), (100, 100));
    assert_eq!(next_message(&mut subscriber).await[0], 0);
}

#[tokio::test]
async fn a_program_without_state_keeps_a_large_backlog_and_its_close_reports_what_is_left() {
    let node = members(1, |_, builder| builder).await.remove(0);
    let topic = node.topic("jobs");
    let mut worker = topic.subscribe_queue("a").await.unwrap();
    for number in 0..30_000_u32 {
        patiently(topic.publish(number.to_le_bytes().repeat(250))).await.unwrap();
    }
    let mut numbers = Vec::new();
    for _ in 0..29_000 {
        let job = patiently(worker.next()).await.unwrap();
        assert!(!job.again);
        numbers.push(u32::from_le_bytes(*job.payload.last_chunk().unwrap()));
    }
    numbers.sort_unstable();
    numbers.dedup();
    assert_eq!((numbers.len(), node.rpc_stats().queued_lost), (29_000, 0));
    node.close_within(Duration::from_millis(100)).await.expect_err("messages are left");
}

#[tokio::test]
async fn the_maximum_number_of_workers_can_be_advertised_along_with_topics_and_attributes() {
    let nodes = members(2, |_, builder| builder).await;
    let _topics: Vec<_> = (0..90).map(|it| nodes[1].topic(&format!("t{it}")).subscribe()).collect();
    for number in 0..20 {
        nodes[1].table().set(&format!("user_{number}"), number).await.unwrap();
    }
    for number in 0..SERVED_MAX {
        echo(&nodes[1], &format!("w{number}")).await;
    }
    assert!(matches!(nodes[1].topic("more").serve().await, Err(RpcError::Invalid(_))));
    once_served(&nodes[0], "w23").await.unwrap();
    assert_eq!(nodes[1].topic("more").request("").await, Err(RpcError::NoResponders));
}

#[tokio::test]
async fn the_notices_of_groups_without_workers_make_room_for_those_workers() {
    let nodes = members(1, |_, builder| builder).await;
    let (node, table) = (&nodes[0], nodes[0].table());
    let serve = async |number: usize| node.topic(&format!("t{number}")).subscribe_queue("g").await;
    let mut workers = Vec::new();
    for number in 0..8 {
        workers.push(serve(number).await.unwrap());
    }
    drop(workers);
    let region = table.region().await.unwrap();
    wait_until("the row shows all notices", async || {
        let zone = table.zone(&region).await.unwrap();
        let backlog = zone.rows.first().and_then(|own| own.row.attributes().get("&backlog"));
        matches!(backlog, Some(Value::Bytes(notices)) if notices.len() > 8 * 16 + 16)
    })
    .await;
    for length in (0..1000).rev() {
        if table.set("filler", Value::text(&"x".repeat(length))).await.is_ok() {
            break;
        }
    }
    let mut workers = Vec::new();
    for number in 0..8 {
        workers.push(serve(number).await.unwrap());
    }
}

#[tokio::test]
async fn a_new_publisher_reaches_a_queue_group_in_another_region() {
    let nodes = members(2, |at, builder| builder.region(["/us/a", "/eu/b"][at])).await;
    let mut worker = nodes[1].topic("jobs").subscribe_queue("a").await.unwrap();
    wait_until("the queue is known", async || nodes[0].topic("&queues").has_subscribers().await)
        .await;
    // The rows of a new fleet change so often that a publisher would look again by chance.
    sleep(Duration::from_secs(6)).await;
    for number in 0..5 {
        let builder = Node::builder().region("/us/a").seeds([nodes[0].local_addr()]);
        let publisher = builder.start().await.unwrap();
        patiently(publisher.wait_for_members(3)).await.unwrap();
        publisher.wait_until_synchronized().await.unwrap();
        publisher.topic("jobs").publish(vec![number]).await.unwrap();
        publisher.close_within(HANG_LIMIT).await.unwrap();
        assert_eq!(worker.try_next().map(|job| job.payload[0]), Some(number));
    }
}

#[tokio::test]
async fn a_new_worker_is_reachable_at_once_and_its_publisher_learns_each_outcome() {
    let nodes = members(3, |_, builder| builder).await;
    for name in ["a", "b", "c"] {
        let mut worker = nodes[1].topic(name).subscribe_queue("g").repeats(1).await.unwrap();
        tokio::spawn(async move {
            while let Some(job) = worker.next().await {
                match (&*job.payload, job.again) {
                    (b"fail", _) => job.fail("no"),
                    (b"poison", _) | (b"once", false) => job.abandon(),
                    _ => (),
                }
            }
        });
        let topic = nodes[2].topic(name);
        for payload in ["fine", "fail", "poison", "once"] {
            topic.publish(payload).await.unwrap();
        }
        let counts = patiently(topic.wait_for_jobs()).await.unwrap();
        assert_eq!((counts.done, counts.failed, counts.lost), (2, 1, 1));
    }
}
