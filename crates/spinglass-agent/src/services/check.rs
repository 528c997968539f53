//! Health checks as users declare them. `probe.rs` runs them.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use spinglass::Health;

use super::definition::Span;
use super::http_check::{HttpCheck, HttpOptions};

/// The default interval between network health probes. Checks that run a program cost more, and use
/// `RUN_EVERY`.
const EVERY: Duration = Duration::from_secs(1);
const RUN_EVERY: Duration = Duration::from_secs(10);
const TIMEOUT: Duration = Duration::from_secs(1);
const RUN_TIMEOUT: Duration = Duration::from_secs(5);
/// The default number of consecutive failed probes after which a service counts as failing. `RISE`
/// is the number for recovering.
const FALL: u8 = 2;
const RISE: u8 = 2;

/// A service's health check: the probe, its schedule, and the thresholds for failing and
/// recovering.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// The target that the check probes.
    pub kind: Kind,
    /// The time between two probes.
    pub every: Option<Span>,
    /// The time limit for one probe.
    pub timeout: Option<Span>,
    /// The number of failed probes in a row after which the service counts as failing.
    pub fall: Option<u8>,
    /// The number of passed probes in a row after which it counts as healthy again.
    pub rise: Option<u8>,
}

/// The kind of probe that a health check runs, with its target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    /// An HTTP request: any status from 200 to 299 passes.
    Http(HttpCheck),
    /// Passes if the service's port accepts TCP connections.
    Tcp,
    /// A shell command: exit code 0 passes, 1 warns, others fail.
    Run(String),
    /// The service reports its own health, and must do so at least once within this TTL.
    Ttl(Span),
    /// Passes if the systemd unit with this name is active.
    Systemd(String),
    /// Passes if this Docker container is running and, if it has its own health check, is healthy.
    Docker(String),
    /// No probe: the check passes as long as the agent runs.
    None,
}

impl Kind {
    fn http(target: impl Into<String>) -> Self {
        Self::Http(HttpCheck::new(target))
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            // Options stay out, since headers may hold secrets.
            Self::Http(check) => match &check.target {
                target if target.starts_with("https:") => formatter.write_str(target),
                target => write!(formatter, "http:{target}"),
            },
            Self::Tcp => formatter.write_str("tcp"),
            Self::Run(command) => write!(formatter, "run:{command}"),
            Self::Ttl(ttl) => write!(formatter, "ttl:{ttl}"),
            Self::Systemd(unit) => write!(formatter, "systemd:{unit}"),
            Self::Docker(name) => write!(formatter, "docker:{name}"),
            Self::None => formatter.write_str("none"),
        }
    }
}

impl fmt::Display for Check {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.kind.fmt(formatter)
    }
}

/// Parses a health check from its short form, such as `http:/healthz`.
impl FromStr for Check {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (kind, rest) = text.split_once(':').unwrap_or((text, ""));
        let kind = match (kind, rest) {
            ("http" | "https", path) if path.starts_with("//") => Kind::http(text),
            ("http", path) if !path.is_empty() => Kind::http(path),
            ("https", path) if !path.is_empty() => Kind::http(text),
            ("tcp", "") => Kind::Tcp,
            ("none", "") => Kind::None,
            ("run", command) if !command.is_empty() => Kind::Run(command.into()),
            ("ttl", ttl) => Kind::Ttl(Span::parse(ttl)?),
            ("systemd", unit) if !unit.is_empty() => Kind::Systemd(unit.into()),
            ("docker", name) if !name.is_empty() => Kind::Docker(name.into()),
            _ => {
                return Err(format!(
                    "invalid check {text:?}: write http:/PATH, https:/PATH, tcp, run:COMMAND, \
                     ttl:30s, systemd:UNIT, docker:CONTAINER or none"
                ));
            }
        };
        let check = Self::new(kind);
        check.mistakes().map(|()| check)
    }
}

/// The serialized long form of a health check: a TOML table or JSON object with one field per
/// option.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Form {
    #[serde(skip_serializing_if = "Option::is_none")]
    http: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    https: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    method: Option<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    headers: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ca: Option<PathBuf>,
    #[serde(skip_serializing_if = "Option::is_none")]
    verify: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    tcp: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    run: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ttl: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    systemd: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    docker: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    every: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    timeout: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    fall: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rise: Option<u8>,
}

