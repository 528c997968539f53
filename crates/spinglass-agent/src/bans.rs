//! The bans and counters that this machine's guard reports. The guard is a separate process; the
//! agent only holds its report, for as long as it is connected.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::UNIX_EPOCH;

use serde::{Deserialize, Serialize};

use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// The most bans that a guard may report.
pub const BANS_MAX: usize = 50_000;

/// A ban of one address under one rule.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct BanInfo {
    /// The rule's name.
    pub rule: String,
    /// An IPv4 address, or an IPv6 /64 network.
    pub address: String,
    /// When the ban ends, in seconds since 1970.
    pub until: f64,
    /// The failures that led to the ban.
    pub failures: u32,
    /// The number of machines that reported the failures.
    pub machines: u32,
    /// Whether this machine's firewall has the ban. Otherwise it is only reported.
    pub enforced: bool,
    /// Whether the ban comes from `spinglass guard ban`.
    pub manual: bool,
}

/// A guard's counters since its start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct GuardCounters {
    /// Log lines read.
    pub lines: u64,
    /// Failures counted on this machine.
    pub failures: u64,
    /// Bans that have begun.
    pub bans: u64,
    /// Evidence and bans dropped at a limit.
    pub dropped: u64,
    /// Failed updates of the firewall.
    pub firewall_errors: u64,
}

#[derive(Debug, Default)]
struct Report {
    bans: BTreeMap<(String, String), BanInfo>,
    counters: GuardCounters,
}

/// The report of the connected guard, if there is one.
#[derive(Debug, Clone, Default)]
pub(crate) struct GuardSlot(Arc<Mutex<Option<Box<Report>>>>);

impl GuardSlot {
    fn lock(&self) -> MutexGuard<'_, Option<Box<Report>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A guard's registration. Dropping it removes the guard's report.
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

    /// Removes a ban.
    pub fn remove_ban(&self, rule: String, address: String) {
        if let Some(report) = &mut *self.0.lock() {
            report.bans.remove(&(rule, address));
        }
    }

    /// Replaces the counters.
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
    /// The bans of this machine's guard, by rule and address. Empty if no guard is connected.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub fn bans(&self) -> Result<Vec<BanInfo>> {
        let now = self.node()?.items().now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let report = self.guard.lock();
        let bans = report.iter().flat_map(|report| report.bans.values());
        Ok(bans.filter(|ban| ban.until > now.as_secs_f64()).cloned().collect())
    }

    /// The counters of this machine's guard, or `None` if no guard is connected.
    #[must_use]
    pub fn guard_counters(&self) -> Option<GuardCounters> {
        self.guard.lock().as_ref().map(|report| report.counters)
    }

    /// Registers this machine's guard.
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
