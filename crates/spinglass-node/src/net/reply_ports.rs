//! Separate ports for replies: a member receives what it asks for there while its known port is
//! flooded (Drum, DSN 2004; see `set_reply_port` of the core's node).
//!
//! The system chooses the port. After [`REPLY_PORT_TTL`] a new one replaces it, and the member
//! reads the old one for as long again. The number of datagrams that the member refuses before it
//! opens them shows whether it is flooded.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU16;
use std::time::Duration;

use spinglass_core::{Instant, Node as CoreNode, REPLY_PORT_TTL, Reject};

use crate::net::socket::BatchedSocket;

/// Selects when a member receives replies on separate ephemeral ports, which keep working while its
/// main port is flooded.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ReplyPorts {
    /// Never uses separate reply ports: all replies arrive on the main port.
    Never,
    /// Uses separate reply ports during a flood: once 1,000 datagrams a second are rejected as not
    /// from any member, until the rate has been lower for 30 s.
    #[default]
    WhenFlooded,
    /// Always uses separate reply ports, even without a flood.
    Always,
}

/// The rejected datagrams per second that count as a flood: far more than stray, corrupt or other
/// fleets' traffic, and 1% of the rate at which a member can reject them.
const FLOOD_PER_SECOND: f64 = 1000.0;
/// The interval at which the count of rejected datagrams is sampled to detect a flood.
const CHECK_EVERY: Duration = Duration::from_millis(500);
/// Time without a flood after which the member counts it as over.
const CALM_AFTER: Duration = Duration::from_secs(30);
/// The rejection reasons that count towards flood detection: failures at or before the
/// authentication tag check, which indicate datagrams that no member sent.
const MADE_UP: [Reject; 6] = [
    Reject::Length,
    Reject::Version,
    Reject::Epoch,
    Reject::UnknownBoot,
    Reject::Replayed,
    Reject::Unsealed,
];

/// Rotating ephemeral sockets on which a member receives replies while its main port is flooded.
#[derive(Debug)]
pub(crate) struct ReplySockets {
    mode: ReplyPorts,
    host: IpAddr,
    /// The currently advertised reply socket, and its predecessor, which stays open for late
    /// replies.
    pub(crate) sockets: [Option<BatchedSocket>; 2],
    /// The time when the sockets last changed.
    renewed_at: Option<Instant>,
    /// Datagrams received on either socket since `renewed_at`.
    pub(crate) received_count: u64,
    last_check: Option<(Instant, u64)>,
    flooded_at: Option<Instant>,
}

impl ReplySockets {
    /// Creates the manager of a member's ephemeral reply sockets, which are bound to the IP address
    /// `host` when needed.
    pub(crate) const fn new(mode: ReplyPorts, host: IpAddr) -> Self {
        let sockets = [const { None }; 2];
        Self {
            mode,
            host,
            sockets,
            renewed_at: None,
            received_count: 0,
            last_check: None,
            flooded_at: None,
        }
    }

    /// Binds further reply sockets to `host`, to which the member's own socket has moved.
    pub(crate) const fn move_to(&mut self, host: IpAddr) {
        self.host = host;
    }

    /// Detects floods and rotates expired reply ports. Returns the port to advertise if it changed.
    /// A member reached `by_relay` uses none, since peers would send to the relay's host.
    pub(crate) fn on_turn(
        &mut self,
        node: &CoreNode,
        by_relay: bool,
        now: Instant,
    ) -> Option<Option<NonZeroU16>> {
        if self.mode == ReplyPorts::Never {
            return None;
        }
        if self.mode == ReplyPorts::WhenFlooded {
            self.detect_flood(node, now);
        }
        let is_old = self.renewed_at.is_none_or(|at| now.since(at) >= REPLY_PORT_TTL);
        let wanted = !by_relay && (self.mode == ReplyPorts::Always || self.flooded_at.is_some());
        let is_closed = self.sockets.iter().all(Option::is_none);
        if !is_old || !wanted && is_closed {
            return None;
        }
        let was_deaf =
            self.sockets.first().is_some_and(Option::is_some) && self.received_count == 0;
        // The port never received anything, so something blocks it, such as a firewall. Use the
        // known port next, then try another one.
        let next = if wanted && !was_deaf { self.open() } else { None };
        let port = next.as_ref().and_then(|socket| socket.local_addr().ok());
        let [advertised, before] = &mut self.sockets;
        *before = std::mem::replace(advertised, next);
        (self.renewed_at, self.received_count) = (Some(now), 0);
        Some(port.and_then(|address| NonZeroU16::new(address.port())))
    }

    fn open(&self) -> Option<BatchedSocket> {
        let address = SocketAddr::new(self.host, 0);
        BatchedSocket::bind(address, None)
            .inspect_err(|error| tracing::warn!(%error, "failed to open a reply port"))
            .ok()
    }

    /// Samples the rate of rejected datagrams, and records the start or end of a flood.
    fn detect_flood(&mut self, node: &CoreNode, now: Instant) {
        if self.last_check.is_some_and(|(at, _)| now.since(at) < CHECK_EVERY) {
            return;
        }
        let stats = node.stats();
        let refused = MADE_UP.iter().map(|reject| stats.rejected(*reject)).sum();
        let before = self.last_check.replace((now, refused));
        let Some((at, before)) = before else { return };
        let per_second = (refused - before) as f64 / now.since(at).as_secs_f64();
        if per_second >= FLOOD_PER_SECOND {
            if self.flooded_at.replace(now).is_none() {
                tracing::warn!(
                    per_second,
                    "this member is flooded with datagrams that no member sent; replies are \
                     received on another port meanwhile"
                );
            }
        } else if self.flooded_at.is_some_and(|at| now.since(at) >= CALM_AFTER) {
            self.flooded_at = None;
            tracing::info!("the flood has ceased");
        }
    }
}
