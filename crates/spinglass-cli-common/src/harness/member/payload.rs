//! The format of measured messages: a header of 21 bytes, by which a receiver sees which messages
//! are missing and how old each is, and the content.

/// The size in bytes of a benchmark message's header, and so the minimum message size.
pub const HEADER_BYTES: usize = 21;

/// The bit position at which the sender's index is stored in a benchmark message's number.
const SENDER_SHIFT: u32 = 48;

/// Returns the first message number of the benchmark sender with index `sender`.
pub const fn first_number(sender: usize) -> u64 {
    (sender as u64) << SENDER_SHIFT
}

/// The type of content that a demo or benchmark message carries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Filler content, which receivers count but do not inspect.
    Counted,
    /// A piece of the streamed file.
    Piece,
    /// The file's BLAKE3 hash, after the last piece. The message's number is the count of pieces.
    End,
    /// A line of text that the demo forwards from its standard input.
    Line,
}

/// The 21-byte header of a benchmark message, from which receivers detect loss and compute latency.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    /// The type of content that follows the header.
    pub kind: Kind,
    /// The measurement step that the message belongs to.
    pub step: u32,
    /// The message's number within the step. The highest 16 bits are its sender's index.
    pub number: u64,
    /// When the message was published, on the machine's monotonic clock.
    pub sent_ns: u64,
}

impl Header {
    /// The index of the member that published the message.
    pub const fn sender(&self) -> usize {
        (self.number >> SENDER_SHIFT) as usize
    }

    /// Encodes a message as this header followed by `content`.
    pub fn with(self, content: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(HEADER_BYTES + content.len());
        bytes.push(match self.kind {
            Kind::Counted => 0,
            Kind::Piece => 1,
            Kind::End => 2,
            Kind::Line => 3,
        });
        bytes.extend_from_slice(&self.step.to_le_bytes());
        bytes.extend_from_slice(&self.number.to_le_bytes());
        bytes.extend_from_slice(&self.sent_ns.to_le_bytes());
        bytes.extend_from_slice(content);
        bytes
    }

    /// Splits a benchmark message into header and content; `None` if it has no valid header.
    pub fn split(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (kind, rest) = bytes.split_first()?;
        let kind = match kind {
            0 => Kind::Counted,
            1 => Kind::Piece,
            2 => Kind::End,
            3 => Kind::Line,
            _ => return None,
        };
        let (step, rest) = rest.split_first_chunk()?;
        let (number, rest) = rest.split_first_chunk()?;
        let (sent_ns, content) = rest.split_first_chunk()?;
        let header = Self {
            kind,
            step: u32::from_le_bytes(*step),
            number: u64::from_le_bytes(*number),
            sent_ns: u64::from_le_bytes(*sent_ns),
        };
        Some((header, content))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_benchmark_payloads_header_and_content_round_trip() {
        for kind in [Kind::Counted, Kind::Piece, Kind::End, Kind::Line] {
            let header = Header { kind, step: 7, number: 1 << 40, sent_ns: 99 };
            let bytes = header.with(b"content");
            assert_eq!(Header::split(&bytes), Some((header, b"content".as_slice())));
            assert_eq!(Header::split(&bytes[..HEADER_BYTES - 1]), None);
        }
        assert_eq!(Header::split(&[9; 30]), None);
    }
}
