//! Members as separate processes: starts them, gives them commands, stops and continues them.
//!
//! Dropping [`Processes`] kills all its members, also stopped ones. If the controller dies without
//! dropping it, the kernel kills them, as each member asks at its start (`PR_SET_PDEATHSIG`). The
//! kernel does so when the thread that started the member ends, so controllers run on one thread.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use rustix::fs::{Access, access};
use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, Command};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use crate::clock::monotonic_ns;
use crate::member::load::Published;
use crate::member::protocol::{About, Order, Progress, Report, Root, Setup, Step, Tally};
use crate::statistics::Histogram;

/// The maximum number of root zone snapshots that the controller keeps.
const ROOTS_MAX: usize = 4096;
/// The capacity of the queue of member reports that the benchmark controller has yet to read.
const REPORTS_MAX: usize = 4096;
/// The timeout for a benchmark member to start, or to report its statistics.
const START_TIME: Duration = Duration::from_secs(20);
/// The timeout for all benchmark members to discover one another. At 50 % packet loss, 32 members
/// need about 40 s.
const MEET_TIME: Duration = Duration::from_secs(120);
/// The delay between announcing a new measurement step and its first time bin, so that every member
/// can read the command.
const STEP_LEAD: Duration = Duration::from_millis(60);
/// The arguments that make one of this package's binaries run as a member process.
const OURS: &[&str] = &["member"];
/// Clock ticks per second in /proc: `USER_HZ`, the same on every current Linux.
const TICKS_PER_SECOND: f64 = 100.0;

/// The executable that member processes run.
#[derive(Debug, Clone, Default)]
pub enum Program {
    /// Member processes run the current executable's `member` subcommand.
    #[default]
    Own,
    /// Member processes run the `member` subcommand of another executable of this package.
    Ours(PathBuf),
    /// The executable of a third-party system's benchmark member, run without a subcommand.
    Theirs(PathBuf),
}

impl Program {
    /// The error for a member whose process ends too early.
    const fn ended(&self) -> &'static str {
        match self {
            Self::Own | Self::Ours(_) => {
                "its process has ended. If it printed no error above, check whether the system ran \
                 out of memory, and try fewer --members"
            }
            Self::Theirs(_) => {
                "its process has ended. Look for its error above; it must obey the commands that \
                 docs/lab/add-a-system.md lists"
            }
        }
    }
}

/// Checks that a third-party system's benchmark executable exists, so that a long measurement does
/// not fail midway.
///
/// # Errors
/// There is no such program.
pub fn check_theirs(program: &Path) -> Result<()> {
    let runs = |file: &Path| file.is_file() && access(file, Access::EXEC_OK).is_ok();
    let is_there = if program.components().count() == 1 {
        let folders = std::env::var_os("PATH").unwrap_or_default();
        std::env::split_paths(&folders).any(|folder| runs(&folder.join(program)))
    } else {
        runs(program)
    };
    ensure!(
        is_there,
        "--against {}: there is no such program. Build it as docs/lab/opponents.md says, and give \
         its path, such as ./zenoh-member",
        program.display()
    );
    Ok(())
}

/// How to start member processes: which executable, and in which network namespaces.
#[derive(Debug, Clone, Default)]
pub struct Launcher {
    /// The executable that each member process runs.
    pub program: Program,
    /// Each member's network namespace and address; empty on loopback.
    pub places: Vec<(String, SocketAddr)>,
}

impl Launcher {
    fn command(&self, index: usize) -> Result<Command> {
        let (program, arguments) = match &self.program {
            Program::Own => {
                (std::env::current_exe().context("cannot find this program's own file")?, OURS)
            }
            Program::Ours(program) => (program.clone(), OURS),
            Program::Theirs(program) => (program.clone(), &[][..]),
        };
        let mut command = match self.places.get(index) {
            None => Command::new(program),
            Some((namespace, _)) => {
                // `ip` replaces itself with the program, so that signals reach the program.
                let mut command = Command::new("ip");
                command.args(["netns", "exec", namespace]).arg(program);
                command
            }
        };
        command.args(arguments);
        Ok(command)
    }
}

/// The child process that runs one demo or benchmark member.
#[derive(Debug)]
struct Member {
    child: Child,
    orders: ChildStdin,
    pid: Pid,
    address: Option<SocketAddr>,
    progress: Progress,
    /// When the member's latest progress report arrived.
    progress_at: Instant,
}

