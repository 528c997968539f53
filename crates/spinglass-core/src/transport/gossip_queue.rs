//! The gossip that waits for one path's credit.
//!
//! The table goes first, since membership depends on it, and announcements last. Of the requests
//! for packets, the smallest go first: a busy stream must not take the credit of a light one.

use alloc::collections::VecDeque;
use core::time::Duration;

use crate::time::Instant;
use crate::wire::outbox::{Content, Envelope};

/// Maximum number of gossip messages queued per path. Further ones are dropped.
const MESSAGES_MAX: usize = 1024;
/// How long gossip may wait for send credit: `SHORT_WAIT` if it is repeated anyway, otherwise
/// `LONG_WAIT`, which gives a high-latency path time to build up credit.
const SHORT_WAIT: Duration = Duration::from_millis(100);
const LONG_WAIT: Duration = Duration::from_secs(10);

/// Gossip messages that wait for one network path's send credit, each with its expiry time.
#[derive(Debug, Default)]
pub(super) struct GossipQueue(VecDeque<(Envelope, Instant)>);

impl GossipQueue {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Queues a gossip message until the path has send credit. Returns `false` if the queue is
    /// full.
    pub(super) fn push(&mut self, mut envelope: Envelope, now: Instant) -> bool {
        let queue = &mut self.0;
        if let Content::Solicit(request) = &mut envelope.content {
            // Its receiver's round will have passed, and a request for a past round is refused.
            request.solicit.round = 0;
        }
        let wait = match &envelope.content {
            // The next round has a digest of its own.
            Content::Digest => return true,
            Content::Solicit(new) if !new.is_for_holes => {
                queue.retain(|(old, _)| {
                    !matches!(&old.content, Content::Solicit(old)
                        if !old.is_for_holes && old.solicit.stream == new.solicit.stream)
                });
                LONG_WAIT
            }
            Content::Tails(_) | Content::Rows(_) | Content::TableDigest => LONG_WAIT,
            _ => SHORT_WAIT,
        };
        let rank = |envelope: &Envelope| match &envelope.content {
            Content::Solicit(request) => request.solicit.packets(),
            content if content.is_announcement() => usize::MAX,
            _ => 0,
        };
        let has_room = queue.len() < MESSAGES_MAX;
        if has_room {
            let position = queue.partition_point(|(it, _)| rank(it) <= rank(&envelope));
            queue.insert(position, (envelope, now + wait));
        }
        has_room
    }

    pub(super) fn first(&self) -> Option<&Envelope> {
        self.0.front().map(|(envelope, _)| envelope)
    }

    pub(super) fn pop(&mut self) -> Option<Envelope> {
        self.0.pop_front().map(|(envelope, _)| envelope)
    }

    pub(super) fn drop_table(&mut self) {
        let is_of_table =
            |it: &Envelope| matches!(it.content, Content::Rows(_) | Content::TableDigest);
        self.0.retain(|(envelope, _)| !is_of_table(envelope));
    }

    /// Drops the queued gossip messages that have expired.
    pub(super) fn expire(&mut self, now: Instant) {
        self.0.retain(|(_, until)| now < *until);
    }
}
