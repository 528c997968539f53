//! The simulator beside real processes, and beside ns-3, on the same movements.
//!
//! `ADHOC_FULL=1` runs 20 processes for five minutes, and ns-3. The figures are printed as JSON.

use std::fs;
use std::io::Write as _;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::Instant;

use serde_json::json;
use spinglass::adhoc::Spread;
use spinglass_sim::adhoc::Trial;
use spinglass_testbed::{Process, wait_for};

use super::{figure, fixes, node};
use crate::machines::chaos::number;
use crate::machines::fleet::{Fleet, address};

/// Changes which machines are in range of each other. The kernel drops datagrams from a machine to
/// which it has no route.
fn move_to(fleet: &Fleet, before: &mut Vec<Vec<usize>>, links: Vec<Vec<usize>>) {
    for (node, (old, new)) in before.iter().zip(&links).enumerate() {
        for other in
            (0..links.len()).filter(|it| *it != node && old.contains(it) != new.contains(it))
        {
            let verb = if new.contains(&other) { "del" } else { "add" };
            fleet.namespace(node + 1).ip(&format!("route {verb} blackhole {}", address(other + 1)));
        }
    }
    *before = links;
}

fn resident_bytes(process: &Process) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{}/status", process.id())).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?;
    Some(line.trim_end_matches("kB").trim().parse::<u64>().ok()? << 10)
}

#[test]
fn mobile_ad_hoc_nodes_receive_all_messages_once_they_are_in_radio_range() {
    let (nodes, times) =
        if number("ADHOC_FULL", 0) > 0 { (20, [5, 295, 300]) } else { (8, [2, 8, 9]) };
    let Some(fleet) = Fleet::new("moving", nodes) else { return };
    let trial = Trial { times, loss: 0.0, ..Trial::new(nodes, 40.0, 10.0, 1) };
    let (field, simulated) = (trial.field(), trial.clone().run());
    let everyone: Vec<Vec<usize>> = vec![(0..nodes).collect(); nodes];
    let mut links = everyone.clone();
    move_to(&fleet, &mut links, field.links(0.0));
    let start = |machine| {
        let strict = "echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter";
        assert!(fleet.run_at(machine, "sh").args(["-c", strict]).status().unwrap().success());
        node(&fleet, machine, "--key key --interface eth0")
    };
    let running: Vec<Process> = (1..=nodes).map(start).collect();
    let members = trial.receivers().map(|it| it + 1);
    let _readers: Vec<_> =
        members.clone().map(|it| fleet.start(it, fleet.ours(it, "adhoc sub t"))).collect();
    let sender = Process::spawn(fleet.ours(1, "adhoc pub t").stdin(Stdio::piped()));
    let (begun, mut sent) = (Instant::now(), Vec::new());
    for step in 0..times[2] * 5 {
        sleep((Trial::STEP * step).saturating_sub(begun.elapsed()));
        move_to(&fleet, &mut links, field.links((Trial::STEP * step).as_secs_f64()));
        if (times[0] * 5..=times[1] * 5).contains(&step) {
            sent.push(format!("{step:060}"));
            writeln!(sender.stdin.as_ref().unwrap(), "fix {step:060}").unwrap();
        }
    }
    let percent = |count: f64| 100.0 * count / sent.len() as f64;
    let mean = |sum: usize| percent(sum as f64 / members.len() as f64);
    let delivered = mean(members.clone().map(|it| fixes(&fleet, it).len()).sum());
    let unasked =
        mean(members.clone().map(|it| figure(&fleet, it, "packets_heard").unwrap() as usize).sum());
    let report = json!({
        "delivered": [delivered, percent(simulated.mean)],
        "unasked": [unasked, percent(simulated.unasked)],
        "points_apart": (delivered - percent(simulated.mean)).abs(),
        "memory": running.iter().filter_map(resident_bytes).max(),
    });
    println!("\n{report}");
    move_to(&fleet, &mut links, everyone);
    wait_for("all have all once they meet", || members.clone().all(|it| fixes(&fleet, it) == sent));
}

#[test]
#[ignore = "needs ns-3: `cargo xtask bars adhoc.ns3` runs it"]
fn flooding_delivers_about_as_many_messages_in_our_simulator_as_in_ns3() {
    let [program, trace] =
        ["flood", "trace"].map(|it| format!("{}/{it}", env!("CARGO_TARGET_TMPDIR")));
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/../../opponents/ns3/flood.cc");
    let mut build = Command::new("g++");
    build.args(["-std=c++17", "-O1", "-Wall", "-Werror", "-o", &program, source]);
    build.args(
        ["core", "network", "mobility", "propagation", "wifi"].map(|it| format!("-lns3-{it}")),
    );
    assert!(build.status().is_ok_and(|it| it.success()), "install g++, libns3-dev and libgsl-dev");
    // The percent that each member got in all seeds, here and there.
    let mut members = [[0.0; 2]; 13];
    for seed in 1..=20 {
        let mut trial = Trial { times: [5, 35, 37], loss: 0.0, ..Trial::new(40, 45.0, 10.0, seed) };
        (trial.config.spread, trial.config.repairs) = (Spread::Flood, false);
        fs::write(&trace, trial.field().trace()).unwrap();
        let said = Command::new(&program).args([&trace, "40", "45", "5", "151"]).output().unwrap();
        let theirs: Vec<f64> =
            String::from_utf8_lossy(&said.stdout).lines().flat_map(str::parse).collect();
        for (at, ours) in trial.run().received.into_iter().enumerate() {
            members[at][0] += ours as f64 / 1.51 / 20.0;
            members[at][1] += theirs[at + 1] / 1.51 / 20.0;
        }
    }
    let apart = members.iter().map(|[ours, theirs]| (ours - theirs).abs()).fold(0.0, f64::max);
    let delivered = [0, 1].map(|side| members.iter().map(|it| it[side]).sum::<f64>() / 13.0);
    println!("\n{}", json!({ "points_apart": apart, "delivered": delivered }));
    assert!(apart <= 3.0);
}
