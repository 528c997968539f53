//! Times and dates: PostgreSQL's formats and arithmetic.
//!
//! SQLite stores them as texts, each kind in one format: `2026-11-28 08:00:00+00` is a point in
//! time, a text without `+00` is a local time in the session's zone, and a text without a time of
//! day is a date.

use std::cmp::Ordering;
use std::fmt;

use chrono::{Datelike as _, Months, NaiveDate};

use super::spans::Span;
use super::zones::{MICROS, Zone, civil, offset_of};

/// The sentinel for the timestamp `-infinity`, which precedes all others. `FUTURE` is the one for
/// `infinity`.
const PAST: i64 = i64::MIN;
const FUTURE: i64 = i64::MAX;
const DAY: i64 = 86_400 * MICROS;
/// The maximum length of a date or timestamp literal, in bytes.
const LETTERS_MAX: usize = 100;
/// The supported years: from PostgreSQL's first one to the last one of `chrono`.
const YEARS: std::ops::RangeInclusive<i32> = -4712..=262_142;
const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];
/// The Julian day number of the day before 0001-01-01, for converting to and from `chrono`'s day
/// count.
pub(super) const JULIAN: i32 = 1_721_425;
const WEEKDAYS: [&str; 7] =
    ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/// The current time for a statement, and the session's time zone.
#[derive(Debug, Clone, Copy)]
pub(in super::super) struct Clock {
    /// The time at which the statement started, in microseconds since the Unix epoch.
    pub(in super::super) now: i64,
    pub(in super::super) zone: Zone,
}

impl Clock {
    /// A placeholder clock in UTC, for parsing time strings that specify their own time zone or
    /// need none.
    pub(super) const UTC: Self = Self { now: 0, zone: Zone::UTC };
}

/// A PostgreSQL `timestamptz`, `timestamp` or `date`. Each counts microseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in super::super) enum Moment {
    /// A `timestamptz`: an absolute instant, in microseconds since the Unix epoch.
    At(i64),
    /// A `timestamp`: a wall-clock time without a time zone.
    Local(i64),
    /// A `date`, stored as the midnight that starts it, in microseconds since 1970.
    Date(i64),
}

impl Moment {
    /// Parses a time in any common format. `None` if the text is not a time.
    pub(in super::super) fn parse(text: &str, clock: &Clock) -> Option<Self> {
        if let Some(plain) = plain(text) {
            return Some(plain);
        }
        let text = text.trim();
        if text.len() > LETTERS_MAX || !text.is_ascii() {
            return None;
        }
        let text = text.to_ascii_lowercase();
        let today = || Some(Self::At(clock.now).to_date(clock)?.micros());
        match &*text {
            "infinity" | "+infinity" => return Some(Self::At(FUTURE)),
            "-infinity" => return Some(Self::At(PAST)),
            "epoch" => return Some(Self::At(0)),
            "now" => return Some(Self::At(clock.now)),
            "today" => return today().map(Self::Date),
            "tomorrow" => return Some(Self::Date(today()? + DAY)),
            "yesterday" => return Some(Self::Date(today()? - DAY)),
            _ => {}
        }
        let mut fields = Fields::default();
        for word in text.split(|it: char| it.is_ascii_whitespace() || it == ',') {
            fields.word(word)?;
        }
        fields.moment()
    }

    pub(super) const fn micros(self) -> i64 {
        match self {
            Self::At(micros) | Self::Local(micros) | Self::Date(micros) => micros,
        }
    }

    pub(in super::super) const fn is_finite(self) -> bool {
        !matches!(self.micros(), PAST | FUTURE)
    }

    /// Converts this date or timestamp to an absolute instant, in microseconds since the Unix
    /// epoch.
    pub(in super::super) fn at(self, clock: &Clock) -> Option<i64> {
        match self {
            Self::At(micros) => Some(micros),
            _ if !self.is_finite() => Some(self.micros()),
            Self::Local(micros) | Self::Date(micros) => clock.zone.utc(micros),
        }
    }

    /// Converts to local time in the session's zone.
    pub(in super::super) fn to_local(self, clock: &Clock) -> Option<Self> {
        Some(match self {
            Self::At(micros) if self.is_finite() => Self::Local(clock.zone.local(micros)?),
            _ => Self::Local(self.micros()),
        })
    }

