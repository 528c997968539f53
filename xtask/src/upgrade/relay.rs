//! A relay on loopback, for one agent.

use std::net::SocketAddr;
use std::process::Stdio;

use anyhow::{Context as _, Result};
use serde_json::Value;
use spinglass_testbed::Process;

use super::Mode;
use super::fleet::Fleet;
use super::programs::Version;

/// A running relay process, which is killed on drop.
#[derive(Debug)]
pub(super) struct Relay {
    _process: Process,
    address: SocketAddr,
}

impl Relay {
    /// Starts a relay that lets in the fleet's members.
    pub(super) fn start(fleet: &Fleet<'_>, version: Version) -> Result<Self> {
        let credentials = &fleet.credentials;
        credentials.certify_relay()?;
        let mut command = fleet.programs.lasting_command(version);
        command.args(["relay", "--json", "--listen", "127.0.0.1:0"]).current_dir(fleet.folder());
        command.args(["--tls-cert", "tls.crt", "--tls-key", "tls.key"]);
        match credentials.mode {
            Mode::Plain => {
                let keygen = "keygen --relay relay.key --of group.key --force";
                credentials.run(fleet.programs, version, keygen)?;
                command.args(["--relay-key", "relay.key"]);
            }
            Mode::Certified => {
                command.args(["--trust", "ca/ca.crt", "--policy", "policy.toml"]);
            }
        }
        let mut process =
            Process::from(command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?);
        let started: Value =
            serde_json::from_str(&process.line().context("the relay does not start")?)?;
        let address = started["listening"].as_str().context("it reports no address")?.parse()?;
        Ok(Self { _process: process, address })
    }

    /// Returns the command-line options that make an agent connect through this relay.
    pub(super) fn options(&self, fleet: &Fleet<'_>) -> Vec<String> {
        let (url, trust) = (format!("wss://{}", self.address), fleet.credentials.path("tls.crt"));
        let options = ["--relay", &url, "--relay-trust", &trust, "--path", "relay"];
        options.map(str::to_owned).to_vec()
    }
}
