//! Runs that travel in fragments, without a proof for each packet.

use spinglass_core::link::SHORT_HEADER_BYTES;

use super::bursts::{MS, Stream, reseal};
use super::*;

const ACK: u8 = 53;
const FRAGMENT: u8 = 57;
/// The message size, in bytes, that fills a batch of 11 packets.
const RUN_BYTES: usize = 10_500;

fn has_frame(datagram: &[u8], kind: u8) -> bool {
    datagram[0] == spinglass_core::link::VERSION && datagram[SHORT_HEADER_BYTES] == kind
}

impl Stream {
    /// Creates a test stream whose paths have delivered enough data without loss to switch to
    /// fragments.
    fn clean(count: usize, batch: usize) -> Self {
        let mut stream = Self::new(count, batch);
        // Members take turns at forwarding unless all subscribe.
        let now = stream.group.now();
        stream.group.nodes[0].0.subscribe(now, stream.topic, Start::Live).unwrap();
        stream.group.run(2000 * MS);
        stream.bursts(8, 64);
        stream
    }

    /// Publishes one message that fills a batch of packets. Returns the indices of its fragments
    /// among the datagrams in flight.
    fn send_run(&mut self) -> Vec<usize> {
        self.publish(RUN_BYTES);
        self.group.drain(0);
        let flying = &self.group.flying;
        (0..flying.len()).filter(|at| has_frame(&flying[*at].2, FRAGMENT)).collect()
    }

    /// The bytes that each subscriber receives for a message of 1 KB.
    fn bytes_per_message(&mut self) -> Vec<u64> {
        let subscribers = 1..self.group.nodes.len();
        let before: Vec<_> = subscribers.clone().map(|it| self.stats(it).bytes_received).collect();
        self.bursts(10, 117);
        subscribers
            .zip(before)
            .map(|(it, was)| (self.stats(it).bytes_received - was) / 1170)
            .collect()
    }
}

#[test]
fn loss_free_paths_carry_one_authentication_proof_per_packet_batch_on_every_hop() {
    for batch in [1, 7, 256] {
        let mut stream = Stream::clean(12, batch);
        let bytes = stream.bytes_per_message();
        assert!(bytes.iter().all(|it| (1024..1170).contains(it)), "{bytes:?}");
        for index in 1..12 {
            stream.assert_complete(index);
        }
    }
}

#[test]
fn a_receiver_that_does_not_opt_in_to_fragmented_batches_is_sent_no_fragments() {
    let mut stream = Stream::new(2, 64);
    for _ in 0..60 {
        assert_eq!(stream.send_run(), [0_usize; 0]);
        for _ in 0..10 {
            stream.group.step();
            for at in 0..stream.group.flying.len() {
                if has_frame(&stream.group.flying[at].2, ACK) {
                    reseal(&mut stream.group, at, |frames| frames[3 + 24] &= !2);
                }
            }
        }
    }
    stream.bursts(2, 64);
    assert_ne!(stream.send_run(), [0_usize; 0]);
}

#[test]
fn fragments_of_packet_batches_are_reassembled_in_any_arrival_order() {
    let (mut stream, mut rng) = (Stream::clean(2, 3), Prng::new(1));
    for _ in 0..20 {
        stream.send_run();
        let fragments = stream.send_run();
        assert_eq!(fragments.len(), 20);
        for at in &fragments {
            stream.group.flying.swap(*at, fragments[rng.index(fragments.len())]);
        }
        stream.group.receive_batches();
        assert!(stream.group.messages(1) == stream.sent);
        stream.group.run(20 * MS);
    }
}

/// Receivers that got a packet batch only as fragments must rebuild each packet's authenticity
/// proof to retransmit it to a member that lost a fragment.
#[test]
fn a_lost_fragment_is_repaired_by_other_receivers() {
    let mut stream = Stream::clean(4, 64);
    let lost = stream.send_run()[0];
    let (victim, ..) = stream.group.flying.remove(lost).unwrap();
    stream.group.uplink = 0;
    stream.assert_complete(victim);
    assert!((1..4).map(|index| stream.stats(index).repairs_sent).sum::<u64>() >= 11);
}

#[test]
fn after_a_lost_fragment_packets_are_authenticated_individually_until_loss_stops() {
    // The receiver notices a lost fragment, and only the sender a lost run.
    for lost in [1, 10] {
        let mut stream = Stream::clean(2, 64);
        let fragments = stream.send_run();
        for at in fragments.iter().rev().take(lost) {
            drop(stream.group.flying.remove(*at));
        }
        stream.bursts(6, 64);
        assert!(stream.bytes_per_message()[0] > 1300, "{lost} lost");
        stream.group.run(10_000 * MS);
        stream.bursts(30, 117);
        assert!(stream.bytes_per_message()[0] < 1170, "{lost} lost");
        stream.assert_complete(1);
    }
}

/// A forwarding member holds the group key and can re-encrypt a tampered fragment, so the
/// publisher's signature must catch the change.
#[test]
fn a_tampered_fragment_makes_the_receiver_reject_its_batch_and_opt_out_of_fragments() {
    // The last fragment has content, a packet's fields, the sender, the incarnation, the first
    // number, the signature and hashes at these positions.
    let signed = [18, 315, 319, 321, 323, 422, 438, 446, 454, 517, 518, 534];
    for position in (4..18).step_by(2).chain(signed) {
        let mut stream = Stream::clean(2, 64);
        let before = stream.stats(1);
        let last = *stream.send_run().last().unwrap();
        reseal(&mut stream.group, last, |frames| frames[position] ^= 1);
        stream.group.receive_batches();
        assert_eq!(stream.stats(1).packets_received, before.packets_received, "byte {position}");
        stream.group.run(400 * MS);
        stream.bursts(2, 64);
        assert_eq!(stream.send_run(), [0_usize; 0], "byte {position}");
        stream.assert_complete(1);
    }
}
