//! The socket's messages for requests and workers.
//!
//! A worker's connection begins with an [`Offer`]. The agent answers `Begun`, then sends jobs, and
//! `Done` after the last one. The command sends [`Report`]s, and closes the connection at the end.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::rpc::JobCounts;

use super::protocol::{Hex, Wire};

/// A request-reply call to one worker of a topic, or to all of them.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Call {
    pub(crate) topic: String,
    pub(crate) headers: Vec<(String, Wire)>,
    pub(crate) payload: Hex,
    pub(crate) timeout: Duration,
    /// Whether the user gave no timeout, so that the agent may choose one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_default_timeout: bool,
    pub(crate) retry: bool,
    pub(crate) all: bool,
}

/// A worker's registration: the topic and optional queue group from which it takes jobs, and its
/// capacity.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Offer {
    pub(crate) topic: String,
    pub(crate) queue: Option<String>,
    /// Whether the queue group stands on a journal.
    #[serde(default)]
    pub(crate) is_durable: bool,
    /// The number of jobs that the worker runs concurrently. Only those count as begun. Workers
    /// outlive the upgrade of their agent, and those of 0.1.4 use the other name. An agent of 0.1.4
    /// refuses this one, instead of ignoring terms that it lacks.
    #[serde(alias = "capacity")]
    pub(crate) concurrency: usize,
    /// The number of further jobs that the agent holds for the worker.
    #[serde(default)]
    pub(crate) prefetch: usize,
    pub(crate) repeats: Option<u32>,
    #[serde(default)]
    pub(crate) retries: u32,
    pub(crate) deadline: Option<Duration>,
}

/// The numbers of a member's queue group messages on one topic that were completed, failed or lost.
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

/// A job (a request or a queue group message) that the agent passes to a CLI worker.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct JobInfo {
    /// A number, unique on this connection, that the worker quotes when it reports the job's
    /// outcome.
    pub(crate) ticket: u64,
    pub(crate) topic: String,
    pub(crate) sender: String,
    pub(crate) id: u64,
    pub(crate) again: bool,
    /// The time until the deadline of the request or the attempt, if there is one.
    pub(crate) time_left: Option<Duration>,
    pub(crate) headers: Map<String, Json>,
    /// This must come last, since the agent writes it in parts.
    pub(crate) payload: Hex,
}

/// A message from a worker to its agent: a job's outcome, or a request to send no more jobs.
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

/// How a worker finished a job: with a reply, with an error, or by abandoning it.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    Reply(Hex),
    Failed(String),
    Abandoned,
    /// The worker has not touched it.
    Returned,
}
