//! Casts that check their values, as PostgreSQL does: SQLite's own turn any text into a number.

use std::num::IntErrorKind;
use std::ops::RangeInclusive;

use pgwire::api::Type;
use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::{Value as Cell, ValueRef};
use rusqlite::{Connection, Error, Result};
use serde_json::Value as Json;

use super::{text, user};
use crate::sql::types::{items, text_of};

/// The integer types: the name of the cast function, PostgreSQL's name for the type, and its range.
const WHOLE: [(&str, &str, RangeInclusive<i64>); 4] = [
    ("pg_int2", "smallint", -0x8000..=0x7fff),
    ("pg_int4", "integer", -0x8000_0000..=0x7fff_ffff),
    ("pg_int8", "bigint", i64::MIN..=i64::MAX),
    ("pg_oid", "oid", -0x8000_0000..=0xffff_ffff),
];
/// 2^63, the smallest float that is too large for an `i64`.
const WHOLE_END: f64 = 9_223_372_036_854_775_808.0;
/// The words that PostgreSQL accepts as booleans, each with its shortest abbreviation.
const TRUTHS: [(&str, usize, bool); 8] = [
    ("true", 1, true),
    ("false", 1, false),
    ("yes", 1, true),
    ("no", 1, false),
    ("on", 2, true),
    ("off", 2, false),
    ("1", 1, true),
    ("0", 1, false),
];

pub(super) fn load(connection: &Connection, flags: FunctionFlags) -> Result<()> {
    for (name, of, range) in WHOLE {
        connection.create_scalar_function(name, 1, flags, move |context| {
            whole(context.get_raw(0), of, &range)
        })?;
    }
    connection.create_scalar_function("pg_float8", 1, flags, |context| {
        float(context.get_raw(0), "double precision")
    })?;
    connection.create_scalar_function("pg_float4", 1, flags, |context| {
        let Some(number) = float(context.get_raw(0), "real")? else { return Ok(None) };
        let short = number as f32;
        if short.is_infinite() && number.is_finite() {
            return Err(out_of_range(&number.to_string(), "real"));
        }
        // The shortest decimal that means the same `real`, as PostgreSQL writes it.
        Ok(short.to_string().parse::<f64>().ok())
    })?;
    for arguments in [1, 3] {
        connection
            .create_scalar_function("pg_numeric", arguments, flags, |context| numeric(context))?;
    }
    for name in ["pg_bool", "pg_boolean"] {
        connection.create_scalar_function(name, 1, flags, |context| {
            Ok(match context.get_raw(0) {
                ValueRef::Null => None,
                ValueRef::Integer(number) => Some(number != 0),
                ValueRef::Real(number) => Some(number != 0.0),
                ValueRef::Blob(_) => return Err(no_cast("bytea", "boolean")),
                ValueRef::Text(_) => {
                    let text = text(context, 0).unwrap_or_default();
                    Some(truth(&text).ok_or_else(|| wrong("boolean", &text))?)
                }
            })
        })?;
    }
    // An array of numbers, whose elements may be texts.
    connection.create_scalar_function("pg_array", 2, flags, |context| {
        let Some(all) = text(context, 0) else { return Ok(None) };
        let is_whole = text(context, 1).is_some_and(|it| it == "INTEGER");
        let number = |item: Json| {
            let Json::String(text) = &item else { return Ok(item) };
            let whole = text.trim().parse::<i64>().map(Json::from).ok();
            let float = || text.trim().parse::<f64>().map(Json::from).ok().filter(|_| !is_whole);
            let of = if is_whole { "integer" } else { "double precision" };
            whole.or_else(float).ok_or_else(|| wrong(of, text))
        };
        let numbers = items(&all).into_iter().map(number).collect::<Result<Vec<Json>>>()?;
        Ok(Some(Json::Array(numbers).to_string()))
    })?;
    connection.create_scalar_function("pg_text", 1, flags, |context| {
        let cell = context.get::<Cell>(0)?;
        let text = matches!(cell, Cell::Real(_)).then(|| text_of(&cell, &Type::FLOAT8)).flatten();
        Ok(text.map_or(cell, Cell::Text))
    })?;
    for name in ["pg_json", "pg_jsonb"] {
        connection.create_scalar_function(name, 1, flags, |context| {
            let Some(text) = text(context, 0) else { return Ok(None) };
            let is_json = serde_json::from_str::<Json>(&text).is_ok();
            if is_json { Ok(Some(text)) } else { Err(wrong("json", &text)) }
        })?;
    }
    connection.create_scalar_function("pg_uuid", 1, flags, |context| {
        let Some(text) = text(context, 0) else { return Ok(None) };
        uuid(&text).map(Some).ok_or_else(|| wrong("uuid", &text))
    })
}

