//! The signals that ask a command to stop, and those whose meaning is the command's own.

use std::io;

use rustix::process::{Signal, getpid};
use serde::{Deserialize, Serialize};
use signal_hook::iterator::SignalsInfo;
use signal_hook::iterator::exfiltrator::WithRawSiginfo;

use super::tree::Process;

/// The offset that shells add to a signal's number to form the exit code of a process killed by it.
const SIGNALLED: i32 = 128;
/// The `si_code` of a signal that the kernel sent, as it does for a terminal.
const SI_KERNEL: i32 = 0x80;
const STOP_SIGNALS: [Signal; 3] = [Signal::INT, Signal::QUIT, Signal::TERM];
/// Daemons reload their settings or reopen their logs at these, and go on.
const OTHER_SIGNALS: [Signal; 3] = [Signal::HUP, Signal::USR1, Signal::USR2];

/// A source of received signals whose raw `siginfo` shows who sent each one.
pub(super) type Signals = SignalsInfo<WithRawSiginfo>;

/// A signal that `spinglass lock` has received and that must reach the locked command.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct Interrupt {
    pub(super) number: i32,
    /// Whether the signal came from a terminal key such as Ctrl-C, so that the whole process group
    /// has already received it.
    pub(super) is_typed: bool,
}

impl Interrupt {
    pub(super) fn new(number: i32, code: i32) -> Self {
        let has_key = [Signal::INT, Signal::QUIT].map(Signal::as_raw).contains(&number);
        Self { number, is_typed: has_key && code == SI_KERNEL }
    }

    pub(super) fn asks_to_stop(self) -> bool {
        STOP_SIGNALS.contains(&self.signal())
    }

    pub(super) fn signal(self) -> Signal {
        Signal::from_named_raw(self.number).unwrap_or(Signal::TERM)
    }
}

/// Registers handlers for all these signals. Those that are ignored, as under `nohup`, stay
/// ignored, so that the locked command inherits that.
pub(super) fn listen() -> io::Result<Signals> {
    let own = Process::read(getpid());
    let is_handled = |signal: &Signal| !own.as_ref().is_some_and(|own| own.ignores(*signal));
    let all = STOP_SIGNALS.into_iter().chain(OTHER_SIGNALS);
    Signals::new(all.filter(is_handled).map(Signal::as_raw))
}

/// The exit code that shells report for a process that this signal killed.
pub(super) fn exit_code(number: i32) -> u8 {
    u8::try_from(SIGNALLED + number).unwrap_or(u8::MAX)
}

/// Terminates this process with signal `number` instead of an exit code, so that a calling shell
/// script aborts on Ctrl-C and systemd sees a clean stop. Does nothing in PID 1, or for SIGQUIT,
/// which would dump core.
pub(super) fn die_of(number: i32) {
    if number != Signal::QUIT.as_raw() && !getpid().is_init() {
        let _ = signal_hook::low_level::emulate_default_handler(number);
    }
}
