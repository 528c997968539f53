//! The project's chores: `cargo xtask test`, `cargo xtask check`, and others that its usage lists.
//!
//! It uses none of the project's crates: bars run the release binary with `--json`, as a user
//! would.

mod apt;
mod bars;
mod checks;
mod clients;
mod console;
mod count;
mod cycles;
mod deb;
mod macos;
mod nightly;
mod pages;
mod patches;
mod profile;
mod python;
mod release;
mod runner;
mod selection;
mod shell;
mod skips;
mod supply;
mod testing;
mod threats;
mod tidy;
mod times;
mod upgrade;

use std::process::ExitCode;

const USAGE: &str = "\
usage: cargo xtask test              every test of Rust, Python and the console; installs the
                                     programs that they need, or without root skips them
       cargo xtask test --check      also, while tests wait, `check` and the quick bars
       cargo xtask test CRATE [--lib] [--nocapture] [FILTER ...]
                                     the tests of one crate, or those with a FILTER in their
                                     name; installs nothing; --lib: only the unit tests;
                                     --nocapture: one at a time, with their output
       cargo xtask check             tidiness, formatting and lints
       cargo xtask nightly [seeds] [rustdoc] [macos] [packages] [upgrades] [threats]
                                     the checks that take long; by default all of them
       cargo xtask nightly seeds [CRATE] [--lib] [--nocapture] [FILTER ...]
                                     optimised tests with all their seeds, or those in SEEDS
       cargo xtask tidy              the tidiness checks alone
       cargo xtask python [PYTEST-ARGUMENT ...]
                                     lints, types and tests of the Python package
       cargo xtask reference         regenerate the reference pages and deploy/agent.toml
       cargo xtask bars --list       list the bars
       cargo xtask bars [--quick] [--as-tests] [core | core.NAME ...]
                                     run bars, one line per figure:
                                     BAR name measured target PASS|SHORT;
                                     --as-tests: with the program that the tests build
       cargo xtask bars --record [deployed | core.NAME ...]
                                     also save the results in docs/lab/benchmarks.json,
                                     and update the tables and plots of docs/lab
       cargo xtask bars --tables     only update those tables, after a change of targets
       cargo xtask threats [--list] [T-01 ...]
                                     test the defence against each attacker, with and
                                     without it
       cargo xtask upgrade [dff61fb9] [plain] [certified] [store] [messaging]
                           [--released COMMIT=PROGRAM]... [--today PROGRAM]
                                     run agents of a released commit and of this tree in
                                     one fleet, and upgrade them under traffic; by default
                                     every scenario from every release; programs that are
                                     not given are built
       cargo xtask console           build the agents' console from console/, after a change
                                     there; needs Node.js
       cargo xtask console --check | --pictures
                                     check its types, lints and built files, and test it in
                                     a browser; or take the pictures of docs/guides/console.md
       cargo xtask deb               a package for Debian, by cargo-deb: target/debian/
       cargo xtask release --check [--quick | --packages | --downloads | --wheels]
                           [--unoptimised]
                                     build and try the packages, the downloads
                                     (target/download/) and the wheels (target/wheels/),
                                     and publish nothing; --quick: only inspect the
                                     packages; --unoptimised: build programs faster, for
                                     trials only";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let outcome = match words.as_slice() {
        ["test"] => Ok(testing::all(&[])),
        ["test", "--check"] => Ok(testing::all(&testing::CI_TASKS)),
        ["test", rest @ ..] => testing::one_crate(rest),
        ["check"] => Ok(checks::all()),
        ["nightly", rest @ ..] => nightly::nightly(rest),
        ["tidy"] => checks::tidy_alone(),
        ["python", rest @ ..] => testing::python_alone(rest),
        ["reference"] => testing::update_reference(),
        ["console", rest @ ..] => console::console(rest),
        ["deb"] => deb::deb("dist").map(|_| true),
        ["release", rest @ ..] => release::release(rest),
        ["threats", rest @ ..] => threats::threats(rest),
        ["upgrade", rest @ ..] => upgrade::upgrade(rest),
        ["bars", rest @ ..] => bars::bars(rest),
        _ => {
            eprintln!("{USAGE}");
            return ExitCode::from(2);
        }
    };
    match outcome {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}
