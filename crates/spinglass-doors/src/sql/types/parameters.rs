//! Values that clients send with a statement, in PostgreSQL's text and binary forms.
//!
//! Invariants: for any input, reading takes time and memory in proportion to the number of bytes,
//! and no memory is reserved for data that has not arrived. Values that PostgreSQL refuses are
//! refused.

use std::fmt::Write as _;
use std::net::IpAddr;

use pgwire::api::Type;
use rusqlite::types::Value as Cell;
use serde_json::Value as Json;
use spinglass::Value;

use super::super::catalogue::element_of;
use super::{Clock, DAY_MICROS, EPOCH_MICROS, Moment, Span, arrays, text_of, truth, unhex};

/// The most dimensions of an array, as in PostgreSQL.
pub(super) const DIMENSIONS_MAX: usize = 6;

/// Decodes a bound parameter to a SQLite value, or `None` if it is invalid. For a numeric or
/// boolean type, text that does not parse is kept as a string.
pub(in super::super) fn parameter(bytes: &[u8], of: &Type, binary: bool) -> Option<Cell> {
    if binary { of_binary(bytes, of) } else { of_text(text(bytes)?, of) }
}

/// Decodes `bytes` as UTF-8. Rejects NUL bytes, which PostgreSQL does not allow in strings.
fn text(bytes: &[u8]) -> Option<&str> {
    std::str::from_utf8(bytes).ok().filter(|text| !text.contains('\0'))
}

fn of_binary(bytes: &[u8], of: &Type) -> Option<Cell> {
    Some(match *of {
        Type::BOOL => Cell::Integer(i64::from(<[u8; 1]>::try_from(bytes).ok()? != [0])),
        Type::INT2 => Cell::Integer(i16::from_be_bytes(bytes.try_into().ok()?).into()),
        Type::INT4 => Cell::Integer(i32::from_be_bytes(bytes.try_into().ok()?).into()),
        Type::OID => Cell::Integer(u32::from_be_bytes(bytes.try_into().ok()?).into()),
        Type::INT8 => Cell::Integer(i64::from_be_bytes(bytes.try_into().ok()?)),
        Type::FLOAT4 => Cell::Real(f32::from_be_bytes(bytes.try_into().ok()?).into()),
        Type::FLOAT8 => Cell::Real(f64::from_be_bytes(bytes.try_into().ok()?)),
        Type::BYTEA => Cell::Blob(bytes.to_vec()),
        Type::TIMESTAMPTZ => time(i64::from_be_bytes(bytes.try_into().ok()?), Moment::At)?,
        Type::TIMESTAMP => time(i64::from_be_bytes(bytes.try_into().ok()?), Moment::Local)?,
        Type::DATE => match i32::from_be_bytes(bytes.try_into().ok()?) {
            i32::MAX => time(i64::MAX, Moment::Date)?,
            i32::MIN => time(i64::MIN, Moment::Date)?,
            days => time(i64::from(days).checked_mul(DAY_MICROS)?, Moment::Date)?,
        },
        Type::TIME => {
            let micros = i64::from_be_bytes(bytes.try_into().ok()?);
            let is_of_day = (0..=DAY_MICROS).contains(&micros);
            is_of_day.then(|| Cell::Text(Span { micros, ..Span::default() }.to_string()))?
        }
        Type::INTERVAL => {
            let mut bytes = Reader(bytes);
            let micros = i64::from_be_bytes(bytes.take(8)?.try_into().ok()?);
            let (days, months) = (bytes.number()?.into(), bytes.number()?.into());
            let span = Span { months, days, micros };
            bytes.0.is_empty().then(|| Cell::Text(span.to_string()))?
        }
        Type::NUMERIC => numeric(bytes)?,
        Type::JSONB => {
            let (version, json) = bytes.split_first()?;
            Cell::Text(text(json).filter(|_| *version == 1)?.into())
        }
        Type::UUID => Cell::Text(uuid(u128::from_be_bytes(bytes.try_into().ok()?))?),
        Type::INET | Type::CIDR => Cell::Text(address(bytes)?),
        Type::TIMETZ => Cell::Text(time_of_day(bytes)?),
        Type::TEXT
        | Type::VARCHAR
        | Type::BPCHAR
        | Type::NAME
        | Type::CHAR
        | Type::UNKNOWN
        | Type::JSON
        | Type::XML => Cell::Text(text(bytes)?.into()),
        _ => array(bytes, &element_of(of)?)?,
    })
}