    /// Converts to the date in the session's zone.
    pub(in super::super) fn to_date(self, clock: &Clock) -> Option<Self> {
        let local = self.to_local(clock)?.micros();
        let midnight = local.div_euclid(DAY).checked_mul(DAY);
        Some(Self::Date(if self.is_finite() { midnight? } else { local }))
    }

    /// Adds an interval to this date or timestamp. Months and days follow the calendar in the
    /// session's time zone.
    pub(in super::super) fn plus(self, span: Span, clock: &Clock) -> Option<Self> {
        if !self.is_finite() {
            return Some(self);
        }
        let mut local = self.to_local(clock)?.micros();
        if span.months != 0 {
            let months = u32::try_from(span.months.unsigned_abs()).ok()?;
            let (day, rest) = (civil(local)?.date(), local.rem_euclid(DAY));
            let months = Months::new(months);
            let day = if span.months > 0 {
                day.checked_add_months(months)?
            } else {
                day.checked_sub_months(months)?
            };
            local = midnight(day)?.checked_add(rest)?;
        }
        local = local.checked_add(span.days.checked_mul(DAY)?)?;
        let moved = match self {
            Self::At(micros) if span.months == 0 && span.days == 0 => Self::At(micros),
            Self::At(_) => Self::At(clock.zone.utc(local)?),
            _ => Self::Local(local),
        };
        let micros = moved.micros().checked_add(span.micros)?;
        let later =
            if matches!(self, Self::At(_)) { Self::At(micros) } else { Self::Local(micros) };
        later.has_year().then_some(later)
    }

    /// Adds days to a date.
    pub(in super::super) fn plus_days(self, days: i64) -> Option<Self> {
        let Self::Date(micros) = self else { return None };
        if !self.is_finite() {
            return Some(self);
        }
        let later = Self::Date(micros.checked_add(days.checked_mul(DAY)?)?);
        later.has_year().then_some(later)
    }

    /// Returns the interval from `other` to this timestamp, or `None` if it cannot be computed, as
    /// with infinite timestamps.
    pub(in super::super) fn since(self, other: Self, clock: &Clock) -> Option<Span> {
        if !self.is_finite() || !other.is_finite() {
            return None;
        }
        let micros = match (self, other) {
            (Self::At(_), _) | (_, Self::At(_)) => self.at(clock)?.checked_sub(other.at(clock)?)?,
            _ => self.micros().checked_sub(other.micros())?,
        };
        Some(Span { months: 0, days: micros / DAY, micros: micros % DAY })
    }

    /// Returns the interval from `other` to this timestamp, in calendar years, months and days.
    pub(in super::super) fn age(self, other: Self, clock: &Clock) -> Option<Span> {
        if !self.is_finite() || !other.is_finite() {
            return None;
        }
        let (later, earlier) = (self.to_local(clock)?.micros(), other.to_local(clock)?.micros());
        if later < earlier {
            return other.age(self, clock)?.times(-1.0);
        }
        let [one, two] = [civil(later)?.date(), civil(earlier)?.date()];
        let months = |day: NaiveDate| i64::from(day.year()) * 12 + i64::from(day.month0());
        let mut months_between = months(one) - months(two);
        let mut days = i64::from(one.day()) - i64::from(two.day());
        let mut micros = later.rem_euclid(DAY) - earlier.rem_euclid(DAY);
        if micros < 0 {
            (micros, days) = (micros + DAY, days - 1);
        }
        if days < 0 {
            let month = two.with_day(1)?;
            let length = month.checked_add_months(Months::new(1))?.signed_duration_since(month);
            (days, months_between) = (days + length.num_days(), months_between - 1);
        }
        Some(Span { months: months_between, days, micros })
    }

