//! `spinglass lock`: runs a command while it holds a lock of the fleet's store.
//!
//! Three processes take part. The [`parent`], which the user started, [`acquire`]s the lock and
//! passes signals on. Its child, the [`supervisor`], runs the command and watches the lease.
//!
//! Invariant: the agent releases the lock when its connection closes. Parent and supervisor both
//! hold that connection and both adopt orphans, so if either is killed, the other keeps the lock
//! until the command and all its descendants are gone. An agent that ends releases nothing, and the
//! supervisor [resumes](resume) the lock at the next one.

mod acquire;
mod channel;
mod lease;
mod parent;
mod resume;
mod signals;
mod supervisor;
mod tree;

use std::ffi::OsString;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use spinglass_agent::types::LockInfo;

use self::acquire::Acquired;
use crate::duration;
use crate::error::Code;
use crate::output::{Format, Verdict};
use crate::running::complain;
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request, StoreRequest};

pub(crate) use self::supervisor::{is_supervisor, supervise};

/// Command-line options of `spinglass lock`, which runs a command under a distributed lock.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lock backup -- /usr/local/bin/backup      waits until no other machine runs it
  spinglass lock backup --try -- /usr/local/bin/backup                     or gives up at once
  spinglass lock backup --timeout 5m -- /usr/local/bin/backup              or after a while
  spinglass lock backup --once \"$(date +%F)\" -- /usr/local/bin/backup    on only one machine
  spinglass lock backup --lease 30s -- /usr/local/bin/backup               outlasts 20 s offline
  spinglass lock                                      the locks that are held

SIGHUP, SIGUSR1 and SIGUSR2 are forwarded to the command, which may go on. SIGINT, SIGQUIT and
SIGTERM are forwarded to the command and its descendants, which are killed 10 s later. If this
machine cannot renew the lock for 6 s (longer with --lease and over slow paths), they get SIGTERM,
and are killed before another machine can take the lock. The agent may restart within that time.
SPINGLASS_FENCE is greater than that of every earlier holder: storage that refuses a lower number
than it has seen is safe even from a machine that was suspended.")]
pub(crate) struct LockCommand {
    /// The lock's name; without one, the locks that are held are listed
    name: Option<String>,
    /// Exit with code 1 if somebody else holds the lock
    #[arg(long = "try", requires = "name")]
    tries: bool,
    /// Exit with code 1 if the lock is not acquired in this time, such as 30s, 5m or 0.5 (seconds)
    #[arg(long, value_name = "TIME", requires = "name", value_parser = parse_timeout)]
    timeout: Option<Duration>,
    /// Run the command only once for this id, such as a date: after it has succeeded on one
    /// machine, others skip it
    #[arg(long, value_name = "WORK", requires = "name")]
    once: Option<String>,
    /// The lease, from 10s to 60s: a longer one outlasts a longer outage, but the lock of a dead
    /// holder passes on later [default: 10s]
    #[arg(long, value_name = "TIME", requires = "name", value_parser = parse_timeout)]
    lease: Option<Duration>,
    /// Do not resume the lock after a restart of the agent; for the agent's own handlers
    #[arg(long, hide = true, requires = "name", conflicts_with = "lease")]
    end_with_agent: bool,
    /// The command, and its arguments
    #[arg(last = true, requires = "name")]
    command: Vec<OsString>,
    #[command(flatten)]
    client: Client,
}

/// Parses a duration with units, or a number of seconds as flock(1) takes it.
fn parse_timeout(text: &str) -> Result<Duration> {
    let (number, per_second) = match text.strip_suffix("ms") {
        Some(number) => (number, 1000.0),
        None => (text.strip_suffix('s').unwrap_or(text), 1.0),
    };
    match number.parse::<f64>() {
        Ok(number) => Duration::try_from_secs_f64(number / per_second)
            .ok()
            .context("expected a duration such as 30s, 5m or 0.5"),
        Err(_) => duration::parse(text),
    }
}

impl LockCommand {
    /// Runs the user's command while holding the distributed lock, and returns the exit code.
    /// Returns `None` if no lock name was given; the caller then lists the locks instead.
    ///
    /// This handles signals itself, and must be called on the only thread of the process.
    pub(crate) fn run(&self, format: Format) -> Option<ExitCode> {
        let name = self.name.as_deref()?;
        Some(self.run_locked(name, format).unwrap_or_else(|error| {
            complain(&error);
            ExitCode::FAILURE
        }))
    }

    fn run_locked(&self, name: &str, format: Format) -> Result<ExitCode> {
        if self.command.is_empty() {
            bail!(Code::Invalid.with(format!(
                "missing the command to run under the lock: spinglass lock {name} -- COMMAND"
            )));
        }
        match acquire::acquire(name, self, format)? {
            Acquired::Held(grant) => parent::run(&self.command, &grant, format),
            Acquired::Busy => {
                let message = format!("somebody else holds {name:?}");
                ensure!(format == Format::Text, Code::Conflict.with(message));
                format.say(&message);
                Ok(ExitCode::FAILURE)
            }
            Acquired::WasDone => {
                format.say("another machine has done it");
                Ok(ExitCode::SUCCESS)
            }
        }
    }
}

/// Lists the locks that are held.
///
/// # Errors
/// No agent runs, or the store is unavailable.
pub(crate) async fn locks(options: &LockCommand, format: Format) -> Result<Verdict> {
    let answer = options.client.call(&Request::Store(StoreRequest::Locks)).await?;
    let Answer::Locks(locks) = answer else { return Err(unexpected()) };
    let name = options.client.names(&locks.iter().map(|it| &*it.holder).collect::<Vec<_>>()).await;
    format.print(&locks, |locks| {
        let row = |it: &LockInfo| {
            let (fence, waiting) = (it.fence.to_string(), it.waiting.to_string());
            vec![it.name.clone(), it.holder.clone(), fence, waiting, name(&it.holder)]
        };
        let rows: Vec<Vec<String>> = locks.iter().map(row).collect();
        crate::output::table(&["lock", "agent", "fence", "waiting", "machine"], &rows)
    })?;
    Ok(Verdict::Good)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_timeouts_parse_with_units_or_as_plain_seconds() {
        let valid = [("0", 0), ("0s", 0), ("0.5", 500), ("250ms", 250), ("1m30s", 90_000)];
        for (text, milliseconds) in valid {
            assert_eq!(parse_timeout(text).unwrap(), Duration::from_millis(milliseconds), "{text}");
        }
        for text in ["", "s", "-1", "inf", "NaN", "1e400", "soon"] {
            assert!(parse_timeout(text).is_err(), "{text}");
        }
    }
}
