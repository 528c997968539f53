//! The reasons why a request or a worker fails.

use super::Responder;
use crate::TooLarge;

/// The reason why a request has no reply, or why a worker cannot start.
///
/// After `Timeout`, `WorkerLost`, `Failed` and `Closed`, the request may have run. After the
/// others, it has not.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RpcError {
    /// No known member serves the topic.
    #[error("no reachable worker serves this topic: start one, or check the topic's name")]
    NoResponders,
    /// No reply has arrived in time.
    #[error("no reply arrived within the timeout; the request may have run")]
    Timeout,
    /// The request timed out because all workers stayed at capacity.
    #[error("all workers were busy until the timeout: add workers, or allow more time")]
    Busy,
    /// The worker has stopped or restarted, or was unreachable for 30 s.
    #[error("the worker stopped before it replied; the request may have run")]
    WorkerLost,
    /// The worker has reported a failure.
    #[error("the worker {:?} failed: {reason:?}", worker.name)]
    Failed {
        /// The member that runs the worker that reported the failure.
        worker: Responder,
        /// The error message that the worker supplied.
        reason: String,
    },
    /// The access rules do not grant the named permission, such as publishing on the request's
    /// topic.
    #[error("the rules do not grant {0:?}: add it to this member's rule")]
    Denied(String),
    /// The request's payload or headers exceed the size limit.
    #[error(transparent)]
    TooLarge(#[from] TooLarge),
    /// This node has reached its limit on outstanding requests.
    #[error("too many requests are open at this member: wait for replies first")]
    Overloaded,
    /// An argument of a request or worker is invalid, or exceeds a limit.
    #[error("{0}")]
    Invalid(String),
    /// The journal of a durable queue group cannot be used.
    #[error(transparent)]
    Journal(#[from] spinglass_journal::JournalError),
    /// The node was closed or dropped.
    #[error("this member has left the group")]
    Closed,
}
