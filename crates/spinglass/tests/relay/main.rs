//! Members that reach others only through a relay, on real sockets.

mod evil;
mod papers;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use spinglass::{
    Builder, Event, GroupKeys, MemberId, Node, PathChoice, PolicyFile, RelayError, SigningKey,
    StartError, Store, StoreOptions, Value, VotingRole, ZonePath,
};
use spinglass_core::Call;
use spinglass_core::Reject;
use spinglass_core::record::Entry;
use spinglass_relay::{Door, Doorkeeper, Guard, Limits, Refusal, Relay, Settings, Watch};
use spinglass_sim::replay::replay;
use spinglass_testbed::{observe, patiently, wait_until};
use tokio::task::JoinSet;

use papers::{Papers, Tls};

/// The shared secret that encrypts the test members' traffic and admits them to the relay.
const GROUP: [u8; 32] = [7; 32];

/// A relay on loopback. It stops when this is dropped.
struct Running {
    url: String,
    watch: Watch,
    keeper: Doorkeeper,
    task: JoinSet<()>,
}

impl Running {
    async fn start(listen: &str, tls: &Tls, guard: Guard, limits: Limits) -> Self {
        let listen = listen.parse().expect("valid listen address");
        let settings = Settings {
            listen,
            public: None,
            ports: None,
            door: Door { tls: tls.server(), guard },
            limits,
        };
        let (relay, keeper) = Relay::bind(settings).await.expect("the relay binds");
        let (url, watch) = (format!("wss://{}", relay.local_addr()), relay.watch());
        let mut task = JoinSet::new();
        task.spawn(async { relay.run().await.expect("node is up") });
        Self { url, watch, keeper, task }
    }

    async fn for_group(tls: &Tls) -> Self {
        let guard = Guard::Keys(GroupKeys::from_key(GROUP).relay_keys());
        Self::start("127.0.0.1:0", tls, guard, Limits::default()).await
    }

    /// Stops the relay, and starts another one at its address, which knows no members.
    async fn replace(mut self, tls: &Tls) -> Self {
        self.task.shutdown().await;
        let guard = Guard::Keys(GroupKeys::from_key(GROUP).relay_keys());
        let listen = self.url.trim_start_matches("wss://");
        Self::start(listen, tls, guard, Limits::default()).await
    }
}

fn member() -> Builder {
    let builder = Node::builder().group_key(GroupKeys::from_key(GROUP)).region("/usa");
    builder.datagram_bytes(1200)
}

fn relayed(relay: &Running, tls: &Tls) -> Builder {
    auto(relay, tls).path(PathChoice::Relay)
}

fn auto(relay: &Running, tls: &Tls) -> Builder {
    member().relay(&relay.url).relay_trust_file(tls.certificate())
}

/// Publishes `count` numbered messages from each node, and asserts that all other nodes receive
/// them in order.
async fn talk(nodes: &[&Node], count: u32) {
    let mut subscriptions: Vec<_> =
        nodes.iter().map(|node| node.group("news").subscribe()).collect();
    for node in nodes {
        node.stats().await;
    }
    let publish = async {
        for number in 0..count {
            for node in nodes {
                let text = number.to_string();
                node.group("news").publish(text).await.expect("publish succeeds");
            }
            if number % 16 == 0 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        }
    };
    let receive = async {
        for (node, subscription) in nodes.iter().zip(&mut subscriptions) {
            let mut next = BTreeMap::<MemberId, u32>::new();
            let mut left = (nodes.len() - 1) as u32 * count;
            while left > 0 {
                match subscription.next().await {
                    Some(Event::Message(message)) => {
                        let next = next.entry(message.stream.sender).or_default();
                        assert_eq!(message.payload, next.to_string(), "at {}", node.id());
                        *next += 1;
                        left -= 1;
                    }
                    Some(Event::MemberUp(_) | Event::MemberDown { .. }) => (),
                    other => panic!("{other:?} at {}", node.id()),
                }
            }
        }
    };
    patiently(async { tokio::join!(publish, receive) }).await;
}

