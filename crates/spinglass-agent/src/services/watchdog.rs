//! Stops a service from serving when its agent cannot: the agent was killed, or is frozen.
//!
//! A *slot* is something that only one instance may serve: the role of primary, or a partition.
//! While any slot is active, a small shell process (`watchdog.sh`) reads a pipe from the agent. It
//! *fires* when the pipe closes or the lease runs out: it kills the hooks that are still running,
//! and runs the stop hook for each active slot.
//!
//! Invariants:
//! - A start hook runs only after it has registered with a watchdog that has not fired.
//! - Hooks wait for a watchdog that is firing, also for that of the agent's previous process.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, ErrorKind, Write as _};
use std::os::fd::OwnedFd;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::process::Stdio;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass::env::{Instant, sleep};
use tokio::net::unix::pipe::pipe;
use tokio::process::Command;

use super::hook::{self, Failure};

/// The time limit of a hook that stops serving: `demote` for a primary, or `release` for a
/// partition.
pub(super) const STOP_TIMEOUT: Duration = Duration::from_secs(4);
/// The grace period after a lease ends, in which the agent may run the stop hook itself before the
/// watchdog does.
const MARGIN: Duration = Duration::from_millis(500);
/// The minimum lease extension that is sent to the watchdog, since each message makes it spawn a
/// process.
const STEP: Duration = Duration::from_millis(200);
/// The number of stop hooks that the watchdog runs at a time.
const BATCH: u16 = 128;
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The exclusive roles (slots) that a watchdog guards for a service: the primary role, or its
/// partitions.
#[derive(Debug, Clone, Copy)]
pub(super) enum Slots {
    /// The watchdog guards a single role: that of the service's primary.
    Primary,
    /// The watchdog guards each of this many partitions separately.
    Partitions(u16),
}

