//! Reliable connections between two members, which carry calls and their answers.
//! `docs/internals/connections.md` has the protocol.
//!
//! Store calls, snapshots, missing payloads of ordered groups and item fetches use them. A call has
//! no fixed timeout: it lasts while its request or its answer makes progress. Requests to workers
//! use the same [`Channel`], in the packets that released agents know.

mod channel;
mod client;
mod endpoint;
mod framing;
mod handles;
mod server;
mod service;
mod session;
#[cfg(test)]
mod simulation;
mod wire;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{MESSAGE_BYTES_MAX, MemberId, TopicId};

pub(crate) use self::channel::{Channel, Limits, Packet};
pub(crate) use self::client::CALL_TIMEOUTS;
#[cfg(test)]
pub(crate) use self::endpoint::{Network, Path};
pub(crate) use self::handles::{Incoming, Listener, Responder};
pub(crate) use self::service::{ConnectionLayer, Connections};
pub(crate) use self::wire::reencode;

/// The largest request: a message, and the headers of the layer that sends it.
const REQUEST_BYTES_MAX: usize = MESSAGE_BYTES_MAX + 1024;
/// Either end gives a connection up when its retransmissions have had no effect for this long.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// A client forgets a connection that has been idle for this long, and a server somewhat later.
const IDLE_MAX: Duration = Duration::from_secs(300);

/// The two lanes of a connection. Neither waits for the other's lost segments.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Priority {
    /// Sent ahead of topic traffic on the same path. A large message gets normal priority.
    High,
    /// Takes turns with topic traffic on the same path.
    Normal,
}

/// A call to make.
#[derive(Debug, Clone)]
pub(crate) struct Request {
    pub(crate) to: MemberId,
    /// The name under which the called member listens.
    pub(crate) service: TopicId,
    /// The rules must let that member publish on this topic, or its answer is refused.
    pub(crate) answer_topic: Arc<str>,
    pub(crate) priority: Priority,
    pub(crate) body: Bytes,
    pub(crate) answer_bytes_max: usize,
}

/// Why a call has no answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallError {
    /// The member accepts no connection, so nothing was sent. It may be a released agent.
    Unavailable,
    /// The connection has ended, as after a restart. The request may have arrived.
    Reset,
    /// The member has no such service, has no room, or the rules deny the call.
    Refused,
    /// The call has made no progress for the time that its caller allows.
    Timeout,
}
