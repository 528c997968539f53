//! Spans of time: PostgreSQL's intervals.

use std::cmp::Ordering;
use std::fmt;

use super::times::micros_of;
use super::zones::MICROS;

const DAY: i64 = 86_400 * MICROS;
/// The maximum length of an interval literal, in bytes.
const LETTERS_MAX: usize = 200;
/// The units of interval literals: each unit's accepted spellings, and its length as months, days
/// and microseconds.
const UNITS: [(&[&str], [i64; 3]); 13] = [
    (&["us", "usec", "usecs", "microsecond", "microseconds"], [0, 0, 1]),
    (&["ms", "msec", "msecs", "millisecond", "milliseconds"], [0, 0, 1000]),
    (&["s", "sec", "secs", "second", "seconds", ""], [0, 0, MICROS]),
    (&["m", "min", "mins", "minute", "minutes"], [0, 0, 60 * MICROS]),
    (&["h", "hr", "hrs", "hour", "hours"], [0, 0, 3600 * MICROS]),
    (&["d", "day", "days"], [0, 1, 0]),
    (&["w", "week", "weeks"], [0, 7, 0]),
    (&["mon", "mons", "month", "months"], [1, 0, 0]),
    (&["quarter", "quarters"], [3, 0, 0]),
    (&["y", "yr", "yrs", "year", "years"], [12, 0, 0]),
    (&["decade", "decades"], [120, 0, 0]),
    (&["century", "centuries"], [1200, 0, 0]),
    (&["millennium", "millennia"], [12_000, 0, 0]),
];

/// A PostgreSQL `interval`: months, days and microseconds, each of which may be negative.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(in super::super) struct Span {
    pub(in super::super) months: i64,
    pub(in super::super) days: i64,
    pub(in super::super) micros: i64,
}

impl Span {
    /// Parses `1 day 02:03:04`, `3 02:03:04`, `1-2` (years and months), `5 minutes ago`, `1h30m`,
    /// `P1DT2H`, or a number of seconds.
    pub(in super::super) fn parse(text: &str) -> Option<Self> {
        let text = text.trim().trim_start_matches('@').trim();
        if text.is_empty() || text.len() > LETTERS_MAX || !text.is_ascii() {
            return None;
        }
        let text = text.to_ascii_lowercase();
        if let Some(designated) = text.strip_prefix('p') {
            return Self::designated(designated);
        }
        let (text, is_ago) = text.strip_suffix("ago").map_or((&*text, false), |it| (it, true));
        let (mut sum, mut rest) = (Self::default(), text.trim_start());
        while !rest.is_empty() {
            let number = rest.find(|it: char| !it.is_ascii_digit() && !"+-.:".contains(it));
            let (number, more) = rest.split_at(number.unwrap_or(rest.len()));
            let more = more.trim_start();
            let unit = more.find(|it: char| !it.is_ascii_alphabetic()).unwrap_or(more.len());
            let (unit, more) = more.split_at(unit);
            rest = more.trim_start_matches([' ', ',', '\t', '\n']);
            let next = rest.split_ascii_whitespace().next().unwrap_or("");
            sum = if number.contains(':') {
                rest = if unit.is_empty() { rest } else { return None };
                sum.plus(clock(number)?)?
            } else if let Some(span) = years(number).filter(|_| unit.is_empty()) {
                sum.plus(span)?
            } else if unit.is_empty() && next.contains(':') {
                // A number before a time counts days.
                sum.plus(of(number, "day")?)?
            } else {
                sum.plus(of(number, unit)?)?
            };
        }
        if is_ago { sum.times(-1.0) } else { Some(sum) }
    }

    /// Parses ISO 8601's format after the `P`, such as `1y2m3dt4h5m6s`.
    fn designated(text: &str) -> Option<Self> {
        let (mut sum, mut rest, mut is_time) = (Self::default(), text, false);
        if text.is_empty() {
            return None;
        }
        while !rest.is_empty() {
            if let Some(time) = rest.strip_prefix('t').filter(|it| !is_time && !it.is_empty()) {
                (rest, is_time) = (time, true);
            }
            let (number, unit) = rest.split_at(rest.find(|it: char| it.is_ascii_alphabetic())?);
            let (unit, more) = unit.split_at(1);
            let unit = match (unit, is_time) {
                ("m", false) => "month",
                ("y" | "w" | "d", false) | ("h" | "m" | "s", true) => unit,
                _ => return None,
            };
            sum = sum.plus(of(number, unit)?)?;
            rest = more;
        }
        Some(sum)
    }

