//! Queue groups by HTTP: their list, their removal, and their failed jobs.

use axum::Json;
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use serde::Deserialize;
use spinglass_agent::Error;
use spinglass_agent::queues::{AffectedInfo, FailedList, LIST_DEFAULT, QueueList, Remedy};

use super::auth::Authenticated;
use super::{Api, Problem};

pub(super) async fn list(State(api): State<Api>) -> Result<Json<QueueList>, Problem> {
    Ok(Json(api.agent.queues().await?))
}

pub(super) async fn remove(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    group: Result<Path<String>, PathRejection>,
) -> Result<StatusCode, Problem> {
    api.agent.remove_queue_group(&caller, &group?.0).await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Listing {
    id: Option<u64>,
    limit: Option<usize>,
}

pub(super) async fn failed(
    State(api): State<Api>,
    group: Result<Path<String>, PathRejection>,
    listing: Result<Query<Listing>, QueryRejection>,
) -> Result<Json<FailedList>, Problem> {
    let (Path(group), Query(Listing { id, limit })) = (group?, listing?);
    Ok(Json(api.agent.failed_jobs(Some(group), id, limit.unwrap_or(LIST_DEFAULT)).await?))
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Choice {
    id: Option<u64>,
    #[serde(default)]
    all: bool,
}

impl Choice {
    /// A forgotten id must not strike all jobs.
    fn id(&self) -> Result<Option<u64>, Error> {
        match self.id.is_some() == self.all {
            true => Err(Error::invalid("give either id=ID or all=true")),
            false => Ok(self.id),
        }
    }
}

pub(super) async fn retry(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    group: Result<Path<String>, PathRejection>,
    choice: Result<Query<Choice>, QueryRejection>,
) -> Result<Json<AffectedInfo>, Problem> {
    let (Path(group), id) = (group?, choice?.id()?);
    Ok(Json(api.agent.remedy_jobs(&caller, Remedy::Retry, &group, id).await?))
}

pub(super) async fn discard(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    group: Result<Path<String>, PathRejection>,
    choice: Result<Query<Choice>, QueryRejection>,
) -> Result<Json<AffectedInfo>, Problem> {
    let (Path(group), id) = (group?, choice?.id()?);
    Ok(Json(api.agent.remedy_jobs(&caller, Remedy::Discard, &group, id).await?))
}
