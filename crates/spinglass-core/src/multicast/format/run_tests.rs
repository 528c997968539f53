//! Runs in all their forms yield exactly the packets that their sender signed.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::fragment::Fragments;
use crate::multicast::receiving::reassembly::{Reassembled, Reassembly};
use crate::multicast::retention::held_runs::HeldRuns;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{
    Assembler, Framer, Hop, NO_FIRST, PacketHeader, PacketRef, Via, sign_burst,
};
use crate::packet::held::HeldRun;
use crate::packet::pool::Pool;
use crate::packet::proof::RunProof;
use crate::table::object::tests::Checksum;
use crate::wire::Malformed;
use crate::wire::frame::Role;
use crate::wire::multicast::fragment::Fragment;
use crate::{Instant, Load, MemberId, Prng, Sequence, StreamId};

/// Generates a random signed burst, both as standalone packets and as compact batches.
fn burst(first: u64, packets: usize, rng: &mut Prng) -> (Vec<Vec<u8>>, Vec<HeldRun>) {
    let stride = [256, 938, 1210, 3000][rng.index(4)];
    let leaf = |at: usize| {
        let (stream, sequence) = (StreamId::default(), Sequence(first + at as u64));
        let (mut leaf, load) = (Vec::new(), Load(rng.index(9) as u8));
        PacketHeader { stream, sequence, recent: at as u32, first: NO_FIRST, kept: 0, load }
            .encode(&mut leaf);
        let bytes = if at + 1 == packets { 1 + rng.index(stride) } else { stride };
        leaf.extend((rng.index(256)..).take(bytes).map(|it| it as u8));
        leaf
    };
    let mut packets: Vec<Vec<u8>> = (0..packets).map(leaf).collect();
    let leaves: Vec<&[u8]> = packets.iter().map(Vec::as_slice).collect();
    let proof = RunProof::sign(&leaves, &mut Checksum);
    let runs = HeldRun::pack(first, &leaves, &proof, &mut Pool::default(), 0);
    sign_burst(&mut packets, &mut Checksum);
    (packets, runs)
}

/// Splits a random subrange of a packet batch into fragments, and returns their frame bodies.
fn fragments(run: &HeldRun, rng: &mut Prng) -> Vec<Vec<u8>> {
    let packets = run.iter().skip(rng.index(20)).take(8 + rng.index(80)).map(|(_, held)| held);
    let (frame_bytes, most) = ([544, 1168, 8176][rng.index(3)], [16, 64][rng.index(2)]);
    let Some(fragments) = Fragments::new(packets, frame_bytes, most, 65_000) else {
        return Vec::new();
    };
    let mut bodies = alloc::vec![Vec::new(); fragments.count().into()];
    for (number, body) in (0..).zip(&mut bodies) {
        fragments.encode(number, Role::Leaf, body);
    }
    assert!(bodies.len() <= most && bodies.iter().all(|body| body.len() + 3 <= frame_bytes));
    bodies
}

fn add(table: &mut Reassembly, port: u16, body: &[u8]) -> Result<Option<Reassembled>, Malformed> {
    let (fragment, mut again) = (Fragment::parse(body)?, Vec::new());
    fragment.encode(&mut again);
    assert_eq!(again, body);
    let source = ([127, 0, 0, 1], port).into();
    let hop = Hop { via: Via::Spread, role: fragment.role, from: MemberId::default(), source };
    table.add(&hop, &fragment, &mut Pool::default(), 0, &mut Checksum)
}

#[test]
fn any_range_of_a_packet_batch_survives_fragmentation_and_reassembly_over_two_hops() {
    let (mut rng, mut table, mut rebuilt) = (Prng::new(1), Reassembly::default(), 0);
    for count in 1..=128 {
        let (packets, runs) = burst(0, count, &mut rng);
        let mut forward = |run: &HeldRun| {
            let bodies = fragments(run, &mut rng);
            let run = bodies.iter().rev().find_map(|body| add(&mut table, 0, body).unwrap());
            assert_eq!(run.is_none(), bodies.is_empty());
            rebuilt += usize::from(run.is_some());
            Some(run?.packets)
        };
        for run in runs {
            for run in core::iter::successors(Some(run), &mut forward).take(3) {
                assert!(run.iter().all(|(at, held)| held.to_vec() == packets[at as usize]));
            }
        }
    }
    assert!(rebuilt > 200 && table.invites_fragments(), "{rebuilt}");
}

