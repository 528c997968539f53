//! A child process that ends with the test.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, ErrorKind};
use std::ops::{Deref, DerefMut};
use std::path::Path;
use std::process::{Child, Command, ExitStatus};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

use crate::{HANG_LIMIT, wait_for};

/// Lets this thread, and all that it starts, run before other tests. For tests in which a timeout
/// of the manual's configuration must not expire. Without root, it does nothing.
pub fn raise_priority() {
    rustix::process::setpriority_process(None, -10).ok();
}

/// The watched processes by id, each with its name and the thread of its test.
type Watched = BTreeMap<u32, (String, ThreadId)>;

fn watched() -> MutexGuard<'static, Watched> {
    static WATCHED: Mutex<Watched> = Mutex::new(BTreeMap::new());
    WATCHED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Describes the failure of a process that this thread watches, if there is one.
pub(crate) fn failed_process() -> Option<String> {
    // The status stays for the owner. If the owner has collected it, the call fails.
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    let watched = watched();
    let mut own = watched.iter().filter(|(_, (_, test))| *test == thread::current().id());
    own.find_map(|(id, (name, _))| {
        let status = waitid(WaitId::Pid(Pid::from_raw(id.cast_signed())?), options).ok()??;
        match status.exit_status() {
            Some(0) => None,
            Some(code) => Some(format!("{name} has exited with {code}")),
            None => Some(format!("{name} was ended by signal {}", status.terminating_signal()?)),
        }
    })
}

/// A [`Child`] that is killed when this is dropped.
#[derive(Debug)]
pub struct Process {
    child: Child,
    /// Receives the lines of standard output; set on the first read. The mutex makes this type
    /// `Sync`.
    lines: Mutex<Option<Receiver<String>>>,
}

impl Process {
    /// Spawns `command` as a child process that is killed on drop. Panics if it cannot start.
    #[track_caller]
    pub fn spawn(command: &mut Command) -> Self {
        command.spawn().unwrap_or_else(|error| panic!("cannot run {command:?}: {error}")).into()
    }

    /// Starts a command, and appends its standard output and standard error to a file.
    #[track_caller]
    pub fn spawn_logged(command: &mut Command, log: &Path) -> Self {
        let open = || File::options().create(true).append(true).open(log).expect("a writable log");
        Self::spawn(command.stdout(open()).stderr(open()))
    }

    /// Makes this thread's waits panic as soon as the process fails, unless the test has ended it
    /// by [`Self::signal`] or has collected its status.
    #[must_use]
    pub fn watched(self, name: &str) -> Self {
        watched().insert(self.id(), (name.to_owned(), thread::current().id()));
        self
    }

    /// Sends a Unix signal to the child process, and panics if that fails.
    #[track_caller]
    pub fn signal(&self, signal: Signal) {
        if ![Signal::STOP, Signal::CONT, Signal::HUP].contains(&signal) {
            watched().remove(&self.id());
        }
        kill_process(Pid::from_child(&self.child), signal).expect("the process exists");
    }

    /// Whether the process has not ended yet.
    pub fn is_running(&mut self) -> bool {
        self.child.try_wait().expect("the child can be waited for").is_none()
    }

    /// Waits for the exit. Returns `None` if the process still runs after `limit`.
    pub fn wait_within(&mut self, limit: Duration) -> io::Result<Option<ExitStatus>> {
        let end = Instant::now() + limit;
        loop {
            let status = self.child.try_wait()?;
            if status.is_some() || Instant::now() > end {
                return Ok(status);
            }
            thread::sleep(Duration::from_millis(10));
        }
    }

    /// Waits for the exit.
    #[track_caller]
    pub fn finish(&mut self) -> ExitStatus {
        watched().remove(&self.id());
        wait_for("the process ends", || !self.is_running());
        self.child.wait().expect("the child can be waited for")
    }

    /// Sends SIGTERM, as a supervisor does, and waits for the exit.
    #[track_caller]
    pub fn terminate(mut self) -> ExitStatus {
        self.signal(Signal::TERM);
        self.finish()
    }

    /// Waits for the next line of the standard output, until [`HANG_LIMIT`].
    ///
    /// # Errors
    /// As [`Self::line_within`].
    pub fn line(&mut self) -> io::Result<String> {
        self.line_within(HANG_LIMIT)
    }

    /// Waits for the next line of the standard output, which must be piped. After the first call,
    /// the pipe never fills up.
    ///
    /// # Errors
    /// `TimedOut` after `limit`, and `UnexpectedEof` at the end of the output.
    pub fn line_within(&mut self, limit: Duration) -> io::Result<String> {
        let lines =
            self.lines.get_mut().expect("the lock is not poisoned").get_or_insert_with(|| {
                let output = BufReader::new(self.child.stdout.take().expect("the output is piped"));
                let (sender, lines) = channel();
                // This thread ends with the process.
                thread::spawn(move || {
                    let mut lines = output.split(b'\n').map_while(Result::ok);
                    lines.try_for_each(|line| {
                        sender.send(String::from_utf8_lossy(&line).into_owned())
                    })
                });
                lines
            });
        lines.recv_timeout(limit).map_err(|error| match error {
            RecvTimeoutError::Timeout => ErrorKind::TimedOut.into(),
            RecvTimeoutError::Disconnected => ErrorKind::UnexpectedEof.into(),
        })
    }
}

impl From<Child> for Process {
    fn from(child: Child) -> Self {
        Self { child, lines: Mutex::default() }
    }
}

impl Deref for Process {
    type Target = Child;

    fn deref(&self) -> &Child {
        &self.child
    }
}

impl DerefMut for Process {
    fn deref_mut(&mut self) -> &mut Child {
        &mut self.child
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        watched().remove(&self.id());
        // It may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
