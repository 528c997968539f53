//! The body of the fuzz target `adhoc`: a node receives arbitrary frames from an insider, who has
//! the key.

use std::time::Duration;

use spinglass_core::adhoc::frame::Frame;
use spinglass_core::adhoc::{Boot, Config, Node, Spread};
use spinglass_core::crypto::{Crypto as _, Epoch, Salt};
use spinglass_core::wire::Reader;
use spinglass_core::{Instant, MemberId, Pattern};
use spinglass_crypto::{GroupKeys, RealCrypto, SigningKey};

/// Returns a cryptography provider with the shared test group key, and a signing key derived from
/// `number`.
pub fn crypto(number: u8) -> RealCrypto {
    RealCrypto::new(SigningKey::from_seed([number; 32]), GroupKeys::from_key([7; 32]))
}

/// Creates the ad hoc node under test, number 0, with the given dissemination strategy.
pub fn node(spread: Spread) -> Node {
    let config = Config { spread, ..Config::default() };
    Node::new(Instant::START, config, Box::new(crypto(0)), Boot([0; 12])).expect("valid settings")
}

/// Encrypts `frames` into an ad hoc datagram from node 1, as specified in docs/reference/wire.md.
pub fn sealed(counter: u8, frames: &[u8]) -> Vec<u8> {
    let (mut crypto, mut salt, mut frames) = (crypto(1), [0; 16], frames.to_vec());
    salt[..12].fill(1);
    let key =
        crypto.link_key(Epoch(0), &MemberId(*b"spinglass ad hoc"), &Salt(salt), 0).expect("a key");
    let header = [&[0xa1, 0], &salt[..12], &[counter]].concat();
    let tag = crypto.seal(key, counter.into(), &header, &mut frames);
    [header, frames, tag.into()].concat()
}

/// Fuzz target: ad hoc frames must round-trip, and must not make a node panic, loop forever or send
/// oversized datagrams.
pub fn adhoc(bytes: &[u8]) {
    let (mut reader, mut again) = (Reader::new(bytes), Vec::new());
    while let Ok(frame) = Frame::parse(&mut reader) {
        again.extend(frame.encode());
    }
    assert!(bytes.starts_with(&again));
    let mut node = node([Spread::Relays, Spread::Tree][bytes.len() % 2]);
    let (mut now, mut reader) =
        (Instant::START, node.subscribe(Pattern::new("#").expect("a valid pattern"), false));
    assert!(node.handle_datagram(now, &mut bytes.to_vec()).is_err());
    for counter in 0..3 {
        let _ = node.handle_datagram(now, &mut sealed(counter, bytes));
        while now < Instant::START + Duration::from_secs(u64::from(counter) + 1) {
            now = now.max(node.poll_timeout());
            node.handle_timeout(now);
            while let Some(datagram) = node.poll_transmit(now) {
                assert!(datagram.len() <= node.config().frame_bytes);
            }
            while node.read(now, &mut reader).is_some() {}
        }
    }
}
