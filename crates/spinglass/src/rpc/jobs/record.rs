//! The records in the files of queue groups. `docs/internals/jobs.md` has the format.

use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spinglass_core::table::Row;
use spinglass_node::storage::records;

use crate::Draft;
use crate::rpc::client::Progress;

pub(super) const FIRST_LINE: &[u8] = b"spinglass queue 1\n";
/// About the memory that a job takes beside its content.
const OVERHEAD_BYTES: usize = 160;

/// A published message for one queue group, or for those that are not known yet.
#[derive(Debug, Clone, Default, PartialEq)]
pub(in crate::rpc) struct StoredJob {
    /// Its place in its queue.
    pub(in crate::rpc) sequence: u64,
    pub(in crate::rpc) id: u64,
    /// When it was published or last retried.
    pub(in crate::rpc) queued_ms: u64,
    pub(in crate::rpc) topic: Arc<str>,
    pub(in crate::rpc) again: bool,
    /// The id of the tracker that counts its outcome, or 0.
    pub(in crate::rpc) tracker: u64,
    pub(in crate::rpc) routing: Option<Routing>,
    pub(in crate::rpc) content: Draft,
}

/// The queue groups that a message must still reach once they are known.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::rpc) enum Routing {
    All,
    Transient,
    /// The persistent groups, except these, which have it.
    PersistentExcept(Vec<u32>),
}

/// Why and when a job went to the failed list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::rpc) struct Failure {
    pub(in crate::rpc) attempts: u32,
    pub(in crate::rpc) reason: String,
    pub(in crate::rpc) failed_ms: u64,
}

/// The state of a queue. The last one in its log counts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::rpc) struct Checkpoint {
    pub(super) next: u64,
    /// The jobs before this one have ended, unless they are `open`.
    pub(super) cursor: u64,
    pub(super) open: Vec<(u64, Progress)>,
    /// No job from this one on is offered until a later checkpoint is synced.
    pub(super) barrier: Option<u64>,
    /// A process that crashed may have offered the jobs before this one.
    pub(super) marked_until: u64,
    /// The segments that have unfinished jobs, so that the loss of a whole file shows.
    pub(super) segments: Vec<u64>,
    /// The checksum of the last file of 0.1.4 whose jobs this queue has taken.
    pub(super) import: Option<u32>,
}

#[derive(Debug, Clone, PartialEq)]
pub(in crate::rpc) enum Record {
    Job(StoredJob),
    Checkpoint(Checkpoint),
    Failed(StoredJob, Failure),
}

/// The start of a record. A job's headers and payload follow it.
#[derive(Serialize, Deserialize)]
enum Head<'a> {
    Job(#[serde(borrow)] JobHead<'a>),
    Checkpoint(Checkpoint),
    Failed(JobHead<'a>, Failure),
}

#[derive(Serialize, Deserialize)]
struct JobHead<'a> {
    sequence: u64,
    id: u64,
    queued_ms: u64,
    topic: &'a str,
    again: bool,
    tracker: u64,
    routing: Option<Routing>,
}

impl StoredJob {
    pub(super) fn memory(&self) -> usize {
        self.content.bytes() + OVERHEAD_BYTES
    }

    fn head(&self) -> JobHead<'_> {
        let Self { sequence, id, queued_ms, again, tracker, .. } = *self;
        let (topic, routing) = (&*self.topic, self.routing.clone());
        JobHead { sequence, id, queued_ms, topic, again, tracker, routing }
    }

    fn parse(head: JobHead<'_>, body: &Bytes, mut rest: &[u8]) -> Option<Self> {
        let JobHead { sequence, id, queued_ms, topic, again, tracker, routing } = head;
        let headers = Row::decode(&mut rest).ok()?;
        let (topic, content) = (topic.into(), Draft { headers, payload: body.slice_ref(rest) });
        Some(Self { sequence, id, queued_ms, topic, again, tracker, routing, content })
    }
}

impl Record {
    /// Returns the body in two parts, so that the payload is not copied.
    pub(in crate::rpc) fn encode(&self) -> (Vec<u8>, &[u8]) {
        let (head, job) = match self {
            Self::Job(job) => (Head::Job(job.head()), Some(job)),
            Self::Checkpoint(checkpoint) => (Head::Checkpoint(checkpoint.clone()), None),
            Self::Failed(job, failure) => (Head::Failed(job.head(), failure.clone()), Some(job)),
        };
        let mut start = to_bytes(&head);
        let Some(job) = job else { return (start, &[]) };
        job.content.headers.encode(&mut start);
        (start, &job.content.payload)
    }

    pub(super) fn push(&self, out: &mut Vec<u8>) {
        let (start, payload) = self.encode();
        records::push(out, &[&start, payload]);
    }

    pub(in crate::rpc) fn parse(body: &Bytes) -> Option<Self> {
        let (head, rest) = postcard::take_from_bytes(body).ok()?;
        Some(match head {
            Head::Job(head) => Self::Job(StoredJob::parse(head, body, rest)?),
            Head::Checkpoint(checkpoint) => Self::Checkpoint(checkpoint),
            Head::Failed(head, failure) => {
                Self::Failed(StoredJob::parse(head, body, rest)?, failure)
            }
        })
    }
}

pub(in crate::rpc) fn to_bytes(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("memory takes every value")
}

/// Returns a whole file with one record.
pub(super) fn file_of(parts: &[&[u8]]) -> Vec<u8> {
    let mut file = FIRST_LINE.to_vec();
    records::push(&mut file, parts);
    records::finish_file(&mut file, FIRST_LINE.len());
    file
}

/// Returns the record of a file that has one.
pub(super) fn record_of(file: &Bytes) -> Option<Bytes> {
    let found = records::prefix(file.strip_prefix(FIRST_LINE)?, FIRST_LINE.len() as u64);
    let body = found.records.first()?;
    Some(file.slice(FIRST_LINE.len()..).slice(body.clone()))
}
