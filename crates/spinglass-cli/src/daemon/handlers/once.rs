//! Handlers that one machine of all runs for each event. They run under `spinglass lock --once`,
//! which ends the command and its descendants before the lock passes on, also if the agent is
//! killed or frozen.
//!
//! Invariants: waiting for the lock does not count towards the command's time limit; a run that
//! was interrupted, as opposed to one that failed, is tried again.

use std::path::Path;
use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use spinglass::{Locked, Store};
use spinglass_agent::bookmark::{Bookmark, now_ms};
use spinglass_agent::child::Cleanup;
use tokio::process::Command;
use tokio::time::{Instant, sleep, timeout_at};

use super::{HandlerEvent, LOGGED_BYTES_MAX, Machine, Position, Positions, finish, spawn};

/// How long a `once` handler waits for its lock, which another machine's run or a missing quorum
/// may delay.
const LOCK_TIMEOUT: Duration = Duration::from_secs(600);
const RETRY_INTERVAL: Duration = Duration::from_secs(3);
/// The maximum number of times that this machine starts a `once` handler for one event when runs
/// are interrupted.
const STARTS_MAX: usize = 3;
/// The exit code that means the handler's command failed, as opposed to being interrupted.
/// `spinglass lock` itself never uses it.
const FAILED: i32 = 200;

/// Runs a handler's command under a fleet-wide lock, unless another machine has run it for this
/// event. Returns the exit status and the start of the output.
pub(super) async fn run(
    command: &str,
    batch: &[HandlerEvent],
    own: &Machine,
    socket: &Path,
) -> Result<(ExitStatus, String)> {
    let event = &batch.first().context("there is an event")?.id;
    let (deadline, mut starts) = (Instant::now() + LOCK_TIMEOUT, 0);
    loop {
        let mut lock = locked(command, event);
        lock.env("SPINGLASS_SOCKET", socket);
        let (mut lock, input) = spawn(lock, batch, own, Cleanup::Supervisor)?;
        let started = timeout_at(deadline, lock.read_byte()).await.with_context(|| {
            let minutes = LOCK_TIMEOUT.as_secs() / 60;
            format!("its lock was not granted in {minutes} minutes: see `spinglass doctor`")
        })?;
        let (status, output) = finish(lock, &input, LOGGED_BYTES_MAX).await?;
        if status.success() || status.code() == Some(FAILED) {
            ensure!(status.success(), "{output}");
            return Ok((status, output));
        }
        starts += usize::from(started.is_some());
        ensure!(starts < STARTS_MAX, "it was interrupted {starts} times ({status})");
        sleep(RETRY_INTERVAL).await;
    }
}

/// Moves the position under `key` to the present, if the store has forgotten its last run.
///
/// The store forgets runs in their order. So if it remembers that one, it remembers all that other
/// machines have done since, and the handler can resume without repeating any.
pub(super) async fn skip_forgotten_runs(
    command: &str,
    key: &str,
    positions: &Positions,
    store: &Store,
) {
    let Some(last_run) = positions.get(key).and_then(|it| it.last_run) else { return };
    let (name, bookmark) = (lock_name(command), Bookmark::new(now_ms()));
    let mut attempts = 0_u64;
    let locked = loop {
        match store.lock(&name, false, Some(&last_run)).await {
            Ok(locked) => break locked,
            Err(error) if attempts == 0 => {
                tracing::warn!("a handler waits for the store: {command}: {error}");
            }
            Err(_) => (),
        }
        attempts += 1;
        sleep(RETRY_INTERVAL).await;
    };
    if !matches!(locked, Locked::WasDone) {
        tracing::warn!(
            "a handler skips the messages from before this start, since the store no longer knows \
             which have run: {command}"
        );
        positions.set(key.into(), Position { bookmark, last_run: None }).await;
    }
}

fn lock_name(command: &str) -> String {
    format!("on/{}", blake3::hash(command.as_bytes()).to_hex())
}

/// Builds the `spinglass lock --once` invocation that wraps `command`. It prints an empty line when
/// `command` starts.
fn locked(command: &str, event: &str) -> Command {
    let name = lock_name(command);
    let script = format!(
        r#"echo; sh -c "$0" || {{ code=$?; trap '' PIPE; echo "exit code $code"; exit {FAILED}; }}"#
    );
    // This is the agent's own program, even after an upgrade has replaced the file.
    let mut lock = Command::new("/proc/self/exe");
    lock.arg0("spinglass");
    // Nothing would enforce the timeout of a handler that outlived its agent.
    lock.args([
        "lock",
        &name,
        "--end-with-agent",
        "--once",
        event,
        "--",
        "sh",
        "-c",
        &script,
        command,
    ]);
    lock
}
