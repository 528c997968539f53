//! Ends the process on request: on Ctrl-C, on a supervisor's SIGTERM, or when its terminal is gone.

use std::convert::Infallible;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use tokio::signal::unix::{SignalKind, signal};

/// Exit code of an interrupted command, by the shells' custom: 128 and the signal's number.
pub const INTERRUPTED: u8 = 130;
/// How long an agent may take to stop: less than the 45 s that the systemd unit and the Helm chart
/// allow.
pub const STOP_TIMEOUT: Duration = Duration::from_secs(40);
/// How long the agent's thread may be unresponsive during shutdown before the watchdog exits the
/// process.
const HANG_TIMEOUT: Duration = Duration::from_secs(8);

/// Set while the agent's thread is working through its shutdown.
static IS_STOPPING: AtomicBool = AtomicBool::new(false);

/// Waits for SIGINT or SIGTERM, or also for SIGHUP if `or_hang_up` is set.
pub async fn interruption(or_hang_up: bool) -> io::Result<()> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hang_up = signal(SignalKind::hangup())?;
    tokio::select! {
        _ = interrupt.recv() => (),
        _ = terminate.recv() => (),
        _ = hang_up.recv(), if or_hang_up => (),
    }
    Ok(())
}

/// Sends heartbeats to the shutdown watchdog started by `insist`, for as long as this future is
/// polled.
pub async fn keep_postponing() -> Infallible {
    loop {
        IS_STOPPING.store(true, Ordering::Relaxed);
        tokio::time::sleep(HANG_TIMEOUT / 8).await;
    }
}

/// Starts a watchdog thread that forces the process to exit after a termination signal, if the
/// agent's thread hangs or [`STOP_TIMEOUT`] elapses.
///
/// # Errors
/// No thread can be started.
pub(crate) fn insist(or_hang_up: bool) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let insist = move || {
        if runtime.block_on(interruption(or_hang_up)).is_ok() {
            for _ in 0..STOP_TIMEOUT.as_secs() / HANG_TIMEOUT.as_secs() {
                thread::sleep(HANG_TIMEOUT);
                if !IS_STOPPING.swap(false, Ordering::Relaxed) {
                    break;
                }
            }
            // No log line here: the process may hang because its log's reader does not read.
            std::process::exit(INTERRUPTED.into());
        }
    };
    thread::Builder::new().name("ending".into()).stack_size(64 << 10).spawn(insist).map(drop)
}
