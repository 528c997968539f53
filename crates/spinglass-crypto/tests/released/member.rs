//! Tests that a current member accepts traffic captured from a group of the release.

use std::net::SocketAddr;
use std::ops::ControlFlow;

use spinglass_core::crypto::Salt;
use spinglass_core::identity::TrustDomain;
use spinglass_core::table::{Value, ZonePath};
use spinglass_core::{
    Config, Datagram, Driver, Event, Host, Identity, Incarnation, Instant, Node, Now, Pattern,
    Rating, Reject, Security, Start, Transmit,
};
use spinglass_crypto::RealCrypto;
use spinglass_crypto::certificates::{Verifier, chain_of, load_chain};

use super::{capture, member, released};

/// The address of the captured agent whose incoming datagrams are replayed to a member of the
/// current build.
const RECEIVER: &str = "127.0.0.1:7720";

/// A test host that discards outgoing datagrams and collects the delivered events.
#[derive(Default)]
struct Outside(Vec<Event>);

impl Host for Outside {
    fn transmit(&mut self, _: &Transmit, _: &[u8]) -> ControlFlow<()> {
        ControlFlow::Continue(())
    }
    fn deliver(&mut self, event: Event) {
        self.0.push(event);
    }
    fn segments_max(&self) -> usize {
        1
    }
}

/// Replays to a current-build member the datagrams that an agent of the earlier release received,
/// with their original timing.
fn replay(name: &str, config: Config, crypto: RealCrypto) -> (Driver, Vec<Event>) {
    let receiver: SocketAddr = RECEIVER.parse().unwrap();
    let mut datagrams = capture::read(name);
    datagrams.retain(|datagram| datagram.to == receiver);
    // Members of the release gave no later key to this one.
    let is_later =
        |datagram: &capture::Captured| datagram.bytes[0] != 0x41 && datagram.bytes[1] > 0;
    let end = datagrams.iter().position(is_later).unwrap_or(datagrams.len());
    datagrams.truncate(end);
    let begun = datagrams[0].at_us;
    let now = |at_us: u64| Now {
        monotonic: Instant::from_nanos((at_us - begun) * 1000),
        wall_ms: at_us / 1000,
    };
    let identity = Identity {
        incarnation: Incarnation(begun / 1_000_000),
        salt: Salt([9; 16]),
        address: "127.0.0.1:7740".parse().unwrap(),
        region: ZonePath::parse("/usa").unwrap(),
        name: "n4".into(),
    };
    let config = config.check().unwrap();
    let node = Node::new(config, identity, Box::new(crypto), 1, Vec::new(), now(begun)).unwrap();
    let (mut driver, mut outside) = (Driver::new(node), Outside::default());
    let news = driver.topic("news");
    driver.subscribe(now(begun), news, Start::Live).unwrap();
    let pattern = Pattern::new("grid/#").unwrap();
    driver.subscribe_pattern(now(begun), &pattern, Start::Live, Rating::ALL).unwrap();
    let mut due = driver.drain(now(begun), &mut outside);
    for capture::Captured { at_us, from, mut bytes, .. } in datagrams {
        while let Some(at) = due.filter(|due| *due < now(at_us).monotonic) {
            let now = now(begun + at.as_nanos().div_ceil(1000));
            driver.handle_timeout(now);
            due = driver.drain(now, &mut outside);
        }
        driver.handle_datagrams(now(at_us), &mut [Datagram { from, bytes: &mut bytes }]);
        due = driver.drain(now(at_us), &mut outside);
    }
    (driver, outside.0)
}

/// Checks that the member knows the group and has received every message.
fn check(driver: &Driver, events: &[Event]) {
    let messages: Vec<&[u8]> = events
        .iter()
        .filter_map(|event| match event {
            Event::Message(message) => Some(&message.payload[..]),
            _ => None,
        })
        .collect();
    let large = [b'x'; 5000];
    for expected in [&b"one"[..], b"two", b"three", &large, b"to all", b"50.0"] {
        let times = messages.iter().filter(|message| **message == expected).count();
        assert_eq!(times, 1, "{}", String::from_utf8_lossy(expected));
    }
    let gaps = events.iter().filter(|event| matches!(event, Event::Gap(_))).count();
    assert_eq!(gaps, 0);
    // Two members of the release, and this one. The member whose traffic is replayed did not send
    // itself its own row.
    assert!(driver.node().member_count() >= 3);
    let root = driver.node().table().summary(&ZonePath::root()).unwrap();
    let least = root.attributes.get("load").cloned();
    assert_eq!(least, Some(Value::float(0.5)), "a summary function holds: {root:?}");
    for reject in [Reject::Malformed, Reject::Forged, Reject::Version, Reject::BadCertificate] {
        assert_eq!(driver.node().stats().rejected[reject as usize], 0, "{reject}");
    }
}

#[test]
fn a_current_member_accepts_traffic_captured_from_an_earlier_release() {
    let (driver, events) = replay("plain.pcap", Config::lan(), member("n4"));
    check(&driver, &events);
}

#[test]
fn a_member_with_a_certificate_accepts_traffic_captured_from_an_earlier_release() {
    let load = |name| load_chain(&released(name)).unwrap();
    let domain = TrustDomain::parse("example.org").unwrap();
    let verifier = Verifier::new(domain, load("stored/ca/ca.crt")).unwrap();
    let chain = chain_of(&load("stored/n4.crt")).unwrap();
    let mut config = Config::lan();
    config.security = Some(Box::new(Security { chain, policy: None }));
    let (driver, events) = replay("certified.pcap", config, member("n4").trusting(verifier));
    check(&driver, &events);
}
