//! Spinglass's protocols, as state machines with no socket, clock, thread or operating-system
//! randomness in them.
//!
//! A host (the tokio runtime of the crate `spinglass`, or the simulator) owns a [`Driver`], feeds
//! it datagrams, timeouts and commands, each with the time, and takes its outputs through [`Host`].
//! A whole run is a function of (seed, configuration, inputs).
//!
//! ```text
//!  datagrams ─▶ Driver ─▶ Node ─▶ link::open ─▶ frame::parse ─▶ members.on_* / multicast.on_*
//!  clock ─────▶ Driver ─▶ Node ─▶ whichever timers are due, in enum order
//!  verbs ─────▶ Driver ─▶ Node
//!  Driver ◀── poll_transmit (packed and sealed at the last moment), poll_event, poll_timeout
//! ```
//!
//! The parts, each with its paper: [`multicast`] (Birman et al., Bimodal Multicast, TOCS 1999),
//! [`table`] (van Renesse, Birman, Vogels, Astrolabe, TOCS 2003), [`link`], [`members`] (van
//! Renesse et al., gossip-style failure detection, Middleware 1998), and [`plan`], the analysis
//! that turns a target reliability into rounds, fan-out and buffers.

#![no_std]
#![forbid(unsafe_code)]
#![cfg_attr(
    not(test),
    deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::panic, clippy::todo)
)]

extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod adhoc;
mod attributes;
mod budget;
mod clock;
mod codec;
mod compact;
mod config;
pub mod crypto;
mod error;
mod event;
mod id;
mod interest;
pub mod members;
mod message;
pub mod multicast;
mod node;
mod packet;
mod rng;
pub mod rules;
mod security;
mod stats;
pub mod table;
mod time;
mod timer;
mod trace;
pub mod transport;
mod trickle;
pub mod wire;
mod zone;

pub use config::{
    Checked, Config, ConfigError, DATAGRAM_BYTES_MAX, DATAGRAM_BYTES_MIN, DetectorConfig,
    DiscoveryConfig, Dissemination, Keep, LinkConfig, MESSAGE_BYTES_MAX, MembersConfig,
    MulticastConfig, ObjectsConfig, Reliability, Security, Start, TableConfig,
};
pub use crypto::identity;
pub use error::{DirectiveError, NodeError, PublishError};
pub use event::{
    DESTINATIONS_MAX, Datagram, Destinations, DownReason, Event, Gap, Member, Message, Offence,
    Reject, Transmit,
};
pub use id::{Incarnation, MemberId, Sequence, StreamId, TopicId};
pub use interest::demand::{Demand, DemandKind};
pub use interest::load::Load;
pub use interest::pattern::{PATTERNS_MAX, Pattern, PatternError};
pub use interest::share::{NoShare, Rating, Share, Sieve};
pub use members::{detector, path};
pub use message::draft::{BadHeader, Draft, HEADERS_BYTES_MAX, TooLarge};
pub use multicast::{MessageBatch, plan};
pub use node::call::Call;
pub use node::driver::{Driver, Host};
pub use node::record;
pub use node::{DIRECTIVES_TOPIC, Direct, Identity, NAME_BYTES_MAX, Node, REPLY_PORT_TTL, Signal};
pub use rng::Prng;
pub use security::trust::Denied;
pub use security::{directives, epochs, equivocation, handshake};
pub use stats::{LimitStats, Stats};
pub use table::SEEDS_MAX;
pub use table::{object, query};
pub use time::{Instant, Now};
pub use trace::{Seen, Sighting};
pub use wire::{frame, link};

/// Items for the project's own crates, which may change in any release.
#[doc(hidden)]
pub mod internal {
    use alloc::collections::BTreeMap;
    use alloc::vec::Vec;
    use core::net::SocketAddr;

    pub use crate::multicast::history::{
        Asked, GAPS_KEPT, HistoryEvent, HistoryMessage, NOTICE_TOPICS,
        SUBSCRIBERS as HISTORY_READERS, SentRuns,
    };
    pub use crate::multicast::repair::gossip::as_heartbeat;
    pub use crate::multicast::subscription::start::{KNOWN_EVERYWHERE, START_MARGIN};
    pub use crate::node::Source;
    pub use crate::node::history::Audience;
    pub use crate::node::saved::{directives_revision, restore_directives, save_directives};
    pub use crate::node::saved_functions::{functions_revision, restore_functions, save_functions};
    pub use crate::security::key_proof::KeyProof;
    pub use crate::wire::envelope::Envelope;

    /// The forwarders of the edge members that a node knows, by those members' addresses.
    #[must_use]
    pub fn edges(node: &crate::Node) -> BTreeMap<SocketAddr, Vec<SocketAddr>> {
        node.edges()
    }

    /// The members that could forward for a node, each with whether it lies in another zone.
    #[must_use]
    pub fn hubs(node: &crate::Node) -> Vec<(SocketAddr, bool)> {
        node.table().hubs()
    }

    /// The contacts of the largest other zone that can be reached unasked and has several members.
    #[must_use]
    pub fn largest_hub_zone(node: &crate::Node) -> &[SocketAddr] {
        node.table().largest_hub_zone()
    }

    /// Whether the node still fetches the list or the rules of a directive.
    #[must_use]
    pub fn awaits_directives(node: &crate::Node, now: crate::Now) -> bool {
        node.awaits_bodies(node.date(now))
    }

    /// Returns the other members of the region that subscribe to an internal topic, and the number
    /// of members in the other zones in which any does. Rows may state too much interest.
    #[must_use]
    pub fn subscribers(node: &crate::Node, topic: crate::TopicId) -> (Vec<crate::MemberId>, usize) {
        node.table().subscribers(topic)
    }
}
