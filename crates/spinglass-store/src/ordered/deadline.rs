//! Time limits on a message whose caller may give up without this member's knowledge.

use tokio::sync::watch;

use spinglass_node::env::Instant;

#[derive(Debug, Clone)]
pub(crate) struct Deadline {
    /// Until when this member offers the message to the leader.
    pub(crate) offered_until: Instant,
    /// By when the leader must have ordered it. A caller that still waits extends this.
    pub(crate) ordered_by: Option<watch::Receiver<Instant>>,
}

/// The time in which a confirmation that this member sends now can take effect.
#[derive(Debug, Clone, Copy)]
pub(super) struct Validity {
    pub(super) from: Instant,
    pub(super) until: Instant,
}

impl Deadline {
    /// Whether this member may confirm the message.
    pub(super) fn allows(&self, validity: Validity) -> bool {
        validity.from < self.offered_until
            && self.ordered_by.as_ref().is_none_or(|limit| validity.until <= *limit.borrow())
    }
}
