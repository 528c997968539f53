//! A rolling upgrade of a fleet that serves keys, locks and services.
//!
//! The released agents create the store on disk. Under [traffic](super::store_traffic) they are
//! upgraded one by one, each after the one before is ready. Then released agents arrive: a new one,
//! one that has an older store of its own, and a machine that is rolled back. Each may answer
//! correctly or with an error, and must leave the fleet's store as it is.
//!
//! Only errors are retried. A wrong answer fails its check at once.

use std::collections::BTreeMap;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::agent::{Member, Settings};
use super::checks::guest;
use super::fleet::{Fleet, free_address};
use super::programs::Version;
use super::store_traffic::{History, SERVICE, StoreTraffic, usable_instances};
use super::{FIRST, REST, Report, until, with_faults};

/// The time limit for the store to serve requests again after an agent starts or restarts.
const RECOVERY: Duration = Duration::from_secs(60);
/// How long the fleet is observed in one state: longer than a lock's lease, and than an agent of
/// the earlier release waits before it creates a store.
const OBSERVATION: Duration = Duration::from_secs(15);
/// A key and value that are written before the upgrade, and must never change.
const CONSTANT: (&str, &str) = ("before/constant", "Zürich");
/// The prefix of the keys that are written only before the upgrade.
const BEFORE: &str = "before/";
/// The prefix of the keys that agents of the earlier release try to write after the fleet's
/// upgrade.
const LATE: &str = "late/";

/// Keys with their values, revisions and TTLs, as `/v1/kv` lists them.
type Listing = BTreeMap<String, Value>;

pub(super) fn run(fleet: &mut Fleet<'_>, report: &mut Report) {
    let mut prepared = None;
    report.check("released", || {
        prepared = Some((create_other_store(fleet)?, fill(fleet)?));
        Ok(())
    });
    let Some((other, before)) = prepared else { return };

    let traffic = StoreTraffic::start(fleet.agents().map(|agent| agent.door.clone()).collect());
    let is_upgraded = report.check("traffic", || progress(fleet, &traffic))
        && report.check("upgrade", || upgrade(fleet, &traffic, FIRST))
        && report.check("mixed_commands", || mixed_commands(fleet))
        && report.check("upgrade_rest", || upgrade(fleet, &traffic, REST));
    let history = traffic.end();
    for (name, violations, count) in [
        ("stale_reads", &history.stale_reads, format!("{} reads", history.reads)),
        ("two_holders", &history.lock_violations, format!("{} grants", history.grants)),
        ("no_instance", &history.empty_lookups, format!("{} lookups", history.lookups)),
    ] {
        report.count(name, violations.len(), with_faults(count, violations));
    }
    let mut after = Listing::new();
    if !report.check("replicas_agree", || agreed_listing(fleet).map(|agreed| after = agreed)) {
        return;
    }
    let lost = lost_writes(&before, &history, &after);
    report.count(
        "lost_writes",
        lost.len(),
        with_faults(format!("{} writes", history.writes.len()), &lost),
    );
    report.check("once", || fleet.agents().try_for_each(|agent| work_is_done(fleet, agent, true)));
    if is_upgraded {
        report.check("late_agent", || late_agent(fleet));
        report.check("late_store", || late_store(fleet, other));
        report.check("rollback", || rollback(fleet));
    }
}

/// Runs an agent of the earlier version in isolation, so that it creates a separate store that
/// predates the fleet's.
fn create_other_store(fleet: &Fleet<'_>) -> Result<Settings> {
    let (name, region) = ("other".to_owned(), "/usa".to_owned());
    let options = fleet.credentials.issue(fleet.programs, Version::Released, &name, &region)?;
    let settings = Settings { name, region, bind: free_address()?, options };
    let agent = fleet.start_agent(Version::Released, settings)?;
    until("a lone agent has a store", RECOVERY, || agent.door.put(CONSTANT.0, "other"))?;
    agent.stop()
}

