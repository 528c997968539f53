//! Reply ports: a member that may be flooded gets answers at a port that few know (Badishi, Keidar
//! and Sasson, "Exposing and eliminating vulnerabilities to denial of service attacks in secure
//! gossip-based multicast", DSN 2004).
//!
//! An attacker floods the address that is known to all. Answers go to another port, which the
//! member reveals only to those it asks, inside the seal, and changes often. So answers arrive
//! however much comes to the public address.
//!
//! ```text
//!  a ── (my port is 40123) digest ──────────▶ b:7710      b's public address
//!  a:40123 ◀── (my port is 51777) tail ────── b           b has newer packets
//!  a ── (my port is 40123) solicit ─────────▶ b:51777
//!  a:40123 ◀── packets ────────────────────── b
//! ```
//!
//! Members also need two kinds of datagrams that they did not ask for: packets from their parents
//! in a tree, and probes from the agents that watch them. Both senders are sent each new port.
//!
//! Invariants: only answers, packets of trees and probes go to the port that a member named, at the
//! address that it signed; the latter two for [`REPLY_PORT_TTL`] after it was named.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::num::NonZeroU16;
use core::time::Duration;

use super::Node;
use crate::event::Destinations;
use crate::multicast::Cx;
use crate::time::{Instant, Now};
use crate::wire::frame::ReplyPort;
use crate::wire::frame::types::Frame;
use crate::wire::outbox::{Content, Route};

/// How long a reply port stays valid, and its host keeps listening on it, after its last
/// announcement. The value is an estimate: long enough for datagrams in transit, and too short for
/// an attacker's port scan.
pub const REPLY_PORT_TTL: Duration = Duration::from_secs(5);
/// Maximum number of members whose reply ports are remembered: more than exchange packets and
/// probes with this one. When full, the oldest announcement is evicted.
const PORTS_MAX: usize = 256;
/// A new reply port is announced to this member's parents in the multicast trees of this many most
/// recently active streams.
const SENDERS_MAX: usize = 16;

#[derive(Debug, Default)]
pub(super) struct ReplyPorts {
    /// The port at which this member receives replies; `None` for its usual address.
    own: Option<NonZeroU16>,
    /// Those of other members, by the address that they signed.
    announced: BTreeMap<SocketAddr, (ReplyPort, Instant)>,
}

impl ReplyPorts {
    pub(super) const fn has_own(&self) -> bool {
        self.own.is_some()
    }

    fn insert(&mut self, address: SocketAddr, port: ReplyPort, now: Instant) {
        if self.announced.len() >= PORTS_MAX && !self.announced.contains_key(&address) {
            let oldest = self.announced.iter().min_by_key(|(_, (_, announced))| *announced);
            if let Some(oldest) = oldest.map(|(address, _)| *address) {
                self.announced.remove(&oldest);
            }
        }
        self.announced.insert(address, (port, now));
    }

    /// The reply port that the member at `address` has announced, unless it has expired.
    pub(super) fn of(&self, address: SocketAddr, now: Instant) -> Option<ReplyPort> {
        let (port, announced) = self.announced.get(&address)?;
        (now.since(*announced) < REPLY_PORT_TTL).then_some(*port)
    }

    /// Forgets the reply port of the member at `address`; called when a newer record of it arrives.
    pub(super) fn forget(&mut self, address: SocketAddr) {
        self.announced.remove(&address);
    }
}

impl Node {
    /// Asks peers to reply to another port on which this host listens; `None`: to its usual
    /// address. A host picks a new port every [`REPLY_PORT_TTL`], and reads the previous one for
    /// as long again.
    pub(crate) fn set_reply_port(&mut self, now: Now, port: Option<NonZeroU16>) {
        self.input(now, |node| {
            node.reply_ports.own = port;
            if port.is_some() && !node.has_left {
                node.announce_reply_port(now);
            }
        });
    }

    /// Announces the new reply port to the members that send to this one unasked: its failure
    /// observers and tree parents.
    fn announce_reply_port(&mut self, now: Now) {
        let mut whom = self.detector.own_observers(&self.table);
        let shape = self.config.get().multicast.tree_shape();
        let mut cx = cx!(self, now.monotonic);
        for newest in self.multicast.streams_of_late(SENDERS_MAX) {
            whom.extend(&cx.members.tree(&newest, shape).parents);
        }
        whom.sort_unstable();
        whom.dedup();
        for to in whom {
            cx.outbox.later(to, Content::ReplyPort);
        }
    }

    /// Appends a frame with this member's reply port, if it has one and the message expects an
    /// answer.
    pub(super) fn write_reply_port(&self, route: Route, question: &Content, buffer: &mut Vec<u8>) {
        let port = self.reply_ports.own.filter(|_| question.asks());
        if let (Some(port), Some(to)) = (port, route.to) {
            let has_met = self.members.has_met(to);
            Frame::ReplyPort(ReplyPort { port, has_met }).encode(buffer);
        }
    }

    /// Stores a member's announced reply port, to which forwarded packets and probes are then sent
    /// too.
    pub(super) fn on_reply_port(&mut self, address: SocketAddr, port: ReplyPort, now: Instant) {
        self.reply_ports.insert(address, port, now);
    }

    /// Redirects forwarded packets to their receivers' reply ports, if known. Returns whether any
    /// of these lacks this member's record, which then counts as sent.
    pub(super) fn aim_packets(&mut self, to: &mut Destinations, now: Instant) -> bool {
        let Destinations::Members(members) = to else { return false };
        let mut are_strangers = false;
        for member in members {
            if let Some(port) = self.reply_ports.of(*member, now) {
                are_strangers |= !port.has_met;
                let met = ReplyPort { has_met: true, ..port };
                self.reply_ports
                    .announced
                    .entry(*member)
                    .and_modify(|(announced, _)| *announced = met);
                member.set_port(port.port.get());
            }
        }
        are_strangers
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reply_ports_expire_and_the_oldest_is_evicted_when_full() {
        let address = |host: usize| SocketAddr::from(([127, 0, 0, 1], 1000 + host as u16));
        let port = ReplyPort { port: NonZeroU16::MAX, has_met: true };
        let (mut ports, start) = (ReplyPorts::default(), Instant::START);
        for host in 0..=PORTS_MAX {
            ports.insert(address(host), port, start + Duration::from_nanos(host as u64));
        }
        assert_eq!(ports.announced.len(), PORTS_MAX);
        assert_eq!(ports.of(address(0), start), None);
        assert_eq!(ports.of(address(1), start + REPLY_PORT_TTL), Some(port));
        assert_eq!(ports.of(address(1), start + REPLY_PORT_TTL * 2), None);
    }
}
