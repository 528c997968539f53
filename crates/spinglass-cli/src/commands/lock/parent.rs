//! The process that the user started, once it holds the lock. It stands in for the command: it
//! passes signals to the supervisor, prints its messages, and exits as the command did.

use std::ffi::OsString;
use std::io::Write as _;
use std::os::fd::AsRawFd as _;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use rustix::process::{Pid, Signal};
use spinglass_agent::escape::plain_lines;

use super::acquire::Grant;
use super::channel::{Channel, Received, send};
use super::signals::{self, Interrupt};
use super::supervisor::{self, FromParent, Job, ToParent};
use super::tree;
use crate::error::Code;
use crate::output::Format;

/// The interval for polling pending signals. It bounds the delay of a signal that arrives just
/// before a blocking read; later ones interrupt the read.
const SIGNAL_POLL: Duration = Duration::from_millis(250);
/// The interval between rounds of SIGKILL to the remaining descendant processes.
const KILL_INTERVAL: Duration = Duration::from_millis(20);

/// Runs the command under a supervisor. Returns the exit code.
pub(super) fn run(command: &[OsString], grant: &Grant, format: Format) -> Result<ExitCode> {
    tree::adopt_orphans().context("cannot track the command's processes")?;
    // A shell that was replaced by this program may have left children, such as `>(tee log)`.
    let has_children = tree::reap(|_, _| ());
    let inherited = if has_children { tree::descendants(&[]) } else { Vec::new() };
    let inherited: Vec<Pid> = inherited.iter().map(|process| process.pid).collect();
    let mut signals = signals::listen()?;
    let deposit = <[UnixStream; 2]>::from(UnixStream::pair()?);
    let (mut child, mut supervisor) =
        start_supervisor(command, grant, &deposit).context("cannot start the lock's supervisor")?;
    let (mut received, mut must_sync) = (None, false);
    loop {
        // If the supervisor is gone, sending fails, and the next receive shows it.
        for info in signals.pending() {
            received = Some(info.si_signo);
            let interrupt = Interrupt::new(info.si_signo, info.si_code);
            let _ = send(supervisor.socket(), &FromParent::Interrupt(interrupt));
        }
        if std::mem::take(&mut must_sync) {
            let _ = send(supervisor.socket(), &FromParent::Synced);
        }
        match supervisor.receive(Some(SIGNAL_POLL)) {
            Received::Nothing => (),
            Received::Message(ToParent::Sync) => must_sync = true,
            Received::Message(ToParent::Notice(text)) if format == Format::Json => drop(text),
            Received::Message(ToParent::Notice(text)) => print(&text),
            Received::Message(ToParent::Lost(text)) => Code::Unavailable.with(text).print(),
            Received::Message(ToParent::Error(text)) => Code::Failed.with(text).print(),
            Received::Message(ToParent::Exit { code, signal }) => {
                let _ = child.wait();
                if let Some(number) = signal.filter(|_| signal == received) {
                    signals::die_of(number);
                }
                return Ok(ExitCode::from(code));
            }
            Received::Closed => {
                kill_descendants(&inherited);
                bail!("the lock's supervisor process died, so the command was killed");
            }
        }
    }
}

/// Prints a line on standard error, which may be a closed pipe or a terminal that has hung up.
fn print(line: &str) {
    let _ = writeln!(std::io::stderr(), "{}", plain_lines(line));
}

fn start_supervisor(
    command: &[OsString],
    grant: &Grant,
    deposit: &[UnixStream; 2],
) -> Result<(std::process::Child, Channel)> {
    let (ours, theirs) = UnixStream::pair()?;
    // Copies by `dup` stay open across `exec`. Standard input and all else is inherited unchanged.
    let sockets = [&theirs, &grant.connection, &deposit[0], &deposit[1]].map(rustix::io::dup);
    let sockets = sockets.into_iter().collect::<Result<Vec<_>, _>>()?;
    // This path works even if an upgrade has replaced the program's file.
    let mut program = Command::new("/proc/self/exe");
    program.arg0(supervisor::NAME).args(sockets.iter().map(|it| it.as_raw_fd().to_string()));
    let child = program.spawn()?;
    drop((theirs, sockets));
    let holding = grant.holding.clone();
    send(&ours, &Job { command: command.to_vec(), holding })?;
    Ok((child, Channel::new(ours)))
}

/// Kills all descendant processes and waits until they are gone. There is no grace period, because
/// the lock's remaining lease time is unknown once the supervisor process has died.
fn kill_descendants(inherited: &[Pid]) {
    loop {
        tree::reap(|_, _| ());
        let left = tree::descendants(inherited);
        if left.is_empty() {
            return;
        }
        for process in &left {
            process.signal(Signal::KILL);
        }
        std::thread::sleep(KILL_INTERVAL);
    }
}
