//! Queries, which go down the tree, and select hosts, their columns and an order.
//!
//! ```text
//! asker            a zone's agent                       a host
//!   | -- query --->  | may_match(child's row)? -------->  | matches(own row)?
//!   |                |                                    | project, sort_key
//!   | <------------- answers, in any order -------------- |
//!   | finish: ORDER BY and LIMIT
//! ```

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Ordering;

use crate::dialect::Dialect;
use crate::error::{EvalError, SqlError};
use crate::eval::Frame;
use crate::expr::Expr;
use crate::filter;
use crate::function::Function;
use crate::meter::{Budget, Meter, ROW_BUDGET};
use crate::order;
use crate::prune::{Knowledge, Range};
use crate::row::{Name, Row, RowBuilder};
use crate::statement::{self, QueryText, SortKey};
use crate::value::{LIST_DEPTH_MAX, Value};

/// The result of a query over one table's rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Selection {
    /// For each matching row: its position among the rows given, its [`sort_key`](Query::sort_key),
    /// and its selected columns.
    pub found: Vec<(usize, Value, Row)>,
    /// The evaluation steps used from the budget.
    pub steps: u32,
    /// Whether a row was skipped because it, or all rows together, took too many steps.
    pub is_cut: bool,
}

/// A query: checked, compiled, immutable, and cheap to clone.
#[derive(Debug, Clone)]
pub struct Query {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    sql: String,
    text: QueryText,
}

impl Query {
    /// Checks and compiles a SQL query of at most [`Function::SQL_BYTES_MAX`] bytes.
    ///
    /// # Errors
    /// The query is invalid. The error gives the position and the remedy.
    pub fn parse(sql: &str) -> Result<Self, SqlError> {
        Self::compile(sql, "hosts", Dialect::Postgres)
    }

    /// Parses a stored query over another table, which has the meaning of a summary function's SQL.
    ///
    /// # Errors
    /// As [`parse`](Self::parse).
    pub fn parse_over(sql: &str, table: &str) -> Result<Self, SqlError> {
        Self::compile(sql, table, Dialect::Sqlite)
    }

    fn compile(sql: &str, table: &str, dialect: Dialect) -> Result<Self, SqlError> {
        let text = statement::query(sql, table, dialect)?;
        Ok(Self { inner: Arc::new(Inner { sql: String::from(sql), text }) })
    }

    /// The SQL source of the query.
    #[must_use]
    pub fn sql(&self) -> &str {
        &self.inner.sql
    }

    /// The columns that the query reads, in `WHERE` or elsewhere.
    pub fn inputs(&self) -> impl Iterator<Item = &Name> {
        self.inner.text.columns.iter()
    }

    /// The columns of the result, in the order of the text; none for `*`, which selects all.
    pub fn outputs(&self) -> impl Iterator<Item = &Name> {
        self.inner.text.outputs.iter().flatten().map(|output| &output.name)
    }