impl Serialize for Check {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { kind, every, timeout, fall, rise } = self.clone();
        let mut form = Form { every, timeout, fall, rise, ..Form::default() };
        match kind {
            Kind::Http(HttpCheck { target, options }) => {
                let HttpOptions { method, headers, ca, verify } = options;
                form = Form { http: Some(target), method, headers, ca, verify, ..form };
            }
            Kind::Tcp => form.tcp = Some(true),
            Kind::Run(command) => form.run = Some(command),
            Kind::Ttl(ttl) => form.ttl = Some(ttl),
            Kind::Systemd(unit) => form.systemd = Some(unit),
            Kind::Docker(name) => form.docker = Some(name),
            Kind::None => return serializer.collect_str(&Kind::None),
        }
        form.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Check {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Either;
        impl<'de> serde::de::Visitor<'de> for Either {
            type Value = Check;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("a check such as \"http:/healthz\" or { http = \"/healthz\" }")
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Check, E> {
                text.parse().map_err(E::custom)
            }

            fn visit_map<A: serde::de::MapAccess<'de>>(self, map: A) -> Result<Check, A::Error> {
                let form = Form::deserialize(serde::de::value::MapAccessDeserializer::new(map))?;
                form.check().map_err(A::Error::custom)
            }
        }
        deserializer.deserialize_any(Either)
    }
}

impl Form {
    fn check(self) -> Result<Check, String> {
        let Self { http, https, tcp, run, ttl, systemd, docker, .. } = self;
        let Self { method, headers, ca, verify, every, timeout, fall, rise, .. } = self;
        let kinds = [
            http.map(Kind::http),
            https.map(|it| Kind::http(format!("https:{}", it.trim_start_matches("https:")))),
            tcp.filter(|is_wanted| *is_wanted).map(|_| Kind::Tcp),
            run.map(Kind::Run),
            ttl.map(Kind::Ttl),
            systemd.map(Kind::Systemd),
            docker.map(Kind::Docker),
        ];
        let mut kinds = kinds.into_iter().flatten();
        let (Some(kind), None) = (kinds.next(), kinds.next()) else {
            return Err(
                "a check needs one of http, https, tcp, run, ttl, systemd and docker".into()
            );
        };
        let options = HttpOptions { method, headers, ca, verify };
        Check { kind, every, timeout, fall, rise }.with_http_options(options)
    }
}

/// The result of one health probe: the observed health and the reason for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Finding {
    pub(super) health: Health,
    pub(super) reason: String,
    /// Whether this health probe's failure is conclusive without a second probe, because nothing
    /// listens on the port.
    pub(super) is_certain: bool,
}

impl Finding {
    pub(super) fn new(health: Health, reason: impl Into<String>) -> Self {
        Self { health, reason: reason.into(), is_certain: false }
    }

    pub(super) fn failing(reason: impl Into<String>) -> Self {
        Self::new(Health::Failing, reason)
    }

    pub(super) const fn passing() -> Self {
        Self { health: Health::Passing, reason: String::new(), is_certain: false }
    }
}

impl Check {
    /// Creates a health check with the default interval, timeout and thresholds.
    #[must_use]
    pub const fn new(kind: Kind) -> Self {
        Self { kind, every: None, timeout: None, fall: None, rise: None }
    }

    /// Sets the method, headers and TLS options of an HTTP check.
    ///
    /// # Errors
    /// There are options, and this is another kind of check.
    pub fn with_http_options(mut self, options: HttpOptions) -> Result<Self, String> {
        match &mut self.kind {
            Kind::Http(check) => check.options = options,
            _ if options == HttpOptions::default() => (),
            _ => return Err("method, headers, ca and verify need an http or https check".into()),
        }
        Ok(self)
    }

    const fn runs_program(&self) -> bool {
        matches!(self.kind, Kind::Run(_) | Kind::Systemd(_) | Kind::Docker(_))
    }

    /// The time between two probes.
    pub(super) fn every(&self) -> Duration {
        let usual = if self.runs_program() { RUN_EVERY } else { EVERY };
        self.every.map_or(usual, |every| every.0)
    }

    pub(super) fn timeout(&self) -> Duration {
        let usual = if self.runs_program() { RUN_TIMEOUT } else { TIMEOUT };
        self.timeout.map_or_else(|| usual.min(self.every()), |timeout| timeout.0)
    }

    /// Returns how many consecutive probes must disagree with the current state before it changes
    /// to `health`.
    pub(super) fn needed(&self, health: Health) -> u8 {
        let (fall, rise) = (self.fall.unwrap_or(FALL), self.rise.unwrap_or(RISE));
        if health == Health::Failing { fall } else { rise }
    }

    pub(super) fn mistakes(&self) -> Result<(), String> {
        if self.timeout() > self.every() {
            return Err("the timeout of a check may not exceed the time between two".into());
        }
        if self.fall == Some(0) || self.rise == Some(0) {
            return Err("fall and rise are at least 1".into());
        }
        match &self.kind {
            Kind::Http(check) => check.validate(),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_short_form_of_a_health_check_round_trips() {
        for text in [
            "http:/a",
            "https:/a",
            "https://a/",
            "tcp",
            "run:a b",
            "ttl:30s",
            "systemd:a.service",
            "docker:a",
            "none",
        ] {
            assert_eq!(text.parse::<Check>().unwrap().to_string(), text);
        }
        for text in ["", "http:", "http:a", "https:a", "ttl:", "run:", "tcp:80", "ping"] {
            assert!(text.parse::<Check>().is_err(), "{text}");
        }
    }
}
