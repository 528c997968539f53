//! Request/reply by HTTP.

use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;
use serde_json::Value;
use spinglass_agent::escape;
use spinglass_agent::json::row_to_json;
use spinglass_agent::requests::RepliesInfo;

use super::auth::Authenticated;
use super::items::parse_duration;
use super::store::bad_request;
use super::write::{HEADERS, draft};
use super::{Api, Problem};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Options {
    timeout: Option<String>,
    #[serde(default)]
    retry: bool,
    #[serde(default)]
    all: bool,
}

/// Sends the HTTP body as a request to one worker of the topic, or to all with `all=true`, and
/// responds with the replies.
pub(super) async fn request(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    topic: Result<Path<String>, PathRejection>,
    options: Result<Query<Options>, QueryRejection>,
    given: HeaderMap,
    body: Result<Bytes, BytesRejection>,
) -> Result<Response, Problem> {
    let (Path(topic), Query(Options { timeout, retry, all })) = (topic?, options?);
    if all && retry {
        return Err(bad_request("retry= applies to a request to one worker, not to all="));
    }
    let timeout = timeout.as_deref().map(parse_duration).transpose()?;
    let message = draft(body?, &given)?;
    let _place = api.place()?;
    if all {
        let replies = api.agent.request_all_within(&caller, &topic, message, timeout).await?;
        return Ok(Json(RepliesInfo::from(replies)).into_response());
    }
    let reply = api.agent.request_within(&caller, &topic, message, timeout, retry).await?;
    let headers = [
        ("spinglass-worker", escape::header(&reply.worker.name).into_owned()),
        (HEADERS, ascii_json(&row_to_json(&reply.headers).into())),
    ];
    Ok((headers, reply.payload).into_response())
}

/// Serializes JSON with everything but printable ASCII escaped, for use in an HTTP header.
fn ascii_json(value: &Value) -> String {
    let escape = |unit: u16| match u8::try_from(unit) {
        Ok(byte @ b' '..=b'~') => char::from(byte).to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    value.to_string().encode_utf16().map(escape).collect()
}
