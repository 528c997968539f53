//! A seeded executor with virtual time, for tests. A run is a function of its seed.
//!
//! Each task belongs to a *process*, which has a clock of its own and a machine's disk, and can be
//! paused or killed. The next task is drawn from the runnable ones in the order of their numbers,
//! so the order in which tokio's channels wake them does not matter.

pub(crate) mod crypto;
pub mod disk;
pub mod net;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Wake, Waker};
use std::time::{Duration, SystemTime};

use spinglass_core::Prng;

use self::disk::Disk;
use self::net::{Net, Network};
use super::Instant;

/// The number of polls without virtual time advancing at which the simulation panics, assuming a
/// busy loop.
const POLLS_MAX: u32 = 2_000_000;

thread_local! {
    static WORLD: RefCell<Option<World>> = const { RefCell::new(None) };
}

/// The id of a simulated process. Process 0 is the test itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Process(usize);

struct ProcessState {
    machine: usize,
    /// The process clock's reading at simulation time 0. `rate` is its speed relative to simulation
    /// time.
    offset: Duration,
    rate: f64,
    is_dead: bool,
    /// The ids of the tasks woken while the process is paused; `None` if it is not paused.
    parked: Option<Vec<u64>>,
    /// The total number of polls of the process's tasks.
    polls: u64,
}

struct Machine {
    disk: Disk,
    ip: IpAddr,
    /// The machine's wall-clock time at the start of the simulation.
    wall: SystemTime,
}

impl Default for Machine {
    fn default() -> Self {
        Self { disk: Disk::default(), ip: Ipv4Addr::LOCALHOST.into(), wall: true_wall_at_start() }
    }
}

type Task = (Process, Pin<Box<dyn Future<Output = ()>>>, Waker);
type Runnable = Arc<Mutex<BTreeSet<u64>>>;

struct World {
    epoch: std::time::Instant,
    now: Duration,
    rng: Prng,
    current: Process,
    processes: Vec<ProcessState>,
    machines: BTreeMap<usize, Machine>,
    net: Net,
    /// Timers fire at multiples of this time, if it is not zero.
    timer_tick: Duration,
    /// A hash of every poll and every datagram so far.
    fingerprint: u64,
    next_id: u64,
    tasks: BTreeMap<u64, Task>,
    runnable: Runnable,
    timers: BTreeMap<(Duration, u64), Waker>,
}

struct TaskWaker(u64, Runnable);

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        lock(&self.1).insert(self.0);
    }
}

fn with<T>(act: impl FnOnce(&mut World) -> T) -> T {
    WORLD.with_borrow_mut(|world| act(world.as_mut().expect("a simulation is running")))
}

/// Runs `act` on the simulated world if it is accessible. For destructors, which may run after the
/// simulation or while it panics.
fn try_with<T>(act: impl FnOnce(&mut World) -> T) -> Option<T> {
    let act = |world: &RefCell<Option<World>>| world.try_borrow_mut().ok()?.as_mut().map(act);
    WORLD.try_with(act).ok()?
}

fn lock(runnable: &Runnable) -> MutexGuard<'_, BTreeSet<u64>> {
    runnable.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The unskewed wall-clock time at which every simulation starts: on 2027-01-15, halfway through a
/// second.
fn true_wall_at_start() -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_millis(1_800_000_000_500)
}

impl World {
    fn machine(&mut self) -> &mut Machine {
        let machine = self.process().machine;
        self.machines.entry(machine).or_default()
    }

    const fn note(&mut self, event: u64) {
        self.fingerprint = (self.fingerprint.rotate_left(5) ^ event).wrapping_mul(0x100_0000_01b3);
    }

    /// Lets time pass until the next datagram arrives, or the next timer fires.
    fn advance(&mut self) {
        let timer = self.timers.first_key_value().map(|((due, _), _)| *due);
        if let Some(at) = self.net.next_arrival().filter(|at| timer.is_none_or(|due| *at <= due)) {
            self.now = self.now.max(at);
            return self.net.deliver(self.now);
        }
        let ((due, _), waker) = self.timers.pop_first().expect("all tasks wait for ever");
        self.now = self.now.max(due);
        waker.wake();
    }

    fn process(&mut self) -> &mut ProcessState {
        &mut self.processes[self.current.0]
    }

    fn id(&mut self) -> u64 {
        self.next_id += 1;
        self.next_id
    }

    /// Picks a random runnable task to poll, advancing virtual time until there is one.
    fn next_task(&mut self) -> (u64, Task) {
        loop {
            let mut runnable = lock(&self.runnable);
            if runnable.is_empty() {
                drop(runnable);
                self.advance();
                continue;
            }
            let id = *runnable
                .iter()
                .nth(self.rng.index(runnable.len()))
                .expect("the index is in range");
            runnable.remove(&id);
            let Some((process, ..)) = self.tasks.get(&id) else { continue };
            match &mut self.processes[process.0] {
                ProcessState { is_dead: true, .. } => (),
                ProcessState { parked: Some(parked), .. } => parked.push(id),
                _ => return (id, self.tasks.remove(&id).expect("the chosen task exists")),
            }
        }
    }
}

