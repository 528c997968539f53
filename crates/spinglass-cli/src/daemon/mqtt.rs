//! Starts and stops the agent's MQTT server.

use std::io;
use std::net::SocketAddr;

use anyhow::{Context as _, Result};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use spinglass_agent::Agent;
use spinglass_doors::mqtt::{self, Access, HANDSHAKES_MAX, Options};
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

use super::mqtt_options::MqttOptions;

/// Room for all clients to reconnect at once. The system may lower it (`net.core.somaxconn`).
const BACKLOG: u32 = 32_768;
/// The file descriptors that MQTT leaves to the rest of the agent.
const RESERVED_FILES: usize = 2048;

/// The parts of the server that a reload needs.
#[derive(Debug, Clone)]
pub(super) struct Endpoint {
    pub(super) address: SocketAddr,
    pub(super) access: watch::Sender<Access>,
}

/// A server that listens, but does not accept clients yet.
pub(super) struct Bound {
    pub(super) endpoint: Endpoint,
    listener: TcpListener,
    options: Options,
}

impl Bound {
    /// Reads the server's files and binds its address, if MQTT is on.
    pub(super) fn open(settings: &MqttOptions) -> Result<Option<Self>> {
        settings.check()?;
        let Some(address) = settings.mqtt else { return Ok(None) };
        let access = watch::Sender::new(settings.load_access(address)?);
        let listener =
            listen(address).with_context(|| format!("--mqtt cannot listen on {address}"))?;
        let mut options = Options::new(access.subscribe());
        options.origins.clone_from(&settings.mqtt_origin);

        let wanted = settings.mqtt_max_connections;
        let needed = wanted + HANDSHAKES_MAX + RESERVED_FILES;
        let files = raise_file_limit(needed);
        (options.connections_max, options.handshakes_max) = share_files(files, wanted);
        if options.connections_max < wanted {
            tracing::warn!(
                "the limit of {files} open files allows {} MQTT clients: for {wanted}, raise it to \
                 {needed} (`ulimit -n`, or LimitNOFILE= in the unit)",
                options.connections_max
            );
        }
        let endpoint = Endpoint { address: listener.local_addr()?, access };
        Ok(Some(Self { endpoint, listener, options }))
    }

    /// Serves the agent's broker.
    pub(super) fn serve(self, agent: Agent) -> Running {
        let (stop, stopped) = oneshot::channel();
        let stopped = async { _ = stopped.await };
        let task = tokio::spawn(mqtt::serve(self.listener, agent, self.options, stopped));
        Running { stop, task }
    }
}

/// A server that accepts clients.
pub(super) struct Running {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Running {
    /// Disconnects all clients and publishes their wills, within a few seconds.
    pub(super) async fn stop(self) {
        drop(self.stop);
        let _ = self.task.await;
    }
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Raises the soft limit on open files towards `needed`, and returns the limit in force.
fn raise_file_limit(needed: usize) -> usize {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let (current, raised) =
        (current.unwrap_or(u64::MAX), maximum.unwrap_or(u64::MAX).min(needed as u64));
    let is_raised = raised > current
        && setrlimit(Resource::Nofile, Rlimit { current: Some(raised), maximum }).is_ok();
    usize::try_from(if is_raised { raised } else { current }).unwrap_or(usize::MAX)
}

/// The numbers of connections and of handshakes that fit into a limit on open files.
fn share_files(files: usize, wanted: usize) -> (usize, usize) {
    let available = files - RESERVED_FILES.min(files / 2);
    let handshakes = available.saturating_sub(wanted).max(available / 8).clamp(1, HANDSHAKES_MAX);
    (wanted.min(available.saturating_sub(handshakes)), handshakes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_agent_keeps_a_reserve_of_files() {
        assert_eq!(share_files(usize::MAX, 20_000), (20_000, 1024));
        assert_eq!(share_files(20_000, 20_000), (16_928, 1024));
        assert_eq!(share_files(1024, 20_000), (448, 64));
        assert_eq!(share_files(1024, 12), (12, 500));
    }
}
