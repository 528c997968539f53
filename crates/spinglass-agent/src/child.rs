//! Runs child processes: checks, hooks, handlers and every other command that a user configures.
//!
//! Invariants:
//! - Output is always read, so no child blocks on a pipe or dies of a closed one. Only its start
//!   or its end is kept.
//! - A child has its own process group, which is killed on a timeout, a failure or cancellation.
//! - A run ends when the child exits, even if background jobs still hold its pipes.

use std::future::pending;
use std::io;
use std::os::fd::AsFd;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::Command;
use tokio::sync::Semaphore;
use tokio::time::timeout;

const CHUNK_BYTES: usize = 8 << 10;
/// The largest pipe capacity that Linux allows by default. It bounds how much output is read after
/// a child exits.
const PIPE_BYTES_MAX: usize = 1 << 20;
/// Limits how many pipes, left open by the background jobs of exited children, are drained at a
/// time. Further ones are closed.
static BACKGROUND_PIPES: Semaphore = Semaphore::const_new(256);
/// The grace period that a [supervisor](Cleanup::Supervisor) child process gets to terminate the
/// command that it runs.
const SUPERVISOR_TIMEOUT: Duration = Duration::from_secs(15);

/// The policy for terminating the descendant processes that a child has started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cleanup {
    /// Descendant processes end with the child. This suits commands that run periodically.
    Always,
    /// Descendant processes keep running if the child succeeds.
    OnFailure,
    /// The child ends its descendants itself when it gets SIGTERM.
    Supervisor,
}

/// The result of running a child process.
#[derive(Debug)]
#[non_exhaustive]
pub struct Output {
    /// The exit status; `None` after a timeout.
    pub status: Option<ExitStatus>,
    /// The first bytes that the child wrote to standard output, up to the capture limit.
    pub stdout: Vec<u8>,
    /// Whether standard output exceeded the capture limit, so that `stdout` is incomplete.
    pub is_truncated: bool,
    /// The first or [last](Child::keep_stderr_end) bytes that the child process wrote to standard
    /// error, if that is piped.
    pub stderr: Vec<u8>,
}

impl Output {
    /// Standard output as trimmed text.
    #[must_use]
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.stdout).trim().to_owned()
    }
}

/// Builds a command that runs `script` with `sh -c`, without standard input.
#[must_use]
pub fn shell(script: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", script]).stdin(Stdio::null());
    command
}

/// A running child. Dropping it ends the child.
#[derive(Debug)]
pub struct Child {
    process: tokio::process::Child,
    group: ProcessGroup,
    cleanup: Cleanup,
    stderr_end: Option<usize>,
}

impl Child {
    /// Starts a command, with standard output piped.
    ///
    /// # Errors
    /// The program cannot be started.
    pub fn spawn(mut command: Command, cleanup: Cleanup) -> io::Result<Self> {
        let process = command.stdout(Stdio::piped()).process_group(0).spawn()?;
        Ok(Self { group: ProcessGroup::of(&process), process, cleanup, stderr_end: None })
    }

    /// Captures the last `bytes` bytes of the child's standard error, instead of the first ones.
    #[must_use]
    pub const fn keep_stderr_end(mut self, bytes: usize) -> Self {
        self.stderr_end = Some(bytes);
        self
    }

    /// Reads one byte of standard output; `None` at its end.
    pub async fn read_byte(&mut self) -> Option<u8> {
        self.process.stdout.as_mut()?.read_u8().await.ok()
    }

    /// Writes `input` if standard input is piped, and waits for the child's exit.
    ///
    /// # Errors
    /// The system refuses to wait.
    pub async fn finish(
        mut self,
        input: &[u8],
        limit: Duration,
        bytes_max: usize,
    ) -> io::Result<Output> {
        let stdin = self.process.stdin.take();
        let mut stdout = Capture::new(self.process.stdout.take(), bytes_max);
        let mut stderr =
            Capture::new(self.process.stderr.take(), self.stderr_end.unwrap_or(bytes_max));
        stderr.keeps_end = self.stderr_end.is_some();
        let write = async {
            if let Some(mut stdin) = stdin {
                // A child need not read its input.
                let _ = stdin.write_all(input).await;
            }
        };
        let pump = async { tokio::join!(write, stdout.read(), stderr.read(), pending::<()>()) };
        let status = tokio::select! {
            biased;
            status = self.wait(limit) => status?,
            _ = pump => None,
        };
        let is_success = status.is_some_and(|status| status.success());
        if self.cleanup == Cleanup::Supervisor || is_success && self.cleanup != Cleanup::Always {
            self.group.0 = None;
        }
        drop(self);
        let ((stdout, is_truncated), (stderr, _)) = (stdout.finish(), stderr.finish());
        Ok(Output { status, stdout, is_truncated, stderr })
    }

    async fn wait(&mut self, limit: Duration) -> io::Result<Option<ExitStatus>> {
        if let Ok(status) = timeout(limit, self.process.wait()).await {
            return status.map(Some);
        }
        if self.terminate() && timeout(SUPERVISOR_TIMEOUT, self.process.wait()).await.is_err() {
            self.cleanup = Cleanup::Always;
        }
        Ok(None)
    }

