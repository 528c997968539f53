//! Charges a WebSocket's input buffer to the budget for clients.
//!
//! tungstenite allocates a frame as soon as it has the header, and keeps that memory until the
//! connection ends. So the headers are read here first.

use std::io::{self, Cursor};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use spinglass_agent::budget::{Charge, OverBudget};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{Data, OpCode};

const HEADER_BYTES_MAX: usize = 14;

/// A connection whose reads fail with [`OverBudget`] at a message that has no room.
pub(super) struct Metered<S> {
    inner: S,
    meter: Meter,
}

struct Meter {
    /// The bytes so far of the next frame's header.
    header: Vec<u8>,
    /// The bytes before that header.
    remaining: u64,
    /// The size of the current message's frames so far, and that of the largest message.
    message_bytes: usize,
    largest_bytes: usize,
    /// tungstenite refuses a longer message without allocating it.
    bytes_max: usize,
    charge: Charge,
}

impl<S> Metered<S> {
    pub(super) const fn new(inner: S, bytes_max: usize, charge: Charge) -> Self {
        let header = Vec::new();
        let meter =
            Meter { header, remaining: 0, message_bytes: 0, largest_bytes: 0, bytes_max, charge };
        Self { inner, meter }
    }
}

impl Meter {
    fn count(&mut self, mut bytes: &[u8]) -> Result<(), OverBudget> {
        loop {
            let skipped = self.remaining.min(bytes.len() as u64);
            self.remaining -= skipped;
            bytes = &bytes[skipped as usize..];
            if bytes.is_empty() {
                return Ok(());
            }
            let known = self.header.len();
            self.header.extend(bytes.iter().take(HEADER_BYTES_MAX));
            let mut cursor = Cursor::new(&self.header);
            // The header is incomplete, or tungstenite will close the connection for it.
            let Ok(Some((header, length))) = FrameHeader::parse(&mut cursor) else { return Ok(()) };
            bytes = &bytes[cursor.position() as usize - known..];
            self.header.clear();
            self.remaining = length;
            if let OpCode::Data(kind) = header.opcode
                && kind != Data::Continue
            {
                self.message_bytes = 0;
            }
            self.add(usize::try_from(length).unwrap_or(usize::MAX))?;
        }
    }

    fn add(&mut self, bytes: usize) -> Result<(), OverBudget> {
        self.message_bytes = self.message_bytes.saturating_add(bytes).min(self.bytes_max);
        self.largest_bytes = self.largest_bytes.max(self.message_bytes);
        self.charge.resize_buffer(self.largest_bytes)
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Metered<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.inner).poll_read(cx, buffer))?;
        let counted = self.meter.count(&buffer.filled()[before..]);
        if counted.is_err() {
            buffer.set_filled(before);
        }
        Poll::Ready(counted.map_err(io::Error::other))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Metered<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use spinglass_agent::budget::Budget;

    use super::*;

    fn frame(first: u8, length: usize) -> Vec<u8> {
        [&[first, 0xff][..], &(length as u64).to_be_bytes(), &[0; 4], &vec![0; length]].concat()
    }

    #[test]
    fn the_largest_message_is_charged_however_its_bytes_arrive() {
        let fragments = [frame(0x02, 70_000), frame(0x00, 70_000), frame(0x80, 70_000)];
        let bytes = [frame(0x82, 100_000), fragments.concat(), frame(0x82, 100_000)].concat();
        for size in [1, 5, 4096, bytes.len()] {
            let budget = Budget::default();
            let mut metered = Metered::new((), 1 << 20, budget.account());
            for part in bytes.chunks(size) {
                metered.meter.count(part).unwrap();
            }
            assert_eq!(budget.used(), 210_000, "{size}");
        }
    }
}
