//! An agent that has no free file descriptor.

use std::os::unix::net::UnixStream;

use spinglass_testbed::wait_for;

use super::fleet::Fleet;

/// The agent's limit on open files in this test. The same number of idle clients connect, which
/// exhausts its file descriptors.
const FILES: usize = 48;

#[test]
fn an_agent_recovers_from_file_descriptor_exhaustion() {
    let Some(fleet) = Fleet::new("files", 1) else { return };
    let start = format!("ulimit -n {FILES}; exec \"$0\" agent --bind eth0 --group-key key");
    let mut command = fleet.run_at(1, "sh");
    command.args(["-c", &start, env!("CARGO_BIN_EXE_spinglass")]);
    let _agent = fleet.start(1, command);
    let socket = fleet.folder.join("1.sock");
    wait_for("it listens", || UnixStream::connect(&socket).is_ok());
    let silent: Vec<UnixStream> =
        (0..FILES).map(|_| UnixStream::connect(&socket).expect("connect succeeds")).collect();
    let says = "no free file descriptor";
    wait_for("the log says so", || fleet.log(1).contains(says));
    drop(silent);
    wait_for("commands are answered", || fleet.says(1, "doctor").contains(says));
    assert_eq!(fleet.log(1).matches(says).count(), 1, "it is said once");
}