fn uuid(id: u128) -> Option<String> {
    let digits = format!("{id:032x}");
    let part = |from: usize, to: usize| digits.get(from..to);
    Some([part(0, 8)?, part(8, 12)?, part(12, 16)?, part(16, 20)?, part(20, 32)?].join("-"))
}

/// Decodes a binary `inet` or `cidr` value to text. The format is: family, prefix length, a `cidr`
/// flag, address length, address.
fn address(bytes: &[u8]) -> Option<String> {
    /// PostgreSQL's address family code for IPv4.
    const V4: u8 = 2;
    const V6: u8 = 3;
    let [family, bits, is_network, length, address @ ..] = bytes else { return None };
    let address: IpAddr = match *family {
        V4 => <[u8; 4]>::try_from(address).ok()?.into(),
        V6 => <[u8; 16]>::try_from(address).ok()?.into(),
        _ => return None,
    };
    let bytes: u8 = if address.is_ipv4() { 4 } else { 16 };
    if *length != bytes || *bits > bytes * 8 {
        return None;
    }
    let is_host = *bits == bytes * 8 && *is_network == 0;
    Some(if is_host { address.to_string() } else { format!("{address}/{bits}") })
}

/// Reads a time of day with a zone, which is given in seconds west of Greenwich.
fn time_of_day(bytes: &[u8]) -> Option<String> {
    /// The exclusive limit on a time zone's UTC offset in PostgreSQL, in seconds: 16 hours.
    const ZONE_SECONDS: u32 = 16 * 3600;
    let mut bytes = Reader(bytes);
    let micros = i64::from_be_bytes(bytes.take(8)?.try_into().ok()?);
    let west = bytes.number()?;
    let is_good = (0..=DAY_MICROS).contains(&micros) && west.unsigned_abs() < ZONE_SECONDS;
    if !is_good || !bytes.0.is_empty() {
        return None;
    }
    let sign = if west > 0 { '-' } else { '+' };
    let away = west.unsigned_abs();
    let mut text = format!("{}{sign}{:02}", Span { micros, ..Span::default() }, away / 3600);
    if away % 3600 != 0 {
        let _ = write!(text, ":{:02}", away / 60 % 60);
    }
    if away % 60 != 0 {
        let _ = write!(text, ":{:02}", away % 60);
    }
    Some(text)
}

/// Reads a time in microseconds since the start of 2000. The smallest and the largest number stand
/// for `-infinity` and `infinity`.
fn time(micros: i64, of: fn(i64) -> Moment) -> Option<Cell> {
    if micros == i64::MAX || micros == i64::MIN {
        return Some(Cell::Text(of(micros).to_string()));
    }
    let moment = of(micros.checked_add(EPOCH_MICROS)?);
    moment.has_year().then(|| Cell::Text(moment.to_string()))
}

/// Reads a `numeric`: digits to the base 10,000, with a weight, a sign and a scale.
fn numeric(bytes: &[u8]) -> Option<Cell> {
    let (words, rest) = bytes.as_chunks::<2>();
    let [count, weight, sign, _scale, digits @ ..] = words else { return None };
    let count = usize::try_from(i16::from_be_bytes(*count)).ok()?;
    if digits.len() != count || !rest.is_empty() {
        return None;
    }
    let sign = match u16::from_be_bytes(*sign) {
        0 => "",
        0x4000 => "-",
        0xC000 => return Some(Cell::Real(f64::NAN)),
        0xD000 => return Some(Cell::Real(f64::INFINITY)),
        0xF000 => return Some(Cell::Real(f64::NEG_INFINITY)),
        _ => return None,
    };
    let mut written = format!("{sign}0");
    for digit in digits {
        let digit = u16::from_be_bytes(*digit);
        if digit > 9999 {
            return None;
        }
        let _ = write!(written, "{digit:04}");
    }
    // The weight of the last digit is 10,000 to this power.
    let power = i64::from(i16::from_be_bytes(*weight)) + 1 - i64::try_from(count).ok()?;
    let _ = write!(written, "e{}", power * 4);
    written.parse().ok().map(Cell::Real)
}

