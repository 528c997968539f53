//! WebSocket frames (RFC 6455) as a byte stream.
//!
//! Payload bytes are passed on as they arrive. A reader of whole messages would buffer outside the
//! limits on partial packets, and keep its buffers while the connection is idle.

use std::io::Cursor;

use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{CloseCode, Control, Data, OpCode};

use crate::mqtt::End;
use crate::mqtt::packet::Reason;

const HEADER_BYTES_MAX: usize = 14;
const CONTROL_BYTES_MAX: u64 = 125;

/// The decoding state of the WebSocket frame whose payload is being received.
struct Frame {
    opcode: OpCode,
    /// The masking key, rotated so that it starts at the next byte.
    mask: [u8; 4],
    remaining: u64,
}

/// The WebSocket frame decoder of one MQTT connection.
#[derive(Default)]
pub(crate) struct Frames {
    /// The bytes received so far of a WebSocket frame's header, or of a control frame's payload.
    partial: Vec<u8>,
    frame: Option<Frame>,
    is_fragmented: bool,
    /// The payload of the latest unanswered ping.
    ping: Option<Vec<u8>>,
    error: Option<CloseCode>,
}

impl Frames {
    /// Decodes the WebSocket frames in `bytes`, and appends their binary payload to `out`. Stops at
    /// a close frame or an error.
    pub(crate) fn read(&mut self, mut bytes: &[u8], out: &mut Vec<u8>) -> Result<(), End> {
        loop {
            if self.frame.is_none() {
                self.frame = self.read_header(&mut bytes)?;
            }
            let Some(frame) = &mut self.frame else { return Ok(()) };
            let (payload, rest) = bytes.split_at(frame.remaining.min(bytes.len() as u64) as usize);
            bytes = rest;
            let target =
                if matches!(frame.opcode, OpCode::Data(_)) { &mut *out } else { &mut self.partial };
            let mask = frame.mask;
            target.extend(payload.iter().enumerate().map(|(index, byte)| byte ^ mask[index % 4]));
            frame.mask.rotate_left(payload.len() % 4);
            frame.remaining -= payload.len() as u64;
            if frame.remaining > 0 {
                return Ok(());
            }
            match frame.opcode {
                OpCode::Control(Control::Close) => return Err(End::Closed),
                OpCode::Control(Control::Ping) => self.ping = Some(self.partial.clone()),
                _ => (),
            }
            self.partial.clear();
            self.frame = None;
        }
    }

    fn read_header(&mut self, bytes: &mut &[u8]) -> Result<Option<Frame>, End> {
        let known = self.partial.len();
        self.partial.extend(bytes.iter().take(HEADER_BYTES_MAX));
        let mut cursor = Cursor::new(&self.partial);
        let Ok(parsed) = FrameHeader::parse(&mut cursor) else { return Err(self.invalid()) };
        let Some((header, remaining)) = parsed else { return Ok(None) };
        *bytes = &bytes[cursor.position() as usize - known..];
        self.partial.clear();

        let FrameHeader {
            is_final,
            rsv1: false,
            rsv2: false,
            rsv3: false,
            opcode,
            mask: Some(mask),
        } = header
        else {
            return Err(self.invalid());
        };
        match (opcode, self.is_fragmented) {
            (OpCode::Data(Data::Binary), false) | (OpCode::Data(Data::Continue), true) => {
                self.is_fragmented = !is_final;
            }
            (OpCode::Data(Data::Text), _) => {
                self.error = Some(CloseCode::Unsupported);
                return Err(Reason::ProtocolError.because("MQTT needs binary frames").into());
            }
            (OpCode::Control(_), _) if is_final && remaining <= CONTROL_BYTES_MAX => (),
            _ => return Err(self.invalid()),
        }
        Ok(Some(Frame { opcode, mask, remaining }))
    }

    fn invalid(&mut self) -> End {
        self.error = Some(CloseCode::Protocol);
        Reason::ProtocolError.because("invalid WebSocket frame").into()
    }

    /// Returns the pong frame for the latest unanswered ping, if any, and marks that ping as
    /// answered.
    pub(super) fn take_pong(&mut self) -> Option<Vec<u8>> {
        self.ping.take().map(|payload| control_frame(Control::Pong, &payload))
    }

    pub(super) fn close_frame(&self) -> Vec<u8> {
        let code = u16::from(self.error.unwrap_or(CloseCode::Normal));
        control_frame(Control::Close, &code.to_be_bytes())
    }
}

/// Encodes the frame header of an unfragmented binary WebSocket message of `length` bytes.
pub(super) fn binary_header(length: usize) -> Vec<u8> {
    header(OpCode::Data(Data::Binary), length)
}

fn control_frame(control: Control, payload: &[u8]) -> Vec<u8> {
    [&header(OpCode::Control(control), payload.len()), payload].concat()
}

fn header(opcode: OpCode, length: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    // Writing to a vector cannot fail.
    let _ = FrameHeader { opcode, ..FrameHeader::default() }.format(length as u64, &mut bytes);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn websocket_fragments_around_a_ping_are_reassembled_at_every_read_size() {
        let bytes = b"\x02\x85\x01\x02\x03\x04`````\x89\x81\0\0\0\0p\x80\x81\0\0\0\0z";
        for size in 1..=bytes.len() {
            let (mut frames, mut data) = (Frames::default(), Vec::new());
            bytes.chunks(size).try_for_each(|chunk| frames.read(chunk, &mut data)).unwrap();
            assert_eq!(data, b"abcdaz");
            assert_eq!(frames.take_pong().unwrap(), b"\x8a\x01p");
        }
    }

    #[test]
    fn text_and_invalid_frames_close_the_websocket_with_the_matching_code() {
        let cases: [(&[u8], u16); 4] = [
            (b"\x81\x80\0\0\0\0", 1003),
            (b"\x82\x00", 1002),
            (b"\x80\x80\0\0\0\0", 1002),
            (b"\x89\xfe\x01\x00\0\0\0\0", 1002),
        ];
        for (bytes, code) in cases {
            let mut frames = Frames::default();
            assert!(frames.read(bytes, &mut Vec::new()).is_err());
            assert_eq!(frames.close_frame()[2..], code.to_be_bytes());
        }
    }
}
