//! The output of commands: text for people, or one JSON object for programs.

mod columns;
mod reader;

use std::error::Error;
use std::fmt::{self, Display, Formatter};
use std::io::{self, ErrorKind, IsTerminal as _, Write as _};

use anyhow::{Result, anyhow};
use indicatif::ProgressBar;
use serde::Serialize;
use spinglass_agent::escape::plain_lines;

pub use columns::{cut, of_terminal, padded, table, width};
pub use reader::{reader_gone, while_read};

/// The output format of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// Human-readable text.
    Text,
    /// JSON for programs, with nothing else on standard output.
    Json,
}

impl Format {
    /// The format that the option `--json` asks for.
    pub const fn new(is_json: bool) -> Self {
        if is_json { Self::Json } else { Self::Text }
    }

    /// Prints a report: as JSON, or as the text that `text` makes of it.
    ///
    /// # Errors
    /// Standard output can't be written.
    pub fn print<R: Serialize>(self, report: &R, text: impl FnOnce(&R) -> String) -> Result<()> {
        let lines = match self {
            Self::Text => text(report),
            Self::Json => serde_json::to_string(report)? + "\n",
        };
        self.write(&lines)
    }

    /// Prints many reports in one write.
    ///
    /// # Errors
    /// Standard output can't be written.
    pub fn print_all<R: Serialize>(self, reports: &[R], text: impl Fn(&R) -> String) -> Result<()> {
        let mut lines = String::new();
        for report in reports {
            lines += &match self {
                Self::Text => text(report),
                Self::Json => serde_json::to_string(report)? + "\n",
            };
        }
        self.write(&lines)
    }

    fn write(self, lines: &str) -> Result<()> {
        // Text from others must not control the terminal.
        if self == Self::Text && io::stdout().is_terminal() {
            return write(plain_lines(lines).as_bytes());
        }
        write(lines.as_bytes())
    }

    /// Creates a progress bar on standard error, which is hidden in JSON mode and without a
    /// terminal.
    pub fn bar(self, length: u64) -> ProgressBar {
        match self {
            Self::Text => ProgressBar::new(length),
            Self::Json => ProgressBar::hidden(),
        }
    }

    /// Prints a progress message to standard error, except in JSON mode.
    pub fn say(self, line: &str) {
        if self == Self::Text {
            note(plain_lines(line));
        }
    }
}

/// Prints a line to standard error. Unlike `eprintln!`, it does not panic if that is a closed pipe
/// or a terminal that is gone.
pub fn note(line: impl Display) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// The reader of standard output has closed it, as `head` does when it has enough.
#[derive(Debug)]
pub(crate) struct Unread;

impl Display for Unread {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str("the reader of standard output has closed it")
    }
}

impl Error for Unread {}

/// Writes to standard output.
///
/// # Errors
/// `Unread`, or standard output can't be written.
pub fn write(bytes: &[u8]) -> Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(bytes).and_then(|()| out.flush()).map_err(unwritten)
}

/// The error to report if standard output can't be written.
pub fn unwritten(error: io::Error) -> anyhow::Error {
    if error.kind() == ErrorKind::BrokenPipe {
        return Unread.into();
    }
    anyhow!("cannot write to standard output: {error}")
}

/// Whether a command succeeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The command succeeded: exit code 0.
    Good,
    /// The command ran, but the check that it performs failed: exit code 1.
    Bad,
    /// A signal has cut the command's work short: exit code 130.
    Interrupted,
    /// The command ran another program, which ended with this exit code.
    Ended(u8),
}

impl From<bool> for Verdict {
    fn from(good: bool) -> Self {
        if good { Self::Good } else { Self::Bad }
    }
}
