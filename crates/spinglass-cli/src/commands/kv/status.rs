//! `kv status`: where the store is kept, and how many failures it tolerates. `doctor` reports the
//! same facts.

use anyhow::Result;
use spinglass_agent::escape::plain;
use spinglass_agent::internal::KeeperInfo;

use super::client;
use super::display::count;
use crate::output::{Format, Verdict, width};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, StoreRequest, StoreStatus};

/// The digits of a keeper's id that are shown, to distinguish keepers of the same name.
const ID_DIGITS: usize = 8;
const MIB: f64 = (1 << 20) as f64;

impl StoreStatus {
    /// Fetches the store's status from the agent.
    pub(crate) async fn of(client: &Client) -> Result<Self> {
        let Answer::StoreStatus(status) = client::call(client, StoreRequest::Status).await? else {
            return Err(unexpected());
        };
        Ok(*status)
    }

    /// Describes how many of the voting replicas (keepers) hold the store on disk, and how many
    /// only in memory.
    pub(crate) fn storage(&self) -> String {
        let keepers = count(self.keepers, "keeper");
        match self.durable_keepers {
            0 => format!("in memory only at {keepers}"),
            all if all == self.keepers => format!("on disk at {keepers}"),
            some => format!("on disk at {some} of {keepers}, in memory only at the rest"),
        }
    }

    pub(crate) fn tolerance(&self) -> String {
        let of_agents =
            (self.keepers.saturating_sub(1) / 2).saturating_sub(self.failing_keepers.len());
        match self.tolerated_failures {
            0 if self.usable && of_agents > 0 && (1..3).contains(&self.machines) => {
                format!("{} of an agent, but no failure of a machine", count(of_agents, "failure"))
            }
            0 => "no failure".into(),
            failures => count(failures, "failure"),
        }
    }

    /// Describes this agent's role in the store, and whether its replica is on disk or in memory.
    pub(crate) fn own_part(&self) -> String {
        let location = self.file.as_ref().map(|file| format!("on disk in {file}"));
        let location = location.as_deref().unwrap_or("in memory only");
        match self.role.as_str() {
            "client" => "client: other agents hold the store for it".into(),
            "none" => format!("not in the store; it would keep it {location}"),
            role => format!("{role}, {location}"),
        }
    }

    /// Returns one aligned line for each keeper: its name, role, state and short id.
    fn keeper_lines(&self) -> Vec<String> {
        let name = |it: &KeeperInfo| plain(it.name.as_ref().unwrap_or(&it.id)).into_owned();
        let widest = self.keeper_list.iter().map(|it| width(&name(it))).max().unwrap_or_default();
        let line = |keeper: &KeeperInfo| {
            let (KeeperInfo { id, role, state, .. }, name) = (keeper, name(keeper));
            let padding = " ".repeat(widest - width(&name));
            format!("{name}{padding}  {role:8}  {state:11}  {id:.ID_DIGITS$}")
        };
        self.keeper_list.iter().map(line).collect()
    }

    /// Formats the status. `failing` has the names of the failing keepers.
    fn text(&self, failing: &[String]) -> String {
        let mut rows = vec![
            ("store", self.id.clone().unwrap_or_else(|| "no id yet".into())),
            ("state", self.reason.clone().unwrap_or_else(|| "available".into())),
            ("this agent", self.own_part()),
        ];
        if self.id.is_some() || self.revision > 0 {
            rows.push(("revision", self.revision.to_string()));
        }
        if let Some((size, limit)) = self.size_bytes.zip(self.limit_bytes) {
            let (size, limit) = (size as f64 / MIB, limit as f64 / MIB);
            rows.push(("size", format!("{size:.1} of {limit} MiB")));
        }
        if self.keepers > 0 {
            rows.push(("members", self.members.to_string()));
            rows.push(("kept", self.storage()));
            if self.machines > 0 {
                rows.push(("machines", self.machines.to_string()));
            }
            if !failing.is_empty() {
                rows.push(("failing", plain(&failing.join(", ")).into_owned()));
            }
            rows.push(("tolerates", self.tolerance()));
            if !self.upgraded {
                rows.push(("upgrade", "incomplete: some replicas are of an older release".into()));
            }
        }
        rows.extend(self.keeper_lines().into_iter().map(|line| ("keeper", line)));
        rows.iter().map(|(name, value)| format!("{name:12}{value}\n")).collect()
    }
}

/// Runs `kv status`: prints the key-value store's status. The exit code is 1 if the store is
/// unavailable.
pub(super) async fn status(client: &Client, format: Format) -> Result<Verdict> {
    let status = StoreStatus::of(client).await?;
    let failing: Vec<&str> = status.failing_keepers.iter().map(String::as_str).collect();
    let names = client.known_names(&failing).await;
    let name = |id: &str| names.get(id).map_or(id, String::as_str).to_owned();
    let failing: Vec<String> = failing.into_iter().map(name).collect();
    format.print(&status, |status| status.text(&failing))?;
    Ok(Verdict::from(status.usable))
}
