//! Services by HTTP: those of the fleet to read, and the agent's own ones to change.

use std::time::Duration;

use axum::Json;
use axum::extract::rejection::{JsonRejection, PathRejection, QueryRejection, StringRejection};
use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;
use serde_json::json;
use spinglass::{Closed, Health, Route, Services};
use spinglass_agent::Agent;
use spinglass_agent::services::{AssignmentInfo, Declaration, LocalServiceInfo, ServiceInfo};
use tokio::time::{Instant, sleep_until};

use super::auth::Authenticated;
use super::discovery::assignments;
use super::{Api, Problem};

/// The maximum duration of a long poll for changes in a service's instances.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// How often a long poll for service changes queries other regions again.
const REMOTE_POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The number of hexadecimal digits of the content hash that serves as a long-poll response's
/// version.
const VERSION_DIGITS: usize = 16;

/// Query parameters that select the zone whose services are listed. The default is the agent's
/// region.
#[derive(Debug, Deserialize)]
pub(super) struct Scope {
    zone: Option<String>,
}

/// Lists the services of the agent's region, or of a zone.
pub(super) async fn list(
    State(api): State<Api>,
    scope: Result<Query<Scope>, QueryRejection>,
) -> Result<Json<Vec<ServiceInfo>>, Problem> {
    Ok(Json(api.agent.services(scope?.0.zone.as_deref()).await?))
}

/// Query parameters that select a service's instances, and optionally long-poll for a change.
#[derive(Debug, Deserialize)]
pub(super) struct Selected {
    /// If set, lists all instances in this zone, instead of only those that local clients should
    /// use.
    zone: Option<String>,
    /// The version of the instance list that the client already has: the `ETag` of its last
    /// response.
    after: Option<String>,
    /// How many seconds to wait for the instance list's version to differ from `after`.
    #[serde(default)]
    wait: u32,
}

/// Responds with a service's instances and their version as an `ETag`, optionally long-polling
/// until they change.
pub(super) async fn show(
    State(api): State<Api>,
    name: Result<Path<String>, PathRejection>,
    selected: Result<Query<Selected>, QueryRejection>,
) -> Result<Response, Problem> {
    let (Path(name), Query(Selected { zone, after, wait })) = (name?, selected?);
    let services = api.agent.node()?.services();
    let watched = Watched::Instances { name, zone };
    let after = after.map(|after| after.trim_matches('"').to_owned());
    let within = Duration::from_secs(wait.into()).min(WAIT_MAX);
    let (text, version) = long_poll(&api, &services, &watched, after.as_deref(), within).await?;
    let headers = [
        (header::CONTENT_TYPE, "application/json".to_owned()),
        (header::ETAG, format!("\"{version}\"")),
        (header::CACHE_CONTROL, "no-cache".to_owned()),
    ];
    Ok((headers, text).into_response())
}

/// Query parameters with the key to route to a partition of a partitioned service.
#[derive(Debug, Deserialize)]
pub(super) struct Keyed {
    key: String,
}

/// Responds with the servers of the service partition to which a key maps.
pub(super) async fn route(
    State(api): State<Api>,
    name: Result<Path<String>, PathRejection>,
    keyed: Result<Query<Keyed>, QueryRejection>,
) -> Result<Json<Route>, Problem> {
    let (Path(name), Query(Keyed { key })) = (name?, keyed?);
    Ok(Json(api.agent.route(&name, &key).await?))
}

/// Responds with the current assignment of a service's partitions to servers.
pub(super) async fn partitions(
    State(api): State<Api>,
    name: Result<Path<String>, PathRejection>,
) -> Result<Json<AssignmentInfo>, Problem> {
    Ok(Json(api.agent.partitions(&name?.0).await?))
}

/// The service data that a long-poll request watches for changes.
#[derive(Debug)]
pub(super) enum Watched {
    /// The instances of a service.
    Instances { name: String, zone: Option<String> },
    /// The endpoints of Envoy's clusters.
    Endpoints(Vec<String>),
}

impl Watched {
    async fn encode(&self, agent: &Agent, services: &Services) -> Result<String, Problem> {
        match self {
            Self::Instances { name, zone } => {
                let instances = agent.instances(name, zone.as_deref()).await?;
                Ok(serde_json::to_string(&instances).unwrap_or_default())
            }
            Self::Endpoints(clusters) => assignments(services, clusters).await,
        }
    }
}

/// Returns the watched data as JSON with its version, once the version differs from `after` or
/// `within` has elapsed. Returns at once if too many clients are already waiting.
pub(super) async fn long_poll(
    api: &Api,
    services: &Services,
    watched: &Watched,
    after: Option<&str>,
    within: Duration,
) -> Result<(String, String), Problem> {
    let mut seen = services.watch();
    let (end, permit) = (Instant::now() + within, api.place());
    loop {
        let has_others = seen.borrow_and_update().has_others();
        let text = watched.encode(&api.agent, services).await?;
        let version: String =
            blake3::hash(text.as_bytes()).to_hex().chars().take(VERSION_DIGITS).collect();
        if after != Some(&version) || permit.is_err() || Instant::now() >= end {
            return Ok((text, version));
        }
        let next_poll =
            if has_others { end.min(Instant::now() + REMOTE_POLL_INTERVAL) } else { end };
        tokio::select! {
            changed = seen.changed() => changed.map_err(|_| Closed)?,
            () = sleep_until(next_poll) => (),
        }
    }
}

/// Lists the agent's own services.
pub(super) async fn own(State(api): State<Api>) -> Result<Json<Vec<LocalServiceInfo>>, Problem> {
    Ok(Json(api.agent.local_services()?))
}

/// Registers a service instance on this agent from the JSON declaration in the request body.
pub(super) async fn put(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    name: Result<Path<String>, PathRejection>,
    declaration: Result<Json<Declaration>, JsonRejection>,
) -> Result<Json<LocalServiceInfo>, Problem> {
    let (Path(name), Json(declaration)) = (name?, declaration?);
    Ok(Json(api.agent.add_service(&caller, &name, declaration).await?))
}

/// Query parameters that select, by port, one of a service's instances on this machine.
#[derive(Debug, Deserialize)]
pub(super) struct Which {
    port: Option<u16>,
}

/// Deregisters a service instance from this agent.
pub(super) async fn delete(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    name: Result<Path<String>, PathRejection>,
    which: Result<Query<Which>, QueryRejection>,
) -> Result<StatusCode, Problem> {
    let (Path(name), Query(Which { port })) = (name?, which?);
    api.agent.remove_service(&caller, &name, port).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Drains or undrains a local service instance, or sets its health to pass, warn or fail with the
/// request body as the reason.
pub(super) async fn change(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    named: Result<Path<(String, String)>, PathRejection>,
    which: Result<Query<Which>, QueryRejection>,
    reason: Result<String, StringRejection>,
) -> Result<Response, Problem> {
    let (Path((name, verb)), Query(Which { port }), reason) = (named?, which?, reason?);
    let health = match verb.as_str() {
        "drain" | "undrain" => {
            let delay = api.agent.drain_service(&caller, &name, port, verb == "drain").await?;
            return Ok(Json(json!({ "seconds": delay.as_secs_f64() })).into_response());
        }
        "pass" => Health::Passing,
        "warn" => Health::Warning,
        "fail" => Health::Failing,
        _ => {
            let detail = "there are drain, undrain, pass, warn and fail";
            return Err(Problem::new(StatusCode::NOT_FOUND, detail));
        }
    };
    api.agent.report_health(&caller, &name, port, health, &reason).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
