//! Settings that `SET` changes, for a session or for a transaction.
//!
//! A setting without a meaning here is only kept, so that `SHOW` reports what was set. A value that
//! would change the form of answers is refused unless the server has that form.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use spinglass::Wanted;
use spinglass_agent::duration::parse as parse_duration;

use super::catalogue;
use super::error::PgError;
use super::types::Zone;

/// The default `statement_timeout`: how long a statement may wait for other agents. `WITHIN_MAX` is
/// its upper limit.
const WITHIN: Duration = Duration::from_secs(3);
pub(super) const WITHIN_MAX: Duration = Duration::from_secs(60);
/// The time zone of clients that choose none.
const UTC: &str = "UTC";
/// The most bytes in a time zone's name.
const ZONE_BYTES_MAX: usize = 64;
/// Maximum number of settings that a session stores only for `SHOW`. `KEPT_BYTES_MAX` limits the
/// name and value of each.
const KEPT_MAX: usize = 64;
const KEPT_BYTES_MAX: usize = 512;
/// The maximum length of `application_name`, in bytes. Longer values are truncated.
const NAME_BYTES_MAX: usize = 63;
/// Read-only settings that describe the server. `SET` rejects them.
const CONSTANTS: [&str; 14] = [
    "block_size",
    "in_hot_standby",
    "integer_datetimes",
    "is_superuser",
    "lc_collate",
    "lc_ctype",
    "max_connections",
    "max_identifier_length",
    "max_index_keys",
    "server_encoding",
    "server_version",
    "server_version_num",
    "session_authorization",
    "ssl",
];
/// Settings that control output formats, each with the only value that this server supports.
const FORMS: [(&str, &str); 3] =
    [("bytea_output", "hex"), ("intervalstyle", "postgres"), ("standard_conforming_strings", "on")];
/// The isolation levels of transactions.
const LEVELS: [&str; 4] = ["serializable", "repeatable read", "read committed", "read uncommitted"];
/// Parameters of the startup message that are not session settings.
const NO_SETTINGS: [&str; 4] = ["database", "options", "replication", "user"];
/// The settings for later `LISTEN` statements.
const SINCE: &str = "spinglass.since";
const MAX_AGE: &str = "spinglass.max_age";
/// Units of time, the largest first, in milliseconds.
const UNITS: [(&str, u64); 5] =
    [("d", 86_400_000), ("h", 3_600_000), ("min", 60_000), ("s", 1000), ("ms", 1)];

/// A SQL session's run-time parameters, which `SET` changes and `SHOW` reports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Settings {
    /// The time that a statement may wait for other agents.
    pub(super) within: Duration,
    /// The time zone for reading and writing times.
    pub(super) zone: Arc<str>,
    /// Whether the current transaction may only read.
    pub(super) reads_only: bool,
    /// Whether new transactions are read-only by default (`default_transaction_read_only`).
    pub(super) reads_only_first: bool,
    /// The isolation level that the current transaction has asked for.
    level: Option<&'static str>,
    /// Settings that have no effect here and are stored only for `SHOW`, by lowercase name.
    kept: Arc<BTreeMap<String, String>>,
}

/// The current settings, and those that apply after a commit or a rollback.
#[derive(Debug)]
pub(super) struct Scoped {
    pub(super) now: Settings,
    if_committed: Settings,
    if_not: Settings,
    /// The settings at login, which are the session's defaults.
    first: Settings,
    /// Whether the current transaction has run a query.
    has_run: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            within: WITHIN,
            zone: Arc::from(UTC),
            reads_only: false,
            reads_only_first: false,
            level: None,
            kept: Arc::default(),
        }
    }
}

