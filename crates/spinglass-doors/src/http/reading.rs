//! Requests that only read.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use axum::Json;
use axum::extract::rejection::{JsonRejection, PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use serde::{Deserialize, Serialize};
use spinglass::{Time, Topic};

use super::metrics::{Seen, as_plain_text, counters, exposition, prefers_open_metrics};
use super::{Door, Problem};
use crate::ordered;
use crate::recorder::{ChartsTold, HistoryTold, LostTold};
use crate::told::{
    self, AlarmTold, Explained, HostsTold, MemberTold, SummaryTold, TopicTold, ZoneTold,
};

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
    alarms: Vec<AlarmTold>,
}

/// The answer of `/v1/agent`.
#[derive(Debug, Serialize)]
pub(super) struct AgentTold {
    id: String,
    name: String,
    region: String,
    address: String,
    members: usize,
    version: &'static str,
    /// Whether clients may change something without a token.
    open: bool,
    /// Whether the console has an experiment to show.
    experiment: bool,
}

pub(super) async fn health(State(door): State<Door>) -> Result<Json<Health>, Problem> {
    let node = door.node()?;
    // Only an answer from the node's own task shows that it does not hang.
    let answered = tokio::time::timeout(Duration::from_secs(1), node.stats()).await;
    match answered {
        Ok(_) => {
            let alarms = told::alarms(&node);
            Ok(Json(Health { status: "ok", members: node.member_count(), alarms }))
        }
        Err(_) => Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, "the agent does not answer")),
    }
}

pub(super) async fn readiness(State(door): State<Door>) -> Result<Json<Health>, Problem> {
    let Json(health) = health(State(door.clone())).await?;
    if door.settings.has_seeds && health.members < 2 && !door.node()?.is_its_only_seed() {
        let alone = "it has not reached any of its seeds yet";
        return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, alone));
    }
    if let Some(AlarmTold { says, advice, .. }) = health.alarms.iter().find(|it| it.severe) {
        let trouble = format!("{says}: {advice}");
        return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, trouble));
    }
    if door.settings.store.as_ref().is_some_and(|store| !store.is_ready()) {
        let behind = "the store is still bringing this agent up to date";
        return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, behind));
    }
    Ok(Json(Health { status: "ready", ..health }))
}

