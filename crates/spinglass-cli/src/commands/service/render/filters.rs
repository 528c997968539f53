//! The filters that convert values, adapted to the store.
//!
//! A stored value is always text, often with the newline of `echo`, and a missing key is undefined.
//! The library's own filters would refuse `"80\n"`, and turn `"false"` into true, `"nan"` into 0
//! and a missing key into `null`.

use minijinja::value::{Kwargs, ValueKind};
use minijinja::{Environment, Error, ErrorKind, State, Value, filters};

/// The magnitude from which a float may differ from the whole number that was written.
const EXACT_FLOAT_MAX: f64 = (1_u64 << f64::MANTISSA_DIGITS) as f64;
/// The bytes of JSON that count as one of a template's steps. A guess.
const BYTES_PER_STEP: u64 = 8;

pub(super) fn add_to(environment: &mut Environment<'_>) {
    environment.add_filter("int", int);
    environment.add_filter("float", float);
    environment.add_filter("bool", boolean);
    environment.add_filter("tojson", tojson);
    environment.add_filter("urlencode", urlencode);
}

fn int(
    state: &State<'_, '_>,
    value: &Value,
    default: Option<Value>,
    base: Option<u32>,
    options: Kwargs,
) -> Result<Value, Error> {
    let Some(text) = trimmed(value) else {
        return filters::int(state, value, default, base, options);
    };
    let default = default.or(options.get("default")?);
    let base = base.or(options.get("base")?).unwrap_or(10);
    options.assert_all_used()?;
    // The library falls back on reading a float, and saturates.
    let is_exact = i128::from_str_radix(text, base.clamp(2, 36)).is_ok()
        || text.parse::<f64>().ok().is_none_or(|it| base == 10 && it.abs() < EXACT_FLOAT_MAX);
    let number = filters::int(state, &text.into(), None, Some(base), options).ok();
    number.filter(|_| is_exact).or(default).ok_or_else(|| unreadable("int", "a whole number"))
}

fn float(
    state: &State<'_, '_>,
    value: &Value,
    default: Option<Value>,
    options: Kwargs,
) -> Result<Value, Error> {
    let Some(text) = trimmed(value) else { return filters::float(state, value, default, options) };
    let default = default.or(options.get("default")?);
    options.assert_all_used()?;
    let number = text.parse::<f64>().ok().filter(|it| it.is_finite());
    number.map(Value::from).or(default).ok_or_else(|| unreadable("float", "a number"))
}

fn boolean(state: &State<'_, '_>, value: &Value) -> Result<bool, Error> {
    let Some(text) = trimmed(value) else { return filters::bool(state, value) };
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" | "" => Ok(false),
        _ => Err(unreadable("bool", "true, false, yes, no, on, off, 1 or 0")),
    }
}

fn tojson(
    state: &State<'_, '_>,
    value: &Value,
    indent: Option<Value>,
    options: Kwargs,
) -> Result<Value, Error> {
    check_defined(state, value)?;
    let json = filters::tojson(value, indent, options)?;
    state.consume_fuel(json.as_str().map_or(0, str::len) as u64 / BYTES_PER_STEP)?;
    Ok(json)
}

fn urlencode(state: &State<'_, '_>, value: &Value) -> Result<String, Error> {
    check_defined(state, value)?;
    filters::urlencode(value)
}

fn trimmed(value: &Value) -> Option<&str> {
    Some(value.as_str()?.trim_start_matches('\u{feff}').trim())
}

/// The error leaves the text out: it may be a secret, and alarms show the error to the fleet.
fn unreadable(filter: &str, expected: &str) -> Error {
    Error::new(ErrorKind::InvalidOperation, format!("`{filter}` needs a text that is {expected}"))
}

/// Fails if `value` is undefined, or holds an undefined value. The template's fuel bounds the walk.
fn check_defined(state: &State<'_, '_>, value: &Value) -> Result<(), Error> {
    let mut open = vec![value.clone()];
    while let Some(value) = open.pop() {
        let kind = value.kind();
        if kind == ValueKind::Undefined {
            return Err(ErrorKind::UndefinedError.into());
        }
        if matches!(kind, ValueKind::Seq | ValueKind::Map) {
            for item in value.try_iter()? {
                state.consume_fuel(1)?;
                open.push(if kind == ValueKind::Map { value.get_item(&item)? } else { item });
            }
        }
    }
    Ok(())
}
