//! Finds the client's address in a log line.
//!
//! Clients choose parts of the line, such as the user name. So an expression must match the whole
//! message, and a line is ignored if it has two readings or may have been truncated.

use std::sync::LazyLock;

use anyhow::{Context as _, Result, bail, ensure};
use regex_lite::{Regex, RegexBuilder};

use super::address::Address;
use super::verdict::FAILURES_MAX;

const PLACEHOLDER: &str = "<ADDRESS>";
const ADDRESS: &str = "(?P<address>(?-U:[0-9A-Fa-f:.]+))";
/// sshd cuts its messages at this length. A cut message can end in the client's text.
const SSHD_CUT_BYTES: usize = 500;
/// The same for a classic syslog, which has 1,024 bytes for header and message.
const SYSLOG_CUT_BYTES: usize = 900;

/// One line for each wrong password. `Invalid user` and `pam_unix` lines would count it twice.
const SSHD: [&str; 2] = [
    r"Failed password for .* from <ADDRESS> port \d+ ssh2",
    r"(error: )?PAM: Authentication failure for .* from <ADDRESS>",
];
/// The reasons are listed, so that an outage of the authentication server bans nobody.
const POSTFIX: &str = concat!(
    r"warning: [\w.-]+\[<ADDRESS>\](:\d+)?: SASL [\w-]+ authentication failed",
    r"(: ?(authentication failure|\(reason unavailable\)|[\w+/=]*))?(, sasl_username=.*)?",
);
const DOVECOT: &str = concat!(
    r"(imap|pop3|submission|managesieve)-login: [^<]*\(auth failed, (?P<count>\d+) attempts",
    r"[^<]*: user=<.*>, (method=[\w-]+, )?rip=<ADDRESS>, lip=.*",
);

/// An optional timestamp and host name. Dovecot's own log has no host name.
/// Some syslog daemons add the facility and the level.
static HEADER: LazyLock<Regex> = LazyLock::new(|| {
    let iso = r"\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:?\d\d)";
    let classic = r"[A-Z][a-z]{2} [ \d]?\d \d\d:\d\d:\d\d(?:\.\d+)?";
    let level = r"[a-z\d]+\.(?:debug|info|notice|warn|warning|err|crit|alert|emerg)";
    Regex::new(&format!(r"^({iso}|{classic}) (?:[\w.-]+ )?(?:{level} )?"))
        .expect("a valid expression")
});

/// The failures that one line reports.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Match<'a> {
    pub(crate) address: Address,
    pub(crate) count: usize,
    pub(super) timestamp: Option<&'a str>,
}

#[derive(Debug, Clone)]
pub(crate) struct Pattern {
    /// The tag that syslog puts before this program's messages.
    tag: Option<Regex>,
    /// Each expression with greedy and with lazy repetition. Both must find the same address.
    expressions: Vec<[Regex; 2]>,
    cut_bytes: usize,
}

impl Pattern {
    pub(super) fn named(name: &str) -> Result<Self> {
        let (program, expressions, cut_bytes): (_, &[&str], _) = match name {
            "sshd" => ("sshd(-session|-auth)?", &SSHD, SSHD_CUT_BYTES),
            "postfix" => (r"postfix[\w/-]*/smtpd", &[POSTFIX], SYSLOG_CUT_BYTES),
            "dovecot" => ("dovecot", &[DOVECOT], SYSLOG_CUT_BYTES),
            "address" => return Self::own(&["\u{feff}?\\s*<ADDRESS>\\s*"]),
            _ => bail!("unknown pattern {name:?}: use sshd, postfix, dovecot or address"),
        };
        let tag = Some(Regex::new(&format!(r"^{program}(\[\d+\])?: "))?);
        Ok(Self { tag, cut_bytes, ..Self::own(expressions)? })
    }

    pub(super) fn own(expressions: &[impl AsRef<str>]) -> Result<Self> {
        let expressions = expressions.iter().map(AsRef::as_ref).map(|expression| {
            compile(expression).with_context(|| format!("invalid regex '{expression}'"))
        });
        let expressions = expressions.collect::<Result<_>>()?;
        Ok(Self { tag: None, expressions, cut_bytes: SYSLOG_CUT_BYTES })
    }

    pub(crate) fn find<'a>(&self, line: &'a str) -> Option<Match<'a>> {
        let header = HEADER.captures(line);
        let timestamp = header.as_ref().and_then(|it| it.get(1)).map(|it| it.as_str());
        let message = &line[header.map_or(0, |it| it[0].len())..];
        let tag = self.tag.as_ref().and_then(|tag| tag.find(message));
        let message = &message[tag.map_or(0, |it| it.end())..];
        let (repeats, message) = repeated(message).unwrap_or((1, message));
        if message.len() >= self.cut_bytes {
            return None;
        }
        let message = message.trim_ascii_end();
        let mut readings = self.expressions.iter().flatten().filter_map(|it| it.captures(message));
        let first = readings.next()?;
        let address = first.name("address")?;
        if readings.any(|other| other.name("address") != Some(address)) {
            return None;
        }
        let count = first.name("count").map_or(Ok(1), |it| it.as_str().parse()).ok()?;
        let count = repeats.saturating_mul(count).min(FAILURES_MAX);
        let address = address.as_str().parse().ok()?;
        (count > 0).then_some(Match { address, count, timestamp })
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

/// Unwraps rsyslog's summary of identical messages.
fn repeated(message: &str) -> Option<(usize, &str)> {
    let (count, rest) = message.strip_prefix("message repeated ")?.split_once(" times: [ ")?;
    Some((count.parse().ok()?, rest.strip_suffix(']')?))
}

#[cfg(test)]
mod tests {
    use spinglass_core::Prng;

    use super::*;

    const SAMPLES: &str = include_str!("samples.txt");

    /// The pattern, the expected count and the line of each sample.
    fn samples() -> impl Iterator<Item = (Pattern, usize, &'static str)> {
        SAMPLES.lines().filter(|line| !line.starts_with('#')).map(|line| {
            let parts: Vec<_> = line.splitn(3, ' ').collect();
            let own = || Pattern::own(&["app: login of .* from <ADDRESS> failed.*"]).unwrap();
            (
                Pattern::named(parts[0]).unwrap_or_else(|_| own()),
                parts[1].parse().unwrap(),
                parts[2],
            )
        })
    }

    #[test]
    fn samples_count_as_labelled() {
        for (pattern, count, line) in samples() {
            for (client, counted) in [
                ("192.0.2.7", "192.0.2.7"),
                ("::ffff:192.0.2.7", "192.0.2.7"),
                ("2001:db8:1:2:3::4", "2001:db8:1:2::/64"),
            ] {
                let line =
                    line.replace("CLIENT", client) + if line.ends_with(']') { "" } else { " " };
                let found = pattern.find(&line).map(|it| (it.address.to_string(), it.count));
                assert_eq!(found, (count > 0).then(|| (counted.into(), count)), "{line}");
            }
        }
    }

    #[test]
    fn text_from_the_client_never_blames_another_address() {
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
                let found = pattern.find(&line).map(|it| it.address.to_string());
                assert!(found.is_none_or(|it| it == "192.0.2.7"), "{line}");
            }
        }
    }

    #[test]
    fn a_message_that_sshd_has_cut_is_ignored() {
        let cut = format!("Failed password for {:x>480}", " from 203.0.113.9 port 1 ssh2");
        assert_eq!(Pattern::named("sshd").unwrap().find(&cut), None);
    }
}
