//! Whole agents and programs under seeds. The production `Node` and `Agent` run with all their
//! layers; only sockets, disks, clocks and signatures are simulated.
//!
//! A seed draws a [`plan`], or one of the [`scenarios`] states it. [`run`] starts its [`fleet`] on
//! a [`network`], applies [`faults`] while [`workloads`] use it, and collects [`findings`].
//!
//! `SEEDS=0..2000` chooses the seeds. With a single seed, the members' logs are printed.
//! `ONLY=mqtt,crashes` skips the seeds whose printed plan lacks one of these words.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

mod dice;
mod edge_sites;
mod faults;
mod findings;
mod fleet;
mod gateway;
mod journals;
mod links;
mod lock_out;
mod log;
mod lossless;
mod member;
mod network;
mod plan;
mod queues;
mod remote_site;
mod run;
mod scenarios;
mod soak;
mod workloads;
mod world;

use std::collections::BTreeMap;
use std::num::NonZero;
use std::sync::Mutex;
use std::thread;

use spinglass_testbed::sweep;

use self::findings::Promise;
use self::run::Report;

/// Runs a function for each seed, on all processors. The results are in the order of the seeds.
fn for_each<T: Send>(
    seeds: impl Iterator<Item = u64> + Send,
    run: impl Fn(u64) -> T + Sync,
) -> Vec<T> {
    let (seeds, results) = (Mutex::new(seeds), Mutex::new(BTreeMap::new()));
    let next = || seeds.lock().unwrap().next();
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, NonZero::get) {
            scope.spawn(|| {
                while let Some(seed) = next() {
                    let result = run(seed);
                    results.lock().unwrap().insert(seed, result);
                }
            });
        }
    });
    results.into_inner().unwrap().into_values().collect()
}

#[test]
fn every_promise_holds_in_random_fleets() {
    let words = std::env::var("ONLY").unwrap_or_default();
    let is_chosen = |seed: &u64| {
        let plan = run::plan(*seed).to_string();
        words.split(',').all(|word| plan.contains(word))
    };
    let reports = for_each(sweep(0..6, 0..2_500).filter(is_chosen), |seed| {
        let report = run::run(run::plan(seed), seed);
        println!("{report}");
        report
    });
    assert!(!reports.is_empty(), "no plan of these seeds has all words of ONLY={words}");
    let is_well = reports.iter().all(|report| report.findings.is_empty());
    assert!(
        is_well,
        "{}replay one with: SEEDS=N cargo xtask test spinglass-simtest random_fleets --nocapture",
        summary(&reports)
    );
}

/// Gives the failure rates inside and outside the promised range, and the seeds that break each
/// promise.
fn summary(reports: &[Report]) -> String {
    let mut text = String::new();
    for (is_inside, side) in [(true, "inside"), (false, "outside")] {
        let runs = reports.iter().filter(|report| report.plan.is_in_range() == is_inside);
        let failed = runs.clone().filter(|report| !report.findings.is_empty());
        let (count, total) = (failed.clone().count(), runs.count());
        text += &format!("{side} the promised range, {count} of {total} seeds fail\n");
        let mut seeds: BTreeMap<Promise, Vec<u64>> = BTreeMap::new();
        for report in failed {
            for it in &report.findings {
                seeds.entry(it.promise).or_default().push(report.seed);
            }
        }
        for (promise, seeds) in seeds {
            let class = if promise.is_safety() { "SAFETY" } else { "progress" };
            text += &format!("  {class}: {promise:?} at {seeds:?}\n");
        }
    }
    text
}

#[test]
fn the_same_seed_gives_the_same_fleet_trace() {
    let trace = |seed| run::run(run::plan(seed), seed).trace;
    let traces = for_each(sweep(0..2, 0..20), |seed| [trace(seed), trace(seed)]);
    assert!(traces.iter().all(|[first, second]| first == second), "{traces:x?}");
    assert!(traces.windows(2).all(|pair| pair[0] != pair[1]), "two seeds have one trace");
}