impl Settings {
    /// Reads the settings that a client asks for at login: in parameters with their names, or in
    /// `options`, in the form `-c name=value`. Also returns the errors that do not end the login:
    /// an unknown time zone leaves the default one.
    ///
    /// # Errors
    /// A client asks for a setting that the server does not have.
    pub(super) fn at_login<'a>(
        parameters: impl IntoIterator<Item = (&'a String, &'a String)>,
    ) -> Result<(Self, Vec<PgError>), PgError> {
        let (mut settings, mut faults) = (Self::default(), Vec::new());
        let first = settings.clone();
        let mut requested = Vec::new();
        for (name, value) in parameters {
            if name == "options" {
                requested.extend(value.split_whitespace().filter_map(option));
            } else if !NO_SETTINGS.contains(&name.as_str()) && !name.starts_with("_pq_.") {
                requested.push((name.clone(), value.as_str()));
            }
        }
        for (name, value) in requested {
            match settings.set(&name, value, &first) {
                Err(fault) if name.eq_ignore_ascii_case("timezone") => faults.push(fault),
                other => other?,
            }
        }
        settings.reads_only = settings.reads_only_first;
        Ok((settings, faults))
    }

    /// Builds the session's settings from the startup parameters of an authenticated client. Also
    /// returns the non-fatal errors in them.
    pub(super) fn of(parameters: &HashMap<String, String>) -> (Self, Vec<PgError>) {
        Self::at_login(parameters).unwrap_or_default()
    }

    /// A setting's value, as `SHOW` reports it. `None` if there is no such setting.
    pub(super) fn shown(&self, name: &str) -> Option<String> {
        let name = name.to_ascii_lowercase();
        let switch = |is_on| if is_on { "on" } else { "off" }.to_owned();
        Some(match (name.as_str(), self.level) {
            ("statement_timeout", _) => duration(self.within),
            ("timezone", _) => self.zone.to_string(),
            ("transaction_read_only", _) => switch(self.reads_only),
            ("default_transaction_read_only", _) => switch(self.reads_only_first),
            ("transaction_isolation", Some(level)) => level.to_owned(),
            ("transaction_isolation", None) => self.shown("default_transaction_isolation")?,
            _ => match self.kept.get(&name) {
                Some(value) => value.clone(),
                None => catalogue::setting(&name)?.to_owned(),
            },
        })
    }

    /// The options of a subscription that `LISTEN` makes now.
    pub(super) fn wanted(&self) -> Wanted {
        let time = |name| self.kept.get(name).and_then(|text| parse_duration(text));
        let wanted = time(SINCE).into_iter().fold(Wanted::live(), Wanted::since);
        time(MAX_AGE).into_iter().fold(wanted, Wanted::max_age)
    }

    fn set(&mut self, name: &str, value: &str, first: &Self) -> Result<(), PgError> {
        let name = name.to_ascii_lowercase();
        let is_default = value.eq_ignore_ascii_case("default");
        match name.as_str() {
            "all" => {
                let (reads_only, level) = (self.reads_only, self.level);
                *self = Self { reads_only, level, ..first.clone() };
            }
            "statement_timeout" if is_default => self.within = first.within,
            "statement_timeout" => {
                let within = time(value).ok_or_else(|| {
                    PgError::new("22023", "statement_timeout is a time, such as '5s' or 5000")
                })?;
                self.within = if within.is_zero() { WITHIN } else { within.min(WITHIN_MAX) };
            }
            "timezone" if is_default || value.eq_ignore_ascii_case("local") => {
                self.zone = Arc::clone(&first.zone);
            }
            "timezone" => {
                if value.len() > ZONE_BYTES_MAX || Zone::parse(value).is_none() {
                    return Err(invalid("TimeZone", value));
                }
                self.zone = Arc::from(value);
            }
            "transaction_read_only" if is_default => self.reads_only = self.reads_only_first,
            "transaction_read_only" => self.reads_only = switch(&name, value)?,
            "default_transaction_read_only" if is_default => {
                self.reads_only_first = first.reads_only_first;
            }
            "default_transaction_read_only" => self.reads_only_first = switch(&name, value)?,
            "transaction_isolation" if is_default => self.level = None,
            "transaction_isolation" => self.level = Some(level(&name, value)?),
            constant if CONSTANTS.contains(&constant) => {
                return Err(PgError::new(
                    "55P02",
                    &format!("parameter \"{name}\" cannot be changed"),
                ));
            }
            _ if is_default => match first.kept.get(&name) {
                Some(value) => self.keep(name, value.clone())?,
                None => drop(Arc::make_mut(&mut self.kept).remove(&name)),
            },
            _ => {
                let value = accepted(&name, value)?;
                self.keep(name, value)?;
            }
        }
        Ok(())
    }

    fn keep(&mut self, name: String, value: String) -> Result<(), PgError> {
        let is_new = !self.kept.contains_key(&name);
        if name.len() + value.len() > KEPT_BYTES_MAX || is_new && self.kept.len() == KEPT_MAX {
            let text = format!(
                "a session has {KEPT_MAX} such settings at most, of {KEPT_BYTES_MAX} bytes each"
            );
            return Err(PgError::new("54000", &text));
        }
        Arc::make_mut(&mut self.kept).insert(name, value);
        Ok(())
    }
}

