//! The bans of this machine's `spinglass guard`.

use std::net::IpAddr;

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use ipnet::IpNet;
use serde::{Deserialize, Serialize};
use spinglass_agent::bans::BanInfo;

use super::{Api, Problem};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Selection {
    /// Restricts the list to addresses that begin with this text, and networks that contain it.
    #[serde(default)]
    prefix: String,
    limit: Option<usize>,
}

#[derive(Debug, Serialize)]
pub(super) struct Bans {
    /// Whether the `spinglass guard` process, which bans clients that guess passwords, is connected
    /// to the agent.
    running: bool,
    /// The number of matching bans, including those omitted from the response because of its limit.
    total: usize,
    bans: Vec<BanInfo>,
}

pub(super) async fn list(
    State(api): State<Api>,
    selection: Result<Query<Selection>, QueryRejection>,
) -> Result<Json<Bans>, Problem> {
    let Query(Selection { prefix, limit }) = selection?;
    let mut bans = api.agent.bans()?;
    let wanted = network(prefix.trim());
    let covers = |ban: &BanInfo| {
        wanted.zip(network(&ban.address)).is_some_and(|(wanted, banned)| banned.contains(&wanted))
    };
    bans.retain(|ban| ban.address.starts_with(&prefix) || covers(ban));
    let total = bans.len();
    bans.truncate(limit.unwrap_or(total));
    Ok(Json(Bans { running: api.agent.guard_counters().is_some(), total, bans }))
}

/// Reads a network, or an address as the network of only itself.
fn network(text: &str) -> Option<IpNet> {
    text.parse().ok().or_else(|| Some(text.parse::<IpAddr>().ok()?.to_canonical().into()))
}
