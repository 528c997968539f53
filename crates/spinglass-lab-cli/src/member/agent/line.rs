//! Measured messages as lines of text, which `send` and server-sent events need. The header is in
//! hexadecimal, and takes its extra space from the content, so a message keeps its size.

use crate::member::HEADER_BYTES;

/// The minimum size of a benchmark message sent as a text line: room for its header in hexadecimal.
pub(crate) const LINE_BYTES_MIN: usize = 2 * HEADER_BYTES;

/// Hex-encodes a message's binary header in place, so that it can be sent as a text line. The
/// message needs at least [`LINE_BYTES_MIN`] bytes.
pub(super) fn encode(message: &mut [u8]) {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    for at in (0..HEADER_BYTES).rev() {
        let byte = usize::from(message[at]);
        message[2 * at] = DIGITS[byte >> 4];
        message[2 * at + 1] = DIGITS[byte & 15];
    }
}

/// Decodes the hexadecimal message header at the start of a line. Returns `None` if the line has
/// none.
pub(super) fn decode(line: &[u8]) -> Option<[u8; HEADER_BYTES]> {
    let digit = |at: usize| char::from(*line.get(at)?).to_digit(16);
    let mut header = [0; HEADER_BYTES];
    for (at, byte) in header.iter_mut().enumerate() {
        *byte = (digit(2 * at)? << 4 | digit(2 * at + 1)?) as u8;
    }
    Some(header)
}