    /// The start of the hour, day, week or other unit that contains this time.
    pub(in super::super) fn truncated(self, part: &str, clock: &Clock) -> Option<Self> {
        if !self.is_finite() {
            return Some(self);
        }
        let local = self.to_local(clock)?.micros();
        let day = civil(local)?.date();
        let (year, month) = (day.year(), day.month());
        let of = |year, month| midnight(NaiveDate::from_ymd_opt(year, month, 1)?);
        let unit = |micros: i64| Some(local.div_euclid(micros) * micros);
        let began = match part.trim_end_matches('s') {
            "microsecond" | "u" => Some(local),
            "millisecond" | "m" => unit(1000),
            "second" | "sec" => unit(MICROS),
            "minute" | "min" => unit(60 * MICROS),
            "hour" => unit(3600 * MICROS),
            "day" => unit(DAY),
            "week" => {
                midnight(day)?.checked_sub(i64::from(day.weekday().num_days_from_monday()) * DAY)
            }
            "month" | "mon" => of(year, month),
            "quarter" | "qtr" => of(year, (month - 1) / 3 * 3 + 1),
            "year" => of(year, 1),
            "decade" => of(year.div_euclid(10) * 10, 1),
            "century" | "centurie" => of((year - 1).div_euclid(100) * 100 + 1, 1),
            "millennium" | "millennia" => of((year - 1).div_euclid(1000) * 1000 + 1, 1),
            _ => None,
        }?;
        Some(if matches!(self, Self::Local(_)) {
            Self::Local(began)
        } else {
            Self::At(clock.zone.utc(began)?)
        })
    }

    /// Extracts a field of the timestamp, such as `hour`, as a number. Returns `None` for an
    /// unknown field.
    pub(in super::super) fn part(self, part: &str, clock: &Clock) -> Option<f64> {
        if !self.is_finite() {
            let infinity = if self.micros() == FUTURE { f64::INFINITY } else { f64::NEG_INFINITY };
            return Some(infinity);
        }
        let local = self.to_local(clock)?.micros();
        let (day, of_day) = (civil(local)?.date(), local.rem_euclid(DAY));
        let year = day.year();
        let whole = match part {
            "epoch" => {
                let micros = if matches!(self, Self::At(_)) { self.micros() } else { local };
                return Some(micros as f64 / MICROS as f64);
            }
            "second" | "seconds" => return Some((of_day % (60 * MICROS)) as f64 / MICROS as f64),
            "milliseconds" | "millisecond" => return Some((of_day % (60 * MICROS)) as f64 / 1e3),
            "microseconds" | "microsecond" => of_day % (60 * MICROS),
            "minute" | "minutes" => of_day / (60 * MICROS) % 60,
            "hour" | "hours" => of_day / (3600 * MICROS),
            "day" | "days" => day.day().into(),
            "dow" => day.weekday().num_days_from_sunday().into(),
            "isodow" => day.weekday().number_from_monday().into(),
            "doy" => day.ordinal().into(),
            "week" => day.iso_week().week().into(),
            "isoyear" => day.iso_week().year().into(),
            "month" | "months" => day.month().into(),
            "quarter" => ((day.month() - 1) / 3 + 1).into(),
            "year" | "years" => (if year > 0 { year } else { year - 1 }).into(),
            "decade" => year.div_euclid(10).into(),
            "century" => ((year - 1).div_euclid(100) + 1).into(),
            "millennium" => ((year - 1).div_euclid(1000) + 1).into(),
            "timezone" => clock.zone.offset_at(self.at(clock)?),
            _ => return None,
        };
        Some(whole as f64)
    }

    /// Compares two points in time.
    pub(in super::super) fn compare(self, other: Self, clock: &Clock) -> Ordering {
        self.at(clock).cmp(&other.at(clock))
    }

    pub(super) fn has_year(self) -> bool {
        civil(self.micros()).is_some_and(|it| YEARS.contains(&it.year()))
    }
}

/// The midnight that starts `day`, in microseconds since 1970.
fn midnight(day: NaiveDate) -> Option<i64> {
    day.and_hms_opt(0, 0, 0)?.and_utc().timestamp().checked_mul(MICROS)
}

impl fmt::Display for Moment {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let micros = self.micros();
        let civil = civil(micros).filter(|it| self.is_finite() && YEARS.contains(&it.year()));
        let Some(civil) = civil else {
            return formatter.write_str(if micros > 0 { "infinity" } else { "-infinity" });
        };
        let year = civil.year();
        let (year, era) = if year > 0 { (year, "") } else { (1 - year, " BC") };
        write!(formatter, "{year:04}-{:02}-{:02}", civil.month(), civil.day())?;
        if !matches!(self, Self::Date(_)) {
            write!(formatter, "{}", civil.format(" %H:%M:%S"))?;
            let micros = micros.rem_euclid(MICROS);
            if micros != 0 {
                write!(formatter, ".{}", format!("{micros:06}").trim_end_matches('0'))?;
            }
        }
        if matches!(self, Self::At(_)) {
            formatter.write_str("+00")?;
        }
        formatter.write_str(era)
    }
}

