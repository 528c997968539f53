//! Requirements of a test, such as root or an installed program. The tests of `spinglass-cli` use
//! this file, too.
//!
//! A test calls [`require`] and returns if it gets `false`. With `TESTS_REQUIRE_ALL=1`, which
//! `.ci/run` sets, the test fails instead. Otherwise the call appends a line to the file that
//! `TESTS_SKIP_LOG` names, from which `cargo xtask test` reports the test as skipped.

use std::env;
use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Something that a test needs from the machine.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Need<'a> {
    /// The test requires root, the `ip` command, and permission to create network namespaces.
    Namespaces,
    /// The test requires the `ip` command and permission to run `unshare -r -n`, which may not need
    /// root.
    UserNamespaces,
    /// The test requires this program in `PATH` or `/usr/sbin`.
    Program(&'a str),
    /// The Python and Node.js clients that `cargo xtask test` installs: see [`clients`].
    Clients,
    /// A custom test requirement: its description, and whether the machine meets it.
    Other(&'a str, bool),
}

impl Need<'_> {
    /// Returns a description of this test requirement if the machine does not meet it.
    fn missing(self) -> Option<String> {
        let (description, is_met) = match self {
            Self::Namespaces => (
                "root, `ip` and network namespaces".to_owned(),
                is_root() && is_installed("ip") && can_unshare(&["-n"]),
            ),
            Self::UserNamespaces => (
                "`ip` and the right to run `unshare -r -n`".to_owned(),
                is_installed("ip") && can_unshare(&["-r", "-n"]),
            ),
            Self::Program(name) => (format!("the program `{name}`"), is_installed(name)),
            Self::Clients => {
                ("the clients that `cargo xtask test` installs".to_owned(), clients().is_some())
            }
            Self::Other(description, is_met) => (description.to_owned(), is_met),
        };
        (!is_met).then_some(description)
    }
}

/// Returns whether the machine meets all needs. If it does not, the test counts as skipped.
///
/// # Panics
/// A need is not met, and `TESTS_REQUIRE_ALL` is `1`.
#[must_use = "the test must return if a requirement is missing"]
#[track_caller]
pub(crate) fn require(needs: &[Need<'_>]) -> bool {
    let missing: Vec<String> = needs.iter().filter_map(|need| need.missing()).collect();
    if missing.is_empty() {
        return true;
    }
    let missing = missing.join("; ");
    let is_strict = env::var_os("TESTS_REQUIRE_ALL").is_some_and(|value| value == "1");
    assert!(!is_strict, "missing requirement: this test needs {missing}");
    // The test harness names each thread after its test.
    let thread = std::thread::current();
    let test = thread.name().expect("`require` is called on the test's own thread");
    eprintln!("SKIPPED {test}: needs {missing}");
    if let Some(path) = env::var_os("TESTS_SKIP_LOG") {
        let line = format!("{} {test}\t{missing}\n", env!("CARGO_PKG_NAME"));
        let log = File::options().create(true).append(true).open(path);
        // One write, so that the lines of concurrent tests do not mix.
        log.and_then(|mut log| log.write_all(line.as_bytes())).expect("the skip log is writable");
    }
    false
}

/// The folder with the Python and Node.js clients.
pub(crate) fn clients() -> Option<PathBuf> {
    env::var_os("SPINGLASS_CLIENTS").map(PathBuf::from)
}

fn is_installed(program: &str) -> bool {
    let folders = env::var_os("PATH").unwrap_or_default();
    let found = env::split_paths(&folders).any(|folder| folder.join(program).exists());
    found || Path::new("/usr/sbin").join(program).exists()
}

fn is_root() -> bool {
    fs::metadata("/proc/self").is_ok_and(|process| process.uid() == 0)
}

fn can_unshare(options: &[&str]) -> bool {
    let output = Command::new("unshare").args(options).arg("true").output();
    output.is_ok_and(|output| output.status.success())
}
