//! Routes a stream around a forwarder that has stalled, or whose link is too narrow.
//!
//! ```text
//!  parent ──▶ forwarder ──▶ a, b, c        parent ──▶ forwarder        as a leaf
//!                                                 └─▶ a ──▶ b, c       as its substitute
//! ```
//!
//! The parent alone decides, and the frame of each packet names its receiver's [`Role`]. So members
//! need not agree on anything, and the parent sends only one more copy.

use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::interest::share::PacketKey;
use crate::multicast::{Cx, Multicast};
use crate::wire::frame::Role;
use crate::wire::outbox::Content;

impl Multicast {
    /// Returns the members that could replace `child` as a forwarder in the multicast tree, if it
    /// has stalled or its link is too slow.
    fn candidates(
        &self,
        child: SocketAddr,
        packet: &PacketKey,
        cx: &mut Cx<'_>,
    ) -> Vec<SocketAddr> {
        let Some(windows) = cx.paths.windows() else { return Vec::new() };
        let has_stalled = windows.needs_substitute(child, cx.now);
        // In the narrow trees all links are full, and a detour would only add a copy to two of
        // them.
        if !has_stalled && (packet.load.is_narrow() || !windows.was_narrow(child, cx.now)) {
            return Vec::new();
        }
        let children = cx.members.children_of(child, packet, self.config.tree_shape());
        // If a substitute's link was no wider, the stream is too fast. Only the forwarder's reports
        // can slow it down.
        let is_futile = !has_stalled && children.iter().any(|it| windows.was_narrow(*it, cx.now));
        if is_futile { Vec::new() } else { children }
    }

    /// Returns the member that replaces a stalled or slow `child` as the forwarder of `packet`, if
    /// any.
    pub(in crate::multicast) fn substitute(
        &self,
        child: SocketAddr,
        packet: &PacketKey,
        cx: &mut Cx<'_>,
    ) -> Option<SocketAddr> {
        choose(&self.candidates(child, packet, cx), cx)
    }

    /// Removes the stalled forwarders from a packet's `children`. Returns them and their
    /// substitutes.
    pub(crate) fn take_detours(
        &self,
        children: &mut Vec<SocketAddr>,
        packet: &PacketKey,
        cx: &mut Cx<'_>,
    ) -> Vec<(SocketAddr, Role)> {
        let mut detours = Vec::new();
        children.retain(|child| {
            let candidates = self.candidates(*child, packet, cx);
            let Some(substitute) = choose(&candidates, cx) else {
                probe(&candidates, cx);
                return true;
            };
            detours.extend([(substitute, Role::Substitute), (*child, Role::Leaf)]);
            false
        });
        detours
    }
}

fn choose(candidates: &[SocketAddr], cx: &Cx<'_>) -> Option<SocketAddr> {
    let windows = cx.paths.windows()?;
    let able = candidates.iter().copied().filter(|it| windows.may_substitute(*it, cx.now));
    // The present one stays, since each change needs repairs.
    able.rev().max_by_key(|it| windows.last_forwarded(*it))
}

/// Requests an acknowledgment from each untried substitute forwarder, which shows that it is alive
/// and supports substitution.
fn probe(candidates: &[SocketAddr], cx: &mut Cx<'_>) {
    for candidate in candidates {
        if cx.paths.windows().is_some_and(|windows| windows.is_unasked(*candidate)) {
            cx.outbox.later(*candidate, Content::AckRequest);
        }
    }
}
