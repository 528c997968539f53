//! The tables that a statement names, their columns, and columns that they lack.

use std::sync::Arc;

use pgwire::api::Type;

use crate::sql::changes::Own;
use crate::sql::infer;
use crate::sql::lexer::{Kind, Token};
use crate::sql::live::{Shape, Source};
use crate::sql::types::{Holds, typed};

/// Keywords that end a list of tables, or a table in the list.
const ENDS: [&str; 12] = [
    "where",
    "group",
    "order",
    "having",
    "limit",
    "union",
    "except",
    "intersect",
    "select",
    "on",
    "using",
    "offset",
];
/// Join keywords, which must not be mistaken for the alias of the preceding table.
const BETWEEN: [&str; 8] = ["cross", "full", "inner", "join", "left", "natural", "outer", "right"];

/// A table that a statement names, and its alias.
#[derive(Debug, PartialEq, Eq)]
struct Named {
    table: String,
    alias: String,
}

/// The names and types of the columns that a SQL statement can refer to.
#[derive(Debug, Default)]
pub(in crate::sql) struct Columns(Vec<(String, Type)>);

impl Columns {
    /// Collects the columns of the statement's tables and subqueries. A column's type is unknown if
    /// tables disagree on it.
    pub(super) fn of(statement: &[Token], shapes: &[Shape]) -> Self {
        let named = tables(statement);
        let named = shapes.iter().filter(|shape| named.iter().any(|it| it.table == shape.name));
        let mut columns: Vec<(String, Type)> = Vec::new();
        for (name, holds) in named.flat_map(|shape| &shape.columns) {
            let of = typed(holds.declared()).unwrap_or(Type::UNKNOWN);
            match columns.iter_mut().find(|(known, _)| known == name) {
                Some((_, known)) if *known != of => *known = Type::UNKNOWN,
                Some(_) => {}
                None => columns.push((name.clone(), of)),
            }
        }
        let mut columns = Self(columns);
        let mut made = infer::made(statement, &|name| columns.get(name));
        made.extend(series(statement, &|name| columns.get(name)));
        let new = made.into_iter().filter(|(name, _)| columns.get(name).is_none());
        let new: Vec<_> = new.collect();
        columns.0.extend(new);
        columns
    }

    pub(in crate::sql) fn get(&self, name: &str) -> Option<Type> {
        let found = self.0.iter().find(|(known, _)| known == name);
        found.map(|(_, of)| of.clone()).filter(|of| *of != Type::UNKNOWN)
    }
}

/// Maps `column`, from SQLite's "no such column" error, to the name of the row attribute that it
/// refers to. Returns `None` if it belongs to a subquery, or to a table with fixed columns.
pub(super) fn attribute(column: &str, statement: &[Token], shapes: &[Shape]) -> Option<String> {
    let named = tables(statement);
    let has_attributes = |named: &Named| {
        let shape = shapes.iter().find(|shape| shape.name == named.table);
        shape.is_some_and(|shape| shape.source.has_attributes())
    };
    // A name may contain points, so the part before the last point is not always a table.
    let is_whole = statement.iter().any(|token| token.is_name() && said(token, column));
    if is_whole {
        return named.iter().any(has_attributes).then(|| column.to_ascii_lowercase());
    }
    let (table, name) = statement.windows(3).find_map(|three| match three {
        [table, point, name] if point.kind == Kind::Dot => {
            let (table, name) = (table.bare(), name.bare());
            column
                .to_ascii_lowercase()
                .ends_with(&format!("{table}.{name}"))
                .then_some((table, name))
        }
        _ => None,
    })?;
    let table = named.iter().find(|it| it.alias == table)?;
    has_attributes(table).then(|| name.to_ascii_lowercase())
}

