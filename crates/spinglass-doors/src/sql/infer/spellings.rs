//! Keeps the characters of numbers such as `1.10` where a statement needs them, and not the value:
//! in functions of texts, in an equality with a quoted number, and in what is stored.

use std::ops::Range;

use pgwire::api::Type;

use super::super::lexer::{Kind, Token, quoted};
use super::super::numerals::{AS_TYPED, AS_TYPED_TEXT, is_spelled_number, number};
use super::context::{Context, Place};
use super::insertions::Insertions;
use super::{Columns, is_arithmetic};

/// Functions whose first argument is a text.
const OF_TEXTS: [&str; 18] = [
    "btrim",
    "char_length",
    "concat",
    "left",
    "length",
    "lower",
    "lpad",
    "ltrim",
    "replace",
    "right",
    "rpad",
    "rtrim",
    "split_part",
    "starts_with",
    "substr",
    "substring",
    "trim",
    "upper",
];

/// Lets columns of numbers have their characters where the statement reads those.
pub(super) fn with_spellings(statement: &[Token], columns: &Columns<'_>) -> Vec<Token> {
    let (context, mut insertions) = (Context::new(statement, columns), Insertions::default());
    let as_text = || [Token::new(Kind::Operator, "::"), Token::word("text")];
    for (at, token) in statement.iter().enumerate() {
        let Some(column) = column_at(statement, at) else { continue };
        let Some(of) = columns(&token.bare()) else { continue };
        let place = context.place_of(column.clone());
        // `concat` has letters for truth values.
        if of == Type::BOOL
            && is_read_as_text(place)
            && !place.is_cast()
            && !is_first_argument(place, &["concat"])
        {
            insertions.end(column.end, as_text());
        }
        if of != Type::FLOAT8 && of != Type::INT8 {
            continue;
        }
        let equals = quoted_equals(statement, place);
        let mut spelled = equals.clone();
        spelled.retain(|at| is_spelled_number(&statement[*at].bare()));
        // No cell of a column of integers has a spelling.
        let is_text = of == Type::FLOAT8 && is_read_as_text(place);
        let is_compared = !spelled.is_empty() || of == Type::FLOAT8 && !equals.is_empty();
        if !is_text && !is_compared {
            continue;
        }
        let name = Token::new(Kind::Text, quoted(&token.bare()));
        let mut end = vec![Token::new(Kind::Comma, ","), name, Token::new(Kind::Close, ")")];
        if is_text {
            end.extend(as_text());
        }
        let function = if is_text { AS_TYPED_TEXT } else { AS_TYPED };
        insertions.begin(column.start, [Token::word(function), Token::new(Kind::Open, "(")]);
        insertions.end(column.end, end);
        // With a collation, a text is not converted to the column's type.
        for at in spelled {
            insertions.end(at + 1, [Token::word("COLLATE"), Token::word("binary")]);
        }
    }
    insertions.apply(statement)
}

/// The tokens of a column with its qualifiers, if the token at `at` may be a column's name.
fn column_at(statement: &[Token], at: usize) -> Option<Range<usize>> {
    let is_continued =
        statement.get(at + 1).is_some_and(|it| matches!(it.kind, Kind::Open | Kind::Dot));
    if !statement[at].is_name() || is_continued {
        return None;
    }
    let mut start = at;
    while start >= 2 && statement[start - 1].kind == Kind::Dot {
        start -= 2;
    }
    let is_type_or_alias =
        statement[..start].last().is_some_and(|it| it.is_operator("::") || it.is("as"));
    (!is_type_or_alias).then_some(start..at + 1)
}

fn is_first_argument(place: Place<'_>, functions: &[&str]) -> bool {
    place.before(1).is_some_and(|it| it.kind == Kind::Open)
        && place.before(2).is_some_and(|it| functions.iter().any(|name| it.is(name)))
        && place.after(0).is_some_and(|it| matches!(it.kind, Kind::Comma | Kind::Close))
}