    pub(in super::super) fn plus(self, other: Self) -> Option<Self> {
        Some(Self {
            months: self.months.checked_add(other.months)?,
            days: self.days.checked_add(other.days)?,
            micros: self.micros.checked_add(other.micros)?,
        })
    }

    /// Multiplies the interval by `factor`. Fractional months carry into days, and fractional days
    /// into microseconds.
    pub(in super::super) fn times(self, factor: f64) -> Option<Self> {
        let months = self.months as f64 * factor;
        let days = self.days as f64 * factor + months.fract() * 30.0;
        let days = if (days - days.round()).abs() < 1e-9 { days.round() } else { days };
        let micros = self.micros as f64 * factor + days.fract() * DAY as f64;
        let whole = |number: f64| (number.abs() < 9e18).then_some(number as i64);
        Some(Self { months: whole(months)?, days: whole(days)?, micros: whole(micros.round())? })
    }

    /// Returns the interval's length in microseconds, counting a month as 30 days.
    fn length(self) -> i128 {
        (i128::from(self.months) * 30 + i128::from(self.days)) * i128::from(DAY)
            + i128::from(self.micros)
    }

    pub(in super::super) fn compare(self, other: Self) -> Ordering {
        self.length().cmp(&other.length())
    }

    /// Extracts a field of the interval, such as `hour`, as a number. Returns `None` for an unknown
    /// field.
    pub(in super::super) fn part(self, part: &str) -> Option<f64> {
        let whole = match part {
            "epoch" => {
                // A year has 365.25 days.
                let (years, months) = (self.months / 12, self.months % 12);
                let days = years as f64 * 365.25 + months as f64 * 30.0 + self.days as f64;
                return Some(days * 86_400.0 + self.micros as f64 / MICROS as f64);
            }
            "second" | "seconds" => {
                return Some((self.micros % (60 * MICROS)) as f64 / MICROS as f64);
            }
            "milliseconds" => return Some((self.micros % (60 * MICROS)) as f64 / 1e3),
            "microseconds" => self.micros % (60 * MICROS),
            "minute" | "minutes" => self.micros / (60 * MICROS) % 60,
            "hour" | "hours" => self.micros / (3600 * MICROS),
            "day" | "days" => self.days,
            "month" | "months" => self.months % 12,
            "quarter" => self.months % 12 / 3 + 1,
            "year" | "years" => self.months / 12,
            "decade" => self.months / 120,
            "century" => self.months / 1200,
            "millennium" => self.months / 12_000,
            _ => return None,
        };
        Some(whole as f64)
    }
}

/// Parses a number with a unit. The fraction is converted to smaller units.
fn of(number: &str, unit: &str) -> Option<Span> {
    let [months, days, micros] = UNITS.iter().find(|(names, _)| names.contains(&unit))?.1;
    let is_negative = number.starts_with('-');
    let digits = number.trim_start_matches(['-', '+']);
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    if number.len() > digits.len() + 1 || whole.is_empty() && fraction.is_empty() {
        return None;
    }
    let whole: i64 = if whole.is_empty() { 0 } else { whole.parse().ok()? };
    let whole = Span {
        months: months.checked_mul(whole)?,
        days: days.checked_mul(whole)?,
        micros: micros.checked_mul(whole)?,
    };
    let part: f64 = if fraction.is_empty() { 0.0 } else { format!("0.{fraction}").parse().ok()? };
    let sum = whole.plus(Span { months, days, micros }.times(part)?)?;
    if is_negative {
        Some(Span {
            months: sum.months.checked_neg()?,
            days: sum.days.checked_neg()?,
            micros: sum.micros.checked_neg()?,
        })
    } else {
        Some(sum)
    }
}

/// Parses an interval of the form `[-]years-months`.
fn years(text: &str) -> Option<Span> {
    let digits = text.trim_start_matches(['-', '+']);
    let (years, months) = digits.split_once('-').filter(|_| text.len() <= digits.len() + 1)?;
    let [years, months] = [years, months].map(|it| it.parse::<u32>().ok().map(i64::from));
    let months = years? * 12 + months.filter(|it| *it < 12)?;
    let months = if text.starts_with('-') { -months } else { months };
    Some(Span { months, ..Span::default() })
}

