//! Durations as people write and read them.

use std::time::Duration;

use anyhow::{Error, Result, bail};

/// The duration unit suffixes and their lengths in seconds, largest first.
const UNITS: [(char, u64); 4] = [('d', 86_400), ('h', 3600), ('m', 60), ('s', 1)];

/// Parses the duration of an option, such as `90s` or `1h30m`. Options count in whole seconds.
pub(crate) fn parse(text: &str) -> Result<Duration> {
    spinglass_agent::duration::parse_whole_seconds(text).map_err(Error::msg)
}

/// Parses the age at which data is dropped. Other durations read `M` as minutes, but here it may
/// well mean months.
pub(crate) fn parse_retention(text: &str) -> Result<Duration> {
    if text.split(|letter: char| !letter.is_ascii_alphabetic()).any(|unit| unit == "M") {
        bail!("{text:?} may mean minutes or months: use m for minutes, or days, as in 180d");
    }
    parse(text)
}

/// Formats a duration using its two largest units, such as `29d 23h`.
pub(crate) fn shown(time: Duration) -> String {
    let mut seconds = time.as_secs();
    let mut parts = Vec::new();
    for (unit, of) in UNITS {
        if seconds >= of || !parts.is_empty() {
            parts.push((seconds / of, unit));
            seconds %= of;
        }
    }
    parts.truncate(2);
    parts.retain(|(number, _)| *number > 0);
    let parts: Vec<String> =
        parts.into_iter().map(|(number, unit)| format!("{number}{unit}")).collect();
    if parts.is_empty() { "less than 1s".into() } else { parts.join(" ") }
}

/// Parses the interval between automatic rotations of the fleet's encryption key, which must be at
/// least ten seconds.
pub(crate) fn parse_rotation(text: &str) -> Result<Duration> {
    let time = parse(text)?;
    if time < Duration::from_secs(10) {
        bail!("a key rotation takes several seconds: the minimum interval is 10s");
    }
    Ok(time)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_retention_in_months_is_not_taken_for_minutes() {
        assert!(parse_retention("6M").is_err() && parse_retention("1 M 2d").is_err());
        assert_eq!(parse_retention("6 MIN").unwrap(), Duration::from_secs(360));
    }

    #[test]
    fn durations_are_parsed_and_formatted() {
        assert_eq!(parse("30d").unwrap(), Duration::from_secs(30 * 86_400));
        assert_eq!(parse("90s").unwrap(), Duration::from_secs(90));
        for (text, seconds) in [
            ("15 min", 900),
            ("1h30m", 5400),
            ("1.5h", 5400),
            (" 1d 12h ", 129_600),
            ("2 weeks", 1_209_600),
        ] {
            assert_eq!(parse(text).unwrap(), Duration::from_secs(seconds), "{text}");
        }
        for wrong in ["", " ", "d", "30", "0s", "-1d", "0.5s", "1h30", "99999999999999999999d"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
        assert!(parse("999999999999999999d").is_err());
        let shown = |seconds| shown(Duration::from_secs(seconds));
        assert_eq!(shown(30 * 86_400 - 1), "29d 23h");
        assert_eq!(shown(3600), "1h");
        assert_eq!(shown(86_400 + 60), "1d");
        assert_eq!(shown(61), "1m 1s");
        assert_eq!(shown(0), "less than 1s");
    }
}