/// Reads an array as JSON. The format has the number of dimensions, a flag for NULLs, the type of
/// the elements, the length and first index of each dimension, and the elements, each with its
/// length.
fn array(bytes: &[u8], element: &Type) -> Option<Cell> {
    let mut bytes = Reader(bytes);
    let dimensions = usize::try_from(bytes.number()?).ok()?;
    let (flags, of) = (bytes.number()?, bytes.number()?);
    if dimensions > DIMENSIONS_MAX || !(0..=1).contains(&flags) || of as u32 != element.oid() {
        return None;
    }
    let mut lengths = [0; DIMENSIONS_MAX];
    let lengths = lengths.get_mut(..dimensions)?;
    for length in &mut *lengths {
        *length = usize::try_from(bytes.number()?).ok()?;
        let _first = bytes.number()?;
    }
    let mut json = String::new();
    if lengths.is_empty() || lengths.contains(&0) {
        json.push_str("[]");
    } else {
        write_array(&mut bytes, lengths, element, &mut json)?;
    }
    bytes.0.is_empty().then_some(Cell::Text(json))
}

fn write_array(
    bytes: &mut Reader<'_>,
    lengths: &[usize],
    of: &Type,
    json: &mut String,
) -> Option<()> {
    let Some((length, inner)) = lengths.split_first() else {
        return write_item(bytes, of, json);
    };
    for at in 0..*length {
        json.push(if at == 0 { '[' } else { ',' });
        write_array(bytes, inner, of, json)?;
    }
    json.push(']');
    Some(())
}

fn write_item(bytes: &mut Reader<'_>, of: &Type, json: &mut String) -> Option<()> {
    let length = bytes.number()?;
    if length == -1 {
        json.push_str("null");
        return Some(());
    }
    let item = of_binary(bytes.take(usize::try_from(length).ok()?)?, of)?;
    let _ = write!(json, "{}", to_json(&item, of)?);
    Some(())
}

/// An element of an array as JSON.
fn to_json(item: &Cell, of: &Type) -> Option<Json> {
    Some(match item {
        Cell::Integer(truth) if *of == Type::BOOL => Json::Bool(*truth != 0),
        Cell::Integer(number) => Json::from(*number),
        Cell::Real(number) if number.is_finite() => Json::from(*number),
        other => Json::String(text_of(other, of)?),
    })
}

/// Reads an element in an array's text form. `None` if the element is not of this type.
pub(super) fn item(text: &str, of: &Type) -> Option<Json> {
    let guessed = guessed(text);
    let of = if *of == Type::UNKNOWN { &guessed } else { of };
    let item = of_text(text, of)?;
    let is_plain = matches!(*of, Type::BOOL | Type::INT2 | Type::INT4 | Type::INT8 | Type::FLOAT8);
    if is_plain && matches!(item, Cell::Text(_)) { None } else { to_json(&item, of) }
}

/// A cursor over the unread bytes of a SQL parameter in PostgreSQL's binary format.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    fn number(&mut self) -> Option<i32> {
        Some(i32::from_be_bytes(self.take(4)?.try_into().ok()?))
    }
}

