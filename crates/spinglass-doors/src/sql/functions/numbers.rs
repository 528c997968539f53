//! PostgreSQL's functions with numbers that this build of SQLite lacks, or defines otherwise.

use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::{Value as Cell, ValueRef};
use rusqlite::{Connection, Result};

use super::user;

/// A function of one number: its name and its implementation.
type OfOne = (&'static str, fn(f64) -> f64);
/// A function of two numbers: its name and its implementation.
type OfTwo = (&'static str, fn(f64, f64) -> f64);

/// The one-argument math functions to register in SQLite.
const OF_ONE: [OfOne; 9] = [
    ("ceil", f64::ceil),
    ("ceiling", f64::ceil),
    ("exp", f64::exp),
    ("floor", f64::floor),
    ("ln", f64::ln),
    ("log", f64::log10),
    ("sqrt", f64::sqrt),
    ("cbrt", f64::cbrt),
    ("trunc", f64::trunc),
];
/// The two-argument math functions to register in SQLite.
const OF_TWO: [OfTwo; 2] = [("pow", f64::powf), ("power", f64::powf)];

pub(super) fn load(connection: &Connection, flags: FunctionFlags) -> Result<()> {
    for (name, function) in OF_ONE {
        connection.create_scalar_function(name, 1, flags, move |context| {
            Ok(number(context, 0)?.map(function))
        })?;
    }
    for (name, function) in OF_TWO {
        connection.create_scalar_function(name, 2, flags, move |context| {
            let both = number(context, 0)?.zip(number(context, 1)?);
            Ok(both.map(|(one, two)| function(one, two)))
        })?;
    }
    // Two unused arguments select this overload. SQLite's own function rounds as for `numeric`.
    connection.create_scalar_function("round", 3, flags, |context| {
        Ok(number(context, 0)?.map(f64::round_ties_even))
    })?;
    for (name, arguments) in [("substr", 2), ("substr", 3), ("substring", 2), ("substring", 3)] {
        connection.create_scalar_function(name, arguments, flags, |context| substring(context))?;
    }
    connection.create_scalar_function("pg_size_pretty", 1, flags, |context| {
        Ok(number(context, 0)?.map(|bytes| size(bytes as i64)))
    })?;
    connection.create_scalar_function("mod", 2, flags, |context| {
        let by_zero = || user("division by zero");
        if let (ValueRef::Integer(number), ValueRef::Integer(by)) =
            (context.get_raw(0), context.get_raw(1))
        {
            return if by == 0 {
                Err(by_zero())
            } else {
                Ok(Cell::Integer(number.wrapping_rem(by)))
            };
        }
        match number(context, 0)?.zip(number(context, 1)?) {
            Some((_, 0.0)) => Err(by_zero()),
            Some((number, by)) => Ok(Cell::Real(number % by)),
            None => Ok(Cell::Null),
        }
    })
}

/// Unlike in SQLite, a position below 1 lies before the text, and counts towards the length.
fn substring(context: &Context<'_>) -> Result<Cell> {
    let length = if context.len() > 2 { number(context, 2)? } else { Some(f64::INFINITY) };
    let Some((start, length)) = number(context, 1)?.zip(length) else { return Ok(Cell::Null) };
    if length < 0.0 {
        return Err(user("negative substring length not allowed"));
    }
    let (skipped, end) = ((start - 1.0) as usize, (start - 1.0 + length) as usize);
    Ok(match context.get_raw(0) {
        ValueRef::Blob(bytes) => {
            Cell::Blob(bytes.iter().take(end).skip(skipped).copied().collect())
        }
        _ => super::text(context, 0)
            .map_or(Cell::Null, |text| Cell::Text(text.chars().take(end).skip(skipped).collect())),
    })
}

/// Formats a byte count for `pg_size_pretty`, in the largest unit in which it is at least 10.
/// Halves round up.
fn size(bytes: i64) -> String {
    if bytes.unsigned_abs() < 10 * 1024 {
        return format!("{bytes} bytes");
    }
    // Twice the size in the unit, so that a half is a whole number.
    let mut twice = bytes / 512;
    let mut units = ["kB", "MB", "GB", "TB", "PB"].into_iter();
    let mut unit = units.next().unwrap_or_default();
    while twice.unsigned_abs() >= 20 * 1024 - 1
        && let Some(next) = units.next()
    {
        (twice, unit) = (twice / 1024, next);
    }
    format!("{} {unit}", (twice + twice.signum()) / 2)
}

fn number(context: &Context<'_>, at: usize) -> Result<Option<f64>> {
    Ok(match context.get_raw(at) {
        ValueRef::Null => None,
        ValueRef::Integer(number) => Some(number as f64),
        ValueRef::Real(number) => Some(number),
        _ => {
            let text = super::text(context, at).unwrap_or_default();
            let number = text.trim().parse().map_err(|_| {
                user(format!("invalid input syntax for type double precision: \"{text}\""))
            });
            Some(number?)
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn byte_sizes_are_formatted_with_units() {
        for (bytes, text) in [
            (0, "0 bytes"),
            (10_239, "10239 bytes"),
            (10_240, "10 kB"),
            (-1_000_000, "-977 kB"),
            (12_345_678, "12 MB"),
            (i64::MAX, "8192 PB"),
        ] {
            assert_eq!(size(bytes), text);
        }
    }
}