/// Returns the shared table definitions with extra columns for one statement: the `missing`
/// attributes that it names, and those that its transaction has set in the agent's own row.
pub(super) fn widened(
    shapes: &Arc<Vec<Shape>>,
    statement: &[Token],
    missing: &[String],
    own: &Own,
) -> Arc<Vec<Shape>> {
    if missing.is_empty() && own.is_empty() {
        return Arc::clone(shapes);
    }
    let named = tables(statement);
    let set = own.iter().filter_map(|(name, value)| Some((name, Holds::of(value)?)));
    let set: Vec<(&String, Holds)> = set.collect();
    let mut wide: Vec<Shape> = shapes.to_vec();
    let of_rows = |shape: &&mut Shape| shape.source.has_attributes();
    for shape in wide.iter_mut().filter(of_rows) {
        let is_named = named.iter().any(|it| it.table == shape.name);
        let is_own = shape.source == Source::Own;
        let set = set.iter().copied().filter(|_| is_own);
        let missing = missing.iter().map(|name| (name, Holds::Any)).filter(|_| is_named);
        for (name, holds) in set.chain(missing) {
            if shape.columns.iter().all(|(known, _)| !known.eq_ignore_ascii_case(name)) {
                shape.columns.push((name.clone(), holds));
            }
        }
    }
    if wide == **shapes { Arc::clone(shapes) } else { Arc::new(wide) }
}

/// The columns that `generate_series` produces, such as `n` in `generate_series(1, 3) AS s(n)`,
/// with their types: numbers or times.
fn series(
    statement: &[Token],
    columns: &infer::Columns<'_>,
) -> impl Iterator<Item = (String, Type)> {
    let calls = statement.iter().enumerate().filter(|(_, token)| token.is("generate_series"));
    calls.flat_map(|(at, function)| {
        let after = statement.get(at + 1..).unwrap_or(&[]);
        let mut depth = 0_usize;
        let end = after.iter().position(|token| {
            depth += usize::from(token.kind == Kind::Open);
            depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
            depth == 0
        });
        let start = infer::operand_after(after, 1);
        let is_time = infer::of_expression(start, columns).is_some_and(|it| infer::is_moment(&it));
        let of = if is_time { Type::TIMESTAMPTZ } else { Type::INT8 };
        let mut names = after.iter().skip(end.map_or(after.len(), |end| end + 1));
        let mut name = names.next();
        if name.is_some_and(|it| it.is("as")) {
            name = names.next();
        }
        if names.next().is_some_and(|it| it.text == "(") {
            name = names.next();
        }
        let name = name.filter(|it| it.is_name()).unwrap_or(function);
        [(name.bare(), of.clone()), ("value".to_owned(), of)]
    })
}

fn said(token: &Token, column: &str) -> bool {
    token.bare().eq_ignore_ascii_case(column)
}

/// The tables after FROM and JOIN, in all queries of a statement.
fn tables(statement: &[Token]) -> Vec<Named> {
    let mut tables = Vec::new();
    let (mut is_list, mut rest) = (false, statement);
    while let Some((token, after)) = rest.split_first() {
        rest = after;
        if token.is("from") || token.is("join") {
            is_list = true;
        } else if ENDS.iter().any(|it| token.is(it)) {
            is_list = false;
        }
        let begins = token.is("from") || token.is("join") || is_list && token.kind == Kind::Comma;
        let Some(mut table) = rest.first().filter(|it| begins && it.is_name()) else { continue };
        rest = rest.get(1..).unwrap_or(&[]);
        while let [point, name, more @ ..] = rest
            && point.kind == Kind::Dot
        {
            (table, rest) = (name, more);
        }
        let after_as = match rest {
            [word, more @ ..] if word.is("as") => more,
            _ => rest,
        };
        let is_alias =
            |it: &&Token| it.is_name() && !ENDS.iter().chain(&BETWEEN).any(|word| it.is(word));
        let alias = after_as.first().filter(is_alias).unwrap_or(table);
        tables.push(Named { table: table.bare(), alias: alias.bare() });
    }
    tables
}

#[cfg(test)]
mod tests {
    use spinglass::Value;

