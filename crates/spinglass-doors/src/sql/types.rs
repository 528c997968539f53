//! Converts values between the table, SQLite and PostgreSQL's clients.

mod arrays;
mod forms;
mod parameters;
mod spans;
mod times;
mod zones;

use bytes::{BufMut as _, BytesMut};
pub(super) use forms::written;
pub(super) use parameters::{guessed, list, parameter};
use pgwire::api::Type;
use pgwire::api::portal::Format;
use pgwire::api::results::FieldInfo;
use pgwire::messages::data::DataRow;
use rusqlite::types::Value as Cell;
use serde_json::Value as Json;
pub(super) use spans::Span;
use spinglass::{Time, Value};
use spinglass_agent::json::{of_json, to_json};
pub(super) use times::{Clock, Moment};
pub(super) use zones::Zone;

/// The type of a column's values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Holds {
    Bool,
    Int,
    Float,
    Text,
    Bytes,
    Time,
    List,
    /// Only decimals that are texts for their spelling, such as `0.50`. See [`super::numerals`].
    Decimals,
    /// Such numbers of any spelling, among numbers or texts.
    Numerals,
    /// A column whose values have mixed types, or that has no values yet. Clients receive it as
    /// text.
    Any,
}

const DAY_MICROS: i64 = 86_400_000_000;
/// Microseconds between the Unix epoch, which attribute timestamps use, and PostgreSQL's epoch of
/// 2000-01-01.
const EPOCH_MICROS: i64 = 946_684_800_000_000;

impl Holds {
    /// The type of a value; `None` for NULL, which fits any type.
    pub(super) const fn of(value: &Value) -> Option<Self> {
        Some(match value {
            Value::Null => return None,
            Value::Bool(_) => Self::Bool,
            Value::Int(_) => Self::Int,
            Value::Float(_) => Self::Float,
            Value::Text(_) => Self::Text,
            Value::Bytes(_) => Self::Bytes,
            Value::Time(_) => Self::Time,
            Value::List(_) => Self::List,
        })
    }

    /// The narrowest column type that can hold the values of both `self` and `other`.
    pub(super) fn or(self, other: Self) -> Self {
        match (self, other) {
            _ if self == other => self,
            (
                Self::Int | Self::Float | Self::Decimals,
                Self::Int | Self::Float | Self::Decimals,
            ) => Self::Float,
            (Self::Decimals | Self::Numerals, other) | (other, Self::Decimals | Self::Numerals) => {
                let is_plain = !matches!(other, Self::Bool | Self::Bytes | Self::Time | Self::List);
                if is_plain { Self::Numerals } else { Self::Any }
            }
            _ => Self::Any,
        }
    }

    /// Returns the type name with which the column is declared in SQLite. It determines how values
    /// compare, and the PostgreSQL type that [`typed`] reports. An empty name disables SQLite's
    /// conversions.
    pub(super) const fn declared(self) -> &'static str {
        match self {
            Self::Bool => "BOOLEAN",
            Self::Int => "BIGINT",
            Self::Float => "DOUBLE",
            Self::Text => "TEXT",
            Self::Bytes => "BLOB",
            // SQLite's affinity is that of texts, and the collation compares the texts as times.
            Self::Time => "TIMESTAMPTZ TEXT",
            Self::List => "JSON",
            Self::Decimals | Self::Numerals => "VARCHAR",
            Self::Any => "",
        }
    }
}

/// Maps the declared type of a SQLite column to the PostgreSQL type reported to clients.
pub(super) fn typed(declared: &str) -> Option<Type> {
    Some(match declared {
        "BOOLEAN" => Type::BOOL,
        "BIGINT" => Type::INT8,
        "DOUBLE" => Type::FLOAT8,
        "TEXT" => Type::TEXT,
        "VARCHAR" => Type::VARCHAR,
        "BLOB" => Type::BYTEA,
        "TIMESTAMPTZ" | "TIMESTAMPTZ TEXT" => Type::TIMESTAMPTZ,
        "JSON" => Type::JSON,
        // Types in the catalogue.
        "OID" => Type::OID,
        "NAME" => Type::NAME,
        "INT2" => Type::INT2,
        "INT4" => Type::INT4,
        "INTEGER" => Type::INT8,
        "REAL" => Type::FLOAT8,
        "CHAR1" => Type::CHAR,
        _ => return None,
    })
}

