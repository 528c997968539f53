//! Agents on two machines of one network, which are two network namespaces joined by a cable: they
//! find each other without seeds. Needs root, and `ip`.

use std::process::Command;

use spinglass_testbed::{Agent, Namespace};

use crate::machines::require::{Need, require};

const PROGRAM: &str = env!("CARGO_BIN_EXE_spinglass");
/// The two machines' addresses, from the block for documentation (RFC 5737).
const ADDRESSES: [&str; 2] = ["192.0.2.1", "192.0.2.2"];

#[test]
fn agents_on_two_machines_find_each_other_without_seeds() {
    if !require(&[Need::Namespaces]) {
        return;
    }
    let machines = Namespace::pair(ADDRESSES);
    let key = spinglass_testbed::scratch("lan.key");
    let made = Command::new(PROGRAM).args(["keygen", "--group"]).arg(&key).output();
    assert!(made.expect("the program that cargo built runs").status.success());
    let agents = [0, 1].map(|at| {
        // An agent needs no loopback interface.
        machines[at].ip("link set lo down");
        let socket = key.with_extension(format!("{at}.sock"));
        let mut join = machines[at].command(PROGRAM);
        join.args(["join", "--json", "--interface", ADDRESSES[at], "--region", "/usa/ithaca"]);
        Agent::start(join.arg("--group-key").arg(&key).arg("--socket").arg(&socket))
            .removing(socket)
    });
    for agent in &agents {
        agent.wait_for("/", "nmembers", "2");
    }
    drop(agents);
    std::fs::remove_file(&key).expect("the file is removed");
}