/// Sets a table attribute at each node, and waits until every node sees all of them.
async fn set_and_see(nodes: &[&Node]) {
    let region = ZonePath::parse("/usa").expect("valid zone path");
    for (number, node) in (0..).zip(nodes) {
        node.table().set("load", number).await.expect("node is up");
    }
    for node in nodes {
        let mut table = node.table();
        let seen = async {
            loop {
                let zone = table.zone(&region).await.expect("node is up");
                let loads = zone.rows.iter().filter_map(|row| row.row.attributes().get("load"));
                let mut loads: Vec<_> = loads.filter_map(Value::as_int).collect();
                loads.sort_unstable();
                if loads == (0..nodes.len() as i64).collect::<Vec<_>>() {
                    break;
                }
                table.changed().await.expect("node is up");
            }
        };
        patiently(seen).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_behind_a_relay_exchanges_messages_and_attributes_with_direct_members() {
    let tls = Tls::new("like-others");
    let relay = Running::for_group(&tls).await;
    let loss = |builder: Builder, seed| builder.drop_probability(0.05, seed);
    let first = loss(member(), 1).start().await.expect("node starts");
    let seeds = [first.local_addr()];
    let mut direct = vec![first];
    for seed in 2..=4 {
        direct.push(loss(member().seeds(seeds), seed).start().await.expect("node starts"));
    }
    let inside = loss(relayed(&relay, &tls).seeds(seeds), 5).start().await.expect("node starts");
    let nodes: Vec<_> = direct.iter().chain([&inside]).collect();
    for node in &nodes {
        patiently(node.wait_for_members(5)).await.expect("node is up");
    }
    talk(&nodes, 200).await;
    set_and_see(&nodes).await;
    let seen = direct[0].members().await;
    let record = seen.iter().find(|member| member.id == inside.id()).expect("entry exists");
    assert_eq!(record.address, inside.local_addr(), "which is the relay's port");
    assert!(direct[0].stats().await.runtime.datagrams_direct > 20, "direct datagrams are counted");
    let direct = inside.stats().await.runtime.datagrams_direct;
    assert_eq!(direct, 0, "nothing came to it but by the relay");
    let counters = relay.watch.counters();
    assert_eq!((counters.admitted, counters.ended, counters.refused), (1, 0, 0));
    assert!(counters.datagrams_in > 20 && counters.datagrams_out > 20, "{counters:?}");
    assert_eq!((counters.foreign, counters.barred), (0, 0), "{counters:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_client_reads_a_large_value_over_a_connection_through_a_relay() {
    let tls = Tls::new("connection");
    let relay = Running::for_group(&tls).await;
    let server = member().start().await.expect("node starts");
    let store = Store::with_options(&server, StoreOptions::default().expect(1));
    let value = vec![7; 1_000_000];
    patiently(store.set("large", value.clone(), None)).await.expect("write succeeds");
    let inside =
        relayed(&relay, &tls).seeds([server.local_addr()]).start().await.expect("node starts");
    let client = Store::with_options(&inside, StoreOptions::default().role(VotingRole::Client));
    patiently(client.get("small")).await.expect("read succeeds");
    let before = server.stats().await.protocol.packets_published;
    let entry = patiently(client.get("large")).await.expect("read succeeds");
    assert!(entry.expect("entry exists").value == value);
    let published = server.stats().await.protocol.packets_published - before;
    assert!(published < 400, "the value has come on a topic, in {published} packets");
    assert_eq!(inside.stats().await.runtime.datagrams_direct, 0);
}

/// Waits until a member's address meets a condition.
async fn is_at(node: &Node, fits: impl Fn(SocketAddr) -> bool) {
    wait_until("it is reached elsewhere", async || fits(observe(node.local_addr()))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_reconnects_to_its_relay_keeps_its_address_or_announces_a_new_one() {
    let tls = Tls::new("comes-back");
    let relay = Running::for_group(&tls).await;
    let first = member().start().await.expect("node starts");
    let seeds = [first.local_addr()];
    let second = member().seeds(seeds).start().await.expect("node starts");
    let inside = relayed(&relay, &tls).seeds(seeds).start().await.expect("node starts");
    let nodes = [&first, &second, &inside];
    for node in nodes {
        patiently(node.wait_for_members(3)).await.expect("node is up");
    }
    talk(&nodes, 20).await;
    let before = inside.local_addr();
    let relay = relay.replace(&tls).await;
    wait_until("it connects again", async || relay.watch.counters().admitted > 0).await;
    assert_eq!(inside.local_addr(), before, "it has its port again");
    talk(&nodes, 20).await;
    // Now another socket takes the port before the member comes back.
    let mut relay = relay;
    relay.task.shutdown().await;
    let squat = async {
        loop {
            // The relay's tasks end one by one.
            match tokio::net::UdpSocket::bind(before).await {
                Ok(squatter) => break squatter,
                Err(_) => tokio::time::sleep(Duration::from_millis(5)).await,
            }
        }
    };
    let squatter = patiently(squat).await;
    let relay = relay.replace(&tls).await;
    is_at(&inside, |address| address != before).await;
    talk(&nodes, 20).await;
    set_and_see(&nodes).await;
    for node in [&first, &second] {
        let seen = async {
            loop {
                let members = node.members().await;
                let there = members.iter().find(|member| member.id == inside.id());
                if there.is_some_and(|member| member.address == inside.local_addr()) {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        patiently(seen).await;
    }
    assert!(inside.stats().await.relay.connections >= 3);
    assert!(relay.watch.counters().admitted >= 1);
    drop(squatter);
}

#[tokio::test]
async fn certificates_and_rules_decide_who_may_use_a_relay() {
    let tls = Tls::new("rules");
    let papers = Papers::new("relay-rules");
    let policy = "[[rule]]\nwho = \"spiffe://example.org/usa/ithaca/n1\"\n\
                  allow = [\"door relay\"]\n";
    let policy = PolicyFile::parse(policy, Path::new("policy.toml")).expect("valid policy");
    let guard =
        Guard::Certified { verifier: papers.verifier(), policy: Some(policy.policy().clone()) };
    let relay = Running::start("127.0.0.1:0", &tls, guard, Limits::default()).await;
    let with_relay =
        |builder: Builder| builder.relay(&relay.url).relay_trust_file(tls.certificate()).start();
    let inside = with_relay(papers.member("/usa/ithaca/n1")).await.expect("a rule lets it in");
    let others = Papers::new("relay-others");
    let refused = |error: StartError| match error {
        StartError::Relay(RelayError::Refused { refusal, .. }) => refusal,
        other => panic!("{other}"),
    };
    let error = with_relay(papers.member("/usa/ithaca/n2")).await.expect_err("no rule");
    assert_eq!(refused(error), Refusal::Denied);
    let error = with_relay(others.member("/usa/ithaca/n1")).await.expect_err("of others");
    assert_eq!(refused(error), Refusal::Unproven);
    let error = with_relay(Node::builder()).await.expect_err("no certificate");
    assert_eq!(refused(error), Refusal::Unproven);
    let outside = papers.member("/usa/ithaca/n3").seeds([inside.local_addr()]);
    let outside = outside.start().await.expect("node starts");
    for node in [&inside, &outside] {
        patiently(node.wait_for_members(2)).await.expect("node is up");
    }
    talk(&[&inside, &outside], 10).await;
    assert_eq!(relay.watch.counters().refused, 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revoked_member_reconnects_to_the_relay_with_a_renewed_certificate() {
    let tls = Tls::new("renewed");
    let papers = Papers::new("relay-renewed");
    let guard = Guard::Certified { verifier: papers.verifier(), policy: None };
    let relay = Running::start("127.0.0.1:0", &tls, guard, Limits::default()).await;
    let key = SigningKey::generate();
    let inside = papers.member_with("/usa/n1", &key);
    let inside = inside.relay(&relay.url).relay_trust_file(tls.certificate());
    let inside = inside.path(PathChoice::Relay).start().await.expect("the relay admits the node");
    let address = inside.local_addr();
    let mut verifier = papers.verifier();
    verifier.add_revocations(papers.revoke("/usa/n1")).expect("the revocation list fits");
    // A file that can't be used raises an alarm, which ends when a good one has been read.
    let is_raised = || inside.alarms().iter().any(|alarm| alarm.kind == "security_files");
    std::fs::write(papers.certificate("/usa/n1"), "no certificate").expect("file is writable");
    wait_until("the invalid file is reported", async || is_raised()).await;
    let _ = papers.member_with("/usa/n1", &key);
    wait_until("the new file is read", async || !is_raised()).await;
    let guard = Guard::Certified { verifier, policy: None };
    relay.keeper.change(Door { tls: tls.server(), guard });
    wait_until("it is back", async || relay.watch.counters().admitted >= 2).await;
    assert_eq!((relay.watch.counters().refused, inside.local_addr()), (0, address));
}

#[tokio::test]
async fn an_unreachable_or_untrusted_relay_is_detected_at_start() {
    let tls = Tls::new("trust");
    let relay = Running::for_group(&tls).await;
    let start = |url: &str, trust: &Tls| member().relay(url).relay_trust_file(trust.certificate());
    let error = start("relay.example.org", &tls).start().await.expect_err("no URL");
    assert!(matches!(error, StartError::RelayUrl(_)), "{error}");
    let others = Tls::new("trust-others");
    let error = start(&relay.url, &others).start().await.expect_err("another root").to_string();
    assert!(error.contains("TLS failed"), "{error}");
    let error = Node::builder().relay("wss://192.0.2.1").start().await.expect_err("no key");
    assert!(matches!(error, StartError::NoGroupKeyForRelay), "{error}");
    let elsewhere = std::net::TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let url = format!("wss://{}", elsewhere.local_addr().expect("the listener is bound"));
    drop(elsewhere);
    let always = start(&url, &tls).path(PathChoice::Relay).start().await;
    let error = always.expect_err("nobody there").to_string();
    assert!(error.contains("cannot reach"), "{error}");
    // A member that may have a direct path starts without the relay.
    let auto = start(&url, &tls).start().await.expect("node starts");
    let late = Guard::Keys(GroupKeys::from_key(GROUP).relay_keys());
    let listen = url.trim_start_matches("wss://");
    let late = Running::start(listen, &tls, late, Limits::default()).await;
    // It is alone, so no member confirms a direct path: it uses the relay once that is there.
    let before = auto.local_addr();
    is_at(&auto, |address| address != before).await;
    assert_eq!(late.watch.counters().admitted, 1);
    let stranger = Node::builder().group_key(GroupKeys::from_key([8; 32]));
    let stranger = stranger.relay(&relay.url).relay_trust_file(tls.certificate());
    let error = stranger.start().await.expect_err("of another group").to_string();
    assert!(error.contains("did not believe"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn datagrams_that_a_relay_alters_replays_or_forges_are_rejected() {
    let tls = Tls::new("evil");
    let evil = evil::Evil::start(&tls).await;
    let first = member().start().await.expect("node starts");
    let seeds = [first.local_addr()];
    let second = member().seeds(seeds).start().await.expect("node starts");
    let inside = member().relay(&evil.url).relay_trust_file(tls.certificate()).seeds(seeds);
    let inside = inside.path(PathChoice::Relay);
    let inside = inside.start().await.expect("the relay lets in everybody");
    let nodes = [&first, &second, &inside];
    for node in nodes {
        patiently(node.wait_for_members(3)).await.expect("node is up");
    }
    // Checks that each message comes once, whole, in order, and from its true sender.
    talk(&nodes, 200).await;
    set_and_see(&nodes).await;
    for node in nodes {
        assert_eq!(node.member_count(), 3);
    }
    for node in [&first, &inside] {
        let stats = node.stats().await.protocol;
        for kind in [Reject::Unsealed, Reject::Replayed, Reject::UnknownBoot] {
            assert!(stats.rejected(kind) > 0, "{kind} at {}: {stats:?}", node.id());
        }
        assert_eq!(stats.rejected(Reject::Forged), 0, "no signature had to be the judge");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directly_reachable_member_leaves_its_relay() {
    let tls = Tls::new("leaves");
    let relay = Running::for_group(&tls).await;
    let first = member().start().await.expect("node starts");
    let seeds = [first.local_addr()];
    let second = member().seeds(seeds).start().await.expect("node starts");
    let recording = tls.certificate().with_extension("rec");
    let inside = auto(&relay, &tls).seeds(seeds).record(&recording);
    let inside = inside.start().await.expect("node starts");
    let by_relay = inside.local_addr();
    let nodes = [&first, &second, &inside];
    for node in nodes {
        patiently(node.wait_for_members(3)).await.expect("node is up");
    }
    talk(&nodes, 20).await;
    is_at(&inside, |address| address != by_relay).await;
    talk(&nodes, 20).await;
    // The member no longer needs the relay.
    drop(relay);
    talk(&nodes, 20).await;
    set_and_see(&nodes).await;
    inside.close().await.expect("everything is sent");
    let written = async {
        let mut before = 0;
        loop {
            // A separate thread writes the recording.
            let recording = std::fs::read(&recording).expect("the recording exists");
            let has_left = entries(&recording)
                .any(|entry| matches!(entry, Entry::Call { call: Call::Leave, .. }));
            if has_left && recording.len() == before {
                break recording;
            }
            before = recording.len();
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    replays(&patiently(written).await);
    // A member that is set to be direct does not use the relay.
    let relay = Running::for_group(&tls).await;
    let direct = auto(&relay, &tls).path(PathChoice::Direct).start().await.expect("node starts");
    assert_eq!(direct.stats().await.relay.connections, 0);
    assert_eq!(relay.watch.counters().connections, 0, "it is not even asked");
}

/// Reads the entries written so far to a node's replay recording.
fn entries(mut rest: &[u8]) -> impl Iterator<Item = Entry<'_>> {
    std::iter::from_fn(move || {
        let (entry, length) = Entry::decode(rest).ok()?;
        rest = &rest[length..];
        Some(entry)
    })
}

/// Checks that a recording contains the probes and the switch between relayed and direct paths, and
/// that it replays identically.
fn replays(recording: &[u8]) {
    let asked = entries(recording)
        .filter(|entry| matches!(entry, Entry::Call { call: Call::AskPath { .. }, .. }))
        .count();
    let moves =
        |entry: &Entry<'_>| matches!(entry, Entry::Call { call: Call::SetAddress { .. }, .. });
    let moved = entries(recording).filter(moves).count();
    assert!(asked >= 2 && moved >= 1, "asked {asked} times, moved {moved} times");
    let report = replay(recording).expect("the replay matches the recording");
    assert!(report.messages > 0, "{report:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_certified_member_switches_from_its_relay_to_a_direct_path() {
    let tls = Tls::new("certified");
    let papers = Papers::new("relay-certified");
    let guard = Guard::Certified { verifier: papers.verifier(), policy: None };
    let relay = Running::start("127.0.0.1:0", &tls, guard, Limits::default()).await;
    let first = papers.member("/usa/n1").start().await.expect("node starts");
    let seeds = [first.local_addr()];
    let second = papers.member("/usa/n2").seeds(seeds).start().await.expect("node starts");
    let inside = papers.member("/usa/n3").seeds(seeds);
    let inside = inside.relay(&relay.url).relay_trust_file(tls.certificate());
    let inside = inside.start().await.expect("the relay accepts the certificate");
    let by_relay = inside.local_addr();
    let nodes = [&first, &second, &inside];
    for node in nodes {
        patiently(node.wait_for_members(3)).await.expect("node is up");
    }
    is_at(&inside, |address| address != by_relay).await;
    talk(&nodes, 20).await;
}
