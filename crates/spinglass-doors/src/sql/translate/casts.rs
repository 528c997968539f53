//! Translates casts.
//!
//! | PostgreSQL | SQLite |
//! |---|---|
//! | `x::int4` | `CAST(pg_int4(x) AS INTEGER)`: the function checks the value, and CAST the comparison |
//! | `x::varchar(2)` | `CAST(substr(x, 1, 2) AS TEXT)` |
//! | `x::date`, `x::timestamp(0)` | `pg_date(x)`, `pg_precise(pg_timestamp(x), 0)` |
//! | `CAST(x AS int)` | as `x::int` |

use pgwire::api::Type;

use super::super::infer::{Columns, of_expression};
use super::super::lexer::{Kind, Token, joined};
use super::operand_with_casts;

/// PostgreSQL's numeric types: the type's name, the function that validates a cast to it, and the
/// matching SQLite type.
const NUMBERS: [(&str, &str, &str); 17] = [
    ("bigint", "pg_int8", "INTEGER"),
    ("dec", "pg_numeric", "REAL"),
    ("decimal", "pg_numeric", "REAL"),
    ("double precision", "pg_float8", "REAL"),
    ("float", "pg_float8", "REAL"),
    ("float4", "pg_float4", "REAL"),
    ("float8", "pg_float8", "REAL"),
    ("int", "pg_int4", "INTEGER"),
    ("int2", "pg_int2", "INTEGER"),
    ("int4", "pg_int4", "INTEGER"),
    ("int8", "pg_int8", "INTEGER"),
    ("integer", "pg_int4", "INTEGER"),
    ("numeric", "pg_numeric", "REAL"),
    ("oid", "pg_oid", "INTEGER"),
    ("real", "pg_float4", "REAL"),
    ("smallint", "pg_int2", "INTEGER"),
    ("xid", "pg_oid", "INTEGER"),
];
/// PostgreSQL's string types, each with the length that a cast truncates to if it specifies none.
const TEXTS: [(&str, Option<u32>); 8] = [
    ("bpchar", None),
    ("char", Some(1)),
    ("character", Some(1)),
    ("character varying", None),
    ("name", Some(63)),
    ("text", None),
    ("unknown", None),
    ("varchar", None),
];
/// Types that need a conversion function, called `pg_` and the type's name.
const FUNCTIONS: [&str; 16] = [
    "bool",
    "boolean",
    "bytea",
    "date",
    "interval",
    "json",
    "jsonb",
    "regclass",
    "regnamespace",
    "regproc",
    "regrole",
    "regtype",
    "time",
    "timestamp",
    "timestamptz",
    "uuid",
];
/// Time types that accept a precision for fractional seconds, as in `timestamp(0)`.
const PRECISE: [&str; 4] = ["interval", "time", "timestamp", "timestamptz"];

/// The target of a cast: the type's name, lowercase and without schema, and its modifiers, such as
/// the 4 and 1 of `numeric(4, 1)`.
#[derive(Debug, Default)]
pub(super) struct Named {
    pub(super) name: String,
    pub(super) numbers: Vec<i32>,
}

/// Translates the cast `operand::to` into a SQLite expression.
pub(super) fn cast(operand: &[Token], to: &Named) -> String {
    let name = to.name.as_str();
    let mut value = joined(operand);
    if let Some(element) = name.strip_suffix("[]") {
        let number = NUMBERS.iter().find(|(known, ..)| *known == element);
        let of = number.map_or(String::new(), |(.., of)| format!(", '{of}'"));
        return format!("pg_array({value}{of})");
    }
    if let Some((_, function, of)) = NUMBERS.iter().find(|(known, ..)| *known == name) {
        let numbers = match *to.numbers {
            [precision] if *function == "pg_numeric" => format!(", {precision}, 0"),
            [precision, scale] if *function == "pg_numeric" => format!(", {precision}, {scale}"),
            _ => String::new(),
        };
        if value.starts_with("pg_reg") {
            return format!("CAST({value} AS {of})");
        }
        // A decimal in the statement rounds up in the middle, and a float to the even number.
        if *of == "INTEGER" && is_decimal(operand) {
            value = format!("round({value})");
        }
        return format!("CAST({function}({value}{numbers}) AS {of})");
    }
    if let Some((_, length)) = TEXTS.iter().find(|(known, _)| *known == name) {
        let length = to.numbers.first().and_then(|it| u32::try_from(*it).ok()).or(*length);
        return match length {
            Some(length) => format!("CAST(substr({value}, 1, {length}) AS TEXT)"),
            None => format!("CAST({value} AS TEXT)"),
        };
    }
    if !FUNCTIONS.contains(&name) {
        return format!("({value})");
    }
    if name == "time" && value.starts_with("pg_interval(") {
        return format!("pg_of_day({value})");
    }
    match to.numbers.first().filter(|_| PRECISE.contains(&name)) {
        Some(digits) => format!("pg_precise(pg_{name}({value}), {digits})"),
        None => format!("pg_{name}({value})"),
    }
}

