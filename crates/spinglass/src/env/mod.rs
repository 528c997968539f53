//! The environment of ordered groups and the store: tasks, time, randomness and files.
//!
//! That code reaches the machine only through this module, so tests can run it unchanged on the
//! seeded executor in `simulated`. Outside tests each function calls tokio or the system. For the
//! same reason that code uses only `biased` selects.

pub(crate) mod fs;
#[cfg(test)]
pub(crate) mod simulated;

use std::ops::Add;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

/// A reading of the monotonic clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Instant(std::time::Instant);

impl Instant {
    pub(crate) fn now() -> Self {
        #[cfg(test)]
        if let Some(now) = simulated::now() {
            return now;
        }
        Self(std::time::Instant::now())
    }

    pub(crate) fn elapsed(self) -> Duration {
        Self::now().since(self)
    }

    /// The time since an earlier reading; zero if that is later.
    pub(crate) fn since(self, earlier: Self) -> Duration {
        self.0.saturating_duration_since(earlier.0)
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration)
    }
}

/// Whether an event happened, and less than `period` ago.
pub(crate) fn is_within(event: Option<Instant>, period: Duration) -> bool {
    event.is_some_and(|at| at.elapsed() < period)
}

/// A future that resolves at a deadline.
#[derive(Debug)]
pub(crate) enum Sleep {
    Real(Pin<Box<tokio::time::Sleep>>),
    #[cfg(test)]
    Simulated(simulated::Sleep),
}

impl Sleep {
    pub(crate) fn reset(&mut self, deadline: Instant) {
        match self {
            Self::Real(sleep) => sleep.as_mut().reset(deadline.0.into()),
            #[cfg(test)]
            Self::Simulated(_) => *self = sleep_until(deadline),
        }
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        match self.get_mut() {
            Self::Real(sleep) => sleep.as_mut().poll(cx),
            #[cfg(test)]
            Self::Simulated(sleep) => sleep.poll(cx),
        }
    }
}

pub(crate) fn sleep_until(deadline: Instant) -> Sleep {
    #[cfg(test)]
    if simulated::is_active() {
        return Sleep::Simulated(simulated::Sleep::until(deadline));
    }
    Sleep::Real(Box::pin(tokio::time::sleep_until(deadline.0.into())))
}

pub(crate) fn sleep(duration: Duration) -> Sleep {
    sleep_until(Instant::now() + duration)
}

/// Awaits a future for at most `limit`.
pub(crate) async fn timeout<T>(limit: Duration, future: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        output = future => Some(output),
        () = sleep(limit) => None,
    }
}

/// Runs a future in the background. Without a runtime, as during shutdown, it is dropped.
pub(crate) fn spawn(future: impl Future<Output = ()> + Send + 'static) {
    #[cfg(test)]
    if simulated::is_active() {
        return simulated::spawn(future);
    }
    if let Ok(runtime) = tokio::runtime::Handle::try_current() {
        runtime.spawn(future);
    }
}

/// A background task that is cancelled when this handle is dropped.
#[derive(Debug)]
pub(crate) struct Scoped(oneshot::Sender<()>);

impl Scoped {
    pub(crate) fn spawn(future: impl Future<Output = ()> + Send + 'static) -> Self {
        let (handle, cancelled) = oneshot::channel();
        spawn(async move {
            tokio::select! {
                biased;
                _ = cancelled => (),
                () = future => (),
            }
        });
        Self(handle)
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.0.is_closed()
    }
}

/// Starts blocking work on another thread. The result is missing if the runtime shuts down.
pub(crate) fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> oneshot::Receiver<T> {
    let (done, result) = oneshot::channel();
    let work = move || drop(done.send(work()));
    #[cfg(test)]
    if simulated::is_active() {
        simulated::spawn(async move {
            simulated::disk_latency().await;
            work();
        });
        return result;
    }
    tokio::task::spawn_blocking(work);
    result
}

/// Starts a thread that passes all waiting jobs to `work`, until the sender is dropped or `work`
/// returns false.
pub(crate) fn worker<T: Send + 'static>(
    name: &str,
    mut work: impl FnMut(Vec<T>) -> bool + Send + 'static,
) -> std::io::Result<mpsc::UnboundedSender<T>> {
    let (sender, mut jobs) = mpsc::unbounded_channel();
    let batch = |first: T, jobs: &mut mpsc::UnboundedReceiver<T>| -> Vec<T> {
        std::iter::once(first).chain(std::iter::from_fn(|| jobs.try_recv().ok())).collect()
    };
    #[cfg(test)]
    if simulated::is_active() {
        simulated::spawn(async move {
            while let Some(first) = jobs.recv().await {
                simulated::disk_latency().await;
                work(batch(first, &mut jobs));
            }
        });
        return Ok(sender);
    }
    std::thread::Builder::new().name(name.into()).spawn(move || {
        while jobs.blocking_recv().is_some_and(|first| work(batch(first, &mut jobs))) {}
    })?;
    Ok(sender)
}

pub(crate) fn random() -> u64 {
    #[cfg(test)]
    if simulated::is_active() {
        return simulated::random();
    }
    u64::from_le_bytes(spinglass_crypto::random())
}
