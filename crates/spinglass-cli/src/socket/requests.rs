//! The socket's messages for requests and workers.
//!
//! A worker's connection begins with an [`Offer`]. The agent answers `Begun`, then sends jobs, and
//! `Done` after the last one. The command sends [`Report`]s, and closes the connection at the end.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::rpc::JobCounts;

use super::protocol::{Hex, Wire};

/// A request to one worker, or to all.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Call {
    pub(crate) topic: String,
    pub(crate) headers: Vec<(String, Wire)>,
    pub(crate) payload: Hex,
    pub(crate) timeout: Duration,
    /// Whether the user gave no timeout. Released agents then wait for `timeout`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_default_timeout: bool,
    pub(crate) retry: bool,
    pub(crate) all: bool,
}

/// The jobs that a command wants.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Offer {
    pub(crate) topic: String,
    pub(crate) queue: Option<String>,
    /// The number of jobs that the worker runs concurrently.
    pub(crate) capacity: usize,
    #[serde(default)]
    pub(crate) repeats: u32,
}

/// How a member's messages on a topic have ended in queue groups.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Jobs {
    pub(crate) done: u64,
    pub(crate) failed: u64,
    pub(crate) lost: u64,
}

impl From<JobCounts> for Jobs {
    fn from(JobCounts { done, failed, lost, .. }: JobCounts) -> Self {
        Self { done, failed, lost }
    }
}

/// A job for a command.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct JobInfo {
    /// Identifies this attempt on the connection.
    pub(crate) ticket: u64,
    pub(crate) topic: String,
    pub(crate) sender: String,
    pub(crate) id: u64,
    pub(crate) again: bool,
    /// The time until the request's deadline; `None` for a queue group's message.
    pub(crate) time_left: Option<Duration>,
    pub(crate) headers: Map<String, Json>,
    pub(crate) payload: Hex,
}

/// A line from a worker to its agent.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Report {
    Ended {
        ticket: u64,
        outcome: Outcome,
    },
    /// Accept no further jobs.
    Withdraw,
}

/// The end of a job.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    Reply(Hex),
    Failed(String),
    Abandoned,
}