/// Converts an attribute value to a SQLite value. Timestamps and lists become text.
pub(super) fn cell(value: &Value) -> Cell {
    match value {
        Value::Null => Cell::Null,
        Value::Bool(truth) => Cell::Integer((*truth).into()),
        Value::Int(number) => Cell::Integer(*number),
        Value::Float(number) => Cell::Real(number.get()),
        Value::Text(text) => Cell::Text(text.as_ref().to_owned()),
        Value::Bytes(bytes) => Cell::Blob(bytes.to_vec()),
        Value::Time(time) => Cell::Text(Moment::At(time.0).to_string()),
        Value::List(_) => Cell::Text(to_json(value).to_string()),
    }
}

/// Converts a SQLite cell of type `of` to an attribute value. A string that holds a JSON array
/// becomes a list.
pub(super) fn value(cell: &Cell, of: &Type) -> Value {
    match cell {
        Cell::Null => Value::Null,
        Cell::Text(text) if *of == Type::TIMESTAMPTZ => match Moment::parse(text, &Clock::UTC) {
            Some(Moment::At(micros)) if Moment::At(micros).is_finite() => Value::Time(Time(micros)),
            _ => Value::text(text),
        },
        Cell::Integer(number) if *of == Type::BOOL => Value::Bool(*number != 0),
        Cell::Integer(number) => Value::Int(*number),
        Cell::Real(number) => Value::float(*number),
        Cell::Blob(bytes) => Value::bytes(bytes),
        Cell::Text(text) => match serde_json::from_str(text) {
            Ok(list @ Json::Array(_)) => of_json(&list).unwrap_or_else(|_| Value::text(text)),
            _ => Value::text(text),
        },
    }
}

/// Infers the PostgreSQL type of a result column from its values, for a column without a declared
/// type.
pub(super) fn seen<'a>(cells: impl Iterator<Item = &'a Cell>) -> Option<Type> {
    let mut found = None;
    for cell in cells {
        let this = match cell {
            Cell::Null => continue,
            Cell::Integer(_) => Type::INT8,
            Cell::Real(_) => Type::FLOAT8,
            Cell::Text(_) => Type::TEXT,
            Cell::Blob(_) => Type::BYTEA,
        };
        found = match found {
            None => Some(this),
            Some(before) if before == this => Some(this),
            Some(Type::INT8 | Type::FLOAT8) if matches!(this, Type::INT8 | Type::FLOAT8) => {
                Some(Type::FLOAT8)
            }
            Some(_) => return Some(Type::TEXT),
        };
    }
    found
}

/// Encodes a row for the client.
pub(super) fn row(cells: &[Cell], fields: &[FieldInfo]) -> DataRow {
    let mut data = BytesMut::new();
    for (cell, field) in cells.iter().zip(fields) {
        let binary = field.format().value() != 0;
        match bytes_of(cell, field.datatype(), binary) {
            None => data.put_i32(-1),
            Some(bytes) => {
                data.put_i32(i32::try_from(bytes.len()).unwrap_or(i32::MAX));
                data.extend_from_slice(&bytes);
            }
        }
    }
    DataRow::new(data, i16::try_from(fields.len()).unwrap_or(i16::MAX))
}

/// A cell's text in PostgreSQL's format. A value that does not fit the column's type is not
/// converted.
pub(super) fn text_of(cell: &Cell, of: &Type) -> Option<String> {
    Some(match cell {
        Cell::Null => return None,
        Cell::Integer(number) if *of == Type::BOOL => {
            if *number == 0 {
                "f".into()
            } else {
                "t".into()
            }
        }
        Cell::Integer(number) => number.to_string(),
        Cell::Real(number) if number.is_infinite() => {
            if *number > 0.0 {
                "Infinity".into()
            } else {
                "-Infinity".into()
            }
        }
        Cell::Real(number) if number.is_nan() => "NaN".into(),
        Cell::Real(number) => number.to_string(),
        Cell::Text(text) => text.clone(),
        Cell::Blob(bytes) => {
            format!("\\x{}", const_hex::encode(bytes))
        }
    })
}