impl Scoped {
    pub(super) fn new(first: Settings) -> Self {
        let [now, if_committed, if_not] = std::array::from_fn(|_| first.clone());
        Self { now, if_committed, if_not, first, has_run: false }
    }

    /// Changes a setting: until the transaction ends if `is_local`, or else for the session,
    /// provided that the transaction commits.
    ///
    /// # Errors
    /// The value is not valid for this setting. Nothing changes.
    pub(super) fn set(&mut self, name: &str, value: &str, is_local: bool) -> Result<(), PgError> {
        let before = self.now.clone();
        self.now.set(name, value, &self.first)?;
        if before.reads_only && !self.now.reads_only && self.has_run {
            self.now = before;
            let text = "transaction read-write mode must be set before any query";
            return Err(PgError::new("25001", text));
        }
        if !is_local {
            self.if_committed.set(name, value, &self.first)?;
        }
        Ok(())
    }

    /// Notes that the current transaction runs a query.
    pub(super) const fn run(&mut self) {
        self.has_run = true;
    }

    /// Commits or reverts the transaction's changes to settings. With `chains` (`AND CHAIN`), the
    /// next transaction inherits its read-only mode and isolation level.
    pub(super) fn end(&mut self, is_committed: bool, chains: bool) {
        if is_committed {
            self.if_not.clone_from(&self.if_committed);
        } else {
            self.if_committed.clone_from(&self.if_not);
        }
        let (reads_only, level) = (self.now.reads_only, self.now.level);
        self.now.clone_from(&self.if_not);
        (self.now.reads_only, self.now.level) =
            if chains { (reads_only, level) } else { (self.now.reads_only_first, None) };
        self.has_run = false;
    }
}

/// Reads an option such as `-cname=value`, `--name=value` or `name=value` after `-c`.
fn option(word: &str) -> Option<(String, &str)> {
    let word = word.strip_prefix("--").or_else(|| word.strip_prefix("-c")).unwrap_or(word);
    word.split_once('=').map(|(name, value)| (name.replace('-', "_"), value))
}

fn invalid(name: &str, value: &str) -> PgError {
    PgError::new("22023", &format!("invalid value for parameter \"{name}\": \"{value}\""))
}

fn switch(name: &str, value: &str) -> Result<bool, PgError> {
    truth(value).ok_or_else(|| {
        PgError::new("22023", &format!("parameter \"{name}\" requires a Boolean value"))
    })
}

fn truth(value: &str) -> Option<bool> {
    let is_one_of = |words: &[&str]| words.iter().any(|word| value.eq_ignore_ascii_case(word));
    if is_one_of(&["on", "true", "t", "yes", "y", "1"]) {
        return Some(true);
    }
    is_one_of(&["off", "of", "false", "f", "no", "n", "0"]).then_some(false)
}

fn level(name: &str, value: &str) -> Result<&'static str, PgError> {
    let known = LEVELS.into_iter().find(|level| value.eq_ignore_ascii_case(level));
    known.ok_or_else(|| invalid(name, value))
}

