//! The syntax of durations in options, settings and service declarations.

use std::time::Duration;

/// Parses numbers with their units: `500ms`, `90s`, `15 min`, `1h30m`, `2 weeks`. Callers check
/// their own range.
#[must_use]
pub fn parse(text: &str) -> Option<Duration> {
    // In lower case, since `humantime` reads `5M` as months.
    humantime::parse_duration(&text.to_ascii_lowercase()).ok()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_with_several_units_parse_and_malformed_ones_do_not() {
        for (text, ms) in [
            ("500ms", 500),
            ("1h30m", 5_400_000),
            (" 1 sec 5ms ", 1005),
            ("5M", 300_000),
            ("2 Weeks", 1_209_600_000),
            ("1.5s", 1500),
        ] {
            assert_eq!(parse(text), Some(Duration::from_millis(ms)), "{text}");
        }
        for text in ["", "ms", "1h30", "-1s", "999999999999999999d"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
