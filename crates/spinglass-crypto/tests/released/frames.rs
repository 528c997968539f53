//! Every datagram of the release opens, and every frame in it means what its bytes say.

use std::collections::{BTreeMap, BTreeSet};

use spinglass_core::MemberId;
use spinglass_core::crypto::{Crypto as _, Epoch, Salt, TAG_BYTES};
use spinglass_core::frame::Frame;
use spinglass_core::handshake::Strange;
use spinglass_core::link::{Boot, LONG_HEADER_BYTES, SHORT_HEADER_BYTES};
use spinglass_core::wire::Reader;

use super::{capture, member};

/// The version bytes of a datagram with a long header, one with a short header, and an unencrypted
/// join handshake datagram.
const LONG: u8 = 0x81;
const SHORT: u8 = 0x01;
const STRANGE: u8 = 0x41;
/// The UDP port of the captured member that starts with a certificate but without the group key.
const NEWCOMER: u16 = 7730;

/// The frame types and datagram counts found in one packet capture.
#[derive(Default)]
struct Found {
    /// The type codes of all frames found in the capture.
    kinds: BTreeSet<u8>,
    /// The message types of the unencrypted join handshake datagrams found in the capture.
    strange: BTreeSet<u8>,
    /// The number of datagrams encrypted under a rotated group key, which the test cannot decrypt.
    later: usize,
    /// The number of captured datagrams from a member that had not yet received the group key.
    foreign: usize,
    opened: usize,
}

/// Decrypts the datagrams in a packet capture from an earlier release. Each frame must re-encode to
/// the same bytes, which shows that the earlier release can read this build's encoding.
fn open_all(name: &str) -> Found {
    let mut crypto = member("n4");
    let (mut boots, mut found) = (BTreeMap::new(), Found::default());
    for datagram in capture::read(name) {
        let mut bytes = datagram.bytes;
        let length = match bytes[0] {
            LONG => LONG_HEADER_BYTES,
            SHORT => SHORT_HEADER_BYTES,
            STRANGE => {
                let read = Strange::parse(&bytes).expect("a stranger's datagram is read");
                let mut again = Vec::new();
                read.encode(&mut again);
                assert_eq!(again, bytes);
                found.strange.insert(bytes[1]);
                continue;
            }
            version => panic!("version {version}"),
        };
        let (header, sealed) = bytes.split_at_mut(length);
        let epoch = Epoch(header[1]);
        if epoch != Epoch(0) {
            found.later += 1;
            continue;
        }
        let boot = if length == LONG_HEADER_BYTES {
            let sender = MemberId(header[2..18].try_into().unwrap());
            let salt = Salt(header[18..34].try_into().unwrap());
            let generation = u32::from_le_bytes(header[34..38].try_into().unwrap());
            let boot = Boot { sender, salt, generation };
            boots.insert(boot.name(&mut crypto).0.to_vec(), boot);
            boot
        } else {
            *boots.get(&header[2..10]).expect("the first datagram of a boot has a long header")
        };
        let mut counter = [0; 8];
        counter[..6].copy_from_slice(&header[length - 6..]);
        let key = crypto.link_key(epoch, &boot.sender, &boot.salt, boot.generation).unwrap();
        let opens = crypto.open(key, u64::from_le_bytes(counter), header, sealed);
        crypto.forget(key);
        if !opens {
            assert_eq!(datagram.from.port(), NEWCOMER, "only a newcomer lacks the group's key");
            found.foreign += 1;
            continue;
        }
        found.opened += 1;
        read_frames(&sealed[..sealed.len() - TAG_BYTES], &mut found.kinds);
    }
    found
}

fn read_frames(mut frames: &[u8], kinds: &mut BTreeSet<u8>) {
    while let [kind, low, high, ..] = *frames {
        let (frame, rest) = frames.split_at(3 + usize::from(u16::from_le_bytes([low, high])));
        let read = Frame::next(&mut Reader::new(frame)).expect("there is a frame");
        let read = read.unwrap_or_else(|error| panic!("frame {kind}: {error}"));
        assert!(!matches!(read, Frame::Unknown), "frame {kind} is not known");
        let mut again = Vec::new();
        read.encode(&mut again);
        assert_eq!(again, frame, "frame {kind}");
        kinds.insert(kind);
        frames = rest;
    }
    assert!(frames.is_empty());
}

/// The capture from agents that share only a group key covers packets, digests, repairs, member
/// records, table gossip, probes, queries and objects.
#[test]
fn datagrams_captured_from_an_older_release_with_a_group_key_decrypt_and_round_trip() {
    let found = open_all("plain.pcap");
    println!("{} datagrams, frames {:?}", found.opened, found.kinds);
    assert_eq!((found.foreign, found.later), (0, 0));
    let common = [1, 2, 3, 4, 5, 6, 9, 10, 11, 12, 13, 14, 20, 22, 23, 24, 25, 26, 27, 40, 41];
    assert!(common.iter().all(|kind| found.kinds.contains(kind)), "{:?}", found.kinds);
}

/// The capture from agents with certificates also covers certificate chains, key rotation and the
/// join handshake.
#[test]
fn datagrams_captured_from_an_older_release_with_certificates_decrypt_and_round_trip() {
    let found = open_all("certified.pcap");
    let Found { kinds, strange, later, foreign, opened } = found;
    println!("{opened} datagrams, {foreign} foreign, {later} later, frames {kinds:?}");
    assert!([29, 31, 32].iter().all(|kind| kinds.contains(kind)), "{kinds:?}");
    assert_eq!(strange, BTreeSet::from([0, 1, 2, 3]));
    assert!(later > 0, "the group has changed its key");
    assert!(foreign < opened / 10, "{foreign} of {opened}");
}
