//! Runs a command until it ends, or until the process is asked to end.

use std::future::Future;
use std::io;
use std::process::ExitCode;

use anyhow::{Error, Result};
use tokio::runtime::{Builder, Handle};

use crate::ending::{self, INTERRUPTED, interruption};
use crate::error::Code;
use crate::output::{Unread, Verdict};

/// Whether a command is I/O-bound, CPU-bound or a server, which determines how it is run and
/// interrupted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Manner {
    /// The command waits for I/O or other processes. Dropping it kills its children.
    Waits,
    /// The command only computes. It never yields, so it needs a thread of its own, or no
    /// interruption would be noticed.
    Computes,
    /// Like `Waits`, but the command is a service, which a signal stops with success.
    Service,
    /// The command runs an agent, which handles termination signals itself so that it can leave the
    /// fleet gracefully.
    Serves {
        /// Whether SIGHUP also stops the agent.
        ends_at_hang_up: bool,
    },
}

/// Runs a command on one thread. Returns the process's exit code.
pub fn run(
    command: impl Future<Output = Result<Verdict>> + Send + 'static,
    manner: Manner,
) -> ExitCode {
    run_with(command, manner, matches!(manner, Manner::Serves { .. }))
}

/// Like [`run`], but if `ends_itself` is set, termination signals are left for the command to
/// handle.
#[doc(hidden)]
pub fn run_with(
    command: impl Future<Output = Result<Verdict>> + Send + 'static,
    manner: Manner,
    ends_itself: bool,
) -> ExitCode {
    abort_on_panic();
    // One thread, since the kernel kills a child when the thread that started it ends.
    let runtime = match Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return not_started(&error),
    };
    let code = runtime.block_on(run_until_interrupted(command, manner, ends_itself));
    // Another thread may still wait for standard input or compute: the process does not wait for
    // it.
    if let Manner::Serves { .. } = manner {
        // A thread that computes for a client may still ask for the time, which panics after the
        // runtime's shutdown. So an agent's runtime ends with the process.
        std::mem::forget(runtime);
    } else {
        runtime.shutdown_background();
    }
    code
}

/// Installs a panic hook that aborts the process, since tokio would otherwise continue without the
/// panicked task. The profile's `panic = "abort"` does not apply when the program is installed from
/// a registry.
fn abort_on_panic() {
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        report(panic);
        std::process::abort();
    }));
}

/// Prints the reason of a failure to standard error: as JSON if `--json` was given.
pub fn complain(error: &Error) {
    Code::of(error).with(describe(error)).print();
}

fn not_started(error: &io::Error) -> ExitCode {
    Code::Failed.with(format!("cannot start: {error}")).print();
    ExitCode::FAILURE
}

async fn run_until_interrupted(
    command: impl Future<Output = Result<Verdict>> + Send + 'static,
    manner: Manner,
    ends_itself: bool,
) -> ExitCode {
    let is_agent = matches!(manner, Manner::Serves { .. });
    if let Manner::Serves { ends_at_hang_up } = manner
        && let Err(error) = ending::insist(ends_at_hang_up)
    {
        return not_started(&error);
    }
    let computes = manner == Manner::Computes;
    let mut task = if computes {
        let runtime = Handle::current();
        tokio::task::spawn_blocking(move || runtime.block_on(command))
    } else {
        // A task of its own, since it takes a system call to wake what `block_on` runs.
        tokio::spawn(command)
    };
    let outcome = tokio::select! {
        outcome = &mut task => outcome.unwrap_or_else(|panic| Err(panic.into())),
        // The terminal of a command that does not serve is gone after a hang-up.
        interrupted = interruption(true), if !ends_itself => {
            if !computes {
                // Dropping the command kills its children.
                task.abort();
                let _ = task.await;
            }
            match interrupted {
                Ok(()) if manner == Manner::Service => Ok(Verdict::Good),
                Ok(()) => return ExitCode::from(INTERRUPTED),
                Err(error) => Err(error.into()),
            }
        }
    };
    match outcome {
        Ok(Verdict::Good) => ExitCode::SUCCESS,
        Ok(Verdict::Bad) => ExitCode::FAILURE,
        Ok(Verdict::Interrupted) => ExitCode::from(INTERRUPTED),
        Ok(Verdict::Ended(code)) => ExitCode::from(code),
        // A closed pipe means that its reader has enough. But an agent must report why it ends.
        Err(error) if error.is::<Unread>() && !is_agent => ExitCode::SUCCESS,
        Err(error) => {
            complain(&error);
            ExitCode::FAILURE
        }
    }
}

/// Formats an error and its causes. Leaves out a cause that the text before it already contains.
#[doc(hidden)]
pub fn describe(error: &Error) -> String {
    let mut text = String::new();
    for cause in error.chain().map(ToString::to_string) {
        if !text.contains(&cause) {
            let link = if text.is_empty() { "" } else { ": " };
            text = text + link + &cause;
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::Command;

    use anyhow::anyhow;
    use rustix::process::{Resource, Rlimit, Signal, setrlimit};

    use super::*;

    /// Re-runs this test in a child process, which must abort on a task's panic even though tests
    /// are built to unwind.
    #[test]
    fn a_panic_in_any_task_ends_the_process() {
        const CHILD: &str = "PANICKING_CHILD";
        if std::env::var_os(CHILD).is_some() {
            setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) }).unwrap();
            let agent = async {
                drop(tokio::spawn(async { panic!("a broken invariant") }).await);
                Ok(Verdict::Good)
            };
            let _ = run(agent, Manner::Serves { ends_at_hang_up: true });
            return;
        }
        let mut child = Command::new(std::env::current_exe().unwrap());
        child.args(["--nocapture", "a_panic_in_any_task_ends_the_process"]).env(CHILD, "1");
        let output = child.output().unwrap();
        assert_eq!(output.status.signal(), Some(Signal::ABORT.as_raw()), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("a broken invariant"));
    }

    #[test]
    fn a_repeated_error_cause_is_printed_once() {
        let error = anyhow!("the disk is full").context("state: the disk is full; make room");
        assert_eq!(
            describe(&error.context("no start")),
            "no start: state: the disk is full; make room"
        );
    }
}
