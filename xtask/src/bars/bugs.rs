//! The bar `core.bugs`: shows that the tests can fail.
//!
//! Each patch in `xtask/bugs` adds a deliberate bug. For each protocol bug, the simulator is built
//! with it, and its seeds must find it. If they don't, the core's own tests may, or the simulator's
//! others, and the printed line says so.

use anyhow::{Result, bail};

use super::figure::Line;
use crate::patches::{Bug, Tree};
use crate::profile::Profile;
use crate::shell::{is_there, run_quietly};
use crate::threats::THREATS;

/// The crates into which this benchmark injects deliberate bugs: the protocols, and the simulated
/// hosts.
const CRATES: [&str; 3] = ["crates/spinglass-core", "crates/spinglass-sim", ORDER];
/// The path of the total-order protocol's crate, whose injected bugs are checked by its own
/// simulation.
const ORDER: &str = "crates/spinglass-order";
/// The cargo arguments that run the total-order protocol's tests and seeded simulations.
const ORDERED: [&str; 5] = ["test", "--package", "spinglass-order", "--test", "all"];
/// The minimum number of deliberate bug patches required for the benchmark to pass.
const BUGS_MIN: usize = 10;
/// The cargo arguments that run the simulator's seeded random tests. All of them pass without an
/// injected bug.
const SEEDS: [&str; 6] = ["test", "--package", "spinglass-sim", "--test", "all", "swarm::"];
/// The cargo arguments that run the tests of `spinglass-core`.
const TESTS: [&str; 3] = ["test", "--package", "spinglass-core"];
/// The cargo arguments that run all tests of the simulator.
const SIMULATED: [&str; 3] = ["test", "--package", "spinglass-sim"];

/// The name prefix of the patches that inject bugs into the store.
const STORE: &str = "store_";
/// The cargo arguments that run the store's simulation tests.
const STORE_SEEDS: [&str; 5] =
    ["test", "--package", "spinglass-store", "--lib", "store::simulation::"];

/// The name prefix of the patches that the simulation of whole agents must find.
const FLEET: &str = "fleet_";
/// The cargo arguments that run that simulation, with the seeds of CI.
const FLEETS: [&str; 3] = ["test", "--package", "spinglass-simtest"];

/// Builds the code with each deliberate protocol bug in turn, and returns whether the tests catch
/// all of them.
pub(super) fn run(bar: &str) -> Result<bool> {
    let names = names()?;
    let clean = passes(&SEEDS, &Tree::working()?)?;
    let mut good = clean && names.len() >= BUGS_MIN;
    let verdict = if clean { "passes" } else { "fails" };
    let context = format!("bugs={}", names.len());
    println!("{}", Line::yes_or_no(format!("{bar}.none"), verdict, "passes", context));
    for name in &names {
        let finder = finder(name)?;
        let measured = if finder.is_some() { "caught" } else { "missed" };
        let context = format!("by={}", finder.unwrap_or("nothing"));
        let line = Line::yes_or_no(format!("{bar}.{name}"), measured, "caught", context);
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

/// Builds the code with each deliberate store bug in turn, and returns whether the store's
/// simulation catches each within 1,000 seeds.
pub(super) fn run_store(bar: &str) -> Result<bool> {
    run_prefixed(bar, STORE, &STORE_SEEDS, "seeds=1000")
}

/// Returns whether the simulation of whole agents catches each of its bugs, as CI runs it.
pub(super) fn run_fleet(bar: &str) -> Result<bool> {
    run_prefixed(bar, FLEET, &FLEETS, "seeds=ci")
}

fn run_prefixed(bar: &str, prefix: &str, tests: &[&str], context: &str) -> Result<bool> {
    let mut good = true;
    for Bug { name, .. } in Bug::all()?.into_iter().filter(|bug| bug.name.starts_with(prefix)) {
        let measured = if passes(tests, &Tree::with_bug(&name)?)? { "missed" } else { "caught" };
        let line = Line::yes_or_no(format!("{bar}.{name}"), measured, "caught", context.to_owned());
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

/// Returns the name of the first test suite that catches an injected bug. A bug that removes a
/// security defence gets that threat's test; others get the seeded simulations, the core's tests,
/// then the simulator's.
fn finder(name: &str) -> Result<Option<&'static str>> {
    if let Some(threat) = THREATS.iter().find(|threat| threat.bug == name) {
        return Ok(threat.is_caught()?.then_some(threat.id));
    }
    let tree = Tree::with_bug(name)?;
    if Bug::of(name)?.is_in(&[ORDER]) {
        return Ok((!passes(&ORDERED, &tree)?).then_some("order's seeds and tests"));
    }
    let finders: [(&str, &[&str]); 3] =
        [("seeds", &SEEDS), ("tests", &TESTS), ("simulated tests", &SIMULATED)];
    for (finder, tests) in finders {
        if !passes(tests, &tree)? {
            return Ok(Some(finder));
        }
    }
    Ok(None)
}

/// Runs the given cargo tests in a source tree, and returns whether they pass. A build failure is
/// an error.
fn passes(tests: &[&str], tree: &Tree) -> Result<bool> {
    let build: Vec<&str> = tests.iter().copied().chain(["--quiet", "--no-run"]).collect();
    let built = run_quietly(&mut tree.enter(Profile::Sweep.cargo(&build)))?;
    if !built.success {
        bail!("the tests do not build:\n{}", built.stderr.join("\n"));
    }
    // The first failure decides. Only nextest ends the tests that still run then.
    let run: Vec<&str> = if is_there("cargo-nextest", "--version") {
        let [_, selected @ ..] = tests else { bail!("no tests are selected") };
        let first = ["nextest", "run", "--max-fail", "1:immediate"];
        first.iter().chain(selected).copied().collect()
    } else {
        tests.iter().copied().chain(["--quiet"]).collect()
    };
    let seeds = (tests == ORDERED || tests == STORE_SEEDS).then_some(("SEEDS", "0..1000"));
    Ok(run_quietly(tree.enter(Profile::Sweep.cargo(&run)).envs(seeds))?.success)
}

/// Returns the names of the deliberate bug patches that change `CRATES`, excluding those for the
/// store.
fn names() -> Result<Vec<String>> {
    let bugs =
        Bug::all()?.into_iter().filter(|bug| bug.is_in(&CRATES) && !bug.name.starts_with(STORE));
    Ok(bugs.map(|bug| bug.name).collect())
}

#[cfg(test)]
mod tests {
    use super::super::measurements::UNSIGNED;
    use super::*;

    #[test]
    fn every_deliberate_bug_patch_is_used_by_a_benchmark_or_threat_test() {
        let names = names().unwrap();
        assert!(names.len() >= BUGS_MIN);
        for Bug { name, .. } in Bug::all().unwrap() {
            let is_threat = THREATS.iter().any(|threat| threat.bug == name);
            let has_bar = name.starts_with(STORE) || name.starts_with(FLEET);
            assert!(is_threat || has_bar || names.contains(&name) || name == UNSIGNED, "{name}");
        }
    }
}
