//! The process between `spinglass lock` and its command. It watches the lease, and stops the
//! command's whole process tree on a stop signal, a lost lock, or when its parent is killed.
//!
//! The command stays in the parent's process group, so job control works as without a lock. The
//! supervisor moves to a session of its own, where neither Ctrl-Z nor a signal to that group
//! reaches it. It never writes to standard error, which could block it past the lease.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::os::fd::{FromRawFd as _, OwnedFd, RawFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode};
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::time::{Duration, Instant};
use std::{io, thread};

use anyhow::{Context as _, Result, bail, ensure};
use rustix::io::{FdFlags, fcntl_setfd};
use rustix::process::{
    Pid, Signal, WaitStatus, getpid, kill_process, set_parent_process_death_signal, setsid,
};
use serde::{Deserialize, Serialize};
use spinglass::LOCK_GRACE;

use super::channel::{Channel, send};
use super::lease::Lease;
use super::resume::{self, Deposit, FromAgent, Holding};
use super::signals::{self, Interrupt};
use super::tree::{self, Process};
use crate::running::complain;
use crate::socket::protocol::{Answer, Finished, LEASE_QUERY};

/// The process name (`argv[0]`) of the lock supervisor. It differs from its parent's, so that
/// killing processes by name does not kill both.
pub(super) const NAME: &str = "lock-supervisor";

/// The grace period between forwarding a stop signal to the user's command and sending SIGKILL, as
/// long as the lock is still held.
const SIGNAL_GRACE: Duration = Duration::from_secs(10);
/// The grace period between SIGTERM and SIGKILL when the lock is lost or `spinglass lock` is
/// killed. It is shorter than [`LOCK_GRACE`], to leave time for the killed processes to exit.
const SHORT_GRACE: Duration = LOCK_GRACE.saturating_sub(Duration::from_millis(750));
/// The time between two rounds of SIGKILL, which catch processes that were forked meanwhile.
const KILL_INTERVAL: Duration = Duration::from_millis(20);
/// The interval between rounds of SIGKILL after [`LOCK_GRACE`], when the remaining processes
/// evidently cannot be killed.
const SLOW_KILL_INTERVAL: Duration = Duration::from_secs(1);
/// The capacity of the channel that carries signals and messages to the supervisor's main thread.
const EVENTS_MAX: usize = 64;
/// The exit code if the command cannot be run: `EX_UNAVAILABLE`, as with flock(1).
const CANNOT_RUN: u8 = 69;

/// The first message from `spinglass lock` to its supervisor process: the lock's name, its fencing
/// token and the command to run.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Job {
    pub(super) command: Vec<OsString>,
    pub(super) holding: Holding,
}

/// A message from `spinglass lock` to its supervisor process, after the initial `Job`.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum FromParent {
    Interrupt(Interrupt),
    /// The parent process's reply to [`ToParent::Sync`]: it has forwarded all signals received
    /// before that request to the supervisor.
    Synced,
}

/// A message from the supervisor process to its parent, `spinglass lock`.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum ToParent {
    /// An informational message for the parent to print on standard error.
    Notice(String),
    /// The lock is lost, and the command is being stopped.
    Lost(String),
    Error(String),
    /// Asks the parent to forward its pending signals, because the command has exited and a signal
    /// to the process group may have been the cause.
    Sync,
    /// The supervisor's final message: the exit code to return, and the signal that killed the
    /// command, if any.
    Exit {
        code: u8,
        signal: Option<i32>,
    },
}

/// An input to the supervisor's main thread: a message from the agent or the parent, or a signal.
/// `None` means that the parent has disconnected.
#[derive(Debug)]
enum Event {
    Agent(FromAgent),
    Parent(Option<FromParent>),
    Signal(i32),
}

/// Whether this process was started as the supervisor of a `spinglass lock` command, judging by
/// `argv[0]`.
pub(crate) fn is_supervisor(arguments: &[OsString]) -> bool {
    arguments.first().is_some_and(|name| name == NAME)
}

/// Runs the supervisor. Its arguments are the descriptors of the sockets to parent and agent, and
/// of the [`Deposit`].
pub(crate) fn supervise(arguments: &[OsString]) -> ExitCode {
    match Supervisor::new(arguments) {
        Ok(supervisor) => {
            supervisor.run();
            ExitCode::SUCCESS
        }
        Err(error) => {
            complain(&error);
            ExitCode::FAILURE
        }
    }
}

