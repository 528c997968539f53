//! Conditions on a single row, such as a message's headers.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::dialect::Dialect;
use crate::error::SqlError;
use crate::eval::Frame;
use crate::expr::Expr;
use crate::function::cell;
use crate::meter::{Meter, ROW_BUDGET};
use crate::row::{Name, Row};
use crate::statement;
use crate::value::Value;

/// A condition such as `price > 10 AND symbol LIKE 'I%'`, as it may follow `WHERE`. It is checked,
/// compiled, immutable, and cheap to clone.
#[derive(Debug, Clone)]
pub struct Filter {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    sql: String,
    condition: Condition,
}

/// A condition, and the columns to which it refers by index.
#[derive(Debug)]
pub(crate) struct Condition {
    pub(crate) columns: Vec<Name>,
    pub(crate) expr: Expr,
}

impl Filter {
    /// Parses and compiles an SQL condition of at most
    /// [`Function::SQL_BYTES_MAX`](crate::Function::SQL_BYTES_MAX) bytes.
    ///
    /// # Errors
    /// The condition is invalid. The error gives the position and the remedy.
    pub fn parse(sql: &str) -> Result<Self, SqlError> {
        let condition = statement::condition(sql)?;
        Ok(Self { inner: Arc::new(Inner { sql: String::from(sql), condition }) })
    }

    /// Returns the SQL source from which this filter was parsed.
    #[must_use]
    pub fn sql(&self) -> &str {
        &self.inner.sql
    }

    /// Whether the condition is true for a row. Missing attributes are null, as in SQL. A row that
    /// takes too many steps does not match.
    #[must_use]
    pub fn matches(&self, row: &Row) -> bool {
        let Condition { columns, expr } = &self.inner.condition;
        let cells = cells(columns, row);
        let frame = Frame::of_row(&cells, Dialect::Sqlite);
        expr.truth(frame, &mut Meter::new(ROW_BUDGET)) == Ok(Some(true))
    }
}

/// Looks up each of `columns` in `row`, with `None` for a missing value.
pub(crate) fn cells<'a>(columns: &[Name], row: &'a Row) -> Vec<Option<&'a Value>> {
    columns.iter().map(|name| cell(row, name, &mut 0)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{RowBuilder, SqlErrorKind};

    fn trade(symbol: &str, price: f64) -> Row {
        let name = |text| Name::new(text).unwrap();
        let row = RowBuilder::default().with(name("price"), Value::float(price));
        row.with(name("symbol"), Value::text(symbol)).build()
    }

    #[test]
    fn a_filter_matches_rows_like_a_where_clause() {
        let filter = Filter::parse("price > 10 AND symbol LIKE 'I%'").unwrap();
        assert_eq!(filter.sql(), "price > 10 AND symbol LIKE 'I%'");
        assert!(filter.matches(&trade("IBM", 12.5)));
        assert!(!filter.matches(&trade("IBM", 9.5)));
        assert!(!filter.matches(&trade("AT", 12.5)));
        assert!(!filter.matches(&Row::empty()), "what is absent is null");
        assert!(Filter::parse("price IS NULL").unwrap().matches(&Row::empty()));
    }

    #[test]
    fn an_invalid_condition_is_reported_with_its_position() {
        for (text, kind) in [
            ("", SqlErrorKind::Syntax),
            ("'text'", SqlErrorKind::Kind),
            ("price > ", SqlErrorKind::Syntax),
            ("price > 1 ORDER BY price", SqlErrorKind::Syntax),
            ("WHERE price > 1", SqlErrorKind::Syntax),
            ("MAX(price) > 1", SqlErrorKind::MisplacedAggregate),
        ] {
            let error = Filter::parse(text).unwrap_err();
            assert_eq!(error.kind, kind, "{text:?}: {error}");
        }
    }
}