fn is_read_as_text(place: Place<'_>) -> bool {
    let (before, after) = (place.before(1), place.after(0));
    if place.is_cast() {
        return place.after(1).is_some_and(|it| it.is("text") || it.is("varchar"));
    }
    if before.is_some_and(is_arithmetic) || after.is_some_and(is_arithmetic) {
        return false;
    }
    let is_join = |it: &Token| it.is_operator("||");
    let is_match = |it: &Token| it.is("like") || it.is("ilike") || it.is_operator("~");
    let is_word = |it: &Token| it.kind == Kind::Text && !is_quoted_number(it);
    before.is_some_and(is_join)
        || after.is_some_and(is_join)
        || place.after(negations(place)).is_some_and(is_match)
        || is_first_argument(place, &OF_TEXTS)
        || is_first_argument(place, &["coalesce"]) && place.after(1).is_some_and(is_word)
}

/// The positions of the quoted numbers that a column must equal, or differ from.
fn quoted_equals(statement: &[Token], column: Place<'_>) -> Vec<usize> {
    let is_equality = |it: &Token| ["=", "<>", "!="].iter().any(|sign| it.is_operator(sign));
    let is_operator = |it: Option<&Token>| it.is_some_and(|it| it.kind == Kind::Operator);
    let Range { start, end } = column.tokens();
    let mut positions = Vec::new();
    if column.before(1).is_some_and(is_equality) {
        if start >= 2 && !is_operator(column.after(0)) && !is_operator(column.before(3)) {
            positions.push(start - 2);
        }
    } else if is_operator(column.before(1)) {
        return positions;
    } else if column.after(0).is_some_and(is_equality) && !is_operator(column.after(2)) {
        positions.push(end + 1);
    } else if column.after(negations(column)).is_some_and(|it| it.is("in")) {
        for (at, item) in statement.iter().enumerate().skip(end + negations(column) + 2) {
            match item.kind {
                Kind::Text | Kind::Comma => positions.push(at),
                // A number among them equals each of its spellings.
                Kind::Number => return Vec::new(),
                _ => break,
            }
        }
    }
    positions.retain(|at| statement.get(*at).is_some_and(is_quoted_number));
    positions
}

/// The number of `NOT` between a value and its `IN` or `LIKE`.
fn negations(place: Place<'_>) -> usize {
    usize::from(place.after(0).is_some_and(|it| it.is("not")))
}

fn is_quoted_number(token: &Token) -> bool {
    token.kind == Kind::Text && number(token.bare().trim()).is_some()
}

/// Returns the characters of an expression that is only a number or a truth value, in quotes.
pub(in super::super) fn quoted_literal(expression: &[Token]) -> Option<Token> {
    let text = match expression {
        [truth] if truth.is("true") || truth.is("false") => truth.bare(),
        [number] if number.kind == Kind::Number => number.bare(),
        [sign, number] if sign.is_operator("-") && number.kind == Kind::Number => {
            format!("-{}", number.bare())
        }
        _ => return None,
    };
    Some(Token::new(Kind::Text, quoted(&text)))
}

#[cfg(test)]
mod tests {
    use super::super::super::lexer::{joined, tokens};
    use super::*;

    fn rewritten(sql: &str) -> String {
        let column = |name: &str| match name {
            "v" => Some(Type::FLOAT8),
            "zip" => Some(Type::INT8),
            _ => None,
        };
        joined(&with_spellings(&tokens(sql), &column)).replace("pg_as_typed", "typed")
    }

    #[test]
    fn a_column_gets_its_characters_only_where_they_are_read() {
        for (from, to) in [
            ("v || 'x'", "typed_text (v, 'v') :: text || 'x'"),
            ("(v) NOT LIKE '1%'", "(typed_text (v, 'v') :: text) NOT LIKE '1%'"),
            ("'1.10' = v", "'1.10' COLLATE binary = typed (v, 'v')"),
            ("zip = '01234'", "typed (zip, 'zip') = '01234' COLLATE binary"),
        ] {
            assert_eq!(rewritten(from), to, "{from}");
        }
        for sql in ["v * 2 || 'x'", "v < '1.10'", "v IN ('1.10', 2)", "zip = '7'", "1 AS v"] {
            assert_eq!(rewritten(sql), sql);
        }
    }

    #[test]
    fn the_last_item_of_a_long_list_is_compared_like_the_first() {
        let sql = format!("v IN ({}'1.10')", "'1.5', ".repeat(5000));
        assert!(rewritten(&sql).ends_with("'1.10' COLLATE binary)"));
    }
}
