//! The body of the fuzz target `mqtt`. It is here because the codec is private.

use spinglass_mqtt::{Message, PACKET_BYTES_MAX};

use super::packet::{
    Encoder, Fault, Header, Outgoing, Packet, Version, decode, decode_connect, kind,
};
use super::transport::Frames;

/// Fuzz target: parses `bytes` as MQTT 3.1.1 packets, as MQTT 5 packets, and as WebSocket frames.
///
/// # Panics
/// A message changes when it is encoded and decoded, or frames depend on how they are split.
pub fn fuzz(bytes: &[u8]) {
    for version in [Version::V311, Version::V5] {
        let mut encoder = Encoder::new(version);
        if let Err(fault) = read_packets(bytes, &mut encoder) {
            encoder.refuse(&mut Vec::new(), &fault);
            encoder.disconnect(&mut Vec::new(), &fault);
        }
    }
    let read_frames = |size| {
        let (mut frames, mut data) = (Frames::default(), Vec::new());
        (bytes.chunks(size).try_for_each(|chunk| frames.read(chunk, &mut data)), data)
    };
    assert_eq!(read_frames(usize::MAX), read_frames(1 + bytes.len() % 7));
}

fn read_packets(mut bytes: &[u8], encoder: &mut Encoder) -> Result<(), Fault> {
    while let Some(header) = Header::parse(bytes)?
        && let Some(body) = header.body(bytes, PACKET_BYTES_MAX)?
    {
        if header.kind == kind::CONNECT {
            if let Some(will) = decode_connect(header, body, encoder)?.connect.will {
                round_trip(will, None, *encoder);
            }
        } else if let Packet::Publish { message, id, .. } = decode(header, body, encoder.version)?
            && !message.topic.is_empty()
        {
            round_trip(message, id, *encoder);
        }
        bytes = &bytes[header.packet_size..];
    }
    Ok(())
}

fn round_trip(mut message: Message, id: Option<u16>, encoder: Encoder) {
    message.qos *= u8::from(id.is_some());
    let Message { qos, retain, expiry, .. } = message;
    let outgoing = Outgoing {
        message: &message,
        id,
        qos,
        is_duplicate: false,
        retain,
        expiry,
        identifiers: &[],
    };
    let mut bytes = Vec::new();
    if !encoder.publish(&mut bytes, &outgoing) {
        return assert!(bytes.is_empty());
    }
    bytes.extend_from_slice(&message.payload);
    let header = Header::parse(&bytes).ok().flatten().expect("the encoder writes a header");
    assert_eq!(header.packet_size, bytes.len());
    let decoded = decode(header, &bytes[header.size..], encoder.version);
    assert_eq!(decoded, Ok(Packet::Publish { message, id, alias: None, is_duplicate: false }));
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::fuzz;

    #[test]
    fn the_mqtt_fuzz_target_survives_truncated_and_mutated_corpus_files() {
        let corpus = concat!(env!("CARGO_MANIFEST_DIR"), "/../../fuzz/corpus/mqtt");
        for entry in fs::read_dir(corpus).unwrap() {
            let bytes = fs::read(entry.unwrap().path()).unwrap();
            for at in 0..bytes.len() {
                fuzz(&bytes[..=at]);
                for byte in [0, 1, 0x26, 0x7F, 0x80, 0xFF] {
                    fuzz(&[&bytes[..at], &[byte], &bytes[at + 1..]].concat());
                }
            }
        }
    }
}
