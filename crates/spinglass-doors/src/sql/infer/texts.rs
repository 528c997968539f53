//! Gives quoted texts the type of what they are compared with or assigned to, as PostgreSQL does.
//! SQLite does so for columns alone.

use pgwire::api::Type;
use rusqlite::types::Value as Cell;

use super::super::catalogue::element_of;
use super::super::error::PgError;
use super::super::lexer::{Kind, Token, quoted};
use super::super::numerals::{COLUMN_COLLATION, NUMBER_COLLATION, is_spelled_number};
use super::super::types::{guessed, list, parameter};
use super::Columns;
use super::context::{Context, Place, assigned};
use super::numbers::with_numbers;
use super::spellings::{quoted_literal, with_spellings};
use super::truths::with_truths;

/// Converts string literals that are compared with numbers, booleans or arrays to that type, and
/// makes booleans that are converted to text read `true` or `false`.
///
/// # Errors
/// A text can't be read as the type that the other side has. If the other side is a column, the
/// text stays: hosts elsewhere may have texts in that column.
pub(in super::super) fn with_typed_texts(
    statement: &[Token],
    columns: &Columns<'_>,
) -> Result<Vec<Token>, PgError> {
    let statement = &with_spellings(statement, columns);
    let context = Context::new(statement, columns);
    let mut typed = Vec::with_capacity(statement.len());
    for (at, token) in statement.iter().enumerate() {
        let is_value = matches!(token.kind, Kind::Text | Kind::Number | Kind::Parameter);
        let place = context.place(at);
        if is_value && place.is_whole() && place.compared() == Some(Type::VARCHAR) {
            let collation = match token.kind {
                Kind::Number => NUMBER_COLLATION,
                // No spelling of a number is above another.
                _ if place.is_ordered() => NUMBER_COLLATION,
                _ => COLUMN_COLLATION,
            };
            typed.extend([token.clone(), Token::word("COLLATE"), Token::word(collation)]);
        } else if token.kind == Kind::Text {
            typed.push(compared(token, place)?);
        } else {
            typed.push(token.clone());
        }
    }
    Ok(with_truths(&with_numbers(&typed, columns), columns))
}

fn compared(text: &Token, place: Place<'_>) -> Result<Token, PgError> {
    if place.is_cast() {
        return cast(text, place);
    }
    let is_compared = place.is_whole() && place.typed().is_none();
    let of = if is_compared { place.compared().filter(is_converted) } else { None };
    let Some(of) = of else { return Ok(text.clone()) };
    let is_certain = || place.without_columns().compared().is_some();
    match value(text, &of) {
        None if is_certain() => Err(PgError::no_value(&text.bare(), &of)),
        None => Ok(text.clone()),
        Some(value) => Ok(value),
    }
}

/// Validates a string literal against the type that it is cast to. Normalizes arrays and UUIDs, and
/// leaves other conversions to SQLite.
fn cast(text: &Token, place: Place<'_>) -> Result<Token, PgError> {
    let Some(of) = place.cast().filter(|of| *of == Type::UUID || is_converted(of)) else {
        return Ok(text.clone());
    };
    let is_whole = matches!(of, Type::INT2 | Type::INT4 | Type::INT8);
    let value = value(text, &of).filter(|it| !is_whole || it.text.parse::<i64>().is_ok());
    let value = value.ok_or_else(|| PgError::no_value(&text.bare(), &of))?;
    Ok(if value.kind == Kind::Text { value } else { text.clone() })
}

fn is_converted(of: &Type) -> bool {
    let is_plain = matches!(
        *of,
        Type::BOOL | Type::INT2 | Type::INT4 | Type::INT8 | Type::FLOAT4 | Type::FLOAT8
    );
    is_plain || element_of(of).is_some()
}

/// Converts a string literal to a literal token of type `of`. `None` if it does not parse as that
/// type.
fn value(text: &Token, of: &Type) -> Option<Token> {
    let number = |number: String| Token::new(Kind::Number, number);
    Some(match parameter(text.bare().as_bytes(), of, false)? {
        Cell::Integer(truth) if *of == Type::BOOL => {
            Token::word(if truth == 0 { "false" } else { "true" })
        }
        Cell::Integer(whole) => number(whole.to_string()),
        Cell::Real(real) if real.is_finite() => number(format!("{real:?}")),
        Cell::Real(real) if real > 0.0 => number("9e999".into()),
        Cell::Real(real) if real < 0.0 => number("-9e999".into()),
        Cell::Text(json) if *of == Type::UUID || element_of(of).is_some() => {
            Token::new(Kind::Text, quoted(&json))
        }
        Cell::Real(_) => text.clone(),
        _ => return None,
    })
}

/// Converts the string literals that an `UPDATE` assigns to the types of their columns. One that
/// does not parse stays a string, as an attribute may have any type. `values` is the query for the
/// new values.
pub(in super::super) fn with_assigned_texts(values: &[Token], columns: &Columns<'_>) -> Vec<Token> {
    let mut values = values.to_vec();
    // From the end, so that no index changes before its turn.
    for (at, name) in assigned(&values).into_iter().rev() {
        let Some(text) = values.get_mut(at).filter(|it| it.kind == Kind::Text) else { continue };
        match columns(&name) {
            Some(Type::TIMESTAMPTZ) => {
                let is_time =
                    parameter(text.bare().as_bytes(), &Type::TIMESTAMPTZ, false).is_some();
                let cast = [Token::new(Kind::Operator, "::"), Token::word("timestamptz")];
                values.splice(at + 1..at + 1, cast.into_iter().filter(|_| is_time));
            }
            Some(Type::JSON) => text.text = quoted(&list(&text.bare())),
            Some(Type::VARCHAR) => {
                if let Some(value) = value(text, &guessed(&text.bare())) {
                    *text = value;
                }
            }
            Some(of) if is_converted(&of) && !is_spelled_number(&text.bare()) => {
                if let Some(value) = value(text, &of) {
                    *text = value;
                }
            }
            _ => {}
        }
    }
    with_assigned_numbers(values)
}

