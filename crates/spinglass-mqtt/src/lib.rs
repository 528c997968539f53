//! The broker behind the MQTT front end: sessions, retained messages and wills, across all agents.
//!
//! `state/` decides, `host/` connects it to the node and the disk, and a [`Client`] is one
//! connection. `docs/internals/mqtt.md` explains the design.
//!
//! This crate is internal.

mod alarms;
mod client;
mod error;
mod fuzz;
mod host;
mod log;
mod native;
mod protocol;
mod state;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use spinglass::Node;
use spinglass::env::Scoped;

use self::alarms::Problem;
pub use self::client::Client;
pub use self::error::StartError;
#[doc(hidden)]
pub use self::fuzz::exercise;
use self::host::Host;
pub use self::protocol::limits::{Limits, UserLimits};
pub use self::protocol::rights::Rights;
pub use self::protocol::topic::{is_topic_filter, is_topic_name};
pub use self::protocol::types::{
    BrokerStats, ClientInfo, Connect, Message, OutgoingPublish, Properties, Refusal,
    RetainHandling, SubscribeOptions,
};

/// The largest packet that a client may send, unless [`Limits`] say otherwise.
pub const PACKET_BYTES_MAX: usize = 8 << 20;
/// The maximum number of user properties in one packet.
pub const USER_PROPERTIES_MAX: usize = 256;
/// The MQTT Receive Maximum: how many unacknowledged messages a client is asked to stay within.
/// More are accepted.
pub const RECEIVE_MAX: u16 = 1024;

/// A handle to the broker, which runs until its last clone is dropped.
#[derive(Clone)]
pub struct Broker {
    host: Arc<Host>,
    limits: Limits,
    _tasks: Arc<Vec<Scoped>>,
}

impl Broker {
    /// Starts the MQTT broker; a node may have only one. If `file` is given, retained messages are
    /// saved there, and persistent sessions in a file beside it.
    ///
    /// # Errors
    /// The file cannot be read, or the fleet's rules deny the broker's topics.
    pub async fn start(node: &Node, file: Option<PathBuf>) -> Result<Self, StartError> {
        Self::start_with(node, file, Limits::DEFAULT).await
    }

    /// Starts the MQTT broker like [`start`](Self::start), but with custom resource limits.
    ///
    /// # Errors
    /// The file cannot be read, or the fleet's rules deny the broker's topics.
    pub async fn start_with(
        node: &Node,
        file: Option<PathBuf>,
        mut limits: Limits,
    ) -> Result<Self, StartError> {
        limits.packet_bytes = limits.packet_bytes.min(Limits::PACKET_BYTES_CEILING);
        let (host, tasks) = Host::start(node, file, limits).await?;
        Ok(Self { host, limits, _tasks: Arc::new(tasks) })
    }

    /// Returns the resource limits that this broker enforces.
    #[must_use]
    pub const fn limits(&self) -> Limits {
        self.limits
    }

    /// Waits until the broker can accept clients, which needs no other agent.
    pub async fn loaded(&self) {
        self.host.recover().await;
    }

    /// Waits until the other agents' retained messages are fetched, for at most two minutes.
    pub async fn ready(&self) {
        // The sender lives as long as `self`.
        let _ = self.host.is_ready.subscribe().wait_for(|it| *it).await;
    }

    /// Whether the broker has finished its startup sync with other agents, so that
    /// [`ready`](Self::ready) would return at once.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        *self.host.is_ready.borrow()
    }

    /// Whether the agent has only just started or resumed from a pause, so that new connections may
    /// have been waiting in the accept backlog.
    #[must_use]
    pub fn has_stalled(&self) -> bool {
        self.host.has_stalled()
    }

    /// Ends all connections, publishes their wills, hands persistent sessions to other agents, and
    /// flushes pending messages and state. Takes at most 11 s plus the last disk write.
    pub async fn stop(&self) {
        self.host.stop().await;
    }

    /// Starts a session, or resumes it after fetching it from the agent that has it.
    ///
    /// # Errors
    /// Those of [`connect`](Self::connect), or the session or the client's earlier messages have
    /// not arrived within 8 s. Their transfer then continues for the client's next attempt.
    pub async fn admit(&self, mut connect: Connect) -> Result<Client, Refusal> {
        self.fetch_session(&mut connect).await?;
        self.connect(connect)
    }

    /// Fetches the client's session from other agents. This is the first step of
    /// [`admit`](Self::admit), for a front end that then checks whether the client still waits.
    ///
    /// # Errors
    /// Those of [`admit`](Self::admit).
    pub async fn fetch_session(&self, connect: &mut Connect) -> Result<(), Refusal> {
        if connect.id.is_empty() {
            return Ok(());
        }
        let (client, rights) = self.host.lock().check_connect(connect)?;
        self.host.fetch_session(client, Connect { rights, will: None, ..connect.clone() }).await
    }

    /// Connects an MQTT client, starting a new session or resuming one that this agent already
    /// holds.
    ///
    /// # Errors
    /// The client id or the will is refused, or the agent is stopping.
    pub fn connect(&self, connect: Connect) -> Result<Client, Refusal> {
        let qos_max = if connect.supports_qos_2 { 2 } else { 1 };
        let link = self.host.with(|state| state.connect(connect))?;
        Ok(Client::new(Arc::clone(&self.host), link, qos_max))
    }

    /// Applies users' changed rights, also to the sessions and pending wills of absent clients.
    /// Sessions of a user for which `of_user` returns `None` stay as they are.
    pub fn update_rights(&self, of_user: impl Fn(&str) -> Option<Rights>) {
        self.host.with(|state| state.update_rights(of_user));
    }

    /// Ends the sessions of removed users, so that no later user of such a name inherits them.
    pub fn end_sessions_of(&self, is_removed: impl Fn(&str) -> bool) {
        self.host.with(|state| state.end_sessions_of(is_removed));
    }

    /// Raises the `mqtt_limit` alarm for a refused client. `text` names the limit that was reached.
    pub fn report_limit(&self, text: &str) {
        self.host.report(Problem::Limit, text);
    }

    /// Increments the `refused` counter after the broker or the MQTT front end has refused a
    /// client's request.
    pub fn count_refusal(&self) {
        self.host.lock().reports.stats.refused += 1;
    }

    /// Returns a snapshot of the broker's gauges and counters.
    #[must_use]
    pub fn stats(&self) -> BrokerStats {
        self.host.lock().stats()
    }

    /// Panics if the broker's state is inconsistent. For simulations.
    #[doc(hidden)]
    pub fn check_invariants(&self) {
        self.host.lock().check_invariants();
    }

    /// This agent's sessions, sorted by client id.
    #[must_use]
    pub fn clients(&self) -> Vec<ClientInfo> {
        let mut clients = self.host.lock().clients();
        clients.sort_by(|one, other| one.id.cmp(&other.id));
        clients
    }
}

impl fmt::Debug for Broker {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Broker").finish_non_exhaustive()
    }
}