fn wrong(of: &str, text: &str) -> Error {
    user(format!("invalid input syntax for type {of}: \"{text}\""))
}

fn out_of_range(text: &str, of: &str) -> Error {
    user(format!("value \"{text}\" is out of range for type {of}"))
}

fn no_cast(from: &str, to: &str) -> Error {
    user(format!("cannot cast type {from} to {to}"))
}

/// Casts `value` to the integer type `of`, and fails outside `range`. Floats are rounded to
/// nearest, ties to even.
fn whole(value: ValueRef<'_>, of: &str, range: &RangeInclusive<i64>) -> Result<Cell> {
    let number = match value {
        ValueRef::Null => return Ok(Cell::Null),
        ValueRef::Integer(number) => Some(number),
        ValueRef::Real(number) => {
            let number = number.round_ties_even();
            (-WHOLE_END..WHOLE_END).contains(&number).then_some(number as i64)
        }
        ValueRef::Text(text) => {
            let text = String::from_utf8_lossy(text);
            let number = text.trim().parse::<i64>().map_err(|error| match error.kind() {
                IntErrorKind::PosOverflow | IntErrorKind::NegOverflow => out_of_range(&text, of),
                _ => wrong(of, &text),
            })?;
            if !range.contains(&number) {
                return Err(out_of_range(&text, of));
            }
            Some(number)
        }
        ValueRef::Blob(_) => return Err(no_cast("bytea", of)),
    };
    let number = number.filter(|it| range.contains(it));
    number.map(Cell::Integer).ok_or_else(|| user(format!("{of} out of range")))
}

fn float(value: ValueRef<'_>, of: &str) -> Result<Option<f64>> {
    Ok(match value {
        ValueRef::Null => None,
        ValueRef::Integer(number) => Some(number as f64),
        ValueRef::Real(number) => Some(number),
        ValueRef::Text(text) => {
            let text = String::from_utf8_lossy(text);
            let number: f64 = text.trim().parse().map_err(|_| wrong(of, &text))?;
            if number.is_nan() {
                return Err(user("NaN is not supported"));
            }
            if number.is_infinite() && text.bytes().any(|it| it.is_ascii_digit()) {
                return Err(out_of_range(&text, of));
            }
            Some(number)
        }
        ValueRef::Blob(_) => return Err(no_cast("bytea", of)),
    })
}

/// Implements `pg_numeric(x [, precision, scale])`, the cast to `numeric`: rounds to `scale`
/// digits, and fails if `precision` is exceeded.
fn numeric(context: &Context<'_>) -> Result<Option<f64>> {
    let Some(number) = float(context.get_raw(0), "numeric")? else { return Ok(None) };
    if context.len() < 3 {
        return Ok(Some(number));
    }
    let (precision, scale) = (context.get::<i32>(1)?, context.get::<i32>(2)?);
    let number = rounded(number, scale);
    if number.abs() >= 10_f64.powi(precision.saturating_sub(scale)) {
        return Err(user("numeric field overflow"));
    }
    Ok(Some(number))
}

/// Rounds `number` to `scale` decimal places, based on its decimal representation. Ties round away
/// from zero.
fn rounded(number: f64, scale: i32) -> f64 {
    let Ok(places) = usize::try_from(scale) else {
        let unit = 10_f64.powi(scale.saturating_neg());
        return (number / unit).round() * unit;
    };
    let text = number.to_string();
    let end = text.find('.').map(|point| point.saturating_add(1).saturating_add(places));
    let cut = end.and_then(|end| Some((text.get(..end)?, text.as_bytes().get(end)?)));
    let Some((kept, next)) = cut else { return number };
    let kept: f64 = kept.parse().unwrap_or(number);
    if *next < b'5' {
        return kept;
    }
    let more = kept + 10_f64.powi(scale.saturating_neg()).copysign(number);
    format!("{more:.places$}").parse().unwrap_or(more)
}

