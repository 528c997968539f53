//! Runs many seeds with all faults at once, and some seeds twice.

use spinglass_sim::swarm::{SwarmReport, swarm};

use crate::seeds;

/// The number of random seeds that this test simulates. `spinglass lab sim` can run any number.
const SEEDS: u64 = 60;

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
    for report in seeds::each(0..SEEDS, checked) {
        late += report.late;
        gaps += report.gaps;
        messages += report.messages;
        refused.iter_mut().zip(report.refused).for_each(|(sum, count)| *sum += count);
    }
    // The faults occurred, and so did the refusals.
    assert!(messages > 10_000 && gaps > 0, "{messages} messages, {gaps} gaps");
    assert!(late > 0, "no request was refused as late");
    assert!(refused.iter().all(|count| *count > 0), "replayed, unsealed, forged: {refused:?}");
}

#[test]
fn the_same_seed_gives_the_same_trace_of_a_multicast_fault_simulation() {
    for seed in [1, 2, 3] {
        assert_eq!(swarm(seed).trace, swarm(seed).trace);
    }
    assert_ne!(swarm(1).trace, swarm(2).trace);
}
