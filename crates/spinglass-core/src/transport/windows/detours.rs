//! Which receivers are fit to forward packets, as their paths show.

use core::net::SocketAddr;

use super::{LONG_WAIT, Windows};
use crate::time::Instant;
use crate::transport::queue::{Flow, FlowId};
use crate::transport::window::Window;
use crate::wire::frame::Role;

impl Windows {
    /// Whether another member should forward in place of `to`, which recently stalled or was slow.
    pub(crate) fn needs_substitute(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|it| it.was_slow(now) || self.has_stalled(it, now))
    }

    /// Whether the link of `to` recently lacked the bandwidth for the packets that it should
    /// forward.
    pub(crate) fn was_narrow(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|it| it.has_answered() && it.was_narrow(now))
    }

    /// Whether `to` is fit to replace a stalled forwarder. Slowness does not disqualify it: every
    /// substitute is slow while its windows grow, and each change causes repairs.
    pub(crate) fn may_substitute(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|it| {
            it.has_answered() && !it.was_narrow(now) && !self.has_stalled(it, now)
        })
    }

    /// Whether this member's own uplink is probably the bottleneck, because packets are queued long
    /// for most of its children in the multicast tree.
    pub(crate) fn is_uplink_full(&self, now: Instant) -> bool {
        let overrun = self.busy.iter().filter(|to| self.is_overrun(**to, now)).count();
        overrun > 0 && 2 * overrun > self.windows.values().filter(|it| it.is_child(now)).count()
    }

    /// Whether a low-latency path is bandwidth-limited, and publishers are not slowing down for it.
    /// Distant paths are excluded, since a substitute forwarder would probably cross the same link.
    fn is_overrun(&self, to: SocketAddr, now: Instant) -> bool {
        let is_narrow = |it: &Window| it.is_short() && it.controller().is_limiting(now);
        self.get(to).is_some_and(|it| is_narrow(it) && it.has_waited(LONG_WAIT, now))
    }

    /// Marks `from` as lacking the bandwidth to forward if it reports a full uplink or its path is
    /// overrun, unless most children's links are full too.
    pub(crate) fn on_link_report(
        &mut self,
        from: SocketAddr,
        number: u64,
        is_uplink_full: bool,
        now: Instant,
    ) {
        if (is_uplink_full || self.is_overrun(from, now)) && !self.are_most_links_full(now) {
            self.windows.entry(from).and_modify(|window| window.note_narrow(number, now));
        }
    }

    /// Opens the congestion window to a sibling for a stream of `rate` bytes per second. Normal
    /// startup would take five round trips, which are long while the hosts are busy.
    pub(crate) fn take_over(&mut self, to: SocketAddr, rate: u64, now: Instant) {
        self.window(to, now).take_over(rate, now);
    }

    /// Whether most paths to this member's children are bandwidth-limited, in which case a
    /// substitute forwarder would do no better.
    fn are_most_links_full(&self, now: Instant) -> bool {
        let children = self.windows.values().filter(|it| it.is_child(now));
        let is_full = |it: &Window| it.controller().is_limiting(now) || it.has_waiting_data();
        2 * children.clone().filter(|it| is_full(it)).count() > children.count()
    }

    fn has_stalled(&self, window: &Window, now: Instant) -> bool {
        let most_miss_answers = || {
            let measured = self.windows.values().filter(|it| it.has_data() && it.has_answered());
            2 * measured.clone().filter(|it| it.misses_answers()).count() > measured.count()
        };
        window.has_stalled(most_miss_answers, now - self.socket_delay.at_most(now))
    }

    /// Returns when new packets were last submitted for forwarding to `to`.
    pub(crate) fn last_forwarded(&self, to: SocketAddr) -> Option<Instant> {
        self.get(to).map(Window::last_forwarded)
    }

    pub(crate) fn is_unasked(&self, to: SocketAddr) -> bool {
        self.get(to).is_none_or(|window| !window.has_answered() && !window.awaits_ack())
    }

    /// Returns the forwarding role that a flow's next packets assign to `to`. A member that has
    /// not answered yet gets the default role.
    pub(crate) fn role(&self, to: SocketAddr, flow: &FlowId) -> Role {
        let window = self.get(to).filter(|window| window.has_answered());
        window.and_then(|it| it.queue.flow(flow)).map(Flow::role).unwrap_or_default()
    }
}