fn of_text(text: &str, of: &Type) -> Option<Cell> {
    let as_text = || Cell::Text(text.to_owned());
    Some(match *of {
        // The meaning may depend on the session's time zone, so the text stays as it is.
        Type::TIMESTAMPTZ | Type::TIMESTAMP | Type::DATE => {
            Moment::parse(text, &Clock::UTC).map(|_| as_text())?
        }
        Type::INTERVAL => Span::parse(text).map(|span| Cell::Text(span.to_string()))?,
        Type::BOOL => truth(text).map_or_else(as_text, |truth| Cell::Integer(truth.into())),
        Type::INT2 | Type::INT4 | Type::INT8 | Type::OID => match text.trim().parse() {
            Ok(number) => Cell::Integer(number),
            // A column of whole numbers may have other numbers, too.
            Err(_) => text.trim().parse().map_or_else(|_| as_text(), Cell::Real),
        },
        Type::FLOAT4 | Type::FLOAT8 | Type::NUMERIC => {
            text.trim().parse().map_or_else(|_| as_text(), Cell::Real)
        }
        Type::UUID => {
            let text = text.trim();
            let inside = text.strip_prefix('{').and_then(|it| it.strip_suffix('}'));
            let digits = inside.unwrap_or(text).replace('-', "");
            let is_good = digits.len() == 32 && digits.bytes().all(|it| it.is_ascii_hexdigit());
            Cell::Text(uuid(u128::from_str_radix(&digits, 16).ok().filter(|_| is_good)?)?)
        }
        Type::BYTEA => unhex(text).map_or_else(as_text, Cell::Blob),
        _ => match element_of(of) {
            Some(element) => Cell::Text(arrays::array(text, &element)?.to_string()),
            None => as_text(),
        },
    })
}

/// Converts a JSON or PostgreSQL array literal to JSON text, for assignment to a list attribute.
/// Returns any other text unchanged.
pub(in super::super) fn list(text: &str) -> String {
    arrays::array(text, &Type::UNKNOWN).map_or_else(|| text.to_owned(), |list| list.to_string())
}

