//! Statements that change the table `kv`, the keys of the fleet's store: each becomes a query for
//! the rows that it is about, and a description of what to do with them.

use std::sync::Arc;

use super::error::PgError;
use super::infer::quoted_literal;
use super::lexer::{Kind, Token};

/// The name of the store's SQL table.
pub(super) const TABLE: &str = "kv";
/// The columns of `kv` that a statement may set.
const SETTABLE: [&str; 3] = ["key", "value", "ttl"];

/// A parsed `INSERT`, `UPDATE` or `DELETE` on the `kv` table.
#[derive(Debug, Clone)]
pub(super) struct Keys {
    pub(super) change: KeysChange,
    /// The query for the rows that the statement changes.
    pub(super) rows: Arc<Vec<Token>>,
}

/// The kind of write to the `kv` table, which determines how the rows of its query are interpreted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum KeysChange {
    /// An `INSERT`: each row of the query is a new entry, with values for `columns`.
    Insert { columns: Vec<String>, clash: Clash },
    /// An `UPDATE`: each row of the query holds a key, its current revision, the new value and the
    /// TTL.
    Update,
    /// A `DELETE`: each row of the query holds a key to delete and its current revision.
    Delete,
}

/// The `ON CONFLICT` action of an `INSERT` whose key already exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Clash {
    Fails,
    IsLeftOut,
    /// The key gets the new value and the new TTL.
    IsReplaced,
    /// The key gets the new value, and keeps its TTL.
    KeepsTtl,
}

/// A parser for the part of an `INSERT`, `UPDATE` or `DELETE` that follows the table name.
type Read = fn(&[Token]) -> Result<Keys, PgError>;

/// Parses an `INSERT`, `UPDATE` or `DELETE` on the `kv` table. Returns `None` for any other
/// statement.
pub(super) fn read(tokens: &[Token]) -> Option<Result<Keys, PgError>> {
    let word = |at: usize, word: &str| tokens.get(at).is_some_and(|token| token.is(word));
    let (start, read) = match () {
        () if word(0, "insert") && word(1, "into") => (2, insert as Read),
        () if word(0, "delete") && word(1, "from") => (2, delete as Read),
        () if word(0, "update") => (1, update as Read),
        () => return None,
    };
    let rest = tokens.get(start..)?;
    let rest = match rest {
        [schema, dot, ..] if dot.kind == Kind::Dot && schema.bare() == "public" => rest.get(2..)?,
        _ => rest,
    };
    let (table, rest) = rest.split_first()?;
    let is_it = table.is_name() && table.bare() == TABLE;
    is_it.then(|| {
        if rest.iter().any(|token| token.is("returning")) {
            return Err(refused("this table does not support RETURNING"));
        }
        read(rest)
    })
}

fn refused(text: &str) -> PgError {
    let hint = "INSERT INTO kv VALUES ('a', '1') ON CONFLICT (key) DO UPDATE SET value = \
                excluded.value; UPDATE kv SET value = '2' WHERE key = 'a'; DELETE FROM kv WHERE ..";
    PgError::new("0A000", text).with_hint(hint)
}

/// Parses the tokens after `INSERT INTO kv`: `[(column, ..)] {VALUES .. | SELECT ..} [ON CONFLICT
/// [(key)] DO ..]`.
fn insert(mut rest: &[Token]) -> Result<Keys, PgError> {
    let mut columns = Vec::new();
    if let [open, names @ ..] = rest
        && open.kind == Kind::Open
        && !names.first().is_some_and(|name| name.is("select") || name.is("values"))
    {
        let end = names.iter().position(|token| token.kind == Kind::Close);
        let end = end.ok_or_else(|| refused("the list of columns does not end"))?;
        let (names, more) = names.split_at(end);
        columns = names.iter().filter(|token| token.is_name()).map(Token::bare).collect();
        rest = more.get(1..).unwrap_or_default();
    }
    if let Some(other) = columns.iter().find(|name| !SETTABLE.contains(&name.as_str())) {
        return Err(refused(&format!("the store itself fills in {other}")));
    }
    let conflict = rest.windows(2).position(|pair| match pair {
        [on, conflict] => on.is("on") && conflict.is("conflict"),
        _ => false,
    });
    let (rows, conflict) = rest.split_at(conflict.unwrap_or(rest.len()));
    let clash = clash(conflict.get(2..).unwrap_or_default())?;
    if rows.is_empty() {
        return Err(refused("INSERT needs VALUES or a query"));
    }
    let value_at =
        if columns.is_empty() { Some(1) } else { columns.iter().position(|it| it == "value") };
    let rows = Arc::new(with_quoted_values(rows, value_at));
    Ok(Keys { change: KeysChange::Insert { columns, clash }, rows })
}

