//! The limits that an operator can set.

use crate::PACKET_BYTES_MAX;

/// The number of deliveries to subscribers after which a batch of one client's packets counts as
/// full.
pub(crate) const FAN_OUT_MAX: usize = 16_384;

/// The configurable resource limits of one agent's MQTT broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Limits {
    /// The largest packet that a client may send, up to [`Self::PACKET_BYTES_CEILING`].
    pub packet_bytes: usize,
    /// The maximum number of subscriptions per session.
    pub subscriptions: usize,
    /// The maximum number of distinct shared subscriptions at this agent.
    pub shared_subscriptions: usize,
    /// How many bytes of the other agents' latest messages this one keeps in memory, for the time
    /// when they are down. It caches as much of its own.
    pub history_bytes: usize,
}

impl Limits {
    /// The upper bound for `packet_bytes`: an MQTT packet and its headers must fit into one message
    /// between agents.
    pub const PACKET_BYTES_CEILING: usize = 15 << 20;
    /// The limits that apply unless the operator configures others.
    pub const DEFAULT: Self = Self {
        packet_bytes: PACKET_BYTES_MAX,
        subscriptions: 65_536,
        shared_subscriptions: 32,
        history_bytes: 32 << 20,
    };
}

impl Default for Limits {
    fn default() -> Self {
        Self::DEFAULT
    }
}

/// The resource quotas that all MQTT clients of one user share at one agent. Where a field is
/// `None`, only the broker-wide limit applies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct UserLimits {
    /// The maximum number of MQTT clients that the user may have connected at once.
    pub connections: Option<usize>,
    /// The maximum number of the user's sessions, whether connected or not.
    pub sessions: Option<usize>,
    /// The maximum number of the user's subscriptions, shared or not.
    pub subscriptions: Option<usize>,
    /// The maximum number of memberships that the user's clients may have in shared subscriptions.
    pub shared_subscriptions: Option<usize>,
    /// The maximum total size of the messages queued in the user's sessions.
    pub queued_bytes: Option<usize>,
    /// The maximum total size of the retained messages on the topics that the user may publish on.
    pub retained_bytes: Option<usize>,
}
