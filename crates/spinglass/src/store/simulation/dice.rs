//! Random choices, by the simulation's seed.

use std::time::Duration;

use crate::env;

pub(super) fn below(bound: usize) -> usize {
    (env::random() % bound as u64) as usize
}

pub(super) fn chance(percent: usize) -> bool {
    below(100) < percent
}

/// Returns a random duration from `least` to `most` milliseconds.
pub(super) fn between(least: u64, most: u64) -> Duration {
    Duration::from_micros(1_000 * least + env::random() % (1_000 * (most - least) + 1))
}

pub(super) fn shuffled<T>(mut items: Vec<T>) -> Vec<T> {
    (1..items.len()).for_each(|at| items.swap(at, below(at + 1)));
    items
}
