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

/// With these random seeds, the partition separates one agent from the rest of its region for the
/// whole ten minutes.
#[test]
fn an_agent_cut_off_from_its_whole_region_rejoins_as_fast_as_the_others() {
    for seed in [14, 16] {
        assert_good(&run(AGENTS, seed, false));
    }
}

/// Covers partitions in which only one agent observes another's removal. With random seed 29, the
/// only peer on that agent's side leaves. With seeds 133, 498 and 717, an isolated agent removes a
/// peer that all others keep.
#[test]
fn an_agent_removed_by_a_single_observer_rejoins_as_fast_as_the_others() {
    for seed in [29, 133, 498, 717] {
        assert_good(&run(AGENTS, seed, false));
    }
}

/// The partition splits every region, so no whole zone becomes unreachable. The two sides can
/// reconnect only by contacting the agents that their regions lost.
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
