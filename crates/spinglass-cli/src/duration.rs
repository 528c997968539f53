//! Durations as people write and read them.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};

/// The units, largest first, with their seconds.
const UNITS: [(char, u64); 4] = [('d', 86_400), ('h', 3600), ('m', 60), ('s', 1)];

/// Parses whole numbers with their units: `90s`, `15 min`, `12h`, `30d`, `1h30m`, `2 weeks`.
pub(crate) fn parse(text: &str) -> Result<Duration> {
    let advice = || format!("invalid duration {text:?}: use, for example, 30s, 1h30m or 30d");
    let mut rest = text.trim();
    ensure!(!rest.is_empty(), advice());
    let mut seconds = 0_u64;
    while !rest.is_empty() {
        let end = rest.find(|letter: char| !letter.is_ascii_digit()).with_context(advice)?;
        let (number, behind) = rest.split_at(end);
        let behind = behind.trim_start();
        let end = behind.find(|letter: char| !letter.is_alphabetic()).unwrap_or(behind.len());
        let (unit, behind) = behind.split_at(end);
        let unit = seconds_of(unit).with_context(advice)?;
        let number: u64 = number.parse().ok().with_context(advice)?;
        let added = number.checked_mul(unit).and_then(|more| seconds.checked_add(more));
        seconds = added.context("the duration is too long")?;
        rest = behind.trim_start();
    }
    ensure!(seconds > 0, "the minimum duration is 1s");
    Ok(Duration::from_secs(seconds))
}

fn seconds_of(unit: &str) -> Option<u64> {
    match unit.to_ascii_lowercase().as_str() {
        "s" | "sec" | "secs" | "second" | "seconds" => Some(1),
        "m" | "min" | "mins" | "minute" | "minutes" => Some(60),
        "h" | "hr" | "hrs" | "hour" | "hours" => Some(3600),
        "d" | "day" | "days" => Some(86_400),
        "w" | "week" | "weeks" => Some(7 * 86_400),
        _ => None,
    }
}

/// The two largest units of a duration, such as `29d 23h`.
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

/// Parses the interval at which a member rotates the key: at least ten seconds.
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
    fn times_are_read_and_shown() {
        assert_eq!(parse("30d").unwrap(), Duration::from_secs(30 * 86_400));
        assert_eq!(parse("90s").unwrap(), Duration::from_secs(90));
        for (text, seconds) in
            [("15 min", 900), ("1h30m", 5400), (" 1d 12h ", 129_600), ("2 weeks", 1_209_600)]
        {
            assert_eq!(parse(text).unwrap(), Duration::from_secs(seconds), "{text}");
        }
        for wrong in
            ["", " ", "d", "30", "0s", "-1d", "1y", "1.5h", "1h30", "99999999999999999999d"]
        {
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
