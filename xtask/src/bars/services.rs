//! Bars of services: proxies that lose no request, a database whose primary fails, names by DNS.

use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;

use super::Program::{Spinglass, Test};
use super::figure::Line;
use super::table::{at_most, report};
use super::{Bar, Build, Run};
use crate::shell::{is_there, root};

/// Defines a benchmark run with real load behind a proxy: ten servers, 1,000 requests a second.
macro_rules! proxy {
    ($test:literal) => {
        &[Run {
            label: "",
            full: Test { package: "spinglass-cli", name: $test, setting: ("SERVICES_FULL", "1") },
            quick: None,
            figures: &[
                at_most("failed_at_a_death", "/death/failed", 0.0),
                at_most("last_request_s", "/death/last_request_s", 1.0),
                at_most("failed_at_restarts", "/restarts/failed", 0.0),
                at_most("machine_gone_s", "/machine/gone_after_s", 8.0),
                report("failed_at_a_lost_machine", "/machine/failed"),
            ],
            context: &["/death/answered", "/restarts/answered"],
        }]
    };
}

/// The benchmark targets for service discovery, load balancing and failover.
pub(super) const BARS: &[Bar] = &[
    Bar {
        name: "services.haproxy",
        about: "requests that fail behind HAProxy while servers die and restart",
        runs: proxy!("haproxy_loses_no_request_during_a_server_crash_or_a_rolling_restart"),
    },
    Bar {
        name: "services.envoy",
        about: "the same behind Envoy",
        runs: proxy!("envoy_loses_no_request_during_a_server_crash_or_a_rolling_restart"),
    },
    Bar {
        name: "services.deaths",
        about: "how long any agent of a region of 64 uses a dead machine, 100 times",
        runs: &[Run {
            label: "",
            full: Spinglass(
                "lab fleet --in-process --agents 64 --zone 64 --updates 0 --idle-seconds 1 \
                 --services 1 --deaths 100",
            ),
            quick: None,
            figures: &[
                at_most("p50_s", "/services/gone_p50_s", 5.0),
                at_most("p99_s", "/services/gone_p99_s", 8.0),
            ],
            context: &["/services/deaths"],
        }],
    },
    Bar {
        name: "services.cost",
        about: "memory and traffic that 20 services add to each of 1,000 agents",
        runs: &[Run {
            label: "",
            full: Spinglass(
                "lab fleet --in-process --agents 1000 --zone 32 --updates 0 --idle-seconds 60 \
                 --services 20",
            ),
            quick: None,
            figures: &[
                at_most("bytes", "/services/more_bytes", 1e6),
                at_most("bytes_per_s", "/services/more_bytes_per_second", 500.0),
            ],
            context: &["/idle/resident_bytes", "/idle/bytes_per_second"],
        }],
    },
    Bar {
        name: "services.balance",
        about: "the busiest of ten servers behind HAProxy, of which half are half as fast",
        runs: &[Run {
            label: "",
            full: Test {
                package: "spinglass-cli",
                name: "load_based_weighting_gives_slower_servers_a_lower_weight",
                setting: ("SERVICES_FULL", "1"),
            },
            quick: None,
            figures: &[
                at_most("busiest_over_mean", "/busiest_over_mean", 1.1),
                at_most("p99_over_exact", "/p99_over_exact", 1.2),
            ],
            context: &["/p99_s"],
        }],
    },
    Bar {
        name: "services.pack",
        about: "a PostgreSQL primary killed, cut off and paused, 50 times",
        runs: &[Run {
            label: "",
            full: Test {
                package: "spinglass-cli",
                name: "after_postgresql_failover_the_new_primary_has_every_acknowledged_row",
                setting: ("PACKS_FAILURES", "50"),
            },
            quick: None,
            figures: &[
                at_most("lost_rows", "/lost", 0.0),
                at_most("by_a_former_primary", "/by_a_former_primary", 0.0),
                at_most("new_primary_s", "/new_primary_s/*", 15.0),
            ],
            context: &["/failures", "/acknowledged"],
        }],
    },
];

/// Measures the agent's DNS throughput and latency, with BIND for comparison.
pub(super) fn run_dns(bar: &str) -> Result<bool> {
    ensure!(
        is_there("dnsperf", "-h") && is_there("named", "-v"),
        "install Debian's packages dnsperf and bind9 first"
    );
    Build::Release.make()?;
    let mut measure = Command::new("python3");
    measure.arg(root().join("opponents/bind/measure.py"));
    measure.arg(root().join("target").join(Build::Release.program()));
    let output = measure.output().context("python3 can't be run")?;
    let said = String::from_utf8_lossy(&output.stdout);
    let Some(report) = said.lines().next_back().filter(|_| output.status.success()) else {
        bail!("no measurement: {}", String::from_utf8_lossy(&output.stderr));
    };
    let report: Value = serde_json::from_str(report)?;
    let number = |pointer: &str| report.pointer(pointer).and_then(Value::as_f64);
    let context = format!("bind_per_core={}", report["bind"]["per_core"]);
    let rate = number("/spinglass/per_core").context("the report has no rate")?;
    let late = number("/spinglass/p99_ms").context("the report has no latency")?;
    let lines = [
        Line::at_least(format!("{bar}.per_core"), rate, 100_000.0, context.clone()),
        Line::at_most(format!("{bar}.p99_ms"), late, 1.0, context),
    ];
    lines.iter().for_each(|line| println!("{line}"));
    Ok(lines.iter().all(|line| line.passes))
}
