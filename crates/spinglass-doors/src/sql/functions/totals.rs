//! `sum` and `avg` of intervals.

use rusqlite::functions::{Aggregate, Context, FunctionFlags};
use rusqlite::{Connection, Result};

use super::super::types::Span;
use super::{text, user};

/// Computes the sum of intervals, or their mean.
#[derive(Debug, Clone, Copy)]
struct Total {
    is_mean: bool,
}

/// Registers the interval aggregates `pg_sum` and `pg_avg`, which only the translation from
/// PostgreSQL to SQLite calls.
pub(super) fn load(connection: &Connection, flags: FunctionFlags) -> Result<()> {
    connection.create_aggregate_function("pg_sum", 1, flags, Total { is_mean: false })?;
    connection.create_aggregate_function("pg_avg", 1, flags, Total { is_mean: true })
}

/// The intervals that an aggregate has seen.
#[derive(Default)]
struct Seen {
    sum: Span,
    count: u32,
}

impl Aggregate<Seen, Option<String>> for Total {
    fn init(&self, _: &mut Context<'_>) -> Result<Seen> {
        Ok(Seen::default())
    }

    fn step(&self, context: &mut Context<'_>, seen: &mut Seen) -> Result<()> {
        let Some(text) = text(context, 0) else { return Ok(()) };
        let next = Span::parse(&text).and_then(|span| seen.sum.plus(span));
        seen.sum = next.ok_or_else(|| user("interval out of range"))?;
        seen.count = seen.count.saturating_add(1);
        Ok(())
    }

    fn finalize(&self, _: &mut Context<'_>, total: Option<Seen>) -> Result<Option<String>> {
        let Some(Seen { sum, count }) = total.filter(|it| it.count > 0) else { return Ok(None) };
        let total = if self.is_mean { sum.times(1.0 / f64::from(count)) } else { Some(sum) };
        Ok(total.map(|span| span.to_string()))
    }
}