/// Validates the value of a setting that is stored only for `SHOW`, and normalizes it as PostgreSQL
/// would display it.
///
/// # Errors
/// The value would change the form of answers.
fn accepted(name: &str, value: &str) -> Result<String, PgError> {
    if let Some((_, only)) = FORMS.iter().find(|(form, _)| *form == name) {
        let is_on = *only == "on" && truth(value) == Some(true);
        return if is_on || value.eq_ignore_ascii_case(only) {
            Ok((*only).to_owned())
        } else {
            Err(invalid(name, value).with_hint("this server has only the usual form of answers"))
        };
    }
    match name {
        "application_name" => {
            // PostgreSQL cuts it, too.
            let end = (0..=NAME_BYTES_MAX).rev().find(|at| value.is_char_boundary(*at));
            return Ok(value.get(..end.unwrap_or(0)).unwrap_or_default().to_owned());
        }
        SINCE | MAX_AGE if parse_duration(value).is_none() => {
            return Err(invalid(name, value).with_hint("give a time, such as '5min' or '2s'"));
        }
        "client_encoding" => return encoding(value),
        "datestyle" => return date_style(value),
        "default_transaction_isolation" => return level(name, value).map(str::to_owned),
        _ => {}
    }
    let is_switch = catalogue::setting(name).is_some_and(|usual| truth(usual).is_some());
    Ok(match truth(value).filter(|_| is_switch && value.parse::<i64>().is_err()) {
        Some(true) => "on".into(),
        Some(false) => "off".into(),
        None => value.to_owned(),
    })
}

/// Normalizes a `client_encoding` name, ignoring punctuation as PostgreSQL does. Accepts only UTF-8
/// and `SQL_ASCII`, which passes the server's UTF-8 bytes through.
fn encoding(value: &str) -> Result<String, PgError> {
    let letters = value.chars().filter(char::is_ascii_alphanumeric);
    match letters.collect::<String>().to_ascii_lowercase().as_str() {
        "utf8" | "unicode" => Ok("UTF8".into()),
        "sqlascii" => Ok("SQL_ASCII".into()),
        _ => Err(invalid("client_encoding", value)
            .with_hint("texts are sent and read as UTF8: SET client_encoding = 'UTF8'")),
    }
}

/// Reads a style of dates: `ISO`, an order of day, month and year, or both.
fn date_style(value: &str) -> Result<String, PgError> {
    let mut order = "YMD";
    for word in value.split([',', ' ']).filter(|word| !word.is_empty()) {
        match word.to_ascii_lowercase().as_str() {
            "iso" => {}
            "ymd" => order = "YMD",
            "mdy" | "us" | "noneuropean" | "noneuro" => order = "MDY",
            "dmy" | "european" | "euro" => order = "DMY",
            _ => {
                let hint = "dates are shown as 2026-11-28: SET DateStyle = 'ISO'";
                return Err(invalid("DateStyle", value).with_hint(hint));
            }
        }
    }
    Ok(format!("ISO, {order}"))
}

/// Parses a time such as `5s`, `500ms` or `1min`. A number without a unit counts milliseconds.
fn time(text: &str) -> Option<Duration> {
    let digits = text.trim_end_matches(|it: char| it.is_ascii_alphabetic() || it == ' ');
    let number: u64 = digits.parse().ok()?;
    let unit = text.get(digits.len()..)?.trim();
    let (_, millis) =
        UNITS.iter().find(|(name, _)| *name == unit || unit.is_empty() && *name == "ms")?;
    number.checked_mul(*millis).map(Duration::from_millis)
}