/// Quotes the numbers that an `UPDATE` assigns, if they would lose characters.
fn with_assigned_numbers(mut values: Vec<Token>) -> Vec<Token> {
    let outside: Vec<usize> = super::at_depth_0(&values).map(|(at, _)| at).collect();
    let begins = |at: &&usize| **at == 0 || values[**at].kind == Kind::Comma;
    let starts: Vec<usize> = outside.iter().filter(begins).map(|at| at + 1).collect();
    for start in starts.into_iter().rev() {
        let Some(length) = values[start..].iter().take(3).position(|it| it.is("as")) else {
            continue;
        };
        let literal = quoted_literal(&values[start..start + length]);
        // An exponent is how drivers write floats.
        let is_kept = |it: &Token| is_spelled_number(&it.bare()) && !it.text.contains(['e', 'E']);
        if let Some(text) = literal.filter(is_kept) {
            values.splice(start..start + length, [text]);
        }
    }
    values
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::super::lexer::{joined, tokens};
    use super::super::super::translate::with_colons;
    use super::super::parameters;
    use super::*;

    fn column(name: &str) -> Option<Type> {
        Some(match name {
            "own" => Type::BOOL,
            "cpus" => Type::INT8,
            "load" => Type::FLOAT8,
            "id" => Type::TEXT,
            "since" => Type::TIMESTAMPTZ,
            "tags" => Type::JSON,
            _ => return None,
        })
    }

    #[test]
    fn string_literals_take_the_type_of_the_value_they_are_compared_with() {
        for (from, to) in [
            ("own = 'true'", "own = true"),
            ("'f' <> own", "false <> own"),
            ("own IN ('t', 'no')", "own IN (true, false)"),
            ("own IS DISTINCT FROM 'off'", "own IS DISTINCT FROM false"),
            ("cpus*2 = '4'", "cpus * 2 = 4"),
            ("cpus%2 = '1'", "cpus % 2 = 1"),
            ("length(id) = ('5')", "length (id) = (5)"),
            ("count(*) > '1' AND id = '1'", "count (*) > 1 AND id = '1'"),
            ("load*2 BETWEEN '1' AND '2.5'", "load * 2 BETWEEN 1.0 AND 2.5"),
            ("CASE cpus WHEN '4' THEN '4' END = '4'", "CASE cpus WHEN 4 THEN '4' END = '4'"),
            ("coalesce(cpus, '0')", "coalesce (cpus, 0)"),
            ("load*2 = ANY('{1.5,2}')", "load * 2 = ANY ('[1.5,2.0]')"),
            ("'{a,\"b c\"}'::text[]", "'[\"a\",\"b c\"]' :: text []"),
            (
                "'{123E4567-e89b12d3a456-426600000001}'::uuid",
                "'123e4567-e89b-12d3-a456-426600000001' :: uuid",
            ),
            // Texts stay as they are where a text is meant, or a column may have texts elsewhere.
            (
                "id LIKE '4' AND cpus = 'many' AND x = '5'",
                "id LIKE '4' AND cpus = 'many' AND x = '5'",
            ),
            ("now() - interval '1 day' < since", "now () - interval '1 day' < since"),
        ] {
            let typed = with_typed_texts(&tokens(from), &column).unwrap();
            assert_eq!(joined(&typed), to, "{from}");
        }
        for wrong in [
            "count(*) > 'x'",
            "length(id) = ''",
            "(1 = 1) = 'maybe'",
            "'{a'::int[]",
            "'12'::uuid",
            "'x'::int",
            "'1.5'::int",
        ] {
            let fault = with_typed_texts(&tokens(wrong), &column).unwrap_err();
            assert_eq!(fault.code, "22P02", "{wrong}");
        }
    }

    #[test]
    fn string_literals_assigned_to_a_column_take_its_type() {
        let from = "SELECT 't' AS \"own\", '5' AS \"cpus\", '5' AS \"id\", 'db' AS \"load\", \
                    '2026-11-28' AS \"since\", '{a}' AS \"tags\", '5' AS \"new\" FROM self \
                    WHERE id = '5'";
        let to = "SELECT true AS \"own\", 5 AS \"cpus\", '5' AS \"id\", 'db' AS \"load\", \
                  '2026-11-28' :: timestamptz AS \"since\", '[\"a\"]' AS \"tags\", '5' AS \"new\" \
                  FROM self WHERE id = '5'";
        assert_eq!(joined(&with_assigned_texts(&tokens(from), &column)), to);
    }

    proptest! {
        #[test]
        fn type_inference_does_not_panic_on_arbitrary_statements(
            words in prop::collection::vec(prop::sample::select(vec![
                "select", "own", "cpus", "since", "as", "'1'", "'t'", "$1", "array", "cast", "case",
                "when", "then", "end", "in", "any", "between", "and", "is", "not", "distinct",
                "from", "order", "concat", "text", "int", "::", "=", "<", "||", "-", "+", ",", ".",
                "(", ")", "[", "]", "interval", "at", "time", "zone",
            ]), 0..40)
        ) {
            let statement = with_colons(tokens(&words.join(" ")));
            let _ = parameters(&statement, &column);
            let _ = with_typed_texts(&statement, &column);
            let _ = with_assigned_texts(&statement, &column);
        }
    }
}
