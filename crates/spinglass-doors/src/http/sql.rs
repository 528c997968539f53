//! Read-only SQL over HTTP. Its tables hold only what other routes serve without a token.

use std::sync::Arc;

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use serde::Deserialize;

use super::Problem;
use crate::sql::reader::{QueryError, QueryResult, Reader};

/// The parameters of a query.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Parameters {
    sql: String,
}

/// Runs one query.
pub(super) async fn query(
    State(reader): State<Arc<Reader>>,
    parameters: Result<Query<Parameters>, QueryRejection>,
) -> Result<Json<QueryResult>, Problem> {
    let Query(Parameters { sql }) = parameters?;
    reader.query(&sql).await.map(Json).map_err(|error| {
        let status = match error {
            QueryError::Timeout => StatusCode::GATEWAY_TIMEOUT,
            QueryError::Unavailable(_) => StatusCode::SERVICE_UNAVAILABLE,
            QueryError::NotAQuery | QueryError::Failed(_) => StatusCode::BAD_REQUEST,
        };
        Problem::new(status, error.to_string())
    })
}
