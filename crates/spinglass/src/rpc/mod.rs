//! Request/reply and queue groups: the sender chooses one worker, and sends to it directly.
//!
//! ```no_run
//! # async fn example(node: spinglass::Node) -> Result<(), Box<dyn std::error::Error>> {
//! let mut worker = node.topic("upper").serve().await?;
//! tokio::spawn(async move {
//!     while let Some(job) = worker.next().await {
//!         let upper = job.payload.to_ascii_uppercase();
//!         job.reply(upper).expect("no larger than the request");
//!     }
//! });
//! let reply = node.topic("upper").request("hello").await?;
//! assert_eq!(reply.payload, "HELLO");
//! # Ok(())
//! # }
//! ```
//!
//! A job can run twice, but all attempts after one that may have run are marked [`Job::again`].

mod announcement;
mod channel;
mod client;
mod completion;
mod directory;
mod discovery;
mod endpoint;
mod error;
mod queueing;
mod request;
mod server;
mod service;
#[cfg(test)]
mod simulation;
mod wire;
mod worker;

use std::pin::Pin;
use std::time::Duration;

pub use self::completion::JobCounts;
pub(crate) use self::directory::QueuePolicy;
pub use self::error::RpcError;
pub use self::request::{Replies, Reply, Request, RequestAll, Responder};
pub(crate) use self::service::{RpcLayer, Service};
pub use self::wire::reencode;
pub use self::worker::{Job, Worker, WorkerBuilder};

/// The default timeout of a request on a local network. Five round trips of the longest path are
/// added to it.
pub const TIMEOUT_DEFAULT: Duration = Duration::from_secs(2);
/// The longest default timeout.
pub const TIMEOUT_DEFAULT_MAX: Duration = Duration::from_secs(10);
/// The longest timeout of a request.
pub const TIMEOUT_MAX: Duration = Duration::from_secs(24 * 3600);
/// The default number of jobs that a worker holds.
pub const CAPACITY_DEFAULT: usize = 256;
/// The largest capacity of a worker.
pub const CAPACITY_MAX: usize = 4096;
/// The most repeats that a queue group can allow for one job.
pub const REPEATS_MAX: u32 = 100;
/// Distinct pairs of topic and group that the workers of one member may have.
pub const SERVED_MAX: usize = 24;
/// Bytes of a topic, and of a queue group's name.
const NAME_BYTES_MAX: usize = 255;
const REASON_BYTES_MAX: usize = 1024;

type Pending<T> = Pin<Box<dyn Future<Output = Result<T, RpcError>> + Send>>;

/// Counters of one node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RpcStats {
    /// Requests made. One to all members counts once for each.
    pub requests: u64,
    /// Requests that have ended without a reply.
    pub requests_failed: u64,
    /// Published messages, once for each of their queue groups.
    pub queued: u64,
    /// Queued messages that no worker is known to have finished or failed.
    pub queued_lost: u64,
    /// Jobs that were taken from a silent or stopped worker, for another attempt.
    pub failovers: u64,
    /// Jobs that this node's workers have accepted.
    pub jobs_accepted: u64,
}

fn check_topic(name: &str) -> Result<(), RpcError> {
    if (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.starts_with('&') {
        return Ok(());
    }
    Err(RpcError::Invalid(format!(
        "the topic must have 1 to {NAME_BYTES_MAX} bytes, and not begin with &"
    )))
}
