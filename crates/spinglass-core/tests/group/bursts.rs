//! Packets that arrive together: runs, long turns and jumbo datagrams.

use spinglass_core::Stats;
use spinglass_core::link::SHORT_HEADER_BYTES;

use super::*;

pub(super) const MS: Duration = Duration::from_millis(1);

/// A group in which node 0 publishes, and all others subscribe.
pub(super) struct Stream {
    pub(super) group: Group,
    pub(super) topic: TopicId,
    pub(super) sent: Vec<Bytes>,
}

impl Stream {
    pub(super) fn new(count: usize, batch: usize) -> Self {
        let config = Config { fixed_pace: true, ..Config::lan() };
        let mut group = Group { batch, ..Group::new(count, &config, 0) };
        let topic = group.nodes[0].0.node_mut().topic("news");
        for (driver, _) in &mut group.nodes[1..] {
            driver.subscribe(Now::default(), topic, Start::Live).unwrap();
        }
        group.run(4000 * MS);
        let mut stream = Self { group, topic, sent: Vec::new() };
        stream.bursts(2, 10);
        stream.group.run(300 * MS);
        stream
    }

    pub(super) fn publish(&mut self, size: usize) {
        let payload: Bytes = (self.sent.len()..).take(size).map(|it| (it % 251) as u8).collect();
        let now = self.group.now();
        self.group.nodes[0].0.publish(now, self.topic, payload.clone().into()).unwrap();
        self.sent.push(payload);
    }

    /// Publishes `times` bursts, 20 ms apart, each of `messages` 1 KB messages.
    pub(super) fn bursts(&mut self, times: usize, messages: usize) {
        for _ in 0..times {
            for _ in 0..messages {
                self.publish(1024);
            }
            self.group.run(20 * MS);
        }
    }

    pub(super) fn stats(&self, index: usize) -> Stats {
        self.group.nodes[index].0.node().stats()
    }

    pub(super) fn assert_complete(&mut self, index: usize) {
        self.group.run(2000 * MS);
        assert_eq!(self.group.gaps(index), 0, "at {index}");
        assert!(self.group.messages(index) == self.sent, "at {index}");
    }

    /// Publishes at a high rate for half a second, and returns the rounded mean number of packets
    /// per datagram that node 1 received.
    fn packets_per_datagram(&mut self) -> u64 {
        let before = self.stats(1);
        self.bursts(25, 64);
        let after = self.stats(1);
        let datagrams = after.datagrams_received - before.datagrams_received;
        (after.packets_received - before.packets_received + datagrams / 2) / datagrams
    }
}

/// Tampers with the frames of a datagram in flight and recomputes its authentication tag, as any
/// member with the key could.
pub(super) fn reseal(group: &mut Group, at: usize, change: impl FnOnce(&mut [u8])) {
    let (_, from, datagram) = &mut group.flying[at];
    let sealer = usize::from(from.port()) - 1000;
    let key = mix(mix(0, &group.nodes[sealer].0.node().id().0), &[sealer as u8; 16]);
    let (header, rest) = datagram.split_at_mut(SHORT_HEADER_BYTES);
    let (frames, tag) = rest.split_last_chunk_mut().unwrap();
    change(frames);
    let counter = u64::from_le_bytes(*header.last_chunk().unwrap()) >> 16;
    *tag = Checksum { own: 0, keys: [(0, key)].into() }.seal(LinkKey(0), counter, header, frames);
}

#[test]
fn receiving_packets_in_batches_delivers_the_same_events_as_one_at_a_time() {
    for seed in sweep(0..3, 0..12) {
        let [single, together] = [1, 3 + 20 * seed as usize].map(|batch| {
            let (mut stream, mut rng) = (Stream::new(12, batch), Prng::new(seed));
            stream.group.loss_ppm = [0, 10_000, 100_000][rng.index(3)];
            for _ in 0..30 {
                let most = [10, 300, 3000, 9000][rng.index(4)];
                for _ in 0..rng.index(40) {
                    stream.publish(rng.index(most));
                }
                for _ in 0..10 {
                    // Datagrams overtake others, and some come twice.
                    let flying = &mut stream.group.flying;
                    flying.rotate_left(rng.index(flying.len()));
                    flying.extend(flying.get(rng.index(99)).cloned());
                    stream.group.run(MS);
                }
            }
            stream.assert_complete(1);
            stream
        });
        for index in 1..12 {
            let [a, b] = [&single, &together].map(|stream| {
                let events = stream.group.nodes[index].1.events.iter();
                let events = events.filter(|it| matches!(it, Event::Message(_) | Event::Gap(_)));
                (events.collect::<Vec<_>>(), stream.stats(index).packets_received)
            });
            assert!(a == b, "seed {seed}, at {index}");
        }
    }
}

#[test]
fn messages_spanning_packets_of_one_received_batch_are_delivered_without_copying() {
    let mut stream = Stream::new(2, 64);
    // The first burst opens the path's window.
    stream.bursts(2, 40);
    let messages = stream.group.messages(1).split_off(60);
    let distances =
        messages.windows(2).map(|it| it[1].as_ptr().addr().abs_diff(it[0].as_ptr().addr()));
    // A length of two bytes lies between them.
    assert_eq!(distances.collect::<Vec<_>>(), [1026; 39]);
}

