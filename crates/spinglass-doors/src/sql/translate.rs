//! Translates PostgreSQL's SQL, as drivers and people write it, to SQLite's, token by token.
//!
//! | PostgreSQL | SQLite |
//! |---|---|
//! | `x ~ 'a'`, `x !~* 'a'`, `OPERATOR(pg_catalog.~)` | `x REGEXP 'a'`, `x NOT REGEXP '(?i)' \|\| 'a'` |
//! | `x ILIKE 'a'`, `x !~~ 'a'` | `x MATCH 'a'`, `x NOT LIKE 'a'`, functions from `functions` |
//! | `x = ANY (y)`, `x <> ALL (y)` | `x IN (SELECT value FROM json_each(pg_array(y)))`, `NOT IN` |
//! | `ARRAY[a, b]`, `ARRAY(SELECT ..)` | `json_array(a, b)`, `json_group_array` of the query |
//! | `FROM unnest(x) AS y` | `FROM (SELECT value AS y FROM json_each(pg_array(x))) y` |
//! | `FROM generate_series(1, 3) AS s(n)` | `FROM (SELECT value AS n FROM generate_series(1, 3)) s` |
//! | `FROM f(x) AS y` | `FROM (SELECT f(x) AS y) y` |
//! | `pg_catalog.f(x)` | `f(x)` |
//! | `$1` | `?1` |
//! | `COLLATE pg_catalog.default`, `FOR UPDATE` | nothing |
//! | `FROM (VALUES (1, 2)) AS t(a, b)` | `FROM (WITH q(a, b) AS (VALUES (1, 2)) SELECT * FROM q) AS t` |
//!
//! `casts` translates casts, and `order` the end of queries. Before all this, `times` translates
//! the expressions that contain times, and `sets` the functions that return rows. `names` and
//! `distinct` run first, and their output is still PostgreSQL's SQL.

mod casts;
mod distinct;
mod names;
mod order;
mod sets;
mod times;

use super::infer::Columns;
use super::lexer::{Kind, Token, joined, quoted_name};
pub(super) use casts::with_colons;
pub(super) use distinct::{split_distinct_on, without_distinct_on};
pub(super) use names::without_database;

/// Row-locking clauses, which have no effect here and are dropped in the translation to SQLite.
const LEFT_OUT: [&[&str]; 2] = [&["for", "update"], &["for", "share"]];
/// Functions that have other names in SQLite.
const RENAMED: [(&str, &str); 5] = [
    ("array_agg", "json_group_array"),
    ("json_agg", "json_group_array"),
    ("json_build_array", "json_array"),
    ("json_build_object", "json_object"),
    ("jsonb_agg", "json_group_array"),
];
/// Keywords that may precede `(` without being the name of a function.
const NOT_CALLED: [&str; 32] = [
    "in",
    "and",
    "or",
    "not",
    "where",
    "on",
    "select",
    "when",
    "then",
    "else",
    "values",
    "as",
    "using",
    "by",
    "having",
    "from",
    "between",
    "like",
    "limit",
    "offset",
    "distinct",
    "all",
    "any",
    "case",
    "escape",
    "except",
    "ilike",
    "intersect",
    "is",
    "match",
    "regexp",
    "union",
];
/// Functions of SQLite that return tables.
const TABLES: [&str; 3] = ["json_each", "json_tree", "pg_rows"];
/// Keywords that end the list of tables in a `FROM` clause.
const AFTER_TABLES: [&str; 8] =
    ["where", "group", "order", "having", "limit", "union", "select", "on"];

/// Translates a PostgreSQL statement into SQLite's dialect. `columns` looks up the type of a
/// column.
pub(super) fn translated(statement: &[Token], columns: &Columns<'_>) -> String {
    let words = casts::with_words(statement, columns);
    let statement = words.as_deref().unwrap_or(statement);
    let times = times::with_times(statement, columns);
    let statement = sets::in_tables(times.as_deref().unwrap_or(statement));
    written(&order::with_limits(&order::with_nulls(&statement)))
}

fn written(statement: &[Token]) -> String {
    let mut translator = Translator { rest: statement, out: Vec::new(), names_tables: false };
    while translator.step() {}
    joined(&translator.out)
}

struct Translator<'a> {
    rest: &'a [Token],
    out: Vec<Token>,
    /// Whether the translator is currently inside the table list of a `FROM` clause.
    names_tables: bool,
}

