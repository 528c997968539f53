//! The codec against packets that are written out byte by byte.

use super::Reason::{InvalidAlias, Malformed, NotAuthorized, ProtocolError, TooLarge};
use super::Version::{V5, V311};
use super::*;

fn read(bytes: &[u8], version: Version) -> Result<Packet, Fault> {
    let header = Header::parse(bytes)?.unwrap();
    decode(header, header.body(bytes, 1000)?.unwrap(), version)
}

#[test]
fn invalid_mqtt_packets_are_rejected_with_the_matching_reason_code() {
    let cases: [(&str, &[u8], Reason); 15] = [
        ("five length bytes", b"\x30\xff\xff\xff\xff", Malformed),
        ("only a large header", b"\x30\xff\x7f", TooLarge),
        ("a padded length", b"\xc0\x80\x00", Malformed),
        ("reserved flags", b"\xc1\x00", Malformed),
        ("a trailing byte", b"\xc0\x01\x00", Malformed),
        ("a surrogate", b"\x30\x06\x00\x03\xed\xa0\x80\x00", Malformed),
        ("a line feed in a property", b"\x30\x08\x00\x01a\x04\x03\x00\x01\n", Malformed),
        ("DUP with QoS 0", b"\x38\x04\x00\x01a\x00", Malformed),
        ("a property of CONNECT", b"\x30\x06\x00\x01a\x02\x17\x01", Malformed),
        ("a repeated property", b"\x30\x08\x00\x01a\x04\x01\x01\x01\x01", ProtocolError),
        ("a wildcard", b"\x30\x04\x00\x01#\x00", ProtocolError),
        ("alias 65", b"\x30\x07\x00\x01a\x03\x23\x00\x41", InvalidAlias),
        ("packet id 0", b"\x40\x02\x00\x00", ProtocolError),
        ("no filter", b"\x82\x03\x00\x01\x00", ProtocolError),
        ("shared with No Local", b"\x82\x10\x00\x01\x00\x00\x0a$share/g/a\x04", ProtocolError),
    ];
    for (name, bytes, reason) in cases {
        assert_eq!(read(bytes, V5).map_err(|fault| fault.reason), Err(reason), "{name}");
    }
    assert_eq!(read(b"\xc0\x80\x00", V311), Ok(Packet::PingReq));
}

#[test]
fn an_mqtt_reason_string_is_omitted_if_the_client_opts_out_or_it_is_too_large() {
    let puback = |size_max, wants_problems| {
        let (encoder, mut out) = (Encoder { version: V5, size_max, wants_problems }, Vec::new());
        encoder.ack(&mut out, kind::PUBACK, 7, Some(&NotAuthorized.because("no")));
        out
    };
    assert_eq!(puback(11, true), b"\x40\x09\x00\x07\x87\x05\x1f\x00\x02no");
    assert_eq!(puback(10, true), b"\x40\x04\x00\x07\x87\x00");
    assert_eq!(puback(11, false), b"\x40\x04\x00\x07\x87\x00");
}
