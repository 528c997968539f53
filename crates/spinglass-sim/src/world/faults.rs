//! Faults of hosts: members sleep, slow down, are cut off, crash and restart.

use std::time::Duration;

use super::{Observer, World};
use crate::host::add;

impl World {
    /// Makes member `index` leave the group gracefully, announcing its departure.
    pub fn leave(&mut self, index: usize, observer: &mut impl Observer) {
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            driver.leave(now);
            self.drain(index, observer);
        }
    }

    /// Whether member `index` is one of those (every third) that corrupt datagrams when
    /// `Setup::tamper_ppm` is set.
    #[must_use]
    pub(crate) const fn is_tamperer(index: usize) -> bool {
        index % 3 == 2
    }

    /// Pauses a member during a random fraction, `share_ppm`, of all 100 ms time slots. The
    /// fraction must be below 100 %, or the simulation hangs.
    pub fn set_sleep(&mut self, index: usize, share_ppm: u32) {
        if let Some(member) = self.members.get_mut(index) {
            member.sleep_ppm = share_ppm;
        }
    }

    /// Sets the time that a member takes to handle one input.
    pub fn set_service(&mut self, index: usize, service: Duration) {
        if let Some(member) = self.members.get_mut(index) {
            member.service = u64::try_from(service.as_nanos()).unwrap_or(u64::MAX);
        }
    }

    /// Sets the bytes that each member's socket holds while the member sleeps or is busy.
    pub const fn set_socket_bytes(&mut self, bytes: usize) {
        self.socket_bytes = bytes;
    }

    /// Returns the number of datagrams dropped because a socket buffer or the queue of a
    /// bandwidth-limited link was full.
    #[must_use]
    pub const fn overflowed(&self) -> u64 {
        self.overflowed
    }

    /// Puts a member's wall clock ahead by `ahead_ms` milliseconds, or back if negative.
    pub fn set_clock(&mut self, index: usize, ahead_ms: i64) {
        if let Some(member) = self.members.get_mut(index) {
            member.clock_ms = ahead_ms;
        }
    }

    /// Crashes member `index`: it stops at once, without announcing its departure.
    pub fn crash(&mut self, index: usize) {
        if let Some(member) = self.members.get_mut(index)
            && let Some(driver) = member.driver.take()
        {
            add(member.past.get_or_insert_default(), &driver.node().stats());
        }
    }

    /// Makes a member rejoin quickly after a partition and skip stale packets of `topic`, as a
    /// store replica does. See the core's `Node::set_fast_rejoin` and `Node::skip_stale`.
    pub fn recover_fast(&mut self, index: usize, topic: spinglass_core::TopicId) {
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            driver.set_fast_rejoin(now, true);
            driver.skip_stale(now, topic);
        }
    }

    /// Lets a member keep a history and read others': see the core's `Node::keep_history`.
    pub fn keep_history(&mut self, index: usize, bytes: usize, age: Duration) {
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            driver.keep_history(now, bytes, age);
        }
    }

    /// Starts a crashed member's next incarnation; it joins through its seed.
    pub fn restart(&mut self, index: usize) {
        if self.members.get(index).is_some_and(|member| member.driver.is_none()) {
            self.begin_incarnation(index, None);
        }
    }

    /// Restarts a crashed member whose host has lost its state and whose clock was set back: the
    /// new incarnation has a lower number than the last one.
    pub fn restart_earlier(&mut self, index: usize) {
        if self.members.get(index).is_some_and(|member| member.driver.is_none()) {
            self.begin_incarnation(index, Some(1));
        }
    }

    /// Blocks a member's sockets for `span` while the member keeps running; its datagrams are
    /// delayed until afterwards. The Lifeguard failure detector was evaluated with this kind of
    /// fault.
    pub fn block(&mut self, index: usize, span: Duration) {
        let until = self.now + u64::try_from(span.as_nanos()).unwrap_or(u64::MAX);
        if let Some(member) = self.members.get_mut(index) {
            member.blocked_until = until;
            self.set_timer(index, until);
        }
    }

    pub(super) fn blocked_until(&self, index: usize) -> Option<u64> {
        let until = self.members.get(index)?.blocked_until;
        (until > self.now).then_some(until)
    }
}
