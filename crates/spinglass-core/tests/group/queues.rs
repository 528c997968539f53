//! Receivers behind slow links with drop-tail queues.

use super::*;

/// The burst size of the simulated link's token bucket, in bytes.
const BURST_BYTES: usize = 32 << 10;
/// The combined size of a datagram's Ethernet, IP and UDP headers, in bytes.
const HEADER_BYTES: usize = 42;

/// A token bucket with a queue.
pub(super) struct Queue {
    bytes_per_ms: usize,
    tokens: usize,
    room: usize,
    waiting: VecDeque<(SocketAddr, Vec<u8>)>,
}

impl Queue {
    fn new(mbits: usize, queue_ms: usize) -> Self {
        let bytes_per_ms = 125 * mbits;
        let room = bytes_per_ms * queue_ms + BURST_BYTES;
        Self { bytes_per_ms, tokens: BURST_BYTES, room, waiting: VecDeque::new() }
    }

    pub(super) fn push(&mut self, from: SocketAddr, bytes: &[u8]) {
        if let Some(room) = self.room.checked_sub(bytes.len() + HEADER_BYTES) {
            self.room = room;
            self.waiting.push_back((from, bytes.to_vec()));
        }
    }

    /// Advances the simulated link by one millisecond, and yields the datagrams that leave its
    /// queue.
    pub(super) fn step(&mut self) -> impl Iterator<Item = (SocketAddr, Vec<u8>)> {
        self.tokens = BURST_BYTES.min(self.tokens + self.bytes_per_ms);
        std::iter::from_fn(|| {
            let bytes = self.waiting.front()?.1.len() + HEADER_BYTES;
            self.tokens = self.tokens.checked_sub(bytes)?;
            self.room += bytes;
            self.waiting.pop_front()
        })
    }
}

#[derive(Debug, Clone, Copy)]
struct Case {
    senders: usize,
    receivers: usize,
    mbits: usize,
    queue_ms: usize,
    message_bytes: usize,
    /// The total number of messages to publish, divided evenly among the senders.
    messages: usize,
}

impl Case {
    /// Runs the scenario, and returns the link utilization in per cent, or `None` if any receiver
    /// lost messages.
    fn run(self, phase_ms: u64) -> Option<usize> {
        let members = self.senders + self.receivers;
        let mut group = Group { batch: 256, ..Group::new(members, &Config::lan(), 0) };
        let (topic, now) = (group.nodes[0].0.node_mut().topic("news"), group.now());
        let first_subscriber = if self.senders == 1 { 0 } else { self.senders };
        for (driver, _) in &mut group.nodes[first_subscriber..] {
            driver.subscribe(now, topic, Start::Live).unwrap();
        }
        group.run(Duration::from_millis(4000 + phase_ms));
        let queue = |index| (index, Queue::new(self.mbits, self.queue_ms));
        group.queues = (self.senders..members).map(queue).collect();
        let message = Bytes::from(vec![7; self.message_bytes]);
        let ideal_ms = self.message_bytes * self.messages / (125 * self.mbits);
        let mut left = vec![self.messages / self.senders; self.senders];
        for ms in 1..10 * ideal_ms {
            let now = group.now();
            for ((sender, _), left) in group.nodes.iter_mut().zip(&mut left) {
                while *left > 0 && sender.publish(now, topic, message.clone().into()).is_ok() {
                    *left -= 1;
                }
            }
            group.step();
            let stats =
                || group.nodes[self.senders..].iter().map(|(driver, _)| driver.node().stats());
            if ms % 100 != 0 {
                continue;
            }
            if stats().any(|it| it.gaps > 0) {
                return None;
            }
            if stats().all(|it| it.messages_delivered == self.messages as u64) {
                return Some(100 * ideal_ms / ms);
            }
        }
        Some(0)
    }
}

fn assert_delivered(case: Case, phase_ms: u64) {
    let used = case.run(phase_ms);
    assert!(used >= Some(40), "{case:?}, phase {phase_ms}: {used:?} % of the link");
}

const MESSAGE: Case = Case {
    senders: 1,
    receivers: 2,
    mbits: 5,
    queue_ms: 50,
    message_bytes: 16_000_000,
    messages: 1,
};
const STREAM: Case = Case { message_bytes: 1000, messages: 10_000, ..MESSAGE };

#[test]
fn a_large_message_reaches_two_receivers() {
    assert_delivered(Case { mbits: 20, queue_ms: 200, ..MESSAGE }, 0);
}

#[test]
fn a_large_message_reaches_the_only_receiver() {
    assert_delivered(Case { receivers: 1, ..MESSAGE }, 0);
}

#[test]
fn a_stream_is_delivered_without_gaps_over_slow_links_with_deep_queues() {
    for (receivers, queue_ms) in [(2, 300), (2, 1000), (1, 1000)] {
        assert_delivered(Case { receivers, queue_ms, ..STREAM }, 71);
    }
}

#[test]
fn several_senders_share_a_slow_link() {
    for (senders, receivers, queue_ms) in [(2, 1, 200), (4, 1, 50), (4, 1, 1000), (4, 2, 200)] {
        assert_delivered(Case { senders, receivers, queue_ms, messages: 6000, ..STREAM }, 0);
    }
}
