//! The limits that an operator can set.

use super::PACKET_BYTES_MAX;

/// The limits of one broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Limits {
    /// The largest packet that a client may send, up to [`Self::PACKET_BYTES_CEILING`].
    pub packet_bytes: usize,
    /// The maximum number of subscriptions per session.
    pub subscriptions: usize,
    /// The distinct shared subscriptions at this agent.
    pub shared_subscriptions: usize,
    /// The bytes of its clients' latest messages that the agent keeps for other agents. It keeps as
    /// many bytes of the other agents' messages.
    pub history_bytes: usize,
}

impl Limits {
    /// A packet must fit into one message between agents, together with its headers.
    pub const PACKET_BYTES_CEILING: usize = 15 << 20;
    /// The limits of a broker without settings.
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

/// The limits of all clients of one user at one agent. With `None`, only the broker's apply.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct UserLimits {
    /// The maximum number of connected clients.
    pub connections: Option<usize>,
    /// Sessions, connected or not.
    pub sessions: Option<usize>,
    /// Subscriptions of all kinds.
    pub subscriptions: Option<usize>,
    /// Memberships in shared subscriptions.
    pub shared_subscriptions: Option<usize>,
    /// The sum of the sessions' queues.
    pub queued_bytes: Option<usize>,
    /// The size of the retained messages on the topics that the user may publish on.
    pub retained_bytes: Option<usize>,
}
