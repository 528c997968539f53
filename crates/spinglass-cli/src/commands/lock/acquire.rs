//! Asks the agent for a lock. No signal is handled yet: one that ends the process closes the
//! connection, which withdraws the request.

use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use spinglass_agent::kv::TIMEOUT;

use super::LockCommand;
use super::channel::{Channel, Received};
use crate::error::Code;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, LockOptions, Request};

/// The extra time that the CLI waits beyond the agent's lock timeout, so that the agent can report
/// why it failed.
const MARGIN: Duration = Duration::from_secs(1);

/// The outcome of a request for a lock.
#[derive(Debug)]
pub(super) enum Acquired {
    Held(Grant),
    Busy,
    WasDone,
}

/// A lock that is held as long as the connection is open.
#[derive(Debug)]
pub(super) struct Grant {
    pub(super) connection: UnixStream,
    pub(super) fence: u64,
    /// Whether the agent reports the time left of the lease. Older agents do not.
    pub(super) has_lease: bool,
}

pub(super) fn acquire(name: &str, options: &LockCommand) -> Result<Acquired> {
    // As with flock(1), a timeout of zero means not to wait for another holder.
    let waits = !options.tries && options.timeout != Some(Duration::ZERO);
    let timeout = options.timeout.filter(|timeout| !timeout.is_zero());
    let timeout = timeout.or_else(|| (!waits).then_some(TIMEOUT));
    let deadline = timeout.and_then(|it| Instant::now().checked_add(it.saturating_add(MARGIN)));
    let request = Request::Lock(LockOptions {
        name: name.into(),
        waits,
        once: options.once.clone(),
        lease: true,
        timeout_ms: timeout.and_then(|timeout| timeout.as_millis().try_into().ok()),
    });
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let connection =
        runtime.block_on(options.client.open_stream(&request))?.into_inner().into_std()?;
    connection.set_nonblocking(false)?;
    let mut agent = Channel::new(connection.try_clone()?);
    let answer = loop {
        let left = deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
        match agent.receive(left) {
            Received::Message(answer) => break answer,
            Received::Nothing if left == Some(Duration::ZERO) => {
                bail!(Code::Unavailable.with(format!("timed out waiting for the lock {name:?}")))
            }
            Received::Nothing => (),
            Received::Closed => {
                bail!(Code::Unavailable.with(
                    "the agent has ended, so the command was not run: try again once it is back"
                ))
            }
        }
    };
    match answer {
        Answer::Leased(fence) => Ok(Acquired::Held(Grant { connection, fence, has_lease: true })),
        Answer::Locked(fence) => Ok(Acquired::Held(Grant { connection, fence, has_lease: false })),
        Answer::Busy => Ok(Acquired::Busy),
        Answer::WasDone => Ok(Acquired::WasDone),
        Answer::Error(error) => bail!(error),
        Answer::Failure(failure) => bail!(failure),
        _ => Err(unexpected()),
    }
}
