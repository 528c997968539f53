//! Keeps lines that a source delivers again from counting twice.
//!
//! It keeps nothing on disk: after a start, only lines from after the start count.

use chrono::{DateTime, Datelike as _, NaiveDateTime, TimeZone};

/// The maximum difference in milliseconds between a log line's timestamp and the current time for
/// the line to count.
const AGE_MAX_MS: i64 = 60_000;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Freshness {
    New,
    /// The log line may be a replay of one whose login failures were already counted.
    Replayed,
    /// The log line's timestamp is too far from the current time for the line to count.
    Untimely,
}

#[derive(Debug)]
pub(crate) struct ReplayFilter {
    /// Log lines with a timestamp at or before this Unix time, in milliseconds, are treated as
    /// already counted.
    floor_ms: i64,
    newest_ms: i64,
}

impl ReplayFilter {
    pub(crate) const fn new(now_ms: i64) -> Self {
        Self { floor_ms: now_ms, newest_ms: now_ms }
    }

    /// Marks log lines up to the newest timestamp seen as already counted, since a restarted source
    /// may repeat them.
    pub(crate) const fn restart(&mut self) {
        self.floor_ms = self.newest_ms;
    }

    pub(crate) fn check<Z: TimeZone>(&mut self, timestamp: &str, now: &DateTime<Z>) -> Freshness {
        let now_ms = now.timestamp_millis();
        if self.newest_ms > now_ms + AGE_MAX_MS {
            // The clock was set back.
            *self = Self::new(now_ms - 1000);
        }
        match parse(timestamp, now).filter(|time| (time - now_ms).abs() <= AGE_MAX_MS) {
            None => Freshness::Untimely,
            Some(time) if time <= self.floor_ms => Freshness::Replayed,
            Some(time) => {
                self.newest_ms = self.newest_ms.max(time);
                Freshness::New
            }
        }
    }
}

/// Parses a log timestamp that [`super::prefix`] recognizes into Unix milliseconds. An unknown zone
/// means local time, and a missing year the one that is nearest to `now`.
fn parse<Z: TimeZone>(timestamp: &str, now: &DateTime<Z>) -> Option<i64> {
    if let Ok(seconds) = timestamp.parse::<f64>() {
        return Some((seconds * 1e3) as i64);
    }
    let offset = now.naive_local() - now.naive_utc();
    let local = |time: NaiveDateTime| (time - offset).and_utc().timestamp_millis();
    // journald may begin with the weekday.
    let numeric = timestamp.trim_start_matches(|it: char| !it.is_ascii_digit());
    let numeric = numeric.replace('/', "-").replace(',', ".");
    let mut forms = ["%Y-%m-%dT%H:%M:%S%.f", "%Y-%m-%d %H:%M:%S%.f"].into_iter();
    if let Some((time, zone)) =
        forms.find_map(|it| NaiveDateTime::parse_and_remainder(&numeric, it).ok())
    {
        return match zone.trim_start() {
            "Z" | "UTC" | "GMT" => Some(time.and_utc().timestamp_millis()),
            zone if zone.starts_with(['+', '-']) => {
                let zoned = DateTime::parse_from_str(&format!("{time}{zone}"), "%F %T%.f%#z");
                zoned.ok().map(|time| time.timestamp_millis())
            }
            _ => Some(local(time)),
        };
    }
    if let Ok(time) = NaiveDateTime::parse_from_str(timestamp, "%a %b %e %H:%M:%S%.f %Y") {
        return Some(local(time));
    }
    let times = (now.year() - 1..=now.year() + 1).filter_map(|year| {
        NaiveDateTime::parse_from_str(&format!("{year} {timestamp}"), "%Y %b %e %H:%M:%S%.f").ok()
    });
    times.map(local).min_by_key(|time| time.abs_diff(now.timestamp_millis()))
}

#[cfg(test)]
mod tests {
    use super::Freshness::{New, Replayed, Untimely};
    use super::*;

    #[test]
    fn all_forms_of_timestamps_are_parsed() {
        let now = DateTime::parse_from_rfc3339("2026-03-03T09:15:02+01:00").unwrap();
        for form in [
            "Mar  3 09:15:02",
            "2026-03-03T08:15:02.000000000Z",
            "2026-03-03T10:15:02+0200",
            "2026-03-03 09:15:02,000",
            "2026/03/03 09:15:02",
            "2026-03-03 07:15:02 -01:00",
            "2026-03-03 08:15:02 UTC",
            "Tue 2026-03-03 09:15:02 CET",
            "Tue 2026-03-03 11:15:02 +03",
            "Tue Mar 03 09:15:02.000000 2026",
            "1772525702.000000",
        ] {
            assert_eq!(parse(form, &now), Some(now.timestamp_millis()), "{form}");
        }
    }

    #[test]
    fn log_lines_are_not_counted_again_after_their_source_restarts() {
        let now = DateTime::parse_from_rfc3339("2027-01-01T00:00:05+01:00").unwrap();
        let mut filter = ReplayFilter::new(now.timestamp_millis() - 10_000);
        assert_eq!(filter.check("Dec 31 23:59:54", &now), Replayed);
        let lines = ["Dec 31 23:59:59", "Jan  1 00:00:01", "2026-12-31T23:00:01.000Z"];
        assert_eq!(lines.map(|line| filter.check(line, &now)), [New, New, New]);
        filter.restart();
        assert_eq!(lines.map(|line| filter.check(line, &now)), [Replayed, Replayed, Replayed]);
        for line in ["Jan 01 01:00:05", "Dec 31 23:00:05", "Foo 99 00:00:00"] {
            assert_eq!(filter.check(line, &now), Untimely);
        }
        assert_eq!(filter.check("2027-01-01T00:00:02+0100", &now), New);
        let set_back = now - chrono::TimeDelta::hours(1);
        assert_eq!(filter.check("Dec 31 23:00:05", &set_back), New);
    }
}
