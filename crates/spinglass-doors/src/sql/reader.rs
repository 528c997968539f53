//! Single read-only queries without a session, for HTTP.
//!
//! Invariants: a query changes nothing and founds no store; no SQLite connection outlives it.

use std::sync::Arc;
use std::time::Duration;

use pgwire::api::Type;
use rusqlite::types::Value as Cell;
use serde::Serialize;
use serde_json::Value as Json;
use spinglass::Value;
use spinglass_agent::Agent;
use spinglass_agent::json::to_json;
use tokio::runtime::Handle;
use tokio::time::timeout;

use super::engine::{Engine, Job, Outcome};
use super::error::{PgError, Remark};
use super::live::Live;
use super::read_set::ReadSet;
use super::settings::Settings;
use super::statement::{Parsed, Verb};
use super::{READ_ONLY, lexer, types};

/// Maximum number of rows in a result.
const ROWS_MAX: usize = 10_000;
/// Maximum size of a result's rows as JSON.
const BYTES_MAX: usize = 4 << 20;
/// Time limit of a query, including its wait behind others.
const TIMEOUT: Duration = Duration::from_secs(8);

/// Runs single read-only SQL queries for the HTTP API, on the same tables that PostgreSQL clients
/// see.
#[derive(Debug)]
pub(crate) struct Reader {
    live: Arc<Live>,
    engine: Engine,
}

/// The columns, JSON rows and warnings that the HTTP API returns for a SQL query.
#[derive(Debug, Serialize)]
pub(crate) struct QueryResult {
    pub(crate) columns: Vec<String>,
    pub(crate) rows: Vec<Json>,
    /// Whether rows were dropped to stay within the limits.
    pub(crate) truncated: bool,
    warnings: Vec<String>,
    /// The first of the warnings that reports missing rows.
    #[serde(skip)]
    pub(crate) missing: Option<String>,
}

/// The reason why a query has no result.
#[derive(Debug, thiserror::Error)]
pub(crate) enum QueryError {
    #[error("only a single read-only query is allowed here: use a PostgreSQL client for the rest")]
    NotAQuery,
    #[error("the query took too long: narrow it, or use a PostgreSQL client")]
    Timeout,
    #[error("{0}")]
    Unavailable(String),
    #[error("{0}")]
    Failed(String),
}

impl From<PgError> for QueryError {
    fn from(PgError { code, message, .. }: PgError) -> Self {
        // Hints are dropped: they suggest commands that need a session.
        match code {
            "57014" => Self::Timeout,
            "57P03" => Self::Unavailable(message),
            _ if message == READ_ONLY => Self::NotAQuery,
            _ => Self::Failed(message),
        }
    }
}

impl Reader {
    pub(crate) fn new(agent: Agent) -> Self {
        let budget = agent.budget().clone();
        let live = Arc::new(Live::new(agent, Handle::current()).passive());
        Self { engine: Engine::new(Arc::clone(&live), budget).without_pool(), live }
    }

    /// Records membership events in the SQL table `events` until the node shuts down.
    pub(crate) async fn record_events(&self) {
        Arc::clone(&self.live).record_events().await;
    }

    pub(crate) async fn query(&self, sql: &str) -> Result<QueryResult, QueryError> {
        let statements = lexer::statements(lexer::tokens(sql));
        let [tokens] = <[_; 1]>::try_from(statements).map_err(|_| QueryError::NotAQuery)?;
        let Verb::Query(statement) = Parsed::read(tokens)?.verb else {
            return Err(QueryError::NotAQuery);
        };
        let job = Job {
            statement,
            parameters: Vec::new(),
            may_change: false,
            describes: false,
            // The extra row shows that there are more.
            rows_max: ROWS_MAX + 1,
            own: Arc::default(),
            reads: ReadSet::default(),
            pid: 0,
            settings: Settings::default(),
        };
        let outcome = timeout(TIMEOUT, self.engine.run(job)).await;
        Ok(encode(outcome.map_err(|_| QueryError::Timeout)??))
    }
}

fn encode(Outcome { columns, rows: all, remarks, .. }: Outcome) -> QueryResult {
    let (mut rows, mut bytes) = (Vec::new(), 0);
    for cells in all.iter().take(ROWS_MAX) {
        let row: Json = cells.iter().zip(&columns).map(|(cell, (_, of))| json(cell, of)).collect();
        bytes += row.to_string().len() + 1;
        if bytes > BYTES_MAX {
            break;
        }
        rows.push(row);
    }
    let text = |(Remark::Warning(text) | Remark::Notice(text)): Remark| text;
    QueryResult {
        columns: columns.into_iter().map(|(name, _)| name).collect(),
        truncated: rows.len() < all.len(),
        rows,
        missing: remarks.iter().find(|it| matches!(it, Remark::Warning(_))).cloned().map(text),
        warnings: remarks.into_iter().map(text).collect(),
    }
}

/// Converts a cell to JSON. Numbers and booleans keep their types; other values become the text
/// that psql prints.
fn json(cell: &Cell, of: &Type) -> Json {
    match cell {
        Cell::Integer(number) if *of == Type::BOOL => Json::Bool(*number != 0),
        Cell::Integer(number) => Json::from(*number),
        Cell::Real(number) if number.is_finite() => Json::from(*number),
        Cell::Text(text) if *of == Type::VARCHAR => to_json(&Value::of_text(text)),
        _ => types::text_of(cell, of).map_or(Json::Null, Json::String),
    }
}