/// Whether PostgreSQL would treat `operand` as an exact decimal: it has only number literals and
/// casts to `numeric`, and not only integers.
fn is_decimal(operand: &[Token]) -> bool {
    let is_part = |it: &Token| {
        matches!(it.kind, Kind::Number | Kind::Operator | Kind::Open | Kind::Close)
            || it.text.starts_with("CAST(pg_numeric(")
    };
    operand.iter().all(is_part) && operand.iter().any(|it| it.text.contains(['.', '_']))
}

/// The token limit for a function call in `CAST(f(..) AS t)` to be rewritten as `f(..)::t`. Longer
/// calls stay in parentheses.
const CALL_MAX: usize = 100;

/// An unclosed parenthesis, tracked while `CAST(x AS type)` is rewritten, with its index in the
/// output.
#[derive(Debug, Clone, Copy)]
enum Opened {
    Plain(usize),
    /// The parenthesis of a cast, before its `AS`.
    Value(usize),
    /// The parenthesis of a cast, after its `AS`.
    Type,
}

/// Writes `CAST(x AS type)` as `x::type`.
pub(in super::super) fn with_colons(statement: Vec<Token>) -> Vec<Token> {
    if !statement.iter().any(|it| it.is("cast")) {
        return statement;
    }
    let (mut out, mut opened): (Vec<Token>, Vec<Opened>) = (Vec::new(), Vec::new());
    // Where the last parentheses begin and end in the output.
    let mut group = (0, 0);
    for token in statement {
        let is_cast = out.last().is_some_and(|it| it.is("cast"))
            && !out.iter().nth_back(1).is_some_and(|it| it.kind == Kind::Dot);
        match token.kind {
            Kind::Open if is_cast && token.text == "(" => {
                out.pop();
                opened.push(Opened::Value(out.len()));
            }
            Kind::Open => opened.push(Opened::Plain(out.len())),
            Kind::Close => match opened.pop() {
                Some(Opened::Type) => continue,
                Some(Opened::Plain(start)) => group = (start, out.len()),
                _ => {}
            },
            Kind::Word if token.is("as") => {
                if let Some(Opened::Value(start)) = opened.last().copied() {
                    opened.pop();
                    opened.push(Opened::Type);
                    // A single value or call needs no parentheses, and keeps its name without them.
                    let is_call = group == (start + 2, out.len().saturating_sub(1))
                        && out.len() - start < CALL_MAX
                        && out.get(start + 1).is_some_and(Token::is_name);
                    if out.len() == start + 2 || is_call {
                        out.remove(start);
                    } else {
                        out.push(Token::new(Kind::Close, ")"));
                    }
                    out.push(Token::new(Kind::Operator, "::"));
                    continue;
                }
            }
            _ => {}
        }
        out.push(token);
    }
    out
}

/// Makes casts from float to text print as in PostgreSQL (`1`, not SQLite's `1.0`). `None` if there
/// is no cast to text. Booleans are converted earlier, in `infer`.
pub(super) fn with_words(statement: &[Token], columns: &Columns<'_>) -> Option<Vec<Token>> {
    let is_text = |it: &Token| TEXTS.iter().any(|(name, _)| it.is(name));
    let casts =
        |pair: &[Token]| matches!(pair, [cast, of] if cast.is_operator("::") && is_text(of));
    if !statement.windows(2).any(casts) {
        return None;
    }
    let mut out: Vec<Token> = Vec::with_capacity(statement.len());
    for (at, token) in statement.iter().enumerate() {
        if statement.get(at..at + 2).is_some_and(casts) {
            let start = operand_with_casts(&out);
            let value = out.get(start..).unwrap_or(&[]);
            if of_expression(value, columns) == Some(Type::FLOAT8) && !is_decimal(value) {
                out.splice(start..start, [Token::word("pg_text"), Token::new(Kind::Open, "(")]);
                out.push(Token::new(Kind::Close, ")"));
            }
        }
        out.push(token.clone());
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::super::super::lexer::tokens;
    use super::*;

    #[test]
    fn cast_expressions_are_normalized_to_double_colon_syntax() {
        for (from, to) in [
            ("SELECT CAST(a AS int) b", "SELECT a :: int b"),
            ("cast(a + 1 as varchar(2)) || 'x'", "(a + 1) :: varchar (2) || 'x'"),
            ("CAST(f(a, b) AS pg_catalog.text)", "f (a, b) :: pg_catalog.text"),
            (
                "CAST(CAST(a AS text) AS timestamp with time zone)",
                "(a :: text) :: timestamp with time zone",
            ),
            ("CAST(-1 AS int)", "(- 1) :: int"),
            ("SELECT CAST($1 AS text[]) AS x", "SELECT $1 :: text [] AS x"),
            ("cast(a", "(a"),
            ("f(a) AS x", "f (a) AS x"),
            ("CAST((SELECT a AS b) AS int)", "((SELECT a AS b)) :: int"),
            ("CAST( AS", "() ::"),
        ] {
            assert_eq!(joined(&with_colons(tokens(from))), to, "{from}");
        }
    }
}
