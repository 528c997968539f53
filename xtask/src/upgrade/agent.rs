//! An agent's process, and the commands that talk to it.

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;

use super::door::Door;
use super::programs::{Programs, Version};
use crate::shell::{run_quietly, run_within, wait_within};

/// The longest time for a process to start, to end, or to answer a command.
const PATIENCE: Duration = Duration::from_secs(30);

/// The part of an agent's settings that stays across restarts.
#[derive(Debug, Clone)]
pub(super) struct Settings {
    /// Its name in the table, and the stem of its files.
    pub(super) name: String,
    /// Its region.
    pub(super) region: String,
    /// Its UDP address.
    pub(super) bind: SocketAddr,
    /// The group's key or the member's certificates, and further options.
    pub(super) options: Vec<String>,
}

/// A running agent. It is killed with this value.
#[derive(Debug)]
pub(super) struct Agent {
    pub(super) settings: Settings,
    pub(super) version: Version,
    pub(super) door: Door,
    /// The address of its MQTT broker, if it has one.
    pub(super) mqtt: Option<SocketAddr>,
    process: Child,
    pub(super) socket: PathBuf,
}

impl Agent {
    /// Starts an agent, and waits until it tells its addresses.
    pub(super) fn start(
        programs: &Programs,
        version: Version,
        settings: Settings,
        folder: &Path,
        token: &str,
    ) -> Result<Self> {
        let file = |ending: &str| folder.join(format!("{}.{ending}", settings.name));
        let socket = file("sock");
        let log = File::options().create(true).append(true).open(file("log"))?;
        let mut command = programs.lasting_command(version);
        command.args(["agent", "--json", "--http", "127.0.0.1:0", "--no-sql", "--no-facts"]);
        command.args(["--name", &settings.name, "--region", &settings.region]);
        command.arg("--bind").arg(settings.bind.to_string()).arg("--socket").arg(&socket);
        command.arg("--state").arg(file("state")).arg("--identity").arg(file("key"));
        command.arg("--http-token").arg(folder.join("token")).args(&settings.options);
        let mut process = command.stdout(Stdio::piped()).stderr(log).spawn()?;
        let (address, mqtt) = match addresses(&mut process) {
            Ok(addresses) => addresses,
            Err(error) => {
                process.kill().and_then(|()| process.wait())?;
                let log = fs::read_to_string(file("log"))?;
                let last = log.lines().last().unwrap_or_default();
                return Err(error.context(format!("{} does not start: {last}", settings.name)));
            }
        };
        let door = Door { address, token: token.to_owned() };
        Ok(Self { settings, version, door, mqtt, process, socket })
    }

    /// Ends the agent as a supervisor does, and waits for it.
    pub(super) fn stop(mut self) -> Result<Settings> {
        let words = ["-TERM", &self.process.id().to_string()];
        ensure!(run_quietly(Command::new("kill").args(words))?.success, "the agent is gone");
        let ended = wait_within(&mut self.process, PATIENCE)?;
        ended.with_context(|| format!("{} ignores SIGTERM", self.settings.name))?;
        Ok(self.settings.clone())
    }

    /// Runs a command about this agent with the agent's own program. Returns its output.
    pub(super) fn command(&self, programs: &Programs, words: &[&str]) -> Result<String> {
        self.command_of(programs, self.version, words)
    }

    /// Does the same with the program of either version.
    pub(super) fn command_of(
        &self,
        programs: &Programs,
        version: Version,
        words: &[&str],
    ) -> Result<String> {
        let mut command = programs.command(version);
        command.args(words).env("SPINGLASS_SOCKET", &self.socket);
        let finished = run_within(&mut command, PATIENCE)?;
        if !finished.success {
            bail!("{}: {}: {}", self.settings.name, words.join(" "), finished.stderr.join(" "));
        }
        Ok(finished.stdout.join("\n"))
    }

    /// The number of agents in the fleet, as this agent's table has it.
    pub(super) fn members(&self) -> Result<u64> {
        members(&self.door)
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// A client's process. It is killed with this value.
#[derive(Debug)]
pub(super) struct Running(pub(super) Child);

impl Drop for Running {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The number of agents in the fleet, as the table behind a door has it.
pub(super) fn members(door: &Door) -> Result<u64> {
    let zones = door.json("/v1/zones")?;
    zones[0]["summary"]["nmembers"].as_u64().context("the root has no nmembers")
}

/// An agent's addresses for HTTP and MQTT. The agent prints them once it has started.
fn addresses(process: &mut Child) -> Result<(SocketAddr, Option<SocketAddr>)> {
    let started: Value = serde_json::from_str(&first_line(process)?)?;
    let http = started["http"].as_str().context("it has no HTTP door")?.parse()?;
    Ok((http, started["mqtt"].as_str().map(str::parse).transpose()?))
}

/// The first line that a process prints.
pub(super) fn first_line(process: &mut Child) -> Result<String> {
    let out = process.stdout.take().context("its output is piped")?;
    let (sender, line) = channel();
    // This thread ends with the process.
    thread::spawn(move || {
        let mut lines = BufReader::new(out).lines().map_while(Result::ok);
        let _ = sender.send(lines.next());
        lines.for_each(drop);
    });
    match line.recv_timeout(PATIENCE) {
        Ok(line) => line.context("it ends without a word"),
        Err(_) => bail!("it says nothing for {} s", PATIENCE.as_secs()),
    }
}
