//! Halves that lived apart for ten minutes become one within seconds, and nothing removed returns.

use spinglass_sim::scenario::partition::{Cut, Report, run};

const AGENTS: usize = 40;

fn assert_good(report: &Report) {
    let Report { whole_seconds, returned, violations, differences, knobs, replay, .. } = report;
    assert!(
        report.is_good(),
        "whole after {whole_seconds:?} s, {returned} back, {violations:?}, {differences:#?}\n\
         {knobs}\nagain with: {replay}"
    );
}

#[test]
fn partitions_between_and_within_regions_heal_within_half_a_minute() {
    let mut cuts = Vec::new();
    for seed in 1..=4 {
        let report = run(AGENTS, seed, false);
        assert_good(&report);
        cuts.push(report.cut);
    }
    assert!(cuts.contains(&Cut::Along) && cuts.contains(&Cut::Through), "{cuts:?}");
}

/// Here an agent is alone in its half of a region for the whole ten minutes.
#[test]
fn an_agent_cut_off_from_its_whole_region_rejoins_as_fast_as_the_others() {
    for seed in [14, 16] {
        assert_good(&run(AGENTS, seed, false));
    }
}

/// The last other agent of its half leaves (29); or an agent that is alone in its half removes
/// another one, which nobody else removes (133, 498, 717).
#[test]
fn an_agent_removed_by_a_single_observer_rejoins_as_fast_as_the_others() {
    for seed in [29, 133, 498, 717] {
        assert_good(&run(AGENTS, seed, false));
    }
}

/// The cut runs through every region, so that no zone falls silent: the halves can only call on the
/// agents that each part of a region lost.
#[test]
fn partitions_merge_although_their_only_seed_is_gone() {
    for seed in [93, 109] {
        assert_good(&run(AGENTS, seed, true));
    }
}

#[test]
fn the_same_seed_gives_the_same_partition_trace() {
    assert_eq!(run(AGENTS, 3, false).trace, run(AGENTS, 3, false).trace);
}
