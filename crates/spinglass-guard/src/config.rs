//! The guard's settings file.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::num::NonZeroU16;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use ipnet::IpNet;
use serde::Deserialize;
use spinglass::items::TTL_MAX;
use spinglass_agent::duration::parse_whole_seconds;

use crate::address::Address;
use crate::pattern::Pattern;
use crate::source::Source;
use crate::verdict::{FAILURES_MAX, Threshold};

const RULES_MAX: usize = 32;
const NAME_BYTES_MAX: usize = 24;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FileSettings {
    #[serde(default)]
    allow: Vec<String>,
    #[serde(default)]
    operators: Vec<String>,
    #[serde(default)]
    guard: BTreeMap<String, RuleSettings>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct RuleSettings {
    file: Option<PathBuf>,
    command: Option<String>,
    stdin: bool,
    pattern: Option<String>,
    regex: Vec<String>,
    failures: Option<usize>,
    machines: Option<usize>,
    within: Option<String>,
    ban: Option<String>,
    ports: BTreeSet<NonZeroU16>,
    allow: Vec<String>,
    enforce: bool,
}

/// The validated settings of the guard, the process that bans clients that guess passwords.
#[derive(Debug)]
pub struct Config {
    /// The other machines whose manual bans and unbans (pardons) this machine obeys.
    pub(crate) operators: Vec<String>,
    pub rules: Vec<Rule>,
}

#[derive(Debug)]
pub struct Rule {
    pub name: String,
    /// The log to read and the pattern that matches login failures in it. If `None`, the rule uses
    /// only failures reported by other machines.
    pub input: Option<(Source, Pattern)>,
    pub(crate) threshold: Threshold,
    pub(crate) ports: BTreeSet<NonZeroU16>,
    pub(crate) enforce: bool,
    allow: Vec<IpNet>,
}

impl Config {
    pub fn read(path: &Path) -> Result<Self> {
        let text = spinglass::internal::read_text(path);
        let text = text.with_context(|| format!("cannot read {}", path.display()))?;
        let mut directory = std::path::absolute(path)?;
        directory.pop();
        let config = Self::parse(&text, &directory);
        config.with_context(|| format!("invalid settings in {}", path.display()))
    }

    /// Parses settings whose relative paths start at `directory`.
    pub(crate) fn parse(text: &str, directory: &Path) -> Result<Self> {
        let FileSettings { allow, operators, guard } = toml::from_str(text)?;
        let has_rules = (1..=RULES_MAX).contains(&guard.len());
        ensure!(has_rules, "expected 1 to {RULES_MAX} rules, such as [guard.ssh]");
        ensure!(guard.values().filter(|it| it.stdin).count() <= 1, "only one rule can read stdin");
        ensure!(!operators.concat().contains('*'), "`operators` takes full names, not patterns");
        let allow: Vec<_> = allow.iter().map(|text| network(text)).collect::<Result<_>>()?;
        let rule = |(name, settings): (String, _)| {
            Rule::new(&name, settings, &allow, directory).with_context(|| format!("[guard.{name}]"))
        };
        Ok(Self { operators, rules: guard.into_iter().map(rule).collect::<Result<_>>()? })
    }
}

impl Rule {
    fn new(name: &str, settings: RuleSettings, allow: &[IpNet], directory: &Path) -> Result<Self> {
        // The name becomes part of nft's input.
        let is_plain = name.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_".contains(&it));
        ensure!(
            is_plain && (1..=NAME_BYTES_MAX).contains(&name.len()),
            "a rule's name has 1 to {NAME_BYTES_MAX} letters, digits, `-` or `_`"
        );
        let threshold = threshold(&settings)?;
        let source = match (settings.file, settings.command, settings.stdin) {
            (None, None, false) => None,
            (Some(path), None, false) => Some(Source::File(directory.join(path))),
            (None, Some(script), false) => {
                Some(Source::Command { script, directory: directory.into() })
            }
            (None, None, true) => Some(Source::Stdin),
            _ => bail!("set only one of `file`, `command` and `stdin`"),
        };
        let input = match (source, settings.pattern, settings.regex.as_slice()) {
            (None, None, []) => None,
            (None, ..) => bail!("a pattern needs `file`, `command` or `stdin`"),
            (Some(source), Some(name), []) => Some((source, Pattern::named(&name)?)),
            (Some(source), None, own @ [_, ..]) => Some((source, Pattern::own(own)?)),
            _ => bail!("set either `pattern` or `regex`"),
        };
        let RuleSettings { ports, enforce, .. } = settings;
        ensure!(!enforce || !ports.is_empty(), "`enforce = true` needs `ports`, such as [22]");
        let allow =
            allow.iter().copied().map(Ok).chain(settings.allow.iter().map(|it| network(it)));
        let allow = allow.collect::<Result<_>>()?;
        Ok(Self { name: name.into(), input, threshold, ports, enforce, allow })
    }

    /// Whether this rule never reports or bans the address.
    pub fn allows(&self, address: Address) -> bool {
        address.is_reserved() || self.allow.iter().any(|network| address.overlaps(network))
    }
}

fn threshold(settings: &RuleSettings) -> Result<Threshold> {
    let (failures, machines) = (settings.failures.unwrap_or(10), settings.machines.unwrap_or(3));
    ensure!((1..=FAILURES_MAX).contains(&failures), "`failures` must be 1 to {FAILURES_MAX}");
    ensure!(machines >= 2, "`machines` must be at least 2: no machine may ban for the others");
    let duration = |text| parse_whole_seconds(text).map_err(anyhow::Error::msg);
    let within = duration(settings.within.as_deref().unwrap_or("10m")).context("within")?;
    let ban = duration(settings.ban.as_deref().unwrap_or("1h")).context("ban")?;
    ensure!(within.saturating_add(ban) <= TTL_MAX, "`within` plus `ban` must be at most 7 days");
    let (within_ms, ban_ms) = (within.as_millis() as u64, ban.as_millis() as u64);
    Ok(Threshold { failures, machines, within_ms, ban_ms })
}

fn network(text: &str) -> Result<IpNet> {
    let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from)).ok();
    let network = network.filter(|it| it.addr() == it.addr().to_canonical());
    network.with_context(|| format!("invalid `allow` entry {text:?}: use a form like 10.0.0.0/8"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Config> {
        Config::parse(text, Path::new("/"))
    }

    #[test]
    fn the_login_guards_packaged_and_default_settings_do_not_enforce_bans() {
        for text in [include_str!("../../../deploy/guard.toml"), "[guard.a]\nports = [22]"] {
            assert!(parse(text).unwrap().rules.iter().all(|rule| !rule.enforce));
        }
    }

    #[test]
    fn invalid_guard_settings_are_rejected_with_an_error_that_names_the_problem() {
        for (text, named) in [
            ("machines = 1", "at least 2"),
            ("failures = 0", "failures"),
            ("enforce = true", "ports"),
            ("ports = [0]", "ports"),
            ("enforced = true", "enforced"),
            ("ban = '7d'", "7 days"),
            ("allow = ['example.org']", "example.org"),
            ("allow = ['::ffff:10.0.0.1']", "allow"),
            ("file = 'a'", "pattern"),
            ("pattern = 'sshd'", "file"),
            ("file = 'a'\nstdin = true", "only one"),
            ("file = 'a'\npattern = 'ftp'", "ftp"),
            ("file = 'a'\nregex = ['failed']", "<ADDRESS>"),
            ("file = 'a'\nregex = ['.*? <ADDRESS>']", "lazy"),
            ("[guard.'a; flush ruleset']", "name"),
        ] {
            let error = format!("{:#}", parse(&format!("[guard.a]\n{text}")).unwrap_err());
            assert!(error.contains(named), "{text}: {error}");
        }
    }
}
