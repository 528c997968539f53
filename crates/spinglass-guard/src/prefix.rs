//! Separates a log line's message from what syslog, journald, Docker or the program put before it.
//!
//! A line does not say where its prefix ends: a word after the timestamp may be a host name, or the
//! message's first word. So each plausible end is returned, and the pattern decides.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use crate::ascii;

/// Half the length at which Docker splits messages. A shorter line is another program's.
const PART_BYTES_MIN: usize = 8 << 10;

/// Matches leading log prefixes: Docker Compose's `web-1  | `, kubectl's `[pod/web/app] `, syslog's
/// `<38>` and `<38>1 `, and the uptime of `journalctl -o short-monotonic` and `short-delta`.
static SOURCE: LazyLock<Regex> = LazyLock::new(|| {
    let compose = r"[\w.@-]+(?:[-_]\d+| ) +\| +";
    let monotonic = r"\[ *\d+\.\d{6}(?: +<[ \d.]+>[ *]?| *)\] ";
    expression(&format!(r"^(?:{compose}|\[pod/[\w./-]+\] |<\d{{1,3}}>(?:1 )?|{monotonic})"))
});

/// Matches a log line's timestamp, optionally in brackets, and the `stdout` or `stderr` marker that
/// a container runtime adds.
static TIME: LazyLock<Regex> = LazyLock::new(|| {
    let zone = r"(?: ?(?:Z|[+-]\d\d:?\d\d)| UTC| GMT)";
    let numeric = format!(r"\d{{4}}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?{zone}?");
    let full = r"[A-Z][a-z]{2} \d{4}-\d\d-\d\d \d\d:\d\d:\d\d (?:[A-Z]{3,5}|[+-]\d{2,4})";
    let classic = r"[A-Z][a-z]{2} [ \d]?\d \d\d:\d\d:\d\d(?:\.\d+)?";
    let unix = r"\d{10}\.\d{6}";
    let time = format!(r"{numeric}|{full}|{classic}|[A-Z][a-z]{{2}} {classic} \d{{4}}|{unix}");
    expression(&format!(r"^\[?(?:{time})\]?:? +(?:std(?:out|err) F )?"))
});

/// Matches syslog and journald timestamps, which a host name follows. It excludes those of
/// container runtimes (nine decimals and `Z`) and most applications (a space before the time).
static SYSLOG_TIME: LazyLock<Regex> = LazyLock::new(|| {
    let iso = r"\d{4}-\d\d-\d\dT[\d:]+(?:(?:\.\d{1,6})?Z|(?:\.\d+)?[+-][\d:]+)";
    expression(&format!(r"^(?:{iso}|[A-Z][a-z]{{2}} .*\w|\d+\.\d+) +$"))
});

/// Matches the host name and the `facility.level` of a syslog header. Both are optional, since
/// Dovecot's own log has neither.
static HOST: LazyLock<Regex> = LazyLock::new(|| {
    let level = r"[a-z\d]+\.(?:debug|info|notice|warn|warning|err|crit|alert|emerg)";
    expression(&format!(r"^(?:<{level}> )?(?:([\w.-]+) )?(?:{level} )?"))
});

/// Matches the fields of an RFC 5424 syslog header after the timestamp: host, program, process id,
/// message id and structured data.
static RFC_5424: LazyLock<Regex> = LazyLock::new(|| {
    expression(r#"^\S+ (\S+) (\d+|-) \S+ (?:-|(?:\[(?:[^\]\\]|\\.)*\])+) +\x{feff}?"#)
});

/// Matches the tag that syslog and journald put before a message: a program name and an optional
/// process id.
static TAG: LazyLock<Regex> =
    LazyLock::new(|| expression(r"^[\w./-]+(?:@[\w.:-]*)?(?:\[\d+\])?: "));

/// Matches the log level that an application writes after the timestamp or the process id.
static LEVEL: LazyLock<Regex> = LazyLock::new(|| {
    let level = "(?i:debug|info|notice|warn|warning|err|error|crit|critical|severe|fatal)";
    expression(&format!(r"^(?:- |\[\d+\] )?(?:\[{level}\]|{level}):? +(?:- )?"))
});

fn expression(text: &str) -> Regex {
    ascii::regex(text).expect("a valid expression")
}

/// One plausible split of a log line into timestamp, program and message.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Reading<'a> {
    pub(crate) timestamp: Option<&'a str>,
    /// The program that wrote the message, if the prefix names it.
    pub(crate) program: Option<Program<'a>>,
    pub(crate) message: &'a str,
    /// The length of what the program has logged: the message, and its own time and level.
    pub(crate) logged_bytes: usize,
    /// Whether the word skipped as a host name might instead be the first word of the message.
    pub(crate) is_guess: bool,
}

