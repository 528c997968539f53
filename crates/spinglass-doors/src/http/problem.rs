//! Errors for clients, in the format of RFC 9457.

use axum::Json;
use axum::extract::rejection::{
    BytesRejection, JsonRejection, PathRejection, QueryRejection, StringRejection,
};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use spinglass::{Closed, TableError};
use spinglass_agent::budget::OverBudget;
use spinglass_agent::{Error, ErrorKind};

/// The media type of an RFC 9457 problem details response.
pub(super) const PROBLEM: &str = "application/problem+json";

/// An HTTP error response in the problem details format of RFC 9457.
#[derive(Debug, Serialize)]
pub(super) struct Problem {
    status: u16,
    title: &'static str,
    detail: String,
    /// The authentication scheme for a client that has not proven its identity: the value of
    /// `WWW-Authenticate` (RFC 9110, section 11.6.1).
    #[serde(skip)]
    challenge: Option<&'static str>,
}

impl Problem {
    pub(super) fn new(status: StatusCode, detail: impl Into<String>) -> Self {
        let title = status.canonical_reason().unwrap_or("Error");
        Self { status: status.as_u16(), title, detail: detail.into(), challenge: None }
    }

    /// Creates a 401 Unauthorized error with `challenge` as its `WWW-Authenticate` header.
    pub(super) fn unauthorized(challenge: &'static str, detail: &str) -> Self {
        Self { challenge: Some(challenge), ..Self::new(StatusCode::UNAUTHORIZED, detail) }
    }

    pub(super) fn detail(&self) -> &str {
        &self.detail
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        let status = match error.kind() {
            ErrorKind::Invalid => StatusCode::BAD_REQUEST,
            ErrorKind::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            ErrorKind::Denied => StatusCode::FORBIDDEN,
            ErrorKind::NotFound | ErrorKind::Unsupported => StatusCode::NOT_FOUND,
            ErrorKind::Conflict => StatusCode::CONFLICT,
            ErrorKind::Exhausted => StatusCode::INSUFFICIENT_STORAGE,
            ErrorKind::Busy => StatusCode::TOO_MANY_REQUESTS,
            ErrorKind::WorkerFailed | ErrorKind::WorkerLost => StatusCode::BAD_GATEWAY,
            ErrorKind::Timeout | ErrorKind::NoReply => StatusCode::GATEWAY_TIMEOUT,
            _ => StatusCode::SERVICE_UNAVAILABLE,
        };
        Self::new(status, error.to_string())
    }
}

impl From<Closed> for Problem {
    fn from(error: Closed) -> Self {
        Error::from(error).into()
    }
}

impl From<OverBudget> for Problem {
    fn from(error: OverBudget) -> Self {
        Error::from(error).into()
    }
}

impl From<TableError> for Problem {
    fn from(error: TableError) -> Self {
        Error::from(error).into()
    }
}

/// Implements the conversion of axum's extractor rejections into `Problem` responses.
macro_rules! unreadable {
    ($($rejection:ty),*) => {$(
        impl From<$rejection> for Problem {
            fn from(rejection: $rejection) -> Self {
                Self::new(rejection.status(), rejection.body_text())
            }
        }
    )*};
}

unreadable!(JsonRejection, QueryRejection, BytesRejection, StringRejection, PathRejection);

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let kind = [(header::CONTENT_TYPE, PROBLEM)];
        let challenge = self.challenge.map(|it| [(header::WWW_AUTHENTICATE, it)]);
        (status, challenge, kind, Json(self)).into_response()
    }
}
