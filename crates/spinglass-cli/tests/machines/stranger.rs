//! A newcomer's first hour, with nothing but the commands that README.md prints: on one machine,
//! then with a second one.

use std::process::{Command, Stdio};
use std::time::Instant;

use spinglass_testbed::{Process, wait_for};

use super::fleet::Fleet;

/// Returns the command lines of the README's first shell block that contains `holding`, with the
/// test's addresses substituted.
fn block(holding: &str) -> Vec<String> {
    let text = include_str!("../../../../README.md");
    let blocks = text.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
    let block =
        blocks.into_iter().find(|block| block.contains(holding)).expect("the README has the block");
    let commands = block.lines().filter(|line| !line.is_empty());
    // The test's machines have other addresses.
    commands.map(|line| line.replace("10.0.0.", "10.88.0.")).collect()
}

/// Builds a bash command that runs the line `typed` on `machine`, with its own home directory and
/// `spinglass` on the `PATH`.
fn terminal(fleet: &Fleet, machine: usize, typed: &str) -> Command {
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_spinglass"));
    let folder = program.parent().expect("the path has a parent").display();
    let mut shell = fleet.run_at(machine, "bash");
    let path = std::env::var("PATH").unwrap_or_default();
    let home = fleet.folder.join(format!("home{machine}"));
    std::fs::create_dir_all(&home).expect("mkdir succeeds");
    shell.args(["-c", typed]).env("PATH", format!("{folder}:{path}"));
    shell.env("XDG_RUNTIME_DIR", &home).env("HOME", home).env_remove("SPINGLASS_SOCKET");
    shell
}

#[test]
fn the_readme_quick_start_works_on_one_machine_and_then_on_two() {
    let Some(fleet) = Fleet::new("stranger", 2) else { return };
    let begun = Instant::now();
    let says = |machine: usize, typed: &str| {
        let output = terminal(&fleet, machine, typed).output().expect("there is a shell");
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    let mut running: Vec<Process> = Vec::new();
    let mut asked = Vec::new();
    for typed in block("spinglass recv logs") {
        let runs_on = ["spinglass agent", "spinglass recv", "spinglass top"];
        match runs_on.iter().find(|start| typed.starts_with(*start)) {
            // `spinglass top` needs a terminal, and has its own tests.
            Some(&"spinglass top") => (),
            Some(_) => running.push(fleet.start(1, terminal(&fleet, 1, &format!("exec {typed}")))),
            None => asked.push(typed),
        }
        // A person types the next command only after the agent's first line.
        wait_for("the agent runs", || fleet.log(1).contains("commands at"));
    }
    let [send, sale, row] = asked.as_slice() else { panic!("two messages and a row: {asked:?}") };
    wait_for("the message is received", || {
        says(1, send);
        fleet.log(1).lines().any(|line| line == "hello")
    });
    says(1, sale);
    assert!(says(1, "spinglass journal").contains("sales"));
    wait_for("a row by SQL", || says(1, row).contains("(1 row)"));
    let (code, page) = fleet.http(1, "/");
    assert!(code == 200 && page.contains("<html"), "{page}");
    println!("MEASURED one {:.1}", begun.elapsed().as_secs_f64());

    drop(running);
    let mut running: Vec<Process> = Vec::new();
    for typed in block("--group-key") {
        let machine = if typed.contains("# on the second") { 2 } else { 1 };
        if typed.starts_with("spinglass agent") {
            running.push(fleet.start(machine, terminal(&fleet, machine, &format!("exec {typed}"))));
        } else if typed.starts_with("spinglass members") {
            wait_for("each machine knows the other", || {
                [1, 2]
                    .into_iter()
                    .all(|machine| says(machine, &typed).matches(":7710").count() == 2)
            });
        } else {
            says(machine, &typed);
        }
    }
    println!("MEASURED two {:.1}", begun.elapsed().as_secs_f64());
    assert_eq!(running.len(), 2);
    // Messages from one machine reach the other.
    let mut receiver = terminal(&fleet, 2, "exec spinglass recv logs --count 1");
    let mut receiver = Process::spawn(receiver.stdout(Stdio::piped()));
    wait_for("the other machine receives the message", || {
        says(1, send);
        !receiver.is_running()
    });
}