impl<'a> Reading<'a> {
    const fn new(
        timestamp: Option<&'a str>,
        program: Option<Program<'a>>,
        message: &'a str,
    ) -> Self {
        Self { timestamp, program, message, logged_bytes: message.len(), is_guess: false }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Program<'a> {
    pub(crate) name: &'a str,
    /// Whether a process id follows the program name. Without one, the word and colon may be part
    /// of the message.
    pub(crate) has_process: bool,
}

impl Program<'_> {
    /// Whether the program name in a log line is a container id, which Docker's log drivers use as
    /// the tag.
    pub(crate) fn is_container(self) -> bool {
        let id = self.name.strip_prefix("docker/").unwrap_or(self.name);
        self.has_process && id.len() == 12 && id.bytes().all(|byte| byte.is_ascii_hexdigit())
    }
}

/// The content of a JSON record of Docker or journald.
#[derive(Debug)]
pub(crate) enum Record {
    /// The line that they would print.
    Line(String),
    /// The record lacks its message, as journald's do from 4 KiB on.
    Omitted,
}

/// Returns the content of `line`, if it is a JSON record of Docker or journald.
pub(crate) fn unwrap_json(line: &str) -> Option<Record> {
    let record: Value = line.starts_with('{').then(|| serde_json::from_str(line).ok())??;
    let text = |name| record.get(name).and_then(Value::as_str);
    if let Some((time, message)) = text("time").zip(text("log")) {
        // A message without its line's end is a part of a longer one.
        let line = message.strip_suffix('\n').map(|message| format!("{time} {message}"));
        return line.map(Record::Line);
    }
    let (seconds, micros) = text("__REALTIME_TIMESTAMP")?.split_at_checked(10)?;
    let program = text("SYSLOG_IDENTIFIER").or_else(|| text("_COMM"))?;
    if record.get("MESSAGE")?.is_null() {
        return Some(Record::Omitted);
    }
    Some(Record::Line(format!("{seconds}.{micros} host {program}[0]: {}", text("MESSAGE")?)))
}

/// Whether a line is a container runtime's record of a message that it has split, and not the last
/// one. The next line may then begin inside client-controlled text.
pub(crate) fn is_continued(line: &str) -> bool {
    if line.starts_with("{\"log\":\"") {
        return line.len() >= PART_BYTES_MIN && unwrap_json(line).is_none();
    }
    let mut words = line.split(' ').skip(1);
    matches!((words.next(), words.next()), (Some("stdout" | "stderr"), Some("P")))
        && TIME.is_match(line)
}

/// Returns every plausible split of a log line into prefix and message.
pub(crate) fn readings(line: &str) -> Vec<Reading<'_>> {
    let mut readings = Vec::with_capacity(16);
    readings.push(Reading::new(None, None, line));
    let source = SOURCE.find(line).map_or("", |found| found.as_str());
    let mut rest = &line[source.len()..];
    add(&mut readings, None, None, rest);
    if source.starts_with('[') {
        add_after_host(&mut readings, None, rest);
    }
    // A container runtime's timestamp may precede the program's own. The first one counts.
    let mut timestamp = None;
    for _ in 0..2 {
        let Some(time) = leading_time(rest) else { break };
        timestamp = timestamp.or(Some(time.timestamp));
        rest = &rest[time.whole.len()..];
        if let Some(header) = ascii::captures(&RFC_5424, rest) {
            let name = header.get(1).map_or("", |it| it.as_str());
            // The version at the start proves that these words are a header.
            let has_process = &header[2] != "-" || source.ends_with(">1 ");
            let program = Some(Program { name, has_process });
            add(&mut readings, timestamp, program, &rest[header[0].len()..]);
        }
        add(&mut readings, timestamp, None, rest);
        if let Some(level) = LEVEL.find(rest) {
            add(&mut readings, timestamp, None, &rest[level.end()..]);
        }
        if SYSLOG_TIME.is_match(time.whole) {
            add_after_host(&mut readings, timestamp, rest);
        }
        // Docker's syslog and journald drivers wrap the line of a container in their own header.
        let tagged = readings.last().filter(|it| it.program.is_some_and(Program::is_container));
        rest = tagged.map_or(rest, |it| it.message);
    }
    // Behind any prefix, the program may have written a time and a level of its own.
    remove_repeats(&mut readings);
    for at in 0..readings.len() {
        let reading = readings[at];
        let time = leading_time(reading.message);
        let timestamp = reading.timestamp.or_else(|| Some(time?.timestamp));
        let rest = &reading.message[time.map_or(0, |it| it.whole.len())..];
        for message in [rest, after(&LEVEL, rest)] {
            if message.len() < reading.message.len() {
                readings.push(Reading { timestamp, message, ..reading });
            }
        }
    }
    remove_repeats(&mut readings);
    readings
}

