//! An eager sender whose links are slow or fail.

use super::*;

struct Eager {
    group: Group,
    topic: TopicId,
    sent: u64,
}

impl Eager {
    fn new(count: usize, phase_ms: u64) -> Self {
        let mut group = Group { batch: 256, ..Group::new(count, &Config::lan(), 0) };
        let topic = group.topic();
        group.run(Duration::from_millis(2000 + phase_ms));
        Self { group, topic, sent: 0 }
    }

    /// Publishes as fast as possible for one simulated millisecond, and returns the publisher's
    /// current rate limit.
    fn step(&mut self) -> u64 {
        let (now, message) = (self.group.now(), Bytes::from_static(&[7; 4096]));
        while self.group.nodes[0].0.publish(now, self.topic, message.clone().into()).is_ok() {
            self.sent += 1;
        }
        self.group.step();
        for (_, outside) in &mut self.group.nodes {
            outside.events.clear();
        }
        self.group.nodes[0].0.node().stats().pace_bytes
    }

    fn assert_complete(&mut self) {
        self.group.uplink = usize::MAX;
        self.group.downlinks.fill(usize::MAX);
        self.group.run(Duration::from_secs(4));
        for stats in self.group.nodes[1..].iter().map(|(driver, _)| driver.node().stats()) {
            assert_eq!((stats.packets_lost, stats.messages_delivered), (0, self.sent));
        }
    }
}

#[test]
fn the_only_receiver_of_a_very_fast_stream_recovers_from_an_outage() {
    let mut eager = Eager::new(2, 0);
    assert!((0..1000).any(|_| eager.step() > 250_000_000));
    for ms in 0..2500 {
        eager.group.mtu[1] = if ms < 400 { 0 } else { usize::MAX };
        eager.step();
    }
    eager.assert_complete();
}

/// Asserts that no message is lost when the publisher's uplink is limited to `mbits` Mbit/s, with a
/// 50 ms burst allowance.
fn slow_link(members: usize, mbits: usize) {
    for phase_ms in [0, 30, 70] {
        let mut eager = Eager::new(members, phase_ms);
        for _ in 0..15_000 {
            eager.group.uplink = eager.group.uplink.min(50 * 125 * mbits) + 125 * mbits;
            eager.step();
        }
        eager.assert_complete();
        let bytes = eager.sent * 4096 * (members as u64 - 1);
        assert!(bytes > 500_000 * mbits as u64, "only {bytes} bytes");
    }
}

#[test]
fn a_slow_link_to_one_receiver_loses_nothing() {
    slow_link(2, 20);
    slow_link(2, 5);
}

#[test]
fn a_slow_link_to_three_receivers_loses_nothing() {
    slow_link(4, 20);
}

/// Asserts that no message is lost when each receiver's downlink is limited to `mbits` Mbit/s, with
/// a 50 ms burst allowance.
fn slow_downlinks(members: usize, mbits: usize) {
    let mut eager = Eager::new(members, 3000);
    for _ in 0..12_000 {
        for link in &mut eager.group.downlinks[1..] {
            *link = (*link).min(50 * 125 * mbits) + 125 * mbits;
        }
        eager.step();
    }
    eager.assert_complete();
    assert!(eager.sent * 4096 > 500_000 * mbits as u64, "only {} messages", eager.sent);
}

#[test]
fn no_message_is_lost_when_all_receivers_in_a_multicast_tree_have_slow_downlinks() {
    slow_downlinks(12, 20);
    slow_downlinks(24, 5);
}

#[test]
fn no_message_is_lost_when_the_root_of_a_multicast_tree_has_a_slow_uplink() {
    slow_link(12, 20);
}

/// The publish rate must grow even without remote subscribers, since the messages may be for queue
/// groups or local subscriptions.
#[test]
fn a_sender_without_subscribers_ramps_up_beyond_its_initial_send_rate() {
    let mut eager = Eager::new(3, 0);
    eager.topic = eager.group.nodes[0].0.topic("nobody's");
    let rate = (0..500).map(|_| eager.step()).max().unwrap();
    assert!(rate > 16 << 20, "{rate}");
}
