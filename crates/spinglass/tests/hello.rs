//! README.md's program, run twice at the same time.

use std::process::{Command, Stdio};

use spinglass_testbed::SHELL_WAITS;

use crate::require::{Need, require};

#[path = "../examples/hello.rs"]
mod example;

#[test]
#[ignore = "a subprocess of instances_of_the_hello_example_receive_each_others_messages"]
fn program() {
    example::main().unwrap();
}

/// Checks that the code in README.md matches the `hello` example.
#[test]
fn the_code_in_the_readme_matches_the_hello_example() {
    let program = |text: &'static str| text.split_once("let node = ").map(|(_, rest)| rest);
    let example = program(include_str!("../examples/hello.rs")).expect("the example starts a node");
    let readme = include_str!("../../../README.md");
    assert!(program(readme).is_some_and(|shown| shown.starts_with(example)));
}

/// Checks that two copies of the `hello` example, with no agent on the network, receive their own
/// and each other's messages. After the first exits, the second must receive those of a third.
#[test]
fn instances_of_the_hello_example_receive_each_others_messages() {
    if !require(&[Need::UserNamespaces]) {
        return;
    }
    let script = r#"
        ip link set lo up
        trap 'kill -9 $(jobs -p) 2> /dev/null; rm -rf "$folder"' EXIT
        folder=$(mktemp -d) && cd "$folder" || exit 1
        run() { "$PROGRAM" --exact hello::program --ignored --nocapture > "$1" 2> "$1.err" & }
        receives() { # who, how many
            eventually prints "$2" grep -c 'hello from' "$1" || { cat "$1" "$1.err"; exit 1; }
        }
        run first; first=$!
        receives first 1
        run second
        receives first 2
        receives second 2
        kill -9 $first
        wait $first # until its port, the only seed, is free for the third
        run third
        receives second 3
        [ -z "$(sort second | grep 'hello from' | uniq -d)" ] && exit
        echo "twice"; cat second; exit 1
    "#;
    let mut shell = Command::new("unshare");
    shell.args(["-r", "-n", "bash", "-c", &[SHELL_WAITS, script].concat()]).stdin(Stdio::null());
    shell.env("PROGRAM", std::env::current_exe().unwrap());
    // The copies must find no agent of this machine.
    shell.env("SPINGLASS_SOCKET", "/nonexistent");
    let said = shell.output().unwrap();
    assert!(said.status.success(), "{}", String::from_utf8_lossy(&said.stdout));
}
