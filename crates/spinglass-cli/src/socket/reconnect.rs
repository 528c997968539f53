//! How commands wait for an agent that has stopped, or has not started yet.

use std::time::Duration;

use anyhow::{Result, bail};
use tokio::time::{Instant, sleep};

use crate::error::Code;
use crate::output::Format;

/// The interval between attempts to connect to the local agent's socket.
pub(crate) const RECONNECT_INTERVAL: Duration = Duration::from_millis(250);
/// How long a command that cannot work without the agent waits for it to restart.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(60);

/// The advice for a command that fails since its agent is away.
pub(crate) const WHILE_AWAY: &str = "start it again, or join without it by --group-key and \
                                     --seeds, or on this machine alone by --region /";

/// Tracks how long a command has been without its agent.
#[derive(Debug, Default)]
pub(crate) struct Outage {
    since: Option<Instant>,
}

impl Outage {
    /// Records that the agent is unreachable. Returns whether that is new, and should be reported.
    pub(crate) fn begin(&mut self) -> bool {
        let is_new = self.since.is_none();
        self.since.get_or_insert_with(Instant::now);
        is_new
    }

    /// Records that the agent has answered. Returns whether it was unreachable before.
    pub(crate) fn end(&mut self) -> bool {
        self.since.take().is_some()
    }

    pub(crate) const fn is_open(&self) -> bool {
        self.since.is_some()
    }

    /// Whether the agent is unreachable, and has been so for less than `limit`.
    pub(crate) fn is_shorter_than(&self, limit: Duration) -> bool {
        self.since.is_some_and(|since| since.elapsed() < limit)
    }

    /// Calls `connect` at intervals until it succeeds. The outage continues until the caller ends
    /// it, so an agent that accepts connections but never answers does not reset the timeout.
    ///
    /// # Errors
    /// The agent has been unreachable for a minute.
    pub(crate) async fn reconnect<T, Attempt: Future<Output = Result<T>>>(
        &mut self,
        format: Format,
        mut connect: impl FnMut() -> Attempt,
    ) -> Result<T> {
        loop {
            self.wait(format).await?;
            if let Ok(connection) = connect().await {
                return Ok(connection);
            }
        }
    }

    /// Waits until the next attempt to reach the agent is due, and reports a new outage.
    ///
    /// # Errors
    /// The agent has been unreachable for a minute.
    pub(crate) async fn wait(&mut self, format: Format) -> Result<()> {
        if self.begin() {
            format.say("the agent has ended: waiting for it to return");
        }
        if !self.is_shorter_than(RECONNECT_TIMEOUT) {
            let seconds = RECONNECT_TIMEOUT.as_secs();
            bail!(Code::Unavailable.with(format!("the agent has not returned within {seconds} s")));
        }
        sleep(RECONNECT_INTERVAL).await;
        Ok(())
    }
}