/// A fast path that parses only the canonical format `2026-11-28 08:00:00+00`, which this module
/// writes and most values have.
fn plain(text: &str) -> Option<Moment> {
    let text = text.strip_suffix("+00")?;
    let (clock, fraction) = text.split_at_checked(19)?;
    let is_form = clock.bytes().enumerate().all(|(at, byte)| match at {
        4 | 7 => byte == b'-',
        10 => byte == b' ',
        13 | 16 => byte == b':',
        _ => byte.is_ascii_digit(),
    });
    let fraction = if fraction.is_empty() { "" } else { fraction.strip_prefix('.')? };
    let number = |from: usize| -> Option<u32> { clock.get(from..from + 2)?.parse().ok() };
    let year = clock.get(..4).filter(|year| is_form && *year != "0000")?.parse().ok()?;
    let day = NaiveDate::from_ymd_opt(year, number(5)?, number(8)?)?;
    let second = day.and_hms_opt(number(11)?, number(14)?, number(17)?)?;
    let micros = second.and_utc().timestamp().checked_mul(MICROS)?;
    micros.checked_add(micros_of(fraction)?).map(Moment::At)
}

/// The date, time and time zone fields parsed so far from a timestamp literal.
#[derive(Debug, Default)]
struct Fields {
    year: Option<i32>,
    month: Option<u32>,
    day: Option<u32>,
    /// Microseconds since midnight.
    of_day: Option<i64>,
    /// Whether a twelve-hour time is PM.
    after_noon: Option<bool>,
    zone: Option<Zone>,
    is_before_christ: bool,
}

impl Fields {
    fn word(&mut self, word: &str) -> Option<()> {
        let Some(first) = word.chars().next() else { return Some(()) };
        if first.is_ascii_alphabetic() {
            return self.name(word);
        }
        if matches!(first, '+' | '-') && (self.day.is_some() || self.of_day.is_some()) {
            return set(&mut self.zone, Zone::Fixed(offset_of(word)?));
        }
        let is_digit = |at: Option<usize>| {
            at.and_then(|at| word.as_bytes().get(at)).is_some_and(u8::is_ascii_digit)
        };
        let parts_day = |at: &usize| is_digit(at.checked_sub(1)) && is_digit(Some(at + 1));
        if let Some(at) = word.find('t').filter(parts_day) {
            self.word(word.get(..at)?)?;
            return self.time(word.get(at + 1..)?);
        }
        if word.contains(':') { self.time(word) } else { self.date(word) }
    }

    fn name(&mut self, name: &str) -> Option<()> {
        let called = |full: &&str| {
            name.len() >= 3 && full.starts_with(name) || name == "sept" && *full == "september"
        };
        if let Some(at) = MONTHS.iter().position(called) {
            return set(&mut self.month, at as u32 + 1);
        }
        if let Some(days) = name.strip_prefix('j').filter(|it| it.len() <= 8)
            && let Ok(days) = days.parse::<i32>()
        {
            return self.numbered(NaiveDate::from_num_days_from_ce_opt(days - JULIAN)?);
        }
        match name {
            "am" | "pm" => set(&mut self.after_noon, name == "pm"),
            "ad" | "ce" => Some(()),
            "bc" | "bce" => {
                self.is_before_christ = true;
                Some(())
            }
            _ if WEEKDAYS.iter().any(called) => Some(()),
            _ => set(&mut self.zone, Zone::parse(name)?),
        }
    }

    /// Sets the year, month and day from a date that was given as a day of the year, as in
    /// `2026.005`, or as a Julian day.
    fn numbered(&mut self, day: NaiveDate) -> Option<()> {
        set(&mut self.year, day.year())?;
        set(&mut self.month, day.month())?;
        set(&mut self.day, day.day())
    }