/// A forwarding member holds the group key and can re-encrypt a tampered packet, so the publisher's
/// signature must catch the change.
#[test]
fn a_packet_with_tampered_proof_or_content_is_rejected_alone_or_in_a_batch() {
    for batch in [1, 3, 64] {
        let mut stream = Stream::new(2, batch);
        // Without segmentation offload, each packet has its own proof.
        stream.group.nodes[0].1.lacks_offload = true;
        // From the end: the signature, four hashes, content.
        for (from_end, victim) in (3..150).zip((0..11).cycle()) {
            let before = stream.stats(1);
            stream.publish(10_500);
            stream.group.drain(0);
            let flying = &stream.group.flying;
            let mut packets =
                (0..flying.len()).rev().filter(|at| flying[*at].2.len() > 200).take(11);
            let at = packets.nth(victim).unwrap();
            reseal(&mut stream.group, at, |frames| frames[frames.len() - from_end] ^= 1);
            stream.group.receive_batches();
            let after = stream.stats(1);
            assert!(after.packet_bytes_received - before.packet_bytes_received > 12_800);
            let accepted = after.packets_received - before.packets_received;
            assert_eq!(accepted, 10, "byte {from_end} of packet {victim}, batches of {batch}");
            stream.group.run(400 * MS);
        }
        stream.assert_complete(1);
    }
}

#[test]
fn fast_streams_rotate_forwarders_less_often_only_if_all_members_support_it() {
    let parents = |all_announce: bool| {
        let mut stream = Stream::new(12, 256);
        let (now, driver) = (stream.group.now(), &mut stream.group.nodes[11].0);
        // Too many topics for a row: it then has no place for features, either.
        for number in (0..900).filter(|_| !all_announce) {
            let topic = driver.node_mut().topic(&number.to_string());
            driver.subscribe(now, topic, Start::Live).unwrap();
        }
        stream.group.run(2000 * MS);
        stream.bursts(6, 400);
        let before: Vec<_> = (1..12).map(|it| stream.stats(it).packets_forwarded).collect();
        stream.bursts(1, 100);
        stream.assert_complete(1);
        // A few repairs overtake packets that wait for the window of a new path.
        let repairs: u64 = (1..12).map(|it| stream.stats(it).repairs_received).sum();
        assert!(repairs < 64, "all agree on the trees: {repairs}");
        (1..12).zip(before).filter(|(it, was)| stream.stats(*it).packets_forwarded > *was).count()
    };
    assert_eq!(parents(false), 11);
    assert!(parents(true) <= 6);
}

#[test]
fn jumbo_datagrams_follow_the_path_mtu_and_starve_no_receiver() {
    for seed in sweep(0..2, 0..4) {
        let mut stream = Stream::new(3, 256);
        (stream.group.rng, stream.group.loss_ppm) = (Prng::new(seed), seed as u32 * 3000);
        assert_eq!(stream.packets_per_datagram(), 1, "the host has not allowed them");
        let now = stream.group.now();
        stream.group.nodes[0].0.allow_jumbo_datagrams(now);
        for mtu in [1472, 8972, 8207, 8208] {
            stream.group.mtu[2] = mtu;
            stream.bursts(if mtu < 8208 { 20 } else { 150 }, 64);
            // Forwarded packets arrive again by now. While their backlog lasts, the other receiver
            // is served alone, and may get jumbo datagrams.
            let forwarded = |stats: Stats| stats.packets_received - stats.repairs_received;
            let before = forwarded(stream.stats(2));
            stream.bursts(5, 64);
            assert!(forwarded(stream.stats(2)) > before + 64, "at {mtu}, seed {seed}");
            stream.bursts(15, 64);
            let packets = stream.packets_per_datagram();
            assert!(
                if mtu < 8208 { packets == 1 } else { packets >= 4 },
                "{packets} at {mtu}, seed {seed}"
            );
        }
        stream.assert_complete(1);
        stream.assert_complete(2);
    }
}

/// A stream that has filled the packet buffers must yield space to a new one. Otherwise the new
/// stream would lose its recent packets, and its receivers would report overload.
#[test]
fn a_stream_that_has_filled_the_buffers_makes_room_for_a_new_one() {
    let mut config = Config { fixed_pace: true, ..Config::lan() };
    config.multicast.buffer_bytes_max = 1 << 20;
    let mut group = Group::new(3, &config, 0);
    let topic = group.topic();
    group.run(4000 * MS);
    for (times, messages) in [(50, [20, 0]), (40, [1, 10])] {
        for _ in 0..times {
            for (sender, count) in messages.into_iter().enumerate() {
                let (now, driver) = (group.now(), &mut group.nodes[sender].0);
                for _ in 0..count {
                    driver.publish(now, topic, vec![0; 1024].into()).unwrap();
                }
            }
            group.run(20 * MS);
        }
    }
    let stats = group.nodes[2].0.node().stats();
    assert!(stats.buffered_bytes > 1_000_000 && group.messages(2).len() == 1440);
    assert_eq!(stats.strained_rounds, 0);
}
