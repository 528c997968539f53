//! Ad hoc nodes as processes: on interfaces of network namespaces, behind a modem, beside a fleet.

mod beside_simulator;

use std::collections::BTreeSet;
use std::fs;
use std::net::UdpSocket;
use std::process::Command;
use std::time::Duration;

use serde_json::Value;
use spinglass::GroupKeys;
use spinglass::adhoc::{AdHoc, Config, Event};
use spinglass_testbed::{HANG_LIMIT, Process, connect, patiently, wait_for};

use crate::machines::fleet::Fleet;
use crate::machines::require::{Need, require};

fn figure(fleet: &Fleet, machine: usize, name: &str) -> Option<u64> {
    serde_json::from_str::<Value>(&fleet.says(machine, "adhoc status --json")).ok()?["figures"]
        [name]
        .as_u64()
}

fn node(fleet: &Fleet, machine: usize, words: &str) -> Process {
    let node = fleet.start(machine, fleet.ours(machine, &format!("adhoc {words}")));
    let node = node.watched(&format!("the node of machine {machine}"));
    wait_for("the node runs", || figure(fleet, machine, "neighbours").is_some());
    node
}

/// Runs a `spinglass` command on `machine` with `input` on standard input, and returns its standard
/// error.
fn feed(fleet: &Fleet, machine: usize, words: &str, input: &str) -> String {
    let file = fleet.folder.join("input");
    fs::write(&file, input).expect("the file is written");
    let said = fleet
        .ours(machine, words)
        .stdin(fs::File::open(file).expect("the input file opens"))
        .output();
    String::from_utf8_lossy(&said.expect("spinglass runs").stderr).into()
}

/// Returns the test messages that `machine` has received: the lines of its log that start with
/// `fix`, without that prefix.
fn fixes(fleet: &Fleet, machine: usize) -> Vec<String> {
    fleet
        .log(machine)
        .lines()
        .filter_map(|line| line.strip_prefix("fix "))
        .map(Into::into)
        .collect()
}

#[test]
fn an_adhoc_node_forwards_stored_messages_when_a_lost_interface_returns() {
    for (name, way) in
        [("air", ""), ("air4", "--multicast 239.255.77.12"), ("air6", "--multicast ff02::7712")]
    {
        let Some(fleet) = Fleet::new(name, 3) else { return };
        let ipv6 = Need::Other("IPv6", fs::exists("/proc/net/if_inet6").unwrap());
        if name == "air6" && !require(&[ipv6]) {
            return;
        }
        let end = |at| fleet.namespace(at).interface("wlan0").address(&format!("10.89.0.{at}"));
        let plug = || connect(&end(2), &end(3));
        plug();
        let [first, _second, _third] = [(1, "eth0"), (2, "eth0 --interface wlan0"), (3, "wlan0")]
            .map(|(machine, names)| {
                node(&fleet, machine, &format!("--key key {way} --interface {names}"))
            });
        let _reader = fleet.start(3, fleet.ours(3, "adhoc sub positions/#"));
        assert_eq!(feed(&fleet, 1, "adhoc pub positions/a", "fix 1\n"), "");
        wait_for("it takes two hops", || fixes(&fleet, 3) == ["1"]);
        fleet.namespace(2).ip("link delete wlan0");
        feed(&fleet, 1, "adhoc pub positions/a", "fix 2\nfix 3\n");
        wait_for("the second node has all", || figure(&fleet, 2, "kept_packets") == Some(3));
        drop(first);
        plug();
        wait_for("it brings them over", || fixes(&fleet, 3) == ["1", "2", "3"]);
    }
}

#[test]
fn adhoc_errors_name_their_cause() {
    let Some(fleet) = Fleet::new("troubles", 2) else { return };
    for (words, expected) in [
        ("", "needs --interface"),
        ("--interface eth0", "needs --key"),
        ("--key key --interface wlan9", "wlan9: no such interface"),
        ("--key key --interface eth0 --air 100", "below one frame a second"),
        ("--key key --interface eth0 --multicast 10.88.0.2", "invalid multicast group"),
        ("sub t", "no ad hoc node runs"),
    ] {
        let said = fleet.says(1, &format!("adhoc {words}"));
        assert!(said.contains(expected), "{words}: {said}");
    }
    fleet.keygen("other");
    let _first = node(&fleet, 1, "--key key --interface eth0 --metrics 127.0.0.1:7780");
    let _second = node(&fleet, 2, "--key other --interface eth0");
    assert!(feed(&fleet, 1, "adhoc pub t", &"x".repeat(70_000)).contains("at most 68416 bytes"));
    assert!(feed(&fleet, 1, "adhoc pub t/#", "x").contains("no + or #"));
    wait_for("the key is blamed", || fleet.says(1, "doctor").contains("have another key"));
    assert!(fleet.http(1, "/metrics").1.contains("spinglass_adhoc_datagrams_heard_total 0"));
    // This node may send a datagram before it finds the first one, so it comes after the count.
    assert!(fleet.says(1, "adhoc --key key --interface eth0").contains("runs here already"));
    fleet.namespace(1).ip("link set eth0 down");
    wait_for("the link is blamed", || fleet.says(1, "adhoc status").contains("eth0 fails"));
}

