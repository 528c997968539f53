//! `spinglass send --wait`: the outcome of the messages in queue groups.

use anyhow::{Result, bail, ensure};

use crate::error::Code;
use crate::socket::client::{Client, next};
use crate::socket::protocol::{Answer, Request};
use crate::socket::requests::Jobs;

/// Asks the agent how many queue-group jobs for its messages on `topic` are done, failed or lost.
/// With `waits`, it answers once none is pending.
pub(super) async fn count(client: &Client, topic: &str, waits: bool) -> Result<Jobs> {
    let mut answers = client.open_stream(&Request::Jobs { topic: topic.into(), waits }).await?;
    match next(&mut answers).await? {
        Some(Answer::Jobs(jobs)) => Ok(jobs),
        Some(_) => bail!(Code::Unsupported.with("the agent's release has no --wait: upgrade it")),
        None => bail!(Code::Unavailable.with("the agent stopped before all jobs were done")),
    }
}

impl Jobs {
    pub(super) const fn add_difference(&mut self, before: Self, after: Self) {
        self.done += after.done.saturating_sub(before.done);
        self.failed += after.failed.saturating_sub(before.failed);
        self.lost += after.lost.saturating_sub(before.lost);
    }

    /// Fails if any queue-group job has failed or was lost, or if fewer jobs are done than
    /// `messages` were sent.
    pub(super) fn check(self, messages: u64) -> Result<()> {
        let Self { done, failed, lost } = self;
        ensure!(
            failed + lost == 0,
            Code::Incomplete.with(format!(
                "{done} jobs are done, {failed} have failed, and {lost} are lost with their \
                 workers or groups: `spinglass queues failed` has them"
            ))
        );
        ensure!(
            done >= messages,
            Code::Incomplete.with(format!(
                "only {done} of {messages} messages are known to be done: start a worker with \
                 --queue first; durable groups do not count. An agent that has restarted resumes \
                 its jobs: see `spinglass queues` before you send them again"
            ))
        );
        Ok(())
    }
}
