//! Bytes that wait to be written. Large payloads are shared with other connections, not copied.

use std::collections::VecDeque;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, Bytes};

use super::Socket;

/// The payload size, in bytes, from which an outgoing payload is referenced rather than copied into
/// the write buffer. Smaller ones are cheaper to copy than to write as a separate slice.
const SHARED_BYTES_MIN: usize = 2048;
/// Maximum number of buffers in one vectored write to a socket.
const SLICES_MAX: usize = 80;

/// A batch of encoded MQTT packets that are written to the socket together.
#[derive(Default)]
pub(crate) struct Batch {
    chunks: VecDeque<Bytes>,
    /// The last buffer of the output batch, to which further encoded packets are appended.
    pub(crate) tail: Vec<u8>,
}

impl From<Vec<u8>> for Batch {
    fn from(tail: Vec<u8>) -> Self {
        Self { chunks: VecDeque::new(), tail }
    }
}

impl Batch {
    pub(crate) fn push_payload(&mut self, payload: &Bytes) {
        if payload.len() < SHARED_BYTES_MIN {
            self.tail.extend_from_slice(payload);
        } else {
            self.chunks.extend([std::mem::take(&mut self.tail).into(), payload.clone()]);
        }
    }

    pub(super) fn size(&self) -> usize {
        self.chunks.iter().map(Bytes::len).sum::<usize>() + self.tail.len()
    }
}

/// A connection's unwritten bytes. It holds no memory while it is empty.
#[derive(Default)]
pub(super) struct Output {
    chunks: VecDeque<Bytes>,
}

impl Output {
    pub(super) fn is_empty(&self) -> bool {
        self.chunks.is_empty()
    }

    pub(super) fn push(&mut self, batch: impl Into<Batch>) {
        let Batch { chunks, tail } = batch.into();
        self.chunks.extend(chunks.into_iter().chain([tail.into()]).filter(|it| !it.is_empty()));
    }

    /// Writes all queued chunks to `socket` and flushes it.
    pub(super) fn poll_write(
        &mut self,
        cx: &mut Context<'_>,
        mut socket: Pin<&mut dyn Socket>,
    ) -> Poll<io::Result<()>> {
        while !self.is_empty() {
            let mut slices = [IoSlice::new(&[]); SLICES_MAX];
            for (slice, chunk) in slices.iter_mut().zip(&self.chunks) {
                *slice = IoSlice::new(chunk);
            }
            let slices = &slices[..self.chunks.len().min(SLICES_MAX)];
            match ready!(socket.as_mut().poll_write_vectored(cx, slices))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                written => self.advance(written),
            }
        }
        self.chunks = VecDeque::new();
        socket.poll_flush(cx)
    }

    fn advance(&mut self, mut count: usize) {
        while let Some(chunk) = self.chunks.front_mut() {
            if count < chunk.len() {
                return chunk.advance(count);
            }
            count -= chunk.len();
            self.chunks.pop_front();
        }
    }
}
