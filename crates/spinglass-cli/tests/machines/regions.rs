//! An agent's paths to other regions.

use std::fs::{self, File};

use serde_json::Value as Json;
use spinglass_testbed::wait_for;

use super::fleet::{Fleet, is_installed};

#[test]
fn a_slow_link_between_regions_has_its_rate_measured_and_loses_no_messages() {
    let Some(fleet) = Fleet::new("regions", 2).filter(|_| is_installed("tc")) else { return };
    let _near = fleet.agent(1, "--region /near");
    let _far = fleet.agent(2, "--region /far");
    wait_for("doctor measures the path", || fleet.says(1, "doctor").contains("/far: round trip"));
    let limit = "qdisc add dev p2 root tbf rate 4mbit burst 4k latency 1s";
    assert!(fleet.run_at(0, "tc").args(limit.split(' ')).status().unwrap().success());
    let (sent, received) = (fleet.folder.join("sent"), fleet.folder.join("received"));
    let lines: Vec<_> = (0..2_000).map(|number| format!("{number:01000}\n")).collect();
    fs::write(&sent, lines.concat()).unwrap();
    let mut recv = fleet.ours(2, "recv bulk");
    let _recv = spinglass_testbed::Process::spawn(recv.stdout(File::create(&received).unwrap()));
    wait_for("the subscription is known", || {
        fleet.says(1, "send bulk first");
        fs::metadata(&received).unwrap().len() > 0
    });
    assert!(
        fleet.ours(1, "send bulk").stdin(File::open(&sent).unwrap()).status().unwrap().success()
    );
    wait_for("all lines arrive", || {
        fs::read_to_string(&received).unwrap().ends_with(&lines.concat())
    });
    let paths: Json = serde_json::from_str(&fleet.http(1, "/v1/paths").1).unwrap();
    assert_eq!(paths[0]["zone"], "/far");
    // The link carries 500,000 bytes a second, and loopback a hundred times as many.
    assert!(
        paths[0]["rate"].as_u64().is_some_and(|rate| (1..2_000_000).contains(&rate)),
        "{paths}"
    );
    assert!(fleet.http(1, "/metrics").1.contains("spinglass_path_rtt_seconds{zone=\"/far\"}"));
}
