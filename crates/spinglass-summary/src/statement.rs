//! Parses `SELECT` and its clauses, and explains which SQL is not supported.
//!
//! ```text
//! function  SELECT aggregates AS name, ..  FROM zone   [WHERE condition] [GROUP BY expression]
//! query     SELECT * | expression AS name, ..  FROM hosts  [WHERE condition]
//!           [ORDER BY expression [DESC] [NULLS FIRST | LAST], ..] [LIMIT count]
//! filter    condition
//! ```

use alloc::format;
use alloc::vec::Vec;

use crate::aggregate::Aggregate;
use crate::dialect::Dialect;
use crate::error::{SqlError, SqlErrorKind};
use crate::expr::Expr;
use crate::filter::Condition;
use crate::parser::{Node, Parser, Scope};
use crate::row::Name;
use crate::value::Value;

/// The maximum number of result columns, and of `ORDER BY` expressions.
const OUTPUTS_MAX: usize = 32;

/// One column of the result.
#[derive(Debug, Clone)]
pub(crate) struct Output {
    pub(crate) name: Name,
    pub(crate) expr: Expr,
    /// The aggregates to which the expression refers by index.
    pub(crate) aggregates: Vec<Aggregate>,
    /// Whether the output is the `GROUP BY` expression itself.
    pub(crate) is_group: bool,
}

/// The compiled form of a summary function's SQL.
#[derive(Debug)]
pub(crate) struct FunctionText {
    pub(crate) columns: Vec<Name>,
    pub(crate) outputs: Vec<Output>,
    pub(crate) filter: Option<Expr>,
    pub(crate) group: Option<Expr>,
}

/// The compiled form of a query's SQL.
#[derive(Debug)]
pub(crate) struct QueryText {
    pub(crate) columns: Vec<Name>,
    /// The columns of the `SELECT` list; `None` for `SELECT *`.
    pub(crate) outputs: Option<Vec<Output>>,
    pub(crate) filter: Option<Expr>,
    pub(crate) order: Vec<SortKey>,
    pub(crate) limit: Option<usize>,
    pub(crate) dialect: Dialect,
}

/// One expression of `ORDER BY`.
#[derive(Debug)]
pub(crate) struct SortKey {
    pub(crate) expr: Expr,
    pub(crate) is_descending: bool,
    pub(crate) has_nulls_first: bool,
}

pub(crate) fn function(sql: &str) -> Result<FunctionText, SqlError> {
    let mut parser = Parser::new(sql)?;
    parser.select()?;
    if parser.is_symbol("*") {
        let message = "a summary makes one row of many: name what to make, as in MIN(load) AS load";
        return Err(parser.error(SqlErrorKind::BareColumn, parser.at(), message));
    }
    let (mut outputs, mut bare_columns) = (Vec::new(), Vec::new());
    loop {
        parser.bare = None;
        parser.scope = Scope::Output;
        let output = parser.output(&outputs)?;
        bare_columns.push(parser.bare.take());
        outputs.push(output);
        if !parser.take_symbol(",") {
            break;
        }
    }
    parser.from("zone")?;
    let filter = parser.filter()?;
    let group = if parser.take_word("GROUP") { Some(parser.group()?) } else { None };
    parser.end("a summary is one row")?;
    for (output, bare) in outputs.iter_mut().zip(bare_columns) {
        let Some((at, name)) = bare else { continue };
        output.is_group = group.as_ref() == Some(&output.expr);
        if !output.is_group {
            let message = format!(
                "{name} stands outside of an aggregate, and a zone has many rows: \
                 write MIN({name}), MAX({name}), FIRST(1, {name}) .."
            );
            return Err(parser.error(SqlErrorKind::BareColumn, at, message));
        }
    }
    Ok(FunctionText { columns: parser.columns, outputs, filter, group })
}

pub(crate) fn query(sql: &str, table: &str, dialect: Dialect) -> Result<QueryText, SqlError> {
    let mut parser = Parser::new(sql)?;
    parser.dialect = dialect;
    parser.select()?;
    let outputs = if parser.take_symbol("*") {
        None
    } else {
        let mut outputs = Vec::new();
        loop {
            parser.scope = Scope::Row("a query");
            let output = parser.output(&outputs)?;
            outputs.push(output);
            if !parser.take_symbol(",") {
                break Some(outputs);
            }
        }
    };
    parser.from(table)?;
    let filter = parser.filter()?;
    let order = if parser.take_word("ORDER") {
        parser.order(outputs.as_deref().unwrap_or_default())?
    } else {
        Vec::new()
    };
    let limit = if parser.take_word("LIMIT") { Some(parser.limit()?) } else { None };
    parser.end(&format!("a query lists {table}"))?;
    Ok(QueryText { columns: parser.columns, outputs, filter, order, limit, dialect })
}

