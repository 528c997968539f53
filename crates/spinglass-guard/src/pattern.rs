//! Finds the client's address in a log line.
//!
//! Clients choose parts of the line, such as the user name. So an expression must match the whole
//! message, and a line is skipped if it has two readings, or if a cut may have removed the real
//! address from it.

use std::collections::VecDeque;
use std::fmt;

use anyhow::{Context as _, Result, bail};
use regex::Regex;
use serde::de::IgnoredAny;

use crate::address::Address;
use crate::ascii;
use crate::expression::{Ambiguous, Expression, Found};
use crate::prefix::{self, Program, Reading, Record};
use crate::verdict::FAILURES_MAX;

/// The length at which sshd truncates log messages. A truncated message can end in
/// client-controlled text.
const SSHD_CUT_BYTES: usize = 500;
/// The length at which a classic syslog may cut a message: it has 1,024 bytes for header and
/// message.
const SYSLOG_CUT_BYTES: usize = 900;

/// The maximum number of failed keyboard-interactive logins remembered while their second log line
/// is awaited.
const UNPAIRED_MAX: usize = 64;

/// Regular expressions that match sshd's log lines for a wrong password. `Invalid user` and
/// `pam_unix` lines are omitted, since they would count a failure twice.
///
/// sshd reports a failed keyboard-interactive login by PAM's verdict, by a summary, or by both,
/// depending on the user, the number of attempts and the PAM modules. PAM's reasons are listed, so
/// that an outage of the authentication server bans nobody.
const SSHD: [&str; 3] = [
    r"Failed password for .* from <ADDRESS> port \d+ ssh2",
    concat!(
        r"(error: )?PAM: (?P<verdict>Authentication (failure|error)|[Pp]ermission denied",
        r"|User not known to the underlying authentication module|[Uu]nknown user",
        r"|Have exhausted maximum number of retries for service",
        r"|(?P<outage>Authentication service cannot retrieve authentication info|System error))",
        r" for .* from <ADDRESS>",
    ),
    r"(?P<summary>Failed keyboard-interactive)(/\w+)? for .* from <ADDRESS> port \d+ ssh2",
];
/// The regular expression for Postfix's SASL login failures. It lists the accepted reasons, so that
/// an authentication server outage causes no bans.
const POSTFIX: &str = concat!(
    r"warning: [\w.-]+\[<ADDRESS>\](:\d+)?: SASL [\w-]+ authentication failed",
    r"(: ?(authentication failure|\(reason unavailable\)|[\w+/=]*))?(, sasl_username=.*)?",
);
const DOVECOT: &str = concat!(
    r"(imap|pop3|submission|managesieve)-login: [^<]*\(auth failed, (?P<count>\d+) attempts",
    r"[^<]*: user=<.*>, (method=[\w-]+, )?rip=<ADDRESS>, lip=.*",
);

/// The client address, number of login failures and timestamp extracted from one log line.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Match {
    pub address: Address,
    pub count: usize,
    pub(crate) timestamp: Option<String>,
}

/// Why a line that may report a failure is not counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Skip {
    Ambiguous,
    MayBeCut,
    /// The line exceeds the guard's limit, or the logger has split or omitted its message.
    TooLong,
}

impl fmt::Display for Skip {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Ambiguous => {
                "it has more than one reading, as when a client writes an address into its name"
            }
            Self::MayBeCut => {
                "it is so long that a logger may have cut the real address off; in a regex, avoid \
                 .* before <ADDRESS>"
            }
            Self::TooLong => {
                "it exceeds 64 KiB, a container runtime has split it, or `journalctl -o json` \
                 needs --all for it"
            }
        })
    }
}

/// Whether a log line reports a login failure by itself, or is one of the two lines (PAM verdict
/// and summary) that sshd may log for one failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Part {
    Whole,
    Verdict,
    Summary,
}

/// A matcher that extracts login failures and client addresses from the lines of one log.
#[derive(Debug, Clone)]
pub struct Pattern {
    /// Matches the program names whose log lines count, such as `sshd`. `None` for user-defined
    /// expressions.
    program: Option<Regex>,
    expressions: Vec<Expression>,
    /// The length from which a message may have been cut.
    cut_bytes: usize,
    /// Whether the regular expressions are user-defined, in which case the log's lines may have no
    /// host name.
    is_custom: bool,
    /// Clients with a logged PAM failure whose matching sshd summary line has not been read yet,
    /// oldest first.
    unpaired: VecDeque<Address>,
}

