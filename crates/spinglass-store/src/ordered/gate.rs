//! The hooks by which the owner of a group decides who participates in it.

use std::fmt::Debug;
use std::panic::RefUnwindSafe;

use spinglass_core::{Draft, MemberId, Message};
use spinglass_order::{Generation, Index};

use super::Measurements;

/// An admission policy that filters an ordered group's control messages. Such a group never
/// dissolves by itself, and changes its voting replicas only according to the owner's
/// [profiles](super::Ordered::place). Its leader orders a message only while the caller waits.
pub(crate) trait Gate: Debug + Send + Sync + RefUnwindSafe {
    /// Where the group records its elections and the sync times of its log.
    fn measurements(&self) -> &Measurements;
    /// Adds to an outgoing control message the headers that the receiver's admission policy checks.
    fn stamp(&self, draft: Draft) -> Draft;
    /// Whether the ordered group should process this incoming control message instead of dropping
    /// it.
    fn admit(&self, message: &Message) -> bool;
    /// Whether a failed voting replica, in a group with three, stays in the membership until it can
    /// be replaced.
    fn retains_keepers(&self) -> bool;
    /// Called when the last admitted message came from a competing group whose `generation` takes
    /// precedence over this one's.
    fn on_outranked(&self, generation: Generation);
    /// Called after a write-ahead log that was damaged, or another member's, has been renamed.
    /// `description` says why.
    fn on_set_aside(&self, description: &str);
}

/// The replication progress of a group's log: its last and committed indices, and how far each
/// voting replica has acknowledged it.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    /// The index of the last entry in this member's log, committed or not.
    pub(crate) last: Index,
    pub(crate) committed: Index,
    /// The log index that each voting replica has acknowledged. Empty unless this member is the
    /// leader.
    pub(crate) confirmed: Vec<(MemberId, Index)>,
}
