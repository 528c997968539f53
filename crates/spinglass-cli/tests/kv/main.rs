//! `spinglass kv` and `spinglass lock` as users run them, against agents that are processes.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

mod backup;
mod command_line;
mod daemon;
mod given_up;
mod http;
mod lock;
mod monitoring;
mod sql;
mod terminal;
mod watch;

use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use serde_json::Value;
use spinglass_testbed::{Agent, Process, observe, wait_for};

use crate::agents::start_agent_with;

const PROGRAM: &str = env!("CARGO_BIN_EXE_spinglass");

/// A test's working directory, and the prefix of its agents' names.
struct Scene {
    name: &'static str,
    folder: PathBuf,
}

impl Scene {
    fn new(name: &'static str) -> Self {
        let folder = format!("spinglass-kv-{}-{name}", std::process::id());
        let folder = spinglass_testbed::scratch(folder);
        fs::create_dir_all(&folder).unwrap();
        Self { name, folder }
    }

    /// Starts an agent that has no persistent state.
    fn agent(&self, number: usize, more: &[&str]) -> Agent {
        self.named_agent(number, &[&["--in-memory"], more].concat())
    }

    /// The same `number` gives the same name and socket path.
    fn named_agent(&self, number: usize, more: &[&str]) -> Agent {
        let name = format!("{}{number}", self.name);
        start_agent_with(&name, "/", &[&["--machine", &name], more].concat())
    }

    /// Starts an agent that persists its store, using `--state` as the only storage option.
    fn durable_agent(&self, number: usize, more: &[&str]) -> Agent {
        let state = self.folder.join(format!("agent{number}/state"));
        self.named_agent(number, &[&["--state", state.to_str().unwrap()], more].concat())
    }

    /// Starts three in-memory agents, and waits until all are voting replicas of the store. `first`
    /// holds extra options for the first.
    fn fleet(&self, first: &[&str]) -> [Agent; 3] {
        let first = self.agent(0, &[&["--store-expect", "3"], first].concat());
        let [second, third] = [1, 2].map(|it| self.agent(it, &["--seeds", &first.address]));
        let agents = [first, second, third];
        for agent in &agents {
            agent.wait_for("/", "nmembers", "3");
        }
        for agent in &agents {
            drop(set(agent, "ready", "yes"));
        }
        wait_for("three keepers", || agents.iter().all(|it| status(it)["keepers"] == 3));
        agents
    }

    /// Builds a command that runs `program` in the test's directory, with `SPINGLASS_SOCKET`
    /// pointing at `agent`.
    fn program(&self, agent: &Agent, program: &str) -> Command {
        let mut command = Command::new(program);
        command.current_dir(&self.folder).stdin(Stdio::null());
        command.env("SPINGLASS_SOCKET", &agent.socket).env("SG", PROGRAM);
        command
    }

    fn spinglass(&self, agent: &Agent, arguments: &[&str]) -> Command {
        let mut command = self.program(agent, PROGRAM);
        command.args(arguments);
        command
    }

    /// Runs `spinglass` to its end with this standard input.
    fn feed(&self, agent: &Agent, arguments: &[&str], input: &[u8]) -> Output {
        let mut command = self.spinglass(agent, arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        child.stdin.take().unwrap().write_all(input).unwrap();
        child.wait_with_output().unwrap()
    }

    /// Starts a command whose output goes to the files `NAME` and `NAME.err`.
    fn start(&self, name: &str, command: &mut Command) -> Process {
        let file = |name: &str| File::create(self.folder.join(name)).unwrap();
        Process::spawn(command.stdout(file(name)).stderr(file(&format!("{name}.err"))))
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.folder.join(file), text).unwrap();
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.folder.join(file)).unwrap_or_default()
    }

    fn has(&self, file: &str) -> bool {
        self.folder.join(file).exists()
    }

    #[track_caller]
    fn wait_for_text(&self, file: &str, text: &str) {
        wait_for(&format!("{file} has {text:?}"), || observe(self.read(file)).contains(text));
    }
}

impl Drop for Scene {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// The standard output of a command that must have succeeded.
#[track_caller]
fn stdout(output: Output) -> String {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// The standard error of a command that must have exited with code 1.
#[track_caller]
fn failure(output: Output) -> String {
    let error = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1), "{error}");
    error
}

/// Sets a key. Returns its revision.
#[track_caller]
fn set(agent: &Agent, key: &str, value: &str) -> String {
    stdout(agent.ask(&["kv", "set", key, value])).trim().replace("revision ", "")
}

fn status(agent: &Agent) -> Value {
    serde_json::from_str(&agent.text(&["kv", "status", "--json"])).unwrap()
}