fn bytes_of(cell: &Cell, of: &Type, binary: bool) -> Option<Vec<u8>> {
    if !binary {
        return text_of(cell, of).map(String::into_bytes);
    }
    let int = match cell {
        Cell::Null => return None,
        Cell::Integer(number) => *number,
        Cell::Real(number) => *number as i64,
        Cell::Text(text) => text.parse().unwrap_or(0),
        Cell::Blob(_) => 0,
    };
    Some(match *of {
        Type::BOOL => vec![u8::from(int != 0)],
        Type::INT2 => (int as i16).to_be_bytes().to_vec(),
        Type::INT4 => (int as i32).to_be_bytes().to_vec(),
        Type::OID => (int as u32).to_be_bytes().to_vec(),
        Type::INT8 => int.to_be_bytes().to_vec(),
        Type::FLOAT8 => match cell {
            Cell::Real(number) => number.to_be_bytes().to_vec(),
            Cell::Text(text) => text.parse().unwrap_or(f64::NAN).to_be_bytes().to_vec(),
            _ => (int as f64).to_be_bytes().to_vec(),
        },
        Type::TIMESTAMPTZ | Type::TIMESTAMP | Type::DATE | Type::TIME | Type::INTERVAL => {
            time_bytes(&text_of(cell, of)?, of)?
        }
        Type::BYTEA => match cell {
            Cell::Blob(bytes) => bytes.clone(),
            _ => text_of(cell, of)?.into_bytes(),
        },
        _ => text_of(cell, of)?.into_bytes(),
    })
}

/// Encodes a time, a date or an interval in PostgreSQL's binary format. Returns `None` for any
/// other text: the client then receives NULL.
fn time_bytes(text: &str, of: &Type) -> Option<Vec<u8>> {
    if matches!(*of, Type::TIME | Type::INTERVAL) {
        let Span { months, days, micros } = Span::parse(text)?;
        let [days, months] = [days, months].map(i32::try_from);
        let calendar = [days.ok()?, months.ok()?].map(i32::to_be_bytes).concat();
        let calendar = if *of == Type::INTERVAL { calendar } else { Vec::new() };
        return Some([&micros.to_be_bytes(), &calendar[..]].concat());
    }
    let moment = Moment::parse(text, &Clock::UTC)?;
    let micros = match moment {
        _ if moment.is_finite() => moment.micros().checked_sub(EPOCH_MICROS)?,
        _ => moment.micros(),
    };
    if *of != Type::DATE {
        return Some(micros.to_be_bytes().to_vec());
    }
    let days = match micros {
        i64::MAX => i32::MAX,
        i64::MIN => i32::MIN,
        micros => i32::try_from(micros.div_euclid(DAY_MICROS)).ok()?,
    };
    Some(days.to_be_bytes().to_vec())
}

/// The elements of an array in JSON's format or PostgreSQL's, `{a,"b c",NULL}`. Any other text is
/// split into words.
pub(super) fn items(array: &str) -> Vec<Json> {
    if let Ok(Json::Array(items)) = serde_json::from_str(array) {
        return items;
    }
    match array.strip_prefix('{').and_then(|it| it.strip_suffix('}')) {
        Some("") => Vec::new(),
        Some(inside) => parted(inside),
        None => array.split_whitespace().map(bare_item).collect(),
    }
}

fn parted(inside: &str) -> Vec<Json> {
    let (mut items, mut item) = (Vec::new(), String::new());
    let (mut in_quotes, mut was_quoted) = (false, false);
    let mut letters = inside.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => item.extend(letters.next()),
            '"' => (in_quotes, was_quoted) = (!in_quotes, true),
            ',' if !in_quotes => {
                let text = std::mem::take(&mut item);
                items.push(if was_quoted { Json::from(text) } else { bare_item(&text) });
                was_quoted = false;
            }
            other => item.push(other),
        }
    }
    items.push(if was_quoted { Json::from(item) } else { bare_item(&item) });
    items
}

fn bare_item(text: &str) -> Json {
    let text = text.trim();
    if text.eq_ignore_ascii_case("null") {
        return Json::Null;
    }
    text.parse::<i64>().map_or_else(|_| Json::from(text), Json::from)
}

/// Whether PostgreSQL accepts this text as true.
pub(super) fn is_true(text: &str) -> bool {
    truth(text) == Some(true)
}

/// Reads a truth value, which may be abbreviated.
fn truth(text: &str) -> Option<bool> {
    let text = text.trim().to_ascii_lowercase();
    let is = |word: &str| !text.is_empty() && word.starts_with(&text);
    match &*text {
        "on" | "1" => Some(true),
        "of" | "off" | "0" => Some(false),
        _ if is("true") || is("yes") => Some(true),
        _ if is("false") || is("no") => Some(false),
        _ => None,
    }
}

