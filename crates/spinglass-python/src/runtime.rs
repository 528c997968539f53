//! A node's thread, and values that are tied to it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{io, mem, process, thread};

use tokio::runtime::{Builder, EnterGuard, Handle};
use tokio::sync::{oneshot, watch};

use crate::call::{Call, Output};
use crate::error::{Closed, Failure, Result};

/// Locks a mutex, ignoring poisoning: the panic has already become a Python exception, and must not
/// cause more.
pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A one-shot cancellation flag. Setting it makes all calls that it guards fail as closed.
#[derive(Clone, Default)]
pub(crate) struct CloseFlag(watch::Sender<bool>);

impl CloseFlag {
    pub(crate) fn set(&self) {
        self.0.send_replace(true);
    }

    fn is_set(&self) -> bool {
        *self.0.borrow()
    }

    /// Runs `work` until it completes, or cancels it with an error once this close flag is set.
    pub(crate) async fn guard<T>(
        self,
        subject: &'static str,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let mut flag = self.0.subscribe();
        tokio::select! {
            biased;
            _ = flag.wait_for(|is_set| *is_set) => Err(Failure::closed(subject)),
            result = work => result,
        }
    }
}

/// The thread and tokio runtime that run one node. The thread ends when this value is dropped, or
/// at [`stop`](Self::stop).
pub(crate) struct Runtime {
    handle: Handle,
    process: u32,
    pub(crate) closed: CloseFlag,
    thread: Mutex<Option<(oneshot::Sender<()>, thread::JoinHandle<()>)>>,
}

impl Runtime {
    pub(crate) fn start() -> io::Result<Arc<Self>> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let handle = runtime.handle().clone();
        let (stop, stopped) = oneshot::channel();
        let thread = thread::Builder::new().name("spinglass".into()).spawn(move || {
            runtime.block_on(async {
                let _ = stopped.await;
                // A node that was dropped sends its leave message in its next turn.
                tokio::task::yield_now().await;
            });
            // A name lookup may still be running.
            runtime.shutdown_background();
        })?;
        let thread = Mutex::new(Some((stop, thread)));
        Ok(Arc::new(Self { handle, process: process::id(), closed: CloseFlag::default(), thread }))
    }

    /// Ends the thread, which closes the node's sockets.
    pub(crate) fn stop(&self) {
        self.closed.set();
        if let Some((stop, thread)) = locked(&self.thread).take() {
            drop(stop);
            let _ = thread.join();
        }
    }

    fn is_inherited(&self) -> bool {
        self.process != process::id()
    }

    /// Lets the calling thread use timers and spawn tasks. Fails in a forked child.
    pub(crate) fn enter(&self) -> Result<EnterGuard<'_>> {
        if self.is_inherited() {
            let advice = "the node was opened before a fork: open a node in each process";
            return Err(Failure::new::<Closed>(advice));
        }
        Ok(self.handle.enter())
    }

    pub(crate) fn tie<T>(self: &Arc<Self>, value: T) -> Tied<T> {
        Tied { runtime: Arc::clone(self), value: Mutex::new(Some(value)) }
    }

    /// Wraps `work` in a `Call` that Python can poll, and that fails once the node is closed.
    pub(crate) fn call<T: Output>(
        self: &Arc<Self>,
        work: impl Future<Output = Result<T>> + Send + 'static,
    ) -> Call {
        Call::new(self, self.closed.clone().guard("the node", work))
    }
}

/// A value that is used and dropped within its runtime, and leaked in a forked child.
pub(crate) struct Tied<T> {
    pub(crate) runtime: Arc<Runtime>,
    value: Mutex<Option<T>>,
}

impl<T> Tied<T> {
    /// Runs `action` on the optional value inside the runtime's context, even if the node is
    /// closed. `action` must create no Python object.
    pub(crate) fn with_slot<R>(&self, action: impl FnOnce(&mut Option<T>) -> R) -> Result<R> {
        let _context = self.runtime.enter()?;
        Ok(action(&mut locked(&self.value)))
    }

    /// Runs `action` on the wrapped value. Fails if the value has been dropped or its node is
    /// closed.
    pub(crate) fn with<R>(&self, action: impl FnOnce(&mut T) -> R) -> Result<R> {
        self.with_slot(|slot| match slot {
            _ if self.runtime.closed.is_set() => Err(Failure::closed("the node")),
            Some(value) => Ok(action(value)),
            None => Err(Failure::closed("this object")),
        })?
    }

    /// Creates a `Call`, for Python to poll, that runs `work` on a clone of the wrapped value.
    pub(crate) fn call<R, F>(&self, work: impl FnOnce(T) -> F) -> Result<Call>
    where
        T: Clone,
        R: Output,
        F: Future<Output = Result<R>> + Send + 'static,
    {
        self.with(|value| self.runtime.call(work(value.clone())))
    }

    /// Drops the value now, except in a forked child.
    pub(crate) fn clear(&self) {
        let _ = self.with_slot(|slot| *slot = None);
    }
}

impl<T> Drop for Tied<T> {
    fn drop(&mut self) {
        let Self { runtime, value } = self;
        match runtime.enter() {
            Ok(_context) => drop(mem::take(value)),
            Err(_) => mem::forget((mem::take(value), Arc::clone(runtime))),
        }
    }
}
