//! An operation in progress: a future that Python polls.
//!
//! It advances only within `poll`, which also returns its result. So no result is in transit when a
//! caller is cancelled, and an operation is as safe to cancel as it is in Rust.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use pyo3::IntoPyObjectExt as _;
use pyo3::prelude::*;

use crate::error::{Failure, Result};
use crate::runtime::{Runtime, Tied};
use crate::wakeups::Wakeups;

/// The result of an operation, as a Rust value that can later be converted to a Python object.
pub(crate) trait Output: Send + 'static {
    fn into_python(self: Box<Self>, py: Python<'_>) -> PyResult<Py<PyAny>>;
}

impl<T: for<'py> IntoPyObject<'py> + Send + 'static> Output for T {
    fn into_python(self: Box<Self>, py: Python<'_>) -> PyResult<Py<PyAny>> {
        (*self).into_py_any(py)
    }
}

type Work = Pin<Box<dyn Future<Output = Result<Box<dyn Output>>> + Send>>;

#[pyclass(frozen, generic, module = "spinglass._native")]
pub(crate) struct Call(Tied<Work>);

impl Call {
    pub(crate) fn new<T: Output>(
        runtime: &Arc<Runtime>,
        work: impl Future<Output = Result<T>> + Send + 'static,
    ) -> Self {
        let work = async { Ok(Box::new(work.await?) as Box<dyn Output>) };
        Self(runtime.tie(Box::pin(work)))
    }
}

#[pymethods]
impl Call {
    /// Polls the asynchronous call. Returns `(result,)` if it has finished, or `None` if it must be
    /// polled again once `wakeups` reports `token`.
    #[pyo3(signature = (wakeups=None, token=0))]
    fn poll(
        &self,
        py: Python<'_>,
        wakeups: Option<&Wakeups>,
        token: usize,
    ) -> PyResult<Option<(Py<PyAny>,)>> {
        let waker = wakeups.map_or_else(|| Waker::noop().clone(), |it| it.waker(token));
        let polled = self.0.with_slot(|slot| {
            let Some(work) = slot else { return Poll::Ready(Err(Failure::closed("the call"))) };
            let poll = AssertUnwindSafe(|| work.as_mut().poll(&mut Context::from_waker(&waker)));
            let polled =
                catch_unwind(poll).unwrap_or_else(|it| Poll::Ready(Err(Failure::panic(&*it))));
            if polled.is_ready() {
                *slot = None;
            }
            polled
        })?;
        match polled {
            Poll::Ready(output) => Ok(Some((output?.into_python(py)?,))),
            Poll::Pending => Ok(None),
        }
    }

    fn cancel(&self) {
        self.0.clear();
    }
}