/// Controls a set of members that run as child processes. By convention, the first one is the
/// sender.
#[derive(Debug)]
pub struct Processes {
    members: Vec<Member>,
    reports: mpsc::Receiver<(usize, Report)>,
    step: Step,
    datagram_bytes: usize,
    /// The third-party system under test, as the first member to report describes it, with the
    /// helper processes of all members. `None` for Spinglass.
    about: Option<About>,
    /// The latest snapshots of the table's root zone from the observing member, oldest first.
    roots: Vec<Root>,
    /// When each member last changed its membership table row, as pairs of member index and time in
    /// nanoseconds.
    changes: Vec<(usize, u64)>,
}

impl Processes {
    const fn empty(reports: mpsc::Receiver<(usize, Report)>) -> Self {
        Self {
            members: Vec::new(),
            reports,
            step: Step { number: 0, begin_ns: 0, bin_ns: 0 },
            datagram_bytes: 0,
            about: None,
            roots: Vec::new(),
            changes: Vec::new(),
        }
    }

    /// Starts `count` members, and waits until they all know one another.
    ///
    /// # Errors
    /// A member does not start, or they do not find each other in time.
    pub async fn start(count: usize, setup: &Setup) -> Result<Self> {
        Self::launch(&Launcher::default(), count, 0, setup).await
    }

