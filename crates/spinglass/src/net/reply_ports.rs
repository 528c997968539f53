//! Separate ports for replies: a member receives what it asks for there while its known port is
//! flooded (Drum, DSN 2004; see `set_reply_port` of the core's node).
//!
//! The system chooses the port. After [`REPLY_PORT_LIFE`] a new one replaces it, and the member
//! reads the old one for as long again. The number of datagrams that the member refuses before it
//! opens them shows whether it is flooded.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU16;
use std::time::Duration;

use spinglass_core::{Instant, Node as CoreNode, REPLY_PORT_LIFE, Reject};

use crate::net::socket::BatchedSocket;

/// When a member uses separate ports for replies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ReplyPorts {
    /// Never.
    Never,
    /// During a flood: from the time when it refuses 1,000 datagrams in a second that no member can
    /// have sent, until it has refused fewer for half a minute.
    #[default]
    WhenFlooded,
    /// Always.
    Always,
}

/// Refused datagrams per second that count as a flood: far more than strays, damage and other
/// groups cause, and a hundredth of what a member can refuse.
const FLOOD_PER_SECOND: f64 = 1000.0;
/// How often refused datagrams are counted.
const CHECK_EVERY: Duration = Duration::from_millis(500);
/// Time without a flood after which the member counts it as over.
const CALM_AFTER: Duration = Duration::from_secs(30);
/// The reasons for refusing datagrams that no member sent: before the check of the tag, or by it.
const MADE_UP: [Reject; 6] = [
    Reject::Length,
    Reject::Version,
    Reject::Epoch,
    Reject::UnknownBoot,
    Reject::Replayed,
    Reject::Unsealed,
];

/// The sockets for replies.
#[derive(Debug)]
pub(crate) struct ReplySockets {
    mode: ReplyPorts,
    host: IpAddr,
    /// The advertised socket, and the one before it.
    pub(crate) sockets: [Option<BatchedSocket>; 2],
    /// The time when the sockets last changed.
    renewed_at: Option<Instant>,
    /// Datagrams received on either socket since `renewed_at`.
    pub(crate) received_count: u64,
    last_check: Option<(Instant, u64)>,
    flooded_at: Option<Instant>,
}

impl ReplySockets {
    /// Creates the reply sockets of a member that receives at an address of `host`.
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

    /// Checks for a flood and for old ports. Returns the reply port to advertise, if it changes. A
    /// member that is reached `by_relay` has none: others would send to a port of the relay's host.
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
        let is_old = self.renewed_at.is_none_or(|at| now.since(at) >= REPLY_PORT_LIFE);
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

    /// Updates whether there is a flood.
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
