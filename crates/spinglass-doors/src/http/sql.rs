//! Read-only SQL over HTTP. Its tables hold only what other routes serve without a token.

use std::sync::Arc;

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;

use super::Problem;
use super::csv::{self, Format};
use crate::sql::reader::{QueryError, Reader};

/// The URL parameters of `/v1/sql`: the SQL statement and the result format.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Parameters {
    sql: String,
    #[serde(default)]
    format: Format,
    /// Whether to return an incomplete result as CSV instead of failing the request.
    #[serde(default)]
    partial: bool,
}

/// Runs a read-only SQL query, and responds with the result as JSON or CSV.
pub(super) async fn query(
    State(reader): State<Arc<Reader>>,
    parameters: Result<Query<Parameters>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(Parameters { sql, format, partial }) = parameters?;
    let result = reader.query(&sql).await.map_err(|error| {
        let status = match error {
            QueryError::Timeout => StatusCode::GATEWAY_TIMEOUT,
            QueryError::Unavailable(_) => StatusCode::SERVICE_UNAVAILABLE,
            QueryError::NotAQuery | QueryError::Failed(_) => StatusCode::BAD_REQUEST,
        };
        Problem::new(status, error.to_string())
    })?;
    if format == Format::Json {
        return Ok(Json(result).into_response());
    }
    if !partial {
        csv::require_complete(result.truncated, result.missing.as_deref())?;
    }
    let rows = result.rows.iter().map(|row| row.as_array().into_iter().flatten());
    Ok(csv::response(&result.columns, rows))
}
