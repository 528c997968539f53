//! Random choices, by the simulation's seed.
//!
//! The free functions draw a run's fleet and faults. The network and each client have dice of their
//! own, and the store and the scheduler use `env::random`, so that a change of the store's timing
//! or traffic does not shift the others' numbers.

use std::cell::RefCell;
use std::time::Duration;

use spinglass_core::Prng;

thread_local! {
    static PLAN: RefCell<Dice> = RefCell::new(Dice::default());
}

pub(super) struct Dice(Prng);

impl Default for Dice {
    fn default() -> Self {
        Self(Prng::new(0))
    }
}

impl Dice {
    /// Returns independent dice, which the plan seeds.
    pub(super) fn fork() -> Self {
        PLAN.with_borrow_mut(|plan| Self(Prng::new(plan.0.next_u64())))
    }

    pub(super) fn below(&mut self, bound: usize) -> usize {
        self.0.index(bound)
    }

    pub(super) fn chance(&mut self, percent: usize) -> bool {
        self.below(100) < percent
    }

    /// Returns a random duration from `least` to `most` milliseconds.
    pub(super) fn between(&mut self, least: u64, most: u64) -> Duration {
        Duration::from_micros(1_000 * least + self.0.below(1_000 * (most - least) + 1))
    }
}

/// Seeds the plan of the simulation that runs next on this thread.
pub(super) fn seed_plan(seed: u64) {
    PLAN.set(Dice(Prng::new(seed).fork("plan")));
}

pub(super) fn below(bound: usize) -> usize {
    PLAN.with_borrow_mut(|plan| plan.below(bound))
}

pub(super) fn chance(percent: usize) -> bool {
    PLAN.with_borrow_mut(|plan| plan.chance(percent))
}

pub(super) fn between(least: u64, most: u64) -> Duration {
    PLAN.with_borrow_mut(|plan| plan.between(least, most))
}

pub(super) fn shuffled<T>(mut items: Vec<T>) -> Vec<T> {
    for at in 1..items.len() {
        items.swap(at, below(at + 1));
    }
    items
}