impl Translator<'_> {
    fn take(&mut self, count: usize) {
        self.rest = self.rest.get(count..).unwrap_or(&[]);
    }

    /// Whether the next SQL tokens match `words`, ignoring case.
    fn sees(&self, words: &[&str]) -> bool {
        let mut rest = self.rest.iter();
        words.iter().all(|word| rest.next().is_some_and(|it| it.text.eq_ignore_ascii_case(word)))
    }

    fn say(&mut self, kind: Kind, text: &str) {
        self.out.push(Token::new(kind, text));
    }

    fn step(&mut self) -> bool {
        let Some(token) = self.rest.first() else { return false };
        let token = token.clone();
        match token.kind {
            Kind::Parameter => {
                self.take(1);
                let text = token.text.replacen('$', "?", 1);
                let (number, of) = text.split_once("::").unwrap_or((&text, ""));
                // The text of a time may have any format: the function converts it.
                let is_time = ["timestamptz", "timestamp", "date"].contains(&of);
                let text = if is_time { format!("pg_{of}({number})") } else { number.to_owned() };
                self.say(Kind::Parameter, &text);
            }
            Kind::Operator => self.operator(&token),
            Kind::Word => self.word(token),
            // A function in a schema: SQLite has no schemas before functions.
            Kind::Quoted if token.text == "\"pg_catalog\"" && self.calls(2) => self.take(2),
            Kind::Open if token.text == "[" => self.subscript(),
            Kind::Open if self.names_tables && self.begins_table() => self.subquery(),
            _ => {
                self.take(1);
                self.out.push(token);
            }
        }
        true
    }

    /// Whether the remaining tokens start with `schema.function(`. `at` is the index of the
    /// function's name, and must be 2.
    fn calls(&self, at: usize) -> bool {
        let mut ahead = self.rest.iter().skip(1);
        at == 2
            && ahead.next().is_some_and(|it| it.kind == Kind::Dot)
            && ahead.next().is_some_and(Token::is_name)
            && ahead.next().is_some_and(|it| it.text == "(")
    }

    fn word(&mut self, token: Token) {
        let after_point = self.out.last().is_some_and(|it| it.kind == Kind::Dot);
        if token.is("from") || token.is("join") {
            self.names_tables = true;
        } else if AFTER_TABLES.iter().any(|it| token.is(it)) {
            self.names_tables = false;
        }
        if after_point {
            self.take(1);
            self.out.push(token);
        } else if token.is("pg_catalog") && self.calls(2) {
            self.take(2);
        } else if self.sees(&["operator", "(", "pg_catalog", "."]) {
            let operator = self.rest.get(4).cloned();
            self.take(6);
            if let Some(operator) = operator {
                self.matches(&operator.text);
            }
        } else if self.sees(&["collate", "pg_catalog", ".", "default"])
            || self.sees(&["collate", "pg_catalog", ".", "\"default\""])
        {
            self.take(4);
        } else if self.sees(&["collate", "\"default\""]) || self.sees(&["collate", "\"c\""]) {
            self.take(2);
        } else if self.sees(&["array", "["]) {
            self.array();
        } else if self.sees(&["array", "(", "select"]) {
            self.take(1);
            let (inside, length) = self.parenthesis();
            self.take(length);
            let query = written(&inside);
            let array = format!("(WITH q(v) AS ({query}) SELECT json_group_array(v) FROM q)");
            self.say(Kind::Word, &array);
        } else if self.is_table_function(&token) {
            self.table_function(&token);
        } else if let Some((_, ours)) = RENAMED.iter().find(|(theirs, _)| token.is(theirs)) {
            self.take(1);
            self.say(Kind::Word, ours);
        } else if self.sees(&["ilike"]) {
            self.take(1);
            self.say(Kind::Word, "MATCH");
        } else if LEFT_OUT.iter().any(|words| self.sees(words)) {
            self.take(2);
        } else if ["current_user", "session_user", "current_catalog", "current_schema", "user"]
            .iter()
            .any(|word| token.is(word))
            && self.rest.get(1).is_none_or(|it| it.text != "(" && it.kind != Kind::Dot)
            && !self.out.last().is_some_and(|it| it.is("as"))
        {
            self.take(1);
            let name = if token.is("user") { "current_user".into() } else { token.bare() };
            self.say(Kind::Word, &(name + "()"));
        } else {
            self.take(1);
            self.out.push(token);
        }
    }

    fn operator(&mut self, token: &Token) {
        match token.text.as_str() {
            "::" => self.cast(),
            "~" | "~*" | "!~" | "!~*" | "~~" | "~~*" | "!~~" | "!~~*" => {
                self.take(1);
                self.matches(&token.text);
            }
            "=" | "<>" | "!=" => {
                let any = self.rest.get(1).is_some_and(|it| it.is("any") || it.is("some"));
                let all = self.rest.get(1).is_some_and(|it| it.is("all"));
                let open = self.rest.get(2).is_some_and(|it| it.text == "(");
                if open && any && token.text == "=" {
                    self.membership("IN");
                } else if open && all && token.text != "=" {
                    self.membership("NOT IN");
                } else {
                    self.take(1);
                    self.out.push(token.clone());
                }
            }
            _ => {
                self.take(1);
                self.out.push(token.clone());
            }
        }
    }

    /// Emits SQLite's equivalent of a regex or `LIKE` operator such as `~` or `!~~*`. Any other
    /// operator, as from `OPERATOR(..)`, is emitted unchanged.
    fn matches(&mut self, operator: &str) {
        let (negated, rest) = operator.strip_prefix('!').map_or((false, operator), |it| (true, it));
        match rest {
            "~" | "~*" => {
                let not = if negated { "NOT " } else { "" };
                let fold = if rest == "~*" { " '(?i)' ||" } else { "" };
                self.say(Kind::Word, &format!("{not}REGEXP{fold}"));
            }
            "~~" | "~~*" => {
                let not = if negated { "NOT " } else { "" };
                let like = if rest == "~~" { "LIKE" } else { "MATCH" };
                self.say(Kind::Word, &format!("{not}{like}"));
            }
            _ => self.say(Kind::Operator, operator),
        }
    }

    /// Translates `= ANY (..)` with a list of values, an array or a query.
    fn membership(&mut self, operator: &str) {
        self.take(2);
        let (inside, length) = self.parenthesis();
        self.say(Kind::Word, operator);
        let is_query = inside.first().is_some_and(|it| it.is("select"));
        let inside = Token::word(&written(&inside));
        self.say(Kind::Open, "(");
        if !is_query {
            self.say(Kind::Word, "SELECT value FROM json_each(pg_array(");
        }
        self.out.push(inside);
        self.say(Kind::Close, if is_query { ")" } else { ")))" });
        self.take(length);
    }

    /// Peeks at the next parenthesized group: returns the tokens inside it, and its length in
    /// tokens including the parentheses.
    fn parenthesis(&self) -> (Vec<Token>, usize) {
        let mut depth = 0_usize;
        for (at, token) in self.rest.iter().enumerate() {
            match token.kind {
                Kind::Open => depth += 1,
                Kind::Close if depth <= 1 => {
                    return (self.rest.get(1..at).unwrap_or(&[]).to_vec(), at + 1);
                }
                Kind::Close => depth -= 1,
                _ => {}
            }
        }
        (self.rest.get(1..).unwrap_or(&[]).to_vec(), self.rest.len())
    }

    fn array(&mut self) {
        self.take(1);
        let (inside, length) = self.parenthesis();
        self.take(length);
        self.say(Kind::Word, "json_array");
        self.say(Kind::Open, "(");
        self.say(Kind::Word, &written(&inside));
        self.say(Kind::Close, ")");
    }

    /// Whether the next SQL token can start a table reference, because it follows `FROM`, `JOIN`,
    /// `LATERAL` or a comma.
    fn begins_table(&self) -> bool {
        self.out.last().is_some_and(|it| {
            it.kind == Kind::Comma || ["from", "join", "lateral"].iter().any(|word| it.is(word))
        })
    }

    /// Translates a subquery with column aliases, `(query) AS name(a, b)`. SQLite accepts such
    /// aliases only in a `WITH` clause.
    fn subquery(&mut self) {
        let (query, length) = self.parenthesis();
        let after = self.rest.get(length..).unwrap_or(&[]);
        let after_as = after.get(usize::from(after.first().is_some_and(|it| it.is("as")))..);
        let alias = match after_as.unwrap_or(&[]) {
            [name, open, ..] if name.is_name() && !ends_table(name) && open.text == "(" => name,
            _ => {
                self.take(1);
                return self.say(Kind::Open, "(");
            }
        };
        self.take(self.rest.len() - after_as.map_or(0, <[Token]>::len) + 1);
        let (columns, length) = self.parenthesis();
        self.take(length);
        let (columns, query) = (joined(&columns), written(&query));
        let name = quoted_name(&alias.bare());
        let text = format!("(WITH q({columns}) AS ({query}) SELECT * FROM q) AS {name}");
        self.say(Kind::Word, &text);
    }

    /// Whether the statement calls a function in place of a table.
    fn is_table_function(&self, token: &Token) -> bool {
        let is_called = self.rest.get(1).is_some_and(|it| it.text == "(");
        // SQLite names the column `value`, and the statement may refer to it by this name.
        let says_value = || self.rest.iter().chain(&self.out).any(|it| it.is("value"));
        let is_table =
            TABLES.iter().any(|it| token.is(it)) || token.is("generate_series") && says_value();
        self.names_tables && is_called && self.begins_table() && !is_table
    }

    /// Translates `f(x) [AS] name[(column)]` to a table with one column.
    fn table_function(&mut self, function: &Token) {
        self.take(1);
        let (inside, length) = self.parenthesis();
        self.take(length);
        let is_numbered = self.sees(&["with", "ordinality"]);
        self.take(if is_numbered { 2 } else { 0 });
        self.take(usize::from(self.sees(&["as"])));
        let alias = self.rest.first().filter(|it| it.is_name() && !ends_table(it)).cloned();
        self.take(usize::from(alias.is_some()));
        let name = alias.map_or_else(|| function.bare(), |it| it.bare());
        let (mut column, mut number) = (name.clone(), "ordinality".to_owned());
        if self.rest.first().is_some_and(|it| it.text == "(") {
            let (columns, length) = self.parenthesis();
            self.take(length);
            column = columns.first().map_or(column, Token::bare);
            number = columns.get(2).map_or(number, Token::bare);
        }
        let [name, column, number] = [name, column, number].map(|it| quoted_name(&it));
        let arguments = written(&inside);
        let call = format!("{}({arguments})", function.bare());
        let text = if function.is("generate_series") {
            format!("(SELECT value AS {column} FROM {call}) AS {name}")
        } else if let Some((before, after)) = sets::around(function) {
            let number = if is_numbered { format!(", key + 1 AS {number}") } else { String::new() };
            let array = format!("json_each(pg_array({before}{arguments}{after}))");
            format!("(SELECT value AS {column}{number} FROM {array}) AS {name}")
        } else if function.is("pg_get_keywords") {
            format!("pg_catalog.pg_keywords AS {name}")
        } else {
            format!("(SELECT {call} AS {column}) AS {name}")
        };
        self.say(Kind::Word, &text);
    }

    /// Translates a PostgreSQL array subscript such as `x[1]` into a function call for SQLite.
    fn subscript(&mut self) {
        let (inside, length) = self.parenthesis();
        self.take(length);
        let start = operand(&self.out);
        let array: Vec<Token> = self.out.drain(start..).collect();
        let item = written(&inside);
        let text = format!("pg_item({}, {item})", joined(&array));
        self.say(Kind::Word, &text);
    }

    /// Translates the PostgreSQL cast `x::type` into a SQLite expression.
    fn cast(&mut self) {
        self.take(1);
        let to = self.type_name();
        let start = operand(&self.out);
        let operand: Vec<Token> = self.out.drain(start..).collect();
        self.say(Kind::Word, &casts::cast(&operand, &to));
    }

    /// Reads a type's name after `::`.
    fn type_name(&mut self) -> casts::Named {
        if self.rest.get(1).is_some_and(|it| it.kind == Kind::Dot) {
            self.take(2);
        }
        let mut name = self.rest.first().map(Token::bare).unwrap_or_default();
        self.take(1);
        for more in ["precision", "varying"] {
            if self.sees(&[more]) {
                self.take(1);
                name = format!("{name} {more}");
            }
        }
        let mut numbers = Vec::new();
        if self.sees(&["("]) {
            let (inside, length) = self.parenthesis();
            self.take(length);
            let inside = inside.split(|it| it.kind == Kind::Comma);
            let read = |it: &[Token]| it.iter().map(|it| &*it.text).collect::<String>().parse();
            numbers = inside.filter_map(|it| read(it).ok()).collect();
        }
        for (zone, has_zone) in
            [(["with", "time", "zone"], true), (["without", "time", "zone"], false)]
        {
            if self.sees(&zone) {
                self.take(3);
                let is_time = has_zone && name == "timestamp";
                name += if is_time { "tz" } else { "" };
            }
        }
        while self.rest.first().is_some_and(|it| it.text == "[") {
            let (_, length) = self.parenthesis();
            self.take(length);
            name += "[]";
        }
        casts::Named { name, numbers }
    }
}

