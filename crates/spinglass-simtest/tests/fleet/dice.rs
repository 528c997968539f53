//! The random choices of a run, apart from the executor's and the members' own.
//!
//! The plan, the network, each kind of fault and each client draw from a generator of their own.
//! So a protocol that sends other datagrams, or answers at other times, meets the same choices.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::time::Duration;

use spinglass::env::simulated;
use spinglass_core::Prng;

thread_local! {
    static SEED: Cell<u64> = const { Cell::new(0) };
    /// The generator from which this module's functions draw.
    static DICE: RefCell<Prng> = RefCell::new(Prng::new(0));
}

pub(crate) fn reseed(seed: u64) {
    SEED.set(seed);
    DICE.set(Dice::named("fleet").0);
}

/// A generator for one part of a run.
pub(crate) struct Dice(Prng);

impl Dice {
    /// Returns the generator that the run's seed and this name determine.
    pub(crate) fn named(name: &str) -> Self {
        Self(Prng::new(SEED.get()).fork(name))
    }

    /// Runs code that draws from this generator.
    pub(crate) fn enter<T>(&mut self, code: impl FnOnce() -> T) -> T {
        DICE.with_borrow_mut(|current| std::mem::swap(current, &mut self.0));
        let output = code();
        DICE.with_borrow_mut(|current| std::mem::swap(current, &mut self.0));
        output
    }

    /// Spawns a task that draws from this generator.
    pub(crate) fn spawn(mut self, task: impl Future<Output = ()> + 'static) {
        let mut task = Box::pin(task);
        simulated::spawn(poll_fn(move |cx| self.enter(|| task.as_mut().poll(cx))));
    }
}

/// Spawns a task with a generator of its own, which is split from the caller's.
pub(crate) fn spawn(task: impl Future<Output = ()> + 'static) {
    Dice(Prng::new(DICE.with_borrow_mut(Prng::next_u64))).spawn(task);
}

/// A number from 0 to 1, evenly distributed.
pub(crate) fn unit() -> f64 {
    (DICE.with_borrow_mut(Prng::next_u64) >> 11) as f64 / (1_u64 << 53) as f64
}

pub(crate) fn chance(probability: f64) -> bool {
    unit() < probability
}

pub(crate) fn index(length: usize) -> usize {
    DICE.with_borrow_mut(|dice| dice.index(length))
}

pub(crate) fn pick<T: Clone>(choices: &[T]) -> Option<T> {
    choices.get(index(choices.len().max(1))).cloned()
}

/// Returns a random number from `low` to `high`, on a logarithmic scale. Each bound itself is
/// returned 5 % of the time.
pub(crate) fn scaled(low: f64, high: f64) -> f64 {
    let position = ((unit() - 0.05) / 0.9).clamp(0.0, 1.0);
    (low * (high / low).powf(position)).min(high)
}

/// A random whole number from `low` to `high`, on a logarithmic scale.
pub(crate) fn count(low: usize, high: usize) -> usize {
    scaled(low as f64, high as f64).round() as usize
}

/// A random duration from `low` to `high` seconds, on a logarithmic scale.
pub(crate) fn seconds(low: f64, high: f64) -> Duration {
    Duration::from_secs_f64(scaled(low, high))
}

/// Returns the result of `draw` with the given probability, and otherwise the default value, such
/// as zero or `None`.
pub(crate) fn sometimes<T: Default>(probability: f64, draw: impl FnOnce() -> T) -> T {
    if chance(probability) { draw() } else { T::default() }
}

#[test]
fn a_task_draws_the_same_numbers_whatever_other_tasks_draw() {
    let draws = |other_draws: usize| {
        reseed(1);
        simulated::Simulation::new(other_draws as u64).block_on(async move {
            let (done, result) = tokio::sync::oneshot::channel();
            spawn(async move {
                for _ in 0..other_draws {
                    unit();
                }
            });
            spawn(async move {
                let first = unit();
                spinglass::env::sleep(Duration::from_secs(1)).await;
                done.send([first, unit()]).unwrap();
            });
            result.await.unwrap()
        })
    };
    assert_eq!(draws(0), draws(7));
}
