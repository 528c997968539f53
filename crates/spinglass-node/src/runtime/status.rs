//! The status that the event loop publishes after each turn.

use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::{Incarnation, Node as CoreNode};

use crate::env;

/// The node status that the event loop publishes after each iteration, so that handles can wait for
/// changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NodeStatus {
    /// The number of known members.
    pub members: usize,
    /// The change counter of this node's copy of the fleet-wide table.
    pub table: u64,
    /// The change counter of this node's objects: the files that table attributes refer to.
    pub objects: u64,
    /// The address at which others reach this member.
    pub address: SocketAddr,
    /// This member's incarnation.
    pub incarnation: Incarnation,
    /// The correction added to this host's time, in milliseconds.
    pub(crate) correction_ms: i64,
}

impl NodeStatus {
    /// Reads the node's status. Reuses the member count of `before` unless the table has changed,
    /// since counting reads all rows.
    pub fn of(node: &CoreNode, before: Option<&Self>) -> Self {
        let counted = before.filter(|it| it.table == node.table().revision());
        Self {
            members: counted.map_or_else(|| node.member_count(), |it| it.members),
            table: node.table().revision(),
            objects: node.objects().revision(),
            address: node.address(),
            incarnation: node.incarnation(),
            correction_ms: node.clock_correction_ms(),
        }
    }

    /// Returns the time since the Unix epoch, corrected for this host's skew from the majority of
    /// members' clocks.
    pub fn wall(&self) -> Duration {
        let correction = Duration::from_millis(self.correction_ms.unsigned_abs());
        let wall = env::unix_time();
        if self.correction_ms < 0 { wall.saturating_sub(correction) } else { wall + correction }
    }
}
