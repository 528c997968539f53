//! Cargo commands that share one build of the tests, whichever packages they select.

use std::env;
use std::process::Command;

use crate::shell::{cargo, root};

/// The package that makes cargo choose the whole workspace's features: see `xtask/features`.
pub(crate) const FEATURES: &str = "spinglass-features";
/// The environment variable with which seeded tests run all their seeds instead of a sample.
pub(crate) const FULL_SWEEP: (&str, &str) = ("SWEEP", "full");
const WRAPPER: &str = "xtask/rustc-wrapper.sh";

/// A cargo profile in which tests are built.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Profile {
    /// Builds quickly: test targets are not optimised.
    Dev,
    /// Runs quickly, and with all seeds.
    Sweep,
}

impl Profile {
    /// Builds a cargo command. `words` begin with `build`, `test` or `nextest run`, and select
    /// packages with `--workspace` or `--package`.
    pub(crate) fn cargo(self, words: &[&str]) -> Command {
        let is_nextest = words.first() == Some(&"nextest");
        let (verb, rest) = words.split_at(if is_nextest { 2 } else { 1 });
        let mut command = cargo(verb);
        if rest.contains(&"--package") {
            command.args(["--package", FEATURES]);
        }
        match self {
            Self::Dev => wrap_compiler(&mut command),
            Self::Sweep => {
                let option = if is_nextest { "--cargo-profile" } else { "--profile" };
                command.args([option, "sweep"]).envs([FULL_SWEEP]);
            }
        }
        command.args(rest);
        command
    }

    /// Builds the command that compiles the programs and the Python module.
    pub(crate) fn programs(self) -> Command {
        // Cargo chooses the tests' features only if it builds a test. This one is empty.
        let targets = ["--lib", "--bin", "spinglass", "--bin", "spinglass-lab", "--test", "empty"];
        self.cargo(&[&["build", "--workspace"][..], &targets].concat())
    }
}

/// Makes cargo call the compiler through [`WRAPPER`], which calls the user's own wrapper.
fn wrap_compiler(command: &mut Command) {
    let ours = root().join(WRAPPER);
    let theirs = ["RUSTC_WRAPPER", "CARGO_BUILD_RUSTC_WRAPPER"].into_iter().find_map(env::var_os);
    if let Some(theirs) = theirs.filter(|theirs| *theirs != ours) {
        command.env("NEXT_RUSTC_WRAPPER", theirs);
    }
    command.env("RUSTC_WRAPPER", ours);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::run_quietly;

    /// The arguments that the wrapper passes on when it compiles a target of `package`.
    fn wrapped(package: &str, arguments: &str) -> String {
        let mut command = Command::new(root().join(WRAPPER));
        command.args(arguments.split(' ')).env("CARGO_PKG_NAME", package);
        run_quietly(command.env("NEXT_RUSTC_WRAPPER", "echo")).unwrap().stdout.concat()
    }

    #[test]
    fn the_wrapper_changes_only_test_targets_other_than_the_simulation_of_agents() {
        let (library, test) = ("rustc --out-dir t/out", "rustc --test --out-dir t/out");
        assert_eq!(wrapped("spinglass", library), library);
        assert_eq!(wrapped("spinglass-simtest", test), test);
        let added = "-C opt-level=0 -C codegen-units=256 -C incremental=t/incremental";
        assert_eq!(wrapped("spinglass", test), format!("{test} {added}"));
    }

    #[test]
    fn a_command_for_one_package_also_selects_the_features_package() {
        let words = |profile: Profile, words: &str| {
            let command = profile.cargo(&Vec::from_iter(words.split(' ')));
            Vec::from_iter(command.get_args().filter_map(|word| word.to_str())).join(" ")
        };
        assert_eq!(words(Profile::Dev, "test --workspace"), "test --workspace");
        assert_eq!(
            words(Profile::Sweep, "nextest run --package a -- b"),
            "nextest run --package spinglass-features --cargo-profile sweep --package a -- b"
        );
    }
}
