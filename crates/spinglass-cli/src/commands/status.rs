//! `spinglass status`: the health of the agent and its fleet, on one screen.
//!
//! Invariant: no request here reads a key, so none bootstraps the store or waits for a quorum.

use anyhow::Result;
use clap::Args;
use serde::Serialize;
use spinglass_agent::escape::plain;
use spinglass_agent::internal::{self, Level, OBSERVATION_TIMEOUT, Observations};
use spinglass_agent::services::ServiceInfo;
use spinglass_agent::types::AlarmInfo;
use tokio::time::timeout;

use super::table::zones;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request, StoreStatus};

/// The maximum number of reasons in the text output.
const LISTED_MAX: usize = 5;

/// Options of `status`.
#[derive(Debug, Args)]
#[command(after_help = "\
The first line is one of the following, and the next lines give the reasons:
  ok         nothing is wrong
  degraded   a member or a service instance has failed, there is an alarm, or a part is unknown
  failing    the store is unavailable, a service has no healthy instance, or an alarm is severe

The exit code is 1 if the status is `failing` or no agent answers, and otherwise 0.
`spinglass doctor` also checks this machine's configuration, and suggests fixes.")]
pub(crate) struct StatusCommand {
    /// First end this agent's alarms about lost data, which otherwise stay for an hour
    #[arg(long)]
    dismiss: bool,
    #[command(flatten)]
    client: Client,
}

/// The output of `spinglass status`. A part is `None` if the agent's release is too old to report
/// it, or the request timed out.
#[derive(Debug, Serialize)]
pub(crate) struct Report {
    #[serde(flatten)]
    pub(crate) verdict: internal::Verdict,
    agent: Agent,
    members: Members,
    pub(super) store: Option<StoreStatus>,
    pub(super) services: Option<Vec<ServiceInfo>>,
    alarms: Option<Vec<AlarmInfo>>,
}

#[derive(Debug, Serialize)]
struct Agent {
    name: String,
    address: String,
    region: String,
    /// Whether the agent was given no group key.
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
    if command.dismiss {
        command.client.call(&Request::DismissLosses).await?;
    }
    let report = Report::fetch(&command.client).await?;
    format.print(&report, Report::text)?;
    Ok(Verdict::from(report.verdict.status != Level::Failing))
}

async fn optional<T>(request: impl Future<Output = Result<T>>) -> Option<T> {
    timeout(OBSERVATION_TIMEOUT, request).await.ok()?.ok()
}

impl Report {
    pub(crate) async fn fetch(client: &Client) -> Result<Self> {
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
        let failed = if let Some(Answer::Lost(lost)) = lost { Some(lost) } else { None };
        let alarms = if let Some(Answer::Alarms(alarms)) = alarms { Some(alarms) } else { None };
        Ok(Self {
            verdict: internal::Verdict::of(Observations {
                zones: &path,
                failed: failed.as_deref(),
                store: store
                    .as_ref()
                    .map(|it| (&*it.availability, it.reason.as_deref().unwrap_or(""))),
                services: services.as_deref(),
                alarms: alarms.as_deref(),
            }),
            agent: Agent {
                name,
                address: info.address,
                region: info.region,
                development: info.development,
            },
            members: Members {
                alive: alive.unwrap_or(info.members as u64),
                failed: failed.as_ref().map(Vec::len),
            },
            store,
            services,
            alarms,
        })
    }

    fn text(&self) -> String {
        let Self { verdict, agent, members, store, services, alarms } = self;
        let key =
            if agent.development { " (no group key: this user and machine only)" } else { "" };
        let failed = members.failed.map(|count| format!(", {count} failed in this region"));
        let unknown = || String::from("unknown: the agent did not report it");
        let mut rows = vec![("status", verdict.status.name().into())];
        rows.extend(verdict.reasons.iter().take(LISTED_MAX).map(|it| ("reason", it.text.clone())));
        if verdict.reasons.len() > LISTED_MAX {
            rows.push(("reason", "and more, which `spinglass doctor` lists".into()));
        }
        rows.extend([
            ("agent", format!("{} at {} in {}{key}", agent.name, agent.address, agent.region)),
            (
                "members",
                format!("{} alive in the fleet{}", members.alive, failed.unwrap_or_default()),
            ),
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
        ]);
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

pub(super) fn services_line(services: &[ServiceInfo]) -> String {
    if services.is_empty() {
        return "none".into();
    }
    let healthy: usize = services.iter().map(|it| it.usable).sum();
    let all: usize = services.iter().map(|it| it.instances).sum();
    format!("{} registered, {healthy} of {all} instances healthy", services.len())
}
