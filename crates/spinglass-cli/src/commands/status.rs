//! `spinglass status`: the health of the agent and its fleet, on one screen.
//!
//! Invariant: no request here reads a key, so none bootstraps the store or waits for a quorum.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use serde::Serialize;
use spinglass_agent::escape::plain;
use spinglass_agent::services::ServiceInfo;
use spinglass_agent::types::AlarmInfo;
use tokio::time::timeout;

use super::table::zones;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request, StoreStatus};

/// The timeout of each optional request for the status report. Listing services may wait for an
/// unreachable region.
const PART_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of alarms, and of failed services, listed in the text output.
const LISTED_MAX: usize = 5;

/// Options of `status`.
#[derive(Debug, Args)]
#[command(after_help = "\
The first line is one of:
  ok         nothing is wrong
  degraded   a member or a service instance has failed, there is an alarm, or a part is unknown
  failing    the store is unavailable, a service has no healthy instance, or an alarm is severe

The exit code is 1 if the status is `failing` or no agent answers, and otherwise 0.
`spinglass doctor` also checks this machine's configuration, and suggests fixes.")]
pub(crate) struct StatusCommand {
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Health {
    Ok,
    Degraded,
    Failing,
}

/// The overall health and its details, as `spinglass status --json` prints them.
#[derive(Debug, Serialize)]
struct Report {
    status: Health,
    #[serde(flatten)]
    parts: Parts,
}

/// The sections of the status report. A section is `None` if the agent's release is too old to
/// report it, or the request timed out.
#[derive(Debug, Serialize)]
struct Parts {
    agent: Agent,
    members: Members,
    store: Option<StoreStatus>,
    services: Option<Vec<ServiceInfo>>,
    alarms: Option<Vec<AlarmInfo>>,
}

#[derive(Debug, Serialize)]
struct Agent {
    name: String,
    address: String,
    region: String,
    /// Whether the agent uses the public development key.
    development: bool,
}

#[derive(Debug, Serialize)]
struct Members {
    /// The number of live machines in the whole fleet.
    alive: u64,
    /// The number of failed machines in the agent's region.
    failed: Option<usize>,
}

pub(crate) async fn run(command: &StatusCommand, format: Format) -> Result<Verdict> {
    let parts = Parts::fetch(&command.client).await?;
    let report = Report { status: parts.health(), parts };
    format.print(&report, Report::text)?;
    Ok(Verdict::from(report.status != Health::Failing))
}

async fn optional<T>(request: impl Future<Output = Result<T>>) -> Option<T> {
    timeout(PART_TIMEOUT, request).await.ok()?.ok()
}

impl Parts {
    async fn fetch(client: &Client) -> Result<Self> {
        let Answer::Place(info) = client.call(&Request::Place).await? else {
            return Err(unexpected());
        };
        let path = zones(client, None).await?;
        let own = path.last().and_then(|region| region.rows.iter().find(|row| row.own));
        let name = own.map_or("-", |row| &row.name).to_owned();
        let alive = path.first().and_then(|root| root.summary.get("nmembers")?.as_u64());
        let (lost, store, services, alarms) = tokio::join!(
            optional(client.call(&Request::Lost)),
            optional(StoreStatus::of(client)),
            optional(client.all_services()),
            optional(client.call(&Request::Alarms)),
        );
        let failed = if let Some(Answer::Lost(lost)) = lost { Some(lost.len()) } else { None };
        Ok(Self {
            agent: Agent {
                name,
                address: info.address,
                region: info.region,
                development: info.development,
            },
            members: Members { alive: alive.unwrap_or(info.members as u64), failed },
            store,
            services,
            alarms: if let Some(Answer::Alarms(alarms)) = alarms { Some(alarms) } else { None },
        })
    }

    fn health(&self) -> Health {
        let Self { members, store, services, alarms, .. } = self;
        if store.as_ref().is_some_and(StoreStatus::is_failing)
            || services.iter().flatten().any(|service| service.usable == 0)
            || alarms.iter().flatten().any(|alarm| alarm.severe)
        {
            return Health::Failing;
        }
        let is_ok = members.failed == Some(0)
            && store.is_some()
            && services.as_ref().is_some_and(|all| all.iter().all(|it| it.usable == it.instances))
            && alarms.as_ref().is_some_and(Vec::is_empty);
        if is_ok { Health::Ok } else { Health::Degraded }
    }
}

impl Report {
    fn text(&self) -> String {
        let Parts { agent, members, store, services, alarms } = &self.parts;
        let status = match self.status {
            Health::Ok => "ok",
            Health::Degraded => "degraded",
            Health::Failing => "failing",
        };
        let key = if agent.development { " (development key, loopback only)" } else { "" };
        let failed = members.failed.map(|count| format!(", {count} failed in this region"));
        let unknown = || String::from("unknown: the agent did not report it");
        let mut rows = vec![
            ("status", status.into()),
            ("agent", format!("{} at {} in {}{key}", agent.name, agent.address, agent.region)),
            ("members", format!("{} alive{}", members.alive, failed.unwrap_or_default())),
            ("store", store.as_ref().map_or_else(unknown, store_line)),
            ("services", services.as_deref().map_or_else(unknown, services_line)),
            (
                "alarms",
                match alarms.as_deref() {
                    None => unknown(),
                    Some([]) => "none".into(),
                    Some(all) => format!("{} active; `spinglass doctor` suggests fixes", all.len()),
                },
            ),
        ];
        let mut alarms: Vec<_> = alarms.iter().flatten().collect();
        alarms.sort_by_key(|alarm| !alarm.severe);
        rows.extend(alarms.iter().take(LISTED_MAX).map(|alarm| ("", alarm.says.clone())));
        rows.iter().map(|(name, value)| format!("{name:10}{}\n", plain(value))).collect()
    }
}

fn store_line(store: &StoreStatus) -> String {
    match &store.reason {
        Some(reason) => reason.clone(),
        None if store.keepers == 0 => "available".into(),
        None => format!("available; {}; tolerates {}", store.storage(), store.tolerance()),
    }
}

fn services_line(services: &[ServiceInfo]) -> String {
    if services.is_empty() {
        return "none".into();
    }
    let healthy: usize = services.iter().map(|it| it.usable).sum();
    let all: usize = services.iter().map(|it| it.instances).sum();
    let line = format!("{} registered, {healthy} of {all} instances healthy", services.len());
    let mut down: Vec<_> =
        services.iter().filter(|it| it.usable == 0).map(|it| &*it.name).collect();
    if down.len() > LISTED_MAX {
        down.splice(LISTED_MAX.., ["..."]);
    }
    if down.is_empty() { line } else { format!("{line}; down: {}", down.join(", ")) }
}
