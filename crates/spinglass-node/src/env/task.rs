//! Tasks and threads.

use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

#[cfg(any(test, feature = "simulation"))]
use super::simulated;

/// Runs a future in the background. Without a runtime, as during shutdown, it is dropped.
pub fn spawn(future: impl Future<Output = ()> + Send + 'static) {
    if_simulated!(simulated::spawn(future));
    if let Ok(runtime) = tokio::runtime::Handle::try_current() {
        runtime.spawn(future);
    }
}

/// Runs a future in the background and returns a receiver for its result, which is missing if the
/// runtime shuts down.
pub fn spawn_with_result<T: Send + 'static>(
    future: impl Future<Output = T> + Send + 'static,
) -> oneshot::Receiver<T> {
    let (done, result) = oneshot::channel();
    spawn(async move { drop(done.send(future.await)) });
    result
}

/// A background task that is cancelled when this handle is dropped.
#[derive(Debug)]
pub struct Scoped {
    cancel: oneshot::Sender<()>,
    ended: oneshot::Receiver<()>,
}

// Released types that hold a task have these traits, as tokio's `JoinHandle` has. The channels
// carry no data that a panic could leave inconsistent.
impl UnwindSafe for Scoped {}
impl RefUnwindSafe for Scoped {}

impl Scoped {
    /// Spawns `future` as a background task that is cancelled when the returned handle is dropped.
    pub fn spawn(future: impl Future<Output = ()> + Send + 'static) -> Self {
        let (cancel, cancelled) = oneshot::channel();
        // Without the box, the task would have room for the future twice.
        let future = Box::pin(future);
        let ended = spawn_with_result(async move {
            tokio::select! {
                biased;
                _ = cancelled => (),
                () = future => (),
            }
        });
        Self { cancel, ended }
    }

    /// Whether the task has ended.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.cancel.is_closed()
    }

    /// Waits until the task has ended by itself.
    pub async fn join(self) {
        let Self { cancel: _running, ended } = self;
        let _ = ended.await;
    }

    /// Cancels the task, and waits until it has ended.
    pub async fn cancel(self) {
        drop(self.cancel);
        let _ = self.ended.await;
    }
}

/// Runs blocking disk work on another thread, and returns a receiver for its result, which fails if
/// the runtime shuts down.
pub fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> oneshot::Receiver<T> {
    let (done, result) = oneshot::channel();
    let work = move || drop(done.send(work()));
    if_simulated!({
        simulated::spawn(async move {
            simulated::disk_latency().await;
            work();
        });
        result
    });
    tokio::task::spawn_blocking(work);
    result
}

/// The outcome of a [`worker`]'s attempt at a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Worked {
    Done,
    /// The attempt failed. The batch is retried after this delay.
    Failed(Duration),
    /// The worker thread must exit without processing further batches.
    Stop,
}

/// Starts a thread that passes all waiting jobs to `work`, until the sender is dropped.
pub fn worker<T: Send + 'static>(
    name: &str,
    mut work: impl FnMut(&[T]) -> Worked + Send + 'static,
) -> std::io::Result<mpsc::UnboundedSender<T>> {
    let (sender, mut jobs) = mpsc::unbounded_channel();
    let batch = |first: T, jobs: &mut mpsc::UnboundedReceiver<T>| -> Vec<T> {
        std::iter::once(first).chain(std::iter::from_fn(|| jobs.try_recv().ok())).collect()
    };
    if_simulated!({
        simulated::spawn(async move {
            while let Some(first) = jobs.recv().await {
                simulated::disk_latency().await;
                let batch = batch(first, &mut jobs);
                while let Worked::Failed(pause) = work(&batch) {
                    super::sleep(pause).await;
                }
            }
        });
        Ok(sender)
    });
    std::thread::Builder::new().name(name.into()).spawn(move || {
        while let Some(first) = jobs.blocking_recv() {
            let batch = batch(first, &mut jobs);
            loop {
                match work(&batch) {
                    Worked::Done => break,
                    Worked::Failed(pause) => std::thread::sleep(pause),
                    Worked::Stop => return,
                }
            }
        }
    })?;
    Ok(sender)
}