#[test]
fn a_bridge_between_fleet_and_adhoc_network_forwards_each_message_once() {
    let Some(fleet) = Fleet::new("bridge", 2) else { return };
    fleet.keygen("team");
    let _agent = fleet.agent(1, "");
    fleet.wait_for_members(1, 1);
    let _reader = fleet.start(1, fleet.ours(1, "recv #"));
    let words = "--key team --interface eth0 --bridge positions/# --bridge +/a";
    let (bridge, _far) = (node(&fleet, 1, words), node(&fleet, 2, "--key team --interface eth0"));
    let _far_reader = fleet.start(2, fleet.ours(2, "adhoc sub #"));
    wait_for("the bridge is open", || fleet.log(1).contains("the bridge is open"));
    feed(&fleet, 2, "adhoc pub positions/a", "fix air\n");
    wait_for("the fleet has it", || fixes(&fleet, 1) == ["air"]);
    // Topics have no common order, so each message arrives before the next one is published.
    wait_for("the far reader has it", || fixes(&fleet, 2) == ["air"]);
    feed(&fleet, 2, "adhoc pub private", "fix private\n");
    wait_for("the far reader has both", || fixes(&fleet, 2) == ["air", "private"]);
    feed(&fleet, 1, "send positions/a", "fix fleet\n");
    wait_for("the air has it", || fixes(&fleet, 2) == ["air", "private", "fleet"]);
    drop(bridge);
    std::thread::sleep(Duration::from_secs(1));
    let _bridge = node(&fleet, 1, words);
    feed(&fleet, 2, "adhoc pub positions/a", "fix later\n");
    wait_for("a restart repeats nothing", || fixes(&fleet, 1) == ["air", "fleet", "later"]);
    assert_eq!(fixes(&fleet, 2).len(), 4);
}

#[tokio::test]
async fn a_long_message_is_delivered_over_a_lossy_modem_with_200_byte_frames() {
    let modem = UdpSocket::bind("127.0.0.1:0").unwrap();
    modem.set_read_timeout(Some(HANG_LIMIT)).unwrap();
    let [first, second] = [(); 2].map(|()| {
        let builder =
            AdHoc::builder(GroupKeys::from_key([7; 32])).modem(modem.local_addr().unwrap());
        builder.config(Config { frame_bytes: 200, ..Config::default() }).start().unwrap()
    });
    std::thread::spawn(move || {
        let (mut nodes, mut frame, mut count) = (BTreeSet::new(), [0; 200], 0);
        while let Ok((length, from)) = modem.recv_from(&mut frame) {
            nodes.insert(from);
            count += 1;
            for to in nodes.iter().filter(|_| count % 7 > 0) {
                drop(modem.send_to(&frame[..length], to));
            }
        }
    });
    let (mut subscription, text) = (second.subscribe("t").unwrap(), "0123456789".repeat(400));
    first.publish("t", &text).await.unwrap();
    first.flush().await;
    let event = patiently(subscription.next()).await;
    let Some(Event::Message(message)) = event else { panic!("{event:?}") };
    assert_eq!((message.source.origin, message.payload), (first.id(), text.into()));
    assert!(second.stats().packets_repaired > 0);
    drop(second);
    assert_eq!(subscription.next().await, None);
}

#[test]
fn the_adhoc_demo_delivers_more_messages_with_gossip_than_without() {
    let page = spinglass_testbed::scratch("adhoc.html");
    let mut demo = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    let said = demo
        .args(["adhoc", "demo", "--seconds", "20", "--json", "--page"])
        .arg(&page)
        .output()
        .unwrap();
    let runs = &serde_json::from_slice::<Value>(&said.stdout).unwrap()["runs"];
    assert!(runs[0]["mean"].as_f64().unwrap() < runs[1]["mean"].as_f64().unwrap(), "{runs}");
    assert!(fs::read_to_string(&page).unwrap().contains(r#""sent":101"#));
    fs::remove_file(page).unwrap();
}
