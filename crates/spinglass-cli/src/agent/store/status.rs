//! `kv status`: where the store is kept, and how many failures it tolerates. `doctor` reports the
//! same facts.

use anyhow::Result;
use serde::{Deserialize, Serialize};
use spinglass::{Availability, StoreReport, StoreRole};
use spinglass_doors::kv;

use super::client;
use super::display::count;
use crate::agent::At;
use crate::agent::control::unexpected;
use crate::agent::protocol::{Answer, Asked};
use crate::output::{Format, Verdict};

/// The store as one agent sees it: the output of `kv status --json`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(in crate::agent) struct StoreStatus {
    pub(in crate::agent) id: Option<String>,
    /// Whether calls are served, or the first one would found the store.
    pub(in crate::agent) usable: bool,
    availability: String,
    /// Unless the store is available: why not, and what to do.
    pub(in crate::agent) reason: Option<String>,
    role: String,
    /// This agent's log.
    file: Option<String>,
    members: usize,
    pub(in crate::agent) keepers: usize,
    pub(in crate::agent) durable_keepers: usize,
    pub(in crate::agent) tolerated_failures: usize,
    /// Whether all replicas are of a release with leases.
    upgraded: bool,
    pub(in crate::agent) revision: u64,
}

impl From<StoreReport> for StoreStatus {
    fn from(report: StoreReport) -> Self {
        let is_available = matches!(report.availability, Availability::Available);
        let role = match report.role {
            StoreRole::Keeper => "keeper",
            StoreRole::Replica => "replica",
            StoreRole::Client => "client",
            _ => "none",
        };
        Self {
            id: report.id.map(|id| id.to_string()),
            usable: kv::is_usable(&report.availability),
            availability: report.availability.name().into(),
            reason: (!is_available).then(|| report.availability.to_string()),
            role: role.into(),
            file: report.file.map(|file| file.display().to_string()),
            members: report.members,
            keepers: report.keepers,
            durable_keepers: report.durable_keepers,
            tolerated_failures: report.tolerated_failures,
            upgraded: report.is_upgraded,
            revision: report.revision.0,
        }
    }
}

impl StoreStatus {
    /// Asks the agent.
    pub(in crate::agent) async fn of(at: &At) -> Result<Self> {
        let Answer::StoreStatus(status) = client::call(at, Asked::Status).await? else {
            return Err(unexpected());
        };
        Ok(*status)
    }

    /// Where the keepers hold the store.
    pub(in crate::agent) fn storage(&self) -> String {
        let keepers = count(self.keepers, "keeper");
        match self.durable_keepers {
            0 => format!("in memory only at {keepers}"),
            all if all == self.keepers => format!("on disk at {keepers}"),
            some => format!("on disk at {some} of {keepers}, in memory only at the rest"),
        }
    }

    pub(in crate::agent) fn tolerance(&self) -> String {
        match self.tolerated_failures {
            0 => "no failure".into(),
            failures => count(failures, "failure"),
        }
    }

    /// This agent's role, and where its own copy is.
    pub(in crate::agent) fn own_part(&self) -> String {
        let place = self.file.as_ref().map(|file| format!("on disk in {file}"));
        let place = place.as_deref().unwrap_or("in memory only");
        match self.role.as_str() {
            "client" => "client: other agents hold the store for it".into(),
            "none" => format!("not in the store; it would keep it {place}"),
            role => format!("{role}, {place}"),
        }
    }

    fn text(&self) -> String {
        let mut rows = vec![
            ("store", self.id.clone().unwrap_or_else(|| "no id yet".into())),
            ("state", self.reason.clone().unwrap_or_else(|| "available".into())),
            ("this agent", self.own_part()),
        ];
        if self.id.is_some() || self.revision > 0 {
            rows.push(("revision", self.revision.to_string()));
        }
        if self.keepers > 0 {
            rows.push(("members", self.members.to_string()));
            rows.push(("kept", self.storage()));
            rows.push(("tolerates", self.tolerance()));
            if !self.upgraded {
                rows.push(("upgrade", "incomplete: some replicas are of an older release".into()));
            }
        }
        rows.iter().map(|(name, value)| format!("{name:12}{value}\n")).collect()
    }
}

/// Prints the status. The exit code is 1 if the store is unavailable.
pub(super) async fn status(at: &At, format: Format) -> Result<Verdict> {
    let status = StoreStatus::of(at).await?;
    format.print(&status, StoreStatus::text)?;
    Ok(Verdict::from(status.usable))
}