/// Formats a duration in the largest unit that divides it exactly, such as `10s` or `1500ms`.
fn duration(time: Duration) -> String {
    let millis = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let unit = UNITS.iter().find(|(_, unit)| millis > 0 && millis.is_multiple_of(*unit));
    unit.map_or_else(|| "0".into(), |(name, unit)| format!("{}{name}", millis / unit))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sql_set_persists_only_on_commit_and_set_local_ends_with_its_transaction() {
        let mut settings = Scoped::new(Settings::default());
        let zone = |settings: &Scoped| settings.now.zone.to_string();
        settings.set("TimeZone", "Europe/Berlin", false).unwrap();
        settings.end(true, false);
        settings.set("timezone", "Asia/Tokyo", false).unwrap();
        settings.end(false, false);
        assert_eq!(zone(&settings), "Europe/Berlin");
        assert!(settings.set("timezone", "Nowhere/Town", false).is_err());
        settings.set("timezone", "Asia/Tokyo", true).unwrap();
        assert_eq!(zone(&settings), "Asia/Tokyo");
        settings.end(true, false);
        assert_eq!(zone(&settings), "Europe/Berlin");
        settings.set("all", "default", false).unwrap();
        assert_eq!(settings.now, Settings::default());
    }

    #[test]
    fn statement_timeout_accepts_units_and_is_capped_at_one_minute() {
        let mut settings = Scoped::new(Settings::default());
        let mut within = |value: &str| {
            settings
                .set("statement_timeout", value, false)
                .map(|()| settings.now.within.as_millis())
        };
        for (value, expected) in [("250", 250), ("5s", 5000), ("1min", 60_000), ("9min", 60_000)] {
            assert_eq!(within(value).unwrap(), expected);
        }
        assert_eq!((within("0").unwrap(), within("default").unwrap()), (3000, 3000));
        assert_eq!(within("soon").unwrap_err().code, "22023");
    }

    #[test]
    fn show_returns_the_normalized_setting_and_invalid_values_are_rejected() {
        let mut settings = Scoped::new(Settings::default());
        for (name, value, shown) in [
            ("statement_timeout", "10000", "10s"),
            ("statement_timeout", "1500", "1500ms"),
            ("lock_timeout", "4s", "4s"),
            ("application_name", "psql", "psql"),
            ("client_encoding", "'utf-8'", "UTF8"),
            ("client_encoding", "sql_ascii", "SQL_ASCII"),
            ("DateStyle", "ISO", "ISO, YMD"),
            ("DateStyle", "iso, mdy", "ISO, MDY"),
            ("jit", "TRUE", "on"),
            ("extra_float_digits", "0", "0"),
            ("default_transaction_isolation", "SERIALIZABLE", "serializable"),
            ("transaction_isolation", "read committed", "read committed"),
            ("my.own", "1", "1"),
        ] {
            settings.set(name, value, false).unwrap();
            assert_eq!(settings.now.shown(name).as_deref(), Some(shown), "{name} = {value}");
        }
        settings.end(true, false);
        assert_eq!(settings.now.shown("transaction_isolation").unwrap(), "serializable");
        for (name, value, code) in [
            ("client_encoding", "LATIN1", "22023"),
            ("datestyle", "German", "22023"),
            ("IntervalStyle", "iso_8601", "22023"),
            ("bytea_output", "escape", "22023"),
            ("default_transaction_read_only", "perhaps", "22023"),
            ("transaction_isolation", "none", "22023"),
            ("server_version", "17", "55P02"),
            ("search_path", &"x".repeat(KEPT_BYTES_MAX), "54000"),
        ] {
            assert_eq!(settings.set(name, value, false).unwrap_err().code, code, "{name}");
        }
        let all = (0..).find(|at| settings.set(&format!("a{at}"), "1", false).is_err());
        assert!(all.is_some_and(|count| count < KEPT_MAX), "the number of settings has a bound");
    }

    #[test]
    fn transactions_are_read_only_while_the_sessions_read_only_setting_is_on() {
        let mut settings = Scoped::new(Settings::default());
        settings.set("default_transaction_read_only", "on", false).unwrap();
        assert!(!settings.now.reads_only, "it applies from the next transaction on");
        settings.end(true, false);
        assert!(settings.now.reads_only);
        settings.set("transaction_read_only", "off", true).unwrap();
        settings.run();
        settings.set("transaction_read_only", "on", true).unwrap();
        assert_eq!(settings.set("transaction_read_only", "off", true).unwrap_err().code, "25001");
        settings.set("default_transaction_read_only", "off", false).unwrap();
        settings.end(true, true);
        assert!(settings.now.reads_only, "a chained transaction has the same mode");
        settings.end(true, false);
        assert!(!settings.now.reads_only);
        let login = |options: &str| {
            let requested = [("options".to_owned(), options.to_owned())];
            Settings::at_login(requested.iter().map(|(name, value)| (name, value)))
        };
        let (first, _) = login("-c default_transaction_read_only=on").unwrap();
        assert!(Scoped::new(first).now.reads_only);
        assert!(login("--default-transaction-read-only=true").unwrap().0.reads_only);
        assert_eq!(login("-c client_encoding=LATIN1").unwrap_err().code, "22023");
        assert_eq!(login("-c TimeZone=Nowhere/Town").unwrap().1.len(), 1);
    }
}