/// Controls a helper process that runs an instance's stop hook if the agent dies or freezes.
/// Dropping it stops the roles (slots) that are still active.
#[derive(Debug)]
pub(super) struct Watchdog {
    stop_hook: String,
    slots: Slots,
    /// The stop hook's environment variables that do not depend on which role or partition is
    /// stopped.
    variables: Vec<(&'static str, String)>,
    /// The name of an abstract Unix socket that the watchdog process keeps bound, as a lock that
    /// needs no file.
    lock_name: String,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    /// The pipe to the watchdog process's standard input; `None` if no watchdog is active.
    pipe: Option<File>,
    active: BTreeSet<u16>,
    lease_end: Instant,
    /// The lease expiry that was last sent to the watchdog process.
    sent_lease_end: Option<Instant>,
    /// Whether the watchdog process has triggered its stop hooks, or was killed, since the last
    /// call of [`Watchdog::extend`].
    has_fired: bool,
    /// The deadline until which new hooks wait for a previous watchdog process that may still be
    /// running stop hooks.
    busy_until: Instant,
}

impl Watchdog {
    /// Creates a watchdog without starting its process yet. `instance` names the service instance,
    /// and must stay the same across agent restarts.
    pub(super) fn new(
        instance: &str,
        stop_hook: &str,
        slots: Slots,
        variables: Vec<(&'static str, String)>,
    ) -> Self {
        let hash = blake3::hash(format!("{instance} {stop_hook}").as_bytes()).to_hex();
        let now = Instant::now();
        let state = State {
            pipe: None,
            active: BTreeSet::new(),
            lease_end: now,
            sent_lease_end: None,
            has_fired: false,
            busy_until: now + slots.time_limit() + MARGIN,
        };
        let (stop_hook, lock_name) = (stop_hook.into(), format!("spinglass-watchdog-{hash}"));
        Self { stop_hook, slots, variables, lock_name, state: Mutex::new(state) }
    }

    /// Extends the watchdog's lease to `lease_end`. Returns `false` if it has fired since the last
    /// call, in which case no role or partition can be assumed to be served.
    pub(super) fn extend(&self, lease_end: Instant) -> bool {
        let mut state = self.state();
        self.send_lease(&mut state, lease_end);
        !std::mem::take(&mut state.has_fired)
    }

    /// Runs a hook that starts serving `slot` (the primary role or a partition). The watchdog
    /// guards the slot even if the hook fails.
    pub(super) async fn start(
        &self,
        slot: u16,
        term: u64,
        command: &str,
        variables: &[(&str, String)],
        timeout: Duration,
    ) -> Result<(), Failure> {
        let lock = self.wait_for_previous().await;
        let pipe = self.activate(slot, lock);
        let pipe = pipe.map_err(|error| Failure::Failed(format!("no watchdog: {error}")))?;
        let _exit = HookExit(self, slot);
        let script = registered(slot, term, "exit", command);
        hook::run(&script, pipe.into(), variables, timeout).await
    }

    /// Runs the stop hook for `slot` (the primary role or a partition). If it succeeds, the
    /// watchdog stops guarding that slot.
    pub(super) async fn stop(
        &self,
        slot: u16,
        term: u64,
        variables: &[(&str, String)],
    ) -> Result<(), Failure> {
        // The hook goes on even if this agent freezes, so the watchdog can wait for it.
        self.send_lease(&mut self.state(), Instant::now() + STOP_TIMEOUT);
        drop(self.wait_for_previous().await);
        let pipe = {
            let state = self.state();
            let pipe = state.pipe.as_ref().filter(|_| state.active.contains(&slot));
            pipe.and_then(|pipe| pipe.try_clone().ok())
        };
        let exit = HookExit(self, slot);
        let (script, input) = match pipe {
            Some(pipe) => (registered(slot, term, ":", &self.stop_hook), pipe.into()),
            None => (self.stop_hook.clone(), Stdio::null()),
        };
        hook::run(&script, input, variables, STOP_TIMEOUT).await?;
        drop(exit);
        self.deactivate(slot);
        Ok(())
    }

    /// Stops guarding `slot` (the primary role or a partition), without running the stop hook.
    pub(super) fn deactivate(&self, slot: u16) {
        let mut state = self.state();
        self.send(&mut state, &format!("stopped {slot}\n"));
        state.active.remove(&slot);
        if state.active.is_empty() && state.pipe.is_some() {
            self.close(&mut state);
        }
    }

    /// Marks `slot` as guarded, spawning the watchdog process if none is running. Returns the pipe
    /// to that process.
    fn activate(&self, slot: u16, lock: Option<UnixDatagram>) -> io::Result<File> {
        let mut state = self.state();
        if state.pipe.is_none() {
            state.pipe = Some(self.spawn(lock)?);
            let lease_end = state.lease_end;
            self.send_lease(&mut state, lease_end);
        }
        let pipe = state.pipe.as_ref().ok_or(ErrorKind::BrokenPipe)?.try_clone()?;
        state.active.insert(slot);
        Ok(pipe)
    }

    fn spawn(&self, lock: Option<UnixDatagram>) -> io::Result<File> {
        let (sender, receiver) = pipe()?;
        let (count, variable) = match self.slots {
            Slots::Primary => (1, ""),
            Slots::Partitions(count) => (count, "SPINGLASS_PARTITION"),
        };
        let mut shell = Command::new("sh");
        shell.args(["-c", include_str!("watchdog.sh"), "spinglass-watchdog", &self.stop_hook]);
        shell.args([&count.to_string(), variable, &BATCH.to_string()]);
        shell.arg(self.slots.time_limit().as_secs().to_string());
        hook::set_variables(&mut shell, &self.variables);
        let lock = lock.map_or_else(Stdio::null, |lock| OwnedFd::from(lock).into());
        shell.stdin(receiver.into_blocking_fd()?).stdout(Stdio::null()).stderr(lock);
        // The runtime reaps it.
        drop(shell.process_group(0).spawn()?);
        Ok(sender.into_nonblocking_fd()?.into())
    }

    /// Waits until no earlier watchdog process is running its stop hooks. Returns the socket lock
    /// for a new watchdog process.
    async fn wait_for_previous(&self) -> Option<UnixDatagram> {
        let address = SocketAddr::from_abstract_name(&self.lock_name).ok()?;
        while self.state().pipe.is_none() {
            match UnixDatagram::bind_addr(&address) {
                Err(error)
                    if error.kind() == ErrorKind::AddrInUse
                        && Instant::now() < self.state().busy_until =>
                {
                    sleep(POLL_INTERVAL).await;
                }
                lock => return lock.ok(),
            }
        }
        None
    }

    fn send_lease(&self, state: &mut State, lease_end: Instant) {
        state.lease_end = state.lease_end.max(lease_end);
        if state.pipe.is_some()
            && state.sent_lease_end.is_none_or(|sent| state.lease_end > sent + STEP)
        {
            state.sent_lease_end = Some(state.lease_end);
            let left = (state.lease_end + MARGIN).since(Instant::now());
            self.send(state, &format!("lease {:.3}\n", left.as_secs_f64()));
        }
    }

    /// Writes a line to the watchdog process. If that fails, as when the pipe is full, the pipe is
    /// closed, which makes the watchdog run the stop hooks.
    fn send(&self, state: &mut State, line: &str) {
        if state.pipe.as_mut().is_some_and(|pipe| pipe.write_all(line.as_bytes()).is_err()) {
            tracing::warn!(hook = self.stop_hook, "the watchdog has fired, or was killed");
            state.has_fired = true;
            self.close(state);
        }
    }

    fn close(&self, state: &mut State) {
        (state.pipe, state.sent_lease_end) = (None, None);
        state.active.clear();
        state.busy_until = Instant::now() + self.slots.time_limit() + MARGIN;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Slots {
    /// Returns the longest time that a triggered watchdog may take to run all of its stop hooks.
    fn time_limit(self) -> Duration {
        match self {
            Self::Primary => STOP_TIMEOUT,
            Self::Partitions(count) => STOP_TIMEOUT * count.div_ceil(BATCH).into(),
        }
    }
}

/// Returns a script that registers with the watchdog through its standard input, then runs
/// `command`. The hook registers itself, since the agent may be killed right after spawning it.
fn registered(slot: u16, term: u64, on_failure: &str, command: &str) -> String {
    format!("(echo running {slot} {term} $$ >&0) || {on_failure}; exec </dev/null; {command}")
}

/// A guard that, when dropped, notifies the watchdog that a slot's hook has exited or was
/// cancelled.
struct HookExit<'a>(&'a Watchdog, u16);

impl Drop for HookExit<'_> {
    fn drop(&mut self) {
        self.0.send(&mut self.0.state(), &format!("exited {}\n", self.1));
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::PathBuf;

    use spinglass_testbed::{HANG_LIMIT, wait_until};

    use super::*;

    /// A file to which the hooks under test append, to record that they ran.
    struct Log(PathBuf);

    impl Log {
        fn new(test: &str) -> Self {
            let name = format!("spinglass-watchdog-{}-{test}", std::process::id());
            Self(spinglass_testbed::scratch(name))
        }

        fn append(&self, text: &str) -> String {
            format!("echo {text} >> {}", self.0.display())
        }

        fn lines(&self) -> Vec<String> {
            fs::read_to_string(&self.0).unwrap_or_default().lines().map(Into::into).collect()
        }
    }

    impl Drop for Log {
        fn drop(&mut self) {
            let _ = fs::remove_file(&self.0);
        }
    }

    #[tokio::test]
    async fn the_watchdog_stops_a_dead_agents_partitions_before_its_successor_starts_any() {
        let log = Log::new("restart");
        let stop =
            format!("sleep 0.3; {}", log.append("stop $SPINGLASS_PARTITION $SPINGLASS_TERM"));
        let new = || {
            let watchdog = Watchdog::new("a", &stop, Slots::Partitions(8), Vec::new());
            assert!(watchdog.extend(Instant::now() + HANG_LIMIT));
            watchdog
        };
        let first = new();
        first.start(2, 20, "true", &[], HANG_LIMIT).await.unwrap();
        first.start(5, 50, "true", &[], HANG_LIMIT).await.unwrap();
        first.stop(2, 21, &[("PARTITION", "2".into()), ("TERM", "21".into())]).await.unwrap();
        drop(first);
        let second = new();
        second.start(5, 51, &log.append("start"), &[], HANG_LIMIT).await.unwrap();
        second.deactivate(5);
        assert_eq!(log.lines(), ["stop 2 21", "stop 5 50", "start"]);
    }

    #[tokio::test]
    async fn on_lease_expiry_the_watchdog_kills_the_start_hook_and_rejects_the_next_renewal() {
        let log = Log::new("lease");
        let watchdog = Watchdog::new("a", &log.append("stop"), Slots::Primary, Vec::new());
        assert!(watchdog.extend(Instant::now() + Duration::from_secs(2)));
        let started = watchdog.start(0, 1, "sleep 600", &[], HANG_LIMIT).await;
        assert!(matches!(started, Err(Failure::Failed(why)) if why.contains("SIGKILL")));
        wait_until("the stop hook runs", async || !log.lines().is_empty()).await;
        assert!(!watchdog.extend(Instant::now() + HANG_LIMIT));
        assert!(watchdog.extend(Instant::now() + HANG_LIMIT));
    }
}