/// Whether `token` is a keyword that may follow a table name, and so is not the table's alias.
fn ends_table(token: &Token) -> bool {
    let joins = ["join", "left", "right", "inner", "cross", "full", "natural", "using"];
    let ends = ["offset", "fetch", "except", "intersect", "window", "for"];
    AFTER_TABLES.iter().chain(&joins).chain(&ends).any(|word| token.is(word))
}

/// Maximum number of chained `::` casts that are treated as part of one SQL operand.
const CASTS_MAX: usize = 8;

/// Returns the token index at which the last SQL operand in `out` begins, treating `x::type` as one
/// operand.
pub(super) fn operand_with_casts(out: &[Token]) -> usize {
    let mut begin = operand(out);
    for _ in 0..CASTS_MAX {
        match begin.checked_sub(1).filter(|at| out.get(*at).is_some_and(|it| it.is_operator("::")))
        {
            Some(cast) => begin = operand(out.get(..cast).unwrap_or(&[])),
            None => break,
        }
    }
    begin
}

/// Returns the token index at which the last SQL operand in `out` begins.
fn operand(out: &[Token]) -> usize {
    let Some(last) = out.last() else { return 0 };
    let mut at = out.len() - 1;
    let earlier = |at: usize| at.checked_sub(1).and_then(|before| out.get(before));
    if last.kind == Kind::Close {
        let mut depth = 0_usize;
        for (index, token) in out.iter().enumerate().rev() {
            match token.kind {
                Kind::Close => depth += 1,
                Kind::Open => depth -= 1,
                _ => {}
            }
            at = index;
            if depth == 0 {
                break;
            }
        }
        // A text with a blank is something that is already translated, such as `NOT LIKE`.
        let called = earlier(at).filter(|it| it.is_name() && !it.text.contains(' '));
        if called.is_some_and(|it| !NOT_CALLED.iter().any(|word| it.is(word))) {
            at -= 1;
        }
    } else if last.is("end") {
        let mut depth = 0_usize;
        for (index, token) in out.iter().enumerate().rev() {
            depth += usize::from(token.is("end"));
            depth -= usize::from(token.is("case"));
            at = index;
            if depth == 0 {
                break;
            }
        }
    }
    while earlier(at).is_some_and(|it| it.kind == Kind::Dot) && at >= 2 {
        at -= 2;
    }
    at
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::lexer::tokens;
    use super::*;

    fn sqlite(sql: &str) -> String {
        let columns = |name: &str| match name {
            "at" => Some(pgwire::api::Type::TIMESTAMPTZ),
            "load" => Some(pgwire::api::Type::FLOAT8),
            _ => None,
        };
        translated(&with_colons(tokens(sql)), &columns)
    }

    #[test]
    fn postgres_syntax_is_translated_to_sqlite() {
        for (from, to) in [
            (
                "SELECT a::int4 + b.c::text",
                "SELECT CAST(pg_int4(a) AS INTEGER) + CAST(b.c AS TEXT)",
            ),
            ("SELECT 'hosts'::regclass::oid", "SELECT CAST(pg_regclass('hosts') AS INTEGER)"),
            ("SELECT f(x, y)::varchar(10)", "SELECT CAST(substr(f (x, y), 1, 10) AS TEXT)"),
            ("WHERE (a)::double precision > 1", "WHERE CAST(pg_float8((a)) AS REAL) > 1"),
            ("SELECT CASE WHEN a THEN 1 END::bool", "SELECT pg_bool(CASE WHEN a THEN 1 END)"),
            ("x OPERATOR(pg_catalog.~) '^(a)$' COLLATE pg_catalog.default", "x REGEXP '^(a)$'"),
            ("x !~* 'a'", "x NOT REGEXP '(?i)' || 'a'"),
            (
                "x = ANY(ARRAY['r','v'])",
                "x IN (SELECT value FROM json_each(pg_array(json_array ('r', 'v'))))",
            ),
            ("x = ANY($1)", "x IN (SELECT value FROM json_each(pg_array(?1)))"),
            ("x <> ALL (SELECT 1)", "x NOT IN (SELECT 1)"),
            ("pg_catalog.pg_get_userbyid(a.b)", "pg_get_userbyid (a.b)"),
            ("FROM pg_catalog.pg_class c", "FROM pg_catalog.pg_class c"),
            ("SELECT current_user", "SELECT current_user()"),
            ("a[1]", "pg_item(a, 1)"),
            ("a ~~* 'b' OR a !~~ 'c'", "a MATCH 'b' OR a NOT LIKE 'c'"),
            ("a::float8::text", "CAST(pg_text (CAST(pg_float8(a) AS REAL)) AS TEXT)"),
            ("1.5::int4", "CAST(pg_int4(round(1.5)) AS INTEGER)"),
            ("a::numeric(4, 1)", "CAST(pg_numeric(a, 4, 1) AS REAL)"),
            ("a::pg_catalog.\"char\"", "CAST(substr(a, 1, 1) AS TEXT)"),
            (
                "FROM pg_catalog.pg_get_keywords() WHERE a",
                "FROM pg_catalog.pg_keywords AS \"pg_get_keywords\" WHERE a",
            ),
            (
                "FROM (VALUES (1, 2), (3, 4)) AS s(a, b) ORDER BY a LIMIT ALL",
                "FROM (WITH q(a, b) AS (VALUES (1, 2), (3, 4)) SELECT * FROM q) AS \"s\" \
                 ORDER BY a NULLS LAST LIMIT -1",
            ),
            (
                "FROM string_to_table(x, ',') t",
                "FROM (SELECT value AS \"t\" \
                 FROM json_each(pg_array(string_to_array(x, ',')))) AS \"t\"",
            ),
            (
                "FROM unnest(x) WITH ORDINALITY AS t(a, b)",
                "FROM (SELECT value AS \"a\", key + 1 AS \"b\" \
                 FROM json_each(pg_array(x))) AS \"t\"",
            ),
            ("'{1}'::oid[]", "pg_array('{1}', 'INTEGER')"),
            (
                "FROM generate_series(1, 2) AS s(n), string_to_array('a', ',') t WHERE f(x)",
                "FROM (SELECT value AS \"n\" FROM generate_series(1, 2)) AS \"s\", \
                 (SELECT string_to_array('a', ',') AS \"t\") AS \"t\" WHERE f (x)",
            ),
        ] {
            assert_eq!(sqlite(from), to, "{from}");
        }
    }

    #[test]
    fn time_arithmetic_is_translated_to_function_calls() {
        for (from, to) in [
            ("SELECT load * 2 - 1 FROM hosts", "SELECT load * 2 - 1 FROM hosts"),
            ("SELECT at, load * 2 FROM t", "SELECT at, load * 2 FROM t"),
            ("SELECT *, t.* FROM t WHERE at > '2026'", "SELECT *, t.* FROM t WHERE at > '2026'"),
            ("SELECT now()", "SELECT (now () COLLATE times)"),
            ("SELECT max(at) last FROM t", "SELECT (max (at) COLLATE times) last FROM t"),
            (
                "WHERE at > now() - interval '5' minute AND load > 1",
                "WHERE at > (pg_minus ((now () COLLATE times), \
                 (pg_interval('5 minute') COLLATE times)) COLLATE times) AND load > 1",
            ),
            (
                "floor(extract(epoch from at)/300)*300",
                "floor (date_part ('epoch', at) / 300) * 300",
            ),
            ("at IN (SELECT max(at) FROM t)", "at IN (SELECT (max (at) COLLATE times) FROM t)"),
            (
                "FROM (SELECT now() AS t) q WHERE t IS DISTINCT FROM current_date",
                "FROM (SELECT (now () COLLATE times) AS t) q \
                 WHERE t IS DISTINCT FROM (pg_today () COLLATE times)",
            ),
            ("at AT TIME ZONE 'UTC'", "(timezone ('UTC', at) COLLATE times)"),
            (
                "SELECT avg(at - at)",
                "SELECT (pg_avg ((pg_minus (at, at) COLLATE times)) COLLATE times)",
            ),
            ("JOIN t USING (at)", "JOIN t USING (at)"),
            ("at::text = '2'", "(CAST(at AS TEXT) COLLATE BINARY) = '2'"),
        ] {
            assert_eq!(sqlite(from), to, "{from}");
        }
    }

    proptest! {
        #[test]
        fn translating_arbitrary_statements_does_not_panic(
            sql in "[-a:=~()\\[\\] .,$1'*]{0,60}|(case|end|any|::|=| |\\(|\\)){0,30}|\
                    (select|unnest|cast|as|from|order by|limit|offset|group by|[a,() ]| ){0,30}|\
                    (now|at|interval|extract|from|case|end|::|date|'1'|time|zone|[-+*/,.() ]){0,30}"
        ) {
            let _ = sqlite(&sql);
        }
    }
}
