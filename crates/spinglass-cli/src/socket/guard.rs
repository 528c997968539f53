//! The messages between a guard and its agent. Evidence and orders travel as ordinary items.

use serde::{Deserialize, Serialize};
use spinglass_agent::bans::{BanInfo, GuardCounters};
use spinglass_agent::items::ItemInfo;

/// The topic of failures. Its keys are `RULE ADDRESS SERIES`.
pub(crate) const EVIDENCE_TOPIC: &str = "guard/evidence";
/// The topic of operators' orders. Its keys are `ban ADDRESS` and `pardon ADDRESS`.
pub(crate) const ORDERS_TOPIC: &str = "guard/orders";

/// The error if the agent does not know the guard's requests.
pub(crate) const OLDER_AGENT: &str = "the agent's release has no guard: upgrade and restart it";

/// The publisher of an item. Several member ids may belong to one machine.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Reporter {
    /// The certified name, or the claimed one in a fleet without certificates.
    pub(crate) machine: String,
    pub(crate) id: String,
}

impl Reporter {
    pub(crate) fn of(item: &ItemInfo) -> Self {
        let machine = item.certified.as_ref().unwrap_or(&item.publisher).clone();
        Self { machine, id: item.publisher_id.clone() }
    }
}

/// The changes since a guard's last report, and all its active alarms.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct GuardReport {
    pub(crate) banned: Vec<BanInfo>,
    /// Rules and addresses.
    pub(crate) lifted: Vec<(String, String)>,
    pub(crate) counters: GuardCounters,
    pub(crate) alarms: Vec<String>,
}

/// The agent's answer to a new guard, and to each report.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct GuardAck {
    pub(crate) own: Reporter,
    /// The fleet's corrected time minus this machine's system time.
    pub(crate) clock_offset_ms: i64,
}
