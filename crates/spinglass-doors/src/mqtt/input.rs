//! A connection's received bytes, split into packets. The buffer is freed whenever it is empty.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep};

use super::End;
use super::budget::{Account, FREE_BYTES};
use super::packet::{Fault, Header, Packet, Reason, Version, decode};
use super::transport::{READ_BYTES_MAX, Transport};

/// How long a connection pauses reading before it checks the exhausted receive-memory budget again.
const PAUSE: Duration = Duration::from_millis(250);

/// Bytes that are received, but not handled yet.
pub(super) struct Input {
    bytes: Vec<u8>,
    /// The offset of the next unhandled MQTT packet in the receive buffer.
    start: usize,
    packet_bytes_max: usize,
    account: Account,
    pause: Option<Pin<Box<Sleep>>>,
}

impl Input {
    pub(super) const fn new(bytes: Vec<u8>, packet_bytes_max: usize, account: Account) -> Self {
        Self { bytes, start: 0, packet_bytes_max, account, pause: None }
    }

    /// Whether reading is paused because the shared receive-memory budget is exhausted, rather than
    /// because the client is silent.
    pub(super) const fn is_paused(&self) -> bool {
        self.pause.is_some()
    }

    /// Whether at least `FREE_BYTES` are buffered, which is more than a small MQTT packet needs.
    pub(super) const fn is_large(&self) -> bool {
        self.bytes.len() >= FREE_BYTES
    }

    fn peek(&self) -> Result<Option<(Header, &[u8])>, Fault> {
        let bytes = &self.bytes[self.start..];
        let Some(header) = Header::parse(bytes)? else { return Ok(None) };
        Ok(header.body(bytes, self.packet_bytes_max)?.map(|body| (header, body)))
    }

    /// Reads once from the transport into the buffer, within the memory budget, unless a complete
    /// packet is already buffered.
    pub(super) fn poll_fill(
        &mut self,
        cx: &mut Context<'_>,
        transport: &mut Transport,
        now: Instant,
    ) -> Poll<Result<(), End>> {
        self.pause = None;
        if self.peek()?.is_some() {
            return Poll::Ready(Ok(()));
        }
        self.compact();
        let free = FREE_BYTES.saturating_sub(self.bytes.len());
        let limit = if self.account.may_grow(now) { READ_BYTES_MAX } else { free };
        if limit == 0 {
            return self.pause.insert(Box::pin(sleep(PAUSE))).as_mut().poll(cx).map(Ok);
        }
        transport.poll_read(cx, &mut self.bytes, limit)
    }

    /// Takes the next packet, if it is complete.
    pub(super) fn next_packet(&mut self, version: Version) -> Result<Option<Packet>, Fault> {
        let Some((header, body)) = self.peek()? else { return Ok(None) };
        let packet = decode(header, body, version)?;
        self.start += header.packet_size;
        self.account.release();
        Ok(Some(packet))
    }

    /// Frees handled bytes, and charges the rest to the shared receive-memory budget. Fails if the
    /// connection was evicted from it.
    pub(super) fn settle(&mut self, cx: &Context<'_>, now: Instant) -> Result<(), Fault> {
        if self.start > self.bytes.len() / 2 {
            self.compact();
        }
        let is_kept = self.account.charge(self.bytes.len(), now, cx.waker());
        Reason::ServerBusy.unless(is_kept, "the packet arrives too slowly, and memory is short")
    }

    fn compact(&mut self) {
        if self.start > 0 {
            self.bytes = self.bytes[self.start..].to_vec();
            self.start = 0;
        }
    }
}
