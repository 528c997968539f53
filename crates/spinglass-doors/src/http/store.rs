//! The fleet's store by HTTP: keys as resources, whose revisions are entity tags (RFC 9110, section
//! 8.8.3). Unknown parameters are refused: a condition that is ignored would overwrite a key.

use std::time::Duration;

use axum::Extension;
use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::rejection::{BytesRejection, PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use futures_util::{Stream, StreamExt as _, stream};
use serde::Deserialize;
use serde_json::json;
use spinglass::{Entry, Position};
use spinglass_agent::types::EntryInfo;
use spinglass_agent::{Error, ErrorKind, kv};

use super::auth::Authenticated;
use super::hangup::{self, Hangup};
use super::{Api, Problem, store_watch};

/// Converts a store write error to an HTTP error. A revision conflict becomes 412, since the
/// condition came from a precondition header.
fn write_problem(error: Error) -> Problem {
    match error.kind() {
        ErrorKind::Conflict => Problem::new(StatusCode::PRECONDITION_FAILED, error.to_string()),
        _ => error.into(),
    }
}

/// An empty set of URL query parameters, which makes a route reject any that are given.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NoParameters {}

pub(super) fn bad_request(detail: impl Into<String>) -> Problem {
    Problem::new(StatusCode::BAD_REQUEST, detail)
}

/// Extracts the query parameters of a write to one key. If they are invalid, the error explains
/// that conditions belong in headers.
fn write_parameters<T>(query: Result<Query<T>, QueryRejection>) -> Result<T, Problem> {
    query.map(|Query(parameters)| parameters).map_err(|rejection| {
        bad_request(format!(
            "{}. Conditions are headers: If-Match: \"REVISION\", or If-None-Match: *",
            rejection.body_text()
        ))
    })
}

/// The query parameters for listing or watching the store's keys that have a given prefix.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Selected {
    #[serde(default)]
    prefix: String,
    /// Stream all changes as server-sent events.
    #[serde(default)]
    watch: bool,
    /// Stream only the changes after this revision.
    from: Option<u64>,
}

/// Lists the key-value store's keys with a prefix or, with `watch=true`, streams their changes.
pub(super) async fn list(
    State(api): State<Api>,
    selected: Result<Query<Selected>, QueryRejection>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let Query(Selected { prefix, watch, from }) = selected?;
    if watch {
        return store_watch::watch(&api, &prefix, from, &headers);
    }
    if from.is_some() {
        return Err(bad_request("from= needs watch=true: a listing is always the current state"));
    }
    let body = json_array(kv::batches(api.agent.snapshot(&prefix).await?, api.agent.budget())?);
    Ok(([(header::CONTENT_TYPE, "application/json")], body).into_response())
}

/// Streams a store snapshot as one JSON array, serializing each batch of entries only when the
/// client is ready for it.
fn json_array(batches: impl Stream<Item = Vec<EntryInfo>> + Send + 'static) -> Body {
    let elements = batches.enumerate().map(|(index, batch)| {
        let mut json = serde_json::to_vec(&batch)?;
        // Each batch is an array: drop its brackets, and join it to the one before.
        json.pop();
        json[0] = b',';
        Ok::<_, serde_json::Error>(Bytes::from(json).slice(usize::from(index == 0)..))
    });
    let text = |text| stream::iter([Ok(Bytes::from_static(text))]);
    Body::from_stream(text(b"[").chain(elements).chain(text(b"]")))
}

/// Selects the keys to delete. The prefix is required, so that no bare request deletes all.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Prefix {
    prefix: String,
}

/// Deletes all keys with a prefix, atomically.
pub(super) async fn delete_prefix(
    State(api): State<Api>,
    client: Option<Extension<Hangup>>,
    Authenticated(caller): Authenticated,
    prefix: Result<Query<Prefix>, QueryRejection>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let Query(Prefix { prefix }) = prefix?;
    if expected(&headers)?.is_some() {
        return Err(bad_request("If-Match and If-None-Match apply to one key, not to a prefix"));
    }
    hangup::check(client)?;
    let deleted = api.agent.delete_prefix(&caller, &prefix).await?;
    Ok(Json(json!({ "deleted": deleted })).into_response())
}

