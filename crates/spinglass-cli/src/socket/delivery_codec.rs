//! The encoding of a subscription's events on the agent's socket.
//!
//! ```text
//!  any event      [incarnation, event] as a line of JSON | a message's bytes
//!  continuation   '+' | first packet u64 | length u32 | bytes
//! ```
//!
//! A continuation is a message with the stream, time and headers of the message before it. An agent
//! sends those only to a client that has asked for them.

use anyhow::{Result, bail, ensure};
use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use spinglass::MESSAGE_BYTES_MAX;

use super::delivery::{Delivery, DeliveryKind};

const CONTINUATION: u8 = b'+';
const CONTINUATION_BYTES: usize = 1 + size_of::<u64>() + size_of::<u32>();
/// The maximum length of an event's JSON line, including its escaped headers and topic.
pub(super) const LINE_BYTES_MAX: usize = 1 << 20;

/// Appends an event's metadata, but not its payload, to `out`. Uses a compact form if it has the
/// same stream and headers as `previous`.
pub(super) fn encode(
    next: &Delivery,
    previous: Option<&Delivery>,
    out: &mut Vec<u8>,
) -> Result<()> {
    if let DeliveryKind::Message { first, bytes, .. } = next.what
        && previous.is_some_and(|previous| next.continues(previous))
    {
        out.put_u8(CONTINUATION);
        out.put_u64(first);
        out.put_u32(bytes.try_into()?);
    } else {
        serde_json::to_writer(&mut *out, &(next.incarnation, &next.what))?;
        out.push(b'\n');
    }
    Ok(())
}

#[derive(Debug, Default)]
pub(super) struct Decoder {
    /// The sender incarnation and metadata of the most recently decoded event header.
    last: Option<(u64, DeliveryKind)>,
    /// Whether the last event's payload has yet to be read.
    is_pending: bool,
}

impl Decoder {
    /// Takes the next event from `input`, if it is complete.
    pub(super) fn decode(&mut self, input: &mut BytesMut) -> Result<Option<Delivery>> {
        self.is_pending = self.is_pending || self.read_head(input)?;
        let Some((incarnation, what)) = self.last.as_ref().filter(|_| self.is_pending) else {
            return Ok(None);
        };
        let mut payload = Bytes::new();
        if let DeliveryKind::Message { bytes, .. } = *what {
            ensure!(bytes <= MESSAGE_BYTES_MAX, "a message is too large");
            if input.len() < bytes {
                return Ok(None);
            }
            payload = input.split_to(bytes).freeze();
        }
        self.is_pending = false;
        Ok(Some(Delivery { what: what.clone(), incarnation: *incarnation, payload }))
    }

    /// Consumes an event's header, which precedes the payload, from `input`. Returns `false` if
    /// more bytes are needed.
    fn read_head(&mut self, input: &mut BytesMut) -> Result<bool> {
        if input.first() != Some(&CONTINUATION) {
            let Some(end) = input.iter().position(|byte| *byte == b'\n') else {
                ensure!(input.len() < LINE_BYTES_MAX, "an event is too long");
                return Ok(false);
            };
            self.last = Some(serde_json::from_slice(&input.split_to(end + 1))?);
            return Ok(true);
        }
        if input.len() < CONTINUATION_BYTES {
            return Ok(false);
        }
        let Some((_, DeliveryKind::Message { offset, first, bytes, .. })) = &mut self.last else {
            bail!("a continuation follows no message");
        };
        input.advance(1);
        (*first, *bytes) = (input.get_u64(), input.get_u32() as usize);
        *offset = offset.and(Some(*first));
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Map;
    use spinglass_core::Prng;

    use super::*;

    /// Generates a random event: usually a message whose metadata differs from a common default in
    /// at most one field, and sometimes a gap.
    fn event(rng: &mut Prng) -> Delivery {
        let payload = Bytes::from(b"+\n[".repeat(rng.index(4)));
        let (odd, first, bytes) = (rng.index(20), rng.next_u64(), payload.len());
        let [topic, from] = [0, 1].map(|field| if odd == field { "b" } else { "a" }.into());
        let headers = Map::from_iter((odd == 2).then(|| ("name".into(), 1.into())));
        let (for_all, incarnation) = (odd == 3, (odd == 4).into());
        if odd == 5 {
            let what = DeliveryKind::Gap {
                offset: None,
                topic,
                from,
                first,
                for_all,
                packets: 1,
                messages: None,
                name: None,
            };
            return Delivery { what, incarnation, payload: Bytes::new() };
        }
        let what = DeliveryKind::Message {
            offset: None,
            topic,
            from,
            first,
            for_all,
            time: None,
            bytes,
            headers,
        };
        Delivery { what, incarnation, payload }
    }

    fn encoded(events: &[Delivery], continues: bool) -> Vec<u8> {
        let (mut out, mut previous) = (Vec::new(), None);
        for event in events {
            encode(event, previous.replace(event).filter(|_| continues), &mut out).unwrap();
            out.extend(&event.payload);
        }
        out
    }

    fn decoded(bytes: &[u8], read_bytes: usize) -> Result<Vec<Delivery>> {
        let (mut decoder, mut input, mut events) =
            (Decoder::default(), BytesMut::new(), Vec::new());
        for read in bytes.chunks(read_bytes) {
            input.extend(read);
            while let Some(event) = decoder.decode(&mut input)? {
                events.push(event);
            }
        }
        Ok(events)
    }

    #[test]
    fn json_and_compact_encodings_decode_to_the_same_events_at_any_read_size() {
        let mut rng = Prng::new(1);
        let events: Vec<_> = (0..500).map(|_| event(&mut rng)).collect();
        let [released, compact] = [false, true].map(|continues| encoded(&events, continues));
        assert!(compact.len() < released.len() * 2 / 3);
        for read_bytes in [1, 7, 4096] {
            assert_eq!(decoded(&released, read_bytes).unwrap(), events);
            assert_eq!(decoded(&compact, read_bytes).unwrap(), events);
        }
    }

    #[test]
    fn the_event_decoder_rejects_corrupted_input_without_a_panic() {
        assert!(decoded(&[CONTINUATION; CONTINUATION_BYTES], 1).is_err());
        assert!(decoded(&vec![b'['; LINE_BYTES_MAX], LINE_BYTES_MAX).is_err());
        let mut rng = Prng::new(2);
        let is_refused = |_: &u32| {
            let mut bytes = encoded(&[(); 4].map(|()| event(&mut rng)), true);
            let at = rng.index(bytes.len());
            bytes[at] = rng.index(256) as u8;
            decoded(&bytes, 64).is_err()
        };
        assert!((0..2_000).filter(is_refused).count() > 1_000);
    }
}