#[test]
fn reassembly_of_corrupt_fragments_never_yields_a_malformed_packet() {
    let (mut rng, mut outcomes) = (Prng::new(2), [0; 2]);
    let runs: Vec<_> = [0, u64::MAX - 40]
        .into_iter()
        .cycle()
        .take(12)
        .flat_map(|it| burst(it, 30, &mut rng).1)
        .collect();
    for _ in 0..4_000 {
        let mut bodies = fragments(&runs[rng.index(runs.len())], &mut rng);
        let (in_all, byte) = (rng.index(45), [0, 1, 0xff, rng.index(256) as u8][rng.index(4)]);
        if in_all < 15 {
            for body in &mut bodies {
                body[in_all] = byte;
            }
        } else if let Some(last) = bodies.last_mut() {
            let at = last.len() - 1 - rng.index(last.len().min(400));
            last[at] = byte;
        }
        let mut table = Reassembly::default();
        match bodies.iter().find_map(|body| add(&mut table, 0, body).transpose()) {
            Some(Ok(run)) => {
                assert!(run.packets.iter().all(|(_, it)| PacketRef::parse(&it.to_vec()).is_ok()));
                outcomes[0] += 1;
            }
            Some(Err(_)) => outcomes[1] += 1,
            None => (),
        }
    }
    assert!(outcomes.iter().all(|count| *count > 200), "{outcomes:?}");
}

#[test]
fn a_receiver_temporarily_opts_out_of_fragments_after_a_reassembly_overflow_or_timeout() {
    let (mut rng, mut table) = (Prng::new(3), Reassembly::default());
    let draw = || fragments(&burst(0, 64, &mut rng).1[0], &mut rng);
    let bodies = core::iter::repeat_with(draw).take(99).find(|it| it.len() > 1).unwrap();
    for port in 0..=64 {
        assert!(table.invites_fragments());
        add(&mut table, port, &bodies[0]).unwrap();
    }
    assert!(!table.invites_fragments());
    let completes =
        |port| bodies[1..].iter().any(|it| add(&mut table, port, it).unwrap().is_some());
    assert_eq!([1, 0].map(completes), [true, false]);
    for _ in 0..102 {
        table.on_round();
    }
    assert!(!table.invites_fragments(), "the others have timed out since");
    table.on_round();
    assert!(table.invites_fragments());
}

#[test]
fn buffered_packet_batches_behave_like_a_map_from_sequence_number_to_packet() {
    for seed in 0..30 {
        let (mut rng, mut pool) = (Prng::new(seed), Pool::default());
        let (mut packets, mut source) = (Vec::new(), Vec::new());
        while packets.len() < 150 {
            let (more, runs) = burst(packets.len() as u64, 1 + rng.index(100), &mut rng);
            packets.extend(more);
            source.extend(runs);
        }
        let (mut runs, mut model) = (HeldRuns::default(), BTreeMap::new());
        for _ in 0..60 {
            let at = rng.below(packets.len() as u64);
            match rng.index(6) {
                0 => runs.rewind(at),
                1 => {
                    for (sequence, _) in runs.pop_first(at).iter().flat_map(HeldRun::iter) {
                        assert!(sequence < at && model.pop_first().unwrap().0 == sequence);
                    }
                }
                2 => {
                    let mut is_kept =
                        |it, _| rng.index(10) as u64 <= at % 10 || model.remove(&it).is_none();
                    runs.age(at, |_| true, |run| run.thin(0, &mut is_kept, &mut pool));
                }
                _ => {
                    let mut rest = Some(source[rng.index(source.len())].clone());
                    while let Some(mut one) = rest {
                        let sequence = one.range().start;
                        rest = one.split_off(sequence + 1);
                        if rng.index(40) > 0
                            && model.insert(sequence, &packets[sequence as usize]).is_none()
                        {
                            runs.insert(one);
                        }
                    }
                }
            }
            for it in 0..packets.len() as u64 {
                let held = runs.find(it).and_then(|run| run.get(it)).map(|held| held.to_vec());
                assert!(held.as_ref() == model.get(&it).copied(), "seed {seed}, packet {it}");
            }
            let bytes = |range| model.range(range).map(|(_, it)| it.len()).sum::<usize>();
            assert_eq!(
                (runs.bytes(), runs.bytes_in(at..at + 70)),
                (bytes(0..999), bytes(at..at + 70))
            );
        }
    }
}

#[test]
fn a_stream_that_goes_back_forgets_its_partly_read_message() {
    let (id, now) = (StreamId::default(), Instant::default());
    let (mut framer, mut content) = (Framer::default(), Vec::new());
    framer.push(bytes::Bytes::from(alloc::vec![7; 3000]).into(), now);
    let (first, _) = framer.fill(1000, &mut content);
    let mut assembler = Assembler::default();
    assembler.push(Sequence(9), first, &content.into(), |_| panic!("it is not whole")).unwrap();
    let mut stream = Stream::new(id, 10, now, 0);
    stream.assembler = Some(assembler);
    assert_eq!(stream.open_since(), Some(9));
    stream.rewind(4, now, 0);
    assert_eq!(stream.open_since(), None);
}
