//! The random choices of a run, apart from the executor's and the members' own.

use std::cell::RefCell;
use std::time::Duration;

use spinglass_core::Prng;

thread_local! {
    static DICE: RefCell<Prng> = RefCell::new(Prng::new(0));
}

pub(crate) fn reseed(seed: u64) {
    DICE.set(Prng::new(seed).fork("fleet"));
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
