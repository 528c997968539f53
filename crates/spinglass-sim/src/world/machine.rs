//! Machines: processors that members share.
//!
//! The members of a machine run in turn, for up to 3 ms each while others wait. Their work takes
//! time: datagrams, bytes, sends and signatures. A member that waits for a processor does not read
//! its socket, whose buffer loses datagrams when it is full. A member without a machine does all
//! its work at once.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::Datagram;

use super::{Entry, Observer, Source, World};
use crate::host::{Work, address};
use crate::queue::nanos;

/// The CPU time slice of a simulated member while others wait, in nanoseconds: the Linux
/// scheduler's base slice.
const TURN_NANOS: u64 = 3_000_000;
/// The maximum number of datagrams that a simulated member reads from its socket in one call.
const BATCH_MAX: usize = 64;
/// The minimum time, in nanoseconds, between two notifications to the protocol core that its socket
/// has been drained.
const EMPTIED_NANOS: u64 = 10_000_000;

/// A simulated machine, whose equally fast CPU cores are shared by its members.
#[derive(Debug, Clone, PartialEq)]
pub struct Machine {
    /// The number of CPU cores of the simulated machine.
    pub cores: u32,
    /// The processors' speed: with 0.5, all work takes twice as long as its [`Costs`].
    pub speed: f64,
    /// The CPU time that each operation, such as sending or signing, takes at speed 1.
    pub costs: Costs,
}

impl Machine {
    /// Creates a machine with `cores` CPU cores, each as fast as the real one on which the default
    /// costs were measured.
    #[must_use]
    pub fn new(cores: u32) -> Self {
        Self { cores, speed: 1.0, costs: Costs::default() }
    }
}

/// The simulated CPU time of each operation that a member performs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Costs {
    /// The CPU time for waking up and making one call that reads the socket.
    pub batch: Duration,
    /// The fixed CPU time per received datagram, excluding the cost that depends on its size.
    pub datagram: Duration,
    /// The CPU time for decrypting, hashing and copying one received KiB.
    pub received_kib: Duration,
    /// The CPU time for one call that sends a batch of datagrams to one destination.
    pub send: Duration,
    /// The CPU time for each KiB sent to one destination.
    pub sent_kib: Duration,
    /// The CPU time for creating one signature.
    pub sign: Duration,
    /// The CPU time for verifying one signature.
    pub check: Duration,
}

/// The default CPU costs of simulated operations, measured on one core of a Xeon with AVX-512, with
/// segmentation offload on loopback.
impl Default for Costs {
    fn default() -> Self {
        Self {
            batch: Duration::from_nanos(3_000),
            datagram: Duration::from_nanos(300),
            received_kib: Duration::from_nanos(1_300),
            send: Duration::from_nanos(1_900),
            sent_kib: Duration::from_nanos(300),
            sign: Duration::from_nanos(22_000),
            check: Duration::from_nanos(39_000),
        }
    }
}

impl Costs {
    /// Returns the CPU time, in nanoseconds, of the receive, send and signature operations counted
    /// in `batch`.
    fn of(&self, batch: &Batch) -> u64 {
        let Batch { datagrams, bytes, sent, signed, checked } = *batch;
        let times = |cost: Duration, count: u64| nanos(cost) * count;
        nanos(self.batch)
            + times(self.datagram, datagrams)
            + times(self.received_kib, bytes) / 1024
            + times(self.send, sent.calls)
            + times(self.sent_kib, sent.bytes) / 1024
            + times(self.sign, signed)
            + times(self.check, checked)
    }
}

/// Counts of the operations in one iteration of a member's event loop, from which its CPU time is
/// computed.
#[derive(Debug, Default)]
struct Batch {
    datagrams: u64,
    bytes: u64,
    sent: Work,
    signed: u64,
    checked: u64,
}

/// The scheduler state of all simulated machines: their CPU cores and the members' processes.
#[derive(Debug, Default)]
pub(super) struct Machines {
    machines: Vec<Shared>,
    cores: Vec<Core>,
    /// The simulated processes by member index, up to the highest index that is assigned to a
    /// machine.
    processes: Vec<Process>,
}

/// A machine, and the members that wait for one of its processors.
#[derive(Debug)]
struct Shared {
    machine: Machine,
    waiting: VecDeque<usize>,
    /// The indices of this machine's idle CPU cores.
    idle: Vec<usize>,
}

#[derive(Debug)]
struct Core {
    machine: usize,
    member: Option<usize>,
    /// The time, in nanoseconds, at which the running member's time slice on this CPU core ends.
    turn_ends: u64,
}

