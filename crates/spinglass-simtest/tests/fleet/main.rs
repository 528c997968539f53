//! Whole agents and programs under seeds. The production `Node` and `Agent` run with all their
//! layers; only sockets, disks, clocks and signatures are simulated.
//!
//! A seed draws a [`plan`]. [`run`] starts its [`fleet`] on a [`network`], applies [`faults`] while
//! [`workloads`] use it, and collects [`findings`]. Those in [`exclusions`] are known.
//!
//! `SEEDS=0..2000` chooses the seeds. With a single seed, the members' logs are printed.
//! `THOROUGH=1` also waits for the promises that are excluded, and so shows all known failures.
//! `ONLY=mqtt,crashes` skips the seeds whose printed plan lacks one of these words.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

mod dice;
mod exclusions;
mod faults;
mod findings;
mod fleet;
mod log;
mod member;
mod network;
mod plan;
mod remote_site;
mod run;
mod workloads;
mod world;

use std::collections::BTreeMap;
use std::num::NonZero;
use std::sync::Mutex;
use std::thread;

use spinglass_testbed::seeds;

use self::exclusions::EXCLUSIONS;
use self::findings::Promise;
use self::run::{Options, Report};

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
fn every_promise_holds_outside_known_failing_conditions_in_random_fleets() {
    let seeds = seeds(0..24);
    let is_logged = seeds.end - seeds.start == 1;
    let is_thorough = std::env::var_os("THOROUGH").is_some();
    let words = std::env::var("ONLY").unwrap_or_default();
    let is_chosen = |seed: &u64| {
        let plan = run::plan(*seed).to_string();
        words.split(',').all(|word| plan.contains(word))
    };
    let reports = for_each(seeds.filter(is_chosen), |seed| {
        let report = run::run(seed, Options { is_logged, is_thorough });
        println!("{report}");
        report
    });
    for exclusion in EXCLUSIONS {
        let inside = reports.iter().filter(|report| (exclusion.contains)(&report.plan));
        let failing = inside.clone().filter(|report| report.fails_in(exclusion));
        let (inside, failing) = (inside.count(), failing.count());
        println!("{}: {inside} seeds, of which {failing} fail as known", exclusion.name);
    }
    let failed = reports.iter().filter(|report| report.unexpected().next().is_some());
    let commands: Vec<_> = failed.map(Report::replay_command).collect();
    assert!(commands.is_empty(), "{} seeds failed:\n{}", commands.len(), commands.join("\n"));
}

/// These random seeds give fleets with round trips of 250 ms to 1 s, between regions and within
/// one. They fail if timeouts do not adapt to the round-trip time.
#[test]
fn all_documented_guarantees_hold_over_high_latency_network_paths() {
    let seeds = [88, 169, 727, 2405, 3403].into_iter();
    let options = Options { is_logged: false, is_thorough: true };
    for report in for_each(seeds, |seed| run::run(seed, options)) {
        assert!(report.unexpected().next().is_none(), "{report}");
    }
}

/// These random seeds give workloads that need several times their links' capacity, on many paths.
/// With BBR alone and no credit limit on data, the links are offered 2.6 to 5.9 times their
/// capacity.
#[test]
fn gossip_and_repairs_do_not_multiply_the_load_of_an_overloaded_link() {
    let options = Options { is_logged: false, is_thorough: true };
    let seeds = [9, 15, 23, 25, 47, 66].into_iter();
    let reports = for_each(seeds, |seed| run::run(seed, options));
    reports.iter().for_each(|report| println!("{report}"));
    reports.iter().for_each(|report| assert!(report.peak_load < 2.0, "{report}"));
}

/// With these random seeds, 31 and 12 members join at once. Unless lossy paths share one rate
/// limit, the links are offered 2.4 times their capacity.
#[test]
fn members_that_join_together_do_not_flood_a_narrow_link() {
    assert_transport_holds([2866, 3129]);
}