    use super::super::super::lexer::tokens;
    use super::*;

    fn shapes() -> Vec<Shape> {
        let column = |name: &str, holds| (name.to_owned(), holds);
        let shape = |name: &str, source, columns| Shape { name: name.into(), source, columns };
        vec![
            shape(
                "hosts",
                Source::Hosts,
                vec![column("id", Holds::Text), column("at", Holds::Int)],
            ),
            shape("events", Source::Events, vec![column("at", Holds::Time)]),
        ]
    }

    #[test]
    fn column_types_come_from_the_tables_in_the_from_clause() {
        let of = |sql: &str, name: &str| Columns::of(&tokens(sql), &shapes()).get(name);
        assert_eq!(of("SELECT 1 FROM events", "at"), Some(Type::TIMESTAMPTZ));
        assert_eq!(of("SELECT 1 FROM public.hosts h", "at"), Some(Type::INT8));
        assert_eq!(of("SELECT 1 FROM hosts, events", "at"), None);
        assert_eq!(of("SELECT 1 FROM hosts", "kind"), None);
        let made = "SELECT t FROM (SELECT max(at) AS t FROM events) q";
        assert_eq!(of(made, "t"), Some(Type::TIMESTAMPTZ));
        assert_eq!(of("SELECT n FROM generate_series(1, f(2)) AS s(n)", "n"), Some(Type::INT8));
        let times = "SELECT t FROM generate_series(now(), now(), '1 hour') AS t";
        assert_eq!(of(times, "t"), Some(Type::TIMESTAMPTZ));
    }

    #[test]
    fn unknown_attributes_named_in_a_sql_statement_become_columns_for_that_statement() {
        let own_row = Shape { name: "self".into(), source: Source::Own, columns: Vec::new() };
        let shapes = Arc::new([shapes(), vec![own_row]].concat());
        let columns = |sql: &str, missing: &[String], own: &Own| {
            let wide = widened(&shapes, &tokens(sql), missing, own);
            let names = |shape: &Shape| -> Vec<String> {
                shape.columns.iter().map(|(name, _)| name.clone()).collect()
            };
            wide.iter().map(|shape| names(shape).join(" ")).collect::<Vec<_>>()
        };
        let rack = ["rack".to_owned()];
        let none = Own::new();
        assert_eq!(columns("SELECT rack FROM hosts", &rack, &none), ["id at rack", "at", ""]);
        assert_eq!(columns("SELECT rack FROM self s", &rack, &none), ["id at", "at", "rack"]);
        assert_eq!(columns("SELECT rack FROM events", &rack, &none), ["id at", "at", ""]);
        let own = Own::from([("rack".into(), Value::Int(7)), ("gone".into(), Value::Null)]);
        assert_eq!(columns("SELECT * FROM self", &rack, &own), ["id at", "at", "rack"]);
        let same = widened(&shapes, &tokens("SELECT 1 FROM hosts"), &["id".into()], &none);
        assert!(Arc::ptr_eq(&same, &shapes), "nothing is missing");
    }

    #[test]
    fn unknown_columns_count_as_attributes_only_in_tables_of_agents_and_zones() {
        let of = |sql: &str, column: &str| attribute(column, &tokens(sql), &shapes());
        assert_eq!(of("SELECT 1 FROM hosts WHERE \"Rack\" = 1", "Rack").unwrap(), "rack");
        assert_eq!(of("SELECT h.rack FROM hosts AS h", "h.rack").unwrap(), "rack");
        assert_eq!(of("SELECT \"disk.free\" FROM hosts", "disk.free").unwrap(), "disk.free");
        assert_eq!(of("SELECT rack FROM events", "rack"), None);
        assert_eq!(of("SELECT e.rack FROM hosts h JOIN events e ON h.id = 'a'", "e.rack"), None);
        assert_eq!(of("SELECT q.rack FROM (SELECT 1 FROM hosts) q", "q.rack"), None);
    }
}
