//! The messages between a guard and its agent. Evidence and orders travel as ordinary items.

use serde::{Deserialize, Serialize};
use spinglass_agent::bans::{BanInfo, GuardCounters};
use spinglass_agent::items::ItemInfo;

/// The topic on which guards publish login failures. Its item keys are `RULE ADDRESS SERIES`.
pub(crate) const EVIDENCE_TOPIC: &str = "guard/evidence";
/// The topic on which operators' manual bans and pardons are published. Its item keys are `ban
/// ADDRESS` and `pardon ADDRESS`.
pub(crate) const ORDERS_TOPIC: &str = "guard/orders";

/// The error if the agent does not know the guard's requests.
pub(crate) const OLDER_AGENT: &str = "the agent's release has no guard: upgrade and restart it";

/// The machine and member id that published a failure report, ban or pardon. Several member ids may
/// belong to one machine.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Reporter {
    /// The machine's name from its certificate, or its self-declared name in a fleet without
    /// certificates.
    pub(crate) machine: String,
    pub(crate) id: String,
}

impl Reporter {
    pub(crate) fn of(item: &ItemInfo) -> Self {
        let machine = item.certified.as_ref().unwrap_or(&item.publisher).clone();
        Self { machine, id: item.publisher_id.clone() }
    }
}

/// A login guard's status update to its agent: the bans added and lifted since the last one, its
/// counters and all active alarms.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct GuardReport {
    pub(crate) banned: Vec<BanInfo>,
    /// The bans that have ended, as pairs of rule name and client address.
    pub(crate) lifted: Vec<(String, String)>,
    pub(crate) counters: GuardCounters,
    pub(crate) alarms: Vec<String>,
}

/// The agent's identity and clock offset, sent to a login guard when it connects and after each of
/// its reports.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct GuardAck {
    pub(crate) own: Reporter,
    /// The fleet's corrected time minus this machine's system time.
    pub(crate) clock_offset_ms: i64,
}