    /// Parses `2026-11-28`, `2026/11/28`, `20261128`, `28-Nov-2026`, `2026.332`, or a number next
    /// to a month's name. A time zone may follow.
    fn date(&mut self, word: &str) -> Option<()> {
        if let Some((year, day)) = word.split_once('.') {
            (year.len() == 4 && day.len() == 3).then_some(())?;
            return self.numbered(NaiveDate::from_yo_opt(number(year)? as i32, number(day)?)?);
        }
        let parts: Vec<&str> = word.splitn(4, ['-', '/']).collect();
        match *parts {
            [year, month, rest] => {
                let end = rest.find(|it: char| !it.is_ascii_digit()).unwrap_or(rest.len());
                let (day, zone) = rest.split_at(end);
                match zone {
                    "" => {}
                    "z" => self.zone = Some(Zone::UTC),
                    zone => self.zone = Some(Zone::Fixed(offset_of(zone)?)),
                }
                if month.starts_with(|it: char| it.is_ascii_alphabetic()) {
                    self.name(month)?;
                    let (day, year) = if year.len() > 2 { (day, year) } else { (year, day) };
                    self.number(day)?;
                    return self.number(year);
                }
                (year.len() > 2).then_some(())?;
                set(&mut self.year, number(year)? as i32)?;
                set(&mut self.month, number(month)?)?;
                set(&mut self.day, number(day)?)
            }
            // In `2026-11-28-05` the last number is a time zone.
            [_, _, _, zone] => {
                let date = word.get(..word.len() - zone.len() - 1)?;
                self.date(date)?;
                set(&mut self.zone, Zone::Fixed(offset_of(&format!("-{zone}"))?))
            }
            [digits] => match digits.len() {
                6 if self.day.is_some() => self.time(digits),
                8 | 14 => {
                    let (date, time) = digits.split_at(8);
                    let (year, rest) = date.split_at(4);
                    let (month, day) = rest.split_at(2);
                    set(&mut self.year, number(year)? as i32)?;
                    set(&mut self.month, number(month)?)?;
                    set(&mut self.day, number(day)?)?;
                    if time.is_empty() { Some(()) } else { self.time(time) }
                }
                _ => self.number(digits),
            },
            _ => None,
        }
    }

    /// Reads a number as a day or a year, depending on its length.
    fn number(&mut self, digits: &str) -> Option<()> {
        let number = number(digits)?;
        if digits.len() > 2 {
            set(&mut self.year, number as i32)
        } else {
            set(&mut self.day, number)
        }
    }

    /// Parses `08:00`, `08:00:00.123` or `080000`. A time zone may follow.
    fn time(&mut self, word: &str) -> Option<()> {
        let end = word.find(|it: char| !it.is_ascii_digit() && !".:".contains(it));
        let (clock, rest) = word.split_at(end.unwrap_or(word.len()));
        let (clock, fraction) = clock.split_once('.').unwrap_or((clock, ""));
        let parts: Vec<&str> = if clock.contains(':') {
            clock.splitn(4, ':').collect()
        } else {
            clock.as_bytes().chunks(2).filter_map(|it| std::str::from_utf8(it).ok()).collect()
        };
        let (hour, minute, second) = match *parts {
            [hour] => (number(hour)?, 0, 0),
            [hour, minute] => (number(hour)?, number(minute)?, 0),
            [hour, minute, second] => (number(hour)?, number(minute)?, number(second)?),
            _ => return None,
        };
        let seconds = i64::from(hour) * 3600 + i64::from(minute) * 60 + i64::from(second);
        let micros = seconds * MICROS + micros_of(fraction)?;
        if hour > 24 || minute > 59 || second > 60 || micros > DAY {
            return None;
        }
        set(&mut self.of_day, micros)?;
        match rest.chars().next() {
            None => Some(()),
            Some('+' | '-') => set(&mut self.zone, Zone::Fixed(offset_of(rest)?)),
            Some(_) => self.name(rest),
        }
    }

    fn moment(self) -> Option<Moment> {
        let year = self.year?;
        let year = if self.is_before_christ { 1 - year } else { year };
        let is_year = year != 0 || self.is_before_christ;
        let day = NaiveDate::from_ymd_opt(year, self.month?, self.day?)?;
        let midnight = midnight(day).filter(|_| is_year && YEARS.contains(&year))?;
        let noon = DAY / 2;
        let of_day = match (self.of_day, self.after_noon) {
            (Some(micros), Some(after)) => {
                (micros < noon + 3600 * MICROS && micros >= 3600 * MICROS).then_some(())?;
                micros % noon + if after { noon } else { 0 }
            }
            (None, Some(_)) => return None,
            (micros, None) => micros.unwrap_or(0),
        };
        let local = midnight.checked_add(of_day)?;
        Some(match (self.zone, self.of_day) {
            (Some(zone), _) => Moment::At(zone.utc(local)?),
            (None, Some(_)) => Moment::Local(local),
            (None, None) => Moment::Date(local),
        })
    }
}

