//! Weights that follow the load, with servers of two speeds behind real proxies.
//!
//! `SERVICES_FULL=1` measures ten servers, and compares with weights that a user gave exactly.

use std::fs;

use serde_json::{Value, json};
use spinglass_testbed::{Process, wait_for};

use super::proxies::{envoy, haproxy, through_envoy, under_load};
use crate::machines::chaos::number;
use crate::machines::fleet::Fleet;
use crate::machines::require::{Need, require};

/// Returns the mean service time of the test server on `machine`: 10 ms on even-numbered machines
/// and 20 ms on odd ones.
const fn milliseconds(machine: usize) -> usize {
    10 + 10 * (machine % 2)
}

fn worker(fleet: &Fleet, machine: usize) -> Process {
    let mut worker = fleet.run_at(machine, "python3");
    worker.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/services/worker.py"));
    worker.args([format!("n{machine}"), milliseconds(machine).to_string()]);
    fleet.start(machine, worker)
}

fn offer(fleet: &Fleet, machine: usize, more: &str) {
    let words = format!("service add web --port 8080 {more}");
    wait_for("the server works", || fleet.says(machine, &words).contains("passing"));
}

#[test]
fn load_based_weighting_gives_slower_servers_a_lower_weight() {
    let is_full = number("SERVICES_FULL", 0) > 0;
    let count = if is_full { 10 } else { 2 };
    if !require(&[Need::Program("haproxy")]) {
        return;
    }
    let Some(fleet) = Fleet::new("balance", count + 1) else { return };
    let servers = 2..=count + 1;
    let _agents: Vec<_> = (1..=count + 1).map(|it| fleet.agent(it, "--no-sql")).collect();
    let _workers: Vec<_> = servers.clone().map(|it| worker(&fleet, it)).collect();
    for it in servers.clone() {
        offer(&fleet, it, "--load http:/load");
    }
    let _proxy = haproxy(&fleet);
    // 70 % of what all can do.
    let rate = servers.clone().map(|it| 700 / milliseconds(it) as u64).sum();
    let weights = || {
        let shown: Vec<Value> =
            serde_json::from_str(&fleet.says(1, "service show web --json")).unwrap();
        let of = |name: &str| shown.iter().find(|it| it["agent"] == name)?["weight"].as_u64();
        (of("n2"), of("n3"))
    };
    wait_for("the faster one weighs more", || {
        under_load(&fleet, rate, if is_full { 40 } else { 4 }, || ());
        matches!(weights(), (Some(fast), Some(slow)) if fast > slow)
    });
    if !is_full {
        return;
    }
    let measure = || {
        let run = under_load(&fleet, rate, 60, || ());
        let work =
            |it| run["servers"][format!("n{it}")].as_f64().unwrap() * milliseconds(it) as f64;
        let work = servers.clone().map(work);
        let spread = work.clone().fold(0.0, f64::max) * count as f64 / work.sum::<f64>();
        (spread, run["p99_s"].as_f64().unwrap())
    };
    let (found, weights) = (measure(), weights());
    for it in servers.clone() {
        offer(&fleet, it, &format!("--weight {}", 2000 / milliseconds(it)));
    }
    let exact = measure();
    let report = json!({ "busiest_over_mean": found.0, "p99_over_exact": found.1 / exact.1,
        "p99_s": found.1, "exact_busiest_over_mean": exact.0, "weights": weights });
    println!("\n{report}");
}

#[test]
fn envoy_sends_a_busy_regions_excess_traffic_to_another_region() {
    let Some(program) = envoy() else { return };
    let Some(fleet) = Fleet::new("excess", 2) else { return };
    let _agents = [fleet.agent(1, "--region /near"), fleet.agent(2, "--region /far")];
    let _workers = [1, 2].map(|it| worker(&fleet, it));
    fs::write(fleet.folder.join("load"), "0.1").unwrap();
    offer(&fleet, 1, "--load run:cat<load");
    offer(&fleet, 2, "");
    let _proxy = through_envoy(&fleet, &program.display().to_string());
    let served = || {
        let run = under_load(&fleet, 30, 1, || ());
        ["n1", "n2"].map(|name| run["servers"][name].as_u64().unwrap_or(0))
    };
    wait_for("the near server gets all", || matches!(served(), [(20..), 0]));
    fs::write(fleet.folder.join("load"), "1.5").unwrap();
    wait_for("both get some", || matches!(served(), [(1..), (1..)]));
}
