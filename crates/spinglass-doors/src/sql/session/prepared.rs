//! Prepared statements in SQL: `PREPARE`, `EXECUTE` and `DEALLOCATE`. They share their names with
//! those of the protocol's `Parse`, as in PostgreSQL.

use std::sync::Arc;

use pgwire::api::Type;
use rusqlite::types::Value as Cell;

use super::{Answer, Session, Taken};
use crate::sql::engine::Outcome;
use crate::sql::error::PgError;
use crate::sql::extended::{bound, prepared};
use crate::sql::lexer::Token;
use crate::sql::portals::{Rows, bytes_of};
use crate::sql::statement::{Parsed, Verb};
use crate::sql::types::text_of;

pub(in crate::sql) fn no_statement(name: &str) -> PgError {
    PgError::new("26000", &format!("prepared statement \"{name}\" does not exist"))
}

impl Session {
    /// Checks that no prepared statement has this name.
    pub(in crate::sql) fn check_new(&self, name: &str) -> Result<(), PgError> {
        if self.prepared.contains_key(name) {
            let text = format!("prepared statement \"{name}\" already exists");
            return Err(PgError::new("42P05", &text));
        }
        Ok(())
    }

    pub(super) fn prepare(
        &mut self,
        name: &str,
        parsed: &Parsed,
        declared: &[Option<Type>],
    ) -> Result<(), PgError> {
        self.check_new(name)?;
        let bytes = parsed.query().map_or(0, |query| bytes_of(query));
        let held = self.share.hold(bytes + name.len())?;
        let prepared = prepared(self, Some(Parsed::new(parsed.verb.clone())), declared, held);
        self.prepared.insert(name.into(), prepared);
        Ok(())
    }

    /// The query of the prepared statement `name`, or `None` if that statement is of a kind that
    /// returns no rows.
    pub(super) fn prepared_query(&self, name: &str) -> Result<Option<Arc<Vec<Token>>>, PgError> {
        let prepared = self.prepared.get(name).ok_or_else(|| no_statement(name))?;
        Ok(match prepared.parsed.as_ref().map(|parsed| &parsed.verb) {
            Some(Verb::Query(query)) => Some(Arc::clone(query)),
            _ => None,
        })
    }

    /// Runs a prepared statement. `arguments` is the query for the values of its parameters, and
    /// empty if it has none; `given` are the parameters of that query.
    pub(super) async fn execute(
        &mut self,
        name: &str,
        arguments: &Arc<Vec<Token>>,
        given: Vec<Cell>,
        taken: Taken,
    ) -> Result<Answer, PgError> {
        let prepared = self.prepared.get(name).ok_or_else(|| no_statement(name))?;
        let count = prepared.wanted.len();
        let values = if arguments.is_empty() {
            Outcome::default()
        } else {
            self.run(arguments, given, Taken::AtOnce).await?
        };
        if values.columns.len() != count {
            let text = format!(
                "wrong number of parameters for prepared statement \"{name}\": {} instead of {}",
                values.columns.len(),
                count
            );
            return Err(PgError::new("42601", &text));
        }
        let row = values.rows.first().into_iter().flatten();
        let texts: Vec<_> =
            row.zip(&values.columns).map(|(cell, (_, from))| text_of(cell, from)).collect();
        let texts = texts.iter().map(|text| (text.as_deref().map(str::as_bytes), false));
        let prepared = self.prepared.get(name).ok_or_else(|| no_statement(name))?;
        let (parsed, parameters) = bound(prepared, texts)?;
        match parsed.map(|parsed| parsed.verb) {
            Some(Verb::Query(query)) => {
                let outcome = self.run(&query, parameters, taken).await?;
                Ok(Answer::Rows(Rows::new(outcome, "SELECT")))
            }
            Some(Verb::Update { names, values }) => self.update(&names, &values, parameters).await,
            Some(Verb::Keys(keys)) => self.change_keys(&keys, parameters).await,
            _ => Err(PgError::new("0A000", "EXECUTE runs queries and changes of self and kv")),
        }
    }

    /// Removes a prepared statement, or all if there is no name.
    pub(super) fn deallocate(&mut self, name: Option<&str>) -> Result<&'static str, PgError> {
        let Some(name) = name else {
            self.prepared.clear();
            return Ok("DEALLOCATE ALL");
        };
        self.prepared.remove(name).ok_or_else(|| no_statement(name))?;
        Ok("DEALLOCATE")
    }
}
