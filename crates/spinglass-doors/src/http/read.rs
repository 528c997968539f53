//! Requests that only read.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use axum::Json;
use axum::extract::rejection::{JsonRejection, PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spinglass::Time;
use spinglass_agent::history::{ChartsInfo, FailedMachineInfo, HistoryInfo};
use spinglass_agent::internal::{self, Verdict};
use spinglass_agent::lag::LagInfo;
use spinglass_agent::table::{LostZoneInfo, QueryInfo};
use spinglass_agent::types::{
    AlarmInfo, Explained, MemberInfo, PathInfo, SummaryInfo, TopicInfo, ZoneInfo,
};
use spinglass_agent::{Error, ordered};

use super::csv::{self, Format};
use super::metrics::{Seen, as_plain_text, counters, exposition, prefers_open_metrics};
use super::{Api, Problem};

/// Default time limit of a query.
const QUERY_WITHIN_MS: u64 = 3000;
/// Maximum time limit of a query.
const QUERY_WITHIN_MAX_MS: u64 = 60_000;
pub(super) const OPEN_METRICS_TYPE: &str =
    "application/openmetrics-text; version=1.0.0; charset=utf-8";
const PLAIN_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// The answer of `/healthz` and `/readyz`.
#[derive(Debug, Serialize)]
pub(super) struct Health {
    status: &'static str,
    members: usize,
    /// The active alarms. A severe one makes `/readyz` fail.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    alarms: Vec<AlarmInfo>,
}

/// The response body of `/v1/agent`: the agent's identity, version and enabled console features.
#[derive(Debug, Serialize)]
pub(super) struct AgentInfo {
    id: String,
    name: String,
    region: String,
    address: String,
    members: usize,
    version: &'static str,
    /// Whether HTTP clients may make write requests without an API token.
    open: bool,
    /// Whether this server runs the demo's fault-injection experiment, which the web console then
    /// displays.
    experiment: bool,
}

pub(super) async fn health(State(api): State<Api>) -> Result<Json<Health>, Problem> {
    let node = api.agent.node()?;
    // Only an answer from the node's own task shows that it does not hang.
    let answered = tokio::time::timeout(Duration::from_secs(1), node.stats()).await;
    match answered {
        Ok(_) => {
            let alarms = api.agent.alarms()?;
            Ok(Json(Health { status: "ok", members: node.member_count(), alarms }))
        }
        Err(_) => Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, "the agent does not answer")),
    }
}

pub(super) async fn readiness(State(api): State<Api>) -> Result<Json<Health>, Problem> {
    let Json(health) = health(State(api.clone())).await?;
    if api.options.has_seeds && health.members < 2 && !api.agent.node()?.is_its_only_seed() {
        let alone = "it has not reached any of its seeds yet";
        return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, alone));
    }
    if let Some(AlarmInfo { says, advice, .. }) = health.alarms.iter().find(|it| it.severe) {
        let trouble = format!("{says}: {advice}");
        return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, trouble));
    }
    if api.agent.store().is_ok_and(|store| !store.is_ready()) {
        let behind = "the store is still bringing this agent up to date";
        return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, behind));
    }
    if api.agent.broker().is_some_and(|broker| !broker.is_ready()) {
        let behind = "this agent is still fetching MQTT's retained messages";
        return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, behind));
    }
    Ok(Json(Health { status: "ready", ..health }))
}

pub(super) async fn lag(State(api): State<Api>) -> Result<Json<LagInfo>, Problem> {
    Ok(Json(api.agent.lag().await?))
}

pub(super) async fn status(State(api): State<Api>) -> Result<Json<Verdict>, Problem> {
    Ok(Json(internal::verdict(&api.agent).await?))
}

/// Answers in OpenMetrics if the client prefers it or has no `Accept` header, and otherwise in the
/// older text format.
pub(super) async fn metrics(
    State(api): State<Api>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let node = api.agent.node()?;
    let (groups, stats, alarms) = (ordered::groups(&node), node.stats().await, node.alarms());
    let near = node.services().near().await?;
    let seen = Seen {
        stats: &stats,
        limits: &node.limit_stats().await,
        history: &node.history().await,
        members: node.member_count(),
        paths: &api.agent.paths(Duration::ZERO).await?,
        alarms: &alarms,
        groups: &groups,
        queues: &spinglass::internal::own_queue_groups(&node).await,
        services: &near,
        dns: &api.options.dns,
        agent: &api.agent,
    };
    let text = exposition(&seen);
    let text = text.map_err(|error| {
        Problem::new(StatusCode::INTERNAL_SERVER_ERROR, format!("no metrics: {error}"))
    })?;
    let accepted = headers.get(header::ACCEPT).map(|it| it.to_str().unwrap_or_default());
    if accepted.is_none_or(prefers_open_metrics) {
        return Ok(([(header::CONTENT_TYPE, OPEN_METRICS_TYPE)], text).into_response());
    }
    Ok(([(header::CONTENT_TYPE, PLAIN_TYPE)], as_plain_text(&text)).into_response())
}