/// Parses bytes in the format `\x00ff`.
pub(super) fn unhex(text: &str) -> Option<Vec<u8>> {
    // The decoder would skip a leading `0x`, which PostgreSQL does not.
    let digits = text.strip_prefix("\\x").filter(|digits| !digits.contains(['x', 'X']))?;
    const_hex::decode(digits).ok()
}

/// Builds the `RowDescription` fields for result columns: name, type, size, and text or binary
/// format.
pub(super) fn fields(columns: &[(String, Type)], format: &Format) -> Vec<FieldInfo> {
    let field = |(at, (name, of)): (usize, &(String, Type))| {
        let format = match format {
            Format::Individual(codes) if at >= codes.len() => Format::UnifiedText.format_for(at),
            format => format.format_for(at),
        };
        let size = match *of {
            Type::BOOL | Type::CHAR => 1,
            Type::INT2 => 2,
            Type::INT4 | Type::OID | Type::DATE => 4,
            Type::INT8 | Type::FLOAT8 | Type::TIMESTAMPTZ | Type::TIMESTAMP | Type::TIME => 8,
            Type::INTERVAL => 16,
            Type::NAME => 64,
            _ => -1,
        };
        FieldInfo::new(name.clone(), None, None, of.clone(), format).with_type_size(size)
    };
    columns.iter().enumerate().map(field).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attribute_values_convert_to_sql_cells_and_back() {
        let list = Value::list([Value::Int(1), Value::text("a")]);
        assert_eq!(cell(&list), Cell::Text("[1,\"a\"]".into()));
        assert_eq!(value(&cell(&list), &Type::JSON), list);
        assert_eq!(value(&Cell::Integer(1), &Type::BOOL), Value::Bool(true));
        let time = Value::Time(Time(EPOCH_MICROS + 1));
        assert_eq!(cell(&time), Cell::Text("2000-01-01 00:00:00.000001+00".into()));
        let sent = bytes_of(&cell(&time), &Type::TIMESTAMPTZ, true);
        assert_eq!(sent, Some(1_i64.to_be_bytes().to_vec()));
        assert_eq!(parameter(&1_i64.to_be_bytes(), &Type::TIMESTAMPTZ, true), Some(cell(&time)));
    }

    #[test]
    fn dates_times_and_intervals_encode_in_the_postgres_binary_format() {
        let sent = |text: &str, of: Type| bytes_of(&Cell::Text(text.into()), &of, true);
        let bytes = |words: &[i32]| Some(words.iter().flat_map(|it| it.to_be_bytes()).collect());
        assert_eq!(sent("2000-01-02", Type::DATE), bytes(&[1]));
        assert_eq!(sent("infinity", Type::DATE), bytes(&[i32::MAX]));
        assert_eq!(sent("-infinity", Type::TIMESTAMP), Some(i64::MIN.to_be_bytes().into()));
        assert_eq!(sent("2000-01-01 00:00:01", Type::TIMESTAMP), bytes(&[0, 1_000_000]));
        assert_eq!(sent("00:00:01", Type::TIME), bytes(&[0, 1_000_000]));
        assert_eq!(sent("1 mon 2 days 00:00:01", Type::INTERVAL), bytes(&[0, 1_000_000, 2, 1]));
        assert_eq!(sent("no time", Type::TIMESTAMPTZ), None);
    }

    #[test]
    fn arrays_parse_from_both_postgres_and_json_syntax() {
        let mixed = [Json::from(1), Json::from("b, c"), Json::Null, Json::from("null")];
        assert_eq!(items(r#"{1,"b, c",NULL,"null"}"#), mixed);
        assert_eq!(items("[1,\"b, c\",null,\"null\"]"), mixed);
        assert_eq!(items("1 2"), [Json::from(1), Json::from(2)]);
        assert!(items("{}").is_empty());
        let sent = parameter(b"{a,b}", &Type::TEXT_ARRAY, false);
        assert_eq!(sent, Some(Cell::Text("[\"a\",\"b\"]".into())));
    }

    #[test]
    fn a_column_type_is_inferred_from_its_values() {
        let int = Cell::Integer(1);
        let text = Cell::Text("a".into());
        assert_eq!(seen([&Cell::Null, &int].into_iter()), Some(Type::INT8));
        assert_eq!(seen([&Cell::Real(0.5), &int].into_iter()), Some(Type::FLOAT8));
        assert_eq!(seen([&text, &int].into_iter()), Some(Type::TEXT));
        assert_eq!(seen([&Cell::Null].into_iter()), None);
    }
}
