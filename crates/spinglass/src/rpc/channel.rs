//! A [channel](connection::Channel) that carries the messages of requests.

use std::ops::{Deref, DerefMut};

use spinglass_core::Instant;
use spinglass_core::wire::Malformed;

use super::wire::{Body, HEADER_BYTES_MAX, Message, Packet};
use spinglass_node::connection::{self, Limits};

/// The limits of a request/reply channel. The window is 128 segments, which one acknowledgment
/// covers.
const LIMITS: Limits = Limits {
    window: u128::BITS as usize,
    message_bytes: crate::MESSAGE_BYTES_MAX + 4096,
    header_bytes: HEADER_BYTES_MAX,
};

#[derive(Debug)]
pub(super) struct Channel(connection::Channel);

impl Channel {
    pub(super) fn new(now: Instant) -> Self {
        Self(connection::Channel::new(&LIMITS, None, now))
    }

    /// Queues a message about job attempt `attempt`. An `Accepted` receipt is delayed briefly, so
    /// that it can share a packet with the reply.
    pub(super) fn send(&mut self, attempt: u64, body: Body, now: Instant) {
        let may_wait = matches!(body, Body::Accepted(_));
        let (head, payload) = Message { attempt, body }.encode();
        self.0.push(attempt, head, payload, may_wait, now);
    }

    /// Processes an incoming packet, and returns the request/reply messages that are now fully
    /// reassembled.
    pub(super) fn receive(
        &mut self,
        packet: Packet,
        now: Instant,
    ) -> Result<Vec<Message>, Malformed> {
        self.0.receive(packet.body, now)?.iter().map(Message::parse).collect()
    }
}

impl Deref for Channel {
    type Target = connection::Channel;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Channel {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}
