//! The orderly end of a node's workers and of the jobs that it has published.

use std::time::Duration;

use super::service::{Service, State};

/// How long a publisher that is shutting down keeps reassigning queued jobs to idle workers. It
/// then has `DETACH_TIME` to permit workers to start the remaining jobs on their own.
const BALANCE_TIME: Duration = Duration::from_millis(250);
const DETACH_TIME: Duration = Duration::from_secs(2);

impl State {
    /// Bytes of published messages that are on their way to a worker.
    pub(super) fn unaccepted_bytes(&self) -> usize {
        let counts_unrouted = self.discovery.has_far_queues || !self.is_starting;
        self.jobs.unread_bytes(counts_unrouted) + self.endpoint.client.unaccepted_bytes()
    }
}

impl Service {
    /// Bytes of published messages that neither a worker nor the disk has, once the node stops.
    pub(crate) fn unsaved_bytes(&self) -> usize {
        let state = self.lock();
        match state.jobs.is_durable() {
            true => state.jobs.unwritten_bytes(),
            false => state.unaccepted_bytes(),
        }
    }

    /// Stops this node's workers from taking jobs, and waits up to `limit` for running jobs to
    /// finish and for outgoing jobs to be accepted. Saves the rest if it can, and returns the
    /// unused time.
    pub(crate) async fn drain(&self, limit: Duration) -> Duration {
        let (started, is_durable) = self.change(|state, now| {
            let server = &mut state.endpoint.server;
            for id in server.worker_ids() {
                server.return_jobs(id, now);
            }
            // No later process could find more groups for its messages.
            state.is_starting &= state.jobs.is_durable();
            (now, state.jobs.is_durable())
        });
        let left = || limit.saturating_sub(self.clock.monotonic().since(started));
        let is_accepted =
            |state: &State| state.endpoint.server.is_flushed() && state.unaccepted_bytes() == 0;
        let is_over = |state: &State| is_accepted(state) && !state.endpoint.client.owes_permits();
        // Until they are detached, jobs can still move from busy workers to idle ones.
        let reserve = DETACH_TIME.min(limit / 2);
        self.wait_until(is_accepted, left().saturating_sub(reserve)).await;
        self.wait_until(is_over, left().saturating_sub(reserve).min(BALANCE_TIME)).await;
        self.change(|state, now| {
            if is_durable {
                // Afterwards, it is not known which jobs a worker has begun.
                state.jobs.withdraw_backlog(&mut state.endpoint.client, now);
            }
            state.endpoint.client.detach_all(now);
        });
        if is_durable {
            let is_detached = |state: &State| {
                state.endpoint.server.is_flushed() && !state.endpoint.client.owes_permits()
            };
            self.wait_until(is_detached, left()).await;
            self.change(|state, now| state.jobs.close(&mut state.endpoint.client, now));
            if let Err(error) = self.confirm().await {
                tracing::warn!(error, "waiting jobs cannot be saved");
            }
        } else {
            self.wait_until(is_over, left()).await;
            self.change(|state, _| state.endpoint.client.count_stranded_as_lost());
            let bytes = self.unsaved_bytes();
            let failed = self.lock().jobs.failed_count();
            if bytes > 0 || failed > 0 {
                tracing::warn!(bytes, failed, "waiting and failed jobs end with this process");
            }
        }
        left()
    }
}
