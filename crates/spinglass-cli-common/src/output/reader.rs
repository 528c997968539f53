//! Notices that the reader of standard output has ended, without writing to it.
//!
//! A command that waits for its next line would otherwise keep `COMMAND | head -n 1` from ending.

use std::future::pending;
use std::io::{self, ErrorKind, IsTerminal as _};
use std::os::fd::AsFd as _;

use anyhow::Result;
use tokio::io::Interest;
use tokio::net::unix::pipe::Sender;

use super::Unread;

/// Runs `work`, but drops it once standard output has no reader.
///
/// # Errors
/// Those of `work`, or `Unread`.
pub async fn while_read<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        biased;
        result = work => result,
        () = reader_gone() => Err(Unread.into()),
    }
}

/// Waits until standard output is a pipe or a socket that its reader has closed.
pub async fn reader_gone() {
    // A terminal's end comes as SIGHUP. A file cannot be polled, and has no reader that could end.
    if io::stdout().is_terminal() || wait_for_close().await.is_err() {
        pending::<()>().await;
    }
}

async fn wait_for_close() -> io::Result<()> {
    // The checked constructor would make writes non-blocking, also for other processes.
    let out = Sender::from_owned_fd_unchecked(io::stdout().as_fd().try_clone_to_owned()?)?;
    while !out.ready(Interest::WRITABLE).await?.is_write_closed() {
        // This clears the readiness, so that the loop sleeps until it changes.
        let _ = out.try_io(|| Err::<(), _>(ErrorKind::WouldBlock.into()));
    }
    Ok(())
}
