//! Runs many seeds of the table with all faults at once, and some seeds twice.

use spinglass_sim::table_swarm::{TableSwarmReport, table_swarm};

use crate::seeds;

/// The number of random seeds that this test simulates. `spinglass lab table-sim` can run any
/// number.
const SEEDS: u64 = 100;

fn assert_clean(report: &TableSwarmReport) {
    let TableSwarmReport { seed, knobs, violations, replay, .. } = report;
    let failures: Vec<String> = violations.iter().map(ToString::to_string).collect();
    assert!(failures.is_empty(), "seed {seed}: {failures:#?}\n{knobs}\nagain with: {replay}");
}

#[test]
fn table_invariants_hold_under_all_kinds_of_fault_at_once() {
    let (mut rows, mut removed, mut refused) = (0, 0, [0; 3]);
    let checked = |seed| {
        let report = table_swarm(seed);
        assert_clean(&report);
        report
    };
    for report in seeds::each(0..SEEDS, checked) {
        rows += report.rows;
        removed += report.removed;
        refused.iter_mut().zip(report.refused).for_each(|(sum, count)| *sum += count);
    }
    // The faults occurred, and so did the refusals.
    assert!(rows > 10_000 && removed > 0, "{rows} rows, {removed} removed");
    assert!(refused.iter().all(|count| *count > 0), "replayed, forged, misplaced: {refused:?}");
}

#[test]
fn the_same_seed_gives_the_same_table_trace() {
    for seed in [1, 2] {
        assert_eq!(table_swarm(seed).trace, table_swarm(seed).trace);
    }
    assert_ne!(table_swarm(1).trace, table_swarm(2).trace);
}
