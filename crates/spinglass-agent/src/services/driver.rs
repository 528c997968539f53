//! Connects the [`Reconciler`] to clock, checks, publishers, disk and the alarm `services`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, SystemTime};

use spinglass::Alarm;
use spinglass::env::{self, Instant, Scoped, sleep, sleep_until};
use tokio::runtime::Handle;
use tokio::sync::watch;

use super::publisher::{Context, Outcome, Publisher};
use super::reconciler::{Action, Key, Reconciler, Snapshot, Target};
use super::saved;

const ALARM: &str = "services";
/// The initial reading of the service registry's clock. It exceeds the longest TTL, so that
/// timestamps restored from before a restart are not negative.
const START: Duration = Duration::from_secs(1 << 32);
const SAVE_RETRY_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Driver {
    pub(super) context: Context,
    file: Option<PathBuf>,
    started: Instant,
    /// The Tokio runtime to spawn tasks on, so that threads outside it can also report changes.
    runtime: Option<Handle>,
    state: Mutex<State>,
    /// Signals each update of `state`.
    updates: watch::Sender<()>,
    /// The registry state that the state file currently holds. Locked while the file is written.
    on_disk: Arc<tokio::sync::Mutex<Snapshot>>,
}

#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) reconciler: Reconciler,
    pub(super) outcomes: BTreeMap<Key, Outcome>,
    targets: BTreeMap<Key, watch::Sender<Target>>,
    /// The task that publishes each service instance, including removed instances that are still
    /// running their step-down hooks.
    publishers: BTreeMap<Key, Scoped>,
    checks: BTreeMap<Key, Scoped>,
    timer: Option<Scoped>,
    saver: Option<Scoped>,
    /// The error from reading the registry's state file, if any. While it is set, the file is not
    /// overwritten.
    read_error: Option<String>,
    write_error: Option<String>,
    is_closed: bool,
}

impl Driver {
    pub(super) fn new(
        context: Context,
        reconciler: Reconciler,
        file: Option<PathBuf>,
    ) -> Arc<Self> {
        let state = Mutex::new(State { reconciler, ..State::default() });
        let (started, runtime) = (Instant::now(), Handle::try_current().ok());
        let (updates, on_disk) = Default::default();
        Arc::new(Self { context, file, started, runtime, state, updates, on_disk })
    }

    pub(super) fn watch(&self) -> watch::Receiver<()> {
        self.updates.subscribe()
    }

