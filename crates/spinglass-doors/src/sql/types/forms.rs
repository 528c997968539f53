//! `to_char(time, form)`: formats a time.

use chrono::{Datelike as _, NaiveDateTime, TimeZone as _, Timelike as _};

use super::times::{Clock, JULIAN, Moment};
use super::zones::{Zone, civil};

/// The maximum length of a `to_char` format string, in bytes.
const LETTERS_MAX: usize = 200;

/// A local date and time with its time zone, to be formatted by `to_char`.
struct Local {
    time: NaiveDateTime,
    /// The offset from UTC, in seconds.
    east: i64,
    /// The zone's abbreviation, empty for a time without a zone.
    zone: String,
}

/// A `to_char` pattern, such as `YYYY`, and the function that formats it. In a list, a pattern must
/// come before any that is its prefix.
type Part = (&'static str, fn(&Local) -> String);
/// The textual `to_char` patterns, such as `Month`, whose capitalization determines that of the
/// output.
const WORDS: [Part; 41] = [
    ("MONTH", |it| month(it).to_uppercase()),
    ("Month", month),
    ("month", |it| month(it).to_lowercase()),
    ("MON", |it| it.time.format("%b").to_string().to_uppercase()),
    ("Mon", |it| it.time.format("%b").to_string()),
    ("mon", |it| it.time.format("%b").to_string().to_lowercase()),
    ("DAY", |it| day(it).to_uppercase()),
    ("Day", day),
    ("day", |it| day(it).to_lowercase()),
    ("DY", |it| it.time.format("%a").to_string().to_uppercase()),
    ("Dy", |it| it.time.format("%a").to_string()),
    ("dy", |it| it.time.format("%a").to_string().to_lowercase()),
    ("AM", |it| half(it, ["AM", "PM"])),
    ("PM", |it| half(it, ["AM", "PM"])),
    ("am", |it| half(it, ["am", "pm"])),
    ("pm", |it| half(it, ["am", "pm"])),
    ("A.M.", |it| half(it, ["A.M.", "P.M."])),
    ("P.M.", |it| half(it, ["A.M.", "P.M."])),
    ("a.m.", |it| half(it, ["a.m.", "p.m."])),
    ("p.m.", |it| half(it, ["a.m.", "p.m."])),
    ("AD", |it| era(it, ["BC", "AD"])),
    ("BC", |it| era(it, ["BC", "AD"])),
    ("ad", |it| era(it, ["bc", "ad"])),
    ("bc", |it| era(it, ["bc", "ad"])),
    ("A.D.", |it| era(it, ["B.C.", "A.D."])),
    ("B.C.", |it| era(it, ["B.C.", "A.D."])),
    ("a.d.", |it| era(it, ["b.c.", "a.d."])),
    ("b.c.", |it| era(it, ["b.c.", "a.d."])),
    ("RM", roman),
    ("rm", |it| roman(it).to_lowercase()),
    ("TZH", |it| format!("{}{:02}", sign(it), it.east.abs() / 3600)),
    ("tzh", |it| format!("{}{:02}", sign(it), it.east.abs() / 3600)),
    ("TZM", |it| format!("{:02}", it.east.abs() / 60 % 60)),
    ("tzm", |it| format!("{:02}", it.east.abs() / 60 % 60)),
    ("TZ", |it| it.zone.clone()),
    ("tz", |it| it.zone.to_lowercase()),
    ("OF", offset),
    // Prefixes without effect: only English names are known, and nothing is parsed.
    ("TM", |_| String::new()),
    ("tm", |_| String::new()),
    ("FX", |_| String::new()),
    ("fx", |_| String::new()),
];
/// The numeric `to_char` patterns, which match in upper or lower case.
const NUMBERS: [Part; 36] = [
    ("Y,YYY", |it| format!("{},{:03}", year(it) / 1000, year(it) % 1000)),
    ("YYYY", |it| format!("{:04}", year(it))),
    ("YYY", |it| format!("{:03}", year(it) % 1000)),
    ("YY", |it| format!("{:02}", year(it) % 100)),
    ("Y", |it| (year(it) % 10).to_string()),
    ("IYYY", |it| format!("{:04}", week_year(it))),
    ("IYY", |it| format!("{:03}", week_year(it) % 1000)),
    ("IY", |it| format!("{:02}", week_year(it) % 100)),
    ("IDDD", |it| {
        let day = it.time.iso_week().week() * 7 - 7 + it.time.weekday().number_from_monday();
        format!("{day:03}")
    }),
    ("ID", |it| it.time.weekday().number_from_monday().to_string()),
    ("IW", |it| format!("{:02}", it.time.iso_week().week())),
    ("I", |it| (week_year(it) % 10).to_string()),
    ("CC", |it| format!("{:02}", (year(it) - 1) / 100 + 1)),
    ("MM", |it| format!("{:02}", it.time.month())),
    ("MI", |it| format!("{:02}", it.time.minute())),
    ("MS", |it| fraction(it, 3)),
    ("US", |it| fraction(it, 6)),
    ("FF1", |it| fraction(it, 1)),
    ("FF2", |it| fraction(it, 2)),
    ("FF3", |it| fraction(it, 3)),
    ("FF4", |it| fraction(it, 4)),
    ("FF5", |it| fraction(it, 5)),
    ("FF6", |it| fraction(it, 6)),
    ("DDD", |it| format!("{:03}", it.time.ordinal())),
    ("DD", |it| format!("{:02}", it.time.day())),
    ("D", |it| it.time.weekday().number_from_sunday().to_string()),
    ("HH24", |it| format!("{:02}", it.time.hour())),
    ("HH12", |it| format!("{:02}", it.time.hour12().1)),
    ("HH", |it| format!("{:02}", it.time.hour12().1)),
    ("SSSSS", |it| it.time.num_seconds_from_midnight().to_string()),
    ("SSSS", |it| it.time.num_seconds_from_midnight().to_string()),
    ("SS", |it| format!("{:02}", it.time.second())),
    ("WW", |it| format!("{:02}", it.time.ordinal0() / 7 + 1)),
    ("W", |it| (it.time.day0() / 7 + 1).to_string()),
    ("Q", |it| (it.time.month0() / 3 + 1).to_string()),
    ("J", |it| it.time.num_days_from_ce().saturating_add(JULIAN).to_string()),
];

fn month(it: &Local) -> String {
    format!("{:<9}", it.time.format("%B").to_string())
}

fn day(it: &Local) -> String {
    format!("{:<9}", it.time.format("%A").to_string())
}

fn half(it: &Local, [before, after]: [&str; 2]) -> String {
    if it.time.hour() < 12 { before } else { after }.into()
}

fn era(it: &Local, [before, after]: [&str; 2]) -> String {
    if it.time.year() > 0 { after } else { before }.into()
}

fn roman(it: &Local) -> String {
    let months = ["I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X", "XI", "XII"];
    let month = months.get(it.time.month0() as usize).copied().unwrap_or_default();
    format!("{month:<4}")
}

const fn sign(it: &Local) -> char {
    if it.east < 0 { '-' } else { '+' }
}

fn offset(it: &Local) -> String {
    let (hours, minutes) = (it.east.abs() / 3600, it.east.abs() / 60 % 60);
    let more = if minutes == 0 { String::new() } else { format!(":{minutes:02}") };
    format!("{}{hours:02}{more}", sign(it))
}

/// The year as a positive number, counted within its era (AD or BC).
fn year(it: &Local) -> i32 {
    let year = it.time.year();
    if year > 0 { year } else { 1 - year }
}

fn week_year(it: &Local) -> i32 {
    it.time.iso_week().year().abs()
}

fn fraction(it: &Local, digits: usize) -> String {
    let micros = format!("{:06}", it.time.nanosecond() / 1000 % 1_000_000);
    micros.get(..digits).unwrap_or(&micros).to_owned()
}

/// The ending of an ordinal number, such as `th`.
fn ordinal(number: &str) -> &'static str {
    let mut digits = number.bytes().rev();
    match (digits.next(), digits.next()) {
        (_, Some(b'1')) => "th",
        (Some(b'1'), _) => "st",
        (Some(b'2'), _) => "nd",
        (Some(b'3'), _) => "rd",
        _ => "th",
    }
}

