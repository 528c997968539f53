//! Changes by HTTP, and the permission for them. An agent under the development key, which keeps
//! nothing secret, lets every client on the machine change it; any other agent needs a token.
//!
//! Clients send the token in `Authorization`, or in a header of its own if a proxy needs that one.

use std::fmt::Display;
use std::time::Duration;

use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, JsonRejection, PathRejection, QueryRejection};
use axum::extract::{FromRequestParts, Path, Query, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, StatusCode, header};
use serde::Deserialize;
use serde_json::{Map, Value as Json_};
use spinglass::{Draft, Keep, NewFunction};
use spinglass_agent::json::of_json;
use spinglass_agent::table;

use super::streams::one;
use super::{Api, Problem};

/// The token's own header, for clients that send a proxy's password in `Authorization`.
const TOKEN: HeaderName = HeaderName::from_static("spinglass-token");

/// Proof that the client may change something.
#[derive(Debug)]
pub(super) struct Trusted;

impl FromRequestParts<Api> for Trusted {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let text = |name: &HeaderName| parts.headers.get(name).and_then(|it| it.to_str().ok());
        let bearer = text(&header::AUTHORIZATION).and_then(|it| it.split_once(' '));
        let bearer = bearer.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
        let given = text(&TOKEN).or_else(|| bearer.map(|(_, token)| token.trim()));
        match (api.settings.token.borrow().as_deref(), given) {
            (None, _) if api.settings.is_open => Ok(Self),
            (Some(token), Some(given)) if is_same(token, given) => Ok(Self),
            (Some(_), Some(_)) => Err(Problem::unauthorized(
                "Bearer realm=\"spinglass\", error=\"invalid_token\"",
                "this is not the agent's token: it is the first line of its --http-token FILE",
            )),
            (Some(_), None) => Err(Problem::unauthorized(
                "Bearer realm=\"spinglass\"",
                "this needs the agent's token: Authorization: Bearer TOKEN",
            )),
            (None, _) => Err(Problem::new(
                StatusCode::FORBIDDEN,
                "this agent allows no changes by HTTP: start it with --http-token FILE",
            )),
        }
    }
}

/// Compares in constant time, so that the time does not show how much of a token is right.
fn is_same(token: &str, given: &str) -> bool {
    let differs = token.bytes().zip(given.bytes()).fold(0, |sum, (a, b)| sum | (a ^ b));
    token.len() == given.len() && differs == 0
}

/// Sets attributes of the agent's own row, all or none; null removes one.
pub(super) async fn own(
    State(api): State<Api>,
    _: Trusted,
    attributes: Result<Json<Map<String, Json_>>, JsonRejection>,
) -> Result<StatusCode, Problem> {
    let Json(attributes) = attributes?;
    let table = api.node()?.table();
    let mut set = Vec::new();
    for (name, json) in &attributes {
        let value = of_json(json)
            .map_err(|error| Problem::new(StatusCode::BAD_REQUEST, format!("{name}: {error}")))?;
        set.push((name.as_str(), value));
    }
    table.set_all(set).await?;
    attributes.keys().for_each(|name| (api.settings.claims)(name));
    Ok(StatusCode::NO_CONTENT)
}

/// A function to install.
#[derive(Debug, Deserialize)]
pub(super) struct InstallRequest {
    zone: String,
    name: String,
    sql: String,
    #[serde(default)]
    seconds: Option<u64>,
}

pub(super) async fn install(
    State(api): State<Api>,
    _: Trusted,
    installed: Result<Json<InstallRequest>, JsonRejection>,
) -> Result<StatusCode, Problem> {
    let Json(InstallRequest { zone, name, sql, seconds }) = installed?;
    let function = NewFunction { sql: &sql, lasts: seconds.map(Duration::from_secs) };
    table::install(&*api.node()?, &zone, &name, function).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// A function to remove.
#[derive(Debug, Deserialize)]
pub(super) struct RemoveRequest {
    zone: String,
    name: String,
}

pub(super) async fn remove(
    State(api): State<Api>,
    _: Trusted,
    removed: Result<Query<RemoveRequest>, QueryRejection>,
) -> Result<StatusCode, Problem> {
    let Query(RemoveRequest { zone, name }) = removed?;
    table::remove(&*api.node()?, &zone, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The HTTP header with the message's own headers. HTTP's other headers describe the request.
const HEADERS: &str = "spinglass-headers";

/// Options for publishing a message.
#[derive(Debug, Deserialize)]
pub(super) struct PublishOptions {
    keep: Option<usize>,
    #[serde(default)]
    for_all: bool,
}

/// Builds the message with the headers from the request, a JSON object.
fn draft(message: Bytes, given: &HeaderMap) -> Result<Draft, Problem> {
    let bad =
        |error: &dyn Display| Problem::new(StatusCode::BAD_REQUEST, format!("{HEADERS}: {error}"));
    let Some(given) = given.get(HEADERS) else { return Ok(message.into()) };
    let headers: Map<String, Json_> =
        serde_json::from_slice(given.as_bytes()).map_err(|error| bad(&error))?;
    let draft = headers.iter().try_fold(Draft::from(message), |draft, (name, json)| {
        let value = of_json(json).map_err(|error| bad(&error))?;
        draft.header(name, value).map_err(|error| bad(&error))
    })?;
    draft.check().map_err(|error| bad(&error))?;
    Ok(draft)
}

/// Publishes the request's body, which may be any bytes.
pub(super) async fn publish(
    State(api): State<Api>,
    _: Trusted,
    topic: Result<Path<String>, PathRejection>,
    published: Result<Query<PublishOptions>, QueryRejection>,
    given: HeaderMap,
    message: Result<Bytes, BytesRejection>,
) -> Result<StatusCode, Problem> {
    let (Path(topic), Query(PublishOptions { keep, for_all })) = (topic?, published?);
    let draft = draft(message?, &given)?;
    let mut group = one(&*api.node()?, &topic)?;
    keep.into_iter().for_each(|messages| group.keep(Keep::Last(messages)));
    if for_all {
        group = group.for_all();
    }
    let sent = group.publish(draft).await;
    sent.map_err(|error| Problem::new(StatusCode::FORBIDDEN, error.to_string()))?;
    Ok(StatusCode::ACCEPTED)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_are_compared_whole() {
        assert!(is_same("abc", "abc"));
        assert!(!is_same("abc", "abd") && !is_same("abc", "ab") && !is_same("abc", "abcd"));
    }
}
