//! A seeded executor with virtual time, for tests. A run is a function of its seed.
//!
//! Each task belongs to a *process*, which has a clock of its own and a machine's disk, and can be
//! paused or killed. The next task is drawn from the runnable ones in the order of their numbers,
//! so the order in which tokio's channels wake them does not matter.

pub(crate) mod disk;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use spinglass_core::Prng;

use self::disk::Disk;
use super::Instant;
use crate::node::fleet::Fleet;

/// Polls at one instant beyond which a task counts as spinning.
const POLLS_MAX: u32 = 2_000_000;

thread_local! {
    static WORLD: RefCell<Option<World>> = const { RefCell::new(None) };
}

/// A process. Number 0 is the test itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Process(usize);

struct ProcessState {
    machine: usize,
    /// The clock's reading at time 0, and its rate.
    offset: Duration,
    rate: f64,
    is_dead: bool,
    /// While it is paused, its tasks that were woken.
    parked: Option<Vec<u64>>,
    fleet: Option<Fleet>,
}

type Task = (Process, Pin<Box<dyn Future<Output = ()>>>, Waker);
type Runnable = Arc<Mutex<BTreeSet<u64>>>;

struct World {
    epoch: std::time::Instant,
    now: Duration,
    rng: Prng,
    current: Process,
    processes: Vec<ProcessState>,
    disks: BTreeMap<usize, Disk>,
    next_id: u64,
    tasks: BTreeMap<u64, Task>,
    runnable: Runnable,
    timers: BTreeMap<(Duration, u64), Waker>,
}

struct TaskWaker(u64, Runnable);

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.1.lock().unwrap().insert(self.0);
    }
}

fn with<T>(act: impl FnOnce(&mut World) -> T) -> T {
    WORLD.with_borrow_mut(|world| act(world.as_mut().expect("a simulation runs")))
}

impl World {
    fn process(&mut self) -> &mut ProcessState {
        &mut self.processes[self.current.0]
    }

    fn id(&mut self) -> u64 {
        self.next_id += 1;
        self.next_id
    }

    /// The next task to poll. Time passes until there is one.
    fn next_task(&mut self) -> (u64, Task) {
        loop {
            let mut runnable = self.runnable.lock().unwrap();
            if runnable.is_empty() {
                drop(runnable);
                let ((due, _), waker) = self.timers.pop_first().expect("all tasks wait for ever");
                self.now = self.now.max(due);
                waker.wake();
                continue;
            }
            let id = *runnable.iter().nth(self.rng.index(runnable.len())).unwrap();
            runnable.remove(&id);
            let Some((process, ..)) = self.tasks.get(&id) else { continue };
            match &mut self.processes[process.0] {
                ProcessState { is_dead: true, .. } => (),
                ProcessState { parked: Some(parked), .. } => parked.push(id),
                _ => return (id, self.tasks.remove(&id).unwrap()),
            }
        }
    }
}

/// Forgets the tasks of a run that panics: their destructors need the run.
struct Cleanup;

impl Drop for Cleanup {
    fn drop(&mut self) {
        if std::thread::panicking() {
            std::mem::forget(WORLD.take());
        }
    }
}

/// Runs a test to its end.
pub(crate) fn run<T: 'static>(seed: u64, test: impl Future<Output = T> + 'static) -> T {
    WORLD.set(Some(World {
        epoch: std::time::Instant::now(),
        now: Duration::ZERO,
        rng: Prng::new(seed),
        current: Process(0),
        processes: Vec::new(),
        disks: BTreeMap::new(),
        next_id: 0,
        tasks: BTreeMap::new(),
        runnable: Runnable::default(),
        timers: BTreeMap::new(),
    }));
    let _cleanup = Cleanup;
    Process::start(usize::MAX, Duration::ZERO, 1.0);
    let (done, mut result) = tokio::sync::oneshot::channel();
    spawn(async move { drop(done.send(test.await)) });
    let (mut at, mut polls) = (Duration::ZERO, 0);
    let output = loop {
        if let Ok(output) = result.try_recv() {
            break output;
        }
        let (id, (process, mut future, waker)) = with(World::next_task);
        let now = with(|world| {
            world.current = process;
            world.now
        });
        (at, polls) = (now, if now == at { polls + 1 } else { 0 });
        assert!(polls < POLLS_MAX, "a task of {process:?} spins at {now:?}");
        if future.as_mut().poll(&mut Context::from_waker(&waker)).is_pending() {
            with(|world| world.tasks.insert(id, (process, future, waker)));
        }
    };
    (0..with(|world| world.processes.len())).for_each(|process| Process(process).kill());
    WORLD.set(None);
    output
}