/// Guesses the type of an untyped text parameter: a number or boolean if the text is exactly its
/// canonical form, otherwise text.
pub(in super::super) fn guessed(text: &str) -> Type {
    match Value::of_text(text) {
        Value::Bool(_) => Type::BOOL,
        Value::Int(_) => Type::INT8,
        Value::Float(_) => Type::FLOAT8,
        _ => Type::TEXT,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn binary(bytes: &[u8], of: &Type) -> Option<Cell> {
        parameter(bytes, of, true)
    }

    fn words(words: &[i32]) -> Vec<u8> {
        words.iter().flat_map(|word| word.to_be_bytes()).collect()
    }

    #[test]
    fn text_and_binary_parameters_decode_and_invalid_ones_are_rejected() {
        assert_eq!(binary(&[0, 7], &Type::INT2), Some(Cell::Integer(7)));
        assert_eq!(binary(&[0, 7], &Type::INT4), None);
        assert_eq!(parameter(b"TRUE", &Type::BOOL, false), Some(Cell::Integer(1)));
        assert_eq!(parameter(b"7", &Type::INT8, false), Some(Cell::Integer(7)));
        assert_eq!(parameter(b"\\x00ff", &Type::BYTEA, false), Some(Cell::Blob(vec![0, 255])));
        assert_eq!(parameter(&[0xff], &Type::TEXT, false), None);
        assert_eq!(parameter(b"a\0b", &Type::TEXT, false), None);
        assert_eq!(binary(b"a\0b", &Type::TEXT), None);
        assert_eq!(binary(b"\x02[]", &Type::JSONB), None);
        assert_eq!(binary(&[], &Type::BOOL), None);
    }

    #[test]
    fn binary_uuid_inet_and_timetz_parameters_decode_to_text() {
        let text = |text: &str| Some(Cell::Text(text.into()));
        let id =
            [0x12, 0x3e, 0x45, 0x67, 0xe8, 0x9b, 0x12, 0xd3, 0xa4, 0x56, 0x42, 0x66, 0, 0, 0, 1];
        assert_eq!(binary(&id, &Type::UUID), text("123e4567-e89b-12d3-a456-426600000001"));
        assert_eq!(binary(&[2, 32, 0, 4, 192, 0, 2, 1], &Type::INET), text("192.0.2.1"));
        assert_eq!(binary(&[2, 24, 1, 4, 192, 0, 2, 0], &Type::CIDR), text("192.0.2.0/24"));
        assert_eq!(binary(&[2, 32, 1, 4, 192, 0, 2, 1], &Type::CIDR), text("192.0.2.1/32"));
        let host = [&[3, 128, 0, 16][..], &[0; 15], &[1]].concat();
        assert_eq!(binary(&host, &Type::INET), text("::1"));
        let time = |west: i32| {
            let micros = (8 * 3600 * 1_000_000_i64).to_be_bytes();
            binary(&[&micros[..], &west.to_be_bytes()].concat(), &Type::TIMETZ)
        };
        assert_eq!(time(-32_400), text("08:00:00+09"));
        assert_eq!(time(12_600), text("08:00:00-03:30"));
        assert_eq!((time(i32::MIN), time(57_600)), (None, None));
        for (of, wrong) in [
            (Type::UUID, &id[..15]),
            (Type::INET, &[2, 33, 0, 4, 192, 0, 2, 1]),
            (Type::INET, &[3, 32, 0, 4, 192, 0, 2, 1]),
            (Type::CIDR, &[2]),
            (Type::TIMETZ, &[0; 8]),
            (Type::MACADDR, b"abcdef"),
        ] {
            assert_eq!(binary(wrong, &of), None, "{of}");
        }
    }

    #[test]
    fn an_untyped_parameter_is_a_number_or_boolean_only_in_canonical_form() {
        for (text, of) in [
            ("5", Type::INT8),
            ("-0.25", Type::FLOAT8),
            ("true", Type::BOOL),
            ("05", Type::TEXT),
            ("1.10", Type::TEXT),
            ("+5", Type::TEXT),
            ("t", Type::TEXT),
            ("NaN", Type::TEXT),
            ("", Type::TEXT),
        ] {
            assert_eq!(guessed(text), of, "{text:?}");
        }
    }

    #[test]
    fn date_and_time_parameters_accept_infinity_and_reject_invalid_values() {
        let date = |days: i32| binary(&days.to_be_bytes(), &Type::DATE);
        assert_eq!(date(9000), Some(Cell::Text("2024-08-22".into())));
        assert_eq!(date(i32::MAX), Some(Cell::Text("infinity".into())));
        assert_eq!(date(i32::MIN), Some(Cell::Text("-infinity".into())));
        assert_eq!((date(i32::MAX - 1), date(i32::MIN + 1)), (None, None));
        for of in [Type::TIMESTAMP, Type::TIMESTAMPTZ] {
            let time = |micros: i64| binary(&micros.to_be_bytes(), &of);
            assert_eq!(time(i64::MAX), Some(Cell::Text("infinity".into())));
            assert_eq!(time(i64::MIN), Some(Cell::Text("-infinity".into())));
            assert_eq!(time(i64::MAX - 1), None);
        }
        let local = binary(&0_i64.to_be_bytes(), &Type::TIMESTAMP);
        assert_eq!(local, Some(Cell::Text("2000-01-01 00:00:00".into())));
        let span = words(&[0, 1_000_000, -2, 14]);
        let text = Some(Cell::Text("1 year 2 mons -2 days +00:00:01".into()));
        assert_eq!(binary(&span, &Type::INTERVAL), text);
        assert_eq!(binary(&span[..12], &Type::INTERVAL), None);
        assert_eq!(binary(&(-1_i64).to_be_bytes(), &Type::TIME), None);
        assert_eq!(parameter(b"no time", &Type::TIMESTAMPTZ, false), None);
        let input = b"2026-11-28 17:00:00+09";
        assert!(parameter(input, &Type::TIMESTAMPTZ, false).is_some());
    }

    #[test]
    fn binary_numeric_parameters_decode_and_malformed_ones_are_rejected() {
        let numeric = |words: &[u16]| {
            let bytes: Vec<u8> = words.iter().flat_map(|word| word.to_be_bytes()).collect();
            binary(&bytes, &Type::NUMERIC)
        };
        // Three digits: the first has the weight 1.
        assert_eq!(numeric(&[3, 1, 0x4000, 2, 1, 2345, 6700]), Some(Cell::Real(-12345.67)));
        assert_eq!(numeric(&[0, 0, 0, 0]), Some(Cell::Real(0.0)));
        assert_eq!(numeric(&[1, 0x7fff, 0, 0, 0]), Some(Cell::Real(0.0)));
        assert_eq!(numeric(&[1, 0x7fff, 0, 0, 1]), Some(Cell::Real(f64::INFINITY)));
        assert_eq!(numeric(&[1, 0x8000, 0, 0, 1]), Some(Cell::Real(0.0)));
        assert_eq!(numeric(&[0, 0, 0xF000, 0]), Some(Cell::Real(f64::NEG_INFINITY)));
        for wrong in [&[2, 0, 0, 0, 1][..], &[1, 0, 0, 0, 1, 1], &[1, 0, 0, 0, 10_000], &[1, 0]] {
            assert_eq!(numeric(wrong), None, "{wrong:?}");
        }
    }

    #[test]
    fn binary_array_parameters_decode_to_json_and_malformed_ones_are_rejected() {
        let array = |words_of: &[i32], of: &Type| binary(&words(words_of), of);
        let json = |text: &str| Some(Cell::Text(text.into()));
        assert_eq!(array(&[1, 1, 23, 2, 1, 4, 7, -1], &Type::INT4_ARRAY), json("[7,null]"));
        let square = [2, 0, 23, 2, 1, 2, 1, 4, 1, 4, 2, 4, 3, 4, 4];
        assert_eq!(array(&square, &Type::INT4_ARRAY), json("[[1,2],[3,4]]"));
        assert_eq!(array(&[0, 0, 23], &Type::INT4_ARRAY), json("[]"));
        let truths = [&words(&[1, 0, 16, 1, 1, 1])[..], &[1]].concat();
        assert_eq!(binary(&truths, &Type::BOOL_ARRAY), json("[true]"));
        for wrong in [
            // Another type; arrays as elements; too many dimensions; a negative length.
            &[1, 0, 25, 1, 1, 0][..],
            &[1, 0, 1007, 1, 1, 0],
            &[7, 0, 23, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 4, 1],
            &[1, 0, 23, -1, 1],
            // More elements than there are; fewer; an element longer than the rest; a bad length.
            &[1, 0, 23, i32::MAX, 1, 4, 7],
            &[1, 0, 23, 1, 1, 4, 7, 4, 7],
            &[1, 0, 23, 1, 1, i32::MAX, 7],
            &[1, 0, 23, 1, 1, -2],
        ] {
            assert_eq!(array(wrong, &Type::INT4_ARRAY), None, "{wrong:?}");
        }
    }

    proptest! {
        /// Decoding arbitrary bytes as a parameter of any PostgreSQL type must not panic, and the
        /// output size must be at most proportional to the input size.
        #[test]
        fn decoding_arbitrary_parameter_bytes_never_panics_and_has_bounded_output(
            oid in 0_u32..4600,
            words_of in prop::collection::vec(prop_oneof![
                Just(i32::MAX), Just(i32::MIN), -2..8_i32, 16..26_i32, Just(1007), any::<i32>(),
            ], 0..24),
            more in prop::collection::vec(any::<u8>(), 0..5),
            is_binary: bool,
        ) {
            let Some(of) = Type::from_oid(oid) else { return Ok(()) };
            let bytes = [words(&words_of), more].concat();
            if let Some(Cell::Text(text)) = parameter(&bytes, &of, is_binary) {
                prop_assert!(text.len() <= 64 + 8 * bytes.len(), "{text}");
            }
        }
    }
}