/// Answers in OpenMetrics if the client prefers it or has no `Accept` header, and otherwise in the
/// older text format.
pub(super) async fn metrics(
    State(door): State<Door>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let node = door.node()?;
    let (groups, stats, alarms) = (ordered::groups(&node), node.stats().await, node.alarms());
    let near = node.services().near().await?;
    let seen = Seen {
        stats: &stats,
        members: node.member_count(),
        alarms: &alarms,
        groups: &groups,
        services: &near,
        dns: &door.settings.dns,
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

/// The active alarms.
pub(super) async fn alarms(State(door): State<Door>) -> Result<Json<Vec<AlarmTold>>, Problem> {
    Ok(Json(told::alarms(&*door.node()?)))
}

/// The same counters for the console, which has no parser of expositions.
pub(super) async fn stats(
    State(door): State<Door>,
) -> Result<Json<BTreeMap<String, u64>>, Problem> {
    Ok(Json(counters(&door.node()?.stats().await)))
}

pub(super) async fn agent(State(door): State<Door>) -> Result<Json<AgentTold>, Problem> {
    let node = door.node()?;
    let table = node.table();
    let own = table.own().await?;
    Ok(Json(AgentTold {
        id: node.id().to_string(),
        name: own.get("id").and_then(|id| id.as_text()).unwrap_or_default().to_owned(),
        region: table.region().await?.to_string(),
        address: node.local_addr().to_string(),
        members: node.member_count(),
        version: env!("CARGO_PKG_VERSION"),
        open: door.settings.is_open,
        experiment: door.settings.experiment.is_some(),
    }))
}

pub(super) async fn members(State(door): State<Door>) -> Result<Json<Vec<MemberTold>>, Problem> {
    Ok(Json(told::members(&*door.node()?).await))
}

/// Selects topics.
#[derive(Debug, Deserialize)]
pub(super) struct TopicFilter {
    /// Include those that begin with `&`.
    #[serde(default)]
    internal: bool,
}

pub(super) async fn topics(
    State(door): State<Door>,
    filter: Result<Query<TopicFilter>, QueryRejection>,
) -> Result<Json<Vec<TopicTold>>, Problem> {
    let (node, Query(TopicFilter { internal })) = (door.node()?, filter?);
    let mut topics = told::topics(&node).await;
    if internal {
        topics.extend(node.topics().await.into_iter().filter_map(internal_topic));
        topics.sort_by(|a, b| a.topic.cmp(&b.topic));
    }
    Ok(Json(topics))
}

fn internal_topic(Topic { text, tally, .. }: Topic) -> Option<TopicTold> {
    Some(TopicTold {
        topic: text.filter(|text| text.starts_with('&'))?.to_string(),
        subscribed: tally.subscribed,
        rating: tally.rating.share(),
        senders: tally.streams,
        messages_published: tally.messages_published,
        bytes_published: tally.bytes_published,
        messages_delivered: tally.messages_delivered,
        bytes_delivered: tally.bytes_delivered,
        packets_received: tally.packets_received,
        bytes_received: tally.bytes_received,
        packets_lost: tally.packets_lost,
    })
}

pub(super) async fn own_zones(State(door): State<Door>) -> Result<Json<Vec<ZoneTold>>, Problem> {
    Ok(Json(told::zones(&*door.node()?, None).await?))
}

/// Selects a row of a zone. Without `of` the answer has all rows.
#[derive(Debug, Deserialize)]
pub(super) struct OfRow {
    #[serde(default)]
    of: Option<String>,
}

type Which = Result<Query<OfRow>, QueryRejection>;

async fn one_zone(door: &Door, path: &str, which: Which) -> Result<Json<ZoneTold>, Problem> {
    let Query(OfRow { of }) = which?;
    let found = told::zones(&*door.node()?, Some(path)).await?.pop();
    let mut zone =
        found.ok_or_else(|| Problem::new(StatusCode::NOT_FOUND, "there is no such zone"))?;
    if let Some(of) = of {
        zone.rows = vec![zone.find(&of)?.clone()];
    }
    Ok(Json(zone))
}

pub(super) async fn root(
    State(door): State<Door>,
    which: Which,
) -> Result<Json<ZoneTold>, Problem> {
    one_zone(&door, "/", which).await
}

pub(super) async fn zone(
    State(door): State<Door>,
    path: Result<Path<String>, PathRejection>,
    which: Which,
) -> Result<Json<ZoneTold>, Problem> {
    let Path(path) = path?;
    one_zone(&door, &format!("/{path}"), which).await
}

/// Parameters of a query.
#[derive(Debug, Deserialize)]
pub(super) struct Asked {
    sql: String,
    #[serde(default)]
    zone: Option<String>,
    #[serde(default)]
    within_ms: Option<u64>,
}

pub(super) async fn query(
    State(door): State<Door>,
    asked: Result<Query<Asked>, QueryRejection>,
) -> Result<Json<HostsTold>, Problem> {
    let Query(Asked { sql, zone, within_ms }) = asked?;
    let within = within_ms.unwrap_or(QUERY_WITHIN_MS).min(QUERY_WITHIN_MAX_MS);
    let zone = zone.as_deref().unwrap_or("/");
    let node = door.node()?;
    Ok(Json(told::hosts(&node, zone, &sql, Duration::from_millis(within)).await?))
}

/// Selects the zone whose functions are listed.
#[derive(Debug, Deserialize)]
pub(super) struct OfZone {
    #[serde(default)]
    zone: Option<String>,
}

pub(super) async fn summaries(
    State(door): State<Door>,
    zone: Result<Query<OfZone>, QueryRejection>,
) -> Result<Json<Vec<SummaryTold>>, Problem> {
    let Query(OfZone { zone }) = zone?;
    Ok(Json(told::summaries(&*door.node()?, zone.as_deref()).await?))
}

/// A function to try.
#[derive(Debug, Deserialize)]
pub(super) struct Tried {
    zone: String,
    sql: String,
}

pub(super) async fn explain(
    State(door): State<Door>,
    tried: Result<Json<Tried>, JsonRejection>,
) -> Result<Json<Explained>, Problem> {
    let Json(Tried { zone, sql }) = tried?;
    Ok(Json(told::explain(&*door.node()?, &zone, &sql).await?))
}

/// Selects the events since a time.
#[derive(Debug, Deserialize)]
pub(super) struct Since {
    #[serde(default)]
    since: Option<String>,
}

pub(super) async fn history(
    State(door): State<Door>,
    since: Result<Query<Since>, QueryRejection>,
) -> Result<Json<HistoryTold>, Problem> {
    let Query(Since { since }) = since?;
    let since = since.map(|text| {
        let wrong = "since: write a time as 2026-01-31T12:00:00Z";
        let Time(micros) =
            Time::parse(&text).ok_or_else(|| Problem::new(StatusCode::BAD_REQUEST, wrong))?;
        let micros = Duration::from_micros(u64::try_from(micros).unwrap_or(0));
        Ok::<_, Problem>(SystemTime::UNIX_EPOCH + micros)
    });
    Ok(Json(door.recorder.history(since.transpose()?)))
}

pub(super) async fn charts(State(door): State<Door>) -> Json<ChartsTold> {
    Json(door.recorder.charts())
}

pub(super) async fn down(State(door): State<Door>) -> Json<Vec<LostTold>> {
    Json(door.recorder.lost())
}
