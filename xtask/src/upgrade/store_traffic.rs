//! Clients that use the store, locks and services at every agent, and record what they observe.
//!
//! An error or a timeout is never a violation: the store may pause while an agent restarts. A wrong
//! answer always is.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::door::{Door, HeldLock};

/// The pause of each client between two requests.
const INTERVAL: Duration = Duration::from_millis(100);
/// The names of the test locks, and how long a client holds each. The longer hold spans a full
/// lease and restarts of other agents.
const LOCKS: [(&str, Duration); 2] =
    [("short", Duration::from_millis(100)), ("long", Duration::from_secs(12))];
/// The service that every agent offers.
pub(super) const SERVICE: &str = "web";

/// The results and consistency violations that the store's test clients have recorded.
#[derive(Debug, Default, Clone)]
pub(super) struct History {
    /// Acknowledged writes, with their revisions. Each key is written once; its value is its name.
    pub(super) writes: Vec<(String, u64)>,
    /// The number of acknowledged writes at each agent.
    pub(super) writes_at: BTreeMap<usize, usize>,
    pub(super) reads: usize,
    pub(super) grants: usize,
    pub(super) lookups: usize,
    /// Reads that missed a write which was acknowledged before they began.
    pub(super) stale_reads: Vec<String>,
    /// Grants of a lock that was still held, and fencing tokens that did not rise.
    pub(super) lock_violations: Vec<String>,
    /// The service discovery responses that listed no instance of the test service.
    pub(super) empty_lookups: Vec<String>,
}

#[derive(Debug, Default)]
struct State {
    /// The HTTP clients of the agents that currently receive test traffic, by agent index.
    doors: BTreeMap<usize, Door>,
    /// The locks that clients hold, by name and agent.
    held: BTreeMap<(&'static str, usize), HeldLock>,
    /// The last fencing token of each lock.
    fences: BTreeMap<&'static str, u64>,
    history: History,
    is_over: bool,
}

impl State {
    /// Whether `door` is still the agent's active HTTP endpoint: the agent has not been paused or
    /// restarted.
    fn uses(&self, agent: usize, door: &Door) -> bool {
        self.doors.get(&agent).is_some_and(|current| current.address == door.address)
    }

    /// Records a lock grant, and notes a violation if the lock is still held elsewhere or its
    /// fencing token did not rise.
    fn grant(&mut self, name: &'static str, agent: usize, lock: HeldLock) {
        let fence = lock.fence;
        for ((_, other), held) in self.held.iter_mut().filter(|((other, _), _)| *other == name) {
            if held.is_held() {
                let violation = format!("agents {other} and {agent} both hold {name}");
                self.history.lock_violations.push(violation);
            }
        }
        if let Some(last) = self.fences.insert(name, fence).filter(|last| *last >= fence) {
            self.history.lock_violations.push(format!("{name}: fence {fence} follows {last}"));
        }
        self.history.grants += 1;
        self.held.insert((name, agent), lock);
    }
}

#[derive(Debug, Default, Clone)]
struct Shared(Arc<Mutex<State>>);

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Spawns a client thread that repeatedly runs `step` against one agent, whenever that agent is
    /// receiving test traffic.
    fn client(
        &self,
        agent: usize,
        mut step: impl FnMut(&Self, &Door) + Send + 'static,
    ) -> JoinHandle<()> {
        let shared = self.clone();
        thread::spawn(move || {
            while !shared.state().is_over {
                let door = shared.state().doors.get(&agent).cloned();
                if let Some(door) = door {
                    step(&shared, &door);
                }
                thread::sleep(INTERVAL);
            }
        })
    }

    fn write(&self, agent: usize, door: &Door, key: String) {
        if let Ok(revision) = door.put(&key, &key) {
            let history = &mut self.state().history;
            history.writes.push((key, revision));
            *history.writes_at.entry(agent).or_default() += 1;
        }
    }

