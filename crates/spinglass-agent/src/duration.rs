//! The syntax of durations in options, settings and service declarations.

use std::time::Duration;

/// Parses whole numbers with their units: `500ms`, `90s`, `15 min`, `1h30m`, `2 weeks`. Callers
/// check their own range.
#[must_use]
pub fn parse(text: &str) -> Option<Duration> {
    let (mut rest, mut total) = (text.trim(), Duration::ZERO);
    loop {
        let (number, tail) = rest.split_at(rest.find(|it: char| !it.is_ascii_digit())?);
        let tail = tail.trim_start();
        let end = tail.find(|it: char| !it.is_alphabetic()).unwrap_or(tail.len());
        let (unit, tail) = tail.split_at(end);
        total = total.checked_add(in_unit(number.parse().ok()?, unit)?)?;
        rest = tail.trim_start();
        if rest.is_empty() {
            return Some(total);
        }
    }
}

/// Parses a duration that must be a positive whole number of seconds, such as `90s` or `1h30m`.
///
/// # Errors
/// A message for the user that says how to correct the text.
#[doc(hidden)]
pub fn parse_whole_seconds(text: &str) -> Result<Duration, String> {
    match parse(text) {
        None => Err(format!("invalid duration {text:?}: use, for example, 30s, 1h30m or 30d")),
        Some(duration) if duration.as_secs() == 0 => Err("the shortest duration is 1s".into()),
        Some(duration) if duration.subsec_nanos() > 0 => {
            Err(format!("invalid duration {text:?}: use whole seconds"))
        }
        Some(duration) => Ok(duration),
    }
}

fn in_unit(number: u64, unit: &str) -> Option<Duration> {
    let seconds = match unit.to_ascii_lowercase().as_str() {
        "ms" => return Some(Duration::from_millis(number)),
        "s" | "sec" | "secs" | "second" | "seconds" => 1,
        "m" | "min" | "mins" | "minute" | "minutes" => 60,
        "h" | "hr" | "hrs" | "hour" | "hours" => 3600,
        "d" | "day" | "days" => 86_400,
        "w" | "week" | "weeks" => 7 * 86_400,
        _ => return None,
    };
    number.checked_mul(seconds).map(Duration::from_secs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_with_several_units_parse_and_malformed_ones_do_not() {
        for (text, ms) in [("500ms", 500), ("1h30m", 5_400_000), (" 1 sec 5ms ", 1005)] {
            assert_eq!(parse(text), Some(Duration::from_millis(ms)), "{text}");
        }
        for text in ["", "ms", "1h30", "1.5s", "1y", "999999999999999999d"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
