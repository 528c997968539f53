//! The hooks by which the owner of a group decides who participates in it.

use std::fmt::Debug;
use std::panic::RefUnwindSafe;

use spinglass_core::{Draft, Message};
use spinglass_order::Generation;

/// A filter for a group's control messages. A group with a gate never dissolves by itself.
pub(crate) trait Gate: Debug + Send + Sync + RefUnwindSafe {
    /// Adds the owner's headers to an outgoing control message.
    fn stamp(&self, draft: Draft) -> Draft;
    /// Checks an incoming control message. `None` drops it.
    fn admit(&self, message: &Message) -> Option<Admitted>;
    /// Whether this member has a disk.
    fn is_durable(&self) -> bool;
    /// Whether a lost keeper of three stays in the view until it can be replaced.
    fn retains_keepers(&self) -> bool;
    /// Reports that the last admitted message is of a generation to which this group's yields.
    fn on_outranked(&self, generation: Generation);
    /// Reports that the log file was set aside.
    fn on_set_aside(&self, description: &str);
}

/// Facts about the sender of an admitted message.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Admitted {
    pub(crate) is_durable: bool,
}