/// Before the upgrade, writes keys, completes a `--once` job and registers services. Returns the
/// keys.
fn fill(fleet: &Fleet<'_>) -> Result<Listing> {
    let first = fleet.at(0)?;
    until("the store serves", RECOVERY, || first.door.put(CONSTANT.0, CONSTANT.1))?;
    for agent in fleet.agents() {
        let name = &agent.settings.name;
        until(&format!("{name} writes"), RECOVERY, || {
            agent.door.put(&format!("{BEFORE}{name}"), name)
        })?;
        let add = ["service", "add", SERVICE, "--port", "8080", "--check", "none"];
        agent.command(fleet.programs, &add)?;
    }
    first.command(fleet.programs, &["kv", "set", "--ttl", "1h", "before/ttl", "alive"])?;
    ensure!(run_once(fleet, first, "first")?, "the work is not done the first time");
    all_offer_the_service(fleet)?;
    let mut listing = agreed_listing(fleet)?;
    listing.retain(|key, _| key.starts_with(BEFORE));
    Ok(listing)
}

fn upgrade(fleet: &mut Fleet<'_>, traffic: &StoreTraffic, agents: [usize; 2]) -> Result<()> {
    for index in agents {
        traffic.pause(index);
        fleet.restart(index, Version::Today)?;
        let agent = fleet.at(index)?;
        let name = &agent.settings.name;
        // Clients come back at once: an agent that is not ready must not answer wrongly.
        traffic.resume(index, agent.door.clone());
        until(&format!("{name} is ready"), RECOVERY, || agent.door.json("/readyz"))?;
        progress(fleet, traffic).with_context(|| format!("after the upgrade of {name}"))?;
        all_offer_the_service(fleet)?;
    }
    sleep(OBSERVATION);
    progress(fleet, traffic)
}

/// Waits until every agent has acknowledged more writes, and locks have been granted again.
fn progress(fleet: &Fleet<'_>, traffic: &StoreTraffic) -> Result<()> {
    let start = traffic.history();
    until("the store serves all agents", RECOVERY, || {
        let now = traffic.history();
        for (index, agent) in fleet.agents().enumerate() {
            let writes = |history: &History| history.writes_at.get(&index).copied().unwrap_or(0);
            ensure!(writes(&now) >= writes(&start) + 5, "{} writes nothing", agent.settings.name);
        }
        ensure!(now.grants >= start.grants + 5, "no lock is granted");
        ensure!(now.reads > start.reads && now.lookups > start.lookups, "nothing is read");
        Ok(())
    })
}

/// Waits until every agent finds both instances of the test service in its region.
fn all_offer_the_service(fleet: &Fleet<'_>) -> Result<()> {
    fleet.agents().try_for_each(|agent| {
        until(&format!("{} finds its region's instances", agent.settings.name), RECOVERY, || {
            let service = agent.door.json(&format!("/v1/services/{SERVICE}"))?;
            ensure!(usable_instances(&service) == 2, "{service}");
            Ok(())
        })
    })
}

/// Checks that each version's command-line tool works with an agent of the other version.
fn mixed_commands(fleet: &Fleet<'_>) -> Result<()> {
    for version in Version::BOTH {
        let agent = fleet.agent(version.other(), "/usa")?;
        let run = |words: &[&str]| agent.command_of(fleet.programs, version, words);
        let key = format!("commands/{version:?}");
        let revision = run(&["kv", "set", &key, "one"])?;
        run(&["kv", "cas", &key, revision.trim_start_matches("revision "), "two"])?;
        ensure!(run(&["kv", "get", &key])? == "two", "{version:?} reads another value");
        ensure!(run(&["kv", "list", "commands/"])?.contains(&key), "{version:?} lists no {key}");
        run(&["kv", "delete", &key])?;
        ensure!(agent.door.get(&key)?.is_none(), "{version:?} does not delete");
        let output = run(&["lock", "commands", "--", "echo", "locked"])?;
        ensure!(output.contains("locked"), "{version:?} runs no command under a lock");
        let services = run(&["service", "list"])?;
        ensure!(services.contains(SERVICE), "{version:?} lists no service");
    }
    Ok(())
}