    pub(super) fn now(&self) -> Duration {
        START + self.started.elapsed()
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Applies `change` to the state, then runs the reconciler and starts the resulting health
    /// checks, publications and withdrawals.
    pub(super) fn update<T>(self: &Arc<Self>, change: impl FnOnce(&mut State) -> T) -> T {
        let _runtime = self.runtime.as_ref().map(Handle::enter);
        let state = &mut *self.state();
        let result = change(state);
        if !state.is_closed {
            self.step(state);
        }
        self.updates.send_replace(());
        result
    }

    fn step(self: &Arc<Self>, state: &mut State) {
        for (key, action) in state.reconciler.step(self.now()) {
            self.carry_out(state, key, action);
        }
        state.timer = state.reconciler.deadline().map(|deadline| {
            let (at, driver) =
                (self.started + deadline.saturating_sub(START), Arc::downgrade(self));
            Scoped::spawn(async move {
                sleep_until(at).await;
                update(&driver, |_| ());
            })
        });
        self.update_alarm(state);
    }

    fn carry_out(self: &Arc<Self>, state: &mut State, key: Key, action: Action) {
        let (driver, own) = (Arc::downgrade(self), key.clone());
        match action {
            Action::Check(id, declaration) => {
                let address = self.context.address(&declaration);
                let check = Scoped::spawn(async move {
                    let finding = declaration.check().probe(address.as_slice()).await;
                    update(&driver, |state| state.reconciler.on_result(&own, id, finding));
                });
                state.checks.insert(key, check);
            }
            Action::Publish(target) if state.targets.contains_key(&key) => {
                state.targets[&key].send_replace(target);
            }
            Action::Publish(target) => {
                let (sender, target) = watch::channel(target);
                let on_outcome = move |outcome| {
                    update(&driver, |state| {
                        if state.targets.contains_key(&own) {
                            state.outcomes.insert(own.clone(), outcome);
                        }
                    });
                };
                let (context, name) = (self.context.clone(), key.0.clone());
                let previous = state.publishers.remove(&key);
                let publisher = Scoped::spawn(async move {
                    if let Some(previous) = previous {
                        previous.join().await;
                    }
                    Publisher { context, name, target, on_outcome }.run().await;
                });
                state.targets.insert(key.clone(), sender);
                state.publishers.insert(key, publisher);
            }
            Action::Withdraw => {
                state.targets.remove(&key);
                state.checks.remove(&key);
                state.outcomes.remove(&key);
                state.publishers.retain(|_, task| !task.is_finished());
            }
        }
    }

    fn update_alarm(&self, state: &State) {
        let Some(node) = self.context.node.upgrade() else { return };
        let declared = state.reconciler.faults().cloned();
        let declared =
            declared.map(|it| (it, "correct the file: until then its last good state holds"));
        let refused = state.outcomes.iter().filter_map(|((name, port), (_, result))| {
            let fault = format!("{name}:{port} is not published: {}", result.as_ref().err()?);
            Some((fault, "remove the cause: the agent keeps trying"))
        });
        let unread =
            state.read_error.clone().map(|it| (it, "repair or remove it, and restart the agent"));
        let unwritten = state
            .write_error
            .clone()
            .map(|it| (it, "make it writable, or a restart loses changes"));
        let mut faults = declared.chain(refused).chain(unread).chain(unwritten);
        let Some((first, advice)) = faults.next() else { return node.clear_alarm(ALARM) };
        let text = match faults.count() {
            0 => first,
            more => format!("{first} (and {more} more)"),
        };
        node.raise_alarm(Alarm::new(ALARM, text, advice));
    }

    pub(super) async fn restore(self: &Arc<Self>) -> Result<(), String> {
        let Some(file) = &self.file else { return Ok(()) };
        let mut on_disk = self.on_disk.lock().await;
        let (now, wall) = (self.now(), wall_time());
        let read = saved::read(file, |at| now.saturating_sub(wall.saturating_sub(at)));
        self.update(|state| state.read_error = read.as_ref().err().cloned());
        *on_disk = read?;
        self.update(|state| state.reconciler.restore(on_disk.clone()));
        Ok(())
    }

    /// Writes the registry's state file if its content is out of date.
    pub(super) async fn save(self: &Arc<Self>) -> Result<(), String> {
        let Some(file) = self.file.clone() else { return Ok(()) };
        let mut on_disk = Arc::clone(&self.on_disk).lock_owned().await;
        self.state().read_error.clone().map_or(Ok(()), Err)?;
        let (snapshot, now, wall) = (self.state().reconciler.snapshot(), self.now(), wall_time());
        // The thread holds the lock, so a cancelled write cannot overtake a later one.
        let write = move || {
            if snapshot != *on_disk {
                let to_wall = |at| wall.saturating_sub(now.saturating_sub(at));
                saved::write(&file, &saved::encode(&snapshot, to_wall))?;
                *on_disk = snapshot;
            }
            Ok(())
        };
        let result =
            self.context.disk.run(write).await.unwrap_or_else(|error| Err(error.to_string()));
        self.update(|state| state.write_error = result.clone().err());
        result
    }

    /// Applies `change` to the reconciler, then saves the state file in the background, retrying
    /// until that succeeds.
    pub(super) fn change<T>(self: &Arc<Self>, change: impl FnOnce(&mut Reconciler) -> T) -> T {
        let driver = Arc::downgrade(self);
        let save = async move {
            while let Some(driver) = driver.upgrade()
                && driver.save().await.is_err()
            {
                drop(driver);
                sleep(SAVE_RETRY_INTERVAL).await;
            }
        };
        self.update(|state| {
            state.saver = self.file.is_some().then(|| Scoped::spawn(save));
            change(&mut state.reconciler)
        })
    }

    /// Stops reconciling, and waits until the service instances with failover or partition hooks
    /// have stepped down.
    pub(super) async fn close(self: &Arc<Self>) {
        let stepping_down = self.update(|state| {
            state.is_closed = true;
            state.checks.clear();
            state.targets.retain(|_, target| !target.borrow().declaration.has_hooks());
            let all = std::mem::take(&mut state.publishers).into_iter();
            let stepping_down;
            (state.publishers, stepping_down) =
                all.partition(|it| state.targets.contains_key(&it.0));
            stepping_down
        });
        for task in stepping_down.into_values() {
            task.join().await;
        }
    }
}

fn update(driver: &Weak<Driver>, change: impl FnOnce(&mut State)) {
    if let Some(driver) = driver.upgrade() {
        driver.update(change);
    }
}

fn wall_time() -> Duration {
    env::wall().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}
