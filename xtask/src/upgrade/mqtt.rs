//! MQTT clients: mosquitto's programs.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use spinglass_testbed::Process;

use super::programs::lasting;
use crate::shell::run_within;

/// The command-line options that enable an agent's MQTT broker.
pub(super) const OPTIONS: [&str; 3] = ["--mqtt", "127.0.0.1:0", "--mqtt-anonymous"];
/// The timeout for an MQTT publish, longer than a starting broker makes its clients wait.
const PATIENCE: Duration = Duration::from_secs(20);

fn client(program: &str, broker: SocketAddr) -> Command {
    let mut command = lasting(Path::new(program));
    command.args(["-h", &broker.ip().to_string(), "-p", &broker.port().to_string(), "-q", "1"]);
    command
}

/// Publishes an MQTT message whose payload is its topic's name, and waits for the acknowledgement.
pub(super) fn publish(broker: SocketAddr, topic: &str, is_retained: bool) -> Result<()> {
    let mut command = client("mosquitto_pub", broker);
    command.args(["-t", topic, "-m", topic]).args(is_retained.then_some("-r"));
    let finished = run_within(&mut command, PATIENCE)?;
    ensure!(finished.success, "mosquitto_pub: {}", finished.stderr.join(" "));
    Ok(())
}

/// A `mosquitto_sub` process that collects the messages on all test topics. It is ended on drop.
#[derive(Debug)]
pub(super) struct Subscriber {
    payloads: Arc<Mutex<BTreeSet<String>>>,
    _process: Process,
}

impl Subscriber {
    pub(super) fn start(broker: SocketAddr) -> Result<Self> {
        let mut command = client("mosquitto_sub", broker);
        command.args(["-t", "mqtt/#"]).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut process = Process::from(command.spawn()?);
        let lines = BufReader::new(process.stdout.take().context("it is piped")?).lines();
        let payloads = Arc::<Mutex<BTreeSet<String>>>::default();
        let received = Arc::clone(&payloads);
        // This thread ends with the process.
        thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                received.lock().unwrap_or_else(PoisonError::into_inner).insert(line);
            }
        });
        Ok(Self { payloads, _process: process })
    }

    /// Checks that the MQTT subscriber has received all of these messages.
    pub(super) fn has(&self, expected: &[String]) -> Result<()> {
        let payloads = self.payloads.lock().unwrap_or_else(PoisonError::into_inner);
        let missing: Vec<&String> = expected.iter().filter(|it| !payloads.contains(*it)).collect();
        let first = &missing[..missing.len().min(3)];
        ensure!(missing.is_empty(), "{} of {} lack: {first:?}", missing.len(), expected.len());
        Ok(())
    }
}
