//! The values that the broker and its front end exchange.

use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::Rights;

/// An MQTT application message: a topic, a payload and the options that it was published with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Message {
    /// The name of the topic that the message is published on.
    pub topic: Arc<str>,
    /// The application data, which the broker passes to subscribers unchanged.
    pub payload: Bytes,
    /// The quality of service that the message was published with: 0, 1 or 2.
    pub qos: u8,
    /// Whether the message replaces the topic's retained message.
    pub retain: bool,
    /// The message's lifetime in seconds, from its publication.
    pub expiry: Option<u32>,
    /// The MQTT 5 properties that are passed on to subscribers, if the message has any.
    pub properties: Option<Box<Properties>>,
}

/// The properties of MQTT 5 that reach subscribers unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Properties {
    /// MQTT 5's Payload Format Indicator: whether the publisher declares the payload to be UTF-8
    /// text.
    pub is_utf8: Option<bool>,
    /// The publisher's description of the payload's format, such as a MIME type.
    pub content_type: Option<String>,
    /// The topic on which the publisher asks receivers to send their response.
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
    /// The MQTT Session Expiry Interval: how many seconds the session is kept after the client
    /// disconnects.
    pub session_expiry: u32,
    /// The most unacknowledged messages that the client accepts.
    pub receive_maximum: Option<u16>,
    /// Whether the server handling this connection supports `QoS` 2 delivery. If not, subscriptions
    /// are granted at most `QoS` 1.
    pub supports_qos_2: bool,
    /// The will message, which the broker publishes if the connection ends abnormally.
    pub will: Option<Message>,
    /// The MQTT Will Delay Interval: how many seconds the broker waits for the client to reconnect
    /// before publishing its will.
    pub will_delay: u32,
    /// The network address that the client connects from, if known.
    pub address: Option<SocketAddr>,
    /// The protocol version, such as `3.1.1`.
    pub version: &'static str,
    /// The connection's transport protocol: `tcp`, `tls`, `ws` or `wss`.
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

/// The options that an MQTT client sets for one topic filter when it subscribes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SubscribeOptions {
    /// The maximum quality of service (0, 1 or 2) at which matching messages are delivered.
    pub qos: u8,
    /// The MQTT No Local option: whether the subscription skips messages that the same client has
    /// published.
    pub no_local: bool,
    /// The MQTT Retain As Published option: whether forwarded messages keep the retain flag that
    /// their publisher set.
    pub retain_as_published: bool,
    /// Whether the matching retained messages are sent at the time of subscribing.
    pub retain_handling: RetainHandling,
    /// The MQTT 5 subscription identifier, which the client chooses and which accompanies each
    /// matching delivery.
    pub identifier: Option<u32>,
}

/// A message to send to one client. The `qos`, `retain` and `expiry` here override those of the
/// shared message.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct OutgoingPublish {
    /// The topic, payload and properties.
    pub message: Arc<Message>,
    /// The packet id, if the client has to acknowledge the message.
    pub packet_id: Option<u16>,
    /// The quality of service of this delivery.
    pub qos: u8,
    /// Whether to send only PUBREL, because the client has already received this `QoS` 2 message.
    pub is_release: bool,
    /// The MQTT DUP flag: whether the client may already have received this message on an earlier
    /// connection.
    pub is_duplicate: bool,
    /// The RETAIN flag to set on the PUBLISH packet sent to the client.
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
    /// A resource quota of the broker or the user is exhausted; the string names it.
    #[error("the limit on {0} is reached")]
    Quota(&'static str),
    /// The same client has connected again, here or at another agent.
    #[error("another connection has taken this client id")]
    TakenOver,
    /// The agent is stopping.
    #[error("the agent is stopping")]
    ShuttingDown,
    /// The client's session or its earlier messages have not yet arrived from another agent.
    #[error("the session or earlier messages have not arrived from another agent: connect again")]
    SessionUnavailable,
}

/// The status of one MQTT client's session at this agent, whether connected or not.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ClientInfo {
    /// The MQTT client id, chosen by the client or assigned by the broker.
    pub id: String,
    /// The authenticated user.
    pub user: Option<String>,
    /// The address of the last connection.
    pub address: Option<String>,
    /// The MQTT version of the last connection, such as `3.1.1`.
    pub version: String,
    /// The transport protocol of the last connection: `tcp`, `tls`, `ws` or `wss`.
    pub transport: String,
    /// Whether the connection is still open.
    pub connected: bool,
    /// When the client connected or, if it is offline, disconnected, in seconds since 1970.
    pub since: f64,
    /// The number of subscriptions in the client's session, including shared ones.
    pub subscriptions: u64,
    /// The number of messages in the client's queue that are unsent or unacknowledged.
    pub queued: u64,
    /// The number of messages dropped because the client's queue was full.
    pub dropped: u64,
}

/// The broker's gauges, and its counters since the start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct BrokerStats {
    /// Reachable agents that serve MQTT, including this one.
    pub agents: u64,
    /// The number of MQTT clients currently connected to this agent.
    pub clients: u64,
    /// The number of sessions at this agent, including those of disconnected clients.
    pub sessions: u64,
    /// The number of subscriptions in all sessions.
    pub subscriptions: u64,
    /// The memory used by the delivery queues of all sessions, in bytes.
    pub queued_bytes: u64,
    /// The size of the parts of queues that lie on disk, in bytes.
    pub queued_disk_bytes: u64,
    /// The number of messages in the queues of this agent's sessions.
    pub queued: u64,
    /// The number of queued messages at all reachable agents.
    pub fleet_queued: u64,
    /// The number of retained messages.
    pub retained: u64,
    /// The size of all retained messages, in bytes.
    pub retained_bytes: u64,
    /// Counts accepted connections.
    pub connections: u64,
    /// The number of messages received from this agent's MQTT clients.
    pub received: u64,
    /// The number of messages sent to this agent's MQTT clients.
    pub sent: u64,
    /// Counts messages dropped because a limit was reached, their session ended at another agent,
    /// or the client lost the right to them.
    pub dropped: u64,
    /// Counts the times that messages from another member were reported as lost or possibly lost.
    pub gaps: u64,
    /// Counts the wills that this agent has published.
    pub wills: u64,
    /// Counts refused connections, packets and subscriptions.
    pub refused: u64,
}
