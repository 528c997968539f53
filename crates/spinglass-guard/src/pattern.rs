//! Finds the client's address in a log line.
//!
//! Clients choose parts of the line, such as the user name. So an expression must match the whole
//! message, and a line is ignored if it has two readings or may have been truncated.

use std::collections::VecDeque;

use anyhow::{Context as _, Result, bail, ensure};
use regex_lite::{Regex, RegexBuilder};

use crate::address::Address;
use crate::prefix::{self, Program, Reading};
use crate::verdict::FAILURES_MAX;

const PLACEHOLDER: &str = "<ADDRESS>";
const ADDRESS: &str = "(?P<address>(?-U:[0-9A-Fa-f:.]+))";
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
    /// The regular expressions for login failures, each compiled with greedy and with lazy
    /// repetition. Both forms must extract the same client address.
    expressions: Vec<[Regex; 2]>,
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
        let program = Some(Regex::new(&format!("^({program}|{unit})$"))?);
        Ok(Self { program, cut_bytes, is_custom: false, ..Self::own(expressions)? })
    }

    pub(crate) fn own(expressions: &[impl AsRef<str>]) -> Result<Self> {
        let expressions = expressions.iter().map(AsRef::as_ref).map(|expression| {
            compile(expression).with_context(|| format!("invalid regex '{expression}'"))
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
    pub fn find(&mut self, line: &str) -> Option<Match> {
        let unwrapped = || self.read_line(&prefix::unwrap_json(line)?);
        let (found, part) = self.read_line(line).or_else(unwrapped)?;
        let verdict = self.unpaired.iter().position(|address| *address == found.address);
        match part {
            Part::Verdict => {
                self.unpaired.drain(..usize::from(self.unpaired.len() >= UNPAIRED_MAX));
                self.unpaired.push_back(found.address);
            }
            Part::Summary if verdict.and_then(|at| self.unpaired.remove(at)).is_some() => {
                return None;
            }
            Part::Summary | Part::Whole => (),
        }
        (found.count > 0).then_some(found)
    }

    /// Matches `line` under every plausible split into log prefix and message. Returns `None`
    /// unless all matches find the address at the same position, since a client can inject
    /// addresses.
    fn read_line(&self, line: &str) -> Option<(Match, Part)> {
        let (mut first, mut place) = (None::<(Match, Part)>, None);
        for Reading { timestamp, program, message, is_guess } in prefix::readings(line) {
            if is_guess && self.is_custom {
                continue;
            }
            let (repeats, message) = repeated(message).unwrap_or((1, message));
            if message.len() >= self.cut_bytes || !program.is_none_or(|it| self.accepts(it)) {
                continue;
            }
            let message = message.trim_ascii_end();
            for found in self.expressions.iter().flatten().filter_map(|it| it.captures(message)) {
                let text = found.name("address")?.as_str();
                if !std::ptr::eq(*place.get_or_insert(text), text) {
                    return None;
                }
                let address = text.parse().ok()?;
                let is_ours = |group| self.program.is_some() && found.name(group).is_some();
                let count = found.name("count").map_or(Ok(1), |it| it.as_str().parse()).ok()?;
                let count = if is_ours("outage") { 0 } else { repeats.saturating_mul(count) };
                let part = match (is_ours("verdict"), is_ours("summary")) {
                    (true, _) => Part::Verdict,
                    (_, true) => Part::Summary,
                    _ => Part::Whole,
                };
                let found = Match { address, count: count.min(FAILURES_MAX), timestamp: None };
                let (first, _) = first.get_or_insert((found, part));
                first.timestamp = first.timestamp.take().or_else(|| timestamp.map(Into::into));
            }
        }
        first
    }

    /// Whether log lines tagged with `program` are eligible for matching by this pattern.
    fn accepts(&self, program: Program<'_>) -> bool {
        match &self.program {
            Some(names) => names.is_match(program.name) || program.is_container(),
            None => program.has_process,
        }
    }
}

fn compile(expression: &str) -> Result<[Regex; 2]> {
    ensure!(expression.matches(PLACEHOLDER).count() == 1, "it must contain {PLACEHOLDER} once");
    let is_lazy = [".*?", ".+?"].iter().any(|lazy| expression.contains(lazy));
    ensure!(!is_lazy, "lazy repetition hides ambiguous lines: use .* or .+");
    // Unbalanced parentheses could escape the anchors.
    Regex::new(expression)?;
    let anchored = format!("^(?:{})$", expression.replace(PLACEHOLDER, ADDRESS));
    Ok([Regex::new(&anchored)?, RegexBuilder::new(&anchored).swap_greed(true).build()?])
}

/// Parses rsyslog's "message repeated N times" line into the count and the original message.
fn repeated(message: &str) -> Option<(usize, &str)> {
    let (count, rest) = message.strip_prefix("message repeated ")?.split_once(" times: [ ")?;
    Some((count.parse().ok()?, rest.strip_suffix(']')?))
}

#[cfg(test)]
mod tests {
    use spinglass_core::Prng;

    use super::*;

    const SAMPLES: &str = include_str!("samples.txt");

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
                let found =
                    pattern.clone().find(&line).map(|it| (it.address.to_string(), it.count));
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
                let found = pattern.clone().find(&line).map(|it| it.address.to_string());
                assert!(found.is_none_or(|it| it == "192.0.2.7"), "{line}");
            }
        }
    }

    #[test]
    fn a_log_line_with_injected_ip_addresses_around_the_real_one_is_not_matched() {
        let mut pattern = Pattern::own(&["login of .* from <ADDRESS> failed.*"]).unwrap();
        let user = "x from 203.0.113.9 failed";
        assert!(pattern.find(&format!("login of {user} from 192.0.2.7 failed: {user}")).is_none());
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
            let found = lines.iter().filter_map(|line| pattern.find(line));
            assert_eq!(found.map(|it| it.count).sum::<usize>(), expected, "{lines:?}");
        }
    }

    #[test]
    fn a_custom_regex_may_include_the_log_lines_timestamp() {
        let mut pattern = Pattern::own(&[r"\d+-\d+-\d+ \S+ refused <ADDRESS>"]).unwrap();
        let found = pattern.find("2026-03-03 09:15:02 refused 192.0.2.7").unwrap();
        assert_eq!(found.timestamp, None);
    }

    #[test]
    fn a_log_message_truncated_by_sshd_is_ignored() {
        let cut = format!("Failed password for {:x>480}", " from 203.0.113.9 port 1 ssh2");
        assert_eq!(Pattern::named("sshd").unwrap().find(&cut), None);
    }
}
