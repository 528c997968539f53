//! The guard with real sshd, ssh and nftables, in namespaces of its own.

use std::process::Command;

use crate::machines::require::{Need, require};

#[test]
fn guards_on_three_machines_ban_only_the_client_that_guesses_ssh_passwords() {
    run("safety.py");
}

#[test]
fn login_guards_recover_from_restarts_and_reloads() {
    run("recovery.py");
}

fn run(script: &str) {
    let programs = ["python3", "sshd", "ssh", "nft", "setpriv", "systemd-analyze"];
    if !require(&[Need::Namespaces]) || !require(&programs.map(Need::Program)) {
        return;
    }
    let script = format!("{}/tests/guard/{script}", env!("CARGO_MANIFEST_DIR"));
    let arguments = ["-B", &script, env!("CARGO_BIN_EXE_spinglass")];
    let output = Command::new("python3").args(arguments).output().expect("Python starts");
    let text = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&text));
}