/// A handle to the deterministic simulation running on this thread. Dropping it kills all simulated
/// processes.
#[derive(Debug)]
pub struct Simulation(());

impl Simulation {
    /// Starts a simulation, in which only the test's own process exists.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        WORLD.set(Some(World {
            epoch: std::time::Instant::now(),
            now: Duration::ZERO,
            rng: Prng::new(seed),
            current: Process(0),
            processes: Vec::new(),
            machines: BTreeMap::new(),
            net: Net::default(),
            timer_tick: Duration::ZERO,
            fingerprint: 0,
            next_id: 0,
            tasks: BTreeMap::new(),
            runnable: Runnable::default(),
            timers: BTreeMap::new(),
        }));
        Process::start(usize::MAX, Duration::ZERO, 1.0);
        Self(())
    }

    /// Installs the network model between the simulated machines, and gives timers tokio's
    /// resolution of 1 ms.
    pub fn set_network(&self, network: impl Network + 'static) {
        with(|world| {
            world.net.network = Some(Box::new(network));
            world.timer_tick = Duration::from_millis(1);
        });
    }

    /// Gives a machine its address, and a wall clock that is ahead by this many milliseconds.
    pub fn add_machine(&self, machine: usize, ip: IpAddr, ahead_ms: i64) {
        let (wall, error) = (true_wall_at_start(), Duration::from_millis(ahead_ms.unsigned_abs()));
        let wall = if ahead_ms < 0 { wall - error } else { wall + error };
        with(|world| world.machines.insert(machine, Machine { ip, wall, disk: Disk::default() }));
    }

    /// Runs all simulated processes until the future `test` completes, and returns its output.
    pub fn block_on<T: 'static>(&self, test: impl Future<Output = T> + 'static) -> T {
        let (done, mut result) = tokio::sync::oneshot::channel();
        spawn(async move { drop(done.send(test.await)) });
        let (mut at, mut polls) = (Duration::ZERO, 0);
        loop {
            if let Ok(output) = result.try_recv() {
                return output;
            }
            let (now, id, (process, mut future, waker)) = with(|world| {
                let (id, task) = world.next_task();
                world.current = task.0;
                world.process().polls += 1;
                world.note(id ^ (world.now.as_nanos() as u64) << 20);
                (world.now, id, task)
            });
            (at, polls) = (now, if now == at { polls + 1 } else { 0 });
            assert!(polls < POLLS_MAX, "a task of {process:?} spins at {now:?}");
            if future.as_mut().poll(&mut Context::from_waker(&waker)).is_pending() {
                with(|world| world.tasks.insert(id, (process, future, waker)));
            }
        }
    }

    /// A hash of the trace so far: which task ran when, and the bytes of each datagram.
    #[must_use]
    pub fn fingerprint(&self) -> u64 {
        with(|world| world.fingerprint)
    }

    /// The memory that the simulated disks take.
    #[must_use]
    pub fn disk_bytes(&self) -> usize {
        with(|world| world.machines.values().map(|machine| machine.disk.memory()).sum())
    }
}

impl Drop for Simulation {
    fn drop(&mut self) {
        if std::thread::panicking() {
            // The destructors of tasks need a simulation that works.
            return std::mem::forget(WORLD.take());
        }
        for process in 0..with(|world| world.processes.len()) {
            Process(process).kill();
        }
        WORLD.set(None);
    }
}

/// Runs the future `test` to completion in a new simulation with the random seed `seed`.
pub fn run<T: 'static>(seed: u64, test: impl Future<Output = T> + 'static) -> T {
    Simulation::new(seed).block_on(test)
}

impl Process {
    /// Starts a process on a machine, with a clock that has this offset and rate.
    pub fn start(machine: usize, offset: Duration, rate: f64) -> Self {
        let state = ProcessState { machine, offset, rate, is_dead: false, parked: None, polls: 0 };
        with(|world| {
            world.machines.entry(machine).or_default().disk.power_on();
            world.processes.push(state);
            Self(world.processes.len() - 1)
        })
    }

    /// The process that runs now; `None` outside of a simulation.
    #[must_use]
    pub fn current() -> Option<Self> {
        try_with(|world| world.current)
    }

    /// The total number of times that the process's tasks have been polled.
    #[must_use]
    pub fn polls(self) -> u64 {
        with(|world| world.processes[self.0].polls)
    }

    /// Runs `code` in the context of this simulated process, so that it uses the process's clock,
    /// disk and address.
    pub fn enter<T>(self, code: impl FnOnce() -> T) -> T {
        let caller = with(|world| std::mem::replace(&mut world.current, self));
        let output = code();
        with(|world| world.current = caller);
        output
    }

