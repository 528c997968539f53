//! Sentences, numbers and times, in the words of the console.

use chrono::{DateTime, Local};

use super::fleet::{Counts, Health};
use crate::output::{cut, width};

/// Machine failures within this many seconds of each other are shown with a single time in the
/// fleet's status line.
const SIMILAR_SECONDS: i64 = 60;
const DAY_SECONDS: f64 = 86_400.0;
const UNITS: [&str; 6] = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

/// A machine that is down, and since when.
pub(super) type Failed = (String, DateTime<Local>);

/// Summarizes the fleet's most severe condition in one sentence. `failed` lists the failed machines
/// whose names are known.
pub(super) fn verdict(fleet: Counts, failed: &[Failed], now: DateTime<Local>) -> String {
    let Counts { doubtful, down, alarms, knows_failures, .. } = fleet;
    if down > 0 {
        return format!("{}{}", subject(down, failed), since(down, failed, now));
    }
    if doubtful > 0 {
        return format!("{} {} suspect", several(doubtful, "machine"), is_or_are(doubtful));
    }
    let machines = several(fleet.total(), "machine");
    let all = if knows_failures && fleet.total() > 1 { "all " } else { "" };
    let up = format!("{all}{machines} {} up", is_or_are(fleet.total()));
    if alarms > 0 { format!("{}, {up}", several(alarms, "alarm")) } else { capital(&up) }
}

fn subject(down: u64, failed: &[Failed]) -> String {
    match failed {
        [(only, _)] if down == 1 => format!("{only} is down"),
        _ => format!("{} {} down", several(down, "machine"), is_or_are(down)),
    }
}

fn since(down: u64, failed: &[Failed], now: DateTime<Local>) -> String {
    let times = || failed.iter().map(|(_, since)| *since);
    match (times().min(), times().max()) {
        (Some(first), Some(last)) if failed.len() as u64 >= down => {
            let is_one_time = (last - first).num_seconds() <= SIMILAR_SECONDS;
            let (says, time) =
                if is_one_time { (" since", first) } else { (", the last since", last) };
            format!("{says} {}", clock(time, now))
        }
        // Others failed elsewhere, at an unknown time.
        _ => String::new(),
    }
}

const fn is_or_are(number: u64) -> &'static str {
    if number == 1 { "is" } else { "are" }
}

/// Describes how many machines a zone has, and how many of them are not up.
pub(super) fn machines(counts: Counts) -> String {
    let mut says = several(counts.total(), "machine");
    for (number, state) in [(counts.down, "down"), (counts.doubtful, "suspect")] {
        if number > 0 {
            says += &format!(", {} {state}", count(number));
        }
    }
    says
}

/// Formats a count with its noun: `1 machine`, `2 machines`.
pub(super) fn several(number: u64, noun: &str) -> String {
    format!("{} {noun}{}", count(number), if number == 1 { "" } else { "s" })
}

/// Formats a number with thousands separators: `8,240`.
pub(super) fn count(number: u64) -> String {
    let digits = number.to_string();
    let mut says = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            says.push(',');
        }
        says.push(digit);
    }
    says
}

/// Formats a fraction as a percentage: 0.372 is `37 %`.
pub(super) fn percent(share: f64) -> String {
    format!("{} %", count((100.0 * share).round() as u64))
}

/// Formats a byte count and its total in the total's unit: `45.9 of 127.5 GiB`.
pub(super) fn part(value: f64, whole: f64) -> String {
    format!("{} of {}", tenths(value / 1024_f64.powi(step(whole))), bytes(whole))
}

/// Formats a size in binary units: `23.5 GiB`.
pub(crate) fn bytes(value: f64) -> String {
    let step = step(value);
    let unit = UNITS.get(step as usize).copied().unwrap_or_default();
    let number = if step == 0 { value.to_string() } else { tenths(value / 1024_f64.powi(step)) };
    format!("{number} {unit}")
}

/// Formats a number with one decimal: 0.25 is `0.3`.
fn tenths(value: f64) -> String {
    format!("{:.1}", (value * 10.0).round() / 10.0)
}

/// Returns the index in [`UNITS`] of the unit in which to display `value` bytes.
fn step(value: f64) -> i32 {
    let last = UNITS.len() as i32 - 1;
    (0..last).find(|step| value < 1024_f64.powi(step + 1)).unwrap_or(last)
}

/// A time span in its largest unit: `12 min`.
pub(super) fn span(seconds: f64) -> String {
    let units =
        [(2.0 * DAY_SECONDS, DAY_SECONDS, "days"), (3600.0, 3600.0, "h"), (60.0, 60.0, "min")];
    let unit = units.iter().find(|(least, ..)| seconds >= *least);
    let (size, name) = unit.map_or((1.0, "s"), |(_, size, name)| (*size, *name));
    format!("{} {name}", (seconds / size).floor().max(0.0))
}

/// Formats an age: `now`, `3 min ago`.
pub(super) fn ago(seconds: f64) -> String {
    if seconds < 1.0 { "now".into() } else { format!("{} ago", span(seconds)) }
}

