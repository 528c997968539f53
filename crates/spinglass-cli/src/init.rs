//! Process 1 of a container inherits every orphan, and must reap it. A reaper inside the agent
//! would steal exit codes from its runtime, so process 1 runs the command as its child instead.

use std::ffi::OsString;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode};

use rustix::process::{Pid, Signal, WaitOptions, getpid, kill_process, wait};
use signal_hook::iterator::Signals;

/// The offset added to a signal's number to form the exit code of a killed process, as in shells.
const SIGNALLED: i32 = 128;

/// As process 1, runs this command line in a child, forwards signals to it, and returns its exit
/// code. `None` means that the caller must run the command itself.
pub(crate) fn supervise(arguments: &[OsString]) -> Option<ExitCode> {
    let (program, rest) = arguments.split_first().filter(|_| getpid().is_init())?;
    let handled = [Signal::CHILD, Signal::HUP, Signal::INT, Signal::QUIT, Signal::TERM];
    let mut signals = Signals::new(handled.map(Signal::as_raw)).ok()?;
    let child =
        Command::new(std::env::current_exe().ok()?).arg0(program).args(rest).spawn().ok()?;
    let child = Pid::from_child(&child);
    for signal in signals.forever().filter_map(Signal::from_named_raw) {
        if signal != Signal::CHILD {
            // It may have ended just now.
            let _ = kill_process(child, signal);
        }
        while let Ok(Some((process, status))) = wait(WaitOptions::NOHANG) {
            if process == child {
                let signalled = status.terminating_signal().map(|signal| SIGNALLED + signal);
                return Some(ExitCode::from(status.exit_status().or(signalled).unwrap_or(1) as u8));
            }
        }
    }
    Some(ExitCode::FAILURE)
}