    /// Sends SIGTERM to the child if it uses `Cleanup::Supervisor` and still runs. Returns whether
    /// the signal was sent.
    fn terminate(&self) -> bool {
        let id = pid(&self.process).filter(|_| self.cleanup == Cleanup::Supervisor);
        id.is_some_and(|id| kill_process(id, Signal::TERM).is_ok())
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        if self.terminate() {
            self.group.0 = None;
        }
    }
}

/// The start or the end of what a child writes to a pipe.
struct Capture<P> {
    pipe: Option<P>,
    bytes: Vec<u8>,
    bytes_max: usize,
    keeps_end: bool,
}

impl<P: AsyncRead + AsFd + Unpin + Send + 'static> Capture<P> {
    const fn new(pipe: Option<P>, bytes_max: usize) -> Self {
        Self { pipe, bytes: Vec::new(), bytes_max, keeps_end: false }
    }

    /// Adds `chunk` to the captured output, within `bytes_max`. When capturing the start, one extra
    /// byte is kept to detect truncation.
    fn keep(&mut self, chunk: &[u8]) {
        if self.keeps_end {
            self.bytes.extend_from_slice(chunk);
            self.bytes.drain(..self.bytes.len().saturating_sub(self.bytes_max));
            return;
        }
        let space = self.bytes_max.saturating_add(1) - self.bytes.len();
        self.bytes.extend_from_slice(&chunk[..space.min(chunk.len())]);
    }

    async fn read(&mut self) {
        let mut chunk = vec![0; CHUNK_BYTES];
        while let Some(pipe) = &mut self.pipe {
            match pipe.read(&mut chunk).await {
                Ok(length @ 1..) => self.keep(&chunk[..length]),
                _ => self.pipe = None,
            }
        }
    }

    /// Reads the rest of the pipe without blocking, and returns the captured bytes and whether they
    /// were truncated. Later output is discarded.
    fn finish(mut self) -> (Vec<u8>, bool) {
        if let Some(mut pipe) = self.pipe.take() {
            let (mut chunk, mut taken) = ([0; CHUNK_BYTES], 0);
            while taken < PIPE_BYTES_MAX
                && self.bytes.len() <= self.bytes_max
                && let Ok(length @ 1..) = rustix::io::read(&pipe, &mut chunk)
            {
                self.keep(&chunk[..length]);
                taken += length;
            }
            if let Ok(permit) = BACKGROUND_PIPES.try_acquire() {
                tokio::spawn(async move {
                    let _ = tokio::io::copy(&mut pipe, &mut tokio::io::sink()).await;
                    drop(permit);
                });
            }
        }
        let is_truncated = self.bytes.len() > self.bytes_max;
        self.bytes.truncate(self.bytes_max);
        (self.bytes, is_truncated)
    }
}

fn pid(child: &tokio::process::Child) -> Option<Pid> {
    Pid::from_raw(i32::try_from(child.id()?).ok()?)
}

/// A guard for the process group that a child process leads. Dropping it kills the whole group.
#[derive(Debug)]
pub struct ProcessGroup(Option<Pid>);

impl ProcessGroup {
    /// Creates the guard for the process group that `child` leads.
    #[must_use]
    pub fn of(child: &tokio::process::Child) -> Self {
        Self(pid(child))
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // It may have ended already.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

#[cfg(test)]
mod tests {
    use spinglass_testbed::{HANG_LIMIT, wait_until};

    use super::*;

    async fn run(script: &str, cleanup: Cleanup) -> Output {
        let mut command = shell(script);
        command.stdin(Stdio::piped()).stderr(Stdio::piped());
        let child = Child::spawn(command, cleanup).unwrap();
        child.finish(&vec![b'x'; 1 << 20], HANG_LIMIT, 10).await.unwrap()
    }

    #[tokio::test]
    async fn a_child_with_large_input_and_output_succeeds_and_its_output_is_truncated() {
        let output = run("seq 100000 >&2 && cat", Cleanup::Always).await;
        assert!(output.status.unwrap().success() && output.is_truncated);
        assert_eq!((output.text().as_str(), output.stderr.len()), ("xxxxxxxxxx", 10));
        assert!(!run("head -c 10", Cleanup::Always).await.is_truncated);
    }

    #[tokio::test]
    async fn background_jobs_of_a_successful_child_process_keep_running_and_can_print() {
        let file = spinglass_testbed::scratch("child");
        let script = format!(
            "F={}; (for i in $(seq 3000); do [ -e $F ] && break; sleep .1; done
             seq 100000 && rm $F) & echo started",
            file.display()
        );
        assert_eq!(run(&script, Cleanup::OnFailure).await.text(), "started");
        std::fs::write(&file, "").unwrap();
        wait_until("the job ends", async || !file.exists()).await;
    }

    #[tokio::test]
    async fn background_jobs_of_a_child_process_are_killed_on_failure_or_with_forced_cleanup() {
        for (code, cleanup) in [(1, Cleanup::OnFailure), (0, Cleanup::Always)] {
            let job = run(&format!("sleep 600 & echo $!; exit {code}"), cleanup).await.text();
            let stat = || std::fs::read_to_string(format!("/proc/{job}/stat"));
            let has_ended = async || stat().ok().is_none_or(|stat| stat.contains(") Z"));
            wait_until("the job is killed", has_ended).await;
        }
    }
}