/// A member's process on a machine.
#[derive(Debug, Default)]
struct Process {
    machine: Option<usize>,
    /// Datagrams in the socket's buffer.
    socket: VecDeque<(Source, Arc<[u8]>)>,
    bytes: usize,
    /// The last time at which the socket buffer was empty. `reported_at` is when the protocol core
    /// was last notified of that.
    empty_at: u64,
    reported_at: u64,
    is_due: bool,
    /// Whether the member waits for a processor, or has one.
    runs: bool,
    /// The member's totals of signatures created and verified that have already been charged as CPU
    /// time.
    signatures: (u64, u64),
}

impl Process {
    fn has_work(&self) -> bool {
        self.is_due || !self.socket.is_empty()
    }
}

impl Machines {
    fn process(&mut self, member: usize) -> Option<&mut Process> {
        self.processes.get_mut(member).filter(|process| process.machine.is_some())
    }

    /// Whether a member is assigned to a simulated machine, and so competes for its CPU cores.
    pub(super) fn have(&self, member: usize) -> bool {
        self.processes.get(member).is_some_and(|process| process.machine.is_some())
    }

    /// Adds a member to its machine's run queue, unless it is already runnable. Returns an idle CPU
    /// core for it, if any.
    fn wake(&mut self, member: usize) -> Option<usize> {
        let process = self.processes.get_mut(member)?;
        if std::mem::replace(&mut process.runs, true) {
            return None;
        }
        let machine = self.machines.get_mut(process.machine?)?;
        machine.waiting.push_back(member);
        machine.idle.pop()
    }

    /// The member that a processor runs next.
    fn next(&mut self, position: usize, now: u64) -> Option<usize> {
        let core = self.cores.get_mut(position)?;
        let machine = self.machines.get_mut(core.machine)?;
        if let Some(member) = core.member.take() {
            let process = self.processes.get_mut(member)?;
            if !process.has_work() {
                process.runs = false;
            } else if now < core.turn_ends || machine.waiting.is_empty() {
                core.member = Some(member);
                return core.member;
            } else {
                machine.waiting.push_back(member);
            }
        }
        core.member = machine.waiting.pop_front();
        core.turn_ends = now + TURN_NANOS;
        if core.member.is_none() {
            machine.idle.push(position);
        }
        core.member
    }

    /// Deschedules a member from its CPU core. The member stays stopped until its timer wakes it.
    fn stop(&mut self, position: usize, member: usize) {
        if let Some(core) = self.cores.get_mut(position) {
            core.member = None;
        }
        if let Some(process) = self.processes.get_mut(member) {
            process.runs = false;
        }
    }

    /// The nanoseconds that a member's work takes on its machine.
    fn cost(&self, member: usize, batch: &Batch) -> u64 {
        let process = self.processes.get(member);
        let machine = process.and_then(|process| self.machines.get(process.machine?));
        machine.map_or(0, |Shared { machine, .. }| {
            (machine.costs.of(batch) as f64 / machine.speed).ceil() as u64
        })
    }
}

impl World {
    /// Places `members` on one simulated machine, whose CPU cores they share from now on.
    ///
    /// # Panics
    /// If a member has a machine already, or the machine can't run: bugs of the scenario.
    pub fn share_machine(&mut self, members: impl IntoIterator<Item = usize>, machine: Machine) {
        assert!(machine.cores > 0 && machine.speed > 0.0, "a machine has processors that run");
        let position = self.machines.machines.len();
        let cores = self.machines.cores.len();
        let idle = (cores..cores + machine.cores as usize).collect();
        let core = || Core { machine: position, member: None, turn_ends: 0 };
        self.machines.cores.extend((0..machine.cores).map(|_| core()));
        self.machines.machines.push(Shared { machine, waiting: VecDeque::new(), idle });
        for member in members {
            let processes = self.machines.processes.len().max(member + 1);
            self.machines.processes.resize_with(processes, Process::default);
            let process = &mut self.machines.processes[member];
            assert!(process.machine.is_none(), "member {member} has a machine");
            process.machine = Some(position);
        }
    }

    /// Sets the CPU speed factor of the simulated machine on which `member` runs.
    ///
    /// # Panics
    /// If the member has none, or would never finish: bugs of the scenario.
    pub fn set_speed(&mut self, member: usize, speed: f64) {
        assert!(speed > 0.0, "a processor runs");
        let position = self.machines.process(member).and_then(|process| process.machine);
        self.machines.machines[position.expect("the member has a machine")].machine.speed = speed;
    }

    /// Returns how long a member's socket buffer has been non-empty. It is zero for a member that
    /// is not on a simulated machine.
    #[must_use]
    pub fn unread_for(&self, member: usize) -> Duration {
        let process =
            self.machines.processes.get(member).filter(|process| !process.socket.is_empty());
        Duration::from_nanos(process.map_or(0, |process| self.now - process.empty_at))
    }