/// Quotes the numbers and truth values in one column of `VALUES`, so that they keep their spelling.
fn with_quoted_values(rows: &[Token], column: Option<usize>) -> Vec<Token> {
    let column = column.filter(|_| rows.first().is_some_and(|it| it.is("values")));
    let mut out: Vec<Token> = Vec::with_capacity(rows.len());
    let (mut depth, mut position, mut start) = (0_usize, 0, 0);
    for token in rows {
        if depth == 1 && matches!(token.kind, Kind::Comma | Kind::Close) {
            if column == Some(position)
                && let Some(text) = quoted_literal(&out[start..])
            {
                out.splice(start.., [text]);
            }
            (position, start) = (position + 1, out.len() + 1);
        } else if depth == 0 && token.kind == Kind::Open {
            (position, start) = (0, out.len() + 1);
        }
        depth += usize::from(token.kind == Kind::Open);
        depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
        out.push(token.clone());
    }
    out
}

/// Reads the words after `ON CONFLICT`.
fn clash(tokens: &[Token]) -> Result<Clash, PgError> {
    let words: Vec<String> = tokens.iter().map(Token::bare).collect();
    let words = words.join(" ");
    match words.strip_prefix("( key ) ").unwrap_or(&words) {
        "" => Ok(Clash::Fails),
        "do nothing" => Ok(Clash::IsLeftOut),
        "do update set value = excluded . value" => Ok(Clash::KeepsTtl),
        "do update set value = excluded . value , ttl = excluded . ttl" => Ok(Clash::IsReplaced),
        _ => Err(refused("ON CONFLICT does nothing here, or takes the new value")),
    }
}

/// Parses the tokens after `UPDATE kv`: `SET value = .. [, ttl = ..] [WHERE ..]`.
fn update(rest: &[Token]) -> Result<Keys, PgError> {
    let mut rest = match rest {
        [set, rest @ ..] if set.is("set") => rest,
        _ => return Err(refused("kv can't have an alias here")),
    };
    let (mut value, mut ttl) = (Vec::new(), vec![Token::word("ttl")]);
    loop {
        let [name, equals, more @ ..] = rest else {
            return Err(refused("SET needs a name and a value"));
        };
        let mut depth = 0_usize;
        let end = more.iter().position(|token| {
            depth += usize::from(token.kind == Kind::Open);
            depth = depth.saturating_sub(usize::from(token.kind == Kind::Close));
            depth == 0 && (token.kind == Kind::Comma || token.is("where"))
        });
        let (assigned, after) = more.split_at(end.unwrap_or(more.len()));
        if !equals.is_operator("=") || assigned.is_empty() {
            return Err(refused("SET needs a name and a value"));
        }
        match name.bare().as_str() {
            "value" => {
                value = quoted_literal(assigned).map_or_else(|| assigned.to_vec(), |it| vec![it]);
            }
            "ttl" => ttl = assigned.to_vec(),
            other => return Err(refused(&format!("{other} can't be set"))),
        }
        rest = after;
        match rest.split_first() {
            Some((comma, more)) if comma.kind == Kind::Comma => rest = more,
            _ => break,
        }
    }
    if value.is_empty() {
        return Err(refused("ttl is set together with value: it begins with the new value"));
    }
    let comma = || Token::new(Kind::Comma, ",");
    let assigned = [value, vec![comma()], ttl].concat();
    let mut rows = query(&[comma()]);
    rows.extend(assigned);
    rows.extend([Token::word("FROM"), Token::word(TABLE)]);
    rows.extend(rest.iter().cloned());
    Ok(Keys { change: KeysChange::Update, rows: Arc::new(rows) })
}

