//! Datagrams over an emulated link. A busy machine only adds time, so times have lower bounds only.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::net::UdpSocket;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use spinglass_testbed::{Link, Namespace, Shape};

use crate::require::{Need, require};

const ADDRESSES: [&str; 2] = ["192.0.2.1", "192.0.2.2"];
const BYTES: usize = 500;

fn can_emulate() -> bool {
    require(&[Need::Namespaces, Need::Other("/dev/net/tun", Path::new("/dev/net/tun").exists())])
}

/// Creates an emulated link between two new namespaces, with a connected UDP socket at each end.
fn sockets(shape: Shape) -> (Link, [UdpSocket; 2]) {
    let machines = [Namespace::create(), Namespace::create()];
    let [near, far] = [0, 1].map(|at| machines[at].interface("wan0").address(ADDRESSES[at]));
    let link = Link::new(near, far, Shape::default());
    let sockets = [0, 1].map(|at| {
        let socket = machines[at].enter(|| UdpSocket::bind((ADDRESSES[at], 9))).unwrap();
        socket.connect((ADDRESSES[1 - at], 9)).unwrap();
        socket.set_read_timeout(Some(Duration::from_millis(100))).unwrap();
        socket
    });
    // The default loses nothing. After this exchange, no datagram waits for ARP.
    assert_eq!(transfer(&sockets[0], &sockets[1], 50), 50);
    link.reshape(shape);
    (link, sockets)
}

/// Sends `count` datagrams, then end markers until one gets through. Returns how many of the
/// datagrams arrived.
fn transfer(from: &UdpSocket, to: &UdpSocket, count: usize) -> usize {
    for _ in 0..count {
        assert_eq!(from.send(&[0; BYTES]).unwrap(), BYTES);
    }
    let mut received = 0;
    for _ in 0..1000 {
        match to.recv(&mut [0; BYTES]) {
            Ok(BYTES) => received += 1,
            // The length distinguishes the markers of this burst from those of an earlier one.
            Ok(length) if length == count => return received,
            Ok(_) => (),
            Err(_) => assert_eq!(from.send(&vec![0; count]).unwrap(), count),
        }
    }
    panic!("the link carries nothing");
}

#[test]
fn an_emulated_link_delays_datagrams_in_both_directions() {
    if !can_emulate() {
        return;
    }
    let delay = Duration::from_millis(700);
    let (_link, [near, far]) = sockets(Shape::default().delay(delay));
    for (from, to) in [(&near, &far), (&far, &near)] {
        let start = Instant::now();
        assert_eq!(transfer(from, to, 1), 1);
        assert!(start.elapsed() >= delay);
    }
}

#[test]
fn a_rate_limited_link_slows_a_burst_and_drops_part_of_it_if_its_queue_is_short() {
    if !can_emulate() {
        return;
    }
    let (link, [near, far]) = sockets(Shape::default().rate(160_000, Duration::from_secs(60)));
    let start = Instant::now();
    assert_eq!(transfer(&near, &far, 40), 40);
    assert!(start.elapsed() >= Duration::from_secs(1));
    link.reshape(Shape::default().rate(8_000, Duration::from_secs(1)));
    let received = transfer(&near, &far, 100);
    assert!((1..100).contains(&received), "{received}");
}

#[test]
fn a_link_with_50_percent_loss_drops_about_half_of_the_frames() {
    if !can_emulate() {
        return;
    }
    let (_link, [near, far]) = sockets(Shape::default().loss(0.5));
    let received = transfer(&near, &far, 100);
    assert!((25..75).contains(&received), "{received}");
}

#[test]
fn the_link_emulator_works_through_the_python_fixture() {
    if !can_emulate() || !require(&[Need::Program("python3")]) {
        return;
    }
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/testbed/check_link.py");
    let mut python = Command::new("python3");
    python.args(["-B", script]).env("LINK_EMULATOR", env!("CARGO_BIN_EXE_link-emulator"));
    assert!(python.status().unwrap().success());
}
