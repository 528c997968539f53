//! Runs many seeds with all faults at once, and some seeds twice.

use spinglass_sim::swarm::{SwarmReport, swarm};
use spinglass_testbed::sweep;

use crate::seeds;

fn assert_clean(report: &SwarmReport) {
    let SwarmReport { seed, knobs, violations, replay, .. } = report;
    let failures: Vec<String> = violations.iter().map(ToString::to_string).collect();
    assert!(failures.is_empty(), "seed {seed}: {failures:#?}\n{knobs}\nagain with: {replay}");
}

#[test]
fn multicast_invariants_hold_under_all_kinds_of_fault_at_once() {
    let (mut late, mut gaps, mut messages, mut refused) = (0, 0, 0, [0; 3]);
    let checked = |seed| {
        let report = swarm(seed);
        assert_clean(&report);
        report
    };
    let reports = seeds::each(sweep(0..8, 0..60), checked);
    for report in &reports {
        late += report.late;
        gaps += report.gaps;
        messages += report.messages;
        for (sum, count) in refused.iter_mut().zip(report.refused) {
            *sum += count;
        }
    }
    // The faults occurred, and so did the refusals. A single seed need not have them all.
    if reports.len() < 8 {
        return;
    }
    assert!(messages > 170 * reports.len() as u64 && gaps > 0, "{messages} messages, {gaps} gaps");
    assert!(late > 0, "no request was refused as late");
    assert!(refused.iter().all(|count| *count > 0), "replayed, unsealed, forged: {refused:?}");
}

#[test]
fn the_same_seed_gives_the_same_trace_of_a_multicast_fault_simulation() {
    for seed in sweep(1..2, 1..4) {
        let [first, second, other] = [seed, seed, seed + 1].map(|seed| swarm(seed).trace);
        assert_eq!(first, second);
        assert_ne!(first, other);
    }
}
