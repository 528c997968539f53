//! Errors of item operations.

use super::{FOLLOWS_MAX, ITEMS_MAX, PATTERNS_MAX};

/// Why an item operation failed. Nothing was changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ItemError {
    /// The topic, pattern, key or TTL is invalid.
    #[error("{0}")]
    Invalid(String),
    /// The item's fields and payload exceed the size limit. Holds their combined size in bytes.
    #[error(
        "the item's fields and payload have {0} bytes together, and the limit is 64 KiB: store \
         large content as an object"
    )]
    TooLarge(usize),
    /// This publisher has reached its quota of items or bytes on the topic.
    #[error(
        "a publisher may have {ITEMS_MAX} items and 4 MiB on one topic: delete some, shorten \
         their TTL, or use more topics"
    )]
    Quota,
    /// This node's in-memory item index has reached its memory limit.
    #[error("this agent's item index is full (64 MiB): delete items, or follow fewer topics")]
    Full,
    /// This node already replicates the maximum number of item topics or patterns.
    #[error(
        "an agent may follow {FOLLOWS_MAX} item topics, of which {PATTERNS_MAX} may be patterns: \
         end a watch, or use fewer topics with more keys"
    )]
    TooManyTopics,
    /// The fleet's rules deny this action, such as `publish harbour/ships`.
    #[error("the fleet's rules deny this: allow {0:?} for this member")]
    Denied(String),
    /// The node has stopped.
    #[error("the node has stopped")]
    Closed,
}
