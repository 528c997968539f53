//! Replies, workers and jobs.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, Mutex, Weak};

use pyo3::prelude::*;
use spinglass::rpc::{self, Replies, Reply, Responder};

use crate::call::{Call, Output};
use crate::error::{Closed, Failure, Result, TooLarge};
use crate::runtime::{Runtime, Tied, locked};
use crate::stream::SharedSource;
use crate::value::{Content, Fields, Payload};

fn responder_fields(worker: &Responder) -> (String, String) {
    (worker.id.to_string(), worker.name.to_string())
}

pub(crate) fn reply_fields(reply: Reply) -> (Payload, Fields, (String, String)) {
    (Payload(reply.payload), Fields(reply.headers), responder_fields(&reply.worker))
}

/// Converts the result of a request to all workers into a Python tuple: the replies, the workers
/// that gave none with their exceptions, and whether every worker was asked.
pub(crate) fn replies_fields(all: Replies) -> impl Output {
    let failure = |(worker, error)| (responder_fields(&worker), PyErr::from(Failure::from(error)));
    let missing: Vec<_> = all.missing.into_iter().map(failure).collect();
    (all.replies.into_iter().map(reply_fields).collect::<Vec<_>>(), missing, !all.is_partial)
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Worker {
    jobs: SharedSource<Arc<Mutex<rpc::Worker>>>,
    /// A second handle to the worker, so that it can be drained while a reader of `jobs` is
    /// waiting.
    control: Tied<Weak<Mutex<rpc::Worker>>>,
}

impl Worker {
    pub(crate) fn new(runtime: &Arc<Runtime>, worker: rpc::Worker) -> Self {
        let worker = Arc::new(Mutex::new(worker));
        let control = runtime.tie(Arc::downgrade(&worker));
        Self { jobs: SharedSource::new(runtime, worker), control }
    }
}

#[pymethods]
impl Worker {
    fn next(&self) -> Result<Call> {
        let runtime = Arc::clone(&self.control.runtime);
        self.jobs.read(|worker| async move {
            let job = poll_fn(|context| pin!(locked(&worker).next()).poll(context)).await;
            let job = job.ok_or_else(|| Failure::closed("the worker"))?;
            let (payload, headers) = (Payload(job.payload.clone()), Fields(job.headers.clone()));
            let (topic, sender) = (job.topic.to_string(), job.sender.to_string());
            let fields = (payload, headers, topic, sender, job.id, job.again);
            Ok((Job(runtime.tie(job)), fields))
        })
    }

    fn drain(&self) -> Result<()> {
        self.control.with(|worker| {
            if let Some(it) = &worker.upgrade() {
                locked(it).close();
            }
        })
    }

    fn close(&self) {
        self.jobs.close();
    }
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Job(Tied<rpc::Job>);

impl Job {
    fn end<R>(&self, outcome: impl FnOnce(rpc::Job) -> R) -> Result<R> {
        let ended = self.0.with_slot(|slot| slot.take().map(outcome))?;
        ended.ok_or_else(|| Failure::new::<Closed>("the job has ended already"))
    }
}

#[pymethods]
impl Job {
    fn reply(&self, content: Content) -> Result<()> {
        self.end(|job| job.reply(content.0))?.map_err(Failure::new::<TooLarge>)
    }

    fn fail(&self, reason: &str) -> Result<()> {
        self.end(|job| job.fail(reason))
    }

    fn abandon(&self) -> Result<()> {
        self.end(rpc::Job::abandon)
    }
}
