//! Which receivers are fit to forward packets, as their paths show.

use core::net::SocketAddr;

use super::{LONG_WAIT, Windows};
use crate::time::Instant;
use crate::transport::queue::{Flow, FlowId};
use crate::transport::window::Window;
use crate::wire::frame::Role;

impl Windows {
    /// Whether a forwarder has stalled or was slow lately, unless it is a released agent. That
    /// would still forward, and its children would get each packet twice.
    pub(crate) fn needs_substitute(&self, to: SocketAddr, now: Instant) -> bool {
        let window = self.get(to).filter(|it| it.has_acks || !it.has_answered());
        window.is_some_and(|it| it.was_slow(now) || self.has_stalled(it, now))
    }

    /// Whether a receiver's link was too narrow for its work lately.
    pub(crate) fn was_narrow(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to).is_some_and(|it| it.has_acks && it.was_narrow(now))
    }

    /// Whether a member can be a substitute. It may be slow: any is at first, while its windows
    /// grow, and each change of the substitute needs repairs.
    pub(crate) fn may_substitute(&self, to: SocketAddr, now: Instant) -> bool {
        self.get(to)
            .is_some_and(|it| it.has_acks && !it.was_narrow(now) && !self.has_stalled(it, now))
    }

    /// Whether packets wait long for most of this member's children. The narrow link is then
    /// probably its own.
    pub(crate) fn is_uplink_full(&self, now: Instant) -> bool {
        let overrun = self.busy.iter().filter(|to| self.is_overrun(**to, now)).count();
        overrun > 0 && 2 * overrun > self.windows.values().filter(|it| it.is_child(now)).count()
    }

    /// Whether a short path's link is the limit, and the publishers do not wait for it. On a long
    /// path, a substitute's copy would probably cross the same link.
    fn is_overrun(&self, to: SocketAddr, now: Instant) -> bool {
        let is_narrow = |it: &Window| it.is_short() && it.controller().is_limiting(now);
        self.get(to).is_some_and(|it| is_narrow(it) && it.has_waited(LONG_WAIT, now))
    }

    /// Takes the answer to a request, in which a receiver reports whether its uplink is full.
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

    /// Prepares the path to a sibling for a stream of this rate, in bytes per second. A usual
    /// startup would take five round trips, which are long while the hosts are busy.
    pub(crate) fn take_over(&mut self, to: SocketAddr, rate: u64, now: Instant) {
        self.window(to, now).take_over(rate, now);
    }

    /// Whether links limit most paths to children. A substitute would then do no better.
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

    /// When new packets last came for a path.
    pub(crate) fn last_forwarded(&self, to: SocketAddr) -> Option<Instant> {
        self.get(to).map(Window::last_forwarded)
    }

    pub(crate) fn is_unasked(&self, to: SocketAddr) -> bool {
        self.get(to).is_none_or(|window| !window.has_answered() && !window.awaits_ack())
    }

    /// The role that a flow's next packets give their receiver. Released agents know only one.
    pub(crate) fn role(&self, to: SocketAddr, flow: &FlowId) -> Role {
        let window = self.get(to).filter(|window| window.has_acks);
        window.and_then(|it| it.queue.flow(flow)).map(Flow::role).unwrap_or_default()
    }
}
