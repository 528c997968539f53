//! The bans of this machine's `spinglass guard`.

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use serde::{Deserialize, Serialize};
use spinglass_agent::bans::BanInfo;

use super::{Api, Problem};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Selection {
    /// Restricts the list of bans to addresses that begin with this prefix.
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
    bans.retain(|ban| ban.address.starts_with(&prefix));
    let total = bans.len();
    bans.truncate(limit.unwrap_or(total));
    Ok(Json(Bans { running: api.agent.guard_counters().is_some(), total, bans }))
}
