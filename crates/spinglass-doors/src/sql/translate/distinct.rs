//! Translates `DISTINCT ON`, which SQLite lacks, to a window function.
//!
//! `SELECT DISTINCT ON (zone) id FROM hosts ORDER BY zone, load` becomes:
//!
//! ```sql
//! SELECT pg_1 AS "id" FROM (
//!     WITH pg_all(pg_1, pg_2, pg_3, pg_4) AS (SELECT id, zone, zone, load FROM hosts)
//!     SELECT *, row_number() OVER (PARTITION BY pg_2 ORDER BY pg_3, pg_4) AS pg_rank FROM pg_all
//! ) WHERE pg_rank = 1 ORDER BY pg_3, pg_4
//! ```
//!
//! No expression is copied, so the output is linear in the input, also for nested queries.

use super::sets::{group, items};
use super::{NOT_CALLED, operand};
use crate::sql::error::PgError;
use crate::sql::infer;
use crate::sql::lexer::{Kind, Token, joined, quoted_name, tokens};

const SET_OPERATORS: [&str; 3] = ["union", "except", "intersect"];
const LIMITS: [&str; 4] = ["limit", "offset", "fetch", "for"];
const AFTER_COLUMNS: [&str; 5] = ["from", "where", "group", "having", "window"];
/// Maximum number of selected columns, keys or sort terms in a `DISTINCT ON` query. It bounds the
/// cost of resolving column names.
const TERMS_MAX: usize = 1000;

/// Rewrites each query with `DISTINCT ON`. The caller bounds the nesting of parentheses.
pub(in crate::sql) fn without_distinct_on(statement: &[Token]) -> Result<Vec<Token>, PgError> {
    if !statement.windows(4).any(|it| split_distinct_on(it).is_some()) {
        return Ok(statement.to_vec());
    }
    // Queries in parentheses are rewritten first.
    let (mut nested, mut rest) = (Vec::with_capacity(statement.len()), statement);
    while let Some((token, after)) = rest.split_first() {
        nested.push(token.clone());
        let inside = if token.kind == Kind::Open { group(rest).0 } else { &[] };
        nested.extend(without_distinct_on(inside)?);
        rest = after.get(inside.len()..).unwrap_or(&[]);
    }
    let is_compound = !split_before(&nested, &SET_OPERATORS).1.is_empty();
    let (mut out, mut rest) = (Vec::new(), nested.as_slice());
    while let Some((token, after)) = rest.split_first() {
        let Some((keys, query)) = split_distinct_on(rest) else {
            out.push(token.clone());
            rest = after;
            continue;
        };
        let (body, tail) = split_before(query, &[&SET_OPERATORS[..], &LIMITS, &["order"]].concat());
        let (order, tail) = match tail {
            // In a compound query, ORDER BY sorts the whole result.
            [order, by, terms @ ..] if order.is("order") && by.is("by") && !is_compound => {
                split_before(terms, &LIMITS)
            }
            _ => (&[][..], tail),
        };
        out.extend(rewrite(keys, body, order)?);
        rest = tail;
    }
    Ok(out)
}

/// Splits `SELECT DISTINCT ON (keys) rest` into the keys and the rest.
pub(in crate::sql) fn split_distinct_on(query: &[Token]) -> Option<(&[Token], &[Token])> {
    let [select, distinct, on, rest @ ..] = query else { return None };
    let begins = select.is("select") && distinct.is("distinct") && on.is("on");
    (begins && rest.first()?.text == "(").then(|| group(rest))
}

/// Splits a query's tokens before the first of `keywords` that begins a clause outside parentheses.
fn split_before<'a>(query: &'a [Token], keywords: &[&str]) -> (&'a [Token], &'a [Token]) {
    let (mut depth, mut continues) = (0_usize, false);
    let end = query.iter().position(|token| {
        let is_end = depth == 0 && !continues && keywords.iter().any(|it| token.is(it));
        depth += usize::from(token.kind == Kind::Open);
        depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
        continues =
            token.kind == Kind::Dot || ["as", "distinct", "within"].iter().any(|it| token.is(it));
        is_end
    });
    query.split_at(end.unwrap_or(query.len()))
}