    /// Like [`Self::start`], but the last `hostile` members act maliciously once measurement
    /// begins.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_with(count: usize, hostile: usize, setup: &Setup) -> Result<Self> {
        Self::launch(&Launcher::default(), count, hostile, setup).await
    }

    /// Like [`Self::start_with`], with members started by `launcher`.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn launch(
        launcher: &Launcher,
        count: usize,
        hostile: usize,
        setup: &Setup,
    ) -> Result<Self> {
        Self::launch_with(launcher, &[], count, hostile, setup).await
    }

    /// Like [`Self::launch`], with further arguments for each member's program.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn launch_with(
        launcher: &Launcher,
        arguments: &[OsString],
        count: usize,
        hostile: usize,
        setup: &Setup,
    ) -> Result<Self> {
        let (sender, reports) = mpsc::channel(REPORTS_MAX);
        let mut processes = Self::empty(reports);
        let mut setup = setup.clone();
        for index in 0..count {
            setup.index = index;
            setup.hostile = index + hostile >= count;
            setup.bind = launcher.places.get(index).map(|(_, address)| *address).or(setup.bind);
            processes.spawn(launcher, arguments, index, &setup, sender.clone()).await?;
            setup.record = None;
            if index == 0 {
                processes.await_bound(1).await?;
                setup.seeds =
                    processes.members.iter().filter_map(|member| member.address).collect();
            }
        }
        processes.await_bound(count).await?;
        processes.await_all_known().await?;
        Ok(processes)
    }

    /// Like [`Self::start`], but each member binds its address in `bound` and advertises the one in
    /// `advertised`.
    #[doc(hidden)]
    pub async fn start_advertising(
        bound: &[SocketAddr],
        advertised: &[SocketAddr],
        setup: &Setup,
    ) -> Result<Self> {
        let (sender, reports) = mpsc::channel(REPORTS_MAX);
        let (mut processes, launcher) = (Self::empty(reports), Launcher::default());
        for (index, (bind, address)) in bound.iter().zip(advertised).enumerate() {
            let arguments = [format!("--advertise={address}").into()];
            let setup = Setup { index, bind: Some(*bind), ..setup.clone() };
            processes.spawn(&launcher, &arguments, index, &setup, sender.clone()).await?;
        }
        processes.await_bound(bound.len()).await?;
        processes.await_all_known().await?;
        Ok(processes)
    }

    /// Waits until all members know one another.
    async fn await_all_known(&mut self) -> Result<()> {
        let (count, peers) = (self.count(), self.addresses());
        self.order_all(&Order::Await { members: count, peers }).await?;
        self.gather(count, MEET_TIME, |report| matches!(report, Report::Ready).then_some(()))
            .await
            .context("the members did not all find one another")?;
        Ok(())
    }

    /// Starts a member for each setup, and waits until all have bound their sockets, but not until
    /// they know one another. The others join through the first `seeds` members.
    ///
    /// # Errors
    /// A member does not start.
    pub async fn start_each(launcher: &Launcher, setups: &[Setup], seeds: usize) -> Result<Self> {
        let (sender, reports) = mpsc::channel(REPORTS_MAX);
        let mut processes = Self::empty(reports);
        for (index, setup) in setups.iter().enumerate() {
            let mut setup = setup.clone();
            if index == seeds {
                processes.await_bound(index).await?;
            }
            if index >= seeds {
                setup.seeds = processes.addresses().into_iter().take(seeds).collect();
            }
            processes.spawn(launcher, &[], index, &setup, sender.clone()).await?;
        }
        processes.await_bound(setups.len()).await?;
        Ok(processes)
    }

    async fn spawn(
        &mut self,
        launcher: &Launcher,
        arguments: &[OsString],
        index: usize,
        setup: &Setup,
        reports: mpsc::Sender<(usize, Report)>,
    ) -> Result<()> {
        let mut child = launcher
            .command(index)?
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .context("cannot start a member's process")?;
        let pid = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
        let pid = pid.context(launcher.program.ended())?;
        let orders = child.stdin.take().context("a member's standard input is piped")?;
        let output = child.stdout.take().context("a member's standard output is piped")?;
        let ended = launcher.program.ended();
        tokio::spawn(async move {
            let mut lines = BufReader::new(output).lines();
            while let Ok(Some(line)) = lines.next_line().await {
                let report = serde_json::from_str(&line)
                    .unwrap_or_else(|error| Report::Trouble(format!("{error} in {line:?}")));
                if reports.send((index, report)).await.is_err() {
                    return;
                }
            }
            // A member runs until the controller kills it, and no longer reads its reports.
            let _ = reports.send((index, Report::Trouble(ended.into()))).await;
        });
        let (progress, progress_at) = (Progress::default(), Instant::now());
        let mut member = Member { child, orders, pid, address: None, progress, progress_at };
        let line = serde_json::to_string(setup)?;
        member.write_line(&line).await.context(ended)?;
        self.members.push(member);
        Ok(())
    }

    async fn await_bound(&mut self, count: usize) -> Result<()> {
        let missing = self.members.iter().take(count).filter(|m| m.address.is_none()).count();
        let bound = self
            .gather(missing, START_TIME, |report| match report {
                Report::Bound { address, datagram_bytes } => Some((*address, *datagram_bytes)),
                _ => None,
            })
            .await
            .context("a member did not start")?;
        for (index, (address, datagram_bytes)) in bound {
            self.datagram_bytes = datagram_bytes;
            if let Some(member) = self.members.get_mut(index) {
                member.address = Some(address);
            }
        }
        Ok(())
    }

    /// How many members there are.
    pub const fn count(&self) -> usize {
        self.members.len()
    }

    /// Returns the maximum size of the datagrams that the members send, in bytes.
    pub const fn datagram_bytes(&self) -> usize {
        self.datagram_bytes
    }

    /// Returns the description of the third-party system that the members run; `None` for
    /// Spinglass.
    pub const fn about(&self) -> Option<&About> {
        self.about.as_ref()
    }

    /// The members' process ids.
    pub fn pids(&self) -> Vec<Pid> {
        self.members.iter().map(|member| member.pid).collect()
    }

    /// Returns the socket addresses that the started members have reported, in member order.
    pub fn addresses(&self) -> Vec<SocketAddr> {
        self.members.iter().filter_map(|member| member.address).collect()
    }

    /// Returns each member's latest progress report, in member order.
    pub fn progress(&self) -> impl Iterator<Item = &Progress> {
        self.members.iter().map(|member| &member.progress)
    }

    /// Returns each benchmark member's latest progress report, and when it arrived.
    pub fn progress_with_times(&self) -> impl Iterator<Item = (&Progress, Instant)> {
        self.members.iter().map(|member| (&member.progress, member.progress_at))
    }

    /// Returns the latest snapshots of the table's root zone from the observing member, oldest
    /// first.
    pub fn roots(&self) -> &[Root] {
        &self.roots
    }

    /// Returns when `member` last changed its membership table row, if it has since
    /// [`Self::forget_changes`].
    pub fn change_of(&self, member: usize) -> Option<u64> {
        self.changes.iter().find(|(other, _)| *other == member).map(|(_, at_ns)| *at_ns)
    }

    /// Clears the recorded times at which members changed their table rows.
    pub fn forget_changes(&mut self) {
        self.changes.clear();
    }

    /// Sends a controller command to one member process.
    ///
    /// # Errors
    /// The member has ended.
    pub async fn order(&mut self, index: usize, order: &Order) -> Result<()> {
        let line = serde_json::to_string(order)?;
        let member = self.members.get_mut(index).context("there is no such member")?;
        member.write_line(&line).await.with_context(|| format!("member {index} has ended"))
    }

    /// Sends a controller command to every member process.
    ///
    /// # Errors
    /// A member has ended.
    pub async fn order_all(&mut self, order: &Order) -> Result<()> {
        for index in 0..self.count() {
            self.order(index, order).await?;
        }
        Ok(())
    }

    /// Starts a new measurement step at every member, with counts reset and time bins of width
    /// `bin`. Waits until the first bin begins.
    ///
    /// # Errors
    /// A member has ended.
    pub async fn begin_step(&mut self, bin: Duration) -> Result<Step> {
        self.begin_step_confirmed(bin, &[]).await
    }

    /// Like [`Self::begin_step`], but also waits until the members in `by` have read the command,
    /// so that they count the first message even on a busy machine.
    ///
    /// # Errors
    /// A member has ended, or does not answer in time.
    pub async fn begin_step_confirmed(&mut self, bin: Duration, by: &[usize]) -> Result<Step> {
        let bin_ns = u64::try_from(bin.as_nanos()).unwrap_or(u64::MAX);
        let lead = u64::try_from(STEP_LEAD.as_nanos()).unwrap_or(0);
        let begin_ns = monotonic_ns() + lead;
        self.step = Step { number: self.step.number + 1, begin_ns, bin_ns };
        self.order_all(&Order::Step(self.step)).await?;
        self.tallies_of(by).await?;
        let left = begin_ns.saturating_sub(monotonic_ns());
        tokio::time::sleep(Duration::from_nanos(left)).await;
        Ok(self.step)
    }

    /// Waits until the sender has published all requested messages. Returns its publishing
    /// statistics and the elapsed seconds.
    ///
    /// # Errors
    /// The sender does not finish within `limit`.
    pub async fn await_published(&mut self, limit: Duration) -> Result<(Published, f64)> {
        self.await_senders(1, limit).await?.pop().context("the sender reported nothing")
    }

    /// Like [`Self::await_published`], for several senders, in the order of their indices.
    ///
    /// # Errors
    /// A sender does not finish within `limit`.
    pub async fn await_senders(
        &mut self,
        senders: usize,
        limit: Duration,
    ) -> Result<Vec<(Published, f64)>> {
        let mut found = self
            .gather(senders, limit, |report| match report {
                Report::Published { count, seconds, held } => {
                    let held = Histogram::from_buckets(held);
                    Some((Published { count: *count, held }, *seconds))
                }
                _ => None,
            })
            .await
            .context("the sender did not finish in time")?;
        found.sort_by_key(|(index, _)| *index);
        Ok(found.into_iter().map(|(_, published)| published).collect())
    }

    /// Waits until every member reports the watched value in its root zone's summary. Returns the
    /// monotonic time at which the last one saw it.
    ///
    /// # Errors
    /// A member does not report it within `limit`.
    pub async fn await_reached(&mut self, limit: Duration) -> Result<u64> {
        let reached = self
            .gather(self.count(), limit, |report| match report {
                Report::Reached { at_ns } => Some(*at_ns),
                _ => None,
            })
            .await
            .context("not every member's root showed the value in time")?;
        Ok(reached.into_iter().map(|(_, at_ns)| at_ns).max().unwrap_or(0))
    }

    /// Fetches every member's statistics for the current measurement step, in member order.
    ///
    /// # Errors
    /// A member does not answer in time.
    pub async fn tallies(&mut self) -> Result<Vec<Tally>> {
        let indices: Vec<usize> = (0..self.count()).collect();
        self.tallies_of(&indices).await
    }

    /// Fetches the current measurement step's statistics from the members in `indices`, in that
    /// order.
    ///
    /// # Errors
    /// A member does not answer in time.
    pub async fn tallies_of(&mut self, indices: &[usize]) -> Result<Vec<Tally>> {
        for index in indices {
            self.order(*index, &Order::Tell).await?;
        }
        let step = self.step.number;
        let mut tallies = self
            .gather(indices.len(), START_TIME, |report| match report {
                Report::Tally(tally) if tally.step == step => Some(tally.clone()),
                _ => None,
            })
            .await
            .context("a member did not report its counts")?;
        tallies.sort_by_key(|(index, _)| indices.iter().position(|wanted| wanted == index));
        Ok(tallies.into_iter().map(|(_, tally)| *tally).collect())
    }

    /// Processes member reports until `end`, recording their progress. Returns `true` early if a
    /// sender finishes publishing.
    ///
    /// # Errors
    /// A member reports trouble, or has ended.
    pub async fn watch_until(&mut self, end: Instant) -> Result<bool> {
        while let Ok(report) = timeout_at(end, self.reports.recv()).await {
            let (index, report) = report.context("every member has ended")?;
            if let Some(Report::Published { .. }) = self.keep(index, report)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn gather<T>(
        &mut self,
        count: usize,
        limit: Duration,
        wanted: impl Fn(&Report) -> Option<T>,
    ) -> Result<Vec<(usize, T)>> {
        let end = Instant::now() + limit;
        let mut found = Vec::with_capacity(count);
        while found.len() < count {
            let Ok(report) = timeout_at(end, self.reports.recv()).await else {
                bail!("{} of {count} members reported within {limit:?}", found.len());
            };
            let (index, report) = report.context("every member has ended")?;
            let Some(report) = self.keep(index, report)? else { continue };
            found.extend(wanted(&report).map(|value| (index, value)));
        }
        Ok(found)
    }

    /// Stores a member's status report, or turns its failure report into an error. Returns any
    /// other report for the caller to handle.
    fn keep(&mut self, index: usize, report: Report) -> Result<Option<Report>> {
        match report {
            Report::Trouble(trouble) => bail!("member {index}: {trouble}"),
            Report::Progress(progress) => {
                if let Some(member) = self.members.get_mut(index) {
                    (member.progress, member.progress_at) = (progress, Instant::now());
                }
                Ok(None)
            }
            Report::About(about) => {
                match &mut self.about {
                    None => self.about = Some(about),
                    Some(known) => known.processes.extend(about.processes),
                }
                Ok(None)
            }
            Report::Root(root) => {
                if self.roots.len() >= ROOTS_MAX {
                    self.roots.remove(0);
                }
                self.roots.push(root);
                Ok(None)
            }
            Report::Changed { at_ns } => {
                self.changes.retain(|(member, _)| *member != index);
                self.changes.push((index, at_ns));
                Ok(None)
            }
            other => Ok(Some(other)),
        }
    }

    /// Processor seconds, user and system, that all members have used so far, with the processes
    /// that they started.
    pub fn processor_seconds(&self) -> f64 {
        self.processor_seconds_by_process().iter().sum()
    }

    /// Like [`Self::processor_seconds`], for each member and then each process that they started.
    pub fn processor_seconds_by_process(&self) -> Vec<f64> {
        let beside = self.about.iter().flat_map(|about| &about.processes);
        let beside = beside.filter_map(|process| Pid::from_raw(*process));
        let all = self.members.iter().map(|member| member.pid).chain(beside);
        all.map(|pid| processor_seconds(pid).unwrap_or_default()).collect()
    }

    /// Returns the resident memory of each member process.
    pub fn resident(&self) -> Vec<Resident> {
        self.members.iter().filter_map(|member| resident(member.pid)).collect()
    }

    /// Stops all member processes, and waits until they have exited.
    pub async fn end(mut self) {
        for member in &mut self.members {
            // The process may have ended already.
            let _ = member.child.start_kill();
        }
        for member in &mut self.members {
            let _ = member.child.wait().await;
        }
    }
}

impl Member {
    async fn write_line(&mut self, line: &str) -> Result<()> {
        self.orders.write_all(line.as_bytes()).await?;
        self.orders.write_all(b"\n").await?;
        self.orders.flush().await?;
        Ok(())
    }
}

/// Pauses a process with SIGSTOP if `stopped` is set, and otherwise resumes it with SIGCONT.
pub(crate) fn set_stopped(pid: Pid, stopped: bool) {
    let signal = if stopped { Signal::STOP } else { Signal::CONT };
    // If the process has ended, its silence shows it.
    let _ = kill_process(pid, signal);
}

/// The memory that a process holds, in bytes.
#[derive(Debug, Clone, Copy)]
pub struct Resident {
    /// The process's total resident memory.
    pub bytes: u64,
    /// The process's anonymous memory, which excludes file-backed pages such as its code.
    pub private_bytes: u64,
}

/// Reads a process's resident memory from `/proc`; `None` if it is unavailable.
pub fn resident(pid: Pid) -> Option<Resident> {
    let status = std::fs::read_to_string(format!("/proc/{}/status", pid.as_raw_nonzero())).ok()?;
    let bytes = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        let kilobytes: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
        Some(kilobytes << 10)
    };
    Some(Resident { bytes: bytes("VmRSS:")?, private_bytes: bytes("RssAnon:")? })
}

/// Processor seconds, user and system, that a process has used so far.
pub fn processor_seconds(pid: Pid) -> Option<f64> {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", pid.as_raw_nonzero())).ok()?;
    // The program's name, in parentheses, may hold blanks; utime and stime are the 12th and 13th
    // fields after it.
    let (_, fields) = stat.rsplit_once(") ")?;
    let ticks = fields.split(' ').skip(11).take(2).filter_map(|field| field.parse::<f64>().ok());
    Some(ticks.sum::<f64>() / TICKS_PER_SECOND)
}
