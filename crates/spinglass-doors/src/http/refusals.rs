//! Gives every refusal the same form and a reason, also those that come from the libraries below
//! the server's handlers.

use axum::body::to_bytes;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};

use super::problem::{PROBLEM, Problem};

/// Maximum size of a library's error body that is reused as the detail of a problem response.
const DETAIL_BYTES_MAX: usize = 4 << 10;

/// Rewrites any HTTP error response, including those from libraries, into the problem details
/// format of RFC 9457.
pub(super) async fn in_one_form(response: Response) -> Response {
    let status = response.status();
    let is_error = status.is_client_error() || status.is_server_error();
    let kind = response.headers().get(header::CONTENT_TYPE);
    if !is_error || kind.is_some_and(|kind| kind == PROBLEM) {
        return response;
    }
    let (parts, body) = response.into_parts();
    let reason = to_bytes(body, DETAIL_BYTES_MAX).await.unwrap_or_default();
    let reason = String::from_utf8_lossy(&reason).trim().to_owned();
    let detail = if reason.is_empty() { "see /openapi.json".to_owned() } else { reason };
    let mut replacement = Problem::new(status, detail).into_response();
    for (name, value) in &parts.headers {
        if name != header::CONTENT_TYPE && name != header::CONTENT_LENGTH {
            replacement.headers_mut().append(name, value.clone());
        }
    }
    replacement
}
