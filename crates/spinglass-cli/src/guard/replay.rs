//! Keeps lines that a source delivers again from counting twice.
//!
//! It keeps nothing on disk: after a start, only lines from after the start count.

use chrono::{DateTime, Datelike as _, NaiveDateTime, TimeZone};

/// How far a timestamp may be from the present.
const AGE_MAX_MS: i64 = 60_000;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Freshness {
    New,
    /// It may have been counted before.
    Replayed,
    /// Its timestamp is far from the present.
    Untimely,
}

#[derive(Debug)]
pub(super) struct ReplayFilter {
    /// Lines up to this time are replayed.
    floor_ms: i64,
    newest_ms: i64,
}

impl ReplayFilter {
    pub(super) const fn new(now_ms: i64) -> Self {
        Self { floor_ms: now_ms, newest_ms: now_ms }
    }

    /// Notes that the source has started again.
    pub(super) const fn restart(&mut self) {
        self.floor_ms = self.newest_ms;
    }

    pub(super) fn check<Z: TimeZone>(&mut self, timestamp: &str, now: &DateTime<Z>) -> Freshness {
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

/// A classic syslog timestamp has neither year nor zone: it is the nearest such local time.
fn parse<Z: TimeZone>(timestamp: &str, now: &DateTime<Z>) -> Option<i64> {
    if let Ok(time) = DateTime::parse_from_str(timestamp, "%Y-%m-%dT%H:%M:%S%.f%#z") {
        return Some(time.timestamp_millis());
    }
    let times = (now.year() - 1..=now.year() + 1).filter_map(|year| {
        NaiveDateTime::parse_from_str(&format!("{year} {timestamp}"), "%Y %b %e %H:%M:%S%.f").ok()
    });
    let offset = now.naive_local() - now.naive_utc();
    let times = times.map(|time| (time - offset).and_utc().timestamp_millis());
    times.min_by_key(|time| time.abs_diff(now.timestamp_millis()))
}

#[cfg(test)]
mod tests {
    use super::Freshness::{New, Replayed, Untimely};
    use super::*;

    #[test]
    fn lines_count_once_across_restarts() {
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
