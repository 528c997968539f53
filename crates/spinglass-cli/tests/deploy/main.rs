//! The parts of a deployment, each tested with the real program: a proxy before the console,
//! Prometheus, the service's unit, and the image's steps.

mod nginx;
mod prometheus;
mod unit;

use std::path::PathBuf;
use std::process::{Command, Output};

/// Returns the root directory of the repository.
fn repository() -> PathBuf {
    PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
}

/// Returns the first fenced code block of `language` in the deployment guides that contains
/// `words`.
fn documented(language: &str, words: &str) -> String {
    let document = concat!(
        include_str!("../../../../docs/guides/console-proxy.md"),
        include_str!("../../../../docs/guides/monitoring.md")
    );
    let begin = format!("```{language}\n");
    let mut blocks = document.split(&begin).skip(1).filter_map(|block| block.split("```").next());
    blocks.find(|block| block.contains(words)).expect("the manual has the block").to_owned()
}

/// Runs a program. Returns its standard output and standard error; panics if it fails.
fn run(command: &mut Command) -> String {
    let Output { status, stdout, stderr } = command.output().expect("the program runs");
    let said = String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned();
    assert!(status.success(), "{command:?}\n{said}");
    said
}