/// Parses a boolean as PostgreSQL does, accepting unambiguous prefixes such as `t` for `true`.
fn truth(text: &str) -> Option<bool> {
    let text = text.trim().to_ascii_lowercase();
    let is_word =
        |(word, least, _): &&(&str, usize, bool)| text.len() >= *least && word.starts_with(&*text);
    TRUTHS.iter().find(is_word).map(|(.., truth)| *truth)
}

/// Parses a UUID, with or without hyphens and braces, and writes it in its usual form.
fn uuid(text: &str) -> Option<String> {
    let bare = text.strip_prefix('{').and_then(|it| it.strip_suffix('}')).unwrap_or(text);
    let digits: String = bare.chars().filter(|it| *it != '-').collect();
    let is_uuid = digits.len() == 32 && digits.bytes().all(|it| it.is_ascii_hexdigit());
    let digits = is_uuid.then(|| digits.to_ascii_lowercase())?;
    let parts = [0..8, 8..12, 12..16, 16..20, 20..32].map(|part| digits.get(part).unwrap_or(""));
    Some(parts.join("-"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn casts_round_numbers_and_reject_invalid_input() {
        let connection = Connection::open_in_memory().unwrap();
        load(&connection, FunctionFlags::SQLITE_UTF8).unwrap();
        let cast = |call: &str| -> Result<Cell> {
            connection.query_row(&format!("SELECT {call}"), [], |row| row.get(0))
        };
        for (call, result) in [
            ("pg_int4(' 42 ')", Cell::Integer(42)),
            ("pg_int4(1.5)", Cell::Integer(2)),
            ("pg_int4(2.5)", Cell::Integer(2)),
            ("pg_int8('9223372036854775807')", Cell::Integer(i64::MAX)),
            ("pg_float8('1e3')", Cell::Real(1000.0)),
            ("pg_float4(1.23456789)", Cell::Real(1.234_567_9)),
            ("pg_numeric(12.345, 4, 1)", Cell::Real(12.3)),
            ("pg_numeric('2.675', 10, 2)", Cell::Real(2.68)),
            ("pg_numeric(-9.995, 4, 2)", Cell::Real(-10.0)),
            ("pg_numeric(1250, 4, -2)", Cell::Real(1300.0)),
            ("pg_bool(' TR')", Cell::Integer(1)),
            ("pg_bool('off')", Cell::Integer(0)),
            ("pg_array('{1,NULL}', 'INTEGER')", Cell::Text("[1,null]".into())),
            ("pg_array('{1.5,2}', 'REAL')", Cell::Text("[1.5,2]".into())),
            ("pg_text(2.0)", Cell::Text("2".into())),
            ("pg_json('[1]')", Cell::Text("[1]".into())),
            (
                "pg_uuid('{A0EEBC999C0B4EF8BB6D6BB9BD380A11}')",
                Cell::Text("a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11".into()),
            ),
        ] {
            assert_eq!(cast(call).unwrap(), result, "{call}");
        }
        for (call, fault) in [
            ("pg_int4('x')", "invalid input syntax for type integer: \"x\""),
            ("pg_int4('')", "invalid input syntax for type integer: \"\""),
            ("pg_int4('1.5')", "invalid input syntax for type integer: \"1.5\""),
            ("pg_int2(99999)", "smallint out of range"),
            ("pg_int2('99999')", "value \"99999\" is out of range for type smallint"),
            ("pg_int8(1e30)", "bigint out of range"),
            ("pg_float8('x')", "invalid input syntax for type double precision: \"x\""),
            ("pg_float8('1e999')", "value \"1e999\" is out of range for type double precision"),
            ("pg_numeric(1000, 3, 1)", "numeric field overflow"),
            ("pg_bool('maybe')", "invalid input syntax for type boolean: \"maybe\""),
            ("pg_bool('o')", "invalid input syntax for type boolean: \"o\""),
            ("pg_array('{1,x}', 'INTEGER')", "invalid input syntax for type integer: \"x\""),
            ("pg_json('{')", "invalid input syntax for type json: \"{\""),
            ("pg_uuid('a')", "invalid input syntax for type uuid: \"a\""),
        ] {
            assert!(cast(call).unwrap_err().to_string().contains(fault), "{call}");
        }
        for (name, ..) in WHOLE {
            assert_eq!(cast(&format!("{name}(NULL)")).unwrap(), Cell::Null);
        }
        assert_eq!(cast("pg_numeric(NULL, 3, 1)").unwrap(), Cell::Null);
    }
}
