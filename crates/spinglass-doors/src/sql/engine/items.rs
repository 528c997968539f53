//! Fetches the items that a statement names before it is prepared, since their fields are columns.
//!
//! The topics are guessed from the statement's text. A wrong guess loses no rows: the virtual table
//! fetches what SQLite's plan needs.

use std::time::{Duration, Instant};

use rusqlite::types::Value as Cell;

use super::{Columns, Job, Worker};
use crate::sql::infer;
use crate::sql::lexer::{Kind, Token};
use crate::sql::live::items::{ALL, TOPICS_MAX, pattern, shape};
use crate::sql::settings::Settings;

/// The timeout for fetching rows of the `items` table while `statement_timeout` has its default,
/// which is too short to reach other regions.
const FETCH_TIMEOUT: Duration = Duration::from_secs(7);

impl Worker {
    pub(super) fn prefetch_items(&self, job: &Job) {
        let is_default = job.settings.within == Settings::default().within;
        let within = if is_default { FETCH_TIMEOUT } else { job.settings.within };
        self.desk.run().items_deadline = Instant::now() + within;
        if !reads_items(&job.statement) {
            return;
        }
        let operands = topic_operands(&job.statement);
        if !(1..=TOPICS_MAX).contains(&operands.len()) {
            return self.prefetch(&[ALL.into()]);
        }
        let patterns = operands.into_iter().filter_map(|(operand, is_like)| {
            if operand.kind == Kind::Text {
                return pattern(&operand.bare(), is_like);
            }
            match job.parameters.get(infer::number(operand)?)? {
                Cell::Text(text) => pattern(text, is_like),
                _ => None,
            }
        });
        self.prefetch(&Vec::from_iter(patterns));
    }

    /// The notice that `column` is not a known field of the `items` table. `None` if the statement
    /// does not read that table.
    pub(super) fn missing_field(&self, job: &Job, column: &str) -> Option<String> {
        if !reads_items(&job.statement) {
            return None;
        }
        // A driver needs the column's type before it sends the topic.
        let operands = topic_operands(&job.statement);
        if job.describes && operands.iter().any(|(it, _)| it.kind == Kind::Parameter) {
            self.prefetch(&[ALL.into()]);
        }
        Some(format!("{column:?} is not a known field: it is NULL in rows that lack it"))
    }

    /// Prefetches the rows of the `items` table for the topics that match `patterns`. Ignores
    /// errors, which the statement reports if it needs the rows.
    fn prefetch(&self, patterns: &[String]) {
        let within = self.desk.run().items_deadline.saturating_duration_since(Instant::now());
        if self.desk.live.shapes().is_ok() {
            drop(self.desk.live.items(patterns, within));
        }
    }
}

/// Whether a statement reads the `items` table, as opposed to a column or a `WITH` query of that
/// name.
fn reads_items(statement: &[Token]) -> bool {
    let is_items = |token: &Token| token.is_name() && token.bare() == "items";
    let is_defined = statement.windows(3).any(|it| {
        is_items(&it[0]) && (it[1].kind == Kind::Open || it[1].is("as") && it[2].kind == Kind::Open)
    });
    !is_defined
        && statement.iter().any(is_items)
        && Columns::of(statement, &[shape(&[])]).get("publisher_id").is_some()
}

/// Finds the string literals and parameters that the `topic` column is compared with, each with
/// whether the comparison is `LIKE`.
fn topic_operands(statement: &[Token]) -> Vec<(&Token, bool)> {
    let is_value = |token: &Token| matches!(token.kind, Kind::Text | Kind::Parameter);
    let is_topic = |token: &Token| token.is_name() && token.bare() == "topic";
    let mut operands = Vec::new();
    for start in 0..statement.len() {
        let [left, operator, right, rest @ ..] = &statement[start..] else { break };
        let (is_equal, is_like) = (operator.is_operator("="), operator.is("like"));
        if is_topic(left) && operator.is("in") {
            let list = rest.iter().take_while(|it| is_value(it) || it.kind == Kind::Comma);
            operands.extend(list.filter(|it| is_value(it)).map(|it| (it, false)));
        } else if is_topic(left) && (is_equal || is_like) && is_value(right) {
            operands.push((right, is_like));
        } else if is_value(left) && is_equal && is_topic(right) {
            operands.push((left, false));
        }
    }
    operands
}
