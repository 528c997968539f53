//! Released behaviour that the library itself no longer needs.

use crate::Node;
use crate::gateway::{Gateway, ItemSpace};

/// The single item namespace, with its quotas, that gateways used in release be049dba. Applications
/// cannot use its topics.
pub(crate) const RELEASED_GATEWAY_SPACE: ItemSpace =
    ItemSpace::new("&mqtt/").quota(3 << 20, 300_000, 192 << 20).memory(448 << 20, 512 << 20).alarm(
        "mqtt_index_full",
        "The index of MQTT's retained messages and wills is full, so agents may disagree.",
        "Delete retained messages, and give each agent a --data-dir.",
    );

impl Node {
    /// Calls [`gateway_with`](Self::gateway_with) with the item namespace of release be049dba, for
    /// backward compatibility.
    #[doc(hidden)]
    #[must_use]
    pub fn gateway(&self) -> Gateway {
        self.gateway_with(RELEASED_GATEWAY_SPACE)
    }
}
