//! Members on real sockets: tests the wiring. The tests of the protocols are in the core and in the
//! simulator.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use spinglass::{
    Builder, Config, Event, GroupKeys, Node, ReplyPorts, Seen, SigningKey, StartError, Subscription,
};
use spinglass_core::Call;
use spinglass_core::Reject;
use spinglass_core::record::Entry;
use spinglass_testbed::{HANG_LIMIT, patiently, wait_until};

use crate::common::{members, next_message, subscribe_to};

/// Subscribes to the topic `news`, and waits until the node's event loop has registered the
/// subscription.
async fn subscribe(node: &Node) -> Subscription {
    subscribe_to(node, "news").await
}

/// Publishes 100 messages from each member, and asserts that every other member receives them in
/// order.
async fn assert_all_to_all_delivery(nodes: &[Node]) {
    let mut subscriptions = Vec::new();
    for node in nodes {
        subscriptions.push(subscribe(node).await);
    }
    for (from, node) in nodes.iter().enumerate() {
        for number in 0..100 {
            node.group("news")
                .publish(format!("{from}: {number}"))
                .await
                .expect("publish succeeds");
        }
        for (_, subscription) in
            subscriptions.iter_mut().enumerate().filter(|(index, _)| *index != from)
        {
            for number in 0..100 {
                assert_eq!(next_message(subscription).await, format!("{from}: {number}"));
            }
        }
    }
}

fn file(name: &str) -> PathBuf {
    spinglass_testbed::scratch(format!("members-{name}"))
}

#[tokio::test]
async fn members_exchange_messages_over_multicast_trees() {
    let nodes = members(3, |_, builder| builder).await;
    assert_all_to_all_delivery(&nodes).await;
    assert_eq!(nodes[0].members().await.len(), 3);
    assert!(nodes[0].stats().await.protocol.messages_delivered >= 200);
}

/// A background sender that floods members with forged datagrams, until it is dropped or has sent
/// them all.
struct Flood(Arc<AtomicBool>);

impl Flood {
    fn of(members: &[Node]) -> Self {
        let ceases = Arc::new(AtomicBool::new(false));
        let flood = Self(Arc::clone(&ceases));
        let to: Vec<SocketAddr> = members.iter().map(Node::local_addr).collect();
        std::thread::spawn(move || {
            let socket = UdpSocket::bind("127.0.0.1:0").expect("a port is free");
            // A short header of an unknown boot, followed by bytes that can't be opened.
            let mut datagram = [0x5a; 200];
            datagram[..2].copy_from_slice(&[1, 0]);
            for number in 0..2_000_000_u32 {
                datagram[10..14].copy_from_slice(&number.to_le_bytes());
                if ceases.load(Ordering::Relaxed) {
                    break;
                }
                for to in &to {
                    // A flood is meant to fill the buffer.
                    let _ = socket.send_to(&datagram, to);
                }
            }
        });
        flood
    }
}

