//! The hooks by which the owner of a group decides who participates in it.

use std::fmt::Debug;
use std::panic::RefUnwindSafe;

use spinglass_core::{Draft, MemberId, Message};
use spinglass_order::{Generation, Index};

/// A filter for a group's control messages. A group with a gate never dissolves by itself, and
/// changes its keepers only by the owner's [profiles](super::Ordered::place).
pub(crate) trait Gate: Debug + Send + Sync + RefUnwindSafe {
    /// Adds the owner's headers to an outgoing control message.
    fn stamp(&self, draft: Draft) -> Draft;
    /// Whether an incoming control message may pass.
    fn admit(&self, message: &Message) -> bool;
    /// Whether a lost keeper of three stays in the view until it can be replaced.
    fn retains_keepers(&self) -> bool;
    /// Reports that the last admitted message is of a generation to which this group's yields.
    fn on_outranked(&self, generation: Generation);
    /// Reports that the log file was set aside.
    fn on_set_aside(&self, description: &str);
}

/// How far a leader's keepers have confirmed its log.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    /// The log's last entry.
    pub(crate) last: Index,
    pub(crate) committed: Index,
    /// Empty unless this member is the leader.
    pub(crate) confirmed: Vec<(MemberId, Index)>,
}