fn rewrite(keys: &[Token], body: &[Token], order: &[Token]) -> Result<Vec<Token>, PgError> {
    let (list, source) = split_before(body, &AFTER_COLUMNS);
    if !split_before(body, &["select"]).1.is_empty() {
        return Err(PgError::new("42601", "syntax error at SELECT"));
    }
    let selected = terms(list)?;
    if selected.iter().any(|item| item.last().is_some_and(|it| it.is_operator("*"))) {
        return Err(PgError::new("0A000", "DISTINCT ON with * is not supported: list the columns"));
    }
    let names = selected.iter().map(|item| output_name(item)).collect();
    let mut columns = Projection { names, expressions: selected };
    let keys: Result<Vec<_>, _> = terms(keys)?.into_iter().map(|it| columns.resolve(it)).collect();
    let keys = keys?.join(", ");
    let mut order_by = String::new();
    for term in terms(order)? {
        let (expression, direction) = split_before(term, &["asc", "desc", "nulls"]);
        // The direction is written twice, so it must not hold a query.
        if direction.iter().any(|it| it.kind != Kind::Word) {
            return Err(PgError::new("42601", "syntax error after ASC, DESC or NULLS"));
        }
        order_by += if order_by.is_empty() { "ORDER BY " } else { ", " };
        order_by += &format!("{} {}", columns.resolve(expression)?, joined(direction));
    }
    let all: Vec<_> = (1..=columns.expressions.len()).map(|at| format!("pg_{at}")).collect();
    let outer = all.iter().zip(&columns.names);
    let outer: Vec<_> = outer.map(|(it, name)| format!("{it} AS {}", quoted_name(name))).collect();
    let (outer, all) = (outer.join(", "), all.join(", "));
    let mut out = tokens(&format!("SELECT {outer} FROM (WITH pg_all({all}) AS (SELECT"));
    out.extend(columns.expressions.join(&Token::new(Kind::Comma, ",")));
    out.extend_from_slice(source);
    out.extend(tokens(&format!(
        ") SELECT *, row_number() OVER (PARTITION BY {keys} {order_by}) AS pg_rank FROM pg_all) \
         WHERE pg_rank = 1 {order_by}"
    )));
    Ok(out)
}

fn terms(list: &[Token]) -> Result<Vec<&[Token]>, PgError> {
    let terms = if list.is_empty() { Vec::new() } else { items(list) };
    if terms.len() > TERMS_MAX {
        let text = format!("a list in a query with DISTINCT ON has at most {TERMS_MAX} entries");
        return Err(PgError::new("54000", &text));
    }
    Ok(terms)
}

/// Returns the name by which `DISTINCT ON` and `ORDER BY` can refer to a selected column, or
/// `?column?` for an expression such as `a + b`.
fn output_name(item: &[Token]) -> String {
    let before = item.get(..operand(item)).and_then(<[Token]>::last);
    let is_operation = before
        .filter(|it| !it.is("as") && !it.is_operator("::"))
        .is_some_and(|it| it.kind == Kind::Operator || NOT_CALLED.iter().any(|word| it.is(word)));
    if is_operation { "?column?".into() } else { infer::name(item) }
}

/// The columns of the subquery generated for `DISTINCT ON`: first the selected ones, with their
/// names, then the keys and sort terms.
struct Projection<'a> {
    names: Vec<String>,
    expressions: Vec<&'a [Token]>,
}

impl<'a> Projection<'a> {
    /// Resolves a `DISTINCT ON` key or sort term to a column of the inner query: a selected one, by
    /// position or name, or else a newly added one.
    fn resolve(&mut self, term: &'a [Token]) -> Result<String, PgError> {
        let selected = match term {
            [Token { kind: Kind::Number, text }] => {
                let position = text.parse().ok().filter(|it| (1..=self.names.len()).contains(it));
                let missing = || PgError::new("42P10", &format!("there is no column {text}"));
                Some(position.ok_or_else(missing)?)
            }
            [name] if name.is_name() => {
                let name = name.bare();
                self.names.iter().position(|it| *it == name).map(|at| at + 1)
            }
            _ => None,
        };
        if selected.is_none() {
            self.expressions.push(term);
        }
        Ok(format!("pg_{}", selected.unwrap_or(self.expressions.len())))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn distinct_on_rejects_a_subquery_after_asc_or_desc() {
        let sql = "SELECT DISTINCT ON (a) a ORDER BY a DESC (SELECT DISTINCT ON (a) a)";
        assert_eq!(without_distinct_on(&tokens(sql)).unwrap_err().code, "42601");
    }

    proptest! {
        #[test]
        fn the_distinct_on_rewrite_grows_at_most_linearly_with_its_input(
            sql in "(select distinct on \\(|(from|order by|desc|limit|union|end|[a1,.*()]) ){0,40}"
        ) {
            let input = tokens(&sql);
            let output = without_distinct_on(&input).unwrap_or_default();
            prop_assert!(output.len() <= 12 * input.len());
        }
    }
}