    /// Queues a datagram in the socket buffer of a member on a simulated machine, and wakes the
    /// member. Drops the datagram if the buffer is full.
    pub(super) fn buffer(&mut self, member: usize, from: Source, bytes: Arc<[u8]>) {
        let (now, capacity) = (self.now, self.socket_bytes);
        let is_up = self.node(member).is_some();
        let Some(process) = self.machines.process(member).filter(|_| is_up) else { return };
        if process.bytes + bytes.len() > capacity {
            self.overflowed += 1;
            return;
        }
        if process.socket.is_empty() {
            process.empty_at = now;
        }
        process.bytes += bytes.len();
        process.socket.push_back((from, bytes));
        self.wake(member);
    }

    /// Marks the timer of a member on a simulated machine as due, and queues the member for a CPU
    /// core.
    pub(super) fn make_due(&mut self, member: usize) {
        if let Some(process) = self.machines.process(member) {
            process.is_due = true;
        }
        self.wake(member);
    }

    fn wake(&mut self, member: usize) {
        if let Some(core) = self.machines.wake(member) {
            self.queue.push(self.now, Entry::Core { core });
        }
    }

    /// Runs the next runnable member on a free CPU core, and schedules the time at which the core
    /// is free again.
    pub(super) fn on_core(&mut self, core: usize, observer: &mut impl Observer) {
        let Some(member) = self.machines.next(core, self.now) else { return };
        let is_due = self.machines.process(member).is_some_and(|process| process.is_due);
        let blocked = self.blocked_until(member).filter(|_| !is_due);
        let taken = if let Some(wakes) = self.asleep_until(member).max(blocked) {
            self.machines.stop(core, member);
            self.set_timer(member, wakes);
            0
        } else {
            self.work(member, observer)
        };
        self.queue.push(self.now + taken, Entry::Core { core });
    }

    /// Runs one iteration of a member's event loop, which reads its socket and checks its timers,
    /// and returns the CPU time in nanoseconds. Outgoing datagrams are not delayed by that time.
    fn work(&mut self, member: usize, observer: &mut impl Observer) -> u64 {
        let (moment, now) = (self.now, self.local_now(member));
        let reads = if self.blocked_until(member).is_none() { BATCH_MAX } else { 0 };
        let Some(process) = self.machines.process(member) else { return 0 };
        let read: Vec<_> = process.socket.drain(..reads.min(process.socket.len())).collect();
        let is_due = std::mem::take(&mut process.is_due);
        let bytes = read.iter().map(|(_, bytes)| bytes.len()).sum::<usize>();
        process.bytes -= bytes;
        let mut reports = false;
        if process.socket.is_empty() {
            process.empty_at = moment;
            reports = moment >= process.reported_at + EMPTIED_NANOS;
            process.reported_at = if reports { moment } else { process.reported_at };
        }
        for (_, bytes) in &read {
            self.note_datagram(member, bytes);
        }
        if is_due {
            self.note(member, 1);
        }
        let mut scratch = std::mem::take(&mut self.scratch);
        scratch.clear();
        for (_, bytes) in &read {
            scratch.extend_from_slice(bytes);
        }
        let Some(driver) = self.driver(member) else { return 0 };
        let (mut datagrams, mut rest) = (Vec::with_capacity(read.len()), scratch.as_mut_slice());
        for (from, bytes) in &read {
            let (bytes, others) = rest.split_at_mut(bytes.len());
            let from = SocketAddr::new(address(from.member as usize).ip(), from.port);
            datagrams.push(Datagram { from, bytes });
            rest = others;
        }
        if reports {
            driver.emptied(now);
        }
        if !datagrams.is_empty() {
            driver.handle_datagrams(now, &mut datagrams);
        }
        if is_due {
            driver.handle_timeout(now);
        }
        self.scratch = scratch;
        self.outside.work = Work::default();
        self.drain(member, observer);
        let batch = Batch {
            datagrams: read.len() as u64,
            bytes: bytes as u64,
            sent: self.outside.work,
            ..self.signatures(member)
        };
        self.machines.cost(member, &batch)
    }

    /// Returns the numbers of signatures that a member has created and verified since the last
    /// call.
    fn signatures(&mut self, member: usize) -> Batch {
        let stats = self.node(member).map(|node| node.stats()).unwrap_or_default();
        let (made, checked) = (stats.signatures_made, stats.signatures_checked);
        let Some(process) = self.machines.process(member) else { return Batch::default() };
        let before = std::mem::replace(&mut process.signatures, (made, checked));
        // A new incarnation counts from zero.
        let since = |now: u64, before: u64| now.checked_sub(before).unwrap_or(now);
        Batch {
            signed: since(made, before.0),
            checked: since(checked, before.1),
            ..Batch::default()
        }
    }
}
