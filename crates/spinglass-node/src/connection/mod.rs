//! Reliable connections between two members, which carry calls and their answers.
//! `docs/internals/connections.md` has the protocol.
//!
//! Store calls, snapshots, missing payloads of ordered groups and item fetches use them. A call has
//! no fixed timeout: it lasts while its request or its answer makes progress. Requests to workers
//! use the same [`Channel`] in packets of their own, which a connection's key authenticates.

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

pub use self::channel::{Channel, Limits, Packet};
pub use self::client::CALL_TIMEOUTS;
#[cfg(any(test, feature = "simulation"))]
pub use self::endpoint::{Network, Path};
pub use self::handles::{Incoming, Listener, Responder};
pub use self::service::{ConnectionLayer, Connections};
pub use self::wire::reencode;

/// The maximum size of a remote call's request: the largest message, plus room for the calling
/// layer's headers.
const REQUEST_BYTES_MAX: usize = MESSAGE_BYTES_MAX + 4096;
/// Either end closes a connection when its retransmissions have gone unacknowledged for this long.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// A client forgets a connection that has been idle for this long, and a server somewhat later.
const IDLE_MAX: Duration = Duration::from_secs(300);

/// Stands for the topic of a service that applies the access rules itself.
pub const UNRESTRICTED: &str = "";

/// Selects one of a connection's two independent reliable streams (lanes). Packet loss in one does
/// not block the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// Sent ahead of topic traffic on the same path. A large message gets normal priority.
    High,
    /// Shares the network path's capacity with publish/subscribe traffic, without precedence.
    Normal,
}

/// An outgoing remote call: the target member and service, the request body, and limits on the
/// response.
#[derive(Debug, Clone)]
pub struct Request {
    pub to: MemberId,
    /// The id of the service to call, under which the target member registered its listener.
    pub service: TopicId,
    /// The topic on which the access rules must allow the called member to publish, or its response
    /// is rejected.
    pub answer_topic: Arc<str>,
    pub priority: Priority,
    pub body: Bytes,
    pub answer_bytes_max: usize,
}

/// Why a call has no answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallError {
    /// No connection could be opened, so nothing was sent.
    Unavailable,
    /// The connection has ended, as after a restart. The request may have arrived.
    Reset,
    /// The called member has no such service or is at capacity, or the access rules deny the call.
    Refused,
    /// The call has made no progress for the time that its caller allows.
    Timeout,
}