/// Returns the time zone's abbreviation at the instant `micros`, or `offset` if it has none.
fn abbreviation(zone: Zone, micros: i64, offset: String) -> String {
    match (zone, civil(micros)) {
        (Zone::Named(zone), Some(utc)) => zone.offset_from_utc_datetime(&utc).to_string(),
        (Zone::Fixed(0), _) => "UTC".into(),
        _ => offset,
    }
}

/// Formats a time by a format such as `YYYY-MM-DD HH24:MI`. Text in double quotes stays as it is,
/// and so does text that is not a pattern. `FM` before a pattern removes padding blanks and zeros,
/// and `TH` after a number makes it an ordinal.
pub(in super::super) fn written(moment: Moment, form: &str, clock: &Clock) -> Option<String> {
    if form.len() > LETTERS_MAX {
        return None;
    }
    let time = civil(moment.to_local(clock).filter(|it| it.is_finite())?.micros())?;
    let mut local = Local { time, east: 0, zone: String::new() };
    if !matches!(moment, Moment::Local(_)) {
        let at = moment.at(clock)?;
        local.east = clock.zone.offset_at(at);
        local.zone = abbreviation(clock.zone, at, offset(&local));
    }
    let (mut text, mut rest, mut is_bare) = (String::new(), form, false);
    while let Some(letter) = rest.chars().next() {
        if let Some(after) = rest.strip_prefix("FM").or_else(|| rest.strip_prefix("fm")) {
            (rest, is_bare) = (after, true);
        } else if let Some(quoted) = rest.strip_prefix('"') {
            let (quoted, after) = quoted.split_once('"').unwrap_or((quoted, ""));
            text.push_str(quoted);
            rest = after;
        } else if let Some((part, write)) = WORDS.iter().find(|(part, _)| rest.starts_with(part)) {
            let word = write(&local);
            text.push_str(if is_bare { word.trim_end() } else { &word });
            (rest, is_bare) = (rest.get(part.len()..)?, false);
        } else if let Some((part, write)) = NUMBERS.iter().find(|(part, _)| {
            rest.starts_with(part) || rest.starts_with(&part.to_ascii_lowercase())
        }) {
            let number = write(&local);
            let is_fraction = ["MS", "US", "FF"].iter().any(|it| part.starts_with(it));
            let number = match number.trim_start_matches('0') {
                _ if !is_bare || is_fraction => &*number,
                "" => "0",
                bare => bare,
            };
            text.push_str(number);
            (rest, is_bare) = (rest.get(part.len()..)?, false);
            if let Some(after) = rest.strip_prefix("TH") {
                text.push_str(&ordinal(number).to_uppercase());
                rest = after;
            } else if let Some(after) = rest.strip_prefix("th") {
                text.push_str(ordinal(number));
                rest = after;
            }
        } else {
            text.push(letter);
            rest = rest.get(letter.len_utf8()..)?;
        }
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_formatted_by_to_char_patterns() {
        let clock = Clock { now: 0, zone: Zone::parse("Asia/Kolkata").unwrap() };
        let moment = Moment::parse("2026-11-08T08:05:09.25Z", &clock).unwrap();
        for (form, text) in [
            ("YYYY-MM-DD HH24:MI:SS.MS", "2026-11-08 13:35:09.250"),
            ("yyyy-mm-dd hh24:mi:ss.us", "2026-11-08 13:35:09.250000"),
            ("HH12:MI am, FMDay FMDD FMMonth", "01:35 pm, Sunday 8 November"),
            ("YYYY-MM-DD\"T\"HH24:MI:SSOF", "2026-11-08T13:35:09+05:30"),
            ("Dy Q IYYY-IW é", "Sun 4 2026-45 é"),
            ("TZ tz TZH:TZM", "IST ist +05:30"),
            ("J CC WW W SSSS SSSSS", "2461353 21 45 2 48909 48909"),
            ("FMDDth FMMONTH Y,YYY A.D.", "8th NOVEMBER 2,026 A.D."),
            ("ID IDDD FMRM FF2 FMMS", "7 315 XI 25 250"),
        ] {
            assert_eq!(written(moment, form, &clock).as_deref(), Some(text), "{form}");
        }
        let local = Moment::parse("2026-11-08 08:05", &clock).unwrap();
        assert_eq!(written(local, "TZ OF", &clock).as_deref(), Some(" +00"));
        for (number, ending) in [("1", "st"), ("12", "th"), ("22", "nd"), ("03", "rd")] {
            assert_eq!(ordinal(number), ending);
        }
    }
}