impl Pattern {
    pub(crate) fn named(name: &str) -> Result<Self> {
        let (program, expressions, cut_bytes): (_, &[&str], _) = match name {
            "sshd" => (r"sshd(-session|-auth|\.pam)?", &SSHD, SSHD_CUT_BYTES),
            "postfix" => (r"postfix[\w/-]*/smtpd", &[POSTFIX], SYSLOG_CUT_BYTES),
            "dovecot" => ("dovecot", &[DOVECOT], SYSLOG_CUT_BYTES),
            "address" => {
                return Ok(Self {
                    is_custom: false,
                    ..Self::own(&["\u{feff}?\\s*<ADDRESS>\\s*"])?
                });
            }
            _ => bail!("unknown pattern {name:?}: use sshd, postfix, dovecot or address"),
        };
        // `journalctl -o with-unit` writes the unit in place of the program.
        let unit = format!(r"{}(@[\w.:-]*)?\.service", name.replace("sshd", "sshd?"));
        let program = Some(ascii::regex(&format!("^({program}|{unit})$"))?);
        Ok(Self { program, cut_bytes, is_custom: false, ..Self::own(expressions)? })
    }

    pub(crate) fn own(expressions: &[impl AsRef<str>]) -> Result<Self> {
        let expressions = expressions.iter().map(AsRef::as_ref).map(|expression| {
            Expression::new(expression).with_context(|| format!("invalid regex '{expression}'"))
        });
        let (expressions, unpaired) = (expressions.collect::<Result<_>>()?, VecDeque::new());
        Ok(Self {
            program: None,
            expressions,
            cut_bytes: SYSLOG_CUT_BYTES,
            is_custom: true,
            unpaired,
        })
    }

    /// Returns the login failures that `line` reports, if any. A failure that sshd logs on two
    /// lines is counted once.
    ///
    /// # Errors
    /// The line may report a failure, but cannot be trusted.
    pub fn find(&mut self, line: &str) -> Result<Option<Match>, Skip> {
        let record = prefix::unwrap_json(line);
        // A record is complete JSON even if the message in it was cut.
        let mut outcome = self.read_line(line, record.is_none());
        if !matches!(outcome, Ok(Some(_))) {
            outcome = match record {
                Some(Record::Line(inner)) => match self.read_line(&inner, true) {
                    Ok(None) => outcome,
                    inner => inner,
                },
                Some(Record::Omitted) => Err(Skip::TooLong),
                None => outcome,
            };
        }
        let Some((found, part)) = outcome? else { return Ok(None) };
        let verdict = self.unpaired.iter().position(|address| *address == found.address);
        match part {
            Part::Verdict => {
                self.unpaired.drain(..usize::from(self.unpaired.len() >= UNPAIRED_MAX));
                self.unpaired.push_back(found.address);
            }
            Part::Summary if verdict.and_then(|at| self.unpaired.remove(at)).is_some() => {
                return Ok(None);
            }
            Part::Summary | Part::Whole => (),
        }
        Ok((found.count > 0).then_some(found))
    }