/// Parses an interval of the form `[-]hours:minutes[:seconds]`.
fn clock(text: &str) -> Option<Span> {
    let digits = text.trim_start_matches(['-', '+']);
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let mut parts = whole.splitn(4, ':').map(|part| part.parse::<u32>().ok().map(i64::from));
    let (hours, minutes, seconds) =
        (parts.next()??, parts.next()??, parts.next().unwrap_or(Some(0))?);
    if parts.next().is_some() || minutes > 59 || seconds > 60 || text.len() > digits.len() + 1 {
        return None;
    }
    let micros = ((hours * 60 + minutes) * 60 + seconds).checked_mul(MICROS)?;
    let micros = micros.checked_add(micros_of(fraction)?)?;
    let micros = if text.starts_with('-') { -micros } else { micros };
    Some(Span { micros, ..Span::default() })
}

impl fmt::Display for Span {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [("year", self.months / 12), ("mon", self.months % 12), ("day", self.days)];
        // A positive part after a negative one gets a plus sign.
        let (mut is_first, mut was_negative) = (true, false);
        for (name, count) in parts.into_iter().filter(|(_, count)| *count != 0) {
            let space = if is_first { "" } else { " " };
            let sign = if was_negative && count > 0 { "+" } else { "" };
            let plural = if count == 1 { "" } else { "s" };
            write!(formatter, "{space}{sign}{count} {name}{plural}")?;
            (is_first, was_negative) = (false, count < 0);
        }
        if self.micros == 0 && !is_first {
            return Ok(());
        }
        let space = if is_first { "" } else { " " };
        let sign = if self.micros < 0 {
            "-"
        } else if was_negative {
            "+"
        } else {
            ""
        };
        let micros = self.micros.unsigned_abs();
        let (seconds, micros) = (micros / 1_000_000, micros % 1_000_000);
        let (hours, minutes, seconds) = (seconds / 3600, seconds / 60 % 60, seconds % 60);
        write!(formatter, "{space}{sign}{hours:02}:{minutes:02}:{seconds:02}")?;
        if micros != 0 {
            write!(formatter, ".{}", format!("{micros:06}").trim_end_matches('0'))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn intervals_parse_and_format_as_in_postgres() {
        for (text, written) in [
            ("1 hour", "01:00:00"),
            ("5m", "00:05:00"),
            ("1h30m", "01:30:00"),
            ("10", "00:00:10"),
            ("1 day 02:03:04.5", "1 day 02:03:04.5"),
            ("-1 day +02:00", "-1 days +02:00:00"),
            ("@ 1 minute ago", "-00:01:00"),
            ("1.5 days", "1 day 12:00:00"),
            ("1 year 14 months", "2 years 2 mons"),
            ("2 weeks", "14 days"),
            ("P1Y2M3DT4H5M6S", "1 year 2 mons 3 days 04:05:06"),
            ("PT0.5S", "00:00:00.5"),
            ("0", "00:00:00"),
            ("300 seconds", "00:05:00"),
            ("3 4:05:06", "3 days 04:05:06"),
            ("-3 -4:05", "-3 days -04:05:00"),
            ("1-2", "1 year 2 mons"),
            ("-1-2 3 4:05", "-1 years -2 mons +3 days 04:05:00"),
        ] {
            assert_eq!(
                Span::parse(text).map(|it| it.to_string()).as_deref(),
                Some(written),
                "{text}"
            );
        }
        for wrong in [
            "", "hour ago", "1 blink", "1-12", "1-2-3", "1:99", "P", "PT", "P1H", "--1 day",
            "1 hour x", ".",
        ] {
            assert_eq!(Span::parse(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn intervals_compare_by_length_and_can_be_scaled() {
        let order = ["-1 day", "59 seconds", "1 minute", "1 day", "25 hours", "1 month", "31 days"];
        for pair in order.windows(2) {
            let [first, second] = [0, 1].map(|at| Span::parse(pair[at]).unwrap());
            assert_eq!(first.compare(second), Ordering::Less, "{pair:?}");
        }
        let half = Span::parse("1 month 1 day").unwrap().times(0.5).unwrap();
        assert_eq!(half.to_string(), "15 days 12:00:00");
        assert_eq!(Span::parse("90 minutes").unwrap().part("epoch"), Some(5400.0));
    }

    proptest! {
        #[test]
        fn any_interval_that_parses_round_trips(text in "[-+0-9:. pthmsdyago]{0,24}|\\PC{0,12}") {
            if let Some(span) = Span::parse(&text) {
                let again = Span::parse(&span.to_string());
                prop_assert!(again.is_some_and(|it| it.compare(span).is_eq()), "{span}");
                let _ = (span.times(1e300), span.part("epoch"));
            }
        }
    }
}
