//! The two programs of the package `spinglass-cli`, which find each other.
//!
//! `spinglass lab flat` replaces itself by `spinglass-lab lab flat`, so options, output, signals
//! and the exit code are the laboratory's. An agent needs the program `spinglass` alone.

use std::env;
use std::ffi::OsString;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use anyhow::{Error, anyhow};

use crate::running::complain;

/// The file name of the main executable, which runs the agent.
pub const AGENT: &str = "spinglass";
/// The file name of the executable that runs benchmarks, simulations and replays.
pub const LABORATORY: &str = "spinglass-lab";

/// The subcommands that `spinglass` delegates to the `spinglass-lab` executable.
const COMMANDS: [&str; 3] = ["bench", "lab", "replay"];
/// The cargo command that builds both `spinglass` and `spinglass-lab` in this build's profile, for
/// error messages.
const BUILD: &str = if cfg!(debug_assertions) {
    "cargo build -p spinglass-cli"
} else {
    "cargo build --release -p spinglass-cli"
};

/// Finds `spinglass` or `spinglass-lab` in the directory of the running program, or else in the
/// absolute directories of `PATH`.
pub fn find(name: &str) -> Option<PathBuf> {
    let own = env::current_exe().ok();
    let beside = own.as_deref().and_then(Path::parent).map(Path::to_path_buf);
    let path = env::var_os("PATH").unwrap_or_default();
    let folders = beside.into_iter().chain(env::split_paths(&path));
    let mut files = folders.filter(|folder| folder.is_absolute()).map(|folder| folder.join(name));
    files.find(|file| file.is_file())
}

/// Whether `arguments` run, or ask for help on, a subcommand that `spinglass-lab` handles. `--json`
/// is the only option that may precede it.
#[doc(hidden)]
pub fn is_for_laboratory(arguments: &[OsString]) -> bool {
    let mut words = arguments.iter().skip(1).filter(|word| *word != "--json");
    let first = words.next();
    let command = if first.is_some_and(|word| word == "help") { words.next() } else { first };
    command.is_some_and(|word| COMMANDS.iter().any(|command| word == command))
}

/// Replaces this process with `spinglass-lab`, passing the same command line. Returns only if that
/// fails.
#[doc(hidden)]
pub fn become_laboratory(arguments: &[OsString]) -> ExitCode {
    complain(&match find(LABORATORY) {
        Some(program) => {
            let mut command = Command::new(&program);
            command.args(arguments.iter().skip(1));
            if let Some(own) = arguments.first() {
                // Help texts show the name that was typed.
                command.arg0(own);
            }
            Error::from(command.exec()).context(format!("cannot run {}", program.display()))
        }
        None => anyhow!(
            "adhoc demo, {} need the program {LABORATORY}, which is neither beside this one nor in \
             PATH; each package has both programs, and in a source tree `{BUILD}` builds both",
            COMMANDS.join(", ")
        ),
    });
    ExitCode::FAILURE
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lab_commands_and_their_help_are_routed_to_the_lab_binary() {
        let is_forwarded = |words: &str| {
            let line = format!("spinglass {words}");
            is_for_laboratory(&line.split_whitespace().map(Into::into).collect::<Vec<_>>())
        };
        for words in ["lab", "--json bench udp", "replay --help", "help lab flat", "lab --json"] {
            assert!(is_forwarded(words), "{words}");
        }
        for words in ["", "--help lab", "help", "help demo", "send lab", "recv --json replay"] {
            assert!(!is_forwarded(words), "{words}");
        }
    }
}
