//! A node has separate indexes for applications and for its gateway, so neither can fill the other.

use super::replica::Limits;
use super::{ITEM_BYTES_MAX, ITEMS_MAX};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Space {
    Application,
    Gateway,
}

impl Space {
    /// The space of a topic or a pattern.
    pub(super) fn of(topics: &str) -> Self {
        if topics.starts_with("&mqtt/") { Self::Gateway } else { Self::Application }
    }

    pub(super) const fn limits(self) -> Limits {
        match self {
            Self::Application => Limits::DEFAULT,
            Self::Gateway => Limits {
                items: 300_000,
                content_bytes: 192 << 20,
                source_bytes: 448 << 20,
                index_bytes: 512 << 20,
                ..Limits::DEFAULT
            },
        }
    }

    pub(super) const fn item_bytes_max(self) -> usize {
        match self {
            Self::Application => ITEM_BYTES_MAX,
            Self::Gateway => 3 << 20,
        }
    }

    /// Entries of a checkpoint. Runs of a publisher that could not reach each other may together
    /// exceed its quota.
    pub(super) const fn entries_max(self) -> usize {
        match self {
            Self::Application => 8 * ITEMS_MAX,
            Self::Gateway => 2 * self.limits().items,
        }
    }

    /// The kind, text and advice of the alarm about a full index.
    pub(super) const fn full_alarm(self) -> [&'static str; 3] {
        match self {
            Self::Application => [
                "items_full",
                "The item index is full, so queries and watches are incomplete.",
                "Follow narrower patterns at this agent, or publish fewer items.",
            ],
            Self::Gateway => [
                "mqtt_index_full",
                "The index of MQTT's retained messages and wills is full, so agents may disagree.",
                "Delete retained messages, and give each agent a --data-dir.",
            ],
        }
    }
}