impl Drop for Flood {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[tokio::test]
async fn members_exchange_messages_during_a_datagram_flood() {
    let nodes = members(3, |_, builder| builder).await;
    let flood = Flood::of(&nodes);
    // Each member notices the flood, and has replies sent to another port.
    for node in &nodes {
        wait_until("it sends replies", async || node.stats().await.runtime.reply_datagrams > 0)
            .await;
    }
    assert_all_to_all_delivery(&nodes).await;
    drop(flood);
    let refused = nodes[0].stats().await.protocol.rejected(Reject::UnknownBoot);
    assert!(refused > 1000, "{refused} datagrams of a flood were refused");
}

#[tokio::test]
async fn replies_arrive_on_separate_ports_if_configured() {
    let ports = |index| if index == 0 { ReplyPorts::Always } else { ReplyPorts::Never };
    let nodes = members(3, |index, builder| builder.reply_ports(ports(index))).await;
    assert_all_to_all_delivery(&nodes).await;
    wait_until("it sends replies", async || nodes[0].stats().await.runtime.reply_datagrams > 0)
        .await;
    assert_eq!(nodes[1].stats().await.runtime.reply_datagrams, 0);
}

#[tokio::test]
async fn members_exchange_messages_over_ip_multicast() {
    // A port that nothing else has keeps this test's group to itself.
    let free = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let group = SocketAddrV4::new(Ipv4Addr::new(239, 192, 77, 11), free);
    let nodes = members(3, |_, builder| builder.multicast(group, Ipv4Addr::LOCALHOST)).await;
    assert_all_to_all_delivery(&nodes).await;
    assert!(nodes[0].stats().await.runtime.receives > 0);
}

#[tokio::test]
async fn members_exchange_messages_despite_packet_loss() {
    let lossy = |index, builder: Builder| builder.drop_probability(0.2, index as u64);
    let nodes = members(3, lossy).await;
    assert_all_to_all_delivery(&nodes).await;
    assert!(nodes[1].stats().await.runtime.dropped_on_purpose > 0);
}

#[tokio::test]
async fn a_member_reports_traffic_counters_per_topic() {
    let nodes = members(3, |_, builder| builder).await;
    let mut subscription = subscribe(&nodes[2]).await;
    for _ in 0..5 {
        nodes[0].group("news").publish(vec![7; 100]).await.unwrap();
        next_message(&mut subscription).await;
    }
    let sent = nodes[0].topics().await;
    let sent = sent.iter().find(|topic| topic.text.as_deref() == Some("news")).unwrap();
    assert_eq!((sent.tally.messages_published, sent.tally.bytes_published), (5, 500));
    let received = nodes[2].topics().await;
    let received = received.iter().find(|topic| topic.id == sent.id).unwrap().tally;
    assert!(
        received.subscribed && received.streams == 1 && received.packets_lost == 0,
        "{received:?}"
    );
    assert_eq!((received.messages_delivered, received.bytes_delivered), (5, 500));
    assert!(received.packets_received > 0 && received.bytes_received > 500);
}

#[tokio::test]
async fn only_the_latest_caller_of_follow_messages_receives_message_trace_events() {
    let nodes = members(3, |_, builder| builder).await;
    let mut subscription = subscribe(&nodes[2]).await;
    let mut before = nodes[2].follow_messages(NonZeroU32::MIN).await.unwrap();
    let mut sightings = nodes[2].follow_messages(NonZeroU32::MIN).await.unwrap();
    assert_eq!(before.next().await, None, "another has asked");
    let started = SystemTime::now();
    nodes[0].group("news").publish(vec![7; 100]).await.unwrap();
    next_message(&mut subscription).await;
    let (came, delivered) = (sightings.next().await.unwrap(), sightings.next().await.unwrap());
    assert!(matches!(came.seen, Seen::Received { .. }), "{came:?}");
    assert!(matches!(delivered.seen, Seen::Delivered { bytes: 100, .. }), "{delivered:?}");
    assert_eq!((came.stream.sender, came.topic.as_deref()), (nodes[0].id(), Some("news")));
    let late = came.time.duration_since(started).unwrap_or_default();
    assert!(late < HANG_LIMIT && came.time >= started - Duration::from_secs(1));
    // Sightings that are not read are counted, and delay nothing.
    for _ in 0..6_000 {
        nodes[0].group("news").publish(vec![7; 1_000]).await.unwrap();
        next_message(&mut subscription).await;
    }
    assert!(nodes[2].stats().await.runtime.sightings_missed > 0);
    drop(sightings);
    let missed = nodes[2].stats().await.runtime.sightings_missed;
    for _ in 0..100 {
        nodes[0].group("news").publish(vec![7; 1_000]).await.unwrap();
        next_message(&mut subscription).await;
    }
    assert_eq!(nodes[2].stats().await.runtime.sightings_missed, missed, "nobody asks any more");
}

#[tokio::test]
async fn a_message_of_the_largest_size_arrives_whole() {
    let nodes = members(3, |_, builder| builder).await;
    let mut subscription = subscribe(&nodes[2]).await;
    let message: Bytes = (0..16_u32 << 20).map(|at| (at ^ at >> 8 ^ at >> 16) as u8).collect();
    nodes[0].group("news").publish(message.clone()).await.unwrap();
    assert!(next_message(&mut subscription).await == message);
    let too_large = nodes[0].group("news").publish(vec![0; (16 << 20) + 1]).await;
    assert!(too_large.unwrap_err().to_string().contains("split it"));
}

#[tokio::test]
async fn a_publisher_that_exceeds_its_rate_limit_waits_and_loses_no_message() {
    let mut config = Config::lan();
    config.multicast.send_queue_bytes = 10_000;
    let paced = |_, builder: Builder| builder.config(config.clone()).pace(1_000_000, 10_000);
    let nodes = members(2, paced).await;
    let mut subscription = subscribe(&nodes[1]).await;
    let group = nodes[0].group("news");
    let publish = async {
        for number in 0..20_000_u32 {
            group.publish(number.to_string()).await.expect("publish succeeds");
        }
        group.flush().await.expect("node is up");
    };
    let receive = async {
        for number in 0..20_000_u32 {
            assert_eq!(next_message(&mut subscription).await, number.to_string());
        }
    };
    tokio::join!(publish, receive);
}

#[tokio::test]
async fn a_slow_subscriber_loses_nothing_and_delays_no_other() {
    let few = |index, builder: Builder| match index {
        1 => builder.subscription_limits(10, 1 << 20),
        _ => builder,
    };
    let nodes = members(3, few).await;
    let (mut slow, mut healthy) = (subscribe(&nodes[1]).await, subscribe(&nodes[2]).await);
    for number in 0..1000_u32 {
        nodes[0].group("news").publish(number.to_string()).await.unwrap();
        assert_eq!(next_message(&mut healthy).await, number.to_string());
    }
    // The slow subscriber's node has received everything, too; only the subscriber has not read it.
    wait_until("all is delivered", async || {
        nodes[1].stats().await.protocol.messages_delivered >= 1000
    })
    .await;
    for number in 0..1000_u32 {
        assert_eq!(next_message(&mut slow).await, number.to_string());
    }
    assert!(nodes[1].limit_stats().await.history_calls > 0, "it was slow");
    assert_eq!(nodes[1].stats().await.runtime.messages_lagged, 0);
}

#[tokio::test]
async fn batched_messages_count_individually_against_a_subscriptions_queue_limit() {
    for (events, bytes) in [(50, 1 << 20), (1 << 20, 500)] {
        // Without a history, the messages beyond the limit are dropped.
        let limited = |_, it: Builder| it.history_bytes_max(0).subscription_limits(events, bytes);
        let nodes = members(2, limited).await;
        let mut slow = subscribe(&nodes[1]).await;
        nodes[0].group("news").publish("first").await.unwrap();
        next_message(&mut slow).await;
        for batches in 1..=10 {
            for _ in 0..8 {
                nodes[0].group("news").try_publish("ten bytes.").unwrap();
            }
            patiently(async {
                while nodes[1].stats().await.protocol.messages_delivered <= 8 * batches {
                    tokio::task::yield_now().await;
                }
            })
            .await;
        }
        let mut read = Vec::new();
        let kept = slow.next_batch(&mut read).await as u64 - 1;
        // A message in a batch counts a byte more.
        assert!((45..=50).contains(&kept), "{read:?}");
        assert!(matches!(read.last(), Some(Event::Lagged(it)) if it.messages == 80 - kept));
    }
}

#[tokio::test]
async fn a_restart_keeps_the_id_and_increases_the_incarnation() {
    let state = file("state");
    let key = || SigningKey::from_seed([7; 32]);
    let start = || Node::builder().signing_key(key()).state_file(&state).start();
    let first = start().await.unwrap();
    let (id, incarnation) = (first.id(), first.incarnation());
    first.close().await.unwrap();
    let second = start().await.unwrap();
    assert_eq!(second.id(), id);
    assert!(second.incarnation() > incarnation);
    std::fs::remove_file(&state).unwrap();
}

#[tokio::test]
async fn close_sends_queued_messages_before_leaving() {
    let mut nodes = members(2, |_, builder| builder).await;
    let mut subscription = subscribe(&nodes[1]).await;
    let sender = nodes.remove(0);
    let (id, group) = (sender.id(), sender.group("news"));
    for number in 0..1000 {
        group.publish(number.to_string()).await.unwrap();
    }
    patiently(sender.close()).await.unwrap();
    for number in 0..1000 {
        assert_eq!(next_message(&mut subscription).await, number.to_string());
    }
    let gone = loop {
        if let Event::MemberDown { id, .. } = patiently(subscription.next()).await.unwrap() {
            break id;
        }
    };
    assert_eq!(gone, id);
    assert!(group.publish("too late").await.is_err());
    assert_eq!(group.subscribe().next().await, None);
}

/// A subscription that is created while the node shuts down ends instead of waiting forever.
#[tokio::test]
async fn a_subscription_to_a_dropped_node_ends() {
    let nodes = members(1, |_, builder| builder).await;
    let (news, all) = (nodes[0].group("news"), nodes[0].groups("#").expect("valid pattern"));
    drop(nodes);
    // The node's task has not run since.
    let (mut by_name, mut by_pattern) = (news.subscribe(), all.subscribe());
    assert_eq!(patiently(by_name.next()).await, None);
    assert_eq!(patiently(by_pattern.next()).await, None);
}

/// Each concurrent call of `leave` returns only after the node has released its port.
#[tokio::test]
async fn concurrent_leave_calls_all_wait_until_the_nodes_port_is_free() {
    let nodes = members(1, |_, builder| builder).await;
    nodes[0].group("news").publish("the last").await.expect("publish succeeds");
    let leaves = async || {
        nodes[0].leave(HANG_LIMIT).await.expect("everything is sent");
        UdpSocket::bind(nodes[0].local_addr()).is_ok()
    };
    assert_eq!(patiently(async { tokio::join!(leaves(), leaves()) }).await, (true, true));
}

#[tokio::test]
async fn datagrams_without_the_group_key_are_rejected_without_a_reply() {
    let nodes = members(2, |_, builder| builder).await;
    let seeds = [nodes[0].local_addr()];
    let foreign = Node::builder().group_key(GroupKeys::generate()).seeds(seeds).start();
    let foreign = foreign.await.unwrap();
    let stranger = UdpSocket::bind("127.0.0.1:0").unwrap();
    stranger.set_nonblocking(true).unwrap();
    for length in [0, 1, 16, 60, 100, 1200] {
        stranger.send_to(&vec![1; length], seeds[0]).unwrap();
    }
    // Waits until the node has refused these datagrams and the foreign member's question. By then
    // any answer would have come.
    patiently(async {
        while nodes[0].stats().await.protocol.rejected.iter().sum::<u64>() < 7 {
            tokio::task::yield_now().await;
        }
    })
    .await;
    assert_eq!(nodes[0].member_count(), 2);
    assert_eq!(foreign.member_count(), 1);
    let answer = stranger.recv_from(&mut [0; 2000]).unwrap_err();
    assert_eq!(answer.kind(), std::io::ErrorKind::WouldBlock);
    assert_eq!(foreign.stats().await.protocol.datagrams_received, 0);
}

#[tokio::test]
async fn a_nodes_recording_contains_its_start_delivered_messages_and_departure() {
    let path = file("recording");
    let record = |index, builder: Builder| match index {
        0 => builder.record(&path),
        _ => builder,
    };
    let mut nodes = members(2, record).await;
    let mut subscription = subscribe(&nodes[0]).await;
    nodes[1].group("news").publish("to be remembered").await.unwrap();
    next_message(&mut subscription).await;
    nodes.remove(0).close().await.unwrap();
    let bytes = std::fs::read(&path).unwrap();
    let mut rest = bytes.as_slice();
    let mut entries = Vec::new();
    while !rest.is_empty() {
        let (entry, length) = Entry::decode(rest).unwrap();
        entries.push(entry);
        rest = &rest[length..];
    }
    assert!(entries.iter().any(|entry| matches!(entry, Entry::Beginnings(_))));
    assert!(entries.iter().any(|entry| matches!(entry, Entry::Call { call: Call::Leave, .. })));
    let is_the_message = |entry: &Entry<'_>| match entry {
        Entry::Event { event: spinglass_core::Event::Message(message) } => {
            message.payload == "to be remembered"
        }
        _ => false,
    };
    assert!(entries.iter().any(is_the_message));
    std::fs::remove_file(&path).unwrap();
}

