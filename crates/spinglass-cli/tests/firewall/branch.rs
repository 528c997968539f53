//! The guide to branches, run as printed: a centre, and two sites behind Linux's NAT.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::process::{Command, Stdio};

use spinglass_testbed::{Namespace, Process, connect, observe, wait_for};

use super::MASQUERADE;
use super::network::Folder;
use crate::machines::require::{Need, require};

const GUIDE: &str = include_str!("../../../../docs/guides/branch.md");

struct Fleet {
    agents: Vec<Process>,
    machines: BTreeMap<&'static str, Namespace>,
    routers: Vec<Namespace>,
    folder: Folder,
    _internet: Namespace,
}

impl Fleet {
    /// Both branches have one private address. The second NAT has a port for each destination.
    fn new() -> Self {
        let (internet, mut machines, mut routers) =
            (Namespace::create(), BTreeMap::new(), Vec::new());
        internet.add_switch("internet");
        let plug = |machine: &Namespace, host: u8| {
            let outer = machine.interface("out").address(&format!("192.0.2.{host}"));
            connect(&outer, &internet.interface(&format!("port{host}")).port_of("internet"));
        };
        for (name, host) in [("dc1", 1), ("dc2", 2), ("dc3", 3)] {
            plug(machines.entry(name).or_insert_with(Namespace::create), host);
        }
        for (name, host, ports) in [("shop", 101, ""), ("kiosk", 102, " fully-random")] {
            let [machine, router] = [(); 2].map(|()| Namespace::create());
            let inner = router.interface("in").address("10.2.0.1");
            connect(&machine.interface("lan0").address("10.2.0.2"), &inner);
            plug(&router, host);
            machine.ip("route add default via 10.2.0.1");
            router.enter(|| fs::write("/proc/sys/net/ipv4/ip_forward", "1")).unwrap();
            assert!(
                router
                    .command("nft")
                    .arg(format!("{MASQUERADE}{ports}"))
                    .status()
                    .unwrap()
                    .success()
            );
            machines.insert(name, machine);
            routers.push(router);
        }
        Self {
            agents: Vec::new(),
            machines,
            routers,
            folder: Folder::new("branch"),
            _internet: internet,
        }
    }

    fn command(&self, machine: &str, line: &str) -> Command {
        let (mut command, home) =
            (self.machines[machine].command("sh"), self.folder.0.join(machine));
        fs::create_dir_all(&home).unwrap();
        let line = line.replacen("spinglass", concat!("exec ", env!("CARGO_BIN_EXE_spinglass")), 1);
        command.args(["-c", &line]).current_dir(&self.folder.0);
        command.env("HOME", &home).env("SPINGLASS_SOCKET", home.join("agent.sock"));
        command
    }

    /// Repeats a command until its output contains `expected`. Returns whether it then succeeded.
    #[track_caller]
    fn until(&self, machine: &str, line: &str, expected: &str) -> bool {
        let mut is_ok = false;
        wait_for(&format!("{machine}$ {line} prints {expected:?}"), || {
            let output = self.command(machine, line).output().unwrap();
            let text = observe(
                String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
            );
            is_ok = output.status.success();
            text.contains(expected) && (is_ok || !expected.is_empty())
        });
        is_ok
    }

    /// Runs the commands of a part of the guide. A line after one is a part of its output.
    fn follow(&mut self, part: &str) {
        let mut lines = part.lines().peekable();
        while let Some(line) = lines.next() {
            let Some((machine, line)) = line.split_once("$ ") else { continue };
            let expected = lines.next_if(|it| !it.contains("$ ") && !it.starts_with("```"));
            if line.starts_with("spinglass agent") {
                let log = self.folder.0.join(format!("{machine}.log"));
                self.agents.push(Process::spawn_logged(&mut self.command(machine, line), &log));
            } else {
                let is_ok = self.until(machine, line, expected.unwrap_or_default());
                assert!(
                    is_ok
                        || line.contains("doctor")
                        || line.contains("query")
                        || line.contains("--all")
                );
            }
        }
    }

    fn assert_reaches(&self, from: &str, to: &str) {
        let mut receive = self.command(to, &format!("spinglass recv {from} --count 1"));
        let mut receiver = Process::spawn(receive.stdout(Stdio::null()));
        wait_for(&format!("{from} reaches {to}"), || {
            let line = File::open(self.folder.0.join("line")).unwrap();
            self.command(from, &format!("spinglass send {from}")).stdin(line).output().unwrap();
            receiver.try_wait().unwrap().is_some_and(|status| status.success())
        });
    }
}

#[test]
fn the_guide_to_branches_works_as_printed() {
    if !require(&[Need::Namespaces, Need::Program("nft")]) {
        return;
    }
    let (mut fleet, (working, lost)) = (Fleet::new(), GUIDE.split_once("## When a site").unwrap());
    fleet.follow(working);
    assert_eq!(fleet.agents.len(), 5);
    for (from, to) in [("dc3", "shop"), ("shop", "kiosk"), ("kiosk", "shop")] {
        fleet.assert_reaches(from, to);
    }
    fleet.routers[1].ip("link set out down");
    let doctor = || {
        String::from_utf8(fleet.command("dc3", "spinglass doctor").output().unwrap().stdout)
            .unwrap()
    };
    // The first call may still count an answer from just before the failure.
    wait_for("doctor notices", || !doctor().contains("/oslo: round trip"));
    fleet.until("dc1", "spinglass doctor", "contact with /oslo is lost");
    let query = "spinglass query 'SELECT zone FROM hosts'";
    assert!(fleet.until("dc1", query, "contact with /oslo is lost"), "the exit code stays");
    fleet.follow(lost);
    wait_for("the alarm ends at another agent", || {
        let output = fleet.command("dc3", "spinglass doctor").output().unwrap();
        let text = observe(String::from_utf8_lossy(&output.stdout).into_owned());
        text.contains("it runs") && !text.contains("/oslo")
    });
    assert!(!fleet.until("dc3", "spinglass members --forget /oslo", "/oslo is not lost"));
}
