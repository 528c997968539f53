//! An agent's process, and the commands that talk to it.

use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use spinglass_testbed::{Agent, Signal};

use super::door::Door;
use super::programs::{Programs, Version};
use crate::shell::run_within;

/// The timeout for an agent process to exit or to answer a command.
const PATIENCE: Duration = Duration::from_secs(30);

/// The part of an agent's settings that stays across restarts.
#[derive(Debug, Clone)]
pub(super) struct Settings {
    /// The agent's name in the table, and the stem of its files.
    pub(super) name: String,
    /// The zone that directly contains the agent, such as `/usa`.
    pub(super) region: String,
    /// The agent's UDP address.
    pub(super) bind: SocketAddr,
    /// Extra command-line arguments for the agent, including those for the group key or its
    /// certificates.
    pub(super) options: Vec<String>,
}

/// A running agent process of the earlier or the current version. It is killed on drop.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) settings: Settings,
    pub(super) version: Version,
    pub(super) door: Door,
    /// The address of the agent's MQTT broker, if it has one.
    pub(super) mqtt: Option<SocketAddr>,
    agent: Agent,
}

impl Member {
    /// Starts an agent, and waits until it prints its addresses.
    pub(super) fn start(
        programs: &Programs,
        version: Version,
        settings: Settings,
        folder: &Path,
        token: &str,
    ) -> Result<Self> {
        let file = |ending: &str| folder.join(format!("{}.{ending}", settings.name));
        let log = File::options().create(true).append(true).open(file("log"))?;
        let mut command = programs.lasting_command(version);
        command.args(["agent", "--json", "--http", "127.0.0.1:0", "--no-sql", "--no-facts"]);
        command.args(["--name", &settings.name, "--region", &settings.region]);
        command.arg("--bind").arg(settings.bind.to_string()).arg("--socket").arg(file("sock"));
        command.arg("--state").arg(file("state")).arg("--identity").arg(file("key"));
        command.arg("--http-token").arg(folder.join("token")).args(&settings.options);
        let agent = Agent::try_start(command.stderr(log)).with_context(|| {
            let log = fs::read_to_string(file("log")).unwrap_or_default();
            format!("{} does not start: {}", settings.name, log.lines().last().unwrap_or_default())
        })?;
        let address = agent.started["http"].as_str().context("it has no HTTP door")?.parse()?;
        let mqtt = agent.started["mqtt"].as_str().map(str::parse).transpose()?;
        let door = Door { address, token: token.to_owned() };
        Ok(Self { settings, version, door, mqtt, agent })
    }

    /// The agent's socket for commands.
    pub(super) fn socket(&self) -> &Path {
        &self.agent.socket
    }

    /// Stops the agent with SIGTERM, waits for it to exit, and returns its settings for a restart.
    pub(super) fn stop(mut self) -> Result<Settings> {
        self.agent.process.signal(Signal::TERM);
        let ended = self.agent.process.wait_within(PATIENCE)?;
        ended.with_context(|| format!("{} ignores SIGTERM", self.settings.name))?;
        Ok(self.settings)
    }

    /// Runs a `spinglass` command against this agent, using the binary of the agent's own version.
    /// Returns its output.
    pub(super) fn command(&self, programs: &Programs, words: &[&str]) -> Result<String> {
        self.command_of(programs, self.version, words)
    }

    /// Runs a `spinglass` command against this agent, using the binary of the given version.
    /// Returns its output.
    pub(super) fn command_of(
        &self,
        programs: &Programs,
        version: Version,
        words: &[&str],
    ) -> Result<String> {
        let mut command = programs.command(version);
        command.args(words).env("SPINGLASS_SOCKET", self.socket());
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

/// Reads from an agent's HTTP API how many agents its table counts in the fleet.
pub(super) fn members(door: &Door) -> Result<u64> {
    let zones = door.json("/v1/zones")?;
    zones[0]["summary"]["nmembers"].as_u64().context("the root has no nmembers")
}