/// Formats a time within the last 24 hours as `14:05`, and an earlier one as `2 Dec`.
pub(super) fn clock(then: DateTime<Local>, now: DateTime<Local>) -> String {
    let is_recent = ((now - then).num_seconds() as f64) < DAY_SECONDS;
    then.format(if is_recent { "%H:%M" } else { "%-d %b" }).to_string()
}

/// Formats text as a sentence, with a capital letter and a full stop.
pub(super) fn sentence(text: &str) -> String {
    let end = if text.ends_with(['.', '?', '!']) { "" } else { "." };
    capital(text) + end
}

pub(super) fn capital(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| {
        first.to_uppercase().collect::<String>() + letters.as_str()
    })
}

/// Formats a list: `a`, `a and b`, `a, b and c`, or `a, b and 7 more`.
pub(super) fn list(items: &[String]) -> String {
    match items {
        [] => String::new(),
        [only] => only.clone(),
        [first, second] => format!("{first} and {second}"),
        [first, second, third] => format!("{first}, {second} and {third}"),
        [first, second, rest @ ..] => format!("{first}, {second} and {} more", rest.len()),
    }
}

/// Wraps text to the given width in terminal columns, truncating it after `most` lines.
pub(super) fn wrapped(text: &str, columns: usize, most: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let fits = |line: &String| width(line) + 1 + width(word) <= columns;
        let is_last = lines.len() == most;
        match lines.last_mut().filter(|line| is_last || fits(line)) {
            Some(line) => *line += &format!(" {word}"),
            None => lines.push(word.to_owned()),
        }
    }
    lines.iter().map(|line| cut(line, columns)).collect()
}

impl Health {
    /// Returns the keyword that matches this health state in a search, such as `down`.
    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::Down => "down",
            Self::Doubtful => "suspect",
            Self::Alarm => "alarm",
            Self::Up => "up",
        }
    }
}

#[cfg(test)]
mod tests {
    use chrono::TimeZone as _;

    use super::*;

    fn at(hour: u32, minute: u32) -> DateTime<Local> {
        Local.with_ymd_and_hms(2026, 12, 24, hour, minute, 0).unwrap()
    }

    fn fleet(up: u64, doubtful: u64, down: u64, alarms: u64) -> Counts {
        Counts { up, doubtful, down, alarms, knows_failures: true }
    }

    #[test]
    fn the_overall_fleet_status_reports_the_most_severe_state() {
        let now = at(14, 17);
        let failed = |times: &[(u32, u32)]| -> Vec<Failed> {
            times.iter().map(|(hour, minute)| ("fra-017".into(), at(*hour, *minute))).collect()
        };
        let says = |fleet, times: &[(u32, u32)]| verdict(fleet, &failed(times), now);
        assert_eq!(says(fleet(1000, 0, 0, 0), &[]), "All 1,000 machines are up");
        assert_eq!(says(fleet(1, 0, 0, 0), &[]), "1 machine is up");
        let older = Counts { knows_failures: false, ..fleet(3, 0, 0, 0) };
        assert_eq!(says(older, &[]), "3 machines are up");
        assert_eq!(says(fleet(3, 0, 0, 1), &[]), "1 alarm, all 3 machines are up");
        assert_eq!(says(fleet(3, 1, 0, 1), &[]), "1 machine is suspect");
        assert_eq!(says(fleet(3, 1, 1, 0), &[(14, 5)]), "fra-017 is down since 14:05");
        assert_eq!(says(fleet(3, 1, 1, 0), &[]), "1 machine is down");
        let two = says(fleet(3, 1, 2, 0), &[(14, 5), (14, 6)]);
        assert_eq!(two, "2 machines are down since 14:05");
        let apart = says(fleet(3, 1, 2, 0), &[(9, 41), (14, 6)]);
        assert_eq!(apart, "2 machines are down, the last since 14:06");
        assert_eq!(says(fleet(3, 1, 2, 0), &[(14, 5)]), "2 machines are down");
        let yesterday = verdict(fleet(1, 0, 1, 0), &failed(&[(9, 0)]), now + chrono::Days::new(1));
        assert_eq!(yesterday, "fra-017 is down since 24 Dec");
    }

    #[test]
    fn numbers_are_formatted_with_units() {
        assert_eq!([7, 8240, 1_234_567].map(count), ["7", "8,240", "1,234,567"]);
        assert_eq!([0.372, 0.125, 12.0].map(percent), ["37 %", "13 %", "1,200 %"]);
        assert_eq!([512.0, 25_273_536_512.0, 1e18].map(bytes), ["512 B", "23.5 GiB", "888.2 PiB"]);
        let gib = f64::from(1 << 30);
        assert_eq!(part(45.9 * gib, 127.5 * gib), "45.9 of 127.5 GiB");
        assert_eq!(part(0.04 * gib, 2.0 * gib), "0.0 of 2.0 GiB");
        let spans = [0.4, 59.9, 754.0, 7200.0, 100_000.0, 3_600_000.0].map(span);
        assert_eq!(spans, ["0 s", "59 s", "12 min", "2 h", "27 h", "41 days"]);
    }

    #[test]
    fn long_texts_break_between_words() {
        assert_eq!(wrapped("one two three", 7, 3), ["one two", "three"]);
        assert_eq!(wrapped("one two three four", 7, 2), ["one two", "three …"]);
        assert_eq!(wrapped("", 7, 2), [""; 0]);
    }
}