/// Serves `/v1/alarms`: the faults that this agent currently reports.
pub(super) async fn alarms(State(api): State<Api>) -> Result<Json<Vec<AlarmInfo>>, Problem> {
    Ok(Json(api.agent.alarms()?))
}

/// Serves `/v1/paths`: the round-trip time, loss and throughput of the network paths to other
/// regions.
pub(super) async fn paths(State(api): State<Api>) -> Result<Json<Vec<PathInfo>>, Problem> {
    Ok(Json(api.agent.paths(Duration::ZERO).await?))
}

/// The node's counters as JSON, for the console, which cannot parse the Prometheus format.
pub(super) async fn stats(State(api): State<Api>) -> Result<Json<BTreeMap<String, u64>>, Problem> {
    Ok(Json(counters(&api.agent.node()?.stats().await)))
}

pub(super) async fn agent(State(api): State<Api>) -> Result<Json<AgentInfo>, Problem> {
    let node = api.agent.node()?;
    let table = node.table();
    let own = table.own().await?;
    Ok(Json(AgentInfo {
        id: node.id().to_string(),
        name: own.get("id").and_then(|id| id.as_text()).unwrap_or_default().to_owned(),
        region: table.region().await?.to_string(),
        address: node.local_addr().to_string(),
        members: node.member_count(),
        version: env!("CARGO_PKG_VERSION"),
        open: api.options.is_open,
        experiment: api.options.experiment.is_some(),
    }))
}

pub(super) async fn members(State(api): State<Api>) -> Result<Json<Vec<MemberInfo>>, Problem> {
    Ok(Json(api.agent.members().await?))
}

/// The query parameters of `/v1/topics`, which select whether internal topics are listed.
#[derive(Debug, Deserialize)]
pub(super) struct TopicFilter {
    /// Whether to include internal topics, whose names begin with `&`.
    #[serde(default)]
    internal: bool,
}

pub(super) async fn topics(
    State(api): State<Api>,
    filter: Result<Query<TopicFilter>, QueryRejection>,
) -> Result<Json<Vec<TopicInfo>>, Problem> {
    let Query(TopicFilter { internal }) = filter?;
    Ok(Json(api.agent.topics(internal).await?))
}

/// A zone on the agent's path. With its lost children, a dead site stays in a client's counts.
#[derive(Debug, Serialize)]
pub(super) struct OwnZone {
    #[serde(flatten)]
    zone: ZoneInfo,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lost: Vec<LostZoneInfo>,
}

pub(super) async fn own_zones(State(api): State<Api>) -> Result<Json<Vec<OwnZone>>, Problem> {
    // In this order, a zone that is lost meanwhile is in both lists, and not in neither.
    let (zones, lost) = (api.agent.zones(None).await?, api.agent.lost_zones().await?);
    let with_lost = |zone: ZoneInfo| {
        let parent = zone.path.trim_end_matches('/');
        let is_child = |it: &&LostZoneInfo| it.path.rsplit_once('/').unzip().0 == Some(parent);
        OwnZone { lost: lost.iter().filter(is_child).cloned().collect(), zone }
    };
    Ok(Json(zones.into_iter().map(with_lost).collect()))
}

/// Query parameters that select one row of a zone's table. Without `of`, the response has all rows.
#[derive(Debug, Deserialize)]
pub(super) struct OfRow {
    #[serde(default)]
    of: Option<String>,
}

type Which = Result<Query<OfRow>, QueryRejection>;

async fn one_zone(api: &Api, path: &str, which: Which) -> Result<Json<ZoneInfo>, Problem> {
    let Query(OfRow { of }) = which?;
    let found = api.agent.zones(Some(path)).await?.pop();
    let mut zone =
        found.ok_or_else(|| Problem::new(StatusCode::NOT_FOUND, "there is no such zone"))?;
    if let Some(of) = of {
        zone.rows = vec![zone.find(&of).map_err(Error::from)?.clone()];
    }
    Ok(Json(zone))
}