pub(crate) fn condition(sql: &str) -> Result<Condition, SqlError> {
    let mut parser = Parser::new(sql)?;
    parser.scope = Scope::Row("a filter");
    if parser.is_word("WHERE") || parser.is_word("SELECT") {
        let message = "a filter is the condition after WHERE, such as price > 10";
        return Err(parser.error(SqlErrorKind::Syntax, parser.at(), message));
    }
    let expr = parser.condition("a filter")?.expr;
    if !parser.is_end() {
        return Err(parser.expected("AND, OR or the end"));
    }
    Ok(Condition { columns: parser.columns, expr })
}

impl Parser<'_> {
    fn select(&mut self) -> Result<(), SqlError> {
        if self.is_word("WITH") {
            return Err(self.unsupported("common table expressions (WITH) are not supported"));
        }
        if !self.take_word("SELECT") {
            let message = "a summary or query begins with SELECT: nothing else is understood";
            return Err(self.error(SqlErrorKind::Syntax, self.at(), message));
        }
        if self.is_word("DISTINCT") || self.is_word("ALL") && !self.is_symbol_next("(") {
            return Err(self.unsupported("SELECT DISTINCT is not supported: use UNION(x)"));
        }
        Ok(())
    }

    fn unsupported(&self, message: &str) -> SqlError {
        let message = format!("a summary reads the zone's rows only: {message}");
        self.error(SqlErrorKind::Unsupported, self.at(), message)
    }

    /// Parses one item of the `SELECT` list: an expression and its name, which must differ from
    /// those of `others`.
    fn output(&mut self, others: &[Output]) -> Result<Output, SqlError> {
        if others.len() == OUTPUTS_MAX {
            let message = format!("more than {OUTPUTS_MAX} columns: split them over functions");
            return Err(self.error(SqlErrorKind::TooLarge, self.at(), message));
        }
        let Node { expr, at, .. } = self.expression()?;
        let aggregates = core::mem::take(&mut self.aggregates);
        let (name, at) = if self.take_word("AS") {
            self.name("a name")?
        } else {
            let name = match &expr {
                Expr::Column(slot) => self.columns.get(*slot).cloned(),
                _ => None,
            };
            let is_over = self.is_symbol(",") || self.is_word("FROM") || self.is_end();
            if !is_over {
                return Err(self.expected("AS and a name, a comma, or FROM"));
            }
            let name = name.ok_or_else(|| {
                let message = "this column needs a name: add AS and the name";
                self.error(SqlErrorKind::MissingName, at, message)
            })?;
            (name, at)
        };
        if others.iter().any(|other| other.name == name) {
            let message = format!("two columns are called {name}: rename one");
            return Err(self.error(SqlErrorKind::DuplicateOutput, at, message));
        }
        Ok(Output { name, expr, aggregates, is_group: false })
    }

    /// Parses the `FROM` clause, which must name only `table`.
    fn from(&mut self, table: &str) -> Result<(), SqlError> {
        const JOINS: [&str; 8] =
            ["JOIN", "CROSS", "INNER", "LEFT", "RIGHT", "FULL", "NATURAL", "OUTER"];
        if !self.take_word("FROM") {
            return Err(self.expected(&format!("FROM {table}")));
        }
        if self.is_symbol("(") {
            return Err(self.unsupported("subqueries are not supported"));
        }
        let at = self.at();
        let (name, _) = self.name(table)?;
        if name.as_str() != table {
            let message = format!("there is one table here: write FROM {table}");
            return Err(self.error(SqlErrorKind::Unsupported, at, message));
        }
        if self.is_symbol(",") || JOINS.iter().any(|join| self.is_word(join)) {
            return Err(self.unsupported("joins are not supported"));
        }
        Ok(())
    }

    fn filter(&mut self) -> Result<Option<Expr>, SqlError> {
        if !self.take_word("WHERE") {
            return Ok(None);
        }
        self.scope = Scope::Row("WHERE");
        Ok(Some(self.condition("WHERE")?.expr))
    }

    fn group(&mut self) -> Result<Expr, SqlError> {
        self.expect_word("BY")?;
        self.scope = Scope::Row("GROUP BY");
        let group = self.expression()?.expr;
        if self.is_symbol(",") {
            let message = "GROUP BY takes one expression: join several with ||, or make a list \
                           of them, [a, b]";
            return Err(self.error(SqlErrorKind::Unsupported, self.at(), message));
        }
        Ok(group)
    }

    /// Parses the rest of `ORDER BY`. The name or position of an output stands for that output.
    fn order(&mut self, outputs: &[Output]) -> Result<Vec<SortKey>, SqlError> {
        self.expect_word("BY")?;
        self.scope = Scope::Row("ORDER BY");
        let mut order = Vec::new();
        loop {
            if order.len() == OUTPUTS_MAX {
                let message = format!("ORDER BY takes at most {OUTPUTS_MAX} expressions");
                return Err(self.error(SqlErrorKind::TooLarge, self.at(), message));
            }
            let Node { mut expr, at, .. } = self.expression()?;
            if let Expr::Column(slot) = &expr {
                let name = self.columns.get(*slot);
                if let Some(output) = outputs.iter().find(|output| Some(&output.name) == name) {
                    expr = output.expr.clone();
                }
            } else if let (Expr::Literal(position), Dialect::Postgres) = (&expr, self.dialect) {
                let index =
                    position.as_int().and_then(|it| usize::try_from(it).ok()?.checked_sub(1));
                let Some(output) = index.and_then(|it| outputs.get(it)) else {
                    let message = "a constant in ORDER BY must be the position of a column that \
                                   SELECT names, counted from 1";
                    return Err(self.error(SqlErrorKind::Arguments, at, message));
                };
                expr = output.expr.clone();
            }
            let is_descending = self.take_word("DESC");
            if !is_descending {
                self.take_word("ASC");
            }
            let mut has_nulls_first = is_descending == (self.dialect == Dialect::Postgres);
            if self.take_word("NULLS") {
                has_nulls_first = self.take_word("FIRST");
                if !has_nulls_first && !self.take_word("LAST") {
                    return Err(self.expected("FIRST or LAST"));
                }
            }
            order.push(SortKey { expr, is_descending, has_nulls_first });
            if !self.take_symbol(",") {
                return Ok(order);
            }
        }
    }

    fn limit(&mut self) -> Result<usize, SqlError> {
        let node = self.expression()?;
        let limit = match node.expr {
            Expr::Literal(Value::Int(limit)) => usize::try_from(limit).ok(),
            _ => None,
        };
        limit.ok_or_else(|| {
            let message = "LIMIT takes a whole number";
            self.error(SqlErrorKind::Arguments, node.at, message)
        })
    }

    /// Checks that the statement ends here, after at most one semicolon, and explains any
    /// unsupported trailing clause.
    fn end(&mut self, what: &str) -> Result<(), SqlError> {
        if self.take_symbol(";") && !self.is_end() {
            let message = "a text holds one SELECT: install the others on their own";
            return Err(self.error(SqlErrorKind::Unsupported, self.at(), message));
        }
        if self.is_end() {
            return Ok(());
        }
        let is = |words: &[&str]| words.iter().any(|word| self.is_word(word));
        let message = if is(&["UNION", "EXCEPT", "INTERSECT"]) {
            format!("{what}: set operations are not supported")
        } else if is(&["HAVING"]) {
            format!("{what}: HAVING is not supported; WHERE filters rows")
        } else if is(&["GROUP"]) {
            format!("{what}: it has no groups")
        } else if is(&["OFFSET"]) {
            format!("{what}: OFFSET is not supported")
        } else if is(&["ORDER", "LIMIT"]) {
            format!("{what}: ORDER BY and LIMIT are not allowed here; use FIRST(3, x ORDER BY y)")
        } else if is(&["WINDOW"]) {
            format!("{what}: windows are not supported")
        } else {
            return Err(self.expected("the end, or WHERE or another clause,"));
        };
        Err(self.error(SqlErrorKind::Unsupported, self.at(), message))
    }
}