/// Parses the optional `WHERE` clause after `DELETE FROM kv`.
fn delete(rest: &[Token]) -> Result<Keys, PgError> {
    if rest.first().is_some_and(|token| !token.is("where")) {
        return Err(refused("kv can't have an alias here"));
    }
    let mut rows = query(&[Token::word("FROM"), Token::word(TABLE)]);
    rows.extend(rest.iter().cloned());
    Ok(Keys { change: KeysChange::Delete, rows: Arc::new(rows) })
}

/// Builds the tokens of `SELECT key, revision`, followed by `more`.
fn query(more: &[Token]) -> Vec<Token> {
    let (key, revision) = (Token::word("key"), Token::word("revision"));
    let start = [Token::word("SELECT"), key, Token::new(Kind::Comma, ","), revision];
    start.iter().chain(more).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::super::lexer::{joined, tokens};
    use super::*;

    fn keys(sql: &str) -> Keys {
        read(&tokens(sql)).unwrap_or_else(|| panic!("{sql}")).unwrap_or_else(|_| panic!("{sql}"))
    }

    #[test]
    fn kv_writes_are_rewritten_as_queries_for_the_affected_rows() {
        let insert = keys("INSERT INTO kv (key, value) VALUES ('a', 'b'), ('c', 'd')");
        assert_eq!(joined(&insert.rows), "VALUES ('a', 'b'), ('c', 'd')");
        let numbers = keys("INSERT INTO kv VALUES ('a', -1.10, 60), ('b', true, f(1, 2))");
        assert_eq!(joined(&numbers.rows), "VALUES ('a', '-1.10', 60), ('b', 'true', f (1, 2))");
        let columns = vec!["key".into(), "value".into()];
        assert_eq!(insert.change, KeysChange::Insert { columns, clash: Clash::Fails });
        for (end, clash) in [
            ("ON CONFLICT DO NOTHING", Clash::IsLeftOut),
            ("on conflict (key) do update set value = excluded.value", Clash::KeepsTtl),
            (
                "on conflict do update set value = excluded.value, ttl = excluded.ttl",
                Clash::IsReplaced,
            ),
        ] {
            let insert = keys(&format!("insert into public.\"kv\" select id, 1 from hosts {end}"));
            assert_eq!(joined(&insert.rows), "select id, 1 from hosts");
            assert_eq!(insert.change, KeysChange::Insert { columns: Vec::new(), clash });
        }
        let update = keys("UPDATE kv SET value = max(value, 'b'), ttl = 5 WHERE key LIKE 'a%'");
        let query = "SELECT key, revision, max (value, 'b'), 5 FROM kv WHERE key LIKE 'a%'";
        assert_eq!((joined(&update.rows).as_str(), update.change), (query, KeysChange::Update));
        let delete = keys("DELETE FROM kv WHERE key = $1");
        assert_eq!(joined(&delete.rows), "SELECT key, revision FROM kv WHERE key = $1");
    }

    #[test]
    fn the_kv_parser_rejects_unsupported_writes_and_ignores_other_tables() {
        for sql in [
            "UPDATE kv SET key = 'b'",
            "UPDATE kv SET ttl = 5",
            "UPDATE kv k SET value = 1",
            "UPDATE kv SET value",
            "DELETE FROM kv USING hosts",
            "INSERT INTO kv (revision) VALUES (1)",
            "INSERT INTO kv",
            "INSERT INTO kv (key",
            "INSERT INTO kv VALUES (1, 2) RETURNING key",
            "INSERT INTO kv VALUES (1, 2) ON CONFLICT (key) DO UPDATE SET value = 'x'",
        ] {
            let refused = read(&tokens(sql)).expect(sql).expect_err(sql);
            assert_eq!(refused.code, "0A000", "{sql}");
        }
        for sql in ["UPDATE self SET a = 1", "INSERT INTO hosts VALUES (1)", "SELECT 1", "update"] {
            assert!(read(&tokens(sql)).is_none(), "{sql}");
        }
    }
}