pub(super) async fn root(State(api): State<Api>, which: Which) -> Result<Json<ZoneInfo>, Problem> {
    one_zone(&api, "/", which).await
}

pub(super) async fn zone(
    State(api): State<Api>,
    path: Result<Path<String>, PathRejection>,
    which: Which,
) -> Result<Json<ZoneInfo>, Problem> {
    let Path(path) = path?;
    one_zone(&api, &format!("/{path}"), which).await
}

/// The URL parameters of `/v1/query`, which runs SQL over the hosts of a zone.
#[derive(Debug, Deserialize)]
pub(super) struct QueryOptions {
    sql: String,
    #[serde(default)]
    zone: Option<String>,
    #[serde(default)]
    within_ms: Option<u64>,
    #[serde(default)]
    format: Format,
    /// Whether to return an incomplete result as CSV instead of failing the request.
    #[serde(default)]
    partial: bool,
}

pub(super) async fn query(
    State(api): State<Api>,
    options: Result<Query<QueryOptions>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(QueryOptions { sql, zone, within_ms, format, partial }) = options?;
    let within = within_ms.unwrap_or(QUERY_WITHIN_MS).min(QUERY_WITHIN_MAX_MS);
    let zone = zone.as_deref().unwrap_or("/");
    let hosts = api.agent.query_hosts(zone, &sql, Duration::from_millis(within)).await?;
    if format == Format::Json {
        let warning = api.agent.lost_warning(zone).await?;
        return Ok(Json(QueryInfo::new(hosts, warning)).into_response());
    }
    if !partial {
        csv::require_complete(hosts.cut, (!hosts.whole).then_some("some zones did not answer"))?;
    }
    let (columns, rows) = (&hosts.columns, hosts.rows.iter());
    let rows = rows.map(|row| columns.iter().map(|name| row.get(name).unwrap_or(&Value::Null)));
    Ok(csv::response(columns, rows))
}

/// Query parameters that select the zone whose summary functions are listed.
#[derive(Debug, Deserialize)]
pub(super) struct OfZone {
    #[serde(default)]
    zone: Option<String>,
}

pub(super) async fn summaries(
    State(api): State<Api>,
    zone: Result<Query<OfZone>, QueryRejection>,
) -> Result<Json<Vec<SummaryInfo>>, Problem> {
    let Query(OfZone { zone }) = zone?;
    Ok(Json(api.agent.summaries(zone.as_deref()).await?))
}

/// The request body of `/v1/explain`: a summary function's SQL to try out on a zone without
/// installing it.
#[derive(Debug, Deserialize)]
pub(super) struct ExplainRequest {
    zone: String,
    sql: String,
}

pub(super) async fn explain(
    State(api): State<Api>,
    request: Result<Json<ExplainRequest>, JsonRejection>,
) -> Result<Json<Explained>, Problem> {
    let Json(ExplainRequest { zone, sql }) = request?;
    Ok(Json(api.agent.explain_summary(&zone, &sql).await?))
}

/// Query parameters that restrict the agent's history to the events since a given time.
#[derive(Debug, Deserialize)]
pub(super) struct Since {
    #[serde(default)]
    since: Option<String>,
}

pub(super) async fn history(
    State(api): State<Api>,
    since: Result<Query<Since>, QueryRejection>,
) -> Result<Json<HistoryInfo>, Problem> {
    let Query(Since { since }) = since?;
    let since = since.map(|text| {
        let wrong = "since: write a time as 2026-01-31T12:00:00Z";
        let Time(micros) =
            Time::parse(&text).ok_or_else(|| Problem::new(StatusCode::BAD_REQUEST, wrong))?;
        let micros = Duration::from_micros(u64::try_from(micros).unwrap_or(0));
        Ok::<_, Problem>(SystemTime::UNIX_EPOCH + micros)
    });
    Ok(Json(api.agent.history().history(since.transpose()?)))
}

pub(super) async fn charts(State(api): State<Api>) -> Json<ChartsInfo> {
    Json(api.agent.history().charts())
}

pub(super) async fn down(State(api): State<Api>) -> Json<Vec<FailedMachineInfo>> {
    Json(api.agent.history().lost())
}
