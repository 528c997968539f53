//! Requests and queue groups on a topic.

use spinglass_core::Draft;

use super::Group;
use crate::rpc::{JobCounts, Request, RequestAll, WorkerBuilder};
use spinglass_node::error::Closed;

impl Group {
    /// Builds a request to one of the workers that [serve](Self::serve) this topic; awaiting it
    /// sends it. Ordinary subscribers do not receive it.
    pub fn request(&self, message: impl Into<Draft>) -> Request {
        Request::new(self.dispatcher.shared(), self.topic.clone(), message.into())
    }

    /// Asks every member that serves this topic, and waits until all have answered or timed out.
    pub fn request_all(&self, message: impl Into<Draft>) -> RequestAll {
        self.request(message).into_all()
    }

    /// Returns a builder for a worker that answers [requests](Self::request) on this topic, which
    /// may be a pattern.
    pub fn serve(&self) -> WorkerBuilder {
        WorkerBuilder::new(self.dispatcher.shared(), self.topic.clone())
    }

    /// Joins a queue group on this topic, which may be a pattern. Each message on the topic goes to
    /// one worker of each queue group, as well as to all ordinary subscribers.
    pub fn subscribe_queue(&self, group: &str) -> WorkerBuilder {
        self.serve().queue_group(group)
    }

    /// Waits until all of this member's pending queue group messages, on any topic, have been
    /// accepted by workers or have failed. With a state file, those of groups without workers only
    /// have to be synced.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn flush_queues(&self) -> Result<(), Closed> {
        self.dispatcher.flush().await
    }

    /// Returns how many of the queue group jobs that this node published on this topic are done,
    /// failed or lost so far.
    #[must_use]
    pub fn job_counts(&self) -> JobCounts {
        self.dispatcher.job_counts(self.name())
    }

    /// Waits until all queue group jobs that this node has published on this topic so far have
    /// completed, or are on a failed list. Then returns [`job_counts`](Self::job_counts).
    ///
    /// # Errors
    /// The node is gone.
    pub async fn wait_for_jobs(&self) -> Result<JobCounts, Closed> {
        self.dispatcher.wait_for_jobs(self.name()).await
    }
}
