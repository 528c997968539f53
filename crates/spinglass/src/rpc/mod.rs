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
mod backfill;
mod channel;
mod client;
mod completion;
mod directory;
mod discovery;
mod dispatch;
mod durable;
mod endpoint;
mod error;
pub(crate) mod failed;
mod jobs;
pub(crate) mod overview;
mod queueing;
pub(crate) mod report;
mod request;
mod server;
mod service;
#[cfg(test)]
mod simulation;
mod stopping;
mod wire;
mod worker;

use std::pin::Pin;
use std::time::Duration;

pub use self::completion::JobCounts;
pub(crate) use self::completion::Tracker;
pub(crate) use self::directory::QueuePolicy;
pub(crate) use self::dispatch::{Dispatcher, Outgoing, Way, dispatch};
pub(crate) use self::durable::start_dispatchers;
pub use self::error::RpcError;
pub use self::request::{Replies, Reply, Request, RequestAll, Responder};
pub(crate) use self::service::{Service, Shared, start};
pub use self::wire::reencode;
pub use self::worker::{Job, Worker, WorkerBuilder};

/// The default timeout of a request on a local network. Five round trips of the longest path are
/// added to it.
pub const TIMEOUT_DEFAULT: Duration = Duration::from_secs(2);
/// The cap on a request's default timeout after the allowance for round trips is added.
pub const TIMEOUT_DEFAULT_MAX: Duration = Duration::from_secs(10);
/// The longest timeout of a request.
pub const TIMEOUT_MAX: Duration = Duration::from_secs(24 * 3600);
/// The default limit on the jobs that a worker holds, running or queued.
pub const CAPACITY_DEFAULT: usize = 256;
/// The highest configurable limit on the jobs that a worker holds, running or queued.
pub const CAPACITY_MAX: usize = 4096;
/// The highest configurable number of times that a queue group job is redelivered after its worker
/// is lost.
pub const REPEATS_MAX: u32 = 100;
/// The default of [`WorkerBuilder::repeats`] in a durable queue group.
pub const DURABLE_REPEATS: u32 = 5;
/// The highest configurable number of times that a failed job is tried again.
pub const RETRIES_MAX: u32 = 100;
/// The maximum number of distinct (topic, queue group) pairs that one member's workers may serve.
pub const SERVED_MAX: usize = 24;
/// The maximum length in bytes of a request's topic name, and of a queue group's name.
const NAME_BYTES_MAX: usize = 255;
const REASON_BYTES_MAX: usize = 1024;

type Pending<T> = Pin<Box<dyn Future<Output = Result<T, RpcError>> + Send>>;

/// A node's counters of requests and queue group jobs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RpcStats {
    /// The number of requests that this node has made. A request to all members counts once per
    /// member.
    pub requests: u64,
    /// The number of this node's requests that ended without a reply.
    pub requests_failed: u64,
    /// The number of messages published to queue groups, counted once per group.
    pub queued: u64,
    /// The number of queue group messages with no known outcome that are on no failed list.
    pub queued_lost: u64,
    /// The number of jobs reassigned for another attempt because their worker stopped or became
    /// unresponsive.
    pub failovers: u64,
    /// The number of jobs that this node's workers have accepted.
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
