//! Services by HTTP: those of the fleet to read, and the agent's own ones to change.

use std::time::Duration;

use axum::Json;
use axum::extract::rejection::{JsonRejection, PathRejection, QueryRejection, StringRejection};
use axum::extract::{Path, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;
use serde_json::json;
use spinglass::{Closed, Health, PartitionError, Route, ServiceError, Services, ZonePath};
use spinglass_agent::services::{
    self, AssignmentInfo, Declaration, LocalServiceInfo, Origin, Registry, RegistryError,
    ServiceInfo,
};
use tokio::time::{Instant, sleep_until};

use super::discovery::assignments;
use super::write::Trusted;
use super::{Api, Problem};

/// The longest time for which an answer is held back until something changes.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// The time between two questions to other regions meanwhile.
const REMOTE_POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Digits of an answer's version.
const VERSION_DIGITS: usize = 16;

impl From<Closed> for Problem {
    fn from(error: Closed) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, error.to_string())
    }
}

impl From<RegistryError> for Problem {
    fn from(error: RegistryError) -> Self {
        let status = match &error {
            RegistryError::Nothing(_) => StatusCode::NOT_FOUND,
            RegistryError::Declared(_) | RegistryError::Refused(ServiceError::Offered { .. }) => {
                StatusCode::CONFLICT
            }
            RegistryError::Late
            | RegistryError::NotVisible
            | RegistryError::Refused(ServiceError::Closed) => StatusCode::SERVICE_UNAVAILABLE,
            RegistryError::File(_) => StatusCode::INSUFFICIENT_STORAGE,
            _ => StatusCode::BAD_REQUEST,
        };
        Self::new(status, error.to_string())
    }
}

impl From<PartitionError> for Problem {
    fn from(error: PartitionError) -> Self {
        let is_unknown = matches!(error, PartitionError::Unknown(_));
        let status =
            if is_unknown { StatusCode::NOT_FOUND } else { StatusCode::SERVICE_UNAVAILABLE };
        Self::new(status, error.to_string())
    }
}

fn keeper(api: &Api) -> Result<&Registry, Problem> {
    let none = || Problem::new(StatusCode::NOT_FOUND, "this agent offers no services");
    api.settings.keeper.as_ref().ok_or_else(none)
}

/// Selects a zone.
#[derive(Debug, Deserialize)]
pub(super) struct Scope {
    zone: Option<String>,
}

/// Lists the services of the agent's region, or of a zone.
pub(super) async fn list(
    State(api): State<Api>,
    scope: Result<Query<Scope>, QueryRejection>,
) -> Result<Json<Vec<ServiceInfo>>, Problem> {
    let all = api.node()?.services();
    Ok(Json(match parse_zone(scope?.0.zone)? {
        Some(zone) => services::services_in(&all, &zone).await?,
        None => services::services(&all).await?,
    }))
}

fn parse_zone(zone: Option<String>) -> Result<Option<ZonePath>, Problem> {
    let zone = zone.map(|zone| ZonePath::parse(&zone)).transpose();
    zone.map_err(|error| Problem::new(StatusCode::BAD_REQUEST, error.to_string()))
}

/// Selects instances, and says how long to wait for news.
#[derive(Debug, Deserialize)]
pub(super) struct Selected {
    /// All instances in this zone, not only those that clients here should use.
    zone: Option<String>,
    /// The version that the client has: the last answer's `ETag`.
    after: Option<String>,
    /// Seconds to wait for another one.
    #[serde(default)]
    wait: u32,
}