    /// Kills the simulated process as in a crash: its tasks are dropped, and their destructors have
    /// no effect.
    pub fn kill(self) {
        let tasks: Vec<Task> = with(|world| {
            world.processes[self.0].is_dead = true;
            let own = world.tasks.iter().filter(|(_, task)| task.0 == self).map(|(id, _)| *id);
            own.collect::<Vec<_>>().iter().filter_map(|id| world.tasks.remove(id)).collect()
        });
        self.enter(|| drop(tasks));
    }

    /// Whether the process was killed, or its power has failed.
    #[must_use]
    pub fn is_dead(self) -> bool {
        with(|world| world.processes[self.0].is_dead)
    }

    /// Pauses or resumes the simulated process. Its clock keeps running while it is paused.
    pub fn set_paused(self, is_paused: bool) {
        with(|world| {
            let parked =
                std::mem::replace(&mut world.processes[self.0].parked, is_paused.then(Vec::new));
            lock(&world.runnable).extend(parked.into_iter().flatten());
        });
    }

    /// Whether the simulated process is paused, so that none of its tasks are polled.
    #[must_use]
    pub fn is_paused(self) -> bool {
        with(|world| world.processes[self.0].parked.is_some())
    }
}

pub fn is_active() -> bool {
    WORLD.with_borrow(Option::is_some)
}

/// The virtual time since the simulation started, free of any process's clock offset or drift.
pub fn time() -> Duration {
    with(|world| world.now)
}

/// Converts a duration on the current process's drifting clock to global simulation time.
pub fn true_duration(duration: Duration) -> Duration {
    with(|world| duration.div_f64(world.process().rate))
}

pub(super) fn now() -> Instant {
    with(|world| {
        let (epoch, now, process) = (world.epoch, world.now, world.process());
        Instant(epoch + process.offset + now.mul_f64(process.rate))
    })
}

pub(super) fn wall() -> SystemTime {
    with(|world| world.machine().wall + world.now)
}

/// Spawns a task in the current simulated process, unless that process is dead.
pub fn spawn(future: impl Future<Output = ()> + 'static) {
    if with(|world| world.process().is_dead) {
        return;
    }
    with(|world| {
        let id = world.id();
        let waker = Waker::from(Arc::new(TaskWaker(id, Arc::clone(&world.runnable))));
        waker.wake_by_ref();
        world.tasks.insert(id, (world.current, Box::pin(future), waker));
    });
}

pub fn random() -> u64 {
    with(|world| world.rng.next_u64())
}

/// Waits as long as the disk takes for an operation.
pub(super) async fn disk_latency() {
    let (rare, draw) = (random().is_multiple_of(200), random());
    let time = with(|world| {
        let Disk { sync_time, delay, .. } = world.machine().disk;
        let usual = Duration::from_micros(draw % if rare { 300_000 } else { 4_000 });
        delay + sync_time.map_or(usual, |time| time / 2 + time * (draw % 1000) as u32 / 2000)
    });
    super::sleep(time).await;
    while with(|world| world.machine().disk.is_hung) {
        super::sleep(Duration::from_millis(100)).await;
    }
}

/// Runs `work` on the current process's simulated disk. The process dies if the power fails
/// meanwhile.
pub fn with_disk<T>(work: impl FnOnce(&mut Disk) -> T) -> T {
    with(|world| {
        let seed = world.rng.next_u64();
        let disk = &mut world.machine().disk;
        disk.reseed(seed);
        let output = work(disk);
        let is_off = disk.is_off();
        world.process().is_dead |= is_off;
        output
    })
}

/// A timer that fires at a deadline in the simulation's virtual time.
#[derive(Debug)]
pub(crate) struct Sleep {
    key: (Duration, u64),
    is_set: bool,
}

impl Sleep {
    pub(super) fn until(deadline: Instant) -> Self {
        with(|world| {
            let (epoch, now, id) = (world.epoch, world.now, world.id());
            let (tick, process) = (world.timer_tick.as_nanos() as u64, world.process());
            let due = (deadline.0 - epoch).saturating_sub(process.offset).div_f64(process.rate);
            // Real timers are late, too. It also keeps rounding from making one early.
            let due = if due <= now {
                now + Duration::from_micros(1)
            } else if tick > 0 {
                Duration::from_nanos((due.as_nanos() as u64 + 1_000).next_multiple_of(tick))
            } else {
                due + Duration::from_micros(50)
            };
            Self { key: (due, id), is_set: false }
        })
    }

    pub(super) fn poll(&mut self, cx: &Context<'_>) -> Poll<()> {
        with(|world| {
            if self.key.0 <= world.now {
                return Poll::Ready(());
            }
            self.is_set = true;
            world.timers.insert(self.key, cx.waker().clone());
            Poll::Pending
        })
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if self.is_set {
            try_with(|world| world.timers.remove(&self.key));
        }
    }
}
