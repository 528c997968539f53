//! A forwarder that has fallen behind delegates half of its copies to one of its children.
//!
//! ```text
//!  forwarder ──▶ a, b, c, d, e, f        forwarder ──▶ a, b
//!                                                  └─▶ c ──▶ d, e, f      as its assistant
//! ```
//!
//! At full speed the forwarders are the limit, since they have the most work. One that is delayed
//! for a moment, or is a little slower than the others, has no spare capacity to catch up, and its
//! publisher does not wait for a minority. Its children have that capacity.
//!
//! The packets still pass through the forwarder, so none overtakes its backlog.

use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::interest::share::PacketKey;
use crate::multicast::{Cx, Multicast};
use crate::wire::frame::Role;
use crate::wire::outbox::Way;

/// Rounds for which a tree parent's report that this member is behind stays valid. A fast stream
/// brings several reports per round.
pub(in crate::multicast) const REPORT_ROUNDS: u32 = 4;

impl Multicast {
    /// Starts delegating part of the forwarding to a child for `REPORT_ROUNDS`, after a tree parent
    /// reported that this member is behind.
    pub(in crate::multicast) fn begin_delegating(&mut self) {
        self.runs.get_or_insert_default().delegates_until =
            self.round.saturating_add(REPORT_ROUNDS);
    }

    /// Offloads forwarding if this member is lagging: picks one child in the multicast tree (the
    /// assistant) to forward to its later siblings. Removes all of these from `children`, and
    /// returns the assistant.
    pub(crate) fn delegate(
        &self,
        children: &mut Vec<SocketAddr>,
        way: Way,
        packet: &PacketKey,
        cx: &mut Cx<'_>,
    ) -> Option<(SocketAddr, Role)> {
        if self.round >= self.runs.as_ref()?.delegates_until || packet.stream.sender == self.own {
            return None;
        }
        let (shape, windows) = (self.config.tree_shape(), cx.paths.windows()?);
        let siblings = match way {
            Way::Substitute | Way::Assistant => cx.members.later_siblings(packet, shape),
            _ => cx.members.tree(packet, shape).agents.clone(),
        };
        // Earlier children come first: they get packets from here, so their state is known.
        let half = siblings.len() / 2;
        let positions = (0..half).rev().chain(half..siblings.len().saturating_sub(1));
        let (assistant, later) =
            positions.filter_map(|at| siblings.get(at..)?.split_first()).find(|(it, _)| {
                windows.may_substitute(**it, cx.now)
                    && !windows.is_behind(**it, cx.now)
                    && cx.members.children_of(**it, packet, shape).is_empty()
            })?;
        children.retain(|child| child != assistant && !later.contains(child));
        Some((*assistant, Role::Assistant))
    }
}
