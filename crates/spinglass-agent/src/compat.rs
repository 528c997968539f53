//! The released types that cannot grow, and their conversion to and from the complete ones.
//!
//! [`Kind::Http`] has room for one string. So options follow the target there as JSON, after a
//! space, which no URI contains. Only this module reads or writes that form.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::services::http_check::HttpCheck;
use crate::services::{HttpOptions, Span, check};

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
    /// The number of consecutive failed health probes after which the service counts as failing.
    pub fall: Option<u8>,
    /// The number of consecutive successful health probes after which a failing service counts as
    /// healthy again.
    pub rise: Option<u8>,
}

/// The kind of probe that a health check runs, with its target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    /// An HTTP path at the service's port, or a whole address: any status from 200 to 299 passes.
    /// `https:/PATH` uses TLS. [`Check::with_http_options`] appends its options to the text.
    Http(String),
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
    pub fn with_http_options(self, options: HttpOptions) -> Result<Self, String> {
        self.complete().with_http_options(options).map(Self::of)
    }

    pub(crate) fn complete(&self) -> check::Check {
        let Self { every, timeout, fall, rise, .. } = *self;
        check::Check { kind: self.kind.complete(), every, timeout, fall, rise }
    }

    fn of(check: check::Check) -> Self {
        let check::Check { kind, every, timeout, fall, rise } = check;
        Self { kind: Kind::of(kind), every, timeout, fall, rise }
    }
}

impl Kind {
    fn complete(&self) -> check::Kind {
        match self.clone() {
            Self::Http(text) => check::Kind::Http(http_check(&text)),
            Self::Tcp => check::Kind::Tcp,
            Self::Run(command) => check::Kind::Run(command),
            Self::Ttl(ttl) => check::Kind::Ttl(ttl),
            Self::Systemd(unit) => check::Kind::Systemd(unit),
            Self::Docker(name) => check::Kind::Docker(name),
            Self::None => check::Kind::None,
        }
    }

    fn of(kind: check::Kind) -> Self {
        match kind {
            check::Kind::Http(check) => Self::Http(http_text(check)),
            check::Kind::Tcp => Self::Tcp,
            check::Kind::Run(command) => Self::Run(command),
            check::Kind::Ttl(ttl) => Self::Ttl(ttl),
            check::Kind::Systemd(unit) => Self::Systemd(unit),
            check::Kind::Docker(name) => Self::Docker(name),
            check::Kind::None => Self::None,
        }
    }
}

/// Parses the string in `Kind::Http`: a target, optionally followed by a space and options as JSON.
pub(crate) fn http_check(text: &str) -> HttpCheck {
    let with_options = text.split_once(' ').and_then(|(target, json)| {
        Some(HttpCheck { target: target.into(), options: serde_json::from_str(json).ok()? })
    });
    with_options.unwrap_or_else(|| HttpCheck::new(text))
}

fn http_text(HttpCheck { target, options }: HttpCheck) -> String {
    if options == HttpOptions::default() {
        return target;
    }
    format!("{target} {}", serde_json::to_string(&options).unwrap_or_default())
}

impl fmt::Display for Kind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.complete().fmt(formatter)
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
        text.parse().map(Self::of)
    }
}

impl Serialize for Check {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.complete().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Check {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        check::Check::deserialize(deserializer).map(Self::of)
    }
}
