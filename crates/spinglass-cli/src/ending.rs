//! Ends the process on request: on Ctrl-C, on a supervisor's SIGTERM, or when its terminal is gone.

use std::convert::Infallible;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use tokio::signal::unix::{SignalKind, signal};

/// Exit code of an interrupted command, by the shells' custom: 128 and the signal's number.
pub(crate) const INTERRUPTED: u8 = 130;
/// How long an agent may take to stop: less than the 45 s that the unit and the chart allow.
pub(crate) const STOP_TIMEOUT: Duration = Duration::from_secs(40);
/// How long a stopping agent's thread may hang.
const HANG_TIMEOUT: Duration = Duration::from_secs(8);

/// Set while the agent's thread is working through its shutdown.
static IS_STOPPING: AtomicBool = AtomicBool::new(false);

/// Returns when the process is asked to end.
pub(crate) async fn interruption(or_hang_up: bool) -> io::Result<()> {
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

/// Shows the thread of [`insist`] that this one does not hang, for as long as it is polled.
pub(crate) async fn keep_postponing() -> Infallible {
    loop {
        IS_STOPPING.store(true, Ordering::Relaxed);
        tokio::time::sleep(HANG_TIMEOUT / 8).await;
    }
}

/// Starts a thread that ends the process after the request to end, whatever other threads still
/// compute or wait for: once the agent's thread hangs, and after [`STOP_TIMEOUT`] at the latest.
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
