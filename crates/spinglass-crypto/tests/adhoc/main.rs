//! Ad hoc nodes with the real cryptography, and frames that are written as docs/reference/wire.md
//! says.

#[expect(unreachable_pub, reason = "the crate in fuzz/ includes the same file and exports it")]
mod body;

use std::time::Duration;

use spinglass_core::adhoc::{Event, Spread};
use spinglass_core::crypto::{Crypto as _, Domain};
use spinglass_core::{Instant, Pattern, Reject};

use self::body::{crypto, node, sealed};

const SEED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../fuzz/corpus/adhoc/seed-all");

fn frame(kind: u8, parts: &[&[u8]]) -> Vec<u8> {
    [vec![kind, parts.concat().len() as u8], parts.concat()].concat()
}

/// Builds sample ad hoc frames of each kind for a stream of node 1, with packets signed by node
/// `signer`.
fn frames(signer: u8) -> Vec<Vec<u8>> {
    let record = [&crypto(1).public_key().0[..], &[1; 12], b"\x01t"].concat();
    let hash = crypto(1).hash(Domain::Line, &record).0;
    let packet = |sequence: u8| {
        let signed =
            [&b"spinglass ad hoc v1"[..], &hash, &[sequence, 0, 0, 0, 0, 0, 0, 0, 3], b"hi"];
        [&hash[..8], &[sequence, 0, 0, 3], &crypto(signer).sign(&signed.concat()).0, b"hi"].concat()
    };
    let mut all = vec![
        frame(99, &[b"of a later version"]),
        frame(2, &[&[0; 5]]),
        frame(5, &[&record]),
        frame(1, &[&[9], &packet(0)]),
        frame(4, &[&[0; 8], &packet(2)]),
        frame(6, &[&hash[..8], &[0, 2, 3, 4]]),
        frame(3, &[&[0; 8], &[12 << 2], &hash[..8], &[0, 9]]),
    ];
    all.extend((0..5).map(|kind| frame(7, &[&[kind, 3, 1], &[0; 16]])));
    all
}

#[test]
fn an_ad_hoc_node_rejects_forged_damaged_and_replayed_packets_and_delivers_valid_ones() {
    let (mut node, now) = (node(Spread::Flood), Instant::START);
    let mut reader = node.subscribe(Pattern::new("t").unwrap(), false);
    assert_eq!(node.handle_datagram(now, &mut sealed(0, &frames(2).concat())), Err(Reject::Forged));
    assert_eq!(node.handle_datagram(now, &mut sealed(1, &frames(2)[4])), Err(Reject::Forged));
    let genuine = sealed(2, &frames(1).concat());
    for at in 0..genuine.len() {
        let mut damaged = genuine.clone();
        damaged[at] ^= 1;
        assert_eq!(node.handle_datagram(now, &mut damaged), Err(Reject::Unsealed));
        assert_eq!(node.handle_datagram(now, &mut genuine[..at].to_vec()), Err(Reject::Unsealed));
    }
    assert_eq!((node.kept().0, node.read(now, &mut reader)), (0, None));
    for expected in [Ok(()), Err(Reject::Replayed)] {
        assert_eq!(node.handle_datagram(now, &mut genuine.clone()), expected);
    }
    assert!(matches!(node.read(now, &mut reader), Some(Event::Message(it)) if it.payload == "hi"));
    assert_eq!(node.read(now, &mut reader), None, "it waits for packet 1");
    let gap = node.read(now + node.config().wait, &mut reader);
    assert!(matches!(gap, Some(Event::Gap(it)) if it.packets == (1..2)));
}

#[test]
fn replies_to_a_request_flood_stay_within_the_send_budget() {
    let (mut node, frames, mut sent) = (node(Spread::Relays), frames(1), 0);
    node.handle_datagram(Instant::START, &mut sealed(0, &frames.concat())).unwrap();
    for counter in 1..=100 {
        let now = Instant::START + Duration::from_millis(1000 + u64::from(counter) * 10);
        node.handle_datagram(now, &mut sealed(counter, &frames[6].repeat(50))).unwrap();
        sent += std::iter::from_fn(|| node.poll_transmit(now)).map(|it| it.len()).sum::<usize>();
    }
    assert!((30_000..=51_400).contains(&sent) && node.stats().dropped > 0, "{sent}");
}

#[test]
fn malformed_frames_cause_no_panic() {
    let all = frames(1).concat();
    if std::env::var_os("SPINGLASS_BLESS").is_some() {
        std::fs::write(SEED, &all).unwrap();
    }
    assert_eq!(std::fs::read(SEED).unwrap(), all, "SPINGLASS_BLESS=1 writes it anew");
    for at in 0..all.len() {
        for (byte, end) in
            [0, 1, 127, 255].into_iter().flat_map(|it| [(it, &[][..]), (it, &[99, 1, 0])])
        {
            body::adhoc(&[&all[..at], &[byte], &all[at + 1..], end].concat());
        }
    }
}
