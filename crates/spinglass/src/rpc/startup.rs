//! Keeps the messages that a node publishes before it has learned the fleet's queue groups.
//!
//! A publisher chooses the groups of a message itself, and after a restart it knows none. Holding
//! messages back would stall a node whose seeds are down. So they go out at once to the groups that
//! are known, and a copy stays here for those that are discovered later.

use std::collections::BTreeSet;

use spinglass_core::Instant;

use super::client::{BACKLOG_MAX, Client};
use super::directory::{GroupId, QueuePolicy};
use super::queueing::Published;

/// The size at which the startup log is full. It is far below a backlog's, since a node whose seeds
/// are down fills it even in a fleet without queue groups.
const BYTES_MAX: usize = 8 << 20;

/// The messages published since the node started, each with the queue groups that have got it.
#[derive(Debug, Default)]
pub(super) struct StartupLog {
    messages: Vec<(Published, BTreeSet<GroupId>)>,
    bytes: usize,
    /// How many messages did not fit into the startup log, and have not been reported yet.
    dropped: u64,
}

impl StartupLog {
    pub(super) fn record(&mut self, message: Published, groups: BTreeSet<GroupId>) {
        if self.messages.len() < BACKLOG_MAX && self.bytes < BYTES_MAX {
            self.bytes += message.bytes();
            self.messages.push((message, groups));
        } else {
            self.dropped += 1;
        }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    /// Whether a message on `topic` has not reached any queue group yet.
    pub(super) fn awaits_group(&self, topic: &str) -> bool {
        self.messages.iter().any(|(message, groups)| groups.is_empty() && *message.topic == *topic)
    }

    /// Queues each message for the known queue groups that have not got it. The groups of gateways
    /// are left out, since an MQTT broker fetches what its shared subscriptions have missed.
    pub(super) fn replay(&mut self, client: &mut Client, now: Instant) {
        for (message, served) in &mut self.messages {
            for group in client.directory.queue_groups(&message.topic) {
                if group.policy == QueuePolicy::Persistent && served.insert(group) {
                    message.enqueue(client, group, now);
                    // The topics of dropped messages are unknown, so all of them count as lost.
                    client.stats.queued_lost += std::mem::take(&mut self.dropped);
                }
            }
        }
    }
}