    /// Runs the query over hosts' rows, with a total budget of `steps` evaluation steps.
    #[must_use]
    pub fn select<'a>(&self, rows: impl IntoIterator<Item = &'a Row>, steps: u32) -> Selection {
        let mut selection = Selection::default();
        for (position, row) in rows.into_iter().enumerate() {
            // Each row costs a step, even if the query has no condition.
            let Some(mut left) = (steps - selection.steps).checked_sub(1) else {
                selection.is_cut = true;
                break;
            };
            let matches = metered(&mut left, |meter| self.is_match(row, meter));
            if matches == Ok(true) {
                let key = metered(&mut left, |meter| self.key(row, meter));
                let projected = metered(&mut left, |meter| self.project_metered(row, meter));
                selection.found.push((position, key, projected));
            }
            selection.steps = steps - left;
            selection.is_cut |= matches.is_err();
        }
        selection
    }

    /// Whether `WHERE` is true for a host's row. A row that takes too many steps does not match.
    #[must_use]
    pub fn matches(&self, row: &Row) -> bool {
        self.is_match(row, &mut Meter::new(ROW_BUDGET)) == Ok(true)
    }

    fn is_match(&self, row: &Row, meter: &mut Meter) -> Result<bool, EvalError> {
        let Some(filter) = &self.inner.text.filter else { return Ok(true) };
        let cells = self.cells(row);
        Ok(filter.truth(Frame::of_row(&cells, self.inner.text.dialect), meter)? == Some(true))
    }

    /// Evaluates the `SELECT` list on a host's row. Columns that exceed the step or byte budget are
    /// omitted.
    #[must_use]
    pub fn project(&self, row: &Row) -> Row {
        self.project_metered(row, &mut Meter::new(ROW_BUDGET))
    }

    fn project_metered(&self, row: &Row, meter: &mut Meter) -> Row {
        let Some(outputs) = &self.inner.text.outputs else { return row.clone() };
        let cells = self.cells(row);
        let mut bytes_left = (ROW_BUDGET.output_bytes as usize).saturating_sub(1);
        let mut projected = RowBuilder::default();
        for (index, output) in outputs.iter().enumerate() {
            let share = meter.share(outputs.len() - index);
            let mut left = share;
            let value = self.evaluated(&output.expr, &cells, &mut left);
            meter.settle(share, left);
            let Ok(value) = value else { continue };
            let needed = 1 + output.name.as_str().len() + value.encoded_bytes();
            if value.depth() > LIST_DEPTH_MAX || needed > bytes_left {
                continue;
            }
            bytes_left -= needed;
            projected.set(output.name.clone(), value);
        }
        projected.build()
    }

    /// A host's sort key for `ORDER BY`: a list, which hosts send along with their columns.
    #[must_use]
    pub fn sort_key(&self, row: &Row) -> Value {
        self.key(row, &mut Meter::new(ROW_BUDGET))
    }

    fn key(&self, row: &Row, meter: &mut Meter) -> Value {
        let cells = self.cells(row);
        let key = |SortKey { expr, .. }: &SortKey| {
            let key = self.evaluated(expr, &cells, meter).unwrap_or_default();
            if key.depth() < LIST_DEPTH_MAX { key } else { Value::Null }
        };
        Value::list(self.inner.text.order.iter().map(key).collect::<Vec<_>>())
    }

    /// Applies `ORDER BY` and `LIMIT` to the hosts' answers and their
    /// [`sort_key`](Self::sort_key)s. Rows that tie are ordered by content.
    #[must_use]
    pub fn finish(&self, answers: Vec<(Value, Row)>) -> Vec<Row> {
        self.leading(answers).into_iter().map(|(_, row)| row).collect()
    }

    /// Like [`finish`](Self::finish), but keeps the sort keys, so that the top rows of partial
    /// results can be merged into the overall top rows.
    #[must_use]
    pub fn leading(&self, mut answers: Vec<(Value, Row)>) -> Vec<(Value, Row)> {
        answers.sort_by(|(left, left_row), (right, right_row)| {
            self.compare_keys(left, right).then_with(|| left_row.iter().cmp(right_row.iter()))
        });
        answers.truncate(self.inner.text.limit.unwrap_or(usize::MAX));
        answers
    }

    /// Whether any host in a zone may match the query. Returns `false` only if the `known` ranges
    /// or the zone's summary row rule that out, using [`Function::bounds`]. The row must have been
    /// computed by `functions` without errors.
    #[must_use]
    pub fn may_match(&self, zone_row: &Row, functions: &[&Function], known: &[Range]) -> bool {
        let QueryText { filter: Some(filter), columns, dialect, .. } = &self.inner.text else {
            return true;
        };
        let knowledge = Knowledge::new(columns, zone_row, functions, known, *dialect);
        knowledge.outcomes(filter).can_be_true
    }

    fn cells<'a>(&self, row: &'a Row) -> Vec<Option<&'a Value>> {
        filter::cells(&self.inner.text.columns, row)
    }

    fn compare_keys(&self, left: &Value, right: &Value) -> Ordering {
        let key = |list: &Value, index: usize| {
            list.as_list().and_then(|keys| keys.get(index)).cloned().unwrap_or_default()
        };
        for (index, sort) in self.inner.text.order.iter().enumerate() {
            let (left, right) = (key(left, index), key(right, index));
            // An SQL client sorts the results of an expression as numbers, without spellings.
            let compare = match sort.expr {
                Expr::Column(_) => order::by_position_and_spelling,
                _ => order::by_position,
            };
            let ordering = match (left == Value::Null, right == Value::Null) {
                (false, false) if sort.is_descending => compare(&right, &left),
                (false, false) => compare(&left, &right),
                (left, right) if sort.has_nulls_first => right.cmp(&left),
                (left, right) => left.cmp(&right),
            };
            if ordering.is_ne() {
                return ordering;
            }
        }
        Ordering::Equal
    }

    fn evaluated(
        &self,
        expr: &Expr,
        cells: &[Option<&Value>],
        meter: &mut Meter,
    ) -> Result<Value, EvalError> {
        let frame = Frame::of_row(cells, self.inner.text.dialect);
        expr.evaluate(frame, meter).map(|value| value.into_owned())
    }
}

/// Runs `work` with the per-row evaluation budget, capped at `left` steps, and subtracts the steps
/// used from `left`.
fn metered<T>(left: &mut u32, work: impl FnOnce(&mut Meter) -> T) -> T {
    let steps = ROW_BUDGET.steps.min(*left);
    let mut meter = Meter::new(Budget { steps, ..ROW_BUDGET });
    let done = work(&mut meter);
    *left -= steps - meter.steps;
    done
}
