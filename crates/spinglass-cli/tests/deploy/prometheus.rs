//! A Prometheus on another machine scrapes an agent, and the shipped alerts fire.

use std::fs;
use std::process::{Command, Stdio};

use serde_json::Value;
use spinglass_testbed::{Process, observe, wait_for};

use super::{documented, repository, run};
use crate::machines::fleet::{Fleet, address};
use crate::machines::require::{Need, require};

const ALERTS: &str = include_str!("../../../../deploy/alerts.yml");

fn has_prometheus() -> bool {
    require(&[Need::Program("prometheus"), Need::Program("promtool")])
}

/// Starts Prometheus with the documented settings. It scrapes the first machine's agent once a
/// second.
fn prometheus(fleet: &Fleet, machine: usize) -> Process {
    let settings = documented("yaml", "scrape_configs").replace("10.0.0.5", &address(1));
    let often = "global: {scrape_interval: 1s, evaluation_interval: 1s}\n";
    fs::write(fleet.folder.join("prometheus.yml"), format!("{often}{settings}"))
        .expect("the file is written");
    // Alerts that must hold for minutes must hold for a second here.
    let minute = |line: &str| line.trim_start().starts_with("for: ");
    let alerts = ALERTS.lines().map(|line| if minute(line) { "        for: 1s" } else { line });
    let alerts = alerts.collect::<Vec<_>>().join("\n");
    fs::write(fleet.folder.join("alerts.yml"), alerts).expect("the file is written");
    run(Command::new("promtool")
        .args(["check", "config", "prometheus.yml"])
        .current_dir(&fleet.folder));
    let mut prometheus = fleet.run_at(machine, "prometheus");
    prometheus.args(["--config.file=prometheus.yml", "--storage.tsdb.path=prometheus"]);
    prometheus.arg("--web.listen-address=127.0.0.1:9090");
    fleet.start(machine, prometheus).watched("Prometheus")
}

/// Requests `path` from the Prometheus HTTP API on `machine`. Returns the JSON response, or null on
/// failure.
fn ask(fleet: &Fleet, machine: usize, path: &str) -> Value {
    let mut curl = fleet.run_at(machine, "curl");
    let url = format!("http://127.0.0.1:9090/api/v1/{path}");
    let said = curl.args(["-s", &url]).output().expect("curl is installed").stdout;
    observe(serde_json::from_slice(&said).unwrap_or_default())
}

fn is_firing(fleet: &Fleet, machine: usize, alert: &str) -> bool {
    let response = ask(fleet, machine, "alerts");
    let alerts = response["data"]["alerts"].as_array().cloned().unwrap_or_default();
    alerts.iter().any(|it| it["labels"]["alertname"] == alert && it["state"] == "firing")
}

#[test]
fn a_remote_prometheus_alerts_when_an_agent_is_isolated_or_down() {
    if !has_prometheus() {
        return;
    }
    let Some(fleet) = Fleet::new("prom", 2) else { return };
    let agent = fleet.agent(1, &format!("--metrics {}:9780", address(1)));
    let _prometheus = prometheus(&fleet, 2);
    let members = || ask(&fleet, 2, "query?query=spinglass_members")["data"]["result"].clone();
    wait_for("Prometheus knows of the agent", || members()[0]["value"][1] == "1");
    wait_for("an alert that it is alone", || is_firing(&fleet, 2, "SpinglassAlone"));
    assert!(!is_firing(&fleet, 2, "SpinglassAgentDown"));

    // The agent's own alarms reach Prometheus: here one about another group's key.
    fleet.keygen("other");
    let _stranger = fleet.agent(2, "--group-key other");
    wait_for("an alert of another key", || is_firing(&fleet, 2, "SpinglassAlarm"));
    let alarms = ask(&fleet, 2, "query?query=spinglass_alarms")["data"]["result"].clone();
    assert_eq!(alarms[0]["metric"]["kind"], "key", "{alarms}");

    // Other machines reach nothing but metrics and health.
    let status = |path: &str| {
        let mut curl = fleet.run_at(2, "curl");
        curl.args(["-s", "-o", "said", "-w", "%{http_code} %{content_type}"]);
        run(curl.arg(format!("http://{}:9780{path}", address(1))))
    };
    for path in ["/metrics", "/healthz", "/readyz"] {
        assert!(status(path).starts_with("200 "), "{path}");
    }
    for path in ["/", "/v1/zones", "/v1/topics/news", "/v1/self", "/console.js"] {
        assert_eq!(status(path), "404 application/problem+json", "{path}");
    }
    agent.terminate();
    wait_for("an alert that it is gone", || is_firing(&fleet, 2, "SpinglassAgentDown"));
}

#[test]
fn promtool_finds_nothing_wrong_with_the_metrics() {
    if !has_prometheus() {
        return;
    }
    let Some(fleet) = Fleet::new("promtool", 1) else { return };
    let _agent = fleet.agent(1, "");
    wait_for("the agent answers", || fleet.http(1, "/metrics").0 == 200);
    let (_, metrics) = fleet.http(1, "/metrics");
    fs::write(fleet.folder.join("metrics"), &metrics).expect("the file is written");
    let metrics = fs::File::open(fleet.folder.join("metrics")).expect("the input file opens");
    let said = run(Command::new("promtool").args(["check", "metrics"]).stdin(Stdio::from(metrics)));
    assert_eq!(said, "", "it has nothing to say");
}

#[test]
fn each_shipped_prometheus_alert_has_a_passing_rule_test_and_documentation() {
    if !has_prometheus() {
        return;
    }
    let tests = "crates/spinglass-cli/tests/deploy/alerts.yml";
    let mut promtool = Command::new("promtool");
    run(promtool.args(["test", "rules", tests]).current_dir(repository()));
    let tests = include_str!("alerts.yml");
    let document = include_str!("../../../../docs/guides/monitoring.md");
    let alerts = ALERTS.lines().filter_map(|line| line.trim().strip_prefix("- alert: "));
    let mut count = 0;
    for alert in alerts {
        assert!(tests.contains(&format!("alertname: {alert}\n")), "{alert} has no test");
        assert!(document.contains(&format!("| `{alert}` |")), "{alert} is not documented");
        count += 1;
    }
    assert!(count >= 9, "{count}");
}

/// Checks that the metrics reference documents every metric that the dashboard and the alerts use.
/// A test in `spinglass-doors` checks the documented metrics against those that an agent exposes.
#[test]
fn the_dashboard_and_the_alerts_ask_for_metrics_that_exist() {
    let document = include_str!("../../../../docs/reference/metrics.md");
    let dashboard = include_str!("../../../../deploy/grafana-dashboard.json");
    let is_other = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
    let words = dashboard.split(is_other).chain(ALERTS.split(is_other));
    let metrics: Vec<&str> = words.filter(|word| word.starts_with("spinglass_")).collect();
    assert!(metrics.len() > 20, "{metrics:?}");
    for metric in metrics {
        let metric = metric.trim_end_matches("_bucket");
        assert!(document.contains(&format!("`{metric}`")), "{metric}");
    }
}
