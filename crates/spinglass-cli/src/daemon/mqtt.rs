//! Starts and stops the agent's MQTT server.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use spinglass::Alarm;
use spinglass_agent::Agent;
use spinglass_doors::FILES_WANTED;
use spinglass_doors::mqtt::{self, Access, HANDSHAKES_MAX, Options};
use tokio::net::TcpSocket;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

use super::mqtt_options::{Listener, MqttOptions};

/// The TCP listen backlog, sized so that all MQTT clients can reconnect at once. The system may
/// lower it (`net.core.somaxconn`).
const BACKLOG: u32 = 32_768;
/// How long agent startup waits for the MQTT ports to accept connections. After a crash, its
/// sessions may first have to get messages from the history, so the ports can open later.
const OPEN_TIMEOUT: Duration = Duration::from_millis(300);
/// The file descriptors that MQTT leaves to the rest of the agent.
const RESERVED_FILES: usize = 2048;

/// The MQTT server's listen addresses and credentials channel, kept so that a settings reload can
/// update users and certificates.
#[derive(Debug, Clone)]
pub(super) struct Endpoint {
    pub(super) listeners: Vec<Listener>,
    pub(super) access: watch::Sender<Access>,
}

/// An MQTT server whose sockets are bound but not yet listening.
pub(super) struct Bound {
    pub(super) endpoint: Endpoint,
    sockets: Vec<TcpSocket>,
    options: Options,
}

impl Bound {
    /// Loads the MQTT users and certificates and binds the listen addresses. Returns `None` if MQTT
    /// is disabled.
    pub(super) fn open(settings: &MqttOptions) -> Result<Option<Self>> {
        if settings.mqtt.is_empty() {
            return Ok(None);
        }
        let access = watch::Sender::new(settings.load_access(&settings.mqtt)?);
        let (mut sockets, mut listeners) = (Vec::new(), Vec::<Listener>::new());
        for &Listener { address, encryption } in &settings.mqtt {
            let is_free = !listeners.iter().any(|it| overlap(it.address, address));
            ensure!(is_free, "--mqtt has two listeners for {address}: give each its own port");
            let socket = bind(address, &settings.mqtt)
                .with_context(|| format!("--mqtt cannot listen on {address}"))?;
            listeners.push(Listener { address: socket.local_addr()?, encryption });
            sockets.push(socket);
        }
        let mut options = Options::new(access.subscribe());
        options.origins.clone_from(&settings.mqtt_origin);

        let wanted = settings.mqtt_max_connections;
        let needed = wanted + HANDSHAKES_MAX + RESERVED_FILES;
        let files = raise_file_limit(needed + FILES_WANTED);
        (options.connections_max, options.handshakes_max) = share_files(files, wanted);
        if options.connections_max < wanted {
            tracing::warn!(
                "the limit of {files} open files allows {} MQTT clients: for {wanted}, raise it to \
                 {needed} (`ulimit -n`, or LimitNOFILE= in the unit)",
                options.connections_max
            );
        }
        let endpoint = Endpoint { listeners, access };
        Ok(Some(Self { endpoint, sockets, options }))
    }

    /// Spawns the MQTT server. It is usually listening when this returns.
    pub(super) async fn serve(self, agent: Agent) -> Running {
        let (stop, stopped) = oneshot::channel();
        let stopped = async { _ = stopped.await };
        let (sockets, alarmed) =
            (self.sockets.into_iter().zip(self.endpoint.listeners), agent.clone());
        let listen = move |(socket, Listener { address, encryption }): (TcpSocket, _)| {
            let listener = socket.listen(BACKLOG).inspect_err(|error| {
                let says = format!("MQTT cannot listen on {address}: {error}");
                let advice = "stop the program that has taken the port, and restart the agent";
                let _ =
                    alarmed.node().map(|it| it.raise_alarm(Alarm::new("mqtt_port", says, advice)));
            });
            Some((listener.ok()?, encryption))
        };
        let (opened, opening) = watch::channel(());
        let listeners = async move {
            let _opened = opened;
            sockets.filter_map(listen).collect()
        };
        let task = tokio::spawn(mqtt::serve_all(listeners, agent, self.options, stopped));
        let running = Running { stop, task, opening };
        let _ = tokio::time::timeout(OPEN_TIMEOUT, running.opened()).await;
        running
    }
}

/// A handle to the running MQTT server, used to wait for its ports to open and to stop it.
pub(super) struct Running {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
    /// A channel whose sender is dropped once the MQTT ports accept connections.
    opening: watch::Receiver<()>,
}

impl Running {
    /// Completes when the ports accept connections.
    pub(super) fn opened(&self) -> impl Future<Output = ()> + use<> {
        let mut opening = self.opening.clone();
        async move { _ = opening.changed().await }
    }

    /// Disconnects all clients and publishes their wills, within a few seconds.
    pub(super) async fn stop(self) {
        drop(self.stop);
        let _ = self.task.await;
    }
}

fn bind(address: SocketAddr, listeners: &[Listener]) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    let has_ipv4 = |it: &Listener| it.address.is_ipv4() && it.address.port() == address.port();
    if address.is_ipv6() && listeners.iter().any(has_ipv4) {
        rustix::net::sockopt::set_ipv6_v6only(&socket, true)?;
    }
    socket.bind(address)?;
    Ok(socket)
}

/// Whether two listen addresses conflict: they are equal, or share a port and IP family and one is
/// a wildcard. Binding alone does not detect this.
fn overlap(one: SocketAddr, other: SocketAddr) -> bool {
    let has_wildcard = one.ip().is_unspecified() || other.ip().is_unspecified();
    one == other || has_wildcard && (one.port(), one.is_ipv4()) == (other.port(), other.is_ipv4())
}

/// Raises the soft limit on open files towards `needed`, and returns the limit in force.
pub(super) fn raise_file_limit(needed: usize) -> usize {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let (current, raised) =
        (current.unwrap_or(u64::MAX), maximum.unwrap_or(u64::MAX).min(needed as u64));
    let is_raised = raised > current
        && setrlimit(Resource::Nofile, Rlimit { current: Some(raised), maximum }).is_ok();
    usize::try_from(if is_raised { raised } else { current }).unwrap_or(usize::MAX)
}

/// Divides the open-file limit `files` into a maximum number of MQTT connections, up to `wanted`,
/// and of concurrent handshakes.
fn share_files(files: usize, wanted: usize) -> (usize, usize) {
    let available = files - RESERVED_FILES.min(files / 2);
    let handshakes = available.saturating_sub(wanted).max(available / 8).clamp(1, HANDSHAKES_MAX);
    (wanted.min(available.saturating_sub(handshakes)), handshakes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mqtt_leaves_file_descriptors_for_the_rest_of_the_agent() {
        assert_eq!(share_files(usize::MAX, 20_000), (20_000, 1024));
        assert_eq!(share_files(20_000, 20_000), (16_928, 1024));
        assert_eq!(share_files(1024, 20_000), (448, 64));
        assert_eq!(share_files(1024, 12), (12, 500));
    }
}
