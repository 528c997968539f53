//! The production store and its ordered group under seeds, with simulated faults.
//!
//! `SEEDS=0..10000` chooses the seeds. A failure names its seed and prints its steps.

mod callers;
mod clients;
mod cluster;
mod datagrams;
mod dice;
mod history;
mod identities;
mod ledger;
mod mixed_fleet;
mod network;
mod reads;
mod scenarios;
mod voters;

use std::cell::RefCell;
use std::ops::Range;

use spinglass_testbed::sweep;

use spinglass_node::env::simulated;

thread_local! {
    static STEPS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

fn simulate<T: 'static>(seed: u64, simulation: impl Future<Output = T> + 'static) -> T {
    dice::seed_plan(seed);
    simulated::run(seed, simulation)
}

/// Runs a simulation under each seed, on a thread of its own.
fn check<F: Future<Output = ()> + 'static>(mut seeds: Range<u64>, simulation: fn() -> F) {
    let fails = |seed: &u64| {
        let seed = *seed;
        let run = move || {
            let result = std::panic::catch_unwind(|| simulate(seed, simulation()));
            if result.is_err() {
                println!("seed {seed} failed after:\n{}\n", STEPS.take().join("\n"));
            }
            result.is_err()
        };
        std::thread::spawn(run).join().unwrap()
    };
    assert_eq!(seeds.find(fails), None, "a seed failed");
}

#[test]
fn random_fault_histories_keep_the_stores_consistency_and_liveness_guarantees() {
    check(sweep(0..4, 0..100), || async { _ = history::run().await });
}

#[test]
fn random_fleets_survive_as_many_failures_as_their_reported_fault_tolerance() {
    check(sweep(0..3, 0..50), mixed_fleet::run);
}

#[test]
fn store_simulations_with_the_same_seed_are_deterministic() {
    let fingerprints =
        || sweep(0..2, 0..4).map(|seed| simulate(seed, history::run())).collect::<Vec<_>>();
    let first = fingerprints();
    assert_eq!(first, fingerprints());
    assert!(first.len() == 1 || first.iter().any(|messages| *messages != first[0]));
}