#[tokio::test]
async fn a_node_with_an_invalid_configuration_fails_to_start() {
    let any: SocketAddr = "0.0.0.0:0".parse().unwrap();
    let refused = Node::builder().bind(any).start().await.unwrap_err();
    assert!(matches!(refused, StartError::NoGroupKey(_)), "{refused}");
    assert!(refused.to_string().contains("spinglass keygen"));
    let keyed = || Node::builder().group_key(GroupKeys::generate());
    let refused = keyed().bind(any).start().await.unwrap_err();
    assert!(matches!(refused, StartError::NothingToAdvertise(_)), "{refused}");
    let node = Node::builder().start().await.unwrap();
    let refused = Node::builder().bind(node.local_addr()).start().await.unwrap_err();
    assert!(matches!(refused, StartError::AddressInUse(_)), "{refused}");
    let refused = Node::builder().datagram_bytes(70_000).start().await.unwrap_err();
    assert!(matches!(refused, StartError::Config(_)), "{refused}");
    let refused = Node::builder().drop_probability(2.0, 0).start().await.unwrap_err();
    assert!(matches!(refused, StartError::DropProbability(_)), "{refused}");
    // The same is found without a start.
    let refused = Node::builder().datagram_bytes(70_000).check().unwrap_err();
    assert!(matches!(refused, StartError::Config(_)), "{refused}");
    let refused = Node::builder().drop_probability(2.0, 0).check().unwrap_err();
    assert!(matches!(refused, StartError::DropProbability(_)), "{refused}");
    assert!(Node::builder().check().is_ok());
}

/// Checks that a member counts its traffic with each peer, and that it receives nothing while fault
/// injection drops all its datagrams.
#[tokio::test]
async fn traffic_is_counted_per_peer_and_excludes_dropped_datagrams() {
    let nodes = members(2, |_, builder| builder).await;
    let [first, second] = &nodes[..] else { panic!("two") };
    let to_first = async || {
        let traffic = second.traffic().await.into_iter();
        let mut there = traffic.filter(|traffic| traffic.address == first.local_addr());
        there.next().expect("the peer has a traffic entry")
    };
    assert!(to_first().await.sent_bytes > 0 && to_first().await.heard.is_some());
    assert!(matches!(second.drop_packets(1.5, 1), Err(StartError::DropProbability(_))));
    second.drop_packets(1.0, 1).expect("valid probability");
    let deaf = to_first().await.received_bytes;
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert_eq!(to_first().await.received_bytes, deaf, "what is dropped is not counted");
    second.drop_packets(0.0, 1).expect("valid probability");
    wait_until("it receives again", async || to_first().await.received_bytes > deaf).await;
}
