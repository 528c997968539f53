//! Time zones, by the names that PostgreSQL accepts, and their local times.

use chrono::{DateTime, FixedOffset, LocalResult, NaiveDateTime, Offset as _, TimeDelta, TimeZone};
use chrono_tz::{TZ_VARIANTS, Tz};

pub(super) const MICROS: i64 = 1_000_000;
/// The maximum UTC offset of a time zone, in seconds, as in PostgreSQL.
const OFF_MAX: i64 = 16 * 3600 - 1;

/// A time zone: a named one from the tz database, or a fixed offset from UTC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in super::super) enum Zone {
    /// A zone of the tz database, with its summer time and its history.
    Named(Tz),
    /// A fixed offset, in seconds east of Greenwich.
    Fixed(i64),
}

impl Zone {
    pub(in super::super) const UTC: Self = Self::Fixed(0);

    /// Parses a zone: its name in any case, or POSIX's format, in which `GMT-3` is 3 hours *east*
    /// of Greenwich. A plain number counts hours to the east.
    pub(in super::super) fn parse(name: &str) -> Option<Self> {
        let name = name.trim().trim_matches('\'');
        let is_number = name.ends_with(|it: char| it.is_ascii_digit());
        if let Some(hours) = name.parse::<f64>().ok().filter(|_| is_number) {
            let seconds = (hours * 3600.0) as i64;
            return (-OFF_MAX..=OFF_MAX).contains(&seconds).then_some(Self::Fixed(seconds));
        }
        if ["utc", "gmt", "z", "zulu", "default"].iter().any(|it| name.eq_ignore_ascii_case(it)) {
            return Some(Self::UTC);
        }
        if let Some(zone) = TZ_VARIANTS.iter().find(|it| it.name().eq_ignore_ascii_case(name)) {
            return Some(Self::Named(*zone));
        }
        let sign = name.rfind(['+', '-'])?;
        let (label, offset) = name.split_at(sign);
        let is_label =
            label.chars().all(|it| it.is_ascii_alphabetic() || "<>+-0123456789".contains(it));
        is_label.then(|| offset_of(offset)).flatten().map(|west| Self::Fixed(-west))
    }

    /// Converts UTC to the zone's local time. Both count microseconds since 1970.
    pub(super) fn local(self, utc: i64) -> Option<i64> {
        utc.checked_add(self.offset_at(utc).checked_mul(MICROS)?)
    }

    /// Converts the zone's local time to UTC. A time repeated by a daylight saving change resolves
    /// to the later instant; a skipped one uses the offset before the change.
    pub(super) fn utc(self, local: i64) -> Option<i64> {
        let seconds = match self {
            Self::Fixed(seconds) => seconds,
            Self::Named(zone) => {
                match civil(local).map(|it| zone.offset_from_local_datetime(&it)) {
                    Some(LocalResult::Single(offset)) => seconds_of(&offset.fix()),
                    Some(LocalResult::Ambiguous(_, later)) => seconds_of(&later.fix()),
                    Some(LocalResult::None) => self.offset_at(local - 86_400 * MICROS),
                    None => 0,
                }
            }
        };
        local.checked_sub(seconds.checked_mul(MICROS)?)
    }

    /// The zone's offset at a time, in seconds east of Greenwich.
    pub(super) fn offset_at(self, utc: i64) -> i64 {
        match self {
            Self::Fixed(seconds) => seconds,
            Self::Named(zone) => {
                civil(utc).map_or(0, |utc| seconds_of(&zone.offset_from_utc_datetime(&utc).fix()))
            }
        }
    }
}

fn seconds_of(offset: &FixedOffset) -> i64 {
    offset.local_minus_utc().into()
}

/// Converts microseconds since 1970 to a date and a time of day, without a zone.
pub(super) fn civil(micros: i64) -> Option<NaiveDateTime> {
    DateTime::UNIX_EPOCH.naive_utc().checked_add_signed(TimeDelta::microseconds(micros))
}

/// Parses an offset such as `+09`, `-0530`, `+05:30` or `+05:30:15`. Returns seconds.
pub(super) fn offset_of(text: &str) -> Option<i64> {
    let (sign, digits) = text.split_at_checked(1)?;
    let sign = match sign {
        "+" => 1,
        "-" => -1,
        _ => return None,
    };
    let number = |text: &str, most: i64| {
        let is_number = matches!(text.len(), 1..=2) && text.bytes().all(|it| it.is_ascii_digit());
        text.parse::<i64>().ok().filter(|it| is_number && *it <= most)
    };
    let parts: Vec<&str> = match digits.split_at_checked(2) {
        Some((hours, minutes)) if minutes.len() == 2 && !minutes.contains(':') => {
            vec![hours, minutes]
        }
        _ => digits.splitn(4, ':').collect(),
    };
    let (hours, rest) = parts.split_first()?;
    let mut seconds = number(hours, 15)? * 3600;
    let [minutes, more @ ..] = rest else { return Some(sign * seconds) };
    seconds += number(minutes, 59)? * 60;
    match more {
        [] => {}
        [more] => seconds += number(more, 59)?,
        _ => return None,
    }
    Some(sign * seconds)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3600 * MICROS;

    #[test]
    fn time_zones_parse_from_iana_names_posix_syntax_and_offsets() {
        for (name, hours) in [
            ("UTC", 0),
            ("Asia/Tokyo", 9),
            ("asia/tokyo", 9),
            // JDBC sends this name from a machine that is set to GMT+3.
            ("GMT-03:00", 3),
            ("<+03>-03", 3),
            ("-7", -7),
            ("+09", 9),
        ] {
            let zone = Zone::parse(name).unwrap();
            assert_eq!(zone.local(0), Some(hours * HOUR), "{name}");
            assert_eq!(zone.utc(hours * HOUR), Some(0), "{name}");
        }
        for wrong in ["", "Nowhere/Town", "UTC+99", "99", "-1e300", "inf", "nan", "a b"] {
            assert_eq!(Zone::parse(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn zone_conversion_follows_daylight_saving_transitions() {
        let zone = Zone::parse("Europe/Berlin").unwrap();
        // 2026-03-29 01:00 UTC: clocks go from 2 to 3.
        let spring = 1_774_746_000 * MICROS;
        assert_eq!(zone.local(spring - MICROS), Some(spring + HOUR - MICROS));
        assert_eq!(zone.local(spring), Some(spring + 2 * HOUR));
        assert_eq!(zone.utc(spring + HOUR + HOUR / 2), Some(spring + HOUR / 2));
        // 2026-10-25 01:00 UTC: from 3 back to 2. Half past two comes twice.
        let autumn = 1_792_890_000 * MICROS;
        assert_eq!(zone.utc(autumn + HOUR + HOUR / 2), Some(autumn + HOUR / 2));
    }
}
