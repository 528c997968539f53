//! An agent as a process, and the commands that talk to it.

use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::{fs, io};

use serde_json::Value;

use crate::{Process, observe, wait_for};

/// A running agent. It is [watched](Process::watched), and killed when this is dropped.
#[derive(Debug)]
pub struct Agent {
    /// The child process that runs the agent.
    pub process: Process,
    /// The JSON that the agent printed at its start.
    pub started: Value,
    /// The agent's UDP address.
    pub address: String,
    /// The path of the agent's Unix command socket, as reported by the agent.
    pub socket: PathBuf,
    /// The agent's command line up to the subcommand, reused to run client commands.
    launcher: Command,
    /// The files to delete on drop. Declared last, so that the process is killed first.
    files: Files,
}

impl Agent {
    /// Runs `spinglass agent --json` or `spinglass join --json`, and waits until it has started.
    ///
    /// The program may be wrapped, as by `ip netns exec`: later commands repeat all words before
    /// the subcommand. The log goes where the command's standard error does.
    #[track_caller]
    pub fn start(command: &mut Command) -> Self {
        Self::try_start(command).unwrap_or_else(|error| panic!("{command:?} failed: {error}"))
    }

    /// Starts an agent like [`Self::start`], but returns an error instead of panicking.
    ///
    /// # Errors
    /// The program cannot be run, or its first line is not that of a started agent.
    pub fn try_start(command: &mut Command) -> io::Result<Self> {
        let mut process =
            Process::from(command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?);
        let line = process.line()?;
        let started: Value = serde_json::from_str(&line).unwrap_or_default();
        let (Some(address), Some(socket)) =
            (started["address"].as_str(), started["socket"].as_str())
        else {
            return Err(io::Error::other(format!("unexpected first line: {line}")));
        };
        let process = process.watched(&format!("the agent at {socket}"));
        let (address, socket) = (address.to_owned(), socket.into());
        let launcher = before_subcommand(command);
        Ok(Self { process, started, address, socket, launcher, files: Files(Vec::new()) })
    }

    /// Removes this file, such as the socket, when the agent is dropped.
    #[must_use]
    pub fn removing(mut self, file: impl Into<PathBuf>) -> Self {
        self.files.0.push(file.into());
        self
    }

    /// The address of a front end, such as `http`.
    #[track_caller]
    pub fn at(&self, door: &str) -> &str {
        self.started[door].as_str().unwrap_or_else(|| panic!("no {door} in {}", self.started))
    }

    /// The port on which the agent's front end `door`, such as `http`, listens.
    #[track_caller]
    pub fn port(&self, door: &str) -> &str {
        self.at(door).rsplit_once(':').expect("an address has a port").1
    }

    /// Builds a CLI command with arguments `words` that targets this agent through
    /// `SPINGLASS_SOCKET`.
    pub fn command(&self, words: &[&str]) -> Command {
        let mut command = before_subcommand(&self.launcher);
        command.args(words).env("SPINGLASS_SOCKET", &self.socket);
        command
    }

    /// Runs a CLI command against this agent, passing `--socket`, and returns its output.
    #[track_caller]
    pub fn ask(&self, words: &[&str]) -> Output {
        let mut command = before_subcommand(&self.launcher);
        command.args(words).arg("--socket").arg(&self.socket);
        observe(command.output().expect("the program runs"))
    }

    /// Runs a CLI command with [`Self::ask`] and returns its trimmed standard output.
    #[track_caller]
    pub fn text(&self, words: &[&str]) -> String {
        String::from_utf8_lossy(&self.ask(words).stdout).trim().to_owned()
    }

    /// Waits until an attribute of a zone's summary has this value.
    #[track_caller]
    pub fn wait_for(&self, zone: &str, name: &str, value: &str) {
        self.wait_for_output(&["table", "get", name, "--zone", zone], value);
    }

    /// Repeats a CLI command until it prints `expected`.
    #[track_caller]
    pub fn wait_for_output(&self, words: &[&str], expected: &str) {
        wait_for(&format!("{words:?} prints {expected}"), || self.text(words) == expected);
    }
}

/// Copies a command up to its subcommand, keeping its working directory and its removals of
/// environment variables.
fn before_subcommand(command: &Command) -> Command {
    let words = command.get_args().take_while(|word| *word != "agent" && *word != "join");
    let mut copy = Command::new(command.get_program());
    copy.args(words).stdin(Stdio::null());
    for (name, _) in command.get_envs().filter(|(_, value)| value.is_none()) {
        copy.env_remove(name);
    }
    if let Some(directory) = command.get_current_dir() {
        copy.current_dir(directory);
    }
    copy
}

/// Files that are removed when this is dropped.
#[derive(Debug)]
struct Files(Vec<PathBuf>);

impl Drop for Files {
    fn drop(&mut self) {
        for file in &self.0 {
            drop(fs::remove_file(file));
        }
    }
}
