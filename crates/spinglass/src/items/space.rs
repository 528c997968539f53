//! A node has separate indexes for applications and for its gateway, so neither can fill the other.

use super::replica::Limits;
use crate::compat::RELEASED_GATEWAY_SPACE;

/// The topics of an index of items, and its limits.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ItemSpace {
    /// The start of all its topics. Empty for applications, which have all that are not reserved.
    pub(super) prefix: &'static str,
    pub(super) limits: Limits,
    /// The kind, text and advice of the alarm about a full index.
    pub(super) full_alarm: [&'static str; 3],
}

impl ItemSpace {
    pub(super) const APPLICATION: Self = Self {
        prefix: "",
        limits: Limits::DEFAULT,
        full_alarm: [
            "items_full",
            "The item index is full, so queries and watches are incomplete.",
            "Follow narrower patterns at this agent, or publish fewer items.",
        ],
    };

    /// The space of the topics that begin with `prefix`, with the limits of applications.
    #[must_use]
    pub const fn new(prefix: &'static str) -> Self {
        Self { prefix, ..Self::APPLICATION }
    }

    /// Sets the largest item, and one publisher's number of items on a topic and their bytes.
    #[must_use]
    pub const fn quota(mut self, item_bytes: usize, items: usize, content_bytes: usize) -> Self {
        // Runs of a publisher that could not reach each other may together exceed its quota.
        let checkpoint_entries = 2 * items;
        self.limits =
            Limits { item_bytes, items, content_bytes, checkpoint_entries, ..self.limits };
        self
    }

    /// Sets the memory for one publisher's items on a topic, and for the whole index.
    #[must_use]
    pub const fn memory(mut self, source_bytes: usize, index_bytes: usize) -> Self {
        self.limits = Limits { source_bytes, index_bytes, ..self.limits };
        self
    }

    /// Sets the alarm about a full index.
    #[must_use]
    pub const fn alarm(self, kind: &'static str, says: &'static str, advice: &'static str) -> Self {
        Self { full_alarm: [kind, says, advice], ..self }
    }

    /// Whether a topic or a pattern belongs to this space.
    pub(super) fn contains(&self, topics: &str) -> bool {
        match self.prefix {
            "" => !topics.starts_with(RELEASED_GATEWAY_SPACE.prefix),
            prefix => topics.starts_with(prefix),
        }
    }
}
