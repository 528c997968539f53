//! The values that the broker and its front end exchange.

use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::Rights;

/// An application message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Message {
    /// The topic name.
    pub topic: Arc<str>,
    /// The message's payload.
    pub payload: Bytes,
    /// The quality of service that the message was published with: 0, 1 or 2.
    pub qos: u8,
    /// Whether the message replaces the topic's retained message.
    pub retain: bool,
    /// The message's lifetime in seconds, from its publication.
    pub expiry: Option<u32>,
    /// The message's other properties, if it has any.
    pub properties: Option<Box<Properties>>,
}

/// The properties of MQTT 5 that reach subscribers unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Properties {
    /// The payload format indicator.
    pub is_utf8: Option<bool>,
    /// The content type.
    pub content_type: Option<String>,
    /// The topic for a response.
    pub response_topic: Option<String>,
    /// Identifies the request that a response belongs to.
    pub correlation_data: Option<Vec<u8>>,
    /// User properties, in order. Names may repeat.
    pub user: Vec<(String, String)>,
}

/// An authenticated client's request to connect.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Connect {
    /// The client id. The broker assigns one if it is empty.
    pub id: String,
    /// The authenticated user. Each user has client ids of its own.
    pub user: Option<String>,
    /// The topics that the client may use.
    pub rights: Rights,
    /// Whether an existing session is discarded.
    pub clean_start: bool,
    /// Seconds for which the session outlasts the connection.
    pub session_expiry: u32,
    /// The most unacknowledged messages that the client accepts.
    pub receive_maximum: Option<u16>,
    /// Whether the front end can deliver with quality of service 2. Otherwise 1 is granted.
    pub supports_qos_2: bool,
    /// Published if the connection ends abnormally.
    pub will: Option<Message>,
    /// Seconds for which the will waits for the client to return.
    pub will_delay: u32,
    /// The client's address.
    pub address: Option<SocketAddr>,
    /// The protocol version, such as `3.1.1`.
    pub version: &'static str,
    /// `tcp`, `tls`, `ws` or `wss`.
    pub transport: &'static str,
}

/// Whether a subscription receives the matching retained messages when it is made.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum RetainHandling {
    /// Send retained messages on every subscribe request.
    #[default]
    Always,
    /// Send retained messages only if the subscription is new.
    IfNew,
    /// Send no retained messages on subscribing.
    Never,
}

/// The options of a subscription.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SubscribeOptions {
    /// The highest quality of service.
    pub qos: u8,
    /// Whether the client's own messages are left out.
    pub no_local: bool,
    /// Whether live messages keep their retain flag.
    pub retain_as_published: bool,
    /// When retained messages are sent.
    pub retain_handling: RetainHandling,
    /// The subscription identifier.
    pub identifier: Option<u32>,
}

/// A message to send to a client. Its fields take the place of the message's own.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Delivery {
    /// The topic, payload and properties.
    pub message: Arc<Message>,
    /// The packet id, if the client has to acknowledge the message.
    pub packet_id: Option<u16>,
    /// The quality of service of this delivery.
    pub qos: u8,
    /// Whether the client has the message already, and is only sent the release of its packet id.
    pub is_release: bool,
    /// Whether an earlier connection may have received the message.
    pub is_duplicate: bool,
    /// The retain flag.
    pub retain: bool,
    /// The remaining lifetime in seconds.
    pub expiry: Option<u32>,
    /// The identifiers of the matching subscriptions.
    pub identifiers: Vec<u32>,
}

/// Why the broker refuses an operation or ends a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The client id is too long.
    #[error("a client id may have 255 bytes")]
    ClientId,
    /// The topic name is invalid or too long.
    #[error("a topic name has 1 to 255 bytes, and no wildcards or control characters")]
    TopicName,
    /// The topic filter is invalid or too long.
    #[error("a topic filter has 1 to 255 bytes; + and # are whole levels, and # is the last")]
    TopicFilter,
    /// The user's rights or the fleet's rules deny the operation, or the topic is reserved.
    #[error("the topic is reserved, or the user's rights or the fleet's rules deny it")]
    NotAuthorized,
    /// The named limit is reached.
    #[error("the limit on {0} is reached")]
    Quota(&'static str),
    /// The same client has connected again, here or at another agent.
    #[error("another connection has taken this client id")]
    TakenOver,
    /// The agent is stopping.
    #[error("the agent is stopping")]
    ShuttingDown,
    /// The client's session has not yet arrived from another agent.
    #[error("the session has not arrived from another agent yet: connect again")]
    SessionUnavailable,
}

/// A session at this agent.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ClientInfo {
    /// The client id.
    pub id: String,
    /// The authenticated user.
    pub user: Option<String>,
    /// The address of the last connection.
    pub address: Option<String>,
    /// The connection's protocol version.
    pub version: String,
    /// The connection's transport.
    pub transport: String,
    /// Whether the connection is still open.
    pub connected: bool,
    /// When the connection was opened or else closed, in seconds since 1970.
    pub since: f64,
    /// The number of subscriptions.
    pub subscriptions: u64,
    /// Messages that wait to be sent or acknowledged.
    pub queued: u64,
    /// Messages dropped at the queue's limit.
    pub dropped: u64,
}

/// The broker's gauges, and its counters since the start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct BrokerStats {
    /// Reachable agents that serve MQTT, including this one.
    pub agents: u64,
    /// Connected clients.
    pub clients: u64,
    /// Sessions, also those of disconnected clients.
    pub sessions: u64,
    /// The number of subscriptions in all sessions.
    pub subscriptions: u64,
    /// Memory of their queues.
    pub queued_bytes: u64,
    /// The number of retained messages.
    pub retained: u64,
    /// The size of all retained messages, in bytes.
    pub retained_bytes: u64,
    /// Counts accepted connections.
    pub connections: u64,
    /// Counts messages from this agent's clients.
    pub received: u64,
    /// Counts messages to this agent's clients.
    pub sent: u64,
    /// Counts messages dropped at a limit, or because a session or a right has ended elsewhere.
    pub dropped: u64,
    /// Counts gaps in the messages of other members.
    pub gaps: u64,
    /// Counts the wills that this agent has published.
    pub wills: u64,
    /// Counts refused connections, packets and subscriptions.
    pub refused: u64,
}