/// With these random seeds, paths that share a link advance at different speeds. Subscribers get
/// gaps if slower paths still forward packets that were already repaired, or if members that
/// acknowledge data are suspected because of lost probes.
#[test]
fn no_subscriber_falls_behind_on_a_link_that_its_publisher_fills() {
    assert_transport_holds([523, 1185]);
}

/// Members of a region behind a saturated link get gaps if its representative declares a packet
/// lost too early, or if a neighbour that fetched the packet late discards it too early.
#[test]
fn members_behind_a_saturated_link_retransmit_late_recovered_packets_to_each_other() {
    let options = Options { is_logged: false, is_thorough: true };
    let report = run::run(2049, options);
    assert!(report.broken_for_issue(68).is_empty(), "{report}");
}

/// With a round trip of 700 ms, the joining member's repeated requests cause three snapshots to be
/// made before it can fetch the first.
#[test]
fn a_distant_member_joins_a_busy_ordered_topic() {
    assert_transport_holds([2164]);
}

fn assert_transport_holds<const N: usize>(seeds: [u64; N]) {
    let options = Options { is_logged: false, is_thorough: true };
    for report in for_each(seeds.into_iter(), |seed| run::run(seed, options)) {
        assert!(report.broken_for_issue(68).is_empty(), "{report}");
    }
}

/// With this random seed, paths lose 18 % of datagrams at any send rate. If congestion control
/// mistakes that for a full link, low-rate streams wait in queues, and no item query ever
/// completes.
#[test]
fn all_documented_guarantees_hold_under_high_random_packet_loss() {
    let report = run::run(153, Options { is_logged: false, is_thorough: true });
    assert!(report.unexpected().next().is_none(), "{report}");
}

/// These random seeds give fleets that could saturate a link of 256 to 450 kbit/s even without
/// topics. They stay congested if requests are retried without backoff, or if a path that has
/// overdrawn its credit sends nothing.
#[test]
fn a_fleet_works_over_a_link_so_slow_that_gossip_alone_could_saturate_it() {
    let options = Options { is_logged: false, is_thorough: true };
    for report in for_each([18, 103, 136].into_iter(), |seed| run::run(seed, options)) {
        // Members that join together can still flood the link for some seconds.
        assert!(matches!(report.broken_for_issue(68)[..], [] | [Promise::LinkLoad]), "{report}");
    }
}

/// With this random seed, a link loses many consecutive acknowledgments while an 824 kB message is
/// queued for it. That must not count as an outage.
#[test]
fn lost_acknowledgments_do_not_count_as_an_outage() {
    assert_transport_holds([662]);
}

/// With this random seed, both members of an ordered topic leave at the same time, and one then
/// publishes again. The last to leave must not wait for a successor.
#[test]
fn the_last_member_of_an_ordered_topic_does_not_wait_for_a_successor() {
    let report = run::run(765, Options::default());
    assert!(report.unexpected().next().is_none(), "{report}");
}

#[test]
fn each_known_simulation_failure_still_reproduces_with_its_recorded_seed() {
    let pinned = || EXCLUSIONS.iter().filter_map(|it| Some((it, it.failing_seed?)));
    let reports = for_each(0..pinned().count() as u64, |index| {
        let (_, seed) = pinned().nth(index as usize).unwrap();
        run::run(seed, Options { is_logged: false, is_thorough: true })
    });
    for ((exclusion, _), report) in pinned().zip(reports) {
        assert!(
            report.fails_in(exclusion),
            "{report}\n{:?} no longer fails at its seed. Remove the exclusion if issue {} has \
             fixed it, or else take another of its seeds from a longer run",
            exclusion.name,
            exclusion.issue,
        );
    }
}

#[test]
fn the_same_seed_gives_the_same_fleet_trace() {
    let traces =
        for_each(seeds(0..4), |seed| [(); 2].map(|()| run::run(seed, Options::default()).trace));
    assert!(traces.iter().all(|[first, second]| first == second), "{traces:x?}");
    assert!(traces.windows(2).all(|pair| pair[0] != pair[1]), "two seeds have one trace");
}