/// The instances of a service.
pub(super) async fn show(
    State(api): State<Api>,
    name: Result<Path<String>, PathRejection>,
    selected: Result<Query<Selected>, QueryRejection>,
) -> Result<Response, Problem> {
    let (Path(name), Query(Selected { zone, after, wait })) = (name?, selected?);
    let zone = parse_zone(zone)?;
    let services = api.node()?.services();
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

/// A key of a partitioned service.
#[derive(Debug, Deserialize)]
pub(super) struct Keyed {
    key: String,
}

/// The servers for a key.
pub(super) async fn route(
    State(api): State<Api>,
    name: Result<Path<String>, PathRejection>,
    keyed: Result<Query<Keyed>, QueryRejection>,
) -> Result<Json<Route>, Problem> {
    let (Path(name), Query(Keyed { key })) = (name?, keyed?);
    Ok(Json(keeper(&api)?.partitions().route(&name, key).await?))
}

/// The servers of all partitions.
pub(super) async fn partitions(
    State(api): State<Api>,
    name: Result<Path<String>, PathRejection>,
) -> Result<Json<AssignmentInfo>, Problem> {
    let plan = keeper(&api)?.partitions().assignment(&name?.0).await?;
    Ok(Json(AssignmentInfo::new(&plan)))
}

/// A question that a client asks again and again.
#[derive(Debug)]
pub(super) enum Watched {
    /// The instances of a service.
    Instances { name: String, zone: Option<ZonePath> },
    /// The endpoints of Envoy's clusters.
    Endpoints(Vec<String>),
}

impl Watched {
    async fn encode(&self, services: &Services) -> Result<String, Problem> {
        match self {
            Self::Instances { name, zone } => {
                let instances = services::instances(services, name, zone.as_ref()).await?;
                Ok(serde_json::to_string(&instances).unwrap_or_default())
            }
            Self::Endpoints(clusters) => assignments(services, clusters).await,
        }
    }
}

/// An answer and its version, as soon as that is not the one that the client has; after `within` in
/// any case. If too many clients wait, it is given at once.
pub(super) async fn long_poll(
    api: &Api,
    services: &Services,
    watched: &Watched,
    after: Option<&str>,
    within: Duration,
) -> Result<(String, String), Problem> {
    let mut seen = services.watch();
    let (end, permit) = (Instant::now() + within, api.waits.try_acquire());
    loop {
        let has_others = seen.borrow_and_update().has_others();
        let text = watched.encode(services).await?;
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
    Ok(Json(keeper(&api)?.own()))
}

/// Offers a service.
pub(super) async fn put(
    State(api): State<Api>,
    _: Trusted,
    name: Result<Path<String>, PathRejection>,
    declaration: Result<Json<Declaration>, JsonRejection>,
) -> Result<Json<LocalServiceInfo>, Problem> {
    let (Path(name), Json(declaration)) = (name?, declaration?);
    if declaration.runs_commands() {
        let detail = "commands are not taken by HTTP: declare the service in a file, or by \
                      `spinglass service add`";
        return Err(Problem::new(StatusCode::FORBIDDEN, detail));
    }
    Ok(Json(keeper(&api)?.add(&name, declaration, Origin::Command).await?))
}

/// Selects one of several instances on this machine.
#[derive(Debug, Deserialize)]
pub(super) struct Which {
    port: Option<u16>,
}

/// Withdraws a service.
pub(super) async fn delete(
    State(api): State<Api>,
    _: Trusted,
    name: Result<Path<String>, PathRejection>,
    which: Result<Query<Which>, QueryRejection>,
) -> Result<StatusCode, Problem> {
    let (Path(name), Query(Which { port })) = (name?, which?);
    keeper(&api)?.remove(&name, port).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Drains a service, or takes its report. The body is the reason.
pub(super) async fn change(
    State(api): State<Api>,
    _: Trusted,
    named: Result<Path<(String, String)>, PathRejection>,
    which: Result<Query<Which>, QueryRejection>,
    reason: Result<String, StringRejection>,
) -> Result<Response, Problem> {
    let (Path((name, verb)), Query(Which { port }), reason) = (named?, which?, reason?);
    let keeper = keeper(&api)?;
    let health = match verb.as_str() {
        "drain" | "undrain" => {
            let delay = keeper.drain(&name, port, verb == "drain").await?;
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
    keeper.report_and_wait(&name, port, health, &reason).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}