/// Lists the keys at every upgraded agent, or at all while none is upgraded. All must agree.
fn agreed_listing(fleet: &Fleet<'_>) -> Result<Listing> {
    let is_mixed = fleet.agents().any(|agent| agent.version == Version::Today);
    let mut agreed = None;
    for agent in fleet.agents().filter(|agent| !is_mixed || agent.version == Version::Today) {
        let name = &agent.settings.name;
        let listing = until(&format!("{name} lists the keys"), RECOVERY, || list(agent))?;
        same(agreed.get_or_insert_with(|| listing.clone()), &listing)
            .with_context(|| name.clone())?;
    }
    agreed.context("no agent runs")
}

/// Lists the store's keys at an agent, excluding those whose writes may still be in flight.
fn list(agent: &Member) -> Result<Listing> {
    let entries = agent.door.json("/v1/kv")?;
    let entries = entries.as_array().context("the keys are not a list")?.iter();
    let named = entries.map(|entry| (entry["key"].as_str().unwrap_or_default(), entry));
    let named = named.filter(|(key, _)| !key.starts_with(LATE));
    Ok(named.map(|(key, entry)| (key.to_owned(), entry.clone())).collect())
}

fn same(expected: &Listing, found: &Listing) -> Result<()> {
    for key in expected.keys().chain(found.keys()) {
        let [expected, found] = [expected, found].map(|it| it.get(key).unwrap_or(&Value::Null));
        ensure!(expected == found, "{key} is {found}, not {expected}");
    }
    Ok(())
}

/// Acknowledged writes that are missing at the end, or have another value or revision.
fn lost_writes(before: &Listing, history: &History, after: &Listing) -> Vec<String> {
    let earlier = before.iter().filter(|(key, entry)| after.get(*key) != Some(entry));
    let later = history.writes.iter().filter(|(key, revision)| {
        !after.get(key).is_some_and(|it| it["text"] == **key && it["revision"] == *revision)
    });
    let keys = earlier.map(|(key, _)| key).chain(later.map(|(key, _)| key));
    keys.map(|key| format!("{key} is {}", after.get(key).unwrap_or(&Value::Null))).collect()
}

/// Tries to run the test's run-once job (`lock --once`) at an agent. Returns whether the job ran.
fn run_once(fleet: &Fleet<'_>, agent: &Member, label: &str) -> Result<bool> {
    let file = fleet.credentials.path(&format!("{label}.ran"));
    let result =
        agent.command(fleet.programs, &["lock", "job", "--once", "work", "--", "touch", &file]);
    if Path::new(&file).exists() { Ok(true) } else { result.map(|_| false) }
}

/// Checks that an agent does not rerun the completed `--once` job. An error is allowed unless
/// `must_answer`.
fn work_is_done(fleet: &Fleet<'_>, agent: &Member, must_answer: bool) -> Result<()> {
    let name = &agent.settings.name;
    let has_run = match run_once(fleet, agent, name) {
        Err(_) if !must_answer => false,
        result => result?,
    };
    ensure!(!has_run, "{name} repeats work that was done once");
    Ok(())
}

