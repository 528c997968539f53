//! The time for which acknowledgments wait in this member's own socket.
//!
//! A member that is behind a fast stream reads its children's answers late, so all of them seem to
//! be as far behind. But a socket keeps the order of arrival. Once the answer to a request has been
//! read, so has everything that arrived before that request was sent.

use core::time::Duration;

use crate::time::Instant;

#[derive(Debug, Default)]
pub(super) struct SocketDelay {
    /// The send time of the latest acknowledgment request that was answered, across all paths.
    answered: Instant,
    /// When the receive socket last became non-empty, or `None` if it has been drained.
    pub(super) busy_since: Option<Instant>,
}

impl SocketDelay {
    pub(super) fn on_answer(&mut self, sent_at: Instant) {
        self.answered = self.answered.max(sent_at);
    }

    /// The longest time for which an unread datagram may have waited.
    pub(super) fn at_most(&self, now: Instant) -> Duration {
        self.busy_since.map_or(Duration::ZERO, |since| now.since(since.max(self.answered)))
    }
}
