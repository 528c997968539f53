//! The watch: asks every agent's table again and again how many agents there are.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::agent::members;
use super::door::Door;

/// The interval between polls of the agents' member counts.
const INTERVAL: Duration = Duration::from_millis(100);
/// The time allowed, beyond the restart itself, for a restarted agent to reappear in the other
/// region's membership tables: a few gossip rounds for its own row, and a few for its zone's.
const SPREAD: Duration = Duration::from_secs(10);

/// An agent whose membership table is polled for missing members.
#[derive(Debug, Default)]
struct Observer {
    door: Option<Door>,
    /// Since when this agent's membership table has been missing an agent; `None` while it is
    /// complete.
    lacks: Option<Instant>,
}

#[derive(Debug, Default)]
struct State {
    observers: Vec<Observer>,
    /// The time at which each restart ended, and how long it took.
    restarts: Vec<(Instant, Duration)>,
    /// The periods in which a membership table was missing an agent, as (observing agent, duration,
    /// end time).
    absences: Vec<(usize, Duration, Instant)>,
}

/// A thread that polls every agent's membership table, and records how long members are missing.
#[derive(Debug)]
pub(super) struct Watch {
    state: Arc<Mutex<State>>,
    is_over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// A report of how long agents were missing from membership tables during an upgrade.
#[derive(Debug, Default)]
pub(super) struct Missing {
    /// The longest time that an agent was missing from a membership table after its restart.
    pub(super) longest: Duration,
    /// The cases in which an agent was missing from a membership table for longer than allowed.
    pub(super) late: Vec<String>,
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Watch {
    pub(super) fn new(agents: usize) -> Self {
        let observers = (0..agents).map(|_| Observer::default()).collect();
        let state = Arc::new(Mutex::new(State { observers, ..State::default() }));
        let is_over = Arc::new(AtomicBool::new(false));
        let (watched, ends) = (Arc::clone(&state), Arc::clone(&is_over));
        let thread = thread::spawn(move || {
            while !ends.load(Ordering::Relaxed) {
                look(&watched, agents);
                thread::sleep(INTERVAL);
            }
        });
        Self { state, is_over, thread: Some(thread) }
    }

    /// Starts polling this agent's membership table for missing members.
    pub(super) fn watch(&self, place: usize, door: Door) {
        if let Some(observer) = lock(&self.state).observers.get_mut(place) {
            *observer = Observer { door: Some(door), lacks: None };
        }
    }

    /// Stops polling the membership table of an agent that is about to shut down.
    pub(super) fn pause(&self, place: usize) {
        if let Some(observer) = lock(&self.state).observers.get_mut(place) {
            *observer = Observer::default();
        }
    }

    /// Records that an agent's restart took `took`, and resumes polling its membership table.
    pub(super) fn restarted(&self, place: usize, door: Door, took: Duration) {
        lock(&self.state).restarts.push((Instant::now(), took));
        self.watch(place, door);
    }

    /// Stops polling the membership tables, and reports the members that were missing for too long.
    pub(super) fn end(&mut self, names: &[&str]) -> Missing {
        self.is_over.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
        let state = lock(&self.state);
        let now = Instant::now();
        let lacking = state.observers.iter().enumerate();
        let lacking = lacking.filter_map(|(at, it)| Some((at, now - it.lacks?, now)));
        let mut missing = Missing::default();
        for (at, time, until) in state.absences.iter().copied().chain(lacking) {
            // The last restart that ended before the agent was listed again.
            let restarts = state.restarts.iter().rev();
            let took = restarts.into_iter().find(|(ended, _)| *ended <= until);
            let excess = time.saturating_sub(took.map_or(Duration::ZERO, |(_, took)| *took));
            missing.longest = missing.longest.max(excess);
            if excess > SPREAD {
                let name = names.get(at).unwrap_or(&"?");
                missing.late.push(format!("{name} lacks an agent for {:.1}s", time.as_secs_f64()));
            }
        }
        missing
    }
}

/// Polls each agent's member count once, and records when a shortfall begins or ends.
fn look(state: &Mutex<State>, agents: usize) {
    for place in 0..agents {
        let door = lock(state).observers.get(place).and_then(|observer| observer.door.clone());
        let Some(door) = door else { continue };
        let answer = members(&door);
        let mut state = lock(state);
        let State { observers, absences, .. } = &mut *state;
        let Some(observer) = observers.get_mut(place) else { continue };
        // The agent was asked to stop meanwhile.
        let is_current = observer.door.as_ref().is_some_and(|it| it.address == door.address);
        let Some(listed) = answer.ok().filter(|_| is_current) else { continue };
        let now = Instant::now();
        if listed < agents as u64 {
            observer.lacks.get_or_insert(now);
        } else if let Some(since) = observer.lacks.take() {
            absences.push((place, now - since, now));
        }
    }
}
