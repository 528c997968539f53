//! The messages between a guard and its agent. Evidence and orders travel as ordinary items.

use std::path::PathBuf;

use anyhow::{Error, Result};
use serde::{Deserialize, Serialize};
use spinglass_agent::bans::{BanInfo, GuardCounters};
pub use spinglass_agent::bans::{EVIDENCE_TOPIC, ORDERS_TOPIC};
use spinglass_agent::items::{ItemInfo, ItemUpdate, ItemWrite};

/// The machine and member id that published a failure report, ban or pardon. Several member ids may
/// belong to one machine.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Reporter {
    /// The machine's name from its certificate, or its self-declared name in a fleet without
    /// certificates.
    pub machine: String,
    pub id: String,
}

impl Reporter {
    pub fn of(item: &ItemInfo) -> Self {
        let machine = item.certified.as_ref().unwrap_or(&item.publisher).clone();
        Self { machine, id: item.publisher_id.clone() }
    }
}

/// A login guard's status update to its agent: the bans added and lifted since the last one, its
/// counters and all active alarms.
#[derive(Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GuardReport {
    pub banned: Vec<BanInfo>,
    /// The bans that have ended, as pairs of rule name and client address.
    pub lifted: Vec<(String, String)>,
    pub counters: GuardCounters,
    pub alarms: Vec<String>,
}

/// The agent's identity and clock offset, sent to a login guard when it connects and after each of
/// its reports.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GuardAck {
    pub own: Reporter,
    /// The fleet's corrected time minus this machine's system time.
    pub clock_offset_ms: i64,
    /// The absolute path after which the guard names its files; `None` if the agent runs in memory.
    pub guard_file: Option<PathBuf>,
}

impl GuardAck {
    pub const fn new(own: Reporter, clock_offset_ms: i64, guard_file: Option<PathBuf>) -> Self {
        Self { own, clock_offset_ms, guard_file }
    }
}

/// The login guard's connection to the agent on its machine.
pub trait AgentLink: Send + Sync + 'static {
    /// Whether the initial fetch of manual bans and pardons has finished. Until then, a pardon may
    /// be missing.
    fn has_orders(&self) -> bool;

    /// Whether the initial fetch of login failure reports has finished. Until then, publishing
    /// could duplicate a report from an earlier run.
    fn has_evidence(&self) -> bool;

    /// Whether the agent has all of the fleet's failure reports, manual bans and pardons.
    fn is_complete(&self) -> bool;

    /// Waits for the next update to manual bans and pardons or to failure reports, preferring the
    /// former. Cancel-safe.
    fn next(&mut self) -> impl Future<Output = Result<ItemUpdate>> + Send;

    /// Sends the guard's changed bans, counters and alarms to the agent.
    fn report(&mut self, report: &GuardReport) -> impl Future<Output = Result<GuardAck>> + Send;

    /// Publishes failure reports, bans or pardons. Returns, for each, the reason if it was refused.
    fn write(
        &self,
        writes: &[ItemWrite],
    ) -> impl Future<Output = Result<Vec<Option<String>>>> + Send;

    /// Whether `error` means that access rules deny the guard its topics, so that it must exit.
    fn is_denied(error: &Error) -> bool;
}