#[derive(Debug)]
struct Supervisor {
    job: Job,
    parent: UnixStream,
    agent: UnixStream,
    /// Whether the agent has ended, and no later one has resumed the lock yet.
    is_agent_down: bool,
    deposit: Deposit,
    events: Receiver<Event>,
    lease: Lease,
    /// The process group of the parent, in which the command starts.
    group: Option<i32>,
    command: Option<Pid>,
    status: Option<WaitStatus>,
    has_descendants: bool,
    /// The latest stop signal that the command was sent.
    interrupt: Option<Interrupt>,
    /// Whether the command was sent any other signal, which may be why it ends.
    was_signalled: bool,
    /// Whether the parent process has forwarded its pending signals in response to
    /// [`ToParent::Sync`], or has exited.
    is_synced: bool,
    is_lost: bool,
    /// The deadline at which the supervisor sends SIGKILL to all descendant processes.
    kill_at: Option<Instant>,
    has_reported_survivors: bool,
}

impl Supervisor {
    fn new(arguments: &[OsString]) -> Result<Self> {
        let [_, parent, agent, sender, receiver] = arguments else {
            bail!("only `spinglass lock` runs {NAME}")
        };
        let numbers = BTreeSet::from([parent, agent, sender, receiver]);
        ensure!(numbers.len() == 4, "only `spinglass lock` runs {NAME}");
        let (parent, agent) = (inherited_socket(parent)?, inherited_socket(agent)?);
        let deposit = Deposit::new([inherited_socket(sender)?, inherited_socket(receiver)?]);
        tree::adopt_orphans()?;
        let mut signals = signals::listen()?;
        signals.add_signal(Signal::CHILD.as_raw())?;
        let mut from_parent = Channel::new(parent.try_clone()?);
        let job: Job = from_parent.next().context("`spinglass lock` has ended")?;
        let (sender, events) = mpsc::sync_channel(EVENTS_MAX);
        forward(from_parent, sender.clone())?;
        let from_agent = sender.clone();
        let report = move |event| drop(from_agent.send(Event::Agent(event)));
        resume::follow(agent.try_clone()?, job.holding.clone(), deposit.clone(), report)?;
        thread::Builder::new().spawn(move || {
            signals.forever().try_for_each(|info| sender.send(Event::Signal(info.si_signo)).ok())
        })?;
        Ok(Self {
            lease: Lease::new(Instant::now()),
            job,
            parent,
            agent,
            is_agent_down: false,
            deposit,
            events,
            group: Process::read(getpid()).map(|own| own.group),
            command: None,
            status: None,
            has_descendants: false,
            interrupt: None,
            was_signalled: false,
            is_synced: false,
            is_lost: false,
            kill_at: None,
            has_reported_survivors: false,
        })
    }

    fn run(mut self) {
        let (code, signal) = self.run_command();
        if !self.is_lost {
            self.release(code == 0);
        }
        self.deposit.close();
        self.report(&ToParent::Exit { code, signal });
    }

    /// Runs the user's command and waits until the lock can safely be released. Returns the exit
    /// code, and the signal that killed the command, if any.
    fn run_command(&mut self) -> (u8, Option<i32>) {
        // The grant may be old: this process or its parent may have been stopped since.
        self.query_lease();
        self.run_until(|it| it.is_lost || it.interrupt.is_some() || it.lease.is_confirmed());
        if self.is_lost {
            return (1, None);
        }
        if let Some(Interrupt { number, .. }) = self.interrupt {
            return (signals::exit_code(number), Some(number));
        }
        if let Err(error) = self.spawn() {
            self.report(&ToParent::Error(format!("{error:#}")));
            return (CANNOT_RUN, None);
        }
        self.run_until(|it| it.status.is_some());
        let was_lost = self.is_lost;
        self.report(&ToParent::Sync);
        self.run_until(|it| it.is_synced);
        let signal = self.status.and_then(WaitStatus::terminating_signal);
        // Only a command that ends by itself may leave background jobs.
        if self.is_lost || self.interrupt.is_some() || self.was_signalled || signal.is_some() {
            self.terminate_leftovers();
            self.run_until(|it| !it.has_descendants);
        }
        let code = self.status.and_then(WaitStatus::exit_status);
        match (was_lost, signal) {
            (true, _) => (1, None),
            (false, Some(number)) => (signals::exit_code(number), signal),
            (false, None) => (code.and_then(|code| code.try_into().ok()).unwrap_or(1), None),
        }
    }

    #[expect(unsafe_code, reason = "only the child itself can ask to die with its parent")]
    fn spawn(&mut self) -> Result<()> {
        let (program, arguments) = self.job.command.split_first().context("no command")?;
        let mut command = Command::new(program);
        command.args(arguments).env("SPINGLASS_FENCE", self.job.holding.fence.to_string());
        // The last resort if parent and supervisor are killed together.
        let die_with_supervisor = || Ok(set_parent_process_death_signal(Some(Signal::KILL))?);
        // SAFETY: the closure makes one system call, and neither allocates nor locks.
        unsafe { command.pre_exec(die_with_supervisor) };
        let child = command.spawn().with_context(|| format!("cannot run {program:?}"))?;
        (self.command, self.has_descendants) = (Some(Pid::from_child(&child)), true);
        // This fails only in the leader of a process group, which a new child is not.
        let _ = setsid();
        Ok(())
    }

