//! Runs many seeds of the table with all faults at once, and some seeds twice.

use spinglass_sim::table_swarm::{TableSwarmReport, table_swarm};
use spinglass_testbed::sweep;

use crate::seeds;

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
    let reports = seeds::each(sweep(0..8, 0..100), checked);
    for report in &reports {
        rows += report.rows;
        removed += report.removed;
        for (sum, count) in refused.iter_mut().zip(report.refused) {
            *sum += count;
        }
    }
    // The faults occurred, and so did the refusals. A single seed need not have them all.
    if reports.len() < 8 {
        return;
    }
    assert!(rows > 100 * reports.len() as u64 && removed > 0, "{rows} rows, {removed} removed");
    assert!(refused.iter().all(|count| *count > 0), "replayed, forged, misplaced: {refused:?}");
}

#[test]
fn the_same_seed_gives_the_same_table_trace() {
    for seed in sweep(1..2, 1..3) {
        let [first, second, other] = [seed, seed, seed + 1].map(|seed| table_swarm(seed).trace);
        assert_eq!(first, second);
        assert_ne!(first, other);
    }
}