    /// Reads the key whose write was most recently acknowledged by any agent, to detect stale
    /// reads.
    fn read(&self, agent: usize, door: &Door) {
        let Some((key, _)) = self.state().history.writes.last().cloned() else { return };
        let Ok(value) = door.get(&key) else { return };
        let history = &mut self.state().history;
        history.reads += 1;
        if value.as_ref() != Some(&key) {
            history.stale_reads.push(format!("agent {agent} reads {value:?} for {key}"));
        }
    }

    fn hold(&self, agent: usize, door: &Door, (name, time): (&'static str, Duration)) {
        let Ok(Some(mut lock)) = door.try_lock(name) else { return };
        let mut state = self.state();
        // The grant may be over by the time that this thread gets to it.
        if !state.uses(agent, door) || !lock.is_held() {
            return;
        }
        state.grant(name, agent, lock);
        drop(state);
        let end = Instant::now() + time;
        let is_held = || self.state().held.get_mut(&(name, agent)).is_some_and(HeldLock::is_held);
        while Instant::now() < end && !self.state().is_over && is_held() {
            thread::sleep(INTERVAL);
        }
        self.state().held.remove(&(name, agent));
    }

    fn look_up(&self, agent: usize, door: &Door) {
        let Ok((status, body)) = door.request("GET", &format!("/v1/services/{SERVICE}"), "", "")
        else {
            return;
        };
        let mut state = self.state();
        // An agent that stops withdraws its own instance.
        if status < 500 && state.uses(agent, door) {
            state.history.lookups += 1;
            if usable_instances(&serde_json::from_str(&body).unwrap_or_default()) == 0 {
                state.history.empty_lookups.push(format!("agent {agent}: {status} {body}"));
            }
        }
    }
}

/// The number of instances to which an answer of `/v1/services/NAME` sends clients.
pub(super) fn usable_instances(service: &serde_json::Value) -> usize {
    let instances = service.as_array().into_iter().flatten();
    instances.filter(|instance| instance["used"] == true).count()
}

/// The client threads that use the store, locks and services during an upgrade. They stop on drop.
#[derive(Debug)]
pub(super) struct StoreTraffic {
    shared: Shared,
    clients: Vec<JoinHandle<()>>,
}

impl StoreTraffic {
    pub(super) fn start(doors: Vec<Door>) -> Self {
        let (shared, mut clients) = (Shared::default(), Vec::new());
        for (agent, door) in doors.into_iter().enumerate() {
            shared.state().doors.insert(agent, door);
            let mut count = 0;
            clients.push(shared.client(agent, move |shared, door| {
                count += 1;
                shared.write(agent, door, format!("traffic/{agent}/{count}"));
            }));
            clients.push(shared.client(agent, move |shared, door| shared.read(agent, door)));
            clients.push(shared.client(agent, move |shared, door| shared.look_up(agent, door)));
            for lock in LOCKS {
                clients.push(shared.client(agent, move |it, door| it.hold(agent, door, lock)));
            }
        }
        Self { shared, clients }
    }

    /// Stops using an agent that is about to restart, and releases the locks of its clients.
    /// Requests that are under way go on.
    pub(super) fn pause(&self, agent: usize) {
        let mut state = self.shared.state();
        state.doors.remove(&agent);
        state.held.retain(|(_, holder), _| *holder != agent);
    }

    pub(super) fn resume(&self, agent: usize, door: Door) {
        self.shared.state().doors.insert(agent, door);
    }

    pub(super) fn history(&self) -> History {
        self.shared.state().history.clone()
    }

    /// Stops the store's test clients, waits for their requests in flight, and returns the recorded
    /// results.
    pub(super) fn end(mut self) -> History {
        self.shared.state().is_over = true;
        for client in self.clients.drain(..) {
            client.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        }
        self.history()
    }
}

impl Drop for StoreTraffic {
    fn drop(&mut self) {
        self.shared.state().is_over = true;
    }
}