    /// Handles events and timers until the condition holds.
    fn run_until(&mut self, is_reached: impl Fn(&Self) -> bool) {
        while !is_reached(self) {
            if let Ok(event) = self.events.recv_timeout(self.time_to_next_timer()) {
                self.on_event(event);
            }
            self.has_descendants = tree::reap(|pid, status| {
                if self.command == Some(pid) {
                    (self.command, self.status) = (None, Some(status));
                }
            });
            self.on_timers(Instant::now());
        }
    }

    fn time_to_next_timer(&self) -> Duration {
        let now = Instant::now();
        let until = |time: Instant| time.saturating_duration_since(now);
        let lease = (!self.is_lost).then(|| until(self.lease.next_timer()));
        let interval = if self.has_reported_survivors { SLOW_KILL_INTERVAL } else { KILL_INTERVAL };
        let kill = self.kill_at.filter(|_| self.has_descendants);
        let kill = kill.map(|time| if time > now { until(time) } else { interval });
        lease.into_iter().chain(kill).min().unwrap_or(Duration::MAX)
    }

    fn on_event(&mut self, event: Event) {
        match event {
            Event::Agent(event) => self.on_agent(event),
            Event::Parent(Some(FromParent::Synced)) => self.is_synced = true,
            Event::Parent(Some(FromParent::Interrupt(interrupt))) => {
                let has_begun = self.command.is_some() || self.status.is_some();
                if interrupt.asks_to_stop() || !has_begun {
                    self.on_interrupt(interrupt);
                } else {
                    self.pass_on(interrupt.signal());
                }
            }
            Event::Parent(None) => {
                self.is_synced = true;
                self.terminate_by(Instant::now() + SHORT_GRACE);
            }
            // A service manager signals all processes, so the parent may report the same signal.
            Event::Signal(number) if number != Signal::CHILD.as_raw() && self.kill_at.is_none() => {
                let interrupt = Interrupt { number, is_typed: false };
                if interrupt.asks_to_stop() {
                    self.on_interrupt(interrupt);
                }
            }
            Event::Signal(_) => (),
        }
    }

    fn on_agent(&mut self, event: FromAgent) {
        match event {
            FromAgent::Answer(answer) => match *answer {
                Answer::LeaseLeft(left_ms) => self.lease.on_answer(Duration::from_millis(left_ms)),
                _ => self.on_lost("the agent could not renew it"),
            },
            FromAgent::Restarting => self.is_agent_down = true,
            FromAgent::Resumed(connection) => {
                (self.agent, self.is_agent_down) = (connection, false);
                self.lease.on_resumed(Instant::now());
                self.query_lease();
            }
            FromAgent::NotHeld => self.on_lost("the restarted agent does not hold it"),
            FromAgent::Ended => self.on_lost("the agent has ended"),
        }
    }

    fn on_timers(&mut self, now: Instant) {
        if !self.is_lost {
            if now >= self.lease.deadline() {
                let (down, late) =
                    ("the agent has not returned in time", "it was not renewed in time");
                self.on_lost(if self.is_agent_down { down } else { late });
            } else if self.lease.poll_query(now) {
                self.query_lease();
            }
        }
        let Some(kill_at) = self.kill_at.filter(|time| now >= *time && self.has_descendants) else {
            return;
        };
        let left = tree::descendants(&[]);
        for process in &left {
            process.signal(Signal::KILL);
        }
        if now >= kill_at + LOCK_GRACE
            && !self.has_reported_survivors
            && let Some(Process { pid, .. }) = left.first()
        {
            self.has_reported_survivors = true;
            self.notify(format!("waiting for process {pid}, which SIGKILL has not ended yet"));
        }
    }

    fn on_interrupt(&mut self, interrupt: Interrupt) {
        let command = self.command.and_then(Process::read);
        let has_left_group = command.is_some_and(|command| Some(command.group) != self.group);
        // The terminal has delivered a typed signal already. A second one would abort the command's
        // cleanup, and an interactive command may go on after Ctrl-C.
        if interrupt.is_typed && !has_left_group {
            self.interrupt.get_or_insert(interrupt);
            return;
        }
        self.interrupt = Some(Interrupt { is_typed: false, ..interrupt });
        for process in &tree::descendants(&[]) {
            process.signal(interrupt.signal());
        }
        self.kill_by(Instant::now() + SIGNAL_GRACE);
    }

    /// Signals only the command: a daemon's workers may die of what makes the daemon reload.
    fn pass_on(&mut self, signal: Signal) {
        self.was_signalled = true;
        if let Some(command) = self.command {
            // It may belong to another user.
            let _ = kill_process(command, signal);
        }
    }