/// Checks that an agent of the earlier release gives no wrong answers in an upgraded fleet.
fn probe(fleet: &Fleet<'_>, late: &Member) -> Result<()> {
    let (upgraded, name) = (fleet.at(0)?, &late.settings.name);
    let held = until("an upgraded agent takes a lock", RECOVERY, || {
        upgraded.door.try_lock(name)?.context("it is held")
    });
    let mut held = held?;
    let (end, mut round) = (Instant::now() + OBSERVATION, 0);
    while round < 2 || Instant::now() < end {
        round += 1;
        if let Ok(value) = late.door.get(CONSTANT.0) {
            ensure!(value.as_deref() == Some(CONSTANT.1), "{name} reads {value:?} for a key");
        }
        upgraded.door.put("deleted/key", "stale").context("the fleet stops serving")?;
        upgraded.command(fleet.programs, &["kv", "delete", "--prefix", "deleted/"])?;
        ensure!(!matches!(late.door.get("deleted/key"), Ok(Some(_))), "{name} reads a deleted key");
        let is_granted = matches!(late.door.try_lock(name), Ok(Some(_)));
        ensure!(!(is_granted && held.is_held()), "{name} gets a lock that is held");
        let key = format!("{LATE}{name}/{round}");
        if late.door.put(&key, &key).is_ok() {
            for agent in fleet.agents().filter(|agent| agent.version == Version::Today) {
                let value = until("the fleet reads", RECOVERY, || agent.door.get(&key))?;
                ensure!(value.as_ref() == Some(&key), "{name} acknowledges a write that is lost");
            }
        }
        sleep(Duration::from_millis(500));
    }
    ensure!(held.is_held(), "an upgraded agent loses its lock");
    if let Ok(listing) = list(late) {
        same(&agreed_listing(fleet)?, &listing).with_context(|| name.clone())?;
    }
    work_is_done(fleet, late, false)
}

fn late_agent(fleet: &Fleet<'_>) -> Result<()> {
    let before = agreed_listing(fleet)?;
    let late = guest(fleet, Version::Released, "late", &[])?;
    fleet.settle(5)?;
    probe(fleet, &late)?;
    late.stop()?;
    fleet.settle(4)?;
    same(&before, &agreed_listing(fleet)?)
}

/// Checks that an agent of the earlier version abandons its own, older store when it joins the
/// upgraded fleet.
fn late_store(fleet: &Fleet<'_>, mut settings: Settings) -> Result<()> {
    let before = agreed_listing(fleet)?;
    settings.options.extend(["--seeds".to_owned(), fleet.at(0)?.settings.bind.to_string()]);
    let late = fleet.start_agent(Version::Released, settings)?;
    fleet.settle(5)?;
    // Until it learns of the fleet's store, it answers from its own. A read also fails before that
    // has started, so one failure does not show that it has given way.
    let mut answered_at = Instant::now();
    let gives_way = until("the released agent gives up its own store", RECOVERY, || {
        let is_late = answered_at.elapsed() >= OBSERVATION;
        let value = late.door.get(CONSTANT.0).ok().flatten();
        if value.as_deref() == Some("other") {
            answered_at = Instant::now();
        }
        ensure!(is_late && answered_at.elapsed() >= OBSERVATION, "it has lately answered from it");
        Ok(())
    });
    same(&before, &agreed_listing(fleet)?)?;
    gives_way?;
    probe(fleet, &late)?;
    late.stop()?;
    fleet.settle(4)?;
    same(&before, &agreed_listing(fleet)?)
}

/// Rolls one agent back to the earlier release on its upgraded files, upgrades it again, and checks
/// that the store's keys are unchanged.
fn rollback(fleet: &mut Fleet<'_>) -> Result<()> {
    let (before, index) = (agreed_listing(fleet)?, REST[1]);
    fleet.restart(index, Version::Released)?;
    probe(fleet, fleet.at(index)?)?;
    fleet.restart(index, Version::Today)?;
    same(&before, &agreed_listing(fleet)?)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_upgrade_check_counts_missing_keys_and_changed_revisions_as_lost_writes() {
        let entry =
            |key: &str, revision: u64| (key.into(), json!({ "text": key, "revision": revision }));
        let before = Listing::from([entry("a", 1)]);
        let history = History { writes: vec![("b".into(), 2)], ..History::default() };
        let lost = |after: &[(String, Value)]| {
            lost_writes(&before, &history, &after.iter().cloned().collect()).len()
        };
        assert_eq!(lost(&[entry("a", 1), entry("b", 2), entry("unacknowledged", 3)]), 0);
        assert_eq!(lost(&[entry("a", 1)]), 1);
        assert_eq!(lost(&[entry("a", 3), entry("b", 4)]), 2);
    }
}
