//! A child process that ends with the test.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, ErrorKind};
use std::ops::{Deref, DerefMut};
use std::path::Path;
use std::process::{Child, Command, ExitStatus};
use std::sync::Mutex;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

/// The timeout for a child process to print a line or exit. Only a hung process reaches it.
const PATIENCE: Duration = Duration::from_secs(60);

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

    /// Sends a Unix signal to the child process, and panics if that fails.
    #[track_caller]
    pub fn signal(&self, signal: Signal) {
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

    /// Waits for the exit, for at most a minute.
    #[track_caller]
    pub fn finish(&mut self) -> ExitStatus {
        let status = self.wait_within(PATIENCE).expect("the child can be waited for");
        status.expect("the process ends within a minute")
    }

    /// Sends SIGTERM, as a supervisor does, and waits for the exit.
    #[track_caller]
    pub fn terminate(mut self) -> ExitStatus {
        self.signal(Signal::TERM);
        self.finish()
    }

    /// Waits for the next line of the standard output, for at most a minute.
    ///
    /// # Errors
    /// As [`Self::line_within`].
    pub fn line(&mut self) -> io::Result<String> {
        self.line_within(PATIENCE)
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
        // It may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
