//! Halves that lived apart for ten minutes become one within seconds, and nothing removed returns.

use spinglass_core::Prng;
use spinglass_sim::internal::PartitionKnobs;
use spinglass_sim::scenario::partition::{Cut, Report, run};
use spinglass_testbed::sweep;

const AGENTS: usize = 40;

fn assert_good(report: &Report) {
    let Report { seed, whole_seconds, returned, violations, differences, knobs, replay, .. } =
        report;
    assert!(
        report.is_good(),
        "seed {seed}: whole after {whole_seconds:?} s, {returned} back, {violations:?}, \
         {differences:#?}\n{knobs}\n{replay}"
    );
}

#[test]
fn partitions_between_and_within_regions_heal_within_half_a_minute() {
    let mut cuts = Vec::new();
    let seeds = sweep(2..4, 1..5);
    for seed in seeds.clone() {
        let report = run(AGENTS, seed, false);
        assert_good(&report);
        cuts.push(report.cut);
    }
    let has_both = cuts.contains(&Cut::Along) && cuts.contains(&Cut::Through);
    assert!(has_both || seeds.count() == 1, "{cuts:?}");
}

/// How an agent is lost during a partition: its index, and the second at which it goes.
#[derive(Clone, Copy)]
enum Loss {
    Crash(usize, u64),
    Leave(usize, u64),
}

/// Checks a partition through regions. `sides` has a word for each region, and in it each agent's
/// side.
fn assert_heals(sides: &str, zone_children: usize, loss: Loss) {
    let (Loss::Crash(gone, gone_at) | Loss::Leave(gone, gone_at)) = loss;
    let knobs = PartitionKnobs {
        region_members: sides.find(' ').expect("there are several regions"),
        zone_children,
        cut: Cut::Through,
        gone,
        gone_at,
        says_goodbye: matches!(loss, Loss::Leave(..)),
        remover: 1,
        removed_at: 300,
        installer: 2,
        installed_at: 400,
        installed_above: 1,
    };
    for seed in sweep(0..1, 0..2) {
        let halves = sides.bytes().filter(|it| *it != b' ').map(|it| it - b'0').collect();
        assert_good(&knobs.clone().run(halves, seed, Prng::new(seed)));
    }
}

/// Agents 1 and 25 of the first fleet, and agents 19, 31 and 35 of the second, are alone on their
/// sides of their regions for the whole ten minutes.
#[test]
fn an_agent_cut_off_from_its_whole_region_rejoins_as_fast_as_the_others() {
    assert_heals("101111 000101 011000 010010 101111 110000 1100", 2, Loss::Crash(35, 134));
    assert_heals("11001 11100 11001 00001 10101 01001 01000 01111", 3, Loss::Crash(11, 38));
}

/// Only one agent observes another's removal. In the first fleet, agent 22 alone sees agent 20
/// leave. In the second, agents 28 and 38 are isolated, and remove peers that all others keep.
#[test]
fn an_agent_removed_by_a_single_observer_rejoins_as_fast_as_the_others() {
    assert_heals("11001101 10000111 00001010 11110000 11011010", 3, Loss::Leave(20, 66));
    assert_heals("0110001 1010110 0111101 1110000 1000000 11101", 2, Loss::Leave(13, 74));
}

/// The partition splits every region, so no whole zone becomes unreachable. Agent 0 is the only
/// seed, so the two sides can reconnect only by contacting the agents that their regions lost.
#[test]
fn partitions_merge_although_their_only_seed_is_gone() {
    assert_heals("00101111 11111010 00110110 01001000 00101010", 2, Loss::Leave(0, 147));
    assert_heals("00111 00011 00111 10011 10011 01000 11000 11001", 2, Loss::Crash(0, 229));
}

#[test]
fn the_same_seed_gives_the_same_partition_trace() {
    assert_eq!(run(AGENTS, 3, false).trace, run(AGENTS, 3, false).trace);
}