/// Stores `value` in a field of the timestamp being parsed. Returns `None` if the field was already
/// set.
fn set<T>(place: &mut Option<T>, value: T) -> Option<()> {
    place.replace(value).is_none().then_some(())
}

fn number(digits: &str) -> Option<u32> {
    let is_number = digits.len() <= 6 && digits.bytes().all(|it| it.is_ascii_digit());
    digits.parse().ok().filter(|_| is_number)
}

/// Converts the digits after a decimal point to microseconds, rounded to the nearest.
pub(super) fn micros_of(fraction: &str) -> Option<i64> {
    if !fraction.bytes().all(|it| it.is_ascii_digit()) {
        return None;
    }
    let digit = |at: usize| fraction.as_bytes().get(at).map_or(0, |it| i64::from(it - b'0'));
    let micros = (0..6).fold(0, |sum, at| sum * 10 + digit(at));
    Some(micros + i64::from(digit(6) >= 5))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const NOW: i64 = 1_795_852_800 * MICROS;

    fn clock(zone: &str) -> Clock {
        Clock { now: NOW, zone: Zone::parse(zone).unwrap() }
    }

    fn read(text: &str, zone: &str) -> Option<String> {
        let clock = clock(zone);
        Moment::parse(text, &clock)?.at(&clock).map(|at| Moment::At(at).to_string())
    }

    #[test]
    fn different_timestamp_formats_parse_to_the_same_instant() {
        for text in [
            "2026-11-28 08:00:00+00",
            "2026-11-28T08:00:00Z",
            "2026-11-28T08:00:00.000000000Z",
            "2026-11-28T08:00:00.000+00:00",
            "2026-11-28 17:00:00+09",
            "2026-11-28 13:30:00 +05:30",
            "2026-11-28 13:30:00+0530",
            "2026-11-28 03:00:00.000-05",
            "2026-11-28 08:00",
            "2026-11-28 08:00:00 UTC",
            "2026-11-28 09:00 Europe/Berlin",
            "2026/11/28 08:00:00",
            "20261128T080000Z",
            "20261128 080000",
            "28-Nov-2026 08:00",
            "Nov 28, 2026 8:00 AM",
            "Sat, 28 Nov 2026 08:00:00 GMT",
            "  2026-11-28   08:00:00  ",
            "now",
        ] {
            assert_eq!(read(text, "UTC").as_deref(), Some("2026-11-28 08:00:00+00"), "{text}");
        }
        assert_eq!(read("2026-11-28", "UTC").as_deref(), Some("2026-11-28 00:00:00+00"));
        for day in ["2026.332", "J2461373", "28 November 2026"] {
            assert_eq!(read(day, "UTC").as_deref(), Some("2026-11-28 00:00:00+00"), "{day}");
        }
        assert_eq!(read("2026-11-28 +09", "UTC").as_deref(), Some("2026-11-27 15:00:00+00"));
        assert_eq!(
            read("2026-11-28 08:00:00.1234567Z", "UTC").unwrap(),
            "2026-11-28 08:00:00.123457+00"
        );
    }

    #[test]
    fn a_timestamp_without_a_zone_uses_the_session_time_zone() {
        assert_eq!(read("2026-11-28 17:00", "Asia/Tokyo").unwrap(), "2026-11-28 08:00:00+00");
        assert_eq!(read("2026-11-28", "America/New_York").unwrap(), "2026-11-28 05:00:00+00");
        assert_eq!(read("today", "Pacific/Auckland").unwrap(), "2026-11-27 11:00:00+00");
    }

    #[test]
    fn invalid_timestamps_are_rejected() {
        for text in [
            "",
            "abc",
            "2026",
            "2026-02-30",
            "2026-13-01",
            "2026-11-28 25:00",
            "2026-11-28 08:60",
            "2026-11-28 08:00:00+99",
            "08:00",
            "11-28-2026",
            "1/8/2026",
            "2026.366",
            "j",
            "2026-11-28 08:00 Nowhere/Town",
            "2026-11-28 2026-11-29",
            "0000-01-01",
            "2026-11-28 13:00 PM",
            "é",
            "2026-11-28T",
            "4714-01-01 BC",
            "262143-01-01",
            "5",
            "-5",
            "1.5",
        ] {
            assert_eq!(read(text, "UTC"), None, "{text}");
        }
    }

    #[test]
    fn bc_dates_and_infinities_format_and_sort_as_in_postgres() {
        for text in
            ["infinity", "-infinity", "0044-03-15 00:00:00+00 BC", "10000-01-01 00:00:00+00"]
        {
            assert_eq!(read(text, "UTC").as_deref(), Some(text));
        }
        assert_eq!(Moment::At(i64::MIN + 1).to_string(), "-infinity");
        let clock = clock("UTC");
        let order = ["-infinity", "0044-03-15 BC", "2026-11-28", "10000-01-01", "infinity"];
        for pair in order.windows(2) {
            let [first, second] = [0, 1].map(|at| Moment::parse(pair[at], &clock).unwrap());
            assert_eq!(first.compare(second, &clock), Ordering::Less, "{pair:?}");
        }
    }

    #[test]
    fn calendar_arithmetic_uses_the_session_time_zone() {
        let berlin = clock("Europe/Berlin");
        let later = |text: &str, span: &str| {
            let moment = Moment::parse(text, &berlin).unwrap();
            moment.plus(Span::parse(span).unwrap(), &berlin).unwrap().to_string()
        };
        assert_eq!(later("2026-01-31", "1 month"), "2026-02-28 00:00:00");
        assert_eq!(later("2026-03-28T11:00:00Z", "1 day"), "2026-03-29 10:00:00+00");
        assert_eq!(later("2026-03-28T11:00:00Z", "24 hours"), "2026-03-29 11:00:00+00");
        assert_eq!(later("infinity", "-1 day"), "infinity");
        let truncated = |part: &str| {
            let moment = Moment::parse("2026-11-28T23:30:15.5Z", &berlin).unwrap();
            moment.truncated(part, &berlin).map(|it| it.to_string())
        };
        assert_eq!(truncated("day").unwrap(), "2026-11-28 23:00:00+00");
        assert_eq!(truncated("week").unwrap(), "2026-11-22 23:00:00+00");
        assert_eq!(truncated("minute").unwrap(), "2026-11-28 23:30:00+00");
        assert_eq!(truncated("quarter").unwrap(), "2026-09-30 22:00:00+00");
        assert_eq!(truncated("blink"), None);
        let part = |part: &str| Moment::At(NOW + 500_000).part(part, &berlin);
        assert_eq!((part("hour"), part("dow")), (Some(9.0), Some(6.0)));
        assert_eq!((part("second"), part("epoch")), (Some(0.5), Some(1_795_852_800.5)));
        assert_eq!(part("blink"), None);
    }

    proptest! {
        #[test]
        fn parsing_arbitrary_text_as_a_timestamp_does_not_panic(
            text in "[-+0-9:./tzTZ ,abcmnopuvj]{0,30}|\\PC{0,12}"
        ) {
            read(&text, "Asia/Tokyo");
        }

        #[test]
        fn finite_timestamps_and_dates_round_trip_through_text(micros: i64, zone in 0..3_usize) {
            let clock = clock(["UTC", "Asia/Tokyo", "America/New_York"][zone]);
            let date = Moment::Date(micros / DAY * DAY);
            for moment in [Moment::At(micros), Moment::Local(micros), date] {
                let text = moment.to_string();
                let read = Moment::parse(&text, &clock);
                let is_read = read == Some(moment) || text.ends_with("infinity");
                prop_assert!(is_read, "{} {:?}", text, read);
            }
        }

        #[test]
        fn time_arithmetic_on_extreme_values_does_not_panic(
            micros: i64, months: i64, days: i64, more: i64, part in 0..6_usize,
        ) {
            let clock = clock("Europe/Berlin");
            let parts = ["week", "month", "century", "millennium", "day", "hour"];
            for moment in [Moment::At(micros), Moment::Local(micros), Moment::Date(micros)] {
                let _ = moment.plus(Span { months, days, micros: more }, &clock);
                let _ = (moment.plus_days(days), moment.to_date(&clock), moment.to_local(&clock));
                let _ = moment.age(Moment::Local(more), &clock);
                let _ = moment.since(Moment::At(more), &clock);
                let _ = moment.truncated(parts[part], &clock);
                let _ = moment.part(parts[part], &clock);
            }
        }
    }
}
