//! Shortens qualified names to the forms that SQLite accepts.
//!
//! | PostgreSQL | SQLite |
//! |---|---|
//! | `spinglass.public.hosts`, `spinglass.public.hosts.id` | `public.hosts`, `public.hosts.id` |
//! | `public.hosts.*` | `hosts.*` |
//!
//! The database may have any name, as it may at login: drivers repeat the one that the user typed.

use crate::sql::functions::SCHEMA;
use crate::sql::lexer::{Kind, Token};

/// Strips the database qualifier from all names in a SQL statement, and the schema qualifier from
/// `schema.table.*`.
pub(in crate::sql) fn without_database(statement: Vec<Token>) -> Vec<Token> {
    if !statement.windows(5).any(has_excess_qualifier) {
        return statement;
    }
    let (mut out, mut rest) = (Vec::<Token>::with_capacity(statement.len()), &*statement);
    while let Some((token, after)) = rest.split_first() {
        let begins_name = out.last().is_none_or(|it| it.kind != Kind::Dot);
        if begins_name && has_excess_qualifier(rest) {
            rest = after.get(1..).unwrap_or(&[]);
        } else {
            out.push(token.clone());
            rest = after;
        }
    }
    out
}

fn has_excess_qualifier(tokens: &[Token]) -> bool {
    let [first, dot, second, next_dot, third, ..] = tokens else { return false };
    let has_three_parts = first.is_name() && dot.kind == Kind::Dot && next_dot.kind == Kind::Dot;
    has_three_parts && is_schema(if third.is_operator("*") { first } else { second })
}

fn is_schema(token: &Token) -> bool {
    token.is_name() && [SCHEMA, "pg_catalog", "information_schema"].contains(&&*token.bare())
}
