//! MQTT 3.1.1 and 5 by TCP, TLS and WebSocket: the front end of [`Broker`].
//!
//! ```text
//!  accept ─▶ handshake ─▶ connection ─▶ handler ─▶ spinglass_mqtt
//!            transport,   turns,        packets    sessions, routing,
//!            access       keep-alive    to calls   retained messages
//! ```
//!
//! Invariants: the server shares one thread with the node, so every task yields after bounded work;
//! an idle connection holds no buffer; memory grows with bytes received, not with bytes announced.

mod accept;
mod access;
mod budget;
mod connection;
mod fuzz;
mod handler;
mod handshake;
mod input;
mod log;
mod packet;
mod password;
mod transport;
mod users;
mod workers;

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use spinglass::Alarm;
use spinglass_agent::Agent;
use spinglass_mqtt::{Broker, Refusal};
use tokio::net::TcpListener;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

pub use self::access::{Access, Encryption};
use self::budget::Budget;
#[doc(hidden)]
pub use self::fuzz::fuzz;
use self::log::{RefusalLog, Subject};
use self::packet::{Fault, Reason};
pub use self::password::hash_password;
pub use self::users::Users;
use self::workers::Workers;
use crate::http::Origin;

/// The default limit on concurrently connected MQTT clients ([`Options::connections_max`]).
pub const CONNECTIONS_MAX: usize = 20_000;
/// The default limit on concurrent MQTT handshakes ([`Options::handshakes_max`]).
pub const HANDSHAKES_MAX: usize = 1024;
/// The name of the alarm raised when MQTT clients are refused at the connection limit.
const FULL_ALARM: &str = "mqtt_connections";
/// How long the connection limit alarm stays active after the last refusal.
const FULL_ALARM_TIME: Duration = Duration::from_secs(60);
/// How long a stopping server waits for its connections to close.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The MQTT server's access settings and connection limits, for [`serve`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Options {
    /// The MQTT server's user accounts and TLS configuration. Changes also apply to clients that
    /// are already connected.
    pub access: watch::Receiver<Access>,
    /// The web origins, in addition to loopback, whose pages may connect anonymously over
    /// WebSocket.
    pub origins: Vec<Origin>,
    /// Maximum number of concurrently connected MQTT clients.
    pub connections_max: usize,
    /// Maximum number of concurrent MQTT handshakes. Their sockets use file descriptors in addition
    /// to those of connected clients.
    pub handshakes_max: usize,
}

impl Options {
    /// Creates MQTT server options with the given access settings and the default limits.
    #[must_use]
    pub const fn new(access: watch::Receiver<Access>) -> Self {
        Self {
            access,
            origins: Vec::new(),
            connections_max: CONNECTIONS_MAX,
            handshakes_max: HANDSHAKES_MAX,
        }
    }
}

/// Serves the agent's broker, if it has one, until `stop` resolves. Then it stops the broker, and
/// gives clients a moment to receive their DISCONNECT.
pub async fn serve(
    listener: TcpListener,
    agent: Agent,
    options: Options,
    stop: impl Future<Output = ()>,
) {
    serve_all(async { vec![(listener, Encryption::AsConfigured)] }, agent, options, stop).await;
}

/// Serves MQTT like [`serve`], but on several listeners. The `listeners` future is awaited only
/// once the broker is ready, so that a load balancer's TCP check can fail until then.
pub async fn serve_all(
    listeners: impl Future<Output = Vec<(TcpListener, Encryption)>>,
    agent: Agent,
    options: Options,
    stop: impl Future<Output = ()>,
) {
    let Some(broker) = agent.broker().cloned() else { return };
    let server = Arc::new(Server {
        broker,
        slots: Arc::new(Semaphore::new(options.connections_max.min(Semaphore::MAX_PERMITS))),
        options,
        full: Notify::new(),
        budget: Budget::default(),
        workers: Workers::new(),
        log: Mutex::default(),
    });
    let mut connections = JoinSet::new();
    tokio::select! {
        never = accept::run(listeners, &server, &mut connections) => match never {},
        never = server.alarm_while_full(&agent) => match never {},
        () = stop => (),
    }
    server.broker.stop().await;
    let _ =
        timeout(CLOSE_TIMEOUT, async { while connections.join_next().await.is_some() {} }).await;
}

/// The state shared by all connections of an MQTT server.
struct Server {
    broker: Broker,
    options: Options,
    slots: Arc<Semaphore>,
    /// Notified when a client is refused at the connection limit, which raises an alarm.
    full: Notify,
    budget: Budget,
    workers: Workers,
    log: Mutex<RefusalLog>,
}

impl Server {
    fn take_slot(&self) -> Result<OwnedSemaphorePermit, Fault> {
        Arc::clone(&self.slots).try_acquire_owned().map_err(|_| {
            self.full.notify_one();
            Refusal::Quota("connections").into()
        })
    }

    async fn alarm_while_full(&self, agent: &Agent) -> Infallible {
        let limit = self.options.connections_max;
        loop {
            self.full.notified().await;
            if let Ok(node) = agent.node() {
                node.raise_alarm(Alarm::new(
                    FULL_ALARM,
                    format!("MQTT clients are refused at the limit of {limit} connections"),
                    "raise --mqtt-max-connections and the limit on open files, or add agents",
                ));
            }
            while timeout(FULL_ALARM_TIME, self.full.notified()).await.is_ok() {}
            if let Ok(node) = agent.node() {
                node.clear_alarm(FULL_ALARM);
            }
        }
    }

    /// Counts and logs the refusal of an MQTT client or packet. Session takeovers and server
    /// shutdown are not counted as refusals.
    fn report(&self, address: SocketAddr, subject: Subject<'_>, fault: &Fault) {
        // A stranger's packet must not raise an alarm.
        if matches!(fault.reason, Reason::QuotaExceeded | Reason::TooLarge)
            && subject.client.is_some()
        {
            self.broker.report_limit(&fault.text);
        }
        if !matches!(fault.reason, Reason::TakenOver | Reason::ShuttingDown) {
            self.broker.count_refusal();
            self.log.lock().unwrap_or_else(PoisonError::into_inner).write(address, subject, fault);
        } else if let Some(client) = subject.client.filter(|_| fault.reason == Reason::TakenOver) {
            self.log.lock().unwrap_or_else(PoisonError::into_inner).note_takeover(address, client);
        }
    }
}

/// Why a connection ends.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum End {
    /// The client closed the connection, or the network failed.
    Closed,
    /// The client was silent for too long.
    TimedOut,
    /// The server closes the connection because of this error, which has not been logged yet.
    Fault(Fault),
    /// The server closes the connection for a fault that is already counted and logged.
    Reported(Fault),
}

impl From<Fault> for End {
    fn from(fault: Fault) -> Self {
        Self::Fault(fault)
    }
}

impl From<io::Error> for End {
    fn from(error: io::Error) -> Self {
        use io::ErrorKind::{HostUnreachable, NetworkUnreachable, TimedOut};
        match error.kind() {
            // A TCP timeout is reported as the last ICMP error, if there was one.
            TimedOut | HostUnreachable | NetworkUnreachable => Self::TimedOut,
            _ => Self::Closed,
        }
    }
}
