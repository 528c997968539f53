//! Stable codes for the failures of commands, and how a failure is printed.

use std::fmt;
use std::io::{self, ErrorKind, Write as _};

use anyhow::Error;
use serde::{Deserialize, Serialize};
use serde_json::json;
use spinglass::{PatternError, PublishError, StartError, StoreError, TableError};
use spinglass_agent::escape::plain_lines;
use spinglass_agent::{Error as AgentError, ErrorKind as Kind};

/// A request may have reached the agent, but no answer came.
#[derive(Debug)]
pub struct NoAnswer(String);

impl NoAnswer {
    pub fn new(message: impl Into<String>) -> Self {
        Self(message.into())
    }
}

impl fmt::Display for NoAnswer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for NoAnswer {}

/// The kind of a failure. Scripts rely on these names: add new ones, but never change one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Code {
    /// The command line or the settings are invalid.
    Usage,
    /// No agent listens on the socket.
    NoAgent,
    Invalid,
    Denied,
    NotFound,
    Conflict,
    Exhausted,
    Unavailable,
    /// A write was not confirmed, and may still take effect.
    UnknownOutcome,
    /// The agent's release does not know the request.
    Unsupported,
    NoResponders,
    /// No reply to a request arrived in time; the request may still have been executed.
    Timeout,
    Busy,
    WorkerFailed,
    WorkerLost,
    /// Not all members have replied.
    Incomplete,
    /// Any other failure, including a code that only a newer agent knows.
    #[serde(other)]
    Failed,
}

/// A command's error message, with a stable machine-readable code.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Failure {
    code: Code,
    message: String,
}

impl Failure {
    pub fn of(error: &Error) -> Self {
        Code::of(error).with(format!("{error:#}"))
    }

    /// Prints the failure to standard error, which may be closed.
    pub fn print(&self) {
        let line = if wants_json() {
            json!({ "error": self }).to_string()
        } else {
            format!("spinglass: {}", plain_lines(&self.message))
        };
        let _ = writeln!(io::stderr(), "{line}");
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.message)
    }
}

impl std::error::Error for Failure {}

impl Code {
    pub fn with(self, message: impl Into<String>) -> Failure {
        Failure { code: self, message: message.into() }
    }

    /// Classifies `error`: returns the code attached to it or its context, or else the code of its
    /// first recognized cause.
    pub fn of(error: &Error) -> Self {
        let explicit = error.downcast_ref::<Failure>().map(|failure| failure.code);
        explicit.or_else(|| error.chain().find_map(Self::of_cause)).unwrap_or(Self::Failed)
    }

    fn of_cause(cause: &(dyn std::error::Error + 'static)) -> Option<Self> {
        let kind = kind_of::<AgentError>(cause)
            .or_else(|| kind_of::<StoreError>(cause))
            .or_else(|| kind_of::<TableError>(cause))
            .or_else(|| kind_of::<PublishError>(cause))
            .or_else(|| kind_of::<PatternError>(cause));
        Some(if let Some(kind) = kind {
            match kind {
                Kind::Invalid | Kind::TooLarge => Self::Invalid,
                Kind::Denied => Self::Denied,
                Kind::NotFound => Self::NotFound,
                Kind::Conflict => Self::Conflict,
                Kind::Exhausted => Self::Exhausted,
                Kind::Unsupported => Self::Unsupported,
                Kind::Unavailable | Kind::Timeout | Kind::Closed => Self::Unavailable,
                Kind::UnknownOutcome => Self::UnknownOutcome,
                Kind::NoResponders => Self::NoResponders,
                Kind::NoReply => Self::Timeout,
                Kind::Busy => Self::Busy,
                Kind::WorkerFailed => Self::WorkerFailed,
                Kind::WorkerLost => Self::WorkerLost,
                _ => Self::Failed,
            }
        } else if let Some(StartError::AddressInUse(_) | StartError::StateInUse(_)) =
            cause.downcast_ref()
        {
            Self::Conflict
        } else if cause.is::<NoAnswer>() {
            Self::Unavailable
        } else {
            match cause.downcast_ref::<io::Error>()?.kind() {
                ErrorKind::NotFound => Self::NotFound,
                ErrorKind::PermissionDenied => Self::Denied,
                ErrorKind::AlreadyExists | ErrorKind::AddrInUse => Self::Conflict,
                ErrorKind::StorageFull => Self::Exhausted,
                _ => return None,
            }
        })
    }
}

/// Returns the `AgentError` kind of `cause` if it is of type `E`, or else `None`.
fn kind_of<E>(cause: &(dyn std::error::Error + 'static)) -> Option<Kind>
where
    E: std::error::Error + Clone + Into<AgentError> + 'static,
{
    Some(cause.downcast_ref::<E>()?.clone().into().kind())
}

/// Whether `--json` was given. This reads the raw arguments, since parsing them may have failed.
fn wants_json() -> bool {
    std::env::args_os().take_while(|word| word != "--").any(|word| word == "--json")
}

/// Prints the parser's error, or the help or version that was asked for, and exits.
pub fn exit_with_usage(error: &clap::Error) -> ! {
    if !error.use_stderr() || !wants_json() {
        error.exit();
    }
    Code::Usage.with(error.to_string().trim_start_matches("error: ").trim_end()).print();
    std::process::exit(error.exit_code())
}
