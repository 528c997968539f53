//! The bans and counters that this machine's guard reports. The guard is a separate process; the
//! agent only holds its report, for as long as it is connected.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::UNIX_EPOCH;

use serde::{Deserialize, Serialize};

use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// The topic on which login guards publish failed logins, under keys of the form `RULE ADDRESS
/// SERIES`.
pub const EVIDENCE_TOPIC: &str = "guard/evidence";
/// The topic on which operators' manual bans and pardons are published. Its item keys are `ban
/// ADDRESS` and `pardon ADDRESS`.
pub const ORDERS_TOPIC: &str = "guard/orders";

/// The maximum number of address bans that the agent accepts from the guard process.
pub const BANS_MAX: usize = 50_000;

/// A ban of one client IP address under one rule of the guard, the process that blocks password
/// guessing.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct BanInfo {
    /// The name of the guard rule under which the address is banned.
    pub rule: String,
    /// An IPv4 address, or an IPv6 /64 network.
    pub address: String,
    /// When the ban ends, in seconds since 1970.
    pub until: f64,
    /// The number of failed attempts from the address that led to the ban.
    pub failures: u32,
    /// The number of machines that reported failed attempts from the banned address.
    pub machines: u32,
    /// Whether this machine's firewall enforces the address ban. Otherwise the ban is only
    /// reported.
    pub enforced: bool,
    /// Whether the ban comes from `spinglass guard ban`.
    pub manual: bool,
}

/// Counters of the guard, the process that bans password-guessing clients, since it started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct GuardCounters {
    /// The number of log lines that the guard has read.
    pub lines: u64,
    /// The number of failed attempts by clients that the guard has counted on this machine.
    pub failures: u64,
    /// The number of address bans that have begun since the guard started.
    pub bans: u64,
    /// The number of failure reports and bans that the guard dropped because a limit was reached.
    pub dropped: u64,
    /// The number of firewall updates that have failed.
    pub firewall_errors: u64,
}

#[derive(Debug, Default)]
struct Report {
    bans: BTreeMap<(String, String), BanInfo>,
    counters: GuardCounters,
}

/// Holds the bans and counters of the guard process while one is connected.
#[derive(Debug, Clone, Default)]
pub(crate) struct GuardSlot(Arc<Mutex<Option<Box<Report>>>>);

impl GuardSlot {
    fn lock(&self) -> MutexGuard<'_, Option<Box<Report>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The guard process's registration at the agent. Dropping it removes the bans and counters that
/// the guard has reported.
#[derive(Debug)]
pub struct GuardHandle(GuardSlot);

impl GuardHandle {
    /// Adds or replaces a ban. New bans beyond [`BANS_MAX`] are ignored.
    pub fn set_ban(&self, ban: BanInfo) {
        let key = (ban.rule.clone(), ban.address.clone());
        if let Some(report) = &mut *self.0.lock()
            && (report.bans.len() < BANS_MAX || report.bans.contains_key(&key))
        {
            report.bans.insert(key, ban);
        }
    }

    /// Removes the ban of `address` under `rule` from the agent's list of reported bans.
    pub fn remove_ban(&self, rule: String, address: String) {
        if let Some(report) = &mut *self.0.lock() {
            report.bans.remove(&(rule, address));
        }
    }

    /// Replaces the agent's copy of the guard's counters with newly reported values.
    pub fn set_counters(&self, counters: GuardCounters) {
        if let Some(report) = &mut *self.0.lock() {
            report.counters = counters;
        }
    }
}

impl Drop for GuardHandle {
    fn drop(&mut self) {
        *self.0.lock() = None;
    }
}

impl Agent {
    /// The path after which the guard names its own files; `None` if the agent runs in memory.
    #[must_use]
    pub fn guard_file(&self) -> Option<&Path> {
        self.guard_file.as_deref()
    }

    /// Lists the active address bans of this machine's guard process, sorted by rule and address.
    /// Empty if no guard is connected.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub fn bans(&self) -> Result<Vec<BanInfo>> {
        let now = self.node()?.items().now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let report = self.guard.lock();
        let bans = report.iter().flat_map(|report| report.bans.values());
        Ok(bans.filter(|ban| ban.until > now.as_secs_f64()).cloned().collect())
    }

    /// Returns the counters of the guard, the process that bans password-guessing clients, or
    /// `None` if it is not connected.
    #[must_use]
    pub fn guard_counters(&self) -> Option<GuardCounters> {
        self.guard.lock().as_ref().map(|report| report.counters)
    }

    /// Registers this machine's guard process, and returns the handle through which it reports bans
    /// and counters.
    ///
    /// # Errors
    /// The caller is not the agent's owner, or another guard is connected.
    pub fn attach_guard(&self, caller: &Caller) -> Result<GuardHandle> {
        caller.authorize(Permission::Admin)?;
        let mut report = self.guard.lock();
        if report.is_some() {
            let message = "this agent already has a guard: put all rules into one file";
            return Err(Error::new(ErrorKind::Conflict, message));
        }
        *report = Some(Box::default());
        Ok(GuardHandle(self.guard.clone()))
    }
}