    /// Matches `line` under every plausible split into log prefix and message. All matches must
    /// find the address at the same position, since a client can inject addresses.
    fn read_line(&self, line: &str, trusts_json: bool) -> Result<Option<(Match, Part)>, Skip> {
        if !self.expressions.iter().any(|expression| expression.may_match(line)) {
            return Ok(None);
        }
        let mut readings = prefix::readings(line);
        readings.retain(|it| it.program.is_none_or(|program| self.accepts(program)));
        let (guesses, readings): (Vec<_>, Vec<_>) =
            readings.into_iter().partition(|it| it.is_guess && self.is_custom);
        let (mut first, mut timestamp, mut is_long) = (None::<(Found<'_>, usize)>, None, false);
        for reading in &readings {
            let (repeats, message) = content(reading);
            for expression in &self.expressions {
                let found = expression.find(message).map_err(|Ambiguous| Skip::Ambiguous)?;
                let Some(found) = found else { continue };
                if first.as_ref().is_some_and(|(it, _)| !std::ptr::eq(it.place, found.place)) {
                    return Err(Skip::Ambiguous);
                }
                first.get_or_insert((found, repeats));
                timestamp = timestamp.or(reading.timestamp);
                is_long |= reading.logged_bytes >= self.cut_bytes;
            }
        }
        let Some((found, repeats)) = first else {
            let is_found =
                |message| self.expressions.iter().any(|it| matches!(it.find(message), Ok(Some(_))));
            let is_guessed = guesses.iter().any(|it| is_found(content(it).1));
            return if is_guessed { Err(Skip::Ambiguous) } else { Ok(None) };
        };
        let mut messages = readings.iter().map(|it| content(it).1);
        let may_be_cut = is_long && !(trusts_json && messages.clone().any(is_json_object));
        let is_open = |message| {
            self.expressions.iter().any(|it| it.could_continue_otherwise(message, found.place))
        };
        if may_be_cut && messages.any(is_open) {
            return Err(Skip::MayBeCut);
        }
        Ok(self.failures(&found, repeats, timestamp))
    }

    fn failures(
        &self,
        found: &Found<'_>,
        repeats: usize,
        timestamp: Option<&str>,
    ) -> Option<(Match, Part)> {
        let is_ours = |group| self.program.is_some() && found.groups.name(group).is_some();
        let count = found.groups.name("count").map_or(Ok(1), |it| it.as_str().parse()).ok()?;
        let count = if is_ours("outage") { 0 } else { repeats.saturating_mul(count) };
        let part = match (is_ours("verdict"), is_ours("summary")) {
            (true, _) => Part::Verdict,
            (_, true) => Part::Summary,
            _ => Part::Whole,
        };
        let (count, timestamp) = (count.min(FAILURES_MAX), timestamp.map(Into::into));
        Some((Match { address: found.address, count, timestamp }, part))
    }

    /// Whether log lines tagged with `program` are eligible for matching by this pattern.
    fn accepts(&self, program: Program<'_>) -> bool {
        match &self.program {
            Some(names) => names.is_match(program.name) || program.is_container(),
            None => program.has_process,
        }
    }
}

/// Returns how often a reading's message was logged, and the text that an expression must match.
fn content<'a>(reading: &Reading<'a>) -> (usize, &'a str) {
    let (repeats, message) = repeated(reading.message);
    (repeats, message.trim_ascii_end())
}

/// Parses rsyslog's "message repeated N times" line into the count and the original message.
fn repeated(message: &str) -> (usize, &str) {
    let parse = || {
        let (count, rest) = message.strip_prefix("message repeated ")?.split_once(" times: [ ")?;
        Some((count.parse().ok()?, rest.strip_suffix(']')?))
    };
    parse().unwrap_or((1, message))
}

/// An object that was cut lacks its closing brace, which no text in its strings can supply.
fn is_json_object(message: &str) -> bool {
    message.starts_with('{') && serde_json::from_str::<IgnoredAny>(message).is_ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use spinglass_core::Prng;

    use super::*;

    const SAMPLES: &str = include_str!("samples.txt");

    fn address(pattern: &mut Pattern, line: &str) -> Result<Option<String>, Skip> {
        Ok(pattern.find(line)?.map(|it| it.address.to_string()))
    }

    /// Returns the sample log lines, each with the pattern to apply and the expected number of
    /// login failures.
    fn samples() -> impl Iterator<Item = (Pattern, usize, &'static str)> {
        SAMPLES.lines().filter(|line| !line.starts_with('#')).map(|line| {
            let parts: Vec<_> = line.splitn(3, ' ').collect();
            let expressions = [
                "app: login of .* from <ADDRESS> failed.*",
                "wrong password from <ADDRESS> for .*",
            ];
            let own = || Pattern::own(&expressions).unwrap();
            (
                Pattern::named(parts[0]).unwrap_or_else(|_| own()),
                parts[1].parse().unwrap(),
                parts[2],
            )
        })
    }

    #[test]
    fn sample_log_lines_yield_the_expected_login_failure_counts() {
        for (pattern, count, line) in samples() {
            for (client, counted) in [
                ("192.0.2.7", "192.0.2.7"),
                ("::ffff:192.0.2.7", "192.0.2.7"),
                ("2001:db8:1:2:3::4", "2001:db8:1:2::/64"),
            ] {
                let line =
                    line.replace("CLIENT", client) + if line.ends_with(']') { "" } else { " " };
                let found = pattern.clone().find(&line).unwrap_or_default();
                let found = found.map(|it| (it.address.to_string(), it.count));
                assert_eq!(found, (count > 0).then(|| (counted.into(), count)), "{line}");
            }
        }
    }

    #[test]
    fn a_crafted_user_name_cannot_attribute_a_login_failure_to_another_ip_address() {
        let forged: Vec<_> = samples().map(|it| it.2.replace("CLIENT", "203.0.113.9")).collect();
        let mut rng = Prng::new(1);
        for (pattern, _, line) in samples().filter(|it| it.2.contains("USER")) {
            let similar = line.replace("CLIENT", "203.0.113.9");
            for _ in 0..60 {
                let mut user = String::new();
                for text in [&similar, &forged[rng.index(forged.len())]] {
                    user += &text[rng.index(text.len())..];
                    user += ["", "]", ">", "\r", "\u{fffd}", " "][rng.index(6)];
                }
                let line = line.replace("CLIENT", "192.0.2.7").replace("USER", &user);
                let found = address(&mut pattern.clone(), &line).unwrap_or_default();
                assert!(found.is_none_or(|it| it == "192.0.2.7"), "{line}");
            }
        }
    }

    #[test]
    fn a_log_line_with_injected_ip_addresses_around_the_real_one_is_not_matched() {
        let mut pattern = Pattern::own(&["login of .* from <ADDRESS> failed.*"]).unwrap();
        let user = "x from 203.0.113.9 failed";
        for last in [user, "x from bad failed"] {
            let line = format!("login of {user} from 192.0.2.7 failed: {last}");
            assert_eq!(pattern.find(&line), Err(Skip::Ambiguous));
        }
    }

    #[test]
    fn an_ssh_keyboard_interactive_failure_counts_once_in_each_log_format() {
        let verdict = |reason| format!("error: PAM: {reason} for ada from 192.0.2.7");
        let summary = "Failed keyboard-interactive/pam for ada from 192.0.2.7 port 2 ssh2";
        let (wrong, outage) = (verdict("Authentication failure"), verdict("System error"));
        let other = summary.replace("192.0.2.7", "192.0.2.8");
        for (lines, expected) in [
            (vec![&*wrong], 1),
            (vec![summary], 1),
            (vec![&wrong, summary], 1),
            (vec![&wrong, &wrong, summary, summary], 2),
            (vec![&wrong, summary, summary], 2),
            (vec![&wrong, &other, summary], 2),
            (vec![&outage, summary], 0),
        ] {
            let mut pattern = Pattern::named("sshd").unwrap();
            let found = lines.iter().filter_map(|line| pattern.find(line).unwrap());
            assert_eq!(found.map(|it| it.count).sum::<usize>(), expected, "{lines:?}");
        }
    }

    #[test]
    fn a_custom_regex_may_include_the_log_lines_timestamp() {
        let mut pattern = Pattern::own(&[r"\d+-\d+-\d+ \S+ refused <ADDRESS>"]).unwrap();
        let found = pattern.find("2026-03-03 09:15:02 refused 192.0.2.7").unwrap().unwrap();
        assert_eq!(found.timestamp, None);
    }

    #[test]
    fn a_log_message_truncated_by_sshd_is_ignored() {
        for cut in [
            format!("Failed password for {:x>480}", " from 203.0.113.9 port 1 ssh2"),
            format!("error: PAM: Permission denied for {:x>466}", " from 203.0.113.9"),
        ] {
            let line = format!("Mar  3 09:15:02 a sshd[81]: {cut}");
            assert_eq!(Pattern::named("sshd").unwrap().find(&line), Err(Skip::MayBeCut));
        }
    }

    #[test]
    fn an_address_counts_whatever_follows_it() {
        let clients = [
            ("192.0.2.77", "192.0.2.77"),
            ("::ffff:192.0.2.77", "192.0.2.77"),
            ("2001:db8:1:2::a", "2001:db8:1:2::/64"),
            ("2001:db8:1:2::", "2001:db8:1:2::/64"),
            ("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64"),
        ];
        let marks = (b'!'..=b'~').filter(u8::is_ascii_punctuation);
        let mut ends: Vec<_> = marks.map(|it| (".*", format!("{} bye", char::from(it)))).collect();
        for end in [":51234", ":80", ":51234: bye", ":denied", ".", "...", ".51234"] {
            ends.push((".*", end.into()));
        }
        ends.extend(["]", ":80]", ":51234]"].map(|end| (r"(:\d+)?\]", end.into())));
        for (rest, end) in ends {
            let mut pattern = Pattern::own(&[format!("refused <ADDRESS>{rest}")]).unwrap();
            for (client, counted) in clients {
                let line = format!("refused {client}{end}");
                assert_eq!(address(&mut pattern, &line), Ok(Some(counted.into())), "{line}");
            }
        }
    }

    #[test]
    fn a_host_name_that_begins_like_an_address_does_not_count() {
        let mut pattern = Pattern::own(&["refused <ADDRESS>.*"]).unwrap();
        for rest in [".example", ".shop.example", ".5.example", ".5-x.example", "99"] {
            assert_eq!(pattern.find(&format!("refused 203.0.113.9{rest}")), Ok(None), "{rest}");
        }
    }

    #[test]
    fn long_lines_count_behind_every_prefix() {
        let prefixes = [
            "",
            "Mar  3 09:15:02 db shop[9]: ",
            "Mar  3 09:15:02 a shop[9]: 2026-03-03 09:15:02,123 WARNING ",
            "<38>1 2026-03-03T09:15:02Z a shop - - - ",
            "1772529302.123456 a shop[9]: [error] ",
            "2026-03-03T09:15:02.123456789Z stdout F ",
            "web-1  | WARN ",
            "[pod/web-0/app] 2026-03-03T09:15:02.123456789Z ",
            "[Tue Mar 03 09:15:02.448406 2026] [debug] ",
        ];
        for (expression, message) in [
            (r#"\{.*"ip":"<ADDRESS>".*"#, r#"{"agent":"LONG","ip":"192.0.2.7"}"#),
            (r#"<ADDRESS> .*" 401 .*"#, r#"192.0.2.7 - - "POST /login" 401 "LONG""#),
            (r#"agent="[^"]*" ip=<ADDRESS> .*"#, r#"agent="LONG" ip=192.0.2.7 failed"#),
        ] {
            let mut pattern = Pattern::own(&[expression]).unwrap();
            let message = message.replace("LONG", &"Mozilla/5.0 ".repeat(100));
            let mut lines = Vec::from(prefixes.map(|prefix| format!("{prefix}{message}")));
            let (time, micros) = ("2026-03-03T09:15:02.123456789Z", "1772529302123456");
            let records = [
                json!({ "log": format!("{message}\n"), "time": time }),
                json!({ "__REALTIME_TIMESTAMP": micros, "_COMM": "shop", "MESSAGE": message }),
            ];
            lines.extend(records.map(|it| it.to_string()));
            for line in lines {
                assert_eq!(address(&mut pattern, &line), Ok(Some("192.0.2.7".into())), "{line}");
            }
        }
    }

    #[test]
    fn no_cut_of_a_long_line_blames_another_address() {
        let from = "x from 203.0.113.9 failed}";
        for (expression, message, forged) in [
            ("login of .* from <ADDRESS> failed.*", "login of USER from CLIENT failed", from),
            ("login of .* from <ADDRESS>", "login of USER from CLIENT", from),
            (r"bad user=\S+,ip=<ADDRESS>,.*", "bad user=USER,ip=CLIENT,", "x,ip=203.0.113.9,"),
            (r"bad user=\w+ <ADDRESS>", "bad user=USER CLIENT", ""),
            (r"\{.* from <ADDRESS>.*", r#"{"text":"USER from CLIENT"}"#, from),
        ] {
            let mut pattern = Pattern::own(&[expression]).unwrap();
            let padding = "x".repeat(SYSLOG_CUT_BYTES);
            for user in [format!("{padding}{forged}"), format!("{forged}{padding}")] {
                let line = message.replace("USER", &user).replace("CLIENT", "192.0.2.77");
                for end in SYSLOG_CUT_BYTES..=line.len() {
                    let found = address(&mut pattern, &line[..end]).unwrap_or_default();
                    assert!(found.is_none_or(|it| it == "192.0.2.77"), "{}", &line[..end]);
                }
            }
        }
    }

    #[test]
    fn a_record_without_its_message_and_a_guessed_prefix_are_reported() {
        let mut pattern = Pattern::own(&["refused <ADDRESS>"]).unwrap();
        let record = r#"{"__REALTIME_TIMESTAMP":"1772529302123456","_COMM":"a","MESSAGE":null}"#;
        assert_eq!(pattern.find(record), Err(Skip::TooLong));
        let guessed = "2026-03-03T09:15:02Z login refused 192.0.2.7";
        assert_eq!(pattern.find(guessed), Err(Skip::Ambiguous));
        assert_eq!(pattern.find(&"accepted 192.0.2.7 ".repeat(100)), Ok(None));
    }
}