impl Process {
    /// Starts a process on a machine, with a clock that has this offset and rate.
    pub(crate) fn start(machine: usize, offset: Duration, rate: f64) -> Self {
        let state =
            ProcessState { machine, offset, rate, is_dead: false, parked: None, fleet: None };
        with(|world| {
            world.disks.entry(machine).or_default().power_on();
            world.processes.push(state);
            Self(world.processes.len() - 1)
        })
    }

    /// Runs code as this process.
    pub(crate) fn enter<T>(self, code: impl FnOnce() -> T) -> T {
        let caller = with(|world| std::mem::replace(&mut world.current, self));
        let output = code();
        with(|world| world.current = caller);
        output
    }

    /// Ends the process. Nothing that its destructors do has an effect.
    pub(crate) fn kill(self) {
        let tasks: Vec<Task> = with(|world| {
            world.processes[self.0].is_dead = true;
            let own = world.tasks.iter().filter(|(_, task)| task.0 == self).map(|(id, _)| *id);
            own.collect::<Vec<_>>().iter().filter_map(|id| world.tasks.remove(id)).collect()
        });
        self.enter(|| drop(tasks));
    }

    pub(crate) fn is_dead(self) -> bool {
        with(|world| world.processes[self.0].is_dead)
    }

    /// Stops or continues the process. Its clock goes on.
    pub(crate) fn set_paused(self, is_paused: bool) {
        with(|world| {
            let parked =
                std::mem::replace(&mut world.processes[self.0].parked, is_paused.then(Vec::new));
            world.runnable.lock().unwrap().extend(parked.into_iter().flatten());
        });
    }

    pub(crate) fn is_paused(self) -> bool {
        with(|world| world.processes[self.0].parked.is_some())
    }

    pub(crate) fn set_fleet(self, fleet: Fleet) {
        with(|world| world.processes[self.0].fleet = Some(fleet));
    }
}

pub(crate) fn is_active() -> bool {
    WORLD.with_borrow(Option::is_some)
}

/// The true time since the run began.
pub(crate) fn time() -> Duration {
    with(|world| world.now)
}

/// The true time that a duration on the present process's clock takes.
pub(crate) fn true_duration(duration: Duration) -> Duration {
    with(|world| duration.div_f64(world.process().rate))
}

pub(super) fn now() -> Option<Instant> {
    WORLD.with_borrow_mut(|world| {
        let world = world.as_mut()?;
        let (epoch, now, process) = (world.epoch, world.now, world.process());
        Some(Instant(epoch + process.offset + now.mul_f64(process.rate)))
    })
}

pub(crate) fn fleet() -> Option<Fleet> {
    with(|world| world.process().fleet.clone())
}

pub(crate) fn spawn(future: impl Future<Output = ()> + 'static) {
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

pub(super) fn random() -> u64 {
    with(|world| world.rng.next_u64())
}

/// Waits as long as a disk may take: mostly milliseconds.
pub(super) async fn disk_latency() {
    let most = if random().is_multiple_of(200) { 300_000 } else { 4_000 };
    let condition = |world: &mut World| {
        let machine = world.process().machine;
        world.disks.get(&machine).map(|disk| (disk.delay, disk.is_hung)).unwrap_or_default()
    };
    super::sleep(Duration::from_micros(random() % most) + with(condition).0).await;
    while with(condition).1 {
        super::sleep(Duration::from_millis(100)).await;
    }
}

/// Works on the present process's disk. The process dies if the power fails meanwhile.
pub(crate) fn with_disk<T>(work: impl FnOnce(&mut Disk) -> T) -> T {
    with(|world| {
        let (machine, seed) = (world.process().machine, world.rng.next_u64());
        let disk = world.disks.entry(machine).or_default();
        disk.reseed(seed);
        let output = work(disk);
        let is_off = disk.is_off();
        world.process().is_dead |= is_off;
        output
    })
}

/// A timer.
#[derive(Debug)]
pub(crate) struct Sleep {
    key: (Duration, u64),
    is_set: bool,
}

impl Sleep {
    pub(super) fn until(deadline: Instant) -> Self {
        with(|world| {
            let (epoch, now, id) = (world.epoch, world.now, world.id());
            let process = world.process();
            let due = (deadline.0 - epoch).saturating_sub(process.offset).div_f64(process.rate);
            // Real timers are late, too. It also keeps rounding from making one early.
            let due = if due <= now {
                now + Duration::from_micros(1)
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
        if self.is_set && !std::thread::panicking() {
            with(|world| world.timers.remove(&self.key));
        }
    }
}
