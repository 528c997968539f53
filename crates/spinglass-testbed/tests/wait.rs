//! The waits for Rust and for shell scripts.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::panic::catch_unwind;
use std::process::Command;

use spinglass_testbed::{HANG_LIMIT, Process, SHELL_WAITS, Signal, observe, wait_for};

fn watched(script: &str) -> Process {
    Process::spawn(Command::new("sh").args(["-c", script])).watched("the server")
}

/// Runs a script after the definitions of the waits. Returns whether it succeeded, and its output.
fn bash(script: &str) -> (bool, String) {
    let output = Command::new("bash").arg("-c").arg([SHELL_WAITS, script].concat()).output();
    let output = output.unwrap();
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn a_wait_ends_with_its_last_observation_when_a_watched_process_fails() {
    let _server = watched("exit 3");
    let failure = catch_unwind(|| wait_for("an answer", || observe(41) == 42)).unwrap_err();
    let message = failure.downcast_ref::<String>().unwrap();
    for part in [file!(), "the server has exited with 3", "an answer", "last observed: 41"] {
        assert!(message.contains(part), "{message}");
    }
}

#[test]
fn a_wait_goes_on_after_a_watched_process_has_succeeded_or_was_killed_by_the_test() {
    let processes = [watched("exit 0"), watched("exec sleep 600")];
    processes[1].signal(Signal::KILL);
    let stat = |it: &Process| std::fs::read_to_string(format!("/proc/{}/stat", it.id())).unwrap();
    let mut polls_after_exit = 0;
    wait_for("a second poll after both have ended", || {
        polls_after_exit += u32::from(processes.iter().all(|it| stat(it).contains(") Z")));
        polls_after_exit == 2
    });
}

#[test]
fn a_shell_wait_polls_until_its_command_succeeds() {
    let script = "n=0; third() { ((++n == 3)); }; eventually third && echo $n $HANG_LIMIT";
    assert_eq!(bash(script), (true, format!("3 {}\n", HANG_LIMIT.as_secs())));
}

#[test]
fn a_shell_wait_ends_with_its_last_observation_at_the_limit_or_when_a_watched_job_fails() {
    for (given, reason) in [
        ("HANG_LIMIT=0", "the test hangs"),
        ("(exit 3) & watched[$!]=server", "server has exited with 3"),
    ] {
        let (has_succeeded, output) = bash(&format!("{given}; eventually prints 42 echo 41"));
        assert!(
            !has_succeeded && output.contains(reason) && output.contains("got '41'"),
            "{output}"
        );
    }
}
