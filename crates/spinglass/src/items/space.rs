//! A node has separate indexes for applications and for its gateway, so neither can fill the other.

use super::replica::Limits;

/// The topics of the MQTT broker's items, which applications cannot use.
const MQTT_PREFIX: &str = "&mqtt/";

/// The configuration of a separate item index: the topic prefix that it covers, its limits, and its
/// alarm for being full.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ItemSpace {
    /// The prefix of all topics in this index. Empty for the application index, which covers all
    /// unreserved topics.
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

    /// Creates an item namespace for the topics that begin with `prefix`, with the same limits as
    /// application items.
    #[must_use]
    pub const fn new(prefix: &'static str) -> Self {
        Self { prefix, ..Self::APPLICATION }
    }

    /// Sets the maximum size of one item, and the maximum count and total bytes of one publisher's
    /// items on a topic.
    #[must_use]
    pub const fn quota(mut self, item_bytes: usize, items: usize, content_bytes: usize) -> Self {
        // Runs of a publisher that could not reach each other may together exceed its quota.
        let checkpoint_entries = 2 * items;
        self.limits =
            Limits { item_bytes, items, content_bytes, checkpoint_entries, ..self.limits };
        self
    }

    /// Sets the memory limits in bytes for one publisher's items on a topic, and for the whole
    /// index.
    #[must_use]
    pub const fn memory(mut self, source_bytes: usize, index_bytes: usize) -> Self {
        self.limits = Limits { source_bytes, index_bytes, ..self.limits };
        self
    }

    /// Sets the kind, description and advice of the alarm that is raised when this item index is
    /// full.
    #[must_use]
    pub const fn alarm(self, kind: &'static str, says: &'static str, advice: &'static str) -> Self {
        Self { full_alarm: [kind, says, advice], ..self }
    }

    /// Whether a topic or pattern belongs to this item namespace, judged by its prefix.
    pub(super) fn contains(&self, topics: &str) -> bool {
        match self.prefix {
            "" => !topics.starts_with(MQTT_PREFIX),
            prefix => topics.starts_with(prefix),
        }
    }
}
