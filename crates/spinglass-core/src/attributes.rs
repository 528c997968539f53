//! The attributes of a row that its agent sets by itself.

use crate::interest::TOPICS;

/// The attribute that lists the addresses of an edge member's forwarders.
pub const VIA: &str = "&via";
/// The names of the reserved row attributes, which the agent maintains and users cannot set.
pub(crate) const RESERVED: [&str; 6] = ["id", "contacts", "nmembers", "depth", CAPPED, TOPICS];
/// Name of the attribute that ranks candidates for zone representative, lowest first: 1 for an
/// agent that caps its receive rate and for an edge zone.
pub(crate) const CAPPED: &str = "capped";

/// Whether the agent itself sets the attribute of this name.
#[must_use]
pub fn is_reserved(name: &str) -> bool {
    RESERVED.contains(&name)
}