/// Responds with the raw value of a key in the store, and its revision as the `ETag`.
pub(super) async fn get(
    State(api): State<Api>,
    key: Result<Path<String>, PathRejection>,
    query: Result<Query<NoParameters>, QueryRejection>,
) -> Result<Response, Problem> {
    let (Path(key), _) = (key?, query?);
    value_response(&key, api.agent.get_key(&key).await?)
}

pub(super) fn value_response(key: &str, entry: Option<Entry>) -> Result<Response, Problem> {
    let none = || Problem::new(StatusCode::NOT_FOUND, format!("there is no key {key:?}"));
    let entry = entry.ok_or_else(none)?;
    let headers = [
        (header::ETAG, tag(entry.revision)),
        (header::CONTENT_TYPE, "application/octet-stream".into()),
        (header::CACHE_CONTROL, "no-cache".into()),
    ];
    Ok((headers, entry.value).into_response())
}

/// The query parameters for writing a key to the store: an optional TTL.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct PutOptions {
    /// The seconds after which the key expires.
    ttl: Option<u32>,
}

/// Sets a key to the request's body.
pub(super) async fn put(
    State(api): State<Api>,
    client: Option<Extension<Hangup>>,
    Authenticated(caller): Authenticated,
    key: Result<Path<String>, PathRejection>,
    options: Result<Query<PutOptions>, QueryRejection>,
    headers: HeaderMap,
    value: Result<Bytes, BytesRejection>,
) -> Result<Response, Problem> {
    let (Path(key), PutOptions { ttl }, value) = (key?, write_parameters(options)?, value?);
    let ttl = ttl.map(|seconds| Duration::from_secs(seconds.into()));
    let expected = expected(&headers)?;
    hangup::check(client)?;
    let revision =
        api.agent.set_key(&caller, &key, value, expected, ttl).await.map_err(write_problem)?;
    let body = Json(json!({ "key": key, "revision": revision.0 }));
    Ok(([(header::ETAG, tag(revision))], body).into_response())
}

/// Deletes a key from the store, subject to the request's `If-Match` or `If-None-Match` header.
pub(super) async fn delete(
    State(api): State<Api>,
    client: Option<Extension<Hangup>>,
    Authenticated(caller): Authenticated,
    key: Result<Path<String>, PathRejection>,
    query: Result<Query<NoParameters>, QueryRejection>,
    headers: HeaderMap,
) -> Result<StatusCode, Problem> {
    let (Path(key), _) = (key?, write_parameters(query)?);
    hangup::check(client)?;
    api.agent.delete_key(&caller, &key, expected(&headers)?).await.map_err(write_problem)?;
    Ok(StatusCode::NO_CONTENT)
}

fn tag(revision: Position) -> String {
    format!("\"{revision}\"")
}

/// The revision that the request expects: `If-Match` names it, and `If-None-Match: *` says that
/// there must be none.
fn expected(headers: &HeaderMap) -> Result<Option<Position>, Problem> {
    // A header that is not ASCII is invalid, not absent.
    let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default().trim());
    match (text(header::IF_MATCH), text(header::IF_NONE_MATCH)) {
        (None, None) => Ok(None),
        (None, Some("*")) => Ok(Some(Position(0))),
        (Some(tag), None) => {
            let revision = tag.strip_prefix('"').and_then(|tag| tag.strip_suffix('"'));
            let revision = revision.and_then(|revision| revision.parse().ok()).map(Position);
            revision.map(Some).ok_or_else(|| {
                bad_request("If-Match: one revision in quotes, as in ETag, such as \"17\"")
            })
        }
        _ => Err(bad_request("If-None-Match must be *, and not together with If-Match")),
    }
}