    fn on_lost(&mut self, reason: &str) {
        if std::mem::replace(&mut self.is_lost, true) {
            return;
        }
        let now = Instant::now();
        let lost_at = self.lease.deadline().min(now);
        self.terminate_by(lost_at + SHORT_GRACE);
        let name = &self.job.holding.request.name;
        let text = format!("the lock {name:?} is lost ({reason}): stopping the command");
        self.report(&ToParent::Lost(text));
    }

    /// Sends SIGTERM to all descendant processes unless it was already sent, and schedules SIGKILL
    /// for `deadline`.
    fn terminate_by(&mut self, deadline: Instant) {
        let terminate = Interrupt { number: Signal::TERM.as_raw(), is_typed: false };
        if self.interrupt.replace(terminate).is_none_or(|last| last.number != terminate.number) {
            for process in &tree::descendants(&[]) {
                process.signal(Signal::TERM);
            }
        }
        self.kill_by(deadline);
    }

    /// Sends SIGTERM to the descendant processes that missed or ignore the earlier stop signal, as
    /// background jobs ignore SIGINT. Those that got it are left to finish their cleanup.
    fn terminate_leftovers(&mut self) {
        for process in tree::descendants(&[]) {
            let was_reached = self.interrupt.is_some_and(|interrupt| {
                let was_sent = !interrupt.is_typed || Some(process.group) == self.group;
                was_sent && !process.ignores(interrupt.signal())
            });
            if !was_reached {
                process.signal(Signal::TERM);
            }
        }
        self.kill_by(Instant::now() + SIGNAL_GRACE);
    }

    fn kill_by(&mut self, deadline: Instant) {
        self.kill_at = Some(self.kill_at.map_or(deadline, |earlier| earlier.min(deadline)));
    }

    /// Releases the lock, and waits for the confirmation until the lease expires.
    fn release(&mut self, has_succeeded: bool) {
        // A command that was asked to stop may exit with 0 without having done its work.
        let is_done = has_succeeded && self.interrupt.is_none();
        let _ = send(&self.agent, &Finished { is_done });
        let deadline = self.lease.deadline() + LOCK_GRACE;
        let left = || deadline.saturating_duration_since(Instant::now());
        while let Ok(event) = self.events.recv_timeout(left()) {
            let Event::Agent(event) = event else { continue };
            match event {
                FromAgent::Answer(answer) => match *answer {
                    Answer::Done => return,
                    Answer::LeaseLeft(_) => (),
                    _ => break,
                },
                FromAgent::Restarting => (),
                FromAgent::Resumed(connection) => {
                    self.agent = connection;
                    let _ = send(&self.agent, &Finished { is_done });
                }
                // The former agent has released it, since its lease cannot have run out yet.
                FromAgent::NotHeld => return,
                FromAgent::Ended => break,
            }
        }
        self.notify(String::from(
            "the store did not confirm the release of the lock: another machine may run the \
             command, too",
        ));
    }

    fn query_lease(&self) {
        // If the agent is gone, the thread that reads its answers reports that.
        let _ = send(&self.agent, &LEASE_QUERY);
    }

    fn notify(&self, text: String) {
        self.report(&ToParent::Notice(text));
    }

    /// Sends a message to the parent process. This does not block even if the parent is stopped,
    /// since a run's few messages fit into the socket's buffer.
    fn report(&self, message: &ToParent) {
        let _ = send(&self.parent, message);
    }
}

/// Takes ownership of a socket descriptor inherited from the parent process, and sets close-on-exec
/// so that the user's command does not inherit it.
#[expect(unsafe_code, reason = "an inherited descriptor is known only by its number")]
fn inherited_socket(number: &OsString) -> Result<UnixStream> {
    let number = number.to_str().and_then(|number| number.parse::<RawFd>().ok());
    let is_open = |number: &RawFd| std::fs::read_link(format!("/proc/self/fd/{number}")).is_ok();
    let number = number.filter(|number| *number > 2).filter(is_open);
    let number = number.context("invalid file descriptor")?;
    // SAFETY: the descriptor is open, and nothing owns it: this process has opened nothing yet.
    let socket = unsafe { OwnedFd::from_raw_fd(number) };
    fcntl_setfd(&socket, FdFlags::CLOEXEC)?;
    Ok(socket.into())
}

/// Spawns a thread that forwards each message from the parent to `events`, followed by a `None`
/// event when it disconnects.
fn forward(mut parent: Channel, events: SyncSender<Event>) -> io::Result<()> {
    let read = move || {
        while let Some(message) = parent.next() {
            let _ = events.send(Event::Parent(Some(message)));
        }
        let _ = events.send(Event::Parent(None));
    };
    thread::Builder::new().spawn(read).map(drop)
}
