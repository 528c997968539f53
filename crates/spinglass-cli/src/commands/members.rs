//! `spinglass members`, and the names of machines for other commands.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use clap::Args;
use serde::Serialize;
use spinglass_agent::escape::plain;
use spinglass_agent::machines::{Machine, NAMES_TIMEOUT};
use spinglass_agent::types::MemberInfo;

use crate::output::{Format, Verdict, table};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// How long `members --all` waits for other regions to list their machines.
const ALL_TIMEOUT_MS: u16 = 8000;
/// The maximum number of machine names listed per version in the warning about mixed agent
/// versions.
const NAMES_MAX: usize = 5;

/// Command-line options of `spinglass members`, which lists the fleet's members.
#[derive(Debug, Args)]
pub(crate) struct Members {
    /// Also list other regions, and what was lost in the last 24 hours: whole zones, and this
    /// region's machines
    #[arg(long)]
    all: bool,
    /// Remove a lost zone that will not return, at all agents. For this agent's own region, remove
    /// its failed machines
    #[arg(long, value_name = "ZONE", conflicts_with = "all")]
    forget: Option<String>,
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Serialize)]
struct Row {
    #[serde(flatten)]
    member: MemberInfo,
    name: String,
    state: String,
    version: Option<String>,
}

/// Lists the members that an agent knows.
///
/// # Errors
/// No agent runs, or it does not answer.
pub(crate) async fn members(options: &Members, format: Format) -> Result<Verdict> {
    let Members { all, forget, client } = options;
    if let Some(zone) = forget {
        client.call(&Request::ForgetZone { zone: zone.clone() }).await?;
        let place = client.call(&Request::Place).await?;
        let text = match matches!(place, Answer::Place(it) if it.region == *zone) {
            true => format!("the failed machines of {zone} are forgotten\n"),
            false => format!("{zone} is forgotten\n"),
        };
        format.print(&serde_json::json!({ "forgotten": zone }), |_| text.clone())?;
        return Ok(Verdict::from(true));
    }
    let Answer::Members(members) = client.call(&Request::Members).await? else {
        return Err(unexpected());
    };
    let (machines, is_complete) = client.machines(all.then_some(ALL_TIMEOUT_MS)).await?;
    let row = |member: MemberInfo| {
        let key = (member.region.clone(), member.id.clone());
        (key, Row { member, name: "-".into(), state: "alive".into(), version: None })
    };
    let mut rows: BTreeMap<_, _> = members.into_iter().map(row).collect();
    let mixed = mixed_versions(&machines);
    for Machine { id, address, region, name, state, version, .. } in machines {
        let (key, new) =
            row(MemberInfo { id, address, region, sent_bytes: 0, received_bytes: 0, heard: None });
        let row = rows.entry(key).or_insert(new);
        (row.name, row.state, row.version) = (name, state, version);
    }
    format.print(&rows.into_values().collect::<Vec<_>>(), |rows| {
        let cells = |Row { member, name, state, .. }: &Row| {
            [&member.id, &member.address, &member.region, name, state].map(String::clone).to_vec()
        };
        let rows: Vec<_> = rows.iter().map(cells).collect();
        table(&["member", "address", "region", "name", "state"], &rows)
    })?;
    // A further column would break the scripts that read this table during an upgrade.
    if let Some(text) = mixed {
        eprintln!("spinglass: {}", plain(&text));
    }
    if !is_complete {
        eprintln!("spinglass: some regions did not answer, so their machines are missing");
    }
    Ok(Verdict::from(is_complete))
}

/// Returns a warning that names the machines running each agent version, or `None` if they all run
/// the same one.
fn mixed_versions(machines: &[Machine]) -> Option<String> {
    let mut versions = BTreeMap::<&str, Vec<&str>>::new();
    for Machine { name, version, .. } in machines {
        if let Some(version) = version {
            versions.entry(version).or_default().push(name);
        }
    }
    let describe = |(version, mut names): (&str, Vec<&str>)| {
        names.sort_unstable();
        match names.split_off(names.len().min(NAMES_MAX)).len() {
            0 => format!("{version} on {}", names.join(", ")),
            more => format!("{version} on {} and {more} more", names.join(", ")),
        }
    };
    let parts: Vec<_> = versions.into_iter().map(describe).collect();
    (parts.len() > 1).then(|| format!("agents run mixed versions: {}", parts.join("; ")))
}

impl Client {
    /// Returns a warning if agents run different versions, considering the regions that answer
    /// within `NAMES_TIMEOUT`.
    pub(super) async fn mixed_versions(&self) -> Option<String> {
        mixed_versions(&self.machines(Some(NAMES_TIMEOUT.as_millis() as u16)).await.ok()?.0)
    }

    async fn machines(&self, within_ms: Option<u16>) -> Result<(Vec<Machine>, bool)> {
        match self.call(&Request::Machines { within_ms }).await? {
            Answer::Machines { machines, is_complete } => Ok((machines, is_complete)),
            _ => Err(unexpected()),
        }
    }

    /// Returns a function that maps member ids to the last known machine names. Other regions are
    /// queried only if one of `ids` is not known otherwise.
    pub(super) async fn names(&self, ids: &[&str]) -> impl Fn(&str) -> String + use<> {
        let names = self.known_names(ids).await;
        move |id| names.get(id).map_or("-", String::as_str).to_owned()
    }

    /// Returns the last known machine names of those of `ids` that have one.
    pub(super) async fn known_names(&self, ids: &[&str]) -> BTreeMap<String, String> {
        if ids.is_empty() {
            return BTreeMap::new();
        }
        let distinct: BTreeSet<&str> = ids.iter().copied().collect();
        let request = Request::MemberNames { ids: distinct.into_iter().map(Into::into).collect() };
        match self.call(&request).await {
            Ok(Answer::MemberNames(names)) => names,
            _ => BTreeMap::new(),
        }
    }
}