/// Each reading costs several matches, and there are only a few.
fn remove_repeats(readings: &mut Vec<Reading<'_>>) {
    let mut at = 0;
    while let Some(&reading) = readings.get(at) {
        let is_same = |it: &Reading<'_>| {
            it.message.len() == reading.message.len()
                && it.timestamp == reading.timestamp
                && it.program == reading.program
                && it.is_guess == reading.is_guess
        };
        if readings[..at].iter().any(is_same) {
            readings.remove(at);
        } else {
            at += 1;
        }
    }
}

#[derive(Clone, Copy)]
struct LeadingTime<'a> {
    timestamp: &'a str,
    /// The timestamp with its brackets, and all up to the next word.
    whole: &'a str,
}

/// Cuts the timestamp out by hand, since a capture group costs more than the rest of a line's work.
fn leading_time(text: &str) -> Option<LeadingTime<'_>> {
    let whole = TIME.find(text)?.as_str();
    let marked = whole.trim_end_matches(' ');
    let unmarked = marked.strip_suffix(" stdout F").or_else(|| marked.strip_suffix(" stderr F"));
    let timestamp = unmarked.unwrap_or(marked).trim_matches(['[', ']', ':', ' ']);
    Some(LeadingTime { timestamp, whole })
}

/// Appends to `readings` the interpretations of `message`: unchanged, and with its leading program
/// tag split off, if it has one.
fn add<'a>(
    readings: &mut Vec<Reading<'a>>,
    timestamp: Option<&'a str>,
    program: Option<Program<'a>>,
    message: &'a str,
) {
    readings.push(Reading::new(timestamp, program, message));
    if program.is_none()
        && let Some(tag) = TAG.find(message)
    {
        let tagged = &message[..tag.end() - ": ".len()];
        let name = tagged.split('[').next().unwrap_or(tagged);
        let program = Some(Program { name, has_process: name.len() < tagged.len() });
        readings.push(Reading::new(timestamp, program, &message[tag.end()..]));
    }
}

/// Appends the parses that treat the first word of `rest` as a host name. A plain word with no
/// program tag after it is marked as a guess, since client-controlled text may follow it.
fn add_after_host<'a>(readings: &mut Vec<Reading<'a>>, timestamp: Option<&'a str>, rest: &'a str) {
    static OWN_NAME: LazyLock<Option<String>> = LazyLock::new(|| sysinfo::System::host_name().ok());
    let Some(header) = HOST.captures(rest) else { return };
    let (host, message) = (header.get(1).map_or("", |it| it.as_str()), &rest[header[0].len()..]);
    let is_word = host.chars().all(char::is_alphabetic) && OWN_NAME.as_deref() != Some(host);
    let first = readings.len();
    add(readings, timestamp, None, message);
    match &mut readings[first..] {
        [_, tagged] => tagged.is_guess = is_word && host.starts_with(char::is_uppercase),
        untagged => {
            for reading in untagged.iter_mut() {
                reading.is_guess = is_word;
            }
        }
    }
}

fn after<'a>(prefix: &Regex, text: &'a str) -> &'a str {
    &text[prefix.find(text).map_or(0, |found| found.end())..]
}
