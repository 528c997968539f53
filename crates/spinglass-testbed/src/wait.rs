//! How tests wait in real time: for an effect, under one limit that only detects hangs.
//!
//! `wait.sh` has the same for shell scripts.

use std::cell::RefCell;
use std::fmt::Debug;
use std::panic::Location;
use std::thread;
use std::time::{Duration, Instant};

use crate::process::failed_process;

/// The limit of every wait. It is so long that only a hang reaches it, however busy the machine.
///
/// Also give it to a socket or a command whose own timeout is not what the test is about.
pub const HANG_LIMIT: Duration = Duration::from_secs(300);

/// Defines `eventually`, `HANG_LIMIT` and a few conditions, at the start of a Bash script.
pub const SHELL_WAITS: &str = include_str!("wait.sh");

const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(500);

thread_local! {
    static OBSERVATION: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Returns `value`, and notes it for the message of a wait that fails on this thread.
///
/// Fixtures call this with the output of commands, so most conditions need not.
pub fn observe<T: Debug>(value: T) -> T {
    OBSERVATION.set(Some(format!("{value:?}")));
    value
}

/// Polls until `holds` returns true.
///
/// # Panics
/// After [`HANG_LIMIT`], or as soon as a [watched](crate::Process::watched) process has failed. The
/// message has the last [observation](observe).
#[track_caller]
pub fn wait_for(what: &str, mut holds: impl FnMut() -> bool) {
    let wait = Wait::begin(what);
    while !holds() {
        thread::sleep(wait.next_pause());
    }
}

/// Like [`wait_for`], for tests that must not block their runtime.
#[cfg(feature = "tokio")]
#[track_caller]
pub fn wait_until(what: &str, mut holds: impl AsyncFnMut() -> bool) -> impl Future<Output = ()> {
    let wait = Wait::begin(what);
    async move {
        while !wait.limit(holds()).await {
            tokio::time::sleep(wait.next_pause()).await;
        }
    }
}

/// Awaits a future, and panics if it has not ended after [`HANG_LIMIT`].
#[cfg(feature = "tokio")]
#[track_caller]
pub fn patiently<T>(future: impl Future<Output = T>) -> impl Future<Output = T> {
    let wait = Wait::begin("the future ends");
    async move { wait.limit(future).await }
}

struct Wait<'a> {
    what: &'a str,
    caller: &'static Location<'static>,
    begun: Instant,
}

impl<'a> Wait<'a> {
    #[track_caller]
    fn begin(what: &'a str) -> Self {
        OBSERVATION.take();
        Self { what, caller: Location::caller(), begun: Instant::now() }
    }

    /// The time until the next poll. It grows with the wait, since most polls start a process.
    fn next_pause(&self) -> Duration {
        if let Some(failure) = failed_process() {
            self.fail(&failure);
        }
        let waited = self.begun.elapsed();
        if waited > HANG_LIMIT {
            self.fail("the test hangs");
        }
        (waited / 4).clamp(PAUSE_MIN, PAUSE_MAX)
    }

    #[cfg(feature = "tokio")]
    async fn limit<T>(&self, future: impl Future<Output = T>) -> T {
        let ended = tokio::time::timeout(HANG_LIMIT, future).await;
        ended.unwrap_or_else(|_| self.fail("the test hangs"))
    }

    fn fail(&self, reason: &str) -> ! {
        let Self { what, caller, begun } = self;
        let seen = OBSERVATION.take().unwrap_or_else(|| "none".into());
        let waited = begun.elapsed().as_secs();
        panic!("{caller}: {reason}, after {waited} s of waiting for: {what}\nlast observed: {seen}")
    }
}
