//! The assertions of the fuzz target `relay`: any bytes can be read as messages between a member
//! and a relay, and as a relay's URL, without a panic; the results are the same after they are
//! written and read again.

use bytes::Bytes;
use spinglass_relay::message::{
    FromRelay, Incoming, Outgoing, Proof, RUN_BYTES_MAX, incoming, outgoing,
};
use spinglass_relay::{Proxy, RelayUrl};

/// Parses `bytes` as each kind of relay message, a relay URL and a proxy URL. Asserts that parsed
/// messages and relay URLs survive a round trip.
pub fn relay(bytes: &[u8]) {
    if let Ok(proof) = Proof::parse(bytes) {
        // `encode` leaves out a chain that is longer than the limit.
        let again = Proof::parse(&proof.encode()).expect("an encoded proof should parse");
        assert!(again == proof || again == Proof { chain: None, ..proof });
    }
    if let Ok(said) = FromRelay::parse(bytes) {
        assert_eq!(FromRelay::parse(&said.encode()), Ok(said));
    }
    if let Ok(run) = Outgoing::parse(bytes) {
        assert!(run.bytes.len() <= RUN_BYTES_MAX);
        assert_eq!(run.datagrams().map(<[u8]>::len).sum::<usize>(), run.bytes.len());
        let again = outgoing(&run.to, run.segment_bytes, run.bytes);
        assert_eq!(Outgoing::parse(&again), Ok(run));
    }
    if let Ok(run) = Incoming::parse(Bytes::copy_from_slice(bytes)) {
        let mut again = incoming(run.from, run.segment_bytes);
        again.extend_from_slice(&run.bytes);
        assert_eq!(Incoming::parse(again.into()), Ok(run));
    }
    if let Ok(text) = str::from_utf8(bytes) {
        if let Ok(url) = text.parse::<RelayUrl>() {
            assert_eq!(url.to_string().parse(), Ok(url));
        }
        let _ = text.parse::<Proxy>();
    }
}
