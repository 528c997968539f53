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
//! address that it signed; the latter two for [`REPLY_PORT_LIFE`] after it was named.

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

/// How long a port is valid after it was announced: hosts read it for at least so long after they
/// last announced it. A guess: long enough for datagrams under way, too short for an attacker to
/// find the port by trying all.
pub const REPLY_PORT_LIFE: Duration = Duration::from_secs(5);
/// Members whose ports are remembered: more than send each other packets and probes. When full, the
/// port announced longest ago is forgotten.
const PORTS_MAX: usize = 256;
/// Senders in whose trees this member's parents are sent a new port: the ones seen last.
const SENDERS_MAX: usize = 16;

/// Reply ports of other members, by the address that they signed.
#[derive(Debug, Default)]
pub(super) struct ReplyPorts {
    announced: BTreeMap<SocketAddr, (ReplyPort, Instant)>,
}

impl ReplyPorts {
    fn insert(&mut self, address: SocketAddr, port: ReplyPort, now: Instant) {
        if self.announced.len() >= PORTS_MAX && !self.announced.contains_key(&address) {
            let oldest = self.announced.iter().min_by_key(|(_, (_, announced))| *announced);
            if let Some(oldest) = oldest.map(|(address, _)| *address) {
                self.announced.remove(&oldest);
            }
        }
        self.announced.insert(address, (port, now));
    }

    /// The port that the member at this address has named lately.
    pub(super) fn of(&self, address: SocketAddr, now: Instant) -> Option<ReplyPort> {
        let (port, announced) = self.announced.get(&address)?;
        (now.since(*announced) < REPLY_PORT_LIFE).then_some(*port)
    }

    /// Forgets a member's port, since it has a newer record.
    pub(super) fn forget(&mut self, address: SocketAddr) {
        self.announced.remove(&address);
    }
}

impl Node {
    /// Has answers sent to another port of this host, on which the host listens, too; `None`: to
    /// the address for everything else. A host takes a new port every [`REPLY_PORT_LIFE`], and
    /// reads the previous one for as long again.
    pub fn set_reply_port(&mut self, now: Now, port: Option<NonZeroU16>) {
        self.input(now, |node| {
            node.reply_port = port;
            if port.is_some() && !node.has_left {
                node.announce_reply_port(now);
            }
        });
    }

    /// Announces the new port to the members that send to this one unasked.
    fn announce_reply_port(&mut self, now: Now) {
        let mut whom = self.detector.own_observers(&self.table);
        let shape = self.config.get().multicast.tree_shape();
        let mut cx = cx!(self, now.monotonic);
        for newest in self.multicast.streams_of_late(SENDERS_MAX) {
            whom.extend(&cx.members.tree(&newest, shape).parents);
        }
        whom.sort_unstable();
        whom.dedup();
        whom.into_iter().for_each(|to| cx.outbox.later(to, Content::ReplyPort));
    }

    /// The port for answers to this member, if they are not to go to its address.
    #[must_use]
    pub const fn reply_port(&self) -> Option<NonZeroU16> {
        self.reply_port
    }

    /// Sends the receiver of a question the port for the answers.
    pub(super) fn write_reply_port(&self, route: Route, question: &Content, buffer: &mut Vec<u8>) {
        let port = self.reply_port.filter(|_| question.asks());
        if let (Some(port), Some(to)) = (port, route.to) {
            let has_met = self.members.has_met(to);
            Frame::ReplyPort(ReplyPort { port, has_met }).encode(buffer);
        }
    }

    /// Notes a member's port for answers, to send it packets of trees and probes there, too.
    pub(super) fn on_reply_port(&mut self, address: SocketAddr, port: ReplyPort, now: Instant) {
        self.reply_ports.insert(address, port, now);
    }

    /// Sends packets of a tree to their receivers' reply ports, if known. Returns whether any of
    /// these receivers does not know this member; it counts as introduced then.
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
        assert_eq!(ports.of(address(1), start + REPLY_PORT_LIFE), Some(port));
        assert_eq!(ports.of(address(1), start + REPLY_PORT_LIFE * 2), None);
    }
}
