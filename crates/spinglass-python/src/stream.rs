//! Sources of events that several threads or tasks may read, and another may close.

use std::sync::Arc;

use pyo3::prelude::*;
use tokio::sync::{Mutex, OwnedMutexGuard};

use crate::call::{Call, Output};
use crate::error::Result;
use crate::runtime::{CloseFlag, Runtime, Tied};

/// An event source that several Python threads or tasks share, and read one at a time.
pub(crate) struct SharedSource<T>(Tied<(Arc<Mutex<T>>, CloseFlag)>);

impl<T: Send + 'static> SharedSource<T> {
    pub(crate) fn new(runtime: &Arc<Runtime>, source: T) -> Self {
        Self(runtime.tie((Arc::new(Mutex::new(source)), CloseFlag::default())))
    }

    /// Creates a `Call` that waits for exclusive access to the event source and then runs `read`.
    pub(crate) fn read<R: Output, F: Future<Output = Result<R>> + Send>(
        &self,
        read: impl FnOnce(OwnedMutexGuard<T>) -> F + Send + 'static,
    ) -> Result<Call> {
        self.0.call(|(source, closed)| {
            closed.guard("this object", async { read(source.lock_owned().await).await })
        })
    }

    /// Runs `read` on the shared event source without blocking. Returns `None` if another reader
    /// holds the source.
    pub(crate) fn try_read<R>(&self, read: impl FnOnce(&mut T) -> Option<R>) -> Result<Option<R>> {
        self.0.with(|(source, _)| read(&mut *source.try_lock().ok()?))
    }

    /// Closes the event source and cancels its pending reads. The source is dropped when the last
    /// read ends.
    pub(crate) fn close(&self) {
        let _ = self.0.with(|(_, closed)| closed.set());
        self.0.clear();
    }
}

/// A source of events, such as a watch of items or store keys, that Python can read as a `Stream`.
pub(crate) trait Source: Send + 'static {
    type Event: Output;

    /// The next event. Cancelling this must lose nothing.
    fn read(&mut self) -> impl Future<Output = Result<Self::Event>> + Send;
}

/// Erases the type of a source, since a Python class can't be generic.
trait AnySource: Send + Sync {
    fn next(&self) -> Result<Call>;
    fn end(&self);
}

impl<T: Source> AnySource for SharedSource<T> {
    fn next(&self) -> Result<Call> {
        self.read(|mut source| async move { source.read().await })
    }

    fn end(&self) {
        self.close();
    }
}

#[pyclass(frozen, generic, module = "spinglass._native")]
pub(crate) struct Stream(Box<dyn AnySource>);

impl Stream {
    pub(crate) fn new(runtime: &Arc<Runtime>, source: impl Source) -> Self {
        Self(Box::new(SharedSource::new(runtime, source)))
    }
}

#[pymethods]
impl Stream {
    fn next(&self) -> Result<Call> {
        self.0.next()
    }

    fn close(&self) {
        self.0.end();
    }
}
